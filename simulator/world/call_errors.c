/* call_errors.c: decides which calls to a node's disk and stores fail; see sim_fail_calls(). */
#include "simulator/world/world_internal.h"

void sim_fail_calls(struct sim_world *world, size_t node, double chance) {
  struct call_errors *errors = &world->nodes[node].errors;
  errors->chance = chance;
  sim_stream(world, "call errors", node, &errors->random);
}

bool sim_call_fails(struct sim_world_node *node, enum call_frequency frequency, const char *what) {
  struct call_errors *errors = &node->errors;
  if (errors->chance == 0 || !node->alive || !random_chance(&errors->random, errors->chance / (int)frequency))
    return false;
  sim_trace(node->sim, "fault", (int)node->number, -1, 0, "%s", what);
  return true;
}

bool sim_failed_call_acts(struct sim_world_node *node) {
  return random_chance(&node->errors.random, 0.5);
}

int sim_disk_error(struct sim_world_node *node, struct error *error) {
  node->errors.excused_until = node->sim->transitions + 1;
  return error_set(error, ERR_IO, "the disk reports an I/O error");
}

bool sim_has_disk_error(const struct sim_world *world, size_t node) {
  return world->transitions < world->nodes[node].errors.excused_until;
}

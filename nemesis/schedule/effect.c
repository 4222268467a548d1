/* effect.c: recognizes faults that change nothing, before and after their injection. */
#include <string.h>

#include "nemesis/schedule/schedule.h"

static bool takes_part(const struct facts *facts, size_t node) {
  return facts->free[node] || !facts->outside[node];
}

static bool affects_a_link(const struct aim *aim, const struct facts *facts) {
  for (size_t a = 0; a < facts->nodes; a++)
    for (size_t b = 0; b < facts->nodes; b++)
      if (a != b && takes_part(facts, a) && takes_part(facts, b) &&
          (aim->cuts ? !aim->hears[a * facts->nodes + b] : aim->shaped[a * facts->nodes + b]))
        return true;
  return false;
}

/* Returns a parameter whose value turns the fault off, or NULL. */
static const struct aim_number *neutral_number(const struct aim *aim) {
  static const struct aim_number neutral[] = {
      {"delay_ms", 0},        {"jitter_ms", 0},       {"loss_percent", 0}, {"duplicate_percent", 0},
      {"reorder_percent", 0}, {"corrupt_percent", 0}, {"offset_ms", 0},    {"rate", 1},
      {"chance", 0},          {"late_ms", 0}};
  /* The parameters of these kinds are independent, so any one of them has an effect. */
  const bool independent = aim->fault->kind == FAULT_LINK_DELAY || aim->fault->kind == FAULT_LINK_MESS;
  const struct aim_number *found = NULL;
  for (size_t i = ARRAY_SIZE(neutral); i-- > 0;) {
    if (!aim_has(aim, neutral[i].name))
      continue;
    if (aim_get(aim, neutral[i].name) == neutral[i].value)
      found = &neutral[i];
    else if (independent)
      return NULL;
  }
  return found;
}

int aim_check_effect(const struct aim *aim, const struct facts *facts, struct error *error) {
  const struct aim_number *neutral = neutral_number(aim);
  const bool linked = aim->cuts || aim->shapes;
  if (linked ? !affects_a_link(aim, facts) : !memchr(aim->targets, true, facts->nodes)) {
    if (aim->cuts)
      return error_set(
          error, ERR_UNAVAILABLE,
          "it would cut no link: targets must leave nodes on both sides, and a grudge must name another node");
    return error_set(error, ERR_UNAVAILABLE,
                     aim->shapes ? "it would affect no link: targets must name a node, and links another node"
                                 : "it would affect no node: targets must select at least one");
  }
  if (neutral)
    return error_set(error, ERR_UNAVAILABLE, "it would have no effect, because numbers.%s is %g",
                     neutral->name, neutral->value);
  if (aim_has(aim, "to_node") && aim_get(aim, "to_node") == facts->primary + 1)
    return error_set(error, ERR_UNAVAILABLE, "n%d (to_node) is already the primary", facts->primary + 1);
  return 0;
}

/* A full disk and a power loss are not listed: a system that is unaffected by them has reserved its space or
 * synced its data, which is what they test. */
const char *present_idle_reason(const struct present *present) {
  const struct fault *fault = present->plan.fault;
  if (fault->kind == FAULT_SNAPSHOT_KILL_TAKING && present->act_ns != NEVER)
    return "the node was not seen to take a snapshot";
  if (present->evidence_count == 0 || present->evidence[0].value != 0)
    return NULL;
  switch (fault->kind) {
  case FAULT_PARTITION:
  case FAULT_PARTITION_ONE_WAY:
  case FAULT_PARTITION_BRIDGE:
  case FAULT_LINK_DELAY:
  case FAULT_LINK_MESS:
  case FAULT_LINK_SHAPE:
    return "the nodes sent no packet over the affected links";
  case FAULT_DISK_SLOW:
    return "the node synced nothing in its data directory";
  case FAULT_DISK_ERROR_SYNC:
  case FAULT_DISK_ERROR_WRITE:
  case FAULT_DISK_ERROR_READ:
  case FAULT_DISK_ERROR_ONCE:
  case FAULT_STORE_ERROR:
    return "the error hit no call of the node";
  default:
    return NULL;
  }
}

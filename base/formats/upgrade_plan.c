/* upgrade_plan.c: upgrades the simulator's plans of release 6991645, which had their own syntax for faults.
 */
#include <string.h>

#include "base/base.h"
#include "base/formats/upgrades.h"

static const char *const fault_names[][2] = {{"one-way", "partition-one-way"},
                                             {"bridge", "partition-bridge"},
                                             {"clog", "link-delay"},
                                             {"storm", "link-mess"},
                                             {"cut-clients", "partition-clients"},
                                             {"crash", "disk-power-loss"},
                                             {"stalled-partition", "partition-stalled"},
                                             {"restart", "stop"},
                                             {"wipe", "membership-wipe"},
                                             {"full-disk", "disk-full"},
                                             {"slow-disk", "disk-slow"},
                                             {"sync-error", "disk-error-sync"},
                                             {"rot", "disk-rot"},
                                             {"add", "membership-add"},
                                             {"promote", "membership-promote"},
                                             {"demote", "membership-demote"},
                                             {"remove", "membership-remove"},
                                             {"transfer", "membership-transfer"}};

static bool is_word(const json_t *value, const char *word) {
  return json_is_string(value) && strcmp(json_string_value(value), word) == 0;
}

static void upgrade_target(json_t *fault) {
  json_t *target = json_object_get(fault, "target"), *node = json_object_get(fault, "node");
  if (is_word(target, "node") && json_is_integer(node)) {
    /* Nodes were numbered from 0. */
    json_object_set_new(
        fault, "targets",
        json_pack("[o]", json_sprintf("n%llu", (unsigned long long)json_integer_value(node) + 1)));
    json_object_del(fault, "node");
  } else if (is_word(target, "follower")) {
    json_object_set_new(fault, "targets", json_string("any-follower"));
  } else if (target) {
    json_object_set(fault, "targets", target);
  }
  json_object_del(fault, "target");
}

void upgrade_first_plan(json_t *plan) {
  json_t *fault;
  size_t position;
  json_array_foreach(json_object_get(plan, "faults"), position, fault) {
    for (size_t i = 0; i < ARRAY_SIZE(fault_names); i++)
      if (is_word(json_object_get(fault, "fault"), fault_names[i][0]))
        json_object_set_new(fault, "fault", json_string(fault_names[i][1]));
    upgrade_target(fault);
    const json_t *at_election = json_object_get(fault, "at_election");
    if (json_is_true(at_election))
      json_object_set_new(fault, "on", json_string("next-election"));
    if (json_is_boolean(at_election))
      json_object_del(fault, "at_election");
  }
}

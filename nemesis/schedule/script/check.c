/* check.c: see check.h. */
#include "nemesis/schedule/script/check.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define DAY_MS 86400e3
#define TEN_YEARS_MS (3650 * DAY_MS)

/* The values that can be injected. Random faults use narrower ranges. */
static const struct parameter {
  const char *name;
  double low, high;
  bool whole;
} parameters[] = {
    {"delay_ms", 0, DAY_MS},
    {"jitter_ms", 0, DAY_MS},
    {"late_ms", 0, DAY_MS},
    {"lag_ms", 0, DAY_MS},
    {"loss_percent", 0, 100},
    {"duplicate_percent", 0, 100},
    {"reorder_percent", 0, 100},
    {"corrupt_percent", 0, 100},
    {"rate_kb_per_s", 0.001, 1e9},
    {"down_ms", 50, DAY_MS},
    {"up_ms", 50, DAY_MS},
    {"offset_ms", -TEN_YEARS_MS, TEN_YEARS_MS},
    {"every_ms", 10, DAY_MS},
    {"rate", CLOCK_RATE_MIN, CLOCK_RATE_MAX},
    {"chance", 0, 1},
    {"share_percent", 0, 99},
    {"spare_kib", 0, 1e9},
    {"spare_descriptors", 0, 1e9, true},
    {"keeps", 0, 3, true},
    {"errno", 1, 133, true},
    {"draw", 0, 9e15, true},
    {"for_all", 0, 1, true},
    {"cut", 0, 1, true},
    {"of_log", 0, 1, true},
    {"votes", 0, 1, true},
    {"keeps_data", 0, 1, true},
    {"again", 0, 1, true},
};

/* Returns a healthy cluster that supports every fault. If there is room, it has a stopped spare node. */
static struct facts ideal_cluster(size_t nodes) {
  struct facts facts = {
      .has_commands = true, .nodes = nodes, .initial_members = nodes, .old_primary = -1, .simulated = true};
  memset(facts.free, true, nodes);
  if (nodes < CLUSTER_NODES_MAX)
    facts.outside[facts.nodes++] = true;
  return facts;
}

/* Returns a random aim, which shows the fault's parameters and whether it cuts or shapes links. */
static struct aim sample_aim(const struct fault *fault) {
  const struct facts facts = ideal_cluster(5);
  struct random random;
  struct aim aim;
  random_seed(&random, 1);
  const int status = fault_aim(fault, &facts, &random, &aim, NULL);
  assert(status == 0);
  (void)status;
  return aim;
}

static struct parameter parameter_named(const char *name, size_t nodes) {
  for (size_t i = 0; i < ARRAY_SIZE(parameters); i++)
    if (strcmp(parameters[i].name, name) == 0)
      return parameters[i];
  assert(aim_names_node(name));
  return (struct parameter){name, 1, (double)nodes + 1, true};
}

static int check_number(const struct aim *sample, const char *name, double value, size_t nodes,
                        struct error *error) {
  if (!aim_has(sample, name)) {
    char names[AIM_NUMBERS_MAX * (NUMBER_NAME_SIZE + 2)] = "no parameter";
    for (size_t i = 0, used = 0; i < sample->number_count; i++)
      used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", i > 0 ? ", " : "",
                               sample->numbers[i].name);
    return error_set(error, ERR_BAD_INPUT, "unknown parameter numbers.%s: %s takes %s", shown(name),
                     sample->fault->description.name, names);
  }
  const struct parameter allowed = parameter_named(name, nodes);
  if (value < allowed.low || value > allowed.high || (allowed.whole && value != floor(value)))
    return error_set(error, ERR_BAD_INPUT, "numbers.%s must be a %s from %.15g to %.15g, not %.15g", name,
                     allowed.whole ? "whole number" : "number", allowed.low, allowed.high, value);
  return 0;
}

static int check_direction(const struct planned_fault *entry, struct error *error) {
  const struct fault *fault = entry->fault;
  const bool jump = fault->kind == FAULT_CLOCK_JUMP;
  if (!jump && fault->kind != FAULT_CLOCK_DRIFT)
    return 0;
  if (entry->strength != 0 && (entry->strength < 0) != fault->backwards)
    return error_set(error, ERR_BAD_INPUT, "strength must be %s for %s",
                     fault->backwards ? "negative" : "positive", fault->description.name);
  if (!fault->backwards && planned_fault_direction(entry) < 0)
    return error_set(error, ERR_BAD_INPUT,
                     jump ? "a negative numbers.offset_ms sets the clock back: use clock-jump-back"
                          : "a numbers.rate below 1 slows the clock: use clock-drift-slow");
  return 0;
}

static bool has_several_targets(const struct planned_fault *entry) {
  size_t listed = 0;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    listed += entry->targets[i];
  return listed > 1 || entry->whom == WHOM_MAJORITY || entry->whom == WHOM_ALL;
}

static int check_applicable(const json_t *object, const struct planned_fault *entry, const struct aim *sample,
                            struct error *error) {
  const struct fault *fault = entry->fault;
  const struct {
    const char *member;
    bool applies;
    const char *fix;
  } rules[] = {
      {"grudge", sample->cuts, sample->shapes ? "use links" : "only partitions have one"},
      {"links", sample->shapes, sample->cuts ? "use grudge" : "only link faults have them"},
      {"place", fault_is_crash_point(fault), "use a crash point, such as crash-point-kill-one"},
      {"place", !entry->moment.is_early || fault->kind == FAULT_POINT_KILL,
       "only a kill can be early; use numbers.keeps"},
      {FIRST_PLACE, fault->restarts_first && *entry->moment.place.call,
       "it needs a fault with -recovery, and a place"},
      {FIRST_PLACE, !entry->first.is_early || fault->kind == FAULT_POINT_KILL,
       "only a kill can be early; use numbers.keeps"},
      {"after_ms", entry->on.set || entry->after_ns == 0,
       "it needs an event (on); otherwise add it to at_ms"},
      {"after_ns", entry->on.set || entry->after_ns == 0,
       "it needs an event (on); otherwise add it to at_ns"},
      {"node", json_object_get(object, "target") != NULL, "use targets, such as [\"n1\"]"},
      {"primary",
       entry->primary < 0 || entry->whom == WHOM_LISTED || entry->has_links || entry->number_count > 0,
       "it only renames listed nodes; use targets to choose nodes"},
      {"strength", entry->strength == 0 || strength_sets(fault->kind, NULL),
       sample->number_count > 0 ? "use numbers" : "it has no parameter"},
      {"targets",
       (!(fault->touches & TOUCHES_MEMBERS) && fault->kind != FAULT_COMMAND &&
        fault->kind != FAULT_UPGRADE) ||
           !has_several_targets(entry),
       "name only one node"},
      {"targets", !fault->ring || entry->has_links || entry->whom == WHOM_ALL,
       "a ring includes all nodes; use grudge for another shape"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
    if (!rules[i].applies && json_object_get(object, rules[i].member))
      return error_set(error, ERR_BAD_INPUT, "the member '%s' does not apply to this %s: %s", rules[i].member,
                       fault->description.name, rules[i].fix);
  return 0;
}

int script_check_members(const json_t *object, const struct planned_fault *entry, size_t nodes,
                         struct error *error) {
  static const char *const synonyms[][2] = {
      {"at_ms", "at_ns"}, {"after_ms", "after_ns"}, {"took_ms", "took_ns"}, {"for_ms", "for_ns"}};
  for (size_t i = 0; i < ARRAY_SIZE(synonyms); i++)
    if (json_object_get(object, synonyms[i][0]) && json_object_get(object, synonyms[i][1]))
      return error_set(error, ERR_BAD_INPUT, "%s and %s set the same value: remove one", synonyms[i][0],
                       synonyms[i][1]);
  const struct aim sample = sample_aim(entry->fault);
  int status = check_applicable(object, entry, &sample, error);
  for (size_t i = 0; status == 0 && i < entry->number_count; i++) {
    const char *name = entry->number_names[i];
    if (entry->strength != 0 && entry->kind != FAULT_LINK_MESS && strength_sets(entry->kind, name))
      return error_set(error, ERR_BAD_INPUT, "strength and numbers.%s set the same value: remove one", name);
    status = check_number(&sample, name, entry->numbers[i], nodes, error);
  }
  return status != 0 ? status : check_direction(entry, error);
}

int script_check_effect(const struct planned_fault *entry, size_t nodes, struct error *error) {
  struct facts facts = ideal_cluster(nodes);
  struct aim aim;
  /* A restart or a change of members has an effect however soon it is undone. */
  const bool only_while_active =
      entry->kind == FAULT_PAUSE || entry->kind == FAULT_PROCESSOR || fault_is_crash_point(entry->fault) ||
      fault_kind_modelled(entry->kind) == FAULT_DISK_FULL ||
      !(entry->fault->touches & (TOUCHES_PROCESSES | TOUCHES_MEMBERS | TOUCHES_ZOOKEEPER));
  if (entry->for_ns == 0 && only_while_active && entry->kind != FAULT_COMMAND)
    return error_set(
        error, ERR_BAD_INPUT,
        "it would have no effect, because for_ms is 0: omit it for a fault that lasts until the end");
  if (planned_fault_aim(entry, &facts, &aim, NULL) != 0)
    return 0; /* The targets depend on the real cluster. */
  facts.primary = -1;
  return aim_check_effect(&aim, &facts, error) == 0 ? 0 : ERR_BAD_INPUT;
}

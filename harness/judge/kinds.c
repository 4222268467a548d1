#include "harness/judge/kinds.h"

#include <stdio.h>
#include <string.h>

#include "nemesis/schedule/fault.h"

/* Bit i stands for names[i]. Most of them are families. */
enum { KILL = 1 << 1, POWER_LOSS = 1 << 2 };
static const char *const names[] = {"stop",      "kill",      "power-loss", "pause",    "partition",
                                    "link",      "disk-slow", "disk-full",  "disk-rot", "disk",
                                    "clock",     "old-build", "membership", "snapshot", "resource",
                                    "zookeeper", "store",     "command",    UPGRADE};
static_assert(ARRAY_SIZE(names) + ACTIONS_MAX <= KINDS_MAX, "each kind has a bit");

/* Each action of the system is a further kind. Returns NULL after the last one. */
static const char *name_of(size_t bit) {
  if (bit < ARRAY_SIZE(names))
    return names[bit];
  const size_t action = bit - ARRAY_SIZE(names) + 1;
  return action < command_faults.count ? command_faults.faults[action].description.name : NULL;
}

unsigned kinds_named(const char *kind) {
  for (size_t i = 0; name_of(i); i++)
    if (strcmp(name_of(i), kind) == 0)
      return 1u << i == POWER_LOSS ? POWER_LOSS | KILL : 1u << i;
  return 0;
}

/* The main kind and a further one, for the faults whose family does not say it */
static const char *const special[FAULT_KINDS][2] = {
    [FAULT_STOP] = {"stop"},
    [FAULT_KILL_ROLLING] = {"kill"},
    [FAULT_KILL_LOOP] = {"kill"},
    [FAULT_POWER_LOSS] = {"power-loss"},
    [FAULT_POINT_KILL] = {"kill"},
    [FAULT_POINT_POWER_LOSS] = {"power-loss"},
    [FAULT_PAUSE] = {"pause"},
    [FAULT_PROCESSOR] = {"pause"},
    [FAULT_PARTITION_STALLED] = {"partition", "pause"},
    [FAULT_LINK_FLAP] = {"link", "partition"},
    [FAULT_OLD_BUILD] = {"old-build", "stop"},
    [FAULT_UPGRADE] = {UPGRADE, "stop"},
    [FAULT_DISK_SLOW] = {"disk-slow"},
    [FAULT_DISK_FULL] = {"disk-full"},
    [FAULT_DISK_QUOTA] = {"disk-full"},
    [FAULT_DISK_ROT] = {"disk-rot", "kill"},
};

unsigned kinds_main_of(const char *fault) {
  const struct fault *found = catalogue_find(fault);
  if (!found)
    return 0;
  const unsigned kinds = kinds_named(found->action > 0 ? fault : special[found->kind][0] ?: found->description.family);
  return kinds & POWER_LOSS ? POWER_LOSS : kinds;
}

unsigned kinds_of_fault(const char *fault) {
  const struct fault *found = catalogue_find(fault);
  if (!found)
    return 0;
  if (found->action > 0)
    return kinds_named(fault);
  const char *const *own = special[found->kind];
  const unsigned kinds = kinds_named(own[0] ?: found->description.family) | kinds_named(own[1] ?: "");
  assert(kinds != 0);
  return fault_is_crash_point(found) && (found->touches & TOUCHES_LINKS) ? kinds | kinds_named("partition")
                                                                         : kinds;
}

json_t *kinds_json(unsigned kinds) {
  json_t *array = json_array();
  for (size_t i = 0; name_of(i); i++) {
    const bool is_implied = 1u << i == KILL && (kinds & POWER_LOSS);
    if ((kinds & 1u << i) && !is_implied)
      json_array_append_new(array, json_string(name_of(i)));
  }
  return array;
}

struct kinds_text kinds_text(unsigned kinds) {
  struct kinds_text joined = {"no fault"};
  json_t *array = kinds_json(kinds);
  for (size_t i = 0, used = 0; i < json_array_size(array) && used < sizeof joined.text; i++)
    used += (size_t)snprintf(joined.text + used, sizeof joined.text - used, "%s%s", i > 0 ? ", " : "",
                             json_string_value(json_array_get(array, i)));
  json_decref(array);
  return joined;
}

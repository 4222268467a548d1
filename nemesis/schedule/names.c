/* names.c: the names of the fault kinds that the simulator supports. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "nemesis/schedule/script.h"

static const struct {
  const char *name, *family;
} names[FAULT_KINDS_MODELLED] = {
    [FAULT_PARTITION] = {"partition", "network"},
    [FAULT_PARTITION_ONE_WAY] = {"partition-one-way", "network"},
    [FAULT_PARTITION_BRIDGE] = {"partition-bridge", "network"},
    [FAULT_LINK_DELAY] = {"link-delay", "network"},
    [FAULT_LINK_MESS] = {"link-mess", "network"},
    [FAULT_PARTITION_CLIENTS] = {"partition-clients", "network"},
    [FAULT_POWER_LOSS] = {"disk-power-loss", "process"},
    [FAULT_KILL] = {"kill", "process"},
    [FAULT_PAUSE] = {"pause", "process"},
    [FAULT_PARTITION_STALLED] = {"partition-stalled", "process"},
    [FAULT_STOP] = {"stop", "process"},
    [FAULT_WIPE] = {"membership-wipe", "process"},
    [FAULT_DISK_FULL] = {"disk-full", "disk"},
    [FAULT_DISK_SLOW] = {"disk-slow", "disk"},
    [FAULT_DISK_ERROR_SYNC] = {"disk-error-sync", "disk"},
    [FAULT_DISK_HANG_READS] = {"disk-hang-reads", "disk"},
    [FAULT_DISK_ROT] = {"disk-rot", "disk"},
    [FAULT_CLOCK_JUMP] = {"clock-jump", "clock"},
    [FAULT_CLOCK_DRIFT] = {"clock-drift", "clock"},
    [FAULT_MEMBERSHIP_ADD] = {"membership-add", "membership"},
    [FAULT_MEMBERSHIP_PROMOTE] = {"membership-promote", "membership"},
    [FAULT_MEMBERSHIP_DEMOTE] = {"membership-demote", "membership"},
    [FAULT_MEMBERSHIP_REMOVE] = {"membership-remove", "membership"},
    [FAULT_MEMBERSHIP_TRANSFER] = {"membership-transfer", "membership"},
    [FAULT_STORE_SLOW] = {"store-slow", "store"},
    [FAULT_STORE_HANG] = {"store-hang", "store"},
    [FAULT_STORE_ERROR] = {"store-error", "store"},
    [FAULT_STORE_FULL] = {"store-full", "store"},
    [FAULT_STORE_LATE] = {"store-late", "store"},
    [FAULT_ZOOKEEPER_CUT] = {"zookeeper-cut", "zookeeper"},
    [FAULT_ZOOKEEPER_KILL] = {"zookeeper-kill", "zookeeper"},
    [FAULT_ZOOKEEPER_PAUSE] = {"zookeeper-pause", "zookeeper"},
};

const char *fault_kind_name(enum fault_kind kind) {
  assert(kind < FAULT_KINDS_MODELLED);
  return names[kind].name;
}

enum fault_kind fault_kind_modelled(enum fault_kind kind) {
  if (kind == FAULT_DISK_QUOTA)
    return FAULT_DISK_FULL;
  return kind < FAULT_KINDS_MODELLED ? kind : FAULT_KINDS_MODELLED;
}

unsigned fault_kinds_named(const char *word) {
  unsigned bits = 0;
  for (int kind = 0; kind < FAULT_KINDS_MODELLED; kind++)
    if (strcmp(names[kind].family, word) == 0 || strcmp(names[kind].name, word) == 0)
      bits |= 1u << kind;
  return bits;
}

char *fault_kind_names(void) {
  struct bytes text = {0};
  for (int kind = 0; kind < FAULT_KINDS_MODELLED; kind++)
    bytes_append_format(&text, "%s%s", kind > 0 ? ", " : "", names[kind].name);
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

/* -- Catalogue lookup ------------------------------------------------------------------------------------ */

/* Faults that cannot be injected into real processes. */
static const struct fault simulated[] = {
    {.description = {"partition-clients", "partition", "make a node unreachable for clients"},
     .kind = FAULT_PARTITION_CLIENTS,
     .simulated = true,
     .aim = aim_at_one},
    {.description = {"disk-hang-reads", "disk", "make all reads from a node's row store hang"},
     .kind = FAULT_DISK_HANG_READS,
     .simulated = true,
     .aim = aim_at_one},
    {.description = {"membership-promote", "membership", "promote a standby to voter"},
     .kind = FAULT_MEMBERSHIP_PROMOTE,
     .simulated = true,
     .aim = aim_at_one},
};

/* Returns the fault named "BASE-ENDING", for example "kill-all", or "BASE" if `ending` is "". Returns NULL if
 * there is none. */
static const struct fault *find_with(const char *base, const char *ending) {
  char name[64];
  snprintf(name, sizeof name, "%.40s%s%s", base, ending[0] != '\0' ? "-" : "", ending);
  for (size_t i = 0; i < ARRAY_SIZE(simulated); i++)
    if (strcmp(simulated[i].description.name, name) == 0)
      return &simulated[i];
  return catalogue_find(name);
}

/* Returns the last word of the name of a fault with these targets. */
static const char *ending_of(enum whom whom) {
  switch (whom) {
  case WHOM_PRIMARY:
    return "primary";
  case WHOM_MINORITY:
    return "minority";
  case WHOM_MAJORITY:
    return "majority";
  case WHOM_ALL:
    return "all";
  default:
    return "one";
  }
}

const struct fault *fault_named(const char *name, enum whom whom, double strength) {
  const char *const endings[] = {
      "",    ending_of(whom), strength < 0 ? "back" : "forward", strength < 0 ? "slow" : "fast",
      "one", "primary"};
  const struct fault *fault = NULL;
  for (size_t i = 0; i < ARRAY_SIZE(endings) && !fault; i++)
    fault = find_with(name, endings[i]);
  return fault;
}

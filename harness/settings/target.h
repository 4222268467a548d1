/* target.h: the running systems that one flag of `assay run` selects, such as --s3. */
#ifndef ASSAY_HARNESS_SETTINGS_TARGET_H
#define ASSAY_HARNESS_SETTINGS_TARGET_H

#include "harness/settings/settings.h"

#define TARGET_CLIENTS 8 /* One group, which shares a working set */

struct target {
  const char *flag;
  const char *description;                                /* A folder of systems/endpoints/ */
  const char *guard;                                      /* The program of guard.h */
  double rate;                                            /* The default, or 0 for that of other systems */
  int64_t request_timeout_ns;                             /* Likewise */
  size_t (*count_nodes)(const struct settings *settings); /* Returns 0 if the flag was not given */
  /* Validates the flag without touching the system. The guard checks the rest. */
  int (*check)(const struct settings *settings, struct error *error);
  /* Sets the variables that the description uses, and appends the arguments of the guard. */
  void (*prepare)(const struct settings *settings, struct words *guard);
};

/* Returns the target whose flag was given, or NULL. */
const struct target *target_of(const struct settings *settings);

/* Validates the flag of the target, and sets its description, its nodes and its defaults. */
int target_select(const struct target *target, struct settings *settings, struct error *error);

#endif

/* recipe.h: the flags and variables that repeat a stored run, and the decision whether they may be used.
 *
 * A run can come from anyone, so its test.json is untrusted input. Settings that select a program, a host or
 * a path are printed, and are used only if this user made the run here (harness/store/origin.h) or passes
 * --trust. */
#ifndef ASSAY_HARNESS_CAMPAIGN_REPLAY_RECIPE_H
#define ASSAY_HARNESS_CAMPAIGN_REPLAY_RECIPE_H

#include <jansson.h>

#include "base/base.h"
#include "base/containers/words.h"

#define TRUST_FLAG(to)                                                                                       \
  FLAG("trust", FLAG_BOOL, to, NULL, "allow the programs, hosts and variables of a run from elsewhere", 0, 0)

#define SYSTEM_FLAG(to)                                                                                      \
  FLAG("system", FLAG_STRING, to, "DIR", "use this system folder instead of the recorded one", 0, 0)

struct recipe_request {
  const char *program; /* The prefix of messages, such as "assay replay" */
  const char *run;     /* The real path of the run */
  const json_t *parameters;
  const char *system; /* Replaces the recorded system; may be NULL */
  /* True to keep the recorded flags that request faults; false if a schedule replaces them */
  bool keeps_faults;
  bool is_parallel; /* True if several tries will run at once */
  bool is_own;      /* True if this command has made the run */
  bool trust;       /* True if the user passed --trust */
};

/* Appends the flags of `assay run` that repeat the run to `flags`, without --store. Sets the recorded
 * variables that the system declares, unless they are set already. Returns ERR_BAD_INPUT, before it executes
 * or sets anything, if test.json is malformed or the run needs --trust. It does so too if the tries cannot be
 * parallel. */
int recipe_prepare(const struct recipe_request *request, struct words *flags, struct error *error);

#endif

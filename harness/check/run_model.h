/* run_model.h: the programs of a user's model and check, as a stored run names them.
 *
 * A run may come from anyone, so its program is started only if this user made the run here, or trusts it. */
#ifndef ASSAY_HARNESS_CHECK_RUN_MODEL_H
#define ASSAY_HARNESS_CHECK_RUN_MODEL_H

#include <jansson.h>

#include "harness/check/rules.h"
#include "harness/common/commands.h"

#define TRUST_MODEL_FLAG(to)                                                                                 \
  FLAG("trust", FLAG_BOOL, to, NULL, "allow the model and the check of a run from elsewhere", 0, 0)

/* All zero is a run with a built-in model and no check. */
struct run_model {
  struct model_command command, rules;
  char *script, *rules_script, *directory; /* The commands point to these. */
};

/* Adds the members for the system's model to a new test.json. Starts a user's model, to record its
 * declaration, and tries whether a check can start. */
int run_model_record(const struct system_description *system, json_t *test, struct error *error);

/* Finds the program of the run in the directory `run`, which need not be one. Returns ERR_BAD_INPUT if it
 * needs trust. Call run_model_free() in either case. */
int run_model_find(const char *run, bool trusts, struct run_model *model, struct error *error);
void run_model_free(struct run_model *model);

#endif

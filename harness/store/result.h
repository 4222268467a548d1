/* result.h: the only reader of verdicts in JSON. It accepts NULL and the results of every release. */
#ifndef ASSAY_HARNESS_STORE_RESULT_H
#define ASSAY_HARNESS_STORE_RESULT_H

#include "harness/common/document.h"

/* Verdicts are ordered from the most severe to the least. RUN_FAILED stands for no verdict. */
enum run_class { RUN_INVALID, RUN_FAILED, RUN_UNKNOWN, RUN_VACUOUS, RUN_VALID, RUN_CLASSES };
extern const char *const run_class_names[RUN_CLASSES];

/* These also read other objects with a verdict, such as the summary of a series. */
bool result_has_verdict(const json_t *result); /* A null verdict counts: it means that the harness failed. */
const char *result_verdict_name(const json_t *result, const char *otherwise);
enum run_class result_verdict(const json_t *result);
bool result_is_invalid(const json_t *result);
int verdict_result_exit_code(const json_t *result);

/* Returns the verdict of the history alone, or RUN_FAILED if it was not checked. */
enum run_class result_history_verdict(const json_t *result);
const char *result_violation_name(const json_t *result); /* Returns "" if there is none. */

/* Returns the index of `name` in an array of names, or `otherwise`. */
#define INDEX_OF(name, names, otherwise) name_index(name, names, ARRAY_SIZE(names), otherwise)
unsigned name_index(const char *name, const char *const *names, unsigned count, unsigned otherwise);

#endif

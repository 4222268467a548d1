/* anomalies.h: the counterexamples in the output of `assay check`: one, or with --all one for each kind of
 * anomaly. */
#ifndef ASSAY_HARNESS_CLI_ANOMALIES_H
#define ASSAY_HARNESS_CLI_ANOMALIES_H

#include <jansson.h>

#include "checker/checker.h"

/* Appends the counterexamples of an invalid result, each with its explanation. */
void anomalies_append(struct bytes *text, const struct check_result *result);

/* Adds the members of --all to a JSON object. */
void anomalies_add(json_t *object, const struct check_result *result);

/* Writes the first counterexample to `path`, and the others to PATH.2, PATH.3 and so on. */
int anomalies_save(const struct check_result *result, const char *path, struct error *error);

#endif

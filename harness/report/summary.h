/* summary.h: the human-readable summary of a run's result. */
#ifndef ASSAY_HARNESS_REPORT_SUMMARY_H
#define ASSAY_HARNESS_REPORT_SUMMARY_H

#include <jansson.h>
#include <stdio.h>

#include "harness/common/table.h"
#include "harness/settings/settings.h"

/* summary_operations() and summary_faults() return the rows of the two tables of a result; the caller must
 * json_decref() them. The two arrays below define the columns of these tables. */
json_t *summary_operations(const json_t *result);
json_t *summary_faults(const json_t *result);
extern const struct table_column summary_operation_columns[7], summary_fault_columns[5];

/* Prints the tables of operations and faults, any counterexample, the run's directory, the command that
 * reproduces it, and last the verdict. A pass gets a few lines instead of the tables, unless `is_verbose`.
 * All of this comes from result.json. */
void summary_print(FILE *out, const json_t *result, bool is_verbose);

/* Adds the summary to settings->junit as the test case for settings->seed. Does nothing without --junit. The
 * runs of a search do not fail, because its findings have their own cases. */
void summary_add_to_junit(const struct settings *settings, const json_t *result, int64_t elapsed_ns);

/* Returns the "notice" events that the run of `result` has stored, or NULL if there is none. Each has a
 * "message", and "crash": true if it reports an unexpected node exit. The caller json_decref()s the array. */
json_t *summary_notices(const json_t *result);

/* Prints where to look for the cause of a failure: the timeline and the stacks, if the run has them. */
void summary_print_leads(FILE *out, const json_t *result, const char *run);

#endif

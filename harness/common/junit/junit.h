/* junit.h: the JUnit XML report that `--junit FILE` writes for `assay run`, `assay check` and `assay sim`.
 *
 * From junit_parse_flags() until junit_finish(), FILE is a complete report that contains an error case for
 * the unfinished command. A command that is killed therefore never leaves a passing report. Every function
 * accepts a NULL report, which means that --junit was not given. */
#ifndef ASSAY_HARNESS_COMMON_JUNIT_JUNIT_H
#define ASSAY_HARNESS_COMMON_JUNIT_JUNIT_H

#include "base/base.h"

/* The entry for a command's flag list. `to` is a const char **. */
#define JUNIT_FLAG(to)                                                                                       \
  ((struct flag){"junit", FLAG_STRING, to, "FILE",                                                           \
                 "also write the results as JUnit XML (docs/reference/results.md)", 0, 0})

struct junit;

/* One test case of the report. Its strings may contain any bytes, and junit_add() copies them. */
struct junit_case {
  const char *group; /* appended to the class name, as in "assay.run.GROUP"; may be NULL */
  const char *name;
  /* "valid" passes, "skipped" is skipped, any other verdict is a <failure>, and NULL is an <error>. */
  const char *verdict;
  const char *message;  /* one sentence */
  const char *details;  /* any number of lines; may be NULL */
  const char *warnings; /* lines for <system-err>, which do not affect the outcome; may be NULL */
  double seconds;
};

/* Starts the report that an unparsed command line asks for. Leaves *started unchanged if it asks for none. */
int junit_start(struct junit **started, const struct flag_set *set, int argc, char **argv,
                struct error *error);

/* Works like flags_parse_or_exit_code() for a set that contains JUNIT_FLAG, and starts the report. FILE is
 * replaced even if another flag is wrong. Returns EXIT_USAGE if FILE cannot be written or must not be
 * replaced. The caller passes *report to junit_finish() whatever this function returns. */
int junit_parse_flags(struct junit **report, const struct flag_set *set, int argc, char **argv,
                      int *positional_count);

void junit_add(struct junit *report, const struct junit_case *result);

/* Replaces the cases that only an unfinished report has, and writes it at once. */
void junit_set_drafts(struct junit *report, const struct junit_case *results, size_t count);

/* Adds an error case for a failure of the command as a whole. */
void junit_add_error(struct junit *report, const char *message);

/* Returns the number of cases added so far. */
size_t junit_case_count(const struct junit *report);

/* Writes the final report and frees it. If `exit_code` is not 0 and no case has failed, an error case is
 * added. Returns `exit_code`, or EXIT_HARNESS if the write fails and `exit_code` is a verdict other than
 * EXIT_INVALID. */
int junit_finish(struct junit *report, int exit_code);

#endif

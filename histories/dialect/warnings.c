#include "histories/dialect/warnings.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"

const struct warning_kind warning_kinds[WARNING_CODES] = {
    [WARNING_TORN_END] = {"torn-end", true},
    [WARNING_SKIPPED_LINES] = {"skipped-lines", false},
    [WARNING_MISSING_VALUE] = {"missing-value", true},
    [WARNING_UNUSED_MEMBER] = {"unused-member", false},
    [WARNING_UNUSED_KEY] = {"unused-key", false},
    [WARNING_ASSUMED_OUTCOME] = {"assumed-outcome", false},
    [WARNING_TEXT_VALUES] = {"text-values", false},
    [WARNING_LOSSY_EXPORT] = {"lossy-export", true},
    [WARNING_DOUBTFUL_ORDER] = {"doubtful-order", true},
    [WARNING_OVERLAPPING_PROCESS] = {"overlapping-process", false},
    [WARNING_ASSUMED_UNIT] = {"assumed-unit", true},
    [WARNING_COARSE_TIMES] = {"coarse-times", true},
    [WARNING_NO_REAL_TIME] = {"no-real-time", true},
    [WARNING_NO_SESSIONS] = {"no-sessions", true},
    [WARNING_UNCHECKED_ERRORS] = {"unchecked-errors", false},
    [WARNING_UNCHECKED_RESULTS] = {"unchecked-results", true},
    [WARNING_PARTIAL_CHECK] = {"partial-check", true},
    [WARNING_UNTESTED_LEVEL] = {"untested-level", true},
    [WARNING_OMITTED_RENAMES] = {"omitted-renames", true},
    [WARNING_TOLERATED_READ] = {"tolerated-read", false},
    [WARNING_IMPOSSIBLE_READ] = {"impossible-read", true},
    [WARNING_NOTHING_OBSERVED] = {"nothing-observed", true},
    [WARNING_FEW_RESULTS] = {"few-results", true},
    [WARNING_FAILING_FUNCTION] = {"failing-function", true},
    [WARNING_STOPPED_FUNCTION] = {"stopped-function", true},
    [WARNING_UNREAD_WRITES] = {"unread-writes", true},
    [WARNING_MISSED_WRITES] = {"missed-writes", true},
    [WARNING_UNDELIVERED_ITEMS] = {"undelivered-items", true},
    [WARNING_FAILED_FINAL_READS] = {"failed-final-reads", true},
    [WARNING_UNCONFIRMED_CONVERGENCE] = {"unconfirmed-convergence", true},
    [WARNING_RUN_NOT_VALID] = {"run-not-valid", true},
};

void warnings_add(struct warnings *warnings, enum warning_code code, const char *format, ...) {
  struct error warning;
  va_list arguments;
  assert(code < WARNING_CODES);
  va_start(arguments, format);
  vsnprintf(warning.message, sizeof warning.message, format, arguments);
  va_end(arguments);
  warnings->all = xrealloc(warnings->all, (warnings->count + 1) * sizeof *warnings->all);
  warnings->codes = xrealloc(warnings->codes, (warnings->count + 1) * sizeof *warnings->codes);
  warnings->codes[warnings->count] = code;
  warnings->all[warnings->count++] = xstrdup(shown(warning.message));
}

void warnings_add_all(struct warnings *warnings, const struct warnings *more, const char *path) {
  assert(warnings != more);
  for (size_t i = 0; i < more->count; i++)
    warnings_add(warnings, more->codes[i], "%s%s%s", path ?: "", path ? ": " : "", more->all[i]);
}

bool warnings_have(const struct warnings *warnings, enum warning_code code) {
  for (size_t i = 0; i < warnings->count; i++)
    if (warnings->codes[i] == code)
      return true;
  return false;
}

struct warning_label warning_label(const struct warning_kind *kind) {
  struct warning_label label;
  snprintf(label.text, sizeof label.text, " [%s%s]", kind->code, kind->weakens ? ", weakens a pass" : "");
  return label;
}

void warnings_print(const struct warnings *warnings, const char *program) {
  for (size_t i = 0; i < warnings->count; i++)
    fprintf(stderr, "%s: %s%s\n", program, warnings->all[i],
            warning_label(&warning_kinds[warnings->codes[i]]).text);
}

void warnings_free(struct warnings *warnings) {
  for (size_t i = 0; i < warnings->count; i++)
    free(warnings->all[i]);
  free(warnings->all);
  free(warnings->codes);
  *warnings = (struct warnings){0};
}

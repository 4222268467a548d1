#include "histories/dialect/warnings.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"

void warnings_add(struct warnings *warnings, enum warning_code code, const char *format, ...) {
  struct error warning;
  va_list arguments;
  assert(warning_kind_of(code)->code);
  va_start(arguments, format);
  text_vformat(warning.message, sizeof warning.message, format, arguments);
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
    if ((warnings->codes[i] | WARNING_SLIGHT) == (code | WARNING_SLIGHT))
      return true;
  return false;
}

void warnings_print(const struct warnings *warnings, const char *program) {
  for (size_t i = 0; i < warnings->count; i++)
    fprintf(stderr, "%s: %s%s\n", program, warnings->all[i],
            warning_label(warning_kind_of(warnings->codes[i])).text);
}

void warnings_free(struct warnings *warnings) {
  for (size_t i = 0; i < warnings->count; i++)
    free(warnings->all[i]);
  free(warnings->all);
  free(warnings->codes);
  *warnings = (struct warnings){0};
}

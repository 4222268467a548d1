#include "histories/dialect/warnings.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/base.h"

void warnings_add(struct warnings *warnings, const char *format, ...) {
  struct error warning;
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(warning.message, sizeof warning.message, format, arguments);
  va_end(arguments);
  warnings->all = xrealloc(warnings->all, (warnings->count + 1) * sizeof *warnings->all);
  warnings->all[warnings->count++] = xstrdup(shown(warning.message));
}

void warnings_print(const struct warnings *warnings, const char *program) {
  for (size_t i = 0; i < warnings->count; i++)
    fprintf(stderr, "%s: %s\n", program, warnings->all[i]);
}

void warnings_free(struct warnings *warnings) {
  for (size_t i = 0; i < warnings->count; i++)
    free(warnings->all[i]);
  free(warnings->all);
  *warnings = (struct warnings){0};
}

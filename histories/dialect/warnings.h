/* warnings.h: a list of the things that reading or checking a history left out or assumed
 * (docs/reference/warnings.md). */
#ifndef ASSAY_HISTORIES_DIALECT_WARNINGS_H
#define ASSAY_HISTORIES_DIALECT_WARNINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/codes.h"

/* A zeroed struct is empty. Each warning is one line that is safe to print. */
struct warnings {
  char **all;
  enum warning_code *codes; /* Of each */
  size_t count;
};

void warnings_add(struct warnings *warnings, enum warning_code code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Appends copies of `more`, after `path` unless it is NULL. */
void warnings_add_all(struct warnings *warnings, const struct warnings *more, const char *path);
bool warnings_have(const struct warnings *warnings, enum warning_code code);

/* Prints each warning with its label to standard error, after the name of the program. */
void warnings_print(const struct warnings *warnings, const char *program);
void warnings_free(struct warnings *warnings);

#endif

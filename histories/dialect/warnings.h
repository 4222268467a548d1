/* warnings.h: a list of the things that reading or checking a history left out or assumed. */
#ifndef ASSAY_HISTORIES_DIALECT_WARNINGS_H
#define ASSAY_HISTORIES_DIALECT_WARNINGS_H

#include <stddef.h>

/* A zeroed struct is empty. Each warning is one line that is safe to print. */
struct warnings {
  char **all;
  size_t count;
};

void warnings_add(struct warnings *warnings, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints each warning to standard error, after the name of the program. */
void warnings_print(const struct warnings *warnings, const char *program);
void warnings_free(struct warnings *warnings);

#endif

/* manual.h: messages name pages as the source has them ("docs/calm.md"); who has installed Assay has no
 * source, and is told where they lie. */
#ifndef ASSAY_MANUAL_H
#define ASSAY_MANUAL_H

#include <stdio.h>

/* Prints "docs/calm.md is /usr/share/doc/assay/docs/calm.md", a line for each page that `text` names and that
 * is installed with the running program. Nothing in a build that is not installed. */
void manual_print_places(FILE *out, const char *text);

/* Prints "PROGRAM: MESSAGE" on standard error, and then those lines. */
void manual_print_error(const char *program, const char *message);

#endif

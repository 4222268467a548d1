/* manual.h: locates installed manual pages. Messages refer to pages by their path in the source tree
 * ("docs/reference/verdicts-and-results.md"), which a user of an installed package does not have. */
#ifndef ASSAY_MANUAL_H
#define ASSAY_MANUAL_H

#include <stdio.h>

/* For each page that `text` mentions and that is installed with the running program, prints a line such as
 * "docs/reference/verdicts-and-results.md is /usr/share/doc/assay/docs/reference/verdicts-and-results.md".
 * Prints nothing if the program is not installed. */
void manual_print_places(FILE *out, const char *text);

/* Does the same with one line for all pages, after an empty line: "docs/ is /usr/share/doc/assay/docs/". */
void manual_print_folder(FILE *out, const char *text);

/* Prints "PROGRAM: MESSAGE" to standard error, followed by the locations of the pages that the message
 * mentions. */
void manual_print_error(const char *program, const char *message);

#endif

/* help.h: prints the help of a command. ci/packaging/helps.py reads the same format to generate the manual
 * pages and the completion. */
#ifndef ASSAY_HELP_H
#define ASSAY_HELP_H

#include <stdio.h>

#include "base/flags.h"

#define HELP_COLUMNS 80

/* Prints a description within HELP_COLUMNS. Lines are joined, except those that are empty, are indented or
 * begin the exit codes. */
void help_print_text(FILE *out, const char *text);

/* Prints one entry of a list: `term`, and `text` from `column` on. */
void help_print_row(FILE *out, const char *term, size_t column, const char *text);

/* Prints the output of --help. */
void help_print(FILE *out, const struct flag_set *set);

/* Prints the output of -h, which is the same unless the command has main flags. */
void help_print_short(FILE *out, const struct flag_set *set);

#endif

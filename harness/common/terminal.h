/* terminal.h: terminal capabilities (colours, redrawing a line, width) and the display width of text. */
#ifndef ASSAY_HARNESS_COMMON_TERMINAL_H
#define ASSAY_HARNESS_COMMON_TERMINAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

/* Returns true if `out` is a terminal that can erase and redraw a line. TERM=dumb cannot. */
bool terminal_rewrites(FILE *out);

/* Returns true if output may be coloured. NO_COLOR disables colours, and CLICOLOR_FORCE enables them even if
 * terminal_rewrites() is false (no-color.org, bixense.com/clicolors). */
bool terminal_colours(FILE *out);

/* Returns the current width of the terminal, or 80 if it is unknown. */
size_t terminal_columns(FILE *out);

/* Returns the display width of UTF-8 text. A wide character takes two columns and a combining character
 * none. */
size_t text_columns(const char *text);

/* Returns the length in bytes of the longest prefix of `text` that fits into `columns`. */
size_t text_fitting(const char *text, size_t columns);

#endif

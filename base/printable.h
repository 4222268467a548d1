/* printable.h: escapes untrusted text so that it is safe to print to a terminal or a log, or to paste into a
 * shell.
 *
 * The following are replaced with C-style escapes: control characters (\n, \x1b, \u009b), characters that
 * change the text direction or break the line (\u202e, \u2028), and invalid UTF-8 (\xff). */
#ifndef ASSAY_PRINTABLE_H
#define ASSAY_PRINTABLE_H

#include <stdarg.h>
#include <stdio.h>

#include "base/bytes.h"

/* Returns the length of the well-formed UTF-8 sequence at `at`, or 0 if there is none (Unicode 15.0, table
 * 3-7). `left` > 0 bytes must be readable. */
size_t utf8_length(const char *at, size_t left);

/* Returns true if the text contains nothing that needs escaping. */
bool is_printable(const char *text, size_t size);

/* Appends the text, escaped. Backslashes are left alone, because messages quote other messages and must not
 * be escaped twice. */
void bytes_append_shown(struct bytes *out, const char *text, size_t size);

/* Returns the text escaped, for use as a printf argument. The result is either `text` itself or a
 * thread-local copy that stays valid until this thread has made eight more copies. Returns NULL for NULL. */
const char *shown(const char *text);
/* Works like shown(), but keeps newlines. */
const char *shown_lines(const char *text);
/* Works like shown() if `out` is a terminal. Otherwise returns the text unchanged, as ls(1) does, because a
 * program may be reading it. */
const char *shown_on(FILE *out, const char *text);

/* Returns the text with only invalid UTF-8 bytes escaped, for JSON and other formats that require UTF-8. The
 * result has the same lifetime as that of shown(). */
const char *as_utf8(const char *text);

/* Works like shown() without allocating. Writes at most `room` bytes to `out`, including the NUL, and
 * truncates like text_copy(). Keeps newlines if `lines` is set. Returns the length. */
size_t shown_copy(char *out, size_t room, const char *text, bool lines);

/* Text that is too long ends at a character boundary with this mark, because a part could read like a whole.
 */
#define CUT_MARK "…"

/* Returns `text`, or a copy of its first `most` bytes with CUT_MARK. Use it instead of a precision in a
 * format. The result has the same lifetime as that of shown(). */
const char *shortened(const char *text, size_t most);

/* These write at most `size` bytes to `out`, including the NUL and a CUT_MARK if the text does not fit. */
void text_copy(char *out, size_t size, struct text text);
void text_format(char *out, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));
void text_vformat(char *out, size_t size, const char *format, va_list arguments)
    __attribute__((format(printf, 3, 0)));

/* Returns the size of the escape sequence that sets a colour at the start of the text, or 0. */
size_t text_colour_size(struct text text);
/* Removes those sequences in place. A terminal does not show them, so text that was copied from one lacks
 * them. */
void text_remove_colours(char *text);

/* Returns the last lines of a text, without the line breaks at its end. */
struct text text_last_lines(struct text text, size_t lines);
/* Appends each line after `indent`, escaped, and cut if it is very long. */
void bytes_append_indented(struct bytes *out, struct text lines, const char *indent);

enum markup {
  MARKUP_XML,
  MARKUP_XML_ATTRIBUTE, /* In double quotes. A newline becomes an entity, or a parser would turn it into a
                           space. */
  MARKUP_HTML, /* Also in either kind of quotes. A tab is kept, and an invalid byte becomes U+FFFD. */
};

/* Works like bytes_append_shown(), but keeps newlines, and writes the characters of markup as entities. */
void bytes_append_markup(struct bytes *out, const char *text, size_t size, enum markup markup);

/* Appends one argument of a command that the user can paste into a shell. Quotes it if necessary, using $'…'
 * if it contains unprintable characters. */
void bytes_append_shell_word(struct bytes *out, const char *word);
/* Appends text in single quotes, for a script that any POSIX shell runs. */
void bytes_append_quoted(struct bytes *out, const char *text);

/* Returns the word quoted as by bytes_append_shell_word(). The result has the same lifetime as that of
 * shown(). */
const char *shell_word(const char *word);

#endif

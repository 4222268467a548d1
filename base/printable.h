/* printable.h: escapes untrusted text so that it is safe to print to a terminal or a log, or to paste into a
 * shell.
 *
 * The following are replaced with C-style escapes: control characters (\n, \x1b, \u009b), characters that
 * change the text direction or break the line (\u202e, \u2028), and invalid UTF-8 (\xff). */
#ifndef ASSAY_PRINTABLE_H
#define ASSAY_PRINTABLE_H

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
 * truncates at a character boundary. Keeps newlines if `lines` is set. Returns the length. */
size_t shown_copy(char *out, size_t room, const char *text, bool lines);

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

/* syntax.h: turns the text of a description into keys and values. Private to systems/.
 *
 * People type comments, `=`, quotes, indentation and backslashes as in other formats, but the same characters
 * also occur in commands and patterns. A line with one plausible meaning gets that meaning. A line with two
 * is refused, because a wrong guess can change a verdict. */
#ifndef ASSAY_SYSTEMS_SYNTAX_H
#define ASSAY_SYSTEMS_SYNTAX_H

#include "systems/description.h"

#define BLANKS " \t"

enum value_syntax {
  VALUE_NUMBER,    /* one word that begins with a number */
  VALUE_WORD,      /* one word */
  VALUE_LIST,      /* any number of words */
  VALUE_FLAGS,     /* command-line flags */
  VALUE_GLOBS,     /* file name patterns */
  VALUE_COMMAND,   /* a shell command */
  VALUE_PATTERN,   /* a regular expression */
  VALUE_TEMPLATE,  /* literal text with variables */
  VALUE_SEPARATOR, /* literal text */
};

struct description_key {
  struct flag flag; /* values are converted by the command-line flag code */
  enum value_syntax syntax;
  bool per_role;
  bool repeats;           /* a description may have this command several times */
  const char *choices[2]; /* set if the key has only two values */
};

struct description_source {
  const char *path;
  const char *directory; /* NULL for the built-in description */
  const char *text;
  const struct description_key *keys;
  size_t key_count;
  struct error *error;
};

#define SOURCE_REFUSE(source, line, format, ...)                                                             \
  error_set((source)->error, ERR_BAD_INPUT, "%s:%d: " format, (source)->path, line, ##__VA_ARGS__)

/* ---- Lines (lines.c) ---- */

/* Receives a key with its value. `key` is NULL for an unknown key, and `value` is then its name. */
typedef int description_take(void *context, const struct description_key *key, const char *value, int line);

/* Calls `take` for each key in order, until one fails. Sets `*last_line` to the last line with content, or 1.
 */
int description_read_lines(const struct description_source *source, description_take *take, void *context,
                           int *last_line);

/* ---- Values (values.c) ---- */

/* A value that is being joined from its lines. The caller sets the first three members and frees `text`. */
struct description_value {
  const struct description_source *source;
  const struct description_key *key;
  int line;          /* the line of the key */
  int last_line;     /* the line that was added last */
  struct bytes text; /* followed by a NUL */
  bool backslash;    /* the last line ended with a backslash, which is not in `text` */
  bool blank_before_backslash;
};

/* Appends one line without its comment. `indented` says whether it is indented more than its key. */
int description_value_add(struct description_value *value, const char *text, int line, bool indented);

/* Returns true if the value cannot end here, as after a backslash or inside the quotes of a command. */
bool description_value_is_open(const struct description_value *value);

/* Checks the quotes of a complete value, and removes those that are not part of it. */
int description_value_finish(struct description_value *value);

/* Splits at blanks; `text` may be NULL. */
void description_split(const char *text, struct words *words);

/* Returns true if `text`, or a script in the folder that it names, matches the pattern. */
bool description_scripts_match(const struct description_source *source, const char *text,
                               const char *pattern);

#endif

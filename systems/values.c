/* values.c: handles the comments, backslashes and quotes in one value of a description. */
#include <ctype.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "systems/syntax.h"

#define SCRIPT_SIZE_MAX (1 << 20)
#define VALUE_SIZE_MAX (128 << 10) /* the limit of Linux for one argument of a program */
#define PEERS_VARIABLE "[$][{]?(ASSAY_)?(PEERS|OTHERS)"

#define REFUSE(value, line, format, ...)                                                                     \
  SOURCE_REFUSE((value)->source, line, "%s " format, (value)->key->flag.name, ##__VA_ARGS__)

bool description_matches(const char *text, const char *pattern) {
  regex_t compiled;
  const int code = regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB);
  assert(code == 0);
  (void)code;
  const bool matches = regexec(&compiled, text, 0, NULL, 0) == 0;
  regfree(&compiled);
  return matches;
}

void description_split(const char *text, struct words *words) {
  for (size_t size; text && (size = strcspn(text, BLANKS)) > 0; text += size + strspn(text + size, BLANKS))
    words_add(words, "%.*s", (int)size, text);
}

static char *string_of(const struct description_value *value) {
  assert(value->text.data && value->text.data[value->text.size] == '\0');
  return (char *)value->text.data;
}

/* Shortens the value to `size` bytes, and then removes trailing blanks. */
static void cut(struct description_value *value, size_t size) {
  assert(size <= value->text.size);
  while (size > 0 && isblank(value->text.data[size - 1]))
    size--;
  value->text.size = size;
  *bytes_reserve(&value->text, 1) = '\0';
}

static bool is_quote(char character) {
  return character == '"' || character == '\'';
}

/* ---- Shell commands ---- */

struct shell_scan {
  size_t size;       /* of the command without its comment */
  char unclosed;     /* the character that would close the innermost open quote or substitution, or 0 */
  size_t opened_at;  /* the offset of the last outermost quote or substitution */
  bool quoted_blank; /* there is a blank directly inside outermost quotes */
  bool plain_blank;  /* there is a blank outside all quotes and substitutions */
};

/* Returns the character that closes what begins at `at`, or 0. `open` has those of the enclosing levels. */
static char closer_of(const char *at, const struct bytes *open) {
  size_t level = open->size;
  while (level > 0 && open->data[level - 1] == '}')
    level--;
  const bool quoted = level > 0 && open->data[level - 1] == '"';
  if (at[0] == '$' && at[1] == '{')
    return '}';
  if ((at[0] == '$' && at[1] == '(') || (*at == '(' && open->size > 0 && open->data[open->size - 1] == ')'))
    return ')';
  if (*at == '"' || *at == '`' || (*at == '\'' && !quoted))
    return *at;
  return 0;
}

/* Follows the quoting rules of sh up to the first comment. */
static struct shell_scan scan_shell(const char *text) {
  struct shell_scan scan = {0};
  struct bytes open = {0};
  bool word_begins = true;
  const char *at = text;
  for (; *at; at++) {
    const char inner = scan.unclosed, closer = closer_of(at, &open);
    const bool is_code = inner == 0 || inner == ')', was_beginning = word_begins;
    word_begins = strchr(BLANKS ";&|(", *at) != NULL;
    if (*at == '#' && is_code && was_beginning)
      break;
    if (*at == inner) {
      open.size--;
    } else if (isblank((unsigned char)*at)) {
      scan.plain_blank |= open.size == 0;
      scan.quoted_blank |= open.size == 1 && is_quote(inner);
    } else if (*at == '\\' && inner != '\'') {
      /* In "word \ # text", the backslash continues the line and does not escape the blank. */
      at += at[1] != '\0' && !(was_beginning && isblank((unsigned char)at[1]));
    } else if (closer && inner != '\'' && inner != '`') {
      if (open.size == 0)
        scan.opened_at = (size_t)(at - text);
      bytes_append_u8(&open, (uint8_t)closer);
      at += *at == '$';
    }
    scan.unclosed = (char)(open.size > 0 ? open.data[open.size - 1] : 0);
  }
  scan.size = (size_t)(at - text);
  bytes_free(&open);
  return scan;
}

/* Returns true if the command ends inside a comment of a quoted script, as in: sh -c 'server # comment */
static bool ends_in_script_comment(const char *text) {
  const struct shell_scan scan = scan_shell(text);
  if (!is_quote(scan.unclosed))
    return false;
  char *before = xstrdup(text);
  before[scan.opened_at] = '\0';
  const bool is_script = description_matches(before, "([ \t]-[a-z]*c|eval)[ \t]+$");
  free(before);
  const char *script = text + scan.opened_at + 1;
  return is_script && script[scan_shell(script).size] == '#';
}

/* Returns the path of the regular file that `size` bytes of `name` refer to, or NULL. The caller frees it. */
static char *find_file(const struct description_source *source, const char *name, size_t size,
                       struct stat *file) {
  struct bytes path = {0};
  if (*name != '/' && source->directory)
    bytes_append_format(&path, "%s/", source->directory);
  bytes_append(&path, name, size);
  bytes_append_u8(&path, 0);
  if (stat((const char *)path.data, file) == 0 && S_ISREG(file->st_mode))
    return (char *)path.data;
  bytes_free(&path);
  return NULL;
}

static bool is_file(const struct description_source *source, const char *name, size_t size) {
  struct stat file;
  char *path = find_file(source, name, size, &file);
  const bool found = path != NULL;
  free(path);
  return found;
}

/* Returns true if a quoted text with blanks is the path of a program. An absolute path may exist only on the
 * nodes' machines. */
static bool is_quoted_path(const struct description_source *source, const char *text) {
  const char *path = text + 1;
  if (is_file(source, path, strcspn(path, "\"'")))
    return true;
  return description_matches(path, "^([$][^ \t]*)?/|^[^ \t]*/.*[\"']/") &&
         !description_matches(path, "[ \t][-$]") && !is_file(source, path, strcspn(path, BLANKS));
}

static int finish_command(const struct description_value *value) {
  const char *text = string_of(value);
  const struct shell_scan scan = scan_shell(text);
  if (scan.unclosed)
    return REFUSE(value, value->line, "lacks a closing %c after: %s", scan.unclosed,
                  shortened(text + scan.opened_at, 60));
  if (is_quote(*text) && scan.quoted_blank && !scan.plain_blank && !is_quoted_path(value->source, text))
    return REFUSE(
        value, value->line,
        "is quoted as a whole, so the shell takes it as the name of one program: remove the quotes, or write "
        "exec before them if it is one");
  return 0;
}

/* ---- Comments ---- */

/* Returns true if a pattern has a closing bracket or parenthesis without an opening one. */
static bool closes_group(const char *text) {
  return description_matches(text, "^[^[(]*[])]");
}

/* Returns true if the # at `at`, which begins a word, is clearly part of a pattern, as in "error #[0-9]+". */
static bool is_pattern_hash(const char *text, const char *at) {
  if (at == text || (closes_group(at) && strcspn(text, "[(") < (size_t)(at - text)))
    return true;
  const bool set_apart = at[-1] == '\t' || (at - text > 1 && isblank((unsigned char)at[-2]));
  return !set_apart && description_matches(at, "^#([[(\\.*+?{|$<0-9]| [*+?]?\\[(0-9|\\[:))");
}

/* Removes the comment from the last line, which begins at offset `from`. */
static int remove_comment(struct description_value *value, size_t from) {
  const enum value_syntax syntax = value->key->syntax;
  const char *text = string_of(value);
  if (syntax == VALUE_COMMAND) {
    cut(value, scan_shell(text).size);
    return 0;
  }
  for (const char *at = text + from; (at = strchr(at, '#')); at++) {
    if (at > text && !isblank((unsigned char)at[-1]))
      continue;
    if (syntax == VALUE_PATTERN && is_pattern_hash(text, at))
      continue;
    if (syntax == VALUE_SEPARATOR && at == text && description_matches(at, "^[[:punct:]]+([ \t]+#.*)?$"))
      continue;
    if (syntax == VALUE_TEMPLATE && at[1] == '$')
      continue;
    /* MySQL has a directory #innodb_redo. */
    if (syntax == VALUE_GLOBS && description_matches(at, "^#[^ \t]*[_/*]"))
      continue;
    if (syntax == VALUE_PATTERN || (syntax == VALUE_GLOBS && isalnum((unsigned char)at[1])))
      return REFUSE(
          value, value->last_line,
          "has '%s', which may be a comment or part of the pattern: move a comment to its own line, or "
          "write [#] to match #",
          shortened(at, 40));
    cut(value, (size_t)(at - text));
    break;
  }
  return 0;
}

/* ---- Continuation lines ---- */

/* Appends the space, if any, that separates the value from its next line. */
static int join(struct description_value *value, const char *next, bool indented) {
  const enum value_syntax syntax = value->key->syntax;
  const char *text = string_of(value);
  if (syntax == VALUE_COMMAND && !is_quote(*next) && ends_in_script_comment(text))
    return REFUSE(
        value, value->last_line,
        "has a comment in a quoted script, which would hide the following lines: move it to its own line, or "
        "join the lines if it is not a comment");
  if ((syntax == VALUE_PATTERN || syntax == VALUE_SEPARATOR) && *text == '#')
    return REFUSE(
        value, value->line,
        "begins with # and continues: move a comment to its own line, or join the lines if it is not a comment");
  if (syntax == VALUE_PATTERN &&
      (*next == '|' || *next == ')' || description_matches(text, "(^|[^\\])[|(]$")))
    return 0;
  if (syntax == VALUE_PATTERN && !value->backslash && !strchr(text, '|') && !strchr(next, '|'))
    return REFUSE(
        value, value->last_line,
        "may be one pattern or one per line: end this line with | for alternatives, or with a space and \\ to continue it");
  if (value->backslash && !value->blank_before_backslash) {
    if (!indented)
      return 0;
    if (syntax == VALUE_PATTERN || syntax == VALUE_TEMPLATE)
      return REFUSE(
          value, value->last_line,
          "may or may not have a space at the backslash: write a space before it, or join the lines");
  }
  bytes_append_u8(&value->text, ' ');
  return 0;
}

static void remove_backslash(struct description_value *value) {
  const char *text = string_of(value);
  const size_t size = value->text.size;
  size_t count = 0;
  while (count < size && text[size - 1 - count] == '\\')
    count++;
  value->backslash = count % 2 == 1;
  if (!value->backslash)
    return;
  cut(value, size - 1);
  value->blank_before_backslash = value->text.size < size - 1;
}

int description_value_add(struct description_value *value, const char *text, int line, bool indented) {
  assert(line >= value->line && line > value->last_line);
  if (value->text.size + strlen(text) > VALUE_SIZE_MAX)
    return REFUSE(value, value->line, "is longer than %d bytes", VALUE_SIZE_MAX);
  if (value->text.size > 0 && join(value, text, indented) != 0)
    return ERR_BAD_INPUT;
  const size_t from = value->text.size;
  value->last_line = line;
  bytes_append(&value->text, text, strlen(text));
  cut(value, value->text.size);
  if (remove_comment(value, from) != 0)
    return ERR_BAD_INPUT;
  remove_backslash(value);
  return 0;
}

bool description_value_is_open(const struct description_value *value) {
  const char *text = string_of(value);
  if (value->backslash)
    return true;
  if (value->key->syntax == VALUE_PATTERN)
    return description_matches(text, "[^\\][|]$");
  return value->key->syntax == VALUE_COMMAND &&
         (scan_shell(text).unclosed || description_matches(text, "(&&|[|{(]|(^|; *)(exec|then|else|do))$"));
}

/* ---- Quotes ---- */

/* Returns true if the text consists of quoted strings and blanks, unlike "level":"fatal". */
static bool is_quoted(const char *text) {
  return description_matches(text, "^((\"([^\"\\]|\\\\.)*\"|'[^']*'|`[^`]*`)[ \t]*)+$|^\"\".*\"\"$");
}

bool description_scripts_match(const struct description_source *source, const char *text,
                               const char *pattern) {
  static const char separators[] = BLANKS "\r\n;\"'";
  bool found = description_matches(text, pattern);
  for (const char *word = text; *word && !found; word += strspn(word, separators)) {
    const size_t size = strcspn(word, separators);
    struct stat file;
    struct bytes script = {0};
    char *path = *word == '/' ? NULL : find_file(source, word, size, &file);
    if (path && file.st_size <= SCRIPT_SIZE_MAX && file_read(path, &script, NULL) == 0) {
      bytes_append_u8(&script, 0);
      found = description_matches((const char *)script.data, pattern);
    }
    bytes_free(&script);
    free(path);
    word += size;
  }
  return found;
}

/* Quotes around `peer` or `between` are meant literally if they build a list such as ["a","b"]. `usage`
 * matches the script text that does so. */
static int finish_literal(struct description_value *value, const char *usage) {
  char *text = string_of(value);
  if (!is_quoted(text))
    return 0;
  if (description_matches(text, "^('\".*\"'|\"'.*'\")$")) {
    memmove(text, text + 1, value->text.size - 2);
    cut(value, value->text.size - 2);
    return 0;
  }
  if (description_scripts_match(value->source, value->source->text, usage))
    return 0;
  const char other = *text == '"' ? '\'' : '"';
  return REFUSE(value, value->line,
                "has quotes that would become part of $PEERS: remove %s, or write %c%s%c to keep the quotes",
                description_matches(text, "^. *.$") ? "the line to get the default" : "them", other,
                shortened(text, 100), other);
}

/* Removes the quotes around each word, or around several. */
static int finish_words(struct description_value *value) {
  char *text = string_of(value), quote = 0;
  size_t size = 0;
  for (const char *at = text; *at; at++)
    if (*at == quote)
      quote = 0;
    else if (!quote && is_quote(*at) && (size == 0 || strchr(BLANKS ",", text[size - 1])))
      quote = *at;
    else if (size > 0 || !isblank((unsigned char)*at))
      text[size++] = *at;
  cut(value, size);
  return quote ? REFUSE(value, value->line, "lacks a closing %c", quote) : 0;
}

int description_value_finish(struct description_value *value) {
  const char *text = string_of(value);
  if (value->backslash)
    return REFUSE(
        value, value->last_line,
        "ends with a backslash, but a key or the end of the file follows: remove the backslash, or indent the "
        "line that continues it");
  if (description_matches(text, "^(“|„|‘).*(”|“|’)$"))
    return REFUSE(value, value->line, "is in typographic quotes: remove them");
  switch (value->key->syntax) {
  case VALUE_COMMAND:
    return finish_command(value);
  case VALUE_PATTERN:
    if (!is_quoted(text))
      return 0;
    return REFUSE(value, value->line,
                  "has quotes that may be part of the pattern: remove them, or write (%s) to match them",
                  shortened(text, 100));
  case VALUE_TEMPLATE:
    return finish_literal(value, "([[{] *|\\['\"?|eval .*)" PEERS_VARIABLE);
  case VALUE_SEPARATOR:
    return finish_literal(value, "[[{]\\\\?[\"']+" PEERS_VARIABLE);
  default:
    return finish_words(value);
  }
}

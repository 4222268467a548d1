/* lines.c: decides which lines of a description begin a key and which continue a value. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "systems/syntax.h"

#define TAB_WIDTH 8

/* A line that is neither empty nor a comment. */
struct line {
  int number;
  size_t indent;                     /* in columns */
  char *text;                        /* without surrounding whitespace */
  const struct description_key *key; /* the key that the first word names, or NULL */
  const char *rest;                  /* what follows the first word */
};

struct lines {
  const struct description_source *source;
  struct line *items;
  size_t count, capacity;
};

static const char *skip_blanks(const char *text) {
  return text + strspn(text, BLANKS);
}

static void add_line(struct lines *lines, char *text, int number) {
  struct line line = {.number = number};
  for (; isblank((unsigned char)*text); text++)
    line.indent += *text == '\t' ? TAB_WIDTH - line.indent % TAB_WIDTH : 1;
  if (*text == '\0' || *text == '#')
    return;
  const size_t size = strcspn(text, BLANKS "=:");
  line.text = text;
  line.rest = text + size;
  for (size_t i = 0; i < lines->source->key_count; i++)
    if (text_equal(text_make(text, size), text_of(lines->source->keys[i].flag.name)))
      line.key = &lines->source->keys[i];
  ARRAY_MAKE_ROOM(lines->items, lines->count, lines->capacity);
  lines->items[lines->count++] = line;
}

/* Splits `text` in place, at any kind of line ending. */
static void split_lines(struct lines *lines, char *text) {
  for (int number = 1; *text; number++) {
    char *line = text, *end = text + strcspn(text, "\r\n");
    text = end + (end[0] == '\r' && end[1] == '\n') + (*end != '\0');
    while (end > line && isspace((unsigned char)end[-1]))
      end--;
    *end = '\0';
    add_line(lines, line, number);
  }
}

/* ---- The equals sign ---- */

static bool has_equals(const struct line *line) {
  return line->key && description_matches(line->rest, "^[ \t]*=.");
}

static bool others_have_equals(const struct lines *lines, const struct line *head) {
  for (const struct line *line = lines->items; line < lines->items + lines->count; line++)
    if (line != head && line->indent <= head->indent && has_equals(line) &&
        line->key->syntax != VALUE_SEPARATOR)
      return true;
  return false;
}

/* Finds the beginning of the value in the line of a key. */
static int find_value(const struct lines *lines, const struct line *head, const char **value) {
  const char *text = *value = skip_blanks(head->rest);
  if (*text != '=')
    return 0;
  const bool may_be_literal = text > head->rest && !others_have_equals(lines, head);
  if (may_be_literal && head->key->syntax == VALUE_SEPARATOR &&
      description_matches(text, "^=[=>]*([ \t]+#.*)?$"))
    return 0;
  if (may_be_literal && head->key->syntax == VALUE_PATTERN) {
    /* Sanitizers log "==12==ERROR", and Erlang logs "=CRASH REPORT====". */
    if (description_matches(text, "^=([=+*{]|[^ \t].*(=| REPORT))"))
      return 0;
    return SOURCE_REFUSE(lines->source, head->number,
                         "the = after %s may be part of the pattern: remove it, or write [=] to match it",
                         head->key->flag.name);
  }
  *value = skip_blanks(text + 1);
  return 0;
}

/* ---- Indented keys ---- */

/* Returns true if the key of `line` also has a line of its own, in the same role if it belongs to one. */
static bool is_given_elsewhere(const struct lines *lines, const struct line *head, const struct line *line) {
  bool given = false;
  for (const struct line *other = lines->items; other < lines->items + lines->count; other++) {
    if (!other->key || other->indent > head->indent)
      continue;
    if (line->key->per_role && strcmp(other->key->flag.name, "role") == 0) {
      if (other > line)
        break;
      given = false;
    }
    given = given || other->key == line->key;
  }
  return given;
}

/* Returns true if `text` has the form of a value of the key. */
static bool could_be_value(const struct description_key *key, const char *text) {
  text += strspn(text, "\"'");
  if (key->choices[0] && !text_begins(text_of(text), text_of(key->choices[0])) &&
      !text_begins(text_of(text), text_of(key->choices[1])))
    return false;
  switch (key->syntax) {
  case VALUE_NUMBER:
    return description_matches(text, "^[0-9.][^ \t;]*([ \t]+#.*)?$");
  case VALUE_WORD:
    return description_matches(text, "^[[:alpha:]][^ \t;]*([ \t]+#.*)?$");
  case VALUE_FLAGS:
    return *text == '-';
  case VALUE_TEMPLATE:
    return strchr(text, '$') != NULL;
  case VALUE_PATTERN:
  case VALUE_SEPARATOR:
    return *text != '\0';
  default: /* Flags, operators and addresses follow a subcommand. */
    return !description_matches(
        text, "^($|[-&|;<>#]|[$][{]?(ASSAY_)?(PEERS|OTHERS|NODES|SELF|HOST|PORT|NAME|DATA\"?( |$)))");
  }
}

/* Returns true if a line such as "nodes=3" reads as an assignment or argument of the command in `head`. */
static bool is_assignment(const struct line *head, const struct line *line) {
  if (head->key->syntax != VALUE_COMMAND || has_equals(head) || !description_matches(line->rest, "^=[^ \t]"))
    return false;
  const size_t value_column = head->indent + (size_t)(skip_blanks(head->rest) - head->text);
  return line->indent >= value_column || strchr(line->rest, ';') ||
         description_matches(line[-1].text, "(;|env|=[^ \t]*)$");
}

/* Returns true if an indented line that begins with the name of a key may be meant as that key. */
static bool could_be_key(const struct lines *lines, const struct line *head, const struct line *line) {
  assert(line->key && line > head);
  if (strchr(line->key->flag.name, '-')) /* not an ordinary word */
    return true;
  if (is_assignment(head, line) || description_matches(line->rest, "^:[^ \t]"))
    return false;
  if (line->key->syntax == VALUE_COMMAND && !line->key->repeats && is_given_elsewhere(lines, head, line))
    return false;
  const char *text = skip_blanks(line->rest);
  if (has_equals(line) || *line->rest == ':')
    text = skip_blanks(text + 1);
  if ((*text == '\0' || strcmp(text, "\\") == 0) && line + 1 < lines->items + lines->count &&
      (*text != '\0' || line[1].indent > line->indent))
    text = line[1].text;
  return could_be_value(line->key, text);
}

/* Sets `*continues` to whether `line` belongs to the value that began in `head`. */
static int classify(const struct lines *lines, const struct line *head, const struct line *line,
                    const struct description_value *value, bool *continues) {
  const bool indented = line->indent > head->indent;
  *continues = indented || (value->backslash && !line->key);
  if (!indented || !line->key || description_value_is_open(value))
    return 0;
  if (head->key->syntax == VALUE_NUMBER || head->key->syntax == VALUE_WORD) {
    *continues = value->text.size == 0;
    return 0;
  }
  if (!could_be_key(lines, head, line))
    return 0;
  return SOURCE_REFUSE(
      lines->source, line->number,
      "this indented line may be the key %s or continue %s: remove the indentation for a key, or end "
      "line %d with a space and \\ to continue it",
      line->key->flag.name, head->key->flag.name, value->last_line);
}

/* ---- Keys with their values ---- */

/* Reads the value of the key at index `*next`, and advances `*next` to the following key. */
static int read_value(const struct lines *lines, size_t *next, struct description_value *value) {
  const struct line *head = &lines->items[(*next)++];
  const char *text;
  int status = find_value(lines, head, &text);
  if (status == 0)
    status = description_value_add(value, text, head->number, false);
  for (; status == 0 && *next < lines->count; ++*next) {
    const struct line *line = &lines->items[*next];
    bool continues;
    status = classify(lines, head, line, value, &continues);
    if (status != 0 || !continues)
      break;
    status = description_value_add(value, line->text, line->number, line->indent > head->indent);
  }
  return status != 0 ? status : description_value_finish(value);
}

int description_read_lines(const struct description_source *source, description_take *take, void *context,
                           int *last_line) {
  struct lines lines = {.source = source};
  char *text = xstrdup(source->text + text_mark_size(text_of(source->text)));
  split_lines(&lines, text);
  *last_line = lines.count > 0 ? lines.items[lines.count - 1].number : 1;
  int status = 0;
  for (size_t next = 0; status == 0 && next < lines.count;) {
    const struct line *head = &lines.items[next];
    if (!head->key || *head->rest == ':') {
      head->text[1 + strcspn(head->text + 1, BLANKS "=")] = '\0';
      status = take(context, NULL, head->text, head->number);
      assert(status != 0);
      break;
    }
    struct description_value value = {.source = source, .key = head->key, .line = head->number};
    status = read_value(&lines, &next, &value);
    if (status == 0)
      status = take(context, head->key, (const char *)value.text.data, head->number);
    bytes_free(&value.text);
  }
  free(lines.items);
  free(text);
  return status;
}

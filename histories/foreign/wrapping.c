#include "histories/foreign/wrapping.h"

#include <ctype.h>
#include <string.h>

#include "histories/foreign/recorders.h"
#include "histories/jscan.h"
#include "histories/lines/put.h"

/* Number of bytes that are examined to detect the wrapping. */
#define LOOK_SIZE ((size_t)4 << 10)

static bool has(struct text text, const char *word) {
  return memmem(text.data, text.size, word, strlen(word)) != NULL;
}

static bool begins(const char *at, const char *end, const char *word) {
  const size_t size = strlen(word);
  return (size_t)(end - at) >= size && memcmp(at, word, size) == 0;
}

static const char *line_end(const char *at, const char *end) {
  const char *newline = memchr(at, '\n', (size_t)(end - at));
  return newline ? newline : end;
}

/* ---- Colours ---- */

/* Skips an ECMA-48 sequence. A control sequence ends with a byte from '@' to '~', and a window title with a
 * bell. */
static const char *skip_sequence(const char *at, const char *end) {
  at++;
  if (at < end && *at == '[')
    for (at++; at < end && (*at < '@' || *at > '~'); at++)
      continue;
  else if (at < end && *at == ']')
    for (; at < end && *at != '\a' && *at != '\n'; at++)
      continue;
  return at < end && *at != '\n' ? at + 1 : at;
}

static void undo_colours(struct text text, struct read_budget *budget, struct bytes *out) {
  const char *at = text.data, *end = at + text.size;
  for (const char *escape;
       !read_budget_spent(budget) && (escape = memchr(at, '\x1B', (size_t)(end - at))) != NULL;
       at = skip_sequence(escape, end))
    put(out, at, (size_t)(escape - at));
  put(out, at, (size_t)(end - at));
}

/* ---- Records ---- */

/* Returns true if the whole line is one JSON string, apart from empty cells that a spreadsheet appended. */
static bool is_string(const char *at, const char *end, struct jscan_string *string) {
  struct jscan json = jscan_make(at, (size_t)(end - at));
  if (jscan_peek(&json) != '"' || !jscan_take_string(&json, string))
    return false;
  while (json.at < end && strchr(",;\r", *json.at))
    json.at++;
  return json.at == end && string->raw.size > 0;
}

/* Finds the message in a logger's JSON object on the line at `at`, which must end with a newline. Returns
 * false if the line is an operation or anything else. */
static bool find_message(const char *at, const char *end, struct jscan_string *message, struct text *time) {
  static const char *const names[] = {"log", "MESSAGE", "message", "msg"}, *const others[] = {
                                                                               "process", "type", "history",
                                                                               "Input"};
  struct jscan json = jscan_make(at, (size_t)(end - at));
  struct jscan_string key;
  struct text value;
  bool found = false;
  if (jscan_peek(&json) != '{')
    return false;
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &key) && jscan_skip(&json, &value)) {
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
      if (jscan_string_is(&key, others[i]))
        return false;
    if (time && has_word(" time ts timestamp @timestamp asctime ", key.raw))
      *time = value;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
      if (jscan_string_is(&key, names[i]) && *value.data == '"') {
        *message = (struct jscan_string){text_make(value.data + 1, value.size - (size_t)2), true};
        found = true;
      }
  }
  return found && !json.problem;
}

/* Returns true if the lines are log records or JSON strings. A string counts only on the first line, because
 * a later one may be an item of a list. */
static bool has_messages(struct text beginning) {
  const char *at = beginning.data, *end = at + beginning.size, *newline = line_end(at, end);
  struct jscan_string message;
  if (newline < end && is_string(at, newline, &message))
    return memchr(at, '\\', beginning.size) != NULL; /* Without a backslash escape, it is a CSV cell. */
  for (; (newline = line_end(at, end)) < end; at = newline + 1)
    if (find_message(at, newline, &message, NULL))
      return true;
  return false;
}

static void put_message(const struct jscan_string *message, struct text time, struct bytes *out) {
  char *to = put_room(out, message->raw.size);
  size_t size = jscan_unescape(message, to);
  while (size > 0 && to[size - 1] == '\n')
    size--;
  out->size += size;
  append_logged_time(out, out->size - size, time);
}

/* Replaces each record with its message. Other lines are copied unchanged. */
static void undo_records(struct text text, struct read_budget *budget, struct bytes *out) {
  struct bytes copy = {0};
  bytes_append(&copy, text.data, text.size);
  bytes_append_u8(&copy, '\n');
  const char *at = (const char *)copy.data, *end = at + text.size;
  for (const char *newline; at < end && !read_budget_spent(budget); at = newline + 1) {
    struct jscan_string message;
    newline = line_end(at, end);
    struct text time = {0};
    if (is_string(at, newline, &message) || find_message(at, newline, &message, &time))
      put_message(&message, time, out);
    else
      put(out, at, (size_t)(newline - at));
    if (newline < end)
      PUT(out, "\n");
  }
  bytes_free(&copy);
}

/* ---- A list inside an object ---- */

/* Returns true if the readable part of the next object has one of the named members. */
static bool has_member(struct jscan json, const char *const *names, size_t count) {
  struct jscan_string key;
  if (jscan_peek(&json) != '{' || !jscan_begin_object(&json))
    return false;
  while (jscan_next_member(&json, &key)) {
    for (size_t i = 0; i < count; i++)
      if (jscan_string_is(&key, names[i]))
        return true;
    jscan_skip(&json, NULL);
  }
  return false;
}

/* Returns the start of a list of operations that is a member of the first object, or NULL. */
static const char *find_list(struct text text) {
  static const char *const names[] = {"process", "ClientId", "client"};
  char copy[LOOK_SIZE + 1];
  const size_t size = text.size < LOOK_SIZE ? text.size : LOOK_SIZE;
  for (size_t i = 0; i < size; i++)
    copy[i] = text.data[i] == '\n' ? ' ' : text.data[i];
  copy[size] = '\n';
  struct jscan json = jscan_make(copy, size);
  struct jscan_string key;
  if (jscan_peek(&json) != '{' || has_member(json, names, ARRAY_SIZE(names)))
    return NULL;
  jscan_begin_object(&json);
  for (; jscan_next_member(&json, &key); jscan_skip(&json, NULL)) {
    const char first = jscan_peek(&json);
    struct jscan list = json;
    if (first == '[' && jscan_begin_array(&list) && jscan_next_element(&list) &&
        has_member(list, names, ARRAY_SIZE(names)))
      return text.data + (json.at - copy);
  }
  return NULL;
}

static void undo_member(struct text text, struct read_budget *budget, struct bytes *out) {
  const char *at = text.data, *list = find_list(text), *end = at + text.size;
  int depth = 0;
  bool string = false;
  for (; at < list; at++)
    if (*at == '\n')
      PUT(out, "\n");
  for (bool open = true; at < end && open && !read_budget_spent(budget); at++) {
    string ^= *at == '"' && at[-1] != '\\'; /* at[-1] is valid: a colon precedes the list. */
    if (!string)
      depth += (*at == '[') - (*at == ']');
    open = depth > 0 || at < list;
    put(out, at, 1);
  }
}

/* ---- Cells ---- */

/* Removes CSV quoting (RFC 4180) and the empty cells at the end of a line. */
static void undo_cells(struct text text, struct read_budget *budget, struct bytes *out) {
  const char *at = text.data, *end = at + text.size;
  bool quoted = false;
  while (at < end && !read_budget_spent(budget)) {
    const char *after = at;
    while (!quoted && after < end && strchr(",;\r", *after))
      after++;
    if (after > at && (after == end || *after == '\n'))
      at = after;
    else if (*at != '"')
      put(out, at++, 1);
    else if (quoted && at + 1 < end && at[1] == '"')
      put(out, (at += 2) - 1, 1);
    else {
      quoted = !quoted;
      at++;
    }
  }
}

/* Returns true if the quoted cell at `at` holds a whole operation rather than one of its members. */
static bool is_operation_cell(const char *at, const char *end) {
  const char *start = at++;
  while (at < end && (*at != '"' || (at + 1 < end && at[1] == '"')))
    at += *at == '"' ? 2 : 1;
  const struct text cell = text_make(start + 1, (size_t)(at - start) - 1);
  return has(cell, " :invoke") || has(cell, "\t:invoke") || (has(cell, "process") && has(cell, "type"));
}

static bool is_in_cells(struct text beginning) {
  const char *at = beginning.data, *end = at + beginning.size;
  for (const char *newline; (newline = line_end(at, end)) < end; at = newline + 1)
    if (*at == '"' && is_operation_cell(at, newline))
      return true;
  return has(beginning, "\"\"process\"\"") || has(beginning, "\"\"ClientId\"\"");
}

/* ---- Quotes and spaces ---- */

struct quote_spelling {
  const char *written, *meant;
};

static const struct quote_spelling quotes[] = {
    {"\u201C", "\""}, {"\u201D", "\""}, {"\u201E", "\""}, {"\u201F", "\""}, {"\u00AB", "\""},
    {"\u00BB", "\""}, {"&quot;", "\""}, {"&#34;", "\""},  {"&#x22;", "\""}, {"&#39;", "'"},
    {"&lt;", "<"},    {"&gt;", ">"},    {"&amp;", "&"},   {"\u00A0", " "},  {"\u202F", " "},
};
static const struct quote_spelling spaces[] = {{"\u00A0", " "}, {"\u202F", " "}};

static void respell(struct text text, struct read_budget *budget, const struct quote_spelling *spellings,
                    size_t count, struct bytes *out) {
  const char *at = text.data, *end = at + text.size;
  while (at < end && !read_budget_spent(budget)) {
    size_t i = 0;
    while (i < count && !begins(at, end, spellings[i].written))
      i++;
    if (i < count)
      put(out, spellings[i].meant, strlen(spellings[i].meant));
    else
      put(out, at, 1);
    at += i < count ? strlen(spellings[i].written) : 1;
  }
}

static bool has_other_quotes(struct text beginning) {
  bool found = false;
  for (size_t i = 0; i < ARRAY_SIZE(quotes) && !found; i++)
    found = *quotes[i].meant == '"' && has(beginning, quotes[i].written);
  return found && !memchr(beginning.data, '"', beginning.size);
}

/* Detects non-breaking spaces used as separators. In a JSON line they are legitimate inside a value. */
static bool has_other_spaces(struct text beginning) {
  return has(beginning, "\":\u00A0") || (has(beginning, ":invoke") && has(beginning, "\u00A0"));
}

/* ---- Prefixes ---- */

static bool is_blank(char byte) {
  return byte == ' ' || byte == '\t';
}

static bool is_letter(char byte) {
  return isalnum((unsigned char)byte) || (unsigned char)byte >= 0x80;
}

static const char *skip_run(const char *at, const char *end, bool (*is)(char)) {
  while (at < end && is(*at))
    at++;
  return at;
}

/* Skips a prefix of the same shape as `prefix`: words and numbers may differ, but punctuation must match.
 * Returns the rest of the line, or NULL if it has no such prefix. */
static const char *skip_prefix(struct text prefix, const char *at, const char *end) {
  const char *model = prefix.data, *model_end = model + prefix.size;
  while (model < model_end) {
    bool (*is)(char) = is_letter(*model) ? is_letter : is_blank;
    const char *model_next = skip_run(model, model_end, is), *next = skip_run(at, end, is);
    if (model_next == model) { /* Punctuation */
      if (at == end || *at != *model)
        return NULL;
      model_next++;
      next = at + 1;
      /* Further blanks belong to the value's indentation. */
    } else if (is == is_blank && model_next == model_end) {
      next = at + (model_next - model);
      if (next > end || memcmp(at, model, (size_t)(next - at)) != 0)
        return NULL;
    } else if (next == at && model > prefix.data) {
      return NULL;
    }
    model = model_next;
    at = next;
  }
  return at;
}

/* Returns true if a value begins at `at` and continues past the end of its line. */
static bool is_open(const char *at, const char *end) {
  const char *next = at + 1;
  int depth = 0;
  while (next < end && strchr(" \t\r", *next))
    next++;
  if (next < end && !strchr("{[\":", *next))
    return false;
  for (bool string = false; at < end; at++) {
    string ^= *at == '"' && at[-1] != '\\'; /* at[-1] is valid: the value starts with a bracket. */
    if (!string)
      depth += (*at == '{' || *at == '[') - (*at == '}' || *at == ']');
  }
  return depth > 0;
}

/* Returns a prefix, such as a line number or time, that precedes both a table's header and its first row.
 * Returns an empty text if there is none. */
static struct text find_prefix_of_table(struct text text) {
  const char *line = text.data, *end = line + text.size;
  for (const char *newline; (newline = line_end(line, end)) < end; line = newline + 1) {
    const struct text head = text_make(line, (size_t)(newline - line));
    const char *type = memmem(head.data, head.size, "type", 4);
    if (!type || type == line || !has(head, "process") || memchr(line, '{', head.size))
      continue;
    const char separator = type[-1] == '"' && type - line > 1 ? type[-2] : type[-1];
    if (separator == '\0' || !strchr(",;\t", separator))
      continue;
    /* The prefix ends where the name of the first column begins. */
    const char *process = memmem(head.data, head.size, "process", 7),
               *name = memchr(line, separator, head.size);
    name = process < name ? process : name;
    while (name > line && (is_letter(name[-1]) || strchr("_\"", name[-1])))
      name--;
    const struct text prefix = text_make(line, (size_t)(name - line));
    const bool is_odd = prefix.size > 0 && (!is_letter(*line) || isdigit((unsigned char)*line) ||
                                            memchr(line, ':', prefix.size));
    return is_odd && skip_prefix(prefix, newline + 1, line_end(newline + 1, end)) ? prefix : (struct text){0};
  }
  return (struct text){0};
}

/* Returns a prefix that precedes both the first and the second line of the first multi-line value. Returns an
 * empty text if there is none. */
static struct text find_prefix(struct text text) {
  const struct text of_table = find_prefix_of_table(text);
  if (of_table.size > 0)
    return of_table;
  const char *line = text.data, *end = line + text.size;
  for (const char *newline; (newline = line_end(line, end)) < end; line = newline + 1)
    for (const char *at = line; at < newline; at++) {
      if ((*at != '{' && *at != '[') || !is_open(at, newline))
        continue;
      const struct text prefix = text_make(line, (size_t)(at - line));
      const bool found = skip_run(line, at, is_blank) < at && !memchr(line, '"', prefix.size) &&
                         skip_prefix(prefix, newline + 1, line_end(newline + 1, end));
      return found ? prefix : (struct text){0};
    }
  return (struct text){0};
}

static void undo_prefixes(struct text text, struct read_budget *budget, struct bytes *out) {
  const struct text prefix = find_prefix(text_make(text.data, text.size < LOOK_SIZE ? text.size : LOOK_SIZE));
  const char *end = text.data + text.size;
  for (const char *at = text.data, *newline; at < end && !read_budget_spent(budget); at = newline + 1) {
    newline = line_end(at, end);
    const char *after = skip_prefix(prefix, at, newline);
    if (after)
      put(out, after, (size_t)(newline - after));
    if (newline < end)
      PUT(out, "\n");
  }
}

/* ---- Entry points ---- */

enum wrapping wrapping_recognise(struct text beginning) {
  if (beginning.size > LOOK_SIZE)
    beginning.size = LOOK_SIZE;
  if (has(beginning, "\x1B["))
    return WRAPPING_COLOURS;
  if (has_messages(beginning))
    return WRAPPING_RECORDS;
  if (find_list(beginning))
    return WRAPPING_MEMBER;
  if (is_in_cells(beginning))
    return WRAPPING_CELLS;
  if (has_other_quotes(beginning))
    return WRAPPING_QUOTES;
  if (has_other_spaces(beginning))
    return WRAPPING_SPACES;
  return find_prefix(beginning).size > 0 ? WRAPPING_PREFIXES : WRAPPING_NONE;
}

void wrapping_undo(enum wrapping wrapping, struct text text, struct read_budget *budget, struct bytes *out) {
  switch (wrapping) {
  case WRAPPING_COLOURS:
    undo_colours(text, budget, out);
    break;
  case WRAPPING_RECORDS:
    undo_records(text, budget, out);
    break;
  case WRAPPING_MEMBER:
    undo_member(text, budget, out);
    break;
  case WRAPPING_CELLS:
    undo_cells(text, budget, out);
    break;
  case WRAPPING_QUOTES:
    respell(text, budget, quotes, ARRAY_SIZE(quotes), out);
    break;
  case WRAPPING_SPACES:
    respell(text, budget, spaces, ARRAY_SIZE(spaces), out);
    break;
  case WRAPPING_PREFIXES:
    undo_prefixes(text, budget, out);
    break;
  default:
    put(out, text.data, text.size);
    break;
  }
}

#include "histories/foreign/envelopes.h"

#include <string.h>

#include "histories/foreign/resemblance.h"
#include "histories/jscan.h"

enum item_kind {
  ITEM_END,
  ITEM_OPERATION, /* It is read as it stands. */
  ITEM_ENVELOPE,
  ITEM_OBJECT, /* A JSON object without any operation */
};

struct envelope_scan {
  const char *at, *end;
  const struct read_options *options;
  bool has_unterminated; /* From then on an object must end on its line, so that no text is scanned often. */
  struct fields fields;

  /* The last item */
  const char *item;
  struct bytes json;  /* Its copy on one line, with the same offsets, and with a sentinel (jscan.h) */
  struct text inside; /* The value in `json` that replaces the item, or an absent text */
  struct text name;   /* The member that has this value, unless it is a string or the usual member */
  struct text other;  /* Another member that has other operations, or an absent text */
  struct text time;   /* The logger's time, or an absent text */
};

static const char *line_end(const char *at, const char *end) {
  return memchr(at, '\n', (size_t)(end - at)) ?: end;
}

static const char *limit_of_item(const struct envelope_scan *scan) {
  return scan->has_unterminated ? line_end(scan->item, scan->end) : scan->end;
}

static const struct name_map *renames_of(const struct envelope_scan *scan) {
  return &scan->options->dialect.members;
}

static struct text end_copy(struct envelope_scan *scan) {
  *bytes_reserve(&scan->json, 1) = '\n';
  return text_of_bytes(&scan->json);
}

/* ---- Finding envelopes ---- */

/* Takes the member as the envelope's contents if it resembles an operation. */
static void consider(struct envelope_scan *scan, const struct field *field) {
  if (!resembles_operation(field->json, renames_of(scan)))
    return;
  if (!scan->name.data) {
    scan->name = field->path;
    scan->inside = field->json;
  } else if (!text_equal(field->json, scan->inside)) {
    scan->other = field->path;
  }
}

/* Sets `inside` to the member that resembles an operation, or else to the member `usual`. */
static void find_inside(struct envelope_scan *scan, struct text usual) {
  const struct field *of_usual = NULL;
  for (size_t i = 0; i < scan->fields.count; i++) {
    const struct field *field = &scan->fields.all[i];
    if (!scan->time.data && (field->role == FIELD_TIME || strcasestr(field->path.data, "timestamp")))
      scan->time = time_find(field->json);
    if (text_equal(field->path, usual))
      of_usual = field;
    else
      consider(scan, field);
  }
  if (of_usual && scan->name.data)
    consider(scan, of_usual);
  else if (of_usual)
    scan->inside = of_usual->json;
}

static enum item_kind take_object(struct envelope_scan *scan, struct text usual) {
  const char *end = translation_take_object(scan->item, limit_of_item(scan), &scan->json);
  scan->at = end ?: line_end(scan->item, scan->end);
  scan->has_unterminated |= !end;
  const bool is_valid = fields_read(&scan->fields, end_copy(scan), renames_of(scan), NAMES_OF_RECORDS);
  if (fields_are_operation(&scan->fields))
    return ITEM_OPERATION;
  /* A damaged envelope stays as it is, and the reader of logs reports it. */
  if (is_valid)
    find_inside(scan, usual);
  if (scan->inside.data)
    return ITEM_ENVELOPE;
  if (fields_are_header(&scan->fields) || fields_may_be_operation(&scan->fields))
    return ITEM_OPERATION;
  /* The beginning of a large file may be all that is known of {"ops": […]}. */
  return !end && resembles_operation(text_of_bytes(&scan->json), renames_of(scan)) ? ITEM_ENVELOPE
                                                                                   : ITEM_OBJECT;
}

/* Returns true if the string at `scan->item` is an envelope. */
static bool take_string(struct envelope_scan *scan) {
  const char *at = scan->item + 1;
  while (at < scan->end && *at != '"' && *at != '\n')
    at += *at == '\\' && at + 1 < scan->end ? 2 : 1;
  const bool is_closed = at < scan->end && *at == '"';
  scan->at = is_closed ? at + 1 : scan->item + 1;
  const struct text string = text_make(scan->item, (size_t)(scan->at - scan->item));
  if (!resembles_operation(string, renames_of(scan)))
    return false;
  bytes_append(&scan->json, string.data, string.size);
  const struct text copy = end_copy(scan);
  scan->inside = jscan_is_valid(copy.data, copy.size) ? copy : (struct text){0};
  return scan->inside.data != NULL;
}

/* Returns true if the EDN map at `scan->item` is an operation. A map is never an envelope, because Jepsen's
 * log repeats operations in the maps of its analysis. */
static bool take_map(struct envelope_scan *scan) {
  struct edn edn = edn_make(text_make(scan->item, (size_t)(limit_of_item(scan) - scan->item)));
  const bool is_taken = edn_take(&edn, &scan->json);
  scan->has_unterminated |= !is_taken;
  scan->at = is_taken ? edn.at : scan->item + 1;
  return is_taken && fields_read(&scan->fields, end_copy(scan), renames_of(scan), NAMES_OF_RECORDS) &&
         fields_may_be_operation(&scan->fields);
}

static enum item_kind next_item(struct envelope_scan *scan, struct text usual) {
  while (scan->at < scan->end && !read_budget_spent(scan->options->budget)) {
    const char *before = scan->at, *at = before;
    while (at < scan->end && *at != '{' && *at != '"' && *at != '\n')
      at++;
    bytes_clear(&scan->json);
    scan->inside = scan->name = scan->other = scan->time = (struct text){0};
    scan->item = at;
    /* The rest of a line with columns is a value, whatever it resembles. */
    if (resembles_columns(text_make(before, (size_t)(at - before)))) {
      scan->at = line_end(at, scan->end);
      return ITEM_OPERATION;
    }
    if (at == scan->end)
      break;
    scan->at = at + 1;
    struct edn edn = edn_make(text_make(scan->at, (size_t)(scan->end - scan->at)));
    const char first = *at == '{' ? edn_peek(&edn) : '\0';
    if (first == '"')
      return take_object(scan, usual);
    if (first == ':' && take_map(scan))
      return ITEM_OPERATION;
    if (*at == '"' && take_string(scan))
      return ITEM_ENVELOPE;
  }
  return ITEM_END;
}

static void scan_free(struct envelope_scan *scan) {
  fields_free(&scan->fields);
  bytes_free(&scan->json);
}

bool envelopes_come_first(struct text text, const struct read_options *options) {
  struct envelope_scan scan = {text.data, text.data + text.size, options};
  enum item_kind kind = ITEM_OBJECT;
  while (kind == ITEM_OBJECT)
    kind = next_item(&scan, (struct text){0});
  scan_free(&scan);
  return kind == ITEM_ENVELOPE;
}

/* ---- Opening them ---- */

static void append_newlines(struct bytes *out, const char *at, const char *end) {
  for (; (at = memchr(at, '\n', (size_t)(end - at))) != NULL; at++)
    bytes_append_u8(out, '\n');
}

/* Appends a string without its escapes, and without the newline that ends a logged line. */
static void append_string(struct bytes *out, struct text json) {
  const struct jscan_string string = {without_quotes(json), true};
  char *to = (char *)bytes_reserve(out, json.size);
  size_t size = jscan_unescape(&string, to);
  while (size > 0 && (to[size - 1] == '\n' || to[size - 1] == '\r'))
    size--;
  out->size += size;
}

static void append_contents(const struct envelope_scan *scan, struct bytes *out) {
  const char *inside = scan->item + (scan->inside.data - (const char *)scan->json.data),
             *inside_end = inside + scan->inside.size;
  const bool has_braces = memchr(inside, '{', scan->inside.size) != NULL;
  append_newlines(out, scan->item, inside);
  /* The time becomes a prefix, from which the reader of logs takes it. */
  if (has_braces && scan->time.data)
    bytes_append(out, scan->time.data, scan->time.size);
  if (out->size > 0 && out->data[out->size - 1] != '\n')
    bytes_append_u8(out, ' ');
  if (*inside == '"')
    append_string(out, scan->inside);
  else
    bytes_append(out, inside, scan->inside.size);
  append_newlines(out, inside_end, scan->at);
  /* Only a newline ends Jepsen's columns, so text after the envelope must not follow them. */
  const char *next = scan->at + (scan->at < scan->end && *scan->at == '\r');
  const bool ends_with_brace = has_braces && strchr("}]", out->data[out->size - 1]);
  if (next < scan->end && *next != '\n' && (!ends_with_brace || resembles_columns(scan->inside)))
    bytes_append_u8(out, '\n');
}

int envelopes_open(struct translation *translation, struct bytes *out, struct error *error) {
  struct envelope_scan scan = {translation->begin, translation->end, translation->foreign->options};
  struct text usual = {0}; /* The member of the last envelope. It also has the other lines of the log. */
  const char *copied = translation->begin;
  int status = 0;
  for (enum item_kind kind; (kind = next_item(&scan, usual)) != ITEM_END;) {
    if (kind == ITEM_OPERATION && copied == translation->begin)
      break;
    if (!scan.inside.data)
      continue;
    if (scan.other.data) {
      status = foreign_defect(
          translation->name, translation_place(translation, scan.item), error,
          "both \"%s\" and \"%s\" have operations; extract the history, or join its parts, with jq",
          excerpt_of(scan.name).text, excerpt_of(scan.other).text);
      break;
    }
    bytes_append(out, copied, (size_t)(scan.item - copied));
    append_contents(&scan, out);
    copied = scan.at;
    usual = scan.name.data ? scan.name : usual;
  }
  if (copied > translation->begin)
    bytes_append(out, copied, (size_t)(translation->end - copied));
  scan_free(&scan);
  return status;
}

#include "histories/lines/quick.h"

/* Each take function advances `*at` past what it has read, and returns false if the text does not match. */

#define TAKE(at, word) take(at, (const char[SCAN_SIZE]){word}, sizeof(word) - 1)

static inline bool take(const char **at, const char word[SCAN_SIZE], size_t size) {
  const bool found = scan_word(*at, word, size);
  *at += found ? size : 0;
  return found;
}

/* A number with this many digits always fits into a signed 64-bit integer. */
#define MOST_DIGITS 18

/* Reads digits. The literal that the caller matches next ensures that the number ends there. */
static inline bool take_number(const char **at, uint64_t *value) {
  const char *start = *at;
  *at = scan_number(start, value);
  return *at > start && *at - start <= MOST_DIGITS && (*start != '0' || *at - start == 1);
}

static inline bool take_signed(const char **at, int64_t *value) {
  uint64_t magnitude = 0;
  const bool taken = take_number(at, &magnitude);
  *value = (int64_t)magnitude;
  return taken;
}

static inline bool take_boolean(const char **at, bool *value) {
  *value = **at == 't';
  return *value ? TAKE(at, "true") : TAKE(at, "false");
}

/* Reads a plain ASCII string and its closing quote. */
static inline bool take_string(const char **at, struct text *string) {
  const char *start = *at, *end = start;
  for (size_t plain = SCAN_SIZE; plain == SCAN_SIZE; end += plain)
    plain = scan_plain(end);
  *string = text_make(start, (size_t)(end - start));
  *at = end + 1;
  return *end == '"';
}

static inline bool take_text(const char **at, struct decoder *decoder, struct text *text) {
  struct text string;
  if (!take_string(at, &string))
    return false;
  *text = history_text(decoder->history, string.data, string.size);
  return true;
}

/* ---- The members before and after the value ---- */

static inline bool take_type(const char **at, enum line_type *type) {
  if (TAKE(at, "invoke\""))
    *type = TYPE_INVOKE;
  else if (TAKE(at, "ok\""))
    *type = TYPE_OK;
  else if (TAKE(at, "fail\""))
    *type = TYPE_FAIL;
  else
    *type = TYPE_INFO;
  return *type != TYPE_INFO || TAKE(at, "info\"");
}

bool quick_head(const char **at, struct quick_head *quick) {
  const char *to = *at;
  struct line_head *head = &quick->numbers;
  *head = (struct line_head){0};
  if (*to++ != '{')
    return false;
  quick->has_index = TAKE(&to, "\"index\":");
  if (quick->has_index && (!take_number(&to, &head->index) || *to++ != ','))
    return false;
  quick->has_time = TAKE(&to, "\"time\":");
  if (quick->has_time && (!take_signed(&to, &head->time_ns) || *to++ != ','))
    return false;
  if (!TAKE(&to, "\"process\":") || !take_signed(&to, &head->process) || !TAKE(&to, ",\"type\":\"") ||
      !take_type(&to, &quick->type) || !TAKE(&to, ",\"f\":\"") || !take_string(&to, &quick->f))
    return false;
  if (TAKE(&to, ",\"op\":") && (!take_number(&to, &head->op_id) || head->op_id == 0))
    return false;
  *at = *to == ',' ? to : *at;
  return *to == ',';
}

bool quick_tail(const char **at, struct line_tail *tail) {
  const char *to = *at;
  uint64_t node = 0;
  struct line_tail taken = {.node = -1};
  if (TAKE(&to, ",\"node\":")) {
    if (!take_number(&to, &node) || node > INT32_MAX)
      return false;
    taken.node = (int32_t)node;
  }
  if ((TAKE(&to, ",\"term\":") && !take_number(&to, &taken.term)) ||
      (TAKE(&to, ",\"commit\":") && !take_number(&to, &taken.commit)) || *to != '}')
    return false;
  *at = to;
  *tail = taken;
  return true;
}

/* ---- Arguments ---- */

/* Reads the options after the path, in the writer's order. */
static inline bool take_options(const char **at, struct decoder *decoder, struct arguments *arguments) {
  switch (arguments->kind) {
  case OPERATION_MKDIR:
    return (!TAKE(at, ",\"parents\":") || take_boolean(at, &arguments->parents)) &&
           (!TAKE(at, ",\"exist_ok\":") || take_boolean(at, &arguments->exist_ok));
  case OPERATION_CREATE:
    return (!TAKE(at, ",\"parents\":") || take_boolean(at, &arguments->parents)) &&
           (!TAKE(at, ",\"overwrite\":") || take_boolean(at, &arguments->overwrite));
  case OPERATION_DELETE:
    return !TAKE(at, ",\"recursive\":") || take_boolean(at, &arguments->recursive);
  case OPERATION_COMPLETE:
    return TAKE(at, ",\"length\":") && take_number(at, &arguments->length);
  case OPERATION_SET:
    return TAKE(at, ",\"value\":\"") && take_text(at, decoder, &arguments->value);
  default:
    return true;
  }
}

bool quick_arguments(const char **at, struct decoder *decoder, struct arguments *arguments) {
  const char *to = *at;
  const enum operation_kind kind = arguments->kind;
  const unsigned required = operation_describe(kind)->required;
  const bool taken = required & HAS_DESTINATION
                         ? TAKE(&to, "{\"src\":\"") && take_text(&to, decoder, &arguments->path) &&
                               TAKE(&to, ",\"dst\":\"") && take_text(&to, decoder, &arguments->destination)
                         : (required & HAS_PATH) && TAKE(&to, "{\"path\":\"") &&
                               take_text(&to, decoder, &arguments->path) &&
                               take_options(&to, decoder, arguments);
  if (taken && *to == '}')
    *at = to + 1;
  else
    *arguments = (struct arguments){.kind = kind};
  return taken && *to == '}';
}

/* ---- Results ---- */

static inline bool take_kind(const char **at, enum inode_kind *kind) {
  *kind = TAKE(at, "file\"") ? INODE_FILE : INODE_DIRECTORY;
  return *kind == INODE_FILE || TAKE(at, "dir\"");
}

static bool take_stat(const char **at, struct decoder *decoder, struct answer *answer) {
  answer->seen = SEEN_STAT;
  return TAKE(at, "\"kind\":\"") && take_kind(at, &answer->inode_kind) && TAKE(at, ",\"creator\":") &&
         take_number(at, &answer->creator) && TAKE(at, ",\"version\":") &&
         take_number(at, &answer->version) && TAKE(at, ",\"value\":\"") &&
         take_text(at, decoder, &answer->value) && TAKE(at, ",\"completed\":") &&
         take_boolean(at, &answer->completed) && TAKE(at, ",\"length\":") &&
         take_number(at, &answer->length) && TAKE(at, ",\"blocks\":") &&
         take_number(at, &answer->block_count) && TAKE(at, ",\"children\":") &&
         take_number(at, &answer->child_count);
}

static bool take_entry(const char **at, struct decoder *decoder, struct list_entry *entry) {
  *entry = (struct list_entry){.has_kind = true, .has_creator = true};
  return TAKE(at, "{\"name\":\"") && take_text(at, decoder, &entry->name) && TAKE(at, ",\"kind\":\"") &&
         take_kind(at, &entry->kind) && TAKE(at, ",\"creator\":") && take_number(at, &entry->creator) &&
         TAKE(at, "}");
}

static bool take_list(const char **at, struct decoder *decoder, struct answer *answer) {
  struct bytes *scratch = &decoder->scratch;
  struct list_entry entry;
  answer->seen = SEEN_VERSION | SEEN_ENTRIES;
  if (!TAKE(at, "\"version\":") || !take_number(at, &answer->version) || !TAKE(at, ",\"entries\":["))
    return false;
  bytes_clear(scratch);
  if (**at != ']')
    do {
      if (!take_entry(at, decoder, &entry))
        return false;
      bytes_append(scratch, &entry, sizeof entry);
    } while (TAKE(at, ","));
  if (!TAKE(at, "]"))
    return false;
  answer->entries = decoder_keep(decoder, sizeof *answer->entries, &answer->entry_count);
  return true;
}

static inline bool take_answer(const char **at, struct decoder *decoder, enum operation_kind kind,
                               struct answer *answer) {
  switch (kind) {
  case OPERATION_MKDIR:
  case OPERATION_CREATE:
    answer->seen = SEEN_CREATOR;
    return TAKE(at, "\"creator\":") && take_number(at, &answer->creator);
  case OPERATION_COMPLETE:
  case OPERATION_SET:
    answer->seen = SEEN_VERSION;
    return TAKE(at, "\"version\":") && take_number(at, &answer->version);
  case OPERATION_EXISTS:
    answer->seen = SEEN_EXISTS;
    return TAKE(at, "\"exists\":") && take_boolean(at, &answer->exists);
  case OPERATION_STAT:
    return take_stat(at, decoder, answer);
  case OPERATION_LIST:
    return take_list(at, decoder, answer);
  default: /* Either {}, or too rare for the fast path */
    return true;
  }
}

bool quick_answer(const char **at, struct decoder *decoder, enum operation_kind kind, struct answer *answer) {
  const char *to = *at;
  const bool taken = TAKE(&to, "{") && take_answer(&to, decoder, kind, answer) && *to == '}';
  if (taken)
    *at = to + 1;
  else
    *answer = (struct answer){0};
  return taken;
}

bool quick_error(const char **at, struct answer *answer) {
  const char *to = *at;
  struct text code;
  if (!TAKE(&to, "{\"code\":\"") || !take_string(&to, &code) || *to != '}')
    return false;
  answer->code = decode_code(code);
  *at = to + 1;
  return true;
}

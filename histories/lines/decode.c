#include "histories/lines/decode.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "histories/lines/quick.h"

static unsigned find_member(struct json_members *members, const struct jscan_string *key) {
  char room[32];
  const struct text name = jscan_resolve(key, room, sizeof room);
  for (size_t tries = 0, at = members->expected; tries < members->count; tries++, at++) {
    if (at >= members->count)
      at = 0;
    const struct json_member *member = &members->list[at];
    if (text_equal(text_make(member->quoted + 1, member->size - 3), name)) {
      members->expected = at + 1;
      return member->bit & members->known;
    }
  }
  return 0;
}

static inline bool matches_at(const struct jscan *json, const char *at, const struct json_member *member) {
  if (json->padded)
    return scan_word(at, member->quoted, member->size);
  return (size_t)(json->end - at) >= member->size && memcmp(at, member->quoted, member->size) == 0;
}

/* Maximum number of expected member names that the fast path compares. */
#define LOOK_AHEAD 4u

/* Fast path: matches the next member without parsing its name, if it has the writer's exact form `,"name":`
 * and is near its expected position. Returns 0 if the slow path is needed. */
static unsigned expected_member(struct jscan *json, struct json_members *members) {
  const char *at = json->at + !json->first;
  if (json->problem || (!json->first && *json->at != ',') || *at != '"')
    return 0;
  unsigned tries = 0;
  for (size_t i = members->expected; i < members->count && tries < LOOK_AHEAD; i++) {
    const struct json_member *member = &members->list[i];
    const unsigned bit = member->bit & members->known;
    if (bit == 0)
      continue;
    tries++;
    if (!matches_at(json, at, member))
      continue;
    json->at = at + member->size;
    json->first = false;
    json->member = text_make(at + 1, member->size - 3);
    members->expected = i + 1;
    return bit;
  }
  return 0;
}

/* Slow path of members_next(). `member` is a member already matched that is null or a duplicate, or 0 if the
 * fast path found none. */
static unsigned __attribute__((noinline))
search_member(struct jscan *json, struct json_members *members, unsigned member) {
  struct jscan_string key;
  for (;; member = 0) {
    if (member == 0 && !jscan_next_member(json, &key))
      return 0;
    if (member == 0)
      member = find_member(members, &key);
    if (member == 0) {
      if (json->strict)
        jscan_fail(json, "unknown key");
      members->has_unknown = true;
      jscan_skip(json, NULL);
    } else if (jscan_null(json)) {
      members->nulls |= member;
    } else {
      if ((members->present & member) == 0) {
        members->present |= member;
        return member;
      }
      jscan_fail(json, "duplicate key");
    }
  }
}

unsigned members_next(struct jscan *json, struct json_members *members) {
  if (*json->at == '}' && !json->problem) {
    json->at++;
    json->first = false;
    return 0;
  }
  const unsigned member = expected_member(json, members);
  if (member == 0 || (members->present & member) != 0 || jscan_peek(json) == 'n')
    return search_member(json, members, member);
  members->present |= member;
  return member;
}

void *decoder_keep(struct decoder *decoder, size_t item_size, size_t *count) {
  const struct bytes *scratch = &decoder->scratch;
  *count = scratch->size / item_size;
  void *kept = history_allocate(decoder->history, scratch->size);
  if (scratch->size > 0)
    memcpy(kept, scratch->data, scratch->size);
  return kept;
}

/* Decodes a list. `decode` reads each item into zeroed memory. */
static void *decode_list(struct decoder *decoder, bool (*decode)(struct decoder *decoder, void *item),
                         size_t item_size, size_t *count) {
  struct bytes *scratch = &decoder->scratch;
  bytes_clear(scratch);
  jscan_begin_array(&decoder->json);
  while (jscan_next_element(&decoder->json)) {
    void *item = memset(bytes_reserve(scratch, item_size), 0, item_size);
    if (decode(decoder, item))
      scratch->size += item_size;
  }
  return decoder_keep(decoder, item_size, count);
}

struct text decode_string(struct decoder *decoder, const struct jscan_string *string) {
  if (!string->escaped)
    return history_text(decoder->history, string->raw.data, string->raw.size);
  /* Unescaping never makes a string longer. */
  bytes_clear(&decoder->string);
  char *resolved = (char *)bytes_reserve(&decoder->string, string->raw.size);
  return history_text(decoder->history, resolved, jscan_unescape(string, resolved));
}

bool decode_text(struct decoder *decoder, struct text *text) {
  struct jscan_string string;
  if (!jscan_take_string(&decoder->json, &string))
    return false;
  *text = decode_string(decoder, &string);
  return true;
}

/* Decodes the member that members_next() found into its plain field. */
static bool decode_kept(struct decoder *decoder, const struct json_members *members, void *structure) {
  const struct json_member *member = &members->list[members->expected - 1];
  void *at = (char *)structure + member->offset;
  assert(member->type != MEMBER_CUSTOM);
  if (member->type == MEMBER_TEXT)
    return decode_text(decoder, at);
  return member->type == MEMBER_NUMBER ? jscan_unsigned(&decoder->json, at)
                                       : jscan_boolean(&decoder->json, at);
}

/* ---- Arguments ---- */

#define ARGUMENT(literal, bit, type, member) MEMBER_KEPT(literal, bit, type, struct arguments, member)

const struct json_member argument_names[13] = {
    ARGUMENT("path", HAS_PATH, MEMBER_TEXT, path),
    ARGUMENT("src", HAS_SOURCE, MEMBER_TEXT, path),
    ARGUMENT("dst", HAS_DESTINATION, MEMBER_TEXT, destination),
    ARGUMENT("value", HAS_VALUE, MEMBER_TEXT, value),
    ARGUMENT("if_version", HAS_IF_VERSION, MEMBER_NUMBER, if_version),
    ARGUMENT("parents", HAS_PARENTS, MEMBER_FLAG, parents),
    ARGUMENT("exist_ok", HAS_EXIST_OK, MEMBER_FLAG, exist_ok),
    ARGUMENT("overwrite", HAS_OVERWRITE, MEMBER_FLAG, overwrite),
    ARGUMENT("recursive", HAS_RECURSIVE, MEMBER_FLAG, recursive),
    ARGUMENT("block", HAS_BLOCK, MEMBER_NUMBER, block),
    ARGUMENT("length", HAS_LENGTH, MEMBER_NUMBER, length),
    ARGUMENT("worker", HAS_WORKER, MEMBER_NUMBER, worker),
    MEMBER("operations", HAS_OPERATIONS),
};

static const char *missing(unsigned members) {
  if (members & HAS_PATH)
    return "\"path\" is missing";
  if (members & HAS_SOURCE)
    return "\"src\" is missing";
  if (members & HAS_DESTINATION)
    return "\"dst\" is missing";
  if (members & HAS_VALUE)
    return "\"value\" is missing";
  if (members & HAS_BLOCK)
    return "\"block\" is missing";
  if (members & HAS_LENGTH)
    return "\"length\" is missing";
  return "\"operations\" is missing";
}

bool decode_batch_item(struct decoder *decoder, void *item) {
  static const struct json_member names[] = {
      MEMBER("f", 1),
      MEMBER("value", 2),
  };
  struct jscan *json = &decoder->json;
  struct json_members members = MEMBERS(names, 1 | 2);
  struct jscan_string f = {0};
  struct text value = {0};
  jscan_begin_object(json);
  for (unsigned member; (member = members_next(json, &members)) != 0;)
    if (member == 1)
      jscan_take_string(json, &f);
    else
      jscan_skip(json, &value);
  if (json->problem)
    return false;
  json->member = (struct text){0};
  char room[32];
  const int kind = f.raw.data ? operation_kind_of(jscan_resolve(&f, room, sizeof room)) : -1;
  if (kind < 0 || !operation_is_batchable((enum operation_kind)kind))
    return jscan_fail(json, "an operation of a batch needs an \"f\" that is a mutation other than "
                            "add-block or batch");
  if (!value.data)
    return jscan_fail(json, "an operation of a batch lacks its \"value\"");
  const char *after = json->at;
  json->at = value.data;
  const bool decoded = decode_arguments(decoder, (enum operation_kind)kind, item);
  if (decoded) {
    json->at = after;
    json->first = false;
  }
  return decoded;
}

bool decode_arguments(struct decoder *decoder, enum operation_kind kind, struct arguments *arguments) {
  struct jscan *json = &decoder->json;
  const unsigned required = operation_describe(kind)->required;
  struct json_members members = MEMBERS(argument_names, required | operation_describe(kind)->optional);
  arguments->kind = kind;
  if (json->padded && quick_arguments(&json->at, decoder, arguments))
    return true;
  jscan_begin_object(json);
  for (unsigned member; (member = members_next(json, &members)) != 0;)
    if (member == HAS_OPERATIONS)
      arguments->items =
          decode_list(decoder, decode_batch_item, sizeof *arguments->items, &arguments->item_count);
    else
      decode_kept(decoder, &members, arguments);
  arguments->has_if_version = members.present & HAS_IF_VERSION;
  if (json->problem)
    return false;
  if ((members.present & required) == required)
    return true;
  json->member = (struct text){0};
  return jscan_fail(json, missing(required & ~members.present));
}

/* ---- Results ---- */

#define ANSWER(literal, bit, type, member) MEMBER_KEPT(literal, bit, type, struct answer, member)

const struct json_member answer_names[12] = {
    MEMBER("kind", SEEN_KIND),
    ANSWER("creator", SEEN_CREATOR, MEMBER_NUMBER, creator),
    ANSWER("version", SEEN_VERSION, MEMBER_NUMBER, version),
    ANSWER("value", SEEN_VALUE, MEMBER_TEXT, value),
    ANSWER("completed", SEEN_COMPLETED, MEMBER_FLAG, completed),
    ANSWER("length", SEEN_LENGTH, MEMBER_NUMBER, length),
    MEMBER("blocks", SEEN_BLOCK_COUNT | SEEN_BLOCKS), /* A count or a list, depending on the operation */
    ANSWER("children", SEEN_CHILD_COUNT, MEMBER_NUMBER, child_count),
    MEMBER("entries", SEEN_ENTRIES),
    ANSWER("exists", SEEN_EXISTS, MEMBER_FLAG, exists),
    ANSWER("block", SEEN_BLOCK, MEMBER_NUMBER, block),
    MEMBER("answers", SEEN_ANSWERS),
};

static enum inode_kind decode_kind(struct jscan *json) {
  struct jscan_string word;
  if (jscan_take_string(json, &word) && jscan_string_is(&word, "file"))
    return INODE_FILE;
  if (!json->problem && !jscan_string_is(&word, "dir"))
    jscan_fail(json, "expected \"dir\" or \"file\"");
  return INODE_DIRECTORY;
}

static bool decode_entry(struct decoder *decoder, void *item) {
  struct list_entry *entry = item;
  static const struct json_member names[] = {
      MEMBER("name", 1),
      MEMBER("kind", 2),
      MEMBER("creator", 4),
  };
  struct jscan *json = &decoder->json;
  struct json_members members = MEMBERS(names, 1 | 2 | 4);
  jscan_begin_object(json);
  for (unsigned member; (member = members_next(json, &members)) != 0;)
    if (member == 1)
      decode_text(decoder, &entry->name);
    else if (member == 2)
      entry->kind = decode_kind(json);
    else
      entry->has_creator = jscan_unsigned(json, &entry->creator);
  entry->has_kind = members.present & 2;
  return !json->problem && (entry->name.data || jscan_fail(json, "an entry lacks its \"name\""));
}

static bool decode_block(struct decoder *decoder, void *item) {
  struct jscan *json = &decoder->json;
  struct block_entry *block = item;
  static const struct json_member names[] = {
      MEMBER("block", 1),
      MEMBER("length", 2),
  };
  struct json_members members = MEMBERS(names, 1 | 2);
  jscan_begin_object(json);
  for (unsigned member; (member = members_next(json, &members)) != 0;)
    jscan_unsigned(json, member == 1 ? &block->block : &block->length);
  block->committed = members.present & 2;
  return !json->problem && ((members.present & 1) || jscan_fail(json, "an entry lacks its \"block\""));
}

/* Decodes one result for each operation of the batch. */
static bool decode_answers(struct decoder *decoder, const struct arguments *batch, struct answer *answer) {
  static const char *const problem = "a batch must have as many answers as operations";
  struct jscan *json = &decoder->json;
  answer->items = history_allocate(decoder->history, batch->item_count * sizeof *answer->items);
  jscan_begin_array(json);
  while (jscan_next_element(json)) {
    if (answer->item_count == batch->item_count)
      return jscan_fail(json, problem);
    struct answer *item = &answer->items[answer->item_count];
    memset(item, 0, sizeof *item);
    const struct arguments *request = &batch->items[answer->item_count];
    if (decode_answer(decoder, request->kind, request, item))
      answer->item_count++;
  }
  return !json->problem && (answer->item_count == batch->item_count || jscan_fail(json, problem));
}

static bool decode_member(struct decoder *decoder, const struct json_members *members, unsigned member,
                          const struct arguments *request, struct answer *answer) {
  struct jscan *json = &decoder->json;
  switch (member) {
  case SEEN_KIND:
    answer->inode_kind = decode_kind(json);
    return !json->problem;
  case SEEN_BLOCK_COUNT:
    return jscan_unsigned(json, &answer->block_count);
  case SEEN_ENTRIES:
    answer->entries = decode_list(decoder, decode_entry, sizeof *answer->entries, &answer->entry_count);
    return !json->problem;
  case SEEN_BLOCKS:
    answer->blocks = decode_list(decoder, decode_block, sizeof *answer->blocks, &answer->block_entry_count);
    return !json->problem;
  case SEEN_ANSWERS:
    return decode_answers(decoder, request, answer);
  default:
    return decode_kept(decoder, members, answer);
  }
}

bool decode_answer(struct decoder *decoder, enum operation_kind kind, const struct arguments *request,
                   struct answer *answer) {
  struct jscan *json = &decoder->json;
  struct json_members members = MEMBERS(answer_names, operation_describe(kind)->answers);
  if (json->padded && quick_answer(&json->at, decoder, kind, answer))
    return true;
  if (jscan_null(json))
    return true;
  jscan_begin_object(json);
  for (unsigned member; (member = members_next(json, &members)) != 0;)
    decode_member(decoder, &members, member, request, answer);
  answer->seen |= members.present;
  return !json->problem;
}

enum answer_code decode_code(struct text name) {
  const int code = answer_code_of(name);
  return code > ANSWER_OK ? (enum answer_code)code : ANSWER_OTHER;
}

static void note_code(const struct jscan_string *word, struct answer *answer) {
  char room[32];
  answer->code = decode_code(jscan_resolve(word, room, sizeof room));
}

static bool decode_error_object(struct decoder *decoder, struct answer *answer) {
  static const struct json_member names[] = {
      MEMBER("code", 1),
      MEMBER("version", SEEN_VERSION),
      MEMBER("at", SEEN_AT),
  };
  struct jscan *json = &decoder->json;
  struct json_members members = MEMBERS(names, 1 | SEEN_VERSION | SEEN_AT);
  struct jscan_string word;
  jscan_begin_object(json);
  for (unsigned member; (member = members_next(json, &members)) != 0;)
    if (member != 1)
      jscan_unsigned(json, member == SEEN_VERSION ? &answer->version : &answer->at);
    else if (jscan_take_string(json, &word))
      note_code(&word, answer);
  answer->seen |= members.present & (SEEN_VERSION | SEEN_AT);
  return !json->problem;
}

bool decode_error(struct decoder *decoder, struct answer *answer) {
  struct jscan *json = &decoder->json;
  struct jscan_string word;
  if (json->padded && quick_error(&json->at, answer))
    return true;
  answer->code = ANSWER_OK;
  if (jscan_peek(json) == '{')
    return decode_error_object(decoder, answer);
  if (jscan_peek(json) != '"')
    return jscan_skip(json, NULL);
  if (jscan_take_string(json, &word))
    note_code(&word, answer);
  return !json->problem;
}

void decode_drop_unrelated(struct answer *failure, enum operation_kind kind) {
  if (failure->code != ANSWER_VERSION_MISMATCH) {
    failure->seen &= ~(unsigned)SEEN_VERSION;
    failure->version = 0;
  }
  if (kind != OPERATION_BATCH) {
    failure->seen &= ~(unsigned)SEEN_AT;
    failure->at = 0;
  }
}

static int compare_entries(const void *one, const void *other) {
  return text_order(((const struct list_entry *)one)->name, ((const struct list_entry *)other)->name);
}

int answer_parse(struct text json, enum outcome outcome, const struct arguments *request,
                 struct history *memory, struct answer *answer, struct error *error) {
  if (!json.data)
    json = text_of("null");
  struct decoder decoder = {.json = jscan_make(json.data, json.size), .history = memory};
  *answer = (struct answer){0};
  const bool decoded = outcome == OUTCOME_OK ? decode_answer(&decoder, request->kind, request, answer)
                                             : decode_error(&decoder, answer);
  bytes_free(&decoder.scratch);
  bytes_free(&decoder.string);
  if (!decoded) {
    const struct text member = decoder.json.member.data ? decoder.json.member : text_of("value");
    return error_set(error, ERR_BAD_INPUT, "in \"%.*s\": %s", (int)(member.size > 40 ? 40 : member.size),
                     member.data, decoder.json.problem);
  }
  if (answer->entry_count > 1)
    qsort(answer->entries, answer->entry_count, sizeof *answer->entries, compare_entries);
  if (outcome == OUTCOME_OK)
    return 0;
  if (answer->code == ANSWER_OK || answer_is_indefinite(answer->code) != (outcome == OUTCOME_INFO))
    *answer = (struct answer){.code = outcome == OUTCOME_INFO ? ANSWER_OTHER : ANSWER_REFUSED};
  decode_drop_unrelated(answer, request->kind);
  return 0;
}

/* encode.c: formats lines directly into the buffer, independently of the locale. */
#include "histories/lines/encode.h"

#include "histories/jscan.h"
#include "histories/lines/decode.h"
#include "histories/lines/put.h"
#include "histories/transaction.h"

static void put_word(struct bytes *out, const char *word) {
  bytes_append(out, word, strlen(word));
}

void encode_unsigned(struct bytes *out, uint64_t value) {
  char *at = put_room(out, 20);
  out->size += (size_t)(decimal_put(at, value, 1) - at);
}

static void put_signed(struct bytes *out, int64_t value) {
  if (value < 0)
    PUT(out, "-");
  encode_unsigned(out, value < 0 ? 0 - (uint64_t)value : (uint64_t)value);
}

/* The longest escape of one byte: \u001f. */
#define WORST_ESCAPE 6

static size_t escape_byte(char *at, unsigned char byte) {
  static const char letters[] = "\"\\bfnrt", bytes[] = "\"\\\b\f\n\r\t";
  static const char hexadecimal[] = "0123456789abcdef";
  const char *found = byte ? strchr(bytes, byte) : NULL;
  at[0] = '\\';
  if (found) {
    at[1] = letters[found - bytes];
    return 2;
  }
  memcpy(at + 1, "u00", 3);
  at[4] = hexadecimal[byte >> 4];
  at[5] = hexadecimal[byte & 15];
  return 6;
}

/* Escapes special characters and replaces invalid UTF-8 in a single pass. */
static inline void put_string(struct bytes *out, struct text text, bool keeps_bytes) {
  char *start = put_room(out, (size_t)text.size * WORST_ESCAPE + 2), *to = start;
  const char *at = text.data, *end = at + text.size;
  *to++ = '"';
  while (at < end) {
    const unsigned char byte = (unsigned char)*at;
    if (byte < 0x20 || byte == '"' || byte == '\\') {
      to += escape_byte(to, byte);
      at++;
    } else if (byte < 0x80 || keeps_bytes) {
      *to++ = *at++;
    } else {
      size_t length = utf8_length(at, (size_t)(end - at));
      memcpy(to, length ? at : "\xEF\xBF\xBD", length ? length : 3);
      to += length ? length : 3;
      at += length ? length : 1;
    }
  }
  *to++ = '"';
  out->size += (size_t)(to - start);
}

void encode_string(struct bytes *out, struct text text) {
  put_string(out, text, false);
}

void encode_value_string(struct bytes *out, struct text text) {
  put_string(out, text, true);
}

static void put_boolean(struct bytes *out, bool value) {
  if (value)
    PUT(out, "true");
  else
    PUT(out, "false");
}

/* Appends a comma before every member except an object's first. */
static inline void separate(struct bytes *out, bool *first) {
  if (!*first)
    PUT(out, ",");
  *first = false;
}

static void put_number_member(struct bytes *out, bool *first, const char *name, uint64_t value) {
  separate(out, first);
  put_word(out, name);
  encode_unsigned(out, value);
}

/* Appends a member's name, and its value if that is a plain field. */
static void put_member(struct bytes *out, bool *first, const struct json_member *member,
                       const void *structure) {
  const void *at = (const char *)structure + member->offset;
  separate(out, first);
  put(out, member->quoted, member->size);
  if (member->type == MEMBER_NUMBER)
    encode_unsigned(out, *(const uint64_t *)at);
  else if (member->type == MEMBER_TEXT)
    encode_string(out, *(const struct text *)at);
  else if (member->type == MEMBER_FLAG)
    put_boolean(out, *(const bool *)at);
}

static void put_operations(struct bytes *out, const struct arguments *batch) {
  PUT(out, "[");
  for (size_t i = 0; i < batch->item_count; i++) {
    if (i > 0)
      PUT(out, ",");
    PUT(out, "{\"f\":\"");
    put_word(out, operation_name(batch->items[i].kind));
    PUT(out, "\",\"value\":");
    arguments_encode(out, &batch->items[i]);
    PUT(out, "}");
  }
  PUT(out, "]");
}

/* Returns false for an option that is not set, which is omitted. */
static bool is_set(const struct arguments *arguments, const struct json_member *member) {
  if (member->type == MEMBER_FLAG)
    return *(const bool *)((const char *)arguments + member->offset);
  return member->bit != HAS_IF_VERSION || arguments->has_if_version;
}

void arguments_encode(struct bytes *out, const struct arguments *arguments) {
  const struct operation_description *operation = operation_describe(arguments->kind);
  bool first = true;
  PUT(out, "{");
  for (size_t i = 0; i < ARRAY_SIZE(argument_names); i++) {
    const struct json_member *member = &argument_names[i];
    if (!(member->bit & (operation->required | operation->optional)) || !is_set(arguments, member))
      continue;
    put_member(out, &first, member, arguments);
    if (member->bit == HAS_OPERATIONS)
      put_operations(out, arguments);
  }
  PUT(out, "}");
}

static void put_kind(struct bytes *out, enum inode_kind kind) {
  if (kind == INODE_FILE)
    PUT(out, "\"file\"");
  else
    PUT(out, "\"dir\"");
}

static void put_entries(struct bytes *out, const struct answer *answer) {
  PUT(out, "[");
  for (size_t i = 0; i < answer->entry_count; i++) {
    const struct list_entry *entry = &answer->entries[i];
    if (i > 0)
      PUT(out, ",");
    PUT(out, "{\"name\":");
    encode_string(out, entry->name);
    if (entry->has_kind) {
      PUT(out, ",\"kind\":");
      put_kind(out, entry->kind);
    }
    if (entry->has_creator) {
      PUT(out, ",\"creator\":");
      encode_unsigned(out, entry->creator);
    }
    PUT(out, "}");
  }
  PUT(out, "]");
}

static void put_blocks(struct bytes *out, const struct answer *answer) {
  PUT(out, "[");
  for (size_t i = 0; i < answer->block_entry_count; i++) {
    const struct block_entry *block = &answer->blocks[i];
    if (i > 0)
      PUT(out, ",");
    PUT(out, "{\"block\":");
    encode_unsigned(out, block->block);
    if (block->committed) {
      PUT(out, ",\"length\":");
      encode_unsigned(out, block->length);
    }
    PUT(out, "}");
  }
  PUT(out, "]");
}

static void put_answer(struct bytes *out, const struct answer *answer);

static void put_answers(struct bytes *out, const struct answer *answer) {
  PUT(out, "[");
  for (size_t i = 0; i < answer->item_count; i++) {
    if (i > 0)
      PUT(out, ",");
    put_answer(out, &answer->items[i]);
  }
  PUT(out, "]");
}

static void put_answer(struct bytes *out, const struct answer *answer) {
  bool first = true;
  PUT(out, "{");
  for (size_t i = 0; i < ARRAY_SIZE(answer_names); i++) {
    const struct json_member *member = &answer_names[i];
    const unsigned seen = answer->seen & member->bit;
    if (!seen)
      continue;
    put_member(out, &first, member, answer);
    if (seen == SEEN_KIND)
      put_kind(out, answer->inode_kind);
    else if (seen == SEEN_BLOCK_COUNT)
      encode_unsigned(out, answer->block_count);
    else if (seen == SEEN_ENTRIES)
      put_entries(out, answer);
    else if (seen == SEEN_BLOCKS)
      put_blocks(out, answer);
    else if (seen == SEEN_ANSWERS)
      put_answers(out, answer);
  }
  PUT(out, "}");
}

static void put_error(struct bytes *out, const struct answer *answer) {
  PUT(out, ",\"error\":{\"code\":\"");
  put_word(out, answer_name(answer->code));
  PUT(out, "\"");
  bool first = false;
  if (answer->seen & SEEN_VERSION)
    put_number_member(out, &first, "\"version\":", answer->version);
  if (answer->seen & SEEN_AT)
    put_number_member(out, &first, "\"at\":", answer->at);
  PUT(out, "}");
}

/* Appends the start of a line, such as {"index":7,"time":1200,"process":3 */
static void put_head(struct bytes *out, const struct line_head *head) {
  PUT(out, "{\"index\":");
  encode_unsigned(out, head->index);
  PUT(out, ",\"time\":");
  put_signed(out, head->time_ns);
  PUT(out, ",\"process\":");
  put_signed(out, head->process);
}

static void put_operation(struct bytes *out, enum operation_kind kind, uint64_t op_id) {
  PUT(out, ",\"f\":\"");
  put_word(out, operation_name(kind));
  PUT(out, "\"");
  if (op_id) {
    PUT(out, ",\"op\":");
    encode_unsigned(out, op_id);
  }
}

void encode_invoke(struct bytes *out, const struct line_head *head, const struct arguments *arguments) {
  put_head(out, head);
  PUT(out, ",\"type\":\"invoke\"");
  put_operation(out, arguments->kind, head->op_id);
  PUT(out, ",\"value\":");
  arguments_encode(out, arguments);
  PUT(out, "}\n");
}

void encode_complete(struct bytes *out, const struct line_head *head, enum outcome outcome,
                     enum operation_kind kind, const struct answer *answer, int32_t node, uint64_t term,
                     uint64_t commit) {
  static const char *const types[] = {
      [OUTCOME_OK] = ",\"type\":\"ok\"",
      [OUTCOME_FAIL] = ",\"type\":\"fail\"",
      [OUTCOME_INFO] = ",\"type\":\"info\"",
  };
  put_head(out, head);
  put_word(out, types[outcome]);
  put_operation(out, kind, head->op_id);
  if (outcome == OUTCOME_OK) {
    PUT(out, ",\"value\":");
    put_answer(out, answer);
  } else {
    put_error(out, answer);
  }
  bool first = false;
  if (node >= 0)
    put_number_member(out, &first, "\"node\":", (uint64_t)node);
  if (term)
    put_number_member(out, &first, "\"term\":", term);
  if (commit)
    put_number_member(out, &first, "\"commit\":", commit);
  PUT(out, "}\n");
}

static void put_json_member(struct bytes *out, const char *name, struct text value) {
  if (!value.data)
    return;
  put_word(out, name);
  put(out, value.data, value.size);
}

/* Returns the argument or the result. Null is explicit where a reader would miss the value. */
static struct text value_of_call(const struct operation *call, bool completion) {
  const struct text value = completion ? operation_output(call) : operation_input(call);
  if (value.data)
    return value;
  const struct function_form *form = &function_forms[function_named(call->arguments->function)];
  const bool is_needed = completion ? form->result != RESULT_OF_WRITE : form->takes_value;
  return is_needed ? text_of("null") : value;
}

void encode_call(struct bytes *out, const struct operation *call, bool completion) {
  static const char *const types[] = {
      [OUTCOME_OK] = "\"ok\"", [OUTCOME_FAIL] = "\"fail\"", [OUTCOME_INFO] = "\"info\""};
  const char *type = completion ? types[call->outcome] : "\"invoke\"";
  const struct line_head head = {
      .index = completion ? call->complete_index : call->invoke_index,
      .time_ns = completion ? call->complete_time_ns : call->invoke_time_ns,
      .process = call->process,
  };
  put_head(out, &head);
  PUT(out, ",\"type\":");
  put_word(out, type);
  PUT(out, ",\"f\":");
  encode_string(out, call->arguments->function);
  put_json_member(out, ",\"key\":", call->arguments->key);
  const bool is_error = completion && call->outcome != OUTCOME_OK;
  if (is_error && operation_is_transaction(call)) /* Elle takes the steps from the completion. */
    put_json_member(out, ",\"value\":", operation_input(call));
  else if (is_error)
    put_json_member(out, ",\"value\":", operation_partial(call));
  if (is_error)
    put_json_member(out, ",\"error\":", operation_output(call));
  else
    put_json_member(out, ",\"value\":", value_of_call(call, completion));
  if (call->is_final)
    PUT(out, ",\"final\":true");
  if (completion && call->node >= 0)
    put_number_member(out, &(bool){false}, "\"node\":", (uint64_t)call->node);
  else if (completion &&
           call->node != NO_NODE) /* Its name is gone, but final reads depend on its identity. */
    bytes_append_format(out, ",\"node\":%d", (int)call->node);
  PUT(out, "}\n");
}

void encode_nemesis(struct bytes *out, uint64_t index, int64_t time_ns, bool start, struct text f,
                    struct text value) {
  PUT(out, "{\"index\":");
  encode_unsigned(out, index);
  PUT(out, ",\"time\":");
  put_signed(out, time_ns);
  PUT(out, ",\"process\":\"nemesis\",\"type\":\"");
  put_word(out, start ? "invoke" : "info");
  PUT(out, "\",\"f\":");
  encode_string(out, f);
  if (value.data) {
    PUT(out, ",\"value\":");
    put(out, value.data, value.size);
  }
  PUT(out, "}\n");
}

int encode_json(struct bytes *out, const char *value, const char *what, struct error *error) {
  const size_t size = strlen(value), start = out->size;
  put(out, value, size);
  *put_room(out, 1) = '\0';
  char *copy = (char *)out->data + start;
  /* Valid JSON has raw newlines only between tokens, so they can become spaces. */
  for (size_t i = 0; i < size; i++)
    if (copy[i] == '\n')
      copy[i] = ' ';
  if (jscan_is_valid(copy, size))
    return 0;
  out->size = start;
  return error_set(error, ERR_BAD_INPUT, "%s is not JSON: %s", what, shortened(value, 200));
}

int encode_header(struct bytes *out, const char *model, const char *members, struct error *error) {
  struct bytes object = {0};
  int result = encode_json(&object, members ? members : "{}", "the header of a history", error);
  struct jscan json = jscan_make((const char *)object.data, object.size);
  if (result == 0 && jscan_peek(&json) != '{')
    result = error_set(error, ERR_BAD_INPUT, "the header of a history is not a JSON object: %s",
                       shortened(members, 200));
  if (result == 0) {
    PUT(out, "{\"history\":1,\"model\":");
    encode_string(out, text_of(model));
    jscan_begin_object(&json);
    if (jscan_peek(&json) != '}')
      PUT(out, ",");
    put(out, json.at, (size_t)(json.end - json.at));
    PUT(out, "\n");
  }
  bytes_free(&object);
  return result;
}

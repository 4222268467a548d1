#include "histories/dialect/receipts.h"

#include <ctype.h>
#include <strings.h>

#include "histories/canonical.h"
#include "histories/jscan.h"

#define ANY_KEY 0
/* With longer appends, any text counts as a value, because a search for its last part would be slow. */
#define SUFFIX_BYTES_MAX 128

/* Values are identified by their checksums. A collision can only miscount one result. */
struct mention {
  uint64_t sum;
  uint32_t event;
};

/* Returns a value as text, so that 1 equals "1". The text is valid until the next call. */
static struct text text_of_value(struct receipts *receipts, struct text json) {
  bytes_clear(&receipts->canonical);
  canonical_append(json.data ? json : text_of("null"), &receipts->canonical);
  return without_quotes(text_of_bytes(&receipts->canonical));
}

static uint64_t sum_of(struct receipts *receipts, struct text json) {
  const struct text text = text_of_value(receipts, json);
  return checksum(text.data, text.size);
}

static void add_mention(struct receipts *receipts, uint64_t key, struct text json, uint32_t event) {
  const size_t count = receipts->mentions.count;
  struct mention *mention =
      hash_table_add(&receipts->mentions, sizeof *mention, hash_word(key) ^ sum_of(receipts, json));
  if (receipts->mentions.count > count)
    mention->event = event;
}

static bool was_mentioned(const struct receipts *receipts, uint64_t key, uint64_t value, uint32_t before) {
  const struct mention *mention =
      hash_table_find(&receipts->mentions, sizeof *mention, hash_word(key) ^ value);
  return mention && mention->event < before;
}

void receipts_begin(struct receipts *receipts, struct text initial, struct text empty) {
  *receipts = (struct receipts){.empty = empty};
  if (!initial.data)
    return;
  add_mention(receipts, ANY_KEY, initial, 0);
  struct jscan json = jscan_make(initial.data, initial.size);
  struct jscan_string key;
  struct text value;
  if (jscan_begin_object(&json))
    while (jscan_next_member(&json, &key) && jscan_skip(&json, &value))
      add_mention(receipts, ANY_KEY, value, 0);
}

void receipts_add_write(struct receipts *receipts, const struct receipt_call *call) {
  if (!function_may_return(call->function, RETURNS_PREVIOUS))
    return;
  const uint64_t key = sum_of(receipts, call->key);
  /* A write without an argument returns the value that it wrote. */
  const bool is_in_result =
      spells_null(call->argument) && function_may_return(call->function, RETURNS_WRITTEN);
  add_mention(receipts, key, is_in_result ? call->result : call->argument, call->invoke);
  if (call->expected.data)
    add_mention(receipts, key, call->expected, call->invoke);
  const size_t size = call->function == FUNCTION_APPEND ? text_of_value(receipts, call->argument).size : 0;
  if (size > receipts->longest_append)
    receipts->longest_append = size;
}

/* Appends form values that no operation mentions. Such a value ends with one that is mentioned. */
static enum result_kind kind_of_text(struct receipts *receipts, const struct receipt_call *call,
                                     uint64_t key) {
  const size_t own_size = text_of_value(receipts, call->argument).size;
  const uint64_t own = sum_of(receipts, call->argument);
  const struct text text = text_of_value(receipts, call->result);
  const char *end = text.data + text.size;
  if (call->function == FUNCTION_APPEND && own_size < text.size && checksum(end - own_size, own_size) == own)
    return RESULT_EXTENDED;
  if (receipts->longest_append > SUFFIX_BYTES_MAX)
    return RESULT_KNOWN;
  for (size_t size = 1; size < text.size && size <= receipts->longest_append; size++)
    if (was_mentioned(receipts, key, checksum(end - size, size), call->complete))
      return RESULT_KNOWN;
  return RESULT_NOVEL;
}

static enum result_kind kind_of(struct receipts *receipts, const struct receipt_call *call) {
  const struct text result = call->result;
  if (spells_null(result) || text_equal(result, text_of("\"\"")) || canonical_equal(result, receipts->empty))
    return RESULT_NOTHING;
  const uint64_t key = sum_of(receipts, call->key), value = sum_of(receipts, result);
  if (call->is_plain || (!spells_flag(result) && value == sum_of(receipts, call->argument)))
    return RESULT_PLAIN;
  if (was_mentioned(receipts, key, value, call->complete) ||
      was_mentioned(receipts, ANY_KEY, value, call->complete))
    return RESULT_KNOWN;
  if (spells_absence(result))
    return RESULT_NOTHING;
  if (text_equal(result, text_of("true")))
    return RESULT_PLAIN;
  if (has_word(" 0 -1 false ", result))
    return RESULT_BLANK;
  return *result.data == '"' ? kind_of_text(receipts, call, key) : RESULT_NOVEL;
}

enum result_kind receipts_add_result(struct receipts *receipts, const struct receipt_call *call) {
  assert(function_forms[call->function].returns != 0);
  const enum result_kind kind = kind_of(receipts, call);
  receipts->counts[call->function][kind]++;
  return kind;
}

static bool are_mostly_novel(const size_t counts[RESULT_KINDS]) {
  const size_t known = counts[RESULT_KNOWN], novel = counts[RESULT_NOVEL], extended = counts[RESULT_EXTENDED];
  /* The first write of an object has no previous value, whereas every write gets a receipt. */
  if (counts[RESULT_NOTHING] > 0 || (counts[RESULT_BLANK] > 0 && known > 0))
    return novel > 3 * (known + extended + counts[RESULT_NOTHING]);
  return 3 * (novel + extended) >= known;
}

bool receipts_are_evident(const struct receipts *receipts, enum known_function function) {
  if (!function_may_return(function, RETURNS_PREVIOUS))
    return true;
  /* If the plain writes of a recorder return previous values, its deletes are likely to do so too. */
  static const enum known_function plain_writes[] = {FUNCTION_WRITE, FUNCTION_PUT};
  for (size_t i = 0; i < ARRAY_SIZE(plain_writes) && function == FUNCTION_DELETE; i++) {
    const size_t *counts = receipts->counts[plain_writes[i]];
    if (counts[RESULT_KNOWN] > 0 && !are_mostly_novel(counts))
      return false;
  }
  return are_mostly_novel(receipts->counts[function]);
}

void receipts_free(struct receipts *receipts) {
  hash_table_free(&receipts->mentions, sizeof(struct mention));
  bytes_free(&receipts->canonical);
}

/* ---- Errors ---- */

static bool has_error_word(struct text text) {
  static const char *const stems[] = {
      "abort",     "busy",   "cancel",  "conflict",      "deadline", "denied",   "duplicate", "error",
      "exception", "exists", "fail",    "indeterminate", "invalid",  "mismatch", "refus",     "reject",
      "retry",     "timed",  "timeout", "unavailable",   "unknown",  "wrong"};
  for (size_t i = 0; i < ARRAY_SIZE(stems); i++)
    for (size_t at = 0, size = strlen(stems[i]); at + size <= text.size; at++)
      if (tolower((unsigned char)text.data[at]) == *stems[i] &&
          strncasecmp(text.data + at, stems[i], size) == 0)
        return true;
  /* These are so short that they occur inside random tokens. */
  size_t first = 0;
  while (first < text.size && isalpha((unsigned char)text.data[first]) &&
         !(first > 0 && islower((unsigned char)text.data[first - 1]) &&
           isupper((unsigned char)text.data[first])))
    first++;
  return has_word(" err false full held nack no not ", text_make(text.data, first));
}

bool spells_error(struct text json) {
  if (json.size > 0 && *json.data == '"')
    return has_error_word(without_quotes(json)) || has_word(" 0 -1 ", without_quotes(json)) ||
           memmem(json.data, json.size, " 0\"", 3);
  struct jscan object = jscan_make(json.data, json.size);
  struct jscan_string name;
  struct text value;
  if (json.size == 0 || !jscan_begin_object(&object))
    return false;
  while (jscan_next_member(&object, &name) && jscan_skip(&object, &value)) {
    const bool is_unset = spells_zero(value) || text_equal(value, text_of("false"));
    if (has_error_word(name.raw) ? !is_unset && !spells_acknowledgement(value) : spells_error(value))
      return true;
    if (has_word(" false 0 ", value) &&
        has_word(
            " ok success succeeded applied swapped acquired acknowledged n rows matched matchedcount modified modifiedcount ",
            name.raw))
      return true;
    if (value.size == 3 && strchr("45", *value.data) &&
        has_word(" status code statuscode status_code ", name.raw))
      return true;
  }
  return false;
}

#include "histories/meaning/receipts.h"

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

struct first_result {
  uint64_t place; /* Identifies the key and the function */
  uint64_t sum;
};

static bool equals_first_unwritten(struct receipts *receipts, const struct receipt_call *call) {
  const size_t count = receipts->initials.count;
  const uint64_t sum = sum_of(receipts, call->result);
  struct first_result *first =
      hash_table_add(&receipts->initials, sizeof *first, sum_of(receipts, call->key) + call->function);
  if (receipts->initials.count > count)
    first->sum = sum;
  return first->sum == sum;
}

enum result_kind receipts_add_result(struct receipts *receipts, const struct receipt_call *call,
                                     bool *may_be_initial) {
  assert(function_forms[call->function].returns != 0);
  const enum result_kind kind = kind_of(receipts, call);
  struct result_counts *counts = &receipts->counts[call->function];
  *may_be_initial = (kind == RESULT_NOVEL || kind == RESULT_BLANK) && equals_first_unwritten(receipts, call);
  counts->kinds[kind]++;
  counts->all++;
  counts->statuses += spells_http_status(call->result);
  counts->initials += *may_be_initial;
  return kind;
}

static enum receipts_judgement judge_counts(const struct result_counts *counts) {
  const size_t *kinds = counts->kinds;
  const size_t known = kinds[RESULT_KNOWN], extended = kinds[RESULT_EXTENDED],
               unwritten = kinds[RESULT_NOVEL] + kinds[RESULT_BLANK];
  /* The first write of an object has no previous value, whereas every write gets a receipt. */
  if (kinds[RESULT_NOTHING] > 0)
    return kinds[RESULT_NOVEL] > 3 * (known + extended + kinds[RESULT_NOTHING]) ? RECEIPTS_EVIDENT
                                                                                : RECEIPTS_NONE;
  if (counts->statuses == counts->all || 3 * (unwritten - counts->initials + extended) >= known)
    return RECEIPTS_EVIDENT;
  if (unwritten == 0)
    return RECEIPTS_NONE;
  /* Revisions mostly repeat the arguments if both count the writes. */
  return kinds[RESULT_PLAIN] > known ? RECEIPTS_EVIDENT : RECEIPTS_OR_PREVIOUS;
}

enum receipts_judgement receipts_judge(const struct receipts *receipts, enum known_function function) {
  if (!function_may_return(function, RETURNS_PREVIOUS))
    return RECEIPTS_EVIDENT;
  /* If the plain writes of a recorder return previous values, its deletes are likely to do so too. */
  static const enum known_function plain_writes[] = {FUNCTION_WRITE, FUNCTION_PUT};
  for (size_t i = 0; i < ARRAY_SIZE(plain_writes) && function == FUNCTION_DELETE; i++) {
    const struct result_counts *counts = &receipts->counts[plain_writes[i]];
    if (counts->kinds[RESULT_KNOWN] > 0 && judge_counts(counts) == RECEIPTS_NONE)
      return RECEIPTS_NONE;
  }
  return judge_counts(&receipts->counts[function]);
}

void receipts_free(struct receipts *receipts) {
  hash_table_free(&receipts->initials, sizeof(struct first_result));
  hash_table_free(&receipts->mentions, sizeof(struct mention));
  bytes_free(&receipts->canonical);
}

/* ---- Errors ---- */

bool spells_http_status(struct text json) {
  const struct text code = without_quotes(json);
  return code.size == 3 &&
         has_word(
             " 200 201 202 204 400 401 403 404 405 408 409 410 412 413 422 423 425 428 429 500 501 502 503 504 507 ",
             code);
}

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
  return has_word(" err false full held nack no not ", text_make(text.data, first)) &&
         !text_begins(text, text_of("No Content"));
}

bool spells_error(struct text json) {
  if (json.size > 0 && *json.data == '"')
    return has_error_word(without_quotes(json)) || has_word(" 0 -1 f n ", without_quotes(json)) ||
           memmem(json.data, json.size, " 0\"", 3);
  struct jscan object = jscan_make(json.data, json.size);
  struct jscan_string name;
  struct text value;
  if (json.size > 0 && *json.data == '[') /* The first item of a tuple is often its status. */
    return jscan_begin_array(&object) && jscan_next_element(&object) && jscan_skip(&object, &value) &&
           (text_equal(value, text_of("false")) || spells_error(value));
  if (json.size == 0 || !jscan_begin_object(&object))
    return false;
  while (jscan_next_member(&object, &name) && jscan_skip(&object, &value)) {
    const bool is_unset = spells_zero(value) || text_equal(value, text_of("false"));
    if (has_error_word(name.raw) ? !is_unset && !spells_acknowledgement(value) : spells_error(value))
      return true;
    if (has_word(" false 0 ", value) &&
        has_word(
            " ok success succeeded applied swapped acquired acknowledged n count rows rowcount row_count rowsaffected rows_affected "
            "affected affectedrows affected_rows changes updated matched matchedcount modified modifiedcount ",
            name.raw))
      return true;
    if (value.size == 3 && strchr("45", *value.data) &&
        has_word(" status code statuscode status_code ", name.raw))
      return true;
  }
  return false;
}

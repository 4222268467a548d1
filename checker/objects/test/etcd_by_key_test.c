/* Tests that histories of a simulated etcd without revisions are valid with any range options, and that a
 * range which omits a key is invalid. */
#include <criterion/criterion.h>
#include <string.h>

#include "base/random.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define KEYS 4
#define REQUESTS 40

/* The value of each key; 0 means absent. */
struct store {
  int values[KEYS];
  int revision;
};

static void put_key(struct bytes *out, const char *member, int key) {
  bytes_append_format(out, "\"%s\":\"/k%c\"", member, 'a' + key);
}

/* Values 1 and 2 are long, so they are returned as their hash: the FNV-1a of "a long value, number N". */
static void put_value(struct bytes *out, int value, bool hidden) {
  static const uint32_t hashes[] = {66539365, 16206508};
  if (hidden)
    bytes_append_format(out, "\"Value\":{}");
  else if (value <= 2)
    bytes_append_format(out, "\"Value\":{\"Hash\":%u}", hashes[value - 1]);
  else
    bytes_append_format(out, "\"Value\":{\"Value\":\"%d\"}", value);
}

struct range {
  int from, to; /* If `to` is negative, only the key `from` is requested */
  int limit;
  bool keys_only, count_only, past;
  int lost; /* A key to omit from the response, or -1 */
};

static void put_answer(struct bytes *out, const struct store *store, const struct range *range) {
  const int end = range->to < 0 ? range->from + 1 : range->to;
  int count = 0, shown = 0;
  bytes_append_format(out, "{\"KVs\":[");
  for (int key = range->from; key < end; key++) {
    if (!store->values[key] || key == range->lost)
      continue;
    count++;
    if (range->count_only || (range->limit && shown == range->limit))
      continue;
    bytes_append_format(out, shown++ ? ",{" : "{");
    put_key(out, "Key", key);
    bytes_append_format(out, ",");
    put_value(out, store->values[key], range->keys_only);
    bytes_append_format(out, "}");
  }
  bytes_append_format(out, "],\"Count\":%d}", count);
}

/* Appends a request that takes effect at `time`, between its call and its return. */
static void put_request(struct bytes *out, struct random *random, int time, const char *input,
                        const char *output) {
  bytes_append_format(out, "{\"ClientId\":1,\"Input\":{%s},\"Call\":%d,\"Output\":{%s},\"Return\":%d}\n",
                      input, time - 1 - (int)random_below(random, 40), output,
                      time + 1 + (int)random_below(random, 40));
}

static char *string_of(struct bytes *bytes) {
  bytes_append_u8(bytes, 0);
  return (char *)bytes->data;
}

static void ask_range(struct bytes *out, struct random *random, int time, const struct store *store,
                      const struct range *range) {
  struct bytes input = {0}, output = {0};
  const int past = store->revision > 1 && range->past ? store->revision - 1 : 0;
  bytes_append_format(&input, "\"Type\":\"range\",\"Range\":{\"Start\":\"/k%c\",\"End\":\"",
                      'a' + range->from);
  if (range->to >= 0)
    bytes_append_format(&input, "/k%c", 'a' + range->to);
  bytes_append_format(&input, "\",\"Limit\":%d,\"KeysOnly\":%s,\"Revision\":%d}", range->limit,
                      range->keys_only ? "true" : "false", past);
  bytes_append_format(&output, "\"Revision\":%d,\"Range\":", store->revision);
  put_answer(&output, past ? &(struct store){{0}, 0} : store, range);
  put_request(out, random, time, string_of(&input), string_of(&output));
  bytes_free(&input);
  bytes_free(&output);
}

/* Appends a transaction with a put (value > 0) or a delete, which may also read the key. */
static void change(struct bytes *out, struct random *random, int time, struct store *store, int key,
                   int value, bool answered) {
  struct bytes input = {0}, output = {0};
  const bool reads = random_chance(random, 0.3), happens = answered || random_chance(random, 0.5);
  bytes_append_format(&input, "\"Type\":\"txn\",\"Txn\":{\"OperationsOnSuccess\":[");
  if (reads)
    bytes_append_format(&input, "{\"Type\":\"range-operation\",\"Range\":{\"Start\":\"/k%c\",\"End\":\"\"}},",
                        'a' + key);
  if (value == 0)
    bytes_append_format(&input, "{\"Type\":\"delete-operation\",\"Delete\":{\"Key\":\"/k%c\"}}]}", 'a' + key);
  else
    bytes_append_format(
        &input, "{\"Type\":\"put-operation\",\"Put\":{\"Key\":\"/k%c\",\"Value\":{\"Value\":\"%s%d\"}}}]}",
        'a' + key, value <= 2 ? "a long value, number " : "", value);
  bytes_append_format(&output, answered ? "\"Txn\":{\"Results\":[" : "\"Error\":\"timed out\"");
  if (answered && reads) {
    put_answer(&output, store, &(struct range){.from = key, .to = -1, .lost = -1});
    bytes_append_format(&output, ",");
  }
  if (answered)
    bytes_append_format(&output, "{}]}");
  put_request(out, random, time, string_of(&input), string_of(&output));
  if (happens) {
    store->values[key] = value;
    store->revision++;
  }
  bytes_free(&input);
  bytes_free(&output);
}

static struct range random_range(struct random *random) {
  const int from = (int)random_below(random, KEYS);
  return (struct range){
      .from = from,
      .to = random_chance(random, 0.3) ? -1 : (int)random_between(random, from + 1, KEYS),
      .limit = (int)random_below(random, 3),
      .keys_only = random_chance(random, 0.3),
      .count_only = random_chance(random, 0.2),
      .past = random_chance(random, 0.1),
      .lost = -1,
  };
}

static struct bytes random_requests(struct random *random, struct store *store) {
  struct bytes out = {0};
  for (int i = 1; i <= REQUESTS; i++) {
    const int key = (int)random_below(random, KEYS), value = (int)random_below(random, 6);
    const struct range range = random_range(random);
    if (random_chance(random, 0.6))
      ask_range(&out, random, 10 * i, store, &range);
    else
      change(&out, random, 10 * i, store, key, value, value == 0 || random_chance(random, 0.8));
  }
  return out;
}

static void expect(struct bytes *text, enum verdict verdict, uint64_t seed) {
  struct history *history = parsed_bytes(text->data, text->size, NULL);
  struct check_result result = checked(history, (struct check_options){0});
  cr_assert_eq(result.verdict, verdict, "seed %d: %s, %s\n%.*s", (int)seed, verdict_name(result.verdict),
               result.explanation, (int)text->size, (const char *)text->data);
  check_result_free(&result);
  history_free(history);
}

Test(etcd, answers_of_a_store_are_valid_and_a_lost_key_is_found) {
  for (uint64_t seed = 0; seed < 1000; seed++) {
    struct random random;
    struct store store = {.revision = 1};
    random_seed(&random, seed);
    struct bytes text = random_requests(&random, &store);
    expect(&text, VERDICT_VALID, seed);
    const int key = (int)random_below(&random, KEYS), later = 10 * REQUESTS + 100;
    const struct range all = {.to = KEYS, .lost = key, .keys_only = random_chance(&random, 0.5)};
    change(&text, &random, later, &store, key, 5, true);
    ask_range(&text, &random, later + 100, &store, &all);
    expect(&text, VERDICT_INVALID, seed);
    bytes_free(&text);
  }
}

/* Records random histories of a sometimes broken store with many kinds of results of writes, and compares the
 * verdict without flags with that of the reading that the recorder means. */
#include "checker/bench/confirmed.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define SEEDS 400

enum style {
  ETAG,
  STATUS,
  TAG,
  OBJECT,
  AS_STRING,
  LARGE_REVISION,
  COUNT,
  PREVIOUS,
  PREVIOUS_AS_STRING,
  ROWS,
  EXIT_STATUS,
  CODES,
  WORDS,
  OBJECTS,
  STYLES
};

/* The results of a success and of a failure, for the styles in which a write can fail. */
static const char *const outcomes[STYLES][2] = {[STATUS] = {"200"},
                                                [TAG] = {"\"UPDATE 1\""},
                                                [OBJECT] = {"{\"type\":\"write_ok\",\"error\":null}"},
                                                [ROWS] = {"1", "0"},
                                                [EXIT_STATUS] = {"0", "14"},
                                                [CODES] = {"201", "412"},
                                                [WORDS] = {"\"UPDATE 1\"", "\"UPDATE 0\""},
                                                [OBJECTS] = {"{\"ok\":true}", "{\"ok\":false}"}};

struct write {
  int number, value, previous;
  bool fails;
};

static void append_result(struct bytes *text, enum style style, struct write write) {
  if (outcomes[style][0])
    bytes_append_format(text, "%s", outcomes[style][write.fails]);
  else if (style == ETAG)
    bytes_append_format(text, "\"%016" PRIx64 "\"", hash_word((uint64_t)write.value));
  else if (style == AS_STRING)
    bytes_append_format(text, "\"%d\"", write.value);
  else if (style == LARGE_REVISION || style == COUNT)
    bytes_append_format(text, "%d", write.number + (style == COUNT ? 0 : 390));
  else if (write.previous == 0)
    bytes_append_format(text, "null");
  else
    bytes_append_format(text, style == PREVIOUS ? "%d" : "\"%d\"", write.previous);
}

/* With `is_explicit`, failures have the type fail, and the meaning of the results is given. */
static struct history *record(uint64_t seed, enum style style, bool is_explicit, struct bytes *text) {
  struct random random;
  random_seed(&random, seed);
  const int length = (int)random_between(&random, 3, 40), range = random_chance(&random, 0.5) ? 4 : 0;
  int values[2] = {0}, writes = 0;
  bool has_previous = false; /* Results that are all null or repeat the argument have no meaning. */
  bytes_clear(text);
  for (int i = 0; i < length; i++) {
    const int key = (int)random_below(&random, 1 + seed % 2);
    bytes_append_format(text, "{\"key\":\"k%d\",\"call\":%d,\"return\":%d,", key, 2 * i,
                        2 * (i + (int)random_below(&random, 3)) + 1);
    if (i > 0 && random_chance(&random, 0.5)) {
      bytes_append_format(text,
                          values[key] ? "\"f\":\"get\",\"result\":%d}\n" : "\"f\":\"get\",\"result\":null}\n",
                          values[key]);
      continue;
    }
    const struct write write = {++writes, range ? 2 + (int)random_below(&random, (uint64_t)range) : 2 + i,
                                values[key], outcomes[style][1] && i > 0 && random_chance(&random, 0.2)};
    bytes_append_format(text, "\"f\":\"put\",\"type\":\"%s\",\"value\":%d,\"result\":",
                        is_explicit && write.fails ? "fail" : "ok", write.value);
    append_result(text, style, write);
    has_previous |= write.previous != 0 && write.previous != write.value;
    bytes_append_format(text, "}\n");
    if (write.fails == random_chance(&random, 0.15)) /* The bug loses a write, or applies a failed one. */
      values[key] = write.value;
  }
  struct history *history = parsed((const char *)text->data);
  if (is_explicit)
    history->conventions.returns[FUNCTION_PUT] =
        has_previous && (style == PREVIOUS || style == PREVIOUS_AS_STRING) ? RETURNS_PREVIOUS
                                                                           : RETURNS_IGNORED;
  return history;
}

Test(receipts, a_verdict_without_flags_is_that_of_the_intended_reading) {
  struct bytes text = {0};
  for (enum style style = 0; style < STYLES; style++) {
    size_t refused = 0, invalid = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
      struct history *intended = record(seed, style, true, &text),
                     *history = record(seed, style, false, &text);
      struct check_result expected = checked(intended, (struct check_options){0}), result = {0};
      struct error error = {0};
      if (check_history(history, &(struct check_options){0}, &result, &error) != 0) {
        cr_assert(style >= COUNT, "style %d: %s\n%s", style, error.message, text.data);
        refused++;
      } else if (result.verdict != expected.verdict) {
        cr_assert_fail("style %d, seed %" PRIu64 ": wrong verdict\n%s", style, seed, text.data);
      } else if (result.verdict == VERDICT_VALID) {
        cr_assert(is_confirmed(history, NULL, &result, NULL) && (style >= COUNT || result.warnings.count > 0),
                  "%s", text.data);
      } else {
        invalid++;
      }
      check_result_free(&result);
      check_result_free(&expected);
      history_free(history);
      history_free(intended);
    }
    cr_expect(invalid > 0 && refused < (style == COUNT ? SEEDS / 20 : SEEDS * 3 / 4),
              "style %d: %zu invalid, %zu refused", style, invalid, refused);
  }
  bytes_free(&text);
}

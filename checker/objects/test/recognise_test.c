/* Tests the detection of keys and versions in values, and of unsupported workloads. */
#include "checker/checker.h"
#include "histories/test/parsed.h"

/* Returns the verdict, or ERR_BAD_INPUT with `error` set. */
static int check(const char *text, enum keys keys, struct error *error) {
  struct history *history = parsed(text);
  struct check_result result;
  if (keys != KEYS_GUESSED)
    history->keys = keys;
  const int status = check_history(history, &(struct check_options){.minimise = true}, &result, error);
  const int verdict = status == 0 ? (int)result.verdict : status;
  if (status == 0)
    check_result_free(&result);
  history_free(history);
  return verdict;
}

/* Macros for sequential operations. */
#define ASK(f, value) "{:process 0 :type :invoke :f :" f " :value " value "}"
#define DID(f, asked, answer) ASK(f, asked) "{:process 0 :type :ok :f :" f " :value " answer "}"
#define LOST(f, value)                                                                                       \
  "{:process 1 :type :invoke :f :" f " :value " value "}{:process 1 :type :info :f :" f "}"

static const struct {
  const char *text;
  enum verdict verdict;
} forms[] = {
    /* Versions, with and without keys. */
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") DID("read", "[0 [nil nil]]", "[0 [1 3]]")
         DID("cas", "[0 [nil [3 4]]]", "[0 [2 [3 4]]]") DID("read", "[0 [nil nil]]", "[0 [2 4]]"),
     VERDICT_VALID},
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") DID("read", "[0 [nil nil]]", "[0 [2 3]]"), VERDICT_INVALID},
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") DID("read", "[0 [nil nil]]", "[0 [1 4]]"), VERDICT_INVALID},
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") DID("read", "[1 [nil nil]]", "[1 [nil nil]]"), VERDICT_VALID},
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") DID("write", "[0 [nil 3]]", "[0 [1 3]]"), VERDICT_INVALID},
    {DID("write", "[0 [nil 3]]", "[0 [nil 3]]") DID("read", "[0 [nil nil]]", "[0 [nil 3]]"), VERDICT_VALID},
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") LOST("write", "[0 [nil 5]]") LOST("write", "[0 [nil 6]]")
         DID("read", "[0 [nil nil]]", "[0 [3 5]]"),
     VERDICT_VALID},
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") LOST("write", "[0 [nil 5]]")
         DID("read", "[0 [nil nil]]", "[0 [3 5]]"),
     VERDICT_INVALID},
    {DID("write", "[0 [nil 3]]", "[0 [1 3]]") DID("cas", "[7 [nil [3 4]]]", "[7 [1 [3 4]]]"),
     VERDICT_INVALID},
    {DID("write", "[nil 3]", "[1 3]") DID("read", "[nil nil]", "[1 3]"), VERDICT_VALID},
    /* Keys, with a cas of the form [key, expected, new]. */
    {DID("write", "[:x 1]", "[:x 1]") DID("cas", "[:x 1 2]", "[:x 1 2]") DID("read", "[:x nil]", "[:x 2]")
         DID("read", "[:y nil]", "[:y nil]"),
     VERDICT_VALID},
    {DID("write", "[:x 1]", "[:x 1]") DID("cas", "[:x 2 3]", "[:x 2 3]"), VERDICT_INVALID},
    {DID("write", "[:x 1]", "[:x 1]") DID("cas", "[:y nil 3]", "[:y nil 3]"), VERDICT_VALID},
    {DID("write", "[nil 3]", "[1 3]") DID("read", "[nil nil]", "[0 3]"), VERDICT_INVALID},
    /* Keys, with and without reads. */
    {DID("write", "[0 1]", "[0 1]") DID("write", "[1 1]", "[1 1]") DID("cas", "[0 [1 3]]", "[0 [1 3]]")
         DID("cas", "[1 [1 2]]", "[1 [1 2]]"),
     VERDICT_VALID},
    {DID("write", "[0 1]", "[0 1]") DID("write", "[1 2]", "[1 2]") DID("cas", "[0 [2 3]]", "[0 [2 3]]"),
     VERDICT_INVALID},
    {DID("write", "[[\"n1\" 5] 1]", "nil") DID("write", "[[\"n2\" 5] 2]", "nil")
         DID("cas", "[[\"n1\" 5] [1 3]]", "[[\"n1\" 5] [1 3]]"),
     VERDICT_VALID},
    /* A register of pairs. */
    {DID("write", "[1 2]", "[1 2]") DID("cas", "[[1 2] [3 4]]", "nil") DID("cas", "[[3 4] [1 2]]", "nil"),
     VERDICT_VALID},
    {DID("write", "[1 2]", "nil") DID("read", "nil", "[1 2]"), VERDICT_VALID},
    /* A null inside a cas does not indicate keys. */
    {DID("cas", "[nil 1]", "nil") DID("cas", "[1 nil]", "nil"), VERDICT_VALID},
    /* Results without their key, or without any value. */
    {DID("write", "[0 1]", "[0 1]") DID("read", "[0 nil]", "1") DID("read", "[1 nil]", "nil"), VERDICT_VALID},
    {DID("write", "[0 1]", "[0 1]") DID("read", "[0 nil]", "nil"), VERDICT_INVALID},
    /* Elle's set-full returns plain lists of any length. */
    {DID("add", "[0 0]", "[0 0]") DID("add", "[0 5]", "[0 5]") DID("read", "[0 nil]", "[0 5]"),
     VERDICT_VALID},
    {DID("add", "[0 0]", "[0 0]") DID("add", "[0 5]", "[0 5]") DID("add", "[0 6]", "[0 6]")
         DID("read", "[0 nil]", "[0 5 6]"),
     VERDICT_VALID},
    {DID("add", "[0 0]", "[0 0]") DID("add", "[0 5]", "[0 5]") DID("read", "[0 nil]", "[0]"),
     VERDICT_INVALID},
    {DID("add", "[0 0]", "[0 0]") DID("add", "[0 :a]", "[0 :a]") DID("read", "[0 nil]", "[0 :a]"),
     VERDICT_VALID},
    {DID("add", "[0 0]", "[0 0]") DID("add", "[0 5]", "[0 5]") DID("contains", "[0 5]", "true")
         DID("read", "[0 nil]", "[0 5]"),
     VERDICT_VALID},
    /* Counters with keys, and a set whose results have their key. */
    {DID("add", "[1 2]", "[1 2]") DID("read", "[1]", "[1 2]") DID("read", "nil", "[1 2]"), VERDICT_VALID},
    {DID("add", "[:a 2]", "nil") DID("add", "[:a 3]", "nil") DID("read", ":a", "[:a 2]"), VERDICT_INVALID},
    {DID("add", "[1 2]", "[1 2]") DID("read", "[1 nil]", "[1 2]") DID("add", "[0 0]", "[0 0]"),
     VERDICT_VALID},
    {DID("add", "[1 1]", "[1 1]") DID("add", "[1 1]", "[1 1]") DID("read", "[1 nil]", "[1 1]"),
     VERDICT_INVALID},
    {DID("add", "[0 1]", "[0 1]") DID("add", "[1 5]", "[1 5]") DID("read", "[1 nil]", "[1 [5]]"),
     VERDICT_VALID},
};

Test(recognise, forms_of_values) {
  for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
    struct error error = {0};
    cr_assert_eq(check(forms[i].text, KEYS_GUESSED, &error), (int)forms[i].verdict, "%s\n%s", forms[i].text,
                 error.message);
  }
}

static void expect_refusal(const char *text, const char *part) {
  struct error error = {0};
  cr_assert_eq(check(text, KEYS_GUESSED, &error), ERR_BAD_INPUT, "%s", text);
  cr_assert(strstr(error.message, part), "%s\nsays: %s\nnot: %s", text, error.message, part);
}

Test(recognise, a_result_with_another_key_is_refused) {
  expect_refusal(DID("write", "[0 1]", "[0 1]") DID("read", "[0 nil]", "[1 1]"), "the result has key 1");
  expect_refusal(DID("enqueue", "[:a 1]", "[:a 1]") DID("dequeue", "[:a nil]", "[:b 1]"), "has key \"b\"");
  expect_refusal(DID("write", "[0 [nil 1]]", "[0 [1 1]]") DID("read", "[0 [nil nil]]", "[1 [1 1]]"),
                 "the result has key 1");
}

Test(recognise, a_broken_counter_that_is_a_correct_set_needs_the_model) {
  expect_refusal(DID("add", "[1 1]", "nil") DID("add", "[1 2]", "nil") DID("read", "1", "[1 2]"), "--model");
  expect_refusal(DID("add", "[1 1]", "[1 1]") DID("add", "[1 5]", "[1 5]") DID("read", "[1 nil]", "[1 5]"),
                 "--model counter or --model set");
}

struct recorder {
  bool is_set, has_bare_keys, omits_result_key;
};

static void append_read(struct bytes *text, struct recorder recorder, unsigned key, unsigned state) {
  bytes_append_format(text, recorder.has_bare_keys ? ASK("read", "%u") : ASK("read", "[%u nil]"), key);
  bytes_append_format(text, "{:process 0 :type :ok :f :read :value ");
  if (!recorder.omits_result_key)
    bytes_append_format(text, "[%u ", key);
  if (recorder.is_set)
    bytes_append_format(text, "[%s %s %s]", state & 1 ? "0" : "", state & 2 ? "1" : "", state & 4 ? "2" : "");
  else
    bytes_append_format(text, "%u", state);
  bytes_append_format(text, "%s}", recorder.omits_result_key ? "" : "]");
}

/* The keys and the values overlap, so that a total with its key often looks like two elements. */
Test(recognise, counters_and_sets_never_get_the_verdict_of_the_other) {
  for (uint64_t seed = 0; seed < 4000; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct recorder recorder = {seed & 1, seed & 2, seed & 4};
    struct bytes text = {0};
    struct error error;
    unsigned states[2] = {0};
    for (uint64_t i = 0, count = 2 + random_below(&random, 4); i < count; i++) {
      const unsigned key = (unsigned)random_below(&random, 2), value = (unsigned)random_below(&random, 3);
      if (i > 0 && random_chance(&random, 0.5)) {
        append_read(&text, recorder, key, states[key]);
        continue;
      }
      bytes_append_format(&text, DID("add", "[%u %u]", "nil"), key, value);
      states[key] = recorder.is_set ? states[key] | 1u << value : states[key] + value;
    }
    assert(text.data);
    const int verdict = check((const char *)text.data, KEYS_GUESSED, &error);
    const bool is_clear = recorder.is_set ? !recorder.has_bare_keys && !recorder.omits_result_key
                                          : !recorder.has_bare_keys || !recorder.omits_result_key;
    cr_assert(verdict == VERDICT_VALID || (verdict == ERR_BAD_INPUT && !is_clear), "%s", text.data);
    if (is_clear) {
      append_read(&text, recorder, 1, states[1] ^ 1);
      cr_assert_neq(check((const char *)text.data, KEYS_GUESSED, &error), VERDICT_VALID, "%s", text.data);
    }
    bytes_free(&text);
  }
}

/* [1 2] is both a written value and the key of another write. */
#define EITHER                                                                                               \
  DID("write", "[1 2]", "nil") DID("write", "[[1 2] 3]", "nil") DID("cas", "[[1 2] [3 4]]", "nil")

Test(recognise, ambiguous_values_need_the_keys_flag) {
  struct error error = {0};
  expect_refusal(EITHER, "--keys in-values or --keys none");
  cr_assert_eq(check(EITHER, KEYS_IN_VALUES, &error), VERDICT_VALID);
  cr_assert_eq(check(EITHER, KEYS_NONE, &error), VERDICT_INVALID);
  cr_assert_eq(check("{\"history\":1,\"model\":\"cas-register\",\"keys\":\"none\"}\n"
                     "{\"time\":1,\"process\":1,\"type\":\"invoke\",\"f\":\"read\",\"value\":[0,null]}\n"
                     "{\"time\":2,\"process\":1,\"type\":\"ok\",\"f\":\"read\",\"value\":[0,1]}\n",
                     KEYS_GUESSED, &error),
               VERDICT_INVALID);
}

/* Either one queue of pairs, or one queue per key. */
#define PAIRS DID("enqueue", "[1 5]", "nil") DID("enqueue", "[2 6]", "nil") DID("dequeue", "nil", "[2 6]")

Test(recognise, ambiguous_items_need_the_keys_flag) {
  struct error error = {0};
  expect_refusal(PAIRS, "--keys in-values or --keys none");
  expect_refusal(DID("push", "[1 5]", "nil") DID("push", "[2 6]", "nil") DID("pop", "nil", "[1 5]"),
                 "--keys");
  cr_assert_eq(check(PAIRS, KEYS_IN_VALUES, &error), VERDICT_VALID);
  cr_assert_eq(check(PAIRS, KEYS_NONE, &error), VERDICT_INVALID);
  cr_assert_eq(check(DID("enqueue", "[1 5]", "nil") DID("dequeue", "nil", "[1 5]"), KEYS_GUESSED, &error),
               VERDICT_VALID);
  cr_assert_eq(check(PAIRS DID("dequeue", "nil", "nil"), KEYS_GUESSED, &error), VERDICT_INVALID);
}

Test(recognise, unsupported_workloads_are_named) {
  static const struct {
    const char *text, *part;
  } others[] = {
      {DID("txn", "{:x 2}", "{:x 2}"), "transactions in an unknown form"},
      {DID("write", "[3 [[:w 0 4]]]", "[3 [[:w 0 4]]]"), "each step of a transaction"},
      {DID("read", "nil", "{0 10, 1 10}"), "bank"},
      {DID("increment", "nil", "nil"), "counter, pass --function increment=incr"},
      {DID("read", "nil", "nil") DID("read", "{:x nil}", "{:x 1}"), "several registers"},
      {DID("append", "1", "nil") DID("read", "nil", "[1]"), "appends to lists"},
      {DID("debit", "3", "3"),
       "no model has the function \"debit\"; the models are register (read, write, delete), "},
      {DID("push", "3", "3") DID("read", "nil", "3") DID("debit", "3", "3"),
       "no model has the function \"debit\";"},
      {DID("push", "3", "3") DID("push", "4", "4") DID("dequeue", "nil", "3"),
       "index 4: no model has all of \"push\" and \"dequeue\";"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(others); i++)
    expect_refusal(others[i].text, others[i].part);
  struct history *history = history_new();
  struct check_result result;
  struct error error = {0};
  history->model = text_of("txn");
  cr_assert_eq(check_history(history, &(struct check_options){0}, &result, &error), ERR_BAD_INPUT);
  cr_assert(strstr(error.message, "transactions"), "%s", error.message);
  history_free(history);
}

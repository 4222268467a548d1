/* Tests certificates for objects: correct ones are accepted, and wrong ones are refused with their line and
 * the actual state. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "checker/verify/verify.h"
#include "histories/test/parsed.h"

/* Builds a history from a text such as "write 1 > ok; read > ok 1; cas [1,2] > fail \"mismatch\"; write 3 >
 * info". All calls are invoked first, with indexes and processes 0, 1, 2 …, and then completed, so every
 * order respects real time. */
static struct history *overlapping(const char *header, const char *calls) {
  struct bytes lines[2] = {{0}};
  char *copy = xstrdup(calls), *rest = NULL;
  int process = 0;
  bytes_append_format(&lines[0], "{\"history\":1,%s}\n", header);
  for (char *call = strtok_r(copy, ";", &rest); call; call = strtok_r(NULL, ";", &rest), process++) {
    char function[16], input[64] = "null", type[8], output[64] = "null";
    cr_assert_geq(sscanf(call, "%15s %63[^>]", function, input), 1, "%s", call);
    cr_assert_geq(sscanf(strchr(call, '>'), "> %7s %63s", type, output), 1, "%s", call);
    bytes_append_format(&lines[0], "{\"process\":%d,\"type\":\"invoke\",\"f\":\"%s\",\"value\":%s}\n",
                        process, function, input);
    bytes_append_format(&lines[1], "{\"process\":%d,\"type\":\"%s\",\"f\":\"%s\",\"%s\":%s}\n", process, type,
                        function, *type == 'o' ? "value" : "error", output);
  }
  bytes_append(&lines[0], lines[1].data, lines[1].size);
  struct history *history = parsed_bytes(lines[0].data, lines[0].size, NULL);
  bytes_free(&lines[0]);
  bytes_free(&lines[1]);
  free(copy);
  return history;
}

/* Verifies a certificate whose lines are separated by spaces in `order`. */
static int verify(const struct history *history, const char *order, struct verification *verification,
                  struct error *error) {
  char *certificate = xstrdup(order);
  for (char *space; (space = strchr(certificate, ' '));)
    *space = '\n';
  const int status = verify_certificate(history, "c", text_of(certificate), verification, error);
  free(certificate);
  return status;
}

struct attempt {
  const char *order;
  uint64_t line;   /* The line at fault, or 0 */
  const char *why; /* Part of the refusal; NULL if it must be accepted */
};

static void expect_attempts(struct history *history, const struct attempt *attempts) {
  for (; attempts->order; attempts++) {
    struct verification verification;
    struct error error;
    cr_assert_eq(verify(history, attempts->order, &verification, &error), 0, "%s", error.message);
    cr_expect_eq(verification.accepted, !attempts->why, "%s: %s", attempts->order, verification.message);
    if (!attempts->why)
      continue;
    cr_expect_eq(verification.line, attempts->line, "%s: %s", attempts->order, verification.message);
    cr_expect(strstr(verification.message, attempts->why), "%s: %s", attempts->order, verification.message);
  }
  history_free(history);
}

#define EXPECT(history, ...) expect_attempts((history), (const struct attempt[]){__VA_ARGS__, {0}})
#define ACCEPTED(order)                                                                                      \
  { (order), 0, NULL }
#define MODEL(name) "\"model\":\"" name "\""

Test(verify_objects, registers) {
  EXPECT(overlapping(MODEL("cas-register"), "write 1 > ok; cas [1.0,2] > ok; read > ok 2e0;"
                                            "cas [1,3] > fail \"mismatch\"; cas [2,4] > fail \"busy\""),
         ACCEPTED("0 1 2 3"), ACCEPTED("3 0 1 4 2"), {"1", 1, "but here the register holds null"},
         {"0 2", 2, "read -> ok 2e0; but here the register holds 1"}, {"0 3", 2, "the register holds 1"},
         {"0 1 2", 0, "index 3 is missing"}, {"0 0", 2, "is listed twice"}, {"0+", 1, "only a drain"});
  EXPECT(overlapping(MODEL("register"), "write 1 > info; write \"1\" > info; read > ok 1"), ACCEPTED("0 2"),
         ACCEPTED("1 0 2"), {"0 1 2", 3, "holds \"1\""}, {"2", 1, "holds null"});
}

Test(verify_objects, real_time_is_enforced) {
  EXPECT(
      parsed("[{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :ok :f :write :value 1}"
             " {:process 0 :type :invoke :f :read :value nil} {:process 0 :type :ok :f :read :value nil}]"),
      {"2 0", 2, "completed before that of index 2 was invoked"}, {"0 2", 2, "holds 1"});
}

Test(verify_objects, versions) {
  EXPECT(overlapping(MODEL("versioned-register") ",\"initial\":[3,0]",
                     "write [null,7] > ok [5,7]; write [null,7] > info; read [null,null] > ok [null,7];"
                     "read [null,null] > ok [3,null]"),
         ACCEPTED("3 1 2 0"), {"3 0", 2, "the version is 4"}, {"1 3", 2, "the version is 4"},
         {"2", 1, "holds 0"});
}

Test(verify_objects, keys_in_values_are_separate_objects) {
  EXPECT(overlapping(MODEL("cas-register") ",\"initial\":{\"7\":0,\"x\":1}",
                     "read [7,null] > ok [7,0]; cas [\"x\",1,2] > ok; cas [7,[0,5]] > ok;"
                     "read [\"x\",null] > ok [\"x\",2]; read [8,null] > ok [8,null]"),
         ACCEPTED("1 0 2 3 4"), {"2 0", 2, "holds 5"}, {"3", 1, "holds 1"});
}

Test(verify_objects, key_value) {
  EXPECT(overlapping(MODEL("key-value"), "put \"a\" > ok; append \"b\" > ok; get > ok \"ab\"; delete > ok;"
                                         "get > ok null; get > ok \"\"; exists > ok false"),
         ACCEPTED("0 1 2 3 4 5 6"), ACCEPTED("4 5 6 3 0 1 2"), {"1 0 2", 3, "the key holds \"a\""},
         {"2", 1, "no such key"}, {"1 4", 2, "holds \"b\""}, {"1 6", 2, "it is present"});
}

Test(verify_objects, sets) {
  EXPECT(overlapping(MODEL("set") ",\"initial\":[9]",
                     "add 1 > ok; remove 9 > ok; read > ok [1,9]; contains 9 > ok false; add 2 > info"),
         ACCEPTED("0 2 1 3"), {"2", 1, "1 is not in the set"}, {"0 4 2", 3, "the set has 1 more"},
         {"3", 1, "it is present"});
  EXPECT(overlapping(MODEL("set"), "add 1 > ok; add 2 > ok; read > ok [1,1]"), {"0 1 2", 3, "only once"});
}

Test(verify_objects, queues_and_stacks) {
  EXPECT(overlapping(MODEL("queue"), "enqueue 1 > ok; enqueue 2 > ok; dequeue > ok 2; dequeue > info;"
                                     "dequeue > fail \"empty\""),
         ACCEPTED("0 1 3 2 4"), ACCEPTED("4 1 0 2"), {"0 1 2", 3, "1 is the next item"},
         {"2", 1, "there is no item"}, {"3 0 4", 3, "1 is still there"});
  EXPECT(overlapping(MODEL("stack"), "push 1 > ok; push 2 > ok; pop > ok 1; pop > info; pop > ok null"),
         ACCEPTED("0 1 3 2 4"), {"0 1 2", 3, "2 is the next item"}, {"1 0 2 4", 4, "2 is still there"});
}

Test(verify_objects, an_unknown_dequeue_takes_any_item_that_was_there) {
  EXPECT(overlapping(MODEL("unordered-queue"),
                     "enqueue 1 > ok; enqueue 1 > ok; enqueue 2 > ok; dequeue > info;"
                     "dequeue > ok 1; dequeue > ok 2; dequeue > ok null"),
         ACCEPTED("2 0 3 1 4 5 6"), {"2 3 0 1 4 5 6", 7, "1 is still there"},
         {"0 5", 2, "2 is not in the queue"});
}

Test(verify_objects, drains_take_steps) {
  EXPECT(
      overlapping(MODEL("queue") ",\"initial\":[1,2,3]", "drain > ok [1,3]; dequeue > ok 2; enqueue 4 > ok"),
      ACCEPTED("0+ 1 0+ 0 2"), ACCEPTED("0+ 1 0 2"), {"0", 1, "2 is the next item"},
      {"0+ 1 0+ 2 0", 5, "4 is still there"}, {"0+ 1 0+ 2", 0, "index 0 is missing"},
      {"0+ 1 0 0+", 4, "is listed twice"});
  EXPECT(overlapping(MODEL("queue") ",\"initial\":[1,2,3]",
                     "drain > ok \"exhausted\"; dequeue > ok 2; enqueue 4 > ok; dequeue > ok null"),
         ACCEPTED("0+ 1 2 0 3"), {"1", 1, "1 is the next item"}, {"0+ 1 0 2 3", 5, "4 is still there"});
  EXPECT(overlapping(MODEL("queue"), "drain > info; enqueue 1 > ok; dequeue > ok null"), ACCEPTED("0 1 2"),
         {"1 2 0", 2, "1 is still there"});
}

Test(verify_objects, locks) {
  EXPECT(overlapping(MODEL("lock"), "acquire > ok; acquire > ok; lapse 0 > ok; release > fail \"held\""),
         ACCEPTED("0 3 2 1"), {"0 1", 2, "process 0 holds it"}, {"1 2", 2, "process 1 holds it"},
         {"2", 1, "it is free"});
  EXPECT(
      overlapping(MODEL("mutex") ",\"initial\":true", "release > ok; acquire > ok; acquire > fail \"held\""),
      ACCEPTED("0 1 2"), {"1", 1, "it is held"}, {"0 2", 2, "it is free"});
}

Test(verify_objects, unsupported_input_is_an_error) {
  static const char *const cases[][3] = {
      {MODEL("ledger"), "read > ok 1", "unknown model \"ledger\""},
      {MODEL("bank"), "read > ok 1", "no certificate"},
      {MODEL("register"), "read > ok 1; push 1 > ok", "index 1: push of a register: the model has no such"},
      {MODEL("cas-register"), "cas 1 > ok", "index 0: cas of a cas-register: a cas must have two values"},
      {MODEL("queue"), "enqueue > ok", "\"value\" is missing"},
      {MODEL("set"), "read > ok 3", "must be a list"},
      {MODEL("register"), "read [1,null] > ok [2,0]", "a different key"},
      {MODEL("set") ",\"initial\":1", "add 1 > ok", "the initial value of a set must be a list"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = overlapping(cases[i][0], cases[i][1]);
    struct verification verification;
    struct error error = {0};
    cr_expect_eq(verify(history, "0", &verification, &error), ERR_UNSUPPORTED, "%s", cases[i][1]);
    cr_expect(strstr(error.message, cases[i][2]), "%s", error.message);
    history_free(history);
  }
}

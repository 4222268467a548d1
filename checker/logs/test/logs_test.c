/* Tests the names, the refusals and the forms that the oracle's histories lack. */
#include "checker/checker.h"
#include "histories/test/parsed.h"

#define OP(process, type, f, asked, answer, more)                                                            \
  "{:process " #process " :type :invoke :f :" f " :value " asked more "}"                                    \
  "{:process " #process " :type :" type " :f :" f " :value " answer more "}\n"
#define SEND(offset, value)                                                                                  \
  OP(9, "ok", "send", "[[:send :x " #value "]]", "[[:send :x [" #offset " " #value "]]]", "")
#define TRY(type, value) OP(8, type, "send", "[[:send :x " #value "]]", "[[:send :x " #value "]]", "")
#define POLL(process, entries) OP(process, "ok", "poll", "[[:poll]]", "[[:poll {:x [" entries "]}]]", "")
#define NO_RESULT(process, type, more) OP(process, type, "poll", "[[:poll]]", "[[:poll]]", more)
#define ASSIGN(process, f, keys) OP(process, "ok", f, keys, keys, "")
#define REWIND(process) OP(process, "ok", "assign", "[:x]", "[:x]", " :seek-to-beginning? true")
#define APPEND(value, offset) OP(9, "ok", "append", #value, #offset, " :key :x")
#define FROM(type, offset, entries, more) OP(0, type, "poll", #offset, "[" entries "]", " :key :x" more)
#define FINAL(offset, entries) FROM("ok", offset, entries, " :final true")
#define STEPS(process, type, f, asked, answer) OP(process, type, f, "[" asked "]", "[" answer "]", "")
#define SEEN(type, entries) STEPS(1, type, "poll", "[:poll]", "[:poll {:x [" entries "]}]")
#define CALL(type, f, asked, answer) OP(9, type, f, asked, answer, " :key :x")
#define TRIM(type, offset) CALL(type, "trim", #offset, "nil")
#define TRIMMED(first) OP(0, "ok", "poll", "0", "{:trimmed " #first "}", " :key :x")
#define APPENDED APPEND(10, 0) APPEND(11, 1) APPEND(12, 2)
#define THREE SEND(0, 10) SEND(1, 11) SEND(2, 12)
#define ALL "[0 10] [1 11] [2 12]"

/* Returns the anomaly, the verdict or the error, and then the warnings. */
static const char *outcome_of(const char *text, const char *model) {
  static char words[1000];
  struct history *history = parsed(text);
  struct check_result result;
  struct error error;
  history->model = text_of(model);
  if (check_history(history, &(struct check_options){.minimise = true}, &result, &error) != 0) {
    snprintf(words, sizeof words, "%s", error.message);
  } else {
    snprintf(words, sizeof words, "%s; %s", result.anomaly ?: verdict_name(result.verdict),
             result.warnings.count > 0 ? result.warnings.all[result.warnings.count - 1] : "no warning");
    check_result_free(&result);
  }
  cr_expect_eq(history->warnings.count, 0, "%s", text);
  history_free(history);
  return words;
}

static void expect(const char *text, const char *model, const char *expected) {
  const char *found = outcome_of(text, model);
  cr_expect(strncmp(found, expected, strlen(expected)) == 0, "%sexpected: %s\nfound: %s", text, expected,
            found);
}

Test(logs, each_anomaly_has_its_name_and_only_repetitions_are_allowed_at_least_once) {
  static const struct {
    const char *text, *anomaly;
    bool is_repetition;
  } cases[] = {
      {THREE POLL(0, "[0 10] [2 12]"), "lost write"},
      {THREE POLL(0, "[2 12]"), "lost write"},
      {THREE POLL(0, ALL) REWIND(1) POLL(1, "[1 11] [2 12]"), "lost write"},
      {THREE REWIND(1) POLL(1, "[0 10]") POLL(1, ""), "lost write"},
      {APPEND(10, 0) APPEND(11, 1) FINAL(0, "[0 10]") FINAL(1, ""), "lost write"},
      {APPEND(10, 0) FINAL(0, "[0 10]") FINAL(1, "") FINAL(0, ""), "divergence"},
      {APPEND(10, 0) FROM("ok", 0, "", " :final true :node 1")
           FROM("ok", 0, "[0 10]", " :final true :node 2"),
       "divergence"},
      {SEND(0, 10) SEND(0, 11), "two values at one offset"},
      {SEND(0, 10) TRY("info", 11) POLL(0, "[0 11]"), "two values at one offset"},
      {POLL(0, "[0 10]"), "read of a value that was never written"},
      {TRY("fail", 10) POLL(0, "[0 10]"), "dirty read"},
      {POLL(0, "[0 10]") SEND(0, 10), "read of a future write"},
      {SEND(5, 10) SEND(3, 11), "reordered writes"},
      {SEND(5, 10) TRY("info", 11) POLL(0, "[3 11] [5 10]"), "reordered writes"},
      {THREE POLL(1, ALL) POLL(0, "[0 10]") POLL(0, "[2 12]"), "skipped entry"},
      {THREE POLL(1, ALL) POLL(0, "[0 10]") ASSIGN(0, "assign", "[:x :y]") POLL(0, "[2 12]"),
       "skipped entry"},
      {THREE POLL(1, ALL) POLL(0, "[0 10]") NO_RESULT(0, "fail", "") POLL(0, "[2 12]"), "skipped entry"},
      {THREE SEEN("fail", "[0 11]"), "two values at one offset"},
      {THREE SEEN("info", "[0 10] [2 12]"), "lost write"},
      {APPENDED FROM("fail", 0, "[0 10] [2 12]", ""), "lost write"},
      {THREE POLL(1, "[0 10]") SEEN("fail", "[1 11]") SEND(3, 13) POLL(1, "[3 13]"), "lost write"},
      {STEPS(9, "ok", "send", "[:send :x 10] [:send :x 11]", "[:send :x [0 10]] [:send :x [1 11]]")
           POLL(0, "[1 11]"),
       "lost write"},
      {THREE STEPS(0, "ok", "poll", "[:poll] [:poll]", "[:poll {:x [[0 10]]}] [:poll {:x [[2 12]]}]"),
       "lost write"},
      {STEPS(9, "fail", "send", "[:send :y 10] [:send :x 10]", "") POLL(0, "[0 10]"), "dirty read"},
      {APPENDED TRIMMED(1), "lost write"},
      {APPENDED TRIM("ok", 1) TRIMMED(2), "lost write"},
      {APPENDED TRIM("fail", 1) TRIMMED(1), "lost write"},
      {APPENDED TRIMMED(1) TRIM("ok", 1), "lost write"},
      {APPENDED TRIM("ok", 1) FROM("ok", 0, "[1 11]", ""), "lost write"},
      {APPENDED TRIM("ok", 1) TRIMMED(1) FROM("ok", 1, "[2 12]", ""), "lost write"},
      {APPENDED CALL("ok", "delete", "nil", "3") APPEND(13, 4) FROM("ok", 2, "[2 12] [4 13]", ""),
       "lost write"},
      {APPENDED CALL("ok", "delete", "nil", "nil") FROM("ok", 3, "[3 nil]", ""),
       "read of a value that was never written"},
      {SEND(0, 10) SEEN("info", "[0 10] [1 10]"), "duplicate write", true},
      {SEND(0, 9) STEPS(9, "info", "send", "[:send :x 10]", "[:send :x [1 10]]") POLL(0, "[0 9] [6 10]"),
       "duplicate write", true},
      {STEPS(9, "ok", "send", "[:send :x 10] [:send :x 11]", "[:send :x [1 10]] [:send :x [0 11]]")
           POLL(0, "[0 11] [1 10]"),
       "reordered writes", true},
      {SEND(0, 10) POLL(0, "[0 10] [1 10]"), "duplicate write", true},
      {THREE POLL(0, ALL) POLL(0, "[2 12]"), "poll that goes back", true},
      {APPEND(10, 0) APPEND(11, 1) FROM("ok", 1, "[0 10] [1 11]", ""), "poll that goes back", true},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    expect(cases[i].text, NULL, cases[i].anomaly);
    expect(cases[i].text, "at-least-once-log", cases[i].is_repetition ? "valid" : cases[i].anomaly);
  }
}

Test(logs, a_history_without_a_violation_says_what_it_lacks) {
  static const char *const cases[][2] = {
      {SEND(3, 10) TRY("info", 11) TRY("info", 12) SEND(9, 13) POLL(0, "[3 10] [7 12] [9 13]"),
       "valid; no warning"},
      {TRY("fail", 10) SEND(0, 10) POLL(0, "[0 10.0]"), "valid; no warning"},
      {THREE POLL(0, "[0 10] [1 11]") POLL(1, "[2 12]"), "valid; no warning"},
      {THREE POLL(0, ALL) ASSIGN(0, "assign", "[:y]") ASSIGN(0, "assign", "[:x]") POLL(0, ALL),
       "valid; no warning"},
      {THREE POLL(0, ALL) REWIND(0) POLL(0, ALL) REWIND(1) POLL(1, ""), "valid; no warning"},
      {THREE ASSIGN(0, "subscribe", "[:x]") POLL(0, ALL) POLL(0, ALL), "valid; a rebalance"},
      {THREE POLL(0, "[0 10]") POLL(0, ""), "valid; no poll returned 2"},
      {THREE NO_RESULT(1, "info", "") POLL(0, "[2 12]"), "valid; no poll returned 2"},
      {TRY("ok", 10) POLL(0, "[4 10]"), "valid; 1 of the acknowledged appends returned no offset"},
      {THREE POLL(0, "[1 11]") REWIND(1) NO_RESULT(1, "ok", " :poll-ms 1000"),
       "valid; the file lacks the results"},
      {SEND(-1, 10) SEND(-1, 11) POLL(0, "[4 10] [5 11]"),
       "valid; 2 of the acknowledged appends returned no offset"},
      {THREE POLL(0, ALL) REWIND(1) POLL(1, "[0 10]"), "valid; the final read did not reach 2"},
      {THREE POLL(1, "[0 10]") SEEN("fail", "[1 11]") POLL(1, "[1 11] [2 12]"), "valid; no warning"},
      {THREE POLL(1, "[0 10]") SEEN("fail", "[1 11]") POLL(1, "[2 12]"), "valid; no warning"},
      {THREE POLL(0, ALL) SEEN("info", "\"timeout\""), "valid; no warning"},
      {CALL("info", "append", "10", "0") FROM("ok", 0, "[4 10]", "") APPEND(11, 5)
           FROM("ok", 5, "[5 11]", ""),
       "valid; no warning"},
      {THREE STEPS(0, "ok", "poll", "[:poll] [:poll] [:poll]",
                   "[:poll {:y nil}] [:poll] [:poll {:x [" ALL "]}]"),
       "valid; no warning"},
      {APPENDED TRIM("info", 2) TRIMMED(2) FINAL(2, "[2 12]") FINAL(3, ""), "valid; no warning"},
      {CALL("ok", "put", "10", "1") CALL("info", "delete", "nil", "nil") FROM("ok", 0, "[1 10] [2 nil]", ""),
       "valid; no warning"},
      {APPENDED FROM("ok", 0, ALL, "") TRIM("ok", 3) TRIMMED(3) FINAL(3, ""), "vacuous"},
      {THREE POLL(0, ALL) REWIND(1) NO_RESULT(1, "fail", ""), "vacuous"},
      {THREE POLL(0, ""), "vacuous"},
      {ASSIGN(0, "assign", "[:x]"), "vacuous"},
      {THREE REWIND(1) POLL(1, "[0 10]"), "vacuous"},
      {THREE POLL(0, "[0 10]") REWIND(1) NO_RESULT(1, "fail", ""), "vacuous"},
      {APPEND(10, 0) APPEND(11, 1) FINAL(0, "[0 10]") FINAL(1, "") FROM("fail", 1, "", " :final true"),
       "vacuous"},
      {APPEND(10, 0) FINAL(0, "") FINAL(0, "[0 10]") FINAL(1, ""), "valid; no warning"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    expect(cases[i][0], NULL, cases[i][1]);
}

Test(logs, transactions_and_malformed_operations_are_refused_with_their_place) {
  static const char *const cases[][2] = {
      {OP(0, "ok", "txn", "[[:send :x 1] [:poll]]", "[[:send :x [0 1]] [:poll {}]]", ""),
       "index 0: this is a Kafka transaction"},
      {SEND(0, 10) OP(0, "info", "send", "[[:send :x 1] [:poll]]", "nil", ""),
       "index 2: this is a Kafka transaction"},
      {SEND(0, 10) SEND(1, 10), "index 2: this entry was appended to its log before"},
      {SEND(0, 10) POLL(0, "[0]"), "index 2: a poll must return a list"},
      {SEND(0, 10) POLL(0, "[0.5 10]"), "index 2: a poll must return a list"},
      {SEND(0, 10) POLL(0, "[9223372036854775807 10]"), "index 2: a poll must return a list"},
      {APPEND(10, "a") FINAL(0, ""), "index 0: an append must return its offset"},
      {SEND(0, 10) OP(0, "ok", "seek", "1", "1", ""), "index 2: the model log has only"},
      {SEND(0, 10) TRIM("ok", nil), "index 2: the argument of a trim"},
      {APPEND(10, 0) OP(0, "ok", "poll", "0", "{:first 1}", " :key :x"),
       "index 2: a poll must return a list"},
      {STEPS(9, "ok", "send", "[:send :x 10] [:send :x 11]", "[:send :x [0 10]]"), "index 0: a send must be"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    expect(cases[i][0], NULL, cases[i][1]);
}

Test(logs, entries_that_are_trimmed_unread_are_a_gap_only_if_nearly_all_are) {
  for (int kept = 2; kept <= 3; kept++) {
    struct bytes text = {0};
    for (int i = 0; i < 20; i++)
      bytes_append_format(&text, CALL("ok", "append", "%d", "%d"), 100 + i, i);
    bytes_append_format(&text, TRIM("ok", 20) OP(0, "ok", "poll", "0", "{:trimmed %d}", " :key :x"),
                        20 - kept);
    bytes_append_format(&text, OP(0, "ok", "poll", "%d", "[%s [18 118] [19 119]]", " :key :x"), 20 - kept,
                        kept == 3 ? "[17 117]" : "");
    expect((const char *)text.data, NULL,
           kept == 3 ? "valid; no warning"
                     : "valid; 18 of the acknowledged entries were trimmed before any poll");
    bytes_free(&text);
  }
}

Test(logs, an_unknown_outcome_displaces_no_entry_once_the_polls_refute_it) {
#define KEEPS_TWO                                                                                            \
  "{:history 1 :retention \"2\"}\n" APPEND(10, 0) APPEND(11, 1) FROM("ok", 0, "[0 10] [1 11]", "")           \
      OP(8, "info", "append", "12", "nil", " :key :x") TRIMMED(1) FINAL(1, "[1 11]")
  expect(KEEPS_TWO, NULL, "valid");
  expect(KEEPS_TWO FINAL(2, ""), NULL, "lost write");
  expect(KEEPS_TWO FINAL(2, "[2 12]") FINAL(3, ""), NULL, "valid");
}

Test(logs, a_new_subscription_does_not_make_up_for_one_that_has_stopped) {
#define STOPPED                                                                                              \
  CALL("ok", "put", "10", "1") CALL("ok", "put", "11", "2") FROM("ok", 0, "[1 10]", "") FINAL(2, "")
  expect(STOPPED FINAL(0, "[1 10] [2 11]") FINAL(3, ""), "change-stream", "divergence");
  expect(STOPPED FINAL(2, "[2 11]") FINAL(0, "[1 10] [2 11]") FINAL(3, ""), "change-stream", "valid");
}

Test(logs, a_stream_whose_deletes_all_change_nothing_has_a_gap) {
#define IDLE CALL("ok", "delete", "nil", "nil") CALL("ok", "delete", "nil", "nil")
  expect(CALL("ok", "put", "10", "1") IDLE IDLE IDLE IDLE IDLE FROM("ok", 0, "[1 10]", ""), "change-stream",
         "valid; all 10 deletes returned null");
}

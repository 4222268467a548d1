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
      {SEND(0, 10) OP(0, "info", "send", "[[:send :x 1] [:send :y 1]]", "nil", ""),
       "index 2: this is a Kafka transaction"},
      {SEND(0, 10) SEND(1, 10), "index 2: this entry was appended to its log before"},
      {SEND(0, 10) POLL(0, "[0]"), "index 2: a poll must return a list"},
      {SEND(0, 10) POLL(0, "[0.5 10]"), "index 2: a poll must return a list"},
      {SEND(0, 10) POLL(0, "[9223372036854775807 10]"), "index 2: a poll must return a list"},
      {APPEND(10, "a") FINAL(0, ""), "index 0: an append must return its offset"},
      {SEND(0, 10) OP(0, "ok", "trim", "1", "1", ""), "index 2: the model log has only"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    expect(cases[i][0], NULL, cases[i][1]);
}

/* Tests how the histories of Jepsen and Maelstrom are read at the levels without an order, and the texts. */
#include <criterion/criterion.h>

#include "checker/checker.h"
#include "histories/test/parsed.h"

#define CALL(process, f, input, type, output, more)                                                          \
  "{:process " #process " :type :invoke :f :" f " :value " input more "}\n"                                  \
  "{:process " #process " :type :" type " :f :" f " :value " output more "}\n"
#define WRITE(f, value, type) CALL(0, f, value, type, value, "")
#define ADD(value) WRITE("add", #value, "ok")
#define MAYBE(value) WRITE("add", #value, "info")
#define BROADCAST(value) WRITE("broadcast", #value, "ok")
#define READ(process, value) CALL(process, "read", "nil", "ok", value, "")
#define FINAL(process, type, value) CALL(process, "read", "nil", type, value, " :final? true")
#define ADD_AT(ms, value) CALL(0, "add", #value, "ok", #value, " :time " #ms "000001 :index " #ms)
#define READ_AT(ms, process, value)                                                                          \
  CALL(process, "read", "nil", "ok", value, " :time " #ms "000001 :index " #ms)
#define TRANSFER WRITE("transfer", "{:from 0 :to 1 :amount 2}", "ok")

struct recorded_case {
  const char *model, *lines;
  const char *verdict, *words; /* The verdict is "refused" for an error. */
  const char *initial;
  enum consistency_level level;
};

static void expect_cases(const struct recorded_case *cases, size_t count) {
  for (size_t i = 0; i < count; i++) {
    const struct check_options options = {.minimise = true,
                                          .surveys = true,
                                          .initial = cases[i].initial,
                                          .memory_budget = 1 << 24,
                                          .weaker_budget_ns = 60 * NS_PER_S};
    struct history *history = parsed(cases[i].lines);
    struct check_result result = {0};
    struct error error = {0};
    struct bytes text = {0};
    history->model = text_of(cases[i].model);
    history->conventions.consistency.level = cases[i].level;
    const bool is_refused = check_history(history, &options, &result, &error) != 0;
    bytes_append_format(&text, "%s%s: %s\n%s", error.message, result.anomaly ?: "", result.explanation ?: "",
                        result.weaker.sentence ?: "");
    for (size_t j = 0; j < result.warnings.count; j++)
      bytes_append_format(&text, "\n%s", result.warnings.all[j]);
    const char *verdict = is_refused ? "refused" : verdict_name(result.verdict),
               *all = (const char *)text.data;
    cr_expect(strcmp(verdict, cases[i].verdict) == 0 && strstr(all, cases[i].words), "case %zu: %s, %s", i,
              verdict, all);
    bytes_free(&text);
    check_result_free(&result);
    history_free(history);
  }
}

Test(recorded, sets) {
  static const struct recorded_case cases[] = {
      {NULL, BROADCAST(1) READ(1, "[]") FINAL(1, "ok", "[1]"), "valid", "0 lost, 1 stale"},
      {NULL, BROADCAST(1) READ(1, "[]") READ(1, "[1]"), "invalid", "stale read",
       .level = CONSISTENCY_LINEARIZABLE},
      {NULL, BROADCAST(1) FINAL(1, "ok", "[]") FINAL(2, "ok", "[1]"), "invalid",
       "divergence: the final read (index 2) lacks 1"},
      {NULL, BROADCAST(1) FINAL(1, "info", "nil") FINAL(2, "ok", "[1]"), "valid",
       "1 final read did not succeed"},
      {NULL, BROADCAST(1) READ(1, "[1]") FINAL(1, "fail", "nil"), "vacuous", "no final read succeeded"},
      {NULL, BROADCAST(1) READ(1, "[1 1]"), "valid", "duplicate message"},
      {"g-set", ADD(1) READ(1, "[1 1]"), "invalid", "duplicate write"},
      {"g-set", ADD(1) READ(1, "[1]") ADD(2) CALL(1, "read", "nil", "fail", "nil", ""), "vacuous",
       "no final read succeeded"},
      {"g-set", ADD(1), "vacuous", "no read succeeded"},
      {"g-set", ADD(1) READ(1, "#{1}") ADD(2), "valid", "convergence was not checked"},
      {"g-set", ADD(1) ADD("1") ADD(20) ADD([2]) READ(1, "[2e1 1.0 \"1\" [2]]"), "valid",
       "Of 4 elements: 0 lost"},
      {"g-set", WRITE("add", "1", "fail") READ(1, "[1]"), "invalid", "dirty read"},
      {"g-set", ADD(1) WRITE("remove", "1", "ok") READ(1, "[]"), "refused",
       "index 2: the level eventual needs"},
      {"g-set", ADD([7 1]) ADD([8 1]) CALL(1, "read", "[7 nil]", "ok", "[7 #{1}]", ""), "valid",
       "1 key had writes"},
      {"set-full", ADD(1) READ(1, "[]") READ(1, "[1]"), "invalid",
       "Only staleness fails it: it passes with --consistency eventual"},
      {"set-full", ADD(1) READ(1, "[1]") READ(1, "[]"), "invalid",
       "not eventually consistent. Of 1 element: 1 lost"},
      {NULL, WRITE("write", "1", "ok"), "refused", "needs the model set or counter",
       .level = CONSISTENCY_EVENTUAL},
  };
  expect_cases(cases, ARRAY_SIZE(cases));
}

Test(recorded, final_reads_without_marks) {
  static const struct recorded_case cases[] = {
      {"g-set", ADD_AT(10, 1) READ_AT(90, 1, "[0]") READ_AT(200, 1, "[1]") READ_AT(210, 2, "[0 1]"),
       "invalid", "there from the start", "[0]"},
      {"g-set", ADD_AT(10, 1) READ_AT(30, 1, "[]") READ_AT(9000, 2, "[1]"), "valid", "longest delay 20 ms"},
      {"g-set", ADD_AT(10, 1) READ_AT(7000, 1, "[]") READ_AT(9000, 2, "[1]"), "invalid", "divergence"},
      {"g-set",
       ADD_AT(10, 1) READ_AT(900, 1, "[]") ADD_AT(2000, 2) READ_AT(2010, 1, "[1]") READ_AT(2020, 2, "[1 2]"),
       "valid", "1 not confirmed"},
      {"g-set",
       ADD_AT(10, 1) READ_AT(900, 1, "[]") ADD_AT(2000, 2) READ_AT(2010, 1, "[2]") READ_AT(2020, 2, "[1 2]"),
       "invalid", "divergence"},
      {"g-set",
       ADD(1) CALL(1, "read", "nil", "ok", "[]", " :node \"n1\"")
           CALL(2, "read", "nil", "ok", "[1]", " :node \"n1\""),
       "valid", "1 final read"},
  };
  expect_cases(cases, ARRAY_SIZE(cases));
}

Test(recorded, counters) {
  static const struct recorded_case cases[] = {
      {"pn-counter", ADD(3) ADD(-1) READ(1, "0") FINAL(1, "ok", "2"), "valid", "The others may lag"},
      {"g-counter", ADD(3) READ(1, "9") FINAL(1, "ok", "3"), "invalid", "no delay explains"},
      {"g-counter", ADD(3) FINAL(1, "ok", "0"), "invalid", "lost write"},
      {"g-counter", ADD(3) FINAL(1, "ok", "0") FINAL(2, "ok", "3"), "invalid", "divergence"},
      {"g-counter", ADD(3) MAYBE(2) FINAL(1, "ok", "4"), "invalid", "no choice among the others"},
      {"g-counter", ADD(3) MAYBE(2) FINAL(1, "ok", "3") FINAL(2, "ok", "5"), "valid",
       "the final reads differ"},
      {"g-counter", ADD(3) MAYBE(2) FINAL(1, "ok", "5") FINAL(2, "ok", "3"), "invalid",
       "(index 4) returned 5"},
      {"g-counter", ADD(3) MAYBE(2) READ(2, "5") FINAL(1, "ok", "3") FINAL(2, "ok", "5"), "invalid",
       "divergence"},
      {"g-counter", ADD(3) MAYBE(2) READ(2, "5") FINAL(2, "ok", "3"), "invalid", "no late add explains"},
      {"g-counter", ADD(3) FINAL(1, "info", "nil"), "vacuous", "no read succeeded"},
      {"g-counter", ADD(3) READ(1, "3") ADD(1), "vacuous", "--consistency bounds"},
      {NULL, ADD(3) MAYBE(2) READ(1, "4"), "invalid", "bounds hold: it passes with --consistency bounds"},
      {NULL, ADD(3) READ(1, "0") READ(1, "3"), "invalid", "passes with --consistency eventual",
       .level = CONSISTENCY_BOUNDS},
  };
  expect_cases(cases, ARRAY_SIZE(cases));
}

Test(recorded, too_many_sums_are_unknown) {
  struct bytes lines = {0};
  for (int i = 1; i < 50; i++)
    bytes_append_format(&lines, CALL(0, "add", "%lld", "info", "nil", ""), 1LL << i);
  bytes_append_format(&lines, READ(1, "7"));
  expect_cases(&(struct recorded_case){"g-counter", (const char *)lines.data, "unknown", "too many"}, 1);
  bytes_free(&lines);
}

Test(recorded, banks) {
  static const struct recorded_case cases[] = {
      {NULL, READ(1, "{0 5}") TRANSFER READ(1, "{1 2.0, 0 3}"), "valid",
       "total 5, which is the sum of the first read"},
      {NULL, READ(1, "[5 0]") TRANSFER READ(1, "[3 2]") READ(1, "[5 2]") READ(1, "[5 3]"), "invalid",
       "read (index 6) has a total of 7 instead of 5 when it completes at index 7; the last good one before it is read (index 4)"},
      {NULL, TRANSFER READ(1, "{0 3, 1 2}"), "invalid", "5 instead of 100", "100"},
      {NULL, TRANSFER READ(1, "{0 3, :x 2}"), "invalid", "unknown account \"x\"", "{\"0\":5,\"1\":0}"},
      {NULL, TRANSFER READ(1, "{0 -1, 1 6}"), "invalid", "pass --consistency totals"},
      {NULL, READ(1, "nil") TRANSFER READ(1, "{0 5}"), "invalid", "total of 0 instead of 5"},
      {NULL, READ(1, "{0 5}") TRANSFER READ(1, "{0 5}"), "valid", "no transfer was observed"},
      {NULL,
       CALL(0, "transfer", "{:from 0 :to 1 :amount 9}", "fail", "[:negative 0 -4]", "") READ(1, "{0 5}"),
       "valid", "says little"},
      {NULL, TRANSFER READ(1, "{}"), "vacuous", "no read has any account"},
      {NULL, TRANSFER, "vacuous", "no read succeeded", "100"},
      {NULL, TRANSFER READ(1, "{0 0.5}"), "refused", "index 2: the \"value\" that a read of a bank"},
      {NULL, TRANSFER READ(1, "{0 5}"), "refused", "initial value of a bank", "\"five\""},
      {"bank", READ(1, "{0 5}"), "refused", "balances or totals", .level = CONSISTENCY_LINEARIZABLE},
  };
  expect_cases(cases, ARRAY_SIZE(cases));
}

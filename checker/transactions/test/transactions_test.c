/* Tests the names of the anomalies of transactions, the files that are read, and the errors. */
#include <criterion/criterion.h>

#include "checker/test/checked.h"
#include "checker/verify/verify.h"
#include "histories/test/parsed.h"

#define EVENT(process, type, steps) "{:process " #process " :type :" type " :f :txn :value [" steps "]}\n"
#define BEGIN(process, steps) EVENT(process, "invoke", steps)
#define END(process, steps) EVENT(process, "ok", steps)
#define OK(process, steps) BEGIN(process, steps) END(process, steps)
#define FAIL(process, steps) BEGIN(process, steps) EVENT(process, "fail", steps)
#define INFO(process, steps) BEGIN(process, steps) EVENT(process, "info", steps)
#define KILL "{:process :nemesis :type :info :f :kill}\n"
#define A(key, element) "[:append " #key " " #element "]"
#define W(key, value) "[:w " #key " " #value "]"
#define V(key, value) "[:r " #key " " #value "]"
#define R(key, elements) "[:r " #key " [" #elements "]]"

static struct history *at_level(const char *text, const char *level) {
  struct history *history = parsed(text);
  if (level)
    cr_assert_eq(consistency_parse("", text_of(level), &history->conventions.consistency, NULL), 0);
  return history;
}

static const struct check_options thorough = {.minimise = true, .weaker_budget_ns = 60 * NS_PER_S};

Test(transactions, anomalies_have_their_names) {
  static const struct {
    const char *title, *levels, *lines, *words;
    size_t count;
  } cases[] = {
      {"dirty read (G1a)", "nnnnnnnnn", FAIL(1, A(x, 1)) OK(2, R(x, 1)), "but T1, which appended it, failed",
       2},
      {"intermediate read (G1b)", "nnnnnnnnn", OK(1, A(1, 1) A(1, 2)) OK(2, R(1, 1)),
       "ends with 1, which is not", 2},
      {"read of a value that was never written (garbage-read)", "nnnnnnnnn", OK(1, A(2, 7)) OK(2, R(1, 7)),
       "key 1 and saw 7", 1},
      {"duplicate write (duplicate-elements)", "nnnnnnnnn", OK(1, A(1, 1)) OK(2, R(1, 1 1)), "1 twice", 2},
      {"own append unseen (internal)", "nnnnnnnnn", OK(1, A(1, 1) R(1, )), "did not see 1", 1},
      {"read of a future write (future-read)", "nnnnnnnnn", OK(1, R(1, 1) A(1, 1)), "only afterwards", 1},
      {"appends out of order", "nnnnnnnnn", OK(1, A(1, 1) A(1, 2)) OK(2, R(1, 2 1)), "no 1 before 2", 2},
      {"dirty write (G0)", "nnnnnnnnn", OK(1, A(1, 1) A(1, 2)) OK(2, A(1, 3)) OK(3, R(1, 1 3 2)),
       "3, which T2 appended, directly after 1", 3},
      {"dirty write (G0)", "nnnnnnnnn",
       OK(1, A(1, 1) A(2, 1)) OK(2, A(1, 2) A(2, 2)) OK(3, R(1, 1 2) R(2, 2 1)),
       "\nT2 precedes T1 because T1 appended 1 to key 2 after T2 appended 2: T3 saw them in that order.\n",
       3},
      {"diverging lists (incompatible-order)", "nnnnnnnnn", OK(1, A(1, 1) R(1, 1)) OK(2, A(1, 2) R(1, 2)),
       "2 where T1 saw 1", 2},
      {"circular information flow (G1c)", "nnnnnnnnn", OK(1, A(1, 1) R(2, 1)) OK(2, A(2, 1) R(1, 1)),
       "saw 1, which T2 appended", 2},
      {"lost update (G-single)", "yyynnnnnn", OK(1, R(1, ) A(1, 1)) OK(2, R(1, ) A(1, 2)),
       "both appended to key 1", 2},
      {"write conflict (G-single)", "yyynnnnnn", OK(1, R(1, ) A(2, 1) A(3, 1)) OK(2, R(2, ) A(1, 1) A(3, 2)),
       "both appended to key 3", 2},
      {"fractured read (G-single)", "yyynnnnnn", OK(1, A(1, 1) A(2, 1)) OK(2, R(1, 1) R(2, )),
       "key 2 and did not see 1, which T1 appended", 2},
      {"non-repeatable read (G-single)", "yyynnnnnn", OK(1, A(1, 1)) OK(2, R(1, ) R(1, 1)),
       "key 1 and saw 1, which T1 appended", 2},
      {"long fork (G-nonadjacent)", "yyynnnnnn",
       OK(1, A(1, 1)) OK(2, A(2, 1)) OK(3, R(1, 1) R(2, )) OK(4, R(1, ) R(2, 1)), "T4 precedes T1", 4},
      {"long fork (G-nonadjacent)", "yyynnnnnn",
       OK(1, A(x, 1)) OK(2, R(x, ) A(y, 1)) OK(3, R(x, 1) R(y, )) OK(4, A(y, 2) R(x, )) OK(5, R(y, 1 2)),
       "T5 saw them", 5},
      {"anti-dependency cycle (G-nonadjacent)", "yynnnnnnn",
       OK(1, R(a, ) A(d, 2)) OK(2, A(a, 1) A(b, 1)) OK(3, A(b, 2) R(c, )) OK(4, A(c, 1) A(d, 1))
           OK(5, R(b, 1 2) R(d, 1 2)),
       "T1 -> T2 -> T3 -> T4 -> T1", 5},
      {"lost append (incompatible-order)", "nnnnnnnnn",
       INFO(9, A(1, 9)) OK(1, A(1, 1)) OK(1, R(1, 9 1)) KILL OK(2, A(1, 2) R(1, 2)),
       "saw 2 but not 1, which T2 had seen before; T1 appended it and was ack", 3},
      {"dirty read (incompatible-order)", "nnnnnnnnn",
       INFO(9, A(1, 1)) OK(1, R(1, 1)) KILL OK(2, A(1, 2) R(1, 2)), "unknown outcome", 3},
      {"diverging lists (incompatible-order)", "nnnnnnnnn",
       OK(1, A(1, 1) R(1, 1)) KILL OK(2, A(1, 2) R(1, 2)) OK(1, R(1, 1)), "only grow", 2},
      {"diverging lists (incompatible-order)", "nnnnnnnnn",
       OK(1, A(1, 1) R(1, 1)) KILL OK(2, A(1, 2) R(1, 2 1)), "only grow", 2},
      {"write skew (G2-item)", "yyyyynnnn",
       OK(1, R(1, ) A(2, 1)) OK(3, A(5, 1)) OK(2, R(5, 1) R(2, ) A(1, 1)),
       "T1 read key 1 and did not see 1, which T2 appended", 2},
      {"stale read (G-single-realtime)", "yyyyynyyn", OK(1, A(1, 1)) OK(2, R(1, )),
       "T1 completed before T2 began", 2},
      {"read-your-writes violation (G-single-process)", "yyyynnynn",
       OK(1, A(1, 1)) FAIL(1, A(2, 1)) OK(1, R(1, )), "one process ran", 2},
      {"non-monotonic read (G-single-realtime)", "yyyyynyyn", INFO(1, A(1, 1)) OK(2, R(1, 1)) OK(3, R(1, )),
       "T3 precedes T1", 3},
      {"lost append (G0-realtime)", "yynyynyyn", OK(1, A(1, 1)) OK(2, A(1, 2)) OK(3, R(1, 2)), "but not 1",
       3},
      {"dirty read (G1a)", "yyynnnnnnnnn", FAIL(1, W(x, 1)) OK(2, V(x, 1)), "but T1, which wrote it, failed",
       2},
      {"intermediate read (G1b)", "yyynnnnnnnnn", OK(1, W(x, 1) W(x, 2)) OK(2, V(x, 1)),
       "not the last write of T1", 2},
      {"read of a value that was never written (garbage-read)", "nnnnnnnnnnnn", OK(1, V(x, 0) W(y, 0)),
       "--initial", 1},
      {"own write unseen (internal)", "nnnnnnnnnnnn", OK(1, W(x, 1)) OK(2, W(x, 2) V(x, 1)),
       "had just written 2", 2},
      {"read of a future write (future-read)", "nnnnnnnnnnnn", OK(1, V(x, 1) W(x, 1)), "only afterwards", 1},
      {"circular information flow (G1c)", "yyynnnnnnnnn", OK(1, W(x, 1) V(y, 1)) OK(2, W(y, 1) V(x, 1)),
       "which T2 wrote", 2},
      {"lost update (G-single)", "yyynnnnnn", OK(1, W(x, 1)) OK(1, V(x, 1) W(x, 2)) OK(2, V(x, 1) W(x, 3)),
       "which T3 read and replaced with 3", 3},
      {"non-repeatable read (G-single)", "yyynnnnnn", OK(1, W(x, 1)) OK(2, W(x, 2)) OK(3, V(x, 1) V(x, 2)),
       "If instead 2 was written to key \"x\" before 1", 3},
      {"fractured read (G-single)", "yyynnnnnn",
       OK(1, W(x, 1) W(y, 1)) OK(2, W(x, 2) W(y, 2)) OK(3, V(x, 1) V(y, 2)), "\n  If also ", 3},
      {"long fork (G-nonadjacent)", "yyynnnnnn",
       OK(1, W(x, 1)) OK(2, W(y, 1)) OK(3, V(x, 1) V(y, nil)) OK(4, V(x, nil) V(y, 1)),
       "saw null, not the newer 1", 4},
      {"write skew (G2-item)", "yyyyynnnn",
       OK(1, V(x, nil) W(x, 1)) OK(2, W(x, 2) V(y, nil)) OK(3, V(x, 1) W(y, 1)),
       "T1 wrote 1 to key \"x\" after T2 wrote 2", 3},
      {"stale read (G-single-realtime)", "yyyyynyyn", OK(1, W(x, 1)) OK(2, W(x, 2)) OK(3, V(x, 1)),
       "T1 completed before T2 began", 3},
      {NULL, "yyyyyyyyyyyy", INFO(1, W(x, 1)) OK(2, W(x, [2])) OK(3, V(x, [2.0])) OK(3, V(x, 1))},
      {NULL, "yyyyyyyyy", OK(1, "[:append #{2 1} #{3}] [:r #{1 2} [#{3}]]")},
      {NULL, "yyyyyyyyy", INFO(1, "[:r 1 #{7}]" A(1, 1))},
      {NULL, "yyyyyyyyy", INFO(1, A(1, 1)) OK(1, R(1, )) OK(2, R(1, 1))},
      {NULL, "yyyyyyyyy",
       OK(1, A("k", "a]") A(1e1, 1.0)) OK(2, R("\u006b", "a]") R(10, 1) R("10", )) OK(2, "")},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].lines);
    struct check_result result = checked(history, thorough);
    char levels[TRANSACTION_LEVELS + 1] = "";
    for (int rank = 0; rank < TRANSACTION_LEVELS; rank++)
      levels[rank] = "?yn"[result.levels[rank]];
    /* Nine letters leave out read uncommitted. */
    cr_expect_str_eq(levels + sizeof levels - 1 - strlen(cases[i].levels), cases[i].levels, "case %zu: %s", i,
                     levels);
    if (cases[i].title) {
      const struct anomaly_title title = anomaly_title(result.anomaly, result.phenomenon);
      cr_expect_str_eq(title.text, cases[i].title, "case %zu: %s", i, title.text);
      cr_expect(strstr(result.explanation, cases[i].words), "case %zu: %s", i, result.explanation);
      cr_expect_eq(result.counterexample->count, cases[i].count, "case %zu", i);
    }
    check_result_free(&result);
    history_free(history);
  }
}

Test(transactions, the_strongest_levels_are_reported) {
  struct history *history = at_level(OK(1, A(1, 1)) OK(2, R(1, )), "snapshot-isolation");
  struct check_result result = checked(history, thorough);
  cr_assert_eq(result.verdict, VERDICT_VALID);
  cr_assert_str_eq(result.weaker.findings,
                   "The strongest levels that hold are strong-session-serializable, strong-read-committed. "
                   "That describes this history, not what the system guarantees.");
  check_result_free(&result);
  history_free(history);
}

Test(transactions, a_search_without_time_is_unknown) {
  struct history *history = at_level(OK(1, R(1, ) A(1, 1)) OK(2, R(1, ) A(1, 2)), "snapshot-isolation");
  struct check_result result = checked(history, (struct check_options){.time_budget_ns = 1});
  cr_assert(result.verdict == VERDICT_UNKNOWN && strstr(result.explanation, "--time-budget"));
  check_result_free(&result);
  history_free(history);
}

Test(transactions, a_search_on_registers_without_time_or_memory_is_unknown) {
  struct history *history = parsed(OK(1, W(x, 1)) OK(2, W(x, 2)) OK(3, V(x, 1)));
  struct check_result late = checked(history, (struct check_options){.time_budget_ns = 1});
  struct check_result full = checked(history, (struct check_options){.memory_budget = late.peak_bytes});
  cr_expect(late.verdict == VERDICT_UNKNOWN && full.verdict == VERDICT_UNKNOWN);
  cr_expect(strstr(full.explanation, "ordering the writes"));
  check_result_free(&late);
  check_result_free(&full);
  history_free(history);
}

Test(transactions, read_uncommitted_forbids_cycles_of_writes) {
  struct history *history =
      at_level(OK(1, W(y, 1) V(x, 2) W(x, 1)) OK(2, W(x, 2) V(y, 1) W(y, 2)), "read-uncommitted");
  struct check_result result = checked(history, thorough);
  cr_assert_eq(result.verdict, VERDICT_INVALID);
  cr_expect_str_eq(result.anomaly, "dirty write");
  check_result_free(&result);
  history_free(history);
}

Test(transactions, a_counterexample_keeps_the_initial_value) {
  struct history *history = parsed(OK(1, V(x, 0) W(x, 1)) OK(2, V(x, 0) W(x, 2)));
  struct check_result result = checked(history, (struct check_options){.initial = "0"}),
                      again = checked(result.counterexample, thorough);
  cr_expect_str_eq(again.anomaly, "lost update");
  check_result_free(&again);
  struct error error;
  cr_expect_eq(check_history(history, &(struct check_options){.initial = "1"}, &again, &error),
               ERR_BAD_INPUT);
  cr_expect(strstr(error.message, "index 0: the initial value 1 is written"));
  check_result_free(&result);
  history_free(history);
}

Test(transactions, long_fork_allows_a_stale_read_with_a_warning) {
  struct history *history = parsed(OK(1, W(x, 1)) OK(2, V(x, nil)));
  history->model = text_of("long-fork");
  struct check_result result = checked(history, thorough);
  cr_assert_eq(result.verdict, VERDICT_VALID);
  cr_expect_eq(consistency_isolation(result.consistency), ISOLATION_SNAPSHOT);
  cr_expect_eq(result.warnings.count, 2);
  check_result_free(&result);
  history_free(history);
}

Test(transactions, the_memory_budget_counts_steps) {
  struct history *few = parsed(OK(1, A(1, 1))), *many = parsed(OK(1, A(1, 1) A(1, 2) A(1, 3)));
  struct check_result small = checked(few, thorough);
  struct check_result large = checked(many, (struct check_options){.memory_budget = small.peak_bytes});
  cr_expect(small.verdict == VERDICT_VALID && large.verdict == VERDICT_UNKNOWN);
  check_result_free(&small);
  check_result_free(&large);
  history_free(few);
  history_free(many);
}

Test(transactions, files_without_members_get_the_levels_that_they_allow) {
  static const struct {
    const char *lines, *level;
    enum verdict verdict;
  } cases[] = {
      {"{:type :invoke :value [[:append 1 1]]} {:type :ok :value [[:append 1 1]]}"
       "{:type :invoke :value [[:r 1 nil]]} {:type :ok :value [[:r 1 nil]]}",
       "strict-serializable", VERDICT_INVALID},
      {END(1, A(1, 1)) END(2, R(1, )) EVENT(3, "info", A(1, 2)), "strong-session-serializable",
       VERDICT_VALID},
      {"{:type :invoke :value []} {:type :ok :value []} {:type :invoke :value [[:append 1 1]]} {:type :info :error :timeout}"
       "{:type :invoke :value [[:r 1 nil]]} {:type :ok :value [[:r 1 [1]]]}",
       "strict-serializable", VERDICT_VALID},
      {END(1, "") END(1, A(1, 1)) "{:process 1 :type :fail :value []}", "strong-session-serializable",
       VERDICT_VALID},
      {"{:process 1 :type :invoke :f :txn}" END(1, R(1, 1)), "strict-serializable", VERDICT_INVALID},
      {END(1, A(1, 1)) END(1, R(1, )), "strong-session-serializable", VERDICT_INVALID},
      {"{\"type\":\"ok\",\"value\":[[\"append\",1,1]]}\n{\"type\":\"ok\",\"value\":[[\"r\",1,[]]]}\n",
       "serializable", VERDICT_VALID},
      {"[{\"type\":\"fail\",\"value\":[[\"append\",1,1]]},{\"type\":\"ok\",\"value\":[[\"r\",1,[1]]]}]",
       "serializable", VERDICT_INVALID},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].lines);
    struct check_result result = checked(history, thorough);
    cr_expect_eq(result.verdict, cases[i].verdict, "case %zu", i);
    cr_expect(strcmp(consistency_name(result.consistency).text, cases[i].level) == 0, "case %zu", i);
    check_result_free(&result);
    history_free(history);
  }
  static const char *const refused[][2] = {
      {END(1, A(1, 1)) OK(2, R(1, )), "before this invocation have none"},
      {OK(2, R(1, )) END(1, A(1, 1)), "has not invoked"},
      {"{:type :invoke :value [[:append 1 1]]} {:type :invoke :value [[:append 1 2]]}",
       "followed by its completion"},
      {"{:type :ok :value [[:append 1 1]]} {:type :okay :f :txn :value [[:r 1 [9]]]}", "unknown type"},
      {"{:type :ok :value [[:append 1 1]]} {:value [[:append 1 2]]}", "is missing"},
      {"{\"type\":\"ok\",\"value\":[[\"r\",1,[]]]}\n{\"type\":\"committed\",\"value\":[[\"append\",1,1]]}\n",
       "unknown type"},
      {OK(1, A(1, 1)) "{:process 2 :type :info :value [[:append 1 2]]}", "has not invoked"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(refused); i++)
    assert_refused_as(refused[i][0], strlen(refused[i][0]), refused[i][1]);
}

Test(transactions, what_cannot_be_checked_is_refused) {
  static const struct {
    const char *lines, *level, *message;
  } cases[] = {
      {OK(1, A(x, 1)) FAIL(2, A(x, 1.0)), NULL,
       "index 2: the element 1.0 is appended to key \"x\" again, as in index 0"},
      {OK(1, A(1, 1) A(1, 1)), NULL, "must be unique"},
      {OK(1, A(1, nil)), NULL, "other than null"},
      {OK(1, "[:w 1 1]") OK(1, A(1, 1)), NULL, "index 2: the model rw-register has no step \"append\""},
      {OK(1, W(x, 1)) FAIL(2, W(x, 1.0)), NULL,
       "index 2: the value 1.0 is written to key \"x\" again, as in index 0"},
      {OK(1, W(x, 1) W(x, 1)), "read-uncommitted", "must be unique"},
      {OK(1, W(x, nil)), NULL, "other than null"},
      {BEGIN(1, W(x, 1)) END(1, A(x, 1)), NULL, "differ"},
      {OK(1, A(1, 1)) OK(1, "[:w 1 1]"), NULL, "index 2: the model list-append has no step \"w\""},
      {OK(1, A(1, 1)) OK(1, "[:r 1 1]"), NULL, "must return a list"},
      {OK(1, A(1, 1)) OK(1, "[:r 1 [] 1]"), NULL, "each step"},
      {OK(1, A(1, 2) A(1, 1)) BEGIN(1, R(1, )) END(1, "[:r 1 #{2 1}]"), NULL, "line 4: a set has no order"},
      {"[0 :ok :txn [[:append 1 1] (:read [1] #{1})]]", NULL, "line 1: a set has no order"},
      {"INFO {:a [:r 1 #{}]}\nINFO " END(1, A(1, 1)) "INFO " END(1, "[:r 1 #{1}]"), NULL,
       "line 3: a set has no order"},
      {"0\t:ok\t:txn\t[[:append 1 1]]\n0\t:ok\t:txn\t[[:r 1 #{1}]]\n", NULL, "line 2: a set has no order"},
      {"process,type,f,value\n0,ok,txn,[[:append 1 1] [:r 1 #{1}]]\n", NULL, "line 2: a set has no order"},
      {"{:type :ok :value #{[:append 1 2] [:append 1 1]}}", NULL, "line 1: a set has no order"},
      {OK(1, A(1, 1)) OK(1, "7"), NULL, "each step"},
      {BEGIN(1, A(1, 1)) END(1, A(1, 2)), NULL, "differ"},
      {BEGIN(1, A(1, 1) R(1, )) END(1, A(1, 1)), NULL, "differ"},
      {BEGIN(1, A(1, 1) R(1, )) "{:process 1 :type :ok}", NULL, "has no \"value\""},
      {OK(1, A(1, 1)) "{:process 1 :type :invoke :f :init}", NULL, "--function init="},
      {END(1, ":append 1 1"), NULL, "each step"},
      {"{\"history\":1,\"model\":\"register\"}\n{\"process\":1,\"type\":\"ok\",\"f\":\"write\",\"value\":[[\"r\",1]]}\n",
       NULL, "no invocations"},
      {OK(1, A(1, 1)), "sequential", "not defined for transactions"},
      {END(1, A(1, 1)), "strong-snapshot-isolation", "needs invocations"},
      {"{:type :ok :value [[:append 1 1]]}", "strong-session-serializable", "needs processes"},
      {"{:process 1 :type :invoke :f :write :value 1}", "serializable", "needs transactions"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = at_level(cases[i].lines, cases[i].level);
    struct check_result result;
    struct error error = {0};
    cr_expect_eq(check_history(history, &thorough, &result, &error), ERR_BAD_INPUT, "case %zu", i);
    cr_expect(strstr(error.message, cases[i].message), "case %zu: %s", i, error.message);
    history_free(history);
  }
}

Test(transactions, the_verifier_refuses_wrong_certificates) {
  static const char skew[] = OK(1, R(1, ) A(2, 1)) OK(2, R(2, ) A(1, 1)),
                    blind[] = OK(1, A(1, 1)) OK(1, A(1, 2));
  static const struct {
    const char *lines, *level, *certificate, *message;
  } cases[] = {
      {skew, "snapshot-isolation", "2+\n0\n2\n", NULL},
      {skew, "strong-snapshot-isolation", "2+\n0\n2\n", "completed before"},
      {skew, "serializable", "2+\n0\n2\n", "only snapshot isolation"},
      {skew, "serializable", "0\n2\n", "cannot read that from key 2"},
      {skew, "read-committed", "0\n2\n", NULL},
      {skew, "snapshot-isolation", "2+\n0\n", "is missing"},
      {skew, "snapshot-isolation", "2+\n0\n2+\n2\n", "only once"},
      {blind, "snapshot-isolation", "2+\n0\n2\n", "after its snapshot"},
      {blind, "strong-session-serializable", "2\n0\n", "completed before"},
      {FAIL(1, A(1, 1)) OK(2, R(1, 1)), "read-committed", "0\n2\n", "cannot read"},
      {FAIL(1, A(1, 1)) OK(2, R(1, 1)), "read-uncommitted", "2\n", NULL},
      {OK(1, R(1, 2)) OK(2, A(1, 1)) OK(3, A(1, 2)), "read-uncommitted", "0\n2\n4\n", "another element"},
      {OK(1, W(x, 1)) OK(2, W(x, 2)) OK(3, V(x, 1)), "serializable", "0\n2\n4\n", "cannot read"},
      {OK(1, W(x, 1)) OK(2, W(x, 2)) OK(3, V(x, 1)), "serializable", "2\n0\n4\n", NULL},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = at_level(cases[i].lines, cases[i].level);
    struct verification found;
    cr_assert_eq(verify_certificate(history, "c", text_of(cases[i].certificate), &found, NULL), 0);
    cr_expect(cases[i].message ? !found.accepted && strstr(found.message, cases[i].message) : found.accepted,
              "case %zu: %s", i, found.message);
    history_free(history);
  }
}

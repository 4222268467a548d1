/* Compares the names, counts and sentences of transactions with the flaws that caused them. */
#include <criterion/criterion.h>

#include "checker/anomaly/survey.h"
#include "checker/test/checked.h"
#include "checker/transactions/test/database.h"
#include "histories/test/parsed.h"

static const struct check_options all = {
    .minimise = true, .surveys = true, .weaker_budget_ns = 60 * NS_PER_S};

struct flawed {
  struct database database;
  const char *level;
  const char *first;    /* The name that most histories must get */
  const char *possible; /* What can really happen with this flaw */
  const char *findings; /* Words of the sentence on the levels, for the name `first` */
};

static bool expect_truth(const struct flawed *flawed, uint64_t seed) {
  struct database database = flawed->database;
  database.transactions = 300;
  database.keys = 4;
  database.most_appends = 24;
  database.reads = 0.5;
  struct history *history = database_run(&database, seed);
  cr_assert_eq(consistency_parse("", text_of(flawed->level), &history->conventions.consistency, NULL), 0);
  struct check_result result = checked(history, all);
  for (uint32_t i = 0; i < result.survey.count; i++) {
    const struct anomaly_kind *kind = &result.survey.kinds[i];
    struct check_result alone = checked(kind->counterexample, (struct check_options){0});
    cr_expect(strstr(flawed->possible, kind->anomaly), "%s, seed %d: false name %s: %s", flawed->first,
              (int)seed, kind->anomaly, kind->explanation);
    cr_expect_eq(alone.verdict, VERDICT_INVALID, "%s", kind->explanation);
    check_result_free(&alone);
  }
  const bool is_named = result.anomaly && strcmp(result.anomaly, flawed->first) == 0;
  cr_expect(!is_named || strstr(result.weaker.findings, flawed->findings), "%s: %s", flawed->first,
            result.weaker.findings);
  check_result_free(&result);
  history_free(history);
  return is_named;
}

Test(names, a_database_with_one_flaw_gets_no_false_name_or_level) {
  static const struct flawed cases[] = {
      {{.clients = 6, .most_steps = 4},
       "strict-serializable",
       "write skew",
       "write skew",
       "holds is strong-snapshot-isolation."},
      {{.clients = 6, .most_steps = 1, .old_snapshot = 0.3},
       "strict-serializable",
       "read-your-writes violation",
       "stale read|non-monotonic read|read-your-writes violation",
       "hold are serializable, strong-read-committed."},
      {{.clients = 6, .most_steps = 2, .no_abort = 1},
       "snapshot-isolation",
       "diverging lists",
       "diverging lists|lost update|read skew|long fork|anti-dependency cycle|write conflict",
       "No level holds"},
      {{.clients = 3, .most_steps = 1, .dropped = 0.05},
       "strict-serializable",
       "lost append",
       "lost append|stale read|read-your-writes violation",
       "no other level"},
      {{.clients = 1, .most_steps = 1, .rollback = 0.03},
       "read-committed",
       "lost append",
       "lost append",
       "No level holds"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    unsigned named = 0;
    for (uint64_t seed = 0; seed < 40; seed++)
      named += expect_truth(&cases[i], seed);
    cr_expect_gt(named, 20, "case %zu: %u", i, named);
  }
}

/* The transactions of one anomaly, which all overlap. X and Y stand for keys. */
static const struct {
  const char *anomaly, *phenomenon, *transactions[5];
} planted[] = {
    {"dirty write",
     "G0",
     {"[:append X 1] [:append Y 1]", "[:append X 2] [:append Y 2]", "[:r X [1 2]] [:r Y [2 1]]"}},
    {"circular information flow", "G1c", {"[:append X 1] [:r Y [1]]", "[:append Y 1] [:r X [1]]"}},
    {"lost update",
     "G-single",
     {"[:append X 1]", "[:append X 2]", "[:r X []] [:append X 3]", "[:r X [1 2 3]]"}},
    {"lost update", "G-single", {"[:r X []] [:append X 1]", "[:r X []] [:append X 2]"}},
    {"non-repeatable read",
     "G-single",
     {"[:append X 1]", "[:append X 2]", "[:r X []] [:r X []] [:r X [1 2]]"}},
    {"fractured read", "G-single", {"[:append X 1] [:append Y 1]", "[:r X [1]] [:r Y []]"}},
    {"read skew", "G-single", {"[:append X 1]", "[:r X [1]] [:append Y 1]", "[:r X []] [:r Y [1]]"}},
    {"long fork",
     "G-nonadjacent",
     {"[:append X 1]", "[:append Y 1]", "[:r X [1]] [:r Y []]", "[:r X []] [:r Y [1]]"}},
    {"write skew", "G2-item", {"[:r X []] [:append Y 1]", "[:r Y []] [:append X 1]"}},
};

static void plant(struct bytes *lines, size_t which, unsigned number) {
  for (int is_done = 0; is_done < 2; is_done++)
    for (size_t i = 0; planted[which].transactions[i]; i++) {
      bytes_append_format(lines, "{:process %zu :type :%s :f :txn :value [", i, is_done ? "ok" : "invoke");
      for (const char *at = planted[which].transactions[i]; *at; at++)
        if (*at == 'X' || *at == 'Y')
          bytes_append_format(lines, "%u", 2 * number + (*at == 'Y'));
        else
          bytes_append(lines, at, 1);
      bytes_append_format(lines, "]}\n");
    }
}

Test(names, planted_cycles_are_all_listed_with_their_counts) {
  struct random random;
  random_seed(&random, 1);
  for (unsigned round = 0; round < 200; round++) {
    struct bytes lines = {0};
    size_t chosen[20];
    const unsigned count = 1 + round % ARRAY_SIZE(chosen);
    for (unsigned i = 0; i < count; i++) {
      chosen[i] = random_below(&random, ARRAY_SIZE(planted));
      plant(&lines, chosen[i], i);
    }
    assert(lines.data);
    struct history *history = parsed((const char *)lines.data);
    struct check_result result = checked(history, all);
    for (unsigned i = 0; i < count; i++) {
      struct anomaly_kind *kind =
          survey_find(&result.survey, planted[chosen[i]].anomaly, planted[chosen[i]].phenomenon);
      cr_assert(kind && kind->count > 0, "round %u lacks a %s", round, planted[chosen[i]].anomaly);
      kind->count--;
    }
    for (uint32_t i = 0; i < result.survey.count; i++) {
      const struct anomaly_kind *kind = &result.survey.kinds[i];
      struct check_result alone = checked(kind->counterexample, all);
      cr_assert_eq(kind->count, 0, "round %u has too many of %s", round, kind->anomaly);
      cr_assert_str_eq(alone.anomaly, kind->anomaly);
      check_result_free(&alone);
    }
    check_result_free(&result);
    history_free(history);
    bytes_free(&lines);
  }
}

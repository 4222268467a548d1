/* Tests the tokens of locks: examples of each reading and explanation, and random histories against brute
 * force. */
#include <stdlib.h>

#include "checker/bench/confirmed.h"
#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

/* ---- Examples ---- */

#define EVENT(process, type, f, value) "{:process " #process " :type :" type " :f :" f " :value " #value "}\n"
#define CALL(process, f, input, type, output)                                                                \
  EVENT(process, "invoke", f, input) EVENT(process, type, f, output)
#define GRANT(process, result) CALL(process, "acquire", nil, "ok", result)
#define RELEASE(process, token) CALL(process, "release", token, "ok", token)
#define REFUSED(process, token)                                                                              \
  EVENT(process, "invoke", "release", token) "{:process " #process " :type :fail :f :release :error :held}\n"
#define HOLD(process, token) GRANT(process, token) RELEASE(process, token)
#define BARE_HOLD(process, result) GRANT(process, result) RELEASE(process, nil)
#define HOLD_KEY(key, token) CALL(0, "acquire", [key nil], "ok", [key token]) RELEASE(0, [key token])

Test(tokens, correct_tokens_pass_without_a_warning) {
  static const char *const cases[] = {
      HOLD(0, 41) HOLD(1, 42) HOLD(0, 50),
      HOLD(0, 0) HOLD(1, 5) HOLD(0, 9),
      BARE_HOLD(0, 0) BARE_HOLD(1, 1) BARE_HOLD(0, 2),
      HOLD(0, 9007199254740992) HOLD(1, 9007199254740993) HOLD(0, 18446744073709551617),
      HOLD(0, "9") HOLD(1, "10"),
      HOLD(0, "f3") HOLD(1, "a7") HOLD(0, "c1"),
      HOLD(0, 41) GRANT(0, 42) REFUSED(0, 41) RELEASE(0, 42),
      GRANT(0, 41) GRANT(1, false) RELEASE(0, 41) HOLD(1, 42),
      HOLD_KEY(1, 7) HOLD_KEY(2, 3) HOLD_KEY(1, 8),
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i]);
    struct check_result result = checked(history, (struct check_options){0});
    cr_assert_eq(result.verdict, VERDICT_VALID, "case %zu: %s", i, result.explanation);
    cr_expect_eq(result.warnings.count, 0, "case %zu: %s", i, result.warnings.all[0]);
    cr_expect(is_confirmed(history, NULL, &result, NULL), "case %zu", i);
    check_result_free(&result);
    history_free(history);
  }
}

static void expect_valid(const char *lines, bool is_of_run) {
  struct history *history = parsed(lines);
  history->conventions.is_of_run = is_of_run;
  struct check_result result = checked(history, (struct check_options){0});
  cr_expect_eq(result.verdict, VERDICT_VALID, "%s\n%s", result.explanation, lines);
  check_result_free(&result);
  history_free(history);
}

Test(tokens, other_results_are_no_tokens) {
  static const char *const cases[] = {
      BARE_HOLD(0, true) BARE_HOLD(1, true),
      BARE_HOLD(0, 1) BARE_HOLD(1, 1),
      BARE_HOLD(0, 201) BARE_HOLD(1, 200),
      BARE_HOLD(0, "OK") BARE_HOLD(1, "OK"),
      HOLD(2, 2) HOLD(1, 1) HOLD(2, 2),
      HOLD(0, "alice") HOLD(1, "bob") HOLD(0, "alice"),
      HOLD(0, 7001) HOLD(1, 5002) HOLD(0, 7001) HOLD(1, 5002) HOLD(0, 7001) HOLD(1, 5002),
      CALL(0, "acquire", 9, "ok", 9) RELEASE(0, 9) CALL(0, "acquire", 3, "ok", 3) RELEASE(0, 3),
      GRANT(2, 1) RELEASE(2, 2) GRANT(1, 2) RELEASE(1, 1), /* The releases name their processes. */
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    expect_valid(cases[i], false);
}

Test(tokens, a_run_checks_only_tokens_that_it_passed_back) {
  expect_valid(BARE_HOLD(0, 9) BARE_HOLD(0, 3), true);
  expect_valid(HOLD(0, 1) HOLD(2, 1), true);
  expect_valid(HOLD(0, "granted") HOLD(1, "granted"), true);
}

Test(tokens, a_violation_names_the_tokens) {
  static const struct {
    const char *lines;
    enum anomaly anomaly;
    const char *words;
  } cases[] = {
      {HOLD(0, 41) HOLD(1, 42) HOLD(2, 7), ANOMALY_TOKEN_GOES_BACK,
       "acquire (index 8) returned the token 7, but acquire (index 4) had already returned the greater token 42"},
      {BARE_HOLD(0, 5) BARE_HOLD(1, 6) BARE_HOLD(0, 0), ANOMALY_TOKEN_GOES_BACK, "the token 0"},
      {HOLD(0, 9007199254740993) HOLD(1, 9007199254740992), ANOMALY_TOKEN_GOES_BACK, "9007199254740993"},
      {HOLD(0, 5) HOLD(1, 6) HOLD(2, "None") HOLD(0, 7) HOLD(1, 3), ANOMALY_TOKEN_GOES_BACK, "the token 3"},
      {HOLD(0, "10") HOLD(1, "9"), ANOMALY_TOKEN_GOES_BACK, "the token \"9\""},
      {EVENT(1, "invoke", "acquire", nil) HOLD(0, 42) EVENT(1, "ok", "acquire", 41), ANOMALY_TOKEN_GOES_BACK,
       "the token 41"},
      {HOLD_KEY(1, 7) HOLD_KEY(2, 3) HOLD_KEY(1, 6), ANOMALY_TOKEN_GOES_BACK, "the token 6"},
      {HOLD(0, 42) HOLD(1, 42), ANOMALY_REPEATED_TOKEN, "the same token"},
      {HOLD(0, 1) HOLD(1, 2) HOLD(0, 1) HOLD(1, 2), ANOMALY_REPEATED_TOKEN, "the token 1"},
      {HOLD(0, "f3a7c1d2-0b94-4e58-9c6a-51d8") HOLD(0, "f3a7c1d2-0b94-4e58-9c6a-51d8"),
       ANOMALY_REPEATED_TOKEN, "the same token"},
      {HOLD(0, 42) HOLD(0, 42), ANOMALY_REPEATED_TOKEN, "the same token"},
      {HOLD(0, "f3") HOLD(1, "a7") HOLD(2, "f3"), ANOMALY_REPEATED_TOKEN, "the token \"f3\""},
      {HOLD(0, 41) GRANT(0, 42) RELEASE(0, 41), ANOMALY_OLD_TOKEN_RELEASED,
       "the old token 41 of acquire (index 0)"},
      {HOLD(0, "f3") GRANT(1, "a7") RELEASE(1, "f3"), ANOMALY_OLD_TOKEN_RELEASED, "the newer token \"a7\""},
      {HOLD(0, 41) GRANT(0, 42) REFUSED(0, 42), ANOMALY_LOST_LOCK, "was refused"},
      {HOLD(0, 41) GRANT(0, 42) REFUSED(0, 41) GRANT(1, 43), ANOMALY_TWO_LOCK_HOLDERS, "had held the lock"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].lines);
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    cr_assert_eq(result.verdict, VERDICT_INVALID, "case %zu", i);
    cr_expect_str_eq(result.anomaly ?: "", anomaly_name(cases[i].anomaly), "case %zu: %s", i,
                     result.explanation);
    cr_expect(strstr(result.explanation, cases[i].words), "case %zu: %s", i, result.explanation);
    struct check_result again = checked(result.counterexample, (struct check_options){.minimise = true});
    cr_expect_str_eq(again.anomaly ?: "", anomaly_name(cases[i].anomaly), "case %zu alone", i);
    check_result_free(&again);
    check_result_free(&result);
    history_free(history);
  }
}

/* ---- Random histories ---- */

#define CALLS_MAX 8
#define TOKEN_MAX 40

struct lock_case {
  bool is_mutex, is_ordered;
  int count;
  struct lock_call {
    bool acquires;
    enum outcome outcome;
    int process, token; /* 0 for no token */
    int begin, end;
  } calls[CALLS_MAX];
};

struct plain_lock {
  bool is_held;
  int holder, token;
  uint64_t used;      /* Bit set of the tokens of all grants */
  bool is_unrecorded; /* The acquire did not return `token`. */
};

static bool has_order(const struct lock_case *trial, struct plain_lock lock, unsigned placed);

/* Without a recorded token, a grant may have any that the history shows, or one that it never shows (0). */
static bool has_order_after_grant(const struct lock_case *trial, struct plain_lock lock, unsigned placed,
                                  const struct lock_call *call) {
  uint64_t candidates = call->token != 0 ? UINT64_C(1) << call->token : 1;
  for (int i = 0; i < trial->count && call->token == 0; i++)
    candidates |= UINT64_C(1) << trial->calls[i].token;
  for (int token = 0; token <= TOKEN_MAX; token++) {
    const uint64_t bit = UINT64_C(1) << token;
    const bool is_fresh = token == 0 || (trial->is_ordered ? bit > lock.used : !(lock.used & bit));
    if (candidates & bit && is_fresh &&
        has_order(trial, (struct plain_lock){true, call->process, token, lock.used | bit, call->token == 0},
                  placed))
      return true;
  }
  return false;
}

static bool has_order_after(const struct lock_case *trial, struct plain_lock lock, unsigned placed,
                            const struct lock_call *call) {
  const bool may_release = lock.is_held && (trial->is_mutex || lock.holder == call->process) &&
                           (call->token == 0 || call->token == lock.token);
  const bool succeeds = call->acquires ? !lock.is_held : may_release;
  /* A refusal says nothing about a token that no acquire returned. */
  const bool may_be_other = lock.is_unrecorded && call->token != 0;
  if (call->outcome == OUTCOME_FAIL)
    return (!succeeds || may_be_other) && has_order(trial, lock, placed);
  if (!succeeds)
    return false;
  return call->acquires ? has_order_after_grant(trial, lock, placed, call)
                        : has_order(trial, (struct plain_lock){.used = lock.used}, placed);
}

static bool has_order(const struct lock_case *trial, struct plain_lock lock, unsigned placed) {
  bool is_complete = true;
  for (int i = 0; i < trial->count; i++) {
    const struct lock_call *call = &trial->calls[i];
    if (placed >> i & 1)
      continue;
    is_complete &= call->outcome == OUTCOME_INFO;
    bool may_be_next = true;
    for (int j = 0; j < trial->count; j++)
      may_be_next &=
          placed >> j & 1 || trial->calls[j].outcome == OUTCOME_INFO || trial->calls[j].end > call->begin;
    if (may_be_next && has_order_after(trial, lock, placed | 1u << i, call))
      return true;
  }
  return is_complete;
}

/* Simulates a lock whose counter sometimes goes back, and which sometimes ignores the token of a release. */
static struct lock_case draw_case(struct random *random) {
  struct lock_case trial = {.is_mutex = random_chance(random, 0.5),
                            .is_ordered = random_chance(random, 0.5),
                            .count = (int)random_between(random, 3, CALLS_MAX)};
  struct plain_lock lock = {.token = 20};
  for (int i = 0; i < trial.count; i++) {
    struct lock_call *call = &trial.calls[i];
    call->acquires = random_chance(random, lock.is_held ? 0.15 : 0.9);
    call->process = lock.is_held && random_chance(random, 0.8) ? lock.holder : (int)random_below(random, 3);
    /* Only calls of different processes overlap: each call of a mutex has its own. */
    const int spread = trial.is_mutex ? (int)random_below(random, 3) : 0;
    call->process = trial.is_mutex ? i : call->process;
    call->begin = 100 * (i + 3 - spread) + i;
    call->end = 100 * (i + 3) + 50 + i;
    bool succeeds = !lock.is_held;
    if (!call->acquires) {
      call->token = random_chance(random, 0.2) ? 0 : lock.token - random_chance(random, 0.3);
      succeeds = lock.is_held && (trial.is_mutex || lock.holder == call->process) &&
                 (call->token == 0 || call->token == lock.token || random_chance(random, 0.3));
    } else if (succeeds) {
      lock.token +=
          random_chance(random, 0.25) ? -(int)random_below(random, 3) : (int)random_between(random, 1, 2);
      lock.holder = call->process;
    }
    lock.is_held ^= succeeds;
    call->outcome = succeeds ? OUTCOME_OK : OUTCOME_FAIL;
    if (trial.is_mutex && random_chance(random, 0.2))
      call->outcome = OUTCOME_INFO;
    if (call->acquires && call->outcome == OUTCOME_OK && random_chance(random, 0.9))
      call->token = lock.token;
  }
  return trial;
}

static void append_event(struct bytes *text, const struct lock_call *call, bool completes) {
  static const char *const types[] = {[OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "info"};
  bytes_append_format(text, "{\"process\":%d,\"type\":\"%s\",\"f\":\"%s\"", call->process,
                      completes ? types[call->outcome] : "invoke", call->acquires ? "acquire" : "release");
  if (call->token != 0 && completes == call->acquires)
    bytes_append_format(text, ",\"value\":%d", call->token);
  bytes_append_format(text, "%s}\n", completes && call->outcome == OUTCOME_FAIL ? ",\"error\":\"held\"" : "");
}

static struct bytes text_of_case(const struct lock_case *trial) {
  struct bytes text = {0};
  bytes_append_format(&text, "{\"history\":1,\"model\":\"%s\",\"returns\":{\"acquire\":\"%s\"}}\n",
                      trial->is_mutex ? "mutex" : "lock", trial->is_ordered ? "token" : "unique");
  for (int time = 0; time < 100 * (CALLS_MAX + 4); time++)
    for (const struct lock_call *call = trial->calls; call < trial->calls + trial->count; call++)
      if (call->begin == time || call->end == time)
        append_event(&text, call, call->end == time);
  return text;
}

Test(tokens, the_checker_and_the_verifier_agree_with_brute_force) {
  const uint64_t count = oracle_history_count(5000);
  uint64_t invalid = 0;
  for (uint64_t seed = 0; seed < count; seed++) {
    struct random random;
    random_seed(&random, seed);
    const struct lock_case trial = draw_case(&random);
    const bool is_valid = has_order(&trial, (struct plain_lock){0}, 0);
    struct bytes text = text_of_case(&trial);
    const char *lines = (const char *)text.data;
    struct history *history = parsed_bytes(text.data, text.size, NULL);
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    cr_assert_eq(result.verdict != VERDICT_INVALID, is_valid, "%s\n%s", result.explanation, lines);
    if (result.verdict == VERDICT_VALID)
      cr_assert(is_confirmed(history, NULL, &result, NULL), "the verifier refuses\n%s", lines);
    if (!is_valid) {
      struct check_result again = checked(result.counterexample, (struct check_options){0});
      cr_assert_eq(again.verdict, VERDICT_INVALID, "%s\n%s", result.explanation, lines);
      check_result_free(&again);
      uint32_t order[CALLS_MAX] = {0, 1, 2, 3, 4, 5, 6, 7};
      const struct check_result forged = {.linearization = order, .linearization_count = history->count};
      cr_assert_not(is_confirmed(history, NULL, &forged, NULL), "the verifier accepts\n%s", lines);
    }
    invalid += !is_valid;
    check_result_free(&result);
    history_free(history);
    bytes_free(&text);
  }
  cr_assert(invalid > count / 10 && invalid < count * 9 / 10, "%" PRIu64 " invalid", invalid);
}

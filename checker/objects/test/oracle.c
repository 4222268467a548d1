#include "checker/objects/test/oracle.h"

#include <stdlib.h>

#include "checker/bench/confirmed.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"
#include "histories/test/parsed.h"

#define SMALL_MAX 9
#define LONG_COUNT 3000

struct simulated_call {
  struct cells call;
  int begin, end, process; /* Times are in µs */
  bool is_unknown, observes;
  struct bytes result;
};

struct simulated_run {
  const struct simulation *simulation;
  struct random random;
  uint64_t variant;
  struct consistency consistency;
  int count, spread;
  double unknown_share, defect_share;
  struct simulated_call *calls;
  struct cells *states; /* The state before each call */
};

static bool is_read(const struct simulated_run *run, const struct simulated_call *call) {
  struct bytes members = {0};
  run->simulation->print(&call->call, &members);
  const char *name = strstr((const char *)members.data, ":\"") + 2; /* The first string is the function. */
  const bool reads = has_word(" read get head list exists contains Range readfile lstat readdir balance ",
                              text_make(name, strcspn(name, "\"")));
  bytes_free(&members);
  return reads;
}

static int idle_process(struct simulated_run *run, int call) {
  for (int process = (int)random_between(&run->random, 0, 1);; process++) {
    bool is_idle = true;
    for (int i = 0; i < call; i++)
      is_idle &= run->calls[i].process != process || run->calls[i].end < run->calls[call].begin;
    if (is_idle)
      return process;
  }
}

/* A defect executes a call in an earlier state, which then replaces the current one or is dropped. */
static void simulate(struct simulated_run *run) {
  struct random *random = &run->random;
  run->calls = xcalloc((size_t)run->count, sizeof *run->calls);
  run->states = xcalloc((size_t)run->count + 1, sizeof *run->states);
  for (int i = 0; i < run->count; i++) {
    struct simulated_call *call = &run->calls[i];
    const bool is_defective = random_chance(random, run->defect_share);
    struct cells state = run->states[is_defective ? random_between(random, 0, i) : i];
    call->call = run->simulation->draw(random, run->variant, &state);
    call->begin = 100 + 10 * i - (int)random_between(random, 1, run->spread);
    call->end = 100 + 10 * i + (int)random_between(random, 1, run->spread);
    call->is_unknown = random_chance(random, run->unknown_share);
    run->simulation->execute(&state, &call->call, &call->result);
    call->observes =
        is_read(run, call) || (!call->is_unknown && strcasestr((const char *)call->result.data, "error\""));
    call->process = consistency_has_sessions(run->consistency) ? idle_process(run, i) : i;
    const bool is_dropped = (is_defective || call->is_unknown) && random_chance(random, 0.5);
    run->states[i + 1] = is_dropped ? run->states[i] : state;
  }
}

static void run_free(struct simulated_run *run) {
  for (int i = 0; i < run->count; i++)
    bytes_free(&run->calls[i].result);
  free(run->calls);
  free(run->states);
}

static bool gives_result(const struct simulated_run *run, struct cells *state,
                         const struct simulated_call *call) {
  struct bytes result = {0};
  run->simulation->execute(state, &call->call, &result);
  const bool is_equal = text_equal(text_of_bytes(&result), text_of_bytes(&call->result));
  bytes_free(&result);
  return is_equal || call->is_unknown;
}

static bool is_checked(const struct simulated_run *run, const struct simulated_call *call) {
  return !call->observes || run->consistency.level != CONSISTENCY_WRITES;
}

/* The definition of each level. */
static bool must_precede(const struct simulated_run *run, const struct simulated_call *one,
                         const struct simulated_call *other) {
  if (one->is_unknown || !is_checked(run, one) || one->end >= other->begin)
    return false;
  if (!consistency_has_sessions(run->consistency))
    return !other->observes || (other->begin - one->end) * NS_PER_US > run->consistency.bound_ns;
  return one->call.at[1] == other->call.at[1] &&
         (one->process == other->process ||
          (run->consistency.level == CONSISTENCY_ORDERED_SEQUENTIAL && !other->observes));
}

static bool has_order(const struct simulated_run *run, const struct cells *state, unsigned placed) {
  bool is_complete = true;
  for (int i = 0; i < run->count; i++) {
    if (placed >> i & 1 || !is_checked(run, &run->calls[i]))
      continue;
    is_complete &= run->calls[i].is_unknown;
    bool may_be_next = true;
    for (int j = 0; j < run->count; j++)
      may_be_next &= placed >> j & 1 || !must_precede(run, &run->calls[j], &run->calls[i]);
    struct cells next = *state;
    if (may_be_next && gives_result(run, &next, &run->calls[i]) && has_order(run, &next, placed | 1u << i))
      return true;
  }
  return is_complete;
}

static struct bytes records_of(const struct simulated_run *run) {
  struct bytes text = {0};
  bytes_append_format(&text, "%s\n", run->simulation->header);
  for (int i = 0; i < run->count; i++) {
    const struct simulated_call *call = &run->calls[i];
    bytes_append_format(&text, "{\"ClientId\":%d,\"Call\":%d000,\"Return\":%d000,", call->process,
                        call->begin, call->end);
    run->simulation->print(&call->call, &text);
    bytes_append_format(&text, ",%s}\n",
                        call->is_unknown ? run->simulation->unknown : (const char *)call->result.data);
  }
  return text;
}

/* An order for another level explains every result, so only its precedences make the verifier refuse it. */
static void expect_refusal_of_weaker_orders(const struct history *history, const char *records) {
  const struct consistency others[] = {
      {CONSISTENCY_STALE, history->conventions.consistency.bound_ns + 10 * NS_PER_US},
      {.level = CONSISTENCY_SEQUENTIAL}};
  for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
    struct history other = *history;
    struct check_result result;
    struct error error;
    other.conventions.consistency = others[i];
    if (check_history(&other, &(struct check_options){0}, &result, &error) == 0 &&
        result.verdict == VERDICT_VALID)
      cr_assert_not(is_confirmed(history, NULL, &result, NULL), "the verifier accepts\n%s", records);
    check_result_free(&result);
  }
}

/* Also checks the certificate, or that the counterexample is invalid on its own. */
static struct check_result expect(const struct simulated_run *run, bool is_valid) {
  struct bytes text = records_of(run);
  struct history *history = parsed_bytes(text.data, text.size, NULL);
  const char *records = run->count <= SMALL_MAX ? (const char *)text.data : "";
  struct check_options options = run->simulation->options;
  history->conventions.consistency = run->consistency;
  options.minimise = true;
  options.minimise_time_ns = 60 * NS_PER_S;
  const struct check_result result = checked(history, options);
  struct error why;
  cr_assert_eq(result.verdict, is_valid ? VERDICT_VALID : VERDICT_INVALID, "%s at %s: %s\n%s",
               verdict_name(result.verdict), consistency_name(run->consistency).text, result.explanation,
               records);
  if (is_valid && model_named(text_of(result.model)) < MODEL_COUNT)
    cr_assert(is_confirmed(history, NULL, &result, &why), "%s\n%s", why.message, records);
  if (!is_valid) {
    struct check_result again = checked(result.counterexample, options);
    cr_assert(again.verdict == VERDICT_INVALID && !strstr(result.explanation, NO_SHORT_REASON), "%s\n%s",
              result.explanation, records);
    check_result_free(&again);
    uint32_t order[LONG_COUNT + 1];
    for (uint32_t i = 0; i < history->count; i++)
      order[i] = i;
    const struct check_result forged = {.linearization = order, .linearization_count = history->count};
    cr_assert_not(is_confirmed(history, NULL, &forged, NULL), "the verifier accepts\n%s", records);
    if (run->count <= SMALL_MAX && !options.program)
      expect_refusal_of_weaker_orders(history, records);
  }
  history_free(history);
  bytes_free(&text);
  return result;
}

uint64_t oracle_history_count(uint64_t usual) {
  return seeds_to_try("ASSAY_ORACLE_HISTORIES", usual);
}

static void compare_at_level(const struct simulation *simulation, enum consistency_level level,
                             uint64_t count) {
  uint64_t invalid = 0;
  for (uint64_t seed = 0; seed < count; seed++) {
    struct simulated_run run = {simulation, .unknown_share = 0.15 * (double)(seed % 3), .defect_share = 0.3};
    random_seed(&run.random, seed);
    run.variant = random_next(&run.random);
    run.count = (int)random_between(&run.random, 3, SMALL_MAX);
    run.spread = (int)random_between(&run.random, 1, 30);
    run.consistency =
        (struct consistency){level, level == CONSISTENCY_STALE ? (int64_t)(1 + seed % 20) * NS_PER_US : 0};
    if (consistency_is_weak(run.consistency)) { /* These levels hide most defects. */
      run.defect_share = 0.6;
      run.spread = 1 + run.spread / 2;
    }
    simulate(&run);
    const bool is_valid = has_order(&run, run.states, 0);
    struct check_result result = expect(&run, is_valid);
    invalid += !is_valid;
    check_result_free(&result);
    run_free(&run);
  }
  cr_assert(invalid > count / (level == CONSISTENCY_LINEARIZABLE ? 10 : 200) && invalid < count * 9 / 10,
            "level %d: %" PRIu64 " invalid", level, invalid);
}

void oracle_compare(const struct simulation *simulation) {
  const enum consistency_level last = simulation->has_sessions ? CONSISTENCY_SEQUENTIAL : CONSISTENCY_WRITES;
  struct simulation weak = *simulation;
  weak.draw = weak.draw_weak ?: weak.draw;
  for (enum consistency_level level = CONSISTENCY_LINEARIZABLE; level <= last; level++)
    compare_at_level(level == CONSISTENCY_LINEARIZABLE ? simulation : &weak, level,
                     oracle_history_count(level == CONSISTENCY_LINEARIZABLE ? 5000 : 1000));
}

/* Gives a late read the result of a much earlier state. Returns its number. */
static int plant_stale_read(struct simulated_run *run) {
  for (int i = run->count - 100;; i--) {
    struct simulated_call *call = &run->calls[i];
    struct cells old = run->states[i / 2];
    cr_assert_gt(i, 0);
    if (gives_result(run, &old, call) || memcmp(&old, &run->states[i / 2], sizeof old) != 0 ||
        memcmp(&run->states[i], &run->states[i + 1], sizeof old) != 0)
      continue;
    bytes_clear(&call->result);
    run->simulation->execute(&old, &call->call, &call->result);
    return i;
  }
}

void oracle_try_long(const struct simulation *simulation, uint64_t variant, double unknown_share) {
  for (uint64_t seed = 0; seed < 2; seed++) {
    struct simulated_run run = {simulation, .variant = variant, .count = LONG_COUNT, .spread = 50,
                                .unknown_share = unknown_share};
    random_seed(&run.random, seed);
    simulate(&run);
    struct check_result result = expect(&run, true);
    check_result_free(&result);
    const int stale = plant_stale_read(&run);
    result = expect(&run, false);
    cr_assert_leq(result.counterexample->count, 20, "%s", result.explanation);
    for (size_t i = 0; i < result.counterexample->count; i++)
      cr_assert_eq(result.roles[i] == REASON_CONTRADICTED,
                   result.counterexample->operations[i].process == stale, "%s", result.explanation);
    check_result_free(&result);
    run_free(&run);
  }
}

#include "checker/objects/test/oracle.h"

#include <stdlib.h>

#include "checker/bench/confirmed.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define SMALL_MAX 9
#define LONG_COUNT 3000

struct simulated_call {
  struct cells call;
  int begin, end;
  bool is_unknown;
  struct bytes result;
};

struct simulated_run {
  const struct simulation *simulation;
  struct random random;
  uint64_t variant;
  int count, spread;
  double unknown_share, defect_share;
  struct simulated_call *calls;
  struct cells *states; /* The state before each call */
};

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

static bool has_order(const struct simulated_run *run, const struct cells *state, unsigned placed) {
  int first_end = INT32_MAX;
  for (int i = 0; i < run->count; i++)
    if (!(placed >> i & 1) && !run->calls[i].is_unknown && run->calls[i].end < first_end)
      first_end = run->calls[i].end;
  for (int i = 0; i < run->count && first_end != INT32_MAX; i++) {
    struct cells next = *state;
    if (!(placed >> i & 1) && run->calls[i].begin <= first_end && gives_result(run, &next, &run->calls[i]) &&
        has_order(run, &next, placed | 1u << i))
      return true;
  }
  return first_end == INT32_MAX;
}

static struct bytes records_of(const struct simulated_run *run) {
  struct bytes text = {0};
  bytes_append_format(&text, "%s\n", run->simulation->header);
  for (int i = 0; i < run->count; i++) {
    const struct simulated_call *call = &run->calls[i];
    bytes_append_format(&text, "{\"ClientId\":%d,\"Call\":%d,\"Return\":%d,", i, call->begin, call->end);
    run->simulation->print(&call->call, &text);
    bytes_append_format(&text, ",%s}\n",
                        call->is_unknown ? run->simulation->unknown : (const char *)call->result.data);
  }
  return text;
}

/* Also checks the certificate, or that the counterexample is invalid on its own. */
static struct check_result expect(const struct simulated_run *run, bool is_valid) {
  struct bytes text = records_of(run);
  struct history *history = parsed_bytes(text.data, text.size, NULL);
  const char *records = run->count <= SMALL_MAX ? (const char *)text.data : "";
  struct check_options options = run->simulation->options;
  options.minimise = true;
  options.minimise_time_ns = 60 * NS_PER_S;
  const struct check_result result = checked(history, options);
  struct error why;
  cr_assert_eq(result.verdict, is_valid ? VERDICT_VALID : VERDICT_INVALID, "%s: %s\n%s",
               verdict_name(result.verdict), result.explanation, records);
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
  }
  history_free(history);
  bytes_free(&text);
  return result;
}

void oracle_compare(const struct simulation *simulation) {
  const char *wanted = getenv("ASSAY_ORACLE_HISTORIES");
  const uint64_t count = wanted ? strtoull(wanted, NULL, 10) : 5000;
  uint64_t invalid = 0;
  for (uint64_t seed = 0; seed < count; seed++) {
    struct simulated_run run = {simulation, .unknown_share = 0.15 * (double)(seed % 3), .defect_share = 0.3};
    random_seed(&run.random, seed);
    run.variant = random_next(&run.random);
    run.count = (int)random_between(&run.random, 3, SMALL_MAX);
    run.spread = (int)random_between(&run.random, 1, 30);
    simulate(&run);
    const bool is_valid = has_order(&run, run.states, 0);
    struct check_result result = expect(&run, is_valid);
    invalid += !is_valid;
    check_result_free(&result);
    run_free(&run);
  }
  cr_assert(invalid > count / 10 && invalid < count * 9 / 10, "%" PRIu64 " invalid", invalid);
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

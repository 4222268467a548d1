/* Compares the checker and assay-verify with brute force on writes that return something, on put with cas,
 * and on write with delete. */
#include <unistd.h>

#include "checker/bench/confirmed.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"
#include "checker/verify/verify.h"
#include "histories/test/parsed.h"

#define CALLS 8

/* A register or key. For a set, `text` has one letter for each element. */
struct object {
  bool exists;
  char text[2 * CALLS + 2];
};

struct step {
  enum known_function function;
  const char *argument, *expected; /* `expected` is NULL for null */
  struct object before;            /* The state from which the result is derived */
  int invoke, complete;            /* `complete` is INT32_MAX for an unknown outcome */
};

struct trial {
  const char *model;
  enum returns returns[KNOWN_FUNCTIONS];
  struct step steps[CALLS];
};

static bool is_key(const struct trial *trial) {
  return strcmp(trial->model, "key-value") == 0;
}

static bool reads_as(const struct trial *trial, const struct object *object, const char *value) {
  return value ? strcmp(object->text, value) == 0 && (object->exists || is_key(trial)) : !object->exists;
}

static const char *value_of(const struct object *object) {
  return object->exists ? object->text : NULL;
}

static bool flag_of(const struct trial *trial, const struct step *step, const struct object *object) {
  if (step->function == FUNCTION_CAS)
    return reads_as(trial, object, step->expected);
  if (step->function == FUNCTION_DELETE || step->function == FUNCTION_EXISTS)
    return object->exists;
  return (strchr(object->text, *step->argument) != NULL) != (step->function == FUNCTION_ADD);
}

static void execute(const struct trial *trial, const struct step *step, struct object *object) {
  const enum known_function function = step->function;
  const bool is_conditional =
      function == FUNCTION_CAS || function == FUNCTION_ADD || function == FUNCTION_REMOVE;
  if (function_forms[function].result != RESULT_OF_WRITE || (is_conditional && !flag_of(trial, step, object)))
    return;
  if (function == FUNCTION_REMOVE) {
    *strchr(object->text, *step->argument) = '-';
    return;
  }
  if (function != FUNCTION_APPEND && function != FUNCTION_ADD)
    *object = (struct object){0};
  object->exists = function != FUNCTION_DELETE;
  if (object->exists)
    memcpy(object->text + strlen(object->text), step->argument, strlen(step->argument) + 1);
}

static bool returns_value(const struct trial *trial, const struct step *step) {
  return function_forms[step->function].result == RESULT_VALUE ||
         trial->returns[step->function] == RETURNS_PREVIOUS;
}

/* Executes a step. Returns false if its recorded result is impossible. */
static bool allows(const struct trial *trial, const struct step *step, struct object *object) {
  const bool is_cas = step->function == FUNCTION_CAS;
  if (step->complete != INT32_MAX && returns_value(trial, step)) {
    if (!reads_as(trial, object, value_of(&step->before)))
      return false;
    if (is_cas && !text_equal(text_of(value_of(&step->before) ?: "?"), text_of(step->expected ?: "?")))
      return true;
  } else if (step->complete != INT32_MAX && trial->returns[step->function] != RETURNS_IGNORED) {
    const bool flag = flag_of(trial, step, &step->before);
    if (is_cas && !flag && step->expected && !object->exists)
      return true;
    if (flag != flag_of(trial, step, object))
      return false;
  }
  execute(trial, step, object);
  return true;
}

static bool has_order(const struct trial *trial, unsigned placed, struct object object) {
  int due = INT32_MAX;
  for (int i = 0; i < CALLS; i++)
    if (!(placed >> i & 1) && trial->steps[i].complete < due)
      due = trial->steps[i].complete;
  bool found = due == INT32_MAX;
  for (int i = 0; i < CALLS && !found && trial->steps[i].invoke < due; i++) {
    struct object after = object;
    found = !(placed >> i & 1) && allows(trial, &trial->steps[i], &after) &&
            has_order(trial, placed | 1u << i, after);
  }
  return found;
}

static struct trial draw(uint64_t seed) {
  static const char *const models[] = {"cas-register", "key-value", "set"}, *const values[] = {"a", "b", "ab",
                                                                                               ""};
  static const enum known_function functions[][6] = {
      {FUNCTION_READ, FUNCTION_WRITE, FUNCTION_DELETE, FUNCTION_CAS, FUNCTION_READ, FUNCTION_WRITE},
      {FUNCTION_GET, FUNCTION_PUT, FUNCTION_CAS, FUNCTION_APPEND, FUNCTION_DELETE, FUNCTION_EXISTS},
      {FUNCTION_ADD, FUNCTION_CONTAINS, FUNCTION_ADD, FUNCTION_REMOVE, FUNCTION_CONTAINS, FUNCTION_REMOVE}};
  static const enum returns meanings[] = {RETURNS_PREVIOUS, RETURNS_CHANGED, RETURNS_IGNORED};
  struct random random;
  random_seed(&random, seed);
  struct trial trial = {.model = models[seed % 3]};
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++)
    while (function_forms[function].returns && !function_may_return(function, trial.returns[function]))
      trial.returns[function] = meanings[random_below(&random, 3)];
  if (trial.returns[FUNCTION_CAS] == RETURNS_IGNORED)
    trial.returns[FUNCTION_CAS] = RETURNS_SUCCESS;
  const uint64_t value_count = seed % 3 == 2 ? 2 : 2 + random_below(&random, 3),
                 function_count = 3 + random_below(&random, 4);
  struct object states[CALLS + 1] = {0};
  for (int i = 0; i < CALLS; i++) {
    struct step *step = &trial.steps[i];
    step->function = functions[seed % 3][random_below(&random, function_count)];
    step->argument = values[random_below(&random, value_count)];
    step->expected = random_chance(&random, 0.2) ? NULL : values[random_below(&random, value_count)];
    step->invoke = 2 * i;
    step->complete = random_chance(&random, 0.15) ? INT32_MAX : 2 * (i + (int)random_below(&random, 3)) + 1;
    step->before = states[random_chance(&random, 0.3) ? (int)random_below(&random, (uint64_t)i + 1) : i];
    states[i + 1] = states[i];
    execute(&trial, step, &states[i + 1]);
  }
  return trial;
}

static void append_value(struct bytes *text, const char *name, const char *value) {
  bytes_append_format(text, value ? ",\"%s\":\"%s\"" : ",\"%s\":null", name, value);
}

static struct bytes records_of(const struct trial *trial) {
  struct bytes text = {0};
  bytes_append_format(&text, "{\"history\":1,\"model\":\"%s\",\"empty\":null}\n", trial->model);
  for (const struct step *step = trial->steps; step < trial->steps + CALLS; step++) {
    bytes_append_format(&text, "{\"f\":\"%s\",\"call\":%d,\"return\":%d",
                        function_forms[step->function].name.data, step->invoke,
                        step->complete == INT32_MAX ? -1 : step->complete);
    if (function_forms[step->function].takes_value)
      append_value(&text, "value", step->argument);
    if (step->function == FUNCTION_CAS)
      append_value(&text, "expected", step->expected);
    if (returns_value(trial, step))
      append_value(&text, "result", value_of(&step->before));
    else
      bytes_append_format(&text, ",\"result\":%s", flag_of(trial, step, &step->before) ? "true" : "false");
    bytes_append_format(&text, "}\n");
  }
  return text;
}

/* Checks that the verifier accepts the order of the invocations exactly if the oracle does. */
static void verify_given_order(const struct trial *trial, const struct history *history, const char *text) {
  struct bytes certificate = {0};
  struct object object = {0};
  struct verification verification;
  bool is_allowed = true;
  for (int i = 0; i < CALLS; i++) {
    bytes_append_format(&certificate, "%" PRIu64 "\n", history->operations[i].invoke_index);
    is_allowed &= allows(trial, &trial->steps[i], &object);
  }
  cr_assert_eq(verify_certificate(history, "c", text_of_bytes(&certificate), &verification, NULL), 0);
  cr_assert_eq(verification.accepted, is_allowed, "%s%s", text, verification.message);
  bytes_free(&certificate);
}

static void check_saved(const struct history *counterexample, const char *text) {
  char path[] = "/tmp/assay-results-XXXXXX";
  struct history *saved = NULL;
  close(mkstemp(path));
  cr_assert(history_save(counterexample, path, NULL) == 0 && history_read(path, &saved, NULL, NULL) == 0);
  unlink(path);
  struct check_result result = checked(saved, (struct check_options){0});
  cr_assert_eq(result.verdict, VERDICT_INVALID, "%s", text);
  check_result_free(&result);
  history_free(saved);
}

Test(results, agree_with_brute_force) {
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 12000);
  uint64_t invalid[3] = {0};
  for (uint64_t seed = 0; seed < seeds; seed++) {
    const struct trial trial = draw(seed);
    struct bytes records = records_of(&trial);
    const char *text = (const char *)records.data;
    struct history *history = parsed(text);
    memcpy(history->conventions.returns, trial.returns, sizeof trial.returns);
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    const bool is_valid = has_order(&trial, 0, (struct object){0});
    cr_assert_eq(result.verdict, is_valid ? VERDICT_VALID : VERDICT_INVALID, "seed %" PRIu64 "\n%s", seed,
                 text);
    cr_assert(!is_valid || is_confirmed(history, NULL, &result, NULL), "seed %" PRIu64 "\n%s", seed, text);
    if (!is_valid && seed % 10 == 0)
      check_saved(result.counterexample, text);
    verify_given_order(&trial, history, text);
    invalid[seed % 3] += !is_valid;
    check_result_free(&result);
    history_free(history);
    bytes_free(&records);
  }
  for (int i = 0; i < 3; i++)
    cr_assert(invalid[i] > seeds / 50 && invalid[i] < seeds / 4, "%d: %" PRIu64, i, invalid[i]);
}

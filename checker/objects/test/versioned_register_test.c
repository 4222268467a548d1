/* Compares versioned registers with a brute force over all orders, on small histories of one key. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "checker/objects/explain/explain.h"
#include "checker/objects/objects.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"

#define CALLS_MAX 10
#define VALUES 3

struct object {
  int version, value; /* A value of 0 means null */
};

struct register_step {
  enum { READ, WRITE, CAS } function;
  int input, expected;
  int version, value; /* The result; -1 means unknown */
  bool refused;
  int invoke, complete; /* Event numbers; `complete` is -1 if there is no completion */
};

/* Applies a call, and returns true if its recorded result is possible. */
static bool allows(const struct register_step *step, struct object *object) {
  const bool definite = step->complete >= 0,
             matches = step->function != CAS || object->value == step->expected;
  if (definite && step->refused)
    return !matches;
  if (!matches)
    return !definite;
  if (step->function != READ)
    *object = (struct object){object->version + 1, step->input};
  return !definite || ((step->version < 0 || step->version == object->version) &&
                       (step->function != READ || step->value <= 0 || step->value == object->value));
}

static bool has_order(const struct register_step *steps, int count, unsigned placed, struct object object) {
  int first_end = INT32_MAX;
  for (int i = 0; i < count; i++)
    if (!(placed & 1u << i) && steps[i].complete >= 0 && steps[i].complete < first_end)
      first_end = steps[i].complete;
  for (int i = 0; i < count && first_end < INT32_MAX; i++) {
    struct object after = object;
    if (!(placed & 1u << i) && steps[i].invoke < first_end && allows(&steps[i], &after) &&
        has_order(steps, count, placed | 1u << i, after))
      return true;
  }
  return first_end == INT32_MAX;
}

/* Generates the calls of three clients. A call takes effect when it completes, or never. */
static int make(struct random *random, struct register_step *steps) {
  struct object object = {0};
  int open[3] = {-1, -1, -1}, count = 0;
  const int wanted = 4 + (int)random_below(random, CALLS_MAX - 3);
  const double untold = random_chance(random, 0.3) ? 0.3 : 0;
  for (int event = 0; event < 40; event++) {
    int *const mine = &open[random_below(random, 3)];
    if (*mine < 0 && count == wanted)
      continue;
    if (*mine < 0) {
      steps[count] = (struct register_step){.function = (unsigned)random_below(random, 3),
                                            .input = 1 + (int)random_below(random, VALUES - 1),
                                            .expected = (int)random_below(random, VALUES),
                                            .version = -1,
                                            .invoke = event,
                                            .complete = -1};
      *mine = count++;
      continue;
    }
    struct register_step *step = &steps[*mine];
    *mine = -1;
    step->refused = step->function == CAS && step->expected != object.value;
    if (!step->refused && step->function != READ && random_chance(random, 0.9))
      object = (struct object){object.version + 1, step->input};
    if (random_chance(random, 0.3))
      continue;
    step->complete = event;
    step->value = random_chance(random, 0.1) ? (int)random_below(random, VALUES) : object.value;
    step->version = random_chance(random, step->function == READ ? 0.3 : untold)
                        ? -1
                        : object.version + random_chance(random, 0.05);
  }
  return count;
}

static struct text format(struct history *history, const char *form, int a, int b) {
  char text[64], first[16] = "null", second[16] = "null";
  if (a >= 0)
    snprintf(first, sizeof first, "%d", a);
  if (b > 0)
    snprintf(second, sizeof second, "%d", b);
  return history_text(history, text, (size_t)snprintf(text, sizeof text, form, first, second));
}

static struct history *make_history(const struct register_step *steps, int count) {
  static const char *const functions[] = {"read", "write", "cas"};
  struct history *history = history_new();
  history->model = text_of("versioned-register");
  for (int event = 0; event < 40; event++)
    for (int i = 0; i < count; i++) {
      const struct register_step *step = &steps[i];
      struct arguments arguments = {.kind = OPERATION_CALL, .function = text_of(functions[step->function])};
      if (step->function == CAS)
        arguments.value =
            format(history, "[null,[%s,%s]]", step->expected ? step->expected : -1, step->input);
      else
        arguments.value = format(history, "[%s,%s]", -1, step->function == READ ? 0 : step->input);
      if (step->invoke == event)
        history_invoke(history, i, 0, &arguments, event);
      const struct answer ok = {.value = format(history, "[%s,%s]", step->version, step->value)},
                          refused = {.code = ANSWER_REFUSED, .value = text_of("\"mismatch\"")};
      if (step->complete == event)
        history_complete(history, (size_t)i, step->refused ? OUTCOME_FAIL : OUTCOME_OK,
                         step->refused ? &refused : &ok, event);
    }
  return history;
}

static void replay(const struct register_step *steps, int count, const struct check_result *result) {
  struct object object = {0};
  unsigned placed = 0;
  int last_invoke = -1;
  for (size_t i = 0; i < result->linearization_count; i++) {
    const uint32_t next = result->linearization[i];
    const struct register_step *step = &steps[next];
    cr_assert(!(placed & 1u << next) && (step->complete < 0 || step->complete > last_invoke) &&
              allows(step, &object));
    last_invoke = step->invoke > last_invoke ? step->invoke : last_invoke;
    placed |= 1u << next;
  }
  for (int i = 0; i < count; i++)
    cr_assert((placed & 1u << i) || steps[i].complete < 0);
}

/* Checks that no reason is found in a valid history. */
static void expect_no_reason(const struct history *history) {
  struct objects objects;
  cr_assert_eq(objects_make(history, NULL, history_initial(history), &objects, NULL), 0);
  for (uint32_t i = 0; i < objects.part_count; i++) {
    struct reason reason = {
        .model = objects.model, .history = history, .part = &objects.parts[i], .stuck = NONE};
    cr_assert_not(explain_version(&reason), "%.*s", (int)reason.text.size, reason.text.data);
    reason_free(&reason);
  }
  objects_free(&objects);
}

/* Checks that the counterexample alone gives the same reason. */
static void expect_same_reason(const struct check_result *result) {
  struct check_result again = checked(result->counterexample, (struct check_options){.minimise = true});
  cr_assert_eq(again.verdict, VERDICT_INVALID);
  cr_assert_eq(strncmp(again.explanation, result->explanation, strcspn(result->explanation, "\n")), 0,
               "%s\nalone: %s", result->explanation, again.explanation);
  check_result_free(&again);
}

Test(versioned_register, agrees_with_brute_force) {
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 4000);
  uint64_t valid = 0, direct = 0;
  for (uint64_t seed = 0; seed < seeds; seed++) {
    struct random random;
    struct register_step steps[CALLS_MAX];
    random_seed(&random, seed);
    const int count = make(&random, steps);
    struct history *history = make_history(steps, count);
    const bool expected = has_order(steps, count, 0, (struct object){0});
    const bool explains = seed < 4000 || seed % 64 == 0;
    struct check_result result = checked(history, (struct check_options){.minimise = explains});
    cr_assert_eq(result.verdict, expected ? VERDICT_VALID : VERDICT_INVALID, "seed %d: %s", (int)seed,
                 verdict_name(result.verdict));
    valid += expected;
    direct += strcmp(result.method, "direct") == 0;
    if (expected)
      replay(steps, count, &result);
    if (expected && explains)
      expect_no_reason(history);
    else if (explains)
      expect_same_reason(&result);
    check_result_free(&result);
    history_free(history);
  }
  cr_assert(valid > seeds / 10 && valid < seeds - seeds / 10 && direct > seeds / 10 &&
                direct < seeds - seeds / 10,
            "%d, %d", (int)valid, (int)direct);
}

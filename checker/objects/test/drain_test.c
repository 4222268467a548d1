/* Tests queues that are drained while other clients use them, against a brute force over all items and
 * orders. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "checker/test/checked.h"
#include "checker/test/seeds.h"
#include "histories/test/parsed.h"

#define CLIENTS 3
#define STEPS_MAX 6
#define ROOM 16

enum { ENQUEUE, DEQUEUE, DRAIN };
static const char *const functions[] = {"enqueue", "dequeue", "drain"};

/* One operation. Items are letters. */
struct drain_step {
  int function, invoke, complete; /* Event numbers; `complete` is -1 if the outcome is unknown */
  char item;                      /* The enqueued item */
  char items[ROOM];               /* The dequeued items; empty if the queue was empty */
  bool silent;                    /* True for a drain that does not report its items */
};

struct drain_run {
  struct random random;
  bool ordered; /* True for a FIFO queue */
  struct history *history;
  struct drain_step steps[STEPS_MAX];
  int count;
};

/* ---- The oracle ---- */

/* A state of the brute-force search. */
struct drain_place {
  char waiting[ROOM];
  int taken[STEPS_MAX]; /* Number of items that each operation has removed */
  bool done[STEPS_MAX];
};

static bool has_order(const struct drain_run *run, struct drain_place place);

static bool finish(const struct drain_run *run, struct drain_place place, int step) {
  place.done[step] = true;
  return has_order(run, place);
}

/* Tries each item that `step` may remove now, and searches on from there. */
static bool take(const struct drain_run *run, const struct drain_place *before, int step, char wanted,
                 bool once) {
  const size_t size = strlen(before->waiting);
  for (size_t at = 0; at < (run->ordered && size > 0 ? 1 : size); at++) {
    struct drain_place place = *before;
    if (wanted && place.waiting[at] != wanted)
      continue;
    memmove(place.waiting + at, place.waiting + at + 1, size - at);
    place.taken[step]++;
    place.done[step] = once;
    if (has_order(run, place))
      return true;
  }
  return false;
}

static bool can_go_on(const struct drain_run *run, struct drain_place place, int number) {
  const struct drain_step *step = &run->steps[number];
  const bool known = step->complete >= 0, empty = !*place.waiting;
  if (step->function == ENQUEUE) {
    place.waiting[strlen(place.waiting)] = step->item;
    return finish(run, place, number);
  }
  if (!known || step->silent)
    return (known && empty && finish(run, place, number)) ||
           take(run, &place, number, '\0', step->function == DEQUEUE);
  const char wanted = step->items[place.taken[number]];
  return wanted ? take(run, &place, number, wanted, step->function == DEQUEUE)
                : empty && finish(run, place, number);
}

static bool has_order(const struct drain_run *run, struct drain_place place) {
  bool complete = true;
  for (int i = 0; i < run->count; i++)
    complete &= place.done[i] || run->steps[i].complete < 0;
  for (int i = 0; i < run->count && !complete; i++) {
    bool may_act = !place.done[i];
    for (int j = 0; j < run->count; j++)
      may_act &= place.done[j] || run->steps[j].complete < 0 || run->steps[j].complete > run->steps[i].invoke;
    complete = may_act && can_go_on(run, place, i);
  }
  return complete;
}

/* ---- Generating histories ---- */

static void invoke(struct drain_run *run, int client, int event) {
  struct drain_step *step = &run->steps[run->count++];
  *step = (struct drain_step){.function = (int)random_below(&run->random, 3),
                              .invoke = event,
                              .complete = -1,
                              .item = (char)('a' + random_below(&run->random, 3))};
  const char value[] = {'"', step->item, '"', '\0'};
  const struct arguments arguments = {
      .kind = OPERATION_CALL,
      .function = text_of(functions[step->function]),
      .value = step->function == ENQUEUE ? history_text(run->history, value, 3) : (struct text){0}};
  history_invoke(run->history, client, 0, &arguments, event);
}

/* Inserts or removes one item. Returns false when the operation is finished. */
static bool act(struct drain_run *run, struct drain_step *step, char *waiting) {
  const size_t size = strlen(waiting);
  if (step->function == ENQUEUE) {
    waiting[size] = step->item;
    return false;
  }
  if (size == 0)
    return false;
  const size_t at = run->ordered ? 0 : random_below(&run->random, size);
  step->items[strlen(step->items)] = waiting[at];
  memmove(waiting + at, waiting + at + 1, size - at);
  return step->function == DRAIN;
}

static void answer(struct drain_run *run, int number, int event) {
  struct drain_step *step = &run->steps[number];
  char text[8 * ROOM] = "";
  step->complete = event;
  step->silent = step->function == DRAIN && random_chance(&run->random, 0.3);
  if (step->function != ENQUEUE && random_chance(&run->random, 0.15)) { /* Falsify the result. */
    step->items[0] = random_chance(&run->random, 0.5) ? (char)('a' + random_below(&run->random, 3)) : '\0';
    step->items[1] = '\0';
  }
  size_t size = 0;
  for (const char *item = step->items; *item; item++)
    size += (size_t)snprintf(text + size, sizeof text - size, "%s\"%c\"", size ? "," : "", *item);
  char list[8 * ROOM + 2];
  snprintf(list, sizeof list, step->function == DRAIN ? "[%s]" : "%s", text);
  const char *value = step->silent ? "\"exhausted\"" : list;
  const struct answer answer = {.code = ANSWER_OK,
                                .value = *value ? history_text(run->history, value, strlen(value))
                                                : (struct text){0}};
  history_complete(run->history, (size_t)number, OUTCOME_OK, &answer, event);
}

static void play(struct drain_run *run) {
  char waiting[ROOM] = "";
  int open[CLIENTS], clients = CLIENTS;
  bool over[STEPS_MAX] = {false};
  const int wanted = 2 + (int)random_below(&run->random, STEPS_MAX - 1);
  memset(open, -1, sizeof open);
  for (int event = 0; event < 100; event++) {
    int *step = &open[random_below(&run->random, CLIENTS)];
    if (*step < 0 && run->count < wanted) {
      *step = run->count;
      invoke(run, clients++, event);
    } else if (*step >= 0 && !over[*step]) {
      over[*step] = !act(run, &run->steps[*step], waiting);
    } else if (*step >= 0) {
      if (random_chance(&run->random, 0.8))
        answer(run, *step, event);
      *step = -1;
    }
  }
}

/* ---- Comparing the checker with the oracle ---- */

static enum verdict check(const struct history *history, struct check_result *result) {
  *result = checked(history, (struct check_options){.minimise = true});
  return result->verdict;
}

static bool compare(const char *model, uint64_t seed) {
  struct drain_run run = {.ordered = strcmp(model, "queue") == 0, .history = history_new()};
  random_seed(&run.random, seed);
  run.history->model = text_of(model);
  play(&run);
  struct check_result result, alone;
  const enum verdict right = has_order(&run, (struct drain_place){0}) ? VERDICT_VALID : VERDICT_INVALID;
  cr_assert_eq(check(run.history, &result), right, "%s, seed %llu: %s", model, (unsigned long long)seed,
               verdict_name(result.verdict));
  if (right == VERDICT_INVALID) {
    cr_assert_eq(check(result.counterexample, &alone), right, "%s, seed %llu: not alone", model,
                 (unsigned long long)seed);
    check_result_free(&alone);
  }
  check_result_free(&result);
  history_free(run.history);
  return right == VERDICT_VALID;
}

static void compare_many(const char *model) {
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 4000);
  uint64_t valid = 0;
  for (uint64_t seed = 0; seed < seeds; seed++)
    valid += compare(model, seed);
  /* The test is meaningful only if both verdicts occur. */
  cr_assert(valid > seeds / 20 && valid < seeds - seeds / 20, "%llu", (unsigned long long)valid);
}

Test(drain, of_a_queue_agrees_with_brute_force) {
  compare_many("queue");
}

Test(drain, of_an_unordered_queue_agrees_with_brute_force) {
  compare_many("unordered-queue");
}

#define CALL(f, value) "[0 :invoke :" f " " value "] [0 :ok :" f " " value "]\n"
#define DRAINED(value) "[0 :invoke :drain nil] [0 :ok :drain " value "]\n"
#define PUT_3_1 CALL("enqueue", "3") CALL("enqueue", "1")

Test(drain, the_order_of_a_set_is_never_blamed) {
  static const struct {
    const char *lines, *model, *outcome;
  } cases[] = {
      {PUT_3_1 DRAINED("#{3 1}"), "queue", "line 3: a drain returned a set"},
      {CALL("enqueue", "1") CALL("enqueue", "3") DRAINED("#{3 1}"), "queue", "valid"},
      {PUT_3_1 DRAINED("#{3 1}"), "unordered-queue", "valid"},
      {"{:f :enqueue :value 3 :start 1 :end 2}\n{:f :enqueue :value 1 :start 3 :end 4}\n"
       "{:f :drain :result #{3 1} :start 5 :end 6}\n",
       "queue", "line 3: a drain returned a set"},
      {"process,type,f,value\n0,invoke,enqueue,a.b\n0,ok,enqueue,\n0,invoke,drain,\n0,ok,drain,['a.b']\n",
       "queue", "valid"},
      {PUT_3_1 DRAINED("#{3}"), "queue", "lost item"},
      {PUT_3_1 CALL("dequeue", "1") CALL("dequeue", "3") DRAINED("#{}"), "queue", "out-of-order"},
      {PUT_3_1 "[:nemesis :info :kill #{1 2}]\n" DRAINED("[1 3]"), "queue", "out-of-order"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].lines);
    history->model = text_of(cases[i].model);
    struct check_result result;
    struct error error = {0};
    const int status = check_history(history, &(struct check_options){.minimise = true}, &result, &error);
    const char *outcome = status != 0                       ? error.message
                          : result.verdict == VERDICT_VALID ? "valid"
                                                            : result.anomaly;
    cr_expect(outcome && strstr(outcome, cases[i].outcome), "case %zu: %s", i, outcome);
    check_result_free(&result);
    history_free(history);
  }
}

Test(drain, a_result_that_is_no_list_gets_a_warning) {
  static const char *const cases[] = {
      PUT_3_1 DRAINED(":exhausted"), PUT_3_1 DRAINED("[3 1]"), PUT_3_1 DRAINED("{:items [9]}"),
      PUT_3_1 DRAINED("\"[9]\""),    PUT_3_1 DRAINED("9"),     PUT_3_1 DRAINED("nil")};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i]);
    struct check_result result = checked(history, (struct check_options){0});
    const size_t says_little = i != 1 ? 2 : 0; /* Nothing was observed, and nothing delivered. */
    cr_expect(result.verdict == VERDICT_VALID && result.warnings.count == says_little + (i >= 2), "case %zu",
              i);
    check_result_free(&result);
    history_free(history);
  }
}

#include "checker/objects/collections/test/played.h"

#include <stdlib.h>
#include <string.h>

#include "checker/objects/collections/collections.h"

/* Number of separate moments at which a drain removes a value. */
#define DRAIN_ACTS 3

struct played_operation {
  uint32_t function, value;
  bool is_unknown, lies, is_over, reports;
  size_t position; /* Position in the history */
  struct bytes
      answered; /* The returned values, as uint32_t; for `contains` and reports, the value if it is present */
};

enum played_step { INVOKES, ACTS, COMPLETES };

struct played_event {
  double time;
  uint32_t operation;
  enum played_step step;
};

struct stage {
  const struct play *play;
  struct random *random;
  struct history *history;
  struct played_operation *operations;
  struct played_event *events;
  uint32_t event_count;
  uint32_t *held, size; /* The values in the object, oldest first */
  uint32_t newest;      /* The last value generated */
};

static bool is_set(const struct stage *stage) {
  return stage->play->model == &set_model;
}

static bool is_drain(const struct stage *stage, const struct played_operation *operation) {
  return !is_set(stage) && operation->function == DRAIN;
}

/* ---- Planning the events ---- */

static uint32_t choose_function(const struct stage *stage) {
  const struct play *play = stage->play;
  if (random_chance(stage->random, play->puts))
    return is_set(stage) ? SET_ADD : PUT_IN;
  if (play->model != &stack_model && random_chance(stage->random, play->lists))
    return is_set(stage) ? SET_READ : DRAIN;
  if (!is_set(stage))
    return TAKE_OUT;
  return random_chance(stage->random, play->contains) ? SET_CONTAINS : SET_REMOVE;
}

static void plan_event(struct stage *stage, double time, uint32_t operation, enum played_step step) {
  stage->events[stage->event_count++] = (struct played_event){time, operation, step};
}

/* Plans the events of one operation. Returns the time at which its client continues. */
static double plan_operation(struct stage *stage, uint32_t number, double begin) {
  const struct play *play = stage->play;
  struct random *random = stage->random;
  struct played_operation *operation = &stage->operations[number];
  operation->function = choose_function(stage);
  operation->reports = play->reports > 0 && is_set(stage) && operation->function <= SET_REMOVE &&
                       random_chance(random, play->reports);
  operation->is_unknown = random_chance(
      random, operation->function == play->model->filling ? play->unknown_puts : play->unknown_others);
  double length = 0.01 + random_exponential(random, 1);
  for (int i = 0; i < 4 && random_chance(random, play->slow); i++)
    length *= 10;
  const double span = operation->is_unknown && random_chance(random, play->late) ? 100 * length : length;
  plan_event(stage, begin, number, INVOKES);
  if (!operation->is_unknown || !random_chance(random, play->lost))
    for (int i = is_drain(stage, operation) ? DRAIN_ACTS : 1; i > 0; i--)
      plan_event(stage, begin + span * (0.001 + 0.998 * random_unit(random)), number, ACTS);
  if (!operation->is_unknown)
    plan_event(stage, begin + length, number, COMPLETES);
  return begin + length + random_exponential(random, 0.1);
}

static int compare_times(const void *a, const void *b) {
  return COMPARE(((const struct played_event *)a)->time, ((const struct played_event *)b)->time);
}

static void plan(struct stage *stage) {
  const struct play *play = stage->play;
  double *free_at = xcalloc(play->clients, sizeof *free_at);
  for (uint32_t number = 0; number < play->operations; number++) {
    uint32_t client = 0;
    for (uint32_t i = 1; i < play->clients; i++)
      client = free_at[i] < free_at[client] ? i : client;
    free_at[client] = plan_operation(stage, number, free_at[client]);
  }
  free(free_at);
  qsort(stage->events, stage->event_count, sizeof *stage->events, compare_times);
  for (uint32_t i = 0; i < play->lies; i++)
    stage->operations[random_below(stage->random, play->operations)].lies = true;
}

/* ---- Executing the events ---- */

/* Returns a value that is present, one of the most recent values, or the next new one. */
static uint32_t some_value(const struct stage *stage) {
  if (stage->play->values > 0)
    return 1 + (uint32_t)random_below(stage->random, stage->play->values);
  if (stage->size > 0 && random_chance(stage->random, 0.5))
    return stage->held[random_below(stage->random, stage->size)];
  const uint32_t range = stage->newest < stage->play->clients + 2 ? stage->newest : stage->play->clients + 2;
  return stage->newest + 1 - (uint32_t)random_below(stage->random, range + 1);
}

static struct text json_of(const struct stage *stage, const uint32_t *values, size_t count, bool as_list) {
  struct bytes json = {0};
  const char *start = count == 0 ? "null" : "";
  bytes_append_format(&json, "%s", as_list ? "[" : start);
  for (size_t i = 0; i < count; i++)
    bytes_append_format(&json, "%s%u", i > 0 ? "," : "", values[i]);
  bytes_append_format(&json, "%s", as_list ? "]" : "");
  const struct text text = history_text(stage->history, (const char *)json.data, json.size);
  bytes_free(&json);
  return text;
}

static void invoke(struct stage *stage, struct played_operation *operation) {
  const struct object_model *model = stage->play->model;
  struct arguments arguments = {.kind = OPERATION_CALL,
                                .function = text_of(model->entry->functions[operation->function].name)};
  if (operation->function != model->filling || stage->play->values > 0)
    operation->value = some_value(stage);
  else if (stage->newest > 0 && random_chance(stage->random, stage->play->repeats))
    operation->value = some_value(stage);
  else
    operation->value = ++stage->newest;
  if (is_set(stage) ? operation->function != SET_READ : operation->function == PUT_IN)
    arguments.value = json_of(stage, &operation->value, 1, false);
  operation->position = stage->history->count;
  history_invoke(stage->history, (int64_t)operation->position, 0, &arguments, 0);
}

static void drop(struct stage *stage, uint32_t at) {
  memmove(&stage->held[at], &stage->held[at + 1], (--stage->size - at) * sizeof *stage->held);
}

static void act_on_set(struct stage *stage, struct played_operation *operation) {
  uint32_t at = 0;
  while (at < stage->size && stage->held[at] != operation->value)
    at++;
  if (operation->reports && at < stage->size)
    bytes_append(&operation->answered, &operation->value, sizeof operation->value);
  if (operation->function == SET_READ)
    bytes_append(&operation->answered, stage->held, stage->size * sizeof *stage->held);
  else if (operation->function == SET_ADD && at == stage->size)
    stage->held[stage->size++] = operation->value;
  else if (operation->function == SET_REMOVE && at < stage->size)
    drop(stage, at);
  else if (operation->function == SET_CONTAINS && at < stage->size)
    bytes_append(&operation->answered, &operation->value, sizeof operation->value);
}

/* Applies an operation. A drain removes one value at a time, and the rest when it completes. */
static void act(struct stage *stage, struct played_operation *operation) {
  const struct object_model *model = stage->play->model;
  if (is_set(stage)) {
    act_on_set(stage, operation);
  } else if (operation->function == PUT_IN) {
    stage->held[stage->size++] = operation->value;
  } else if (stage->size == 0 || operation->is_over) {
    operation->is_over = true;
  } else {
    uint32_t at = 0;
    if (model == &stack_model)
      at = stage->size - 1;
    else if (model != &queue_model)
      at = (uint32_t)random_below(stage->random, stage->size);
    bytes_append(&operation->answered, &stage->held[at], sizeof *stage->held);
    drop(stage, at);
  }
}

/* Falsifies a result by removing, replacing or adding a value. */
static void make_up(const struct stage *stage, struct bytes *answered, bool is_list) {
  uint32_t *values = (uint32_t *)(void *)answered->data;
  const size_t count = answered->size / sizeof *values;
  const uint32_t other = some_value(stage);
  if (count > 0 && (!is_list || random_chance(stage->random, 0.7))) {
    values[random_below(stage->random, count)] = values[count - 1];
    answered->size -= sizeof *values;
    if (is_set(stage) || random_chance(stage->random, 0.4))
      return;
  }
  bytes_append(answered, &other, sizeof other);
}

static void complete(struct stage *stage, struct played_operation *operation) {
  const bool is_list = operation->function == (is_set(stage) ? SET_READ : DRAIN);
  struct answer answer = {.code = ANSWER_OK};
  while (is_drain(stage, operation) && !operation->is_over)
    act(stage, operation);
  if (operation->lies)
    make_up(stage, &operation->answered, is_list);
  const size_t count = operation->answered.size / sizeof(uint32_t);
  if (operation->reports)
    answer.value = text_of((count > 0) == (operation->function == SET_REMOVE) ? "true" : "false");
  else if (is_set(stage) && operation->function == SET_CONTAINS)
    answer.value = text_of(count > 0 ? "true" : "false");
  else if (is_drain(stage, operation) && random_chance(stage->random, stage->play->silent))
    answer.value = text_of("\"exhausted\"");
  else if (is_list || (!is_set(stage) && operation->function == TAKE_OUT))
    answer.value = json_of(stage, (const uint32_t *)(void *)operation->answered.data, count, is_list);
  history_complete(stage->history, operation->position, OUTCOME_OK, &answer, 0);
}

struct history *played(const struct play *play, struct random *random) {
  struct stage stage = {.play = play,
                        .random = random,
                        .history = history_new(),
                        .operations = xcalloc(play->operations, sizeof *stage.operations),
                        .events = xcalloc(play->operations, (DRAIN_ACTS + 2) * sizeof *stage.events),
                        .held = xcalloc(play->given + (size_t)play->operations, sizeof *stage.held)};
  stage.history->model = text_of(play->model->entry->name);
  if (play->reports > 0)
    stage.history->conventions.returns[FUNCTION_ADD] = stage.history->conventions.returns[FUNCTION_REMOVE] =
        RETURNS_CHANGED;
  while (stage.size < play->given)
    stage.held[stage.size++] = ++stage.newest;
  plan(&stage);
  for (uint32_t i = 0; i < stage.event_count; i++) {
    const enum played_step step = stage.events[i].step;
    struct played_operation *operation = &stage.operations[stage.events[i].operation];
    if (step == INVOKES)
      invoke(&stage, operation);
    else if (step == ACTS)
      act(&stage, operation);
    else
      complete(&stage, operation);
  }
  for (uint32_t i = 0; i < play->operations; i++)
    bytes_free(&stage.operations[i].answered);
  free(stage.operations);
  free(stage.events);
  free(stage.held);
  return stage.history;
}

/* read_calls.c: the final read of objects, transactions and logs. */
#include "histories/values/log_call.h"
#include "workloads/final/readers.h"

/* A log that repeats entries may have this many for each append. */
#define COPIES_MAX 16

/* ---- Choosing the function ---- */

static void observe_call(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                         const struct answer *answer) {
  for (unsigned reader = 0; reader < FINAL_READS_MAX; reader++) {
    if (!text_equal(arguments->function, text_of(plan->model->final_reads[reader])))
      continue;
    plan->succeeded |= (unsigned)(outcome == OUTCOME_OK) << reader;
    plan->unsupported |= (unsigned)(answer->code == ANSWER_UNSUPPORTED) << reader;
  }
}

/* Prefers a function that has worked during the load. Returns FINAL_READS_MAX if the client has none. */
static unsigned choose_reader(const struct read_plan *plan) {
  for (unsigned reader = 0; reader < FINAL_READS_MAX; reader++)
    if (has_succeeded(plan, reader))
      return reader;
  for (unsigned reader = 0; reader < FINAL_READS_MAX; reader++)
    if (plan->model->final_reads[reader] && !(plan->unsupported >> reader & 1))
      return reader;
  return FINAL_READS_MAX;
}

static struct text reader_name(const struct read_plan *plan) {
  return text_of(plan->reader < FINAL_READS_MAX ? plan->model->final_reads[plan->reader] : NULL);
}

static size_t finish_keys(struct read_plan *plan) {
  plan->reader = choose_reader(plan);
  const int function = model_function(plan->model, reader_name(plan));
  plan->drains = function >= 0 && plan->model->functions[function].removes;
  return plan->reader == FINAL_READS_MAX ? 0 : generator_set_count(plan->generator) * plan->items_per_set;
}

static struct arguments call_on(struct reading *reading, int object) {
  char top[PATH_CAPACITY];
  generator_set_top(reading->plan->generator, reading->item / reading->plan->items_per_set, top);
  return workload_read(reading->plan->workload, top, object, reader_name(reading->plan), &reading->text);
}

static struct arguments next_key(struct reading *reading) {
  return call_on(reading,
                 reading->plan->items_per_set == 1 ? ALL_OBJECTS : (int)(reading->item % KEYS_PER_SET));
}

static struct arguments unused_key(struct reading *reading) {
  return call_on(reading, KEYS_PER_SET);
}

static enum reading_state learn_call(struct reading *reading, enum outcome outcome,
                                     const struct answer *answer) {
  const struct read_plan *plan = reading->plan;
  if (!plan->drains || outcome != OUTCOME_OK || !answer->value.data)
    return READING_COMPLETE;
  return ++reading->drained > generator_largest_set(plan->generator) ? READING_ENDLESS : READING_CONTINUES;
}

/* ---- Objects ---- */

/* A set whose client has no `read` is read element by element, so those are stored until a read succeeds. */
static void observe_object(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                           const struct answer *answer) {
  observe_call(plan, arguments, outcome, answer);
  if (outcome == OUTCOME_FAIL || has_succeeded(plan, 0) || plan->model != &model_table[MODEL_SET] ||
      !text_equal(arguments->function, text_of("add")))
    return;
  ARRAY_MAKE_ROOM(plan->elements, plan->element_count, plan->element_capacity);
  plan->elements[plan->element_count++] = plan->added.size;
  bytes_append_string(&plan->added, arguments->key.data, arguments->key.size);
  bytes_append_string(&plan->added, arguments->value.data, arguments->value.size);
}

static bool reads_elements(const struct read_plan *plan) {
  return text_equal(reader_name(plan), text_of("contains"));
}

static size_t finish_objects(struct read_plan *plan) {
  const size_t keys = finish_keys(plan);
  return reads_elements(plan) ? plan->element_count : keys;
}

static struct arguments next_object(struct reading *reading) {
  const struct read_plan *plan = reading->plan;
  if (!reads_elements(plan))
    return next_key(reading);
  const size_t offset = plan->elements[reading->item];
  struct reader stored = reader_make(plan->added.data + offset, plan->added.size - offset);
  struct arguments arguments = {.kind = OPERATION_CALL, .function = reader_name(plan)};
  arguments.key = reader_text(&stored);
  arguments.value = reader_text(&stored);
  return arguments;
}

static struct arguments probe_object(struct reading *reading) {
  return reads_elements(reading->plan) ? next_object(reading) : unused_key(reading);
}

const struct family_reader object_reader = {observe_object, finish_objects, NULL,
                                            next_object,    probe_object,   learn_call};

/* ---- Transactions ---- */

/* One transaction reads a whole working set, unless the client lacks some shapes of transactions. */
static size_t finish_transactions(struct read_plan *plan) {
  if (!generator_lacks_forms(plan->generator))
    plan->items_per_set = 1;
  return finish_keys(plan);
}

const struct family_reader transaction_reader = {observe_call, finish_transactions, NULL,
                                                 next_key,     unused_key,          learn_call};

/* ---- Logs ---- */

static void observe_log(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                        const struct answer *answer) {
  observe_call(plan, arguments, outcome, answer);
  /* In a log that several keys share, the first remaining offset may follow all entries of this one. */
  if (outcome != OUTCOME_OK || log_is_trimmed(answer->value))
    return;
  struct log_end *end =
      hash_table_add(&plan->ends, sizeof *end, checksum(arguments->key.data, arguments->key.size));
  const int64_t offset = log_end_of(arguments->function, answer->value);
  end->offset = offset > end->offset ? offset : end->offset;
}

static struct arguments next_poll(struct reading *reading) {
  struct arguments poll = next_key(reading);
  logs_begin_poll(&poll, reading->offset, &reading->text);
  return poll;
}

static struct arguments probe_log(struct reading *reading) {
  struct arguments poll = unused_key(reading);
  logs_begin_poll(&poll, reading->offset, &reading->text);
  return poll;
}

int64_t read_plan_end_of(const struct read_plan *plan, struct text key) {
  const struct log_end *end =
      plan->ends.count > 0 ? hash_table_find(&plan->ends, sizeof *end, checksum(key.data, key.size)) : NULL;
  return end ? end->offset : 0;
}

bool reading_is_behind(const struct reading *reading, const struct arguments *poll,
                       const struct answer *answer) {
  return reading->offset < read_plan_end_of(reading->plan, poll->key) &&
         log_end_of(poll->function, answer->value) <= reading->offset;
}

static enum reading_state learn_poll(struct reading *reading, enum outcome outcome,
                                     const struct answer *answer) {
  (void)outcome;
  const struct arguments poll = next_poll(reading);
  const int64_t offset = log_end_of(poll.function, answer->value);
  if (offset <= reading->offset)
    return reading_is_behind(reading, &poll, answer) ? READING_BEHIND : READING_COMPLETE;
  reading->offset = offset;
  return ++reading->drained > COPIES_MAX * generator_largest_set(reading->plan->generator)
             ? READING_ENDLESS
             : READING_CONTINUES;
}

const struct family_reader log_reader = {observe_log, finish_keys, NULL, next_poll, probe_log, learn_poll};

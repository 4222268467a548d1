/* plan.c: see plan.h.
 *
 * The plan stores no keys or paths, because the generator can name every working set again. The exception is
 * a set whose client has no `read`: its elements are stored. */
#include "workloads/final/plan.h"

#include <stdlib.h>

#include "workloads/final/readers.h"

#define READER_OF(family, check, reader, ...) [family] = &(reader),
static const struct family_reader *const readers[] = {FAMILY_TABLE(READER_OF)};

struct read_plan *read_plan_new(const struct generator *generator) {
  struct read_plan *plan = xcalloc(1, sizeof *plan);
  plan->generator = generator;
  plan->workload = generator_workload(generator);
  /* Only a file system's workload has a setup. The others are named after their models. */
  plan->model =
      model_traits(text_of(plan->workload->setup_count > 0 ? "fs" : plan->workload->description.name));
  plan->family = readers[plan->model->family];
  plan->items_per_set = KEYS_PER_SET;
  return plan;
}

void read_plan_free(struct read_plan *plan) {
  if (!plan)
    return;
  bytes_free(&plan->added);
  free(plan->elements);
  hash_table_free(&plan->ends, sizeof(struct log_end));
  free(plan);
}

void read_plan_learn(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                     const struct answer *answer) {
  plan->family->observe(plan, arguments, outcome, answer);
}

size_t read_plan_finish(struct read_plan *plan) {
  return plan->family->finish(plan);
}

bool read_plan_is_supported(const struct read_plan *plan) {
  return has_succeeded(plan, plan->reader);
}

bool read_plan_subscribes(const struct read_plan *plan) {
  return plan->model && plan->model->has_subscriptions;
}

bool read_plan_drains(const struct read_plan *plan) {
  return plan->drains;
}

void reading_begin(struct reading *reading, const struct read_plan *plan, size_t item) {
  bytes_clear(&reading->steps);
  *reading = (struct reading){.plan = plan, .item = item, .steps = reading->steps};
  if (plan->family->begin)
    plan->family->begin(reading);
}

void reading_free(struct reading *reading) {
  bytes_free(&reading->steps);
}

struct arguments reading_next(struct reading *reading) {
  return reading->plan->family->next(reading);
}

struct arguments reading_probe(struct reading *reading) {
  return reading->plan->family->probe(reading);
}

bool reading_is_answer(const struct arguments *arguments, enum outcome outcome, const struct answer *answer) {
  return operation_observes_state(
      &(struct operation){.arguments = arguments, .answer = answer, .outcome = outcome});
}

enum reading_state reading_learn(struct reading *reading, enum outcome outcome, const struct answer *answer) {
  return reading->plan->family->learn(reading, outcome, answer);
}

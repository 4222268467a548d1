/* plan.c: see plan.h.
 *
 * The plan stores no keys or paths, because the generator can name every working set again. The exception is
 * a set whose client has no `read`: its elements are stored. */
#include "workloads/final/plan.h"

#include <stdio.h>
#include <stdlib.h>

#include "histories/values/log_call.h"

/* Maximum number of operations for reading one working set. The loads build trees of a few dozen paths. */
#define STEPS_MAX 4096
/* A log that repeats entries may have this many for each append. */
#define COPIES_MAX 16

struct read_plan {
  const struct generator *generator;
  const struct workload *workload;
  const struct model_entry *model; /* NULL for a file system. */
  /* Bit set of the model's final reads (for a file system, of enum operation_kind) that have succeeded. */
  unsigned succeeded;
  unsigned unsupported; /* Bit set of the final reads that the client does not support. */
  unsigned reader;      /* Index of the final read that read_plan_finish() chose, or FINAL_READS_MAX. */
  struct bytes added;   /* Key and value of each element that a set may contain. */
  size_t *elements;     /* Offsets into `added`. */
  size_t element_count, element_capacity;
  struct hash_table ends; /* Of struct log_end */
};

struct log_end {
  uint64_t key;   /* A hash */
  int64_t offset; /* It follows the last entry that the load has seen. */
};

struct step {
  enum operation_kind kind;
  bool directory; /* The load uses this name for a directory. */
  char path[PATH_CAPACITY];
};

struct read_plan *read_plan_new(const struct generator *generator) {
  struct read_plan *plan = xcalloc(1, sizeof *plan);
  plan->generator = generator;
  plan->workload = generator_workload(generator);
  if (plan->workload->setup_count == 0)
    plan->model = &model_table[model_named(text_of(plan->workload->description.name))];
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

static bool has_succeeded(const struct read_plan *plan, unsigned bit) {
  return plan->succeeded >> bit & 1;
}

void read_plan_learn(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                     const struct answer *answer) {
  if (!plan->model) {
    plan->succeeded |= (unsigned)(outcome == OUTCOME_OK) << arguments->kind;
    return;
  }
  if (plan->model->family == LOG_FAMILY && outcome == OUTCOME_OK) {
    struct log_end *end =
        hash_table_add(&plan->ends, sizeof *end, checksum(arguments->key.data, arguments->key.size));
    const int64_t offset = log_end_of(arguments->function, answer->value);
    end->offset = offset > end->offset ? offset : end->offset;
  }
  for (unsigned reader = 0; reader < FINAL_READS_MAX; reader++) {
    if (!text_equal(arguments->function, text_of(plan->model->final_reads[reader])))
      continue;
    plan->succeeded |= (unsigned)(outcome == OUTCOME_OK) << reader;
    plan->unsupported |= (unsigned)(answer->code == ANSWER_UNSUPPORTED) << reader;
  }
  if (outcome == OUTCOME_FAIL || has_succeeded(plan, 0) || plan->model != &model_table[MODEL_SET] ||
      !text_equal(arguments->function, text_of("add")))
    return;
  ARRAY_MAKE_ROOM(plan->elements, plan->element_count, plan->element_capacity);
  plan->elements[plan->element_count++] = plan->added.size;
  bytes_append_string(&plan->added, arguments->key.data, arguments->key.size);
  bytes_append_string(&plan->added, arguments->value.data, arguments->value.size);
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

static bool reads_elements(const struct read_plan *plan) {
  return text_equal(reader_name(plan), text_of("contains"));
}

static size_t items_per_set(const struct read_plan *plan) {
  return plan->model && plan->model->family == TRANSACTION_FAMILY && !generator_lacks_forms(plan->generator)
             ? 1
             : KEYS_PER_SET;
}

size_t read_plan_finish(struct read_plan *plan) {
  const size_t sets = generator_set_count(plan->generator);
  if (!plan->model)
    return sets;
  plan->reader = choose_reader(plan);
  if (plan->reader == FINAL_READS_MAX)
    return 0;
  return reads_elements(plan) ? plan->element_count : sets * items_per_set(plan);
}

bool read_plan_is_supported(const struct read_plan *plan) {
  return has_succeeded(plan, plan->model ? plan->reader : OPERATION_STAT);
}

bool read_plan_drains(const struct read_plan *plan) {
  const int function = plan->model ? model_function(plan->model, reader_name(plan)) : -1;
  return function >= 0 && plan->model->functions[function].removes;
}

/* ---- File systems ---- */

static size_t step_count(const struct reading *reading) {
  return reading->steps.size / sizeof(struct step);
}

static struct step *current_step(const struct reading *reading) {
  return (struct step *)(void *)reading->steps.data + reading->done;
}

static void add_step(struct reading *reading, const struct step *step) {
  bytes_append(&reading->steps, step, sizeof *step);
}

static void add_child(struct reading *reading, const char *parent, const char *name, bool directory) {
  struct step step = {.kind = OPERATION_STAT, .directory = directory};
  const int size = snprintf(step.path, sizeof step.path, "%s/%s", parent, name);
  if ((size_t)size < sizeof step.path)
    add_step(reading, &step);
}

static bool is_listed(const struct answer *listing, const char *name) {
  for (size_t i = 0; i < listing->entry_count; i++)
    if (text_equal(listing->entries[i].name, text_of(name)))
      return true;
  return false;
}

/* Visits every directory name of the workload, because a listing may wrongly omit a subtree. Visits the files
 * that `listing` shows, or every file name if it is NULL. The checker reports any other listed name. */
static void add_children(struct reading *reading, const char *parent, const struct answer *listing) {
  const struct workload *workload = reading->plan->workload;
  for (size_t i = 0; i < NAMES_MAX && workload->directories[i]; i++)
    add_child(reading, parent, workload->directories[i], true);
  for (size_t i = 0; i < NAMES_MAX && workload->files[i]; i++)
    if (!listing || is_listed(listing, workload->files[i]))
      add_child(reading, parent, workload->files[i], false);
}

/* Adds the steps that follow from a successful one. Uses `list` and `blocks` only if they have worked during
 * the load. */
static void continue_walk(struct reading *reading, const struct answer *answer) {
  struct step step = *current_step(reading);
  if (step.kind == OPERATION_LIST)
    add_children(reading, step.path, answer->seen & SEEN_ENTRIES ? answer : NULL);
  if (step.kind != OPERATION_STAT)
    return;
  const bool directory = answer->seen & SEEN_KIND ? answer->inode_kind == INODE_DIRECTORY : step.directory;
  const bool may_have_blocks = !(answer->seen & SEEN_BLOCK_COUNT) || answer->block_count > 0;
  step.kind = directory ? OPERATION_LIST : OPERATION_BLOCKS;
  if (has_succeeded(reading->plan, step.kind) && (directory || may_have_blocks))
    add_step(reading, &step);
  else if (directory)
    add_children(reading, step.path, NULL);
}

/* ---- Reading ---- */

void reading_begin(struct reading *reading, const struct read_plan *plan, size_t item) {
  bytes_clear(&reading->steps);
  *reading = (struct reading){.plan = plan, .item = item, .steps = reading->steps};
  if (plan->model)
    return;
  struct step top = {.kind = OPERATION_STAT, .directory = true};
  generator_set_top(plan->generator, item, top.path);
  add_step(reading, &top);
}

void reading_free(struct reading *reading) {
  bytes_free(&reading->steps);
}

static struct arguments call_on(struct reading *reading, int object) {
  char top[PATH_CAPACITY];
  generator_set_top(reading->plan->generator, reading->item / items_per_set(reading->plan), top);
  struct arguments read =
      workload_read(reading->plan->workload, top, object, reader_name(reading->plan), &reading->text);
  if (reading->plan->model->family == LOG_FAMILY)
    logs_begin_poll(&read, reading->offset, &reading->text);
  return read;
}

struct arguments reading_next(struct reading *reading) {
  const struct read_plan *plan = reading->plan;
  if (!plan->model) {
    const struct step *step = current_step(reading);
    return (struct arguments){.kind = step->kind, .path = text_of(step->path)};
  }
  if (!reads_elements(plan))
    return call_on(reading, items_per_set(plan) == 1 ? ALL_OBJECTS : (int)(reading->item % KEYS_PER_SET));
  const size_t offset = plan->elements[reading->item];
  struct reader stored = reader_make(plan->added.data + offset, plan->added.size - offset);
  struct arguments arguments = {.kind = OPERATION_CALL, .function = reader_name(plan)};
  arguments.key = reader_text(&stored);
  arguments.value = reader_text(&stored);
  return arguments;
}

struct arguments reading_probe(struct reading *reading) {
  const struct read_plan *plan = reading->plan;
  return plan->model && !reads_elements(plan) ? call_on(reading, KEYS_PER_SET) : reading_next(reading);
}

bool reading_is_answer(const struct arguments *arguments, enum outcome outcome, const struct answer *answer) {
  return operation_observes_state(
      &(struct operation){.arguments = arguments, .answer = answer, .outcome = outcome});
}

bool reading_is_behind(const struct reading *reading, const struct arguments *poll,
                       const struct answer *answer) {
  if (reading->plan->ends.count == 0)
    return false;
  const struct log_end *end =
      hash_table_find(&reading->plan->ends, sizeof *end, checksum(poll->key.data, poll->key.size));
  return end && reading->offset < end->offset && log_end_of(poll->function, answer->value) <= reading->offset;
}

static enum reading_state learn_poll(struct reading *reading, const struct answer *answer) {
  const struct arguments poll = reading_next(reading);
  const int64_t offset = log_end_of(poll.function, answer->value);
  if (offset <= reading->offset)
    return reading_is_behind(reading, &poll, answer) ? READING_BEHIND : READING_COMPLETE;
  reading->offset = offset;
  return ++reading->drained > COPIES_MAX * generator_largest_set(reading->plan->generator)
             ? READING_ENDLESS
             : READING_CONTINUES;
}

enum reading_state reading_learn(struct reading *reading, enum outcome outcome, const struct answer *answer) {
  const struct read_plan *plan = reading->plan;
  if (plan->model && plan->model->family == LOG_FAMILY)
    return learn_poll(reading, answer);
  if (plan->model) {
    if (!read_plan_drains(plan) || outcome != OUTCOME_OK || !answer->value.data)
      return READING_COMPLETE;
    return ++reading->drained > generator_largest_set(plan->generator) ? READING_ENDLESS : READING_CONTINUES;
  }
  if (outcome == OUTCOME_OK)
    continue_walk(reading, answer);
  if (++reading->done == step_count(reading))
    return READING_COMPLETE;
  return step_count(reading) > STEPS_MAX ? READING_ENDLESS : READING_CONTINUES;
}

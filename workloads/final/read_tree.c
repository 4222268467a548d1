/* read_tree.c: the final read of a file system, which walks the tree of each working set. */
#include <stdio.h>

#include "workloads/final/readers.h"

/* Maximum number of operations for reading one working set. The loads build trees of a few dozen paths. */
#define STEPS_MAX 4096

struct step {
  enum operation_kind kind;
  bool directory; /* The load uses this name for a directory. */
  char path[PATH_CAPACITY];
};

static void observe(struct read_plan *plan, const struct arguments *arguments, enum outcome outcome,
                    const struct answer *answer) {
  (void)answer;
  plan->succeeded |= (unsigned)(outcome == OUTCOME_OK) << arguments->kind;
}

static size_t finish(struct read_plan *plan) {
  plan->reader = OPERATION_STAT;
  return generator_set_count(plan->generator);
}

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

static void begin(struct reading *reading) {
  struct step top = {.kind = OPERATION_STAT, .directory = true};
  generator_set_top(reading->plan->generator, reading->item, top.path);
  add_step(reading, &top);
}

static struct arguments next(struct reading *reading) {
  const struct step *step = current_step(reading);
  return (struct arguments){.kind = step->kind, .path = text_of(step->path)};
}

static enum reading_state learn(struct reading *reading, enum outcome outcome, const struct answer *answer) {
  if (outcome == OUTCOME_OK)
    continue_walk(reading, answer);
  if (++reading->done == step_count(reading))
    return READING_COMPLETE;
  return step_count(reading) > STEPS_MAX ? READING_ENDLESS : READING_CONTINUES;
}

const struct family_reader tree_reader = {observe, finish, begin, next, next, learn};

/* read_chosen.c: the final read of clients that choose their calls. */
#include <stdlib.h>

#include "workloads/final/readers.h"

static void observe_nothing(struct read_plan *, const struct arguments *, enum outcome,
                            const struct answer *) {}

static size_t count_keys(struct read_plan *plan) {
  return choices_key_count(plan->choices);
}

static struct arguments next_key(struct reading *reading) {
  return (struct arguments){.kind = OPERATION_CALL,
                            .key = text_of(choices_key(reading->plan->choices, reading->item))};
}

static enum reading_state learn_step(struct reading *reading, enum outcome, const struct answer *) {
  reading->done++;
  return reading->has_more ? READING_CONTINUES : READING_COMPLETE;
}

/* A probe reads a key again, because the client may have no call for an unused one. */
static const struct family_reader chosen_reader = {observe_nothing, count_keys, NULL,
                                                   next_key,        next_key,   learn_step};

struct read_plan *read_plan_of_choices(const struct choices *choices) {
  struct read_plan *plan = xmalloc(sizeof *plan);
  *plan = (struct read_plan){.choices = choices, .family = &chosen_reader};
  return plan;
}

/* keys.c: the workload of clients that choose their calls. It draws only a key, and whether a read is wanted.
 *
 * A user's model is asked about every step of the search, and its state usually depends on all earlier calls.
 * Its keys are therefore retired much sooner than those of the built-in models. A key may hold many objects,
 * so a group has only two. */
#include "workloads/chosen/choices.h"
#include "workloads/objects/objects.h"

#define HOT_KEYS 2
#define OPERATIONS_PER_SET 300
#define UNKNOWNS_PER_SET 6
#define CALLS_PER_COLD_KEY 8 /* Most services need a few calls before a key holds anything. */

void chosen_draw_on(struct draw *draw, int object) {
  draw_on(draw, object, CHOICE_FUNCTION);
  draw->arguments->role = CALL_WRITES;
}

static void draw_key(struct draw *draw) {
  chosen_draw_on(draw, (int)random_below(draw->random, HOT_KEYS));
  if (!draw->only_reads)
    return;
  draw->arguments->role = CALL_READS;
  draw_frozen_key(draw);
}

const struct object_workload workload_chosen = {
    .workload = {.description = {"chosen", "the calls that the client chooses"},
                 .operations_per_set = OPERATIONS_PER_SET,
                 .unknowns_per_set = UNKNOWNS_PER_SET,
                 .writes_per_cold_key = CALLS_PER_COLD_KEY,
                 .begin = objects_begin_keys,
                 .draw = draw_key,
                 .learn = learn_call},
    .overwrites = true};

/* cold.c: see cold.h. */
#include "workloads/final/cold.h"

#include <string.h>

/* A cold write is due after this many successful operations and this much time. The time bounds the size of
 * the final read for a fast system. A slow load gives cold writes a larger share. */
static const struct {
  uint64_t successes;
  int64_t interval_ns;
} paces[] = {{12, 25 * NS_PER_MS}, {4, 250 * NS_PER_MS}};

/* Each gap is lengthened by a random share up to this. Clients at a fixed rate take turns, so a constant gap
 * could send every cold write through the same client and node. */
#define DELAY_MAX_PERCENT 25

/* Keys of sets and queues receive several elements, because a broker may create a replicated log for each
 * key. Each key gets this many more than the previous one, so that a slow load completes some keys too. */
#define ELEMENTS_STEP 4

bool cold_is_due(const struct cold_data *cold, int64_t now_ns) {
  const unsigned percent = 100 + cold->delay_percent;
  for (size_t i = 0; i < ARRAY_SIZE(paces); i++)
    if (cold->successes >= (paces[i].successes * percent + 50) / 100 &&
        now_ns - cold->written_ns >= paces[i].interval_ns * percent / 100)
      return true;
  return false;
}

static void begin_cold_set(struct cold_data *cold, const struct generator *generator) {
  generator_begin_set(generator, COLD_GROUP, cold->set_count++, &cold->set);
  cold->step = 0;
  cold->is_removal_due = true;
}

static const char *next_key(struct cold_data *cold, const struct generator *generator) {
  if (cold->set_count == 0 || cold->step == KEYS_PER_SET)
    begin_cold_set(cold, generator);
  return cold->set.keys[cold->step++];
}

const char *cold_take_key(struct cold_data *cold, const struct generator *generator) {
  const char *key = next_key(cold, generator);
  if (key == cold->set.keys[COLD_REMOVED] && workload_removes(generator_workload(generator)))
    return next_key(cold, generator);
  return key;
}

static void draw_cold_call(struct cold_data *cold, struct draw *draw) {
  if (cold->elements_left == 0) {
    next_key(cold, draw->generator);
    if (cold->elements_per_key < COLD_ELEMENTS_MAX)
      cold->elements_per_key += ELEMENTS_STEP;
    const uint64_t usual = workload_overwrites(draw->workload) ? 1 : cold->elements_per_key;
    cold->elements_left = draw->workload->writes_per_cold_key ?: usual;
  }
  cold->elements_left--;
  draw_plain_write(draw, (int)cold->step - 1);
}

/* Step 0 creates the set's directory. Steps 1, 3, … create a file in it, and steps 2, 4, … set its value. */
static void draw_cold_file(struct cold_data *cold, struct draw *draw) {
  const char *const *files = draw->workload->files;
  assert(!files[NAMES_MAX - 1]);
  if (cold->step > 0 && cold->step % 2 == 0 && !cold->can_set)
    cold->step++;
  if (cold->step == 0 || !files[(cold->step - 1) / 2])
    begin_cold_set(cold, draw->generator);
  const size_t step = cold->step++;
  *draw->arguments = (struct arguments){.kind = OPERATION_MKDIR};
  draw_path(draw, step == 0 ? NULL : files[(step - 1) / 2]);
  if (step > 0)
    draw->arguments->kind = step % 2 == 1 ? OPERATION_CREATE : OPERATION_SET;
  if (draw->arguments->kind == OPERATION_SET)
    draw_value(draw);
}

/* Returns the set that loses an item when the set `current` has begun, or -1. A set with an even number loses
 * it at once. One with an odd number loses it when the load is twice as old, because a store may forget only
 * the removal of data that it has compacted, or that a node had before it was cut off. */
static int64_t set_to_remove_from(uint64_t current) {
  if (current % 2 == 1)
    return (int64_t)current - 1;
  return current > 0 && current % 4 == 0 ? (int64_t)current / 2 + 1 : -1;
}

static bool draw_file_removal(struct draw *draw) {
  bool deletes = false;
  for (const char *const *shape = draw->workload->shapes; *shape; shape++)
    deletes |= strcmp(*shape, "delete") == 0;
  *draw->arguments = (struct arguments){.kind = OPERATION_DELETE};
  draw_path(draw, draw->workload->files[COLD_REMOVED]);
  return deletes && !generator_lacks(draw->generator, draw->arguments);
}

/* Returns false if there is nothing to remove, or no function for it. */
static bool draw_cold_removal(struct cold_data *cold, const struct draw *draw) {
  assert(cold->set_count > 0);
  const int64_t number = set_to_remove_from(cold->set_count - 1);
  if (number < 0)
    return false;
  generator_begin_set(draw->generator, COLD_GROUP, (uint64_t)number, &cold->removal_set);
  struct draw removal = *draw;
  removal.set = &cold->removal_set;
  return draw->workload->setup_count == 0 ? draw_removal(&removal, COLD_REMOVED)
                                          : draw_file_removal(&removal);
}

void cold_draw(struct cold_data *cold, struct draw *draw, int64_t now_ns) {
  assert(draw->set == &cold->set);
  cold->successes = 0;
  cold->written_ns = now_ns;
  cold->delay_percent = (unsigned)random_below(draw->random, DELAY_MAX_PERCENT + 1);
  draw->note->cold = true;
  const bool removes = cold->is_removal_due && draw_cold_removal(cold, draw);
  cold->is_removal_due = false;
  if (removes)
    return;
  if (draw->workload->setup_count == 0)
    draw_cold_call(cold, draw);
  else
    draw_cold_file(cold, draw);
}

void cold_learn(struct cold_data *cold, const struct note *note, const struct arguments *arguments,
                enum outcome outcome) {
  if (outcome == OUTCOME_OK) {
    cold->successes++;
    cold->can_set |= arguments->kind == OPERATION_SET;
  } else if (note->cold && arguments->kind != OPERATION_CALL && arguments->kind != OPERATION_DELETE) {
    cold->step = 0; /* The remaining steps depend on this one. */
  }
}

/* recorded_schedule.h: converts the faults of a run into a schedule that another run can execute. */
#ifndef ASSAY_HARNESS_STORE_RECORDED_SCHEDULE_H
#define ASSAY_HARNESS_STORE_RECORDED_SCHEDULE_H

#include <jansson.h>

#include "harness/settings/settings.h"
#include "harness/store/timeline/timeline.h"

/* Returns a schedule (docs/reference/faults-and-schedules.md) of every fault whose installation began. Each
 * entry has its time, the number of elections before it, the time since the last of them, the primary at that
 * time, its targets and its parameters. Scripted faults that never occurred are listed in the schedule's
 * notes. */
json_t *recorded_schedule(const struct timeline *timeline, int64_t nodes, int64_t seed);

struct schedule_part {
  const bool *keep; /* Indexed by fault */
  int64_t repeats;
  int64_t first_ms;     /* The latest start of the first fault */
  int64_t after_ms;     /* The time without faults after each repetition */
  int64_t burst_gap_ms; /* Replaces `after_ms` between the repetitions of a single crash point */
};

/* Returns a schedule of some of the faults, with the duration of its load. They are timed by the clock only,
 * because the elections that an omitted fault caused will not happen. A round that loses all its faults
 * loses its time too. */
json_t *partial_schedule(const json_t *schedule, const struct schedule_part *part);

/* Returns a copy with all times multiplied by `factor`, for a run at another speed. Its load is `load_ms`
 * times that. */
json_t *stretched_schedule(const json_t *schedule, int64_t load_ms, double factor);

/* Returns how long the run with this test.json took to begin its load, or 0 if the schedule does not say. Its
 * nodes aged faster in that time too, so a slower replay needs that much more load. */
int64_t schedule_start_ms(const json_t *schedule, const json_t *test);

/* A shrunk schedule notes the duration of the load with which it was measured. It is 0 for any other. */
int64_t schedule_load_ms(const json_t *schedule);
void schedule_set_load_ms(json_t *schedule, int64_t load_ms);

#endif

/* plan.h: what the files that draw, write, shrink and carry out plans share. Private to simulator/. */
#ifndef ASSAY_SIMULATOR_PLAN_PLAN_H
#define ASSAY_SIMULATOR_PLAN_PLAN_H

#include "simulator/simulator.h"

/* What is ordinary in a plan, where another value is drawn to find what this one hides. */
#define PLAN_THRESHOLD 16384
#define PLAN_TRAILING 4096
#define PLAN_SEGMENT (256u << 10)
#define PLAN_CACHE (1u << 20)
#define PLAN_ROWS (64u << 10)
#define PLAN_WRITE (64u << 10)
#define PLAN_REQUEST_TIMEOUT_NS (2 * NS_PER_S)
#define PLAN_ATTEMPT_TIMEOUT_NS NS_PER_S

/* The name as it stands in workload_list(), or NULL. */
const char *plan_workload(const char *name);

/* Puts `plan->faults` in order of time; those of one time keep theirs. */
void plan_sort_faults(struct plan *plan);

/* -- plan_check.c -- */

/* The numbers that are members of struct plan itself, but for its seed. */
extern const struct parameter plan_parameters[];
extern const size_t plan_parameter_count;

/* Whether those are in their ranges and fit together. ERR_BAD_INPUT: the message begins with the member. */
int plan_check_parameters(const struct plan *plan, struct error *error);
/* Whether a plan whose numbers were changed can be run, written and read again: the same of all its numbers.
 * Its faults are not looked at. */
int plan_check(const struct plan *plan, struct error *error);

/* -- limits.c -- */

/* The members of a plan's `limits`. Each may be 0 too. */
extern const struct parameter limit_parameters[];
extern const size_t limit_parameter_count;

/* Those of a seed. */
struct master_limits limits_draw(struct random *random);
/* Makes some of those small that limits_draw() leaves alone. */
void limits_draw_rare(struct master_limits *limits, struct random *random);
/* What a master is given: the numbers of production where the plan has 0. */
struct master_limits limits_in_force(const struct master_limits *planned);

/* -- plan_json.c -- */

/* What plan_write and plan_read put into a file and take from one; `path` is for messages. */
int plan_encode(const struct plan *plan, struct bytes *text, struct error *error);
int plan_decode(const void *text, size_t size, const char *path, struct plan *plan, struct error *error);

/* -- shrink.c -- */

/* What plan_shrink asks of a simulation, so that it can be tried on something simpler. `last`: the smallest
 * plan was found, and all that is known of it is wanted. */
typedef void shrink_run(void *context, const struct plan *plan, bool last, struct simulation_result *result);
void plan_shrink_with(const struct plan *plan, shrink_run *run, void *run_context, size_t runs_max,
                      void (*progress)(void *context, const struct shrink_progress *progress), void *context,
                      struct plan *smaller, struct simulation_result *result);

#endif

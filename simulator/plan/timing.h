/* timing.h: when the faults of a plan come: by the clock, on a count of elections, on a step of some node, or
 * one after the other. What they do then is for faults.c. */
#ifndef ASSAY_SIMULATOR_PLAN_TIMING_H
#define ASSAY_SIMULATOR_PLAN_TIMING_H

#include "simulator/world/world.h"

struct sim_timing;

/* Calls `come` once at most for each fault, as an event of the world or at the beginning of one: with its
 * place in the plan, and the node on whose step it comes, or an entry that it follows came; -1: nobody's. The
 * plan must outlive it. */
struct sim_timing *sim_timing_new(struct sim_world *world, const struct plan *plan,
                                  void (*come)(void *owner, size_t which, int stepper), void *owner);
/* Of the steps, the world cannot see this one. */
void sim_timing_elected(struct sim_timing *timing, int node);
void sim_timing_free(struct sim_timing *timing);

#endif

/* episode.h: what episodes are written with. Private to faults/episodes/.
 *
 * Lengths are measured in election time-outs, for that is the time in which a cluster takes notice: shorter
 * faults are met by retries, longer ones by a new leader. */
#ifndef ASSAY_FAULTS_EPISODES_EPISODE_H
#define ASSAY_FAULTS_EPISODES_EPISODE_H

#include <math.h>

#include "faults/script.h"

#define SCHEDULE_MAX 200
#define LONGEST_NS (20 * NS_PER_S)

/* What C leaves the order of open, compilers may draw in any: the arguments of one call each come from a
 * stream of their own, so that a seed is the same plan whoever compiled it. */
struct episodes {
  const struct episodes_options *options;
  struct planned_fault *faults;
  size_t count;
  struct random random;                      /* what an episode is made of, and how strong */
  struct random times, whom, coins, details; /* of its faults */
  double length;                             /* of all faults of the plan: 1 is ordinary */
  double kills;                              /* chance that a crash leaves the power on */
  struct planned_fault beyond;               /* what comes too late is drawn and dropped */
};

#define BIT(kind) (1u << FAULT_##kind)
#define CHANGES                                                                                              \
  (BIT(MEMBERSHIP_ADD) | BIT(MEMBERSHIP_PROMOTE) | BIT(MEMBERSHIP_DEMOTE) | BIT(MEMBERSHIP_REMOVE) |         \
   BIT(MEMBERSHIP_TRANSFER))

struct episode {
  unsigned uses; /* kinds of faults. BIT(POWER_LOSS) without BIT(KILL): either of them will do */
  double weight;
  void (*draw)(struct episodes *schedule, int64_t at); /* NULL: the fault alone, by episodes_draw_lone() */
  double focus;     /* its weight among those that a whole plan may dwell on; 0: none does */
  unsigned needs;   /* enum episode_needs, of such a plan */
  size_t nodes_min; /* of such a plan */
};

struct episode_table {
  const struct episode *episodes;
  size_t count;
};

/* One for each file. */
extern const struct episode_table lone_episodes, combined_episodes, step_episodes, member_episodes,
    shared_episodes;

void episodes_draw_lone(struct episodes *schedule, enum fault_kind kind, int64_t at);

/* ---- When, how long, what ---- */

static inline double scale(struct random *random, double low, double high) {
  return low * pow(high / low, random_unit(random));
}

/* Whole microseconds: plans are read by people. */
static inline int64_t whole_us(double ns) {
  return (int64_t)(ns / 1e3) * NS_PER_US;
}

/* Between so many election time-outs, as often below as above the middle of their logarithms. */
static inline int64_t span(struct episodes *schedule, double low, double high) {
  const double ns =
      scale(&schedule->times, low, high) * (double)schedule->options->election_ns * schedule->length;
  return whole_us(fmin(ns, (double)LONGEST_NS));
}

/* After a step: as soon as the news is under way, or some writes later. */
static inline int64_t moment(struct episodes *schedule) {
  return whole_us(scale(&schedule->random, 0.1e6, 200e6));
}

/* The strength of a slow disk whose writes take between so many election time-outs. */
static inline double slowness(struct episodes *schedule, double low, double high) {
  const double write_ns = scale(&schedule->random, low, high) * (double)schedule->options->election_ns;
  return fmax(round(write_ns / fmax((double)schedule->options->disk_ns, 1e3)), 1);
}

static inline bool chance(struct episodes *schedule, double probability) {
  return random_chance(&schedule->coins, probability);
}

/* Just that kind. */
static inline struct planned_fault *add_exactly(struct episodes *schedule, enum fault_kind kind,
                                                enum whom whom, int64_t at_ns, int64_t for_ns) {
  const struct episodes_options *options = schedule->options;
  const bool late = at_ns >= options->duration_ns || schedule->count == SCHEDULE_MAX;
  struct planned_fault *planned = late ? &schedule->beyond : &schedule->faults[schedule->count++];
  const size_t node = (size_t)random_below(&schedule->details, options->nodes);
  *planned = (struct planned_fault){.kind = kind,
                                    .whom = whom,
                                    .at_ns = at_ns,
                                    .for_ns = for_ns,
                                    .primary = -1,
                                    .draw = random_next(&schedule->details) >> 32};
  planned->targets[node] = whom == WHOM_LISTED;
  return planned;
}

/* A loss of power stands for any crash: as often as the plan has it, only the process is killed. */
static inline struct planned_fault *add(struct episodes *schedule, enum fault_kind kind, enum whom whom,
                                        int64_t at_ns, int64_t for_ns) {
  const bool kills = kind == FAULT_POWER_LOSS && random_chance(&schedule->details, schedule->kills);
  return add_exactly(schedule, kills ? FAULT_KILL : kind, whom, at_ns, for_ns);
}

/* It comes `after_ns` after a step. Those of one `at_ns` wait their turn: planned_fault_follows(). */
static inline struct planned_fault *on(struct planned_fault *planned, enum step step, int64_t after_ns) {
  planned->on = (struct script_event){.set = true, .next = true, .step = step};
  planned->after_ns = after_ns;
  return planned;
}

/* … after the one before it. */
static inline struct planned_fault *then(struct planned_fault *planned, int64_t after_ns) {
  return on(planned, STEP_PREVIOUS, after_ns);
}

/* At that node, whatever was drawn. */
static inline void add_at(struct episodes *schedule, enum fault_kind kind, size_t node, int64_t at_ns,
                          int64_t for_ns) {
  struct planned_fault *planned = add(schedule, kind, WHOM_LISTED, at_ns, for_ns);
  memset(planned->targets, false, sizeof planned->targets);
  planned->targets[node] = true;
}

/* Between 0.3 and 100 s: the strength of a wall clock that is set back. */
static inline double set_back(struct episodes *schedule) {
  return -round(scale(&schedule->random, 0.3, 100) * 1000) / 1000;
}

/* ---- Whom ---- */

static inline enum whom one(struct episodes *schedule) {
  const double draw = random_unit(&schedule->whom);
  return draw < 0.55 ? WHOM_PRIMARY : draw < 0.85 ? WHOM_FOLLOWER : WHOM_LISTED;
}

static inline enum whom some(struct episodes *schedule) {
  const double draw = random_unit(&schedule->whom);
  return draw < 0.7 ? one(schedule) : draw < 0.82 ? WHOM_MINORITY : draw < 0.92 ? WHOM_MAJORITY : WHOM_ALL;
}

/* All of them together would be cut off from nobody. */
static inline enum whom part(struct episodes *schedule) {
  const enum whom target = some(schedule);
  return target == WHOM_ALL ? WHOM_PRIMARY : target;
}

static inline enum whom everybody(struct episodes *schedule) {
  (void)schedule;
  return WHOM_ALL;
}

static inline enum whom mostly_primary(struct episodes *schedule) {
  return chance(schedule, 0.8) ? WHOM_PRIMARY : part(schedule);
}

/* The others must hold all of it, and whoever leads is one of them. */
static inline enum whom spare_one(struct episodes *schedule) {
  return chance(schedule, 0.8) ? WHOM_FOLLOWER : WHOM_LISTED;
}

#endif

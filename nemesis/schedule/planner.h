/* planner.h: chooses the next random fault and its timing from a seed. Does no I/O.
 *
 * The families take turns, in an order that is shuffled for each round, so every family gets its share of a
 * run. Within a family, faults that target the primary alternate with the others, because they reveal the
 * most bugs. Each of the two groups is dealt from a shuffled deck, so every fault is eventually used.
 *
 * The plan does not depend on the cluster's behaviour. Only target selection does, and it uses a separate
 * random stream. A seed therefore yields the same sequence of faults and planned durations in every run. A
 * fault that finds no target is replaced for that turn, without shifting later faults. */
#ifndef ASSAY_NEMESIS_SCHEDULE_PLANNER_H
#define ASSAY_NEMESIS_SCHEDULE_PLANNER_H

#include "nemesis/schedule/fault.h"
#include "nemesis/schedule/script.h"

/* With these defaults, nine faults have started after at most 52 s, so a one-minute run with three families
 * has three faults of each. */
#define INTERVAL_DEFAULT_NS (1800 * NS_PER_MS)
#define DURATION_DEFAULT_NS (2400 * NS_PER_MS)

struct nemesis_plan {
  uint64_t number; /* Sequence number, from 1. Identifies all events of one injection. */
  const struct fault *fault;
  bool drawn;    /* The fault is random, not scripted. */
  bool overlaps; /* The fault starts while the previous one is still active. */
  /* Delay before the injection: from the previous injection if `overlaps`, otherwise from the last heal. */
  int64_t wait_ns;
  int64_t took_ns;     /* See `took_ns` in struct planned_fault. */
  int64_t duration_ns; /* Time from the injection to the heal. */
  struct random aim;
  int removed_primary; /* Set with the targets: the primary's number if failover_is_expected(), or 0. */
  unsigned followed;  /* For a follow-up (follow_up.h), the nodes that it may hit; bit 0 is the first node. */
  bool awaits_return; /* `wait_ns` counts from when one of them is back in service. */
  const char *list;   /* Names its role, if the fault list of the schedule does not; otherwise NULL */
  uint64_t round;     /* This and the next are as in struct planned_fault. */
  bool is_bounce;
  int64_t planned_ns; /* For the fault of a round, the time from which its duration counts; otherwise 0 */
  bool accompanies;   /* It is a clock fault that begins and ends with a partition. */
};

/* Faults in random order, dealt one at a time. The deck is reshuffled when it runs out. */
struct deck {
  const struct fault *faults[FAULTS_MAX];
  size_t count, dealt;
};

/* The deck must not be empty. */
const struct fault *deck_deal(struct deck *deck, struct random *random);

struct planner_family {
  const char *name;
  struct deck at_primary, others;
  bool primary_last; /* The last fault dealt from this family targets the primary. */
};

struct planner {
  struct random random;
  int64_t interval_ns, duration_ns;
  struct planner_family families[FAMILIES_MAX];
  size_t family_count;
  size_t round[FAMILIES_MAX]; /* Family indexes, in the order of the current round. */
  size_t turn;
  uint64_t planned;
  const struct fault *last; /* The most recently planned fault. */
  int64_t last_duration_ns;
  bool last_overlaps;
  bool plans_overlaps; /* Some of the selected faults prefer to overlap with others. */
};

/* Initializes the planner. A fault that this cluster can never support is omitted, unless its family has no
 * supported fault. The interval and the duration are means; 0 selects the defaults. */
void planner_init(struct planner *planner, uint64_t seed, const struct fault *const *faults, size_t count,
                  const struct facts *facts, int64_t interval_ns, int64_t duration_ns);

/* Returns true if the faults affect different resources, and neither is exclusive (`alone`). */
bool faults_may_overlap(const struct fault *one, const struct fault *other);

/* Plans the next fault. Returns false if the planner has no faults to choose from. */
bool planner_next(struct planner *planner, struct nemesis_plan *plan);

/* Plans this fault out of turn, soon and for at most that long, unless it has a longer minimum. */
void planner_plan_turn(struct planner *planner, const struct fault *fault, int64_t duration_max_ns,
                       struct nemesis_plan *plan);

/* Replaces a plan that needs a primary with a fault of the same family that does not. Returns false if the
 * plan needs no primary, or if the family has no such fault. */
bool planner_substitute(struct planner *planner, struct nemesis_plan *plan);

/* ---- Mixes, swarms, paces ---- */

/* The mean interval between faults and their mean duration; 0 selects the default. */
struct tempo {
  int64_t interval_ns, duration_ns;
};

/* Fills the unset fields of `tempo` from the first mix in the list that defines them. */
void mix_tempo(const char *list, struct tempo *tempo);

/* The fault list word that lets the seed pick the tempo and a subset of the listed faults (of all faults, if
 * nothing else is listed). */
#define SWARM "swarm"

/* Removes some of the faults and changes the tempo, depending only on the seed. At least one fault remains.
 * Omitting faults exposes bugs that they would otherwise mask; see Groce et al., Swarm Testing, ISSTA
 * 2012. */
void swarm_draw(uint64_t seed, const struct fault **faults, size_t *count, struct tempo *tempo);

/* The faults of a swarm on one cluster. */
struct swarm {
  uint64_t seed;
  const struct fault *possible[FAULTS_MAX]; /* The listed faults that the cluster supports */
  const struct fault *drawn[FAULTS_MAX];    /* Those of them that the seed picks */
  size_t possible_count, drawn_count;
};

/* Removes from both lists the faults that the cluster does not support, or that need one of the
 * CAPABILITY_BITs `lacking`. If no drawn fault remains, draws again from the possible ones. */
void swarm_restrict(struct swarm *swarm, const struct facts *facts, unsigned lacking);

/* Faults with their own intervals. Each pace has one entry in a script that is not due yet. */
struct paces {
  struct pace *all;
  size_t count;
  int64_t duration_ns; /* The mean fault duration, or 0 for the default */
  struct facts facts;
};

/* Removes the faults that `texts` names from `faults`, and adds the first entry of each pace to `script`.
 * `texts` is a validated, NULL-terminated array, or NULL. */
struct paces paces_begin(const char *const *texts, uint64_t seed, int64_t duration_ns,
                         const struct facts *facts, const struct fault **faults, size_t *count,
                         struct script *script);
/* Adds the next entry of each pace whose last one is due. */
void paces_continue(struct paces *paces, struct script *script, int64_t now_ns);
void paces_free(struct paces *paces);

/* Returns a uniform value in [mean / 2, 3/2 mean]. The bounded range also bounds the number of faults in a
 * run. */
int64_t planner_around(struct random *random, int64_t mean_ns);

#endif

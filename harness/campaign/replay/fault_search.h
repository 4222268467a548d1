/* fault_search.h: searches for a few faults of a schedule that cause the same violation, and measures how
 * often they do.
 *
 * A real cluster is not deterministic, so a candidate gets several tries. Most candidates are wrong, so each
 * gets its first try before any gets its second. The cheap and likely ones come first. Delta debugging
 * (Zeller and Hildebrandt, TSE 2002) then reduces the first that reproduces the violation. It removes whole
 * rounds before single faults. */
#ifndef ASSAY_HARNESS_CAMPAIGN_REPLAY_FAULT_SEARCH_H
#define ASSAY_HARNESS_CAMPAIGN_REPLAY_FAULT_SEARCH_H

#include "harness/judge/recurrence.h"

struct candidate {
  bool *set;       /* Indexed by fault */
  size_t size;     /* The number of faults in the set */
  int64_t repeats; /* How often the set is injected; 0 for the recorded schedule with its own timing */
  /* The search favours lucky candidates, so its tries are no part of the measurement. */
  struct recurrence searched, measured;
  size_t number; /* From 1, in the order of creation */
  struct candidate *next;
};

struct choices {
  struct candidate **items;
  size_t count, capacity;
};

struct fault_search {
  size_t count;             /* The number of faults */
  size_t suspects;          /* The number of faults that began before the violation; at least 1 */
  size_t earliest;          /* The number that began before the run's first violation; 0 if unknown */
  const char *const *names; /* Indexed by fault */
  /* For each fault, how often it is injected if it stands alone, or 0 to search for that. May be NULL. */
  const int64_t *bursts;
  /* For each fault, the number of its round, or 0 if it lasts through all of them. NULL without rounds. */
  const int64_t *rounds;
  size_t likeliest; /* The number of the fault to try first, from 1; 0 for none */
  bool knows_cause; /* That fault evidently caused the violation. */
  int64_t tries;    /* For each candidate */
  /* Makes one try and adds it to `tally`, unless it failed. */
  void (*run)(void *context, const struct candidate *candidate, struct recurrence *tally);
  /* Returns true if no try of the candidate may begin. `wants_reserve` asks to leave time for the
   * measurement. */
  bool (*is_over)(void *context, const struct candidate *candidate, bool wants_reserve);
  void *context;

  /* During run(): its candidate, and then those of the next tries if this one misses. */
  struct choices upcoming;
  struct candidate *best;     /* NULL if the violation did not recur */
  struct candidate *previous; /* The best one before it; may be NULL */
  bool is_cut_short;          /* is_over() ended the search or the measurement */
  struct candidate *candidates;
};

void fault_search_run(struct fault_search *search);
void fault_search_free(struct fault_search *search);

#endif

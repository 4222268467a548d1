/* guide.h: the public header of simulator/guide: a search that keeps the plans that reach something new, and
 * varies them, as AFL and libFuzzer do with inputs.
 *
 *   directory ──▶ replayed ─┐
 *   plan_draw ──▶ drawn ────┼─▶ guide_run ──▶ features ──▶ any new? ──▶ kept, and written to the directory
 *   kept ───────▶ varied ───┘
 *
 * A *feature* is a state of the cluster (states.c) or, where the build counts them, a branch of the master
 * (branches.c). Runs are numbered from 1. One process prepares them in that order; processes that it forks
 * after guide_open run them in any. The plan of a run depends on the seed, on the directory as it was at
 * guide_open, and on runs that lie far enough behind: never on how many processes there are. */
#ifndef ASSAY_SIMULATOR_GUIDE_GUIDE_H
#define ASSAY_SIMULATOR_GUIDE_GUIDE_H

#include "simulator/simulator.h"

enum guide_task {
  GUIDE_SEARCH,   /* replays the corpus, and goes on without end */
  GUIDE_REPLAY,   /* replays it, and needs no right to write there */
  GUIDE_MERGE,    /* replays it and the `others`, and takes of those what adds to it */
  GUIDE_MINIMISE, /* replays it, and removes what adds nothing */
};

/* What they point to must outlive the guide. */
struct guide_options {
  enum guide_task task;
  const char *directory; /* of the corpus; made when it is missing, but to be replayed or minimised */
  char *const *others;   /* directories, only read */
  size_t other_count;
  uint64_t seed;
  struct plan_options draw; /* plan_draw accepts them */
  /* Of each file that is no plan: it is passed over, and left where it is. */
  void (*damaged)(void *context, const struct error *why);
  void *context;
};

struct guide_totals {
  uint64_t plans;                    /* in the corpus now, but for what others have added meanwhile */
  uint64_t replayed, damaged;        /* of the files that were there */
  uint64_t kept, removed;            /* files */
  uint64_t states, branches;         /* reached; no branches where the build does not count them */
  uint64_t new_states, new_branches; /* of those, by no plan that was in the corpus */
};

struct guide;

/* Reads the corpus. ERR_BAD_INPUT or ERR_IO when a directory cannot be used. */
int guide_open(const struct guide_options *options, struct guide **guide, struct error *error);
void guide_free(struct guide *guide);

/* How many runs replay files: the first ones. Only a search has more. */
uint64_t guide_replays(const struct guide *guide);

/* The runs up to this one must have ended before `run` is prepared; 0: none. */
uint64_t guide_awaits(uint64_t run);
/* Learns from those, and makes the plan of `run`. ERR_IO, ERR_NO_SPACE: a plan that is kept cannot be
 * written. */
int guide_prepare(struct guide *guide, uint64_t run, struct error *error);
/* Of a run that was prepared and that nobody has awaited yet; the guide's own. */
const struct plan *guide_plan(const struct guide *guide, uint64_t run);

/* Of the text of its file: what a corpus names it by. */
uint64_t guide_plan_checksum(const struct plan *plan);

/* simulate(), of a run that was prepared, here or in a forked process. Of a run that has evidence, or whose
 * process dies, nothing is learned and nothing is kept. */
void guide_run(struct guide *guide, uint64_t run, const struct simulation_options *options,
               struct simulation_result *result);

/* After so many runs have ended: learns from the last of them. If all files were replayed, merges or
 * minimises, and notes in which order to replay them next time. Errors as of guide_prepare. */
int guide_finish(struct guide *guide, uint64_t runs, struct error *error);

struct guide_totals guide_totals(const struct guide *guide);

#endif

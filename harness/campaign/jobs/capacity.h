/* capacity.h: measures how many runs fit on this machine, for --jobs auto. */
#ifndef ASSAY_HARNESS_CAMPAIGN_JOBS_CAPACITY_H
#define ASSAY_HARNESS_CAMPAIGN_JOBS_CAPACITY_H

#include "base/base.h"
#include "base/machine.h"

/* What a period has shown. Processors are counted in cores, as means over the period. */
struct usage {
  double runs;          /* The mean number of simultaneous runs */
  double cores, busy;   /* Those that the runs may use, and those that any process used */
  double quota;         /* What the cgroup and Slurm allow, or INFINITY */
  double cores_per_run; /* Likewise a mean */
  double memory, memory_per_run;
};

/* Returns the number of runs for the next period, at least 1. */
int64_t capacity_of(const struct usage *usage);

struct capacity {
  uint64_t memory;              /* Available before the first run */
  double earlier_seconds;       /* The processor time of child processes until then */
  int64_t sampled_ns, ended_ns; /* The latter is the duration of all finished runs. */
  /* The current period */
  int64_t began_ns, running_ns;
  struct processor_ticks times;
  uint64_t least_memory;
  size_t most_runs;
};

void capacity_begin(struct capacity *capacity);
/* Call this several times a second. */
void capacity_sample(struct capacity *capacity, size_t runs);
void capacity_note_end(struct capacity *capacity, int64_t run_ns);
/* Returns the new number of runs, or 0 if the period is too short for that. */
int64_t capacity_review(struct capacity *capacity);

#endif

#include "harness/campaign/jobs/capacity.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#define SHARE 0.7          /* Runs have peaks, such as their start and their check. */
#define SHARE_OF_PAIR 0.95 /* Otherwise a run that needs most of one core would leave a second one idle. */
#define GROWTH_MAX 3
#define RUNS_AT_FIRST 2
#define CORES_PER_RUN_MIN 0.05
#define PERIOD_MIN_NS (3 * NS_PER_S)

static double runs_within(const struct usage *usage, double share) {
  const double each = fmax(usage->cores_per_run, CORES_PER_RUN_MIN);
  return fmin(usage->runs + (share * usage->cores - usage->busy) / each, share * usage->quota / each);
}

int64_t capacity_of(const struct usage *usage) {
  double runs = fmax(runs_within(usage, SHARE), fmin(runs_within(usage, SHARE_OF_PAIR), 2));
  runs = fmin(runs, SHARE * usage->memory / fmax(usage->memory_per_run, 1));
  return (int64_t)fmax(1, fmin(runs, GROWTH_MAX * ceil(usage->runs)));
}

static double seconds_of_children(void) {
  struct rusage used = {0};
  getrusage(RUSAGE_CHILDREN, &used);
  return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
         (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

static void begin_period(struct capacity *capacity) {
  capacity->began_ns = capacity->sampled_ns = time_monotonic_ns();
  capacity->running_ns = 0;
  capacity->times = processor_ticks();
  capacity->least_memory = capacity->memory;
  capacity->most_runs = 1;
}

void capacity_begin(struct capacity *capacity) {
  *capacity = (struct capacity){.memory = memory_available(), .earlier_seconds = seconds_of_children()};
  begin_period(capacity);
}

void capacity_sample(struct capacity *capacity, size_t runs) {
  const int64_t now_ns = time_monotonic_ns();
  const uint64_t memory = memory_available();
  capacity->running_ns += (now_ns - capacity->sampled_ns) * (int64_t)runs;
  capacity->sampled_ns = now_ns;
  capacity->least_memory = MIN(capacity->least_memory, memory);
  capacity->most_runs = MAX(capacity->most_runs, runs);
}

/* Not every site enforces what Slurm allots. */
static double quota_of_cores(void) {
  const double allotted = strtod(getenv("SLURM_CPUS_PER_TASK") ?: "0", NULL);
  return fmin(cgroup_processor_limit("/proc/self/cgroup", "/sys/fs/cgroup"),
              allotted > 0 ? allotted : INFINITY);
}

void capacity_note_end(struct capacity *capacity, int64_t run_ns) {
  capacity->ended_ns += run_ns;
}

int64_t capacity_review(struct capacity *capacity) {
  const int64_t period_ns = capacity->sampled_ns - capacity->began_ns;
  const struct processor_ticks now = processor_ticks(), *before = &capacity->times;
  if (period_ns < PERIOD_MIN_NS || now.all <= before->all)
    return 0;
  struct usage usage = {
      .runs = (double)capacity->running_ns / (double)period_ns,
      .cores = now.cores,
      .busy = now.cores * (1 - ((double)now.idle - (double)before->idle) / (double)(now.all - before->all)),
      .quota = quota_of_cores(),
      .memory = fmin((double)capacity->memory, (double)memory_limit()),
      .memory_per_run = (double)(capacity->memory - capacity->least_memory) / (double)capacity->most_runs};
  begin_period(capacity);
  /* The time of a child is known only after its end. Until then, a run may not have reached its load. */
  if (capacity->ended_ns == 0) {
    usage.cores_per_run = usage.busy / fmax(usage.runs, 1);
    return MIN(capacity_of(&usage), RUNS_AT_FIRST);
  }
  usage.cores_per_run =
      (seconds_of_children() - capacity->earlier_seconds) * 1e9 / (double)capacity->ended_ns;
  return capacity_of(&usage);
}

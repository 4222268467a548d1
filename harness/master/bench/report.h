/* report.h: the output of `assay bench master`. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_REPORT_H
#define ASSAY_HARNESS_MASTER_BENCH_REPORT_H

#include "harness/master/bench/cases.h"
#include "harness/master/bench/histogram.h"

#define RUNS_MAX 99
#define SYSTEMS_MAX 5u

/* Results of one run of one case on one system. */
struct run_figures {
  double per_second;
  double p50_us, p90_us, p99_us, p999_us, max_us;
  double cpu_us; /* CPU time of nodes and clients per response; background load barely affects it */
};

/* Results of one case on one system, shown as one row. */
struct bench_row {
  /* Number of completed runs. It is 0 if the system lacks the operation or the benchmark stopped before this
   * row's first run. */
  size_t measured;
  struct run_figures runs[RUNS_MAX];
  struct histogram latencies; /* merged over all runs */
  uint64_t failed, unsent;
  const char *first_error;
};

/* Background load of the machine over all runs. */
struct noise {
  double spin_least, spin_most; /* fastest and slowest CPU probe, in microseconds */
  double syncs[RUNS_MAX * CASES_MAX * SYSTEMS_MAX + 1];
  size_t sync_count;
  /* Sum and maximum, over `foreign_count` runs, of the fraction of CPU time (0 to 1) that other processes
   * used. */
  double foreign_sum, foreign_most;
  size_t foreign_count;
};

struct bench_report {
  const struct load_case *cases;
  size_t case_count;
  const char *const *systems; /* system names: the reference master first, then the peers */
  size_t system_count;
  size_t nodes;
  int64_t time_ns;
  uint64_t rate; /* requests per second; 0 for a closed loop */
  const struct noise *noise;
  const struct bench_row *rows; /* indexed by case * system_count + system */
};

void report_print_json(const struct bench_report *report);
void report_print_table(const struct bench_report *report);

/* Writes the latencies in microseconds to `path`. If there are several rows, each goes to
 * "<path>.<case>.<system>". */
int report_write_histograms(const struct bench_report *report, const char *path, struct error *error);

#endif

#include "harness/master/bench/report.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define RATIO_SIZE 32u

struct spread {
  double least, median, most;
};

/* Figures over all runs of a row. They are medians, except that `most_us` is the maximum. */
struct row_figures {
  struct spread per_second;
  double p50_us, p90_us, p99_us, p999_us, cpu_us;
  double most_us;
};

static struct spread spread_of(const double *values, size_t count) {
  double *sorted = xmalloc(count * sizeof *sorted);
  memcpy(sorted, values, count * sizeof *sorted);
  qsort(sorted, count, sizeof *sorted, compare_double);
  const struct spread spread = {sorted[0], sorted[count / 2], sorted[count - 1]};
  free(sorted);
  return spread;
}

static const struct bench_row *row_of(const struct bench_report *report, size_t item, size_t system) {
  return &report->rows[item * report->system_count + system];
}

/* Returns the minimum, median and maximum over all runs of the run_figures member at `offset`. */
static struct spread member_spread(const struct bench_row *row, size_t offset) {
  double values[RUNS_MAX] = {0};
  for (size_t run = 0; run < row->measured; run++)
    memcpy(&values[run], (const char *)&row->runs[run] + offset, sizeof values[run]);
  return spread_of(values, row->measured);
}

static struct row_figures figures_of(const struct bench_row *row) {
#define OF(member) member_spread(row, offsetof(struct run_figures, member))
  return (struct row_figures){.per_second = OF(per_second),
                              .p50_us = OF(p50_us).median,
                              .p90_us = OF(p90_us).median,
                              .p99_us = OF(p99_us).median,
                              .p999_us = OF(p999_us).median,
                              .cpu_us = OF(cpu_us).median,
                              .most_us = OF(max_us).most};
#undef OF
}

/* Returns our throughput divided by the peer's. `median` is the ratio of the medians. `least` and `most`
 * compare runs of the same round, which ran back to back. */
static struct spread ratio_of(const struct bench_row *ours, const struct bench_row *peer) {
  const size_t runs = ours->measured < peer->measured ? ours->measured : peer->measured;
  double own[RUNS_MAX] = {0}, theirs[RUNS_MAX] = {0}, ratios[RUNS_MAX] = {0};
  for (size_t run = 0; run < runs; run++) {
    own[run] = ours->runs[run].per_second;
    theirs[run] = peer->runs[run].per_second;
    ratios[run] = own[run] / theirs[run];
  }
  struct spread ratio = spread_of(ratios, runs);
  ratio.median = spread_of(own, runs).median / spread_of(theirs, runs).median;
  return ratio;
}

/* Formats a ratio, or returns `none` if it is not finite. That happens when a peer pauses for a whole run and
 * completes nothing. */
static const char *ratio_text(double ratio, const char *none, char out[RATIO_SIZE]) {
  snprintf(out, RATIO_SIZE, "%.2f", ratio);
  return isfinite(ratio) ? out : none;
}

static void print_json_row(const struct bench_report *report, size_t item, size_t system) {
  const struct noise *noise = report->noise;
  const struct spread sync = spread_of(noise->syncs, noise->sync_count);
  const struct bench_row *row = row_of(report, item, system);
  const struct row_figures figures = figures_of(row);
  char name[CASE_NAME_SIZE];
  printf("{\"case\": \"%s\", ", case_name(&report->cases[item], name));
  if (system > 0) {
    const struct spread ratio = ratio_of(row_of(report, item, 0), row);
    char median[RATIO_SIZE], least[RATIO_SIZE], most[RATIO_SIZE];
    printf("\"peer\": \"%s\", \"ratio\": %s, \"ratio_least\": %s, \"ratio_most\": %s, ",
           report->systems[system], ratio_text(ratio.median, "null", median),
           ratio_text(ratio.least, "null", least), ratio_text(ratio.most, "null", most));
  }
  printf("\"ops_per_second\": %.0f, \"p50_us\": %.0f, \"p90_us\": %.0f, \"p99_us\": %.0f, \"p999_us\": %.0f, "
         "\"max_us\": %.0f, \"cpu_us\": %.1f, \"ops_per_second_least\": %.0f, \"ops_per_second_most\": %.0f, "
         "\"failed\": %" PRIu64 ", ",
         figures.per_second.median, figures.p50_us, figures.p90_us, figures.p99_us, figures.p999_us,
         figures.most_us, figures.cpu_us, figures.per_second.least, figures.per_second.most, row->failed);
  if (report->rate > 0)
    printf("\"rate\": %" PRIu64 ", \"unsent\": %" PRIu64 ", ", report->rate, row->unsent);
  printf("\"runs\": %zu, \"nodes\": %zu, \"noise\": {\"spin_ratio\": %.2f, \"fsync_us\": %.0f, "
         "\"fsync_us_most\": %.0f, \"foreign_cpu\": %.3f, \"foreign_cpu_most\": %.3f}}\n",
         row->measured, report->nodes, noise->spin_most / noise->spin_least, sync.median, sync.most,
         noise->foreign_sum / (double)noise->foreign_count, noise->foreign_most);
}

void report_print_json(const struct bench_report *report) {
  for (size_t item = 0; item < report->case_count; item++)
    for (size_t system = 0; system < report->system_count; system++)
      if (row_of(report, item, system)->measured)
        print_json_row(report, item, system);
}

static void print_table_row(const struct bench_report *report, size_t item, size_t system) {
  const struct bench_row *row = row_of(report, item, system);
  const struct row_figures figures = figures_of(row);
  char name[CASE_NAME_SIZE];
  printf("%-16s %-10s %12.0f %10.0f … %10.0f %9.0f %9.0f %9.0f %9.0f %9.0f %9.1f",
         case_name(&report->cases[item], name), report->systems[system], figures.per_second.median,
         figures.per_second.least, figures.per_second.most, figures.p50_us, figures.p90_us, figures.p99_us,
         figures.p999_us, figures.most_us, figures.cpu_us);
  if (system > 0) {
    const struct spread ratio = ratio_of(row_of(report, item, 0), row);
    char median[RATIO_SIZE], least[RATIO_SIZE], most[RATIO_SIZE];
    printf("   ours/%s %s (%s … %s)", report->systems[system], ratio_text(ratio.median, "-", median),
           ratio_text(ratio.least, "-", least), ratio_text(ratio.most, "-", most));
  }
  if (row->unsent > 0)
    printf("   did not keep up: %" PRIu64 " never sent", row->unsent);
  if (row->failed > 0)
    printf("   %" PRIu64 " failed, e.g. %s", row->failed, row->first_error);
  printf("\n");
}

static size_t most_runs(const struct bench_report *report) {
  size_t most = 0;
  for (size_t i = 0; i < report->case_count * report->system_count; i++)
    most = report->rows[i].measured > most ? report->rows[i].measured : most;
  return most;
}

void report_print_table(const struct bench_report *report) {
  const struct noise *noise = report->noise;
  const struct spread sync = spread_of(noise->syncs, noise->sync_count);
  printf("%-16s %-10s %12s %23s %9s %9s %9s %9s %9s %9s\n", "case", "system", "operations/s",
         "min … max of runs", "p50 us", "p90 us", "p99 us", "p99.9 us", "max us", "cpu us/op");
  for (size_t item = 0; item < report->case_count; item++)
    for (size_t system = 0; system < report->system_count; system++)
      if (row_of(report, item, system)->measured)
        print_table_row(report, item, system);
  printf("\n"
         "%zu nodes per system, with all clients, on this machine; medians of %zu runs of %g s each; "
         "every acknowledged write is on disk on a majority.\n",
         report->nodes, most_runs(report), (double)report->time_ns / NS_PER_S);
  if (report->rate > 0)
    printf("Open loop: %" PRIu64 " requests per second, each timed from when it was due.\n", report->rate);
  if (report->system_count > 1)
    printf("The systems ran in turn in each round. Ratios compare medians; the range of single "
           "rounds is in parentheses.\n");
  printf(
      "Background load: other processes used %.0f %% of the CPU (%.0f %% in the worst run), a "
      "fixed computation took 1 to %.2f times its best time, and a 4 KiB fsync took %.0f us (%.0f … %.0f).\n",
      100 * noise->foreign_sum / (double)noise->foreign_count, 100 * noise->foreign_most,
      noise->spin_most / noise->spin_least, sync.median, sync.least, sync.most);
}

static int write_one(const struct histogram *latencies, const char *path, struct error *error) {
  FILE *file = fopen(path, "we");
  if (!file)
    return error_set_errno(error, ERR_IO, "--histogram: cannot create %s", path);
  histogram_print(latencies, (double)NS_PER_US, file);
  const bool failed = ferror(file) != 0;
  if (fclose(file) != 0 || failed)
    return error_set_errno(error, ERR_IO, "--histogram: cannot write %s", path);
  return 0;
}

int report_write_histograms(const struct bench_report *report, const char *path, struct error *error) {
  size_t measured = 0;
  int status = 0;
  for (size_t i = 0; i < report->case_count * report->system_count; i++)
    measured += report->rows[i].measured > 0;
  for (size_t item = 0; item < report->case_count; item++)
    for (size_t system = 0; status == 0 && system < report->system_count; system++) {
      const struct bench_row *row = row_of(report, item, system);
      char name[CASE_NAME_SIZE], each[4096];
      if (!row->measured)
        continue;
      if (measured > 1)
        snprintf(each, sizeof each, "%s.%s.%s", path, case_name(&report->cases[item], name),
                 report->systems[system]);
      status = write_one(&row->latencies, measured > 1 ? each : path, error);
    }
  return status;
}

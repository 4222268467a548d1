#include "harness/campaign/series.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/campaign/jobs/overload.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/assertions.h"
#include "harness/judge/features/features.h"
#include "harness/judge/places/places.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/verdict.h"
#include "harness/report/summary.h"

/* ---- One run ---- */

int series_run_single(const struct settings *settings) {
  struct jobs jobs = {.out = stderr, .wanted = 1};
  jobs_begin(&jobs);
  stops_catch();
  struct job *job = jobs_add_run(&jobs, settings, "");
  job->text = settings->json ? STDERR_FILENO : STDOUT_FILENO;
  jobs_take(&jobs, job);
  stops_release();
  summary_add_to_junit(settings, job->result, job->elapsed_ns);
  const int exit_code = verdict_result_exit_code(job->result);
  if (settings->json)
    document_print(json_incref(job->result));
  job_free(job);
  return exit_code;
}

/* ---- The series ---- */

/* Prints the notices that no earlier run of the series had, other than crashes. */
static void print_new_notices(struct series *series, const json_t *notices) {
  size_t i;
  const json_t *notice;
  json_array_foreach(notices, i, notice) {
    const char *message = document_string(notice, "message", "");
    if (document_boolean(notice, "crash", false) || json_object_get(series->printed_notices, message))
      continue;
    json_object_set_new(series->printed_notices, message, json_true());
    fprintf(series->out, "%s\n", shown(message));
  }
}

/* Prints the first crash of a run and the number of the others. */
static void print_crashes(const struct series *series, const json_t *notices) {
  size_t i, crashes = 0;
  const json_t *notice;
  json_array_foreach(notices, i, notice) {
    if (document_boolean(notice, "crash", false) && crashes++ == 0)
      fprintf(series->out, "  %s\n", shown_lines(document_string(notice, "message", "")));
  }
  if (crashes > 1)
    fprintf(series->out, "  nodes exited unexpectedly %zu times in this run\n", crashes);
}

void series_print_run(struct series *series, int64_t seed, const json_t *result) {
  const int width = snprintf(NULL, 0, "%" PRIu64, series->settings->last_seed);
  /* Each run of a search is narrow on purpose, so only the summary says what was not exercised. */
  const bool is_brief = series->settings->search_ns > 0 && result_verdict(result) == RUN_VALID;
  json_t *notices = summary_notices(result);
  print_new_notices(series, notices);
  if (!is_brief || series->settings->verbose)
    fprintf(series->out, "seed %*" PRId64 "  %-7s  %s\n", width, seed,
            run_class_names[result_verdict(result)],
            shown(is_brief ? result_reason(result).text : document_string(result, "sentence", "")));
  print_crashes(series, notices);
  if (json_object_get(result, "teardown_error"))
    fprintf(series->out, "  warning: %s\n", shown(document_string(result, "teardown_error", "")));
  fflush(series->out);
  json_decref(notices);
}

/* Runs share places, so the counts of that situation do not add up. */
static void count_places(struct series *series) {
  json_t *row = situations_find(series->situations, "places");
  const int64_t covered = document_integer(series->crash_points, "covered", 0);
  document_set(row, "count", covered);
  json_object_set_new(row, "reached",
                      json_boolean(covered > 0 &&
                                   covered == document_integer(series->crash_points, "seen", 0) &&
                                   !document_boolean(series->crash_points, "full", false)));
}

void series_add(struct series *series, int64_t seed, json_t *result, bool is_evidence) {
  json_t *findings = result_verdict(result) == RUN_VALID ? NULL : json_object_get(result, "findings");
  series->done++;
  series->counts[result_verdict(result)]++;
  if (is_evidence)
    situations_add_up(series->situations, json_object_get(result, "situations"));
  assertions_add_up(series->assertions, result);
  crash_points_add_up(&series->crash_points, json_object_get(result, CRASH_POINTS), is_evidence);
  count_places(series);
  features_add_up(series->features, json_object_get(result, "features"));
  size_t at = json_array_size(series->runs);
  while (at > 0 && document_integer(json_array_get(series->runs, at - 1), "seed", 0) > seed)
    at--;
  json_array_insert_new(series->runs, at,
                        json_pack("{s:I, s:s?, s:s, s:s, s:s, s:O*}", "seed", (json_int_t)seed, "verdict",
                                  result_verdict_name(result, NULL), "sentence",
                                  document_string(result, "sentence", ""), "run",
                                  document_string(result, "run", ""), "command",
                                  document_string(result, "command", ""), "findings", findings));
  if (series->settings->json)
    document_print(json_incref(result));
}

void series_absorb(struct series *series, const json_t *summary) {
  json_t *row;
  size_t i;
  situations_add_up(series->situations, json_object_get(summary, "situations"));
  assertions_add_up(series->assertions, summary);
  crash_points_add_up(&series->crash_points, json_object_get(summary, CRASH_POINTS), true);
  json_array_foreach(json_object_get(series->crash_points, "places"), i, row) json_object_del(row, "avoided");
  count_places(series);
  features_add_up(series->features, json_object_get(summary, "features"));
  json_array_foreach(json_object_get(summary, "caveats"), i, row) {
    json_t *sum = situations_find(series->caveats, document_string(row, "name", ""));
    if (sum)
      document_set(sum, "runs", document_integer(sum, "runs", 0) + document_integer(row, "runs", 0));
    else
      json_array_append_new(series->caveats, json_copy(row));
  }
}

static void decide_whether_to_stop(struct series *series, const json_t *result) {
  const bool invalid = result_verdict(result) == RUN_INVALID;
  series->interrupted |=
      document_boolean(result, "interrupted", false) || (stops_count() > 0 && series->done < series->total);
  if (series->interrupted)
    series->stop_reason = "interrupted";
  else if (invalid && series->settings->stop_at_first)
    series->stop_reason = "stopped at the first violation";
  else if (series->done == 1 && !invalid && document_integer(result, "ok", 0) == 0)
    series->stop_reason = "the first run reported no successful operation";
}

/* Each seed must pass, so a run that failed or tested too little gets a repeat too. */
static enum job_review review_seed(void *context, struct job *job) {
  const struct series *series = context;
  if (result_verdict(job->result) == RUN_VALID || document_boolean(job->result, "refused", false))
    return JOB_ACCEPT;
  return series->stop_reason || (result_is_invalid(job->result) && !overload_explains_all(job->result))
             ? JOB_DOUBT
             : JOB_REPEAT;
}

static void add_seed(struct series *series, uint64_t index) {
  struct settings *one = xmalloc(sizeof *one);
  char title[80];
  *one = *series->settings;
  one->seed = (int64_t)(one->first_seed + index);
  snprintf(title, sizeof title, "seed %" PRId64 " (%" PRIu64 " of %" PRIu64 ")", one->seed, index + 1,
           series->total);
  jobs_add_run(&series->jobs, one, title)->context = one;
}

static void take_seed(struct series *series) {
  struct job *job = jobs_take(&series->jobs, NULL);
  const int64_t seed = job->settings->seed;
  summary_add_to_junit(job->settings, job->result, job->elapsed_ns);
  series_print_run(series, seed, job->result);
  caveats_add_up(series->caveats, job->result);
  series_add(series, seed, job->result, true);
  decide_whether_to_stop(series, job->result);
  free(job->context);
  job_free(job);
}

/* ---- The summary ---- */

static enum run_class worst_class(const struct series *series) {
  enum run_class worst = RUN_INVALID;
  while (worst < RUN_VALID && series->counts[worst] == 0)
    worst++;
  return series->interrupted && worst > RUN_UNKNOWN ? RUN_UNKNOWN : worst;
}

void series_append_counts(const struct series *series, struct bytes *text) {
  const char *separator = ": ";
  for (enum run_class i = 0; i < RUN_CLASSES; i++) {
    if (series->counts[i] == 0)
      continue;
    bytes_append_format(text, "%s%" PRIu64 " %s", separator, series->counts[i], run_class_names[i]);
    separator = ", ";
  }
  if (consistency_is_weak(series->settings->consistency) &&
      series->settings->consistency.level != CONSISTENCY_LOG)
    bytes_append_format(text, " at the level %s", consistency_name(series->settings->consistency).text);
  bytes_append_format(text, ".");
}

/* Returns "3 of 20 seeds: 1 invalid, 2 valid. 17 not run: interrupted." The caller frees it. */
static char *summary_sentence(const struct series *series) {
  struct bytes text = {0};
  bytes_append_format(&text, "%" PRIu64 " of %" PRIu64 " seed%s", series->done, series->total,
                      series->total == 1 ? "" : "s");
  series_append_counts(series, &text);
  if (series->done < series->total)
    bytes_append_format(&text, " %" PRIu64 " not run: %s.", series->total - series->done,
                        series->stop_reason);
  if (series->counts[RUN_VALID] > 0)
    situations_append_missed(&text, "Not exercised in any run", series->situations,
                             series->settings->verbose);
  return (char *)text.data;
}

void series_print_situations(FILE *out, const json_t *situations) {
  static const struct table_column columns[] = {
      {"situation", "name"}, {"count", "count"}, {"runs that reached it", "runs_reached"}};
  json_t *rows = json_array(), *row;
  size_t i;
  json_array_foreach(situations, i, row) { /* Assertions have their own table. */
    if (!situation_is_within(document_string(row, "name", ""), ASSERTION_SITUATION))
      json_array_append(rows, row);
  }
  if (json_array_size(rows) > 0) {
    fputc('\n', out);
    table_print(out, columns, ARRAY_SIZE(columns), rows);
  }
  json_decref(rows);
}

void series_print_details(FILE *out, const json_t *run) {
  const char *directory = document_string(run, "run", "");
  fprintf(out, "\nseed %" PRId64 ": %s\n", document_integer(run, "seed", 0),
          shown_lines(document_string(run, "sentence", "")));
  result_print_remarks(out, run, REMARKS_OF_GAPS, "  ");
  if (directory[0] != '\0')
    fprintf(out, "  run      %s\n", shown(directory));
  fprintf(out, "  again    %s\n", document_string(run, "command", ""));
}

static void print_summary(const struct series *series, const char *sentence) {
  size_t i;
  const json_t *run;
  if (series->counts[RUN_VALID] > 0 && series->settings->verbose)
    series_print_situations(series->out, series->situations);
  json_array_foreach(series->runs, i, run) {
    if (result_verdict(run) != RUN_VALID)
      series_print_details(series->out, run);
  }
  json_t *assertions = assertions_of_series(series->assertions);
  assertions_print_series(series->out, assertions);
  json_decref(assertions);
  crash_points_print(series->out, series->crash_points);
  features_print(series->out, series->features);
  caveats_print(series->out, series->caveats);
  fprintf(series->out, "\n%s\n", sentence);
  fflush(series->out);
}

json_t *series_json(const struct series *series, const char *sentence) {
  const enum run_class worst = worst_class(series);
  json_t *summary = json_pack("{s:s?, s:s}", "verdict", worst == RUN_FAILED ? NULL : run_class_names[worst],
                              "sentence", sentence);
  document_set(summary, "seeds", series->done);
  for (enum run_class i = 0; i < RUN_CLASSES; i++)
    document_set(summary, run_class_names[i], series->counts[i]);
  document_set(summary, "not_run", series->total - series->done);
  json_object_set_new(summary, "interrupted", json_boolean(series->interrupted));
  json_object_set(summary, "situations", series->situations);
  json_object_set_new(summary, "assertions", assertions_of_series(series->assertions));
  if (json_array_size(series->features) > 0)
    json_object_set(summary, "features", series->features);
  json_object_set(summary, CRASH_POINTS, series->crash_points);
  json_object_set(summary, "caveats", series->caveats);
  json_object_set(summary, "runs", series->runs);
  return summary;
}

/* Adds one JUnit case for all seeds that were not run. After an interruption that case fails, because all
 * earlier runs may be valid and the report must not pass. */
static void report_remaining_seeds(const struct series *series, const char *sentence) {
  const struct settings *settings = series->settings;
  char name[80];
  const uint64_t next = settings->first_seed + series->done;
  if (next == settings->last_seed)
    snprintf(name, sizeof name, "seed %" PRIu64, next);
  else
    snprintf(name, sizeof name, "seeds %" PRIu64 "..%" PRIu64, next, settings->last_seed);
  junit_add(settings->junit, &(struct junit_case){.group = settings->name,
                                                  .name = name,
                                                  .verdict = series->interrupted ? "unknown" : "skipped",
                                                  .message = sentence});
}

void series_begin(struct series *series, const struct settings *settings,
                  enum job_review (*review)(void *context, struct job *job), void *context) {
  *series = (struct series){.settings = settings,
                            .out = settings->json ? stderr : stdout,
                            .total = settings->last_seed - settings->first_seed + 1,
                            .runs = json_array(),
                            .situations = json_array(),
                            .assertions = json_object(),
                            .features = json_array(),
                            .caveats = json_array(),
                            .printed_notices = json_object()};
  series->jobs = (struct jobs){series->out, review, context, .wanted = settings->jobs};
  jobs_begin(&series->jobs);
  stops_catch();
}

void series_end(struct series *series) {
  assert(!series->jobs.first);
  stops_release();
  json_decref(series->runs);
  json_decref(series->situations);
  json_decref(series->assertions);
  json_decref(series->crash_points);
  json_decref(series->features);
  json_decref(series->caveats);
  json_decref(series->printed_notices);
}

int series_run(const struct settings *settings) {
  struct series series;
  series_begin(&series, settings, review_seed, &series);
  for (uint64_t added = 0; series.jobs.first || (added < series.total && !series.stop_reason);)
    if (added < series.total && !series.stop_reason && jobs_have_room(&series.jobs))
      add_seed(&series, added++);
    else
      take_seed(&series);
  char *sentence = summary_sentence(&series);
  if (series.done < series.total)
    report_remaining_seeds(&series, sentence);
  print_summary(&series, sentence);
  json_t *summary = series_json(&series, sentence);
  const int exit_code = verdict_result_exit_code(summary);
  if (settings->json)
    document_print(json_incref(summary));
  json_decref(summary);
  free(sentence);
  series_end(&series);
  return exit_code;
}

/* command.c: `assay bugs`, which reports whether, how and how quickly each defect in the catalogue is
 * detected. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/master/bugs/detection.h"

#ifdef ASSAY_BUGS

#include "harness/common/stops.h"
#include "harness/master/sim/pool.h"
#include "master/bugs.h"

#define ROWS_MAX 64

struct bugs_row {
  const struct bug_description *bug;
  struct finding simulator, processes;
};

struct bugs_table {
  const struct bugs_settings *settings;
  struct bugs_row rows[ROWS_MAX];
  size_t count;
  FILE *out;
};

/* ---- The command line ---- */

static int parse_flags(struct bugs_settings *s, int argc, char **argv) {
  const struct flag flags[] = {
      {"bug", FLAG_STRING, &s->names_text, "NAME,…", "search only for these defects (default: all)", 0, 0},
      {"where", FLAG_STRING, &s->where, "PLACE",
       "where to search: simulator, processes or both (default simulator)", 0, 0},
      {"ranges", FLAG_INT, &s->ranges, "N",
       "simulator: number of disjoint seed ranges, one detection each (default 5)", 1, DETECTIONS_MAX},
      {"seeds", FLAG_INT, &s->seeds, "N", "simulator: maximum number of seeds per range (default 2000)", 1,
       1e9},
      {"jobs", FLAG_INT, &s->jobs, "N", "simulator: number of worker processes (default: one per CPU)", 1,
       SIM_JOBS_MAX},
      {"range-budget", FLAG_DURATION, &s->range_budget_ns, "TIME",
       "simulator: wall-clock limit per range (default 10m)", 1e9, 86400e9},
      {"time", FLAG_DURATION, &s->time_ns, "TIME",
       "processes: duration of the load in each run (default 30s)", 1e9, 3600e9},
      {"tries", FLAG_INT, &s->tries, "N", "processes: number of detections to measure (default 5)", 1,
       DETECTIONS_MAX},
      {"first-seed", FLAG_INT, &s->first_seed, "N",
       "processes: seed of the first run; later runs count up (default 1)", 0, 1e12},
      {"minutes", FLAG_INT, &s->minutes, "N",
       "processes: time limit per defect, for all tries together (default 10)", 1, 1440},
      {"store", FLAG_STRING, &s->store, "DIR", "directory in which failures are saved (default store)", 0, 0},
      {"json", FLAG_BOOL, &s->json, NULL, "print one JSON object per defect and place", 0, 0},
      {"markdown", FLAG_BOOL, &s->markdown, NULL, "print the table as Markdown", 0, 0},
  };
  const struct flag_set set = {
      .program = "assay bugs",
      .summary =
          "Enables each named defect in turn and searches for it in the simulator, on a real cluster, or both.\n"
          "Exit codes: 0 every defect was found (in four of five simulator ranges, and in one real run);\n"
          "1 a defect was missed, or its counterexample alone fails for another reason;\n"
          "2 interrupted; 3 the harness failed.",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  int positional;
  return flags_parse_or_exit_code(&set, argc, argv, &positional);
}

static int check(struct bugs_settings *s, struct error *error) {
  const bool both = strcmp(s->where, "both") == 0;
  s->simulator = both || strcmp(s->where, "simulator") == 0;
  s->processes = both || strcmp(s->where, "processes") == 0;
  if (!s->simulator && !s->processes)
    return error_set(error, ERR_BAD_INPUT, "--where must be simulator, processes or both, not '%s'",
                     s->where);
  return 0;
}

/* ---- Rows ---- */

static void add_row(struct bugs_table *table, const struct bug_description *bug) {
  if (table->count < ROWS_MAX)
    table->rows[table->count++] = (struct bugs_row){.bug = bug};
}

static int choose(struct bugs_table *table, struct error *error) {
  const char *names = table->settings->names_text;
  for (const struct bug_description *bug = bug_list(); !names && bug->name; bug++)
    add_row(table, bug);
  char *copy = names ? xstrdup(names) : NULL, *rest = copy;
  int status = 0;
  for (char *name; copy && status == 0 && (name = strsep(&rest, ",")) != NULL;) {
    status = bugs_find(name, error);
    for (const struct bug_description *bug = bug_list(); status == 0 && bug->name; bug++)
      if (strcmp(bug->name, name) == 0)
        add_row(table, bug);
  }
  free(copy);
  return status;
}

/* Returns false for a search that did not run, or that was interrupted before its first detection. Such
 * searches are not reported. */
static bool was_looked_for(const struct finding *finding) {
  return finding->bug && (finding->reason || finding->count > 0 || stops_count() == 0);
}

static int look_for(struct bugs_table *table, struct bugs_row *row, struct error *error) {
  const struct bugs_settings *settings = table->settings;
  const char *bug = row->bug->name;
  int status = 0;
  if (settings->simulator)
    status = bugs_simulate(settings, bug, &row->simulator, error);
  if (status == 0 && settings->processes)
    status = bugs_run(settings, bug, &row->processes, error);
  const struct finding *findings[] = {&row->simulator, &row->processes};
  for (size_t i = 0; status == 0 && settings->json && i < ARRAY_SIZE(findings); i++) {
    if (!was_looked_for(findings[i]))
      continue;
    json_t *object = finding_json(findings[i]);
    document_print(object);
  }
  return status;
}

/* -- Human-readable output ------------------------------------------------------------------------------- */

static void print_head(FILE *out) {
  fprintf(out, "%-23s %-9s %-6s %-30s %8s %8s %10s %9s %9s\n", "bug", "where", "found", "evidence", "median",
          "worst", "simulated", "wall", "example");
}

static void print_amount(FILE *out, bool simulated, const struct detection *detection) {
  char text[COUNT_TEXT_SIZE] = "-";
  if (detection && simulated)
    count_text(detection->seeds, text);
  else if (detection)
    snprintf(text, sizeof text, "%.0f s", detection->wall_seconds);
  fprintf(out, " %8s", text);
}

static void print_finding(FILE *out, const struct finding *finding) {
  if (!was_looked_for(finding))
    return;
  if (finding->reason) {
    fprintf(out, "%-23s %-9s %-6s %s\n", finding->bug, finding->where, "-", finding->reason);
    return;
  }
  const bool simulated = strcmp(finding->where, "simulator") == 0;
  const struct detection *median = finding_median(finding);
  fprintf(out, "%-23s %-9s %zu of %zu %-30s", finding->bug, finding->where, finding_found(finding),
          finding->count, finding_evidence(finding));
  print_amount(out, simulated, median);
  print_amount(out, simulated, finding_worst(finding));
  if (median && simulated)
    fprintf(out, " %8.0f s", median->simulated_seconds);
  else
    fprintf(out, " %10s", "-");
  if (median)
    fprintf(out, " %7.1f s", median->wall_seconds);
  else
    fprintf(out, " %9s", "-");
  const size_t example = finding_counterexample(finding);
  if (example > 0)
    fprintf(out, " %9zu", example);
  if (finding_doubtful(finding) > 0)
    fprintf(out, " (counterexample alone fails differently)");
  fputc('\n', out);
  fflush(out);
}

/* -- Markdown output ------------------------------------------------------------------------------------- */

static void print_markdown_simulator(FILE *out, const struct finding *finding) {
  const struct detection *median = finding_median(finding), *worst = finding_worst(finding);
  char seeds[COUNT_TEXT_SIZE] = "-", last[COUNT_TEXT_SIZE] = "not found";
  if (median)
    count_text(median->seeds, seeds);
  if (worst)
    count_text(worst->seeds, last);
  if (finding->count == 0)
    fprintf(out, " | |");
  else
    fprintf(out, " %s (%s) | %.0f |", seeds, last, median ? median->simulated_seconds : 0);
}

static void print_markdown_processes(FILE *out, const struct finding *finding) {
  const struct detection *median = finding_median(finding), *worst = finding_worst(finding);
  if (finding->reason)
    fprintf(out, " %s |\n", finding->reason);
  else if (!median)
    fprintf(out, finding->count > 0 ? " not found |\n" : " |\n");
  else if (worst)
    fprintf(out, " %.0f s (%.0f s) |\n", median->wall_seconds, worst->wall_seconds);
  else
    fprintf(out, " %.0f s (not found) |\n", median->wall_seconds);
}

static void print_markdown(FILE *out, const struct bugs_table *table) {
  fprintf(out,
          "| bug | what shows it | counterexample | seeds to the first detection, median (worst) | simulated "
          "seconds | on a real cluster, median (worst) |\n|---|---|---|---|---|---|\n");
  for (size_t i = 0; i < table->count; i++) {
    const struct bugs_row *row = &table->rows[i];
    if (row->bug->waits_for) {
      fprintf(out, "| `%s` | | | waits for %s | | |\n", row->bug->name, row->bug->waits_for);
      continue;
    }
    const struct finding *shown = row->simulator.count > 0 ? &row->simulator : &row->processes;
    size_t example = finding_counterexample(&row->simulator);
    if (example == 0)
      example = finding_counterexample(&row->processes);
    fprintf(out, "| `%s` | %s |", row->bug->name, finding_evidence(shown));
    if (example > 0)
      fprintf(out, " %zu operations |", example);
    else
      fprintf(out, " |");
    print_markdown_simulator(out, &row->simulator);
    print_markdown_processes(out, &row->processes);
  }
}

static bool holds(const struct bugs_settings *settings, const struct bugs_row *row) {
  return finding_doubtful(&row->simulator) + finding_doubtful(&row->processes) == 0 &&
         (!settings->simulator || finding_holds(&row->simulator)) &&
         (!settings->processes || row->processes.reason || finding_found(&row->processes) > 0);
}

static int run_table(struct bugs_table *table) {
  const struct bugs_settings *settings = table->settings;
  struct error error = {0};
  size_t looked_for = 0, missed = 0;
  if (choose(table, &error) != 0) {
    fprintf(stderr, "assay bugs: %s\n", error.message);
    return EXIT_USAGE;
  }
  print_head(table->out);
  for (size_t i = 0; i < table->count && stops_count() == 0; i++) {
    struct bugs_row *row = &table->rows[i];
    if (row->bug->waits_for) {
      fprintf(table->out, "%-23s %-9s %-6s waits for %s\n", row->bug->name, "-", "-", row->bug->waits_for);
      continue;
    }
    if (look_for(table, row, &error) != 0) {
      fprintf(stderr, "assay bugs: %s: %s\n", row->bug->name, error.message);
      return EXIT_HARNESS;
    }
    print_finding(table->out, &row->simulator);
    print_finding(table->out, &row->processes);
    if (stops_count() > 0 || (!settings->simulator && row->processes.reason))
      continue;
    looked_for++;
    missed += !holds(settings, row);
  }
  const bool interrupted = stops_count() > 0;
  fprintf(table->out, "\n%zu of %zu defects found%s\n", looked_for - missed, looked_for,
          interrupted ? "; interrupted before all defects were tried" : "");
  if (settings->markdown)
    print_markdown(stdout, table);
  if (missed > 0)
    return EXIT_INVALID;
  return interrupted ? EXIT_UNKNOWN : EXIT_VALID;
}

int bugs_command(int argc, char **argv) {
  struct bugs_settings settings = {.where = "simulator",
                                   .store = "store",
                                   .ranges = 5,
                                   .seeds = 2000,
                                   .jobs = pool_jobs(),
                                   .range_budget_ns = 600 * NS_PER_S,
                                   .time_ns = 30 * NS_PER_S,
                                   .tries = 5,
                                   .minutes = 10,
                                   .first_seed = 1};
  const int code = parse_flags(&settings, argc, argv);
  if (code >= 0)
    return code;
  struct error error = {0};
  if (check(&settings, &error) != 0) {
    fprintf(stderr, "assay bugs: %s\n", error.message);
    return EXIT_USAGE;
  }
  struct bugs_table *table = xcalloc(1, sizeof *table);
  table->settings = &settings;
  table->out = settings.json || settings.markdown ? stderr : stdout;
  stops_catch();
  const int exit_code = run_table(table);
  stops_release();
  free(table);
  return exit_code;
}

#else

int bugs_command(int argc, char **argv) {
  const struct flag_set set = {
      .program = "assay bugs",
      .summary = "Searches for each defect in the catalogue. This needs a build with defects:\n"
                 "run ci/build bugs programs in a source checkout, then build/bugs/bin/assay bugs.",
      .positional = "…"};
  if (argc == 2 && flag_is_help(argv[1])) {
    int positional;
    return flags_parse_or_exit_code(&set, argc, argv, &positional);
  }
  fprintf(stderr, "assay bugs: this build has no defects: run ci/build bugs programs in a source checkout, "
                  "then build/bugs/bin/assay bugs\n");
  return EXIT_USAGE;
}

#endif

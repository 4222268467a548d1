#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/help_texts.h"
#include "harness/common/seed_range.h"
#include "harness/common/terminal.h"
#include "harness/master/sim/sim.h"
#include "harness/settings/bugs.h"
#include "master/raft/raft_journal.h"

#define LAST_DEFAULT 1000

static const struct sim_settings defaults = {
    .seed_budget_ns = 60 * NS_PER_S,
    .store = "store",
    .runs = -1,
    .details = 3,
    .shrink_runs = 1000,
};

static int parse_flags(struct sim_settings *s, int argc, char **argv, int *positional) {
  const char *junit_path = NULL;
  const struct flag flags[] = {
      {"seeds", FLAG_STRING, &s->seeds_text, "A..B", "range of seeds to run (default 1..1000)", 0, 0},
      {"seed", FLAG_STRING, &s->seed_text, "N",
       "run one seed; with --corpus, the seed of the search (default 1)", 0, 0},
      {"plan", FLAG_STRING, &s->plan_path, "FILE", "run a saved plan instead of seeds", 0, 0},
      {"schedule", FLAG_STRING, &s->schedule_path, "FILE",
       "inject the faults of a schedule that assay run recorded, instead of random ones", 0, 0},
      {"corpus", FLAG_STRING, &s->corpus, "DIR",
       "guided search: replay the plans in DIR, mutate them, and add those that reach new states", 0, 0},
      {"runs", FLAG_INT, &s->runs, "N",
       "number of new plans to run after replaying the corpus (default: until a budget is spent, "
       "else 1000)",
       0, 1e15},
      {"minimise", FLAG_BOOL, &s->minimise, NULL,
       "remove redundant plans from the corpus instead of searching", 0, 0},
      {"nodes", FLAG_INT, &s->nodes, "N", "number of masters: 3 or 5 (default: random)", 3,
       SIMULATOR_NODES_MAX},
      {"time", FLAG_DURATION, &s->time_ns, "TIME",
       "simulated duration of the load and faults (default: random)", 1e6, 86400e9},
      {"workload", FLAG_STRING, &s->workload, "NAME",
       "workload: mixed, register, names, moves, blocks or batches (default: random)", 0, 0},
      {"reads", FLAG_STRING, &s->reads, "WHERE", "node to read from: primary or any (default: random)", 0, 0},
      {"faults", FLAG_STRING, &s->faults, "FAULTS",
       "faults or families to choose from: network, process, disk, clock, membership, snapshot, "
       "and for a shared journal store and zookeeper (default: all)",
       0, 0},
      JOURNAL_FLAGS(&s->journal),
      {"bug", FLAG_STRING, &s->bug, "NAME", "enable a named defect; needs a build with defects", 0, 0},
      {"no-check", FLAG_BOOL, &s->no_check, NULL, "check only invariants and liveness, not the history", 0,
       0},
      {"jobs", FLAG_INT, &s->jobs, "N", "number of worker processes (default: one per CPU)", 1, SIM_JOBS_MAX},
      {"time-budget", FLAG_DURATION, &s->time_budget_ns, "TIME",
       "start no new seed after this much wall-clock time", 1e6, 30 * 86400e9},
      {"transition-budget", FLAG_INT, &s->transition_budget, "N",
       "stop after the seed that brings the total number of transitions to N", 1, 9e15},
      {"seed-budget", FLAG_DURATION, &s->seed_budget_ns, "TIME",
       "wall-clock time after which a seed counts as stuck (default 60s)", 1e9, 86400e9},
      {"stop-at-first", FLAG_BOOL, &s->stop_at_first, NULL, "stop at the lowest seed that fails", 0, 0},
      {"progress", FLAG_BOOL, &s->progress, NULL, "show progress (default: only on a terminal)", 0, 0},
      {"part", FLAG_STRING, &s->part_path, "FILE", "write the results of these seeds to FILE, for --merge", 0,
       0},
      {"merge", FLAG_BOOL, &s->merge, NULL,
       "print the totals of the part files FILE…, which must cover --seeds if given; with "
       "--corpus, add the useful plans of the corpora FILE…",
       0, 0},
      {"store", FLAG_STRING, &s->store, "DIR", "save failures in DIR/sim/SEED/ (default store)", 0, 0},
      {"details", FLAG_INT, &s->details, "N",
       "number of failures to save with a shrunk plan, history, trace and diagram (default 3); "
       "the rest get only a result",
       0, 1e6},
      {"shrink", FLAG_BOOL, &s->shrink, NULL, "shrink the plans of the failures saved in detail (default)", 0,
       0},
      {"no-shrink", FLAG_BOOL, &s->no_shrink, NULL, "do not shrink failing plans", 0, 0},
      {"shrink-runs", FLAG_INT, &s->shrink_runs, "N",
       "maximum number of simulations for shrinking one plan (default 1000)", 1, 1e9},
      {"trace", FLAG_BOOL, &s->trace, NULL,
       "one seed: print one line per transition, or write them to FILE if one is given", 0, 0},
      {"sequence", FLAG_STRING, &s->sequence_path, "FILE",
       "one seed: write a message sequence diagram as SVG", 0, 0},
      {"from", FLAG_STRING, &s->from_text, "WHEN",
       "start of the trace and diagram: a transition number, or a simulated time such as 3.5s", 0, 0},
      {"to", FLAG_STRING, &s->to_text, "WHEN", "end of the trace and diagram, in the same form as --from", 0,
       0},
      {"until", FLAG_INT, &s->until, "N", "one seed: stop before transition N", 1, 9e15},
      {"break-at", FLAG_INT, &s->break_at, "N", "one seed: raise SIGTRAP before transition N, for a debugger",
       1, 9e15},
      {"digest", FLAG_BOOL, &s->digest, NULL, "one seed: print only the digest of the run", 0, 0},
      {"json", FLAG_BOOL, &s->json, NULL, "print one JSON object per failed seed, then one with the totals",
       0, 0},
      JUNIT_FLAG(&junit_path),
  };
  const struct flag_set set = {
      .program = SIM_PROGRAM,
      .examples = sim_examples,
      .summary =
          "Simulates whole clusters on virtual time, one per seed, with masters, clients and faults, and checks\n"
          "invariants and histories. Saves and shrinks failures. Exit codes: 0 no violation, 1 a seed failed,\n"
          "2 a seed was undecided or no operation succeeded, 3 the harness failed, 64 usage "
          "error.",
      .positional = "[FILE…]",
      .flags = flags,
      .count = ARRAY_SIZE(flags),
  };
  return junit_parse_flags(&s->junit, &set, argc, argv, positional);
}

static int parse_seeds(struct sim_settings *s, struct error *error) {
  s->first = 1;
  s->last = LAST_DEFAULT;
  if ((s->seeds_text != NULL) + (s->seed_text != NULL) + (s->plan_path != NULL) > 1)
    return error_set(error, ERR_BAD_INPUT, "--seeds, --seed and --plan are mutually exclusive");
  if (s->seeds_text)
    return seed_range_parse(s->seeds_text, SIM_SEED_MAX, &s->first, &s->last, error);
  if (!s->seed_text)
    return 0;
  const int status = seed_parse(s->seed_text, SIM_SEED_MAX, &s->first, error);
  s->last = s->first;
  return status;
}

/* Parses --from or --to: a plain number is a transition, and a value such as "3.5s" is a simulated time. */
static int parse_when(const char *flag, const char *text, uint64_t *number, int64_t *time_ns,
                      struct error *error) {
  if (!text)
    return 0;
  char *end;
  const size_t length = strlen(text);
  if (text[length > 0 ? length - 1 : 0] == 's') {
    const double seconds = strtod(text, &end);
    *time_ns = (int64_t)(seconds * 1e9);
    if (end == text + length - 1 && seconds >= 0 && seconds < 1e9)
      return 0;
  } else {
    *number = strtoull(text, &end, 10);
    if (text[0] >= '0' && text[0] <= '9' && *end == '\0')
      return 0;
  }
  return error_set(error, ERR_BAD_INPUT, "--%s must be a transition number or a time such as 3.5s, not '%s'",
                   flag, text);
}

bool sim_debugs_one_run(const struct sim_settings *s) {
  return s->trace || s->sequence_path || s->until != 0 || s->break_at != 0 || s->digest;
}

static int check_search(const struct sim_settings *s, struct error *error) {
  if (!s->corpus)
    return s->runs >= 0 || s->minimise
               ? error_set(error, ERR_BAD_INPUT, "--runs and --minimise require --corpus DIR")
               : 0;
  if (s->corpus[0] == '\0')
    return error_set(error, ERR_BAD_INPUT, "--corpus needs a directory, but the name is empty");
  if (s->seeds_text)
    return error_set(error, ERR_BAD_INPUT,
                     "--corpus generates its own plans and cannot be combined with --seeds: use "
                     "--seed N and --runs N");
  if (s->plan_path || s->schedule_path || s->part_path || sim_debugs_one_run(s))
    return error_set(
        error, ERR_BAD_INPUT,
        "--corpus generates its own plans and cannot be combined with --plan, --schedule, --part "
        "or the flags that debug one run");
  if (s->merge + s->minimise + (s->runs >= 0) > 1)
    return error_set(error, ERR_BAD_INPUT, "--merge, --minimise and --runs are mutually exclusive");
  return 0;
}

static int check_combinations(const struct sim_settings *s, struct error *error) {
  const bool one = s->seed_text || s->plan_path;
  if (sim_debugs_one_run(s) && !one)
    return error_set(error, ERR_BAD_INPUT,
                     "--trace, --sequence, --until, --break-at and --digest apply to one run: select it with "
                     "--seed N or --plan FILE");
  if (sim_debugs_one_run(s) && s->shrink)
    return error_set(error, ERR_BAD_INPUT,
                     "--shrink cannot be combined with the flags that debug one run: it saves a "
                     "trace and a diagram itself, and you can rerun its plan with --plan FILE "
                     "--trace");
  if (sim_debugs_one_run(s) && s->junit)
    return error_set(error, ERR_BAD_INPUT,
                     "--junit cannot be combined with --trace, --sequence, --until, --break-at or --digest, "
                     "which are for debugging one run");
  if (s->shrink && s->no_shrink)
    return error_set(error, ERR_BAD_INPUT, "--shrink cannot be combined with --no-shrink");
  if ((s->to > 0 && s->from > s->to) || (s->to_ns > 0 && s->from_ns > s->to_ns))
    return error_set(error, ERR_BAD_INPUT, "--from is later than --to, so nothing would be shown: swap them");
  if ((s->from_text || s->to_text) && !s->trace && !s->sequence_path)
    return error_set(error, ERR_BAD_INPUT, "--from and --to require --trace or --sequence");
  if (s->part_path && (s->plan_path || s->stop_at_first || s->merge || sim_debugs_one_run(s)))
    return error_set(error, ERR_BAD_INPUT,
                     "--part saves a whole range of seeds and cannot be combined with --plan, "
                     "--stop-at-first, --merge or the flags that debug one run");
  if (s->merge && (s->merged_count == 0 || one))
    return error_set(
        error, ERR_BAD_INPUT,
        "--merge needs the files that --part wrote (with --corpus: other corpora), and cannot be "
        "combined with --seed or --plan");
  if (s->nodes == 4)
    return error_set(error, ERR_BAD_INPUT,
                     "--nodes must be 3 or 5: a cluster of 4 tolerates no more failures than one of 3");
  return 0;
}

/* Reads the file of --schedule and sets the number of nodes to match it. */
static int read_schedule(struct sim_settings *s, struct error *error) {
  char missing[MISSING_FAULTS_SIZE];
  size_t nodes = (size_t)s->nodes;
  if (s->plan_path || s->faults)
    return error_set(error, ERR_BAD_INPUT, "--schedule and --%s both specify the faults: use only one",
                     s->plan_path ? "plan" : "faults");
  const int status = plan_read_schedule(s->schedule_path, &nodes, &s->scripted, missing, error);
  if (status != 0)
    return status;
  if (s->scripted.count == 0)
    return error_set(error, ERR_BAD_INPUT, "%s: the simulator supports none of its faults (%s)",
                     s->schedule_path, missing);
  if (missing[0] != '\0')
    fprintf(stderr, "%s: the simulator does not support %s: skipped\n", SIM_PROGRAM, missing);
  s->nodes = (int64_t)nodes;
  return 0;
}

/* Reads or generates the first plan, so that invalid settings are reported here and not by a worker. */
static int check_plan(struct sim_settings *s, struct error *error) {
  if (s->plan_path) {
    if (s->nodes != 0 || s->time_ns != 0 || s->workload || s->reads || s->faults)
      return error_set(error, ERR_BAD_INPUT,
                       "--nodes, --time, --workload, --reads and --faults apply only to generated plans, not "
                       "to --plan %s",
                       s->plan_path);
    const int status = plan_read(s->plan_path, &s->plan, error);
    if (status == 0)
      s->first = s->last = s->plan.seed;
    return status;
  }
  struct plan plan = {0};
  const int status = sim_plan_of(s, s->first, &plan, error);
  if (status == 0)
    plan_free(&plan);
  return status;
}

int sim_choose_journal(struct sim_settings *s, struct error *error) {
  const bool scripted = s->plan_path || s->schedule_path;
  int status = s->bug ? bugs_find(s->bug, error) : 0;
  if (status == 0 && s->bug)
    status = bugs_apply_defaults(s->bug, &s->journal, scripted ? NULL : &s->faults, error);
  if (status == 0)
    status = journal_flags_check(&s->journal, error);
  if (status == 0)
    status = shared_fence_find(s->journal.fence, &s->shared.fence, error);
  return status == 0 ? election_policy_find(s->journal.policy, &s->shared.policy, error) : status;
}

static int check(struct sim_settings *s, struct error *error) {
  int status = parse_seeds(s, error);
  if (status == 0)
    status = sim_choose_journal(s, error);
  if (status == 0)
    status = parse_when("from", s->from_text, &s->from, &s->from_ns, error);
  if (status == 0)
    status = parse_when("to", s->to_text, &s->to, &s->to_ns, error);
  if (status == 0)
    status = check_search(s, error);
  if (status == 0)
    status = check_combinations(s, error);
  if (status == 0 && s->schedule_path)
    status = read_schedule(s, error);
  if (status == 0)
    status = check_plan(s, error);
  return status;
}

void sim_report_error(const struct sim_settings *settings, const struct error *error) {
  fprintf(stderr, "%s: %s\n", SIM_PROGRAM, error->message);
  junit_add_error(settings->junit, error->message);
}

int sim_settings_parse(struct sim_settings *settings, int argc, char **argv) {
  *settings = defaults;
  settings->jobs = pool_jobs();
  settings->progress = terminal_rewrites(stderr);
  int positional;
  const int code = parse_flags(settings, argc, argv, &positional);
  if (code >= 0)
    return code;
  struct error error = {0};
  int status = 0;
  settings->trace_path = positional == 1 ? argv[1] : "-";
  settings->merged = argv + 1;
  settings->merged_count = settings->merge ? (size_t)positional : 0;
  if (!settings->merge && positional > (settings->trace ? 1 : 0))
    status = error_set(&error, ERR_BAD_INPUT,
                       "unexpected argument '%s': only --trace takes a FILE, and --merge takes "
                       "several",
                       argv[1]);
  if (status == 0)
    status = check(settings, &error);
  if (status == 0)
    return -1;
  sim_report_error(settings, &error);
  sim_settings_free(settings);
  return status == ERR_BAD_INPUT || status == ERR_NOT_FOUND || status == ERR_UNSUPPORTED ? EXIT_USAGE
                                                                                         : EXIT_HARNESS;
}

void sim_settings_free(struct sim_settings *settings) {
  if (settings->plan_path)
    plan_free(&settings->plan);
  script_free(&settings->scripted);
}

struct sim_settings sim_settings_for_plan(const struct sim_settings *settings, const struct plan *plan,
                                          const char *path) {
  struct sim_settings one = *settings;
  one.plan_path = path;
  plan_copy(plan, &one.plan);
  one.nodes = one.time_ns = 0;
  one.workload = one.reads = one.faults = one.schedule_path = NULL;
  one.scripted = (struct script){0};
  return one;
}

struct seed_pool_options sim_pool_options(const struct sim_settings *s) {
  return (struct seed_pool_options){.first = s->first,
                                    .last = s->last,
                                    .plan = s->plan_path ? &s->plan : NULL,
                                    .draw = sim_draw_options(s),
                                    .simulation = sim_run_options(s),
                                    .bug = s->bug,
                                    .jobs = (size_t)s->jobs,
                                    .time_budget_ns = s->time_budget_ns,
                                    .transition_budget = (uint64_t)s->transition_budget,
                                    .seed_budget_ns = s->seed_budget_ns,
                                    .stop_at_first = s->stop_at_first};
}

struct plan_options sim_draw_options(const struct sim_settings *settings) {
  return (struct plan_options){.nodes = (size_t)settings->nodes,
                               .duration_ns = settings->time_ns,
                               .workload = settings->workload,
                               .reads = settings->reads,
                               .faults = settings->faults,
                               .shared = settings->journal.is_shared,
                               .script = settings->schedule_path ? &settings->scripted : NULL};
}

struct simulation_options sim_run_options(const struct sim_settings *settings) {
  return (struct simulation_options){.journal = raft_journal_new,
                                     .shared = settings->journal.is_shared ? &settings->shared : NULL,
                                     .frame_print = raft_frame_print,
                                     .check = !settings->no_check,
                                     .until = (uint64_t)settings->until,
                                     .break_at = (uint64_t)settings->break_at};
}

int sim_plan_of(const struct sim_settings *settings, uint64_t seed, struct plan *plan, struct error *error) {
  if (settings->plan_path) {
    plan_copy(&settings->plan, plan);
    return 0;
  }
  const struct plan_options options = sim_draw_options(settings);
  return plan_draw(seed, &options, plan, error);
}

void sim_append_flags(const struct sim_settings *s, struct bytes *text) {
  if (s->nodes != 0)
    bytes_append_format(text, " --nodes %" PRId64, s->nodes);
  if (s->time_ns % NS_PER_MS != 0)
    bytes_append_format(text, " --time %" PRId64 "ns", s->time_ns);
  else if (s->time_ns != 0)
    bytes_append_format(text, " --time %" PRId64 "ms", s->time_ns / NS_PER_MS);
  if (s->workload)
    bytes_append_format(text, " --workload %s", shell_word(s->workload));
  if (s->reads)
    bytes_append_format(text, " --reads %s", shell_word(s->reads));
  if (s->schedule_path)
    bytes_append_format(text, " --schedule %s", shell_word(s->schedule_path));
  if (s->faults)
    bytes_append_format(text, " --faults %s", shell_word(s->faults));
  if (s->journal.kind)
    bytes_append_format(text, " --journal %s", s->journal.kind);
  if (s->journal.fence)
    bytes_append_format(text, " --fence %s", s->journal.fence);
  if (s->journal.policy)
    bytes_append_format(text, " --session-policy %s", s->journal.policy);
  if (s->bug)
    bytes_append_format(text, " --bug %s", shell_word(s->bug));
  if (s->no_check)
    bytes_append_format(text, " --no-check");
}

/* Appends the program name as it was invoked, so that the command works where it was typed. */
static void append_program(struct bytes *text) {
  const bool is_assay = strcmp(program_invocation_short_name, "assay") == 0;
  bytes_append_shell_word(text, is_assay ? program_invocation_name : "assay");
  bytes_append_format(text, " sim");
}

const char *sim_rerun_command(const struct sim_settings *s, uint64_t seed, char out[SIM_COMMAND_SIZE]) {
  struct bytes text = {0};
  append_program(&text);
  if (s->plan_path)
    bytes_append_format(&text, " --plan %s", shell_word(s->plan_path));
  else
    bytes_append_format(&text, " --seed %" PRIu64, seed);
  sim_append_flags(s, &text);
  snprintf(out, SIM_COMMAND_SIZE, "%.*s", (int)text.size, (const char *)text.data);
  bytes_free(&text);
  return out;
}

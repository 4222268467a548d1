/* brute: compares the checker with brute force on small random histories.
 *
 * For each seed, every method must agree with brute force. A valid verdict must have a certificate that
 * assay-verify's specification accepts, and an invalid one must have a counterexample that is itself invalid.
 * With --hard, histories are longer, difficult for the search, and linearizable by construction, so
 * brute force is not needed. Prints every disagreement and exits with 1 if there was any. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "checker/checker.h"
#include "checker/fs/refute/refute.h"
#include "checker/fs/solver/window.h"
#include "checker/test/naive.h"
#include "checker/test/random_history.h"

#define WRONG_MAX 10 /* a job stops after this many disagreements */

struct brute_settings {
  int64_t count, seed, jobs;
  bool minimise, hard;
};

struct brute_tally {
  uint64_t valid, invalid, undecided, refuted, solved, witnessed, replayed, wrong, states, memo_hits,
      promoted;
};

struct examination {
  struct history *history;
  uint64_t seed;
  bool hard;
  bool expected; /* true if the history is linearizable */
  struct brute_tally *tally;
};

static void complain(struct examination *examination, const char *who, const char *what) {
  fprintf(stderr, "seed %" PRIu64 ": %s: %s\n", examination->seed, who, what);
  random_history_print(examination->history);
  examination->tally->wrong++;
}

/* Checks the history with the given options and verifies the result. */
static void examine(struct examination *examination, const struct check_options *options, const char *who,
                    struct check_result *result) {
  const struct history *history = examination->history;
  struct error error = {0};
  if (check_history(history, options, result, &error) != 0) {
    complain(examination, who, error.message);
    return;
  }
  if (result->verdict == VERDICT_UNKNOWN && examination->hard) {
    examination->tally->undecided++;
    return;
  }
  if ((result->verdict == VERDICT_VALID) != examination->expected)
    complain(examination, who,
             examination->expected ? "rejects a linearizable history" : "accepts a non-linearizable history");
  else if (examination->expected &&
           !naive_accepts(history, result->linearization, result->linearization_count))
    complain(examination, who, "the certificate does not replay");
  else if (!examination->expected && (!result->counterexample || naive_linearizable(result->counterexample)))
    complain(examination, who, "the counterexample is linearizable");
}

/* ---- Refuters ---- */

static bool refutation_holds(const struct problem *problem, const struct refutation *refutation) {
  bool definite[RANDOM_OPERATIONS_MAX] = {false};
  for (uint32_t i = 0; i < refutation->count; i++)
    definite[problem->steps[refutation->steps[i]].operation] = true;
  return naive_contradicts(problem->history, definite);
}

/* Runs the refuter on every inode and name, and verifies each refutation by brute force. */
static void examine_refuter(struct examination *examination) {
  struct problem *problem = problem_of_history(examination->history);
  struct refuter *refuter = refuter_new(problem, INT64_MAX);
  bool refuted = false, holds = true;
  for (uint32_t i = 1; i < problem->step_count + 2 * problem->path_count; i++) {
    struct subject subject =
        i < problem->path_count ? subject_of_name(i) : subject_of_occupant(i - problem->path_count, TRAITS);
    struct refutation refutation;
    if (i == problem->path_count ||
        (i >= 2 * problem->path_count && !subject_of_maker(problem, i - 2 * problem->path_count, &subject)))
      continue;
    if (refute(refuter, &subject, &refutation)) {
      refuted = true;
      holds = holds && !examination->expected && refutation_holds(problem, &refutation);
      refutation_free(&refutation);
    }
  }
  refuter_free(refuter);
  problem_free(problem);
  examination->tally->refuted += refuted;
  if (!holds)
    complain(examination, "refuter", "the refuted results can be explained");
}

/* Runs the solver on the whole history and on a random window. */
static void examine_solver(struct examination *examination) {
  struct problem *problem = problem_of_history(examination->history);
  struct all_touches touches;
  struct random random;
  random_seed(&random, examination->seed);
  touches_make(&touches, problem, UINT64_MAX);
  const uint32_t events = problem->event_count, since = (uint32_t)random_below(&random, events / 2 + 1);
  const struct solver_window stretches[] = {
      {0, events, 0},
      {since, (uint32_t)random_between(&random, since, events), since, examination->seed % 2}};
  for (size_t i = 0; i < ARRAY_SIZE(stretches); i++) {
    const struct solver_limit limit = {INT64_MAX, INT64_MAX, UINT64_MAX};
    struct core *core = window_solve(problem, &touches, stretches[i], NULL, limit).core;
    examination->tally->solved += core != NULL && i == 0;
    if (core != NULL && examination->expected)
      complain(examination, "solver", "rejects a linearizable history");
    free(core);
  }
  touches_free(&touches);
  problem_free(problem);
}

/* ---- Witnesses ---- */

/* Gives the results correct, wrong or missing commit indices. They must not change the verdict. */
static void examine_witness(struct examination *examination) {
  struct history *history = examination->history;
  struct random random;
  random_seed(&random, examination->seed);
  const uint64_t wrong = random_below(&random, 4);
  const double without = random_chance(&random, 0.5) ? 0 : 0.2;
  for (size_t i = 0; i < history->count; i++) {
    struct operation *operation = &history->operations[i];
    if (operation->outcome != OUTCOME_INFO && !random_chance(&random, without))
      history_set_hints(
          history, operation,
          (struct hints){.commit = 1 + operation->complete_event / 3 + random_below(&random, 1 + wrong)});
  }
  const struct check_options options = {0};
  struct check_result result = {0};
  examine(examination, &options, "witness", &result);
  examination->tally->witnessed += result.method && strcmp(result.method, "witness") == 0;
  check_result_free(&result);
}

/* -- The main program ------------------------------------------------------------------------------------ */

static void examine_seed(const struct brute_settings *settings, uint64_t seed, struct brute_tally *tally) {
  struct examination examination = {.seed = seed, .hard = settings->hard, .tally = tally};
  examination.history = settings->hard ? random_hard_history(seed) : random_history(seed);
  examination.expected = settings->hard || naive_linearizable(examination.history);
  *(examination.expected ? &tally->valid : &tally->invalid) += 1;
  const struct check_options usual = {0}, search = {.engine = ENGINE_SEARCH, .minimise = settings->minimise};
  struct check_result result = {0};
  examine(&examination, &usual, "default engine", &result);
  tally->replayed += result.method && strcmp(result.method, "replay") == 0;
  check_result_free(&result);
  examine(&examination, &search, "search", &result);
  tally->states += result.counters.states;
  tally->memo_hits += result.counters.memo_hits;
  tally->promoted += result.counters.unknown_promoted;
  check_result_free(&result);
  examine_refuter(&examination);
  examine_solver(&examination);
  examine_witness(&examination);
  history_free(examination.history);
}

static void work(const struct brute_settings *settings, int64_t job, struct brute_tally *tally) {
  for (int64_t i = job; i < settings->count && tally->wrong < WRONG_MAX; i += settings->jobs)
    examine_seed(settings, (uint64_t)(settings->seed + i), tally);
}

static void add_tally(struct brute_tally *sum, const struct brute_tally *part) {
  uint64_t *to = (uint64_t *)sum;
  const uint64_t *from = (const uint64_t *)part;
  for (size_t i = 0; i < sizeof *sum / sizeof *to; i++)
    to[i] += from[i];
}

/* Runs each job in its own process, so that a crash is detected. Returns false if a job crashed. */
static bool work_in_processes(const struct brute_settings *settings, struct brute_tally *sum) {
  const size_t size = (size_t)settings->jobs * sizeof *sum;
  struct brute_tally *tallies = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (tallies == MAP_FAILED)
    return false;
  int64_t running = 0;
  for (; running < settings->jobs; running++) {
    const pid_t child = fork();
    if (child < 0)
      break;
    if (child == 0) {
      work(settings, running, &tallies[running]);
      _exit(0);
    }
  }
  bool good = running == settings->jobs;
  for (int status; running > 0; running--)
    good = wait(&status) > 0 && status == 0 && good;
  for (int64_t i = 0; i < settings->jobs; i++)
    add_tally(sum, &tallies[i]);
  munmap(tallies, size);
  return good;
}

int main(int argc, char **argv) {
  struct brute_settings settings = {.count = 20000, .seed = 1, .jobs = 1};
  const struct flag flags[] = {
      {"count", FLAG_INT, &settings.count, "N", "histories", 0, 1e15},
      {"seed", FLAG_INT, &settings.seed, "S", "seed of the first history", 0, 1e18},
      {"jobs", FLAG_INT, &settings.jobs, "N", "number of parallel processes", 1, 1000},
      {"hard", FLAG_BOOL, &settings.hard, NULL, "use longer histories that are linearizable by construction",
       0, 0},
      {"minimise", FLAG_BOOL, &settings.minimise, NULL, "minimise counterexamples", 0, 0},
  };
  const struct flag_set set = {"brute", "compare the checker with brute force", NULL, flags,
                               ARRAY_SIZE(flags)};
  int positional;
  const int code = flags_parse_or_exit_code(&set, argc, argv, &positional);
  if (code >= 0)
    return code;
  struct brute_tally tally = {0};
  const bool all = work_in_processes(&settings, &tally);
  printf("%" PRIu64 " linearizable (%" PRIu64 " witnessed, %" PRIu64 " without a search), %" PRIu64
         " not (%" PRIu64 " refuted, %" PRIu64 " by the solver), %" PRIu64 " undecided, %" PRIu64
         " wrong; %" PRIu64 " states, %" PRIu64 " memo hits, %" PRIu64 " promoted\n",
         tally.valid, tally.witnessed, tally.replayed, tally.invalid, tally.refuted, tally.solved,
         tally.undecided, tally.wrong, tally.states, tally.memo_hits, tally.promoted);
  if (!all)
    fprintf(stderr, "brute: a job failed\n");
  return tally.wrong > 0 || !all;
}

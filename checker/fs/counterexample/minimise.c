#include "checker/fs/counterexample/counterexample.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "checker/common/names.h"
#include "checker/fs/counterexample/trial.h"
#include "checker/fs/model/facts.h"
#include "checker/fs/model/step.h"
#include "checker/fs/refute/refute.h"

/* Wall-clock limits for minimisation. By default each method gets TIME_PER_OPERATION_NS per operation of the
 * history or TIMES_OF_THE_SEARCH times the duration of the check, whichever is longer, and at least
 * TIME_MIN_NS. The *_MAX_NS values cap that time. */
#define CULPRIT_TIME_MAX_NS (6 * NS_PER_S)
#define WEAKEN_TIME_MAX_NS (2 * NS_PER_S)
#define TIME_MIN_NS (300 * NS_PER_MS)
#define TIME_PER_OPERATION_NS 25000
#define TIMES_OF_THE_SEARCH 2
/* State limit for one attempt. An attempt that exceeds it proves nothing, so the results that it left out are
 * kept. */
#define TRY_STATES 3000u
#define SURE_STATES 100000u
#define SMALL 8 /* a counterexample with at most this many operations is good enough */
#define CULPRITS_MAX 16

struct minimiser {
  struct region memory;
  struct trial trial;
  int64_t time_ns;  /* time limit for each method; some methods have a lower cap */
  bool time_is_set; /* the user set the limit, so the caps do not apply */
  bool *definite;   /* for each operation of the component, whether its result is kept */
  bool *tried;
  uint32_t *list;
  uint8_t *treatments;
};

static uint32_t count_of(const struct minimiser *minimiser) {
  return minimiser->trial.failure->count;
}

/* Sets the treatments: the results marked in `definite` are kept, other mutations get an unknown outcome, and
 * other reads are dropped. */
static void weaken_rest(const struct minimiser *minimiser, const bool *definite) {
  for (uint32_t i = 0; i < count_of(minimiser); i++)
    if (definite[i] && trial_is_answered(&minimiser->trial, i))
      minimiser->treatments[i] = TREAT_KEEP;
    else
      minimiser->treatments[i] = trial_is_mutation(&minimiser->trial, i) ? TREAT_UNKNOWN : TREAT_DROP;
}

/* Returns true if a search within the limits shows that the results marked in `definite` are enough to make
 * the history non-linearizable. */
static bool fails(struct minimiser *minimiser, const bool *definite, uint64_t state_limit) {
  if (trial_is_over(&minimiser->trial))
    return false;
  weaken_rest(minimiser, definite);
  return trial_run(&minimiser->trial, minimiser->treatments, state_limit, NULL, NULL) == SEARCH_IMPOSSIBLE;
}

/* Sets the deadline for the next method, counting from now. */
static void allow_time(struct minimiser *minimiser, int64_t max_ns) {
  const bool shorter = max_ns < minimiser->time_ns && !minimiser->time_is_set;
  const int64_t time_ns = shorter ? max_ns : minimiser->time_ns;
  minimiser->trial.budget.deadline_ns = time_running_ns() + time_ns;
}

/* -- Finding the shortest failing prefix ----------------------------------------------------------------- */

/* Returns the state limit for searching a prefix. A linearizable prefix rarely needs more, so one that
 * exceeds the limit is treated as failing. */
static uint64_t fine_states(const struct minimiser *minimiser) {
  return 5000 + UINT64_C(4) * count_of(minimiser);
}

static bool is_fine_until(struct minimiser *minimiser, const uint8_t *treatments, uint64_t end) {
  minimiser->trial.end = (uint32_t)end;
  return trial_run(&minimiser->trial, treatments, fine_states(minimiser), NULL, NULL) == SEARCH_LINEARIZABLE;
}

/* Searches the events before `*end` and returns false if they are linearizable. Otherwise raises `*passes` to
 * the event that the search reached or, if a contradiction was found before the search began, lowers `*end`
 * to just after that event. */
static bool look_at_whole(struct minimiser *minimiser, const uint8_t *treatments, uint64_t *passes,
                          uint64_t *end) {
  struct search_result found;
  struct problem *problem;
  minimiser->trial.end = (uint32_t)*end;
  trial_run(&minimiser->trial, treatments, fine_states(minimiser), &found, &problem);
  const bool fine = found.end == SEARCH_LINEARIZABLE;
  if (!fine && found.event < problem->event_count) {
    const uint64_t reached = problem->events[found.event].original;
    if (problem->facts->impossible != NONE)
      *end = reached + 1;
    else if (reached > *passes)
      *passes = reached;
  }
  search_result_free(&found);
  problem_free(problem);
  return !fine;
}

/* Sets the trial's end to the shortest prefix of the history for which a limited search finds no
 * linearization. Without its last result the prefix is linearizable, so that result is a culprit. A search of
 * the whole history may stop earlier or later, because it uses facts from later results. The first `passes`
 * events are taken to be linearizable. Returns false if the whole history is linearizable or time has run
 * out. */
static bool cut_end(struct minimiser *minimiser, const uint8_t *treatments, uint64_t passes) {
  const uint64_t all = minimiser->trial.failure->history->event_count;
  uint64_t end = all;
  if (!look_at_whole(minimiser, treatments, &passes, &end))
    return false;
  for (uint64_t reach = 1; passes + reach < end; reach *= 4) {
    if (!is_fine_until(minimiser, treatments, passes + reach)) {
      end = passes + reach;
      break;
    }
    passes += reach;
  }
  while (end - passes > 1) {
    const uint64_t middle = passes + (end - passes) / 2;
    if (is_fine_until(minimiser, treatments, middle))
      passes = middle;
    else
      end = middle;
  }
  minimiser->trial.end = (uint32_t)end;
  return !trial_is_over(&minimiser->trial);
}

/* ---- Weakening ---- */

static void take_over(struct minimiser *minimiser) {
  memcpy(minimiser->definite, minimiser->tried, count_of(minimiser) * sizeof *minimiser->tried);
}

/* Tries to keep only the results of the most recent operations, doubling their number until they are not
 * linearizable. */
static void drop_old(struct minimiser *minimiser) {
  for (uint32_t window = 8; window < count_of(minimiser); window *= 2) {
    uint32_t kept = 0;
    for (uint32_t i = count_of(minimiser); i-- > 0;) {
      minimiser->tried[i] =
          kept < window && minimiser->definite[i] && trial_is_answered(&minimiser->trial, i);
      kept += minimiser->tried[i];
    }
    if (fails(minimiser, minimiser->tried, TRY_STATES)) {
      take_over(minimiser);
      return;
    }
  }
}

static uint32_t list_definite(void *context) {
  const struct minimiser *minimiser = context;
  uint32_t count = 0;
  for (uint32_t i = 0; i < count_of(minimiser); i++)
    if (minimiser->definite[i] && trial_is_answered(&minimiser->trial, i))
      minimiser->list[count++] = i;
  return count;
}

static bool drop_some(void *context, uint32_t first, uint32_t end) {
  struct minimiser *minimiser = context;
  if (trial_is_over(&minimiser->trial))
    return false;
  memcpy(minimiser->tried, minimiser->definite, count_of(minimiser) * sizeof *minimiser->tried);
  for (uint32_t i = first; i < end; i++)
    minimiser->tried[minimiser->list[i]] = false;
  const bool failed = fails(minimiser, minimiser->tried, TRY_STATES);
  if (failed)
    take_over(minimiser);
  return failed;
}

static void drop_answers(struct minimiser *minimiser) {
  drop_old(minimiser);
  ddmin(&(struct ddmin_ops){list_definite, drop_some}, minimiser);
}

static uint32_t index_of(const struct minimiser *minimiser, const struct problem *problem, uint32_t step) {
  const struct failure *failure = minimiser->trial.failure;
  return COUNT_WHILE(i, failure->count, failure->positions[i] < problem->steps[step].operation);
}

/* ---- Refutations ---- */

static struct claim claim_of(const struct problem *problem, const struct refutation *refutation) {
  const struct subject *subject = &refutation->subject;
  struct claim claim = {.contradicted = index_of_step(problem, refutation->culprit)};
  if (subject->maker != NONE) {
    claim.kind = CLAIM_INODE;
    claim.maker = index_of_step(problem, subject->maker);
    return claim;
  }
  struct bytes path = {0};
  explain_path(&path, problem, subject->path);
  bytes_append_u8(&path, 0);
  claim.kind = subject->occupant ? CLAIM_OCCUPANT : CLAIM_NAME;
  claim.path = (char *)path.data;
  claim.trait = subject->trait;
  return claim;
}

static bool was_refuted(const struct failure *failure) {
  return failure->found->end == SEARCH_REFUTED;
}

/* Builds the counterexample from the operations marked in `definite`. Removes their versions if the trial
 * ignores versions. */
static void cut_out(struct minimiser *minimiser, const bool *definite, struct check_result *result) {
  const struct failure *failure = minimiser->trial.failure;
  bool *keep = xcalloc(failure->history->count + 1, sizeof *keep);
  for (uint32_t i = 0; i < failure->count; i++) {
    /* If versions are ignored, leave out a version mismatch. It played no part in the contradiction, and
     * would be impossible once its if_version is removed. */
    const bool is_void = !minimiser->trial.versions &&
                         trial_operation(&minimiser->trial, i)->answer->code == ANSWER_VERSION_MISMATCH;
    keep[failure->positions[i]] = definite[i] && trial_is_answered(&minimiser->trial, i) && !is_void;
  }
  result->counterexample = history_subset(failure->history, keep, NULL);
  if (!minimiser->trial.versions)
    remove_versions(result->counterexample);
  free(keep);
}

void remove_versions(struct history *counterexample) {
  for (size_t i = 0; i < counterexample->count; i++)
    if (counterexample->operations[i].answer->code != ANSWER_VERSION_MISMATCH) {
      history_change_answer(counterexample, i)->seen &= ~(unsigned)SEEN_VERSION;
      history_change_arguments(counterexample, i)->has_if_version = false;
    }
}

static void keep_steps(struct minimiser *minimiser, const struct problem *problem, const uint32_t *steps,
                       uint32_t count) {
  memset(minimiser->definite, false, count_of(minimiser) * sizeof *minimiser->definite);
  for (uint32_t i = 0; i < count; i++)
    minimiser->definite[index_of(minimiser, problem, steps[i])] = true;
}

/* Looks for a single inode or name whose results contradict each other. If there is one, keeps those results,
 * stores the explanation, and returns true. */
static bool keep_single_subject(struct minimiser *minimiser, const struct problem *problem,
                                const struct search_result *found, int64_t deadline_ns,
                                struct check_result *result, struct claim *claim) {
  struct refuter *refuter = refuter_new(problem, deadline_ns);
  struct refutation refutation;
  const bool refuted = blame_find(refuter, found, &refutation);
  if (refuted) {
    keep_steps(minimiser, problem, refutation.steps, refutation.count);
    result->explanation = refutation_explain(problem, &refutation);
    *claim = claim_of(problem, &refutation);
    refutation_free(&refutation);
  }
  refuter_free(refuter);
  return refuted;
}

/* Looks for a result that is impossible in every state, which is a counterexample on its own. */
static bool keep_impossible(struct minimiser *minimiser, const struct problem *problem,
                            struct check_result *result, struct claim *claim) {
  const uint32_t step = problem->facts->impossible;
  result->explanation = step != NONE ? explain_impossible_answer(problem, step) : NULL;
  if (result->explanation != NULL) {
    keep_steps(minimiser, problem, &step, 1);
    claim->contradicted = index_of_step(problem, step);
  }
  return result->explanation != NULL;
}

/* Looks for two results about the same version that no order can reconcile. Used when the inode has too many
 * operations for a refutation. */
static bool keep_witnessed(struct minimiser *minimiser, const struct problem *problem,
                           const struct search_result *found, struct check_result *result,
                           struct claim *claim) {
  const uint32_t step = problem->facts->impossible, witness = problem->facts->witness;
  const uint32_t both[] = {step < witness ? step : witness, step < witness ? witness : step};
  if (step == NONE || witness == NONE || step == witness ||
      !steps_fail_alone(problem, both, ARRAY_SIZE(both)))
    return false;
  keep_steps(minimiser, problem, both, ARRAY_SIZE(both));
  result->explanation = explain(problem, found);
  *claim = (struct claim){.kind = CLAIM_VERSION, .contradicted = index_of_step(problem, step)};
  return true;
}

/* Looks for a refutation and stores it in the result. Returns true if one is found. A refutation from the
 * search is derived again, starting where the search ended. An explanation about one inode or name is
 * preferred to a solver core, because it is more informative. */
static bool keep_refuted(struct minimiser *minimiser, bool thoroughly, struct check_result *result,
                         struct claim *claim) {
  const struct failure *failure = minimiser->trial.failure;
  const struct search_result *found = failure->found;
  struct problem *problem = problem_new(failure->history, failure->positions, failure->count, NULL, true);
  allow_time(minimiser, WEAKEN_TIME_MAX_NS);
  const bool is_solved = found->core != NULL;
  const bool is_explained =
      keep_impossible(minimiser, problem, result, claim) ||
      ((thoroughly || !is_solved) &&
       keep_single_subject(minimiser, problem, found, minimiser->trial.budget.deadline_ns, result, claim)) ||
      (was_refuted(failure) && !is_solved &&
       keep_single_subject(minimiser, problem, found, INT64_MAX, result, claim)) ||
      keep_witnessed(minimiser, problem, found, result, claim);
  if (is_explained) {
    cut_out(minimiser, minimiser->definite, result);
  } else if (is_solved) {
    const int64_t time_ns = minimiser->time_is_set ? minimiser->time_ns : CORE_TIME_NS;
    explain_with_core(problem, found->core, found->stuck, thoroughly ? time_running_ns() + time_ns : 0,
                      result, claim);
  }
  problem_free(problem);
  return is_explained || is_solved;
}

/* ---- Culprits ---- */

static uint32_t last_answered(const struct minimiser *minimiser) {
  for (uint32_t i = 0; i < count_of(minimiser); i++)
    if (trial_operation(&minimiser->trial, i)->complete_event + 1 == minimiser->trial.end)
      return i;
  return NONE;
}

static uint32_t count_kept(const struct minimiser *minimiser, const uint8_t *treatments) {
  uint32_t kept = 0;
  for (uint32_t i = 0; i < count_of(minimiser); i++)
    kept += treatments[i] == TREAT_KEEP && trial_is_answered(&minimiser->trial, i);
  return kept;
}

/* Tries culprits one after another. If a culprit needs many supporting operations, forgets its result and
 * looks for the next culprit. If a set smaller than `*count` is found, stores it in `treatments`, lowers
 * `*count`, and returns true. */
static bool try_culprits(struct minimiser *minimiser, uint32_t *count, uint32_t *end) {
  const uint32_t all = count_of(minimiser);
  uint8_t *base = xmalloc(all + (size_t)1), *support = xmalloc(all + (size_t)1);
  uint64_t passes = 0;
  bool found = false;
  memset(base, TREAT_KEEP, all);
  uint32_t culprits = 0;
  while (*count > SMALL && culprits++ < CULPRITS_MAX && cut_end(minimiser, base, passes)) {
    const uint32_t culprit = last_answered(minimiser);
    if (culprit == NONE || trial_is_over(&minimiser->trial))
      break;
    memcpy(support, base, all);
    if (culprit_find_support(&minimiser->trial, culprit, support) &&
        count_kept(minimiser, support) < *count) {
      *count = count_kept(minimiser, support);
      *end = minimiser->trial.end;
      memcpy(minimiser->treatments, support, all);
      found = true;
    }
    base[culprit] = trial_is_mutation(&minimiser->trial, culprit) ? TREAT_UNKNOWN : TREAT_DROP;
    passes = minimiser->trial.end;
  }
  free(base);
  free(support);
  return found;
}

/* -- Building the result --------------------------------------------------------------------------------- */

/* Searches the remaining operations once more to get an explanation. */
static void explain_rest(struct minimiser *minimiser, struct check_result *result, struct claim *claim) {
  struct search_result found;
  struct problem *problem;
  minimiser->trial.budget.deadline_ns = INT64_MAX;
  [[maybe_unused]] const enum search_end end =
      trial_run(&minimiser->trial, minimiser->treatments, 0, &found, &problem);
  assert(end == SEARCH_IMPOSSIBLE);
  result->explanation = explain(problem, &found);
  const uint32_t impossible = problem->facts->impossible;
  claim->contradicted = index_of_step(problem, impossible != NONE ? impossible : found.stuck);
  search_result_free(&found);
  problem_free(problem);
}

static void cut_out_component(const struct failure *failure, struct check_result *result) {
  bool *keep = xcalloc(failure->history->count + 1, sizeof *keep);
  for (uint32_t i = 0; i < failure->count; i++)
    keep[failure->positions[i]] = true;
  result->counterexample = history_subset(failure->history, keep, NULL);
  free(keep);
}

static void keep_support(struct minimiser *minimiser) {
  for (uint32_t i = 0; i < count_of(minimiser); i++)
    minimiser->tried[i] = minimiser->treatments[i] == TREAT_KEEP && trial_is_answered(&minimiser->trial, i);
}

/* Finds the smallest set of a culprit and its supporting operations, stores it in `treatments`, and sets the
 * trial's end and versions to match. Tries without versions first, because a version ties a result to every
 * earlier change of its inode. Returns the size of the set, or NONE if there is none. */
static uint32_t find_support(struct minimiser *minimiser) {
  uint32_t count = NONE, end = minimiser->trial.end;
  bool versions = true;
  for (int with = 0; with <= 1 && (count == NONE || count > SMALL); with++) {
    minimiser->trial.versions = with == 1;
    allow_time(minimiser, CULPRIT_TIME_MAX_NS / 2);
    if (try_culprits(minimiser, &count, &end))
      versions = with == 1;
  }
  minimiser->trial.versions = versions;
  minimiser->trial.end = end;
  return count;
}

/* Tests whether the results marked in `tried`, or else those of all operations on related paths, are
 * non-linearizable no matter which other mutations took effect. If so, minimises them into `definite` and
 * returns true. */
static bool weaken_support(struct minimiser *minimiser) {
  if (!fails(minimiser, minimiser->tried, TRY_STATES)) {
    uint32_t listed = 0;
    for (uint32_t i = 0; i < count_of(minimiser); i++)
      if (minimiser->tried[i])
        minimiser->list[listed++] = i;
    for (uint32_t i = 0; i < count_of(minimiser); i++) {
      const struct operation *operation = trial_operation(&minimiser->trial, i);
      for (uint32_t j = 0; j < listed && !minimiser->tried[i] && trial_is_answered(&minimiser->trial, i);
           j++) {
        const struct operation *other = trial_operation(&minimiser->trial, minimiser->list[j]);
        minimiser->tried[i] = arguments_related(operation->arguments, other->arguments);
      }
    }
    if (!fails(minimiser, minimiser->tried, TRY_STATES))
      return false;
  }
  take_over(minimiser);
  drop_answers(minimiser);
  return true;
}

/* Tests whether the results marked in `definite` are non-linearizable no matter which other mutations took
 * effect. If so, minimises them, sets the trial's end and versions to match, and returns true. */
static bool weaken(struct minimiser *minimiser) {
  minimiser->trial.versions = true;
  minimiser->trial.end = minimiser->trial.failure->history->event_count;
  weaken_rest(minimiser, minimiser->definite);
  if (!cut_end(minimiser, minimiser->treatments, 0) || !fails(minimiser, minimiser->definite, SURE_STATES)) {
    minimiser->trial.end = minimiser->trial.failure->history->event_count;
    return false;
  }
  minimiser->trial.versions = false;
  minimiser->trial.versions = !fails(minimiser, minimiser->definite, SURE_STATES);
  drop_answers(minimiser);
  return true;
}

/* Finds a culprit with its supporting operations, then tries to get a small set that is non-linearizable no
 * matter which other mutations took effect. Returns true if the counterexample is the set marked in
 * `definite`, and false if it is the supporting set in `treatments`. */
static bool minimise_thoroughly(struct minimiser *minimiser) {
  const uint32_t count = find_support(minimiser);
  const bool versions = minimiser->trial.versions;
  const uint32_t end = minimiser->trial.end;
  uint8_t *support = xmalloc(count_of(minimiser) + (size_t)1);
  memcpy(support, minimiser->treatments, count_of(minimiser));
  allow_time(minimiser, WEAKEN_TIME_MAX_NS);
  keep_support(minimiser);
  const bool weakened =
      ((count != NONE && weaken_support(minimiser)) || weaken(minimiser)) &&
      (count == NONE || list_definite(minimiser) <= SMALL || list_definite(minimiser) <= count);
  if (!weakened && count != NONE) {
    memcpy(minimiser->treatments, support, count_of(minimiser));
    minimiser->trial.versions = versions;
    minimiser->trial.end = end;
  }
  free(support);
  return weakened || count == NONE;
}

/* Builds the counterexample from the operations marked in `definite` if `weakened` is set, otherwise from the
 * culprit and its supporting operations in `treatments`. */
static void conclude(struct minimiser *minimiser, bool weakened, struct check_result *result) {
  if (weakened) {
    weaken_rest(minimiser, minimiser->definite);
    cut_out(minimiser, minimiser->definite, result);
  } else {
    keep_support(minimiser);
    cut_out(minimiser, minimiser->tried, result);
  }
}

static int64_t time_for(const struct failure *failure, const struct check_result *result) {
  const int64_t by_length = (int64_t)failure->history->count * TIME_PER_OPERATION_NS;
  const int64_t by_search = (int64_t)(result->seconds * (double)NS_PER_S) * TIMES_OF_THE_SEARCH;
  const int64_t longer = by_length > by_search ? by_length : by_search;
  return longer > TIME_MIN_NS ? longer : TIME_MIN_NS;
}

void explain_weakened(struct check_result *result, struct claim *claim) {
  free(result->explanation);
  struct problem *problem = problem_of_history(result->counterexample);
  uint32_t *steps = xmalloc((problem->step_count + (size_t)1) * sizeof *steps), last = 0;
  for (uint32_t i = 0; i < problem->step_count; i++) {
    steps[i] = i;
    if (problem->steps[i].completed_at > problem->steps[last].completed_at)
      last = i;
  }
  claim->contradicted = index_of_step(problem, last);
  if (problem->step_count <= COUNTEREXAMPLE_LARGE) {
    result->explanation = explain_core(problem, steps, problem->step_count, last);
  } else {
    struct bytes text = {0};
    bytes_append_format(&text, NO_SHORT_REASON "; the contradiction first appears when ");
    explain_name(&text, problem, last);
    bytes_append_format(&text, " returns ");
    explain_answer(&text, problem, last);
    bytes_append_u8(&text, 0);
    result->explanation = (char *)text.data;
  }
  free(steps);
  problem_free(problem);
}

static void minimiser_init(struct minimiser *minimiser, const struct failure *failure,
                           const struct check_options *options, const struct check_result *result) {
  *minimiser = (struct minimiser){.time_ns = options->minimise_time_ns, .time_is_set = true};
  if (minimiser->time_ns == 0) {
    minimiser->time_ns = time_for(failure, result);
    minimiser->time_is_set = false;
  }
  trial_init(&minimiser->trial, failure, WEAKEN_TIME_MAX_NS);
  minimiser->definite = region_take(&minimiser->memory, failure->count * sizeof *minimiser->definite);
  minimiser->tried = region_take(&minimiser->memory, failure->count * sizeof *minimiser->tried);
  minimiser->list = region_take(&minimiser->memory, failure->count * sizeof *minimiser->list);
  minimiser->treatments = region_take(&minimiser->memory, failure->count);
  memset(minimiser->definite, true, failure->count * sizeof *minimiser->definite);
  memset(minimiser->treatments, TREAT_KEEP, failure->count);
}

static void minimiser_free(struct minimiser *minimiser) {
  region_free(&minimiser->memory);
  trial_free(&minimiser->trial);
}

void minimise(const struct failure *failure, const struct check_options *options, struct check_result *result,
              struct claim *claim) {
  *claim = (struct claim){0};
  struct minimiser minimiser;
  minimiser_init(&minimiser, failure, options, result);
  bool is_confirmed = (options->minimise || was_refuted(failure)) &&
                      keep_refuted(&minimiser, options->minimise, result, claim);
  if (!is_confirmed && options->minimise) {
    is_confirmed = minimise_thoroughly(&minimiser);
    conclude(&minimiser, is_confirmed, result);
  } else if (!is_confirmed) {
    cut_out_component(failure, result);
  }
  if (result->explanation == NULL)
    explain_rest(&minimiser, result, claim);
  claim->is_confirmed = is_confirmed;
  minimiser_free(&minimiser);
}

void minimise_by_weakening(const struct failure *failure, const struct check_options *options,
                           struct check_result *result, struct claim *claim) {
  struct minimiser minimiser;
  minimiser_init(&minimiser, failure, options, result);
  history_free(result->counterexample);
  free(claim->path);
  *claim = (struct claim){.contradicted = claim->contradicted};
  allow_time(&minimiser, WEAKEN_TIME_MAX_NS);
  claim->is_confirmed = weaken(&minimiser);
  if (claim->is_confirmed) {
    conclude(&minimiser, true, result);
    explain_weakened(result, claim);
  } else {
    cut_out_component(failure, result);
    free(result->explanation);
    result->explanation = xstrdup(NO_SHORT_REASON);
  }
  minimiser_free(&minimiser);
}

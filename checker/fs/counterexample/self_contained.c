#include "checker/fs/counterexample/counterexample.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "checker/common/events.h"
#include "checker/fs/counterexample/trial.h"
#include "checker/fs/refute/refute.h"

/* Each round adds the operations that disproved the previous reason. More rounds rarely help. */
#define ROUNDS_MAX 12
#define STATES_MAX 20000u
#define CONFIRM_TIME_NS (2 * NS_PER_S)
/* A counterexample with more than SMALLEST and at most SMALL operations is reduced by leaving out each one in
 * turn. */
#define SMALLEST 2
#define SMALL 6

struct extract {
  const struct failure *failure;
  bool *kept;    /* marks the history operations that are in the candidate counterexample */
  bool *claimed; /* marks the history operations that the current claim relies on */
  /* The whole failing component, compiled on first use. */
  struct problem *problem;
  struct refuter *refuter;
  bool *definite, *helpers; /* indexed by step */
};

static const struct operation *operation_of(const struct problem *problem, const struct step *step) {
  return &problem->history->operations[step->operation];
}

static const struct history *history_of(const struct extract *extract) {
  return extract->failure->history;
}

/* Marks the operations of `part` at their positions in the history. Returns true if none of them has had its
 * version removed. */
static bool mark(const struct history *history, const struct history *part, bool *marks) {
  bool whole = true;
  for (size_t i = 0, at = 0; i < part->count; i++, at++) {
    const struct operation *operation = &part->operations[i];
    while (history->operations[at].invoke_index != operation->invoke_index)
      at++;
    marks[at] = true;
    whole = whole && history->operations[at].answer->seen == operation->answer->seen &&
            history->operations[at].arguments->has_if_version == operation->arguments->has_if_version;
  }
  return whole;
}

/* Returns true if `part` contains every operation of the history for which operation_matters() is true. */
static bool is_everything(const struct history *history, const struct history *part) {
  size_t count = 0;
  for (size_t i = 0; i < history->count; i++)
    count += operation_matters(&history->operations[i]);
  return part->count == count;
}

static bool check_alone(const struct history *part, struct check_result *result, struct claim *claim) {
  const struct check_options options = {.minimise = true};
  struct error error;
  if (check_and_claim(part, &options, result, claim, &error) != 0)
    return false;
  if (result->verdict != VERDICT_INVALID) {
    check_result_free(result);
    free(claim->path);
    return false;
  }
  return true;
}

/* ---- Claims ---- */

static uint32_t find_name(const struct problem *problem, struct text name) {
  for (uint32_t i = 0; i < problem->names.count; i++)
    if (text_equal(problem->names.texts[i], name))
      return i;
  return NONE;
}

static uint32_t find_path(const struct problem *problem, const char *text) {
  uint32_t path = PATH_ROOT;
  while (*text == '/' && text[1] != 0 && path != NONE) {
    const struct text part = {.data = text + 1, .size = (uint32_t)strcspn(text + 1, "/")};
    const uint32_t name = find_name(problem, part);
    path = name == NONE ? NONE : path_child(problem, path, name);
    text += 1 + part.size;
  }
  return path;
}

static uint32_t find_step(const struct problem *problem, uint64_t index) {
  uint32_t step = 0;
  while (index_of_step(problem, step) != index)
    step++;
  return step;
}

static bool find_subject(const struct problem *problem, const struct claim *claim, struct subject *subject) {
  if (claim->kind == CLAIM_INODE)
    return subject_of_maker(problem, find_step(problem, claim->maker), subject);
  const uint32_t path = claim->path == NULL ? NONE : find_path(problem, claim->path);
  *subject = claim->kind == CLAIM_NAME ? subject_of_name(path) : subject_of_occupant(path, claim->trait);
  return path != NONE;
}

static bool claims_equal(const struct claim *x, const struct claim *y) {
  return x->kind == y->kind && x->maker == y->maker && x->trait == y->trait &&
         (x->path == y->path || (x->path != NULL && y->path != NULL && strcmp(x->path, y->path) == 0));
}

/* -- Checking a claim against the whole history ---------------------------------------------------------- */

static void prepare(struct extract *extract) {
  const struct failure *failure = extract->failure;
  if (extract->problem == NULL) {
    extract->problem = problem_new(failure->history, failure->positions, failure->count, NULL, true);
    extract->refuter = refuter_new(extract->problem, INT64_MAX);
    extract->definite = xmalloc(extract->problem->step_count + (size_t)1);
    extract->helpers = xmalloc(extract->problem->step_count + (size_t)1);
  }
}

static bool keep(struct extract *extract, uint32_t position) {
  const bool grows = !extract->kept[position];
  extract->kept[position] = true;
  return grows;
}

/* Returns true if the claimed results contradict each other as the claim says, no matter which other
 * mutations took effect. Otherwise `helpers` marks mutations that disprove the claim. */
static bool is_refuted(struct extract *extract, const struct claim *claim) {
  struct subject subject;
  prepare(extract);
  const struct problem *problem = extract->problem;
  memset(extract->helpers, false, problem->step_count * sizeof *extract->helpers);
  for (uint32_t i = 0; i < problem->step_count; i++)
    extract->definite[i] = extract->claimed[problem->steps[i].operation];
  return find_subject(problem, claim, &subject) &&
         refute_given(extract->refuter, &subject, extract->definite, extract->helpers);
}

static bool keep_helpers(struct extract *extract) {
  bool grown = false;
  for (uint32_t i = 0; i < extract->problem->step_count; i++)
    grown |= extract->helpers[i] && keep(extract, extract->problem->steps[i].operation);
  return grown;
}

/* Returns true if the order respects the recorded completions, including those of mutations that the trial
 * treated as having an unknown outcome. */
static bool is_in_time(const struct problem *problem, const struct search_result *found) {
  uint32_t latest_invocation = 0;
  for (uint32_t i = 0; i < found->order_count; i++) {
    const struct operation *operation = operation_of(problem, &problem->steps[found->order[i]]);
    if (operation->invoke_event > latest_invocation)
      latest_invocation = operation->invoke_event;
    if (operation->complete_event != NO_EVENT && operation->outcome != OUTCOME_INFO &&
        latest_invocation > operation->complete_event)
      return false;
  }
  return true;
}

/* Returns true if some order explains the claimed results when the mutations in `allowed` may have taken
 * effect. On success, reduces `allowed` to the mutations that the order uses. */
static bool is_explained(struct extract *extract, struct trial *trial, bool in_time, bool *allowed) {
  const struct failure *failure = extract->failure;
  uint8_t *treatments = xmalloc(failure->count + (size_t)1);
  for (uint32_t i = 0; i < failure->count; i++) {
    const uint32_t position = failure->positions[i];
    if (extract->claimed[position])
      treatments[i] = TREAT_KEEP;
    else
      treatments[i] = allowed[position] && trial_is_mutation(trial, i) ? TREAT_UNKNOWN : TREAT_DROP;
  }
  struct search_result found;
  struct problem *problem;
  const bool explained = trial_run(trial, treatments, STATES_MAX, &found, &problem) == SEARCH_LINEARIZABLE &&
                         (!in_time || is_in_time(problem, &found));
  if (explained) {
    memset(allowed, false, failure->history->count * sizeof *allowed);
    for (uint32_t i = 0; i < found.order_count; i++) {
      const uint32_t position = problem->steps[found.order[i]].operation;
      allowed[position] = !extract->claimed[position];
    }
  }
  search_result_free(&found);
  problem_free(problem);
  free(treatments);
  return explained;
}

/* Searches for a small set of other mutations that explains the claimed results, and adds them to the
 * counterexample. The search ignores when those mutations completed; with `in_time`, an order that places one
 * after its completion is rejected. Returns true if any operation was added. */
static bool keep_explanation(struct extract *extract, bool in_time) {
  const size_t count = history_of(extract)->count, size = count * sizeof(bool);
  bool *helpful = xmalloc(size + 1), *tried = xmalloc(size + 1), grown = false;
  struct trial trial;
  trial_init(&trial, extract->failure, NS_PER_S);
  memset(helpful, true, size);
  if (!is_explained(extract, &trial, in_time, helpful))
    memset(helpful, false, size);
  for (size_t i = count; i-- > 0;) {
    if (!helpful[i] || trial_is_over(&trial))
      continue;
    memcpy(tried, helpful, size);
    tried[i] = false;
    if (is_explained(extract, &trial, in_time, tried))
      memcpy(helpful, tried, size);
  }
  for (uint32_t i = 0; i < count; i++)
    grown |= helpful[i] && keep(extract, i);
  trial_free(&trial);
  free(helpful);
  free(tried);
  return grown;
}

static void take_claim(struct extract *extract, const struct history *part) {
  memset(extract->claimed, false, history_of(extract)->count * sizeof *extract->claimed);
  mark(history_of(extract), part, extract->claimed);
}

/* Looks for operations that disprove the claim about `part` and adds them to the counterexample. Returns true
 * if any were added. */
static bool is_disputed(struct extract *extract, const struct history *part, const struct claim *claim) {
  take_claim(extract, part);
  return !is_refuted(extract, claim) &&
         (keep_explanation(extract, true) || keep_helpers(extract) || keep_explanation(extract, false));
}

/* Returns true if the claim about `part` is proved for the whole history. A claim about a name, an occupant
 * or an inode is proved by following that subject through all mutations. Other claims are proved by a search
 * in which all other mutations have an unknown outcome. That search is also the fallback for a claim about an
 * inode if `part` has several operations. */
static bool is_confirmed(struct extract *extract, const struct history *part, const struct claim *claim) {
  const struct failure *failure = extract->failure;
  memset(extract->claimed, false, failure->history->count * sizeof *extract->claimed);
  const bool has_versions = mark(failure->history, part, extract->claimed);
  if (claim->kind == CLAIM_NAME || claim->kind == CLAIM_OCCUPANT || claim->kind == CLAIM_INODE) {
    /* The search cannot confirm a claim about a name: a listing may be impossible because of another entry.
     */
    const bool needs_refutation = claim->kind != CLAIM_INODE || part->count <= 1;
    const bool refuted = is_refuted(extract, claim);
    if (refuted || needs_refutation)
      return refuted;
  }
  struct trial trial;
  trial_init(&trial, failure, CONFIRM_TIME_NS);
  trial.versions = has_versions;
  uint8_t *treatments = xmalloc(failure->count + (size_t)1);
  for (uint32_t i = 0; i < failure->count; i++)
    treatments[i] = extract->claimed[failure->positions[i]] ? TREAT_KEEP : TREAT_UNKNOWN;
  const bool is_impossible = trial_run(&trial, treatments, STATES_MAX, NULL, NULL) == SEARCH_IMPOSSIBLE;
  free(treatments);
  trial_free(&trial);
  return is_impossible;
}

/* -- Entry points ---------------------------------------------------------------------------------------- */

static void replace(struct check_result *result, struct claim *claim, struct check_result *by,
                    const struct claim *its) {
  free(result->explanation);
  history_free(result->counterexample);
  free(claim->path);
  result->explanation = by->explanation;
  result->counterexample = by->counterexample;
  *claim = *its;
  by->explanation = NULL;
  by->counterexample = NULL;
  check_result_free(by);
}

/* Takes ownership of `by` and `its` in either case. */
static void replace_if_confirmed(struct check_result *result, struct claim *claim, struct check_result *by,
                                 const struct claim *its) {
  if (its->is_confirmed) {
    replace(result, claim, by, its);
  } else {
    check_result_free(by);
    free(its->path);
  }
}

/* Returns true if `its` is the same claim, about the same operations, as the already confirmed `claim`. */
static bool is_proved(const struct check_result *result, const struct claim *claim,
                      const struct check_result *alone, const struct claim *its) {
  const struct history *x = result->counterexample, *y = alone->counterexample;
  bool proved =
      claim->is_confirmed && claim->kind != CLAIM_OTHER && claims_equal(claim, its) && x->count == y->count;
  for (size_t i = 0; i < x->count && proved; i++)
    proved = x->operations[i].invoke_index == y->operations[i].invoke_index;
  return proved;
}

static struct extract begin(const struct failure *failure) {
  const size_t size = failure->history->count + 1;
  return (struct extract){
      .failure = failure, .kept = xcalloc(size, sizeof(bool)), .claimed = xcalloc(size, sizeof(bool))};
}

static void end(struct extract *extract) {
  free(extract->kept);
  free(extract->claimed);
  free(extract->definite);
  free(extract->helpers);
  if (extract->problem != NULL) {
    refuter_free(extract->refuter);
    problem_free(extract->problem);
  }
}

bool claim_holds(const struct failure *failure, const struct history *part, const struct claim *claim) {
  struct extract extract = begin(failure);
  const bool certain = is_confirmed(&extract, part, claim);
  end(&extract);
  return certain;
}

/* Reduces a history that is its own counterexample. Leaves out each operation in turn, and uses the first
 * remainder whose reason also holds for the whole history. */
static void leave_one_out(struct extract *extract, struct check_result *result, struct claim *claim) {
  const struct history *history = history_of(extract);
  bool *kept = xmalloc(history->count + 1), smaller = false;
  for (size_t i = 0; i < history->count && !smaller; i++) {
    struct check_result alone;
    struct claim its;
    memset(kept, true, history->count);
    kept[i] = false;
    struct history *rest = history_subset(history, kept, NULL);
    if (check_alone(rest, &alone, &its)) {
      /* Do not replace a CLAIM_OCCUPANT, which holds whatever the earlier state was, with another kind of
       * claim. */
      smaller = (its.kind == CLAIM_OCCUPANT || claim->kind != CLAIM_OCCUPANT) &&
                is_confirmed(extract, alone.counterexample, &its);
      its.is_confirmed = smaller;
      replace_if_confirmed(result, claim, &alone, &its);
    }
    history_free(rest);
  }
  free(kept);
}

/* A version may be impossible only out of context, for example without the operations on a file's blocks.
 * Removes the versions if the counterexample then makes the confirmed claim on its own. */
static bool prove_without_versions(struct extract *extract, struct check_result *result,
                                   struct claim *claim) {
  assert(claim->is_confirmed);
  if (claim->kind != CLAIM_OCCUPANT || claim->trait == TRAIT_VERSION || claim->trait == TRAITS)
    return false; /* it may have been confirmed only because of the versions */
  take_claim(extract, result->counterexample);
  struct history *part = history_subset(history_of(extract), extract->claimed, NULL);
  struct check_result alone;
  struct claim its;
  remove_versions(part);
  const bool fails = check_alone(part, &alone, &its);
  history_free(part);
  if (!fails)
    return false;
  its.is_confirmed = is_proved(result, claim, &alone, &its);
  replace_if_confirmed(result, claim, &alone, &its);
  return its.is_confirmed;
}

/* Looks for a subset of the history whose own reason also holds for the whole history. Returns false if that
 * needs every operation; then only the result's counterexample has changed. */
static bool find_part(struct extract *extract, struct check_result *result, struct claim *claim) {
  const struct history *history = history_of(extract);
  bool whole = mark(history, result->counterexample, extract->kept);
  for (int round = 1;; round++) {
    struct history *part = whole || round > 1 ? history_subset(history, extract->kept, NULL) : NULL;
    struct check_result alone;
    struct claim its;
    if (part != NULL && is_everything(history, part)) {
      history_free(result->counterexample);
      result->counterexample = part;
      return false;
    }
    const bool fails = check_alone(part != NULL ? part : result->counterexample, &alone, &its);
    history_free(part);
    if (!fails)
      return true;
    const bool proved = is_proved(result, claim, &alone, &its);
    const bool settled = proved || !is_disputed(extract, alone.counterexample, &its);
    its.is_confirmed = proved || (settled && is_confirmed(extract, alone.counterexample, &its));
    if (settled && (its.is_confirmed || !claim->is_confirmed)) {
      replace(result, claim, &alone, &its);
      return true;
    }
    check_result_free(&alone);
    free(its.path);
    if (settled || round == ROUNDS_MAX) {
      if (claim->is_confirmed && !prove_without_versions(extract, result, claim))
        explain_weakened(result, claim); /* the explanation relies on operations that were left out */
      return true;
    }
  }
}

/* Checks a small solver core on its own. If that gives an explanation that uses all of its results and does
 * not depend on the earlier state, uses that explanation. */
static void reexplain_core(struct extract *extract, struct check_result *result, struct claim *claim) {
  const size_t count = result->counterexample->count;
  struct check_result alone;
  struct claim its;
  if (count > SMALL || count == history_of(extract)->count ||
      !check_alone(result->counterexample, &alone, &its))
    return;
  its.is_confirmed = its.kind == CLAIM_OCCUPANT && alone.counterexample->count == count &&
                     is_confirmed(extract, alone.counterexample, &its);
  replace_if_confirmed(result, claim, &alone, &its);
}

void make_self_contained(const struct failure *failure, struct check_result *result, struct claim *claim) {
  struct extract extract = begin(failure);
  claim->is_confirmed = claim->is_confirmed || is_confirmed(&extract, result->counterexample, claim);
  if (claim->kind == CLAIM_WINDOW)
    reexplain_core(&extract, result, claim);
  else if (!find_part(&extract, result, claim) && result->counterexample->count > SMALLEST &&
           result->counterexample->count <= SMALL)
    leave_one_out(&extract, result, claim);
  end(&extract);
}

/* classify.c: names the anomaly in a file-system history, and adds the writes that bear on it to the
 * counterexample. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/fs/counterexample/counterexample.h"
#include "checker/fs/counterexample/facet.h"

#define PATHS_MAX 24u /* maximum number of paths to examine */

#define RESULTS_MAX 12u /* in a larger counterexample, only the blamed result is examined */

struct classification {
  struct path_case subject;
  struct text_table tried; /* the paths examined so far */
  struct diagnosis best;
};

/* Gives a lost update of a path's presence its usual name. */
static enum anomaly name_double(const struct operation *first, const struct operation *second) {
  const struct arguments *a = first->arguments, *b = second->arguments;
  if (text_equal(a->path, b->path) && arguments_create(a) && arguments_create(b))
    return ANOMALY_DOUBLE_CREATE;
  if (text_equal(a->path, b->path) && a->kind == OPERATION_DELETE && b->kind == OPERATION_DELETE)
    return ANOMALY_DOUBLE_DELETE;
  return ANOMALY_LOST_UPDATE;
}

static void examine(struct classification *classification, struct text path) {
  const uint32_t count = classification->tried.count;
  if (!path.data || count == PATHS_MAX || classification->best.anomaly != ANOMALY_NONE ||
      text_table_add(&classification->tried, path) < count)
    return;
  const struct operation *blamed = classification->subject.blamed;
  const bool writes = blamed->outcome == OUTCOME_OK && operation_is_mutation(blamed->arguments->kind);
  classification->subject.path = path;
  for (enum facet facet = 0; facet < FACETS; facet++) {
    struct diagnosis diagnosis = facet_diagnose(&classification->subject, facet);
    if (diagnosis.anomaly == ANOMALY_LOST_UPDATE)
      diagnosis.anomaly = name_double(diagnosis.witness, blamed);
    if (writes &&
        (diagnosis.anomaly == ANOMALY_STALE_READ || diagnosis.anomaly == ANOMALY_NON_MONOTONIC_READ))
      diagnosis.anomaly = ANOMALY_NONE;
    diagnosis_prefer(&classification->best, diagnosis);
  }
}

/* Examines the path of the claim first, then the other paths that the counterexample mentions. */
static void examine_paths(struct classification *classification, const struct history *counterexample,
                          const struct claim *claim) {
  const struct operation *blamed = classification->subject.blamed;
  struct history *texts = history_new();
  struct bytes child = {0};
  if (claim->path)
    examine(classification, text_of(claim->path));
  examine(classification, text_make(blamed->arguments->path.data, blamed->arguments->path.size));
  for (size_t i = counterexample->count; i-- > 0;) {
    const struct operation *operation = &counterexample->operations[i];
    const struct text path = operation->arguments->path, destination = operation->arguments->destination;
    examine(classification, text_make(path.data, path.size));
    examine(classification, text_make(destination.data, destination.size));
    for (size_t j = 0; j < operation->answer->entry_count && j < PATHS_MAX / 2; j++) {
      bytes_clear(&child);
      bytes_append_format(&child, "%s/%s", path.size > 1 ? path.data : "",
                          operation->answer->entries[j].name.data);
      examine(classification, history_text(texts, (const char *)child.data, child.size));
    }
  }
  /* A saved counterexample omits its directories, although they began empty. */
  if (classification->best.anomaly != ANOMALY_NONE &&
      classification->best.anomaly != ANOMALY_UNWRITTEN_VALUE &&
      classification->subject.history->count > counterexample->count + 1 &&
      is_in_earlier_directory(&classification->subject))
    classification->best.anomaly = ANOMALY_NONE;
  text_table_free(&classification->tried);
  classification->tried = (struct text_table){0};
  bytes_free(&child);
  history_free(texts);
}

/* Returns the marked operations, which are those of `old` and one more. They have versions only if `old` has.
 */
static struct history *extended(const struct history *history, const bool *shown, const struct history *old) {
  struct history *more = history_subset(history, shown, NULL);
  bool has_versions = false;
  assert(more->count == old->count + 1);
  for (size_t i = 0; i < old->count; i++)
    has_versions |=
        old->operations[i].answer->seen & SEEN_VERSION || old->operations[i].arguments->has_if_version;
  if (!has_versions)
    remove_versions(more);
  return more;
}

/* Out of context, the result of a write may look like another violation. */
static bool has_same_reason(const struct history *excerpt, const char *explanation) {
  const struct check_options options = {.minimise = true, .time_budget_ns = NS_PER_S};
  struct check_result alone;
  struct claim claim;
  struct error error;
  const bool is_same = check_and_claim(excerpt, &options, &alone, &claim, &error) == 0 &&
                       alone.verdict == VERDICT_INVALID &&
                       (explanation_is_of_core(explanation) ||
                        strncmp(explanation, alone.explanation, strlen(alone.explanation)) == 0);
  check_result_free(&alone);
  free(claim.path);
  return is_same;
}

/* Adds an operation to the counterexample, unless that changes its verdict or, with `keeps_reason`, its
 * reason. Returns true if it is then there. */
static bool show(const struct history *history, bool *shown, const struct operation *operation,
                 bool keeps_reason, struct check_result *result) {
  bool *mark = &shown[operation - history->operations];
  if (*mark)
    return true;
  *mark = true;
  struct history *more = extended(history, shown, result->counterexample);
  *mark =
      keeps_reason ? has_same_reason(more, result->explanation) : verdict_of_excerpt(more) == VERDICT_INVALID;
  history_free(*mark ? result->counterexample : more);
  if (*mark)
    result->counterexample = more;
  return *mark;
}

static void add_remark(const struct history *history, bool *shown, const struct remark *remark,
                       struct check_result *result) {
  const bool only_created = remark->kind == REMARK_SOURCE && remark->operation->outcome == OUTCOME_OK &&
                            remark->operation->arguments->kind != OPERATION_SET;
  const bool keeps_reason = remark->operation->outcome == OUTCOME_OK ||
                            (remark->kind == REMARK_SUSPECT && operation_observes_state(remark->operation));
  if (only_created || !show(history, shown, remark->operation, keeps_reason, result))
    return;
  char name[400];
  struct bytes text = {0};
  arguments_print(remark->operation->arguments, name, sizeof name);
  bytes_append_format(&text, "%s%s%s (index %" PRIu64 ") %s", result->explanation,
                      remark_is_in_reason(remark) ? "; " : "\n", name, remark->operation->invoke_index,
                      remark_words(remark));
  free(result->explanation);
  result->explanation = (char *)text.data;
}

void classify_counterexample(const struct history *history, const struct claim *claim,
                             struct check_result *result) {
  bool *shown = xcalloc(history->count, sizeof *shown);
  struct classification classification = {.subject = {.history = history, .shown = shown}};
  for (size_t i = 0, at = 0; i < result->counterexample->count; i++, at++) {
    while (history->operations[at].invoke_index != result->counterexample->operations[i].invoke_index)
      at++;
    shown[at] = true;
    if (result->roles[i] == REASON_CONTRADICTED)
      classification.subject.blamed = &history->operations[at];
  }
  const struct operation *blamed = classification.subject.blamed;
  assert(blamed);
  examine_paths(&classification, result->counterexample, claim);
  const struct diagnosis *best = &classification.best;
  /* If the reason lists several results, any of them may be the wrong one. */
  for (size_t i = history->count;
       i-- > 0 && !best->is_contradicted && result->counterexample->count <= RESULTS_MAX;)
    if (shown[i] && &history->operations[i] != blamed) {
      classification.subject.blamed = &history->operations[i];
      examine_paths(&classification, result->counterexample, claim);
    }
  bool names_failure = false;
  for (uint32_t i = 0; i < best->remark_count; i++) {
    add_remark(history, shown, &best->remarks[i], result);
    names_failure |= best->remarks[i].operation->outcome == OUTCOME_FAIL &&
                     !operation_observes_state(best->remarks[i].operation);
  }
  const struct operation *refusal =
      names_failure ? NULL : refusal_add_note(history, claim->contradicted, result);
  if (refusal && best->anomaly == ANOMALY_NONE)
    show(history, shown, refusal, false, result);
  result->anomaly = anomaly_name(best->anomaly);
  free(result->roles);
  result->roles =
      roles_of(result->counterexample,
               (best->anomaly != ANOMALY_NONE ? classification.subject.blamed : blamed)->invoke_index);
  free(shown);
}

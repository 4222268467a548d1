/* counterexample.h: reduces a non-linearizable history to a few operations that show the violation.
 *
 * Two changes can only weaken a history: dropping an operation that changed nothing, and forgetting the
 * result of a mutation, so that it may have taken effect at any later time or never. If the weakened history
 * is still not linearizable, neither was the original.
 *
 *   definite       operations whose results are kept: the candidate counterexample
 *   weakened       all other mutations, with unknown outcomes: they may help to explain the definite results
 *
 * The definite set is minimised first. The weakened mutations are then left out of the counterexample,
 * because they could only have helped and did not. The counterexample therefore shows that these results
 * contradict each other no matter which of the other mutations took effect. */
#ifndef ASSAY_CHECKER_FS_COUNTEREXAMPLE_COUNTEREXAMPLE_H
#define ASSAY_CHECKER_FS_COUNTEREXAMPLE_COUNTEREXAMPLE_H

#include "checker/checker.h"
#include "checker/fs/refute/refute.h"

struct failure {
  const struct history *history;
  const uint32_t *positions; /* history indexes of the operations of the component that is not linearizable */
  uint32_t count;
  uint32_t event; /* history event at which the check failed */
  /* Result of the search of these operations. If it is SEARCH_REFUTED, a new
   * search may not finish in any reasonable time. */
  const struct search_result *found;
};

/* The subject of an explanation, in a form that can be compared between different subsets of the history. */
struct claim {
  enum { CLAIM_OTHER, CLAIM_NAME, CLAIM_OCCUPANT, CLAIM_INODE, CLAIM_VERSION, CLAIM_WINDOW } kind;
  char *path;            /* path that a CLAIM_NAME or CLAIM_OCCUPANT is about; owned */
  enum trait trait;      /* for CLAIM_OCCUPANT */
  uint64_t maker;        /* for CLAIM_INODE: index of the invocation that created the inode */
  uint64_t contradicted; /* index of the invocation whose result is impossible */
  bool is_confirmed;     /* the claim is proved on the whole history, whichever other mutations took effect */
};

/* Fills in the result's counterexample and explanation, and `claim`; the caller frees claim->path. Without
 * options->minimise, the counterexample is the whole component. */
void minimise(const struct failure *failure, const struct check_options *options, struct check_result *result,
              struct claim *claim);

/* Replaces a counterexample and an explanation that were not confirmed on the whole history. The new
 * counterexample comes from weakening alone, so it holds for the whole history; if weakening fails, it is the
 * whole component. In that case, or if it has more than COUNTEREXAMPLE_LARGE operations, the explanation
 * gives no reason. */
void minimise_by_weakening(const struct failure *failure, const struct check_options *options,
                           struct check_result *result, struct claim *claim);

/* Replaces the explanation with one that says only that the results of the counterexample have no valid
 * order, no matter which other mutations took effect. The caller must have proved this. */
void explain_weakened(struct check_result *result, struct claim *claim);

/* Removes the versions from results and conditions, except from a version mismatch. */
void remove_versions(struct history *counterexample);

/* Sets the anomaly of an invalid result, and adds the writes that bear on it to the counterexample and the
 * explanation. (classify.c) */
void classify_counterexample(const struct history *history, const struct claim *claim,
                             struct check_result *result);

/* Returns the verdict of a short check. (refusal.c) */
enum verdict verdict_of_excerpt(const struct history *excerpt);

/* -- Counterexamples from the solver (core.c) ------------------------------------------------------------ */

#define COUNTEREXAMPLE_LARGE 50u    /* a counterexample with more operations counts as large */
#define CORE_TIME_NS (4 * NS_PER_S) /* default time limit for minimising a core */

/* Minimises the core `found` until the monotonic time `deadline_ns`. Then replaces the result's
 * counterexample and explanation, and the claim, with those of the core. It keeps them instead if the claim
 * is confirmed and the counterexample is not large and contains the core. `stuck` is the step that the search
 * could not place. */
void explain_with_core(const struct problem *problem, const struct core *found, uint32_t stuck,
                       int64_t deadline_ns, struct check_result *result, struct claim *claim);

/* Runs the solver around the point where the search failed, and calls explain_with_core() if it finds a
 * core. */
void try_solver_core(const struct failure *failure, int64_t deadline_ns, struct check_result *result,
                     struct claim *claim);

/* -- Self-contained counterexamples ---------------------------------------------------------------------- */

/* Leaving operations out can change why the rest is invalid. In this example, the last two operations
 * contradict each other regardless of what came before. But the last one alone would suggest that /f was
 * never created:
 *
 *   create /f -> ok    delete /f -> ok    stat /f -> ok
 *
 * Each counterexample is therefore checked on its own, and the reason given by that check must also hold for
 * the whole history. If it does not, some create or set disproves it. That operation is added to the
 * counterexample and the check is repeated. In the end, checking the counterexample gives the same operations
 * and the same reason as checking the whole history. */

/* Replaces an invalid result's counterexample and explanation, and the claim, with self-contained ones. A
 * confirmed claim is replaced only by another confirmed one. */
void make_self_contained(const struct failure *failure, struct check_result *result, struct claim *claim);

/* Returns true if the claim about the results in `part` is proved for the whole failing component, no matter
 * which other mutations took effect. */
bool claim_holds(const struct failure *failure, const struct history *part, const struct claim *claim);

/* Works like check_history(). If `claim` is not NULL, sets it to the subject of the explanation instead of
 * classifying that. The caller frees claim->path. (check_file_system.c) */
int check_and_claim(const struct history *history, const struct check_options *options,
                    struct check_result *result, struct claim *claim, struct error *error);

/* Returns the role of each operation of the counterexample. `contradicted` is an invocation index. The caller
 * frees the array. (roles.c) */
enum reason_role *roles_of(const struct history *counterexample, uint64_t contradicted);

/* -- Rejected operations that may have taken effect anyway (refusal.c) ----------------------------------- */

/* The search ignores operations that the system rejected as not executed. But when a result shows a change
 * that no operation made, a likely cause is that a rejected operation was executed after all. If that would
 * explain the result of the invocation `contradicted` and everything before it, this function adds a line to
 * the explanation and returns the operation. Otherwise it returns NULL. */
const struct operation *refusal_add_note(const struct history *history, uint64_t contradicted,
                                         struct check_result *result);

#endif

/* refute.h: contradictions that show in the projection of a history to one inode or one name.
 *
 * A projection is small, so all views that it can have come to are kept at once, from event to event:
 *
 *   create /f (1) ▕▔▔▔▔▏                          definite: its answer counts
 *   set /f "x" (2)     ▕▔▔▔▔▏
 *   delete /f (3)               ▕▔▔▔▔▔▔▔▏         possible: may take effect once in its time, or not at all
 *   stat /f -> "" (4)                    ▕▔▔▔▏
 *   views      unborn │ "" │ "x" │ "x", gone │ none is left: (4) cannot be explained
 *
 * When none is left, no order explains the definite answers, whichever of the possible operations took
 * effect. Then as many as can be are made possible, or left out when they changed nothing. What stays
 * definite contradicts itself. */
#ifndef ASSAY_CHECKER_REFUTE_REFUTE_H
#define ASSAY_CHECKER_REFUTE_REFUTE_H

#include "checker/refute/projection.h"
#include "checker/search/search.h"

struct refuter;

/* For a problem that outlives it. Nothing is refuted any more when the monotonic clock has passed
 * `deadline_ns`. */
struct refuter *refuter_new(const struct problem *problem, int64_t deadline_ns);
void refuter_free(struct refuter *refuter);

const struct problem *refuter_problem(const struct refuter *refuter);
bool refuter_is_over(const struct refuter *refuter);

#define REFUTATION_VIEWS 8

struct refutation {
  struct subject subject;
  uint32_t *steps; /* the definite ones, ascending */
  uint32_t count;
  uint32_t culprit; /* the step at whose completion no view is left */
  /* What the subject had come to before, as far as all answers tell; some of it when there is more. */
  struct projection_view views[REFUTATION_VIEWS];
  uint32_t view_count;
};

/* Whether the answers about the subject contradict each other; then `refutation` (freed by the caller) has a
 * smallest set of them: if any one did not count, there would be an explanation for the others. */
bool refute(struct refuter *refuter, const struct subject *subject, struct refutation *refutation);
/* Whether the latest one was not refuted because too much happened to its subject at the same time. */
bool refuter_was_lost(const struct refuter *refuter);
void refutation_free(struct refutation *refutation);

/* Whether the answers of the steps that are marked in `definite` contradict each other about the subject,
 * whatever other mutations took effect. If not, `helpers` (by step) marks few mutations that make room for
 * them. Both belong to the caller. */
bool refute_given(struct refuter *refuter, const struct subject *subject, const bool *definite,
                  bool *helpers);

/* Why the answers contradict each other, in words. To be freed. (words.c) */
char *refutation_explain(const struct problem *problem, const struct refutation *refutation);

/* ---- Where to look for them (blame.c) ---- */

/* Follows the inodes and names that the steps on which the search of `problem` got stuck speak of, then those
 * of the steps before them, further and further back, until a refutation is found. The smallest of a round
 * goes to `refutation`, freed by the caller. False when there is none, or the refuter's time is over. */
bool blame_find(struct refuter *refuter, const struct search_result *found, struct refutation *refutation);

/* Whether a brief search finds that these steps, ascending, have no order when they are all that happens. */
bool steps_fail_alone(const struct problem *problem, const uint32_t *steps, uint32_t count);

/* Whether a search that gave up had run into a contradiction that one inode or one name shows. Takes
 * `time_ns` at most. */
bool refute_single_inode(const struct problem *problem, const struct search_result *found, int64_t time_ns);

/* ---- A search that ended in no, in words (explain.c) ---- */

/* Names operations by the index of their invocation. To be freed. */
char *explain(const struct problem *problem, const struct search_result *result);

/* The same when the step has an answer that no state gives; else NULL. */
char *explain_impossible_answer(const struct problem *problem, uint32_t step);

/* The same of answers that the solver has found to contradict each other; `culprit` is one of the `steps`. */
char *explain_core(const struct problem *problem, const uint32_t *steps, uint32_t count, uint32_t culprit);

/* Pieces of sentences, appended: "list /d1 (index 42)", what it answered, "/d1/f7". */
void explain_name(struct bytes *text, const struct problem *problem, uint32_t step);
void explain_answer(struct bytes *text, const struct problem *problem, uint32_t step);
void explain_path(struct bytes *text, const struct problem *problem, uint32_t path);

/* The steps that are not among the `count` told already: " with set /f to "x" (index 2)"; nothing when there
 * are none. */
void explain_others(struct bytes *text, const struct problem *problem, const uint32_t *told, uint32_t count);

#endif

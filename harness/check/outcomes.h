/* outcomes.h: counts how the operations of a recorded history ended, and warns if too few had a result. */
#ifndef ASSAY_HARNESS_CHECK_OUTCOMES_H
#define ASSAY_HARNESS_CHECK_OUTCOMES_H

#include <jansson.h>

#include "histories/histories.h"

struct function_outcomes {
  struct text name;
  int64_t ok, fail, info;       /* As they were recorded */
  int64_t results;              /* Those that were ok, or failed with an error that a model checks */
  int64_t tries;                /* Those that are meant to have a result */
  int64_t since_result, misses; /* The tries since the last result, and those since it or the last refusal */
  int64_t results_before_stop;  /* Of all functions, when the first of `since_result` began */
  int64_t refusals;
  bool is_read;
};

struct attempts {
  int64_t tried, succeeded;
};

struct outcomes {
  struct function_outcomes *functions; /* In the order of their first use */
  size_t count, capacity;
  struct attempts all, writes, reads; /* A transaction may be both a write and a read. */
  int64_t
      refusals; /* Failures without a result that may be normal, as aborts and attempts at a held lock are */
  int64_t unanswered_writes;  /* Those without a result, apart from normal refusals */
  struct attempts final_keys; /* The keys of the marked final reads (losses/marked.h) */
};

/* The names belong to `history`. */
struct outcomes outcomes_count(const struct history *history, const struct model_entry *model);
void outcomes_add_warnings(const struct outcomes *outcomes, struct warnings *warnings);

/* Returns the results that a history needs if it is not to say little. `floor` is that of a run. */
int64_t outcomes_results_needed(int64_t operations, int64_t writes, int64_t floor);

/* Appends a line such as "Outcomes: read 7 ok, 2 fail, 0 info; write …", unless the history is empty. */
void outcomes_append(const struct outcomes *outcomes, struct bytes *text);
/* Adds the members "ok", "fail", "info" and "per_operation", as in the result of a run. */
void outcomes_add_members(const struct outcomes *outcomes, json_t *object);
void outcomes_free(struct outcomes *outcomes);

#endif

/* explanation_context.h: what the sentence (explanation.c) and the events (explanation_events.c) are made
 * from. */
#ifndef ASSAY_HARNESS_CHECK_EXPLANATION_CONTEXT_H
#define ASSAY_HARNESS_CHECK_EXPLANATION_CONTEXT_H

#include "harness/check/explanation.h"
#include "harness/check/split_brain.h"
#include "harness/store/timeline/leaderships.h"

struct explanation_context {
  const struct explanation_source *source;
  struct leaderships leaderships;
  int64_t zero_ns;
  int64_t from_ns, to_ns; /* The counterexample's first invocation and last completion */
  size_t count;           /* Number of the counterexample's operations that are shown */
  /* Position in the counterexample of the operation whose result is wrong; 0 if the roles are not given */
  size_t contradicted;
  const struct timeline_fault *last_fault; /* May be NULL */
  struct split_brain split;                /* Zeroed unless one was found without terms */
};

static inline const struct operation *operation_at(const struct explanation_context *context, size_t i) {
  return &context->source->counterexample->operations[i];
}

/* Sets the members "events" and "left_out". */
void explanation_set_events(json_t *explanation, const struct explanation_context *context);

#endif

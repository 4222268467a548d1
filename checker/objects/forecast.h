/* forecast.h: guesses the next questions of a search, so that a user's model can answer them together.
 *
 * A question costs far less than a round trip to another process. A wrong guess only costs time. */
#ifndef ASSAY_CHECKER_OBJECTS_FORECAST_H
#define ASSAY_CHECKER_OBJECTS_FORECAST_H

#include "checker/objects/model.h"

#define FORECAST_CALLS 32u /* The bits of a set of calls */
#define FORECAST_STEPS 128u

struct forecast {
  struct forecast_step {
    const struct call *call;
    uint32_t after; /* 0 for the current state, and n for the state after step n, counted from 1 */
  } steps[FORECAST_STEPS];
  uint32_t count;
};

/* What a search has yet to place. */
struct lookahead {
  const struct call
      *calls[FORECAST_CALLS]; /* The next ones with a known outcome, in the order of invocation */
  uint32_t count;
  uint32_t changes;  /* Bit set of those that probably change the state */
  uint32_t untested; /* Those of them that the search does not try in every state */
  bool is_stalled;   /* The search is trying other orders than that of the completions. */
  uint32_t limit;    /* If so: the event that it has not got past */
  uint32_t depth;    /* The most changes to look ahead */
};

/* Appends a step, unless the forecast is full. */
void forecast_add(struct forecast *forecast, const struct call *call, uint32_t after);

/* Appends the steps that the search will probably take. */
void forecast_extend(struct forecast *forecast, const struct lookahead *lookahead);

#endif

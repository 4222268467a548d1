/* order.h: how far a history can be linearized, in which order, and which answer ends that. */
#ifndef ASSAY_HARNESS_REPORT_ORDER_H
#define ASSAY_HARNESS_REPORT_ORDER_H

#include "histories/histories.h"

/* All zero: nothing is known. */
struct longest_order {
  /* By position in the history: its place in the order, from 1 (0: none), and a moment between its invocation
   * and its completion at which it may have taken effect, as order_time() counts. NULL: no order is known. */
  uint32_t *places;
  int64_t *points;
  size_t count;    /* of operations that have a place */
  uint32_t events; /* the order explains the history's first so many events */
  /* The event that follows is an answer with which no order is left; false: there was no time to find the
   * first such answer, or all events are explained. */
  bool stuck;
};

/* Where an event stands on the page's time axis: its time, or its number in a history that has no times. */
static inline int64_t order_time(const struct operation *operation, bool completion, bool timed) {
  if (timed)
    return completion ? operation->complete_time_ns : operation->invoke_time_ns;
  return completion ? operation->complete_event : operation->invoke_event;
}

/* Of a valid history, whose linearization is known. */
void longest_order_take(struct longest_order *order, const struct history *history,
                        const uint32_t *linearization, size_t count);

/* Checks ever shorter beginnings of the history, for a few seconds at most. Its first `wrong_events` events
 * are known not to be linearizable; `event_count + 1` when nothing is known. `initial` as in check_options.
 */
void longest_order_find(struct longest_order *order, const struct history *history, uint32_t wrong_events,
                        const char *initial);

/* Why the answer at which the order is stuck fits nowhere, in the checker's words, to be freed; NULL: there
 * was no time to find out. */
char *longest_order_explain(const struct longest_order *order, const struct history *history,
                            const char *initial);

void longest_order_free(struct longest_order *order);

#endif

/* order.h: finds the longest linearizable prefix of a history, its order, and the result that ends it. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_ORDER_H
#define ASSAY_HARNESS_REPORT_HISTORY_ORDER_H

#include "histories/histories.h"

/* A linearization of a prefix of a history. A zeroed structure means that none has been found. */
struct longest_order {
  /* For each operation of the history: its position in the order, from 1 (0 if it has none), and a possible
   * linearization point in the units of order_time(). NULL if no order is known. */
  uint32_t *places;
  int64_t *points;
  size_t count;    /* number of operations in the order */
  uint32_t events; /* number of leading history events that the order explains */
  /* The next event is a result that no order can explain. False if all events are explained or time ran out
   * before that result was found. */
  bool stuck;
};

/* Returns the position of an event on the page's time axis: its time, or its number if the history has no
 * times. */
static inline int64_t order_time(const struct operation *operation, bool completion, bool timed) {
  if (timed)
    return completion ? operation->complete_time_ns : operation->invoke_time_ns;
  return completion ? operation->complete_event : operation->invoke_event;
}

/* Fills in the order from the known linearization of a valid history. */
void longest_order_take(struct longest_order *order, const struct history *history,
                        const uint32_t *linearization, size_t count);

/* Searches for the longest linearizable prefix, for about 3 s at most. `wrong_events` is the length, in
 * events, of a prefix that the caller knows not to be linearizable; pass `event_count + 1` if there is none.
 * `initial` is as in check_options. */
void longest_order_find(struct longest_order *order, const struct history *history, uint32_t wrong_events,
                        const char *initial);

/* Returns the checker's explanation for the result at which the order is stuck, or NULL if time runs out. The
 * caller frees it. */
char *longest_order_explain(const struct longest_order *order, const struct history *history,
                            const char *initial);

void longest_order_free(struct longest_order *order);

#endif

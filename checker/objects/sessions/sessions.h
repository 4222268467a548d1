/* sessions.h: decides the levels sequential and ordered-sequential for one register.
 *
 * Both ask for an order that explains every result and keeps the order of each process (Lamport, 1979). For
 * ordered-sequential, a write must also follow every operation that completed before it was invoked (Lev-Ari,
 * Bortnikov, Keidar and Shraer, "Composing ordered sequential consistency", 2017). An operation of unknown
 * outcome never completes, so no other one has to follow it. */
#ifndef ASSAY_CHECKER_OBJECTS_SESSIONS_SESSIONS_H
#define ASSAY_CHECKER_OBJECTS_SESSIONS_SESSIONS_H

#include "checker/anomaly/anomaly.h"
#include "checker/objects/explain/explain.h"
#include "checker/objects/objects.h"
#include "checker/objects/order.h"

/* Returns ERR_BAD_INPUT if the processes are unknown, or if a call is not one of a register. */
int sessions_validate(const struct history *history, const struct objects *objects, struct error *error);

/* Like order_find(), at the level of the history. `order->stuck` is only the object's first call. */
enum order_end sessions_order(const struct history *history, const struct object_model *model,
                              struct object_calls *part, struct order_budget *budget, struct order *order);

/* Like explain_calls(), for a part that has no such order. Returns the name of the violation. */
enum anomaly sessions_explain(const struct history *history, struct objects *objects,
                              const struct object_calls *part, int64_t deadline_ns, struct reason *reason);

#endif

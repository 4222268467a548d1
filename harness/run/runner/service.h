/* service.h: decides whether each function that worked before the faults works again, at as many nodes. The
 * caller supplies the time.
 *
 * A node's *share* is the part of its calls of a function that succeed. Refusals that the model explains do
 * not count. Where only leaders serve, the shares of all nodes add up to 1, whichever nodes lead. So:
 *
 *   - A function has stopped if the sum of its shares has fallen below a quarter of what it was, or of 1.
 *   - If several nodes once served it at the same time, it has also stopped if fewer nodes now have a share
 *     of a quarter. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_SERVICE_H
#define ASSAY_HARNESS_RUN_RUNNER_SERVICE_H

#include <jansson.h>

#include "base/base.h"

/* How the calls of one function ended at one node, in the period of one client's report. */
struct service_report {
  const char *function, *error;
  size_t node; /* From 0 */
  int64_t from_ns, to_ns;
  int64_t ok, checked, failed;
  bool is_pending;
};

/* The caller sets the first two members, and the rest to zero. */
struct service {
  double time_scale;
  int64_t live_within_ns;
  struct service_function *functions;
  size_t count, capacity;
  int64_t fault_ns; /* The last time at which a fault was active; 0 if none was */
  bool is_judging;
};

void service_note(struct service *service, const struct service_report *report);
/* Call this when a fault begins or ends, and before each report while it is active. */
void service_note_fault(struct service *service, int64_t now_ns);
/* Ends the period that shows what works. Only later reports show what works again. */
void service_begin_judging(struct service *service);

enum service_state {
  SERVICE_WORKS,
  SERVICE_DOUBTFUL, /* A function has failed, but too rarely to prove anything. */
  SERVICE_STOPPED,
};
enum service_state service_state(const struct service *service, int64_t now_ns);

/* Adds {"node", "state": "not serving", "function", "error"} to `nodes` for each node at which a function has
 * stopped, unless that node is already there. */
void service_add_missing(const struct service *service, int64_t now_ns, json_t *nodes);

void service_free(struct service *service);

#endif

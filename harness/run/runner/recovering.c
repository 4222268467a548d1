/* recovering.c: the time that a system gets to recover after the last heal. */
#include <stdio.h>
#include <sys/param.h>

#include "harness/common/document.h"
#include "harness/run/runner/internal.h"

/* Most recoveries are over before this part of their time, so their nodes' work is never measured. */
#define FIRST_LOOK_DIVISOR 6
#define LOOK_INTERVAL_NS NS_PER_S

/* TCP doubles its retransmission timeout, so a connection may stay silent long after a partition has healed.
 */
int64_t runner_backoff_left_ns(const struct runner *runner) {
  return MAX(runner->retransmit_ns - time_monotonic_ns(), 0);
}

/* For other systems it includes the clients' startup time, because a client that was replaced after a fault
 * must start again, and that delay is not the system's. Neither is the backoff after a partition whose length
 * Assay has chosen. */
int64_t runner_recovery_time_ns(const struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  const int64_t client_start_ns = runner->load_began_ns - runner->clients_began_ns;
  const int64_t backoff_ns =
      settings->fault_duration_given || settings->schedule ? 0 : runner_backoff_left_ns(runner);
  return settings->live_within_ns + backoff_ns +
         (settings->cluster.system->traits.has_linked_client ? 0 : client_start_ns);
}

static void allow_until(struct runner *runner, int64_t until_ns) {
  runner->recover_by_ns = MAX(runner->recover_by_ns, until_ns);
  if (runner->phase == RECOVERING && !runner->crowd.is_waiting)
    runner_set_deadline(runner, runner->recover_by_ns - time_running_ns());
}

void runner_begin_recovery(struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  const int64_t now_ns = time_running_ns();
  if (runner->had_clients_fault)
    inspector_request(&runner->inspector, SURVEY_RETRANSMISSIONS | SURVEY_CLIENTS);
  else if (runner->had_network_fault && !settings->cluster.system->traits.recovers_promptly)
    inspector_request(&runner->inspector, SURVEY_RETRANSMISSIONS);
  runner->recovery_limit = (struct recovery_limit){.began_ns = now_ns, .period_ns = settings->live_within_ns};
  runner->look_due_ns = now_ns + settings->live_within_ns / FIRST_LOOK_DIVISOR;
  allow_until(runner, now_ns + runner_recovery_time_ns(runner));
}

void runner_watch_recovery(struct runner *runner) {
  const int64_t now_ns = time_running_ns();
  const struct recovery_limit *limit = &runner->recovery_limit;
  if (runner->phase != RECOVERING || runner->plan->settings->live_within_given ||
      now_ns < runner->look_due_ns)
    return;
  runner->look_due_ns = now_ns + LOOK_INTERVAL_NS;
  inspector_request(&runner->inspector, SURVEY_WORK);
  /* Nodes and their signs take turns, so the first reason stays. */
  if (now_ns < limit->began_ns + limit->period_ns || now_ns >= limit->until_ns ||
      runner->overtime.reason[0] != '\0')
    return;
  char reason[sizeof runner->overtime.reason];
  snprintf(reason, sizeof reason, "%s %s", runner->inspector.nodes[limit->node].name, limit->sign);
  runner_announce(runner, reason);
}

static void take_work(struct runner *runner) {
  const struct inspector *inspector = &runner->inspector;
  for (size_t node = 0; node < inspector->count; node++) {
    const char *name = inspector->nodes[node].name;
    if (!recovery_awaits(&runner->recovery, name, time_monotonic_ns()))
      continue;
    const struct recovery_limit_look look = {node, recovery_is_starting(&runner->recovery, name),
                                             inspector_is_closed(inspector, node),
                                             inspector->nodes[node].view.work};
    recovery_limit_note(&runner->recovery_limit, &look, time_running_ns());
  }
  allow_until(runner, runner->recovery_limit.until_ns);
}

void runner_take_survey(void *context, unsigned topics) {
  struct runner *runner = context;
  if (topics & SURVEY_CLIENTS)
    runner->retransmit_ns = MAX(runner->retransmit_ns, runner->inspector.clients_retransmit_ns);
  if (topics & SURVEY_RETRANSMISSIONS) {
    for (size_t node = 0; node < runner->inspector.count; node++)
      runner->retransmit_ns = MAX(runner->retransmit_ns, runner->inspector.nodes[node].view.retransmit_ns);
    allow_until(runner, runner->recovery_limit.began_ns + runner_recovery_time_ns(runner));
  }
  if ((topics & SURVEY_WORK) && runner->phase == RECOVERING)
    take_work(runner);
}

void runner_describe_recovery_limit(const struct runner *runner, json_t *event) {
  const struct recovery_limit *limit = &runner->recovery_limit;
  if (runner->phase != RECOVERING || limit->until_ns <= limit->began_ns + limit->period_ns)
    return;
  document_set(event, "waited_ns", (limit->until_ns - limit->began_ns) / NS_PER_S * NS_PER_S);
  json_object_set_new(event, "active_node", json_string(runner->inspector.nodes[limit->node].name));
}

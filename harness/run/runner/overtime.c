/* overtime.c: extends the load while evidence is missing that the run can still gather. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "harness/common/document.h"
#include "harness/run/runner/internal.h"

/* A shorter count of the traffic may hold nothing but a node's attempt to connect. */
#define TRAFFIC_WINDOW_NS NS_PER_S

/* A follower is in no hurry: MariaDB's tries its primary once a minute. It gets this multiple of
 * --live-within. */
#define REJOIN_FACTOR 3

void runner_announce(struct runner *runner, const char *reason) {
  if (strcmp(runner->overtime.reason, reason) == 0)
    return;
  snprintf(runner->overtime.reason, sizeof runner->overtime.reason, "%s", reason);
  live_print(&runner->live, "going on: %s", reason);
}

/* ---- Faults ---- */

/* More faults show nothing on a system that has stopped serving. */
static bool has_stopped_serving(const struct runner *runner) {
  int64_t served_ns = runner->fault_healed_ns;
  for (size_t i = 0; i < runner->client_count; i++)
    if (runner->clients[i].last_ok_ns > served_ns)
      served_ns = runner->clients[i].last_ok_ns;
  /* The system could serve nothing during a stall of the machine. */
  served_ns = MAX(served_ns, runner->watch.stalled_ns);
  return runner->fault_count == 0 && time_monotonic_ns() - served_ns > runner->plan->settings->live_within_ns;
}

bool runner_awaits_faults(struct runner *runner, int64_t limit_ns) {
  const int64_t now_ns = time_running_ns();
  if (runner->awaits_write || runner->violated || has_stopped_serving(runner))
    return false;
  /* On a busy machine the nemesis may begin late, and a schedule must still get all of --time. */
  if (!runner->has_started_faults)
    return time_monotonic_ns() - runner->load_began_ns < runner->plan->settings->time_ns + limit_ns;
  if (runner->overtime.progress_ns == 0) {
    runner->overtime.progress_ns = now_ns;
    child_write(&runner->nemesis, "finish\n");
  }
  return now_ns - runner->overtime.progress_ns < limit_ns + settings_hold_isolated_ns(runner->plan->settings);
}

void runner_note_overtime(struct runner *runner, const json_t *event) {
  if (runner->phase != RUNNING || runner->overtime.progress_ns == 0)
    return;
  runner->overtime.progress_ns = time_running_ns();
  if (document_is(event, "event", "overtime"))
    runner_announce(runner, document_string(event, "reason", "?"));
  else if (document_is(event, "event", "finished"))
    runner_enter(runner, HEALING);
}

/* ---- Followers ---- */

void runner_note_traffic(struct runner *runner, const json_t *event) {
  const json_t *bytes = json_object_get(event, "bytes");
  struct traffic_sample sample = {.time_ns = document_integer(event, "time_ns", 1)};
  for (size_t i = 0; i < runner->client_count; i++)
    sample.operations += runner->clients[i].ok;
  for (size_t i = 0; i < json_array_size(bytes) && i < CLUSTER_NODES_MAX; i++)
    sample.bytes[i] = json_integer_value(json_array_get(bytes, i));
  rejoin_note(&runner->rejoin, &sample, runner->phase >= FINAL);
}

static const char *name_of(const struct runner *runner, size_t node) {
  return document_string(json_array_get(runner->addresses, node), "node", "?");
}

/* A node that serves or leads needs no other evidence. */
static enum following state_of(const struct runner *runner, size_t node) {
  const char *name = name_of(runner, node);
  if (recovery_has_served(&runner->recovery, name) || strcmp(runner->primary, name) == 0)
    return FOLLOWING_UNKNOWN;
  return rejoin_state(&runner->rejoin, node);
}

/* Returns the index of a node whose traffic has yet to show that it follows, or -1. */
static int first_awaited(const struct runner *runner) {
  for (size_t node = 0; node < json_array_size(runner->addresses); node++)
    if (state_of(runner, node) == FOLLOWING_NOT_YET)
      return (int)node;
  return -1;
}

void runner_count_traffic(struct runner *runner) {
  const int64_t now_ns = time_running_ns();
  if (runner->phase != FINAL || now_ns < runner->overtime.count_due_ns || first_awaited(runner) < 0)
    return;
  runner->overtime.count_due_ns = now_ns + TRAFFIC_WINDOW_NS;
  child_write(&runner->nemesis, "traffic\n");
}

bool runner_awaits_followers(struct runner *runner) {
  const int node = first_awaited(runner);
  char reason[sizeof runner->overtime.reason];
  const struct settings *settings = runner->plan->settings;
  const int64_t deadline_ns = runner->recover_by_ns + (REJOIN_FACTOR - 1) * settings->live_within_ns;
  if (node < 0 || time_running_ns() >= deadline_ns || strict_allows(&settings->strict, "rejoin"))
    return false;
  snprintf(reason, sizeof reason, "%s has not shown yet that it is back in the cluster",
           name_of(runner, (size_t)node));
  runner_announce(runner, reason);
  return true;
}

void runner_note_followers(struct runner *runner) {
  json_t *nodes = json_object();
  for (size_t node = 0; node < json_array_size(runner->addresses); node++)
    if (state_of(runner, node) != FOLLOWING_UNKNOWN)
      json_object_set_new(nodes, name_of(runner, node),
                          json_boolean(state_of(runner, node) == FOLLOWING_YES));
  if (json_object_size(nodes) > 0)
    runner_note(runner, json_pack("{s:s, s:O}", "event", "followers", "nodes", nodes));
  json_decref(nodes);
}

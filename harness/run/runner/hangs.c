/* hangs.c: decides whose stacks can explain a timeout. */
#include <signal.h>

#include "harness/cluster/stacks/stacks.h"
#include "harness/common/stops.h"
#include "harness/run/runner/internal.h"

void runner_want_stacks(struct runner *runner, const char *why) {
  if (runner->stacks_reason[0] == '\0')
    text_copy(runner->stacks_reason, sizeof runner->stacks_reason, text_of(why));
}

/* Only in these phases does the run wait for a process of Assay, and not for the system. */
static bool awaits_nemesis(const struct runner *runner) {
  return runner->phase == HEALING || runner->phase == COMPARING || runner->phase == ENDING ||
         (runner->phase == STARTING && !runner->addresses);
}

static bool awaits_clients(const struct runner *runner) {
  return runner->phase == PAUSING || runner->phase == DRAINING;
}

void runner_note_timeout(struct runner *runner, const char *phase_name) {
  char why[sizeof runner->stacks_reason];
  snprintf(why, sizeof why, "\"%s\" took too long", phase_name);
  if (runner->phase != ENDING)
    runner_want_stacks(runner, why);
  if (!awaits_nemesis(runner) && !awaits_clients(runner))
    return;
  stops_catch(); /* The loop does not run meanwhile, so it cannot handle a signal. */
  const struct stacks stacks = stacks_begin(runner->plan->run, why);
  if (awaits_nemesis(runner) && runner->nemesis.running)
    stacks_write(&stacks, runner->nemesis.name, runner->nemesis.process.pid);
  for (size_t i = 0; awaits_clients(runner) && i < runner->client_count; i++)
    if (runner->clients[i].child.running)
      stacks_write(&stacks, runner->clients[i].child.name, runner->clients[i].child.process.pid);
  stops_release();
  watch_note_delay(&runner->watch, "stack traces");
  if (stops_count() > 0)
    raise(SIGTERM);
}

int64_t runner_request_stacks(struct runner *runner) {
  const struct cluster_settings *cluster = &runner->plan->settings->cluster;
  if (runner->interrupted)
    runner->stacks_reason[0] = '\0';
  if (runner->stacks_reason[0] == '\0')
    return 0;
  char line[sizeof runner->stacks_reason + sizeof "stacks \n"];
  snprintf(line, sizeof line, "stacks %s\n", runner->stacks_reason);
  child_write(&runner->nemesis, line);
  return node_stacks_limit_ns(cluster->system, (size_t)cluster->nodes + 1); /* One may have joined. */
}

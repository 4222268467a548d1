/* probing.c: runs the probe of an S3 store or a mount (harness/settings/probe.h). */
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/run/runner/internal.h"
#include "harness/settings/mounts.h"
#include "harness/settings/probe.h"
#include "workloads/shapes.h"

#define PROBE_TIMEOUT_NS (120 * NS_PER_S) /* It ends its own requests sooner. */

static void on_probe_line(struct child *child, const char *text) {
  struct runner *runner = child->context;
  if (!runner->probed)
    runner->probed = json_loads(text, 0, NULL);
}

static void take_result(struct runner *runner) {
  const char *name, *error = document_string(runner->probed, "error", NULL);
  const json_t *value;
  struct probe_finding finding;
  const bool can_run = mounts_can_run(runner->plan->settings, runner->probed);
  runner_note(runner, json_incref(runner->probed));
  for (size_t i = 0; probe_finding(runner->probed, i, &finding); i++)
    live_print(&runner->live, "warning: %s%s", shown(finding.message),
               can_run && probe_leaves_out(&finding) ? "; the load tests the rest" : "");
  json_object_foreach(json_object_get(runner->probed, "variables"), name, value) {
    setenv(name, json_string_value(value) ?: "", true);
  }
  if (error)
    runner_fail(runner, "%s", error);
  if (runner->failed)
    return;
  runner_extend_start(runner, 0);
  if (can_run)
    runner_start_clients(runner);
  else
    runner_enter(runner, ENDING);
}

static void on_probe_ended(struct child *child) {
  struct runner *runner = child->context;
  if (runner->phase == STARTING && runner->probed)
    take_result(runner);
  else if (runner->phase == STARTING)
    runner_fail_on_exit(runner, child);
  runner_advance(runner);
}

/* The probe is a client of n1. Like a client process, this one passes its variables on from its environment.
 */
static struct words command_of_probe(const struct settings *settings, const json_t *nodes) {
  const struct system_description *system = settings->cluster.system;
  const size_t count = json_array_size(nodes);
  const char *addresses[CLUSTER_NODES_MAX] = {NULL};
  assert(count > 0 && count <= CLUSTER_NODES_MAX);
  for (size_t i = 0; i < count; i++)
    addresses[i] = document_string(json_array_get(nodes, i), "address", "");
  char run[24];
  struct shapes shapes;
  struct bytes names = {0};
  struct words variables = {0};
  settings_shapes(settings, &shapes);
  for (size_t i = 0; i < shapes.count; i++)
    bytes_append_format(&names, " %s", shapes.all[i].name);
  words_add(&variables, "ASSAY_SHAPES=%s ", (const char *)names.data);
  mounts_add_variables(settings, &variables);
  snprintf(run, sizeof run, "%lld", (long long)settings->cluster_id);
  system_add_cluster_variables(&variables, system, run, addresses, count);
  for (size_t i = 0; i < variables.count; i++) {
    char *value = variables.items[i];
    const char *name = strsep(&value, "=");
    assert(value);
    setenv(name, value, true);
  }
  words_free(&variables);
  bytes_free(&names);
  return system_client_command(system, system->probe, addresses, system_serving_nodes(system, count), 0);
}

void runner_start_probe(struct runner *runner) {
  if (!runner->plan->settings->cluster.system->probe) {
    runner_start_clients(runner);
    return;
  }
  struct words words = command_of_probe(runner->plan->settings, runner->addresses);
  runner->probe =
      (struct child){.name = "probe", .context = runner, .line = on_probe_line, .ended = on_probe_ended};
  runner_extend_start(runner, PROBE_TIMEOUT_NS);
  runner_start_child(runner, &runner->probe, &words, NULL);
}

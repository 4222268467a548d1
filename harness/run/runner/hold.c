/* hold.c: keeps the cluster as it is at a violation, so that the user can inspect it. The faults stay and the
 * load ends, because a heal or a further write could repair the wrong state. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/run/held.h"
#include "harness/run/runner/internal.h"
#include "harness/store/logs/panics.h"

/* ---- When to hold ---- */

static void hold_now(struct runner *runner) {
  assert(runner->hold.reason[0] != '\0');
  child_write(&runner->nemesis, "hold\n");
  if (runner->phase < DRAINING)
    runner_enter(runner, DRAINING);
}

static bool may_hold(const struct runner *runner) {
  return runner->hold.reason[0] == '\0' && runner->phase > STARTING && runner->phase < ENDING;
}

void runner_hold_at_violation(struct runner *runner, json_t *event) {
  if (!runner->plan->settings->hold.at_history || !may_hold(runner))
    return;
  runner->hold.violation = json_incref(event);
  text_format(runner->hold.reason, sizeof runner->hold.reason, "after %s",
              document_string(event, "operation", "?"));
  hold_now(runner);
}

void runner_hold_at_crash(struct runner *runner, const char *node) {
  if (!runner->plan->settings->hold.at_crash || !may_hold(runner))
    return;
  text_format(runner->hold.reason, sizeof runner->hold.reason, "after the exit of %s", node);
  hold_now(runner);
}

static bool has_logged_panic(const struct runner *runner) {
  json_t *panics = log_panics_find(runner->plan->run);
  const bool has = json_array_size(panics) > 0;
  json_decref(panics);
  return has;
}

static const char *reason_at_end(const struct runner *runner) {
  const struct hold *hold = &runner->plan->settings->hold;
  if (runner->not_live)
    return "because it is not live";
  if (runner->hold.do_replicas_differ)
    return "because its replicas differ";
  if (hold->at_crash && has_logged_panic(runner))
    return "at the end of a run in which a node has panicked";
  if (hold->at_end || (hold->at_history && !runner->hold.is_history_valid))
    return "at the end of the run, whose verdict follows the hold";
  return "";
}

bool runner_begin_hold(struct runner *runner) {
  assert(runner->phase == HOLDING);
  if (runner->hold.reason[0] == '\0')
    text_copy(runner->hold.reason, sizeof runner->hold.reason, text_of(reason_at_end(runner)));
  if (runner->hold.reason[0] == '\0')
    return false;
  runner->plan->outcome->was_held = true;
  child_write(&runner->nemesis, "hold\nprocesses\n");
  return true;
}

void runner_end_hold(struct runner *runner) {
  if (!runner->plan->outcome->was_held)
    return;
  char *path = path_join(runner->plan->run, HELD_FILE);
  unlink(path);
  free(path);
  live_print(&runner->live, "ending the cluster");
  /* The user waits for the verdict. Without a violation so far, it may yet depend on how the nodes stop. */
  if (runner->violated || runner->not_live || runner->hold.do_replicas_differ)
    child_write(&runner->nemesis, "hurry\n");
}

/* ---- How to reach the nodes ---- */

static int write_held_file(const struct runner *runner, const json_t *nodes, struct error *error) {
  const struct settings *settings = runner->plan->settings;
  const struct system_description *system = settings->cluster.system;
  json_t *held = json_pack(
      "{s:O, s:i, s:i, s:s*, s:s, s:o, s:s, s:I, s:I}", "nodes", nodes, "sandbox",
      runner->plan->outcome->sandbox, "nemesis", runner->nemesis.process.pid, "system",
      system->traits.has_linked_client ? NULL : system->directory, "workload", settings->workload, "cluster",
      json_sprintf("%" PRId64, settings->cluster_id), "level", consistency_name(settings->consistency).text,
      "timeout_ns", (json_int_t)settings->request_timeout_ns, "size", (json_int_t)settings->cluster.nodes);
  char *path = path_join(runner->plan->run, HELD_FILE);
  const int status = held ? document_write(path, held, error)
                          : error_set(error, ERR_BAD_INPUT, "the path of the system is not valid UTF-8");
  free(path);
  json_decref(held);
  return status;
}

static void print_node(FILE *out, const json_t *node) {
  const json_t *process;
  size_t i;
  fprintf(out, "  %-6s %s  %s", document_string(node, "node", "?"), document_string(node, "address", "?"),
          document_string(node, "state", "?"));
  json_array_foreach(json_object_get(node, "processes"), i, process) {
    fprintf(out, "%s%s (pid %" PRId64 ")", i == 0 ? "  " : ", ",
            shown(document_string(process, "program", "?")), document_integer(process, "own_pid", 0));
  }
  fputc('\n', out);
}

/* Returns the node that gave the wrong result, or else one that has not recovered, or else one that runs. */
static const json_t *choose_node(struct runner *runner, const json_t *nodes) {
  const json_t *wrong =
      json_array_get(nodes, (size_t)document_integer(runner->hold.violation, "node", 0) - 1);
  const json_t *node, *running = NULL;
  size_t i;
  if (wrong)
    return wrong;
  json_array_foreach(nodes, i, node) {
    if (document_is(node, "state", "down"))
      continue;
    if (runner->not_live &&
        recovery_awaits(&runner->recovery, document_string(node, "node", ""), time_monotonic_ns()))
      return node;
    running = running ?: node;
  }
  return running ?: json_array_get(nodes, 0);
}

static void print_commands(FILE *out, const struct runner *runner, const json_t *node) {
  const json_t *process = json_array_get(json_object_get(node, "processes"), 0);
  const char *request = document_string(runner->hold.violation, "request", NULL);
  struct bytes line = {};
  bytes_append_format(&line, "%s enter %s %s", shell_word(program_invocation_name),
                      shell_word(runner->plan->run), document_string(node, "node", "n1"));
  const char *enter = (const char *)line.data;
  fprintf(out, "In another terminal, for any node:\n  shell  %s\n", enter);
  if (runner->plan->settings->cluster.system->traits.has_linked_client)
    fprintf(out, "  client %s -- assay fs ls / --address %s\n", enter, document_string(node, "address", "?"));
  else if (request)
    fprintf(out, "  client printf '%%s\\n' %s | %s --client\n", shell_word(request), enter);
  else
    fprintf(out, "  client %s --client\n", enter);
  if (document_boolean(process, "traced", false))
    fprintf(
        out,
        "  No debugger can attach, because Assay traces the node to change its clock. Replay with --speed 1 and "
        "without clock faults.\n");
  else if (process)
    fprintf(out, "  debug  %s -- gdb -p %" PRId64 "\n", enter, document_integer(process, "own_pid", 0));
  bytes_free(&line);
}

void runner_announce_hold(struct runner *runner, const json_t *event) {
  const json_t *nodes = json_object_get(event, "nodes");
  struct error error = {};
  if (runner->phase != HOLDING)
    return;
  if (write_held_file(runner, nodes, &error) != 0) {
    runner_fail(runner, "%s", error.message);
    return;
  }
  FILE *out = runner->live.out;
  live_close(&runner->live);
  fprintf(out, "\nThe cluster is held %s.\n", shown(runner->hold.reason));
  for (size_t i = 0; i < runner->fault_count; i++)
    fprintf(out, "  fault  %s\n", runner->faults[i]);
  for (size_t i = 0; i < json_array_size(nodes); i++)
    print_node(out, json_array_get(nodes, i));
  print_commands(out, runner, choose_node(runner, nodes));
  fprintf(out, "Press Ctrl-C to end the cluster and get the verdict.\n");
  fflush(out);
}

/* children.c: starts the nemesis, the clients and the online checker, and handles their events. */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cluster/owner.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/run/runner/commands.h"
#include "harness/run/runner/internal.h"
#include "harness/settings/probe.h"
#include "harness/store/logs/ending.h"
#include "harness/store/store.h"
#include "nemesis/schedule/fault.h"
#include "workloads/workloads.h"

/* The run fails if nodes exit this many times before the load begins, because the system is then not set up
 * correctly. */
#define START_CRASHES_MAX 3
#define CRASHES_SHOWN_MAX 5
#define LAST_WORDS_BYTES 4096

void runner_send_clients(struct runner *runner, const char *line) {
  for (size_t i = 0; i < runner->client_count && runner->phase < DRAINING; i++)
    child_write(&runner->clients[i].child, line);
}

/* -- Events from the nemesis ----------------------------------------------------------------------------- */

static void fault_text(const json_t *event, char *out, size_t size) {
  const json_t *targets = json_object_get(event, "targets");
  struct bytes text = {0};
  bytes_append_format(&text, "%s", document_string(event, "fault", "?"));
  size_t i;
  const json_t *target;
  json_array_foreach(targets, i, target) bytes_append_format(&text, " %s", json_string_value(target));
  snprintf(out, size, "%.*s", (int)text.size, (const char *)text.data);
  bytes_free(&text);
}

static bool may_deny_space(const json_t *event) {
  const struct fault *fault = catalogue_find(document_string(event, "fault", ""));
  return !fault || fault->kind == FAULT_DISK_FULL || fault->kind == FAULT_DISK_QUOTA ||
         fault->kind == FAULT_DISK_ERROR_ONCE || fault->kind == FAULT_STORE_FULL;
}

static void note_restarts(struct runner *runner, const json_t *event) {
  const struct fault *fault = catalogue_find(document_string(event, "fault", ""));
  if (!fault || !(fault->touches & TOUCHES_PROCESSES) || fault->kind == FAULT_PAUSE)
    return;
  size_t i;
  const json_t *target;
  json_array_foreach(json_object_get(event, "targets"), i, target) {
    recovery_note_restart(&runner->recovery, json_string_value(target), runner->fault_healed_ns);
  }
}

static void handle_fault(struct runner *runner, const json_t *event) {
  char text[sizeof runner->faults[0]];
  fault_text(event, text, sizeof text);
  const char *phase = document_string(event, "phase", "");
  if (strcmp(phase, "skipped") != 0) {
    runner->plan->outcome->had_space_fault |= may_deny_space(event);
    runner_send_clients(runner, "fault\n");
    service_note_fault(&runner->service, time_monotonic_ns());
    inspector_forget(&runner->inspector);
  }
  runner_extend_heal(runner);
  runner_note_overtime(runner, event);
  runner->had_network_fault |= json_object_get(event, "grudge") || json_object_get(event, "links");
  runner->had_clients_fault |=
      strcmp(phase, "installed") == 0 &&
      text_begins(text_of(document_string(event, "fault", "")), text_of(LINK_CLIENTS));
  runner->had_fault |= strcmp(phase, "installed") == 0;
  if (strcmp(phase, "installed") == 0 && runner->fault_count < FAULTS_SHOWN_MAX)
    memcpy(runner->faults[runner->fault_count++], text, sizeof text);
  if (strcmp(phase, "healed") != 0)
    return;
  runner->fault_healed_ns = document_integer(event, "time_ns", 0);
  note_restarts(runner, event);
  for (size_t i = 0; i < runner->fault_count; i++)
    if (strcmp(runner->faults[i], text) == 0) {
      runner->fault_count--;
      memmove(runner->faults[i], runner->faults[runner->fault_count], sizeof text);
      return;
    }
}

static const char *node_of(const json_t *event) {
  return document_string(event, "node", document_string(event, "worker", "?"));
}

static struct log_ending ending_of(const struct runner *runner, const json_t *event) {
  return log_ending_of(runner->plan->run, node_of(event), document_integer(event, "log_from", 0),
                       document_integer(event, "log_to", INT64_MAX));
}

static bool is_panic(const json_t *event, const struct log_ending *ending) {
  return ending->is_panic || reason_is_fatal_signal(document_string(event, "reason", ""));
}

/* Returns the notice of a node's exit, from which the verdict learns of it. */
static json_t *notice_of_exit(struct runner *runner, const json_t *event, const struct log_ending *ending,
                              const char *message) {
  const int64_t time_ns = document_integer(event, "time_ns", 0);
  json_t *notice = json_pack("{s:s, s:b, s:s, s:s, s:o, s:I}", "event", "notice", "crash", true, "node",
                             node_of(event), "reason", document_string(event, "reason", "unknown cause"),
                             "message", document_text(message), "time_ns", (json_int_t)time_ns);
  document_set(notice, "started_ns", document_integer(event, "started_ns", time_ns));
  document_set(notice, "responded_ns", recovery_last_response_ns(&runner->recovery, node_of(event)));
  /* The logs of other hosts arrive late. */
  const bool has_log = runner->plan->settings->cluster.provider != PROVIDER_SSH;
  if (has_log) {
    document_set(notice, "log_from", document_integer(event, "log_from", 0));
    document_set(notice, "log_to", document_integer(event, "log_to", INT64_MAX));
  }
  if (has_log || ending->line[0] != '\0')
    json_object_set_new(notice, "line", document_text(ending->line));
  json_object_set_new(notice, "panic", json_boolean(ending->is_panic));
  return notice;
}

/* Handles an exit that a fault or the end of the run has forced. It matters only if it is a panic. */
static void handle_forced_exit(struct runner *runner, const json_t *event) {
  const struct log_ending ending = ending_of(runner, event);
  if (!is_panic(event, &ending))
    return;
  char message[100];
  snprintf(message, sizeof message, "%s had to exit, and panicked", node_of(event));
  json_t *notice = notice_of_exit(runner, event, &ending, message);
  json_object_set_new(notice, "forced", json_true());
  runner_note(runner, notice);
}

/* Handles the crash of a node. In a system that exits cleanly, one crash fails the start, or ends the load
 * unless --crashes is ignore. Other nodes are restarted, up to START_CRASHES_MAX times during the start. */
static void handle_crash(struct runner *runner, const json_t *event, char *description) {
  const struct settings *settings = runner->plan->settings;
  const bool is_fatal = settings->cluster.system->traits.exits_cleanly;
  runner->crashes++;
  runner->plan->outcome->had_outage = true;
  if (runner->phase == STARTING && (is_fatal || runner->crashes >= START_CRASHES_MAX)) {
    runner_fail(runner, "%s", description);
    return;
  }
  const struct log_ending ending = ending_of(runner, event);
  const struct log_message message = log_message_of(ending.line, 0);
  if (runner->crashes == 1 ||
      (runner->crashes <= CRASHES_SHOWN_MAX && strcmp(message.text, runner->last_crash.text) != 0))
    live_print(&runner->live, "%s", description);
  else if (runner->crashes <= CRASHES_SHOWN_MAX)
    live_print(&runner->live, "%.*s, with the same message", (int)strcspn(description, ";"), description);
  runner->last_crash = message;
  if (description[strlen(description) - 1] == '\n')
    description[strlen(description) - 1] = '\0';
  runner_note(runner, notice_of_exit(runner, event, &ending, description));
  recovery_note_crash(&runner->recovery, node_of(event), document_integer(event, "time_ns", 0));
  if (is_panic(event, &ending))
    runner->panic_ns = document_integer(event, "time_ns", 0);
  runner_hold_at_crash(runner, node_of(event));
  if (is_fatal && settings->crashes != CRASHES_IGNORE && runner->phase < DRAINING)
    runner_enter(runner, DRAINING);
}

static void handle_node(struct runner *runner, const json_t *event) {
  const struct system_description *system = runner->plan->settings->cluster.system;
  /* The request for its stacks may have ended the node. */
  if (runner->phase == ENDING && runner->stacks_reason[0] != '\0' && !system->traits.exits_cleanly)
    return;
  char *description = owner_loss(runner->plan->run, event, system);
  inspector_forget(&runner->inspector);
  if (description && strcmp(document_string(event, "state", ""), "lost") == 0)
    runner_fail(runner, "%s", description);
  else if (description && (runner->phase < ENDING || system->traits.exits_cleanly))
    handle_crash(runner, event, description);
  else if (description || document_is(event, "state", "ended"))
    handle_forced_exit(runner, event);
  runner_check_space(runner);
  free(description);
}

static void handle_replicas(struct runner *runner, const json_t *event) {
  if (runner->phase != COMPARING)
    return;
  runner->hold.do_replicas_differ = !document_boolean(event, "equal", false);
  if (!document_boolean(event, "comparable", false))
    runner_want_stacks(runner, "a replica did not catch up");
  runner_conclude(runner);
}

static void handle_error(struct runner *runner, const char *message) {
  /* The nodes run, but `setup` has not succeeded. */
  if (runner->phase == STARTING && runner->addresses && !runner->cluster_ready)
    runner_want_stacks(runner, "the cluster did not become ready");
  runner_fail(runner, "nemesis: %s", message);
}

static void handle_start(struct runner *runner) {
  runner->has_started_faults = true;
  if (runner->phase == RUNNING && runner->overtime.progress_ns == 0)
    runner_set_deadline(runner, runner->plan->settings->time_ns);
}

static void handle_healed(struct runner *runner, const json_t *event) {
  runner->healed_ns = document_integer(event, "time_ns", time_monotonic_ns());
  runner->fault_count = 0;
  recovery_note_last_heal(&runner->recovery, runner->healed_ns);
  if (!document_boolean(event, "ok", true))
    runner_fail(runner, "the nemesis could not heal a fault: %s",
                document_string(event, "message", "reason unknown"));
}

static void handle_primary(struct runner *runner, const json_t *event) {
  snprintf(runner->primary, sizeof runner->primary, "%s", document_string(event, "node", ""));
  if (runner->plan->settings->cluster.system->traits.reports_status)
    runner->term = (uint64_t)document_integer(event, "term", 0);
}

static void on_nemesis_line(struct child *child, const char *text) {
  struct runner *runner = child->context;
  json_t *event = json_loads(text, 0, NULL);
  if (!event) {
    runner_fail(runner, "the nemesis printed invalid JSON: %s", shortened(text, 200));
    return;
  }
  const char *kind = document_string(event, "event", "");
  if (strcmp(kind, "replicas") == 0 && runner->crowd.has_compared_alone)
    json_object_set_new(event, "alone", json_true());
  runner_note(runner, json_incref(event));
  if (strcmp(kind, "cluster") == 0 || strcmp(kind, "refused") == 0) {
    struct runner_outcome *outcome = runner->plan->outcome;
    outcome->cluster_made = true;
    outcome->refused = strcmp(kind, "refused") == 0;
    runner->addresses = json_incref(json_object_get(event, "nodes"));
    snprintf(outcome->link, sizeof outcome->link, "%s", document_string(event, "link", ""));
    if (outcome->refused && runner->phase < ENDING)
      runner_enter(runner, ENDING);
  } else if (strcmp(kind, "ready") == 0) {
    runner->cluster_ready = true;
    if (runner->phase == STARTING)
      runner_start_probe(runner);
  } else if (strcmp(kind, "notice") == 0 && json_object_get(event, "bad_answer"))
    runner_fail(runner, "%s", document_string(event, "message", ""));
  else if (strcmp(kind, "notice") == 0)
    live_print(&runner->live, "%s", shown(document_string(event, "message", "")));
  else if (strcmp(kind, "primary") == 0)
    handle_primary(runner, event);
  else if (strcmp(kind, "settled") == 0)
    runner->settled = document_boolean(event, "settled", false);
  else if (strcmp(kind, "fault") == 0)
    handle_fault(runner, event);
  else if (strcmp(kind, "overtime") == 0 || strcmp(kind, "finished") == 0)
    runner_note_overtime(runner, event);
  else if (strcmp(kind, "traffic") == 0)
    runner_note_traffic(runner, event);
  else if (strcmp(kind, "node") == 0 || strcmp(kind, "worker") == 0)
    handle_node(runner, event);
  else if (strcmp(kind, "role") == 0 && runner->plan->settings->cluster.system->traits.reports_status)
    recovery_note_reachable(&runner->recovery, document_string(event, "node", ""),
                            strcmp(document_string(event, "role", ""), "unreachable") != 0);
  else if (strcmp(kind, "healed") == 0)
    handle_healed(runner, event);
  else if (strcmp(kind, "unrestored") == 0)
    error_set(&runner->unrestored, ERR_IO, "%s", document_string(event, "reason", ""));
  else if (strcmp(kind, "awaiting-clocks") == 0)
    runner_await_clocks(runner);
  else if (strcmp(kind, "replicas") == 0)
    handle_replicas(runner, event);
  else if (strcmp(kind, "dumping") == 0 && runner->phase == COMPARING)
    runner_extend_comparison(runner);
  else if (strcmp(kind, "started") == 0)
    handle_start(runner);
  else if (strcmp(kind, "processes") == 0)
    runner_announce_hold(runner, event);
  else if (strcmp(kind, "error") == 0)
    handle_error(runner, document_string(event, "message", text));
  runner->plan->outcome->out_of_space |= document_boolean(event, "out_of_space", false);
  json_decref(event);
  runner_advance(runner);
}

void runner_fail_on_exit(struct runner *runner, const struct child *child) {
  char how[128], path[4096 + 64];
  if (runner->interrupted && child->killed)
    return;
  snprintf(path, sizeof path, "%s/logs/%s.log", runner->plan->run, child->name);
  char *tail = log_last_lines(path, 0, INT64_MAX, 5);
  runner_fail(runner,
              "%s exited with %s; last lines of %s:\n"
              "%s",
              child->name, child_ending(child, how, sizeof how), path, tail[0] ? tail : "  (nothing)\n");
  free(tail);
}

static void on_nemesis_ended(struct child *child) {
  struct runner *runner = child->context;
  const int expected = runner->plan->outcome->refused ? EXIT_UNKNOWN : 0;
  if (runner->phase < ENDING || child->exit_status != expected || child->term_signal != 0)
    runner_fail_on_exit(runner, child);
  runner_advance(runner);
}

/* -- Events from the clients ----------------------------------------------------------------------------- */

/* Sends the number of successful operations to the nemesis, because some faults trigger on that count. */
static void send_operation_count(struct runner *runner) {
  char text[48];
  int64_t ok = 0;
  for (size_t i = 0; i < runner->client_count; i++)
    ok += runner->clients[i].ok;
  snprintf(text, sizeof text, "operations %" PRId64 "\n", ok);
  child_write(&runner->nemesis, text);
}

/* A write shows the nemesis that a node is back, or that an isolated primary goes on. */
static void send_write(struct runner *runner, size_t node, int64_t invoked_ns) {
  char text[64];
  snprintf(text, sizeof text, "write %zu %" PRId64 "\n", node, invoked_ns);
  if (invoked_ns > 0)
    child_write(&runner->nemesis, text);
}

/* Notifies the online checker how far a client has written its history, or that the client has exited. */
static void notify_follower(struct runner *runner, const struct runner_client *client, int64_t written_ns) {
  char text[64];
  if (client->child.running)
    snprintf(text, sizeof text, "written %td %" PRId64 "\n", client - runner->clients, written_ns);
  else
    snprintf(text, sizeof text, "ended %td\n", client - runner->clients);
  if (runner->follower.running)
    child_write(&runner->follower, text);
}

/* Records a stall if the interval between two of a client's periodic reports exceeds CLIENT_STATS_MS by more
 * than the stall threshold, because its completion timestamps are then late too. */
static void handle_written(struct runner_client *client, int64_t written_ns) {
  const struct watch *watch = &client->runner->watch;
  if (watch->is_strict && client->written_ns != 0 &&
      written_ns - client->written_ns > CLIENT_STATS_MS * NS_PER_MS + watch->stall_ns)
    runner_note_stall(client->runner, client->child.name, client->written_ns, written_ns);
  client->written_ns = written_ns;
}

/* A client that cannot connect also gets prompt errors, so an error counts as a response only if the node is
 * listening on its port. */
static int64_t last_response_ns(struct runner *runner, size_t node, int64_t ok_ns, int64_t error_ns) {
  return error_ns > ok_ns && inspector_listens(&runner->inspector, node) ? error_ns : ok_ns;
}

/* Feeds a client's per-node results to the recovery check. `nodes` holds the last success and the last error
 * for each address. */
static void handle_answers(struct runner *runner, const json_t *nodes) {
  for (size_t i = 0; i < json_array_size(nodes); i++) {
    const json_t *node = json_array_get(nodes, i);
    const json_t *address = json_array_get(runner->addresses, i);
    const char *name = document_string(address, "node", "?");
    const int64_t ok_ns = document_integer(node, "ok_ns", 0);
    recovery_note_answer(&runner->recovery, name, ok_ns,
                         last_response_ns(runner, i, ok_ns, document_integer(node, "response_ns", 0)),
                         document_string(node, "error", ""));
    send_write(runner, i + 1, document_integer(node, "write_ns", 0));
    const json_t *reads = json_object_get(node, "reads");
    const int64_t answer_ns = document_integer(reads, "answer_ns", 0);
    if (reads)
      recovery_note_read(&runner->recovery, name, answer_ns,
                         last_response_ns(runner, i, answer_ns, document_integer(reads, "refusal_ns", 0)));
  }
  /* What is required of the nodes follows from the load alone. */
  if (runner->phase < PAUSING)
    recovery_end_round(&runner->recovery, time_monotonic_ns(), runner->fault_count > 0);
}

/* Feeds a client's results since its last report to the check of single functions. */
static void handle_calls(struct runner_client *client, const json_t *calls, int64_t written_ns) {
  struct runner *runner = client->runner;
  const json_t *row;
  size_t i;
  if (runner->fault_count > 0)
    service_note_fault(&runner->service, time_monotonic_ns());
  json_array_foreach(calls, i, row) {
    const struct service_report report = {.function = document_string(row, "function", "?"),
                                          .error = document_string(row, "error", ""),
                                          .node = (size_t)document_integer(row, "node", 1) - 1,
                                          .from_ns = client->written_ns,
                                          .to_ns = written_ns,
                                          .ok = document_integer(row, "ok", 0),
                                          .checked = document_integer(row, "checked", 0),
                                          .failed = document_integer(row, "failed", 0),
                                          .is_pending = document_boolean(row, "pending", false)};
    service_note(&runner->service, &report);
  }
}

/* Adds the last words of a client's program to the event of its exit. */
static void handle_client_exit(const struct runner_client *client, json_t *event) {
  char name[sizeof client->child.name + 16];
  snprintf(name, sizeof name, "logs/%s.log", client->child.name);
  const int64_t to = document_integer(event, "log_to", 0),
                from = to > LAST_WORDS_BYTES ? to - LAST_WORDS_BYTES : 0;
  const struct log_ending ending = log_ending_of_file(client->runner->plan->run, name, from, to);
  json_object_set_new(event, "line", document_text(ending.line));
}

static void on_client_line(struct child *child, const char *text) {
  struct runner_client *client = CONTAINER_OF(child, struct runner_client, child);
  struct runner *runner = client->runner;
  json_t *event = json_loads(text, 0, NULL);
  if (!event) {
    runner_fail(runner, "%s printed invalid JSON: %s", child->name, shortened(text, 200));
    return;
  }
  const char *kind = document_string(event, "event", "");
  const bool stats = strcmp(kind, "stats") == 0, done = strcmp(kind, "done") == 0;
  if (stats || done) {
    client->ok = document_integer(event, "ok", client->ok);
    client->fail = document_integer(event, "fail", client->fail);
    client->info = document_integer(event, "info", client->info);
    client->last_ok_ns = document_integer(event, "last_ok_ns", client->last_ok_ns);
    client->writes_ok = document_integer(event, "writes_ok", 0);
    client->last_write_ns = document_integer(event, "last_write_ns", 0);
    client->last_refused_write_ns = document_integer(event, "last_refused_write_ns", 0);
    handle_answers(runner, json_object_get(event, "nodes"));
    /* Of the faults on the reference master, only rounds wait for its writes. */
    const json_t *writes = runner->plan->settings->rounds ? json_object_get(event, "node_writes_ns") : NULL;
    for (size_t i = 0; i < json_array_size(writes); i++)
      send_write(runner, i + 1, json_integer_value(json_array_get(writes, i)));
    send_operation_count(runner);
    const int64_t written_ns = document_integer(event, "written_ns", 0);
    handle_calls(client, json_object_get(event, "calls"), written_ns);
    if (stats) /* "done" is not periodic: it comes after the client's programs have exited. */
      handle_written(client, written_ns);
    notify_follower(runner, client, written_ns);
  }
  if (strcmp(kind, "ready") == 0)
    client->ready = true;
  if (strcmp(kind, "idle") == 0)
    client->is_idle = true;
  if (strcmp(kind, "final-read") == 0)
    client->has_read = true;
  if (strcmp(kind, "final-read") == 0 && json_object_get(event, "node"))
    recovery_note_unread(&runner->recovery, document_string(event, "node", "?"));
  if (strcmp(kind, "compared") == 0)
    client->has_compared = true;
  if (strcmp(kind, "replicas-differ") == 0)
    runner_announce(runner, "the replicas still differ");
  if (strcmp(kind, "client-exit") == 0)
    handle_client_exit(client, event);
  if (strcmp(kind, "error") == 0)
    runner_fail(runner, "%s: %s", child->name, document_string(event, "message", text));
  if (!stats) {
    json_object_set_new(event, "client", json_string(child->name));
    runner_note(runner, json_incref(event));
  }
  json_decref(event);
  runner_advance(runner);
}

static void on_client_ended(struct child *child) {
  struct runner_client *client = CONTAINER_OF(child, struct runner_client, child);
  struct runner *runner = client->runner;
  notify_follower(runner, client, 0);
  if (--runner->clients_running == 0 && runner->follower.running)
    child_close_input(&runner->follower);
  if (runner->phase < DRAINING || child->exit_status != 0 || child->term_signal != 0)
    runner_fail_on_exit(runner, child);
  runner_advance(runner);
}

/* -- Events from the data clients ------------------------------------------------------------------------ */

static void on_data_client_line(struct child *child, const char *text) {
  struct runner *runner = child->context;
  json_t *event = json_loads(text, 0, NULL);
  if (!event) {
    runner_fail(runner, "%s printed invalid JSON: %s", child->name, shortened(text, 200));
    return;
  }
  if (strcmp(document_string(event, "event", ""), "data-ready") == 0)
    runner->data_clients_ready++;
  json_object_set_new(event, "client", json_string(child->name));
  runner_note(runner, event);
  runner_advance(runner);
}

/* A data client exits after its final read. If the run ends before that, the runner kills it. */
static void on_data_client_ended(struct child *child) {
  struct runner *runner = child->context;
  runner->data_clients_running--;
  const bool killed = child->killed && child->term_signal == SIGKILL;
  if (!killed && (runner->phase < READING || child->exit_status != 0 || child->term_signal != 0))
    runner_fail_on_exit(runner, child);
  runner_advance(runner);
}

/* -- Events from the online checker ---------------------------------------------------------------------- */

static void handle_violation(struct runner *runner, json_t *event) {
  char delay[COUNT_TEXT_SIZE];
  runner->violated = true;
  const int64_t completed_ns = document_integer(event, "completed_ns", 0);
  live_print(&runner->live, "not %s, detected %s after the operation completed: %s",
             consistency_phrase(runner->plan->settings->consistency).text,
             duration_text(document_integer(event, "time_ns", 0) - completed_ns, delay),
             document_string(event, "operation", "?"));
  runner_hold_at_violation(runner, event);
  if (runner->plan->settings->stop_at_first && runner->phase == RUNNING)
    runner_enter(runner, HEALING);
}

static void on_follower_line(struct child *child, const char *text) {
  struct runner *runner = child->context;
  json_t *event = json_loads(text, 0, NULL);
  if (event) {
    runner_note(runner, json_incref(event));
    if (document_is(event, "event", "violation"))
      handle_violation(runner, event);
    if (document_is(event, "event", "followed"))
      runner->hold.is_history_valid = document_is(event, "verdict", "valid");
    if (document_is(event, "event", "model-failed"))
      live_print(&runner->live, "warning: the check during the run has stopped: %s",
                 shown(document_string(event, "message", "")));
  }
  json_decref(event);
}

static void on_follower_ended(struct child *child) {
  struct runner *runner = child->context;
  if (child->exit_status != 0 || (child->term_signal != 0 && runner->phase < HOLDING))
    runner_fail_on_exit(runner, child);
  runner_advance(runner);
}

/* -- Starting the child processes ------------------------------------------------------------------------ */

void runner_start_child(struct runner *runner, struct child *child, struct words *words, size_t *running) {
  char log[4096 + 64];
  struct error error = {0};
  snprintf(log, sizeof log, "%s/logs/%s.log", runner->plan->run, child->name);
  const int status = child_start(&runner->loop, child, words->items, log, &error);
  words_free(words);
  if (running)
    *running += child->running;
  if (status != 0)
    runner_fail(runner, "%s", error.message);
}

void runner_start_nemesis(struct runner *runner) {
  struct child *child = &runner->nemesis;
  *child = (struct child){
      .name = "nemesis", .context = runner, .line = on_nemesis_line, .ended = on_nemesis_ended};
  struct words words = {0};
  command_of_nemesis(&words, runner->plan);
  runner_start_child(runner, child, &words, NULL);
}

static void start_client(struct runner *runner, size_t index) {
  struct runner_client *client = &runner->clients[index];
  *client =
      (struct runner_client){.runner = runner, .child = {.line = on_client_line, .ended = on_client_ended}};
  snprintf(client->child.name, sizeof client->child.name, "client-%zu", index);
  struct words words = {0};
  command_of_client(&words, runner->plan, runner->addresses, index);
  probe_add_client_flags(runner->probed, &words);
  runner_start_child(runner, &client->child, &words, &runner->clients_running);
}

static void start_data_client(struct runner *runner) {
  const size_t index = runner->data_client_count++;
  struct child *child = &runner->data_clients[index];
  *child = (struct child){.context = runner, .line = on_data_client_line, .ended = on_data_client_ended};
  snprintf(child->name, sizeof child->name, "data-%zu", index);
  struct words words = {0};
  command_of_data_client(&words, runner->plan, runner->addresses, index);
  runner_start_child(runner, child, &words, &runner->data_clients_running);
}

static void start_follower(struct runner *runner) {
  struct child *child = &runner->follower;
  *child = (struct child){
      .name = "follow", .context = runner, .line = on_follower_line, .ended = on_follower_ended};
  struct words words = {0};
  command_of_follower(&words, runner->plan);
  runner_start_child(runner, child, &words, NULL);
}

void runner_start_clients(struct runner *runner) {
  runner->clients_began_ns = time_monotonic_ns();
  for (size_t i = 0; i < json_array_size(runner->addresses); i++) {
    const json_t *node = json_array_get(runner->addresses, i);
    inspector_add_node(&runner->inspector, document_string(node, "node", "?"),
                       document_string(node, "address", ""));
  }
  if (runner->plan->settings->online)
    start_follower(runner);
  runner->client_count = (size_t)runner->plan->settings->client_processes;
  for (size_t i = 0; i < runner->client_count && !runner->failed; i++)
    start_client(runner, i);
  if (!settings_writes_data(runner->plan->settings))
    return;
  for (size_t i = 0; i < runner->client_count && !runner->failed; i++)
    start_data_client(runner);
}

#include "harness/cluster/described/supervisor.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cluster/described/claims.h"
#include "harness/cluster/described/digests.h"
#include "harness/cluster/described/dumps.h"
#include "harness/cluster/described/transfer.h"
#include "harness/cluster/node_operations.h"
#include "harness/common/document.h"
#include "harness/store/logs/ending.h"
#include "harness/store/store.h"
#include "histories/histories.h"
#include "workloads/adapter.h"
#include "workloads/child.h"

#define TICK_MS 250
#define FAST_TICK_MS 50 /* polling interval in fast time, and during a leadership transfer */
#define REVIVE_NS NS_PER_S
#define ANSWER_WITHIN_NS (2 * NS_PER_S) /* includes the startup time of the client program */
#define DEFAULT_SETUP_NS (50 * NS_PER_S)
/* Without `setup-time`, an attempt that hangs because it came too early is killed after this time. Each
 * attempt that is killed doubles the limit of the next one. */
#define FIRST_ATTEMPT_NS (5 * NS_PER_S)

struct polled_node {
  struct supervisor *supervisor;
  size_t index;
  bool polling;
  int64_t query_ns, previous_query_ns; /* when the last two queries were sent */
  struct node_facts facts;
  json_t *claims; /* from its last answer (claims.h), or NULL */
};

struct supervisor {
  struct node_options options;
  uv_timer_t timer;
  const char *addresses[CLUSTER_NODES_MAX]; /* NULL for a node whose role has no clients */
  struct child setup;
  bool prepared, closing;
  int64_t began_ns, attempt_ns, revived_ns;
  int64_t setup_limit_ns, attempt_limit_ns;
  bool attempt_killed;
  char last_ending[128];   /* how the last setup attempt that was not killed failed */
  struct adapter *adapter; /* queries for the primary; NULL if the system does not report it */
  struct polled_node nodes[CLUSTER_NODES_MAX];
  struct leader_transfer *transfer; /* NULL if the system does not support leadership transfer */
  struct digests *digests;          /* NULL until supervisor_compare() is called */
  struct dumps *dumps;              /* NULL unless the digests have differed */
  json_t *leaders;                  /* for each group, the number of the node with the newest claim */
  bool has_reported_answer;
  int primary;
  uint64_t term; /* number of times that a node has become the primary */
  void (*closed)(void *context);
  void *closed_context;
};

static void emit(const struct supervisor *supervisor, json_t *event) {
  supervisor->options.emit(supervisor->options.context, event);
}

static void on_timer_closed(uv_handle_t *handle) {
  struct supervisor *supervisor = handle->data;
  supervisor->closed(supervisor->closed_context);
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    json_decref(supervisor->nodes[i].claims);
  json_decref(supervisor->leaders);
  free(supervisor);
}

static void close_when_idle(struct supervisor *supervisor) {
  if (supervisor->closing && !supervisor->setup.running)
    uv_close((uv_handle_t *)&supervisor->timer, on_timer_closed);
}

static void on_setup_line(struct child *child, const char *line) {
  (void)child;
  fprintf(stderr, "setup: %s\n", shown(line));
}

static void begin_polling(struct supervisor *supervisor);

static void finish(struct supervisor *supervisor, const char *failure) {
  supervisor->prepared = true;
  if (supervisor->options.system->reports_primary)
    begin_polling(supervisor);
  supervisor->options.settled(supervisor->options.context, !failure, failure);
}

static void fail_setup(struct supervisor *supervisor) {
  char failure[400];
  if (!supervisor->attempt_killed)
    child_ending(&supervisor->setup, supervisor->last_ending, sizeof supervisor->last_ending);
  snprintf(failure, sizeof failure,
           "the system's setup did not succeed within %g s (the key 'setup-time' sets this limit): %s%s",
           (double)supervisor->setup_limit_ns / (double)NS_PER_S,
           supervisor->last_ending[0] ? "it last failed with " : "it was still running",
           supervisor->last_ending);
  finish(supervisor, failure);
}

static void on_setup_ended(struct child *child) {
  struct supervisor *supervisor = child->context;
  if (supervisor->closing)
    close_when_idle(supervisor);
  else if (child->exit_status == 0 && child->term_signal == 0)
    finish(supervisor, NULL);
  else if (time_running_ns() - supervisor->began_ns > supervisor->setup_limit_ns)
    fail_setup(supervisor);
  else if (supervisor->attempt_killed)
    supervisor->attempt_limit_ns *= 2;
  else
    child_ending(child, supervisor->last_ending, sizeof supervisor->last_ending);
}

static void limit_attempt(struct supervisor *supervisor, int64_t now_ns) {
  if (now_ns - supervisor->attempt_ns <= supervisor->attempt_limit_ns &&
      now_ns - supervisor->began_ns <= supervisor->setup_limit_ns)
    return;
  supervisor->attempt_killed = true;
  child_kill(&supervisor->setup);
}

static void run_setup(struct supervisor *supervisor) {
  const struct node_options *options = &supervisor->options;
  struct words command = system_client_command(options->system, options->system->setup, supervisor->addresses,
                                               cluster_serving_nodes(options->cluster), 0);
  struct error error = {0};
  supervisor->attempt_ns = time_running_ns();
  supervisor->attempt_killed = false;
  supervisor->setup =
      (struct child){.name = "setup", .context = supervisor, .line = on_setup_line, .ended = on_setup_ended};
  if (child_start(supervisor->options.loop, &supervisor->setup, command.items, NULL, &error) != 0)
    log_warn("%s", error.message);
  words_free(&command);
}

/* -- Tracking the primary -------------------------------------------------------------------------------- */

/* Determines the primary and reports a change. If several nodes claim the role, the most recent one wins,
 * because a deposed primary may not know it yet. */
static void elect(struct supervisor *supervisor) {
  int primary = -1;
  uint64_t term = 0;
  for (size_t i = 0; i < cluster_size(supervisor->options.cluster); i++) {
    const struct node_facts *facts = &supervisor->nodes[i].facts;
    if (facts->known && facts->primary && facts->term > term) {
      primary = (int)i;
      term = facts->term;
    }
  }
  if (primary == supervisor->primary)
    return;
  supervisor->primary = primary;
  const char *name = primary < 0 ? NULL : cluster_node_name(supervisor->options.cluster, (size_t)primary);
  emit(supervisor,
       json_pack("{s:s, s:s?, s:I}", "event", "primary", "node", name, "term", (json_int_t)supervisor->term));
}

/* An answer of another form counts as `false`, as it does for clients that predate groups. */
static json_t *claims_of(struct polled_node *node, struct text value) {
  struct supervisor *supervisor = node->supervisor;
  json_t *claims = claims_parse(value);
  if (!claims && !supervisor->has_reported_answer) {
    char message[500];
    snprintf(message, sizeof message, "n%zu answered `primary` with %s; use " CLAIMS_FORMS, node->index + 1,
             excerpt_of(value).text);
    supervisor->has_reported_answer = true;
    emit(supervisor, json_pack("{s:s, s:o, s:b}", "event", "notice", "message", document_text(message),
                               "bad_answer", true));
  }
  return claims ?: json_object();
}

/* Starts a new term only for a claim that the node's last response lacked. A period without responses does
 * not count as a change. Takes ownership of `claims`. */
static void take_claims(struct polled_node *node, json_t *claims) {
  struct supervisor *supervisor = node->supervisor;
  const char *group;
  json_t *term;
  bool has_new = false;
  json_object_foreach(claims, group, term) {
    if (json_equal(term, json_object_get(node->claims, group)))
      continue;
    has_new = true;
    node->facts.predecessor = (int)document_integer(supervisor->leaders, group, 0);
    document_set(supervisor->leaders, group, node->index + 1);
  }
  if (has_new)
    node->facts.term = ++supervisor->term;
  node->facts.primary = json_object_size(claims) > 0;
  node->facts.has_shards = json_object_size(supervisor->leaders) > 1;
  json_decref(node->claims);
  node->claims = claims;
}

static void on_primary_reply(void *context, const struct reply *reply) {
  struct polled_node *node = context;
  struct supervisor *supervisor = node->supervisor;
  const bool known = reply->outcome == OUTCOME_OK;
  json_t *claims = known ? claims_of(node, reply->answer.value) : NULL;
  const bool primary = json_object_size(claims) > 0;
  const char *role = primary ? "primary" : "standby";
  node->polling = false;
  if (known != node->facts.known || (known && !json_equal(claims, node->claims)))
    emit(supervisor, json_pack("{s:s, s:s, s:s, s:O*, s:I}", "event", "role", "node",
                               cluster_node_name(supervisor->options.cluster, node->index), "role",
                               known ? role : "unknown", "groups",
                               primary && !json_object_get(claims, "") ? claims : NULL, "before_ns",
                               (json_int_t)node->previous_query_ns));
  node->facts.known = known;
  if (known)
    take_claims(node, claims);
  if (supervisor->options.nemesis)
    nemesis_note_node(supervisor->options.nemesis, node->index, &node->facts);
  elect(supervisor);
}

static void poll_nodes(struct supervisor *supervisor) {
  static const struct request request = {
      .args = {.kind = OPERATION_CALL, .function = {.data = "primary", .size = 7}}};
  for (size_t i = 0; supervisor->adapter && i < cluster_size(supervisor->options.cluster); i++) {
    struct polled_node *node = &supervisor->nodes[i];
    if (node->polling || !supervisor->addresses[i])
      continue;
    node->polling = true;
    node->previous_query_ns = node->query_ns;
    node->query_ns = time_monotonic_ns();
    adapter_submit(supervisor->adapter, i, &request, on_primary_reply, node);
  }
}

static void begin_polling(struct supervisor *supervisor) {
  const struct node_options *options = &supervisor->options;
  const size_t count = cluster_size(options->cluster);
  for (size_t i = 0; i < count; i++)
    supervisor->nodes[i] = (struct polled_node){.supervisor = supervisor, .index = i};
  supervisor->adapter =
      adapter_open_questions(supervisor->options.loop, options->system, supervisor->addresses, count,
                             system_scale_ns(options->system, ANSWER_WITHIN_NS));
}

/* -- The periodic timer ---------------------------------------------------------------------------------- */

static uint64_t tick_ms(const struct supervisor *supervisor) {
  const bool is_transferring = supervisor->transfer && transfer_is_waiting(supervisor->transfer);
  return is_transferring || (supervisor->options.is_fast && supervisor->prepared) ? FAST_TICK_MS : TICK_MS;
}

static void update_transfer(struct supervisor *supervisor) {
  /* The query `transfer` names no group. */
  transfer_note_primary(supervisor->transfer,
                        json_object_size(supervisor->leaders) > 1 ? -1 : supervisor->primary);
}

static void on_tick(uv_timer_t *timer) {
  struct supervisor *supervisor = timer->data;
  const int64_t now_ns = time_running_ns();
  if (supervisor->options.nemesis && now_ns - supervisor->revived_ns >= REVIVE_NS) {
    supervisor->revived_ns = now_ns;
    nemesis_revive(supervisor->options.nemesis);
  }
  if (supervisor->transfer)
    update_transfer(supervisor);
  uv_timer_set_repeat(timer, tick_ms(supervisor));
  if (supervisor->prepared)
    poll_nodes(supervisor);
  else if (!supervisor->options.system->setup)
    finish(supervisor, NULL);
  else if (!supervisor->setup.running)
    run_setup(supervisor);
  else
    limit_attempt(supervisor, now_ns);
}

void supervisor_append_log(struct bytes *text, const char *path, size_t lines, size_t bytes) {
  char *tail = log_last_lines(path, 0, INT64_MAX, lines);
  while (strlen(tail) > bytes && lines > 1) {
    free(tail);
    tail = log_last_lines(path, 0, INT64_MAX, --lines);
  }
  if (tail[0])
    bytes_append_format(text, "last lines of %s:\n%s", path, tail);
  free(tail);
}

int64_t supervisor_setup_limit_ns(const struct system_description *system) {
  return system->setup_ns == 0 && system->setup ? system_scale_ns(system, DEFAULT_SETUP_NS)
                                                : system->setup_ns;
}

static int supervisor_open(const struct node_options *options, void **state, struct error *error) {
  (void)error;
  struct supervisor *supervisor = xcalloc(1, sizeof *supervisor);
  *supervisor = (struct supervisor){
      .options = *options, .began_ns = time_running_ns(), .primary = -1, .leaders = json_object()};
  const int64_t setup_ns = options->system->setup_ns;
  supervisor->setup_limit_ns = supervisor_setup_limit_ns(options->system);
  supervisor->attempt_limit_ns = setup_ns > 0 ? setup_ns : system_scale_ns(options->system, FIRST_ATTEMPT_NS);
  cluster_export_variables(options->cluster);
  for (size_t i = 0; i < cluster_size(options->cluster); i++)
    if (i < cluster_serving_nodes(options->cluster) || i >= cluster_initial_size(options->cluster))
      supervisor->addresses[i] = cluster_client_address(options->cluster, i);
  if (options->system->can_transfer && options->nemesis)
    supervisor->transfer =
        transfer_open(options->loop, options->system, options->cluster, supervisor->addresses);
  uv_timer_init(options->loop, &supervisor->timer);
  supervisor->timer.data = supervisor;
  uv_timer_start(&supervisor->timer, on_tick, 0, TICK_MS);
  *state = supervisor;
  return 0;
}

static void supervisor_ask_members(void *state, size_t node, const struct members_request *request,
                                   members_callback *callback, void *context) {
  const struct supervisor *supervisor = state;
  assert(supervisor->transfer);
  transfer_ask(supervisor->transfer, node, request, callback, context);
}

static void on_digests(void *context, const struct digests_report *report) {
  struct supervisor *supervisor = context;
  const struct cluster *cluster = supervisor->options.cluster;
  json_t *nodes = json_array();
  for (size_t i = 0; i < cluster_serving_nodes(cluster); i++) {
    json_t *parsed = report->digests[i] ? json_loads(report->digests[i], JSON_DECODE_ANY, NULL) : NULL;
    json_array_append_new(nodes,
                          json_pack("{s:s, s:s*, s:o*}", "node", cluster_node_name(cluster, i), "hash",
                                    json_is_string(parsed) ? json_string_value(parsed) : report->digests[i],
                                    "stuck", report->stuck[i] ? json_true() : NULL));
    json_decref(parsed);
  }
  if (report->failure)
    emit(supervisor, json_pack("{s:s, s:o}", "event", "error", "message", document_text(report->failure)));
  json_t *event = json_pack("{s:s, s:b, s:b, s:o}", "event", "replicas", "comparable", report->comparable,
                            "equal", report->equal, "nodes", nodes);
  if (report->equal || report->failure || !supervisor->options.system->reports_dump) {
    emit(supervisor, event);
    return;
  }
  emit(supervisor, json_pack("{s:s}", "event", "dumping"));
  supervisor->dumps = dumps_collect(&supervisor->options, supervisor->addresses, event);
}

static void supervisor_compare(void *state, int64_t timeout_ns) {
  struct supervisor *supervisor = state;
  const struct node_options *options = &supervisor->options;
  if (supervisor->digests)
    digests_extend(supervisor->digests);
  else if (options->system->reports_digest)
    supervisor->digests =
        digests_compare(options->loop, options->system, supervisor->addresses,
                        cluster_serving_nodes(options->cluster), timeout_ns, on_digests, supervisor);
  else
    log_warn("cannot compare the replicas of this system: its client does not report digests");
}

static void supervisor_close(void *state, void (*closed)(void *context), void *context) {
  struct supervisor *supervisor = state;
  supervisor->closing = true;
  supervisor->closed = closed;
  supervisor->closed_context = context;
  uv_timer_stop(&supervisor->timer);
  adapter_close(supervisor->adapter);
  transfer_close(supervisor->transfer);
  digests_close(supervisor->digests);
  dumps_close(supervisor->dumps);
  child_kill(&supervisor->setup);
  close_when_idle(supervisor);
}

const struct node_operations described_operations = {supervisor_open, supervisor_ask_members,
                                                     supervisor_compare, supervisor_close};

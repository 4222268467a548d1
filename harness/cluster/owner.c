#include "harness/cluster/owner.h"

#include "harness/cluster/supervisor.h"
#include "harness/cluster/zookeeper.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/document.h"
#include "harness/nemesis/availability.h"
#include "harness/nemesis/control.h"
#include "harness/nemesis/members.h"
#include "harness/nemesis/observer.h"
#include "harness/run/stacks.h"
#include "harness/secure.h"
#include "harness/store/store.h"

#define LOG_LINES_SHOWN 10
/* Limit on the log excerpts of all nodes together, because a run's error message has a limited size. */
#define LOGS_SHOWN_BYTES 2800

struct owner {
  struct owner_options options;
  uv_loop_t *loop;
  struct cluster *cluster;
  struct observer *observer;     /* monitors the reference master; else NULL */
  struct supervisor *supervisor; /* monitors any other system; else NULL */
  struct members_client *members;
  struct tls_context *tls; /* TLS credentials of `observer` and `members`; NULL without TLS */
  struct nemesis *nemesis;
  struct control *control; /* NULL if manual faults are not allowed */
  struct workers *workers; /* NULL if there are no workers */
  bool ready, settled, injecting, healing, healed, ending, stopped, failed, refused;
  struct reported_role {
    enum node_role role;
    uint64_t term;
    int64_t seen_ns; /* time when the node's last status arrived */
  } roles[CLUSTER_NODES_MAX];
};

static void emit(struct owner *owner, json_t *event) {
  document_set(event, "time_ns", time_monotonic_ns());
  char *text = json_dumps(event, JSON_COMPACT | JSON_PRESERVE_ORDER);
  owner->options.event(owner->options.context, text);
  free(text);
  json_decref(event);
}

static void emit_error(struct owner *owner, const char *message) {
  owner->failed = true;
  emit(owner, json_pack("{s:s, s:o}", "event", "error", "message", document_text(message)));
  log_error("%s", message);
}

/* -- Observer events ------------------------------------------------------------------------------------- */

static void set_settled(struct owner *owner, bool settled) {
  if (settled == owner->settled)
    return;
  owner->settled = settled;
  emit(owner, json_pack("{s:s, s:b}", "event", "settled", "settled", settled));
  if (!settled || owner->ready)
    return;
  owner->ready = true;
  emit(owner, json_pack("{s:s}", "event", "ready"));
  if (!owner->options.waits)
    owner_start_faults(owner);
}

static void check_settled(struct owner *owner) {
  set_settled(owner, observer_settled(owner->observer));
}

/* Called when the system's setup has finished. A failure includes the nodes' logs, because a daemon that died
 * while its `start` command kept running leaves the cause only there. */
static void on_prepared(void *context, const char *failure) {
  struct owner *owner = context;
  if (!failure) {
    set_settled(owner, true);
    return;
  }
  const size_t nodes = cluster_initial_size(owner->cluster), share = LOGS_SHOWN_BYTES / (nodes + 1);
  struct bytes text = {0};
  bytes_append_format(&text, "%s\n", failure);
  for (size_t i = 0; i <= nodes; i++) {
    char *log = i == 0 ? path_join(owner->options.directory, "logs/nemesis.log")
                       : path_join(cluster_node_directory(owner->cluster, i - 1), "log");
    supervisor_append_log(&text, log, LOG_LINES_SHOWN, share);
    free(log);
  }
  text.data[text.size - 1] = '\0';
  emit_error(owner, (const char *)text.data);
  bytes_free(&text);
}

/* Emits a "role" event when the role that a node reports changes. During a change of leader, two nodes may
 * both report being the primary. */
static void emit_role(struct owner *owner, size_t node, const struct node_status *status) {
  struct reported_role *last = &owner->roles[node];
  const bool same_term = last->term == status->term || status->role != NODE_PRIMARY;
  if (last->role != status->role || !same_term)
    emit(owner, json_pack("{s:s, s:s, s:s, s:I, s:I}", "event", "role", "node",
                          cluster_node_name(owner->cluster, node), "role", node_role_name(status->role),
                          "term", (json_int_t)status->term, "before_ns", (json_int_t)last->seen_ns));
  *last = (struct reported_role){status->role, status->term, time_monotonic_ns()};
}

static void on_warning(void *context, const char *message) {
  emit(context, json_pack("{s:s, s:o, s:b}", "event", "notice", "message", document_text(message),
                          "bad_answer", true));
}

static void on_role(void *context, size_t node, const char *role, json_t *groups, int64_t before_ns) {
  struct owner *owner = context;
  emit(owner, json_pack("{s:s, s:s, s:s, s:O*, s:I}", "event", "role", "node",
                        cluster_node_name(owner->cluster, node), "role", role, "groups", groups, "before_ns",
                        (json_int_t)before_ns));
}

static void on_status(void *context, size_t node, const struct node_status *status) {
  struct owner *owner = context;
  emit_role(owner, node, status);
  const struct node_facts facts = observer_facts(status);
  nemesis_note_node(owner->nemesis, node, &facts);
  observer_hurry(owner->observer, nemesis_is_watching(owner->nemesis));
}

static void on_primary(void *context, int node, uint64_t term) {
  struct owner *owner = context;
  emit(owner, json_pack("{s:s, s:s?, s:I}", "event", "primary", "node",
                        node < 0 ? NULL : cluster_node_name(owner->cluster, (size_t)node), "term",
                        (json_int_t)term));
  if (owner->observer)
    check_settled(owner);
}

static void on_changed(void *context) {
  check_settled(context);
}

static void on_disagree(void *context, const char *message) {
  log_warn("%s", message);
  emit(context, json_pack("{s:s, s:b, s:s}", "event", "members", "agree", false, "message", message));
}

static bool expects(void *context, size_t node) {
  const struct owner *owner = context;
  return cluster_node_serves(owner->cluster, node);
}

static void on_compared(void *context, const struct replica_report *report) {
  struct owner *owner = context;
  json_t *nodes = json_array();
  for (size_t i = 0; i < cluster_size(owner->cluster); i++) {
    if (!report->compared[i])
      continue;
    const struct node_status *status = &report->nodes[i];
    char hash[20];
    snprintf(hash, sizeof hash, "%016" PRIx64, status->state_hash);
    json_array_append_new(
        nodes, json_pack("{s:s, s:s, s:I, s:s, s:I}", "node", cluster_node_name(owner->cluster, i), "role",
                         node_role_name(status->role), "applied", (json_int_t)status->applied_index, "hash",
                         hash, "inodes", (json_int_t)status->inodes));
  }
  emit(owner, json_pack("{s:s, s:b, s:b, s:o}", "event", "replicas", "comparable", report->comparable,
                        "equal", report->equal, "nodes", nodes));
}

/* Reports the comparison of replicas for a system other than the reference master. */
static void on_digests(void *context, const struct digests_report *report) {
  struct owner *owner = context;
  json_t *nodes = json_array();
  for (size_t i = 0; i < cluster_serving_nodes(owner->cluster); i++) {
    json_t *parsed = report->digests[i] ? json_loads(report->digests[i], JSON_DECODE_ANY, NULL) : NULL;
    json_array_append_new(nodes,
                          json_pack("{s:s, s:s*, s:o*}", "node", cluster_node_name(owner->cluster, i), "hash",
                                    json_is_string(parsed) ? json_string_value(parsed) : report->digests[i],
                                    "stuck", report->stuck[i] ? json_true() : NULL));
    json_decref(parsed);
  }
  if (report->failure)
    emit_error(owner, report->failure);
  emit(owner, json_pack("{s:s, s:b, s:b, s:o}", "event", "replicas", "comparable", report->comparable,
                        "equal", report->equal, "nodes", nodes));
}

void owner_compare(struct owner *owner) {
  if (owner->supervisor) {
    if (owner->options.cluster->system->reports_digest)
      supervisor_compare(owner->supervisor, system_scale_ns(owner->options.cluster->system, OWNER_COMPARE_NS),
                         on_digests);
    else
      log_warn("cannot compare the replicas of this system: its client does not report digests");
    return;
  }
  observer_compare(owner->observer, OWNER_COMPARE_NS, on_compared, owner);
}

/* ---- The nemesis ---- */

void owner_start_faults(struct owner *owner) {
  if (owner->injecting || owner->healing)
    return;
  owner->injecting = true;
  nemesis_start(owner->nemesis);
}

void owner_note_operations(struct owner *owner, uint64_t operations) {
  nemesis_note_operations(owner->nemesis, operations);
}

void owner_note_write(struct owner *owner, uint64_t number, int64_t invoked_ns) {
  if (number >= 1 && number <= cluster_size(owner->cluster))
    nemesis_note_write(owner->nemesis, number - 1, invoked_ns);
}

static void on_healed(void *context, int status, const struct error *error) {
  struct owner *owner = context;
  owner->healed = true;
  if (status != 0) {
    log_error("%s", error->message);
    owner->failed = true;
  }
  emit(owner, json_pack("{s:s, s:b, s:s?}", "event", "healed", "ok", status == 0, "message",
                        status == 0 ? NULL : error->message));
  if (owner->ending)
    owner_end(owner);
}

void owner_heal(struct owner *owner) {
  if (owner->healing)
    return;
  owner->healing = true;
  control_close(owner->control);
  nemesis_stop(owner->nemesis, on_healed, owner);
}

/* -- Shutdown: heal, stop the masters, stop the workers, close everything -------------------------------- */

static void on_members_closed(void *context) {
  struct owner *owner = context;
  nemesis_free(owner->nemesis);
  cluster_free(owner->cluster);
  tls_context_free(owner->tls);
  emit(owner, json_pack("{s:s}", "event", "ended"));
  owner->options.ended(owner->options.context, owner->failed);
  free(owner);
}

static void on_workers_stopped(void *context) {
  struct owner *owner = context;
  if (owner->members)
    members_close(owner->members, on_members_closed, owner);
  else
    on_members_closed(owner);
}

static void on_observer_closed(void *context) {
  struct owner *owner = context;
  if (owner->workers)
    workers_stop(owner->workers, on_workers_stopped, owner);
  else
    on_workers_stopped(owner);
}

void owner_end(struct owner *owner) {
  owner->ending = true;
  if (!owner->healed) {
    nemesis_abandon_clocks(owner->nemesis);
    owner_heal(owner);
    return;
  }
  if (owner->stopped)
    return;
  owner->stopped = true;
  struct error error = {0};
  bool all[CLUSTER_NODES_MAX];
  memset(all, true, sizeof all);
  if (cluster_stop_many(owner->cluster, all, &error) != 0) {
    if (owner->supervisor)
      log_warn("%s", error.message);
    else
      emit_error(owner, error.message);
  }
  if (owner->supervisor)
    supervisor_close(owner->supervisor, on_observer_closed, owner);
  else
    observer_close(owner->observer, on_observer_closed, owner);
}

/* -- Startup --------------------------------------------------------------------------------------------- */

/* Saves the stack traces of a master that does not exit, before it is killed. */
static void on_hung(void *context, size_t node) {
  struct owner *owner = context;
  const struct stacks stacks = stacks_begin(owner->options.directory, "it did not exit when asked to stop");
  stacks_write_masters(&stacks, cluster_node_name(owner->cluster, node));
}

static void add_program_variables(const struct cluster_settings *settings, struct words *variables,
                                  struct words *old) {
  if (settings->master_path[0])
    words_add(variables, "MASTER=%s", settings->master_path);
  if (settings->old_master)
    words_add(old, "MASTER=%s", settings->old_master_path);
  words_add_all(old, settings->old.items);
}

int owner_prepare(uv_loop_t *loop, const struct owner_options *options, struct cluster **cluster,
                  struct error *error) {
  const struct cluster_settings *settings = options->cluster;
  struct secure_files files;
  struct words variables = {0}, old = {0};
  unsigned scripted_needs = 0;
  if (options->nemesis.schedule &&
      nemesis_schedule_needs(options->nemesis.schedule, (size_t)settings->nodes, &scripted_needs, error) != 0)
    return ERR_BAD_INPUT;
  if (options->faults)
    scripted_needs |= fault_list_needs(options->faults, options->nemesis.seed);
  scripted_needs |= availability_pace_needs(&options->nemesis);
  add_program_variables(settings, &variables, &old);
  if (options->poison && settings->system->ours && !getenv("MALLOC_CONF"))
    words_add(&variables, "MALLOC_CONF=junk:free");
  const struct cluster_options wanted = {
      .provider = settings->provider,
      .link = settings->link,
      .pcap = options->pcap,
      .seed = options->nemesis.seed,
      .needs = fault_list_needs(options->nemesis.families, options->nemesis.seed) | scripted_needs,
      .nodes = (size_t)settings->nodes,
      .system = settings->system,
      .variables = (const char *const *)variables.items,
      .old = (const char *const *)old.items,
      .hosts = host_flags_hosts(&settings->hosts),
      .keep = options->keep,
      .directory = options->directory,
      .extra = settings->master_flags.items,
      .files = options->certificates ? secure_files(options->certificates, TLS_MASTER, &files) : NULL,
      .cluster_id = options->cluster_id};
  int status = cluster_new(loop, &wanted, cluster, error);
  words_free(&variables);
  words_free(&old);
  if (status == 0 && settings->journal.is_shared)
    status = zookeeper_prepare(*cluster, settings, options->directory, error);
  return status;
}

/* Reports the requested faults that the cluster cannot have. Sets `refused` if one of them is required. */
static int check_faults(struct owner *owner, struct error *error) {
  const struct owner_options *options = &owner->options;
  struct availability found;
  int status = availability_check(owner->cluster, options->cluster->system, &options->nemesis,
                                  options->required, &found, error);
  if (status == 0 && json_array_size(found.refusals) > 0) {
    status = availability_record(&found, options->cluster->system, options->nemesis.history, error);
    owner->refused = status == 0;
  }
  if (owner->refused) {
    for (size_t i = 0; i < json_array_size(found.refusals); i++) {
      json_t *event = json_pack("{s:s, s:s}", "event", "fault", "phase", "skipped");
      json_object_update(event, json_array_get(found.refusals, i));
      emit(owner, event);
    }
    emit(owner, json_pack("{s:s, s:s*}", "event", "refused", "link", cluster_link_kind(owner->cluster)));
    status = ERR_UNSUPPORTED;
  } else if (status == 0 && found.notice) {
    emit(owner, json_pack("{s:s, s:o}", "event", "notice", "message", document_text(found.notice)));
  }
  availability_free(&found);
  return status;
}

static void on_worker_died(void *context, const char *name, const char *reason) {
  emit(context, json_pack("{s:s, s:s, s:s, s:s}", "event", "worker", "worker", name, "state", "died",
                          "reason", reason));
}

static int add_node_workers(struct owner *owner, struct error *error) {
  const char *addresses[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < cluster_size(owner->cluster); i++)
    addresses[i] = cluster_client_address(owner->cluster, i);
  const struct workers_options workers = {.certificates = owner->options.certificates,
                                          .masters = addresses,
                                          .master_count = cluster_size(owner->cluster),
                                          .died = on_worker_died,
                                          .context = owner};
  return workers_add_to_nodes(&workers, owner->cluster, error);
}

static int start_nodes(struct owner *owner, struct error *error) {
  int status = owner_prepare(owner->loop, &owner->options, &owner->cluster, error);
  if (status == 0 && owner->options.required)
    status = check_faults(owner, error);
  if (status == 0 && owner->options.node_workers)
    status = add_node_workers(owner, error);
  if (status != 0)
    return status;
  /* Other systems need not handle SIGTERM, and collecting stacks takes seconds for each process. */
  if (owner->options.cluster->system->ours)
    cluster_watch_hung(owner->cluster, on_hung, owner);
  const struct cluster_settings *settings = owner->options.cluster;
  if (settings->provider != PROVIDER_NETNS && !settings->system->ours && !settings->system->external)
    log_info("provider %s: nodes use the host name and /tmp of their machine, and n1, n2 … are not added to "
             "/etc/hosts",
             provider_name(settings->provider));
  status = cluster_start_sidecars(owner->cluster, error);
  for (size_t i = 0; status == 0 && i < cluster_size(owner->cluster); i++)
    status = cluster_start(owner->cluster, i, error);
  return status;
}

static int start_nemesis(struct owner *owner, struct error *error) {
  const struct owner_options *options = &owner->options;
  const int status = nemesis_new(owner->loop, owner->cluster, &options->nemesis, options->event,
                                 options->context, &owner->nemesis, error);
  return status == 0 && options->faults
             ? control_open(owner->loop, options->directory, owner->nemesis, &owner->control, error)
             : status;
}

static int start_supervisor(struct owner *owner, struct error *error) {
  availability_expect_members(owner->cluster, owner->options.cluster->system);
  const int status = start_nemesis(owner, error);
  const struct supervisor_options options = {.system = owner->options.cluster->system,
                                             .cluster = owner->cluster,
                                             .nemesis = owner->nemesis,
                                             .prepared = on_prepared,
                                             .role = on_role,
                                             .warn = on_warning,
                                             .primary = on_primary,
                                             .context = owner};
  if (status == 0)
    owner->supervisor = supervisor_open(owner->loop, &options);
  return status;
}

static int start_others(struct owner *owner, struct error *error) {
  const struct owner_options *options = &owner->options;
  const char *addresses[CLUSTER_NODES_MAX];
  const size_t count = cluster_size(owner->cluster);
  for (size_t i = 0; i < count; i++)
    addresses[i] = cluster_client_address(owner->cluster, i);
  const struct workers_options workers = {.loop = owner->loop,
                                          .count = (size_t)options->cluster->workers,
                                          .certificates = options->certificates,
                                          .directory = options->directory,
                                          .masters = addresses,
                                          .master_count = count,
                                          .mount_roots = options->mount_roots,
                                          .died = on_worker_died,
                                          .context = owner};
  const struct observer_events events = {.context = owner,
                                         .primary = on_primary,
                                         .status = on_status,
                                         .changed = on_changed,
                                         .expects = expects};
  int status = options->certificates ? secure_open(NULL, options->certificates, &owner->tls, error) : 0;
  if (status == 0)
    status =
        members_open(owner->loop, owner->cluster, owner->tls, on_disagree, owner, &owner->members, error);
  if (status == 0)
    status = start_nemesis(owner, error);
  if (status == 0 && workers.count > 0)
    status = workers_start(&workers, &owner->workers, error);
  if (status == 0)
    status = observer_new(owner->loop, addresses, count, owner->tls, &events, &owner->observer, error);
  return status;
}

static void emit_disk_warning(struct owner *owner) {
  const char *warning = cluster_disk_warning(owner->cluster);
  if (warning)
    emit(owner, json_pack("{s:s, s:s+, s:s}", "event", "notice", "message", "warning: ", warning,
                          "disk_warning", warning));
}

static void emit_cluster(struct owner *owner) {
  json_t *nodes = json_array();
  for (size_t i = 0; i < cluster_initial_size(owner->cluster); i++)
    json_array_append_new(nodes, json_pack("{s:s, s:s*, s:s, s:I, s:s*}", "node",
                                           cluster_node_name(owner->cluster, i), "role",
                                           cluster_node_role(owner->cluster, i), "address",
                                           cluster_client_address(owner->cluster, i), "pid",
                                           (json_int_t)cluster_node_pid(owner->cluster, i), "worker",
                                           cluster_worker_address(owner->cluster, i)));
  emit(owner, json_pack("{s:s, s:s, s:s*, s:o}", "event", "cluster", "provider",
                        provider_name(owner->options.cluster->provider), "link",
                        cluster_link_kind(owner->cluster), "nodes", nodes));
}

int owner_start(uv_loop_t *loop, const struct owner_options *options, struct owner **result,
                struct error *error) {
  struct owner *owner = xcalloc(1, sizeof *owner);
  owner->options = *options;
  owner->loop = loop;
  int status = start_nodes(owner, error);
  if (status == 0)
    status = options->cluster->system->ours ? start_others(owner, error) : start_supervisor(owner, error);
  if (status == 0) {
    emit_disk_warning(owner);
    emit_cluster(owner);
    *result = owner;
    return 0;
  }
  if (owner->refused)
    status = OWNER_REFUSED;
  else
    emit_error(owner, error->message);
  members_close(owner->members, NULL, NULL);
  nemesis_free(owner->nemesis);
  if (owner->cluster)
    cluster_free(owner->cluster);
  free(owner);
  return status;
}

/* -- Human-readable messages ----------------------------------------------------------------------------- */

char *owner_loss(const char *directory, const json_t *event, bool ours) {
  const bool worker = strcmp(document_string(event, "event", ""), "worker") == 0;
  const char *name = document_string(event, worker ? "worker" : "node", "?"),
             *state = document_string(event, "state", ""),
             *reason = document_string(event, "reason", "reason unknown");
  struct bytes text = {0};
  if (!worker && strcmp(document_string(event, "event", ""), "node") != 0)
    return NULL;
  if (strcmp(state, "lost") == 0) {
    bytes_append_format(&text, "the host of %s is no longer reachable: %s", name, reason);
  } else if (strcmp(state, "died") == 0) {
    char path[4096 + 64];
    snprintf(path, sizeof path, "%s/nodes/%s/log", directory, name);
    char *tail = file_tail(path, 5, "  ");
    bytes_append_format(&text,
                        "%s%s exited unexpectedly (%s); last lines of %s:\n"
                        "%s",
                        worker || !ours ? "" : "master ", name, reason, path,
                        tail[0] ? tail : "  (nothing)\n");
    if (!ours && strcmp(reason, "exit status 0") == 0)
      bytes_append_format(&text, "  (the 'start' command must stay in the foreground)\n");
    free(tail);
  } else {
    return NULL;
  }
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

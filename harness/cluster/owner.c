#include "harness/cluster/owner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/cluster/described/supervisor.h"
#include "harness/cluster/disk_watch.h"
#include "harness/cluster/nemesis/availability.h"
#include "harness/cluster/nemesis/control.h"
#include "harness/cluster/node_operations.h"
#include "harness/cluster/processes.h"
#include "harness/cluster/reference/workers.h"
#include "harness/cluster/reference/zookeeper.h"
#include "harness/cluster/stacks/stacks.h"
#include "harness/common/document.h"
#include "harness/common/secure.h"
#include "harness/store/logs/ending.h"
#include "harness/store/store.h"

#define LOG_LINES_SHOWN 10
#define HURRIED_STOP_NS (500 * NS_PER_MS)
/* Limit on the log excerpts of all nodes together, because a run's error message has a limited size. */
#define LOGS_SHOWN_BYTES 2800

struct owner {
  struct owner_options options;
  uv_loop_t *loop;
  struct cluster *cluster;
  const struct node_operations *operations;
  void *nodes; /* the state of `operations` */
  struct nemesis *nemesis;
  struct disk_watch *disk_watch;
  struct control *control; /* NULL if manual faults are not allowed */
  struct workers *workers; /* NULL if there are no workers */
  char stacks_reason[100]; /* "" unless the nodes' stacks are saved at the end */
  bool ready, settled, injecting, healing, healed, ending, stopped, failed, refused;
};

static void emit(void *context, json_t *event) {
  struct owner *owner = context;
  if (strcmp(document_string(event, "event", ""), "error") == 0) {
    owner->failed = true;
    log_error("%s", document_string(event, "message", ""));
  }
  document_set(event, "time_ns", time_monotonic_ns());
  char *text = json_dumps(event, JSON_COMPACT | JSON_PRESERVE_ORDER);
  owner->options.event(owner->options.context, text);
  free(text);
  json_decref(event);
}

static void emit_error(struct owner *owner, const char *message) {
  emit(owner, json_pack("{s:s, s:o}", "event", "error", "message", document_text(message)));
}

/* -- The nodes ------------------------------------------------------------------------------------------- */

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

/* A failure includes the nodes' logs, because a daemon that died while its `start` command kept running
 * leaves the cause only there. */
static void on_settled(void *context, bool settled, const char *failure) {
  struct owner *owner = context;
  if (!failure) {
    set_settled(owner, settled);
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

static void ask_members(void *context, size_t node, const struct members_request *request,
                        members_callback *callback, void *callback_context) {
  struct owner *owner = context;
  assert(owner->nodes && !owner->stopped);
  owner->operations->ask_members(owner->nodes, node, request, callback, callback_context);
}

void owner_compare(struct owner *owner) {
  owner->operations->compare(owner->nodes, system_scale_ns(owner->options.cluster->system, OWNER_COMPARE_NS));
}

/* ---- The nemesis ---- */

void owner_start_faults(struct owner *owner) {
  if (owner->injecting || owner->healing)
    return;
  owner->injecting = true;
  nemesis_start(owner->nemesis);
  emit(owner, json_pack("{s:s}", "event", "started"));
}

void owner_finish_faults(struct owner *owner) {
  nemesis_finish(owner->nemesis);
}

void owner_report_traffic(struct owner *owner) {
  nemesis_report_traffic(owner->nemesis);
}

void owner_note_operations(struct owner *owner, uint64_t operations) {
  nemesis_note_operations(owner->nemesis, operations);
}

void owner_note_write(struct owner *owner, uint64_t number, int64_t invoked_ns) {
  if (number >= 1 && number <= cluster_size(owner->cluster))
    nemesis_note_write(owner->nemesis, number - 1, invoked_ns);
}

void owner_hold(struct owner *owner) {
  nemesis_hold(owner->nemesis);
}

void owner_hurry(struct owner *owner) {
  if (owner->options.last_stop_ns == 0 && !owner->options.cluster->system->traits.exits_cleanly)
    owner->options.last_stop_ns = HURRIED_STOP_NS;
}

void owner_report_processes(struct owner *owner) {
  const bool is_remote = owner->options.cluster->provider == PROVIDER_SSH;
  json_t *nodes = json_array();
  for (size_t i = 0; i < cluster_size(owner->cluster); i++) {
    const struct processes found = processes_below(is_remote ? 0 : cluster_node_pid(owner->cluster, i));
    json_t *processes = json_array();
    for (const pid_t *pid = found.pids; pid < found.pids + found.count; pid++)
      json_array_append_new(processes,
                            json_pack("{s:i, s:i, s:o, s:b}", "pid", *pid, "own_pid", process_own_pid(*pid),
                                      "program", document_text(process_line(*pid, "comm").text), "traced",
                                      process_member(*pid, "status", "TracerPid").text[0] != '0'));
    const enum node_state state = cluster_node_state(owner->cluster, i);
    json_array_append_new(nodes,
                          json_pack("{s:s, s:s, s:s, s:o}", "node", cluster_node_name(owner->cluster, i),
                                    "address", cluster_client_address(owner->cluster, i), "state",
                                    state == NODE_RUNNING  ? "running"
                                    : state == NODE_PAUSED ? "paused"
                                                           : "down",
                                    "processes", processes));
  }
  emit(owner, json_pack("{s:s, s:o}", "event", "processes", "nodes", nodes));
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

static void on_workers_stopped(void *context) {
  struct owner *owner = context;
  nemesis_free(owner->nemesis);
  cluster_free(owner->cluster);
  emit(owner, json_pack("{s:s}", "event", "ended"));
  owner->options.ended(owner->options.context, owner->failed);
  free(owner);
}

static void on_nodes_closed(void *context) {
  struct owner *owner = context;
  if (owner->workers)
    workers_stop(owner->workers, on_workers_stopped, owner);
  else
    on_workers_stopped(owner);
}

void owner_want_stacks(struct owner *owner, const char *why) {
  text_copy(owner->stacks_reason, sizeof owner->stacks_reason, text_of(why));
}

static int stop_nodes(struct owner *owner, struct error *error) {
  const struct cluster_settings *settings = owner->options.cluster;
  const bool wants_stacks = owner->stacks_reason[0] != '\0';
  struct node_stacks stacks = {.run = owner->options.directory,
                               .why = owner->stacks_reason,
                               .cluster = owner->cluster,
                               .system = settings->system,
                               .is_remote = settings->provider == PROVIDER_SSH};
  if (wants_stacks)
    node_stacks_write(&stacks);
  const int status =
      cluster_stop_all(owner->cluster, owner->options.last_stop_ns ?: settings->system->stop_ns, error);
  if (wants_stacks)
    node_stacks_finish(&stacks);
  return status;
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
  if (stop_nodes(owner, &error) != 0) {
    if (owner->options.cluster->system->traits.exits_cleanly)
      emit_error(owner, error.message);
    else
      log_warn("%s", error.message);
  }
  disk_watch_stop(owner->disk_watch);
  cluster_set_members_interface(owner->cluster, NULL);
  owner->operations->close(owner->nodes, on_nodes_closed, owner);
}

/* -- Startup --------------------------------------------------------------------------------------------- */

/* Saves the stack traces of a master that does not exit, before it is killed. */
static void on_hung(void *context, size_t node) {
  struct owner *owner = context;
  const struct stacks stacks = stacks_begin(owner->options.directory, "it did not exit when asked to stop");
  if (owner->options.cluster->provider == PROVIDER_SSH)
    return;
  const struct processes found = processes_below(cluster_node_pid(owner->cluster, node));
  for (size_t i = 0; i < found.count; i++)
    stacks_write(&stacks, cluster_node_name(owner->cluster, node), found.pids[i]);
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
  scripted_needs |= availability_pace_needs(&options->nemesis) | availability_round_needs(&options->nemesis);
  add_program_variables(settings, &variables, &old);
  if (options->poison && settings->system->ours && !getenv("MALLOC_CONF"))
    words_add(&variables, "MALLOC_CONF=junk:free");
  const struct cluster_options wanted = {
      .provider = settings->provider,
      .link = settings->link,
      .pcap = options->pcap,
      .seed = options->nemesis.seed,
      .needs = fault_list_needs(options->nemesis.families, options->nemesis.seed) | scripted_needs,
      .speed = options->speed,
      .lead_ns = options->lead_ns,
      .nodes = (size_t)settings->nodes,
      .system = settings->system,
      .variables = (const char *const *)variables.items,
      .old = (const char *const *)old.items,
      .hosts = host_flags_hosts(&settings->hosts),
      .counts_traffic = options->counts_traffic,
      .keep = options->keep,
      .inject = options->inject,
      .heal = options->heal,
      .directory = options->directory,
      .extra = settings->master_flags.items,
      .files = options->certificates ? secure_files(options->certificates, TLS_MASTER, &files) : NULL,
      .cluster_id = options->cluster_id};
  int status = cluster_new(loop, &wanted, cluster, error);
  words_free(&variables);
  words_free(&old);
  if (status == 0 && options->speed > 1 && cluster_lacks(*cluster, CAN_CLOCK))
    status = error_set(error, ERR_UNSUPPORTED, "--speed needs clocks that can be changed: %s",
                       cluster_lacks(*cluster, CAN_CLOCK));
  if (status == 0 && settings->journal.is_shared)
    status = zookeeper_prepare(*cluster, settings, options->directory, error);
  return status;
}

/* Reports the requested faults that the cluster cannot have. Sets `refused` if one of them is required. */
static int check_faults(struct owner *owner, struct error *error) {
  const struct owner_options *options = &owner->options;
  struct availability found;
  int status = availability_check(owner->cluster, &options->nemesis, options->required, &found, error);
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
  const struct workers_options workers = {.certificates = owner->options.certificates,
                                          .cluster = owner->cluster,
                                          .died = on_worker_died,
                                          .context = owner};
  return workers_add_to_nodes(&workers, error);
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
  if (owner->options.cluster->system->traits.exits_cleanly)
    cluster_watch_hung(owner->cluster, on_hung, owner);
  const struct cluster_settings *settings = owner->options.cluster;
  if (settings->provider != PROVIDER_NETNS && !settings->system->traits.is_self_contained &&
      !settings->system->external)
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

static int open_nodes(struct owner *owner, struct error *error) {
  const struct owner_options *options = &owner->options;
  const struct workers_options workers = {.loop = owner->loop,
                                          .count = (size_t)options->cluster->workers,
                                          .certificates = options->certificates,
                                          .directory = options->directory,
                                          .cluster = owner->cluster,
                                          .mount_roots = options->mount_roots,
                                          .died = on_worker_died,
                                          .context = owner};
  const struct system_description *system = options->cluster->system;
  if (system->can_transfer || system_changes_members(system))
    cluster_set_members_interface(owner->cluster, &(struct members_interface){owner, ask_members});
  int status = start_nemesis(owner, error);
  if (status == 0 && workers.count > 0)
    status = workers_start(&workers, &owner->workers, error);
  const struct node_options nodes = {.loop = owner->loop,
                                     .system = system,
                                     .cluster = owner->cluster,
                                     .nemesis = owner->nemesis,
                                     .certificates = options->certificates,
                                     .is_fast = options->speed > 1,
                                     .settled = on_settled,
                                     .emit = emit,
                                     .context = owner};
  return status ?: owner->operations->open(&nodes, &owner->nodes, error);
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
  owner->operations = options->cluster->system->ours ? &reference_operations : &described_operations;
  int status = start_nodes(owner, error);
  if (status == 0)
    status = open_nodes(owner, error);
  if (status == 0) {
    owner->disk_watch = disk_watch_start(loop, owner->cluster, emit, owner);
    emit_disk_warning(owner);
    emit_cluster(owner);
    *result = owner;
    return 0;
  }
  if (owner->refused)
    status = OWNER_REFUSED;
  else
    emit_error(owner, error->message);
  nemesis_free(owner->nemesis);
  if (owner->cluster)
    cluster_free(owner->cluster);
  free(owner);
  return status;
}

/* -- Human-readable messages ----------------------------------------------------------------------------- */

char *owner_loss(const char *directory, const json_t *event, const struct system_description *system) {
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
    char *tail = log_last_lines(path, document_integer(event, "log_from", 0),
                                document_integer(event, "log_to", INT64_MAX), 5);
    bytes_append_format(&text,
                        "%s%s exited unexpectedly (%s); last lines of %s:\n"
                        "%s",
                        !worker && system->traits.has_workers ? "master " : "", name, reason, path,
                        tail[0] ? tail : "  (nothing)\n");
    if (strstr(tail, "Error relocating") && strstr(tail, "libassay-clock.so"))
      bytes_append_format(&text, "  (a musl program cannot load the clock shim: write 'clock tracer' in the "
                                 "description, and check clock-tracer in `assay doctor`)\n");
    else if (!system->traits.is_self_contained && strcmp(reason, "exit status 0") == 0)
      bytes_append_format(&text, "  (the 'start' command must stay in the foreground)\n");
    free(tail);
  } else {
    return NULL;
  }
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

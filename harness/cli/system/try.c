#include "harness/cli/system/try.h"
#include "harness/cluster/version.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/cli/system/trial.h"
#include "harness/cluster/described/supervisor.h"
#include "harness/cluster/node_operations.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/stops.h"
#include "harness/store/timeline/groups.h"

/* These three timeouts are multiplied by the time-scale of the description. */
#define ANSWER_WITHIN_NS (2 * NS_PER_S)
#define START_WITHIN_NS (30 * NS_PER_S)
#define LAG_WITHIN_NS (5 * NS_PER_S)
#define LOG_LINES_SHOWN 25
#define LOG_BYTES_SHOWN 8000

static void on_pulse(uv_timer_t *timer) {
  struct trial *trial = timer->data;
  if (stops_count() > 0 && !trial->failure[0])
    snprintf(trial->failure, sizeof trial->failure, "interrupted: the remaining requests were not sent");
}

static void on_answer(void *context, const struct reply *reply) {
  const struct trial *trial = context;
  struct answer answer = reply->answer;
  if (trial->choices)
    answer.code = choices_code_of(trial->choices, reply->outcome, &answer);
  history_complete(trial->history, trial->history->count - 1, reply->outcome, &answer, time_monotonic_ns());
}

static const struct operation *call_once(struct trial *trial, size_t node, const struct arguments *args) {
  struct history *history = trial->history;
  const size_t at = history->count;
  const bool has_id = args->kind != OPERATION_CALL && operation_is_mutation(args->kind);
  const struct request request = {.op_id = has_id ? at + 1 : 0, .args = *args};
  history_invoke(history, (int64_t)at, request.op_id, args, time_monotonic_ns());
  history->operations[at].node = (int32_t)node + 1;
  adapter_submit(trial->adapter, node, &request, on_answer, trial);
  while (history->operations[at].complete_event == NO_EVENT && !trial->failure[0])
    uv_run(&trial->loop, UV_RUN_ONCE);
  return &history->operations[at];
}

static bool found_no_client(const struct operation *operation) {
  return operation->outcome == OUTCOME_FAIL &&
         text_equal(operation_output(operation), text_of("\"no-client\""));
}

const struct operation *trial_call(struct trial *trial, size_t node, const struct arguments *args) {
  const int64_t deadline_ns = time_monotonic_ns() + trial->start_ns;
  const struct operation *operation;
  do
    operation = call_once(trial, (trial->writer + node) % trial->nodes, args);
  while (found_no_client(operation) && !trial->killed && !trial->failure[0] &&
         time_monotonic_ns() < deadline_ns);
  if (found_no_client(operation) && !trial->killed && !trial->failure[0])
    snprintf(trial->failure, sizeof trial->failure, "the client of n%d read no request within %d s",
             operation->node, (int)(trial->start_ns / NS_PER_S));
  if (node == 0 && operation->outcome == OUTCOME_FAIL && !answer_is_observation(operation->answer->code) &&
      operation->answer->code != ANSWER_UNSUPPORTED)
    trial->writer = trial->primary;
  return operation;
}

static void await_node(struct trial *trial, size_t node, const struct arguments *read, int64_t deadline_ns) {
  while (!trial->failure[0]) {
    const struct operation *operation = trial_call(trial, node, read);
    if (operation_observes_state(operation) || operation->answer->code == ANSWER_UNSUPPORTED ||
        time_monotonic_ns() >= deadline_ns)
      return;
  }
}

void trial_await_replicas(struct trial *trial, const struct arguments *read) {
  await_node(trial, 0, read, trial->serve_by_ns);
  /* A replica may refuse all reads, so it does not get the whole start-up time. */
  const int64_t deadline_ns = time_monotonic_ns() + trial->lag_ns;
  for (size_t node = 1; node < trial->nodes; node++)
    await_node(trial, node, read, deadline_ns);
}

int64_t trial_time_limit_ns(const struct trial *trial, bool first) {
  const int64_t left_ns = trial->serve_by_ns - time_monotonic_ns();
  return first && left_ns > trial->lag_ns ? left_ns : trial->lag_ns;
}

void trial_end_unless_served(struct trial *trial) {
  if (trial->wrong > 0 && !trial->failure[0])
    snprintf(trial->failure, sizeof trial->failure,
             "the first request got no correct response within %d s: %s", (int)(trial->start_ns / NS_PER_S),
             adapter_has_answered(trial->adapter)
                 ? "see the client's last response above, and the nodes' logs"
                 : "check that the client flushes each line and can reach the node");
}

const char *const trial_outcomes[] = {[OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "info"};

void trial_call_without_nodes(struct trial *trial, const struct arguments *args) {
  const struct operation *operation = trial->failure[0] ? NULL : trial_call(trial, 0, args);
  if (!operation || trial->failure[0])
    return;
  const bool right = operation->outcome != OUTCOME_OK && !answer_is_observation(operation->answer->code);
  char words[100];
  arguments_print(args, words, sizeof words);
  printf("%-6s --  with all nodes killed, %s -> %s\n", right ? "right" : "WRONG", words,
         trial_outcomes[operation->outcome]);
  trial->wrong += !right;
}

/* ---- The trial ---- */

#define TRY_OF(family, check, reader, losses, situations, try) [family] = (try),
static void (*const tries[])(struct trial *trial) = {FAMILY_TABLE(TRY_OF)};

static void try_without_nodes(struct trial *trial) {
  trial->killed = true;
  for (size_t i = 0; i < cluster_size(trial->cluster); i++)
    cluster_kill(trial->cluster, i, NULL);
  if (trial->choices)
    try_chosen_without_nodes(trial);
  else
    (trial->settings.system->file_system ? try_files_without_nodes : try_functions_without_nodes)(trial);
}

static void try_with_nodes(struct trial *trial) {
  const char *model = trial->settings.system->model;
  if (model_is_chosen(model))
    try_chosen(trial);
  else
    tries[model_traits(text_of(model))->family](trial);
}

static void on_settled(void *context, bool settled, const char *failure) {
  assert(settled || failure);
  struct trial *trial = context;
  trial->prepared = true;
  if (failure)
    text_format(trial->failure, sizeof trial->failure, "%s", failure);
}

static void note_role(struct trial *trial, size_t node, const char *role, const json_t *groups) {
  trial->plain_primaries &= ~(1u << node);
  if (strcmp(role, "primary") != 0)
    return;
  char *names = json_dumps(groups, JSON_COMPACT);
  trial->plain_primaries |= (unsigned)!groups << node;
  printf("       n%zu  reports being the primary%s%s\n", node + 1, names ? " of " : "",
         shortened(shown(names ?: ""), 200));
  free(names);
  if (__builtin_popcount(trial->plain_primaries) == 2)
    printf("       --  several nodes do so; if they lead shards, " HOW_TO_NAME_GROUPS "\n");
}

static void on_event(void *context, json_t *event) {
  struct trial *trial = context;
  const char *kind = document_string(event, "event", ""), *name = document_string(event, "node", NULL);
  const size_t node = name ? strtoul(name + 1, NULL, 10) - 1 : 0; /* The first name is "n1". */
  if (strcmp(kind, "role") == 0) {
    note_role(trial, node, document_string(event, "role", ""), json_object_get(event, "groups"));
  } else if (strcmp(kind, "notice") == 0) {
    printf("       --  %s\n", shown(document_string(event, "message", "")));
  } else if (strcmp(kind, "primary") == 0 && name) {
    trial->led = true;
    trial->primary = node;
  }
  json_decref(event);
}

/* Checks that some node reports being the primary. The cluster has served requests, so it must have one. */
static void try_primary(struct trial *trial) {
  const int64_t began_ns = time_monotonic_ns();
  while (!trial->led && !trial->failure[0] && time_monotonic_ns() - began_ns < trial->start_ns)
    uv_run(&trial->loop, UV_RUN_ONCE);
  if (trial->led || trial->failure[0])
    return;
  printf("WRONG  --  primary -> no node reports being the primary\n");
  trial->wrong++;
}

static void on_broken(void *context, const char *why) {
  struct trial *trial = context;
  text_format(trial->failure, sizeof trial->failure, "%s", why);
}

static void on_died(void *context, size_t node) {
  struct trial *trial = context;
  const int wait_status = cluster_node_exit_status(trial->cluster, node);
  char how[64];
  if (trial->crashed >= 0)
    return;
  trial->crashed = (int)node;
  process_describe_end(wait_status, how, sizeof how);
  snprintf(trial->failure, sizeof trial->failure, "n%zu exited unexpectedly (%s)%s", node + 1, how,
           wait_status == 0 ? ": the 'start' command must stay in the foreground" : "");
}

static int start(struct trial *trial, struct error *error) {
  const struct cluster_settings *settings = &trial->settings;
  const struct cluster_options options = {.provider = settings->provider,
                                          .link = settings->link,
                                          .nodes = (size_t)settings->nodes,
                                          .system = settings->system,
                                          .directory = trial->directory,
                                          .cluster_id = random_seed_from_system() >> 12};
  cluster_settings_warn_of_access(settings, "assay system try");
  int status = cluster_new(&trial->loop, &options, &trial->cluster, error);
  if (status != 0)
    return status;
  cluster_watch(trial->cluster, on_died, trial);
  trial->nodes = cluster_serving_nodes(trial->cluster);
  for (size_t i = 0; i < cluster_size(trial->cluster) && status == 0; i++) {
    trial->addresses[i] = cluster_client_address(trial->cluster, i);
    status = cluster_start(trial->cluster, i, error);
  }
  const struct node_options nodes = {.loop = &trial->loop,
                                     .system = settings->system,
                                     .cluster = trial->cluster,
                                     .settled = on_settled,
                                     .emit = on_event,
                                     .context = trial};
  if (status == 0)
    status = described_operations.open(&nodes, &trial->supervisor, error);
  while (status == 0 && !trial->prepared && !trial->failure[0])
    uv_run(&trial->loop, UV_RUN_ONCE);
  trial->serve_by_ns = time_monotonic_ns() + trial->start_ns;
  const struct adapter_options adapter = {.system = settings->system,
                                          .addresses = trial->addresses,
                                          .address_count = trial->nodes,
                                          .clients = trial->nodes,
                                          .per_program = 1,
                                          .timeout_ns = system_scale_ns(settings->system, ANSWER_WITHIN_NS),
                                          .broken = on_broken,
                                          .context = trial};
  return status != 0 || trial->failure[0] ? status
                                          : adapter_open(&trial->loop, &adapter, &trial->adapter, error);
}

static void on_closed(void *context) {
  ((struct trial *)context)->closed = true;
}

static void end(struct trial *trial) {
  adapter_close(trial->adapter);
  if (trial->supervisor)
    described_operations.close(trial->supervisor, on_closed, trial);
  while (trial->supervisor && !trial->closed)
    uv_run(&trial->loop, UV_RUN_ONCE);
  cluster_free(trial->cluster);
  uv_close((uv_handle_t *)&trial->pulse, NULL);
  uv_run(&trial->loop, UV_RUN_DEFAULT);
}

/* Redirects standard error to `log` and returns a copy of the old descriptor. Clients print many connection
 * errors while the nodes start, which matter only if the trial fails. */
static int redirect_stderr(const char *log) {
  const int before = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3),
            file = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (file >= 0) {
    dup2(file, STDERR_FILENO);
    close(file);
  }
  return before;
}

/* Appends the last lines of the clients' log and the nodes' logs. After a crash, only that node's log is
 * included. */
static void append_logs(const struct trial *trial, const char *clients_log, struct bytes *text) {
  supervisor_append_log(text, clients_log, 10, LOG_BYTES_SHOWN);
  for (size_t i = 0; trial->cluster && i < cluster_size(trial->cluster); i++) {
    char *log = path_join(cluster_node_directory(trial->cluster, i), "log");
    if (trial->crashed < 0 || trial->crashed == (int)i)
      supervisor_append_log(text, log, LOG_LINES_SHOWN, LOG_BYTES_SHOWN);
    free(log);
  }
}

static int run_trial(void *context) {
  struct trial *trial = context;
  struct error error = {0};
  char *log = path_join(trial->directory, "clients.log");
  struct bytes logs = {0};
  signal(SIGPIPE, SIG_IGN);
  stops_catch();
  trial->history = history_new();
  uv_loop_init(&trial->loop);
  uv_timer_init(&trial->loop, &trial->pulse);
  trial->pulse.data = trial;
  uv_timer_start(&trial->pulse, on_pulse, 100, 100);
  const int before = redirect_stderr(log);
  const int status = start(trial, &error);
  if (status == 0 && !trial->failure[0])
    try_with_nodes(trial);
  if (status == 0 && !trial->failure[0] && trial->settings.system->reports_primary)
    try_primary(trial);
  if (stops_count() == 0 && (status != 0 || trial->failure[0] || trial->wrong > 0))
    append_logs(trial, log, &logs);
  if (trial->cluster)
    cluster_watch(trial->cluster, NULL, NULL);
  if (status == 0 && !trial->failure[0] && !trial->settings.system->external)
    try_without_nodes(trial);
  dup2(before, STDERR_FILENO);
  fflush(stdout);
  if (logs.size > 0)
    fwrite(logs.data, 1, logs.size, stderr);
  if (status != 0 || trial->failure[0])
    fprintf(stderr, "assay system try: %s\n", status != 0 ? error.message : trial->failure);
  end(trial);
  history_free(trial->history);
  choices_free(trial->choices);
  declaration_free(&trial->declaration);
  bytes_free(&logs);
  free(log);
  if (stops_count() > 0)
    return EXIT_UNKNOWN;
  if (status != 0 || trial->failure[0])
    return EXIT_HARNESS;
  return trial->wrong > 0 ? EXIT_INVALID : 0;
}

/* Tries the model in use, on a new cluster. Returns an exit code or an error. */
static int try_model(struct trial *trial, struct error *error) {
  const char *parent = getenv("TMPDIR");
  trial->directory = path_join(parent && parent[0] ? parent : "/tmp", "assay-try-XXXXXX");
  if (!mkdtemp(trial->directory)) {
    error_set_errno(error, ERR_IO, "cannot create %s (set TMPDIR to a writable directory)", trial->directory);
    free(trial->directory);
    return ERR_IO;
  }
  int exit_code = EXIT_HARNESS;
  const int status = trial->settings.provider == PROVIDER_NETNS
                         ? sandbox_run(run_trial, trial, NULL, &exit_code, error)
                         : sandbox_run_unisolated(run_trial, trial, &exit_code, error);
  if (status == ERR_TIMEOUT || (status == 0 && (exit_code == EXIT_INVALID || exit_code == EXIT_HARNESS)))
    fprintf(stderr, "assay system try: the logs and the data of the nodes are kept in %s\n",
            shown(trial->directory));
  else
    directory_remove(trial->directory, NULL);
  free(trial->directory);
  return status != 0 ? status : exit_code;
}

static int try_system(void *context, struct error *error) {
  struct trial *trial = context;
  int status = cluster_settings_check(&trial->settings, error);
  if (status == 0)
    status = cluster_settings_check_faults(trial->settings.system, error);
  if (status != 0)
    return status == ERR_NOT_FOUND ? ERR_BAD_INPUT : status;
  if (trial->settings.system->traits.has_linked_client)
    return error_set(error, ERR_BAD_INPUT,
                     "the reference master has no client program to try: test it with assay run");
  const struct system_description *system = trial->settings.system;
  if (system->roles[0].join && !system_changes_members(system))
    fprintf(stderr,
            "assay system try: warning: 'join' is used only with 'add-member'. To start the first node "
            "differently, use 'bootstrap'\n");
  char *version = system_version(&trial->settings, "assay system try");
  if (version)
    fprintf(stderr, "version: %s\n", shown(version));
  free(version);
  trial->start_ns = system_scale_ns(system, START_WITHIN_NS) + (system->setup ? 0 : system->setup_ns);
  trial->lag_ns = system_scale_ns(system, LAG_WITHIN_NS);
  for (size_t i = 0; i < system->models.count && status == 0; i++) {
    if (system->models.count > 1) {
      system_use_workload(system, system->models.items[i]);
      printf("model %s\n", system->model);
      fflush(stdout);
    }
    status = try_model(trial, error);
  }
  return status;
}

int try_system_command(int argc, char **argv) {
  struct trial trial = {.settings = {CLUSTER_SETTINGS_DEFAULTS}, .crashed = -1};
  const struct flag flags[] = {{"nodes", FLAG_INT, &trial.settings.nodes, "N",
                                "number of nodes (default: set by the system)", 1, CLUSTER_NODES_MAX}};
  const int exit_code = command_run(
      &(struct command_frame){
          .program = "assay system try",
          .examples = system_try_examples,
          .summary =
              "Starts the nodes of a system without faults and calls each function of its model, checking that\n"
              "writes can be read at every node. Exit codes: 0 all results are correct, 1 a result is wrong,\n"
              "2 interrupted, 3 the system does not run, 64 usage error.",
          .positional = "SYSTEM",
          .values = {&trial.settings.system_name},
          FLAGS(flags),
          .run = try_system,
          .context = &trial},
      argc, argv);
  system_free((struct system_description *)trial.settings.system);
  return exit_code;
}

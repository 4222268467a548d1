#include "harness/run/settings.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/manual/manual.h"
#include "harness/attach/mounts.h"
#include "harness/attach/target.h"
#include "harness/bugs/bugs.h"
#include "harness/cluster/workers.h"
#include "harness/help/texts.h"
#include "harness/nemesis/vagrant.h"
#include "harness/search/rotation.h"
#include "harness/seeds/range.h"
#include "harness/situations/situations.h"
#include "harness/store/store.h"
#include "harness/words.h"
#include "nemesis/schedule/schedule.h"
#include "workloads/workloads.h"

/* Default numbers of clients and client processes. SYSTEM_CLIENTS applies to systems that need one process
 * per client. */
#define CLIENTS 64
#define SYSTEM_CLIENTS 24
#define CLIENT_PROCESSES 2

#define SETTLE_DEFAULT_NS (5 * NS_PER_S) /* For the levels that put no bound on staleness */

static const struct settings defaults = {
    .cache_size = -1,
    .time_ns = 30 * NS_PER_S,
    .final_ns = 2 * NS_PER_S,
    .workload = "mixed",
    .reads_name = "primary",
    .seed = -1,
    .request_timeout_ns = 2 * NS_PER_S,
    .live_within_ns = 30 * NS_PER_S,
    .availability_response_ns = NS_PER_S,
    .availability_transfer_ns = NS_PER_S,
    .cluster = {CLUSTER_SETTINGS_DEFAULTS},
    .store = "store",
    .vagrant_directory = "vagrant",
    .floor = 100,
    .time_budget_ns = 60 * NS_PER_S,
};

int64_t settings_usual_clients(const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  if (target_of(settings))
    return TARGET_CLIENTS;
  return system->traits.has_linked_client || system->clients > 1 ? CLIENTS : SYSTEM_CLIENTS;
}

/* Returns the number of nodes that clients are bound to. If they follow the primary, that is 1. */
static int64_t client_nodes(const struct settings *s) {
  return s->cluster.system->traits.clients_follow_primary || s->cluster.nodes < 1
             ? 1
             : (int64_t)system_serving_nodes(s->cluster.system, (size_t)s->cluster.nodes);
}

static int64_t clients_needed_per_process(const struct settings *s) {
  return (int64_t)workload_clients_to_cover((size_t)client_nodes(s));
}

int64_t settings_usual_client_processes(const struct settings *settings) {
  return !target_of(settings) && settings->clients >= CLIENT_PROCESSES * clients_needed_per_process(settings)
             ? CLIENT_PROCESSES
             : 1;
}

bool settings_covers_all_nodes(const struct settings *settings) {
  return client_nodes(settings) == 1 ||
         settings->clients / settings->client_processes >= clients_needed_per_process(settings);
}

bool settings_keys_stay_at_one_node(const struct settings *settings) {
  return client_nodes(settings) > 1 && settings->clients <= settings->client_processes;
}

void settings_coverage_fix(const struct settings *settings, char *out, size_t size) {
  const int64_t needed = clients_needed_per_process(settings);
  snprintf(out, size, "use --clients %" PRId64 " or more%s", needed * settings->client_processes,
           settings->clients >= needed ? ", or leave out --client-processes" : "");
}

static void warn_about_coverage(const struct settings *s) {
  if (settings_covers_all_nodes(s))
    return;
  char fix[100];
  settings_coverage_fix(s, fix, sizeof fix);
  fprintf(stderr,
          "assay run: warning: a client process has too few clients to use its keys at all %" PRId64
          " nodes, so %s; %s\n",
          client_nodes(s),
          settings_keys_stay_at_one_node(s) ? "this run cannot be valid"
                                            : "this run can miss differences between nodes",
          fix);
}

static int64_t scaled(int64_t duration_ns, const struct system_description *system) {
  return (int64_t)((double)duration_ns * system->time_scale);
}

struct settings settings_defaults(const struct system_description *system) {
  struct settings usual = defaults;
  usual.time_ns = scaled(defaults.time_ns, system);
  usual.request_timeout_ns = scaled(defaults.request_timeout_ns, system);
  usual.live_within_ns = scaled(defaults.live_within_ns, system);
  return usual;
}

/* Seeds are printed, copied and typed in again. Up to 2^53, every JSON reader represents them exactly. */
#define SEED_LIMIT (INT64_C(1) << 53)

#define MACHINES_REQUEST_TIMEOUT_NS (10 * NS_PER_S)
#define MACHINES_LIVE_WITHIN_NS (120 * NS_PER_S)

size_t settings_flags(struct settings *s, struct flag out[SETTINGS_FLAGS_MAX]) {
  const struct flag flags[] = {
      CLUSTER_FLAGS(&s->cluster),
      {"s3", FLAG_STRING, &s->s3, "URL",
       "test a bucket of a running S3 endpoint, below a fresh prefix (docs/how-to/s3.md)", 0, 0},
      {"dir", FLAG_LIST, &s->directories, "DIR",
       "test a mounted file system, below a fresh directory; repeat for each mount (docs/how-to/file-system.md)",
       0, 0},
      {"time", FLAG_DURATION, &s->time_ns, "TIME", "duration of the load under faults (default 30s)", 1e9,
       86400e9},
      {"workload", FLAG_STRING, &s->workload, "NAME",
       "workload: mixed, register, names, moves, blocks, batches or data (default mixed); for transactions: list-append or rw-register; for mounts: " MOUNT_WORKLOAD_NAMES
       " (default posix); or a model that the description lists (default: the first)",
       0, 0},
      LEAVE_OUT_FLAG(&s->leave_out),
      {"reads", FLAG_STRING, &s->reads_name, "WHERE",
       "node to read from: primary or any; both are linearizable (default primary)", 0, 0},
      {"nemesis", FLAG_STRING, &s->nemesis, "FAULTS",
       "comma-separated families, faults and mixes, or swarm or none (default standard: "
       "partition,pause,kill)",
       0, 0},
      {"schedule", FLAG_STRING, &s->schedule, "FILE",
       "inject the scripted faults in FILE (docs/reference/faults-and-schedules.md); no random faults unless "
       "--nemesis is given",
       0, 0},
      {"inject", FLAG_STRING, &s->inject, "COMMAND",
       "shell command that starts a fault in a running system: --dir, --s3 or external (docs/how-to/fault-commands.md)",
       0, 0},
      {"heal", FLAG_STRING, &s->heal, "COMMAND",
       "shell command that ends that fault; it also runs after an interruption", 0, 0},
      PACE_FLAGS(&s->paces, &s->fault_interval_ns, &s->fault_duration_ns),
      SEQUEL_FLAGS(&s->follow_ups, &s->until_failover_ns),
      PLACE_FLAGS(&s->places, &s->synced_start),
      {"seed", FLAG_INT, &s->seed, "N", "seed for the workload and the faults (default: random)", 0,
       (double)SEED_LIMIT},
      {"clients", FLAG_INT, &s->clients, "N",
       "number of logical clients, each with one operation outstanding (default 64; 24 if each "
       "needs its own process; 8 with --s3 or --dir)",
       1, 4096},
      {"client-processes", FLAG_INT, &s->client_processes, "N",
       "number of client processes, each with its own keys (default 2; 1 for few clients)", 1,
       CLIENT_PROCESSES_MAX},
      {"rate", FLAG_DOUBLE, &s->rate, "N", "total operations per second (default 0: unlimited; 50 with --s3)",
       0, 1e9},
      {"operations-per-set", FLAG_INT, &s->operations_per_set, "N",
       "number of operations before a working set is replaced (0: the workload's default)", 0, 1e9},
      {"request-timeout", FLAG_DURATION, &s->request_timeout_ns, "TIME",
       "time after which an operation's outcome counts as unknown (default 2s; 10s with --s3)", 1e7, 600e9},
      {"consistency", FLAG_STRING, &s->consistency_name, "LEVEL",
       "the guarantee: " CONSISTENCY_NAMES " (default: from the system, or linearizable)", 0, 0},
      {"settle", FLAG_DURATION, &s->settle_ns, "TIME",
       "idle time before the final read (default: the bound of stale, 5s for the other weaker levels)", 1e6,
       86400e9},
      {"final", FLAG_DURATION, &s->final_ns, "TIME",
       "duration of the fault-free load after the last fault is healed (default 2s)", 0, 3600e9},
      {"live-within", FLAG_DURATION, &s->live_within_ns, "TIME",
       "time for all nodes and clients to recover after the last fault is healed (default 30s)", 1e9, 3600e9},
      {"crashes", FLAG_STRING, &s->crashes_name, "MODE",
       "which node crashes fail the run: fail (all), without-fault, panic (also one after a restart), ignore (default without-fault; panic in a search; fail for the reference master)",
       0, 0},
      {"availability", FLAG_STRING, &s->availability_name, "MODE",
       "availability bounds without faults (docs/reference/verdicts-and-results.md): require, report or off (default: "
       "require for a local reference master, else report)",
       0, 0, "calm"},
      {"availability-response", FLAG_DURATION, &s->availability_response_ns, "TIME",
       "maximum response time of an operation in the fault-free period (default 1s)", 1e6, 3600e9,
       "calm-answer"},
      {"availability-transfer", FLAG_DURATION, &s->availability_transfer_ns, "TIME",
       "extra response time allowed for each planned leadership transfer (default 1s)", 0, 3600e9,
       "calm-hand-over"},
      {"availability-errors", FLAG_INT, &s->availability_errors, "N",
       "number of unknown outcomes and refusals allowed in the fault-free period (default 0)", 0, 1e15,
       "calm-errors"},
      {"vagrant-directory", FLAG_STRING, &s->vagrant_directory, "DIR",
       "Assay's vagrant folder, for --provider vagrant (default vagrant)", 0, 0},
      {"pcap", FLAG_BOOL, &s->pcap, NULL, "capture the cluster's traffic in traffic.pcap (uses TAP links)", 0,
       0},
      {"bug", FLAG_STRING, &s->bug, "NAME",
       "enable a named defect; needs a master that was built with defects", 0, 0},
      {"cache-size", FLAG_SIZE, &s->cache_size, "SIZE",
       "size of each master's row cache; 0 disables it (default: the master's own)", 0, 1e15},
      {"tls", FLAG_BOOL, &s->tls, NULL,
       "use TLS on all connections, with certificates generated for the run (docs/master/operate-the-master.md)",
       0, 0},
      {"floor", FLAG_INT, &s->floor, "N",
       "minimum number of ok operations for a pass; half must be writes (default 100)", 0, 1e15},
      {"require", FLAG_LIST, &s->required, "NAMES",
       "comma-separated situations without which the run is vacuous, as in failover, or all (docs/reference/situations.md)",
       0, 0},
      {"online", FLAG_BOOL, &s->online, NULL,
       "also check the history during the run, and report a violation immediately", 0, 0},
      {"stop-at-first", FLAG_BOOL, &s->stop_at_first, NULL,
       "like --online, but end the load at the first violation, then heal, check and report", 0, 0},
      {"time-budget", FLAG_DURATION, &s->time_budget_ns, "TIME", "time limit for the checker (default 60s)",
       1e6, 86400e9},
      {"memory-budget", FLAG_SIZE, &s->memory_budget, "SIZE",
       "memory limit for the checker (default: half of the machine's memory)", 1 << 20, 1e15},
      RUNS_FLAG(&s->store),
      {"no-compress", FLAG_BOOL, &s->no_compress, NULL,
       "keep history.jsonl uncompressed (default: compress it to history.jsonl.zst after the "
       "check)",
       0, 0},
      {"name", FLAG_STRING, &s->name, "TEST",
       "name of the test in the store (default: the system, or the workload)", 0, 0},
      {"json", FLAG_BOOL, &s->json, NULL,
       "print the result as one JSON object, and all other output to standard error", 0, 0},
  };
  static_assert(ARRAY_SIZE(flags) <= SETTINGS_FLAGS_MAX, "SETTINGS_FLAGS_MAX is too small");
  memcpy(out, flags, sizeof flags);
  return ARRAY_SIZE(flags);
}

static int parse_flags(struct settings *s, int argc, char **argv) {
  struct flag flags[SETTINGS_FLAGS_MAX + 5];
  const char *junit_path = NULL;
  size_t count = settings_flags(s, flags);
  flags[count++] = (struct flag){"seeds",
                                 FLAG_STRING,
                                 &s->seeds,
                                 "A..B",
                                 "run once per seed and print one summary; with --stop-at-first, stop after "
                                 "the first violation",
                                 0,
                                 0};
  flags[count++] = (struct flag){
      "for",
      FLAG_DURATION,
      &s->search_ns,
      "TIME",
      "search for this long: vary the faults and all settings that are not given, and group and shrink the violations (docs/reference/search.md)",
      1e9,
      30 * 86400e9};
  flags[count++] =
      (struct flag){"known",
                    FLAG_STRING,
                    &s->known,
                    "DIR",
                    "findings that do not fail the search (default: known in the system's folder)",
                    0,
                    0};
  flags[count++] = FLAG("verbose", FLAG_BOOL, &s->verbose, NULL,
                        "print the tables of a single run even if it passes", 0, 0);
  flags[count++] = JUNIT_FLAG(&junit_path);
  const struct flag_set set = {
      .program = "assay run",
      .examples = run_examples,
      .summary =
          "Starts a cluster, or uses a running S3 store or mount. Records the operations of concurrent clients\n"
          "while the nemesis injects faults, and checks whether that history is linearizable or keeps another\n"
          "guarantee. Exit codes: 0 valid, 1 invalid,\n"
          "2 unknown or vacuous, 3 the harness failed, 64 usage error.",
      .flags = flags,
      .count = count,
      .groups = run_flag_groups,
      .main_flags = run_main_flags,
  };
  int positional;
  return junit_parse_flags(&s->junit, &set, argc, argv, &positional);
}

int settings_choose_reads(const char *name, bool *any, struct error *error) {
  *any = strcmp(name, "any") == 0;
  return *any || strcmp(name, "primary") == 0
             ? 0
             : error_set(error, ERR_BAD_INPUT, "--reads must be primary or any, not '%s'", name);
}

static int find_shapes(const struct system_description *system, const char *workload,
                       const char *const *leave_out, struct shapes *shapes, struct error *error) {
  struct generator *generator;
  const char *model = system && !system->file_system ? system->model : NULL;
  const struct generator_options options = {
      .workload = workload,
      .model = model && system->models.count > 1 && system_lists_model(system, workload) ? workload : model,
      .mount_workload = system && system->has_mounts ? workload : NULL,
      .leave_out = leave_out,
      .has_uploads = system && system->has_uploads,
      .seed = 1,
      .shard_count = 1};
  const int status = generator_new(&options, &generator, error);
  if (status != 0)
    return status;
  generator_shapes(generator, shapes);
  generator_free(generator);
  return 0;
}

int settings_check_workload(const struct system_description *system, const char *workload,
                            const char *const *leave_out, struct error *error) {
  struct shapes shapes;
  return find_shapes(system, workload, leave_out, &shapes, error);
}

void settings_shapes(const struct settings *settings, struct shapes *shapes) {
  const int status = find_shapes(settings->cluster.system, settings_recorded_workload(settings),
                                 settings->leave_out.items, shapes, NULL);
  assert(status == 0);
}

bool settings_writes_data(const struct settings *settings) {
  return settings->workload && strcmp(settings->workload, WORKLOAD_DATA) == 0;
}

/* The history does not contain the operations of data clients. It stays complete because `register` uses
 * neither their paths nor any block. */
const char *settings_recorded_workload(const struct settings *settings) {
  return settings_writes_data(settings) ? "register" : settings->workload;
}

bool settings_is_on_this_machine(const struct settings *s) {
  return strcmp(s->cluster.provider_name, "ssh") != 0 && strcmp(s->cluster.provider_name, "vagrant") != 0 &&
         s->cluster.hosts.hosts.count == 0;
}

static int check_data_workload(const struct settings *s, struct error *error) {
  if (!s->cluster.system->traits.has_workers || !settings_is_on_this_machine(s))
    return error_set(error, ERR_BAD_INPUT, "--workload data needs the reference master on this machine");
  if (s->cluster.system->corrupt)
    return error_set(
        error, ERR_BAD_INPUT,
        "--workload data keeps one copy of each block, which the key 'corrupt' could destroy: remove the key");
  if (s->cluster.workers > 0)
    return error_set(error, ERR_BAD_INPUT, "--workload data starts one worker on each node: omit --workers");
  return 0;
}

/* Returns the system's name, sanitised for use as a test name. */
static const char *name_of_system(const struct system_description *system) {
  static char name[64];
  snprintf(name, sizeof name, "%s", system->name);
  for (char *at = name; *at; at++)
    if (!isalnum((unsigned char)*at) && !strchr("._-", *at))
      *at = '-';
  return store_name_valid(name) ? name : "system";
}

/* Validates the settings for a system other than the reference master. Its model determines the workload,
 * except that the fs model, transactions and mounts have several workloads. */
static int check_system(struct settings *s, struct error *error) {
  static const char *const of_masters[] = {"reads", "bug", "cache-size", "tls", NULL};
  const struct system_description *system = s->cluster.system;
  struct flag flags[SETTINGS_FLAGS_MAX];
  const size_t count = settings_flags(s, flags);
  const int status = refuse_master_flags(&s->cluster, flags, count, of_masters, s, &defaults, error);
  if (status != 0)
    return status;
  if (!s->name)
    s->name = name_of_system(system);
  if (system->file_system)
    return 0;
  if (s->given.workload && mounts_have_workloads(s))
    return mounts_select_workload(s, error);
  if (s->given.workload && system_lists_model(system, s->workload)) {
    system_use_workload(system, s->workload);
    return 0;
  }
  if (s->given.workload && system->models.count > 1)
    return error_set(error, ERR_BAD_INPUT,
                     "--workload: %s does not list the model '%.60s'; use one such as %s or %s", system->name,
                     shown(s->workload), system->models.items[0], system->models.items[1]);
  if (s->given.workload && system_has_transactions(system)) {
    system_use_workload(system, s->workload);
    return strcmp(system->model, s->workload) == 0
               ? 0
               : error_set(
                     error, ERR_BAD_INPUT,
                     "--workload: transactions have no workload '%.60s'; use list-append or rw-register",
                     shown(s->workload));
  }
  if (s->given.workload)
    return error_set(
        error, ERR_BAD_INPUT,
        "--workload applies only to the model fs, transactions, several models and the built-in client posix, and the model of %s is %s: omit "
        "the flag",
        system->name, system->model);
  s->workload = system->model;
  return 0;
}

const char *availability_mode_name(enum availability_mode mode) {
  static const char *const names[] = {
      [AVAILABILITY_OFF] = "off", [AVAILABILITY_REPORT] = "report", [AVAILABILITY_REQUIRE] = "require"};
  return names[mode];
}

/* Returns the default mode. The bounds are required only where they are known to hold: for the reference
 * master, on the local machine (whose stalls the harness can detect), with at most the default number of
 * clients and at least the default timeout. TLS is excluded, because the handshakes of all clients with a new
 * primary take seconds on a busy machine. */
static enum availability_mode default_availability(const struct settings *s) {
  return s->cluster.system->traits.recovers_promptly && settings_is_on_this_machine(s) && !s->tls &&
                 s->clients <= CLIENTS && s->request_timeout_ns >= defaults.request_timeout_ns
             ? AVAILABILITY_REQUIRE
             : AVAILABILITY_REPORT;
}

static int choose_availability(struct settings *s, struct error *error) {
  const char *name =
      s->availability_name ? s->availability_name : availability_mode_name(default_availability(s));
  for (s->availability = AVAILABILITY_OFF; s->availability <= AVAILABILITY_REQUIRE; s->availability++)
    if (strcmp(name, availability_mode_name(s->availability)) == 0)
      return 0;
  return error_set(error, ERR_BAD_INPUT, "--availability must be require, report or off, not '%s'", name);
}

static int choose_crash_policy(struct settings *s, struct error *error) {
  static const char *const names[] = {[CRASHES_WITHOUT_FAULT] = "without-fault",
                                      [CRASHES_PANIC] = "panic",
                                      [CRASHES_FAIL] = "fail",
                                      [CRASHES_IGNORE] = "ignore"};
  s->crashes = s->cluster.system->traits.exits_cleanly ? CRASHES_FAIL : CRASHES_WITHOUT_FAULT;
  if (!s->crashes_name)
    return 0;
  for (s->crashes = CRASHES_WITHOUT_FAULT; s->crashes <= CRASHES_IGNORE; s->crashes++)
    if (strcmp(s->crashes_name, names[s->crashes]) == 0)
      return 0;
  return error_set(error, ERR_BAD_INPUT, "--crashes must be fail, panic, without-fault or ignore, not '%s'",
                   s->crashes_name);
}

int64_t settings_settle_ns(const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  const int64_t given_ns = settings->settle_ns ?: system->settle_ns,
                bound_ns = settings->consistency.bound_ns;
  if (given_ns == 0 && bound_ns == 0 && consistency_allows_stale_reads(settings->consistency))
    return scaled(SETTLE_DEFAULT_NS, system);
  return given_ns > bound_ns ? given_ns : bound_ns;
}

int settings_resolve_names(struct settings *s, struct error *error) {
  int status = choose_availability(s, error) ?: choose_crash_policy(s, error) ?: settings_choose_reads(s->reads_name, &s->reads_any, error);
  for (size_t i = 0; i < s->paces.count && status == 0; i++)
    status = fault_pace_check(s->paces.items[i], error);
  return status;
}

static int choose_consistency(struct settings *s, struct error *error) {
  const struct system_description *system = s->cluster.system;
  const char *name = s->consistency_name ?: system->consistency,
             *model = system->file_system ? "fs" : system->model;
  const bool locks_files = system->has_mounts && mounts_workload(s) == MOUNT_LOCK;
  if (name && (consistency_parse("--consistency", text_of(name), &s->consistency, error) != 0 ||
               consistency_check_model(s->consistency, locks_files ? "posix" : model, error) != 0))
    return ERR_BAD_INPUT;
  for (size_t i = 0; name && rotation_has_models(s) && i < system->models.count; i++)
    if (consistency_check_model(s->consistency, system->models.items[i], error) != 0)
      return ERR_BAD_INPUT;
  if (model_traits(text_of(model))->family == TRANSACTION_FAMILY && !consistency_is_weak(s->consistency))
    s->consistency = consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_OF_TIME);
  if (s->settle_ns > 0 && s->settle_ns < s->consistency.bound_ns)
    return error_set(
        error, ERR_BAD_INPUT,
        "--settle is shorter than the bound of %s, so stale data would count as lost: omit --settle", name);
  if (locks_files) { /* No cache may weaken a lock, but the start must still wait for the caches. */
    s->settle_ns = settings_settle_ns(s);
    s->consistency = (struct consistency){0};
  }
  if ((s->online || s->stop_at_first) && s->consistency.level == CONSISTENCY_SEQUENTIAL &&
      model_named(text_of(model)) != MODEL_REGISTER)
    return error_set(
        error, ERR_BAD_INPUT,
        "at the level sequential, a later write can explain a result of the model %s: omit --online and --stop-at-first",
        model);
  return 0;
}

static int check_commands(const struct settings *s, struct error *error) {
  if (!s->inject && !s->heal)
    return 0;
  if (!s->inject || !s->heal || !*s->inject || !*s->heal)
    return error_set(
        error, ERR_BAD_INPUT,
        "--inject and --heal belong together: give both a command, such as --heal true if the fault ends by itself");
  if (!s->cluster.system->external)
    return error_set(
        error, ERR_BAD_INPUT,
        "--inject is for a system that already runs (--dir, --s3 or the key 'external'); use --nemesis for this one");
  return 0;
}

static int check_places(const struct settings *s, struct error *error) {
  if (!s->places)
    return 0;
  if (s->search_ns > 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--places does not go with --for: a search keeps its own coverage");
  json_t *rows = nemesis_read_places(s->places, error);
  const int status = rows ? 0 : ERR_BAD_INPUT;
  json_decref(rows);
  return status;
}

/* Chooses the random faults if --nemesis was not given: none with --schedule, else --inject, else those in
 * the system's description, else the standard mix. Also multiplies the default interval and duration of
 * faults by the system's time scale. */
static int choose_faults(struct settings *s, struct error *error) {
  const struct system_description *system = s->cluster.system;
  if (check_commands(s, error) != 0)
    return ERR_BAD_INPUT;
  if (s->inject && !s->nemesis && !s->schedule)
    s->nemesis = "command";
  s->nemesis_given = s->nemesis != NULL;
  s->fault_duration_given = s->fault_duration_ns != 0;
  if (!s->nemesis && !s->schedule && cluster_settings_check_faults(system, error) != 0)
    return ERR_BAD_INPUT;
  if (!s->nemesis && !s->schedule)
    s->nemesis = system->faults ? system->faults : "partition,pause,kill";
  else if (!s->nemesis)
    s->nemesis = "none";
  const int status = fault_list_check(s->nemesis, error);
  if (status != 0 || scaled(NS_PER_S, system) == NS_PER_S || (system->external && !s->inject))
    return status;
  struct tempo tempo = {0};
  mix_tempo(s->nemesis, &tempo);
  if (s->fault_interval_ns == 0)
    s->fault_interval_ns = scaled(tempo.interval_ns ? tempo.interval_ns : INTERVAL_DEFAULT_NS, system);
  if (s->fault_duration_ns == 0)
    s->fault_duration_ns = scaled(tempo.duration_ns ? tempo.duration_ns : DURATION_DEFAULT_NS, system);
  return 0;
}

static int check_seeds(struct settings *s, struct error *error) {
  if (s->known && s->search_ns == 0)
    return error_set(error, ERR_BAD_INPUT, "--known applies only to a search: add --for, as in --for 10m");
  if (s->search_ns > 0 && s->delegated)
    return error_set(error, ERR_BAD_INPUT,
                     "--for needs its runs on this machine: use --seeds with the provider vagrant");
  if (!s->seeds)
    return 0;
  if (s->seed >= 0)
    return error_set(error, ERR_BAD_INPUT, "--seeds cannot be combined with --seed");
  return seed_range_parse(s->seeds, SEED_LIMIT, &s->first_seed, &s->last_seed, error);
}

static int check(struct settings *s, struct error *error) {
  int status = s->cluster.system->ours ? 0 : check_system(s, error);
  if (status == 0 && settings_writes_data(s))
    status = check_data_workload(s, error);
  if (status == 0)
    status = rotation_check(s, error);
  if (s->clients == 0)
    s->clients = settings_usual_clients(s);
  if (status == 0)
    status = check_seeds(s, error) ?: choose_consistency(s, error) ?: choose_faults(s, error);
  if (status == 0)
    status = settings_resolve_names(s, error);
  const struct nemesis_options faults = {
      .families = s->nemesis, .paces = s->paces.items, .follow_ups = s->follow_ups, .schedule = s->schedule};
  if (status == 0)
    status = nemesis_check_roles(s->cluster.system, (size_t)s->cluster.nodes, &faults, error)
                 ?: check_places(s, error);
  if (status != 0)
    return status;
  if (s->client_processes == 0)
    s->client_processes = settings_usual_client_processes(s);
  if (s->clients < s->client_processes)
    return error_set(error, ERR_BAD_INPUT,
                     "--clients %" PRId64 " cannot be spread over --client-processes %" PRId64
                     ": use more clients, or leave out --client-processes",
                     s->clients, s->client_processes);
  s->online |= s->stop_at_first;
  if (!s->name)
    s->name = s->workload;
  if (!store_name_valid(s->name))
    return error_set(error, ERR_BAD_INPUT,
                     "--name %s: a test name may contain only letters, digits, '.', '_' and '-', "
                     "must not start with a dot, and must not be 'latest' or 'cluster'",
                     s->name);
  if (s->seed < 0)
    s->seed = (int64_t)(random_seed_from_system() & ((1 << 30) - 1));
  s->cluster_id = (int64_t)(random_seed_from_system() >> 12);
  return situations_check_required(s, error);
}

/* Sets the durations that the command line left at 0. Emulated machines need longer timeouts. */
static void choose_durations(struct settings *s, bool emulated) {
  const struct system_description *system = s->cluster.system ? s->cluster.system : system_own();
  const struct settings usual = settings_defaults(system);
  if (s->time_ns == 0)
    s->time_ns = usual.time_ns;
  if (s->request_timeout_ns == 0)
    s->request_timeout_ns = emulated ? scaled(MACHINES_REQUEST_TIMEOUT_NS, system) : usual.request_timeout_ns;
  if (s->live_within_ns == 0)
    s->live_within_ns = emulated ? scaled(MACHINES_LIVE_WITHIN_NS, system) : usual.live_within_ns;
}

static int choose_machines(struct settings *s, struct error *error) {
  const struct target *target = target_of(s);
  if (target && target_select(target, s, error) != 0)
    return ERR_BAD_INPUT;
  if (s->rate < 0)
    s->rate = 0;
  const int status = cluster_settings_nodes(&s->cluster, error);
  const bool emulated = strcmp(s->cluster.provider_name, "vagrant") == 0;
  choose_durations(s, emulated);
  if (!emulated)
    return status;
  s->delegated = !vagrant_is_control();
  return s->delegated ? 0 : status; /* only the control host knows its nodes */
}

/* Warns of each flag in `given`, the parsed command line, that has no effect on the run `s`. Earlier releases
 * accepted these flags, so they are no error. */
static void warn_of_unused_flags(const struct settings *s, struct settings *given) {
  const bool is_running = s->cluster.system->external;
  const struct {
    bool is_unused;
    const char *flags, *reason;
  } rules[] = {
      {is_running, " pcap link ", "Assay creates no network for a system that already runs"},
      {!is_running && !s->cluster.system->reports_primary, " until-failover ",
       "the description lacks `questions primary`; use --fault-duration"},
      {is_running, " old vagrant-directory crashes availability-transfer follow-up until-failover ",
       "Assay does not control the nodes of a system that already runs"},
      {is_running && (!s->inject || (strcmp(s->nemesis, "none") == 0 && !s->schedule && s->paces.count == 0)),
       " fault-interval fault-duration ", "this run has no faults; see --inject"},
      {!is_running && s->cluster.provider != PROVIDER_NETNS, " pcap link ",
       "only the provider netns creates links"},
  };
  struct flag flags[SETTINGS_FLAGS_MAX];
  for (size_t i = 0, count = settings_flags(given, flags); i < count; i++)
    for (size_t rule = 0; rule < ARRAY_SIZE(rules); rule++)
      if (rules[rule].is_unused && has_word(rules[rule].flags, text_of(flags[i].name)) &&
          !flag_is_default(&flags[i], given, &defaults))
        fprintf(stderr, "assay run: warning: --%s does not apply and is ignored: %s\n", flags[i].name,
                rules[rule].reason);
}

int settings_parse(struct settings *settings, int argc, char **argv) {
  *settings = defaults;
  settings->time_ns = settings->request_timeout_ns = settings->live_within_ns = 0;
  settings->rate = -1;
  const int code = parse_flags(settings, argc, argv);
  if (code >= 0)
    return code;
  struct error error = {0};
  struct settings given = *settings;
  settings->given = (struct given_flags){.nodes = given.cluster.nodes != 0,
                                         .time = given.time_ns != 0,
                                         .clients = given.clients != 0,
                                         .client_processes = given.client_processes != 0,
                                         .rate = given.rate >= 0,
                                         .request_timeout = given.request_timeout_ns != 0,
                                         .fault_interval = given.fault_interval_ns != 0,
                                         .workload = strcmp(given.workload, defaults.workload) != 0};
  int status = choose_machines(settings, &error);
  if (status != 0 || check(settings, &error) != 0) {
    manual_print_error("assay run", error.message);
    junit_add_error(settings->junit, error.message);
    return status != 0 && !settings->cluster.system_name && !target_of(settings) ? EXIT_HARNESS : EXIT_USAGE;
  }
  if (settings->delegated) {
    settings->cluster.nodes = given.cluster.nodes; /* The control host chooses the default. */
    return -1;
  }
  status = cluster_settings_check(&settings->cluster, &error);
  if (status == 0 && settings->pcap && settings->cluster.link == LINK_VETH &&
      !settings->cluster.system->external)
    status =
        error_set(&error, ERR_BAD_INPUT, "--pcap needs TAP links and cannot be combined with --link veth");
  if (status == 0 && settings->bug && settings->cluster.provider != PROVIDER_SSH)
    status = bugs_check_master(settings->bug, settings->cluster.master ? settings->cluster.master_path : NULL,
                               &error);
  if (status != 0) {
    manual_print_error("assay run", error.message);
    junit_add_error(settings->junit, error.message);
    return status == ERR_BAD_INPUT ||
                   (status == ERR_NOT_FOUND && (settings->cluster.master || settings->cluster.old_master))
               ? EXIT_USAGE
               : EXIT_HARNESS;
  }
  warn_of_unused_flags(settings, &given);
  warn_about_coverage(settings);
  return -1;
}

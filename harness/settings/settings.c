#include "harness/settings/settings.h"

#include <inttypes.h>
#include <stdio.h>

#include "harness/settings/mounts.h"
#include "harness/settings/target.h"
#include "nemesis/schedule/schedule.h"
#include "workloads/workloads.h"

/* Default numbers of clients and client processes. SYSTEM_CLIENTS applies to systems that need one process
 * per client. */
#define CLIENTS 64
#define SYSTEM_CLIENTS 24
#define CLIENT_PROCESSES 2

#define SETTLE_DEFAULT_NS (5 * NS_PER_S) /* For the levels that put no bound on staleness */

const struct settings settings_initial = {
    .cache_size = -1,
    .time_ns = 30 * NS_PER_S,
    .final_ns = 2 * NS_PER_S,
    .workload = "mixed",
    .reads_name = "primary",
    .seed = -1,
    .speed = 1,
    .request_timeout_ns = 2 * NS_PER_S,
    .live_within_ns = 30 * NS_PER_S,
    .availability_response_ns = NS_PER_S,
    .availability_transfer_ns = NS_PER_S,
    .cluster = {CLUSTER_SETTINGS_DEFAULTS},
    .store = "store",
    .vagrant_directory = "vagrant",
    .floor = FLOOR_DEFAULT,
    .jobs = 1,
    .time_budget_ns = 60 * NS_PER_S,
};

int64_t settings_usual_clients(const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  if (target_of(settings))
    return TARGET_CLIENTS;
  return system->traits.has_linked_client || system->clients > 1 ? CLIENTS : SYSTEM_CLIENTS;
}

int64_t settings_client_nodes(const struct settings *s) {
  return s->cluster.system->traits.clients_follow_primary || s->cluster.nodes < 1
             ? 1
             : (int64_t)system_serving_nodes(s->cluster.system, (size_t)s->cluster.nodes);
}

static int64_t clients_needed_per_process(const struct settings *s) {
  return (int64_t)workload_clients_to_cover((size_t)settings_client_nodes(s));
}

int64_t settings_usual_client_processes(const struct settings *settings) {
  return !target_of(settings) && settings->clients >= CLIENT_PROCESSES * clients_needed_per_process(settings)
             ? CLIENT_PROCESSES
             : 1;
}

bool settings_covers_all_nodes(const struct settings *settings) {
  return settings_client_nodes(settings) == 1 ||
         settings->clients / settings->client_processes >= clients_needed_per_process(settings);
}

bool settings_keys_stay_at_one_node(const struct settings *settings) {
  return settings_client_nodes(settings) > 1 && settings->clients <= settings->client_processes;
}

void settings_coverage_fix(const struct settings *settings, char *out, size_t size) {
  const int64_t needed = clients_needed_per_process(settings);
  snprintf(out, size, "use --clients %" PRId64 " or more%s", needed * settings->client_processes,
           settings->clients >= needed ? ", or leave out --client-processes" : "");
}

int64_t settings_scaled_ns(int64_t duration_ns, const struct system_description *system) {
  return (int64_t)((double)duration_ns * system->time_scale);
}

struct settings settings_defaults(const struct system_description *system) {
  struct settings usual = settings_initial;
  usual.time_ns = settings_scaled_ns(settings_initial.time_ns, system);
  usual.request_timeout_ns = settings_scaled_ns(settings_initial.request_timeout_ns, system);
  usual.live_within_ns = settings_scaled_ns(settings_initial.live_within_ns, system);
  return usual;
}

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
      COMMAND_FLAGS(&s->inject, &s->heal),
      PACE_FLAGS(&s->paces, &s->fault_interval_ns, &s->fault_duration_ns),
      SEQUEL_FLAGS(&s->follow_ups, &s->until_failover_ns),
      HOLD_ISOLATED_FLAG(&s->hold_isolated_ns),
      ROUNDS_FLAG(&s->rounds),
      PLACE_FLAGS(&s->places, &s->synced_start),
      RUN_TIME_FLAGS(&s->speed, &s->lead_ns, &s->last_stop_ns),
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
       "the guarantee: " CONSISTENCY_NAMES_OF_RUNS " (default: from the system, or linearizable)", 0, 0},
      {"settle", FLAG_DURATION, &s->settle_ns, "TIME",
       "idle time before the final read (default: the bound of stale; at other weaker levels 5s, and longer while replicas converge)",
       1e6, 86400e9},
      {"final", FLAG_DURATION, &s->final_ns, "TIME",
       "duration of the fault-free load after the last fault is healed (default 2s)", 0, 3600e9},
      {"live-within", FLAG_DURATION, &s->live_within_ns, "TIME",
       "time for all nodes and clients to recover after the last fault is healed (default: 30s, and longer while they make progress)",
       1e9, 3600e9},
      {"crashes", FLAG_STRING, &s->crashes_name, "MODE",
       "which node crashes fail the run: fail (all), panic (panics, and exits without a fault), without-fault, ignore (default panic; fail for the reference master)",
       0, 0},
      {"availability", FLAG_STRING, &s->availability_name, "MODE",
       "availability bounds without faults (docs/reference/verdicts-and-results.md): require, report or off (default: "
       "require for a local reference master, else report)",
       0, 0},
      {"availability-response", FLAG_DURATION, &s->availability_response_ns, "TIME",
       "maximum response time of an operation in the fault-free period (default 1s)", 1e6, 3600e9},
      {"availability-transfer", FLAG_DURATION, &s->availability_transfer_ns, "TIME",
       "extra response time allowed for each planned leadership transfer (default 1s)", 0, 3600e9},
      {"availability-errors", FLAG_INT, &s->availability_errors, "N",
       "number of unknown outcomes and refusals allowed in the fault-free period (default 0)", 0, 1e15},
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
       "comma-separated situations whose absence is a gap, as in failover, or all (docs/reference/situations.md)",
       0, 0},
      STRICT_FLAGS(&s->strict),
      {"online", FLAG_BOOL, &s->online, NULL,
       "also check the history during the run, and report a violation immediately", 0, 0},
      {"stop-at-first", FLAG_BOOL, &s->stop_at_first, NULL,
       "like --online, but end the load at the first violation, then heal, check and report", 0, 0},
      {"time-budget", FLAG_DURATION, &s->time_budget_ns, "TIME",
       "time limit for the checker (default 60s, plus --time for a model-command)", 1e6, 86400e9},
      {"memory-budget", FLAG_SIZE, &s->memory_budget, "SIZE",
       "memory limit for the checker (default: half of the memory, or of what ulimit and the cgroup allow)",
       1 << 20, 1e15},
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
      .requests_trims = system && system->retention.is_requested,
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
                 s->clients <= CLIENTS && s->request_timeout_ns >= settings_initial.request_timeout_ns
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
  s->crashes = s->cluster.system->traits.exits_cleanly ? CRASHES_FAIL : CRASHES_PANIC;
  if (strict_allows(&s->strict, ALLOW_PANIC))
    s->crashes = CRASHES_WITHOUT_FAULT;
  if (strict_allows(&s->strict, ALLOW_CRASH))
    s->crashes = CRASHES_IGNORE;
  if (!s->crashes_name)
    return 0;
  for (s->crashes = CRASHES_WITHOUT_FAULT; s->crashes <= CRASHES_IGNORE; s->crashes++)
    if (strcmp(s->crashes_name, names[s->crashes]) == 0)
      return 0;
  return error_set(error, ERR_BAD_INPUT, "--crashes must be fail, panic, without-fault or ignore, not '%s'",
                   s->crashes_name);
}

struct consistency settings_level_of(const struct settings *settings, const char *model) {
  const struct model_entry *traits = model_traits(text_of(model));
  const char *name = settings->consistency_name ?: settings->cluster.system->consistency;
  struct consistency level = {0};
  if (name)
    consistency_parse("consistency", text_of(name), &level, NULL);
  if (model_is_program(text_of(model)) && system_has_only_rules(settings->cluster.system))
    return (struct consistency){CONSISTENCY_RULES};
  if (family_of(traits)->has_isolation && !consistency_is_weak(level))
    return consistency_of_transactions(ISOLATION_SERIALIZABLE, ORDER_OF_TIME);
  /* A level that does not fit such a model is meant for the other listed ones. */
  if (model_own_level(traits) && (!name || consistency_check_model(level, model, NULL) != 0))
    return (struct consistency){.level = model_own_level(traits)};
  return level;
}

int settings_check_speed(const struct settings *settings, struct error *error) {
  /* The nodes would keep a bound that is too long for them, and yet pass. */
  if (settings->consistency.bound_ns > 0)
    return error_set(error, ERR_BAD_INPUT, "omit --speed, because the bound of %s is in true time",
                     consistency_name(settings->consistency).text);
  return cluster_settings_check_speed(&settings->cluster, error);
}

int64_t settings_failover_wait_ns(const struct settings *settings) {
  const int64_t wait_ms = system_scale_ns(settings->cluster.system, FAILOVER_WAIT_MAX_NS) / NS_PER_MS;
  return wait_ms / settings->speed * NS_PER_MS;
}

int64_t settings_hold_isolated_ns(const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  if (settings->hold_isolated_ns != 0)
    return settings->hold_isolated_ns;
  /* A mount acknowledges writes from its cache, and loses its locks in a long partition. */
  if (strict_allows(&settings->strict, "isolated-writes") || system->has_mounts)
    return 0;
  if (settings->until_failover_ns != 0)
    return settings->until_failover_ns;
  return settings->fault_duration_given ? 0 : settings_failover_wait_ns(settings);
}

bool settings_settles_by_default(const struct settings *settings) {
  return settings->settle_ns == 0 && settings->cluster.system->settle_ns == 0 &&
         settings->consistency.bound_ns == 0 && consistency_allows_stale_reads(settings->consistency);
}

int64_t settings_settle_ns(const struct settings *settings) {
  const struct system_description *system = settings->cluster.system;
  const int64_t given_ns = settings->settle_ns ?: system->settle_ns,
                bound_ns = settings->consistency.bound_ns;
  if (settings_settles_by_default(settings))
    return settings_scaled_ns(SETTLE_DEFAULT_NS, system);
  return given_ns > bound_ns ? given_ns : bound_ns;
}

int settings_resolve_names(struct settings *s, struct error *error) {
  int status = choose_availability(s, error) ?: choose_crash_policy(s, error) ?: settings_choose_reads(s->reads_name, &s->reads_any, error);
  for (size_t i = 0; i < s->paces.count && status == 0; i++)
    status = fault_pace_check(s->paces.items[i], error);
  return status;
}

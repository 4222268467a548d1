/* client.c: `assay client`, one client process. The workloads themselves are in workloads/. */
#include "base/base.h"
#include "base/operations/mounts.h"
#include "harness/check/model_process.h"
#include "harness/common/commands.h"
#include "harness/common/secure.h"
#include "harness/settings/bugs.h"
#include "harness/settings/settings.h"
#include "nemesis/nemesis.h"
#include "workloads/workloads.h"

struct client_settings {
  struct client_options options;
  struct flag_list addresses, leave_out;
  struct tls_files tls;
  int64_t seed, join;
  const char *bug, *certificates, *reads, *system, *clock_of;
};

static int check(struct client_settings *settings, struct error *error) {
  struct client_options *options = &settings->options;
  options->leave_out = settings->leave_out.items;
  if (settings->addresses.count == 0)
    return error_set(error, ERR_BAD_INPUT, "no nodes given: use --address HOST:PORT once for each node");
  if (options->shard >= options->shard_count)
    return error_set(error, ERR_BAD_INPUT, "--shard must be less than --shard-count");
  int status = settings_choose_reads(settings->reads, &options->reads_any, error);
  if (status == 0 && settings->system) {
    struct system_description *system = NULL;
    status = system_find(settings->system, &system, error);
    if (status == 0 && system->has_mounts && mount_workload_named(options->workload) == MOUNT_WORKLOADS)
      options->workload = mount_workloads[MOUNT_POSIX].name;
    if (status == 0)
      system_use_workload(system, options->workload);
    options->system = system && system->traits.has_linked_client ? NULL : system;
  }
  if (status == 0)
    status = settings_check_workload(options->system, options->workload, options->leave_out, error);
  if (status == 0 && settings->bug)
    status = bugs_find(settings->bug, error);
  return status;
}

static int run(void *context, struct error *error) {
  struct client_settings *settings = context;
  struct client_options *options = &settings->options;
  int status = check(settings, error);
  if (status != 0)
    return status;
  if (settings->bug)
    bugs_enable(settings->bug);
  if ((settings->join != 0 && sandbox_join((pid_t)settings->join, error) != 0) ||
      secure_open(&settings->tls, settings->certificates, &options->tls, error) != 0)
    return ERR_UNAVAILABLE;
  options->addresses = settings->addresses.items;
  options->address_count = settings->addresses.count;
  options->seed = (uint64_t)settings->seed;
  struct declaration declaration = {0};
  options->declaration = &declaration;
  const struct system_description *system = options->system ?: system_own();
  struct client_clock *clock = NULL;
  status = model_process_declare(system, &declaration, error);
  if (status == 0 && settings->clock_of)
    status = client_clock_open(settings->clock_of, system, &clock, error);
  const int exit_code = status == 0 ? client_run(options) : ERR_UNAVAILABLE;
  client_clock_close(clock);
  declaration_free(&declaration);
  tls_context_free(options->tls);
  system_free((struct system_description *)options->system);
  return exit_code;
}

int client_command(int argc, char **argv) {
  struct client_settings s = {
      .options = {.workload = "mixed", .history = "history.jsonl", .clients = 32, .shard_count = 1},
      .seed = 1,
      .reads = "primary"};
  struct client_options *options = &s.options;
  const struct flag flags[] = {
      {"address", FLAG_LIST, &s.addresses, "HOST:PORT", "client address of a node; repeat for each node", 0,
       0},
      {"workload", FLAG_STRING, &options->workload, "NAME",
       "workload: mixed, register, names, moves, blocks or batches (default mixed)", 0, 0},
      LEAVE_OUT_FLAG(&s.leave_out),
      {"system", FLAG_STRING, &s.system, "NAME",
       "system to test instead of the reference master: a name or a folder", 0, 0},
      {"reads", FLAG_STRING, &s.reads, "WHERE", "node to read from: primary or any (default primary)", 0, 0},
      {"history", FLAG_STRING, &options->history, "FILE",
       "file in which the history is recorded (default history.jsonl)", 0, 0},
      {"seed", FLAG_INT, &s.seed, "N", "seed for the workload (default 1)", 0, 9e15},
      {"clients", FLAG_INT, &options->clients, "N", "number of logical clients (default 32)", 1, 4096},
      {"shard", FLAG_INT, &options->shard, "N", "index of this client process in the run, from 0", 0, 1023},
      {"shard-count", FLAG_INT, &options->shard_count, "N",
       "number of client processes in the run (default 1)", 1, 1024},
      {"rate", FLAG_DOUBLE, &options->rate, "N", "operations per second (default 0: unlimited)", 0, 1e9},
      {"time", FLAG_DURATION, &options->time_ns, "TIME", "stop after this time (default: unlimited)", 1e6,
       86400e9},
      {"operations", FLAG_INT, &options->operations, "N",
       "stop after this many operations (default: unlimited)", 0, 1e15},
      {"operations-per-set", FLAG_INT, &options->operations_per_set, "N",
       "number of operations before a working set is replaced (0: the workload's default)", 0, 1e9},
      {"reread-after", FLAG_DURATION, &options->reread_ns, "TIME",
       "repeat some reads after this time (default: never)", 0, 86400e9},
      {"long-lived-keys", FLAG_BOOL, &options->has_long_lived_keys, NULL,
       "keep some keys in use for 30s, for replicas that lag", 0, 0},
      {"request-timeout", FLAG_DURATION, &options->request_timeout_ns, "TIME",
       "time after which an operation's outcome counts as unknown (default 2s)", 1e7, 600e9},
      {"live-within", FLAG_DURATION, &options->live_within_ns, "TIME",
       "restart a client that exits several times within this time (default: at least every 2s)", 0, 86400e9},
      {"clock-of", FLAG_STRING, &s.clock_of, "RUN",
       "give the client programs the fast time of the cluster in this directory", 0, 0},
      TLS_FLAGS(&s.tls),
      {"tls", FLAG_STRING, &s.certificates, "DIR", "use the TLS certificates that a run generated in DIR", 0,
       0},
      {"join", FLAG_INT, &s.join, "PID", "first enter the sandbox of this process (see assay cluster status)",
       0, 1 << 22},
#ifdef ASSAY_BUGS
      {"bug", FLAG_STRING, &s.bug, "NAME", "enable this defect in the client library", 0, 0},
#endif
  };
  return command_run(
      &(struct command_frame){
          .program = "assay client",
          .summary =
              "Applies load to a cluster and records a history. Prints events as JSON lines. Exits when it reaches\n"
              "--time or --operations, on SIGTERM, or at the end of standard input.",
          FLAGS(flags),
          .run = run,
          .context = &s},
      argc, argv);
}

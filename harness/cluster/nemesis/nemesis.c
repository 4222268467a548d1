/* nemesis.c: `assay nemesis`, the process that owns a cluster (cluster/owner.h) and injects faults into it.
 *
 * It reads commands from standard input and prints events as JSON lines on standard output, so both the
 * runner and a user at a terminal can drive it:
 *
 *   start          start injecting faults (without --wait, this happens once the cluster is ready)
 *   finish         end the faults once those of --ask have taken effect, then print {"event":"finished"}
 *   traffic        with --count-traffic, print {"event":"traffic"}
 *   stop           heal all faults, then print {"event":"healed"}
 *   operations N   report N successful client operations, for faults that trigger on that count
 *   write N TIME   report that node N has acknowledged a write that was invoked at this monotonic time
 *   compare        compare the state of all replicas, then print {"event":"replicas"}; with a
 *                  described system, a further one gives them more time
 *   hold           leave the faults and the nodes as they are
 *   hurry          give the nodes little time to stop at the end, unless --last-stop is given
 *   processes      print {"event":"processes"}
 *   stacks REASON  save the stacks of the nodes at the end
 *   end            heal, stop the masters and exit; SIGTERM and end of input do the same */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "harness/cluster/owner.h"
#include "harness/common/commands.h"

struct nemesis_settings {
  const char *inject, *heal;
  struct cluster_settings cluster;
  struct nemesis_options nemesis;
  int64_t seed, cluster_id, speed, lead_ns, last_stop_ns;
  struct flag_list paces;
  const char *directory, *pcap, *tls, *required, *workload;
  bool wait, node_workers, counts_traffic;
};

/* State of the nemesis process. */
struct host {
  const struct nemesis_settings *settings;
  uv_loop_t loop;
  struct owner *owner;
  union {
    uv_handle_t handle;
    uv_stream_t stream;
    uv_pipe_t pipe;
    uv_tty_t tty;
  } input;
  bool input_used;
  uv_signal_t terminate, interrupt;
  char received[4096];
  struct bytes words;
  int exit_code;
};

static void on_event(void *context, const char *text) {
  (void)context;
  printf("%s\n", text);
  fflush(stdout);
}

static void on_ended(void *context, bool failed) {
  struct host *host = context;
  host->exit_code = failed ? EXIT_HARNESS : 0;
  uv_close((uv_handle_t *)&host->terminate, NULL);
  uv_close((uv_handle_t *)&host->interrupt, NULL);
  if (host->input_used && !uv_is_closing(&host->input.handle))
    uv_close(&host->input.handle, NULL);
}

/* -- Commands on standard input -------------------------------------------------------------------------- */

static void note_write(struct host *host, const char *arguments) {
  char *rest;
  const uint64_t number = strtoull(arguments, &rest, 10);
  owner_note_write(host->owner, number, strtoll(rest, NULL, 10));
}

static void execute_command(struct host *host, const char *word) {
  if (strcmp(word, "start") == 0)
    owner_start_faults(host->owner);
  else if (strcmp(word, "finish") == 0)
    owner_finish_faults(host->owner);
  else if (strcmp(word, "traffic") == 0)
    owner_report_traffic(host->owner);
  else if (strcmp(word, "stop") == 0)
    owner_heal(host->owner);
  else if (strncmp(word, "operations ", 11) == 0)
    owner_note_operations(host->owner, strtoull(word + 11, NULL, 10));
  else if (strncmp(word, "write ", 6) == 0)
    note_write(host, word + 6);
  else if (strcmp(word, "compare") == 0)
    owner_compare(host->owner);
  else if (strcmp(word, "hold") == 0)
    owner_hold(host->owner);
  else if (strcmp(word, "hurry") == 0)
    owner_hurry(host->owner);
  else if (strcmp(word, "processes") == 0)
    owner_report_processes(host->owner);
  else if (strncmp(word, "stacks ", 7) == 0)
    owner_want_stacks(host->owner, word + 7);
  else if (strcmp(word, "end") == 0)
    owner_end(host->owner);
  else if (word[0] != '\0')
    log_warn("unknown command '%s': expected start, stop, operations N, compare or end", word);
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer) {
  struct host *host = handle->data;
  (void)suggested;
  *buffer = uv_buf_init(host->received, sizeof host->received);
}

static void on_input(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer) {
  struct host *host = stream->data;
  if (size < 0) {
    uv_close((uv_handle_t *)stream, NULL);
    owner_end(host->owner);
    return;
  }
  for (ssize_t i = 0; i < size; i++) {
    if (buffer->base[i] != '\n') {
      if (host->words.size < sizeof host->received)
        bytes_append_u8(&host->words, (uint8_t)buffer->base[i]);
      continue;
    }
    bytes_append_u8(&host->words, 0);
    execute_command(host, (const char *)host->words.data);
    bytes_clear(&host->words);
  }
}

static void on_signal(uv_signal_t *handle, int number) {
  (void)number;
  owner_end(((struct host *)handle->data)->owner);
}

static void listen_to_input(struct host *host) {
  const uv_handle_type type = uv_guess_handle(STDIN_FILENO);
  int status = -1;
  if (type == UV_TTY)
    status = uv_tty_init(&host->loop, &host->input.tty, STDIN_FILENO, 0);
  else if (type == UV_NAMED_PIPE) {
    uv_pipe_init(&host->loop, &host->input.pipe, 0);
    status = uv_pipe_open(&host->input.pipe, STDIN_FILENO);
  }
  if (type != UV_TTY && type != UV_NAMED_PIPE)
    return;
  host->input_used = true;
  host->input.handle.data = host;
  if (status == 0)
    uv_read_start(&host->input.stream, on_allocate, on_input);
}

/* -- Startup --------------------------------------------------------------------------------------------- */

static int host_run(void *context) {
  const struct nemesis_settings *settings = context;
  time_watch_stalls();
  struct host host = {.settings = settings};
  struct nemesis_options nemesis = settings->nemesis;
  nemesis.report_unavailable = settings->required != NULL;
  const struct owner_options options = {.cluster = &settings->cluster,
                                        .directory = settings->directory,
                                        .certificates = settings->tls,
                                        .pcap = settings->pcap,
                                        .inject = settings->inject,
                                        .heal = settings->heal,
                                        .cluster_id = settings->cluster_id ? (uint64_t)settings->cluster_id
                                                                           : random_seed_from_system() >> 12,
                                        .speed = settings->speed,
                                        .lead_ns = settings->lead_ns,
                                        .last_stop_ns = settings->last_stop_ns,
                                        .nemesis = nemesis,
                                        .required = settings->required,
                                        .waits = settings->wait,
                                        .poison = true,
                                        .counts_traffic = settings->counts_traffic,
                                        .node_workers = settings->node_workers,
                                        .event = on_event,
                                        .ended = on_ended,
                                        .context = &host};
  struct error error = {0};
  signal(SIGPIPE, SIG_IGN);
  uv_loop_init(&host.loop);
  const int status = owner_start(&host.loop, &options, &host.owner, &error);
  if (status != 0) /* an event has reported the reason */
    return status == OWNER_REFUSED ? EXIT_UNKNOWN : EXIT_HARNESS;
  uv_signal_init(&host.loop, &host.terminate);
  uv_signal_init(&host.loop, &host.interrupt);
  host.terminate.data = host.interrupt.data = &host;
  uv_signal_start(&host.terminate, on_signal, SIGTERM);
  uv_signal_start(&host.interrupt, on_signal, SIGINT);
  listen_to_input(&host);
  uv_run(&host.loop, UV_RUN_DEFAULT);
  uv_loop_close(&host.loop);
  bytes_free(&host.words);
  system_free((struct system_description *)settings->cluster.system);
  return host.exit_code;
}

static int check(struct nemesis_settings *settings, struct error *error) {
  const uv_handle_type input = uv_guess_handle(STDIN_FILENO);
  if (settings->wait && input != UV_TTY && input != UV_NAMED_PIPE)
    return error_set(error, ERR_BAD_INPUT,
                     "--wait needs a terminal or a pipe on standard input, from which it reads the 'start' "
                     "command");
  int status = cluster_settings_system(&settings->cluster, error)
                   ?: fault_list_check(settings->nemesis.families, error);
  if (status == 0 && settings->required)
    status = fault_list_check(settings->required, error);
  if (status == 0 && settings->nemesis.asked)
    status = fault_list_check(settings->nemesis.asked, error);
  for (size_t i = 0; i < settings->paces.count && status == 0; i++)
    status = fault_pace_check(settings->paces.items[i], error);
  if (status == 0)
    status = cluster_settings_check(&settings->cluster, error);
  if (status == 0 && settings->speed > 1)
    status = cluster_settings_check_speed(&settings->cluster, error);
  if (status == 0)
    system_use_workload(settings->cluster.system, settings->workload);
  /* The schedule is not checked here: the owner reports an unreadable one as an event. */
  const struct nemesis_options random_faults = {.families = settings->nemesis.families,
                                                .paces = settings->nemesis.paces,
                                                .follow_ups = settings->nemesis.follow_ups,
                                                .rounds = settings->nemesis.rounds};
  const struct cluster_settings *cluster = &settings->cluster;
  return status == 0 ? nemesis_check_roles(cluster->system, (size_t)cluster->nodes, &random_faults, error)
                     : status;
}

static int run(void *context, struct error *error) {
  struct nemesis_settings *settings = context;
  log_open("nemesis", LOG_LEVEL_INFO);
  settings->nemesis.paces = settings->paces.items;
  settings->nemesis.seed = (uint64_t)settings->seed;
  const int status = check(settings, error);
  if (status != 0)
    return status;
  if (settings->cluster.provider_reason[0] != '\0')
    log_warn("using provider host, which has no partitions: %s", settings->cluster.provider_reason);
  if (settings->cluster.inside || settings->cluster.provider != PROVIDER_NETNS)
    return host_run(settings);
  int exit_code = EXIT_HARNESS;
  const int started = sandbox_run(host_run, settings, NULL, &exit_code, error);
  return started != 0 ? started : exit_code;
}

int nemesis_command(int argc, char **argv) {
  if (argc > 1 && argv[1][0] != '-')
    return nemesis_by_hand_command(argc, argv);
  if (argc == 2 && flag_is_help(argv[1])) { /* print the help of both forms of the command */
    nemesis_by_hand_command(argc, argv);
    putchar('\n');
  }
  struct nemesis_settings s = {
      .cluster = {CLUSTER_SETTINGS_DEFAULTS},
      .nemesis = {.families = "partition,pause,kill", .history = "nemesis.jsonl", .load_ns = 30 * NS_PER_S},
      .seed = 1,
      .directory = "."};
  const struct flag flags[] = {
      CLUSTER_FLAGS(&s.cluster),
      PACE_FLAGS(&s.paces, &s.nemesis.interval_ns, &s.nemesis.duration_ns),
      COMMAND_FLAGS(&s.inject, &s.heal),
      SEQUEL_FLAGS(&s.nemesis.follow_ups, &s.nemesis.until_failover_ns),
      ROUNDS_FLAG(&s.nemesis.rounds),
      HOLD_ISOLATED_FLAG(&s.nemesis.hold_isolated_ns),
      PLACE_FLAGS(&s.nemesis.places, &s.nemesis.synced_start),
      RUN_TIME_FLAGS(&s.speed, &s.lead_ns, &s.last_stop_ns),
      {"await-failover", FLAG_DURATION, &s.nemesis.failover_wait_ns, "TIME",
       "lengthen faults on the primary up to this time while they cause no failover (default: never)", 0,
       86400e9},
      {"upgrade-time", FLAG_DURATION, &s.nemesis.load_ns, "TIME",
       "spread the steps of the fault upgrade over this time (default 30s)", 1e6, 9e18},
      {"nemesis", FLAG_STRING, &s.nemesis.families, "FAULTS",
       "comma-separated families, faults and mixes, or swarm or none (default "
       "partition,pause,kill)",
       0, 0},
      {"schedule", FLAG_STRING, &s.nemesis.schedule, "FILE",
       "also inject the scripted faults in this schedule file", 0, 0},
      {"require", FLAG_STRING, &s.required, "FAULTS",
       "exit with 2 before starting if one of these faults, or one in --fault-every or the "
       "schedule, is unavailable",
       0, 0},
      {"ask", FLAG_STRING, &s.nemesis.asked, "FAULTS",
       "after the command 'finish', go on until each of these has taken effect", 0, 0},
      {"count-traffic", FLAG_BOOL, &s.counts_traffic, NULL,
       "report the bytes that each node receives from the others", 0, 0},
      {"history", FLAG_STRING, &s.nemesis.history, "FILE",
       "file in which the faults are recorded (default nemesis.jsonl)", 0, 0},
      {"workload", FLAG_STRING, &s.workload, "NAME", "the workload whose model that file gets", 0, 0},
      {"seed", FLAG_INT, &s.seed, "N", "seed for the random faults (default 1)", 0, 9e15},
      {"cluster-id", FLAG_INT, &s.cluster_id, "N", "cluster id of the masters (default: random)", 1, 9e15},
      {"pcap", FLAG_STRING, &s.pcap, "FILE", "capture the cluster's traffic in FILE (uses TAP links)", 0, 0},
      {"tls", FLAG_STRING, &s.tls, "DIR", "use TLS on all connections, with the certificates in DIR", 0, 0},
      {"directory", FLAG_STRING, &s.directory, "DIR",
       "directory in which nodes/<name>/ is created (default .)", 0, 0},
      {"node-workers", FLAG_BOOL, &s.node_workers, NULL,
       "run a worker on each node, under the faults of that node", 0, 0},
      {"wait", FLAG_BOOL, &s.wait, NULL, "inject no faults until 'start' is read from standard input", 0, 0},
      {"inside", FLAG_BOOL, &s.cluster.inside, NULL,
       "do not create a sandbox, because this process is already in one", 0, 0},
  };
  return command_run(
      &(struct command_frame){
          .program = "assay nemesis",
          .summary =
              "Starts a cluster and injects faults into it. Prints events as JSON lines, and reads the commands\n"
              "start, stop, compare and end from standard input. The subcommands list, start, heal and status\n"
              "act on the cluster of assay cluster up instead.",
          FLAGS(flags),
          .run = run,
          .context = &s},
      argc, argv);
}

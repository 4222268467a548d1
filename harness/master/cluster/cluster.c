/* cluster.c: `assay cluster`, which starts a cluster for experiments that keeps running after the command
 * returns.
 *
 *   up ──fork──▶ supervisor (holds the lock) ──sandbox──▶ daemon ──▶ masters
 *    ◀── one line on a pipe: "up" or an error ────────────┘ */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <unistd.h>
#include <uv.h>

#include "harness/cluster/owner.h"
#include "harness/cluster/state.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/secure.h"
#include "harness/common/stops.h"
#include "harness/master/cluster/status.h"
#include "harness/store/store.h"

#define UP_TIMEOUT_MS 60000
#define DOWN_TIMEOUT_MS 30000
/* Time for which the certificates stay valid, in addition to the one day that secure_make() always allows. */
#define UP_VALID_NS (30 * 24 * 3600 * NS_PER_S)

struct up_settings {
  struct cluster_settings cluster;
  struct flag_list mount_roots;
  const char *store, *faults;
  bool fresh, keep, json, tls;
  char *directory;         /* absolute path of STORE/cluster */
  char certificates[4096]; /* absolute path of STORE/cluster/tls; "" without TLS */
};

/* Memory that the processes inside and outside the sandbox share. */
struct sandbox_shared {
  volatile pid_t supervisor, sandbox;
};

struct cluster_daemon {
  const struct up_settings *settings;
  struct sandbox_shared *shared;
  struct cluster_state state; /* saved once the cluster is up */
  int report;                 /* pipe to the waiting `up` command; -1 after the result is sent */
  uv_loop_t loop;
  struct owner *owner;
  uv_signal_t terminate;
  uv_timer_t startup_timer;
  uv_poll_t waiter; /* watches `report` to detect that the command has exited */
  bool watches_waiter;
  int exit_code;
};

/* -- The daemon: runs in the sandbox with the masters ---------------------------------------------------- */

static void close_report(struct cluster_daemon *self) {
  if (self->report < 0)
    return;
  if (self->watches_waiter)
    uv_close((uv_handle_t *)&self->waiter, NULL);
  close(self->report);
  self->report = -1;
}

/* Sends the result to the waiting command, unless one was sent already. Returns false if the command has
 * exited. */
static bool send_result(struct cluster_daemon *self, const char *text) {
  if (self->report < 0)
    return true;
  const bool sent = write(self->report, text, strlen(text) + 1) >= 0;
  close_report(self);
  return sent;
}

static void on_ended(void *context, bool failed) {
  struct cluster_daemon *self = context;
  if (failed)
    self->exit_code = EXIT_HARNESS;
  uv_close((uv_handle_t *)&self->terminate, NULL);
  uv_close((uv_handle_t *)&self->startup_timer, NULL);
  close_report(self);
}

static void on_signal(uv_signal_t *handle, int number) {
  (void)number;
  struct cluster_daemon *self = handle->data;
  send_result(self, "it was stopped during startup");
  owner_end(self->owner);
}

/* Stops the cluster if the `up` command exits during startup, because the user would not know that it is
 * running. */
static void on_waiter_gone(struct cluster_daemon *self) {
  log_info("assay cluster up exited during startup; stopping the cluster");
  close_report(self);
  owner_end(self->owner);
}

/* The daemon only writes to the pipe, so any event on it means that the reader has exited. */
static void on_waiter(uv_poll_t *handle, int status, int events) {
  (void)status;
  (void)events;
  on_waiter_gone(handle->data);
}

/* Logs a failure. During startup, also reports it to the waiting command and stops the cluster. */
static void on_lost(struct cluster_daemon *self, const char *text) {
  log_error("%s", text);
  if (self->report < 0)
    return;
  send_result(self, text);
  self->exit_code = EXIT_HARNESS;
  owner_end(self->owner);
}

static void on_startup_timeout(uv_timer_t *timer) {
  on_lost(timer->data, "the masters did not elect a primary within 60 s; see their logs");
}

static void on_ready(struct cluster_daemon *self) {
  struct error error = {0};
  self->state.supervisor = self->shared->supervisor;
  self->state.sandbox = self->shared->sandbox;
  uv_timer_stop(&self->startup_timer);
  if (cluster_state_save(self->settings->store, &self->state, &error) != 0)
    on_lost(self, error.message);
  else if (!send_result(self, "up"))
    on_waiter_gone(self);
}

static void on_event(void *context, const char *text) {
  struct cluster_daemon *self = context;
  json_t *event = json_loads(text, 0, NULL);
  const char *kind = document_string(event, "event", "");
  log_info("%s", text);
  char *loss = owner_loss(self->settings->directory, event, system_own());
  if (loss)
    on_lost(self, loss);
  else if (strcmp(kind, "cluster") == 0)
    cluster_state_take_nodes(&self->state, json_object_get(event, "nodes"));
  else if (strcmp(kind, "ready") == 0 && self->report >= 0)
    on_ready(self);
  free(loss);
  json_decref(event);
}

static int keep(void *context) {
  struct cluster_daemon *self = context;
  const struct up_settings *settings = self->settings;
  char *history = path_join(settings->directory, "nemesis.jsonl");
  const struct owner_options options = {.cluster = &settings->cluster,
                                        .directory = settings->directory,
                                        .certificates = settings->tls ? settings->certificates : NULL,
                                        .cluster_id = self->state.cluster_id,
                                        .mount_roots = &settings->mount_roots,
                                        .keep = true,
                                        .nemesis = {.families = "none", .seed = 1, .history = history},
                                        .faults = settings->faults,
                                        .event = on_event,
                                        .ended = on_ended,
                                        .context = self};
  struct error error = {0};
  signal(SIGPIPE, SIG_IGN);
  uv_loop_init(&self->loop);
  if (owner_start(&self->loop, &options, &self->owner, &error) != 0) {
    send_result(self, error.message);
    return EXIT_HARNESS;
  }
  uv_signal_init(&self->loop, &self->terminate);
  uv_timer_init(&self->loop, &self->startup_timer);
  self->terminate.data = self->startup_timer.data = self;
  uv_signal_start(&self->terminate, on_signal, SIGTERM);
  uv_timer_start(&self->startup_timer, on_startup_timeout, UP_TIMEOUT_MS, 0);
  self->waiter.data = self;
  self->watches_waiter = uv_poll_init(&self->loop, &self->waiter, self->report) == 0;
  if (self->watches_waiter)
    uv_poll_start(&self->waiter, UV_DISCONNECT, on_waiter);
  uv_run(&self->loop, UV_RUN_DEFAULT);
  uv_loop_close(&self->loop);
  free(history);
  return self->exit_code;
}

/* -- The supervisor: runs outside the sandbox, detached from the terminal -------------------------------- */

static void on_sandbox(void *context, pid_t pid) {
  struct cluster_daemon *self = context;
  self->shared->sandbox = pid;
}

static void detach(const struct up_settings *settings) {
  char *path = path_join(settings->directory, "log");
  setsid();
  const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
  const int log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (null >= 0)
    dup2(null, STDIN_FILENO);
  if (log >= 0) {
    dup2(log, STDOUT_FILENO);
    dup2(log, STDERR_FILENO);
  }
  free(path);
}

static int supervise(const struct up_settings *settings, uint64_t cluster_id, struct sandbox_shared *shared,
                     int report) {
  struct cluster_daemon self = {.settings = settings,
                                .shared = shared,
                                .state = {.provider = settings->cluster.provider,
                                          .cluster_id = cluster_id,
                                          .workers = (size_t)settings->cluster.workers},
                                .report = report};
  memcpy(self.state.certificates, settings->certificates, sizeof self.state.certificates);
  struct error error = {0};
  detach(settings);
  log_open("cluster", LOG_LEVEL_INFO);
  shared->supervisor = getpid();
  int exit_code = 0;
  if (settings->cluster.provider != PROVIDER_NETNS)
    exit_code = keep(&self);
  else if (sandbox_run(keep, &self, on_sandbox, &exit_code, &error) != 0) {
    log_error("%s", error.message);
    send_result(&self, error.message);
    exit_code = EXIT_HARNESS;
  }
  cluster_state_remove(settings->store);
  return exit_code;
}

/* ---- up ---- */

/* Resolves each --mount-root to an absolute path and adds it to the masters' flags. Workers get the paths
 * later. */
static int add_mount_roots(struct up_settings *settings, struct error *error) {
  for (size_t i = 0; i < settings->mount_roots.count; i++) {
    char *root = realpath(settings->mount_roots.items[i], NULL), *flag = NULL;
    if (!root)
      return error_set_errno(error, ERR_BAD_INPUT, "--mount-root %s", settings->mount_roots.items[i]);
    settings->mount_roots.items[i] = root;
    struct flag_list *flags = &settings->cluster.master_flags;
    if (flags->count == FLAG_LIST_MAX || asprintf(&flag, "--mount-root=%s", root) < 0)
      return error_set(error, ERR_BAD_INPUT, "too many flags for the masters");
    flags->items[flags->count++] = flag; /* never freed; needed until the process exits */
  }
  return 0;
}

/* Reuses the data of an earlier `up`, or prepares a new cluster if there is none or --fresh is given. Fails
 * if the existing data has another node count. data.json records the node count and the cluster id. */
static int prepare_data(const struct up_settings *settings, uint64_t *cluster_id, struct error *error) {
  char *nodes = path_join(settings->directory, "nodes");
  int status = 0;
  if (settings->fresh)
    status = directory_remove(nodes, error);
  /* Without data.json, the nodes' data is discarded below. A damaged or newer one must not cause that. */
  const bool has_data =
      !settings->fresh && file_exists(nodes) && directory_holds(settings->directory, "data.json");
  json_t *data = has_data ? document_read_in(settings->directory, "data.json", error) : NULL;
  if (has_data && !data)
    status = ERR_BAD_INPUT;
  if (data && document_integer(data, "nodes", 0) != settings->cluster.nodes)
    status =
        error_set(error, ERR_BAD_INPUT, "%s holds the data of %s: use --nodes %lld, or --fresh to discard it",
                  nodes, quantity_of(document_integer(data, "nodes", 0), "node").text,
                  (long long)document_integer(data, "nodes", 0));
  if (data)
    *cluster_id = (uint64_t)document_integer(data, "cluster_id", 1);
  else if (status == 0) {
    *cluster_id = random_seed_from_system() >> 12;
    status = directory_remove(nodes, error);
    json_t *fresh = json_pack("{s:I, s:I}", "nodes", (json_int_t)settings->cluster.nodes, "cluster_id",
                              (json_int_t)*cluster_id);
    if (status == 0)
      status = document_write_in(settings->directory, "data.json", fresh, error);
    json_decref(fresh);
  }
  json_decref(data);
  free(nodes);
  return status;
}

/* Generates new certificates on every start, because the old ones may have expired. */
static int prepare_certificates(struct up_settings *settings, struct error *error) {
  char *directory = path_join(settings->directory, "tls");
  int status = directory_remove(directory, error);
  if (status == 0 && settings->tls) {
    snprintf(settings->certificates, sizeof settings->certificates, "%s", directory);
    status = secure_make(directory, UP_VALID_NS, error);
  }
  free(directory);
  return status;
}

/* Waits for the process with the pidfd `process` to exit. Returns false on timeout. */
static bool await_end(int process, int timeout_ms) {
  struct pollfd waiting = {.fd = process, .events = POLLIN};
  return poll(&waiting, 1, timeout_ms) == 1;
}

/* Stops a process with SIGTERM, then with SIGKILL if it does not exit in time. */
static int end_process(int process, pid_t pid, struct error *error) {
  if (pidfd_send_signal(process, SIGTERM, NULL, 0) != 0 && errno != ESRCH)
    return error_set_errno(error, ERR_IO,
                           "cannot stop process %d; run this command as the user who started it", (int)pid);
  if (!await_end(process, DOWN_TIMEOUT_MS)) {
    pidfd_send_signal(process, SIGKILL, NULL, 0);
    if (!await_end(process, DOWN_TIMEOUT_MS))
      return error_set(error, ERR_TIMEOUT, "process %d does not exit", (int)pid);
  }
  return 0;
}

/* Reads the supervisor's NUL-terminated result: "up" or an error message. `out` is empty if the supervisor
 * died without sending one. */
static void read_report(int report, char *out, size_t size) {
  size_t used = 0;
  ssize_t got;
  memset(out, 0, size);
  while (used + 1 < size && (got = read(report, out + used, size - used - 1)) > 0) {
    used += (size_t)got;
    if (out[used - 1] == '\0')
      return;
  }
}

/* Waits for the supervisor's result. If the cluster did not come up, including after a stop signal, stops the
 * supervisor so that nothing is left running. */
static void await_report(pid_t supervisor, int report, char *out, size_t size) {
  struct error error = {0};
  const int process = pidfd_open(supervisor, 0);
  stops_catch();
  const bool stopped = stops_wait_for(report, INT64_MAX / 2) == WAIT_STOPPED;
  if (stopped && process >= 0)
    pidfd_send_signal(process, SIGTERM, NULL, 0);
  read_report(report, out, size);
  if (strcmp(out, "up") != 0 && process >= 0 && end_process(process, supervisor, &error) != 0)
    log_error("%s", error.message);
  if (process >= 0)
    close(process);
  stops_release();
}

static int start(struct up_settings *settings, struct error *error) {
  const int lock = cluster_state_lock(settings->store, error);
  if (lock < 0)
    return lock;
  char *relative = path_join(settings->store, "cluster");
  settings->directory = realpath(relative, NULL);
  free(relative);
  uint64_t cluster_id = 0;
  int report[2], status = prepare_data(settings, &cluster_id, error);
  if (status == 0)
    status = prepare_certificates(settings, error);
  struct sandbox_shared *shared =
      mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (status == 0 && (shared == MAP_FAILED || pipe2(report, O_CLOEXEC) != 0))
    status = error_set_errno(error, ERR_IO, "cannot prepare a supervisor");
  if (status != 0) {
    close(lock);
    return status;
  }
  fflush(NULL);
  const pid_t pid = fork();
  if (pid == 0) {
    close(report[0]);
    cluster_state_own(lock);
    _exit(supervise(settings, cluster_id, shared, report[1]));
  }
  close(report[1]);
  close(lock);
  char result[1000] = "";
  if (pid > 0)
    await_report(pid, report[0], result, sizeof result);
  close(report[0]);
  if (strcmp(result, "up") == 0)
    return 0;
  return error_set(error, ERR_UNAVAILABLE, "the cluster did not start: %s (log: %s/log)",
                   result[0] ? result : "its supervisor exited", settings->directory);
}

static int up(void *context, struct error *error) {
  struct up_settings *settings = context;
  struct cluster_state state;
  int status =
      cluster_settings_system(&settings->cluster, error) ?: fault_list_check(settings->faults, error);
  if (status == 0)
    status = add_mount_roots(settings, error);
  if (status == 0 && settings->keep && settings->fresh)
    status = error_set(error, ERR_BAD_INPUT, "--keep cannot be combined with --fresh");
  if (status == 0)
    status = cluster_settings_check(&settings->cluster, error);
  if (status == 0)
    status = start(settings, error);
  free(settings->directory);
  if (status == 0)
    status = cluster_state_load(settings->store, &state, error);
  if (status != 0)
    return status;
  if (settings->cluster.provider_reason[0] != '\0')
    fprintf(stderr, "nodes run as plain processes on loopback because: %s\n",
            shown(settings->cluster.provider_reason));
  cluster_state_print(&state, settings->json);
  return 0;
}

static int up_command(int argc, char **argv) {
  struct up_settings s = {.cluster = {CLUSTER_SETTINGS_DEFAULTS}, .store = "store", .faults = "all"};
  const struct flag flags[] = {
      CLUSTER_FLAGS(&s.cluster),
      {"mount-root", FLAG_LIST, &s.mount_roots, "DIR",
       "allow assay admin mount to mount DIR and its subdirectories; may be repeated (default: "
       "none)",
       0, 0},
      {"faults", FLAG_STRING, &s.faults, "FAULTS",
       "faults that assay nemesis start may inject; some of them need slower disks and links "
       "(default all)",
       0, 0},
      {"tls", FLAG_BOOL, &s.tls, NULL,
       "use TLS on all connections; assay fs and assay admin find the certificates, valid for a "
       "month, in DIR/cluster/tls",
       0, 0},
      {"keep", FLAG_BOOL, &s.keep, NULL, "reuse the data of the previous cluster (default)", 0, 0},
      {"fresh", FLAG_BOOL, &s.fresh, NULL, "discard the data of the previous cluster", 0, 0},
      {"store", FLAG_STRING, &s.store, "DIR",
       "keep the cluster's data and state in DIR/cluster (default store)", 0, 0},
      JSON_FLAG(&s.json),
  };
  return command_run(
      &(struct command_frame){.program = "assay cluster up",
                              .summary = "Starts a cluster in the background. It runs until assay cluster "
                                         "down.",
                              FLAGS(flags),
                              .run = up,
                              .context = &s},
      argc, argv);
}

/* ---- down ---- */

static int stop_supervisor(const struct cluster_state *state, struct error *error) {
  const int process = pidfd_open(state->supervisor, 0);
  if (process < 0)
    return error_set_errno(error, ERR_IO, "cannot open process %d", (int)state->supervisor);
  const int status = end_process(process, state->supervisor, error);
  close(process);
  return status;
}

struct down_settings {
  const char *store;
  bool json;
};

static int down(void *context, struct error *error) {
  const struct down_settings *settings = context;
  struct cluster_state state;
  int status = cluster_state_load(settings->store, &state, error);
  const bool early = status == ERR_UNAVAILABLE && state.supervisor > 0;
  if (status == 0 || early)
    status = stop_supervisor(&state, error);
  if (status != 0)
    return status;
  cluster_state_remove(settings->store);
  char workers[40] = "";
  if (state.workers > 0)
    snprintf(workers, sizeof workers, " and %zu worker%s", state.workers, state.workers == 1 ? "" : "s");
  if (settings->json)
    printf("{\"down\":true,\"nodes\":%zu,\"workers\":%zu}\n", state.count, state.workers);
  else if (early)
    printf("stopped the cluster that was starting in %s\n", shown(settings->store));
  else
    printf("%zu node%s%s stopped; their data stays in %s/cluster\n", state.count, state.count == 1 ? "" : "s",
           workers, shown(settings->store));
  return 0;
}

static int down_command(int argc, char **argv) {
  struct down_settings s = {.store = "store"};
  const struct flag flags[] = {STORE_FLAG(&s.store), JSON_FLAG(&s.json)};
  return command_run(
      &(struct command_frame){.program = "assay cluster down",
                              .summary = "Stops the cluster. Its data is kept for the next assay cluster up.",
                              FLAGS(flags),
                              .run = down,
                              .context = &s},
      argc, argv);
}

int cluster_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"up", "start a cluster and leave it running", up_command},
      {"down", "stop the cluster", down_command},
      {"status", "show the status of every node", cluster_status_command},
  };
  return command_dispatch("assay cluster",
                          "Manages a local cluster for experiments. Use assay fs to work with its files.",
                          commands, ARRAY_SIZE(commands), argc, argv);
}

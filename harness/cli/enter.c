/* enter.c: `assay enter` runs a client, a debugger or a shell where a node of a held cluster can be reached.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"
#include "harness/cluster/processes.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/run/held.h"
#include "harness/store/store.h"
#include "nemesis/nemesis.h"
#include "systems/description.h"

#define HOLD_POLL_NS (100 * NS_PER_MS)
#define KILL_DESCENDANTS_NS (2 * NS_PER_S)
#define EXIT_CANNOT_RUN 127
#define SIGNAL_EXIT_BASE 128

struct entering {
  const char *store, *name, *node_name;
  char *const *command; /* NULL-terminated; empty for a shell */
  bool runs_client;
  char *run;
  json_t *held; /* See harness/run/held.h. */
  size_t node;
  struct system_description *system; /* NULL for the reference master */
};

/* A run that was killed may have left the file, and one from elsewhere may have any. Neither is locked. */
static bool is_held(const char *run) {
  return directory_holds(run, HELD_FILE) && store_run_is_running(run);
}

static const json_t *node_at(const struct entering *entering, size_t index) {
  return json_array_get(json_object_get(entering->held, "nodes"), index);
}

static int find_node(struct entering *entering, struct error *error) {
  if (store_run_find(entering->store, entering->name, &entering->run, error) != 0)
    return ERR_BAD_INPUT;
  if (!is_held(entering->run))
    return error_set(error, ERR_BAD_INPUT,
                     "%s is not held: start assay replay RUN --hold, and use the command that it prints",
                     entering->run);
  char *path = path_join(entering->run, HELD_FILE);
  entering->held = document_read(path, error);
  free(path);
  if (!entering->held)
    return ERR_IO;
  for (; node_at(entering, entering->node); entering->node++)
    if (document_is(node_at(entering, entering->node), "node", entering->node_name))
      return 0;
  return error_set(error, ERR_BAD_INPUT, "the cluster has no node '%s'; use n1 to n%zu",
                   shortened(entering->node_name, 60), entering->node);
}

/* ---- The environment ---- */

/* The password of the cluster is in no file, and the user's variables may be set only for the replay. */
static void inherit_variables(const struct entering *entering) {
  const pid_t nemesis = (pid_t)document_integer(entering->held, "nemesis", 0);
  struct bytes all = {};
  file_read(process_path(nemesis, "environ").text, &all, NULL);
  for (size_t at = 0, size; at < all.size; at += size + 1) {
    char *name = (char *)all.data + at, *value = strchr(name, '=');
    size = strlen(name);
    if (!value)
      continue;
    *value++ = '\0';
    const bool is_of_system = entering->system && words_have(&entering->system->variables, name);
    if (strcmp(name, SYSTEM_SECRET) == 0 || strcmp(name, "PATH") == 0 || is_of_system)
      setenv(name, value, 1);
  }
  bytes_free(&all);
}

static void set_variables(const struct words *variables) {
  for (size_t i = 0; i < variables->count; i++)
    putenv(xstrdup(variables->items[i]));
}

static struct words command_of_system(const struct entering *entering) {
  const struct system_description *system = entering->system;
  const size_t size = (size_t)document_integer(entering->held, "size", 0);
  const char *addresses[CLUSTER_NODES_MAX] = {};
  struct words variables = {};
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    addresses[i] = document_string(node_at(entering, i), "address", NULL);
  system_use_workload(system, document_string(entering->held, "workload", ""));
  system_add_cluster_variables(&variables, system, document_string(entering->held, "cluster", ""), addresses,
                               size);
  words_add(&variables, SYSTEM_LEVEL "=%s", document_string(entering->held, "level", ""));
  words_add(&variables, "TIMEOUT=%.3f", (double)document_integer(entering->held, "timeout_ns", 0) / NS_PER_S);
  set_variables(&variables);
  words_free(&variables);
  /* A client expects a pipe, but the requests may come from a terminal or a file. */
  struct bytes script = {};
  bytes_append_format(&script, "cat | { %s\n}", system->client);
  const struct words command = system_client_command(system, (const char *)script.data, addresses,
                                                     system_serving_nodes(system, size), entering->node);
  bytes_free(&script);
  return command;
}

static struct words command_of_user(const struct entering *entering, const json_t *process) {
  const char *address = document_string(node_at(entering, entering->node), "address", ":"),
             *port = strrchr(address, ':');
  struct words variables = {}, command = {};
  words_add(&variables, "NAME=%s", entering->node_name);
  words_add(&variables, "HOST=%.*s", (int)(port - address), address);
  words_add(&variables, "PORT=%s", port + 1);
  words_add(&variables, "DATA=%s/nodes/%s/data", entering->run, entering->node_name);
  if (process)
    words_add(&variables, "PID=%" PRId64, document_integer(process, "own_pid", 0));
  set_variables(&variables);
  words_free(&variables);
  words_add_all(&command, (const char *const *)entering->command);
  if (command.count == 0)
    words_add(&command, "%s", getenv("SHELL") ?: "/bin/sh");
  return command;
}

/* ---- The namespaces ---- */

/* A debugger finds the threads only if it sees the same pids as they do. Sets `*is_joined` unless this
 * process is in that namespace already. */
static int join_pids(pid_t pid, bool *is_joined, struct error *error) {
  const struct process_text path = process_path(pid, "ns/pid");
  *is_joined = !file_is_same(path.text, "/proc/self/ns/pid");
  if (!*is_joined)
    return 0;
  const int fd = open(path.text, O_RDONLY | O_CLOEXEC);
  const int status = fd >= 0 && setns(fd, CLONE_NEWPID) == 0
                         ? 0
                         : error_set_errno(error, ERR_IO, "cannot join the processes of the node");
  if (fd >= 0)
    close(fd);
  return status;
}

[[noreturn]] static void execute(char *const *command, bool has_other_pids) {
  if (has_other_pids && (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0 ||
                         mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) != 0))
    fprintf(stderr, "assay enter: warning: cannot mount the node's /proc: %s\n", strerror(errno));
  spawn_reset_signals();
  execvp(command[0], command);
  fprintf(stderr, "assay enter: cannot run %s: %s\n", shown(command[0]), strerror(errno));
  _exit(EXIT_CANNOT_RUN);
}

/* A node cannot exit while a debugger holds it, so the command ends with the hold. */
static int await_command(const struct entering *entering, pid_t child) {
  int wait_status = 0;
  while (!reap_by(child, time_running_ns() + HOLD_POLL_NS, &wait_status)) {
    if (is_held(entering->run))
      continue;
    kill_and_reap(child, &wait_status);
    fprintf(stderr, "assay enter: the cluster has ended\n");
    break;
  }
  return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : SIGNAL_EXIT_BASE + WTERMSIG(wait_status);
}

/* Without a pid namespace, nothing else ends what the command has left. As their reaper, this process finds
 * them all. */
static void kill_descendants(void) {
  const int64_t deadline_ns = time_running_ns() + KILL_DESCENDANTS_NS;
  while (waitpid(-1, NULL, WNOHANG) >= 0 && time_running_ns() < deadline_ns) {
    const struct processes left = processes_below(getpid());
    for (size_t i = 0; i < left.count; i++)
      if (left.pids[i] != getpid())
        kill(left.pids[i], SIGKILL);
  }
}

static int run_in_cluster(const struct entering *entering, struct error *error) {
  const json_t *process = json_array_get(json_object_get(node_at(entering, entering->node), "processes"), 0);
  const pid_t sandbox = (pid_t)document_integer(entering->held, "sandbox", 0);
  if (sandbox != 0 && sandbox_join(sandbox, error) != 0)
    return ERR_IO;
  if (entering->runs_client || !process_is_alive((pid_t)document_integer(process, "pid", 0)))
    process = NULL;
  bool has_other_pids;
  if (join_pids((pid_t)document_integer(process ?: entering->held, process ? "pid" : "nemesis", 0),
                &has_other_pids, error) != 0)
    return ERR_IO;
  inherit_variables(entering);
  struct words command =
      entering->runs_client ? command_of_system(entering) : command_of_user(entering, process);
  /* The terminal sends these to the command too, and a debugger goes on after them. */
  signal(SIGINT, SIG_IGN);
  signal(SIGQUIT, SIG_IGN);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t child = fork();
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execute(command.items, has_other_pids);
  }
  words_free(&command);
  if (child < 0)
    return error_set_errno(error, ERR_IO, "cannot start a process");
  const int exit_code = await_command(entering, child);
  if (!has_other_pids)
    kill_descendants();
  return exit_code;
}

static int enter(void *context, struct error *error) {
  struct entering *entering = context;
  if (entering->runs_client && entering->command[0])
    return error_set(error, ERR_BAD_INPUT, "--client runs the system's client: omit it, or the command");
  int status = find_node(entering, error);
  const char *folder = document_string(entering->held, "system", NULL);
  if (status == 0 && folder)
    status = system_open(folder, &entering->system, error);
  if (status == 0 && entering->runs_client && !folder)
    status =
        error_set(error, ERR_BAD_INPUT, "the client of the reference master is assay fs: give it after --");
  if (status == 0)
    status = run_in_cluster(entering, error);
  system_free(entering->system);
  json_decref(entering->held);
  free(entering->run);
  return status;
}

int enter_command(int argc, char **argv) {
  int own = 1;
  while (own < argc && strcmp(argv[own], "--") != 0)
    own++;
  struct entering entering = {.store = "store", .command = argv + own + (own < argc)};
  const struct flag flags[] = {
      {"client", FLAG_BOOL, &entering.runs_client, NULL,
       "run the system's client, with requests on standard input", 0, 0},
      RUNS_FLAG(&entering.store),
  };
  return command_run(
      &(struct command_frame){
          .program = "assay enter",
          .examples = enter_examples,
          .summary =
              "Runs a shell, or the command after --, in the network of a cluster that assay replay --hold keeps\n"
              "running. It sees the processes of NODE, and gets NAME, HOST, PORT, DATA and PID. The exit code\n"
              "is that of the command.",
          .positional = "RUN NODE",
          .values = {&entering.name, &entering.node_name},
          .usage_error =
              "expected a held run and a node, and any command after --: assay enter latest n1 -- ps",
          FLAGS(flags),
          .run = enter,
          .context = &entering},
      own, argv);
}

/* nodes.c: saves the stacks of a cluster's nodes. Each process is inspected in the way that suits it, and
 * what it prints as a result is collected from wherever its output goes. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/cluster/stacks/internal.h"
#include "harness/common/program.h"

#define NODE_TIMEOUT_NS (5 * NS_PER_S) /* For eu-stack or the JVM, in all processes of a node */
#define OUTPUT_TIMEOUT_NS (5 * NS_PER_S)
#define QUIET_US 300000 /* A process that has printed nothing for this long is done. */
#define OUTPUTS_MAX (1 + 2 * PROCESSES_MAX)

/* A file to which a node prints. */
struct output {
  int fd;
  struct stat before;
};

struct inspected {
  FILE *out;
  struct processes processes;
  enum runtime runtimes[PROCESSES_MAX];
  struct output outputs[OUTPUTS_MAX]; /* The first is the node's log. */
  size_t output_count;
};

int64_t node_stacks_limit_ns(const struct system_description *system, size_t nodes) {
  const int64_t node_ns = system_scale_ns(system, NODE_TIMEOUT_NS) + (system->stacks ? system->action_ns : 0);
  return (int64_t)nodes * node_ns + system_scale_ns(system, OUTPUT_TIMEOUT_NS);
}

/* ---- What the nodes print ---- */

/* Does nothing for a pipe, which leads to the node's log, or for a file that is watched already. */
static void watch_output(struct inspected *node, const char *path) {
  struct output output;
  if (stat(path, &output.before) != 0 || !S_ISREG(output.before.st_mode))
    return;
  for (size_t i = 0; i < node->output_count; i++)
    if (node->outputs[i].before.st_ino == output.before.st_ino &&
        node->outputs[i].before.st_dev == output.before.st_dev)
      return;
  assert(node->output_count < OUTPUTS_MAX);
  output.fd = open(path, O_RDONLY | O_CLOEXEC);
  if (output.fd >= 0)
    node->outputs[node->output_count++] = output;
}

static int64_t output_bytes(const struct inspected *nodes, size_t count) {
  int64_t total = 0;
  for (const struct inspected *node = nodes; node < nodes + count; node++)
    for (size_t i = 0; i < node->output_count; i++)
      total += lseek(node->outputs[i].fd, 0, SEEK_END);
  return total;
}

static bool has_go_process(const struct inspected *nodes, size_t count) {
  for (const struct inspected *node = nodes; node < nodes + count; node++)
    for (size_t i = 0; i < node->processes.count; i++)
      if (node->runtimes[i] == RUNTIME_GO && process_is_alive(node->processes.pids[i]))
        return true;
  return false;
}

/* A process prints its stacks some time after the signal. */
static void await_output(const struct inspected *nodes, size_t count, bool awaits_go, int64_t timeout_ns) {
  const int64_t deadline_ns = time_running_ns() + timeout_ns;
  int64_t before;
  do {
    before = output_bytes(nodes, count);
    usleep(QUIET_US);
  } while (time_running_ns() < deadline_ns &&
           (output_bytes(nodes, count) != before || (awaits_go && has_go_process(nodes, count))));
}

/* Returns false if the copy is incomplete. */
static bool copy_output(FILE *out, int fd, off_t from, const char *title) {
  const off_t end = lseek(fd, 0, SEEK_END);
  char chunk[BUFSIZ];
  if (from < end)
    fprintf(out, "--- %s:\n", title);
  for (ssize_t got; from < end && (got = pread(fd, chunk, sizeof chunk, from)) > 0; from += got)
    fwrite(chunk, 1, (size_t)got, out);
  return from >= end && fflush(out) == 0 && !ferror(out);
}

/* ---- One node ---- */

static void run_command(const struct node_stacks *stacks, size_t index, FILE *out, pid_t pid,
                        int64_t deadline_ns) {
  struct bytes script = {};
  struct error error = {};
  int wait_status = 0;
  bytes_append_format(&script, "export PID=%d ASSAY_PID=%d\n%s", (int)pid, (int)pid, stacks->system->stacks);
  struct words words = cluster_inspection_command(stacks->cluster, index, (const char *)script.data);
  fflush(out);
  const int64_t left_ns = deadline_ns - time_monotonic_ns();
  if (left_ns <= 0 || program_run(words.items, stacks->system->directory, fileno(out), fileno(out), left_ns,
                                  &wait_status, &error) != 0)
    fprintf(out, "The 'stacks' command did not finish; the key action-time sets its limit.\n");
  else if (wait_status != 0)
    fprintf(out, "The 'stacks' command has failed.\n");
  words_free(&words);
  bytes_free(&script);
}

static void find_processes(const struct node_stacks *stacks, size_t index, struct inspected *node) {
  const pid_t first = cluster_node_pid(stacks->cluster, index);
  char *log = path_join(cluster_node_directory(stacks->cluster, index), "log");
  watch_output(node, log);
  free(log);
  if (stacks->is_remote)
    return;
  node->processes = processes_below(first);
  for (size_t i = 0; i < node->processes.count; i++) {
    const pid_t pid = node->processes.pids[i];
    node->runtimes[i] = runtime_of(pid);
    watch_output(node, process_path(pid, "fd/1").text);
    watch_output(node, process_path(pid, "fd/2").text);
  }
}

/* Leaves out the end of a Go process, which could end the node's other processes. */
static void inspect_processes(const struct node_stacks *stacks, size_t index, const struct inspected *node) {
  const struct system_description *system = stacks->system;
  const char *name = cluster_node_name(stacks->cluster, index);
  const int64_t deadline_ns =
      time_monotonic_ns() + node_stacks_limit_ns(system, 1) - node_stacks_limit_ns(system, 0);
  if (stacks->is_remote) {
    stacks_print_title(node->out, name, cluster_node_pid(stacks->cluster, index), stacks->why);
    run_command(stacks, index, node->out, cluster_node_pid(stacks->cluster, index), deadline_ns);
  }
  /* Children come first, because the command may end a process, and its children with it. */
  for (size_t i = node->processes.count; i-- > 0;) {
    const pid_t pid = node->processes.pids[i];
    const bool has_only_native = node->runtimes[i] == RUNTIME_NATIVE && !system->stacks;
    stacks_print_title(node->out, name, pid, stacks->why);
    fprintf(node->out, "  program %s\n", shown(process_line(pid, "comm").text));
    stacks_print_threads(node->out, pid, has_only_native);
    if (node->runtimes[i] == RUNTIME_JVM)
      runtime_print_jvm(node->out, pid, deadline_ns);
    if (system->stacks)
      run_command(stacks, index, node->out, pid, deadline_ns);
    if (node->runtimes[i] == RUNTIME_GO)
      fprintf(node->out, "  Its goroutines are below. Assay sent SIGABRT to get them.\n");
    if (has_only_native)
      stacks_print_native(node->out, pid, deadline_ns);
    if (has_only_native && !system->traits.is_self_contained)
      fprintf(
          node->out,
          "These are native frames. For those of an interpreter, add the key 'stacks' to the description.\n");
  }
  if (node->processes.omitted > 0)
    fprintf(node->out, "The node has %zu more processes.\n", node->processes.omitted);
}

/* ---- All nodes ---- */

static bool may_print(const struct node_stacks *stacks, const struct inspected *node) {
  bool has_runtime = false;
  for (size_t i = 0; i < node->processes.count; i++)
    has_runtime |= node->runtimes[i] != RUNTIME_NATIVE;
  return node->output_count > 0 && (has_runtime || stacks->system->stacks);
}

static void abort_go_processes(const struct inspected *nodes, size_t count) {
  for (const struct inspected *node = nodes; node < nodes + count; node++)
    for (size_t i = node->processes.count; i-- > 0;)
      if (node->runtimes[i] == RUNTIME_GO && process_is_alive(node->processes.pids[i]))
        runtime_abort_go(node->processes.pids[i]);
}

static void close_node(struct inspected *node, const char *name) {
  for (size_t i = 0; i < node->output_count; i++) {
    if (i > 0)
      copy_output(node->out, node->outputs[i].fd, node->outputs[i].before.st_size,
                  "What the node then printed to a file of its own");
    close(node->outputs[i].fd);
  }
  if (node->out)
    stacks_close(node->out, name);
}

void node_stacks_write(struct node_stacks *stacks) {
  const size_t count = cluster_size(stacks->cluster);
  const int64_t timeout_ns = system_scale_ns(stacks->system, OUTPUT_TIMEOUT_NS) / 2;
  struct inspected *nodes = xcalloc(count, sizeof *nodes);
  for (size_t i = 0; i < count; i++) {
    if (cluster_node_pid(stacks->cluster, i) > 0 && (!stacks->is_remote || stacks->system->stacks))
      nodes[i].out = stacks_open(stacks->run, cluster_node_name(stacks->cluster, i));
    if (nodes[i].out)
      find_processes(stacks, i, &nodes[i]);
    stacks->log_sizes[i] = may_print(stacks, &nodes[i]) ? nodes[i].outputs[0].before.st_size : -1;
  }
  for (size_t i = 0; i < count; i++)
    if (nodes[i].out)
      inspect_processes(stacks, i, &nodes[i]);
  if (stacks->system->stacks)
    await_output(nodes, count, false, timeout_ns);
  /* All get the signal at once, so that no node's stacks show its reaction to the exit of another. */
  if (has_go_process(nodes, count)) {
    abort_go_processes(nodes, count);
    await_output(nodes, count, true, timeout_ns);
  }
  for (size_t i = 0; i < count; i++)
    close_node(&nodes[i], cluster_node_name(stacks->cluster, i));
  free(nodes);
}

void node_stacks_finish(const struct node_stacks *stacks) {
  for (size_t i = 0; i < cluster_size(stacks->cluster); i++) {
    if (stacks->log_sizes[i] < 0)
      continue;
    const char *name = cluster_node_name(stacks->cluster, i);
    char *path = path_join(cluster_node_directory(stacks->cluster, i), "log");
    const int log = open(path, O_RDWR | O_CLOEXEC);
    FILE *out = log >= 0 ? stacks_open(stacks->run, name) : NULL;
    if (!out || !copy_output(out, log, stacks->log_sizes[i], "What the node then printed, until its end") ||
        ftruncate(log, stacks->log_sizes[i]) != 0)
      log_warn("the stacks of %s stay in its log: %s", name, strerror(errno));
    if (out)
      stacks_close(out, name);
    if (log >= 0)
      close(log);
    free(path);
  }
}

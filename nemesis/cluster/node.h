/* node.h: starts a node's process in a network namespace, signals it through a pidfd, and waits for it. The
 * functions block, but only for short, bounded times. */
#ifndef ASSAY_NEMESIS_CLUSTER_NODE_H
#define ASSAY_NEMESIS_CLUSTER_NODE_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/base.h"
#include "nemesis/clock/tracing.h"
#include "nemesis/output/output.h"

/* Which processes receive a signal that is sent to a node. */
enum process_reach {
  REACH_ONE,
  REACH_GROUP,     /* The whole process group. */
  REACH_NAMESPACE, /* All processes in the node's pid namespace (see tree.h). */
};

struct process {
  pid_t pid;
  int pidfd; /* Readable once the process has exited. process_reap() closes it. */
  enum process_reach reach;
  int64_t killed_ns; /* When SIGKILL was first sent; 0 if never. */
  struct node_output output;
};

/* How long a process may take to exit after SIGKILL. */
#define KILL_TIMEOUT_NS (10 * NS_PER_S)

/* Maximum size of a core file. A larger one is truncated. */
#define CORE_BYTES_MAX (1u << 30)

struct process_options {
  char *const *argv; /* argv[0] must be an absolute path. */
  /* Working directory. The process's output is appended to `log` there. A core file also goes there if the
   * kernel's core_pattern is a plain name. */
  const char *directory;
  char *const *log_roots; /* As for node_output_open() */
  int network;            /* Network namespace to join; -1 for the current one. */
  bool tree; /* Child processes belong to the node: they are signalled with it and die with it. */
  /* NULL-terminated "NAME=value" strings that extend or override the current environment. May be NULL. */
  char *const *environment;
  const char *host_name; /* Host name for the process, or NULL. */
  /* Pairs of a source and a target directory, ending with NULL; may be NULL. They are bind-mounted in this
   * order in a mount namespace of the process. */
  char *const *binds;
  const char *boot_id; /* A file that the process sees as the kernel's boot id, or NULL. Needs `binds`. */
  /* The socket from disk_sync_listener(), or NULL to leave sync(2) and syncfs(2) to the kernel. */
  const int *sync_listener;
  const struct clock_tracer *clock_tracer; /* Follows the process, or NULL. */
};

/* Starts argv[0] in a new session, with /dev/null as input. The process is killed when the calling thread
 * exits. Returns after a successful exec, or with an error that says why it failed. */
int process_start(struct process *process, const struct process_options *options, struct error *error);

/* Returns the pid of the process that runs argv[0], to which resource limits apply. */
pid_t process_command(const struct process *process);

/* Sends a signal. Returns ERR_NOT_FOUND if the process has exited. */
int process_signal(struct process *process, int number, struct error *error);

/* Waits until an earlier SIGSTOP has stopped every thread. Returns ERR_NOT_FOUND if the process exited
 * instead, or ERR_TIMEOUT. */
int process_await_stopped(const struct process *process, int timeout_ms, struct error *error);

/* Waits for the process to exit, without reaping it. May return ERR_TIMEOUT. */
int process_await_end(const struct process *process, int timeout_ms, struct error *error);

/* Reaps a process that has exited or was killed, and returns its wait() status. A process that still exists
 * KILL_TIMEOUT_NS after SIGKILL is abandoned and counts as killed. */
int process_reap(struct process *process);

#endif

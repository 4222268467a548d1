/* stacks.h: records where a process hangs, in RUN/logs/stacks-NAME.txt
 * (docs/how-to/find-the-faulty-line.md). Each dump is appended with its time and reason.
 *
 * The functions block, but only for a bounded time. A failure to write a file is logged. */
#ifndef ASSAY_HARNESS_CLUSTER_STACKS_STACKS_H
#define ASSAY_HARNESS_CLUSTER_STACKS_STACKS_H

#include <sys/types.h>

#include "nemesis/nemesis.h"
#include "systems/description.h"

/* ---- Native threads (threads.c) ---- */

struct stacks {
  const char *run;
  const char *why;     /* Such as "it did not exit when asked to stop" */
  int64_t deadline_ns; /* After this time, eu-stack is skipped and only /proc is read. */
};

struct stacks stacks_begin(const char *run, const char *why);

/* Saves the state of each thread, and its call stack if eu-stack is installed and may trace the process. */
void stacks_write(const struct stacks *stacks, const char *name, pid_t pid);

/* ---- Nodes, in their own languages (nodes.c) ---- */

struct node_stacks {
  const char *run, *why;
  const struct cluster *cluster;
  const struct system_description *system;
  bool is_remote; /* The nodes' pids are those of other hosts. */
  /* For each node that a signal or a command may have made print: the size of its log before that, or else -1
   */
  int64_t log_sizes[CLUSTER_NODES_MAX];
};

/* Saves the stacks of all nodes. A node may exit as a result, so call this only to end the cluster. */
void node_stacks_write(struct node_stacks *stacks);

/* Call this once the nodes have stopped. It moves what they have printed since from their logs to the files
 * of their stacks, where no check takes it for an error. */
void node_stacks_finish(const struct node_stacks *stacks);

/* Returns the longest time that node_stacks_write() takes. */
int64_t node_stacks_limit_ns(const struct system_description *system, size_t nodes);

#endif

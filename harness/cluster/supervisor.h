/* supervisor.h: monitors the nodes of a described system, whose status protocol the harness does not know. It
 * runs the system's setup once the nodes have started, polls for the primary if the system reports one, and
 * restarts nodes that exit. It also uses the system's client for leadership transfers (transfer.h) and
 * replica digests (digests.h). */
#ifndef ASSAY_HARNESS_CLUSTER_SUPERVISOR_H
#define ASSAY_HARNESS_CLUSTER_SUPERVISOR_H

#include <jansson.h>
#include <uv.h>

#include "harness/nemesis/digests.h"
#include "nemesis/nemesis.h"
#include "systems/description.h"

struct supervisor;

/* Options of a supervisor. Everything that they point to must outlive it. */
struct supervisor_options {
  const struct system_description *system;
  struct cluster *cluster;
  struct nemesis *nemesis; /* receives node status and restarts exited nodes; may be NULL */
  /* Called when setup has finished. `failure` is NULL if `setup` succeeded or the system has none, else the
   * reason why it did not succeed within `setup-time`. */
  void (*prepared)(void *context, const char *failure);
  /* Called when the primary changes; `node` is -1 if there is none. `term` is not the system's own term, but
   * the number of times that any node has become the primary. Called only for systems that report their
   * primary. */
  void (*primary)(void *context, int node, uint64_t term);
  /* Called when a node's answer to the query `primary` changes. `role` is "primary", "standby"
   * or "unknown". The node still had its previous role at `before_ns`. `groups` is as in claims.h, or NULL if
   * it names none. */
  void (*role)(void *context, size_t node, const char *role, json_t *groups, int64_t before_ns);
  void (*warn)(void *context, const char *message); /* Called for the first malformed answer. */
  void *context;
};

/* Compares the data of the nodes for at most `timeout_ns`, as digests_compare() does. May be called only
 * once, and only for a system that reports digests. */
void supervisor_compare(struct supervisor *supervisor, int64_t timeout_ns,
                        void (*done)(void *context, const struct digests_report *report));

/* Appends the last `lines` lines of a log under a heading, if it has any. Leaves out the first of these lines
 * until the rest has at most `bytes` bytes, or is one line. */
void supervisor_append_log(struct bytes *text, const char *path, size_t lines, size_t bytes);

struct supervisor *supervisor_open(uv_loop_t *loop, const struct supervisor_options *options);
/* Stops the supervisor and calls `closed` when all its processes and handles are gone. */
void supervisor_close(struct supervisor *supervisor, void (*closed)(void *context), void *context);

/* Returns how long the system may take to be set up; 0 if it has neither `setup` nor `setup-time`. */
int64_t supervisor_setup_limit_ns(const struct system_description *system);

#endif

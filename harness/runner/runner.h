/* runner.h: the inner process of a run. It starts the nemesis, which owns the cluster, and the clients, takes
 * them through the phases of a test, and records their events.
 *
 *   starting    waits until all nodes respond, one is the primary and each client process has had an ok
 *   running     applies the load and injects faults
 *   healing     waits until the nemesis has healed all faults
 *   recovering  waits for the same conditions as `starting`, counted from the last heal
 *   final       applies the load without faults
 *   pausing     with --settle, waits for the last operations of the load
 *   settling    then waits for that time
 *   reading     performs the final read
 *   rechecking  waits until the nodes respond after the final read
 *   draining    waits for the clients to complete their outstanding operations and exit
 *   comparing   compares the state hashes of the replicas
 *   ending      stops the nodes cleanly
 *
 * A run that is interrupted, fails or is not live continues with `draining` and skips `comparing`. Every
 * phase has a deadline.
 *
 * The runner reports to the outer process through `struct runner_outcome`, their only shared memory, so that
 * even a full disk cannot hide why a run failed. */
#ifndef ASSAY_HARNESS_RUNNER_RUNNER_H
#define ASSAY_HARNESS_RUNNER_RUNNER_H

#include "harness/run/settings.h"

#define SPACE_LOW_BYTES (1 << 30) /* The most that a node is assumed to allocate at once */

enum runner_ending {
  RUNNER_NEVER_BEGAN, /* initial value; it remains if the runner is killed before the load begins */
  RUNNER_RUNNING,
  RUNNER_FINISHED,
  RUNNER_INTERRUPTED, /* the user ended the run early; it shut down normally */
  RUNNER_FAILED,      /* the harness failed or the system never started; see `message` */
};

struct runner_outcome {
  enum runner_ending ending;
  bool cluster_made;         /* the nodes' directories exist, possibly on other hosts */
  bool refused;              /* no node was started, because a required fault cannot be injected */
  bool interrupted;          /* the user interrupted the run; a second interrupt kills it */
  bool has_session_token;    /* the credentials for S3 can expire */
  bool had_outage;           /* a node crashed, or the system did not recover */
  bool had_space_fault;      /* a fault may have caused ENOSPC or EDQUOT */
  bool out_of_space;         /* the test machine's own disk was full */
  uint64_t least_free_bytes; /* on that disk; starts as UINT64_MAX */
  char message[4000];
  char mount_warning[1024]; /* why the run cannot compare all mounts of --dir, or "" */
  struct error teardown;    /* names the processes that SIGKILL did not end; code 0 if there are none */
  char link[16];            /* link type between nodes: "veth", "netem" or "tap"; "" if Assay made none */
};

struct runner_plan {
  const struct settings *settings;
  const char *run;                /* path of the run's directory */
  struct runner_outcome *outcome; /* points to shared memory */
};

/* Executes a run. `context` is a struct runner_plan. Returns an exit code. */
int runner_main(void *context);

/* Fails a run that has ended, if the test machine lacked space during it (space.c). */
void space_conclude(const struct runner_plan *plan);

/* Returns true if a lack of space in the store explains the message of a failure. */
bool space_explains(const char *store, const char *failure);

#endif

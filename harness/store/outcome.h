/* outcome.h: how the processes of a run ended. The runner fills this in, and evidence.json stores it. */
#ifndef ASSAY_HARNESS_STORE_OUTCOME_H
#define ASSAY_HARNESS_STORE_OUTCOME_H

#include "base/base.h"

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
  bool was_held;             /* the cluster was held for the user */
  int sandbox;               /* the pid for sandbox_join(), or 0 */
  bool has_session_token;    /* the credentials for S3 can expire */
  bool has_two_versions;     /* the key `version` printed something else under --old */
  bool had_outage;           /* a node crashed, or the system did not recover */
  bool had_space_fault;      /* a fault may have caused ENOSPC or EDQUOT */
  bool out_of_space;         /* the test machine's own disk was full */
  uint64_t least_free_bytes; /* on that disk; starts as UINT64_MAX */
  char message[4000];
  char mount_warning[1024]; /* why the run cannot compare all mounts of --dir, or "" */
  struct error teardown;    /* names the processes that SIGKILL did not end; code 0 if there are none */
  char link[16];            /* link type between nodes: "veth", "netem" or "tap"; "" if Assay made none */
};

#endif

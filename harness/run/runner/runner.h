/* runner.h: the inner process of a run. It starts the nemesis, which owns the cluster, and the clients, takes
 * them through the phases of a test, and records their events.
 *
 *   starting    waits until all nodes respond, one is the primary and each client process has had an ok
 *   running     applies the load and injects faults, for --time and until they have done what was asked
 *   healing     waits until the nemesis has healed all faults
 *   recovering  waits for the same conditions as `starting`, counted from the last heal
 *   final       applies the load without faults
 *   pausing     with --settle, waits for the last operations of the load
 *   settling    then waits for that time
 *   reading     performs the final read
 *   rechecking  waits until the nodes respond after the final read
 *   draining    waits for the clients to complete their outstanding operations and exit
 *   comparing   compares the state hashes of the replicas
 *   holding     with `assay replay --hold`, keeps the cluster running until a signal
 *   ending      stops the nodes cleanly
 *
 * A run that is interrupted, fails or is not live continues with `draining` and skips `comparing`. Every
 * phase has a deadline.
 *
 * The runner reports to the outer process through `struct runner_outcome`, their only shared memory, so that
 * even a full disk cannot hide why a run failed. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_RUNNER_H
#define ASSAY_HARNESS_RUN_RUNNER_RUNNER_H

#include "harness/settings/settings.h"
#include "harness/store/outcome.h"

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

/* lock.c: the conditions for the anomalies of locks and mutexes. A short reason proves that the blamed call
 * found the lock in the wrong state, so the name follows from that call's function and outcome. */
#include "checker/objects/naming/naming.h"

/* Returns a failed call that would have put the lock into the state that the blamed call needs, or NULL. */
static const struct operation *find_failed(const struct naming *naming, const char *function) {
  const struct operation *blamed = reason_operation(naming->reason, naming->blamed),
                         *witness = naming->reason->subject.witness;
  for (uint32_t i = naming->part->count; i-- > naming->part->given;) {
    const struct operation *failed = reason_operation(naming->reason, i);
    if (call_is_void(&naming->part->calls[i]) && reason_is(naming->reason, i, function) &&
        failed->invoke_event < blamed->complete_event &&
        (!witness || failed->complete_event > witness->invoke_event ||
         failed->complete_event > blamed->invoke_event))
      return failed;
  }
  return NULL;
}

struct diagnosis diagnose_lock(const struct naming *naming) {
  const struct call *call = &naming->part->calls[naming->blamed];
  const struct operation *witness = naming->reason->subject.witness;
  const bool acquires = reason_is(naming->reason, naming->blamed, "acquire"),
             is_refused = call->outcome == OUTCOME_FAIL;
  struct diagnosis diagnosis = {0};
  if (naming->reason->kind != REASON_SHORT)
    return diagnosis;
  if (naming->reason->subject.anomaly != ANOMALY_NONE)
    return (struct diagnosis){.anomaly = naming->reason->subject.anomaly};
  const struct operation *failed = find_failed(naming, acquires == is_refused ? "acquire" : "release");
  /* Without a witness, the first setup call holds the lock. */
  const bool holds_it =
      witness ? witness->process == call->process
              : naming->reason->model->by_process && naming->part->calls[0].process == call->process;
  if (failed)
    diagnosis_remark(&diagnosis, REMARK_SUSPECT, failed);
  else if (is_refused)
    diagnosis.anomaly = acquires ? ANOMALY_FREE_LOCK_REFUSED : ANOMALY_LOST_LOCK;
  else if (!acquires)
    diagnosis.anomaly = ANOMALY_UNHELD_LOCK_RELEASED;
  else if (!holds_it)
    diagnosis.anomaly = ANOMALY_TWO_LOCK_HOLDERS;
  return diagnosis;
}

/* extent.c: decides how much the items that a final read lacks prove. */
#include <stdlib.h>
#include <string.h>

#include "harness/document.h"
#include "harness/run/losses/losses.h"

#define DELAY_MAX_NS (5 * NS_PER_S)

/* Counts again, as if the load had got no acknowledgement after `until_ns`. */
static int64_t count_lost_before(const struct history *history, int64_t until_ns, int64_t final_read_ns) {
  struct history view = *history;
  const size_t size = history->count * sizeof *history->operations;
  view.operations = memcpy(xmalloc(size), history->operations, size);
  for (struct operation *at = view.operations; at < view.operations + view.count; at++)
    if (at->outcome == OUTCOME_OK && at->complete_time_ns > until_ns && at->invoke_time_ns < final_read_ns)
      at->outcome = OUTCOME_INFO;
  json_t *losses = losses_count(&view, final_read_ns);
  const int64_t lost =
      document_integer(losses, "lost", 0) - document_integer(losses, "lost_unacknowledged", 0);
  assert(lost >= 0);
  json_decref(losses);
  free(view.operations);
  return lost;
}

void losses_note_delay(json_t *losses, const struct history *history, const struct timeline *timeline,
                       const struct check_result *check) {
  const int64_t read_ns = timeline->final_read.began_ns, half_ns = (read_ns - timeline->load_began_ns) / 2;
  const struct history *shown = check->counterexample;
  if (document_integer(losses, "lost", 0) == 0 || json_object_get(losses, "lost_unacknowledged") || !shown ||
      shown->operations[shown->count - 1].invoke_time_ns >= read_ns || check->weaker.has_loss ||
      (check->weaker.writes != GUARANTEE_HOLDS && check->strongest_levels == 0))
    return;
  const struct timeline_fault *fault = timeline_last_fault(timeline, read_ns);
  int64_t until_ns = read_ns - (half_ns < DELAY_MAX_NS ? half_ns : DELAY_MAX_NS);
  if (fault && timeline_fault_was_on(fault, until_ns, read_ns))
    until_ns = fault->healed_ns ?: read_ns;
  if (count_lost_before(history, until_ns, read_ns) == 0)
    json_object_set_new(losses, "may_be_delayed", json_true());
}

const char *losses_title(const json_t *losses, bool has_two_writers) {
  const int64_t lost = document_integer(losses, "lost", 0);
  if (lost > 0 && has_two_writers)
    return LOST_DATA;
  if (lost == 0 || document_boolean(losses, "may_be_delayed", false))
    return NULL;
  return lost > document_integer(losses, "lost_at_some_nodes", 0) ? LOST_DATA : "Lost or delayed data";
}

void losses_correct_levels(const json_t *losses, struct check_result *check) {
  struct weaker *weaker = &check->weaker;
  if (!losses_title(losses, false))
    return;
  if (weaker->findings && (weaker->writes != GUARANTEE_FAILS || weaker->sequential == GUARANTEE_HOLDS))
    check_result_set_findings(check, "The run's final read lacks acknowledged data. " NO_LEVEL_FOR_LOSS);
  weaker->has_loss = true;
  weaker->writes = weaker->stale = weaker->ordered_sequential = weaker->sequential = GUARANTEE_FAILS;
  weaker->stale_ns = 0;
  check->strongest_levels = 0;
  for (size_t rank = 0; rank < ARRAY_SIZE(check->levels); rank++)
    check->levels[rank] = GUARANTEE_FAILS;
}

const char *losses_anomaly(const struct check_result *check) {
  return check->weaker.has_loss && anomaly_is_staleness(check->anomaly) ? NULL : check->anomaly;
}

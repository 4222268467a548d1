/* nemesis_overtime.c: lets the faults go on after the planned time (schedule/overtime.h), and reports that.
 */
#include <stdlib.h>
#include <string.h>

#include "nemesis/nemesis_internal.h"

void nemesis_prepare_overtime(struct nemesis *nemesis, const struct nemesis_options *options) {
  const struct facts facts = nemesis_facts(nemesis);
  struct bytes selected = {0};
  bytes_append_format(&selected, "%s", options->families);
  for (size_t i = 0; options->paces && options->paces[i]; i++)
    bytes_append_format(&selected, ",%.*s", (int)strcspn(options->paces[i], "="), options->paces[i]);
  overtime_init(&nemesis->overtime, options->asked ?: "none", (const char *)selected.data, &facts,
                system_scale_ns(nemesis->cluster->system, DURATION_DEFAULT_NS));
  bytes_free(&selected);
  json_t *names = json_array();
  for (size_t i = 0; i < nemesis->overtime.count; i++) {
    const char *word = nemesis->overtime.demands[i].word;
    json_array_append_new(names, json_stringn(word, strcspn(word, "@")));
  }
  if (json_array_size(names) > 0)
    nemesis_emit(nemesis, json_pack("{s:s, s:O}", "event", "asked", "faults", names));
  json_decref(names);
}

void nemesis_continue_overtime(struct nemesis *nemesis) {
  char reason[sizeof nemesis->overtime_reason];
  if (!nemesis->is_in_overtime)
    return;
  nemesis->is_in_overtime =
      overtime_continue(&nemesis->overtime, &nemesis->schedule, time_monotonic_ns(), reason, sizeof reason);
  if (!nemesis->is_in_overtime) {
    nemesis_emit(nemesis, json_pack("{s:s}", "event", "finished"));
  } else if (strcmp(reason, nemesis->overtime_reason) != 0) {
    memcpy(nemesis->overtime_reason, reason, sizeof reason);
    nemesis_emit(nemesis, json_pack("{s:s, s:s}", "event", "overtime", "reason", reason));
  }
}

void nemesis_finish(struct nemesis *nemesis) {
  if (!nemesis->started || nemesis->stopping || nemesis->schedule.is_closed) {
    nemesis_emit(nemesis, json_pack("{s:s}", "event", "finished"));
    return;
  }
  nemesis_end_rounds(nemesis);
  nemesis->is_in_overtime = true;
  overtime_begin(&nemesis->overtime, &nemesis->schedule, time_monotonic_ns());
  nemesis_continue_overtime(nemesis);
  /* Otherwise nemesis_stop() heals the faults, in their proper order. */
  if (nemesis->is_in_overtime)
    nemesis_wait_for_turn(nemesis);
}

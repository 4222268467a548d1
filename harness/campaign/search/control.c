#include "harness/campaign/search/control.h"

#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "nemesis/schedule/fault.h"

static void keep_power(json_t *entry) {
  const struct fault *fault = catalogue_find(document_string(entry, "fault", ""));
  if (!fault || (fault->kind != FAULT_POWER_LOSS && fault->kind != FAULT_POINT_POWER_LOSS))
    return;
  const bool is_point = fault_is_crash_point(fault);
  const char *targets = fault->description.name + strlen(is_point ? CRASH_POINT "-power" : "disk-power-loss");
  json_object_set_new(entry, "fault", json_sprintf("%skill%s", is_point ? CRASH_POINT "-" : "", targets));
  assert(catalogue_find(document_string(entry, "fault", "")));
  json_object_del(entry, "family");
  json_object_del(json_object_get(entry, "numbers"), "keeps");
  json_object_del(json_object_get(entry, "numbers"), "draw");
}

char *control_write_schedule(const char *run, struct error *error) {
  json_t *schedule = document_read_in(run, "schedule.json", error), *entry;
  char *path = path_join(run, "schedule-kills.json");
  size_t i;
  json_array_foreach(json_object_get(schedule, "faults"), i, entry) {
    keep_power(entry);
  }
  if (!schedule || document_write(path, schedule, error) != 0) {
    free(path);
    path = NULL;
  }
  json_decref(schedule);
  return path;
}

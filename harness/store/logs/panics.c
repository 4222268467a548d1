#include "harness/store/logs/panics.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/process/panics.h"
#include "base/secrets/secrets.h"
#include "harness/common/document.h"
#include "harness/store/logs/excerpts.h"
#include "harness/store/logs/message.h"
#include "harness/store/logs/reading.h"
#include "nemesis/nemesis.h"

/* The runtime, a shell and Assay may each report one crash, within this time. */
#define SAME_CRASH_NS NS_PER_S
/* So many different panics at once are enough to fail a run, and a log may have millions. */
#define AT_ONCE_MAX 20

struct reading {
  struct log_clock clock;
  json_t *found;
};

static bool is_same_message(const json_t *one, const json_t *other) {
  return strcmp(log_message_of(document_string(one, "line", ""), 0).text,
                log_message_of(document_string(other, "line", ""), 0).text) == 0;
}

/* Adds a panic unless it repeats a recent one. A message says more than the signal that follows it. */
static void add_if_new(json_t *found, json_t *panic) {
  const int64_t time_ns = document_integer(panic, "time_ns", 0);
  const bool has_message = json_object_get(panic, "line");
  size_t recent = 0;
  for (size_t i = json_array_size(found); i-- > 0; recent++) {
    const json_t *earlier = json_array_get(found, i);
    if (llabs(time_ns - document_integer(earlier, "time_ns", 0)) > SAME_CRASH_NS)
      break;
    if (json_object_get(earlier, "erased"))
      continue;
    if (recent >= AT_ONCE_MAX || !has_message || is_same_message(earlier, panic))
      return;
    if (json_object_get(earlier, "signal"))
      json_array_remove(found, i);
  }
  json_array_append(found, panic);
}

static void on_panic(void *context, const struct panic *panic) {
  struct reading *reading = context;
  json_t *entry = json_pack("{s:o, s:I, s:I}", "node", json_sprintf("n%d", reading->clock.node), "offset",
                            (json_int_t)panic->offset, "time_ns",
                            (json_int_t)log_clock_time_ns(&reading->clock, panic->offset));
  char line[PANIC_LINE_SIZE];
  switch (panic->kind) {
  case PANIC_MESSAGE:
    memcpy(line, panic->line, sizeof line);
    mask_text(line, strlen(line), MASK_LOG);
    json_object_set_new(entry, "line", document_text(line));
    add_if_new(reading->found, entry);
    break;
  case PANIC_SIGNAL:
    document_set(entry, "signal", panic->signal);
    add_if_new(reading->found, entry);
    break;
  case PANIC_ERASURE:
    json_object_set_new(entry, "erased", json_true());
    json_array_append(reading->found, entry);
    break;
  }
  json_decref(entry);
}

json_t *log_panics_find(const char *run) {
  json_t *all = json_array();
  for (int number = 1; number <= CLUSTER_NODES_MAX; number++) {
    char name[32];
    snprintf(name, sizeof name, "nodes/n%d/log", number);
    const int log = log_excerpt_open(run, name);
    if (log < 0)
      continue;
    struct reading reading = {log_clock_open(run, number), json_array()};
    panics_search(&(struct panic_search){log, .is_final = true, .found = on_panic, .context = &reading});
    json_array_extend(all, reading.found);
    json_decref(reading.found);
    log_clock_close(&reading.clock);
    close(log);
  }
  return all;
}

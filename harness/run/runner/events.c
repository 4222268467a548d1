/* events.c: records the events of a run, and its failure. */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/formats/formats.h"
#include "harness/common/document.h"
#include "harness/run/runner/internal.h"

#define STALL_SHOWN_NS (5 * NS_PER_S)

int runner_open_events(struct runner *runner) {
  char *path = path_join(runner->plan->run, "events.jsonl");
  runner->events = fopen(path, "we");
  if (!runner->events) {
    struct runner_outcome *outcome = runner->plan->outcome;
    outcome->ending = RUNNER_FAILED;
    snprintf(outcome->message, sizeof outcome->message, "cannot create %s: %s", path, strerror(errno));
  }
  free(path);
  path = path_join(runner->plan->run, LIVE_RECORD_FILE);
  runner->progress = runner->events ? fopen(path, "we") : NULL;
  free(path);
  return runner->events ? 0 : -1;
}

void runner_note(struct runner *runner, json_t *event) {
  if (!json_object_get(event, "time_ns"))
    document_set(event, "time_ns", time_monotonic_ns());
  if (!runner->has_events)
    stored_stamp(STORED_EVENTS, event);
  runner->has_events = true;
  char *text = json_dumps(event, JSON_COMPACT | JSON_PRESERVE_ORDER);
  json_decref(event);
  const bool written = !text || (fprintf(runner->events, "%s\n", text) >= 0 && fflush(runner->events) == 0);
  free(text);
  if (!written && !runner->failed)
    runner_fail(runner, "cannot write %s/events.jsonl: %s; free some space on that disk", runner->plan->run,
                strerror(errno));
}

void runner_fail(struct runner *runner, const char *format, ...) {
  if (runner->failed)
    return;
  runner->failed = true;
  struct runner_outcome *outcome = runner->plan->outcome;
  va_list arguments;
  va_start(arguments, format);
  text_vformat(outcome->message, sizeof outcome->message, format, arguments);
  va_end(arguments);
  outcome->ending = RUNNER_FAILED;
  runner_note(runner, json_pack("{s:s, s:s}", "event", "failed", "message", outcome->message));
  live_print(&runner->live, "the test failed: stopping it and keeping what was recorded");
  /* If the clients are already draining, let them finish: their records are still useful. */
  if (runner->phase < DRAINING)
    runner_enter(runner, DRAINING);
  else if (runner->phase == COMPARING || runner->phase == HOLDING)
    runner_enter(runner, ENDING);
}

void runner_note_stall(void *context, const char *of, int64_t from_ns, int64_t to_ns) {
  struct runner *runner = context;
  char length[COUNT_TEXT_SIZE];
  if (strcmp(of, "processors") == 0 && to_ns - from_ns >= STALL_SHOWN_NS)
    live_print(&runner->live, "this machine stood still for %s, which counts towards no deadline",
               duration_text(to_ns - from_ns, length));
  runner_note(runner, json_pack("{s:s, s:s, s:I, s:I}", "event", "stall", "of", of, "began_ns",
                                (json_int_t)from_ns, "time_ns", (json_int_t)to_ns));
}

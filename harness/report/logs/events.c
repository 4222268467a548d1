/* events.c: turns the faults, leaders, exits and operations of a run into rows. */
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/judge/divergence/divergence.h"
#include "harness/judge/places/places.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/report/logs/internal.h"

#define OPERATIONS_MAX 100 /* The last ones of a counterexample */

const char *const logs_row_kinds[] = {
    [LOGS_LINE] = "log",  [LOGS_FAULT] = "fault", [LOGS_PRIMARY] = "primary", [LOGS_OPERATION] = "operation",
    [LOGS_EXIT] = "exit", [LOGS_PHASE] = "phase", [LOGS_OMITTED] = "omitted"};

int64_t logs_time_of(const struct logs_source *source, const json_t *object, const char *member,
                     int64_t unit_ns) {
  const __int128_t time_ns = (__int128_t)document_integer(object, member, 0) * unit_ns + source->zero_ns;
  return json_is_integer(json_object_get(object, member)) && time_ns > 0 && time_ns < INT64_MAX
             ? (int64_t)time_ns
             : 0;
}

/* Does nothing without a time. Rows of one time keep their order. */
[[gnu::format(printf, 5, 6)]] static void add(struct logs_events *events, enum logs_row_kind kind,
                                              int64_t time_ns, int node, const char *format, ...) {
  if (time_ns <= 0)
    return;
  char text[2000];
  va_list arguments;
  va_start(arguments, format);
  text_vformat(text, sizeof text, format, arguments);
  va_end(arguments);
  ARRAY_MAKE_ROOM(events->rows, events->count, events->capacity);
  size_t at = events->count++;
  for (; at > 0 && events->rows[at - 1].time_ns > time_ns; at--)
    events->rows[at] = events->rows[at - 1];
  events->rows[at] = (struct logs_row){kind, time_ns, node > 0 ? node : 0, xstrdup(text)};
}

static void add_faults(struct logs_events *events, const struct timeline *timeline) {
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const char *space = fault->targets[0] ? " " : "";
    if (fault->skipped) {
      add(events, LOGS_FAULT, fault->work_began_ns, 0, "%s%s%s begins, and fails: %s", fault->name, space,
          fault->targets, fault->reason);
      continue;
    }
    add(events, LOGS_FAULT, timeline_fault_began_ns(fault), 0, "%s%s%s begins", fault->name, space,
        fault->targets);
    if (fault->crash)
      add(events, LOGS_FAULT, fault->crashed_ns, 0, "%s %s: the crash is at %s", fault->name, fault->targets,
          crash_place_text(json_object_get(fault->crash, "place")).text);
    const int64_t lost = (int64_t)fmin(document_number(fault->evidence, "bytes_lost", 0), 1e18);
    char loss[2 * COUNT_TEXT_SIZE] = "";
    if (lost > 0)
      snprintf(loss, sizeof loss, "; %s unsynced bytes were lost", COUNT_TEXT(lost));
    /* A restarted node logs before its fault counts as healed. */
    add(events, LOGS_FAULT, fault->healed_ns != 0 ? fault->heal_began_ns ?: fault->healed_ns : 0, 0,
        "%s%s%s ends%s", fault->name, space, fault->targets, loss);
  }
}

static void add_leaders(struct logs_events *events, const struct timeline *timeline) {
  for (size_t i = 0; timeline->groups && i < timeline->leadership_count; i++) {
    const struct timeline_leadership *claim = &timeline->leaderships[i];
    if (claim->group && !claim->is_repeated)
      add(events, LOGS_PRIMARY, claim->from_ns, node_number_of(claim->node), "%s leads the group \"%s\"",
          claim->node, claim->group);
  }
  for (size_t i = 0; !timeline->groups && i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    const uint64_t term = timeline_term(timeline, primary);
    if (primary->node[0] == '\0')
      add(events, LOGS_PRIMARY, primary->time_ns, 0, "no node is the primary");
    else if (term != 0)
      add(events, LOGS_PRIMARY, primary->time_ns, node_number_of(primary->node),
          "%s is the primary of term %" PRIu64, primary->node, term);
    else
      add(events, LOGS_PRIMARY, primary->time_ns, node_number_of(primary->node), "%s is the primary",
          primary->node);
  }
}

static void add_exits(struct logs_events *events, const struct timeline *timeline) {
  const json_t *notice;
  size_t i;
  json_array_foreach(timeline->notices, i, notice) {
    const char *node = document_string(notice, "node", "?");
    if (document_boolean(notice, "crash", false))
      add(events, LOGS_EXIT, document_integer(notice, "time_ns", 0), node_number_of(node), "%s exits: %s",
          node, document_string(notice, "reason", "?"));
  }
}

static void add_phases(struct logs_events *events, const struct timeline *timeline) {
  add(events, LOGS_PHASE, timeline->load_began_ns, 0, "the load begins");
  add(events, LOGS_PHASE, timeline->load_ended_ns, 0, "the last faults are healed");
  if (timeline->liveness_known && !timeline->live)
    add(events, LOGS_PHASE, timeline->liveness_known_ns, 0, "the time to recover is over");
  add(events, LOGS_PHASE, timeline->drained_ns, 0, "the load ends");
}

static void add_counterexample(struct logs_events *events, const struct history *example) {
  for (size_t i = example->count > OPERATIONS_MAX ? example->count - OPERATIONS_MAX : 0; i < example->count;
       i++) {
    const struct operation *operation = &example->operations[i];
    const struct arguments arguments = operation_arguments(operation);
    char text[1500];
    arguments_print(&arguments, text, sizeof text);
    add(events, LOGS_OPERATION, operation->invoke_time_ns, operation->node, "%s sent: %s",
        history_label(example, i).text, text);
    operation_print(operation, text, sizeof text);
    if (operation->complete_event != NO_EVENT)
      add(events, LOGS_OPERATION, operation->complete_time_ns, operation->node, "%s done: %s",
          history_label(example, i).text, text);
  }
}

/* One write may have touched several entries. */
static void add_touches(struct logs_events *events, const struct logs_source *source) {
  const json_t *entry, *operation;
  json_t *seen = json_object();
  size_t i, k;
  json_array_foreach(json_object_get(json_object_get(source->result, REPLICA_DIFFERENCES), "entries"), i,
                     entry) {
    json_array_foreach(json_object_get(entry, "operations"), k, operation) {
      const char *index = COUNT_TEXT(document_integer(operation, "index", 0));
      if (!json_object_get(seen, index))
        add(events, LOGS_OPERATION, logs_time_of(source, operation, "at_ns", 1),
            node_number_of(document_string(operation, "node", "")), "%s (the replicas differ in %s)",
            document_string(operation, "text", ""), document_string(entry, "name", ""));
      json_object_set_new(seen, index, json_true());
    }
  }
  json_decref(seen);
}

/* A valid history can still have lost a write, which only the member "story" of the result shows. */
static void add_story(struct logs_events *events, const struct logs_source *source) {
  const json_t *event;
  size_t i;
  json_array_foreach(json_object_get(json_object_get(source->result, "story"), "events"), i, event) {
    if (document_is(event, "event", "answer"))
      add(events, LOGS_OPERATION, logs_time_of(source, event, "at_ns", 1),
          (int)document_integer(event, "node", 0), "done: %s", document_string(event, "text", ""));
  }
}

struct logs_events logs_events_of(const struct logs_source *source) {
  struct logs_events events = {};
  add_leaders(&events, source->timeline);
  add_phases(&events, source->timeline);
  add_faults(&events, source->timeline);
  add_exits(&events, source->timeline);
  add_touches(&events, source);
  if (source->counterexample)
    add_counterexample(&events, source->counterexample);
  else
    add_story(&events, source);
  return events;
}

void logs_events_free(struct logs_events *events) {
  for (size_t i = 0; i < events->count; i++)
    free((char *)events->rows[i].text);
  free(events->rows);
}

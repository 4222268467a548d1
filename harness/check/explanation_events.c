/* explanation_events.c: lists the faults, elections and operations around a violation. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/explanation_context.h"
#include "harness/common/document.h"

#define AROUND_MAX 40 /* Maximum number of faults and elections shown */

struct explanation_event {
  int64_t time_ns;
  size_t number; /* Insertion order, which breaks ties between simultaneous events */
  json_t *object;
};

struct events {
  struct explanation_event *items;
  size_t count, capacity;
};

static json_t *add(struct events *events, const struct explanation_context *context, int64_t time_ns,
                   const char *event, int32_t node, uint64_t term, const char *text) {
  json_t *object = json_pack("{s:I, s:s}", "at_ns", (json_int_t)(time_ns - context->zero_ns), "event", event);
  const struct wall_time wall = explanation_wall_time(context->source->timeline, time_ns);
  if (wall.full[0])
    json_object_set_new(object, "wall_time", json_string(wall.full));
  if (node >= 0)
    json_object_set_new(object, "node", json_integer(node));
  if (term != 0)
    json_object_set_new(object, "term", json_integer((json_int_t)term));
  json_object_set_new(object, "text", document_text(text));
  ARRAY_MAKE_ROOM(events->items, events->count, events->capacity);
  events->items[events->count] = (struct explanation_event){time_ns, events->count, object};
  events->count++;
  return object;
}

static void add_faults(struct events *events, const struct explanation_context *context) {
  const struct timeline *timeline = context->source->timeline;
  for (size_t i = 0; timeline && i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    char text[sizeof fault->name + sizeof fault->targets + 1];
    if (fault != context->last_fault && !timeline_fault_was_on(fault, context->from_ns, context->to_ns))
      continue;
    snprintf(text, sizeof text, "%s%s%s", fault->name, fault->targets[0] ? " " : "", fault->targets);
    add(events, context, fault->installed_ns, "fault", -1, 0, text);
    if (fault->healed_ns != 0 && fault->healed_ns <= context->to_ns)
      add(events, context, fault->healed_ns, "healed", -1, 0, text);
  }
}

/* Adds the changes of primary since the last fault or during the counterexample, and the last one before. */
static void add_primaries(struct events *events, const struct explanation_context *context) {
  const struct timeline *timeline = context->source->timeline;
  const struct timeline_fault *fault = context->last_fault;
  const int64_t from_ns =
      fault && fault->installed_ns < context->from_ns ? fault->installed_ns : context->from_ns;
  const struct serving_primary *both = context->split.primaries;
  char text[80];
  for (size_t i = 0; timeline && i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    const bool past = primary->claim
                          ? primary->replaced_ns != 0 && primary->replaced_ns <= from_ns
                          : i + 1 < timeline->primary_count && timeline->primaries[i + 1].time_ns <= from_ns;
    const uint64_t term = primary->node[0] ? timeline_term(timeline, primary) : 0;
    if (past || primary->time_ns > context->to_ns)
      continue;
    if (primary->claim && primary->claim->group)
      snprintf(text, sizeof text, "%s is primary of %s", primary->node, shortened(primary->claim->group, 40));
    else if (term != 0)
      snprintf(text, sizeof text, "%s is primary of term %" PRIu64, primary->node, term);
    else
      snprintf(text, sizeof text, "%s%s", primary->node,
               primary->node[0] ? " is primary" : "no primary is known");
    add(events, context, primary->time_ns, "primary", leaderships_node(primary->node), term, text);
  }
  if (both[1].node == 0)
    return;
  snprintf(text, sizeof text, "n%" PRId32 " serves as primary, and so does n%" PRId32, both[1].node,
           both[0].node);
  add(events, context, context->split.from_ns, "primary", both[1].node, 0, text);
}

static void add_operations(struct events *events, const struct explanation_context *context) {
  for (size_t i = 0; i < context->count; i++) {
    const struct operation *operation = operation_at(context, i);
    char text[600];
    operation_print_part(operation, context->source->history, text, sizeof text);
    for (int answered = 0; answered <= (operation->complete_event != NO_EVENT); answered++) {
      json_t *added = add(events, context, answered ? operation->complete_time_ns : operation->invoke_time_ns,
                          answered ? "answer" : "invoke", operation->node,
                          answered ? operation_term(operation) : 0, text);
      json_object_set_new(added, "operation", json_integer((json_int_t)i + 1));
      json_object_set_new(added, "process", json_integer(operation->process));
    }
  }
}

static int compare_times(const void *a, const void *b) {
  const struct explanation_event *first = a, *second = b;
  return COMPARE(first->time_ns, second->time_ns) ?: COMPARE(first->number, second->number);
}

/* Drops the oldest events until at most `limit` remain. Returns the number dropped. */
static size_t drop_oldest(struct events *events, size_t limit) {
  const size_t gone = events->count > limit ? events->count - limit : 0;
  if (events->count > 0)
    qsort(events->items, events->count, sizeof *events->items, compare_times);
  for (size_t i = 0; i < gone; i++)
    json_decref(events->items[i].object);
  if (gone > 0)
    memmove(events->items, events->items + gone, limit * sizeof *events->items);
  events->count -= gone;
  return gone;
}

void explanation_set_events(json_t *explanation, const struct explanation_context *context) {
  struct events events = {0};
  add_faults(&events, context);
  add_primaries(&events, context);
  const size_t left_out = drop_oldest(&events, AROUND_MAX);
  add_operations(&events, context);
  if (events.count > 0)
    qsort(events.items, events.count, sizeof *events.items, compare_times);
  json_t *array = json_array();
  for (size_t i = 0; i < events.count; i++)
    json_array_append_new(array, events.items[i].object);
  free(events.items);
  json_object_set_new(explanation, "events", array);
  json_object_set_new(explanation, "left_out", json_integer((json_int_t)left_out));
}

#include "harness/report/history/circumstances.h"

#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/store/timeline/leaderships.h"

#define PERIODS_MAX 5000u /* maximum length of each list */
#define NODES_MAX 64u
#define TARGETS_SIZE 300u

/* Appends a period to the list and returns it. `to_ns` is 0 if the period did not end. */
static json_t *add_period(json_t *list, const struct time_axis *axis, int64_t from_ns, int64_t to_ns) {
  json_t *period = json_pack("{s:I}", "from", (json_int_t)(from_ns - axis->zero));
  if (to_ns != 0)
    json_object_set_new(period, "to", json_integer(to_ns - axis->zero));
  json_array_append_new(list, period);
  return period;
}

static void set_text(json_t *object, const char *member, const char *text) {
  json_object_set_new(object, member, html_json_text(text_of(text)));
}

static json_t *list_leaderships(const struct explanation_source *source, const struct time_axis *axis) {
  json_t *list = json_array();
  struct leaderships leaderships = {0};
  if (axis->timed)
    leaderships_make(&leaderships, source->history, source->timeline, source->primary_reads);
  for (size_t i = 0; i < leaderships.count && i < PERIODS_MAX; i++) {
    const struct leadership *leadership = &leaderships.items[i];
    json_t *period = add_period(list, axis, leadership->since_ns,
                                leadership->last_ns == INT64_MAX ? 0 : leadership->last_ns);
    json_object_set_new(period, "node", json_integer(leadership->node));
    json_object_set_new(period, "term", json_integer((json_int_t)leadership->term));
    if (leadership->group)
      set_text(period, "group", leadership->group);
    if (source->timeline && source->timeline->has_unnamed_groups)
      json_object_set_new(period, "unrelated", json_true());
  }
  leaderships_free(&leaderships);
  return list;
}

/* -- Faults from the timeline ---------------------------------------------------------------------------- */

static json_t *list_faults(const struct timeline *timeline, const struct time_axis *axis) {
  json_t *list = json_array();
  for (size_t i = 0; i < timeline->fault_count && i < PERIODS_MAX; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (fault->skipped)
      continue;
    json_t *period = add_period(list, axis, timeline_fault_began_ns(fault), fault->healed_ns),
           *hits = json_array();
    set_text(period, "name", fault->name);
    set_text(period, "family", fault->family);
    set_text(period, "targets", fault->targets);
    for (int32_t node = 1; node <= (int32_t)NODES_MAX; node++)
      if ((timeline->node_count == 0 || (size_t)node <= timeline->node_count) &&
          timeline_fault_hits(timeline, fault, node))
        json_array_append_new(hits, json_pack("[i, s?]", node, timeline_fault_effect(timeline, fault, node)));
    json_object_set_new(period, "hits", hits);
  }
  return list;
}

/* -- Faults from the history's nemesis lines ------------------------------------------------------------- */

/* Returns the position of a nemesis line on the axis. Without times, that is the first invocation after the
 * line. */
static int64_t place_of(const struct history *history, const struct nemesis_event *event,
                        const struct time_axis *axis) {
  size_t low = 0, high = history->count;
  if (axis->timed)
    return event->time_ns;
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    if (history->operations[middle].invoke_index < event->index)
      low = middle + 1;
    else
      high = middle;
  }
  return low < history->count ? history->operations[low].invoke_event : history->event_count;
}

/* Returns the text that follows `word` and a hyphen: after_prefix("stop-partition", "stop") is "partition".
 * Returns "" if `text` equals `word`, and NULL if it does not start with that word. */
static const char *after_prefix(const char *text, const char *word) {
  const size_t size = strlen(word);
  if (strncmp(text, word, size) != 0 || (text[size] != '\0' && text[size] != '-'))
    return NULL;
  return text + size + (text[size] == '-');
}

/* Returns true if the nemesis function `f` ends the fault `name`, by Jepsen's naming conventions. */
static bool ends(const char *f, const char *name) {
  const char *what = after_prefix(f, "stop") ?: after_prefix(f, "heal");
  if (!what)
    what = after_prefix(f, "reset");
  if (what)
    return strstr(name, what) != NULL;
  return (after_prefix(f, "resume") && after_prefix(name, "pause")) ||
         ((after_prefix(f, "restart") || strcmp(f, "start") == 0) && after_prefix(name, "kill"));
}

static bool is_heal(const char *f) {
  return after_prefix(f, "stop") || after_prefix(f, "heal") || after_prefix(f, "reset") ||
         after_prefix(f, "resume") || after_prefix(f, "skip");
}

/* Fills in a period from a nemesis line. Assay's own lines include the fault's number, name and targets. */
static void describe_line(json_t *period, const char *f, const json_t *value, struct text as_written) {
  const char *name = document_string(value, "fault", f);
  const json_t *targets = json_object_get(value, "targets");
  json_t *hits = json_array();
  struct bytes text = {0};
  for (size_t i = 0; i < json_array_size(targets) && i < NODES_MAX; i++) {
    const char *target = json_string_value(json_array_get(targets, i)) ?: "?";
    bytes_append_format(&text, "%s%s", i > 0 ? " " : "", target);
    if (leaderships_node(target) > 0)
      json_array_append_new(hits, json_pack("[i, n]", leaderships_node(target)));
  }
  if (text.size == 0 && as_written.data && !text_equal(as_written, text_of("null")))
    bytes_append(&text, as_written.data, as_written.size < TARGETS_SIZE ? as_written.size : TARGETS_SIZE);
  set_text(period, "name", name);
  set_text(period, "family", document_string(value, "family", after_prefix(f, "start") ?: f));
  json_object_set_new(period, "targets", html_json_text(text_of_bytes(&text)));
  json_object_set_new(period, "hits", hits);
  json_object_set_new(period, "number", json_integer(document_integer(value, "number", 0)));
  bytes_free(&text);
}

/* Updates the list of faults with one nemesis line. Jepsen writes two "info" lines for each action, and the
 * second has more detail. */
static void follow_line(json_t *list, const struct nemesis_event *event, int64_t at,
                        const struct time_axis *axis) {
  const char *f = event->f.data ?: "nemesis";
  json_t *value = event->text.data ? json_loadb(event->text.data, event->text.size, 0, NULL) : NULL;
  const int64_t number = document_integer(value, "number", 0);
  bool ended = false;
  json_t *period, *begun = NULL;
  size_t i;
  json_array_foreach(list, i, period) {
    const char *name = document_string(period, "name", "");
    if (document_integer(period, "number", 0) != number)
      continue;
    const bool open = !json_object_get(period, "to");
    if (ends(f, number != 0 ? "" : name)) {
      ended = true;
      if (open)
        json_object_set_new(period, "to", json_integer(at - axis->zero));
    } else if (open && strcmp(name, document_string(value, "fault", f)) == 0) {
      begun = period;
    }
  }
  if (!ended && !is_heal(f) && (begun || json_array_size(list) < PERIODS_MAX))
    describe_line(begun ? begun : add_period(list, axis, at, 0), f, value, event->text);
  json_decref(value);
}

static json_t *list_own_faults(const struct history *history, const struct time_axis *axis) {
  json_t *list = json_array();
  for (size_t i = 0; i < history->nemesis_count && i < 4 * (size_t)PERIODS_MAX; i++) {
    const struct nemesis_event *event = &history->nemesis[i];
    if (!event->start)
      follow_line(list, event, place_of(history, event, axis), axis);
  }
  return list;
}

/* -- The fault-free period ------------------------------------------------------------------------------- */

static void add_availability_period(json_t *list, const struct time_axis *axis, int64_t from_ns,
                                    int64_t to_ns, const char *what, const char *text) {
  json_t *period = add_period(list, axis, from_ns, to_ns);
  set_text(period, "what", what);
  set_text(period, "text", text);
}

/* Lists the fault-free period, the machine's stalls (a sample if there are very many), and the first
 * operation that exceeded each availability bound. */
static json_t *list_availability(const struct timeline *timeline, const json_t *availability,
                                 const struct time_axis *axis) {
  const json_t *broken = json_object_get(availability, "broken");
  json_t *list = json_array();
  if (!json_object_get(availability, "from_ns"))
    return list;
  add_availability_period(list, axis, axis->zero + document_integer(availability, "from_ns", 0),
                          axis->zero + document_integer(availability, "to_ns", 0), "fault-free",
                          document_string(availability, "sentence", ""));
  for (size_t i = 0; timeline && i < timeline->stall_count; i += 1 + timeline->stall_count / PERIODS_MAX)
    add_availability_period(list, axis, timeline->stalls[i].from_ns, timeline->stalls[i].to_ns, "stall",
                            timeline->stalls[i].of);
  for (size_t i = 0; i < json_array_size(broken); i++) {
    const json_t *one = json_array_get(broken, i);
    const int64_t from_ns = axis->zero + document_integer(one, "at_ns", 0);
    add_availability_period(list, axis, from_ns, from_ns + document_integer(one, "waited_ns", 0), "broken",
                            document_string(one, "sentence", ""));
  }
  return list;
}

void circumstances_add(json_t *data, const struct explanation_source *source, const json_t *availability,
                       const struct time_axis *axis) {
  const struct timeline *timeline = source->timeline;
  json_object_set_new(data, "nodes", json_integer(timeline ? (json_int_t)timeline->node_count : 0));
  json_object_set_new(data, "leaderships", list_leaderships(source, axis));
  json_object_set_new(data, "faults",
                      timeline ? list_faults(timeline, axis) : list_own_faults(source->history, axis));
  json_object_set_new(data, "availability", list_availability(timeline, availability, axis));
}

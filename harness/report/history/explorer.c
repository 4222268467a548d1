#include "harness/report/history/explorer.h"

#include <inttypes.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/report/history/aliases.h"
#include "harness/report/history/blocks.h"
#include "harness/report/history/circumstances.h"
#include "harness/report/history/counterexample.h"
#include "harness/report/history/cycle.h"
#include "harness/report/history/lifelines.h"
#include "harness/report/history/split.h"
#include "histories/recorded.h"
#include "histories/transaction.h"

/* Maximum number of counterexample operations that are highlighted. */
#define MARKED_MAX 200u

extern const unsigned char report_explorer_html[]; /* embedded by CMakeLists.txt */

/* The operations that the page highlights, as positions in the history. */
struct marked_operations {
  uint32_t positions[MARKED_MAX + 2]; /* most important first */
  size_t count;
};

/* Returns the position in the counterexample of the operation that completed last. */
static size_t answered_last(const struct history *counterexample) {
  size_t last = 0;
  for (size_t i = 1; i < counterexample->count; i++) {
    const uint32_t event = counterexample->operations[i].complete_event;
    const uint32_t latest = counterexample->operations[last].complete_event;
    if (event != NO_EVENT && (latest == NO_EVENT || event > latest))
      last = i;
  }
  return last;
}

/* Returns the position in the counterexample of the operation whose result is wrong. The first choice is the
 * subject of the diagnosis, except for a lost write. The second is the operation that the checker marked as
 * contradicted, and the third is the one that completed last. */
static size_t contradicted_in(const struct explorer_source *source) {
  const struct history *counterexample = source->input.counterexample;
  const int64_t number = document_integer(json_object_get(source->diagnosis, "answer"), "operation", 0);
  if (number >= 1 && (size_t)number <= counterexample->count &&
      strcmp(document_string(source->diagnosis, "kind", ""), "lost-write") != 0)
    return (size_t)number - 1;
  for (size_t i = 0; source->input.roles && i < counterexample->count; i++)
    if (source->input.roles[i] == REASON_CONTRADICTED)
      return i;
  return answered_last(counterexample);
}

static json_t *mark(struct marked_operations *marked, const struct history *history,
                    const struct operation *operation) {
  char words[4000];
  operation_print(operation, words, sizeof words);
  marked->positions[marked->count++] = (uint32_t)(operation - history->operations);
  return json_pack("{s:I, s:o}", "position", (json_int_t)(operation - history->operations), "words",
                   html_json_text(text_of(words)));
}

/* Marks the operations of the counterexample, with the contradicted one first. */
static json_t *mark_counterexample(struct marked_operations *marked, const struct explorer_source *source) {
  const struct history *history = source->input.history, *counterexample = source->input.counterexample;
  json_t *marks = json_array();
  const size_t contradicted = counterexample && counterexample->count > 0 ? contradicted_in(source) : 0;
  for (size_t i = 0; counterexample && i < counterexample->count && i < MARKED_MAX; i++) {
    const size_t at = i == 0 ? contradicted : i - (i <= contradicted);
    const struct operation *operation = history_original_of(history, &counterexample->operations[at]);
    if (!operation)
      break;
    json_t *one = mark(marked, history, operation);
    json_object_set_new(one, "number", json_integer((json_int_t)at + 1));
    json_array_append_new(marks, one);
  }
  return marks;
}

/* Returns the event number, in the full history, of the counterexample's last completion, or NO_EVENT if
 * there is none. */
static uint32_t last_event_of(const struct explorer_source *source) {
  const struct history *counterexample = source->input.counterexample;
  const struct operation *last = NULL;
  if (counterexample && counterexample->count > 0)
    last = history_original_of(source->input.history,
                               &counterexample->operations[answered_last(counterexample)]);
  return last ? last->complete_event : NO_EVENT;
}

static void find_order(struct longest_order *order, const struct explorer_source *source) {
  const struct history *history = source->input.history;
  if (consistency_is_weak(history_as_intended(history).conventions.consistency) ||
      !family_traits[history_family(history)].has_points)
    return; /* Its order has no points within the intervals of the operations. */
  if (source->valid && source->result)
    longest_order_take(order, history, source->result->linearization, source->result->linearization_count);
  else if (source->valid && history->count <= BLOCKS_WORDS_MAX)
    longest_order_find(order, history, history->event_count + 1, source->initial);
  else if (last_event_of(source) != NO_EVENT)
    longest_order_find(order, history, last_event_of(source) + 1, source->initial);
}

/* Returns a JSON description of the longest linearizable prefix: its number of operations (`count`), its end
 * time (`until`) and the operation whose result ends it (`stuck`). If that result precedes the end of the
 * counterexample, `earlier` holds its explanation. Returns JSON null if no order was computed. */
static json_t *describe_order(struct marked_operations *marked, const struct explorer_source *source,
                              const struct longest_order *order, const struct time_axis *axis) {
  const struct history *history = source->input.history;
  if (!order->places && !order->stuck)
    return json_null();
  json_t *described = json_pack("{s:I}", "count", (json_int_t)order->count);
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const bool completion = operation->complete_event == order->events;
    if (!completion && operation->invoke_event != order->events)
      continue;
    json_object_set_new(described, "until",
                        json_integer(order_time(operation, completion, axis->timed) - axis->zero));
    if (order->stuck)
      json_object_set_new(described, "stuck", mark(marked, history, operation));
    break;
  }
  if (order->stuck && order->events < last_event_of(source)) {
    char *why = longest_order_explain(order, history, source->initial);
    json_object_set_new(described, "earlier", json_pack("{s:o}", "why", html_json_text(text_of(why))));
    free(why);
  }
  return described;
}

/* Returns an object that maps the number of each named process to its name. */
static json_t *name_processes(const struct history *history) {
  json_t *names = json_object();
  for (size_t i = 0; i < history->count; i++) {
    const int64_t process = history->operations[i].process;
    char number[24], name[PROCESS_TEXT_SIZE];
    if (!recorded_process_is_named(history, process))
      continue;
    snprintf(number, sizeof number, "%" PRId64, process);
    if (!json_object_get(names, number))
      json_object_set_new(names, number, document_text(recorded_process_text(history, process, name)));
  }
  return names;
}

static void append_charts(struct bytes *page, const struct explorer_source *source, json_t *aliases) {
  const struct history *history = source->input.history;
  if (!history || history->count == 0)
    return;
  const bool timed = history_is_timed(history);
  const struct time_axis axis = {timed, timed ? explanation_zero_ns(history, source->input.timeline) : 0};
  struct marked_operations marked = {0};
  struct longest_order order = {0};
  json_t *data = json_pack("{s:b, s:I}", "timed", timed, "total", (json_int_t)history->count);
  find_order(&order, source);
  json_object_set_new(data, "counterexample", mark_counterexample(&marked, source));
  json_object_set_new(data, "order", describe_order(&marked, source, &order, &axis));
  json_object_set_new(data, "split", timed ? split_of(source->diagnosis) : json_null());
  json_object_set_new(data, "names", name_processes(history));
  json_object_set(data, "aliases", aliases);
  json_object_set_new(data, "transactions", json_boolean(family_traits[history_family(history)].has_steps));
  /* Blocks hold no negative times, but operations can precede the start of the load. */
  const int64_t first_ns = history->operations[0].invoke_time_ns;
  const int64_t origin = timed && first_ns < axis.zero ? first_ns : axis.zero;
  document_set(data, "origin", origin - axis.zero);
  circumstances_add(data, &source->input, source->availability, &axis);
  blocks_add(data, &(struct blocks_source){.history = history,
                                           .timed = timed,
                                           .zero = origin,
                                           .order = &order,
                                           .centres = marked.positions, /* position 0 if nothing is marked */
                                           .centre_count = marked.count > 0 ? marked.count : 1});
  html_raw(page, (const char *)report_explorer_html);
  html_json(page, "data", data);
  json_decref(data);
  longest_order_free(&order);
}

size_t explorer_total(const char *page) {
  static const char member[] = "\"total\":";
  const char *data = strstr(page, "<script type=\"application/json\" id=\"data\">{\"timed\":");
  const char *total = data ? strstr(data, member) : NULL;
  return total ? strtoul(total + strlen(member), NULL, 10) : 0;
}

/* Appends a tag such as "[2] at n1", which identifies a counterexample operation in the charts. */
static void append_tag(struct bytes *page, const struct history *counterexample, size_t at,
                       size_t contradicted) {
  html_format(page, "<b%s>%s", at == contradicted ? " class=\"impossible\"" : "",
              history_label(counterexample, at).text);
  if (counterexample->operations[at].node >= 0)
    html_format(page, " at n%" PRId32, counterexample->operations[at].node);
  html_raw(page, "</b>");
}

/* Appends the checker's explanation. Each "(index 24)" that refers to a counterexample operation gets its
 * tag. */
static void append_explanation(struct bytes *page, const struct explorer_source *source) {
  static const char word[] = "(index ";
  const struct history *counterexample = source->input.counterexample;
  const size_t count = counterexample ? counterexample->count : 0,
               contradicted = count > 0 ? contradicted_in(source) : 0;
  char *text = xstrdup(source->explanation), *rest = text;
  html_raw(page, "<pre id=\"explanation\">");
  for (char *found = text, *end; (found = strstr(found, word)); found = end) {
    const uint64_t index = strtoull(found + strlen(word), &end, 10);
    size_t at = 0;
    while (at < count && counterexample->operations[at].invoke_index != index)
      at++;
    if (at == count || *end != ')' || end == found + strlen(word))
      continue;
    *end = '\0';
    html_text(page, rest);
    html_raw(page, ", ");
    append_tag(page, counterexample, at, contradicted);
    *end = ')';
    rest = end;
  }
  html_text(page, rest);
  html_raw(page, "</pre>\n");
  free(text);
  if (count < 2)
    return;
  html_raw(page, "<p id=\"impossible\" class=\"dim\">The impossible result, shown in red below, is ");
  append_tag(page, counterexample, contradicted, contradicted);
  html_format(page, " (index %" PRIu64 "). It contradicts the rest of the counterexample.</p>\n",
              counterexample->operations[contradicted].invoke_index);
}

static void append_reason(struct bytes *page, const struct explorer_source *source) {
  if (source->diagnosis) {
    html_raw(page, "<p class=\"summary\">");
    html_text(page, document_string(source->diagnosis, "sentence", ""));
    html_raw(page, ".</p>\n");
  }
  if (source->explanation)
    append_explanation(page, source);
  cycle_append(page, source->cycle, source->input.counterexample, source->input.history);
}

static void append_steps(struct bytes *page, const struct explorer_source *source, const json_t *aliases) {
  static const struct timeline nothing;
  const struct history *counterexample = source->input.counterexample;
  const struct timeline *timeline = source->input.timeline ? source->input.timeline : &nothing;
  const int64_t zero_ns = explanation_zero_ns(source->input.history, timeline);
  const size_t contradicted = counterexample && counterexample->count > 0 ? contradicted_in(source) : 0;
  if (counterexample || source->diagnosis)
    html_raw(page, "<h2>The violation, step by step</h2>\n");
  if (counterexample)
    counterexample_append(page, counterexample, source->input.history, contradicted, aliases, timeline,
                          zero_ns);
  if (source->diagnosis)
    lifelines_append(page, source->diagnosis, counterexample, contradicted, aliases, timeline, zero_ns);
}

void explorer_append(struct bytes *page, const struct explorer_source *source) {
  append_reason(page, source);
  json_t *aliases = aliases_new(source->input.history ? source->input.history : source->input.counterexample);
  struct explorer_source drawn = *source;
  struct timeline timeline = {0};
  if (source->input.timeline) {
    timeline = split_add_to_timeline(source->input.timeline, source->diagnosis,
                                     explanation_zero_ns(source->input.history, source->input.timeline));
    drawn.input.timeline = &timeline;
  }
  append_charts(page, &drawn, aliases);
  append_steps(page, &drawn, aliases);
  free(timeline.leaderships);
  json_decref(aliases);
}

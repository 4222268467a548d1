/* lifelines.c: the diagram is a table whose rows grow with their text, so that no label is truncated:
 *
 *              n1    n2    n3    process 4
 *    4.706 s   ┃     │     │     │          fault partition-stalled n1
 *    5.296 s   ┆     ┃     │     │          n2 is primary of term 4
 *    5.551 s   ┆◀━━━━┃━━━━━│━━━━━│          [2] stat /a
 *    5.552 s   ┆━━━━━┃━━━━━│━━━━▶│          [2] ok file */
#include "harness/report/history/lifelines.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/common/html.h"
#include "harness/report/history/aliases.h"
#include "harness/store/timeline/leaderships.h"
#include "histories/recorded.h"

#define NODES_MAX 9
#define CLIENTS_MAX 8

struct lifelines {
  const struct timeline *timeline;
  const struct history *counterexample;
  const json_t *aliases;
  int64_t zero_ns;
  int32_t nodes[NODES_MAX];
  size_t node_count;
  int64_t clients[CLIENTS_MAX]; /* process numbers */
  size_t client_count;
};

/* -- Choosing the columns -------------------------------------------------------------------------------- */

static void add_node(struct lifelines *lines, int32_t node) {
  size_t at = lines->node_count;
  for (size_t i = 0; i < lines->node_count; i++)
    if (lines->nodes[i] == node)
      return;
  if (node < 1 || lines->node_count == NODES_MAX)
    return;
  for (; at > 0 && lines->nodes[at - 1] > node; at--)
    lines->nodes[at] = lines->nodes[at - 1];
  lines->nodes[at] = node;
  lines->node_count++;
}

static bool add_client(struct lifelines *lines, int64_t process) {
  for (size_t i = 0; i < lines->client_count; i++)
    if (lines->clients[i] == process)
      return true;
  if (lines->client_count == CLIENTS_MAX)
    return false;
  lines->clients[lines->client_count++] = process;
  return true;
}

/* Chooses the nodes and clients that the events mention and, in a cluster of at most five nodes, all other
 * nodes. Returns false if there are more than CLIENTS_MAX clients or no nodes. */
static bool choose_lines(struct lifelines *lines, const json_t *events) {
  size_t i;
  const json_t *event;
  json_array_foreach(events, i, event) {
    add_node(lines, (int32_t)document_integer(event, "node", -1));
    if (json_object_get(event, "process") && !add_client(lines, document_integer(event, "process", 0)))
      return false;
  }
  for (size_t node = 1; node <= lines->timeline->node_count && lines->timeline->node_count <= 5; node++)
    add_node(lines, (int32_t)node);
  return lines->node_count > 0;
}

/* Returns the column of the event's node or client, or -1 if it has none. Clients come after the nodes. */
static int column_of(const struct lifelines *lines, const json_t *event, bool client) {
  const int64_t wanted = document_integer(event, client ? "process" : "node", -1);
  for (size_t i = 0; i < (client ? lines->client_count : lines->node_count); i++)
    if ((client ? lines->clients[i] : lines->nodes[i]) == wanted)
      return (int)(client ? lines->node_count + i : i);
  return -1;
}

/* -- Styling a node's line ------------------------------------------------------------------------------- */

static bool is_primary(const struct timeline *timeline, int32_t node, int64_t at_ns) {
  for (size_t i = 0; i < timeline->leadership_count; i++) {
    const struct timeline_leadership *leadership = &timeline->leaderships[i];
    if (leaderships_node(leadership->node) == node && leadership->from_ns <= at_ns &&
        (leadership->gone_ns == 0 || leadership->gone_ns > at_ns))
      return true;
  }
  return leaderships_node(timeline_primary_at(timeline, at_ns)) == node;
}

/* Returns the effect, such as "cut off", of the most recently injected fault that affects the node at
 * `at_ns`, or NULL if there is none. */
static const char *effect_on(const struct timeline *timeline, int32_t node, int64_t at_ns) {
  for (size_t i = timeline->fault_count; i-- > 0;) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const char *effect = timeline_fault_effect(timeline, fault, node);
    if (effect && timeline_fault_was_on(fault, at_ns, at_ns) && fault->healed_ns != at_ns &&
        timeline_fault_hits(timeline, fault, node))
      return effect;
  }
  return NULL;
}

static const char *class_of(const struct lifelines *lines, size_t column, int64_t at_ns) {
  if (column >= lines->node_count)
    return "client";
  const char *effect = effect_on(lines->timeline, lines->nodes[column], at_ns);
  const bool cut = effect && strcmp(effect, "cut off") == 0;
  if (effect && !cut)
    return "down";
  if (is_primary(lines->timeline, lines->nodes[column], at_ns))
    return cut ? "primary cut" : "primary";
  return cut ? "cut" : "";
}

/* ---- Rows ---- */

/* Appends the part of an arrow that crosses this column. `from` and `to` are -1 if there is no arrow. */
static void append_arrow(struct bytes *page, int column, int from, int to) {
  const int least = from < to ? from : to, most = from < to ? to : from;
  if (from < 0 || to < 0 || column < least || column > most)
    return;
  const char *part = "";
  if (column == from)
    part = " begin";
  else if (column == to)
    part = " end";
  html_format(page, "<u class=\"%s%s\"></u>", from < to ? "right" : "left", part);
}

static void append_cells(struct bytes *page, const struct lifelines *lines, const json_t *event,
                         int64_t at_ns) {
  const char *kind = document_string(event, "event", "");
  const bool is_invocation = strcmp(kind, "invoke") == 0, answered = strcmp(kind, "answer") == 0;
  const int node = column_of(lines, event, false), client = column_of(lines, event, true);
  for (size_t i = 0; i < lines->node_count + lines->client_count; i++) {
    html_format(page, "<div class=\"line %s\">", class_of(lines, i, at_ns));
    if (is_invocation || answered)
      append_arrow(page, (int)i, is_invocation ? client : node, is_invocation ? node : client);
    if ((int)i == node && !is_invocation && !answered)
      html_raw(page, "<u class=\"mark\"></u>");
    html_raw(page, "</div>");
  }
}

static void append_words(struct bytes *page, const struct lifelines *lines, const json_t *event) {
  const char *kind = document_string(event, "event", "");
  const int64_t number = document_integer(event, "operation", 0);
  char text[4000];
  if (!lines->counterexample || number < 1 || (size_t)number > lines->counterexample->count) {
    const bool fault = strcmp(kind, "primary") != 0;
    html_format(page, "<div class=\"words %s\">", fault ? "fault" : "role");
    html_text(page, fault ? kind : "");
    html_raw(page, fault ? " " : "");
    html_text(page, document_string(event, "text", ""));
  } else {
    const struct operation *operation = &lines->counterexample->operations[number - 1];
    const bool is_invocation = strcmp(kind, "invoke") == 0;
    const struct arguments arguments = operation_arguments(operation);
    if (is_invocation)
      arguments_print(&arguments, text, sizeof text);
    else
      result_print(operation, text, sizeof text);
    html_format(page, "<div class=\"words\"><b>%s</b> %s<code>",
                history_label(lines->counterexample, (size_t)number - 1).text, is_invocation ? "" : "→ ");
    html_text(page, text);
    html_raw(page, "</code>");
    if (!is_invocation && operation->node >= 0)
      html_format(page, " <small>%s</small>",
                  explanation_place(operation->node, operation_term(operation), text));
  }
  html_raw(page, "</div>");
}

/* Writes the label of a client's line: "alice" or "p7". */
static const char *client_label(const struct lifelines *lines, int64_t process, char out[PROCESS_TEXT_SIZE]) {
  if (lines->counterexample && recorded_process_is_named(lines->counterexample, process))
    return recorded_process_text(lines->counterexample, process, out);
  snprintf(out, PROCESS_TEXT_SIZE, "p%" PRId64, aliases_get(lines->aliases, process));
  return out;
}

static size_t longest_label(const struct lifelines *lines) {
  char label[PROCESS_TEXT_SIZE];
  size_t longest = 0;
  for (size_t i = 0; i < lines->client_count; i++) {
    const size_t length = strlen(client_label(lines, lines->clients[i], label));
    longest = length > longest ? length : longest;
  }
  return longest;
}

static void append_heads(struct bytes *page, const struct lifelines *lines) {
  char label[PROCESS_TEXT_SIZE];
  html_raw(page, "<div class=\"step head\"><div></div>");
  for (size_t i = 0; i < lines->node_count; i++)
    html_format(page, "<div>n%" PRId32 "</div>", lines->nodes[i]);
  for (size_t i = 0; i < lines->client_count; i++)
    html_element(page, "div", NULL, client_label(lines, lines->clients[i], label));
  html_raw(page, "<div></div></div>\n");
}

void lifelines_append(struct bytes *page, const json_t *diagnosis, const struct history *counterexample,
                      size_t contradicted, const json_t *aliases, const struct timeline *timeline,
                      int64_t zero_ns) {
  struct lifelines lines = {
      .timeline = timeline, .counterexample = counterexample, .aliases = aliases, .zero_ns = zero_ns};
  const json_t *events = json_object_get(diagnosis, "events"), *event;
  size_t i;
  if (!choose_lines(&lines, events))
    return;
  html_format(page, "<div class=\"wide\"><div class=\"lifelines\" style=\"--lines:%zu;--label:%zu\">\n",
              lines.node_count + lines.client_count, longest_label(&lines));
  append_heads(page, &lines);
  json_array_foreach(events, i, event) {
    const int64_t at_ns = document_integer(event, "at_ns", 0);
    char time[EXPLANATION_TIME_SIZE];
    html_format(page, "<div class=\"step%s\"><div class=\"time\">%s</div>",
                document_integer(event, "operation", 0) == (int64_t)contradicted + 1 ? " impossible" : "",
                explanation_time_cell(at_ns, time));
    append_cells(page, &lines, event, at_ns + zero_ns);
    append_words(page, &lines, event);
    html_raw(page, "</div>\n");
  }
  html_raw(page, "</div></div>\n"
                 "<p class=\"dim\">Time runs downwards, not to scale. A node's line is thick while it "
                 "is the primary, dashed while it is cut off, and dotted while it is down.");
  if (lines.client_count > 0)
    html_raw(page, " Arrows show requests and responses between a client process (p) and the node that "
                   "responded, which may not be the first node that the client tried.");
  html_raw(page, "</p>\n");
}

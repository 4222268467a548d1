#include "harness/report/history/cycle.h"

#include <math.h>

#include "harness/common/document.h"
#include "harness/common/html.h"

#define DRAWN_MAX 16 /* A longer cycle is only listed. */
#define NODE_RADIUS 20.0
#define MARGIN 70.0 /* Leaves room for the labels of the edges */

/* Returns the position in the counterexample of an edge's end, or the counterexample's size. */
static size_t position_of(const struct history *counterexample, const json_t *edge, const char *end) {
  const uint64_t index = (uint64_t)document_integer(edge, end, -1);
  size_t at = 0;
  while (at < counterexample->count && counterexample->operations[at].invoke_index != index)
    at++;
  return at;
}

/* The transactions lie clockwise on a circle around the origin, beginning on the left. */
static void append_drawing(struct bytes *page, const json_t *cycle, const struct history *counterexample) {
  const size_t count = json_array_size(cycle);
  const double radius = 40 + 14 * (double)count, turn = 2 * M_PI / (double)count,
               gap = (NODE_RADIUS + 4) / radius;
  const double width = 2 * (radius + MARGIN), height = 2 * (radius + MARGIN / 2);
  html_format(
      page,
      "<svg role=\"img\" aria-label=\"A cycle of %zu transactions\" width=\"%.0f\" viewBox=\"%.0f %.0f %.0f %.0f\">"
      "<marker id=\"cycle-arrow\" viewBox=\"0 0 8 8\" refX=\"7\" refY=\"4\" markerWidth=\"6\" markerHeight=\"6\" orient=\"auto\">"
      "<polygon points=\"0,0 8,4 0,8\"/></marker>\n",
      count, width, -width / 2, -height / 2, width, height);
  for (size_t i = 0; i < count; i++) {
    const json_t *edge = json_array_get(cycle, i);
    const double from = M_PI + turn * (double)i, to = from + turn, middle = from + turn / 2;
    html_format(page, "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"%.0f\"/><text x=\"%.1f\" y=\"%.1f\">T%zu</text>",
                radius * cos(from), radius * sin(from), NODE_RADIUS, radius * cos(from), radius * sin(from),
                position_of(counterexample, edge, "from") + 1);
    html_format(page, "<path d=\"M%.1f %.1fA%.0f %.0f 0 0 1 %.1f %.1f\" marker-end=\"url(#cycle-arrow)\"/>",
                radius * cos(from + gap), radius * sin(from + gap), radius, radius, radius * cos(to - gap),
                radius * sin(to - gap));
    html_format(page, "<text x=\"%.1f\" y=\"%.1f\">", (radius + MARGIN / 2) * cos(middle),
                (radius + MARGIN / 4) * sin(middle));
    html_text(page, document_string(edge, "kind", ""));
    html_raw(page, "</text>\n");
  }
  html_raw(page, "</svg>\n");
}

static void append_legend(struct bytes *page, const json_t *cycle, const struct history *counterexample,
                          const struct history *whole) {
  html_raw(page, "<div>\n");
  for (size_t i = 0; i < json_array_size(cycle); i++) {
    const json_t *edge = json_array_get(cycle, i);
    const size_t from = position_of(counterexample, edge, "from");
    char text[4000];
    operation_print_part(&counterexample->operations[from], whole, text, sizeof text);
    html_format(page, "<div class=\"what\"><b>T%zu</b> ", from + 1);
    html_element(page, "code", NULL, text);
    html_format(page, "<small>precedes T%zu (", position_of(counterexample, edge, "to") + 1);
    html_text(page, document_string(edge, "kind", ""));
    html_raw(page, "): ");
    html_text(page, document_string(edge, "reason", ""));
    html_raw(page, "</small></div>\n");
  }
  html_raw(page, "</div>");
}

void cycle_append(struct bytes *page, const json_t *cycle, const struct history *counterexample,
                  const struct history *whole) {
  const size_t count = json_array_size(cycle);
  if (count < 2 || !counterexample)
    return;
  for (size_t i = 0; i < count; i++)
    if (position_of(counterexample, json_array_get(cycle, i), "from") == counterexample->count)
      return;
  html_raw(page, "<div id=\"cycle\">");
  if (count <= DRAWN_MAX)
    append_drawing(page, cycle, counterexample);
  append_legend(page, cycle, counterexample, whole);
  html_raw(
      page,
      "</div>\n<p class=\"dim\">Each transaction must precede the next, so none can come first. Only the steps and list "
      "elements that the violation needs are shown.</p>\n");
}

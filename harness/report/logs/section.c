/* section.c: the timeline as a section of a report. */
#include <limits.h>
#include <sys/stat.h>

#include "harness/check/explanation.h"
#include "harness/common/html.h"
#include "harness/report/logs/logs.h"
#include "harness/store/result.h"

struct section {
  const struct logs_source *source;
  struct bytes rows;
  unsigned nodes; /* Those with a line; bit 0 is n1. */
};

static const char *class_of(const struct logs_row *row) {
  if (row->kind == LOGS_LINE)
    return row->names_key ? "key" : "plain";
  return row->kind == LOGS_OMITTED ? "omitted" : "moment";
}

static bool append_row(void *context, const struct logs_row *row) {
  struct section *section = context;
  char time[EXPLANATION_TIME_SIZE];
  html_raw(&section->rows, "<small>");
  if (row->time_ns != LOG_UNDATED)
    html_format(&section->rows, "%s · %s",
                explanation_time_cell(row->time_ns - section->source->zero_ns, time),
                explanation_wall_time(section->source->timeline, row->time_ns).of_day);
  if (row->node > 0)
    html_format(&section->rows, "</small><b>n%d</b>", row->node);
  else
    html_raw(&section->rows, "</small><b></b>");
  html_format(&section->rows, "<pre class=\"%s\">", class_of(row));
  html_text(&section->rows, row->text);
  html_raw(&section->rows, "</pre>\n");
  if (row->kind == LOGS_LINE && row->node > 0)
    section->nodes |= 1u << (row->node - 1);
  return true;
}

static const char *reason_for_no_lines(const char *run) {
  bool has_log = false, has_text = false;
  for (int node = 1; node <= CLUSTER_NODES_MAX; node++) {
    char path[PATH_MAX];
    struct stat info;
    snprintf(path, sizeof path, "%s/nodes/n%d/log", run, node);
    if (stat(path, &info) != 0)
      continue;
    has_log = true;
    has_text |= info.st_size > 0;
  }
  if (has_text)
    return "They logged nothing around the violation. <code>assay logs --all</code> prints every line.";
  if (has_log)
    return "Their logs are empty. Assay records what a node writes to standard output and standard error.";
  return "This run has no logs of its nodes.";
}

void logs_append(struct bytes *page, const struct logs_source *source) {
  if (result_verdict(source->result) != RUN_INVALID)
    return;
  struct section section = {source};
  logs_merge(source, &(struct logs_request){}, append_row, &section);
  if (section.nodes != 0) {
    html_raw(
        page,
        "<h2 id=\"logs\">What the nodes logged</h2>\n<p class=\"dim\">The lines around the violation, those that name its "
        "keys, and rare ones, at the times when Assay saw them. <code>assay logs --all</code> prints every line of");
    for (int node = 1; node <= CLUSTER_NODES_MAX; node++)
      if (section.nodes >> (node - 1) & 1)
        html_format(page, " <a href=\"nodes/n%d/log\">nodes/n%d/log</a>", node, node);
    html_raw(page, ".</p>\n<div class=\"log\">\n");
    bytes_append(page, section.rows.data, section.rows.size);
    html_raw(page, "</div>\n");
  } else {
    html_format(page, "<h2 id=\"logs\">What the nodes logged</h2>\n<p>%s</p>\n",
                reason_for_no_lines(source->run));
  }
  bytes_free(&section.rows);
}

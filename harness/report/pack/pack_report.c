/* All text from the run goes into indented code blocks, where a tracker interprets no markup, link or
 * mention. */
#include "harness/report/pack/pack_report.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/judge/class.h"
#include "harness/judge/recurrence.h"
#include "harness/report/pack/pack_readme.h"
#include "harness/store/system_copy.h"

#define ROWS_MAX 15
#define WIDTH 100

struct report {
  struct bytes *page;
  json_t *test, *result, *recorded, *shrunk, *recurrence, *omitted;
};

static void append_line(struct bytes *page, const char *format, ...) __attribute__((format(printf, 2, 3)));
static void append_line(struct bytes *page, const char *format, ...) {
  char line[4000];
  va_list arguments;
  va_start(arguments, format);
  text_vformat(line, sizeof line, format, arguments);
  va_end(arguments);
  bytes_append_format(page, "    %s\n", shown(line));
}

/* A tracker does not wrap code, so this does. */
static void append_paragraph(struct bytes *page, const char *text) {
  for (int rows = 0; *text && rows < ROWS_MAX; rows++) {
    size_t size = strnlen(text, WIDTH);
    size += strcspn(text + size, " ");
    size = strcspn(text, "\n") < size ? strcspn(text, "\n") : size;
    append_line(page, "%.*s", (int)size, text);
    text += size + strspn(text + size, " \n");
  }
  bytes_append_format(page, *text ? "    …\n\n" : "\n");
}

static void end_rows(struct bytes *page, size_t count) {
  if (count > ROWS_MAX)
    append_line(page, "and %zu more", count - ROWS_MAX);
  bytes_append_format(page, "\n");
}

static void append_setting(const struct report *report) {
  const json_t *versions = json_object_get(report->test, "versions"),
               *machine = json_object_get(report->test, "machine");
  const char *system = document_string(report->result, "system", NULL);
  bytes_append_format(report->page, "## Version and command\n\n");
  append_line(report->page, "system   %s", system ?: "Assay's reference master");
  if (system)
    append_line(report->page, "version  %s", document_string(versions, "system", "not recorded"));
  append_line(report->page, "tested   %s with Assay %s (%s), Linux %s on %s",
              document_string(report->test, "began", "?"), document_string(versions, "assay", "?"),
              document_string(versions, "commit", "?"), document_string(machine, "kernel", "?"),
              document_string(machine, "architecture", "?"));
  append_line(report->page, "command  %s", document_string(report->test, "command", "unknown"));
  bytes_append_format(report->page, "\n");
}

static void append_fault(struct bytes *page, const json_t *fault) {
  struct bytes text = {0};
  const char *name;
  json_t *value;
  size_t i;
  bytes_append_format(&text, "%8.3f s  %s", document_number(fault, "at_ms", 0) / 1e3,
                      document_string(fault, "fault", "?"));
  json_array_foreach(json_object_get(fault, "targets"), i, value) {
    bytes_append_format(&text, " %s%s", json_string_value(value) ?: "?",
                        json_equal(value, json_object_get(fault, "primary")) ? " (primary)" : "");
  }
  if (json_object_get(fault, "for_ms"))
    bytes_append_format(&text, " for %.3f s", document_number(fault, "for_ms", 0) / 1e3);
  json_object_foreach(json_object_get(fault, "numbers"), name, value) {
    if (strcmp(name, "draw") != 0)
      bytes_append_format(&text, ", %s %g", name, json_number_value(value));
  }
  append_line(page, "%s", (const char *)text.data);
  bytes_free(&text);
}

static void append_faults(const struct report *report) {
  const json_t *faults = json_object_get(report->shrunk ?: report->recorded, "faults");
  const size_t recorded = json_array_size(json_object_get(report->recorded, "faults"));
  bytes_append_format(report->page, "## Faults\n\nThe recorded schedule has %zu fault%s.", recorded,
                      recorded == 1 ? "" : "s");
  if (report->shrunk)
    bytes_append_format(report->page, json_array_size(faults) > 0
                                          ? " The shrunk schedule causes the same class of violation:"
                                          : " The violation needs none.");
  bytes_append_format(report->page, json_array_size(faults) > 0 ? "\n\n" : "\n");
  for (size_t i = 0; i < json_array_size(faults) && i < ROWS_MAX; i++)
    append_fault(report->page, json_array_get(faults, i));
  end_rows(report->page, json_array_size(faults));
}

static bool append_rate(const struct report *report, const json_t *schedule, const char *name) {
  const struct recurrence measured = recurrence_find(report->recurrence, schedule);
  if (measured.tries > 0)
    bytes_append_format(
        report->page, "Under the %s schedule, the violation recurred in %" PRId64 " of %" PRId64 " tries.\n",
        name, measured.recurred, measured.tries);
  return measured.tries > 0;
}

static void append_recurrence(const struct report *report) {
  bytes_append_format(report->page, "## Recurrence\n\n");
  const bool has_shrunk = append_rate(report, report->shrunk, "shrunk");
  if (!append_rate(report, report->recorded, "recorded") && !has_shrunk)
    bytes_append_format(report->page, "Not measured: the violation was seen once.\n");
  bytes_append_format(report->page, "\n");
}

static void append_timeline(struct bytes *page, const json_t *events) {
  size_t rows = 0;
  for (size_t i = 0; i < json_array_size(events); i++) {
    const json_t *event = json_array_get(events, i);
    const char *kind = document_string(event, "event", "");
    char answer[80];
    snprintf(answer, sizeof answer, "n%" PRId64 " answers [%" PRId64 "]", document_integer(event, "node", 0),
             document_integer(event, "operation", 0));
    char time[EXPLANATION_TIME_SIZE];
    const bool is_answer = strcmp(kind, "answer") == 0 && json_object_get(event, "node");
    if (strcmp(kind, "invoke") != 0 && rows++ < ROWS_MAX)
      append_line(page, "%10s  %s  %-7s  %s",
                  explanation_time_cell(document_integer(event, "at_ns", 0), time),
                  document_string(event, "wall_time", ""), kind,
                  is_answer ? answer : document_string(event, "text", ""));
  }
  if (rows > 0)
    end_rows(page, rows);
}

static void append_counterexample(const struct report *report) {
  const json_t *operations = json_object_get(report->result, "counterexample_operations"),
               *context = json_object_get(report->result, "story");
  if (!operations && !context)
    return;
  bytes_append_format(report->page,
                      "## Counterexample\n\nThis is from the original run, whose logs are in `nodes/`.\n\n");
  for (size_t i = 0; i < json_array_size(operations) && i < ROWS_MAX; i++)
    append_line(report->page, "[%zu] %s", i + 1, json_string_value(json_array_get(operations, i)) ?: "?");
  if (operations) {
    end_rows(report->page, json_array_size(json_object_get(report->result, "counterexample")));
    append_paragraph(report->page, document_string(report->result, "explanation", ""));
  }
  if (context)
    append_paragraph(report->page, document_string(context, "sentence", ""));
  append_timeline(report->page, json_object_get(context, "events"));
}

static void append_instructions(const struct report *report, const char *name) {
  const char *path;
  json_t *reason;
  size_t rows = 0;
  bytes_append_format(report->page,
                      "## To reproduce\n\nInstall Assay and the system, unpack the archive, and run:\n\n");
  append_line(report->page, "assay replay ./%s%s", name,
              result_is_invalid(report->result) ? " --confirm" : "");
  bytes_append_format(
      report->page,
      "\nIt asks for `--trust` before it executes anything that the archive chooses. Set a variable of the "
      "command above to use your own path or version.\n");
  if (json_object_size(report->omitted) == 0)
    return;
  bytes_append_format(report->page, "\nThe copy of the system's folder in `system/` lacks:\n\n");
  json_object_foreach(report->omitted, path, reason) {
    if (rows++ < ROWS_MAX)
      append_line(report->page, "%s (%s)", path, json_string_value(reason) ?: "?");
  }
  end_rows(report->page, rows);
}

void pack_report(const char *run, const char *name, struct bytes *page) {
  const struct report report = {page,
                                pack_document(run, "test.json"),
                                pack_document(run, "result.json"),
                                pack_document(run, "schedule.json"),
                                pack_document(run, SHRUNK_SCHEDULE_FILE),
                                pack_document(run, RECURRENCE_FILE),
                                pack_document(run, SYSTEM_OMITTED_FILE)};
  if (report.result) {
    const bool is_invalid = result_is_invalid(report.result);
    const char *otherwise =
        verdict_result_exit_code(report.result) == 0 ? "no violation was found" : "inconclusive";
    bytes_append_format(page, "# Result of a test with Assay: %s\n\n",
                        is_invalid ? class_title(report.result).text : otherwise);
    append_paragraph(page, document_string(report.result, "sentence", ""));
    char *remarks = result_remarks(report.result, REMARKS_ALL, ""), *state = NULL;
    for (char *line = strtok_r(remarks, "\n", &state); line; line = strtok_r(NULL, "\n", &state))
      append_paragraph(page, line);
    free(remarks);
    append_setting(&report);
    append_faults(&report);
    if (is_invalid)
      append_recurrence(&report);
    append_counterexample(&report);
    append_instructions(&report, name);
  }
  json_t *const documents[] = {report.test,   report.result,     report.recorded,
                               report.shrunk, report.recurrence, report.omitted};
  for (size_t i = 0; i < ARRAY_SIZE(documents); i++)
    json_decref(documents[i]);
}

#include "harness/report/repeat.h"

#include <stdlib.h>

#include "harness/report/elements.h"
#include "harness/store/store.h"

#define FAULTS_SHOWN_MAX 200
#define SHRUNK_SCHEDULE "schedule-shrunk.json"

static void append_fault(struct bytes *page, const json_t *fault) {
  static const char *const members[] = {"fault", "targets", "primary"};
  char at[COUNT_TEXT_SIZE] = "–", length[COUNT_TEXT_SIZE];
  /* Like the headline, the table gives the time at which the fault took effect. */
  if (json_is_number(json_object_get(fault, "at_ms")))
    snprintf(at, sizeof at, "%.3f s",
             (document_number(fault, "at_ms", 0) + document_number(fault, "took_ms", 0)) / 1e3);
  html_raw(page, "<tr>");
  html_element(page, "td", nullptr, at);
  html_element(page, "td", nullptr, element_figure(fault, "for_ms", length) ?: "–");
  for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
    const json_t *value = json_object_get(fault, members[i]);
    html_raw(page, "<td class=\"text\">");
    element_value(page, json_is_null(value) ? nullptr : value);
    html_raw(page, "</td>");
  }
  html_raw(page, "</tr>\n");
}

void repeat_append_faults(struct bytes *page, const json_t *schedule) {
  const json_t *faults = json_object_get(schedule, "faults");
  const size_t count = json_array_size(faults);
  if (count == 0) {
    html_raw(page, "<p>No faults were injected.</p>\n");
    return;
  }
  html_raw(
      page,
      "<div class=\"wide\"><table class=\"schedule\"><tr><th>at</th><th>for</th><th class=\"text\">fault</th>"
      "<th class=\"text\">targets</th><th class=\"text\">primary at the time</th></tr>\n");
  for (size_t i = 0; i < count && i < FAULTS_SHOWN_MAX; i++)
    append_fault(page, json_array_get(faults, i));
  html_raw(page, "</table></div>\n");
  if (count > FAULTS_SHOWN_MAX)
    html_format(page, "<p class=\"dim\">… and %zu more.</p>\n", count - FAULTS_SHOWN_MAX);
}

void repeat_append_replays(struct bytes *page, const char *run) {
  struct bytes line = {};
  char *shrunk = path_join(run, SHRUNK_SCHEDULE);
  bytes_append_format(&line, "assay replay %s%s", shell_word(run), store_flag_of_run(run));
  element_command(page, "To replay the recorded faults:", (const char *)line.data);
  bytes_append_format(&line, " --schedule %s", shell_word(shrunk));
  if (file_exists(shrunk))
    element_command(page, "To replay only the faults that remain after shrinking:", (const char *)line.data);
  free(shrunk);
  bytes_free(&line);
}

void repeat_append_commands(struct bytes *page, const char *run, const json_t *test) {
  const bool has_schedule = directory_holds(run, "schedule.json");
  html_raw(page, "<h2 id=\"again\">Run it again</h2>\n");
  if (has_schedule)
    repeat_append_replays(page, run);
  element_command(page, has_schedule ? "To draw the faults again from the seed:" : "The command of this run:",
                  document_string(test, "command", nullptr));
}

/* findings.c: the findings of a search, each with its faults, its report and its commands. */
#include <stdlib.h>

#include "harness/report/repeat.h"
#include "harness/report/rounds.h"
#include "harness/report/search/internal.h"
#include "harness/store/store.h"

#define MESSAGES_SHOWN_MAX 50

static void append_facts(struct bytes *page, const json_t *finding) {
  char text[COUNT_TEXT_SIZE], *faults = search_faults_text(finding), *shrunk = search_shrunk_text(finding);
  html_raw(page, "<dl class=\"facts\">");
  element_fact(page, "runs with it", element_figure(finding, "count", text));
  element_fact(page, "found after", element_figure(finding, "found_after_seconds", text));
  element_fact(page, "found by", document_boolean(finding, "earlier", false) ? "an earlier search" : nullptr);
  if (!document_boolean(finding, "known", false))
    element_fact(page, "shard", element_figure(finding, "shard", text));
  element_fact(page, "under", faults);
  element_fact(page, "shrunk", shrunk);
  html_raw(page, "</dl>\n");
  free(shrunk);
  free(faults);
}

static void append_lines(struct bytes *page, const json_t *lines) {
  if (json_array_size(lines) == 0)
    return;
  html_raw(page, "<ul>");
  for (size_t i = 0; i < json_array_size(lines); i++)
    html_element(page, "li", nullptr, json_string_value(json_array_get(lines, i)) ?: "");
  html_raw(page, "</ul>\n");
}

/* Without its run, only the lines of the summary describe the rounds. */
static void append_faults(struct bytes *page, const json_t *finding, const char *run) {
  const char *path = document_string(json_object_get(finding, "shrunk"), "schedule", nullptr);
  json_t *schedule = run && path ? document_read_in(run, basename(path), nullptr) : nullptr;
  if (!schedule)
    append_lines(page, json_object_get(finding, "rounds"));
  else if (!rounds_append_drawing(page, schedule, ""))
    repeat_append_faults(page, schedule);
  json_decref(schedule);
}

static void append_messages(struct bytes *page, json_t *messages) {
  const size_t count = json_object_size(messages);
  const char *message;
  json_t *sentence;
  size_t shown_count = 0;
  if (count == 0)
    return;
  html_format(page, "<details><summary>It absorbed %s</summary><ul>",
              quantity_of((int64_t)count, "message").text);
  json_object_foreach(messages, message, sentence) {
    if (shown_count++ < MESSAGES_SHOWN_MAX)
      html_element(page, "li", nullptr, json_string_value(sentence) ?: message);
  }
  if (count > MESSAGES_SHOWN_MAX)
    html_format(page, "<li>… and %zu more, which the summary lists</li>", count - MESSAGES_SHOWN_MAX);
  html_raw(page, "</ul></details>\n");
}

/* If the text begins with the shell word for the path `from`, appends that for `to` and returns the size of
 * the former. */
static size_t replace_word(struct bytes *out, const char *text, const char *from, const char *to) {
  const char *word = shell_word(from);
  const size_t size = strlen(word);
  if (strncmp(text, word, size) != 0 || (text[size] != ' ' && text[size] != '\0'))
    return 0;
  bytes_append_shell_word(out, to);
  return size;
}

static void add_move(struct words *from, struct words *to, const char *file, const char *run) {
  if (!file)
    return;
  words_add(from, "%s", file);
  words_add(to, "%s/%s", run, basename(file));
}

/* Returns the command with the paths that the run and its store have now, which the caller frees. */
static char *relocate(const char *command, const json_t *finding, const char *run) {
  const char *stored = document_string(finding, "run", "");
  if (!run || !directory_holds(run, "schedule.json") || store_run_name(stored) == stored)
    return xstrdup(command);
  struct words from = {}, to = {};
  struct bytes text = {};
  words_add(&from, "%s", stored);
  words_add(&to, "%s", run);
  words_add(&from, "%.*s", (int)(store_run_name(stored) - stored - 1), stored);
  words_add(&to, "%.*s", (int)(store_run_name(run) - run - 1), run);
  add_move(&from, &to, document_string(json_object_get(finding, "shrunk"), "schedule", nullptr), run);
  add_move(&from, &to, document_string(finding, "file", nullptr), run);
  for (const char *at = command; *at;) {
    size_t size = 0;
    for (size_t i = 0; i < from.count && size == 0 && at > command && at[-1] == ' '; i++)
      size = replace_word(&text, at, from.items[i], to.items[i]);
    if (size == 0)
      bytes_append_u8(&text, (uint8_t)*at);
    at += size ?: 1;
  }
  bytes_append_u8(&text, 0);
  words_free(&to);
  words_free(&from);
  return (char *)text.data;
}

static void append_command(struct bytes *page, const char *purpose, const char *command,
                           const json_t *finding, const char *run) {
  char *moved = command ? relocate(command, finding, run) : nullptr;
  element_command(page, purpose, moved);
  free(moved);
}

static void append_commands(struct bytes *page, const json_t *finding, const char *run) {
  const json_t *replay = json_object_get(finding, "replay"), *again = json_object_get(finding, "command");
  char *shrink = search_shrink_command(finding);
  struct bytes more = {};
  append_command(page, "To repeat the bug:", json_string_value(replay), finding, run);
  if (!replay && run &&
      directory_holds(run, "schedule.json")) /* A known finding has no command of its own. */
    repeat_append_replays(page, run);
  append_command(&more, "To shrink its faults:", shrink, finding, run);
  append_command(&more, "To mark it as known:", document_string(finding, "mark", nullptr), finding, run);
  if (!json_equal(again, replay))
    append_command(&more, "To draw the faults again from the seed:", json_string_value(again), finding, run);
  if (more.size > 0)
    html_format(page, "<details><summary>More commands</summary>\n%.*s</details>\n", (int)more.size,
                (const char *)more.data);
  bytes_free(&more);
  free(shrink);
}

static void append_finding(struct bytes *page, const struct search_view *view,
                           const struct search_occurrences *occurrences, const json_t *finding,
                           size_t number) {
  const bool is_known = document_boolean(finding, "known", false);
  char *run = links_find_run(view, finding);
  html_format(page, "<article id=\"" FINDING_ANCHOR "%zu\" class=\"finding%s\"><header><h3>", number,
              is_known ? "" : " new");
  element_state(page, is_known ? "known" : "new");
  html_raw(page, " ");
  html_text(page, document_string(finding, "title", "?"));
  html_raw(page, "</h3><nav class=\"actions\">");
  links_append(page, view, run);
  html_raw(page, "</nav></header>\n");
  html_element(page, "p", "class=\"sentence\"", document_string(finding, "sentence", ""));
  if (*document_string(finding, "note", ""))
    html_element(page, "p", "class=\"summary\"", document_string(finding, "note", ""));
  search_append_recurrence(page, view, occurrences, number);
  append_facts(page, finding);
  append_faults(page, finding, run);
  append_messages(page, json_object_get(finding, "messages"));
  if (!run && *document_string(finding, "run", "")) {
    html_raw(page, "<p class=\"dim\">Its run was pruned, or is stored elsewhere: ");
    html_text(page, document_string(finding, "run", ""));
    html_raw(page, "</p>\n");
  }
  append_commands(page, finding, run);
  html_raw(page, "</article>\n");
  free(run);
}

/* Takes ownership of the titles. */
static void append_titles(struct bytes *page, json_t *titles, const char *what) {
  if (json_array_size(titles) > 0) {
    html_format(page, "<details><summary>%s %s</summary>",
                quantity_of((int64_t)json_array_size(titles), "known finding").text, what);
    append_lines(page, titles);
    html_raw(page, "</details>\n");
  }
  json_decref(titles);
}

/* The summary has the new findings first. */
void search_append_findings(struct bytes *page, const struct search_view *view,
                            const struct search_occurrences *occurrences) {
  json_t *absent = json_array(), *untested = json_array(), *finding;
  const char *heading = "<h2 id=\"findings-of-search\">Findings</h2>\n";
  size_t i;
  json_array_foreach(json_object_get(view->summary, "findings"), i, finding) {
    if (document_boolean(finding, "known", false) && document_integer(finding, "count", 0) == 0) {
      json_array_append(search_could_show(view->row, finding) ? absent : untested,
                        json_object_get(finding, "title"));
      continue;
    }
    html_raw(page, heading);
    heading = "";
    append_finding(page, view, occurrences, finding, i + 1);
  }
  if (json_array_size(absent) + json_array_size(untested) > 0)
    html_raw(page, heading);
  append_titles(page, absent, "did not recur");
  append_titles(page, untested, "had no conclusive run with the necessary faults");
}

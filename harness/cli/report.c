/* report.c: `assay report`, which writes the HTML report for a run or for any history file. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/words.h"
#include "harness/judge/situations/situations.h"
#include "harness/report/history_page.h"
#include "harness/report/page.h"
#include "harness/report/report.h"
#include "harness/report/search/search.h"
#include "harness/store/searches.h"
#include "harness/store/store.h"

struct report_settings {
  const char *store, *of, *output;
  bool json;
  struct check_flags check;
};

/* Writes the report for a history file. `found` is the file that the argument resolved to. The report for
 * FILE is FILE.html even if the history has since been compressed to FILE.zst. */
static int report_file(struct report_settings *settings, const char *found, struct error *error) {
  const size_t size = strlen(settings->of);
  struct bytes page = {0};
  if (!settings->output && strncmp(found, settings->of, size) == 0 &&
      strcmp(found + size, PACKED_SUFFIX) == 0) {
    bytes_append_format(&page, "%s.html", settings->of);
    bytes_append_u8(&page, 0);
  }
  struct checked checked;
  int exit_code =
      checked_open("assay report", settings->store, settings->of, &settings->check, &checked, error);
  if (exit_code == 0)
    situations_judge_recorded(&checked, &(struct strictness){0});
  if (checked.is_unread) /* An empty page must not replace an earlier one. */
    exit_code = error_set(error, ERR_BUDGET, "%s", checked.result.explanation);
  else if (exit_code == 0)
    exit_code = history_page_report(&checked, settings->of, settings->check.options.initial,
                                    page.data ? (const char *)page.data : settings->output, settings->json);
  checked_close(&checked);
  history_flags_free(&settings->check.history);
  bytes_free(&page);
  return exit_code;
}

static void warn_of_check_flags(struct check_flags *check, const char *run) {
  const struct check_flags defaults = check_flags_default();
  struct flag flags[CHECK_FLAGS];
  check_flags_declare(check, flags);
  for (size_t i = 0; i < CHECK_FLAGS; i++)
    if (!flag_is_default(&flags[i], check, &defaults))
      fprintf(
          stderr,
          "assay report: warning: --%s does not apply to a run, which has its verdict; to decide again, name %s/" STORE_HISTORY
          "\n",
          flags[i].name, shown(run));
}

static int report_run(struct report_settings *settings, const char *run, struct error *error) {
  warn_of_check_flags(&settings->check, run);
  char *page = settings->output ? xstrdup(settings->output) : path_join(run, "report.html");
  struct bytes warnings = {0};
  const int status = report_write_again(run, page, &warnings, error);
  for (size_t at = 0; at < warnings.size; at += strlen((const char *)warnings.data + at) + 1)
    fprintf(stderr, "assay report: warning: %s\n", shown((const char *)warnings.data + at));
  if (status == 0 && settings->json)
    document_print(json_pack("{s:s, s:s}", "run", as_utf8(run), "report", as_utf8(page)));
  else if (status == 0 && !page_is_printed(page))
    printf("%s\n", shown_on(stdout, page));
  bytes_free(&warnings);
  free(page);
  return status;
}

static int report_search(const struct report_settings *settings, const json_t *summary, struct error *error) {
  char *page = settings->output ? xstrdup(settings->output) : searches_path_with(settings->of, ".html");
  const int status =
      file_is_same(page, settings->of)
          ? error_set(error, ERR_BAD_INPUT, "--output would replace the summary %s: choose another file",
                      page)
          : search_page_write(settings->of, summary, searches_is_running(settings->of), page, error);
  if (status == 0 && settings->json)
    document_print(
        json_pack("{s:o, s:o}", "search", document_text(settings->of), "report", document_text(page)));
  else if (status == 0 && !page_is_printed(page))
    printf("%s\n", shown_on(stdout, page));
  free(page);
  return status;
}

static int write_report(void *context, struct error *error) {
  struct report_settings *settings = context;
  char *run = NULL, *file = NULL;
  if (settings->json && settings->output && page_is_printed(settings->output))
    return error_set(error, ERR_BAD_INPUT,
                     "--json and --output - both write to standard output; use only one of them");
  if (searches_is_summary(settings->of)) {
    json_t *summary = searches_read(settings->of, NULL, error);
    const int status = summary ? report_search(settings, summary, error) : ERR_IO;
    json_decref(summary);
    return status;
  }
  int status = store_run_find(settings->store, settings->of, &run, error);
  if (status != 0 && store_history_find(settings->store, settings->of, &file, NULL) == 0) {
    const int exit_code = report_file(settings, file, error);
    free(file);
    return exit_code;
  }
  if (status == 0 && history_flags_any(&settings->check.history))
    status = error_set(
        error, ERR_BAD_INPUT,
        "flags such as --format, --model, --keys, --initial and --consistency apply only to history files, not "
        "to runs");
  if (status == 0)
    status = store_run_check_files(run, error);
  if (status == 0)
    status = report_run(settings, run, error);
  free(run);
  return status;
}

int report_command(int argc, char **argv) {
  struct report_settings s = {.store = "store", .check = check_flags_default()};
  struct flag flags[3 + CHECK_FLAGS] = {
      RUNS_FLAG(&s.store),
      {"output", FLAG_STRING, &s.output, "PAGE",
       "output file, or - for standard output (default RUN/report.html or FILE.html)", 0, 0},
      {"json", FLAG_BOOL, &s.json, NULL, "print the path of the report as a JSON object", 0, 0},
  };
  check_flags_declare(&s.check, flags + 3);
  return command_run(
      &(struct command_frame){
          .program = "assay report",
          .examples = report_examples,
          .summary =
              "Regenerates report.html for a run (a directory, TEST/TIME, or latest), or the page of a\n"
              "search from its summary. For any other history, or - for standard input, checks it and\n"
              "writes a page with the verdict, the explanation and a timeline of the operations. Prints\n"
              "the path of the page. A file's verdict and warnings about unreadable parts of a run go to\n"
              "standard error. A run's report is never replaced by one with fewer operations. Exit codes:\n"
              "0 the page was written, whatever the verdict; 3 it was not written; 64 usage error.",
          .positional = "RUN|FILE",
          .values = {&s.of},
          .usage_error =
              "expected one run or file: assay report RUN|FILE (assay list shows the runs; 'latest' "
              "is the most recent)",
          FLAGS(flags),
          .run = write_report,
          .context = &s},
      argc, argv);
}

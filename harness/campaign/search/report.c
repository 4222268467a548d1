/* report.c: the summary of a search as text and as JUnit cases. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "harness/campaign/search/internal.h"
#include "harness/judge/assertions.h"
#include "harness/judge/features/features.h"
#include "harness/report/search/search.h"

static void print_member(FILE *out, const char *label, const json_t *object, const char *member) {
  const char *text = document_string(object, member, "");
  if (text[0] != '\0')
    fprintf(out, "  %-8s %s\n", label, shown(text));
}

static void print_injected(FILE *out, const json_t *finding) {
  char *faults = search_faults_text(finding);
  if (faults)
    fprintf(out, "  under    %s\n", shown(faults));
  free(faults);
}

static void print_shrunk(FILE *out, const json_t *finding) {
  char *text = search_shrunk_text(finding), *command = search_shrink_command(finding);
  if (text)
    fprintf(out, "  shrunk   %s%s%s\n", text, command ? ": " : "", command ?: "");
  free(command);
  free(text);
}

static void print_finding(FILE *out, const json_t *finding) {
  const bool is_known = document_boolean(finding, "known", false);
  const int64_t count = document_integer(finding, "count", 0);
  fprintf(out, "\n%s finding, in %" PRId64 " run%s: %s\n", is_known ? "Known" : "New", count,
          count == 1 ? "" : "s", shown(document_string(finding, "title", "")));
  if (is_known)
    print_member(out, "file", finding, "file");
  else
    fprintf(out, "  %s\n", shown_lines(document_string(finding, "sentence", "")));
  print_member(out, "note", finding, "note");
  const char *message;
  json_t *sentence;
  json_object_foreach(json_object_get(finding, "messages"), message, sentence) {
    fprintf(out, "  absorbed %s\n           %s\n", shown(message), shown(json_string_value(sentence) ?: ""));
  }
  if (document_boolean(finding, "earlier", false))
    fprintf(out, "  found    by an earlier search of this version\n");
  else if (!is_known && json_object_get(finding, "shard"))
    fprintf(out, "  found    by shard %" PRId64 "\n", document_integer(finding, "shard", 0));
  print_injected(out, finding);
  size_t i;
  json_array_foreach(json_object_get(finding, "rounds"), i, sentence) {
    fprintf(out, "  %-8s %s\n", i == 0 ? "rounds" : "", shown(json_string_value(sentence) ?: ""));
  }
  print_shrunk(out, finding);
  print_member(out, "run", finding, "run");
  if (!json_equal(json_object_get(finding, "command"), json_object_get(finding, "replay")))
    print_member(out, "again", finding, "command");
  print_member(out, "replay", finding, "replay");
  print_member(out, "mark", finding, "mark");
}

static void print_settings(FILE *out, const json_t *summary) {
  json_t *rows = search_settings_rows(summary, " "), *row;
  size_t i;
  json_array_foreach(rows, i, row) {
    fprintf(out, "%s%-18s %s\n", i == 0 ? "\nsetting            values tested\n" : "",
            document_string(row, "flag", ""), document_string(row, "values", ""));
  }
  json_decref(rows);
}

/* Faults that are unavailable for the same reason share a line. */
static void print_faults(FILE *out, const json_t *summary) {
  static const struct table_column columns[] = {
      {"fault", "name"}, {"took effect", "count"}, {"in valid runs", "in_valid_runs"}};
  json_t *rows = json_array(), *lacks = search_unavailable_faults(summary), *item;
  const char *reason;
  size_t i;
  json_array_foreach(json_object_get(summary, "faults"), i, item) {
    if (!json_object_get(item, "unavailable"))
      json_array_append(rows, item);
  }
  if (json_array_size(rows) > 0) {
    fputc('\n', out);
    table_print(out, columns, ARRAY_SIZE(columns), rows);
    fprintf(out, "not selected: %s\n", document_string(summary, "faults_excluded", ""));
  }
  json_object_foreach(lacks, reason, item) {
    fprintf(out, "cannot inject %s: %s\n", json_string_value(item), shown(reason));
  }
  json_decref(lacks);
  json_decref(rows);
}

static void print_inconclusive(FILE *out, const json_t *summary) {
  const json_t *item;
  size_t i, listed[RUN_CLASSES] = {0};
  json_array_foreach(json_object_get(summary, "runs"), i, item) {
    const enum run_class class = result_verdict(item);
    if (class != RUN_VALID && class != RUN_INVALID && listed[class]++ < RUNS_KEPT)
      series_print_details(out, item);
  }
}

static void print_coverage(FILE *out, const json_t *summary) {
  const json_t *item;
  size_t i;
  series_print_situations(out, json_object_get(summary, "situations"));
  assertions_print_series(out, json_object_get(summary, "assertions"));
  print_faults(out, summary);
  crash_points_print(out, json_object_get(summary, CRASH_POINTS));
  print_settings(out, summary);
  if (json_object_get(summary, "failover_ms"))
    fprintf(out, "%-18s %.1fs\n", "failover took", document_number(summary, "failover_ms", 0) / 1000);
  const json_t *rounds = json_object_get(summary, "rounds");
  if (rounds)
    fprintf(out, "%-18s %" PRId64 " of %" PRId64 " pairs, and %" PRId64 " triples\n", "rounds covered",
            document_integer(rounds, "pairs", 0), document_integer(rounds, "pairs_possible", 0),
            document_integer(rounds, "triples", 0));
  const json_t *time = json_object_get(summary, "time");
  if (document_number(time, "runs_seconds", 0) > 0)
    fprintf(out, "%-18s %.0fs, %.0f %% of it under load\n", "runs took",
            document_number(time, "runs_seconds", 0),
            100 * document_number(time, "load_seconds", 0) / document_number(time, "runs_seconds", 0));
  features_print(out, json_object_get(summary, "features"));
  json_array_foreach(json_object_get(summary, "failed_variations"), i, item) {
    fprintf(out, "\ntrial of %s: %s\n", document_string(item, "name", ""),
            shown_lines(document_string(item, "sentence", "")));
    print_member(out, "run", item, "run");
    print_member(out, "again", item, "command");
  }
  print_inconclusive(out, summary);
  caveats_print(out, json_object_get(summary, "caveats"));
  if (*document_string(summary, "advice", ""))
    fprintf(out, "\n%s\n", shown(document_string(summary, "advice", "")));
}

/* The caller frees the text, which is NULL without memory. */
static char *text_of_part(void (*print)(FILE *, const json_t *), const json_t *part) {
  char *text = NULL;
  size_t size;
  FILE *memory = open_memstream(&text, &size);
  if (memory) {
    print(memory, part);
    fclose(memory);
  }
  return text;
}

static struct junit_case case_of_finding(const struct search *search, const json_t *finding) {
  return (struct junit_case){search->settings->name, document_string(finding, "title", ""), "invalid",
                             document_string(finding, "sentence", ""), text_of_part(print_finding, finding)};
}

void search_draft(const struct search *search, const json_t *summary) {
  const size_t count = findings_count_new(&search->findings); /* They come first. */
  struct junit_case *cases = xcalloc(count + 1, sizeof *cases);
  for (size_t i = 0; i < count; i++)
    cases[i] = case_of_finding(search, json_array_get(json_object_get(summary, "findings"), i));
  junit_set_drafts(search->settings->junit, cases, count);
  for (size_t i = 0; i < count; i++)
    free((char *)cases[i].details);
  free(cases);
}

/* Adds a case to the report, prints its details if `is_shown`, and frees them. */
static void report_part(const struct search *search, struct junit_case result, bool is_shown) {
  fputs(is_shown && result.details ? result.details : "", search->series.out);
  junit_add(search->settings->junit, &result);
  free((char *)result.details);
}

/* Names what a brief summary omits, because a note can limit a violation too. */
static void print_omitted(FILE *out, const json_t *summary) {
  static const struct table_column lists[] = {{"notes", "caveats"}, {"dropped", "failed_variations"}};
  for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
    const json_t *rows = json_object_get(summary, lists[i].member);
    for (size_t k = 0, count = json_array_size(rows); k < count; k++)
      fprintf(out, "%-*s%s%s", k == 0 ? 9 : 0, k == 0 ? lists[i].title : "",
              shown(document_string(json_array_get(rows, k), "name", "")), k + 1 == count ? "\n" : "; ");
  }
}

void search_report(const struct search *search, const json_t *summary) {
  const char *sentence = document_string(summary, "sentence", "");
  const json_t *finding;
  size_t i;
  const bool is_verbose = search->settings->verbose, has_new = findings_count_new(&search->findings) > 0;
  /* The findings have failing cases of their own. */
  const char *verdict = result_is_invalid(summary) ? "skipped" : result_verdict_name(summary, NULL);
  report_part(search,
              (struct junit_case){search->settings->name, "search", verdict, sentence,
                                  text_of_part(print_coverage, summary)},
              is_verbose);
  if (!is_verbose)
    assertions_print_series(search->series.out, json_object_get(summary, "assertions"));
  /* Beside a new finding, anything else would only push that off the screen. */
  if (!is_verbose && !has_new && result_verdict(summary) != RUN_VALID)
    print_inconclusive(search->series.out, summary);
  if (!is_verbose && !has_new)
    caveats_print(search->series.out, json_object_get(summary, "caveats"));
  json_array_foreach(json_object_get(summary, "findings"), i, finding) {
    struct junit_case result = case_of_finding(search, finding);
    char message[100];
    const bool is_known = document_boolean(finding, "known", false);
    if (is_known) {
      snprintf(message, sizeof message, "Known finding, in %" PRId64 " of %" PRIu64 " runs.",
               document_integer(finding, "count", 0), search->series.done);
      result.verdict = "skipped";
      result.message = message;
    }
    report_part(search, result, is_verbose || !has_new || !is_known);
  }
  fputc('\n', search->series.out);
  if (!is_verbose && has_new)
    print_omitted(search->series.out, summary);
  char *page = searches_path_with(search->summary_path, ".html");
  if (file_exists(page))
    fprintf(search->series.out, "page     %s\n", shown(page));
  free(page);
  fprintf(search->series.out, "summary  %s\n\n%s\n", shown(search->summary_path), shown_lines(sentence));
  fflush(search->series.out);
}

/* explain.c: `assay explain` describes a violation: which clients got which results, when, and why that is
 * impossible. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "harness/check/checked.h"
#include "harness/check/explanation.h"
#include "harness/check/focus.h"
#include "harness/check/losses/losses.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/judge/divergence/divergence.h"
#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/reader.h"
#include "harness/report/summary.h"
#include "harness/store/store.h"
#include "histories/recorded.h"

#define SHOWN_MAX 30

/* Data from the files next to a run's history. It is empty for a history that is not from a run. */
struct surroundings {
  struct timeline timeline;
  bool known;         /* True if `timeline` was read from the run's events.jsonl */
  bool primary_reads; /* True if the run sent reads only to primaries */
};

/* Returns true if the history is in the directory of a shrunk simulator seed and is not that seed's original
 * history.jsonl. The stored events describe only the original. */
static bool is_of_shrunk_plan(const char *history_path) {
  char *shrunk = checked_sibling_path(history_path, "shrunk.json");
  const bool is = file_exists(shrunk) && strcmp(basename(history_path), STORE_HISTORY) != 0;
  free(shrunk);
  return is;
}

static void surroundings_read(const char *history_path, struct surroundings *around) {
  char *events = checked_sibling_path(history_path, "events.jsonl"),
       *run = checked_sibling_path(history_path, ".");
  *around = (struct surroundings){0};
  around->known = file_exists(events) && !is_of_shrunk_plan(history_path) &&
                  timeline_read(events, &around->timeline, NULL) == 0;
  json_t *test = document_read_in(run, "test.json", NULL);
  around->primary_reads = strcmp(document_string(test, "reads", ""), "primary") == 0;
  json_decref(test);
  free(events);
  free(run);
}

/* Prints a line such as "process 7 at n2 (term 4), 12.041 s to 12.044 s, commit index 133087", omitting what
 * is unknown. */
static void print_circumstances(const struct history *history, const struct operation *operation,
                                const struct timeline *timeline, int64_t zero_ns, bool timed) {
  char time[EXPLANATION_TIME_SIZE], process[PROCESS_TEXT_SIZE];
  printf("      process %s", recorded_process_text(history, operation->process, process));
  if (operation->node >= 0)
    printf(" at n%d", operation->node);
  if (operation->node >= 0 && operation_term(operation) != 0)
    printf(" (term %" PRIu64 ")", operation_term(operation));
  if (timed && operation->complete_event != NO_EVENT)
    printf(", %s", explanation_span(operation->invoke_time_ns - zero_ns,
                                    operation->complete_time_ns - zero_ns, time));
  else if (timed)
    printf(", from %s on", explanation_time(operation->invoke_time_ns - zero_ns, time));
  const struct wall_time wall =
      explanation_wall_time(timeline, operation->complete_event != NO_EVENT ? operation->complete_time_ns
                                                                            : operation->invoke_time_ns);
  if (timed && wall.full[0])
    printf(" (%s)", wall.full);
  if (operation_commit(operation) != 0)
    printf(", commit index %" PRIu64, operation_commit(operation));
  putchar('\n');
}

/* Returns the explanation as JSON, or NULL if the history has no real times or the counterexample names no
 * node. */
static json_t *make_explanation(const struct checked *checked, const struct surroundings *around) {
  const struct explanation_source source = {.history = checked->history,
                                            .counterexample = checked->result.counterexample,
                                            .roles = checked->result.roles,
                                            .anomaly = losses_anomaly(&checked->result),
                                            .timeline = around->known ? &around->timeline : NULL,
                                            .primary_reads = around->primary_reads};
  return history_is_timed(checked->history) ? explanation_make(&source) : NULL;
}

static void print_json(const struct checked *checked, const struct surroundings *around) {
  const struct check_result *result = &checked->result;
  json_t *object = json_pack("{s:s, s:s, s:s?, s:s?, s:o, s:o?}", "file", as_utf8(checked->path), "verdict",
                             verdict_name(result->verdict), "anomaly", result->anomaly, "explanation",
                             result->explanation, "counterexample", checked_indexes(result->counterexample),
                             "story", result->counterexample ? make_explanation(checked, around) : NULL);
  document_print(checked_add_basis(object, checked->history, result));
}

static void print_reason(const struct checked *checked, const struct surroundings *around) {
  json_t *explanation = make_explanation(checked, around);
  if (explanation)
    printf("\n%s.\n", shown(document_string(explanation, "sentence", "")));
  /* Add no full stop to an explanation of two lines: its second line ends with a flag to copy. */
  printf("\n%s%s\n", checked->result.explanation, strchr(checked->result.explanation, '\n') ? "" : ".");
  if (checked->result.weaker.findings &&
      (checked->result.weaker.has_loss || !explanation_has_two_writers(explanation)))
    puts(checked->result.weaker.findings);
  if (explanation)
    putchar('\n');
  explanation_print_events(stdout, explanation, checked->result.counterexample);
  json_decref(explanation);
}

static void print_counterexample(const struct checked *checked, const struct surroundings *around) {
  const struct history *counterexample = checked->result.counterexample;
  const int64_t zero_ns = explanation_zero_ns(checked->history, around->known ? &around->timeline : NULL);
  const bool timed = history_is_timed(checked->history);
  char count[COUNT_TEXT_SIZE];
  if (checked->loss)
    printf("%s. ", checked->loss);
  printf("%s is not %s: ", shown(checked->path), consistency_phrase(checked->result.consistency).text);
  if (losses_anomaly(&checked->result))
    printf("%s; ", anomaly_title(checked->result.anomaly, checked->result.phenomenon).text);
  if (checked->history->count == 1)
    printf("its only operation is a violation.\n\n");
  else if (counterexample->count == checked->history->count)
    printf("its %zu operations together are a violation.\n\n", counterexample->count);
  else
    printf("%zu of its %s operations %s enough to show it.\n\n", counterexample->count,
           count_text((int64_t)checked->history->count, count), counterexample->count == 1 ? "is" : "are");
  for (size_t i = 0; i < counterexample->count && i < SHOWN_MAX; i++) {
    const struct operation *operation = &counterexample->operations[i];
    char text[2000];
    operation_print_part(operation, checked->history, text, sizeof text);
    printf("  %s index %" PRIu64 "  %s\n", history_label(counterexample, i).text, operation->invoke_index,
           text);
    print_circumstances(counterexample, operation, &around->timeline, zero_ns, timed);
  }
  if (counterexample->count > SHOWN_MAX)
    printf("  … and %zu more; assay shrink writes them\n", counterexample->count - SHOWN_MAX);
  if (timed && clock_is_doubtful(&checked->history->clock))
    printf("\nHere and below, %s.\n", clock_remark(&checked->history->clock).text);
  print_reason(checked, around);
}

/* Prints an example of each other class that a user's model or check has given. */
static void print_other_classes(const struct survey *survey) {
  struct bytes text = {0};
  for (uint32_t i = 1; i < survey->count; i++) {
    const struct anomaly_kind *kind = &survey->kinds[i];
    const bool is_rule = anomaly_is_rule(kind->anomaly);
    bytes_append_format(&text, "\nAlso %s%s: %s\n", is_rule ? "" : "on ",
                        quantity_of(kind->count, is_rule ? "time" : "key").text,
                        anomaly_title(kind->anomaly ?: "violation without a class", kind->phenomenon).text);
    history_print(kind->counterexample, SHOWN_MAX, "", &text);
    bytes_append_format(&text, "%s\n", kind->explanation);
  }
  if (text.size > 0)
    fwrite(text.data, 1, text.size, stdout);
  bytes_free(&text);
}

/* Prints a violation outside the history: a run with a valid history is still invalid if its replicas
 * diverged or it did not recover. */
static void print_other_violation(const json_t *result) {
  const json_t *explanation = json_object_get(result, "story");
  if (result_is_invalid(result))
    printf("\nThe run is invalid for another reason: %s\n", shown_lines(result_reason(result).text));
  if (explanation) {
    printf("\n%s.\n\n", shown(document_string(explanation, "sentence", "")));
    explanation_print_events(stdout, explanation, NULL);
  }
}

static void print_leads(const struct checked *checked) {
  char *differences = divergence_text(checked->run), *beside = checked_sibling_path(checked->path, "."),
       *run = realpath(beside, NULL);
  printf("\n%s%s", differences, differences[0] != '\0' ? "\n" : "");
  summary_print_leads(stdout, checked->run, run ?: beside);
  free(differences);
  free(beside);
  free(run);
}

struct explain_settings {
  const char *store, *of;
  struct check_flags check;
  bool json;
};

static int explain(void *context, struct error *error) {
  struct explain_settings *settings = context;
  struct checked checked;
  int exit_code =
      checked_open("assay explain", settings->store, settings->of, &settings->check, &checked, error);
  const bool is_as_recorded = !settings->check.history.model_command &&
                              !settings->check.history.check_command &&
                              !settings->check.options.object_model && !settings->check.options.initial;
  history_flags_free(&settings->check.history);
  if (exit_code != 0)
    return exit_code;
  situations_judge_recorded(&checked, &(struct strictness){0});
  if (settings->json || checked.result.verdict == VERDICT_INVALID) {
    struct surroundings around;
    surroundings_read(checked.path, &around);
    if (around.known && checked.run && is_as_recorded)
      focus_on_worst(checked.history, &around.timeline, json_object_get(checked.run, "final_read"),
                     &checked.result);
    if (settings->json) {
      print_json(&checked, &around);
    } else {
      print_counterexample(&checked, &around);
      print_other_classes(&checked.result.survey);
    }
    timeline_free(&around.timeline);
  } else {
    checked_print_good(&checked);
    print_other_violation(checked.run);
  }
  if (!settings->json && result_is_invalid(checked.run))
    print_leads(&checked);
  exit_code = verdict_exit_code(checked.result.verdict);
  checked_close(&checked);
  return exit_code;
}

int explain_command(int argc, char **argv) {
  struct explain_settings settings = {.store = "store", .check = check_flags_default()};
  struct flag flags[2 + CHECK_FLAGS] = {
      {"store", FLAG_STRING, &settings.store, "DIR", "directory of stored runs (default store)", 0, 0},
      {"json", FLAG_BOOL, &settings.json, NULL, "print one JSON object", 0, 0},
  };
  check_flags_declare(&settings.check, flags + 2);
  const struct command_frame command = {
      .program = "assay explain",
      .examples = explain_examples,
      .summary =
          "Explains why a history is not linearizable: the few results that contradict each other, which\n"
          "clients got them, and when. For a run, also shows which nodes responded, which node was primary\n"
          "and which faults were active. Exit codes are those of assay check.",
      .positional = "FILE|RUN",
      .values = {&settings.of},
      .usage_error = "expected exactly one history: assay explain FILE, or a run (latest, TEST/TIME)",
      FLAGS(flags),
      .run = explain,
      .context = &settings};
  return command_run(&command, argc, argv);
}

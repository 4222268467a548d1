#include "checker/weaker.h"

#include <stdlib.h>
#include <string.h>

#include "checker/anomaly/anomaly.h"
#include "checker/anomaly/nodes.h"
#include "checker/anomaly/survey.h"

/* The candidate bounds have two significant digits: 10 ns, 11 ns, … 99 ns, 100 ns, 110 ns and so on, up to
 * 86,000 s. */
#define BOUNDS_PER_DECADE 90u
#define BOUND_COUNT (12 * BOUNDS_PER_DECADE + 77)

struct weakening {
  const struct history *history;
  history_checker *check;
  struct check_options options;
  int64_t deadline_ns;
};

static int64_t bound_at(uint32_t rank) {
  int64_t bound_ns = 10 + rank % BOUNDS_PER_DECADE;
  for (uint32_t decade = 0; decade < rank / BOUNDS_PER_DECADE; decade++)
    bound_ns *= 10;
  assert(bound_ns <= STALE_BOUND_MAX_NS);
  return bound_ns;
}

/* Takes at most a third of the remaining time. A level that the history does not support is undecided. */
static enum guarantee try_level(struct weakening *weakening, enum consistency_level level, int64_t bound_ns) {
  const struct history history = history_at_level(weakening->history, (struct consistency){level, bound_ns});
  struct check_result result = {0};
  struct error error;
  weakening->options.time_budget_ns = (weakening->deadline_ns - time_running_ns()) / 3;
  if (weakening->options.time_budget_ns <= 0 ||
      weakening->check(&history, &weakening->options, &result, &error) != 0)
    return GUARANTEE_UNDECIDED;
  const enum verdict verdict = result.verdict;
  check_result_free(&result);
  if (verdict == VERDICT_UNKNOWN)
    return GUARANTEE_UNDECIDED;
  return verdict == VERDICT_VALID ? GUARANTEE_HOLDS : GUARANTEE_FAILS;
}

/* Bisects the candidates. An undecided bound counts as too large, because smaller ones are easier to decide.
 */
static void find_staleness(struct weakening *weakening, struct weaker *weaker) {
  const int64_t span_ns = history_span_ns(weakening->history),
                given_ns = weakening->history->conventions.consistency.bound_ns;
  const uint32_t top = COUNT_WHILE(rank, BOUND_COUNT - 1, bound_at(rank) < span_ns);
  uint32_t low = COUNT_WHILE(rank, top, bound_at(rank) <= given_ns), end = top + 1;
  while (low < end && time_running_ns() < weakening->deadline_ns) {
    const uint32_t middle = low + (end - low) / 2;
    const enum guarantee found = try_level(weakening, CONSISTENCY_STALE, bound_at(middle));
    if (found == GUARANTEE_HOLDS)
      weaker->stale_ns = bound_at(middle);
    if (found == GUARANTEE_FAILS) {
      weaker->exceeded_ns = bound_at(middle);
      low = middle + 1;
    } else {
      end = middle;
    }
  }
  weaker->is_least = weaker->stale_ns > 0 && weaker->stale_ns == bound_at(low);
  if (weaker->stale_ns > 0)
    weaker->stale = GUARANTEE_HOLDS;
  else if (weaker->exceeded_ns >= span_ns && weaker->exceeded_ns > 0)
    weaker->stale = GUARANTEE_FAILS;
}

/* Checks with a counterexample, for the rest of the time. Returns true if it finds one. */
static bool find_violation(const struct weakening *weakening, struct consistency level, bool surveys,
                           struct check_result *found) {
  const struct history history = history_at_level(weakening->history, level);
  struct check_options options = weakening->options;
  struct error error;
  options.minimise = true;
  options.surveys = surveys;
  options.time_budget_ns = options.minimise_time_ns = weakening->deadline_ns - time_running_ns();
  *found = (struct check_result){0};
  return options.time_budget_ns > 0 && weakening->check(&history, &options, found, &error) == 0 &&
         found->verdict == VERDICT_INVALID;
}

/* One miss in the very last operation is as likely to be a delay. */
static bool ends_with_first_miss(const struct history *history, const struct history *counterexample) {
  return counterexample->operations[counterexample->count - 1].invoke_index ==
             history->operations[history->count - 1].invoke_index &&
         !nodes_crashed_between(history, INT64_MIN, INT64_MAX);
}

/* A lost write looks like one that stays invisible until the history ends, so a bound that is a large part of
 * the history is a reason to look at the other keys. */
static bool has_lost_write(const struct weakening *weakening, const struct check_result *result) {
  const char *name = anomaly_name(ANOMALY_LOST_WRITE);
  if (anomaly_is_loss(result->anomaly))
    return !ends_with_first_miss(weakening->history, result->counterexample);
  if (!result->anomaly || result->weaker.stale_ns <= history_span_ns(weakening->history) / 4)
    return false;
  if (result->survey.count > 0)
    return survey_find(&result->survey, name, NULL) != NULL;
  struct check_result all;
  const bool is_lost =
      find_violation(weakening, result->consistency, true, &all) && survey_find(&all.survey, name, NULL);
  check_result_free(&all);
  return is_lost;
}

static bool blames_read(const struct check_result *result) {
  const struct operation *blamed = check_result_blamed(result);
  return blamed && (blamed->outcome == OUTCOME_FAIL || function_answers(blamed->arguments->function));
}

/* On a mount, a wrong read is usually a harmless cache. A wrong write never is. */
static void show_writes_first(const struct weakening *weakening, struct check_result *result) {
  struct check_result writes;
  if (find_violation(weakening, (struct consistency){.level = CONSISTENCY_WRITES}, false, &writes)) {
    struct bytes text = {0};
    bytes_append_format(&text, "%s\nThis violation needs no reads. There is also one that does: %.*s.",
                        writes.explanation, (int)strcspn(result->explanation, "\n"), result->explanation);
    free(writes.explanation);
    writes.explanation = (char *)text.data;
    check_result_swap_violations(result, &writes);
    if (result->survey.count > 0)
      survey_put_first(&result->survey, result);
  }
  check_result_free(&writes);
}

static void append_staleness(struct bytes *text, const struct weaker *weaker, bool may_be_lost) {
  if (weaker->stale == GUARANTEE_HOLDS)
    bytes_append_format(text, "; reads were %s %s stale%s", weaker->is_least ? "up to" : "at most",
                        consistency_bound(weaker->stale_ns).text,
                        may_be_lost ? ", or a write was lost for good" : "");
  else if (weaker->stale == GUARANTEE_FAILS)
    bytes_append_format(text, ", but no staleness explains the reads");
  else if (weaker->exceeded_ns > 0)
    bytes_append_format(text, ", but a staleness of %s does not explain the reads",
                        consistency_bound(weaker->exceeded_ns).text);
  else
    bytes_append_format(text, " if reads are ignored");
}

/* With `is_elliptical`, the text must follow "Not linearizable." */
static char *describe(const struct history *history, const struct check_result *result, bool is_elliptical) {
  const struct weaker *weaker = &result->weaker;
  struct bytes text = {0};
  if (weaker->writes == GUARANTEE_FAILS) {
    bytes_append_format(&text, "The writes alone are not linearizable either%s",
                        family_traits[history_family(history)].has_meaning && blames_read(result)
                            ? "; assay check --consistency writes shows why"
                            : "");
  } else if (weaker->writes == GUARANTEE_HOLDS) {
    bytes_append_format(&text, "Writes are%s",
                        is_elliptical && weaker->stale == GUARANTEE_HOLDS ? "" : " linearizable");
    append_staleness(&text, weaker,
                     anomaly_is_loss(result->anomaly) ||
                         survey_find(&result->survey, anomaly_name(ANOMALY_LOST_WRITE), NULL) ||
                         nodes_crashed_between(history, INT64_MIN, INT64_MAX));
    if (history_is_timed(history) && !history->clock.defect && clock_is_doubtful(&history->clock))
      bytes_append_format(&text, "; their staleness needs --time-unit");
  }
  if (weaker->sequential == GUARANTEE_HOLDS)
    bytes_append_format(&text, "%sEach key by itself is %ssequential", text.size > 0 ? ". " : "",
                        weaker->ordered_sequential == GUARANTEE_HOLDS ? "ordered-" : "");
  bytes_append_format(&text, ".");
  return (char *)text.data;
}

void weaker_find(const struct history *history, history_checker *check, const struct check_options *options,
                 int64_t deadline_ns, struct check_result *result) {
  assert(result->verdict == VERDICT_INVALID);
  struct weakening weakening = {history, check, *options, deadline_ns};
  struct weaker *weaker = &result->weaker;
  weakening.options.minimise = weakening.options.surveys = false;
  if (result->consistency.level == CONSISTENCY_WRITES || history->clock.tied_line != 0 ||
      consistency_check_model((struct consistency){.level = CONSISTENCY_WRITES}, result->model, NULL) != 0)
    return;
  weaker->writes = try_level(&weakening, CONSISTENCY_WRITES, 0);
  weaker->ordered_sequential = try_level(&weakening, CONSISTENCY_ORDERED_SEQUENTIAL, 0);
  if (weaker->writes == GUARANTEE_FAILS)
    weaker->stale = GUARANTEE_FAILS;
  else if (history_is_timed(history) && !history->clock.defect &&
           (!history->other_times || history->other_times->only_widens) &&
           !clock_is_doubtful(&history->clock))
    find_staleness(&weakening, weaker);
  if (weaker->stale == GUARANTEE_HOLDS)
    weaker->writes = GUARANTEE_HOLDS;
  weaker->sequential = weaker->ordered_sequential == GUARANTEE_HOLDS
                           ? GUARANTEE_HOLDS
                           : try_level(&weakening, CONSISTENCY_SEQUENTIAL, 0);
  if (weaker->writes == GUARANTEE_UNDECIDED && weaker->sequential != GUARANTEE_HOLDS)
    return;
  if (options->minimise && weaker->writes == GUARANTEE_FAILS &&
      model_named(text_of(result->model)) == MODEL_POSIX && blames_read(result))
    show_writes_first(&weakening, result);
  if ((weaker->writes == GUARANTEE_HOLDS || weaker->sequential == GUARANTEE_HOLDS) &&
      has_lost_write(&weakening, result)) {
    weaker->has_loss = true;
    check_result_set_findings(
        result, anomaly_is_loss(result->anomaly) || options->surveys
                    ? NO_LEVEL_FOR_LOSS
                    : "There is also a lost write, which assay check --all shows. " NO_LEVEL_FOR_LOSS);
    return;
  }
  struct bytes sentence = {0};
  char *rest = describe(history, result, !consistency_is_weak(result->consistency));
  bytes_append_format(&sentence, "Not %s. %s", consistency_phrase(result->consistency).text, rest);
  free(rest);
  weaker->sentence = (char *)sentence.data;
  weaker->findings = describe(history, result, false);
}

/* ---- Levels without an order ---- */

static void append_sentences(char **text, const struct bytes *more) {
  struct bytes all = {0};
  bytes_append_format(&all, "%s %s", *text, (const char *)more->data);
  free(*text);
  *text = (char *)all.data;
}

static void add_findings(struct check_result *result, const struct bytes *text) {
  if (!result->weaker.findings) {
    check_result_set_findings(result, (const char *)text->data);
    return;
  }
  append_sentences(&result->weaker.findings, text);
  append_sentences(&result->weaker.sentence, text);
}

static enum guarantee try_invariant(const struct weakening *weakening, enum consistency_level level,
                                    struct check_result *result) {
  const struct consistency consistency = {.level = level};
  const struct history history = history_at_level(weakening->history, consistency);
  struct check_result found = {0};
  struct bytes text = {0};
  struct error error;
  enum guarantee guarantee = GUARANTEE_UNDECIDED;
  if (level == result->consistency.level || consistency_check_model(consistency, result->model, NULL) != 0 ||
      weakening->check(&history, &weakening->options, &found, &error) != 0)
    return guarantee;
  const bool is_eventual = level == CONSISTENCY_EVENTUAL, is_set = found.counts.elements > 0;
  if (found.verdict == VERDICT_VALID && !result->weaker.has_loss) {
    guarantee = GUARANTEE_HOLDS;
    if (found.counts.stale > 0 && found.counts.duplicated == 0 && result->verdict == VERDICT_INVALID &&
        result->weaker.writes != GUARANTEE_FAILS)
      bytes_append_format(&text, "Only staleness fails it");
    else
      bytes_append_format(&text, is_eventual ? "It is eventually consistent" : "The counter's bounds hold");
    bytes_append_format(&text, ": it passes with --consistency %s.", consistency_name(consistency).text);
  } else if (found.verdict == VERDICT_INVALID && !(is_eventual && history.conventions.is_of_run)) {
    /* A run at another level may not have waited before its final read. */
    guarantee = GUARANTEE_FAILS;
    bytes_append_format(&text, is_eventual ? "It is not eventually consistent."
                                           : "A read is outside the counter's bounds.");
  }
  if (text.size > 0 && is_set)
    bytes_append_format(&text, " %s", found.weaker.findings);
  if (text.size > 0)
    add_findings(result, &text);
  bytes_free(&text);
  check_result_free(&found);
  return guarantee;
}

void weaker_add_invariants(const struct history *history, history_checker *check,
                           const struct check_options *options, struct check_result *result) {
  struct weakening weakening = {history, check, *options};
  if (!result->model || history->clock.tied_line != 0 || result->consistency.level == CONSISTENCY_EVENTUAL)
    return;
  weakening.options.minimise = weakening.options.surveys = false;
  weakening.options.time_budget_ns = options->weaker_budget_ns;
  result->weaker.bounds = try_invariant(&weakening, CONSISTENCY_BOUNDS, result);
  result->weaker.eventual = try_invariant(&weakening, CONSISTENCY_EVENTUAL, result);
}

#include "harness/campaign/replay/confirm.h"

#include <inttypes.h>
#include <regex.h>
#include <string.h>
#include <sys/param.h>

#include "harness/campaign/replay/tries.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/assertions.h"
#include "harness/judge/class.h"
#include "harness/judge/situations/situations.h"
#include "harness/store/logs/errors.h"
#include "harness/store/privacy/masking.h"

/* The number of tries in a row without a verdict or without enough evidence, after which no more are made. */
#define USELESS_MAX 3

struct confirmation {
  struct tries tries;
  struct recurrence measured;
  int64_t needed;  /* The number of clean tries that confirm a fix */
  int64_t useless; /* The number of failed or inconclusive tries since the last other one */
  struct bytes sentence;
};

/* ---- Valid tries that could not have shown the violation ---- */

/* A run is valid without its optional faults. Returns a kind that only the original got, or NULL. */
static const char *skipped_fault(const struct replayed *replayed, const json_t *result) {
  const json_t *faults = json_object_get(replayed->schedule, "faults"),
               *before = json_object_get(replayed->violation, "faults"),
               *now = json_object_get(result, "faults");
  for (size_t i = 0; i < json_array_size(faults); i++) {
    const char *name = document_string(json_array_get(faults, i), "fault", "");
    if (document_integer(json_object_get(before, name), "installed", 0) > 0 &&
        document_integer(json_object_get(now, name), "installed", 0) == 0)
      return name;
  }
  return NULL;
}

/* The stored line may be truncated, so an unchanged pattern is not tried on it. */
static bool finds_log_error(const struct replayed *replayed, const json_t *test) {
  const char *pattern = document_string(test, "log_errors", NULL);
  const json_t *nodes = json_object_get(replayed->violation, "log_errors");
  const struct class_name class = class_name(replayed->violation);
  const char *line = document_string(json_array_get(nodes, 0), "line", "");
  for (size_t i = 0; i < json_array_size(nodes); i++)
    line = log_error_line(json_array_get(nodes, i), class_message(class.text) ?: "") ?: line;
  regex_t compiled;
  if (!pattern || regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB) != 0)
    return false;
  const bool finds = strcmp(pattern, document_string(replayed->parameters, "log_errors", "")) == 0 ||
                     regexec(&compiled, line, 0, NULL, 0) == 0;
  regfree(&compiled);
  return finds;
}

/* An SDK reports an assertion that is never reached only if the program was instrumented. So the lack of one
 * proves nothing, unless it was a pattern, or the original had others and this run has none. */
static bool could_fail_assertion(const struct replayed *replayed, const json_t *result) {
  const json_t *before = assertions_listed(replayed->violation), *row;
  const struct class_name class = class_name(replayed->violation);
  const char *name = class.text + strlen(usual_classes[CHECK_ASSERTION]) + strlen(": ");
  bool had_others = false;
  size_t i;
  if (document_is(situations_find(before, name), "type", "log-never"))
    return situations_find(assertions_listed(result), name) != NULL;
  json_array_foreach(before, i, row) had_others |= document_integer(row, "failed", 0) == 0;
  return !had_others || json_array_size(assertions_listed(result)) > 0;
}

static bool misses(const json_t *result, const char *situation) {
  return !document_boolean(situations_find(json_object_get(result, "situations"), situation), "reached",
                           true);
}

/* The description of another commit may check less than the one that found the violation. */
static int check_clean(const struct replayed *replayed, const json_t *result, const json_t *test,
                       struct error *gap) {
  const enum check check = class_check(replayed->violation);
  const char *fault = skipped_fault(replayed, result),
             *level = document_string(replayed->violation, "consistency", NULL),
             *new_level = document_string(result, "consistency", level);
  const json_t *masked = json_object_get(replayed->parameters, MASKED_VARIABLES);
  for (size_t i = 0; i < json_array_size(masked); i++) {
    const char *name = json_string_value(json_array_get(masked, i)) ?: "";
    if (strstr(getenv(name) ?: "", SECRET_MASK))
      return error_set(gap, ERR_UNAVAILABLE, "it had only a mask for the secret in %s; set that variable",
                       name);
  }
  if (fault)
    return error_set(gap, ERR_UNAVAILABLE, "it did not inject %s; its report says why", fault);
  if (misses(result, "disk-data") && !misses(replayed->violation, "disk-data"))
    return error_set(gap, ERR_UNAVAILABLE,
                     "no node kept its state in $DATA, the only place that disk faults reach");
  if ((check == CHECK_HISTORY || check == CHECK_FEATURE) && level && strcmp(level, new_level) != 0)
    return error_set(gap, ERR_UNAVAILABLE, "it checked the level %s instead of %s", new_level, level);
  if (check == CHECK_LOG && !finds_log_error(replayed, test))
    return error_set(gap, ERR_UNAVAILABLE,
                     "its description has no log-errors that matches the original line");
  if (check == CHECK_ASSERTION && !could_fail_assertion(replayed, result))
    return error_set(gap, ERR_UNAVAILABLE,
                     "its system reported no assertions, or its description lacks the log-never that failed");
  const bool is_of_rule = check == CHECK_HISTORY &&
                          text_equal(text_of(class_title(replayed->violation).text), text_of(BROKEN_RULE));
  if (is_of_rule && !json_object_get(test, "check_command"))
    return error_set(gap, ERR_UNAVAILABLE, "its description has no check");
  if (check == CHECK_REPLICAS && !document_is(result, "replicas", "equal"))
    return error_set(gap, ERR_UNAVAILABLE, "it did not compare the replicas");
  return 0;
}

/* Returns true if the violation has occurred under the schedule. */
static bool is_known_schedule(const struct replayed *replayed, struct recurrence measured) {
  json_t *shrunk = document_read_in(replayed->run, SHRUNK_SCHEDULE_FILE, NULL);
  const bool is_known = replayed->is_recorded_schedule || measured.recurred > 0 ||
                        json_equal(shrunk, replayed->schedule) ||
                        json_equal(json_object_get(replayed->parameters, "told_faults"),
                                   json_object_get(replayed->schedule, "faults"));
  json_decref(shrunk);
  return is_known;
}

/* ---- The decision ---- */

static void make_tries(struct confirmation *state, int64_t tries_max, FILE *out) {
  struct tries *tries = &state->tries;
  enum try_outcome outcome = TRY_CLEAN;
  while (outcome != TRY_RECURRED && state->useless < USELESS_MAX && tries_can_continue(tries)) {
    const int64_t lacking =
        MIN(state->needed - tries->ended[TRY_CLEAN] - tries->ended[TRY_OTHER], tries_max - tries->count);
    if (lacking <= 0 || !tries_replay(tries, lacking, &outcome))
      break;
    state->useless = outcome == TRY_FAILED || outcome == TRY_INCONCLUSIVE ? state->useless + 1 : 0;
    tries_print_last(out, tries);
  }
  tries_cancel(tries);
}

static void append_risk(struct confirmation *state) {
  const struct recurrence measured = state->measured;
  const double assumed = recurrence_assumed_rate(measured);
  bytes_append_format(&state->sentence, " If the bug were still there, the chance of this would be %.2g %%, ",
                      100 * recurrence_risk(measured, state->tries.ended[TRY_CLEAN]));
  if (assumed > 0)
    bytes_append_format(&state->sentence, "assuming that it recurs in %.2g %% of tries. It", 100 * assumed);
  else
    bytes_append_format(&state->sentence, "given that it");
  if (measured.tries > 0)
    bytes_append_format(&state->sentence, " recurred in %" PRId64 " of %" PRId64 " tries before.",
                        measured.recurred, measured.tries);
  else
    bytes_append_format(&state->sentence, " was never measured.");
  if (assumed > 0)
    bytes_append_format(&state->sentence,
                        " A rarer bug passes more often: measure its rate on the broken version, with "
                        "assay shrink --schedule or assay replay --tries.");
}

/* Writes the sentence and returns the exit code. */
static int decide(struct confirmation *state) {
  const struct tries *tries = &state->tries;
  const int64_t clean = tries->ended[TRY_CLEAN];
  const struct class_name name = class_name(tries->replayed->violation);
  struct bytes *text = &state->sentence;
  if (tries->ended[TRY_RECURRED] > 0) {
    bytes_append_format(text, "Not fixed: the violation (%s) recurred in try %" PRId64 ".", name.text,
                        tries->count);
    return EXIT_INVALID;
  }
  if (stops_count() > 0) {
    bytes_append_format(text, "Interrupted after %" PRId64 " of the %" PRId64 " clean tries that are needed.",
                        clean, state->needed);
    return EXIT_BISECT_ABORT;
  }
  if (clean >= state->needed && is_known_schedule(tries->replayed, state->measured)) {
    assert(tries->ended[TRY_OTHER] == 0);
    bytes_append_format(text, "Probably fixed: the violation (%s) did not recur in %" PRId64 " clean tries.",
                        name.text, clean);
    append_risk(state);
    if (tries->version && !tries->system_differs &&
        json_object_get(json_object_get(tries->replayed->parameters, "versions"), "system"))
      bytes_append_format(text, " The version and the recorded variables are those of the failed run.");
    situations_append_missed(text, "Not exercised", tries->situations, false);
    return EXIT_VALID;
  }
  bytes_append_format(text, "Cannot tell: ");
  if (tries->error.code != 0) {
    bytes_append_format(text, "%s", tries->error.message);
  } else if (clean >= state->needed) {
    bytes_append_format(
        text,
        "the violation has never occurred under this schedule. Measure it on the broken version, with --tries instead of --confirm.");
  } else if (tries->gap.code != 0) {
    bytes_append_format(text, "the last try was valid, but %s.", tries->gap.message);
  } else if (state->useless > 0) {
    bytes_append_format(text, "%" PRId64 " of %" PRId64 " tries were clean. The last one: %s", clean,
                        tries->count, result_reason(tries->last).text);
  } else if (tries->ended[TRY_OTHER] > 0) {
    bytes_append_format(text,
                        "the violation (%s) did not recur in %" PRId64 " tries, but %" PRId64
                        " had another one, which may hide it or have the same cause.",
                        name.text, tries->count, tries->ended[TRY_OTHER]);
  } else {
    bytes_append_format(text,
                        "%" PRId64 " tries were clean, but at least %" PRId64 " are needed; raise --tries.",
                        clean, state->needed);
    append_risk(state);
  }
  return EXIT_BISECT_SKIP;
}

static void print_json(const struct confirmation *state, int exit_code) {
  json_t *object = tries_counts_json(&state->tries);
  const double assumed = recurrence_assumed_rate(state->measured);
  const bool is_decided = exit_code == EXIT_VALID || exit_code == EXIT_INVALID;
  json_object_update_new(
      object,
      json_pack("{s:o, s:o, s:o, s:o, s:I, s:s}", "fixed",
                is_decided ? json_boolean(exit_code == EXIT_VALID) : json_null(), "sentence",
                document_text((const char *)state->sentence.data), "risk",
                exit_code == EXIT_INVALID
                    ? json_null()
                    : json_real(recurrence_risk(state->measured, state->tries.ended[TRY_CLEAN])),
                "assumed_rate", assumed > 0 ? json_real(assumed) : json_null(), "tries_needed",
                (json_int_t)state->needed, "schedule", as_utf8(state->tries.replayed->schedule_path)));
  document_print(object);
}

int confirm(const struct replayed *replayed, const struct confirm_settings *settings, struct error *error) {
  if (!replayed->violation)
    return error_set(error, ERR_BAD_INPUT,
                     "%s has no violation to look for: name the invalid run (assay list shows the runs)",
                     replayed->run);
  FILE *out = settings->json ? stderr : stdout;
  json_t *stored =
      replayed_owns_rate(replayed) ? document_read_in(replayed->run, RECURRENCE_FILE, NULL) : NULL;
  struct confirmation state = {.measured = recurrence_find(stored, replayed->schedule)};
  json_decref(stored);
  state.needed = recurrence_tries_needed(state.measured, settings->risk);
  fprintf(out, "looking for the violation (%s) under %s; %" PRId64 " clean tries confirm a fix\n",
          shown(class_name(replayed->violation).text), shown(strrchr(replayed->schedule_path, '/') + 1),
          state.needed);
  tries_begin(&state.tries, replayed, out);
  state.tries.check_clean = check_clean;
  make_tries(&state, settings->tries_max, out);
  const int exit_code = decide(&state);
  tries_print_others(out, &state.tries);
  if (state.tries.version)
    fprintf(out, "tested: %s\n", shown(state.tries.version));
  fprintf(out, "%s\n", shown_lines((const char *)state.sentence.data));
  if (settings->json)
    print_json(&state, exit_code);
  tries_end(&state.tries);
  bytes_free(&state.sentence);
  return exit_code;
}

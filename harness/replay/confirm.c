#include "harness/replay/confirm.h"

#include <inttypes.h>
#include <string.h>

#include "harness/document.h"
#include "harness/replay/class.h"
#include "harness/replay/tries.h"
#include "harness/situations/situations.h"
#include "harness/stops.h"

/* The number of tries in a row without a verdict or without enough evidence, after which no more are made. */
#define USELESS_MAX 3

struct confirmation {
  struct tries tries;
  struct recurrence measured;
  int64_t needed;  /* The number of clean tries that confirm a fix */
  int64_t useless; /* The number of failed or inconclusive tries since the last other one */
  struct bytes sentence;
};

static void make_tries(struct confirmation *state, int64_t tries_max, FILE *out) {
  struct tries *tries = &state->tries;
  const struct replayed *replayed = tries->replayed;
  enum try_outcome outcome = TRY_CLEAN;
  while (outcome != TRY_RECURRED && tries->ended[TRY_CLEAN] + tries->ended[TRY_OTHER] < state->needed &&
         state->useless < USELESS_MAX && tries->count < tries_max && tries_can_continue(tries) &&
         tries_run(tries, replayed_schedule(replayed), replayed_time_ns(replayed), &outcome)) {
    state->useless = outcome == TRY_FAILED || outcome == TRY_INCONCLUSIVE ? state->useless + 1 : 0;
    tries_print_last(out, tries);
  }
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
  if (clean >= state->needed) {
    assert(tries->ended[TRY_OTHER] == 0);
    bytes_append_format(text, "Probably fixed: the violation (%s) did not recur in %" PRId64 " clean tries.",
                        name.text, clean);
    append_risk(state);
    situations_append_missed(text, "Not exercised", tries->situations);
    return EXIT_VALID;
  }
  bytes_append_format(text, "Cannot tell: ");
  if (tries->error.code != 0) {
    bytes_append_format(text, "%s", tries->error.message);
  } else if (state->useless > 0 && verdict_result_exit_code(tries->last) == EXIT_VALID) {
    bytes_append_format(text, "the last try did not inject %s; its report says why.",
                        tries_skipped_fault(tries->replayed, tries->last));
  } else if (state->useless > 0) {
    bytes_append_format(text, "%" PRId64 " of %" PRId64 " tries were clean. The last one: %s", clean,
                        tries->count, document_string(tries->last, "sentence", ""));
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
  json_t *stored = document_read_in(replayed->run, RECURRENCE_FILE, NULL);
  struct confirmation state = {.measured = recurrence_find(stored, replayed->schedule)};
  json_decref(stored);
  state.needed = recurrence_tries_needed(state.measured, settings->risk);
  fprintf(out, "looking for the violation (%s) under %s; %" PRId64 " clean tries confirm a fix\n",
          shown(class_name(replayed->violation).text), shown(strrchr(replayed->schedule_path, '/') + 1),
          state.needed);
  tries_begin(&state.tries, replayed);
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

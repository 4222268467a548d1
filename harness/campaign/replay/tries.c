#include "harness/campaign/replay/tries.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "harness/campaign/rerun.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/class.h"
#include "harness/judge/situations/situations.h"
#include "harness/store/store.h"

void tries_begin(struct tries *tries, const struct replayed *replayed) {
  *tries = (struct tries){
      .replayed = replayed, .others = json_object(), .situations = json_array(), .caveats = json_array()};
  stops_catch();
}

void tries_end(struct tries *tries) {
  const struct replayed *replayed = tries->replayed;
  struct error error = {0};
  if (replayed->latest[0] != '\0' &&
      store_point_latest(replayed->request->store, replayed->latest, &error) != 0)
    fprintf(stderr, "%s: warning: %s\n", replayed->request->program, error.message);
  stops_release();
  json_decref(tries->last);
  json_decref(tries->others);
  json_decref(tries->situations);
  json_decref(tries->caveats);
  free(tries->version);
}

bool tries_can_continue(const struct tries *tries) {
  return !tries->refused && tries->error.code == 0 && stops_count() == 0;
}

/* ---- One try ---- */

static enum try_outcome outcome_of(const struct replayed *replayed, const json_t *result) {
  static const enum try_outcome outcomes[RUN_CLASSES] = {TRY_RECURRED, TRY_FAILED, TRY_INCONCLUSIVE,
                                                         TRY_INCONCLUSIVE, TRY_CLEAN};
  const bool is_other =
      result_is_invalid(result) && replayed->violation && !class_recurs(replayed->violation, result);
  return is_other ? TRY_OTHER : outcomes[result_verdict(result)];
}

static bool member_differs(const json_t *first, const json_t *second, const char *member) {
  const json_t *one = json_object_get(first, member), *other = json_object_get(second, member);
  return one && other && !json_equal(one, other);
}

static void note_system(struct tries *tries, const json_t *test) {
  const json_t *original = tries->replayed->parameters, *versions = json_object_get(test, "versions");
  const char *version = document_string(versions, "system", NULL);
  free(tries->version);
  tries->version = version ? xstrdup(version) : NULL;
  tries->system_differs |= member_differs(original, test, "variables") ||
                           member_differs(original, test, "system") ||
                           member_differs(json_object_get(original, "versions"), versions, "system");
}

bool tries_run(struct tries *tries, const char *schedule, int64_t time_ns, enum try_outcome *outcome) {
  const struct replayed *replayed = tries->replayed;
  struct words words = replayed_words(replayed, schedule, time_ns, true);
  struct error error = {0};
  json_t *result = rerun(words.items, &error);
  words_free(&words);
  if (!result) {
    if (stops_count() == 0)
      tries->error = error;
    return false;
  }
  json_decref(tries->last);
  tries->last = result;
  *outcome = outcome_of(replayed, result);
  const char *run = document_string(result, "run", "");
  json_t *test = *run ? document_read_in(run, "test.json", NULL) : NULL;
  note_system(tries, test);
  tries->gap = (struct error){0};
  if (*outcome == TRY_CLEAN && tries->check_clean &&
      tries->check_clean(replayed, result, test, &tries->gap) != 0)
    *outcome = TRY_INCONCLUSIVE;
  json_decref(test);
  tries->count++;
  tries->ended[*outcome]++;
  tries->refused = document_boolean(result, "refused", false);
  if (*outcome == TRY_CLEAN)
    situations_add_up(tries->situations, json_object_get(result, "situations"));
  caveats_add_up(tries->caveats, result);
  if (*outcome == TRY_OTHER) {
    const struct class_name name = class_name(result);
    document_set(tries->others, name.text, document_integer(tries->others, name.text, 0) + 1);
  }
  return true;
}

void tries_measure(enum try_outcome outcome, struct recurrence *measured) {
  measured->tries += outcome == TRY_RECURRED || (outcome != TRY_FAILED && stops_count() == 0);
  measured->recurred += outcome == TRY_RECURRED;
}

void tries_store(const struct tries *tries, const json_t *schedule, struct recurrence measured) {
  struct error error = {0};
  if (tries->replayed->violation && !tries->refused && replayed_owns_rate(tries->replayed) &&
      recurrence_store(tries->replayed->run, schedule, measured, !tries->system_differs, &error) != 0)
    fprintf(stderr, "%s: warning: the recurrence is not stored: %s\n", tries->replayed->request->program,
            error.message);
}

/* ---- Output ---- */

void tries_print_class(FILE *out, const struct replayed *replayed, const json_t *result, const char *before,
                       const char *after) {
  if (!result_is_invalid(result))
    return;
  if (!replayed->violation)
    fprintf(out, "%s%s%s", before, shown(class_name(result).text), after);
  else if (class_recurs(replayed->violation, result))
    fprintf(out, "%sthe same violation: %s%s", before, shown(class_name(replayed->violation).text), after);
  else
    fprintf(out, "%sanother violation: %s%s", before, shown(class_name(result).text), after);
}

void tries_print_last(FILE *out, const struct tries *tries) {
  fprintf(out, "%2" PRId64 "  %-8s  %s", tries->count, shown(result_verdict_name(tries->last, "failed")),
          shown(document_string(tries->last, "run", "")));
  tries_print_class(out, tries->replayed, tries->last, "  ", "");
  fputc('\n', out);
  result_print_remarks(out, tries->last, IS_VIOLATED, "    ");
  fflush(out);
}

void tries_print_others(FILE *out, const struct tries *tries) {
  const char *name;
  json_t *count;
  caveats_print(out, tries->caveats);
  json_object_foreach(tries->others, name, count) {
    fprintf(out, "another violation in %lld of %" PRId64 " tries: %s\n", json_integer_value(count),
            tries->count, shown(name));
  }
}

json_t *tries_json(const struct tries *tries) {
  const json_t *violation = tries->replayed->violation;
  return json_pack("{s:s, s:o, s:O, s:s?, s:b}", "run", as_utf8(tries->replayed->run), "class",
                   violation ? document_text(class_name(violation).text) : json_null(), "other_violations",
                   tries->others, "system_version", tries->version, "interrupted", stops_count() > 0);
}

json_t *tries_counts_json(const struct tries *tries) {
  json_t *object = tries_json(tries);
  json_object_set(object, "caveats", tries->caveats);
  document_set(object, "tries", tries->count);
  document_set(object, "invalid", tries->ended[TRY_RECURRED] + tries->ended[TRY_OTHER]);
  document_set(object, "recurred", tries->replayed->violation ? tries->ended[TRY_RECURRED] : 0);
  document_set(object, "valid", tries->ended[TRY_CLEAN]);
  document_set(object, "inconclusive", tries->ended[TRY_INCONCLUSIVE]);
  document_set(object, "failed", tries->ended[TRY_FAILED]);
  return object;
}

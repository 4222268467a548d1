#include "harness/campaign/replay/tries.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "harness/campaign/jobs/overload.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/class.h"
#include "harness/judge/situations/situations.h"
#include "harness/store/store.h"

/* ---- Several tries at once ---- */

static enum job_review review_try(void *context, struct job *job) {
  const struct tries *tries = context;
  const json_t *wanted = tries->replayed->violation;
  const enum run_class verdict = result_verdict(job->result);
  if (verdict == RUN_INVALID && wanted && class_recurs(wanted, job->result)) {
    overload_doubt(job->result, class_name(wanted).text);
    return JOB_ACCEPT;
  }
  if (verdict == RUN_INVALID)
    return overload_explains_all(job->result) ? JOB_REPEAT : JOB_DOUBT;
  const bool may_be_vacuous = !tries->check_clean || document_boolean(job->result, "refused", false);
  return verdict == RUN_VALID || (verdict == RUN_VACUOUS && may_be_vacuous) ? JOB_ACCEPT : JOB_REPEAT;
}

/* A job's context is a copy of its schedule's path. Returns the index of the first such plan that is not
 * taken, or `count`. */
static size_t plan_of(const struct job *job, const struct try_plan *plans, size_t count, struct job **taken) {
  size_t i = 0;
  while (i < count && (taken[i] || strcmp(plans[i].schedule ?: "", job->context) != 0))
    i++;
  return i;
}

static void drop_spare(struct tries *tries, struct job *job) {
  jobs_take(&tries->jobs, job);
  const char *run = document_string(job->result, "run", "");
  if (result_is_invalid(job->result) && tries->on_spare)
    tries->on_spare(tries->context, job->result);
  else if (!result_is_invalid(job->result) && *run && !json_object_get(job->result, "teardown_error"))
    directory_remove(run, NULL);
  free(job->context);
  job_free(job);
}

/* Stores the job of each plan that has one, and ends the other jobs. */
static void match_jobs(struct tries *tries, const struct try_plan *plans, size_t count, struct job **taken) {
  for (struct job *job = tries->jobs.first; job; job = job->next) {
    const size_t i = plan_of(job, plans, count, taken);
    if (i < count)
      taken[i] = job;
    else
      jobs_cancel(job);
  }
  for (struct job *job = tries->jobs.first, *next; job; job = next) {
    next = job->next;
    if (job->is_cancelled)
      drop_spare(tries, job);
  }
}

static json_t *perform(struct tries *tries, const struct try_plan *plans, size_t count) {
  assert(count > 0 && count <= JOBS_MAX);
  struct job *taken[JOBS_MAX] = {0};
  match_jobs(tries, plans, count, taken);
  for (size_t i = 0; i < count; i++)
    if (!taken[i] && (i == 0 || jobs_have_room(&tries->jobs))) {
      char title[40];
      snprintf(title, sizeof title, "try %" PRId64, tries->count + 1 + (int64_t)i);
      taken[i] = jobs_add(&tries->jobs,
                          replayed_words(tries->replayed, plans[i].schedule, plans[i].time_ns, true), title);
      taken[i]->context = xstrdup(plans[i].schedule ?: "");
    }
  struct job *job = jobs_take(&tries->jobs, taken[0]);
  json_t *result = json_incref(job->result);
  if (!result && stops_count() == 0)
    tries->error = job->error;
  if (plans[0].time_ns > 0)
    tries->overhead_ns = MAX(tries->overhead_ns, job->elapsed_ns - plans[0].time_ns);
  free(job->context);
  job_free(job);
  return result;
}

/* ---- All tries ---- */

void tries_begin(struct tries *tries, const struct replayed *replayed, FILE *out) {
  *tries = (struct tries){.replayed = replayed,
                          .jobs = {out, review_try, tries, .wanted = replayed->jobs},
                          .others = json_object(),
                          .situations = json_array(),
                          .caveats = json_array()};
  if (replayed->jobs != 1 && replayed->violation && overload_imitates(replayed->violation)) {
    fprintf(out, "one try at a time, because overload can cause this violation too\n");
    tries->jobs.wanted = 1;
  }
  jobs_begin(&tries->jobs);
  stops_catch();
}

void tries_cancel(struct tries *tries) {
  match_jobs(tries, NULL, 0, NULL);
}

void tries_end(struct tries *tries) {
  const struct replayed *replayed = tries->replayed;
  tries_cancel(tries);
  struct error error = {0};
  if (replayed->latest[0] != '\0' &&
      store_point_latest(replayed->request->store, replayed->latest, &error) != 0)
    fprintf(stderr, "%s: warning: %s\n", replayed->request->program, error.message);
  store_repair_latest(replayed->request->store, NULL);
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

bool tries_run(struct tries *tries, const struct try_plan *plans, size_t count, enum try_outcome *outcome) {
  const struct replayed *replayed = tries->replayed;
  json_t *result = perform(tries, plans, count);
  if (!result)
    return false;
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

bool tries_replay(struct tries *tries, int64_t count, enum try_outcome *outcome) {
  const struct try_plan plan = {replayed_schedule(tries->replayed), replayed_time_ns(tries->replayed)};
  struct try_plan plans[JOBS_MAX];
  for (size_t i = 0; i < JOBS_MAX; i++)
    plans[i] = plan;
  return tries_run(tries, plans, (size_t)MIN(count, JOBS_MAX), outcome);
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
  result_print_remarks(out, tries->last, REMARKS_OF_VIOLATIONS, "    ");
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

#include "checker/anomaly/survey.h"

#include <stdlib.h>
#include <string.h>

struct anomaly_kind *survey_find(const struct survey *survey, const char *anomaly, const char *phenomenon) {
  for (uint32_t i = 0; i < survey->count; i++)
    if (strcmp(survey->kinds[i].anomaly ?: "", anomaly ?: "") == 0 &&
        strcmp(survey->kinds[i].phenomenon ?: "", phenomenon ?: "") == 0)
      return &survey->kinds[i];
  return NULL;
}

static void set_example(struct anomaly_kind *kind, const struct check_result *found) {
  assert(found->counterexample && found->explanation);
  bool *all = memset(xmalloc(found->counterexample->count), true, found->counterexample->count);
  history_free(kind->counterexample);
  free(kind->explanation);
  kind->counterexample = history_subset(found->counterexample, all, NULL);
  kind->explanation = xstrdup(found->explanation);
  free(all);
}

struct anomaly_kind *survey_add(struct survey *survey, const struct check_result *found, uint32_t count) {
  struct anomaly_kind *kind = survey_find(survey, found->anomaly, found->phenomenon);
  if (!kind) {
    survey->kinds = xrealloc(survey->kinds, (survey->count + (size_t)1) * sizeof *survey->kinds);
    kind = &survey->kinds[survey->count++];
    *kind = (struct anomaly_kind){.anomaly = found->anomaly, .phenomenon = found->phenomenon};
    set_example(kind, found);
  }
  kind->count += count;
  return kind;
}

void survey_put_first(struct survey *survey, const struct check_result *found) {
  struct anomaly_kind *kind = survey_add(survey, found, 0);
  kind->count = kind->count ?: 1;
  set_example(kind, found);
  const struct anomaly_kind first = *kind;
  *kind = survey->kinds[0];
  survey->kinds[0] = first;
}

/* Gives each pending part an equal share of the remaining time, and keeps those that stay undecided. */
static void decide_pending(const struct survey_parts *parts, uint32_t *pending, int64_t deadline_ns,
                           struct survey *survey) {
  const uint32_t count = survey->undecided;
  survey->undecided = 0;
  for (uint32_t i = 0; i < count; i++) {
    const int64_t now_ns = time_running_ns();
    struct check_result found = {.verdict = VERDICT_UNKNOWN};
    if (now_ns < deadline_ns)
      parts->decide(parts->context, pending[i], now_ns + (deadline_ns - now_ns) / (count - i), &found);
    if (found.verdict == VERDICT_INVALID)
      survey_add(survey, &found, 1);
    else if (found.verdict == VERDICT_UNKNOWN)
      pending[survey->undecided++] = pending[i];
    check_result_free(&found);
  }
}

void survey_make(const struct survey_parts *parts, int64_t deadline_ns, struct check_result *result) {
  struct survey *survey = &result->survey;
  assert(result->verdict == VERDICT_INVALID && parts->failed < parts->count && survey->count == 0);
  uint32_t *pending = xmalloc(parts->count * sizeof *pending);
  survey->parts = parts->count;
  survey_add(survey, result, 1);
  for (uint32_t i = 0; i < parts->count; i++)
    if (i != parts->failed)
      pending[survey->undecided++] = i;
  for (uint32_t before = parts->count; survey->undecided < before;) {
    before = survey->undecided;
    decide_pending(parts, pending, deadline_ns, survey);
  }
  free(pending);
}

void survey_free(struct survey *survey) {
  for (uint32_t i = 0; i < survey->count; i++) {
    history_free(survey->kinds[i].counterexample);
    free(survey->kinds[i].explanation);
  }
  free(survey->kinds);
}

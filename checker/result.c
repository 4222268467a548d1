/* result.c: names the members of a struct check_result, and frees it. */
#include <stdlib.h>
#include <string.h>

#include "checker/anomaly/survey.h"
#include "checker/checker.h"

const char *verdict_name(enum verdict verdict) {
  static const char *const names[] = {"valid", "invalid", "unknown", "vacuous"};
  return names[verdict];
}

int verdict_exit_code(enum verdict verdict) {
  if (verdict == VERDICT_VALID)
    return EXIT_VALID;
  return verdict == VERDICT_INVALID ? EXIT_INVALID : EXIT_UNKNOWN;
}

const char *method_words(const char *method) {
  static const char *const words[] = {"by witness", "by replay", "by refutation", "by rules"};
  for (size_t i = 0; method != NULL && i < ARRAY_SIZE(words); i++)
    if (strcmp(words[i] + strlen("by "), method) == 0)
      return words[i];
  return method != NULL && strcmp(method, "direct") == 0 ? "without a search" : "by search";
}

const struct operation *check_result_blamed(const struct check_result *result) {
  for (size_t i = 0; result->roles && i < result->counterexample->count; i++)
    if (result->roles[i] == REASON_CONTRADICTED)
      return &result->counterexample->operations[i];
  return NULL;
}

static void set_violation(struct check_result *to, const struct check_result *from) {
  to->counterexample = from->counterexample;
  to->roles = from->roles;
  to->explanation = from->explanation;
  to->anomaly = from->anomaly;
  to->phenomenon = from->phenomenon;
  to->cycle = from->cycle;
  to->cycle_length = from->cycle_length;
}

void check_result_swap_violations(struct check_result *one, struct check_result *other) {
  const struct check_result first = *one;
  set_violation(one, other);
  set_violation(other, &first);
}

void check_result_set_findings(struct check_result *result, const char *findings) {
  struct bytes sentence = {0};
  if (result->verdict == VERDICT_INVALID)
    bytes_append_format(&sentence, "Not %s. ", consistency_phrase(result->consistency).text);
  bytes_append_format(&sentence, "%s", findings);
  free(result->weaker.sentence);
  free(result->weaker.findings);
  result->weaker.sentence = (char *)sentence.data;
  result->weaker.findings = xstrdup(findings);
}

void check_result_free(struct check_result *result) {
  free(result->linearization);
  free(result->steps);
  free(result->explanation);
  free(result->roles);
  for (size_t i = 0; i < result->cycle_length; i++)
    free(result->cycle[i].reason);
  free(result->cycle);
  free(result->weaker.sentence);
  free(result->weaker.findings);
  free(result->hints);
  survey_free(&result->survey);
  warnings_free(&result->warnings);
  history_free(result->counterexample);
  *result = (struct check_result){0};
}

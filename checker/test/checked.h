/* checked.h: helpers for the checker's tests, to build histories by hand and to run checks that must not
 * return an error. */
#ifndef ASSAY_CHECKER_TEST_CHECKED_H
#define ASSAY_CHECKER_TEST_CHECKED_H

#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "checker/anomaly/anomaly.h"
#include "checker/checker.h"

/* Checks a history and asserts that there is no error. Free the result with check_result_free(). */
static inline struct check_result checked(const struct history *history, struct check_options options) {
  struct check_result result;
  struct error error = {0};
  cr_assert_eq(check_history(history, &options, &result, &error), 0, "%s", error.message);
  return result;
}

/* Returns true if `text` contains "(index N)" for this index. */
static inline bool names_index(const char *text, uint64_t index) {
  char name[40];
  snprintf(name, sizeof name, "(index %" PRIu64 ")", index);
  return strstr(text, name) != NULL;
}

/* Returns true if the operation is in the counterexample only for a remark, such as that a read saw it. */
static inline bool is_remarked(const struct check_result *found, size_t position) {
  const struct operation *operation = &found->counterexample->operations[position];
  bool remarked = operation->outcome == OUTCOME_FAIL && !operation_observes_state(operation);
  for (enum remark_kind kind = 0; kind <= REMARK_SOURCE; kind++) {
    char words[200];
    snprintf(words, sizeof words, "(index %" PRIu64 ") %s", operation->invoke_index,
             remark_words(&(struct remark){kind, operation}));
    remarked |= strstr(found->explanation, words) != NULL;
  }
  return remarked;
}

static inline size_t count_needed(const struct check_result *found) {
  size_t count = 0;
  for (size_t i = 0; i < found->counterexample->count; i++)
    count += !is_remarked(found, i);
  return count;
}

/* -- Building histories by hand, without times ----------------------------------------------------------- */

static inline size_t ask(struct history *history, int64_t process, uint64_t op_id, struct arguments args) {
  return history_invoke(history, process, op_id, &args, 0);
}

static inline void answer_ok(struct history *history, size_t position, struct answer answer) {
  history_complete(history, position, OUTCOME_OK, &answer, 0);
}

static inline struct arguments create(const char *path) {
  return (struct arguments){.kind = OPERATION_CREATE, .path = text_of(path)};
}

static inline struct arguments set(const char *path, const char *value) {
  return (struct arguments){.kind = OPERATION_SET, .path = text_of(path), .value = text_of(value)};
}

#endif

/* Tests the public library interface, assay/check.h. */
#include <criterion/criterion.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checker/include/assay/check.h"

Test(library, a_recorded_history) {
  struct assay_history *history = assay_history_new("cas-register");
  struct assay_result result;
  assay_invoke(history, 1, "\"x\"", "write", "5");
  assay_invoke(history, 2, "\"x\"", "read", NULL);
  assay_complete(history, 2, ASSAY_OK, "5");
  assay_complete(history, 1, ASSAY_INFO, NULL);
  cr_assert_eq(assay_check(history, NULL, NULL, &result), 0, "%s", result.error);
  cr_assert(result.verdict == ASSAY_VALID && result.count == 2 && !result.explanation);
  cr_assert(result.operations[0] == 0 && result.operations[1] == 1);
  assay_result_free(&result);

  assay_invoke(history, 3, "\"x\"", "read", NULL);
  assay_complete(history, 3, ASSAY_OK, "[\n6]");
  cr_assert_eq(assay_check(history, NULL, &(struct assay_options){.seconds = 100}, &result), 0);
  cr_assert(result.verdict == ASSAY_INVALID && result.count == 1 && result.operations[0] == 2);
  cr_assert(strstr(result.explanation, "no operation ever wrote [6]"), "%s", result.explanation);
  assay_result_free(&result);
  assay_history_free(history);
}

Test(library, an_explanation_numbers_operations_as_the_result_does) {
  struct assay_history *history = assay_history_new("register");
  struct assay_result result;
  for (int value = 1; value < 4; value++) {
    assay_invoke(history, 1, NULL, "write", value == 1 ? "1" : "2");
    assay_complete(history, 1, ASSAY_OK, NULL);
  }
  assay_invoke(history, 1, NULL, "read", NULL);
  assay_complete(history, 1, ASSAY_OK, "1");
  cr_assert_eq(assay_check(history, NULL, NULL, &result), 0);
  cr_assert(result.verdict == ASSAY_INVALID && result.operations[result.count - 1] == 3);
  cr_assert(strstr(result.explanation, "(index 3)"), "%s", result.explanation);
  assay_result_free(&result);
  assay_history_free(history);
}

Test(library, an_object_can_have_an_initial_value) {
  struct assay_history *history = assay_history_new("register");
  struct assay_result result;
  assay_invoke(history, 1, NULL, "read", NULL);
  assay_complete(history, 1, ASSAY_OK, "0");
  cr_assert_eq(assay_check(history, NULL, NULL, &result), 0);
  cr_assert_eq(result.verdict, ASSAY_INVALID);
  cr_assert(strstr(result.explanation, "Valid if the register initially holds 0"), "%s", result.explanation);
  cr_assert(!strstr(result.explanation, "--initial"), "%s", result.explanation);
  assay_result_free(&result);
  assay_initial(history, "0.0\n");
  cr_assert_eq(assay_check(history, NULL, NULL, &result), 0);
  cr_assert_eq(result.verdict, ASSAY_VALID);
  assay_result_free(&result);
  assay_initial(history, "nothing");
  cr_assert_eq(assay_check(history, NULL, NULL, &result), -1);
  cr_assert(strstr(result.error, "not valid JSON: nothing"), "%s", result.error);
  assay_result_free(&result);
  assay_history_free(history);
}

Test(library, many_processes) {
  struct assay_history *history = assay_history_new("register");
  struct assay_result result;
  for (int round = 0; round < 3; round++) {
    for (int process = 0; process < 1000; process++)
      assay_invoke(history, 7919 * process, NULL, "read", NULL);
    for (int process = 0; process < 1000; process++)
      assay_complete(history, 7919 * process, ASSAY_OK, NULL);
  }
  cr_assert_eq(assay_check(history, NULL, NULL, &result), 0, "%s", result.error);
  cr_assert(result.verdict == ASSAY_VALID && result.count == 3000);
  assay_result_free(&result);
  assay_history_free(history);
}

Test(library, a_process_has_one_operation_at_a_time) {
  struct assay_result result;
  for (int twice = 0; twice < 2; twice++) {
    struct assay_history *history = assay_history_new("register");
    assay_invoke(history, 7, NULL, "read", NULL);
    if (twice)
      assay_invoke(history, 7, NULL, "read", NULL);
    assay_complete(history, 7, ASSAY_OK, NULL);
    assay_complete(history, 7, ASSAY_OK, NULL);
    cr_assert_eq(assay_check(history, NULL, NULL, &result), -1);
    cr_assert(strstr(result.error, twice ? "process 7 invokes operation 1 while its operation 0 is open"
                                         : "process 7 completes an operation that it has not invoked"),
              "%s", result.error);
    assay_result_free(&result);
    assay_history_free(history);
  }
}

Test(library, a_file_system_is_one_of_the_models) {
  struct assay_history *history = assay_history_new(NULL);
  struct assay_result result;
  assay_invoke(history, 1, NULL, "mkdir", "{\"path\":\"/a\"}");
  assay_complete(history, 1, ASSAY_OK, NULL);
  assay_invoke(history, 1, NULL, "exists", "{\"path\":\"/a\"}");
  assay_complete(history, 1, ASSAY_OK, "{\"exists\":false}");
  cr_assert_eq(assay_check(history, NULL, NULL, &result), 0, "%s", result.error);
  cr_assert_eq(result.verdict, ASSAY_INVALID);
  assay_result_free(&result);
  assay_history_free(history);
}

Test(library, invalid_input_is_an_error) {
  static const struct {
    const char *model, *function, *value, *message;
  } defects[] = {
      {"heap", "push", "1", "unknown model \"heap\""},
      {"queue", "push", "1", "queue has no function \"push\""},
      {"queue", "enqueue", "{1}", "the value of operation 0 is not valid JSON: {1}"},
      {"fs", "mkdir", "{}", "operation 0: \"path\" is missing"},
      {"fs", "mkdir", "{\"path\":1}", "operation 0: in \"path\": expected a string"},
      {"cas-register", "cas", "1", "a list of two"},
  };
  for (size_t i = 0; i < sizeof defects / sizeof *defects; i++) {
    struct assay_history *history = assay_history_new(defects[i].model);
    struct assay_result result;
    assay_invoke(history, 1, NULL, defects[i].function, defects[i].value);
    cr_assert_eq(assay_check(history, NULL, NULL, &result), -1);
    cr_assert(strstr(result.error, defects[i].message), "%s", result.error);
    assay_result_free(&result);
    assay_history_free(history);
  }
  char message[100] = "";
  cr_assert_null(assay_history_read("/no/such/file", NULL, message, sizeof message));
  cr_assert(strstr(message, "/no/such/file"), "%s", message);
}

/* -- Custom models --------------------------------------------------------------------------------------- */

/* A counter model in which every function other than "read" adds. */
static bool count_step(void *state, const struct assay_call *call) {
  long *sum = state;
  if (strcmp(call->function, "read") == 0)
    return !call->known || (call->output && strtol(call->output, NULL, 10) == *sum);
  *sum += strtol(call->input, NULL, 10);
  return true;
}

static const struct assay_model count_model = {sizeof(long), count_step};

Test(library, a_custom_model_gets_a_minimal_counterexample) {
  static const char *const functions[] = {"add", "delete", "dequeue", "put"};
  for (size_t i = 0; i < sizeof functions / sizeof *functions; i++)
    for (int keyed = 0; keyed < 2; keyed++) {
      struct assay_history *history = assay_history_new(NULL);
      struct assay_result result;
      const char *key = keyed ? "\"x\"" : NULL;
      for (int round = 0; round < 2; round++) {
        assay_invoke(history, 1, key, "read", NULL);
        assay_complete(history, 1, ASSAY_OK, "0");
      }
      assay_invoke(history, 1, key, functions[i], "1");
      assay_complete(history, 1, ASSAY_OK, NULL);
      assay_invoke(history, 2, key, "read", NULL);
      assay_complete(history, 2, ASSAY_OK, "0");
      cr_assert_eq(assay_check(history, &count_model, NULL, &result), 0, "%s", result.error);
      cr_assert_eq(result.verdict, ASSAY_INVALID);
      cr_assert(result.count == 2 && result.operations[0] == 2 && result.operations[1] == 3);
      cr_assert(strstr(result.explanation, "(index 2)") && strstr(result.explanation, "returned 0"), "%s",
                result.explanation);
      assay_result_free(&result);
      assay_history_free(history);
    }
}

Test(library, marked_reads_keep_the_counterexample_of_a_long_history_short) {
  struct assay_history *history = assay_history_new(NULL);
  struct assay_result result;
  assay_mark_read(history, "read");
  for (int i = 1; i <= 3000; i++) {
    char sum[16];
    snprintf(sum, sizeof sum, "%d", i == 2500 ? i - 1 : i);
    assay_invoke(history, i % 5, NULL, "add", "1");
    assay_complete(history, i % 5, ASSAY_OK, NULL);
    assay_invoke(history, 5, NULL, "read", NULL);
    assay_complete(history, 5, ASSAY_OK, sum);
  }
  cr_assert_eq(assay_check(history, &count_model, NULL, &result), 0, "%s", result.error);
  cr_assert(result.verdict == ASSAY_INVALID && result.count == 2 && result.operations[0] == 4998 &&
                result.operations[1] == 4999,
            "%s", result.explanation);
  assay_result_free(&result);
  assay_history_free(history);
}

/* ---- Recording a test ---- */

#define RECORDERS 4
#define ROUNDS 500

struct recorder {
  struct assay_history *history;
  int64_t process;
};

static void *record(void *context) {
  const struct recorder *recorder = context;
  for (int i = 0; i < ROUNDS; i++) {
    assay_invoke(recorder->history, recorder->process, NULL, "read", NULL);
    assay_complete(recorder->history, recorder->process, ASSAY_OK, NULL);
  }
  return NULL;
}

Test(library, threads_record_into_one_file) {
  char path[] = "/tmp/assay-recorded-XXXXXX", message[200], *report;
  close(mkstemp(path));
  struct assay_history *history = assay_history_record(path, "register", message, sizeof message);
  struct recorder recorders[RECORDERS];
  pthread_t threads[RECORDERS];
  for (int i = 0; i < RECORDERS; i++) {
    recorders[i] = (struct recorder){history, i};
    pthread_create(&threads[i], NULL, record, &recorders[i]);
  }
  for (int i = 0; i < RECORDERS; i++)
    pthread_join(threads[i], NULL);
  struct assay_result result;
  cr_assert_eq(assay_check(history, NULL, NULL, &result), 0, "%s", result.error);
  cr_assert_eq(result.count, (size_t)RECORDERS * ROUNDS);
  assay_result_free(&result);
  cr_assert_eq(assay_close(history, &report), 2, "%s", report);
  cr_assert(strstr(report, "too little was checked: no write succeeded"), "%s", report);
  free(report);

  history = assay_history_read(path, NULL, message, sizeof message);
  cr_assert(history, "%s", message);
  assay_history_free(history);
  unlink(path);
}

Test(library, close_reports_the_violation) {
  char path[] = "/tmp/assay-recorded-XXXXXX", *report;
  close(mkstemp(path));
  for (int in_memory = 0; in_memory < 2; in_memory++) {
    struct assay_history *history =
        in_memory ? assay_history_new("register") : assay_history_record(path, "register", NULL, 0);
    for (int value = 1; value < 3; value++) {
      assay_invoke(history, 1, "\"x\"", "write", value == 1 ? "1" : "2");
      assay_complete(history, 1, ASSAY_OK, NULL);
    }
    assay_invoke(history, 2, "\"x\"", "read", NULL);
    assay_complete(history, 2, ASSAY_OK, "1");
    cr_assert_eq(assay_close(history, &report), 1, "%s", report);
    cr_assert(strstr(report, "not linearizable: no order of the 3 operations explains every result\n"
                             "  [1] "),
              "%s", report);
    /* An index is the operation number in memory, and the line index in a file. */
    cr_assert(strstr(report, in_memory ? "index 2  read on \"x\" -> ok 1" : "index 4  read on \"x\" -> ok 1"),
              "%s", report);
    free(report);
  }
  struct assay_history *history = assay_history_record(path, "register", NULL, 0);
  cr_assert_eq(assay_close(history, &report), 2, "%s", report);
  cr_assert(strstr(report, "no operation returned a result"), "%s", report);
  free(report);
  unlink(path);
}

/* Asserts that closing the history fails with this message, and that its file cannot be read either. */
static void expect_refusal(struct assay_history *history, const char *path, const char *words) {
  char message[300] = "", *report;
  cr_assert_eq(assay_close(history, &report), 3, "%s", report);
  cr_assert(strstr(report, words), "%s", report);
  free(report);
  cr_assert_null(assay_history_read(path, NULL, message, sizeof message), "%s", words);
}

Test(library, calls_in_the_wrong_order_are_reported) {
  char path[] = "/tmp/assay-recorded-XXXXXX";
  close(mkstemp(path));
  struct assay_history *history = assay_history_record(path, "register", NULL, 0);
  assay_complete(history, 5, ASSAY_OK, NULL);
  expect_refusal(history, path, "process 5 completes an operation that it has not invoked");

  history = assay_history_record(path, "register", NULL, 0);
  assay_invoke(history, 5, NULL, "read", NULL);
  assay_invoke(history, 5, NULL, "read", NULL);
  expect_refusal(history, path, "process 5 invokes operation 1 while its operation 0 is open");

  history = assay_history_record(path, "register", NULL, 0);
  assay_invoke(history, 5, NULL, "write", "plain");
  assay_complete(history, 5, ASSAY_OK, NULL);
  expect_refusal(history, path, "the value of operation 0 is not valid JSON: plain");
  unlink(path);
}

Test(library, an_unwritable_file_is_reported) {
  char message[200] = "", *report;
  struct assay_history *history =
      assay_history_record("/no/such/folder/history", NULL, message, sizeof message);
  cr_assert(!history && strstr(message, "cannot create /no/such/folder/history: No such file"), "%s",
            message);
  assay_invoke(history, 1, NULL, "read", NULL);
  assay_complete(history, 1, ASSAY_OK, NULL);
  cr_assert_eq(assay_close(history, &report), 3);
  cr_assert(strstr(report, "no history to check"), "%s", report);
  free(report);
  history = assay_history_record("/dev/full", "register", message, sizeof message);
  assay_invoke(history, 1, NULL, "read", NULL);
  cr_assert_eq(assay_close(history, &report), 3);
  cr_assert(strstr(report, "cannot write /dev/full: No space left"), "%s", report);
  free(report);
}

Test(library, ignores_the_receipt_of_a_write_but_checks_a_flag) {
  for (int swapped = 0; swapped < 2; swapped++) {
    struct assay_history *history = assay_history_new("cas-register");
    assay_invoke(history, 0, NULL, "write", "1");
    assay_complete(history, 0, ASSAY_OK, "4711");
    assay_invoke(history, 0, NULL, "cas", "[1,2]");
    assay_complete(history, 0, ASSAY_OK, swapped ? "true" : "false");
    cr_assert_eq(assay_close(history, NULL), swapped ? 0 : 1);
  }
}

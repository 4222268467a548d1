/* Calls every function of a released assay/check.h. The test compiles this file against the copy of the last
 * released header and links it with the current library. */
#include <assay/check.h>
#include <stdio.h>
#include <stdlib.h>

#define REQUIRE(condition) require(condition, #condition, __LINE__)

static void require(bool condition, const char *text, int line) {
  if (condition)
    return;
  fprintf(stderr, "library_user.c:%d: %s is false\n", line, text);
  exit(1);
}

/* Records a write of 5, followed by a read that returns `read`. */
static struct assay_history *write_then_read(struct assay_history *history, const char *read) {
  assay_invoke(history, 1, NULL, "write", "5");
  assay_complete(history, 1, ASSAY_OK, "5");
  assay_invoke(history, 2, NULL, "read", NULL);
  assay_complete(history, 2, ASSAY_OK, read);
  return history;
}

/* Checks and frees the history. */
static enum assay_verdict verdict_of(struct assay_history *history, const struct assay_model *model) {
  const struct assay_options options = {.seconds = 60, .memory = 1 << 28};
  struct assay_result result;
  REQUIRE(assay_check(history, model, &options, &result) == 0);
  REQUIRE(result.error == NULL && result.count > 0 && result.operations[0] < 3);
  const enum assay_verdict verdict = result.verdict;
  REQUIRE((verdict == ASSAY_VALID) == (result.explanation == NULL));
  assay_result_free(&result);
  assay_history_free(history);
  return verdict;
}

/* Returns the verdict for a read of 6 after a write of 6 that ended with `outcome`. */
static enum assay_verdict verdict_after(enum assay_outcome outcome) {
  struct assay_history *history = assay_history_new("register");
  assay_invoke(history, 3, NULL, "write", "6");
  assay_complete(history, 3, outcome, NULL);
  return verdict_of(write_then_read(history, "6"), NULL);
}

static bool register_step(void *state, const struct assay_call *call) {
  int *value = state;
  REQUIRE(call->process == (call->function[0] == 'w' ? 1 : 2));
  if (call->function[0] == 'r')
    return !call->known || atoi(call->output) == *value;
  *value = atoi(call->input);
  return true;
}

static void read_files(void) {
  char message[200] = "";
  REQUIRE(assay_history_read("absent.jsonl", NULL, message, sizeof message) == NULL && message[0] != '\0');
  FILE *file = fopen("history.edn", "w");
  REQUIRE(file != NULL);
  fputs("{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n", file);
  REQUIRE(fclose(file) == 0);
  struct assay_history *history = assay_history_read("history.edn", "register", message, sizeof message);
  REQUIRE(history != NULL && verdict_of(history, NULL) == ASSAY_VALID);
}

static void record_files(void) {
  char *report = NULL;
  REQUIRE(assay_close(write_then_read(assay_history_record("a.jsonl", "register", NULL, 0), "5"), NULL) == 0);
  REQUIRE(assay_close(write_then_read(assay_history_new("register"), "6"), &report) == 1 && report != NULL);
  free(report);
  REQUIRE(assay_close(assay_history_new("register"), NULL) == 2);
  REQUIRE(assay_close(assay_history_record("/dev/null/a.jsonl", "register", NULL, 0), NULL) == 3);

  struct assay_history *history = assay_history_new("register");
  assay_initial(history, "7");
  assay_invoke(history, 1, NULL, "read", NULL);
  assay_complete(history, 1, ASSAY_OK, "7");
  REQUIRE(verdict_of(history, NULL) == ASSAY_VALID);
}

int main(void) {
  const struct assay_model model = {.state_size = sizeof(int), .step = register_step};
  REQUIRE(verdict_of(write_then_read(assay_history_new("register"), "5"), NULL) == ASSAY_VALID);
  REQUIRE(verdict_of(write_then_read(assay_history_new("register"), "6"), NULL) == ASSAY_INVALID);
  REQUIRE(verdict_of(write_then_read(assay_history_new(NULL), "5"), &model) == ASSAY_VALID);
  REQUIRE(verdict_of(write_then_read(assay_history_new(NULL), "6"), &model) == ASSAY_INVALID);
  REQUIRE(verdict_after(ASSAY_INFO) == ASSAY_VALID);
  REQUIRE(verdict_after(ASSAY_FAIL) == ASSAY_INVALID);
  read_files();
  record_files();
  return 0;
}

/* check_counter.c: checks an existing history against a custom model, a counter.
 *
 *   cc check_counter.c $(pkg-config --cflags --libs assay-check) -o check_counter
 *   ./check_counter history.edn
 *
 * `add` returns nothing and `read` returns the sum. Exit codes: 0 linearizable, 1 not linearizable, 2 unknown
 * or no operation returned a result, 3 the input is not a history. */
#include <assay/check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool step(void *state, const struct assay_call *call) {
  long *sum = state;
  if (strcmp(call->function, "add") == 0) {
    *sum += call->input ? strtol(call->input, NULL, 10) : 0;
    return true;
  }
  return strcmp(call->function, "read") == 0 &&
         (!call->known || (call->output && strtol(call->output, NULL, 10) == *sum));
}

static const struct assay_model counter = {sizeof(long), step};

static int print_result(const struct assay_result *result) {
  if (result->verdict == ASSAY_VALID && result->count == 0) {
    printf("nothing was checked: no operation returned a result\n");
    return ASSAY_UNKNOWN;
  }
  if (result->verdict == ASSAY_VALID) {
    printf("linearizable: an order of %zu operations explains every result\n", result->count);
  } else if (result->verdict == ASSAY_INVALID) {
    printf("not linearizable, as these operations show:");
    for (size_t i = 0; i < result->count; i++)
      printf(" %zu", result->operations[i]);
    printf("\n%s\n", result->explanation);
  } else {
    printf("not known: %s\n", result->explanation);
  }
  return (int)result->verdict;
}

int main(int argc, char **argv) {
  char message[500];
  struct assay_history *history =
      argc == 2 ? assay_history_read(argv[1], NULL, message, sizeof message) : NULL;
  if (!history) {
    fprintf(stderr, "%s\n", argc == 2 ? message : "usage: check_counter FILE");
    return 3;
  }
  struct assay_result result;
  int exit_code = 3;
  assay_mark_read(history, "read");
  if (assay_check(history, &counter, NULL, &result) == 0)
    exit_code = print_result(&result);
  else
    fprintf(stderr, "%s\n", result.error);
  assay_result_free(&result);
  assay_history_free(history);
  return exit_code;
}

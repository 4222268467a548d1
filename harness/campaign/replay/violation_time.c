#include "harness/campaign/replay/violation_time.h"

#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/judge/assertions.h"
#include "harness/judge/class.h"
#include "harness/report/history/order.h"
#include "harness/store/store.h"

/* Frees the path, which may be NULL. Returns NULL if the file cannot be read. */
static struct history *read_history(char *path) {
  struct history *history = NULL;
  struct error warning = {0};
  const bool is_read = path && file_exists(path) && history_read(path, &history, &warning, NULL) == 0;
  free(path);
  return is_read ? history : NULL;
}

/* Returns the time of the result that the report calls the first violation, or else `shown_ns`. */
static int64_t first_wrong_result_ns(const struct replayed *replayed, int64_t shown_ns) {
  if (strcmp(document_string(replayed->parameters, "consistency", "linearizable"), "linearizable") != 0)
    return shown_ns;
  struct history *history = read_history(store_run_history(replayed->run));
  struct longest_order order = {0};
  int64_t first_ns = shown_ns;
  for (size_t i = 0; history && i < history->count && !order.stuck; i++)
    if (history->operations[i].complete_time_ns == shown_ns &&
        history->operations[i].complete_event != NO_EVENT)
      longest_order_find(&order, history, history->operations[i].complete_event + 1, NULL);
  for (size_t i = 0; order.stuck && i < history->count; i++)
    if (history->operations[i].complete_event == order.events)
      first_ns = history->operations[i].complete_time_ns;
  longest_order_free(&order);
  history_free(history);
  return first_ns;
}

struct violation_time violation_time_of(const struct replayed *replayed) {
  const int64_t began_ns =
      document_integer(json_object_get(replayed->schedule, "_recorded"), "load_began_ns", 0);
  const json_t *crashes = json_object_get(json_object_get(replayed->violation, "crashes"), "nodes");
  struct history *example =
      began_ns != 0 ? read_history(path_join(replayed->run, "counterexample.jsonl")) : NULL;
  struct violation_time time = {0};
  int64_t shown_ns = began_ns;
  for (size_t i = 0; example && i < example->count; i++)
    if (example->operations[i].complete_time_ns > shown_ns)
      shown_ns = example->operations[i].complete_time_ns;
  time.shown_ms = (shown_ns - began_ns) / NS_PER_MS;
  const enum check check = replayed->violation ? class_check(replayed->violation) : CHECK_HISTORY;
  if (check == CHECK_CRASH || check == CHECK_LIVENESS)
    time.first_ms = document_integer(json_array_get(crashes, 0), "at_ms", 0);
  else if (check == CHECK_ASSERTION)
    time.first_ms =
        MAX(0, document_integer(json_array_get(assertions_listed(replayed->violation), 0), "at_ms", 0));
  else if (example)
    time.first_ms = (first_wrong_result_ns(replayed, shown_ns) - began_ns) / NS_PER_MS;
  history_free(example);
  return time;
}

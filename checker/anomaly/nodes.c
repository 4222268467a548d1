#include "checker/anomaly/nodes.h"

#include <string.h>

#include "checker/checker.h"

/* Number of results in a row that a node in service is not expected to sit out. */
#define RETIRED_AFTER 100u

struct serving_nodes nodes_compare(const struct history *history, const struct operation *read,
                                   const struct operation *write, const struct key_table *listed) {
  const int32_t holder = write ? write->node : -1;
  struct serving_nodes nodes = {.are_all_listed = true, .is_holder_retired = holder >= 0};
  size_t results = 0;
  assert(read->node >= 0);
  for (size_t i = history->count; i-- > 0;) {
    const struct operation *operation = &history->operations[i];
    if (operation->node < 0 || (operation != write && !operation_observes_state(operation)))
      continue;
    if (results++ >= RETIRED_AFTER && operation->complete_event < read->invoke_event)
      continue;
    nodes.are_all_listed &= key_table_find(listed, (uint64_t)operation->node) != NONE;
    nodes.is_holder_retired &= operation->node != holder;
  }
  return nodes;
}

static bool mentions_crash(struct text text) {
  static const char *const words[] = {"kill", "crash", "restart", "power"};
  for (size_t i = 0; text.data && i < ARRAY_SIZE(words); i++)
    if (memmem(text.data, text.size, words[i], strlen(words[i])))
      return true;
  return false;
}

bool nodes_crashed_between(const struct history *history, int64_t from_ns, int64_t to_ns) {
  for (size_t i = 0; i < history->nemesis_count; i++) {
    const struct nemesis_event *event = &history->nemesis[i];
    if (event->time_ns >= from_ns && event->time_ns <= to_ns && !text_equal(event->f, text_of("skip")) &&
        (mentions_crash(event->f) || mentions_crash(event->text)))
      return true;
  }
  return false;
}

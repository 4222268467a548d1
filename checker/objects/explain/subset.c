#include "checker/objects/explain/subset.h"

#include <stdlib.h>
#include <string.h>

#define TRY_STATES 100000u
#define TRY_MEMORY (UINT64_C(64) << 20)

uint32_t subset_operation_end(const struct object_calls *part, uint32_t first) {
  uint32_t end = first + 1;
  while (first >= part->given && end < part->count &&
         part->calls[end].operation == part->calls[first].operation)
    end++;
  return end;
}

struct object_calls subset_make(const struct object_calls *part, const bool *keep) {
  struct object_calls some = *part;
  some.calls = xmalloc((part->count + (size_t)1) * sizeof *some.calls);
  some.count = 0;
  for (uint32_t first = 0, end; first < part->count; first = end) {
    end = subset_operation_end(part, first);
    if (first >= part->given && !memchr(keep + first, true, end - first))
      continue;
    memcpy(some.calls + some.count, part->calls + first, (end - first) * sizeof *some.calls);
    some.count += end - first;
  }
  return some;
}

uint32_t subset_count(const struct object_calls *part, const bool *keep) {
  uint32_t count = 0;
  for (uint32_t first = part->given, end; first < part->count; first = end) {
    end = subset_operation_end(part, first);
    count += memchr(keep + first, true, end - first) != NULL;
  }
  return count;
}

uint32_t subset_find_call(const struct object_calls *part, uint32_t operation) {
  const uint32_t low =
      COUNT_WHILE(at, part->count, at < part->given || part->calls[at].operation < operation);
  return low < part->count && part->calls[low].operation == operation ? low : NONE;
}

uint32_t subset_find_blamed(const struct reason *reason, const struct object_calls *part) {
  for (uint32_t i = 0; i < reason->count; i++)
    if (reason->operations[i].role == REASON_CONTRADICTED)
      return subset_find_call(part, reason->operations[i].operation);
  return NONE;
}

void subset_mark_named(const struct reason *reason, bool *keep) {
  for (uint32_t i = 0; i < reason->count; i++) {
    const uint32_t call = subset_find_call(reason->part, reason->operations[i].operation);
    if (call != NONE)
      keep[call] = true;
  }
}

enum order_end subset_search(const struct object_model *model, struct object_calls *subset,
                             int64_t deadline_ns, uint32_t *stuck) {
  struct order_budget budget = {
      .deadline_ns = deadline_ns, .memory_limit = TRY_MEMORY, .state_limit = TRY_STATES};
  struct order order;
  const enum order_end end = order_find(model, subset, &budget, &order);
  free(order.calls);
  *stuck = order.stuck;
  return end;
}

bool subset_gives_reason(const struct reason *reason, const struct object_calls *subset) {
  struct reason again = {.model = reason->model,
                         .history = reason->history,
                         .part = subset,
                         .stuck = subset_find_blamed(reason, subset)};
  const bool is_same = reason->model->explain(&again) && again.text.size == reason->claim_size &&
                       memcmp(again.text.data, reason->text.data, reason->claim_size) == 0;
  reason_free(&again);
  return is_same;
}

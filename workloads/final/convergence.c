#include "workloads/final/convergence.h"

#include <stdlib.h>
#include <string.h>

#include "base/containers/hash_table.h"

struct item {
  bool is_settled;         /* The nodes have agreed in an earlier round. */
  bool has_state, differs; /* In this round */
  uint64_t state;
};

struct convergence {
  struct item *items;
  size_t item_count;
  struct hash_table seen; /* Each state of each item at each node */
  size_t seen_before;     /* Their number before this round */
  int64_t period_ns, until_ns, quiet_until_ns;
};

struct convergence *convergence_new(size_t item_count, int64_t period_ns, int64_t now_ns) {
  struct convergence *convergence = xmalloc(sizeof *convergence);
  *convergence =
      (struct convergence){xcalloc(item_count + 1, sizeof *convergence->items), item_count,
                           .period_ns = period_ns, .until_ns = now_ns + PROGRESS_PERIODS * period_ns};
  return convergence;
}

void convergence_free(struct convergence *convergence) {
  if (!convergence)
    return;
  hash_table_free(&convergence->seen, sizeof(uint64_t));
  free(convergence->items);
  free(convergence);
}

bool convergence_needs(const struct convergence *convergence, size_t item) {
  assert(item < convergence->item_count);
  return !convergence->items[item].is_settled;
}

/* Two nodes may list a set in different orders, and number their files' versions differently. */
uint64_t convergence_state_of(const struct answer *answer) {
  const uint64_t facts[] = {answer->code, answer->exists, answer->length, answer->entry_count};
  uint64_t state = checksum(facts, sizeof facts);
  const struct text value = answer->value;
  for (size_t from = 0, to = 0; from < value.size; from = ++to) {
    while (to < value.size && !strchr("[], ", value.data[to]))
      to++;
    if (to > from)
      state += checksum(value.data + from, to - from);
  }
  return state;
}

void convergence_note(struct convergence *convergence, size_t node, size_t index, uint64_t state) {
  assert(convergence_needs(convergence, index));
  struct item *item = &convergence->items[index];
  item->differs |= item->has_state && item->state != state;
  item->has_state = true;
  item->state = state;
  const uint64_t key[] = {node, index, state};
  hash_table_add(&convergence->seen, sizeof(uint64_t), checksum(key, sizeof key));
}

bool convergence_end_round(struct convergence *convergence, int64_t now_ns) {
  bool differs = false;
  for (struct item *item = convergence->items; item < convergence->items + convergence->item_count; item++) {
    differs |= item->differs;
    *item = (struct item){.is_settled = !item->differs};
  }
  /* A replica that has moved is alive, but may stand still for as long as its primary once did. */
  const bool is_first = convergence->seen_before == 0;
  if (convergence->seen.count > convergence->seen_before)
    convergence->quiet_until_ns = now_ns + convergence->period_ns / (is_first ? QUIET_DIVISOR : 1);
  convergence->seen_before = convergence->seen.count;
  return differs && now_ns < convergence->quiet_until_ns && now_ns < convergence->until_ns;
}

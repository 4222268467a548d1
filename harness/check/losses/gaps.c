/* gaps.c: finds a node that lacks items which others have, although lag cannot explain that.
 *
 * A replica that has returned a write has had all earlier ones, so a later read must show those too. The
 * order of the two reads matters, because a replica may catch up during the final read. */
#include "harness/check/losses/part.h"
#include "harness/common/document.h"

#define LAST_WRITES_NS NS_PER_S

/* ---- A write that the node returned during the load ---- */

struct first_write {
  uint64_t hash; /* Of a key and a value, or of the key alone */
  int64_t began_ns;
  bool is_known;
};

static uint64_t hash_of(struct text key, struct text value) {
  const uint64_t hash = checksum(key.data, key.size);
  return value.data ? checksum_fold(hash, value.data, value.size) : hash;
}

static void note_write(struct hash_table *writes, const struct operation *write, struct text value) {
  struct first_write *first = hash_table_add(writes, sizeof *first, hash_of(write->arguments->key, value));
  if (!first->is_known)
    *first = (struct first_write){first->hash, write->invoke_time_ns, true};
}

/* Returns the earliest time at which the write that a read shows can have begun, or 0 if it shows none. */
static int64_t time_shown_by(const struct hash_table *writes, const struct operation *read) {
  const struct text key = read->arguments->key, result = operation_output(read);
  if (!result.data || has_word(" null [] 0 false ", result))
    return 0;
  /* `contains` shows its argument. A result that no write has as its value shows only that the key was
   * written. */
  const struct text value = text_equal(result, text_of("true")) ? operation_input(read) : result;
  const struct first_write *first = hash_table_find(writes, sizeof *first, hash_of(key, value));
  if (!first)
    first = hash_table_find(writes, sizeof *first, hash_of(key, (struct text){0}));
  return first ? first->began_ns : 0;
}

/* Returns true if the node lacks items from before a write that it returned during the load. */
static bool has_forgotten(struct part part) {
  const struct history *history = part.history;
  struct hash_table writes = {0};
  int64_t current_ns = 0;
  const bool has_sums = model_named(history->model) == MODEL_COUNTER;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    if (at->arguments->kind != OPERATION_CALL || !at->arguments->key.data)
      continue;
    if (!function_answers(at->arguments->function)) {
      note_write(&writes, at, (struct text){0});
      if (!has_sums) /* A total that equals an amount does not show that add. */
        note_write(&writes, at, operation_input(at));
    } else if (at->node == part.node && at->outcome == OUTCOME_OK && at->complete_time_ns < part.read_ns) {
      const int64_t shown_ns = time_shown_by(&writes, at);
      current_ns = shown_ns > current_ns ? shown_ns : current_ns;
    }
  }
  hash_table_free(&writes, sizeof(struct first_write));
  part.acknowledged_until_ns = current_ns;
  return part_count(&part).lost > 0;
}

/* ---- A write that it returned in the final read ---- */

/* Returns the last final read that lacks an item of `part`, or NULL. `load` is the index of the first. */
static const struct operation *last_miss(struct part part, size_t load) {
  if (part_count(&part).lost == 0)
    return NULL;
  /* The reads from `low` on have a miss, and those from `high` on have none. */
  size_t low = load, high = part.history->count;
  while (high - low > 1) {
    const size_t middle = low + (high - low) / 2;
    part.first_read = &part.history->operations[middle];
    if (part_count(&part).lost > 0)
      low = middle;
    else
      high = middle;
  }
  return &part.history->operations[low];
}

/* Returns true if the node lacks an older item, although it has already shown one of the last writes. */
static bool has_skipped(struct part part, size_t load) {
  const int64_t recent_ns = part.history->operations[load - 1].invoke_time_ns - LAST_WRITES_NS;
  struct part older = part;
  older.acknowledged_until_ns = recent_ns;
  part.last_read = last_miss(older, load);
  if (!part.last_read)
    return false;
  /* In every model, a read shows a write if it would be unexpected without that write. */
  const int64_t unexpected = part_count(&part).unexpected;
  part.begun_until_ns = recent_ns;
  return part_count(&part).unexpected > unexpected;
}

void losses_note_gap(json_t *losses, const struct history *history, const struct timeline *timeline) {
  const int64_t read_ns = timeline->final_read.began_ns;
  const size_t load = COUNT_WHILE(i, history->count, history->operations[i].invoke_time_ns < read_ns);
  if (document_integer(losses, "lost_at_some_nodes", 0) == 0 || load == 0)
    return;
  struct part part = part_whole(history, read_ns);
  for (part.node = 1; part.node <= (int32_t)timeline->node_count; part.node++)
    if (has_forgotten(part) || has_skipped(part, load)) {
      json_object_set_new(losses, "gap_at", json_sprintf("n%d", (int)part.node));
      return;
    }
}

/* ---- Nodes that have diverged ---- */

static bool has_final_answer(const struct history *history, int64_t read_ns, int32_t node) {
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (at->invoke_time_ns >= read_ns && at->node == node && at->outcome == OUTCOME_OK)
      return true;
  return false;
}

/* After a split brain each side lacks what the other has, so neither is behind. Shards that lag at different
 * nodes leave the same picture, but their writes have one order. */
void losses_note_divergence(json_t *losses, const struct history *history, const struct timeline *timeline,
                            const struct check_result *check) {
  const int64_t read_ns = timeline->final_read.began_ns;
  if (document_integer(losses, "lost", 0) == 0 || !losses_are_only_at_laggards(losses) ||
      check->weaker.writes != GUARANTEE_FAILS)
    return;
  struct part part = part_whole(history, read_ns);
  int32_t worst_node = 0;
  int64_t most_lost = 0;
  for (int32_t node = 1; node <= (int32_t)timeline->node_count; node++) {
    if (!has_final_answer(history, read_ns, node))
      continue;
    part.node = node;
    const int64_t lost = part_count(&part).lost;
    if (lost == 0)
      return;
    if (lost > most_lost) {
      most_lost = lost;
      worst_node = node;
    }
  }
  if (worst_node != 0)
    json_object_set_new(losses, "gap_at", json_sprintf("n%d", (int)worst_node));
}

/* extent.c: decides how much the items that a final read lacks prove. */
#include <stdlib.h>
#include <string.h>

#include "harness/check/focus.h"
#include "harness/check/losses/losses.h"
#include "harness/common/document.h"

#define LIKELY_DELAY_NS (5 * NS_PER_S)
#define POSSIBLE_DELAY_NS (30 * NS_PER_S)
#define LAST_WRITES_NS NS_PER_S
#define ALL_NODES (-1)

struct extent {
  int64_t acknowledged, lost;
};

/* Counts again, as if the load had got no acknowledgement after `until_ns`, and only `node` had answered the
 * final read. */
static struct extent count_part(const struct history *history, int64_t until_ns, int64_t final_read_ns,
                                int32_t node) {
  struct history view = *history;
  const size_t size = history->count * sizeof *history->operations;
  view.operations = memcpy(xmalloc(size), history->operations, size);
  for (struct operation *at = view.operations; at < view.operations + view.count; at++) {
    const bool is_final = at->invoke_time_ns >= final_read_ns;
    if (!is_final && at->outcome == OUTCOME_OK && at->complete_time_ns > until_ns)
      at->outcome = OUTCOME_INFO;
    if (is_final && node != ALL_NODES && at->node != node)
      at->outcome = OUTCOME_INFO;
  }
  json_t *losses = losses_count(&view, final_read_ns);
  const struct extent extent = {document_integer(losses, "acknowledged", 0),
                                document_integer(losses, "lost", 0) -
                                    document_integer(losses, "lost_unacknowledged", 0)};
  assert(extent.lost >= 0);
  json_decref(losses);
  free(view.operations);
  return extent;
}

static int64_t count_lost_before(const struct history *history, int64_t until_ns, int64_t final_read_ns) {
  return count_part(history, until_ns, final_read_ns, ALL_NODES).lost;
}

static bool is_removal(const struct operation *operation) {
  const struct arguments *args = operation->arguments;
  const struct text name =
      args->kind == OPERATION_CALL ? args->function : text_of(operation_name(args->kind));
  return has_word(" delete remove unlink rmdir rename ", name);
}

/* A replica that lags lacks the last writes. One that has most of those, but lacks older ones, will not get
 * them by waiting. */
static bool has_gap(const struct history *history, int64_t load_ended_ns, int64_t read_ns, int32_t node) {
  const struct extent old = count_part(history, load_ended_ns - LAST_WRITES_NS, read_ns, node);
  if (old.lost == 0)
    return false;
  const struct extent all = count_part(history, read_ns, read_ns, node);
  return 2 * (all.lost - old.lost) < all.acknowledged - old.acknowledged;
}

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

/* A replica that has returned a write has had all earlier ones. Returns true if it lacks some of those. */
static bool has_forgotten(const struct history *history, int64_t read_ns, int32_t node) {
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
    } else if (at->node == node && at->outcome == OUTCOME_OK) {
      const int64_t shown_ns = time_shown_by(&writes, at);
      current_ns = shown_ns > current_ns ? shown_ns : current_ns;
    }
  }
  hash_table_free(&writes, sizeof(struct first_write));
  return count_part(history, current_ns, read_ns, node).lost > 0;
}

void losses_note_gap(json_t *losses, const struct history *history, const struct timeline *timeline) {
  const int64_t read_ns = timeline->final_read.began_ns;
  const size_t load = COUNT_WHILE(i, history->count, history->operations[i].invoke_time_ns < read_ns);
  if (document_integer(losses, "lost_at_some_nodes", 0) == 0 || load == 0)
    return;
  for (int32_t node = 1; node <= (int32_t)timeline->node_count; node++)
    if (has_gap(history, history->operations[load - 1].invoke_time_ns, read_ns, node) ||
        has_forgotten(history, read_ns, node)) {
      json_object_set_new(losses, "gap_at", json_sprintf("n%d", (int)node));
      return;
    }
}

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
  int32_t worst_node = 0;
  int64_t most_lost = 0;
  for (int32_t node = 1; node <= (int32_t)timeline->node_count; node++) {
    if (!has_final_answer(history, read_ns, node))
      continue;
    const int64_t lost = count_part(history, read_ns, read_ns, node).lost;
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

void losses_note_delay(json_t *losses, const struct history *history, const struct timeline *timeline,
                       const struct check_result *check) {
  const int64_t read_ns = timeline->final_read.began_ns, span_ns = read_ns - timeline->load_began_ns;
  const struct operation *blamed = check_result_blamed(check);
  if (document_integer(losses, "lost", 0) == 0 || json_object_get(losses, "lost_unacknowledged") || !blamed ||
      anomaly_is_loss(check->anomaly) ||
      (check->weaker.writes != GUARANTEE_HOLDS && check->strongest_levels == 0))
    return;
  const struct timeline_fault *fault = timeline_last_fault(timeline, read_ns);
  const int64_t old_ns =
      read_ns - (span_ns / 4 * 3 < POSSIBLE_DELAY_NS ? span_ns / 4 * 3 : POSSIBLE_DELAY_NS);
  int64_t recent_ns = read_ns - (span_ns / 2 < LIKELY_DELAY_NS ? span_ns / 2 : LIKELY_DELAY_NS);
  if (fault && timeline_fault_was_on(fault, recent_ns, read_ns))
    recent_ns = fault->healed_ns ?: read_ns;
  if (!check->weaker.has_loss && blamed->invoke_time_ns < recent_ns &&
      count_lost_before(history, recent_ns, read_ns) == 0)
    json_object_set_new(losses, "may_be_delayed", json_true());
  else if (focus_is_plain_read(timeline, check) && blamed->invoke_time_ns < old_ns &&
           count_lost_before(history, old_ns, read_ns) == 0)
    json_object_set_new(losses, "reads_lagged", json_true());
}

bool losses_are_only_at_laggards(const json_t *losses) {
  return document_integer(losses, "lost", 0) == document_integer(losses, "lost_at_some_nodes", 0) &&
         !json_object_get(losses, "gap_at");
}

bool losses_are_certain(const json_t *losses) {
  if (json_object_get(losses, "gap_at"))
    return true;
  return !losses_are_only_at_laggards(losses) && !json_object_get(losses, "may_be_delayed") &&
         !json_object_get(losses, "reads_lagged");
}

const char *losses_title(const json_t *losses, bool has_two_writers) {
  if (document_integer(losses, "lost", 0) == 0)
    return NULL;
  if (has_two_writers || losses_are_certain(losses))
    return LOST_DATA;
  return json_object_get(losses, "may_be_delayed") ? NULL : LOST_OR_DELAYED_DATA;
}

static void withdraw(enum guarantee *level, bool fails) {
  *level = fails || *level == GUARANTEE_FAILS ? GUARANTEE_FAILS : GUARANTEE_UNDECIDED;
}

static bool has_removal(const struct history *counterexample) {
  for (size_t i = 0; counterexample && i < counterexample->count; i++)
    if (is_removal(&counterexample->operations[i]))
      return true;
  return false;
}

/* A write that is missed and soon overwritten looks lost in the history, even if it was only late. The final
 * read includes data that is never overwritten, so a complete one knows better. If the writes alone are not
 * linearizable, a later one has built on the loss. */
static void withdraw_loss(const json_t *losses, struct check_result *check) {
  const bool is_all_back = document_integer(losses, "acknowledged", 0) > 0 &&
                           document_integer(losses, "lost", 0) + document_integer(losses, "unread", 1) == 0;
  const bool claims_loss = check->weaker.has_loss || anomaly_is_loss(check->anomaly);
  if (!is_all_back || !claims_loss || check->weaker.writes != GUARANTEE_HOLDS)
    return;
  /* Only some workloads remove such data, so it need not show a lost removal. */
  if (has_removal(check->counterexample))
    return;
  check->anomaly = anomaly_without_loss(check->anomaly);
  check->weaker.has_loss = false;
  check_result_set_findings(check,
                            "Acknowledged data was missing for a while, but the final read lacks nothing.");
}

void losses_correct_levels(const json_t *losses, struct check_result *check) {
  struct weaker *weaker = &check->weaker;
  withdraw_loss(losses, check);
  const bool fails = losses_are_certain(losses) || check->verdict == VERDICT_VALID;
  if (!losses_title(losses, false) || consistency_is_invariant(check->consistency))
    return;
  if (weaker->findings && (weaker->writes != GUARANTEE_FAILS || weaker->sequential == GUARANTEE_HOLDS))
    check_result_set_findings(
        check, fails ? "The run's final read lacks acknowledged data. " NO_LEVEL_FOR_LOSS
                     : "The run's final read lacks acknowledged data, so no weaker guarantee is confirmed.");
  weaker->has_loss = true;
  weaker->stale_ns = 0;
  withdraw(&weaker->writes, fails);
  withdraw(&weaker->stale, fails);
  withdraw(&weaker->ordered_sequential, fails);
  withdraw(&weaker->sequential, fails);
  withdraw(&weaker->eventual, fails);
  check->strongest_levels = 0;
  for (size_t rank = 0; rank < ARRAY_SIZE(check->levels); rank++)
    withdraw(&check->levels[rank], fails);
}

const char *losses_anomaly(const struct check_result *check) {
  return check->weaker.has_loss && anomaly_is_staleness(check->anomaly) ? NULL : check->anomaly;
}

/* Compares the checker with the rules of docs/reference/logs.md, applied to every pair of observations. */
#include <criterion/criterion.h>
#include <limits.h>

#include "checker/checker.h"
#include "checker/logs/test/sample.h"

#define UNKNOWN INT_MAX

#define FOR_CALLS(at, sample)                                                                                \
  for (const struct sample_call *(at) = (sample)->calls; (at) < (sample)->calls + (sample)->count; (at)++)
#define FOR_OBSERVATIONS(at)                                                                                 \
  for (const struct observation *(at) = oracle->all; (at) < oracle->all + oracle->count; (at)++)

struct observation {
  struct pair entry;
  const struct sample_call *by;
};

struct oracle {
  const struct sample *sample;
  struct observation all[SAMPLE_CALLS * SAMPLE_ENTRIES];
  int count;
};

static const struct sample_call *append_of(const struct sample *sample, struct pair entry) {
  FOR_CALLS (at, sample)
    if (at->function == APPEND && at->own.key == entry.key && at->own.value == entry.value)
      return at;
  return NULL;
}

static bool observations_clash(const struct oracle *oracle) {
  FOR_OBSERVATIONS (one) {
    const struct sample_call *append = append_of(oracle->sample, one->entry);
    if (!append || append->outcome == OUTCOME_FAIL || one->by->completed < append->invoked)
      return true;
    FOR_OBSERVATIONS (other) {
      const bool same_offset = one->entry.offset == other->entry.offset,
                 same_value = one->entry.value == other->entry.value;
      if (one->entry.key == other->entry.key &&
          ((same_offset && !same_value) || (same_value && !same_offset && !oracle->sample->redelivers) ||
           (one->entry.offset < other->entry.offset && other->by->completed < append->invoked)))
        return true;
    }
  }
  return false;
}

/* Returns true if the call makes its process forget the assignment and the positions that it had. */
static bool resets(const struct sample_call *call) {
  return call->function >= ASSIGN ? call->outcome != OUTCOME_FAIL
                                  : call->function == POLL && call->outcome == OUTCOME_INFO;
}

static bool is_final(const struct sample *sample, const struct sample_call *poll) {
  bool is = poll->is_final;
  FOR_CALLS (at, sample)
    if (sample->has_steps && at < poll && at->process == poll->process && resets(at))
      is = at->is_final;
  return is;
}

static int end_of(const struct sample_call *poll, int key, int next) {
  for (const struct pair *at = poll->entries; at < poll->entries + poll->count; at++)
    if (at->key == key && (next == UNKNOWN || at->offset >= next))
      next = at->offset + 1;
  return next;
}

/* Replays the process up to the poll. */
static int start_of(const struct sample *sample, const struct sample_call *poll, int key) {
  int next = UNKNOWN;
  bool is_subscribed = false;
  for (const struct sample_call *at = sample->calls; at < poll; at++) {
    if (at->process != poll->process)
      continue;
    if (at->function == POLL && at->outcome == OUTCOME_OK && !is_subscribed)
      next = end_of(at, key, next);
    if (resets(at) && !(at->function == ASSIGN && at->outcome == OUTCOME_OK && at->keys >> key & 1))
      next = UNKNOWN;
    else if (resets(at) && at->is_final)
      next = INT_MIN;
    if (resets(at) && at->function != POLL)
      is_subscribed = at->function == SUBSCRIBE;
  }
  return sample->has_steps ? next : poll->own.offset;
}

static bool is_polled(const struct oracle *oracle, struct pair entry) {
  FOR_OBSERVATIONS (at)
    if (at->by->function == POLL && at->entry.key == entry.key && at->entry.offset == entry.offset)
      return true;
  return false;
}

static bool follows_doubt(const struct sample *sample, const struct sample_call *poll) {
  FOR_CALLS (at, sample)
    if (at->function == POLL && at->outcome == OUTCOME_INFO && at->invoked < poll->completed)
      return true;
  return false;
}

static bool strays(const struct oracle *oracle, const struct sample_call *poll, int key) {
  int next = start_of(oracle->sample, poll, key);
  for (const struct pair *at = poll->entries; at < poll->entries + poll->count; at++) {
    if (at->key != key)
      continue;
    if (next != UNKNOWN && at->offset < next && !oracle->sample->redelivers)
      return true;
    FOR_OBSERVATIONS (passed)
      if (passed->entry.key == key && passed->entry.offset < at->offset &&
          (next == UNKNOWN ? !is_polled(oracle, passed->entry) && !follows_doubt(oracle->sample, poll)
                           : passed->entry.offset >= next))
        return true;
    next = next == UNKNOWN || at->offset >= next ? at->offset + 1 : next;
  }
  return false;
}

/* Returns true if this final poll decides where the log ends. */
static bool is_last_word(const struct sample *sample, const struct sample_call *poll, int key) {
  const int from = start_of(sample, poll, key);
  if (from == UNKNOWN || poll->count > 0)
    return false;
  FOR_CALLS (at, sample) {
    if (at->function != POLL || !is_final(sample, at))
      continue;
    const bool got_further = end_of(at, key, from) > from;
    if (sample->has_steps
            ? got_further || (at > poll && at->process == poll->process)
            : at > poll && at->own.key == key && (!sample->has_nodes || at->process == poll->process) &&
                  (got_further || at->count == 0))
      return false;
  }
  return true;
}

static bool ends_early(const struct oracle *oracle, const struct sample_call *poll, int key) {
  if (!is_final(oracle->sample, poll) || !is_last_word(oracle->sample, poll, key))
    return false;
  FOR_OBSERVATIONS (at)
    if (at->entry.key == key && at->entry.offset >= start_of(oracle->sample, poll, key) &&
        at->by->completed < poll->invoked &&
        (at->by->function == APPEND || !is_final(oracle->sample, at->by)))
      return true;
  return false;
}

static bool is_invalid(const struct sample *sample) {
  static struct oracle oracle;
  oracle.sample = sample;
  oracle.count = 0;
  FOR_CALLS (at, sample)
    for (int i = 0; at->outcome == OUTCOME_OK && i < (at->function == APPEND ? 1 : at->count); i++)
      oracle.all[oracle.count++] =
          (struct observation){at->function == APPEND ? at->own : at->entries[i], at};
  FOR_CALLS (at, sample)
    for (int key = 0; at->function == POLL && at->outcome == OUTCOME_OK && key < SAMPLE_KEYS; key++)
      if ((sample->has_steps || key == at->own.key) &&
          (strays(&oracle, at, key) || ends_early(&oracle, at, key)))
        return true;
  return observations_clash(&oracle);
}

static struct check_result check(const struct history *history) {
  struct check_result result;
  struct error error;
  if (check_history(history,
                    &(struct check_options){.memory_budget = 1 << 20, .minimise = true, .surveys = true},
                    &result, &error) != 0)
    cr_assert_fail("%s", error.message);
  return result;
}

/* Returns true if each example is short, and invalid on its own. */
static bool has_good_examples(const struct check_result *result, struct hash_table *names) {
  bool are_good = result->survey.count > 0;
  for (const struct anomaly_kind *kind = result->survey.kinds;
       kind < result->survey.kinds + result->survey.count; kind++) {
    struct check_result alone = check(kind->counterexample);
    are_good &= alone.verdict == VERDICT_INVALID && kind->counterexample->count <= 8;
    hash_table_add(names, sizeof(uint64_t), (uintptr_t)kind->anomaly + (kind->phenomenon != NULL));
    check_result_free(&alone);
  }
  return are_good;
}

static void compare(int histories, size_t kinds) {
  static struct sample sample;
  struct hash_table names = {0};
  struct bytes text = {0};
  int verdicts[VERDICT_VACUOUS + 1] = {0};
  for (int seed = 0; seed < histories; seed++) {
    struct random random;
    random_seed(&random, (uint64_t)seed);
    sample_make(&random, &sample);
    for (int i = 0; i < seed % 4; i++)
      sample_damage(&random, &sample);
    bytes_clear(&text);
    sample_print(&sample, &text);
    struct history *history;
    struct error error;
    if (history_parse("sample", (const char *)text.data, text.size, &history, NULL, &error) != 0)
      cr_assert_fail("%s", error.message);
    struct check_result result = check(history);
    const bool is_refuted = result.verdict == VERDICT_INVALID;
    if (is_refuted != is_invalid(&sample) ||
        (is_refuted && (seed % 4 == 0 || !has_good_examples(&result, &names))))
      cr_assert_fail("seed %d is %s, and the oracle's is_invalid() is %d: %s\n%s", seed,
                     verdict_name(result.verdict), is_invalid(&sample), result.explanation, text.data);
    verdicts[result.verdict]++;
    check_result_free(&result);
    history_free(history);
  }
  cr_expect(verdicts[VERDICT_VALID] > histories / 4 && verdicts[VERDICT_INVALID] > histories / 4,
            "%d valid, %d invalid", verdicts[VERDICT_VALID], verdicts[VERDICT_INVALID]);
  cr_expect_geq(names.count, kinds, "only %zu kinds of violation occurred", names.count);
  hash_table_free(&names, sizeof(uint64_t));
  bytes_free(&text);
}

Test(logs, the_checker_agrees_with_the_oracle) {
  compare(8000, 10);
}

Test(many, the_checker_agrees_with_the_oracle) {
  compare(100000, 11);
}

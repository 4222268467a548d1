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

static bool is_at(struct pair entry, int key, int offset) {
  return entry.key == key && entry.offset == offset;
}

static const struct sample_call *acknowledged_delete(const struct sample *sample, int key, int offset) {
  FOR_CALLS (at, sample)
    if (at->function == DELETE && at->outcome == OUTCOME_OK && is_at(at->own, key, offset))
      return at;
  return NULL;
}

/* The nth null that no delete has returned belongs to the nth delete of unknown outcome. */
static const struct sample_call *delete_of(const struct oracle *oracle, struct pair entry) {
  const struct sample *sample = oracle->sample;
  uint64_t earlier = 0; /* A bit for each offset */
  FOR_OBSERVATIONS (at)
    if (at->entry.key == entry.key && at->entry.value == TOMBSTONE && at->entry.offset < entry.offset &&
        !acknowledged_delete(sample, entry.key, at->entry.offset))
      earlier |= UINT64_C(1) << (at->entry.offset & 63);
  int left = sample->redelivers ? 0 : __builtin_popcountll(earlier);
  FOR_CALLS (at, sample)
    if (at->function == DELETE && at->own.key == entry.key &&
        (sample->redelivers ? at->outcome != OUTCOME_FAIL : at->outcome == OUTCOME_INFO) && left-- == 0)
      return at;
  return NULL;
}

static const struct sample_call *append_of(const struct oracle *oracle, struct pair entry) {
  if (entry.value == TOMBSTONE)
    return acknowledged_delete(oracle->sample, entry.key, entry.offset) ?: delete_of(oracle, entry);
  FOR_CALLS (at, oracle->sample)
    if (at->function == APPEND && at->own.key == entry.key && at->own.value == entry.value)
      return at;
  return NULL;
}

/* In Assay's form, the offset 0 of an unknown outcome says nothing. */
static bool has_other_offset(const struct sample *sample, const struct sample_call *append, int offset) {
  return append->function == APPEND && append->outcome == OUTCOME_INFO && append->has_partial &&
         append->own.offset != offset && (append->own.offset != 0 || sample->has_steps);
}

static bool observations_clash(const struct oracle *oracle) {
  const bool redelivers = oracle->sample->redelivers;
  FOR_OBSERVATIONS (one) {
    const struct sample_call *append = append_of(oracle, one->entry);
    if (!append || append->outcome == OUTCOME_FAIL || one->by->completed < append->invoked)
      return true;
    const bool is_elsewhere = has_other_offset(oracle->sample, append, one->entry.offset);
    FOR_OBSERVATIONS (other) {
      const bool same_offset = one->entry.offset == other->entry.offset,
                 same_value = one->entry.value == other->entry.value;
      if (one->entry.key != other->entry.key)
        continue;
      if (same_offset &&
          (!same_value || (one->by->function != POLL && other->by->function != POLL && one != other)))
        return true;
      if (same_value && !same_offset && !redelivers && one->entry.value != TOMBSTONE)
        return true;
      if (one->entry.offset < other->entry.offset && other->by->completed < append->invoked)
        return true;
      if (is_elsewhere && (!redelivers || (other->entry.offset == append->own.offset && !same_value)))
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

static bool skips(const struct sample_call *poll, int key, int next) {
  return poll->first[key] != NOT_TRIMMED && (next == UNKNOWN || poll->first[key] > next);
}

static int position_after(const struct sample_call *poll, int key, int next) {
  return skips(poll, key, next) ? poll->first[key] : end_of(poll, key, next);
}

struct position {
  int next;
  int reach; /* Failed polls may have moved the consumer up to here. */
};

/* Replays the process up to the poll. */
static struct position position_of(const struct sample *sample, const struct sample_call *poll, int key) {
  int next = UNKNOWN, reach = INT_MIN;
  bool is_subscribed = false;
  for (const struct sample_call *at = sample->calls; at < poll; at++) {
    if (at->process != poll->process)
      continue;
    const int after =
        at->function == POLL && shows_result(at) && !is_subscribed ? position_after(at, key, next) : next;
    if (after != next && at->outcome == OUTCOME_OK) {
      next = after;
      reach = INT_MIN;
    } else if (after != next && after > reach) {
      reach = after;
    }
    if (resets(at) && !(at->function == ASSIGN && at->outcome == OUTCOME_OK && at->keys >> key & 1))
      next = UNKNOWN;
    else if (resets(at) && at->is_final)
      next = reach = INT_MIN;
    if (resets(at) && at->function != POLL)
      is_subscribed = at->function == SUBSCRIBE;
  }
  return sample->has_steps ? (struct position){next, reach} : (struct position){poll->own.offset, INT_MIN};
}

static int start_of(const struct sample *sample, const struct sample_call *poll, int key) {
  return position_of(sample, poll, key).next;
}

static bool is_polled_or_trimmed(const struct oracle *oracle, struct pair entry) {
  FOR_OBSERVATIONS (at)
    if (at->by->function == POLL && is_at(at->entry, entry.key, entry.offset))
      return true;
  FOR_CALLS (at, oracle->sample)
    if (shows_result(at) && at->first[entry.key] != NOT_TRIMMED && at->first[entry.key] > entry.offset)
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
  const struct position start = position_of(oracle->sample, poll, key);
  int next = start.next;
  for (const struct pair *at = poll->entries; at < poll->entries + poll->count; at++) {
    if (at->key != key)
      continue;
    if (next != UNKNOWN && at->offset < next && !oracle->sample->redelivers)
      return true;
    FOR_OBSERVATIONS (passed)
      if (passed->entry.key == key && passed->entry.offset < at->offset &&
          (next == UNKNOWN
               ? !is_polled_or_trimmed(oracle, passed->entry) && !follows_doubt(oracle->sample, poll)
               : passed->entry.offset >= next && (next != start.next || passed->entry.offset >= start.reach)))
        return true;
    next = next == UNKNOWN || at->offset >= next ? at->offset + 1 : next;
  }
  return false;
}

static bool is_empty(const struct sample *sample, const struct sample_call *poll) {
  for (int key = 0; key < SAMPLE_KEYS; key++)
    if (skips(poll, key, start_of(sample, poll, key)))
      return false;
  return poll->count == 0;
}

/* Returns true if this final poll decides where the log ends. */
static bool is_last_word(const struct sample *sample, const struct sample_call *poll, int key) {
  const int from = start_of(sample, poll, key);
  if (from == UNKNOWN || !is_empty(sample, poll))
    return false;
  FOR_CALLS (at, sample) {
    if (at->function != POLL || !is_final(sample, at))
      continue;
    const bool got_further = end_of(at, key, from) > from;
    if (sample->has_steps
            ? got_further || (at > poll && at->process == poll->process)
            : at > poll && at->own.key == key && (!sample->has_nodes || at->process == poll->process) &&
                  (got_further || skips(at, key, from) || is_empty(sample, at)))
      return false;
  }
  return true;
}

static bool ends_early(const struct oracle *oracle, const struct sample_call *poll, int key) {
  if (!is_final(oracle->sample, poll) || !is_last_word(oracle->sample, poll, key))
    return false;
  FOR_OBSERVATIONS (at)
    if (at->entry.key == key && at->entry.offset >= start_of(oracle->sample, poll, key) &&
        at->by->completed < poll->invoked && (at->by->function != POLL || !is_final(oracle->sample, at->by)))
      return true;
  return false;
}

/* Returns true if some poll would have returned an entry at this offset. */
static bool is_covered(const struct sample *sample, int key, int offset) {
  FOR_CALLS (poll, sample) {
    if (poll->function != POLL || !shows_result(poll))
      continue;
    const struct position start = position_of(sample, poll, key);
    for (const struct pair *at = poll->entries; at < poll->entries + poll->count; at++)
      if (at->key == key && (start.next == UNKNOWN || at->offset >= start.next)) {
        const int moved = at->offset < start.reach ? at->offset : start.reach,
                  from = start.next == UNKNOWN ? at->offset
                         : moved > start.next  ? moved
                                               : start.next;
        if (from <= offset && offset < end_of(poll, key, start.next))
          return true;
        break;
      }
  }
  return false;
}

/* Returns the offset at which the final read has found the end of the log, or UNKNOWN. */
static int end_of_log(const struct oracle *oracle, int key) {
  const struct sample *sample = oracle->sample;
  int end = INT_MIN;
  FOR_CALLS (poll, sample) {
    bool counts = poll->function == POLL && is_final(sample, poll) && is_empty(sample, poll) &&
                  start_of(sample, poll, key) != UNKNOWN && (sample->has_steps || poll->own.key == key);
    FOR_CALLS (later, sample)
      counts &= !sample->has_steps || later <= poll || later->process != poll->process;
    end = counts && start_of(sample, poll, key) > end ? start_of(sample, poll, key) : end;
  }
  FOR_OBSERVATIONS (at)
    if (at->entry.key == key && at->entry.offset >= end)
      return UNKNOWN;
  FOR_CALLS (at, sample)
    if (shows_result(at) && at->first[key] != NOT_TRIMMED && at->first[key] > end)
      return UNKNOWN;
  return end == INT_MIN ? UNKNOWN : end;
}

static bool is_absent(const struct oracle *oracle, const struct sample_call *append) {
  const int key = append->own.key, end = end_of_log(oracle, key);
  int from = 0;
  FOR_OBSERVATIONS (at) {
    if (append_of(oracle, at->entry) == append)
      return false;
    if (at->entry.key == key && at->by->completed < append->invoked && at->entry.offset >= from)
      from = at->entry.offset + 1;
  }
  while (end != UNKNOWN && from < end && is_covered(oracle->sample, key, from))
    from++;
  return from >= end;
}

static bool drops_too_much(const struct oracle *oracle, const struct sample_call *poll, int key) {
  const struct sample *sample = oracle->sample;
  const struct observation *last = NULL;
  FOR_OBSERVATIONS (at)
    if (poll->first[key] != NOT_TRIMMED && at->entry.key == key && at->entry.offset < poll->first[key] &&
        (!last || at->entry.offset > last->entry.offset))
      last = at;
  if (!last)
    return false;
  const struct sample_call *append = append_of(oracle, last->entry);
  uint32_t newer = 0;
  FOR_CALLS (at, sample) {
    if (at->outcome == OUTCOME_FAIL || at->invoked > poll->completed ||
        (at->own.key != key && !sample->retention.is_shared))
      continue;
    if (at->function == TRIM && at->own.offset > last->entry.offset)
      return false;
    newer += at->function <= DELETE && at != append &&
             (at->outcome == OUTCOME_INFO ? !is_absent(oracle, at) : at->completed > append->invoked);
  }
  const uint32_t kept = sample->retention.kept;
  return append->invoked > poll->completed ||
         !(sample->retention.is_any || (kept > 0 && (newer >= kept || sample->redelivers)));
}

static bool is_invalid(const struct sample *sample) {
  static struct oracle oracle;
  oracle.sample = sample;
  oracle.count = 0;
  FOR_CALLS (at, sample) {
    if (at->function <= DELETE && at->outcome == OUTCOME_OK)
      oracle.all[oracle.count++] = (struct observation){at->own, at};
    for (int i = 0; shows_result(at) && i < at->count; i++)
      oracle.all[oracle.count++] = (struct observation){at->entries[i], at};
  }
  if (observations_clash(&oracle))
    return true;
  FOR_CALLS (at, sample)
    for (int key = 0; at->function == POLL && shows_result(at) && key < SAMPLE_KEYS; key++)
      if ((sample->has_steps || key == at->own.key) &&
          (strays(&oracle, at, key) || ends_early(&oracle, at, key) || drops_too_much(&oracle, at, key)))
        return true;
  return false;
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
    hash_table_add(names, sizeof(uint64_t), (uintptr_t)(kind->phenomenon ?: kind->anomaly));
    check_result_free(&alone);
  }
  return are_good;
}

/* Goes on until so many histories have had a poll that was answered with "trimmed". */
static void compare(int with_trims, size_t kinds) {
  static struct sample sample;
  struct hash_table names = {0};
  struct bytes text = {0};
  int verdicts[VERDICT_VACUOUS + 1] = {0};
  int histories = 0;
  for (int seed = 0; with_trims > 0; seed++, histories++) {
    struct random random;
    random_seed(&random, (uint64_t)seed);
    sample_make(&random, &sample);
    for (int i = 0; i < seed % 4; i++)
      sample_damage(&random, &sample);
    bytes_clear(&text);
    sample_print(&sample, &text);
    with_trims -= strstr((const char *)text.data, "trimmed") != NULL;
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
  compare(5000, 11);
}

Test(many, the_checker_agrees_with_the_oracle) {
  compare(100000, 12);
}

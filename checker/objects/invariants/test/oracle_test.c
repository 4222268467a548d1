/* Compares each level without an order with its definition, on small random histories. */
#include <criterion/criterion.h>

#include "checker/test/checked.h"

#ifdef __SANITIZE_ADDRESS__
#define HISTORIES 5000
#else
#define HISTORIES 100000
#endif
#define OPERATIONS_MAX 9
#define PROCESSES 3
#define ELEMENTS 4
#define NEVER 1000
#define ABSENT 100 /* Balances that stand for no member and for null */
#define NO_BALANCE 101

enum sample_kind { WRITES, READS, CONTAINS };

struct sample {
  enum sample_kind kind;
  enum outcome outcome;
  int process, invoke, complete; /* `complete` is NEVER unless it succeeded */
  int argument, result;          /* A transfer has its two accounts here. */
  int items[ELEMENTS];           /* How often a read lists each element, or its balances */
  bool is_marked;
};

struct samples {
  enum model_id model;
  struct sample all[OPERATIONS_MAX];
  int count, initial; /* A set has the element 0 if `initial` is not 0. */
  bool has_marks;
};

#define EACH(at, samples)                                                                                    \
  for (const struct sample *(at) = (samples)->all; (at) < (samples)->all + (samples)->count; (at)++)

/* ---- Generating ---- */

static void draw_balances(struct random *random, int *balances) {
  balances[0] = (int)random_between(random, random_chance(random, 0.2) ? -1 : 0, 3);
  balances[1] = (int)random_below(random, 3);
  balances[2] = 5 - balances[0] - balances[1] + random_chance(random, 0.05);
  balances[3] = random_chance(random, 0.1) ? 0 : ABSENT;
  if (random_chance(random, 0.1))
    balances[random_below(random, ELEMENTS)] = random_chance(random, 0.5) ? ABSENT : NO_BALANCE;
}

/* Results are mostly plausible. */
static void draw_result(struct random *random, const struct samples *samples, struct sample *read) {
  static const double shares[] = {[OUTCOME_OK] = 0.85, [OUTCOME_FAIL] = 0.05, [OUTCOME_INFO] = 0.5};
  read->items[0] = samples->initial != 0 && random_chance(random, 0.9);
  read->result = samples->initial + random_chance(random, 0.1);
  EACH(add, samples) {
    if (add->kind == WRITES && random_chance(random, shares[add->outcome])) {
      read->items[abs(add->argument) % ELEMENTS] = 1;
      read->result += add->argument;
    }
  }
  read->items[random_below(random, ELEMENTS)] += random_chance(random, 0.04);
  if (samples->model == MODEL_BANK)
    draw_balances(random, read->items);
}

static void write_result(enum model_id model, const struct sample *read, struct bytes *out) {
  if (read->kind == CONTAINS) {
    bytes_append_format(out, read->items[read->argument] > 0 ? "true" : "false");
    return;
  }
  if (model == MODEL_COUNTER) {
    bytes_append_format(out, "%d", read->result);
    return;
  }
  bytes_append_format(out, model == MODEL_SET ? "[" : "{");
  for (int i = 0; i < ELEMENTS; i++) {
    for (int times = 0; model == MODEL_SET && times < read->items[i]; times++)
      bytes_append_format(out, "%s%d", out->size > 1 ? "," : "", i);
    if (model == MODEL_BANK && read->items[i] != ABSENT)
      bytes_append_format(out, read->items[i] == NO_BALANCE ? "%s\"%d\":null" : "%s\"%d\":%d",
                          out->size > 1 ? "," : "", i, read->items[i]);
  }
  bytes_append_format(out, model == MODEL_SET ? "]" : "}");
}

static void invoke(struct random *random, struct samples *samples, struct sample *sample,
                   struct history *history) {
  const bool is_bank = samples->model == MODEL_BANK;
  const char *names[] = {is_bank ? "transfer" : "add", "read", "contains"};
  char value[40];
  if (sample->kind == READS && samples->model == MODEL_SET && random_chance(random, 0.2))
    sample->kind = CONTAINS;
  if (random_chance(random, sample->kind == WRITES ? 0.4 : 0.1))
    sample->outcome = random_chance(random, 0.7) ? OUTCOME_INFO : OUTCOME_FAIL;
  sample->argument = (int)(samples->model == MODEL_COUNTER ? random_between(random, -2, 4)
                                                           : random_between(random, 0, ELEMENTS - 1));
  sample->result = (int)random_below(random, ELEMENTS);
  snprintf(value, sizeof value, is_bank ? "{\"from\":%d,\"to\":%d}" : "%d", sample->argument, sample->result);
  const struct arguments arguments = {.kind = OPERATION_CALL,
                                      .function = text_of(names[sample->kind]),
                                      .value = text_of(sample->kind == READS ? NULL : value)};
  const size_t position = history_invoke(history, sample->process, 0, &arguments, sample->invoke);
  history->operations[position].is_final = sample->is_marked;
  samples->has_marks |= sample->is_marked;
}

static struct history *generate(struct random *random, struct samples *samples) {
  static const enum answer_code codes[] = {
      [OUTCOME_OK] = ANSWER_OK, [OUTCOME_FAIL] = ANSWER_REFUSED, [OUTCOME_INFO] = ANSWER_OTHER};
  struct history *history = history_new();
  struct sample *open[PROCESSES] = {NULL};
  const int count = (int)random_between(random, 1, OPERATIONS_MAX);
  const bool marks = random_chance(random, 0.5);
  history->model = text_of(model_table[samples->model].name);
  for (int event = 0; event < 2 * count;) {
    const int process = (int)random_below(random, PROCESSES);
    struct sample *sample = open[process];
    if (sample) {
      struct bytes result = {0};
      if (sample->outcome == OUTCOME_OK && sample->kind != WRITES) {
        draw_result(random, samples, sample);
        write_result(samples->model, sample, &result);
      }
      sample->complete = sample->outcome == OUTCOME_OK ? event : NEVER;
      history_complete(
          history, (size_t)(sample - samples->all), sample->outcome,
          &(struct answer){.code = codes[sample->outcome], .value = text_of((const char *)result.data)},
          event++);
      bytes_free(&result);
      open[process] = NULL;
    } else if (samples->count < count) {
      const bool is_late = 2 * samples->count >= count, writes = random_chance(random, is_late ? 0.1 : 0.8);
      sample = open[process] = &samples->all[samples->count++];
      *sample = (struct sample){writes ? WRITES : READS, OUTCOME_OK, process, event++,
                                .is_marked = marks && is_late && !writes && random_chance(random, 0.7)};
      invoke(random, samples, sample, history);
    }
  }
  return history;
}

/* ---- The definitions ---- */

static bool is_attempt(const struct sample *sample) {
  return sample->kind == WRITES && sample->outcome != OUTCOME_FAIL;
}

static bool is_answer(const struct sample *sample) {
  return sample->kind != WRITES && sample->outcome == OUTCOME_OK;
}

static bool is_final(const struct samples *samples, const struct sample *read) {
  if (samples->has_marks || !is_answer(read))
    return read->is_marked && is_answer(read);
  bool was_refused = false; /* The process ends with a failed read, and no write of any process follows. */
  EACH(other, samples) {
    const bool is_later = other > read && other->process == read->process;
    if ((is_attempt(other) &&
         (other->outcome == OUTCOME_OK ? other->complete : other->invoke) > read->invoke) ||
        (is_later && other->kind == READS && other->outcome != OUTCOME_FAIL))
      return false;
    if (is_later || other->kind == WRITES)
      was_refused = other->kind == READS;
  }
  return read->kind == READS && !was_refused;
}

static int first_final(const struct samples *samples) {
  EACH(read, samples) {
    if (is_final(samples, read))
      return read->invoke;
  }
  return NEVER;
}

static bool observes(const struct sample *read, int element) {
  return is_answer(read) && (read->kind == READS || read->argument == element);
}

/* Returns true if the last read has the element. */
static bool judge_element(const struct samples *samples, int element, struct read_counts *counts) {
  int added = element == 0 && samples->initial != 0 ? -1 : NEVER, known = added;
  EACH(at, samples) {
    const bool adds = is_attempt(at) && at->argument == element;
    if (adds && at->invoke < added)
      added = at->invoke;
    if ((adds || (observes(at, element) && at->items[element] > 0)) && at->complete < known)
      known = at->complete;
  }
  counts->unexpected += known < added;
  bool is_present = false, is_lost = false, was_missed = false, diverges = false, repeats = false;
  EACH(read, samples) {
    if (added == NEVER || !observes(read, element))
      continue;
    is_present = read->items[element] > 0;
    const bool misses = !is_present && known < read->invoke;
    is_lost = misses && (!samples->has_marks || read->invoke >= first_final(samples));
    was_missed |= misses;
    diverges |= misses && is_final(samples, read);
    repeats |= read->kind == READS && read->items[element] > 1;
  }
  counts->lost += is_lost;
  counts->stale += is_present && was_missed;
  counts->diverged += is_present && diverges;
  counts->duplicated += repeats;
  return is_present;
}

static bool ends_unanswered(const struct samples *samples) {
  unsigned processes = 0;
  EACH(at, samples) {
    const unsigned own = 1u << at->process;
    processes = at->kind == WRITES ? 0 : processes & ~own;
    processes |= at->kind != WRITES && !is_answer(at) ? own : 0;
  }
  return processes != 0;
}

/* Each oracle returns true if anything was checked. */
static bool judge_set(const struct samples *samples, struct read_counts *counts) {
  bool has_element = false;
  for (int element = 0; element < ELEMENTS; element++)
    has_element |= judge_element(samples, element, counts);
  return has_element && (first_final(samples) != NEVER || !(samples->has_marks || ends_unanswered(samples)));
}

struct sum_span {
  int low, high;
  bool has_wanted;
};

/* Tries all sums with the adds that completed before `since` and without those that began after `until`. */
static struct sum_span try_subsets(const struct samples *samples, int since, int until, int wanted) {
  struct sum_span span = {NEVER, -NEVER, false};
  int certain = samples->initial, amounts[OPERATIONS_MAX], count = 0;
  EACH(add, samples) {
    if (is_attempt(add) && add->complete < since)
      certain += add->argument;
    else if (is_attempt(add) && add->invoke < until)
      amounts[count++] = add->argument;
  }
  for (int subset = 0; subset < 1 << count; subset++) {
    int sum = certain;
    for (int i = 0; i < count; i++)
      sum += subset >> i & 1 ? amounts[i] : 0;
    span = (struct sum_span){sum < span.low ? sum : span.low, sum > span.high ? sum : span.high,
                             span.has_wanted || sum == wanted};
  }
  return span;
}

static bool is_in_bounds(const struct samples *samples, const struct sample *read) {
  const struct sum_span span = try_subsets(samples, read->invoke, read->complete, 0);
  return read->result >= span.low && read->result <= span.high;
}

static bool judge_bounds(const struct samples *samples, struct read_counts *counts) {
  EACH(read, samples) {
    counts->reads += is_answer(read);
    counts->wrong_reads += is_answer(read) && !is_in_bounds(samples, read);
  }
  return counts->reads > 0;
}

/* The counter only grew, and an earlier read is higher. */
static bool falls_behind(const struct samples *samples, const struct sample *read) {
  bool was_higher = false;
  EACH(other, samples) {
    if (is_attempt(other) && other->argument < 0 && other->invoke < read->complete)
      return false;
    if (!is_answer(other) || other->result <= read->result)
      continue;
    was_higher |= !is_final(samples, other) && other->complete < read->invoke &&
                  other->result <= try_subsets(samples, 0, other->complete, 0).high;
  }
  return was_higher;
}

static bool judge_counter(const struct samples *samples, struct read_counts *counts) {
  const int since = first_final(samples), certain = try_subsets(samples, since, 0, 0).low;
  bool is_right[OPERATIONS_MAX] = {false};
  EACH(read, samples) {
    if (is_answer(read) && !is_final(samples, read)) {
      const struct sum_span delayed = try_subsets(samples, 0, read->complete, 0);
      counts->wrong_reads += read->result < delayed.low || read->result > delayed.high;
    }
    if (!is_final(samples, read))
      continue;
    const struct sum_span span = try_subsets(samples, since, NEVER, read->result);
    bool right = span.has_wanted && is_in_bounds(samples, read) && !falls_behind(samples, read);
    EACH(earlier, samples) {
      const int moved = certain + read->result - earlier->result;
      if (is_right[earlier - samples->all] && earlier->complete < read->invoke)
        right &= moved >= span.low && moved <= span.high;
    }
    is_right[read - samples->all] = right;
    counts->wrong_reads += !right;
  }
  return since != NEVER || counts->wrong_reads > 0;
}

struct balances_seen {
  int sum;
  unsigned accounts;
  bool has_null, has_negative;
};

static struct balances_seen balances_of(const struct sample *read) {
  struct balances_seen seen = {0};
  for (int i = 0; i < ELEMENTS; i++) {
    seen.sum += read->items[i] < ABSENT ? read->items[i] : 0;
    seen.accounts |= (unsigned)(read->items[i] != ABSENT) << i;
    seen.has_null |= read->items[i] == NO_BALANCE;
    seen.has_negative |= read->items[i] < 0;
  }
  return seen;
}

static bool judge_bank(const struct samples *samples, bool allows_negative, struct read_counts *counts) {
  int first = NEVER, sum = samples->initial;
  unsigned accounts = 0;
  EACH(read, samples) {
    if (is_answer(read) && !balances_of(read).has_null && read->complete < first) {
      first = read->complete;
      sum = samples->initial ?: balances_of(read).sum;
    }
  }
  EACH(at, samples) {
    if (is_attempt(at))
      accounts |= 1u << at->argument | 1u << at->result;
    else if (is_answer(at) && at->complete <= first)
      accounts |= balances_of(at).accounts;
  }
  EACH(read, samples) {
    const struct balances_seen seen = balances_of(read);
    counts->wrong_reads +=
        is_answer(read) && (seen.sum != sum || seen.has_null || (seen.accounts & ~accounts) ||
                            (seen.has_negative && !allows_negative));
  }
  return first != NEVER;
}

static bool judge_balances(const struct samples *samples, struct read_counts *counts) {
  return judge_bank(samples, false, counts);
}

static bool judge_totals(const struct samples *samples, struct read_counts *counts) {
  return judge_bank(samples, true, counts);
}

/* ---- Comparing ---- */

static enum verdict verdict_of(const struct history *history, const char *initial) {
  struct check_result result =
      checked(history, (struct check_options){.initial = initial, .memory_budget = 1 << 30});
  const enum verdict verdict = result.verdict;
  check_result_free(&result);
  return verdict;
}

static void require(bool holds, const char *what, int number, const struct history *history) {
  struct bytes text = {0};
  if (holds)
    return;
  history_print(history, OPERATIONS_MAX, "", &text);
  cr_assert_fail("history %d: %s\n%s", number, what, (const char *)text.data);
}

static void compare(enum model_id model, enum consistency_level level,
                    bool (*oracle)(const struct samples *, struct read_counts *)) {
  struct random random;
  int verdicts[VERDICT_VACUOUS + 1] = {0};
  random_seed(&random, level);
  for (int i = 0; i < HISTORIES; i++) {
    struct samples samples = {model, .initial = i % 3 == 0 ? 5 : 0};
    const char *contents = model == MODEL_SET ? "[0]" : "5",
               *initial = samples.initial != 0 ? contents : NULL;
    struct history *history = generate(&random, &samples);
    struct read_counts wanted = {0};
    enum verdict verdict = oracle(&samples, &wanted) ? VERDICT_VALID : VERDICT_VACUOUS;
    if (wanted.lost + wanted.diverged + wanted.duplicated + wanted.unexpected + wanted.wrong_reads > 0)
      verdict = VERDICT_INVALID;
    verdicts[verdict]++;
    if (verdict == VERDICT_INVALID && model != MODEL_BANK && i % 8 == 0)
      require(verdict_of(history, initial) == VERDICT_INVALID, "it is linearizable", i, history);
    history->conventions.consistency.level = level;
    struct check_result result =
        checked(history, (struct check_options){.initial = initial, .memory_budget = 1 << 30});
    const struct read_counts found = result.counts;
    require(result.verdict == verdict, verdict_name(result.verdict), i, history);
    require(found.lost == wanted.lost && found.stale == wanted.stale && found.diverged == wanted.diverged &&
                found.duplicated == wanted.duplicated && found.unexpected == wanted.unexpected &&
                found.wrong_reads == wanted.wrong_reads,
            result.weaker.findings, i, history);
    if (verdict == VERDICT_INVALID)
      require(verdict_of(result.counterexample, NULL) == VERDICT_INVALID, result.explanation, i, history);
    check_result_free(&result);
    history_free(history);
  }
  cr_expect(verdicts[VERDICT_VALID] > HISTORIES / 10 && verdicts[VERDICT_INVALID] > HISTORIES / 10 &&
            verdicts[VERDICT_VACUOUS] > HISTORIES / 20);
}

Test(invariants, eventual_sets) {
  compare(MODEL_SET, CONSISTENCY_EVENTUAL, judge_set);
}

Test(invariants, eventual_counters) {
  compare(MODEL_COUNTER, CONSISTENCY_EVENTUAL, judge_counter);
}

Test(invariants, bounded_counters) {
  compare(MODEL_COUNTER, CONSISTENCY_BOUNDS, judge_bounds);
}

Test(invariants, balances) {
  compare(MODEL_BANK, CONSISTENCY_BALANCES, judge_balances);
}

Test(invariants, totals) {
  compare(MODEL_BANK, CONSISTENCY_TOTALS, judge_totals);
}

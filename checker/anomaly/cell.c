#include "checker/anomaly/cell.h"

#include <stdlib.h>

#include "checker/common/intern.h"

/* An observation (by index) that shows a value, with an event that bounds when the cell held it. struct top
 * keeps the two latest with different values, so one of them always differs from any given value. */
struct best {
  uint32_t event, observation, value;
};
struct top {
  struct best first, second;
};

struct cell_search {
  const struct cell *cell;
  uint32_t *writers; /* The writers, grouped by value and in invocation order within a group */
  /* For each value: the start of its group in `writers`. One extra entry marks the end of the last group. */
  uint32_t *group;
  /* For each writer: the event by which it had taken effect, and the call that shows this */
  uint32_t *upper, *proof;
  uint32_t *latest; /* For each index in `writers`: the writer with the latest `upper` in its group so far */
  uint32_t *by_completion; /* The observations with a known outcome, in completion order */
  uint32_t answered;
  struct top *written; /* For each observation: the earlier-invoked writers with the latest `upper` */
  /* Entry i covers the first i calls of `by_completion` and has those that show the newest values. `own`
   * considers only writers, and `any` also readers. */
  struct top *own, *any;
};

static const struct best no_witness = {0, NOT_ANY, NOT_ANY};

static void keep_best(struct top *top, struct best one) {
  if (top->first.observation == NOT_ANY || one.event > top->first.event) {
    if (one.value != top->first.value)
      top->second = top->first;
    top->first = one;
  } else if (one.value != top->first.value &&
             (top->second.observation == NOT_ANY || one.event > top->second.event)) {
    top->second = one;
  }
}

static struct best best_other_than(const struct top *top, uint32_t value) {
  return top->first.value == value ? top->second : top->first;
}

static int compare_completions(const void *a, const void *b, void *observations) {
  const struct observation *of = observations;
  return COMPARE(of[*(const uint32_t *)a].complete, of[*(const uint32_t *)b].complete);
}

/* ---- Grouping the writers ---- */

static void group_writers(struct cell_search *search) {
  const struct cell *cell = search->cell;
  for (uint32_t i = 0; i < cell->count; i++)
    if (cell->observations[i].written != NOT_ANY)
      search->group[cell->observations[i].written + 1]++;
  for (uint32_t value = 0; value < cell->value_count; value++)
    search->group[value + 1] += search->group[value];
  uint32_t *next = xmalloc((cell->value_count + (size_t)1) * sizeof *next);
  for (uint32_t value = 0; value < cell->value_count; value++)
    next[value] = search->group[value];
  for (uint32_t i = 0; i < cell->count; i++)
    if (cell->observations[i].written != NOT_ANY)
      search->writers[next[cell->observations[i].written]++] = i;
  free(next);
}

static uint32_t writer_count(const struct cell_search *search, uint32_t value) {
  return search->group[value + 1] - search->group[value];
}

/* ---- Witnesses of the current value ---- */

/* Returns a lower bound on the time at which the cell held the value that the observation wrote or read. This
 * is its invocation or, for a read, the invocation of the value's first writer if that is later. */
static uint32_t lower_of(const struct cell_search *search, const struct observation *observation) {
  const uint32_t value = observation_value_after(observation);
  if (observation->written != NOT_ANY || value == search->cell->initial || writer_count(search, value) == 0)
    return observation->invoke;
  const uint32_t first = search->cell->observations[search->writers[search->group[value]]].invoke;
  return first > observation->invoke && first < observation->complete && !search->cell->has_hidden_writes
             ? first
             : observation->invoke;
}

static void find_witnesses(struct cell_search *search) {
  const struct cell *cell = search->cell;
  struct top own = {no_witness, no_witness}, any = own;
  for (uint32_t i = 0; i < cell->count; i++)
    if (cell->observations[i].complete != NO_EVENT)
      search->by_completion[search->answered++] = i;
  qsort_r(search->by_completion, search->answered, sizeof(uint32_t), compare_completions,
          (void *)cell->observations);
  for (uint32_t i = 0; i < search->answered; i++) {
    const uint32_t at = search->by_completion[i];
    const struct observation *observation = &cell->observations[at];
    search->own[i] = own;
    search->any[i] = any;
    if (observation_value_after(observation) == NOT_ANY)
      continue;
    const struct best one = {lower_of(search, observation), at, observation_value_after(observation)};
    keep_best(&any, one);
    if (observation->written != NOT_ANY)
      keep_best(&own, one);
  }
  search->own[search->answered] = own;
  search->any[search->answered] = any;
}

/* Returns the number of completions before the event. */
static uint32_t completions_before(const struct cell_search *search, uint32_t event) {
  return COUNT_WHILE(i, search->answered,
                     search->cell->observations[search->by_completion[i]].complete < event);
}

/* Returns how many of the listed observations were invoked before the event. The list has ascending indices;
 * NULL means all observations. */
static uint32_t begun_before(const struct cell_search *search, const uint32_t *observations, uint32_t count,
                             uint32_t event) {
  return COUNT_WHILE(i, count, search->cell->observations[observations ? observations[i] : i].invoke < event);
}

/* ---- Upper bounds on the time of each write ---- */

/* Computes `latest`: for each prefix of a group, the writer with the latest upper bound. */
static void find_latest(struct cell_search *search) {
  for (uint32_t value = 0; value < search->cell->value_count; value++)
    for (uint32_t i = search->group[value]; i < search->group[value + 1]; i++) {
      const uint32_t before = i > search->group[value] ? search->latest[i - 1] : NOT_ANY;
      const uint32_t writer = search->writers[i];
      search->latest[i] =
          before == NOT_ANY || search->upper[writer] > search->upper[before] ? writer : before;
    }
}

/* Returns the only call that can have written the observed value, because all other writes of it had been
 * overwritten. Returns NOT_ANY if there are several, or if it may be the initial value. */
static uint32_t only_writer(const struct cell_search *search, const struct observation *observation) {
  const struct cell *cell = search->cell;
  const uint32_t first = search->group[observation->seen];
  const struct best other =
      best_other_than(&search->own[completions_before(search, observation->invoke)], observation->seen);
  uint32_t only = NOT_ANY;
  if (other.observation == NOT_ANY && observation->seen == cell->initial)
    return NOT_ANY;
  for (uint32_t i = begun_before(search, search->writers + first, writer_count(search, observation->seen),
                                 observation->complete);
       i-- > 0;) {
    const uint32_t writer = search->writers[first + i];
    if (other.observation != NOT_ANY && search->upper[search->latest[first + i]] <= other.event)
      break;
    if (other.observation != NOT_ANY && search->upper[writer] <= other.event)
      continue;
    if (only != NOT_ANY)
      return NOT_ANY;
    only = writer;
  }
  return only;
}

/* Computes the upper bounds. A write has taken effect when it completes, or when a call that observed it
 * completes. */
static void find_uppers(struct cell_search *search) {
  const struct cell *cell = search->cell;
  for (uint32_t i = 0; i < cell->count; i++) {
    search->upper[i] = cell->observations[i].complete;
    search->proof[i] = NOT_ANY;
  }
  find_latest(search);
  for (uint32_t i = 0; i < search->answered; i++) {
    const struct observation *observation = &cell->observations[search->by_completion[i]];
    const uint32_t writer = observation->seen == NOT_ANY ? NOT_ANY : only_writer(search, observation);
    if (writer == NOT_ANY || observation->complete >= search->upper[writer])
      continue;
    search->upper[writer] = observation->complete;
    search->proof[writer] = search->by_completion[i];
  }
  find_latest(search);
  struct top top = {no_witness, no_witness};
  for (uint32_t i = 0; i < cell->count; i++) {
    search->written[i] = top;
    if (cell->observations[i].written != NOT_ANY)
      keep_best(&top, (struct best){search->upper[i], i, cell->observations[i].written});
  }
  search->written[cell->count] = top;
}

/* ---- Clashes ---- */

static uint32_t source_of(const struct cell_search *search, uint32_t witness) {
  const struct observation *observation = &search->cell->observations[witness];
  return observation->written != NOT_ANY ? NOT_ANY : only_writer(search, observation);
}

static struct clash no_clash(const struct cell *cell, uint32_t reader) {
  return (struct clash){CLASH_NONE, cell->observations[reader].complete, reader, NOT_ANY, NOT_ANY, NOT_ANY,
                        NOT_ANY};
}

/* Returns true if `taker` replaced the same unique write that `reader` observed, and completed before
 * `reader` began. */
static bool is_replaced(const struct cell_search *search, uint32_t reader, uint32_t taker) {
  const struct observation *observations = search->cell->observations;
  if (taker == NOT_ANY || observations[taker].complete >= observations[reader].invoke)
    return false;
  const uint32_t writer = only_writer(search, &observations[reader]);
  return writer != NOT_ANY && writer == only_writer(search, &observations[taker]);
}

static struct clash find_stale(const struct cell_search *search, uint32_t reader, uint32_t taker) {
  const struct cell *cell = search->cell;
  const struct observation *observation = &cell->observations[reader];
  struct clash clash = no_clash(cell, reader);
  const uint32_t value = observation->seen, first = search->group[value], all = writer_count(search, value);
  const uint32_t begun = begun_before(search, search->writers + first, all, observation->complete);
  uint32_t done = 0; /* The event by which all writes of the value had taken effect */
  if (begun > 0) {
    clash.writer = search->latest[first + begun - 1];
    done = search->upper[clash.writer];
  } else if (value != cell->initial) {
    clash.kind = all > 0 ? CLASH_LATER : CLASH_NEVER;
    clash.writer = all > 0 ? search->writers[first] : NOT_ANY;
    return clash;
  }
  const uint32_t before = completions_before(search, observation->invoke);
  struct best other = best_other_than(&search->own[before], value);
  if (other.observation == NOT_ANY || (begun > 0 && other.event < done))
    other = best_other_than(&search->any[before], value);
  if (other.observation == NOT_ANY || (begun > 0 && other.event < done)) {
    if (is_replaced(search, reader, taker)) {
      clash.kind = CLASH_OVERWRITTEN;
      clash.writer = only_writer(search, observation);
      clash.witness = clash.proof = taker;
    }
    return clash;
  }
  clash.kind = CLASH_OVERWRITTEN;
  clash.witness = other.observation;
  clash.source = source_of(search, other.observation);
  clash.proof = begun > 0 ? search->proof[clash.writer] : NOT_ANY;
  return clash;
}

/* Returns CLASH_REFUSED if `reader` ruled out a value that the cell held before `reader` began and that no
 * call can have changed since. Returns CLASH_NONE otherwise. */
static struct clash find_refusal(const struct cell_search *search, uint32_t reader) {
  const struct cell *cell = search->cell;
  const struct observation *observation = &cell->observations[reader];
  struct clash clash = no_clash(cell, reader);
  const struct best newest = search->any[completions_before(search, observation->invoke)].first;
  const uint32_t begun = begun_before(search, NULL, cell->count, observation->complete);
  const struct best change = best_other_than(&search->written[begun], observation->refused);
  if (newest.observation == NOT_ANY ? observation->refused != cell->initial
                                    : newest.value != observation->refused)
    return clash;
  if (change.observation != NOT_ANY && (newest.observation == NOT_ANY || change.event > newest.event))
    return clash;
  clash.kind = CLASH_REFUSED;
  clash.witness = newest.observation;
  clash.source = newest.observation == NOT_ANY ? NOT_ANY : source_of(search, newest.observation);
  return clash;
}

/* Finds two calls that both observed and replaced a value that was present only once. */
static struct clash find_taken_twice(const struct cell_search *search, uint32_t reader, uint32_t taker) {
  const struct cell *cell = search->cell;
  const struct observation *observation = &cell->observations[reader];
  struct clash clash = no_clash(cell, reader);
  if (observation->written == NOT_ANY || observation->seen == NOT_ANY || taker == NOT_ANY)
    return clash;
  const uint32_t writer = only_writer(search, observation);
  const bool never_written =
      begun_before(search, search->writers + search->group[observation->seen],
                   writer_count(search, observation->seen), observation->complete) == 0;
  if (writer == NOT_ANY ? observation->seen != cell->initial || !never_written
                        : writer != only_writer(search, &cell->observations[taker]))
    return clash;
  clash.kind = CLASH_TAKEN_TWICE;
  clash.witness = taker;
  clash.writer = writer;
  return clash;
}

static struct clash examine(const struct cell_search *search, uint32_t reader, uint32_t taker) {
  const struct observation *observation = &search->cell->observations[reader];
  struct clash clash =
      observation->seen != NOT_ANY ? find_stale(search, reader, taker) : no_clash(search->cell, reader);
  if (clash.kind == CLASH_NONE && observation->refused != NOT_ANY)
    clash = find_refusal(search, reader);
  return clash.kind == CLASH_NONE ? find_taken_twice(search, reader, taker) : clash;
}

/* Examines the call `only`, or all calls if it is NOT_ANY. */
static struct clash find_first(const struct cell_search *search, uint32_t only) {
  const struct cell *cell = search->cell;
  /* For each value: the last call that replaced it */
  uint32_t *takers = xmalloc((cell->value_count + (size_t)1) * sizeof *takers);
  for (uint32_t value = 0; value <= cell->value_count; value++)
    takers[value] = NOT_ANY;
  struct clash clash = {.kind = CLASH_NONE};
  for (uint32_t i = 0; i < search->answered && clash.kind == CLASH_NONE; i++) {
    const uint32_t reader = search->by_completion[i], value = cell->observations[reader].seen;
    uint32_t *taker = &takers[value == NOT_ANY ? cell->value_count : value];
    if (only == NOT_ANY || reader == only)
      clash = examine(search, reader, *taker);
    if (value != NOT_ANY && cell->observations[reader].written != NOT_ANY)
      *taker = reader;
  }
  free(takers);
  return clash;
}

/* Numbers the values densely, so that the cost does not grow with the values of other objects. */
static struct cell renumbered(const struct cell *cell, struct region *memory) {
  struct observation *observations = region_take(memory, cell->count * sizeof *observations);
  struct cell dense = {observations, cell->count, 1, 0, cell->has_hidden_writes};
  struct key_table numbers = {0};
  *key_table_place(&numbers, cell->initial) = 0;
  for (uint32_t i = 0; i < cell->count; i++) {
    observations[i] = cell->observations[i];
    uint32_t *const values[] = {&observations[i].seen, &observations[i].refused, &observations[i].written};
    for (size_t j = 0; j < ARRAY_SIZE(values); j++)
      if (*values[j] != NOT_ANY) {
        uint32_t *number = key_table_place(&numbers, *values[j]);
        *values[j] = *number = *number == NONE ? dense.value_count++ : *number;
      }
  }
  key_table_free(&numbers);
  return dense;
}

struct clash cell_examine(const struct cell *cell, uint32_t reader) {
  struct region memory = {0};
  const struct cell dense = cell->value_count / 16 > cell->count ? renumbered(cell, &memory) : *cell;
  cell = &dense;
  const size_t room = cell->count + (size_t)1, indexes = room * sizeof(uint32_t),
               tops = room * sizeof(struct top);
  struct cell_search search = {
      .cell = cell,
      .writers = region_take(&memory, indexes),
      .group = region_take(&memory, (cell->value_count + (size_t)1) * sizeof(uint32_t)),
      .upper = region_take(&memory, indexes),
      .proof = region_take(&memory, indexes),
      .latest = region_take(&memory, indexes),
      .by_completion = region_take(&memory, indexes),
      .written = region_take(&memory, tops),
      .own = region_take(&memory, tops),
      .any = region_take(&memory, tops),
  };
  group_writers(&search);
  find_witnesses(&search);
  find_uppers(&search);
  const struct clash clash = find_first(&search, reader);
  region_free(&memory);
  return clash;
}

struct clash cell_find(const struct cell *cell) {
  return cell_examine(cell, NOT_ANY);
}

/* Versions of directories. Between two touches that tell the version at a cell stand as many changes as the
 * versions differ by, unless something has replaced the directory. The changes commute, so they are counted
 * and not put in a chain. */
#include "checker/solver/formula.h"

#define DISTANCE_MAX 64u /* of two versions; further apart they say little, and take many clauses */

struct counter {
  const struct formula *formula;
  struct sat *sat;
  /* Of one cell: */
  const struct node_touch **marks, **replacers; /* those that tell a version; … */
  uint64_t *changes; /* a touch in the lower half; in the upper the child, by which they are sorted */
  uint32_t mark_count, replacer_count, change_count;
  literal *clause, *inputs;
};

/* ---- Sums ---- */

/* at_least[k]: so many of some literals are true, or more. */
struct unary_sum {
  literal at_least[DISTANCE_MAX + 3];
  uint32_t most; /* that it tells */
};

/* A totalizer (Bailleux and Boufkhad, 2003) that counts up to `limit`. Neighbours are summed first: so there
 * are variables for the changes of one name, of which proofs speak. */
static void add_up(struct sat *sat, const literal *inputs, uint32_t count, uint32_t limit,
                   struct unary_sum *sum) {
  sum->most = count < limit ? count : limit;
  sum->at_least[0] = LITERAL_TRUE;
  for (uint32_t k = 1; k <= sum->most; k++)
    sum->at_least[k] = count == 1 ? inputs[0] : sat_variable(sat, 0);
  sum->at_least[sum->most + 1] = LITERAL_FALSE;
  if (count <= 1)
    return;
  struct unary_sum left, right;
  add_up(sat, inputs, count / 2, limit, &left);
  add_up(sat, inputs + count / 2, count - count / 2, limit, &right);
  for (uint32_t i = 0; i <= left.most; i++)
    for (uint32_t j = 0; j <= right.most && i + j <= sum->most; j++) {
      SAT_ADD(sat, negated(left.at_least[i]), negated(right.at_least[j]), sum->at_least[i + j]);
      if (i + j < sum->most)
        SAT_ADD(sat, left.at_least[i + 1], right.at_least[j + 1], negated(sum->at_least[i + j + 1]));
    }
}

/* ---- Two marks ---- */

static uint32_t version_left(const struct node_touch *mark) {
  return mark->touch->given.version + touch_changes(mark->touch);
}

static literal is_between(const struct counter *counter, const struct node_touch *first,
                          const struct node_touch *middle, const struct node_touch *second) {
  if (middle == first || middle == second || is_surely_before(middle, first) ||
      is_surely_before(second, middle))
    return LITERAL_FALSE;
  const literal parts[] = {middle->active, touch_before(counter->formula, first, middle),
                           touch_before(counter->formula, middle, second)};
  const literal all = sat_variable(counter->sat, 0);
  for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
    SAT_ADD(counter->sat, negated(all), parts[i]);
  SAT_ADD(counter->sat, all, negated(parts[0]), negated(parts[1]), negated(parts[2]));
  return all;
}

/* Whether a third mark that is certain stands between them, by time or by version: then the two pairs with
 * that say the same, with fewer clauses. */
static bool is_bridged(const struct counter *counter, const struct node_touch *first,
                       const struct node_touch *second) {
  for (uint32_t i = 0; i < counter->mark_count; i++) {
    const struct node_touch *middle = counter->marks[i];
    const uint32_t version = middle->touch->given.version;
    if (middle->certain && middle != first && middle != second &&
        ((is_surely_before(first, middle) && is_surely_before(middle, second)) ||
         (version_left(first) < version && version < second->touch->given.version &&
          !is_surely_before(middle, first) && !is_surely_before(second, middle))))
      return true;
  }
  return false;
}

static void add_pair(struct counter *counter, const struct node_touch *first,
                     const struct node_touch *second) {
  const int64_t distance = (int64_t)second->touch->given.version - version_left(first);
  if (distance > DISTANCE_MAX || is_bridged(counter, first, second))
    return;
  uint32_t size = 1, input_count = 0;
  literal *unless = counter->clause;
  unless[0] = LITERAL_FALSE;
  unless[size++] = negated(first->active);
  unless[size++] = negated(second->active);
  unless[size++] = negated(touch_before(counter->formula, first, second));
  for (uint32_t i = 0; i < counter->replacer_count; i++)
    unless[size++] = is_between(counter, first, counter->replacers[i], second);
  for (uint32_t i = 0; i < counter->change_count && distance >= 0; i++) {
    const literal input =
        is_between(counter, first, &counter->formula->touches[(uint32_t)counter->changes[i]], second);
    if (input != LITERAL_FALSE)
      counter->inputs[input_count++] = input;
  }
  if (distance >= 0 && distance <= input_count) {
    struct unary_sum sum;
    add_up(counter->sat, counter->inputs, input_count, (uint32_t)distance + 1, &sum);
    unless[0] = sum.at_least[distance];
    sat_add(counter->sat, unless, size);
    unless[0] = negated(sum.at_least[distance + 1]);
  }
  sat_add(counter->sat, unless, size);
}

/* ---- One cell ---- */

static uint32_t child_changed(const struct problem *problem, const struct node_touch *change) {
  const struct action *action = &change->step->actions[0];
  const bool arrives = action->kind == OPERATION_RENAME && action->destination != NONE &&
                       problem->paths[action->destination].parent == change->touch->cell;
  return arrives ? action->destination : action->path;
}

static void sort_touches(struct counter *counter, uint32_t cell) {
  const struct formula *formula = counter->formula;
  counter->mark_count = counter->replacer_count = counter->change_count = 0;
  for (uint32_t i = formula->at_cell.first[cell]; i < formula->at_cell.first[cell + 1]; i++) {
    const uint32_t index = formula->at_cell.items[i];
    const struct node_touch *at = &formula->touches[index];
    const struct touch *touch = at->touch;
    if (tests_version(formula, touch) ||
        (touch->effect == TOUCH_PUT && touch->given.standing == STANDS_DIRECTORY))
      counter->marks[counter->mark_count++] = at;
    if (touch_replaces(touch))
      counter->replacers[counter->replacer_count++] = at;
    if (touch_changes(touch) || touch_counts(touch))
      counter->changes[counter->change_count++] = (uint64_t)child_changed(formula->problem, at) << 32 | index;
  }
  qsort(counter->changes, counter->change_count, sizeof *counter->changes, compare_uint64);
}

static void count_at(struct counter *counter, uint32_t cell, uint64_t work_max) {
  sort_touches(counter, cell);
  for (uint32_t i = 0; i < counter->mark_count && sat_work(counter->sat) <= work_max; i++)
    for (uint32_t j = 0; j < counter->mark_count; j++) {
      const struct node_touch *first = counter->marks[i], *second = counter->marks[j];
      if (i != j && !touch_replaces(second->touch) && !is_surely_before(second, first))
        add_pair(counter, first, second);
    }
}

bool formula_add_versions(const struct formula *formula, uint64_t work_max) {
  const size_t room = formula->touch_count + (size_t)4;
  struct region memory = {0};
  struct counter counter = {.formula = formula,
                            .sat = formula->sat,
                            .marks = region_take(&memory, room * sizeof(void *)),
                            .replacers = region_take(&memory, room * sizeof(void *)),
                            .changes = region_take(&memory, room * sizeof(uint64_t)),
                            .clause = region_take(&memory, room * sizeof(literal)),
                            .inputs = region_take(&memory, room * sizeof(literal))};
  for (uint32_t cell = 0; cell < formula->at_cell.key_count; cell++)
    if (formula->counted[cell])
      count_at(&counter, cell, work_max);
  region_free(&memory);
  return sat_work(formula->sat) <= work_max;
}

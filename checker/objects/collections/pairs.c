#include "checker/objects/collections/pairs.h"

#include <stdlib.h>

/* A list of puts that are not paired yet, linked through `partners`. */
struct waiting_puts {
  uint32_t first, last; /* `first` is NO_CALL if the list is empty */
};

struct paired_value {
  uint32_t puts;
  /* Number of takes of this value minus the number of its completed puts. If positive, that many puts of
   * unknown outcome must have taken effect. */
  int32_t lacking;
  /* The unpaired puts. `needed` has the completed puts and the first `lacking` puts of unknown outcome.
   * `spare` has the remaining puts of unknown outcome. */
  struct waiting_puts needed, spare;
};

struct pairing {
  struct pairs pairs;
  struct paired_value *values;
  struct region value_memory; /* `values` and `value_of` */
  bool repeats;               /* True if some value was inserted more than once */
};

static enum call_role initial_role(const struct call *call) {
  if (call->function == PUT_IN)
    return call->outcome == OUTCOME_FAIL ? PAIR_IGNORED : PAIR_LEFTOVER;
  if (call->outcome == OUTCOME_INFO)
    return call->function == DRAIN ? PAIR_DRAIN : PAIR_BLIND;
  return call->outcome == OUTCOME_FAIL || call->output.atom == ATOM_NULL ? PAIR_EMPTY : PAIR_TAKE;
}

/* Numbers the values and assigns initial roles. Every put starts as a leftover. */
static void list_values(struct pairing *pairing) {
  const struct object_calls *part = pairing->pairs.part;
  struct key_table numbers = {0};
  key_table_announce(&numbers, 0, part->atoms->count - 1, part->count);
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    const enum call_role role = pairing->pairs.role[i] = initial_role(call);
    if (role != PAIR_LEFTOVER && role != PAIR_TAKE)
      continue;
    uint32_t *number = key_table_place(&numbers, role == PAIR_TAKE ? call->output.atom : call->input.atom);
    if (*number == NONE) {
      *number = pairing->pairs.value_count++;
      pairing->values[*number] = (struct paired_value){.needed.first = NO_CALL, .spare.first = NO_CALL};
    }
    pairing->pairs.value_of[i] = *number;
    struct paired_value *value = &pairing->values[*number];
    value->lacking += role == PAIR_TAKE ? 1 : -(call->complete != NO_EVENT);
    value->puts += role == PAIR_LEFTOVER;
    pairing->repeats |= value->puts > 1;
  }
  key_table_free(&numbers);
}

/* Adds a put to the unpaired puts of its value. A put of unknown outcome is ignored unless it gets paired. */
static void wait_for_take(struct pairing *pairing, uint32_t put, bool latest_first) {
  struct paired_value *value = &pairing->values[pairing->pairs.value_of[put]];
  struct waiting_puts *puts = &value->needed;
  uint32_t *next = pairing->pairs.partners;
  if (pairing->pairs.part->calls[put].complete == NO_EVENT) {
    pairing->pairs.role[put] = PAIR_IGNORED;
    puts = value->lacking-- > 0 ? &value->needed : &value->spare;
  }
  next[put] = latest_first ? puts->first : NO_CALL;
  if (latest_first || puts->first == NO_CALL)
    puts->first = put;
  else
    next[puts->last] = put;
  puts->last = put;
}

/* Pairs each take, at its completion, with a put that has been invoked. Returns the first take for which no
 * put is left, which means that its value was removed more often than inserted. Returns NO_CALL if all takes
 * are paired. */
static uint32_t pair_up(struct pairing *pairing, bool latest_first) {
  struct pairs *pairs = &pairing->pairs;
  uint32_t begun = 0;
  for (uint32_t now = 1;; now++) {
    for (; begun < pairs->part->count && pairs->moments.windows[begun].first <= now; begun++)
      if (pairs->role[begun] == PAIR_LEFTOVER)
        wait_for_take(pairing, begun, latest_first);
    if (now == pairs->moments.end)
      return NO_CALL;
    const uint32_t take = pairs->moments.due[now];
    if (pairs->role[take] != PAIR_TAKE)
      continue;
    struct paired_value *value = &pairing->values[pairing->pairs.value_of[take]];
    struct waiting_puts *puts = value->needed.first != NO_CALL ? &value->needed : &value->spare;
    const uint32_t put = puts->first;
    if (put == NO_CALL)
      return take;
    puts->first = pairs->partners[put];
    pairs_join(pairs, put, take);
  }
}

static void leave_out_repeated(struct pairing *pairing) {
  enum call_role *role = pairing->pairs.role;
  for (uint32_t i = 0; i < pairing->pairs.part->count; i++)
    if ((role[i] == PAIR_PUT || role[i] == PAIR_LEFTOVER || role[i] == PAIR_TAKE) &&
        pairing->values[pairing->pairs.value_of[i]].puts > 1)
      role[i] = PAIR_IGNORED;
}

static enum order_end arrange_pairs(struct pairing *pairing, bool latest_first, pairs_arrange *arrange,
                                    struct order_budget *budget, struct order *order) {
  *order = (struct order){.stuck = pair_up(pairing, latest_first)};
  if (order->stuck != NO_CALL)
    return ORDER_NONE;
  if (!pairing->repeats) /* This lowers the peak memory. */
    region_free(&pairing->value_memory);
  enum order_end end = arrange(&pairing->pairs, budget, order);
  if (end == ORDER_FOUND || !pairing->repeats)
    return end;
  leave_out_repeated(pairing);
  end = arrange(&pairing->pairs, budget, order);
  free(order->calls);
  order->calls = NULL;
  return end == ORDER_NONE ? ORDER_NONE : ORDER_BUDGET;
}

static enum order_end search_pairs(struct pairs *pairs, struct pairs_method method,
                                   struct order_budget *budget, struct order *order) {
  for (uint32_t i = 0; i < pairs->part->count; i++)
    pairs->role[i] = initial_role(&pairs->part->calls[i]);
  const enum order_end end = method.search(pairs, budget, &order->stuck);
  if (end == ORDER_FOUND) {
    const enum order_end arranged = method.arrange(pairs, budget, order);
    assert(arranged == ORDER_FOUND);
  }
  order->has_searched = true;
  return end;
}

bool pairs_decide(const struct object_calls *part, struct pairs_method method, struct order_budget *budget,
                  struct order *order) {
  struct region memory = {0};
  struct pairing pairing = {
      .pairs = {.part = part,
                .moments = moments_make(&memory, part),
                .role = region_take(&memory, part->count * sizeof(enum call_role)),
                .partners = region_take(&memory, part->count * sizeof(uint32_t))},
  };
  pairing.pairs.value_of = region_take(&pairing.value_memory, part->count * sizeof(uint32_t));
  pairing.values = region_take(&pairing.value_memory, part->count * sizeof *pairing.values);
  list_values(&pairing);
  enum order_end end = arrange_pairs(&pairing, method.latest_first, method.arrange, budget, order);
  if (end == ORDER_BUDGET && pairing.repeats && method.search)
    end = search_pairs(&pairing.pairs, method, budget, order);
  region_free(&pairing.value_memory);
  region_free(&memory);
  return end != ORDER_BUDGET;
}

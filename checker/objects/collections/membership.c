/* membership.c: decides a set that no call reads as a whole, one element at a time.
 *
 * The elements of such a set are independent objects, and linearizability is local (Herlihy and Wing, 1990,
 * theorem 1). The membership of an element is a register with two values, so registers/ decides it. */
#include <stdlib.h>

#include "checker/objects/collections/elements.h"
#include "checker/objects/registers/accesses.h"

/* State limit of an element's first search, so that a hard element does not hide an easy violation. */
#define FIRST_STATES 4096u
#define FIRST_STATES_PER_CALL 16u

/* The values of the register. No call writes MALFORMED, which is a result that is neither true nor false. */
enum { ABSENT = VALUE_OTHER + 1, PRESENT, MALFORMED, MEMBERSHIP_VALUES };

struct membership {
  const struct object_calls *part;
  uint32_t *next; /* Indexed by call: the next call on the same element, or NO_CALL */
  bool *is_open;  /* Indexed by call: true for the first call on an undecided element */
  /* The orders of the decided elements. A call takes effect just after the invocation of the call `event`. */
  struct placement *placements;
  uint32_t placement_count;
  uint32_t stuck;
};

static struct access access_of(const struct object_calls *part, const struct call *call) {
  assert(call->function != SET_READ && call->outcome != OUTCOME_FAIL);
  if (call->function == SET_CONTAINS) {
    uint32_t value = set_result_is(part, call, "true") ? PRESENT : MALFORMED;
    if (set_result_is(part, call, "false"))
      value = ABSENT;
    return access_of_swap(value, value);
  }
  const uint32_t after = call->function == SET_ADD ? PRESENT : ABSENT;
  if (call_report(call) == REPORT_NONE)
    return (struct access){.kind = ACCESS_WRITE, .to = after};
  return access_of_swap(call->report == REPORT_CHANGED ? PRESENT + ABSENT - after : after, after);
}

/* Links the calls on each element. Reads of unknown outcome constrain nothing, and are left out. */
static void link_calls(struct membership *set) {
  const struct object_calls *part = set->part;
  struct key_table firsts = {0};
  key_table_announce(&firsts, 0, part->atoms->count - 1, part->count);
  for (uint32_t i = part->count; i-- > 0;) {
    if (part->calls[i].function >= SET_CONTAINS && part->calls[i].outcome != OUTCOME_OK)
      continue;
    uint32_t *first = key_table_place(&firsts, part->calls[i].input.atom);
    set->next[i] = *first;
    if (*first != NO_CALL)
      set->is_open[*first] = false;
    set->is_open[i] = true;
    *first = i;
  }
  key_table_free(&firsts);
}

/* Places the calls on an element in the order of their invocations, if that gives their results. This is much
 * cheaper than a search, and it decides most elements of a large set. */
static bool place_as_invoked(struct membership *set, uint32_t first) {
  uint32_t value = ABSENT, count = set->placement_count;
  for (uint32_t call = first; call != NO_CALL; call = set->next[call]) {
    const struct access access = access_of(set->part, &set->part->calls[call]);
    if (access.kind != ACCESS_WRITE && access.from != value)
      return false;
    value = access.to;
    set->placements[count++] = (struct placement){call, call};
  }
  set->placement_count = count;
  return true;
}

static enum order_end place_by_search(struct membership *set, uint32_t first, bool is_brief,
                                      struct order_budget *budget) {
  uint32_t count = 0;
  for (uint32_t call = first; call != NO_CALL; call = set->next[call])
    count++;
  struct accesses accesses = accesses_make(count, ABSENT, MEMBERSHIP_VALUES);
  for (uint32_t call = first; call != NO_CALL; call = set->next[call])
    accesses_add(&accesses, set->part, call, access_of(set->part, &set->part->calls[call]));

  const uint64_t limit = budget->state_limit,
                 brief_limit = budget->states + FIRST_STATES + (uint64_t)FIRST_STATES_PER_CALL * count;
  if (is_brief && (limit == 0 || brief_limit < limit))
    budget->state_limit = brief_limit;
  struct order order;
  const enum order_end end = accesses_order(&accesses, set->part, budget, &order);
  budget->state_limit = limit;

  set->stuck = order.stuck;
  for (uint32_t i = 0, latest = 0; i < order.count; i++) {
    latest = later_of(latest, order.calls[i]);
    set->placements[set->placement_count++] = (struct placement){latest, order.calls[i]};
  }
  free(order.calls);
  return end;
}

static enum order_end place_elements(struct membership *set, struct order_budget *budget) {
  const uint32_t count = set->part->count;
  for (uint32_t first = 0; first < count; first++) {
    if (!set->is_open[first])
      continue;
    const enum order_end end =
        place_as_invoked(set, first) ? ORDER_FOUND : place_by_search(set, first, true, budget);
    if (end == ORDER_NONE || (end == ORDER_BUDGET && time_running_ns() > budget->deadline_ns))
      return end;
    set->is_open[first] = end == ORDER_BUDGET;
  }
  enum order_end end = ORDER_FOUND;
  for (uint32_t first = 0; first < count && end == ORDER_FOUND; first++)
    if (set->is_open[first])
      end = place_by_search(set, first, false, budget);
  return end;
}

bool set_is_read_whole(const struct object_calls *part) {
  for (uint32_t i = 0; i < part->count; i++)
    if (part->calls[i].function == SET_READ && part->calls[i].outcome == OUTCOME_OK)
      return true;
  return false;
}

bool decide_set_by_element(struct object_calls *part, struct order_budget *budget, struct order *order) {
  const size_t size = part->count + (size_t)1;
  struct membership set = {.part = part,
                           .next = xmalloc(size * sizeof *set.next),
                           .is_open = xcalloc(size, sizeof *set.is_open),
                           .placements = xmalloc(size * sizeof *set.placements)};
  const uint64_t states = budget->states;
  link_calls(&set);
  const enum order_end end = place_elements(&set, budget);
  assert(set.placement_count <= part->count);
  free(set.next);
  free(set.is_open);
  if (end == ORDER_FOUND)
    *order = order_of_placements(part, set.placements, set.placement_count, part->count);
  else
    *order = (struct order){.stuck = set.stuck};
  order->has_searched = budget->states > states;
  free(set.placements);
  return end != ORDER_BUDGET;
}

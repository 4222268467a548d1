#include "checker/objects/models/takers.h"

#include <stdlib.h>

static int compare_items(const void *a, const void *b) {
  const struct call *x = *(struct call *const *)a, *y = *(struct call *const *)b;
  return COMPARE(item_of(x), item_of(y)) ?: COMPARE(x->function, y->function);
}

struct call **sort_by_item(const struct object_calls *part) {
  struct call **sorted = xmalloc((part->count + (size_t)1) * sizeof *sorted);
  for (uint32_t i = 0; i < part->count; i++)
    sorted[i] = &part->calls[i];
  qsort(sorted, part->count, sizeof(struct call *), compare_items);
  return sorted;
}

const char *find_missing_item(struct atoms *atoms, struct call *call) {
  (void)atoms;
  return call->function == PUT_IN && call->input.atom == ATOM_NULL
             ? "\"value\" is missing: an enqueue or push needs a value to insert"
             : NULL;
}

void find_taken(const struct object_calls *part, const struct call *call, struct bytes *atoms) {
  (void)part;
  if (call->function == TAKE_OUT && call->outcome == OUTCOME_OK && call->output.atom != ATOM_NULL)
    bytes_append(atoms, &call->output.atom, sizeof call->output.atom);
}

/* Sets the fields of the calls on one item; `calls` has the puts first. `others_take` is true if a removal of
 * unknown outcome may have taken the item. An initial item gets no taker, because its position is fixed
 * anyway. */
static void find_taker(struct call *const *calls, uint32_t count, bool others_take) {
  struct call *first = calls[0];
  const bool is_taken = calls[count - 1]->function == TAKE_OUT;
  for (uint32_t i = 0; i < count; i++) {
    calls[i]->slot = is_taken ? item_of(calls[i]) : ATOM_NULL;
    calls[i]->watched = is_taken;
  }
  if (first->function != PUT_IN || first->operation == NO_OPERATION || count > 2 ||
      (count == 2 && calls[1]->function == PUT_IN))
    return;
  if (count == 2) {
    first->taker.invoke = calls[1]->invoke;
    first->taker.complete = calls[1]->complete;
  } else if (!others_take) {
    first->taker.invoke = NO_EVENT;
  }
}

uint32_t find_takers(struct object_calls *part) {
  uint32_t puts = 0;
  bool others_take = false;
  for (uint32_t i = 0; i < part->count; i++) {
    struct call *call = &part->calls[i];
    others_take |= call->function != PUT_IN && call->outcome == OUTCOME_INFO;
    puts += call->function == PUT_IN;
    call->taker.invoke = 0;
    call->taker.complete = NO_EVENT;
  }
  struct call **sorted = sort_by_item(part);
  for (uint32_t first = 0, end; first < part->count; first = end) {
    for (end = first + 1; end < part->count && item_of(sorted[end]) == item_of(sorted[first]);)
      end++;
    find_taker(sorted + first, end - first, others_take);
  }
  free(sorted);
  return puts;
}

#include "checker/objects/collections/moments.h"

#include <stdlib.h>

#include "base/containers/heap.h"

/* Gives the next moment to the completion of a call. */
static void complete(struct moments *moments, uint32_t call) {
  moments->due[moments->end] = call;
  moments->windows[call].last = moments->end++;
}

struct moments moments_make(struct region *memory, const struct object_calls *part) {
  struct moments moments = {.windows = region_take(memory, part->count * sizeof *moments.windows),
                            .due = region_take(memory, (part->count + (size_t)1) * sizeof *moments.due),
                            .end = 1};
  struct heap pending = {0};
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    while (heap_first_key(&pending) < call->invoke)
      complete(&moments, heap_take(&pending));
    moments.windows[i] = (struct window){moments.end, NO_MOMENT};
    if (i < part->given)
      complete(&moments, i);
    else if (call->complete != NO_EVENT)
      heap_add(&pending, call->complete, i);
  }
  while (pending.count > 0)
    complete(&moments, heap_take(&pending));
  free(pending.entries);
  return moments;
}

struct order order_of_placements(const struct object_calls *part, struct placement *placements,
                                 uint32_t count, uint32_t last) {
  uint32_t kept = 0;
  for (uint32_t i = 0; i < count; i++)
    if (placements[i].operation >= part->given)
      placements[kept++] = placements[i];
  return (struct order){.calls = placements_merge(placements, kept, last), .count = kept};
}

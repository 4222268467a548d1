#include "checker/common/placement.h"

#include <stdlib.h>

#include "base/base.h"

uint32_t *placements_merge(const struct placement *placements, size_t count, uint32_t event_count) {
  uint32_t *order = xmalloc((count + 1) * sizeof *order);
  size_t sorted = 0;
  for (; sorted < count && (sorted == 0 || placements[sorted - 1].event <= placements[sorted].event);
       sorted++)
    order[sorted] = placements[sorted].operation;
  if (sorted == count) /* As with a single component */
    return order;
  uint32_t *starts = xcalloc((size_t)event_count + 2, sizeof *starts);
  for (size_t i = 0; i < count; i++)
    starts[placements[i].event + 1]++;
  for (uint32_t i = 1; i <= event_count; i++)
    starts[i] += starts[i - 1];
  for (size_t i = 0; i < count; i++)
    order[starts[placements[i].event]++] = placements[i].operation;
  free(starts);
  return order;
}

#include <criterion/criterion.h>
#include <stdlib.h>

#include "base/containers/heap.h"
#include "base/containers/sorted.h"
#include "base/random.h"

#define STEPS 200u

Test(heap, gives_the_entries_in_sorted_order) {
  for (uint64_t seed = 0; seed < 500; seed++) {
    struct random random;
    struct heap heap = {0};
    uint64_t sorted[STEPS];
    size_t count = 0;
    random_seed(&random, seed);
    for (uint32_t step = 0; step < STEPS; step++) {
      if (count == 0 || random_chance(&random, 0.6)) {
        const uint32_t key = (uint32_t)random_below(&random, 1 + seed);
        heap_add(&heap, key, step);
        sorted[count++] = (uint64_t)key << 32 | step;
        qsort(sorted, count, sizeof *sorted, compare_uint64);
        continue;
      }
      cr_assert_eq(heap_first_key(&heap), sorted[0] >> 32, "seed %zu", (size_t)seed);
      cr_assert_eq(heap_take(&heap), (uint32_t)sorted[0], "seed %zu", (size_t)seed);
      memmove(sorted, sorted + 1, --count * sizeof *sorted);
    }
    free(heap.entries);
  }
}

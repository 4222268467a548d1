/* focus.c: see focus.h. */
#include "simulator/plan/focus.h"

#include "simulator/plan/draw.h"

/* Without rests, and so that some operations fall into each election time-out. */
static void work_evenly(struct plan *plan, struct random *random) {
  const double rate = fmin(draw_scale(random, 1.5, 5) * 1e3 / plan->election_timeout_ms, 12);
  plan->think_ns = (int64_t)three_digits((double)plan->clients / rate * 1e9);
  plan->silence_ns = 0;
  plan->operations = (uint64_t)fmax(20, rate * 1.5 * (double)plan->duration_ns / 1e9);
}

void plan_focus(struct plan *plan, unsigned needs, struct random *random) {
  if (needs & NEEDS_LOAD)
    work_evenly(plan, random);
  if ((needs & NEEDS_READERS) && plan->any_readers == 0 && random_chance(random, 0.7))
    plan->any_readers = plan->clients;
  if (needs & NEEDS_SNAPSHOTS) {
    plan->snapshot_threshold = draw_count(random, 2, 10);
    plan->snapshot_trailing = draw_count(random, 1, 4);
  }
  if (needs & NEEDS_SMALL_CACHES) {
    plan->row_cache_size = (size_t)draw_count(random, 200, 8 << 10);
    plan->cache_size = (size_t)draw_count(random, 16, 512);
  }
}

#include "workloads/objects/long_lived.h"

#define LIFETIME_NS (30 * NS_PER_S)
#define SHARE 0.25
/* The gap between two writes starts at GAP_NS and grows with the set's age, for at most 120 writes. */
#define GAP_NS (25 * NS_PER_MS)
#define AGE_PER_GAP 32
#define DRAWS_MAX 32

bool long_lived_redraw(struct long_lived *keys, struct draw *draw, int64_t now_ns) {
  assert(draw->set == &keys->set && draw->arguments->kind == OPERATION_CALL);
  const bool writes = workload_is_write(draw->arguments);
  const bool is_possible =
      writes ? draw->note->can_write && now_ns >= keys->next_write_ns : keys->set_count > 0;
  if (!is_possible || !random_chance(draw->random, SHARE))
    return false;
  if (writes && (keys->set_count == 0 || now_ns - keys->began_ns >= LIFETIME_NS)) {
    generator_begin_set(draw->generator, LONG_LIVED_GROUP, keys->set_count++, &keys->set);
    keys->began_ns = now_ns;
  }
  if (writes)
    keys->next_write_ns = now_ns + GAP_NS + (now_ns - keys->began_ns) / AGE_PER_GAP;
  draw->only_reads = !writes;
  draw->workload->draw(draw);
  for (int i = 1; i < DRAWS_MAX && workload_is_write(draw->arguments) != writes; i++)
    draw->workload->draw(draw);
  return true;
}

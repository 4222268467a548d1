#include "nemesis/schedule/failover.h"

#include <assert.h>
#include <string.h>

static bool removes_targets(const struct fault *fault) {
  switch (fault->kind) {
  case FAULT_PARTITION:
  case FAULT_PARTITION_STALLED:
  case FAULT_PAUSE:
  case FAULT_KILL:
  case FAULT_STOP:
  case FAULT_POWER_LOSS:
  case FAULT_ZOOKEEPER_CUT:
    return true;
  default:
    return false;
  }
}

bool failover_is_expected(const struct aim *aim, const struct facts *facts) {
  if (facts->primary < 0 || !aim->targets[facts->primary] || !removes_targets(aim->fault))
    return false;
  size_t candidates = 0, targets = 0;
  for (size_t node = 0; node < facts->nodes; node++) {
    if (facts->outside[node] || facts->roles.of[node] != facts->roles.of[facts->primary])
      continue;
    candidates++;
    targets += aim->targets[node];
  }
  return 2 * targets <= candidates;
}

static struct failover_family *family_of(struct failover_search *search, const struct fault *fault) {
  size_t i = 0;
  while (search->families[i].name && strcmp(search->families[i].name, fault->description.family) != 0) {
    i++;
    assert(i < FAMILIES_MAX);
  }
  search->families[i].name = fault->description.family;
  return &search->families[i];
}

int64_t failover_limit_ns(struct failover_search *search, const struct fault *fault) {
  const struct failover_family *family = family_of(search, fault);
  assert(search->limit_ns <= search->limit_max_ns);
  if (search->holds_all)
    return search->limit_max_ns;
  return family->has_succeeded || family->is_abandoned ? 0 : search->limit_ns;
}

unsigned failover_side_of(const struct aim *partition, size_t nodes, size_t node) {
  assert(partition->cuts && node < nodes);
  unsigned side = 1u << node;
  for (size_t round = 1; round < nodes; round++)
    for (size_t a = 0; a < nodes; a++)
      for (size_t b = 0; b < nodes; b++)
        if ((side >> a & 1) && (partition->hears[a * nodes + b] || partition->hears[b * nodes + a]))
          side |= 1u << b;
  return side;
}

void failover_record(struct failover_search *search, const struct fault *fault, int64_t duration_ns,
                     bool has_failed_over) {
  struct failover_family *family = family_of(search, fault);
  family->has_succeeded = has_failed_over;
  if (has_failed_over)
    return;
  family->is_abandoned |= duration_ns >= search->limit_max_ns;
  if (search->limit_ns < FAILOVER_GROWTH * duration_ns)
    search->limit_ns = FAILOVER_GROWTH * duration_ns;
  if (search->limit_ns > search->limit_max_ns)
    search->limit_ns = search->limit_max_ns;
}

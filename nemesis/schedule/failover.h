/* failover.h: lengthens the random faults on the primary until they cause a failover. Does no I/O.
 *
 * Stock election timeouts are often longer than a fault. After a fault on the primary without a failover,
 * the next one is therefore held until the primary changes, or up to a limit that grows. Each family needs
 * its own failover, because a system may notice a kill at once, and a partition only after a timeout.
 *
 * A node that acknowledges writes while it is cut off is a more urgent case, because a failover may lose
 * them. Its partition is held at once, whether or not the system reports its primary. */
#ifndef ASSAY_NEMESIS_SCHEDULE_FAILOVER_H
#define ASSAY_NEMESIS_SCHEDULE_FAILOVER_H

#include "nemesis/schedule/fault.h"

#define FAILOVER_GROWTH 4
#define FAILOVER_WAIT_MAX_NS (60 * NS_PER_S) /* Before scaling by system_scale_ns() */

struct failover_search {
  int64_t limit_max_ns; /* 0 if no fault may be held */
  bool holds_all;       /* Each fault waits for its failover, up to that limit. */
  int64_t limit_ns;     /* 0 until a fault has ended without a failover */
  /* How long a partition with such a writer may be held; 0 if it may not, or if that has been in vain */
  int64_t writer_limit_ns;
  struct failover_family {
    const char *name;
    bool has_succeeded; /* Its last fault on the primary caused a failover. */
    bool is_abandoned;  /* Even `limit_max_ns` was too short. */
  } families[FAMILIES_MAX];
};

/* Returns true if the aim stops or isolates the primary, and spares at least half of the nodes of its role.
 */
bool failover_is_expected(const struct aim *aim, const struct facts *facts);

/* Returns how long such a fault may wait for a failover, or 0 if it keeps its planned duration. */
int64_t failover_limit_ns(struct failover_search *search, const struct fault *fault);

/* Returns the nodes that a partition still connects to this one, in any direction and through any others. Bit
 * 0 is the first node. */
unsigned failover_side_of(const struct aim *partition, size_t nodes, size_t node);

/* Records how such a fault has ended. */
void failover_record(struct failover_search *search, const struct fault *fault, int64_t duration_ns,
                     bool has_failed_over);

#endif

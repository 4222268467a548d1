/* overtime.h: continues a schedule after its time, until it has done what was asked. Does no I/O.
 *
 * Each *demand* is a word of a fault list that must take effect once. If it has not by the end, because its
 * turn never came or its faults changed nothing, it gets a few more tries. A partition that waits for a
 * failover because of an isolated writer (failover.h) also runs to its end. */
#ifndef ASSAY_NEMESIS_SCHEDULE_OVERTIME_H
#define ASSAY_NEMESIS_SCHEDULE_OVERTIME_H

#include "nemesis/schedule/schedule.h"

#define DEMAND_TRIES 3

struct demand {
  char *word;
  const struct fault *faults[FAULTS_MAX]; /* Those that can meet it; at least one */
  size_t fault_count;
  unsigned nodes; /* Those of its role; bit 0 is the first node */
  int tries;
  bool is_met;
};

/* A zeroed struct has no demands. */
struct overtime {
  struct demand *demands;
  size_t count;
  int64_t duration_max_ns; /* Of a fault that only has to take effect */
  struct demand *current;  /* The one that got the last try, or NULL */
};

/* Takes the words of `asked` that have a fault which `selected` lists and the cluster supports. Both are
 * valid fault lists. An upgrade is no demand, because it has a pace of its own. */
void overtime_init(struct overtime *overtime, const char *asked, const char *selected,
                   const struct facts *facts, int64_t duration_max_ns);
void overtime_free(struct overtime *overtime);

/* Call this for each fault that has been healed and had an effect, also before the overtime. */
void overtime_note_effect(struct overtime *overtime, const struct aim *aim);

/* Closes the schedule, and shortens the active faults to what is still needed. */
void overtime_begin(struct overtime *overtime, struct schedule *schedule, int64_t now_ns);

/* Gives the next unmet demand a try, if the last one is over. Returns false once the overtime has ended.
 * Otherwise writes why it goes on. */
bool overtime_continue(struct overtime *overtime, struct schedule *schedule, int64_t now_ns, char *reason,
                       size_t size);

#endif

/* part.h: counts the final read again, for only a part of the writes or of the reads. */
#ifndef ASSAY_HARNESS_CHECK_LOSSES_PART_H
#define ASSAY_HARNESS_CHECK_LOSSES_PART_H

#include "harness/check/losses/losses.h"

#define ALL_NODES (-1)

struct part {
  const struct history *history;
  int64_t read_ns; /* The start of the final read */

  int64_t acknowledged_until_ns; /* Operations of the load that ended later have an unknown outcome. */
  int64_t begun_until_ns;        /* Those that began later have failed. */

  int32_t node;                       /* The only one that answered the final read, or ALL_NODES */
  const struct operation *first_read; /* If set, final reads that began earlier got no answer. */
  const struct operation *last_read;  /* If set, only it and those that ended before it got an answer. */
};

struct part_counts {
  int64_t lost; /* Only acknowledged items */
  int64_t unexpected;
};

/* Returns a part that leaves nothing out. */
struct part part_whole(const struct history *history, int64_t read_ns);
struct part_counts part_count(const struct part *part);

#endif

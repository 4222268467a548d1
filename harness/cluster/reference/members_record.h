/* members_record.h: cross-checks the member lists that nodes report. A committed journal entry must define
 * the same members on every node and at all times. */
#ifndef ASSAY_HARNESS_CLUSTER_REFERENCE_MEMBERS_RECORD_H
#define ASSAY_HARNESS_CLUSTER_REFERENCE_MEMBERS_RECORD_H

#include "nemesis/nemesis.h"

/* Number of entries that are remembered. The oldest one is overwritten first. */
#define MEMBERS_RECORD_SIZE 256

struct members_record {
  struct {
    uint64_t index;
    size_t node; /* the first node that reported this entry */
    enum member_role member_roles[CLUSTER_NODES_MAX];
  } reports[MEMBERS_RECORD_SIZE];
  size_t count;
};

/* Records a node's member list. Returns false with an error if a different list is recorded for the same
 * journal index. Uncommitted lists are ignored, because they may be rolled back. */
bool members_record_take(struct members_record *record, size_t node, const struct members *members,
                         struct error *error);

#endif

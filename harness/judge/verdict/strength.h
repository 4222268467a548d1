/* strength.h: measures how much a passing history proves, to detect vacuous runs. The operations of the final
 * read do not count. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_STRENGTH_H
#define ASSAY_HARNESS_JUDGE_VERDICT_STRENGTH_H

#include <jansson.h>

#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"
#include "nemesis/schedule/fault.h"

struct failovers {
  const char *family; /* of the faults; NULL for all */
  int64_t count; /* changes of the leader during such a fault, at most one for each unless there are groups */
  int64_t last_ns;    /* time of the last change */
  int64_t removals;   /* faults that stopped or isolated the leader, but at most half of the nodes */
  int64_t longest_ns; /* of those */
};

struct strength {
  int64_t operations;
  int64_t checked;       /* operations that were ok, or failed with an error that the model defines */
  int64_t checked_total; /* like `checked`, but including the final read */
  int64_t writes_ok;
  int64_t writes_ok_during_faults;               /* writes acknowledged while a fault was active */
  int64_t writes_ok_exposed;                     /* writes acknowledged before the last fault was healed */
  int64_t reads_amid_faults, writes_amid_faults; /* successes from the first fault to the last heal */
  int64_t client_exits; /* operations with an unknown outcome because a client exited */
  /* Bit sets of nodes, for operations invoked after the last heal. Bit N of `contacted_nodes` is set if an
   * operation was recorded at node N, and bit N of `serving_nodes` if one of those was ok or failed with an
   * error that the model defines. */
  uint64_t contacted_nodes, serving_nodes;
  int64_t faults;
  /* Number of faults that hit the leader; -1 if no leader could be identified at any time. */
  int64_t faults_on_leader;
  bool has_unnamed_groups;     /* as in the timeline */
  int64_t longest_failover_ns; /* from a fault that removed the leader until its replacement; 0 if none */
  /* The writes that began and succeeded at a leader that was cut off from all nodes, before any replacement
   */
  struct isolated_writes {
    int64_t count;
    int64_t unopposed;  /* those during a fault that ended without a failover */
    int32_t node;       /* the last such leader */
    int64_t awaited_ns; /* how long a partition was held for a failover that never came; 0 if none was */
  } isolated_writes;
  /* The leader was inferred from the writes of a client that chooses its node, so a failover may be just the
   * client's. Its time is then not measured. */
  bool has_doubtful_leader;
  struct failovers failovers;
  struct failovers of_families[FAMILIES_MAX + 1]; /* those with a failover or removal, and then zeros */
};

/* Returns the end of the start-up, before which errors do not count: the load has begun, and a write has
 * succeeded if any does. */
int64_t strength_start_ns(const struct history *history, const struct timeline *timeline);

/* Measures a history. If the system does not report its leader, a node counts as the leader at a fault if it
 * acknowledged all of the last 20 successful writes before that fault. */
struct strength strength_measure(const struct history *history, const struct timeline *timeline);

/* Returns the member "evidence" of result.json. */
json_t *strength_json(const struct strength *strength);

#endif

/* tally.h: counts how the calls of each function end at each node, so that the runner can tell whether all
 * that worked before a fault works again. */
#ifndef ASSAY_WORKLOADS_FINAL_TALLY_H
#define ASSAY_WORKLOADS_FINAL_TALLY_H

#include <jansson.h>

#include "master/client/client.h"

/* All zero is the initial state. */
struct tally {
  struct call_counts *items;
  size_t count, capacity;
};

/* Returns true for a `fail` that shows the state, such as "held". */
bool reply_is_checked_refusal(const struct arguments *args, const struct reply *reply);

/* `reply->node` is the node of the call's client. */
void tally_count(struct tally *tally, const struct arguments *args, const struct reply *reply);
/* Notes a call that has been pending for long. `node` counts from 1. */
void tally_note_pending(struct tally *tally, const struct arguments *args, size_t node);

/* Returns what was counted since the last time: [{"function", "node", "ok", "checked", "failed", "pending",
 * "error"}]. "checked" counts the refusals that the model explains, such as the mismatch of a cas. */
json_t *tally_take(struct tally *tally);
void tally_free(struct tally *tally);

#endif

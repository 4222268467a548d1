/* commit_order.h: derives a linearization from the commit indices that the system reports.
 *
 * A result may carry a journal index (`commit`). For a mutation it is the entry that contains the mutation,
 * possibly with others; for a read it is the last entry that the read saw. These indices almost define a
 * linearization, so the events are reordered as if the entries had run one after another:
 *
 *   recorded     create ▕▔▔▔▔▔▔▔▔▔▔▔▔▔▔▏ 7        reordered   create ▕▔▔▔▏                  entry 7
 *                set     ▕▔▔▔▔▔▔▔▔▔▏ 7                        set     ▕▔▔▏
 *                stat      ▕▔▔▔▔▔▔▔▔▔▔▔▏ 7                    stat         ▕▔▔▔▏            reads after 7
 *                delete ▕▔▔▔▔▔▔▔▏ 8                           delete             ▕▔▔▔▏      entry 8
 *
 * Few operations then overlap, so replay (replay/replay.h) finds an order quickly. If replay fails, the
 * search (pool.h) runs on the reordered events, where it has few choices
 * regardless of the number of clients. Operations without an index, mainly those with an unknown outcome, get
 * the widest interval that the others allow. The resulting order explains every result, and is a
 * linearization if it also respects the real-time order of the recorded history. The indices are never
 * trusted: failing to find an order says something about the indices, not about the history. */
#ifndef ASSAY_CHECKER_FS_COMMIT_ORDER_H
#define ASSAY_CHECKER_FS_COMMIT_ORDER_H

#include "histories/histories.h"

struct commit_order {
  /* linearization as indexes into the history, or NULL if none was found; the caller frees it */
  uint32_t *order;
  size_t order_count;
  /* Message that says why the commit indices are wrong, assuming that the history is valid; NULL if no
   * contradiction was found. The caller frees it. */
  char *objection;
  uint64_t peak_bytes;
};

/* Looks for a linearization that follows the commit indices. Does nothing unless more than half of the
 * operations with a known outcome have an index. Gives up at the monotonic time `deadline_ns` or after using
 * `memory_limit` bytes. */
void order_by_commit_index(const struct history *history, int64_t deadline_ns, uint64_t memory_limit,
                           struct commit_order *result);

#endif

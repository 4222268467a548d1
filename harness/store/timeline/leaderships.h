/* leaderships.h: determines which node was the leader in each term, from the roles that nodes reported
 * (events.jsonl) and from the writes that they answered (history.jsonl). A leadership is known only from its
 * first evidence; it may have begun earlier. */
#ifndef ASSAY_HARNESS_STORE_TIMELINE_LEADERSHIPS_H
#define ASSAY_HARNESS_STORE_TIMELINE_LEADERSHIPS_H

#include "harness/store/timeline/timeline.h"
#include "histories/histories.h"

struct leadership {
  uint64_t term; /* 0 if the system reports none; a node can have several such leaderships */
  int32_t node;
  /* Times of the first and the last evidence; `last_ns` is INT64_MAX if the node was still primary at the end
   * of the run */
  int64_t since_ns, last_ns;
  bool elected; /* True if the node reported being primary; false if the only evidence is its responses */
  uint64_t first_index; /* The lowest log index of a write that it answered; 0 if unknown */
  const char *group;    /* Belongs to the timeline; NULL if the node named none */
};

struct leaderships {
  struct leadership *items; /* Sorted by term, then by node */
  size_t count, capacity;
};

/* Collects the leaderships. `history` and `timeline` may each be NULL. `primary_reads` means that only
 * primaries answered reads. */
void leaderships_make(struct leaderships *leaderships, const struct history *history,
                      const struct timeline *timeline, bool primary_reads);
void leaderships_free(struct leaderships *leaderships);

/* Returns the node's leadership in the term, or NULL if there is no evidence of one. */
const struct leadership *leaderships_find(const struct leaderships *leaderships, uint64_t term, int32_t node);

/* Returns the leader of a term, preferring a node that reported being primary, or NULL if it is unknown. */
const struct leadership *leaderships_leader(const struct leaderships *leaderships, uint64_t term);

/* Returns the newest leadership of another node that had begun by `by_ns`, either in a later term, or in this
 * term and not over by then. Returns NULL if there is no evidence of one. Within one term, the other node is
 * ignored if `node` reported being primary and the other node never did. */
const struct leadership *leaderships_competing(const struct leaderships *leaderships, uint64_t term,
                                               int32_t node, int64_t by_ns);

/* Returns a leadership of a later term that answered a write at or before this log index, and so overwrote
 * the entry of `term`. Returns NULL if there is no evidence of one. */
const struct leadership *leaderships_overwriting(const struct leaderships *leaderships, uint64_t term,
                                                 uint64_t index);

/* Returns true if the history records which node answered the operation, and the operation succeeded or
 * failed with an error that shows the state. */
bool leaderships_is_answer_of_node(const struct operation *operation);
/* Like leaderships_is_answer_of_node(), but the response must also include a term. Only the reference master
 * reports terms. */
bool leaderships_is_answer(const struct operation *operation);

/* Returns the number in a node name such as "n3", or -1 for any other name. */
int32_t leaderships_node(const char *name);

#endif

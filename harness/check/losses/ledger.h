/* ledger.h: the objects, items and findings that the counting of losses keeps for all models. */
#ifndef ASSAY_HARNESS_CHECK_LOSSES_LEDGER_H
#define ASSAY_HARNESS_CHECK_LOSSES_LEDGER_H

#include <jansson.h>

#include "histories/histories.h"

enum finding { LOST, DUPLICATED, UNEXPECTED, RECOVERED, MISSING, FINDINGS };
extern const char *const finding_names[FINDINGS];

/* The times in the structs below are positions in the history's order of events, counted from 1, so 0
 * precedes every event. NEVER is the end of an operation with an unknown outcome. */
#define NEVER UINT32_MAX

/* A key, or a path of a file system. */
struct object {
  uint64_t hash;
  char *name;
  /* Ends of this object's list of items, which is linked through item.next. Each is an index into
   * losses.items plus 1, or 0 if the list is empty. */
  uint32_t first_item, last_item;
  unsigned findings; /* For registers: bit N is set once this key has been counted for enum finding N. */
  bool acknowledged;
  bool is_intact_somewhere; /* registers and counters: some final read shows no loss */
  bool has_unknown_writer;  /* lists: some item has an `unknown_writer` */
  /* The latest invocation of a write, or of a `set` of this path, that was acknowledged before the final
   * read. */
  uint32_t written;

  /* For counters: the sums of the adds that were acknowledged before the final read, that were acknowledged,
   * and that did not fail. */
  double settled_sum, acknowledged_sum, possible_sum;

  const struct operation *empty; /* queues: the final dequeue that found the queue empty */
  /* For at-least-once queues: bit (node % 64) is set if that node's last dequeue in the final read returned
   * an item. */
  uint64_t undrained;
  uint32_t unknown_dequeues;

  /* For logs: the offset after the last entry that any final poll returned, and whether one found nothing
   * there. */
  int64_t read_until;
  bool is_at_end;
  int64_t trimmed_until; /* The highest offset that a final poll has named as the first */

  /* For paths. `made` and `removed` are the latest invocation of a creation, and of a removal, that was
   * acknowledged before the final read. Each `may_` field is the latest end of a creation, a rename to this
   * path, or a removal that succeeded or has an unknown outcome. */
  uint32_t made, removed;
  uint32_t may_make, may_move_here, may_remove;
  bool certainly_made, certainly_moved_here;
  /* In the final read: `listings` counts the listings of this directory, and `listed` counts the listings of
   * its parent that include it. */
  uint32_t listings, listed;
  bool present, absent; /* some final read found the path present, or absent */
};

/* An element of a set or queue, or a value of a register. */
struct item {
  struct text value;
  uint32_t next;
  uint32_t writes;          /* number of writes of this item that did not fail */
  uint32_t acknowledged_at; /* completion of the first acknowledged write; 0 if there is none */
  uint32_t may_write;       /* latest end of a write of this item that did not fail */
  uint32_t seen;            /* number of dequeues or final reads that returned this item */
  uint32_t seen_at;         /* sets: invocation of the last final read that has this item; logs: its offset */
  uint32_t unknown_writer;  /* lists: position plus 1 of its transaction if the outcome is unknown, or 0 */
  /* For sets: `lost` is set if a final read lacked this element after its addition was acknowledged, and
   * `repeated` if one contained it twice. */
  bool lost, repeated;
  bool is_replaced; /* registers: a process wrote or read this value, and then completed another write */
};

struct slot {
  uint64_t hash;
  uint32_t index; /* index of the object or item, counted from 1 */
};

struct losses {
  const struct history *history;
  int64_t began_ns;
  uint32_t
      marked_from; /* If not 0, the final reads are the marked ones, and this is the start of the first. */
  struct text initial; /* A value that stands for null, or absent */
  struct object *objects;
  size_t object_count, object_capacity;
  struct item *items;
  size_t item_count, item_capacity;
  struct hash_table object_slots, item_slots;
  struct bytes scratch;
  bool key_value, redelivers;
  uint64_t acknowledged, unknown_dequeues, lost_unacknowledged, lost_at_some_nodes, counts[FINDINGS];
  json_t *examples;
};

/* ---- Operations ---- */

static inline uint32_t start_of(const struct operation *operation) {
  return operation->invoke_event + 1;
}

static inline uint32_t end_of(const struct operation *operation) {
  return operation->outcome == OUTCOME_INFO ? NEVER : operation->complete_event + 1;
}

static inline void raise_to(uint32_t *moment, uint32_t other) {
  if (other > *moment)
    *moment = other;
}

static inline bool is_final(const struct losses *losses, const struct operation *operation) {
  return losses->marked_from != 0 ? operation->is_final : operation->invoke_time_ns >= losses->began_ns;
}

/* Returns true if the operation was acknowledged before the final read began. */
static inline bool is_settled(const struct losses *losses, const struct operation *operation) {
  return operation->outcome == OUTCOME_OK &&
         (losses->marked_from != 0 ? end_of(operation) < losses->marked_from
                                   : operation->complete_time_ns < losses->began_ns);
}

static inline bool is(struct text text, const char *word) {
  return text_equal(text, text_of(word));
}

static inline bool calls(const struct operation *operation, const char *function) {
  return is(operation->arguments->function, function);
}

static inline bool is_null(struct text value) {
  return !value.data || is(value, "null");
}

/* ---- Objects and items. A pointer to one is valid until another of its kind is added. ---- */

struct object *ledger_find(const struct losses *losses, struct text name);
struct object *ledger_object(struct losses *losses, struct text name);
/* Finds or adds the item of `object` with the given `identity`. */
struct item *ledger_item_named(struct losses *losses, struct object *object, struct text identity,
                               struct text value);
/* Finds or adds the item for the JSON `value`. Values are compared as the checker compares them. */
struct item *ledger_item(struct losses *losses, struct object *object, struct text value);
struct item *ledger_item_at(const struct losses *losses, uint32_t index);
void ledger_write(struct item *item, const struct operation *operation);

/* ---- Findings ---- */

json_t *ledger_parse(struct text text);
void ledger_add_example(struct losses *losses, enum finding finding, const struct object *object,
                        const struct item *item);
/* Counts a finding and keeps it as an example. `item` is NULL for a path. */
void ledger_count(struct losses *losses, enum finding finding, const struct object *object,
                  const struct item *item);

/* Marks the elements that a final read of a set or list has returned, and those that it shows to be lost. */
void losses_take_set_read(struct losses *losses, struct object *object, const struct operation *read,
                          struct text elements);

void losses_write_register(struct losses *losses, struct object *object, struct text value,
                           const struct operation *operation);
/* Counts what a final read of this item shows. */
void losses_read_register(struct losses *losses, struct object *object, const struct item *item);
/* Sets `is_replaced`. The entry of a session and a register holds the index of the item that it last wrote or
 * read. */
void losses_follow(struct losses *losses, struct hash_table *sessions, int64_t session, struct object *object,
                   struct text value, bool writes);

/* Records the writes and final reads of all transactions (lists.c). */
void losses_take_transactions(struct losses *losses);

/* Counts the findings of a file system (paths.c). */
void losses_count_paths(struct losses *losses);

#endif

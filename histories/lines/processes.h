/* processes.h: tracks the state of each process while a history is read. */
#ifndef ASSAY_HISTORIES_LINES_PROCESSES_H
#define ASSAY_HISTORIES_LINES_PROCESSES_H

#include "base/containers/hash_table.h"
#include "histories/histories.h"

enum process_phase {
  PROCESS_UNKNOWN, /* Not seen yet */
  PROCESS_FOREIGN, /* Not seen in this part of the file; only the earlier parts know its state */
  PROCESS_IDLE,
  PROCESS_OPEN,  /* Its last operation has not completed */
  PROCESS_ENDED, /* Its last operation ended in info */
};

struct process_state {
  int64_t process;
  enum process_phase phase;
  bool was_idle; /* True if its first line in this part is an invocation, so it must have been idle */
  enum operation_kind kind; /* Kind of its last operation */
  uint64_t op_id;           /* Op id of its last operation */
  size_t operation;         /* Position of its last operation */
};

/* The states of all processes. A zeroed struct is empty. */
struct process_table {
  struct hash_table states; /* Table of struct process_state */
  bool is_later_part;       /* If true, a new process starts as PROCESS_FOREIGN instead of PROCESS_IDLE */
};

/* Returns the state of `process`, creating it if needed. The pointer is valid until the next call. */
struct process_state *process_find(struct process_table *table, int64_t process);

/* Sets of non-zero op ids, stored as bitmaps because clients number their operations consecutively. */

/* Adds an id. Returns false if it was already in the set. */
bool id_set_add(struct hash_table *ids, uint64_t id);
/* Adds all ids of `more`. Returns false if one was already in the set. */
bool id_set_join(struct hash_table *ids, const struct hash_table *more);
void id_set_free(struct hash_table *ids);

#endif

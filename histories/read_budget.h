/* read_budget.h: limits on the time and memory that reading one history may take.
 *
 * Each long loop of the readers stops when the budget is spent. A budget stays spent, and history_read_as()
 * then discards whatever was read, so a loop need not report why it stopped. */
#ifndef ASSAY_HISTORIES_READ_BUDGET_H
#define ASSAY_HISTORIES_READ_BUDGET_H

#include "base/base.h"

enum read_budget_state { READ_BUDGET_LEFT, READ_BUDGET_NO_TIME, READ_BUDGET_NO_MEMORY };

struct read_budget {
  int64_t deadline_ns;
  uint64_t memory, resident_before; /* The limit, and the process's memory use at the start, in bytes */
  bool counts_waiting;              /* If false, waiting for the writer of a pipe moves the deadline */
  _Atomic int64_t measured_ns;      /* The coarse time of the last measurement */
  _Atomic enum read_budget_state state;
};

void read_budget_start(struct read_budget *budget, int64_t time_ns, uint64_t memory, bool counts_waiting);

/* Thread-safe, and cheap enough to call for every line. A NULL budget is never spent. */
bool read_budget_spent(struct read_budget *budget);

/* Waits until a pipe or device has input, or the budget is spent. */
void read_budget_await(struct read_budget *budget, int descriptor);

/* Returns 0, or ERR_BUDGET with a message about the file `name` if the budget is spent. */
int read_budget_check(struct read_budget *budget, const char *name, struct error *error);

/* Return what is left for checking the history. Never 0, which the checker takes for no limit. */
int64_t read_budget_time_left_ns(const struct read_budget *budget);
uint64_t read_budget_memory_left(const struct read_budget *budget);

#endif

#include "histories/read_budget.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

/* Memory that is not counted, because the buffers for any file may need it. */
#define BUFFERS_SIZE ((uint64_t)16 << 20)
#define MEMORY_LEFT_MIN ((uint64_t)1 << 20)
#define POLL_MS 20

/* Returns the process's resident memory without mapped files, or 0 if it is unknown. */
static uint64_t resident_bytes(void) {
  char resident[24], shared[24];
  FILE *statm = fopen("/proc/self/statm", "re");
  if (!statm)
    return 0;
  const bool known = fscanf(statm, "%*s %23s %23s", resident, shared) == 2;
  fclose(statm);
  const uint64_t pages = known ? strtoull(resident, NULL, 10) - strtoull(shared, NULL, 10) : 0;
  return pages * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t memory_used(const struct read_budget *budget) {
  const uint64_t resident = resident_bytes(), uncounted = budget->resident_before + BUFFERS_SIZE;
  return resident > uncounted ? resident - uncounted : 0;
}

void read_budget_start(struct read_budget *budget, int64_t time_ns, uint64_t memory, bool counts_waiting) {
  assert(time_ns > 0 && memory > 0);
  *budget = (struct read_budget){.deadline_ns = time_running_ns() + time_ns,
                                 .memory = memory,
                                 .resident_before = resident_bytes(),
                                 .counts_waiting = counts_waiting};
}

/* Measures once per tick of the coarse clock, which takes a few nanoseconds to read. */
bool read_budget_spent(struct read_budget *budget) {
  if (!budget)
    return false;
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  const int64_t now_ns = now.tv_sec * NS_PER_S + now.tv_nsec;
  if (now_ns != budget->measured_ns && budget->state == READ_BUDGET_LEFT) {
    budget->measured_ns = now_ns;
    if (time_running_ns() >= budget->deadline_ns)
      budget->state = READ_BUDGET_NO_TIME;
    else if (memory_used(budget) > budget->memory)
      budget->state = READ_BUDGET_NO_MEMORY;
  }
  return budget->state != READ_BUDGET_LEFT;
}

void read_budget_await(struct read_budget *budget, int descriptor) {
  for (bool ready = false; !ready && !read_budget_spent(budget);) {
    const int64_t began_ns = time_running_ns();
    ready = poll(&(struct pollfd){.fd = descriptor, .events = POLLIN}, 1, POLL_MS) > 0;
    if (!budget->counts_waiting)
      budget->deadline_ns += time_running_ns() - began_ns;
  }
}

int read_budget_check(struct read_budget *budget, const char *name, struct error *error) {
  if (!read_budget_spent(budget))
    return 0;
  const char *kind = budget->state == READ_BUDGET_NO_TIME ? "time" : "memory";
  return error_set(error, ERR_BUDGET, "the %s budget ran out while reading %s; raise --%s-budget", kind, name,
                   kind);
}

int64_t read_budget_time_left_ns(const struct read_budget *budget) {
  const int64_t left_ns = budget->deadline_ns - time_running_ns();
  return left_ns > 0 ? left_ns : 1;
}

uint64_t read_budget_memory_left(const struct read_budget *budget) {
  const uint64_t used = memory_used(budget);
  return used + MEMORY_LEFT_MIN < budget->memory ? budget->memory - used : MEMORY_LEFT_MIN;
}

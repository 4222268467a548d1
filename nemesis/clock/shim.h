/* shim.h: declarations shared by the files of libassay-clock.so (see shim.c). "Own" time is what the node
 * reads; "true" time is the kernel's. */
#ifndef ASSAY_NEMESIS_CLOCK_SHIM_H
#define ASSAY_NEMESIS_CLOCK_SHIM_H

#include <dlfcn.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#define EXPORT __attribute__((visibility("default")))
#define SECOND_NS INT64_C(1000000000)
#define MILLISECOND_NS INT64_C(1000000)

/* Evaluates to the function that this library overrides. It is looked up at the first call, which may come
 * from another library's constructor, before ours. Concurrent lookups store the same result. */
#define REAL(name)                                                                                           \
  __extension__({                                                                                            \
    static void *address;                                                                                    \
    (__typeof__(&(name)))shim_lookup(&address, #name);                                                       \
  })
void *shim_lookup(void **address, const char *name);

/* Converts a time to ns. The result is capped at about 126 years, since programs pass the largest time_t for
 * "never". */
int64_t shim_nanoseconds(const struct timespec *time);
struct timespec shim_timespec(int64_t time_ns);
/* Returns false for NULL and for a time that the kernel rejects. */
bool shim_is_valid(const struct timespec *time);

/* Returns true once the nemesis has set this node's clock. */
bool shim_is_active(void);
/* Returns true for the clocks that faults change. */
bool shim_skews(clockid_t clock);
/* Returns the node's reading of a clock for which shim_skews() holds. */
int64_t shim_own_ns(clockid_t clock);
/* Returns the current rate of the node's clock, in node seconds per true second. */
double shim_rate(void);
/* Returns the true time in which the node's clock advances by `own_ns`, assuming that the clock is not set
 * again. */
int64_t shim_true_duration_ns(int64_t own_ns);

/* A timed wait. The clock may be set while a thread waits, so the wait is a loop of kernel waits:
 *
 *   if (!wait_for(&wait, timeout))
 *     return call(timeout);
 *   do
 *     status = call(wait_next(&wait));
 *   while (status == TIMED_OUT && wait_left_ns(&wait) > 0);
 *
 * A jump of the wall clock does not change a wait that has begun. */
struct wait {
  int64_t deadline_ns; /* Deadline on the node's own monotonic clock. */
  bool absolute;
  clockid_t clock; /* The clock of an absolute wait. */
  struct timespec next;
};

/* These two initialize `wait`. They return false if the call must be passed on unchanged: the node's clock
 * was never set, faults do not change `clock`, the time is NULL or invalid, or the duration is zero. */
bool wait_for(struct wait *wait, const struct timespec *duration);
bool wait_until(struct wait *wait, clockid_t clock, const struct timespec *deadline);
/* Returns the argument for the next kernel wait: a true duration, or a true deadline on the caller's clock.
 */
const struct timespec *wait_next(struct wait *wait);
/* Returns the time until the deadline on the node's clock, or 0 if it has passed. */
int64_t wait_left_ns(const struct wait *wait);

/* Records a new POSIX timer and its clock. It is exposed for timers that are created through syscall(). */
void shim_timer_created(timer_t id, clockid_t clock);

struct clock_page;
/* Adds this process to the page's `readers`. It is safe in a signal handler. */
void shim_note_reader(struct clock_page *page);

#endif

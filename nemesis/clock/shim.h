/* shim.h: declarations shared by the files of libassay-clock.so (see shim.c). */
#ifndef ASSAY_NEMESIS_CLOCK_SHIM_H
#define ASSAY_NEMESIS_CLOCK_SHIM_H

#include <dlfcn.h>

#include "nemesis/clock/skew.h"

#define EXPORT __attribute__((visibility("default")))

/* Evaluates to the function that this library overrides. It is looked up at the first call, which may come
 * from another library's constructor, before ours. Concurrent lookups store the same result. */
#define REAL(name)                                                                                           \
  __extension__({                                                                                            \
    static void *address;                                                                                    \
    (__typeof__(&(name)))shim_lookup(&address, #name);                                                       \
  })
void *shim_lookup(void **address, const char *name);

/* Records a new POSIX timer and its clock. It is exposed for timers that are created through syscall(). */
void shim_timer_created(timer_t id, clockid_t clock);

/* Adds this process to the page's `readers`. It is safe in a signal handler. */
void shim_note_reader(struct clock_page *page);

#endif

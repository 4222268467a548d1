/* vdso.h: the memory that the tracer maps into a program: a struct vdso_data, and after it the image that is
 * built from vdso.c. */
#ifndef ASSAY_NEMESIS_CLOCK_TRACER_VDSO_H
#define ASSAY_NEMESIS_CLOCK_TRACER_VDSO_H

#include "nemesis/clock/page.h"

#define VDSO_PAGE_SIZE 4096
/* The kernel's vDSO may fall back to a system call. The tracer leaves that call alone if the timespec for its
 * result has these nanoseconds, because the offset would be added twice. */
#define VDSO_WANTS_TRUE_TIME INT64_C(-0x6173736179)
#define VDSO_REPORT_INTERVAL_NS INT64_C(50000000) /* A server that is starting has no socket yet. */

struct vdso_data {
  int (*kernel_gettime)(clockid_t clock, struct timespec *now);
  /* The page's `seen` and the true time, when this process last reported to the tracer that it reads a clock.
   */
  _Atomic uint64_t seen;
  _Atomic int64_t reported_ns;
  _Alignas(VDSO_PAGE_SIZE) struct clock_page page; /* Read-only, so that any user can map it. */
};
_Static_assert(sizeof(struct vdso_data) == 8192, "vdso.lds has this size");

#endif

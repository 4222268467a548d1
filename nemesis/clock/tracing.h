/* tracing.h: the nemesis's side of assay-clock-tracer (tracer/main.c), of which each node has one. */
#ifndef ASSAY_NEMESIS_CLOCK_TRACING_H
#define ASSAY_NEMESIS_CLOCK_TRACING_H

#include "nemesis/clock/clock.h"

struct clock_tracer {
  pid_t pid; /* 0 if it is not running */
  int socket;
};

/* A request is one byte, and its answer is an int with 0 or an errno value. TRACER_LEAVE has none. */
enum tracer_request { TRACER_JOIN, TRACER_LEAVE, TRACER_EXPECT_DRIFT };

/* Returns ERR_UNSUPPORTED, with the cause and the fix, if the tracer cannot work on this machine. */
int clock_tracer_supported(struct error *error);

/* Starts a tracer for the page at an absolute path. It leaves programs that load `shim` to the shim; NULL
 * makes it handle all. The tracer ends with the calling thread, and kills the processes that it traces. */
int clock_tracer_start(struct clock_tracer *tracer, const char *page_path, const char *shim,
                       struct error *error);
void clock_tracer_stop(struct clock_tracer *tracer); /* Accepts a tracer that is not running. */

/* Makes the tracer follow the calling process and its descendants. A process keeps the true time until its
 * next exec. Call it in one process at a time. Returns false with errno set. */
bool clock_tracer_join(const struct clock_tracer *tracer);
/* Like clock_tracer_stop(), for a caller that has joined, has not called exec since, and must survive. */
void clock_tracer_leave(struct clock_tracer *tracer);

/* Call it just before a setting that may slow the clock down. Returns ERR_IO if the tracer does not answer.
 */
int clock_tracer_expect_drift(const struct clock_tracer *tracer, struct error *error);

/* Returns why the tracer cannot convert every deadline of the page's node, or NULL. */
const char *clock_tracer_refusal(const struct clock_page *page);

#endif

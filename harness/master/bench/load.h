/* load.h: generates one kind of operation on a cluster, with a fixed number of connections and a limit on the
 * outstanding requests of each. In a closed loop, each response triggers the next request. In an open loop,
 * requests are sent on a schedule (schedule.h) whenever a request slot is free. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_LOAD_H
#define ASSAY_HARNESS_MASTER_BENCH_LOAD_H

#include <uv.h>

#include "base/base.h"
#include "harness/master/bench/cases.h"
#include "harness/master/bench/histogram.h"
#include "harness/master/bench/system.h"

struct load_options {
  struct load_case item;
  uint64_t rate; /* total requests per second; 0 for a closed loop */
  int64_t warm_up_ns, time_ns;
  const bool *interrupted; /* when this becomes true, load_run() stops with ERR_UNAVAILABLE */
  uint64_t round; /* sequence number of this load on the cluster; each load has its own directories */
};

struct load_result {
  /* Latencies of successful requests, in ns. A closed loop counts the responses that arrive in the measured
   * period, timed from when the request was sent. An open loop counts the requests that were due in that
   * period, timed from when they were due, however late the response. A request that was due but never sent
   * counts with its wait until the end of the period, which is a lower bound. */
  struct histogram latencies;
  double seconds;          /* length of the measured period; shorter if delete ran out of files */
  uint64_t done;           /* successful responses in the measured period */
  uint64_t unsent;         /* open loop: requests due in the measured period but never sent */
  uint64_t answered;       /* all responses, including those during preparation and warm-up */
  uint64_t created;        /* total number of names created */
  uint64_t failed;         /* error responses in the measured period */
  const char *first_error; /* name of the latest error counted in `failed`; NULL if none */
};

/* Creates the files, warms up and measures. Runs the event loop until all requests have completed and the
 * connections are closed. Returns ERR_UNAVAILABLE if interrupted, if no response arrives for 20 s, or if a
 * connection is lost. */
int load_run(uv_loop_t *loop, const struct bench_system *system, struct system_cluster *cluster,
             const struct load_options *options, struct load_result *result, struct error *error);

#endif

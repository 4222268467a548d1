/* late_reads.h: repeats a sample of the load's reads after a delay. This module does no I/O.
 *
 * A working set is often in use for less time than the bound of the level stale, so that none of its reads
 * could violate the bound. A read that is repeated after the bound must show all writes before the original.
 */
#ifndef ASSAY_WORKLOADS_FINAL_LATE_READS_H
#define ASSAY_WORKLOADS_FINAL_LATE_READS_H

#include "workloads/workloads.h"

#define LATE_READS_MAX 1024 /* At most this many reads wait, spread over the delay. */

struct late_reads;

/* With a delay of 0, nothing is repeated. */
struct late_reads *late_reads_new(int64_t delay_ns);
void late_reads_free(struct late_reads *reads);

/* Offers an operation whose response has shown the state. Writes are ignored. */
void late_reads_offer(struct late_reads *reads, const struct arguments *operation, int64_t now_ns);

/* Returns the newest read that is due, or NULL, and drops the older ones, which test a longer delay. The
 * result is valid until the next offer. */
const struct arguments *late_reads_take(struct late_reads *reads, int64_t now_ns);

#endif

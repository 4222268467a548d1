/* worker.h: one worker, as the primary hears of it: it registers, gains and loses blocks, reports them, and
 * starts again without some. After each report it asks what clients would be told of it.
 *
 *   worker-hearsay   a new life has a higher epoch; and the primary that has just taken a report names the
 *                    worker for the blocks of that report, and for no others */
#ifndef ASSAY_SIMULATOR_REQUESTS_WORKER_H
#define ASSAY_SIMULATOR_REQUESTS_WORKER_H

#include "simulator/cluster.h"

struct sim_worker;

/* It works until everything heals. To be freed before the cluster; NULL is fine then. */
struct sim_worker *sim_worker_new(struct sim_cluster *cluster);
void sim_worker_free(struct sim_worker *worker);
/* A client was told that this block is added to that file. */
void sim_worker_learn(struct sim_worker *worker, uint64_t block, struct text path);

#endif

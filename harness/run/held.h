/* held.h: the file through which `assay enter` finds a held cluster. It exists only during the hold.
 *
 * It has the "nodes" of the event "processes" (harness/cluster/owner.h), the pids "sandbox" (0 without one)
 * and "nemesis" (inside the sandbox), and what a client needs: "system", "workload", "cluster", "size",
 * "level" and "timeout_ns". */
#ifndef ASSAY_HARNESS_RUN_HELD_H
#define ASSAY_HARNESS_RUN_HELD_H

#define HELD_FILE ".held"

#endif

/* crowd.h: lets the simultaneous runs of one command make room for a run that has missed its deadline
 * (docs/reference/parallel.md).
 *
 * Each run has its own description of one shared file, and announces its state with locks on it. The state of
 * a run therefore ends with its processes, however they end. */
#ifndef ASSAY_HARNESS_COMMON_CROWD_H
#define ASSAY_HARNESS_COMMON_CROWD_H

#include <stdbool.h>

enum crowd_state {
  CROWD_RUNNING,
  CROWD_WAITING, /* It has missed its deadline. No new run may start. */
  CROWD_STAYING, /* It is also the one that waits until the other waiting runs have given up. */
};

/* ---- In the command ---- */

/* Returns the descriptor of a new crowd. */
int crowd_open(void);
/* Returns a descriptor that stands for a new run, which is running. The caller closes it after the fork. */
int crowd_admit(int crowd);
/* In the child: keeps that descriptor for the program that it executes. */
void crowd_bequeath(int member);

/* ---- In a run. A run outside a crowd is always alone. ---- */

/* Returns this run's descriptor, or -1. The first call hides it from the programs that the run starts. */
int crowd_member(void);
/* Returns false for CROWD_STAYING if another run has that state. */
bool crowd_enter(int member, enum crowd_state state);

/* ---- In both ---- */

/* Returns true if another run has the state. */
bool crowd_has(int crowd_or_member, enum crowd_state state);

#endif

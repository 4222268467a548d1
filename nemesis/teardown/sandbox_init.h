/* sandbox_init.h: the work of a sandbox's first process: it supervises the body and then ends all other
 * processes. It runs no code of the system under test and touches none of its files, so it cannot get stuck
 * with them. */
#ifndef ASSAY_NEMESIS_TEARDOWN_SANDBOX_INIT_H
#define ASSAY_NEMESIS_TEARDOWN_SANDBOX_INIT_H

#include "nemesis/teardown/fuse_guard.h"

/* How long sandbox_init_tear_down() waits for killed processes. */
#define TEARDOWN_TIMEOUT_NS (5 * NS_PER_S)

struct sandbox_init {
  bool isolated; /* This is pid 1 of new namespaces; otherwise it is a child subreaper on the host. */
  int host_proc; /* The caller's /proc, which has the pids that the user sees. */
  int signals;   /* A signalfd for SIGCHLD, SIGINT and SIGTERM. */
  int lifeline;  /* Hangs up when the caller exits or wants the sandbox killed. */
  pid_t body;    /* 0 once it has been reaped. */
  int exit_code; /* That of the body, once it has been reaped. */
  struct fuse_guard *guard;
};

/* Reaps orphans and forwards SIGINT and SIGTERM to the body, until it exits or the lifeline hangs up. */
void sandbox_init_supervise(struct sandbox_init *init);

/* Kills the remaining processes and waits for them. Returns ERR_TIMEOUT, with their names and a remedy, if
 * some do not exit. */
int sandbox_init_tear_down(struct sandbox_init *init, struct error *error);

#endif

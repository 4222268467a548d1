/* spawn.h: starts child processes. */
#ifndef ASSAY_PROCESS_SPAWN_H
#define ASSAY_PROCESS_SPAWN_H

#include <stdbool.h>
#include <sys/types.h>

/* These stand for a descriptor in `streams`, where the -1 of a failed open() remains an error. */
enum { SPAWN_DEV_NULL = -2, SPAWN_INHERIT = -3 };

enum spawn_group { SPAWN_SAME_GROUP, SPAWN_NEW_GROUP, SPAWN_NEW_SESSION };

struct spawn_options {
  char *const *argv;
  const char *program;   /* NULL for argv[0]. A name without a slash is searched in PATH. */
  const char *directory; /* NULL for the current one */
  int streams[3];        /* Standard input, output and error. The caller still owns them. */
  enum spawn_group group;
  bool closes_others; /* The child inherits no other descriptor */
};

/* The child starts with no signal blocked or ignored. Returns 0, or an errno and leaves `*pid` unchanged. */
int spawn_program(const struct spawn_options *options, pid_t *pid);

/* Like fork(), but the child gets `death_signal` when the calling thread ends. posix_spawn() cannot arrange
 * that. */
pid_t spawn_fork(int death_signal);
/* Gives a forked child the signal settings of spawn_program(). It is async-signal-safe. */
void spawn_reset_signals(void);

#endif

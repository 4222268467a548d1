/* descendants.h: lists this process and all processes below it.
 *
 * Some of them may wait for a dead file server while they hold their memory map or descriptor table. Only
 * files of /proc that need neither lock are read, and no link is followed. */
#ifndef ASSAY_NEMESIS_TEARDOWN_DESCENDANTS_H
#define ASSAY_NEMESIS_TEARDOWN_DESCENDANTS_H

#include <stdio.h>
#include <sys/types.h>

#include "base/base.h"

struct descendant {
  pid_t pid, parent;
  pid_t thread;  /* A thread that has not exited; the main thread may be a zombie. */
  char name[16]; /* The name of the process. */
  bool dying;    /* It was killed or has begun to exit. */
  /* Identifies the mounts that the process sees, by the id of the first one. -1 if it has released them. */
  long mount_view;
};

struct descendants {
  int proc;                 /* The /proc directory that the pids refer to. */
  struct descendant *items; /* Parents precede their children, so this process is first. No zombies. */
  size_t count, capacity;
};

/* `proc` is a descriptor of a /proc that shows this process. The caller frees `items`. */
struct descendants descendants_list(int proc);

/* Opens a file in the /proc directory of the process's thread. Returns NULL if the thread has exited. */
FILE *descendant_open(int proc, const struct descendant *process, const char *file);

/* Sends SIGKILL to all listed processes except this one. */
void descendants_kill(const struct descendants *list);

/* Appends the first few dying processes, as in "mount (pid 412, in request_wait_answer)". */
void descendants_describe_dying(const struct descendants *list, struct bytes *text);

#endif

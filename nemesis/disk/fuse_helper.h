/* The owner's handle for a FUSE helper process. The helper serves requests over a SOCK_SEQPACKET socket, and
 * exits when the owner's end is closed. */
#ifndef ASSAY_NEMESIS_DISK_FUSE_HELPER_H
#define ASSAY_NEMESIS_DISK_FUSE_HELPER_H

#include <stddef.h>
#include <sys/types.h>

#include "base/base.h"

struct fuse_helper {
  char what[48]; /* Description for messages, such as "disk of node n1". */
  char name[32]; /* Process name, such as "assay-disk-n1". */
  pid_t pid;     /* -1 if there is no process. */
  int control;   /* The socket, or -1. */
};

/* The header at the start of every response. */
struct fuse_helper_answer {
  int number; /* An errno value, or 0 on success. */
  char what[64];
};

/* Forks the helper. `run` must send a first response once it is ready, and must not return. In the child, all
 * descriptors except `control` and standard error are closed. On failure no process is left running. */
int fuse_helper_start(struct fuse_helper *helper, void (*run)(int control, const void *context),
                      const void *context, void *answer, size_t size, struct error *error);
/* Sends a request and waits for the response. Returns ERR_TIMEOUT after a few seconds. */
int fuse_helper_call(struct fuse_helper *helper, const void *question, size_t question_size, void *answer,
                     size_t answer_size, struct error *error);
/* Returns an error if the process was started and has exited by itself. */
int fuse_helper_check(const struct fuse_helper *helper, struct error *error);
/* Kills and reaps the process, if there is one, and closes the socket. */
void fuse_helper_stop(struct fuse_helper *helper);

#endif

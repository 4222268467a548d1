/* The owner's handle for a FUSE helper process. The helper serves requests over a SOCK_SEQPACKET socket, and
 * exits when the owner's end is closed. */
#ifndef ASSAY_NEMESIS_DISK_FUSE_HELPER_H
#define ASSAY_NEMESIS_DISK_FUSE_HELPER_H

#include <stddef.h>
#include <sys/types.h>

#include "base/base.h"

struct fuse_helper_report;

struct fuse_helper {
  char what[48];                     /* Description for messages, such as "disk of node n1". */
  char name[32];                     /* Process name, such as "assay-disk-n1". */
  pid_t pid;                         /* -1 if there is no process. */
  int control;                       /* The socket, or -1. */
  struct fuse_helper_report *report; /* Memory that the process shares, for news between requests. */
  struct error
      failure; /* The first failure. A helper that has failed serves no request and never restarts. */
};

/* The header at the start of every response. */
struct fuse_helper_answer {
  int number; /* An errno value, or 0 on success. */
  char what[64];
};

/* ---- In the owner ---- */

/* Forks the helper. `run` must send a first response once it is ready, and must not return. In the child, all
 * descriptors except `control` and standard error are closed. On failure no process is left running. */
int fuse_helper_start(struct fuse_helper *helper, void (*run)(int control, const void *context),
                      const void *context, void *answer, size_t size, struct error *error);
/* Sends a request and waits for the response, however long that takes. Returns ERR_TIMEOUT if a signal has
 * stopped the helper for a few seconds. */
int fuse_helper_call(struct fuse_helper *helper, const void *question, size_t question_size, void *answer,
                     size_t answer_size, struct error *error);
/* Returns an error if the helper has given up, has exited by itself, or has failed a request. */
int fuse_helper_check(struct fuse_helper *helper, struct error *error);
/* Returns the first call that any process of this helper gave to fuse_helper_report_lack(), or NULL. */
const char *fuse_helper_lack(const struct fuse_helper *helper);
/* Kills and reaps the process, if there is one, and closes the socket. The helper can be started again. */
void fuse_helper_stop(struct fuse_helper *helper);
/* Stops the helper for good. */
void fuse_helper_close(struct fuse_helper *helper);

/* ---- In the helper's process. The texts must be string literals, because the owner reads them. ---- */

/* Reports that the helper cannot do `action` because of errno. The thread then waits, so that the owner can
 * kill the node before the node sees an error. */
[[noreturn]] void fuse_helper_give_up(const char *action);
/* Reports that the file system under the helper does not support `call`. */
void fuse_helper_report_lack(const char *call);

#endif

#include "nemesis/disk/tree_errors.h"

#include <errno.h>

#include "nemesis/disk/fuse_helper.h"

int tree_error(const char *action) {
  switch (errno) {
  case EMFILE:
  case ENFILE:
  case ENOMEM:
  case ENOSPC:
  case EDQUOT:
  case EIO:
  case EROFS:
  /* The remaining errors mean that a network or FUSE file system under the store is gone. */
  case ESTALE:
  case ENOTCONN:
  case ECONNABORTED:
    fuse_helper_give_up(action);
  default:
    return -errno;
  }
}

/* A file system without links or special files gives EPERM. */
void tree_note_lack(const char *call) {
  if (errno == EPERM || errno == EOPNOTSUPP || errno == ENOSYS)
    fuse_helper_report_lack(call);
}

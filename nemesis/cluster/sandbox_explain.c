/* sandbox_explain.c: explains why a machine does not allow sandboxes, and how to fix that.
 *
 * The kernel returns EPERM for half a dozen different reasons. Each can be identified from settings that any
 * user may read. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base.h"
#include "nemesis/cluster/sandbox.h"

#define OR_ELSE "or run as root"

/* Returns the number in a /proc/sys file, or -1. */
static long setting(const char *path) {
  struct bytes content = {0};
  long value = -1;
  if (file_read(path, &content, NULL) == 0 && content.size > 0) {
    bytes_append_u8(&content, '\0');
    value = strtol((const char *)content.data, NULL, 10);
  }
  bytes_free(&content);
  return value;
}

/* Detects a chroot whose root is not a mount point: mountinfo then has no entry for "/". */
static bool in_chroot(void) {
  FILE *mounts = fopen("/proc/self/mountinfo", "re");
  if (!mounts)
    return false;
  bool root_seen = false;
  char line[4096], at[2048];
  while (!root_seen && fgets(line, sizeof line, mounts))
    root_seen = sscanf(line, "%*s %*s %*s %*s %2047s", at) == 1 && strcmp(at, "/") == 0;
  fclose(mounts);
  return !root_seen;
}

/* Container engines mount over parts of /proc. The kernel then refuses a new /proc to a user namespace,
 * because that would uncover them. */
static bool has_masked_proc(void) {
  FILE *mounts = fopen("/proc/self/mountinfo", "re");
  if (!mounts)
    return false;
  bool is_masked = false;
  char line[4096], at[2048];
  while (!is_masked && fgets(line, sizeof line, mounts))
    is_masked = sscanf(line, "%*s %*s %*s %*s %2047s", at) == 1 && strncmp(at, "/proc/", 6) == 0 &&
                strcmp(at, "/proc/sys/fs/binfmt_misc") != 0; /* The kernel lets that one be covered. */
  fclose(mounts);
  return is_masked;
}

/* Returns the likely cause of errno `number` on this machine, with its fix for that user. */
static const char *diagnose(int number, uid_t uid) {
  if (setting("/proc/sys/user/max_user_namespaces") == 0)
    return "user namespaces are disabled: sysctl -w user.max_user_namespaces=10000, " OR_ELSE;
  if (setting("/proc/sys/user/max_net_namespaces") == 0)
    return "network namespaces are disabled: sysctl -w user.max_net_namespaces=10000";
  if (number == ENOSPC || number == EUSERS)
    return "the limit on namespaces (/proc/sys/user/max_*_namespaces) is reached: raise it, " OR_ELSE;
  if (number == EINVAL || number == ENOSYS)
    return "this kernel lacks user, network or pid namespaces: use Linux 5.8 or newer";
  if (number != EPERM && number != EACCES)
    return "use another machine, or other hosts with --provider ssh";
  if (uid == 0)
    return "root lacks CAP_SYS_ADMIN, as in a container: start the container with --cap-add SYS_ADMIN "
           "--cap-add NET_ADMIN --security-opt apparmor=unconfined";
  if (setting("/proc/sys/kernel/unprivileged_userns_clone") == 0)
    return "only root may create user namespaces: sysctl -w kernel.unprivileged_userns_clone=1, " OR_ELSE;
  if (setting("/proc/sys/kernel/apparmor_restrict_unprivileged_userns") > 0)
    return "AppArmor restricts user namespaces here: sysctl -w kernel.apparmor_restrict_unprivileged_userns=0, " OR_ELSE;
  if (in_chroot())
    return "the kernel does not allow user namespaces inside a chroot: leave the chroot, " OR_ELSE;
  /* A process that is still outside the new user namespace failed before it came to /proc. */
  if (geteuid() != uid && has_masked_proc())
    return "a part of /proc is masked, as in a container: start it with --security-opt systempaths=unconfined, "
           "or give the pod procMount: Unmasked";
  return "a container's seccomp filter or a security module forbids it: allow user namespaces there, " OR_ELSE;
}

int sandbox_explain(struct error *error, int number, uid_t uid, const char *what) {
  const char *why = diagnose(number, uid);
  errno = number;
  return error_set(error, ERR_UNSUPPORTED, "%s (%s): %s", what, strerror(number), why);
}

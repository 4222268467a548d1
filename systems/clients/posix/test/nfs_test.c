/* Tests the reading of the kernel's files about NFS mounts. */
#include <criterion/criterion.h>
#include <sys/sysmacros.h>

#include "systems/clients/posix/nfs.h"

static const char *file_with(const char *text) {
  static char path[40];
  static FILE *file;
  file = tmpfile();
  cr_assert(file && fputs(text, file) >= 0 && fflush(file) == 0);
  snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
  return path;
}

Test(nfs, only_retransmitted_changes_count) {
  cr_expect_eq(
      nfs_count_retransmissions(file_with("device s:/x mounted on /mnt/a with fstype nfs statvers=1.1\n"
                                          "\txprt:\ttcp 890 1 2 0 0 41 41 0 41 0 2 0 0\n"
                                          "\t      LOOKUP: 20 29 0 2840 4000 0 9 11 3\n"
                                          "\t    READLINK: 1 5 0 0 0 0 0 0 0\n"
                                          "\t      RENAME: 7 9 0 1316 1820 0 30 31 1\n"
                                          "\t        LINK: 4 5 0 0 0 0 0 0 0\n")),
      3);
  cr_expect_eq(nfs_count_retransmissions("/proc/self/missing"), -1);
}

#define MOUNT(minor, type, version, client)                                                                  \
  "30 1 0:" #minor " / /mnt rw - " type " s:/x rw,vers=" version ",hard,clientaddr=" client                  \
  ",local_lock=none,addr=10.0.0.9\n"

Test(nfs, one_client_has_one_version_and_the_same_addresses) {
  const char *mounts =
      file_with(MOUNT(40, "nfs4", "4.2", "10.0.0.1") MOUNT(41, "nfs4", "4.2", "10.0.0.1")
                    MOUNT(42, "nfs4", "4.2", "10.0.0.11") MOUNT(43, "nfs4", "4.1", "10.0.0.1")
                        MOUNT(44, "nfs", "3", "") MOUNT(45, "nfs", "3", ""));
  for (unsigned one = 40; one < 48; one++)
    for (unsigned other = one + 1; other < 48; other++)
      cr_expect_eq(nfs_is_one_client(mounts, makedev(0, one), makedev(0, other)), other == 41, "%u and %u",
                   one, other);
}

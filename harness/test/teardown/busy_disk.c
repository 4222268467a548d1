/* Starts the fault disk-error-read many times while uncached reads compete with requests that need the disk's
 * inode table. Exits with 0 if the disk keeps responding. Run it only inside ci/vm. */
#include <err.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "nemesis/disk/disk.h"
#include "nemesis/nemesis.h"

#define READERS 4
#define INSPECTORS 24 /* more than the disk has threads */
#define FAULTS 300
#define CALLS_MAX 10000000

static void load(int file, bool reads) {
  char byte;
  struct statx info;
  for (int i = 0; i < CALLS_MAX; i++)
    if (!reads)
      statx(file, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_SIZE, &info);
    else if (pread(file, &byte, 1, 0) == 1)
      posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
}

static int inject_faults(void *context) {
  (void)context;
  struct disk *disk;
  struct error error = {0};
  if (disk_open("n1", "/run/data", "/run/hidden", NAMES_OF_DIRECTORY, NULL, &disk, &error) != 0)
    errx(1, "%s", error.message);
  for (int i = 0; i < READERS + INSPECTORS; i++) {
    char path[] = "/run/data/XXXXXX";
    const int file = mkstemp(path);
    if (file < 0 || write(file, "x", 1) != 1 || fsync(file) != 0)
      err(1, "cannot write %s", path);
    if (fork() == 0) {
      load(file, i < READERS);
      _exit(0);
    }
    close(file);
  }
  for (int i = 0; i < FAULTS; i++)
    if (disk_set(disk, &(struct disk_fault){.read_error = 0.01}, &error) != 0) {
      warnx("fault %d: %s", i, error.message);
      return 1;
    }
  return 0;
}

int main(void) {
  struct error error = {0};
  int status = 1;
  if (sandbox_run(inject_faults, NULL, NULL, &status, &error) != 0)
    errx(1, "%s", error.message);
  return status;
}

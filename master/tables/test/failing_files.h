/* failing_files.h: fault injection for file system calls.
 *
 * A program that is linked with failing_files.c overrides write(), fsync(), rename() and so on, also for its
 * libraries. Calls on files below one directory are counted. Either one of them fails, or all creations and
 * writes fail for a while. */
#ifndef ASSAY_MASTER_TABLES_TEST_FAILING_FILES_H
#define ASSAY_MASTER_TABLES_TEST_FAILING_FILES_H

#include <stdbool.h>
#include <stdint.h>

enum file_call {
  CALL_CREATE, /* open() with O_CREAT */
  CALL_WRITE,  /* write, pwrite, fallocate, ftruncate */
  CALL_SYNC,   /* fsync, fdatasync, also on directories */
  CALL_RENAME, /* rename, link */
  CALL_LIST,   /* readdir */
  FILE_CALLS
};

struct failing_files {
  const char *directory; /* absolute path; calls outside it are ignored */
  enum file_call call;
  uint64_t at;         /* number of the first call of that kind that fails, from 1; 0 for none */
  int error;           /* errno of the failure */
  int64_t for_ns;      /* how long all creations and writes fail (a full disk); 0 fails only this call */
  bool probe_succeeds; /* the probe for free space succeeds even though the disk is full */
  bool loses_power;    /* the process exits at this call, and unsynced data is lost */
};

/* Starts to inject the fault. Call this before starting any thread. */
void failing_files_begin(const struct failing_files *failing);
/* Returns the number of calls of that kind so far. */
uint64_t failing_files_count(enum file_call call);

#endif

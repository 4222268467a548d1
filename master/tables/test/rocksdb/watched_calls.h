/* watched_calls.h: what the RocksDB store itself asks of the file system and of RocksDB, as a transcript; any
 * one of these calls fails when a test says so. What RocksDB does for it is not seen (failing_files.h does
 * that), so the calls are the same in every run.
 *
 * A line is a call and a path below the watched directory: "fsync rows-2/7.sst.part", "rename current". Lines
 * of the log are "warns TEXT". */
#ifndef ASSAY_MASTER_TABLES_TEST_ROCKSDB_WATCHED_CALLS_H
#define ASSAY_MASTER_TABLES_TEST_ROCKSDB_WATCHED_CALLS_H

#include <stddef.h>
#include <stdint.h>

/* Set while no thread of the store is at work. */
extern struct watched_calls {
  const char *directory;  /* calls elsewhere are not looked at */
  unsigned failing;       /* the one of the next calls that fails, from 1 on; 0: none */
  const char *only;       /* if not NULL: only lines that begin so are counted for that, */
  unsigned again;         /* … and so many more of them fail */
  int error;              /* errno of a failure */
  char failed[200];       /* the line of the call that failed last */
  unsigned failing_opens; /* of the next databases, those that cannot be opened, with `open_error` */
  int open_error;
  uint64_t rows;              /* if not 0: what RocksDB says that it holds */
  uint64_t level0;            /* if not 0: files that it says to wait for compaction; one less each time */
  uint64_t compaction_fails;  /* if not 0: it says so once `level0` is below this */
  const char *hooked;         /* before the next call whose line begins so, */
  void (*_Atomic hook)(void); /* … this is called once, on its thread */
  _Atomic int databases;      /* that are open */
} watched_calls;

/* Forgets the transcript, and that anything failed or is to fail. */
void watched_begin(const char *directory);

/* How often the transcript has this text. A line ends with \n. */
size_t watched_count(const char *text);
const char *watched_transcript(void);

#endif

/* private.h: identifies the files of a store that neither `assay serve` nor `assay pack` exposes. */
#ifndef ASSAY_HARNESS_STORE_PRIVACY_PRIVATE_H
#define ASSAY_HARNESS_STORE_PRIVACY_PRIVATE_H

#include <stdbool.h>
#include <sys/stat.h>

enum privacy {
  PRIVACY_PUBLIC,
  PRIVACY_NODE_DATA, /* nodes/NODE/data, which only `assay pack --with-data` includes */
  PRIVACY_UNNEEDED,  /* Such as a file that a node wrote beside its data */
  PRIVACY_PRIVATE,
};

/* Classifies an entry outside any run. `info` comes from lstat(). */
enum privacy privacy_of_name(const char *name, const struct stat *info);

/* Classifies an entry by its path in a run, such as "nodes/n1/log". Only what a reader or a replay needs is
 * public. */
enum privacy privacy_in_run(const char *path, const struct stat *info);

bool file_name_is_source(const char *name);

/* Returns true for the name of a file such as db-password.txt. */
bool privacy_name_suggests_secret(const char *name);

/* Returns true if the first 64 KiB of the open regular file, after decompression, contain a private key. */
bool privacy_file_has_key(int fd);

/* Returns true if the open regular file is an ELF core dump. */
bool file_is_core(int fd);

/* Returns true if the open regular file, after decompression, is a core dump or a Java heap dump. Both hold
 * the environment of their process, which in CI includes the job's secrets. */
bool privacy_file_is_dump(int fd);

#endif

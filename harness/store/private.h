/* private.h: identifies the files of a store that neither `assay serve` nor `assay pack` exposes. */
#ifndef ASSAY_HARNESS_STORE_PRIVATE_H
#define ASSAY_HARNESS_STORE_PRIVATE_H

#include <stdbool.h>
#include <sys/stat.h>

enum privacy {
  PRIVACY_PUBLIC,
  PRIVACY_NODE_DATA, /* nodes/NODE/data, which only `assay pack --with-data` includes */
  PRIVACY_PRIVATE,
};

/* Classifies the entry `name` of the open directory `directory_fd` by its name and type. `directory_path` is
 * any path of that directory that starts at or above the run. `info` comes from lstat(). */
enum privacy privacy_of_entry(int directory_fd, const char *directory_path, const char *name,
                              const struct stat *info);

/* Returns true for the name of a file or variable such as db-password.txt or API_TOKEN. */
bool privacy_name_suggests_secret(const char *name);

/* Returns true if the first 64 KiB of the open regular file, after decompression, contain a PEM private key.
 */
bool privacy_file_has_key(int fd);

/* Returns true if the open regular file is an ELF core dump. */
bool file_is_core(int fd);

/* Returns true if the open regular file, after decompression, is a core dump or a Java heap dump. Both hold
 * the environment of their process, which in CI includes the job's secrets. */
bool privacy_file_is_dump(int fd);

#endif

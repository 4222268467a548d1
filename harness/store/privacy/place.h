/* place.h: the only code that maps a path in a URL to a file on disk.
 *
 * A place is a directory or a regular file under a root, opened one path component at a time. Names that
 * begin with a dot are rejected, symbolic links are not followed, FIFOs and devices are not opened, and
 * private files (harness/store/privacy/private.h) are treated as missing. Nothing is ever written. */
#ifndef ASSAY_HARNESS_STORE_PRIVACY_PLACE_H
#define ASSAY_HARNESS_STORE_PRIVACY_PLACE_H

#include <jansson.h>
#include <limits.h>
#include <sys/stat.h>

#include "base/base.h"

/* A directory that is served under the URL prefix /NAME/. */
struct root {
  const char *name;
  const char *directory; /* absolute path on disk */
};

struct place {
  const struct root *root;
  char path[PATH_MAX]; /* starts with the root's name, as in "store/mixed/20261224T025723Z" */
  size_t run_size;     /* The size of the start of `path` that names the enclosing run, or 0 */
  int fd;
  struct stat info;
};

/* place_of_root() and place_below() open a place, which the caller must close with place_close(). They return
 * ERR_NOT_FOUND for anything that is not served, and ERR_IO with errno set if it exists but cannot be opened.
 * `relative` may have several components and a trailing slash. */
int place_of_root(const struct root *root, struct place *place);
int place_below(const struct place *directory, const char *relative, struct place *place);
void place_close(struct place *place);

bool place_has(const struct place *directory, const char *relative);
/* Returns the last component of the place's path. */
const char *place_name(const struct place *place);
/* Returns the place's path on disk, which the caller frees. */
char *place_on_disk(const struct place *place);

/* Returns the path within the enclosing run, or else the name. */
const char *place_in_run(const struct place *place);

/* Locates a file whose stored `path` may predate a move of the store. Returns the longest suffix of `path`,
 * with at least two components, that exists under `directory`, or NULL. The result points into `path`, which
 * may be NULL. */
const char *place_find_moved(const struct place *directory, const char *path);

struct place_entry {
  char *name;
  struct stat info;
};
/* Lists the served entries of a directory, sorted by name, and returns their number. */
size_t place_list(const struct place *directory, struct place_entry **entries);
void place_list_free(struct place_entry *entries, size_t count);

/* Reads the JSON object in a file, which the caller must json_decref(). On failure, returns NULL with
 * ERR_NOT_FOUND, or with ERR_CORRUPT and the reason. */
json_t *place_document(const struct place *directory, const char *relative, struct error *error);

/* Returns an array of the JSON objects on the complete lines in the last `tail_bytes` of a file. The array is
 * empty if the file does not exist. The caller must json_decref() it. */
json_t *place_records(const struct place *directory, const char *relative, size_t tail_bytes);

#endif

/* download.h: bodies that are made while they are sent: a compressed file as it was, and the pack of a run.
 * They take little memory and no room on a disk, and block only the thread that reads them. */
#ifndef ASSAY_HARNESS_SERVE_DOWNLOAD_H
#define ASSAY_HARNESS_SERVE_DOWNLOAD_H

#include <stdatomic.h>

#include "harness/serve/place.h"
#include "harness/store/store.h"

/* The bytes of a place, decompressed if need be. It may outlive the place. Closed after a failure, too. */
struct plain_file {
  struct packed_file *packed;
  char path[32];
  char name[NAME_MAX + 1];
};
int plain_file_open(struct plain_file *file, const struct place *place, struct error *error);
/* As packed_file_read(). */
int plain_file_read(struct plain_file *file, void *data, size_t size, size_t *got, struct error *error);
void plain_file_close(struct plain_file *file);

struct download {
  /* Up to `size` bytes; 0 at the end; negative when it breaks off, which the reader must get to know. */
  ssize_t (*read)(struct download *download, char *data, size_t size);
  void (*free)(struct download *download);
};

/* NULL and an error. */
struct download *download_plain(const struct place *file, struct error *error);

/* What `assay pack` makes; that is started by the first read. It breaks off once `stopping` is true. NULL and
 * ERR_OVERLOADED while too many are being made. */
struct download *download_pack(const struct place *run, const atomic_bool *stopping, struct error *error);

#endif

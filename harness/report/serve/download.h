/* download.h: response bodies that are generated while they are sent: the decompressed content of a file, and
 * the pack of a run. They use little memory and no disk space, and block only the thread that reads them. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_DOWNLOAD_H
#define ASSAY_HARNESS_REPORT_SERVE_DOWNLOAD_H

#include <stdatomic.h>

#include "harness/store/privacy/place.h"
#include "harness/store/store.h"

/* A reader for a file's content that decompresses it if necessary. It may outlive the place. Call
 * plain_file_close() even if opening fails. */
struct plain_file {
  struct packed_file *packed;
  char path[32];
  char name[NAME_MAX + 1];
};
int plain_file_open(struct plain_file *file, const struct place *place, struct error *error);
/* Reads like packed_file_read(). */
int plain_file_read(struct plain_file *file, void *data, size_t size, size_t *got, struct error *error);
void plain_file_close(struct plain_file *file);

struct download {
  /* Reads up to `size` bytes. Returns 0 at the end, or a negative value on an error, which must be passed on
   * to the HTTP client. */
  ssize_t (*read)(struct download *download, char *data, size_t size);
  void (*free)(struct download *download);
};

/* Starts a download of a file's decompressed content. Returns NULL with an error on failure. */
struct download *download_plain(const struct place *file, struct error *error);

/* Starts a download of the output of `assay pack`, which is launched by the first read. The download fails
 * once *stopping is true. Returns NULL with ERR_OVERLOADED if too many packs are in progress. */
struct download *download_pack(const struct place *run, const atomic_bool *stopping, struct error *error);

#endif

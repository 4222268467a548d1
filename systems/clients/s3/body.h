/* body.h: derives the body of an object from the integer that a workload writes, so that any client can
 * verify every byte. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_BODY_H
#define ASSAY_SYSTEMS_CLIENTS_S3_BODY_H

#include "base/operations/bodies.h"

#define S3_LARGE_SIZE (300 << 10) /* More than MinIO keeps inline with the metadata on four drives */
#define S3_PART_SIZE (5 << 20)    /* The minimum for every part but the last */

struct body_shape {
  size_t size;
  bool is_multipart;
};

/* Without `is_mixed`, all bodies are small and have one part. */
struct body_shape body_shape(int64_t value, bool is_mixed);

/* The caller frees the body. */
struct bytes body_make(int64_t value, bool is_mixed);

/* Returns false if `body` is not exactly the body of a value. */
bool body_value(struct text body, bool is_mixed, int64_t *value);

#endif

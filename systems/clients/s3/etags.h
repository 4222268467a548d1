/* etags.h: remembers which ETag the server gave to which recent value. ETags cannot be computed, because with
 * encryption or multipart uploads they are not the MD5 of the body. All functions are thread-safe. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_ETAGS_H
#define ASSAY_SYSTEMS_CLIENTS_S3_ETAGS_H

#include "systems/clients/s3/http.h"

struct etag {
  char text[S3_ETAG_SIZE]; /* In quotes; "" if unknown */
};

/* Accepts an ETag with or without quotes. A weak or malformed one is unknown, because it can never match. */
struct etag etag_parse(const char *text);

void etags_learn(const char *key, int64_t value, const char *etag);
/* Like etags_learn(), but without an effect on etags_find_value(). */
void etags_learn_for_conditions(const char *key, int64_t value, const char *etag);
struct etag etags_of_value(const char *key, int64_t value);
bool etags_find_value(const char *key, const char *etag, int64_t *value);

#endif

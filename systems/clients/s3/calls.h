/* calls.h: executes a request of the client protocol as S3 requests, and decides what the responses prove
 * (docs/how-to/s3.md). */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_CALLS_H
#define ASSAY_SYSTEMS_CLIENTS_S3_CALLS_H

#include "systems/clients/s3/http.h"

struct s3_client {
  struct s3_connection connection;
  bool has_mixed_bodies;
  unsigned listings;
};

/* Returns the response, without "client". */
json_t *s3_call(struct s3_client *client, const json_t *request);

#endif

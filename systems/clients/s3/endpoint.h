/* endpoint.h: the bucket under test, the prefix of one run in it, and the credentials. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_ENDPOINT_H
#define ASSAY_SYSTEMS_CLIENTS_S3_ENDPOINT_H

#include "base/base.h"
#include "base/containers/words.h"

/* These variables carry what the probe has learned to the clients. */
#define S3_REGION_VARIABLE "ASSAY_S3_REGION"
#define S3_BARE_ETAGS_VARIABLE "ASSAY_S3_BARE_ETAGS"

struct s3_endpoint {
  bool uses_tls;
  char host[300];   /* The value of the Host header */
  char bucket[300]; /* "/NAME", or "" if the host names the bucket */
  char prefix[600]; /* Ends with "assay-RUN/" */
  const char *region;
  const char *key_id, *secret;   /* NULL for anonymous requests */
  const char *token, *ca_bundle; /* Each may be NULL */
  struct words headers;          /* See headers.h. The caller frees them, also after an error. */
};

/* Parses the URL and reads the AWS variables. Returns ERR_BAD_INPUT, with a message that quotes no
 * credential. */
int s3_endpoint_make(const char *url, const char *run, struct s3_endpoint *endpoint, struct error *error);

#endif

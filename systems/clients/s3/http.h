/* http.h: one connection to an S3 endpoint. It sends each request at most once, and can address only the
 * bucket and the keys below the run's prefix. */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_HTTP_H
#define ASSAY_SYSTEMS_CLIENTS_S3_HTTP_H

#include <curl/curl.h>

#include "systems/clients/s3/endpoint.h"
#include "systems/clients/s3/xml.h"

#define S3_PARAMETERS_MAX 5
#define S3_ETAG_SIZE 128

struct s3_pair {
  const char *name, *value; /* A pair whose value is NULL is left out. */
};

struct s3_request {
  const char *method;
  const char *key;                         /* Relative to the prefix; NULL for the bucket */
  struct s3_pair query[S3_PARAMETERS_MAX]; /* Sorted by name */
  struct s3_pair headers[2];               /* With lowercase names */
  struct text body;
};

struct s3_response {
  bool was_sent; /* The server may have received the request. */
  /* It lacks the request id that earlier responses had, so it comes from something in front of the store. */
  bool is_foreign;
  CURLcode transfer;
  long proxy_status; /* Of the request for a tunnel, or 0 */
  long status;       /* 0 without a complete response */
  /* S3's error code, or a word such as "timeout" or "http-502"; "" for a success. The server's message is
   * never used, because it may repeat credentials. */
  char error[64];
  json_t *headers; /* By lowercase name */
  struct bytes body;
  json_t *document; /* The body as from xml_parse() */
};

struct s3_connection {
  const struct s3_endpoint *endpoint;
  char region[64];         /* The region that the server has named, or "" for the endpoint's */
  int64_t deadline_ns;     /* For all following requests */
  int64_t last_attempt_ns; /* If not 0, s3_send_with_retries() sends nothing after this time. */
  CURL *curl;              /* NULL while closed */
  struct s3_response response;
};

/* Returns true for a success. The request may point into the previous response, which this call replaces. */
bool s3_send(struct s3_connection *connection, const struct s3_request *request);
void s3_close(struct s3_connection *connection);

/* Returns the region for signatures. */
const char *s3_region(const struct s3_connection *connection);

/* Returns the value of a header, or "". */
const char *s3_header(const struct s3_response *response, const char *name);

/* Returns the root element of a successful response. Some servers omit "Result" from its `name`. If it has
 * another name, turns the response into a failure. Returns NULL for a failure. */
const json_t *s3_result(struct s3_response *response, const char *name);

/* Returns true if the server reports that temporary credentials have expired. */
bool s3_has_expired(const struct s3_response *response);

/* Returns the id of the version or delete marker that a write has created, or NULL. */
const char *s3_version_id(const struct s3_response *response);

/* Returns the key of a listed entry relative to the prefix, or NULL if it is outside. */
const char *s3_listed_key(const struct s3_endpoint *endpoint, const json_t *entry);

#endif

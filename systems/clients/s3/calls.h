/* calls.h: executes a request of the client protocol as S3 requests, and decides what the responses prove
 * (docs/how-to/s3.md). */
#ifndef ASSAY_SYSTEMS_CLIENTS_S3_CALLS_H
#define ASSAY_SYSTEMS_CLIENTS_S3_CALLS_H

#include "systems/clients/s3/http.h"

#define S3_UNMATCHED_ETAG "\"00000000000000000000000000000000\""

struct s3_client {
  struct s3_connection connection;
  /* s3_send() for the load, and s3_send_with_retries() otherwise */
  bool (*send)(struct s3_connection *connection, const struct s3_request *request);
  bool has_mixed_bodies;
  bool has_bare_etags; /* If-Match is sent without quotes. */
  unsigned listings;
  bool saw_disorder;            /* A listing had a key after a greater one. */
  char *upload_key, *upload_id; /* The upload that the last call may have left unfinished, or NULL */
};

/* These return a response of the protocol, without "client". Call s3_abort_upload() after each write. */
json_t *s3_call(struct s3_client *client, const json_t *request);
json_t *s3_get(struct s3_client *client, const char *key);
json_t *s3_head(struct s3_client *client, const char *key);
json_t *s3_put(struct s3_client *client, const char *key, int64_t value, struct s3_pair condition);
/* Lists the keys that differ from `key` only after the last dash. The other strings may be NULL. */
json_t *s3_list(struct s3_client *client, const char *key, const char *delimiter, const char *page_size);

/* Aborts the unfinished upload, if there is one, with a deadline of its own. Returns false if it may remain.
 */
bool s3_abort_upload(struct s3_client *client);

#endif

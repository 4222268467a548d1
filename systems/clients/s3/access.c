#include "systems/clients/s3/access.h"

#include <stdlib.h>

#include "systems/clients/s3/body.h"
#include "systems/clients/s3/etags.h"

#define PROBE "probe"
#define ATTEMPTS 3
#define TIMEOUT_NS (10 * NS_PER_S) /* For all attempts together */

bool s3_is_busy(const struct s3_response *response) {
  return response->status == 429 || (response->status >= 500 && response->status != 501);
}

bool s3_send_with_retries(struct s3_connection *connection, const struct s3_request *request) {
  const struct s3_response *response = &connection->response;
  connection->deadline_ns = time_monotonic_ns() + TIMEOUT_NS;
  for (int attempt = 1; !s3_send(connection, request); attempt++)
    if (attempt == ATTEMPTS || (!s3_is_busy(response) && strcmp(response->error, "connection-lost") != 0))
      return false;
  return true;
}

const json_t *s3_list_prefix(struct s3_connection *connection) {
  s3_send_with_retries(
      connection,
      &(struct s3_request){"GET", .query = {{"list-type", "2"}, {"prefix", connection->endpoint->prefix}}});
  return s3_result(&connection->response, "ListBucketResult");
}

static const char *fix_for(const struct s3_connection *connection) {
  static const struct {
    const char *error, *fix;
  } fixes[] = {
      {"NoSuchBucket", "create the bucket, or correct its name in the URL"},
      {"InvalidBucketName", "correct the name of the bucket in the URL"},
      {"InvalidAccessKeyId", "check the credentials in AWS_ACCESS_KEY_ID"},
      {"SignatureDoesNotMatch", "check the credentials in AWS_SECRET_ACCESS_KEY, and AWS_REGION"},
      {"ExpiredToken", "renew AWS_SESSION_TOKEN"},
      {"InvalidToken", "check AWS_SESSION_TOKEN"},
      {"InvalidTokenId", "check AWS_SESSION_TOKEN"},
      {"AuthorizationHeaderMalformed", "set AWS_REGION to the bucket's region"},
      {"RequestTimeTooSkewed", "correct this machine's clock"},
  };
  const struct s3_response *response = &connection->response;
  for (size_t i = 0; i < ARRAY_SIZE(fixes); i++)
    if (strcmp(response->error, fixes[i].error) == 0)
      return fixes[i].fix;
  if (response->transfer == CURLE_PEER_FAILED_VERIFICATION || response->transfer == CURLE_SSL_CACERT_BADFILE)
    return "check the host name, or set AWS_CA_BUNDLE to a file with the server's CA";
  if (response->status == 0)
    return "check the URL's scheme, host and port, and that the server runs";
  if (response->status / 100 == 3)
    return "Assay follows no redirect, so use the endpoint and AWS_REGION of the bucket's region";
  if (response->status == 401 || response->status == 403)
    return connection->endpoint->key_id
               ? "check that the credentials may list, put, get and delete objects there"
               : "set the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; profiles are not read";
  return s3_is_busy(response) ? "see the server's log"
                              : "check that the URL is that of a bucket in an S3 API";
}

int s3_explain(const struct s3_connection *connection, const char *what, struct error *error) {
  const struct s3_response *response = &connection->response;
  const struct s3_endpoint *endpoint = connection->endpoint;
  char cause[160];
  if (response->status != 0)
    snprintf(cause, sizeof cause, "%s (HTTP %ld)", response->error, response->status);
  else
    snprintf(cause, sizeof cause, "%s",
             response->was_sent ? response->error : curl_easy_strerror(response->transfer));
  return error_set(error, response->status == 0 || s3_is_busy(response) ? ERR_UNAVAILABLE : ERR_BAD_INPUT,
                   "cannot %s in %s%s: %s; %s", what, endpoint->host, endpoint->bucket, cause,
                   fix_for(connection));
}

int s3_check_fresh(struct s3_connection *connection, struct error *error) {
  const json_t *page = s3_list_prefix(connection);
  if (!page)
    return s3_explain(connection, "list objects", error);
  if (s3_listed_key(connection->endpoint, xml_child(page, "Contents", 0)))
    return error_set(error, ERR_BAD_INPUT, "%s is not empty; start another run",
                     connection->endpoint->prefix);
  /* Some servers list a missing bucket as empty, and create it at the first write. */
  s3_send_with_retries(connection, &(struct s3_request){.method = "HEAD"});
  if (connection->response.status != 404)
    return 0;
  snprintf(connection->response.error, sizeof connection->response.error, "NoSuchBucket");
  return s3_explain(connection, "list objects", error);
}

/* Wrong results are left to the load, which records them. */
static void try_feature(struct s3_connection *connection, const char *feature,
                        const struct s3_request *request) {
  const struct s3_response *response = &connection->response;
  s3_send_with_retries(connection, request);
  if (response->status == 400 || response->status == 403 || response->status == 405 ||
      response->status == 501)
    fprintf(stderr, "assay-s3: warning: the server refuses %s (%s), so a run cannot test that\n", feature,
            response->error);
}

static void try_multipart(struct s3_connection *connection) {
  try_feature(connection, "multipart uploads", &(struct s3_request){"POST", PROBE, {{"uploads", ""}}});
  char *id = xstrdup(xml_text(s3_result(&connection->response, "InitiateMultipartUploadResult"), "UploadId"));
  if (id[0] != '\0')
    s3_send_with_retries(connection, &(struct s3_request){"DELETE", PROBE, {{"uploadId", id}}});
  free(id);
}

static bool is_permitted(struct s3_connection *connection, const char *method) {
  return s3_send_with_retries(connection, &(struct s3_request){method, PROBE}) ||
         strcmp(connection->response.error, "NoSuchKey") == 0;
}

/* A run could pass although every transfer of a large body fails. */
static int check_large_body(struct s3_connection *connection, struct error *error) {
  static char zeros[S3_LARGE_SIZE];
  if (s3_send_with_retries(connection,
                           &(struct s3_request){"PUT", PROBE, .body = text_make(zeros, sizeof zeros)}) &&
      is_permitted(connection, "GET"))
    return 0;
  return error_set(
      error, ERR_UNAVAILABLE,
      "cannot put and get an object of %d KiB in %s%s: %s; S3_BODIES=small tests only small objects",
      S3_LARGE_SIZE >> 10, connection->endpoint->host, connection->endpoint->bucket,
      connection->response.error);
}

int s3_check_access(struct s3_connection *connection, bool has_mixed_bodies, struct error *error) {
  struct s3_request put = {"PUT", PROBE, .body = TEXT(PROBE)};
  if (!is_permitted(connection, "DELETE")) /* Write nothing that could not be removed. */
    return s3_explain(connection, "delete an object", error);
  if (!s3_send_with_retries(connection, &put))
    return s3_explain(connection, "put an object", error);
  const struct etag etag = etag_parse(s3_header(&connection->response, "etag"));
  if (!is_permitted(connection, "GET"))
    return s3_explain(connection, "get an object", error);
  put.headers[0] = (struct s3_pair){"if-match", etag.text};
  if (etag.text[0] != '\0')
    try_feature(connection, "If-Match", &put);
  else
    fprintf(stderr,
            "assay-s3: warning: the server returned no strong ETag, so a run may not test If-Match\n");
  put.headers[0] = (struct s3_pair){"if-none-match", "*"};
  try_feature(connection, "If-None-Match", &put);
  if (!has_mixed_bodies)
    return 0;
  try_multipart(connection);
  return check_large_body(connection, error);
}

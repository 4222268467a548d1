#include "systems/clients/s3/bucket/access.h"

#include <stdlib.h>

#include "systems/clients/s3/body.h"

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
  if (response->proxy_status >= 300 || response->transfer == CURLE_COULDNT_RESOLVE_PROXY)
    return "check the proxy and its credentials in https_proxy, or add the host to no_proxy";
  if (response->status == 0)
    return "check the URL's scheme, host and port, and that the server runs";
  if (response->status / 100 == 3)
    return "Assay follows no redirect, so use the endpoint of the bucket's region";
  if (response->status == 401 || response->status == 403)
    return connection->endpoint->key_id
               ? "check the permissions in docs/how-to/s3.md, and whether the bucket's policy needs S3_HEADERS"
               : "set the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; profiles are not read";
  if (response->status == 501)
    return "the server lacks this part of the S3 API";
  return s3_is_busy(response) ? "see the server's log"
                              : "check that the URL is that of a bucket in an S3 API";
}

int s3_explain(const struct s3_connection *connection, const char *what, struct error *error) {
  const struct s3_response *response = &connection->response;
  const struct s3_endpoint *endpoint = connection->endpoint;
  char cause[200];
  if (response->status != 0 && connection->region[0] != '\0')
    snprintf(cause, sizeof cause, "%s (HTTP %ld, region %s)", response->error, response->status,
             connection->region);
  else if (response->status != 0)
    snprintf(cause, sizeof cause, "%s (HTTP %ld)", response->error, response->status);
  else
    snprintf(cause, sizeof cause, "%s",
             response->was_sent ? response->error : curl_easy_strerror(response->transfer));
  return error_set(error, response->status == 0 || s3_is_busy(response) ? ERR_UNAVAILABLE : ERR_BAD_INPUT,
                   "cannot %s in %s%s: %s; %s", what, endpoint->host, endpoint->bucket, cause,
                   fix_for(connection));
}

int s3_check_fresh(struct s3_connection *connection, struct error *error) {
  s3_send_with_retries(
      connection,
      &(struct s3_request){"GET", .query = {{"list-type", "2"}, {"prefix", connection->endpoint->prefix}}});
  const json_t *page = s3_result(&connection->response, "ListBucketResult");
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

int s3_check_retention(struct s3_connection *connection, struct error *error) {
  s3_send_with_retries(connection, &(struct s3_request){"GET", .query = {{"object-lock", ""}}});
  const json_t *rule = xml_child(s3_result(&connection->response, "ObjectLockConfiguration"), "Rule", 0);
  if (*xml_text(xml_child(rule, "DefaultRetention", 0), "Mode") == '\0')
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "%s%s has Object Lock with a default retention, so the test data could not be deleted; nothing was written; use a bucket without a default retention",
      connection->endpoint->host, connection->endpoint->bucket);
}

static bool is_permitted(struct s3_connection *connection, const struct s3_request *request) {
  return s3_send_with_retries(connection, request) || strcmp(connection->response.error, "NoSuchKey") == 0 ||
         strcmp(connection->response.error, "NoSuchVersion") == 0;
}

/* Deletes a version, or else the object and the delete marker that this leaves. */
static int delete_for_good(struct s3_connection *connection, const char *key, const char *version,
                           struct error *error) {
  const struct s3_response *response = &connection->response;
  if (is_permitted(connection, &(struct s3_request){"DELETE", key, {{"versionId", version}}}))
    return !version && s3_version_id(response)
               ? delete_for_good(connection, key, s3_version_id(response), error)
               : 0;
  if (!version || response->status == 0 || s3_is_busy(response) || s3_has_expired(response))
    return s3_explain(connection, "delete an object", error);
  return error_set(
      error, ERR_BAD_INPUT,
      "cannot delete a version in %s%s: %s (HTTP %ld), so the test data would remain; use a bucket without Object Lock retention, and allow s3:DeleteObjectVersion",
      connection->endpoint->host, connection->endpoint->bucket, response->error, response->status);
}

static int try_object(struct s3_connection *connection, const char *key, size_t size, bool *has_version,
                      struct error *error) {
  static char zeros[S3_LARGE_SIZE];
  assert(size <= sizeof zeros);
  if (!s3_send_with_retries(connection, &(struct s3_request){"PUT", key, .body = text_make(zeros, size)}))
    return s3_explain(connection, "put an object", error);
  *has_version = s3_version_id(&connection->response) != NULL;
  char *version = *has_version ? xstrdup(s3_version_id(&connection->response)) : NULL;
  const int status = is_permitted(connection, &(struct s3_request){"GET", key})
                         ? delete_for_good(connection, key, version, error)
                         : s3_explain(connection, "get an object", error);
  free(version);
  return status;
}

/* Each step has its own key, because some stores allow one write per second and key. */
int s3_check_access(struct s3_connection *connection, bool has_mixed_bodies, bool *may_have_versions,
                    struct error *error) {
  /* Write nothing that could not be removed. */
  const int status = delete_for_good(connection, "probe", NULL, error)
                         ?: try_object(connection, "probe-small", 1, may_have_versions, error);
  /* A run could pass although every transfer of a large body fails. */
  if (status != 0 || !has_mixed_bodies ||
      try_object(connection, "probe-large", S3_LARGE_SIZE, may_have_versions, error) == 0)
    return status;
  if (s3_has_expired(&connection->response))
    return error->code;
  return error_set(
      error, ERR_UNAVAILABLE,
      "cannot put and get an object of %d KiB in %s%s: %s; S3_BODIES=small tests only small objects",
      S3_LARGE_SIZE >> 10, connection->endpoint->host, connection->endpoint->bucket,
      connection->response.error);
}

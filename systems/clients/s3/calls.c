#include "systems/clients/s3/calls.h"

#include <inttypes.h>
#include <stdlib.h>

#include "systems/clients/s3/body.h"
#include "systems/clients/s3/etags.h"

#define VALUE_HEADER "x-amz-meta-assay"
#define UNMATCHED_ETAG "\"00000000000000000000000000000000\""
#define PAGES_MAX 32

/* ---- Outcomes ---- */

/* Takes ownership of `value`, which may be NULL. */
static json_t *ok(json_t *value) {
  return json_pack("{s:s, s:o*}", "type", "ok", "value", value);
}

static json_t *fail(const char *error) {
  return json_pack("{s:s, s:s}", "type", "fail", "error", error);
}

static bool has_error(const struct s3_response *response, const char *error) {
  return strcmp(response->error, error) == 0;
}

/* Most errors, even some below 500, can follow a write that reached some replicas. */
static bool had_no_effect(const struct s3_response *response) {
  const long status = response->status;
  return !response->was_sent || status == 301 || status == 307 || status == 401 || status == 403 ||
         status == 405 || status == 409 || status == 413 || status == 501;
}

static json_t *outcome_of_write(const struct s3_response *response, struct s3_pair condition) {
  if (has_error(response, ""))
    return ok(NULL);
  if (condition.value && (response->status == 412 || has_error(response, "PreconditionFailed") ||
                          (strcmp(condition.name, "if-match") == 0 && has_error(response, "NoSuchKey"))))
    return fail("mismatch");
  return had_no_effect(response) ? fail(response->error)
                                 : json_pack("{s:s, s:s}", "type", "info", "error", response->error);
}

/* ---- Reads. A string as the result is a violation, because workloads write only integers. ---- */

static json_t *get(struct s3_client *client, const char *key) {
  const struct s3_response *response = &client->connection.response;
  int64_t value;
  if (!s3_send(&client->connection, &(struct s3_request){"GET", key}))
    return has_error(response, "NoSuchKey") ? ok(json_null()) : fail(response->error);
  if (body_value(text_of_bytes(&response->body), client->has_mixed_bodies, &value)) {
    etags_learn(key, value, s3_header(response, "etag"));
    return ok(json_integer(value));
  }
  /* Without either header, a broken connection looks like the end of the body. */
  if (!*s3_header(response, "content-length") && !*s3_header(response, "transfer-encoding"))
    return fail("connection-lost");
  return ok(json_sprintf("corrupt body of %zu bytes", response->body.size));
}

static json_t *head(struct s3_client *client, const char *key) {
  const struct s3_response *response = &client->connection.response;
  const bool found = s3_send(&client->connection, &(struct s3_request){"HEAD", key});
  if (has_error(response, "NoSuchKey") || (has_error(response, "http-404") && !response->is_foreign))
    return ok(json_null());
  if (!found)
    return fail(response->error);
  const char *digits = s3_header(response, VALUE_HEADER);
  return ok(digits[0] != '\0' ? json_integer(strtoll(digits, NULL, 10)) : json_true());
}

static json_t *listed_value(const char *key, const json_t *entry) {
  int64_t value;
  return etags_find_value(key, xml_text(entry, "ETag"), &value) ? json_integer(value) : json_true();
}

/* Appends what each entry for the key shows. Returns NULL after the last page, or else an error. */
static const char *read_pages(struct s3_client *client, const char *start, const char *key, json_t *values) {
  static const char *const page_sizes[] = {NULL, "2", NULL, "1", NULL};
  const unsigned turn = client->listings++;
  const char *token = NULL;
  for (int pages = 0; pages < PAGES_MAX; pages++) {
    const json_t *page = s3_list(&client->connection, start, turn % 2 ? "/" : NULL,
                                 page_sizes[turn % ARRAY_SIZE(page_sizes)], token),
                 *entry;
    if (!page)
      return client->connection.response.error;
    for (size_t i = 0; (entry = xml_child(page, "Contents", i)); i++)
      if (strcmp(s3_listed_key(client->connection.endpoint, entry) ?: "", key) == 0)
        json_array_append_new(values, listed_value(key, entry));
    token = xml_text(page, "NextContinuationToken");
    if (strcmp(xml_text(page, "IsTruncated"), "false") == 0)
      return NULL;
    if (token[0] == '\0')
      return "malformed-response";
  }
  return "endless-listing";
}

/* Lists the key's working set, whose names differ only after the last dash. */
static json_t *list(struct s3_client *client, const char *key) {
  char *start = xstrdup(key), *dash = strrchr(start, '-');
  if (dash)
    dash[1] = '\0';
  json_t *values = json_array(), *result;
  const char *error = read_pages(client, start, key, values);
  if (error)
    result = fail(error);
  else if (json_array_size(values) > 1)
    result = ok(json_sprintf("listed %zu times", json_array_size(values)));
  else
    result = ok(json_incref(json_array_get(values, 0)) ?: json_null());
  json_decref(values);
  free(start);
  return result;
}

static json_t *exists(struct s3_client *client, const char *key) {
  json_t *result = list(client, key);
  const json_t *value = json_object_get(result, "value");
  if (value)
    json_object_set_new(result, "value", json_boolean(!json_is_null(value)));
  return result;
}

/* ---- Writes ---- */

struct upload {
  const char *key;
  int64_t value;
  struct text body;
  struct s3_pair metadata, condition;
};

static json_t *put_whole(struct s3_connection *connection, const struct upload *upload) {
  if (s3_send(connection,
              &(struct s3_request){"PUT", upload->key, .headers = {upload->metadata, upload->condition},
                                   .body = upload->body}))
    etags_learn(upload->key, upload->value, s3_header(&connection->response, "etag"));
  return outcome_of_write(&connection->response, upload->condition);
}

/* Appends the document that completes the upload to `parts`. */
static bool send_parts(struct s3_connection *connection, const struct upload *upload, const char *id,
                       struct bytes *parts) {
  bytes_append_format(parts, "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
  for (size_t at = 0; at < upload->body.size; at += S3_PART_SIZE) {
    const size_t left = upload->body.size - at;
    char number[24];
    snprintf(number, sizeof number, "%zu", at / S3_PART_SIZE + 1);
    if (!s3_send(connection,
                 &(struct s3_request){
                     "PUT",
                     upload->key,
                     {{"partNumber", number}, {"uploadId", id}},
                     .body = text_make(upload->body.data + at, left < S3_PART_SIZE ? left : S3_PART_SIZE)}))
      return false;
    bytes_append_format(parts, "<Part><PartNumber>%s</PartNumber><ETag>%s</ETag></Part>", number,
                        etag_parse(s3_header(&connection->response, "etag")).text);
  }
  bytes_append_format(parts, "</CompleteMultipartUpload>");
  return true;
}

static json_t *complete_upload(struct s3_connection *connection, const struct upload *upload, const char *id,
                               struct text parts) {
  s3_send(connection,
          &(struct s3_request){"POST", upload->key, {{"uploadId", id}}, {upload->condition}, parts});
  etags_learn(upload->key, upload->value,
              xml_text(s3_result(&connection->response, "CompleteMultipartUploadResult"), "ETag"));
  return outcome_of_write(&connection->response, upload->condition);
}

/* Only the completion changes the object, so every earlier error is a fail. */
static json_t *put_in_parts(struct s3_connection *connection, const struct upload *upload) {
  struct s3_response *response = &connection->response;
  s3_send(connection, &(struct s3_request){"POST", upload->key, {{"uploads", ""}}, {upload->metadata}});
  const char *given = xml_text(s3_result(response, "InitiateMultipartUploadResult"), "UploadId");
  if (given[0] == '\0')
    return fail(has_error(response, "") ? "malformed-response" : response->error);
  char *id = xstrdup(given);
  struct bytes parts = {0};
  json_t *result = send_parts(connection, upload, id, &parts)
                       ? complete_upload(connection, upload, id, text_of_bytes(&parts))
                       : fail(response->error);
  if (strcmp(json_string_value(json_object_get(result, "type")), "fail") == 0)
    s3_send(connection, &(struct s3_request){"DELETE", upload->key, {{"uploadId", id}}});
  bytes_free(&parts);
  free(id);
  return result;
}

static json_t *put(struct s3_client *client, const char *key, int64_t value, struct s3_pair condition) {
  char digits[24];
  snprintf(digits, sizeof digits, "%" PRId64, value);
  struct bytes body = body_make(value, client->has_mixed_bodies);
  const struct upload upload = {key, value, text_of_bytes(&body), {VALUE_HEADER, digits}, condition};
  json_t *result = body_shape(value, client->has_mixed_bodies).is_multipart
                       ? put_in_parts(&client->connection, &upload)
                       : put_whole(&client->connection, &upload);
  bytes_free(&body);
  return result;
}

/* Reads the object to learn the ETag of a value that another process wrote. If it finds another value, that
 * justifies a mismatch, so any wrong ETag will do. */
static struct etag fetch_etag(struct s3_client *client, const char *key, const json_t *expected) {
  json_t *result = get(client, key);
  const json_t *found = json_object_get(result, "value");
  const char *etag =
      json_equal(found, expected) ? s3_header(&client->connection.response, "etag") : UNMATCHED_ETAG;
  const bool was_read = json_is_integer(found) || json_is_null(found);
  json_decref(result);
  return etag_parse(was_read ? etag : "");
}

static json_t *cas(struct s3_client *client, const char *key, const json_t *expected, int64_t value) {
  const struct s3_response *response = &client->connection.response;
  if (json_is_null(expected))
    return put(client, key, value, (struct s3_pair){"if-none-match", "*"});
  struct etag etag = etags_of_value(key, json_integer_value(expected));
  if (etag.text[0] == '\0')
    etag = fetch_etag(client, key, expected);
  if (etag.text[0] == '\0')
    return fail(has_error(response, "") ? "no-etag" : response->error);
  return put(client, key, value, (struct s3_pair){"if-match", etag.text});
}

static json_t *delete_key(struct s3_client *client, const char *key) {
  const struct s3_response *response = &client->connection.response;
  s3_send(&client->connection, &(struct s3_request){"DELETE", key});
  return has_error(response, "NoSuchKey") ? ok(NULL) : outcome_of_write(response, (struct s3_pair){0});
}

/* ---- Requests ---- */

json_t *s3_call(struct s3_client *client, const json_t *request) {
  static const struct {
    const char *name;
    json_t *(*execute)(struct s3_client *client, const char *key);
  } without_value[] = {{"get", get},   {"read", get},      {"head", head},
                       {"list", list}, {"exists", exists}, {"delete", delete_key}};
  const char *function = json_string_value(json_object_get(request, "f")) ?: "",
             *key = json_string_value(json_object_get(request, "key")) ?: "";
  const json_t *value = json_object_get(request, "value"), *expected = json_array_get(value, 0),
               *new = json_array_get(value, 1);
  if (key[0] == '\0' || key[0] == '.' || strchr(key, '/') || strstr(key, ".."))
    return fail("bad-key");
  for (size_t i = 0; i < ARRAY_SIZE(without_value); i++)
    if (strcmp(function, without_value[i].name) == 0)
      return without_value[i].execute(client, key);
  if (strcmp(function, "put") == 0 || strcmp(function, "write") == 0)
    return json_is_integer(value) ? put(client, key, json_integer_value(value), (struct s3_pair){0})
                                  : fail("bad-value");
  if (strcmp(function, "cas") == 0)
    return (json_is_null(expected) || json_is_integer(expected)) && json_is_integer(new)
               ? cas(client, key, expected, json_integer_value(new))
               : fail("bad-value");
  return json_pack("{s:s}", "type", "unsupported");
}

#include "systems/clients/s3/calls.h"

#include <inttypes.h>
#include <stdlib.h>

#include "systems/clients/s3/body.h"
#include "systems/clients/s3/etags.h"
#include "systems/clients/s3/retries.h"
#include "systems/clients/s3/signature.h"

#define VALUE_HEADER "x-amz-meta-assay"
#define BYTES_SHOWN 32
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
  return !response->was_sent || s3_has_expired(response) || status == 301 || status == 307 || status == 401 ||
         status == 403 || status == 405 || status == 409 || status == 413 || status == 501;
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

/* The object is removed after the run, so this is all the evidence that remains. */
static json_t *describe_corrupt_body(const struct s3_response *response) {
  static const struct s3_pair headers[] = {{"x-amz-request-id", "request id"}, {"etag", "ETag"}};
  struct bytes text = {0};
  bytes_append_format(&text, "corrupt body of %zu bytes", response->body.size);
  for (size_t i = 0; i < ARRAY_SIZE(headers); i++) {
    const char *given = s3_header(response, headers[i].name);
    char value[80];
    given += given[0] == '"';
    snprintf(value, sizeof value, "%.*s", (int)strcspn(given, "\""), given);
    bytes_append_format(&text, ", %s ", headers[i].value);
    s3_append_encoded(&text, value[0] != '\0' ? value : "none", "/+=:");
  }
  for (size_t i = 0; i < response->body.size && i < BYTES_SHOWN; i++) {
    const uint8_t byte = response->body.data[i];
    bytes_append_format(&text, "%s", i == 0 ? ", begins " : "");
    bytes_append_format(&text, byte >= ' ' && byte <= '~' && !strchr("%\"\\", byte) ? "%c" : "%%%02X", byte);
  }
  json_t *description = json_string((const char *)text.data);
  bytes_free(&text);
  return description;
}

json_t *s3_get(struct s3_client *client, const char *key) {
  const struct s3_response *response = &client->connection.response;
  int64_t value;
  if (!client->send(&client->connection, &(struct s3_request){"GET", key}))
    return has_error(response, "NoSuchKey") ? ok(json_null()) : fail(response->error);
  if (body_value(text_of_bytes(&response->body), client->has_mixed_bodies, &value)) {
    const char *digits = s3_header(response, VALUE_HEADER);
    if (digits[0] != '\0' && strtoll(digits, NULL, 10) != value)
      return ok(
          json_sprintf("body of %" PRId64 " with the metadata of %lld", value, strtoll(digits, NULL, 10)));
    etags_learn(key, value, s3_header(response, "etag"));
    return ok(json_integer(value));
  }
  /* Without either header, a broken connection looks like the end of the body. */
  if (!*s3_header(response, "content-length") && !*s3_header(response, "transfer-encoding"))
    return fail("connection-lost");
  return ok(describe_corrupt_body(response));
}

json_t *s3_head(struct s3_client *client, const char *key) {
  const struct s3_response *response = &client->connection.response;
  const bool found = client->send(&client->connection, &(struct s3_request){"HEAD", key});
  if (has_error(response, "NoSuchKey") || (has_error(response, "http-404") && !response->is_foreign))
    return ok(json_null());
  if (!found)
    return fail(response->error);
  const char *digits = s3_header(response, VALUE_HEADER);
  if (digits[0] == '\0')
    return ok(json_true());
  const int64_t value = strtoll(digits, NULL, 10);
  const char *size = s3_header(response, "content-length");
  if (size[0] != '\0' && strtoull(size, NULL, 10) != body_shape(value, client->has_mixed_bodies).size)
    return ok(
        json_sprintf("metadata of %" PRId64 " with the wrong size %llu", value, strtoull(size, NULL, 10)));
  etags_learn_for_conditions(key, value, s3_header(response, "etag"));
  return ok(json_integer(value));
}

static json_t *listed_value(const char *key, const json_t *entry) {
  int64_t value;
  return etags_find_value(key, xml_text(entry, "ETag"), &value) ? json_integer(value) : json_true();
}

/* The keys of a set differ only in the number after their last dash. */
static bool is_unknown_key(const char *key, const char *listed) {
  const char *dash = strrchr(key, '-');
  const size_t size = dash ? (size_t)(dash + 1 - key) : 0;
  return dash && strncmp(key, listed, size) == 0 &&
         listed[size + strspn(listed + size, "0123456789")] != '\0';
}

/* Appends what each entry for the key shows. Returns NULL after the last page, or else an error. */
static const char *read_pages(struct s3_client *client, struct s3_request request, const char *key,
                              json_t *values, int *pages) {
  struct s3_response *response = &client->connection.response;
  char previous[64] = "";
  for (*pages = 1; *pages <= PAGES_MAX; ++*pages) {
    client->send(&client->connection, &request);
    const json_t *page = s3_result(response, "ListBucketResult"), *entry;
    if (!page)
      return response->error;
    for (size_t i = 0; (entry = xml_child(page, "Contents", i)); i++) {
      const char *listed = s3_listed_key(client->connection.endpoint, entry) ?: "";
      if (listed[0] != '\0') {
        client->saw_disorder |= strcmp(listed, previous) < 0;
        snprintf(previous, sizeof previous, "%s", listed);
      }
      if (strcmp(listed, key) == 0) {
        json_array_append_new(values, listed_value(key, entry));
      } else if (is_unknown_key(key, listed)) {
        json_array_clear(values);
        json_array_append_new(values, json_sprintf("listed beside the unknown key %s", listed));
        return NULL;
      }
    }
    request.query[0].value = xml_text(page, "NextContinuationToken");
    if (strcmp(xml_text(page, "IsTruncated"), "false") == 0 || json_array_size(values) > 1)
      return NULL;
    if (request.query[0].value[0] == '\0')
      return "malformed-response";
  }
  return "endless-listing";
}

json_t *s3_list(struct s3_client *client, const char *key, const char *delimiter, const char *page_size) {
  const char *dash = strrchr(key, '-');
  struct bytes prefix = {0};
  bytes_append_format(&prefix, "%s%.*s", client->connection.endpoint->prefix,
                      dash ? (int)(dash + 1 - key) : -1, key);
  const struct s3_request request = {"GET", .query = {{"continuation-token", NULL},
                                                      {"delimiter", delimiter},
                                                      {"list-type", "2"},
                                                      {"max-keys", page_size},
                                                      {"prefix", (const char *)prefix.data}}};
  json_t *values = json_array(), *result;
  int pages;
  const char *error = read_pages(client, request, key, values, &pages);
  if (error)
    result = fail(error);
  else if (json_array_size(values) > 1)
    result = ok(json_sprintf("listed %zu times", json_array_size(values)));
  else
    result = ok(json_incref(json_array_get(values, 0)) ?: json_null());
  if (!error && pages > 1)
    json_object_set_new(result, "paged", json_true());
  json_decref(values);
  bytes_free(&prefix);
  return result;
}

static json_t *list(struct s3_client *client, const char *key) {
  static const char *const page_sizes[] = {NULL, "2", NULL, "1", NULL};
  const unsigned turn = client->listings++;
  return s3_list(client, key, turn % 2 ? "/" : NULL, page_sizes[turn % ARRAY_SIZE(page_sizes)]);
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

static json_t *put_whole(struct s3_client *client, const struct upload *upload) {
  struct s3_connection *connection = &client->connection;
  if (client->send(connection,
                   &(struct s3_request){"PUT", upload->key, .headers = {upload->metadata, upload->condition},
                                        .body = upload->body}))
    etags_learn(upload->key, upload->value, s3_header(&connection->response, "etag"));
  return outcome_of_write(&connection->response, upload->condition);
}

/* Appends the document that completes the upload to `parts`. */
static bool send_parts(struct s3_client *client, const struct upload *upload, const char *id,
                       struct bytes *parts) {
  struct s3_connection *connection = &client->connection;
  bytes_append_format(parts, "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
  for (size_t at = 0; at < upload->body.size; at += S3_PART_SIZE) {
    const size_t left = upload->body.size - at;
    char number[24];
    snprintf(number, sizeof number, "%zu", at / S3_PART_SIZE + 1);
    if (!client->send(connection,
                      &(struct s3_request){"PUT",
                                           upload->key,
                                           {{"partNumber", number}, {"uploadId", id}},
                                           .body = text_make(upload->body.data + at,
                                                             left < S3_PART_SIZE ? left : S3_PART_SIZE)}))
      return false;
    bytes_append_format(parts, "<Part><PartNumber>%s</PartNumber><ETag>%s</ETag></Part>", number,
                        etag_parse(s3_header(&connection->response, "etag")).text);
  }
  bytes_append_format(parts, "</CompleteMultipartUpload>");
  return true;
}

static json_t *complete_upload(struct s3_client *client, const struct upload *upload, const char *id,
                               struct text parts) {
  struct s3_connection *connection = &client->connection;
  client->send(connection,
               &(struct s3_request){"POST", upload->key, {{"uploadId", id}}, {upload->condition}, parts});
  etags_learn(upload->key, upload->value,
              xml_text(s3_result(&connection->response, "CompleteMultipartUploadResult"), "ETag"));
  return outcome_of_write(&connection->response, upload->condition);
}

/* Only the completion changes the object, so every earlier error is a fail. */
static json_t *put_in_parts(struct s3_client *client, const struct upload *upload) {
  struct s3_connection *connection = &client->connection;
  struct s3_response *response = &connection->response;
  client->send(connection, &(struct s3_request){"POST", upload->key, {{"uploads", ""}}, {upload->metadata}});
  const char *given = xml_text(s3_result(response, "InitiateMultipartUploadResult"), "UploadId");
  if (given[0] == '\0')
    return fail(has_error(response, "") ? "malformed-response" : response->error);
  char *id = xstrdup(given);
  struct bytes parts = {0};
  json_t *result = send_parts(client, upload, id, &parts)
                       ? complete_upload(client, upload, id, text_of_bytes(&parts))
                       : fail(response->error);
  if (!has_error(response, "")) {
    assert(!client->upload_id);
    client->upload_key = xstrdup(upload->key);
    client->upload_id = xstrdup(id);
  }
  bytes_free(&parts);
  free(id);
  return result;
}

bool s3_abort_upload(struct s3_client *client) {
  const struct s3_request request = {"DELETE", client->upload_key, {{"uploadId", client->upload_id}}};
  const bool is_gone = !client->upload_id || s3_send_with_retries(&client->connection, &request) ||
                       client->connection.response.status == 404;
  free(client->upload_key);
  free(client->upload_id);
  client->upload_key = client->upload_id = NULL;
  return is_gone;
}

json_t *s3_put(struct s3_client *client, const char *key, int64_t value, struct s3_pair condition) {
  char bare[S3_ETAG_SIZE];
  if (client->has_bare_etags && condition.value && condition.value[0] == '"') {
    snprintf(bare, sizeof bare, "%.*s", (int)strlen(condition.value) - 2, condition.value + 1);
    condition.value = bare;
  }
  char digits[24];
  snprintf(digits, sizeof digits, "%" PRId64, value);
  struct bytes body = body_make(value, client->has_mixed_bodies);
  const struct upload upload = {key, value, text_of_bytes(&body), {VALUE_HEADER, digits}, condition};
  json_t *result = body_shape(value, client->has_mixed_bodies).is_multipart ? put_in_parts(client, &upload)
                                                                            : put_whole(client, &upload);
  bytes_free(&body);
  return result;
}

/* Reads the object to learn the ETag of a value that another process wrote. If it finds another value, that
 * justifies a mismatch, so any wrong ETag will do. */
static struct etag fetch_etag(struct s3_client *client, const char *key, const json_t *expected) {
  json_t *result = s3_get(client, key);
  const json_t *found = json_object_get(result, "value");
  const char *etag =
      json_equal(found, expected) ? s3_header(&client->connection.response, "etag") : S3_UNMATCHED_ETAG;
  const bool was_read = json_is_integer(found) || json_is_null(found);
  json_decref(result);
  return etag_parse(was_read ? etag : "");
}

static json_t *cas(struct s3_client *client, const char *key, const json_t *expected, int64_t value) {
  const struct s3_response *response = &client->connection.response;
  if (json_is_null(expected))
    return s3_put(client, key, value, (struct s3_pair){"if-none-match", "*"});
  struct etag etag = etags_of_value(key, json_integer_value(expected));
  if (etag.text[0] == '\0')
    etag = fetch_etag(client, key, expected);
  if (etag.text[0] == '\0')
    return fail(has_error(response, "") ? "no-etag" : response->error);
  return s3_put(client, key, value, (struct s3_pair){"if-match", etag.text});
}

static json_t *delete_key(struct s3_client *client, const char *key) {
  const struct s3_response *response = &client->connection.response;
  client->send(&client->connection, &(struct s3_request){"DELETE", key});
  return has_error(response, "NoSuchKey") ? ok(NULL) : outcome_of_write(response, (struct s3_pair){0});
}

/* ---- Requests ---- */

json_t *s3_call(struct s3_client *client, const json_t *request) {
  static const struct {
    const char *name;
    json_t *(*execute)(struct s3_client *client, const char *key);
  } without_value[] = {{"get", s3_get}, {"read", s3_get},   {"head", s3_head},
                       {"list", list},  {"exists", exists}, {"delete", delete_key}};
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
    return json_is_integer(value) ? s3_put(client, key, json_integer_value(value), (struct s3_pair){0})
                                  : fail("bad-value");
  if (strcmp(function, "cas") == 0)
    return (json_is_null(expected) || json_is_integer(expected)) && json_is_integer(new)
               ? cas(client, key, expected, json_integer_value(new))
               : fail("bad-value");
  return json_pack("{s:s}", "type", "unsupported");
}

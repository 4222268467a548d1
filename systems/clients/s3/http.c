#include "systems/clients/s3/http.h"

#include <ctype.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "systems/clients/s3/headers.h"
#include "systems/clients/s3/signature.h"

#define BODY_SIZE_MAX (64 << 20)

/* ---- Responses ---- */

static size_t on_body(char *data, size_t one, size_t size, void *context) {
  struct s3_response *response = context;
  (void)one;
  bytes_append(&response->body, data, size);
  return response->body.size <= BODY_SIZE_MAX ? size : 0;
}

static size_t on_header(char *data, size_t one, size_t size, void *context) {
  struct s3_response *response = context;
  char *line = strndup(data, size), *colon = line ? strchr(line, ':') : NULL;
  (void)one;
  if (colon) {
    *colon = '\0';
    for (char *at = line; *at; at++)
      *at = (char)tolower((unsigned char)*at);
    const char *value = colon + 1 + strspn(colon + 1, " \t");
    json_object_set_new(response->headers, line, json_stringn(value, strcspn(value, "\r\n")));
  }
  free(line);
  return size;
}

const char *s3_header(const struct s3_response *response, const char *name) {
  return json_string_value(json_object_get(response->headers, name)) ?: "";
}

static bool is_foreign(const struct s3_response *response) {
  static atomic_bool store_sends_ids;
  if (*s3_header(response, "x-amz-request-id") == '\0')
    return store_sends_ids;
  store_sends_ids = true;
  return false;
}

static bool is_error_code(const char *text) {
  for (const char *at = text; *at; at++)
    if (!isalnum((unsigned char)*at))
      return false;
  return text[0] != '\0';
}

static void name_error(struct s3_response *response) {
  /* The completion of an upload can report an error under the status 200. A response to HEAD has no body. */
  const char *const codes[] = {xml_text(xml_child(response->document, "Error", 0), "Code"),
                               s3_header(response, "x-amz-error-code"),
                               s3_header(response, "x-minio-error-code")};
  const char *name = NULL;
  if (!response->was_sent)
    name = "no-connection";
  else if (response->status == 0)
    name = response->transfer == CURLE_OPERATION_TIMEDOUT ? "timeout" : "connection-lost";
  for (size_t i = 0; !name && i < ARRAY_SIZE(codes); i++)
    name = is_error_code(codes[i]) ? codes[i] : NULL;
  if (name)
    snprintf(response->error, sizeof response->error, "%s", name);
  else if (response->status != 200 && response->status != 201 && response->status != 204)
    snprintf(response->error, sizeof response->error, "http-%ld", response->status);
}

const json_t *s3_result(struct s3_response *response, const char *name) {
  if (response->error[0] != '\0')
    return NULL;
  char stem[64];
  snprintf(stem, sizeof stem, "%s", name);
  char *suffix = strstr(stem, "Result");
  if (suffix)
    *suffix = '\0';
  const json_t *result = xml_child(response->document, name, 0) ?: xml_child(response->document, stem, 0);
  if (!result)
    snprintf(response->error, sizeof response->error, "malformed-response");
  return result;
}

bool s3_has_expired(const struct s3_response *response) {
  return response->status >= 400 && (strcmp(response->error, "ExpiredToken") == 0 ||
                                     strcmp(response->error, "TokenRefreshRequired") == 0);
}

const char *s3_version_id(const struct s3_response *response) {
  const char *id = s3_header(response, "x-amz-version-id");
  return id[0] != '\0' && strcmp(id, "null") != 0 ? id : NULL;
}

static void free_response(struct s3_response *response) {
  json_decref(response->headers);
  json_decref(response->document);
  bytes_free(&response->body);
  *response = (struct s3_response){0};
}

/* ---- Requests ---- */

/* libcurl sends a request again if a reused connection closes without a response, and has no option against
 * that. A write could then take effect twice, or report a mismatch with its own first attempt. */
// NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the signature.
static int before_sending(void *context, char *remote, char *local, int remote_port, int local_port) {
  struct s3_response *response = context;
  (void)remote, (void)local, (void)remote_port, (void)local_port;
  if (response->was_sent)
    return CURL_PREREQFUNC_ABORT;
  response->was_sent = true;
  return CURL_PREREQFUNC_OK;
}

static void set_common_options(CURL *curl, const struct s3_endpoint *endpoint, struct s3_response *response) {
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "assay");
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  if (!endpoint->uses_tls) /* A proxy that sees the requests could repeat or cache them. */
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
  if (endpoint->ca_bundle)
    curl_easy_setopt(curl, CURLOPT_CAINFO, endpoint->ca_bundle);
  curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, before_sending);
  curl_easy_setopt(curl, CURLOPT_PREREQDATA, response);
  curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header);
  curl_easy_setopt(curl, CURLOPT_HEADERDATA, response);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, response);
}

static char *path_of(const struct s3_endpoint *endpoint, const char *key) {
  struct bytes path = {0};
  s3_append_encoded(&path, endpoint->bucket, "/");
  if (key || path.size == 0)
    bytes_append_format(&path, "/");
  if (key) {
    s3_append_encoded(&path, endpoint->prefix, "/");
    s3_append_encoded(&path, key, "/");
  }
  return (char *)path.data;
}

static char *query_of(const struct s3_pair *pairs) {
  struct bytes query = {0};
  for (size_t i = 0; i < S3_PARAMETERS_MAX; i++) {
    if (!pairs[i].value)
      continue;
    assert(i == 0 || strcmp(pairs[i - 1].name, pairs[i].name) < 0);
    bytes_append_format(&query, "%s%s=", query.size > 0 ? "&" : "", pairs[i].name);
    s3_append_encoded(&query, pairs[i].value, "");
  }
  bytes_append_u8(&query, 0);
  return (char *)query.data;
}

const char *s3_region(const struct s3_connection *connection) {
  return connection->region[0] != '\0' ? connection->region : connection->endpoint->region;
}

static bool has_body(const struct s3_request *request) {
  return strcmp(request->method, "PUT") == 0 || strcmp(request->method, "POST") == 0;
}

/* Returns the list of headers, which must outlive the transfer. */
static struct curl_slist *set_request(const struct s3_connection *connection,
                                      const struct s3_request *request) {
  const struct s3_endpoint *endpoint = connection->endpoint;
  CURL *curl = connection->curl;
  char *path = path_of(endpoint, request->key), *query = query_of(request->query);
  struct words headers = {0};
  words_add(&headers, "host:%s", endpoint->host);
  for (size_t i = 0; i < ARRAY_SIZE(request->headers); i++)
    if (request->headers[i].value)
      words_add(&headers, "%s:%s", request->headers[i].name, request->headers[i].value);
  for (size_t i = 0; i < endpoint->headers.count; i++)
    if (s3_header_applies(endpoint->headers.items[i], request))
      words_add(&headers, "%s", endpoint->headers.items[i]);
  if (has_body(request)) {
    words_add(&headers, "content-type:application/octet-stream");
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE, (long)request->body.size);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request->body.data ?: "");
  }
  if (endpoint->key_id)
    s3_sign(endpoint, s3_region(connection), request->method, path, query, request->body, &headers);
  struct curl_slist *list = curl_slist_append(NULL, "Expect:");
  for (size_t i = 0; i < headers.count; i++)
    list = curl_slist_append(list, headers.items[i]);
  struct bytes url = {0};
  bytes_append_format(&url, "%s://%s%s%s%s", endpoint->uses_tls ? "https" : "http", endpoint->host, path,
                      query[0] ? "?" : "", query);
  curl_easy_setopt(curl, CURLOPT_URL, (const char *)url.data);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, list);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request->method);
  if (strcmp(request->method, "HEAD") == 0)
    curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
  bytes_free(&url);
  words_free(&headers);
  free(path);
  free(query);
  return list;
}

bool s3_send(struct s3_connection *connection, const struct s3_request *request) {
  struct s3_response response = {.transfer = CURLE_OPERATION_TIMEDOUT, .headers = json_object()};
  CURL *curl = connection->curl = connection->curl ?: curl_easy_init();
  const long left_ms = (long)((connection->deadline_ns - time_monotonic_ns()) / NS_PER_MS);
  set_common_options(curl, connection->endpoint, &response);
  struct curl_slist *headers = set_request(connection, request);
  if (left_ms > 0) {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, left_ms);
    response.transfer = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_HTTP_CONNECTCODE, &response.proxy_status);
  }
  if (response.transfer == CURLE_OK) {
    assert(response.was_sent);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &response.status);
    response.is_foreign = is_foreign(&response);
    response.document = xml_parse(text_of_bytes(&response.body));
  }
  curl_easy_reset(curl);
  curl_slist_free_all(headers);
  name_error(&response);
  /* A server that has refused a body may close the connection, which would make the next outcome unknown. */
  if (response.error[0] != '\0' && has_body(request))
    s3_close(connection);
  free_response(&connection->response);
  connection->response = response;
  return response.error[0] == '\0';
}

void s3_close(struct s3_connection *connection) {
  curl_easy_cleanup(connection->curl);
  connection->curl = NULL;
  free_response(&connection->response);
}

const char *s3_listed_key(const struct s3_endpoint *endpoint, const json_t *entry) {
  const char *key = xml_text(entry, "Key");
  const size_t size = strlen(endpoint->prefix);
  /* Some servers resolve ".." in a key. */
  return strncmp(key, endpoint->prefix, size) == 0 && !strstr(key + size, "..") ? key + size : NULL;
}

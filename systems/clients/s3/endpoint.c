#include "systems/clients/s3/endpoint.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "systems/clients/s3/headers.h"

#define DIGITS "0123456789"
#define NAME_CHARACTERS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_."
#define URL_SIZE_MAX 280
#define RUN_DIGITS_MAX 20

static bool consists_of(const char *text, const char *characters) {
  return text[strspn(text, characters)] == '\0';
}

static int refuse_url(const char *cause, struct error *error) {
  return error_set(
      error, ERR_BAD_INPUT,
      "the URL %s; write it like http://127.0.0.1:9000/BUCKET or https://s3.REGION.amazonaws.com/BUCKET",
      cause);
}

/* `path` is "/BUCKET/FOLDER", "/BUCKET" or "/". */
static int take_path(const char *host, const char *path, const char *run, struct s3_endpoint *endpoint,
                     struct error *error) {
  assert(path[0] == '/');
  if (!consists_of(path, NAME_CHARACTERS "/:=") || strstr(path, "//"))
    return refuse_url("has an empty name in its path, or a character other than letters, digits and -_.:=",
                      error);
  const size_t size = 1 + strcspn(path + 1, "/");
  if (size == 1 && (!strchr(host, '.') || consists_of(host, DIGITS ".")))
    return refuse_url("names no bucket", error);
  const char *folder = path + size + (path[size] == '/');
  const bool needs_slash = folder[0] != '\0' && folder[strlen(folder) - 1] != '/';
  snprintf(endpoint->bucket, sizeof endpoint->bucket, "%.*s", size > 1 ? (int)size : 0, path);
  snprintf(endpoint->prefix, sizeof endpoint->prefix, "%s%sassay-%s/", folder, needs_slash ? "/" : "", run);
  return 0;
}

static int take_url(const char *url, const char *run, struct s3_endpoint *endpoint, struct error *error) {
  endpoint->uses_tls = strncasecmp(url, "https://", strlen("https://")) == 0;
  if (!endpoint->uses_tls && strncasecmp(url, "http://", strlen("http://")) != 0)
    return refuse_url("must begin with http:// or https://", error);
  if (strpbrk(url, "@?#"))
    return refuse_url("must not contain credentials or a query", error);
  if (strstr(url, "/.."))
    return refuse_url("must not contain \"/..\"", error);
  if (strlen(url) > URL_SIZE_MAX)
    return refuse_url("is too long", error);
  CURLU *parsed = curl_url();
  char *host = NULL, *port = NULL, *path = NULL;
  int status;
  if (strstr(url, ":///") || curl_url_set(parsed, CURLUPART_URL, url, 0) != CURLUE_OK ||
      curl_url_get(parsed, CURLUPART_HOST, &host, 0) != CURLUE_OK ||
      curl_url_get(parsed, CURLUPART_PATH, &path, 0) != CURLUE_OK) {
    status = refuse_url("has a space, or a malformed host or port", error);
  } else {
    curl_url_get(parsed, CURLUPART_PORT, &port, CURLU_NO_DEFAULT_PORT);
    snprintf(endpoint->host, sizeof endpoint->host, "%s%s%s", host, port ? ":" : "", port ?: "");
    status = take_path(host, path, run, endpoint, error);
  }
  curl_free(host);
  curl_free(port);
  curl_free(path);
  curl_url_cleanup(parsed);
  return status;
}

static int take_variables(struct s3_endpoint *endpoint, struct error *error) {
  const struct {
    const char *name, **target;
  } variables[] = {{"AWS_ACCESS_KEY_ID", &endpoint->key_id}, {"AWS_SECRET_ACCESS_KEY", &endpoint->secret},
                   {"AWS_SESSION_TOKEN", &endpoint->token},  {"AWS_DEFAULT_REGION", &endpoint->region},
                   {"AWS_REGION", &endpoint->region},        {S3_REGION_VARIABLE, &endpoint->region},
                   {"AWS_CA_BUNDLE", &endpoint->ca_bundle}};
  for (size_t i = 0; i < ARRAY_SIZE(variables); i++) {
    const char *value = getenv(variables[i].name);
    if (!value || value[0] == '\0')
      continue;
    if (!is_printable(value, strlen(value)))
      return error_set(error, ERR_BAD_INPUT,
                       "%s contains a control character, such as a line ending; remove it",
                       variables[i].name);
    *variables[i].target = value;
  }
  if (endpoint->uses_tls && endpoint->ca_bundle && access(endpoint->ca_bundle, R_OK) != 0)
    return error_set_errno(error, ERR_BAD_INPUT, "cannot read %s, which AWS_CA_BUNDLE names",
                           shortened(endpoint->ca_bundle, 300));
  if (!endpoint->key_id != !endpoint->secret)
    return error_set(error, ERR_BAD_INPUT,
                     "only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both");
  return s3_headers_parse(getenv("S3_HEADERS") ?: "", &endpoint->headers, error);
}

int s3_endpoint_make(const char *url, const char *run, struct s3_endpoint *endpoint, struct error *error) {
  *endpoint = (struct s3_endpoint){.region = "us-east-1"};
  if (run[0] == '\0' || strlen(run) > RUN_DIGITS_MAX || !consists_of(run, DIGITS))
    return error_set(error, ERR_BAD_INPUT, "NUMBER must be the digits of a prefix, such as 17 for assay-17/");
  return take_url(url, run, endpoint, error) ?: take_variables(endpoint, error);
}

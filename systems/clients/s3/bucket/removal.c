#include "systems/clients/s3/bucket/removal.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "systems/clients/s3/bucket/access.h"

#define THREADS 8
#define PAUSE_US (250 * 1000)
#define GIVE_UP_NS (8 * NS_PER_S)
#define REFUSED_NS NS_PER_S /* Replaces GIVE_UP_NS if the server refuses */
#define MARKER "probe-marker"
#define PAGES_MAX 100

/* A kind of thing that a bucket can list. */
struct leftover {
  const char *noun, *root, *entries[2];
  const char *id_element, *id_parameter;
  /* The query of the listing. A value that begins with "Next" names an element of the previous page. */
  struct s3_pair query[S3_PARAMETERS_MAX];
};

#define UPLOADS(prefix)                                                                                      \
  {                                                                                                          \
    "uploads", "ListMultipartUploadsResult", {"Upload"}, "UploadId", "uploadId", {                           \
      {"key-marker", "NextKeyMarker"}, {"prefix", prefix}, {"upload-id-marker", "NextUploadIdMarker"}, {     \
        "uploads", ""                                                                                        \
      }                                                                                                      \
    }                                                                                                        \
  }

static const char own_prefix[] = "PREFIX"; /* A placeholder for that of the run */
static const struct leftover uploads = UPLOADS(own_prefix);
static const struct leftover uploads_in_bucket = UPLOADS(NULL);
static const struct leftover objects = {
    "objects",
    "ListBucketResult",
    {"Contents"},
    .query = {{"continuation-token", "NextContinuationToken"}, {"list-type", "2"}, {"prefix", own_prefix}}};
static const struct leftover versions = {"versions",
                                         "ListVersionsResult",
                                         {"Version", "DeleteMarker"},
                                         "VersionId",
                                         "versionId",
                                         {{"key-marker", "NextKeyMarker"},
                                          {"prefix", own_prefix},
                                          {"version-id-marker", "NextVersionIdMarker"},
                                          {"versions", ""}}};

struct batch {
  const struct s3_connection *parent;
  const struct leftover *kind;
  json_t *entries;
  atomic_size_t next;
  atomic_bool has_failed;
  struct error *error; /* Written by the thread that sets `has_failed` */
};

static int explain(const struct s3_connection *connection, const char *verb, const struct leftover *kind,
                   struct error *error) {
  char what[32];
  snprintf(what, sizeof what, "%s %s", verb, kind->noun);
  return s3_explain(connection, what, error);
}

static void *delete_entries(void *context) {
  struct batch *batch = context;
  const struct leftover *kind = batch->kind;
  struct s3_connection connection = {.endpoint = batch->parent->endpoint};
  memcpy(connection.region, batch->parent->region, sizeof connection.region);
  for (const json_t *entry; (entry = json_array_get(batch->entries, batch->next++));) {
    const struct s3_request request = {
        "DELETE",
        s3_listed_key(connection.endpoint, entry),
        {{kind->id_parameter, kind->id_element ? xml_text(entry, kind->id_element) : NULL}}};
    assert(request.key); /* Without a key, the request would delete the bucket. */
    if (s3_send_with_retries(&connection, &request) || connection.response.status == 404)
      continue;
    if (!atomic_exchange(&batch->has_failed, true))
      explain(&connection, "delete", kind, batch->error);
    break;
  }
  s3_close(&connection);
  return NULL;
}

static void delete_in_parallel(struct batch *batch) {
  pthread_t threads[THREADS - 1];
  size_t count = 0;
  while (count < ARRAY_SIZE(threads) && pthread_create(&threads[count], NULL, delete_entries, batch) == 0)
    count++;
  delete_entries(batch);
  while (count > 0)
    pthread_join(threads[--count], NULL);
}

/* `previous` is the page in the last response, or NULL for the first. */
static const json_t *list_page(struct s3_connection *connection, const struct leftover *kind,
                               const json_t *previous) {
  struct s3_request request = {.method = "GET"};
  for (size_t i = 0; kind->query[i].name; i++) {
    const char *value = kind->query[i].value;
    if (value == own_prefix)
      value = connection->endpoint->prefix;
    else if (value && text_begins(text_of(value), text_of("Next")))
      value = *xml_text(previous, value) ? xml_text(previous, value) : NULL;
    request.query[i] = (struct s3_pair){kind->query[i].name, value};
  }
  s3_send_with_retries(connection, &request);
  return s3_result(&connection->response, kind->root);
}

/* Returns the entries below the prefix on the first page that has any, or NULL after an error. */
static json_t *list_leftovers(struct s3_connection *connection, const struct leftover *kind) {
  json_t *entries = json_array(), *entry;
  const json_t *page = NULL;
  for (int pages = 0; pages < PAGES_MAX && (page = list_page(connection, kind, page)); pages++) {
    for (size_t name = 0; name < ARRAY_SIZE(kind->entries) && kind->entries[name]; name++)
      for (size_t i = 0; (entry = json_array_get(json_object_get(page, kind->entries[name]), i)); i++)
        if (s3_listed_key(connection->endpoint, entry))
          json_array_append(entries, entry);
    if (json_array_size(entries) > 0 || strcmp(xml_text(page, "IsTruncated"), "true") != 0)
      return entries;
  }
  if (page)
    snprintf(connection->response.error, sizeof connection->response.error, "endless-listing");
  if (strcmp(connection->response.error, "NoSuchUpload") == 0) /* Some servers' word for an empty listing */
    return entries;
  json_decref(entries);
  return NULL;
}

/* Returns true if the page shows progress: it has an entry that no earlier page had, or fewer entries. */
static bool note_page(json_t *seen, size_t *fewest, const struct batch *batch) {
  const size_t before = json_object_size(seen), count = json_array_size(batch->entries);
  for (size_t i = 0; i < count; i++) {
    const json_t *entry = json_array_get(batch->entries, i);
    json_t *name =
        json_sprintf("%s %s", xml_text(entry, "Key"), xml_text(entry, batch->kind->id_element ?: "Key"));
    json_object_set(seen, json_string_value(name), json_true());
    json_decref(name);
  }
  if (json_object_size(seen) == before && count >= *fewest)
    return false;
  *fewest = count;
  return true;
}

/* Deletes the first page of the listing until it is empty. */
static int remove_kind(struct s3_connection *connection, const struct leftover *kind, struct error *error) {
  json_t *seen = json_object();
  size_t fewest = SIZE_MAX;
  int64_t progress_ns = time_monotonic_ns();
  for (int64_t limit_ns = GIVE_UP_NS; fewest > 0 && time_monotonic_ns() - progress_ns < limit_ns;) {
    struct batch batch = {connection, kind, list_leftovers(connection, kind), .error = error};
    const bool has_progressed = batch.entries && note_page(seen, &fewest, &batch);
    if (batch.entries)
      error_set(error, ERR_UNAVAILABLE, "the server still lists %s that were deleted", kind->noun);
    else if (explain(connection, "list", kind, error) == ERR_BAD_INPUT)
      break;
    delete_in_parallel(&batch);
    json_decref(batch.entries);
    limit_ns = error->code == ERR_BAD_INPUT ? REFUSED_NS : GIVE_UP_NS;
    if (has_progressed)
      progress_ns = time_monotonic_ns();
    else
      usleep(PAUSE_US);
  }
  json_decref(seen);
  return fewest == 0 ? 0 : error->code;
}

static bool lists_any(struct s3_connection *connection, const struct leftover *kind) {
  json_t *entries = list_leftovers(connection, kind);
  const size_t count = json_array_size(entries);
  json_decref(entries);
  return count > 0;
}

/* MinIO answers a listing of uploads by prefix with an empty page. An upload without parts therefore shows
 * which listing can be trusted. */
static int remove_uploads(struct s3_connection *connection, struct error *error) {
  struct s3_response *response = &connection->response;
  if (lists_any(connection, &uploads))
    return remove_kind(connection, &uploads, error);
  if (response->status == 0)
    return explain(connection, "list", &uploads, error);
  s3_send_with_retries(connection, &(struct s3_request){"POST", "probe-upload", {{"uploads", ""}}});
  if (response->status == 405 || response->status == 501)
    return 0;
  char *id = xstrdup(xml_text(s3_result(response, "InitiateMultipartUploadResult"), "UploadId"));
  const struct leftover *kind = &uploads;
  if (!lists_any(connection, kind))
    kind = lists_any(connection, &uploads_in_bucket) ? &uploads_in_bucket : NULL;
  int status = remove_kind(connection, kind ?: &uploads, error);
  if (!kind && id[0] != '\0') {
    s3_send_with_retries(connection, &(struct s3_request){"DELETE", "probe-upload", {{"uploadId", id}}});
    status = status
                 ?: error_set(error, ERR_UNAVAILABLE,
                              "the server does not list unfinished uploads; let a lifecycle rule abort them");
  }
  free(id);
  return status;
}

/* A bucket need not list versions if it has none. */
static int remove_versions(struct s3_connection *connection, bool may_have_versions, struct error *error) {
  struct s3_response *response = &connection->response;
  const int status = remove_kind(connection, &versions, error);
  if (status != ERR_BAD_INPUT || response->error[0] == '\0')
    return status;
  if (!may_have_versions)
    return 0;
  s3_send_with_retries(connection, &(struct s3_request){"GET", .query = {{"versioning", ""}}});
  const json_t *versioning = s3_result(response, "VersioningConfiguration");
  return response->status == 501 || (versioning && *xml_text(versioning, "Status") == '\0') ? 0 : status;
}

bool s3_put_marker(struct s3_connection *connection) {
  return s3_send_with_retries(connection, &(struct s3_request){"PUT", MARKER, .body = TEXT(MARKER)});
}

static int check_marker(struct s3_connection *connection, struct error *error) {
  if (!s3_send_with_retries(connection, &(struct s3_request){"HEAD", MARKER}))
    return 0;
  s3_send_with_retries(connection, &(struct s3_request){"DELETE", MARKER});
  return error_set(error, ERR_UNAVAILABLE,
                   "the server lists no objects but still returns one; the run's history names the keys");
}

static void add_cause(int status, const struct error *cause, struct error *error) {
  const struct error earlier = *error;
  if (status != 0)
    error_set(error, status, "%s%s%s", earlier.message, earlier.code != 0 ? "; also, " : "", cause->message);
}

/* Uploads come first, because one may still complete. Versions come last, because a deletion adds one. */
int s3_remove_prefix(struct s3_connection *connection, struct s3_contents contents, struct error *error) {
  struct error cause;
  *error = (struct error){0};
  if (contents.may_have_uploads)
    add_cause(remove_uploads(connection, &cause), &cause, error);
  const int status = remove_kind(connection, &objects, &cause);
  if (status != 0 && connection->response.error[0] != '\0') /* The server or the access to it is gone. */
    return error_set(error, status, "%s", cause.message);
  add_cause(status, &cause, error);
  if (status == 0 && contents.has_marker)
    add_cause(check_marker(connection, &cause), &cause, error);
  const int of_versions = remove_versions(connection, contents.may_have_versions, &cause);
  add_cause(of_versions, &cause, error);
  if (status == 0 && of_versions == 0) { /* A store with real directories keeps the empty one. */
    s3_send_with_retries(connection, &(struct s3_request){"DELETE", ""});
    add_cause(remove_versions(connection, contents.may_have_versions, &cause), &cause, error);
  }
  return error->code;
}

#include "systems/clients/s3/removal.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "systems/clients/s3/access.h"

#define THREADS 8
#define PAUSE_US (250 * 1000)
#define GIVE_UP_NS (8 * NS_PER_S)

/* A kind of thing that a bucket can list. */
struct leftover {
  const char *listing; /* The parameter that selects the listing; NULL for objects */
  const char *root, *entries[2];
  const char *id_element, *id_parameter;
};

/* Versions come last, because deleting an object in a versioned bucket adds one. */
enum { UPLOADS, OBJECTS, VERSIONS };
static const struct leftover leftovers[] = {
    [UPLOADS] = {"uploads", "ListMultipartUploadsResult", {"Upload"}, "UploadId", "uploadId"},
    [OBJECTS] = {.entries = {"Contents"}},
    [VERSIONS] = {"versions", "ListVersionsResult", {"Version", "DeleteMarker"}, "VersionId", "versionId"},
};

struct batch {
  const struct s3_endpoint *endpoint;
  const struct leftover *kind;
  json_t *entries;
  atomic_size_t next;
  atomic_bool has_failed;
  struct error *error; /* Written by the thread that sets `has_failed` */
};

static void *delete_entries(void *context) {
  struct batch *batch = context;
  const struct leftover *kind = batch->kind;
  struct s3_connection connection = {.endpoint = batch->endpoint};
  for (const json_t *entry; (entry = json_array_get(batch->entries, batch->next++));) {
    const struct s3_request request = {
        "DELETE",
        s3_listed_key(batch->endpoint, entry),
        {{kind->id_parameter, kind->id_element ? xml_text(entry, kind->id_element) : NULL}}};
    assert(request.key); /* Without a key, the request would delete the bucket. */
    if (s3_send_with_retries(&connection, &request) || connection.response.status == 404)
      continue;
    if (!atomic_exchange(&batch->has_failed, true))
      s3_explain(&connection, "delete an object", batch->error);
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

/* Returns the entries below the prefix on the first page, or NULL after an error. A server need not offer the
 * listings of uploads and versions. */
static json_t *list_leftovers(struct s3_connection *connection, const struct leftover *kind) {
  const struct s3_endpoint *endpoint = connection->endpoint;
  if (kind->listing)
    s3_send_with_retries(connection, &(struct s3_request){"GET", .query = {{"prefix", endpoint->prefix},
                                                                           {kind->listing, ""}}});
  const json_t *page =
      kind->listing ? s3_result(&connection->response, kind->root) : s3_list_prefix(connection);
  if (!page && (!kind->listing || connection->response.status == 0 || s3_is_busy(&connection->response)))
    return NULL;
  json_t *entries = json_array(), *entry;
  for (size_t name = 0; name < ARRAY_SIZE(kind->entries) && kind->entries[name]; name++)
    for (size_t i = 0; (entry = json_array_get(json_object_get(page, kind->entries[name]), i)); i++)
      if (s3_listed_key(endpoint, entry))
        json_array_append(entries, entry);
  return entries;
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
  while (fewest > 0 && time_monotonic_ns() - progress_ns < GIVE_UP_NS) {
    struct batch batch = {connection->endpoint, kind, list_leftovers(connection, kind), .error = error};
    const bool has_progressed = batch.entries && note_page(seen, &fewest, &batch);
    if (batch.entries)
      error_set(error, ERR_UNAVAILABLE, "the server still lists %s that were deleted",
                kind->listing ?: "objects");
    else
      s3_explain(connection, "list objects", error);
    delete_in_parallel(&batch);
    json_decref(batch.entries);
    if (has_progressed)
      progress_ns = time_monotonic_ns();
    else
      usleep(PAUSE_US);
  }
  json_decref(seen);
  return fewest == 0 ? 0 : error->code;
}

int s3_remove_prefix(struct s3_connection *connection, struct error *error) {
  struct error cause;
  int status = 0;
  for (size_t i = 0; i < ARRAY_SIZE(leftovers); i++) {
    if (remove_kind(connection, &leftovers[i], &cause) == 0)
      continue;
    status = error_set(error, cause.code, "%s", cause.message);
    if (connection->response.status == 0) /* The server is gone. */
      break;
  }
  if (status != 0)
    return status;
  /* A store with real directories keeps the empty one. */
  s3_send_with_retries(connection, &(struct s3_request){"DELETE", ""});
  return remove_kind(connection, &leftovers[VERSIONS], error);
}

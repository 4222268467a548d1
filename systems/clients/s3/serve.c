#include "systems/clients/s3/serve.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "systems/clients/s3/calls.h"

#define DEFAULT_TIMEOUT_SECONDS 2.0
/* A request ends after this share of TIMEOUT, so that its result reaches Assay in time. */
#define TIMEOUT_SHARE 0.9
#define THREADS_MAX 4096
#define ERROR_PAUSE_US 10000 /* Keeps a client from flooding a server that refuses everything. */

struct server {
  struct s3_client unused_client; /* Each thread begins with a copy. */
  int64_t timeout_ns;
  atomic_int idle_threads, threads;
};

struct helper_threads {
  pthread_t *all;
  size_t count, capacity;
};

static void *serve_requests(void *context);

static void add_thread(struct server *server, struct helper_threads *helpers) {
  if (server->threads >= THREADS_MAX)
    return;
  ARRAY_MAKE_ROOM(helpers->all, helpers->count, helpers->capacity);
  if (pthread_create(&helpers->all[helpers->count], NULL, serve_requests, server) == 0)
    helpers->count++;
}

static void respond(struct s3_client *client, const char *line) {
  json_t *request = json_loads(line, 0, NULL), *response = s3_call(client, request),
         *number = json_object_get(request, "client");
  const char *error = json_string_value(json_object_get(response, "error"));
  if (error && strcmp(error, "mismatch") != 0 && strcmp(error, "timeout") != 0)
    usleep(ERROR_PAUSE_US);
  if (s3_has_expired(&client->connection.response))
    json_object_set_new(
        response, "fatal",
        json_sprintf("the credentials have expired (%s); renew AWS_SESSION_TOKEN, or use a shorter --time",
                     client->connection.response.error));
  if (number)
    json_object_set(response, "client", number);
  char *text = json_dumps(response, JSON_COMPACT);
  puts(text);
  fflush(stdout);
  free(text);
  json_decref(response);
  json_decref(request);
}

/* The lock of stdin gives each line to one thread. The last idle thread starts another before it works. */
static void *serve_requests(void *context) {
  struct server *server = context;
  struct s3_client client = server->unused_client;
  struct helper_threads helpers = {0};
  char *line = NULL;
  size_t capacity = 0;
  server->threads++;
  for (server->idle_threads++; getline(&line, &capacity, stdin) > 0; server->idle_threads++) {
    client.connection.deadline_ns = time_monotonic_ns() + server->timeout_ns;
    if (--server->idle_threads == 0)
      add_thread(server, &helpers);
    respond(&client, line);
    s3_abort_upload(&client); /* The response must not wait for this. */
  }
  for (size_t i = 0; i < helpers.count; i++)
    pthread_join(helpers.all[i], NULL);
  s3_close(&client.connection);
  free(helpers.all);
  free(line);
  return NULL;
}

void s3_serve(const struct s3_endpoint *endpoint, bool has_mixed_bodies) {
  const double seconds = strtod(getenv("TIMEOUT") ?: "0", NULL);
  struct server server = {.unused_client = {{endpoint},
                                            s3_send,
                                            has_mixed_bodies,
                                            .has_bare_etags = getenv(S3_BARE_ETAGS_VARIABLE) != NULL},
                          .timeout_ns = (int64_t)((seconds > 0 ? seconds : DEFAULT_TIMEOUT_SECONDS) *
                                                  TIMEOUT_SHARE * (double)NS_PER_S)};
  serve_requests(&server);
}

/* serve.c: `assay serve`, which serves the site with libmicrohttpd. Each connection has its own thread, so
 * one that waits for the disk, for tar or for a slow client does not delay the others. */
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/help_texts.h"
#include "harness/common/stops.h"
#include "harness/report/serve/http_library.h"
#include "harness/report/serve/site.h"
#include "master/rpc/tcp_stream.h"

#define CONNECTIONS_LIMIT 200u /* each connection uses up to 4 of the usual 1024 descriptors */
#define CONNECTION_TIMEOUT_S 60u
#define CHUNK_BYTES (64 << 10)

struct serve_settings {
  const char *store, *nightly_directory, *listen;
  bool json;
};

/* ---- Requests ---- */

static ssize_t read_download(void *context, uint64_t position, char *data, size_t size) {
  struct download *download = context;
  (void)position;
  const ssize_t got = download->read(download, data, size);
  if (got > 0)
    return got;
  return got == 0 ? MHD_CONTENT_READER_END_OF_STREAM : MHD_CONTENT_READER_END_WITH_ERROR;
}

static void free_download(void *context) {
  struct download *download = context;
  download->free(download);
}

/* Creates the HTTP response. On success, it takes over the download or descriptor from `answer`. */
static struct MHD_Response *response_with_body(struct site_answer *answer) {
  struct MHD_Response *response;
  if (answer->download) {
    response = mhd.create_response_from_callback(MHD_SIZE_UNKNOWN, CHUNK_BYTES, read_download,
                                                 answer->download, free_download);
    answer->download = response ? NULL : answer->download;
  } else if (answer->fd >= 0) {
    fcntl(answer->fd, F_SETFL, 0); /* libmicrohttpd needs a blocking descriptor */
    response = mhd.create_response_from_fd64(answer->fd_size, answer->fd);
    answer->fd = response ? -1 : answer->fd;
  } else {
    response = mhd.create_response_from_buffer(answer->body.size, answer->body.data, MHD_RESPMEM_MUST_COPY);
  }
  return response;
}

static enum MHD_Result send_answer(struct MHD_Connection *connection, struct site_answer *answer) {
  char disposition[sizeof answer->attachment + 32];
  struct MHD_Response *response = response_with_body(answer);
  if (!response)
    return MHD_NO;
  snprintf(disposition, sizeof disposition, "attachment; filename=\"%s\"", answer->attachment);
  const char *const headers[][2] = {
      {"Content-Type", answer->type},
      {"Content-Security-Policy", answer->policy},
      {"X-Content-Type-Options", "nosniff"},
      {"Cross-Origin-Resource-Policy", "same-origin"},
      {"Referrer-Policy", "no-referrer"},
      {"Cache-Control", "no-cache"},
      {"Content-Disposition", answer->attachment[0] ? disposition : NULL},
      {"Location", (const char *)answer->location.data},
      {"Allow", answer->status == MHD_HTTP_METHOD_NOT_ALLOWED ? "GET, HEAD" : NULL}};
  for (size_t i = 0; i < ARRAY_SIZE(headers); i++)
    if (headers[i][1])
      mhd.add_response_header(response, headers[i][0], headers[i][1]);
  const enum MHD_Result result = mhd.queue_response(connection, answer->status, response);
  mhd.destroy_response(response);
  return result;
}

static enum MHD_Result add_argument(void *arguments, enum MHD_ValueKind kind, const char *name,
                                    const char *value) {
  (void)kind;
  if (*name)
    json_object_set_new(arguments, name, document_text(value ? value : ""));
  return MHD_YES;
}

static enum MHD_Result on_request(void *site, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_size, void **state) {
  (void)version, (void)upload;
  /* Responding in the first callback makes libmicrohttpd close the connection. Defer GET and HEAD to keep it
   * open; closing is right for methods that would send a body. */
  if (!*state && (strcmp(method, MHD_HTTP_METHOD_GET) == 0 || strcmp(method, MHD_HTTP_METHOD_HEAD) == 0)) {
    *state = site;
    return MHD_YES;
  }
  if (*upload_size > 0) { /* discard the body of a GET request */
    *upload_size = 0;
    return MHD_YES;
  }
  struct site_answer answer;
  json_t *arguments = json_object();
  mhd.get_connection_values(connection, MHD_GET_ARGUMENT_KIND, add_argument, arguments);
  site_answer(site,
              &(struct site_request){
                  .method = method,
                  .path = path,
                  .host = mhd.lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_HOST),
                  .arguments = arguments},
              &answer);
  const enum MHD_Result result = send_answer(connection, &answer);
  site_answer_free(&answer);
  json_decref(arguments);
  return result;
}

/* ---- Listening ---- */

/* Parses HOST:PORT, or PORT for loopback, without any DNS lookup. Returns NULL if the text is invalid. The
 * caller must freeaddrinfo() the result. */
static struct addrinfo *address_of(const char *text) {
  char host[64] = "127.0.0.1";
  const char *colon = strrchr(text, ':'), *port = colon ? colon + 1 : text;
  const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
  struct addrinfo *address = NULL;
  const int brackets = colon && text[0] == '[' && colon[-1] == ']';
  if (colon && strncmp(text, "localhost:", strlen("localhost:")) != 0)
    snprintf(host, sizeof host, "%.*s", (int)(colon - text) - 2 * brackets, text + brackets);
  const size_t digits = strspn(port, "0123456789");
  if (digits == 0 || digits > 5 || port[digits] || strtol(port, NULL, 10) > UINT16_MAX ||
      (strchr(host, ':') && !brackets))
    return NULL;
  return getaddrinfo(host, port, &hints, &address) == 0 ? address : NULL;
}

struct listener {
  int fd;
  char url[NI_MAXHOST + NI_MAXSERV + 16];
  bool loopback;
};

static void name_listener(struct listener *listener) {
  struct sockaddr_storage address = {0};
  socklen_t size = sizeof address;
  char host[NI_MAXHOST] = "", port[NI_MAXSERV] = "";
  getsockname(listener->fd, (struct sockaddr *)&address, &size);
  getnameinfo((struct sockaddr *)&address, size, host, sizeof host, port, sizeof port,
              NI_NUMERICHOST | NI_NUMERICSERV);
  const bool six = address.ss_family == AF_INET6;
  snprintf(listener->url, sizeof listener->url, "http://%s%s%s:%s/", six ? "[" : "", host, six ? "]" : "",
           port);
  listener->loopback =
      strncmp(host, "127.", 4) == 0 || strncmp(host, "::ffff:127.", 11) == 0 || strcmp(host, "::1") == 0;
}

static int listen_on(const char *text, struct listener *listener, struct error *error) {
  const int yes = 1;
  struct addrinfo *address = address_of(text);
  if (!address)
    return error_set(error, ERR_BAD_INPUT,
                     "--listen must be a port or an address with a port, such as 8080, 0.0.0.0:8080 or "
                     "[::1]:8080, not '%s'",
                     text);
  listener->fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  const bool listens =
      listener->fd >= 0 && setsockopt(listener->fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0 &&
      bind(listener->fd, address->ai_addr, address->ai_addrlen) == 0 && listen(listener->fd, SOMAXCONN) == 0;
  const int cause = errno;
  freeaddrinfo(address);
  if (listens) {
    name_listener(listener);
    return 0;
  }
  if (listener->fd >= 0)
    close(listener->fd);
  return error_set(error, ERR_IO, "cannot listen on %s (--listen): %s; %s", text, strerror(cause),
                   tcp_listen_hint(-cause));
}

/* ---- The command ---- */

static int add_root(struct site *site, const char *name, const char *given, char absolute[PATH_MAX],
                    const char *hint, struct error *error) {
  struct place place;
  struct root *root = &site->roots[site->root_count++];
  *root = (struct root){.name = name, .directory = absolute};
  if (!realpath(given, absolute) || place_of_root(root, &place) != 0)
    return error_set_errno(error, ERR_NOT_FOUND, "cannot read %s (%s)", given, hint);
  place_close(&place);
  return 0;
}

static bool lies_in(const char *path, const char *directory) {
  const size_t length = strlen(directory);
  return strncmp(path, directory, length) == 0 && (path[length] == '/' || path[length] == '\0');
}

/* Fills the catalogue in the background, so that the first request does not wait for a full scan. */
static void *read_ahead(void *catalogue) {
  json_decref(catalogue_rows(catalogue, ROW_RUN));
  return NULL;
}

static void announce(const struct serve_settings *settings, const struct site *site, const char *url) {
  if (!site->loopback)
    fprintf(stderr, "assay serve: warning: there is no login, so anyone who can reach this address can "
                    "read the whole store\n");
  if (settings->json)
    document_print(json_pack("{s:s, s:s}", "url", url, "store", as_utf8(site->roots[0].directory)));
  else
    printf("%s serves %s; press Ctrl-C to stop\n", url, shown(site->roots[0].directory));
  fflush(stdout);
}

/* Blocks the stop signals for sigwait(). SIGHUP is left alone if it is ignored, as under nohup. SIGINT is
 * included even if it is ignored, because a shell script starts its background jobs that way. */
static void block_stops(sigset_t *stops) {
  struct sigaction hang_up;
  sigemptyset(stops);
  sigaddset(stops, SIGINT);
  sigaddset(stops, SIGTERM);
  if (sigaction(SIGHUP, NULL, &hang_up) == 0 && hang_up.sa_handler != SIG_IGN)
    sigaddset(stops, SIGHUP);
  pthread_sigmask(SIG_BLOCK, stops, NULL);
}

static int serve_site(const struct serve_settings *settings, struct site *site,
                      const struct listener *listener, struct error *error) {
  sigset_t stops;
  pthread_t reader;
  int stop;
  block_stops(&stops);
  struct MHD_Daemon *daemon = mhd.start_daemon(
      MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC, 0, NULL, NULL, on_request,
      site, MHD_OPTION_LISTEN_SOCKET, listener->fd, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_LIMIT,
      MHD_OPTION_CONNECTION_TIMEOUT, CONNECTION_TIMEOUT_S, MHD_OPTION_END);
  if (!daemon)
    return error_set(error, ERR_IO, "libmicrohttpd cannot serve %s", listener->url);
  const bool reads_ahead = pthread_create(&reader, NULL, read_ahead, site->catalogue) == 0;
  announce(settings, site, listener->url);
  sigwait(&stops, &stop);
  site->stopping = true;
  pthread_sigmask(SIG_UNBLOCK, &stops, NULL); /* a second signal terminates the process immediately */
  mhd.stop_daemon(daemon);
  if (reads_ahead)
    pthread_join(reader, NULL);
  return 0;
}

static int serve(void *context, struct error *error) {
  const struct serve_settings *settings = context;
  char store[PATH_MAX], nightly_path[PATH_MAX];
  struct site site = {0};
  struct listener listener = {.fd = -1};
  int status = http_library_load(error) ?: listen_on(settings->listen, &listener, error);
  if (status != 0)
    return status;
  status = add_root(&site, "store", settings->store, store,
                    "create a store with assay run, or select another with --store", error);
  if (status == 0 && settings->nightly_directory)
    status = add_root(&site, "nightly", settings->nightly_directory, nightly_path,
                      "--nightly must be the output directory of ci/nightly", error);
  if (status != 0) {
    close(listener.fd);
    return status;
  }
  if (settings->nightly_directory && lies_in(nightly_path, store))
    site.root_count--; /* the nightly runs are inside the store, so drop their root */
  site.loopback = listener.loopback;
  site.catalogue = catalogue_new(site.roots, site.root_count, &site.stopping);
  status = serve_site(settings, &site, &listener, error);
  catalogue_free(site.catalogue);
  return status;
}

int serve_command(int argc, char **argv) {
  stops_ignore_sigpipe();
  struct serve_settings settings = {.store = "store", .listen = "127.0.0.1:8080"};
  const struct flag flags[] = {
      RUNS_FLAG(&settings.store),
      {"nightly", FLAG_STRING, &settings.nightly_directory, "DIR",
       "also show the nightly runs that ci/nightly wrote to DIR", 0, 0},
      {"listen", FLAG_STRING, &settings.listen, "ADDRESS",
       "HOST:PORT or PORT to listen on; port 0 picks a free one (default 127.0.0.1:8080)", 0, 0},
      {"json", FLAG_BOOL, &settings.json, NULL, "print the address as a JSON object", 0, 0},
  };
  return command_run(
      &(struct command_frame){
          .program = "assay serve",
          .examples = serve_examples,
          .summary =
              "Serves a read-only web view of a store: searches and their findings, runs, nightly runs,\n"
              "comparisons and failed seeds. There is no login: anyone who can reach the address can read\n"
              "everything (see docs/how-to/browse.md for remote access). Exit codes: 0 stopped by SIGINT or\n"
              "SIGTERM, 3 cannot listen or read the store, 64 usage error.",
          FLAGS(flags),
          .run = serve,
          .context = &settings},
      argc, argv);
}

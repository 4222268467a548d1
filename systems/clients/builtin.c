/* builtin.c: see builtin.h.
 *
 *   input line ─▶ WAITING ── the node is ready ──▶ SENT ── response ──▶ output line
 *                    └─ refused or timeout ─▶ fail   └─ timeout or disconnect ─▶ info (fail for a read)
 *
 * Each loop iteration makes at most one write to the node and one to standard output. */
#include "systems/clients/builtin.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "histories/jscan.h"
#include "master/rpc/tcp_stream.h"
#include "systems/clients/protocol.h"

#define TICK_MS 20
#define REDIAL_NS (50 * NS_PER_MS)
#define TIMEOUT_SECONDS 2.0 /* default for the environment variable TIMEOUT */
/* A request times out after this share of TIMEOUT, so that its result reaches Assay in time. */
#define TIMEOUT_PART 0.9

struct pending_request {
  struct question question;
  struct client *client;
  struct inquiry *inquiry;      /* NULL unless the request has an open connection of its own */
  struct pending_request *next; /* in arrival order, which is also deadline order */
  int64_t until_ns, patient_until_ns;
  bool sent;     /* passed to the protocol */
  bool done;     /* the protocol has finished with it */
  bool reported; /* its result was printed, possibly because of a timeout */
  char line[];   /* the input line that `question` points into */
};

struct connection {
  struct tcp_stream tcp;
  struct client *client;
  void *speaker;  /* the protocol's state; NULL until connected */
  unsigned ready; /* ASKED_BIT mask of the functions that may be sent */
};

struct inquiry {
  struct tcp_stream tcp;
  struct pending_request *pending;
  struct bytes response;
};

struct client {
  const struct protocol *protocol;
  uv_loop_t loop;
  uv_pipe_t input;
  uv_timer_t timer;
  uv_prepare_t prepare;
  struct sockaddr_storage address;
  int64_t limit_ns;
  struct connection *connection; /* NULL if not connected */
  int64_t redial_ns, heard_ns;
  struct pending_request *first, *last;
  size_t unreported; /* number of requests without a printed result */
  struct bytes lines, output;
  enum builtin_model model;
  bool over; /* standard input has ended */
};

static const struct {
  const char *name;
  enum asked_function function;
} functions[] = {{"write", ASKED_WRITE},   {"put", ASKED_WRITE},       {"read", ASKED_READ},
                 {"get", ASKED_READ},      {"cas", ASKED_CAS},         {"delete", ASKED_DELETE},
                 {"exists", ASKED_EXISTS}, {"primary", ASKED_PRIMARY}, {"transfer", ASKED_TRANSFER},
                 {"digest", ASKED_DIGEST}, {"poll", ASKED_POLL},       {"trim", ASKED_TRIM}};

/* -- Results --------------------------------------------------------------------------------------------- */

static void print_result(struct client *client, const char *type, const char *member, struct text value,
                         int64_t number) {
  bytes_append_format(&client->output, "{\"type\":\"%s\"", type);
  if (value.data)
    bytes_append_format(&client->output, ",\"%s\":%.*s", member, (int)value.size, value.data);
  if (number >= 0)
    bytes_append_format(&client->output, ",\"client\":%lld", (long long)number);
  bytes_append_format(&client->output, "}\n");
}

static void report_result(struct pending_request *pending, const char *type, const char *member,
                          struct text value) {
  if (pending->reported)
    return;
  print_result(pending->client, type, member, value, pending->question.client);
  pending->reported = true;
  pending->client->unreported--;
}

static void finish(struct question *question, const char *type, const char *member, struct text value) {
  struct pending_request *pending = CONTAINER_OF(question, struct pending_request, question);
  report_result(pending, type, member, value);
  pending->done = true;
}

/* Appends `text` as a JSON string, escaping each byte as needed. Used for errors and for stored values that
 * are not JSON. */
static void append_string(struct bytes *out, struct text text) {
  bytes_append_u8(out, '"');
  for (size_t i = 0; i < text.size; i++) {
    const unsigned char byte = (unsigned char)text.data[i];
    if (byte < ' ' || byte >= 0x7f || byte == '"' || byte == '\\')
      bytes_append_format(out, "\\u%04x", byte);
    else
      bytes_append_u8(out, byte);
  }
  bytes_append_u8(out, '"');
}

void stored_value_append(struct bytes *json, struct text value) {
  const size_t start = json->size;
  if (value.size > 0)
    bytes_append(json, value.data, value.size);
  bytes_append_u8(json, 0);
  json->size--;
  if (!jscan_is_valid((const char *)json->data + start, value.size)) {
    json->size = start;
    append_string(json, value);
  }
}

void question_answer(struct question *question, struct text value) {
  struct bytes text = {0};
  if (value.data)
    stored_value_append(&text, value);
  finish(question, "ok", "value", value.data ? text_of_bytes(&text) : value);
  bytes_free(&text);
}

bool question_is_awaited(const struct question *question) {
  return !CONTAINER_OF(question, const struct pending_request, question)->reported;
}

static const char *lost_type(enum asked_function function) {
  const unsigned changing =
      ASKED_BIT(ASKED_WRITE) | ASKED_BIT(ASKED_CAS) | ASKED_BIT(ASKED_DELETE) | ASKED_BIT(ASKED_TRIM);
  return changing & ASKED_BIT(function) ? "info" : "fail";
}

static void finish_with_error(struct question *question, const char *type, const char *error) {
  struct bytes quoted = {0};
  append_string(&quoted, text_of(error));
  finish(question, type, "error", text_of_bytes(&quoted));
  bytes_free(&quoted);
}

void question_refuse(struct question *question, const char *error) {
  finish_with_error(question, "fail", error);
}

void question_lose(struct question *question, const char *error) {
  finish_with_error(question, lost_type(question->function), error);
}

/* ---- The connection ---- */

static void on_closed(struct tcp_stream *tcp) {
  free(CONTAINER_OF(tcp, struct connection, tcp));
}

/* Closes the connection and schedules a reconnect. Sent mutations get an unknown outcome, and all other
 * requests fail, unless they are unsent and within the protocol's limit for reconnecting. */
static void drop_connection(struct client *client, const char *why) {
  struct connection *connection = client->connection;
  client->connection = NULL;
  const int64_t now_ns = time_monotonic_ns();
  client->redial_ns = now_ns + REDIAL_NS;
  if (connection->speaker)
    client->protocol->end(connection->speaker);
  tcp_close(&connection->tcp);
  for (struct pending_request *pending = client->first; pending; pending = pending->next)
    if (!pending->sent && !pending->reported && now_ns >= pending->patient_until_ns)
      question_refuse(&pending->question, why);
}

static size_t measure(const struct tcp_stream *tcp, const unsigned char *data, size_t size) {
  const struct protocol *protocol = CONTAINER_OF(tcp, const struct connection, tcp)->client->protocol;
  return protocol->measure ? protocol->measure(data, size) : size;
}

static void on_frame(struct tcp_stream *tcp, const unsigned char *frame, size_t size) {
  struct connection *connection = CONTAINER_OF(tcp, struct connection, tcp);
  struct client *client = connection->client;
  client->heard_ns = time_monotonic_ns();
  const char *why = client->protocol->received(connection->speaker, frame, size);
  if (why)
    drop_connection(client, why);
}

static void on_malformed(struct tcp_stream *tcp, const unsigned char *data, size_t size) {
  (void)data, (void)size;
  drop_connection(CONTAINER_OF(tcp, struct connection, tcp)->client, "response too long");
}

static void on_ended(struct tcp_stream *tcp, const char *why) {
  (void)why;
  drop_connection(CONTAINER_OF(tcp, struct connection, tcp)->client, uv_strerror(tcp->status));
}

static void send_if_ready(struct pending_request *pending) {
  const struct connection *connection = pending->client->connection;
  if (pending->sent || pending->reported || !connection ||
      !(connection->ready & ASKED_BIT(pending->question.function)))
    return;
  pending->sent = true;
  pending->question.speaker = connection->speaker;
  pending->client->protocol->ask(connection->speaker, &pending->question);
}

static void allow(struct connection *connection, unsigned ready) {
  connection->ready |= ready;
  for (struct pending_request *pending = connection->client->first; pending; pending = pending->next)
    send_if_ready(pending);
}

void connection_ready(struct connection *connection) {
  allow(connection, connection->client->protocol->functions);
}

static void on_connected(struct tcp_stream *tcp) {
  struct connection *connection = CONTAINER_OF(tcp, struct connection, tcp);
  const struct protocol *protocol = connection->client->protocol;
  connection->speaker = protocol->begin(connection);
  allow(connection, protocol->at_once);
}

static void dial(struct client *client) {
  static const struct tcp_stream_kind kind = {.measure = measure,
                                              .frame = on_frame,
                                              .malformed = on_malformed,
                                              .connected = on_connected,
                                              .refused = on_ended,
                                              .ended = on_ended,
                                              .closed = on_closed,
                                              .keep = SIZE_MAX};
  struct connection *connection = client->connection = xcalloc(1, sizeof *connection);
  connection->client = client;
  client->heard_ns = time_monotonic_ns();
  tcp_dial(&connection->tcp, &kind, &client->loop, (struct sockaddr *)&client->address, NULL, 0);
}

/* ---- A connection for one query of the role ---- */

static void on_inquiry_closed(struct tcp_stream *tcp) {
  struct inquiry *inquiry = CONTAINER_OF(tcp, struct inquiry, tcp);
  bytes_free(&inquiry->response);
  free(inquiry);
}

/* Ends the query with `error`, or with the node's response if that is NULL. */
static void end_inquiry(struct inquiry *inquiry, const char *error) {
  struct pending_request *pending = inquiry->pending;
  bytes_append_u8(&inquiry->response, 0);
  if (error)
    question_refuse(&pending->question, error);
  else
    pending->client->protocol->take_role(&pending->question, (const char *)inquiry->response.data);
  pending->inquiry = NULL;
  tcp_close(&inquiry->tcp);
}

static size_t measure_inquiry(const struct tcp_stream *, const unsigned char *, size_t size) {
  return size;
}

static void on_inquiry_data(struct tcp_stream *tcp, const unsigned char *data, size_t size) {
  bytes_append(&CONTAINER_OF(tcp, struct inquiry, tcp)->response, data, size);
}

static void on_inquiry_connected(struct tcp_stream *tcp) {
  const struct client *client = CONTAINER_OF(tcp, struct inquiry, tcp)->pending->client;
  bytes_append_format(&tcp->output, "%s", client->protocol->role_request);
  tcp_flush(tcp);
}

static void on_inquiry_ended(struct tcp_stream *tcp, const char *) {
  struct inquiry *inquiry = CONTAINER_OF(tcp, struct inquiry, tcp);
  end_inquiry(inquiry, inquiry->response.size > 0 ? NULL : uv_strerror(tcp->status));
}

static void begin_inquiry(struct pending_request *pending) {
  static const struct tcp_stream_kind kind = {.measure = measure_inquiry,
                                              .frame = on_inquiry_data,
                                              .malformed = on_inquiry_data,
                                              .connected = on_inquiry_connected,
                                              .refused = on_inquiry_ended,
                                              .ended = on_inquiry_ended,
                                              .closed = on_inquiry_closed};
  struct client *client = pending->client;
  pending->sent = true;
  pending->inquiry = xcalloc(1, sizeof *pending->inquiry);
  pending->inquiry->pending = pending;
  tcp_dial(&pending->inquiry->tcp, &kind, &client->loop, (struct sockaddr *)&client->address, NULL, 0);
}

/* -- Requests -------------------------------------------------------------------------------------------- */

static int find_function(const struct jscan_string *name) {
  for (size_t i = 0; i < ARRAY_SIZE(functions); i++)
    if (jscan_string_is(name, functions[i].name))
      return (int)functions[i].function;
  return -1;
}

/* Returns a JSON string without its quotes, or any other value unchanged. */
static struct text unquoted(struct text value) {
  return value.size >= 2 && value.data[0] == '"' ? text_make(value.data + 1, value.size - 2) : value;
}

/* Splits the value of a cas, such as [17,18], into the expected and the new value. */
static bool split(struct question *question) {
  struct jscan json = jscan_make(question->value.data, question->value.size);
  return jscan_begin_array(&json) && jscan_next_element(&json) && jscan_skip(&json, &question->expected) &&
         jscan_next_element(&json) && jscan_skip(&json, &question->value) && !jscan_next_element(&json) &&
         !json.problem;
}

static bool read_offset(struct question *question) {
  if (!question->key.data || !question->value.data)
    return false;
  struct jscan json = jscan_make(question->value.data, question->value.size);
  return jscan_signed(&json, &question->offset);
}

/* Parses an input line. Returns false if it is not a valid request. */
static bool read_line(struct pending_request *pending, size_t size, int *function) {
  struct jscan json = jscan_make(pending->line, size);
  struct jscan_string member, name = {0};
  struct question *question = &pending->question;
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &member))
    if (jscan_string_is(&member, "f"))
      jscan_take_string(&json, &name);
    else if (jscan_string_is(&member, "key"))
      jscan_skip(&json, &question->key);
    else if (jscan_string_is(&member, "value"))
      jscan_skip(&json, &question->value);
    else if (jscan_string_is(&member, "client"))
      jscan_signed(&json, &pending->question.client);
    else
      jscan_skip(&json, NULL);
  *function = json.problem ? -1 : find_function(&name);
  question->key = unquoted(question->key);
  if (*function == ASKED_TRANSFER)
    question->value = unquoted(question->value);
  return jscan_end(&json) && name.raw.data;
}

static void take_line(struct client *client, const char *line, size_t size) {
  struct pending_request *pending = xmalloc(sizeof *pending + size + 1);
  int function;
  const int64_t now_ns = time_monotonic_ns();
  /* Half of the limit leaves time to report the refusal instead of a timeout. */
  *pending = (struct pending_request){
      .client = client,
      .question = {.client = -1, .model = client->model},
      .until_ns = now_ns + client->limit_ns,
      .patient_until_ns = now_ns + MIN(client->protocol->reconnect_limit_ns, client->limit_ns / 2)};
  memcpy(pending->line, line, size);
  pending->line[size] = '\0';
  const bool understood = read_line(pending, size, &function);
  if (!understood)
    fprintf(stderr, "invalid request: %s\n", shown(pending->line));
  if (!understood || function < 0 || !(client->protocol->functions & ASKED_BIT(function)) ||
      (function == ASKED_CAS && !split(&pending->question)) ||
      ((function == ASKED_POLL || function == ASKED_TRIM) && !read_offset(&pending->question))) {
    print_result(client, "unsupported", NULL, (struct text){0}, pending->question.client);
    free(pending);
    return;
  }
  pending->question.function = (enum asked_function)function;
  *(client->last ? &client->last->next : &client->first) = pending;
  client->last = pending;
  client->unreported++;
  if (function == ASKED_PRIMARY && client->protocol->role_request)
    begin_inquiry(pending);
  else
    send_if_ready(pending);
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer) {
  struct client *client = handle->data;
  *buffer = uv_buf_init((char *)bytes_reserve(&client->lines, suggested), (unsigned)suggested);
}

static void on_input(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer) {
  struct client *client = stream->data;
  (void)buffer;
  if (size < 0) {
    uv_read_stop(stream);
    client->over = true;
    return;
  }
  client->lines.size += (size_t)size;
  size_t used = 0;
  const char *begin, *end;
  while (begin = (const char *)client->lines.data + used,
         (end = memchr(begin, '\n', client->lines.size - used)) != NULL) {
    take_line(client, begin, (size_t)(end - begin));
    used += (size_t)(end - begin) + 1;
  }
  bytes_consume(&client->lines, used);
}

/* ---- Time ---- */

/* Times out overdue requests. If one timed out and the node has sent nothing for two timeouts, also drops the
 * connection, because the node may have lost it. */
static void expire_requests(struct client *client, int64_t now_ns) {
  bool late = false;
  for (struct pending_request *pending = client->first; pending && now_ns >= pending->until_ns;
       pending = pending->next) {
    late = late || !pending->reported;
    if (pending->inquiry)
      end_inquiry(pending->inquiry, "timeout");
    else if (pending->sent)
      report_result(pending, lost_type(pending->question.function), "error", text_of("\"timeout\""));
    else if (!pending->reported)
      question_refuse(&pending->question, "timeout");
  }
  if (late && client->connection && now_ns - client->heard_ns >= 2 * client->limit_ns)
    drop_connection(client, "silent");
}

/* Frees requests from the front of the list, up to the first one that the protocol has not finished with. */
static void free_done(struct client *client) {
  while (client->first && client->first->done) {
    struct pending_request *pending = client->first;
    client->first = pending->next;
    free(pending);
  }
  if (!client->first)
    client->last = NULL;
}

static void on_tick(uv_timer_t *timer) {
  struct client *client = timer->data;
  const int64_t now_ns = time_monotonic_ns();
  expire_requests(client, now_ns);
  if (!client->connection && now_ns >= client->redial_ns)
    dial(client);
}

/* Writes the buffer to standard output. Returns false if that is closed. */
static bool write_all(struct bytes *output) {
  while (output->size > 0) {
    const ssize_t size = write(STDOUT_FILENO, output->data, output->size);
    if (size > 0)
      bytes_consume(output, (size_t)size);
    else if (errno == EAGAIN)
      poll(&(struct pollfd){.fd = STDOUT_FILENO, .events = POLLOUT}, 1, -1);
    else if (errno != EINTR)
      return false;
  }
  return true;
}

static void on_prepare(uv_prepare_t *prepare) {
  struct client *client = prepare->data;
  struct connection *connection = client->connection;
  if (connection && connection->speaker) {
    client->protocol->gather(connection->speaker, &connection->tcp.output);
    tcp_flush(&connection->tcp);
  }
  free_done(client);
  if (!write_all(&client->output) || (client->over && client->unreported == 0))
    uv_stop(&client->loop);
}

/* ---- The program ---- */

static int find_node(struct sockaddr_storage *address, struct error *error) {
  const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
  const char *host = getenv("HOST"), *port = getenv("PORT");
  struct addrinfo *found;
  if (!host || !port)
    return error_set(error, ERR_BAD_INPUT, "set HOST and PORT in the environment to the node's address");
  const int status = getaddrinfo(host, port, &hints, &found);
  if (status != 0)
    return error_set(error, ERR_BAD_INPUT, "cannot resolve %s:%s: %s", shown(host), shown(port),
                     gai_strerror(status));
  memcpy(address, found->ai_addr, found->ai_addrlen);
  freeaddrinfo(found);
  return 0;
}

static const struct protocol *find_protocol(const char *name, struct error *error) {
  static const struct protocol *const protocols[] = {&protocol_etcd, &protocol_zookeeper};
  struct bytes names = {0};
  for (size_t i = 0; i < ARRAY_SIZE(protocols); i++) {
    if (strcmp(protocols[i]->name, name) == 0) {
      bytes_free(&names);
      return protocols[i];
    }
    bytes_append_format(&names, "%s%s", i > 0 ? ", " : "", protocols[i]->name);
  }
  error_set(error, ERR_BAD_INPUT, "unknown client '%s'; expected one of %.*s", shown(name), (int)names.size,
            (const char *)names.data);
  bytes_free(&names);
  return NULL;
}

int builtin_client_run(const char *name, enum builtin_model model, struct error *error) {
  struct client client = {.protocol = find_protocol(name, error), .model = model};
  const char *timeout = getenv("TIMEOUT");
  const double seconds = timeout ? atof(timeout) : 0;
  if (!client.protocol || find_node(&client.address, error) != 0)
    return ERR_BAD_INPUT;
  const char *lacking = model == BUILTIN_VERSIONS ? "versions" : "changes";
  if (model != BUILTIN_PLAIN && !client.protocol->has_revisions)
    return error_set(error, ERR_BAD_INPUT, "the client %s has no %s: omit --%s", name, lacking, lacking);
  client.limit_ns = (int64_t)(TIMEOUT_PART * (seconds > 0 ? seconds : TIMEOUT_SECONDS) * (double)NS_PER_S);
  uv_loop_init(&client.loop);
  uv_pipe_init(&client.loop, &client.input, 0);
  uv_timer_init(&client.loop, &client.timer);
  uv_prepare_init(&client.loop, &client.prepare);
  client.input.data = client.timer.data = client.prepare.data = &client;
  if (uv_guess_handle(STDIN_FILENO) == UV_FILE || uv_pipe_open(&client.input, STDIN_FILENO) != 0)
    return error_set(error, ERR_BAD_INPUT,
                     "requests must come through a pipe: cat FILE | assay system client %s", name);
  uv_read_start((uv_stream_t *)&client.input, on_allocate, on_input);
  uv_timer_start(&client.timer, on_tick, 0, TICK_MS);
  uv_prepare_start(&client.prepare, on_prepare);
  uv_run(&client.loop, UV_RUN_DEFAULT);
  return 0;
}

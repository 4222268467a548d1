#include "harness/master/bench/peers/wire.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>

#include "master/rpc/tcp_stream.h"

#define CONNECTING_MAX 32u /* concurrent connects; servers have a limited accept backlog */

struct wire {
  struct tcp_stream tcp;
  struct wires *wires;
  size_t index;
  bool touched;
};

struct wires {
  struct wires_options options;
  struct sockaddr_in address;
  uv_prepare_t prepare; /* flushes just before the loop blocks, when all output is queued */
  struct wire *items;
  size_t begun; /* number of connections that have been started */
  size_t ready;
  const char *lost_why; /* why a connection failed; NULL if none has */
  size_t *touched;      /* indexes of the connections to flush */
  size_t touched_count;
  size_t handles;
};

static struct wire *wire_of(struct tcp_stream *tcp) {
  return CONTAINER_OF(tcp, struct wire, tcp);
}

static void touch(struct wire *wire) {
  if (wire->touched)
    return;
  wire->touched = true;
  wire->wires->touched[wire->wires->touched_count++] = wire->index;
}

static void on_prepare(uv_prepare_t *prepare) {
  struct wires *wires = prepare->data;
  for (size_t i = 0; i < wires->touched_count; i++) {
    struct wire *wire = &wires->items[wires->touched[i]];
    wire->touched = false;
    if (wire->tcp.open && wires->options.handler->gather)
      wires->options.handler->gather(wires->options.context, wire->index, &wire->tcp.output);
    tcp_flush(&wire->tcp);
  }
  wires->touched_count = 0;
}

static void lose(struct wire *wire, const char *why) {
  struct wires *wires = wire->wires;
  tcp_close(&wire->tcp);
  wires->lost_why = why;
  if (wires->ready == wires->options.count)
    wires->options.lost(wires->options.lost_context, why);
}

static size_t measure(const struct tcp_stream *tcp, const unsigned char *data, size_t size) {
  const struct wire_handler *handler = CONTAINER_OF(tcp, const struct wire, tcp)->wires->options.handler;
  return handler->measure ? handler->measure(data, size) : size;
}

static void on_frame(struct tcp_stream *tcp, const unsigned char *frame, size_t size) {
  struct wire *wire = wire_of(tcp);
  const char *why =
      wire->wires->options.handler->received(wire->wires->options.context, wire->index, frame, size);
  if (why)
    lose(wire, why);
}

static void on_malformed(struct tcp_stream *tcp, const unsigned char *data, size_t size) {
  (void)data, (void)size;
  lose(wire_of(tcp), "response too long");
}

static void on_ended(struct tcp_stream *tcp, const char *why) {
  (void)why;
  lose(wire_of(tcp), uv_strerror(tcp->status));
}

static void on_closed(struct tcp_stream *tcp) {
  wire_of(tcp)->wires->handles--;
}

static void connect_next(struct wires *wires);

static void on_connected(struct tcp_stream *tcp) {
  struct wire *wire = wire_of(tcp);
  connect_next(wire->wires);
  wire->wires->options.handler->connected(wire->wires->options.context, wire->index);
  touch(wire);
}

static void connect_next(struct wires *wires) {
  static const struct tcp_stream_kind kind = {.measure = measure,
                                              .frame = on_frame,
                                              .malformed = on_malformed,
                                              .connected = on_connected,
                                              .refused = on_ended,
                                              .ended = on_ended,
                                              .closed = on_closed,
                                              .keep = SIZE_MAX};
  if (wires->begun == wires->options.count)
    return;
  wires->handles++;
  tcp_dial(&wires->items[wires->begun++].tcp, &kind, wires->options.peer->options->loop,
           (struct sockaddr *)&wires->address, NULL, 0);
}

void wire_ready(struct wires *wires) {
  wires->ready++;
}

int wires_open(const struct wires_options *options, struct wires **result, struct error *error) {
  struct wires *wires = *result = xcalloc(1, sizeof *wires);
  const struct system_options *system = options->peer->options;
  const size_t count = options->count;
  wires->options = *options;
  wires->address = (struct sockaddr_in){.sin_family = AF_INET,
                                        .sin_port = htons((uint16_t)options->port),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  wires->handles = 1;
  wires->items = xcalloc(count, sizeof *wires->items);
  wires->touched = xcalloc(count, sizeof *wires->touched);
  uv_prepare_init(system->loop, &wires->prepare);
  wires->prepare.data = wires;
  uv_prepare_start(&wires->prepare, on_prepare);
  for (size_t i = 0; i < count; i++) {
    wires->items[i].wires = wires;
    wires->items[i].index = i;
  }
  for (size_t i = 0; i < CONNECTING_MAX; i++)
    connect_next(wires);
  const int64_t until_ns = time_monotonic_ns() + SYSTEM_CONNECT_WITHIN_NS;
  while (wires->ready < count && !wires->lost_why && !*system->interrupted && time_monotonic_ns() < until_ns)
    uv_run(system->loop, UV_RUN_ONCE);
  if (wires->ready == count)
    return 0;
  return error_set(error, ERR_UNAVAILABLE, "%s: only %zu of %zu connections were established: %s",
                   options->peer->name, wires->ready, count, wires->lost_why ? wires->lost_why : "timed out");
}

struct bytes *wire_output(struct wires *wires, size_t index) {
  assert(index < wires->options.count);
  touch(&wires->items[index]);
  return &wires->items[index].tcp.output;
}

static void on_prepare_closed(uv_handle_t *prepare) {
  ((struct wires *)prepare->data)->handles--;
}

void wires_close(struct wires *wires) {
  if (!wires)
    return;
  uv_close((uv_handle_t *)&wires->prepare, on_prepare_closed);
  for (size_t i = 0; i < wires->begun; i++)
    tcp_close(&wires->items[i].tcp);
  while (wires->handles > 0)
    uv_run(wires->options.peer->options->loop, UV_RUN_ONCE);
  free(wires->items);
  free(wires->touched);
  free(wires);
}

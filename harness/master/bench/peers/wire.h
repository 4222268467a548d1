/* wire.h: a set of TCP connections to one port, used by the clients of peer systems. All data queued on a
 * connection during one loop iteration is sent in one write. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_PEERS_WIRE_H
#define ASSAY_HARNESS_MASTER_BENCH_PEERS_WIRE_H

#include "harness/master/bench/peers/peer.h"

struct wire_handler {
  /* Called when a connection is established. The handler must call wire_ready() once it is usable. */
  void (*connected)(void *context, size_t index);
  /* Returns the size of the frame at the start of `data` (see struct tcp_stream_kind). If NULL, whatever was
   * read is treated as one frame. */
  size_t (*measure)(const unsigned char *data, size_t size);
  /* Handles a frame. Returns NULL, or the reason why the connection is no longer usable. */
  const char *(*received)(void *context, size_t index, const unsigned char *frame, size_t size);
  /* Appends the data to send now; may be NULL. Called only for connections that wire_output() marked in this
   * loop iteration, or that just connected. */
  void (*gather)(void *context, size_t index, struct bytes *out);
};

struct wires;

struct wires_options {
  const struct peer *peer; /* the peer to connect to; all pointers here must outlive the connections */
  int port;
  size_t count;
  const struct wire_handler *handler;
  void *context; /* passed to the handler */
  /* Called when a connection fails after all connections were ready. */
  void (*lost)(void *context, const char *why);
  void *lost_context;
};

/* Opens the connections and waits up to SYSTEM_CONNECT_WITHIN_NS until all are ready. Sets *wires before it
 * waits, so it is also set on failure. */
int wires_open(const struct wires_options *options, struct wires **wires, struct error *error);

/* Counts one more connection as usable. */
void wire_ready(struct wires *wires);

/* Returns the output buffer of a connection and marks it for flushing. The buffer is valid until the next
 * loop iteration. */
struct bytes *wire_output(struct wires *wires, size_t index);

/* Closes all connections and runs the loop until they are closed. No further callbacks are made. `wires` may
 * be NULL. */
void wires_close(struct wires *wires);

#endif

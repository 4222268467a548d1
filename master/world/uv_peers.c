/* uv_peers.c: sends frames between nodes over TCP.
 *
 * Each node opens one connection to every other node and uses it only for sending. It receives on the
 * connections that the others open. A connection starts with a hello (cluster, sender, receiver and the
 * sender's address). Frames follow, each prefixed with its size as 4 little-endian bytes. Frames to an
 * unreachable peer are dropped, because Raft resends what it needs.
 *
 * The peers are the members of the journal's configuration (meet), initially those from the command line. A
 * non-member that sends a hello is also connected to, for as long as it keeps sending. That is how a node
 * without a configuration learns about its cluster from the leader.
 *
 * Partitions must be detected, and recovered from, quickly. TCP backs off after each retransmission and would
 * stay idle for seconds after the network has healed. A connection is therefore closed after STALL_MS without
 * progress, a connection attempt is limited to CONNECT_MS, and the next attempt starts RETRY_MS later.
 *
 * With TLS (master/rpc/tls.h), both sides need a master certificate. A connection is up once the handshake is
 * done, and its output is encrypted once per loop iteration. */
#include <arpa/inet.h>
#include <assert.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "master/limits.h"
#include "master/world/uv_peers_internal.h"

enum { STALL_MS = 1000, CONNECT_MS = 400, HANDSHAKE_MS = 1500, RETRY_MS = 150, WATCH_MS = 50 };
/* NON_MEMBER_TIMEOUT_NS is how long to stay connected to a silent non-member. Hellos from further nodes are
 * not recorded once OUTGOING_MAX nodes are tracked. */
#define NON_MEMBER_TIMEOUT_NS (10 * NS_PER_S) /* default for non_member_timeout_ns */
#define OUTGOING_MAX 256
#define KEEP_SIZE (2u << 20) /* capacity that the buffers of an idle connection may keep */

enum outgoing_state { OUTGOING_DOWN, OUTGOING_CONNECTING, OUTGOING_HANDSHAKING, OUTGOING_UP };

struct outgoing {
  struct uv_world *world;
  uint64_t id;
  bool member;                     /* false for a node that is not, or no longer, in the configuration */
  int64_t last_contact_ns;         /* time of its last message or membership update */
  struct sockaddr_storage address; /* family 0 if unknown */
  enum outgoing_state state;
  int64_t since_ns;  /* time when the current state was entered */
  struct call *call; /* NULL while the state is OUTGOING_DOWN */
};

/* One connection, or connection attempt, to a peer. */
struct call {
  struct tcp_stream tcp;
  struct outgoing *outgoing;
};

/* -- Outgoing connections -------------------------------------------------------------------------------- */

static void enter(struct outgoing *outgoing, enum outgoing_state state) {
  outgoing->state = state;
  outgoing->since_ns = time_monotonic_ns();
}

static void outgoing_down(struct outgoing *outgoing) {
  if (outgoing->call)
    tcp_close(&outgoing->call->tcp);
  outgoing->call = NULL;
  enter(outgoing, OUTGOING_DOWN);
}

static struct outgoing *outgoing_of(struct tcp_stream *tcp) {
  return CONTAINER_OF(tcp, struct call, tcp)->outgoing;
}

static struct outgoing *find_outgoing(const struct uv_world *world, uint64_t peer) {
  for (size_t i = 0; i < world->outgoing_count; i++)
    if (world->outgoing[i]->id == peer)
      return world->outgoing[i];
  return NULL;
}

static void send_frame(void *context, uint64_t peer, const struct iovec *vectors, size_t vector_count) {
  const struct outgoing *outgoing = find_outgoing(context, peer);
  size_t size = 0;
  for (size_t i = 0; i < vector_count; i++)
    size += vectors[i].iov_len;
  assert(size <= FRAME_LIMIT);
  if (!outgoing || outgoing->state != OUTGOING_UP)
    return;
  struct tcp_stream *tcp = &outgoing->call->tcp;
  const size_t before = tcp_unread(tcp);
  if (before > 0 && before + size > master_limits(NULL)->peer_queue_bytes)
    return;
  bytes_append_le32(&tcp->output, (uint32_t)size);
  tcp_put(tcp, vectors, vector_count);
}

static bool peer_ready(void *context, uint64_t peer) {
  const struct outgoing *outgoing = find_outgoing(context, peer);
  return outgoing && outgoing->state == OUTGOING_UP &&
         tcp_unread(&outgoing->call->tcp) < master_limits(NULL)->peer_ready_bytes;
}

static void on_connected(struct tcp_stream *tcp) {
  struct outgoing *outgoing = outgoing_of(tcp);
  struct bytes *output = &tcp->output;
  enter(outgoing, OUTGOING_UP);
  bytes_append_le32(output, HELLO_SIZE);
  bytes_append_le64(output, HELLO_MAGIC);
  bytes_append_le64(output, outgoing->world->cluster);
  bytes_append_le64(output, outgoing->world->id);
  bytes_append_le64(output, outgoing->id);
  bytes_append_le64(output, 0);
  bytes_append(output, outgoing->world->address, MEMBER_ADDRESS_SIZE);
  bytes_append_le64(output, checksum(output->data + 4, HELLO_SIZE - 8));
  assert(output->size == 4 + HELLO_SIZE);
}

/* Handles the end of a connection. `why` describes a TLS error, or is NULL. */
static void on_ended(struct tcp_stream *tcp, const char *why) {
  struct outgoing *outgoing = outgoing_of(tcp);
  if (why && peers_may_warn(outgoing->world)) {
    char host[64] = "?";
    const struct sockaddr *address = (const struct sockaddr *)&outgoing->address;
    uv_ip_name(address, host, sizeof host);
    log_warn("node %" PRIu64 " at %s port %d %s", outgoing->id, host,
             ntohs(((const struct sockaddr_in *)address)->sin_port) /* same offset for IPv6 */, why);
  }
  outgoing_down(outgoing);
}

/* Peers never send data on this connection, apart from TLS records, so any input is discarded. */
static size_t measure_nothing(const struct tcp_stream *tcp, const unsigned char *data, size_t size) {
  (void)tcp, (void)data;
  return size;
}

static void ignore(struct tcp_stream *tcp, const unsigned char *data, size_t size) {
  (void)tcp, (void)data, (void)size;
}

static void on_closed(struct tcp_stream *tcp) {
  struct uv_world *world = outgoing_of(tcp)->world;
  free(CONTAINER_OF(tcp, struct call, tcp));
  uv_world_release_handle(world);
}

static void dial(struct outgoing *outgoing) {
  static const struct tcp_stream_kind kind = {.measure = measure_nothing,
                                              .frame = ignore,
                                              .malformed = ignore,
                                              .connected = on_connected,
                                              .refused = on_ended,
                                              .ended = on_ended,
                                              .closed = on_closed,
                                              .keep = KEEP_SIZE};
  struct uv_world *world = outgoing->world;
  struct call *call = xcalloc(1, sizeof *call);
  call->outgoing = outgoing;
  outgoing->call = call;
  world->handles++;
  enter(outgoing, OUTGOING_CONNECTING);
  tcp_dial(&call->tcp, &kind, world->loop, (const struct sockaddr *)&outgoing->address, world->tls,
           TLS_MASTER);
  int descriptor;
  const int milliseconds = STALL_MS;
  if (uv_fileno((uv_handle_t *)&call->tcp.tcp, &descriptor) == 0)
    setsockopt(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, &milliseconds, sizeof milliseconds);
}

static void watch_outgoing(struct outgoing *outgoing, int64_t now_ns) {
  static const int64_t limits_ms[] = {
      [OUTGOING_CONNECTING] = CONNECT_MS, [OUTGOING_HANDSHAKING] = HANDSHAKE_MS};
  if (outgoing->state == OUTGOING_CONNECTING && outgoing->call->tcp.open)
    enter(outgoing, OUTGOING_HANDSHAKING);
  const int64_t elapsed_ms = (now_ns - outgoing->since_ns) / NS_PER_MS;
  const bool wanted =
      outgoing->member || now_ns - outgoing->last_contact_ns < outgoing->world->non_member_timeout_ns;
  if (outgoing->state == OUTGOING_DOWN) {
    if (elapsed_ms >= RETRY_MS && wanted && outgoing->address.ss_family != 0)
      dial(outgoing);
  } else if (!wanted || (outgoing->state == OUTGOING_UP
                             ? tcp_stalled_ns(&outgoing->call->tcp, now_ns) >= STALL_MS * NS_PER_MS
                             : elapsed_ms >= limits_ms[outgoing->state])) {
    outgoing_down(outgoing);
  }
}

/* -- Tracking peers -------------------------------------------------------------------------------------- */

static struct outgoing *make_outgoing(struct uv_world *world, uint64_t id) {
  struct outgoing *outgoing = xcalloc(1, sizeof *outgoing);
  *outgoing = (struct outgoing){.world = world, .id = id};
  world->outgoing = xrealloc(world->outgoing, (world->outgoing_count + 1) * sizeof(struct outgoing *));
  world->outgoing[world->outgoing_count++] = outgoing;
  return outgoing;
}

/* Sets a peer's address, taken from the configuration or its hello. If the address changed, closes the
 * connection. */
static void set_address(struct outgoing *outgoing, const struct sockaddr_storage *address) {
  if (memcmp(&outgoing->address, address, sizeof *address) == 0)
    return;
  outgoing->address = *address;
  if (outgoing->state != OUTGOING_DOWN)
    outgoing_down(outgoing);
}

static bool resolve(const char *host, uint16_t port, struct sockaddr_storage *address) {
  *address = (struct sockaddr_storage){0};
  return uv_ip4_addr(host, port, (struct sockaddr_in *)address) == 0 ||
         uv_ip6_addr(host, port, (struct sockaddr_in6 *)address) == 0;
}

static bool resolve_member(const char *text, struct sockaddr_storage *address) {
  struct member_address parts;
  return member_address_parse(text, &parts) && resolve(parts.host, parts.peer_port, address);
}

/* The address in a hello is used only for a non-member, or for a member whose address is unknown. */
void peers_note_hello(struct uv_world *world, uint64_t sender, const char *text) {
  struct outgoing *outgoing = find_outgoing(world, sender);
  struct sockaddr_storage address;
  if (!outgoing && world->outgoing_count < OUTGOING_MAX)
    outgoing = make_outgoing(world, sender);
  if (!outgoing)
    return;
  outgoing->last_contact_ns = time_monotonic_ns();
  if ((!outgoing->member || outgoing->address.ss_family == 0) && resolve_member(text, &address))
    set_address(outgoing, &address);
}

void peers_note_contact(struct uv_world *world, uint64_t sender) {
  struct outgoing *outgoing = find_outgoing(world, sender);
  if (outgoing)
    outgoing->last_contact_ns = time_monotonic_ns();
}

static void meet(void *context, uint64_t peer, const char *text) {
  struct uv_world *world = context;
  struct outgoing *outgoing = find_outgoing(world, peer);
  struct sockaddr_storage address;
  if (!outgoing && text)
    outgoing = make_outgoing(world, peer);
  if (!outgoing)
    return;
  outgoing->member = text != NULL;
  outgoing->last_contact_ns = time_monotonic_ns();
  if (text && resolve_member(text, &address))
    set_address(outgoing, &address);
}

bool peers_may_warn(struct uv_world *world) {
  char more[LOG_MORE_SIZE];
  return log_limit_allows(&world->warning_limit, time_monotonic_ns(), more);
}

/* -- Timer, setup and teardown --------------------------------------------------------------------------- */

static void watch(uv_timer_t *timer) {
  struct uv_world *world = timer->data;
  const int64_t now_ns = time_monotonic_ns();
  for (size_t i = 0; i < world->outgoing_count; i++)
    watch_outgoing(world->outgoing[i], now_ns);
  peers_watch_incoming(world, now_ns);
}

void uv_peers_flush(struct uv_world *world) {
  for (size_t i = 0; i < world->outgoing_count; i++)
    if (world->outgoing[i]->call)
      tcp_flush(&world->outgoing[i]->call->tcp);
}

static void receive(void *context,
                    void (*frame_received)(void *owner, uint64_t peer, const void *frame, size_t size),
                    void *owner) {
  struct uv_world *world = context;
  world->frame_received = frame_received;
  world->receiver = owner;
}

void uv_peers_functions(struct world *interface) {
  interface->send = send_frame;
  interface->meet = meet;
  interface->peer_ready = peer_ready;
  interface->receive = receive;
}

static int parse_address(const struct uv_world_member *member, struct sockaddr_storage *address,
                         struct error *error) {
  if (resolve(member->host, member->port, address))
    return 0;
  return error_set(error, ERR_BAD_INPUT, "'%s', the host of member %" PRIu64 ", is not a numeric address",
                   member->host, member->id);
}

int uv_peers_open(struct uv_world *world, const struct uv_world_options *options, struct error *error) {
  list_init(&world->incoming);
  uv_timer_init(world->loop, &world->watch);
  world->watch.data = world;
  world->handles++;
  world->non_member_timeout_ns =
      options->non_member_timeout_ns > 0 ? options->non_member_timeout_ns : NON_MEMBER_TIMEOUT_NS;
  if (options->address)
    snprintf(world->address, sizeof world->address, "%s", options->address);
  bool listening = false;
  for (size_t i = 0; i < options->member_count; i++) {
    const struct uv_world_member *member = &options->members[i];
    struct sockaddr_storage address;
    int status = parse_address(member, &address, error);
    if (status == 0 && member->id == options->id) {
      status = peers_listen(world, member, &address, error);
      listening = true;
    }
    if (status != 0)
      return status;
    if (member->id != options->id) {
      struct outgoing *outgoing = make_outgoing(world, member->id);
      outgoing->member = true;
      outgoing->address = address;
    }
  }
  if (!listening)
    return error_set(error, ERR_BAD_INPUT, "node %" PRIu64 " is not among the members", options->id);
  watch(&world->watch);
  uv_timer_start(&world->watch, watch, WATCH_MS, WATCH_MS);
  return 0;
}

void uv_peers_close(struct uv_world *world) {
  if (!world->watch.data)
    return;
  for (size_t i = 0; i < world->outgoing_count; i++)
    outgoing_down(world->outgoing[i]);
  peers_close_incoming(world);
  uv_world_close_handle(world, (uv_handle_t *)&world->watch, NULL);
  if (world->listener.data)
    uv_world_close_handle(world, (uv_handle_t *)&world->listener, NULL);
}

void uv_peers_free(struct uv_world *world) {
  for (size_t i = 0; i < world->outgoing_count; i++)
    free(world->outgoing[i]);
  free(world->outgoing);
}

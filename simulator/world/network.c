/* network.c: frames between nodes, and messages between clients and nodes.
 *
 * A link is one-directional and has its own random stream, from which each frame takes one number. A frame in
 * flight when its link is cut is lost, even if the link is back before it would arrive. So is a frame to or
 * from a machine that is wiped meanwhile. */
#include <assert.h>
#include <stdlib.h>

#include "simulator/world/world_internal.h"

#define SLOW_MOST 100 /* maximum slowdown factor of a slow frame */

static void trace_frame(struct sim_world *world, const char *kind, size_t node, size_t peer, uint64_t frame,
                        const char *text, size_t size) {
  if (world->options.trace)
    sim_trace(world, kind, (int)node, (int)peer, frame, "%s%s%zu bytes", text, *text ? ", " : "", size);
}

static void trace_send(struct sim_world *world, size_t node, size_t peer, uint64_t frame, const void *data,
                       size_t size) {
  if (!world->options.trace)
    return;
  char text[200] = "";
  if (world->options.frame_print)
    world->options.frame_print(data, size, text, sizeof text);
  trace_frame(world, "send", node, peer, frame, text, size);
}

/* -- frames --------------------------------------------------------------------------------------------- */

struct sim_frame {
  struct sim_event event; /* belongs to the receiving node */
  struct sim_world_node *from;
  uint64_t number, cuts, machine_from, machine_to;
  uint64_t sent_at; /* transition; 0 for a replayed frame */
  uint64_t checksum;
  size_t size;
  unsigned char data[];
};

static struct sim_link *link_of(const struct sim_frame *frame) {
  const struct sim_world_node *to = frame->event.node;
  return &to->sim->links[frame->from->number][to->number];
}

static const char *why_lost(const struct sim_frame *frame, bool happens) {
  const struct sim_world_node *to = frame->event.node;
  const struct sim_link *link = link_of(frame);
  if (!happens)
    return "the node is down";
  if (!link->up || link->cuts != frame->cuts)
    return "the link was cut";
  if (frame->machine_from != frame->from->machine || frame->machine_to != to->machine)
    return "the machine was replaced";
  return to->received ? NULL : "the node is not receiving";
}

static void deliver(struct sim_event *event, bool happens) {
  struct sim_frame *frame = CONTAINER_OF(event, struct sim_frame, event);
  struct sim_world_node *to = event->node;
  struct sim_world *world = to->sim;
  if (frame->from->delayed && happens) {
    list_append(&frame->from->held, event);
    return;
  }
  const char *lost = why_lost(frame, happens);
  if (lost) {
    trace_frame(world, "drop", to->number, frame->from->number, frame->number, lost, frame->size);
  } else {
    trace_frame(world, "deliver", to->number, frame->from->number, frame->number, "", frame->size);
    uint64_t *heard = &to->heard.peers[frame->from->number];
    if (*heard < frame->sent_at)
      *heard = frame->sent_at;
    link_of(frame)->delivered = frame->checksum;
    to->received(to->receiver, frame->from->number + 1, frame->data, frame->size);
  }
  pool_give(&world->pool, frame, sizeof *frame + frame->size);
}

static int64_t draw_delay(const struct environment *environment, uint64_t *draw) {
  const int64_t delay = environment->delay_ns + draw_up_to(draw, environment->jitter_ns);
  if (draw_chance(draw, environment->slow_frame))
    return delay * (1 + draw_up_to(draw, SLOW_MOST - 1));
  draw_bits(draw); /* consume the same amount of randomness in both cases */
  return delay;
}

static struct sim_frame *new_frame(struct sim_world_node *from, struct sim_world_node *to,
                                   const struct sim_link *link, size_t size) {
  struct sim_frame *frame = pool_take(&from->sim->pool, sizeof *frame + size);
  frame->event = (struct sim_event){.kind = EVENT_FRAME, .run = deliver, .node = to};
  frame->from = from;
  frame->number = ++from->sim->frames;
  frame->cuts = link->cuts;
  frame->machine_from = from->machine;
  frame->machine_to = to->machine;
  frame->sent_at = from->sim->transitions;
  frame->size = size;
  return frame;
}

/* Sends an archived frame, if `old` is not NULL, as if it were the response to `request`. */
static void respond_with(const struct sim_frame *request, const struct bytes *old, uint64_t *draw) {
  if (!old)
    return;
  struct sim_world_node *from = request->event.node, *to = request->from;
  struct sim_world *world = to->sim;
  struct sim_frame *frame = new_frame(from, to, &world->links[from->number][to->number], old->size);
  memcpy(frame->data, old->data, old->size);
  frame->checksum = checksum(old->data, old->size);
  frame->sent_at = 0;
  sim_trace(world, "fault", (int)to->number, -1, 0, "a frame from before its restart is sent again");
  trace_send(world, from->number, to->number, frame->number, frame->data, frame->size);
  sim_schedule(world, &frame->event, world->now_ns + draw_delay(&world->options.environment, draw));
}

/* Archives a frame, and sends its sender frames that were meant for its earlier incarnations. */
static void replay_old_frames(const struct sim_frame *frame, uint64_t *draw) {
  const struct sim_world_node *from = frame->from, *to = frame->event.node;
  struct sim_link *back = &from->sim->links[to->number][from->number];
  archive_add(&link_of(frame)->archive, back->delivered, to->incarnation,
              text_make(frame->data, frame->size));
  respond_with(frame, archive_take_response(&back->archive, frame->checksum, from->incarnation), draw);
  if (draw_chance(draw, from->sim->options.environment.replay))
    respond_with(frame, archive_take_any(&back->archive, draw_bits(draw), from->incarnation), draw);
}

void sim_network_forget(struct sim_world_node *node) {
  for (size_t peer = 0; peer < node->sim->node_count; peer++) {
    archive_clear(&node->sim->links[node->number][peer].archive);
    archive_clear(&node->sim->links[peer][node->number].archive);
  }
}

static void send_frame(void *context, uint64_t peer, const struct iovec *vectors, size_t vector_count) {
  struct sim_world_node *node = context;
  struct sim_world *world = node->sim;
  assert(peer >= 1 && peer <= world->node_count && peer != node->number + 1);
  if (!node->alive)
    return;
  struct sim_world_node *to = &world->nodes[peer - 1];
  struct sim_link *link = &world->links[node->number][to->number];
  const struct environment *environment = &world->options.environment;
  size_t size = 0;
  for (size_t i = 0; i < vector_count; i++)
    size += vectors[i].iov_len;
  struct sim_frame *frame = new_frame(node, to, link, size);
  unsigned char *at = frame->data;
  for (size_t i = 0; i < vector_count; i++) {
    if (vectors[i].iov_len > 0)
      memcpy(at, vectors[i].iov_base, vectors[i].iov_len);
    at += vectors[i].iov_len;
  }
  frame->checksum = checksum(frame->data, size);
  sim_fold(world, frame->checksum);
  trace_send(world, node->number, to->number, frame->number, frame->data, size);
  sim_durability_send(node, frame->data, size);
  uint64_t draw = random_next(&link->random);
  const bool lost = draw_chance(&draw, environment->loss),
             twice = draw_chance(&draw, environment->duplication);
  if (!link->up || lost) {
    trace_frame(world, "drop", to->number, node->number, frame->number, lost ? "lost" : "the link is cut",
                size);
    pool_give(&world->pool, frame, sizeof *frame + size);
    return;
  }
  sim_schedule(world, &frame->event, world->now_ns + draw_delay(environment, &draw));
  if (twice) {
    struct sim_frame *copy = new_frame(node, to, link, size);
    memcpy(copy->data, frame->data, size);
    copy->number = frame->number;
    copy->checksum = frame->checksum;
    sim_schedule(world, &copy->event, world->now_ns + draw_delay(environment, &draw));
  }
  if (environment->replay > 0)
    replay_old_frames(frame, &draw);
}

/* Does nothing, because simulated peers are addressed by id. */
static void meet(void *context, uint64_t peer, const char *address) {
  (void)context;
  (void)peer;
  (void)address;
}

static bool peer_ready(void *context, uint64_t peer) {
  const struct sim_world_node *node = context;
  return node->sim->links[node->number][peer - 1].up;
}

static void receive(void *context,
                    void (*received)(void *owner, uint64_t peer, const void *frame, size_t size),
                    void *owner) {
  struct sim_world_node *node = context;
  node->received = received;
  node->receiver = owner;
}

void sim_network_functions(struct world *interface) {
  interface->send = send_frame;
  interface->meet = meet;
  interface->peer_ready = peer_ready;
  interface->receive = receive;
}

void sim_network_open(struct sim_world *world) {
  for (size_t from = 0; from < world->node_count; from++) {
    struct sim_world_node *node = &world->nodes[from];
    node->clients.up = true;
    sim_stream(world, "clients", from, &node->clients.random);
    for (size_t to = 0; to < world->node_count; to++) {
      world->links[from][to].up = true;
      sim_stream(world, "link", from * NODES_MAX + to, &world->links[from][to].random);
    }
  }
}

void sim_link(struct sim_world *world, size_t from, size_t to, bool up) {
  struct sim_link *link = &world->links[from][to];
  if (link->up && !up)
    link->cuts++;
  link->up = up;
}

void sim_delay_link(struct sim_world *world, size_t from, bool delayed) {
  struct sim_world_node *node = &world->nodes[from];
  node->delayed = delayed;
  if (!delayed)
    list_move(&node->held, &world->ready);
}

void sim_set_environment(struct sim_world *world, const struct environment *environment) {
  for (size_t i = 0; i < world->node_count; i++)
    if (environment->clock_drift[i] != world->options.environment.clock_drift[i])
      sim_drift_clock(world, i, environment->clock_drift[i]);
  world->options.environment = *environment;
}

const struct environment *sim_environment(const struct sim_world *world) {
  return &world->options.environment;
}

/* -- clients -------------------------------------------------------------------------------------------- */

struct sim_message {
  struct sim_event event; /* belongs to the node if the message goes to it */
  struct sim_world_node *node;
  uint64_t cuts;
  void (*run)(void *owner, bool happens);
  void *owner;
};

static void arrive(struct sim_event *event, bool happens) {
  struct sim_message *message = CONTAINER_OF(event, struct sim_message, event);
  struct sim_world_node *node = message->node;
  const bool arrives = happens && node->clients.up && node->clients.cuts == message->cuts;
  void (*run)(void *owner, bool arrived) = message->run;
  void *owner = message->owner;
  pool_give(&node->sim->pool, message, sizeof *message);
  run(owner, arrives);
}

void sim_client_link(struct sim_world *world, size_t node, bool up) {
  struct client_link *link = &world->nodes[node].clients;
  if (link->up && !up)
    link->cuts++;
  link->up = up;
}

void sim_client_message(struct sim_world *world, size_t client, size_t number, bool to_node,
                        void (*run)(void *owner, bool happens), void *owner) {
  assert(client < CLIENTS_MAX);
  struct sim_world_node *node = &world->nodes[number];
  struct client_link *link = &node->clients;
  struct sim_message *message = pool_take(&world->pool, sizeof *message);
  message->event = (struct sim_event){.kind = EVENT_MESSAGE, .run = arrive};
  message->node = node;
  message->cuts = link->up ? link->cuts : link->cuts - 1;
  message->run = run;
  message->owner = owner;
  if (to_node) {
    message->event.node = node;
    message->event.incarnation = node->alive ? node->incarnation : UINT64_MAX;
  }
  uint64_t draw = random_next(&link->random);
  int64_t at_ns = world->now_ns + draw_delay(&world->options.environment, &draw);
  int64_t *last_ns = &link->last_ns[client][to_node];
  if (at_ns < *last_ns)
    at_ns = *last_ns;
  *last_ns = at_ns;
  sim_schedule(world, &message->event, at_ns);
}

#include "systems/clients/etcd_watches.h"

#include <inttypes.h>
#include <stdlib.h>

#include "etcd.pb-c.h"
#include "systems/clients/etcd_calls.h"

#define POLL_EVENTS_MAX 200

/* In `events`, it is followed by its entry as JSON. */
struct queued_event {
  int64_t revision;
  size_t size;
};

struct etcd_watch {
  struct etcd_watch *next;
  struct grpc *grpc;
  int32_t stream;   /* 0 once it has ended */
  int64_t client;   /* As in struct question */
  int64_t position; /* The offset of the poll that continues it */
  int64_t first;    /* If a compaction has ended it, the first revision that remains; otherwise 0 */
  struct bytes events;
  size_t taken; /* The bytes of `events` that polls have returned */
  size_t key_size;
  char key[];
};

static void stop(struct etcd_watch *watch) {
  if (watch->stream != 0)
    grpc_cancel(watch->grpc, watch->stream);
  watch->stream = 0;
}

static void queue_event(struct etcd_watch *watch, const Etcdserverpb__Event *event) {
  struct queued_event queued = {event->kv->mod_revision};
  const size_t at = watch->events.size;
  bytes_append(&watch->events, &queued, sizeof queued);
  if (event->type == ETCDSERVERPB__EVENT__TYPE__DELETE)
    bytes_append_format(&watch->events, "null");
  else
    stored_value_append(&watch->events, text_make(event->kv->value.data, event->kv->value.len));
  queued.size = watch->events.size - at - sizeof queued;
  memcpy(watch->events.data + at, &queued, sizeof queued);
}

static void on_message(void *context, const unsigned char *message, size_t size) {
  struct etcd_watch *watch = context;
  Etcdserverpb__WatchResponse *response = etcdserverpb__watch_response__unpack(NULL, size, message);
  for (size_t i = 0; response && i < response->n_events; i++)
    if (response->events[i]->kv)
      queue_event(watch, response->events[i]);
  watch->first = response ? response->compact_revision : 0;
  if (!response || response->canceled || watch->first != 0)
    stop(watch);
  etcdserverpb__watch_response__free_unpacked(response, NULL);
}

static void on_ended(void *context, int, const unsigned char *, size_t) {
  ((struct etcd_watch *)context)->stream = 0;
}

/* The revision 0 would mean the present. */
static void start(struct etcd_watch *watch, int64_t from) {
  Etcdserverpb__WatchCreateRequest create = ETCDSERVERPB__WATCH_CREATE_REQUEST__INIT;
  Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
  struct bytes message = {0};
  stop(watch);
  bytes_clear(&watch->events);
  watch->taken = 0;
  watch->first = 0;
  watch->position = from;
  create.key = (ProtobufCBinaryData){watch->key_size, (uint8_t *)watch->key};
  create.start_revision = from > 0 ? from : 1;
  request.create_request = &create;
  etcd_pack(&message, &request.base);
  watch->stream =
      grpc_stream(watch->grpc, "/etcdserverpb.Watch/Watch", &message, on_message, on_ended, watch);
}

static struct etcd_watch *find(const struct etcd_watches *watches, const struct question *poll) {
  struct etcd_watch *watch = watches->first;
  while (watch &&
         (watch->client != poll->client || !text_equal(text_make(watch->key, watch->key_size), poll->key)))
    watch = watch->next;
  return watch;
}

static bool has_report(const struct etcd_watch *watch) {
  return watch->taken < watch->events.size || watch->first != 0;
}

bool etcd_watches_prepare(struct etcd_watches *watches, struct grpc *grpc, const struct question *poll) {
  struct etcd_watch *watch = find(watches, poll);
  if (!watch) {
    watch = xmalloc(sizeof *watch + poll->key.size);
    *watch = (struct etcd_watch){watches->first, grpc, .client = poll->client, .key_size = poll->key.size};
    memcpy(watch->key, poll->key.data, poll->key.size);
    watches->first = watch;
  }
  if (watch->position != poll->offset || (watch->stream == 0 && !has_report(watch)))
    start(watch, poll->offset);
  return has_report(watch);
}

static void take_events(struct etcd_watch *watch, struct bytes *json) {
  bytes_append_u8(json, '[');
  for (int count = 0; count < POLL_EVENTS_MAX && watch->taken < watch->events.size; count++) {
    struct queued_event event;
    memcpy(&event, watch->events.data + watch->taken, sizeof event);
    bytes_append_format(json, "%s[%" PRId64 ",%.*s]", count > 0 ? "," : "", event.revision, (int)event.size,
                        (const char *)watch->events.data + watch->taken + sizeof event);
    watch->taken += sizeof event + event.size;
    watch->position = event.revision < watch->position ? watch->position : event.revision + 1;
  }
  bytes_append_u8(json, ']');
  if (watch->taken == watch->events.size) {
    bytes_clear(&watch->events);
    watch->taken = 0;
  }
}

void etcd_watches_answer(struct etcd_watches *watches, struct question *poll) {
  struct etcd_watch *watch = find(watches, poll);
  assert(watch);
  /* After a timeout, the events belong to the client's next poll, which may have moved the watch already. */
  if (!question_is_awaited(poll) || watch->position != poll->offset ||
      (watch->stream == 0 && !has_report(watch))) {
    question_refuse(poll, "the watch has ended");
    return;
  }
  struct bytes json = {0};
  if (watch->events.size > 0 || watch->first == 0) {
    take_events(watch, &json);
  } else {
    bytes_append_format(&json, "{\"trimmed\":%" PRId64 "}", watch->first);
    watch->first = 0;
  }
  question_answer(poll, text_of_bytes(&json));
  bytes_free(&json);
}

void etcd_watches_free(struct etcd_watches *watches) {
  while (watches->first) {
    struct etcd_watch *watch = watches->first;
    watches->first = watch->next;
    bytes_free(&watch->events);
    free(watch);
  }
}

#include "systems/clients/zookeeper_calls.h"

#include <stdlib.h>

#define SESSION_TIMEOUT_MS 30000
#define PING_EVERY_NS (5 * NS_PER_S)

struct expected {
  int32_t xid;
  enum jute_operation operation;
  zookeeper_done *done; /* NULL for a sync, whose error the next call reports */
  void *context;
};

struct zookeeper_calls {
  struct bytes out;
  bool ready;
  int32_t xid;
  int64_t pinged_ns;
  int32_t sync_error;
  struct expected *expected; /* ring buffer; responses arrive in request order */
  size_t first, count, capacity;
};

struct zookeeper_calls *zookeeper_calls_new(void) {
  struct zookeeper_calls *calls = xcalloc(1, sizeof *calls);
  jute_connect(&calls->out, SESSION_TIMEOUT_MS, &(struct jute_session){0});
  return calls;
}

bool zookeeper_calls_ready(const struct zookeeper_calls *calls) {
  return calls->ready;
}

static struct expected take_expected(struct zookeeper_calls *calls) {
  const struct expected expected = calls->expected[calls->first];
  calls->first = (calls->first + 1) % calls->capacity;
  calls->count--;
  return expected;
}

void zookeeper_calls_free(struct zookeeper_calls *calls) {
  if (!calls)
    return;
  while (calls->count > 0) {
    const struct expected expected = take_expected(calls);
    if (expected.done)
      expected.done(expected.context, JUTE_CONNECTION_LOSS, (struct text){0});
  }
  free(calls->expected);
  bytes_free(&calls->out);
  free(calls);
}

/* Registers a pending request and returns its xid, which wraps from 2^31 - 1 to 1. */
static int32_t expect(struct zookeeper_calls *calls, enum jute_operation operation, zookeeper_done *done,
                      void *context) {
  if (calls->count == calls->capacity) {
    const size_t capacity = 2 * calls->capacity + 16;
    struct expected *expected = xcalloc(capacity, sizeof *expected);
    for (size_t i = 0; i < calls->count; i++)
      expected[i] = calls->expected[(calls->first + i) % calls->capacity];
    free(calls->expected);
    calls->expected = expected;
    calls->first = 0;
    calls->capacity = capacity;
  }
  calls->xid = calls->xid == INT32_MAX ? 1 : calls->xid + 1;
  calls->expected[(calls->first + calls->count++) % calls->capacity] =
      (struct expected){calls->xid, operation, done, context};
  return calls->xid;
}

void zookeeper_call(struct zookeeper_calls *calls, const struct zookeeper_request *request,
                    zookeeper_done *done, void *context) {
  struct bytes *out = &calls->out;
  const char *path = request->path;
  assert(calls->ready);
  if (request->sync)
    jute_sync(out, expect(calls, JUTE_SYNC, NULL, NULL), path);
  const int32_t xid = expect(calls, request->operation, done, context);
  if (request->operation == JUTE_CREATE)
    jute_create(out, xid, path, request->value, JUTE_PERSISTENT);
  else if (request->operation == JUTE_GET)
    jute_get(out, xid, path);
  else if (request->operation == JUTE_CHILDREN)
    jute_children(out, xid, path);
  else if (request->operation == JUTE_DELETE)
    jute_delete(out, xid, path);
  else
    jute_set(out, xid, path, request->value);
}

static bool is_listing(struct jute_answer *answer) {
  struct jute_text name;
  int32_t left = jute_read_children(answer);
  while (left > 0 && jute_read_path(answer, &name))
    left--;
  return left == 0;
}

static const char *take_answer(struct zookeeper_calls *calls, const unsigned char *frame, size_t size) {
  struct jute_answer answer;
  struct jute_text value = {0};
  if (!jute_read_answer(frame, size, &answer))
    return "malformed response";
  if (answer.xid == JUTE_XID_PING || answer.xid == JUTE_XID_EVENT)
    return NULL;
  if (calls->count == 0 || calls->expected[calls->first].xid != answer.xid)
    return "response out of order";
  const enum jute_operation operation = calls->expected[calls->first].operation;
  if (operation == JUTE_CHILDREN)
    value =
        (struct jute_text){(const char *)frame + size - reader_left(&answer.body), reader_left(&answer.body)};
  if (answer.error == JUTE_OK && ((operation == JUTE_GET && !jute_read_path(&answer, &value)) ||
                                  (operation == JUTE_CHILDREN && !is_listing(&answer))))
    return "malformed response";
  const struct expected expected = take_expected(calls);
  /* After a failed sync any result may be stale, including NO_NODE. */
  const int32_t error = calls->sync_error != JUTE_OK ? calls->sync_error : answer.error;
  calls->sync_error = expected.done ? JUTE_OK : error;
  if (expected.done)
    expected.done(expected.context, error, text_make(value.text, value.size));
  return NULL;
}

const char *zookeeper_calls_receive(struct zookeeper_calls *calls, const unsigned char *frame, size_t size) {
  struct jute_connected connected;
  if (calls->ready)
    return take_answer(calls, frame, size);
  if (!jute_read_connected(frame, size, &connected) || connected.timeout_ms <= 0)
    return "the session was refused";
  calls->ready = true;
  return NULL;
}

void zookeeper_calls_gather(struct zookeeper_calls *calls, int64_t now_ns, struct bytes *out) {
  if (calls->ready && now_ns - calls->pinged_ns >= PING_EVERY_NS) {
    jute_ping(&calls->out);
    calls->pinged_ns = now_ns;
  }
  bytes_append(out, calls->out.data, calls->out.size);
  bytes_clear(&calls->out);
}

/* zookeeper_calls.h: ZooKeeper requests over one connection with its own session, for the built-in ZooKeeper
 * client and the benchmark. Like grpc.h, it does no I/O. For a session that must outlive its connection, see
 * master/zookeeper/session.h. */
#ifndef ASSAY_SYSTEMS_CLIENTS_ZOOKEEPER_CALLS_H
#define ASSAY_SYSTEMS_CLIENTS_ZOOKEEPER_CALLS_H

#include "master/zookeeper/jute.h"

struct zookeeper_calls;

/* Starts a session on a newly established connection. */
struct zookeeper_calls *zookeeper_calls_new(void);
/* Frees the session. Pending calls complete with JUTE_CONNECTION_LOSS. Accepts NULL. */
void zookeeper_calls_free(struct zookeeper_calls *calls);

/* Returns true once the server has accepted the session. No calls may be made before that. */
bool zookeeper_calls_ready(const struct zookeeper_calls *calls);

struct zookeeper_request {
  enum jute_operation operation; /* create, delete, get, set or children */
  const char *path, *value;
  bool sync; /* make the server catch up with the leader first */
};

/* Receives a result. `error` is a ZooKeeper error code (enum jute_error). `value` is the data of a get, or
 * the encoded listing for jute_read_children(), and is valid during the callback. */
typedef void zookeeper_done(void *context, int32_t error, struct text value);

/* Starts a request. `done` is called once, from one of the functions below or zookeeper_calls_free(). */
void zookeeper_call(struct zookeeper_calls *calls, const struct zookeeper_request *request,
                    zookeeper_done *done, void *context);

/* Processes one frame (jute_frame()). Returns NULL, or the reason why the connection is unusable. */
const char *zookeeper_calls_receive(struct zookeeper_calls *calls, const unsigned char *frame, size_t size);
/* Appends the bytes to send, including pings. Call it at least every few seconds to keep the session
 * alive. */
void zookeeper_calls_gather(struct zookeeper_calls *calls, int64_t now_ns, struct bytes *out);

#endif

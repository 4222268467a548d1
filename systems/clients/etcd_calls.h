/* etcd_calls.h: etcd requests over a gRPC connection (grpc.h), for the built-in etcd client and the
 * benchmark. */
#ifndef ASSAY_SYSTEMS_CLIENTS_ETCD_CALLS_H
#define ASSAY_SYSTEMS_CLIENTS_ETCD_CALLS_H

#include "systems/clients/grpc.h"

enum etcd_request_kind {
  ETCD_GET,  /* reads one key; like ETCD_LIST, it is linearizable */
  ETCD_LIST, /* lists the keys below `key`, a directory without a trailing slash */
  ETCD_PUT,
  ETCD_DELETE,
  ETCD_SWAP,    /* puts only if the current value is `expected` */
  ETCD_COMPACT, /* drops the changes before `revision` */
  ETCD_STATUS,
  ETCD_FIND_MEMBER, /* looks up the member named `key` */
  ETCD_MOVE_LEADER, /* transfers leadership to `member`; must be sent to the leader */
  ETCD_HASH,        /* returns a hash of the node's keys and their history */
};

struct etcd_request {
  enum etcd_request_kind kind;
  struct text key, value, expected; /* need to be valid only during etcd_call() */
  uint64_t member;
  int64_t revision;
  bool by_version; /* for ETCD_SWAP: `expected` is the key's version as JSON, and not its value */
};

/* Valid during the callback. */
struct etcd_answer {
  const char *error;      /* NULL on success; otherwise a static name, and the outcome is unknown */
  struct text error_text; /* the server's description of the error; may be empty */
  size_t count;           /* number of keys found, deleted or put */
  struct text value;      /* result of ETCD_GET */
  int64_t version;        /* of that value */
  /* ETCD_STATUS, ETCD_HASH: the responding node's id. ETCD_FIND_MEMBER: the id of the member found, or 0 if
   * there is none. */
  uint64_t member;
  uint64_t leader;  /* id of the leader according to this node */
  int64_t revision; /* of the store, which after a change is that of the change */
  uint32_t hash;
};

typedef void etcd_done(void *context, const struct etcd_answer *answer);

/* Starts a request. `done` is called once, from grpc_receive() or grpc_free(). */
void etcd_call(struct grpc *grpc, const struct etcd_request *request, etcd_done *done, void *context);

/* Stores a message in `out` as the request of a gRPC call. */
struct ProtobufCMessage;
void etcd_pack(struct bytes *out, const struct ProtobufCMessage *message);

#endif

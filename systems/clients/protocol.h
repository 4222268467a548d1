/* protocol.h: the interface between builtin.c and the protocol of one system. builtin.c handles the input and
 * output lines, the connection and the timeouts. */
#ifndef ASSAY_SYSTEMS_CLIENTS_PROTOCOL_H
#define ASSAY_SYSTEMS_CLIENTS_PROTOCOL_H

#include "systems/clients/builtin.h"

enum asked_function {
  ASKED_WRITE, /* also "put" */
  ASKED_READ,  /* also "get" */
  ASKED_CAS,
  ASKED_DELETE,
  ASKED_EXISTS,
  ASKED_POLL,
  ASKED_TRIM,
  ASKED_PRIMARY,
  ASKED_TRANSFER,
  ASKED_DIGEST,
};
#define ASKED_BIT(function) (1u << (function))

/* One request. Values are raw JSON; the value of a transfer is a node name. */
struct question {
  enum asked_function function;
  struct text key, value, expected;
  int64_t offset; /* the value of a poll or a trim */
  int64_t client; /* the logical client, or -1 if the request names none */
  enum builtin_model model;
  void *speaker; /* the protocol state that it was sent with */
};

/* The protocol must call exactly one of the next three functions for each question, from any of its
 * callbacks. The question is invalid afterwards. */

/* Reports success. `value` is JSON, or has NULL data if there is no value. */
void question_answer(struct question *question, struct text value);
/* Reports that the request certainly had no effect. */
void question_refuse(struct question *question, const char *error);
/* Reports an unknown outcome: "info" for a mutation, "fail" for anything else. */
void question_lose(struct question *question, const char *error);

/* Returns false if the question has timed out, so that its result will be dropped. */
bool question_is_awaited(const struct question *question);

/* Appends a value from the system as JSON: as it is, or else as a string. */
void stored_value_append(struct bytes *json, struct text value);

struct connection;

/* Reports that the node is ready for all functions. */
void connection_ready(struct connection *connection);

struct protocol {
  const char *name;
  bool has_revisions; /* it supports every enum builtin_model */
  unsigned functions; /* ASKED_BIT mask of the supported functions */
  unsigned at_once;   /* ASKED_BIT mask of the functions that may be sent before connection_ready() */
  /* How long a request waits for a connection that the node refuses. Without it, the refusals during an
   * election of ZooKeeper can outnumber the other results so far that a run is vacuous. */
  int64_t reconnect_limit_ns;
  /* Returns the size of the frame at `data`; see struct tcp_stream_kind. If NULL, data is passed on as it
   * arrives. */
  size_t (*measure)(const unsigned char *data, size_t size);
  /* Called when the connection is writable. Returns the `speaker` state for the other callbacks. */
  void *(*begin)(struct connection *connection);
  /* Processes received data. Returns NULL, or the reason why the connection is unusable. */
  const char *(*received)(void *speaker, const unsigned char *data, size_t size);
  void (*ask)(void *speaker, struct question *question);
  /* Appends the bytes to send. Called in every loop iteration, at least several times per second. */
  void (*gather)(void *speaker, struct bytes *out);
  /* Called when the connection ends. Must call question_lose() for all pending questions. */
  void (*end)(void *speaker);
  /* For a node that tells its role only on a connection of its own, as ZooKeeper does. The query `primary`
   * then sends `role_request` there, and `take_role` gets all that the node sent before it hung up. */
  const char *role_request;
  void (*take_role)(struct question *question, const char *response);
};

extern const struct protocol protocol_etcd, protocol_zookeeper;

#endif

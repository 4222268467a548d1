/* grpc.h: the client side of one gRPC connection, for any number of concurrent calls over HTTP/2
 * (libnghttp2). It does no I/O: the caller passes in received bytes and collects the bytes to send. */
#ifndef ASSAY_SYSTEMS_CLIENTS_GRPC_H
#define ASSAY_SYSTEMS_CLIENTS_GRPC_H

#include "base/base.h"

struct grpc;

/* Creates a connection. `authority`, e.g. "127.0.0.1:2379", must outlive it. */
struct grpc *grpc_new(const char *authority);
/* Frees the connection. Pending calls complete with status -1. Accepts NULL. */
void grpc_free(struct grpc *grpc);

/* `status` is the call's gRPC status, or -1 if the stream ended without one. `message` is the response if the
 * status is 0, and otherwise the server's error text, which may be empty. It is valid during the callback
 * only. */
typedef void grpc_done(void *context, int status, const unsigned char *message, size_t size);

/* grpc_call() calls `method`, a static string such as "/package.Service/Method", and takes ownership of
 * `request`. The message starts at offset GRPC_PREFIX; the bytes before it are filled in. */
#define GRPC_PREFIX 5u
void grpc_call(struct grpc *grpc, const char *method, struct bytes *request, grpc_done *done, void *context);

/* Like grpc_call(), for a method that responds with a stream. `each` gets every message, and may
 * cancel the call. `done` never gets one. Returns an id for grpc_cancel(). */
typedef void grpc_each(void *context, const unsigned char *message, size_t size);
int32_t grpc_stream(struct grpc *grpc, const char *method, struct bytes *request, grpc_each *each,
                    grpc_done *done, void *context);
/* Cancels a stream that is not done yet. Neither callback is called again. */
void grpc_cancel(struct grpc *grpc, int32_t stream);

/* Processes received bytes. Returns NULL, or the reason why the connection is unusable. */
const char *grpc_receive(struct grpc *grpc, const void *data, size_t size);

/* Appends the bytes to send to `out`. */
void grpc_gather(struct grpc *grpc, struct bytes *out);

/* Returns the static name of a call's status, or NULL for 0. */
const char *grpc_status_name(int status);

#endif

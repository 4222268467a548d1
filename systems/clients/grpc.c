#include "systems/clients/grpc.h"

#include <assert.h>
#include <nghttp2/nghttp2.h>
#include <stdlib.h>

#define STREAM_WINDOW (1 << 20)
#define CONNECTION_WINDOW (16 << 20)
#define ANSWER_MAX (16u << 20)

struct grpc_call {
  struct bytes request;
  size_t sent;
  struct bytes answer;
  struct bytes error_text; /* the grpc-message header */
  int status;
  int32_t stream;
  grpc_each *each; /* NULL for a call with one response */
  grpc_done *done; /* NULL once it is cancelled */
  void *context;
  bool under_way;
  struct grpc_call *next;      /* list of all calls */
  struct grpc_call *next_free; /* list of unused calls */
};

struct grpc {
  nghttp2_session *session;
  const char *authority;
  struct grpc_call *all, *free;
};

static struct grpc_call *take_call(struct grpc *grpc) {
  struct grpc_call *call = grpc->free;
  if (call) {
    grpc->free = call->next_free;
  } else {
    call = xcalloc(1, sizeof *call);
    call->next = grpc->all;
    grpc->all = call;
  }
  call->under_way = true;
  return call;
}

static void end_call(struct grpc *grpc, struct grpc_call *call, int status) {
  if (status == 0 && !call->each)
    call->done(call->context, 0, call->answer.data + GRPC_PREFIX, call->answer.size - GRPC_PREFIX);
  else if (call->done)
    call->done(call->context, status, call->error_text.data, call->error_text.size);
  bytes_free(&call->request);
  bytes_free(&call->error_text);
  bytes_clear(&call->answer);
  call->under_way = false;
  call->next_free = grpc->free;
  grpc->free = call;
}

static ssize_t on_body(nghttp2_session *session, int32_t stream, uint8_t *buffer, size_t size,
                       uint32_t *flags, nghttp2_data_source *source, void *user) {
  struct grpc_call *call = source->ptr;
  (void)session;
  (void)stream;
  (void)user;
  const size_t left = call->request.size - call->sent, now = left < size ? left : size;
  memcpy(buffer, call->request.data + call->sent, now);
  call->sent += now;
  if (now == left)
    *flags |= NGHTTP2_DATA_FLAG_EOF;
  return (ssize_t)now;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_size, const uint8_t *value, size_t value_size, uint8_t flags, void *user) {
  const struct text header_name = text_make((const char *)name, name_size);
  struct grpc_call *call = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
  (void)flags;
  (void)user;
  if (call && call->error_text.size == 0 && value_size > 0 &&
      text_equal(header_name, text_of("grpc-message")))
    bytes_append(&call->error_text, value, value_size);
  if (!call || !text_equal(header_name, text_of("grpc-status")))
    return 0;
  call->status = 0;
  for (size_t i = 0; i < value_size && i < 4; i++)
    call->status = 10 * call->status + (value[i] - '0');
  return 0;
}

/* Returns the size of the complete, uncompressed message at this position of the response, or 0. A message
 * has a flag byte, a length and the data. */
static size_t message_size(const struct bytes *answer, size_t at) {
  uint32_t big;
  if (answer->size - at < GRPC_PREFIX || answer->data[at] != 0)
    return 0;
  memcpy(&big, answer->data + at + 1, sizeof big);
  const size_t size = (size_t)be32toh(big) + GRPC_PREFIX;
  return size <= answer->size - at ? size : 0;
}

static bool is_one_message(const struct bytes *answer) {
  return answer->size > 0 && message_size(answer, 0) == answer->size;
}

static void pass_on_messages(struct grpc_call *call) {
  size_t at = 0;
  for (size_t size; (size = message_size(&call->answer, at)) > 0; at += size)
    if (call->done)
      call->each(call->context, call->answer.data + at + GRPC_PREFIX, size - GRPC_PREFIX);
  bytes_consume(&call->answer, at);
}

static int on_chunk(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *data, size_t size,
                    void *user) {
  struct grpc_call *call = nghttp2_session_get_stream_user_data(session, stream);
  (void)flags;
  (void)user;
  if (!call)
    return 0;
  if (call->answer.size + size > ANSWER_MAX)
    return NGHTTP2_ERR_CALLBACK_FAILURE;
  bytes_append(&call->answer, data, size);
  if (call->each)
    pass_on_messages(call);
  return 0;
}

static int on_stream_close(nghttp2_session *session, int32_t stream, uint32_t code, void *user) {
  struct grpc *grpc = user;
  struct grpc_call *call = nghttp2_session_get_stream_user_data(session, stream);
  if (!call)
    return 0;
  const bool torn =
      code != NGHTTP2_NO_ERROR || (call->status == 0 && !call->each && !is_one_message(&call->answer));
  end_call(grpc, call, torn ? -1 : call->status);
  return 0;
}

struct grpc *grpc_new(const char *authority) {
  struct grpc *grpc = xcalloc(1, sizeof *grpc);
  grpc->authority = authority;
  nghttp2_session_callbacks *callbacks;
  if (nghttp2_session_callbacks_new(&callbacks) != 0)
    abort(); /* out of memory; abort like xmalloc */
  nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_chunk);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
  if (nghttp2_session_client_new(&grpc->session, callbacks, grpc) != 0)
    abort();
  nghttp2_session_callbacks_del(callbacks);
  const nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
                                             {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW}};
  nghttp2_submit_settings(grpc->session, NGHTTP2_FLAG_NONE, settings, ARRAY_SIZE(settings));
  nghttp2_session_set_local_window_size(grpc->session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW);
  return grpc;
}

void grpc_free(struct grpc *grpc) {
  if (!grpc)
    return;
  nghttp2_session_del(grpc->session);
  while (grpc->all) {
    struct grpc_call *call = grpc->all;
    grpc->all = call->next;
    if (call->under_way)
      end_call(grpc, call, -1);
    bytes_free(&call->answer);
    free(call);
  }
  free(grpc);
}

static nghttp2_nv header(const char *name, const char *value) {
  return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name), strlen(value),
                      NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

int32_t grpc_stream(struct grpc *grpc, const char *method, struct bytes *request, grpc_each *each,
                    grpc_done *done, void *context) {
  assert(request->size >= GRPC_PREFIX);
  struct grpc_call *call = take_call(grpc);
  call->request = *request;
  *request = (struct bytes){0};
  call->sent = 0;
  call->status = -1;
  call->each = each;
  call->done = done;
  call->context = context;
  const uint32_t big = htobe32((uint32_t)(call->request.size - GRPC_PREFIX));
  call->request.data[0] = 0; /* not compressed */
  memcpy(call->request.data + 1, &big, sizeof big);
  const nghttp2_nv headers[] = {
      header(":method", "POST"),     header(":scheme", "http"),
      header(":path", method),       header(":authority", grpc->authority),
      header("te", "trailers"),      header("content-type", "application/grpc"),
      header("user-agent", "assay"),
  };
  const nghttp2_data_provider body = {.source.ptr = call, .read_callback = on_body};
  /* This fails only if memory runs out, or after 2^30 calls. */
  call->stream = nghttp2_submit_request(grpc->session, NULL, headers, ARRAY_SIZE(headers), &body, call);
  assert(call->stream > 0);
  return call->stream;
}

void grpc_call(struct grpc *grpc, const char *method, struct bytes *request, grpc_done *done, void *context) {
  grpc_stream(grpc, method, request, NULL, done, context);
}

void grpc_cancel(struct grpc *grpc, int32_t stream) {
  struct grpc_call *call = grpc->all;
  while (!call->under_way || call->stream != stream)
    call = call->next;
  assert(call->each && call->done);
  call->done = NULL;
  nghttp2_submit_rst_stream(grpc->session, NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
}

const char *grpc_receive(struct grpc *grpc, const void *data, size_t size) {
  const ssize_t taken = nghttp2_session_mem_recv(grpc->session, data, size);
  if (taken < 0)
    return nghttp2_strerror((int)taken);
  if (!nghttp2_session_want_read(grpc->session))
    return "the server closed the session";
  return NULL;
}

void grpc_gather(struct grpc *grpc, struct bytes *out) {
  const uint8_t *data;
  ssize_t size;
  while ((size = nghttp2_session_mem_send(grpc->session, &data)) > 0)
    bytes_append(out, data, (size_t)size);
}

const char *grpc_status_name(int status) {
  static const char *const status_names[] = {
      NULL,        "cancelled",        "unknown",       "invalid-argument", "deadline-exceeded",
      "not-found", "already-exists",   "denied",        "exhausted",        "failed-precondition",
      "aborted",   "out-of-range",     "unimplemented", "internal",         "unavailable",
      "data-loss", "not-authenticated"};
  if (status < 0)
    return "no-status";
  return status < (int)ARRAY_SIZE(status_names) ? status_names[status] : "unknown";
}

#include "harness/master/fs/data.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int fs_data_open(struct masters *masters, struct error *error) {
  return masters_open(
      masters, (struct master_client_options){.request_timeout_ns = masters->timeout_ns, .retry = true},
      error);
}

static void on_timer(uv_timer_t *timer) {
  *(bool *)timer->data = true;
  uv_close((uv_handle_t *)timer, NULL);
}

void fs_data_pause(struct masters *masters, int64_t ns) {
  uv_timer_t timer;
  bool over = false;
  uv_timer_init(&masters->loop, &timer);
  timer.data = &over;
  uv_update_time(&masters->loop);
  uv_timer_start(&timer, on_timer, (uint64_t)(ns / NS_PER_MS), 0);
  while (!over || uv_is_active((uv_handle_t *)&timer))
    uv_run(&masters->loop, UV_RUN_ONCE);
  uv_run(&masters->loop, UV_RUN_NOWAIT); /* finish closing the timer before it goes out of scope */
}

/* ---- workers ---- */

struct data_target fs_data_target(struct masters *masters, const char *address) {
  return (struct data_target){
      .loop = &masters->loop, .address = address, .timeout_ns = masters->timeout_ns, .tls = masters->tls};
}

static void on_ready(void *copy) {
  ((struct data_copy *)copy)->ready = true;
}

static void on_ended(void *context, enum data_status status, const char *message) {
  struct data_copy *copy = context;
  copy->stream = NULL;
  copy->status = status;
  if (status != DATA_DONE)
    snprintf(copy->failure, 600, "%s (%s)", message, data_status_name(status));
}

bool fs_data_begin(struct masters *masters, const char *address, struct data_object object,
                   struct data_copy *copy) {
  struct error error;
  const struct data_target target = fs_data_target(masters, address);
  if (data_write_begin(&target, &object, on_ready, on_ended, copy, &copy->stream, &error) == 0)
    return true;
  snprintf(copy->failure, 600, "%.500s", error.message);
  copy->stream = NULL;
  copy->status = DATA_FAILED;
  return false;
}

/* Waits until all copies can accept another chunk. Returns false if one of them has ended prematurely. */
static bool await_ready(struct masters *masters, const struct data_copy *copies, size_t count) {
  for (;;) {
    size_t ready = 0;
    for (size_t i = 0; i < count; i++) {
      if (!copies[i].stream)
        return false;
      ready += copies[i].ready;
    }
    if (ready == count)
      return true;
    uv_run(&masters->loop, UV_RUN_ONCE);
  }
}

static int send_chunks(struct masters *masters, struct data_copy *copies, size_t count, int source,
                       uint64_t offset, uint64_t length) {
  static unsigned char chunk[FS_DATA_CHUNK];
  for (uint64_t sent = 0; sent < length;) {
    if (!await_ready(masters, copies, count))
      return 0;
    const size_t wanted = length - sent < sizeof chunk ? (size_t)(length - sent) : sizeof chunk;
    const ssize_t got = pread(source, chunk, wanted, (off_t)(offset + sent));
    if (got <= 0) {
      snprintf(copies[0].failure, 600, "cannot read the source: %s",
               got == 0 ? "the file shrank while it was being read" : strerror(errno));
      return -1;
    }
    for (size_t i = 0; i < count; i++)
      copies[i].ready = data_write_piece(copies[i].stream, chunk, (size_t)got);
    sent += (uint64_t)got;
    uv_run(&masters->loop, UV_RUN_NOWAIT);
  }
  if (!await_ready(masters, copies, count))
    return 0;
  for (size_t i = 0; i < count; i++)
    data_write_finish(copies[i].stream);
  int sent = 1;
  for (size_t i = 0; i < count && sent; i++) {
    while (copies[i].stream)
      uv_run(&masters->loop, UV_RUN_ONCE);
    sent = copies[i].status == DATA_DONE;
  }
  return sent;
}

int fs_data_send(struct masters *masters, struct data_copy *copies, size_t count, int source, uint64_t offset,
                 uint64_t length) {
  const int sent = send_chunks(masters, copies, count, source, offset, length);
  for (size_t i = 0; i < count; i++) {
    if (copies[i].stream)
      data_cancel(copies[i].stream);
    copies[i].stream = NULL;
  }
  return sent;
}

struct live_workers {
  char (*addresses)[128];
  size_t count;
};

static void keep_live(void *context, const struct reply *reply) {
  struct live_workers *live = context;
  live->addresses = xrealloc(live->addresses, (reply->worker_count + 1) * sizeof *live->addresses);
  live->count = 0;
  for (size_t i = 0; i < reply->worker_count; i++)
    if (reply->workers[i].live)
      snprintf(live->addresses[live->count++], sizeof *live->addresses, "%s", reply->workers[i].address.data);
}

bool fs_data_try_workers(struct masters *masters, char failure[600],
                         enum attempt (*attempt)(void *context, const char *address), void *context) {
  const int64_t until_ns = time_monotonic_ns() + masters->timeout_ns;
  struct live_workers live = {0};
  enum attempt last = ATTEMPT_FAILED;
  for (;;) {
    snprintf(failure, 600,
             "no worker is running: start assay-worker with the same --mount-root as the masters");
    masters_call(masters, (struct arguments){.kind = OPERATION_WORKERS}, keep_live, &live);
    bool refused = live.count > 0;
    for (size_t i = 0; i < live.count && last != ATTEMPT_DONE && last != ATTEMPT_USELESS; i++) {
      last = attempt(context, live.addresses[i]);
      refused &= last == ATTEMPT_REFUSED;
    }
    if (last == ATTEMPT_DONE || last == ATTEMPT_USELESS || refused || time_monotonic_ns() > until_ns)
      break;
    fs_data_pause(masters, FS_DATA_PAUSE_NS);
  }
  free(live.addresses);
  return last == ATTEMPT_DONE;
}

void fs_data_keep_source(void *context, const struct reply *reply) {
  char **source = context;
  free(*source);
  *source = reply->source.size > 0 ? xstrdup(reply->source.data) : NULL;
}

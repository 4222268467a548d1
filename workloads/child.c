#include "workloads/child.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/error.h"

/* Maximum length of an output line. The longest real line, the status of nine nodes, is far shorter. */
#define LINE_LIMIT (1u << 20)
#define ABANDON_AFTER_MS 1000

/* The process, its output and its input close in any order. The owner is notified once, after the last of the
 * three. */
static void handle_closed(uv_handle_t *handle) {
  struct child *child = handle->data;
  if (--child->handles_open > 0)
    return;
  if (child->killed && handle != (uv_handle_t *)&child->abandon_timer) {
    child->handles_open = 1;
    uv_close((uv_handle_t *)&child->abandon_timer, handle_closed);
    return;
  }
  bytes_free(&child->pending);
  child_retract(child);
  close(child->input_peer);
  child->running = false;
  child->ended(child);
}

void child_close_input(struct child *child) {
  if (!child->input_open)
    return;
  child->input_open = false;
  uv_close((uv_handle_t *)&child->input, handle_closed);
}

static void on_process_exit(uv_process_t *process, int64_t exit_status, int term_signal) {
  struct child *child = process->data;
  child->exit_status = exit_status;
  child->term_signal = term_signal;
  uv_close((uv_handle_t *)process, handle_closed);
  child_close_input(child);
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer) {
  struct child *child = handle->data;
  buffer->base = (char *)bytes_reserve(&child->pending, suggested);
  buffer->len = suggested;
}

static void on_output(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer) {
  struct child *child = stream->data;
  (void)buffer;
  if (size < 0) {
    uv_close((uv_handle_t *)stream, handle_closed);
    return;
  }
  size_t used = 0, searched = child->pending.size; /* The pending text has no line break. */
  child->pending.size += (size_t)size;
  for (;;) {
    char *start = (char *)child->pending.data + used;
    char *end = memchr(child->pending.data + searched, '\n', child->pending.size - searched);
    if (!end)
      break;
    *end = '\0';
    used += (size_t)(end - start) + 1;
    searched = used;
    child->line(child, start);
  }
  bytes_consume(&child->pending, used);
  if (child->pending.size > (child->line_limit ?: LINE_LIMIT)) {
    child->killed_for_noise = true;
    bytes_clear(&child->pending);
    child_kill(child);
  }
}

int child_start(uv_loop_t *loop, struct child *child, char **arguments, const char *error_log,
                struct error *error) {
  assert(!child->running && child->line && child->ended);
  const int log = error_log ? open(error_log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644)
                            : fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
  if (log < 0)
    return error_set_errno(error, error_code_of(errno), "cannot open %s",
                           error_log ? error_log : "the standard error stream");
  int input[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, input) != 0) {
    const int status = error_set_errno(error, error_code_of(errno), "cannot start %s", arguments[0]);
    close(log);
    return status;
  }
  child->input_peer = input[1];
  child->input_bytes = 0;
  child->input_overran = child->killed = false;
  uv_pipe_init(loop, &child->input, 0);
  uv_pipe_open(&child->input, input[0]);
  uv_pipe_init(loop, &child->output, 0);
  child->input.data = child->output.data = child->process.data = child;
  uv_stdio_container_t stdio[3] = {
      {.flags = UV_INHERIT_FD, .data.fd = child->input_peer},
      {.flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE, .data.stream = (uv_stream_t *)&child->output},
      {.flags = UV_INHERIT_FD, .data.fd = log},
  };
  const uv_process_options_t options = {
      .file = arguments[0],
      .args = arguments,
      .exit_cb = on_process_exit,
      .flags = UV_PROCESS_DETACHED,
      .stdio_count = 3,
      .stdio = stdio,
  };
  const int status = uv_spawn(loop, &child->process, &options);
  close(log);
  child->handles_open = 3;
  child->input_open = true;
  child->running = true;
  if (status != 0) {
    /* `ended` is still called, as for a normal exit, once the handles are closed. */
    child->exit_status = 127;
    uv_close((uv_handle_t *)&child->process, handle_closed);
    uv_close((uv_handle_t *)&child->output, handle_closed);
    child_close_input(child);
    return error_set(error, ERR_IO, "cannot start %s: %s", arguments[0], uv_strerror(status));
  }
  uv_read_start((uv_stream_t *)&child->output, on_allocate, on_output);
  return 0;
}

struct child_message {
  uv_write_t request;
  char text[];
};

static void on_written(uv_write_t *request, int status) {
  (void)status;
  free(CONTAINER_OF(request, struct child_message, request));
}

void child_write(struct child *child, const char *text) {
  if (!child->input_open)
    return;
  const size_t size = strlen(text);
  struct child_message *message = xmalloc(sizeof *message + size + 1);
  memcpy(message->text, text, size + 1);
  const uv_buf_t buffer = uv_buf_init(message->text, (unsigned)size);
  if (uv_write(&message->request, (uv_stream_t *)&child->input, &buffer, 1, on_written) != 0) {
    free(message);
    return;
  }
  child->input_bytes += size;
  child->input_overran |= uv_stream_get_write_queue_size((uv_stream_t *)&child->input) > 0;
}

static size_t unread_bytes(const struct child *child) {
  int count = 0;
  return child->running && ioctl(child->input_peer, FIONREAD, &count) == 0 ? (size_t)count : 0;
}

bool child_has_read(const struct child *child) {
  return unread_bytes(child) < child->input_bytes;
}

void child_retract(struct child *child) {
  const size_t unread = unread_bytes(child);
  if (unread == 0 || child->input_overran)
    return;
  /* Remove all unread text in one call, so that the child cannot read a later part without the earlier
   * one. */
  char *text = xmalloc(unread);
  const ssize_t taken = recv(child->input_peer, text, unread, MSG_DONTWAIT);
  if (taken > 0)
    child->input_bytes -= (uint64_t)taken;
  free(text);
}

void child_signal(struct child *child, int signal) {
  if (child->running && !uv_is_closing((uv_handle_t *)&child->process))
    uv_process_kill(&child->process, signal);
}

static void abandon(uv_timer_t *timer) {
  struct child *child = timer->data;
  assert(child->running && child->killed);
  if (!uv_is_closing((uv_handle_t *)&child->output))
    uv_close((uv_handle_t *)&child->output, handle_closed);
  if (!uv_is_closing((uv_handle_t *)&child->process))
    on_process_exit(&child->process, 0, SIGKILL);
}

void child_kill(struct child *child) {
  if (!child->running || child->killed || child->process.pid <= 1)
    return;
  child->killed = true;
  kill(-child->process.pid, SIGKILL);
  uv_update_time(child->process.loop);
  uv_timer_init(child->process.loop, &child->abandon_timer);
  child->abandon_timer.data = child;
  uv_timer_start(&child->abandon_timer, abandon, ABANDON_AFTER_MS, 0);
}

const char *child_ending(const struct child *child, char *out, size_t size) {
  if (child->killed_for_noise)
    snprintf(out, size, "SIGKILL (it printed a line of more than 1 MiB)");
  else if (child->term_signal != 0)
    snprintf(out, size, "signal %d (%s)", child->term_signal, strsignal(child->term_signal));
  else
    snprintf(out, size, "exit code %d", (int)child->exit_status);
  return out;
}

/* collector.c: the process that appends a node's output to its log. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/process/panics.h"
#include "nemesis/output/internal.h"

#define BUFFER_BYTES (256 << 10) /* At least the size of the pipe, so that one read empties it */
#define FEW_BYTES (4 << 10)
#define PAUSE_NS (NS_PER_MS / 2)

/* If the disk is full, the bytes are dropped, because the node must not block. The run reports that disk. */
static void append(struct collector *collector, const char *data, size_t size) {
  assert(size > 0);
  collector->was_erased |= !file_mark_holds(collector->end, collector->log);
  file_write_all(collector->log, data, size);
  collector->end = file_mark_at(collector->log, lseek(collector->log, 0, SEEK_CUR));
  collector->ends_in_line = data[size - 1] != '\n';
}

/* Returns the number of bytes, which is 0 if the pipe is empty, or -1 if it has no writer left. */
static ssize_t copy_pending(struct collector *collector) {
  static char buffer[BUFFER_BYTES];
  const ssize_t got = read(collector->pipe, buffer, sizeof buffer);
  if (got > 0)
    append(collector, buffer, (size_t)got);
  if (got < 0 && errno == EAGAIN)
    return 0;
  return got > 0 ? got : -1;
}

/* A node without a mount namespace can reach the file. What it has erased is gone, so the run must not pass.
 */
static void report_erasure(const struct collector *collector) {
  struct stat own, named;
  const bool is_named =
      fstat(collector->log, &own) == 0 && stat(collector->path, &named) == 0 && own.st_ino == named.st_ino;
  if (is_named && !collector->was_erased && file_mark_holds(collector->end, collector->log))
    return;
  static const char line[] = "\n" LOGGED_ERASURE "\n";
  const int log = open(collector->path, O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC, 0644);
  if (log < 0)
    return;
  file_write_all(log, line, strlen(line));
  close(log);
}

static void complete_log(struct collector *collector) {
  copy_pending(collector);
  const bool has_ended = copy_pending(collector) < 0;
  /* The first line of the next process must not continue an unfinished one. */
  if (collector->ends_in_line)
    append(collector, "\n", 1);
  report_erasure(collector);
  send(collector->control, &has_ended, sizeof has_ended, MSG_NOSIGNAL);
}

void collector_run(struct collector *collector) {
  struct pollfd inputs[] = {{collector->pipe, POLLIN}, {collector->control, POLLIN}};
  struct pollfd *pipe = &inputs[0], *control = &inputs[1];
  while (pipe->fd >= 0 || control->fd >= 0) {
    if (poll(inputs, ARRAY_SIZE(inputs), -1) <= 0)
      continue;
    if (control->revents != 0) {
      int wait_status;
      recv(control->fd, &wait_status, sizeof wait_status, 0);
      complete_log(collector);
      control->fd = -1;
    }
    const ssize_t copied = pipe->revents != 0 ? copy_pending(collector) : 0;
    if (copied < 0)
      pipe->fd = -1;
    /* A node that writes many short lines would be slowed if each of them had to wake this process. */
    if (copied > 0 && copied < FEW_BYTES)
      nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
  }
}

/* transfers.c: completes a transfer that the tracer has cut short.
 *
 * A blocking write, or a read with MSG_WAITALL, returns its count so far if anything wakes the thread. The
 * tracer then makes the thread transfer the rest, one buffer at a time, and adds up the counts. If the count
 * was short for its own reason, the next call fails or finds the end, and the program gets the same count. */
#include <assert.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "nemesis/clock/tracer/tracer.h"

#define CODE_SEGMENT_64 0x33 /* A 32-bit program has other numbers for its calls. */

/* ---- Which calls wait for all their bytes ---- */

struct descriptor {
  char link[48], target[32];
};

/* Does not follow the link, because a hung disk would block that. */
static struct descriptor descriptor_of(const struct thread *thread, long fd) {
  struct descriptor descriptor = {};
  snprintf(descriptor.link, sizeof descriptor.link, "/proc/%d/fd/%d", (int)thread->tid, (int)fd);
  if (readlink(descriptor.link, descriptor.target, sizeof descriptor.target - 1) < 0)
    descriptor.target[0] = '\0';
  return descriptor;
}

/* MSG_WAITALL means nothing for messages, and a second read would join two of them. */
static bool waits_for_all(const struct thread *thread, long fd, long flags) {
  if (!(flags & MSG_WAITALL))
    return false;
  const struct descriptor socket = descriptor_of(thread, fd);
  char protocol[32] = {};
  return strncmp(socket.target, "socket:", strlen("socket:")) == 0 &&
         getxattr(socket.link, "system.sockprotoname", protocol, sizeof protocol - 1) > 0 &&
         (strstr(protocol, "TCP") || strcmp(protocol, "UNIX-STREAM") == 0);
}

static bool is_endless_device(const struct thread *thread, long fd) {
  const struct descriptor device = descriptor_of(thread, fd);
  return strcmp(device.target, "/dev/zero") == 0 || strcmp(device.target, "/dev/urandom") == 0;
}

/* ---- The rest of a call ---- */

/* These return false if nothing is left. `rest` begins as a copy of the call, whose result is its count. */

/* `buffer` is the index of an argument, and the size follows it. */
static bool skip_in_buffer(struct call *rest, int buffer) {
  rest->arguments[buffer] += rest->result;
  rest->arguments[buffer + 1] -= rest->result;
  return rest->arguments[buffer + 1] > 0;
}

/* Turns the call into `number`, with the first buffer of the vector that is not complete. */
static bool skip_in_vector(const struct thread *thread, struct call *rest, long number, long address,
                           size_t count, long flags) {
  struct iovec part;
  size_t done = (size_t)rest->result;
  for (size_t i = 0; i < count; i++) {
    if (!tracee_read(thread, address + (long)(i * sizeof part), &part, sizeof part))
      return false;
    if (done < part.iov_len) {
      *rest = (struct call){number,
                            (long)done,
                            {rest->arguments[0], (long)part.iov_base, (long)part.iov_len, flags},
                            rest->raw};
      return skip_in_buffer(rest, 1);
    }
    done -= part.iov_len;
  }
  return false;
}

static bool skip_in_message(const struct thread *thread, struct call *rest, long number) {
  struct msghdr message;
  if (!tracee_read(thread, rest->arguments[1], &message, sizeof message))
    return false;
  if (number == SYS_recvfrom && message.msg_controllen > 0) /* A read ends where descriptors arrive. */
    return false;
  return skip_in_vector(thread, rest, number, (long)message.msg_iov, message.msg_iovlen, rest->arguments[2]);
}

static bool find_rest(const struct thread *thread, const struct call *call, struct call *rest) {
  const long *arguments = call->arguments;
  *rest = *call;
  switch (call->number) {
  case SYS_write:
  case SYS_sendto:
    return skip_in_buffer(rest, 1);
  case SYS_writev:
    return skip_in_vector(thread, rest, SYS_write, arguments[1], (size_t)arguments[2], 0);
  case SYS_sendmsg:
    return skip_in_message(thread, rest, SYS_sendto);
  case SYS_sendfile: /* The kernel has advanced the offset. */
    rest->arguments[3] -= call->result;
    return rest->arguments[3] > 0;
  case SYS_recvfrom:
    return skip_in_buffer(rest, 1) && waits_for_all(thread, arguments[0], arguments[3]);
  case SYS_recvmsg:
    return waits_for_all(thread, arguments[0], arguments[2]) && skip_in_message(thread, rest, SYS_recvfrom);
  case SYS_read:
    return skip_in_buffer(rest, 1) && is_endless_device(thread, arguments[0]);
  case SYS_getrandom:
    return skip_in_buffer(rest, 0);
  default:
    return false;
  }
}

/* A peek consumes nothing, so it starts again. */
static bool is_peek(const struct call *call) {
  return (call->number == SYS_recvfrom && (call->arguments[3] & MSG_PEEK)) ||
         (call->number == SYS_recvmsg && (call->arguments[2] & MSG_PEEK));
}

/* ---- Stops ---- */

bool transfers_is_short(const struct thread *thread, const struct call *call) {
  struct call rest;
  return call->raw.cs == CODE_SEGMENT_64 && call->result > 0 && find_rest(thread, call, &rest);
}

void transfers_end(struct thread *thread) {
  assert(thread->transfer.is_active);
  thread->transfer.is_active = false;
  thread->transfer.call.number = NO_CALL; /* The count is final, even if another stop follows. */
  call_set(thread, &thread->transfer.call);
}

static void transfer_rest(struct thread *thread) {
  struct call rest;
  if (find_rest(thread, &thread->transfer.call, &rest))
    call_repeat(thread, rest);
  else
    transfers_end(thread);
}

void transfers_begin(struct thread *thread, const struct call *call) {
  assert(!thread->transfer.is_active && call->result > 0);
  if (is_peek(call)) {
    call_repeat(thread, *call);
    return;
  }
  thread->transfer.is_active = true;
  thread->transfer.call = *call;
  transfer_rest(thread);
}

void transfers_continue(struct thread *thread, const struct call *call) {
  assert(thread->transfer.is_active);
  if (call->result > 0)
    thread->transfer.call.result += call->result;
  /* If a handler or a pause has interrupted it, the stop for that comes next, and ends the transfer. */
  if (call->result > 0 || call->result == -EINTR || call->result == -ERESTARTSYS)
    transfer_rest(thread);
  else
    transfers_end(thread);
}

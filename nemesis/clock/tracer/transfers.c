/* transfers.c: completes a transfer that the tracer has cut short.
 *
 * A blocking write, or a read with MSG_WAITALL, returns its count so far if anything wakes the thread. The
 * tracer then makes the thread transfer the rest, one buffer at a time, and adds up the counts. If the count
 * was short for its own reason, the next call fails or finds the end, and the program gets the same count.
 * A call that has failed with EINTR, as one with a socket's timeout does, is the case in which all is left.
 */
#include <assert.h>
#include <fcntl.h>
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

static bool is_socket(const struct descriptor *descriptor) {
  return strncmp(descriptor->target, "socket:", strlen("socket:")) == 0;
}

/* MSG_WAITALL means nothing for messages, and a second read would join two of them. */
static bool waits_for_all(const struct thread *thread, long fd, long flags) {
  if (!(flags & MSG_WAITALL))
    return false;
  const struct descriptor socket = descriptor_of(thread, fd);
  char protocol[32] = {};
  return is_socket(&socket) &&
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
  if (call->result == -EINTR) /* The waits of timed_call.h keep their deadlines in another way. */
    return call->number != NO_CALL && call->number != SYS_close && !timed_call_find(call->number);
  if (call->result <= 0)
    return false;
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
  case SYS_splice: /* It must not wait for more data in a pipe. */
    rest->arguments[4] -= call->result;
    rest->arguments[5] |= SPLICE_F_NONBLOCK;
    return rest->arguments[4] > 0;
  case SYS_io_uring_enter: /* It has submitted its requests, but may not have waited for them. */
    rest->arguments[1] = 0;
    return call->result == (int)arguments[1] && (int)arguments[2] > 0;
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

/* The call raises no SIGPIPE once it has written something to a socket, so neither may its rest. */
static void avoid_sigpipe(const struct thread *thread, struct call *rest) {
  const struct descriptor descriptor = descriptor_of(thread, rest->arguments[0]);
  if (rest->number == SYS_write && is_socket(&descriptor))
    *rest =
        (struct call){SYS_sendto, 0, {rest->arguments[0], rest->arguments[1], rest->arguments[2]}, rest->raw};
  if (rest->number == SYS_sendto)
    rest->arguments[3] |= MSG_NOSIGNAL;
}

/* A peek consumes nothing, so it starts again. */
static bool is_peek(const struct call *call) {
  return (call->number == SYS_recvfrom && (call->arguments[3] & MSG_PEEK)) ||
         (call->number == SYS_recvmsg && (call->arguments[2] & MSG_PEEK));
}

/* ---- Stops ---- */

bool transfers_is_short(const struct thread *thread, const struct call *call) {
  struct call rest;
  return call->raw.cs == CODE_SEGMENT_64 && find_rest(thread, call, &rest);
}

void transfers_mute(struct thread *thread, int signal) {
  assert(thread->transfer.is_active);
  const long number = thread->transfer.call.number;
  uint64_t mask = 0;
  /* These calls may bring their own mask, which a change by the tracer would lose. */
  if (number == SYS_io_uring_enter || number == SYS_io_pgetevents ||
      trace(PTRACE_GETSIGMASK, thread->tid, sizeof mask, (long)&mask) != 0)
    return;
  if (!thread->transfer.is_muted)
    thread->transfer.own_mask = mask;
  thread->transfer.is_muted = true;
  mask |= UINT64_C(1) << (signal - 1);
  trace(PTRACE_SETSIGMASK, thread->tid, sizeof mask, (long)&mask);
}

void transfers_end(struct thread *thread) {
  assert(thread->transfer.is_active);
  if (thread->transfer.is_muted)
    trace(PTRACE_SETSIGMASK, thread->tid, sizeof(uint64_t), (long)&thread->transfer.own_mask);
  thread->transfer.is_active = thread->transfer.is_muted = false;
  thread->transfer.call.number = NO_CALL; /* The result is final, even if another stop follows. */
  call_set(thread, &thread->transfer.call);
}

static void transfer_rest(struct thread *thread) {
  struct call rest;
  if (!find_rest(thread, &thread->transfer.call, &rest)) {
    transfers_end(thread);
    return;
  }
  if (thread->transfer.call.result > 0)
    avoid_sigpipe(thread, &rest);
  call_repeat(thread, rest);
}

void transfers_begin(struct thread *thread, const struct call *call) {
  assert(!thread->transfer.is_active);
  if (call->result > 0 && is_peek(call)) {
    call_repeat(thread, *call);
    return;
  }
  thread->transfer.is_active = true;
  thread->transfer.call = *call;
  transfer_rest(thread);
}

void transfers_continue(struct thread *thread, const struct call *call) {
  assert(thread->transfer.is_active);
  struct call *whole = &thread->transfer.call;
  /* If a handler or a pause has interrupted it, the stop for that comes next, and ends the transfer. */
  if (call->result == -EINTR || (call->result <= -ERESTARTSYS && call->result >= -ERESTART_RESTARTBLOCK)) {
    transfer_rest(thread);
    return;
  }
  /* A socket reports a reset only once, and what was sent before it is lost anyway. */
  if (whole->result == -EINTR || (call->number == SYS_sendto && call->result == -ECONNRESET))
    whole->result = call->result;
  else if (call->result > 0)
    whole->result += call->result;
  if (whole->number == SYS_connect && whole->result == -EALREADY) /* The timeout of a second attempt */
    whole->result = -EINPROGRESS;
  if (call->result > 0 && !is_peek(whole))
    transfer_rest(thread);
  else
    transfers_end(thread);
}

/* rings.c: tells an io_uring with timeouts, which the tracer cannot convert, from one without. libuv, and so
 * Node, sets up a ring in every process, but only to change its epoll set. */
#include <ctype.h>

#include "nemesis/clock/tracer/tracer.h"

/* The flags of io_uring_enter(2). The C library's headers may be older than these. */
#define ENTER_HAS_ARGUMENT (1 << 3)
#define ENTER_IS_REGISTERED (1 << 4 | 1 << 6) /* The ring or the argument, which hides it from the tracer */

static bool waits_with_timeout(const struct thread *thread, const struct call *call) {
  struct {
    uint64_t signals, sizes, timeout;
  } argument;
  return (call->arguments[3] & ENTER_HAS_ARGUMENT) &&
         (!tracee_read(thread, call->arguments[4], &argument, sizeof argument) || argument.timeout != 0);
}

/* Linux names the requests that are about to be submitted, since version 6.0. */
static bool may_submit_timeout(const struct thread *thread, long ring) {
  char line[256];
  snprintf(line, sizeof line, "/proc/%d/fdinfo/%d", (int)thread->tid, (int)ring);
  FILE *file = fopen(line, "re");
  if (!file) /* The call fails. */
    return false;
  bool is_listed = false, may_be_timed = false;
  while (!may_be_timed && fgets(line, sizeof line, file)) {
    char name[32];
    long poller;
    is_listed |= strncmp(line, "SQEs:", strlen("SQEs:")) == 0;
    if (sscanf(line, "%*u: opcode:%31[^,]", name) == 1)
      may_be_timed = strstr(name, "TIMEOUT") || isdigit((unsigned char)name[0]);
    else if (sscanf(line, "SqThread: %ld", &poller) == 1) /* It takes requests without any call. */
      may_be_timed = poller >= 0;
  }
  fclose(file);
  return may_be_timed || !is_listed;
}

void rings_inspect(const struct thread *thread, const struct call *call) {
  if (skew_page->refusal != REFUSAL_NONE)
    return;
  if ((call->arguments[3] & ENTER_IS_REGISTERED) || waits_with_timeout(thread, call) ||
      may_submit_timeout(thread, call->arguments[0]))
    skew_page->refusal = REFUSAL_IO_URING;
}

/* waits.c: makes timed waits end according to the node's own clock.
 *
 * The kernel gets a converted copy of the time, and the thread stops again at the end of the call to get its
 * registers back. A wait that ends before its own deadline, or that the tracer has interrupted after a change
 * of the rate, gets the result ERESTART_RESTARTBLOCK. The kernel turns that into EINTR if a signal handler
 * runs, and otherwise into restart_syscall(2), which the tracer turns into the same wait with the same
 * deadline.
 *
 * At the true rate, a duration needs no conversion, and the second stop would cost a tenth of etcd's
 * throughput. Such a wait is only recorded, and interrupted when the nemesis announces a drift.
 *
 * A select(2) that is restarted after a timeout has empty sets, so it merely sleeps for the time left. */
#include <assert.h>

#include "nemesis/clock/tracer/tracer.h"

static uint64_t expected_sequence; /* That of the last setting that the nemesis has announced */

/* Returns true if the call is made where the last wait was, with the same arguments. */
static bool is_like_last(const struct thread *thread, const struct call *call) {
  const struct call *last = &thread->wait.call;
  return thread->wait.kind && call->raw.rip == last->raw.rip && call->raw.rsp == last->raw.rsp &&
         memcmp(call->arguments, last->arguments, sizeof call->arguments) == 0;
}

bool waits_is_last(const struct thread *thread, const struct call *call) {
  return call->number == thread->wait.call.number && is_like_last(thread, call);
}

static bool record(struct thread *thread, const struct call *call) {
  const struct timed_call *kind = timed_call_find(call->number);
  assert(kind);
  const clockid_t clock = timed_call_clock(kind, call->arguments);
  const long argument = call->arguments[kind->time];
  struct timespec time = skew_timespec((int)argument * MILLISECOND_NS);
  struct wait *own = &thread->wait.own;
  const bool is_wait =
      clock != CLOCK_NO_WAIT &&
      (kind->format == AS_MILLISECONDS || tracee_read_time(thread, argument, kind->format, &time)) &&
      (clock == CLOCK_RELATIVE ? wait_for(own, &time) : wait_until(own, clock, &time));
  thread->wait.kind = is_wait ? kind : NULL;
  thread->wait.call = *call;
  return is_wait;
}

static void convert(const struct thread *thread, struct call *call, int64_t duration_ns) {
  const struct timed_call *kind = thread->wait.kind;
  const struct wait *own = &thread->wait.own;
  const struct timespec time = skew_timespec(duration_ns + (own->absolute ? skew_true_ns(own->clock) : 0));
  const long copy = call_scratch(call, sizeof time);
  if (kind->format == AS_MILLISECONDS)
    call->arguments[kind->time] = skew_milliseconds(&time);
  else if (tracee_write_time(thread, copy, kind->format, time))
    call->arguments[kind->time] = copy;
  call->number = kind->number;
  call_set(thread, call);
}

static bool may_drift(int64_t now_ns) {
  const struct clock_lines lines = clock_page_read(skew_page);
  return skew_page->sequence < expected_sequence || clock_shared_ns(&lines.speed, now_ns) < lines.now.from_ns;
}

void waits_begin(struct thread *thread, struct call *call) {
  const bool is_restart = call->number == SYS_restart_syscall;
  if (is_restart ? !is_like_last(thread, call) : !record(thread, call))
    return;
  thread->wait.rate = skew_rate();
  if (thread->wait.rate != 1)
    readers_note(thread);
  const int64_t now_ns = time_monotonic_ns(), left_ns = wait_left_ns(&thread->wait.own);
  const int64_t duration_ns = left_ns > 0 ? skew_true_duration_ns(left_ns) : 0;
  thread->wait.due_ns = now_ns + duration_ns;
  if (is_restart || thread->wait.rate != 1 || may_drift(now_ns) ||
      (thread->wait.own.absolute && skew_page->sequence != 0)) {
    convert(thread, call, duration_ns);
    thread->phase = PHASE_WAIT;
  }
}

void waits_end(struct thread *thread, struct call *call) {
  const struct timed_call *kind = thread->wait.kind;
  assert(kind);
  const int64_t left_ns = wait_left_ns(&thread->wait.own);
  /* Before `due_ns`, the same result has another meaning, such as EAGAIN for IPC_NOWAIT. */
  const bool is_early =
      call->result == -kind->timeout_errno && left_ns > 0 && time_monotonic_ns() >= thread->wait.due_ns;
  const bool is_interrupted =
      call->result == -EINTR || call->result == -ERESTARTNOHAND || call->result == -ERESTART_RESTARTBLOCK;
  call->arguments[kind->time] = thread->wait.call.arguments[kind->time];
  const long left = kind->left != 0 && !thread->wait.own.absolute ? call->arguments[kind->left] : 0;
  if (left != 0 && (is_early || is_interrupted || kind->left == kind->time))
    tracee_write_time(thread, left, kind->format, skew_timespec(left_ns));
  if (call->result == -EINTR)
    thread->hidden_eintr = call->number;
  if (is_early || is_interrupted)
    call->result = -ERESTART_RESTARTBLOCK;
  else
    thread->wait.due_ns = 0;
  call_set(thread, call);
}

static void interrupt_waits(bool all) {
  const double rate = skew_rate();
  const int64_t now_ns = time_monotonic_ns();
  struct thread *thread;
  for (size_t place = 0; (thread = thread_next(&place));) {
    if (!thread->wait.kind || thread->wait.due_ns < now_ns || (thread->wait.rate == rate && !all))
      continue;
    thread->wait.rate = rate;
    trace(PTRACE_INTERRUPT, thread->tid, 0, 0);
  }
}

void waits_follow_rate(void) {
  interrupt_waits(false);
}

void waits_expect_drift(void) {
  expected_sequence = skew_page->sequence + 1;
  interrupt_waits(true);
}

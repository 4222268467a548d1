/* interruptions.c: makes a stop end a system call exactly if it would without the tracer.
 *
 * The tracer's interrupts wake a thread, and so do ignored signals, but only while it is traced. Neither may
 * cause EINTR or a short count. A pause causes both, as signal(7) describes. */
#include <signal.h>

#include "nemesis/clock/tracer/tracer.h"

/* Returns true if the signal would wake an untraced thread too: it is caught, or stops or ends the process.
 */
static bool ends_calls(const struct thread *thread, int signal) {
  char line[128];
  snprintf(line, sizeof line, "/proc/%d/status", (int)thread->tid);
  FILE *status = signal != 0 ? fopen(line, "re") : nullptr;
  if (!status)
    return false;
  unsigned long long ignored = 0, caught = 0;
  while (fgets(line, sizeof line, status)) {
    sscanf(line, "SigIgn: %llx", &ignored);
    sscanf(line, "SigCgt: %llx", &caught);
  }
  fclose(status);
  const unsigned long long bit = 1ULL << (signal - 1);
  const bool is_harmless = signal == SIGCHLD || signal == SIGCONT || signal == SIGURG || signal == SIGWINCH;
  return (caught & bit) || !((ignored & bit) || is_harmless);
}

void interruptions_hide(struct thread *thread, struct call *call, int signal) {
  if (thread->transfer.is_active) {
    if (ends_calls(thread, signal))
      transfers_end(thread);
  } else if (waits_is_last(thread, call)) {
    if (thread->wait.due_ns != 0)
      waits_end(thread, call);
  } else if (transfers_is_short(thread, call)) {
    if (!ends_calls(thread, signal))
      transfers_begin(thread, call);
  } else if (timed_call_find(call->number) && call->result == -EINTR) { /* It has no timeout this time. */
    thread->hidden_eintr = call->number;
    call->result = -ERESTARTNOHAND; /* The kernel turns it back if a handler runs. */
    call_set(thread, call);
  }
  if (thread->transfer.is_active && signal != 0)
    transfers_mute(thread, signal);
}

void interruptions_show_pause(struct thread *thread, struct call *call) {
  if (thread->transfer.is_active) {
    transfers_end(thread);
    return;
  }
  /* The signal of the pause, or the end of a converted wait, may have stopped this thread already. */
  const bool was_hidden = call->number == thread->hidden_eintr &&
                          (call->result == -ERESTARTNOHAND || call->result == -ERESTART_RESTARTBLOCK);
  if (was_hidden)
    call->result = -EINTR;
  if (call->result != -EINTR && !transfers_is_short(thread, call)) {
    interruptions_hide(thread, call, 0); /* The kernel restarts this call, and a wait keeps its deadline. */
    return;
  }
  if (waits_is_last(thread, call))
    thread->wait.due_ns = 0;
  call->number = NO_CALL; /* SIGCONT stops the thread again, which must not hide the result. */
  call_set(thread, call);
}

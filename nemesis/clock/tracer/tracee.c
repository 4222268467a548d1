/* tracee.c: reads and writes the registers and the memory of traced threads. */
#include <assert.h>
#include <unistd.h>

#include "nemesis/clock/tracer/tracer.h"

#define RED_ZONE_SIZE 128 /* A function may keep data this far below its stack pointer. */

long trace(int request, pid_t tid, long address, long data) {
  return syscall(SYS_ptrace, (long)request, (long)tid, address, data);
}

struct thread *thread_find(pid_t tid) {
  return hash_table_find(&tracer.threads, sizeof(struct thread), (uint64_t)tid);
}

struct thread *thread_next(size_t *place) {
  struct thread *thread = NULL;
  while (!thread && *place < hash_table_places(&tracer.threads))
    thread = hash_table_at(&tracer.threads, sizeof *thread, (*place)++);
  return thread;
}

bool call_get(const struct thread *thread, struct call *call) {
  struct user_regs_struct raw = {0};
  const bool found = trace(PTRACE_GETREGS, thread->tid, 0, (long)&raw) == 0;
  *call =
      (struct call){(long)raw.orig_rax,
                    (long)raw.rax,
                    {(long)raw.rdi, (long)raw.rsi, (long)raw.rdx, (long)raw.r10, (long)raw.r8, (long)raw.r9},
                    raw};
  return found;
}

void call_set(const struct thread *thread, const struct call *call) {
  struct user_regs_struct raw = call->raw;
  unsigned long long *const arguments[ARGUMENTS] = {&raw.rdi, &raw.rsi, &raw.rdx, &raw.r10, &raw.r8, &raw.r9};
  for (size_t i = 0; i < ARGUMENTS; i++)
    *arguments[i] = (unsigned long)call->arguments[i];
  raw.orig_rax = (unsigned long)call->number;
  raw.rax = (unsigned long)call->result;
  trace(PTRACE_SETREGS, thread->tid, 0, (long)&raw);
}

void call_repeat(const struct thread *thread, struct call call) {
  call.raw.rip -= SYSCALL_SIZE;
  call.result = call.number; /* The same register */
  call.number = NO_CALL;
  call_set(thread, &call);
}

/* A bad pointer is the program's own error. If even its stack is unreadable, it has made itself undumpable,
 * and the tracer lacks the privilege to look anyway. */
static bool fail_access(const struct thread *thread) {
  struct call call;
  long word;
  if (call_get(thread, &call) && trace(PTRACE_PEEKDATA, thread->tid, (long)call.raw.rsp, (long)&word) != 0 &&
      errno != ESRCH)
    skew_page->refusal = REFUSAL_MEMORY;
  return false;
}

bool tracee_read(const struct thread *thread, long address, void *to, size_t size) {
  assert(size % sizeof(long) == 0);
  for (size_t done = 0; done < size; done += sizeof(long))
    if (trace(PTRACE_PEEKDATA, thread->tid, address + (long)done, (long)((char *)to + done)) != 0)
      return fail_access(thread);
  return true;
}

/* Unlike process_vm_writev(), this request grows a stack if necessary, and can write code. */
bool tracee_write(const struct thread *thread, long address, const void *from, size_t size) {
  assert(size % sizeof(long) == 0);
  for (size_t done = 0; done < size; done += sizeof(long)) {
    long word;
    memcpy(&word, (const char *)from + done, sizeof word);
    if (trace(PTRACE_POKEDATA, thread->tid, address + (long)done, word) != 0)
      return fail_access(thread);
  }
  return true;
}

bool tracee_read_time(const struct thread *thread, long address, enum time_format format,
                      struct timespec *time) {
  assert(format != AS_MILLISECONDS);
  if (address == 0 || !tracee_read(thread, address, time, sizeof *time))
    return false;
  /* select(2) accepts more than a second in tv_usec. */
  if (format == AS_TIMEVAL && time->tv_sec >= 0 && time->tv_sec <= INT32_MAX)
    *time = (struct timespec){time->tv_sec + time->tv_nsec / 1000000, time->tv_nsec % 1000000 * 1000};
  return skew_is_valid(time);
}

bool tracee_write_time(const struct thread *thread, long address, enum time_format format,
                       struct timespec time) {
  assert(format != AS_MILLISECONDS);
  const struct timeval rounded = skew_timeval(&time);
  return tracee_write(thread, address, format == AS_TIMEVAL ? (const void *)&rounded : &time, sizeof time);
}

long call_scratch(const struct call *call, size_t size) {
  return (long)(call->raw.rsp - RED_ZONE_SIZE - size) & -(long)sizeof(long);
}

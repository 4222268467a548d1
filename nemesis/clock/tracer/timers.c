/* timers.c: makes timerfd, POSIX timers and ITIMER_REAL expire according to the node's own clock. Only its
 * own process can arm a timer, so after a change of the rate the tracer borrows a thread for that call. */
#include <assert.h>

#include "nemesis/clock/tracer/tracer.h"

enum timer_kind { TIMER_FD, TIMER_POSIX, TIMER_REAL };

const struct timer_call timer_calls[TIMER_KINDS] = {[TIMER_FD] = {SYS_timerfd_settime, SYS_timerfd_gettime},
                                                    [TIMER_POSIX] = {SYS_timer_settime, SYS_timer_gettime},
                                                    [TIMER_REAL] = {SYS_setitimer, SYS_getitimer}};

struct timer {
  uint64_t key;
  pid_t process, tid; /* Who armed it */
  enum timer_kind kind;
  int id;
  struct skew_timer own;
  int64_t due_ns; /* True monotonic time of the first expiry of the kernel's timer */
};

static struct hash_table timers; /* Those that may be armed */

/* A call, with the differences between the kinds removed. An address is 0 if the call has none. */
struct request {
  enum timer_kind kind;
  int id;
  enum time_format format;
  int value_index;  /* The argument with the new setting, or 0 */
  long old_address; /* Where the kernel stores the setting so far */
};

bool timers_is_call(long number) {
  bool found = number == SYS_alarm;
  for (size_t i = 0; i < TIMER_KINDS; i++)
    found |= number == timer_calls[i].set || number == timer_calls[i].get;
  return found;
}

static struct request request_of(const struct call *call) {
  struct request request = {.id = (int)call->arguments[0]};
  while (request.kind < TIMER_REAL && call->number != timer_calls[request.kind].set &&
         call->number != timer_calls[request.kind].get)
    request.kind++;
  request.format = request.kind == TIMER_REAL ? AS_TIMEVAL : AS_TIMESPEC;
  if (call->number == timer_calls[request.kind].set)
    request.value_index = request.kind == TIMER_REAL ? 1 : 2;
  request.old_address = call->arguments[request.value_index + 1];
  return request;
}

/* A pid has at most 22 bits. */
static uint64_t key_of(const struct thread *thread, const struct request *request) {
  return (uint64_t)thread->process << 34 | (uint64_t)request->kind << 32 | (uint32_t)request->id;
}

static bool read_setting(const struct thread *thread, long address, enum time_format format,
                         struct itimerspec *value) {
  return tracee_read_time(thread, address, format, &value->it_interval) &&
         tracee_read_time(thread, address + (long)sizeof(struct timespec), format, &value->it_value);
}

static bool write_setting(const struct thread *thread, long address, enum time_format format,
                          struct itimerspec value) {
  return tracee_write_time(thread, address, format, value.it_interval) &&
         tracee_write_time(thread, address + (long)sizeof(struct timespec), format, value.it_value);
}

struct timer_state {
  clockid_t clock;        /* -1 if there is no such timer */
  bool is_set, is_unread; /* Known only for a timerfd */
};

static struct timer_state state_of(const struct thread *thread, enum timer_kind kind, int id) {
  struct timer_state state = {.clock = kind == TIMER_REAL && id == ITIMER_REAL ? CLOCK_MONOTONIC : -1};
  char line[128];
  if (kind == TIMER_REAL)
    return state;
  if (kind == TIMER_FD)
    snprintf(line, sizeof line, "/proc/%d/fdinfo/%d", (int)thread->tid, id);
  else
    snprintf(line, sizeof line, "/proc/%d/timers", (int)thread->process);
  FILE *file = fopen(line, "re");
  if (!file && kind == TIMER_POSIX && errno == ENOENT && process_status_number(thread->process, "Tgid") > 0)
    skew_page->refusal = REFUSAL_TIMER;
  for (int listed = id, clock; file && fgets(line, sizeof line, file);) {
    if (strncmp(line, "ID:", strlen("ID:")) == 0)
      listed = (int)strtol(line + strlen("ID:"), NULL, 10);
    if (listed == id && sscanf(line, kind == TIMER_FD ? "clockid: %d" : "ClockID: %d", &clock) == 1)
      state.clock = clock;
    state.is_unread |= strncmp(line, "ticks:", strlen("ticks:")) == 0 && strpbrk(line, "123456789");
    state.is_set |= strncmp(line, "it_", strlen("it_")) == 0 && strpbrk(line, "123456789");
  }
  if (file)
    fclose(file);
  return state;
}

/* Makes `call` arm the kernel's timer, with a relative setting on the thread's stack. */
static void arm(const struct thread *thread, struct call *call, struct skew_timer *own, int64_t left_ns) {
  const struct request request = request_of(call);
  const long copy = call_scratch(call, sizeof(struct itimerspec));
  if (!write_setting(thread, copy, request.format, skew_timer_arm(own, left_ns)))
    return;
  call->arguments[1] = 0; /* The flags */
  call->arguments[request.value_index] = copy;
}

/* Turns alarm(2) into setitimer(2), which is more exact. One struct itimerval serves as both settings. */
static void replace_alarm(const struct thread *thread, struct call *call) {
  const struct itimerspec value = {.it_value.tv_sec = (unsigned)call->arguments[0]};
  const long copy = call_scratch(call, sizeof value);
  write_setting(thread, copy, AS_TIMEVAL, value);
  *call = (struct call){SYS_setitimer, call->result, {ITIMER_REAL, copy, copy}, call->raw};
}

void timers_begin(struct thread *thread, struct call *call) {
  thread->saved = *call;
  if (call->number == SYS_alarm)
    replace_alarm(thread, call);
  const struct request request = request_of(call);
  const clockid_t clock = state_of(thread, request.kind, request.id).clock;
  struct itimerspec value;
  int64_t left_ns = 0;
  thread->timer = (struct skew_timer){0};
  if (request.value_index != 0 && clock_is_skewed(clock) &&
      read_setting(thread, call->arguments[request.value_index], request.format, &value))
    thread->timer = skew_timer_of(clock, request.kind != TIMER_REAL && (call->arguments[1] & TIMER_ABSTIME),
                                  &value, &left_ns);
  if (thread->timer.armed && skew_page->sequence != 0)
    arm(thread, call, &thread->timer, left_ns);
  if (thread->timer.armed && thread->timer.rate != 1)
    readers_note(thread);
  call_set(thread, call);
  thread->phase = PHASE_TIMER;
}

static int64_t due_ns_of(const struct skew_timer *own) {
  return time_monotonic_ns() + skew_true_duration_ns(skew_timer_left_ns(own));
}

void timers_end(struct thread *thread, struct call *call) {
  const struct request request = request_of(call);
  const uint64_t key = key_of(thread, &request);
  struct timer *timer = hash_table_find(&timers, sizeof *timer, key);
  struct itimerspec old = {0};
  if (call->result == 0 && read_setting(thread, request.old_address, request.format, &old) && timer &&
      skew_page->sequence != 0) {
    skew_timer_show(&timer->own, &old);
    write_setting(thread, request.old_address, request.format, old);
  }
  if (call->result == 0 && thread->timer.armed) {
    timer = hash_table_add(&timers, sizeof *timer, key);
    *timer = (struct timer){key,           thread->process,          thread->tid, request.kind, request.id,
                            thread->timer, due_ns_of(&thread->timer)};
  } else if (call->result == 0 && request.value_index != 0) {
    hash_table_remove(&timers, sizeof *timer, key);
  }
  const struct timeval left = skew_timeval(&old.it_value);
  thread->saved.result = thread->saved.number == SYS_alarm ? skew_alarm_seconds(&left) : call->result;
  call_set(thread, &thread->saved);
}

/* ---- Following the rate ---- */

/* Returns the thread that will rearm a timer, or NULL if the timer has expired or its process is gone. */
static struct thread *owner_of(const struct timer *timer) {
  if (timer->own.interval_ns == 0 && timer->due_ns <= time_monotonic_ns())
    return NULL;
  struct thread *thread = thread_find(timer->tid);
  return thread ? thread : thread_find(timer->process);
}

void timers_follow_rate(void) {
  const double rate = skew_rate();
  for (size_t place = 0; place < hash_table_places(&timers); place++) {
    const struct timer *timer = hash_table_at(&timers, sizeof *timer, place);
    struct thread *owner = timer ? owner_of(timer) : NULL;
    if (timer && !owner) { /* Another timer may move here, and has its turn next time. */
      hash_table_remove(&timers, sizeof *timer, timer->key);
    } else if (timer && timer->own.rate != rate && !owner->has_stale_timer) {
      owner->has_stale_timer = true;
      trace(PTRACE_INTERRUPT, owner->tid, 0, 0);
    }
  }
}

void timers_begin_rearming(struct thread *thread, const struct call *call) {
  assert(thread->has_stale_timer && thread->phase == PHASE_NONE);
  const double rate = skew_rate();
  for (size_t place = 0; place < hash_table_places(&timers); place++) {
    struct timer *timer = hash_table_at(&timers, sizeof *timer, place);
    if (!timer || timer->own.rate == rate || owner_of(timer) != thread)
      continue;
    const struct timer_state state = state_of(thread, timer->kind, timer->id);
    if (!clock_is_skewed(state.clock) || (timer->kind == TIMER_FD && !state.is_set)) { /* It was deleted. */
      timer->own.interval_ns = timer->due_ns = 0;
      continue;
    }
    struct call rearming = {timer_calls[timer->kind].set, call->result, {timer->id}, call->raw};
    /* Arming a timerfd discards unread expirations, so a timer that has some is made to expire again at once.
     */
    arm(thread, &rearming, &timer->own, state.is_unread ? 0 : skew_timer_left_ns(&timer->own));
    timer->due_ns = due_ns_of(&timer->own);
    thread->saved = *call;
    thread->phase = PHASE_REARM;
    call_set(thread, &rearming);
    readers_note(thread);
    return;
  }
  thread->has_stale_timer = false;
}

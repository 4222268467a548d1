/* tracer.h: declarations shared by the files of assay-clock-tracer (see main.c). All of it is for x86-64. */
#ifndef ASSAY_NEMESIS_CLOCK_TRACER_TRACER_H
#define ASSAY_NEMESIS_CLOCK_TRACER_TRACER_H

#include <linux/filter.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>

#include "base/base.h"
#include "base/process/status.h"
#include "nemesis/clock/skew.h"
#include "nemesis/clock/timed_call.h"

#define ARGUMENTS 6
#define SYSCALL_SIZE 2 /* of the instruction */
#define NO_CALL (-1)   /* The number of a thread that is in no system call, or skips it */

/* Results with which the kernel restarts a call unless a signal handler runs. Programs never see them. */
#define ERESTARTSYS 512
#define ERESTARTNOHAND 514
#define ERESTART_RESTARTBLOCK 516 /* The restarted call is restart_syscall(2). */

/* A thread's registers at a stop. The members before `raw` are written over it. */
struct call {
  long number, result, arguments[ARGUMENTS];
  struct user_regs_struct raw;
};

/* Why a thread must stop at the end of its current system call. */
enum phase { PHASE_NONE, PHASE_SETUP, PHASE_WAIT, PHASE_TIMER, PHASE_REARM };

struct thread {
  uint64_t key; /* `tid`, for the hash table */
  pid_t tid, process;
  bool is_filtered; /* It has a seccomp filter that the node did not start with, so it must stay traced. */
  bool is_leaving;  /* It is detached at its next stop. */
  bool has_stale_timer;
  enum phase phase;
  struct call saved; /* The program's own registers, while the tracer has changed them */
  int64_t born_ns, look_ns,
      report_ns;      /* Its start, and when its sockets may next be inspected for each purpose */
  int64_t serving_ns; /* Since when it looks like the server, or 0 */
  struct {
    int step;
    long auxv_entry, kernel_vdso, base, fd;
  } setup;
  /* The last timed wait, which may be over. `kind` is NULL if there was none. */
  struct {
    const struct timed_call *kind;
    struct call call;
    struct wait own;
    int64_t due_ns; /* True monotonic time of the kernel's timeout */
    double rate;    /* The clock's rate that `due_ns` assumes */
  } wait;
  long hidden_eintr; /* The number of the last call whose EINTR the tracer has turned into a restart */
  /* A call that the tracer has cut short, and continues. `call` has the count so far, or -EINTR. */
  struct {
    bool is_active;
    struct call call;
    bool is_muted;
    uint64_t own_mask; /* The signals that the program has blocked, if `is_muted` */
  } transfer;
  struct skew_timer timer; /* What the current call sets */
};

struct tracer {
  const char *page_path;
  const char *shim;   /* NULL if every program gets the replacement vDSO */
  long first_filters; /* The number of seccomp filters with which a node starts */
  struct hash_table threads;
};
extern struct tracer tracer;

/* ---- tracee.c. A thread may be killed at any time, so every access may fail. ---- */

long trace(int request, pid_t tid, long address, long data);
struct thread *thread_find(pid_t tid);
/* Iterates over the threads. `*place` must start at 0. Returns NULL at the end. */
struct thread *thread_next(size_t *place);
bool call_get(const struct thread *thread, struct call *call);
void call_set(const struct thread *thread, const struct call *call);
/* Makes a thread that is at the end of a system call make this one next, at the same instruction. */
void call_repeat(const struct thread *thread, struct call call);
/* These copy whole words. If the program hides its memory from the tracer, they refuse clock faults. */
bool tracee_read(const struct thread *thread, long address, void *to, size_t size);
bool tracee_write(const struct thread *thread, long address, const void *from, size_t size);
/* Like these, for a struct timespec or a struct timeval. */
bool tracee_read_time(const struct thread *thread, long address, enum time_format format,
                      struct timespec *time);
bool tracee_write_time(const struct thread *thread, long address, enum time_format format,
                       struct timespec time);
/* Returns the address of `size` unused bytes on the thread's stack. */
long call_scratch(const struct call *call, size_t size);

/* ---- filter.c ---- */

#define FILTER_RULES_MAX 192
/* Stores the seccomp filter that stops a program at its clock reads, waits and timers. Returns its length. */
unsigned short filter_build(struct sock_filter rules[FILTER_RULES_MAX]);

/* ---- exec.c ---- */

/* Finds what the tracer needs in the kernel's vDSO. Returns false if this process has none. */
bool exec_find_kernel_vdso(void);
/* Chooses the method for the program that a thread has just loaded. */
void exec_begin(struct thread *thread, const struct call *call);
/* Continues PHASE_SETUP at the end of a system call. */
void exec_continue(struct thread *thread, const struct call *call);

/* ---- interruptions.c ---- */

/* Handles the tracer's own interrupt, if `signal` is 0, or a signal that is about to be delivered. */
void interruptions_hide(struct thread *thread, struct call *call, int signal);
/* Handles the stop of a pause. */
void interruptions_show_pause(struct thread *thread, struct call *call);

/* ---- transfers.c ---- */

/* Returns true if the call has ended with a part of the bytes for which it waits, or with none and EINTR. */
bool transfers_is_short(const struct thread *thread, const struct call *call);
/* Makes the thread transfer the rest of such a call. */
void transfers_begin(struct thread *thread, const struct call *call);
/* Keeps an ignored signal from interrupting that rest again, which would restart a socket's timeout. */
void transfers_mute(struct thread *thread, int signal);
/* Handles the end of a call that transfers a part of that rest. */
void transfers_continue(struct thread *thread, const struct call *call);
/* Lets the program's call return the count so far. */
void transfers_end(struct thread *thread);

/* ---- rings.c ---- */

/* Refuses clock faults if this io_uring_enter(2) may involve a timeout. */
void rings_inspect(const struct thread *thread, const struct call *call);

/* ---- readers.c ---- */

/* Returns the READER_ flags of the thread's sockets. */
unsigned readers_classify(pid_t tid);
/* Adds the thread to the page's `readers` during a watch. */
void readers_note(struct thread *thread);
/* Answers clock_gettime(2), gettimeofday(2) or time(2) with the node's own time. */
void readers_answer(struct thread *thread, struct call *call);

/* ---- waits.c ---- */

/* Converts the timeout of a timed call or of restart_syscall(2). */
void waits_begin(struct thread *thread, struct call *call);
/* Returns true if the registers are those of the last timed wait, at or after its end. */
bool waits_is_last(const struct thread *thread, const struct call *call);
/* Restores the arguments of that wait, and restarts it if its own deadline has not come. */
void waits_end(struct thread *thread, struct call *call);
/* Interrupts the waits whose timeouts assume another rate. */
void waits_follow_rate(void);
/* Makes sure that no wait ends early if the next setting slows the clock down. */
void waits_expect_drift(void);

/* ---- timers.c ---- */

struct timer_call {
  long set, get; /* System calls */
};
#define TIMER_KINDS 3
extern const struct timer_call timer_calls[TIMER_KINDS];

bool timers_is_call(long number);
/* Convert a call that sets or reads a timer. */
void timers_begin(struct thread *thread, struct call *call);
void timers_end(struct thread *thread, struct call *call);
/* Marks and interrupts a thread for each timer that was armed for another rate. */
void timers_follow_rate(void);
/* Replaces the call that a marked thread is about to make by one that rearms a timer. `saved` has the
 * program's own. */
void timers_begin_rearming(struct thread *thread, const struct call *call);

#endif

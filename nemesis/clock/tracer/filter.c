/* filter.c: builds the seccomp filter. Each stop costs two context switches, so the filter passes calls that
 * wait for ever or not at all, wherever their registers show that. */
#include <assert.h>
#include <linux/audit.h>
#include <linux/seccomp.h>

#include "nemesis/clock/tracer/tracer.h"

#define LOAD(member) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)offsetof(struct seccomp_data, member))
#define LOAD_ARGUMENT(index, half)                                                                           \
  BPF_STMT(BPF_LD | BPF_W | BPF_ABS,                                                                         \
           (uint32_t)(offsetof(struct seccomp_data, args) + 8 * (size_t)(index) + 4 * (size_t)(half)))
/* Skips `yes` rules if the test holds, and otherwise `no`. */
#define SKIP(test, value, yes, no) BPF_JUMP(BPF_JMP | (test) | BPF_K, (uint32_t)(value), yes, no)
#define STOP BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRACE)
#define PASS BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
/* Passes the call unless the loaded number is in a bit set. */
#define PASS_UNLESS_IN(set)                                                                                  \
  SKIP(BPF_JGE, 32, 4, 0), BPF_STMT(BPF_MISC | BPF_TAX, 0), BPF_STMT(BPF_LD | BPF_IMM, 1),                   \
      BPF_STMT(BPF_ALU | BPF_LSH | BPF_X, 0), SKIP(BPF_JSET, set, 1, 0), PASS
#define STOP_UNLESS_NULL(index)                                                                              \
  LOAD_ARGUMENT(index, 0), SKIP(BPF_JEQ, 0, 0, 3), LOAD_ARGUMENT(index, 1), SKIP(BPF_JEQ, 0, 0, 1), PASS, STOP

struct filter {
  struct sock_filter *rules;
  unsigned short count;
};

static void add(struct filter *filter, const struct sock_filter *rules, size_t count) {
  assert(filter->count + count <= FILTER_RULES_MAX);
  for (size_t i = 0; i < count; i++)
    filter->rules[filter->count++] = rules[i];
}

/* Adds the rules for one system call, which must end by returning. */
static void add_call(struct filter *filter, long number, const struct sock_filter *rules, size_t count) {
  add(filter, &(struct sock_filter)SKIP(BPF_JEQ, number, 0, (uint8_t)count), 1);
  add(filter, rules, count);
}

#define RULES(...)                                                                                           \
  (const struct sock_filter[]){__VA_ARGS__}, ARRAY_SIZE(((const struct sock_filter[]){__VA_ARGS__}))

static void add_wait(struct filter *filter, const struct timed_call *call) {
  if (call->number == SYS_futex)
    add_call(filter, call->number,
             RULES(LOAD_ARGUMENT(1, 0), BPF_STMT(BPF_ALU | BPF_AND | BPF_K, (uint32_t)FUTEX_CMD_MASK),
                   PASS_UNLESS_IN(FUTEX_WAITS), STOP_UNLESS_NULL(call->time)));
  else if (call->format == AS_MILLISECONDS)
    add_call(filter, call->number,
             RULES(LOAD_ARGUMENT(call->time, 0), SKIP(BPF_JEQ, 0, 1, 0), SKIP(BPF_JGT, INT32_MAX, 0, 1), PASS,
                   STOP));
  else
    add_call(filter, call->number, RULES(STOP_UNLESS_NULL(call->time)));
}

unsigned short filter_build(struct sock_filter rules[FILTER_RULES_MAX]) {
  static const long others[] = {SYS_gettimeofday, SYS_time, SYS_alarm, SYS_restart_syscall,
                                SYS_io_uring_enter};
  struct filter filter = {rules, 0};
  uint32_t skewed = 0;
  for (clockid_t clock = 0; clock <= CLOCK_TAI; clock++)
    skewed |= (uint32_t)clock_is_on_page(clock) << clock;
  add(&filter, RULES(LOAD(arch), SKIP(BPF_JEQ, AUDIT_ARCH_X86_64, 1, 0), PASS, LOAD(nr)));
  for (size_t i = 0; i < timed_call_count; i++)
    add_wait(&filter, &timed_calls[i]);
  add_call(&filter, SYS_clock_gettime, RULES(LOAD_ARGUMENT(0, 0), PASS_UNLESS_IN(skewed), STOP));
  for (size_t i = 0; i < TIMER_KINDS; i++) {
    add_call(&filter, timer_calls[i].set, RULES(STOP));
    add_call(&filter, timer_calls[i].get, RULES(STOP));
  }
  for (size_t i = 0; i < ARRAY_SIZE(others); i++)
    add_call(&filter, others[i], RULES(STOP));
  add(&filter, RULES(PASS));
  return filter.count;
}

/* exec.c: chooses between the shim and the tracer for each program that a node starts. For the tracer, it
 * makes the new process install the filter and map the replacement vDSO, before its first instruction.
 *
 * A process must read its own time exactly if its deadlines are converted. A filter is inherited, so every
 * descendant of a filtered process uses the tracer and loses the shim. If the replacement cannot be mapped,
 * the kernel's vDSO is hidden, and the program reads its clocks with system calls, which the filter stops. */
#include <assert.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/seccomp.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/process/node_links.h"
#include "nemesis/clock/clock.h"
#include "nemesis/clock/program.h"
#include "nemesis/clock/tracer/tracer.h"
#include "nemesis/clock/tracer/vdso.h"
#include "systems/description.h"

#define WORD ((long)sizeof(long))

extern const unsigned char vdso_image[];
extern const long vdso_image_size;

/* Offsets in the kernel's vDSO, which is the same in every process. */
static long gettime_offset, syscall_offset;

bool exec_find_kernel_vdso(void) {
  void *library = dlopen("linux-vdso.so.1", RTLD_NOW | RTLD_NOLOAD);
  const char *gettime = library ? dlsym(library, "__vdso_clock_gettime") : NULL;
  Dl_info vdso;
  if (!gettime || dladdr(gettime, &vdso) == 0)
    return false;
  const char *start = vdso.dli_fbase, *instruction = start;
  while (instruction[0] != 0x0f || instruction[1] != 0x05) /* Each of its functions can fall back to one. */
    instruction++;
  gettime_offset = gettime - start;
  syscall_offset = instruction - start;
  return true;
}

/* ---- The choice ---- */

/* What the kernel has put on the stack of a new program. */
struct start {
  struct bytes environment; /* Strings that each end with NUL */
  long environment_address;
  bool is_secure; /* The loader ignores LD_PRELOAD. */
};

static bool read_start(struct thread *thread, const struct call *call, struct start *start) {
  long word = 0, entry[2] = {AT_IGNORE}, at = (long)call->raw.rsp;
  bool ok = tracee_read(thread, at, &word, sizeof word);
  at += (word + 2) * WORD; /* The count of the arguments, their pointers and NULL */
  ok = ok && tracee_read(thread, at, &start->environment_address, sizeof word);
  for (word = 1; ok && word != 0; at += WORD)
    ok = tracee_read(thread, at, &word, sizeof word);
  for (; ok && entry[0] != AT_NULL; at += 2 * WORD) {
    ok = tracee_read(thread, at, entry, sizeof entry);
    start->is_secure |= entry[0] == AT_SECURE && entry[1] != 0;
    if (entry[0] == AT_SYSINFO_EHDR) {
      thread->setup.auxv_entry = at;
      thread->setup.kernel_vdso = entry[1];
    }
  }
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/environ", (int)thread->tid);
  ok = ok && thread->setup.auxv_entry != 0 && file_read(path, &start->environment, NULL) == 0;
  bytes_append_u8(&start->environment, 0);
  return ok;
}

/* Returns where `text` is in the variable that starts with `name`, or NULL. */
static char *find_in(const struct start *start, const char *name, const char *text) {
  char *entry = (char *)start->environment.data;
  for (const char *end = entry + start->environment.size; entry < end; entry += strlen(entry) + 1)
    if (strncmp(entry, name, strlen(name)) == 0 && strstr(entry, text))
      return strstr(entry, text);
  return NULL;
}

/* Replaces `text` in a variable by a shorter one and spaces. */
static void overwrite(const struct thread *thread, const struct start *start, const char *name,
                      const char *text, const char *by) {
  assert(strlen(by) <= strlen(text) && strlen(text) >= sizeof(long));
  for (char *at; (at = find_in(start, name, text));) {
    const size_t size = strlen(text), last = size - sizeof(long);
    for (size_t i = 0; i < size; i++)
      at[i] = (char)(i < strlen(by) ? by[i] : ' ');
    const long address = start->environment_address + (at - (char *)start->environment.data);
    tracee_write(thread, address, at, size / sizeof(long) * sizeof(long));
    tracee_write(thread, address + (long)last, at + last, sizeof(long));
  }
}

static bool can_read(const struct thread *thread, const char *path) {
  char inside[PATH_MAX + 32];
  snprintf(inside, sizeof inside, "/proc/%d/root%s", (int)thread->tid, path);
  return access(inside, R_OK) == 0;
}

/* Returns true if the program needs neither the filter nor the replacement. */
static bool is_left_alone(struct thread *thread, const struct program *program, const struct start *start) {
  if (!tracer.shim || thread->is_filtered)
    return false;
  if (find_in(start, SYSTEM_PRELOAD "=", "")) /* Assay's own wrapper, before the description's command */
    return true;
  thread->is_leaving = program->uses_glibc && program->uses_ptrace;
  return thread->is_leaving || (program->uses_glibc && !start->is_secure &&
                                find_in(start, "LD_PRELOAD=", tracer.shim) && can_read(thread, tracer.shim));
}

void exec_begin(struct thread *thread, const struct call *call) {
  const struct program program = program_inspect(thread->tid);
  struct start start = {0};
  if (program.is_native && read_start(thread, call, &start) && !is_left_alone(thread, &program, &start)) {
    if (tracer.shim)
      overwrite(thread, &start, "LD_PRELOAD=", tracer.shim, "");
    /* LeakSanitizer would fail at the exit, because a process can have only one tracer. */
    overwrite(thread, &start, "ASAN_OPTIONS=", CLOCK_ASAN_OPTION, "detect_leaks=0");
    thread->phase = PHASE_SETUP;
  }
  bytes_free(&start.environment);
}

/* ---- The setup. Each step has the result of the system call that the step before it injected. ---- */

enum {
  AFTER_EXEC,
  AFTER_FILTER,
  AFTER_NO_PRIVILEGES,
  AFTER_LAST_FILTER,
  AFTER_ALLOCATION,
  AFTER_PROTECTION,
  AFTER_OPEN,
  AFTER_MAPPING,
  AFTER_CLOSE
};

#define INJECT(thread, step, number, ...) inject(thread, step, number, (const long[ARGUMENTS]){__VA_ARGS__})

static void inject(struct thread *thread, int step, long number, const long arguments[ARGUMENTS]) {
  struct call call = thread->saved;
  call.raw.rip = (unsigned long)(thread->setup.kernel_vdso + syscall_offset);
  call.result = number; /* The same register */
  memcpy(call.arguments, arguments, sizeof call.arguments);
  call_set(thread, &call);
  thread->setup.step = step;
}

static void install_filter(struct thread *thread, int step) {
  struct sock_filter rules[FILTER_RULES_MAX];
  const long at = call_scratch(&thread->saved, sizeof rules + sizeof(struct sock_fprog));
  const long program[] = {filter_build(rules), at + 2 * WORD};
  tracee_write(thread, at, program, sizeof program);
  tracee_write(thread, program[1], rules, (size_t)program[0] * sizeof *rules);
  /* Without SPEC_ALLOW, some kernels slow the node down with speculation mitigations. */
  INJECT(thread, step, SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, at);
}

static void open_page(struct thread *thread) {
  char path[PATH_MAX + sizeof(long)] = {0};
  snprintf(path, PATH_MAX, "%s", can_read(thread, NODE_IMAGE_CLOCK) ? NODE_IMAGE_CLOCK : tracer.page_path);
  const long at = call_scratch(&thread->saved, sizeof path);
  tracee_write(thread, at, path, (strlen(path) / sizeof(long) + 1) * sizeof(long));
  INJECT(thread, AFTER_OPEN, SYS_openat, AT_FDCWD, at, O_RDONLY | O_CLOEXEC);
}

static void start_program(struct thread *thread) {
  call_set(thread, &thread->saved);
  thread->phase = PHASE_NONE;
}

/* `vdso` is the address of the replacement, or 0 to leave the program without a vDSO. */
static void finish(struct thread *thread, long vdso) {
  const long entry[] = {vdso != 0 ? AT_SYSINFO_EHDR : AT_IGNORE, vdso};
  tracee_write(thread, thread->setup.auxv_entry, entry, sizeof entry);
  skew_page->reader = thread->process;
  start_program(thread);
}

static void continue_filter(struct thread *thread, long result) {
  const long size = (long)sizeof(struct vdso_data) + vdso_image_size;
  if (thread->setup.step == AFTER_EXEC) {
    install_filter(thread, AFTER_FILTER);
  } else if (thread->setup.step == AFTER_FILTER && result == -EACCES) { /* It lacks CAP_SYS_ADMIN. */
    INJECT(thread, AFTER_NO_PRIVILEGES, SYS_prctl, PR_SET_NO_NEW_PRIVS, 1);
  } else if (thread->setup.step == AFTER_NO_PRIVILEGES) {
    install_filter(thread, AFTER_LAST_FILTER);
  } else if (result == 0 ||
             (result == -ENOMEM && thread->is_filtered)) { /* The filters of many execs add up. */
    thread->is_filtered = true;
    INJECT(thread, AFTER_ALLOCATION, SYS_mmap, 0, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS,
           -1);
  } else if (thread->is_filtered) { /* A filter of the program's own forbids another one. */
    skew_page->refusal = REFUSAL_FILTER;
    start_program(thread);
  } else {
    start_program(thread);
  }
}

void exec_continue(struct thread *thread, const struct call *call) {
  const long result = call->result;
  const long gettime = thread->setup.kernel_vdso + gettime_offset;
  if (thread->setup.step == AFTER_EXEC)
    thread->saved = *call;
  if (thread->setup.step == AFTER_ALLOCATION)
    thread->setup.base = result;
  const long image = thread->setup.base + (long)sizeof(struct vdso_data);
  if (thread->setup.step < AFTER_ALLOCATION) {
    continue_filter(thread, result);
  } else if (result < 0) {
    finish(thread, 0);
  } else if (thread->setup.step == AFTER_ALLOCATION) {
    tracee_write(thread, result + (long)offsetof(struct vdso_data, kernel_gettime), &gettime, sizeof gettime);
    tracee_write(thread, image, vdso_image, (size_t)vdso_image_size);
    INJECT(thread, AFTER_PROTECTION, SYS_mprotect, image, vdso_image_size, PROT_READ | PROT_EXEC);
  } else if (thread->setup.step == AFTER_PROTECTION) {
    open_page(thread);
  } else if (thread->setup.step == AFTER_OPEN) {
    thread->setup.fd = result;
    INJECT(thread, AFTER_MAPPING, SYS_mmap, thread->setup.base + (long)offsetof(struct vdso_data, page),
           VDSO_PAGE_SIZE, PROT_READ, MAP_SHARED | MAP_FIXED, result);
  } else if (thread->setup.step == AFTER_MAPPING) {
    INJECT(thread, AFTER_CLOSE, SYS_close, thread->setup.fd);
  } else {
    finish(thread, image);
  }
}

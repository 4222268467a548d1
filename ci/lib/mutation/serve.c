/* serve.c: replaces Criterion's runner in a test program. It runs a case with a fork(), whereas Criterion
 * restarts the whole program. It is process 1 of a sandbox (sandbox.py), and resets the sandbox after each
 * case.
 *
 *   --list     prints one SUITE/CASE per line
 *   otherwise  reads lines "SUITE/CASE CPU_S IDLE_S MUTANTS", and replies to each with "PASSED CPU_S IDLE_S"
 *
 * Idle time is time in which none of a case's threads is running or waiting for a processor. Unlike wall
 * time, it distinguishes a case that hangs from a busy machine. */
#include "switch.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr int TICK_MS = 25;
constexpr int LONGEST_MS = 300000;
enum { EXIT_PASSED = 77 }; /* Not 0, because a case that calls exit(0) midway has not passed. */

/* Test() and TestSuite() put their descriptions into these sections. */
extern struct criterion_test *first_test[] __asm__("__start_cr_tst") __attribute__((weak));
extern struct criterion_test *tests_end[] __asm__("__stop_cr_tst") __attribute__((weak));
extern struct criterion_suite *first_suite[] __asm__("__start_cr_sts") __attribute__((weak));
extern struct criterion_suite *suites_end[] __asm__("__stop_cr_sts") __attribute__((weak));

/* -- The functions that Criterion's macros call, in the child process ------------------------------------ */

static const struct criterion_test_extra_data *of_suite, *of_test;

void criterion_internal_test_setup(void) {
  if (of_suite && of_suite->init)
    of_suite->init();
  if (of_test->init)
    of_test->init();
}

void criterion_internal_test_main(void (*test)(void)) {
  test();
}

void criterion_internal_test_teardown(void) {
  if (of_test->fini)
    of_test->fini();
  if (of_suite && of_suite->fini)
    of_suite->fini();
}

void criterion_send_assert(struct criterion_assert_stats *assertion) {
  if (!assertion->passed)
    _exit(EXIT_FAILURE);
}

void criterion_skip_test(const char *format, ...) {
  (void)format;
  _exit(EXIT_PASSED);
}

void cri_asserts_passed_incr(void) {}

void cr_log(enum criterion_severity severity, const char *format, ...) {
  (void)severity;
  (void)format;
}

static void limit_processor_time(double cpu_s) {
  const time_t whole_s = (time_t)cpu_s;
  const struct itimerval own = {.it_value = {whole_s, (suseconds_t)((cpu_s - (double)whole_s) * 1e6)}};
  const struct rlimit inherited = {(rlim_t)whole_s + 1, (rlim_t)whole_s + 2};
  setitimer(ITIMER_PROF, &own, NULL);
  setrlimit(RLIMIT_CPU, &inherited);
}

static _Noreturn void run(const struct criterion_test *test, double cpu_s, const char *mutants) {
  const int nothing = open("/dev/null", O_RDWR);
  for (int descriptor = STDIN_FILENO; descriptor <= STDERR_FILENO; descriptor++)
    dup2(nothing, descriptor);
  close(nothing);
  limit_processor_time(cpu_s);
  setenv("MUTANTS", mutants, 1); /* Programs that the case starts inherit the mutants. */
  mutation_switch_on(mutants);
  of_test = test->data;
  for (struct criterion_suite **suite = first_suite; suite != suites_end; suite++)
    if (*suite && strcmp((*suite)->name, test->category) == 0)
      of_suite = (*suite)->data;
  test->test();
  exit(EXIT_PASSED); /* Unlike _exit(), this runs the leak check. */
}

/* -- The server, which is process 1 ---------------------------------------------------------------------- */

static bool is_at_work(const char *stat_path) {
  char text[128] = "";
  const int file = open(stat_path, O_RDONLY | O_CLOEXEC);
  const bool is_read = file >= 0 && read(file, text, sizeof text - 1) > 0;
  if (file >= 0)
    close(file);
  const char *name_end = is_read ? strrchr(text, ')') : NULL;
  return name_end && (name_end[2] == 'R' || name_end[2] == 'D');
}

static bool all_are_idle(void) {
  glob_t threads;
  bool idle = true;
  if (glob("/proc/[0-9]*/task/*/stat", GLOB_NOSORT, NULL, &threads) != 0)
    return true;
  for (size_t i = 0; idle && i < threads.gl_pathc; i++)
    idle = strncmp(threads.gl_pathv[i], "/proc/1/", 8) == 0 || !is_at_work(threads.gl_pathv[i]);
  globfree(&threads);
  return idle;
}

/* Waits until the child exits or has been idle for more than `most_idle_s`. Returns its idle time in
 * seconds. */
static double await_end(pid_t child, double most_idle_s) {
  struct pollfd end = {.fd = pidfd_open(child, 0), .events = POLLIN};
  double idle_s = 0;
  if (end.fd < 0)
    exit(EXIT_FAILURE);
  for (int ms = 0; ms < LONGEST_MS && idle_s <= most_idle_s && poll(&end, 1, TICK_MS) <= 0; ms += TICK_MS)
    idle_s += all_are_idle() ? TICK_MS / 1e3 : 0;
  close(end.fd);
  return idle_s;
}

static int remove_below_top(const char *path, const struct stat *info, int kind, struct FTW *place) {
  (void)info;
  (void)kind;
  if (place->level > 0)
    remove(path);
  return 0;
}

/* Kills all other processes in the sandbox and empties /tmp and /dev/shm. Returns true if `child` passed. */
static bool clear_up(pid_t child) {
  bool passed = false;
  int status;
  kill(-1, SIGKILL);
  for (pid_t ended; (ended = wait(&status)) > 0;)
    passed |= ended == child && WIFEXITED(status) && WEXITSTATUS(status) == EXIT_PASSED;
  nftw("/tmp", remove_below_top, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
  nftw("/dev/shm", remove_below_top, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
  return passed;
}

static double children_cpu_s(void) {
  struct rusage usage;
  struct timeval sum;
  getrusage(RUSAGE_CHILDREN, &usage);
  timeradd(&usage.ru_utime, &usage.ru_stime, &sum);
  return (double)sum.tv_sec + (double)sum.tv_usec / 1e6;
}

/* Runs the case that the line requests and prints the result. Returns false if the case does not exist or
 * fork() fails. */
static bool answer(char *line) {
  const char *name = strsep(&line, " ");
  struct criterion_test **test = first_test;
  while (test != tests_end && !(*test && strcmp((*test)->data->identifier_, name) == 0))
    test++;
  if (test == tests_end || !line)
    return false;
  const double cpu_s = strtod(line, &line), most_idle_s = strtod(line, &line), before_s = children_cpu_s();
  const pid_t child = fork();
  if (child < 0)
    return false;
  if (child == 0)
    run(*test, cpu_s, strsep(&(char *){line + 1}, "\n"));
  const double idle_s = await_end(child, most_idle_s);
  const bool passed = clear_up(child);
  return dprintf(STDOUT_FILENO, "%d %f %f\n", passed, children_cpu_s() - before_s, idle_s) > 0;
}

int main(int argc, char **argv) {
  if (argc == 2 && strcmp(argv[1], "--list") == 0) {
    for (struct criterion_test **test = first_test; test != tests_end; test++)
      if (*test && !(*test)->data->disabled)
        puts((*test)->data->identifier_);
    return EXIT_SUCCESS;
  }
  /* Outside the sandbox, clear_up() would kill unrelated processes and delete their files. */
  if (getpid() != 1) {
    fprintf(stderr, "%s runs in the sandbox of ci/tools/mutate only\n", argv[0]);
    return EXIT_FAILURE;
  }
  /* Eager binding saves work in forked children, but would slow down the programs that they execute. */
  unsetenv("LD_BIND_NOW");
  for (char line[4096]; fgets(line, sizeof line, stdin);)
    if (!answer(line))
      return EXIT_FAILURE;
  return EXIT_SUCCESS;
}

/* This file is built twice: it tests the shim, and with TRACED the tracer. */
#include <criterion/criterion.h>
#include <errno.h>
#include <math.h>
#include <poll.h>
#include <sys/wait.h>

#include "nemesis/clock/host_clock.h"
#include "nemesis/clock/page.h"
#include "nemesis/clock/tracing.h"
#include "nemesis/schedule/fault.h"
#include "nemesis/test/inside.h"

#define HOUR_NS (3600 * NS_PER_S)
#ifndef TRACED
#define TRACED 0
#endif

/* A program that reads clocks through the shim or the tracer, and the page that controls those clocks. */
struct clock_watch {
  char *directory;
  struct clock_page *page;
  struct clock_shim shim;
  struct clock_tracer tracer;
  pid_t pid;
  FILE *to, *from;
  const char *wait_ms, *ways; /* If set, the program is assay-clock-waits and these are its arguments. */
  const char *program;        /* If set, it replaces assay-clock-reader. */
  const char *script;         /* If set, a shell with the shim runs it, with the program as $0. */
};

static char *page_path(const char *directory) {
  return path_join(directory, "clock");
}

static void become_reader(const struct clock_watch *watch, const char *program, char **environment, int in,
                          int out) {
  setpgid(0, 0);
  dup2(in, STDIN_FILENO);
  dup2(out, STDOUT_FILENO);
  close(in);
  close(out);
  for (char **entry = environment; *entry && (!TRACED || watch->script); entry++)
    putenv(*entry);
  if (TRACED && !clock_tracer_join(&watch->tracer))
    _exit(126);
  if (watch->script)
    execl("/bin/sh", "sh", "-c", watch->script, program, (char *)NULL);
  execl(program, program, watch->wait_ms, watch->ways, (char *)NULL);
  _exit(127);
}

static void watch_start(struct clock_watch *watch) {
  struct error error = {0};
  cr_assert_eq(clock_shim_open(&watch->shim, watch->directory, &error), 0, "%s", error.message);
  char *program = test_program(watch->ways ? "assay-clock-waits" : watch->program ?: "assay-clock-reader"),
       *page = page_path(watch->directory);
  char **environment = clock_environment("LD_PRELOAD", watch->shim.path, page);
  if (TRACED && watch->tracer.pid == 0)
    cr_assert_eq(clock_tracer_start(&watch->tracer, page, watch->shim.path, &error), 0, "%s", error.message);
  int to[2], from[2];
  cr_assert_eq(pipe(to), 0);
  cr_assert_eq(pipe(from), 0);
  watch->pid = fork();
  if (watch->pid == 0) {
    close(to[1]);
    close(from[0]);
    become_reader(watch, program, environment, to[0], from[1]);
  }
  close(to[0]);
  close(from[1]);
  watch->to = fdopen(to[1], "w");
  watch->from = fdopen(from[0], "r");
  clock_environment_free(environment);
  free(page);
  free(program);
}

static struct clock_watch page_new(void) {
  struct error error = {0};
  if (TRACED && clock_tracer_supported(&error) != 0)
    cr_skip_test("%s", error.message);
  struct clock_watch watch = {.directory = scratch_make()};
  char *page = page_path(watch.directory);
  cr_assert_eq(clock_page_open(page, &watch.page, &error), 0, "%s", error.message);
  free(page);
  return watch;
}

static struct clock_watch watch_new(void) {
  struct clock_watch watch = page_new();
  watch_start(&watch);
  return watch;
}

/* Stops the reader and returns its exit code. */
static int watch_stop(struct clock_watch *watch) {
  int status = 0;
  fclose(watch->to);
  fclose(watch->from);
  waitpid(watch->pid, &status, 0);
  clock_shim_close(&watch->shim);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void watch_free(struct clock_watch *watch) {
  cr_expect_eq(watch_stop(watch), 0);
  clock_tracer_stop(&watch->tracer);
  clock_page_close(watch->page);
  scratch_remove(watch->directory);
}

static void set(struct clock_watch *watch, int64_t offset_ns, double rate) {
  struct error error = {0};
  if (watch->tracer.pid != 0 && rate < 1)
    cr_assert_eq(clock_tracer_expect_drift(&watch->tracer, &error), 0, "%s", error.message);
  cr_assert_eq(clock_page_set(watch->page, &(struct clock_setting){offset_ns, rate}, &error), 0, "%s",
               error.message);
}

static void send_command(struct clock_watch *watch, const char *command) {
  fprintf(watch->to, "%s\n", command);
  fflush(watch->to);
}

static int64_t number(struct clock_watch *watch) {
  long long value;
  cr_assert_eq(fscanf(watch->from, "%lld", &value), 1, "the reader has exited");
  return value;
}

/* -- Clock readings -------------------------------------------------------------------------------------- */

#define WALL_CLOCKS 5
#define CLOCKS 8
/* Each clock's resolution, and whether it advances only on kernel ticks. */
static const struct {
  const char *name;
  int64_t unit_ns;
  bool coarse;
} clocks[CLOCKS] = {{"CLOCK_REALTIME", 0, false}, {"gettimeofday", 1000, false},
                    {"timespec_get", 0, false},   {"CLOCK_REALTIME_COARSE", 0, true},
                    {"time", NS_PER_S, true},     {"CLOCK_MONOTONIC", 0, false},
                    {"CLOCK_BOOTTIME", 0, false}, {"CLOCK_MONOTONIC_COARSE", 0, true}};
#define FASTEST_RATE 3

struct clock_moment {
  int64_t clock[CLOCKS];
};

static int64_t boot_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  return now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* Returns the expected readings of the reader's clocks. Within one setting, the offsets of the monotonic and
 * the wall clocks differ by a constant, whatever the rate. */
static struct clock_moment expected(const struct clock_watch *watch) {
  const struct clock_line line = clock_page_read(watch->page).now;
  const int64_t offset_ns = clock_page_get(watch->page).offset_ns, wall_ns = time_wall_ns() + offset_ns,
                monotonic_ns = offset_ns + line.monotonic_ns - line.wall_ns;
  return (struct clock_moment){{wall_ns, wall_ns, wall_ns, wall_ns, wall_ns,
                                time_monotonic_ns() + monotonic_ns, boot_ns() + monotonic_ns,
                                time_monotonic_ns() + monotonic_ns}};
}

static int64_t coarse_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* Checks that each reading lies between the expected values before and after the request. The lag of the
 * coarse clocks is measured, because a busy virtual machine misses ticks. */
static void check_clocks(struct clock_watch *watch) {
  const int64_t tick_ns = coarse_ns();
  const struct clock_moment before = expected(watch);
  const int64_t coarse_lag_ns = FASTEST_RATE * (time_monotonic_ns() - tick_ns);
  struct clock_moment seen;
  send_command(watch, "read");
  for (size_t i = 0; i < CLOCKS; i++)
    seen.clock[i] = number(watch);
  const struct clock_moment after = expected(watch);
  for (size_t i = 0; i < CLOCKS; i++) {
    const int64_t lag_ns = clocks[i].unit_ns + (clocks[i].coarse ? coarse_lag_ns : 0);
    cr_expect_geq(seen.clock[i], before.clock[i] - lag_ns, "%s lags", clocks[i].name);
    cr_expect_leq(seen.clock[i], after.clock[i], "%s leads", clocks[i].name);
  }
}

Test(clock, jumps_move_every_wall_clock_and_no_other) {
  struct clock_watch watch = watch_new();
  check_clocks(&watch);
  const int64_t offsets_ns[] = {10 * NS_PER_MS, HOUR_NS, -HOUR_NS, -NS_PER_S - 1, 100 * 24 * HOUR_NS, 0};
  for (size_t i = 0; i < ARRAY_SIZE(offsets_ns); i++) {
    set(&watch, offsets_ns[i], 1);
    cr_expect_eq(clock_page_get(watch.page).offset_ns, offsets_ns[i]);
    check_clocks(&watch);
  }
  cr_expect_eq(clock_page_reader(watch.page), watch.pid);
  watch_free(&watch);
}

static void await_true_rate(const struct clock_watch *watch) {
  while (clock_page_get(watch->page).rate != 1)
    usleep(1000);
  for (const int64_t now_ns = time_monotonic_ns();
       coarse_ns() < now_ns;) /* Wait for the coarse clocks, which lag behind. */
    usleep(1000);
}

/* Deadlines that bypass the shim are right only if no offset remains. */
Test(clock, drift_changes_all_clocks_and_a_heal_leaves_no_offset) {
  struct clock_watch watch = watch_new();
  const double rates[] = {FASTEST_RATE, 0.25};
  for (size_t i = 0; i < ARRAY_SIZE(rates); i++) {
    set(&watch, 0, rates[i]);
    while (llabs(clock_page_get(watch.page).offset_ns) < 50 * NS_PER_MS)
      usleep(1000);
    cr_expect_eq(clock_page_get(watch.page).offset_ns > 0, rates[i] > 1);
    check_clocks(&watch);
    for (int heal = 0; heal < 2; heal++) {
      set(&watch, 0, 1);
      const struct clock_line back = clock_page_read(watch.page).now;
      cr_expect_eq(back.rate, back.monotonic_ns == 0 ? 1 : 1 / rates[i],
                   "the heal must keep the drift's bound");
    }
    await_true_rate(&watch);
    const struct clock_line line = clock_page_read(watch.page).now;
    cr_expect_eq(line.monotonic_ns + clock_line_drift(&line, time_monotonic_ns()), 0);
    cr_expect_eq(clock_page_get(watch.page).offset_ns, 0);
    cr_expect(clock_page_seen(watch.page), "a heal must not wait for a blocked node to read its clock");
    check_clocks(&watch);
  }
  watch_free(&watch);
}

Test(clock, a_fast_clock_stops_gaining_so_that_its_heal_is_bounded) {
  struct clock_watch watch = watch_new();
  set(&watch, 0, CLOCK_RATE_MAX);
  await_true_rate(&watch);
  cr_expect_eq(clock_page_get(watch.page).offset_ns, CLOCK_LEAD_MAX_NS);
  check_clocks(&watch);
  watch_free(&watch);
}

Test(clock, a_monotonic_clock_never_goes_back) {
  struct clock_watch watch = watch_new();
  struct random random;
  random_seed(&random, 4);
  _Static_assert(CLOCK_MONOTONIC == 1 && CLOCK_BOOTTIME == 7, "the commands have these numbers");
  for (int boot = 0; boot < 2; boot++) {
    send_command(&watch, boot ? "spin 200 7" : "spin 400 1");
    for (int i = 0; i < 100; i++)
      set(&watch, 0, i % 3 == 2 ? 1 : exp(6 * (random_unit(&random) - 0.5)));
    cr_expect_eq(number(&watch), 0);
  }
  watch_free(&watch);
}

Test(clock, a_slow_wall_clock_never_goes_back) {
  struct clock_watch watch = watch_new();
  set(&watch, 0, 0.1);
  send_command(&watch, "spin 50 0");
  cr_expect_eq(number(&watch), 0);
  watch_free(&watch);
}

/* ---- How long waits last ---- */

/* Sets the clock directly, which allows values that clock_page_set() cannot produce. With such extreme
 * values, a wait that the shim handles wrongly either never ends or ends early. */
static void set_line(struct clock_watch *watch, int64_t wall_ns, int64_t monotonic_ns, double rate) {
  const struct clock_line line = {time_monotonic_ns(), wall_ns, monotonic_ns, rate};
  const uint64_t next = watch->page->sequence + 1;
  watch->page->lines[next & 1] = (struct clock_lines){clock_page_read(watch->page).now, line};
  watch->page->sequence = next;
}

/* Returns when all waits have begun. watch_free() then expects each to end, and none before its deadline. */
static void start_waits(struct clock_watch *watch, const char *wait_ms, const char *ways) {
  char line[16];
  watch->wait_ms = wait_ms;
  watch->ways = ways;
  watch_start(watch);
  cr_assert(fgets(line, sizeof line, watch->from));
}

static void check_waits(int64_t wall_ns, int64_t monotonic_ns, double rate, const char *wait_ms) {
  struct clock_watch watch = page_new();
  set_line(&watch, wall_ns, monotonic_ns, rate);
  start_waits(&watch, wait_ms, "all");
  watch_free(&watch);
}

Test(clock, waits_end_on_clocks_that_are_ahead) {
  check_waits(2 * HOUR_NS, HOUR_NS, 1, "20");
}

Test(clock, waits_are_not_early_on_clocks_that_are_behind) {
  check_waits(-HOUR_NS, -2 * NS_PER_S, 1, "200");
}

Test(clock, waits_are_not_early_on_a_slow_clock) {
  check_waits(0, 0, 0.6, "200");
}

Test(clock, waits_of_half_an_hour_end_on_a_very_fast_clock) {
  check_waits(0, HOUR_NS, 1e5, "1800000");
}

Test(clock, waits_of_half_an_hour_end_in_fast_time) {
  struct clock_watch watch = page_new();
  clock_page_set_speed(watch.page, &(struct clock_speed){time_monotonic_ns(), INT64_MAX, 100000});
  start_waits(&watch, "1800000", "all");
  watch_free(&watch);
}

Test(clock, waits_are_not_early_when_fast_time_ends) {
  struct clock_watch watch = page_new();
  struct clock_speed speed = {time_monotonic_ns(), INT64_MAX, 3};
  clock_page_set_speed(watch.page, &speed);
  start_waits(&watch, "1000", "calls");
  speed.until_ns = time_monotonic_ns() + 50 * NS_PER_MS;
  clock_page_set_speed(watch.page, &speed);
  watch_free(&watch);
}

static int64_t simulated_ns;

static int64_t read_simulated(clockid_t clock) {
  (void)clock;
  return simulated_ns;
}

/* The oracle adds up small steps at the product of both rates. */
Test(clock, a_drift_multiplies_the_speed_and_no_clock_goes_back_when_that_ends) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 200; round++) {
    const int64_t gain = (int64_t)random_below(&random, 16), step_ns = NS_PER_MS;
    const struct clock_speed speed = {10 * step_ns, (20 + (int64_t)random_below(&random, 100)) * step_ns,
                                      gain};
    const int64_t drift_from_ns = (int64_t)random_below(&random, 150) * step_ns;
    const double rate = (double)(1 + random_below(&random, 16)) / 4;
    const struct clock_page page = {
        .lines = {{{.rate = 1}, {.from_ns = clock_shared_ns(&speed, drift_from_ns), .rate = rate}, speed}}};
    double own_ns = 0, raw_ns = 0;
    for (simulated_ns = 0; simulated_ns < 200 * step_ns; simulated_ns += step_ns) {
      cr_assert_float_eq((double)clock_page_time_ns(&page, CLOCK_MONOTONIC, read_simulated), own_ns, 2);
      cr_assert_float_eq((double)clock_page_time_ns(&page, CLOCK_REALTIME, read_simulated), own_ns, 2);
      cr_assert_float_eq((double)clock_page_time_ns(&page, CLOCK_MONOTONIC_RAW, read_simulated), raw_ns, 2);
      const bool is_fast = simulated_ns >= speed.from_ns && simulated_ns < speed.until_ns;
      const double shared_ns = (double)(is_fast ? (1 + gain) * step_ns : step_ns);
      raw_ns += shared_ns;
      own_ns += shared_ns * (simulated_ns >= drift_from_ns ? rate : 1);
    }
  }
}

Test(clock, waits_that_began_on_a_slow_clock_end_after_the_heal) {
  struct clock_watch watch = page_new();
  set_line(&watch, 0, 0, 1e-4);
  start_waits(&watch, "200", "calls");
  set(&watch, 0, 1);
  watch_free(&watch);
}

/* The rate returns to 1 without a catch-up phase, because timers notice the end of a catch-up only after a
 * delay and could expire early. */
Test(clock, timers_that_were_armed_on_a_slow_clock_expire_at_the_true_rate) {
  struct clock_watch watch = page_new();
  set_line(&watch, 0, 0, 1e-4);
  start_waits(&watch, "200", "timers");
  set_line(&watch, 0, 0, 1);
  watch_free(&watch);
}

/* Timers are left out: they follow a change of the rate only after a delay. */
Test(clock, waits_are_not_early_when_the_clock_slows_down) {
  struct clock_watch watch = page_new();
  set_line(&watch, 0, 0, 1);
  start_waits(&watch, "800", "calls");
  set(&watch, 0, 0.6);
  watch_free(&watch);
}

Test(clock, timers_that_were_armed_before_the_fault_follow_it) {
  struct clock_watch watch = page_new();
  start_waits(&watch, "1800000", "timers");
  set_line(&watch, CLOCK_LEAD_MAX_NS + 1, CLOCK_LEAD_MAX_NS + 1, 1e5);
  watch_free(&watch);
}

static int64_t ask(struct clock_watch *watch, const char *command) {
  send_command(watch, command);
  return number(watch);
}

Test(clock, the_time_left_is_on_the_own_clock) {
  struct clock_watch watch = watch_new();
  set(&watch, 0, 0.25);
  const int64_t left_s[] = {ask(&watch, "interrupt"), ask(&watch, "timer")};
  for (size_t i = 0; i < ARRAY_SIZE(left_s); i++)
    cr_expect(left_s[i] > 3000 && left_s[i] <= 3600, "%zu: %lld s", i, (long long)left_s[i]);
  watch_free(&watch);
}

/* A helper without a socket may read the clock without counting as the server. */
Test(clock, a_watch_finds_the_sockets_of_a_reader) {
  struct clock_watch watch = watch_new();
  set(&watch, HOUR_NS, 1);
  clock_page_watch(watch.page, 1);
  check_clocks(&watch);
  cr_expect_eq(clock_page_end_watch(watch.page) & READER_LISTENS, 0);
  const int port = (int)ask(&watch, "listen");
  for (int is_right = 0; is_right < 2; is_right++) {
    clock_page_watch(watch.page, is_right ? port : 1);
    while (!(watch.page->readers & READER_LISTENS))
      check_clocks(&watch);
    cr_expect_eq((clock_page_end_watch(watch.page) & READER_HAS_PORT) != 0, is_right);
  }
  watch_free(&watch);
}

/* -- Interruptions. With the shim, no tracer is present, so that build shows what Linux does. -- */

static struct clock_watch calls_new(const char *script) {
  struct clock_watch watch = page_new();
  watch.program = "assay-clock-calls";
  watch.script = script;
  watch_start(&watch);
  cr_assert(ask(&watch, "ready"));
  return watch;
}

static bool has_answered(const struct clock_watch *watch, int timeout_ms) {
  return poll(&(struct pollfd){fileno(watch->from), POLLIN}, 1, timeout_ms) > 0;
}

Test(clock, ignored_signals_and_drifts_cut_no_transfer_short) {
  struct clock_watch watch = calls_new(NULL);
  send_command(&watch, "transfers");
  for (int i = 0; !has_answered(&watch, 1); i++) {
    kill(watch.pid, SIGWINCH);
    if (i % 4 == 0 && watch.tracer.pid != 0)
      cr_assert_eq(clock_tracer_expect_drift(&watch.tracer, NULL), 0);
  }
  cr_expect_eq(number(&watch), 0);
  watch_free(&watch);
}

Test(clock, ignored_signals_lose_no_timeout_and_no_error_of_a_socket) {
  struct clock_watch watch = calls_new(NULL);
  send_command(&watch, "timeouts");
  while (!has_answered(&watch, 1))
    kill(watch.pid, SIGWINCH);
  cr_expect_eq(number(&watch), 0);
  watch_free(&watch);
}

static void await_state(pid_t pid, const char *states) {
  char path[32], state = '?';
  snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
  while (!strchr(states, state)) {
    FILE *file = fopen(path, "re");
    cr_assert_eq(fscanf(file, "%*d %*s %c", &state), 1);
    fclose(file);
    usleep(1000);
  }
}

/* Returns once the program sleeps in the call that the command makes. */
static void block(struct clock_watch *watch, const char *command) {
  cr_assert_eq(ask(watch, command), 1);
  await_state(watch->pid, "S");
}

Test(clock, a_pause_or_a_handler_interrupts_a_call) {
  static const struct {
    const char *command;
    int64_t result;
  } calls[] = {
      {"block epoll", -EINTR}, {"block timed-epoll", -EINTR}, {"block socket", -EINTR}, {"block half", 4}};
  struct clock_watch watch = calls_new(NULL);
  for (int variant = 0; variant < 8; variant++) {
    const bool by_pause = variant & 1, was_woken = variant & 2;
    set(&watch, 0, variant & 4 ? 1.5 : 1);
    for (size_t i = 0; i < ARRAY_SIZE(calls); i++) {
      block(&watch, calls[i].command);
      if (was_woken) {
        kill(watch.pid, SIGWINCH);
        cr_assert_not(has_answered(&watch, 20), "%s, variant %d", calls[i].command, variant);
        await_state(watch.pid, "S");
      }
      kill(watch.pid, by_pause ? SIGSTOP : SIGUSR1);
      if (by_pause) {
        cr_assert_eq(waitpid(watch.pid, NULL, WUNTRACED), watch.pid);
        kill(watch.pid, SIGCONT);
      }
      cr_assert(has_answered(&watch, 20000), "%s, variant %d", calls[i].command, variant);
      cr_expect_eq(number(&watch), calls[i].result, "%s, variant %d", calls[i].command, variant);
    }
  }
  watch_free(&watch);
}

Test(clock, a_fatal_signal_ends_a_call_that_the_tracer_continues) {
  struct clock_watch watch = calls_new(NULL);
  block(&watch, "block half");
  kill(watch.pid, SIGWINCH);
  cr_assert_not(has_answered(&watch, 20));
  kill(watch.pid, SIGTERM);
  cr_expect_eq(watch_stop(&watch), 128 + SIGTERM);
  clock_tracer_stop(&watch.tracer);
  clock_page_close(watch.page);
  scratch_remove(watch.directory);
}

#if TRACED
/* -- What only the tracer does -- */

Test(clock, waits_that_began_before_the_fault_follow_it) {
  struct clock_watch watch = page_new();
  start_waits(&watch, "1800000", "calls");
  set_line(&watch, CLOCK_LEAD_MAX_NS + 1, CLOCK_LEAD_MAX_NS + 1, 1e5);
  watch_free(&watch);
}

/* Sends two signals in turn, three times. */
static void check_waits_under(const char *ways, int first, int second) {
  struct clock_watch watch = page_new();
  set_line(&watch, -HOUR_NS, 0, 1e-4);
  start_waits(&watch, "200", ways);
  for (int i = 0; i < 6; i++) {
    kill(-watch.pid, i % 2 == 0 ? first : second);
    usleep(20000);
  }
  set(&watch, 0, 1);
  watch_free(&watch);
}

Test(clock, waits_keep_their_deadlines_across_pauses_and_ignored_signals) {
  check_waits_under("calls", SIGWINCH, SIGCONT);
  check_waits_under("restarted", SIGSTOP, SIGCONT);
}

static bool is_traced(pid_t pid) {
  char path[32];
  struct bytes status = {0};
  snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
  cr_assert_eq(file_read(path, &status, NULL), 0);
  const bool is_free = memmem(status.data, status.size, "TracerPid:\t0", strlen("TracerPid:\t0"));
  bytes_free(&status);
  return !is_free;
}

/* A program with both the shim and the replaced vDSO would see the offset twice. */
Test(clock, every_program_sees_the_offset_once) {
  const char *const scripts[] = {"exec \"$0\"", "env -u LD_PRELOAD sh -c 'exec \"$0\"' \"$0\"; exit $?",
                                 "exec env -u LD_PRELOAD env LD_PRELOAD=\"$LD_PRELOAD\" \"$0\"",
                                 "\"$0-static\"; exit $?"};
  for (size_t i = 0; i < ARRAY_SIZE(scripts); i++) {
    struct clock_watch watch = page_new();
    watch.script = scripts[i];
    set(&watch, HOUR_NS, 1);
    watch_start(&watch);
    check_clocks(&watch);
    cr_expect(clock_page_seen(watch.page), "%s", scripts[i]);
    watch_free(&watch);
  }
}

Test(clock, a_server_with_the_shim_is_released) {
  struct clock_watch watch = page_new();
  watch.script = "exec \"$0\"";
  watch_start(&watch);
  const int port = (int)ask(&watch, "listen");
  cr_expect(is_traced(watch.pid));
  watch.page->port = port;
  while (is_traced(watch.pid))
    usleep(1000);
  set(&watch, HOUR_NS, 1);
  check_clocks(&watch);
  watch_free(&watch);
}

Test(clock, a_release_cuts_no_transfer_short) {
  struct clock_watch watch = calls_new("exec \"$0\"");
  const int port = (int)ask(&watch, "listen");
  block(&watch, "block slow");
  cr_expect(is_traced(watch.pid));
  watch.page->port = port;
  cr_expect_eq(number(&watch), 8);
  while (is_traced(watch.pid))
    usleep(1000);
  watch_free(&watch);
}

Test(clock, io_uring_is_refused_only_with_a_timeout) {
  const char *const commands[] = {"uring idle", "uring plain", "uring request", "uring wait"};
  for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
    struct clock_watch watch = page_new();
    watch.program = "assay-clock-calls";
    watch_start(&watch);
    const bool has_ring = ask(&watch, commands[i]);
    cr_expect_eq(watch.page->refusal, has_ring && i >= 2 ? REFUSAL_IO_URING : REFUSAL_NONE, "%s",
                 commands[i]);
    watch_free(&watch);
  }
}

Test(clock, a_program_that_hides_its_memory_is_skewed_or_refused) {
  struct clock_watch watch = watch_new();
  cr_assert(ask(&watch, "hide"));
  set(&watch, 0, 0.25);
  const int64_t left_s = ask(&watch, "interrupt");
  cr_expect(left_s > 3000 && left_s <= 3600);
  cr_expect_eq(watch.page->refusal, geteuid() == 0 ? REFUSAL_NONE : REFUSAL_MEMORY);
  watch_free(&watch);
}
#endif

/* -- Readers of the page --------------------------------------------------------------------------------- */

#if TRACED
Test(clock, a_reader_that_cannot_map_its_page_reads_its_clocks_through_system_calls) {
  struct clock_watch watch = watch_new();
  set(&watch, HOUR_NS, 1);
  check_clocks(&watch);
  watch_stop(&watch);
  char *page = page_path(watch.directory);
  unlink(page);
  free(page);
  watch_start(&watch);
  check_clocks(&watch);
  watch_stop(&watch);
  start_waits(&watch, "20", "all");
  watch_free(&watch);
}
#else
Test(clock, a_reader_that_cannot_map_its_page_does_not_start) {
  struct clock_watch watch = watch_new();
  watch_stop(&watch);
  char *page = page_path(watch.directory);
  unlink(page);
  watch_start(&watch);
  cr_expect_eq(watch_stop(&watch), 3);
  FILE *other = fopen(page, "w");
  for (size_t i = 0; i < sizeof(struct clock_page); i++)
    fputc('x', other);
  fclose(other);
  free(page);
  watch_start(&watch);
  cr_expect_eq(watch_stop(&watch), 3);
  clock_page_close(watch.page);
  scratch_remove(watch.directory);
}
#endif

Test(clock, a_restart_finds_the_clock_as_it_was_left) {
  struct clock_watch watch = watch_new();
  set(&watch, HOUR_NS, 1);
  cr_expect_eq(watch_stop(&watch), 0);
  watch_start(&watch);
  check_clocks(&watch);
  cr_expect_eq(clock_page_reader(watch.page), watch.pid);
  watch_free(&watch);
}

Test(clock, invalid_settings_are_rejected) {
  struct clock_watch watch = watch_new();
  const struct clock_setting wrong[] = {
      {0, 0}, {0, -1}, {0, NAN}, {0, 1000}, {CLOCK_OFFSET_MAX_NS + 1, 1}, {-CLOCK_OFFSET_MAX_NS - 1, 1}};
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
    cr_expect_eq(clock_page_set(watch.page, &wrong[i], NULL), ERR_BAD_INPUT, "%zu", i);
  check_clocks(&watch);
  watch_free(&watch);
}

/* -- The host clock, on a fake machine ------------------------------------------------------------------- */

static struct {
  int64_t raw_ns, wall_ns;
  struct timex timex;
  bool forbidden;
} machine;

static int machine_gettime(clockid_t clock, struct timespec *now) {
  const int64_t now_ns = clock == CLOCK_REALTIME ? machine.wall_ns : machine.raw_ns;
  *now = (struct timespec){.tv_sec = now_ns / NS_PER_S, .tv_nsec = now_ns % NS_PER_S};
  return 0;
}

static int machine_settime(clockid_t clock, const struct timespec *now) {
  cr_assert_eq(clock, CLOCK_REALTIME);
  machine.wall_ns = now->tv_sec * NS_PER_S + now->tv_nsec;
  return 0;
}

static int machine_adjtime(struct timex *change) {
  if (change->modes != 0 && machine.forbidden) {
    errno = EPERM;
    return -1;
  }
  if (((change->modes & ADJ_TICK) && (change->tick < 9000 || change->tick > 11000)) ||
      ((change->modes & ADJ_FREQUENCY) && labs(change->freq) > 500 * 65536)) {
    errno = EINVAL;
    return -1;
  }
  if (change->modes & ADJ_TICK)
    machine.timex.tick = change->tick;
  if (change->modes & ADJ_FREQUENCY)
    machine.timex.freq = change->freq;
  *change = machine.timex;
  return 0;
}

static const struct host_clock_calls fake_calls = {machine_gettime, machine_settime, machine_adjtime};

static void machine_new(void) {
  machine.raw_ns = 77 * NS_PER_S;
  machine.wall_ns = INT64_C(1700000000) * NS_PER_S;
  machine.timex = (struct timex){.tick = 10001, .freq = -13 * 65536};
  machine.forbidden = false;
}

static void machine_runs(int64_t oscillator_ns) {
  const double rate = (double)machine.timex.tick / 10000 + (double)machine.timex.freq / 65536e6;
  machine.raw_ns += oscillator_ns;
  machine.wall_ns += oscillator_ns + (int64_t)((rate - 1) * (double)oscillator_ns);
}

Test(clock, a_host_clock_is_offset_and_restored) {
  struct host_clock clock;
  struct error error = {0};
  machine_new();
  cr_assert_eq(host_clock_open(&clock, &fake_calls, &error), 0, "%s", error.message);
  const int64_t begun_ns = machine.wall_ns;
  int64_t right_ns = 0;
  const struct clock_setting settings[] = {{HOUR_NS, 1},    {-HOUR_NS, 1}, {0, 1.1},
                                           {NS_PER_S, 0.9}, {0, 1.00004},  {5, 0.99987}};
  for (size_t i = 0; i < ARRAY_SIZE(settings); i++) {
    cr_assert_eq(host_clock_set(&clock, &settings[i], &error), 0, "%s", error.message);
    cr_expect_lt(llabs(machine.wall_ns - begun_ns - right_ns - settings[i].offset_ns), 10, "setting %zu", i);
    machine_runs(100 * NS_PER_S);
    const int64_t own_ns = 100 * NS_PER_S + (int64_t)((10001 / 10000.0 - 13e-6 - 1) * 1e11);
    right_ns += own_ns;
    const int64_t off_ns = host_clock_get(&clock).offset_ns,
                  wanted_ns = settings[i].offset_ns + (int64_t)((settings[i].rate - 1) * (double)own_ns);
    cr_expect_lt(llabs(off_ns - wanted_ns), 2000, "setting %zu: %lld, not %lld", i, (long long)off_ns,
                 (long long)wanted_ns);
  }
  cr_assert_eq(host_clock_set(&clock, &CLOCK_RIGHT, &error), 0, "%s", error.message);
  cr_expect_lt(llabs(machine.wall_ns - begun_ns - right_ns), 10);
  cr_expect_eq(machine.timex.tick, 10001);
  cr_expect_eq(machine.timex.freq, -13 * 65536);
}

Test(clock, a_missing_privilege_is_reported) {
  struct host_clock clock;
  struct error error = {0};
  machine_new();
  machine.forbidden = true;
  cr_expect_eq(host_clock_open(&clock, &fake_calls, &error), ERR_UNSUPPORTED);
  cr_expect(strstr(error.message, "run as root"), "%s", error.message);
  machine.forbidden = false;
  cr_assert_eq(host_clock_open(&clock, &fake_calls, &error), 0);
  cr_expect_eq(host_clock_set(&clock, &(struct clock_setting){0, 1.2}, &error), ERR_BAD_INPUT);
}

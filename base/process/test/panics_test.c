/* Tests which lines prove a panic by themselves, and that a search finds them wherever they are in a file. */
#include <criterion/criterion.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/process/panics.h"

struct found {
  size_t count;
  struct panic all[64];
};

static void collect(void *context, const struct panic *panic) {
  struct found *found = context;
  cr_assert_lt(found->count, ARRAY_SIZE(found->all));
  found->all[found->count++] = *panic;
}

static struct found search(const char *text) {
  struct found found = {0};
  const int fd = memfd_create("log", 0);
  cr_assert_eq(file_write_all(fd, text, strlen(text)), 0);
  panics_search(&(struct panic_search){fd, .is_final = true, .found = collect, .context = &found});
  close(fd);
  return found;
}

Test(panics, runtimes_and_supervisors_are_recognised) {
  static const struct {
    const char *log;
    int signal;
  } cases[] = {
      {"panic: bad index"},
      {"12:00:01 panic: runtime error: index out of range"},
      {"db.1 | panic: bad index\ndb.1 |\ndb.1 | goroutine 7 [running]:"},
      {"fatal error: concurrent map writes"},
      {"fatal error: schedule: holding locks\n\ngoroutine 1 [running]:"},
      {"thread 'worker' (12) panicked at src/a.rs:1:2:\ngap"},
      {"db: a.c:3: f: Assertion `x' failed."},
      {"Assertion failed: x (a.c: f: 3)"},
      {"Traceback (most recent call last):\n  File \"a.py\"\nAssertionError: gap"},
      {"Exception in thread \"main\" java.lang.AssertionError"},
      {"F0105 10:00:00.1 7 a.cc:3] Check failed: x"},
      {"==7==ERROR: AddressSanitizer: heap-use-after-free"},
      {"{\"log\":\"panic: nil map\\n\"}\n{\"log\":\"goroutine 1 [running]:\\n\"}"},
      {"7:M 05 Jan 2027 10:00:00.000 # === ASSERTION FAILED ==="},
      {"7:M 05 Jan 2027 10:00:00.000 # Guru Meditation: bad type #object.c:3"},
      {"2027-01-05 10:00:00.000 UTC [7] PANIC:  could not locate a valid checkpoint record"},
      {"{\"s\":\"F\", \"c\":\"ASSERT\", \"msg\":\"Invariant failure\"}"},
      {"# A fatal error has been detected by the Java Runtime Environment:"},
      {"progress 10%\rpanic: bad index"},
      {"Segmentation fault", SIGSEGV},
      {"Aborted (core dumped)", SIGABRT},
      {"run.sh: line 3:    17 Bus error               ./db", SIGBUS},
      {"LOG:  server process (PID 5) was terminated by signal 6: Aborted", SIGABRT},
      {"[alert] 1#0: worker process 25 exited on signal 11", SIGSEGV},
      {"WARN exited: db (terminated by SIGFPE; not expected)", SIGFPE},
      {"[ERROR] mysqld got signal 6 ;", SIGABRT},
      {"db exited: signal: segmentation fault", SIGSEGV},
      {LOGGED_SIGNAL "signal 4 (Illegal instruction)", SIGILL},
      {LOGGED_PANIC "server.log: Segmentation fault", SIGSEGV},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    const struct found found = search(cases[i].log);
    cr_assert_eq(found.count, 1, "%s", cases[i].log);
    cr_expect_eq(found.all[0].kind, cases[i].signal ? PANIC_SIGNAL : PANIC_MESSAGE, "%s", cases[i].log);
    cr_expect_eq(found.all[0].signal, cases[i].signal, "%s", cases[i].log);
  }
}

Test(panics, the_words_of_a_server_that_goes_on_are_no_panic) {
  static const char *const logs[] = {"recovered from panic: runtime error: nil map\ngoroutine 3 [running]:",
                                     "http: panic serving 10.0.0.1:80: EOF\ngoroutine 3 [running]:",
                                     "panic: false",
                                     "INFO on-panic: abort",
                                     "fatal error: lost the quorum, exiting",
                                     "WARN assertion on the lease failed, retrying",
                                     "Aborted connection 12 to db",
                                     "stats: 12 Aborted transactions",
                                     "handlers for Segmentation fault are installed",
                                     "server process (PID 5) was terminated by signal 9: Killed",
                                     "worker exited on signal 15",
                                     "worker exited on signal 64",
                                     "exited: db (terminated by SIGTERM; not expected)",
                                     "ERROR: AddressSanitizer is disabled",
                                     "==7==ERROR: LeakSanitizer: detected memory leaks"};
  for (size_t i = 0; i < ARRAY_SIZE(logs); i++)
    cr_expect_eq(search(logs[i]).count, 0, "%s", logs[i]);
}

Test(panics, a_line_keeps_its_message_in_any_file) {
  const struct found two_lines = search("thread 'a' panicked at a.rs:1:2:\ngap\n");
  cr_expect_str_eq(two_lines.all[0].line, "thread 'a' panicked at a.rs:1:2: gap");
  const struct found own_file = search(LOGGED_PANIC "data/a.log: PANIC: gap\n");
  cr_expect_str_eq(own_file.all[0].line, "PANIC: gap");
}

/* The log grows by random amounts, which end within lines, and spans several chunks of the search. */
Test(panics, a_growing_log_shows_each_panic_once) {
  for (uint64_t seed = 1; seed <= 10; seed++) {
    struct random random;
    random_seed(&random, seed);
    struct bytes log = {0};
    int64_t offsets[20];
    for (size_t i = 0; i < ARRAY_SIZE(offsets); i++) {
      for (uint64_t lines = random_below(&random, 300); lines > 0; lines--)
        bytes_append_format(&log, "no signal%*s\n", (int)random_below(&random, 3000), "");
      offsets[i] = (int64_t)log.size;
      bytes_append_format(&log, "panic: gap\n");
    }
    struct found found = {0};
    struct panic_search growing = {memfd_create("log", 0), .found = collect, .context = &found};
    for (size_t written = 0, size; written < log.size; written += size) {
      size = 1 + random_below(&random, log.size - written);
      cr_assert_eq(pwrite(growing.fd, log.data + written, size, (off_t)written), (ssize_t)size);
      panics_search(&growing);
    }
    cr_assert_eq(found.count, ARRAY_SIZE(offsets));
    for (size_t i = 0; i < found.count; i++)
      cr_expect_eq(found.all[i].offset, offsets[i]);
    close(growing.fd);
    bytes_free(&log);
  }
}

/* Reading these holes would take hours. */
Test(panics, holes_are_skipped) {
  const int64_t hole = INT64_C(1) << 43;
  static const char first[] = "panic: first", second[] = "panic: second\n";
  struct found found = {0};
  struct panic_search sparse = {memfd_create("log", 0), .found = collect, .context = &found};
  cr_assert_eq(pwrite(sparse.fd, first, strlen(first), hole), strlen(first));
  cr_assert_eq(pwrite(sparse.fd, second, strlen(second), 2 * hole), strlen(second));
  cr_assert_eq(ftruncate(sparse.fd, 3 * hole), 0);
  panics_search(&sparse);
  cr_assert_eq(found.count, 2);
  cr_expect_str_eq(found.all[0].line, first);
  cr_expect_eq(found.all[1].offset, 2 * hole);
  cr_expect_eq(sparse.offset, 3 * hole);
  close(sparse.fd);
}

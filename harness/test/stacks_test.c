#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "harness/cluster/processes.h"
#include "harness/cluster/stacks/stacks.h"
#include "harness/test/scratch.h"

static pid_t child = -1;

/* Starts a child that changes to `subdirectory` and waits there for a signal. */
static void start_child(const char *subdirectory) {
  char *where = scratch_path(subdirectory);
  cr_assert_eq(directory_make(where, NULL), 0);
  child = fork();
  if (child == 0) {
    if (chdir(where) == 0 && raise(SIGSTOP) == 0)
      pause();
    _exit(1);
  }
  free(where);
  int wait_status;
  cr_assert_eq(waitpid(child, &wait_status, WUNTRACED), child);
  cr_assert(WIFSTOPPED(wait_status));
}

static void clean(void) {
  if (child > 0) {
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
  }
  scratch_remove();
}

TestSuite(stacks, .init = scratch_make, .fini = clean, .timeout = 30);

/* Returns the stack dump of `name`, or "" if there is none. The caller frees it. */
static char *written(const char *name) {
  char file[64];
  snprintf(file, sizeof file, "logs/stacks-%s.txt", name);
  return scratch_read(file);
}

Test(stacks, a_process_is_dumped_and_left_unchanged) {
  start_child("nodes/n1");
  const struct stacks stacks = stacks_begin(scratch, "it was slow");
  stacks_write(&stacks, "n1", child);
  char *text = written("n1");
  cr_expect_not_null(strstr(text, "n1, process "), "%s", text);
  cr_expect_not_null(strstr(text, ": it was slow\n"), "%s", text);
  cr_expect_not_null(strstr(text, "T (stopped)"), "%s", text);
  free(text);
  kill(child, SIGKILL);
  int wait_status;
  cr_assert_eq(waitpid(child, &wait_status, 0), child);
  cr_expect(WIFSIGNALED(wait_status) && WTERMSIG(wait_status) == SIGKILL);
  child = -1;
}

Test(stacks, dumps_are_appended) {
  start_child("nodes/n1");
  const struct stacks first = stacks_begin(scratch, "first"), second = stacks_begin(scratch, "second");
  stacks_write(&first, "n1", child);
  stacks_write(&second, "n1", child);
  char *text = written("n1");
  cr_expect(strstr(text, ": first\n") && strstr(text, ": second\n"), "%s", text);
  free(text);
}

Test(stacks, an_exited_process_is_reported_as_such) {
  start_child("nodes/n1");
  const pid_t gone = child;
  kill(child, SIGKILL);
  waitpid(child, NULL, 0);
  child = -1;
  const struct stacks stacks = stacks_begin(scratch, "too late");
  stacks_write(&stacks, "n1", gone);
  char *text = written("n1");
  cr_expect_not_null(strstr(text, "the process has exited"), "%s", text);
  free(text);
}

Test(stacks, call_stacks_are_skipped_after_the_deadline) {
  start_child("nodes/n1");
  struct stacks stacks = stacks_begin(scratch, "late");
  stacks.deadline_ns = time_monotonic_ns();
  stacks_write(&stacks, "n1", child);
  char *text = written("n1");
  cr_expect(strstr(text, "T (stopped)") && strstr(text, "no call stacks"), "%s", text);
  free(text);
}

Test(stacks, a_shell_that_waits_is_not_among_the_processes_of_a_node) {
  child = fork();
  if (child == 0) {
    setpgid(0, 0);
    execl("/bin/sh", "sh", "-c", "cd /; sleep 60; true", NULL);
    _exit(1);
  }
  struct processes found;
  do
    found = processes_below(child);
  while (found.count != 1 || strcmp(process_line(found.pids[0], "comm").text, "sleep") != 0);
  cr_expect_neq(found.pids[0], child);
  cr_expect_eq(process_own_pid(found.pids[0]), found.pids[0]);
  kill(-child, SIGKILL);
}

#include <criterion/criterion.h>
#include <errno.h>
#include <signal.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process/spawn.h"

/* Returns the wait status of a shell command. */
static int run(const char *command, struct spawn_options options) {
  const char *const argv[] = {"sh", "-c", command, NULL};
  pid_t pid;
  int status;
  options.argv = (char *const *)(uintptr_t)argv;
  options.streams[0] = options.streams[1] = SPAWN_DEV_NULL;
  options.streams[2] = SPAWN_INHERIT;
  cr_assert_eq(spawn_program(&options, &pid), 0);
  cr_assert_eq(waitpid(pid, &status, 0), pid);
  return status;
}

Test(spawn, a_child_gets_a_signal_that_its_parent_ignores) {
  signal(SIGUSR1, SIG_IGN);
  cr_assert_eq(run("kill -USR1 $$", (struct spawn_options){0}), W_EXITCODE(0, SIGUSR1));
}

Test(spawn, other_descriptors_are_closed_on_request) {
  cr_assert_eq(dup2(STDERR_FILENO, 90), 90);
  cr_expect_eq(run("test -L /proc/self/fd/90", (struct spawn_options){0}), 0);
  cr_expect_neq(run("test -L /proc/self/fd/90", (struct spawn_options){.closes_others = true}), 0);
}

Test(spawn, a_child_leads_a_group_or_a_session_on_request) {
  static const char count_leads[] = "set -- $(cat /proc/$$/stat); exit $((($5 == $1) + ($6 == $1)))";
  cr_expect_eq(run(count_leads, (struct spawn_options){.group = SPAWN_SAME_GROUP}), W_EXITCODE(0, 0));
  cr_expect_eq(run(count_leads, (struct spawn_options){.group = SPAWN_NEW_GROUP}), W_EXITCODE(1, 0));
  cr_expect_eq(run(count_leads, (struct spawn_options){.group = SPAWN_NEW_SESSION}), W_EXITCODE(2, 0));
}

Test(spawn, a_missing_program_is_an_error) {
  char name[] = "assay-no-such-program", *const argv[] = {name, NULL};
  const struct spawn_options options = {argv, .streams = {SPAWN_INHERIT, SPAWN_INHERIT, SPAWN_INHERIT}};
  pid_t pid = 0;
  cr_expect_eq(spawn_program(&options, &pid), ENOENT);
  cr_expect_eq(pid, 0);
}

#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "workloads/child.h"

struct child_output {
  struct bytes text;
  char start[100]; /* The beginning of the text, set once the child has exited. */
  size_t lines;
  int ended;
};

static void on_line(struct child *child, const char *text) {
  struct child_output *output = child->context;
  bytes_append_format(&output->text, "[%s]", text);
  output->lines++;
  if (strcmp(text, "ready") == 0)
    child_write(child, "hello\n");
  if (strcmp(text, "hello back") == 0)
    child_close_input(child);
  if (strcmp(text, "kill me") == 0)
    child_signal(child, SIGTERM);
  if (strncmp(text, "escaped ", 8) == 0)
    child_kill(child);
}

static void on_ended(struct child *child) {
  struct child_output *output = child->context;
  output->ended++;
}

static void run(const char *script, struct child *child, struct child_output *output) {
  char shell[] = "/bin/sh", flag[] = "-c";
  char *arguments[] = {shell, flag, xstrdup(script), NULL};
  uv_loop_t loop;
  uv_loop_init(&loop);
  *output = (struct child_output){0};
  *child = (struct child){.name = "test", .context = output, .line = on_line, .ended = on_ended};
  struct error error = {0};
  cr_assert_eq(child_start(&loop, child, arguments, "/dev/null", &error), 0, "%s", error.message);
  uv_run(&loop, UV_RUN_DEFAULT);
  cr_expect_eq(uv_loop_close(&loop), 0);
  cr_expect(output->ended == 1 && !child->running);
  snprintf(output->start, sizeof output->start, "%.*s", (int)output->text.size,
           output->text.data ? (char *)output->text.data : "");
  bytes_free(&output->text);
  free(arguments[2]);
}

Test(child, exchanges_lines_and_exits_at_end_of_input) {
  struct child child;
  struct child_output output;
  run("echo ready; read word; echo $word back; cat; exit 7", &child, &output);
  cr_expect_str_eq(output.start, "[ready][hello back]");
  cr_expect_eq(child.exit_status, 7);
  cr_expect_eq(child.term_signal, 0);
}

Test(child, a_killed_child_ends_although_another_process_holds_its_output) {
  struct child child;
  struct child_output output;
  run("setsid sh -c 'echo escaped $$; sleep 60 >&-; echo late' & wait", &child, &output);
  cr_expect_eq(child.term_signal, SIGKILL);
  cr_assert_eq(output.lines, 1, "%s", output.start);
  const pid_t escaped = (pid_t)strtol(output.start + strlen("[escaped "), NULL, 10);
  cr_assert_gt(escaped, 1);
  cr_expect_eq(kill(-escaped, SIGKILL), 0);
}

Test(child, all_output_arrives_before_the_exit_callback) {
  struct child child;
  struct child_output output;
  run("i=0; while [ $i -lt 5000 ]; do echo line $i; i=$((i+1)); done", &child, &output);
  cr_expect_eq(output.lines, 5000);
}

Test(child, a_fatal_signal_is_reported) {
  struct child child;
  struct child_output output;
  char how[64];
  run("echo 'kill me'; exec sleep 100", &child, &output);
  cr_expect_str_eq(child_ending(&child, how, sizeof how), "signal 15 (Terminated)");
}

Test(child, a_child_that_prints_an_endless_line_is_killed) {
  struct child child;
  struct child_output output;
  run("exec cat /dev/zero", &child, &output);
  cr_expect(child.killed_for_noise);
}

Test(child, a_missing_program_gives_an_error_and_an_exit_callback) {
  char nothing[] = "/nowhere/at/all";
  char *arguments[] = {nothing, NULL};
  uv_loop_t loop;
  uv_loop_init(&loop);
  struct child_output output = {0};
  struct child child = {.name = "test", .context = &output, .line = on_line, .ended = on_ended};
  struct error error = {0};
  cr_expect_neq(child_start(&loop, &child, arguments, "/dev/null", &error), 0);
  cr_expect_not_null(strstr(error.message, nothing));
  uv_run(&loop, UV_RUN_DEFAULT);
  cr_expect_eq(output.ended, 1);
  uv_loop_close(&loop);
}

/* Tests that an interrupted analysis process leaves an unknown result and keeps all recorded data. */
#include "harness/run/analysis.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/test/scratch_directory.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/verdict/verdict.h"

/* Opens a FIFO for writing as soon as the process `reader` has opened it. */
static int await_reader(const char *path, pid_t reader) {
  int file;
  while ((file = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC)) < 0 && errno == ENXIO && kill(reader, 0) == 0)
    usleep(1000);
  return file;
}

static int run_analysis(const char *run) {
  const struct settings settings = {.name = "t",
                                    .workload = "mixed",
                                    .nemesis = "none",
                                    .time_budget_ns = NS_PER_S,
                                    .cluster.system = system_own()};
  const struct runner_outcome outcome = {.ending = RUNNER_FINISHED};
  const struct run_evidence recorded = {
      .settings = &settings, .run = run, .command = "assay run", .outcome = &outcome};
  stops_catch();
  json_t *result = analyse_run(&recorded);
  return document_boolean(result, "interrupted", false) ? verdict_result_exit_code(result) : EXIT_HARNESS;
}

Test(analysis, an_interrupted_analysis_is_unknown_and_loses_nothing, .timeout = 30) {
  char *run = scratch_directory_make();
  char *parts = path_join(run, "parts"), *part = path_join(parts, "client-0.jsonl");
  cr_assert_eq(mkdir(parts, 0755), 0);
  cr_assert_eq(mkfifo(part, 0644), 0); /* the FIFO never reaches EOF, so the analysis blocks */
  const pid_t judging = fork();
  if (judging == 0)
    _exit(run_analysis(run));
  const int writer = await_reader(part, judging);
  cr_assert_geq(writer, 0);
  kill(judging, SIGTERM);
  int status = 0;
  cr_assert_eq(waitpid(judging, &status, 0), judging);
  cr_expect(WIFEXITED(status) && WEXITSTATUS(status) == EXIT_UNKNOWN, "wait status %x", status);
  cr_expect(file_exists(part));
  char *path = path_join(run, "result.json");
  json_t *result = document_read(path, NULL);
  cr_expect_str_eq(document_string(result, "verdict", ""), "unknown");
  json_decref(result);
  close(writer);
  scratch_directory_remove(run);
  free(path);
  free(part);
  free(parts);
}

/* main.c: the entry point and command table of `assay`. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base.h"
#include "base/version.h"
#include "harness/commands.h"
#include "harness/stops.h"

static const struct command commands[] = {
    {"run", "run a test: start a cluster, apply load and faults, check the history", run_command},
    {"doctor", "show which faults this machine and user can inject, and how to enable the others",
     doctor_command},
    {"sim", "simulate clusters on virtual time, one per seed; save, shrink and show failures", sim_command},
    {"compare", "compare journal designs under the same faults", compare_command},
    {"system", "list, create or try out descriptions of other systems under test", system_command},
    {"bugs", "build the known defects and report which tests find each one, and how fast", bugs_command},
    {"check", "check whether recorded histories are linearizable", check_command},
    {"explain", "explain why a history is not linearizable", explain_command},
    {"export", "convert a history to another tool's format", export_command},
    {"replay", "repeat a stored run with its recorded faults", replay_command},
    {"shrink", "reduce a failing history or fault schedule to a minimal one", shrink_command},
    {"list", "list the runs in a store", list_command},
    {"serve", "browse a store on the web: finished and live runs, nightly runs, comparisons", serve_command},
    {"prune", "remove old runs from a store", prune_command},
    {"compress", "compress the histories of runs that are still uncompressed", compress_command},
    {"report", "regenerate the HTML report of a run", report_command},
    {"pack", "pack a run into one file for a bug report", pack_command},
    {"cluster", "start, stop or inspect a local cluster for experiments", cluster_command},
    {"fs", "run file-system operations on the local cluster or any other", fs_command},
    {"admin", "administer running masters", admin_command},
    {"bench", "measure the throughput and latency of a new cluster", bench_command},
    {"nemesis", "list faults, inject or heal them by hand, or run a cluster under faults", nemesis_command},
    {"agent", "run one node on this host and inject its faults (started by the ssh provider)", agent_command},
    {"client", "apply load to a cluster and record a history (started by `assay run`)", client_command},
    {"data-client", "write and verify file data (started by `assay run --workload data`)",
     data_client_command},
    {"follow", "check histories as they are written (started by `assay run --online`)", follow_command},
};

/* Opens /dev/null in place of a closed stdin, stdout or stderr. Otherwise the next file opened would get that
 * descriptor. */
static void open_standard_files(void) {
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
    if (fcntl(fd, F_GETFD) < 0)
      (void)!open("/dev/null", O_RDWR);
}

/* Puts the directory of this executable first in PATH, so that Assay's own programs take precedence. The call
 * also caches that directory for use after this process has entered a sandbox. */
static void find_own_programs(void) {
  char *own = program_directory(), *path = NULL;
  const char *others = getenv("PATH");
  if (own && asprintf(&path, "%s:%s", own, others ? others : "/usr/bin:/bin") > 0)
    setenv("PATH", path, 1);
  free(path);
  free(own);
}

int main(int argc, char **argv) {
  open_standard_files();
  log_open("assay", LOG_LEVEL_INFO);
  find_own_programs();
  if (version_print_if_requested("assay", argc, argv))
    return 0;
  const int code = command_dispatch("assay", "Tests whether a replicated service is linearizable.", commands,
                                    ARRAY_SIZE(commands), argc, argv);
  if ((fflush(stdout) == 0 && !ferror(stdout)) || !stops_has_reader(STDOUT_FILENO))
    return code;
  fprintf(stderr, "assay: cannot write to standard output: %s\n", strerror(errno));
  return code == 0 ? EXIT_HARNESS : code;
}

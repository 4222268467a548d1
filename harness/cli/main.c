/* main.c: the entry point and command table of `assay`. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/base.h"
#include "base/version.h"
#include "harness/common/commands.h"
#include "harness/common/stops.h"

static const char summary[] =
    "Tests whether a replicated service, an S3 store, a mounted file system or a database with transactions keeps "
    "its guarantees under faults. To begin:\n"
    "  assay system new my-db      write a small example system\n"
    "  assay run --system ./my-db  test it\n"
    "  assay run -h                see examples for real systems";

static const struct command commands[] = {
    {"run", "test a cluster, an S3 store, a mount or a database", run_command, "to test a system"},
    {"merge", "give one verdict for the shards of a search", merge_command},
    {"system", "list the shipped systems, or describe and try your own", system_command},
    {"doctor", "show which faults work on this machine, and how to get more", doctor_command},
    {"nemesis", "list the faults, or inject them without a test", nemesis_command},
    {"check", "decide whether operations or transactions keep a guarantee", check_command,
     "to check a recorded history"},
    {"explain", "show the few operations that contradict each other", explain_command},
    {"report", "draw a history or a run as an HTML page", report_command},
    {"export", "convert a history to another tool's format", export_command},
    {"logs", "show the nodes' logs, faults and operations as one timeline", logs_command,
     "to understand and reproduce a failure"},
    {"replay", "repeat a run with its recorded faults, or confirm a fix", replay_command},
    {"enter", "reach a node of a held replay with a client or a debugger", enter_command},
    {"shrink", "reduce a failing history or fault schedule", shrink_command},
    {"pack", "pack a run into one file for a bug report", pack_command},
    {"mask", "print a file without the secrets that a pack would mask", mask_command},
    {"list", "list the runs", list_command, "to manage stored runs"},
    {"judge", "apply all checks to a run again", judge_command},
    {"serve", "browse finished and live runs on the web", serve_command},
    {"prune", "remove old runs", prune_command},
    {"compress", "compress the histories that are still uncompressed", compress_command},
    {"cluster", "start, stop or inspect a local cluster", cluster_command, "for the reference master"},
    {"fs", "run file-system operations on a cluster", fs_command},
    {"admin", "administer running masters", admin_command},
    {"sim", "simulate clusters on virtual time, one per seed", sim_command},
    {"compare", "compare journal designs under the same faults", compare_command},
    {"bugs", "search for the planted defects (needs a build that has them)", bugs_command},
    {"bench", "measure the speed of the master, or of the checker", bench_command},
    {"agent", "run one node on an SSH host and inject its faults", agent_command,
     "that a run starts by itself"},
    {"client", "apply load and record a history", client_command},
    {"data-client", "write and verify file data", data_client_command},
    {"follow", "check histories as they are written", follow_command},
    {"values", NULL, values_command},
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
  const int code = command_dispatch("assay", summary, commands, ARRAY_SIZE(commands), argc, argv);
  if ((fflush(stdout) == 0 && !ferror(stdout)) || !stops_has_reader(STDOUT_FILENO))
    return code;
  fprintf(stderr, "assay: cannot write to standard output: %s\n", strerror(errno));
  return code == 0 ? EXIT_HARNESS : code;
}

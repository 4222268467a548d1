/* absent.c: the stub for `assay sim` in a build without the reference master, which is the system that it
 * simulates. */
#include <stdio.h>
#include <string.h>

#include "harness/common/commands.h"
#include "harness/common/junit/junit.h"

#define EXPLANATION                                                                                          \
  "This build has no simulator, because it was made without the reference master. Install libraft 0.22.1\n"  \
  "or newer and RocksDB, and build with -DASSAY_MASTER=ON (docs/how-to/install.md)."

int sim_command(int argc, char **argv) {
  if (argc == 2 && flag_is_help(argv[1])) {
    const struct flag_set set = {.program = "assay sim", .summary = EXPLANATION, .positional = "…"};
    int positional;
    return flags_parse_or_exit_code(&set, argc, argv, &positional);
  }
  fprintf(stderr, "assay sim: " EXPLANATION "\n");
  /* Overwrite any earlier JUnit report, so that it is not mistaken for the result of this call. */
  const char *junit_path = NULL;
  const struct flag flags[] = {JUNIT_FLAG(&junit_path)};
  struct junit *report = NULL;
  junit_start(&report, &(struct flag_set){.program = "assay sim", .flags = flags, .count = 1}, argc, argv,
              NULL);
  junit_add_error(report, EXPLANATION);
  return junit_finish(report, EXIT_USAGE);
}

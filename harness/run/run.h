/* run.h: one run, from its settings to its stored result. */
#ifndef ASSAY_HARNESS_RUN_RUN_H
#define ASSAY_HARNESS_RUN_RUN_H

#include <stdio.h>

#include "harness/settings/settings.h"

struct run_observer {
  /* Called after the summary of a local run was printed to `out`. It may add members for --json. */
  void (*on_result)(void *context, json_t *result, FILE *out);
  void *context;
  struct hold hold;
};

/* Performs one run in this process, and returns its exit code. `argv` is the command line to record. */
int run_here(const struct settings *settings, int argc, char **argv);

#endif

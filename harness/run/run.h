/* run.h: `assay run` as a part of another command. */
#ifndef ASSAY_HARNESS_RUN_RUN_H
#define ASSAY_HARNESS_RUN_RUN_H

#include <jansson.h>
#include <stdio.h>

struct run_observer {
  /* Called after the summary of a local run was printed to `out`. It may add members for --json. */
  void (*on_result)(const void *context, json_t *result, FILE *out);
  const void *context;
};

/* Works like run_command(). `observer` may be NULL. */
int run_observed(int argc, char **argv, const struct run_observer *observer);

#endif

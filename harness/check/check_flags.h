/* check_flags.h: the flags that say how to read and decide a history, shared by check, explain and report. */
#ifndef ASSAY_HARNESS_CHECK_CHECK_FLAGS_H
#define ASSAY_HARNESS_CHECK_CHECK_FLAGS_H

#include "checker/checker.h"
#include "histories/history_flags.h"

#define CHECK_FLAGS (7u + HISTORY_FLAGS)

struct check_flags {
  struct history_flags history;
  struct check_options options; /* Complete after check_flags_take() */
  int64_t memory_budget, threads;
  const char *engine;
  bool trusts; /* See run_model.h. */
};

struct check_flags check_flags_default(void);
/* Writes the CHECK_FLAGS definitions to `all`; their values go into `flags`. */
void check_flags_declare(struct check_flags *flags, struct flag *all);
/* Works like history_flags_take(). */
int check_flags_take(struct check_flags *flags, struct error *error);

#endif

#include "harness/check/check_flags.h"

#include "harness/check/run_model.h"

struct check_flags check_flags_default(void) {
  return (struct check_flags){.options = {.minimise = true, .weaker_budget_ns = WEAKER_BUDGET_NS},
                              .threads = processor_count(),
                              .engine = "auto"};
}

void check_flags_declare(struct check_flags *flags, struct flag *all) {
  const struct flag own[] = {
      {"engine", FLAG_STRING, &flags->engine, "NAME",
       "for file systems: auto (default: commit indices, replay, then search) or search (search only)", 0, 0},
      {"time-budget", FLAG_DURATION, &flags->options.time_budget_ns, "TIME",
       "give up with the verdict unknown after reading and checking a file for this time (default 60s); a counterexample may "
       "take 10 s more",
       1e6, 86400e9},
      {"weaker-budget", FLAG_DURATION, &flags->options.weaker_budget_ns, "TIME",
       "if invalid, look this long for weaker guarantees that still hold (default 2s; 0 omits that)", 0,
       86400e9},
      {"memory-budget", FLAG_SIZE, &flags->memory_budget, "SIZE",
       "give up with the verdict unknown at this memory use (default: half of the memory, or of what ulimit and the cgroup allow)",
       1 << 20, 1e15},
      {"threads", FLAG_INT, &flags->threads, "N",
       "check up to N independent parts of a history in parallel (default: one per processor)", 1, 1000},
      {"ignore-hints", FLAG_BOOL, &flags->options.ignore_hints, NULL,
       "do not use the commit indices that the system reported to find an order", 0, 0},
      TRUST_MODEL_FLAG(&flags->trusts),
  };
  static_assert(ARRAY_SIZE(own) + HISTORY_FLAGS == CHECK_FLAGS, "callers reserve CHECK_FLAGS definitions");
  memcpy(all, own, sizeof own);
  history_flags_declare(&flags->history, all + ARRAY_SIZE(own));
}

static int choose_engine(const char *name, enum check_engine *engine, struct error *error) {
  static const char *const names[] = {[ENGINE_AUTO] = "auto", [ENGINE_SEARCH] = "search"};
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (strcmp(name, names[i]) == 0) {
      *engine = (enum check_engine)i;
      return 0;
    }
  return error_set(error, ERR_BAD_INPUT, "--engine must be auto or search, not '%s'", name);
}

int check_flags_take(struct check_flags *flags, struct error *error) {
  if (choose_engine(flags->engine, &flags->options.engine, error) != 0 ||
      history_flags_take(&flags->history, error) != 0)
    return ERR_BAD_INPUT;
  flags->options.memory_budget = (uint64_t)flags->memory_budget;
  flags->options.threads = (unsigned)flags->threads;
  flags->options.initial = flags->history.initial;
  return 0;
}

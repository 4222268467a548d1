/* fast_time.c: withdraws the violations that fast time may explain (docs/reference/fast-time.md). */
#include <inttypes.h>

#include "harness/judge/verdict/internal.h"
#include "harness/store/store.h"

/* Returns why fast time may explain the violation, or NULL. `doubt` is such a reason for all wrong data. */
static const char *find_cause(const struct entry *entry, const char *doubt) {
  static const char slowness[] = "the machine then seems slow to the nodes";
  switch (entry->check) {
  case CHECK_HISTORY:
    /* A team's check sees the times of the history, and may compare them with a timeout of the system. */
    if (text_begins(text_of(entry->class.text), text_of(BROKEN_RULE)))
      return "a rule may depend on the true time";
    return doubt;
  case CHECK_FINAL_READ:
  case CHECK_REPLICAS:
  case CHECK_LEADERS:
  case CHECK_PROBE:
  case CHECK_FEATURE:
    return doubt;
  case CHECK_LIVENESS: /* Such a node has also failed to start at the true rate, with the same files. */
    return strcmp(entry->class.text, CLASS_RESTART) == 0 ? doubt : slowness;
  default:
    return slowness;
  }
}

bool judge_fast_time(const struct run_evidence *evidence, struct judgement *judgement) {
  const int64_t speed = evidence->settings->speed;
  const json_t *end = evidence->timeline->true_rate;
  if (speed <= 1)
    return false;
  const char *doubt =
      end ? document_string(end, "doubt", NULL) : "the run ended before its clocks were inspected";
  FOR_EACH_ENTRY (entry, judgement) {
    const char *cause = entry->status == IS_VIOLATED ? find_cause(entry, doubt) : NULL;
    if (!cause || strict_allows(&evidence->settings->strict, CODE_FAST_TIME))
      continue;
    entry_withdraw(entry, CODE_FAST_TIME, "fast time may explain this");
    entry_say(entry,
              "The clocks ran %" PRId64
              " times as fast, and %s. To decide it, use assay replay %s%s --speed 1.",
              speed, cause, shell_word(evidence->run), store_flag_of_run(evidence->run));
  }
  if (json_object_get(end, "unreached"))
    add_caveat(judgement, "true clocks", "Not all clocks ran fast: %s.",
               document_string(end, "unreached", ""));
  return false;
}

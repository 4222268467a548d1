#include "base/codes.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/base.h"

const struct warning_kind warning_kinds[] = {
    /* Histories */
    [WARNING_TORN_END] = {"torn-end", LINE_GAP},
    [WARNING_SKIPPED_LINES] = {"skipped-lines", LINE_NOTE},
    [WARNING_MISSING_VALUE] = {"missing-value", LINE_UNCHECKED},
    [WARNING_UNUSED_MEMBER] = {"unused-member", LINE_NOTE},
    [WARNING_UNUSED_KEY] = {"unused-key", LINE_NOTE},
    [WARNING_ASSUMED_OUTCOME] = {"assumed-outcome", LINE_NOTE},
    [WARNING_TEXT_VALUES] = {"text-values", LINE_NOTE},
    [WARNING_LOSSY_EXPORT] = {"lossy-export", LINE_UNCHECKED},
    [WARNING_DOUBTFUL_ORDER] = {"doubtful-order", LINE_UNCHECKED},
    [WARNING_OVERLAPPING_PROCESS] = {"overlapping-process", LINE_NOTE},
    [WARNING_COARSE_TIMES] = {"coarse-times", LINE_GAP},
    [WARNING_NO_REAL_TIME] = {"no-real-time", LINE_UNCHECKED},
    [WARNING_NO_SESSIONS] = {"no-sessions", LINE_UNCHECKED},
    [WARNING_UNCHECKED_ERRORS] = {"unchecked-errors", LINE_NOTE},
    [WARNING_UNCHECKED_RESULTS] = {"unchecked-results", LINE_UNCHECKED},
    [WARNING_PARTIAL_CHECK] = {"partial-check", LINE_UNCHECKED},
    [WARNING_UNTESTED_LEVEL] = {"untested-level", LINE_GAP},
    [WARNING_OMITTED_RENAMES] = {"omitted-renames", LINE_UNCHECKED},
    [WARNING_TOLERATED_READ] = {"tolerated-read", LINE_NOTE},
    [WARNING_NOTHING_OBSERVED] = {"nothing-observed", LINE_GAP},
    [WARNING_FEW_RESULTS] = {"few-results", LINE_GAP},
    [WARNING_FAILING_FUNCTION] = {"failing-function", LINE_GAP},
    [WARNING_STOPPED_FUNCTION] = {"stopped-function", LINE_GAP},
    [WARNING_UNREAD_WRITES] = {"unread-writes", LINE_GAP},
    [WARNING_MISSED_WRITES] = {"missed-writes", LINE_GAP},
    [WARNING_UNDELIVERED_ITEMS] = {"undelivered-items", LINE_GAP},
    [WARNING_FAILED_FINAL_READS] = {"failed-final-reads", LINE_GAP},
    [WARNING_UNCONFIRMED_CONVERGENCE] = {"unconfirmed-convergence", LINE_GAP},
    [WARNING_RUN_NOT_VALID] = {"run-not-valid", LINE_GAP},

    /* Runs */
    [WARNING_CODES] = {"unavailable-faults", LINE_GAP},
    {"missed-faults", LINE_GAP},
    {"missed-files", LINE_GAP},
    {"unconfirmed-builds", LINE_GAP},
    {"unchecked-locks", LINE_GAP},
    {"client-exits", LINE_GAP},
    {"incomplete-probe", LINE_GAP},
    {"failover-losses", LINE_NOTE},
    {"fast-time", LINE_NOTE},
    {"idle-faults", LINE_NOTE},
    {"isolated-writes", LINE_NOTE},
    {"late-writes", LINE_NOTE},
    {"lapsed-locks", LINE_NOTE},
    {"left-out", LINE_NOTE},
    {"low-disk-space", LINE_NOTE},
    {"missed-availability-bound", LINE_NOTE},
    {"no-final-read", LINE_NOTE},
    {"not-repeated", LINE_NOTE},
    {"outside-volumes", LINE_NOTE},
    {"overload", LINE_NOTE},
    {"panic-after-restart", LINE_NOTE},
    {"probe-remark", LINE_NOTE},
    {"unchecked-tokens", LINE_NOTE},
    {"unlisted-assertions", LINE_NOTE},
    {"repeated-alone", LINE_NOTE},
    {"scattered-sectors", LINE_NOTE},
    {"several-primaries", LINE_NOTE},
    {"silent-nodes", LINE_NOTE},
    {"tolerated-crash", LINE_NOTE},
    {"true-clocks", LINE_NOTE},
    {"unseen-sync", LINE_NOTE},
    {"unsupported-call", LINE_NOTE},

    /* Mounts */
    {"corrupt-reads", LINE_VIOLATION},
    {"wrong-listings", LINE_VIOLATION},
    {"uncompared-mounts", LINE_GAP},
    {"no-locks", LINE_GAP},
    {"no-replace", LINE_GAP},
    {"unchecked-reads", LINE_UNCHECKED},
    {"failed-calls", LINE_NOTE},
    {"repeated-requests", LINE_NOTE},
    {"shared-process", LINE_NOTE},
    {"unchecked-size", LINE_NOTE},
};
const size_t warning_kind_count = ARRAY_SIZE(warning_kinds);

/* The rows that WARNING_SLIGHT selects */
static struct warning_kind slight_kinds[WARNING_CODES];

[[gnu::constructor]] static void fill_slight_kinds(void) {
  for (size_t i = 0; i < WARNING_CODES; i++)
    slight_kinds[i] = (struct warning_kind){warning_kinds[i].code, LINE_UNCHECKED};
}

const struct warning_kind *warning_kind_of(enum warning_code code) {
  const enum warning_code plain = code & ~(unsigned)WARNING_SLIGHT;
  assert(plain < WARNING_CODES);
  return code != plain && warning_kinds[plain].line == LINE_GAP ? &slight_kinds[plain]
                                                                : &warning_kinds[plain];
}

const struct warning_kind *warning_find(const char *code) {
  char name[64];
  snprintf(name, sizeof name, "%.*s", (int)strcspn(code, ":"), code);
  for (char *space; (space = strchr(name, ' '));)
    *space = '-';
  for (size_t i = 0; i < warning_kind_count; i++)
    if (strcmp(warning_kinds[i].code, name) == 0)
      return &warning_kinds[i];
  return NULL;
}

struct warning_label warning_label(const struct warning_kind *kind) {
  struct warning_label label;
  snprintf(label.text, sizeof label.text, " [%s%s]", kind->code,
           kind->line == LINE_UNCHECKED ? ", weakens a pass" : "");
  return label;
}

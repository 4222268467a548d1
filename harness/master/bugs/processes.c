/* processes.c: measures how long it takes to find a defect on a real cluster, by repeating `assay run` with
 * new seeds. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/containers/words.h"
#include "harness/campaign/rerun.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/verdict/reader.h"
#include "harness/master/bugs/detection.h"

#define SHORT_SNAPSHOTS "--master-flag=--snapshot-threshold=400", "--master-flag=--snapshot-trailing=40"

/* A backward clock jump extends a lease. The primary must be partitioned while it holds that lease. */
#define BACK_WHILE_CUT_OFF                                                                                   \
  "--fault-every=clock-jump-back=3s", "--fault-every=partition-primary=6s", "--fault-duration=3s"

/* Lets the disks fail one after another before all nodes are restarted. */
#define DISKS_FAIL_IN_TURN "--fault-interval=300ms", "--fault-duration=1s", "--fault-every=kill-all=12s"

/* Causes elections within the two seconds in which a vote is not yet saved. */
#define RAPID_FAULTS "--fault-interval=200ms", "--fault-duration=400ms"

#define FREQUENT_FAULTS "--fault-interval=500ms", "--fault-duration=2s"

/* For the shared journal: a fault lasts longer than the ZooKeeper session, so another node is elected. */
#define BEYOND_SESSION "--fault-duration=6s"

/* A low request rate, so that no write is in flight when the primary is partitioned. */
#define LOW_RATE "--clients=4", "--rate=8"

struct recipe {
  const char *bug;
  const char *nemesis;
  const char *arguments[6]; /* extra arguments for `assay run`; NULL-terminated */
  const char *reason;       /* why real processes cannot expose the defect; NULL if they can */
};

/* For each defect, the faults that expose it and the flags that make this more likely. */
static const struct recipe recipes[] = {
    {"local-reads", "partition,kill", {NULL}, NULL},
    {"dirty-reads", "partition,kill", {NULL}, NULL},
    {"step-down-late", "partition-primary,partition-stalled,pause-primary", {FREQUENT_FAULTS, NULL}, NULL},
    {"lease-clock", "clock-jump-back,partition-primary", {BACK_WHILE_CUT_OFF, NULL}, NULL},
    {"follower-local-reads", "partition,kill", {"--reads=any", NULL}, NULL},
    {"read-index-early", "kill-primary", {"--reads=any", FREQUENT_FAULTS, NULL}, NULL},
    {"read-unapplied", "partition,kill", {"--reads=any", NULL}, NULL},
    {"stale-worker-report", NULL, {NULL}, "histories do not record the masters' replies to workers"},
    {"listing-cache", "partition,kill", {NULL}, NULL},
    {"reset-cache", "partition-primary,partition-stalled", {FREQUENT_FAULTS, NULL}, NULL},
    {"retry-twice", "partition,kill", {NULL}, NULL},
    {"dedupe-not-in-snapshot", "partition,kill", {SHORT_SNAPSHOTS, NULL}, NULL},
    {"partial-batch", "kill,partition", {NULL}, NULL},
    {"rename-early-free", "partition,kill", {"--workload=moves", NULL}, NULL},
    {"no-parent-lock", "kill", {"--workload=names", NULL}, NULL},
    {"delete-not-atomic", "kill,partition", {NULL}, NULL},
    {"rename-cycle", "kill", {"--workload=moves", NULL}, NULL},
    {"id-reuse", "kill,partition", {NULL}, NULL},
    {"early-ack", "partition,kill", {NULL}, NULL},
    {"entry-reorder", "partition,kill", {NULL}, NULL},
    {"snapshot-ahead", "kill,partition", {SHORT_SNAPSHOTS, NULL}, NULL},
    {"snapshot-back", "partition,pause,kill", {SHORT_SNAPSHOTS, NULL}, NULL},
    {"replay-twice", "kill,partition", {SHORT_SNAPSHOTS, NULL}, NULL},
    {"no-fsync", "disk-power-loss-all,disk-power-loss-minority", {FREQUENT_FAULTS, NULL}, NULL},
    {"unpersisted-vote", "kill-primary,kill-minority,partition-primary", {RAPID_FAULTS, NULL}, NULL},
    {"disk-error-continue", "disk-error-sync,disk-error-write,kill-all", {DISKS_FAIL_IN_TURN, NULL}, NULL},
    {"commit-old-term", NULL, {NULL}, "needs three leader changes while one entry is in flight"},
    {"old-primary-writes", "partition,pause", {NULL}, NULL},
    {"config-rollback", "membership-cut", {NULL}, NULL},
    {"info-as-fail", "partition,kill", {NULL}, NULL},
    {"steals-log", "zookeeper-cut-primary", {BEYOND_SESSION, NULL}, NULL},
    {"deletes-complete", "zookeeper-cut-primary,kill-all", {BEYOND_SESSION, LOW_RATE, NULL}, NULL},
    {"late-answer", "zookeeper-cut-primary", {BEYOND_SESSION, NULL}, NULL},
    {"gap-after-error", "store-error-primary,kill-primary", {NULL}, NULL},
    {"out-of-step", "store-error-primary,kill-primary", {NULL}, NULL},
    {"flush-local", "kill-primary", {NULL}, NULL},
    {"no-sync", "kill-primary", {NULL}, NULL},
    {"slot-reuse", "pause-primary", {SHORT_SNAPSHOTS, BEYOND_SESSION, NULL}, NULL},
    {"old-session", NULL, {NULL}, "a history cannot show that there is no leader"},
};

static const struct recipe *recipe_of(const char *bug) {
  static const struct recipe otherwise = {NULL, "partition,pause,kill", {NULL}, NULL};
  for (size_t i = 0; i < ARRAY_SIZE(recipes); i++)
    if (strcmp(recipes[i].bug, bug) == 0)
      return &recipes[i];
  return &otherwise;
}

/* ---- One run of `assay run` ---- */

/* Adds the journal flags if `bug` is a defect of the shared journal. */
static void add_journal(struct words *list, const char *bug) {
  struct journal_flags journal = {0};
  struct error error;
  if (bugs_apply_defaults(bug, &journal, NULL, &error) != 0 || !journal.kind)
    return;
  words_add(list, "--journal=%s", journal.kind);
  words_add(list, "--fence=%s", journal.fence);
  words_add(list, "--session-policy=%s", journal.policy);
}

static struct words arguments_of(const struct bugs_settings *settings, const char *bug,
                                 const struct recipe *recipe, int64_t seed) {
  struct words list = {0};
  words_add(&list, "assay");
  words_add(&list, "run");
  words_add(&list, "--json");
  words_add(&list, "--bug=%s", bug);
  words_add(&list, "--name=bug-%s", bug);
  words_add(&list, "--seed=%" PRId64, seed);
  words_add(&list, "--nemesis=%s", recipe->nemesis);
  words_add(&list, "--time=%" PRId64 "ns", settings->time_ns);
  words_add(&list, "--store=%s", settings->store);
  add_journal(&list, bug);
  words_add_all(&list, recipe->arguments);
  return list;
}

/* Runs `assay run` once and returns its result, or NULL with an error. */
static json_t *run_once(const struct bugs_settings *settings, const char *bug, const struct recipe *recipe,
                        int64_t seed, struct error *error) {
  struct words list = arguments_of(settings, bug, recipe, seed);
  json_t *result = rerun(list.items, error);
  words_free(&list);
  return result;
}

/* -- Repeating runs until the defect is found ------------------------------------------------------------ */

static bool is_found(const json_t *result, struct detection *detection) {
  if (result_verdict(result) != RUN_INVALID)
    return false;
  snprintf(detection->evidence, sizeof detection->evidence, "%s", check_names[result_check(result)]);
  detection->counterexample = json_array_size(json_object_get(result, "counterexample"));
  detection->doubtful =
      detection->counterexample > 0 &&
      !bugs_reason_holds(document_string(result, "run", ""), document_string(result, "explanation", ""));
  return true;
}

int bugs_run(const struct bugs_settings *settings, const char *bug, struct finding *finding,
             struct error *error) {
  const struct recipe *recipe = recipe_of(bug);
  *finding = (struct finding){.bug = bug, .where = "processes", .reason = recipe->reason};
  const int64_t end_ns = time_monotonic_ns() + settings->minutes * 60 * NS_PER_S;
  int64_t seed = settings->first_seed;
  while (!recipe->reason && finding->count < (size_t)settings->tries && stops_count() == 0 &&
         (finding->count == 0 || time_monotonic_ns() < end_ns)) {
    struct detection *detection = &finding->detections[finding->count++];
    const int64_t began_ns = time_monotonic_ns();
    do {
      json_t *result = run_once(settings, bug, recipe, seed++, error);
      if (!result && stops_count() == 0)
        return ERR_IO;
      detection->found = is_found(result, detection);
      detection->seeds++;
      detection->wall_seconds = (double)(time_monotonic_ns() - began_ns) / 1e9;
      json_decref(result);
    } while (!detection->found && stops_count() == 0 && time_monotonic_ns() < end_ns);
    /* Discard an unfinished detection, unless it is the first one and the time limit ended it: that counts as
     * a miss. */
    if (!detection->found && (finding->count > 1 || stops_count() > 0))
      finding->count--;
  }
  return 0;
}

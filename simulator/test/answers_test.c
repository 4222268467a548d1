/* Tests the checks of responses that are not part of the history. This program's cluster is compiled to call
 * the lying_ functions instead of the primary's. */
#undef primary_new
#undef primary_submit
#undef primary_checkpoint

#include <criterion/criterion.h>
#include <stdlib.h>

#include "histories/histories.h"
#include "master/primary/primary.h"
#include "simulator/test/fault_free_plan.h"

__typeof__(primary_new) lying_new;
__typeof__(primary_submit) lying_submit;
__typeof__(primary_checkpoint) lying_checkpoint;

static enum {
  HONEST,
  REPEATS_NUMBER,
  NOTHING_IS_GONE,
  NO_MOUNTS,
  NO_SOURCE,
  NEVER_FORGETS,
  NEVER_CUTS,
  OLD_CHECKPOINT
} lie;

int lying_new(const struct primary_options *options, struct primary **primary, struct error *error) {
  struct primary_options own = *options;
  if (lie == NEVER_FORGETS)
    own.limits = NULL;
  return primary_new(&own, primary, error);
}

struct caller {
  primary_callback *answered;
  void (*taken)(void *context, struct snapshot *snapshot, uint64_t index, const struct error *error);
  void *context;
};

static void *keep(struct caller caller) {
  return memcpy(xmalloc(sizeof caller), &caller, sizeof caller);
}

static void answered(void *context, const struct reply *reply) {
  struct caller *caller = context;
  struct reply altered = *reply;
  altered.first_client -= lie == REPEATS_NUMBER && altered.first_client > 1;
  if (lie == NOTHING_IS_GONE)
    altered.gone_count = 0;
  if (lie == NO_MOUNTS)
    altered.mount_count = 0;
  if (lie == NO_SOURCE)
    altered.source = (struct text){0};
  caller->answered(caller->context, &altered);
  free(caller);
}

void lying_submit(struct primary *primary, const struct request *request, primary_callback *callback,
                  void *context) {
  primary_submit(primary, request, answered, keep((struct caller){.answered = callback, .context = context}));
}

static void taken(void *context, struct snapshot *snapshot, uint64_t index, const struct error *error) {
  struct caller *caller = context;
  caller->taken(caller->context, snapshot, lie == OLD_CHECKPOINT ? 0 : index, error);
  free(caller);
}

void lying_checkpoint(struct primary *primary, bool cut,
                      void (*done)(void *context, struct snapshot *snapshot, uint64_t index,
                                   const struct error *error),
                      void *context) {
  primary_checkpoint(primary, cut && lie != NEVER_CUTS, taken,
                     keep((struct caller){.taken = done, .context = context}));
}

/* Checks that each seed passes with the honest primary, until one detects the lie. */
static void expect(struct plan plan, int kind, const char *invariant, const char *words) {
  const struct simulation_options options = {.journal = raft_journal_new};
  bool named = false;
  for (plan.seed = 1; plan.seed <= 30 && !named; plan.seed++) {
    struct simulation_result result;
    lie = HONEST;
    simulate(&plan, &options, &result);
    cr_assert_eq(result.evidence, EVIDENCE_NONE, "%s", result.text);
    lie = (__typeof__(lie))kind;
    simulate(&plan, &options, &result);
    named = strcmp(result.invariant, invariant) == 0 && strstr(result.text, words);
  }
  cr_assert(named, "no seed reports \"%s\"", words);
}

Test(answers, a_client_number_is_issued_once) {
  struct plan plan = fault_free_plan();
  plan.operations = 20;
  plan.outage = true;
  expect(plan, REPEATS_NUMBER, "unique-ids", "client number");
}

Test(answers, a_report_response_matches_the_entries) {
  struct plan plan = fault_free_plan();
  plan.workload = plan_workload("blocks");
  plan.reports = true;
  expect(plan, NOTHING_IS_GONE, "gone-for-good", "contradicts the committed entries");
}

Test(answers, mounts_are_listed_and_files_persisted) {
  struct plan plan = fault_free_plan();
  plan.operations = 40;
  plan.mount_operations = 0.3;
  plan.last_questions = true;
  expect(plan, NO_MOUNTS, "mounts-as-told", "is not listed");
  expect(plan, NO_SOURCE, "mounts-as-told", "a different source");
}

Test(answers, idle_clients_are_forgotten) {
  struct plan plan = fault_free_plan();
  plan.operations = 40;
  plan.limits.client_idle_s = 5;
  plan.last_questions = true;
  expect(plan, NEVER_FORGETS, "forgotten-in-time", "has not expired");
}

Test(answers, a_checkpoint_is_current_and_compacts_the_log) {
  struct plan plan = fault_free_plan();
  plan.backups = 10;
  expect(plan, OLD_CHECKPOINT, "commit-monotonic", "returns a checkpoint");
  expect(plan, NEVER_CUTS, "bounded-storage", "was asked to compact");
}

static size_t count_unserved(const struct plan *plan) {
  struct simulation_result result;
  size_t count = 0;
  simulate(plan, &(struct simulation_options){.journal = raft_journal_new, .keep_history = true}, &result);
  cr_assert_eq(result.evidence, EVIDENCE_NONE, "%s", result.text);
  for (size_t i = 0; i < result.history->count; i++)
    count += operation_commit(&result.history->operations[i]) == 0;
  simulation_result_free(&result);
  return count;
}

Test(answers, a_client_with_one_address_is_served_if_it_follows_hints) {
  struct plan plan = fault_free_plan();
  plan.clients = 8;
  const size_t without = count_unserved(&plan);
  plan.hints = true;
  cr_assert_lt(2 * count_unserved(&plan), without);
}

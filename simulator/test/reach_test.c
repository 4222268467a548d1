/* Tests that the simulator reaches what only old, restarted or rebuilt clusters do. Each defect here is
 * harmless in a plan without one capability, and is found with it. */
#include <criterion/criterion.h>

#include "master/raft/wal_format.h"
#include "simulator/test/fault_free_plan.h"

#define SEEDS 12
#define NEARLY_32_BITS ((UINT64_C(1) << 32) - 10)

/* What a journal is given. A defect replaces a part of it. */
struct inputs {
  struct raft_journal_options options;
  struct world world;
  struct state_machine machine;
};

static struct inputs real, given[SIMULATOR_NODES_MAX];
static void (*defect)(struct inputs *inputs);
static struct bytes faults_traced;

static struct journal *journal_new(const struct raft_journal_options *options, const struct world *world,
                                   const struct state_machine *machine) {
  struct inputs *inputs = &given[options->id - 1];
  *inputs = real = (struct inputs){*options, *world, *machine};
  if (defect)
    defect(inputs);
  return raft_journal_new(&inputs->options, &inputs->world, &inputs->machine);
}

static void keep_fault(void *context, const struct transition *transition) {
  (void)context;
  if (strcmp(transition->kind, "fault") == 0)
    bytes_append_format(&faults_traced, "%s\n", transition->text);
}

static bool was_traced(const char *text) {
  return memmem(faults_traced.data, faults_traced.size, text, strlen(text)) != NULL;
}

/* Returns the first finding of the plan in any seed: its invariant, or else its kind. */
static const char *finding(struct plan plan, void (*with)(struct inputs *inputs)) {
  static char name[32];
  defect = with;
  strcpy(name, "none");
  for (plan.seed = 1; plan.seed <= SEEDS && strcmp(name, "none") == 0; plan.seed++) {
    struct simulation_result result;
    simulate(&plan, &(struct simulation_options){.journal = journal_new, .check = true, .trace = keep_fault},
             &result);
    snprintf(name, sizeof name, "%s", *result.invariant ? result.invariant : evidence_name(result.evidence));
    simulation_result_free(&result);
  }
  return name;
}

static void expect(struct plan without, struct plan with, void (*planted)(struct inputs *inputs),
                   const char *expected) {
  const char *found = finding(with, NULL);
  cr_assert_str_eq(found, "none", "a correct master has the finding %s", found);
  found = finding(without, planted);
  cr_assert_str_eq(found, "none", "the simple plan has the finding %s", found);
  found = finding(with, planted);
  cr_assert_str_eq(found, expected, "the defect has the finding %s", found);
}

static struct plan short_plan(void) {
  struct plan plan = fault_free_plan();
  plan.duration_ns = 5 * NS_PER_S;
  return plan;
}

/* Returns a plan in which a follower suffers this fault three times. */
static struct plan plan_with(enum fault_kind kind) {
  static struct planned_fault faults[FAULT_KINDS_MODELLED][3];
  struct plan plan = short_plan();
  for (plan.faults = faults[kind]; plan.fault_count < 3; plan.fault_count++)
    plan.faults[plan.fault_count] =
        (struct planned_fault){.kind = kind,
                               .whom = WHOM_FOLLOWER,
                               .primary = -1,
                               .draw = plan.fault_count,
                               .at_ns = (int64_t)(2 + plan.fault_count) * NS_PER_S,
                               .for_ns = 100 * NS_PER_MS};
  return plan;
}

static void commit_in_32_bits(void *context, uint64_t index, uint64_t term, const void *data, size_t size,
                              void *token) {
  real.machine.committed(context, (uint32_t)index, (uint32_t)term, data, size, token);
}

static void narrow_numbers(struct inputs *inputs) {
  inputs->machine.committed = commit_in_32_bits;
}

Test(reach, indexes_and_terms_cross_32_bits) {
  struct plan old = short_plan();
  old.past_entries = old.past_inodes = old.past_ms = NEARLY_32_BITS;
  expect(short_plan(), old, narrow_numbers, "commit-monotonic");
  old.past_entries = 0;
  old.past_terms = UINT32_MAX - 1;
  expect(short_plan(), old, narrow_numbers, "log-matching");
}

static void set_timer_in_32_bits(struct timer *timer, int64_t at_ns) {
  if (at_ns / NS_PER_MS <= UINT32_MAX)
    real.world.timer_set(timer, at_ns);
}

static void narrow_time(struct inputs *inputs) {
  inputs->world.timer_set = set_timer_in_32_bits;
}

Test(reach, uptimes_cross_32_bits) {
  struct plan old = short_plan();
  old.uptime_ms = NEARLY_32_BITS;
  expect(short_plan(), old, narrow_time, "liveness");
}

static uint64_t same_in_each_process(void *context) {
  uint64_t node = 0;
  while (given[node].world.context != context)
    node++;
  return checksum(&node, sizeof node);
}

static void reuse_request_ids(struct inputs *inputs) {
  inputs->world.random = same_in_each_process;
}

Test(reach, a_restarted_node_gets_the_responses_of_its_predecessor) {
  struct plan replaying = plan_with(FAULT_KILL);
  replaying.environment.replay = 0.05;
  expect(plan_with(FAULT_KILL), replaying, reuse_request_ids, "confirmed-afresh");
}

static int read_up_to_damage(void *context, const char *name, struct bytes *content, struct error *error) {
  const int status = real.world.disk_read(context, name, content, error);
  uint64_t segment, end = 0;
  cr_assert(status == 0 && wal_parse_name(name, &segment));
  for (struct wal_frame frame; wal_read_frame(content, end, segment, &frame);)
    end += frame.size;
  for (size_t at = end + 1; at < content->size; at++)
    content->data[at] = 0;
  return 0;
}

static void drop_what_follows_damage(struct inputs *inputs) {
  inputs->world.disk_read = read_up_to_damage;
}

Test(reach, corruption_hits_the_last_segment) {
  expect(plan_with(FAULT_POWER_LOSS), plan_with(FAULT_DISK_ROT), drop_what_follows_damage, "starts-complete");
}

static void recover_without_writing(struct inputs *inputs) {
  if (inputs->options.recovery == RECOVERY_WRITE)
    inputs->options.recovery = RECOVERY_LOOK;
}

Test(reach, a_cluster_is_recovered_from_one_node) {
  struct plan plan = short_plan();
  plan.recovery = true;
  expect(short_plan(), plan, recover_without_writing, "liveness");
  plan.past_terms = 1;
  cr_assert_str_eq(finding(plan, NULL), "none");
}

/* All journals agree on this cluster id, so only a log that no journal wrote reveals it. */
static void use_another_cluster_id(struct inputs *inputs) {
  inputs->options.cluster++;
}

Test(reach, a_cluster_is_restored_from_a_backup) {
  struct plan plan = short_plan();
  plan.restore = true;
  expect(short_plan(), plan, use_another_cluster_id, "fatal");
}

Test(reach, a_correct_master_survives_every_kind_of_failed_call) {
  static const char *const failures[] = {"listing the files fails",
                                         "reading a file fails",
                                         "opening a file fails",
                                         "syncing a file at startup fails",
                                         "creating a file fails",
                                         "a new file finds no space",
                                         "overtake the creation",
                                         "removing a file fails",
                                         "a write to the log fails",
                                         "a write to the log finds no space",
                                         "a job of the store fails",
                                         "a blocking read of a row fails",
                                         "a scan fails"};
  struct plan plan = fault_free_plan();
  plan.call_errors = 0.3;
  plan.segment_size = 2048;
  plan.snapshot_threshold = 10;
  plan.snapshot_trailing = 2;
  cr_assert_str_eq(finding(plan, NULL), "none");
  for (size_t i = 0; i < ARRAY_SIZE(failures); i++)
    cr_expect(was_traced(failures[i]), "never traced: %s", failures[i]);
}

#include <criterion/criterion.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "simulator/plan/plan.h"

static char path[64];

static void make_path(void) {
  snprintf(path, sizeof path, "/tmp/plan-test-XXXXXX");
  const int file = mkstemp(path);
  cr_assert(file >= 0);
  close(file);
}

static void remove_path(void) {
  unlink(path);
}

TestSuite(plan, .init = make_path, .fini = remove_path);

static struct plan draw(uint64_t seed) {
  struct plan plan;
  cr_assert(plan_draw(seed, NULL, &plan, NULL) == 0);
  return plan;
}

/* Generates a plan for the shared journal. */
static struct plan draw_shared(uint64_t seed) {
  struct plan plan;
  cr_assert(plan_draw(seed, &(struct plan_options){.shared = true}, &plan, NULL) == 0);
  return plan;
}

static bool same_faults(const struct plan *a, const struct plan *b) {
  bool same = a->fault_count == b->fault_count;
  for (size_t i = 0; same && i < a->fault_count; i++) {
    const struct planned_fault *f = &a->faults[i], *g = &b->faults[i];
    same = f->kind == g->kind && f->whom == g->whom &&
           memcmp(f->targets, g->targets, sizeof f->targets) == 0 && f->at_ns == g->at_ns &&
           f->for_ns == g->for_ns && f->on.next == g->on.next && f->on.step == g->on.step &&
           f->after_ns == g->after_ns && f->strength == g->strength && f->draw == g->draw;
  }
  return same;
}

static bool same_environment(const struct environment *a, const struct environment *b) {
  bool same = a->loss == b->loss && a->duplication == b->duplication && a->delay_ns == b->delay_ns &&
              a->jitter_ns == b->jitter_ns && a->slow_frame == b->slow_frame && a->disk_ns == b->disk_ns &&
              a->disk_jitter_ns == b->disk_jitter_ns && a->disk_stall == b->disk_stall &&
              a->store_ns == b->store_ns && a->page_cache == b->page_cache;
  for (size_t i = 0; i < SIMULATOR_NODES_MAX; i++)
    same = same && a->clock_drift[i] == b->clock_drift[i];
  return same;
}

static bool same(const struct plan *a, const struct plan *b) {
  return a->seed == b->seed && a->nodes == b->nodes && a->duration_ns == b->duration_ns &&
         memcmp(&a->limits, &b->limits, sizeof a->limits) == 0 && a->queue_limit == b->queue_limit &&
         a->listing_piece == b->listing_piece && a->snapshot_piece == b->snapshot_piece &&
         a->refused_batches == b->refused_batches && a->lost_answers == b->lost_answers &&
         a->late_messages == b->late_messages && a->subtree_deletes == b->subtree_deletes &&
         a->odd_operations == b->odd_operations && a->mount_operations == b->mount_operations &&
         a->single_attempts == b->single_attempts && a->outage == b->outage && a->backups == b->backups &&
         a->hints == b->hints && a->desertions == b->desertions && a->overtakings == b->overtakings &&
         a->last_questions == b->last_questions && a->last_hand_over == b->last_hand_over &&
         a->worker == b->worker && a->table_errors == b->table_errors && a->restart == b->restart &&
         a->recovery == b->recovery && a->restore == b->restore && a->call_errors == b->call_errors &&
         a->past_entries == b->past_entries && a->past_terms == b->past_terms &&
         a->past_inodes == b->past_inodes && a->past_clients == b->past_clients && a->past_ms == b->past_ms &&
         a->uptime_ms == b->uptime_ms && a->outstanding == b->outstanding && a->promises == b->promises &&
         a->volleys == b->volleys && a->hand_overs == b->hand_overs &&
         a->election_timeout_ms == b->election_timeout_ms && a->heartbeat_ms == b->heartbeat_ms &&
         a->snapshot_threshold == b->snapshot_threshold && a->snapshot_trailing == b->snapshot_trailing &&
         a->segment_size == b->segment_size && a->cache_size == b->cache_size &&
         a->row_cache_size == b->row_cache_size && a->write_size == b->write_size &&
         same_environment(&a->environment, &b->environment) && a->workload == b->workload &&
         a->clients == b->clients && a->think_ns == b->think_ns && a->burst_ns == b->burst_ns &&
         a->silence_ns == b->silence_ns && a->request_timeout_ns == b->request_timeout_ns &&
         a->attempt_timeout_ns == b->attempt_timeout_ns && a->operations_per_set == b->operations_per_set &&
         a->any_readers == b->any_readers && a->reports == b->reports && a->prefix_names == b->prefix_names &&
         a->races == b->races && a->election_wakes == b->election_wakes &&
         a->checkpoint_every == b->checkpoint_every && a->operations == b->operations && same_faults(a, b) &&
         a->omitted_count == b->omitted_count &&
         (a->omitted_count == 0 ||
          memcmp(a->omitted, b->omitted, a->omitted_count * sizeof *a->omitted) == 0);
}

/* Omits random single operations and ranges. */
static void omit_some(struct plan *plan, struct random *random) {
  plan->omitted = xcalloc((size_t)plan->operations + 1, sizeof *plan->omitted);
  const double density = random_unit(random);
  for (uint64_t i = 0; i < plan->operations; i++)
    if (random_chance(random, density))
      plan->omitted[plan->omitted_count++] = i;
}

static void check_again(const struct plan *plan, bool by_file) {
  struct plan again;
  struct error error = {0};
  struct bytes text = {0};
  int status;
  if (by_file) {
    cr_assert(plan_write(plan, path, &error) == 0, "%s", error.message);
    status = plan_read(path, &again, &error);
  } else {
    cr_assert(plan_encode(plan, &text, &error) == 0, "%s", error.message);
    status = plan_decode(text.data, text.size, "memory", &again, &error);
  }
  cr_assert(status == 0, "seed %" PRIu64 ": %s", plan->seed, error.message);
  cr_assert(same(plan, &again), "seed %" PRIu64, plan->seed);
  plan_free(&again);
  bytes_free(&text);
}

Test(plan, a_plan_round_trips) {
  struct random random;
  random_seed(&random, 1);
  for (uint64_t i = 0; i < 1000; i++) {
    struct plan plan = i % 3 == 0 ? draw_shared(random_next(&random)) : draw(i);
    if (i % 2 == 0)
      omit_some(&plan, &random);
    check_again(&plan, i % 50 == 0);
    plan_free(&plan);
  }
}

Test(plan, a_seed_generates_one_plan_and_a_copy_equals_it) {
  for (uint64_t seed = 0; seed < 200; seed++) {
    struct plan plan = draw(seed), again = draw(seed), copy;
    plan_copy(&plan, &copy);
    cr_assert(same(&plan, &again) && same(&plan, &copy));
    plan_free(&plan);
    plan_free(&again);
    plan_free(&copy);
  }
}

Test(plan, a_plan_stays_within_its_bounds) {
  for (uint64_t seed = 0; seed < 3000; seed++) {
    const struct plan plan = draw_shared(seed);
    cr_assert(plan.duration_ns >= 20 * NS_PER_S && plan.duration_ns <= 120 * NS_PER_S);
    cr_assert(plan.heartbeat_ms * 2 <= plan.election_timeout_ms);
    cr_assert(plan.environment.delay_ns + plan.environment.jitter_ns <
              plan.election_timeout_ms * NS_PER_MS / 2);
    cr_assert(plan.attempt_timeout_ns <= plan.request_timeout_ns);
    cr_assert(plan.any_readers <= plan.clients);
    cr_assert(plan.clients >= 2 && plan.clients <= SIMULATOR_CLIENTS_MAX);
    for (size_t i = 0; i < plan.fault_count; i++) {
      cr_assert(plan.faults[i].at_ns >= 0 && plan.faults[i].at_ns < plan.duration_ns);
      cr_assert(plan.faults[i].for_ns >= 0);
      cr_assert(i == 0 || plan.faults[i - 1].at_ns <= plan.faults[i].at_ns);
      cr_assert(!isnan(plan.faults[i].strength));
    }
    plan_free((struct plan *)&plan);
  }
}

Test(plan, every_generated_plan_is_valid) {
  for (uint64_t seed = 0; seed < 30000; seed++) {
    struct plan plan = draw(seed);
    struct error error;
    if (plan_check(&plan, &error) != 0)
      cr_assert_fail("seed %" PRIu64 ": %s", seed, error.message);
    plan_free(&plan);
  }
}

/* Swarm testing requires that every feature appears in some plans and none in all. */
Test(plan, every_fault_is_in_many_plans_and_missing_in_many) {
  enum { SEEDS = 2000 };
  size_t plans[FAULT_KINDS_MODELLED] = {0}, with_snapshots = 0, large = 0, readers = 0, all_read = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    struct plan plan = draw_shared(seed);
    bool seen[FAULT_KINDS_MODELLED] = {false};
    for (size_t i = 0; i < plan.fault_count; i++)
      seen[plan.faults[i].kind] = true;
    for (size_t i = 0; i < FAULT_KINDS_MODELLED; i++)
      plans[i] += seen[i];
    with_snapshots += plan.snapshot_threshold <= 200;
    large += plan.nodes == 5;
    readers += plan.any_readers > 0;
    all_read += plan.any_readers == plan.clients;
    plan_free(&plan);
  }
  for (size_t i = 0; i < FAULT_KINDS_MODELLED; i++)
    cr_assert(plans[i] > SEEDS / 20 && plans[i] < SEEDS * 9 / 10, "%s is in %zu of %d plans",
              fault_kind_name((enum fault_kind)i), plans[i], SEEDS);
  cr_assert(with_snapshots > SEEDS / 2 && with_snapshots < SEEDS * 9 / 10);
  cr_assert(large > SEEDS / 6 && large < SEEDS / 3);
  cr_assert(readers > SEEDS / 3 && readers < SEEDS * 2 / 3, "%zu plans read at any node", readers);
  cr_assert(all_read > SEEDS / 8 && readers > all_read + SEEDS / 8,
            "all clients read at any node in %zu plans", all_read);
}

Test(plan, every_limit_and_error_rate_is_in_many_plans_and_missing_in_many) {
  enum { SEEDS = 2000 };
  const size_t count = limit_parameter_count + plan_parameter_count;
  size_t *plans = xcalloc(count, sizeof *plans);
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    struct plan plan = draw(seed);
    for (size_t i = 0; i < limit_parameter_count; i++)
      plans[i] += parameter_get(&limit_parameters[i], &plan.limits) != 0;
    for (size_t i = 0; i < plan_parameter_count; i++)
      plans[limit_parameter_count + i] += parameter_get(&plan_parameters[i], &plan) != 0;
    plan_free(&plan);
  }
  for (size_t i = 0; i < count; i++) {
    const bool limit = i < limit_parameter_count;
    const struct parameter *parameter =
        limit ? &limit_parameters[i] : &plan_parameters[i - limit_parameter_count];
    const bool is_adverse = limit || parameter->type == PARAMETER_DOUBLE;
    cr_assert(plans[i] > SEEDS / 50 && (!is_adverse || plans[i] < SEEDS * 2 / 3), "%s is in %zu plans",
              parameter->name, plans[i]);
  }
  free(plans);
}

Test(plan, modified_parameters_are_validated) {
  struct plan plan = draw(1), wrong[] = {plan, plan, plan, plan};
  static const char *const named[] = {
      "any_readers: ", "limits.leaf_rows: ", "weather.loss: ", "late_messages: "};
  wrong[0].any_readers = plan.clients + 1;
  wrong[1].limits.leaf_rows = 1;
  wrong[2].environment.loss = 2;
  wrong[3].late_messages = NAN;
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
    struct error error;
    cr_assert_eq(plan_check(&wrong[i], &error), ERR_BAD_INPUT);
    cr_assert(strstr(error.message, named[i]), "%s", error.message);
  }
  plan_free(&plan);
}

/* A seed's plan for Raft must stay the same when faults of the shared journal are added. */
Test(plan, a_shared_journal_adds_faults_and_changes_none) {
  size_t more = 0;
  for (uint64_t seed = 0; seed < 300; seed++) {
    struct plan plan = draw(seed), shared = draw_shared(seed);
    size_t kept = 0;
    for (size_t i = 0; i < shared.fault_count; i++)
      if ((FAULT_KINDS_SHARED >> shared.faults[i].kind & 1) == 0)
        shared.faults[kept++] = shared.faults[i];
    more += shared.fault_count - kept;
    shared.fault_count = kept;
    cr_assert(same(&plan, &shared), "seed %" PRIu64, seed);
    plan_free(&plan);
    plan_free(&shared);
  }
  cr_assert_gt(more, 300);
}

Test(plan, options_restrict_the_generated_plan) {
  const struct plan_options options = {.nodes = 5,
                                       .duration_ns = 7 * NS_PER_S,
                                       .workload = "moves",
                                       .reads = "any",
                                       .faults = "disk-power-loss,disk"};
  for (uint64_t seed = 0; seed < 300; seed++) {
    struct plan plan;
    cr_assert(plan_draw(seed, &options, &plan, NULL) == 0);
    cr_assert(plan.nodes == 5 && plan.duration_ns == 7 * NS_PER_S && strcmp(plan.workload, "moves") == 0);
    cr_assert(plan.snapshot_threshold > 200, "the snapshot family was not enabled");
    cr_assert_eq(plan.any_readers, plan.clients);
    for (size_t i = 0; i < plan.fault_count; i++) {
      const enum fault_kind fault = plan.faults[i].kind;
      cr_assert(fault == FAULT_POWER_LOSS || (fault >= FAULT_DISK_FULL && fault <= FAULT_DISK_ROT));
    }
    plan_free(&plan);
  }
}

Test(plan, faults_can_be_disabled) {
  struct plan plan;
  cr_assert(plan_draw(1, &(struct plan_options){.faults = "none"}, &plan, NULL) == 0);
  cr_assert(plan.fault_count == 0);
  plan_free(&plan);
}

Test(plan, invalid_options_are_refused) {
  const struct plan_options wrong[] = {
      {.nodes = 4},        {.workload = "mixture"}, {.faults = "crash,,"},   {.faults = "crush"},
      {.duration_ns = -1}, {.reads = "all"},        {.faults = "disk,store"}};
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
    struct plan plan;
    struct error error = {0};
    cr_assert(plan_draw(1, &wrong[i], &plan, &error) == ERR_BAD_INPUT);
    cr_assert(strlen(error.message) > 20);
  }
}

/* ---- Files that are not plans ---- */

static int read_text(const char *text, struct error *error) {
  struct plan plan;
  const int status = plan_decode(text, strlen(text), path, &plan, error);
  if (status == 0)
    plan_free(&plan);
  return status;
}

/* Returns the JSON text of a plan with `old` replaced by `new`. */
static char *changed(const char *old, const char *new) {
  struct plan plan = {0};
  const struct plan_options options = {.nodes = 3, .faults = "partition,disk-slow"};
  cr_assert(plan_draw(3, &options, &plan, NULL) == 0);
  plan.limits = (struct master_limits){0};
  plan.environment = environment_default();
  free(plan.faults);
  plan.faults = xcalloc(1, sizeof *plan.faults);
  plan.fault_count = 1;
  plan.faults[0] = (struct planned_fault){.kind = FAULT_DISK_SLOW,
                                          .whom = WHOM_LISTED,
                                          .targets = {[2] = true},
                                          .at_ns = 5,
                                          .for_ns = 7,
                                          .primary = -1,
                                          .strength = 8};
  struct bytes content = {0};
  cr_assert(plan_encode(&plan, &content, NULL) == 0);
  plan_free(&plan);
  bytes_append_u8(&content, 0);
  char *at = strstr((char *)content.data, old);
  cr_assert(at != NULL, "%s is not in the plan", old);
  const size_t size = strlen((char *)content.data) + strlen(new) + 1;
  char *text = xmalloc(size);
  snprintf(text, size, "%.*s%s%s", (int)(at - (char *)content.data), (char *)content.data, new,
           at + strlen(old));
  bytes_free(&content);
  return text;
}

Test(plan, errors_name_the_invalid_member) {
  static const struct {
    const char *old, *new, *named;
  } cases[] = {
      {"\"plan\": 2", "\"plan\": 3", "newer format"},
      {"\"nodes\": 3", "\"nodes\": 4", "nodes: "},
      {"\"nodes\": 3", "\"nodes\": \"3\"", "nodes: "},
      {"\"clients\": ", "\"clients\": 99", "clients: "},
      {"\"clients\"", "\"Clients\"", "clients: it is missing"},
      {"\"seed\": 3", "\"seed\": -3", "seed: "},
      {"\"seed\": 3", "\"seed\": 3, \"sead\": 4", "sead: "},
      {"\"weather\": {", "\"weather\": {\"wind\": 4, ", "weather.wind: "},
      {"\"limits\": {", "\"limits\": {\"flights\": 99", "limits.flights: "},
      {"\"limits\": {", "\"limits\": {\"fights\": 2", "limits.fights: "},
      {"\"loss\": 0.0", "\"loss\": 1.5", "weather.loss: "},
      {"\"disk-slow-one\"", "\"disk-slaw\"", "fault 1: unknown fault 'disk-slaw'"},
      {"\"disk-slow-one\"", "\"link-rate\"", "fault 1: the simulator does not support link-rate"},
      {"\"n3\"", "\"n5\"", "fault 1: unknown node 'n5'"},
      {"\"at_ns\": 5", "\"at_ns\": -5", "fault 1: at_ns "},
      {"\"at_ns\": 5", "\"at_ns\": 5, \"on\": \"soon\"", "fault 1: on "},
      {"\"strength\": 8.0", "\"strength\": 0.5", "fault 1: strength for a slow disk"},
      {"\"omitted\": []", "\"omitted\": [3, 2]", "omitted: "},
      {"\"omitted\": []", "\"omitted\": [[3, 2]]", "omitted: "},
      {"\"omitted\": []", "\"omitted\": [99999999]", "omitted: "},
      {"\"any_readers\": ", "\"any_readers\": 9", "any_readers: "},
      {"\"reports\": ", "\"reports\": 2", "reports: "},
      {"\"heartbeat_ms\": ", "\"heartbeat_ms\": 9999", "heartbeat_ms: "},
      {"\"workload\": \"", "\"workload\": \"un", "workload: "},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct error error = {0};
    char *text = changed(cases[i].old, cases[i].new);
    cr_assert(read_text(text, &error) == ERR_BAD_INPUT, "%s was accepted", cases[i].new);
    cr_assert(strstr(error.message, cases[i].named) != NULL, "%s: %s", cases[i].new, error.message);
    cr_assert(strstr(error.message, path) != NULL, "%s", error.message);
    free(text);
  }
}

Test(plan, what_is_not_a_plan_is_refused) {
  static const char *const texts[] = {
      "", "[]", "{", "{}", "{\"plan\": 1}", "7", "{\"plan\": 1, \"plan\": 1}"};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
    struct error error = {0};
    cr_assert(read_text(texts[i], &error) == ERR_BAD_INPUT, "%s", texts[i]);
  }
  unlink(path);
  struct plan plan;
  struct error error = {0};
  cr_assert(plan_read(path, &plan, &error) != 0);
}

/* A truncated or modified plan is either refused or read, and never causes a crash. */
Test(plan, a_damaged_plan_does_no_harm) {
  struct random random;
  random_seed(&random, 5);
  char *text = changed("\"nodes\": 3", "\"nodes\": 3");
  const size_t size = strlen(text);
  for (size_t i = 0; i < 2000; i++) {
    char *damaged = xstrdup(text);
    damaged[random_below(&random, size)] = (char)random_between(&random, 32, 126);
    if (i % 4 == 0)
      damaged[random_below(&random, size)] = '\0';
    read_text(damaged, NULL);
    free(damaged);
  }
  free(text);
}

Test(plan, each_kind_of_fault_has_one_name) {
  cr_assert_eq(fault_kinds_named("clog"), 0);
  for (int i = 0; i < FAULT_KINDS_MODELLED; i++) {
    const char *name = fault_kind_name((enum fault_kind)i);
    cr_expect_eq(fault_kinds_named(name), 1u << i, "%s", name);
    const struct fault *fault = fault_named(name, WHOM_PRIMARY, 0);
    cr_expect(fault && (int)fault->kind == i, "%s", name);
  }
}

/* -- Scripted faults ------------------------------------------------------------------------------------- */

Test(plan, a_real_schedule_replaces_the_random_faults) {
  static const char text[] =
      "{\"schedule\": 1, \"nodes\": 5, \"faults\": ["
      "{\"fault\": \"partition-ring\", \"at_ms\": 3000, \"for_ms\": 2000},"
      "{\"fault\": \"link-rate\", \"at_ms\": 4000},"
      "{\"fault\": \"kill-one\", \"at_ms\": 90000, \"for_ms\": 50000, \"on\": {\"election\": 1}}]}";
  struct script script = {0};
  struct plan plan;
  char missing[MISSING_FAULTS_SIZE];
  size_t nodes = 0;
  cr_assert(file_replace(path, text, strlen(text), NULL) == 0);
  cr_assert(plan_read_schedule(path, &nodes, &script, missing, NULL) == 0);
  cr_assert(nodes == 5 && script.count == 2);
  cr_assert_str_eq(missing, "link-rate");
  for (uint64_t seed = 1; seed < 30; seed++) {
    cr_assert(plan_draw(seed, &(struct plan_options){.nodes = nodes, .script = &script}, &plan, NULL) == 0);
    cr_assert(plan.fault_count == 2 && plan.duration_ns > 140 * NS_PER_S);
    cr_assert(plan.faults[0].kind == FAULT_PARTITION &&
              plan.faults[1].kind == fault_kind_modelled(FAULT_KILL));
    check_again(&plan, false);
    plan_free(&plan);
  }
  script_free(&script);
}

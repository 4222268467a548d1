/* Plays random plans against a modelled cluster, in which a majority writes and a restart takes some time. */
#include <criterion/criterion.h>
#include <string.h>

#include "nemesis/schedule/rounds/player.h"

#define TICK_NS (20 * NS_PER_MS)
#define RESTART_NS (400 * NS_PER_MS)
#define CATCH_UP_NS (500 * NS_PER_MS)
#define ALL_FAULTS "survivable"

struct model {
  struct facts facts;
  struct schedule schedule;
  struct round_player player;
  int64_t now_ns, up_ns[CLUSTER_NODES_MAX];
  int fixed_leader;              /* No write succeeds without it; -1 for none */
  unsigned emptied;              /* The nodes that have crashed and not caught up */
  size_t most_emptied, most_out; /* The latter once a change is complete */
  bool has_returned;             /* In the current change */
  struct played_round ended[400];
  unsigned outs[400];
  size_t count;
};
static struct model model;

static unsigned nodes_under(bool (*test)(const struct present *)) {
  unsigned nodes = 0;
  for (size_t i = 0; i < model.schedule.present_count; i++)
    nodes |= test(&model.schedule.present[i]) ? aim_targets(&model.schedule.present[i].aim) : 0;
  return nodes;
}

static bool stops(const struct present *present) {
  return present->plan.fault->touches & TOUCHES_PROCESSES;
}

static bool removes(const struct present *present) {
  return stops(present) || present->aim.cuts;
}

static void install(size_t which) {
  struct aim aim;
  struct error error = {0};
  cr_assert_eq(schedule_aim(&model.schedule, which, &model.facts, &aim, &error), 0, "%s", error.message);
  cr_assert(!model.has_returned, "%s came after a node had returned", aim.fault->description.name);
  if (aim.fault->touches & TOUCHES_PROCESSES && aim.fault->kind != FAULT_PAUSE)
    model.emptied |= aim_targets(&aim);
  schedule_installed(&model.schedule, which, &aim, model.now_ns);
}

static void heal(size_t which) {
  const struct present *present = &model.schedule.present[which];
  model.has_returned |= !present->aim.cuts; /* One partition must end before the next begins. */
  for (size_t i = 0; i < model.facts.nodes; i++)
    if (present->aim.targets[i])
      model.up_ns[i] = model.now_ns + (stops(present) ? RESTART_NS : 0);
  schedule_healed(&model.schedule, which, model.now_ns);
}

/* The steps take a tick each, so all steps of a change are overdue. */
static void step(void) {
  size_t which;
  const enum schedule_turn turn = schedule_turn(&model.schedule, model.now_ns, &which);
  if (turn == TURN_INSTALL)
    install(which);
  else if (turn == TURN_HEAL)
    heal(which);
  struct round_view view = {0};
  unsigned serving = 0;
  for (size_t i = 0; i < model.facts.nodes; i++) {
    model.facts.free[i] = !(nodes_under(stops) >> i & 1);
    view.back |= (unsigned)(model.facts.free[i] && model.now_ns >= model.up_ns[i]) << i;
  }
  serving = view.back & ~nodes_under(removes);
  const bool writes = 2 * round_count(serving) > model.facts.nodes &&
                      (model.fixed_leader < 0 || (serving >> model.fixed_leader & 1));
  for (size_t i = 0; writes && i < model.facts.nodes; i++) {
    if (serving >> i & 1)
      round_player_note_write(&model.player, i, model.now_ns);
    if ((serving >> i & 1) && model.now_ns >= model.up_ns[i] + CATCH_UP_NS)
      model.emptied &= ~(1u << i);
  }
  if (round_count(model.emptied) > model.most_emptied)
    model.most_emptied = round_count(model.emptied);
  if (turn != TURN_NONE)
    return;
  model.has_returned = false;
  if (round_count(nodes_under(removes)) > model.most_out)
    model.most_out = round_count(nodes_under(removes));
  view.facts = model.facts;
  model.outs[model.count] = nodes_under(removes);
  model.count +=
      round_player_turn(&model.player, &model.schedule, &view, model.now_ns, &model.ended[model.count]);
}

static void begin(size_t nodes) {
  script_free(&model.schedule.script);
  model = (struct model){.facts = {.nodes = nodes, .leaderless = true, .primary = -1, .old_primary = -1},
                         .now_ns = NS_PER_S,
                         .fixed_leader = -1};
  memset(model.facts.free, true, nodes);
}

static void play(const struct round_plan *plan, const char *faults, uint64_t seed, size_t rounds) {
  cr_assert_eq(schedule_draw(&model.schedule, &(struct schedule_options){.list = "none"}, &model.facts, NULL),
               0);
  round_player_init(&model.player, plan, faults, &model.facts, seed, 5 * NS_PER_S, NS_PER_S);
  schedule_begin(&model.schedule, model.now_ns);
  round_player_begin(&model.player, &model.schedule, model.now_ns);
  for (; model.count < rounds; model.now_ns += TICK_NS) {
    cr_assert_lt(model.now_ns, 3600 * NS_PER_S, "the rounds are stuck");
    step();
  }
}

static void play_text(const char *text, const char *faults, size_t rounds) {
  struct round_plan plan;
  struct error error = {0};
  cr_assert(round_plan_parse(text, &plan, &error) == 0 &&
                round_plan_check(&plan, faults, &model.facts, &error) == 0,
            "%s", error.message);
  play(&plan, faults, 1, rounds);
}

static void tear_down(void) {
  script_free(&model.schedule.script);
}

TestSuite(rounds, .fini = tear_down);

static struct round_plan random_plan(const char *faults, uint64_t seed) {
  const struct round_limits limits = round_limits_of(faults, "", &model.facts);
  struct round_plan plan = {0};
  struct random random;
  random_seed(&random, seed);
  while (plan.count < 12) {
    struct round round = {{(enum round_word)random_between(&random, OUT_NONE, OUT_RETURNED),
                           (enum round_word)random_between(&random, WHY_PARTITION, WHY_POWER_LOSS),
                           (enum round_word)random_between(&random, WIDTH_ONE, WIDTH_OVERLAP),
                           (enum round_word)random_between(&random, BOUNCE_NONE, BOUNCE_POWER_LOSS_ALL),
                           (enum round_word)random_between(&random, END_WRITES, END_CAUGHT_UP)}};
    if (!round_has_leaver(&round))
      round.of[ROUND_WHY] = round.of[ROUND_WIDTH] = NO_WORD;
    if (!round_obstacle(&limits, &round))
      plan.rounds[plan.count++] = round;
  }
  return plan;
}

Test(rounds, stay_within_the_faults_and_a_minority_and_let_nodes_leave_first) {
  static const struct {
    const char *faults;
    size_t nodes, emptied;
  } cases[] = {{"partition,pause,disk-power-loss-one", 3, 1},
               {"partition-one,pause-one,kill-one,stop-one", 5, 1},
               {"partition,kill-one,kill-minority", 5, 2},
               {ALL_FAULTS, 1, 1},
               {ALL_FAULTS, 3, 3},
               {ALL_FAULTS, 5, 5}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    size_t most = 0;
    for (uint64_t seed = 0; seed < 30; seed++) {
      begin(cases[i].nodes);
      const struct round_plan plan = random_plan(cases[i].faults, seed);
      play(&plan, cases[i].faults, seed, 30);
      cr_assert_leq(model.most_out, (cases[i].nodes - 1) / 2, "case %zu, seed %d", i, (int)seed);
      most = model.most_emptied > most ? model.most_emptied : most;
    }
    cr_expect_eq(most, cases[i].emptied, "case %zu has %zu", i, most);
  }
}

Test(rounds, a_plan_is_printed_as_it_is_parsed) {
  for (uint64_t seed = 0; seed < 50; seed++) {
    begin(5);
    struct round_plan plan = random_plan(ALL_FAULTS, seed), parsed;
    struct bytes text = {0};
    plan.rounds[0].of[ROUND_END] = NO_WORD;
    plan.rounds[0].for_ns = plan.disk_delay_ns = (int64_t)(seed + 1) * 125 * NS_PER_MS;
    round_plan_append(&plan, &text);
    cr_assert_eq(round_plan_parse((const char *)text.data, &parsed, NULL), 0);
    cr_assert(parsed.count == plan.count && parsed.disk_delay_ns == plan.disk_delay_ns &&
              parsed.rounds[0].for_ns == plan.rounds[0].for_ns);
    for (size_t i = 0; i < plan.count; i++)
      cr_assert_arr_eq(parsed.rounds[i].of, plan.rounds[i].of, sizeof plan.rounds[i].of);
    bytes_free(&text);
  }
}

Test(rounds, mistakes_are_refused_with_their_cause) {
  static const char *const cases[][3] = {{"ahead:kil", ALL_FAULTS, "unknown word 'kil'"},
                                         {"ahead", ALL_FAULTS, "does not say why"},
                                         {"kill", ALL_FAULTS, "does not say who"},
                                         {"none:kill", ALL_FAULTS, "with a plus"},
                                         {"ahead:kill:pause", ALL_FAULTS, "contradicts"},
                                         {"ahead:kill:3s:now", ALL_FAULTS, "contradicts"},
                                         {"ahead:kill:3x", ALL_FAULTS, "duration"},
                                         {"none:snapshot", ALL_FAULTS, "no absent node"},
                                         {"slow-disks=1s", ALL_FAULTS, "has no round"},
                                         {"ahead:kill,slow=1s", ALL_FAULTS, "not a setting"},
                                         {"ahead:kill,slow-disks=300", ALL_FAULTS, "give the unit"},
                                         {"ahead:kill,role=db", ALL_FAULTS, "no role 'db'"},
                                         {"ahead:kill", "partition", "do not allow"},
                                         {"ahead:kill:+kill", "kill-one", "more nodes at once"},
                                         {"ahead:kill,slow-links=9ms", "kill", "link-delay"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct round_plan plan;
    struct error error = {0};
    begin(3);
    const int status = round_plan_parse(cases[i][0], &plan, &error)
                           ?: round_plan_check(&plan, cases[i][1], &model.facts, &error);
    cr_expect(status == ERR_BAD_INPUT && strstr(error.message, cases[i][2]), "%s: %s", cases[i][0],
              error.message);
  }
}

Test(rounds, ahead_takes_each_node_in_turn_and_returned_takes_two) {
  begin(3);
  play_text("ahead:partition", ALL_FAULTS, 9);
  for (size_t i = 2; i < 9; i++)
    cr_expect_eq(model.outs[i] | model.outs[i - 1] | model.outs[i - 2], 7);
  begin(3);
  play_text("returned:pause", ALL_FAULTS, 9);
  for (size_t i = 2; i < 9; i++)
    cr_expect(model.outs[i] == model.outs[i - 2] && model.outs[i] != model.outs[i - 1]);
}

Test(rounds, overlap_keeps_one_node_out_while_the_others_change) {
  unsigned others = 0;
  begin(5);
  play_text("ahead:partition:overlap", ALL_FAULTS, 6);
  for (size_t i = 1; i < 6; i++) {
    cr_expect(round_count(model.outs[i]) == 2 && (model.outs[i] & model.outs[0]));
    others |= model.outs[i];
  }
  cr_expect_eq(others, 31);
}

Test(rounds, followers_leave_without_the_leader) {
  begin(5);
  model.facts.leaderless = false;
  model.facts.primary = 2;
  play_text("follower:pause:most", ALL_FAULTS, 10);
  for (size_t i = 0; i < 10; i++)
    cr_expect(round_count(model.outs[i]) == 2 && !(model.outs[i] >> 2 & 1));
}

Test(rounds, a_round_without_writes_is_reported_with_its_time_and_followed_by_a_rest) {
  size_t timeouts = 0;
  begin(3);
  model.fixed_leader = 0;
  play_text("ahead:pause", ALL_FAULTS, 12);
  for (size_t i = 0; i + 1 < model.count; i++) {
    const bool has_timed_out = model.ended[i].round.of[ROUND_END] == NO_WORD;
    cr_expect_eq(has_timed_out, model.outs[i] == 1);
    cr_expect_eq(model.ended[i + 1].listed == 0, has_timed_out);
    timeouts += has_timed_out;
  }
  cr_expect_geq(timeouts, 2);
}

Test(rounds, a_snapshot_is_needed_after_two_compactions_at_each_present_node) {
  begin(3);
  play_text("ahead:partition,ahead:partition:snapshot", ALL_FAULTS, 1);
  while (model.player.changed_ns == 0) {
    model.now_ns += TICK_NS;
    step();
  }
  struct round_view view = {model.facts};
  struct played_round ended;
  for (uint32_t compactions = 1; compactions <= 2; compactions++)
    for (size_t node = 0; node < 3; node++) {
      if (model.player.out >> node & 1)
        continue;
      cr_assert_eq(model.player.current.snapshot_ns, 0);
      view.compactions[node] = compactions;
      round_player_turn(&model.player, &model.schedule, &view, model.now_ns, &ended);
    }
  cr_expect_gt(model.player.current.snapshot_ns, 0);
}

/* n1 led the recorded run throughout, but n2 leads now. */
Test(rounds, a_replay_follows_the_leader_and_keeps_the_name_of_an_absent_node) {
  static const char recorded[] =
      "{\"schedule\": 1, \"faults\": ["
      "{\"fault\": \"pause-one\", \"targets\": [\"n2\"], \"primary\": \"n1\", \"round\": 1, \"at_ms\": 0, \"for_ms\": 900},"
      "{\"fault\": \"kill-one\", \"targets\": [\"n1\"], \"primary\": \"n1\", \"round\": 2, \"at_ms\": 500, \"for_ms\": 900},"
      "{\"fault\": \"pause-one\", \"targets\": [\"n2\"], \"primary\": \"n1\", \"round\": 3, \"at_ms\": 2000}]}";
  static const int leaders[] = {1, 2, 2};
  static const unsigned expected[] = {1, 4, 1};
  size_t nodes = 3, which;
  begin(3);
  model.facts.leaderless = false;
  cr_assert_eq(script_read(recorded, strlen(recorded), "s", &nodes, &model.schedule.script, NULL), 0);
  cr_assert_eq(schedule_draw(&model.schedule, &(struct schedule_options){.list = "none"}, &model.facts, NULL),
               0);
  schedule_begin(&model.schedule, model.now_ns);
  for (size_t i = 0; i < 3; model.now_ns += TICK_NS) {
    const enum schedule_turn turn = schedule_turn(&model.schedule, model.now_ns, &which);
    if (turn == TURN_HEAL)
      schedule_healed(&model.schedule, which, model.now_ns);
    if (turn != TURN_INSTALL)
      continue;
    model.facts.primary = leaders[i];
    install(which);
    cr_expect_eq(aim_targets(&model.schedule.present[model.schedule.present_count - 1].aim), expected[i],
                 "%zu", i);
    i++;
  }
}

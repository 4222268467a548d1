/* Tests the choice of changes against a model of a cluster whose commands succeed, refuse, or fail with or
 * without an effect, while nodes go down. */
#include <criterion/criterion.h>

#include "nemesis/admin/standing.h"

#define SEEDS 2000
#define STEPS_MAX 100

struct model {
  struct roster roster;
  struct standings standings;
  struct roster_nodes nodes;
  bool is_member[CLUSTER_NODES_MAX]; /* The truth, which `standings` cannot see */
  struct random random;
  double failure_chance;      /* The chance that a command fails, and that a node is down */
  bool delays;                /* The effect of a failed command may come at any later time. */
  struct roster_step delayed; /* Its action is ROSTER_NONE if there is none. */
};

static struct model model_new(uint64_t seed) {
  const size_t initial = 3 + seed % 3;
  struct model model = {.roster = {.nodes = initial + 1, .initial_members = initial}, .failure_chance = 0.3};
  roster_reset(&model.roster);
  for (size_t i = 0; i < initial; i++)
    model.is_member[i] = true;
  model.standings.of[initial] = STANDING_GONE;
  model.nodes.off[initial] = true;
  random_seed(&model.random, seed);
  return model;
}

static bool has_quorum(const struct model *model) {
  size_t members = 0, running = 0;
  for (size_t i = 0; i < model->roster.nodes; i++) {
    members += model->is_member[i];
    running += model->is_member[i] && model->nodes.runs[i];
  }
  return running > members / 2;
}

static void apply(struct model *model, struct roster_step step) {
  if (step.action != ROSTER_NONE)
    model->is_member[step.node] = step.action == ROSTER_ADD;
}

static void run_command(struct model *model, struct roster_step step) {
  int status = 0;
  if (random_chance(&model->random, model->failure_chance))
    status = random_chance(&model->random, 0.5) ? ERR_UNAVAILABLE : ERR_TIMEOUT;
  model->nodes.runs[step.node] = false; /* It may exit at any moment. */
  cr_assert(model->delays || has_quorum(model));
  standings_begin(&model->standings, step);
  if (status == 0 || (status == ERR_TIMEOUT && random_chance(&model->random, 0.5)))
    apply(model, step);
  else if (status == ERR_TIMEOUT && model->delays && model->standings.of[step.node] != STANDING_OUT)
    model->delayed = step;
  standings_end(&model->standings, step, status);
  cr_assert(model->delays || has_quorum(model));
}

/* Does what member_commands.c does. Returns false in the desired state. */
static bool take_step(struct model *model) {
  size_t changing = 0;
  for (size_t i = 0; i < model->roster.nodes; i++) {
    const enum standing standing = model->standings.of[i];
    model->nodes.runs[i] = !model->nodes.off[i] && !random_chance(&model->random, model->failure_chance / 2);
    changing += standing == STANDING_LEAVING || standing == STANDING_JOINING || standing == STANDING_ARRIVING;
  }
  cr_assert_leq(changing, 1);
  const struct roster_step step =
      standings_next(&model->standings, &model->roster, &model->nodes, model->roster.initial_members);
  enum standing *standing = &model->standings.of[step.node];
  if (step.action == ROSTER_ADD || step.action == ROSTER_REMOVE) {
    run_command(model, step);
  } else if (step.action == ROSTER_WAIT && *standing == STANDING_ARRIVING && model->nodes.runs[step.node]) {
    *standing = STANDING_IN;
  } else if (step.action == ROSTER_STOP) {
    cr_assert(model->delays || !model->is_member[step.node], "a member was stopped");
    model->nodes.off[step.node] = true;
  } else if (step.action == ROSTER_START) {
    model->nodes.off[step.node] = false;
    if (*standing == STANDING_GONE) {
      cr_assert(model->delays || !model->is_member[step.node], "a member was emptied");
      model->roster.wiped[step.node] = false;
      *standing = STANDING_JOINING;
    }
  }
  return step.action != ROSTER_NONE;
}

static void settle(struct model *model) {
  for (int steps = 0; take_step(model); steps++)
    cr_assert_lt(steps, 100 * STEPS_MAX, "the desired state is not reached");
}

/* Injects a random fault, and heals it at a random moment. */
static void inject_and_heal(struct model *model) {
  const size_t spare = model->roster.initial_members, node = random_below(&model->random, spare);
  const uint64_t kind = random_below(&model->random, 4); /* add, replace, remove or wipe */
  if (kind <= 1)
    model->roster.wanted[spare] = MEMBER_ROLE_VOTER;
  if (kind == 1 || kind == 2)
    model->roster.wanted[node] = MEMBER_ROLE_NONE;
  model->roster.stops[node] = kind == 1;
  model->roster.wiped[node] = model->nodes.off[node] = kind == 3;
  for (uint64_t left = random_below(&model->random, 20); left > 0; left--)
    take_step(model);
  roster_reset(&model->roster);
  model->roster.wiped[node] = false;
  settle(model);
}

static void expect_initial_members(const struct model *model, uint64_t seed) {
  for (size_t i = 0; i < model->roster.nodes; i++) {
    cr_assert_eq(model->is_member[i], i < model->roster.initial_members, "seed %d, n%zu", (int)seed, i + 1);
    cr_assert_eq(model->nodes.off[i], !model->is_member[i], "seed %d, n%zu", (int)seed, i + 1);
  }
}

Test(standing, no_change_loses_the_quorum_or_the_data_of_a_member) {
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    struct model model = model_new(seed);
    for (int fault = 0; fault < 5; fault++) {
      inject_and_heal(&model);
      expect_initial_members(&model, seed);
    }
  }
}

Test(standing, the_end_repairs_what_a_delayed_command_did) {
  size_t repaired = 0;
  for (uint64_t seed = 0; seed < SEEDS; seed++) {
    struct model model = model_new(seed);
    model.delays = true;
    inject_and_heal(&model);
    repaired += model.delayed.action != ROSTER_NONE &&
                model.is_member[model.delayed.node] != (model.delayed.action == ROSTER_ADD);
    apply(&model, model.delayed);
    model.failure_chance = 0;
    while (standings_resolve_doubts(&model.standings))
      settle(&model);
    expect_initial_members(&model, seed);
  }
  cr_expect_gt(repaired, SEEDS / 100);
}

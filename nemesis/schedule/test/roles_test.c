/* Faults in a cluster with roles: three masters, three lock servers and one gateway. */
#include <criterion/criterion.h>
#include <string.h>

#include "nemesis/schedule/schedule.h"

#define NODES 7
#define SEEDS 50

static struct facts cluster(void) {
  struct facts facts = {.nodes = NODES,
                        .initial_members = NODES,
                        .primary = 1,
                        .old_primary = -1,
                        .roles = {3, {"master", "lock", "gateway"}, {true}, {0, 0, 0, 1, 1, 1, 2}}};
  memset(facts.free, true, NODES);
  return facts;
}

/* Returns the number of targets in each role as decimal digits: 210 is two masters and one lock server. */
static int hits(const struct aim *aim) {
  static const int weights[NODES] = {100, 100, 100, 10, 10, 10, 1};
  int sum = 0;
  for (size_t i = 0; i < NODES; i++)
    sum += aim->targets[i] ? weights[i] : 0;
  return sum;
}

static struct aim aim_entry(const char *text, uint64_t draw) {
  const struct facts facts = cluster();
  struct planned_fault entry;
  struct error error = {0};
  struct aim aim;
  json_t *object = json_loads(text, 0, NULL);
  cr_assert_eq(script_read_entry(object, NULL, 1, NODES, &entry, &error), 0, "%s: %s", text, error.message);
  json_decref(object);
  entry.draw = draw;
  cr_assert_eq(planned_fault_aim(&entry, &facts, &aim, &error), 0, "%s: %s", text, error.message);
  return aim;
}

Test(roles, with_shards_each_role_has_its_own_primary) {
  for (int turn = 0; turn < 4; turn++) {
    static const int leaders[] = {1, 5};
    struct facts facts = cluster();
    struct planned_fault entry = {.fault = catalogue_find("kill-primary")};
    struct aim aim;
    facts.has_shards = facts.roles.serves[1] = true;
    facts.node[1] = facts.node[5] = (struct node_facts){.known = true, .primary = true};
    facts.primary = leaders[turn / 2];
    snprintf(entry.role, sizeof entry.role, "%s", facts.roles.names[turn % 2]);
    cr_assert_eq(planned_fault_aim(&entry, &facts, &aim, NULL), 0);
    cr_expect(aim.targets[leaders[turn % 2]] && !aim.targets[leaders[1 - turn % 2]]);
  }
}

Test(roles, a_fault_aimed_at_a_role_hits_only_that_role) {
  const struct fault *faults[FAULTS_MAX];
  size_t count, aimed = 0;
  cr_assert_eq(
      catalogue_select("partition,link,pause,kill,lifecycle,disk,clock,resource", faults, &count, NULL), 0);
  for (size_t turn = 0; turn < count * 3 * SEEDS; turn++) {
    const struct fault *fault = faults[turn % count];
    const size_t role = turn / count % 3;
    struct facts facts = cluster();
    struct random random;
    struct error error = {0};
    struct aim aim;
    facts.role = facts.roles.names[role];
    random_seed(&random, turn);
    const int status = fault_aim(fault, &facts, &random, &aim, &error);
    if (status == ERR_UNSUPPORTED)
      continue;
    cr_assert_eq(status, 0, "%s@%s: %s", fault->description.name, facts.role, error.message);
    cr_assert_gt(hits(&aim), 0, "%s@%s", fault->description.name, facts.role);
    aimed++;
    for (size_t a = 0; a < NODES; a++)
      for (size_t b = 0; b < NODES && facts.roles.of[a] != role; b++) {
        const bool affected = (aim.cuts && !aim.hears[a * NODES + b]) || aim.shaped[a * NODES + b];
        cr_assert(!aim.targets[a] && (!affected || facts.roles.of[b] == role), "%s@%s hits n%zu",
                  fault->description.name, facts.role, a + 1);
      }
  }
  cr_assert_gt(aimed, count * SEEDS);
}

Test(roles, majorities_are_counted_in_each_role) {
  static const struct {
    const char *entry;
    int hits;
  } cases[] = {{"{\"fault\": \"kill-minority\"}", 110},
               {"{\"fault\": \"kill-majority\"}", 221},
               {"{\"fault\": \"kill-all\"}", 331},
               {"{\"fault\": \"partition-halves\"}", 110},
               {"{\"fault\": \"kill-majority\", \"role\": \"lock\"}", 20},
               {"{\"fault\": \"kill\", \"targets\": \"minority\"}", 110},
               {"{\"fault\": \"kill\", \"targets\": \"all\", \"role\": \"lock\"}", 30},
               {"{\"fault\": \"kill\", \"targets\": \"any-follower\"}", 100},
               {"{\"fault\": \"partition-one\", \"role\": \"gateway\"}", 1}};
  for (size_t i = 0; i < ARRAY_SIZE(cases) * SEEDS; i++) {
    const struct aim aim = aim_entry(cases[i / SEEDS].entry, i);
    cr_assert_eq(hits(&aim), cases[i / SEEDS].hits, "%s: %d", cases[i / SEEDS].entry, hits(&aim));
  }
}

Test(roles, a_replay_renames_only_the_nodes_of_the_primarys_role) {
  const struct aim aim =
      aim_entry("{\"fault\": \"kill-one\", \"primary\": \"n1\", \"targets\": [\"n3\", \"n4\", \"n7\"]}", 1);
  const bool expected[CLUSTER_NODES_MAX] = {[0] = true, [3] = true, [6] = true};
  cr_assert_arr_eq(aim.targets, expected, sizeof expected);
}

Test(roles, a_list_aims_each_word_at_its_role) {
  const struct facts facts = cluster();
  const struct schedule_options options = {.list = "kill@lock,pause-one@gateway", .seed = 1};
  static struct schedule schedule;
  struct error error = {0};
  cr_assert_eq(schedule_draw(&schedule, &options, &facts, &error), 0, "%s", error.message);
  schedule_begin(&schedule, 0);
  for (int i = 0; i < SEEDS; i++) {
    struct aim aim;
    cr_assert_eq(schedule_aim(&schedule, WHICH_DRAWN, &facts, &aim, &error), 0, "%s", error.message);
    const int hit = hits(&aim);
    cr_assert(aim.fault->kind == FAULT_PAUSE ? hit == 1 : hit % 10 == 0 && hit <= 30, "%d", hit);
    schedule_installed(&schedule, WHICH_DRAWN, &aim, 0);
    schedule_healed(&schedule, 0, 0);
  }
}

Test(roles, a_role_that_does_not_suit_is_refused) {
  static const char *const cases[][2] = {{"pause,kill@worker", "its roles are master, lock, gateway"},
                                         {"kill-primary@lock", "has no primary"},
                                         {"kill-minority@gateway", "needs 3 nodes"}};
  const struct facts facts = cluster();
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct error error = {0};
    cr_assert_eq(catalogue_check_roles(cases[i][0], &facts, &error), ERR_BAD_INPUT, "%s", cases[i][0]);
    cr_assert(strstr(error.message, cases[i][1]), "%s", error.message);
  }
  cr_assert_eq(catalogue_check_roles("kill@gateway,standard@lock", &facts, NULL), 0);
}

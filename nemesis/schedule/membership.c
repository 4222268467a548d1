/* membership.c: membership faults. Nodes are added, removed, demoted or promoted while the cluster serves
 * requests, leadership is transferred, or a node loses all its data and rejoins. */
#include "nemesis/schedule/fault.h"

/* Long enough for the other nodes to elect a leader and make a membership change of their own. */
#define CUT_NS (3 * NS_PER_S)

/* Returns a copy of the facts in which `free` is true only for running voters. */
static struct facts voters_of(const struct facts *facts) {
  struct facts voters = *facts;
  for (size_t i = 0; i < facts->nodes; i++)
    voters.free[i] = facts->free[i] && !facts->outside[i] && !facts->standby[i];
  return voters;
}

static size_t first_spare(const struct facts *facts) {
  return facts->initial_members ? facts->initial_members : facts->nodes;
}

/* Checks that `node` can be taken out of the voters. A primary must be known if the system has one, because
 * it receives the request, and a majority of the remaining voters must be running. */
static int check_voter(const struct aiming *aiming, size_t node) {
  const struct facts *facts = aiming->facts, voters = voters_of(facts);
  size_t others = 0, running = 0;
  for (size_t i = 0; i < facts->nodes; i++)
    if (i != node && !facts->outside[i] && !facts->standby[i] &&
        facts->roles.of[i] == facts->roles.of[node]) {
      others++;
      running += voters.free[i];
    }
  if (facts->primary < 0 && !facts->leaderless)
    return error_set(aiming->error, ERR_UNAVAILABLE, "no primary is known");
  return running >= others / 2 + 1
             ? 0
             : error_set(aiming->error, ERR_UNAVAILABLE, "too few of the other voters are running");
}

static int aim_voter(const struct aiming *aiming, bool at_primary, bool at_followers) {
  const struct facts *facts = aiming->facts;
  struct facts voters = voters_of(facts);
  size_t node = 0;
  for (size_t i = first_spare(facts); i < facts->nodes; i++)
    voters.free[i] = false;
  if (at_followers && facts->primary >= 0)
    voters.free[facts->primary] = false;
  if (!facts_pick(&voters, aiming->random, 1, &node))
    return error_set(aiming->error, ERR_UNAVAILABLE, "no running voter can be targeted");
  if (at_primary && facts_primary(&voters) >= 0)
    node = (size_t)facts_primary(&voters);
  aiming->aim->targets[node] = true;
  return check_voter(aiming, node);
}

static int aim_follower(const struct aiming *aiming) {
  return aim_voter(aiming, false, true);
}

static int aim_primary(const struct aiming *aiming) {
  return aim_voter(aiming, true, false);
}

/* Targets the primary half of the time, otherwise a random voter. */
static int aim_any(const struct aiming *aiming) {
  return aim_voter(aiming, random_chance(aiming->random, 0.5), false);
}

/* Targets the primary, and stores the node number of another voter in the parameter `name`. */
static int aim_pair(const struct aiming *aiming, const char *name) {
  struct facts others = voters_of(aiming->facts);
  const int primary = facts_primary(aiming->facts);
  size_t other = 0;
  others.free[primary] = false;
  if (!facts_pick(&others, aiming->random, 1, &other))
    return error_set(aiming->error, ERR_UNAVAILABLE, "no other voter is running");
  aiming->aim->targets[primary] = true;
  aim_set(aiming->aim, name, (double)(other + 1));
  return 0;
}

/* Chooses the node that receives leadership. A random fault prefers a target of the previous fault, so that
 * the new leader is already degraded. */
static int aim_transfer(const struct aiming *aiming) {
  struct facts facts = *aiming->facts;
  struct aiming restricted = *aiming;
  bool any = false;
  restricted.facts = &facts;
  for (size_t i = 0; facts.drawn && i < facts.nodes; i++) {
    facts.free[i] = facts.free[i] && ((int)i == facts.primary || facts.last[i]);
    any = any || (facts.free[i] && (int)i != facts.primary && !facts.outside[i] && !facts.standby[i]);
  }
  return aim_pair(any ? &restricted : aiming, "to_node");
}

/* Isolates the primary from all other nodes. It will then be asked to demote `demoted_node`. */
static int aim_cut(const struct aiming *aiming) {
  const int status = aim_pair(aiming, "demoted_node");
  if (status != 0)
    return status;
  aim_set(aiming->aim, "again", random_chance(aiming->random, 0.5));
  aiming->aim->cuts = true;
  aim_surround(aiming->aim, aiming->facts->nodes);
  return check_voter(aiming, (size_t)facts_primary(aiming->facts));
}

static int aim_spare(const struct aiming *aiming) {
  const size_t spare = first_spare(aiming->facts);
  aim_set(aiming->aim, "keeps_data", random_chance(aiming->random, 0.5));
  if (aiming->facts->primary < 0 && !aiming->facts->leaderless)
    return error_set(aiming->error, ERR_UNAVAILABLE, "no primary is known");
  if (spare >= aiming->facts->nodes || !aiming->facts->outside[spare])
    return error_set(aiming->error, ERR_UNAVAILABLE, "there is no spare node to add");
  return 0;
}

static int aim_add(const struct aiming *aiming) {
  const int status = aim_spare(aiming);
  if (status == 0)
    aiming->aim->targets[first_spare(aiming->facts)] = true;
  return status;
}

static int aim_replace(const struct aiming *aiming) {
  const int status = aim_any(aiming);
  return status != 0 ? status : aim_spare(aiming);
}

#define MEMBERSHIP(name, summary) .description = {"membership-" name, "membership", summary}
#define WITH_MEMBERS .needs = CAPABILITY_BIT(CAN_MEMBERS), .touches = TOUCHES_MEMBERS
#define WITH_DEMOTION (CAPABILITY_BIT(CAN_MEMBERS) | CAPABILITY_BIT(CAN_DEMOTE))
#define WITH_SPARE(more)                                                                                     \
  .needs = CAPABILITY_BIT(CAN_MEMBERS) | CAPABILITY_BIT(CAN_SPARE), .touches = TOUCHES_MEMBERS | (more)

static const struct fault faults[] = {
    {MEMBERSHIP("transfer", "transfer leadership from the primary to another voter"),
     .needs = CAPABILITY_BIT(CAN_TRANSFER), .touches = TOUCHES_MEMBERS, .prefers_overlap = true,
     .kind = FAULT_MEMBERSHIP_TRANSFER, .at_primary = true, .nodes_min = 2, .aim = aim_transfer},
    {MEMBERSHIP("add", "start a new node and add it; later remove and stop it"), WITH_SPARE(0),
     .kind = FAULT_MEMBERSHIP_ADD, .nodes_min = 1, .numbers = {{"votes", DRAW_EITHER, 0, 1, 0.8}},
     .aim = aim_add},
    {MEMBERSHIP("remove-one", "remove a voter other than the primary, then add it again"), WITH_MEMBERS,
     .kind = FAULT_MEMBERSHIP_REMOVE, .nodes_min = 3, .aim = aim_follower},
    {MEMBERSHIP("remove-primary", "transfer leadership and remove the old primary, then add it again"),
     WITH_MEMBERS, .kind = FAULT_MEMBERSHIP_REMOVE, .at_primary = true, .nodes_min = 3, .aim = aim_primary},
    {MEMBERSHIP("replace", "replace a voter with a new node, then undo the replacement"),
     WITH_SPARE(TOUCHES_PROCESSES), .kind = FAULT_MEMBERSHIP_REPLACE, .nodes_min = 3, .aim = aim_replace},
    {MEMBERSHIP("demote", "demote a voter to standby, then promote it again"), .needs = WITH_DEMOTION,
     .touches = TOUCHES_MEMBERS, .kind = FAULT_MEMBERSHIP_DEMOTE, .nodes_min = 3, .aim = aim_any},
    {MEMBERSHIP("wipe", "kill a node, delete its data, remove it and add it again"), .kind = FAULT_WIPE,
     .needs = CAPABILITY_BIT(CAN_MEMBERS),
     .touches = TOUCHES_MEMBERS | TOUCHES_PROCESSES | TOUCHES_DISKS | TOUCHES_STORED, .nodes_min = 3,
     .aim = aim_any},
    {MEMBERSHIP("cut", "isolate the primary and ask it to demote a voter; the change is lost on rejoin"),
     .kind = FAULT_MEMBERSHIP_CUT, .needs = WITH_DEMOTION | CAPABILITY_BIT(CAN_FILTER),
     .touches = TOUCHES_MEMBERS | TOUCHES_LINKS, .at_primary = true, .alone = true, .nodes_min = 3,
     .duration_min_ns = CUT_NS, .aim = aim_cut, .act_after_ns = CUT_NS / 2},
};
const struct fault_table membership_faults = {faults, ARRAY_SIZE(faults)};

/* aim.c: target selection and parameter generation shared by all fault families. */
#include <assert.h>
#include <errno.h>
#include <math.h>
#include <string.h>

#include "nemesis/schedule/fault.h"

static size_t number_at(const struct aim *aim, const char *name) {
  size_t at = 0;
  while (at < aim->number_count && strcmp(aim->numbers[at].name, name) != 0)
    at++;
  return at;
}

unsigned aim_targets(const struct aim *aim) {
  unsigned nodes = 0;
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
    nodes |= (unsigned)aim->targets[i] << i;
  return nodes;
}

void aim_set(struct aim *aim, const char *name, double value) {
  const size_t at = number_at(aim, name);
  assert(at < AIM_NUMBERS_MAX);
  aim->numbers[at] = (struct aim_number){name, value};
  if (at == aim->number_count)
    aim->number_count++;
}

bool aim_has(const struct aim *aim, const char *name) {
  return number_at(aim, name) < aim->number_count;
}

double aim_get(const struct aim *aim, const char *name) {
  const size_t at = number_at(aim, name);
  return at < aim->number_count ? aim->numbers[at].value : 0;
}

/* Returns why the cluster cannot run the fault. The descriptor and memory faults need CAN_SNAPSHOT, but the
 * usual reason, which is about snapshots, would be confusing for them. */
static const char *lack_reason(const struct fault *fault, const struct facts *facts,
                               enum capability lacking) {
  if (lacking == CAN_SNAPSHOT && (fault->needs & CAPABILITY_BIT(CAN_LIMIT)))
    return "only the reference master supports this limit, in a cluster that was started with the fault selected";
  return facts->lacks[lacking];
}

bool fault_unsuitable(const struct fault *fault, const struct facts *facts, struct error *error) {
  if (fault->kind == FAULT_COMMAND && fault->action == 0 && !facts->has_commands) {
    error_set(error, ERR_UNSUPPORTED, "the fault needs assay run with --inject and --heal");
    return true;
  }
  if (facts->external && fault->kind != FAULT_COMMAND) {
    error_set(
        error, ERR_UNSUPPORTED,
        "the system is external: Assay injects its own faults only into nodes that it starts (use --inject and --heal, or --nemesis none)");
    return true;
  }
  if (facts->role && role_unsuitable(fault, facts, error))
    return true;
  for (int i = 0; i < CAPABILITIES; i++)
    if ((fault->needs & CAPABILITY_BIT(i)) && facts->lacks[i]) {
      error_set(error, ERR_UNSUPPORTED, "%s", lack_reason(fault, facts, (enum capability)i));
      return true;
    }
  if (fault->simulated && !facts->simulated) {
    error_set(error, ERR_UNSUPPORTED, "only the simulator supports this fault");
    return true;
  }
  const size_t nodes = facts->initial_members ? facts->initial_members : facts->nodes;
  if (nodes < fault->nodes_min) {
    error_set(error, ERR_UNSUPPORTED, "the fault needs %zu nodes but the cluster has %zu (raise --nodes)",
              fault->nodes_min, nodes);
    return true;
  }
  if (fault->aim == aim_at_minority && facts->roles.count > 0 && !facts_have_minority(facts)) {
    error_set(error, ERR_UNSUPPORTED, "the fault needs a role with at least 3 nodes");
    return true;
  }
  if (fault->at_primary && facts->leaderless) {
    error_set(
        error, ERR_UNSUPPORTED,
        "the system's client does not report the primary: add primary to 'questions' in its description");
    return true;
  }
  return false;
}

/* -- Fault parameters ------------------------------------------------------------------------------------ */

static double random_log_uniform(struct random *random, double low, double high) {
  return exp(log(low) + random_unit(random) * (log(high) - log(low)));
}

static double generate_number(const struct drawn_number *number, struct random *random, double before) {
  static const int errors[] = {EIO, EIO, ENOSPC, EDQUOT}, keeps[] = {0, 1, 3};
  double value = 0, unit;
  switch (number->draw) {
  case DRAW_LOG:
    value = random_log_uniform(random, number->low, number->high);
    unit = pow(10, floor(log10(value)) - 2);
    return round(value / unit) * unit;
  case DRAW_LOG_WHOLE:
    return round(random_log_uniform(random, number->low, number->high));
  case DRAW_WHOLE:
    return number->by * (double)random_between(random, (int64_t)number->low, (int64_t)number->high);
  case DRAW_EITHER:
    return random_chance(random, number->by) ? number->high : number->low;
  case DRAW_SHARE:
    return round(before * random_unit(random));
  case DRAW_FASTER:
    return 1 + random_log_uniform(random, number->low, number->high);
  case DRAW_SLOWER:
    return 1 / (1 + random_log_uniform(random, number->low, number->high));
  case DRAW_ERRNO:
    return errors[random_below(random, ARRAY_SIZE(errors))];
  case DRAW_KEEPS:
    return keeps[random_between(random, 0, ARRAY_SIZE(keeps) - 1)];
  case DRAW_SEED:
    return (double)random_below(random, UINT64_C(1) << 32);
  }
  return value;
}

static int generate_aim(const struct aiming *aiming) {
  const struct drawn_number *numbers = aiming->fault->numbers;
  double value = 0;
  for (size_t i = 0; i < ARRAY_SIZE(aiming->fault->numbers) && numbers[i].name; i++)
    aim_set(aiming->aim, numbers[i].name, value = generate_number(&numbers[i], aiming->random, value));
  return aiming->fault->aim(aiming);
}

/* ---- Targeting members only ----
 *
 * Targets are chosen in a view of the cluster that contains only the members of the journal, so that halves
 * and majorities refer to the members. The result is then mapped back to the node numbers of the full
 * cluster. */

/* Returns the facts of a cluster that consists only of the members. Stores each member's original node index
 * in `numbers`. */
static struct facts members_of(const struct facts *facts, size_t *numbers) {
  struct facts members = *facts;
  members.nodes = members.initial_members = 0;
  members.primary = members.old_primary = -1;
  for (size_t i = 0; i < facts->nodes; i++) {
    if (facts->outside[i])
      continue;
    const size_t at = members.nodes++;
    numbers[at] = i;
    members.free[at] = facts->free[i];
    members.standby[at] = facts->standby[i];
    members.outside[at] = false;
    members.node[at] = facts->node[i];
    members.upgrade[at] = facts->upgrade[i];
    members.roles.of[at] = facts->roles.of[i];
    if (facts->primary == (int)i)
      members.primary = (int)at;
    if (facts->old_primary == (int)i)
      members.old_primary = (int)at;
  }
  return members;
}

bool aim_names_node(const char *name) {
  const size_t length = strlen(name);
  return length > 5 && strcmp(name + length - 5, "_node") == 0;
}

/* Maps an aim from member indexes back to node indexes. The links of non-members are left intact. */
static void map_to_all_nodes(struct aim *aim, const size_t *numbers, size_t members, size_t nodes) {
  const struct aim drawn = *aim;
  memset(aim->targets, 0, sizeof aim->targets);
  memset(aim->hears, aim->cuts, sizeof aim->hears);
  memset(aim->shaped, 0, sizeof aim->shaped);
  for (size_t a = 0; a < members; a++) {
    aim->targets[numbers[a]] = drawn.targets[a];
    for (size_t b = 0; b < members; b++) {
      aim->hears[numbers[a] * nodes + numbers[b]] = drawn.hears[a * members + b];
      aim->shaped[numbers[a] * nodes + numbers[b]] = drawn.shaped[a * members + b];
    }
  }
  for (size_t i = 0; i < aim->number_count; i++)
    if (aim_names_node(aim->numbers[i].name)) {
      const size_t at = (size_t)aim->numbers[i].value - 1;
      assert(at < members);
      aim->numbers[i].value = (double)(numbers[at] + 1);
    }
}

static int aim_at_members(const struct aiming *aiming) {
  const struct fault *fault = aiming->fault;
  const size_t nodes = aiming->facts->nodes;
  size_t numbers[CLUSTER_NODES_MAX] = {0};
  const struct facts members = members_of(aiming->facts, numbers);
  if (members.nodes < fault->nodes_min)
    return error_set(aiming->error, ERR_UNAVAILABLE, "the fault needs %zu members but there are only %zu",
                     fault->nodes_min, members.nodes);
  if (fault->at_primary && facts_primary(&members) < 0)
    return error_set(aiming->error, ERR_UNAVAILABLE, "no primary is known");
  struct aiming among = *aiming;
  among.facts = &members;
  const int status = generate_aim(&among);
  if (status == 0 && members.nodes < nodes)
    map_to_all_nodes(aiming->aim, numbers, members.nodes, nodes);
  return status;
}

/* Picks targets only from the given role; all their links are affected. A ring or bridge partition covers
 * only the nodes of the role. */
static int aim_at_role(const struct aiming *aiming, size_t role) {
  const struct fault *fault = aiming->fault;
  struct facts within = facts_within_role(aiming->facts, role);
  struct aiming restricted = *aiming;
  struct aim *aim = aiming->aim;
  const size_t nodes = within.nodes, *of = within.roles.of;
  restricted.facts = &within;
  for (size_t i = 0; i < nodes && fault->touches == TOUCHES_LINKS && fault->nodes_min > 2; i++)
    within.outside[i] = within.outside[i] || of[i] != role;
  const int status = aim_at_members(&restricted);
  if (status != 0 || !aim->shapes)
    return status;
  /* A link fault may pick links anywhere in the cluster. Keep only those that involve the role. */
  bool any = false;
  for (size_t a = 0; a < nodes; a++) {
    aim->targets[a] = aim->targets[a] && of[a] == role;
    any = any || aim->targets[a];
    for (size_t b = 0; b < nodes; b++)
      aim->shaped[a * nodes + b] = aim->shaped[a * nodes + b] && (of[a] == role || of[b] == role);
  }
  if (any)
    return 0;
  const int picked = aim_at_one(&restricted);
  aim_surround(aim, nodes);
  return picked;
}

int fault_aim(const struct fault *fault, const struct facts *facts, struct random *random, struct aim *aim,
              struct error *error) {
  struct aiming aiming = {fault, facts, random, aim, error};
  *aim = (struct aim){.fault = fault};
  if (fault_unsuitable(fault, facts, error))
    return ERR_UNSUPPORTED;
  if (!(fault->touches & TOUCHES_MEMBERS))
    return facts->role ? aim_at_role(&aiming, (size_t)facts_find_role(facts, facts->role))
                       : aim_at_members(&aiming);
  if (fault->at_primary && facts_primary(facts) < 0)
    return error_set(error, ERR_UNAVAILABLE, "no primary is known");
  /* Leadership moves only within a role. */
  const struct facts within =
      facts_within_role(facts, facts->primary >= 0 ? facts->roles.of[facts->primary] : 0);
  aiming.facts = &within;
  return generate_aim(&aiming);
}

int facts_primary(const struct facts *facts) {
  assert(facts->primary < (int)facts->nodes);
  return facts->primary >= 0 && facts->free[facts->primary] ? facts->primary : -1;
}

bool facts_pick(const struct facts *facts, struct random *random, size_t count, size_t *nodes) {
  size_t candidates[CLUSTER_NODES_MAX], candidate_count = 0;
  for (size_t i = 0; i < facts->nodes; i++)
    if (facts->free[i])
      candidates[candidate_count++] = i;
  /* Use a separate stream, so that `random` advances by the same amount however many nodes are free. */
  struct random stream = random_split(random);
  if (candidate_count < count)
    return false;
  random_shuffle(&stream, candidates, candidate_count, sizeof *candidates);
  memcpy(nodes, candidates, count * sizeof *candidates);
  return true;
}

bool fault_conflicts(const struct fault *fault, const struct aim *aim, const struct fault *other,
                     const struct aim *other_aim) {
  const unsigned both = fault->touches & other->touches;
  if (fault->kind == FAULT_COMMAND && other->kind == FAULT_COMMAND)
    return fault == other || fault->alone || other->alone;
  if (both & (TOUCHES_LINKS | TOUCHES_SHAPES | TOUCHES_MEMBERS | TOUCHES_PLACES))
    return true;
  for (size_t i = 0; both != 0 && i < CLUSTER_NODES_MAX; i++)
    if (aim->targets[i] && other_aim->targets[i])
      return true;
  return false;
}

/* -- Target selection shared by several families --------------------------------------------------------- */

static int aim_at(const struct aiming *aiming, const struct facts *facts, size_t count) {
  size_t nodes[CLUSTER_NODES_MAX];
  if (!facts_pick(facts, aiming->random, count, nodes))
    return error_set(aiming->error, ERR_UNAVAILABLE, "fewer than %zu nodes are running", count);
  for (size_t i = 0; i < count; i++)
    aiming->aim->targets[nodes[i]] = true;
  return 0;
}

int aim_at_one(const struct aiming *aiming) {
  return aim_at(aiming, aiming->facts, 1);
}

/* Counts the voters of each role separately, because each role has a quorum of its own. */
static int aim_at_voters(const struct aiming *aiming, bool majority) {
  const struct facts *facts = aiming->facts;
  size_t most = 0;
  for (size_t role = 0; role == 0 || role < facts->roles.count; role++) {
    if (!facts_allow_role(facts, role))
      continue;
    struct facts voters = facts_within_role(facts, role);
    size_t count = 0;
    for (size_t i = 0; i < voters.nodes; i++) {
      count += !voters.standby[i] && voters.roles.of[i] == role;
      voters.free[i] = voters.free[i] && !voters.standby[i];
    }
    most = count > most ? count : most;
    if (!majority && count < 3)
      continue;
    const int status = aim_at(aiming, &voters, majority ? count / 2 + 1 : (count - 1) / 2);
    if (status != 0)
      return status;
  }
  if (!majority && most < 3)
    return error_set(aiming->error, ERR_UNAVAILABLE, "%zu voters are too few to form a minority", most);
  return 0;
}

int aim_at_minority(const struct aiming *aiming) {
  return aim_at_voters(aiming, false);
}

int aim_at_majority(const struct aiming *aiming) {
  return aim_at_voters(aiming, true);
}

int aim_at_all(const struct aiming *aiming) {
  const struct facts *facts = aiming->facts;
  return aim_at(aiming, facts,
                facts->role ? facts_role_size(facts, (size_t)facts_find_role(facts, facts->role))
                            : facts->nodes);
}

int aim_at_primary(const struct aiming *aiming) {
  assert(aiming->fault->at_primary); /* fault_aim() has then checked that a primary is known. */
  aiming->aim->targets[facts_primary(aiming->facts)] = true;
  return 0;
}

int aim_at_primary_or_one(const struct aiming *aiming) {
  const int primary = facts_primary(aiming->facts);
  if (primary < 0 || random_chance(aiming->random, 0.5))
    return aim_at_one(aiming);
  aiming->aim->targets[primary] = true;
  return 0;
}

int aim_at_follower(const struct aiming *aiming) {
  struct facts followers = *aiming->facts;
  if (followers.primary >= 0)
    followers.free[followers.primary] = false;
  return aim_at(aiming, &followers, 1);
}

void aim_surround(struct aim *aim, size_t nodes) {
  for (size_t a = 0; a < nodes; a++)
    for (size_t b = 0; b < nodes; b++) {
      if (aim->cuts)
        aim->hears[a * nodes + b] = aim->targets[a] == aim->targets[b];
      if (aim->shapes)
        aim->shaped[a * nodes + b] = a != b && (aim->targets[a] || aim->targets[b]);
    }
}

/* aim.c: resolves the targets and parameters of a scripted fault. See script.h. */
#include <math.h>
#include <string.h>

#include "nemesis/schedule/script.h"

/* -- Targets --------------------------------------------------------------------------------------------- */

/* Maps a node of the recorded run to the corresponding node of this run. Nodes that join later keep their
 * numbers. */
static size_t relabel(const struct planned_fault *entry, const struct facts *facts, size_t node) {
  const size_t initial_members = facts->initial_members ? facts->initial_members : facts->nodes;
  if (entry->round != 0)
    return facts->renamed ? facts->renamed[node] : node;
  if (entry->primary < 0 || facts->primary < 0 || (size_t)entry->primary >= initial_members ||
      (size_t)facts->primary >= initial_members || node >= initial_members)
    return node;
  /* Only the nodes of the primary's role are interchangeable. They have consecutive numbers. */
  const size_t *of = facts->roles.of, role = of[node];
  if (of[entry->primary] != role || of[facts->primary] != role)
    return node;
  size_t first = 0, count = 0;
  for (size_t i = 0; i < initial_members; i++) {
    first += of[i] < role;
    count += of[i] == role;
  }
  assert(count > 0);
  return first + (node - first + count + (size_t)facts->primary - (size_t)entry->primary) % count;
}

static int find_listed(const struct planned_fault *entry, const struct facts *facts, bool *targets,
                       struct error *error) {
  for (size_t i = 0; i < CLUSTER_NODES_MAX; i++) {
    if (entry->targets[i] && i >= facts->nodes)
      return error_set(error, ERR_UNAVAILABLE, "there is no node n%zu", i + 1);
    if (entry->targets[i])
      targets[relabel(entry, facts, i)] = true;
  }
  return 0;
}

/* Returns the role in which words such as "follower" are resolved. */
static size_t leading_role(const struct facts *facts) {
  if (facts->role)
    return (size_t)facts_find_role(facts, facts->role);
  return facts->primary >= 0 ? facts->roles.of[facts->primary] : 0;
}

/* Returns a running member that is not the primary, or -1. Picks the first such node if `first` is set,
 * otherwise a random one. With `votes`, considers only voters other than the old primary. */
static int find_follower(const struct facts *facts, struct random *random, bool first, bool votes) {
  int node = -1;
  uint64_t seen = 0;
  for (size_t i = 0; i < facts->nodes; i++)
    if (facts->free[i] && !facts->outside[i] && (int)i != facts->primary &&
        facts->roles.of[i] == leading_role(facts) &&
        !(votes && (facts->standby[i] || (int)i == facts->old_primary)) &&
        (first ? node < 0 : random_below(random, ++seen) == 0))
      node = (int)i;
  return node;
}

static void find_many(const struct facts *facts, struct random *random, enum whom whom, size_t role,
                      bool *targets) {
  size_t order[CLUSTER_NODES_MAX], members = 0,
                                   count = facts->initial_members ? facts->initial_members : facts->nodes;
  if (facts->roles.count > 0)
    count = facts_role_size(facts, role);
  if (whom != WHOM_ALL)
    count = whom == WHOM_MAJORITY ? count / 2 + 1 : (count - 1) / 2;
  for (size_t i = 0; i < facts->nodes; i++)
    if (!facts->outside[i] && facts->roles.of[i] == role)
      order[members++] = i;
  random_shuffle(random, order, members, sizeof *order);
  for (size_t i = 0; i < count && i < members; i++)
    targets[order[i]] = true;
}

/* Adds voters to the targets until, with the primary, they are half of all voters (rounded down). With
 * `less`, stays strictly below half. */
static void fill_half(const struct facts *facts, struct random *random, bool less, bool *targets) {
  size_t others[CLUSTER_NODES_MAX], count = 0, voters = 0;
  for (size_t i = 0; i < facts->nodes; i++) {
    const bool votes = !facts->outside[i] && !facts->standby[i] && facts->roles.of[i] == leading_role(facts);
    voters += votes;
    if (votes && (int)i != facts->primary && (int)i != facts->old_primary)
      others[count++] = i;
  }
  random_shuffle(random, others, count, sizeof *others);
  for (size_t i = 0; i < count && i + 1 < (voters - less) / 2; i++)
    targets[others[i]] = true;
}

static void fill_primary_side(const struct facts *facts, struct random *random, bool *targets) {
  fill_half(facts, random, true, targets);
  for (size_t i = 0; i < facts->nodes; i++)
    targets[i] |= facts->standby[i];
}

/* Returns the kind of node that a selector needs, for error messages. */
static const char *required_node(enum whom whom) {
  if (whom == WHOM_PRIMARY || whom == WHOM_HALF || whom == WHOM_PRIMARY_SIDE)
    return "primary";
  return whom == WHOM_OLD_PRIMARY ? "old-primary" : "follower";
}

int planned_fault_find(const struct planned_fault *entry, const struct facts *facts, struct random *random,
                       bool *targets, struct error *error) {
  int node = -1;
  switch (entry->whom) {
  case WHOM_LISTED:
    return find_listed(entry, facts, targets, error);
  case WHOM_MINORITY:
  case WHOM_MAJORITY:
  case WHOM_ALL:
    for (size_t role = 0; role == 0 || role < facts->roles.count; role++)
      if (facts_allow_role(facts, role))
        find_many(facts, random, entry->whom, role, targets);
    return 0;
  case WHOM_LAST:
    memcpy(targets, facts->last, sizeof facts->last);
    return memchr(targets, true, sizeof facts->last)
               ? 0
               : error_set(error, ERR_UNAVAILABLE, "there is no previous fault");
  case WHOM_PRIMARY:
    node = facts->primary;
    break;
  case WHOM_OLD_PRIMARY:
    node = facts->old_primary;
    break;
  case WHOM_HALF:
    node = facts->primary;
    if (node >= 0)
      fill_half(facts, random, false, targets);
    break;
  case WHOM_PRIMARY_SIDE:
    node = facts->primary;
    if (node >= 0)
      fill_primary_side(facts, random, targets);
    break;
  default:
    if (entry->whom == WHOM_STEPPER && memchr(facts->stepper, true, sizeof facts->stepper)) {
      memcpy(targets, facts->stepper, sizeof facts->stepper);
      return 0;
    }
    node = find_follower(facts, random, entry->whom == WHOM_FIRST_FOLLOWER, entry->whom == WHOM_VOTER);
    if (node < 0 && entry->whom == WHOM_VOTER)
      node = find_follower(facts, random, false, false);
  }
  if (node < 0)
    return error_set(error, ERR_UNAVAILABLE, "no %s is known", required_node(entry->whom));
  targets[node] = true;
  return 0;
}

/* -- Severity -------------------------------------------------------------------------------------------- */

/* Converts between a strength and a parameter: number = plus + times * strength. A disk's strength is a
 * slowdown factor, relative to 0.2 ms for a healthy disk. */
static const struct {
  enum fault_kind kind;
  const char *number;
  double times, plus;
} strengths[] = {
    {FAULT_LINK_MESS, "loss_percent", 100, 0}, {FAULT_LINK_MESS, "duplicate_percent", 100, 0},
    {FAULT_DISK_SLOW, "delay_ms", 0.2, 0},     {FAULT_CLOCK_JUMP, "offset_ms", 1000, 0},
    {FAULT_CLOCK_DRIFT, "rate", 1, 1},         {FAULT_STORE_SLOW, "delay_ms", 1000, 0},
    {FAULT_STORE_ERROR, "chance", 1, 0},       {FAULT_STORE_LATE, "late_ms", 1000, 0},
};

/* A jump back has a negative strength, but a positive `offset_ms`. */
static double strength_sign(const struct fault *fault) {
  return fault->kind == FAULT_CLOCK_JUMP && fault->backwards ? -1 : 1;
}

bool strength_sets(enum fault_kind kind, const char *number) {
  for (size_t i = 0; i < ARRAY_SIZE(strengths); i++)
    if (strengths[i].kind == kind && (!number || strcmp(strengths[i].number, number) == 0))
      return true;
  return false;
}

double aim_strength(const struct aim *aim) {
  for (size_t i = 0; i < ARRAY_SIZE(strengths); i++)
    if (strengths[i].kind == aim->fault->kind)
      return strength_sign(aim->fault) * (aim_get(aim, strengths[i].number) - strengths[i].plus) /
             strengths[i].times;
  return 0;
}

/* Returns the value that the entry gives a parameter, or NULL. */
static const double *given_number(const struct planned_fault *entry, const char *name) {
  for (size_t i = 0; i < entry->number_count; i++)
    if (strcmp(entry->number_names[i], name) == 0)
      return &entry->numbers[i];
  return NULL;
}

double planned_fault_direction(const struct planned_fault *entry) {
  const double *offset_ms = given_number(entry, "offset_ms"), *rate = given_number(entry, "rate");
  if (offset_ms)
    return *offset_ms;
  return rate ? *rate - 1 : entry->strength;
}

/* Converts a given parameter to the form that is injected and recorded. The fault's name decides the
 * direction of a clock: the rates 4 and 0.25 of a slow clock mean the same. */
static double injected_value(const struct planned_fault *entry, const struct facts *facts, const char *name,
                             double value) {
  if (aim_names_node(name) && value >= 1 && value <= (double)facts->nodes)
    return (double)(relabel(entry, facts, (size_t)value - 1) + 1);
  if (!entry->fault->backwards)
    return value;
  return entry->fault->kind == FAULT_CLOCK_DRIFT && value > 1 ? 1 / value : fabs(value);
}

static void take_numbers(const struct planned_fault *entry, const struct facts *facts, struct aim *aim) {
  const double *delay_ms = given_number(entry, "delay_ms");
  if (delay_ms && aim_has(aim, "jitter_ms")) /* The random jitter is a share of the delay. */
    aim_set(aim, "jitter_ms",
            floor(*delay_ms * fmin(1, aim_get(aim, "jitter_ms") / aim_get(aim, "delay_ms"))));
  for (size_t i = 0; i < ARRAY_SIZE(strengths) && entry->strength != 0; i++)
    if (strengths[i].kind == aim->fault->kind)
      aim_set(aim, strengths[i].number,
              strengths[i].plus + strengths[i].times * strength_sign(aim->fault) * entry->strength);
  for (struct aim_number *number = aim->numbers; number < aim->numbers + aim->number_count; number++) {
    const double *given = given_number(entry, number->name);
    if (given)
      number->value = injected_value(entry, facts, number->name, *given);
  }
}

/* -- Building the aim ------------------------------------------------------------------------------------ */

static void take_links(const struct planned_fault *entry, const struct facts *facts, struct aim *aim) {
  const size_t n = facts->nodes;
  bool *links = aim->cuts ? aim->hears : aim->shaped;
  for (size_t a = 0; a < n; a++)
    for (size_t b = 0; b < n; b++)
      links[relabel(entry, facts, a) * n + relabel(entry, facts, b)] =
          entry->links[a * CLUSTER_NODES_MAX + b];
  if (entry->whom != WHOM_DRAWN || !fault_touches_only_links(aim->fault))
    return;
  /* Replace the random targets with the nodes that drop or send the affected packets. */
  memset(aim->targets, false, sizeof aim->targets);
  for (size_t a = 0; a < n; a++)
    for (size_t b = 0; b < n; b++)
      aim->targets[a] |= aim->cuts ? !links[a * n + b] : links[b * n + a];
}

/* Derives the affected links from the targets, keeping the shape that the fault's name promises. */
static void link_targets(const struct facts *facts, struct random *random, struct aim *aim) {
  const size_t n = facts->nodes;
  const bool drops_incoming = random_chance(random, 0.5);
  size_t sides[CLUSTER_NODES_MAX] = {0}, others = 0; /* Of a bridge: 1 or 2, or 0 for a node in both. */
  if (aim->fault->ring)
    return;
  aim_surround(aim, n);
  for (size_t i = 0; i < n; i++)
    if (!aim->targets[i] && !facts->outside[i])
      sides[i] = 1 + others++ % 2;
  for (size_t a = 0; a < n; a++)
    for (size_t b = 0; b < n; b++)
      if (aim->fault->kind == FAULT_PARTITION_ONE_WAY)
        aim->hears[a * n + b] |= aim->targets[a] != drops_incoming;
      else if (aim->fault->kind == FAULT_PARTITION_BRIDGE)
        aim->hears[a * n + b] = sides[a] == 0 || sides[b] == 0 || sides[a] == sides[b];
}

/* A snapshot fault targets its lagging node. The entry may have named that node in either way. `drawn` is the
 * random one. */
static void target_lagging(const struct planned_fault *entry, size_t nodes, size_t drawn, struct aim *aim) {
  const bool *first = memchr(aim->targets, true, nodes);
  if (!first)
    return;
  if (entry->whom == WHOM_DRAWN)
    aim->targets[drawn] = false;
  else if (!given_number(entry, "lagging_node") && entry->fault->kind != FAULT_SNAPSHOT_KILL_SENDING)
    aim_set(aim, "lagging_node", (double)(first - aim->targets + 1));
  aim->targets[(size_t)aim_get(aim, "lagging_node") - 1] = true;
  aim_surround(aim, nodes);
}

static int check_nodes(const struct facts *facts, const struct aim *aim, bool named, struct error *error) {
  for (size_t i = 0; named && i < facts->nodes; i++)
    if (aim->targets[i] && !facts_allow_role(facts, facts->roles.of[i]))
      return error_set(error, ERR_UNAVAILABLE, "the target n%zu does not have the role %s", i + 1,
                       facts->role);
  for (const struct aim_number *number = aim->numbers; number < aim->numbers + aim->number_count; number++)
    if (aim_names_node(number->name) && !(number->value >= 1 && number->value <= (double)facts->nodes))
      return error_set(error, ERR_UNAVAILABLE, "there is no node n%g", number->value);
  return 0;
}

/* The names of a recorded upgrade rotate with the primary, so two of its steps may mean the same node. */
static bool names_upgraded_node(const struct planned_fault *entry, const struct facts *facts) {
  for (size_t i = 0; entry->fault->kind == FAULT_UPGRADE && entry->primary >= 0 && i < facts->nodes; i++)
    if (entry->targets[i] && facts->upgrade[relabel(entry, facts, i)] == UPGRADE_DONE)
      return true;
  return false;
}

int planned_fault_aim(const struct planned_fault *entry, const struct facts *facts, struct aim *aim,
                      struct error *error) {
  struct facts adjusted = *facts;
  struct random random;
  bool targets[CLUSTER_NODES_MAX] = {false};
  const bool has_targets = entry->whom != WHOM_DRAWN && !names_upgraded_node(entry, facts);
  random_seed(&random, entry->draw);
  adjusted.stepper[entry->log.node] |= entry->on.is_log;
  facts_set_role(&adjusted, entry->role[0] ? entry->role : NULL);
  if (adjusted.role && role_unsuitable(entry->fault, &adjusted, error))
    return ERR_UNSUPPORTED;
  int status = has_targets ? planned_fault_find(entry, &adjusted, &random, targets, error) : 0;
  if (status != 0)
    return status;
  /* Generate the rest of the aim as if the first target were the primary. */
  for (size_t i = facts->nodes; has_targets && i-- > 0;)
    if (targets[i]) {
      adjusted.primary = (int)i;
      adjusted.free[i] = true;
    }
  random_seed(&random, entry->draw);
  status = fault_aim(entry->fault, &adjusted, &random, aim, error);
  if (status != 0)
    return status;
  if (has_targets) {
    memcpy(aim->targets, targets, sizeof targets);
    if (!entry->has_links)
      link_targets(facts, &random, aim);
  }
  aim->moment = entry->moment;
  aim->first = entry->first;
  const size_t lagging_node = (size_t)aim_get(aim, "lagging_node");
  take_numbers(entry, facts, aim);
  status = check_nodes(&adjusted, aim, has_targets, error);
  if (status != 0)
    return status;
  if (lagging_node != 0)
    target_lagging(entry, facts->nodes, lagging_node - 1, aim);
  if (entry->has_links && (aim->cuts || aim->shapes))
    take_links(entry, facts, aim);
  return 0;
}

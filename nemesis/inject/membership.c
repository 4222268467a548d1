/* membership.c: injects membership faults.
 *
 * Each change is requested from the primary, as an operator would do it (member_changes.h), and retried until
 * it succeeds. These faults therefore take some time to install and to heal. Two of them are never active
 * together, because each heal restores the initial membership. */
#include "nemesis/inject/fault_ops.h"
#include "nemesis/inject/member_changes.h"

static size_t target(const struct cluster *cluster, const struct aim *aim) {
  size_t node = 0;
  while (node + 1 < cluster_size(cluster) && !aim->targets[node])
    node++;
  return node;
}

/* Returns ERR_UNAVAILABLE unless the node is a member exactly if `member` is true. A scripted fault may not
 * match the current membership. */
static int expect_member(const struct cluster *cluster, size_t node, bool member, struct error *error) {
  const bool is_member = membership_role(cluster->membership, node) != MEMBER_ROLE_NONE;
  if (is_member == member)
    return 0;
  return error_set(error, ERR_UNAVAILABLE, "%s is %s", cluster_node_name(cluster, node),
                   member ? "not a member" : "already a member");
}

static void add_spare(struct cluster *cluster, const struct aim *aim, size_t spare, bool votes) {
  if (aim_get(aim, "keeps_data") == 0)
    membership_want_wipe(cluster->membership, spare);
  membership_want(cluster->membership, spare, votes ? MEMBER_ROLE_VOTER : MEMBER_ROLE_STANDBY);
}

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  struct membership *membership = cluster->membership;
  const enum fault_kind kind = aim->fault->kind;
  const bool joins = kind == FAULT_MEMBERSHIP_ADD;
  const size_t node =
      kind == FAULT_MEMBERSHIP_TRANSFER ? (size_t)aim_get(aim, "to_node") - 1 : target(cluster, aim);
  if (joins && node < cluster_initial_size(cluster))
    return error_set(error, ERR_UNAVAILABLE, "%s is already a member", cluster_node_name(cluster, node));
  int status = expect_member(cluster, node, !joins, error);
  if (status != 0)
    return status;
  switch (kind) {
  case FAULT_MEMBERSHIP_TRANSFER:
    membership_want_leader(membership, (int)node);
    return GOES_ON;
  case FAULT_MEMBERSHIP_ADD:
    add_spare(cluster, aim, node, aim_get(aim, "votes") != 0);
    return GOES_ON;
  case FAULT_MEMBERSHIP_DEMOTE:
    membership_want(membership, node, MEMBER_ROLE_STANDBY);
    return GOES_ON;
  case FAULT_WIPE:
    /* Kill the node now. It is wiped and restarted only after it has been removed, because a voter without
     * its data could break the promises that it made earlier. */
    status = cluster_kill(cluster, node, error);
    if (status != 0)
      return status;
    membership_want_wipe(membership, node);
    return cluster->system->add_member ? GOES_ON : 0; /* The commands may fail. */
  default:
    membership_want(membership, node, MEMBER_ROLE_NONE);
    if (kind == FAULT_MEMBERSHIP_REPLACE) {
      membership_let_stop(membership, node);
      add_spare(cluster, aim, cluster_initial_size(cluster), true);
    }
    return GOES_ON;
  }
}

/* Isolates the primary and asks it to demote a voter. The change enters its log but never reaches another
 * node. */
static int install_cut(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const size_t voter = (size_t)aim_get(aim, "demoted_node") - 1;
  const int status = cluster_set_links(cluster, aim->hears, error);
  if (status != 0)
    return status;
  return membership_ask_to_demote(cluster->membership, target(cluster, aim), voter)
             ? 0
             : error_set(error, ERR_UNAVAILABLE, "another membership request is still pending");
}

/* The other nodes have had time to elect a new primary. If the parameter `again` is set, asks the new primary
 * to demote the isolated one. The new primary is unaware of the change that install_cut() requested. */
static int act_cut(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
                   struct error *error) {
  (void)facts;
  (void)step;
  (void)error;
  if (aim_get(aim, "again") == 0)
    return ACT_QUIET;
  membership_want(cluster->membership, target(cluster, aim), MEMBER_ROLE_STANDBY);
  return 0;
}

static int heal_cut(struct cluster *cluster, const struct aim *aim, struct error *error) {
  (void)aim;
  const int status = membership_is_restoring(cluster->membership) ? 0 : cluster_open_links(cluster, error);
  if (status != 0)
    return status;
  membership_restore_initial(cluster->membership);
  return membership_await(cluster->membership, error);
}

static int await(struct cluster *cluster, const struct aim *aim, struct error *error) {
  (void)aim;
  return membership_await(cluster->membership, error);
}

static size_t measure(struct cluster *cluster, const struct aim *aim,
                      struct aim_number evidence[AIM_NUMBERS_MAX]) {
  size_t voters = 0, standbys = 0;
  (void)aim;
  if (cluster->system->add_member)
    return 0; /* Its members are only inferred. */
  for (size_t i = 0; i < cluster_size(cluster); i++) {
    voters += membership_role(cluster->membership, i) == MEMBER_ROLE_VOTER;
    standbys += membership_role(cluster->membership, i) == MEMBER_ROLE_STANDBY;
  }
  evidence[0] = (struct aim_number){"voters", (double)voters};
  evidence[1] = (struct aim_number){"standbys", (double)standbys};
  return 2;
}

static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  (void)aim;
  membership_restore_initial(cluster->membership);
  return membership_await(cluster->membership, error);
}

const struct fault_ops membership_ops = {
    .install = install, .await = await, .measure = measure, .heal = heal};
const struct fault_ops membership_cut_ops = {
    .install = install_cut, .act = act_cut, .measure = partition_measure, .heal = heal_cut};

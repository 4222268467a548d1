/* members.c: spare nodes, and the cluster's interface for membership requests. */
#include <assert.h>

#include "nemesis/inject/member_changes.h"

const char *system_lacks_members(const struct system_description *system, size_t nodes,
                                 enum capability capability) {
  if (capability == CAN_TRANSFER)
    return system->can_transfer
               ? NULL
               : "the system's client cannot transfer leadership: 'questions' does not list transfer";
  if (!system_changes_members(system))
    return "the description lacks add-member and remove-member";
  if (!system->add_member)
    return NULL;
  if (capability == CAN_DEMOTE)
    return "only the reference master can demote a member";
  if (capability == CAN_SPARE && system_role_nodes(system, nodes, 0).count == 1)
    return "a single node has no majority without a second member (raise --nodes)";
  return NULL;
}

size_t cluster_count_spares(const struct cluster_options *options) {
  if (!(options->needs & CAPABILITY_BIT(CAN_SPARE)) || options->nodes == CLUSTER_NODES_MAX ||
      (options->system && system_lacks_members(options->system, options->nodes, CAN_SPARE)))
    return 0;
  return options->provider != PROVIDER_SSH || cluster_has_host(&options->hosts, options->nodes) ? 1 : 0;
}

size_t cluster_initial_size(const struct cluster *cluster) {
  return cluster->initial_members;
}

void cluster_set_members_interface(struct cluster *cluster, const struct members_interface *interface) {
  if (cluster->membership)
    membership_set_interface(cluster->membership, interface);
}

bool cluster_node_is_member(const struct cluster *cluster, size_t node) {
  assert(node < cluster->size);
  return !cluster->membership || membership_role(cluster->membership, node) != MEMBER_ROLE_NONE;
}

bool cluster_node_serves(const struct cluster *cluster, size_t node) {
  return cluster_node_is_member(cluster, node) && !cluster->nodes[node].off;
}

static const char *lacks_members(const struct cluster *cluster) {
  if (!cluster->membership)
    return "the cluster has a fixed membership: select a membership fault when starting it";
  return membership_has_interface(cluster->membership)
             ? NULL
             : "only the reference master supports membership changes";
}

static const char *lacks_spare(const struct cluster *cluster) {
  if (cluster->size > cluster->initial_members)
    return NULL;
  if (!(cluster->needs & CAPABILITY_BIT(CAN_SPARE)))
    return "the cluster has no spare node: select a membership fault when starting it";
  return cluster->size == CLUSTER_NODES_MAX
             ? "the cluster already has the maximum number of nodes"
             : "there is no host for a spare node: specify one more --host than --nodes";
}

const char *cluster_lacks_members(const struct cluster *cluster, enum capability capability) {
  if (cluster->sidecar_count > 0)
    return SHARED_HAS_NO_MEMBERS;
  const char *of_system = system_lacks_members(cluster->system, cluster->initial_members, capability);
  if (of_system)
    return of_system;
  return capability == CAN_SPARE ? lacks_spare(cluster) : lacks_members(cluster);
}

int cluster_wipe(struct cluster *cluster, size_t index, struct error *error) {
  struct cluster_node *node = &cluster->nodes[index];
  assert(index < cluster->size);
  if (node->pid >= 0)
    return error_set(error, ERR_NOT_FOUND, "cannot wipe the disk of %s: it is running", node->name);
  node->joins = true;
  return cluster->functions->wipe(cluster, index, error);
}

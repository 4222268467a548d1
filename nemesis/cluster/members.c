/* members.c: spare nodes, and the cluster's interface for membership requests. */
#include <assert.h>

#include "nemesis/inject/member_changes.h"

size_t cluster_count_spares(const struct cluster_options *options) {
  if (!(options->needs & CAPABILITY_BIT(CAN_SPARE)) || options->nodes == CLUSTER_NODES_MAX ||
      (options->system && !options->system->traits.changes_members))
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

bool cluster_node_serves(const struct cluster *cluster, size_t node) {
  assert(node < cluster->size);
  return !cluster->nodes[node].off &&
         (!cluster->membership || membership_role(cluster->membership, node) != MEMBER_ROLE_NONE);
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

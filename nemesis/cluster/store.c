/* store.c: the directory that all masters share. If store faults are selected, each master accesses it
 * through its own fault-injecting mount. */
#include <stdlib.h>
#include <string.h>

#include "nemesis/cluster/cluster.h"
#include "nemesis/cluster/sandbox.h"

/* Returns the name of the mount point in a node's working directory. Another system may have a "journal" of
 * its own there. */
static const char *mount_name(const struct cluster *cluster) {
  return cluster->system->traits.can_share_journal ? "journal" : "shared-directory";
}

static int mount_for_all(struct cluster *cluster, const char *directory, struct error *error) {
  char *places[CLUSTER_NODES_MAX] = {NULL};
  struct bytes hidden = {0};
  for (size_t i = 0; i < cluster->size; i++)
    places[i] = path_join(cluster->nodes[i].directory, mount_name(cluster));
  bytes_append_format(&hidden, "%s-hidden", directory);
  const int status = share_open(directory, (const char *)hidden.data, (const char *const *)places,
                                cluster->size, &cluster->store, error);
  for (size_t i = 0; i < cluster->size; i++)
    free(places[i]);
  bytes_free(&hidden);
  return status;
}

int cluster_share(struct cluster *cluster, const char *directory, char **seen, struct error *error) {
  struct error *lack = &cluster->no_store;
  if (!(cluster->needs & CAPABILITY_BIT(CAN_STORE)))
    error_set(lack, ERR_UNSUPPORTED,
              "the shared store was set up without fault injection: select a store fault when "
              "starting the cluster");
  else if (!sandbox_inside())
    error_set(lack, ERR_UNSUPPORTED,
              "store faults need a sandbox, which cleans up their mounts: use the netns provider");
  else
    mount_for_all(cluster, directory, lack);
  *seen = cluster->store ? xstrdup(mount_name(cluster)) : path_absolute(directory);
  return cluster->store ? 0 : directory_make_private(directory, error);
}

int cluster_share_described(struct cluster *cluster, const char *directory, struct error *error) {
  if (!cluster->system->shares_directory)
    return 0;
  assert(!cluster->shared);
  /* Under this name it is kept, packed and removed like the data of a node. */
  char *path = path_join(directory, "nodes/shared/data");
  const int status = cluster_share(cluster, path, &cluster->shared, error);
  free(path);
  return status;
}

char *cluster_shared_path(const struct cluster *cluster, size_t node) {
  if (!cluster->shared)
    return NULL;
  return cluster->store ? path_join(cluster->nodes[node].directory, cluster->shared)
                        : xstrdup(cluster->shared);
}

const char *cluster_lacks_store(const struct cluster *cluster) {
  if (cluster->store)
    return NULL;
  if (cluster->no_store.code)
    return cluster->no_store.message;
  return cluster->system->traits.can_share_journal
             ? "there is no shared store: use --journal shared"
             : "there is no shared store: the description lacks 'shared-directory yes'";
}

int cluster_set_store(struct cluster *cluster, size_t node, const struct disk_fault *fault,
                      struct error *error) {
  int64_t ignored;
  const int status =
      fault ? share_inspect(cluster->store, node, &cluster->store_begun[node], &ignored, error) : 0;
  return status != 0 ? status : share_set(cluster->store, node, fault, error);
}

int cluster_inspect_store(struct cluster *cluster, size_t node, struct disk_counters *counters, bool *is_late,
                          struct error *error) {
  struct disk_counters now;
  int64_t until_ns;
  const int status = share_inspect(cluster->store, node, &now, &until_ns, error);
  if (status == 0)
    *counters = disk_counters_since(&cluster->store_begun[node], &now);
  *is_late = status == 0 && until_ns > time_monotonic_ns();
  return status;
}

/* described.c: builds a node's command line from the system's description (systems/description.h). */
#include <stdlib.h>
#include <string.h>

#include "nemesis/cluster/cluster.h"

/* Appends the arguments that the start command sees as "$@". The user's extra arguments come last, because
 * the last of two equal flags wins. */
static void add_arguments(struct words *words, const struct cluster_node *node) {
  const struct cluster *cluster = node->cluster;
  const char *snapshot_flags = cluster->needs & (CAPABILITY_BIT(CAN_SNAPSHOT) | CAPABILITY_BIT(CAN_PLACES))
                                   ? cluster->system->snapshots
                                   : NULL;
  for (size_t size; snapshot_flags && (size = strcspn(snapshot_flags, " ")) > 0;
       snapshot_flags += size + strspn(snapshot_flags + size, " "))
    words_add(words, "%.*s", (int)size, snapshot_flags);
  for (const struct cluster_file *file = cluster->files; file->flag; file++)
    if (node->home)
      words_add_flag(words, file->flag, "%s/%s", node->home, cluster_file_name(file));
    else
      words_add_flag(words, file->flag, "%s", file->path);
  words_add_all(words, (const char *const *)cluster->extra.items);
}

/* Returns the primary, or else the running member whose turn it is, or else the node itself. The node itself
 * comes last in a round, because it may be about to leave. */
static size_t contact_of(const struct cluster *cluster, size_t index) {
  if (cluster->primary >= 0 && cluster_node_serves(cluster, (size_t)cluster->primary))
    return (size_t)cluster->primary;
  size_t members[CLUSTER_NODES_MAX], count = 0;
  for (size_t step = 1; step <= cluster->size; step++) {
    const size_t i = (index + step) % cluster->size;
    if ((i < cluster_serving_nodes(cluster) || i >= cluster->initial_members) &&
        cluster->nodes[i].state == NODE_RUNNING && cluster_node_serves(cluster, i))
      members[count++] = i;
  }
  return count > 0 ? members[cluster->contact_turn % count] : index;
}

/* Without `command`, returns the command line of the node itself. */
static struct words command_line(const struct cluster *cluster, const struct system_description *system,
                                 size_t index, const char *command) {
  const struct cluster_node *node = &cluster->nodes[index];
  struct system_node nodes[CLUSTER_NODES_MAX];
  struct words data = {0};
  unsigned members = 0;
  for (size_t i = 0; i < cluster->size; i++) {
    const struct cluster_node *other = &cluster->nodes[i];
    members |= (unsigned)cluster_node_is_member(cluster, i) << i;
    words_add(&data, "%s/data", other->home ? other->home : other->directory);
    nodes[i] = (struct system_node){.name = other->name,
                                    .host = other->host,
                                    .id = (int)i + 1,
                                    .port = other->client_port,
                                    .peer_port = other->peer_port,
                                    .extra_port = other->extra_port,
                                    .data = data.items[i]};
  }
  char *shared = cluster_shared_path(cluster, index);
  struct words words = system_node_command(&(struct system_start){
      .system = system,
      .nodes = nodes,
      .initial_members = cluster->initial_members,
      .self = index,
      .joins = node->joins,
      .first_start = !node->has_run,
      .command = command,
      .primary = contact_of(cluster, index),
      .members = members,
      .run = cluster->cluster_id,
      .shared = shared,
      .variables = {(const char *const *)cluster->variables.items,
                    node->old_build ? (const char *const *)cluster->old.items : NULL}});
  words_free(&data);
  free(shared);
  return words;
}

struct words described_command(const struct cluster *cluster, size_t index) {
  struct words words = command_line(cluster, cluster->system, index, NULL);
  add_arguments(&words, &cluster->nodes[index]);
  return words;
}

uint64_t described_image(const struct cluster *cluster, size_t index) {
  const struct system_description *system = cluster->system;
  const struct system_role *role = &system->roles[system_role_of(system, cluster->initial_members, index)];
  const char *digest = system_image_digest(system, role, cluster->nodes[index].old_build);
  return digest ? checksum(digest, strlen(digest)) : 0;
}

int described_start_job(const struct cluster *cluster, size_t index, const char *command, struct job *job,
                        struct error *error) {
  struct words words = command_line(cluster, cluster->system, index, command);
  job->node = cluster->nodes[index].name;
  job->run = cluster->directory;
  const int status = job_start(job, words.items, error);
  words_free(&words);
  return status;
}

struct words cluster_inspection_command(const struct cluster *cluster, size_t node, const char *command) {
  /* In a user namespace of its own, the command could not trace the node. */
  struct system_description privileged = *cluster->system;
  privileged.unprivileged = false;
  return command_line(cluster, &privileged, node, command);
}

void described_share_secret(struct cluster *cluster, enum provider provider) {
  if (cluster->system->traits.is_self_contained)
    return;
  if (!getenv(SYSTEM_SECRET))
    system_export_secret();
  if (provider == PROVIDER_SSH) /* Other hosts do not inherit the environment. */
    words_add(&cluster->variables, SYSTEM_SECRET "=%s", getenv(SYSTEM_SECRET));
}

const char *cluster_node_role(const struct cluster *cluster, size_t node) {
  return cluster->system->roles[system_role_of(cluster->system, cluster->initial_members, node)].name;
}

const char *cluster_node_directory(const struct cluster *cluster, size_t node) {
  return cluster->nodes[node].directory;
}

size_t cluster_serving_nodes(const struct cluster *cluster) {
  return system_serving_nodes(cluster->system, cluster->initial_members);
}

void cluster_export_variables(const struct cluster *cluster) {
  const char *addresses[CLUSTER_NODES_MAX];
  struct words variables = {0};
  for (size_t i = 0; i < cluster->initial_members; i++)
    addresses[i] = cluster->nodes[i].client_address;
  system_add_cluster_variables(&variables, cluster->system, cluster->cluster_id, addresses,
                               cluster->initial_members);
  for (size_t i = 0; i < variables.count; i++) {
    char *value = strchr(variables.items[i], '=');
    *value++ = '\0';
    setenv(variables.items[i], value, 1);
  }
  words_free(&variables);
}

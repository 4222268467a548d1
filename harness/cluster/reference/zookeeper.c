#include "harness/cluster/reference/zookeeper.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/common/program.h"

#define CLIENT_PORT 2181
#define QUORUM_PORT 2888
#define ELECTION_PORT 3888

struct zookeeper_servers {
  struct cluster *cluster;
  const char *directory;
  size_t count;
  struct system_node nodes[CLUSTER_NODES_MAX];
  char hosts[CLUSTER_NODES_MAX][32];
};

int zookeeper_installed(struct error *error) {
  char *java = program_find("java");
  const bool installed = java && access("/usr/share/java/zookeeper.jar", R_OK) == 0 &&
                         access("/usr/share/java/slf4j-simple.jar", R_OK) == 0;
  free(java);
  return installed ? 0
                   : error_set(error, ERR_UNSUPPORTED,
                               "ZooKeeper and Java are required: install Debian's "
                               "libzookeeper-java, libslf4j-java and default-jre-headless");
}

static int add_server(const struct zookeeper_servers *servers, const struct system_description *system,
                      size_t index, struct error *error) {
  /* initLimit is 300 ticks because three JVMs start slowly on a busy machine. maxSessionTimeout allows
   * sessions of up to a minute; the default limit of twenty ticks would shorten them. */
  static const char *const variables[] = {
      "ZOOKEEPER_SETTINGS=tickTime=200 initLimit=300 syncLimit=25 maxSessionTimeout=60000",
      "ZOOKEEPER_JAVA=-Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dzookeeper.preAllocSize=1024", NULL};
  char name[32];
  snprintf(name, sizeof name, "nodes/zookeeper-%zu", index + 1);
  char *directory = path_join(servers->directory, name);
  struct system_node nodes[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < servers->count; i++) {
    nodes[i] = servers->nodes[i];
    nodes[i].data = i == index ? directory : "";
  }
  const struct system_start start = {.system = system,
                                     .nodes = nodes,
                                     .initial_members = servers->count,
                                     .self = index,
                                     .run = "1",
                                     .variables = {variables}};
  struct words command = system_node_command(&start);
  int status = directory_make(directory, error);
  if (status == 0)
    status = system_link_files(system, directory, error);
  if (status == 0)
    status = cluster_add_sidecar(servers->cluster, index, servers->nodes[index].port, command.items,
                                 directory, error);
  words_free(&command);
  free(directory);
  return status;
}

/* ---- The masters' flags ---- */

static int share_store(const struct zookeeper_servers *servers, struct error *error) {
  char *store = path_join(servers->directory, "journal"), *seen = NULL;
  const int status = cluster_share(servers->cluster, store, &seen, error);
  cluster_add_argument(servers->cluster, "--journal=shared");
  cluster_add_argument(servers->cluster, "--journal-store");
  cluster_add_argument(servers->cluster, seen);
  free(seen);
  free(store);
  return status;
}

static void add_master_flags(const struct zookeeper_servers *servers,
                             const struct cluster_settings *settings) {
  char text[64];
  for (size_t i = 0; i < servers->count; i++) {
    snprintf(text, sizeof text, "--zookeeper=%s:%d", servers->nodes[i].host, servers->nodes[i].port);
    cluster_add_argument(servers->cluster, text);
  }
  snprintf(text, sizeof text, "--session-timeout=%lldms",
           (long long)(settings->journal.session_timeout_ns / NS_PER_MS));
  cluster_add_argument(servers->cluster, text);
  if (settings->journal.fence) {
    cluster_add_argument(servers->cluster, "--fence");
    cluster_add_argument(servers->cluster, settings->journal.fence);
  }
  if (settings->journal.policy) {
    cluster_add_argument(servers->cluster, "--session-policy");
    cluster_add_argument(servers->cluster, settings->journal.policy);
  }
}

int zookeeper_prepare(struct cluster *cluster, const struct cluster_settings *settings, const char *directory,
                      struct error *error) {
  const bool has_networks = settings->provider == PROVIDER_NETNS;
  struct zookeeper_servers servers = {.cluster = cluster,
                                      .count = has_networks ? cluster_initial_size(cluster) : 1};
  struct system_description *system = NULL;
  char *absolute = path_absolute(directory);
  int status = zookeeper_installed(error);
  if (status == 0)
    status = system_find("zookeeper", &system, error);
  servers.directory = absolute;
  for (size_t i = 0; i < servers.count; i++) {
    const char *address = cluster_client_address(cluster, i);
    snprintf(servers.hosts[i], sizeof servers.hosts[i], "%.*s", (int)(strrchr(address, ':') - address),
             address);
    servers.nodes[i] = (struct system_node){.name = "zookeeper",
                                            .host = servers.hosts[i],
                                            .id = (int)i + 1,
                                            .port = CLIENT_PORT,
                                            .peer_port = QUORUM_PORT,
                                            .extra_port = ELECTION_PORT};
  }
  if (status == 0 && !has_networks)
    status = cluster_reserve_port(cluster, &servers.nodes[0].port, error);
  for (size_t i = 0; status == 0 && i < servers.count; i++)
    status = add_server(&servers, system, i, error);
  if (status == 0)
    status = share_store(&servers, error);
  if (status == 0)
    add_master_flags(&servers, settings);
  system_free(system);
  free(absolute);
  return status;
}

int zookeeper_start(struct cluster *cluster, const struct cluster_settings *settings, const char *directory,
                    struct error *error) {
  const int status = zookeeper_prepare(cluster, settings, directory, error);
  return status == 0 ? cluster_start_sidecars(cluster, error) : status;
}

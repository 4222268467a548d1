/* netns.c: runs each node in its own network namespace, connected by the links of netns_links.h.
 *
 * This process holds a descriptor for each namespace, so it survives restarts of the node. The namespace,
 * with its interface and firewall rules, is destroyed when the cluster is freed or this process exits. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "nemesis/cluster/cluster.h"
#include "nemesis/cluster/firewall.h"
#include "nemesis/cluster/sandbox.h"
#include "nemesis/link/network.h"
#include "nemesis/provider/local.h"
#include "nemesis/provider/netns_links.h"

#define PEER_PORT 7300
#define CLIENT_PORT 7400
#define EXTRA_PORT 7500

struct netns {
  int home; /* The sandbox's own network namespace. */
  struct netns_links *links;
  struct error no_filter; /* Why packets cannot be filtered. The code is 0 if they can. */
  bool counts_traffic;
};

static int open_node(const struct netns *netns, struct cluster_node *node, struct error *error) {
  netns_links_host(node->index, node->host, sizeof node->host);
  node->peer_port = PEER_PORT;
  node->client_port =
      system_port(node->cluster->system, node->cluster->initial_members, node->index) ?: CLIENT_PORT;
  node->extra_port = EXTRA_PORT;
  const int network = network_make(netns->home, error);
  if (network < 0)
    return network;
  node->network = network;
  return 0;
}

static int open_links(struct cluster *cluster, const struct cluster_options *options, struct error *error) {
  struct netns *netns = cluster->provider;
  int networks[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < cluster->size; i++)
    networks[i] = cluster->nodes[i].network;
  const struct netns_links_options wanted = {.kind = options->link,
                                             .shapes = options->needs & CAPABILITY_BIT(CAN_SHAPE),
                                             .nodes = cluster->size,
                                             .home = netns->home,
                                             .networks = networks,
                                             .seed = options->seed,
                                             .pcap = options->pcap};
  return netns_links_open(&wanted, &netns->links, error);
}

/* Tests whether packet filtering works, by installing and removing a rule in the first node's namespace,
 * which has no process yet. If it does not, the reason goes into `no_filter`. Returns an error only if the
 * rule may have been left behind. */
static int probe_filter(struct cluster *cluster, struct error *error) {
  struct netns *netns = cluster->provider;
  const struct cluster_node *node = &cluster->nodes[0];
  struct firewall_job job = {
      .network = node->network, .name = node->name, .dropped_hosts = {node->host}, .dropped_count = 1};
  struct error cause = {0};
  const int status = firewall_replace(&job, 1, &cause);
  if (status == ERR_TIMEOUT)
    return error_set(error, ERR_TIMEOUT, "%s", cause.message);
  if (status != 0) {
    error_set(&netns->no_filter, ERR_UNSUPPORTED, "nftables cannot be used (modprobe nf_tables): %.*s",
              (int)strcspn(cause.message, "\n"), cause.message);
    return 0;
  }
  job.dropped_count = 0;
  return firewall_replace(&job, 1, error);
}

static void make_listing_jobs(const struct cluster *cluster, struct firewall_job *jobs) {
  for (size_t i = 0; i < cluster->size; i++)
    jobs[i] = (struct firewall_job){.network = cluster->nodes[i].network, .name = cluster->nodes[i].name};
}

static int start_counting(struct cluster *cluster, struct error *error) {
  struct netns *netns = cluster->provider;
  struct firewall_job jobs[CLUSTER_NODES_MAX];
  const char *hosts[CLUSTER_NODES_MAX + 1] = {NULL};
  make_listing_jobs(cluster, jobs);
  for (size_t i = 0; i < cluster->size; i++)
    hosts[i] = cluster->nodes[i].host;
  netns->counts_traffic = true;
  return firewall_start_counting(jobs, cluster->size, hosts, error);
}

static void netns_close(struct cluster *cluster) {
  struct netns *netns = cluster->provider;
  netns_links_close(netns->links);
  for (size_t i = 0; i < cluster->size; i++)
    if (cluster->nodes[i].network >= 0)
      close(cluster->nodes[i].network);
  local_release(cluster);
  close(netns->home);
  free(netns);
  cluster->provider = NULL;
}

static int netns_open(struct cluster *cluster, const struct cluster_options *options, struct error *error) {
  if (!sandbox_inside())
    return error_set(error, ERR_UNSUPPORTED,
                     "the netns provider works only inside a sandbox: start it through assay run or assay "
                     "cluster");
  const int home = network_open_own(error);
  if (home < 0)
    return home;
  struct netns *netns = xcalloc(1, sizeof *netns);
  netns->home = home;
  cluster->provider = netns;
  local_prepare(cluster, options);
  int status = 0;
  for (size_t i = 0; i < cluster->size && status == 0; i++)
    status = open_node(netns, &cluster->nodes[i], error);
  if (status == 0)
    status = open_links(cluster, options, error);
  if (status == 0)
    status = probe_filter(cluster, error);
  if (status == 0 && options->counts_traffic && netns->no_filter.code == 0)
    status = start_counting(cluster, error);
  if (status == 0 && !cluster->system->traits.is_self_contained)
    local_isolate(cluster);
  if (status != 0)
    netns_close(cluster);
  return status;
}

static const char *netns_lacks(const struct cluster *cluster, enum capability capability) {
  const struct netns *netns = cluster->provider;
  switch (capability) {
  case CAN_FILTER:
    return netns->no_filter.code != 0 ? netns->no_filter.message : NULL;
  case CAN_LIMIT:
    return NULL;
  case CAN_SHAPE:
  case CAN_SHAPE_CLIENTS:
    return netns_links_lack_shapes(netns->links);
  case CAN_CLOCK:
    return local_lacks_clock(cluster);
  case CAN_DISK:
    return local_disks_lack(local_disks(cluster));
  default:
    return "the netns provider does not support that";
  }
}

/* Fills in the firewall job with the senders whose packets `node` must drop. */
static void make_firewall_job(const struct cluster *cluster, const bool *hears, size_t node,
                              struct firewall_job *job) {
  *job = (struct firewall_job){.network = cluster->nodes[node].network, .name = cluster->nodes[node].name};
  for (size_t other = 0; other < cluster->size; other++)
    if (other != node && !hears[node * cluster->size + other])
      job->dropped_hosts[job->dropped_count++] = cluster->nodes[other].host;
  if (cluster->alone[node])
    job->dropped_port = cluster->sidecar_port;
}

static int netns_set_links(struct cluster *cluster, const bool *hears, struct error *error) {
  struct firewall_job jobs[CLUSTER_NODES_MAX];
  for (size_t i = 0; i < cluster->size; i++)
    make_firewall_job(cluster, hears, i, &jobs[i]);
  return firewall_replace(jobs, cluster->size, error);
}

static int netns_count_rules(struct cluster *cluster, size_t *rules, uint64_t *dropped, struct error *error) {
  if (netns_lacks(cluster, CAN_FILTER))
    return 0;
  struct firewall_job jobs[CLUSTER_NODES_MAX];
  make_listing_jobs(cluster, jobs);
  const int status = firewall_list(jobs, cluster->size, error);
  for (size_t i = 0; i < cluster->size; i++) {
    *rules += jobs[i].rules_found;
    *dropped += jobs[i].packets_dropped;
  }
  return status;
}

static bool netns_count_traffic(struct cluster *cluster, uint64_t *bytes) {
  const struct netns *netns = cluster->provider;
  struct firewall_job jobs[CLUSTER_NODES_MAX];
  make_listing_jobs(cluster, jobs);
  if (!netns->counts_traffic || firewall_list(jobs, cluster->size, NULL) != 0)
    return false;
  for (size_t i = 0; i < cluster->size; i++)
    bytes[i] = jobs[i].bytes_received;
  return true;
}

static const char *netns_link_kind(const struct cluster *cluster) {
  const struct netns *netns = cluster->provider;
  return netns_links_kind(netns->links);
}

static int netns_shape_links(struct cluster *cluster, const struct link_shape *shape, const bool *shaped,
                             struct error *error) {
  struct netns *netns = cluster->provider;
  return netns_links_shape(netns->links, shape, shaped, error);
}

static int netns_count_shapes(struct cluster *cluster, size_t *shaped, struct link_counters *counters,
                              struct error *error) {
  struct netns *netns = cluster->provider;
  return netns_links_count(netns->links, shaped, counters, error);
}

const struct provider_functions provider_netns = {.name = "netns",
                                                  .open = netns_open,
                                                  .close = netns_close,
                                                  .lacks = netns_lacks,
                                                  LOCAL_PROCESSES,
                                                  LOCAL_DISKS,
                                                  .set_links = netns_set_links,
                                                  .count_rules = netns_count_rules,
                                                  .count_traffic = netns_count_traffic,
                                                  .link_kind = netns_link_kind,
                                                  .shape_links = netns_shape_links,
                                                  .count_shapes = netns_count_shapes};

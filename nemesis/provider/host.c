/* host.c: runs nodes as plain processes on the loopback interface, for machines that do not allow namespaces.
 * It supports process and clock faults, but no link faults. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "nemesis/provider/local.h"

struct reserved_ports {
  int sockets[3 * CLUSTER_NODES_MAX];
  size_t count;
};

static void release(struct reserved_ports *ports) {
  for (size_t i = 0; i < ports->count; i++)
    close(ports->sockets[i]);
  free(ports);
}

static int reserve(struct reserved_ports *ports, int *port, struct error *error) {
  const int status = port_reserve(&ports->sockets[ports->count], port, error);
  ports->count += status == 0;
  return status;
}

static int host_open(struct cluster *cluster, const struct cluster_options *options, struct error *error) {
  struct reserved_ports *ports = xcalloc(1, sizeof *ports);
  int status = 0;
  for (size_t i = 0; i < cluster->size && status == 0; i++) {
    struct cluster_node *node = &cluster->nodes[i];
    snprintf(node->host, sizeof node->host, "127.0.0.1");
    status = reserve(ports, &node->peer_port, error);
    if (status == 0)
      status = reserve(ports, &node->client_port, error);
    if (status == 0)
      status = reserve(ports, &node->extra_port, error);
  }
  if (status != 0)
    release(ports);
  else
    cluster->provider = ports;
  if (status == 0)
    local_prepare(cluster, options);
  return status;
}

static void host_close(struct cluster *cluster) {
  local_release(cluster);
  release(cluster->provider);
}

static const char *host_lacks(const struct cluster *cluster, enum capability capability) {
  static const char *const reasons[CAPABILITIES] = {
      [CAN_FILTER] = "the host provider cannot cut links: use the netns provider",
      [CAN_SHAPE] = "the host provider cannot shape links: use the netns provider",
      [CAN_SHAPE_CLIENTS] = "the host provider cannot shape links: use the netns provider",
  };
  if (capability == CAN_DISK)
    return local_disks_lack(local_disks(cluster));
  return capability == CAN_CLOCK ? local_lacks_clock(cluster) : reasons[capability];
}

const struct provider_functions provider_host = {.name = "host",
                                                 .open = host_open,
                                                 .close = host_close,
                                                 .lacks = host_lacks,
                                                 LOCAL_PROCESSES,
                                                 LOCAL_DISKS};

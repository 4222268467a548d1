#include "nemesis/inject/servers.h"

#include "nemesis/clock/page.h"
#include "nemesis/cluster/port.h"
#include "nemesis/provider/local.h"
#include "nemesis/provider/local_disks.h"

/* The reference master is its own server, and other hosts cannot be inspected. */
static bool is_inspected(const struct cluster *cluster) {
  return cluster->local && !cluster->system->ours && !cluster->system->external;
}

static ino_t find_listener(struct server *server, const struct cluster_node *node) {
  const ino_t listener = is_inspected(node->cluster) ? port_listener(node) : 0;
  server->uses_port |= listener != 0;
  return listener;
}

static bool is_up(struct server *server, const struct cluster_node *node) {
  return node->state == NODE_RUNNING && (find_listener(server, node) != 0 || !server->uses_port);
}

/* ---- Disks ---- */

/* What a process writes while it starts, such as its settings, does not show where it keeps its data. */
static void sample_disk(struct server *server, const struct cluster_node *node) {
  struct disk_counters now;
  if (server->has_synced || !local_disks_total(local_disks(node->cluster), node->index, &now))
    return;
  if (server->started_ns == node->started_ns) {
    const struct disk_counters since = disk_counters_since(&server->disk, &now);
    server->has_synced = since.syncs + since.bytes_synced > 0;
    server->has_written |=
        server->has_synced || since.bytes_written + since.no_space + since.write_errors > 0;
  }
  server->disk = now;
}

void servers_note_load(struct servers *servers, struct cluster *cluster) {
  for (size_t i = 0; is_inspected(cluster) && i < cluster->size; i++) {
    struct server *server = &servers->of[i];
    const struct cluster_node *node = &cluster->nodes[i];
    const bool has_come_up =
        !server->has_synced && server->started_ns != node->started_ns && is_up(server, node);
    sample_disk(server, node);
    if (has_come_up)
      server->started_ns = node->started_ns;
  }
}

/* ---- Clocks ---- */

/* A helper may have a socket of its own, so the most specific one that the node has identifies its server. */
static bool has_read_clock(struct server *server, const struct cluster_node *node) {
  const unsigned readers = clock_page_end_watch(local_clock_page(node->cluster, node->index));
  if (server->uses_port || find_listener(server, node) != 0)
    return readers & READER_HAS_PORT;
  return readers & (node->index < cluster_serving_nodes(node->cluster) ? READER_LISTENS : READER_HAS_SOCKET);
}

/* ---- Faults ---- */

void servers_watch(struct servers *servers, struct cluster *cluster, const struct aim *aim) {
  for (size_t i = 0; is_inspected(cluster) && i < cluster->size; i++) {
    if (!aim->targets[i])
      continue;
    sample_disk(&servers->of[i], &cluster->nodes[i]);
    if (aim->fault->touches & TOUCHES_PROCESSES)
      servers->of[i].listener = find_listener(&servers->of[i], &cluster->nodes[i]);
    if (aim->fault->touches & TOUCHES_CLOCKS)
      clock_page_watch(local_clock_page(cluster, i), cluster->nodes[i].client_port);
  }
}

static void count(struct present *present, const char *name, bool applies) {
  size_t i = 0;
  while (i < present->evidence_count && strcmp(present->evidence[i].name, name) != 0)
    i++;
  assert(i < ARRAY_SIZE(present->evidence));
  if (i == present->evidence_count)
    present->evidence[present->evidence_count++] = (struct aim_number){name, 0};
  present->evidence[i].value += applies;
}

static void measure_server(struct server *server, const struct cluster_node *node, struct present *present) {
  const unsigned touches = present->plan.fault->touches;
  if ((touches & TOUCHES_PROCESSES) && server->listener != 0)
    count(present, "servers_missed",
          port_listener(node) == server->listener && !port_is_within_reach(node, server->listener));
  if (touches & TOUCHES_CLOCKS)
    count(present, "clocks_read", has_read_clock(server, node));
  if (touches & (TOUCHES_DISKS | TOUCHES_STORED)) {
    sample_disk(server, node);
    count(present, "disks_written", server->has_written);
    count(present, "disks_synced", server->has_synced);
  }
}

void servers_measure(struct servers *servers, struct cluster *cluster, struct present *present) {
  for (size_t i = 0; i < cluster->size; i++) {
    if (present->aim.targets[i] && is_inspected(cluster))
      measure_server(&servers->of[i], &cluster->nodes[i], present);
    if (present->aim.targets[i] && present->plan.fault->kind == FAULT_OLD_BUILD)
      count(present, "old_builds_up", is_up(&servers->of[i], &cluster->nodes[i]));
  }
}

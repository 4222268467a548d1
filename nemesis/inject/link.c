/* link.c: shapes the traffic between nodes, or with their clients, according to the aim's parameters. */
#include <math.h>

#include "nemesis/inject/fault_ops.h"

/* The parameters are in the nodes' time. In fast time, a delay would otherwise exceed every timeout. */
static struct link_shape shape_of(const struct aim *aim, int64_t speed) {
  return (struct link_shape){.delay_ns = aim_get_ns(aim, "delay_ms") / speed,
                             .jitter_ns = aim_get_ns(aim, "jitter_ms") / speed,
                             .loss = aim_get(aim, "loss_percent") / 100,
                             .duplicate = aim_get(aim, "duplicate_percent") / 100,
                             .reorder = aim_get(aim, "reorder_percent") / 100,
                             .corrupt = aim_get(aim, "corrupt_percent") / 100,
                             .rate_bytes_per_s = (uint64_t)(aim_get(aim, "rate_kb_per_s") * 1000)};
}

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const struct link_shape shape = shape_of(aim, cluster->speed);
  return cluster_shape_links(cluster, &shape, aim->shaped, error);
}

static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  (void)aim;
  size_t shaped;
  struct link_counters counters;
  int status = cluster_shape_links(cluster, NULL, NULL, error);
  if (status == 0)
    status = cluster_count_shapes(cluster, &shaped, &counters, error);
  if (status == 0 && shaped > 0)
    return error_set(error, ERR_IO, "%zu links are still shaped", shaped);
  return status;
}

static size_t measure(struct cluster *cluster, const struct aim *aim,
                      struct aim_number evidence[AIM_NUMBERS_MAX]) {
  (void)aim;
  size_t shaped, count = 0;
  struct link_counters c;
  if (cluster_count_shapes(cluster, &shaped, &c, NULL) != 0)
    return 0;
  const struct aim_number all[] = {{"packets_seen", (double)c.seen},
                                   {"packets_lost", (double)c.lost},
                                   {"packets_duplicated", (double)c.duplicated},
                                   {"packets_reordered", (double)c.reordered},
                                   {"packets_corrupted", (double)c.corrupted},
                                   {"packets_delayed", (double)c.delayed},
                                   {"packets_overflowed", (double)c.overflowed}};
  _Static_assert(ARRAY_SIZE(all) <= AIM_NUMBERS_MAX, "every counter must fit into the evidence");
  for (size_t i = 0; i < ARRAY_SIZE(all); i++)
    if (i == 0 || all[i].value > 0)
      evidence[count++] = all[i];
  return count;
}

const struct fault_ops shape_ops = {.install = install, .measure = measure, .heal = heal};

/* ---- The links of clients ---- */

static int install_at_clients(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const size_t nodes = cluster_size(cluster);
  const struct link_shape dead = {.loss = 1}, shape = shape_of(aim, cluster->speed);
  bool shaped[CLUSTER_NODES_MAX * CLUSTER_NODES_MAX] = {0};
  for (size_t i = 0; i < nodes; i++)
    shaped[i * nodes + i] = aim->targets[i];
  return cluster_shape_links(cluster, aim->fault->kind == FAULT_LINK_CLIENTS_CUT ? &dead : &shape, shaped,
                             error);
}

const struct fault_ops clients_ops = {.install = install_at_clients, .measure = measure, .heal = heal};

/* ---- Slow close ----
 *
 * Every 250 ms the bandwidth drops to a quarter, until almost nothing gets through. Connections stay open but
 * their data barely arrives, so a node that waits for a connection error waits for a long time. */

#define THROTTLE_FACTOR 4
#define MIN_BYTES_PER_S 100

static int act_throttle(struct cluster *cluster, const struct facts *facts, const struct aim *aim,
                        size_t step, struct error *error) {
  (void)facts;
  struct link_shape shape = shape_of(aim, cluster->speed);
  for (size_t i = 0; i <= step && shape.rate_bytes_per_s > MIN_BYTES_PER_S; i++)
    shape.rate_bytes_per_s /= THROTTLE_FACTOR;
  const bool at_minimum = shape.rate_bytes_per_s <= MIN_BYTES_PER_S;
  if (at_minimum)
    shape.rate_bytes_per_s = MIN_BYTES_PER_S;
  const int status = cluster_shape_links(cluster, &shape, aim->shaped, error);
  if (status != 0)
    return status;
  return at_minimum ? ACT_OVER : 0;
}

const struct fault_ops slow_close_ops = {
    .install = install, .act = act_throttle, .measure = measure, .heal = heal};

/* -- Flapping: links go down and up repeatedly ----------------------------------------------------------- */

static int set_flap(struct cluster *cluster, const struct aim *aim, bool down, struct error *error) {
  static const bool none[CLUSTER_NODES_MAX * CLUSTER_NODES_MAX];
  const struct link_shape dead = {.loss = 1};
  return cluster_shape_links(cluster, &dead, down ? aim->shaped : none, error);
}

static int install_flap(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return set_flap(cluster, aim, true, error);
}

static bool is_down(const struct aim *aim, size_t step) {
  const double at_ms = (double)aim->fault->act_every_ns / (double)NS_PER_MS * (double)step;
  return fmod(at_ms, aim_get(aim, "down_ms") + aim_get(aim, "up_ms")) < aim_get(aim, "down_ms");
}

/* Toggles the links when it is time. This happens too often to log each time; the aim's parameters describe
 * the pattern. */
static int act_flap(struct cluster *cluster, const struct facts *facts, const struct aim *aim, size_t step,
                    struct error *error) {
  (void)facts;
  const bool down = is_down(aim, step + 1);
  if (down == is_down(aim, step))
    return ACT_QUIET;
  const int status = set_flap(cluster, aim, down, error);
  return status != 0 ? status : ACT_QUIET;
}

const struct fault_ops flap_ops = {
    .install = install_flap, .act = act_flap, .measure = measure, .heal = heal};

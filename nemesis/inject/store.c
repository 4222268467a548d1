/* store.c: makes the masters' shared store slow, hung, failing, full or stale. */
#include "nemesis/inject/fault_ops.h"

static size_t measure(struct cluster *cluster, const struct aim *aim,
                      struct aim_number evidence[AIM_NUMBERS_MAX]) {
  struct disk_counters sum = {0}, counters;
  bool ignored;
  for (size_t i = 0; i < cluster_size(cluster); i++)
    if (aim->targets[i] && cluster_inspect_store(cluster, i, &counters, &ignored, NULL) == 0)
      sum = disk_counters_sum(&sum, &counters);
  switch (aim->fault->kind) {
  case FAULT_STORE_SLOW:
    evidence[0] = (struct aim_number){"calls_delayed", (double)(sum.syncs_delayed + sum.reads_delayed)};
    break;
  case FAULT_STORE_HANG:
    evidence[0] = (struct aim_number){"nodes_waiting", (double)sum.held};
    break;
  case FAULT_STORE_ERROR:
    evidence[0] = (struct aim_number){"calls_failed", (double)sum.write_errors};
    break;
  case FAULT_STORE_FULL:
    evidence[0] = (struct aim_number){"calls_refused", (double)sum.no_space};
    break;
  default:
    evidence[0] = (struct aim_number){"answers_believed", (double)sum.kept};
  }
  return 1;
}

static int set_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  return cluster_set_store(cluster, node, what, error);
}

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const int64_t delay_ns = aim_get_ns(aim, "delay_ms");
  const struct disk_fault fault = {.sync_delay_ns = delay_ns,
                                   .read_delay_ns = delay_ns,
                                   .hangs = aim->fault->kind == FAULT_STORE_HANG,
                                   .write_error = aim_get(aim, "chance"),
                                   .full = aim->fault->kind == FAULT_STORE_FULL,
                                   .late_ns = aim_get_ns(aim, "late_ms"),
                                   .draw = (uint64_t)aim_get(aim, "draw")};
  return for_targets(cluster, aim, IN_ANY_STATE, set_one, &fault, error);
}

/* Stale entries stay in the node's cache until they expire; wait for that. */
static int await_cache_expiry(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  struct disk_counters ignored;
  bool is_late;
  (void)what;
  const int status = cluster_inspect_store(cluster, node, &ignored, &is_late, error);
  if (status != 0)
    return status;
  return is_late ? GOES_ON : 0;
}

static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const int status = for_targets(cluster, aim, IN_ANY_STATE, set_one, NULL, error);
  return status != 0 ? status : for_targets(cluster, aim, IN_ANY_STATE, await_cache_expiry, NULL, error);
}

const struct fault_ops store_fault_ops = {.install = install, .measure = measure, .heal = heal};

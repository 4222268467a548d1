/* disk.c: power losses, failing and slow calls, and corruption on the disks of nodes.
 *
 * Corruption hits one node. For the reference master it hits the tables or the first quarter of a log
 * segment, never the end of the log: damage there looks like a torn write, which any log drops. For other
 * systems it hits the files that the description's `corrupt` selects.
 *
 * A node that refuses to start gets its bytes back at the heal. It is not wiped, because a node that forgets
 * its votes and entries can make a correct cluster lose data. */
#include "nemesis/inject/fault_ops.h"

/* Minimum size of a log segment to corrupt. A write is at most 8 MiB, so the first quarter of such a segment
 * cannot be part of the last write. */
#define LOG_LEAST (11u << 20)

/* Sums the fault's effects over the disks of all targets. */
static size_t measure(struct cluster *cluster, const struct aim *aim,
                      struct aim_number evidence[AIM_NUMBERS_MAX]) {
  struct disk_counters sum = {0}, counters;
  for (size_t i = 0; i < cluster_size(cluster); i++)
    if (aim->targets[i] && cluster_count_disk(cluster, i, &counters, NULL) == 0)
      sum = disk_counters_sum(&sum, &counters);
  switch (aim->fault->kind) {
  case FAULT_POWER_LOSS:
  case FAULT_POINT_POWER_LOSS:
    evidence[0] = (struct aim_number){"bytes_lost", (double)sum.bytes_lost};
    evidence[1] = (struct aim_number){"names_lost", (double)sum.names_lost};
    evidence[2] = (struct aim_number){"writes_torn", (double)sum.writes_torn};
    evidence[3] = (struct aim_number){"syncs_torn", (double)sum.syncs_torn};
    return 4;
  case FAULT_DISK_FULL:
  case FAULT_DISK_QUOTA:
    evidence[0] = (struct aim_number){"calls_refused", (double)sum.no_space};
    return 1;
  case FAULT_DISK_SLOW:
    evidence[0] = (struct aim_number){"syncs_delayed", (double)sum.syncs_delayed};
    return 1;
  case FAULT_DISK_ROT:
    evidence[0] = (struct aim_number){"bytes_rotten", (double)sum.bytes_rotten};
    return 1;
  case FAULT_DISK_ERROR_ONCE:
    evidence[0] = (struct aim_number){"calls_failed", (double)sum.once};
    return 1;
  default:
    evidence[0] =
        (struct aim_number){"calls_failed", (double)(sum.read_errors + sum.write_errors + sum.sync_errors)};
    return 1;
  }
}

static uint64_t draw_of(const struct aim *aim) {
  return (uint64_t)aim_get(aim, "draw");
}

/* -- Power loss ------------------------------------------------------------------------------------------ */

static int lose_power(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const struct disk_loss loss = {.keeps = (enum disk_keeps)aim_get(aim, "keeps"), .draw = draw_of(aim)};
  return cluster_lose_power(cluster, aim->targets, &loss, error);
}

const struct fault_ops power_loss_ops = {.install = lose_power, .measure = measure, .heal = start_targets};

/* -- Failing and slow calls ------------------------------------------------------------------------------ */

static int set_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  return cluster_set_disk(cluster, node, what, error);
}

static int install(struct cluster *cluster, const struct aim *aim, struct error *error) {
  const enum fault_kind kind = aim->fault->kind;
  const double chance = aim_get(aim, "chance");
  const bool once = kind == FAULT_DISK_ERROR_ONCE;
  const struct disk_fault fault = {
      .full = kind == FAULT_DISK_FULL || kind == FAULT_DISK_QUOTA,
      .full_for_all = aim_get(aim, "for_all") > 0,
      .quota = kind == FAULT_DISK_QUOTA,
      .sync_delay_ns = aim_get_ns(aim, "delay_ms") / cluster->speed,
      .sync_error = kind == FAULT_DISK_ERROR_SYNC ? chance : 0,
      .write_error = kind == FAULT_DISK_ERROR_WRITE ? chance : 0,
      .read_error = kind == FAULT_DISK_ERROR_READ ? chance : 0,
      .once = {.at = once, .anywhere = once, .number = (int)aim_get(aim, "errno")},
      .draw = draw_of(aim)};
  return for_targets(cluster, aim, IN_ANY_STATE, set_one, &fault, error);
}

/* Clears the disk faults. The nemesis restarts the nodes that exited because of them. */
static int heal(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return for_targets(cluster, aim, IN_ANY_STATE, set_one, NULL, error);
}

const struct fault_ops disk_fault_ops = {.install = install, .measure = measure, .heal = heal};

/* -- Corruption ------------------------------------------------------------------------------------------ */

static int rot_files(struct cluster *cluster, size_t node, const struct aim *aim, struct disk_rot files,
                     struct error *error) {
  files.cut = aim_get(aim, "cut") > 0;
  files.draw = draw_of(aim);
  return cluster_rot_disk(cluster, node, &files, error);
}

/* Corrupts a log segment if the parameter `of_log` is positive, otherwise a table file. Falls back to the
 * other kind if no file of that kind qualifies. */
static int rot_master(struct cluster *cluster, size_t node, const struct aim *aim, struct error *error) {
  const struct disk_rot kinds[] = {{.pattern = "tables/rows-*/*.sst"},
                                   {.pattern = "journal/log-*", .least = LOG_LEAST, .share = 0.25}};
  const size_t first = aim_get(aim, "of_log") > 0;
  const int status = rot_files(cluster, node, aim, kinds[first], error);
  return status == ERR_UNAVAILABLE ? rot_files(cluster, node, aim, kinds[1 - first], error) : status;
}

static int rot_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  const struct system_description *system = cluster->system;
  const struct disk_rot described = {.pattern = system->corrupt ? system->corrupt : "*"};
  const int status = system->ours && !system->corrupt ? rot_master(cluster, node, what, error)
                                                      : rot_files(cluster, node, what, described, error);
  return status != 0 ? status : cluster_start(cluster, node, error);
}

static int restore_one(struct cluster *cluster, size_t node, const void *what, struct error *error) {
  (void)what;
  int status = DOWN & IN_STATE(cluster_node_state(cluster, node)) ? 0 : cluster_kill(cluster, node, error);
  if (status == 0)
    status = cluster_restore_disk(cluster, node, error);
  return status != 0 ? status : cluster_start(cluster, node, error);
}

static int install_rot(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return for_targets(cluster, aim, IN_ANY_STATE, rot_one, aim, error);
}

static int heal_rot(struct cluster *cluster, const struct aim *aim, struct error *error) {
  return for_targets(cluster, aim, IN_ANY_STATE, restore_one, NULL, error);
}

const struct fault_ops rot_ops = {.install = install_rot, .measure = measure, .heal = heal_rot};

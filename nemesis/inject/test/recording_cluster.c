/* recording_cluster.c: see recording_cluster.h. */
#include "nemesis/inject/test/recording_cluster.h"

#include <stdarg.h>
#include <stdio.h>

#include "nemesis/inject/member_changes.h"

#define UNUSED __attribute__((unused))
#define NODES (RECORDING_MEMBERS + 1)

static struct bytes calls;
static enum node_state states[NODES];
static int64_t now_ms;

struct cluster *recording_reset(void) {
  static const struct system_description system = {.traits = {.reports_status = true,
                                                              .reports_snapshots = true,
                                                              .changes_members = true,
                                                              .is_self_contained = true},
                                                   .ours = true};
  static struct cluster cluster = {.system = &system, .speed = 1};
  for (size_t i = 0; i < NODES; i++)
    states[i] = i < RECORDING_MEMBERS ? NODE_RUNNING : NODE_STOPPED;
  bytes_clear(&calls);
  now_ms = 0;
  return &cluster;
}

void recording_set_time(int64_t ms) {
  now_ms = ms;
}

const char *recording_text(void) {
  return calls.size > 0 ? (const char *)calls.data : "";
}

__attribute__((format(printf, 1, 2))) static int record(const char *format, ...) {
  char call[200];
  va_list arguments;
  va_start(arguments, format);
  vsnprintf(call, sizeof call, format, arguments);
  va_end(arguments);
  if (now_ms > 0)
    bytes_append_format(&calls, "%d ms: ", (int)now_ms);
  bytes_append_format(&calls, "%s; ", call);
  now_ms = 0;
  return 0;
}

static void record_if_set(const char *name, double value) {
  if (value != 0)
    record("%s %g", name, value);
}

static double ms_of(int64_t ns) {
  return (double)ns / (double)NS_PER_MS;
}

/* ---- Processes ---- */

static int change(const char *verb, size_t node, enum node_state state) {
  states[node] = state;
  return record("%s n%zu", verb, node + 1);
}

static int change_many(const char *verb, const bool *nodes, enum node_state state) {
  for (size_t i = 0; i < NODES; i++)
    if (nodes[i])
      change(verb, i, state);
  return 0;
}

size_t cluster_size(const struct cluster *cluster UNUSED) {
  return NODES;
}

size_t cluster_initial_size(const struct cluster *cluster UNUSED) {
  return RECORDING_MEMBERS;
}

enum node_state cluster_node_state(const struct cluster *cluster UNUSED, size_t node) {
  return states[node];
}

int cluster_start(struct cluster *cluster UNUSED, size_t node, struct error *error UNUSED) {
  return change("start", node, NODE_RUNNING);
}

int cluster_kill(struct cluster *cluster UNUSED, size_t node, struct error *error UNUSED) {
  return change("kill", node, NODE_STOPPED);
}

int cluster_kill_held(struct cluster *cluster UNUSED, const bool *nodes, bool is_early UNUSED,
                      struct error *error UNUSED) {
  return change_many("kill held", nodes, NODE_STOPPED);
}

int cluster_kill_many(struct cluster *cluster UNUSED, const bool *nodes, struct error *error UNUSED) {
  return change_many("kill", nodes, NODE_STOPPED);
}

const char *cluster_node_name(const struct cluster *cluster UNUSED, size_t node UNUSED) {
  return "node";
}

int cluster_resume(struct cluster *cluster UNUSED, size_t node, struct error *error UNUSED) {
  return change("resume", node, NODE_RUNNING);
}

int cluster_pause_many(struct cluster *cluster UNUSED, const bool *nodes, struct error *error UNUSED) {
  return change_many("pause", nodes, NODE_PAUSED);
}

int cluster_set_limit(struct cluster *cluster UNUSED, size_t node, enum limit limit, double more,
                      struct error *error UNUSED) {
  return record("n%zu gets %g %s", node + 1, more, limit == LIMIT_MEMORY ? "bytes" : "descriptors");
}

int cluster_set_clock(struct cluster *cluster UNUSED, size_t node, const struct clock_setting *setting,
                      struct error *error UNUSED) {
  return record("clock n%zu %+g ms rate %g", node + 1, ms_of(setting->offset_ns), setting->rate);
}

/* ---- Links ---- */

static int record_links(const char *verb, const bool *links, bool affected) {
  char list[NODES * NODES * 4] = " nothing";
  for (int from = 0, used = 0; from < RECORDING_MEMBERS; from++)
    for (int to = 0; to < RECORDING_MEMBERS; to++)
      if (links[to * NODES + from] == affected)
        used += snprintf(list + used, sizeof list - (size_t)used, " %d>%d", from + 1, to + 1);
  return record("%s%s", verb, list);
}

int cluster_set_links(struct cluster *cluster UNUSED, const bool *hears, struct error *error UNUSED) {
  return record_links("cut", hears, false);
}

int cluster_open_links(struct cluster *cluster UNUSED, struct error *error UNUSED) {
  return record("cut nothing");
}

int cluster_count_rules(struct cluster *cluster UNUSED, size_t *rules, uint64_t *dropped,
                        struct error *error UNUSED) {
  *rules = *dropped = 0;
  return 0;
}

int cluster_shape_links(struct cluster *cluster UNUSED, const struct link_shape *shape, const bool *shaped,
                        struct error *error UNUSED) {
  record_links("shape", shaped, true);
  record_if_set("delay", ms_of(shape->delay_ns));
  record_if_set("jitter", ms_of(shape->jitter_ns));
  record_if_set("loss", shape->loss);
  record_if_set("duplicate", shape->duplicate);
  record_if_set("reorder", shape->reorder);
  record_if_set("corrupt", shape->corrupt);
  record_if_set("bytes/s", (double)shape->rate_bytes_per_s);
  return 0;
}

/* ---- Disks ---- */

static int record_disk(const char *device, size_t node, const struct disk_fault *fault) {
  record("%s n%zu%s%s%s", device, node + 1, fault->full ? " full" : "", fault->quota ? " quota" : "",
         fault->full_for_all ? " for all" : "");
  record_if_set("sync delay", ms_of(fault->sync_delay_ns));
  record_if_set("read delay", ms_of(fault->read_delay_ns));
  record_if_set("late", ms_of(fault->late_ns));
  record_if_set("sync errors", fault->sync_error);
  record_if_set("write errors", fault->write_error);
  record_if_set("read errors", fault->read_error);
  record_if_set("errno", fault->once.number);
  record_if_set("draw", (double)fault->draw);
  return 0;
}

int cluster_set_disk(struct cluster *cluster UNUSED, size_t node, const struct disk_fault *fault,
                     struct error *error UNUSED) {
  return record_disk("disk", node, fault);
}

int cluster_set_store(struct cluster *cluster UNUSED, size_t node, const struct disk_fault *fault,
                      struct error *error UNUSED) {
  return record_disk("store", node, fault);
}

int cluster_lose_power(struct cluster *cluster UNUSED, const bool *nodes, const struct disk_loss *loss,
                       struct error *error UNUSED) {
  static const char *const kept[] = {[KEEPS_NOTHING] = "nothing",
                                     [KEEPS_PREFIX] = "a prefix",
                                     [KEEPS_SUBSET] = "a subset",
                                     [KEEPS_GAPLESS_SUBSET] = "a gapless subset"};
  change_many("power off", nodes, NODE_STOPPED);
  return record("keep %s; draw %d", kept[loss->keeps], (int)loss->draw);
}

int cluster_rot_disk(struct cluster *cluster UNUSED, size_t node, const struct disk_rot *rot,
                     struct error *error UNUSED) {
  return record("%s n%zu %s; draw %d", rot->cut ? "truncate" : "flip", node + 1, rot->pattern,
                (int)rot->draw);
}

/* ---- Members ---- */

enum member_role membership_role(const struct membership *membership UNUSED, size_t node) {
  return node < RECORDING_MEMBERS ? MEMBER_ROLE_VOTER : MEMBER_ROLE_NONE;
}

void membership_want(struct membership *membership UNUSED, size_t node, enum member_role role) {
  static const char *const roles[] = {
      [MEMBER_ROLE_NONE] = "remove", [MEMBER_ROLE_STANDBY] = "standby", [MEMBER_ROLE_VOTER] = "voter"};
  record("%s n%zu", roles[role], node + 1);
}

void membership_let_stop(struct membership *membership UNUSED, size_t node) {
  record("stop n%zu", node + 1);
}

void membership_want_wipe(struct membership *membership UNUSED, size_t node) {
  record("wipe n%zu", node + 1);
}

void membership_want_leader(struct membership *membership UNUSED, int node) {
  record("leader n%d", node + 1);
}

bool membership_ask_to_demote(struct membership *membership UNUSED, size_t asked, size_t voter) {
  return record("n%zu demotes n%zu", asked + 1, voter + 1) == 0;
}

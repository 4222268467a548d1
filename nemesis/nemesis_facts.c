/* nemesis_facts.c: describes a real cluster to the schedule, and checks requested faults against it. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/inject/fault_ops.h"
#include "nemesis/inject/member_changes.h"
#include "nemesis/nemesis_internal.h"

/* An earlier answer may come from the node's previous process, or from one that is about to refuse its data.
 */
#define EARLIEST_RETURN_NS (400 * NS_PER_MS)

struct roles nemesis_roles_of(const struct system_description *system, size_t nodes) {
  struct roles roles = {0};
  for (; roles.count < system->role_count && system->roles[roles.count].name; roles.count++) {
    roles.names[roles.count] = system->roles[roles.count].name;
    roles.serves[roles.count] = system->roles[roles.count].serves;
  }
  for (size_t i = 0; i < nodes; i++)
    roles.of[i] = system_role_of(system, nodes, i);
  return roles;
}

/* Returns the facts that do not change while the cluster runs. */
static struct facts fixed_facts(const struct cluster *cluster) {
  struct facts facts = {.nodes = cluster_size(cluster),
                        .leaderless = !cluster->system->reports_primary,
                        .initial_members = cluster_initial_size(cluster),
                        .external = cluster->system->external,
                        .has_commands = cluster->inject.command != NULL,
                        .roles = nemesis_roles_of(cluster->system, cluster_initial_size(cluster))};
  for (int i = 0; i < CAPABILITIES; i++)
    facts.lacks[i] = cluster_lacks(cluster, (enum capability)i);
  return facts;
}

bool nemesis_cannot_inject(const struct cluster *cluster, const char *fault, struct error *why) {
  const struct facts facts = fixed_facts(cluster);
  const struct fault *found = catalogue_find(fault);
  assert(found);
  return fault_unsuitable(found, &facts, why);
}

struct facts nemesis_facts(const struct nemesis *nemesis) {
  const struct membership *membership = nemesis->cluster->membership;
  struct facts facts = fixed_facts(nemesis->cluster);
  facts.has_shards = nemesis->has_shards;
  facts.old_primary = nemesis->old_primary;
  for (size_t i = 0; i < facts.nodes; i++) {
    facts.free[i] = cluster_node_state(nemesis->cluster, i) == NODE_RUNNING;
    facts.node[i] = nemesis->nodes[i];
    if (!facts.lacks[CAN_UPGRADE])
      facts.upgrade[i] = nemesis->cluster->nodes[i].awaits_upgrade ? UPGRADE_DUE : UPGRADE_DONE;
    facts.outside[i] = membership && membership_role(membership, i) == MEMBER_ROLE_NONE;
    facts.standby[i] = membership && membership_role(membership, i) == MEMBER_ROLE_STANDBY;
  }
  /* The leaders of shards take turns as the primary. */
  facts.primary = facts.has_shards ? facts_next_leader(&facts, nemesis->last_shard_primary + 1, facts.free)
                                   : nemesis->primary;
  return facts;
}

bool nemesis_holds(const struct nemesis *nemesis, size_t node, unsigned touches) {
  const struct schedule *schedule = &nemesis->schedule;
  for (size_t i = 0; i < schedule->present_count; i++) {
    const struct fault *fault = schedule->present[i].plan.fault;
    if (schedule->present[i].aim.targets[node] && !schedule_is_admin(schedule, fault) &&
        ((fault->touches & touches) || fault->may_exit))
      return true;
  }
  return false;
}

bool nemesis_is_held(void *context, size_t node) {
  return nemesis_holds(context, node, TOUCHES_PROCESSES | TOUCHES_DISKS | TOUCHES_STORED | TOUCHES_LIMITS);
}

bool nemesis_is_back(void *context, size_t node) {
  struct nemesis *nemesis = context;
  const struct cluster *cluster = nemesis->cluster;
  const struct system_description *system = cluster->system;
  const int64_t since_ns = cluster->nodes[node].started_ns + EARLIEST_RETURN_NS;
  if (cluster_node_state(cluster, node) != NODE_RUNNING || time_monotonic_ns() < since_ns)
    return false;
  if (system->reports_primary && system->roles[system_role_of(system, cluster->initial_members, node)].serves)
    return nemesis->nodes[node].known && nemesis->answered_ns[node] > since_ns;
  return servers_is_up(&nemesis->servers, cluster, node);
}

int nemesis_read_schedule(const char *path, size_t nodes, struct script *script, struct error *error) {
  struct bytes text = {0};
  int status = file_read(path, &text, error);
  if (status == 0)
    status = script_read((const char *)text.data, text.size, path, &nodes, script, error);
  bytes_free(&text);
  return status;
}

int nemesis_schedule_needs(const char *path, size_t nodes, unsigned *needs, struct error *error) {
  struct script script = {0};
  const int status = nemesis_read_schedule(path, nodes, &script, error);
  *needs = 0;
  for (size_t i = 0; i < script.count; i++)
    *needs |= script.entries[i].fault->needs;
  script_free(&script);
  return status;
}

json_t *nemesis_read_places(const char *path, struct error *error) {
  json_error_t cause = {0};
  json_t *result = json_load_file(path, 0, &cause);
  json_t *rows = json_object_get(json_object_get(result, "crash_points"), "places");
  rows = json_is_array(rows) ? json_incref(rows) : NULL;
  if (!rows)
    error_set(error, ERR_BAD_INPUT, "--places %s: %s; name the result.json of a run with crash points", path,
              result ? "it has no crash_points" : shown(cause.text));
  json_decref(result);
  return rows;
}

bool nemesis_shares_temporary(const struct system_description *system) {
  return cluster_shares_temporary(system);
}

unsigned nemesis_unobservable_counters(const struct cluster *cluster) {
  const struct system_description *system = cluster->system;
  const unsigned logs = cluster->local && !system->external ? 0 : BLIND_TO_LOGS;
  const unsigned snapshots = system->traits.reports_snapshots ? 0 : 1u << COUNTER_SNAPSHOT;
  if (system->traits.reports_status)
    return logs | snapshots;
  return logs | snapshots | 1u << COUNTER_LOG_INDEX |
         (system->reports_primary ? 0 : 1u << COUNTER_ELECTION | 1u << COUNTER_TERM);
}

int nemesis_schedule_visit(const char *path, const struct cluster *cluster, schedule_visitor *visit,
                           void *context, struct error *error) {
  struct script script = {.blind_to = nemesis_unobservable_counters(cluster)};
  const int status = nemesis_read_schedule(path, cluster_initial_size(cluster), &script, error);
  for (size_t i = 0; status == 0 && i < script.count; i++) {
    const struct planned_fault *entry = &script.entries[i];
    struct error why = {0};
    visit(context, i + 1, &entry->fault->description, entry->optional,
          script_cannot_observe(&script, &entry->on, &why) ? why.message : NULL);
  }
  script_free(&script);
  return status;
}

int nemesis_check_roles(const struct system_description *system, size_t nodes,
                        const struct nemesis_options *options, struct error *error) {
  struct facts facts = {.nodes = nodes, .roles = nemesis_roles_of(system, nodes)};
  struct script script = {0};
  int status = catalogue_check_roles(options->families, &facts, error);
  if (status == 0 && options->follow_ups)
    status = fault_follow_ups_check(options->follow_ups, error)
                 ?: catalogue_check_roles(options->follow_ups, &facts, error);
  struct round_plan plan;
  if (status == 0 && options->rounds)
    status = round_plan_parse(options->rounds, &plan, error)
                 ?: round_plan_check(&plan, options->families, &facts, error);
  for (size_t i = 0; status == 0 && options->paces && options->paces[i]; i++) {
    char *list = xstrdup(options->paces[i]);
    list[strcspn(list, "=")] = '\0';
    status = catalogue_check_roles(list, &facts, error);
    free(list);
  }
  if (status == 0 && options->schedule)
    status = nemesis_read_schedule(options->schedule, nodes, &script, error);
  for (size_t i = 0; status == 0 && i < script.count; i++) {
    struct error why = {0};
    facts.role = script.entries[i].role;
    if (facts.role[0] && role_unsuitable(script.entries[i].fault, &facts, &why))
      status = error_set(error, ERR_BAD_INPUT, "%s: fault %zu: %s", options->schedule, i + 1, why.message);
  }
  script_free(&script);
  return status;
}

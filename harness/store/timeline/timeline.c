#include "harness/store/timeline/timeline.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/formats/formats.h"
#include "harness/common/document.h"
#include "harness/store/timeline/groups.h"
#include "nemesis/schedule/fault.h"

#define SECONDS_PER_DAY 86400

static void join_targets(const json_t *event, char *out, size_t size) {
  size_t used = 0, i;
  const json_t *target;
  out[0] = '\0';
  json_array_foreach(json_object_get(event, "targets"), i, target) {
    const char *text = json_string_value(target);
    const int length = snprintf(out + used, size - used, "%s%s", i > 0 ? " " : "", text ? text : "?");
    if (length < 0 || (size_t)length >= size - used)
      return;
    used += (size_t)length;
  }
}

static struct timeline_fault *open_fault(struct timeline *timeline, int64_t number) {
  for (size_t i = timeline->fault_count; i > 0; i--) {
    struct timeline_fault *fault = &timeline->faults[i - 1];
    if (!fault->skipped && fault->healed_ns == 0 && fault->number == number)
      return fault;
  }
  return NULL;
}

/* Records that a later step of an active fault crashed a node, or failed. */
static void take_act(struct timeline *timeline, const json_t *event) {
  struct timeline_fault *open = open_fault(timeline, document_integer(event, "number", 0));
  const char *reason = document_string(event, "reason", NULL);
  json_t *crash = json_object_get(event, "crash");
  if (open && crash && !json_equal(crash, open->crash)) {
    json_decref(open->crash);
    open->crash = json_incref(crash);
    open->crashed_ns = document_integer(event, "time_ns", 0);
  }
  if (!open || !reason)
    return;
  open->partial = true;
  text_format(open->reason, sizeof open->reason, "%s", reason);
}

/* Returns a count of a heal's evidence, or 0 if it is absent or out of range. */
static int64_t evidence_count(const json_t *evidence, const char *name) {
  const double count = document_number(evidence, name, 0);
  return count > 0 && count <= INT32_MAX ? (int64_t)count : 0;
}

static void take_heal(struct timeline_fault *fault, const json_t *event, int64_t time_ns) {
  const char *no_effect = document_string(event, "no_effect", NULL);
  fault->healed_ns = time_ns;
  fault->ended_ns = document_integer(event, "drift_ended_ns", time_ns);
  fault->heal_began_ns = document_integer(event, "heal_began_ns", 0);
  json_decref(fault->evidence);
  const json_t *evidence = fault->evidence = json_incref(json_object_get(event, "evidence"));
  fault->writes_torn = evidence_count(evidence, "writes_torn");
  fault->syncs_torn = evidence_count(evidence, "syncs_torn");
  fault->awaited_failover = document_boolean(event, "awaited_failover", false);
  fault->idle = no_effect != NULL;
  if (no_effect)
    text_format(fault->reason, sizeof fault->reason, "%s", no_effect);
}

static void take_fault(struct timeline *timeline, json_t *event, int64_t time_ns) {
  struct timeline_fault fault = {.installed_ns = time_ns, .number = document_integer(event, "number", 0)};
  const char *phase = document_string(event, "phase", "");
  snprintf(fault.name, sizeof fault.name, "%s", document_string(event, "fault", "?"));
  snprintf(fault.family, sizeof fault.family, "%s", document_string(event, "family", fault.name));
  join_targets(event, fault.targets, sizeof fault.targets);
  if (strcmp(phase, "healed") == 0) {
    struct timeline_fault *open = open_fault(timeline, fault.number);
    if (open)
      take_heal(open, event, time_ns);
    return;
  }
  if (strcmp(phase, "act") == 0)
    take_act(timeline, event);
  fault.skipped = strcmp(phase, "skipped") == 0;
  if (!fault.skipped && strcmp(phase, "installed") != 0)
    return;
  text_format(fault.reason, sizeof fault.reason, "%s", document_string(event, "reason", ""));
  fault.lacking = document_boolean(event, "lacking", false);
  fault.schedule_entry = document_integer(event, "told", 0);
  fault.optional = document_boolean(event, "optional", false);
  if (document_boolean(event, "admin", false))
    fault.work_began_ns = document_integer(event, "began_ns", 0);
  if (fault.skipped && fault.work_began_ns != 0)
    fault.healed_ns = time_ns;
  fault.event = json_incref(event);
  timeline->faults = xrealloc(timeline->faults, (timeline->fault_count + 1) * sizeof fault);
  timeline->faults[timeline->fault_count++] = fault;
}

static void take_primary(struct timeline *timeline, const json_t *event, int64_t time_ns) {
  struct timeline_primary primary = {.time_ns = time_ns,
                                     .term = (uint64_t)document_integer(event, "term", 0)};
  snprintf(primary.node, sizeof primary.node, "%s", document_string(event, "node", ""));
  /* A count begins at 1. Runs of the master by 6991645 have no roles, but their first term is higher. */
  timeline->counts_terms &= timeline->primary_count > 0 || primary.term <= 1;
  timeline->primaries = xrealloc(timeline->primaries, (timeline->primary_count + 1) * sizeof primary);
  timeline->primaries[timeline->primary_count++] = primary;
}

/* Adds a key to a set, which may be NULL at first, and returns the set's copy. */
static const char *intern(json_t **set, const char *key) {
  *set = *set ?: json_object();
  json_object_set_new(*set, key, json_true());
  return json_object_iter_key(json_object_iter_at(*set, key));
}

/* Adds a claim, unless it only continues one. */
static void add_leadership(struct timeline *timeline, struct timeline_leadership claim) {
  for (size_t i = timeline->leadership_count; i-- > 0;) {
    const struct timeline_leadership *last = &timeline->leaderships[i];
    if (last->group != claim.group || strcmp(last->node, claim.node) != 0)
      continue;
    if (last->gone_ns == 0)
      return;
    claim.is_repeated = !last->is_denied;
    break;
  }
  timeline->leaderships = xrealloc(timeline->leaderships, (timeline->leadership_count + 1) * sizeof claim);
  timeline->leaderships[timeline->leadership_count++] = claim;
}

static void take_role(struct timeline *timeline, const json_t *event, int64_t time_ns) {
  struct timeline_leadership claim = {
      .from_ns = time_ns, .term = (uint64_t)document_integer(event, "term", 0), .group_term = -1};
  json_t *groups = json_object_get(event, "groups"), *term;
  const bool is_standby = document_is(event, "role", "standby");
  const char *group;
  snprintf(claim.node, sizeof claim.node, "%s", document_string(event, "node", ""));
  timeline->counts_terms &= claim.term == 0;
  for (size_t i = timeline->leadership_count; i-- > 0;) {
    struct timeline_leadership *own = &timeline->leaderships[i];
    if (own->is_denied || strcmp(own->node, claim.node) != 0 ||
        (own->group && json_object_get(groups, own->group) &&
         document_integer(groups, own->group, -1) == own->group_term))
      continue;
    own->is_denied = is_standby || groups;
    if (own->gone_ns != 0)
      continue;
    const int64_t before_ns = document_integer(event, "before_ns", time_ns);
    own->last_ns = before_ns > own->from_ns ? before_ns : own->from_ns;
    own->gone_ns = time_ns;
  }
  if (is_standby)
    intern(&timeline->standbys, claim.node);
  if (!groups && document_is(event, "role", "primary"))
    add_leadership(timeline, claim);
  json_object_foreach(groups, group, term) {
    claim.group = intern(&timeline->groups, group);
    claim.group_term = document_integer(groups, group, -1);
    add_leadership(timeline, claim);
  }
}

static void take_wall_clock(struct timeline *timeline, const json_t *event, int64_t time_ns) {
  timeline->wall_clock.time_ns = time_ns;
  timeline->wall_clock.unix_ns = document_integer(event, "unix_ns", 0);
  timeline->wall_clock.utc_offset_seconds =
      document_integer(event, "utc_offset_seconds", 0) % SECONDS_PER_DAY;
}

static void take_stall(struct timeline *timeline, const json_t *event, int64_t time_ns) {
  struct timeline_stall stall = {.from_ns = document_integer(event, "began_ns", time_ns), .to_ns = time_ns};
  snprintf(stall.of, sizeof stall.of, "%s", document_string(event, "of", "?"));
  timeline->stalls = xrealloc(timeline->stalls, (timeline->stall_count + 1) * sizeof stall);
  timeline->stalls[timeline->stall_count++] = stall;
}

static void take_one_node_client(struct timeline *timeline, const json_t *event) {
  struct timeline_client client = {.process = document_integer(event, "process", -1)};
  snprintf(client.node, sizeof client.node, "n%d", (int)document_integer(event, "node", 0));
  timeline->one_node_clients =
      xrealloc(timeline->one_node_clients, (timeline->one_node_client_count + 1) * sizeof client);
  timeline->one_node_clients[timeline->one_node_client_count++] = client;
}

static void take_phase(struct timeline *timeline, const char *phase, int64_t time_ns) {
  if (strcmp(phase, "running") == 0)
    timeline->load_began_ns = time_ns;
  if (strcmp(phase, "healing") == 0)
    timeline->load_ended_ns = time_ns;
  if (strcmp(phase, "final read") == 0)
    timeline->final_read.began_ns = time_ns;
  if (strcmp(phase, "waiting for replicas to agree") == 0)
    timeline->final_read.trial_ns = time_ns;
  const bool finishes = strcmp(phase, "clients finish") == 0;
  if (finishes)
    timeline->final_read.ended_ns = time_ns;
  if (timeline->drained_ns == 0 &&
      (finishes || timeline->final_read.began_ns != 0 || strcmp(phase, "ending the load") == 0))
    timeline->drained_ns = time_ns;
}

static void take_liveness(struct timeline *timeline, json_t *event, int64_t time_ns) {
  timeline->liveness_known = true;
  timeline->liveness_known_ns = time_ns;
  timeline->live = document_boolean(event, "live", false);
  timeline->all_nodes_responded = document_boolean(event, "all_nodes_responded", false);
  if (timeline->live)
    timeline->recovered_ns = time_ns;
  if (!timeline->live && !timeline->not_live)
    timeline->not_live = json_incref(event);
}

static void take_final_read(struct timeline_final_read *read, const json_t *event) {
  const int64_t unread = document_integer(event, "unread", 0);
  read->clients++;
  read->items += document_integer(event, "items", 0);
  read->unread += unread;
  if (unread == 0)
    return;
  snprintf(read->node, sizeof read->node, "%s", document_string(event, "node", "the cluster"));
  text_format(read->error, sizeof read->error, "%s", document_string(event, "error", "unknown"));
}

static void take_data_read(struct timeline_data *data, const json_t *event) {
  data->clients++;
  data->intact += document_integer(event, "intact", 0);
  data->lost += document_integer(event, "lost", 0);
  data->unread += document_integer(event, "unread", 0);
  if (data->error[0] == '\0')
    text_format(data->error, sizeof data->error, "%s", document_string(event, "error", ""));
}

static void take_replicas(struct timeline *timeline, const json_t *event) {
  if (document_boolean(event, "comparable", false))
    timeline->replicas = document_boolean(event, "equal", false) ? REPLICAS_EQUAL : REPLICAS_DIVERGED;
  else
    timeline->replicas = REPLICAS_NOT_COMPARABLE;
  timeline->has_compared_alone = document_boolean(event, "alone", false);
  json_decref(timeline->replica_nodes);
  timeline->replica_nodes = json_incref(json_object_get(event, "nodes"));
}

static void take_done(struct timeline *timeline, const json_t *event) {
  timeline->paged_listings += document_integer(event, "paged_listings", 0);
  timeline->named_oks += evidence_count(event, "named_oks");
  timeline->oks += evidence_count(event, "ok");
}

static void collect(json_t **events, json_t *event) {
  if (!*events)
    *events = json_array();
  json_array_append(*events, event);
}

static void take(struct timeline *timeline, json_t *event) {
  const char *kind = document_string(event, "event", "");
  const int64_t time_ns = document_integer(event, "time_ns", 0);
  if (strcmp(kind, "fault") == 0)
    take_fault(timeline, event, time_ns);
  else if (strcmp(kind, "primary") == 0)
    take_primary(timeline, event, time_ns);
  else if (strcmp(kind, "role") == 0)
    take_role(timeline, event, time_ns);
  else if (strcmp(kind, "wall-clock") == 0)
    take_wall_clock(timeline, event, time_ns);
  else if (strcmp(kind, "stall") == 0)
    take_stall(timeline, event, time_ns);
  else if (strcmp(kind, "one-node") == 0)
    take_one_node_client(timeline, event);
  else if (strcmp(kind, "cluster") == 0)
    timeline->node_count = json_array_size(json_object_get(event, "nodes"));
  else if (strcmp(kind, "phase") == 0)
    take_phase(timeline, document_string(event, "phase", ""), time_ns);
  else if (strcmp(kind, "interrupted") == 0)
    timeline->interrupted_ns = timeline->interrupted_ns ? timeline->interrupted_ns : time_ns;
  else if (strcmp(kind, "live") == 0)
    take_liveness(timeline, event, time_ns);
  else if (strcmp(kind, "final-read") == 0)
    take_final_read(&timeline->final_read, event);
  else if (strcmp(kind, "probe") == 0 && !timeline->probe)
    timeline->probe = json_incref(event);
  else if (strcmp(kind, "places") == 0 && !timeline->places)
    timeline->places = json_incref(event);
  else if (strcmp(kind, "outside-volumes") == 0 && !timeline->outside_volumes)
    timeline->outside_volumes = json_incref(event);
  else if (strcmp(kind, "true-rate") == 0 && !timeline->true_rate)
    timeline->true_rate = json_incref(event);
  else if (strcmp(kind, "done") == 0)
    take_done(timeline, event);
  else if (strcmp(kind, "data-read") == 0)
    take_data_read(&timeline->data, event);
  else if (strcmp(kind, "data-lost") == 0 && timeline->data.loss[0] == '\0')
    text_format(timeline->data.loss, sizeof timeline->data.loss, "%s",
                document_string(event, "message", "?"));
  else if (strcmp(kind, "duplicate-id") == 0)
    text_format(timeline->duplicate_id, sizeof timeline->duplicate_id, "%s",
                document_string(event, "message", "?"));
  else if (strcmp(kind, "members") == 0)
    text_format(timeline->members, sizeof timeline->members, "%s", document_string(event, "message", "?"));
  else if (strcmp(kind, "replicas") == 0)
    take_replicas(timeline, event);
  else if (strcmp(kind, "notice") == 0)
    collect(&timeline->notices, event);
  else if (strcmp(kind, "error") == 0)
    timeline->had_disk_failure |= document_boolean(event, "disk_failure", false);
  else if (strcmp(kind, "client-exit") == 0)
    collect(&timeline->client_exits, event);
  else if (strcmp(kind, "cold-lock") == 0)
    collect(&timeline->cold_locks, event);
  else if (strcmp(kind, "round") == 0)
    collect(&timeline->rounds, event);
  else if (strcmp(kind, "overtime") == 0)
    timeline->had_overtime = true;
  else if (strcmp(kind, "asked") == 0 && !timeline->asked)
    timeline->asked = json_incref(json_object_get(event, "faults"));
  else if (strcmp(kind, "followers") == 0 && !timeline->followers)
    timeline->followers = json_incref(json_object_get(event, "nodes"));
  else if (strcmp(kind, "unavailable") == 0 && !timeline->unavailable)
    timeline->unavailable = json_incref(json_object_get(event, "faults"));
  else if (strcmp(kind, "unavailable") == 0)
    json_object_update(timeline->unavailable, json_object_get(event, "faults"));
  else if (strcmp(kind, "awaited-write") == 0)
    timeline->awaited_write = true;
  else if (strcmp(kind, "followed") == 0 && !timeline->followed)
    timeline->followed = json_incref(event);
  else if (strcmp(kind, "violation") == 0 && !timeline->violation)
    timeline->violation = json_incref(event);
}

static void derive(struct timeline *timeline) {
  uint64_t term = 0;
  int64_t lost_ns = 0;
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    const bool known = primary->node[0] != '\0';
    if (known && primary->term > term) {
      timeline->elections += term != 0;
      term = primary->term;
    }
    if (!known && lost_ns == 0)
      lost_ns = primary->time_ns;
    if (known && lost_ns != 0) {
      if (primary->time_ns - lost_ns > timeline->longest_without_primary_ns)
        timeline->longest_without_primary_ns = primary->time_ns - lost_ns;
      lost_ns = 0;
    }
  }
  /* Count only until the clients were asked to finish; after that the masters are shutting down. */
  if (lost_ns != 0 && timeline->drained_ns - lost_ns > timeline->longest_without_primary_ns)
    timeline->longest_without_primary_ns = timeline->drained_ns - lost_ns;
}

bool timeline_fault_was_on(const struct timeline_fault *fault, int64_t from_ns, int64_t to_ns) {
  return (!fault->skipped || fault->work_began_ns != 0) && timeline_fault_began_ns(fault) <= to_ns &&
         (fault->healed_ns == 0 || fault->healed_ns >= from_ns);
}

const char *timeline_primary_at(const struct timeline *timeline, int64_t at_ns) {
  const char *name = "";
  for (size_t i = 0; i < timeline->primary_count && timeline->primaries[i].time_ns <= at_ns; i++)
    name = timeline->primaries[i].node;
  return timeline_has_shards(timeline) ? "" : name;
}

const struct timeline_fault *timeline_last_fault(const struct timeline *timeline, int64_t by_ns) {
  const struct timeline_fault *last = NULL;
  int64_t since_ns = INT64_MIN;
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (timeline_fault_was_on(&timeline->faults[i], since_ns, by_ns)) {
      last = &timeline->faults[i];
      since_ns = last->healed_ns != 0 && last->healed_ns < by_ns ? last->healed_ns : by_ns;
    }
  return last;
}

const struct timeline_fault *timeline_next_fault(const struct timeline *timeline, int64_t from_ns) {
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (timeline_fault_was_on(&timeline->faults[i], from_ns, INT64_MAX))
      return &timeline->faults[i];
  return NULL;
}

static bool names(const json_t *nodes, const char *name) {
  size_t i;
  const json_t *node;
  json_array_foreach(nodes, i, node) {
    if (json_is_string(node) && strcmp(json_string_value(node), name) == 0)
      return true;
  }
  return false;
}

/* Returns true if the node can exchange messages with fewer than a majority. The fault's "grudge" lists for
 * each node the nodes whose messages it drops, and may omit a node that drops none. */
static bool lacks_majority(const struct timeline *timeline, const struct timeline_fault *fault,
                           const char *name) {
  const json_t *grudge = json_object_get(fault->event, "grudge");
  const size_t known = json_object_size(grudge);
  const size_t nodes = timeline->node_count > known ? timeline->node_count : known;
  size_t lost = 0;
  for (size_t i = 1; i <= nodes; i++) {
    char other[24];
    snprintf(other, sizeof other, "n%zu", i);
    lost += names(json_object_get(grudge, name), other) || names(json_object_get(grudge, other), name);
  }
  return known > 0 && nodes - lost <= nodes / 2;
}

bool timeline_fault_isolates(const struct timeline *timeline, const struct timeline_fault *fault,
                             int32_t node) {
  char name[16];
  snprintf(name, sizeof name, "n%" PRId32, node);
  const size_t unheard = json_array_size(json_object_get(json_object_get(fault->event, "grudge"), name));
  return unheard > 0 && unheard + 1 == timeline->node_count;
}

bool timeline_fault_restarts(const struct timeline_fault *fault) {
  const struct fault *known = catalogue_find(fault->name);
  return known &&
         (known->kind == FAULT_KILL || known->kind == FAULT_STOP || known->kind == FAULT_POWER_LOSS ||
          known->kind == FAULT_KILL_ROLLING || known->kind == FAULT_KILL_LOOP || fault_is_crash_point(known));
}

const struct timeline_fault *timeline_next_upgrade(const struct timeline *timeline,
                                                   const struct timeline_fault *step) {
  for (size_t i = step ? (size_t)(step - timeline->faults) + 1 : 0; i < timeline->fault_count; i++)
    if (strcmp(timeline->faults[i].name, UPGRADE) == 0 && timeline->faults[i].work_began_ns != 0)
      return &timeline->faults[i];
  return NULL;
}

bool timeline_fault_cuts_power(const struct timeline_fault *fault) {
  const struct fault *known = catalogue_find(fault->name);
  return known && timeline_fault_counts(fault) &&
         (known->kind == FAULT_POWER_LOSS || known->kind == FAULT_POINT_POWER_LOSS);
}

unsigned timeline_fault_targets(const struct timeline_fault *fault) {
  unsigned targets = 0;
  for (const char *at = fault->targets; (at = strchr(at, 'n')); at++)
    if (at[1] >= '1' && at[1] <= '9')
      targets |= 1u << (at[1] - '0');
  return targets;
}

bool timeline_fault_hits(const struct timeline *timeline, const struct timeline_fault *fault, int32_t node) {
  char name[16];
  const size_t size = (size_t)snprintf(name, sizeof name, "n%" PRId32, node);
  for (const char *at = fault->targets; (at = strstr(at, name)); at += size)
    if ((at == fault->targets || at[-1] == ' ') && (at[size] == ' ' || at[size] == '\0'))
      return true;
  return lacks_majority(timeline, fault, name);
}

const char *timeline_fault_effect(const struct timeline *timeline, const struct timeline_fault *fault,
                                  int32_t node) {
  static const struct {
    const char *begins, *effect;
  } effects[] = {{"pause-", "paused"},
                 {"stop-", "stopped"},
                 {"kill-rolling", NULL}, /* These faults restart the node while they are active. */
                 {"kill-loop", NULL},
                 {"kill-", "killed and down"},
                 {"disk-power-loss-", "killed and down"}};
  char name[16];
  snprintf(name, sizeof name, "n%" PRId32, node);
  if (lacks_majority(timeline, fault, name))
    return "cut off";
  if (evidence_count(fault->evidence, "servers_missed") > 0)
    return NULL;
  for (size_t i = 0; i < ARRAY_SIZE(effects); i++)
    if (strncmp(fault->name, effects[i].begins, strlen(effects[i].begins)) == 0)
      return effects[i].effect;
  return NULL;
}

int timeline_read(const char *path, struct timeline *timeline, struct error *error) {
  struct bytes content = {0};
  *timeline = (struct timeline){.counts_terms = true};
  const int status = file_read(path, &content, error);
  if (status != 0) {
    bytes_free(&content);
    return status;
  }
  const char *at = (const char *)content.data, *limit = at + content.size;
  for (size_t line = 1; at < limit; line++) {
    const char *end = memchr(at, '\n', (size_t)(limit - at));
    json_t *event = end ? json_loadb(at, (size_t)(end - at), 0, NULL) : NULL;
    if (line == 1 && stored_upgrade(STORED_EVENTS, path, event, error) != 0) {
      json_decref(event);
      bytes_free(&content);
      return ERR_BAD_INPUT;
    }
    if (json_is_object(event)) {
      take(timeline, event);
      timeline->began_ns = timeline->began_ns ?: document_integer(event, "time_ns", 0);
      timeline->event_count++;
    } else if (timeline->defect_line == 0) {
      timeline->defect_line = line;
    }
    json_decref(event);
    at = end ? end + 1 : limit;
  }
  bytes_free(&content);
  derive(timeline);
  groups_derive(timeline);
  return 0;
}

void timeline_free(struct timeline *timeline) {
  for (size_t i = 0; i < timeline->fault_count; i++) {
    json_decref(timeline->faults[i].event);
    json_decref(timeline->faults[i].evidence);
    json_decref(timeline->faults[i].crash);
  }
  free(timeline->faults);
  free(timeline->primaries);
  free(timeline->leaderships);
  free(timeline->stalls);
  free(timeline->one_node_clients);
  json_decref(timeline->groups);
  json_decref(timeline->standbys);
  json_decref(timeline->replica_nodes);
  json_decref(timeline->followed);
  json_decref(timeline->violation);
  json_decref(timeline->notices);
  json_decref(timeline->client_exits);
  json_decref(timeline->not_live);
  json_decref(timeline->probe);
  json_decref(timeline->places);
  json_decref(timeline->outside_volumes);
  json_decref(timeline->true_rate);
  json_decref(timeline->unavailable);
  json_decref(timeline->asked);
  json_decref(timeline->rounds);
  json_decref(timeline->cold_locks);
  json_decref(timeline->followers);
  *timeline = (struct timeline){0};
}

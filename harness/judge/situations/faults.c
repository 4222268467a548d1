/* faults.c: counts the situations that faults bring about. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "harness/judge/places/places.h"
#include "harness/judge/situations/internal.h"
#include "harness/judge/verdict/requested.h"
#include "harness/store/timeline/groups.h"
#include "nemesis/schedule/rounds/round.h"
#include "nemesis/schedule/schedule.h"

#define FAULTS_LISTED_MAX 3

static void append_fault(struct bytes *list, size_t index, size_t count, const char *fault,
                         const char *reason) {
  if (index < FAULTS_LISTED_MAX)
    bytes_append_format(list, "%s%s (%s)", index > 0 ? ", " : "", fault, reason);
  else if (index == FAULTS_LISTED_MAX)
    bytes_append_format(list, " and %zu more", count - index);
}

static void add_named_fault(struct census *census, const char *name, bool is_asked) {
  const struct timeline *timeline = census->evidence->timeline;
  const struct timeline_fault *missed = requested_first_missed(timeline, name);
  const struct situation_row row = {(int64_t)requested_count_installed(timeline, name), 1, is_asked, name,
                                    .code = "missed-faults"};
  census_add(census, row, "no %s %s: %s", name, missed && missed->idle ? "took effect" : "occurred",
             requested_skip_reason(timeline, name));
}

static bool needs_several_nodes(const char *name) {
  const struct fault *faults[FAULTS_MAX];
  size_t count = 0;
  bool needs = catalogue_select(name, faults, &count, NULL) == 0 && count > 0;
  for (size_t i = 0; i < count && needs; i++)
    needs = faults[i]->nodes_min > 1;
  return needs;
}

static void count_named_fault(void *context, const char *name) {
  struct census *census = context;
  add_named_fault(census, name, false);
  /* The actions have nothing in common, so one does not stand for another. */
  const struct system_description *system = census->settings->cluster.system;
  for (size_t i = 0; strcmp(name, ACTION) == 0 && i < system->action_count; i++) {
    char action[sizeof ACTION "-" + ACTION_NAME_MAX];
    snprintf(action, sizeof action, ACTION "-%s", system->actions[i].name);
    count_named_fault(census, action);
  }
}

static bool is_idle_entry(const struct timeline_fault *fault) {
  return fault->idle && fault->schedule_entry != 0 && !fault->optional;
}

/* A single node has no partition to miss. */
static void count_selected_fault(void *context, const char *name) {
  const struct census *census = context;
  if (census->evidence->timeline->node_count != 1 || !needs_several_nodes(name))
    count_named_fault(context, name);
}

void count_faults(struct census *census) {
  const struct settings *settings = census->settings;
  const struct timeline *timeline = census->evidence->timeline;
  json_t *missing = requested_missing(settings, timeline), *reason;
  const char *name, *common = requested_skip_reason(timeline, NULL);
  struct bytes list = {0};
  size_t count = 0;
  json_object_foreach(missing, name, reason) {
    if (count == 0)
      common = json_string_value(reason);
    else if (common && strcmp(common, json_string_value(reason)) != 0)
      common = NULL;
    append_fault(&list, count++, json_object_size(missing), name, json_string_value(reason));
  }
  census_add(census, (struct situation_row){(int64_t)requested_count_installed(timeline, "all"), 1, true},
             "none of the requested faults (%s) took effect: %s", settings->schedule ?: settings->nemesis,
             common ?: (const char *)list.data);
  bytes_free(&list);
  json_decref(missing);
  for (size_t i = 0; i < json_array_size(timeline->asked); i++)
    add_named_fault(census, json_string_value(json_array_get(timeline->asked, i)) ?: "?", true);
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (is_idle_entry(&timeline->faults[i]))
      add_named_fault(census, timeline->faults[i].name, true);
  /* With rounds, the list only says what is allowed. */
  for (size_t i = 0; settings->rounds && i < timeline->fault_count; i++)
    add_named_fault(census, timeline->faults[i].family, true);
  if (!settings->rounds)
    requested_visit(settings, count_selected_fault, census);
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (timeline->faults[i].skipped && timeline->faults[i].work_began_ns != 0)
      count_named_fault(census, timeline->faults[i].name);
  for (size_t i = 0; i < census->required.count; i++)
    if (text_begins(text_of(census->required.items[i]), text_of("fault:")))
      count_named_fault(census, census->required.items[i] + strlen("fault:"));
}

/* An entry without effect is tolerated by default if another with the same fault had one. */
void count_required_faults(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  json_t *unmet = requested_unmet(census->settings, timeline);
  bool is_strict = false;
  for (size_t i = 0; i < census->required.count; i++)
    is_strict |= strcmp(census->required.items[i], "required-faults") == 0;
  for (size_t i = 0; is_strict && i < timeline->fault_count; i++)
    if (is_idle_entry(&timeline->faults[i]))
      json_array_append_new(unmet, json_pack("{s:s, s:s}", "fault", timeline->faults[i].name, "reason",
                                             timeline->faults[i].reason));
  const size_t count = json_array_size(unmet),
               installed = requested_count_installed(census->evidence->timeline, "all");
  struct bytes list = {0};
  bytes_append_format(&list, "not every requested fault took effect: ");
  for (size_t i = 0; i < count; i++)
    append_fault(&list, i, count, document_string(json_array_get(unmet, i), "fault", "?"),
                 document_string(json_array_get(unmet, i), "reason", "?"));
  census_add(census, (struct situation_row){(int64_t)installed, (int64_t)(installed + count), true}, "%s",
             (const char *)list.data);
  bytes_free(&list);
  json_decref(unmet);
}

static void add_failovers(struct census *census, const struct failovers *failovers) {
  const struct settings *settings = census->settings;
  const struct situation_row row = {failovers->count, 1, .part = failovers->family};
  const int64_t suggested_s = FAILOVER_GROWTH * failovers->longest_ns / NS_PER_S + 1;
  char advice[80] = "lengthen them in the schedule", longest[COUNT_TEXT_SIZE];
  if (failovers->removals == 0) {
    census_add(
        census, row, "no fault separated the leader from the other nodes, so there was no failover; try %s",
        settings->cluster.system->reports_primary ? "--nemesis partition-primary" : "`questions primary`");
    return;
  }
  const bool grows = !settings->fault_duration_given && settings->cluster.system->reports_primary &&
                     settings->paces.count == 0;
  const bool was_cut_short = grows ? failovers->longest_ns < FAILOVER_WAIT_MAX_NS
                                   : 2 * failovers->longest_ns < settings->fault_duration_ns;
  if (!settings->schedule && settings->until_failover_ns > 0)
    snprintf(advice, sizeof advice, "try a longer --until-failover and --time");
  else if (!settings->schedule && was_cut_short)
    snprintf(advice, sizeof advice, "try a longer --time");
  else if (!settings->schedule)
    snprintf(advice, sizeof advice, "try --fault-duration %" PRId64 "s%s", suggested_s,
             suggested_s * NS_PER_S < settings->time_ns ? "" : " and a longer --time");
  census_add(census, row,
             "%" PRId64 " %s stopped or isolated the leader for up to %s, but caused no failover; %s",
             failovers->removals, failovers->removals == 1 ? "fault" : "faults",
             duration_text(failovers->longest_ns, longest), advice);
}

void count_failovers(struct census *census) {
  const struct strength *strength = census->evidence->strength;
  if (strength->faults_on_leader < 0 || strength->has_doubtful_leader) {
    census_add_required(census, "failover",
                        strength->has_unnamed_groups
                            ? "several nodes are primaries; " HOW_TO_NAME_GROUPS
                            : "no failover was seen, because the leader is unknown; add `questions primary`");
    return;
  }
  add_failovers(census, &strength->failovers);
  for (const struct failovers *family = strength->of_families; family->family; family++)
    add_failovers(census, family);
}

/* A single fault may rightly stop all service. */
static void count_amid_faults(struct census *census, int64_t count, const char *what) {
  if (count > 0 || census->evidence->strength->faults > 1)
    census_add(census, (struct situation_row){count, 1},
               "no %s succeeded from the first fault to the last heal; try a longer --fault-interval", what);
}

void count_fault_writes(struct census *census) {
  count_amid_faults(census, census->evidence->strength->writes_amid_faults, "write");
}

void count_fault_reads(struct census *census) {
  count_amid_faults(census, census->evidence->strength->reads_amid_faults, "read");
}

void count_restart_reads(struct census *census) {
  const struct occurrences reads = census->evidence->traffic->restart_reads;
  if (reads.chances > 0)
    census_add(census, (struct situation_row){reads.count, 1},
               "no restarted node returned data from before its restart; try --nemesis kill-all");
}

void count_follow_ups(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  int64_t count = 0;
  for (size_t i = 0; i < timeline->fault_count; i++)
    count += timeline_fault_counts(&timeline->faults[i]) &&
             json_object_get(timeline->faults[i].event, "follow_up");
  if (census->settings->follow_ups)
    census_add(census, (struct situation_row){count, 1},
               "no fault of --follow-up took effect; it needs random faults, and may need a longer --time");
}

void count_rounds(struct census *census) {
  const json_t *events = census->evidence->timeline->rounds, *event;
  struct round_plan plan;
  bool has_begun[ROUNDS_MAX] = {false}, has_ended[ROUNDS_MAX] = {false};
  size_t i, count = 0, first_missed = 0;
  if (!census->settings->rounds || round_plan_parse(census->settings->rounds, &plan, NULL) != 0)
    return;
  json_array_foreach(events, i, event) {
    const int64_t listed = document_integer(event, "listed", 0);
    if (listed < 1 || listed > ROUNDS_MAX)
      continue;
    has_begun[listed - 1] = true;
    has_ended[listed - 1] |= !document_boolean(event, "cut_short", false);
  }
  for (i = plan.count; i-- > 0;) {
    count += has_ended[i];
    first_missed = has_ended[i] ? first_missed : i;
  }
  struct bytes text = {0};
  round_append(&plan.rounds[first_missed], &text);
  /* A search lists more rounds than may fit, and some that the system cannot end. */
  const size_t wanted = strict_allows(&census->settings->strict, "missed-faults") ? 0 : plan.count;
  census_add(census, (struct situation_row){(int64_t)count, (int64_t)wanted, true, .code = "missed-faults"},
             "round %zu (%s) never %s; try a longer --time%s", first_missed + 1, (const char *)text.data,
             has_begun[first_missed] ? "reached its end" : "began",
             has_begun[first_missed] && plan.rounds[first_missed].for_ns == 0 ? " or --fault-duration" : "");
  bytes_free(&text);
}

void count_far_behind(struct census *census) {
  const json_t *events = census->evidence->timeline->rounds;
  struct round_plan plan = {0};
  int64_t count = 0;
  for (size_t i = 0; i < json_array_size(events); i++)
    count += json_object_get(json_array_get(events, i), "snapshot_ms") != NULL;
  if (census->settings->rounds)
    round_plan_parse(census->settings->rounds, &plan, NULL);
  if (count > 0 || round_plan_awaits_snapshots(&plan))
    census_add(
        census, (struct situation_row){count, 1},
        "no absent node was seen to need a snapshot; try a longer round, a higher --rate or --speed, or "
        "lower the system's threshold");
}

/* On a single node, any power loss hits all of them. */
static bool has_all_lost_power(const struct timeline *timeline) {
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (timeline_fault_cuts_power(&timeline->faults[i]) && timeline->node_count == 1)
      return true;
  return requested_count_installed(
             timeline, "disk-power-loss-all,crash-point-power-all,crash-point-power-recovery-all") > 0;
}

/* A system that survives a power loss of all nodes has synced its state. If it synced nothing in $DATA, what
 * it wrote there was something else, such as its messages. */
void count_disk_data(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  const bool has_lost_all = has_all_lost_power(timeline);
  const size_t faults = requested_count_installed(timeline, "disk," CRASH_POINT);
  int64_t most = census->settings->cluster.system->traits.has_known_reach && faults > 0
                     ? census->settings->cluster.nodes
                     : -1;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const double count =
        document_number(timeline->faults[i].evidence, has_lost_all ? "disks_synced" : "disks_written", -1);
    if (count > (double)most && count <= CLUSTER_NODES_MAX)
      most = (int64_t)count;
  }
  if (most >= 0)
    census_add(
        census, (struct situation_row){most, 1, has_lost_all},
        "no node %s $DATA during the load, the only place that disk faults reach; make the system keep its state there",
        has_lost_all ? "synced a file in" : "wrote to");
}

static bool took_effect_as(const struct timeline_fault *fault, const char *prefix) {
  return timeline_fault_counts(fault) && text_begins(text_of(fault->name), text_of(prefix));
}

/* The cache keeps the data of a failed sync, so a system that ignores the error is right until it loses
 * power. */
void count_failed_sync_losses(struct census *census) {
  const struct timeline *timeline = census->evidence->timeline;
  int64_t count = 0;
  if (requested_count_installed(timeline, "disk-error-sync") == 0)
    return;
  for (int32_t node = 1; node <= CLUSTER_NODES_MAX; node++) {
    bool has_failed = false;
    for (size_t i = 0; i < timeline->fault_count; i++) {
      const struct timeline_fault *fault = &timeline->faults[i];
      if (took_effect_as(fault, "disk-error-sync") && timeline_fault_hits(timeline, fault, node)) {
        has_failed = true;
      } else if (timeline_fault_cuts_power(fault) && timeline_fault_hits(timeline, fault, node)) {
        count += has_failed;
        has_failed = false;
      }
    }
  }
  census_add(
      census, (struct situation_row){count, 1},
      "no node lost power after a failed sync, so an ignored error stays hidden; try --follow-up disk-power-loss-one");
}

static void count_places(struct census *census, const json_t *points) {
  const int64_t covered = document_integer(points, "covered", 0),
                seen = document_integer(points, "seen", 0) + document_boolean(points, "full", false);
  census_add(census, (struct situation_row){covered, seen ?: 1},
             "nodes crashed at %" PRId64 " of %" PRId64
             " places; try --nemesis crash-point with a longer --time, or with --for",
             covered, seen);
}

void count_crash_places(struct census *census) {
  json_t *points = crash_points_of(census->evidence->timeline);
  if (points)
    count_places(census, points);
  json_decref(points);
}

void count_compactions(struct census *census) {
  json_t *points = crash_points_of(census->evidence->timeline);
  if (points)
    census_add(
        census, (struct situation_row){(int64_t)json_array_size(json_object_get(points, "compactions")), 1},
        "no serving node crashed where it renames or removes a file of data, as most snapshots do; lower the system's threshold for them, or raise --time or --fault-interval");
  json_decref(points);
}

struct tears {
  int64_t losses;
  int64_t chances; /* The power losses that could keep unsynced data */
  int64_t writes, syncs;
};

static struct tears tears_of(const struct timeline *timeline) {
  struct tears tears = {0};
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (!timeline_fault_cuts_power(fault))
      continue;
    tears.losses++;
    tears.chances += document_number(json_object_get(fault->event, "numbers"), "keeps", 0) > 0;
    tears.writes += fault->writes_torn;
    tears.syncs += fault->syncs_torn;
  }
  return tears;
}

void count_torn_writes(struct census *census) {
  const struct tears tears = tears_of(census->evidence->timeline);
  if (tears.losses > 0)
    census_add(census, (struct situation_row){tears.writes, 1},
               "no power loss kept only a part of a write; try %s",
               tears.chances == 0 && census->settings->schedule
                   ? "`keeps` 1 or 3 in the schedule"
                   : "more power losses or clients, because a write within one 512-byte sector cannot tear");
}

/* A torn file of messages says nothing about the recovery of a journal, which is synced. */
void count_torn_syncs(struct census *census) {
  const struct tears tears = tears_of(census->evidence->timeline);
  if (tears.writes > 0)
    census_add(census, (struct situation_row){tears.syncs, 1},
               "only files that were not being synced were torn; try more power losses or clients");
  else if (tears.losses > 0)
    census_add_required(census, "torn-sync", "no write was torn; try more power losses or clients");
}

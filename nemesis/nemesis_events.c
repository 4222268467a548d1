/* Reports what the nemesis does, in the history and as events. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nemesis/nemesis_internal.h"

static void emit(struct nemesis *nemesis, json_t *event, int64_t time_ns) {
  json_object_set_new(event, "time_ns", json_integer((json_int_t)time_ns));
  char *text = json_dumps(event, JSON_COMPACT);
  assert(text); /* Cannot fail: all strings in the event are valid UTF-8. */
  nemesis->event(nemesis->event_context, text);
  free(text);
  json_decref(event);
}

void nemesis_emit(struct nemesis *nemesis, json_t *event) {
  emit(nemesis, event, time_monotonic_ns());
}

void nemesis_report_traffic(struct nemesis *nemesis) {
  uint64_t bytes[CLUSTER_NODES_MAX];
  if (!cluster_count_traffic(nemesis->cluster, bytes))
    return;
  json_t *counts = json_array();
  for (size_t i = 0; i < cluster_serving_nodes(nemesis->cluster); i++)
    json_array_append_new(counts, json_integer((json_int_t)bytes[i]));
  nemesis_emit(nemesis, json_pack("{s:s, s:o}", "event", "traffic", "bytes", counts));
}

json_t *nemesis_error_json(const struct error *error) {
  json_t *text = json_string(error->message);
  return text ? text : json_string("the message is not valid UTF-8; see the log");
}

void nemesis_write_history(struct nemesis *nemesis, bool start, const char *f, const json_t *value,
                           int64_t time_ns) {
  char *text = json_dumps(value, JSON_COMPACT);
  struct error error = {0};
  if (nemesis->writer && history_write_nemesis(nemesis->writer, start, f, text, time_ns, &error) != 0) {
    history_writer_close(nemesis->writer, NULL);
    nemesis->writer = NULL;
    log_error("%s", error.message);
    emit(nemesis, json_pack("{s:s, s:o}", "event", "error", "message", nemesis_error_json(&error)), time_ns);
  }
  free(text);
}

/* If the fault comes from a user's schedule, adds its entry number to `value`. */
static void add_entry(const struct nemesis *nemesis, uint64_t number, json_t *value) {
  const struct script *script = &nemesis->schedule.script;
  for (size_t i = 0; i < script->count; i++) {
    const struct planned_fault *entry = &script->entries[i];
    if (!entry->scripted || entry->number != number)
      continue;
    json_object_set_new(value, "told", json_integer((json_int_t)i + 1));
    if (entry->on.is_log)
      json_object_set_new(value, "trigger", script_write_entry(entry, cluster_size(nemesis->cluster)));
    if (entry->optional)
      json_object_set_new(value, "optional", json_true());
    return;
  }
}

json_t *nemesis_fault_json(const struct nemesis *nemesis, const struct nemesis_plan *plan,
                           const struct aim *aim) {
  json_t *value = json_pack("{s:I, s:s, s:s}", "number", (json_int_t)plan->number, "fault",
                            plan->fault->description.name, "family", plan->fault->description.family);
  if (aim)
    script_write_aim(value, aim, cluster_size(nemesis->cluster));
  else
    json_object_set_new(value, "targets", json_array());
  add_entry(nemesis, plan->number, value);
  if (plan->round != 0)
    json_object_set_new(value, "round", json_integer((json_int_t)plan->round));
  if (plan->is_bounce)
    json_object_set_new(value, "bounce", json_true());
  if (plan->followed)
    json_object_set_new(value, "follow_up", json_true());
  return value;
}

struct fault_observation nemesis_observation(const struct nemesis *nemesis, int64_t now_ns) {
  const int64_t since_ns = nemesis->elected_ns ? nemesis->elected_ns : nemesis->schedule.script.began_ns;
  /* A replay rotates node names with the primary, which would mix up shards. */
  return (struct fault_observation){.seen = nemesis->seen,
                                    .primary = nemesis->has_shards ? -1 : nemesis->primary,
                                    .since_election_ns = now_ns - since_ns};
}

json_t *nemesis_observation_json(const struct nemesis *nemesis, const struct fault_observation *observation) {
  json_t *seen = json_object();
  json_object_set_new(seen, "primary",
                      observation->primary < 0
                          ? json_null()
                          : json_string(cluster_node_name(nemesis->cluster, (size_t)observation->primary)));
  for (int i = 0; i < COUNTERS; i++)
    json_object_set_new(seen, counter_name((enum counter)i),
                        json_integer((json_int_t)observation->seen.counts[i]));
  json_object_set_new(seen, "since_election_ms",
                      json_integer((json_int_t)(observation->since_election_ns / NS_PER_MS)));
  return seen;
}

void nemesis_emit_fault(struct nemesis *nemesis, const char *phase, json_t *value, int64_t time_ns) {
  json_t *event = json_pack("{s:s, s:s}", "event", "fault", "phase", phase);
  nemesis->progress_ns = time_running_ns();
  json_object_update(event, value);
  json_decref(value);
  emit(nemesis, event, time_ns);
}

void nemesis_report_skip(struct nemesis *nemesis, json_t *value, const struct error *reason,
                         int64_t time_ns) {
  json_object_set_new(value, "reason", nemesis_error_json(reason));
  nemesis_write_history(nemesis, false, "skip", value, time_ns);
  nemesis_emit_fault(nemesis, "skipped", value, time_ns);
}

static void add_unavailable(const struct nemesis *nemesis, const char *list, uint64_t seed, json_t *reasons) {
  const struct fault_description *faults[FAULTS_MAX];
  const size_t count = fault_list_select(list, seed, faults);
  for (size_t i = 0; i < count; i++) {
    struct error why = {0};
    if (nemesis_cannot_inject(nemesis->cluster, faults[i]->name, &why))
      json_object_set_new(reasons, faults[i]->name, nemesis_error_json(&why));
  }
}

void nemesis_emit_unavailable(struct nemesis *nemesis, const struct nemesis_options *options) {
  json_t *reasons = json_object();
  add_unavailable(nemesis, options->families, options->seed, reasons);
  for (size_t i = 0; options->paces && options->paces[i]; i++) {
    char *list = xstrdup(options->paces[i]);
    list[strcspn(list, "=")] = '\0';
    add_unavailable(nemesis, list, options->seed, reasons);
    free(list);
  }
  if (json_object_size(reasons) > 0)
    emit(nemesis, json_pack("{s:s, s:O}", "event", "unavailable", "faults", reasons), time_monotonic_ns());
  json_decref(reasons);
}

void nemesis_emit_places(struct nemesis *nemesis) {
  struct places *table = nemesis->cluster->places;
  if (table && !cluster_lacks(nemesis->cluster, CAN_DISK))
    emit(
        nemesis,
        json_pack("{s:s, s:o, s:b}", "event", "places", "places", places_json(table), "full", table->is_full),
        time_monotonic_ns());
}

void nemesis_emit_outside_volumes(struct nemesis *nemesis) {
  struct layers *layers = &nemesis->servers.layers;
  for (size_t i = 0; i < cluster_size(nemesis->cluster); i++)
    layers_inspect(layers, nemesis->cluster, i);
  if (layers->files)
    emit(nemesis, json_pack("{s:s, s:O}", "event", "outside-volumes", "files", layers->files),
         time_monotonic_ns());
}

void nemesis_emit_true_rate(struct nemesis *nemesis, const char *unreached, const char *doubt) {
  emit(nemesis, json_pack("{s:s, s:s*, s:s*}", "event", "true-rate", "unreached", unreached, "doubt", doubt),
       time_monotonic_ns());
}

void nemesis_emit_awaiting_clocks(struct nemesis *nemesis) {
  const int64_t now_ns = time_monotonic_ns();
  if (now_ns - nemesis->waiting_reported_ns < NS_PER_S)
    return;
  nemesis->waiting_reported_ns = now_ns;
  emit(nemesis, json_pack("{s:s}", "event", "awaiting-clocks"), now_ns);
}

void nemesis_emit_unrestored(struct nemesis *nemesis, const struct error *why) {
  emit(nemesis, json_pack("{s:s, s:o}", "event", "unrestored", "reason", nemesis_error_json(why)),
       time_monotonic_ns());
}

void nemesis_emit_node(struct nemesis *nemesis, size_t node, const char *state, const char *reason) {
  const int64_t now_ns = time_monotonic_ns();
  const char *name = cluster_node_name(nemesis->cluster, node);
  json_t *value = json_pack("{s:s, s:s, s:s}", "node", name, "state", state, "reason", reason);
  nemesis_write_history(nemesis, false, "node", value, now_ns);
  json_t *event = json_pack("{s:s}", "event", "node");
  json_object_update(event, value);
  json_object_set_new(event, "started_ns", json_integer(nemesis->cluster->nodes[node].started_ns));
  json_object_set_new(event, "log_from", json_integer(nemesis->cluster->nodes[node].log_offset));
  json_object_set_new(event, "log_to", json_integer(cluster_log_size(&nemesis->cluster->nodes[node])));
  json_decref(value);
  emit(nemesis, event, now_ns);
}

void nemesis_emit_omitted(struct nemesis *nemesis, const char *family, const char *reason) {
  const struct fault_description *faults[FAULTS_MAX];
  const size_t count = fault_list_select(family, 0, faults);
  const int64_t now_ns = time_monotonic_ns();
  json_t *reasons = json_object();
  for (size_t i = 0; i < count; i++)
    json_object_set_new(reasons, faults[i]->name, json_string(reason));
  emit(nemesis, json_pack("{s:s, s:o}", "event", "unavailable", "faults", reasons), now_ns);
  emit(nemesis,
       json_pack("{s:s, s:s+++}", "event", "notice", "message", "continuing without ", family, ": ", reason),
       now_ns);
}

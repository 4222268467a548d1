#include "harness/judge/evidence.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "base/formats/formats.h"
#include "harness/common/document.h"
#include "harness/store/logs/assertions.h"
#include "harness/store/store.h"

#define PARTS "parts/"

/* A check may use only these properties of the system, because its folder can change or vanish. */
static const struct {
  const char *name;
  size_t offset;
} truths[] = {{"ours", offsetof(struct stored_run, system.ours)},
              {"file_system", offsetof(struct stored_run, system.file_system)},
              {"external", offsetof(struct stored_run, system.external)},
              {"has_mounts", offsetof(struct stored_run, system.has_mounts)},
              {"has_node_mounts", offsetof(struct stored_run, system.has_node_mounts)},
              {"has_uploads", offsetof(struct stored_run, system.has_uploads)},
              {"one_process", offsetof(struct stored_run, system.one_process)},
              {"reports_primary", offsetof(struct stored_run, system.reports_primary)},
              {"nemesis_given", offsetof(struct stored_run, settings.nemesis_given)},
              {"fault_duration_given", offsetof(struct stored_run, settings.fault_duration_given)},
              {"refused", offsetof(struct stored_run, outcome.refused)},
              {"interrupted", offsetof(struct stored_run, outcome.interrupted)},
              {"has_session_token", offsetof(struct stored_run, outcome.has_session_token)}};

/* Returns the sizes of the files that could look harmless if they were missing or truncated. */
static json_t *file_sizes(const char *run) {
  struct words names = {0};
  json_t *sizes = json_object();
  words_add(&names, "events.jsonl");
  words_add(&names, STORE_CLIENT_ASSERTIONS);
  for (int node = 1; node <= CLUSTER_NODES_MAX; node++)
    words_add(&names, "nodes/n%d/log", node);
  for (int process = 0; process < CLIENT_PROCESSES_MAX; process++)
    words_add(&names, PARTS "client-%d.jsonl", process);
  for (size_t i = 0; i < names.count; i++) {
    char *path = path_join(run, names.items[i]);
    struct stat info;
    if (stat(path, &info) == 0)
      document_set(sizes, names.items[i], info.st_size);
    free(path);
  }
  words_free(&names);
  return sizes;
}

void evidence_write(const struct run_evidence *evidence) {
  const struct system_description *system = evidence->settings->cluster.system;
  const struct runner_outcome *outcome = evidence->outcome;
  const struct stored_run all = {.settings = *evidence->settings, .system = *system, .outcome = *outcome};
  json_t *document =
      json_pack("{s:s, s:s?, s:b, s:i, s:b, s:s?, s:s?, s:s, s:s, s:I, s:o}", "system", as_utf8(system->name),
                "model", system->model, "has_probe", system->probe != NULL, "serving_nodes",
                (int)system_serving_nodes(system, (size_t)all.settings.cluster.nodes), "finished",
                outcome->ending == RUNNER_FINISHED, "error",
                outcome->ending == RUNNER_FAILED ? as_utf8(outcome->message) : NULL, "teardown_error",
                outcome->teardown.code != 0 ? as_utf8(outcome->teardown.message) : NULL, "mount_warning",
                as_utf8(outcome->mount_warning), "link", outcome->link, "responses",
                (json_int_t)evidence->responses, "sizes", file_sizes(evidence->run));
  for (size_t i = 0; i < ARRAY_SIZE(truths); i++)
    json_object_set_new(document, truths[i].name, json_boolean(*((const bool *)&all + truths[i].offset)));
  json_t *actions = json_array();
  for (size_t i = 0; i < system->action_count; i++)
    json_array_append_new(actions, json_string(system->actions[i].name));
  json_object_set_new(document, "actions", actions);
  if (outcome->least_free_bytes < SPACE_LOW_BYTES)
    document_set(document, "least_free_bytes", outcome->least_free_bytes);
  json_object_set_new(document, "out_of_space", json_boolean(outcome->out_of_space));
  json_object_set_new(document, "has_two_versions", json_boolean(outcome->has_two_versions));
  struct error error = {0};
  if (document_write_in(evidence->run, STORE_EVIDENCE, document, &error) != 0)
    log_warn("%s", error.message);
  json_decref(document);
}

/* ---- Loading ---- */

static bool is_well_formed(json_t *document) {
  int number;
  json_t *any;
  for (size_t i = 0; i < ARRAY_SIZE(truths); i++)
    if (!json_is_boolean(json_object_get(document, truths[i].name)))
      return false;
  return json_unpack(document, "{s:i, s:b, s:i, s:i, s:o, s:{}}", "evidence", &number, "has_probe", &number,
                     "serving_nodes", &number, "responses", &number, "error", &any, "sizes") == 0;
}

static void take_document(struct stored_run *stored) {
  const json_t *document = stored->document;
  struct runner_outcome *outcome = &stored->outcome;
  const int64_t nodes = document_integer(stored->test, "nodes", 1),
                serving = document_integer(document, "serving_nodes", nodes);
  stored->system = (struct system_description){
      .name = (char *)document_string(document, "system", "?"),
      .model = (char *)document_string(document, "model", ""),
      .probe = document_boolean(document, "has_probe", false) ? (char *)"" : NULL,
      .log_errors = (char *)document_string(stored->test, "log_errors", NULL),
      .time_scale = document_number(stored->test, "time_scale", 1),
      .roles = {{.serves = true}, {.nodes = serving > 0 && serving < nodes ? nodes - serving : 0}},
      .role_count = 2};
  log_assertions_load(stored->test, &stored->system);
  const json_t *actions = json_object_get(document, "actions");
  for (size_t i = 0; i < json_array_size(actions) && i < SYSTEM_ACTIONS_MAX; i++)
    snprintf(stored->system.actions[stored->system.action_count++].name, ACTION_NAME_MAX + 1, "%s",
             json_string_value(json_array_get(actions, i)) ?: "");
  stored->settings = settings_defaults(system_own());
  stored->settings.cluster.system = &stored->system;
  for (size_t i = 0; i < ARRAY_SIZE(truths); i++)
    *((bool *)stored + truths[i].offset) = document_boolean(document, truths[i].name, false);
  if (stored->system.ours) /* No key of a description sets a trait, so none is stored. */
    stored->system.traits = system_own()->traits;
  outcome->least_free_bytes = (uint64_t)document_integer(document, "least_free_bytes", -1);
  outcome->out_of_space = document_boolean(document, "out_of_space", false);
  outcome->has_two_versions = document_boolean(document, "has_two_versions", false);
  outcome->ending = document_boolean(document, "finished", false) ? RUNNER_FINISHED : RUNNER_RUNNING;
  if (snprintf(outcome->message, sizeof outcome->message, "%s", document_string(document, "error", "")) > 0)
    outcome->ending = RUNNER_FAILED;
  if (document_string(document, "teardown_error", NULL))
    error_set(&outcome->teardown, ERR_TIMEOUT, "%s", document_string(document, "teardown_error", ""));
  snprintf(outcome->mount_warning, sizeof outcome->mount_warning, "%s",
           document_string(document, "mount_warning", ""));
  snprintf(outcome->link, sizeof outcome->link, "%s", document_string(document, "link", ""));
  for (enum check check = 0; check < CHECKS; check++)
    if (document_lists(json_object_get(document, "unrepeatable"), check_names[check]))
      stored->evidence.unrepeatable |= 1u << check;
  stored->evidence.responses = document_integer(document, "responses", 0);
  json_t *sizes = file_sizes(stored->evidence.run), *size;
  char *history = store_run_history(stored->evidence.run);
  const char *name;
  json_object_foreach(json_object_get(document, "sizes"), name, size) {
    const bool is_merged = history && text_begins(text_of(name), text_of(PARTS));
    if (!is_merged && document_integer(sizes, name, 0) < json_integer_value(size))
      stored->evidence.damage = name;
  }
  json_decref(sizes);
  free(history);
}

int evidence_load(const char *run, struct stored_run *stored, struct error *error) {
  *stored = (struct stored_run){{.settings = &stored->settings, .run = run, .outcome = &stored->outcome}};
  struct error cause = {0};
  if (store_run_check_files(run, error) != 0 || !(stored->test = document_read_in(run, "test.json", error)))
    return ERR_IO;
  /* A damaged result is replaced, but a newer one must not be. */
  struct error of_result = {0};
  json_t *result = document_read_in(run, "result.json", &of_result);
  if (of_result.code == ERR_UNSUPPORTED)
    return error_set(error, ERR_UNSUPPORTED, "%s", of_result.message);
  stored->evidence.recorded = result_history_verdict(result) != RUN_FAILED ? json_incref(result) : NULL;
  stored->evidence.command = document_string(stored->test, "command", "");
  json_decref(result);
  stored->document = document_read_in(run, STORE_EVIDENCE, &cause);
  if (cause.code == ERR_NOT_FOUND)
    stored->document = stored_evidence_of(stored->test, stored->evidence.recorded);
  else if (cause.code == ERR_UNSUPPORTED)
    return error_set(error, ERR_UNSUPPORTED, "%s", cause.message);
  else if (!is_well_formed(stored->document))
    return error_set(
        error, ERR_CORRUPT,
        "%s/" STORE_EVIDENCE
        " is damaged or from a later version: get a complete copy, or use the version that made the run",
        run);
  take_document(stored);
  cluster_settings_system(&stored->settings.cluster, NULL);
  if (settings_from_json(stored->test, &stored->settings, &cause) != 0 ||
      (evidence_supports(&stored->evidence, CHECK_SITUATIONS) &&
       settings_check_workload(&stored->system, settings_recorded_workload(&stored->settings),
                               stored->settings.leave_out.items, &cause) != 0))
    return error_set(error, ERR_CORRUPT, "%s/test.json is damaged (%s): get a complete copy of the run", run,
                     cause.message);
  return 0;
}

void evidence_free(struct stored_run *stored) {
  json_decref(stored->test);
  json_decref(stored->document);
  json_decref(stored->evidence.recorded);
}

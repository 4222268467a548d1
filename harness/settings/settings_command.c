/* settings_command.c: converts the settings of a run to JSON and to the command that reproduces it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/secrets/secrets.h"
#include "harness/common/document.h"
#include "harness/common/words.h"
#include "harness/settings/mounts.h"
#include "harness/settings/settings.h"
#include "harness/settings/target.h"

/* -- Settings as arguments ------------------------------------------------------------------------------- */

/* Flags with default values are omitted, except for the main ones, such as --nodes, --time and --workload,
 * because another version may have other defaults. */
struct words settings_arguments(const struct settings *settings) {
  struct settings given = *settings, usual = settings_defaults(settings->cluster.system);
  struct flag flags[SETTINGS_FLAGS_MAX];
  struct words words = {0};
  usual.cluster.nodes = usual.time_ns = 0;
  const bool ours = given.cluster.system->ours;
  usual.workload = given.cluster.system->file_system ? "" : given.workload;
  if ((system_has_transactions(given.cluster.system) && given.given.workload) ||
      given.cluster.system->models.count > 1)
    usual.workload = "";
  if (given.cluster.system->has_mounts)
    usual.workload = mount_workloads[MOUNT_POSIX].name;
  usual.clients = settings_usual_clients(settings);
  usual.client_processes = settings_usual_client_processes(settings);
  usual.name = ours ? given.workload : NULL;
  usual.nemesis = given.nemesis_given ? "" : given.nemesis;
  usual.fault_duration_ns = given.fault_duration_given ? 0 : given.fault_duration_ns;
  usual.live_within_ns = given.live_within_given ? 0 : given.live_within_ns;
  usual.online = given.stop_at_first;
  usual.json = given.json;
  const struct target *target = target_of(settings);
  if (target)
    usual.cluster.nodes = given.cluster.nodes;
  if (target &&
      (target->rate > 0 || target->request_timeout_ns > 0)) { /* It has other defaults, so state both. */
    usual.rate = -1;
    usual.request_timeout_ns = 0;
  }
  if (strcmp(given.cluster.provider_name, "vagrant") == 0) /* this provider finds its hosts by itself */
    usual.cluster.hosts = given.cluster.hosts;
  words_add_all(&words, (const char *const[]){"assay", "run", NULL});
  words_add_flags(&words, flags, settings_flags(&given, flags), &given, &usual);
  return words;
}

struct settings settings_with_only(const struct settings *settings, const char *schedule) {
  struct settings only = *settings;
  only.nemesis = "none";
  only.nemesis_given = true;
  only.schedule = schedule;
  only.rounds = only.follow_ups = only.places = NULL;
  only.until_failover_ns = only.hold_isolated_ns = 0;
  only.paces = (struct flag_list){0};
  return only;
}

/* -- Settings as a shell command ------------------------------------------------------------------------- */

/* Returns the program name as it was invoked, so that the command works where it was typed. A run under the
 * vagrant provider uses plain "assay", because its path is valid only in the virtual machine. */
static const char *program_name(const struct settings *s) {
  const char *called = program_invocation_name;
  return strcmp(program_invocation_short_name, "assay") == 0 &&
                 strcmp(s->cluster.provider_name, "vagrant") != 0
             ? called
             : "assay";
}

static bool holds_secret(const char *name) {
  char *value = xstrdup(getenv(name));
  const bool found = mask_text(value, strlen(value), MASK_COMMAND) ||
                     secret_is_possible(text_of(value), secret_kind_of_variable(text_of(name)));
  free(value);
  return found;
}

/* Takes ownership of the words, of which the first stands for the program. */
static char *command_of(const struct settings *s, struct words words) {
  struct bytes out = {0};
  const struct words *variables = &s->cluster.system->variables;
  for (size_t i = 0; i < variables->count; i++) {
    const char *value = getenv(variables->items[i]);
    if (!value)
      continue;
    bytes_append_format(&out, "%s=", variables->items[i]);
    if (holds_secret(variables->items[i]))
      bytes_append_format(&out, "\"$%s\"", variables->items[i]);
    else
      bytes_append_shell_word(&out, value);
    bytes_append_u8(&out, ' ');
  }
  bytes_append_shell_word(&out, program_name(s));
  for (size_t i = 1; i < words.count; i++) {
    bytes_append_u8(&out, ' ');
    mask_text(words.items[i], strlen(words.items[i]), MASK_COMMAND);
    bytes_append_shell_word(&out, words.items[i]);
  }
  words_free(&words);
  bytes_append_u8(&out, 0);
  return (char *)out.data;
}

char *settings_command(const struct settings *s) {
  struct settings fresh = *s;
  fresh.places = NULL; /* A search goes on changing that file, to avoid what the command should show. */
  return command_of(s, settings_arguments(&fresh));
}

char *settings_given_command(const struct settings *s, int argc, char *const *argv) {
  struct words words = {0};
  words_add(&words, "assay");
  for (int i = 0; i < argc; i++)
    words_add(&words, "%s", argv[i]);
  return command_of(s, words);
}

/* -- Settings as JSON ------------------------------------------------------------------------------------ */

static json_t *list_json(const char *const *items, size_t count) {
  json_t *array = json_array();
  for (size_t i = 0; i < count; i++)
    json_array_append_new(array, json_string(items[i]));
  return array;
}

/* Returns the value of a flag as JSON. A NULL string or a negative integer, both of which mean "not set",
 * becomes null. */
static json_t *value_json(const struct flag *flag) {
  const struct flag_list *list = flag->target;
  const char *text;
  switch (flag->kind) {
  case FLAG_BOOL:
    return json_boolean(*(const bool *)flag->target);
  case FLAG_DOUBLE:
    return json_real(*(const double *)flag->target);
  case FLAG_STRING:
    text = *(const char *const *)flag->target;
    return text ? document_text(text) : json_null();
  case FLAG_LIST:
    return list_json(list->items, list->count);
  default:
    return *(const int64_t *)flag->target < 0 ? json_null() : json_integer(*(const int64_t *)flag->target);
  }
}

/* Derives the JSON member name from a flag: "--request-timeout" becomes request_timeout_ns, and "--host"
 * becomes hosts. */
static void name_member(const struct flag *flag, char name[64]) {
  /* Results and parameters call the availability bounds "calm". */
  static const char *const stems[][2] = {{"availability", "calm"},
                                         {"availability-response", "calm_answer"},
                                         {"availability-transfer", "calm_hand_over"},
                                         {"availability-errors", "calm_errors"}};
  const bool many = flag->kind == FLAG_LIST && strcmp(flag->name, "fault-every") != 0 &&
                    strcmp(flag->name, "old") != 0 && strcmp(flag->name, "leave-out") != 0 &&
                    strcmp(flag->name, "require") != 0 && strcmp(flag->name, "allow") != 0;
  const char *suffix = "";
  if (flag->kind == FLAG_DURATION)
    suffix = "_ns";
  else if (many)
    suffix = "s";
  const char *stem = flag->name;
  for (size_t i = 0; i < ARRAY_SIZE(stems); i++)
    if (strcmp(flag->name, stems[i][0]) == 0)
      stem = stems[i][1];
  snprintf(name, 64, "%s%s", stem, suffix);
  for (char *dash; (dash = strchr(name, '-'));)
    *dash = '_';
}

/* Returns the system's variables that are set in the environment, such as {"SYNC": "no"}. Appends the names
 * of those with a secret to `masked`. */
static json_t *variables_json(const struct words *names, json_t *masked) {
  json_t *object = json_object();
  for (size_t i = 0; i < names->count; i++) {
    if (!getenv(names->items[i]))
      continue;
    char *value = xstrdup(getenv(names->items[i]));
    if (holds_secret(names->items[i]) && mask_text(value, strlen(value), MASK_LOG))
      json_array_append_new(masked, json_string(names->items[i]));
    json_object_set_new(object, names->items[i], json_string(value));
    free(value);
  }
  return object;
}

json_t *settings_to_json(const struct settings *settings) {
  struct settings given = *settings;
  const struct cluster_settings *cluster = &settings->cluster;
  struct flag flags[SETTINGS_FLAGS_MAX];
  json_t *object = json_pack("{s:s}", "name", given.name); /* put the name first, for readers of the file */
  for (size_t i = 0, count = settings_flags(&given, flags); i < count; i++) {
    char name[64];
    name_member(&flags[i], name);
    json_object_set_new(object, name, value_json(&flags[i]));
  }
  json_object_del(object, "json");
  json_object_set_new(object, "provider", json_string(provider_name(cluster->provider)));
  json_object_set_new(object, "provider_reason", json_string(cluster->provider_reason));
  json_object_set_new(object, "calm", json_string(availability_mode_name(settings->availability)));
  json_object_set_new(object, "consistency", json_string(consistency_name(settings->consistency).text));
  json_object_set_new(object, "settle_ns", json_integer(settings_settle_ns(settings)));
  json_object_set_new(object, "master", json_string(cluster->master_path));
  json_object_set_new(object, "journal", json_string(cluster->journal.is_shared ? "shared" : "raft"));
  if (cluster->system->time_scale != 1)
    json_object_set_new(object, "time_scale", json_real(cluster->system->time_scale));
  if (cluster->old_master)
    json_object_set_new(object, "old_master", json_string(cluster->old_master_path));
  json_t *masked = json_array();
  json_object_set_new(object, MASKED_VARIABLES, masked);
  if (cluster->system->variables.count > 0)
    json_object_set_new(object, "variables", variables_json(&cluster->system->variables, masked));
  struct words words = settings_arguments(settings);
  json_object_set_new(object, "arguments", list_json((const char *const *)words.items, words.count));
  words_free(&words);
  return object;
}

bool settings_say_masked(const json_t *test) {
  return json_is_array(json_object_get(test, MASKED_VARIABLES));
}

/* Returns false if the value has another type than the flag. */
static bool assign_json(const struct flag *flag, const json_t *value) {
  switch (flag->kind) {
  case FLAG_BOOL:
    *(bool *)flag->target = json_is_true(value);
    return json_is_boolean(value);
  case FLAG_DOUBLE:
    *(double *)flag->target = json_number_value(value);
    return json_is_number(value);
  case FLAG_STRING:
  case FLAG_LIST:
    for (size_t i = 0; i < json_array_size(value); i++)
      if (!assign_json(flag, json_array_get(value, i)))
        return false;
    return json_is_string(value) ? flag_assign(flag, json_string_value(value), NULL) == 0
                                 : json_is_array(value);
  default:
    *(int64_t *)flag->target = json_integer_value(value);
    return json_is_integer(value) && (uint64_t)json_integer_value(value) <= UINT64_C(1) << 53;
  }
}

int settings_from_json(const json_t *test, struct settings *settings, struct error *error) {
  struct cluster_settings *cluster = &settings->cluster;
  struct flag flags[SETTINGS_FLAGS_MAX];
  for (size_t i = 0, count = settings_flags(settings, flags); i < count; i++) {
    char name[64];
    name_member(&flags[i], name);
    const json_t *value = json_object_get(test, name);
    if (value && !json_is_null(value) && !assign_json(&flags[i], value))
      return error_set(error, ERR_CORRUPT, "\"%s\" has a wrong value", name);
  }
  if (!settings->nemesis || cluster->nodes < 1 || cluster->nodes > FLAG_LIST_MAX ||
      settings->client_processes < 1)
    return error_set(error, ERR_CORRUPT,
                     "\"nemesis\", \"nodes\" or \"client_processes\" is missing or wrong");
  while (cluster->provider < PROVIDER_SSH && !document_is(test, "provider", provider_name(cluster->provider)))
    cluster->provider++;
  snprintf(cluster->provider_reason, sizeof cluster->provider_reason, "%s",
           document_string(test, "provider_reason", ""));
  return settings_resolve_names(settings, error)
             ?: consistency_parse("consistency", text_of(settings->consistency_name ?: "linearizable"),
                                  &settings->consistency, error);
}

/* upgrade_run.c: upgrades the documents of runs that earlier releases stored. */
#include <stdlib.h>
#include <string.h>

#include "base/containers/words.h"
#include "base/formats/formats.h"
#include "base/formats/upgrades.h"

static const char *string_of(const json_t *object, const char *member) {
  return json_string_value(json_object_get(object, member));
}

static bool is_among(const char *word, const char *const *words) {
  while (*words && strcmp(word, *words) != 0)
    words++;
  return *words != NULL;
}

static void add_missing(json_t *object, const char *member, json_t *value) {
  if (!json_object_get(object, member))
    json_object_set(object, member, value);
  json_decref(value);
}

/* ---- Flags ---- */

/* Release db3282fd had these names. */
static const char *const flag_names[][2] = {{"--calm", "--availability"},
                                            {"--calm-answer", "--availability-response"},
                                            {"--calm-hand-over", "--availability-transfer"},
                                            {"--calm-errors", "--availability-errors"}};

static struct text flag_of_today(struct text word) {
  for (size_t i = 0; i < ARRAY_SIZE(flag_names); i++)
    if (text_equal(word, text_of(flag_names[i][0])))
      return text_of(flag_names[i][1]);
  return word;
}

/* Reports and packs show the command, so it must still work. */
static void upgrade_command(json_t *document) {
  const char *at = string_of(document, "command");
  struct bytes command = {0};
  while (at && *at) {
    const size_t size = *at == ' ' ? 1 : strcspn(at, " ");
    const struct text word = flag_of_today(text_make(at, size));
    bytes_append(&command, word.data, word.size);
    at += size;
  }
  if (command.size > 0)
    json_object_set_new(document, "command", json_stringn((const char *)command.data, command.size));
  bytes_free(&command);
}

/* Release a25ff351 had three codes that no longer exist. */
static void add_allowed(json_t *arguments, const char *list) {
  static const char *const retired[] = {"unconfirmed-faults", "unconfirmed-failovers", "malformed-role",
                                        NULL};
  struct words codes = words_of_lists((const char *const[]){list, NULL});
  for (size_t i = 0; i < codes.count; i++)
    if (!is_among(codes.items[i], retired)) {
      json_array_append_new(arguments, json_string("--allow"));
      json_array_append_new(arguments, json_string(codes.items[i]));
    }
  words_free(&codes);
}

/* A folder in the working directory took precedence over a shipped system, except over the first twelve. */
static bool may_mean_folder(const char *system) {
  static const char *const first[] = {"assay",     "consul",    "dqlite", "etcd",    "galera",
                                      "maelstrom", "mongodb",   "nats",   "patroni", "rabbitmq",
                                      "redis",     "zookeeper", NULL};
  return !strchr(system, '/') && system[0] != '.' && !is_among(system, first);
}

/* If no folder of that name is here, only the run's copy can show which system it was. */
static json_t *upgrade_system(json_t *parameters, const char *system) {
  char *description = path_join(system, "system");
  const bool is_here = file_exists(description);
  free(description);
  if (!is_here)
    json_object_set_new(parameters, "system_is_ambiguous", json_true());
  return json_sprintf("%s%s", is_here ? "./" : "", system);
}

static void upgrade_arguments(json_t *parameters) {
  const json_t *old = json_object_get(parameters, "arguments");
  if (!json_is_array(old))
    return;
  json_t *arguments = json_array();
  for (size_t i = 0; i < json_array_size(old); i++) {
    const char *word = json_string_value(json_array_get(old, i)),
               *value = json_string_value(json_array_get(old, i + 1));
    if (!word || !value) {
      json_array_append(arguments, json_array_get(old, i));
    } else if (strcmp(word, "--allow") == 0) {
      add_allowed(arguments, value);
      i++;
    } else if (strcmp(word, "--system") == 0 && may_mean_folder(value)) {
      json_array_append_new(arguments, json_string(word));
      json_array_append_new(arguments, upgrade_system(parameters, value));
      i++;
    } else {
      json_array_append_new(arguments, json_string(flag_of_today(text_of(word)).data));
    }
  }
  json_object_set_new(parameters, "arguments", arguments);
}

/* ---- Documents ---- */

void upgrade_unnumbered_parameters(json_t *parameters) {
  upgrade_arguments(parameters);
  upgrade_command(parameters);
  /* Release 6991645 had no availability bounds. */
  add_missing(parameters, "calm", json_string("off"));
}

void upgrade_unnumbered_result(json_t *result) {
  upgrade_command(result);
  json_t *node;
  size_t i;
  /* A node's log errors had only their first line, and later also messages without details. */
  json_array_foreach(json_object_get(result, "log_errors"), i, node) {
    add_missing(node, "messages", json_pack("[s]", ""));
    const char *first = json_string_value(json_array_get(json_object_get(node, "messages"), 0));
    add_missing(node, "details", json_pack("{s:{s:s*}}", first ?: "", "line", string_of(node, "line")));
  }
}

/* The result has some of the members of the evidence, under the same names. */
json_t *stored_evidence_of(const json_t *parameters, const json_t *result) {
  const bool has_features = string_of(parameters, "s3") ||
                            json_array_size(json_object_get(parameters, "dirs")) > 0 ||
                            json_object_get(result, "features") || json_object_get(result, "mount_warnings");
  const bool ours = !has_features && !string_of(parameters, "system");
  const bool had_pattern = result ? json_object_get(result, "log_errors") != NULL : !ours;
  const struct {
    const char *check;
    bool is_unrepeatable;
  } checks[] = {
      {"situations", true},
      {"feature", has_features},
      {"log", had_pattern && !json_object_get(parameters, "log_errors")},
      /* The time scale, on which the cause of a crash depends, has been stored as long as the level. */
      {"crash", !json_object_get(parameters, ours ? "crashes" : "consistency")},
      {"completion", !result}};
  json_t *unrepeatable = json_array();
  for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
    if (checks[i].is_unrepeatable)
      json_array_append_new(unrepeatable, json_string(checks[i].check));
  const json_int_t responses =
      json_integer_value(json_object_get(result, "ok")) + json_integer_value(json_object_get(result, "fail"));
  json_t *evidence = result ? json_copy((json_t *)result) : json_object();
  json_object_update_new(evidence, json_pack("{s:b, s:b, s:s, s:I, s:o}", "ours", ours, "finished", true,
                                             "model", string_of(parameters, "workload") ?: "", "responses",
                                             responses, "unrepeatable", unrepeatable));
  return evidence;
}

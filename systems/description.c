/* description.c: loads the file `system` of a folder, and checks its keys and values.
 *
 * syntax.h splits the text. Errors give the line number and, if possible, a suggestion. */
#include "systems/description.h"

#include <ctype.h>
#include <errno.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/operations/consistency.h"
#include "base/operations/models.h"
#include "systems/actions.h"
#include "systems/images/keys.h"
#include "systems/patterns.h"
#include "systems/reading.h"
#include "systems/storage_clients.h"

#define BUILTIN_CLIENTS 64
#define ACTION_NS (20 * NS_PER_S)

static void name_keys(struct reading *reading, struct system_description *system) {
  const struct description_key keys[] = {
      /* The first ROLE_KEYS keys belong to a role; groups.c redirects them in this order. */
      {{"start", FLAG_STRING, &system->start, NULL, NULL, 0, 0}, .syntax = VALUE_COMMAND, .per_role = true},
      {{"bootstrap", FLAG_STRING, &system->bootstrap, NULL, NULL, 0, 0},
       .syntax = VALUE_COMMAND,
       .per_role = true},
      {{"join", FLAG_STRING, &system->join, NULL, NULL, 0, 0}, .syntax = VALUE_COMMAND, .per_role = true},
      {{"peer", FLAG_STRING, &system->peer, NULL, NULL, 0, 0}, .syntax = VALUE_TEMPLATE, .per_role = true},
      {{"between", FLAG_STRING, &system->between, NULL, NULL, 0, 0},
       .syntax = VALUE_SEPARATOR,
       .per_role = true},
      {{"nodes", FLAG_INT, &system->nodes, NULL, NULL, 1, SYSTEM_NODES_MAX},
       .syntax = VALUE_NUMBER,
       .per_role = true},
      {{"client", FLAG_STRING, &system->client, NULL, NULL, 0, 0}, .syntax = VALUE_COMMAND},
      {{"model", FLAG_STRING, &system->model, NULL, NULL, 0, 0}, .syntax = VALUE_WORD},
      {{"model-command", FLAG_STRING, &system->model_command}, .syntax = VALUE_COMMAND},
      {{"bank-total", FLAG_INT, &system->bank_total, NULL, NULL, 1, 9e15}, .syntax = VALUE_NUMBER},
      {{"retention", FLAG_STRING, &reading->retention}, .syntax = VALUE_LIST},
      {{"reads", FLAG_STRING, &reading->reads}, .syntax = VALUE_LIST},
      {{"refusals", FLAG_STRING, &reading->refusals}, .syntax = VALUE_LIST},
      {{"setup", FLAG_STRING, &system->setup, NULL, NULL, 0, 0}, .syntax = VALUE_COMMAND},
      {{"version", FLAG_STRING, &system->version, NULL, NULL, 0, 0}, .syntax = VALUE_COMMAND},
      {{"stacks", FLAG_STRING, &system->stacks}, .syntax = VALUE_COMMAND},
      {{"action", FLAG_STRING}, .syntax = VALUE_COMMAND, .repeats = true},
      {{"undo", FLAG_STRING}, .syntax = VALUE_COMMAND, .repeats = true},
      {{"add-member", FLAG_STRING, &system->add_member}, .syntax = VALUE_COMMAND},
      {{"remove-member", FLAG_STRING, &system->remove_member}, .syntax = VALUE_COMMAND},
      {{"action-time", FLAG_DURATION, &system->action_ns, NULL, NULL, 1e8, 3600e9}, .syntax = VALUE_NUMBER},
      {{"snapshots", FLAG_STRING, &system->snapshots, NULL, NULL, 0, 0}, .syntax = VALUE_FLAGS},
      {{"clients", FLAG_INT, &system->clients, NULL, NULL, 1, 4096}, .syntax = VALUE_NUMBER},
      {{"stop", FLAG_DURATION, &system->stop_ns, NULL, NULL, 1e6, 600e9}, .syntax = VALUE_NUMBER},
      {{"room", FLAG_SIZE, &system->room, NULL, NULL, 0, 1e12}, .syntax = VALUE_NUMBER},
      {{"setup-time", FLAG_DURATION, &system->setup_ns, NULL, NULL, 1e9, 3600e9}, .syntax = VALUE_NUMBER},
      {{"time-scale", FLAG_DOUBLE, &system->time_scale, NULL, NULL, 0.1, TIME_SCALE_MAX},
       .syntax = VALUE_NUMBER},
      {{"faults", FLAG_STRING, &system->faults, NULL, NULL, 0, 0}, .syntax = VALUE_LIST},
      {{"allow", FLAG_STRING, &system->allow}, .syntax = VALUE_LIST},
      {{"require", FLAG_STRING, &system->require}, .syntax = VALUE_LIST},
      {{"corrupt", FLAG_STRING, &system->corrupt, NULL, NULL, 0, 0}, .syntax = VALUE_GLOBS},
      {{"consistency", FLAG_STRING, &system->consistency, NULL, NULL, 0, 0}, .syntax = VALUE_WORD},
      {{"settle", FLAG_DURATION, &system->settle_ns, NULL, NULL, 1e6, 86400e9}, .syntax = VALUE_NUMBER},
      {{"log-errors", FLAG_STRING, &system->log_errors, NULL, NULL, 0, 0}, .syntax = VALUE_PATTERN},
      {{"log-never", FLAG_STRING}, .syntax = VALUE_PATTERN, .repeats = true},
      {{"log-sometimes", FLAG_STRING}, .syntax = VALUE_PATTERN, .repeats = true},
      {{"check", FLAG_STRING, &system->check}, .syntax = VALUE_COMMAND},
      {{"disk", FLAG_STRING, &reading->disk, NULL, NULL, 0, 0},
       .syntax = VALUE_WORD,
       .choices = {"journal", "posix"}},
      {{"processes", FLAG_STRING, &reading->processes, NULL, NULL, 0, 0},
       .syntax = VALUE_WORD,
       .choices = {"tree", "one"}},
      {{"questions", FLAG_STRING, &reading->questions, NULL, NULL, 0, 0}, .syntax = VALUE_LIST},
      {{"variables", FLAG_STRING, &reading->variables, NULL, NULL, 0, 0}, .syntax = VALUE_LIST},
      {{"tmp", FLAG_STRING, &reading->tmp, NULL, NULL, 0, 0},
       .syntax = VALUE_WORD,
       .choices = {"private", "shared"}},
      {{"clock", FLAG_STRING, &reading->clock}, .syntax = VALUE_WORD, .choices = {"shim", "tracer"}},
      {{"access", FLAG_STRING, &reading->access, NULL, NULL, 0, 0},
       .syntax = VALUE_WORD,
       .choices = {"protected", "open"}},
      {{"shared-directory", FLAG_STRING, &reading->shared_directory, NULL, NULL, 0, 0},
       .syntax = VALUE_WORD,
       .choices = {"no", "yes"}},
      /* `user` has other values only in an image. */
      {{"user"}, .syntax = VALUE_WORD, .choices = {"root", "unprivileged"}},
      {{"image"}, .syntax = VALUE_LIST},
      {{"volume"}, .syntax = VALUE_LIST},
      {{"hostnames"}, .syntax = VALUE_LIST},
      {{"port"}, .syntax = VALUE_LIST},
      {{"after"}, .syntax = VALUE_LIST},
      {{"task"}, .syntax = VALUE_WORD},
      {{"synced-start", FLAG_STRING, &reading->synced_start}, .syntax = VALUE_WORD, .choices = {"no", "yes"}},
      {{"environment", FLAG_STRING, &reading->environment, NULL, NULL, 0, 0},
       .syntax = VALUE_WORD,
       .choices = {"all", "prefixed"}},
      {{"needs", FLAG_STRING, &reading->needs, NULL, NULL, 0, 0}, .syntax = VALUE_LIST},
      {{"external", FLAG_STRING, &reading->external, NULL, NULL, 0, 0}, .syntax = VALUE_LIST},
      {{"role", FLAG_STRING, &reading->role, NULL, NULL, 0, 0}, .syntax = VALUE_WORD},
      {{"client-roles", FLAG_STRING, &reading->client_roles, NULL, NULL, 0, 0}, .syntax = VALUE_LIST},
  };
  memcpy(reading->keys, keys, sizeof keys);
  reading->source.keys = reading->keys;
  reading->source.key_count = ARRAY_SIZE(keys);
}

/* Returns the words as "a, b or c". The caller frees the result. */
static char *list_words(const char *const *words, size_t count) {
  struct bytes list = {0};
  for (size_t i = 0; i < count; i++) {
    const char *separator = i + 1 == count ? " or " : ", ";
    bytes_append_format(&list, "%s%s", i == 0 ? "" : separator, words[i]);
  }
  bytes_append_u8(&list, 0);
  return (char *)list.data;
}

/* ---- Keys ---- */

static int refuse_key(const struct reading *reading, const char *name, int line) {
  const char *names[KEYS_MAX];
  struct name_guess guess = {.given = name};
  for (size_t i = 0; i < reading->source.key_count; i++) {
    names[i] = reading->keys[i].flag.name;
    name_guess_try(&guess, names[i]);
  }
  char *known = list_words(names, reading->source.key_count);
  if (guess.nearest)
    REFUSE(reading, line, "unknown key '%s'; did you mean '%s'?", shortened(name, 60), guess.nearest);
  else
    REFUSE(reading, line, "unknown key '%s': a line must begin with %s", shortened(name, 60), known);
  free(known);
  return ERR_BAD_INPUT;
}

/* Stores the value of one key. */
static int take(void *context, const struct description_key *key, const char *value, int line) {
  struct reading *reading = context;
  struct error why = {0};
  if (!key)
    return refuse_key(reading, value, line);
  const char *name = key->flag.name;
  int *seen = &reading->line[key - reading->keys];
  if (*seen != 0 && !container_has_key(name))
    return REFUSE(reading, line, "duplicate key %s, first given in line %d", name, *seen);
  if (*value == '\0')
    return REFUSE(reading, line, "%s has no value", name);
  if (strcmp(name, "role") == 0)
    return begin_role(reading, value, line);
  if (strcmp(name, "task") == 0)
    return begin_task(reading, value, line);
  const struct system_description *system = reading->system;
  if (system->task_count > 0 && reading->group == &system->tasks[system->task_count - 1] &&
      description_matches(name, "^(bootstrap|join|peer|between|nodes|hostnames|port)$"))
    return REFUSE(reading, line, "a task has no %s: move this line to a role", name);
  if (strcmp(name, "start") == 0 && container_uses_engine(&reading->source, value))
    reading->system->engine_line = line;
  if (strcmp(name, "action") == 0 || strcmp(name, "undo") == 0)
    return actions_take(&reading->source, line, reading->system, name, value);
  if (strcmp(name, "log-never") == 0 || strcmp(name, "log-sometimes") == 0)
    return patterns_take_assertion(&reading->source, line, reading->system, name, value);
  if (strcmp(name, "peer") == 0)
    reading->peer_line[reading->system->role_count] = line;
  *seen = line;
  if (container_has_key(name))
    return container_take(&reading->source, line, &reading->group->container, name, value);
  if (key->choices[0] && strcmp(value, key->choices[0]) != 0 && strcmp(value, key->choices[1]) != 0)
    return REFUSE(reading, line, "%s must be %s or %s, not '%s'", name, key->choices[0], key->choices[1],
                  shortened(value, 60));
  if (flag_assign(&key->flag, value, &why) != 0)
    return REFUSE(reading, line, "%s", why.message + strlen("--"));
  if (key->flag.kind == FLAG_STRING)
    *(char **)key->flag.target = xstrdup(value);
  return 0;
}

/* ---- One folder ---- */

static bool is_listed(const char *word, const char *const *words, size_t count) {
  for (size_t i = 0; i < count; i++)
    if (strcmp(words[i], word) == 0)
      return true;
  return false;
}

static int check_word(const struct reading *reading, const char *key, const char *word,
                      const char *const *words, size_t count) {
  if (is_listed(word, words, count))
    return 0;
  const char *subject = strcmp(key, "client") == 0 ? "a built-in client" : key;
  char *known = list_words(words, count);
  REFUSE(reading, line_of(reading, key), "%s must be %s, not '%s'", subject, known, shortened(word, 60));
  free(known);
  return ERR_BAD_INPUT;
}

bool system_lists_model(const struct system_description *system, const char *name) {
  return is_listed(name, (const char *const *)system->models.items, system->models.count);
}

/* A model that has a key of its own needs that key, and the key would be ignored without the model. */
static int check_key_of_model(const struct reading *reading, const char *model, const char *key,
                              const char *value) {
  const bool is_listed = system_lists_model(reading->system, model);
  if (is_listed && line_of(reading, key) == 0)
    return REFUSE(reading, line_of(reading, "model"), "the model %s needs the key %s: %s", model, key, value);
  if (!is_listed && line_of(reading, key) != 0)
    return REFUSE(reading, line_of(reading, key),
                  "%s is for the model %s: add %s to the key model, or remove this line", key, model, model);
  return 0;
}

/* Splits the value of `model`, and leaves the first one in use. */
static int check_models(const struct reading *reading, struct system_description *system) {
  const char *names[MODEL_COUNT + 2];
  size_t count = 0;
  for (enum model_id model = 0; model < MODEL_COUNT; model++)
    names[count++] = model_table[model].name;
  names[count++] = "fs";
  names[count++] = PROGRAM_MODEL_NAME;
  char *state = NULL;
  for (char *word = strtok_r(system->model, BLANKS ",", &state); word;
       word = strtok_r(NULL, BLANKS ",", &state)) {
    if (check_word(reading, "model", word, names, count) != 0)
      return ERR_BAD_INPUT;
    if (!system_lists_model(system, word))
      words_add(&system->models, "%s", word);
  }
  if (system->models.count == 0)
    return check_word(reading, "model", system->model, names, count);
  if (system->models.count > 1 && (system_lists_model(system, "fs") || system_lists_model(system, "posix")))
    return REFUSE(reading, line_of(reading, "model"),
                  "the models fs and posix do not go with others: give each its own description");
  free(system->model);
  system->model = xstrdup(system->models.items[0]);
  if (system->check && system_lists_model(system, "fs"))
    return REFUSE(reading, line_of(reading, "check"), "a check cannot judge the model fs: remove this line");
  if (reading->reads && !(system_lists_model(system, PROGRAM_MODEL_NAME) && system_has_only_rules(system)))
    return REFUSE(
        reading, line_of(reading, "reads"),
        "reads is for calls that only a check judges, because a model knows its reads: remove this line");
  if (!system_has_only_rules(system) && check_key_of_model(reading, PROGRAM_MODEL_NAME, "model-command",
                                                           "the program that judges each call") != 0)
    return ERR_BAD_INPUT;
  return check_key_of_model(reading, model_table[MODEL_BANK].name, "bank-total",
                            "the sum of the balances in each key");
}

static const struct system_traits reference_traits = {.has_linked_client = true,
                                                      .clients_follow_primary = true,
                                                      .reports_status = true,
                                                      .reports_snapshots = true,
                                                      .changes_members = true,
                                                      .exits_cleanly = true,
                                                      .recovers_promptly = true,
                                                      .is_self_contained = true,
                                                      .has_known_reach = true,
                                                      .can_share_journal = true,
                                                      .has_workers = true};

/* Turns a client such as "builtin etcd" into an ordinary command. */
static int find_builtin(const struct reading *reading, struct system_description *system) {
  static const char *const clients[] = {"etcd", "zookeeper", "s3", "posix", "assay"};
  const char *name = system->client + strcspn(system->client, " \t");
  const bool builtin =
      text_equal(text_make(system->client, (size_t)(name - system->client)), text_of("builtin"));
  if (system->clients == 0)
    system->clients = builtin ? BUILTIN_CLIENTS : 1;
  if (!builtin)
    return 0;
  name += strspn(name, " \t");
  if (text_equal(text_make(name, strcspn(name, BLANKS)), text_of("s3")))
    return use_builtin_s3(&reading->source, line_of(reading, "client"), system,
                          name + 2 + strspn(name + 2, BLANKS));
  if (text_equal(text_make(name, strcspn(name, BLANKS)), text_of("posix")))
    return use_builtin_posix(&reading->source, line_of(reading, "client"), system,
                             name + 5 + strspn(name + 5, BLANKS));
  int status = check_word(reading, "client", name, clients, ARRAY_SIZE(clients));
  /* The reference master needs no client command: Assay's client processes use its protocol directly. */
  system->ours = strcmp(name, "assay") == 0;
  if (system->ours) {
    system->traits = reference_traits;
    return status;
  }
  struct bytes command = {0};
  bytes_append_format(&command, "exec \"$ASSAY\" system client %s", name);
  for (size_t i = 0; i < system->models.count && status == 0; i++) {
    const char *listed = system->models.items[i];
    const enum model_id model = model_named(text_of(listed));
    /* The flag with which the client of etcd serves a model that the others lack */
    const char *flag = model == MODEL_VERSIONED_KEY_VALUE ? "--versions"
                       : model == MODEL_CHANGE_STREAM     ? "--changes"
                                                          : NULL;
    if (flag ? strcmp(name, "etcd") != 0
             : model == MODEL_COUNTER || model == MODEL_S3 || model_is_chosen(listed) ||
                   model == MODEL_POSIX || family_of(model_traits(text_of(listed)))->has_offsets)
      status =
          REFUSE(reading, line_of(reading, "client"),
                 "the built-in client %s does not support the model %s; write a client for it", name, listed);
    else if (flag && system->models.count == 1)
      bytes_append_format(&command, " %s", flag);
    else if (flag)
      bytes_append_format(&command, " $([ $ASSAY_WORKLOAD != %s ] || echo %s)", listed, flag);
  }
  bytes_append_u8(&command, 0);
  free(system->client);
  system->client = (char *)command.data;
  return status;
}

/* Parses the blank-separated words of the key `questions`. */
static int check_questions(const struct reading *reading, struct system_description *system) {
  static const char *const questions[] = {"primary", "transfer", "digest", "dump"};
  bool *const flags[] = {&system->reports_primary, &system->can_transfer, &system->reports_digest,
                         &system->reports_dump};
  char *words = xstrdup(reading->questions), *state = NULL;
  int status = 0;
  for (const char *word = strtok_r(words, " \t", &state); word && status == 0;
       word = strtok_r(NULL, " \t", &state)) {
    status = check_word(reading, "questions", word, questions, ARRAY_SIZE(questions));
    for (size_t i = 0; i < ARRAY_SIZE(questions); i++)
      *flags[i] = *flags[i] || strcmp(questions[i], word) == 0;
  }
  free(words);
  if (status == 0 && system->reports_dump && !system->reports_digest)
    return REFUSE(reading, line_of(reading, "questions"),
                  "questions has dump without digest, which finds the replicas that differ: add digest");
  return status == 0 && system->can_transfer && !system->reports_primary
             ? REFUSE(reading, line_of(reading, "questions"),
                      "questions has transfer without primary, which is needed to verify "
                      "a transfer")
             : status;
}

/* Parses the blank-separated shell variable names of the key `variables`. */
static int check_variables(const struct reading *reading, struct system_description *system) {
  for (const char *name = reading->variables; *name; name += strspn(name, " \t")) {
    const int size = (int)strcspn(name, " \t");
    for (int i = 0; i < size; i++)
      if (!isalpha((unsigned char)name[i]) && name[i] != '_' && (i == 0 || !isdigit((unsigned char)name[i])))
        return REFUSE(reading, line_of(reading, "variables"),
                      "variables takes only names, such as SYNC, not '%.*s'", size > 60 ? 60 : size, name);
    words_add(&system->variables, "%.*s", size, name);
    name += size;
  }
  return 0;
}

static int check_consistency(const struct reading *reading, const struct system_description *system) {
  struct consistency consistency;
  struct error why;
  int status = consistency_parse("consistency", text_of(system->consistency), &consistency, &why);
  status = status ?: consistency_check_models(consistency, &system->models, &why);
  return status == 0 ? 0 : REFUSE(reading, line_of(reading, "consistency"), "%s", why.message);
}

static bool is_address(const char *text) {
  const char *colon = strrchr(text, ':');
  char *end = NULL;
  const long port =
      colon && colon > text && isdigit((unsigned char)colon[1]) ? strtol(colon + 1, &end, 10) : 0;
  return port >= 1 && port <= UINT16_MAX && *end == '\0';
}

/* The value of `external` is yes, no, or the address of each node. */
static int check_external(const struct reading *reading, struct system_description *system) {
  const int line = line_of(reading, "external");
  if (strcmp(reading->external, "no") == 0)
    return 0;
  system->external = true;
  if (system->start || system->bootstrap || system->join || system->role_count > 0)
    return REFUSE(reading, line,
                  "Assay does not start an external system: remove start, bootstrap, join and role");
  if (line_of(reading, "image") || line_of(reading, "hostnames") || line_of(reading, "port"))
    return REFUSE(reading, line, "Assay does not start an external system: remove image, hostnames and port");
  set_default(&system->faults, "none");
  if (strcmp(reading->external, "yes") == 0) {
    if (line_of(reading, "nodes") == 0)
      system->nodes = 1;
    return 0;
  }
  description_split(reading->external, &system->addresses);
  for (size_t i = 0; i < system->addresses.count; i++)
    if (!is_address(system->addresses.items[i]))
      return REFUSE(reading, line, "external takes yes, or HOST:PORT of each node, not '%s'",
                    shortened(system->addresses.items[i], 60));
  if (system->addresses.count > SYSTEM_NODES_MAX)
    return REFUSE(reading, line, "a cluster has at most %d nodes", SYSTEM_NODES_MAX);
  if (line_of(reading, "nodes") != 0 && system->nodes != (int64_t)system->addresses.count)
    return REFUSE(reading, line_of(reading, "nodes"),
                  "nodes differs from the number of addresses in external");
  system->nodes = (int64_t)system->addresses.count;
  return 0;
}

static bool is_word(const char *value, const char *word) {
  return value && strcmp(value, word) == 0;
}

static void apply_choices(const struct reading *reading, struct system_description *system) {
  system->posix_names = is_word(reading->disk, "posix");
  system->one_process = is_word(reading->processes, "one");
  system->prefixed_only = is_word(reading->environment, "prefixed");
  system->shares_directory = is_word(reading->shared_directory, "yes");
  system->has_open_access = is_word(reading->access, "open");
  if (reading->clock)
    system->clock = is_word(reading->clock, "shim") ? SYSTEM_CLOCK_SHIM : SYSTEM_CLOCK_TRACER;
  if (reading->tmp)
    system->tmp = is_word(reading->tmp, "shared") ? SYSTEM_TMP_SHARED : SYSTEM_TMP_PRIVATE;
}

/* Rewrites names with spaces or commas between them as the value of a flag. Accepts NULL. */
static void separate_by_commas(char *names) {
  char *end = names, *state = NULL;
  for (const char *name = names ? strtok_r(names, ", \t\n", &state) : NULL; name;
       name = strtok_r(NULL, ", \t\n", &state)) {
    const size_t size = strlen(name);
    if (end > names)
      *end++ = ',';
    memmove(end, name, size + 1);
    end += size;
  }
}

/* Checks the form of the list and its roles. The harness checks the names of the faults. */
static int check_faults(const struct reading *reading, struct system_description *system) {
  if (description_matches(system->faults, "[^, \t][ \t]+[^, \t]"))
    return REFUSE(reading, system->faults_line,
                  "faults takes names with commas between them, such as pause,kill, not '%s'",
                  shortened(system->faults, 60));
  int status = 0;
  for (const char *at = system->faults; status == 0 && (at = strchr(at, '@')); at++) {
    char *role = xstrdup(at + 1);
    role[strcspn(role, BLANKS ",")] = '\0';
    if (!find_role(system, role))
      status =
          REFUSE(reading, system->faults_line, "faults names the role '%s', but there is no line 'role %s'",
                 shortened(role, 60), shortened(role, 60));
    free(role);
  }
  return status;
}

static int check_corrupt(const struct reading *reading, const char *globs) {
  if (!description_matches(globs, "(^|[ \t])([.]?/|[$][{]?DATA)|,([ \t]|$)"))
    return 0;
  return REFUSE(
      reading, line_of(reading, "corrupt"),
      "corrupt takes patterns relative to $DATA with spaces between them, such as 'wal/*.log snapshots', not '%s'",
      shortened(globs, 60));
}

static int check_retention(const struct reading *reading, struct system_description *system) {
  const int line = line_of(reading, "retention");
  struct error problem;
  bool has_log = false;
  for (size_t i = 0; i < system->models.count; i++)
    has_log |= family_of(model_traits(text_of(system->models.items[i])))->has_offsets;
  if (!has_log)
    return REFUSE(reading, line,
                  "retention is for logs: add log or change-stream to the key model, or remove this line");
  if (retention_parse("retention", text_of(reading->retention), &system->retention, &problem) != 0)
    return REFUSE(reading, line, "%s", problem.message);
  return 0;
}

static int check(const struct reading *reading, struct system_description *system) {
  if (reading->external && check_external(reading, system) != 0)
    return ERR_BAD_INPUT;
  if (!system->start && !reading->defaults.container.image && !system->external && system->role_count == 0)
    return REFUSE(reading, reading->last_line,
                  "start is missing: the command that runs a node. For a cluster that already runs, "
                  "write 'external yes'");
  if (!system->client)
    return REFUSE(reading, reading->last_line,
                  "client is missing: the command that sends operations to a node, one "
                  "line of JSON each");
  int status = check_models(reading, system) ?: find_builtin(reading, system);
  apply_choices(reading, system);
  system->action_ns = system->action_ns ?: system_scale_ns(system, ACTION_NS);
  system->nodes_line = line_of(reading, "nodes");
  system->faults_line = line_of(reading, "faults");
  system->allow_line = line_of(reading, "allow");
  system->require_line = line_of(reading, "require");
  separate_by_commas(system->allow);
  separate_by_commas(system->require);
  system->version_line = line_of(reading, "version");
  system->needs_line = line_of(reading, "needs");
  if (status == 0 && system->faults)
    status = check_faults(reading, system);
  if (status == 0 && system->corrupt)
    status = check_corrupt(reading, system->corrupt);
  if (status == 0 && reading->retention)
    status = check_retention(reading, system);
  if (status == 0 && reading->questions)
    status = check_questions(reading, system);
  if (status == 0 && reading->variables)
    status = check_variables(reading, system);
  if (status == 0 && system->consistency)
    status = check_consistency(reading, system);
  if (status == 0 && system->log_errors)
    status =
        pattern_check(&reading->source, line_of(reading, "log-errors"), "log-errors", system->log_errors);
  if (status == 0 && system->clock == SYSTEM_CLOCK_SHIM && line_of(reading, "image") != 0)
    status = REFUSE(reading, line_of(reading, "clock"),
                    "the shim cannot be loaded into an image: remove this line");
  if (status == 0)
    status = complete_roles(reading, system)
                 ?: actions_check_members(&reading->source,
                                          line_of(reading, "add-member") ?: line_of(reading, "remove-member"),
                                          system);
  /* Entry points write files such as ZooKeeper's myid without a sync, and rely on the kernel's write-back. */
  system->syncs_start =
      reading->synced_start ? is_word(reading->synced_start, "yes") : system_has_images(system);
  description_split(reading->needs, &system->needs);
  separate_by_commas(reading->reads);
  system->reads = words_of_lists((const char *const[]){reading->reads, NULL});
  separate_by_commas(reading->refusals);
  system->refusals = words_of_lists((const char *const[]){reading->refusals, NULL});
  if (status == 0 && reading->refusals && system->models.count == 1 &&
      (system->model_command || system_lists_model(system, "fs")))
    status =
        REFUSE(reading, line_of(reading, "refusals"), "the model %s has its own errors: %s", system->model,
               system->model_command ? "list these under \"errors\" in its first line" : "remove this line");
  system->has_mounts = model_traits(text_of(system->model))->kind == OBJECT_DIRECTORY;
  system->file_system = system->ours || strcmp(system->model, "fs") == 0;
  return status;
}

static int read_text(const char *path, const char *text, struct system_description *system,
                     struct error *error) {
  struct reading reading = {
      .source = {.path = path, .directory = system->directory, .text = text, .error = error},
      .system = system};
  reading.group = &reading.defaults;
  name_keys(&reading, system);
  int status = description_read_lines(&reading.source, take, &reading, &reading.last_line);
  set_default(&system->model, system->model_command || system->check ? PROGRAM_MODEL_NAME : "register");
  set_default(&system->peer, "$HOST:$PEER_PORT");
  set_default(&system->between, " ");
  if (status == 0)
    status = check(&reading, system);
  char *const texts[] = {reading.disk,         reading.questions,        reading.processes, reading.variables,
                         reading.tmp,          reading.environment,      reading.needs,     reading.external,
                         reading.client_roles, reading.shared_directory, reading.access,    reading.clock,
                         reading.synced_start, reading.refusals,         reading.reads};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    free(texts[i]);
  container_free(&reading.defaults.container);
  return status;
}

static int read_file(const char *path, struct system_description *system, struct error *error) {
  struct bytes content = {0};
  int status = file_read(path, &content, error);
  if (status == 0 && content.size > 0 && memchr(content.data, 0, content.size)) {
    int line = 1;
    for (const unsigned char *at = content.data; *at; at++)
      line += *at == '\n';
    status = error_set(error, ERR_BAD_INPUT, "%s:%d: the file is not UTF-8 text", path, line);
  }
  bytes_append_u8(&content, 0);
  if (status == 0)
    status = read_text(path, (char *)content.data, system, error);
  bytes_free(&content);
  return status;
}

static void free_group(struct system_role *role) {
  char *const own[] = {role->name, role->start, role->bootstrap, role->join, role->peer, role->between};
  for (size_t i = 0; i < ARRAY_SIZE(own); i++)
    free(own[i]);
  container_free(&role->container);
}

void system_free(struct system_description *system) {
  if (!system || system == system_own())
    return;
  char *const texts[] = {system->name,       system->directory,     system->start,         system->join,
                         system->peer,       system->between,       system->setup,         system->client,
                         system->model,      system->snapshots,     system->faults,        system->corrupt,
                         system->log_errors, system->bootstrap,     system->consistency,   system->probe,
                         system->version,    system->add_member,    system->remove_member, system->allow,
                         system->require,    system->model_command, system->check,         system->stacks};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    free(texts[i]);
  for (size_t i = 0; i < system->role_count; i++)
    free_group(&system->roles[i]);
  for (size_t i = 0; i < system->task_count; i++)
    free_group(&system->tasks[i]);
  for (size_t i = 0; i < system->log_assertion_count; i++) {
    free(system->log_assertions[i].name);
    free(system->log_assertions[i].pattern);
  }
  actions_free(system);
  words_free(&system->variables);
  words_free(&system->models);
  words_free(&system->refusals);
  words_free(&system->reads);
  words_free(&system->needs);
  words_free(&system->addresses);
  free(system);
}

int64_t system_scale_ns(const struct system_description *system, int64_t timeout_ns) {
  return system->time_scale > 1 ? (int64_t)((double)timeout_ns * system->time_scale) : timeout_ns;
}

static struct system_description *begin(void) {
  struct system_description *system = xcalloc(1, sizeof *system);
  *system = (struct system_description){.nodes = 3, .stop_ns = 10 * NS_PER_S, .time_scale = 1};
  return system;
}

int system_open(const char *directory, struct system_description **system, struct error *error) {
  struct system_description *found = begin();
  char *path = path_join(directory, "system");
  found->directory = realpath(directory, NULL);
  const char *last = found->directory ? strrchr(found->directory, '/') : NULL;
  int status = last ? read_file(path, found, error)
                    : error_set_errno(error, error_code_of(errno), "cannot open %s", directory);
  if (last && status == 0) {
    found->name = xstrdup(last + 1);
    *system = found;
  } else {
    system_free(found);
  }
  free(path);
  return status;
}

/* The text of systems/assay/system, compiled in so that the program needs no other file. */
extern const unsigned char system_text_of_assay[];

const struct system_description *system_own(void) {
  static struct system_description *own;
  struct error error = {0};
  if (own)
    return own;
  own = begin();
  own->name = xstrdup("assay");
  if (read_text("systems/assay/system", (const char *)system_text_of_assay, own, &error) != 0)
    log_error("%s", error.message);
  return own;
}

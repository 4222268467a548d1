#include "harness/campaign/replay/recipe.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/settings/bugs.h"
#include "harness/settings/jobs.h"
#include "harness/settings/settings.h"
#include "harness/settings/target.h"
#include "harness/store/origin.h"
#include "harness/store/store.h"
#include "harness/store/system_copy.h"

#define MASTER_NAME "assay-master"

struct recipe {
  const struct recipe_request *request;
  struct words *flags;
  struct settings settings; /* The recorded flags, parsed; strings point into test.json */
  struct words sensitive;   /* One line for each setting that needs trust */
  char *copy;               /* The path of the run's copy of its system */
  bool is_local, trusted;
};

static bool is_among(const char *word, const char *const *words) {
  for (; words && *words; words++)
    if (strcmp(word, *words) == 0)
      return true;
  return false;
}

/* ---- Harmless settings ---- */

/* Returns true if system_find() resolves `name` to a system that ships with Assay. */
static bool is_shipped_system(const char *name) {
  static const char examples[] = "examples/";
  const bool is_example = strncmp(name, examples, sizeof examples - 1) == 0;
  const char *folder = is_example ? name + sizeof examples - 1 : name;
  if (folder[0] == '.' || folder[0] == '\0' || strchr(folder, '/'))
    return false;
  char *systems = system_shipped_directory(), *parent = path_join(systems, is_example ? ".." : "."),
       *directory = path_join(parent, name);
  /* A path prefers a folder here to an example. */
  const bool is_hidden = is_example && directory_holds(name, "system") && !file_is_same(name, directory);
  const bool shipped = directory_holds(directory, "system") && !is_hidden;
  free(directory);
  free(parent);
  free(systems);
  return shipped;
}

static bool is_default_master(const char *path) {
  char own[4096];
  return find_program(NULL, MASTER_NAME, "master", own, sizeof own, NULL) == 0 && path[0] == '/' &&
         file_is_same(path, own);
}

/* Returns true if the flag may be replayed without trust. A flag with a text value needs trust unless it is
 * listed here, so a new flag is safe by default. */
static bool is_harmless_flag(const struct flag *flag, const char *value) {
  static const char *const keywords[] = {
      "workload",    "reads",     "nemesis", "fault-every",    "availability", "crashes",
      "consistency", "link",      "journal", "session-policy", "fence",        "bug",
      "name",        "leave-out", "require", "follow-up",      "rounds",       NULL};
  static const char *const local_providers[] = {"auto", "netns", "host", NULL};
  if (flag->kind != FLAG_STRING && flag->kind != FLAG_LIST)
    return true;
  if (strcmp(flag->name, "provider") == 0)
    return is_among(value, local_providers);
  if (strcmp(flag->name, "system") == 0)
    return is_shipped_system(value);
  if (strcmp(flag->name, "master") == 0)
    return is_default_master(value);
  return is_among(flag->name, keywords);
}

/* Returns true for a variable that shipped systems use only to choose a mode, if its value is a plain word.
 * Other variables can name a program. */
static bool is_harmless_variable(const char *name, const char *value) {
  static const char *const modes[] = {"CACHE",     "CLIENT", "PROPAGATION", "READS",
                                      "S3_BODIES", "SYNC",   "W",           NULL};
  return is_among(name, modes) && value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789")] == '\0';
}

/* ---- Flags ---- */

static int malformed(const struct recipe *recipe, const char *cause, struct error *error) {
  return error_set(error, ERR_BAD_INPUT, "%s/test.json cannot be replayed: %s", recipe->request->run, cause);
}

static int check_types(const struct recipe *recipe, struct error *error) {
  const json_t *arguments = json_object_get(recipe->request->parameters, "arguments"), *value;
  json_t *variables = json_object_get(recipe->request->parameters, "variables");
  const char *name;
  size_t i;
  json_array_foreach(arguments, i, value) {
    if (!json_is_string(value))
      return malformed(recipe, "\"arguments\" must contain only strings", error);
  }
  if (json_array_size(arguments) < 2 || strcmp(json_string_value(json_array_get(arguments, 1)), "run") != 0)
    return malformed(recipe, "\"arguments\" must start with \"assay\", \"run\"", error);
  if (variables && !json_is_null(variables) && !json_is_object(variables))
    return malformed(recipe, "\"variables\" must be an object", error);
  json_object_foreach(variables, name, value) {
    if (!json_is_string(value))
      return malformed(recipe, "\"variables\" must contain only strings", error);
  }
  return 0;
}

/* Returns the flag that "--NAME" or "--NAME=VALUE" names, or NULL. */
static const struct flag *flag_of_word(const struct flag *flags, size_t count, const char *word) {
  return strncmp(word, "--", 2) == 0 ? flags_find(flags, count, word + 2) : NULL;
}

/* Adds a recorded flag to the replay, and notes it if it needs trust. Omits --store, --places and, unless
 * `keeps_faults` is set, the flags that request faults. `value` is NULL for a boolean flag without a
 * value. */
static void add_flag(struct recipe *recipe, const struct flag *flag, const char *value) {
  static const char *const fault_flags[] = {"nemesis",        "schedule",  "fault-every",    "fault-interval",
                                            "fault-duration", "follow-up", "until-failover", "hold-isolated",
                                            "rounds",         NULL};
  if (strcmp(flag->name, "store") == 0 || strcmp(flag->name, "places") == 0 ||
      (!recipe->request->keeps_faults && is_among(flag->name, fault_flags)))
    return;
  if (flag->kind == FLAG_BOOL) {
    words_add(recipe->flags, "--%s%s%s", flag->name, value ? "=" : "", value ? value : "");
    return;
  }
  words_add(recipe->flags, "--%s", flag->name);
  words_add(recipe->flags, "%s", value);
  if (value != recipe->request->system && !is_harmless_flag(flag, value))
    words_add(&recipe->sensitive, "--%s %s", flag->name, shell_word(value));
}

/* A local run never falls back to its copy. If a commit lacks the folder, a bisection would otherwise test
 * the broken copy and blame that commit. */
static const char *choose_system(const struct recipe *recipe, const char *recorded) {
  if (recipe->request->system)
    return recipe->request->system;
  char *description = path_join(recorded, "system");
  const bool uses_copy = !recipe->is_local && !is_shipped_system(recorded) &&
                         access(description, R_OK) != 0 && file_exists(recipe->copy);
  free(description);
  if (uses_copy)
    fprintf(stderr,
            "%s: using the run's copy of the system, because %s is not here; --system names another\n",
            recipe->request->program, shell_word(recorded));
  return uses_copy ? recipe->copy : recorded;
}

static uint64_t digest_of(const char *folder) {
  char *real = realpath(folder, NULL);
  const uint64_t digest = real ? system_digest(real, NULL) : 0;
  free(real);
  return digest;
}

/* A bug in a user's folder would look fixed if the replay tested the shipped system of the same name. */
static int check_ambiguous_system(const struct recipe *recipe, struct error *error) {
  const json_t *parameters = recipe->request->parameters;
  const char *name = document_string(parameters, "system", "");
  if (!document_boolean(parameters, "system_is_ambiguous", false) || recipe->request->system ||
      !is_shipped_system(name) || !file_exists(recipe->copy))
    return 0;
  char *systems = system_shipped_directory(), *shipped = path_join(systems, name);
  const bool is_same = digest_of(shipped) == digest_of(recipe->copy);
  free(shipped);
  free(systems);
  if (is_same)
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "the run's system %s differs from the shipped one, so it may have been a folder of that name: "
      "add --system %s for the shipped one, or --system %s for the run's copy",
      name, name, shell_word(recipe->copy));
}

/* The flags are written again from what was parsed, so `assay run` cannot read them differently. */
static int add_recorded_flags(struct recipe *recipe, struct error *error) {
  const json_t *arguments = json_object_get(recipe->request->parameters, "arguments");
  struct flag flags[SETTINGS_FLAGS_MAX];
  const size_t count = settings_flags(&recipe->settings, flags);
  struct error cause = {0};
  for (size_t i = 2; i < json_array_size(arguments) && cause.code == 0; i++) {
    const char *word = json_string_value(json_array_get(arguments, i)), *equals = strchr(word, '=');
    const struct flag *flag = flag_of_word(flags, count, word);
    const bool needs_value = flag && flag->kind != FLAG_BOOL;
    const char *value = equals ? equals + 1 : NULL;
    if (needs_value && !value)
      value = json_string_value(json_array_get(arguments, ++i));
    if (flag && value && strcmp(flag->name, "system") == 0)
      value = choose_system(recipe, value);
    if (!flag)
      error_set(&cause, ERR_BAD_INPUT, "'%s' is not a flag of a run in this version", shortened(word, 100));
    else if (needs_value && !value)
      error_set(&cause, ERR_BAD_INPUT, "%s has no value", word);
    else if (flag_assign(flag, value, &cause) == 0)
      add_flag(recipe, flag, value);
  }
  if (cause.code == 0 && recipe->request->system && !recipe->settings.cluster.system_name)
    return error_set(error, ERR_BAD_INPUT,
                     "--system: %s was made without that flag, so it has no system folder to replace",
                     recipe->request->run);
  /* The default number of client processes differs between versions, so the recorded number is used. */
  const int64_t processes = document_integer(recipe->request->parameters, "client_processes", 0);
  if (recipe->settings.client_processes == 0 && processes > 0)
    words_add(recipe->flags, "--client-processes=%" PRId64, processes);
  return cause.code == 0 ? 0 : malformed(recipe, cause.message, error);
}

/* A run without --master used the master of its own build, and the replay uses that program if it still
 * exists. If the run is not trusted, has no --bug and the program is called assay-master, the master of this
 * build is used instead. */
static void add_recorded_master(struct recipe *recipe) {
  const char *master = document_string(recipe->request->parameters, "master", "");
  if (recipe->settings.cluster.master || access(master, X_OK) != 0 || is_default_master(master))
    return;
  if (!recipe->trusted && !recipe->settings.bug && strcmp(basename(master), MASTER_NAME) == 0) {
    fprintf(stderr, "%s: using the master of this installation; --trust uses the recorded one, %s\n",
            recipe->request->program, shell_word(master));
    return;
  }
  recipe->settings.cluster.master = master;
  words_add_flag(recipe->flags, "--master", "%s", master);
  words_add(&recipe->sensitive, "--master %s", shell_word(master));
}

/* ---- Variables ---- */

/* Returns the recorded variables that the replay sets. A variable that is set already keeps its value, so the
 * same faults can be tried on another version. Variables that the system does not declare are skipped. That
 * check reads the system's description, so it is done only if the system is shipped or the run is trusted. */
static json_t *choose_variables(struct recipe *recipe) {
  const char *system_name = recipe->settings.cluster.system_name, *name;
  const bool shipped = !system_name || is_shipped_system(system_name);
  const bool known = shipped || recipe->trusted;
  struct system_description *found = NULL;
  json_t *chosen = json_object(), *value;
  if (known && system_name && system_find(system_name, &found, NULL) != 0)
    return chosen; /* `assay run` reports the error. */
  const struct target *target = target_of(&recipe->settings);
  if (!system_name && target && system_find_endpoint(target->description, &found, NULL) != 0)
    return chosen;
  const struct system_description *system = found ? found : system_own();
  json_object_foreach(json_object_get(recipe->request->parameters, "variables"), name, value) {
    if (known && !is_among(name, (const char *const *)system->variables.items)) {
      fprintf(stderr, "%s: warning: the variable %s is not set, because the system does not declare it\n",
              recipe->request->program, shell_word(name));
    } else if (!getenv(name)) {
      if (document_lists(json_object_get(recipe->request->parameters, MASKED_VARIABLES), name))
        fprintf(
            stderr,
            "%s: warning: the run did not store the secret in %s, so its mask is used; set that variable if it matters\n",
            recipe->request->program, shell_word(name));
      json_object_set(chosen, name, value);
      if (!shipped || !is_harmless_variable(name, json_string_value(value)))
        words_add(&recipe->sensitive, "%s=%s", shell_word(name), shell_word(json_string_value(value)));
    }
  }
  system_free(found);
  return chosen;
}

/* ---- The decision ---- */

static int authorize(const struct recipe *recipe, struct error *error) {
  if (recipe->sensitive.count == 0 || recipe->request->is_own)
    return 0;
  fprintf(stderr, "%s: these settings of the run choose what is executed, and where:\n",
          recipe->request->program);
  for (size_t i = 0; i < recipe->sensitive.count; i++)
    fprintf(stderr, "  %s\n", recipe->sensitive.items[i]);
  if (recipe->trusted)
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "nothing was executed, because %s is not marked as a run that you made here. Check the "
                   "settings above and the files that they name, then add --trust",
                   shortened(recipe->request->run, 300));
}

/* Checks that the master has the defect that --bug names, because the replay would be meaningless otherwise.
 * This executes the master. Remote providers are not checked. */
static int check_bug(const struct recipe *recipe, struct error *error) {
  const struct settings *settings = &recipe->settings;
  const char *provider = settings->cluster.provider_name, *master = settings->cluster.master;
  if (!settings->bug || strcmp(provider, "ssh") == 0 || strcmp(provider, "vagrant") == 0)
    return 0;
  char *path = master ? realpath(master, NULL) : NULL;
  const int status = bugs_check_master(settings->bug, path, error);
  free(path);
  return status;
}

static int check_isolation(const struct recipe *recipe, struct error *error) {
  struct settings settings = recipe->settings;
  struct system_description *found = NULL;
  if (settings.cluster.system_name && system_find(settings.cluster.system_name, &found, NULL) != 0)
    return 0; /* `assay run` reports the error. */
  settings.cluster.system = found ?: system_own();
  const int status = jobs_check_isolation(&settings, error);
  system_free(found);
  return status;
}

int recipe_prepare(const struct recipe_request *request, struct words *flags, struct error *error) {
  struct recipe recipe = {.request = request,
                          .flags = flags,
                          .settings = settings_defaults(system_own()),
                          .copy = path_join(request->run, STORE_SYSTEM),
                          .is_local = request->is_own || origin_is_local(request->run, request->parameters)};
  recipe.trusted = request->trust || recipe.is_local;
  json_t *variables = NULL, *value;
  const char *name;
  int status = check_types(&recipe, error) ?: check_ambiguous_system(&recipe, error);
  if (status == 0)
    status = add_recorded_flags(&recipe, error);
  if (status == 0) {
    add_recorded_master(&recipe);
    variables = choose_variables(&recipe);
    status = authorize(&recipe, error);
  }
  if (status == 0)
    status = check_bug(&recipe, error);
  if (status == 0)
    json_object_foreach(variables, name, value) setenv(name, json_string_value(value), 0);
  if (status == 0 && request->is_parallel && !request->is_own)
    status = check_isolation(&recipe, error);
  json_decref(variables);
  words_free(&recipe.sensitive);
  free(recipe.copy);
  return status;
}

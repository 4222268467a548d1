/* system.c: `assay system`, which lists the systems that can be tested and helps to describe a new one. */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/cli/system/new.h"
#include "harness/cli/system/try.h"
#include "harness/cluster/image/enter.h"
#include "harness/common/commands.h"
#include "harness/common/document.h"
#include "harness/common/program.h"
#include "harness/common/table.h"
#include "harness/store/store.h"
#include "nemesis/nemesis.h"
#include "systems/clients/builtin.h"
#include "systems/description.h"

/* ---- list ---- */

/* Returns the first word of `start` after `exec` and variable assignments. Commands before "; exec" only
 * prepare the start and are skipped. The caller frees the word. */
static char *program_of_start(const char *start) {
  const char *prepared = strstr(start, "; exec ");
  if (prepared)
    start = prepared + strlen("; ");
  while (strncmp(start, "exec ", 5) == 0 || strcspn(start, "=") < strcspn(start, " $")) {
    start += strcspn(start, " ");
    start += strspn(start, " ");
  }
  return strndup(start, strcspn(start, " "));
}

/* Looks up the system's `needs` or, if there are none, the program that `start` runs. Sets "missing" to those
 * that were not found. Sets "program" to "not installed" if any is missing, else to the path of the first, or
 * to "unknown" if there was nothing to look up. */
static void describe_needs(const struct system_description *system, json_t *row) {
  struct words guessed = {0};
  json_t *missing = json_array();
  char *program = NULL, *first = system->roles[0].start ? program_of_start(system->roles[0].start) : NULL;
  /* Guess the required program from `start`, unless it is a shell, whose script could run anything. */
  if (first && strcmp(first, "sh") != 0 && strcmp(first, "bash") != 0)
    words_add(&guessed, "%s", first);
  const struct words *needs = system->needs.count > 0 ? &system->needs : &guessed;
  for (size_t i = 0; i < needs->count; i++) {
    struct error timeout = {0};
    char *path = system_find_need(system, needs->items[i], &timeout);
    if (timeout.code != 0)
      fprintf(stderr, "assay system list: %s\n", timeout.message);
    if (!path)
      json_array_append_new(missing, document_text(needs->items[i]));
    if (i == 0)
      program = path;
    else
      free(path);
  }
  const char *found = program ? program : "unknown";
  json_object_set_new(row, "program", document_text(json_array_size(missing) > 0 ? "not installed" : found));
  json_object_set_new(row, "missing", missing);
  words_free(&guessed);
  free(program);
  free(first);
}

/* Returns the table row for one system. Prints an error and returns NULL if its description cannot be
 * read. */
static json_t *describe(const char *directory) {
  struct system_description *system;
  struct error error = {0};
  if (system_find(directory, &system, &error) != 0) {
    fprintf(stderr, "assay system list: %s\n", error.message);
    return NULL;
  }
  json_t *row = json_pack("{s:s, s:s, s:I}", "system", system->name, "model", system->model, "nodes",
                          (json_int_t)system->nodes);
  describe_needs(system, row);
  system_free(system);
  return row;
}

static json_t *shipped_systems(void) {
  char *directory = system_shipped_directory();
  struct words paths = {0};
  json_t *rows = json_array();
  directory_list(directory, alphasort, &paths);
  for (size_t i = 0; i < paths.count; i++) {
    const char *path = paths.items[i];
    json_t *row = basename(path)[0] != '.' && directory_holds(path, "system") ? describe(path) : NULL;
    if (row)
      json_array_append_new(rows, row);
  }
  words_free(&paths);
  free(directory);
  return rows;
}

static int list_systems(void *context, struct error *error) {
  static const struct table_column columns[] = {
      {"system", "system"}, {"model", "model"}, {"nodes", "nodes"}, {"program", "program"}};
  json_t *rows = shipped_systems();
  (void)error;
  if (*(const bool *)context)
    document_print(rows);
  else
    table_print(stdout, columns, ARRAY_SIZE(columns), rows);
  json_decref(rows);
  return 0;
}

static int list_system_command(int argc, char **argv) {
  bool json = false;
  const struct flag flags[] = {JSON_FLAG(&json)};
  return command_run(
      &(struct command_frame){.program = "assay system list",
                              .summary = "Lists the systems that come with Assay. To test another, "
                                         "describe it in a folder (docs/reference/system-description.md).",
                              FLAGS(flags),
                              .run = list_systems,
                              .context = &json},
      argc, argv);
}

/* ---- fetch ---- */

#define FETCH_TIMEOUT_S 3600

/* Runs the words in the system's folder. `subject` names them in an error. */
static int run_fetcher(const struct system_description *system, char *const *words, const char *subject,
                       struct error *error) {
  /* timeout(1) signals the script's whole process group, at its limit or when this process dies. */
  struct words command = {0};
  words_add_all(&command, (const char *const[]){"setpriv", "--pdeathsig=TERM", "timeout", "--verbose",
                                                "--kill-after=5", NULL});
  words_add(&command, "%d", FETCH_TIMEOUT_S);
  words_add(&command, "/bin/sh");
  words_add_all(&command, (const char *const *)words);
  int wait_status = 0;
  char how[64];
  const int status = program_run(command.items, system->directory, STDOUT_FILENO, STDERR_FILENO,
                                 2 * NS_PER_S * FETCH_TIMEOUT_S, &wait_status, error);
  words_free(&command);
  if (status != 0 || wait_status == 0)
    return status;
  process_describe_end(wait_status, how, sizeof how);
  return error_set(error, ERR_IO, "%s failed (%s)", subject, how);
}

static int run_fetch_script(const struct system_description *system, struct error *error) {
  char *script = system_fetch_script(system), *subject = path_join(system->directory, "fetch.sh");
  int status = 0;
  if (script)
    status = run_fetcher(system, (char *[]){script, NULL}, subject, error);
  else if (!system_has_images(system))
    status = error_set(
        error, ERR_BAD_INPUT,
        "the system %s has no fetch.sh and no image, so there is nothing to fetch; assay system list shows whether its packages are installed (docs/reference/shipped-systems.md)",
        system->name);
  free(subject);
  free(script);
  return status;
}

static int fetch_images(const struct system_description *system, bool if_needed, struct error *error) {
  const struct system_role *group;
  int status = 0;
  for (size_t i = 0; status == 0 && (group = system_group(system, i)); i++) {
    struct words command = system_image_fetch_command(system, group, if_needed);
    struct bytes subject = {0};
    bytes_append_format(&subject, "%s/system:%d: fetching the image", system->directory,
                        group->container.image_line);
    if (command.count > 0)
      status = run_fetcher(system, command.items, (const char *)subject.data, error);
    bytes_free(&subject);
    words_free(&command);
  }
  return status ?: system_pin_images(system, (const char *const[]){NULL}, error);
}

struct fetch_settings {
  const char *name;
  bool if_needed;
};

static bool needs_fetching(const struct system_description *system) {
  struct error missing = {0};
  char *script = system_fetch_script(system);
  const bool needs = script && (system->needs.count == 0 || system_check_needs(system, &missing) != 0);
  free(script);
  return needs;
}

static int fetch_system(void *context, struct error *error) {
  const struct fetch_settings *settings = context;
  struct system_description *system;
  if (system_find(settings->name, &system, error) != 0)
    return ERR_BAD_INPUT;
  const bool runs_script = !settings->if_needed || needs_fetching(system);
  if (!runs_script && !system_has_images(system)) {
    system_free(system);
    return 0;
  }
  /* The script comes first, because it may build an image. */
  int status =
      (runs_script ? run_fetch_script(system, error) : 0) ?: fetch_images(system, settings->if_needed, error);
  if (status == 0 && system_check_needs(system, error) != 0)
    status = ERR_UNAVAILABLE;
  if (status == 0)
    printf("%s is ready\n", shown(system->name));
  system_free(system);
  return status;
}

static int fetch_system_command(int argc, char **argv) {
  struct fetch_settings settings = {0};
  const struct flag flags[] = {
      {"if-needed", FLAG_BOOL, &settings.if_needed, NULL,
       "skip fetch.sh if everything in the key 'needs' is installed, and images that cannot have changed", 0,
       0}};
  return command_run(
      &(struct command_frame){
          .program = "assay system fetch",
          .summary = "Runs fetch.sh in the folder of a system that has no package, and unpacks its images.\n"
                     "Exit codes: 0 the system is ready, 3 it is not, 64 usage error.",
          .positional = "SYSTEM",
          .values = {&settings.name},
          FLAGS(flags),
          .run = fetch_system,
          .context = &settings},
      argc, argv);
}

/* ---- client ---- */

struct client_settings {
  const char *name;
  bool has_versions, has_changes;
};

static int run_client(void *context, struct error *error) {
  const struct client_settings *settings = context;
  if (settings->has_versions && settings->has_changes)
    return error_set(error, ERR_BAD_INPUT, "--versions and --changes select different models: pass one");
  const enum builtin_model special = settings->has_versions ? BUILTIN_VERSIONS : BUILTIN_CHANGES;
  return builtin_client_run(settings->name,
                            settings->has_versions || settings->has_changes ? special : BUILTIN_PLAIN, error);
}

static int client_system_command(int argc, char **argv) {
  struct client_settings settings = {0};
  const struct flag flags[] = {{"versions", FLAG_BOOL, &settings.has_versions, NULL,
                                "use get and cas as in the model versioned-key-value (etcd only)", 0, 0},
                               {"changes", FLAG_BOOL, &settings.has_changes, NULL,
                                "use put and delete as in the model change-stream (etcd only)", 0, 0}};
  return command_run(
      &(struct command_frame){
          .program = "assay system client",
          .summary =
              "Runs a built-in client. It reads requests as JSON lines from standard input, "
              "sends them to the node at\n"
              "$HOST:$PORT and prints the responses (docs/reference/client-protocol.md). 'client builtin NAME' "
              "in a description starts it.",
          .positional = "NAME",
          .values = {&settings.name},
          FLAGS(flags),
          .run = run_client,
          .context = &settings},
      argc, argv);
}

int system_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"list", "list the systems that come with Assay", list_system_command},
      {"fetch", "download a system that has no package, such as alluxio, or its images",
       fetch_system_command},
      {"new", "create a description for a system of your own", new_system_command},
      {"try", "smoke-test a description: start its nodes and call each function once", try_system_command},
      {"client", "run the built-in client for etcd or ZooKeeper", client_system_command},
      {"enter", "run a command in the image of a node; Assay calls this itself", image_enter_command},
  };
  return command_dispatch("assay system",
                          "Manages descriptions of other systems, which assay run --system can "
                          "test.",
                          commands, ARRAY_SIZE(commands), argc, argv);
}

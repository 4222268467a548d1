#include "harness/cli/system/new.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/operations/models.h"
#include "harness/cli/system/compose/compose.h"
#include "harness/common/commands.h"
#include "harness/common/help_texts.h"
#include "systems/description.h"

#define DEFAULT_MODEL "register"

struct new_system {
  const char *directory, *model, *compose;
  struct flag_list services;
};

struct system_template {
  const char *folder, *contents, *files[6];
  const char *bug; /* The variable that enables its planted bug; NULL if it has none */
};

static const struct system_template
    of_objects = {"template",
                  "a small server and its client",
                  {"server.py", "models.py", "client.py", "system"},
                  "SPLIT_BRAIN"},
    of_files = {"fs", "a small file server and its client", {"server.py", "client.py", "system"}, "CACHE"},
    of_api = {"api",
              "a server with an API of its own, its client, its model and a check",
              {"server.py", "client.py", "model.py", "check.py", "system"},
              "EARLY_CHECK"},
    of_mounts = {"posix", "the description of a local mount", {"system"}},
    of_compose = {"compose", NULL, {"client.py"}};

static const char *const real_systems[MODEL_COUNT + 1] = {[MODEL_S3] = "minio",
                                                          [MODEL_POSIX] = "moosefs",
                                                          [MODEL_LOG] = "kafka",
                                                          [MODEL_AT_LEAST_ONCE_LOG] = "kafka",
                                                          [MODEL_CHANGE_STREAM] = "etcd",
                                                          [MODEL_LIST_APPEND] = "postgresql",
                                                          [MODEL_RW_REGISTER] = "postgresql"};

static const struct system_template *template_of(const char *name) {
  if (strcmp(name, "fs") == 0)
    return &of_files;
  if (model_is_program(text_of(name)))
    return &of_api;
  const enum model_id model = model_named(text_of(name));
  if (model == MODEL_COUNT || !model_table[model].runs)
    return NULL;
  return model == MODEL_POSIX ? &of_mounts : &of_objects;
}

/* Replaces the default model wherever it ends a line. */
static void set_model(struct bytes *description, const char *model) {
  static const char old[] = " " DEFAULT_MODEL "\n";
  struct bytes changed = {0};
  bytes_append_u8(description, 0);
  const char *text = (const char *)description->data;
  for (const char *found; (found = strstr(text, old)); text = found + strlen(old))
    bytes_append_format(&changed, "%.*s %s\n", (int)(found - text), text, model_traits(text_of(model))->name);
  bytes_append(&changed, text, strlen(text));
  bytes_free(description);
  *description = changed;
}

static int copy_file(const char *from, const char *name, const struct new_system *new, struct error *error) {
  char *source = path_join(from, name), *target = path_join(new->directory, name);
  struct bytes content = {0};
  int status = file_read(source, &content, error);
  if (status == 0 && strcmp(name, "system") == 0)
    set_model(&content, new->model);
  if (status == 0)
    status = file_replace(target, content.data, content.size, error);
  bytes_free(&content);
  free(target);
  free(source);
  return status;
}

static void print_next_steps(const struct new_system *new, const struct system_template *chosen,
                             const char *systems) {
  /* A plain name such as etcd could select a shipped system. */
  const char *prefix = strchr(new->directory, '/') ? "" : "./", *folder = shell_word(new->directory);
  const char *real = real_systems[model_named(text_of(new->model))];
  if (new->compose) {
    printf("Check %s/system, fill in client.py or name a built-in client, and then run:\n"
           "  assay system fetch %s%s\n"
           "  assay system try %s%s\n",
           shown(new->directory), prefix, folder, prefix, folder);
    return;
  }
  printf("%s now contains %s. Run it, then adapt it to your system:\n"
         "  assay system try %s%s\n"
         "  assay run --system %s%s\n",
         shown(new->directory), chosen->contents, prefix, folder, prefix, folder);
  if (chosen->bug)
    printf("To see a run fail, enable its planted bug:\n  %s=yes assay run --system %s%s\n", chosen->bug,
           prefix, folder);
  if (real)
    printf("For a real system with this model, see %s/%s\n", shown(systems), real);
}

static int make_system(void *context, struct error *error) {
  const struct new_system *new = context;
  const struct system_template *chosen = template_of(new->model);
  if (!chosen)
    return error_set(error, ERR_BAD_INPUT,
                     "--model %s has no template; use one of %s, or " PROGRAM_MODEL_NAME
                     " for an API of your own",
                     shortened(shown(new->model), 60), model_names(true).text);
  if (new->services.count > 0 && !new->compose)
    return error_set(error, ERR_BAD_INPUT, "--services selects from a Compose file: add --compose FILE");
  if (new->compose && chosen == &of_api)
    return error_set(error, ERR_BAD_INPUT,
                     "--compose has no template for --model " PROGRAM_MODEL_NAME
                     ": omit --model, and then replace the key model with model-command");
  chosen = new->compose ? &of_compose : chosen;
  if (file_exists(new->directory))
    return error_set(error, ERR_BAD_INPUT, "%s already exists: specify a new folder", new->directory);
  char *systems = system_shipped_directory(), *examples = path_join(systems, "../examples"),
       *example = path_join(examples, chosen->folder);
  int status = directory_make(new->directory, error);
  for (size_t i = 0; chosen->files[i] && status == 0; i++)
    status = copy_file(example, chosen->files[i], new, error);
  if (status == 0 && new->compose)
    status = compose_import(
        &(struct compose_request){new->compose, new->services.items, new->directory, new->model}, error);
  if (status == 0)
    print_next_steps(new, chosen, systems);
  else
    directory_remove(new->directory, NULL);
  free(example);
  free(examples);
  free(systems);
  return status;
}

int new_system_command(int argc, char **argv) {
  struct new_system new = {.model = DEFAULT_MODEL};
  char help[sizeof(struct model_names) + 48];
  snprintf(help, sizeof help, "data model: %s, " PROGRAM_MODEL_NAME " (default " DEFAULT_MODEL ")",
           model_names(true).text);
  const struct flag flags[] = {
      {"model", FLAG_STRING, &new.model, "MODEL", help, 0, 0},
      {"compose", FLAG_STRING, &new.compose, "FILE",
       "describe the services of a Compose file, or of the JSON from docker compose config; - reads standard input",
       0, 0},
      {"services", FLAG_LIST, &new.services, "NAMES",
       "with --compose, take only these services, with commas between them", 0, 0}};
  return command_run(
      &(struct command_frame){
          .program = "assay system new",
          .examples = system_new_examples,
          .summary =
              "Creates a folder with a small working system, as a starting point for your own, or with the cluster of a Compose file.",
          .positional = "DIR",
          .values = {&new.directory},
          FLAGS(flags),
          .run = make_system,
          .context = &new},
      argc, argv);
}

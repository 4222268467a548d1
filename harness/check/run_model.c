#include "harness/check/run_model.h"

#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/settings/settings.h"
#include "harness/store/origin.h"
#include "harness/store/store.h"

static void record_declaration(const struct declaration *declaration, json_t *test) {
  struct bytes json = {0};
  declaration_write(declaration, &json);
  json_object_set_new(test, DECLARATION_MEMBER, json_loadb((const char *)json.data, json.size, 0, NULL));
  bytes_free(&json);
}

int run_model_record(const struct system_description *system, json_t *test, struct error *error) {
  const struct model_command command = model_command_of(system);
  if (model_traits(text_of(system->model))->kind == OBJECT_BANK)
    document_set(test, "initial", system->bank_total);
  const struct retention_name retention = retention_name(system->retention);
  if (family_of(model_traits(text_of(system->model)))->has_offsets && retention.text[0] != '\0')
    json_object_set_new(test, "retention", json_string(retention.text));
  struct declaration declaration = {0};
  struct error cause;
  const int status = model_process_declare(system, &declaration, &cause);
  if (model_is_program(text_of(system->model)) || declaration.errors.count > 0)
    record_declaration(&declaration, test);
  declaration_free(&declaration);
  if (command.command) {
    json_object_set_new(test, "model_command", document_text(command.command));
    document_set(test, "model_timeout_ns", command.timeout_ns);
  }
  if (system->check)
    json_object_set_new(test, "check_command", document_text(system->check));
  if (command.command || system->check)
    json_object_set_new(test, "model_directory", document_text(system->directory));
  return status == 0 ? rules_try_start(system, error)
                     : error_set(error, ERR_UNAVAILABLE, "%s/system: model-command: %s", system->directory,
                                 cause.message);
}

/* A model may depend on the variables that configure its system. A secret one was not stored, and keeps its
 * current value. */
static char *with_variables(const json_t *test, const char *member) {
  const char *command = document_string(test, member, NULL);
  if (!command)
    return NULL;
  struct bytes script = {0};
  const char *name;
  const json_t *value;
  json_object_foreach(json_object_get(test, "variables"), name, value) {
    if (!json_is_string(value) || document_lists(json_object_get(test, MASKED_VARIABLES), name))
      continue;
    bytes_append_format(&script, "export ");
    bytes_append_quoted(&script, name);
    bytes_append_u8(&script, '=');
    bytes_append_quoted(&script, json_string_value(value));
    bytes_append_format(&script, "; ");
  }
  bytes_append_format(&script, "%s", command);
  return (char *)script.data;
}

/* A local run uses its system's folder, so that it can be judged again after a fix to the model. Any other
 * uses its copy, which the user can read before trusting it. */
static int take_model(const char *run, const json_t *test, bool trusts, struct run_model *model,
                      struct error *error) {
  const char *recorded = document_string(test, "model_directory", "");
  char *real = realpath(run, NULL);
  const bool is_local = real && origin_is_local(real, test);
  model->directory =
      is_local && file_exists(recorded) ? xstrdup(recorded) : path_join(real ?: run, STORE_SYSTEM);
  model->script = with_variables(test, "model_command");
  model->rules_script = with_variables(test, "check_command");
  free(real);
  if (!is_local && !trusts)
    return error_set(
        error, ERR_BAD_INPUT,
        "nothing was executed, because the run is not marked as one that you made here. Check the model_command, the check_command and the variables in its test.json, "
        "and the files in %s. Then add --trust, or name a program with --model-command or --check-command",
        shortened(shell_word(model->directory), 300));
  model->command =
      (struct model_command){model->script, model->directory, document_integer(test, "model_timeout_ns", 0)};
  model->rules = (struct model_command){model->rules_script, model->directory};
  return 0;
}

int run_model_find(const char *run, bool trusts, struct run_model *model, struct error *error) {
  *model = (struct run_model){0};
  json_t *test = document_read_in(run, "test.json", NULL);
  const bool has_program =
      document_string(test, "model_command", document_string(test, "check_command", NULL));
  const int status = has_program ? take_model(run, test, trusts, model, error) : 0;
  json_decref(test);
  return status;
}

void run_model_free(struct run_model *model) {
  free(model->script);
  free(model->rules_script);
  free(model->directory);
  *model = (struct run_model){0};
}

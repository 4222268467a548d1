/* judge.c: `assay judge` applies all checks to a stored run again. */
#include <stdlib.h>
#include <unistd.h>

#include "harness/campaign/search/rotation.h"
#include "harness/check/run_model.h"
#include "harness/common/help_texts.h"
#include "harness/judge/evidence.h"
#include "harness/judge/situations/situations.h"
#include "harness/report/summary.h"
#include "harness/run/analysis.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/store.h"

struct judge_settings {
  const char *store, *run, *model_command, *check_command;
  int64_t time_budget_ns, memory_budget;
  struct flag_list allowed;
  bool json, verbose, trusts;
};

static int add_allowed(const struct flag_list *allowed, struct stored_run *stored, struct error *error) {
  struct settings *settings = &stored->settings;
  struct flag_list *own = &settings->strict.allowed;
  if (allowed->count == 0)
    return 0;
  /* Only the evidence says which model a run had. */
  struct words shapes = evidence_supports(&stored->evidence, CHECK_SITUATIONS)
                            ? rotation_shape_names(settings)
                            : (struct words){0};
  const int status = situations_check_allowed(&(struct strictness){.allowed = *allowed}, &shapes, error);
  words_free(&shapes);
  for (size_t i = 0; i < allowed->count && own->count < FLAG_LIST_MAX; i++)
    own->items[own->count++] = allowed->items[i];
  return status ?: settings_resolve_names(settings, error);
}

/* The run's own program starts in its folder, but that of a flag where the user is. */
static void replace_script(char **script, const char *given) {
  if (!given)
    return;
  char *here = getcwd(NULL, 0);
  struct bytes text = {0};
  bytes_append_format(&text, "cd ");
  bytes_append_quoted(&text, here ?: ".");
  bytes_append_format(&text, " || exit; %s", given);
  free(here);
  free(*script);
  *script = (char *)text.data;
}

/* Gives the stored system the programs of its model and its check, if it has them. */
static int take_model(const struct judge_settings *settings, struct stored_run *stored,
                      struct run_model *model, struct error *error) {
  if (settings->model_command && !json_object_get(stored->test, "model_command"))
    return error_set(error, ERR_BAD_INPUT, "--model-command: the run has a built-in model; omit the flag");
  const bool needs_model = !settings->model_command && json_object_get(stored->test, "model_command"),
             needs_check = !settings->check_command && json_object_get(stored->test, "check_command");
  const int status =
      needs_model || needs_check ? run_model_find(stored->evidence.run, settings->trusts, model, error) : 0;
  replace_script(&model->script, settings->model_command);
  replace_script(&model->rules_script, settings->check_command);
  stored->system.model_command = model->script;
  stored->system.check = model->rules_script;
  stored->system.directory = model->directory;
  return status;
}

/* A stored verdict is a record of the run's own flags, so only a run without one gets the new result. */
static int judge_loaded(const struct judge_settings *settings, struct stored_run *stored,
                        struct error *error) {
  const struct run_evidence *evidence = &stored->evidence;
  const enum run_class before = result_verdict(evidence->recorded);
  const bool is_open = before == RUN_FAILED || before == RUN_UNKNOWN;
  if (is_open && store_run_lock(evidence->run) < 0 &&
      errno == EWOULDBLOCK) /* The lock lasts until the exit. */
    return error_set(error, ERR_IO, "%s is still running: wait until it ends", evidence->run);
  stored->settings.time_budget_ns = settings->time_budget_ns ?: stored->settings.time_budget_ns;
  stored->settings.memory_budget = settings->memory_budget ?: stored->settings.memory_budget;
  if (add_allowed(&settings->allowed, stored, error) != 0)
    return ERR_BAD_INPUT;
  const bool can_store = !evidence->unrepeatable && access(evidence->run, W_OK) == 0;
  if (is_open && !can_store)
    fprintf(stderr, "assay judge: warning: the result is not stored, because the run is %s\n",
            evidence->unrepeatable ? "without " STORE_EVIDENCE : "read-only");
  if (masking_adopt(evidence->run, error) != 0)
    return ERR_IO;
  json_t *result = analyse(evidence, is_open && can_store && settings->allowed.count == 0 &&
                                         !settings->model_command && !settings->check_command);
  const int exit_code = verdict_result_exit_code(result);
  if (!is_open && result_verdict(result) != before)
    fprintf(stderr, "assay judge: warning: the stored verdict is %s, and stays so\n",
            run_class_names[before]);
  summary_print(settings->json ? stderr : stdout, result, settings->verbose);
  if (settings->json)
    document_print(json_incref(result));
  json_decref(result);
  return exit_code;
}

static int judge(void *context, struct error *error) {
  const struct judge_settings *settings = context;
  struct stored_run stored = {0};
  struct run_model model = {0};
  char *run = NULL;
  const int status = store_run_find(settings->store, settings->run, &run, error) ?: evidence_load(run, &stored, error) ?: take_model(settings, &stored, &model, error) ?: judge_loaded(settings, &stored, error);
  run_model_free(&model);
  evidence_free(&stored);
  free(run);
  return status;
}

int judge_command(int argc, char **argv) {
  struct judge_settings settings = {.store = "store"};
  const struct flag flags[] = {
      {"time-budget", FLAG_DURATION, &settings.time_budget_ns, "TIME",
       "time limit for the checker (default: the run's)", 1e6, 86400e9},
      {"memory-budget", FLAG_SIZE, &settings.memory_budget, "SIZE",
       "memory limit for the checker (default: the run's)", 1 << 20, 1e15},
      {"verbose", FLAG_BOOL, &settings.verbose, NULL, "print the tables and all advice, even after a pass", 0,
       0},
      {"model-command", FLAG_STRING, &settings.model_command, "COMMAND",
       "use this program instead of the run's own model, and store nothing", 0, 0},
      {"check-command", FLAG_STRING, &settings.check_command, "COMMAND",
       "use this program as the run's check, and store nothing", 0, 0},
      TRUST_MODEL_FLAG(&settings.trusts),
      ALLOW_FLAG(&settings.allowed),
      RUNS_FLAG(&settings.store),
      JSON_FLAG(&settings.json),
  };
  const struct command_frame command = {
      .program = "assay judge",
      .examples = judge_examples,
      .summary =
          "Applies all checks to a stored run again, without starting its system. Stores the result if the\n"
          "run has no verdict or an unknown one. The exit codes are those of a run.",
      .positional = "RUN",
      .values = {&settings.run},
      FLAGS(flags),
      .run = judge,
      .context = &settings};
  return command_run(&command, argc, argv);
}

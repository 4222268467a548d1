#include "harness/check/checked.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "harness/check/explanation.h"
#include "harness/check/losses/losses.h"
#include "harness/check/losses/marked.h"
#include "harness/check/run_model.h"
#include "harness/common/document.h"
#include "harness/store/result.h"
#include "harness/store/store.h"
#include "harness/store/whole.h"

#define OTHER_OPERATIONS_MAX 10

void checked_make_vacuous(struct check_result *result, const char *reason) {
  assert(result->verdict == VERDICT_VALID);
  free(result->explanation);
  result->explanation = xstrdup(reason);
  result->verdict = VERDICT_VACUOUS;
}

/* Changes a valid verdict to VERDICT_VACUOUS, with an explanation, if no operation succeeded and none failed
 * with an error that shows the state, such as "not-found" or "mismatch". Such a history has next to nothing
 * to check. */
static void demand_answers(const struct history *history, struct check_result *result) {
  if (result->verdict != VERDICT_VALID)
    return;
  for (size_t i = 0; i < history->count; i++)
    if (operation_observes_state(&history->operations[i]))
      return;
  struct bytes why = {0};
  char count[COUNT_TEXT_SIZE];
  if (history->count == 0)
    bytes_append_format(&why, "the history has no operations");
  else if (history->count == 1)
    bytes_append_format(&why, "nothing to check: its only operation did not succeed");
  else
    bytes_append_format(&why, "nothing to check: none of its %s operations succeeded",
                        count_text((int64_t)history->count, count));
  checked_make_vacuous(result, (const char *)why.data);
  bytes_free(&why);
}

static bool is_history_of_store(const char *path) {
  const char *name = basename(path);
  return strcmp(name, STORE_HISTORY) == 0 || strcmp(name, STORE_HISTORY PACKED_SUFFIX) == 0;
}

/* The history and the counterexample of a run use the run's programs, unless a flag names one. The check
 * needs the whole history, or the operations that it has named itself. */
static int find_programs(const struct checked *checked, const struct check_flags *flags,
                         struct run_model *programs, struct error *error) {
  const struct history_flags *given = &flags->history;
  const bool is_whole = is_history_of_store(checked->path),
             has_only_rules = checked->history->conventions.consistency.level == CONSISTENCY_RULES;
  *programs = (struct run_model){{given->model_command, .timeout_ns = given->model_timeout_ns},
                                 {given->check_command}};
  if (given->model_command || given->check_command ||
      !(is_whole || model_is_program(checked->history->model)))
    return 0;
  char *run = checked_sibling_path(checked->path, ".");
  const int status = run_model_find(run, flags->trusts, programs, error);
  free(run);
  if (has_only_rules || !model_is_program(checked->history->model))
    programs->command.command = NULL;
  if (!is_whole && !has_only_rules)
    programs->rules.command = NULL;
  return status;
}

/* Prefixes an error with the path. */
static int decide(struct checked *checked, const struct check_flags *flags,
                  const struct check_options *options, struct error *error) {
  struct error own = {0};
  struct run_model programs;
  struct check_options given = *options;
  int status = find_programs(checked, flags, &programs, &own);
  /* The check is that of the run, which has more time and names each class. */
  if (programs.directory && flags->options.time_budget_ns == 0)
    given.time_budget_ns += history_span_ns(checked->history);
  given.surveys |= programs.script && given.minimise;
  if (status == 0)
    status = check_with_rules(&programs.command, &programs.rules, checked->history, &given, &checked->result,
                              &own);
  run_model_free(&programs);
  return status == 0 ? 0 : error_set(error, status, "%s: %s", checked->path, own.message);
}

static bool is_split_by_key(const struct history *history) {
  return history->format == FORMAT_ETCD && model_named(history->model) != MODEL_ETCD;
}

static bool is_model_guessed(const struct history *history, const struct check_result *result) {
  return result->model && !history->model.data;
}

void checked_append_basis(struct bytes *text, const struct history *history,
                          const struct check_result *result) {
  char count[COUNT_TEXT_SIZE];
  if (consistency_is_weak(result->consistency) && result->consistency.level != CONSISTENCY_LOG)
    bytes_append_format(text, "; consistency: %s", consistency_name(result->consistency).text);
  if (consistency_has_sessions(result->consistency))
    bytes_append_format(text, ", keys were checked separately");
  if (result->consistency.level == CONSISTENCY_WRITES)
    bytes_append_format(text, ", reads were not checked");
  if (is_split_by_key(history))
    bytes_append_format(text, "; " ETCD_UNCHECKED);
  else if (is_model_guessed(history, result))
    bytes_append_format(text, "; guessed model: %s, %s key%s", result->model,
                        result->key_count ? count_text((int64_t)result->key_count, count) : "no",
                        result->key_count == 1 ? "" : "s");
}

static json_t *guarantee_json(enum guarantee guarantee) {
  return guarantee == GUARANTEE_UNDECIDED ? json_null() : json_boolean(guarantee == GUARANTEE_HOLDS);
}

json_t *checked_weaker(const struct check_result *result) {
  const struct weaker *weaker = &result->weaker;
  if (!weaker->sentence || consistency_is_of_transactions(result->consistency) ||
      consistency_is_invariant(result->consistency))
    return json_null();
  return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:s}", "writes", guarantee_json(weaker->writes),
                   "stale", guarantee_json(weaker->stale), "stale_ns",
                   weaker->stale_ns > 0 ? json_integer(weaker->stale_ns) : json_null(), "ordered_sequential",
                   guarantee_json(weaker->ordered_sequential), "sequential",
                   guarantee_json(weaker->sequential), "eventual", guarantee_json(weaker->eventual), "bounds",
                   guarantee_json(weaker->bounds), "sentence", weaker->sentence);
}

void checked_add_counts(json_t *object, const struct check_result *result) {
  const struct read_counts *found = &result->counts;
  if (!consistency_is_invariant(result->consistency) || result->consistency.level == CONSISTENCY_RULES ||
      !result->model)
    return;
  json_t *counts =
      json_pack("{s:i, s:i, s:i, s:s?}", "reads", found->reads, "final_reads", found->final_reads,
                "unread_keys", found->unread_keys, "sentence", result->weaker.findings);
  if (result->consistency.level == CONSISTENCY_LOG)
    json_object_update_new(counts, json_pack("{s:i, s:i, s:i}", "elements", found->elements, "duplicated",
                                             found->duplicated, "unconfirmed", found->unconfirmed));
  else if (model_named(text_of(result->model)) == MODEL_SET)
    json_object_update_new(
        counts, json_pack("{s:i, s:i, s:i, s:i, s:i, s:i, s:i, s:o?}", "elements", found->elements, "lost",
                          found->lost, "stale", found->stale, "diverged", found->diverged, "duplicated",
                          found->duplicated, "unexpected", found->unexpected, "unconfirmed",
                          found->unconfirmed, "longest_delay_ns",
                          found->longest_delay_ns > 0 ? json_integer(found->longest_delay_ns) : NULL));
  else
    json_object_set_new(counts, "wrong_reads", json_integer(found->wrong_reads));
  json_object_set_new(object, "invariants", counts);
}

void checked_add_isolation(json_t *object, const struct check_result *result) {
  static const char *const verdicts[] = {
      [GUARANTEE_UNDECIDED] = "unknown", [GUARANTEE_HOLDS] = "valid", [GUARANTEE_FAILS] = "invalid"};
  if (!consistency_is_of_transactions(result->consistency)) {
    if (result->phenomenon) /* A user's model has given a class. */
      json_object_set_new(object, "phenomenon", json_string(result->phenomenon));
    return;
  }
  json_t *levels = json_object(), *strongest = json_array(), *cycle = json_array();
  for (int i = 0; i < TRANSACTION_LEVELS; i++) {
    const int rank =
        (i + TRANSACTION_ORDERS) % TRANSACTION_LEVELS; /* Programs may expect read-committed first. */
    const struct consistency_text name = consistency_name(consistency_at_rank(rank));
    json_object_set_new(levels, name.text, json_string(verdicts[result->levels[rank]]));
    if (result->strongest_levels >> rank & 1)
      json_array_insert_new(strongest, 0, json_string(name.text));
  }
  for (size_t i = 0; i < result->cycle_length; i++) {
    const struct dependency *edge = &result->cycle[i];
    const struct operation *operations = result->counterexample->operations;
    json_array_append_new(cycle, json_pack("{s:I, s:I, s:s, s:s}", "from",
                                           (json_int_t)operations[edge->from].invoke_index, "to",
                                           (json_int_t)operations[edge->to].invoke_index, "kind", edge->kind,
                                           "reason", edge->reason));
  }
  json_object_update_new(object, json_pack("{s:s?, s:o, s:o, s:o}", "phenomenon", result->phenomenon, "cycle",
                                           cycle, "levels", levels, "strongest", strongest));
}

json_t *checked_add_basis(json_t *object, const struct history *history, const struct check_result *result) {
  json_t *warnings = json_array(), *details = json_array();
  for (size_t i = 0; i < result->warnings.count; i++) {
    const struct warning_kind *kind = warning_kind_of(result->warnings.codes[i]);
    json_array_append_new(warnings, json_string(result->warnings.all[i]));
    json_array_append_new(details, json_pack("{s:s, s:b, s:s}", "code", kind->code, "weakens",
                                             kind->line != LINE_NOTE, "text", result->warnings.all[i]));
  }
  json_t *unchecked =
      is_split_by_key(history) ? json_pack("[sss]", "revisions", "conditions", "atomicity") : json_array();
  if (consistency_has_sessions(result->consistency))
    json_array_append_new(unchecked, json_string("order across keys"));
  if (result->consistency.level == CONSISTENCY_WRITES)
    json_array_append_new(unchecked, json_string("reads"));
  if (consistency_is_invariant(result->consistency))
    json_array_append_new(unchecked,
                          json_string(result->consistency.level == CONSISTENCY_LOG ? "lag" : "order"));
  json_object_set_new(object, "consistency", json_string(consistency_name(result->consistency).text));
  json_object_set_new(object, "weaker", checked_weaker(result));
  checked_add_isolation(object, result);
  checked_add_counts(object, result);
  json_object_update_new(object,
                         json_pack("{s:s?, s:b, s:I, s:o, s:o}", "model", result->model, "model_guessed",
                                   is_model_guessed(history, result), "keys", (json_int_t)result->key_count,
                                   "unchecked", unchecked, "warnings", warnings));
  json_object_set_new(object, "warning_details", details);
  return object;
}

/* etcd names a client's file TEST/client-3/operations.json. */
void etcd_client_files_add(struct etcd_client_files *clients, const char *path,
                           const struct history *history) {
  char *folder = xstrdup(path), *name = strrchr(folder, '/'), *client = NULL;
  if (history->format != FORMAT_ETCD) {
    free(folder);
    return;
  }
  clients->count++;
  if (name) {
    *name = '\0';
    client = basename(folder);
  }
  if (client && !clients->folder && strncmp(client, "client-", strlen("client-")) == 0) {
    glob_t found = {0};
    *client = '\0';
    clients->folder = xstrdup(folder);
    char *pattern = path_join(*folder ? folder : ".", "client-*/operations.json");
    clients->has_others = glob(pattern, 0, NULL, &found) == 0 && found.gl_pathc > 1;
    globfree(&found);
    free(pattern);
  }
  free(folder);
}

void etcd_client_files_end(struct etcd_client_files *clients, const char *program) {
  if (clients->count > 1 || clients->has_others)
    fprintf(stderr,
            "%s: each etcd client writes its own file and reads what other clients wrote, so the "
            "verdict on one file means nothing. Check them as one history: cat %s%s | assay check -\n",
            program, clients->folder && *clients->folder ? shell_word(clients->folder) : "",
            clients->folder ? "client-*/operations.json" : "FILE…");
  free(clients->folder);
  *clients = (struct etcd_client_files){0};
}

/* Reads a history within the budgets, and sets `options` to check it with what is left of them. The default
 * time budget does not count waiting for a pipe, because its writer may be a test that is still running. */
static int read_within_budgets(const char *program, const struct check_flags *flags, const char *path,
                               struct history **history, struct check_options *options, struct error *error) {
  static char log_name[300]; /* names the file if an allocation fails, which ends the process */
  snprintf(log_name, sizeof log_name, "%s: %s", program, shown(path));
  log_open(log_name, log_level());
  struct read_budget budget;
  struct read_options reading = flags->history.reading;
  *options = check_options_with_defaults(&flags->options);
  read_budget_start(&budget, options->time_budget_ns, options->memory_budget,
                    flags->options.time_budget_ns > 0);
  reading.budget = &budget;
  const int status = history_read_as(path, &reading, history, NULL, error);
  options->time_budget_ns = read_budget_time_left_ns(&budget);
  options->memory_budget = read_budget_memory_left(&budget);
  return status;
}

void checked_give_up(struct checked *checked, const struct check_flags *flags, const char *reason) {
  assert(!checked->history);
  checked->is_unread = true;
  checked->history = history_new();
  checked->result =
      (struct check_result){.consistency = flags->history.reading.dialect.conventions.consistency,
                            .verdict = VERDICT_UNKNOWN,
                            .explanation = xstrdup(reason)};
}

/* Returns result.json if the file is the history of a stored run, or NULL. */
static json_t *read_run_result(const struct checked *checked, bool names_run, struct warnings *warnings) {
  if (!is_history_of_store(checked->path))
    return NULL;
  char *run = checked_sibling_path(checked->path, "."), *test = path_join(run, "test.json");
  json_t *result = document_read_in(run, "result.json", NULL);
  if (!result_has_verdict(result) && file_exists(test))
    warnings_add(
        warnings, warning_gap_if(names_run, WARNING_RUN_NOT_VALID),
        "warning: its run has no verdict, and this checks only the history; assay judge also checks crashes, recovery and the final read");
  free(test);
  free(run);
  return result;
}

static const struct model_entry *model_of(const struct checked *checked) {
  return model_traits(checked->result.model ? text_of(checked->result.model) : checked->history->model);
}

static struct text initial_of(const struct history *history, const struct history_flags *flags) {
  return flags->initial ? text_of(flags->initial) : history_initial(history);
}

/* Judges what the checker leaves open. A run waits before its final read only as long as
 * its own level needs. */
static void judge_rest(struct checked *checked, const struct history_flags *flags) {
  const struct history *history = checked->history;
  struct check_result *result = &checked->result;
  checked->outcomes.final_keys = marked_reads_judge(
      history, initial_of(history, flags), !history->conventions.is_of_run || !flags->consistency, result);
  if (result->verdict != VERDICT_VALID)
    return;
  if (!family_of(model_of(checked))->has_paths)
    outcomes_add_warnings(&checked->outcomes, &result->warnings);
  if (result_has_verdict(checked->run) && result_verdict(checked->run) != RUN_VALID)
    warnings_add(&result->warnings, warning_gap_if(false, WARNING_RUN_NOT_VALID),
                 "warning: its run is not valid, and this checks only the history");
}

/* A run has counted the losses of its final read, which may rule out the weaker levels. */
static void take_final_read(struct checked *checked) {
  const json_t *run = checked->run, *losses = json_object_get(run, "final_read");
  checked->loss = losses_title(losses, explanation_has_two_writers(json_object_get(run, "story")));
  if (checked->result.verdict == VERDICT_INVALID)
    losses_correct_levels(losses, &checked->result);
  else if (checked->loss && checked->result.weaker.findings)
    check_result_set_findings(&checked->result, "The run's final read lacks acknowledged data.");
}

/* The result in an incomplete last line may have lost digits, so it proves nothing. But a pass must not
 * depend on dropping it, nor a violation. */
static void judge_torn_end(const char *program, struct checked *checked, const struct check_flags *flags) {
  struct check_result *result = &checked->result;
  if (!checked->history->has_torn_result ||
      (result->verdict != VERDICT_VALID && result->verdict != VERDICT_INVALID))
    return;
  struct stat status;
  if (stat(checked->path, &status) != 0 || !S_ISREG(status.st_mode)) {
    warnings_add(
        &result->warnings, WARNING_TORN_END,
        "the incomplete last operation has a result; check a file instead of a pipe to see whether it matters");
    return;
  }
  struct check_flags other_flags = *flags;
  struct checked other = {.path = xstrdup(checked->path)};
  struct check_options options;
  struct error error;
  other_flags.history.reading.dialect.takes_torn_end = true;
  other_flags.options.minimise = other_flags.options.surveys = false;
  other_flags.options.weaker_budget_ns = 0;
  const bool is_decided =
      read_within_budgets(program, &other_flags, other.path, &other.history, &options, &error) == 0 &&
      decide(&other, flags, &options, &error) == 0;
  if (is_decided)
    marked_reads_judge(other.history, initial_of(other.history, &flags->history), true, &other.result);
  if (is_decided && result->verdict == VERDICT_VALID && other.result.verdict == VERDICT_INVALID) {
    warnings_add(
        &result->warnings, WARNING_TORN_END,
        "the history is invalid with its incomplete last operation, as far as that was written; complete or remove the line");
  } else if (is_decided && result->verdict == VERDICT_INVALID && other.result.verdict == VERDICT_VALID) {
    const struct check_result invalid = *result;
    *result = other.result;
    other.result = invalid;
    warnings_add(&result->warnings, WARNING_TORN_END,
                 "the history is valid only with its incomplete last operation; complete the line");
    history_free(checked->history);
    checked->history = other.history;
    other.history = NULL;
  }
  checked_close(&other);
}

int checked_read(const char *program, const char *argument, const char *path, const struct check_flags *flags,
                 struct checked *checked, struct error *error) {
  time_watch_stalls();
  const int64_t began_ns = time_running_ns();
  struct check_options options;
  *checked = (struct checked){.path = xstrdup(path)};
  int status = read_within_budgets(program, flags, path, &checked->history, &options, error);
  checked->read_seconds = time_seconds_since(began_ns);
  if (status == ERR_BUDGET || status == ERR_NO_MEMORY) {
    checked_give_up(checked, flags, error->message);
    return 0;
  }
  if (status != 0)
    return status;
  struct warnings all = {0};
  warnings_add_all(&all, &checked->history->warnings, NULL);
  status = decide(checked, flags, &options, error);
  if (status == 0) {
    judge_torn_end(program, checked, flags);
    checked->outcomes = outcomes_count(checked->history, model_of(checked));
    demand_answers(checked->history, &checked->result);
    /* Flags such as --consistency ask another question than the run did. */
    const bool names_run = !is_history_of_store(argument) && !history_flags_any(&flags->history);
    checked->run = read_run_result(checked, names_run, &checked->result.warnings);
    store_demand_whole(checked->run, checked->history, &checked->result);
    judge_rest(checked, &flags->history);
    take_final_read(checked);
    checked->is_about_run = names_run && result_has_verdict(checked->run);
    /* The run's verdict includes its gaps, and what its --allow accepted. */
    for (size_t i = 0; checked->is_about_run && i < checked->result.warnings.count; i++)
      checked->result.warnings.codes[i] = warning_gap_if(false, checked->result.warnings.codes[i]);
    warnings_add_all(&all, &checked->result.warnings, path);
  }
  warnings_free(&checked->result.warnings);
  checked->result.warnings = all;
  warnings_print(&all, program);
  return status;
}

int checked_open(const char *program, const char *store, const char *argument, struct check_flags *flags,
                 struct checked *checked, struct error *error) {
  char *path = NULL;
  *checked = (struct checked){0};
  if (check_flags_take(flags, error) != 0)
    return ERR_BAD_INPUT;
  const int status = store_history_find(store, argument, &path, error)
                         ?: checked_read(program, argument, path, flags, checked, error);
  free(path);
  /* Only `assay check` answers for a run. The other commands describe its history. */
  struct warnings *warnings = &checked->result.warnings;
  for (size_t i = 0; i < warnings->count; i++)
    warnings->codes[i] = warning_gap_if(warnings->codes[i] != WARNING_RUN_NOT_VALID, warnings->codes[i]);
  if (status != 0)
    checked_close(checked);
  return status == 0 ? 0 : ERR_IO;
}

void checked_close(struct checked *checked) {
  check_result_free(&checked->result);
  history_free(checked->history);
  outcomes_free(&checked->outcomes);
  json_decref(checked->situations);
  json_decref(checked->run);
  free(checked->path);
  *checked = (struct checked){0};
}

void checked_print_good(const struct checked *checked) {
  struct bytes basis = {0};
  checked_append_basis(&basis, checked->history, &checked->result);
  bytes_append_u8(&basis, 0);
  if (checked->result.verdict == VERDICT_VALID)
    printf("%s is %s: no violation was found%s\n", shown(checked->path),
           consistency_phrase(checked->result.consistency).text, (const char *)basis.data);
  else
    printf("%s: the verdict is %s: %s\n", shown(checked->path), verdict_name(checked->result.verdict),
           checked->result.explanation);
  if (consistency_is_invariant(checked->result.consistency) && checked->result.weaker.findings)
    puts(checked->result.weaker.findings);
  bytes_free(&basis);
}

char *checked_sibling_path(const char *path, const char *name) {
  char *directory = xstrdup(path), *slash = strrchr(directory, '/');
  if (slash)
    *slash = '\0';
  char *other = path_join(slash ? directory : ".", name);
  free(directory);
  return other;
}

json_t *checked_other_classes(const struct check_result *result) {
  json_t *rows = result->survey.count > 1 ? json_array() : NULL;
  for (uint32_t i = 1; i < result->survey.count; i++) {
    const struct anomaly_kind *kind = &result->survey.kinds[i];
    struct bytes operations = {0};
    history_print(kind->counterexample, OTHER_OPERATIONS_MAX, "", &operations);
    bytes_append_u8(&operations, 0);
    json_array_append_new(
        rows, json_pack("{s:s, s:i, s:o, s:o, s:o}", "class",
                        anomaly_title(kind->anomaly ?: "violation without a class", kind->phenomenon).text,
                        "count", (int)kind->count, "explanation", document_text(kind->explanation),
                        "counterexample", checked_indexes(kind->counterexample), "operations",
                        document_text((const char *)operations.data)));
    bytes_free(&operations);
  }
  return rows;
}

json_t *checked_indexes(const struct history *counterexample) {
  if (!counterexample)
    return json_null();
  json_t *indexes = json_array();
  for (size_t i = 0; i < counterexample->count; i++)
    json_array_append_new(indexes, json_integer((json_int_t)counterexample->operations[i].invoke_index));
  return indexes;
}

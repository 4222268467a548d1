#include "harness/check/rules.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>

#include "harness/check/checked.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

#define CHUNK_BYTES (60 << 10) /* It fits into a pipe. */
#define CLASSES_MAX 100u
#define TRIAL_NS NS_PER_S
#define MANUAL "see docs/how-to/write-a-check.md"

struct rules {
  struct user_program program;
  const struct history *history;
  size_t sent; /* Operations */
  struct bytes chunk;
  struct anomaly_kind kinds[CLASSES_MAX];
  uint32_t kind_count;
  int64_t checked; /* From its last line; -1 before that */
};

/* ---- Its input ---- */

static void append_member(struct bytes *out, const char *name, struct text json) {
  bytes_append(out, name, strlen(name));
  if (json.data)
    bytes_append(out, json.data, json.size);
  else
    bytes_append(out, "null", strlen("null"));
}

static void append_number(struct bytes *out, const char *name, int64_t number) {
  char digits[21] = "-";
  const char *end = decimal_put(digits + (number < 0), number < 0 ? -(uint64_t)number : (uint64_t)number, 1);
  append_member(out, name, text_make(digits, (size_t)(end - digits)));
}

/* An operation of unknown outcome may take effect at any later time, so it has no end. */
static void write_operation(const struct history *history, const struct operation *operation,
                            struct bytes *out) {
  static const char *const types[] = {
      [OUTCOME_OK] = "\"ok\"", [OUTCOME_FAIL] = "\"fail\"", [OUTCOME_INFO] = "\"info\""};
  const bool has_end = operation->outcome != OUTCOME_INFO, is_ok = operation->outcome == OUTCOME_OK;
  const struct text none = {0}, output = operation_output(operation);
  append_number(out, "{\"index\":", (int64_t)operation->invoke_index);
  append_number(out, ",\"process\":", operation->process);
  append_member(out, ",\"f\":", text_of(""));
  canonical_write_string(operation->arguments->function, out);
  append_member(out, ",\"key\":", operation->arguments->key);
  append_member(out, ",\"value\":", operation_input(operation));
  append_member(out, ",\"type\":", text_of(types[operation->outcome]));
  append_member(out, ",\"result\":", is_ok ? output : none);
  if (!is_ok)
    append_member(out, ",\"error\":", output);
  append_number(out, ",\"start\":", operation->invoke_event);
  if (has_end)
    append_number(out, ",\"end\":", operation->complete_event);
  else
    append_member(out, ",\"end\":", none);
  if (history_is_timed(history))
    append_number(out, ",\"start_ns\":", operation->invoke_time_ns);
  if (history_is_timed(history) && has_end)
    append_number(out, ",\"end_ns\":", operation->complete_time_ns);
  if (operation->node >= 0)
    append_number(out, ",\"node\":", operation->node);
  append_member(out, ",\"final\":", text_of(operation->is_final ? "true}\n" : "false}\n"));
}

static void refill(struct user_program *program) {
  struct rules *rules = CONTAINER_OF(program, struct rules, program);
  const struct history *history = rules->history;
  bytes_clear(&rules->chunk);
  while (rules->sent < history->count && rules->chunk.size < CHUNK_BYTES)
    write_operation(history, &history->operations[rules->sent++], &rules->chunk);
  program->unsent = text_of_bytes(&rules->chunk);
  if (rules->chunk.size == 0)
    user_program_close_input(program);
}

static bool has_read_all(const struct rules *rules) {
  int unread = 0;
  ioctl(rules->program.input[0], FIONREAD, &unread);
  return unread == 0 && rules->program.unsent.size == 0 && rules->sent == rules->history->count;
}

/* ---- Its answers ---- */

static int refuse_line(struct text line, const char *problem, struct error *error) {
  char excerpt[240];
  excerpt_copy(line, excerpt, sizeof excerpt);
  return error_set(error, ERR_BAD_INPUT, "the check printed '%s'; %s; " MANUAL, excerpt, problem);
}

/* Returns the operations with the listed indexes, or NULL unless there are some, and all exist. */
static struct history *named_operations(const struct history *history, struct text list) {
  struct hash_table wanted = {0}, found = {0};
  struct jscan json = jscan_make(list.data, list.size);
  uint64_t index;
  jscan_begin_array(&json);
  while (jscan_next_element(&json) && jscan_unsigned(&json, &index))
    hash_table_add(&wanted, sizeof index, index + 1);
  bool *keep = xcalloc(history->count + 1, sizeof *keep);
  for (size_t i = 0; i < history->count; i++) {
    keep[i] = hash_table_find(&wanted, sizeof index, history->operations[i].invoke_index + 1);
    if (keep[i])
      hash_table_add(&found, sizeof index, history->operations[i].invoke_index + 1);
  }
  const bool is_valid = jscan_end(&json) && wanted.count > 0 && found.count == wanted.count;
  struct history *named = is_valid ? history_subset(history, keep, NULL) : NULL;
  free(keep);
  hash_table_free(&wanted, sizeof index);
  hash_table_free(&found, sizeof index);
  return named;
}

enum { CLASS, WHY, INDEXES, CHECKED, MEMBERS };

/* Keeps the first violation of each class, and counts the others. */
static int take_violation(struct rules *rules, struct text line, const struct text *found,
                          struct error *error) {
  if (!own_class_is_valid(found[CLASS]))
    return refuse_line(
        line, "\"class\" must be a name of at most 48 letters, digits, spaces, '_', '.' and '-'", error);
  for (struct anomaly_kind *kind = rules->kinds; kind < rules->kinds + rules->kind_count; kind++)
    if (text_equal(without_quotes(found[CLASS]), text_of(kind->phenomenon))) {
      kind->count++;
      return 0;
    }
  /* So many classes have values in their names. The verdict is certain without them. */
  if (rules->kind_count == CLASSES_MAX)
    return 0;
  struct history *named = found[INDEXES].data ? named_operations(rules->history, found[INDEXES]) : NULL;
  if (!named)
    return refuse_line(
        line, "\"operations\" must list one or more operations, each by the member \"index\" of its line",
        error);
  /* No model may judge these few operations, if they are checked again. */
  named->model = history_text(named, PROGRAM_MODEL_NAME, strlen(PROGRAM_MODEL_NAME));
  named->conventions.consistency = (struct consistency){CONSISTENCY_RULES};
  const char *class = own_class_keep(found[CLASS]);
  struct bytes why = {0};
  bytes_append_format(&why, "The check reports %s%s", class, spells_null(found[WHY]) ? "" : ": ");
  own_reason_append(found[WHY], &why);
  bytes_append_u8(&why, 0);
  rules->kinds[rules->kind_count++] = (struct anomaly_kind){BROKEN_RULE, class, 1, named, (char *)why.data};
  return 0;
}

static int take_line(struct rules *rules, struct text line, struct error *error) {
  static const char *const names[MEMBERS] = {"class", "why", "operations", "checked"};
  struct text found[MEMBERS];
  if (rules->checked >= 0)
    return refuse_line(line, "the line with \"checked\" must be the last", error);
  if (!jscan_some_members(line, names, MEMBERS, found) || !found[CLASS].data == !found[CHECKED].data)
    return refuse_line(
        line,
        "each line must be a violation {\"class\":…,\"why\":…,\"operations\":[…]} or, at the end, "
        "{\"checked\":N}; print anything else to standard error",
        error);
  if (found[CLASS].data)
    return take_violation(rules, line, found, error);
  /* A check that lists its findings in this line, as Jepsen's do, must not pass. */
  struct jscan number = jscan_make(found[CHECKED].data, found[CHECKED].size);
  if (!jscan_members(line, &names[CHECKED], 1, &found[CHECKED]) || !jscan_signed(&number, &rules->checked) ||
      rules->checked < 0)
    return refuse_line(line, "the last line must have only \"checked\", a count", error);
  return 0;
}

/* Exit code 1 may go with violations, as it does for Assay. */
static int judge_end(struct rules *rules, struct error *error) {
  struct user_program *program = &rules->program;
  struct error end;
  user_program_report_end(program, &end);
  if (rules->checked < 0)
    return error_set(error, ERR_BAD_INPUT, "%s; its last line must be {\"checked\":N}; " MANUAL, end.message);
  const int code = WIFEXITED(program->wait_status) ? WEXITSTATUS(program->wait_status) : -1;
  if (program->is_reaped && code != 0 && !(code == 1 && rules->kind_count > 0))
    return error_set(error, ERR_BAD_INPUT, "the check failed after its last line; it must exit with 0");
  if (rules->kind_count == 0 && !has_read_all(rules))
    return error_set(error, ERR_BAD_INPUT,
                     "the check answered before it had read the whole history from its standard input");
  return 0;
}

static int read_answers(struct rules *rules, int64_t budget_ns, struct error *error) {
  const int64_t deadline_ns = time_running_ns() + budget_ns;
  struct text line;
  int status;
  while ((status = user_program_read_line(&rules->program, deadline_ns - time_running_ns(), &line)) == 0)
    if (take_line(rules, line, error) != 0)
      return ERR_BAD_INPUT;
  if (status == ERR_TIMEOUT)
    return error_set(error, status,
                     "the check did not end within %.3g s; raise --time-budget if it needs longer",
                     (double)budget_ns / (double)NS_PER_S);
  if (status == ERR_BUDGET)
    return error_set(error, ERR_BAD_INPUT,
                     "the check printed a line of more than %u MiB; name fewer operations",
                     PROGRAM_LINE_MAX_MIB);
  /* The last line needs no newline. */
  bytes_append_u8(&rules->program.received, 0);
  line = user_program_untaken(&rules->program);
  if (--line.size > 0 && take_line(rules, line, error) != 0)
    return ERR_BAD_INPUT;
  return judge_end(rules, error);
}

/* ---- The result ---- */

/* A violation of the model stays the first. */
static void add_violations(struct rules *rules, struct check_result *result) {
  struct survey *survey = &result->survey;
  const struct anomaly_kind *first = &rules->kinds[0];
  if (result->verdict != VERDICT_INVALID) {
    const struct check_result broken = {{CONSISTENCY_RULES},
                                        VERDICT_INVALID,
                                        "rules",
                                        .seconds = result->seconds,
                                        .counterexample = history_copy(first->counterexample),
                                        .explanation = xstrdup(first->explanation),
                                        .anomaly = BROKEN_RULE,
                                        .phenomenon = first->phenomenon,
                                        .model = result->model,
                                        .key_count = result->key_count};
    check_result_free(result);
    *result = broken;
  }
  survey->kinds = xrealloc(survey->kinds, (survey->count + 1 + rules->kind_count) * sizeof *survey->kinds);
  if (survey->count == 0 && !anomaly_is_rule(result->anomaly))
    survey->kinds[survey->count++] =
        (struct anomaly_kind){result->anomaly, result->phenomenon, 1,
                              result->counterexample ? history_copy(result->counterexample) : history_new(),
                              xstrdup(result->explanation ?: "")};
  memcpy(survey->kinds + survey->count, rules->kinds, rules->kind_count * sizeof *rules->kinds);
  survey->count += rules->kind_count;
  rules->kind_count = 0;
}

static int apply_rules(const struct model_command *command, const struct history *history, int64_t budget_ns,
                       struct check_result *result, struct error *error) {
  const int64_t began_ns = time_running_ns();
  if (history->count > 0 && history->operations[0].arguments->kind != OPERATION_CALL)
    return error_set(error, ERR_BAD_INPUT, "a check cannot judge the model fs; omit it");
  struct rules rules = {.history = history, .checked = -1};
  int status = user_program_start(&rules.program, "the check", command, error);
  rules.program.refill = refill;
  if (status == 0)
    status = read_answers(&rules, budget_ns, error);
  user_program_stop(&rules.program);
  result->seconds += time_seconds_since(began_ns);
  if (status == 0 && rules.kind_count > 0)
    add_violations(&rules, result);
  else if (status == 0 && rules.checked == 0 && result->verdict == VERDICT_VALID)
    checked_make_vacuous(result, "the check found nothing to check, as its last line says");
  for (uint32_t i = 0; i < rules.kind_count; i++) {
    history_free(rules.kinds[i].counterexample);
    free(rules.kinds[i].explanation);
  }
  bytes_free(&rules.chunk);
  return status;
}

struct model_command rules_command_of(const struct system_description *system) {
  return (struct model_command){system->check, system->directory};
}

/* It gets an empty history, on which a correct check may fail in other ways. A shell exits with 126 or 127 if
 * it cannot run a program, and Python with 2 if it cannot open its script. */
int rules_try_start(const struct system_description *system, struct error *error) {
  struct model_command command = rules_command_of(system);
  if (!command.command)
    return 0;
  command.log = "/dev/null";
  struct user_program program;
  struct text line;
  struct error end;
  int status = user_program_start(&program, "the check", &command, error);
  user_program_close_input(&program);
  if (status == 0 && user_program_read_line(&program, TRIAL_NS, &line) == ERR_UNAVAILABLE) {
    user_program_report_end(&program, &end);
    const int code = WIFEXITED(program.wait_status) ? WEXITSTATUS(program.wait_status) : 0;
    if (code == 2 || code == 126 || code == 127)
      status = error_set(error, ERR_UNAVAILABLE,
                         "%s/system: check: the command cannot start (exit status %d); try it in that folder",
                         system->directory, code);
  }
  user_program_stop(&program);
  return status;
}

int check_with_rules(const struct model_command *model, const struct model_command *rules,
                     const struct history *history, const struct check_options *options,
                     struct check_result *result, struct error *error) {
  const bool has_only_rules = history->conventions.consistency.level == CONSISTENCY_RULES && !model->command;
  *result = (struct check_result){0};
  if (has_only_rules && !rules->command)
    return error_set(error, ERR_BAD_INPUT,
                     "this history needs a check of your own; pass its program with --check-command");
  if (has_only_rules && history->objection)
    return error_set(error, ERR_BAD_INPUT, "%s", history->objection);
  if (has_only_rules)
    *result = (struct check_result){history->conventions.consistency, VERDICT_VALID, "rules",
                                    .model = PROGRAM_MODEL_NAME};
  int status = has_only_rules ? 0 : model_process_check(model, history, options, result, error);
  if (status != 0 || !rules->command)
    return status;
  status = apply_rules(rules, history, check_options_with_defaults(options).time_budget_ns, result, error);
  if (status != 0)
    check_result_free(result);
  return status;
}

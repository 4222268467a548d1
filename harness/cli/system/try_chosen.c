/* try_chosen.c: `assay system try` for a client that chooses its calls.
 *
 * No result is known in advance. The clients take turns on one key, each node is read, and the model judges
 * that history. With one call at a time, a violation is nearly always a mistake in the client or the model.
 *
 * Without faults there is no unknown outcome, which is the hardest part of a model. Some writes therefore end
 * their own key, and are judged again without their results. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness/check/lenient_model.h"
#include "harness/check/rules.h"
#include "harness/cli/system/trial.h"
#include "harness/settings/settings.h"

#define CALLS 60
#define CALLS_PER_TURN 4
#define HIDDEN_MAX 12
#define PAUSE_MS 100

struct question {
  bool is_done, is_answered;
  uint64_t node;
  struct bytes line;
};

static void on_chosen(void *context, const struct reply *reply) {
  struct question *question = context;
  question->is_done = true;
  question->is_answered = reply->outcome == OUTCOME_OK;
  question->node = reply->node;
  bytes_clear(&question->line);
  bytes_append_format(&question->line, "%.*s", (int)reply->answer.value.size, reply->answer.value.data);
}

/* Repeats the question while the client starts. Returns false if the trial was aborted. */
static bool ask(struct trial *trial, size_t node, const struct choice_request *request,
                struct question *question) {
  const int64_t deadline_ns = time_monotonic_ns() + trial->start_ns;
  while (!question->is_answered && !trial->failure[0]) {
    question->is_done = false;
    adapter_ask(trial->adapter, (trial->writer + node) % trial->nodes,
                choices_question(trial->choices, request), on_chosen, question);
    /* The adapter ends every question, and must do so before `question` is gone. */
    while (!question->is_done)
      uv_run(&trial->loop, UV_RUN_ONCE);
    const bool is_starting = text_equal(text_of_bytes(&question->line), text_of("\"no-client\"")) &&
                             time_monotonic_ns() < deadline_ns;
    if (!question->is_answered && !is_starting && !trial->failure[0])
      snprintf(trial->failure, sizeof trial->failure,
               "the client of n%" PRIu64 " did not answer \"" CHOICE_FUNCTION "\" for the key %s%s: %s",
               question->node, request->key, request->is_final ? " with \"final\"" : "",
               shortened((const char *)question->line.data, 40));
  }
  return !trial->failure[0];
}

/* The successful writes whose results the model does not get in the second check: one of each function. */
struct hidden_writes {
  struct words functions;
  size_t positions[HIDDEN_MAX];
};

static bool should_hide(const struct hidden_writes *hidden, const struct operation *operation) {
  return hidden && operation->outcome == OUTCOME_OK && !call_answers(operation->arguments) &&
         !words_have(&hidden->functions, operation->arguments->function.data);
}

/* Makes the call that the client chooses. Returns NULL if there is none, or if the trial was aborted.
 * `hidden` may be NULL. */
static const struct operation *make_call(struct trial *trial, size_t node,
                                         const struct choice_request *request,
                                         const struct hidden_writes *hidden, bool *has_more) {
  struct question question = {0};
  struct choice choice = {0};
  struct error error;
  const struct operation *operation = NULL;
  if (ask(trial, node, request, &question) &&
      choices_take(trial->choices, request, question.node, text_of_bytes(&question.line), &choice, &error) !=
          0)
    snprintf(trial->failure, sizeof trial->failure, "%s", error.message);
  if (!trial->failure[0] && choice.call.function.data)
    operation = trial_call(trial, node, &choice.call);
  if (operation && operation->answer->code == ANSWER_UNSUPPORTED)
    snprintf(trial->failure, sizeof trial->failure,
             "the client chose the function %s, and then answered that it is unsupported", choice.function);
  if (operation)
    trial->history->operations[trial->history->count - 1].is_final = request->is_final;
  if (operation && !request->is_final && !should_hide(hidden, operation)) {
    const struct answer answer = operation_answer(operation);
    choices_learn(trial->choices, request, &choice.call, operation->outcome, &answer);
  }
  *has_more = choice.has_more;
  bytes_free(&question.line);
  return trial->failure[0] ? NULL : operation;
}

/* Each try has its own key, so that the unknown outcomes of the start stay apart. */
static void await_service(struct trial *trial) {
  for (size_t i = 0; !trial->failure[0]; i++) {
    struct choice_request request = {0};
    snprintf(request.key, sizeof request.key, "\"k0-%zu\"", i);
    const struct operation *operation = make_call(trial, i % trial->nodes, &request, NULL, &(bool){false});
    if (operation && operation->outcome == OUTCOME_OK && !call_answers(operation->arguments))
      return;
    if (time_monotonic_ns() >= trial->serve_by_ns && !trial->failure[0])
      text_format(trial->failure, sizeof trial->failure, "no write succeeded within %d s: %s",
                  (int)(trial->start_ns / NS_PER_S),
                  trial->history->count > 0 ? "see the client's log and the nodes' logs"
                                            : "the client chose no call");
    if (!operation || !operation_observes_state(operation))
      uv_sleep(PAUSE_MS);
  }
}

/* Prints the first call of each function with each outcome. */
static void print_call(const struct operation *operation, bool is_final, struct words *printed) {
  char kind[200], text[300];
  snprintf(kind, sizeof kind, "%s %s", operation->arguments->function.data,
           operation->outcome == OUTCOME_OK ? "ok" : excerpt_of(operation_output(operation)).text);
  if (!is_final && words_have(printed, kind))
    return;
  words_add(printed, "%s", kind);
  operation_print(operation, text, sizeof text);
  const bool is_unchecked = operation->outcome == OUTCOME_FAIL && !operation_observes_state(operation);
  printf("%-6s n%d  %s%s\n", is_final ? "final" : "call", operation->node, text,
         is_unchecked ? " (not an error of the model, so not checked)" : "");
}

static void take_turns(struct trial *trial, const struct choice_request *request, struct words *printed) {
  for (size_t i = 0, node = 0; i < CALLS && !trial->failure[0]; i++) {
    struct choice_request own = *request;
    own.prefers_read = i % CALLS_PER_TURN == 0;
    const struct operation *operation = make_call(trial, node, &own, NULL, &(bool){false});
    if (operation)
      print_call(operation, false, printed);
    /* A follower may refuse everything. */
    if (own.prefers_read || !operation || !operation_observes_state(operation))
      node = (node + 1) % trial->nodes;
  }
}

/* Returns true if the node has answered all calls of the final read, and there was one. Prints nothing if
 * `printed` is NULL. */
static bool read_at(struct trial *trial, size_t node, struct choice_request request, struct words *printed) {
  request.is_final = true;
  for (bool has_more = true; has_more; request.step++) {
    const struct operation *operation = make_call(trial, node, &request, NULL, &has_more);
    if (!operation)
      return request.step > 0;
    if (printed)
      print_call(operation, request.step == 0, printed);
    if (!operation_observes_state(operation))
      return false;
  }
  return true;
}

static void read_everywhere(struct trial *trial, const struct choice_request *request,
                            struct words *printed) {
  bool is_read = false;
  for (size_t node = 0; node < trial->nodes; node++)
    is_read |= read_at(trial, node, *request, printed);
  /* All writes to a key may fail, so the client must also cope with the final read of an empty one. */
  read_at(trial, 0, (struct choice_request){.key = "\"k3\""}, NULL);
  if (is_read || trial->failure[0])
    return;
  printf(
      "WRONG  --  no node answered a final read of the key: for \"final\", choose calls that show all that it holds\n");
  trial->wrong++;
}

/* Uses a new key until a write of a new function succeeds, and then reads the key. Returns false if there was
 * no such write. */
static bool hide_one_write(struct trial *trial, struct hidden_writes *hidden) {
  struct choice_request request = {0};
  snprintf(request.key, sizeof request.key, "\"k2-%zu\"", hidden->functions.count);
  for (size_t i = 0, node = 0; i < CALLS && !trial->failure[0]; i++) {
    const struct operation *operation = make_call(trial, node, &request, hidden, &(bool){false});
    if (operation && should_hide(hidden, operation)) {
      hidden->positions[hidden->functions.count] = trial->history->count - 1;
      words_add(&hidden->functions, "%s", operation->arguments->function.data);
      read_at(trial, node, request, NULL);
      return true;
    }
    if (!operation || !operation_observes_state(operation))
      node = (node + 1) % trial->nodes;
  }
  return false;
}

/* Prints the verdict on a history, and returns true if it is valid. */
static bool judge(struct trial *trial, const struct history *history, const char *subject) {
  const struct system_description *system = trial->settings.system;
  const struct model_command model = model_command_of(system);
  char total[24];
  snprintf(total, sizeof total, "%" PRId64, system->bank_total);
  const struct check_options options = {
      .minimise = true, .initial = model_traits(history->model)->kind == OBJECT_BANK ? total : NULL};
  struct check_result result = {0};
  struct error error;
  const struct model_command rules = rules_command_of(system);
  char judges[80] = "the check";
  if (history->conventions.consistency.level != CONSISTENCY_RULES)
    snprintf(judges, sizeof judges, "the model %s%s", system->model,
             rules.command ? ", with the check," : "");
  const bool is_checked = check_with_rules(&model, &rules, history, &options, &result, &error) == 0;
  /* So few calls may leave a check nothing to check. */
  const bool is_valid =
      is_checked && (result.verdict == VERDICT_VALID || (rules.command && result.verdict == VERDICT_VACUOUS));
  if (!is_checked) {
    snprintf(trial->failure, sizeof trial->failure, "%s", error.message);
  } else if (is_valid) {
    printf("right  --  %s allows %s\n", judges, subject);
  } else {
    printf("WRONG  --  %s does not allow %s: %s\n", judges, subject, result.explanation);
    trial->wrong++;
  }
  check_result_free(&result);
  return is_valid;
}

static void judge_all(struct trial *trial, const struct hidden_writes *hidden) {
  const struct system_description *system = trial->settings.system;
  const struct model_command model = model_command_of(system);
  struct history *history = trial->history;
  history->model = history_text(history, system->model, strlen(system->model));
  history->conventions = (struct conventions){
      .consistency = settings_level_of(&(struct settings){.cluster = trial->settings}, system->model),
      .is_of_run = true};
  if (!judge(trial, history, "all calls") || !model.command)
    return;
  bool *keep = memset(xmalloc(history->count), true, history->count),
       *weaken = xcalloc(history->count, sizeof *weaken);
  for (size_t i = 0; i < hidden->functions.count; i++)
    weaken[hidden->positions[i]] = true;
  struct history *weakened = history_subset(history, keep, weaken);
  judge(trial, weakened, "them when a write of each function has the type info");
  if (model_is_lenient(&model, history)) {
    printf("WRONG  --  " LENIENT_MODEL_ADVICE "\n");
    trial->wrong++;
  }
  history_free(weakened);
  free(keep);
  free(weaken);
}

void try_chosen(struct trial *trial) {
  const struct system_description *system = trial->settings.system;
  const struct model_command model = model_command_of(system);
  const struct choice_request request = {.key = "\"k1\""};
  struct words printed = {0};
  struct error error;
  if (model_process_declare(system, &trial->declaration, &error) != 0) {
    snprintf(trial->failure, sizeof trial->failure, "%s", error.message);
    return;
  }
  trial->choices = choices_new(&(struct choices_options){
      .model = system->model, .declaration = &trial->declaration, .seed = 1, .shard_count = 1});
  await_service(trial);
  take_turns(trial, &request, &printed);
  if (model_stores_data(model_traits(text_of(system->model))))
    read_everywhere(trial, &request, &printed);
  struct hidden_writes hidden = {0};
  while (model.command && hidden.functions.count < HIDDEN_MAX && hide_one_write(trial, &hidden))
    continue;
  if (!trial->failure[0])
    judge_all(trial, &hidden);
  words_free(&hidden.functions);
  words_free(&printed);
}

/* Repeats the last successful write and read. */
void try_chosen_without_nodes(struct trial *trial) {
  struct arguments last[2] = {0};
  for (size_t i = 0; i < trial->history->count; i++) {
    const struct operation *operation = &trial->history->operations[i];
    if (operation->outcome == OUTCOME_OK)
      last[call_answers(operation->arguments)] = operation_arguments(operation);
  }
  for (size_t i = 0; i < ARRAY_SIZE(last); i++)
    if (last[i].function.data)
      trial_call_without_nodes(trial, &last[i]);
}

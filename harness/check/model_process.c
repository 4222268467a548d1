#include "harness/check/model_process.h"

#include <sched.h>

#include "histories/canonical.h"
#include "histories/declaration.h"

#define TIMEOUT_NS (10 * NS_PER_S)

/* The scheduling of the calling thread before it began to share a CPU. */
struct shared_cpu {
  bool is_shared;
  cpu_set_t allowed;
  int policy;
};

struct model_process {
  struct user_program program;
  int64_t timeout_ns;
  const char *timeout_name; /* What the user can raise */
  size_t awaited;           /* Lines that it has yet to answer */
  enum { BATCHES_UNTRIED, BATCH_ON_TRIAL, BATCHES_WORK } batches;
  struct shared_cpu cpu;
  struct bytes declaration; /* Its first line, which each reading of the history asks for */
};

/* ---- Exchanging lines ---- */

static int report_extra(const struct model_process *model, struct error *error) {
  return error_set(
      error, ERR_BAD_INPUT,
      "the model printed more than one line for each request: '%s'; print anything else to standard error",
      excerpt_of(text_of_bytes(&model->program.received)).text);
}

static void begin_batch(struct model_process *model, struct text requests) {
  assert(model->awaited == 0 && requests.data[requests.size - 1] == '\n');
  model->program.unsent = requests;
  for (size_t i = 0; i < requests.size; i++)
    model->awaited += requests.data[i] == '\n';
  if (model->batches == BATCH_ON_TRIAL)
    model->batches = BATCHES_WORK;
  else if (model->batches == BATCHES_UNTRIED && model->awaited > 1)
    model->batches = BATCH_ON_TRIAL;
}

static int exchange(void *context, struct text requests, struct text *response, struct error *error) {
  struct model_process *model = context;
  *response = text_of_bytes(&model->declaration);
  if (!requests.data && response->size > 0)
    return 0;
  if (!requests.data)
    model->awaited = 1;
  else if (requests.size > 0)
    begin_batch(model, requests);
  const int status = user_program_read_line(&model->program, model->timeout_ns, response);
  if (status == ERR_TIMEOUT)
    return error_set(error, status,
                     "the model printed no line within %g s; flush its output after each line, or raise %s",
                     (double)model->timeout_ns / (double)NS_PER_S, model->timeout_name);
  if (status == ERR_BUDGET)
    return error_set(error, ERR_BAD_INPUT,
                     "the model printed a line of more than %u MiB; keep its state smaller",
                     PROGRAM_LINE_MAX_MIB);
  if (status != 0)
    return user_program_report_end(&model->program, error);
  assert(model->awaited > 0);
  model->awaited--;
  if (!requests.data)
    bytes_append_format(&model->declaration, "%.*s", (int)response->size, response->data);
  const bool is_ahead = model->program.unsent.size > 0 || user_program_untaken(&model->program).size > 0;
  return model->awaited == 0 && is_ahead ? report_extra(model, error) : 0;
}

/* A line that is left over means that answers were matched with the wrong requests. */
static int expect_no_more(struct model_process *model, struct error *error) {
  struct text line;
  user_program_close_input(&model->program);
  user_program_read_line(&model->program, PROGRAM_EXIT_NS, &line);
  return model->program.received.size > 0 ? report_extra(model, error) : 0;
}

/* ---- The process ---- */

/* The checker and the model take turns. On two CPUs, each turn would wake an idle one, which takes longer
 * than an answer. As a batch task, the checker also lets the model finish its batch. The model inherits both.
 */
static void share_cpu(struct shared_cpu *cpu) {
  cpu_set_t current = {};
  const int number = sched_getcpu();
  cpu->policy = sched_getscheduler(0);
  if (number < 0 || cpu->policy != SCHED_OTHER ||
      sched_getaffinity(0, sizeof cpu->allowed, &cpu->allowed) != 0)
    return;
  CPU_SET((size_t)number, &current);
  cpu->is_shared = sched_setaffinity(0, sizeof current, &current) == 0;
  if (cpu->is_shared)
    sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

static void unshare_cpu(const struct shared_cpu *cpu) {
  if (!cpu->is_shared)
    return;
  sched_setaffinity(0, sizeof cpu->allowed, &cpu->allowed);
  sched_setscheduler(0, cpu->policy, &(struct sched_param){0});
}

/* Call stop() even after an error. */
static int start(struct model_process *model, const struct model_command *command, struct error *error) {
  *model = (struct model_process){.timeout_ns = command->timeout_ns ?: TIMEOUT_NS,
                                  .timeout_name = command->directory ? "time-scale in the description"
                                                                     : "--model-timeout"};
  share_cpu(&model->cpu);
  return user_program_start(&model->program, "the model", command, error);
}

static void stop(struct model_process *model) {
  user_program_stop(&model->program);
  unshare_cpu(&model->cpu);
  bytes_free(&model->declaration);
}

struct model_command model_command_of(const struct system_description *system) {
  if (!model_is_program(text_of(system->model)))
    return (struct model_command){0};
  return (struct model_command){system->model_command, system->directory,
                                system_scale_ns(system, TIMEOUT_NS)};
}

/* Sets `*uses_batches` to false if the program fails on its first batch. */
static int check_once(const struct model_command *command, const struct history *history,
                      struct check_options options, bool *uses_batches, struct check_result *result,
                      struct error *error) {
  struct model_process model;
  options.program = &(struct model_program){exchange, &model, !*uses_batches};
  *result = (struct check_result){0};
  int status = start(&model, command, error);
  if (status == 0)
    status = check_history(history, &options, result, error) ?: expect_no_more(&model, error);
  if (status != 0)
    check_result_free(result);
  if (status != 0 && model.batches == BATCH_ON_TRIAL)
    *uses_batches = false;
  stop(&model);
  return status;
}

int model_process_check(const struct model_command *command, const struct history *history,
                        const struct check_options *options, struct check_result *result,
                        struct error *error) {
  if (history->conventions.consistency.level == CONSISTENCY_RULES)
    return error_set(error, ERR_BAD_INPUT,
                     "at the level rules, no model judges the history; omit the model, or the level");
  if (!command->command)
    return check_history(history, options, result, error);
  bool uses_batches = true;
  const int status = check_once(command, history, *options, &uses_batches, result, error);
  /* A program may take whatever one read returns for one request, as a `data` handler of Node.js does. */
  return uses_batches ? status : check_once(command, history, *options, &uses_batches, result, error);
}

static void declare_by_description(const struct system_description *system, struct declaration *declaration) {
  struct bytes json = {0};
  if (model_is_program(text_of(system->model)))
    words_add_all(&declaration->reads, (const char *const *)system->reads.items);
  for (size_t i = 0; i < system->refusals.count; i++) {
    bytes_clear(&json);
    canonical_write_string(text_of(system->refusals.items[i]), &json);
    words_add(&declaration->errors, "%.*s", (int)json.size, (const char *)json.data);
  }
  bytes_free(&json);
}

int model_process_declare(const struct system_description *system, struct declaration *declaration,
                          struct error *error) {
  const struct model_command command = model_command_of(system);
  if (!command.command) {
    declare_by_description(system, declaration);
    return 0;
  }
  struct model_process model;
  const int status =
      start(&model, &command, error)
          ?: model_program_declare(&(struct model_program){exchange, &model}, declaration, error);
  stop(&model);
  return status;
}

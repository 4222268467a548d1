/* library.c: implements assay/check.h. A recorded history is stored as JSON lines, so it has exactly the same
 * meaning as a history file. */
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checker/checker.h"
#include "checker/common/rewrite.h"
#include "checker/include/assay/check.h"
#include "checker/objects/model.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

/* Marks a process that has no open operation. */
#define CLOSED (NONE - 1)

struct assay_history {
  pthread_mutex_t lock;           /* held while an event is recorded */
  struct bytes lines;             /* the recorded lines of an in-memory history */
  struct bytes owners;            /* operation number (uint32_t) of each line; NONE for the header */
  char *path;                     /* file that the history is recorded to, or NULL */
  int file;                       /* descriptor of `path`; `lines` then buffers only the current line */
  struct history *loaded;         /* the history, if it was read from a file */
  char *initial;                  /* initial value as JSON; NULL to use the history's */
  struct declaration declaration; /* has the functions that a custom model only reads in */
  /* Lowest timestamp that the next line may have. It is monotonic time in ns when recording to a file,
   * otherwise a counter. */
  uint64_t event;
  uint32_t operations;
  struct key_table open;     /* maps each process to its open operation, or to CLOSED */
  struct error record_error; /* first error that occurred while recording */
};

static struct assay_history *make_history(void) {
  struct assay_history *history = xcalloc(1, sizeof *history);
  pthread_mutex_init(&history->lock, NULL);
  return history;
}

struct assay_history *assay_history_new(const char *model) {
  struct assay_history *history = make_history();
  if (!model)
    return history;
  const uint32_t no_operation = NONE;
  bytes_append_format(&history->lines, "{\"history\":1,\"model\":\"%s\"}\n", model);
  bytes_append(&history->owners, &no_operation, sizeof no_operation);
  return history;
}

/* Replaces line indexes with operation numbers, so that explanations refer to operations the way the caller
 * counts them. */
static void number_operations(struct history *history) {
  for (size_t i = 0; i < history->count; i++)
    history->operations[i].invoke_index = history->operations[i].complete_index = i;
}

struct assay_history *assay_history_read(const char *path, const char *model, char *message, size_t size) {
  struct assay_history *history = make_history();
  struct error error = {0};
  if (history_read_as(path, &(struct read_options){.model = model}, &history->loaded, NULL, &error) == 0) {
    number_operations(history->loaded);
    return history;
  }
  if (message)
    snprintf(message, size, "%s", error.message);
  assay_history_free(history);
  return NULL;
}

void assay_history_free(struct assay_history *history) {
  if (!history)
    return;
  if (history->path)
    close(history->file);
  pthread_mutex_destroy(&history->lock);
  bytes_free(&history->lines);
  bytes_free(&history->owners);
  free(history->path);
  history_free(history->loaded);
  key_table_free(&history->open);
  free(history->initial);
  declaration_free(&history->declaration);
  free(history);
}

/* -- Recording ------------------------------------------------------------------------------------------- */

static void record_error(struct assay_history *history, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void record_error(struct assay_history *history, const char *format, ...) {
  char text[200];
  va_list arguments;
  va_start(arguments, format);
  text_vformat(text, sizeof text, format, arguments);
  va_end(arguments);
  if (history->record_error.code == 0)
    error_set(&history->record_error, ERR_BAD_INPUT, "%s", text);
}

/* Returns a copy of the JSON text with newlines replaced by spaces. The caller frees it. */
static char *on_one_line(const char *json) {
  char *line = xstrdup(json);
  for (char *at = line; (at = strchr(at, '\n')) != NULL;)
    *at = ' ';
  return line;
}

/* Appends a JSON member to the current line. `operation` is used only in the error message. */
static void append_member(struct assay_history *history, uint32_t operation, const char *name,
                          const char *json) {
  if (!json)
    return;
  char *line = on_one_line(json);
  bytes_append_format(&history->lines, ",\"%s\":%s", name, line);
  if (!jscan_is_valid(line, strlen(line)))
    record_error(history, "the %s of operation %" PRIu32 " is not valid JSON: %s", name, operation,
                 shortened(line, 60));
  free(line);
}

void assay_initial(struct assay_history *history, const char *value) {
  free(history->initial);
  history->initial = value ? on_one_line(value) : NULL;
}

/* Returns a timestamp that is later than that of every previous line. */
static uint64_t next_time(struct assay_history *history) {
  const uint64_t now = history->path ? (uint64_t)time_monotonic_ns() : 0;
  const uint64_t time = now > history->event ? now : history->event;
  history->event = time + 1;
  return time;
}

static void append_head(struct assay_history *history, uint32_t operation, int64_t process,
                        const char *type) {
  if (!history->path)
    bytes_append(&history->owners, &operation, sizeof operation);
  bytes_append_format(&history->lines, "{\"time\":%" PRIu64 ",\"process\":%" PRId64 ",\"type\":\"%s\"",
                      next_time(history), process, type);
}

/* Writes the buffered line if the history is recorded to a file. */
static void end_line(struct assay_history *history) {
  if (!history->path)
    return;
  if (file_write_all(history->file, history->lines.data, history->lines.size) != 0)
    record_error(history, "cannot write %s: %s", history->path, strerror(errno));
  bytes_clear(&history->lines);
}

void assay_invoke(struct assay_history *history, int64_t process, const char *key, const char *function,
                  const char *value) {
  if (!history)
    return;
  pthread_mutex_lock(&history->lock);
  const uint32_t operation = history->operations++;
  uint32_t *open = key_table_place(&history->open, (uint64_t)process);
  if (*open < CLOSED)
    record_error(history,
                 "process %" PRId64 " invokes operation %" PRIu32 " while its operation %" PRIu32 " is open",
                 process, operation, *open);
  *open = operation;
  append_head(history, operation, process, "invoke");
  bytes_append_format(&history->lines, ",\"f\":");
  canonical_write_string(text_of(function), &history->lines);
  append_member(history, operation, "key", key);
  append_member(history, operation, "value", value);
  bytes_append_format(&history->lines, "}\n");
  end_line(history);
  pthread_mutex_unlock(&history->lock);
}

void assay_complete(struct assay_history *history, int64_t process, enum assay_outcome outcome,
                    const char *value) {
  static const char *const types[] = {[ASSAY_OK] = "ok", [ASSAY_FAIL] = "fail", [ASSAY_INFO] = "info"};
  if (!history)
    return;
  pthread_mutex_lock(&history->lock);
  uint32_t *open = key_table_place(&history->open, (uint64_t)process);
  if (*open >= CLOSED)
    record_error(history, "process %" PRId64 " completes an operation that it has not invoked", process);
  append_head(history, *open, process, types[outcome]);
  append_member(history, *open, outcome == ASSAY_OK ? "value" : "error", value);
  *open = CLOSED;
  bytes_append_format(&history->lines, "}\n");
  end_line(history);
  pthread_mutex_unlock(&history->lock);
}

struct assay_history *assay_history_record(const char *path, const char *model, char *message, size_t size) {
  struct assay_history *history = assay_history_new(model);
  history->file = file_create(path);
  if (history->file < 0 && message)
    snprintf(message, size, "cannot create %s: %s", path, strerror(errno));
  if (history->file >= 0) {
    history->path = xstrdup(path);
    end_line(history);
    return history;
  }
  assay_history_free(history);
  return NULL;
}

/* -- Models defined by the caller ------------------------------------------------------------------------ */

void assay_mark_read(struct assay_history *history, const char *function) {
  if (history)
    words_add(&history->declaration.reads, "%s", function);
}

struct foreign_model {
  struct object_model model;
  const struct assay_model *user_model;
  const struct history *history;
  void *scratch; /* scratch buffer for one state */
};

static bool apply(struct object_state *state, const struct call *call) {
  const struct foreign_model *foreign = CONTAINER_OF(state->model, struct foreign_model, model);
  const size_t size = foreign->model.compared;
  const struct operation *operation = &foreign->history->operations[call->operation];
  const struct assay_call shown = {
      .function = operation->arguments->function.data,
      .process = call->process,
      .input = operation_input(operation).data,
      .output = call->outcome == OUTCOME_OK ? operation_output(operation).data : NULL,
      .known = call->outcome == OUTCOME_OK,
  };
  memcpy(foreign->scratch, state->memory, size);
  if (!foreign->user_model->step(foreign->scratch, &shown))
    return false;
  if (call->effect != EFFECT_NONE && memcmp(foreign->scratch, state->memory, size) != 0) {
    state_change(state, state->memory, size);
    memcpy(state->memory, foreign->scratch, size);
  }
  return true;
}

/* ---- Checking ---- */

static void keep_result(const struct check_result *found, struct assay_result *result) {
  static const enum assay_verdict verdicts[] = {
      [VERDICT_VALID] = ASSAY_VALID, [VERDICT_INVALID] = ASSAY_INVALID, [VERDICT_UNKNOWN] = ASSAY_UNKNOWN};
  const struct history *example = found->counterexample;
  result->verdict = verdicts[found->verdict];
  result->count = example ? example->count : found->linearization_count;
  result->operations = xmalloc((result->count + 1) * sizeof *result->operations);
  for (size_t i = 0; i < result->count; i++)
    result->operations[i] = example ? (size_t)example->operations[i].invoke_index : found->linearization[i];
  if (found->verdict != VERDICT_VALID && found->explanation)
    result->explanation = xstrdup(found->explanation);
}

static int check(const struct assay_history *recorded, const struct history *history,
                 const struct assay_model *model, const struct assay_options *given,
                 struct check_result *found, struct error *error) {
  static const struct model_entry entry = {.name = "model"};
  struct foreign_model foreign = {.user_model = model, .history = history};
  struct check_options options = {.minimise = true, .initial = recorded->initial, .in_program = true};
  if (given) {
    options.time_budget_ns = (int64_t)(given->seconds * (double)NS_PER_S);
    options.memory_budget = given->memory;
  }
  if (model) {
    foreign.model = (struct object_model){.entry = &entry,
                                          .declaration = &recorded->declaration,
                                          .accumulates = recorded->declaration.reads.count > 0,
                                          .compared = model->state_size,
                                          .by_process = true,
                                          .apply = apply};
    foreign.scratch = xmalloc(model->state_size + 1);
    options.object_model = &foreign.model;
  }
  /* The library's verdict is always about linearizability, whatever a file's header says. */
  const struct history linearizable = history_at_level(history, (struct consistency){0});
  const int status = check_history(&linearizable, &options, found, error);
  free(foreign.scratch);
  return status;
}

/* Parses the recorded lines. Rewrites a parse error so that it refers to the operation number instead of the
 * line number. */
static int parse_lines(const struct assay_history *history, struct history **parsed, struct error *error) {
  struct error found = {0};
  const int status =
      history_parse("history", (const char *)history->lines.data, history->lines.size, parsed, NULL, &found);
  if (status == 0) {
    number_operations(*parsed);
    return 0;
  }
  uint64_t line = 0;
  int place = 0, column = 0;
  sscanf(found.message, "history:%" SCNu64 ": %n", &line, &place);
  const char *what = found.message + place;
  sscanf(what, "column %*u%*[,:] %n", &column);
  what += column;
  const char *advice = strstr(what, "; see ");
  const int size = (int)(advice ? (size_t)(advice - what) : strlen(what));
  const uint32_t *owners = (const uint32_t *)(const void *)history->owners.data;
  if (line == 0 || line > history->owners.size / sizeof *owners || owners[line - 1] == NONE)
    return error_set(error, status, "%.*s", size, what);
  return error_set(error, status, "operation %" PRIu32 ": %.*s", owners[line - 1], size, what);
}

/* Parses the history into `*parsed`, which the caller frees. Leaves `*parsed` unchanged if the history was
 * already loaded from a file. */
static int load(const struct assay_history *history, struct history **parsed, struct error *error) {
  if (history->record_error.code != 0) {
    *error = history->record_error;
    return error->code;
  }
  if (history->loaded)
    return 0;
  const int status =
      history->path ? history_read(history->path, parsed, NULL, error) : parse_lines(history, parsed, error);
  if (status == 0) {
    (*parsed)->conventions.is_of_library = true;
    (*parsed)->objection = NULL; /* The recording functions define an omitted value as null. */
    (*parsed)->candidates = NULL;
    warnings_free(&(*parsed)->warnings);
  }
  return status;
}

int assay_check(const struct assay_history *history, const struct assay_model *model,
                const struct assay_options *options, struct assay_result *result) {
  struct history *parsed = NULL;
  struct check_result found = {0};
  struct error error = {0};
  *result = (struct assay_result){.verdict = ASSAY_UNKNOWN};
  int status = load(history, &parsed, &error);
  if (parsed)
    number_operations(parsed);
  if (status == 0)
    status = check(history, parsed ? parsed : history->loaded, model, options, &found, &error);
  if (status == 0)
    keep_result(&found, result);
  else
    result->error = xstrdup(error.message);
  check_result_free(&found);
  history_free(parsed);
  return status == 0 ? 0 : -1;
}

/* Maximum number of counterexample operations to print. */
#define SHOWN_MAX 30

/* Appends a human-readable report. Returns the exit code that `assay check` would give. */
static int report_result(const struct history *history, const struct check_result *found, struct bytes *out) {
  if (found->verdict == VERDICT_VALID && found->linearization_count == 0) {
    bytes_append_format(out, "nothing was checked: no operation returned a result");
    return EXIT_UNKNOWN;
  }
  for (size_t i = 0; found->verdict == VERDICT_VALID && i < found->warnings.count; i++)
    if (warning_kind_of(found->warnings.codes[i])->line == LINE_GAP) {
      bytes_append_format(out, "too little was checked: %s", found->warnings.all[i]);
      return EXIT_UNKNOWN;
    }
  if (found->verdict == VERDICT_VALID)
    bytes_append_format(out, "linearizable: an order of the %zu operations explains every result",
                        history->count);
  else if (found->verdict == VERDICT_INVALID)
    bytes_append_format(out, "not linearizable: no order of the %zu operations explains every result\n",
                        history->count);
  else
    bytes_append_format(out, "not known: ");
  if (found->counterexample)
    history_print(found->counterexample, SHOWN_MAX, "", out);
  if (found->verdict != VERDICT_VALID)
    bytes_append_format(out, "%s", found->explanation);
  for (size_t i = 0; i < history->warnings.count; i++)
    bytes_append_format(out, "\nwarning: %s", history->warnings.all[i]);
  for (size_t i = 0; i < found->warnings.count; i++)
    bytes_append_format(out, "\nwarning: %s", found->warnings.all[i]);
  return verdict_exit_code(found->verdict);
}

int assay_close(struct assay_history *history, char **report) {
  struct history *parsed = NULL;
  struct check_result found = {0};
  struct error error = {0};
  struct bytes text = {0};
  int status = ERR_BAD_INPUT;
  if (history)
    status = load(history, &parsed, &error);
  else
    error_set(&error, status, "no history to check: it could not be opened");
  const struct history *whole = parsed || !history ? parsed : history->loaded;
  if (status == 0)
    status = check(history, whole, NULL, NULL, &found, &error);
  const int answer = status == 0 ? report_result(whole, &found, &text) : EXIT_HARNESS;
  if (status != 0)
    bytes_append_format(&text, "%s", error.message);
  bytes_append_u8(&text, 0);
  if (report)
    *report = (char *)text.data;
  else
    bytes_free(&text);
  check_result_free(&found);
  history_free(parsed);
  assay_history_free(history);
  return answer;
}

void assay_result_free(struct assay_result *result) {
  free(result->operations);
  free(result->explanation);
  free(result->error);
  *result = (struct assay_result){0};
}

/* Writes random histories of every model in several forms, with one member renamed or removed throughout. */
#include <sys/mman.h>
#include <unistd.h>

#include "checker/objects/test/small_calls.h"
#include "checker/test/checked.h"
#include "checker/test/seeds.h"

enum member { PROCESS, TYPE, F, KEY, VALUE, ERROR, RESULT, CALL, RETURN, MEMBERS };
enum syntax { JSON, EDN, CSV, SYNTAXES };

static const char *const own_names[MEMBERS] = {"process", "type",   "f",    "key",   "value",
                                               "error",   "result", "call", "return"};

struct layout {
  enum syntax syntax;
  bool has_records, names_model;
  const char *names[MEMBERS]; /* NULL for a member that is left out */
};

static void append_row(struct bytes *out, const struct layout *layout, const char *const *cells) {
  struct bytes line = {0};
  for (int i = 0; i < MEMBERS; i++)
    if (layout->names[i] && layout->syntax == CSV)
      bytes_append_format(&line, ",%s", cells[i] ?: "");
    else if (layout->names[i] && cells[i])
      bytes_append_format(&line, layout->syntax == EDN ? ",:%s %s" : ",\"%s\":%s", layout->names[i],
                          cells[i]);
  cr_assert(line.data);
  bytes_append_format(&line, layout->syntax == CSV ? " " : "}");
  line.data[0] = layout->syntax == CSV ? ' ' : '{';
  bytes_append(out, line.data, line.size);
  bytes_append_format(out, "\n");
  bytes_free(&line);
}

static void append_event(struct bytes *out, const struct layout *layout, const struct operation *operation,
                         bool completes) {
  static const char *const types[] = {
      [OUTCOME_OK] = "\"ok\"", [OUTCOME_FAIL] = "\"fail\"", [OUTCOME_INFO] = "\"info\""};
  char process[24], f[24], call[24], end[24];
  snprintf(process, sizeof process, "%" PRId64, operation->process);
  snprintf(f, sizeof f, "\"%s\"", operation->arguments->function.data);
  snprintf(call, sizeof call, "%" PRIu32, operation->invoke_event);
  snprintf(end, sizeof end, "%d", (int)operation->complete_event);
  const char *cells[MEMBERS] = {process,
                                completes ? types[operation->outcome] : "\"invoke\"",
                                f,
                                operation->arguments->key.data,
                                operation_input(operation).data,
                                [CALL] = call,
                                [RETURN] = end};
  if (completes && operation->outcome == OUTCOME_FAIL)
    cells[ERROR] = operation_output(operation).data;
  else if (completes)
    cells[layout->has_records ? RESULT : VALUE] =
        operation_output(operation).data ?: (layout->syntax == EDN ? "nil" : "null");
  append_row(out, layout, cells);
}

static struct bytes written(const struct history *history, const struct layout *layout) {
  struct bytes out = {0};
  uint32_t *events = history_events(history);
  if (layout->syntax == CSV)
    append_row(&out, layout, layout->names);
  for (size_t i = history->count; layout->has_records && i-- > 0;)
    append_event(&out, layout, &history->operations[i], true);
  for (uint32_t i = 0; !layout->has_records && i < history->event_count; i++)
    append_event(&out, layout, &history->operations[events[i] / 2], events[i] % 2);
  free(events);
  return out;
}

struct response {
  int verdict; /* -1 for a refusal */
  bool warns;
  size_t key_count;
};

static struct response respond(struct text text, const struct read_options *options) {
  struct response response = {.verdict = -1};
  struct history *history = NULL;
  struct check_result result = {0};
  char path[40];
  const int file = memfd_create("history", MFD_CLOEXEC);
  snprintf(path, sizeof path, "/proc/self/fd/%d", file);
  cr_assert_eq(file_write_all(file, text.data, text.size), 0);
  if (history_read_as(path, options, &history, NULL, NULL) == 0 &&
      check_history(history, &(struct check_options){0}, &result, NULL) == 0)
    response = (struct response){(int)result.verdict, history->warnings.count + result.warnings.count > 0,
                                 result.key_count};
  close(file);
  check_result_free(&result);
  history_free(history);
  return response;
}

/* Half of the histories have a second key, which often causes their only violation. */
static struct history *draw_history(struct random *random, enum kind kind) {
  struct small_call steps[CALLS_MAX + 1];
  const int count = small_make(random, kind, (struct content){0}, steps);
  struct history *history = small_history(kind, steps, count);
  const double second = random_chance(random, 0.5) ? 0.3 : 0;
  for (size_t i = 0; i < history->count; i++)
    history_change_arguments(history, i)->key = text_of(random_chance(random, second) ? "\"y\"" : "\"x\"");
  return history;
}

static void try_member(const struct history *history, enum verdict verdict, struct layout layout,
                       enum member member, const char *name) {
  layout.names[member] = name;
  struct bytes bytes = written(history, &layout);
  const struct text text = text_of_bytes(&bytes);
  struct read_options options = {.model = layout.names_model ? history->model.data : NULL};
  const struct response response = respond(text, &options);
  /* Without its keys, the file is an ordinary history of one object. The verdict says that it has none. */
  const bool shows_no_keys = member == KEY && !name && response.key_count == 0;
  if (verdict == VERDICT_INVALID)
    cr_assert(response.verdict != VERDICT_VALID || response.warns || shows_no_keys, "%s\n%s",
              own_names[member], text.data);
  const struct name_pair pair = {text_of(name), text_of(own_names[member])};
  options = (struct read_options){.model = history->model.data, .dialect.members = {&pair, 1}};
  if (name)
    cr_assert_eq(respond(text, &options).verdict, (int)verdict, "%s=%s\n%s", name, own_names[member],
                 text.data);
  bytes_free(&bytes);
}

Test(members, a_renamed_or_removed_member_never_hides_a_violation_silently) {
  static const char *const other_names[] = {"k", "v", "id", "out", "name", "zq", "the_thing"};
  const uint64_t seeds = seeds_to_try("ASSAY_MODELS_SEEDS", 1500);
  uint64_t invalid = 0;
  for (uint64_t seed = 0; seed < seeds; seed++) {
    struct random random;
    random_seed(&random, seed);
    struct history *history = draw_history(&random, (enum kind)(seed % KINDS));
    struct check_result result = checked(history, (struct check_options){0});
    struct layout layout = {.syntax = (enum syntax)random_below(&random, SYNTAXES)};
    layout.has_records = random_chance(&random, 0.5);
    layout.names_model = random_chance(&random, 0.5) || seed % KINDS == MUTEX; /* It is never guessed. */
    const enum member count = layout.has_records ? MEMBERS : RESULT;
    memcpy(layout.names, own_names, count * sizeof *own_names);
    for (enum member member = 0; member < count; member++) {
      try_member(history, result.verdict, layout, member, NULL);
      try_member(history, result.verdict, layout, member,
                 other_names[random_below(&random, ARRAY_SIZE(other_names))]);
    }
    invalid += result.verdict == VERDICT_INVALID;
    check_result_free(&result);
    history_free(history);
  }
  cr_assert_gt(invalid, seeds / 8);
}

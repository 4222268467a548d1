/* Tests that one history reads the same in every form in which Jepsen, spreadsheets, editors and users write
 * it. */
#include <criterion/criterion.h>

#include "base/random.h"
#include "histories/test/parsed.h"

struct forms_event {
  int process;
  const char *type, *f, *value; /* The value is EDN */
  const char *why;              /* The error, or NULL if it succeeded */
};

#define EVENTS 60

/* Other text that a log has between its operations. */
static const char *const noise[] = {
    "INFO  jepsen.client - node n1 answered :ok for key 3\n",
    "INFO  db - health :ok now (see below\n",
    "\n",
    "WARN  jepsen.core - Process 3 crashed {:type :info, :f\n java.lang.Exception: \"oh\n",
    "{:valid? true, :op {:process 0, :type :ok, :f :read, :value 7}}\n",
};

static size_t random_events(uint64_t seed, struct forms_event *events) {
  static const char *const values[] = {"1",     "nil",       "[1 2]", "\"a; b, c\"", "-7", "[\"x\" {:a 1}]",
                                       ":word", "\"\u00fc\""},
                           *const functions[] = {":read", ":write", ":cas"},
                           *const errors[] = {":timed-out", "(connection refused", "a } b \\",
                                              "no, \"never\"", "two\nlines"};
  struct random random;
  random_seed(&random, seed);
  struct forms_event open[4] = {{0}};
  int next_process = 4;
  for (size_t i = 0; i < EVENTS; i++) {
    struct forms_event *mine = &open[random_below(&random, 4)];
    if (!mine->type) {
      const int process = mine->process ? mine->process : (int)(mine - open);
      *mine = (struct forms_event){process, ":invoke", functions[random_below(&random, 3)],
                                   values[random_below(&random, 8)], NULL};
      events[i] = *mine;
      continue;
    }
    const uint64_t end = random_below(&random, 8);
    events[i] = *mine;
    static const char *const failures[] = {":info", ":fail"};
    events[i].type = end < 2 ? failures[end] : ":ok";
    if (end < 2)
      events[i].why = errors[random_below(&random, ARRAY_SIZE(errors))];
    else
      events[i].value = values[random_below(&random, 8)];
    *mine = (struct forms_event){.process = end == 0 ? next_process++ : mine->process};
  }
  return EVENTS;
}

/* ---- Forms ---- */

static void put_map(struct bytes *out, const struct forms_event *event) {
  bytes_append_format(out, "{:process %d, :type %s, :f %s, :value %s}", event->process, event->type, event->f,
                      event->value);
}

static void put_columns(struct bytes *out, const struct forms_event *event) {
  bytes_append_format(out, "%d\t%s\t%s\t%s", event->process, event->type, event->f, event->value);
  if (event->why)
    bytes_append_format(out, "\t%s", event->why);
  bytes_append_u8(out, '\n');
}

static void put_cell(struct bytes *out, const char *text) {
  bytes_append_u8(out, '"');
  for (; *text; text++)
    bytes_append(out, *text == '"' ? "\"\"" : text, *text == '"' ? 2 : 1);
  bytes_append_u8(out, '"');
}

static void put_row(struct bytes *out, const struct forms_event *event, char separator) {
  bytes_append_format(out, "%d%c%s%c", event->process, separator, event->type, separator);
  bytes_append_format(out, "%s%c", event->f, separator);
  put_cell(out, event->value);
  bytes_append_u8(out, (uint8_t)separator);
  if (event->why)
    put_cell(out, event->why);
  bytes_append_format(out, "\r\n");
}

static void write_maps(struct bytes *out, const struct forms_event *events, size_t count) {
  for (size_t i = 0; i < count; i++) {
    put_map(out, &events[i]);
    bytes_append_u8(out, '\n');
  }
}

static void write_vector_after_words(struct bytes *out, const struct forms_event *events, size_t count) {
  bytes_append_format(out, "Recorded on Tuesday:\n```clojure\n[");
  for (size_t i = 0; i < count; i++) {
    put_map(out, &events[i]);
    bytes_append_format(out, ",\n ");
  }
  bytes_append_format(out, "]\n```\nWhat do you think?\n");
}

static void write_maps_in_a_log(struct bytes *out, const struct forms_event *events, size_t count) {
  for (size_t i = 0; i < count; i++) {
    bytes_append_format(out, "2024-01-01 10:00:%02zu INFO client {:id 3} - ", i);
    put_map(out, &events[i]);
    bytes_append_format(out, "\n%s", noise[i % ARRAY_SIZE(noise)]);
  }
}

static void write_history_txt(struct bytes *out, const struct forms_event *events, size_t count) {
  for (size_t i = 0; i < count; i++)
    put_columns(out, &events[i]);
}

static void write_numbered(struct bytes *out, const struct forms_event *events, size_t count) {
  for (size_t i = 0; i < count; i++) {
    bytes_append_format(out, "%zu:", 3 * i + 7);
    put_columns(out, &events[i]);
  }
}

static void write_log(struct bytes *out, const struct forms_event *events, size_t count) {
  for (size_t i = 0; i < count; i++) {
    bytes_append_format(out, "%sINFO  jepsen.util - ", noise[i % ARRAY_SIZE(noise)]);
    put_columns(out, &events[i]);
  }
}

static void write_log_and_history(struct bytes *out, const struct forms_event *events, size_t count) {
  write_log(out, events, count);
  write_history_txt(out, events, count);
}

static void write_log_and_report(struct bytes *out, const struct forms_event *events, size_t count) {
  write_log(out, events, count);
  bytes_append_format(out, "FAIL in (test)\nNot linearizable. Linearizable prefix was:\n");
  write_history_txt(out, events, count / 2);
  bytes_append_format(out, "\nWorld with fixed history:\n");
  write_history_txt(out, events, count / 3);
}

static void write_commas(struct bytes *out, const struct forms_event *events, size_t count) {
  for (size_t i = 0; i < count; i++)
    put_row(out, &events[i], ',');
}

static void write_semicolons(struct bytes *out, const struct forms_event *events, size_t count) {
  bytes_append_format(out, "sep=;\r\nvalue of;the;register\r\nProcess;Type;f;value;error;\r\n");
  for (size_t i = 0; i < count; i++)
    put_row(out, &events[i], ';');
  bytes_append_format(out, ";;;;\r\n");
}

static const struct {
  const char *name;
  void (*write)(struct bytes *out, const struct forms_event *events, size_t count);
} forms[] = {
    {"history.edn", write_maps},
    {"a vector after words", write_vector_after_words},
    {"maps in a log", write_maps_in_a_log},
    {"history.txt", write_history_txt},
    {"grep -n", write_numbered},
    {"log", write_log},
    {"log, and the history again", write_log_and_history},
    {"log, and a report", write_log_and_report},
    {"commas", write_commas},
    {"semicolons below a title", write_semicolons},
};

/* ---- Ways to save a text ---- */

static const struct {
  const char *mark, *line_end;
} savings[] = {{"", "\n"}, {"\xEF\xBB\xBF", "\r\n"}, {"", "\r"}};

static struct bytes save(const struct bytes *text, size_t saving) {
  struct bytes out = {0};
  bytes_append(&out, savings[saving].mark, strlen(savings[saving].mark));
  for (size_t i = 0; i < text->size; i++)
    if (text->data[i] == '\n')
      bytes_append(&out, savings[saving].line_end, strlen(savings[saving].line_end));
    else if (text->data[i] != '\r')
      bytes_append_u8(&out, text->data[i]);
  return out;
}

/* ---- Comparing the histories ---- */

static struct history *read(const struct bytes *text) {
  struct error warning;
  struct history *history = parsed_bytes(text->data, text->size, &warning);
  cr_assert_eq(warning.code, 0, "%s", warning.message);
  return history;
}

static void assert_same(const char *name, const struct history *expected, const struct history *history) {
  cr_assert_eq(history->count, expected->count, "%s: %zu operations, not %zu", name, history->count,
               expected->count);
  for (size_t i = 0; i < expected->count; i++) {
    const struct operation *a = &expected->operations[i], *b = &history->operations[i];
    const bool answered = a->outcome == OUTCOME_OK;
    cr_assert(a->process == b->process && a->outcome == b->outcome && a->invoke_event == b->invoke_event &&
                  a->complete_event == b->complete_event &&
                  text_equal(a->arguments->function, b->arguments->function) &&
                  text_equal(operation_input(a), operation_input(b)) &&
                  (!answered || text_equal(operation_output(a), operation_output(b))),
              "%s: operation %zu", name, i);
  }
}

Test(forms, every_form_with_any_line_ends_is_the_same_history) {
  for (uint64_t seed = 0; seed < 20; seed++) {
    struct forms_event events[EVENTS];
    const size_t count = random_events(seed, events);
    struct bytes plain = {0};
    write_maps(&plain, events, count);
    struct history *expected = read(&plain);
    for (size_t form = 0; form < ARRAY_SIZE(forms); form++) {
      struct bytes text = {0};
      forms[form].write(&text, events, count);
      for (size_t saving = 0; saving < ARRAY_SIZE(savings); saving++) {
        char name[80];
        snprintf(name, sizeof name, "%s in %zu, seed %d", forms[form].name, saving, (int)seed);
        struct bytes saved = save(&text, saving);
        struct history *history = read(&saved);
        assert_same(name, expected, history);
        history_free(history);
        bytes_free(&saved);
      }
      bytes_free(&text);
    }
    history_free(expected);
    bytes_free(&plain);
  }
}

/* Checks the counts of the final read on examples, and against the checker on random histories. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "checker/checker.h"
#include "checker/verify/specification.h"
#include "harness/check/losses/losses.h"
#include "harness/common/document.h"
#include "workloads/workloads.h"

static int64_t number_of(const json_t *counts, const char *name) {
  return json_integer_value(json_object_get(counts, name));
}

/* ---- Examples ---- */

#define FINAL_NS 1000

/* Builds a history from a script with one operation per line: "FUNCTION ARGUMENT OUTCOME RESULT". Each
 * operation completes before the next begins. The line "final" starts the final read. */
static struct history *history_of(const char *model, const char *script) {
  struct bytes lines = {0};
  bytes_append_format(&lines, "{\"history\":1,\"model\":\"%s\"}\n", model);
  const char *key =
      model_traits(text_make(model, strcspn(model, "\"")))->family != OBJECT_FAMILY ? "" : "\"key\":\"k\",";
  int time_ns = 1;
  for (const char *at = script; *at; at = strchr(at, '\n') + 1, time_ns += 2) {
    char function[20], argument[100], outcome[10], result[100];
    if (strncmp(at, "final\n", 6) == 0) {
      time_ns = FINAL_NS;
      continue;
    }
    cr_assert_eq(sscanf(at, "%19s %99s %9s %99s", function, argument, outcome, result), 4);
    const char *format = "{\"process\":%d,\"time\":%d,\"type\":\"%s\",\"f\":\"%s\",%s\"%s\":%s}\n";
    bytes_append_format(&lines, format, time_ns, time_ns, "invoke", function, key, "value", argument);
    bytes_append_format(&lines, format, time_ns, time_ns + 1, outcome, function, key,
                        strcmp(outcome, "ok") == 0 ? "value" : "error", result);
  }
  struct history *history;
  struct error error;
  cr_assert_eq(history_parse("example", (const char *)lines.data, lines.size, &history, NULL, &error), 0,
               "%s", error.message);
  bytes_free(&lines);
  return history;
}

#define PATH(path) " {\"path\":\"" path "\"} "
#define UNKNOWN_APPENDS "txn [[\"append\",1,7],[\"append\",2,8]] info null\n"
#define LISTS(first, second)                                                                                 \
  "txn [[\"r\",1,null],[\"r\",2,null]] ok [[\"r\",1," first "],[\"r\",2," second "]]\n"
#define UNKNOWN_WRITES "txn [[\"w\",1,7],[\"w\",2,8]] info null\n"
#define COMMITTED(steps) "txn [" steps "] ok [" steps "]\n"
#define AT(level) "\",\"consistency\":\"" level
#define EMPTY "dequeue null fail \"empty\"\n"

Test(losses, examples) {
  static const char *const names[] = {"acknowledged", "lost",      "duplicated",
                                      "unexpected",   "recovered", "missing"};
  static const struct {
    const char *model, *script;
    int64_t counts[ARRAY_SIZE(names)];
  } cases[] = {
      {"register", "write 1 ok 1\nwrite 2 ok 2\nfinal\nread null ok 1\nread null ok null\n", {1, 1}},
      {"register", "write 1 info null\nwrite 2 ok 2\nfinal\nread null ok 1.0\n", {1, 0, 0, 0, 1}},
      {"register", "write 1 fail null\nfinal\nread null ok 1\n", {0, 0, 0, 1}},
      {"list-append", UNKNOWN_APPENDS "final\n" LISTS("null", "[]"), {0}},
      {"list-append", UNKNOWN_APPENDS "final\n" LISTS("[]", "[8]"), {0, 1, 0, 0, 1}},
      {"list-append", UNKNOWN_APPENDS "final\n" LISTS("[7]", "null"), {0, 1, 0, 0, 1}},
      {"list-append", UNKNOWN_APPENDS LISTS("[7]", "[]") "final\n" LISTS("[]", "[]"), {0, 2}},
      {"list-append", UNKNOWN_APPENDS LISTS("[7]", "[]") "final\n" LISTS("[7]", "[8]"), {0, 0, 0, 0, 2}},
      {"list-append", UNKNOWN_APPENDS "final\n" LISTS("[]", "[]") LISTS("[7]", "[8]"), {0, 0, 0, 0, 2}},
      {"list-append", UNKNOWN_APPENDS "final\n" LISTS("[7]", "[8]") LISTS("[]", "[]"), {0, 2, 0, 0, 2}},
      {"list-append" AT("read-uncommitted"),
       UNKNOWN_APPENDS LISTS("[7]", "[]") "final\n" LISTS("[]", "[]"),
       {0}},
      {"rw-register", UNKNOWN_WRITES "final\n" LISTS("null", "null"), {0}},
      {"rw-register", UNKNOWN_WRITES "final\n" LISTS("null", "8"), {0, 1, 0, 0, 1}},
      {"rw-register",
       COMMITTED("[\"w\",1,1]") COMMITTED("[\"w\",1,2]") "final\n" LISTS("1", "5"),
       {1, 1, 0, 1}},
      {"rw-register" AT("serializable"),
       COMMITTED("[\"w\",1,1]") COMMITTED("[\"w\",1,2]") "final\n" LISTS("1", "null"),
       {1}},
      {"rw-register" AT("serializable"),
       COMMITTED("[\"w\",1,1],[\"w\",2,1]") COMMITTED("[\"r\",1,1],[\"w\",1,2]") "final\n" LISTS("1", "null"),
       {2, 2}},
      {"cas-register", "write 1 ok 1\ncas [1,2] ok [1,2]\nfinal\nread null ok 1\n", {1, 1}},
      {"key-value", "put 1 ok 1\ndelete null info null\nfinal\nget null ok \"\"\n", {1}},
      {"key-value", "put 1 ok 1\nfinal\nget null ok \"1\"\n", {1}},
      {"key-value", "put 1 ok 1\ndelete null ok null\nfinal\nexists null ok true\n", {1, 1}},
      {"set",
       "add 1 ok 1\nadd 2 ok 2\nadd 3 info null\nadd 4 info null\nfinal\nread null ok [2,2,3,9]\n",
       {2, 1, 1, 1, 1}},
      {"versioned-key-value", "put 5 ok 5\ncas [1,6] ok null\nfinal\nget null ok [2,6]\n", {1}},
      {"versioned-key-value", "put 5 ok 5\ncas [1,6] ok null\nfinal\nget null ok [1,5]\n", {1, 1}},
      {"posix",
       "link [\"x\",1] ok null\nrename [\"x\",\"y\"] ok null\nfinal\nreadfile \"y\" ok 1\nlstat \"x\" fail \"ENOENT\"\n",
       {2}},
      {"posix",
       "link [\"x\",1] ok null\nrename [\"x\",\"y\"] ok null\nfinal\nreadfile \"x\" ok 1\nlstat \"y\" fail \"ENOENT\"\n",
       {2, 2}},
      {"posix",
       "mkdir \"x\" info null\nfinal\nreadfile \"x\" fail \"EISDIR\"\nreadfile \"y\" ok 7\n",
       {0, 0, 0, 1, 1}},
      /* The end of the load can overlap the final read, so a read may see a change that is invoked later. */
      {"posix", "final\nreadfile \"x\" ok 1\nreplace [\"x\",1] ok null\n", {1}},
      {"counter", "add 1 ok 1\nadd 2 ok 2\nfinal\nread null ok 2\nread null ok 3\n", {1, 1}},
      {"counter",
       "add 1 ok 1\nadd 2 info null\nadd 1 fail null\nfinal\nread null ok 3\nread null ok 4\n",
       {1, 0, 0, 1, 1}},
      {"set", "add 1 ok 1\nadd 2 ok 2\nfinal\ncontains 1 ok false\n", {2, 1}},
      {"queue", "enqueue 1 ok 1\nenqueue 2 ok 2\ndequeue null info null\nfinal\n" EMPTY, {2, 1, 0, 0, 0, 1}},
      {"queue", "enqueue 1 ok 1\nfinal\n" EMPTY "dequeue null info null\n" EMPTY, {1, 1}},
      {"stack", "push 1 ok 1\npush 2 ok 2\nfinal\npop null ok 2\n", {2}},
      {"at-least-once-queue",
       "enqueue 1 ok 1\nenqueue 2 ok 2\ndequeue null ok 2\nfinal\ndequeue null ok 2\n" EMPTY,
       {2, 1, 1}},
      {"at-least-once-queue", "enqueue 1 ok 1\n" EMPTY "final\n", {1}},
      {"at-least-once-queue", "enqueue 1 ok 1\nenqueue 2 ok 2\nfinal\n" EMPTY "dequeue null ok 1\n", {2}},
      {"fs",
       "mkdir" PATH("/a") "ok {}\ncreate" PATH("/a/f") "ok {}\nfinal\nstat" PATH("/a") "fail \"not-found\"\n",
       {2, 2}},
      {"fs",
       "mkdir" PATH("/a") "ok {}\ncreate" PATH("/a/f") "ok {}\ncreate" PATH(
           "/a/g") "info \"timeout\"\nfinal\n"
                   "list" PATH("/a") "ok {\"entries\":[{\"name\":\"g\"},{\"name\":\"h\"}]}\n",
       {2, 1, 0, 1, 1}},
      {"fs",
       "create" PATH("/f") "ok {}\nset {\"path\":\"/f\",\"value\":\"x\"} ok {}\nfinal\n"
                           "stat" PATH("/f") "ok {\"value\":\"\"}\n",
       {1, 1}},
      {"fs",
       "create" PATH("/f") "ok {}\ndelete" PATH("/f") "ok {}\nfinal\nstat" PATH("/f") "ok {}\n",
       {1, 1}},
      {"lock", "acquire null ok null\nfinal\n", {0}},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = history_of(cases[i].model, cases[i].script);
    json_t *counts = losses_count(history, FINAL_NS);
    for (size_t j = 0; j < ARRAY_SIZE(names); j++)
      cr_expect_eq(number_of(counts, names[j]), cases[i].counts[j], "%s of\n%s", names[j], cases[i].script);
    json_decref(counts);
    history_free(history);
  }
}

Test(losses, an_example_names_key_and_value) {
  struct history *history = history_of("set", "add 7 ok 7\nfinal\nread null ok []\n");
  json_t *counts = losses_count(history, FINAL_NS);
  json_t *expected = json_loads("{\"lost\": [{\"key\": \"k\", \"value\": 7}]}", 0, NULL);
  cr_assert(json_equal(json_object_get(counts, "examples"), expected));
  json_decref(expected);
  json_decref(counts);
  history_free(history);
}

/* ---- Random histories ---- */

#define CLIENTS 3
#define STEPS 150
#define KEYS 4

/* A linearizable store. An operation of unknown outcome takes effect at any later time, or never. */
struct simulation {
  const char *model;
  struct random random;
  struct history *history;
  struct specification *files; /* NULL unless the model is fs */
  struct answer answer;        /* the last result from `files` */
  long values[KEYS][STEPS];    /* the values of each key; a register uses the last one */
  size_t counts[KEYS];
  struct bytes text;
  int64_t now_ns;
};

static bool call_is(const struct arguments *call, const char *function) {
  return text_equal(call->function, text_of(function));
}

static void apply_read(struct simulation *s, const struct arguments *call, const long *values, size_t count,
                       long argument) {
  bool contained = false;
  for (size_t i = 0; i < count; i++)
    contained |= values[i] == argument;
  if (call_is(call, "contains") || call_is(call, "exists")) {
    bytes_append_format(&s->text, (call_is(call, "exists") ? count > 0 : contained) ? "true" : "false");
  } else if (strcmp(s->model, "set") == 0) {
    bytes_append_format(&s->text, "[");
    for (size_t i = 0; i < count; i++)
      bytes_append_format(&s->text, "%s%ld", i > 0 ? "," : "", values[i]);
    bytes_append_format(&s->text, "]");
  } else if (count > 0) {
    bytes_append_format(&s->text, "%ld", values[count - 1]);
  }
}

static void apply_call(struct simulation *s, const struct arguments *call, struct answer *answer) {
  const size_t key = (size_t)(call->key.data[call->key.size - 2] - '0');
  long *values = s->values[key];
  size_t *count = &s->counts[key];
  const char *text = call->value.data ? call->value.data : "0";
  char *end;
  const long argument = strtol(text + (*text == '['), &end, 10);
  bytes_clear(&s->text);
  *answer = (struct answer){0};
  if (call_is(call, "cas")) {
    if (*count > 0 && values[*count - 1] == argument)
      values[*count - 1] = strtol(end + 1, NULL, 10);
    else
      answer->code = ANSWER_REFUSED;
  } else if (call_is(call, "delete")) {
    *count = 0;
  } else if (call_is(call, "dequeue") || call_is(call, "pop")) {
    if (*count > 0) {
      const size_t at = call_is(call, "pop") ? *count - 1 : 0;
      bytes_append_format(&s->text, "%ld", values[at]);
      memmove(values + at, values + at + 1, (--*count - at) * sizeof *values);
    }
  } else if (call->value.data && !call_is(call, "contains")) {
    values[(*count)++] = argument;
  } else {
    apply_read(s, call, values, *count, argument);
  }
  if (s->text.size > 0)
    answer->value = text_of_bytes(&s->text);
}

/* The first value of a name is 0 if it is absent, -1 for an empty file, or else its contents. */
static long *entry_at(struct simulation *s, const char *slash) {
  return s->values[2 * (slash[-1] - 'a') + slash[1] - 'x'];
}

static void apply_to_names(struct simulation *s, const struct arguments *call, struct answer *answer) {
  const char *text = call->value.data;
  long *entry = entry_at(s, strchr(text, '/'));
  const bool creates = call_is(call, "create") || call_is(call, "link");
  *answer = (struct answer){0};
  if (!call_is(call, "replace") && creates == (*entry != 0)) {
    *answer =
        (struct answer){.code = ANSWER_REFUSED, .value = text_of(creates ? "\"EEXIST\"" : "\"ENOENT\"")};
  } else if (call_is(call, "readfile")) {
    bytes_clear(&s->text);
    bytes_append_format(&s->text, "%ld", *entry);
    answer->value = *entry < 0 ? text_of("\"\"") : text_of_bytes(&s->text);
  } else if (call_is(call, "rename") || call_is(call, "unlink")) {
    *entry_at(s, strrchr(text, '/')) = *entry;
    *entry = 0;
  } else {
    *entry = call_is(call, "create") ? -1 : strtol(strchr(text, ',') + 1, NULL, 10);
  }
}

static enum outcome apply(struct simulation *s, size_t position, struct answer *answer) {
  const struct operation *operation = &s->history->operations[position];
  const struct arguments arguments = operation_arguments(operation);
  if (s->files) {
    specification_answer_free(&s->answer);
    specification_execute(s->files, operation->arguments, operation->op_id, &s->answer);
    *answer = s->answer;
  } else if (strcmp(s->model, "posix") == 0) {
    apply_to_names(s, &arguments, answer);
  } else {
    apply_call(s, &arguments, answer);
  }
  return answer->code == ANSWER_OK ? OUTCOME_OK : OUTCOME_FAIL;
}

static size_t invoke(struct simulation *s, const struct arguments *arguments) {
  const size_t number = s->history->count + 1;
  const bool has_id = s->files && operation_is_mutation(arguments->kind);
  return history_invoke(s->history, (int64_t)number, has_id ? number : 0, arguments, ++s->now_ns);
}

static void forget_everything(struct simulation *s) {
  memset(s->counts, 0, sizeof s->counts);
  memset(s->values, 0, sizeof s->values);
  if (s->files) {
    specification_free(s->files);
    s->files = specification_new();
  }
}

/* Invokes up to CLIENTS operations at once, which take effect in a random order. */
static void load_step(struct simulation *s, struct generator *generator, size_t *late, size_t *late_count) {
  size_t clients[CLIENTS] = {0, 1, 2}, positions[CLIENTS];
  const size_t count = 1 + random_below(&s->random, CLIENTS);
  for (size_t i = 0; i < count; i++) {
    struct arguments arguments;
    generator_next(generator, i, &arguments);
    positions[i] = invoke(s, &arguments);
  }
  random_shuffle(&s->random, clients, count, sizeof *clients);
  for (size_t i = 0; i < count; i++) {
    const size_t position = positions[clients[i]];
    struct answer answer = {.code = ANSWER_OTHER};
    enum outcome outcome = OUTCOME_INFO;
    if (random_chance(&s->random, 0.04))
      late[(*late_count)++] = position;
    else
      outcome = apply(s, position, &answer);
    history_complete(s->history, position, outcome, &answer, ++s->now_ns);
    const struct arguments arguments = operation_arguments(&s->history->operations[position]);
    if (strcmp(s->model, "posix") != 0 || outcome != OUTCOME_INFO) /* The load must stay with one key. */
      generator_learn(generator, clients[i], &arguments, outcome, &answer);
  }
  struct answer unseen;
  if (*late_count > 0 && random_chance(&s->random, 0.1))
    apply(s, late[--*late_count], &unseen);
}

/* Performs one operation and returns true if its result has a value. */
static bool perform(struct simulation *s, const struct arguments *arguments) {
  struct answer answer;
  const size_t position = invoke(s, arguments);
  const enum outcome outcome = apply(s, position, &answer);
  history_complete(s->history, position, outcome, &answer, ++s->now_ns);
  return answer.value.data != NULL;
}

/* Reads every key or path that occurs in the history. */
static void read_everything(struct simulation *s, const char *function) {
  for (size_t i = s->history->count; i-- > 0;) {
    const struct arguments *args = s->history->operations[i].arguments;
    struct arguments call = {.kind = OPERATION_CALL, .function = text_of(function), .key = args->key};
    if (call_is(&call, "readfile"))
      call.value =
          text_make(strchr(operation_input(&s->history->operations[i]).data, '"'), strlen("\"a/x\""));
    if (!s->files)
      while (perform(s, &call) && (call_is(&call, "dequeue") || call_is(&call, "pop")))
        ;
    else if (args->path.data)
      perform(s, &(struct arguments){.kind = i % 3 ? OPERATION_STAT : OPERATION_LIST, .path = args->path});
  }
}

/* Returns the number of lost, duplicated and unexpected items, after comparing with the checker. */
static int64_t simulate(const char *model, const char *workload, const char *function, uint64_t seed,
                        bool forgets) {
  struct simulation s = {
      .model = model, .history = history_new(), .files = workload ? specification_new() : NULL};
  s.history->model = history_text(s.history, model, strlen(model));
  random_seed(&s.random, seed);
  struct generator *generator;
  const struct generator_options options = {
      .workload = workload,
      .model = workload ? NULL : model,
      .seed = seed,
      .leave_out =
          (const char *const[]){strcmp(model, "posix") == 0 ? "mkdir,rmdir,lstat,readdir" : NULL, NULL}};
  cr_assert_eq(generator_new(&options, &generator, NULL), 0);
  size_t late[STEPS], late_count = 0;
  const size_t size = 5 + random_below(&s.random, STEPS - 5 - CLIENTS);
  while (s.history->count < size)
    load_step(&s, generator, late, &late_count);
  if (forgets)
    forget_everything(&s);
  const int64_t began_ns = ++s.now_ns;
  read_everything(&s, function);

  json_t *counts = losses_count(s.history, began_ns);
  const int64_t found =
      number_of(counts, "lost") + number_of(counts, "duplicated") + number_of(counts, "unexpected");
  struct check_result result;
  struct error error;
  cr_assert_eq(check_history(s.history, &(struct check_options){0}, &result, &error), 0, "%s", error.message);
  cr_assert(forgets || result.verdict == VERDICT_VALID, "%s, seed %d: the store is wrong", model, (int)seed);
  cr_assert(found == 0 || result.verdict == VERDICT_INVALID, "%s, seed %d: %s", model, (int)seed,
            json_dumps(counts, 0));
  check_result_free(&result);
  json_decref(counts);
  generator_free(generator);
  if (s.files)
    specification_free(s.files);
  specification_answer_free(&s.answer);
  bytes_free(&s.text);
  history_free(s.history);
  return found;
}

static void compare_with_checker(const char *model, const char *workload, const char *function) {
  const uint64_t seeds = 100;
  uint64_t noticed = 0;
  for (uint64_t seed = 1; seed <= seeds; seed++) {
    simulate(model, workload, function, seed, false);
    noticed += simulate(model, workload, function, seed, true) > 0;
  }
  cr_assert_gt(noticed, seeds / 2, "%s: the loss of everything is not counted", model);
}

Test(losses, only_invalid_histories_have_losses) {
  static const char *const models[][2] = {
      {"register", "read"}, {"cas-register", "read"}, {"key-value", "get"}, {"key-value", "exists"},
      {"set", "read"},      {"queue", "dequeue"},     {"stack", "pop"},     {"unordered-queue", "dequeue"},
      {"posix", "readfile"}};
  for (size_t i = 0; i < ARRAY_SIZE(models); i++)
    compare_with_checker(models[i][0], NULL, models[i][1]);
  for (const struct workload_description *workload = workload_list(); workload->name; workload++)
    compare_with_checker("fs", workload->name, NULL);
}

Test(losses, sequential_orders_writes_only_within_a_process) {
  static const struct {
    const char *script;
    int64_t lost[2]; /* By whether the second and third operations are of one process */
  } cases[] = {{"read null ok null\nwrite 1 ok 1\nwrite 2 ok 2\nfinal\nread null ok 1\n", {0, 1}},
               {"write 1 ok 1\nread null ok 1\nwrite 2 ok 2\nfinal\nread null ok 1\n", {0, 1}},
               {"write 1 ok 1\nread null ok 1\nwrite 2 ok 2\nfinal\nread null ok 2\n", {0, 0}},
               {"write 1 ok 1\nread null ok 1\nwrite 2 ok 2\nfinal\nread null ok null\n", {1, 1}}};
  for (size_t i = 0; i < 2 * ARRAY_SIZE(cases); i++) {
    struct history *history = history_of("register", cases[i / 2].script);
    history->conventions.consistency.level = CONSISTENCY_SEQUENTIAL;
    if (i % 2)
      history->operations[2].process = history->operations[1].process;
    json_t *counts = losses_count(history, FINAL_NS);
    cr_expect_eq(number_of(counts, "lost"), cases[i / 2].lost[i % 2], "case %zu", i);
    json_decref(counts);
    history_free(history);
  }
}

/* ---- Loss or lag ---- */

/* Returns the final read of a set that n1 and n2 got 40 elements for, in 4 s. n2 lacks those from `first` to
 * `last`. It may have returned the fifth earlier. */
static json_t *read_with_missing(int first, int last, bool has_read_before) {
  struct bytes lines = {0}, all = {0}, some = {0};
  const char *format =
      "{\"process\":0,\"time\":%lld,\"type\":\"%s\",\"f\":\"%s\",\"key\":\"k\",\"value\":%s%s}\n";
  bytes_append_format(&lines, "{\"history\":1,\"model\":\"set\"}\n");
  long long time_ns = 0;
  for (int element = 1; element <= 40; element++, time_ns += 100 * NS_PER_MS) {
    char value[16];
    snprintf(value, sizeof value, "%d", element);
    bytes_append_format(&lines, format, time_ns, "invoke", "add", value, "");
    bytes_append_format(&lines, format, time_ns + 1, "ok", "add", value, ",\"node\":1");
    if (element == 5 && has_read_before) {
      bytes_append_format(&lines, format, time_ns + 2, "invoke", "contains", "5", "");
      bytes_append_format(&lines, format, time_ns + 3, "ok", "contains", "true", ",\"node\":2");
    }
    bytes_append_format(&all, "%c%d", all.size > 0 ? ',' : '[', element);
    if (element < first || element > last)
      bytes_append_format(&some, "%c%d", some.size > 0 ? ',' : '[', element);
  }
  const struct timeline timeline = {.node_count = 2, .final_read.began_ns = time_ns};
  bytes_append_format(&lines, format, time_ns, "invoke", "read", "null", "");
  bytes_append_format(&lines, format, time_ns + 1, "ok", "read", (const char *)all.data, "],\"node\":1");
  bytes_append_format(&lines, format, time_ns + 2, "invoke", "read", "null", "");
  bytes_append_format(&lines, format, time_ns + 3, "ok", "read", (const char *)some.data ?: "[",
                      "],\"node\":2");
  struct history *history;
  struct error error;
  cr_assert_eq(history_parse("example", (const char *)lines.data, lines.size, &history, NULL, &error), 0,
               "%s", error.message);
  json_t *losses = losses_count(history, time_ns);
  losses_note_gap(losses, history, &timeline);
  history_free(history);
  bytes_free(&lines);
  bytes_free(&all);
  bytes_free(&some);
  return losses;
}

Test(losses, lag_explains_no_gap_and_nothing_forgotten) {
  static const struct {
    int first, last;
    bool is_lost, has_read_before;
  } cases[] = {{38, 40},       {25, 40},     {6, 40, false, true}, {1, 40}, {1, 40, true, true},
               {10, 12, true}, {1, 31, true}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    json_t *losses = read_with_missing(cases[i].first, cases[i].last, cases[i].has_read_before);
    cr_expect_eq(number_of(losses, "lost_at_some_nodes"), cases[i].last - cases[i].first + 1);
    cr_expect_eq(losses_are_certain(losses), cases[i].is_lost, "case %zu", i);
    json_decref(losses);
  }
}

#define REPLICATED_KEYS 40

static void append_call(struct bytes *lines, int64_t *time_ns, const char *function, int key,
                        const char *value, int node) {
  const char *format =
      "{\"process\":0,\"time\":%lld,\"type\":\"%s\",\"f\":\"%s\",\"key\":\"k%d\",\"value\":%s,"
      "\"node\":%d}\n";
  const char *argument = strcmp(function, "get") == 0 ? "null" : value;
  bytes_append_format(lines, format, (long long)(*time_ns)++, "invoke", function, key, argument, node);
  bytes_append_format(lines, format, (long long)(*time_ns)++, "ok", function, key, value, node);
}

/* n1 gets one key every 100 ms, and n2 applies them in order while the final read goes on. It never applies
 * the key `skipped`. Returns whether n2 missed a key from before the last second after it had shown one of
 * that second. */
static bool write_catch_up(struct random *random, int skipped, struct bytes *lines, int64_t *read_ns) {
  int order[REPLICATED_KEYS];
  int64_t time_ns = 0;
  bytes_append_format(lines, "{\"history\":1,\"model\":\"key-value\"}\n");
  for (int key = 0; key < REPLICATED_KEYS; key++) {
    time_ns = (key + 1) * 100 * NS_PER_MS + key;
    append_call(lines, &time_ns, "put", key, "1", 1);
    order[key] = key;
  }
  *read_ns = time_ns;
  random_shuffle(random, order, REPLICATED_KEYS, sizeof *order);
  int applied = (int)random_below(random, REPLICATED_KEYS);
  bool has_shown_recent = false, has_gap = false;
  for (int i = 0; i < REPLICATED_KEYS; i++) {
    const int key = order[i];
    applied += random_chance(random, 0.1) ? (int)random_below(random, REPLICATED_KEYS) : 0;
    const bool has_key = key < applied && key != skipped, is_recent = key >= REPLICATED_KEYS - 10;
    append_call(lines, &time_ns, "get", key, "1", 1);
    append_call(lines, &time_ns, "get", key, has_key ? "1" : "null", 2);
    has_gap |= has_shown_recent && !has_key && !is_recent;
    has_shown_recent |= has_key && is_recent;
  }
  return has_gap;
}

Test(losses, a_replica_that_catches_up_during_the_final_read_has_no_gap) {
  struct random random;
  random_seed(&random, 1);
  int gaps = 0;
  for (int round = 0; round < 400; round++) {
    const int skipped = round % 2 ? (int)random_below(&random, REPLICATED_KEYS) : -1;
    struct bytes lines = {0};
    struct timeline timeline = {.node_count = 2};
    const bool has_gap = write_catch_up(&random, skipped, &lines, &timeline.final_read.began_ns);
    cr_assert(skipped >= 0 || !has_gap);
    struct history *history;
    struct error error;
    cr_assert_eq(history_parse("example", (const char *)lines.data, lines.size, &history, NULL, &error), 0,
                 "%s", error.message);
    json_t *losses = losses_count(history, timeline.final_read.began_ns);
    losses_note_gap(losses, history, &timeline);
    cr_assert_str_eq(document_string(losses, "gap_at", ""), has_gap ? "n2" : "", "round %d", round);
    gaps += has_gap;
    json_decref(losses);
    history_free(history);
    bytes_free(&lines);
  }
  cr_expect_gt(gaps, 50);
}

/* Returns a history that adds 1, 2 and 3 to a set, which n1 and n2 then read. */
static struct history *history_of_two_reads(const char *const reads[2]) {
  struct bytes lines = {0};
  const char *format =
      "{\"process\":0,\"time\":%d,\"type\":\"%s\",\"f\":\"%s\",\"key\":\"k\",\"value\":%s,\"node\":%d}\n";
  const char *const elements[] = {"1", "2", "3"};
  bytes_append_format(&lines, "{\"history\":1,\"model\":\"set\"}\n");
  for (int i = 0; i < 3; i++) {
    bytes_append_format(&lines, format, 2 * i + 1, "invoke", "add", elements[i], 1);
    bytes_append_format(&lines, format, 2 * i + 2, "ok", "add", elements[i], 1);
  }
  for (int i = 0; i < 2; i++) {
    bytes_append_format(&lines, format, FINAL_NS + 2 * i, "invoke", "read", "null", i + 1);
    bytes_append_format(&lines, format, FINAL_NS + 2 * i + 1, "ok", "read", reads[i], i + 1);
  }
  struct history *history;
  struct error error;
  cr_assert_eq(history_parse("example", (const char *)lines.data, lines.size, &history, NULL, &error), 0,
               "%s", error.message);
  bytes_free(&lines);
  return history;
}

Test(losses, nodes_that_diverged_do_not_lag) {
  static const struct {
    const char *reads[2];
    enum guarantee writes;
    const char *gap_at;
  } cases[] = {{{"[1,3]", "[2]"}, GUARANTEE_FAILS, "n2"},
               {{"[1]", "[2,3]"}, GUARANTEE_FAILS, "n1"},
               {{"[1,3]", "[2]"}, GUARANTEE_HOLDS, ""},
               {{"[1,3]", "[2]"}, GUARANTEE_UNDECIDED, ""},
               {{"[1,2,3]", "[1]"}, GUARANTEE_FAILS, ""}};
  /* n3 has no client. */
  const struct timeline timeline = {.node_count = 3, .final_read.began_ns = FINAL_NS};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = history_of_two_reads(cases[i].reads);
    json_t *losses = losses_count(history, FINAL_NS);
    cr_assert_gt(number_of(losses, "lost_at_some_nodes"), 0);
    losses_note_divergence(losses, history, &timeline,
                           &(struct check_result){.weaker.writes = cases[i].writes});
    cr_expect_str_eq(document_string(losses, "gap_at", ""), cases[i].gap_at, "case %zu", i);
    cr_expect_eq(losses_are_certain(losses), *cases[i].gap_at != '\0', "case %zu", i);
    json_decref(losses);
    history_free(history);
  }
}

Test(losses, a_write_is_not_lost_if_a_complete_final_read_lacks_nothing) {
  static const struct {
    int unread;
    enum guarantee writes;
    const char *anomaly, *missed;
  } cases[] = {{0, GUARANTEE_HOLDS, "lost write", "delete null ok null\n"},
               {0, GUARANTEE_HOLDS, "stale read"},
               {1, GUARANTEE_HOLDS, "lost write"},
               {0, GUARANTEE_FAILS, "lost write"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    json_t *losses = json_pack("{s:i, s:i, s:i}", "acknowledged", 9, "lost", 0, "unread", cases[i].unread);
    struct check_result check = {.verdict = VERDICT_INVALID,
                                 .anomaly = "lost write",
                                 .counterexample =
                                     history_of("key-value", cases[i].missed ?: "put 1 ok null\n"),
                                 .weaker = {.writes = cases[i].writes, .has_loss = true}};
    losses_correct_levels(losses, &check);
    cr_expect_str_eq(check.anomaly, cases[i].anomaly);
    cr_expect_eq(check.weaker.has_loss, anomaly_is_loss(cases[i].anomaly));
    check_result_free(&check);
    json_decref(losses);
  }
}

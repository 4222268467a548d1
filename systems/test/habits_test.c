/* Every key, typed with every habit, must give the same description as its plain form or an error in its
 * line. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/test/scratch_directory.h"
#include "systems/description.h"

static char *folder;

static void write_file(const char *name, const char *text) {
  char *path = path_join(folder, name);
  remove(path);
  FILE *file = fopen(path, "w");
  cr_assert(file && fputs(text, file) >= 0 && fclose(file) == 0);
  free(path);
}

static void make_folder(void) {
  folder = scratch_directory_make();
  write_file("my server", "");
  write_file("list.sh", "echo \"seeds: [$PEERS]\"");
}

static void remove_folder(void) {
  scratch_directory_remove(folder);
}

TestSuite(habits, .init = make_folder, .fini = remove_folder);

static void print_texts(struct bytes *out, char *const *texts, size_t count) {
  for (size_t i = 0; i < count; i++)
    bytes_append_format(out, "<%s>", texts[i] ? texts[i] : "");
  bytes_append_format(out, "\n");
}

static void print_system(struct bytes *out, const struct system_description *s) {
  char *const texts[] = {s->setup,  s->client,  s->model,      s->snapshots,
                         s->faults, s->corrupt, s->log_errors, s->version};
  const int64_t numbers[] = {s->clients,
                             s->room,
                             s->stop_ns,
                             s->setup_ns,
                             (int64_t)s->time_scale,
                             s->external,
                             s->tmp,
                             s->unprivileged,
                             s->prefixed_only,
                             s->reports_primary,
                             s->can_transfer,
                             s->reports_digest,
                             s->one_process,
                             s->posix_names};
  print_texts(out, texts, ARRAY_SIZE(texts));
  print_texts(out, s->variables.items, s->variables.count);
  print_texts(out, s->needs.items, s->needs.count);
  for (size_t i = 0; i < ARRAY_SIZE(numbers); i++)
    bytes_append_format(out, "%lld ", (long long)numbers[i]);
  for (const struct system_role *role = s->roles; role < s->roles + s->role_count; role++) {
    char *const own[] = {role->name, role->start, role->bootstrap, role->join, role->peer, role->between};
    bytes_append_format(out, "%d %d ", (int)role->nodes, role->serves);
    print_texts(out, own, ARRAY_SIZE(own));
  }
}

/* Returns all values of a description, with each text in angle brackets, or its error. The caller frees it.
 */
static char *load(const char *text) {
  struct system_description *system;
  struct error error = {0};
  struct bytes out = {0};
  write_file("system", text);
  if (system_find(folder, &system, &error) != 0)
    return xstrdup(error.message);
  print_system(&out, system);
  system_free(system);
  return (char *)out.data;
}

/* A value is `first`, or `first` and `second` with a space between them. */
static const struct entry {
  const char *key, *first, *second;
} entries[] = {{"role", "db", ""},
               {"start", "exec db", "--data $DATA"},
               {"bootstrap", "./db", "new"},
               {"join", "db", "--join $SELF"},
               {"peer", "--peer", "$HOST:$PORT"},
               {"between", ",", ""},
               {"nodes", "5", ""},
               {"client", "builtin", "etcd"},
               {"model", "queue", ""},
               {"setup", "/bin/sh", "setup.sh"},
               {"snapshots", "--every", "5"},
               {"clients", "8", ""},
               {"stop", "2s", ""},
               {"room", "1M", ""},
               {"setup-time", "2m", ""},
               {"time-scale", "2", ""},
               {"faults", "pause,", "kill@db"},
               {"corrupt", "wal/*", "snapshots"},
               {"log-errors", "panic|fatal", "error"},
               {"disk", "posix", ""},
               {"processes", "one", ""},
               {"questions", "primary", "digest"},
               {"variables", "A", "B"},
               {"tmp", "shared", ""},
               {"user", "unprivileged", ""},
               {"environment", "prefixed", ""},
               {"needs", "${DB:-db}", "sh"},
               {"external", "no", ""},
               {"client-roles", "db", ""}};

/* K is the key, V the value, and 1 and 2 are its parts. `refused` has the keys that may give an error, or *.
 */
static const struct habit {
  const char *form, *refused;
} habits[] = {{"K V", ""},
              {"K\tV \r", ""},
              {"K V # it's a \"note", "log-errors"},
              {"K V\t#note", "log-errors corrupt"},
              {"K V #", "log-errors"},
              {"K = V", "log-errors"},
              {"K =V", "log-errors"},
              {"K=V", ""},
              {"K= V", ""},
              {"K: V", "*"},
              {"K \"V\"", "start bootstrap join client setup peer between log-errors"},
              {"K 'V'", "*"},
              {"K = \"V\" # note", "*"},
              {"K “V”", "*"},
              {" K V", "*"},
              {"\tK V", "*"},
              {"  K = V # note", "*"},
              {" K=V", "*"},
              {" K \"V\"", "*"},
              {" K\n   V", "*"},
              {" K \\\n   V", "*"},
              {"K V \\", "*"},
              {"K \\\n  V", ""},
              {"K\n  V", ""},
              {"K # note\n  V", "log-errors"},
              {"K 1\n# note\n  # note\n\n  2", ""},
              {"K 1 # note\n  2", "log-errors"},
              {"K 1 \\\n  2", ""},
              {"K 1\\\n  2", "peer log-errors"},
              {"K 1 \\\n2", "corrupt"},
              {"K 1 \\ # note\n  2", "log-errors"},
              {"K 1 \\\n  # note \\\n  2", ""}};

static void type_entry(struct bytes *out, const struct entry *entry, const char *form, const char *margin) {
  bytes_append_format(out, "%s", margin);
  for (; *form; form++)
    if (*form == 'K')
      bytes_append_format(out, "%s", entry->key);
    else if (*form == 'V')
      bytes_append_format(out, "%s%s%s", entry->first, *entry->second ? " " : "", entry->second);
    else if (*form == '1' || *form == '2')
      bytes_append_format(out, "%s", *form == '1' ? entry->first : entry->second);
    else
      bytes_append_format(out, "%c%s", *form, *form == '\n' ? margin : "");
  bytes_append_format(out, "\n");
}

/* Loads all entries, with the one at `index` typed in `form`. */
static char *load_typed(const struct entry *order, size_t index, const char *form, const char *margin) {
  struct bytes text = {0};
  for (size_t i = 0; i < ARRAY_SIZE(entries); i++)
    type_entry(&text, &order[i], i == index ? form : "K V", margin);
  char *result = load((const char *)text.data);
  bytes_free(&text);
  return result;
}

Test(habits, give_the_plain_result_or_an_error_in_their_line) {
  struct entry order[ARRAY_SIZE(entries)];
  struct random random;
  random_seed(&random, 1);
  memcpy(order, entries, sizeof order);
  char *plain = load_typed(order, 0, "K V", "");
  cr_assert_eq(*plain, '<', "%s", plain);
  for (const struct habit *habit = habits; habit < habits + ARRAY_SIZE(habits); habit++) {
    random_shuffle(&random, order + 1, ARRAY_SIZE(order) - 1, sizeof *order); /* The role stays first. */
    for (size_t i = 0; i < ARRAY_SIZE(order); i++) {
      if (strchr(habit->form, '2') && !*order[i].second)
        continue;
      char place[32], *typed = load_typed(order, i, habit->form, random_chance(&random, 0.3) ? "    " : "");
      snprintf(place, sizeof place, "/system:%zu: ", i + 1);
      const bool may_refuse = *habit->refused == '*' || strstr(habit->refused, order[i].key);
      cr_expect(strcmp(typed, plain) == 0 || (may_refuse && strstr(typed, place)), "%s as '%s': %s",
                order[i].key, habit->form, typed);
      free(typed);
    }
  }
  free(plain);
}

/* Expects `part` in the result of `lines`, which are followed by the required keys. */
static void expect(const char *lines, const char *part) {
  char text[400];
  snprintf(text, sizeof text, "%s\nstart a\nclient b\n", lines);
  char *result = load(text);
  cr_expect(strstr(result, part), "%s: %s", lines, result);
  free(result);
}

Test(habits, special_characters_in_values_keep_their_meaning) {
  static const char *const lines[] = {"setup a $# ${#x} ${x#y} ${x:-a #b} a#b \\# a\\ #b $(a)#b",
                                      "setup a 'b # c' \"d # \\\" e\" \"$(a \"b # c\")\" \"${x:-it's}\" '\\'",
                                      "setup \"$BIN\"",
                                      "setup \"./my server\"",
                                      "setup \"/opt/my db/server\"",
                                      "setup \"$A\" \"b c\"",
                                      "setup \"$(which db)\"",
                                      "setup case $ID in 1) a $((1 + (2)));; esac",
                                      "log-errors error #[0-9]+",
                                      "log-errors \"level\":\"fatal\"",
                                      "log-errors ==[0-9]+==ERROR",
                                      "log-errors =CRASH REPORT",
                                      "log-errors # A fatal error",
                                      "log-errors a[ #]b",
                                      "log-errors (a # b|c)",
                                      "log-errors can't",
                                      "log-errors a\\\\",
                                      "log-errors (\"a\")",
                                      "log-errors a [#] b",
                                      "between #",
                                      "between =",
                                      "peer $ID#$HOST",
                                      "peer \"$ID\":\"$HOST\"",
                                      "corrupt a #innodb_redo"};
  for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
    char value[200];
    snprintf(value, sizeof value, "<%s>", strchr(lines[i], ' ') + 1);
    expect(lines[i], value);
  }
  expect("peer \"$HOST\"\nsetup sh list.sh", "<\"$HOST\">");
  expect("peer '\"$HOST\"'", "<\"$HOST\">");
  expect("peer $X\nvariables X", "<$X>");
  expect("nodes = 1\nlog-errors = x", "<x>");
  expect("log-errors a| \\\n  b\n  |c", "<a|b|c>");
  expect("role x\n  nodes 2\n  start c\n    d\n  peer $ID\nrole y", "2 1 <x><c d><><><$ID>");
}

Test(habits, a_continuation_may_begin_with_the_name_of_a_key) {
  static const char *const lines[] = {
      "start --insecure", "start node",   "client",          "client run",    "stop",
      "stop all",         "join $OTHERS", "user add x",      "user alice",    "role add x",
      "tmp=/x; b",        "nodes=3",      "peer node start", "bootstrap && b"};
  for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
    char text[100], value[100];
    snprintf(text, sizeof text, "setup ctl\n      %s", lines[i]);
    snprintf(value, sizeof value, "<ctl %s>", lines[i]);
    expect(text, value);
  }
  expect("setup ctl \\\n  nodes 3", "<ctl nodes 3>");
  expect("setup echo 'a # b\n  nodes 3'", "<echo 'a # b nodes 3'>");
}

Test(habits, values_that_cannot_work_are_refused) {
  static const char *const lines[] = {"faults pause kill",
                                      "faults kill@db",
                                      "peer $HOTS",
                                      "peer $ROLE_ID",
                                      "peer {host}:{port}",
                                      "corrupt $DATA/wal",
                                      "corrupt a, b",
                                      "log-errors a|",
                                      "log-errors panic\n  fatal",
                                      "log-errors code \\d+",
                                      "log-errors \"a\" \"b\"",
                                      "setup echo 'a",
                                      "needs \"a",
                                      "setup # none",
                                      "setup sh -c 'a # note\n  b'",
                                      "setup \"a --data \"$DATA\"\""};
  for (size_t i = 0; i < ARRAY_SIZE(lines); i++)
    expect(lines[i], "/system:1: ");
}

Test(habits, version_is_a_key_unless_it_continues_a_value) {
  static const char *const cases[][2] = {
      {"start db\nversion db -V\nclient c", "<db -V>"},
      {"start db set\n  version two\nclient c", "may be the key version"},
      {"start db set \\\nversion two\nclient c", "indent the line that continues it"},
      {"start db set \\\n  version two\nclient c", "<db set version two>"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    char *values = load(cases[i][0]);
    cr_expect(strstr(values, cases[i][1]), "%s", values);
    free(values);
  }
}

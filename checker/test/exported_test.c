/* Tests that an export, checked with its flags, has the verdict and the staleness of the original. */
#include <unistd.h>

#include "base/test/scratch_directory.h"
#include "checker/test/checked.h"
#include "histories/export.h"

#define PICK(random, list) (list)[random_below(random, ARRAY_SIZE(list))]

/* Each setting is a member of the header, and the flag with the same meaning. */
static const struct exported_kind {
  const char *models[3], *settings[4][2];
  const char
      *calls[5][3]; /* Function, argument and result, with # for a random digit and @ for a new number */
} kinds[] = {
    {{"register", "cas-register"},
     {{"\"initial\":0", "--initial=0"},
      {"\"empty\":2", "--empty=2"},
      {"\"returns\":{\"write\":\"previous\"}", "--returns=write=previous"},
      {"\"consistency\":\"stale:20ms\"", "--consistency=stale:20ms"}},
     {{"write", "#", "null"},
      {"write", "#", "null"},
      {"write", "#", "#"},
      {"read", "null", "#"},
      {"read", "null", "null"}}},
    {{"register", "register"},
     {{"\"keys\":\"in-values\"", "--keys=in-values"},
      {"\"initial\":\"a b\"", "--initial=\"a b\""},
      {"\"consistency\":\"sequential\"", "--consistency=sequential"}},
     {{"write", "[#,1]", "null"},
      {"write", "[1,#]", "null"},
      {"read", "[1,null]", "[1,#]"},
      {"read", "[1,null]", "[1,\"a b\"]"},
      {"read", "[2,null]", "[2,null]"}}},
    {{"queue", "at-least-once-queue", "unordered-queue"},
     {{"\"initial\":[2,1]", "--initial=[2,1]"}, {"\"empty\":0", "--empty=0"}},
     {{"enqueue", "@", "null"},
      {"enqueue", "@", "true"},
      {"dequeue", "null", "#"},
      {"dequeue", "null", "null"},
      {"drain", "null", "[2,1]"}}},
    {{"mutex", "lock"},
     {{"\"returns\":{\"acquire\":\"ignored\"}", "--returns=acquire=ignored"}},
     {{"acquire", "null", "null"},
      {"acquire", "null", "true"},
      {"acquire", "null", "false"},
      {"release", "null", "null"},
      {"release", "null", "null"}}},
    {{"key-value", "s3"},
     {{"\"test\":\"t\",\"nodes\":1,\"seed\":1", "--keys=none"},
      {"\"consistency\":\"writes\"", "--consistency=writes"}},
     {{"put", "#", "#"},
      {"put", "#", "false"},
      {"delete", "null", "true"},
      {"get", "null", "#"},
      {"get", "null", "\"none\""}}},
    {{"list-append"},
     {{"\"consistency\":\"serializable\"", "--consistency=serializable"},
      {"\"note\":1", "--missing-is-null"}},
     {{"txn", "[[\"append\",1,@]]", "null"},
      {"txn", "null", "[[\"append\",1,@]]"},
      {"txn", "[[\"r\",1]]", "[[\"r\",1]]"},
      {"txn", "null", "[[\"r\",1,[1]]]"},
      {"txn", "null", "[[\"r\",1,[]]]"}}},
};

static void put_value(FILE *out, const char *pattern, struct random *random, int *count) {
  for (; *pattern; pattern++)
    if (strchr("#@", *pattern))
      fprintf(out, "%d", *pattern == '@' ? ++*count : (int)random_below(random, 3));
    else
      fputc(*pattern, out);
  fputs("}\n", out);
}

static void put_settings(FILE *out, const struct exported_kind *kind, struct random *random,
                         struct words *flags) {
  const char *model = PICK(random, kind->models);
  const bool has_header = random_chance(random, 0.7);
  fputs(has_header ? "{\"history\":1" : "", out);
  if (model && has_header && random_chance(random, 0.7))
    fprintf(out, ",\"model\":\"%s\"", model);
  else if (model)
    words_add(flags, "--model=%s", model);
  for (size_t i = 0; i < ARRAY_SIZE(kind->settings) && kind->settings[i][0]; i++)
    if (has_header && random_chance(random, 0.4))
      fprintf(out, ",%s", kind->settings[i][0]);
    else if (random_chance(random, 0.3))
      words_add(flags, "%s", kind->settings[i][1]);
  fputs(has_header ? "}\n" : "", out);
}

static void save_original(struct random *random, struct words *flags) {
  static const char *const types[] = {"ok", "ok", "ok", "ok", "fail", "info"};
  static const int64_t bases_ms[] = {0, 1500000000,
                                     1700000000000}; /* The second looks like a date in nanoseconds too. */
  const struct exported_kind *kind = &PICK(random, kinds);
  const char *const *open[2] = {0};
  int64_t time_ms = PICK(random, bases_ms);
  FILE *out = fopen("original", "w");
  cr_assert(out);
  put_settings(out, kind, random, flags);
  for (int event = 0, count = 0; event < 9; event++) {
    const uint64_t process = random_below(random, 2);
    const char *const *call = open[process] ?: PICK(random, kind->calls);
    time_ms += 10 * random_between(random, 0, 2);
    fprintf(out,
            "{\"time_ms\":%" PRId64 ",\"process\":\"p%d\",\"type\":\"%s\",\"f\":\"%s\",\"value\":", time_ms,
            (int)process, open[process] ? PICK(random, types) : "invoke", call[0]);
    put_value(out, call[open[process] ? 2 : 1], random, &count);
    open[process] = open[process] ? NULL : call;
  }
  cr_assert_eq(fclose(out), 0);
}

struct reading {
  struct history_flags flags;
  struct history *history;
  struct check_result result;
  struct error error; /* Of the check */
};

static void read_and_check(const char *path, const struct words *arguments, struct reading *reading) {
  struct flag flags[HISTORY_FLAGS];
  char program[] = "test", *argv[32] = {program};
  int count;
  *reading = (struct reading){0};
  for (size_t i = 0; i < arguments->count; i++)
    argv[i + 1] = arguments->items[i];
  history_flags_declare(&reading->flags, flags);
  cr_assert_eq(flags_parse(&(struct flag_set){.program = program, .flags = flags, .count = HISTORY_FLAGS},
                           (int)arguments->count + 1, argv, &count, &(bool){false}, &reading->error),
               0);
  cr_assert_eq(
      history_flags_take(&reading->flags, &reading->error)
          ?: history_read_as(path, &reading->flags.reading, &reading->history, NULL, &reading->error),
      0, "%s", reading->error.message);
  check_history(
      reading->history,
      &(struct check_options){.initial = reading->flags.initial, .weaker_budget_ns = 600 * NS_PER_S},
      &reading->result, &reading->error);
}

static void reading_free(struct reading *reading) {
  check_result_free(&reading->result);
  history_free(reading->history);
  history_flags_free(&reading->flags);
}

Test(exported, a_history_keeps_its_verdict) {
  static const enum history_format formats[] = {FORMAT_LINES, FORMAT_EDN, FORMAT_ELLE};
  int compared[2] = {0};
  char *directory = scratch_directory_make();
  cr_assert_eq(chdir(directory), 0);
  for (int seed = 0; seed < 1000; seed++) {
    struct random random;
    struct words given = {0}, printed = {0};
    struct warnings losses = {0};
    struct reading before, after;
    random_seed(&random, (uint64_t)seed);
    save_original(&random, &given);
    read_and_check("original", &given, &before);
    export_prepare(before.history, &before.flags, formats[seed % 3], &printed, &losses);
    cr_assert_eq(history_export(before.history, formats[seed % 3], "exported", NULL), 0);
    read_and_check("exported", &printed, &after);
    if (losses.count == 0) {
      cr_assert(before.error.code == after.error.code && before.result.verdict == after.result.verdict &&
                    before.result.weaker.stale_ns == after.result.weaker.stale_ns,
                "seed %d in %s: %s%s", seed, directory, before.error.message, after.error.message);
      compared[before.result.verdict == VERDICT_VALID] += before.error.code == 0;
    }
    reading_free(&before);
    reading_free(&after);
    warnings_free(&losses);
    words_free(&given);
    words_free(&printed);
  }
  cr_assert(compared[false] > 200 && compared[true] > 200, "%d and %d", compared[false], compared[true]);
  cr_assert_eq(scratch_directory_remove(directory), 0);
}

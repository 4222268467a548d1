/* Tests the model posix. */
#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

enum { KIND, NAME, SECOND, PREFERS_OTHER_ERROR };
enum { NOTHING, FOLDER, EMPTY, FIRST_CONTENTS }; /* The state has one of these for each name. */
enum { FOUR_NAMES = 1, UNIQUE_CONTENTS = 2 };

static struct cells draw(struct random *random, uint64_t variant, const struct cells *state) {
  (void)state;
  const uint64_t names = variant & FOUR_NAMES ? 4 : 2;
  struct cells call = {{(int)random_between(random, POSIX_REPLACE, POSIX_READDIR)}};
  call.at[NAME] = (int)random_below(random, names);
  call.at[SECOND] = (int)random_below(random, names);
  if (call.at[KIND] != POSIX_RENAME)
    call.at[SECOND] = FIRST_CONTENTS + (int)random_below(random, variant & UNIQUE_CONTENTS ? 1000000 : 2);
  call.at[PREFERS_OTHER_ERROR] = random_chance(random, 0.5);
  return call;
}

/* name_cache_test.c has the renames. */
static struct cells draw_weak(struct random *random, uint64_t variant, const struct cells *state) {
  struct cells call = draw(random, variant, state);
  call.at[KIND] = call.at[KIND] == POSIX_RENAME ? POSIX_READFILE : call.at[KIND];
  return call;
}

static void print(const struct cells *call, struct bytes *out) {
  const int kind = call->at[KIND];
  bytes_append_format(out,
                      "\"f\":\"%s\",\"key\":\"k\",\"value\":", model_table[MODEL_POSIX].functions[kind].name);
  if (kind == POSIX_RENAME)
    bytes_append_format(out, "[\"a/%d\",\"a/%d\"]", call->at[NAME], call->at[SECOND]);
  else if (kind == POSIX_LINK || kind == POSIX_REPLACE)
    bytes_append_format(out, "[\"a/%d\",%d]", call->at[NAME], call->at[SECOND]);
  else
    bytes_append_format(out, "\"a/%d\"", call->at[NAME]);
}

static const char *error_of(const struct cells *state, const struct cells *call) {
  const int kind = call->at[KIND], entry = state->at[call->at[NAME]];
  if (kind == POSIX_CREATE || kind == POSIX_LINK || kind == POSIX_MKDIR)
    return entry == NOTHING ? NULL : "EEXIST";
  if (entry == NOTHING)
    return kind == POSIX_REPLACE || kind == POSIX_READDIR ? NULL : "ENOENT";
  if (kind == POSIX_RENAME && state->at[call->at[SECOND]] == FOLDER)
    return entry == FOLDER ? NULL : "EISDIR";
  if (kind == POSIX_RENAME)
    return entry == FOLDER && state->at[call->at[SECOND]] != NOTHING ? "ENOTDIR" : NULL;
  if (entry != FOLDER)
    return kind == POSIX_RMDIR ? "ENOTDIR" : NULL;
  if (kind == POSIX_UNLINK)
    return call->at[PREFERS_OTHER_ERROR] ? "EPERM" : "EISDIR";
  return kind == POSIX_REPLACE || kind == POSIX_READFILE ? "EISDIR" : NULL;
}

static void execute(struct cells *state, const struct cells *call, struct bytes *out) {
  const int kind = call->at[KIND], entry = state->at[call->at[NAME]], second = call->at[SECOND];
  const int left[POSIX_READFILE] = {
      [POSIX_REPLACE] = second, [POSIX_LINK] = second, [POSIX_CREATE] = EMPTY, [POSIX_MKDIR] = FOLDER};
  const char *error = error_of(state, call);
  if (error) {
    bytes_append_format(out, "\"type\":\"fail\",\"error\":\"%s\"", error);
  } else if (kind == POSIX_READDIR) {
    bytes_append_format(out, "\"result\":%s", entry == NOTHING ? "false" : "true");
  } else if (kind == POSIX_LSTAT) {
    bytes_append_format(out, "\"result\":\"%s\"", entry == FOLDER ? "directory" : "file");
  } else if (kind == POSIX_READFILE && entry == EMPTY) {
    bytes_append_format(out, "\"result\":\"\"");
  } else if (kind == POSIX_READFILE) {
    bytes_append_format(out, "\"result\":%d", entry);
  } else {
    state->at[call->at[NAME]] = left[kind];
    if (kind == POSIX_RENAME)
      state->at[second] = entry;
    bytes_append_format(out, "\"result\":null");
  }
}

static const struct simulation names = {
    "{\"history\":1,\"model\":\"posix\"}", draw, print, execute, "\"type\":\"info\"", .draw_weak = draw_weak};

Test(posix, agrees_with_brute_force) {
  oracle_compare(&names);
}

#define BEGIN(process, f, value) "{:process " #process " :type :invoke :f :" f " :value " value "}\n"
#define END(process, f, result) "{:process " #process " :type :ok :f :" f " :value " result "}\n"
#define READ(f, value, result) BEGIN(0, f, value) END(0, f, result)
#define OK(f, value) READ(f, value, "nil")
#define FAIL(f, value, error) BEGIN(0, f, value) "{:process 0 :type :fail :f :" f " :error \"" error "\"}\n"
#define NOISE                                                                                                \
  OK("mkdir", ":z") OK("rmdir", ":z") OK("mkdir", ":z") OK("rmdir", ":z") OK("mkdir", ":z") OK("rmdir", ":z")

static int check(const char *text, const char *initial, struct check_result *result, struct error *error) {
  struct history *history = parsed(text);
  history->model = text_of("posix");
  const int status =
      check_history(history, &(struct check_options){.minimise = true, .initial = initial}, result, error);
  history_free(history);
  return status;
}

Test(posix, a_violation_is_explained_by_the_operations_on_its_names) {
  static const struct {
    const char *history, *anomaly, *words;
    size_t operations;
  } cases[] = {
      {OK("link", "[:x 1]") NOISE OK("rename", "[:x :y]") NOISE OK("replace", "[:y 2]")
           READ("readfile", ":y", "1") READ("readfile", ":y", "2"),
       "stale read",
       "1 was written by link (index 0) as \"x\", moved to \"y\" by rename (index 14), and overwritten by replace (index 28).",
       4},
      {OK("replace", "[:x 1]") NOISE FAIL("readfile", ":x", "ENOENT"), "lost write",
       "\"x\" is the file 1 after replace (index 0)", 2},
      {NOISE OK("create", ":x") OK("create", ":x"), "double create", "must fail with \"EEXIST\"", 2},
      {OK("create", ":x") OK("unlink", ":x") OK("unlink", ":x"), "double delete", "is absent after unlink",
       2},
      {OK("create", ":x") BEGIN(1, "replace", "[:x 1]") FAIL("lstat", ":x", "ENOENT")
           END(1, "replace", "nil"),
       "", "must be atomic", 3},
      {OK("create", ":x") FAIL("link", "[:x 1]", "EEXIST") READ("readfile", ":x", "1"), "",
       "link (index 2) as \"x\", which failed", 3},
      {OK("create", ":x") FAIL("replace", "[:x 1]", "EEXIST"), "", "failed with \"EEXIST\"", 2},
      {OK("create", ":x") BEGIN(1, "rename", "[:y :x]")
           FAIL("lstat", ":x", "ENOENT") "{:process 1 :type :fail :f :rename :error \"ENOENT\"}\n",
       "", "rename (index 2) onto that name was in progress and failed", 2},
      {OK("create", ":x") FAIL("rename", "[:x :y]", "ENOENT"), "", "retransmitted request", 2},
      {OK("mkdir", ":x") FAIL("rmdir", ":x", "ENOTEMPTY"), "", "must succeed", 2},
      {OK("create", ":x") READ("lstat", ":x", ":other"), "", "is an empty file", 2},
      {OK("link", "[:x 1]") READ("readfile", ":x", "\"\""), "read of a value that was never written",
       "is the file 1", 2},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct check_result result;
    cr_assert(check(cases[i].history, NULL, &result, NULL) == 0 && result.verdict == VERDICT_INVALID,
              "case %zu", i);
    cr_expect(strstr(result.explanation, cases[i].words) &&
                  result.counterexample->count == cases[i].operations,
              "case %zu: %s", i, result.explanation);
    cr_expect_str_eq(result.anomaly ?: "", cases[i].anomaly, "case %zu: %s", i, result.anomaly);
    check_result_free(&result);
  }
}

Test(posix, only_the_changes_of_the_blamed_name_are_marked) {
  struct check_result result;
  cr_assert_eq(check(OK("create", ":x") OK("rename", "[:x :y]") OK("mkdir", ":x") OK("create", ":y"), NULL,
                     &result, NULL),
               0);
  cr_assert_eq(result.counterexample->count, 3);
  cr_expect(result.roles[0] == REASON_CHANGED && result.roles[1] != REASON_CHANGED);
  check_result_free(&result);
}

Test(posix, any_error_that_applies_is_allowed) {
  struct check_result result;
  cr_assert_eq(check(FAIL("create", ":d", "EEXIST") FAIL("create", ":d", "EISDIR")
                         FAIL("unlink", ":d", "EPERM") FAIL("unlink", ":d", "EISDIR")
                             FAIL("unlink", ":x", "EROFS") READ("readfile", ":x", "7"),
                     "[[\"d\",{}],[\"x\",7]]", &result, NULL),
               0);
  cr_expect_eq(result.verdict, VERDICT_VALID);
  check_result_free(&result);
}

Test(posix, what_the_model_cannot_express_is_refused) {
  static const struct {
    const char *history, *words, *initial;
  } cases[] = {
      {OK("mkdir", ":d") OK("create", "\"d/x\""), "index 2: its name is below"},
      {OK("create", "\"./x\""), "must have a name"},
      {OK("create", "\"x/\""), "must have a name"},
      {OK("unlink", "nil"), "must have a name"},
      {OK("link", "[:x :y]"), "private file"},
      {OK("rename", ":x"), "[old name, new name]"},
      {OK("readfile", ":x"), "record a missing file"},
      {READ("lstat", ":x", "true"), "record a missing name"},
      {READ("readdir", ":x", "[:x]"), "one operation per name"},
      {READ("mkdir", ":x", "-1"), "record an error as fail"},
      {OK("mkdir", ":x"), "distinct names", "[[\"x\",1],[\"x\",2]]"},
      {OK("mkdir", ":x"), "distinct names", "[\"x\"]"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct check_result result;
    struct error error;
    cr_assert_eq(check(cases[i].history, cases[i].initial, &result, &error), ERR_BAD_INPUT, "case %zu", i);
    cr_expect(strstr(error.message, cases[i].words), "case %zu: %s", i, error.message);
  }
}

Test(posix, a_model_that_is_never_guessed_is_suggested) {
  static const char *const cases[][2] = {{READ("lstat", ":x", ":file"), "pass --model posix"},
                                         {OK("head", "nil"), "pass --model s3"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i][0]);
    struct check_result result;
    struct error error;
    cr_assert_eq(check_history(history, &(struct check_options){0}, &result, &error), ERR_BAD_INPUT);
    cr_expect(strstr(error.message, cases[i][1]), "%s", error.message);
    history_free(history);
  }
}

Test(posix, an_errno_in_a_record_is_a_failure_only_in_this_model) {
#define RECORD                                                                                               \
  "{\"ClientId\":0,\"Call\":1,\"Return\":2,\"key\":\"k\",\"value\":\"x\",\"error\":\"EEXIST\",\"f\":"
  struct history *ours = parsed("{\"history\":1,\"model\":\"posix\"}\n" RECORD "\"mkdir\"}\n"),
                 *other = parsed(RECORD "\"put\"}\n");
  cr_expect_eq(ours->operations[0].outcome, OUTCOME_FAIL);
  cr_expect_eq(other->operations[0].outcome, OUTCOME_INFO);
  history_free(ours);
  history_free(other);
}

#define AT(ms, process, type, f, value)                                                                      \
  "{:time " #ms "000000 :process " #process " :type :" type " :f :" f " :value " value "}\n"
#define DONE(ms, f, value, result) AT(ms, 1, "invoke", f, value) AT(ms, 1, "ok", f, result)

Test(posix, the_explanation_shows_the_cause) {
  static const struct {
    const char *history, *words;
    size_t count;
    int64_t bound_ns;
  } cases[] = {
      /* The only order puts the replace first, but it has destroyed the directory. */
      {DONE(1, "create", ":y", "nil") AT(2, 2, "invoke", "replace", "[:x 1]")
           DONE(3, "replace", "[:x 2]", "nil") DONE(4, "unlink", ":x", "nil") DONE(5, "mkdir", ":x", "nil")
               AT(6, 2, "ok", "replace", "[:x 1]") DONE(7, "lstat", ":x", ":file"),
       "replace [\"x\",1] (index 2)", 5},
      {DONE(1, "replace", "[:y 1]", "nil") DONE(2, "replace", "[:y 2]", "nil") DONE(3, "readfile", ":y", "1")
           DONE(4, "mkdir", ":x", "nil") DONE(5, "mkdir", ":x", "nil"),
       "needs no reads. There is also one that does: readfile", 2},
      {DONE(1, "replace", "[:x 1]", "nil") DONE(2, "rename", "[:x :y]", "nil") DONE(3, "readfile", ":y", "7"),
       "within the bound \"y\" is absent, then the file 1 after rename (index 2); no moment", 3, NS_PER_S},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].history);
    history->model = text_of("posix");
    if (cases[i].bound_ns > 0)
      history->conventions.consistency = (struct consistency){CONSISTENCY_STALE, cases[i].bound_ns};
    struct check_result result =
        checked(history,
                (struct check_options){.minimise = true, .surveys = true, .weaker_budget_ns = 60 * NS_PER_S});
    cr_assert(strstr(result.explanation, cases[i].words), "case %zu: %s", i, result.explanation);
    cr_expect_eq(result.counterexample->count, cases[i].count, "case %zu", i);
    cr_expect(cases[i].bound_ns > 0 || strcmp(result.survey.kinds[0].explanation, result.explanation) == 0,
              "case %zu", i);
    check_result_free(&result);
    history_free(history);
  }
}

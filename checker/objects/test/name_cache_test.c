/* Tests the weaker levels of the model posix against mounts with a simulated name cache. */
#include "checker/bench/confirmed.h"
#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define NAMES 4
#define MOUNTS 3
#define STEP_MS 10
#define HEADER "{\"history\":1,\"model\":\"posix\"}\n"

static void record(struct bytes *text, int process, int begin_ms, int end_ms, const char *call,
                   const char *result) {
  bytes_append_format(text, "{\"ClientId\":%d,\"Call\":%d000000,\"Return\":%d000000,\"key\":\"k\",%s,%s}\n",
                      process, begin_ms, end_ms, call, result);
}

/* Also checks the evidence. A bound of 0 selects the level writes. */
static bool holds(const struct bytes *text, int bound_ms) {
  struct history *history = parsed_bytes(text->data, text->size, NULL);
  struct error why;
  history->conventions.consistency =
      (struct consistency){bound_ms > 0 ? CONSISTENCY_STALE : CONSISTENCY_WRITES, bound_ms * NS_PER_MS};
  struct check_result result =
      checked(history, (struct check_options){.minimise = true, .minimise_time_ns = 60 * NS_PER_S});
  const bool is_valid = result.verdict == VERDICT_VALID;
  cr_assert_neq(result.verdict, VERDICT_UNKNOWN, "%s", text->data);
  if (is_valid) {
    cr_assert(is_confirmed(history, NULL, &result, &why), "%s at %d ms\n%s", why.message, bound_ms,
              text->data);
  } else {
    struct history weaker = *history;
    weaker.conventions.consistency.bound_ns *= 3;
    struct check_result again = checked(result.counterexample, (struct check_options){0}),
                        other = checked(&weaker, (struct check_options){0});
    cr_assert_eq(again.verdict, VERDICT_INVALID, "%s\n%s", result.explanation, text->data);
    cr_assert_not(other.verdict == VERDICT_VALID && is_confirmed(history, NULL, &other, NULL), "at %d ms\n%s",
                  bound_ms, text->data);
    check_result_free(&again);
    check_result_free(&other);
  }
  check_result_free(&result);
  history_free(history);
  return is_valid;
}

/* ---- Mounts that behave as in Linux. An inode is positive for a file, negative for a directory, or 0. ----
 */

struct mounts {
  int inodes[NAMES], now_ms, timeout_ms;
  struct dentry {
    int inode, expiry_ms;
  } caches[MOUNTS][NAMES];
};

static void refresh(struct mounts *mounts, int mount, int name) {
  mounts->caches[mount][name] = (struct dentry){mounts->inodes[name], mounts->now_ms + mounts->timeout_ms};
}

static int look_up(struct mounts *mounts, int mount, int name) {
  if (mounts->caches[mount][name].expiry_ms < mounts->now_ms)
    refresh(mounts, mount, name);
  return mounts->caches[mount][name].inode;
}

static const char *refusal(enum posix_function function, int inode, int target) {
  if (function == POSIX_LINK || function == POSIX_MKDIR)
    return inode != 0 ? "EEXIST" : NULL;
  if (inode == 0)
    return function == POSIX_REPLACE ? NULL : "ENOENT";
  if (function == POSIX_RENAME && inode > 0)
    return target < 0 ? "EISDIR" : NULL;
  if (function == POSIX_RENAME || function == POSIX_RMDIR)
    return target > 0 ? "ENOTDIR" : NULL;
  return inode < 0 && function != POSIX_LSTAT ? "EISDIR" : NULL;
}

/* The kernel decides what it can from its cache, and only then asks the server. */
static const char *execute(struct mounts *mounts, int mount, enum posix_function function, int name,
                           int target) {
  const int old = look_up(mounts, mount, name), new = look_up(mounts, mount, target);
  const int left[POSIX_READFILE] = {
      [POSIX_REPLACE] = mounts->now_ms, [POSIX_LINK] = mounts->now_ms, [POSIX_MKDIR] = -mounts->now_ms};
  const char *error = refusal(function, old, new);
  if (error || function >= POSIX_READFILE || (function == POSIX_RENAME && old == new))
    return error;
  error = refusal(function, mounts->inodes[name], mounts->inodes[target]);
  if (error)
    return error;
  mounts->inodes[target] = mounts->inodes[name];
  mounts->caches[mount][target] = mounts->caches[mount][name];
  mounts->inodes[name] = left[function];
  refresh(mounts, mount, name);
  return NULL;
}

static void print_call(char call[80], enum posix_function function, int name, int second) {
  const char *f = model_table[MODEL_POSIX].functions[function].name;
  if (function == POSIX_RENAME)
    snprintf(call, 80, "\"f\":\"%s\",\"value\":[\"n%d\",\"n%d\"]", f, name, second);
  else if (function == POSIX_REPLACE || function == POSIX_LINK)
    snprintf(call, 80, "\"f\":\"%s\",\"value\":[\"n%d\",%d]", f, name, second);
  else
    snprintf(call, 80, "\"f\":\"%s\",\"value\":\"n%d\"", f, name);
}

static struct bytes simulate(uint64_t seed, int timeout_ms) {
  static const enum posix_function functions[] = {POSIX_REPLACE, POSIX_REPLACE,  POSIX_LINK,     POSIX_MKDIR,
                                                  POSIX_RENAME,  POSIX_RENAME,   POSIX_RENAME,   POSIX_UNLINK,
                                                  POSIX_RMDIR,   POSIX_READFILE, POSIX_READFILE, POSIX_LSTAT};
  struct mounts mounts = {.timeout_ms = timeout_ms};
  struct random random;
  struct bytes text = {0};
  random_seed(&random, seed);
  const int64_t names = random_between(&random, 2, NAMES), spread_ms = random_between(&random, 1, 25);
  bytes_append_format(&text, HEADER);
  for (mounts.now_ms = 100; mounts.now_ms < 900; mounts.now_ms += STEP_MS) {
    const enum posix_function function = functions[random_below(&random, ARRAY_SIZE(functions))];
    const int mount = (int)random_below(&random, MOUNTS), name = (int)random_between(&random, 0, names - 1),
              target = function == POSIX_RENAME
                           ? (name + (int)random_between(&random, 1, names - 1)) % (int)names
                           : name;
    const char *error = execute(&mounts, mount, function, name, target);
    const int inode = mounts.caches[mount][name].inode;
    char call[80], result[80] = "\"result\":null";
    print_call(call, function, name, function == POSIX_RENAME ? target : mounts.now_ms);
    if (seed % 2 == 1 && random_chance(&random, 0.03))
      strcpy(result, "\"type\":\"info\"");
    else if (error)
      snprintf(result, sizeof result, "\"type\":\"fail\",\"error\":\"%s\"", error);
    else if (function == POSIX_READFILE)
      snprintf(result, sizeof result, "\"result\":%d", inode);
    else if (function == POSIX_LSTAT)
      snprintf(result, sizeof result, "\"result\":\"%s\"", inode > 0 ? "file" : "directory");
    const int begin_ms = mounts.now_ms - (int)random_between(&random, 1, spread_ms);
    snprintf(call + strlen(call), sizeof call - strlen(call), ",\"node\":%d", mount + 1);
    record(&text, spread_ms < STEP_MS / 2 && seed % 2 == 0 ? mount : mounts.now_ms, begin_ms,
           mounts.now_ms + (int)random_between(&random, 1, spread_ms), call, result);
  }
  return text;
}

Test(name_cache, a_cache_is_valid_at_its_timeout) {
  for (uint64_t seed = 0; seed < oracle_history_count(300); seed++) {
    const int timeout_ms = 20 << seed % 7;
    struct bytes text = simulate(seed, timeout_ms);
    cr_assert(holds(&text, timeout_ms) && holds(&text, 0), "timeout %d ms\n%s", timeout_ms, text.data);
    bytes_free(&text);
  }
}

Test(name_cache, a_longer_timeout_is_noticed) {
  const uint64_t count = oracle_history_count(100);
  uint64_t invalid = 0;
  for (uint64_t seed = 0; seed < count; seed++) {
    struct bytes text = simulate(seed, 400);
    invalid += !holds(&text, 50);
    bytes_free(&text);
  }
  cr_assert_gt(invalid, count * 9 / 10, "%" PRIu64 " invalid", invalid);
}

/* ---- The exact bound ---- */

#define CHANGES 8

/* The oracle follows entries forwards: `true_ms` is when a file's entry that may be cached for a name was
 * last right. */
Test(name_cache, a_moved_entry_keeps_its_age) {
  for (uint64_t seed = 0; seed < oracle_history_count(500); seed++) {
    int files[NAMES] = {0}, true_ms[NAMES][CHANGES + 1] = {0};
    char call[80], result[40];
    struct random random;
    struct bytes text = {0};
    random_seed(&random, seed);
    bytes_append_format(&text, HEADER);
    for (int step = 1; step <= CHANGES; step++) {
      const int name = (int)random_below(&random, 3),
                target = files[name] != 0 ? (int)random_below(&random, 3) : name;
      true_ms[name][files[name]] = true_ms[target][files[target]] = step * STEP_MS + 1;
      for (int file = 1; file < step; file++)
        if (true_ms[target][file] < true_ms[name][file])
          true_ms[target][file] = true_ms[name][file];
      files[target] = files[name];
      files[name] = target == name ? step : 0;
      print_call(call, target == name ? POSIX_REPLACE : POSIX_RENAME, name, target == name ? step : target);
      record(&text, 0, step * STEP_MS, step * STEP_MS + 1, call, "\"result\":null");
    }
    const int file = (int)random_between(&random, 1, CHANGES), age_ms = 200 - true_ms[0][file];
    print_call(call, POSIX_READFILE, 0, 0);
    snprintf(result, sizeof result, "\"result\":%d", file);
    record(&text, 0, 200, 201, call, result);
    cr_assert_eq(holds(&text, age_ms), files[0] == file || true_ms[0][file] > 0, "%s", text.data);
    cr_assert_eq(holds(&text, age_ms - 3), files[0] == file, "%s", text.data);
    bytes_free(&text);
  }
}

#define EVENT(ms, node, type, f, rest)                                                                       \
  "{:time " #ms "000000 :process " #ms " :node " #node " :type :" type " :f :" f rest "}\n"
#define OK(ms, node, f, value) EVENT(ms, node, "invoke", f, " :value " value) EVENT(ms, node, "ok", f, "")
#define FAIL(ms, f, value, error)                                                                            \
  EVENT(ms, 1, "invoke", f, " :value " value) EVENT(ms, 1, "fail", f, " :error \"" error "\"")
#define MOVED OK(1, 1, "create", ":x") OK(2, 2, "rename", "[:x :y]")
#define REMOVED OK(1, 1, "mkdir", ":x") OK(2, 2, "rmdir", ":x")

Test(name_cache, a_rename_is_allowed_only_what_a_cache_explains) {
  static const struct {
    const char *history;
    bool is_valid;
    const char *warning;
  } cases[] = {
      {MOVED OK(3, 1, "rename", "[:x :y]"), true,
       "index 4: this rename succeeded but counts as having had no effect"},
      {MOVED OK(3, 2, "rename", "[:x :y]")},
      {MOVED OK(200, 1, "rename", "[:x :y]")},
      {MOVED OK(3, 1, "rename", "[:x :z]")},
      {MOVED OK(3, 1, "unlink", ":x")},
      {MOVED OK(90, 1, "rename", "[:x :y]") OK(180, 2, "rename", "[:x :y]")},
      {MOVED OK(3, 1, "create", ":x") OK(4, 1, "rename", "[:x :y]") OK(5, 1, "unlink", ":x")},
      {EVENT(1, 2, "invoke", "rename", " :value [:y :x]") OK(2, 1, "rename", "[:x :y]")},
      {MOVED FAIL(200, "lstat", ":y", "ENOENT")},
      {REMOVED OK(3, 1, "create", ":y") FAIL(4, "rename", "[:x :y]", "ENOTDIR"), true},
      {REMOVED OK(3, 1, "create", ":y") FAIL(4, "rename", "[:y :x]", "EISDIR"), true},
      {REMOVED OK(3, 1, "create", ":y") FAIL(4, "rename", "[:x :y]", "EISDIR")},
      {REMOVED OK(199, 1, "create", ":y") FAIL(200, "rename", "[:x :y]", "ENOTDIR")},
      {REMOVED FAIL(3, "rename", "[:x :y]", "ENOTDIR") OK(4, 1, "create", ":y")},
      {MOVED OK(199, 1, "mkdir", ":z") FAIL(200, "rename", "[:z :x]", "ENOTDIR")},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].history);
    history->model = text_of("posix");
    history->clock.coarsest = history->clock.unit;

    history->conventions.consistency = (struct consistency){CONSISTENCY_STALE, 100 * NS_PER_MS};
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    cr_assert_eq(result.verdict, cases[i].is_valid ? VERDICT_VALID : VERDICT_INVALID, "case %zu", i);
    cr_expect(!cases[i].warning ||
                  (result.warnings.count > 0 && strstr(result.warnings.all[0], cases[i].warning)),
              "case %zu", i);
    uint32_t order[] = {0, 1};
    const struct check_result forged = {.linearization = order, .linearization_count = ARRAY_SIZE(order)};
    cr_expect_eq(is_confirmed(history, NULL, cases[i].is_valid ? &result : &forged, NULL), cases[i].is_valid,
                 "case %zu", i);
    check_result_free(&result);
    history_free(history);
  }
}

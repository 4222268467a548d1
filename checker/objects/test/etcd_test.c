/* Tests the model etcd against a simulated store that writes operations.json, and in documented scenarios. */
#include "checker/bench/confirmed.h"
#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define KEYS 3

/* The cells of a state. Those from VALUE on exist for each key, and LEASES is a bit set. */
enum { CHANGES, OLDEST, LEASES, VALUE, MOD = VALUE + KEYS, VERSION = MOD + KEYS, LEASE = VERSION + KEYS };
/* The cells of a call: two steps for success and one for failure follow the others. */
enum { KIND, ARGUMENT, CONDITION, CONDITION_KEY, STEP_COUNT, STEPS };
enum {
  STEP_KIND,
  STEP_KEY,
  STEP_VALUE,
  STEP_EXTRA,
  STEP_SIZE
}; /* A get has an end and a limit, a put a value and a lease. */
enum { RANGE, TXN, GRANT, REVOKE, COMPACT };
enum { GET, PUT, DELETE };
enum { UNCONDITIONAL, BY_MOD, BY_VERSION };
enum { UNIQUE_VALUES = 1, HAS_LEASES = 2, COMPACTS = 4 };

static int below(struct random *random, int bound) {
  return (int)random_below(random, (uint64_t)bound);
}

static struct cells draw(struct random *random, uint64_t variant, const struct cells *state) {
  struct cells call = {{below(random, 3) > 0, 0, below(random, 2) * (1 + below(random, 2)),
                        below(random, KEYS), 1 + below(random, 2)}};
  int *at = call.at;
  if (variant & HAS_LEASES && below(random, 3) == 0)
    return (struct cells){{GRANT + below(random, 2), 1 + below(random, 4) / 3}};
  if (variant & COMPACTS && below(random, 5) == 0)
    return (struct cells){{COMPACT, below(random, state->at[CHANGES] + 3)}};
  if (at[KIND] == TXN)
    at[ARGUMENT] =
        state->at[(at[CONDITION] == BY_MOD ? MOD : VERSION) + at[CONDITION_KEY]] + below(random, 3) / 2;
  else if (variant & COMPACTS && below(random, 2) == 0)
    at[ARGUMENT] = below(random, state->at[CHANGES] + 3);
  for (int *step = at + STEPS; step < &at[STEPS + 3 * STEP_SIZE]; step += STEP_SIZE) {
    step[STEP_KIND] = at[KIND] == RANGE ? GET : (below(random, 4) + 1) / 2;
    step[STEP_KEY] = below(random, KEYS);
    step[STEP_VALUE] = below(random, step[STEP_KIND] == PUT && variant & UNIQUE_VALUES ? 1000000 : KEYS + 1);
    step[STEP_EXTRA] = step[STEP_KIND] == GET || variant & HAS_LEASES ? below(random, 5) / 2 : 0;
  }
  return call;
}

static void print_range(const int *step, int revision, struct bytes *out) {
  static const char *const ends[] = {"", "b", "c", "\\u0000"};
  bytes_append_format(out, "\"Range\":{\"Start\":\"%c\",\"End\":\"%s\",\"Limit\":%d,\"Revision\":%d}",
                      'a' + step[STEP_KEY], ends[step[STEP_VALUE]], step[STEP_EXTRA], revision);
}

static void print_steps(const char *name, const int *step, int count, struct bytes *out) {
  static const char *const types[] = {"range", "put", "delete"};
  bytes_append_format(out, ",\"%s\":[", name);
  for (; count-- > 0; step += STEP_SIZE) {
    bytes_append_format(out, "{\"Type\":\"%s-operation\",", types[step[STEP_KIND]]);
    if (step[STEP_KIND] == GET)
      print_range(step, 0, out);
    else
      bytes_append_format(out, "\"%s\":{\"Key\":\"%c\",\"Value\":{\"Value\":\"%d\"},\"LeaseID\":%d}",
                          step[STEP_KIND] == PUT ? "Put" : "Delete", 'a' + step[STEP_KEY], step[STEP_VALUE],
                          step[STEP_EXTRA]);
    bytes_append_format(out, count > 0 ? "}," : "}]");
  }
}

static void print(const struct cells *call, struct bytes *out) {
  static const char *const types[] = {"Range", "Txn", "LeaseGrant", "LeaseRevoke", "Compact"};
  const int *at = call->at;
  bytes_append_format(out, "\"Input\":{\"Type\":\"%s\",", types[at[KIND]]);
  if (at[KIND] == RANGE) {
    print_range(at + STEPS, at[ARGUMENT], out);
  } else if (at[KIND] == TXN) {
    bytes_append_format(out, "\"Txn\":{\"Conditions\":[");
    if (at[CONDITION] != UNCONDITIONAL)
      bytes_append_format(out, "{\"Key\":\"%c\",\"Expected%s\":%d}", 'a' + at[CONDITION_KEY],
                          at[CONDITION] == BY_MOD ? "Revision" : "Version", at[ARGUMENT]);
    bytes_append_format(out, "]");
    print_steps("OperationsOnSuccess", at + STEPS, at[STEP_COUNT], out);
    print_steps("OperationsOnFailure", &at[STEPS + 2 * STEP_SIZE], 1, out);
    bytes_append_format(out, "}");
  } else {
    bytes_append_format(out, "\"%s\":{\"%s\":%d}", types[at[KIND]],
                        at[KIND] == COMPACT ? "Revision" : "LeaseID", at[ARGUMENT]);
  }
  bytes_append_format(out, "}");
}

static bool erase(int *store, int key) {
  const bool existed = store[VERSION + key] > 0;
  store[VALUE + key] = store[MOD + key] = store[VERSION + key] = store[LEASE + key] = 0;
  return existed;
}

/* Returns true if the step changes a key. */
static bool execute_step(int *store, const int *step, struct bytes *out) {
  const int key = step[STEP_KEY], extra = step[STEP_EXTRA];
  const bool deletes = step[STEP_KIND] == DELETE && erase(store, key),
             puts = step[STEP_KIND] == PUT && (extra == 0 || store[LEASES] & extra);
  int count = 0;
  if (puts) {
    store[VALUE + key] = step[STEP_VALUE];
    store[MOD + key] = store[CHANGES] + 2;
    store[VERSION + key]++;
    store[LEASE + key] = extra;
  }
  bytes_append_format(out, "{\"KVs\":[");
  for (int i = key; step[STEP_KIND] == GET && i < (step[STEP_VALUE] ?: key + 1); i++)
    if (store[VERSION + i] > 0 && (count++ < extra || extra == 0))
      bytes_append_format(
          out, "%s{\"Key\":\"%c\",\"Value\":{\"Value\":\"%d\"},\"ModRevision\":%d,\"Version\":%d}",
          count > 1 ? "," : "", 'a' + i, store[VALUE + i], store[MOD + i], store[VERSION + i]);
  bytes_append_format(out, "],\"Count\":%d,\"Deleted\":%d}", count, deletes);
  return puts || deletes;
}

static bool execute_txn(int *store, const int *at, struct bytes *out) {
  const bool fails = at[CONDITION] != UNCONDITIONAL &&
                     store[(at[CONDITION] == BY_MOD ? MOD : VERSION) + at[CONDITION_KEY]] != at[ARGUMENT];
  bytes_append_format(out, "\"Txn\":{\"Failure\":%s,\"Results\":[", fails ? "true" : "false");
  bool changes = execute_step(store, &at[STEPS + 2 * fails * STEP_SIZE], out);
  if (!fails && at[STEP_COUNT] == 2) {
    bytes_append_format(out, ",");
    changes |= execute_step(store, at + STEPS + STEP_SIZE, out);
  }
  bytes_append_format(out, "]},");
  return changes;
}

static void execute(struct cells *state, const struct cells *call, struct bytes *out) {
  int *store = state->at;
  const int kind = call->at[KIND], argument = call->at[ARGUMENT], revision = store[CHANGES] + 1;
  bytes_append_format(out, "\"Output\":{");
  if ((kind == COMPACT || (kind == RANGE && argument > 0)) &&
      (argument > revision || argument + (kind == RANGE) < store[OLDEST])) {
    bytes_append_format(out, "\"ClientError\":\"mvcc: required revision %s\"}",
                        argument > revision ? "is a future revision" : "has been compacted");
    return;
  }
  bool changes = kind == TXN && execute_txn(store, call->at, out);
  if (kind == RANGE && (argument == 0 || argument == revision)) {
    bytes_append_format(out, "\"Range\":");
    execute_step(store, call->at + STEPS, out);
    bytes_append_format(out, ",");
  }
  for (int key = 0; kind == REVOKE && key < KEYS; key++)
    changes |= store[LEASE + key] == argument && erase(store, key);
  if (kind == GRANT || kind == REVOKE)
    store[LEASES] = kind == GRANT ? store[LEASES] | argument : store[LEASES] & ~argument;
  if (kind == COMPACT)
    store[OLDEST] = argument + 1;
  store[CHANGES] += changes;
  bytes_append_format(out, "\"Revision\":%d}", kind == COMPACT ? -1 : store[CHANGES] + 1);
}

#define GET_AT(revision)                                                                                                                    \
  "{\"ClientId\":9999,\"Input\":{\"Type\":\"range\",\"Range\":{\"Start\":\"a\"}},\"Call\":1,\"Return\":2,\"Output\":{\"Range\":{}" revision \
  "}}"

/* As in etcd's tests, a first read shows that the store is empty. */
static const struct simulation etcd = {GET_AT(",\"Revision\":1"), draw, print, execute,
                                       "\"Output\":{\"Error\":\"timed out\"}"};

Test(etcd, agrees_with_brute_force) {
  oracle_compare(&etcd);
}

Test(etcd, long_histories_are_decided_and_explained) {
  oracle_try_long(&etcd, UNIQUE_VALUES | HAS_LEASES, 0.05);
}

Test(etcd, a_file_that_the_model_would_misjudge_is_read_key_by_key) {
  static const char *const cases[][2] = {{GET_AT(""), "lack their Revision"},
                                         {GET_AT(",\"Revision\":90"), "not empty"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i][0]);
    cr_assert(history->warnings.count == 1 && strstr(history->warnings.all[0], cases[i][1]));
    cr_assert_str_eq(history->operations[0].arguments->function.data, "get");
    history_free(history);
  }
}

/* ---- Scenarios ---- */

#define ENDS(f, value, end)                                                                                  \
  "{:process 0 :type :invoke :f :" f " :value " value "}\n{:process 0 :f :" f " :type :" end "}\n"
#define OP(f, value, revision, result) ENDS(f, value, "ok :value {:revision " #revision " " result "}")
#define PUT_AT(key, more, revision)                                                                          \
  OP("txn", "{:then [{:put :" key " :value 0 " more "}]}", revision, ":results [{}]")
#define DELETE_AT(revision, count)                                                                           \
  OP("txn", "{:then [{:delete :a}]}", revision, ":results [{:deleted " #count "}]")
#define LIST(more, revision, result) OP("range", "{:get :a :end :c " more "}", revision, result)
#define CREATE "{:if [{:key :a :mod_revision 0}] :then [{:put :a :value 0}]}"
#define LEASED OP("grant", "7", 1, "") PUT_AT("a", ":lease 7", 2) PUT_AT("b", ":lease 7", 3)

static void expect(const char *start, const char *last, enum verdict verdict, const char *words) {
  struct bytes text = {0};
  struct error why;
  bytes_append_format(&text, "%s%s", start, last);
  struct history *history = parsed((const char *)text.data);
  history->model = text_of("etcd");
  struct check_result result = checked(history, (struct check_options){.minimise = true});
  cr_assert_eq(result.verdict, verdict, "%s", text.data);
  cr_assert(verdict == VERDICT_VALID ? is_confirmed(history, NULL, &result, &why)
                                     : !!strstr(result.explanation, words),
            "%s%s", text.data, result.explanation);
  check_result_free(&result);
  history_free(history);
  bytes_free(&text);
}

Test(etcd, documented_behaviour_is_valid_and_its_opposite_is_not) {
  static const struct {
    const char *start, *right, *wrong, *words;
  } cases[] = {
      {PUT_AT("a", "", 2), PUT_AT("b", "", 3), PUT_AT("b", "", 2), "revision after the call is 3"},
      {PUT_AT("a", "", 2), PUT_AT("b", "", 3), PUT_AT("b", "", 4), "revision before the call is 2"},
      {"", DELETE_AT(1, 0), DELETE_AT(2, 0), "revision after the call is 1"},
      {PUT_AT("a", "", 2), DELETE_AT(3, 1), DELETE_AT(3, 0), "deleted keys is 1"},
      {PUT_AT("a", "", 2) DELETE_AT(3, 1) PUT_AT("a", "", 4), LIST("", 4, ":kvs [[:a 0 4 1]]"),
       LIST("", 4, ":kvs [[:a 0 4 2]]"), "is [\"a\",0,4,1]"},
      {PUT_AT("a", "", 2), OP("txn", CREATE, 2, ":succeeded false"), OP("txn", CREATE, 3, ":succeeded true"),
       "a condition fails"},
      {PUT_AT("c", "", 2), LIST("", 2, ":kvs []"), LIST("", 2, ":kvs [[:c]]"), "to list is 0"},
      {LEASED, LIST("", 3, ":kvs [[:a] [:b]]"), LIST("", 3, ":kvs [[:b] [:a]]"), "key number 1"},
      {LEASED, LIST(":limit 1", 3, ":count 2 :kvs [[:a]]"), LIST(":limit 1", 3, ":count 1 :kvs [[:a]]"),
       "count is 2"},
      {LEASED OP("revoke", "7", 4, ""), LIST("", 4, ":kvs []"), LIST("", 4, ":kvs [[:b]]"), "to list is 0"},
      {LEASED PUT_AT("b", "", 4) OP("revoke", "7", 5, ""), LIST("", 5, ":kvs [[:b]]"), LIST("", 5, ":kvs []"),
       "key number 1"},
      {LEASED ENDS("compact", "3", "ok"), ENDS("range", "{:get :a :revision 2}", "fail :error :compacted"),
       LIST(":revision 2", 3, ""), "compacted revision is 3"},
      {LEASED, ENDS("compact", "4", "fail :error :future-revision"), ENDS("compact", "4", "ok"),
       "revision is 3"},
      {ENDS("txn", "{:then [{:put :a :value 0} {:put :b :value 0}]}", "info") LIST("", 1, ":kvs []"),
       LIST("", 2, ":kvs [[:a 0 2] [:b 0 2]]"), LIST("", 2, ":kvs [[:a 0 2]]"), "(index 0)"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    expect(cases[i].start, cases[i].right, VERDICT_VALID, NULL);
    expect(cases[i].start, cases[i].wrong, VERDICT_INVALID, cases[i].words);
  }
}

Test(etcd, malformed_calls_are_refused) {
  static const char *const cases[] = {ENDS("range", "{:get :a}", "ok"),
                                      OP("range", "{:get 1}", 1, ""),
                                      OP("range", "{:put :a :value 1}", 1, ""),
                                      OP("range", ":a", 1, ""),
                                      LIST("", 1, ":kvs [[:a 0 1 1 0 0]]"),
                                      LIST("", -1, ""),
                                      LIST("", 1, ":keys []"),
                                      OP("txn", "{:then [{:delete :a :end :z}]}", 1, ""),
                                      OP("txn", "{:if [{:key :a}]}", 1, ""),
                                      OP("txn", "{:then 5}", 1, ""),
                                      OP("txn", "{}", 1, ":succeeded 0"),
                                      OP("revoke", "nil", 1, "")};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i]);
    struct check_result result;
    struct error error;
    history->model = text_of("etcd");
    cr_assert_eq(check_history(history, &(struct check_options){0}, &result, &error), ERR_BAD_INPUT, "%s",
                 cases[i]);
    cr_assert(strstr(error.message, "index 0: ") && strstr(error.message, "etcd-model.md"), "%s",
              error.message);
    history_free(history);
  }
}

#define PAIR_A "{\"Key\":\"a\",\"Value\":{\"Value\":\"1\"},\"ModRevision\":2,\"Version\":1}"
#define GET_A "{\"Type\":\"range-operation\",\"Range\":{\"Start\":\"a\"}}"
#define GET_KEY_A "{\"Type\":\"range-operation\",\"Range\":{\"Start\":\"a\",\"KeysOnly\":true}}"
#define PUT_A "{\"Type\":\"put-operation\",\"Put\":{\"Key\":\"a\",\"Value\":{\"Value\":\"1\"}}}"
#define LISTS(members) "{\"Count\":1,\"KVs\":[{\"Key\":\"a\"," members "}]}"

Test(etcd, the_whole_response_of_a_report_is_compared) {
  static const struct {
    const char *step, *result;
    enum verdict verdict;
  } cases[] = {
      {GET_A, "{\"Count\":1,\"KVs\":[" PAIR_A "]}", VERDICT_VALID},
      {GET_A, "{\"Count\":1,\"KVs\":null}", VERDICT_INVALID},
      {GET_A, "{\"Count\":1,\"KVs\":[" PAIR_A "],\"Deleted\":1}", VERDICT_INVALID},
      {GET_A, LISTS("\"Value\":{},\"ModRevision\":2,\"Version\":1"), VERDICT_INVALID},
      {GET_A, LISTS("\"Value\":{\"Value\":\"1\"},\"ModRevision\":2"), VERDICT_INVALID},
      {GET_A, LISTS("\"Value\":{\"Value\":\"1\"},\"Version\":1"), VERDICT_INVALID},
      {GET_KEY_A, LISTS("\"Value\":{},\"ModRevision\":2,\"Version\":1"), VERDICT_VALID},
      {GET_KEY_A, "{\"Count\":1,\"KVs\":[" PAIR_A "]}", VERDICT_INVALID},
      {PUT_A, "{\"Count\":0,\"KVs\":null,\"Deleted\":0}", VERDICT_VALID},
      {PUT_A, "{\"Deleted\":1}", VERDICT_INVALID},
      {PUT_A, "{\"KVs\":[" PAIR_A "]}", VERDICT_INVALID},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct bytes text = {0};
    struct history *history;
    struct check_result result;
    bytes_append_format(
        &text,
        "{\"ClientId\":1,\"Call\":1,\"Return\":2,\"Input\":{\"Txn\":{\"OperationsOnSuccess\":[" PUT_A
        "," GET_A ",%s]}},"
        "\"Output\":{\"Revision\":2,\"Txn\":{\"Results\":[{},{\"Count\":1,\"KVs\":[" PAIR_A "]},%s]}}}\n",
        cases[i].step, cases[i].result);
    cr_assert_eq(history_parse("h", (const char *)text.data, text.size, &history, NULL, NULL), 0);
    cr_assert_eq(check_history(history, &(struct check_options){0}, &result, NULL), 0);
    cr_assert_eq(result.verdict, cases[i].verdict, "case %zu", i);
    check_result_free(&result);
    history_free(history);
    bytes_free(&text);
  }
}

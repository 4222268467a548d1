/* Tests the models counter and versioned-key-value. */
#include "checker/bench/confirmed.h"
#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

enum { KIND, NUMBER, VALUE, REPORTS };
enum { DECREASES = 1, HAS_REPORTS = 2, MANY_VALUES = 4 };

/* ---- The counter ---- */

enum { READ, ADD, INCR, DECR };

static struct cells draw_count(struct random *random, uint64_t variant, const struct cells *state) {
  (void)state;
  struct cells call = {{random_chance(random, 0.4) ? READ : ADD}};
  if (variant & HAS_REPORTS && random_chance(random, 0.3))
    call.at[KIND] = variant & DECREASES && random_chance(random, 0.5) ? DECR : INCR;
  call.at[NUMBER] = (int)random_between(random, call.at[KIND] == ADD && variant & DECREASES ? -2 : 1, 3);
  return call;
}

static void print_count(const struct cells *call, struct bytes *out) {
  static const char *const names[] = {"read", "add", "incr", "decr"};
  bytes_append_format(out, "\"f\":\"%s\"", names[call->at[KIND]]);
  if (call->at[KIND] == ADD || (call->at[KIND] != READ && call->at[NUMBER] != 1))
    bytes_append_format(out, ",\"value\":%d", call->at[NUMBER]);
}

static void execute_count(struct cells *state, const struct cells *call, struct bytes *out) {
  const int kind = call->at[KIND], before = state->at[NUMBER];
  if (kind != READ)
    state->at[NUMBER] += kind == DECR ? -call->at[NUMBER] : call->at[NUMBER];
  bytes_append_format(out, "\"type\":\"ok\"");
  if (kind != ADD)
    bytes_append_format(out, ",\"result\":%d", kind == DECR ? before : state->at[NUMBER]);
}

static const struct simulation counter = {
    "{\"history\":1,\"model\":\"counter\",\"returns\":{\"incr\":\"written\",\"decr\":\"previous\"}}",
    draw_count, print_count, execute_count, "\"type\":\"info\""};

Test(counter, agrees_with_brute_force) {
  oracle_compare(&counter);
}

Test(counter, long_histories_are_decided_and_explained) {
  oracle_try_long(&counter, 0, 0.05);
  oracle_try_long(&counter, DECREASES, 0.02);
}

/* ---- The versioned key ---- */

enum { GET, PUT, CAS, DELETE, DELETE_IF };

static struct cells draw_versioned(struct random *random, uint64_t variant, const struct cells *state) {
  struct cells call = {{0}};
  call.at[KIND] = (int)random_between(random, GET, variant & DECREASES ? DELETE_IF : CAS);
  call.at[NUMBER] = abs(state->at[NUMBER] + (int)random_between(random, -2, 2) / 2);
  call.at[VALUE] = (int)random_below(random, variant & MANY_VALUES ? 1000000 : 2);
  call.at[REPORTS] = variant & HAS_REPORTS && random_chance(random, 0.7);
  if (call.at[KIND] == DELETE_IF && call.at[NUMBER] == 0) /* In a record, 0 is no argument. */
    call.at[KIND] = GET;
  return call;
}

static void print_versioned(const struct cells *call, struct bytes *out) {
  static const char *const names[] = {"get", "put", "cas", "delete", "delete"};
  bytes_append_format(out, "\"f\":\"%s\",\"key\":\"k\"", names[call->at[KIND]]);
  if (call->at[KIND] == PUT)
    bytes_append_format(out, ",\"value\":\"v%d\"", call->at[VALUE]);
  if (call->at[KIND] == CAS)
    bytes_append_format(out, ",\"value\":[%d,\"v%d\"]", call->at[NUMBER], call->at[VALUE]);
  if (call->at[KIND] == DELETE_IF)
    bytes_append_format(out, ",\"value\":%d", call->at[NUMBER]);
}

static void execute_versioned(struct cells *state, const struct cells *call, struct bytes *out) {
  const int kind = call->at[KIND];
  if ((kind == CAS || kind == DELETE_IF) && call->at[NUMBER] != state->at[NUMBER]) {
    bytes_append_format(out, "\"type\":\"fail\",\"error\":\"mismatch\"");
    return;
  }
  if (kind != GET) {
    state->at[NUMBER] = kind >= DELETE ? 0 : state->at[NUMBER] + 1;
    state->at[VALUE] = call->at[VALUE];
  }
  if (state->at[NUMBER] > 0 && kind == GET)
    bytes_append_format(out, "\"result\":[%d,\"v%d\"]", state->at[NUMBER], state->at[VALUE]);
  else if (state->at[NUMBER] > 0 && call->at[REPORTS])
    bytes_append_format(out, "\"result\":%d", state->at[NUMBER]);
  else
    bytes_append_format(out, "\"result\":null");
}

static const struct simulation versioned = {"{\"history\":1,\"model\":\"versioned-key-value\"}",
                                            draw_versioned, print_versioned, execute_versioned,
                                            "\"type\":\"info\""};

Test(versioned_key_value, agrees_with_brute_force) {
  oracle_compare(&versioned);
}

Test(versioned_key_value, long_histories_are_decided_and_explained) {
  oracle_try_long(&versioned, MANY_VALUES, 0.05);
}

/* ---- Conventions ---- */

#define OP(f, value, result)                                                                                 \
  "{:process 0 :type :invoke :f :" f " :value " value "}\n{:process 0 :type :ok :f :" f " :value " result    \
  "}\n"
#define VERSIONED "versioned-key-value"

Test(numbers, results_are_checked_or_refused) {
  static const struct {
    const char *model, *initial, *history, *outcome;
  } cases[] = {
      {NULL, NULL, OP("add", "2", "2") OP("add", "-3", "-3") OP("read", "nil", "-1"), "valid"},
      {NULL, NULL,
       OP("add", "[1 2]", "[1 2]") OP("add", "[7 2]", "[7 2]") OP("read", "[1 nil]", "[1 2]")
           OP("read", "[3 nil]", "[3 0]"),
       "valid"},
      {NULL, NULL, OP("add", "[1 2]", "[1 2]") OP("add", "[1 2]", "[1 2]") OP("read", "[1 nil]", "[1 2]"),
       "invalid"},
      {NULL, "40", OP("incr", "nil", "41") OP("read", "nil", "4.1e1"), "valid"},
      {NULL, NULL, OP("incr", "nil", "false") OP("read", "nil", "nil"), "valid"},
      {NULL, NULL, OP("incr", "nil", "1") OP("incr", "nil", "1"), "--returns incr=written"},
      {NULL, NULL, OP("add", "0.5", "0.5") OP("read", "nil", "0"), "index 0: the \"value\" for a counter"},
      {NULL, NULL,
       OP("incr", "9223372036854775807", "nil") OP("incr", "9223372036854775807", "nil")
           OP("read", "nil", "-2"),
       "invalid"},
      {"counter", "\"x\"", OP("read", "nil", "0"), "wrong initial value"},
      {NULL, NULL, OP("cas", "[0 :a]", "[0 :a]") OP("get", "nil", "[1 :a]"), "--model " VERSIONED},
      {VERSIONED, NULL, OP("get", "nil", "[0 \"\"]") OP("cas", "[0 :a]", "true") OP("cas", "[0 :b]", "false"),
       "valid"},
      {VERSIONED, NULL, OP("cas", "[0 :a]", "false"), "invalid"},
      {VERSIONED, NULL, OP("cas", "[0 :a]", "nil") OP("cas", "[0 :b]", "nil"), "invalid"},
      {VERSIONED, NULL, OP("put", "7", "1") OP("put", "1", "1"), "invalid"},
      {VERSIONED, NULL, OP("put", "[0 :a]", "nil") OP("get", "nil", "[1 :a]"), "--function put=cas"},
      {VERSIONED, "[3,0]", OP("cas", "[3 :a]", "4"), "valid"},
      {VERSIONED, NULL, OP("put", ":a", ":b"), "must return its new version"},
      {VERSIONED, NULL, OP("get", "nil", ":a"), "must return [version, value]"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].history);
    struct check_result result;
    struct error error;
    history->model = text_of(cases[i].model);
    if (check_history(history, &(struct check_options){.minimise = true, .initial = cases[i].initial},
                      &result, &error) != 0) {
      cr_expect(strchr(cases[i].outcome, ' ') && strstr(error.message, cases[i].outcome), "case %zu: %s", i,
                error.message);
    } else {
      cr_expect_str_eq(verdict_name(result.verdict), cases[i].outcome, "case %zu: %s", i, result.explanation);
      cr_expect(result.verdict != VERDICT_VALID || is_confirmed(history, cases[i].initial, &result, &error),
                "case %zu: %s", i, error.message);
    }
    check_result_free(&result);
    history_free(history);
  }
}

/* Tests the model s3. */
#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"
#include "histories/test/parsed.h"

enum { KIND, KEY, EXPECTED, VALUE, IS_FLAG };
enum { GET, HEAD, LIST, DELETE, PUT, CAS };
enum { TWO_KEYS = 1, MANY_VALUES = 2, DELETES_REPORT = 4 };

/* The state has the value of each key, or 0. */
static struct cells draw(struct random *random, uint64_t variant, const struct cells *state) {
  struct cells call = {{(int)random_between(random, GET, CAS)}};
  call.at[KEY] = variant & TWO_KEYS && random_chance(random, 0.3);
  call.at[EXPECTED] = random_chance(random, 0.6) ? state->at[call.at[KEY]] : (int)random_below(random, 3);
  call.at[VALUE] = (int)random_between(random, 1, variant & MANY_VALUES ? 1000000 : 3);
  call.at[IS_FLAG] = call.at[KIND] == DELETE ? (variant & DELETES_REPORT) != 0
                                             : call.at[KIND] != GET && random_chance(random, 0.5);
  return call;
}

static void print(const struct cells *call, struct bytes *out) {
  static const char *const names[] = {"get", "head", "list", "delete", "put", "cas"};
  bytes_append_format(out, "\"f\":\"%s\",\"key\":\"k%d\"", names[call->at[KIND]], call->at[KEY]);
  if (call->at[KIND] == PUT)
    bytes_append_format(out, ",\"value\":%d", call->at[VALUE]);
  else if (call->at[KIND] == CAS && call->at[EXPECTED] == 0)
    bytes_append_format(out, ",\"value\":[null,%d]", call->at[VALUE]);
  else if (call->at[KIND] == CAS)
    bytes_append_format(out, ",\"value\":[%d,%d]", call->at[EXPECTED], call->at[VALUE]);
}

static void execute(struct cells *state, const struct cells *call, struct bytes *out) {
  const int kind = call->at[KIND], before = state->at[call->at[KEY]];
  if (kind == CAS && call->at[EXPECTED] != before) {
    bytes_append_format(out, "\"type\":\"fail\",\"error\":\"mismatch\"");
    return;
  }
  if (kind >= DELETE)
    state->at[call->at[KEY]] = kind == DELETE ? 0 : call->at[VALUE];
  if (kind <= DELETE && call->at[IS_FLAG])
    bytes_append_format(out, "\"result\":%s", before != 0 ? "true" : "false");
  else if (kind < DELETE && before != 0)
    bytes_append_format(out, "\"result\":%d", before);
  else
    bytes_append_format(out, "\"result\":null");
}

static const struct simulation store = {
    "{\"history\":1,\"model\":\"s3\",\"returns\":{\"delete\":\"changed\"}}",
    draw,
    print,
    execute,
    "\"type\":\"info\"",
    .has_sessions = true};

Test(s3, agrees_with_brute_force) {
  oracle_compare(&store);
}

#define OP(f, value, result)                                                                                 \
  "{:process 0 :type :invoke :f :" f " :key :k :value " value "}\n{:process 0 :type :ok :f :" f              \
  " :key :k :value " result "}\n"

Test(s3, violations_are_explained_and_unclear_results_refused) {
  static const struct {
    const char *history, *words;
  } cases[] = {
      {OP("put", "1", "1") OP("list", "nil", "nil"), "no operation deleted it"},
      {OP("put", "1", "1") OP("head", "nil", "false"), "no operation deleted it"},
      {OP("put", "1", "1") OP("put", "2", "2") OP("list", "nil", "1"), "which is stale"},
      {OP("put", "1", "1") OP("delete", "nil", "nil") OP("list", "nil", "true"), "returned true, but"},
      {OP("put", "1", "1") OP("list", "nil", "[:k]"), "one operation per key"},
      {OP("head", "nil", ":not-found") OP("put", "1", "1"), "--empty"},
      {OP("put", "true", "true"), "must identify the body"},
      {OP("cas", "[nil false]", "nil"), "must identify the body"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed(cases[i].history);
    struct check_result result;
    struct error error;
    history->model = text_of("s3");
    const int status = check_history(history, &(struct check_options){.minimise = true}, &result, &error);
    cr_assert(status != 0 || result.verdict == VERDICT_INVALID, "case %zu", i);
    const char *said = status != 0 ? error.message : result.explanation;
    cr_expect(strstr(said, cases[i].words), "case %zu: %s", i, said);
    check_result_free(&result);
    history_free(history);
  }
}

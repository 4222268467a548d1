/* Tests the weaker levels. The tests of the other models cover theirs through oracle_compare(). */
#include <stdlib.h>

#include "checker/bench/confirmed.h"
#include "checker/objects/test/oracle.h"
#include "checker/test/checked.h"
#include "checker/test/naive.h"
#include "checker/test/random_history.h"
#include "histories/test/parsed.h"

enum { KIND, KEY, VALUE, EXPECTED };
enum { GET, PUT, CAS, DELETE, EXISTS };

/* The variant selects the functions, the number of keys, and whether values repeat. */
static struct cells draw(struct random *random, uint64_t variant, const struct cells *state) {
  struct cells call = {
      {random_chance(random, 0.3) ? GET : (int)random_between(random, GET, PUT + (int)(variant % 4)),
       variant / 4 % 4 == 0 && random_chance(random, 0.3),
       (int)random_between(random, 1, variant & 16 ? 3 : 1000)}};
  call.at[EXPECTED] =
      random_chance(random, 0.7) ? state->at[call.at[KEY]] : (int)random_between(random, 1, 3);
  return call;
}

static void print(const struct cells *call, struct bytes *out) {
  static const char *const names[] = {"get", "put", "cas", "delete", "exists"};
  bytes_append_format(out, "\"f\":\"%s\",\"key\":\"k%d\"", names[call->at[KIND]], call->at[KEY]);
  if (call->at[KIND] == PUT)
    bytes_append_format(out, ",\"value\":%d", call->at[VALUE]);
  else if (call->at[KIND] == CAS && call->at[EXPECTED] == 0)
    bytes_append_format(out, ",\"value\":[null,%d]", call->at[VALUE]);
  else if (call->at[KIND] == CAS)
    bytes_append_format(out, ",\"value\":[%d,%d]", call->at[EXPECTED], call->at[VALUE]);
}

static void execute(struct cells *state, const struct cells *call, struct bytes *out) {
  const int kind = call->at[KIND];
  int *value = &state->at[call->at[KEY]];
  if (kind == CAS && call->at[EXPECTED] != *value) {
    bytes_append_format(out, "\"type\":\"fail\",\"error\":\"mismatch\"");
  } else if (kind == EXISTS) {
    bytes_append_format(out, "\"result\":%s", *value != 0 ? "true" : "false");
  } else if (kind == GET && *value != 0) {
    bytes_append_format(out, "\"result\":\"%d\"", *value);
  } else {
    bytes_append_format(out, "\"result\":null");
    *value = kind == PUT || kind == CAS ? call->at[VALUE] : 0;
  }
}

Test(consistency, keys_agree_with_brute_force) {
  oracle_compare(&(struct simulation){"{\"history\":1,\"model\":\"key-value\"}", draw, print, execute,
                                      "\"type\":\"info\"", .has_sessions = true});
}

static struct cells draw_member(struct random *random, uint64_t variant, const struct cells *state) {
  (void)state;
  return (struct cells){
      {(int)random_between(random, 0, 2 + (int)(variant % 2)), (int)random_between(random, 2, 4)}};
}

static void print_member(const struct cells *call, struct bytes *out) {
  static const char *const names[] = {"read", "contains", "add", "remove"};
  bytes_append_format(out, "\"f\":\"%s\"", names[call->at[KIND]]);
  if (call->at[KIND] > 0)
    bytes_append_format(out, ",\"value\":%d", call->at[KEY]);
}

static void execute_member(struct cells *state, const struct cells *call, struct bytes *out) {
  static const char *const lists[] = {"[]", "[2]", "[3]", "[2,3]", "[4]", "[2,4]", "[3,4]", "[2,3,4]"};
  const int kind = call->at[KIND];
  const char *flag = state->at[call->at[KEY]] != (kind == 2) ? "true" : "false";
  bytes_append_format(out, "\"result\":%s",
                      kind == 0 ? lists[state->at[2] + 2 * state->at[3] + 4 * state->at[4]] : flag);
  if (kind >= 2)
    state->at[call->at[KEY]] = kind == 2;
}

Test(consistency, sets_agree_with_brute_force) {
  oracle_compare(&(struct simulation){
      "{\"history\":1,\"model\":\"set\",\"keys\":\"none\",\"returns\":{\"add\":\"changed\",\"remove\":\"changed\"}}",
      draw_member, print_member, execute_member, "\"type\":\"info\""});
}

/* Each event takes 1 µs, so a stale observer is invoked a number of events earlier. */
static bool has_relaxed_order(const struct history *history) {
  const struct consistency consistency = history->conventions.consistency;
  const uint32_t shift = (uint32_t)(consistency.bound_ns / NS_PER_US);
  struct operation operations[RANDOM_OPERATIONS_MAX];
  struct history relaxed = {.operations = operations};
  for (size_t i = 0; i < history->count; i++) {
    struct operation operation = history->operations[i];
    const bool observes =
        operation.outcome == OUTCOME_FAIL || !operation_is_mutation(operation.arguments->kind);
    if (observes)
      operation.invoke_event = operation.invoke_event > shift ? operation.invoke_event - shift : 0;
    if (!observes || consistency.level == CONSISTENCY_STALE)
      operations[relaxed.count++] = operation;
  }
  return naive_linearizable(&relaxed);
}

Test(consistency, file_systems_agree_with_brute_force) {
  uint64_t invalid = 0, relaxed = 0;
  const uint64_t count = 2 * oracle_history_count(1000);
  for (uint64_t seed = 0; seed < count; seed++) {
    struct history *history = seed % 3
                                  ? random_faulty_history(seed, (enum random_fault)(seed / 6 % RANDOM_FAULTS))
                                  : random_history(seed);
    for (struct operation *at = history->operations; at < history->operations + history->count; at++) {
      at->invoke_time_ns = (at->invoke_event + INT64_C(1)) * NS_PER_US;
      at->complete_time_ns = (at->complete_event + INT64_C(1)) * NS_PER_US;
    }
    history->conventions.consistency =
        seed % 2 ? (struct consistency){CONSISTENCY_STALE, (int64_t)(1 + seed % 7) * NS_PER_US}
                 : (struct consistency){.level = CONSISTENCY_WRITES};
    struct check_result result = checked(history, (struct check_options){.minimise = true});
    struct error why;
    const bool is_valid = has_relaxed_order(history);
    cr_assert_eq(result.verdict, is_valid ? VERDICT_VALID : VERDICT_INVALID, "seed %" PRIu64, seed);
    if (is_valid) {
      /* random_history() can record members that no result has, which only the verifier refuses. */
      cr_assert(seed % 3 == 0 || is_confirmed(history, NULL, &result, &why), "seed %" PRIu64 ": %s", seed,
                why.message);
    } else {
      struct check_result again = checked(result.counterexample, (struct check_options){0});
      cr_assert_eq(again.verdict, VERDICT_INVALID, "seed %" PRIu64, seed);
      check_result_free(&again);
    }
    invalid += !is_valid;
    relaxed += is_valid && !naive_linearizable(history);
    check_result_free(&result);
    history_free(history);
  }
  cr_assert(invalid > count / 20 && relaxed > count / 50, "%" PRIu64 " invalid, %" PRIu64 " relaxed", invalid,
            relaxed);
}

/* Each line is "PROCESS F VALUE TYPE". The operations take 1 ms, and are 1 ms apart. */
static struct history *history_of(const char *level, const char *script) {
  struct bytes lines = {0};
  int time_ms = 1;
  bytes_append_format(&lines, "{\"history\":1,\"consistency\":\"%s\"}\n", level);
  for (const char *at = script; *at; at = strchr(at, '\n') + 1) {
    char process[8], function[16], value[16], type[8];
    cr_assert_eq(sscanf(at, "%7s %15s %15s %7s", process, function, value, type), 4);
    for (int end = 0; end < 2; end++)
      bytes_append_format(&lines,
                          "{\"process\":%s,\"time\":%d000000,\"type\":\"%s\",\"f\":\"%s\",\"value\":%s}\n",
                          process, time_ms++, end ? type : "invoke", function,
                          !end && function_answers(text_of(function)) ? "null" : value);
  }
  struct history *history = parsed_bytes(lines.data, lines.size, NULL);
  bytes_free(&lines);
  return history;
}

#define STALE_READ "1 write 1 ok\n1 write 2 ok\n1 read 2 ok\n2 read 1 ok\n"
#define GOES_BACK "1 write 1 ok\n2 write 2 ok\n3 read 2 ok\n3 read 1 ok\n"
#define LOST_UPDATE "1 write 1 ok\n1 cas [1,2] ok\n2 cas [1,3] ok\n"

Test(consistency, results_are_explained_and_unsupported_levels_refused) {
  static const struct {
    const char *level, *script, *words;
  } cases[] = {
      {"linearizable", STALE_READ,
       "Not linearizable. Writes are; reads were up to 3 ms stale. Each key by itself is ordered-sequential."},
      {"linearizable", GOES_BACK, "stale. Each key by itself is sequential."},
      {"linearizable", LOST_UPDATE, "The writes alone are not linearizable either."},
      {"linearizable", "1 write 1 ok\n1 read 7 ok\n", "no staleness explains the reads"},
      {"stale:2999999ns", STALE_READ, "[invalid] stale read"},
      {"stale:3ms", STALE_READ, "[valid]"},
      {"stale:1s", STALE_READ, "spans only 6 ms"},
      {"stale:1s", LOST_UPDATE, "[invalid] lost update"},
      {"writes", LOST_UPDATE, "[invalid] lost update"},
      {"writes", STALE_READ, "any such history passes"},
      {"sequential", GOES_BACK, "[valid]"},
      {"ordered-sequential", GOES_BACK, "[invalid] non-monotonic read"},
      {"sequential", "1 write 1 ok\n1 read null ok\n", "[invalid] read-your-writes violation"},
      {"sequential", "1 write 1 info\n1 read null ok\n1 read 1 ok\n", "[valid]"},
      {"sequential", LOST_UPDATE, "[invalid] lost update"},
      {"sequential", "1 write 1 fail\n2 read 1 ok\n", "[invalid] dirty read"},
      {"sequential", "2 read 1 ok\n1 write 1 ok\n", "no process has two operations"},
      {"ordered-sequential", "2 read 1 ok\n1 write 1 ok\n", "[invalid] read of a future write"},
      {"sequential", GOES_BACK "4 read 1 ok\n4 read 2 ok\n",
       "in process 4: read (index 8) saw 1, then read (index 10) saw 2"},
      {"sequential", "1 append 1 ok\n1 get 1 ok\n", "does not support append"},
      {"sequential", "1 add 1 ok\n1 read [1] ok\n", "or s3, not set"},
      {"stale:1s", "1 acquire null ok\n", "the model lock has none"},
      {"writes", "1 enqueue 1 ok\n", "the model queue has none"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = history_of(cases[i].level, cases[i].script);
    struct check_result result;
    struct error error;
    struct bytes text = {0};
    if (check_history(history, &(struct check_options){.minimise = true, .weaker_budget_ns = 60 * NS_PER_S},
                      &result, &error) != 0)
      bytes_append_format(&text, "%s", error.message);
    else
      bytes_append_format(&text, "[%s] %s: %s\n%s\n%s", verdict_name(result.verdict), result.anomaly ?: "",
                          result.explanation ?: "", result.weaker.sentence ?: "",
                          result.warnings.count > 0 ? result.warnings.all[0] : "");
    cr_expect(strstr((const char *)text.data, cases[i].words), "case %zu: %s", i, (const char *)text.data);
    bytes_free(&text);
    check_result_free(&result);
    history_free(history);
  }
}

#define LINE(process, type, f, value, time)                                                                  \
  "{\"process\":" #process ",\"type\":\"" #type "\",\"f\":\"" #f "\",\"value\":" #value ",\"time\":" #time   \
  "}\n"
#define LINES(a, b, c, d)                                                                                    \
  LINE(0, invoke, write, 1, a)                                                                               \
  LINE(0, ok, write, 1, b) LINE(1, invoke, read, null, c) LINE(1, ok, read, null, d)
#define RECORD(unit, members, a, b) "{\"start" unit "\":" #a ",\"end" unit "\":" #b "," members "}\n"
#define RECORDS(unit, a, b, c, d)                                                                            \
  RECORD(unit, "\"f\":\"write\",\"value\":1", a, b)                                                          \
  RECORD(unit, "\"f\":\"read\",\"type\":\"info\"", c, d) RECORD(unit, "\"f\":\"read\",\"value\":null", c, d)

/* In each history, a read is exactly 2 s stale. */
Test(consistency, times_are_exact_in_their_unit_or_refused) {
  static const struct {
    const char *text, *refusal;
  } cases[] = {
      {"{\"history\":1,\"time_unit\":\"s\"}\n" LINES(0, 0.3, 2.3, 2.5), NULL},
      {"{\"history\":1,\"time_unit\":\"s\"}\n" LINES(0.1, 2.3, 4.3, 4.5), NULL},
      {LINES(1700000000000.5, 1700000000100.1, 1700000002100.1, 1700000003000.0), NULL},
      {"{\"history\":1,\"time_unit\":\"ns\"}\n" RECORDS("", 0, 1000000000, 3000000000, 4000000000), NULL},
      {"{\"history\":1,\"time_unit\":\"s\"}\n" RECORDS("", 0.0, 1.0, 3.0, 4.0), NULL},
      {"{\"history\":1,\"time_unit\":\"ns\"}\n" RECORDS("", 0.0, 1.0e9, 3.0e9, 4.0e9), NULL},
      {RECORDS("_ms", 0.5, 10.5, 2010.5, 2020), NULL},
      {RECORDS("_ms", 1700000000000, 1700000001000, 1700000003000, 1700000004000), NULL},
      {RECORDS("Micros", 0, 1000000, 3000000, 4000000), NULL},
      {RECORDS("_ns", 0.0, 1.0e9, 3.0e9, 4.0e9), NULL},
      {LINES(0, 1000000000, null, 4000000000), "line 3: "},
      {LINES(1700000000.25, 1700000001, 1700000003, 1700000004), NULL},
      {LINES(1700000000000000000, 1700000001000000000, 1700000003000000000, 1700000004000000000), NULL},
      {RECORDS("", 0, 1000, 3000, 4000), "--time-unit"},
      {LINES(0, "noon", 3000000000, 4000000000), "line 2: "},
      {"{\"history\":1,\"time_unit\":\"s\"}\n" LINES(0, 1, 3, 4.5), NULL},
      {"{\"history\":1,\"time_unit\":\"ns\"}\n" LINES(7.0e9, 8.0e9, 1.0e10, 1.1e10), NULL},
  };
  for (size_t i = 0; i < 2 * ARRAY_SIZE(cases); i++) {
    const char *refusal = cases[i / 2].refusal;
    const bool is_enough = i % 2;
    struct history *history = parsed(cases[i / 2].text);
    struct check_result result;
    struct error error = {0};
    history->conventions.consistency = (struct consistency){CONSISTENCY_STALE, 2 * NS_PER_S - !is_enough};
    if (check_history(history, &(struct check_options){0}, &result, &error) != 0 || refusal) {
      cr_expect(refusal && strstr(error.message, refusal), "case %zu: %s", i / 2, error.message);
    } else {
      cr_expect_eq(result.verdict, is_enough ? VERDICT_VALID : VERDICT_INVALID, "case %zu", i / 2);
      cr_expect(!is_enough || is_confirmed(history, NULL, &result, &error), "case %zu: %s", i / 2,
                error.message);
    }
    check_result_free(&result);
    history_free(history);
  }
}

Test(consistency, names_round_trip_and_others_are_refused) {
  static const char *const wrong[] = {"",         "stale",    "stale:",     "stale:2", "stale:-1s",
                                      "stale=2s", "stale:2d", "stale:nans", "causal",  "writes "};
  struct consistency consistency;
  for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
    cr_expect_eq(consistency_parse("flag", text_of(wrong[i]), &consistency, NULL), ERR_BAD_INPUT, "%s",
                 wrong[i]);
  for (int64_t bound_ns = 1; bound_ns <= STALE_BOUND_MAX_NS; bound_ns += bound_ns / 100 + 1) {
    const struct consistency_text name = consistency_name((struct consistency){CONSISTENCY_STALE, bound_ns});
    cr_assert(consistency_parse("flag", text_of(name.text), &consistency, NULL) == 0 &&
                  consistency.bound_ns == bound_ns,
              "%s", name.text);
  }
}

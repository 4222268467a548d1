/* Tests the classification of anomalies, on small histories that differ only in the deciding detail. */
#include <criterion/criterion.h>

#include "checker/test/checked.h"
#include "histories/test/parsed.h"

#define MODEL(name) "{\"history\":1,\"model\":\"" name "\",\"keys\":\"none\"}\n"
#define EMPTY(name) "{\"history\":1,\"model\":\"" name "\",\"initial\":null}\n"
#define KEYED "{\"history\":1,\"model\":\"register\",\"keys\":\"in-values\"}\n"
#define FS "{\"history\":1,\"model\":\"fs\"}\n"
#define CALL(process, f, value, type, result)                                                                \
  "{\"process\":" #process ",\"type\":\"invoke\",\"f\":\"" f "\",\"value\":" value "}\n"                     \
  "{\"process\":" #process ",\"type\":\"" type "\",\"f\":\"" f "\"," result ",\"node\":" #process "}\n"
#define OK(process, f, value, result) CALL(process, f, value, "ok", "\"value\":" result)
#define FAIL(process, f, value, error) CALL(process, f, value, "fail", "\"error\":" error)
#define INFO(process, f, value) CALL(process, f, value, "info", "\"error\":\"timeout\"")

#define WRITE(value) OK(1, "write", #value, "null")
#define READ(node, value) OK(node, "read", "null", #value)
#define ENQUEUE(item) OK(1, "enqueue", #item, "null")
#define DEQUEUE(item) OK(1, "dequeue", "null", #item)
#define PUSH(item) OK(1, "push", #item, "null")
#define POP(item) OK(1, "pop", "null", #item)
#define STORE(f, text) OK(1, f, "\"" text "\"", "null")
#define GET(text) OK(1, "get", "null", "\"" text "\"")
#define BUSY(f, value) FAIL(1, f, value, "\"busy\"")
#define FAULT(name)                                                                                          \
  "{\"process\":\"nemesis\",\"type\":\"info\",\"f\":\"install\",\"value\":{\"fault\":\"" name "\"}}\n"
#define TIMEOUT "\"error\":{\"code\":\"timeout\"}"
#define PATH "{\"path\":\"/f\"}"
#define CREATE OK(1, "create", PATH, "{}")
#define DELETE OK(1, "delete", PATH, "{}")
#define EXISTS(flag) OK(1, "exists", PATH, "{\"exists\":" #flag "}")
#define SET_TO(text) "{\"path\":\"/f\",\"value\":\"" text "\"}"
#define STAT(text) OK(2, "stat", PATH, "{\"value\":\"" text "\"}")
#define DIRECTORY "{\"path\":\"/d\"}"
#define MKDIR_D OK(1, "mkdir", DIRECTORY, "{}")
#define CREATE_IN_D OK(1, "create", "{\"path\":\"/d/f\"}", "{}")
#define DELETE_D OK(1, "delete", "{\"path\":\"/d\",\"recursive\":true}", "{}")
#define STAT_IN_D OK(1, "stat", "{\"path\":\"/d/f\"}", "{}")
#define NOT_FOUND "{\"code\":\"not-found\"}"

static const struct {
  const char *anomaly, *lines;
  const char *words; /* Part of the explanation */
} cases[] = {
    {"stale read", MODEL("register") WRITE(1) WRITE(2) READ(2, 1)},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) READ(2, 1) READ(2, 1)},
    {"lost write", MODEL("register") WRITE(1) WRITE(2) READ(2, 1) READ(1, 1)},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) READ(2, 1) READ(2, 1) READ(1, 2)},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) READ(2, 1) READ(2, 1) WRITE(3) READ(1, 3)},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) READ(2, 1) READ(3, 1) WRITE(3) READ(1, 3)},
    {"lost write", MODEL("register") WRITE(1) WRITE(2) READ(2, 1) READ(1, 1) WRITE(3) READ(1, 3)},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) READ(1, 1) WRITE(3)},
    {"lost write", MODEL("register") WRITE(1) WRITE(2) FAULT("disk-power-loss-all") READ(1, 1) WRITE(3)},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) FAULT("partition-one") READ(1, 1) WRITE(3)},
    {"stale read", MODEL("register") WRITE(1) FAULT("kill-all") WRITE(2) READ(1, 1) WRITE(3)},
    {"lost write",
     MODEL("cas-register") WRITE(1) WRITE(2) READ(2, 1) OK(2, "cas", "[1,3]", "null") WRITE(2) READ(2, 2)},
    {"stale read", MODEL("cas-register") WRITE(1) READ(1, null) FAIL(1, "cas", "[null,2]", "\"mismatch\"")},
    {"stale read",
     MODEL("cas-register") WRITE(1) READ(1, null) READ(1, null) INFO(4, "cas", "[1,2]") READ(1, 2)},
    {"stale read", MODEL("key-value") STORE("put", "a") GET("") OK(1, "exists", "null", "true")},
    {"lost write", MODEL("key-value") STORE("append", "5,") GET("") STORE("append", "15,") GET("15,")},
    {"lost write", MODEL("key-value") STORE("append", "5,") STORE("append", "15,") GET("15,"), "is missing"},
    {"reordered writes", MODEL("key-value") STORE("append", "a") STORE("append", "b") GET("ba")},
    {"read of a future write", MODEL("key-value") STORE("append", "x") GET("b") STORE("put", "b"),
     "put \"b\" (index 4)"},
    {"dirty read", MODEL("key-value") STORE("append", "a") BUSY("append", "\"b\"") GET("ab"),
     "(index 2) had failed"},
    {"dirty read", MODEL("cas-register") WRITE(1) BUSY("cas", "[1,2]") READ(2, 2), "(index 2) had failed"},
    {"dirty read", MODEL("register") WRITE(1) BUSY("write", "2") READ(2, 2) WRITE(2), "(index 2) had failed"},
    {"dirty read", KEYED BUSY("write", "[0,2]") OK(2, "read", "[0,null]", "[0,2]"), "(index 0) had failed"},
    {"read of a value that was never written",
     KEYED BUSY("write", "[1,2]") OK(2, "read", "[0,null]", "[0,2]")},
    {NULL, MODEL("register") WRITE(1) WRITE(2) BUSY("write", "1") READ(2, 1),
     "(index 4) failed: if it took effect"},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) BUSY("write", "1") READ(2, 1) READ(1, 2)},
    {"dirty read", MODEL("register") WRITE(1) INFO(1, "write", "2") READ(2, 2) READ(2, 1) READ(1, 1),
     "(index 2) was never acknowledged"},
    {"stale read", MODEL("register") WRITE(1) WRITE(2) READ(2, 1) READ(3, 1) WRITE(3) READ(2, 1)},
    {"lost write", MODEL("register") WRITE(1) READ(1, null)},
    {"stale read", MODEL("register") WRITE(1) READ(1, 1) READ(2, null)},
    {"non-monotonic read", MODEL("register") WRITE(1) INFO(4, "write", "2") READ(2, 2) READ(2, 1)},
    {"read of a value that was never written", MODEL("register") WRITE(1) READ(2, 9)},
    {"dirty read", MODEL("register") FAIL(1, "write", "9", "\"busy\"") READ(2, 9)},
    {"read of a future write", MODEL("register") WRITE(0) READ(2, 1) WRITE(1)},
    {"read of a future write", EMPTY("register") READ(2, 1) WRITE(1)},
    {NULL, MODEL("register") READ(2, 1) WRITE(1), "Valid if the register initially holds 1: --initial 1"},
    {NULL, MODEL("register") READ(2, 0) WRITE(0) WRITE(4) READ(2, 0),
     "possible if the register initially holds 0: --initial 0"},
    {"lost update",
     MODEL("cas-register") WRITE(1) OK(1, "cas", "[1,2]", "null") OK(2, "cas", "[1,3]", "null")},
    {"stale read", MODEL("cas-register") WRITE(1) FAIL(2, "cas", "[1,2]", "\"mismatch\"") READ(2, 1)},
    {"lost write", MODEL("set") OK(1, "add", "1", "null") READ(1, [])},
    {"stale read", MODEL("set") OK(1, "add", "1", "null") READ(2, []) READ(2, [1])},
    {"duplicate write", MODEL("key-value") OK(1, "append", "\"a\"", "null") OK(1, "get", "null", "\"aa\"")},
    {"duplicate delivery", MODEL("queue") ENQUEUE(1) DEQUEUE(1) DEQUEUE(1)},
    {"unexpected item", MODEL("queue") DEQUEUE(1)},
    {"out-of-order delivery", MODEL("queue") ENQUEUE(1) ENQUEUE(2) DEQUEUE(2) DEQUEUE(1) DEQUEUE(null)},
    {"lost item", MODEL("queue") ENQUEUE(1) ENQUEUE(2) DEQUEUE(2) DEQUEUE(null)},
    {NULL, MODEL("queue") ENQUEUE(1) DEQUEUE(null) DEQUEUE(1)},
    {NULL, MODEL("queue") ENQUEUE(1) DEQUEUE(null) INFO(4, "dequeue", "null")},
    {"two lock holders", MODEL("lock") OK(1, "acquire", "null", "null") OK(2, "acquire", "null", "null")},
    {"two lock holders", MODEL("mutex") OK(1, "acquire", "null", "null") OK(2, "acquire", "null", "null")},
    {NULL, MODEL("stack") PUSH(1) PUSH(2) POP(null) POP(2)},
    {"lost item", MODEL("stack") PUSH(1) PUSH(2) POP(2) POP(null)},
    {"duplicate delivery", MODEL("stack") PUSH(1) POP(1) PUSH(2) POP(1) POP(2), "both returned 1"},
    {NULL, MODEL("lock") OK(1, "acquire", "null", "null") OK(1, "acquire", "null", "null"),
     "acquired the lock again"},
    {NULL, MODEL("mutex") OK(1, "acquire", "null", "null") OK(1, "acquire", "null", "null"),
     "by the same process"},
    {NULL, MODEL("mutex") FAIL(1, "acquire", "null", "\"held\""), "--initial true"},
    {"refusal of a free lock", EMPTY("mutex") FAIL(1, "acquire", "null", "\"held\"")},
    {"lost write", FS CREATE EXISTS(false)},
    {"stale read", FS CREATE EXISTS(false) EXISTS(true)},
    {"stale read", FS CREATE DELETE EXISTS(true)},
    {"lost write", FS CREATE DELETE EXISTS(true) EXISTS(true)},
    {"stale read", FS MKDIR_D CREATE_IN_D DELETE_D STAT_IN_D STAT_IN_D FAIL(1, "list", DIRECTORY, NOT_FOUND)},
    {"lost write", FS MKDIR_D CREATE_IN_D DELETE_D STAT_IN_D STAT_IN_D},
    {"stale read", FS CREATE OK(1, "set", SET_TO("a"), "{}") OK(1, "set", SET_TO("b"), "{}") STAT("a")},
    {"non-monotonic read", FS CALL(4, "create", PATH, "info", TIMEOUT) EXISTS(true) EXISTS(false)},
    {"dirty read", FS CREATE FAIL(1, "set", SET_TO("a"), "{\"code\":\"refused\"}") STAT("a")},
    {"read of a value that was never written", FS CREATE STAT("a")},
    {"non-monotonic read",
     FS CREATE OK(1, "set", SET_TO("a"), "{}") CALL(4, "set", SET_TO("b"), "info", TIMEOUT) STAT("b")
         STAT("a"),
     "(index 4) was never acknowledged: it was visible, and then it was gone from this result\nset /f to \"a\" (index 2)"},
    {NULL, FS CREATE CALL(4, "create", "{\"path\":\"/f\",\"overwrite\":true}", "info", TIMEOUT) EXISTS(false),
     "overwriting (index 2) had not completed"},
    {NULL, MODEL("cas-register") BUSY("write", "1") INFO(4, "cas", "[1,2]") READ(2, 2),
     "write 1 (index 0) failed"},
    {"duplicate write", MODEL("set") OK(1, "add", "1", "null") OK(1, "read", "null", "[1,1]"),
     "add 1 (index 0)"},
    {"out-of-order delivery", MODEL("queue") ENQUEUE(1) ENQUEUE(2) OK(1, "drain", "null", "[2,1]")},
    {"read of a value that was never written", FS EXISTS(true)},
    {NULL, FS DELETE EXISTS(true)},
    {NULL, MODEL("unordered-queue") ENQUEUE(1) ENQUEUE(1) ENQUEUE(2) OK(1, "drain", "null", "[2,1,1,1]"),
     "--initial '[1]'"},
    {NULL, MODEL("queue") BUSY("enqueue", "1") ENQUEUE(2) ENQUEUE(1) DEQUEUE(1),
     "enqueue 1 (index 0) failed"},
    {"double create", FS CREATE CREATE},
    {"double delete", FS CREATE DELETE DELETE},
};

/* Gives each line after the header a time, which a file-system history needs. */
static struct history *parsed_with_times(const char *lines) {
  struct bytes text = {0};
  for (const char *at = lines; *at; at++) {
    bytes_append_u8(&text, (uint8_t)*at);
    if (at > lines && at[-1] == '\n')
      bytes_append_format(&text, "\"time\":%td,", at - lines);
  }
  struct history *history = parsed_bytes(text.data, text.size, NULL);
  bytes_free(&text);
  return history;
}

Test(anomaly, is_decided_on_the_whole_history) {
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct history *history = parsed_with_times(cases[i].lines);
    struct check_result result =
        checked(history, (struct check_options){.minimise = true, .minimise_time_ns = 60 * NS_PER_S});
    cr_assert_eq(result.verdict, VERDICT_INVALID, "case %zu", i);
    cr_expect_str_eq(result.anomaly ?: "none", cases[i].anomaly ?: "none", "case %zu is named %s: %s", i,
                     result.anomaly ?: "none", result.explanation);
    cr_expect(strstr(result.explanation, cases[i].words ?: ""), "case %zu: %s", i, result.explanation);
    check_result_free(&result);
    history_free(history);
  }
}

/* The reads from the 50th until the `last` lack the 50th piece. */
static const char *name_of_long_string(int last) {
  struct bytes lines = {0};
  bytes_append_format(&lines, MODEL("key-value"));
  for (int i = 0; i < 200; i++) {
    struct bytes text = {0};
    for (int piece = 0; piece <= i; piece++)
      if (piece != 50 || i > last)
        bytes_append_format(&text, "piece %d,", piece);
    bytes_append_format(&lines, STORE("append", "piece %d,") GET("%s"), i, (const char *)text.data);
    bytes_free(&text);
  }
  struct history *history = parsed((const char *)lines.data);
  struct check_result result = checked(history, (struct check_options){.minimise = true});
  const char *name = result.anomaly ?: "none";
  check_result_free(&result);
  history_free(history);
  bytes_free(&lines);
  return name;
}

Test(anomaly, follows_a_piece_through_long_strings) {
  cr_expect_str_eq(name_of_long_string(199), "lost write");
  cr_expect_str_eq(name_of_long_string(190), "stale read");
}

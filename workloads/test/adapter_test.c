/* Tests a real adapter with well-behaved and misbehaving client programs. */
#include <criterion/criterion.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/test/scratch_directory.h"
#include "workloads/adapter.h"

#define TIMEOUT_NS (1000 * NS_PER_MS)

struct asked {
  uv_loop_t loop;
  struct adapter *adapter;
  size_t answers;
  enum outcome outcome;
  enum answer_code code;
  unsigned seen;
  uint64_t node, named_node;
  char value[100], broken[700];
};

static void on_answer(void *context, const struct reply *reply) {
  struct asked *asked = context;
  const struct text value = reply->answer.value;
  asked->answers++;
  asked->node = reply->node;
  asked->named_node = reply->named_node;
  asked->outcome = reply->outcome;
  asked->code = reply->answer.code;
  asked->seen = reply->answer.seen;
  snprintf(asked->value, sizeof asked->value, "%.*s", (int)value.size, value.data ? value.data : "");
}

static void on_broken(void *context, const char *why) {
  struct asked *asked = context;
  snprintf(asked->broken, sizeof asked->broken, "%s", why);
}

static void begin(struct asked *asked, const char *client, size_t clients, size_t per_program) {
  static const char *const addresses[] = {"127.0.0.1:1", "127.0.0.2:2"};
  static char directory[] = "/", command[400];
  static struct system_description system;
  struct error error = {0};
  signal(SIGPIPE, SIG_IGN); /* Every program that uses an adapter does this. */
  *asked = (struct asked){.outcome = OUTCOME_INFO};
  snprintf(command, sizeof command, "%s", client);
  system =
      (struct system_description){.client = command, .directory = directory, .clients = (int64_t)per_program};
  uv_loop_init(&asked->loop);
  const struct adapter_options options = {.system = &system,
                                          .addresses = addresses,
                                          .address_count = 2,
                                          .clients = clients,
                                          .per_program = per_program,
                                          .timeout_ns = TIMEOUT_NS,
                                          .live_within_ns = 2 * NS_PER_S,
                                          .broken = on_broken,
                                          .context = asked};
  cr_assert_eq(adapter_open(&asked->loop, &options, &asked->adapter, &error), 0, "%s", error.message);
}

static void submit(struct asked *asked, size_t client, const struct request *request) {
  const size_t before = asked->answers;
  adapter_submit(asked->adapter, client, request, on_answer, asked);
  while (asked->answers == before)
    uv_run(&asked->loop, UV_RUN_ONCE);
}

static void ask(struct asked *asked, size_t client, const char *value) {
  const struct request request = {.args = {.kind = OPERATION_CALL,
                                           .function = text_of("write"),
                                           .key = text_of("\"k\""),
                                           .value = text_of(value)}};
  submit(asked, client, &request);
}

static void end(struct asked *asked) {
  adapter_close(asked->adapter);
  uv_run(&asked->loop, UV_RUN_DEFAULT);
  cr_assert_eq(uv_loop_close(&asked->loop), 0, "a handle is still open");
}

Test(adapter, sends_requests_and_parses_responses) {
  static const struct {
    const char *client;
    enum outcome outcome;
    enum answer_code code;
    const char *value;
  } cases[] = {
      {"while read -r l; do echo \"{\\\"type\\\":\\\"ok\\\",\\\"value\\\":$l}\"; done", OUTCOME_OK, ANSWER_OK,
       "{\"f\":\"write\",\"key\":\"k\",\"value\":17}"},
      {"while read -r l; do echo \"{\\\"type\\\":\\\"ok\\\",\\\"value\\\":\\\"$NAME $HOST $PORT $NODES\\\"}\"; done",
       OUTCOME_OK, ANSWER_OK, "\"n1 127.0.0.1 1 127.0.0.1:1 127.0.0.2:2\""},
      {"while read -r l; do echo '{\"type\": \"ok\"}'; done", OUTCOME_OK, ANSWER_OK, ""},
      {"while read -r l; do echo '{\"type\": \"fail\", \"error\": \"mismatch\"}'; done", OUTCOME_FAIL,
       ANSWER_REFUSED, "\"mismatch\""},
      {"while read -r l; do echo '{\"type\": \"info\"}'; done", OUTCOME_INFO, ANSWER_OTHER, ""},
      {"while read -r l; do echo '{\"type\": \"unsupported\"}'; done", OUTCOME_FAIL, ANSWER_UNSUPPORTED,
       "\"unsupported\""},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct asked asked;
    begin(&asked, cases[i].client, 1, 1);
    for (int again = 0; again < 2; again++) {
      ask(&asked, 0, "17");
      cr_expect_eq(asked.outcome, cases[i].outcome, "%s", cases[i].client);
      cr_expect_eq(asked.code, cases[i].code, "%s", cases[i].client);
      cr_expect_str_eq(asked.value, cases[i].value, "%s", cases[i].client);
    }
    cr_expect_str_eq(asked.broken, "");
    end(&asked);
  }
}

Test(adapter, a_file_system_response_uses_the_history_format_with_optional_members) {
  static const struct {
    const char *answer;
    enum outcome outcome;
    enum answer_code code;
    unsigned seen;
    const char *broken;
  } cases[] = {
      {"\"type\":\"ok\"", OUTCOME_OK, ANSWER_OK, 0, ""},
      {"\"type\":\"ok\",\"value\":{\"version\":2}", OUTCOME_OK, ANSWER_OK, SEEN_VERSION, ""},
      {"\"type\":\"fail\",\"error\":\"invalid\"", OUTCOME_FAIL, ANSWER_INVALID, 0, ""},
      {"\"type\":\"fail\",\"error\":{\"code\":\"version-mismatch\",\"version\":3}", OUTCOME_FAIL,
       ANSWER_VERSION_MISMATCH, SEEN_VERSION, ""},
      {"\"type\":\"fail\",\"error\":\"no quorum\"", OUTCOME_FAIL, ANSWER_REFUSED, 0, ""},
      {"\"type\":\"fail\"", OUTCOME_FAIL, ANSWER_REFUSED, 0, ""},
      {"\"type\":\"info\",\"error\":\"exists\"", OUTCOME_INFO, ANSWER_OTHER, 0, ""},
      {"\"type\":\"unsupported\"", OUTCOME_FAIL, ANSWER_UNSUPPORTED, 0, ""},
      {"\"type\":\"ok\",\"value\":{\"version\":\"2\"}", OUTCOME_INFO, ANSWER_OTHER, 0,
       "but in \"version\": "},
      {"\"type\":\"ok\",\"value\":2", OUTCOME_INFO, ANSWER_OTHER, 0, "but in \"value\": "},
  };
  static const char line[] = "{\"f\":\"set\",\"op\":7,\"value\":{\"path\":\"/a\",\"value\":\"v\"}}";
  const struct request set = {.op_id = 7,
                              .args = {.kind = OPERATION_SET, .path = TEXT("/a"), .value = TEXT("v")}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct asked asked;
    char client[300];
    snprintf(client, sizeof client, "read -r l; [ \"$l\" = '%s' ] && echo '{%s}'; read -r l", line,
             cases[i].answer);
    begin(&asked, client, 1, 1);
    submit(&asked, 0, &set);
    cr_expect(asked.outcome == cases[i].outcome && asked.code == cases[i].code && asked.seen == cases[i].seen,
              "%s", client);
    cr_expect(cases[i].broken[0] ? strstr(asked.broken, cases[i].broken) != NULL : !asked.broken[0], "%s",
              asked.broken);
    end(&asked);
  }
}

Test(adapter, an_ok_must_repeat_the_steps_of_a_transaction) {
  static const char *const cases[][2] = {{"[[\"r\", 1, [7]], [\"append\", 1, 2]]", ""},
                                         {"[[\"r\",1,[7]]]", "differ"},
                                         {"[[\"r\",1,[7]],[\"append\",1,3]]", "differ"},
                                         {"[[\"r\",1,\"7\"],[\"append\",1,2]]", "must return a list"},
                                         {"null", "a list of steps"}};
  const struct request request = {.args = {.kind = OPERATION_CALL,
                                           .function = text_of("txn"),
                                           .value = text_of("[[\"r\",1,null],[\"append\",1,2]]")}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct asked asked;
    char client[200];
    snprintf(client, sizeof client, "while read -r l; do echo '{\"type\":\"ok\",\"value\":%s}'; done",
             cases[i][0]);
    begin(&asked, client, 1, 1);
    submit(&asked, 0, &request);
    cr_expect_eq(asked.outcome, *cases[i][1] ? OUTCOME_INFO : OUTCOME_OK, "%s", client);
    cr_expect(strstr(asked.broken, cases[i][1]), "%s", asked.broken);
    end(&asked);
  }
}

/* Submits requests until one is ok. Returns the number of unknown outcomes before that. */
static int ask_until_ok(struct asked *asked) {
  int unknown = 0;
  for (int tries = 0; tries < 30; tries++) {
    ask(asked, 0, "17");
    if (asked->outcome == OUTCOME_OK)
      return unknown;
    unknown += asked->outcome == OUTCOME_INFO;
  }
  cr_assert_fail("the client was never served");
  return unknown;
}

Test(adapter, a_program_that_starts_slowly_is_not_killed_nor_is_its_successor) {
  struct asked asked;
  begin(&asked, "sleep 1.3; read -r l; echo '{\"type\":\"ok\"}'; read -r l", 1, 1);
  for (uint64_t process = 1; process <= 2; process++) {
    cr_expect_eq(ask_until_ok(&asked), 0, "requests that were never read have an unknown outcome");
    cr_expect_eq(adapter_program(asked.adapter, 0), process);
    ask(&asked, 0, "18"); /* The process reads this request and exits. */
  }
  end(&asked);
}

Test(adapter, a_program_that_is_slow_after_its_first_read_gets_more_time_and_so_does_its_successor) {
  struct asked asked;
  begin(&asked, "read -r l; sleep 1.1; echo '{\"type\":\"ok\"}'; read -r l", 1, 1);
  for (int process = 0; process < 2; process++) {
    ask_until_ok(&asked);
    ask(&asked, 0, "18");
  }
  end(&asked);
}

Test(adapter, a_request_that_no_program_read_fails_and_the_node_keeps_its_last_error) {
  struct asked asked;
  begin(&asked, "read -r l; echo '{\"type\":\"fail\",\"error\":\"disk full\"}'; sleep 0.1", 1, 1);
  while (strcmp(asked.value, "\"disk full\"") != 0)
    ask(&asked, 0, "1");
  while (strcmp(asked.value, "\"disk full\"") == 0)
    ask(&asked, 0, "2");
  cr_expect_eq(asked.outcome, OUTCOME_FAIL);
  cr_expect_str_eq(asked.value, "\"no-client\"");
  cr_expect_str_eq(adapter_node(asked.adapter, 0)->error, "\"disk full\"");
  cr_expect_eq(adapter_node(asked.adapter, 0)->ok_ns, 0);
  end(&asked);
}

Test(adapter, a_response_may_name_the_node_that_answered) {
  static const struct {
    const char *json;
    uint64_t node;
  } cases[] = {{"\"n2\"", 2}, {"null", 0},   {"\"127.0.0.2:2\"", 2},
               {"\"n1\"", 1}, {"\"n3\"", 0}, {"\"db:7000\"", 0}};
  struct asked asked;
  begin(&asked, "sed -u 's/\"value\"/\"type\":\"ok\",\"node\"/'", 1, 1);
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    ask(&asked, 0, cases[i].json);
    cr_expect_eq(asked.outcome, OUTCOME_OK, "%s", cases[i].json);
    cr_expect_eq(asked.named_node, cases[i].node, "%s", cases[i].json);
    cr_expect_eq(asked.node, 1);
  }
  end(&asked);
}

Test(adapter, an_invalid_response_gives_an_unknown_outcome_and_is_reported_once) {
  static const struct {
    const char *client;
    const char *why;
    bool early; /* The response may arrive before the request is sent. */
  } cases[] = {
      {"while read -r l; do echo hello; done", "answered hello, but a response must be a JSON object", false},
      {"while read -r l; do echo '{\"type\":\"great\"}'; done", "\"type\" must be \"ok\"", false},
      {"while read -r l; do echo '{\"type\":\"ok\",\"node\":2}'; done", "\"node\" must be a name", false},
      {"while read -r l; do echo '{\"type\":\"ok\",\"node\":\"node2\"}'; done", "\"node\" must be a name",
       false},
      {"while read -r l; do echo '[]'; done", "a response must be a JSON object", false},
      {"echo '{\"type\":\"ok\"}'; while read -r l; do :; done", "", true},
      {"read -r l; printf '{\"type\":'", "", false}, /* Half a line, then an exit. */
      {"read -r l; exit 1", "", false},
      {"read -r l; sleep 100", "", false}, /* No output until the timeout. */
      {"read -r l; head -c 3000000 /dev/zero | tr '\\0' x; sleep 100", "", false},
      {"no-such-program", "command was not found", true},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct asked asked;
    begin(&asked, cases[i].client, 1, 1);
    ask(&asked, 0, "17");
    cr_expect(cases[i].early || asked.outcome == OUTCOME_INFO, "%s", cases[i].client);
    cr_expect(strstr(asked.broken, cases[i].why), "%s: %s", cases[i].client, asked.broken);
    end(&asked);
  }
}

/* The second response must not be matched with the next request, even though that is submitted right after
 * the first response. */
Test(adapter, a_duplicate_response_is_a_protocol_error) {
  struct asked asked;
  begin(&asked, "while read -r l; do printf '{\"type\":\"ok\"}\\n{\"type\":\"ok\"}\\n'; done", 1, 1);
  ask(&asked, 0, "17");
  cr_expect_eq(asked.outcome, OUTCOME_OK);
  ask(&asked, 0, "18");
  cr_expect(strstr(asked.broken, "each operation must get exactly one response"), "%s", asked.broken);
  end(&asked);
}

Test(adapter, a_program_that_exits_is_restarted) {
  char *directory = scratch_directory_make();
  char client[256];
  struct asked asked;
  snprintf(
      client, sizeof client,
      "[ -e %s/x ] || { touch %s/x; read -r l; exit 1; }; while read -r l; do echo '{\"type\":\"ok\"}'; done",
      directory, directory);
  begin(&asked, client, 1, 1);
  ask(&asked, 0, "1");
  cr_expect_eq(asked.outcome, OUTCOME_INFO);
  ask(&asked, 0, "2");
  cr_expect_eq(asked.outcome, OUTCOME_OK);
  end(&asked);
  scratch_directory_remove(directory);
}

/* The 12 restarts take 2.4 s. With the longest backoff they would take 19 s. */
Test(adapter, the_backoff_is_a_small_part_of_the_time_for_recovery) {
  char *directory = scratch_directory_make();
  char client[256];
  struct asked asked;
  snprintf(
      client, sizeof client,
      "echo >>%s/starts; [ $(wc -l <%s/starts) -gt 12 ] || exit 1; while read -r l; do echo '{\"type\":\"ok\"}'; done",
      directory, directory);
  const int64_t deadline_ns = time_monotonic_ns() + 18 * NS_PER_S;
  begin(&asked, client, 1, 1);
  while (asked.outcome != OUTCOME_OK && time_monotonic_ns() < deadline_ns)
    ask(&asked, 0, "1");
  cr_expect_eq(asked.outcome, OUTCOME_OK);
  cr_expect_lt(time_monotonic_ns(), deadline_ns);
  end(&asked);
  scratch_directory_remove(directory);
}

Test(adapter, requests_fail_if_the_program_always_exits_at_once) {
  struct asked asked;
  begin(&asked, "exec 0<&- ; exit 3", 1, 1);
  for (int i = 0; i < 2; i++)
    ask(&asked, 0, "1");
  cr_expect_eq(asked.outcome, OUTCOME_FAIL);
  end(&asked);
}

Test(adapter, one_program_may_serve_several_clients_in_any_order) {
  struct asked asked;
  const struct request request = {.args = {.kind = OPERATION_CALL, .function = text_of("read")}};
  /* The program responds to two requests at once, in reverse order. */
  begin(&asked,
        "while read -r a && read -r b; do for l in \"$b\" \"$a\"; do n=${l##*:}; "
        "echo \"{\\\"type\\\":\\\"ok\\\",\\\"value\\\":$l,\\\"client\\\":${n%\\}}}\"; done; done",
        4, 2);
  for (size_t i = 0; i < 4; i++)
    adapter_submit(asked.adapter, i, &request, on_answer, &asked);
  while (asked.answers < 4)
    uv_run(&asked.loop, UV_RUN_ONCE);
  cr_expect_eq(asked.outcome, OUTCOME_OK);
  cr_expect_str_eq(asked.value, "{\"f\":\"read\",\"client\":0}");
  end(&asked);
}

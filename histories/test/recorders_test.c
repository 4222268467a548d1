/* Tests that other tools' notations for times, processes, indexes and texts are tolerated. */
#include "histories/foreign/recorders.h"
#include "histories/test/parsed.h"

/* Parses a write followed by a read, adding members[i] to the i-th line. */
static struct history *parse_both(bool array, const char *const members[4]) {
  static const char *const lines[] = {
      "\"type\":\"invoke\",\"f\":\"write\",\"value\":1", "\"type\":\"ok\",\"f\":\"write\",\"value\":1",
      "\"type\":\"invoke\",\"f\":\"read\"", "\"type\":\"ok\",\"f\":\"read\",\"value\":1"};
  struct bytes text = {0};
  for (int i = 0; i < 4; i++) {
    const char *after_item = i < 3 ? "," : "]";
    bytes_append_format(&text, "%s{%s,%s}%s", array && i == 0 ? "[" : "", members[i], lines[i],
                        array ? after_item : "\n");
  }
  bytes_append_u8(&text, 0);
  struct history *history = parsed((const char *)text.data);
  bytes_free(&text);
  cr_assert_eq(history->count, 2);
  cr_assert(history->operations[0].complete_event == 1 && history->operations[1].invoke_event == 2);
  return history;
}

Test(recorders, unusual_times_are_tolerated) {
  static const char *const times[][4] = {
      {"1703400000.25", "1703400000.5", "1703400001.0", "1703400001.5"},
      {"1.651553871982E12", "1.651553871983E12", "1.651553871983E12", "1.651553871990E12"},
      {"\"2024-05-01T10:00:00Z\"", "\"2024-05-01T10:00:01Z\"", "\"10:00\"", "\"\""},
      {"null", "null", "null", "null"},
      {"-1.5", "1e300", "3", "99999999999999999999999"},
      {"7", "null", "7.5", "[1,{}]"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(times); i++)
    for (int array = 0; array < 2; array++) {
      char members[4][64];
      for (int j = 0; j < 4; j++)
        snprintf(members[j], sizeof members[j], "\"time\":%s,\"process\":0", times[i][j]);
      history_free(parse_both(array, (const char *const[4]){members[0], members[1], members[2], members[3]}));
    }
}

Test(recorders, non_integer_processes) {
  struct history *history =
      parse_both(false, (const char *const[4]){"\"process\":94.0", "\"process\":94",
                                               "\"process\":\"worker a\"", "\"process\":\"worker a\""});
  cr_assert_eq(history->operations[0].process, 94);
  cr_assert_lt(history->operations[1].process, 0);
  history_free(history);
  history =
      parsed("{:process :client-3 :type :invoke :f :read}{:process \"client-4\" :type :invoke :f :read}"
             "{:process :client-3 :type :ok :f :read :value 3}{:process :nemesis :type :info :f :start}");
  cr_assert(history->count == 2 && history->nemesis_count == 1);
  cr_assert_neq(history->operations[0].process, history->operations[1].process);
  cr_assert_eq(history->operations[0].outcome, OUTCOME_OK);
  history_free(history);
}

Test(recorders, processes_that_are_called_clients) {
  static const char *const texts[] = {
      "{\"client\":7,\"type\":\"invoke\",\"f\":\"read\"}\n{\"client\":7,\"type\":\"ok\",\"f\":\"read\",\"value\":1}\n",
      "[{\"type\":\"invoke\",\"f\":\"read\",\"client\":7},{\"type\":\"ok\",\"value\":1,\"client\":7}]",
      "{:client 7 :type :invoke :f :read}{:client 7 :type :ok :f :read :value 1}",
      "client,type,f,value\n7,invoke,read,\n7,ok,read,1\n",
      "{:process 7 :client \"n1\" :type :invoke :f :read}{:client \"n2\" :process 7 :type :ok :f :read :value 1}",
  };
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
    struct history *history = parsed(texts[i]);
    cr_assert(history->count == 1 && history->operations[0].process == 7 &&
                  history->operations[0].outcome == OUTCOME_OK,
              "%s", texts[i]);
    history_free(history);
  }
}

Test(recorders, a_process_may_continue_after_info) {
  struct history *history =
      parsed("{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :info :f :write :error :timeout}"
             "{:process 0 :type :invoke :f :read}{:process 0 :type :ok :f :read :value 1}");
  cr_assert(history->count == 2 && history->operations[0].outcome == OUTCOME_INFO &&
            history->operations[1].outcome == OUTCOME_OK);
  history_free(history);
}

Test(recorders, words_in_capitals) {
  struct history *history =
      parsed("{\"process\":1,\"type\":\"INVOKE\",\"f\":\"READ\",\"index\":-1}\n"
             "{\"f\":\"READ\",\"process\":1,\"value\":35,\"type\":\"OK\",\"index\":-1}\n");
  char words[64];
  operation_print(&history->operations[0], words, sizeof words);
  cr_assert_str_eq(words, "read -> ok 35");
  history_free(history);
}

/* A repair would make each value equal to another one. */
Test(recorders, malformed_values_are_refused_with_their_cause) {
  static const struct {
    const char *text, *advice;
  } cases[] = {
      {"{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":\"caf\xE9\"}\n", "iconv"},
      {"{\"thread\":0,\"op\":\"write\",\"arg\":\"caf\xE9\",\"start\":1,\"end\":2}\n", "iconv"},
      {"{:process 0, :type :invoke, :f :write, :value \"caf\xE9\"}\n", "iconv"},
      {"{:process 0, :type :invoke, :f :write, :value :caf\xE9}\n", "iconv"},
      {"process,type,f,value\n0,invoke,write,un caf\xE9\n", "iconv"},
      {"{:process 0, :type :invoke, :f :write, :value [1\u00A02]}\n", "no-break spaces"},
      {"{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":NaN}\n", "jq -c"},
      {"{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":\"\\x41\"}\n", "malformed escape"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    assert_refused_as(cases[i].text, strlen(cases[i].text), cases[i].advice);
}

Test(recorders, other_lines_of_a_log_may_have_any_encoding) {
  struct history *history = parsed("Zeit\xFC"
                                   "berschreitung\n0\t:invoke\t:read\tnil\n");
  cr_assert_eq(history->count, 1);
  history_free(history);
}

Test(recorders, a_record_may_return_at_infinity) {
  struct history *history =
      parsed("{\"thread\":0,\"op\":\"write\",\"arg\":1,\"start\":1,\"end\":2}\n"
             "{\"thread\":1,\"op\":\"write\",\"arg\":2,\"start\":3,\"end\": Infinity}\n");
  cr_assert(history->count == 2 && history->operations[1].outcome == OUTCOME_INFO);
  history_free(history);
}

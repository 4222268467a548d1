/* Tests that a file which is not a history is refused with a message that names the cause. */
#include "histories/test/parsed.h"

#define BYTES(literal) literal, sizeof(literal) - 1

static const struct {
  const char *data;
  size_t size;
  const char *message;
} non_histories[] = {
    {BYTES("\xFD\x37zXZ\0\0\x04"), "unpack an archive"},
    {BYTES("PK\3\4\x14\0\0\0history.txt"), "unpack an archive"},
    {BYTES("\xFF\xFE{\0\"\0p\0"), "iconv -f UTF-16"},
    {BYTES("\0{\0\"\0p"), "iconv -f UTF-16"},
    {BYTES("404: Not Found"), "it contains no operation"},
    {BYTES("\n<!DOCTYPE html>\n<html lang=\"en\">"), "it contains no operation"},
    {BYTES("\0\0\0\0\0\0\0\0"), "zero bytes"},
    {BYTES("x"), "it contains no operation"},
    {BYTES("{"), "it contains no operation"},
    {BYTES("# Read me\n\nThis is {a} project, see [there](x).\n"), "it contains no operation"},
    {BYTES("INFO  jepsen.core - Running {:type :info, :f :start}\nINFO  db - all :ok now\n"),
     "it contains no operation"},
    {BYTES("time,latency\n1,2\n"), "it contains no operation"},
    {BYTES("{:perf {:valid? true},\n :valid? false}\n"), "\"process\" is missing"},
    {BYTES("{'process': 0, 'type': 'invoke'}\n"), "json.dumps()"},
    {BYTES("{\"name\":\"x\",\"vers"), "is not an operation"},
    {BYTES("{:process 0 :type :invoke :f :read}\n\0{:process 0 :type :ok :f :read}"),
     "h:2:1: unexpected zero byte"},
    {BYTES("{\"message\":\"Not Found\"}"), "it contains no operation"},
    {BYTES("{\n  \"name\": \"x\"\n}\n"), "it contains no operation"},
};

Test(recognise, other_files_are_refused_with_the_cause) {
  for (size_t i = 0; i < ARRAY_SIZE(non_histories); i++)
    assert_refused_as(non_histories[i].data, non_histories[i].size, non_histories[i].message);
}

/* These inputs are valid histories without operations. */
Test(recognise, histories_without_operations) {
  static const char *const empty[] = {"",
                                      "\n \r\n",
                                      "\xEF\xBB\xBF",
                                      "[]",
                                      "[ ]\n",
                                      "()",
                                      "{\"history\":1,\"model\":\"register\"}\n",
                                      "{\"history\":1,\"mod",
                                      "{:process :nemesis, :type :info, :f :start, :value nil}\n",
                                      ":nemesis\t:info\t:start\tnil\n"};
  for (size_t i = 0; i < ARRAY_SIZE(empty); i++) {
    struct history *history = parsed(empty[i]);
    cr_assert_eq(history->count, 0);
    history_free(history);
  }
}

/* The format is detected from an object's members, regardless of their order and line breaks. */
Test(recognise, objects_by_their_members) {
  static const char *const objects[] = {
      "{\"process\":0,\"type\":\"invoke\",\"f\":\"put\",\"key\":\"\\\"k\\\"\",\"value\":\"v\"}\n",
      "{\"value\":\"v\",\"key\":\"k\",\"f\":\"put\",\"process\":0,\"type\":\"invoke\"}",
      "{\n  \"f\": \"put\",\n  \"key\": \"k\",\n  \"process\": 0,\n  \"type\": \"invoke\",\n  \"value\": \"v\"\n}\n",
      "[{\"history\":1,\"model\":\"key-value\"},{\"f\":\"put\",\"key\":\"k\",\"process\":0,\"type\":\"invoke\",\"value\":\"v\"}]",
      "{\"Call\":1,\"Return\":2,\"Output\":null,\"Input\":{\"Txn\":{\"OperationsOnSuccess\":[{\"Type\":"
      "\"put-operation\",\"Put\":{\"Key\":\"k\",\"Value\":{\"Value\":\"v\"}}}]}},\"ClientId\":3}\n",
      "$ cat operations.json\n{\"Call\":1,\"Return\":2,\"Output\":null,\"Input\":{\"Txn\":{"
      "\"OperationsOnSuccess\":[{\"Type\":\"put-operation\",\"Put\":{\"Key\":\"k\",\"Value\":{"
      "\"Value\":\"v\"}}}]}}}\n",
      "\n\n{\"history\":1,\"model\":\"key-value\"}\n{\"time\":1,\"process\":0,\"type\":\"invoke\",\"f\":\"put\","
      "\"key\":\"k\",\"value\":\"v\"}\n",
      "$ cat x.json\n{\"process\":0,\"type\":\"invoke\",\"f\":\"put\",\"key\":\"k\",\"value\":\"v\"}\n",
  };
  for (size_t i = 0; i < ARRAY_SIZE(objects); i++) {
    struct history *history = parsed(objects[i]);
    cr_assert_eq(history->count, 1);
    cr_assert(text_equal(operation_input(&history->operations[0]), text_of("\"v\"")));
    history_free(history);
  }
}

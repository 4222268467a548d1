/* Tests that a file which is not a history is refused with a message that names its type. */
#include "histories/test/parsed.h"

#define BYTES(literal) literal, sizeof(literal) - 1

static const struct {
  const char *data;
  size_t size;
  const char *message;
} non_histories[] = {
    {BYTES("\xFD\x37zXZ\0\0"), "xz -d"},
    {BYTES("BZh91AY&SY"), "bzip2 -d"},
    {BYTES("\x04\x22\x4D\x18\x64\x40"), "lz4 -d"},
    {BYTES("\x02\x21\x4C\x18\x64\x40"), "lz4 -d"},
    {BYTES("\x78\x9C\xAB\x56"), "zlib compressed"},
    {BYTES("7z\xBC\xAF\x27\x1C\0"), "7z x"},
    {BYTES("PK\3\4\x14\0\0\0history.txt"), "unzip"},
    {BYTES("PK\3\4\x14\0\0\0[Content_Types].xml"), "spreadsheet"},
    {BYTES("PK\3\4\x14\0\0\0mimetypeapplication/vnd.oasis.opendocument.spreadsheet"), "spreadsheet"},
    {BYTES("%PDF-1.7\n"), "PDF"},
    {BYTES("\x89PNG\r\n\x1A\n\0"), "an image"},
    {BYTES("\x7F\x45LF\2\1\1\0"), "a program"},
    {BYTES("404: Not Found"), "error page"},
    {BYTES("\n<!DOCTYPE html>\n<html lang=\"en\">"), "a web page"},
    {BYTES("\0\0\0\0\0\0\0\0"), "a file of zeros"},
    {BYTES("\x93NUMPY\1\0v\0{'descr': '<i8'}"), "it contains no operation"},
    {BYTES("x"), "it contains no operation"},
    {BYTES("{"), "it contains no operation"},
    {BYTES("# Read me\n\nThis is {a} project, see [there](x).\n"), "it contains no operation"},
    {BYTES("INFO  jepsen.core - Running {:type :info, :f :start}\nINFO  db - all :ok now\n"),
     "it contains no operation"},
    {BYTES("time,latency\n1,2\n"), "it contains no operation"},
    {BYTES("{:perf {:valid? true},\n :valid? false}\n"), "use history.edn"},
    {BYTES("{'process': 0, 'type': 'invoke'}\n"), "json.dumps()"},
    {BYTES("{\"name\":\"x\",\"vers"), "is not an operation"},
    {BYTES("{:process 0 :type :invoke :f :read}\n\0{:process 0 :type :ok :f :read}"),
     "h:2:1: unexpected zero byte"},
    {BYTES("{\"message\":\"Not Found\"}"), "it contains no operation"},
    {BYTES("{\n  \"name\": \"x\"\n}\n"), "it contains no operation"},
};

Test(recognise, other_files_are_refused_with_their_type) {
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

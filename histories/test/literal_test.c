/* Tests the cells of a table that hold JSON or Python's literals. */
#include "histories/canonical.h"
#include "histories/test/parsed.h"

Test(literal, a_cell_means_what_its_writer_meant) {
  static const char *const cases[][2] = {
      {"{\"0\": 5, \"1\": 5}", "{\"0\":5,\"1\":5}"},
      {"{\"from\":0,\"to\":1,\"amount\":-2}", "{\"from\":0,\"to\":1,\"amount\":-2}"},
      {"{\"a\":\n  [1, null]}", "{\"a\":[1,null]}"},
      {"{'from': 'a', 'to': \"it's\"}", "{\"from\":\"a\",\"to\":\"it's\"}"},
      {"{0: 5, 1: None}", "{\"0\":5,\"1\":null}"},
      {"[('r', 1, None), ('w', 1, True)]", "[[\"r\",1,null],[\"w\",1,true]]"},
      {"['say \"a\"', 'b\\'c']", "[\"say \\\"a\\\"\",\"b'c\"]"},
      {"{:from 0, :to 1}", "{\"from\":0,\"to\":1}"},
      {"{0 5, 1 5}", "{\"0\":5,\"1\":5}"},
      {"[1 :a nil]", "[1,\"a\",null]"},
  };
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
    struct bytes table = {0};
    bytes_append_format(&table, "process,type,f,value\n0,invoke,read,\n0,ok,read,\"");
    for (const char *at = cases[i][0]; *at; at++)
      bytes_append_format(&table, *at == '"' ? "\"%c" : "%c", *at);
    bytes_append_format(&table, "\"\n");
    struct history *history = parsed((const char *)table.data);
    const struct text result = operation_output(&history->operations[0]);
    cr_expect(canonical_equal(result, text_of(cases[i][1])), "%s gave %s", cases[i][0], result.data);
    history_free(history);
    bytes_free(&table);
  }
}

/* Tests the comparison of dumps, and the search for the writes of an entry. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/check/keys.h"
#include "harness/common/document.h"
#include "harness/judge/divergence/divergence.h"
#include "harness/test/scratch.h"

TestSuite(divergence, SCRATCH);

static char *with_quotes(const char *text) {
  char *copy = xstrdup(text);
  for (char *quote = copy; (quote = strchr(quote, '\''));)
    *quote = '"';
  return copy;
}

/* n1 and n3 have `usual`, and n2 has `odd`. Apostrophes stand for quotes. */
static json_t *compare(const char *usual, const char *odd, const struct history *history) {
  char *first = with_quotes(usual), *second = with_quotes(odd);
  scratch_write("logs/dump-n1.json", first);
  scratch_write("logs/dump-n2.json", second);
  scratch_write("logs/dump-n3.json", first);
  const struct timeline timeline = {
      .load_began_ns = 1,
      .replica_nodes = json_loads(
          "[{\"node\":\"n1\",\"dump\":true},{\"node\":\"n2\",\"dump\":true},{\"node\":\"n3\",\"dump\":true}]",
          0, NULL)};
  json_t *found = divergence_find(scratch, &timeline, history);
  json_decref(timeline.replica_nodes);
  free(first);
  free(second);
  return found;
}

static const json_t *entry_at(const json_t *found, size_t index) {
  return json_array_get(json_object_get(found, "entries"), index);
}

static void expect_first(const char *usual, const char *odd, int64_t count, const char *sentence) {
  json_t *found = compare(usual, odd, NULL);
  struct bytes text = {};
  char *expected = with_quotes(sentence);
  divergence_append_first(&text, found);
  cr_expect_eq(document_integer(found, "count", -1), count, "%s", odd);
  cr_expect(count == 0 || strstr((const char *)text.data, expected), "%s", (const char *)text.data);
  free(expected);
  bytes_free(&text);
  json_decref(found);
}

Test(divergence, each_form_of_a_dump_names_its_first_difference) {
  expect_first("{'a':1,'b':[1.0]}", "{ 'b': [1], 'a': 1 }", 0, "");
  expect_first("{'k10':1,'k9':2}", "{'k10':3}", 2, "in k9: n1, n3 have 2; n2 has none.");
  expect_first("{'k':18446744073709551615}", "{'k':18446744073709551614}", 1, "n2 has 18446744073709551614");
  expect_first("{'s':{'a':{'id':1}}}", "{'s':{'a':{'id':1},'b':{'id':2}}}", 1,
               "in s/b: n1, n3 have none; n2 has {'id':2}");
  expect_first("{}", "{'s':{'b':{'id':2}}}", 1, "in s/b: ");
  expect_first("{'s':{'id':1,'v':1}}", "{'s':{'id':2,'v':2}}", 1, "in s: ");
  expect_first("[[1,'a'],[2,'b']]", "[[2,'b']]", 1, "in an item: n1, n3 have [1,'a']; n2 has no such item");
  expect_first("[1,2]", "[1,2,2]", 1, "n2 has 2 (2 times)");
  expect_first("[1,2,3]", "[1,3,2]", 1, "in [1]: n1, n3 have 2; n2 has 3");
  expect_first("'a=1\\nb=\\\\n'", "'a=1\\nb=2'", 2, "in an item: ");
  expect_first("{'a':1}", "[]", 1, "in the whole dump");
  expect_first("{'db':{'password':'first-long-secret'}}", "{'db':{'password':'other-long-secret'}}", 1,
               "'password':'XXXXXXXXXXXXXXXXX'}, which differ where they are masked");
}

Test(divergence, the_count_is_that_of_the_changed_entries) {
  struct random random;
  random_seed(&random, 7);
  for (int round = 0; round < 100; round++) {
    struct bytes usual = {}, odd = {};
    int64_t changed = 0;
    bytes_append_format(&usual, "{'same':0");
    bytes_append_format(&odd, "{'same':0");
    for (int key = 0; key < 30; key++) {
      const uint64_t first = random_below(&random, 3),
                     second = random_chance(&random, 0.7) ? first : random_below(&random, 3);
      changed += first != second;
      if (first > 0)
        bytes_append_format(&usual, ",'k%d':%d", key, (int)first);
      if (second > 0)
        bytes_append_format(&odd, ",'k%d':%d", key, (int)second);
    }
    bytes_append_format(&usual, "}");
    bytes_append_format(&odd, "}");
    json_t *found = compare((const char *)usual.data, (const char *)odd.data, NULL);
    cr_assert_eq(document_integer(found, "count", -1), changed);
    json_decref(found);
    bytes_free(&usual);
    bytes_free(&odd);
  }
}

static void add_call(struct history *history, const char *function, const char *key, const char *value,
                     enum outcome outcome) {
  char *json_key = with_quotes(key), *json_value = with_quotes(value);
  const struct arguments call = {.kind = OPERATION_CALL,
                                 .function = text_of(function),
                                 .key = text_of(json_key),
                                 .value = text_of(json_value)};
  const int64_t time_ns = 10 * (int64_t)(history->count + 1);
  history_complete(history, history_invoke(history, 0, 0, &call, time_ns), outcome,
                   &(struct answer){outcome == OUTCOME_OK ? ANSWER_OK : ANSWER_REFUSED}, time_ns + 1);
  free(json_key);
  free(json_value);
}

Test(divergence, an_entry_gets_its_last_writes_and_the_source_of_an_old_value) {
  struct history *history = history_new();
  const char *const locations[] = {"17", "18", "19", "20", "21"};
  for (size_t i = 0; i < ARRAY_SIZE(locations); i++) {
    char value[40];
    snprintf(value, sizeof value, "{'name':'a','at':%s}", locations[i]);
    add_call(history, "commit", "'k0-1'", value, OUTCOME_OK);
  }
  add_call(history, "commit", "'k0-1'", "{'name':'b','at':22}", OUTCOME_OK);
  add_call(history, "commit", "'k0-10'", "{'name':'a','at':23}", OUTCOME_OK);
  add_call(history, "commit", "'k0-1'", "{'name':'a','at':24}", OUTCOME_FAIL);
  add_call(history, "read", "'k0-1'", "{'name':'a'}", OUTCOME_OK);
  json_t *found = compare("{'rk0-1':{'a':{'at':21}}}", "{'rk0-1':{'a':{'at':17}}}", history);
  const json_t *operations = json_object_get(entry_at(found, 0), "operations");
  const char *const expected[] = {":17}", ":19}", ":20}", ":21}"};
  cr_assert_eq(json_array_size(operations), ARRAY_SIZE(expected));
  for (size_t i = 0; i < ARRAY_SIZE(expected); i++)
    cr_expect(strstr(document_string(json_array_get(operations, i), "text", ""), expected[i]));
  json_decref(found);
  history_free(history);
}

Test(divergence, a_key_is_not_found_in_a_longer_name_or_in_a_time) {
  cr_expect(text_names_key(text_of("put /db/k0-1: done"), "k0-1"));
  cr_expect(text_names_key(text_of("row 7."), "7"));
  cr_expect_not(text_names_key(text_of("k0-10 k0-1-2"), "k0-1"));
  cr_expect_not(text_names_key(text_of("10:7:03 1.7 17 v7"), "7"));
}

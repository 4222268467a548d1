/* Tests how the query arguments of a URL filter and sort the rows of a list. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/report/serve/query.h"

#define NOW_S 1798243200 /* 2026-12-26T00:00:00Z */

static const char sample[] =
    "[{\"path\":\"a\",\"time\":\"2026-12-01T00:00:00Z\",\"state\":\"valid\",\"seed\":7,\"rate\":9,"
    "\"fault_names\":[\"kill\",\"kill-one\"]},"
    "{\"path\":\"b\",\"time\":\"2026-12-24T00:00:00Z\",\"state\":\"invalid\",\"seed\":77,\"rate\":100,"
    "\"sentence\":\"Split brain\",\"fault_names\":[\"partition\"]},"
    "{\"path\":\"c\",\"time\":\"2026-12-25T12:00:00Z\",\"state\":\"running\"}]";

/* Returns the concatenated paths of the selected rows, or the error message. */
static const char *selected(const char *name, const char *value) {
  static struct error out;
  json_t *rows = json_loads(sample, 0, NULL), *arguments = json_pack("{s:s}", name, value),
         *found = query_select(&lists[ROW_RUN], rows, arguments, NOW_S, &out);
  for (size_t i = 0; found && i <= json_array_size(found); i++)
    out.message[i] = document_string(json_array_get(found, i), "path", "")[0];
  json_decref(found);
  json_decref(arguments);
  json_decref(rows);
  return out.message;
}

Test(query, filters_and_orders) {
  static const char *const cases[][3] = {{"q", "", "cba"},
                                         {"verdict", "valid", "a"},
                                         {"verdict", "running,invalid", "cb"},
                                         {"verdict", "damaged", ""},
                                         {"fault", "kill-one", "a"},
                                         {"fault", "kill-all", ""},
                                         {"q", "BRAIN split", "b"},
                                         {"q", "brain kill", ""},
                                         {"q", "-brain", "ca"},
                                         {"q", "7777", ""},
                                         {"q", "77", "b"},
                                         {"since", "24h", "c"},
                                         {"since", "7d", "cb"},
                                         {"since", "2026-12-24", "cb"},
                                         {"sort", "time", "abc"},
                                         {"sort", "rate", "abc"},
                                         {"sort", "-rate", "bac"},
                                         {"sort", "verdict", "bca"}};
  for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
    cr_expect_str_eq(selected(cases[i][0], cases[i][1]), cases[i][2], "%s=%s", cases[i][0], cases[i][1]);
}

Test(query, invalid_arguments_are_rejected_with_the_valid_choices) {
  cr_expect(strstr(selected("sort", "colour"), "operations, rate"));
  cr_expect(strstr(selected("verdikt", "valid"), "verdict"));
  cr_expect(
      strstr(selected("verdict", "valid,invlid"), "'invlid' is not one of the verdicts: valid, invalid"));
  cr_expect(strstr(selected("since", "yesterday"), "7d"));
}

Test(query, random_rows_are_complete_and_sorted) {
  struct random random;
  random_seed(&random, 1);
  for (int round = 0; round < 50; round++) {
    json_t *rows = json_array(), *arguments = json_pack("{s:s, s:s}", "verdict", "valid", "sort", "-size");
    size_t valid = 0;
    for (uint64_t i = random_below(&random, 60); i > 0; i--) {
      const bool is_valid = random_chance(&random, 0.5);
      json_t *row = json_pack("{s:s}", "state", is_valid ? "valid" : "invalid");
      if (random_chance(&random, 0.8))
        document_set(row, "bytes", random_below(&random, 20));
      json_array_append_new(rows, row);
      valid += is_valid;
    }
    json_t *found = query_select(&lists[ROW_RUN], rows, arguments, NOW_S, NULL);
    cr_assert_eq(json_array_size(found), valid);
    for (size_t i = 1; i < valid; i++)
      cr_assert_geq(document_integer(json_array_get(found, i - 1), "bytes", -1),
                    document_integer(json_array_get(found, i), "bytes", -1));
    json_decref(found);
    json_decref(arguments);
    json_decref(rows);
  }
}

/* rows.c: searches, describes and adds up the rows of the member "situations". */
#include <string.h>

#include "harness/judge/assertions.h"
#include "harness/judge/situations/situations.h"

const struct table_column situation_columns[] = {{"situation", "name"},
                                                 {"count", "count"},
                                                 {"minimum", "minimum"},
                                                 {"essential", "essential"},
                                                 {"what is counted", "description"},
                                                 {"not exercised", "reason"}};

static const char *name_of(const json_t *row) {
  return document_string(row, "name", "");
}

static bool is_missed(const json_t *row) {
  return !document_boolean(row, "reached", true);
}

json_t *situations_find(const json_t *rows, const char *name) {
  for (size_t i = 0; i < json_array_size(rows); i++)
    if (strcmp(name_of(json_array_get(rows, i)), name) == 0)
      return json_array_get(rows, i);
  return NULL;
}

bool situation_is_within(const char *name, const char *group) {
  const size_t size = strlen(group);
  return strncmp(name, group, size) == 0 && (name[size] == '\0' || name[size] == ':');
}

const json_t *situations_first_essential_miss(const json_t *rows) {
  for (size_t i = 0; i < json_array_size(rows); i++) {
    const json_t *row = json_array_get(rows, i);
    if (is_missed(row) && document_boolean(row, "essential", false))
      return row;
  }
  return NULL;
}

void situations_append_missed(struct bytes *text, const char *title, const json_t *rows, bool with_advice) {
  const char *last = NULL;
  int64_t assertions = 0;
  for (size_t i = 0; i < json_array_size(rows); i++) {
    const json_t *row = json_array_get(rows, i);
    if (!is_missed(row) || (!with_advice && document_boolean(row, "outside_all", false)) ||
        (last && situation_is_within(name_of(row), last)))
      continue;
    if (situation_is_within(name_of(row), ASSERTION_SITUATION) && ++assertions > ASSERTIONS_NAMED_MAX)
      continue;
    if (!last)
      bytes_append_format(text, " %s:", title);
    bytes_append_format(text, "%s %s", last ? "," : "", shown(name_of(row)));
    last = name_of(row);
  }
  if (assertions > ASSERTIONS_NAMED_MAX)
    bytes_append_format(text, ", and %s",
                        quantity_of(assertions - ASSERTIONS_NAMED_MAX, "more assertion").text);
  if (last)
    bytes_append_format(text, ".");
}

void situations_add_up(json_t *total, const json_t *rows) {
  for (size_t i = 0; i < json_array_size(rows); i++) {
    const json_t *row = json_array_get(rows, i);
    json_t *sum = situations_find(total, name_of(row));
    if (!sum) {
      sum = json_pack("{s:s, s:s}", "name", name_of(row), "description",
                      document_string(row, "description", ""));
      json_array_append_new(total, sum);
    }
    const int64_t runs =
        document_integer(sum, "runs_reached", 0) + document_integer(row, "runs_reached", !is_missed(row));
    document_set(sum, "count", document_integer(sum, "count", 0) + document_integer(row, "count", 0));
    document_set(sum, "runs_reached", runs);
    json_object_set(sum, "outside_all", json_object_get(row, "outside_all"));
    json_object_set_new(sum, "reached", json_boolean(runs > 0));
  }
}

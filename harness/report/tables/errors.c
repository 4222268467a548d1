#include "harness/report/tables/errors.h"

#include <stdio.h>
#include <stdlib.h>

#include "harness/check/explanation.h"
#include "harness/report/html.h"

#define ROWS_MAX 40
#define TEXT_BYTES_MAX 300u
#define NODES_MAX 64

struct error_key {
  struct text function;
  struct text text; /* JSON for an operation of a foreign model */
  const struct operation *operation;
};

struct error_group {
  const struct error_key *key;
  size_t count;
  uint64_t nodes; /* bit 0 is n1 */
  int64_t last_ns;
};

static struct error_key key_of(const struct operation *operation) {
  const struct arguments *arguments = operation->arguments;
  const bool is_call = arguments->kind == OPERATION_CALL;
  struct error_key key = {
      .function = is_call ? arguments->function : text_of(operation_name(arguments->kind)),
      .text = is_call ? operation_output(operation) : text_of(answer_name(operation->answer->code)),
      .operation = operation};
  if (operation->complete_event == NO_EVENT)
    key.text = text_of("(no response)");
  return key;
}

static int compare_keys(const void *left, const void *right) {
  const struct error_key *a = left, *b = right;
  int order = bytes_order(a->text.data, a->text.size, b->text.data, b->text.size);
  if (order == 0)
    order = bytes_order(a->function.data, a->function.size, b->function.data, b->function.size);
  return order != 0 ? order : COMPARE(a->operation->outcome, b->operation->outcome);
}

static int compare_groups(const void *left, const void *right) {
  const struct error_group *a = left, *b = right;
  return a->count != b->count ? COMPARE(b->count, a->count) : compare_keys(a->key, b->key);
}

/* Groups equal keys, which must be sorted. Returns the number of groups. */
static size_t group_keys(const struct error_key *keys, size_t count, struct error_group *groups) {
  size_t group_count = 0;
  for (size_t i = 0; i < count; i++) {
    const struct operation *operation = keys[i].operation;
    if (i == 0 || compare_keys(&keys[i - 1], &keys[i]) != 0)
      groups[group_count++] = (struct error_group){.key = &keys[i]};
    struct error_group *group = &groups[group_count - 1];
    const int64_t at_ns =
        operation->complete_event == NO_EVENT ? operation->invoke_time_ns : operation->complete_time_ns;
    if (group->count++ == 0 || at_ns > group->last_ns)
      group->last_ns = at_ns;
    if (operation->node >= 1 && operation->node <= NODES_MAX)
      group->nodes |= UINT64_C(1) << (operation->node - 1);
  }
  return group_count;
}

/* Returns the error text for display, without the quotes of a JSON string and truncated to TEXT_BYTES_MAX. */
static json_t *text_json(struct text text) {
  json_t *decoded = text.size > 0 ? json_loadb(text.data, text.size, JSON_DECODE_ANY, NULL) : NULL;
  if (json_is_string(decoded))
    text = text_of(json_string_value(decoded));
  if (text.size > TEXT_BYTES_MAX) {
    text.size = TEXT_BYTES_MAX;
    while (text.size > 0 && (text.data[text.size] & 0xc0) == 0x80)
      text.size--;
  }
  json_t *shown_text = html_json_text(text.size > 0 ? text : text_of("(no text)"));
  json_decref(decoded);
  return shown_text;
}

static json_t *group_row(const struct error_group *group, bool timed, int64_t zero_ns) {
  char count[COUNT_TEXT_SIZE], last[EXPLANATION_TIME_SIZE];
  struct bytes nodes = {0};
  for (int node = 1; node <= NODES_MAX; node++)
    if (group->nodes >> (node - 1) & 1)
      bytes_append_format(&nodes, "%sn%d", nodes.size > 0 ? " " : "", node);
  json_t *row = json_pack(
      "{s:o, s:s, s:o, s:s, s:s?, s:s?}", "function", html_json_text(group->key->function), "outcome",
      group->key->operation->outcome == OUTCOME_FAIL ? "fail" : "info", "text", text_json(group->key->text),
      "count", count_text((int64_t)group->count, count), "nodes", (const char *)nodes.data, "last",
      timed ? explanation_time(group->last_ns - zero_ns, last) : NULL);
  bytes_free(&nodes);
  return row;
}

void errors_append(struct bytes *page, const struct history *history, int64_t zero_ns) {
  static const struct table_column columns[] = {{"function", "function"}, {"outcome", "outcome"},
                                                {"text", "text"},         {"count", "count"},
                                                {"nodes", "nodes"},       {"last at", "last"}};
  struct error_key *keys = NULL;
  size_t count = 0, capacity = 0;
  for (size_t i = 0; history && i < history->count; i++) {
    if (history->operations[i].outcome == OUTCOME_OK)
      continue;
    ARRAY_MAKE_ROOM(keys, count, capacity);
    keys[count++] = key_of(&history->operations[i]);
  }
  if (count == 0)
    return;
  qsort(keys, count, sizeof *keys, compare_keys);
  struct error_group *groups = xmalloc(count * sizeof *groups);
  const size_t group_count = group_keys(keys, count, groups);
  qsort(groups, group_count, sizeof *groups, compare_groups);
  const bool timed = history_is_timed(history);
  json_t *rows = json_array();
  for (size_t i = 0; i < group_count && i < ROWS_MAX; i++) {
    json_array_append_new(rows, group_row(&groups[i], timed, zero_ns));
    count -= groups[i].count;
  }
  html_raw(page, "<h2 id=\"errors\">Errors by text</h2>\n");
  html_table(page, columns, ARRAY_SIZE(columns), rows);
  if (count > 0)
    html_format(page, "<p class=\"dim\">Not shown: %zu less frequent rows, with %zu operations.</p>\n",
                group_count - ROWS_MAX, count);
  json_decref(rows);
  free(groups);
  free(keys);
}

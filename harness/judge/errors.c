#include "harness/judge/errors.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness/check/explanation.h"
#include "harness/common/html.h"

#define ROWS_MAX 40
#define TEXT_BYTES_MAX 300u
#define NODES_MAX 64
#define COMMONEST_MAX 5
#define SIMILAR_MAX 10 /* More texts than this that differ only in numbers contain ids, not codes. */

struct error_key {
  struct text function;
  struct text text; /* JSON for an operation of a foreign model */
  const struct operation *operation;
};

struct error_group {
  uint64_t hash;
  struct error_key key;
  bool varies; /* it also counts similar texts */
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

static int compare_keys(const struct error_key *a, const struct error_key *b) {
  int order = bytes_order(a->text.data, a->text.size, b->text.data, b->text.size);
  if (order == 0)
    order = bytes_order(a->function.data, a->function.size, b->function.data, b->function.size);
  return order != 0 ? order : COMPARE(a->operation->outcome, b->operation->outcome);
}

static int compare_groups(const void *left, const void *right) {
  const struct error_group *a = left, *b = right;
  return a->count != b->count ? COMPARE(b->count, a->count) : compare_keys(&a->key, &b->key);
}

/* Returns the groups, unsorted. The caller frees them. */
static struct error_group *find_groups(const struct history *history, bool by_function, size_t *count) {
  struct hash_table table = {0};
  for (size_t i = 0; history && i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome == OUTCOME_OK || (!by_function && operation->process < 0))
      continue;
    const struct error_key key = key_of(operation);
    uint64_t hash = checksum_fold(hash_word(operation->outcome), key.text.data, key.text.size);
    if (by_function)
      hash = checksum_fold(hash, key.function.data, key.function.size);
    struct error_group *group = hash_table_add(&table, sizeof *group, hash);
    group->key = key;
    const int64_t at_ns =
        operation->complete_event == NO_EVENT ? operation->invoke_time_ns : operation->complete_time_ns;
    if (group->count++ == 0 || at_ns > group->last_ns)
      group->last_ns = at_ns;
    if (operation->node >= 1 && operation->node <= NODES_MAX)
      group->nodes |= UINT64_C(1) << (operation->node - 1);
  }
  struct error_group *groups = xcalloc(table.count + 1, sizeof *groups);
  *count = 0;
  for (size_t i = 0; i < hash_table_places(&table); i++) {
    const struct error_group *group = hash_table_at(&table, sizeof *group, i);
    if (group)
      groups[(*count)++] = *group;
  }
  hash_table_free(&table, sizeof *groups);
  return groups;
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
  json_t *row = json_pack("{s:o, s:s, s:o, s:s, s:s?, s:s?}", "function", html_json_text(group->key.function),
                          "outcome", group->key.operation->outcome == OUTCOME_FAIL ? "fail" : "info", "text",
                          text_json(group->key.text), "count", count_text((int64_t)group->count, count),
                          "nodes", (const char *)nodes.data, "last",
                          timed ? explanation_time_cell(group->last_ns - zero_ns, last) : NULL);
  bytes_free(&nodes);
  return row;
}

void errors_append(struct bytes *page, const struct history *history, int64_t zero_ns) {
  static const struct table_column columns[] = {{"function", "function"}, {"outcome", "outcome"},
                                                {"text", "text"},         {"count", "count"},
                                                {"nodes", "nodes"},       {"last at", "last"}};
  size_t group_count, count = 0;
  struct error_group *groups = find_groups(history, true, &group_count);
  for (size_t i = 0; i < group_count; i++)
    count += groups[i].count;
  if (count == 0) {
    free(groups);
    return;
  }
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
}

/* ---- The commonest errors ---- */

/* Hashes the outcome, and the words of the text that contain no digit. */
static uint64_t pattern_of(const struct error_key *key) {
  uint64_t hash = hash_word(key->operation->outcome);
  for (size_t begin = 0, end = 0; begin < key->text.size; begin = ++end) {
    bool has_digit = false;
    for (; end < key->text.size && !strchr(" \",:=", key->text.data[end]); end++)
      has_digit |= isdigit((unsigned char)key->text.data[end]) != 0;
    if (!has_digit)
      hash = checksum_fold(hash, key->text.data + begin, end - begin);
  }
  return hash;
}

static int compare_patterns(const void *left, const void *right) {
  const struct error_group *a = left, *b = right;
  return a->hash != b->hash ? COMPARE(a->hash, b->hash) : compare_groups(a, b);
}

/* Moves the counts of many similar texts to the commonest of them. */
static void merge_similar(struct error_group *groups, size_t count) {
  for (size_t i = 0; i < count; i++)
    groups[i].hash = pattern_of(&groups[i].key);
  qsort(groups, count, sizeof *groups, compare_patterns);
  for (size_t first = 0, end = 0; first < count; first = end) {
    while (end < count && groups[end].hash == groups[first].hash)
      end++;
    for (size_t i = first + 1; end - first > SIMILAR_MAX && i < end; i++) {
      groups[first].count += groups[i].count;
      groups[first].varies = true;
      groups[i].count = 0;
    }
  }
}

json_t *errors_commonest(const struct history *history) {
  size_t count;
  struct error_group *groups = find_groups(history, false, &count);
  json_t *rows = json_array();
  merge_similar(groups, count);
  qsort(groups, count, sizeof *groups, compare_groups);
  /* The errors that a model defines are normal results, and must not crowd out the others. */
  for (int is_checked = 0; is_checked < 2; is_checked++)
    for (size_t i = 0; i < count && groups[i].count > 0 && json_array_size(rows) < COMMONEST_MAX; i++) {
      const struct operation *example = groups[i].key.operation;
      if (operation_observes_state(example) == is_checked)
        json_array_append_new(
            rows, json_pack("{s:o, s:s, s:I, s:b, s:b}", "text", text_json(groups[i].key.text), "outcome",
                            example->outcome == OUTCOME_FAIL ? "fail" : "info", "count",
                            (json_int_t)groups[i].count, "checked", is_checked, "varies", groups[i].varies));
    }
  free(groups);
  return rows;
}

/* divergence.c: reads the dumps of a run, and returns their differences as JSON. */
#include <stdlib.h>
#include <unistd.h>

#include "base/secrets/secrets.h"
#include "harness/check/explanation.h"
#include "harness/check/keys.h"
#include "harness/common/document.h"
#include "harness/judge/divergence/internal.h"
#include "harness/store/logs/excerpts.h"
#include "harness/store/store.h"
#include "histories/jscan.h"

#define QUOTED_BYTES 300

struct dumps {
  const char *nodes[CLUSTER_NODES_MAX];
  struct bytes contents[CLUSTER_NODES_MAX];
  struct text texts[CLUSTER_NODES_MAX];
  size_t count;
};

/* Returns NULL, or why the file is of no use. */
static const char *read_dump(const char *run, const char *node, struct dumps *dumps) {
  char name[64], path[32];
  struct bytes content = {};
  snprintf(name, sizeof name, STORE_DUMP, node);
  const int fd = log_excerpt_open(run, name);
  if (fd < 0)
    return "its file is missing, or has a private key";
  snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
  const bool is_read = file_read(path, &content, NULL) == 0;
  close(fd);
  bytes_append_u8(&content, 0);
  if (!is_read || !jscan_is_valid((const char *)content.data, content.size - 1)) {
    bytes_free(&content);
    return "its file is no longer valid JSON";
  }
  /* A secret is recognised by the name before it, which a quoted value lacks. */
  secrets_add_logged(secrets_of_process(), text_of_bytes(&content), IN_LOG);
  dumps->nodes[dumps->count] = node;
  dumps->texts[dumps->count] = text_make(content.data, content.size - 1);
  dumps->contents[dumps->count++] = content;
  return NULL;
}

static json_t *quote(const char *text) {
  if (!text)
    return json_null();
  char *copy = xstrdup(text);
  mask_text(copy, strlen(copy), MASK_LOG);
  json_t *quoted = document_text(shortened(copy, QUOTED_BYTES));
  free(copy);
  return quoted;
}

static json_t *operations_json(const struct touches *touches, int64_t zero_ns) {
  json_t *list = json_array();
  for (size_t i = 0; i < touches->count; i++) {
    const struct operation *operation = touches->operations[i];
    const int64_t time_ns =
        operation->complete_event != NO_EVENT ? operation->complete_time_ns : operation->invoke_time_ns;
    char text[600];
    operation_print(operation, text, sizeof text);
    json_array_append_new(list,
                          json_pack("{s:I, s:o, s:o*, s:I}", "index", (json_int_t)operation->invoke_index,
                                    "text", document_text(text), "node",
                                    operation->node > 0 ? json_sprintf("n%d", operation->node) : NULL,
                                    "at_ns", (json_int_t)(time_ns - zero_ns)));
  }
  return list;
}

static json_t *keys_json(const struct touches *touches) {
  struct words keys = {};
  json_t *list = json_array();
  if (touches->count > 0)
    keys_add_of_operation(&keys, touches->operations[touches->count - 1]);
  for (size_t i = 0; i < keys.count; i++)
    json_array_append_new(list, document_text(keys.items[i]));
  words_free(&keys);
  return list;
}

static void add_entries(json_t *result, const struct dumps *dumps, const struct timeline *timeline,
                        const struct history *history) {
  struct differences found;
  struct touches touches[DIFFERENCES_MAX] = {};
  differences_find(dumps->texts, dumps->count, &found);
  if (history)
    touches_find(history, &found, touches);
  json_t *entries = json_array();
  for (size_t i = 0; i < found.count && i < DIFFERENCES_MAX; i++) {
    json_t *values = json_object();
    for (size_t dump = 0; dump < dumps->count; dump++)
      json_object_set_new(values, dumps->nodes[dump], quote(found.first[i].values[dump]));
    json_array_append_new(entries,
                          json_pack("{s:o, s:o, s:o, s:o}", "name", quote(found.first[i].name), "values",
                                    values, "keys", keys_json(&touches[i]), "operations",
                                    operations_json(&touches[i], explanation_zero_ns(history, timeline))));
  }
  document_set(result, "count", found.count);
  json_object_set_new(result, "entries", entries);
  differences_free(&found);
}

json_t *divergence_find(const char *run, const struct timeline *timeline, const struct history *history) {
  struct dumps dumps = {};
  json_t *missing = json_object();
  for (size_t i = 0; i < json_array_size(timeline->replica_nodes) && i < CLUSTER_NODES_MAX; i++) {
    const json_t *replica = json_array_get(timeline->replica_nodes, i),
                 *dump = json_object_get(replica, "dump");
    const char *node = document_string(replica, "node", "?");
    const char *why = json_is_true(dump) ? read_dump(run, node, &dumps) : json_string_value(dump);
    if (why)
      json_object_set_new(missing, node, json_string(why));
  }
  json_t *result =
      dumps.count + json_object_size(missing) > 0 ? json_pack("{s:O}", "missing", missing) : NULL;
  if (dumps.count > 1)
    add_entries(result, &dumps, timeline, history);
  for (size_t i = 0; i < dumps.count; i++)
    bytes_free(&dumps.contents[i]);
  json_decref(missing);
  return result;
}

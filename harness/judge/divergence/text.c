/* text.c: the differences of replicas in words. */
#include "harness/check/explanation.h"
#include "harness/common/document.h"
#include "harness/judge/divergence/divergence.h"

/* Appends "n1, n3" for the nodes with this value, and removes them from `values`. Returns their number. */
static size_t take_holders(struct bytes *out, json_t *values, json_t *value) {
  const char *node;
  json_t *other;
  void *next;
  size_t count = 0;
  json_object_foreach_safe(values, next, node, other) {
    if (!json_equal(other, value))
      continue;
    bytes_append_format(out, "%s%s", count++ > 0 ? ", " : "", shown(node));
    json_object_del(values, node);
  }
  return count;
}

/* Appends clauses such as "n2 has 17" and "n1, n3 have none". */
static void append_values(struct bytes *out, const json_t *entry, const char *between) {
  /* A row that has changed is missing only in this form. */
  const bool is_item = strstr(document_string(entry, "name", ""), "[]");
  json_t *left = json_copy(json_object_get(entry, "values"));
  for (const char *separator = ""; json_object_size(left) > 0; separator = between) {
    json_t *value = json_incref(json_object_iter_value(json_object_iter(left)));
    bytes_append_format(out, "%s", separator);
    const size_t holders = take_holders(out, left, value);
    bytes_append_format(out, " %s %s", holders == 1 ? "has" : "have",
                        shown(json_string_value(value)
                                  ?: is_item ? "no such item"
                                             : "none"));
    if (holders == json_object_size(json_object_get(entry, "values")))
      bytes_append_format(out, ", which differ where they are masked or cut");
    json_decref(value);
  }
  json_decref(left);
}

static const char *name_of(const json_t *entry) {
  const char *name = document_string(entry, "name", "");
  return name[0] == '\0' ? "the whole dump" : strcmp(name, "[]") == 0 ? "an item" : shown(name);
}

void divergence_append_first(struct bytes *out, const json_t *differences) {
  const json_t *entry = json_array_get(json_object_get(differences, "entries"), 0);
  if (!entry)
    return;
  bytes_append_format(out, "The first difference is in %s: ", name_of(entry));
  append_values(out, entry, "; ");
  bytes_append_format(out, ".");
}

static void append_entry(struct bytes *out, const json_t *entry) {
  const json_t *operations = json_object_get(entry, "operations"), *operation;
  size_t i;
  bytes_append_format(out, "  %s\n    ", name_of(entry));
  append_values(out, entry, "\n    ");
  bytes_append_format(
      out, "\n%s", json_array_size(operations) == 0 ? "    no write has a key that its name contains\n" : "");
  json_array_foreach(operations, i, operation) {
    char time[EXPLANATION_TIME_SIZE];
    bytes_append_format(out, "    %10s  %-3s index %lld  %s\n",
                        explanation_time_cell(document_integer(operation, "at_ns", 0), time),
                        shown(document_string(operation, "node", "")),
                        (long long)document_integer(operation, "index", 0),
                        shown(document_string(operation, "text", "")));
  }
}

char *divergence_text(const json_t *result) {
  const json_t *differences = json_object_get(result, REPLICA_DIFFERENCES),
               *entries = json_object_get(differences, "entries");
  const int64_t count = document_integer(differences, "count", -1);
  struct bytes out = {};
  if (count > 0)
    bytes_append_format(&out,
                        "The replicas differ in %s %s. Below each are the writes that last touched it.\n",
                        COUNT_TEXT(count), count == 1 ? "entry" : "entries");
  else if (count == 0 && json_object_size(json_object_get(differences, "missing")) == 0)
    bytes_append_format(&out, "The dumps are equal, so the digest covers something that the dump lacks.\n");
  else if (!differences && document_is(result, "replicas", "diverged") && json_object_get(result, "system"))
    bytes_append_format(&out,
                        "To see in what the replicas differ, let your client answer the query `dump`.\n");
  for (size_t i = 0; i < json_array_size(entries); i++)
    append_entry(&out, json_array_get(entries, i));
  if (count > (int64_t)json_array_size(entries))
    bytes_append_format(&out, "  … and %s more; logs/ has the dumps\n",
                        COUNT_TEXT(count - (int64_t)json_array_size(entries)));
  const char *node;
  json_t *why;
  json_object_foreach(json_object_get(differences, "missing"), node, why) {
    bytes_append_format(&out, "There is no dump of %s: %s.\n", shown(node),
                        shown(json_string_value(why) ?: "?"));
  }
  bytes_append_u8(&out, 0);
  return (char *)out.data;
}

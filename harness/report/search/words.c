/* words.c: the texts about a search that both its page and the terminal show. */
#include <inttypes.h>

#include "harness/report/search/internal.h"
#include "harness/store/store.h"

char *search_faults_text(const json_t *finding) {
  json_t *injected = json_object_get(finding, "injected"), *count;
  struct bytes text = {};
  const char *name;
  if (!injected)
    return nullptr;
  json_object_foreach(injected, name, count) {
    bytes_append_format(&text, "%s%s", text.size > 0 ? ", " : "", name);
    if (json_integer_value(count) > 1)
      bytes_append_format(&text, " (%" JSON_INTEGER_FORMAT " times)", json_integer_value(count));
  }
  return text.data ? (char *)text.data : xstrdup("no fault");
}

static void append_success(struct bytes *text, const json_t *shrunk) {
  const int64_t kept = document_integer(shrunk, "faults", 0), all = document_integer(shrunk, "of", 0);
  if (kept < all)
    bytes_append_format(text, "to %" PRId64 " of %" PRId64 " faults", kept, all);
  else
    bytes_append_format(text, "no fault removed");
  if (document_integer(shrunk, "repeats", 1) > 1)
    bytes_append_format(text, ", injected %" PRId64 " times", document_integer(shrunk, "repeats", 1));
  if (document_integer(shrunk, "tries", 0) > 0)
    bytes_append_format(text, "; it recurred in %" PRId64 " of %" PRId64 " replays",
                        document_integer(shrunk, "recurred", 0), document_integer(shrunk, "tries", 0));
  else
    bytes_append_format(text, "; how often it recurs was not measured");
}

static bool can_be_shrunk(const json_t *finding) {
  return !document_boolean(finding, "known", false) &&
         json_array_size(json_object_get(finding, "faults")) > 0;
}

static bool awaits_shrinking(const json_t *finding) {
  const json_t *shrunk = json_object_get(finding, "shrunk");
  return can_be_shrunk(finding) && !document_boolean(shrunk, "found", false) &&
         (document_boolean(shrunk, "out_of_time", true) || document_boolean(shrunk, "interrupted", true));
}

char *search_shrunk_text(const json_t *finding) {
  const json_t *shrunk = json_object_get(finding, "shrunk");
  struct bytes text = {};
  if (document_boolean(shrunk, "found", false) && can_be_shrunk(finding))
    append_success(&text, shrunk);
  else if (awaits_shrinking(finding))
    bytes_append_format(&text, "not yet");
  else if (can_be_shrunk(finding))
    bytes_append_format(&text, "no, it did not recur in %" PRId64 " tries",
                        document_integer(shrunk, "runs", 0));
  return (char *)text.data;
}

char *search_shrink_command(const json_t *finding) {
  const char *run = document_string(finding, "run", "");
  struct bytes text = {};
  if (awaits_shrinking(finding))
    bytes_append_format(&text, "assay shrink %s --schedule%s", shell_word(run), store_flag_of_run(run));
  return (char *)text.data;
}

json_t *search_unavailable_faults(const json_t *summary) {
  json_t *lacks = json_object(), *fault;
  size_t i;
  json_array_foreach(json_object_get(summary, "faults"), i, fault) {
    const char *reason = document_string(fault, "unavailable", nullptr);
    if (!reason)
      continue;
    const char *others = document_string(lacks, reason, "");
    json_object_set_new(
        lacks, reason,
        json_sprintf("%s%s%s", others, *others ? " " : "", document_string(fault, "name", "")));
  }
  return lacks;
}

json_t *search_settings_rows(const json_t *summary, const char *separator) {
  static const struct table_column flags[] = {
      {"--nodes", "nodes"},  {"--clients", "clients"},
      {"--rate", "rate"},    {"--request-timeout", "request_timeout_ns"},
      {"--time", "time_ns"}, {"--speed", "speed"}};
  json_t *rows = json_array();
  for (size_t i = 0; i < ARRAY_SIZE(flags); i++) {
    const json_t *values = json_object_get(json_object_get(summary, "settings"), flags[i].member);
    const bool is_time = strstr(flags[i].member, "_ns") != nullptr;
    struct bytes text = {};
    for (size_t k = 0; k < json_array_size(values); k++) {
      bytes_append_format(&text, "%s%g%s", k > 0 ? separator : "",
                          json_number_value(json_array_get(values, k)) / (is_time ? 1e9 : 1),
                          is_time ? "s" : "");
      if (strcmp(flags[i].member, "rate") == 0 && json_number_value(json_array_get(values, k)) == 0)
        bytes_append_format(&text, " (no limit)");
    }
    if (text.size > 0)
      json_array_append_new(rows, json_pack("{s:s, s:s}", "flag", flags[i].title, "values", text.data));
    bytes_free(&text);
  }
  return rows;
}

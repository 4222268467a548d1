#include "harness/judge/features/features.h"

#include "harness/judge/features/rows.h"
#include "harness/judge/situations/situations.h"
#include "harness/settings/mounts.h"
#include "harness/settings/probe.h"

/* A later state prevails over an earlier one. */
enum state { NOT_EXERCISED, HOLDS, UNSUPPORTED, IGNORED, VIOLATED };
static const char *const state_names[] = {"not exercised", "holds", "unsupported", "ignored", "violated"};

static const struct feature_entry entries[FEATURES] = {
    [FEATURE_PUT] = {"put and get", {"put", "get", "data-read"}, "head"},
    [FEATURE_DELETE] = {"delete", {"delete"}},
    [FEATURE_LIST] = {"listing", {"list"}, "list:pages"},
    [FEATURE_SWAP] = {"If-Match", {"cas:swap", "cas:swap:refused"}},
    [FEATURE_CREATE] = {"If-None-Match", {"cas:create", "cas:create:refused"}},
    [FEATURE_MULTIPART] = {"multipart", {"put:multipart", "get"}, "put:parts"},
    [FEATURE_COMBINED] = {"combined", {"operations"}},
};

const struct table_column feature_columns[] = {
    {"feature", "name"}, {"result", "result"}, {"ok", "ok"}, {"detail", "detail"}};

struct feature_row {
  const struct feature_entry *entry;
  enum state state;
  struct bytes detail;
};

static void add_detail(struct feature_row *row, const char *text) {
  if (!row->detail.data || !strstr(text, (const char *)row->detail.data))
    bytes_append_format(&row->detail, "%s%s", row->detail.size > 0 ? "; " : "", text);
}

static void take_probe(struct feature_row *row, const json_t *event, int64_t ok) {
  static const enum state states[] = {
      [PROBE_UNSUPPORTED] = UNSUPPORTED, [PROBE_IGNORED] = IGNORED, [PROBE_VIOLATED] = VIOLATED};
  struct probe_finding finding;
  for (size_t i = 0; probe_finding(event, i, &finding); i++) {
    if (strcmp(finding.shape, row->entry->needed[0]) != 0 &&
        strcmp(finding.shape, row->entry->optional ?: "") != 0)
      continue;
    add_detail(row, finding.message);
    const bool lacks_only_variant =
        finding.result == PROBE_UNSUPPORTED && ok > 0 && strcmp(finding.shape, row->entry->needed[0]) == 0;
    if (states[finding.result] > row->state && !lacks_only_variant)
      row->state = states[finding.result];
  }
}

static void take_violations(struct feature_row *row, const struct feature_violations *found) {
  char text[200];
  if (json_array_size(found->kinds) == 0)
    return;
  row->state = VIOLATED;
  for (size_t i = 0; i < json_array_size(found->kinds); i++) {
    const json_t *kind = json_array_get(found->kinds, i);
    const long long keys = document_integer(kind, "keys", 0);
    snprintf(text, sizeof text, "%s on %lld key%s", document_string(kind, "anomaly", ""), keys,
             keys == 1 ? "" : "s");
    add_detail(row, text);
  }
  if (found->lost > 0)
    bytes_append_format(&row->detail, "; %lld object%s lost", (long long)found->lost,
                        found->lost == 1 ? "" : "s");
  for (size_t other = FEATURE_DELETE; other < FEATURE_COMBINED; other++)
    if (found->shared >> other & 1 && row->entry != &entries[other])
      bytes_append_format(&row->detail, "; only with %s", entries[other].name);
}

/* Returns why the feature cannot be said to hold, or NULL. */
static const char *first_miss(const struct feature_entry *entry, const json_t *situations,
                              const char *doubt) {
  const char *const essential[] = {entry->optional ?: "", "operations", "writes", "checked", "final-read"};
  for (size_t i = 0; i < ARRAY_SIZE(entry->needed) && entry->needed[i]; i++) {
    const json_t *situation = situations_find(situations, entry->needed[i]);
    if (!document_boolean(situation, "reached", false))
      return document_string(situation, "reason", "left out of the load");
  }
  for (size_t i = 0; !doubt && i < ARRAY_SIZE(essential); i++) {
    const json_t *situation = situations_find(situations, essential[i]);
    if (document_boolean(situation, "essential", false) && !document_boolean(situation, "reached", false))
      return document_string(situation, "reason", "");
  }
  return doubt;
}

static void take_situations(struct feature_row *row, const struct run_evidence *evidence,
                            const json_t *situations, const char *doubt) {
  const struct traffic *traffic = evidence->traffic;
  const struct consistency consistency = evidence->settings->consistency;
  const uint32_t shape = shape_named(&traffic->shapes, row->entry->needed[0]);
  const struct shape_counts *counts = shape != 0 ? &traffic->of_shape[__builtin_ctz(shape)] : NULL;
  if (row->entry == &entries[FEATURE_LIST] && consistency.level == CONSISTENCY_WRITES)
    doubt = "the level writes does not check listings";
  const char *miss = first_miss(row->entry, situations, doubt);
  if (miss) {
    row->state = counts && counts->ok == 0 && counts->unsupported > 0 ? UNSUPPORTED : NOT_EXERCISED;
    add_detail(row, miss);
    return;
  }
  row->state = HOLDS;
  miss = document_string(situations_find(situations, row->entry->optional ?: ""), "reason", NULL);
  if (miss)
    add_detail(row, miss);
  if (!document_boolean(situations_find(situations, "overlap"), "reached", false))
    add_detail(row, "without concurrent requests");
  if (consistency_is_weak(consistency)) {
    add_detail(row, "at the level ");
    bytes_append_format(&row->detail, "%s", consistency_name(consistency).text);
  }
}

json_t *feature_row(const struct feature_entry *entry, const struct feature_violations *found,
                    const char *remark, const struct run_evidence *evidence, const json_t *situations) {
  struct feature_row row = {entry};
  const int64_t ok = document_integer(situations_find(situations, entry->needed[0]), "count", 0);
  take_probe(&row, evidence->timeline->probe, ok);
  take_violations(&row, found);
  if (row.state == NOT_EXERCISED)
    take_situations(&row, evidence, situations, found->doubt);
  if (remark && (row.state == HOLDS || row.state == VIOLATED))
    add_detail(&row, remark);
  json_t *json =
      json_pack("{s:s, s:s, s:I, s:s*, s:o}", "name", entry->name, "result", state_names[row.state], "ok",
                (json_int_t)ok, "detail", (const char *)row.detail.data, "violations", found->kinds);
  bytes_free(&row.detail);
  return json;
}

static json_t *features_of_store(const struct run_evidence *evidence, const json_t *situations,
                                 const char *doubt) {
  struct feature_violations found[FEATURES];
  violations_assign(evidence, found);
  const bool is_put_violated = json_array_size(found[FEATURE_PUT].kinds) > 0;
  json_t *rows = json_array();
  for (size_t feature = 0; feature < FEATURES; feature++) {
    const bool is_violated = json_array_size(found[feature].kinds) > 0;
    const char *remark =
        feature != FEATURE_PUT && is_put_violated && is_violated ? "put and get may be the cause" : NULL;
    if (feature == FEATURE_COMBINED && !is_violated && !found[feature].doubt) {
      json_decref(found[feature].kinds);
      continue;
    }
    found[feature].doubt = doubt ?: found[feature].doubt;
    json_array_append_new(rows,
                          feature_row(&entries[feature], &found[feature], remark, evidence, situations));
  }
  return rows;
}

json_t *features_decide(const struct run_evidence *evidence, const json_t *situations, bool has_ended_early) {
  const char *doubt = has_ended_early ? "the run ended early" : NULL;
  if (!evidence->check || !evidence->history)
    return NULL;
  if (mounts_have_workloads(evidence->settings))
    return features_of_mounts(evidence, situations, doubt);
  return model_named(evidence->history->model) == MODEL_S3 ? features_of_store(evidence, situations, doubt)
                                                           : NULL;
}

static enum state state_of(const json_t *row) {
  enum state state = VIOLATED;
  while (state > NOT_EXERCISED && strcmp(state_names[state], document_string(row, "result", "")) != 0)
    state--;
  return state;
}

void features_add_up(json_t *total, const json_t *rows) {
  for (size_t i = 0; i < json_array_size(rows); i++) {
    const json_t *row = json_array_get(rows, i);
    size_t at = 0;
    while (at < json_array_size(total) &&
           !json_equal(json_object_get(json_array_get(total, at), "name"), json_object_get(row, "name")))
      at++;
    const json_t *sum = json_array_get(total, at);
    const int64_t ok = document_integer(sum, "ok", 0) + document_integer(row, "ok", 0);
    if (!sum)
      json_array_append_new(total, json_deep_copy(row));
    else if (state_of(row) > state_of(sum))
      json_array_set_new(total, at, json_deep_copy(row));
    document_set(json_array_get(total, at), "ok", ok);
  }
}

void features_append_gaps(const json_t *rows, struct bytes *text) {
  size_t count = 0;
  for (size_t i = 0; i < json_array_size(rows); i++) {
    const json_t *row = json_array_get(rows, i);
    if (state_of(row) < IGNORED && json_object_get(row, "detail"))
      bytes_append_format(text, "%s %s (%s)", count++ == 0 ? " Not fully tested:" : ",",
                          document_string(row, "name", ""), document_string(row, "detail", ""));
  }
  if (count > 0)
    bytes_append_format(text, ".");
}

void features_print(FILE *out, const json_t *rows) {
  size_t examples = 0;
  if (json_array_size(rows) == 0)
    return;
  for (size_t i = 0; i < json_array_size(rows); i++) {
    const json_t *row = json_array_get(rows, i), *kinds = json_object_get(row, "violations");
    for (size_t k = 0; k < json_array_size(kinds); k++)
      fprintf(out, "%s  %s (%s): %s\n", examples++ == 0 ? "\nOne example of each violation:\n" : "",
              shown(document_string(json_array_get(kinds, k), "anomaly", "")),
              shown(document_string(row, "name", "")),
              shown(document_string(json_array_get(kinds, k), "explanation", "")));
  }
  fputc('\n', out);
  table_print(out, feature_columns, ARRAY_SIZE(feature_columns), rows);
}

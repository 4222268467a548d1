/* limits.c: what a search cannot show, whatever its verdict says. */
#include "harness/judge/kinds.h"
#include "harness/judge/verdict/reader.h"
#include "harness/report/search/internal.h"

/* ---- The limits of a pass ---- */

json_t *search_limits(const json_t *summary) {
  json_t *limits = json_array(), *row;
  int64_t injected = 0, passed = 0;
  size_t i;
  json_array_foreach(json_object_get(summary, "faults"), i, row) {
    injected += document_integer(row, "count", 0) > 0;
    passed += document_integer(row, "in_valid_runs", 0) > 0;
  }
  if (document_integer(json_object_get(summary, "plan"), "shards", 0) > 1)
    json_array_append_new(limits, json_string("This is a shard, so only assay merge gives the verdict."));
  if (document_integer(summary, "valid", 0) == 0 && document_integer(summary, "invalid", 0) > 0)
    json_array_append_new(limits, json_string("No run was valid, so the findings may hide others."));
  else if (passed < injected)
    json_array_append_new(
        limits, json_string("Some faults took effect only in runs with a finding, which may hide others."));
  if (injected == 0 && document_integer(summary, "seeds", 0) > 0)
    json_array_append_new(limits, json_string("No fault took effect in a conclusive run."));
  json_array_extend(limits, json_object_get(summary, "remarks"));
  return limits;
}

json_t *search_notes(const json_t *summary) {
  json_t *notes = search_limits(summary), *caveats = caveats_weakening(json_object_get(summary, "caveats")),
         *trial;
  size_t i;
  json_array_extend(notes, caveats);
  json_array_foreach(json_object_get(summary, "failed_variations"), i, trial) {
    json_array_append_new(notes, json_sprintf("Not tested with %s, which failed its trial.",
                                              document_string(trial, "name", "")));
  }
  json_decref(caveats);
  return notes;
}

/* ---- The findings that it could have had ---- */

static void add_kind(json_t *kinds, const char *kind) {
  if (!document_lists(kinds, kind))
    json_array_append_new(kinds, json_string(kind));
}

json_t *search_tested_kinds(const json_t *summary) {
  if (document_integer(summary, "valid", 0) <= 0 && document_integer(summary, "invalid", 0) <= 0)
    return nullptr;
  json_t *tested = json_array(), *fault;
  size_t i;
  json_array_foreach(json_object_get(summary, "faults"), i, fault) {
    const char *name = document_string(fault, "name", "");
    const unsigned kinds = kinds_of_fault(name);
    if (document_integer(fault, "count", 0) <= 0)
      continue;
    json_t *names = kinds_json(kinds);
    for (size_t k = 0; k < json_array_size(names); k++)
      add_kind(tested, json_string_value(json_array_get(names, k)));
    if (kinds_include(kinds, kinds_named("kill"))) /* The names omit it for a power loss. */
      add_kind(tested, "kill");
    /* An action of the system is its own kind, and only its search has it in the catalogue. */
    if (kinds == 0)
      add_kind(tested, name);
    json_decref(names);
  }
  return tested;
}

bool search_could_show(const json_t *row, const json_t *finding) {
  const json_t *tested = json_object_get(row, "kinds"), *kind;
  size_t i;
  /* With --continue, the faults include those of the search that had the finding. */
  if (document_lists(json_object_get(row, "carried"), document_string(finding, "title", "")))
    return false;
  json_array_foreach(json_object_get(finding, "faults"), i, kind) {
    if (!document_lists(tested, json_string_value(kind) ?: ""))
      return false;
  }
  return tested != nullptr;
}

/* assertions.c: judges a system's own assertions. */
#include "harness/judge/assertions.h"
#include "harness/judge/verdict/internal.h"

static void append_source(struct entry *entry, const json_t *row) {
  entry_append(entry, "%s%s", document_boolean(row, "in_client", false) ? "a client of " : "",
               shown(document_string(row, "node", "?")));
}

static void add_failure(struct judgement *judgement, const json_t *row) {
  const char *name = document_string(row, "name", ""), *details = document_string(row, "details", ""),
             *place = document_string(row, "place", NULL);
  struct entry *entry = add_violation(judgement, class_with(usual_classes[CHECK_ASSERTION], name).text,
                                      "Failed assertion: \"%s\", in ", shown(name));
  append_source(entry, row);
  const int64_t at_ms = document_integer(row, "at_ms", INT64_MIN);
  if (at_ms >= 0)
    entry_append(entry, " at %.3f s", (double)at_ms / 1e3);
  else if (at_ms != INT64_MIN)
    entry_append(entry, " before the load began");
  entry_append(entry, ".");
  if (*details)
    entry_say(entry, "It %s %s.", document_is(row, "type", "log-never") ? "logged:" : "reported",
              shown(details));
  if (place)
    entry_say(entry, "The assertion is at %s.", shown(place));
}

bool judge_assertions(const struct run_evidence *evidence, struct judgement *judgement) {
  const json_t *unreadable = json_object_get(evidence->assertions, "unreadable"), *row;
  size_t i;
  json_array_foreach(json_object_get(evidence->assertions, "list"), i, row) {
    if (document_integer(row, "failed", 0) > 0)
      add_failure(judgement, row);
  }
  /* That line may have been a failure. */
  if (unreadable) {
    struct entry *entry = add_doubt(judgement, "unreadable assertion", "Unknown: ");
    append_source(entry, unreadable);
    entry_append(entry, " wrote an assertion that is not valid JSON, or lacks a member.");
    entry_say(entry, "It needs id, assert_type, hit, must_hit and condition: %s",
              shown(document_string(unreadable, "line", "")));
  }
  if (json_object_get(evidence->assertions, "truncated"))
    add_caveat(judgement, "unlisted assertions",
               "The system has too many different assertions to list; keep values out of their names.");
  return evidence->assertions && !unreadable;
}

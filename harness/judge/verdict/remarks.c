/* remarks.c: the findings of a result as lines of text, and the caveats of several results. */
#include <stdlib.h>

#include "harness/judge/situations/situations.h"
#include "harness/judge/verdict/reader.h"

struct reason entry_reason(const struct entry *entry) {
  struct reason reason;
  text_format(reason.text, sizeof reason.text, "%s%s%s", entry->text, *entry->detail ? " " : "",
              entry->detail);
  return reason;
}

struct reason result_reason(const json_t *result) {
  struct judgement judgement = result_judgement(result);
  const struct reason reason = entry_reason(judgement_lead(&judgement));
  judgement_free(&judgement);
  return reason;
}

/* The groups of lines, in the order of the output. The most severe come last, next to the sentence. */
enum group { HELD, SITUATIONS, NOTES, GAPS, VIOLATIONS, GROUPS };
static const struct {
  const char *label;
  enum remarks first_in;
} groups[GROUPS] = {[HELD] = {"Held", REMARKS_WITH_CODES},
                    [SITUATIONS] = {"Not exercised", REMARKS_ALL},
                    [NOTES] = {"Note", REMARKS_WITH_CODES},
                    [GAPS] = {"Gap", REMARKS_OF_GAPS},
                    [VIOLATIONS] = {"Also violated", REMARKS_OF_VIOLATIONS}};

static enum group group_of(const struct entry *entry) {
  if (entry->status == IS_HELD)
    return HELD;
  if (entry_kind(entry) == LINE_NOTE)
    return entry->status == IS_UNEXERCISED ? SITUATIONS : NOTES;
  return entry_kind(entry) == LINE_GAP ? GAPS : VIOLATIONS;
}

/* Of the checks that held, only those with counts are worth a line. A violation may be the reason for a
 * missed situation, and an optional one matters only in a pass. */
static bool is_worth_a_line(const struct entry *entry, const struct entry *lead) {
  if (entry->status == IS_UNEXERCISED)
    return entry_verdict(entry) == entry_verdict(lead);
  return entry->status != IS_HELD || entry->check == CHECK_HISTORY || entry->check == CHECK_DATA;
}

static void append_line(const struct entry *entry, const char *indent, struct bytes *lines) {
  const struct reason reason = entry_reason(entry);
  const char *text = shown_lines(reason.text);
  bytes_append_format(lines, "%s%s: ", indent, groups[group_of(entry)].label);
  if (entry->status == IS_UNEXERCISED) /* Its text is a clause with a full stop. */
    bytes_append_format(lines, "%s (%.*s).\n", shown(entry->class.text),
                        (int)strlen(text) - (*text && text[strlen(text) - 1] == '.'), text);
  else
    bytes_append_format(lines, "%s%s\n", text, entry->warning ? warning_label(entry->warning).text : "");
}

char *result_remarks(const json_t *result, enum remarks wanted, const char *indent) {
  struct judgement judgement = result_judgement(result);
  const struct entry *lead = judgement_lead(&judgement);
  struct bytes lines = {0};
  for (enum group group = 0; group < GROUPS; group++)
    FOR_EACH_ENTRY (entry, &judgement)
      if (entry != lead && group_of(entry) == group && groups[group].first_in <= wanted &&
          is_worth_a_line(entry, lead))
        append_line(entry, indent, &lines);
  const bool is_cut = json_object_get(result, "findings") && judgement_sentence(&judgement).is_cut;
  if (wanted > REMARKS_OF_VIOLATIONS && (is_cut || *lead->detail))
    bytes_append_format(&lines, "%sDetail: %s\n", indent,
                        shown_lines(is_cut ? entry_reason(lead).text : lead->detail));
  bytes_append_u8(&lines, 0);
  judgement_free(&judgement);
  return (char *)lines.data;
}

void result_print_remarks(FILE *out, const json_t *result, enum remarks wanted, const char *indent) {
  char *lines = result_remarks(result, wanted, indent);
  fputs(lines, out);
  free(lines);
}

bool caveats_add_up(json_t *total, const json_t *result) {
  const size_t before = json_array_size(total);
  struct judgement judgement = result_judgement(result);
  FOR_EACH_ENTRY (entry, &judgement) {
    if (entry == judgement_lead(&judgement) || (entry->status != IS_CAVEAT && entry->status != IS_UNDECIDED))
      continue;
    const char *name = as_utf8(entry->class.text);
    if (!situations_find(total, name))
      json_array_append_new(total, json_pack("{s:s, s:s, s:o, s:I}", "name", name, "status",
                                             status_names[entry->status], "text", document_text(entry->text),
                                             "seed", (json_int_t)document_integer(result, "seed", 0)));
    json_t *sum = situations_find(total, name);
    json_object_set_new(sum, "kind", json_string(entry_kind(entry) == LINE_GAP ? "gap" : "note"));
    if (entry->warning)
      json_object_update_new(sum, json_pack("{s:s, s:b}", "code", entry->warning->code, "weakens",
                                            entry->warning->line != LINE_NOTE));
    document_set(sum, "runs", document_integer(sum, "runs", 0) + 1);
  }
  judgement_free(&judgement);
  return json_array_size(total) > before;
}

void caveats_print(FILE *out, const json_t *total) {
  const json_t *sum;
  size_t i;
  json_array_foreach(total, i, sum) {
    const struct warning_kind *warning = warning_find(document_string(sum, "code", ""));
    fprintf(out, "%s%s in %s, such as seed %lld: %s%s\n", i == 0 ? "\n" : "",
            document_is(sum, "kind", "gap") ? "Gap" : "Note",
            quantity_of(document_integer(sum, "runs", 0), "run").text,
            (long long)document_integer(sum, "seed", 0), shown(document_string(sum, "text", "")),
            warning ? warning_label(warning).text : "");
  }
}

json_t *caveats_weakening(const json_t *total) {
  json_t *texts = json_array(), *sum;
  size_t i;
  json_array_foreach(total, i, sum) {
    if (document_boolean(sum, "weakens", true))
      json_array_append(texts, json_object_get(sum, "text"));
  }
  return texts;
}

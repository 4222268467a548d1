#include "base/formats/formats.h"

#include <assert.h>
#include <string.h>

#include "base/formats/upgrades.h"

#define NUMBER_MAX 2

static const struct stored_format {
  const char *file_name; /* NULL if users choose the name */
  const char *member;    /* It holds the number. A document without it has the number 0. */
  int number;
  /* By number: the step to the next one. NULL if the next format only adds to it. */
  void (*steps[NUMBER_MAX])(json_t *document);
} formats[STORED_OTHER] = {
    [STORED_PARAMETERS] = {"test.json", "format", 1, {[0] = upgrade_unnumbered_parameters}},
    [STORED_RESULT] = {"result.json", "format", 1, {[0] = upgrade_unnumbered_result}},
    [STORED_EVIDENCE] = {"evidence.json", "evidence", 1},
    [STORED_EVENTS] = {"events.jsonl", "format", 1},
    [STORED_RECURRENCE] = {"recurrence.json", "format", 1},
    [STORED_COMPARISON] = {"comparison.json", "format", 1},
    [STORED_CLUSTER_STATE] = {"state.json", "format", 1},
    [STORED_CLUSTER_DATA] = {"data.json", "format", 1},
    [STORED_SUMMARY] = {NULL, "search", 1},
    [STORED_FINDING] = {NULL, "finding", 2},
    [STORED_SCHEDULE] = {NULL, "schedule", 1},
    [STORED_PLAN] = {NULL, "plan", 2, {[1] = upgrade_first_plan}},
    [STORED_PART] = {NULL, "part", 1},
};

enum stored_kind stored_kind_of(const char *file_name) {
  for (enum stored_kind kind = 0; kind < STORED_OTHER; kind++)
    if (formats[kind].file_name && strcmp(formats[kind].file_name, file_name) == 0)
      return kind;
  return STORED_OTHER;
}

int stored_number(enum stored_kind kind) {
  assert(kind < STORED_OTHER);
  return formats[kind].number;
}

void stored_stamp(enum stored_kind kind, json_t *document) {
  if (kind != STORED_OTHER)
    json_object_set_new(document, formats[kind].member, json_integer(formats[kind].number));
}

int stored_upgrade(enum stored_kind kind, const char *path, json_t *document, struct error *error) {
  /* An empty document is damaged, and must not look whole after the steps have added their members. */
  if (kind == STORED_OTHER || json_object_size(document) == 0)
    return 0;
  const struct stored_format *format = &formats[kind];
  assert(format->number <= NUMBER_MAX);
  const json_t *member = json_object_get(document, format->member);
  const json_int_t number = json_integer_value(member);
  if (member && (!json_is_integer(member) || number < 0))
    return error_set(error, ERR_BAD_INPUT, "%s: \"%s\" must be the number of its format, such as %d", path,
                     format->member, format->number);
  if (number > format->number)
    return error_set(
        error, ERR_UNSUPPORTED,
        "%s has a newer format (\"%s\" is %lld, and this version reads up to %d): use the version of Assay that wrote it",
        path, format->member, (long long)number, format->number);
  for (json_int_t step = number; step < format->number; step++)
    if (format->steps[step])
      format->steps[step](document);
  return 0;
}

/* formats.h: the format numbers of stored JSON documents, and their upgrade as they load.
 *
 * A reader calls stored_upgrade() and then sees only today's form. The file itself never changes. To change
 * a format, raise its number in formats.c and add a step for the previous number.
 *
 * An upgrade that needs the judge, which is a higher layer, is in harness/judge/verdict/upgrade.h. */
#ifndef ASSAY_BASE_FORMATS_FORMATS_H
#define ASSAY_BASE_FORMATS_FORMATS_H

#include <jansson.h>

#include "base/base.h"

enum stored_kind {
  STORED_PARAMETERS,
  STORED_RESULT,
  STORED_EVIDENCE,
  STORED_EVENTS, /* The first line has the number. */
  STORED_RECURRENCE,
  STORED_COMPARISON,
  STORED_CLUSTER_STATE,
  STORED_CLUSTER_DATA,
  STORED_SUMMARY,
  STORED_FINDING,
  STORED_SCHEDULE,
  STORED_PLAN,
  STORED_PART,
  STORED_OTHER
};

/* Returns the kind that is always stored under this name, such as "result.json", or STORED_OTHER. */
enum stored_kind stored_kind_of(const char *file_name);

/* Returns today's number. */
int stored_number(enum stored_kind kind);

/* Sets today's number in a document. Does nothing for STORED_OTHER. */
void stored_stamp(enum stored_kind kind, json_t *document);

/* Changes a document to today's form, except for its number. Returns ERR_UNSUPPORTED if it has a later
 * format, and ERR_BAD_INPUT if its number is malformed, with a message about `path`. Other defects are left
 * for the reader to report. */
int stored_upgrade(enum stored_kind kind, const char *path, json_t *document, struct error *error);

/* Returns the evidence of a run that has no evidence.json, which the caller frees. Its member "unrepeatable"
 * names the checks that it cannot support. `result` is NULL if the run has none. */
json_t *stored_evidence_of(const json_t *parameters, const json_t *result);

#endif

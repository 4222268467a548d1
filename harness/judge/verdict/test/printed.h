/* printed.h: the text that a user sees of a result. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_TEST_PRINTED_H
#define ASSAY_HARNESS_JUDGE_VERDICT_TEST_PRINTED_H

#include <stdlib.h>

#include "harness/common/document.h"
#include "harness/judge/verdict/reader.h"

/* Returns the sentence and then the other lines, until the next call. */
static inline const char *printed(const json_t *result) {
  static char text[16384];
  char *remarks = result_remarks(result, REMARKS_ALL, "");
  snprintf(text, sizeof text, "%s\n%s", document_string(result, "sentence", ""), remarks);
  free(remarks);
  return text;
}

#endif

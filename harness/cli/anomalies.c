#include "harness/cli/anomalies.h"

#include <inttypes.h>
#include <string.h>

#include "harness/check/checked.h"
#include "harness/common/document.h"

/* Maximum number of operations to print from a counterexample that could not be minimised. */
#define SHOWN_MAX 30

static void append_example(struct bytes *text, const struct history *counterexample,
                           const char *explanation) {
  history_print(counterexample, SHOWN_MAX, "; --counterexample OUT writes them", text);
  bytes_append_format(text, "%s\n", explanation);
}

static void append_share(struct bytes *text, const struct check_result *result, uint32_t count) {
  char some[COUNT_TEXT_SIZE], all[COUNT_TEXT_SIZE];
  if (result->survey.parts == 0) {
    bytes_append_format(text, "%s found", count_text(count, some));
    return;
  }
  bytes_append_format(text, "%s of %s %s%s", count_text(count, some), count_text(result->survey.parts, all),
                      result->key_count > 0 ? "key" : "part", result->survey.parts == 1 ? "" : "s");
}

void anomalies_append(struct bytes *text, const struct check_result *result) {
  const struct survey *survey = &result->survey;
  assert(result->counterexample && result->explanation);
  if (survey->count == 0)
    append_example(text, result->counterexample, result->explanation);
  for (uint32_t i = 0; i < survey->count; i++) {
    const struct anomaly_kind *kind = &survey->kinds[i];
    bytes_append_format(
        text, "\n%s: ", anomaly_title(kind->anomaly ?: "violation without a name", kind->phenomenon).text);
    if (anomaly_is_rule(kind->anomaly))
      bytes_append_format(text, "%s found", COUNT_TEXT(kind->count));
    else
      append_share(text, result, kind->count);
    bytes_append_u8(text, '\n');
    append_example(text, kind->counterexample, kind->explanation);
  }
  if (survey->undecided > 0 && survey->parts == 0) {
    bytes_append_format(text, "\nThe time ran out, so the list may be incomplete; raise --time-budget\n");
  } else if (survey->undecided > 0) {
    bytes_append_format(text, "\nundecided: ");
    append_share(text, result, survey->undecided);
    bytes_append_format(text, ", so the list may be incomplete; raise --time-budget or --memory-budget\n");
  }
}

void anomalies_add(json_t *object, const struct check_result *result) {
  json_t *list = json_array();
  for (uint32_t i = 0; i < result->survey.count; i++) {
    const struct anomaly_kind *kind = &result->survey.kinds[i];
    json_array_append_new(list,
                          json_pack("{s:s?, s:s*, s:I, s:o, s:s}", "anomaly", kind->anomaly, "phenomenon",
                                    kind->phenomenon, "count", (json_int_t)kind->count, "counterexample",
                                    checked_indexes(kind->counterexample), "explanation", kind->explanation));
  }
  json_object_set_new(object, "anomalies", list);
  json_object_set_new(object, "undecided_parts",
                      result->verdict == VERDICT_UNKNOWN ? json_null()
                                                         : json_integer(result->survey.undecided));
}

int anomalies_save(const struct check_result *result, const char *path, struct error *error) {
  int status = history_save(result->counterexample, path, error);
  for (uint32_t i = 1; i < result->survey.count && status == 0; i++) {
    struct bytes name = {0};
    bytes_append_format(&name, "%s.%" PRIu32, path, i + 1);
    status = history_save(result->survey.kinds[i].counterexample, (const char *)name.data, error);
    bytes_free(&name);
  }
  return status;
}

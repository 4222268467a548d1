#include "harness/store/result.h"

const char *const run_class_names[] = {"invalid", "failed", "unknown", "vacuous", "valid"};

unsigned name_index(const char *name, const char *const *names, unsigned count, unsigned otherwise) {
  for (unsigned i = 0; i < count; i++)
    if (strcmp(name, names[i]) == 0)
      return i;
  return otherwise;
}

bool result_has_verdict(const json_t *result) {
  return json_object_get(result, "verdict") != NULL;
}

const char *result_verdict_name(const json_t *result, const char *otherwise) {
  return document_string(result, "verdict", otherwise);
}

enum run_class result_verdict(const json_t *result) {
  return INDEX_OF(result_verdict_name(result, ""), run_class_names, RUN_FAILED);
}

bool result_is_invalid(const json_t *result) {
  return result_verdict(result) == RUN_INVALID;
}

int verdict_result_exit_code(const json_t *result) {
  static const int codes[RUN_CLASSES] = {EXIT_INVALID, EXIT_HARNESS, EXIT_UNKNOWN, EXIT_UNKNOWN, EXIT_VALID};
  return codes[result_verdict(result)];
}

enum run_class result_history_verdict(const json_t *result) {
  return INDEX_OF(document_string(result, "history_verdict", ""), run_class_names, RUN_FAILED);
}

const char *result_violation_name(const json_t *result) {
  return document_string(result, "violation", "");
}

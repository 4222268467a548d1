#include "harness/settings/probe.h"

#include <ctype.h>

bool probe_finding(const json_t *event, size_t index, struct probe_finding *finding) {
  static const char *const results[] = {"works", "failed", "unsupported", "ignored", "violated"};
  const json_t *one = json_array_get(json_object_get(event, "findings"), index);
  *finding =
      (struct probe_finding){PROBE_FAILED, document_string(one, "shape", "?"),
                             document_string(one, "leave_out", "?"), document_string(one, "message", "?")};
  for (size_t i = 0; i < ARRAY_SIZE(results); i++)
    if (strcmp(document_string(one, "result", ""), results[i]) == 0)
      finding->result = (enum probe_result)i;
  return one != NULL;
}

bool probe_leaves_out(const struct probe_finding *finding) {
  return finding->result == PROBE_UNSUPPORTED || finding->result == PROBE_IGNORED;
}

void probe_add_client_flags(const json_t *event, struct words *words) {
  struct probe_finding finding;
  for (size_t i = 0; probe_finding(event, i, &finding); i++)
    if (probe_leaves_out(&finding))
      words_add(words, "--leave-out=%s", finding.leave_out);
}

bool probe_has_violation(const json_t *event) {
  struct probe_finding finding;
  for (size_t i = 0; probe_finding(event, i, &finding); i++)
    if (finding.result >= PROBE_IGNORED)
      return true;
  return false;
}

void probe_append_findings(const json_t *event, struct bytes *text) {
  struct probe_finding finding;
  struct bytes names = {0};
  for (size_t i = 0; probe_finding(event, i, &finding); i++) {
    assert(finding.message[0] != '\0');
    if (finding.result == PROBE_FAILED || finding.result >= PROBE_IGNORED)
      bytes_append_format(text, " %c%s.", toupper((unsigned char)finding.message[0]), finding.message + 1);
    if (finding.result >= PROBE_IGNORED &&
        !(names.data && strstr((const char *)names.data, finding.leave_out)))
      bytes_append_format(&names, "%s%s", names.size > 0 ? "," : "", finding.leave_out);
  }
  if (names.data)
    bytes_append_format(
        text, " To accept that, use --leave-out %s.",
        strcmp((const char *)names.data, "cas:swap,cas:create") == 0 ? "cas" : (const char *)names.data);
  bytes_free(&names);
}

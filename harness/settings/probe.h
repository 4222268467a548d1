/* probe.h: reads what `assay-s3 probe` or `assay-posix probe` has found before the load. That is one event of
 * events.jsonl:
 *
 *   {"event": "probe", "findings": [{"shape": …, "result": …, "message": …, "leave_out": …}, …],
 *    "variables": {NAME: VALUE, …}, "error": …}
 *
 * The clients get the variables. An error, which is optional, ends the run. All functions accept NULL for the
 * event. */
#ifndef ASSAY_HARNESS_SETTINGS_PROBE_H
#define ASSAY_HARNESS_SETTINGS_PROBE_H

#include "base/containers/words.h"
#include "harness/common/document.h"

enum probe_result {
  PROBE_WORKS,  /* The client must adapt to the store. */
  PROBE_FAILED, /* The trial proved nothing, so the load must show that the feature works. */
  PROBE_UNSUPPORTED,
  PROBE_IGNORED, /* This and the next make the run invalid. */
  PROBE_VIOLATED,
};

struct probe_finding {
  enum probe_result result;
  const char *shape; /* A situation, such as "cas:swap" */
  const char
      *leave_out; /* The least that --leave-out must name to avoid the finding, such as "cas:multipart" */
  const char *message;
};

/* Returns false after the last finding. The strings belong to the event. */
bool probe_finding(const json_t *event, size_t index, struct probe_finding *finding);

/* Returns true if the load does without the feature. */
bool probe_leaves_out(const struct probe_finding *finding);
void probe_add_client_flags(const json_t *event, struct words *words);

bool probe_has_violation(const json_t *event);

/* Appends a space and a sentence for each violation and failure, and then the flag that avoids the
 * violations. */
void probe_append_findings(const json_t *event, struct bytes *text);

#endif

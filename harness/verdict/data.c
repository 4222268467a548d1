/* data.c: the verdict on the file data of the workload `data`. */
#include "harness/document.h"
#include "harness/verdict/internal.h"

static bool has_final_read(const struct run_evidence *evidence) {
  return settings_writes_data(evidence->settings) &&
         evidence->timeline->data.clients == evidence->settings->client_processes;
}

void append_data_counts(const struct run_evidence *evidence, struct decision *decision) {
  const struct timeline_data *data = &evidence->timeline->data;
  char intact[COUNT_TEXT_SIZE], lost[COUNT_TEXT_SIZE], unread[COUNT_TEXT_SIZE];
  if (has_final_read(evidence))
    append_text(decision, " Files with data: %s intact, %s lost, %s unread.",
                count_text(data->intact, intact), count_text(data->lost, lost),
                count_text(data->unread, unread));
}

bool decide_data_lost(const struct run_evidence *evidence, struct decision *decision) {
  const char *loss = evidence->timeline->data.loss;
  if (loss[0] == '\0')
    return false;
  conclude(decision, VERDICT_INVALID, VIOLATION_DATA);
  append_text(decision, "Lost file data: %s.", loss);
  append_data_counts(evidence, decision);
  append_history_verdict(evidence, decision);
  return true;
}

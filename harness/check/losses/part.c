#include "harness/check/losses/part.h"

#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"

struct part part_whole(const struct history *history, int64_t read_ns) {
  return (struct part){history, read_ns, .acknowledged_until_ns = INT64_MAX, .begun_until_ns = INT64_MAX,
                       .node = ALL_NODES};
}

static bool includes_read(const struct part *part, const struct operation *read) {
  if (part->node != ALL_NODES && read->node != part->node)
    return false;
  if (part->first_read && read < part->first_read)
    return false;
  return !part->last_read || read == part->last_read ||
         read->complete_time_ns < part->last_read->invoke_time_ns;
}

static enum outcome outcome_in(const struct part *part, const struct operation *operation) {
  if (operation->invoke_time_ns >= part->read_ns)
    return includes_read(part, operation) ? operation->outcome : OUTCOME_INFO;
  if (operation->invoke_time_ns > part->begun_until_ns)
    return OUTCOME_FAIL;
  if (operation->outcome == OUTCOME_OK && operation->complete_time_ns > part->acknowledged_until_ns)
    return OUTCOME_INFO;
  return operation->outcome;
}

struct part_counts part_count(const struct part *part) {
  const struct history *history = part->history;
  struct history view = *history;
  const size_t size = history->count * sizeof *history->operations;
  view.operations = memcpy(xmalloc(size), history->operations, size);
  for (size_t i = 0; i < history->count; i++)
    view.operations[i].outcome = outcome_in(part, &history->operations[i]);
  json_t *losses = losses_count(&view, part->read_ns);
  const struct part_counts counts = {document_integer(losses, "lost", 0) -
                                         document_integer(losses, "lost_unacknowledged", 0),
                                     document_integer(losses, "unexpected", 0)};
  assert(counts.lost >= 0);
  json_decref(losses);
  free(view.operations);
  return counts;
}

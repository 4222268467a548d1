/* split.h: puts the split brain that a headline names into the pictures.
 *
 * The timeline knows a primary only from the first poll that saw it, or not at all. The diagnosis also counts
 * the writes that a node acknowledged, so its split brain can begin earlier than the timeline shows. */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_SPLIT_H
#define ASSAY_HARNESS_REPORT_HISTORY_SPLIT_H

#include <jansson.h>

#include "harness/store/timeline/timeline.h"

/* Returns {"from", "to", "nodes"} with times since the start of the load, or JSON null if the diagnosis names
 * no split brain. */
json_t *split_of(const json_t *diagnosis);

/* Returns a copy of the timeline in which both nodes are primary throughout that split brain. The copy shares
 * everything but `leaderships`, which the caller frees. */
struct timeline split_add_to_timeline(const struct timeline *timeline, const json_t *diagnosis,
                                      int64_t zero_ns);

#endif

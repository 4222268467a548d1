#include "harness/report/history/split.h"

#include <stdlib.h>
#include <sys/param.h>

#include "harness/common/document.h"
#include "harness/store/timeline/leaderships.h"

#define POLL_MAX_NS NS_PER_S
#define TIME_MAX_NS (INT64_MAX / 4) /* Sums with the times of a damaged result must not overflow. */

static int64_t time_of(const json_t *object, const char *member, int64_t otherwise) {
  return MAX(-TIME_MAX_NS, MIN(document_integer(object, member, otherwise), TIME_MAX_NS));
}

/* A diagnosis has either a response with the competing leader, or two primaries. Older ones lack the overlap.
 */
json_t *split_of(const json_t *diagnosis) {
  const json_t *primaries = json_object_get(diagnosis, "primaries"),
               *competitor = json_object_get(diagnosis, "rival"),
               *answer = json_object_get(diagnosis, "answer"),
               *overlap = json_object_get(diagnosis, "overlap"),
               *first = competitor ? answer : json_array_get(primaries, 0),
               *second = competitor ?: json_array_get(primaries, 1);
  if (!document_is(diagnosis, "kind", "split-brain") || !first || !second)
    return json_null();
  const int64_t from_ns = time_of(overlap, "from_ns", time_of(second, "since_ns", 0)),
                to_ns = competitor ? time_of(answer, "at_ns", from_ns) : time_of(overlap, "to_ns", from_ns);
  return json_pack("{s:I, s:I, s:[I, I]}", "from", (json_int_t)from_ns, "to", (json_int_t)MAX(from_ns, to_ns),
                   "nodes", (json_int_t)document_integer(first, "node", 0),
                   (json_int_t)document_integer(second, "node", 0));
}

static bool is_of_group(const struct timeline_leadership *claim, const char *group) {
  return !group || (claim->group && strcmp(claim->group, group) == 0);
}

/* Widens the node's claim that overlaps the period or that the next poll saw, or else adds one. */
static void add_service(struct timeline *timeline, int32_t node, const char *group, int64_t from_ns,
                        int64_t to_ns) {
  for (size_t i = 0; i < timeline->leadership_count; i++) {
    struct timeline_leadership *claim = &timeline->leaderships[i];
    const bool overlaps = claim->from_ns <= to_ns + POLL_MAX_NS &&
                          (claim->last_ns == 0 || MAX(claim->last_ns, claim->gone_ns) >= from_ns);
    if (leaderships_node(claim->node) != node || !is_of_group(claim, group) || !overlaps)
      continue;
    claim->from_ns = MIN(claim->from_ns, from_ns);
    claim->last_ns = claim->last_ns == 0 ? 0 : MAX(claim->last_ns, to_ns);
    claim->gone_ns = claim->gone_ns == 0 ? 0 : MAX(claim->gone_ns, to_ns);
    return;
  }
  struct timeline_leadership *added = &timeline->leaderships[timeline->leadership_count++];
  *added = (struct timeline_leadership){
      .from_ns = from_ns, .last_ns = to_ns, .gone_ns = to_ns + 1, .group = group};
  snprintf(added->node, sizeof added->node, "n%d", node);
}

struct timeline split_add_to_timeline(const struct timeline *timeline, const json_t *diagnosis,
                                      int64_t zero_ns) {
  struct timeline copy = *timeline;
  json_t *split = split_of(diagnosis);
  copy.leaderships = xcalloc(timeline->leadership_count + 2, sizeof *copy.leaderships);
  for (size_t i = 0; i < timeline->leadership_count; i++)
    copy.leaderships[i] = timeline->leaderships[i];
  /* With terms, the responses in the history already widen the bars. A timeline that has only changes of the
   * primary would lose those to the first claim. */
  const bool has_claims = timeline->leadership_count > 0 || timeline->primary_count == 0;
  for (size_t i = 0; i < 2 && json_is_object(split) && timeline->counts_terms && has_claims; i++) {
    const json_t *primary = json_array_get(json_object_get(diagnosis, "primaries"), i);
    const int64_t from_ns = document_integer(split, "from", 0);
    if (primary)
      add_service(&copy, (int32_t)document_integer(primary, "node", 0),
                  document_string(diagnosis, "group", nullptr),
                  zero_ns + (i == 0 ? MIN(time_of(primary, "since_ns", from_ns), from_ns) : from_ns),
                  zero_ns + document_integer(split, "to", 0));
  }
  json_decref(split);
  return copy;
}

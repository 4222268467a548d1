#include "harness/store/timeline/groups.h"

#include "harness/common/document.h"
#include "harness/store/timeline/leaderships.h"
#include "nemesis/nemesis.h"

typedef bool pair_test(const struct timeline *timeline, const struct timeline_leadership *earlier,
                       const struct timeline_leadership *later);

/* Finds the first two leaderships of one group, at different nodes, that pass the test. */
static bool find_pair(const struct timeline *timeline, const char *group, pair_test *test,
                      const struct timeline_leadership *pair[2]) {
  for (size_t i = 0; i < timeline->leadership_count; i++) {
    pair[1] = &timeline->leaderships[i];
    for (pair[0] = timeline->leaderships; pair[1]->group == group && pair[0] < pair[1]; pair[0]++)
      if (pair[0]->group == group && strcmp(pair[0]->node, pair[1]->node) != 0 &&
          test(timeline, pair[0], pair[1]))
        return true;
  }
  return false;
}

static bool lasts_until(const struct timeline_leadership *leadership, int64_t time_ns) {
  return leadership->gone_ns == 0 || leadership->gone_ns > time_ns;
}

static bool overlap(const struct timeline *timeline, const struct timeline_leadership *earlier,
                    const struct timeline_leadership *later) {
  (void)timeline;
  return earlier->last_ns == 0 || earlier->last_ns > later->from_ns;
}

static bool share_term(const struct timeline *timeline, const struct timeline_leadership *earlier,
                       const struct timeline_leadership *later) {
  (void)timeline;
  return earlier->group_term >= 0 && earlier->group_term == later->group_term;
}

/* No fault can have caused two primaries that preceded the first one, or that were never anything else. */
static bool are_steady(const struct timeline *timeline, const struct timeline_leadership *earlier,
                       const struct timeline_leadership *later) {
  const struct timeline_fault *first = timeline_next_fault(timeline, INT64_MIN);
  const int64_t at_ns = first ? timeline_fault_began_ns(first) : timeline->load_began_ns + NS_PER_S;
  const bool precede = later->from_ns < at_ns && lasts_until(earlier, at_ns) && lasts_until(later, at_ns);
  return overlap(timeline, earlier, later) &&
         (precede || !(json_object_get(timeline->standbys, earlier->node) ||
                       json_object_get(timeline->standbys, later->node)));
}

/* A deposed leader can claim its role again when it resumes or restarts, until it learns of its successor. */
static bool is_stale(const struct timeline_leadership *claim, const struct timeline_leadership *current) {
  if (claim->group_term >= 0 && current->group_term >= 0)
    return claim->group_term <= current->group_term;
  return claim->is_repeated && lasts_until(current, claim->from_ns);
}

static void note_vacancy(struct timeline *timeline, const struct timeline_leadership *old,
                         const struct timeline_leadership *next) {
  if (old->gone_ns != 0 && next->from_ns - old->gone_ns > timeline->longest_without_primary_ns)
    timeline->longest_without_primary_ns = next->from_ns - old->gone_ns;
}

/* Appends the claim to `primaries` if it gives its group another leader. */
static void take_claim(struct timeline *timeline, const struct timeline_leadership *claim) {
  struct timeline_primary *current = NULL;
  for (size_t i = timeline->primary_count; claim->group && !current && i-- > 0;)
    if (timeline->primaries[i].claim->group == claim->group)
      current = &timeline->primaries[i];
  if (current && strcmp(current->node, claim->node) == 0) {
    note_vacancy(timeline, current->claim, claim);
    timeline->elections += claim->group_term > current->claim->group_term;
    current->claim = claim;
    return;
  }
  if (current ? is_stale(claim, current->claim) : claim->is_repeated)
    return;
  assert(timeline->primary_count < timeline->leadership_count);
  struct timeline_primary *next = &timeline->primaries[timeline->primary_count++];
  *next = (struct timeline_primary){claim->from_ns, .term = timeline->primary_count, .claim = claim,
                                    .previous = current};
  memcpy(next->node, claim->node, sizeof next->node);
  if (!current)
    return;
  timeline->elections++;
  current->replaced_ns = claim->from_ns;
  note_vacancy(timeline, current->claim, claim);
}

void groups_derive(struct timeline *timeline) {
  const struct timeline_leadership *pair[2];
  timeline->has_unnamed_groups =
      !timeline->groups && timeline->counts_terms && find_pair(timeline, NULL, are_steady, pair);
  if (!timeline->groups && !timeline->has_unnamed_groups)
    return;
  timeline->primaries =
      xrealloc(timeline->primaries, timeline->leadership_count * sizeof *timeline->primaries);
  timeline->primary_count = timeline->elections = 0;
  for (size_t i = 0; i < timeline->leadership_count; i++)
    take_claim(timeline, &timeline->leaderships[i]);
}

unsigned groups_leaders_at(const struct timeline *timeline, int64_t at_ns) {
  unsigned leaders = 0;
  assert(timeline->groups);
  for (size_t i = 0; i < timeline->primary_count && timeline->primaries[i].time_ns <= at_ns; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    const int32_t node = leaderships_node(primary->node);
    if ((primary->replaced_ns == 0 || primary->replaced_ns > at_ns) && lasts_until(primary->claim, at_ns) &&
        node > 0 && node <= CLUSTER_NODES_MAX)
      leaders |= 1u << node;
  }
  return leaders;
}

bool groups_is_contested(const struct timeline *timeline, const char *group) {
  const struct timeline_leadership *pair[2];
  return find_pair(timeline, group, overlap, pair);
}

bool groups_find_shared_term(const struct timeline *timeline, const struct timeline_leadership *pair[2]) {
  const char *group;
  const json_t *unused;
  json_object_foreach(timeline->groups, group, unused) {
    if (find_pair(timeline, group, share_term, pair))
      return true;
  }
  return false;
}

#include "harness/check/split_brain.h"

#include <stdlib.h>
#include <string.h>

#include "harness/store/timeline/groups.h"
#include "harness/store/timeline/leaderships.h"
#include "nemesis/nemesis.h"
#include "workloads/workloads.h"

#define SAMPLE_MIN 10 /* Acknowledged writes, and refused ones, that show who accepts writes */
#define LAST_WRITES 100
#define PAUSED_MIN_NS (10 * NS_PER_MS) /* Saves looking up the faults for most operations */
#define GAP_MAX_NS                                                                                           \
  NS_PER_S /* Without a claim, a node may have lost the role between writes this far apart. */
#define DETECTION_NS (2 * NS_PER_S) /* A primary may serve this long before there is evidence of it. */

/* A series of operations that one node served as the primary. */
struct service {
  int32_t node;
  const char *group;                       /* NULL unless the system has shards */
  const struct timeline_leadership *claim; /* The one around the last operation, or NULL */
  int64_t first_start_ns, first_end_ns, last_start_ns, last_end_ns;
};

struct services {
  const struct history *history;
  const struct timeline *timeline;
  struct service *items; /* For each group, in the order of their first invocations */
  size_t count, capacity;
  const char *group;              /* The one that is being listed */
  const struct operation *missed; /* See find_missed_write() */
};

static bool is_at_node(const struct operation *operation) {
  return operation->node >= 1 && operation->node <= CLUSTER_NODES_MAX;
}

static bool is_acknowledged_write(const struct operation *operation) {
  return is_at_node(operation) && operation->outcome == OUTCOME_OK && workload_is_recorded_write(operation);
}

static bool is_refused_write(const struct operation *operation) {
  return is_at_node(operation) && operation->outcome == OUTCOME_FAIL &&
         !operation_observes_state(operation) && workload_is_recorded_write(operation);
}

static int64_t first_fault_ns(const struct timeline *timeline) {
  const struct timeline_fault *first = timeline_next_fault(timeline, INT64_MIN);
  return first ? first->installed_ns : INT64_MAX;
}

/* Returns true if one node gave all results until the first fault. */
static bool only_primaries_answer(const struct history *history, const struct timeline *timeline) {
  const int64_t until_ns = first_fault_ns(timeline);
  unsigned nodes = 0;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (is_at_node(at) && at->outcome == OUTCOME_OK && at->complete_time_ns < until_ns)
      nodes |= 1u << at->node;
  return __builtin_popcount(nodes) == 1;
}

/* Returns true if one node took all writes until the first fault, while others refused them. Followers that
 * were only slow to start take writes at the end. */
static bool only_primaries_write(const struct history *history, const struct timeline *timeline) {
  const int64_t until_ns = first_fault_ns(timeline);
  size_t acknowledged = 0, refused = 0;
  unsigned writers = 0, last_writers = 0;
  for (size_t i = 0; i < history->count && history->operations[i].invoke_time_ns < until_ns; i++) {
    const struct operation *operation = &history->operations[i];
    refused += writers != 0 && is_refused_write(operation) && !(writers >> operation->node & 1);
    if (is_acknowledged_write(operation) && operation->complete_time_ns < until_ns) {
      writers |= 1u << operation->node;
      acknowledged++;
    }
  }
  for (size_t i = history->count, seen = 0; i-- > 0 && seen < LAST_WRITES;)
    if (is_acknowledged_write(&history->operations[i])) {
      last_writers |= 1u << history->operations[i].node;
      seen++;
    }
  return __builtin_popcount(writers) == 1 && acknowledged >= SAMPLE_MIN && refused >= SAMPLE_MIN &&
         __builtin_popcount(last_writers) <= 2;
}

/* Returns a pause of the operation's node that ended while the operation was in progress, or NULL. */
static const struct timeline_fault *find_pause(const struct timeline *timeline,
                                               const struct operation *operation) {
  if (operation->complete_time_ns - operation->invoke_time_ns < PAUSED_MIN_NS)
    return NULL;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (fault->healed_ns > operation->invoke_time_ns && fault->healed_ns <= operation->complete_time_ns &&
        timeline_fault_hits(timeline, fault, operation->node) &&
        strcmp(timeline_fault_effect(timeline, fault, operation->node) ?: "", "paused") == 0)
      return fault;
  }
  return NULL;
}

/* A primary that resumes acknowledges the writes that it had in hand, which is harmless if its successor has
 * them. Returns such a write of the counterexample if the successor gave the wrong result, or NULL. */
static const struct operation *find_missed_write(const struct timeline *timeline,
                                                 const struct history *counterexample,
                                                 const struct operation *wrong) {
  for (size_t i = 0; i < counterexample->count; i++) {
    const struct operation *write = &counterexample->operations[i];
    const struct timeline_fault *pause = is_acknowledged_write(write) ? find_pause(timeline, write) : NULL;
    if (pause && write->node != wrong->node &&
        leaderships_node(timeline_primary_at(timeline, pause->installed_ns)) == write->node &&
        leaderships_node(timeline_primary_at(timeline, pause->healed_ns)) == wrong->node)
      return write;
  }
  return NULL;
}

static bool is_like_missed(const struct services *services, const struct operation *operation) {
  const struct operation *missed = services->missed;
  return missed && operation->node == missed->node &&
         find_pause(services->timeline, operation) == find_pause(services->timeline, missed);
}

/* Returns the earliest time at which the node can have decided the result. */
static int64_t start_ns(const struct services *services, const struct operation *operation) {
  const struct timeline_fault *pause = find_pause(services->timeline, operation);
  return pause && (pause->installed_ns <= operation->invoke_time_ns || is_like_missed(services, operation))
             ? pause->healed_ns
             : operation->invoke_time_ns;
}

/* `current` is the index plus 1 of the node's last service, or 0. */
static void extend(struct services *services, size_t *current, const struct operation *operation,
                   const struct timeline_leadership *claim) {
  const int64_t end_ns = operation->complete_time_ns, began_ns = start_ns(services, operation);
  struct service *last = *current > 0 ? &services->items[*current - 1] : NULL;
  /* Another node may have led during a pause, even one too short to interrupt the claim. */
  const bool has_resumed = last && began_ns > operation->invoke_time_ns && began_ns > last->first_start_ns;
  const bool continues =
      last && !has_resumed &&
      (claim && last->claim ? claim == last->claim : began_ns - last->last_start_ns < GAP_MAX_NS);
  if (!continues) {
    ARRAY_MAKE_ROOM(services->items, services->count, services->capacity);
    last = &services->items[services->count++];
    *last = (struct service){.node = operation->node,
                             .group = services->group,
                             .first_start_ns = began_ns,
                             .first_end_ns = end_ns};
    *current = services->count;
  }
  last->claim = claim;
  last->last_start_ns = began_ns > last->last_start_ns ? began_ns : last->last_start_ns;
  last->last_end_ns = end_ns > last->last_end_ns ? end_ns : last->last_end_ns;
}

static void list_group(struct services *services) {
  const struct timeline *timeline = services->timeline;
  const bool trusts_writes = !services->group && only_primaries_write(services->history, timeline),
             trusts_reads = !services->group && only_primaries_answer(services->history, timeline);
  const struct timeline_leadership *claims[CLUSTER_NODES_MAX + 1] = {0};
  size_t current[CLUSTER_NODES_MAX + 1] = {0}, next = 0;
  for (size_t i = 0; i < services->history->count; i++) {
    const struct operation *operation = &services->history->operations[i];
    for (; next < timeline->leadership_count &&
           timeline->leaderships[next].from_ns <= operation->invoke_time_ns;
         next++) {
      const int32_t node = leaderships_node(timeline->leaderships[next].node);
      if (!services->group || timeline->leaderships[next].group == services->group)
        claims[node > 0 && node <= CLUSTER_NODES_MAX ? node : 0] = &timeline->leaderships[next];
    }
    if (!is_at_node(operation))
      continue;
    const struct timeline_leadership *claim = claims[operation->node];
    if (claim && claim->last_ns != 0 && claim->last_ns < operation->complete_time_ns)
      claim = NULL;
    if (is_acknowledged_write(operation) ? claim || trusts_writes || is_like_missed(services, operation)
                                         : claim && trusts_reads && operation->outcome == OUTCOME_OK)
      extend(services, &current[operation->node], operation, claim);
    else if (!claim && is_refused_write(operation))
      current[operation->node] = 0;
  }
}

static void list_services(struct services *services) {
  const struct timeline *timeline = services->timeline;
  const json_t *unused;
  if (!timeline_has_shards(timeline)) {
    list_group(services);
    return;
  }
  json_object_foreach(timeline->groups, services->group, unused) {
    if (groups_is_contested(timeline, services->group))
      list_group(services);
  }
}

/* Returns true if one node served before and after the first operation of the other, which no leadership
 * transfer explains. */
static bool surrounds(const struct service *earlier, const struct service *later) {
  return earlier->node != later->node && earlier->first_end_ns < later->first_start_ns &&
         later->first_end_ns < earlier->last_start_ns;
}

/* Returns true if each node served a request that began after both had responded. */
static bool interleave(const struct service *earlier, const struct service *later) {
  const int64_t both_ns =
      earlier->first_end_ns > later->first_end_ns ? earlier->first_end_ns : later->first_end_ns;
  return earlier->node != later->node && earlier->first_start_ns <= later->first_start_ns &&
         both_ns < earlier->last_start_ns && both_ns < later->last_start_ns;
}

/* Returns false if the two did not serve at once. Does not count the writes. */
static bool overlap(const struct service *earlier, const struct service *later, struct split_brain *split) {
  const int64_t to_ns = earlier->last_end_ns < later->last_end_ns ? earlier->last_end_ns : later->last_end_ns;
  *split =
      (struct split_brain){{{earlier->node, earlier->first_end_ns, 0}, {later->node, later->first_end_ns, 0}},
                           later->first_start_ns,
                           to_ns > later->first_end_ns ? to_ns : later->first_end_ns,
                           later->group};
  return earlier->group == later->group && (surrounds(earlier, later) || interleave(earlier, later));
}

static bool has_answered(const struct history *counterexample, int32_t node, int64_t since_ns) {
  for (size_t i = 0; i < counterexample->count; i++)
    if (counterexample->operations[i].node == node &&
        counterexample->operations[i].complete_time_ns >= since_ns)
      return true;
  return false;
}

static void count_writes(const struct history *history, struct split_brain *split) {
  assert(split->primaries[0].node != split->primaries[1].node);
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    for (size_t i = 0; i < ARRAY_SIZE(split->primaries); i++)
      split->primaries[i].writes += at->node == split->primaries[i].node &&
                                    at->complete_time_ns >= split->from_ns &&
                                    at->complete_time_ns <= split->to_ns && is_acknowledged_write(at);
}

bool split_brain_find(const struct history *history, const struct timeline *timeline,
                      const struct history *counterexample, int64_t since_ns, const struct operation *wrong,
                      struct split_brain *found) {
  struct services services = {
      .history = history, .timeline = timeline, .missed = find_missed_write(timeline, counterexample, wrong)};
  int best = 0; /* How many of the two nodes are in the counterexample */
  list_services(&services);
  for (size_t i = 0; i < services.count; i++) {
    const struct service *later = &services.items[i];
    if (later->first_start_ns > wrong->complete_time_ns + DETECTION_NS ||
        later->last_end_ns < since_ns - DETECTION_NS)
      continue;
    for (const struct service *earlier = services.items; earlier < services.items + services.count;
         earlier++) {
      struct split_brain split;
      if (!overlap(earlier, later, &split))
        continue;
      const int involved = has_answered(counterexample, earlier->node, since_ns) +
                           has_answered(counterexample, later->node, since_ns);
      const bool is_within = later->first_start_ns <= wrong->complete_time_ns && split.to_ns >= since_ns;
      if (involved <= best || split.to_ns < since_ns - DETECTION_NS ||
          ((!is_within || split.group) && involved < 2))
        continue;
      best = involved;
      *found = split;
    }
  }
  free(services.items);
  if (best > 0)
    count_writes(history, found);
  return best > 0;
}

bool split_brain_find_writers(const struct history *history, const struct timeline *timeline,
                              struct split_brain *found) {
  struct services services = {.history = history, .timeline = timeline};
  bool is_found = false;
  list_services(&services);
  for (size_t later = 0; later < services.count && !is_found; later++)
    for (size_t earlier = 0; earlier < services.count && !is_found; earlier++)
      if (overlap(&services.items[earlier], &services.items[later], found)) {
        count_writes(history, found);
        is_found = found->primaries[0].writes > 0 && found->primaries[1].writes > 0;
      }
  free(services.items);
  return is_found;
}

#include "harness/store/timeline/leaderships.h"

#include <stdlib.h>
#include <string.h>

#include "checker/checker.h"

int32_t leaderships_node(const char *name) {
  char *end;
  if (name[0] != 'n' || name[1] < '1' || name[1] > '9')
    return -1;
  const long number = strtol(name + 1, &end, 10);
  return *end == '\0' && number <= INT16_MAX ? (int32_t)number : -1;
}

bool leaderships_is_answer_of_node(const struct operation *operation) {
  return operation->node >= 0 && operation_observes_state(operation);
}

bool leaderships_is_answer(const struct operation *operation) {
  return operation_term(operation) != 0 && leaderships_is_answer_of_node(operation);
}

/* Merges further evidence into a leadership. */
static void join(struct leadership *leadership, const struct leadership *other) {
  leadership->since_ns = other->since_ns < leadership->since_ns ? other->since_ns : leadership->since_ns;
  leadership->last_ns = other->last_ns > leadership->last_ns ? other->last_ns : leadership->last_ns;
  leadership->elected = leadership->elected || other->elected;
  if (other->first_index != 0 &&
      (leadership->first_index == 0 || other->first_index < leadership->first_index))
    leadership->first_index = other->first_index;
}

/* Records evidence of a leadership. Consecutive records usually describe the same leadership, and are then
 * merged at once. */
static void note(struct leaderships *leaderships, struct leadership leadership) {
  struct leadership *last = leaderships->count > 0 ? &leaderships->items[leaderships->count - 1] : NULL;
  if (last && last->term != 0 && last->term == leadership.term && last->node == leadership.node &&
      last->elected == leadership.elected) {
    join(last, &leadership);
    return;
  }
  ARRAY_MAKE_ROOM(leaderships->items, leaderships->count, leaderships->capacity);
  leaderships->items[leaderships->count++] = leadership;
}

static int compare(const void *a, const void *b) {
  const struct leadership *first = a, *second = b;
  if (first->term != second->term)
    return COMPARE(first->term, second->term);
  return COMPARE(first->node, second->node) ?: COMPARE(first->since_ns, second->since_ns);
}

static void merge(struct leaderships *leaderships) {
  size_t kept = 0;
  if (leaderships->count > 0)
    qsort(leaderships->items, leaderships->count, sizeof *leaderships->items, compare);
  for (size_t i = 0; i < leaderships->count; i++) {
    struct leadership *last = kept > 0 ? &leaderships->items[kept - 1] : NULL;
    if (last && last->term != 0 && last->term == leaderships->items[i].term &&
        last->node == leaderships->items[i].node)
      join(last, &leaderships->items[i]);
    else
      leaderships->items[kept++] = leaderships->items[i];
  }
  leaderships->count = kept;
}

static void note_timeline(struct leaderships *leaderships, const struct timeline *timeline) {
  for (size_t i = 0; i < timeline->primary_count; i++) {
    const struct timeline_primary *primary = &timeline->primaries[i];
    const int32_t node = leaderships_node(primary->node);
    const int64_t until_ns = i + 1 < timeline->primary_count ? timeline->primaries[i + 1].time_ns : INT64_MAX;
    const uint64_t term = timeline_term(timeline, primary);
    if (node >= 0 && (term != 0 || timeline->leadership_count == 0))
      note(leaderships, (struct leadership){term, node, primary->time_ns, until_ns, true, 0});
  }
  for (size_t i = 0; i < timeline->leadership_count; i++) {
    const struct timeline_leadership *reported = &timeline->leaderships[i];
    const int32_t node = leaderships_node(reported->node);
    if (node >= 0)
      note(leaderships, (struct leadership){reported->term, node, reported->from_ns,
                                            reported->last_ns != 0 ? reported->last_ns : INT64_MAX, true, 0,
                                            reported->group});
  }
}

static struct leadership *find(const struct leaderships *leaderships, uint64_t term, int32_t node) {
  for (size_t i = 0; i < leaderships->count; i++)
    if (leaderships->items[i].term == term && leaderships->items[i].node == node)
      return &leaderships->items[i];
  return NULL;
}

/* Extends the time range of each leadership to cover the reads that its node answered in that term: a leader
 * may answer reads before its first write. */
static void add_reads(struct leaderships *leaderships, const struct history *history) {
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const int64_t at_ns = operation->complete_time_ns;
    struct leadership *leadership = leaderships_is_answer(operation)
                                        ? find(leaderships, operation_term(operation), operation->node)
                                        : NULL;
    if (leadership)
      join(leadership, &(struct leadership){.since_ns = at_ns, .last_ns = at_ns});
  }
}

void leaderships_make(struct leaderships *leaderships, const struct history *history,
                      const struct timeline *timeline, bool primary_reads) {
  *leaderships = (struct leaderships){0};
  if (timeline)
    note_timeline(leaderships, timeline);
  for (size_t i = 0; history && i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    const enum operation_kind kind = operation->arguments->kind;
    const int64_t at_ns = operation->complete_time_ns;
    if (kind != OPERATION_CALL && operation_is_mutation(kind) && leaderships_is_answer(operation))
      note(leaderships,
           (struct leadership){operation_term(operation), operation->node, at_ns, at_ns, false,
                               operation->outcome == OUTCOME_OK ? operation_commit(operation) : 0});
  }
  merge(leaderships);
  if (history && primary_reads)
    add_reads(leaderships, history);
}

void leaderships_free(struct leaderships *leaderships) {
  free(leaderships->items);
  *leaderships = (struct leaderships){0};
}

const struct leadership *leaderships_find(const struct leaderships *leaderships, uint64_t term,
                                          int32_t node) {
  return find(leaderships, term, node);
}

const struct leadership *leaderships_leader(const struct leaderships *leaderships, uint64_t term) {
  const struct leadership *leader = NULL;
  for (size_t i = 0; i < leaderships->count; i++)
    if (leaderships->items[i].term == term &&
        (!leader || (leaderships->items[i].elected && !leader->elected)))
      leader = &leaderships->items[i];
  return leader;
}

const struct leadership *leaderships_competing(const struct leaderships *leaderships, uint64_t term,
                                               int32_t node, int64_t by_ns) {
  const struct leadership *own = leaderships_find(leaderships, term, node);
  for (size_t i = leaderships->count; i-- > 0 && leaderships->items[i].term >= term;) {
    const struct leadership *other = &leaderships->items[i];
    if (other->node == node || other->since_ns > by_ns)
      continue;
    if (other->term > term || (other->last_ns >= by_ns && (other->elected || !own || !own->elected)))
      return other;
  }
  return NULL;
}

const struct leadership *leaderships_overwriting(const struct leaderships *leaderships, uint64_t term,
                                                 uint64_t index) {
  for (size_t i = 0; i < leaderships->count; i++) {
    const struct leadership *later = &leaderships->items[i];
    if (later->term > term && later->first_index != 0 && later->first_index <= index)
      return later;
  }
  return NULL;
}

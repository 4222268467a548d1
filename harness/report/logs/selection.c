/* selection.c: chooses a few hundred lines of each log. A line that a server prints all the time explains
 * nothing, so rare kinds of lines come first. */
#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "harness/report/logs/internal.h"

#define SHAPE_BYTES 600    /* Of a line, that decide its shape */
#define SIMILAR_MAX 3      /* Lines of one shape and node between two events */
#define RARE_MAX 10        /* How often all nodes together may have logged a shape that is rare */
#define OPERATIONS_MAX 16  /* The last ones of a counterexample, whose lines are kept */
#define TRACKED_MAX 500000 /* Shapes, and candidates of one node and reason */

enum reason { NAMES_KEY, IS_NEAR, IS_RARE, REASONS };

/* For each node */
static const size_t limits[REASONS] = {[NAMES_KEY] = 500, [IS_NEAR] = 200, [IS_RARE] = 20};

struct candidate {
  int64_t offset, distance;
  uint64_t shape;
  bool is_notable;
  size_t frequency; /* Of the shape; 0 until all logs are read, and for a line that names a key */
};

struct candidates {
  struct candidate *all;
  size_t count, capacity;
};

struct tally {
  uint64_t shape;
  size_t count;
  /* The last node and interval between events in which it occurred, and how often it did there */
  size_t node, interval, repeats;
};

struct selector {
  const struct logs_source *source;
  const struct moments *moments;
  const struct logs_events *events;
  struct hash_table tallies;
  struct candidates candidates[CLUSTER_NODES_MAX][REASONS];
};

/* Lines have the same shape if they differ only in words with digits, such as times and ids. */
static uint64_t shape_of(struct text line) {
  const size_t size = MIN(line.size, SHAPE_BYTES);
  uint64_t shape = 0, word = 0;
  bool has_digit = false;
  for (size_t i = 0; i <= size; i++) {
    const unsigned char byte = i < size ? (unsigned char)line.data[i] : ' ';
    if (isalnum(byte) || byte > 127) {
      word = word * 131 + byte;
      has_digit |= isdigit(byte) != 0;
    } else {
      shape = has_digit || word == 0 ? shape : hash_word(shape ^ word);
      word = 0;
      has_digit = false;
    }
  }
  return shape;
}

/* Ids without digits give each line its own shape. Errors and leaders must not drown in those. */
static bool is_notable(struct text line) {
  static const char stems[][5] = {"erro", "warn", "fata", "pani", "lead", "mast", "prim", "elec", "roll"};
  for (size_t at = 0; at + 4 <= MIN(line.size, SHAPE_BYTES); at++) {
    if (!isalpha((unsigned char)line.data[at]) || (at > 0 && isalpha((unsigned char)line.data[at - 1])))
      continue;
    for (size_t i = 0; i < ARRAY_SIZE(stems); i++)
      if ((line.data[at] | ' ') == stems[i][0] && strncasecmp(line.data + at, stems[i], 4) == 0)
        return true;
  }
  return false;
}

static int by_worth(const void *a, const void *b) {
  const struct candidate *first = a, *second = b;
  return COMPARE(first->frequency, second->frequency) ?: COMPARE(second->is_notable, first->is_notable) ?: COMPARE(first->distance, second->distance) ?: COMPARE(first->offset, second->offset);
}

static void keep_best(struct candidates *candidates, size_t limit) {
  if (candidates->count <= limit)
    return;
  qsort(candidates->all, candidates->count, sizeof *candidates->all, by_worth);
  candidates->count = limit;
}

static void add_candidate(struct candidates *candidates, struct candidate candidate) {
  if (candidates->count == TRACKED_MAX)
    keep_best(candidates, TRACKED_MAX / 2);
  ARRAY_MAKE_ROOM(candidates->all, candidates->count, candidates->capacity);
  candidates->all[candidates->count++] = candidate;
}

/* Returns how many lines of this shape the node has logged since the last event, and sets how many all have
 * logged. */
static size_t count_line(struct selector *selector, uint64_t shape, size_t node, size_t interval,
                         size_t *total) {
  struct tally *tally = selector->tallies.count < TRACKED_MAX
                            ? hash_table_add(&selector->tallies, sizeof *tally, shape)
                            : hash_table_find(&selector->tallies, sizeof *tally, shape);
  *total = 1;
  if (!tally)
    return 1;
  if (tally->node != node || tally->interval != interval)
    *tally = (struct tally){shape, tally->count, node, interval};
  *total = ++tally->count;
  return ++tally->repeats;
}

/* A busy key has thousands of lines. Those of an early write of the counterexample matter as much as those of
 * the read that shows the violation. */
static int64_t distance_to_operations_ns(const struct selector *selector, int64_t time_ns) {
  const struct history *example = selector->source->counterexample;
  int64_t nearest_ns = llabs(time_ns - selector->moments->violation_ns);
  for (size_t i = 0; example && i < MIN(example->count, OPERATIONS_MAX); i++) {
    const struct operation *operation = &example->operations[example->count - 1 - i];
    const int64_t from_ns = operation->invoke_time_ns,
                  to_ns = operation->complete_event == NO_EVENT ? from_ns : operation->complete_time_ns;
    nearest_ns = MIN(nearest_ns, MAX(0, MAX(from_ns - time_ns, time_ns - to_ns)));
  }
  return nearest_ns;
}

static void read_log(struct selector *selector, struct dated_log *log, size_t node) {
  const struct moments *moments = selector->moments;
  struct candidates *candidates = selector->candidates[node];
  struct log_line line;
  size_t interval = 0, total;
  int64_t time_ns = -1, distance_ns = 0;
  for (dated_log_seek(log, INT64_MIN); dated_log_next(log, &line);) {
    if (line.time_ns != time_ns)
      distance_ns = moments_distance_ns(moments, line.time_ns);
    time_ns = line.time_ns;
    while (interval < selector->events->count && selector->events->rows[interval].time_ns < time_ns)
      interval++;
    const uint64_t shape = shape_of(line.raw);
    /* The lines that a moment is near are counted apart from the others, which would use up their number. */
    const bool is_near = log->growth_count == 0 || distance_ns <= AROUND_NS;
    const size_t repeats = count_line(selector, shape, node, 2 * interval + is_near, &total);
    /* In a log without times, the end is the best guess. */
    const int64_t distance = log->growth_count == 0 ? log->size - line.offset : distance_ns;
    if (moments_have_key_in(moments, line.raw))
      add_candidate(&candidates[NAMES_KEY],
                    (struct candidate){line.offset, log->growth_count == 0
                                                        ? distance
                                                        : distance_to_operations_ns(selector, time_ns)});
    else if (is_near && repeats <= SIMILAR_MAX && line.raw.size > 0)
      add_candidate(&candidates[IS_NEAR],
                    (struct candidate){line.offset, distance, shape, is_notable(line.raw)});
    else if (!is_near && total <= RARE_MAX && time_ns > selector->source->zero_ns &&
             time_ns < selector->source->timeline->drained_ns)
      add_candidate(&candidates[IS_RARE],
                    (struct candidate){line.offset, distance, shape, is_notable(line.raw)});
  }
}

/* Sets the frequencies, and drops the lines that have turned out not to be rare. */
static void weigh(const struct selector *selector, struct candidates *candidates, enum reason reason) {
  size_t kept = 0;
  for (size_t i = 0; i < candidates->count; i++) {
    struct candidate candidate = candidates->all[i];
    const struct tally *tally = hash_table_find(&selector->tallies, sizeof *tally, candidate.shape);
    candidate.frequency = tally && reason != NAMES_KEY ? tally->count : 0;
    if (reason != IS_RARE || candidate.frequency <= RARE_MAX)
      candidates->all[kept++] = candidate;
  }
  candidates->count = kept;
}

static int by_offset(const void *a, const void *b) {
  return COMPARE(*(const int64_t *)a, *(const int64_t *)b);
}

struct selection selection_make(const struct logs_source *source, struct dated_logs *logs,
                                const struct moments *moments, const struct logs_events *events) {
  struct selector selector = {source, moments, events};
  struct selection selection = {};
  for (size_t node = 0; node < CLUSTER_NODES_MAX; node++)
    read_log(&selector, &logs->of[node], node);
  for (size_t node = 0; node < CLUSTER_NODES_MAX; node++) {
    int64_t *offsets = selection.offsets[node] =
        xcalloc(limits[NAMES_KEY] + limits[IS_NEAR] + limits[IS_RARE], sizeof *offsets);
    for (enum reason reason = 0; reason < REASONS; reason++) {
      struct candidates *candidates = &selector.candidates[node][reason];
      weigh(&selector, candidates, reason);
      keep_best(candidates, limits[reason]);
      for (size_t i = 0; i < candidates->count; i++)
        offsets[selection.counts[node]++] = candidates->all[i].offset;
      free(candidates->all);
    }
    qsort(offsets, selection.counts[node], sizeof *offsets, by_offset);
  }
  hash_table_free(&selector.tallies, sizeof(struct tally));
  return selection;
}

void selection_free(struct selection *selection) {
  for (size_t node = 0; node < CLUSTER_NODES_MAX; node++)
    free(selection->offsets[node]);
}

/* logs.c: the workloads of logs and change streams. Each client writes to the logs of its working set, and
 * follows them from its own offsets.
 *
 * In a log, some polls go back to the start, to read old entries again, and some jump to the last
 * acknowledged entry, where replicas differ first. They leave the client's offset as it is, so that it reads
 * every entry.
 *
 * In a change stream, a poll at another offset ends the client's subscription. So most clients never jump,
 * and the keys stay the same for the whole run. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "histories/values/log_call.h"
#include "workloads/objects/objects.h"

#define SHARE_AT_START 0.05
#define SHARE_AT_END 0.1
#define RESUBSCRIBER_EVERY 4
#define SHARE_RESUBSCRIBING 0.02
#define SHARE_MARKED 0.01
/* Up to this many operations, a subscriber may read a stream from its start again at little cost. */
#define SHORT_STREAM 2000

/* The offsets of each log that a working set has in `lengths`. */
enum known_offset {
  LAST_ACKNOWLEDGED,
  LAST_DELETED,
  FRESH_TRIM,      /* That of a successful trim at which no poll has begun yet, or 0 */
  FIRST_REMAINING, /* According to the trims and the polls; 0 before the first trim */
  MARKED,          /* That of some recent change */
  KNOWN_OFFSETS
};

static_assert(GROUP_SIZE * KEYS_PER_SET <= OBJECTS_MAX, "`versions` holds an offset for each client and log");
static_assert(KNOWN_OFFSETS * KEYS_PER_SET <= OBJECTS_MAX, "`lengths` holds the known offsets of each log");

static uint64_t *known(struct working_set *set, enum known_offset which, int object) {
  return &set->lengths[(int)which * KEYS_PER_SET + object];
}

void logs_begin_poll(struct arguments *poll, int64_t from, struct drawn_text *text) {
  const int size = snprintf(text->value, sizeof text->value, "%" PRId64, from);
  poll->value = text_make(text->value, (size_t)size);
}

static int place_of(size_t client, int object) {
  return (int)(client % GROUP_SIZE) * KEYS_PER_SET + object;
}

struct subscription logs_subscription(const struct working_set *set, size_t client, int object) {
  return (struct subscription){set->keys[object], (int64_t)set->versions[place_of(client, object)]};
}

/* Draws any call. For a poll, returns the client's offset in its log, and otherwise NULL. */
static uint64_t *draw_without_offset(struct draw *draw) {
  objects_draw_call(draw);
  draw->note->other = place_of(draw->client, draw->note->object);
  return workload_is_write(draw->arguments) ? NULL : &draw->set->versions[draw->note->other];
}

/* After a trim, a poll from 0 must say so, and one from the first remaining offset must miss nothing. */
static uint64_t draw_start(const struct draw *draw) {
  const uint64_t first = *known(draw->set, FIRST_REMAINING, draw->note->object);
  return first > 0 && random_chance(draw->random, 0.5) ? first : 0;
}

/* The entry at the edge of a trim is the easiest to lose, so some poll begins there before the next trim. */
static bool take_fresh_trim(const struct draw *draw, uint64_t *from) {
  uint64_t *fresh = known(draw->set, FRESH_TRIM, draw->note->object);
  if (*fresh == 0)
    return false;
  *from = *fresh;
  *fresh = 0;
  return true;
}

static void draw_of_log(struct draw *draw) {
  const uint64_t *next = draw_without_offset(draw);
  if (!next)
    return;
  uint64_t from = *next;
  if (random_chance(draw->random, SHARE_AT_START))
    from = draw_start(draw);
  else if (!take_fresh_trim(draw, &from) && random_chance(draw->random, SHARE_AT_END))
    from = *known(draw->set, LAST_ACKNOWLEDGED, draw->note->object);
  logs_begin_poll(draw->arguments, (int64_t)from, draw->text);
}

static uint64_t draw_new_position(const struct draw *draw) {
  struct working_set *set = draw->set;
  const int object = draw->note->object;
  const bool is_short = set->operations < SHORT_STREAM || *known(set, FIRST_REMAINING, object) > 0;
  if (is_short && random_chance(draw->random, 0.5))
    return draw_start(draw);
  return *known(set, random_chance(draw->random, 0.5) ? MARKED : LAST_ACKNOWLEDGED, object);
}

static void draw_of_stream(struct draw *draw) {
  uint64_t *next = draw_without_offset(draw);
  const int object = draw->note->object;
  if (random_chance(draw->random, SHARE_MARKED))
    *known(draw->set, MARKED, object) = *known(draw->set, LAST_ACKNOWLEDGED, object);
  if (!next)
    return;
  if (draw->client % RESUBSCRIBER_EVERY == 1 && !take_fresh_trim(draw, next) &&
      random_chance(draw->random, SHARE_RESUBSCRIBING))
    *next = draw_new_position(draw);
  logs_begin_poll(draw->arguments, (int64_t)*next, draw->text);
}

/* Trims up to the last entry, the last delete or any offset. None exceeds an acknowledged one, because
 * servers refuse to trim the future. */
bool logs_replace_by_trim(struct draw *draw) {
  const int object = draw->note->object;
  const uint64_t last = *known(draw->set, LAST_ACKNOWLEDGED, object);
  uint64_t *first = known(draw->set, FIRST_REMAINING, object);
  if (last <= *first)
    return false;
  const uint64_t edges[] = {last, *known(draw->set, LAST_DELETED, object), 0},
                 edge = edges[random_below(draw->random, ARRAY_SIZE(edges))];
  *first = edge > *first ? edge : *first + 1 + random_below(draw->random, last - *first);
  draw_on(draw, object, "trim");
  logs_begin_poll(draw->arguments, (int64_t)*first, draw->text);
  return true;
}

static void learn_offsets(struct working_set *set, const struct note *note, const struct arguments *arguments,
                          enum outcome outcome, const struct answer *answer) {
  const int64_t result = outcome == OUTCOME_OK ? log_end_of(arguments->function, answer->value) : 0;
  if (outcome == OUTCOME_OK && text_equal(arguments->function, text_of("trim")))
    *known(set, FRESH_TRIM, note->object) = objects_last_number(arguments->value);
  if (result <= 0)
    return;
  const uint64_t end = (uint64_t)result;
  uint64_t *next = &set->versions[note->other], *first = known(set, FIRST_REMAINING, note->object);
  if (workload_is_write(arguments)) {
    *known(set, LAST_ACKNOWLEDGED, note->object) = end - 1;
    if (!arguments->value.data)
      *known(set, LAST_DELETED, note->object) = end - 1;
    return;
  }
  if (objects_last_number(arguments->value) <= *next && *next < end)
    *next = end;
  if (log_is_trimmed(answer->value) && *first < end)
    *first = end;
}

static const struct shape variants[] = {{"poll:start", "poll from the start of a log"},
                                        {"poll:resume", "poll from a later offset"},
                                        {.phrase = NULL}};

static unsigned variants_of(struct text from) {
  return 1u << !text_equal(from, text_of("0"));
}

/* Trims follow the clock, so they have no weight. */
#define POLL_AND_TRIM                                                                                        \
  {"poll", 50, NOTHING, .variants = variants, variants_of}, {                                                \
    "trim", 0, NOTHING                                                                                       \
  }

#define LOGS(model)                                                                                          \
  {                                                                                                          \
    .workload = {.description = {model, "append, poll and trim"},                                            \
                 .begin = objects_begin_keys,                                                                \
                 .draw = draw_of_log,                                                                        \
                 .learn = learn_offsets},                                                                    \
    .functions = {{"append", 50, NEW_VALUE}, POLL_AND_TRIM},                                                 \
  }

const struct object_workload workload_logs[2] = {LOGS("log"), LOGS("at-least-once-log")};

const struct object_workload workload_change_stream = {
    .workload = {.description = {"change-stream", "put, poll, trim and delete"},
                 .operations_per_set = UINT_MAX,
                 .begin = objects_begin_keys,
                 .draw = draw_of_stream,
                 .learn = learn_offsets},
    .functions = {{"put", 40, NEW_VALUE}, POLL_AND_TRIM, {"delete", 10, NOTHING}},
};

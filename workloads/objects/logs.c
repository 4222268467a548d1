/* logs.c: the workload of the model log. Each client appends to the logs of its working set, and follows them
 * from its own offsets. Some polls go back to the start, to read old entries again, and some jump to the last
 * acknowledged entry, where replicas differ first. */
#include <inttypes.h>
#include <stdio.h>

#include "histories/values/log_call.h"
#include "workloads/objects/objects.h"

#define SHARE_AT_START 0.05
#define SHARE_AT_END 0.1

static_assert(GROUP_SIZE * KEYS_PER_SET <= OBJECTS_MAX, "`versions` holds an offset for each client and log");

void logs_begin_poll(struct arguments *poll, int64_t from, struct drawn_text *text) {
  const int size = snprintf(text->value, sizeof text->value, "%" PRId64, from);
  poll->value = text_make(text->value, (size_t)size);
}

static void draw_call(struct draw *draw) {
  objects_draw_call(draw);
  const int object = draw->note->object;
  draw->note->other = (int)(draw->client % GROUP_SIZE) * KEYS_PER_SET + object;
  if (workload_is_write(draw->arguments))
    return;
  uint64_t from = draw->set->versions[draw->note->other];
  if (random_chance(draw->random, SHARE_AT_START))
    from = 0;
  else if (random_chance(draw->random, SHARE_AT_END))
    from = draw->set->lengths[object];
  logs_begin_poll(draw->arguments, (int64_t)from, draw->text);
}

/* A poll that jumped ahead leaves the client's offset as it is, so that each client reads every entry. */
static void learn_offsets(struct working_set *set, const struct note *note, const struct arguments *arguments,
                          enum outcome outcome, const struct answer *answer) {
  const int64_t end = outcome == OUTCOME_OK ? log_end_of(arguments->function, answer->value) : 0;
  uint64_t *next = &set->versions[note->other];
  if (end > 0 && workload_is_write(arguments))
    set->lengths[note->object] = (uint64_t)end - 1;
  else if (end > 0 && objects_last_number(arguments->value) <= *next && *next < (uint64_t)end)
    *next = (uint64_t)end;
}

static const struct shape variants[] = {{"poll:start", "poll from the start of a log"},
                                        {"poll:resume", "poll from a later offset"},
                                        {.phrase = NULL}};

static unsigned variants_of(struct text from) {
  return 1u << !text_equal(from, text_of("0"));
}

#define LOGS(model)                                                                                          \
  {                                                                                                          \
    .workload = {.description = {model, "append and poll"},                                                  \
                 .begin = objects_begin_keys,                                                                \
                 .draw = draw_call,                                                                          \
                 .learn = learn_offsets},                                                                    \
    .functions = {{"append", 50, NEW_VALUE}, {"poll", 50, NOTHING, .variants = variants, variants_of}},      \
  }

const struct object_workload workload_logs[2] = {LOGS("log"), LOGS("at-least-once-log")};

#include "workloads/final/tally.h"

#include <stdio.h>
#include <stdlib.h>

#include "workloads/availability.h"
#include "workloads/workloads.h"

struct call_counts {
  char function[FUNCTION_NAME_MAX + 1];
  size_t node;
  int ok, checked, failed;
  bool is_pending;
  char error[200]; /* Of the last failure */
};

static struct text function_of(const struct arguments *args) {
  if (args->kind != OPERATION_CALL)
    return text_of(operation_name(args->kind));
  /* A store that has become read-only still serves the other transactions. */
  if (workload_is_transaction(args))
    return text_of(workload_is_write(args) ? "transactions with writes" : "read-only transactions");
  return args->function;
}

static struct call_counts *counts_of(struct tally *tally, const struct arguments *args, size_t node) {
  const struct text function = function_of(args);
  for (size_t i = 0; i < tally->count; i++)
    if (tally->items[i].node == node && text_equal(function, text_of(tally->items[i].function)))
      return &tally->items[i];
  ARRAY_MAKE_ROOM(tally->items, tally->count, tally->capacity);
  struct call_counts *counts = &tally->items[tally->count++];
  *counts = (struct call_counts){.node = node};
  assert(function.data && function.size < sizeof counts->function);
  memcpy(counts->function, function.data, function.size);
  return counts;
}

bool reply_is_checked_refusal(const struct arguments *args, const struct reply *reply) {
  const struct operation call = {.arguments = args, .outcome = reply->outcome, .answer = &reply->answer};
  return reply->outcome == OUTCOME_FAIL && reply->answer.code != ANSWER_UNSUPPORTED &&
         !availability_is_refusal(&call);
}

void tally_count(struct tally *tally, const struct arguments *args, const struct reply *reply) {
  if (reply->answer.code == ANSWER_UNSUPPORTED)
    return;
  struct call_counts *counts = counts_of(tally, args, reply->node);
  if (reply->outcome == OUTCOME_OK) {
    counts->ok++;
  } else if (reply_is_checked_refusal(args, reply)) {
    counts->checked++;
  } else {
    const struct text error =
        reply->answer.value.data ? reply->answer.value : text_of(answer_name(reply->answer.code));
    counts->failed++;
    text_format(counts->error, sizeof counts->error, "%.*s", (int)error.size, error.data);
  }
}

void tally_note_pending(struct tally *tally, const struct arguments *args, size_t node) {
  counts_of(tally, args, node)->is_pending = true;
}

json_t *tally_take(struct tally *tally) {
  json_t *rows = json_array();
  for (size_t i = 0; i < tally->count; i++) {
    const struct call_counts *counts = &tally->items[i];
    json_array_append_new(rows, json_pack("{s:s, s:i, s:i, s:i, s:i, s:b, s:s}", "function", counts->function,
                                          "node", (int)counts->node, "ok", counts->ok, "checked",
                                          counts->checked, "failed", counts->failed, "pending",
                                          counts->is_pending, "error", as_utf8(counts->error)));
  }
  tally->count = 0;
  return rows;
}

void tally_free(struct tally *tally) {
  free(tally->items);
  *tally = (struct tally){0};
}

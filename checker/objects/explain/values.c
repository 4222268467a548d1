/* values.c: explains a queue, stack or set that has no short reason, by naming all calls on a few values. */
#include <string.h>

#include "checker/objects/collections/collections.h"
#include "checker/objects/collections/narrow.h"
#include "checker/objects/explain/explain.h"

/* Maximum number of values that the sentence lists individually. */
#define VALUES_MAX 6u

struct values_context {
  struct reason *reason;
  struct narrowed few;
  /* The inserted values among the remaining calls. `value_count` is 0 if there are more than VALUES_MAX. */
  uint32_t values[VALUES_MAX], value_count;
};

static void list_values(struct values_context *context) {
  for (uint32_t i = 0; i < context->few.count; i++) {
    if (context->few.calls[i].function != context->reason->model->filling)
      continue;
    if (context->value_count == VALUES_MAX) {
      context->value_count = 0;
      return;
    }
    context->values[context->value_count++] = context->few.calls[i].input.atom;
  }
}

static bool shows(const struct values_context *context, const struct call *read, uint32_t value) {
  for (uint32_t i = 0; i < atoms_length(&context->few.atoms, read->output); i++)
    if (atoms_items(&context->few.atoms, read->output)[i] == value)
      return true;
  return false;
}

/* Appends the result of a set's read, such as " shows 5 and 6 but lacks 7". */
static void append_read(const struct values_context *context, const struct call *read) {
  const char *before = " shows ";
  for (int shown = 1; shown >= 0;
       shown--, before = atoms_length(&context->few.atoms, read->output) > 0 ? " but lacks " : " lacks ")
    for (uint32_t i = 0; i < context->value_count; i++)
      if (shows(context, read, context->values[i]) == shown) {
        reason_append(context->reason, "%s", before);
        reason_value(context->reason, context->values[i]);
        before = " and ";
      }
  reason_append(context->reason, context->value_count == 0 ? " returned" : "");
}

static bool has_answer(const struct call *call) {
  return call->effect < EFFECT_BLIND && call->outcome != OUTCOME_INFO;
}

/* Appends the results of the remaining calls of one operation, starting at `at`. */
static void append_result(const struct values_context *context, uint32_t at) {
  const struct call *calls = context->few.calls;
  struct reason *reason = context->reason;
  for (uint32_t i = at; i < context->few.count && calls[i].operation == calls[at].operation; i++) {
    if (reason->model->entry->kind == OBJECT_SET && calls[i].function == SET_READ) {
      append_read(context, &calls[i]);
    } else if (reason->model->entry->kind != OBJECT_SET && calls[i].output.atom == ATOM_NULL) {
      reason_append(reason, i > at ? " and then nothing" : " returned nothing");
    } else {
      reason_append(reason, i > at ? " before " : " returned ");
      reason_value(reason, calls[i].output.atom);
    }
  }
}

/* Appends a clause such as " that returned 5". */
static void append_result_clause(void *data, uint32_t call) {
  const struct values_context *context = data;
  const uint32_t at = COUNT_WHILE(i, context->few.count, context->few.places[i] < call);
  if (!has_answer(&context->few.calls[at]) || context->value_count == 0)
    return;
  reason_append(context->reason, " that");
  append_result(context, at);
}

bool explain_by_values(struct reason *reason, int64_t deadline_ns) {
  const struct object_calls *part = reason->part;
  struct values_context context = {.reason = reason};
  struct region memory = {0};
  const bool found = reason->model->contents == CONTENTS_LIST &&
                     narrow_down(reason->model, part, deadline_ns, &memory, &context.few);
  if (found) {
    const struct call *calls = context.few.calls;
    bool *others = region_take(&memory, part->count * sizeof *others);
    uint32_t last = NONE;
    for (uint32_t i = 0; i < context.few.count; i++)
      if (has_answer(&calls[i]) && (last == NONE || calls[i].complete > calls[last].complete))
        last = i;
    for (uint32_t i = 0; i < context.few.count; i++)
      others[context.few.places[i]] = calls[i].operation != calls[last].operation;
    list_values(&context);
    reason_name_contradicted(reason, context.few.places[last]);
    append_result(&context, last);
    reason_append(reason, memchr(others + part->given, true, part->count - part->given)
                              ? ", which cannot be linearized with "
                              : ", which is impossible");
    reason_name_all(reason, others, append_result_clause, &context);
  }
  region_free(&memory);
  return found;
}

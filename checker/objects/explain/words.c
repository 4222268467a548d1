/* words.c: formats operations and values in the sentence of a reason. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checker/objects/explain/explain.h"
#include "histories/canonical.h"

/* A longer value is truncated in the sentence. The counterexample has the whole value. */
#define VALUE_BYTES 80u

void reason_append(struct reason *reason, const char *format, ...) {
  char text[400];
  va_list list;
  va_start(list, format);
  text_vformat(text, sizeof text, format, list);
  va_end(list);
  bytes_append(&reason->text, text, strlen(text));
}

static void append_text(struct reason *reason, const char *before, struct text text) {
  if (!text.data)
    return;
  uint32_t size = text.size;
  if (size > VALUE_BYTES)
    for (size = VALUE_BYTES; size > 0 && ((unsigned char)text.data[size] & 0xC0) == 0x80;)
      size--;
  reason_append(reason, "%s", before);
  bytes_append_shown(&reason->text, text.data, size);
  if (size < text.size)
    reason_append(reason, "…");
}

void reason_text(struct reason *reason, struct text text) {
  append_text(reason, "", text);
}

void reason_value(struct reason *reason, uint32_t atom) {
  struct bytes json = {0};
  canonical_write(atoms_json(reason->part->atoms, atom), &json);
  append_text(reason, "", text_make((const char *)json.data, json.size));
  bytes_free(&json);
}

bool reason_is(const struct reason *reason, uint32_t at, const char *function) {
  const struct call *call = &reason->part->calls[at];
  if (reason->model->entry->functions)
    return strcmp(reason->model->entry->functions[call->function].name, function) == 0;
  return text_equal(reason->history->operations[call->operation].arguments->function, text_of(function));
}

const struct operation *reason_operation(const struct reason *reason, uint32_t at) {
  if (at == NO_CALL || reason->part->calls[at].operation == NO_OPERATION)
    return NULL;
  return &reason->history->operations[reason->part->calls[at].operation];
}

bool reason_is_drain(const struct reason *reason, uint32_t call) {
  const struct operation *operation = reason_operation(reason, call);
  return operation && text_equal(operation->arguments->function, text_of("drain"));
}

/* ---- Operations ---- */

static void add(struct reason *reason, uint32_t operation, enum reason_role role) {
  for (uint32_t i = 0; i < reason->count; i++)
    if (reason->operations[i].operation == operation)
      return;
  ARRAY_MAKE_ROOM(reason->operations, reason->count, reason->capacity);
  reason->operations[reason->count++] = (struct named_operation){.operation = operation, .role = role};
}

static void append_operation(struct reason *reason, const struct operation *operation, bool with_key) {
  append_text(reason, "", operation->arguments->function);
  if (with_key || !reason->model->describe_conflict) /* Such a model has long arguments. */
    append_text(reason, " ", operation_input(operation));
  if (with_key)
    append_text(reason, " on ", operation->arguments->key);
  reason_append(reason, " (index %" PRIu64 ")", operation->invoke_index);
}

void reason_name_as(struct reason *reason, uint32_t at, enum reason_role role) {
  const struct call *call = &reason->part->calls[at];
  if (call->operation == NO_OPERATION) {
    reason_append(reason, "%s ", reason->model->entry->functions[call->function].name);
    if (call->input.atom != ATOM_NULL)
      reason_value(reason, call->input.atom);
    reason_append(reason, " (initial value)");
    return;
  }
  append_operation(reason, &reason->history->operations[call->operation], role == REASON_CONTRADICTED);
  add(reason, call->operation, role);
}

void reason_name_done(struct reason *reason, uint32_t call, enum reason_role role, const char *done) {
  if (reason->part->calls[call].operation == NO_OPERATION) {
    reason_value(reason, reason->part->calls[call].input.atom);
    reason_append(reason, " was there from the start");
    return;
  }
  reason_name_as(reason, call, role);
  reason_append(reason, "%s", done);
}

/* Derives a call's role in the reason from its function. */
static enum reason_role role_of(const struct reason *reason, uint32_t call) {
  static const char *const freeing[] = {"delete", "remove",  "dequeue", "drain",
                                        "pop",    "release", "unlink",  "rmdir"};
  if (reason->part->calls[call].effect == EFFECT_NONE)
    return REASON_SHOWED;
  for (size_t i = 0; i < ARRAY_SIZE(freeing); i++)
    if (reason_is(reason, call, freeing[i]))
      return REASON_FREED;
  return REASON_MADE;
}

void reason_name(struct reason *reason, uint32_t call) {
  reason_name_as(reason, call, role_of(reason, call));
}

void reason_name_contradicted(struct reason *reason, uint32_t call) {
  reason_name_as(reason, call, REASON_CONTRADICTED);
}

#include "checker/objects/sessions/steps.h"

#include <stdlib.h>

#define VALUE_MISSING 0u

struct step_reader {
  const struct object_model *model;
  const struct atoms *atoms;
  struct text_table values;
};

/* The model key-value compares texts, and reads a missing key as "". No call writes "" (sessions_validate()).
 */
static uint32_t value_of(struct step_reader *reader, uint32_t atom) {
  if (atom == ATOM_NULL)
    return VALUE_MISSING;
  const struct text text = reader->model->contents == CONTENTS_TEXT ? atoms_text(reader->atoms, atom)
                                                                    : atoms_json(reader->atoms, atom);
  return text.size == 0 ? VALUE_MISSING
                        : 1 + text_table_add(&reader->values, text_make(text.data, text.size));
}

static struct session_step expecting_presence(bool is_present) {
  return (struct session_step){
      .expects = is_present ? EXPECTS_OTHER : EXPECTS_EQUAL, .from = VALUE_MISSING, .to = NONE};
}

static struct session_step expecting_output(struct step_reader *reader, const struct call *call) {
  return (struct session_step){
      .expects = EXPECTS_EQUAL, .from = value_of(reader, call->output.atom), .to = NONE};
}

static struct session_step step_of_cas(struct step_reader *reader, const struct call *call) {
  const uint32_t *pair = atoms_items(reader->atoms, call->input);
  const uint32_t from = value_of(reader, pair[0]);
  if (call->outcome != OUTCOME_FAIL)
    return (struct session_step){.expects = EXPECTS_EQUAL, .from = from, .to = value_of(reader, pair[1])};
  const bool expects_empty_text =
      from == VALUE_MISSING && pair[0] != ATOM_NULL; /* A missing key may refuse it. */
  return (struct session_step){
      .expects = expects_empty_text ? EXPECTS_ANY : EXPECTS_OTHER, .from = from, .to = NONE};
}

static struct session_step step_of(struct step_reader *reader, const struct call *call) {
  const struct function *declared = &reader->model->entry->functions[call->function];
  const enum known_function function = function_named(text_of(declared->name));
  struct session_step step = {.expects = EXPECTS_ANY, .to = NONE};
  assert(function != FUNCTION_APPEND);
  if (function == FUNCTION_CAS)
    return step_of_cas(reader, call);
  if (declared->effect != EFFECT_NONE) {
    if (call_report(call) == REPORT_PREVIOUS)
      step = expecting_output(reader, call);
    else if (call_report(call) != REPORT_NONE)
      step = expecting_presence(call->report == REPORT_CHANGED);
    step.to = function == FUNCTION_DELETE ? VALUE_MISSING : value_of(reader, call->input.atom);
    return step;
  }
  if (call->outcome != OUTCOME_OK || (function == FUNCTION_EXISTS && call->output.atom == ATOM_NULL))
    return step;
  if (function != FUNCTION_EXISTS && !call->shows_presence)
    return expecting_output(reader, call);
  const struct text flag = atoms_json(reader->atoms, call->output.atom);
  if (spells_flag(flag))
    return expecting_presence(*flag.data == 't');
  /* No state gives this result, and no written value has the empty text. */
  return (struct session_step){
      .expects = EXPECTS_EQUAL, .from = 1 + text_table_add(&reader->values, text_of("")), .to = NONE};
}

static uint32_t dense_number(struct key_table *numbers, uint32_t *count, uint64_t key) {
  uint32_t *number = key_table_place(numbers, key);
  if (*number == NONE)
    *number = (*count)++;
  return *number;
}

struct session_steps steps_make(const struct object_model *model, const struct object_calls *part,
                                struct consistency consistency) {
  assert(model->entry->is_register && consistency_has_sessions(consistency) && part->given <= 1);
  struct step_reader reader = {.model = model, .atoms = part->atoms};
  struct key_table sessions = {0};
  struct session_steps steps = {.all = xmalloc((part->count + (size_t)1) * sizeof *steps.all),
                                .initial = part->given > 0 ? value_of(&reader, part->calls[0].input.atom)
                                                           : VALUE_MISSING,
                                .is_ordered = consistency.level == CONSISTENCY_ORDERED_SEQUENTIAL};
  for (uint32_t i = part->given; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    struct session_step step = step_of(&reader, call);
    if (step.to == NONE && call->complete == NO_EVENT)
      continue;
    step.call = i;
    step.session = dense_number(&sessions, &steps.session_count, call->client);
    step.invoke = call->invoke;
    step.complete = call->complete;
    steps.all[steps.count++] = step;
  }
  steps.value_count = reader.values.count + 1;
  key_table_free(&sessions);
  text_table_free(&reader.values);
  return steps;
}

struct session_steps steps_select(const struct session_steps *steps, const bool *keep) {
  struct key_table sessions = {0}, values = {0};
  struct session_steps kept = {.all = xmalloc((steps->count + (size_t)1) * sizeof *kept.all),
                               .is_ordered = steps->is_ordered};
  key_table_announce(&sessions, 0, steps->session_count, steps->session_count);
  key_table_announce(&values, 0, steps->value_count, steps->value_count);
  kept.initial = dense_number(&values, &kept.value_count, steps->initial);
  for (uint32_t i = 0; i < steps->count; i++) {
    if (!keep[i])
      continue;
    struct session_step step = steps->all[i];
    step.session = dense_number(&sessions, &kept.session_count, step.session);
    step.from = dense_number(&values, &kept.value_count, step.from);
    step.to = step.to == NONE ? NONE : dense_number(&values, &kept.value_count, step.to);
    kept.all[kept.count++] = step;
  }
  key_table_free(&sessions);
  key_table_free(&values);
  return kept;
}

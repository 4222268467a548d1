#include "checker/objects/program.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "checker/common/example.h"
#include "checker/objects/check_calls.h"
#include "checker/objects/order.h"
#include "checker/objects/program_protocol.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

#define WARNED_ERRORS_MAX 5u
#define BATCH_NS (100 * NS_PER_MS)
#define KEPT_BYTES (16u << 20) /* A larger cache is not kept for the next key. */

struct cached_transition {
  struct hash key; /* Of the state and the call */
  uint32_t next;   /* NONE if the call is not allowed */
};

/* What the calls with one function and one result, or with one function, did to states that allowed them. */
struct observed_effect {
  struct hash key;
  uint64_t changed, kept;
};

/* ---- Transitions ---- */

static struct hash effect_key(const struct call *call, bool by_result) {
  return hash_pair(call->function, by_result ? call->output.atom + UINT64_C(1) : 0);
}

static bool may_change(const struct call *call) {
  return call->effect != EFFECT_NONE && call->outcome == OUTCOME_OK;
}

static void observe_effect(struct program_model *own, const struct call *call, bool has_changed) {
  for (int by_result = 0; by_result <= 1; by_result++) {
    bool is_new;
    struct observed_effect *effect =
        hashes_add(&own->effects, sizeof *effect, effect_key(call, by_result), &is_new);
    effect->changed = (is_new ? 0 : effect->changed) + has_changed;
    effect->kept = (is_new ? 0 : effect->kept) + !has_changed;
    own->used_bytes += is_new ? ENTRY_BYTES : 0;
  }
}

/* A transfer that returned true has always changed the state, and one that returned false never. A result
 * that is new, such as an id, is judged by the function alone. */
static enum change_guess guess_change(const struct object_model *model, const struct call *call) {
  struct program_model *own = CONTAINER_OF(model, struct program_model, model);
  if (!may_change(call))
    return CHANGES_SELDOM;
  const struct observed_effect *effect = hashes_find(&own->effects, sizeof *effect, effect_key(call, true));
  if (!effect)
    effect = hashes_find(&own->effects, sizeof *effect, effect_key(call, false));
  if (!effect)
    return CHANGES_MOSTLY;
  if (effect->kept == 0)
    return CHANGES_ALWAYS;
  return effect->changed >= effect->kept ? CHANGES_MOSTLY : CHANGES_SELDOM;
}

static struct hash key_of_call(const struct program_model *own, const struct call *call) {
  struct hash key = hash_pair((uint64_t)call->outcome << 32 | call->function,
                              (uint64_t)call->input.atom << 32 | call->output.atom);
  if (call->outcome == OUTCOME_FAIL) {
    const struct text error = operation_output(&own->history->operations[call->operation]);
    key = hash_with(key, checksum(error.data, error.size));
  }
  return own->model.by_process ? hash_with(key, (uint64_t)call->process) : key;
}

static const struct cached_transition *cached(struct program_model *own, uint32_t state,
                                              struct hash call_key) {
  return hashes_find(&own->transitions, sizeof(struct cached_transition), hash_with(call_key, state));
}

static bool has_answer(const struct object_state *state, const struct call *call) {
  return cached(model_of(state), current_state(state), key_of_call(model_of(state), call)) != NULL;
}

static void cache_answer(struct program_model *own, const struct model_question *question, uint32_t state,
                         uint32_t next) {
  const struct call *call = question->call;
  bool is_new;
  struct cached_transition *transition =
      hashes_add(&own->transitions, sizeof *transition, hash_with(question->call_key, state), &is_new);
  if (!is_new)
    return;
  transition->next = next;
  own->used_bytes += ENTRY_BYTES;
  own->has_answered_unknown[next != NONE] |=
      own->history->operations[call->operation].outcome == OUTCOME_INFO;
  if (next != NONE && may_change(call))
    observe_effect(own, call, next != state);
}

/* The questions that a forecast needs. */
struct batch {
  struct model_question questions[FORECAST_STEPS];
  uint32_t size;
  /* For each step from 1, and for the current state at 0: */
  struct step_state {
    uint32_t state;    /* NONE if only the batch will show it */
    uint32_t question; /* As `after` of a question; NONE if the batch does not have it yet */
    bool is_dead;      /* The cache rejects that step, or one before it. */
  } steps[FORECAST_STEPS + 1];
};

/* Returns the number of the question for a step, which is added with those before it if necessary. Returns
 * NONE if another call of the batch has its id. */
static uint32_t add_question(const struct program_model *own, const struct forecast *forecast,
                             struct batch *batch, uint32_t number) {
  if (batch->steps[number].question != NONE)
    return batch->steps[number].question;
  const struct forecast_step *step = &forecast->steps[number - 1];
  const struct model_question question = {step->call, key_of_call(own, step->call),
                                          add_question(own, forecast, batch, step->after)};
  if (question.after == NONE)
    return NONE;
  for (uint32_t i = 0; i < batch->size; i++) {
    const struct model_question *other = &batch->questions[i];
    const bool is_same_call = hash_equal(other->call_key, question.call_key);
    if (is_same_call && other->after == question.after)
      return batch->steps[number].question = i + 1;
    if (!is_same_call && call_id(other->call) == call_id(question.call))
      return NONE;
  }
  batch->questions[batch->size++] = question;
  return batch->steps[number].question = batch->size;
}

/* A step that the cache answers is sent only if a later one needs its state. */
static void list_questions(const struct object_state *state, const struct forecast *forecast,
                           struct batch *batch) {
  struct program_model *own = model_of(state);
  batch->size = 0;
  batch->steps[0] = (struct step_state){current_state(state)};
  for (uint32_t i = 0; i < forecast->count; i++) {
    const struct forecast_step *step = &forecast->steps[i];
    const struct step_state before = batch->steps[step->after];
    assert(step->after <= i && (step->after == 0 || own->known_calls));
    const struct cached_transition *known =
        before.state == NONE ? NULL : cached(own, before.state, key_of_call(own, step->call));
    batch->steps[i + 1] = (struct step_state){known ? known->next : NONE, NONE,
                                              before.is_dead || (known && known->next == NONE)};
    if (!known && !before.is_dead)
      add_question(own, forecast, batch, i + 1);
  }
}

/* Asks nothing if the program has failed or the budget is spent. */
static void prefetch(const struct object_state *state, const struct forecast *forecast) {
  struct program_model *own = model_of(state);
  const int64_t began_ns = time_running_ns();
  if (own->failure.code != 0 || own->used_bytes > own->memory_limit || began_ns > state->budget->deadline_ns)
    return;
  struct batch batch;
  list_questions(state, forecast, &batch);
  assert(batch.size > 0); /* The first step is one that the cache lacks. */
  /* The deadline cannot end a batch, and a slow model gains nothing from guesses. */
  const int64_t affordable = own->answer_ns > 0 ? BATCH_NS / own->answer_ns : 0;
  batch.size = (uint32_t)MIN(batch.size, MAX(affordable, 1));
  struct model_answers answers;
  answers.batch = batch.questions;
  answers.size = batch.size;
  answers.taken = 0;
  uint32_t states[FORECAST_STEPS + 1];
  states[0] = current_state(state);
  for (uint32_t i = 0; i < batch.size; i++) {
    const uint32_t before = states[batch.questions[i].after];
    uint32_t next = before;
    struct text found[MEMBERS];
    if (!program_take_answer(state, &answers, &next, found))
      return;
    cache_answer(own, &batch.questions[i], before, next);
    states[i + 1] = next == NONE ? before : next;
  }
  own->answer_ns = (time_running_ns() - began_ns) / batch.size + 1;
}

/* Returns NULL if the program has failed or the budget is spent. */
static const struct cached_transition *find_transition(const struct object_state *state,
                                                       const struct call *call) {
  const struct hash key = key_of_call(model_of(state), call);
  const struct cached_transition *transition = cached(model_of(state), current_state(state), key);
  if (transition)
    return transition;
  prefetch(state, &(struct forecast){{{call}}, 1});
  return cached(model_of(state), current_state(state), key);
}

static bool apply(struct object_state *state, const struct call *call) {
  uint32_t *current = state->memory;
  if (call->operation == NO_OPERATION) {
    struct bytes json = {0};
    canonical_write(atoms_json(state->atoms, call->input.atom), &json);
    *current = program_add_state(model_of(state), text_of_bytes(&json));
    bytes_free(&json);
    return true;
  }
  const struct cached_transition *transition = find_transition(state, call);
  state->is_abandoned |= !transition;
  if (!transition || transition->next == NONE)
    return false;
  if (transition->next != *current) {
    state_change(state, current, sizeof *current);
    *current = transition->next;
  }
  return true;
}

/* The keys of a run share hardly any state, so a long history would fill the memory with answers that are
 * never used again. No search of another key is in progress, and each begins again at state 0. */
static void enter(const struct object_model *model, const struct object_calls *part) {
  struct program_model *own = CONTAINER_OF(model, struct program_model, model);
  if (part->key != own->key && own->used_bytes > KEPT_BYTES) {
    struct history *texts = own->texts;
    const struct text initial = own->states.texts[0];
    own->peak_bytes = MAX(own->peak_bytes, own->used_bytes);
    hash_table_free(&own->transitions, sizeof(struct cached_transition));
    hash_table_free(&own->effects, sizeof(struct observed_effect));
    text_table_free(&own->states);
    own->transitions = own->effects = (struct hash_table){0};
    own->states = (struct text_table){0};
    own->texts = history_new();
    own->used_bytes = 0;
    program_add_state(own, initial);
    history_free(texts);
  }
  own->key = part->key;
}

static void begin(const struct object_model *model, const struct history *history) {
  struct program_model *own = CONTAINER_OF(model, struct program_model, model);
  assert(own->transitions.count == 0); /* They would refer to other atoms. */
  own->history = history;
}

static void write_state(const struct object_state *state, struct bytes *json) {
  const struct text text = model_of(state)->states.texts[current_state(state)];
  bytes_append(json, text.data, text.size);
}

/* ---- Reasons ---- */

/* The search rejects millions of calls, so their reasons are not cached, and the program is asked again. */
static void give_reason(const struct object_state *state, const struct call *call,
                        struct rejection *rejection) {
  const struct model_question question = {call, key_of_call(model_of(state), call)};
  struct model_answers answers = {&question, 1};
  uint32_t next = current_state(state);
  struct text found[MEMBERS];
  if (model_of(state)->failure.code != 0 || !program_take_answer(state, &answers, &next, found) ||
      next != NONE)
    return;
  if (!spells_null(found[CLASS]))
    rejection->class = own_class_keep(found[CLASS]);
  own_reason_append(found[WHY], &rejection->why);
}

/* ---- Checking ---- */

/* The reader of records does not know the model's errors, and takes them for unknown outcomes. */
static int refuse_untyped_errors(const struct program_model *own, struct error *error) {
  for (size_t i = 0; i < own->history->count && own->history->format == FORMAT_RECORDS; i++) {
    const struct operation *at = &own->history->operations[i];
    if (at->outcome == OUTCOME_INFO && !spells_null(operation_output(at)) &&
        model_checks_failure(&own->model, at))
      return error_set(error, ERR_BAD_INPUT,
                       "index %" PRIu64
                       ": the model checks the error %s, so the record needs the \"type\" fail",
                       at->invoke_index, excerpt_of(operation_output(at)).text);
  }
  return 0;
}

static void warn_of_failures(const struct program_model *own, struct warnings *warnings) {
  struct text_table errors = {0};
  for (size_t i = 0; i < own->history->count && errors.count < WARNED_ERRORS_MAX; i++) {
    const struct operation *at = &own->history->operations[i];
    const struct text error = operation_output(at).data ? operation_output(at) : text_of("null");
    const uint32_t known = errors.count;
    if (at->outcome == OUTCOME_FAIL && !model_checks_failure(&own->model, at) &&
        text_table_add(&errors, error) == known)
      warnings_add(warnings, WARNING_UNCHECKED_ERRORS,
                   "index %" PRIu64
                   ": failures with the error %s were not checked, because the model's \"errors\" lacks it",
                   at->invoke_index, excerpt_of(error).text);
  }
  text_table_free(&errors);
}

/* A model that declares reads needs them, unless another call returned something that it can check. */
static void warn_of_no_read(const struct program_model *own, struct warnings *warnings) {
  const struct history *history = own->history;
  if (!declaration_has_reads(&own->declaration) ||
      history->conventions.consistency.level == CONSISTENCY_WRITES)
    return;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    const struct text result = operation_output(at);
    const bool has_result = !spells_null(result) && !text_equal(result, operation_input(at));
    if (at->outcome == OUTCOME_OK &&
        (has_result || declaration_role(&own->declaration, at->arguments->function.data) == CALL_READS))
      return;
    if (at->outcome == OUTCOME_FAIL && model_checks_failure(&own->model, at))
      return;
  }
  warnings_add(warnings, warning_gap_if(!history_is_example(history), WARNING_NOTHING_OBSERVED),
               "no read succeeded and no other call had a result, so the verdict says little");
}

int check_with_program(const struct history *history, const struct check_options *options,
                       struct check_result *result, struct error *error) {
  if (history->objection)
    return error_set(error, ERR_BAD_INPUT, "%s", history->objection);
  struct program_model own = {.program = options->program,
                              .history = history,
                              .texts = history_new(),
                              .memory_limit = options->memory_budget / 2};
  own.model = (struct object_model){.entry = model_traits(text_of(PROGRAM_MODEL_NAME)),
                                    .declaration = &own.declaration,
                                    .contents = CONTENTS_STATE,
                                    .compared = sizeof(uint32_t),
                                    .accumulates = true,
                                    .begin = begin,
                                    .enter = enter,
                                    .apply = apply,
                                    .has_answer = options->program->needs_single_requests ? NULL : has_answer,
                                    .prefetch = prefetch,
                                    .guess_change = guess_change,
                                    .write_state = write_state,
                                    .give_reason = give_reason};
  struct check_options with_model = *options;
  with_model.object_model = &own.model;
  with_model.memory_budget -= own.memory_limit;
  int status = program_read_declaration(&own, error) ?: refuse_untyped_errors(&own, error) ?: check_calls(history, &with_model, result, error);
  own.history = history; /* It may have been a rewritten one. */
  if (status == 0 && own.failure.code != 0) {
    check_result_free(result);
    status = error_set(error, own.failure.code, "%s", own.failure.message);
  }
  result->peak_bytes += MAX(own.peak_bytes, own.used_bytes);
  if (status == 0 && result->verdict == VERDICT_VALID) {
    warn_of_failures(&own, &result->warnings);
    warn_of_no_read(&own, &result->warnings);
  }
  if (status == 0 && result->verdict == VERDICT_INVALID && own.has_answered_unknown[false] &&
      !own.has_answered_unknown[true])
    warnings_add(
        &result->warnings, WARNING_PARTIAL_CHECK,
        "the model allowed no call of unknown outcome; for the \"type\" info, it must not compare \"result\"");
  bytes_free(&own.requests);
  free(own.known_calls);
  hash_table_free(&own.effects, sizeof(struct observed_effect));
  hash_table_free(&own.transitions, sizeof(struct cached_transition));
  text_table_free(&own.states);
  history_free(own.texts);
  declaration_free(&own.declaration);
  return status;
}

#include "checker/objects/program.h"

#include <inttypes.h>

#include "checker/common/example.h"
#include "checker/objects/check_calls.h"
#include "checker/objects/order.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

#define WARNED_ERRORS_MAX 5u
#define ENTRY_BYTES 100u /* Estimated memory of a cached transition, or of a state without its text */

struct cached_transition {
  struct hash key; /* Of the state and the call */
  uint32_t next;   /* NONE if the call is not allowed */
};

struct program_model {
  struct object_model model;
  const struct model_program *program;
  const struct history *history;
  struct words reads, errors;
  /* The states, starting with the initial one. They are compared as text, because the order of an object's
   * members may matter to the program. */
  struct text_table states;
  struct history *texts;
  struct hash_table transitions;
  uint64_t used_bytes, memory_limit;
  bool has_answered_unknown[2]; /* Indexed by whether it allowed the call */
  struct bytes request;
  struct error failure; /* Once this is set, the program is not asked again. */
};

static struct program_model *model_of(const struct object_state *state) {
  return CONTAINER_OF(state->model, struct program_model, model);
}

static uint32_t add_state(struct program_model *own, struct text json) {
  const uint32_t count = own->states.count;
  const uint32_t state = text_table_add(&own->states, history_text(own->texts, json.data, json.size));
  own->used_bytes += state == count ? ENTRY_BYTES + json.size : 0;
  return state;
}

/* ---- The first line ---- */

/* Returns false unless `list` is absent or a list. Function names must be strings, and are unescaped. */
static bool take_list(struct text list, bool are_names, struct words *words) {
  struct jscan json = list.data ? jscan_make(list.data, list.size) : jscan_make("[]", 2);
  struct bytes name = {0};
  jscan_begin_array(&json);
  for (struct text item; jscan_next_element(&json) && jscan_skip(&json, &item);) {
    if (are_names && *item.data != '"')
      jscan_fail(&json, "not a name");
    bytes_clear(&name);
    canonical_append(item, &name);
    item = are_names ? without_quotes(text_of_bytes(&name)) : item;
    words_add(words, "%.*s", (int)item.size, item.data);
  }
  bytes_free(&name);
  return !json.problem;
}

static int read_declaration(struct program_model *own, struct error *error) {
  enum { INITIAL, READS, ERRORS, BY_PROCESS, MEMBERS };
  static const char *const names[MEMBERS] = {"initial", "reads", "errors", "by_process"};
  struct text line, found[MEMBERS];
  struct error why;
  if (own->program->exchange(own->program->context, (struct text){0}, &line, &why) != 0)
    return error_set(
        error, why.code,
        "%s; it must first print a line such as {\"initial\":0}; see docs/how-to/write-a-model.md",
        why.message);
  if (!jscan_members(line, names, MEMBERS, found) || !found[INITIAL].data ||
      !take_list(found[READS], true, &own->reads) || !take_list(found[ERRORS], false, &own->errors) ||
      (found[BY_PROCESS].data && !spells_flag(found[BY_PROCESS])))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model's first line is '%s'; it must be a JSON object with \"initial\", and may also have only the lists "
        "\"reads\" and \"errors\" and the flag \"by_process\"; see docs/how-to/write-a-model.md",
        excerpt_of(line).text);
  if (consistency_is_weak(own->history->conventions.consistency) && own->reads.count == 0)
    return error_set(
        error, ERR_BAD_INPUT,
        "the level %s relaxes reads, and the model declares none; list them under \"reads\" in its first line",
        consistency_name(own->history->conventions.consistency).text);
  own->model.by_process = text_equal(found[BY_PROCESS], text_of("true"));
  add_state(own, found[INITIAL]);
  return 0;
}

/* ---- Transitions ---- */

static void write_request(struct program_model *own, const struct atoms *atoms, uint32_t state,
                          const struct call *call) {
  static const char *const types[] = {[OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "info"};
  const struct operation *operation = &own->history->operations[call->operation];
  struct bytes *out = &own->request;
  bytes_clear(out);
  bytes_append_format(out, "{\"f\":");
  canonical_write_string(operation->arguments->function, out);
  bytes_append_format(out, ",\"value\":");
  canonical_write(atoms_json(atoms, call->input.atom), out);
  bytes_append_format(out, ",\"type\":\"%s\",\"result\":", types[call->outcome]);
  canonical_write(atoms_json(atoms, call->output.atom), out);
  if (call->outcome == OUTCOME_FAIL)
    bytes_append_format(out, ",\"error\":%s", operation_output(operation).data ?: "null");
  if (own->model.by_process)
    bytes_append_format(out, ",\"process\":%" PRId64, call->process);
  bytes_append_format(out, ",\"state\":%s}\n", own->states.texts[state].data);
}

/* Replaces `*state` with the next state, or with NONE if the call is not allowed. */
static int read_response(struct program_model *own, struct text line, const struct call *call,
                         uint32_t *state, struct error *error) {
  enum { OK, STATE, MEMBERS };
  static const char *const names[MEMBERS] = {"ok", "state"};
  struct text found[MEMBERS];
  if (!jscan_members(line, names, MEMBERS, found) || !spells_flag(found[OK]))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model answered '%s'; it must answer {\"ok\":true,\"state\":…} or {\"ok\":false}, and print anything else to standard error",
        excerpt_of(line).text);
  if (*found[OK].data == 'f')
    *state = NONE;
  else if (call->effect != EFFECT_NONE && !found[STATE].data)
    return error_set(
        error, ERR_BAD_INPUT,
        "the model allowed a call without giving the next \"state\"; only reads and failures may omit it");
  else if (call->effect != EFFECT_NONE)
    *state = add_state(own, found[STATE]);
  else if (found[STATE].data && !canonical_equal(found[STATE], own->states.texts[*state]))
    return error_set(error, ERR_BAD_INPUT, "the model changed the state to %s in %s",
                     excerpt_of(found[STATE]).text,
                     call->outcome == OUTCOME_FAIL
                         ? "a failed call; record such a call as ok, with the error as its result"
                         : "a read; remove the function from \"reads\"");
  return 0;
}

/* Returns false if the program fails. */
static bool ask(struct program_model *own, const struct atoms *atoms, const struct call *call,
                uint32_t *state) {
  struct text line;
  struct error why;
  write_request(own, atoms, *state, call);
  if (own->program->exchange(own->program->context, text_of_bytes(&own->request), &line, &why) == 0 &&
      read_response(own, line, call, state, &why) == 0)
    return true;
  error_set(&own->failure, why.code, "index %" PRIu64 ": %s; the request was %.*s",
            own->history->operations[call->operation].invoke_index, why.message, (int)own->request.size - 1,
            (const char *)own->request.data);
  return false;
}

/* Returns NULL if the program has failed or the budget is spent. */
static const struct cached_transition *find_transition(const struct object_state *state,
                                                       const struct call *call) {
  struct program_model *own = model_of(state);
  uint32_t next = *(const uint32_t *)state->memory;
  const struct text error = operation_output(&own->history->operations[call->operation]);
  struct hash key =
      hash_pair((uint64_t)next << 32 | call->function, (uint64_t)call->input.atom << 32 | call->output.atom);
  key = hash_with(key, call->outcome == OUTCOME_FAIL ? checksum(error.data, error.size) : call->outcome);
  key = hash_with(key, own->model.by_process ? (uint64_t)call->process : 0);
  struct cached_transition *transition = hashes_find(&own->transitions, sizeof *transition, key);
  if (transition)
    return transition;
  if (own->failure.code != 0 || own->used_bytes > own->memory_limit ||
      time_running_ns() > state->budget->deadline_ns || !ask(own, state->atoms, call, &next))
    return NULL;
  bool is_new;
  transition = hashes_add(&own->transitions, sizeof *transition, key, &is_new);
  assert(is_new);
  transition->next = next;
  own->has_answered_unknown[next != NONE] |=
      own->history->operations[call->operation].outcome == OUTCOME_INFO;
  own->used_bytes += ENTRY_BYTES;
  return transition;
}

static bool apply(struct object_state *state, const struct call *call) {
  uint32_t *current = state->memory;
  if (call->operation == NO_OPERATION) {
    struct bytes json = {0};
    canonical_write(atoms_json(state->atoms, call->input.atom), &json);
    *current = add_state(model_of(state), text_of_bytes(&json));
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

static void begin(const struct object_model *model, const struct history *history) {
  struct program_model *own = CONTAINER_OF(model, struct program_model, model);
  assert(own->transitions.count == 0); /* They would refer to other atoms. */
  own->history = history;
}

static void write_state(const struct object_state *state, struct bytes *json) {
  const struct text text = model_of(state)->states.texts[*(const uint32_t *)state->memory];
  bytes_append(json, text.data, text.size);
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
  if (own->reads.count == 0 || history->conventions.consistency.level == CONSISTENCY_WRITES)
    return;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    const struct text result = operation_output(at);
    const bool has_result = !spells_null(result) && !text_equal(result, operation_input(at));
    if (at->outcome == OUTCOME_OK && (has_result || words_have(&own->reads, at->arguments->function.data)))
      return;
    if (at->outcome == OUTCOME_FAIL && model_checks_failure(&own->model, at))
      return;
  }
  warnings_add(warnings, warning_gap_if(!history_is_example(history), WARNING_NOTHING_OBSERVED),
               "no read succeeded and no other call had a result, so the verdict says little");
}

int check_with_program(const struct history *history, const struct check_options *options,
                       struct check_result *result, struct error *error) {
  static const struct model_entry entry = {.name = PROGRAM_MODEL_NAME, .spans_keys = true};
  if (history->objection)
    return error_set(error, ERR_BAD_INPUT, "%s", history->objection);
  struct program_model own = {.program = options->program,
                              .history = history,
                              .texts = history_new(),
                              .memory_limit = options->memory_budget / 2};
  own.model = (struct object_model){.entry = &entry,
                                    .reads = &own.reads,
                                    .errors = &own.errors,
                                    .contents = CONTENTS_STATE,
                                    .compared = sizeof(uint32_t),
                                    .accumulates = true,
                                    .begin = begin,
                                    .apply = apply,
                                    .write_state = write_state};
  struct check_options with_model = *options;
  with_model.object_model = &own.model;
  with_model.memory_budget -= own.memory_limit;
  int status = read_declaration(&own, error) ?: refuse_untyped_errors(&own, error) ?: check_calls(history, &with_model, result, error);
  own.history = history; /* It may have been a rewritten one. */
  if (status == 0 && own.failure.code != 0) {
    check_result_free(result);
    status = error_set(error, own.failure.code, "%s", own.failure.message);
  }
  result->peak_bytes += own.used_bytes;
  if (status == 0 && result->verdict == VERDICT_VALID) {
    warn_of_failures(&own, &result->warnings);
    warn_of_no_read(&own, &result->warnings);
  }
  if (status == 0 && result->verdict == VERDICT_INVALID && own.has_answered_unknown[false] &&
      !own.has_answered_unknown[true])
    warnings_add(
        &result->warnings, WARNING_PARTIAL_CHECK,
        "the model allowed no call of unknown outcome; for the \"type\" info, it must not compare \"result\"");
  bytes_free(&own.request);
  hash_table_free(&own.transitions, sizeof(struct cached_transition));
  text_table_free(&own.states);
  history_free(own.texts);
  words_free(&own.errors);
  words_free(&own.reads);
  return status;
}

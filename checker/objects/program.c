#include "checker/objects/program.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "checker/common/example.h"
#include "checker/objects/check_calls.h"
#include "checker/objects/order.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

#define WARNED_ERRORS_MAX 5u
#define CLASS_SIZE_MAX 48u
#define KEPT_BYTES (16u << 20) /* A larger cache is not kept for the next key. */
#define ENTRY_BYTES 100u       /* Estimated memory of a cached transition, or of a state without its text */

struct cached_transition {
  struct hash key; /* Of the state and the call */
  uint32_t next;   /* NONE if the call is not allowed */
};

struct program_model {
  struct object_model model;
  const struct model_program *program;
  const struct history *history;
  struct declaration declaration;
  /* The states, starting with the initial one. They are compared as text, because the order of an object's
   * members may matter to the program. */
  struct text_table states;
  struct history *texts;
  struct hash_table transitions;
  uint64_t used_bytes, peak_bytes, memory_limit;
  uint32_t key;                 /* Of the last search */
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

struct line_excerpt {
  char text[240];
};

/* Returns the beginning of a line of the program, for a message. */
static struct line_excerpt line_excerpt(struct text line) {
  struct line_excerpt excerpt;
  excerpt_copy(line, excerpt.text, sizeof excerpt.text);
  return excerpt;
}

/* ---- The first line ---- */

enum { INITIAL, BY_PROCESS, FIRST_MEMBERS };

/* Unknown members are ignored, but with "error" for "errors" no failure would be checked. */
static int refuse_misspelling(struct text line, struct error *error) {
  static const char *const names[] = {"reads", "reveals", "errors", "by_process"};
  struct jscan json = jscan_make(line.data, line.size);
  struct jscan_string member;
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &member) && jscan_skip(&json, NULL)) {
    const struct excerpt given = excerpt_of(member.raw);
    struct name_guess guess = {.given = given.text};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
      name_guess_try(&guess, names[i]);
    if (guess.nearest && strcmp(guess.nearest, given.text) != 0)
      return error_set(error, ERR_BAD_INPUT,
                       "the model's first line has the member \"%s\"; did you mean \"%s\"?", given.text,
                       guess.nearest);
  }
  return 0;
}

/* `found` points into the line, and is valid until the next exchange. */
static int read_first_line(const struct model_program *program, struct declaration *declaration,
                           struct text found[FIRST_MEMBERS], struct error *error) {
  static const char *const names[FIRST_MEMBERS] = {"initial", "by_process"};
  struct text line;
  struct error why;
  if (program->exchange(program->context, (struct text){0}, &line, &why) != 0)
    return error_set(
        error, why.code,
        "%s; it must first print a line such as {\"initial\":0}; see docs/how-to/write-a-model.md",
        why.message);
  if (!jscan_some_members(line, names, FIRST_MEMBERS, found) || !found[INITIAL].data ||
      !declaration_parse(line, declaration) || (found[BY_PROCESS].data && !spells_flag(found[BY_PROCESS])))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model's first line is '%s'; it must be a JSON object with \"initial\", and may have the lists "
        "\"reads\", \"reveals\" and \"errors\" and the flag \"by_process\"; see docs/how-to/write-a-model.md",
        line_excerpt(line).text);
  return refuse_misspelling(line, error);
}

int model_program_declare(const struct model_program *program, struct declaration *declaration,
                          struct error *error) {
  struct text found[FIRST_MEMBERS];
  return read_first_line(program, declaration, found, error);
}

static int read_declaration(struct program_model *own, struct error *error) {
  struct text found[FIRST_MEMBERS];
  const int status = read_first_line(own->program, &own->declaration, found, error);
  if (status != 0)
    return status;
  if (consistency_is_weak(own->history->conventions.consistency) && !declaration_has_reads(&own->declaration))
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

enum { OK, STATE, WHY, CLASS, MEMBERS };

/* A class goes into file names and lists of known findings, where a colon separates it from its title. */
static bool is_class(struct text json) {
  static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 _.-";
  const struct text name = without_quotes(json);
  return *json.data == '"' && name.size > 0 && name.size <= CLASS_SIZE_MAX &&
         strspn(name.data, allowed) == name.size;
}

/* Replaces `*state` with the next state, or with NONE if the call is not allowed. */
static int read_response(struct program_model *own, struct text line, const struct call *call,
                         uint32_t *state, struct text found[MEMBERS], struct error *error) {
  static const char *const names[MEMBERS] = {"ok", "state", "why", "class"};
  if (!jscan_some_members(line, names, MEMBERS, found) || !spells_flag(found[OK]))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model answered '%s'; it must answer {\"ok\":true,\"state\":…} or {\"ok\":false}, and print anything else to standard error",
        line_excerpt(line).text);
  if (!spells_null(found[CLASS]) && !is_class(found[CLASS]))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model answered '%s'; \"class\" must be a name of at most %u letters, digits, spaces, '_', '.' and '-'; put details into \"why\"",
        line_excerpt(line).text, CLASS_SIZE_MAX);
  if (*found[OK].data == 'f')
    *state = NONE;
  else if (call->effect != EFFECT_NONE && !call->reveals && !found[STATE].data)
    return error_set(
        error, ERR_BAD_INPUT,
        "the model allowed a call without giving the next \"state\"; only reads and failures may omit it");
  else if (call->effect != EFFECT_NONE && found[STATE].data)
    *state = add_state(own, found[STATE]);
  else if (found[STATE].data && !canonical_equal(found[STATE], own->states.texts[*state]))
    return error_set(
        error, ERR_BAD_INPUT, "the model changed the state to %s in %s", excerpt_of(found[STATE]).text,
        call->outcome == OUTCOME_FAIL
            ? "a failed call; record such a call as ok, with the error as its result"
            : "a read; move the function from \"reads\" to \"reveals\" if it only shows what the server chose, or else remove it");
  return 0;
}

/* Returns false if the program fails. `found` is valid until the next exchange. */
static bool ask(struct program_model *own, const struct atoms *atoms, const struct call *call,
                uint32_t *state, struct text found[MEMBERS]) {
  struct text line;
  struct error why;
  write_request(own, atoms, *state, call);
  if (own->program->exchange(own->program->context, text_of_bytes(&own->request), &line, &why) == 0 &&
      read_response(own, line, call, state, found, &why) == 0)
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
  struct text found[MEMBERS];
  if (own->failure.code != 0 || own->used_bytes > own->memory_limit ||
      time_running_ns() > state->budget->deadline_ns || !ask(own, state->atoms, call, &next, found))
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

/* The keys of a run share hardly any state, so a long history would fill the memory with answers that are
 * never used again. No search of another key is in progress, and each begins again at state 0. */
static void enter(const struct object_model *model, const struct object_calls *part) {
  struct program_model *own = CONTAINER_OF(model, struct program_model, model);
  if (part->key != own->key && own->used_bytes > KEPT_BYTES) {
    struct history *texts = own->texts;
    const struct text initial = own->states.texts[0];
    own->peak_bytes = MAX(own->peak_bytes, own->used_bytes);
    hash_table_free(&own->transitions, sizeof(struct cached_transition));
    text_table_free(&own->states);
    own->transitions = (struct hash_table){0};
    own->states = (struct text_table){0};
    own->texts = history_new();
    own->used_bytes = 0;
    add_state(own, initial);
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
  const struct text text = model_of(state)->states.texts[*(const uint32_t *)state->memory];
  bytes_append(json, text.data, text.size);
}

/* ---- Reasons ---- */

/* Results refer to their names as to static ones, and may outlive the check. */
static const char *keep_class(struct text name) {
  static struct words classes;
  for (size_t i = 0; i < classes.count; i++)
    if (text_equal(name, text_of(classes.items[i])))
      return classes.items[i];
  words_add(&classes, "%.*s", (int)name.size, name.data);
  return classes.items[classes.count - 1];
}

/* The search rejects millions of calls, so their reasons are not cached, and the program is asked again. */
static void give_reason(const struct object_state *state, const struct call *call,
                        struct rejection *rejection) {
  struct program_model *own = model_of(state);
  uint32_t next = *(const uint32_t *)state->memory;
  struct text found[MEMBERS];
  if (own->failure.code != 0 || !ask(own, state->atoms, call, &next, found) || next != NONE)
    return;
  if (!spells_null(found[CLASS]))
    rejection->class = keep_class(without_quotes(found[CLASS]));
  if (spells_null(found[WHY]))
    return;
  struct bytes canonical = {0};
  canonical_append(found[WHY], &canonical);
  const struct text why = *found[WHY].data == '"' ? without_quotes(text_of_bytes(&canonical)) : found[WHY];
  bytes_append_shown(&rejection->why, why.data, why.size);
  bytes_free(&canonical);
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
                                    .write_state = write_state,
                                    .give_reason = give_reason};
  struct check_options with_model = *options;
  with_model.object_model = &own.model;
  with_model.memory_budget -= own.memory_limit;
  int status = read_declaration(&own, error) ?: refuse_untyped_errors(&own, error) ?: check_calls(history, &with_model, result, error);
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
  bytes_free(&own.request);
  hash_table_free(&own.transitions, sizeof(struct cached_transition));
  text_table_free(&own.states);
  history_free(own.texts);
  declaration_free(&own.declaration);
  return status;
}

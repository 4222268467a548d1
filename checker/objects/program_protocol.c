#include "checker/objects/program_protocol.h"

#include <inttypes.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"

uint32_t program_add_state(struct program_model *own, struct text json) {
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

enum { INITIAL, BY_PROCESS, BATCHES, FIRST_MEMBERS };

/* Unknown members are ignored, but with "error" for "errors" no failure would be checked. */
static int refuse_misspelling(struct text line, struct error *error) {
  static const char *const names[] = {"reads", "reveals", "errors", "by_process", "batches"};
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
  static const char *const names[FIRST_MEMBERS] = {"initial", "by_process", "batches"};
  struct text line;
  struct error why;
  if (program->exchange(program->context, (struct text){0}, &line, &why) != 0)
    return error_set(
        error, why.code,
        "%s; it must first print a line such as {\"initial\":0}; see docs/how-to/write-a-model.md",
        why.message);
  if (!jscan_some_members(line, names, FIRST_MEMBERS, found) || !found[INITIAL].data ||
      !declaration_parse(line, declaration) || (found[BY_PROCESS].data && !spells_flag(found[BY_PROCESS])) ||
      (found[BATCHES].data && !spells_flag(found[BATCHES])))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model's first line is '%s'; it must be a JSON object with \"initial\", and may have the lists "
        "\"reads\", \"reveals\" and \"errors\" and the flags \"by_process\" and \"batches\"; see docs/how-to/write-a-model.md",
        line_excerpt(line).text);
  return refuse_misspelling(line, error);
}

int model_program_declare(const struct model_program *program, struct declaration *declaration,
                          struct error *error) {
  struct text found[FIRST_MEMBERS];
  return read_first_line(program, declaration, found, error);
}

int program_read_declaration(struct program_model *own, struct error *error) {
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
  if (text_equal(found[BATCHES], text_of("true")))
    own->known_calls = xcalloc(CALL_IDS, sizeof *own->known_calls);
  own->model.follows_changes = own->known_calls != NULL;
  program_add_state(own, found[INITIAL]);
  return 0;
}

/* ---- Requests ---- */

static void append(struct bytes *out, const char *text) {
  bytes_append(out, text, strlen(text));
}

/* Writes the members that describe a call. */
static void write_call(const struct object_state *state, const struct call *call, struct bytes *out) {
  static const char *const types[] = {[OUTCOME_OK] = "ok", [OUTCOME_FAIL] = "fail", [OUTCOME_INFO] = "info"};
  const struct program_model *own = model_of(state);
  const struct operation *operation = &own->history->operations[call->operation];
  append(out, "\"f\":");
  canonical_write_string(operation->arguments->function, out);
  append(out, ",\"value\":");
  canonical_write(atoms_json(state->atoms, call->input.atom), out);
  append(out, ",\"type\":\"");
  append(out, types[call->outcome]);
  append(out, "\",\"result\":");
  canonical_write(atoms_json(state->atoms, call->output.atom), out);
  if (call->outcome == OUTCOME_FAIL)
    bytes_append_format(out, ",\"error\":%s", operation_output(operation).data ?: "null");
  if (own->model.by_process)
    bytes_append_format(out, ",\"process\":%" PRId64, call->process);
}

static void end_request(const struct object_state *state, struct bytes *out) {
  append(out, ",\"state\":");
  append(out, model_of(state)->states.texts[current_state(state)].data);
  append(out, "}\n");
}

static void write_request(const struct object_state *state, const struct call *call, struct bytes *out) {
  append(out, "{");
  write_call(state, call, out);
  end_request(state, out);
}

static void write_number(uint32_t number, struct bytes *out) {
  char digits[20];
  bytes_append(out, digits, (size_t)(decimal_put(digits, number, 1) - digits));
}

/* Writes one line that names the calls by id, and defines those that the program does not have. */
static void write_batch(const struct object_state *state, const struct model_question *batch, size_t size,
                        struct bytes *out) {
  struct hash *known_calls = model_of(state)->known_calls;
  const char *separator = "{\"id\":";
  append(out, "{\"new\":[");
  for (const struct model_question *at = batch; at < batch + size; at++) {
    if (hash_equal(known_calls[call_id(at->call)], at->call_key))
      continue;
    known_calls[call_id(at->call)] = at->call_key;
    append(out, separator);
    write_number(call_id(at->call), out);
    append(out, ",");
    write_call(state, at->call, out);
    append(out, "}");
    separator = ",{\"id\":";
  }
  append(out, "],\"calls\":[");
  for (size_t i = 0; i < size; i++) {
    append(out, i > 0 ? "," : "");
    write_number(call_id(batch[i].call), out);
  }
  append(out, "],\"after\":[");
  for (size_t i = 0; i < size; i++) {
    append(out, i > 0 ? "," : "");
    write_number(batch[i].after, out);
  }
  append(out, "]");
  end_request(state, out);
}

/* ---- Answers ---- */

/* Replaces `*state` with the next state, or with NONE if the call is not allowed. */
static int read_response(struct program_model *own, struct text line, const struct call *call,
                         uint32_t *state, struct text found[MEMBERS], struct error *error) {
  static const char *const names[MEMBERS] = {"ok", "state", "why", "class"};
  if (!jscan_some_members(line, names, MEMBERS, found) || !spells_flag(found[OK]))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model answered '%s'; it must answer {\"ok\":true,\"state\":…} or {\"ok\":false}, and print anything else to standard error",
        line_excerpt(line).text);
  if (!spells_null(found[CLASS]) && !own_class_is_valid(found[CLASS]))
    return error_set(
        error, ERR_BAD_INPUT,
        "the model answered '%s'; \"class\" must be a name of at most %u letters, digits, spaces, '_', '.' and '-'; put details into \"why\"",
        line_excerpt(line).text, OWN_CLASS_MAX);
  if (*found[OK].data == 'f')
    *state = NONE;
  else if (call->effect != EFFECT_NONE && !call->reveals && !found[STATE].data)
    return error_set(
        error, ERR_BAD_INPUT,
        "the model allowed a call without giving the next \"state\"; only reads and failures may omit it");
  else if (call->effect != EFFECT_NONE && found[STATE].data)
    *state = program_add_state(own, found[STATE]);
  else if (found[STATE].data && !canonical_equal(found[STATE], own->states.texts[*state]))
    return error_set(
        error, ERR_BAD_INPUT, "the model changed the state to %s in %s", excerpt_of(found[STATE]).text,
        call->outcome == OUTCOME_FAIL
            ? "a failed call; record such a call as ok, with the error as its result"
            : "a read; move the function from \"reads\" to \"reveals\" if it only shows what the server chose, or else remove it");
  return 0;
}

/* Splits the line that answers a batch into `size` answers. */
static int split_answers(struct text line, size_t size, struct text *answers, struct error *error) {
  struct jscan json = jscan_make(line.data, line.size);
  size_t count = 0;
  jscan_begin_array(&json);
  while (count < size && jscan_next_element(&json) && jscan_skip(&json, &answers[count]))
    count++;
  if (count == size && !jscan_next_element(&json) && jscan_end(&json))
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "the model answered '%s'; with \"batches\", it must answer with a list that has one answer for each of the %zu \"calls\"",
      line_excerpt(line).text, size);
}

/* Receives the text of the next answer. The first call sends the batch. */
static int receive_answer(const struct object_state *state, struct model_answers *answers,
                          struct text *answer, struct error *error) {
  struct program_model *own = model_of(state);
  const struct model_program *program = own->program;
  const size_t at = answers->taken++;
  assert(at < answers->size);
  if (own->known_calls && at > 0) {
    *answer = answers->listed[at];
    return 0;
  }
  if (at > 0)
    return program->exchange(program->context, text_of(""), answer, error);
  bytes_clear(&own->requests);
  if (own->known_calls)
    write_batch(state, answers->batch, answers->size, &own->requests);
  for (size_t i = 0; i < answers->size && !own->known_calls; i++)
    write_request(state, answers->batch[i].call, &own->requests);
  int status = program->exchange(program->context, text_of_bytes(&own->requests), answer, error);
  if (status != 0 || !own->known_calls)
    return status;
  status = split_answers(*answer, answers->size, answers->listed, error);
  *answer = answers->listed[0];
  return status;
}

bool program_take_answer(const struct object_state *state, struct model_answers *answers, uint32_t *next,
                         struct text found[MEMBERS]) {
  struct program_model *own = model_of(state);
  const struct call *call = answers->batch[answers->taken].call;
  struct text answer;
  struct error why;
  if (receive_answer(state, answers, &answer, &why) == 0 &&
      read_response(own, answer, call, next, found, &why) == 0)
    return true;
  struct bytes request = {0};
  write_request(state, call, &request);
  const struct text shown = text_of_bytes(own->known_calls ? &own->requests : &request);
  error_set(&own->failure, why.code, "index %" PRIu64 ": %s; the request was %.*s",
            own->history->operations[call->operation].invoke_index, why.message, (int)shown.size - 1,
            shown.data);
  bytes_free(&request);
  return false;
}

#include "workloads/chosen/choices.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"

#define RECENT_WRITES 4u  /* How many a question of the load repeats */
#define FUNCTIONS_MAX 100 /* Each is a situation, and is watched at each node. */
/* The final read of a key may have this many steps, and more for each successful write. */
#define STEPS_MAX 1000u
#define STEPS_PER_WRITE 10u
#define LINE_SHOWN 200
#define OLD_KEY_EVERY 16
#define RECENT_KEYS 16u
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./"

struct used_key {
  char key[KEY_CAPACITY];
  struct bytes written;         /* The successful writes as JSON objects, each after a comma */
  size_t count;                 /* Of those */
  size_t starts[RECENT_WRITES]; /* A ring with the offsets of the last ones */
};

struct key_slot {
  uint64_t hash;
  size_t position; /* In `keys`, from 1 */
};

struct choices {
  struct choices_options options; /* Its `model` is cleared. */
  const struct model_entry *model;
  struct random random;
  uint64_t questions;
  struct used_key *keys;
  size_t key_count, key_capacity;
  struct hash_table slots;                    /* Of struct key_slot */
  struct words functions;                     /* All that were chosen */
  char final_function[FUNCTION_NAME_MAX + 1]; /* That of the first final read, or "" */
  struct bytes question;
};

struct choices *choices_new(const struct choices_options *options) {
  assert(model_is_chosen(options->model) && options->shard < options->shard_count);
  struct choices *choices = xcalloc(1, sizeof *choices);
  choices->options = *options;
  choices->options.model = NULL;
  choices->model = model_traits(text_of(options->model));
  assert(choices->model->functions || options->declaration);
  random_seed(&choices->random, options->seed * options->shard_count + options->shard);
  return choices;
}

void choices_free(struct choices *choices) {
  if (!choices)
    return;
  for (size_t i = 0; i < choices->key_count; i++)
    bytes_free(&choices->keys[i].written);
  free(choices->keys);
  hash_table_free(&choices->slots, sizeof(struct key_slot));
  words_free(&choices->functions);
  bytes_free(&choices->question);
  free(choices);
}

/* Returns NULL if the key has had no write. */
static const struct used_key *find_key(const struct choices *choices, const struct choice_request *request) {
  const struct key_slot *slot =
      hash_table_find(&choices->slots, sizeof *slot, checksum(request->key, strlen(request->key)));
  return slot ? &choices->keys[slot->position - 1] : NULL;
}

/* ---- Questions ---- */

/* The programs of the clients share no memory, and a timeout replaces one. Without this list, a service that
 * cannot list its objects would have no races, and its final read would miss the ids that a former program
 * knew. */
static void append_written(struct choices *choices, const struct choice_request *request) {
  const struct used_key *key = find_key(choices, request);
  bytes_append_format(&choices->question, ",\"written\":[");
  if (key && key->count > 0) {
    const bool shows_all = request->is_final || key->count <= RECENT_WRITES;
    const size_t start = (shows_all ? 0 : key->starts[key->count % RECENT_WRITES]) + strlen(",");
    bytes_append(&choices->question, key->written.data + start, key->written.size - start);
  }
  bytes_append_u8(&choices->question, ']');
}

struct text choices_question(struct choices *choices, const struct choice_request *request) {
  const struct choices_options *options = &choices->options;
  struct bytes *out = &choices->question;
  bytes_clear(out);
  bytes_append_format(out,
                      "\"f\":\"" CHOICE_FUNCTION "\",\"key\":%s,\"seed\":%" PRIu64 ",\"unique\":%" PRIu64,
                      request->key, random_below(&choices->random, INT32_MAX),
                      choices->questions++ * options->shard_count + options->shard + 1);
  if (request->is_final)
    bytes_append_format(out, ",\"final\":true,\"step\":%zu", request->step);
  else if (request->prefers_read)
    bytes_append_format(out, ",\"read\":true");
  append_written(choices, request);
  return text_of_bytes(out);
}

/* ---- Answers ---- */

enum { FUNCTION, VALUE, KEY, MORE, TYPE, MEMBERS };

/* Returns NULL, or what is wrong with the members. */
static const char *check_form(const struct choice_request *request, const struct text found[MEMBERS]) {
  if (found[TYPE].data && !found[FUNCTION].data)
    return "this model needs a client that chooses its calls: answer with one, such as {\"f\":\"read\",\"value\":1}";
  if (!found[FUNCTION].data)
    return "\"f\" is missing; give the function to call, or null for none";
  if (found[KEY].data && !canonical_equal(found[KEY], text_make(request->key, strlen(request->key))))
    return "a call belongs to the \"key\" of the question; put other names into \"value\"";
  if (!spells_null(found[MORE]) && !spells_flag(found[MORE]))
    return "\"more\" must be true or false";
  return NULL;
}

static const char *take_function(struct choices *choices, struct text json, struct choice *choice) {
  struct bytes canonical = {0};
  canonical_append(json, &canonical);
  const struct text name = *json.data == '"' ? without_quotes(text_of_bytes(&canonical)) : text_of("");
  snprintf(choice->function, sizeof choice->function, "%.*s", (int)name.size, name.data);
  bytes_free(&canonical);
  if (name.size == 0 || strspn(choice->function, NAME_CHARACTERS) != name.size)
    return "\"f\" must be a name of at most 63 letters, digits, '_', '-', '.' and '/'";
  if (strcmp(choice->function, CHOICE_FUNCTION) == 0)
    return "the name \"" CHOICE_FUNCTION "\" is taken by the question; rename the function";
  if (choices->model->functions && model_function(choices->model, text_of(choice->function)) < 0)
    return "the model has no such function; see docs/reference/history-formats.md";
  if (words_have(&choices->functions, choice->function))
    return NULL;
  words_add(&choices->functions, "%s", choice->function);
  return choices->functions.count > FUNCTIONS_MAX
             ? "a client may have at most 100 functions; put arguments into \"value\", not into \"f\""
             : NULL;
}

/* A client that overlooks "final" chooses a random call, and a loss would pass. A final read that changes the
 * data, as that of a queue does, shows with "more" that it is meant so. */
static const char *check_final(struct choices *choices, const struct choice *choice) {
  if (choice->has_more || call_answers(&choice->call))
    return NULL;
  if (choices->model->functions)
    return "the question has \"final\", so it needs a call that reads the key";
  if (declaration_has_reads(choices->options.declaration))
    return "the question has \"final\", so it needs a function that is listed under \"reads\" (by the model, or else in the description) or \"reveals\", or a call with \"more\"";
  /* Without declared reads, only the same choice for all keys shows that it was not random. */
  if (choices->final_function[0] == '\0')
    memcpy(choices->final_function, choice->function, sizeof choices->final_function);
  return strcmp(choices->final_function, choice->function) == 0
             ? NULL
             : "the question has \"final\", so it needs a call that reads the whole key, and another key got another function; list the reads in the model's first line";
}

static const char *take_choice(struct choices *choices, const struct choice_request *request,
                               struct text line, struct choice *choice) {
  static const char *const names[MEMBERS] = {"f", "value", "key", "more", "type"};
  struct text found[MEMBERS];
  if (!jscan_some_members(line, names, MEMBERS, found))
    return "a choice must be a JSON object on one line, with no member twice";
  const char *problem = check_form(request, found);
  if (problem || spells_null(found[FUNCTION]))
    return problem;
  problem = take_function(choices, found[FUNCTION], choice);
  if (problem)
    return problem;
  choice->has_more = text_equal(found[MORE], text_of("true"));
  choice->call = (struct arguments){
      .kind = OPERATION_CALL,
      .function = text_of(choice->function),
      .key = choices->model->is_one_object ? text_of(NULL) : text_make(request->key, strlen(request->key)),
      .value = spells_null(found[VALUE]) ? text_of(NULL) : found[VALUE]};
  if (!choices->model->functions)
    choice->call.role = declaration_role(choices->options.declaration, choice->function);
  if (!request->is_final)
    return NULL;
  const struct used_key *key = find_key(choices, request);
  if (request->step >= STEPS_MAX + STEPS_PER_WRITE * (key ? key->count : 0))
    return "the final read of one key has taken over 1000 steps; end it with an answer without \"more\"";
  return request->step == 0 ? check_final(choices, choice) : NULL;
}

int choices_take(struct choices *choices, const struct choice_request *request, uint64_t node,
                 struct text line, struct choice *choice, struct error *error) {
  *choice = (struct choice){0};
  const char *problem = take_choice(choices, request, line, choice);
  if (!problem)
    return 0;
  char excerpt[LINE_SHOWN + 1];
  excerpt_copy(line, excerpt, sizeof excerpt);
  return error_set(error, ERR_BAD_INPUT,
                   "the client of n%" PRIu64 " answered \"" CHOICE_FUNCTION
                   "\" with %s, but %s (see docs/reference/client-protocol.md)",
                   node, excerpt, problem);
}

/* ---- Results ---- */

enum answer_code choices_code_of(const struct choices *choices, enum outcome outcome,
                                 const struct answer *answer) {
  const bool is_declared = !choices->model->functions && outcome == OUTCOME_FAIL &&
                           answer->code != ANSWER_UNSUPPORTED &&
                           declaration_has_error(choices->options.declaration, answer->value);
  return is_declared ? ANSWER_DECLARED : answer->code;
}

static struct used_key *add_key(struct choices *choices, const struct choice_request *request) {
  struct key_slot *slot =
      hash_table_add(&choices->slots, sizeof *slot, checksum(request->key, strlen(request->key)));
  if (slot->position == 0) {
    ARRAY_MAKE_ROOM(choices->keys, choices->key_count, choices->key_capacity);
    choices->keys[choices->key_count] = (struct used_key){0};
    memcpy(choices->keys[choices->key_count].key, request->key, KEY_CAPACITY);
    slot->position = ++choices->key_count;
  }
  return &choices->keys[slot->position - 1];
}

static struct text or_null(struct text json) {
  return json.data ? json : text_of("null");
}

/* A failed write counts as a use of its key too, because a broken system may have executed it. */
void choices_learn(struct choices *choices, const struct choice_request *request,
                   const struct arguments *call, enum outcome outcome, const struct answer *answer) {
  if (call_answers(call) || !model_stores_data(choices->model))
    return;
  struct used_key *key = add_key(choices, request);
  if (outcome != OUTCOME_OK)
    return;
  const struct text value = or_null(call->value), result = or_null(answer->value);
  key->starts[key->count++ % RECENT_WRITES] = key->written.size;
  bytes_append_format(&key->written, ",{\"f\":\"%.*s\",\"value\":%.*s,\"result\":%.*s}",
                      (int)call->function.size, call->function.data, (int)value.size, value.data,
                      (int)result.size, result.data);
}

size_t choices_key_count(const struct choices *choices) {
  return choices->key_count;
}

const char *choices_key(const struct choices *choices, size_t index) {
  assert(index < choices_key_count(choices));
  return choices->keys[index].key;
}

/* Half of them are among the latest keys, whose data a fault is most likely to lose. */
const char *choices_old_key(struct choices *choices) {
  const size_t count = choices_key_count(choices);
  if (count == 0 || random_below(&choices->random, OLD_KEY_EVERY) != 0)
    return NULL;
  const size_t range = count > RECENT_KEYS && random_chance(&choices->random, 0.5) ? RECENT_KEYS : count;
  return choices_key(choices, count - 1 - random_below(&choices->random, range));
}

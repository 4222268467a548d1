/* initial_guess.c: guesses the initial value of the objects. A history that is valid except for a missing
 * initial value begins with reads of values that no operation wrote, so those values are tried. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "checker/objects/explain/culprit.h"
#include "checker/objects/explain/split.h"
#include "checker/objects/initial.h"
#include "histories/canonical.h"
#include "histories/jscan.h"

/* Maximum number of values to try for one object. */
#define VALUES_MAX 8
/* Maximum number of keys that get an initial value of their own. */
#define KEYS_MAX 16
/* State limit of the search that tries one value. fits() adds 4 states for each call. */
#define TRY_STATES 100000u

/* Copies `json` into storage that lives as long as the atoms, and frees the buffer. */
static struct text keep(const struct initial_guess *guess, struct bytes *json) {
  const struct text kept = history_text(guess->objects->atoms.texts, (const char *)json->data, json->size);
  bytes_free(json);
  return kept;
}

static struct text json_of(const struct initial_guess *guess, uint32_t atom) {
  struct bytes json = {0};
  canonical_write(atoms_json(&guess->objects->atoms, atom), &json);
  return keep(guess, &json);
}

/* Returns true if the calls are linearizable with `json` as the object's initial value. */
static bool fits(struct initial_guess *guess, const struct object_calls *part, struct text json) {
  struct initial initial;
  struct error error;
  if (initial_make_same(guess->objects, json, &initial, &error) != 0)
    return false;
  struct object_calls filled = initial_prepend_calls(&initial, part);
  struct order order;
  guess->budget.states = 0;
  guess->budget.state_limit = TRY_STATES + 4 * (uint64_t)part->count;
  const bool found = order_find(guess->objects->model, &filled, &guess->budget, &order) == ORDER_FOUND;
  free(order.calls);
  free(filled.calls);
  initial_free(&initial);
  return found;
}

static bool contains(const struct bytes *atoms, uint32_t atom) {
  const uint32_t *all = (const uint32_t *)(const void *)atoms->data;
  for (size_t i = 0; i < atoms->size / sizeof atom; i++)
    if (all[i] == atom)
      return true;
  return false;
}

/* Returns the atoms of candidate initial values: all values that the call `stuck` observed, then the first
 * value observed by each call, until there are VALUES_MAX. */
static struct bytes gather_values(const struct initial_guess *guess, const struct object_calls *part,
                                  uint32_t stuck) {
  const struct object_model *model = guess->objects->model;
  struct bytes values = {0}, seen = {0};
  assert(model->find_seen);
  model->find_seen(part, &part->calls[stuck], &values);
  for (uint32_t i = 0; i < part->count && values.size < VALUES_MAX * sizeof(uint32_t); i++) {
    bytes_clear(&seen);
    model->find_seen(part, &part->calls[i], &seen);
    if (seen.size > 0 && !contains(&values, *(const uint32_t *)(const void *)seen.data))
      bytes_append(&values, seen.data, sizeof(uint32_t));
  }
  bytes_free(&seen);
  return values;
}

/* Which observed items to try as initial contents. If values repeat, an item may be there from the start
 * although a call also inserts it. */
enum selection { SEEN_TOO_EARLY, ALSO_BY_STUCK, ALSO_UNTIL_STUCK };

/* Returns a JSON list of the selected items, in the order in which they would have been inserted. */
static struct text gather_list(const struct initial_guess *guess, const struct object_calls *part,
                               uint32_t stuck, enum selection selection) {
  const struct object_model *model = guess->objects->model;
  struct key_table since = {0}; /* For each item: the event from which it can be observed */
  struct bytes seen = {0}, chosen = {0}, list = {0};
  for (uint32_t i = part->count; i-- > 0;)
    if (part->calls[i].function == model->filling)
      *key_table_place(&since, part->calls[i].input.atom) = part->calls[i].invoke;
  for (uint32_t i = 0; i < part->count; i++) {
    bytes_clear(&seen);
    if (part->calls[i].function != model->filling && part->calls[i].outcome == OUTCOME_OK)
      model->find_seen(part, &part->calls[i], &seen);
    const bool is_selected =
        (selection >= ALSO_BY_STUCK && i == stuck) || (selection == ALSO_UNTIL_STUCK && i < stuck);
    const uint32_t *atoms = (const uint32_t *)(const void *)seen.data;
    for (size_t j = 0; j < seen.size / sizeof *atoms; j++)
      if (is_selected || key_table_find(&since, atoms[j]) > part->calls[i].complete) {
        *key_table_place(&since, atoms[j]) = 0;
        bytes_append(&chosen, &atoms[j], sizeof *atoms);
      }
  }
  const uint32_t *atoms = (const uint32_t *)(const void *)chosen.data;
  const size_t count = selection == ALSO_UNTIL_STUCK && chosen.size > VALUES_MAX * sizeof *atoms
                           ? 0
                           : chosen.size / sizeof *atoms;
  for (size_t i = 0; i < count; i++)
    bytes_append_format(&list, "%s%s%s", i == 0 ? "[" : ",",
                        json_of(guess, atoms[model->entry->order == ITEMS_LIFO ? count - 1 - i : i]).data,
                        i + 1 == count ? "]" : "");
  key_table_free(&since);
  bytes_free(&seen);
  bytes_free(&chosen);
  return keep(guess, &list);
}

static struct text if_fits(struct initial_guess *guess, const struct object_calls *part, struct text json) {
  return json.data && time_running_ns() < guess->budget.deadline_ns && fits(guess, part, json)
             ? json
             : (struct text){0};
}

static struct text guess_list(struct initial_guess *guess, const struct object_calls *part, uint32_t stuck) {
  const struct object_model *model = guess->objects->model;
  const enum selection last = model->entry->kind != OBJECT_SET && calls_repeat_values(model, guess->failed)
                                  ? ALSO_UNTIL_STUCK
                                  : SEEN_TOO_EARLY;
  struct text json = {0};
  for (enum selection selection = SEEN_TOO_EARLY; selection <= last && !json.data; selection++)
    json = if_fits(guess, part, gather_list(guess, part, stuck, selection));
  return json;
}

/* Returns the contents of a string in canonical form as JSON. */
static struct text quoted(const struct initial_guess *guess, struct text text) {
  struct bytes json = {0};
  canonical_write_string(text, &json);
  return keep(guess, &json);
}

/* Tries the beginnings of an observed string that an appended string follows. */
static struct text guess_prefix(struct initial_guess *guess, const struct object_calls *part,
                                struct text text) {
  struct vocabulary written =
      vocabulary_make(&(struct reason){.model = &key_value_model, .part = part}, NO_EVENT, false);
  struct text json = {0};
  for (uint32_t size = 1, tried = 0; size < text.size && tried < VALUES_MAX && !json.data; size++) {
    if (!pieces_find(written.words, written.count, text_make(text.data + size, text.size - size), 1))
      continue;
    const struct text prefix = quoted(guess, text_make(text.data, size));
    json = jscan_is_valid(prefix.data, prefix.size) ? if_fits(guess, part, prefix) : json;
    tried++;
  }
  vocabulary_free(&written);
  return json;
}

/* Tries the versions at and just below the lowest one that a call found, with the value that it found. */
static struct text guess_version(struct initial_guess *guess, const struct object_calls *part) {
  uint32_t lowest = UINT32_MAX, value = ATOM_NULL, version;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    if (!version_found(part, i, &version) || version > lowest)
      continue;
    value = version < lowest ? ATOM_NULL : value;
    lowest = version;
    if (call->effect == EFFECT_NONE)
      value = atoms_items(part->atoms, call->output)[1];
    else if (objects_function(guess->objects, call) == FUNCTION_CAS)
      value = atoms_items(part->atoms, call->input)[0];
  }
  struct text json = {0};
  for (uint32_t less = 0; less <= lowest && less < VALUES_MAX && !json.data; less++) {
    struct bytes pair = {0};
    bytes_append_format(&pair, "[%" PRIu32 ",%s]", lowest - less, json_of(guess, value).data);
    json = if_fits(guess, part, keep(guess, &pair));
  }
  return json;
}

static struct text guess_value(struct initial_guess *guess, const struct object_calls *part, uint32_t stuck) {
  const enum contents contents = guess->objects->model->contents;
  struct bytes values = gather_values(guess, guess->failed->key == part->key ? guess->failed : part, stuck);
  const uint32_t *atoms = (const uint32_t *)(const void *)values.data;
  struct text json = {0};
  for (size_t i = 0; i < values.size / sizeof *atoms && !json.data; i++) {
    if (atoms[i] != ATOM_NULL)
      json = if_fits(guess, part, json_of(guess, atoms[i]));
    if (!json.data && contents == CONTENTS_TEXT)
      json = guess_prefix(guess, part, split_text_of(part, atoms[i]));
  }
  bytes_free(&values);
  return !json.data && contents == CONTENTS_VERSIONED ? guess_version(guess, part) : json;
}

/* Tries the process of the call `stuck`, the first process that released the lock, and one that made no call.
 */
static struct text guess_holder(struct initial_guess *guess, const struct object_calls *part,
                                uint32_t stuck) {
  int64_t processes[] = {part->calls[stuck].process, part->calls[stuck].process, 0};
  for (uint32_t i = part->count; i-- > 0;) {
    const struct call *call = &part->calls[i];
    if (call->outcome == OUTCOME_OK && objects_function(guess->objects, call) == FUNCTION_RELEASE)
      processes[1] = call->process;
    if (call->process >= processes[2] && call->process < INT64_MAX)
      processes[2] = call->process + 1;
  }
  struct text json = {0};
  for (size_t i = 0; i < ARRAY_SIZE(processes) && !json.data; i++) {
    struct bytes number = {0};
    bytes_append_format(&number, "%" PRId64, processes[i]);
    json = if_fits(guess, part, keep(guess, &number));
  }
  return json;
}

/* Guesses the initial value of one object. Returns a text whose `data` is NULL if no value fits. */
static struct text guess_object(struct initial_guess *guess, const struct object_calls *part,
                                uint32_t stuck) {
  switch (guess->objects->model->contents) {
  case CONTENTS_NONE:
    return (struct text){0};
  case CONTENTS_STATE:
    return guess->objects->model->find_seen ? guess_value(guess, part, stuck) : (struct text){0};
  case CONTENTS_LIST:
    return guess_list(guess, part, stuck);
  case CONTENTS_FLAG:
    return if_fits(guess, part, text_of("true"));
  case CONTENTS_PROCESS:
    return guess_holder(guess, part, stuck);
  default:
    return guess_value(guess, part, stuck);
  }
}

struct text initial_guess_object(struct initial_guess *guess) {
  struct object_calls past = calls_before(guess->failed, guess->failed->calls[guess->blamed].complete + 1);
  const int64_t limit_ns = guess->budget.deadline_ns - time_running_ns();
  struct text json = guess_object(guess, guess->failed, guess->blamed);
  guess->budget.deadline_ns = time_running_ns() + limit_ns / 2;
  /* A later delivery can make up for what such a drain lacks, so its result cannot be judged early. */
  const bool needs_future = guess->objects->model->entry->redelivers &&
                            objects_function(guess->objects, &past.calls[guess->blamed]) == FUNCTION_DRAIN;
  if (!json.data && !needs_future) {
    json = guess_object(guess, &past, guess->blamed);
    if (json.data && fits(guess, &past, text_of("null"))) /* Only later calls contradict the blamed one. */
      json = (struct text){0};
  }
  free(past.calls);
  return json;
}

static void append_member(const struct initial_guess *guess, const struct object_calls *part,
                          struct text value, struct bytes *members) {
  bytes_append_format(members, "%s%s:%s", members->size ? "," : "{",
                      quoted(guess, atoms_text(part->atoms, part->key)).data, value.data);
}

/* Guesses a separate initial value for each other key that needs one. Returns true if all of them then fit.
 */
static bool guess_other_keys(struct initial_guess *guess, struct bytes *members) {
  for (uint32_t i = 0, count = 0; i < guess->objects->part_count; i++) {
    struct object_calls *part = &guess->objects->parts[i];
    struct order order = {0};
    guess->budget.state_limit = 0;
    const enum order_end end =
        part == guess->failed ? ORDER_FOUND : order_find(guess->objects->model, part, &guess->budget, &order);
    free(order.calls);
    if (end == ORDER_FOUND)
      continue;
    const struct text value =
        end == ORDER_NONE && count++ < KEYS_MAX ? guess_object(guess, part, order.stuck) : (struct text){0};
    if (!value.data)
      return false;
    append_member(guess, part, value, members);
  }
  return true;
}

struct text initial_guess_history(struct initial_guess *guess, struct text contents, bool *is_valid) {
  const bool has_keys = guess->failed->key != ATOM_NULL;
  bool suits_all =
      !has_keys || *contents.data != '{'; /* It breaks no object that is linearizable without it. */
  *is_valid = suits_all;
  for (uint32_t i = 0; i < guess->objects->part_count && suits_all; i++)
    if (!fits(guess, &guess->objects->parts[i], contents)) {
      *is_valid = false;
      suits_all = !fits(guess, &guess->objects->parts[i], text_of("null"));
    }
  if (*is_valid || !has_keys)
    return contents;
  struct bytes members = {0};
  append_member(guess, guess->failed, contents, &members);
  *is_valid = guess_other_keys(guess, &members) && fits(guess, guess->failed, contents);
  bytes_append_u8(&members, '}');
  const struct text by_key = keep(guess, &members);
  return suits_all && !*is_valid ? contents : by_key;
}

/* key_value.c: a store of one string per key, with get, put, append, delete, exists and cas. Each key is a
 * separate object. A missing key reads as null or "", and an append treats it as "".
 *
 * A string that is not a prefix of any read result can never become one by appending. So the values of a key
 * (registers/accesses.h) are the prefixes of read results that puts and appends can produce:
 *
 *      put "a", append "b", append "c", get → "abc", get → "ac"          a ─b→ ab ─c→ abc
 *                                                                        └──c→ ac */
#include <stdlib.h>

#include "checker/objects/explain/explain.h"
#include "checker/objects/models/stored_value.h"
#include "checker/objects/registers/accesses.h"
#include "checker/objects/registers/pieces.h"

enum { GET, PUT, APPEND, DELETE, EXISTS, CAS };

enum { VALUE_ABSENT = VALUE_OTHER + 1, VALUE_EMPTY, VALUE_NEVER, FIRST_TEXT_VALUE };

static const char *find_fault(struct atoms *atoms, struct call *call) {
  if ((call->function == PUT || call->function == APPEND) && call->input.atom == ATOM_NULL)
    return "\"value\" is missing: a put or append needs a value to write";
  if (call->function == CAS && atoms_length(atoms, call->input) != 2)
    return "the \"value\" of a cas must be a list of two: [expected, new]";
  return NULL;
}

/* A sorted array of strings, each numbered with its index in `numbers`. */
struct key_texts {
  struct piece *all;
  uint32_t count;
};

struct key_reading {
  const struct object_calls *part;
  struct accesses accesses;
  uint32_t extension_capacity;
  struct key_texts whole;  /* The strings that were put or read */
  struct key_texts pieces; /* The distinct appended strings; the index is the piece number */
  uint32_t longest_piece;
  /* For each call, the value that it puts or the piece that it appends; then, for each call, the value that
   * it observes */
  uint32_t *numbers;
  uint32_t *values; /* For each prefix length of the current string: its value, or VALUE_OTHER */
  uint32_t value_capacity;
  bool can_be_empty; /* True if the key can exist with an empty string */
};

/* ---- Strings ---- */

/* Returns the atom that a call observes or expects, or ATOM_NULL. */
static uint32_t observed_by(const struct object_calls *part, const struct call *call) {
  if (call->function == CAS)
    return atoms_items(part->atoms, call->input)[0];
  return call->function == GET || call_report(call) == REPORT_PREVIOUS ? call->output.atom : ATOM_NULL;
}

/* Returns the atom that a call puts or appends, or ATOM_NULL. */
static uint32_t written_by(const struct object_calls *part, const struct call *call) {
  if (call->function == CAS)
    return atoms_items(part->atoms, call->input)[1];
  return call->function == PUT || call->function == APPEND ? call->input.atom : ATOM_NULL;
}

static bool is_empty_string(const struct object_calls *part, uint32_t atom) {
  return atom != ATOM_NULL && atoms_text(part->atoms, atom).size == 0;
}

static void gather_text(struct key_reading *reading, struct key_texts *texts, uint32_t atom,
                        uint32_t number) {
  reading->numbers[number] = VALUE_ABSENT;
  if (atom != ATOM_NULL)
    texts->all[texts->count++] = (struct piece){atoms_text(reading->part->atoms, atom), number};
}

static void gather_texts(struct key_reading *reading) {
  const struct object_calls *part = reading->part;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    gather_text(reading, call->function == APPEND ? &reading->pieces : &reading->whole,
                written_by(part, call), i);
    gather_text(reading, &reading->whole, observed_by(part, call), part->count + i);
    reading->can_be_empty |= is_empty_string(part, written_by(part, call));
  }
  pieces_sort(reading->whole.all, reading->whole.count);
  pieces_sort(reading->pieces.all, reading->pieces.count);
}

static void number_pieces(struct key_reading *reading) {
  struct key_texts *pieces = &reading->pieces;
  uint32_t count = 0;
  for (uint32_t i = 0; i < pieces->count; i++) {
    const struct piece piece = pieces->all[i];
    if (count == 0 || !text_equal(pieces->all[count - 1].text, piece.text))
      pieces->all[count++] = piece;
    reading->numbers[piece.number] = count - 1;
    if (piece.text.size > reading->longest_piece)
      reading->longest_piece = piece.text.size;
  }
  pieces->count = reading->accesses.piece_count = count;
}

/* ---- Values ---- */

static void add_extension(struct key_reading *reading, struct extension extension) {
  struct accesses *accesses = &reading->accesses;
  ARRAY_MAKE_ROOM(accesses->extensions, accesses->extension_count, reading->extension_capacity);
  accesses->extensions[accesses->extension_count++] = extension;
}

static uint32_t value_at(struct key_reading *reading, uint32_t size) {
  if (reading->values[size] == VALUE_OTHER)
    reading->values[size] = reading->accesses.value_count++;
  return reading->values[size];
}

/* Adds the values for the prefixes of `text` beyond the `known` bytes that it shares with the previous
 * string. */
static void extend_values(struct key_reading *reading, struct text text, uint32_t known) {
  const struct key_texts *pieces = &reading->pieces;
  for (uint32_t at = known > reading->longest_piece ? known - reading->longest_piece : 0; at < text.size;
       at++) {
    const struct text rest = text_make(text.data + at, text.size - at);
    uint32_t size = at < known ? known - at : 0;
    for (const struct piece *piece; reading->values[at] != VALUE_OTHER &&
                                    (piece = pieces_find(pieces->all, pieces->count, rest, size + 1));) {
      size = piece->text.size;
      const uint32_t number = (uint32_t)(piece - pieces->all), to = value_at(reading, at + size);
      if (at == 0)
        add_extension(reading, (struct extension){number, VALUE_ABSENT, to});
      if (at > 0 || reading->can_be_empty)
        add_extension(reading, (struct extension){number, reading->values[at], to});
    }
  }
}

/* Numbers the values. In sorted order, a string shares its longest common prefix with the previous one. */
static void number_values(struct key_reading *reading) {
  struct text before = text_of("");
  for (uint32_t i = 0; i < reading->whole.count; i++) {
    const struct piece *whole = &reading->whole.all[i];
    const uint32_t size = whole->text.size, known = common_prefix_size(before, whole->text);
    ARRAY_REACH(reading->values, size, reading->value_capacity);
    reading->values[0] = VALUE_EMPTY;
    for (uint32_t at = known + 1; at <= size; at++)
      reading->values[at] = VALUE_OTHER;
    if (known < size)
      extend_values(reading, whole->text, known);
    reading->numbers[whole->number] = value_at(reading, size);
    before = whole->text;
  }
}

/* Adds the extensions for appending "", which changes no string but creates a missing key. */
static void extend_by_nothing(struct key_reading *reading) {
  if (reading->pieces.count == 0 || reading->pieces.all[0].text.size > 0)
    return;
  for (uint32_t value = VALUE_ABSENT; value < reading->accesses.value_count; value++)
    if (value != VALUE_NEVER)
      add_extension(reading, (struct extension){0, value, value == VALUE_ABSENT ? VALUE_EMPTY : value});
}

/* ---- Accesses ---- */

static struct access answer_of(const struct key_reading *reading, uint32_t at) {
  const struct call *call = &reading->part->calls[at];
  const struct text answer = atoms_json(reading->part->atoms, call->output.atom);
  uint32_t value = reading->numbers[reading->part->count + at];
  /* An `exists` that reports neither true nor false constrains nothing. */
  if (call->function == EXISTS && call->output.atom == ATOM_NULL)
    return (struct access){.kind = ACCESS_REFUSAL, .from = VALUE_NEVER};
  if (call->function == EXISTS && text_equal(answer, text_of("true")))
    return (struct access){.kind = ACCESS_REFUSAL, .from = VALUE_ABSENT};
  if (call->function == EXISTS)
    value = text_equal(answer, text_of("false")) ? VALUE_ABSENT : VALUE_NEVER;
  if (value == VALUE_EMPTY)
    return (struct access){
        .kind = ACCESS_READ, .from = VALUE_ABSENT, .to = reading->can_be_empty ? VALUE_EMPTY : VALUE_ABSENT};
  return (struct access){.kind = ACCESS_READ, .from = value, .to = value};
}

static struct access access_of(const struct key_reading *reading, uint32_t at) {
  const struct call *call = &reading->part->calls[at];
  const uint32_t written = reading->numbers[at], observed = reading->numbers[reading->part->count + at];
  if (call->function == GET || call->function == EXISTS)
    return answer_of(reading, at);
  if (call->function == APPEND)
    return (struct access){.kind = ACCESS_APPEND, .from = written};
  if (call->outcome == OUTCOME_FAIL)
    return (struct access){.kind = ACCESS_REFUSAL, .from = observed};
  if (call->function != CAS && call_report(call) == REPORT_NONE)
    return (struct access){.kind = ACCESS_WRITE, .to = written};
  assert(observed != VALUE_EMPTY || !reading->can_be_empty);
  return access_of_swap(observed == VALUE_EMPTY ? VALUE_ABSENT : observed, written);
}

/* An access with a condition can only replace one known value by another. The search on accesses also assumes
 * that an append satisfies every refusal, which holds for `exists` but not for a failed cas. */
static bool needs_apply(const struct object_calls *part) {
  bool writes_empty = false, replaces_empty = false, appends = false, refuses = false;
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    if (call_report(call) == REPORT_CHANGED || (call->function == APPEND && call_report(call) != REPORT_NONE))
      return true;
    appends |= call->function == APPEND;
    refuses |= call->outcome == OUTCOME_FAIL;
    writes_empty |= is_empty_string(part, written_by(part, call));
    replaces_empty |= call->function != GET && is_empty_string(part, observed_by(part, call));
  }
  return (writes_empty && replaces_empty) || (appends && refuses);
}

static enum order_end find_order(const struct object_calls *part, struct order_budget *budget,
                                 struct order *order) {
  struct region memory = {0};
  struct key_reading reading = {
      .part = part,
      .accesses = accesses_make(part->count, VALUE_ABSENT, FIRST_TEXT_VALUE),
      .whole.all = region_take(&memory, part->count * sizeof(struct piece[2])),
      .pieces.all = region_take(&memory, part->count * sizeof(struct piece)),
      .numbers = region_take(&memory, part->count * sizeof(uint32_t[2])),
  };
  gather_texts(&reading);
  number_pieces(&reading);
  number_values(&reading);
  extend_by_nothing(&reading);
  for (uint32_t i = 0; i < part->count; i++)
    accesses_add(&reading.accesses, part, i, access_of(&reading, i));
  free(reading.values);
  region_free(&memory);
  return accesses_order(&reading.accesses, part, budget, order);
}

static void find_seen(const struct object_calls *part, const struct call *call, struct bytes *atoms) {
  const uint32_t atom = observed_by(part, call);
  if (call->outcome == OUTCOME_OK && atom != ATOM_NULL)
    bytes_append(atoms, &atom, sizeof atom);
}

const struct object_model key_value_model = {
    .entry = &model_table[MODEL_KEY_VALUE],
    .contents = CONTENTS_TEXT,
    .filling = PUT,
    .find_seen = find_seen,
    .decode = find_fault,
    .find_order = find_order,
    .needs_apply = needs_apply,
    .compared = sizeof(struct stored_value),
    .apply = stored_value_apply,
    .explain = explain_value,
};

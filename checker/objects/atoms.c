#include "checker/objects/atoms.h"

#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"

struct atom_place {
  uint64_t hash; /* Hash of the text, incremented on collision */
  uint32_t atom; /* ATOM_NULL in a new entry */
};

struct text atoms_text(const struct atoms *atoms, uint32_t atom) {
  const struct text text = atoms_json(atoms, atom);
  return *text.data == '"' ? text_make(text.data + 1, text.size - 2) : text;
}

bool atoms_integer(const struct atoms *atoms, uint32_t atom, int64_t *number) {
  const struct text text = atoms_json(atoms, atom);
  struct jscan json = jscan_make(text.data, text.size);
  return jscan_signed(&json, number);
}

/* Reads up to 18 digits, and returns their end. */
static inline const char *take_digits(const char *at, const char *end, uint64_t *number) {
  uint64_t value = 0;
  for (end = end - at > 18 ? at + 18 : end; at < end && *at >= '0' && *at <= '9'; at++)
    value = 10 * value + (uint64_t)(*at - '0');
  *number = value;
  return at;
}

/* Returns where the atom of a canonical text is stored. It is NONE for a new text. */
static uint32_t *find_place(struct atoms *atoms, struct text text) {
  uint64_t number;
  if (take_digits(text.data, text.data + text.size, &number) == text.data + text.size &&
      (text.size == 1 || (text.size > 1 && *text.data != '0')))
    return key_table_place(&atoms->naturals, number);
  for (uint64_t hash = checksum(text.data, text.size);; hash++) {
    struct atom_place *place = hash_table_add(&atoms->places, sizeof *place, hash);
    place->atom = place->atom ?: NONE;
    if (place->atom == NONE || text_equal(atoms_json(atoms, place->atom), text))
      return &place->atom;
  }
}

static void index_shared(struct atoms *atoms) {
  key_table_announce(&atoms->naturals, 0, atoms->shared_count, atoms->shared_count);
  for (uint32_t atom = 1; atom <= atoms->shared_count; atom++)
    if (canonical_is(atoms->shared[atom]))
      *find_place(atoms, atoms->shared[atom]) = atom;
  atoms->is_indexed = true;
}

static uint32_t add_own(struct atoms *atoms, struct text json) {
  const uint32_t own_count = atoms->count - atoms->shared_count;
  ARRAY_MAKE_ROOM(atoms->own, own_count, atoms->own_capacity);
  atoms->own[own_count] = json;
  atoms->own[own_count].number = 0; /* It must not be taken for a number of the history. */
  return atoms->count++;
}

static uint32_t add_by_text(struct atoms *atoms, struct text json) {
  if (!atoms->is_indexed)
    index_shared(atoms);
  const bool is_canonical = canonical_is(json);
  if (!is_canonical) {
    bytes_clear(&atoms->canonical);
    canonical_append(json, &atoms->canonical);
    json = text_of_bytes(&atoms->canonical);
  }
  uint32_t *atom = find_place(atoms, json);
  if (*atom == NONE)
    *atom = add_own(atoms, is_canonical ? json : history_text(atoms->texts, json.data, json.size));
  return *atom;
}

static bool is_shared(const struct atoms *atoms, struct text json) {
  return json.number != 0 && json.number <= atoms->shared_count &&
         atoms->shared[json.number].data == json.data && atoms->shared[json.number].size == json.size;
}

static uint32_t add_atom(struct atoms *atoms, struct text json) {
  if (text_equal(json, text_of("null")))
    return ATOM_NULL;
  if (!is_shared(atoms, json))
    return add_by_text(atoms, json);
  if (canonical_is(json))
    return json.number;
  uint32_t *atom = key_table_place(&atoms->rewritten, json.number);
  if (*atom == NONE)
    *atom = add_by_text(atoms, json);
  return *atom;
}

void atoms_make(struct atoms *atoms, const struct history *history) {
  *atoms = (struct atoms){.count = history->text_count + 1,
                          .history = history,
                          .shared = history_texts(history),
                          .shared_count = history->text_count,
                          .own = xmalloc(sizeof *atoms->own),
                          .own_capacity = 1,
                          .texts = history_new()};
  atoms->own[0] = text_of("null");
}

static inline void append_item(struct atoms *atoms, uint32_t atom) {
  ARRAY_MAKE_ROOM(atoms->items, atoms->item_count, atoms->item_capacity);
  atoms->items[atoms->item_count++] = atom;
}

/* Takes the next items for as long as they are natural numbers with an atom and a comma after them. */
static void add_known_naturals(struct atoms *atoms, struct jscan *scanner) {
  const char *at = scanner->at, *end;
  for (uint64_t number; (end = take_digits(at, scanner->end, &number)) > at && *end == ',';
       at = end + 1 + (end[1] == ' ')) {
    const uint32_t atom = *key_table_place(&atoms->naturals, number);
    if (atom == NONE)
      break;
    append_item(atoms, atom);
  }
  scanner->at = at;
}

static void add_items(struct atoms *atoms, uint32_t list, struct text json) {
  const uint32_t first = atoms->item_count;
  struct jscan scanner = jscan_make(json.data, json.size);
  struct text item;
  if (!atoms->is_indexed)
    index_shared(atoms);
  jscan_begin_array(&scanner);
  while (jscan_next_element(&scanner)) {
    jscan_peek(&scanner);
    add_known_naturals(atoms, &scanner);
    if (jscan_skip(&scanner, &item))
      append_item(atoms, add_atom(atoms, item));
  }
  if (atoms->item_count > first) {
    ARRAY_REACH(atoms->lists, list, atoms->list_capacity);
    atoms->lists[list] = (struct item_range){first, atoms->item_count - first};
  }
}

struct value atoms_add(struct atoms *atoms, struct text json) {
  if (!json.data)
    return (struct value){0};
  assert(atoms->history->text_count == atoms->shared_count);
  const struct value value = {add_atom(atoms, json)};
  if (*json.data == '[' && atoms_length(atoms, value) == 0)
    add_items(atoms, value.atom, json);
  return value;
}

struct value atoms_add_verbatim(struct atoms *atoms, struct text json) {
  if (!json.data || (*json.data != '[' && *json.data != '{'))
    return atoms_add(atoms, json);
  const struct value value = {is_shared(atoms, json) ? json.number : add_own(atoms, json)};
  if (*json.data == '[' && atoms_length(atoms, value) == 0)
    add_items(atoms, value.atom, json);
  return value;
}

void atoms_free(struct atoms *atoms) {
  key_table_free(&atoms->naturals);
  free(atoms->own);
  hash_table_free(&atoms->places, sizeof(struct atom_place));
  key_table_free(&atoms->rewritten);
  history_free(atoms->texts);
  bytes_free(&atoms->canonical);
  free(atoms->lists);
  free(atoms->items);
  *atoms = (struct atoms){0};
}

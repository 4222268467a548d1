#include "checker/objects/atoms.h"

#include <stdlib.h>
#include <string.h>

#include "histories/canonical.h"
#include "histories/jscan.h"

static struct text canonical_text(struct atoms *atoms, struct text json) {
  if (canonical_is(json))
    return json;
  bytes_clear(&atoms->canonical);
  canonical_append(json, &atoms->canonical);
  return history_text(atoms->texts, (const char *)atoms->canonical.data, atoms->canonical.size);
}

struct text atoms_text(const struct atoms *atoms, uint32_t atom) {
  const struct text text = atoms->table.texts[atom];
  return *text.data == '"' ? text_make(text.data + 1, text.size - 2) : text;
}

bool atoms_integer(const struct atoms *atoms, uint32_t atom, int64_t *number) {
  const struct text text = atoms->table.texts[atom];
  struct jscan json = jscan_make(text.data, text.size);
  return jscan_signed(&json, number);
}

static uint32_t add_atom(struct atoms *atoms, struct text json) {
  struct text text = canonical_text(atoms, json);
  text.number = 0; /* Clear the text number: it may come from the history or from atoms->texts. */
  return text_table_add(&atoms->table, text);
}

void atoms_make(struct atoms *atoms) {
  *atoms = (struct atoms){.texts = history_new()};
  add_atom(atoms, text_of("null"));
}

static void add_item(struct atoms *atoms, struct text item) {
  const uint32_t atom = add_atom(atoms, item);
  ARRAY_MAKE_ROOM(atoms->items, atoms->item_count, atoms->item_capacity);
  atoms->items[atoms->item_count++] = atom;
}

struct value atoms_add(struct atoms *atoms, struct text json) {
  if (!json.data)
    return (struct value){0};
  struct value value = {
      .atom = add_atom(atoms, json), .first = atoms->item_count, .is_list = *json.data == '['};
  if (value.is_list) {
    struct jscan list = jscan_make(json.data, json.size);
    struct text item;
    jscan_begin_array(&list);
    while (jscan_next_element(&list) && jscan_skip(&list, &item))
      add_item(atoms, item);
    value.count = atoms->item_count - value.first;
  }
  return value;
}

void atoms_free(struct atoms *atoms) {
  text_table_free(&atoms->table);
  history_free(atoms->texts);
  bytes_free(&atoms->canonical);
  free(atoms->items);
  *atoms = (struct atoms){0};
}

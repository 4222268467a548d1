/* atoms.h: interns JSON values. Each value gets a number, its atom; equal values (histories/canonical.h) get
 * the same atom. */
#ifndef ASSAY_CHECKER_OBJECTS_ATOMS_H
#define ASSAY_CHECKER_OBJECTS_ATOMS_H

#include "checker/common/intern.h"

#define ATOM_NULL 0u

/* The atom of a value and, if the value is a list, the atoms of its items. */
struct value {
  uint32_t atom;
  uint32_t first, count; /* Range of the items in atoms->items */
  bool is_list;
};

struct atoms {
  struct text_table table;
  struct history *texts;  /* Owns the texts that were rewritten into canonical form */
  struct bytes canonical; /* Scratch buffer */
  uint32_t *items;
  uint32_t item_count, item_capacity;
};

void atoms_make(struct atoms *atoms);
/* Interns a value. `json` is valid JSON text from a history and must outlive `atoms`. If json.data is NULL,
 * the value is JSON null. */
struct value atoms_add(struct atoms *atoms, struct text json);
/* Returns the JSON text of an atom. A string is returned without its quotes. */
struct text atoms_text(const struct atoms *atoms, uint32_t atom);
/* Returns false unless the atom is a whole number of at most 64 bits. */
bool atoms_integer(const struct atoms *atoms, uint32_t atom, int64_t *number);
void atoms_free(struct atoms *atoms);

#endif

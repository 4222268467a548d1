/* atoms.h: interns JSON values. Each value gets a number, its atom; equal values (histories/canonical.h) get
 * the same atom.
 *
 * A text of the history that is already canonical keeps its number, so most values cost no memory and no
 * lookup. The numbers of the history's other texts are unused atoms. */
#ifndef ASSAY_CHECKER_OBJECTS_ATOMS_H
#define ASSAY_CHECKER_OBJECTS_ATOMS_H

#include "checker/common/intern.h"

#define ATOM_NULL 0u

/* A value whose items, if it is a list, have atoms too. */
struct value {
  uint32_t atom;
};

struct item_range {
  uint32_t first, count;
};

struct atoms {
  uint32_t count; /* Exclusive upper bound of the atoms */
  const struct history *history;
  const struct text *shared; /* The history's texts, which are the atoms 1 to `shared_count` */
  uint32_t shared_count;
  struct text *own; /* Null, and then the remaining atoms */
  uint32_t own_capacity;
  bool is_indexed;            /* The next two members are built when first needed. */
  struct key_table naturals;  /* Finds the atom of a natural number, which is the usual item of a long list */
  struct hash_table places;   /* Finds any other atom by its text */
  struct key_table rewritten; /* The atoms of the history's texts that are not canonical, by number */
  struct history *texts;      /* Owns the texts that were rewritten into canonical form */
  struct bytes canonical;     /* Scratch buffer */
  struct item_range *lists;   /* Indexed by atom, up to `list_capacity`: a list's range in `items` */
  uint32_t *items;
  uint32_t list_capacity, item_count, item_capacity;
};

/* The history must outlive `atoms`, and must not get more texts until then. */
void atoms_make(struct atoms *atoms, const struct history *history);
/* Interns a value. `json` is valid JSON text from a history and must outlive `atoms`. If json.data is NULL,
 * the value is JSON null. */
struct value atoms_add(struct atoms *atoms, struct text json);
/* Like atoms_add(), for a value that is never compared as a whole. A list or object keeps its text, which is
 * much faster, so equal ones may get different atoms. */
struct value atoms_add_verbatim(struct atoms *atoms, struct text json);

/* Returns the canonical text of an atom, without a number. */
static inline struct text atoms_json(const struct atoms *atoms, uint32_t atom) {
  if (atom > atoms->shared_count)
    return atoms->own[atom - atoms->shared_count];
  return atom == ATOM_NULL ? atoms->own[0] : text_make(atoms->shared[atom].data, atoms->shared[atom].size);
}

/* Returns the JSON text of an atom. A string is returned without its quotes. */
struct text atoms_text(const struct atoms *atoms, uint32_t atom);
/* Returns false unless the atom is a whole number of at most 64 bits. */
bool atoms_integer(const struct atoms *atoms, uint32_t atom, int64_t *number);

static inline bool atoms_is_list(const struct atoms *atoms, struct value value) {
  return *atoms_json(atoms, value.atom).data == '[';
}

/* Returns the number of items of a list, or 0 for any other value. */
static inline uint32_t atoms_length(const struct atoms *atoms, struct value value) {
  return value.atom < atoms->list_capacity ? atoms->lists[value.atom].count : 0;
}

/* Returns the atoms of a list's items. The array is valid until a value is added. */
static inline const uint32_t *atoms_items(const struct atoms *atoms, struct value value) {
  return value.atom < atoms->list_capacity ? atoms->items + atoms->lists[value.atom].first : NULL;
}

void atoms_free(struct atoms *atoms);

#endif

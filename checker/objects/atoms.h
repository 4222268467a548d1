/* atoms.h: JSON values as numbers: equal values (histories/canonical.h) have equal numbers. */
#ifndef ASSAY_CHECKER_OBJECTS_ATOMS_H
#define ASSAY_CHECKER_OBJECTS_ATOMS_H

#include "checker/common/intern.h"

#define ATOM_NULL 0u

/* A value, and if it is a list, its items' atoms. */
struct value {
  uint32_t atom;
  uint32_t first, count; /* in atoms->items */
  bool is_list;
};

struct atoms {
  struct text_table table;
  struct history *texts;  /* owns those that had to be rewritten */
  struct bytes canonical; /* scratch */
  uint32_t *items;
  uint32_t item_count, item_capacity;
};

void atoms_make(struct atoms *atoms);
/* `json` is valid JSON text, as a history holds it, or absent for null; it must outlive the atoms. */
struct value atoms_add(struct atoms *atoms, struct text json);
/* A string's content, another value's text. */
struct text atoms_text(const struct atoms *atoms, uint32_t atom);
void atoms_free(struct atoms *atoms);

#endif

/* names.h: parses and compares paths (docs/reference/specification.md). */
#ifndef ASSAY_CHECKER_COMMON_NAMES_H
#define ASSAY_CHECKER_COMMON_NAMES_H

#include "histories/histories.h"

/* Iterates over the names of a path, starting at the root:
 *
 *   struct path_names names = names_of(path);
 *   for (struct text name; names_next(&names, &name);)
 *     …
 *   if (!names.valid)
 *     ... the path is invalid ... */
struct path_names {
  const char *at, *end;
  bool valid;
};

struct path_names names_of(struct text path);
bool names_next(struct path_names *names, struct text *name);

/* Returns true if `path` is `above` or one of its descendants, and false if either is absent. */
bool path_leads_to(struct text above, struct text path);

/* Returns true if `path` is a proper descendant of `above`. */
bool path_is_below(struct text path, struct text above);

/* Returns true if a path of one operation is equal to, an ancestor of or a descendant of a path of the other.
 * Always returns true if either operation is a batch. */
bool arguments_related(const struct arguments *x, const struct arguments *y);

/* Returns true if the entries of a listing are sorted bytewise by name, without duplicates. */
bool entries_ascend(const struct list_entry *entries, size_t count);

#endif

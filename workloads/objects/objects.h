/* objects.h: what the workloads of the object models have in common. */
#ifndef ASSAY_WORKLOADS_OBJECTS_OBJECTS_H
#define ASSAY_WORKLOADS_OBJECTS_OBJECTS_H

#include "workloads/generator.h"

enum takes {
  NOTHING,
  NEW_VALUE,
  CHAIN_START,
  AMOUNT,
  VERSION_AND_NEW,
  KNOWN_OR_NULL_AND_NEW,
  KNOWN_VALUE,
  KNOWN_AND_NEW
};

struct call_function {
  const char *name;
  unsigned weight;
  enum takes takes;
  /* It is used on only one key of a set. A concurrent delete would excuse a read that misses an object. */
  bool is_for_last_key;
  bool is_conditional;                           /* See struct shape. */
  const struct shape *variants;                  /* Without their `form`. NULL, or ends with a NULL phrase. */
  unsigned (*variants_of)(struct text argument); /* Returns a bit set of indexes into `variants`. */
};

struct object_workload {
  struct workload workload;
  bool overwrites;
  struct call_function
      functions[MODEL_FUNCTIONS_MAX]; /* Begins with the plain write, and ends with a NULL name. */
};

/* Chooses a function that the client may call on this object. */
const struct call_function *draw_function(const struct draw *draw, const struct call_function *all,
                                          int object);

/* Returns the key of an object of the set with this top directory, as JSON. It points into `text->path`. */
struct text objects_key(const char *top, int object, struct drawn_text *text);
/* Gives a new set its keys. */
void objects_begin_keys(struct working_set *set);

/* ---- lists.c ---- */

extern const struct object_workload workload_lists;

/* These implement workload_read() and draw_plain_write(). One transaction reads a whole set. */
struct arguments lists_read_set(const char *top, bool is_probe, struct drawn_text *text);
void lists_draw_append(struct draw *draw, int object);

/* ---- posix.c ---- */

extern const struct object_workload workload_posix;

/* These implement workload_read() and draw_plain_write(). */
struct arguments posix_read(const char *top, int object, struct text function, struct drawn_text *text);
void posix_draw_write(struct draw *draw, int object);

#endif

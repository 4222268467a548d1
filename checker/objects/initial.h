/* initial.h: initial values of objects that do not start empty. An initial value is represented by setup
 * calls that precede all other calls. */
#ifndef ASSAY_CHECKER_OBJECTS_INITIAL_H
#define ASSAY_CHECKER_OBJECTS_INITIAL_H

#include "checker/objects/objects.h"
#include "checker/objects/order.h"

/* The initial contents of one object. */
struct initial_contents {
  struct value value; /* ATOM_NULL if the object starts empty */
  int64_t process;    /* Initial holder of a lock */
};

struct initial {
  const struct object_model *model;
  struct atoms *atoms;
  struct initial_contents all; /* Contents of the objects that have no entry in `keys` */
  struct initial_key *keys;    /* Contents by key, if the initial value is a JSON object */
  uint32_t key_count;
};

/* Parses an initial value. `json` is valid JSON in the format that the model's `enum contents` describes, and
 * must outlive the atoms. Returns ERR_BAD_INPUT, with the expected format, if it has another format. */
int initial_make(struct objects *objects, struct text json, struct initial *initial, struct error *error);
/* Like initial_make(), but gives every object the whole value, even if it looks like a map from keys to
 * values. */
int initial_make_same(struct objects *objects, struct text json, struct initial *initial,
                      struct error *error);
void initial_free(struct initial *initial);

/* Returns a copy of `part` with the setup calls for its initial value prepended. The caller frees `calls`. */
struct object_calls initial_prepend_calls(const struct initial *initial, const struct object_calls *part);

/* ---- Guessing (initial_guess.c) ---- */

/* The candidates come mainly from the values that calls observed. The functions return JSON that lives as
 * long as the objects, or an absent text if they find no value within the budget. */
struct initial_guess {
  struct objects *objects;
  const struct object_calls *failed; /* An object that has no linearization */
  uint32_t blamed;                   /* Its call whose result is impossible */
  struct order_budget budget;
};

/* Returns contents of the failed object that make its calls linearizable, at least until the blamed one
 * completes. */
struct text initial_guess_object(struct initial_guess *guess);

/* Turns such contents into an initial value for the history, either one for all objects or one per key. Sets
 * `is_valid` if it makes every object linearizable. */
struct text initial_guess_history(struct initial_guess *guess, struct text contents, bool *is_valid);

#endif

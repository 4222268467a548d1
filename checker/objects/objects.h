/* objects.h: converts the operations of a history into calls of a model and partitions them by object. */
#ifndef ASSAY_CHECKER_OBJECTS_OBJECTS_H
#define ASSAY_CHECKER_OBJECTS_OBJECTS_H

#include "checker/objects/model.h"
#include "histories/meaning/meaning.h"

/* A successful write as it was recorded. */
struct write_result {
  uint32_t operation;
  uint32_t argument, result; /* Atoms */
  enum known_function function;
  enum result_kind kind;
  bool may_be_initial; /* See receipts_add_result(). */
};

/* The calls collected so far, in history order, which is invocation order. */
struct call_list {
  struct call *calls;
  uint32_t *keys; /* The key of each call */
  size_t count, capacity;
};

struct objects {
  const struct object_model *model;
  struct meaning meaning;
  struct atoms atoms;
  struct text_table functions; /* Function names, for a model that accepts any function */
  struct key_table clients;    /* The `client` of each process whose number is negative or too large */
  struct recent_function {
    uint32_t number; /* Of its name in the history */
    int index;
  } recent[32];       /* A cache of the model's functions */
  struct call *calls; /* All calls, grouped by object */
  size_t call_count;
  struct object_calls *parts;
  uint32_t part_count;
  bool has_failures; /* True if an operation of the history has failed */
  bool filled;       /* True if objects_fill() gave each part its own array of calls */
  enum known_function known[MODEL_FUNCTIONS_MAX]; /* For each of the model's functions */
  size_t ineffective[KNOWN_FUNCTIONS];            /* Calls that were left out because they returned false */
  struct write_result *writes; /* Listed only if some may return receipts or previous values */
  size_t write_count;
  uint32_t empty; /* The atom of a result that stands for null */
  /* A write that was left out because neither its outcome nor its value is known, or NULL */
  const struct operation *unknown_write;
  struct call_list failures; /* The operations that have no call; listed on first use */
};

static inline enum known_function objects_function(const struct objects *objects, const struct call *call) {
  return objects->model->entry->functions ? objects->known[call->function] : FUNCTION_OTHER;
}

/* Returns the canonical text of an atom. */
static inline struct text objects_json(const struct objects *objects, uint32_t atom) {
  return atoms_json(&objects->atoms, atom);
}

/* Returns the number of objects, or 0 if no call has a key. */
static inline uint32_t objects_key_count(const struct objects *objects) {
  return objects->part_count == 1 && objects->parts[0].key == ATOM_NULL ? 0 : objects->part_count;
}

/* Settles the meaning of the history, which must outlive `objects`, and builds the calls of each object.
 * `model` may be NULL. `initial` only helps to recognise results; objects_fill() applies it. Returns
 * ERR_BAD_INPUT if no model fits or a call is malformed. */
int objects_make(const struct history *history, const struct object_model *model, struct text initial,
                 struct objects *objects, struct error *error);
/* Gives the objects their initial value. `initial` is valid JSON and must outlive `objects`. */
int objects_fill(struct objects *objects, struct text initial, struct error *error);
/* Returns a copy of `part` that also has the object's failed operations (call_is_void()). The caller frees
 * `calls`. */
struct object_calls objects_with_failures(struct objects *objects, const struct history *history,
                                          const struct object_calls *part);
void objects_free(struct objects *objects);

#endif

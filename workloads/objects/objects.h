/* objects.h: what the workloads of the object models have in common. */
#ifndef ASSAY_WORKLOADS_OBJECTS_OBJECTS_H
#define ASSAY_WORKLOADS_OBJECTS_OBJECTS_H

#include "base/operations/mounts.h"
#include "workloads/generator.h"

#define CHAIN_BASE 10 /* See objects.c. */

enum takes { NOTHING, NEW_VALUE, CHAIN_START, AMOUNT, VERSION_AND_NEW, KNOWN_VALUE, KNOWN_AND_NEW };

struct call_function {
  const char *name;
  unsigned weight;
  enum takes takes;
  bool is_conditional;                           /* See struct shape. */
  const struct shape *variants;                  /* Without their `form`. NULL, or ends with a NULL phrase. */
  unsigned (*variants_of)(struct text argument); /* Returns a bit set of indexes into `variants`. */
};

struct object_workload {
  struct workload workload;
  bool overwrites;
  /* Replaces objects_key(), or is NULL. The variants then follow from the key. */
  struct text (*key_of)(const struct object_workload *workload, const char *top, int object,
                        char out[KEY_CAPACITY]);
  bool (*draw_removal)(struct draw *draw, int object); /* See draw_removal(). May be NULL. */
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

/* Draws any function on any object. */
void objects_draw_call(struct draw *draw);
/* Releases the lock if the client holds it, and otherwise acquires it. */
void draw_lock_of(struct draw *draw, int object);
/* Begins a call on an object of the set. */
void draw_on(struct draw *draw, int object, const char *function);
/* Sometimes moves the read that was drawn to the set's frozen key. */
void draw_frozen_key(struct draw *draw);
/* Remembers the last value that a response has shown for each key. */
void learn_call(struct working_set *set, const struct note *note, const struct arguments *arguments,
                enum outcome outcome, const struct answer *answer);
/* Returns the last number in a value such as "[17,18]" or "18", which is the object's value after the call.
 */
uint64_t objects_last_number(struct text value);

/* ---- chosen/keys.c ---- */

/* It draws the function CHOICE_FUNCTION. The role CALL_READS means that a read is wanted. */
extern const struct object_workload workload_chosen;
/* Implements draw_plain_write(). */
void chosen_draw_on(struct draw *draw, int object);

/* ---- s3.c ---- */

extern const struct object_workload workload_s3;

#define S3_VARIANTS "cas:swap, cas:create, multipart, cas:multipart and put:parts"
/* Adds one of these variants to the bit set. Returns false for another name. */
bool s3_leave_out(const char *name, unsigned *unsupported);
/* Implements draw_plain_write(). */
void s3_draw_put(struct draw *draw, int object);

/* ---- lists.c ---- */

extern const struct object_workload workload_lists, workload_rw_registers;

/* These implement workload_read() and draw_plain_write(). */
struct arguments lists_read_set(const char *top, int object, struct drawn_text *text);
void lists_draw_append(struct draw *draw, int object);
/* Adds the form of a variant such as "txn:mixed" to `lacking`. Returns ERR_BAD_INPUT for any other name. */
int lists_leave_out(const struct workload *workload, const char *name, struct bytes *lacking,
                    struct error *error);
/* Returns true if a transaction of this form has only one step. */
bool lists_is_single_step(uint32_t form);

/* ---- logs.c ---- */

/* Indexed by the model's `redelivers`. */
extern const struct object_workload workload_logs[2];
extern const struct object_workload workload_change_stream;

/* Replaces the write that was drawn by a trim of its log. Returns false if there is nothing to trim. */
bool logs_replace_by_trim(struct draw *draw);

/* ---- files.c ---- */

const struct workload *workload_of_mounts(enum mount_workload workload);
/* Gives a new set its keys. */
void files_begin(enum mount_workload workload, struct working_set *set);
/* Like workload_leave_out(). It accepts the names of all these workloads, so that a search can pass them to
 * each. */
int mounts_leave_out(enum mount_workload workload, const char *name, unsigned *unsupported,
                     struct error *error);

/* ---- posix.c ---- */

extern const struct object_workload workload_posix;

/* These implement workload_read() and draw_plain_write(). */
struct arguments posix_read(const char *top, int object, struct text function, struct drawn_text *text);
void posix_draw_write(struct draw *draw, int object);

#endif

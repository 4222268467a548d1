/* objects.h: work on registers, keys, sets, queues and stacks, and a server's state of them.
 *
 * Values are numbers; those of `key-value` are words, "v12 " when put and "x12 " when appended. This shares
 * nothing with the checker's models or with assay-verify's, so each of the three tests the other two. */
#ifndef ASSAY_CHECKER_BENCH_OBJECTS_H
#define ASSAY_CHECKER_BENCH_OBJECTS_H

#include "checker/test/simulator.h"

enum object_class {
  CLASS_REGISTER,     /* write and read, half and half */
  CLASS_CAS_REGISTER, /* write, read and cas, a third each; a cas expects the value that was seen last */
  CLASS_KEY_VALUE,    /* of ten operations 3 put, 2 append, 5 get */
  CLASS_SET,          /* add, remove, contains of recent elements, and some twenty reads of all */
  CLASS_SET_FULL,     /* add, and some hundred reads of all */
  CLASS_QUEUE,        /* this and the next two: in and out, half and half */
  CLASS_UNORDERED_QUEUE,
  CLASS_STACK,
  OBJECT_CLASSES
};

/* The name of its model too. */
const char *object_class_name(enum object_class class);

struct object_work {
  enum object_class class;
  uint32_t values; /* how many there are to write; 0: none is written twice */
  uint32_t keys;   /* objects; 0: one, which has no key unless its model needs one */
};

/* Draws the operations of one history. Lives as long as `source` is used, and stays where it is. */
struct object_source {
  struct workload_source source;
  struct object_work work;
  struct random random;
  size_t clients, operations; /* of the history */
  uint32_t written, removed;  /* the highest values so far */
  uint32_t *seen;             /* by key: what its register held last, for all that clients know */
  char key[16], value[32];
};

void object_source_init(struct object_source *source, const struct object_work *work,
                        const struct history_simulation *simulation);
void object_source_free(struct object_source *source);

/* Whether a call that was drawn here puts a value in, whatever is there. */
bool simulated_call_writes(const struct arguments *asked);

struct simulated_objects;

/* All empty. `seed`: of what an unordered queue gives out. */
struct simulated_objects *simulated_objects_new(const struct object_work *work, uint64_t seed);
struct simulated_objects *simulated_objects_copy(const struct simulated_objects *objects);
void simulated_objects_free(struct simulated_objects *objects);

/* Executes a call that was drawn here. The text of the answer lives as long as `history`. */
void simulated_objects_execute(struct simulated_objects *objects, const struct arguments *asked,
                               struct history *history, struct answer *answer);

#endif

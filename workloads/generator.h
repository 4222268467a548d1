/* generator.h: declarations shared by the workloads.
 *
 * A generator's logical clients work in groups of GROUP_SIZE. Each group has its own working set: a top
 * directory with a few fixed names below it. The group's clients are connected to different nodes, and they
 * create, change, read and remove those names concurrently. After a number of operations the group rotates to
 * a new set, so no object in a history is touched by more than a few clients and a few thousand operations.
 * That keeps contention high and the search for a linearization short.
 *
 *   /w0-2-17/b/f1     shard 0, group 2, its set 17, directory b, file f1
 *
 * The clients first create a set's initial directories and files, racing with each other, and then generate
 * random operations. */
#ifndef ASSAY_WORKLOADS_GENERATOR_H
#define ASSAY_WORKLOADS_GENERATOR_H

#include "workloads/shapes.h"

#define GROUP_SIZE 8
#define OBJECTS_MAX 32
#define PATH_CAPACITY 160
#define KEYS_PER_SET 4
#define KEY_CAPACITY 72
#define NAMES_MAX 10

#define BLOCKS_KEPT 16

/* The `error` of an acquire while another client holds the lock, and of a release by a client that does not
 * hold it. */
#define LOCK_REFUSED "\"held\""

/* A block that appeared in a response. */
struct known_block {
  uint64_t block;
  int object;      /* The file that the block is believed to belong to. */
  uint64_t length; /* 0 if the block is not known to be committed. */
};

/* One directory or file that a new working set starts with. */
struct setup_step {
  enum operation_kind kind; /* mkdir or create. Both also create missing parents. */
  const char *path;         /* Path relative to the set's top directory. */
};

/* The current turn of a group of S3 clients (objects/s3.c). `number` is kept when the working set changes. */
struct turn {
  uint64_t number; /* Counts from 1 */
  uint64_t operations_left, writes;
};

struct working_set {
  /* `number` is the set's sequence number within its group, from 0. `drawn` counts the operations towards the
   * group's switch to a new set. */
  uint64_t number, drawn;
  unsigned usual_length; /* If not 0, it replaces the workload's `operations_per_set`. */
  uint64_t operations;   /* Number of all operations, including those of readers and refused ones. */
  uint64_t failures; /* Number of mutations that have failed or timed out since the last successful one. */
  int64_t failing_since_ns;
  char top[64];
  size_t top_size;
  bool prefix_names;              /* See struct generator_options. */
  bool made[OBJECTS_MAX];         /* Which setup steps have completed. */
  size_t made_count;              /* All setup steps before this index have completed. */
  uint64_t versions[OBJECTS_MAX]; /* Last seen version of each object; 0 if unknown. For logs, see logs.c. */
  int parents[OBJECTS_MAX];       /* For the moves workload: the believed parent of each directory. */
  struct known_block blocks[BLOCKS_KEPT];
  size_t block_count;
  uint64_t lengths[OBJECTS_MAX]; /* Believed total length of each file's blocks, or see logs.c. */
  /* For calls: the key of each object, as JSON. Only s3.c uses the second half. */
  char keys[2 * KEYS_PER_SET][KEY_CAPACITY];
  int last_written; /* The object of the last successful write, or -1 if its key has been frozen. */
  char frozen_key[KEY_CAPACITY]; /* A former key that is still read but never written, or "". */
  unsigned unknowns;             /* Number of writes of unknown outcome. */
  int listings[KEYS_PER_SET], replacements[KEYS_PER_SET], renames[KEYS_PER_SET]; /* See posix.c. */
  struct turn turn;
};

/* Per-client state about the last generated operation, used to interpret its response. */
struct note {
  uint64_t set; /* Number of the working set. A response that arrives after a rotation is ignored. */
  int step;     /* Index of the setup step, or -1 for an ordinary operation. */
  /* The operation creates an ancestor directory of the setup step's path, not that path itself. */
  bool above;
  bool cold;          /* The operation is a cold write (final/cold.h). */
  bool is_long_lived; /* The operation uses the long-lived set (objects/long_lived.h). */
  bool can_write;     /* The client's last write has succeeded. */
  int object, other;  /* Indexes of the workload's objects involved; -1 for none. */
  uint64_t values;    /* Number of unique values generated for this client. */
  unsigned held;      /* Bit set of the objects whose locks the client holds. */
};

/* Storage for the strings of one operation. */
struct drawn_text {
  char path[PATH_CAPACITY], destination[PATH_CAPACITY], value[512];
};

/* The context for generating one operation. */
struct draw {
  struct generator *generator;
  const struct workload *workload;
  /* Bit set of the model's functions that the system does not support, by index. Higher bits are variants. */
  unsigned unsupported;
  struct random *random;
  struct working_set *set;
  struct note *note;
  struct arguments *arguments;
  struct drawn_text *text;
  size_t client;
  bool only_reads;
  bool is_long_lived;              /* `set` is the long-lived one. */
  const struct arguments *against; /* The operation to race with, or NULL. */
};

struct workload {
  struct workload_description description;
  const struct setup_step *setup;
  size_t setup_count;
  /* Every name that the paths of a file system's workload contain. The final read looks for these. */
  const char *directories[NAMES_MAX], *files[NAMES_MAX];
  /* For a file system: all that it sends, with setup and cold data, as names for form_named(); and the one of
   * them that races often make fail. */
  const char *shapes[SHAPES_MAX], *conditional_shape;
  /* For a model whose check needs small sets, the limits at which a group moves on; otherwise 0. */
  unsigned operations_per_set, unknowns_per_set;
  unsigned writes_per_cold_key;           /* 0 if that follows from workload_overwrites() */
  bool all_clients_write;                 /* No client only reads, so that every node gets writes. */
  void (*begin)(struct working_set *set); /* Initializes a new working set. May be NULL. */
  void (*draw)(struct draw *draw);
  /* Updates the current set from the response to an operation that is not a setup step. It is not called for
   * unknown outcomes. May be NULL. */
  void (*learn)(struct working_set *set, const struct note *note, const struct arguments *arguments,
                enum outcome outcome, const struct answer *answer);
};

extern const struct workload workload_mixed, workload_register, workload_names, workload_moves,
    workload_blocks, workload_batches;

/* Returns a key that the load never uses, as JSON. It is valid until the next call on the generator. */
const char *generator_take_cold_key(struct generator *generator);

struct weight {
  enum operation_kind kind;
  unsigned weight;
};

/* Returns a random kind, chosen in proportion to the weights. */
enum operation_kind draw_kind(struct random *random, const struct weight *weights, size_t count);

/* Returns true for the one client in four that only reads. See generator.c for the reason. */
bool generator_only_reads(const struct workload *workload, size_t client);

/* Returns a number that is unique within the run. */
uint64_t draw_number(struct draw *draw);

/* Returns an unused key that the final read will cover. It is valid until the next call. */
const char *draw_unused_key(struct draw *draw);

const struct workload *generator_workload(const struct generator *generator);

/* Initializes `set` as the working set `number` of a group. */
void generator_begin_set(const struct generator *generator, size_t group, uint64_t number,
                         struct working_set *set);
/* Returns the number of working sets that have been used so far, including those with cold data. */
size_t generator_set_count(const struct generator *generator);
/* Writes the top directory of a working set, NUL-terminated, to `top`. `index` must be less than
 * generator_set_count(). */
void generator_set_top(const struct generator *generator, size_t index, char top[PATH_CAPACITY]);
/* Returns an upper bound for the number of elements that any key has received. */
uint64_t generator_largest_set(const struct generator *generator);

/* Returns true if the client lacks some form of request, or else this one. */
bool generator_lacks_forms(const struct generator *generator);
bool generator_lacks(const struct generator *generator, const struct arguments *request);

/* As the object of a transaction, it stands for all keys of the set. */
#define ALL_OBJECTS (-1)

/* objects.c: returns a read of an object of the set with this top directory. It points into `text`. */
struct arguments workload_read(const struct workload *workload, const char *top, int object,
                               struct text function, struct drawn_text *text);

/* logs.c: sets the offset at which a poll begins. It points into `text`. */
void logs_begin_poll(struct arguments *poll, int64_t from, struct drawn_text *text);

struct subscription {
  const char *key; /* As JSON. It points into the working set. */
  int64_t offset;  /* Where the client's next poll begins */
};

/* These return a client's position in a stream of its working set. The second is in logs.c. */
struct subscription generator_subscription(const struct generator *generator, size_t client, int object);
struct subscription logs_subscription(const struct working_set *set, size_t client, int object);

/* objects.c: returns the workload for the model with that name, or NULL if there is none. */
const struct workload *workload_of_model(const char *model);
/* For a model's workload, workload_function() returns a function's index or -1, and workload_is_exhausted()
 * returns true if every function is unsupported. */
int workload_function(const struct workload *workload, struct text function);
bool workload_is_exhausted(const struct workload *workload, unsigned unsupported);
/* Adds a function to the bit set `unsupported`. Returns ERR_BAD_INPUT if the model lacks or needs it. */
int workload_leave_out(const struct workload *workload, const char *function, unsigned *unsupported,
                       struct error *error);
/* Returns true for the models in which a write replaces the value of its key. */
bool workload_overwrites(const struct workload *workload);
/* Generates the model's unconditional write of a new value. */
void draw_plain_write(struct draw *draw, int object);
/* For the workloads for which workload_removes() is true, draw_removal() generates the removal of what that
 * write has made. It returns false for others, and if the client lacks the function. */
bool workload_removes(const struct workload *workload);
bool draw_removal(struct draw *draw, int object);
/* Updates the locks that the client holds after this response. */
void learn_locks(struct note *note, const struct arguments *call, enum outcome outcome,
                 const struct answer *answer);

/* draw_path() sets the operation's path, and draw_destination() its destination, to `relative` below the
 * set's top directory, or to the top directory itself if `relative` is NULL. */
void draw_path(struct draw *draw, const char *relative);
void draw_destination(struct draw *draw, const char *relative);
/* Returns true if `name`, from a response, is the name that draw_path() generates for `relative`. */
bool is_name_of(const struct working_set *set, struct text name, const char *relative);
/* Sets the operation's value to "v<client>-<n>", which is unique within the run. */
void draw_value(struct draw *draw);
/* With the given probability, makes a set operation conditional on the last seen version of `object`. Does
 * nothing if no version was seen. */
void draw_if_version(struct draw *draw, double probability, int object);

/* Turns the operation into a batch of `count` items. Each item is generated separately, with a copy of the
 * batch's note. */
void draw_batch(struct draw *draw, size_t count, void (*draw_item)(struct draw *item, size_t index));

/* forms.c: records that the file system does not support this form of operation. `forms` starts zeroed and is
 * freed with bytes_free(). */

void forms_add(struct bytes *forms, uint32_t form);
/* Like forms_add(), for "list", "parents" or "mkdir:parents". Returns ERR_BAD_INPUT for an unknown name, and
 * for an operation that every workload needs. */
int forms_add_named(struct bytes *forms, const char *name, struct error *error);
/* Returns true if the operation uses all features of a recorded form. */
bool forms_cover(const struct bytes *forms, const struct arguments *operation);
bool forms_cover_form(const struct bytes *forms, uint32_t form);
uint32_t form_of(const struct arguments *operation);
/* Returns the form that "OPERATION", "OPTION" or "OPERATION:OPTION" names, or 0 if there is none. */
uint32_t form_named(const char *name);

/* shapes.c: returns the bit set of a request's features. Those of a call are its function and variants. */
uint32_t workload_form(const struct workload *workload, const struct arguments *request);
/* shapes.c: these implement generator_shapes() for a model and for a file system. */
void shapes_add_calls(struct shapes *shapes, unsigned unsupported, const struct bytes *lacking);
void shapes_add_operations(struct shapes *shapes, const struct bytes *lacking);

/* -- blocks_known.c: blocks seen in responses ------------------------------------------------------------ */

/* Generates a commit of a block that an earlier response has shown. There are only a few lengths, so a block
 * is often committed twice with the same one. Returns false if the set has no such block. */
bool draw_commit_block(struct draw *draw);
/* Generates the completion of a file, usually with the believed total length of its blocks. */
void draw_completion(struct draw *draw, int object);
void learn_blocks(struct working_set *set, const struct note *note, const struct arguments *arguments,
                  enum outcome outcome, const struct answer *answer);

/* Returns the version of the operation's object according to the response. If the response has no version,
 * returns 1 for a successful create and 0 otherwise. */
uint64_t seen_version(const struct arguments *arguments, enum outcome outcome, const struct answer *answer);

#endif

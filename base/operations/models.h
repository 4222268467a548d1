/* models.h: the table of the built-in object models.
 *
 * Every list of models, reads, checked errors and final reads is derived from it. It holds no semantics: the
 * checker and the verifier each implement those on their own. */
#ifndef ASSAY_BASE_OPERATIONS_MODELS_H
#define ASSAY_BASE_OPERATIONS_MODELS_H

#include "base/operations/families.h"
#include "base/operations/operation.h"

/* How a successful call affects the state, independent of the current state. */
enum effect {
  EFFECT_ANY,
  EFFECT_NONE,  /* Never changes the state */
  EFFECT_BLIND, /* Possible in every state, and its result reveals nothing about the state */
  /* Possible in every state, reveals nothing about the state, and replaces the whole state */
  EFFECT_OVERWRITE,
};

#define MODEL_FUNCTIONS_MAX 16
#define FUNCTION_ERRORS_MAX 6
#define FINAL_READS_MAX 2

struct function {
  const char *name;
  enum effect effect;
  /* The errors that observe the state, as JSON. Any other failure says only that the call had no effect. */
  const char *errors[FUNCTION_ERRORS_MAX];
  bool removes;      /* It returns data that it removes */
  const char *alias; /* The name in other tools, or NULL */
};

/* Maelstrom's error, as JSON. A cas that fails with it has read null. */
#define KEY_DOES_NOT_EXIST "\"key-does-not-exist\""

/* Maelstrom's name for an add to a set. */
#define BROADCAST_FUNCTION "broadcast"

/* A history that names no model gets the first guessable one that has all of its functions. */
enum model_id {
  MODEL_REGISTER,
  MODEL_CAS_REGISTER,
  MODEL_VERSIONED_REGISTER,
  MODEL_KEY_VALUE,
  MODEL_SET,
  MODEL_QUEUE,
  MODEL_UNORDERED_QUEUE,
  MODEL_AT_LEAST_ONCE_QUEUE,
  MODEL_STACK,
  MODEL_LOCK,
  MODEL_MUTEX,
  MODEL_COUNTER,
  MODEL_VERSIONED_KEY_VALUE,
  MODEL_ETCD,
  MODEL_S3,
  MODEL_POSIX,
  MODEL_BANK,
  MODEL_UNIQUE_IDS,
  OBJECT_MODEL_COUNT, /* The models before this have independent objects */
  MODEL_LIST_APPEND = OBJECT_MODEL_COUNT,
  MODEL_RW_REGISTER,
  MODEL_LOG,
  MODEL_AT_LEAST_ONCE_LOG,
  MODEL_CHANGE_STREAM,
  MODEL_COUNT
};

/* Begins the error of a change that was refused, but may have been executed twice. Its outcome is unknown. */
#define POSIX_REPEATED "retransmitted: "

/* The indices of the functions of the model posix, with the reads last, and of their errors. */
enum posix_function {
  POSIX_REPLACE,
  POSIX_LINK,
  POSIX_CREATE,
  POSIX_MKDIR,
  POSIX_RENAME,
  POSIX_UNLINK,
  POSIX_RMDIR,
  POSIX_READFILE,
  POSIX_LSTAT,
  POSIX_READDIR
};
enum posix_error { POSIX_ENOENT, POSIX_EEXIST, POSIX_EISDIR, POSIX_ENOTDIR, POSIX_ENOTEMPTY, POSIX_EPERM };

/* What one object is. Models of one kind share their rules for reading and their explanations. */
enum object_kind {
  OBJECT_OTHER,
  OBJECT_REGISTER, /* One value, for read and write. Null is a value like any other. */
  OBJECT_KEY,      /* One value, for get and put. Null means that the key is absent. */
  OBJECT_SET,
  OBJECT_ITEMS, /* A queue or a stack */
  OBJECT_LOCK,
  OBJECT_COUNTER,
  OBJECT_BANK,
  OBJECT_IDS,
  OBJECT_DIRECTORY, /* Names that clients reach through a mount, with errno values as normal responses */
};

enum item_order { ITEMS_UNORDERED, ITEMS_FIFO, ITEMS_LIFO };

/* Code that serves several models asks for one of these traits, and not for a name. */
struct model_entry {
  const char *name;
  /* Ends with {0}. The checker refers to a function by its index. NULL for a user's model, which accepts any
   * function. */
  const struct function *functions;
  const char *alias; /* The name in other tools, or NULL */
  enum model_family family;
  enum object_kind kind;
  enum item_order order;
  bool redelivers;        /* An item or an entry may be delivered more than once */
  bool has_subscriptions; /* A client holds a subscription open, and a poll takes what it has delivered */
  bool has_versions;      /* Every argument and result is [version, value] */
  bool returns_numbers;   /* A write may return the new total or version */
  bool is_ownerless;      /* Any process may release the lock */
  bool spans_keys;        /* A call may use several of what look like keys, as a transfer does */
  bool needs_bursts;      /* It runs at such low rates that evenly spaced requests would never race */
  bool is_guessable;      /* Function names alone can select it */
  bool runs;              /* `assay run` has a workload for it. Otherwise the client chooses the calls. */
  bool is_one_object;     /* Its rule holds across all keys, so a run records none */
  bool is_register;       /* Each key holds one value that a write replaces */
  enum consistency_level own_level; /* Its default level, if it does not have the usual ones */
  /* The functions that can read an object after the load, in order of preference */
  const char *final_reads[FINAL_READS_MAX];
};

extern const struct model_entry model_table[MODEL_COUNT];

/* The name of every model that a user's program implements. A history cannot say which program. */
#define PROGRAM_MODEL_NAME "custom"

/* Jepsen's workload with one write to each key. It selects the model rw-register. */
#define LONG_FORK_NAME "long-fork"

/* Returns the model with this name or alias, or MODEL_COUNT. */
enum model_id model_named(struct text name);

/* Returns the row with this name or alias. The model fs and unknown names get a row that has only its family,
 * and PROGRAM_MODEL_NAME one that also has its name. */
const struct model_entry *model_traits(struct text name);

static inline const struct family_traits *family_of(const struct model_entry *model) {
  return &family_traits[model->family];
}

/* Returns true if the clients of a run choose the calls of the model with this name, which may be NULL. */
bool model_is_chosen(const char *name);

/* Returns true for a user's model. */
static inline bool model_is_program(struct text name) {
  return text_equal(name, text_of(PROGRAM_MODEL_NAME));
}

/* Returns false for locks and ids, which leave nothing for a final read. */
static inline bool model_stores_data(const struct model_entry *model) {
  return model->kind != OBJECT_LOCK && model->kind != OBJECT_IDS;
}

/* Returns the default level of a model that does not have the usual levels, or CONSISTENCY_UNSPECIFIED. */
static inline enum consistency_level model_own_level(const struct model_entry *model) {
  return model->own_level ?: family_of(model)->only_level;
}

/* Returns the index of a function in the model, or -1. */
int model_function(const struct model_entry *model, struct text name);

/* Returns the index of an error in the function's `errors`, or -1. */
int function_error(const struct function *function, struct text error);

/* Returns true if the model checks a failure of this function with this error, which is JSON. */
bool model_checks_error(const struct model_entry *model, struct text function, struct text error);
bool any_model_checks_error(struct text function, struct text error);
/* Returns true if some function of some model has this error, in any case. The errors of the model posix do
 * not count, because any client can get them from its own system calls. */
bool is_model_error(struct text error);

/* Returns true for a name, in any case, of a function that returns data, such as "read" or "dequeue". */
bool function_answers(struct text function);
/* The same for a call, whose role takes precedence over its name. */
static inline bool call_answers(const struct arguments *call) {
  return call->role == CALL_BY_NAME ? function_answers(call->function) : call->role == CALL_READS;
}

struct model_names {
  char text[400];
};

/* Returns "fs, register, …" for help and error messages. */
struct model_names model_names(bool only_runnable);

#endif

/* dialect.h: describes how a recorder names functions and members, and what the results of its writes mean.
 */
#ifndef ASSAY_HISTORIES_DIALECT_DIALECT_H
#define ASSAY_HISTORIES_DIALECT_DIALECT_H

#include "base/base.h"
#include "base/operations/consistency.h"
#include "base/operations/retention.h"

/* ---- The functions of the built-in models ---- */

enum known_function {
  FUNCTION_READ,
  FUNCTION_WRITE,
  FUNCTION_CAS,
  FUNCTION_GET,
  FUNCTION_PUT,
  FUNCTION_APPEND,
  FUNCTION_DELETE,
  FUNCTION_EXISTS,
  FUNCTION_ADD,
  FUNCTION_REMOVE,
  FUNCTION_CONTAINS,
  FUNCTION_ENQUEUE,
  FUNCTION_DEQUEUE,
  FUNCTION_DRAIN,
  FUNCTION_PUSH,
  FUNCTION_POP,
  FUNCTION_ACQUIRE,
  FUNCTION_RELEASE,
  FUNCTION_LAPSE,
  FUNCTION_INCR,
  FUNCTION_DECR,
  FUNCTION_GENERATE,
  FUNCTION_OTHER,
  KNOWN_FUNCTIONS
};

/* The meaning of the value that a write returns. */
enum returns {
  RETURNS_GUESSED,
  RETURNS_PREVIOUS, /* The value that the object held before */
  RETURNS_CHANGED,  /* True if the element was new (add) or present (remove, delete) */
  RETURNS_WRITTEN,  /* The value that was written, which replaces the argument; for a counter, the total */
  RETURNS_SUCCESS,  /* False if the operation had no effect */
  RETURNS_IGNORED,
  RETURNS_TOKEN,  /* A fencing token: an integer that grows with each grant of a lock */
  RETURNS_UNIQUE, /* A token without an order, which no other grant of the lock has */
  RETURNS_KINDS
};

extern const char *const returns_names[RETURNS_KINDS];

static inline bool returns_tokens(enum returns meaning) {
  return meaning == RETURNS_TOKEN || meaning == RETURNS_UNIQUE;
}

enum function_result { RESULT_OF_WRITE, RESULT_VALUE, RESULT_FLAG, RESULT_ITEMS };

struct function_form {
  struct text name;
  bool takes_value;
  enum function_result result;
  unsigned returns;     /* Bit set of the enum returns that are possible for a write */
  const char *synonyms; /* Common names in other recorders, as for has_word() */
};

extern const struct function_form function_forms[KNOWN_FUNCTIONS];

/* Returns the function with this name in any case, or FUNCTION_OTHER. */
enum known_function function_named(struct text name);

static inline bool function_may_return(enum known_function function, enum returns returns) {
  return (function_forms[function].returns >> returns & 1) != 0;
}

/* Returns true if the function can be refused because of the object's state. */
static inline bool function_is_conditional(enum known_function function) {
  return function == FUNCTION_CAS || function == FUNCTION_ACQUIRE || function == FUNCTION_RELEASE;
}

/* Appends the meanings that are possible for a write, as in "changed, success or ignored". */
void returns_append_choices(struct bytes *out, enum known_function function);

/* ---- Common spellings. An absent JSON text means null. ---- */

/* Returns true if `word`, in any case, is one of `words`, each of which is enclosed in spaces. */
bool has_word(const char *words, struct text word);
/* Returns a JSON string without its quotes, and any other value unchanged. */
struct text without_quotes(struct text json);
bool spells_null(struct text json);
bool spells_zero(struct text json);            /* null, 0 or "": a member that a Go program did not set */
bool spells_flag(struct text json);            /* true or false */
bool spells_acknowledgement(struct text json); /* A result without information, such as "OK" */
bool spells_absence(struct text json);         /* A word such as "empty" or "not-found" */

/* They mark a final read, or the assignment with which Jepsen begins that of a log. */
#define FINAL_MEMBERS " final final? is_final isfinal final_read seek-to-beginning? "

bool is_nemesis(struct text process); /* A name that begins with "nemesis" */

/* ---- Settings ---- */

/* How the results of a history are to be understood. */
struct conventions {
  enum returns returns[KNOWN_FUNCTIONS];
  struct text empty;              /* A result that stands for null, as JSON; absent if none was specified */
  struct consistency consistency; /* The guarantee to check */
  struct retention retention;     /* What a log may drop */
  bool missing_is_null;           /* True if the recorder omits a "value" that is null */
  /* True if `assay run` recorded the history. The client protocol fixes its form, so nothing is guessed, and
   * the results of writes have no meaning, except for the tokens of a lock. */
  bool is_of_run;
  /* True if a program recorded the history through the library. It cannot pass flags, so keys and empty
   * results are not doubted, and a write may return a receipt, such as a revision. */
  bool is_of_library;
};

/* Sets the meaning of a function's results unless it is set already. Returns ERR_BAD_INPUT if the function is
 * not a write or cannot have that meaning. */
int conventions_set_returns(struct conventions *conventions, struct text function, struct text meaning,
                            struct error *error);

/* Returns true if the level or the name of a counter's model selects eventual. */
bool conventions_name_eventual(const struct conventions *conventions, struct text model);

/* The name that drops a member or a function. */
#define NAME_IGNORED "ignored"

struct name_pair {
  struct text theirs, ours;
};

struct name_map {
  const struct name_pair *all;
  size_t count;
};

/* Returns our name for `theirs`, or an absent text. An exact match precedes one in another case. */
struct text name_map_find(const struct name_map *renames, struct text theirs);

/* What the user knows about a recorder. A zeroed struct means nothing. */
struct dialect {
  struct name_map members, functions, errors;
  struct conventions conventions;
  bool folds_case;     /* True to read "PUT" as "put". Custom models need the exact names. */
  bool takes_torn_end; /* True to read an incomplete last operation as far as it goes, instead of dropping it
                        */
};

#endif

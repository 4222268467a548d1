/* operation.h: what can be asked and answered, in one vocabulary for histories, masters, clients and
 * checkers. docs/specification.md says what it means; who executes operations shares their names and
 * structures and nothing else. */
#ifndef ASSAY_OPERATION_H
#define ASSAY_OPERATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

enum operation_kind {
  OPERATION_MKDIR,
  OPERATION_CREATE,
  OPERATION_COMPLETE,
  OPERATION_DELETE,
  OPERATION_RENAME,
  OPERATION_SET,
  OPERATION_ADD_BLOCK,
  OPERATION_COMMIT_BLOCK,
  OPERATION_STAT,
  OPERATION_LIST,
  OPERATION_EXISTS,
  OPERATION_BLOCKS,
  OPERATION_BATCH,
  OPERATION_KINDS, /* those above are in histories of a file system */
  /* On an object that is no file system: what it means is the model's to say (docs/histories.md). */
  OPERATION_CALL = OPERATION_KINDS,
  /* Asked of our master alone, and in no history: */
  OPERATION_LOCATE,  /* as blocks, and which live workers have them */
  OPERATION_WORKERS, /* all workers there are; takes no path */
  OPERATION_MOUNT,   /* a directory of the under-store, as a directory of the namespace */
  OPERATION_UNMOUNT,
  OPERATION_MOUNTS,          /* takes no path */
  OPERATION_PERSISTED,       /* a file's content is in the under-store too */
  OPERATION_RESERVE_CLIENTS, /* allocates client numbers; without an op id */
  OPERATION_REGISTER_WORKER, /* makes a worker known; without an op id, told apart by its nonce */
  OPERATION_WORKER_REPORT,   /* what a worker has; answers which of its blocks do not exist (any more) */
  OPERATIONS
};

/* Members of arguments, as histories have them. */
enum argument_member {
  HAS_PATH = 1 << 0,
  HAS_SOURCE = 1 << 1, /* `path` by another name */
  HAS_DESTINATION = 1 << 2,
  HAS_VALUE = 1 << 3,
  HAS_PARENTS = 1 << 4,
  HAS_EXIST_OK = 1 << 5,
  HAS_OVERWRITE = 1 << 6,
  HAS_RECURSIVE = 1 << 7,
  HAS_IF_VERSION = 1 << 8,
  HAS_LENGTH = 1 << 9,
  HAS_BLOCK = 1 << 10,
  HAS_WORKER = 1 << 11,
  HAS_OPERATIONS = 1 << 12,
};

/* Which members of an answer were present; absent ones are unobserved and constrain nothing. */
enum answer_member {
  SEEN_CREATOR = 1 << 0,
  SEEN_VERSION = 1 << 1,
  SEEN_KIND = 1 << 2,
  SEEN_VALUE = 1 << 3,
  SEEN_COMPLETED = 1 << 4,
  SEEN_LENGTH = 1 << 5,
  SEEN_BLOCK_COUNT = 1 << 6,
  SEEN_CHILD_COUNT = 1 << 7,
  SEEN_ENTRIES = 1 << 8,
  SEEN_EXISTS = 1 << 9,
  SEEN_BLOCK = 1 << 10,
  SEEN_BLOCKS = 1 << 11,
  SEEN_AT = 1 << 12,
  SEEN_ANSWERS = 1 << 13,
  SEEN_STAT = SEEN_KIND | SEEN_CREATOR | SEEN_VERSION | SEEN_VALUE | SEEN_COMPLETED | SEEN_LENGTH |
              SEEN_BLOCK_COUNT | SEEN_CHILD_COUNT,
};

/* One row an operation: all that is said of it in one place. */
struct operation_description {
  const char *name; /* "mkdir", "commit-block", …, as histories have it */
  /* On the wire (rpc.proto) and in stored rows, which outlive a program: none is given anew. */
  uint8_t number;
  /* Of those in histories: what they must be given, what they may, and what they answer when they succeed. */
  uint16_t required, optional; /* of enum argument_member */
  uint16_t answers;            /* of enum answer_member */
};

static inline const struct operation_description *operation_describe(enum operation_kind kind) {
  static const struct operation_description descriptions[OPERATIONS] = {
      [OPERATION_MKDIR] = {"mkdir", 1, HAS_PATH, HAS_PARENTS | HAS_EXIST_OK, SEEN_CREATOR},
      [OPERATION_CREATE] = {"create", 2, HAS_PATH, HAS_PARENTS | HAS_OVERWRITE, SEEN_CREATOR},
      [OPERATION_COMPLETE] = {"complete", 3, HAS_PATH | HAS_LENGTH, 0, SEEN_VERSION},
      [OPERATION_DELETE] = {"delete", 4, HAS_PATH, HAS_RECURSIVE, 0},
      [OPERATION_RENAME] = {"rename", 5, HAS_SOURCE | HAS_DESTINATION, 0, 0},
      [OPERATION_SET] = {"set", 6, HAS_PATH | HAS_VALUE, HAS_IF_VERSION, SEEN_VERSION},
      [OPERATION_ADD_BLOCK] = {"add-block", 11, HAS_PATH, 0, SEEN_BLOCK},
      [OPERATION_COMMIT_BLOCK] = {"commit-block", 12, HAS_BLOCK | HAS_LENGTH, HAS_WORKER, 0},
      [OPERATION_STAT] = {"stat", 7, HAS_PATH, 0, SEEN_STAT},
      [OPERATION_LIST] = {"list", 8, HAS_PATH, 0, SEEN_VERSION | SEEN_ENTRIES},
      [OPERATION_EXISTS] = {"exists", 9, HAS_PATH, 0, SEEN_EXISTS},
      [OPERATION_BLOCKS] = {"blocks", 13, HAS_PATH, 0, SEEN_BLOCKS},
      [OPERATION_BATCH] = {"batch", 14, HAS_OPERATIONS, 0, SEEN_ANSWERS},
      [OPERATION_LOCATE] = {.name = "locate", .number = 17},
      [OPERATION_WORKERS] = {.name = "workers", .number = 18},
      [OPERATION_MOUNT] = {.name = "mount", .number = 20},
      [OPERATION_UNMOUNT] = {.name = "unmount", .number = 21},
      [OPERATION_MOUNTS] = {.name = "mounts", .number = 22},
      [OPERATION_PERSISTED] = {.name = "persisted", .number = 23},
      [OPERATION_RESERVE_CLIENTS] = {.name = "reserve-clients", .number = 10},
      [OPERATION_REGISTER_WORKER] = {.name = "register-worker", .number = 15},
      [OPERATION_WORKER_REPORT] = {.name = "worker-report", .number = 16},
  };
  return &descriptions[kind];
}

/* NULL when there is no such thing. */
static inline const char *operation_name(enum operation_kind kind) {
  return (unsigned)kind < OPERATIONS ? operation_describe(kind)->name : NULL;
}

/* OPERATION_CALL, which no master knows, for a number that is none. */
static inline enum operation_kind operation_of_number(unsigned number) {
  enum operation_kind kind = 0;
  while (kind < OPERATIONS && operation_describe(kind)->number != number)
    kind++;
  return kind < OPERATIONS ? kind : OPERATION_CALL;
}

/* False for those that only look. */
static inline bool operation_is_mutation(enum operation_kind kind) {
  const uint32_t reads = 1u << OPERATION_STAT | 1u << OPERATION_LIST | 1u << OPERATION_EXISTS |
                         1u << OPERATION_BLOCKS | 1u << OPERATION_LOCATE | 1u << OPERATION_WORKERS |
                         1u << OPERATION_MOUNTS | 1u << OPERATION_WORKER_REPORT;
  return !(reads >> kind & 1);
}

/* What may stand in a batch. */
static inline bool operation_is_batchable(enum operation_kind kind) {
  return kind <= OPERATION_SET || kind == OPERATION_COMMIT_BLOCK;
}

/* How an operation ended. The first group after ok are observations of the state, the second took no effect
 * and say nothing, the third may take effect at any later time. */
enum answer_code {
  ANSWER_OK,
  ANSWER_INVALID,
  ANSWER_NOT_FOUND,
  ANSWER_NOT_DIRECTORY,
  ANSWER_IS_DIRECTORY,
  ANSWER_EXISTS,
  ANSWER_NOT_EMPTY,
  ANSWER_ALREADY_COMPLETED,
  ANSWER_BLOCK_UNCOMMITTED,
  ANSWER_VERSION_MISMATCH,
  ANSWER_NOT_PRIMARY, /* from here on: fail, unchecked */
  ANSWER_OVERLOADED,
  ANSWER_REFUSED, /* the connection was refused before a byte was sent */
  ANSWER_TIMEOUT, /* from here on: info */
  ANSWER_CONNECTION_LOST,
  ANSWER_UNAVAILABLE,
  ANSWER_OTHER, /* any code this version does not know */
  /* Fail, unchecked: a system that is not ours has no such operation. New codes come last, for the
   * simulator's digests are made of these numbers. */
  ANSWER_UNSUPPORTED,
  ANSWER_CODES
};

/* "not-found" */
static inline const char *answer_name(enum answer_code code) {
  static const char *const names[ANSWER_CODES] = {
      "ok",          "invalid",    "not-found",         "not-directory",     "is-directory",
      "exists",      "not-empty",  "already-completed", "block-uncommitted", "version-mismatch",
      "not-primary", "overloaded", "refused",           "timeout",           "connection-lost",
      "unavailable", "other",      "unsupported",
  };
  return (unsigned)code < ANSWER_CODES ? names[code] : "other";
}

/* The same of answers. */
#define ANSWER_NUMBER_UNAVAILABLE 12 /* those before it are what enum answer_code says */

static inline unsigned answer_number(enum answer_code code) {
  return code <= ANSWER_OVERLOADED ? code : ANSWER_NUMBER_UNAVAILABLE;
}

static inline enum answer_code answer_of_number(unsigned number) {
  return number <= ANSWER_OVERLOADED           ? (enum answer_code)number
         : number == ANSWER_NUMBER_UNAVAILABLE ? ANSWER_UNAVAILABLE
                                               : ANSWER_OTHER;
}

static inline bool answer_is_observation(enum answer_code code) {
  return code > ANSWER_OK && code <= ANSWER_VERSION_MISMATCH;
}

static inline bool answer_is_indefinite(enum answer_code code) {
  return code >= ANSWER_TIMEOUT && code <= ANSWER_OTHER;
}

enum inode_kind { INODE_DIRECTORY, INODE_FILE };

/* What an operation was asked to do. Members that its kind does not use are zero. */
struct arguments {
  enum operation_kind kind : 8;
  bool parents;        /* mkdir, create */
  bool exist_ok;       /* mkdir */
  bool overwrite;      /* create */
  bool recursive;      /* delete */
  bool has_if_version; /* set */
  union {
    struct text path;     /* rename: src */
    struct text function; /* of a call: "write" */
  };
  union {
    struct text destination; /* rename; mount: the directory; persisted: where, in the under-store */
    struct text key;         /* of a call: which of several objects, as JSON text; absent: the only one */
  };
  struct text value;       /* set; of a call: JSON text, absent for null */
  uint64_t if_version;     /* set */
  uint64_t length;         /* complete, commit-block: bytes */
  uint64_t block;          /* commit-block */
  uint64_t worker;         /* commit-block: who has it, 0: not told; not checked */
  uint64_t creator;        /* persisted: of the file whose content it is */
  struct arguments *items; /* batch: `item_count` mutations, none of them add-block or batch */
  size_t item_count;
};

struct list_entry {
  struct text name;
  uint64_t creator;
  enum inode_kind kind;
  bool has_kind, has_creator;
};

struct block_entry {
  uint64_t block;
  uint64_t length;
  bool committed; /* false: the length is absent */
};

/* Of a call only `code` and `value` mean something. A call that succeeded has its answer in `value`, one that
 * failed (ANSWER_REFUSED) or whose outcome is unknown (ANSWER_OTHER) has its error there; JSON text, absent
 * for null. */
struct answer {
  enum answer_code code;
  unsigned seen; /* of enum answer_member */
  enum inode_kind inode_kind;
  bool completed, exists;
  uint64_t creator;
  uint64_t version;
  struct text value;
  uint64_t length;
  uint64_t block_count;
  uint64_t child_count;
  struct list_entry *entries;
  size_t entry_count;
  uint64_t block;
  struct block_entry *blocks;
  size_t block_entry_count;
  uint64_t at;          /* a failed batch: index of the item that failed */
  struct answer *items; /* a batch that succeeded: one answer an item */
  size_t item_count;
};

enum outcome {
  OUTCOME_OK,
  OUTCOME_FAIL, /* took no effect; what answer_is_observation() tells something of the state too */
  OUTCOME_INFO  /* unknown: may take effect at any later time, or never */
};

/* The members that an answer with this code has. */
static inline unsigned operation_answers(enum operation_kind kind, enum answer_code code) {
  if (code == ANSWER_OK)
    return operation_describe(kind)->answers;
  if (!answer_is_observation(code))
    return 0;
  return (code == ANSWER_VERSION_MISMATCH ? SEEN_VERSION : 0u) | (kind == OPERATION_BATCH ? SEEN_AT : 0u);
}

#endif

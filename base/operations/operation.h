/* operation.h: the operations, their arguments and their results, shared by histories, masters, clients and
 * checkers. docs/reference/specification.md defines their semantics. The implementations share these names
 * and structures, but no code. */
#ifndef ASSAY_BASE_OPERATIONS_OPERATION_H
#define ASSAY_BASE_OPERATIONS_OPERATION_H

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
  OPERATION_KINDS, /* the kinds above appear in file system histories */
  /* An operation on any other kind of object. Its model defines the semantics
     (docs/reference/history-formats.md). */
  OPERATION_CALL = OPERATION_KINDS,
  /* Requests that only the reference master supports, and that never appear in a history: */
  OPERATION_LOCATE,  /* like OPERATION_BLOCKS, but also returns the live workers that store each block */
  OPERATION_WORKERS, /* lists all workers; takes no path */
  OPERATION_MOUNT,   /* mounts a directory of the under-store in the namespace */
  OPERATION_UNMOUNT,
  OPERATION_MOUNTS,          /* lists all mounts; takes no path */
  OPERATION_PERSISTED,       /* records that a file's content is also in the under-store */
  OPERATION_RESERVE_CLIENTS, /* allocates client numbers; has no op id */
  OPERATION_REGISTER_WORKER, /* registers a worker; has no op id, so retries are detected by the nonce */
  /* reports a worker's blocks; returns those of them that the master no longer has */
  OPERATION_WORKER_REPORT,
  OPERATIONS
};

/* The argument members that appear in histories. */
enum argument_member {
  HAS_PATH = 1 << 0,
  HAS_SOURCE = 1 << 1, /* a rename's source, which is stored in `path` */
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

/* The members that are present in a result. An absent member was not observed and imposes no constraint. */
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

/* The static properties of one kind of operation. */
struct operation_description {
  const char *name; /* name in histories, such as "mkdir" or "commit-block" */
  /* Number on the wire (rpc.proto) and in stored rows. It is persistent, so a number must never be reused. */
  uint8_t number;
  /* The next three fields are set only for operations that appear in histories. They list the required and
   * the optional arguments, and the members of a successful result. */
  uint16_t required, optional; /* bit sets of enum argument_member */
  uint16_t answers;            /* bit set of enum answer_member */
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

/* Returns the name of an operation kind, or NULL if the kind has none. */
static inline const char *operation_name(enum operation_kind kind) {
  return (unsigned)kind < OPERATIONS ? operation_describe(kind)->name : NULL;
}

/* Returns the kind with this wire number. For an unknown number, returns OPERATION_CALL, which no master
 * supports. */
static inline enum operation_kind operation_of_number(unsigned number) {
  enum operation_kind kind = 0;
  while (kind < OPERATIONS && operation_describe(kind)->number != number)
    kind++;
  return kind < OPERATIONS ? kind : OPERATION_CALL;
}

/* Returns false for read-only operations. */
static inline bool operation_is_mutation(enum operation_kind kind) {
  const uint32_t reads = 1u << OPERATION_STAT | 1u << OPERATION_LIST | 1u << OPERATION_EXISTS |
                         1u << OPERATION_BLOCKS | 1u << OPERATION_LOCATE | 1u << OPERATION_WORKERS |
                         1u << OPERATION_MOUNTS | 1u << OPERATION_WORKER_REPORT;
  return !(reads >> kind & 1);
}

/* Returns true if the operation may be an item of a batch. */
static inline bool operation_is_batchable(enum operation_kind kind) {
  return kind <= OPERATION_SET || kind == OPERATION_COMMIT_BLOCK;
}

/* The result code of an operation. After ANSWER_OK come three groups: errors that reveal something about the
 * state, errors that had no effect and reveal nothing, and errors with an unknown outcome, after which the
 * operation may still take effect at any time. */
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
  ANSWER_NOT_PRIMARY, /* first error that had no effect and reveals nothing; the checker ignores these */
  ANSWER_OVERLOADED,
  ANSWER_REFUSED, /* the connection was refused before anything was sent */
  ANSWER_TIMEOUT, /* first error with an unknown outcome ("info") */
  ANSWER_CONNECTION_LOST,
  ANSWER_UNAVAILABLE,
  ANSWER_OTHER, /* any code this version does not know */
  /* The system under test does not have this operation; a "fail" that the checker ignores. Add new codes at
   * the end, because the simulator's digests include these numbers. */
  ANSWER_UNSUPPORTED,
  ANSWER_CODES
};

/* Returns the name of a result code, such as "not-found". */
static inline const char *answer_name(enum answer_code code) {
  static const char *const names[ANSWER_CODES] = {
      "ok",          "invalid",    "not-found",         "not-directory",     "is-directory",
      "exists",      "not-empty",  "already-completed", "block-uncommitted", "version-mismatch",
      "not-primary", "overloaded", "refused",           "timeout",           "connection-lost",
      "unavailable", "other",      "unsupported",
  };
  return (unsigned)code < ANSWER_CODES ? names[code] : "other";
}

/* answer_number() and answer_of_number() convert between result codes and their numbers on the wire. */
#define ANSWER_NUMBER_UNAVAILABLE 12 /* lower wire numbers equal the values of enum answer_code */

static inline unsigned answer_number(enum answer_code code) {
  return code <= ANSWER_OVERLOADED ? code : ANSWER_NUMBER_UNAVAILABLE;
}

static inline enum answer_code answer_of_number(unsigned number) {
  if (number <= ANSWER_OVERLOADED)
    return (enum answer_code)number;
  return number == ANSWER_NUMBER_UNAVAILABLE ? ANSWER_UNAVAILABLE : ANSWER_OTHER;
}

static inline bool answer_is_observation(enum answer_code code) {
  return code > ANSWER_OK && code <= ANSWER_VERSION_MISMATCH;
}

/* The code of a call that failed with an error which a user's model or description declares. */
#define ANSWER_DECLARED ANSWER_INVALID

static inline bool answer_is_indefinite(enum answer_code code) {
  return code >= ANSWER_TIMEOUT && code <= ANSWER_OTHER;
}

enum inode_kind { INODE_DIRECTORY, INODE_FILE };

#define FUNCTION_NAME_MAX 63 /* For the name of a function that a client chooses */

/* Whether a call changes the system. A user's model declares that, because its function names mean nothing to
 * Assay. */
enum declared_role { CALL_BY_NAME, CALL_READS, CALL_WRITES };

/* The arguments of an operation. Members that its kind does not use are zero. */
struct arguments {
  enum operation_kind kind : 8;
  bool parents;                /* for mkdir and create */
  bool exist_ok;               /* for mkdir */
  bool overwrite;              /* for create */
  bool recursive;              /* for delete */
  bool has_if_version;         /* for set */
  enum declared_role role : 8; /* for a call */
  union {
    struct text path;     /* for a rename, the source */
    struct text function; /* for a call, its name, such as "write" */
  };
  union {
    struct text destination; /* target of a rename; under-store path for mount and persisted */
    struct text key;         /* for a call, the object's key as JSON; absent if there is only one object */
  };
  struct text value;       /* for set, the new value; for a call, JSON text, absent for null */
  uint64_t if_version;     /* for set */
  uint64_t length;         /* in bytes, for complete and commit-block */
  uint64_t block;          /* for commit-block */
  uint64_t worker;         /* for commit-block, the worker that has the block, or 0; the checker ignores it */
  uint64_t creator;        /* for persisted, the op id that created the file */
  struct arguments *items; /* for a batch, `item_count` mutations other than add-block and batch */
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
  bool committed; /* if false, `length` is not set */
};

/* The result of an operation. For a call, only `code` and `value` are used. `value` then holds the result of
 * a successful call, or the error of one that failed (ANSWER_REFUSED or ANSWER_DECLARED) or has an unknown
 * outcome (ANSWER_OTHER). It is JSON text, absent for null. */
struct answer {
  enum answer_code code;
  unsigned seen; /* bit set of enum answer_member */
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
  uint64_t at;          /* for a failed batch, the index of the item that failed */
  struct answer *items; /* for a successful batch, one result per item */
  size_t item_count;
};

enum outcome {
  OUTCOME_OK,
  OUTCOME_FAIL, /* had no effect; codes with answer_is_observation() also reveal the state */
  OUTCOME_INFO  /* unknown: may take effect at any later time, or never */
};

/* Returns the set of members that a result with this code has. */
static inline unsigned operation_answers(enum operation_kind kind, enum answer_code code) {
  if (code == ANSWER_OK)
    return operation_describe(kind)->answers;
  if (!answer_is_observation(code))
    return 0;
  return (code == ANSWER_VERSION_MISMATCH ? SEEN_VERSION : 0u) | (kind == OPERATION_BATCH ? SEEN_AT : 0u);
}

#endif

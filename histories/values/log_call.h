/* log_call.h: reads the operations of the model log, in Assay's form and in that of Jepsen's kafka workload
 * (docs/reference/logs.md).
 *
 *   function  key  argument             result
 *   append    "k"  17                   5
 *   poll      "k"  4                    [[4,16],[5,17]]
 *   poll      "k"  0                    {"trimmed":4}
 *   put       "k"  18                   6
 *   delete    "k"                       7, or null if nothing changed
 *   trim      "k"  4
 *   send           [["send","k",17],…]  [["send","k",[5,17]],…]
 *   poll           [["poll"],…]         [["poll",{"k":[[4,16],[5,17]]}],…]
 *
 * It holds no semantics. */
#ifndef ASSAY_HISTORIES_VALUES_LOG_CALL_H
#define ASSAY_HISTORIES_VALUES_LOG_CALL_H

#include "histories/jscan.h"

enum log_function {
  LOG_APPEND,
  LOG_POLL,
  LOG_DELETE, /* It appends the entry null. */
  LOG_TRIM,
  LOG_ASSIGN, /* From here on, they only control a consumer. */
  LOG_SUBSCRIBE,
  LOG_IGNORED,
  LOG_UNKNOWN
};

/* All texts are JSON, and point into the operation. One that did not succeed has its partial result. */
struct log_call {
  enum log_function function;
  bool is_step; /* It has Jepsen's form */
  /* An append or a delete has returned `offset`, a poll begins there, or a trim drops what precedes it. */
  bool has_offset;
  bool has_more;   /* Another send follows; see log_call_next(). */
  bool is_lenient; /* The operation did not succeed, so a result of another form is ignored. */
  bool is_idle;    /* A successful delete has changed nothing. */
  int64_t offset;
  struct text key; /* Absent for a poll in Jepsen's form */
  /* The entry of an append, the keys of an assignment, or what a poll returned. In Jepsen's form, that is the
   * list of its steps. Absent if a poll has no result, or it was not recorded. */
  struct text value;
  struct jscan sent, returned; /* The remaining steps of a send */
};

/* Returns true if the operations can only be meant as a log. */
bool history_suggests_log(const struct history *history);

enum log_function log_function_of(const struct operation *operation);

/* Returns true if the `value` of a fail or an info of this call may show a part of a log. */
bool log_may_be_partial(const struct history *history, const struct operation *call, struct text value);
/* Returns true for a poll's result in Assay's form that is not empty. */
bool log_has_entries(struct text result);

/* Returns NULL, or what is wrong with the operation and how to fix it. It does not look into the lists of a
 * successful poll. Of several sends, it reads the first, and log_call_next() the next while `has_more`. */
const char *log_call_read(const struct operation *operation, struct log_call *call);
const char *log_call_next(struct log_call *call);

/* Walks through the entries that a poll has returned. With several steps, a key may recur.
 *
 *   struct log_reader reader = log_reader_make(&call);
 *   while (log_next_key(&reader))          … reader.is_trimmed, reader.first …
 *     while (log_next_entry(&reader))
 *       … reader.key, reader.offset, reader.value …
 *   if (reader.json.problem)
 *     … LOG_ENTRIES_FORM … */
struct log_reader {
  struct jscan json;
  bool is_step, is_in_step, is_in_list;
  bool is_trimmed; /* The key has no list, but the answer that the offsets before `first` are gone. */
  uint32_t keys;   /* How many have been read, this one included */
  struct text key, value;
  int64_t offset, first;
};

#define LOG_ENTRIES_FORM                                                                                     \
  "a poll must return a list of [offset, entry] pairs, or {\"trimmed\": the first offset that remains}, "    \
  "with integer offsets"
#define LOG_OFFSET_FORM "an append must return its offset, which is an integer below 2^63 - 1"
#define LOG_CHANGE_FORM                                                                                      \
  "a put or a delete must return the offset of its change, which is an integer below 2^63 - 1"

struct log_reader log_reader_make(const struct log_call *poll);
bool log_next_key(struct log_reader *reader);
bool log_next_entry(struct log_reader *reader);

/* For the result of the function `name` in Assay's form, returns the offset after its highest one, or the
 * first that remains of a trimmed log. Returns 0 if it has neither, and -1 if it is malformed or an offset is
 * negative. */
int64_t log_end_of(struct text name, struct text result);

/* Returns true if a well-formed result of a poll in Assay's form says that its offset was trimmed. */
static inline bool log_is_trimmed(struct text result) {
  return result.data && *result.data == '{';
}

#endif

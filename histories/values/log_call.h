/* log_call.h: reads the operations of the model log, in Assay's form and in that of Jepsen's kafka workload
 * (docs/reference/logs.md).
 *
 *   function  key  argument             result
 *   append    "k"  17                   5
 *   poll      "k"  4                    [[4,16],[5,17]]
 *   send           [["send","k",17]]    [["send","k",[5,17]]]
 *   poll           [["poll"]]           [["poll",{"k":[[4,16],[5,17]]}]]
 *
 * It holds no semantics. */
#ifndef ASSAY_HISTORIES_VALUES_LOG_CALL_H
#define ASSAY_HISTORIES_VALUES_LOG_CALL_H

#include "histories/jscan.h"

enum log_function { LOG_APPEND, LOG_POLL, LOG_ASSIGN, LOG_SUBSCRIBE, LOG_IGNORED, LOG_UNKNOWN };

/* All texts are JSON, and point into the operation. */
struct log_call {
  enum log_function function;
  bool is_step;    /* It has Jepsen's form */
  bool has_offset; /* An append has returned `offset`, or a poll begins there */
  int64_t offset;
  struct text key; /* Absent for a poll in Jepsen's form */
  /* The entry of an append, the keys of an assignment, or what a poll returned. In Jepsen's form, that is an
   * object with a list for each key. Absent if a poll has no result, or it was not recorded. */
  struct text value;
};

/* Returns true if the operations can only be meant as a log. */
bool history_suggests_log(const struct history *history);

enum log_function log_function_of(const struct operation *operation);

/* Returns NULL, or what is wrong with the operation and how to fix it. It does not look into a poll's lists.
 */
const char *log_call_read(const struct operation *operation, struct log_call *call);

/* Walks through the entries that a poll has returned:
 *
 *   struct log_reader reader = log_reader_make(&call);
 *   while (log_next_key(&reader))
 *     while (log_next_entry(&reader))
 *       … reader.key, reader.offset, reader.value …
 *   if (reader.json.problem)
 *     … LOG_ENTRIES_FORM … */
struct log_reader {
  struct jscan json;
  bool is_step, is_done;
  struct text key, value;
  int64_t offset;
};

#define LOG_ENTRIES_FORM "a poll must return a list of [offset, entry] pairs with integer offsets"
#define LOG_OFFSET_FORM "an append must return its offset, which is an integer below 2^63 - 1"

struct log_reader log_reader_make(const struct log_call *poll);
bool log_next_key(struct log_reader *reader);
bool log_next_entry(struct log_reader *reader);

/* Returns the offset after the highest one in the result of a call in Assay's form, 0 if it has no entry, or
 * -1 if it is malformed or has a negative offset. */
int64_t log_end_of(struct text function, struct text result);

#endif

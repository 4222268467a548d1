/* receipts.h: distinguishes writes that return receipts from those that return the previous value.
 *
 * A receipt, such as a revision, an ETag or a length, says nothing about the value of an object. It may equal
 * a written value by chance, and a broken system may return a previous value that was never written, so the
 * decision is made for all results of a function together. docs/reference/other-recorders.md has the rule. */
#ifndef ASSAY_HISTORIES_MEANING_RECEIPTS_H
#define ASSAY_HISTORIES_MEANING_RECEIPTS_H

#include "base/containers/hash_table.h"
#include "histories/dialect/dialect.h"

enum result_kind {
  RESULT_PLAIN,    /* Repeats or confirms the request */
  RESULT_NOTHING,  /* Null, or another spelling of "no value" */
  RESULT_KNOWN,    /* A value that the object may have held */
  RESULT_BLANK,    /* Otherwise 0, -1 or false, which may stand for "no value" */
  RESULT_EXTENDED, /* A text that ends with the argument of its append */
  RESULT_NOVEL,    /* Anything else */
  RESULT_KINDS
};

/* A write. Its texts are JSON, and an absent one means null. */
struct receipt_call {
  enum known_function function;
  struct text key, argument, expected, result;
  bool is_plain;             /* True if the result repeats or confirms the request */
  uint32_t invoke, complete; /* Event numbers */
};

struct result_counts {
  size_t kinds[RESULT_KINDS];
  size_t all, statuses; /* `statuses` counts those of HTTP */
  size_t initials;      /* Unwritten results that may be an undeclared initial value */
};

enum receipts_judgement {
  RECEIPTS_EVIDENT,
  RECEIPTS_OR_PREVIOUS, /* They may also be previous values of objects that did not start empty. */
  RECEIPTS_NONE         /* They are previous values. */
};

struct receipts {
  struct hash_table mentions; /* The first event at which each value of each key was written or expected */
  struct hash_table initials; /* The first unwritten result of each function at each key */
  struct text empty;
  size_t longest_append; /* In bytes */
  struct result_counts counts[KNOWN_FUNCTIONS];
  struct bytes canonical; /* Scratch buffer */
};

/* `initial` is the initial value of the objects, and `empty` the result that stands for null. Each may be
 * absent. */
void receipts_begin(struct receipts *receipts, struct text initial, struct text empty);
/* Records the values of a write that may have taken effect. Call it for all of them, in invocation order. */
void receipts_add_write(struct receipts *receipts, const struct receipt_call *call);
/* Afterwards, counts the result of each successful write, and returns its kind. Sets `*may_be_initial` if it
 * is the first unwritten value that the function returned for its key. */
enum result_kind receipts_add_result(struct receipts *receipts, const struct receipt_call *call,
                                     bool *may_be_initial);
enum receipts_judgement receipts_judge(const struct receipts *receipts, enum known_function function);
void receipts_free(struct receipts *receipts);

/* Returns true for a common HTTP status, as a number or a string. */
bool spells_http_status(struct text json);
/* Returns true if a value has a word such as "timeout", or a count of 0 as in "UPDATE 0". */
bool spells_error(struct text json);

#endif

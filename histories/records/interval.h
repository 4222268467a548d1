/* interval.h: passes an operation with a call time and a return time to the parser, which sorts them at the
 * end. */
#ifndef ASSAY_HISTORIES_RECORDS_INTERVAL_H
#define ASSAY_HISTORIES_RECORDS_INTERVAL_H

#include "histories/lines/parser.h"

struct timed_operation {
  struct written_time call_time, return_time;
  struct text process;  /* As JSON; absent if the file names none */
  struct text function; /* Without its quotes; absent if `invocation` has it */
  /* The other members of its lines, each after a comma */
  struct text invocation, completion;
  enum outcome outcome; /* OUTCOME_INFO needs no return time, and its completion may be absent */
  bool may_be_result;   /* It is an info whose error may be a result, so its return time is kept. */
  struct text_place place;
};

/* Prepares the parser for records, whose members have our names already. */
void interval_begin(struct parser *parser, enum event_order order);
/* These do nothing if the parser has an error, and return its code. */
int interval_add(struct parser *parser, const struct timed_operation *operation);
int interval_add_other(struct parser *parser, struct text line,
                       struct text_place place); /* A header or a remark */

/* A fast path for an ok of a known function without further members. The texts are JSON or absent. Returns
 * false, and does nothing, if interval_add() is needed. */
bool interval_add_plain(struct parser *parser, const struct timed_operation *timed, struct text key,
                        struct text argument, struct text result);

#endif

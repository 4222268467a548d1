/* encode.h: formats the lines of a history. Each line is appended to a buffer with its newline. */
#ifndef ASSAY_HISTORIES_LINES_ENCODE_H
#define ASSAY_HISTORIES_LINES_ENCODE_H

#include "histories/histories.h"

/* The members that invocations and completions have in common. */
struct line_head {
  uint64_t index;
  int64_t time_ns;
  int64_t process;
  uint64_t op_id; /* Omitted if 0 */
};

void encode_invoke(struct bytes *out, const struct line_head *head, const struct arguments *arguments);

/* Encodes a completion. Omits `node` if it is -1, and `term` and `commit` if they are 0. */
void encode_complete(struct bytes *out, const struct line_head *head, enum outcome outcome,
                     enum operation_kind kind, const struct answer *answer, int32_t node, uint64_t term,
                     uint64_t commit);

/* Encodes the invocation or the completion of a call. */
void encode_call(struct bytes *out, const struct operation *call, bool completion);

/* Encodes a nemesis event. `value` is JSON text on one line, or absent. */
void encode_nemesis(struct bytes *out, uint64_t index, int64_t time_ns, bool start, struct text f,
                    struct text value);

/* Encodes the header. `members` is NULL or a JSON object with additional members; anything else gives
 * ERR_BAD_INPUT. */
int encode_header(struct bytes *out, const char *model, const char *members, struct error *error);

/* Appends the JSON text `value` on one line. Returns ERR_BAD_INPUT if it is not JSON; `what` names it in the
 * message. */
int encode_json(struct bytes *out, const char *value, const char *what, struct error *error);

/* Appends a JSON string. Invalid UTF-8 becomes U+FFFD, so the output is always valid JSON. */
void encode_string(struct bytes *out, struct text text);
/* Keeps invalid UTF-8 for the parser to refuse, because a replacement would make different values equal. */
void encode_value_string(struct bytes *out, struct text text);
void encode_unsigned(struct bytes *out, uint64_t value);

#endif

/* parsed_line.h: the line that the parser is reading, and how it is matched to an operation (matching.c). */
#ifndef ASSAY_HISTORIES_LINES_PARSED_LINE_H
#define ASSAY_HISTORIES_LINES_PARSED_LINE_H

#include <string.h>

#include "histories/lines/parser.h"
#include "histories/lines/quick.h"

enum line_member {
  LINE_INDEX = 1 << 0,
  LINE_TIME = 1 << 1,
  LINE_PROCESS = 1 << 2,
  LINE_TYPE = 1 << 3,
  LINE_F = 1 << 4,
  LINE_OP = 1 << 5,
  LINE_VALUE = 1 << 6,
  LINE_ERROR = 1 << 7,
  LINE_NODE = 1 << 8,
  LINE_TERM = 1 << 9,
  LINE_COMMIT = 1 << 10,
  LINE_KEY = 1 << 11,
  LINE_CLIENT = 1 << 12, /* Other tools' name for the process */
};

/* The line being parsed. */
struct parsed_line {
  unsigned present; /* Bit set of enum line_member */
  uint64_t index, op_id, term, commit;
  int64_t process, node;
  enum line_type type;
  bool nemesis;
  struct jscan_string f;
  struct text value, error; /* Their JSON text, if they could not be decoded at once */
  struct text partial;      /* See struct hints. */
  struct text key, client;  /* The JSON text of these members of a call */
  struct text name; /* The process's name, if the line identifies it by something other than an integer */
  struct written_time time;
  bool is_of_record, has_unknown_members;
  bool is_uppercase; /* True if the line's type starts with a capital letter; its "f" is then lowercased */
  /* The scanner's error and its position for the first of "index", "time" and "op" that is not an integer in
   * range. `odd` is NULL if there is none. It counts as an error only in a strict history (is_strict()). */
  const char *odd, *odd_at;
  struct text odd_member;
  /* The state of the line's process; NULL until line_find_operation() has looked it up. */
  struct process_state *state;
  /* The operation that the line completes; NULL for an invocation, or if the operation is in an earlier
   * part */
  struct operation *operation;
};

/* Zeroes memory. Not inlined, because the compiler's inline version has a higher start-up cost than this
 * call. */
static void __attribute__((noinline, unused)) clear(void *memory, size_t size) {
  memset(memory, 0, size);
}

/* Like parser_take(), for a line of which some members are set already. */
bool line_take(struct parser *parser, const struct line_text *text, struct parsed_line *line);
/* Reads the process at the scanner's position. */
bool line_read_process(struct parser *parser, struct parsed_line *line);

/* line_time.c: checks or collects the line's time, and gives the line its index. */
bool line_take_time(struct parser *parser, struct parsed_line *line, bool is_strict);

/* Finds the line's process and operation. `value` is the first byte of the line's value, or 0 if it has
 * none. */
bool line_find_operation(struct parser *parser, struct parsed_line *line, char value);

/* Supplies "f" and "process" for a transaction, because Elle's files may omit them. Returns false if that is
 * ambiguous. */
bool line_supply_members(struct parser *parser, struct parsed_line *line);

/* Reads the value of a fail or an info. For a transaction, it may have steps that the invocation lacks. For
 * a log, it may be a partial result. */
void line_take_attempt(struct parser *parser, struct parsed_line *line, struct text value);

#endif

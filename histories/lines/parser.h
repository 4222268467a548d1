/* parser.h: parses a history line by line.
 *
 * A large file is split into parts that are parsed in parallel (parts.c), each by its own parser. A parser
 * that starts in the middle does not know which operations are open there. It saves their completions, which
 * are parsed again once the earlier parts are known. */
#ifndef ASSAY_HISTORIES_LINES_PARSER_H
#define ASSAY_HISTORIES_LINES_PARSER_H

#include "histories/dialect/census.h"
#include "histories/foreign/foreign.h"
#include "histories/lines/decode.h"
#include "histories/lines/lines.h"
#include "histories/lines/processes.h"
#include "histories/time/event_times.h"

/* The kind of operations in a history. Without a header or an explicit model, the first operation decides. */
enum history_subject { SUBJECT_UNDECIDED, SUBJECT_FILE_SYSTEM, SUBJECT_CALLS };

/* A completion whose invocation is in an earlier part. */
struct leftover {
  struct text line;
  uint32_t event;      /* Its event number within this part */
  uint32_t text_count; /* Number of texts that this part had interned before it */
};

struct parser {
  const char *name;
  enum history_subject subject;
  const struct text_place
      *places; /* For a translated file, the original position of each line; otherwise NULL */
  uint64_t line_number;
  struct dialect dialect;
  struct census census;
  struct fields fields;                 /* Scratch space for the members of a line */
  struct bytes renamed;                 /* The current line with our names */
  uint64_t skipped_count, skipped_line; /* The number of lines that are not operations, and the first one */
  struct error skipped_error;           /* Why one of them is not an operation */
  bool has_skipped_invocation;
  bool torn;        /* True if the last line was incomplete and was dropped */
  bool is_timeless; /* True once a line had no integer "time" */

  struct decoder decoder;
  struct history *history;
  struct arguments arguments; /* Arguments of the current line, if it is an invocation */
  struct answer answer;       /* Result of the current line, if it is a completion */
  struct process_table processes;
  struct event_times times; /* Unused for a strict history */
  enum time_unit
      renamed_unit; /* The unit in the name that --member gave the role time, in the current line */
  struct text_place record_place; /* The target of `places` for a record */
  struct hash_table op_ids;
  bool is_later_part;     /* True if this parser starts in the middle of a file */
  struct bytes leftovers; /* For a later part: array of struct leftover, in file order */
  struct error *error;    /* Never NULL */
};

/* Initialises a parser. `model`, unless it is NULL, overrides the model in the header. */
void parser_open(struct parser *parser, const char *name, const char *model, struct error *error);
void parser_open_as(struct parser *parser, const char *name, const struct read_options *options,
                    struct error *error);
/* Parses the next line of `source`. Returns 1, 0 at the end, or a negative error code. */
int parser_next(struct parser *parser, struct line_source *source);
/* Returns true if the history is taken to be Assay's own, because it has a header or its model is "fs". Such
 * a file may not contain other text between the operations. */
bool parser_is_ours(const struct history *history);
/* Parses a single line. Returns false and sets the parser's error on failure. */
bool parser_take(struct parser *parser, const struct line_text *text);
/* Parses a header. Returns 1 if the line is one, 0 if it is not, or ERR_BAD_INPUT. */
int parser_take_header(struct parser *parser, const struct line_text *text);
/* Sets the history's model. Does nothing if `model` is absent. */
void parser_choose_model(struct parser *parser, struct text model);
/* Reports an error in the current line. Always returns false. */
bool parser_defect(struct parser *parser, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Like parser_defect(), for the error that the JSON scanner found. */
bool parser_defect_of_json(struct parser *parser);
/* Returns true if a line with this "f" and "value", which may be absent, is meant as a transaction. */
bool parser_sees_transaction(const struct parser *parser, struct text function, struct text value);
/* Returns true for a member that the parser reads. */
bool is_line_member(const struct jscan_string *key);
/* Adds the unused members of a parsed line to the census. `has_stray_error` means an "error" on an ok. */
void parser_count_members(struct parser *parser, const struct line_text *text, const struct census_line *line,
                          bool has_stray_error);
/* Returns true if the lines must follow histories/README.md exactly, as those of a file system do. */
static inline bool parser_is_strict(const struct parser *parser) {
  return parser->subject != SUBJECT_CALLS && !parser->places && parser->times.order == ORDER_OF_LINES &&
         parser->times.given_unit <= UNIT_NS;
}
/* Reports the skipped lines and unused members after the last line, and applies the times. Fails if all lines
 * were skipped. */
int parser_conclude(struct parser *parser);
/* Returns the number of the current line in the original file. */
uint64_t parser_file_line(const struct parser *parser);
/* Appends " --member p=process" for each member of the current line that seems to stand for a missing one. */
void parser_suggest_members(struct parser *parser, struct bytes *flags);
/* Frees the parser and returns the history, which the caller owns. */
struct history *parser_close(struct parser *parser);

#endif

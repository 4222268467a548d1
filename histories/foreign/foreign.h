/* foreign.h: translates histories in other tools' formats into Assay's JSON lines, which read.c then
 * parses. */
#ifndef ASSAY_HISTORIES_FOREIGN_FOREIGN_H
#define ASSAY_HISTORIES_FOREIGN_FOREIGN_H

#include "histories/dialect/fields.h"
#include "histories/foreign/edn.h"

/* A position in the original file. Both numbers start at 1. */
struct text_place {
  uint32_t line, column;
};

struct foreign {
  enum history_format format;
  const struct read_options *options;
  struct parser *parser;
  /* What the first operation shows: FORMAT_LINES for an invocation, FORMAT_RECORDS or FORMAT_ETCD */
  enum history_format content;
  struct record_reader *records; /* For FORMAT_RECORDS: takes each line at once, so `lines` stays empty */
  size_t count, line_start;      /* The number of lines so far, and the offset of the unfinished one */
  struct warnings warnings;
  struct bytes lines;  /* JSON lines; `time` and `index` may be missing */
  struct bytes places; /* Array of struct text_place: the origin of each line in the file */
  /* In a file of JSON objects: the number of the first line that has text but no operation, or 0 */
  uint32_t text_line;
  uint32_t unordered_line; /* As in struct history */
  unsigned sets;           /* Bit set of enum edn_sets, for the unfinished line */
  struct fields fields;    /* Scratch space for the members of one line */
  uint32_t torn_line;      /* The line at which a dropped, incomplete last operation begins, or 0 */
  bool has_torn_result;    /* As in struct history */
  /* After foreign_translate_piece(): the position of the rest, and whether it is inside a vector of
   * operations */
  struct text_place rest;
  bool is_in_vector;
};

/* Returns ERR_BAD_INPUT if a file of no known format is not text, so that it need not be loaded. */
int foreign_check_beginning(const char *name, struct text beginning, struct error *error);
/* Translates a file, or its rest after the pieces. `format` must not be FORMAT_ANY, FORMAT_LINES or
 * FORMAT_RECORDS: records can occur in any of the others. Returns ERR_BAD_INPUT, with a line and column in
 * the parser's error, if the file is malformed. In FORMAT_LOG, text that has no operation at all is an error
 * too. `foreign` begins with only `options` and `parser` set. Free it in every case. */
int foreign_translate(struct text content, enum history_format format, struct foreign *foreign);
/* Translates the complete operations that `content` begins with, and replaces `lines` with them. Returns the
 * number of bytes that they take. foreign_translate() must get the rest of the file, which includes anything
 * irregular. With FORMAT_LOG, the file must have records as JSON lines. */
size_t foreign_translate_piece(struct text content, enum history_format format, struct foreign *foreign);
/* Like edn_take(), for a value of the unfinished line. */
bool foreign_take_edn(struct foreign *foreign, struct edn *edn);
/* Takes the line that ends `lines`. A malformed record sets the parser's error. */
void foreign_take_line(struct foreign *foreign, struct text_place place);
/* Returns ERR_BAD_INPUT with a problem at a place of the file `name`. */
int foreign_defect(const char *name, struct text_place place, struct error *error, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void foreign_free(struct foreign *foreign);

#endif

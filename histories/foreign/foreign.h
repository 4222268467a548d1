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
  const char *model; /* The model that the format implies, or NULL */
  struct warnings warnings;
  struct bytes lines;  /* JSON lines; `time` and `index` may be missing */
  struct bytes places; /* Array of struct text_place: the origin of each line in the file */
  /* In a file of JSON objects: the number of the first line that has text but no operation, or 0 */
  uint32_t text_line;
  uint32_t sessionless_line, unordered_line; /* As in struct history */
  unsigned sets;                             /* Bit set of enum edn_sets, for the unfinished line */
  struct fields fields;                      /* Scratch space for the members of one line */
  uint32_t torn_line; /* The line at which a dropped, incomplete last operation begins, or 0 */
  /* After foreign_translate_piece(): the position of the rest, and whether it is inside a vector of
   * operations */
  struct text_place rest;
  bool is_in_vector;
};

/* Translates a file. `format` must not be FORMAT_ANY, FORMAT_LINES or FORMAT_RECORDS: records can occur in
 * any of the others. Returns ERR_BAD_INPUT, with a line and column, if the file is malformed. In FORMAT_LOG,
 * text that has no operation at all is an error too. `foreign` must be zeroed, unless it has translated the
 * pieces before `content`. Free it in every case. */
int foreign_translate(const char *name, struct text content, enum history_format format,
                      const struct read_options *options, struct foreign *foreign, struct error *error);
/* Translates the complete operations that `content` begins with, and replaces `lines` with them. Returns the
 * number of bytes that they take. `foreign` must begin zeroed, and foreign_translate() must get the rest of
 * the file, which includes anything irregular. The format is FORMAT_EDN or FORMAT_ELLE, without records. */
size_t foreign_translate_piece(struct text content, enum history_format format, const struct dialect *dialect,
                               struct foreign *foreign);
/* Like edn_take(), for a value of the unfinished line. */
bool foreign_take_edn(struct foreign *foreign, struct edn *edn);
void foreign_add_line(struct foreign *foreign, struct text line, struct text_place place);
/* Returns ERR_BAD_INPUT with a problem at a place of the file `name`. */
int foreign_defect(const char *name, struct text_place place, struct error *error, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void foreign_free(struct foreign *foreign);

#endif

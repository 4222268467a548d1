/* translation.h: state and helpers for translating another tool's format into JSON lines. */
#ifndef ASSAY_HISTORIES_FOREIGN_TRANSLATION_H
#define ASSAY_HISTORIES_FOREIGN_TRANSLATION_H

#include <string.h>

#include "histories/foreign/foreign.h"

/* The state of a translation. Positions must be requested in order, so that lines are counted in one pass. */
struct translation {
  const char *name;
  const char *begin, *end;
  const char *counted, *line_start; /* Lines are counted up to `counted`, whose line starts at `line_start` */
  uint32_t line;
  struct foreign *foreign;
  struct read_budget *budget; /* May be NULL */
  const struct dialect *dialect;
  uint32_t first_column; /* The number of bytes in the first line before `begin` */
  const char *taken;     /* The end of the last complete operation */
};

static inline bool holds(const char *at, const char *end, const char *word) {
  return memmem(at, (size_t)(end - at), word, strlen(word)) != NULL;
}

struct text_place translation_place(struct translation *translation, const char *at);
/* Returns the name of the first member of the object or map at `at`, as it is written. */
struct text translation_first_name(const struct translation *translation, const char *at);
/* Ends the current output line, and records `at` as its origin. */
void translation_end_line(struct translation *translation, const char *at);
/* The same for an operation in a log. It gets the time in its line's prefix, which begins at `after_last` or
 * later. */
void translation_end_logged_line(struct translation *translation, const char *after_last, const char *at);
/* Records the first non-blank line between two operations, or between an operation and an end of the file.
 * `from` and `to` delimit the gap. Text on the same line as an operation does not count. */
void translation_note_text(struct translation *translation, const char *from, const char *to);
/* Returns true if the line is a Markdown code fence. */
bool is_fence(const char *line, const char *end);
bool is_ignorable(struct text line); /* A fence or a blank line */
/* Returns ERR_BAD_INPUT with the problem and the line and column of `at`. */
int translation_defect(struct translation *translation, const char *at, const char *problem,
                       struct error *error);
/* Handles a problem with the operation at `at`, inside which the file ends. If it is the last of several
 * operations, its writer was stopped: the operation is dropped and 0 is returned. Otherwise `problem` is
 * reported at `problem_at`. `word` occurs once in every operation and shows whether another one follows; pass
 * NULL if none can. */
int translation_end_torn(struct translation *translation, const char *at, const char *word,
                         const char *problem_at, const char *problem, struct error *error);

/* Appends the JSON object at `at` as one line. Returns its end, or NULL if it is unterminated, after
 * appending the rest. */
const char *translation_take_object(const char *at, const char *end, struct bytes *lines);

/* Translates Jepsen's log, or other text that contains operations. */
int translate_log(struct translation *translation, struct error *error);

/* Translates the maps and objects of a log. */
int translate_maps(struct translation *translation, struct error *error);

/* Translates JSON lines with records, up to the first line that is neither an object nor plain text. */
void translate_record_lines(struct translation *translation);

/* Translates a table of operations, such as CSV. Sets `is_table` to false if the text is not a table. */
int translate_table(struct translation *translation, bool *is_table, struct error *error);

/* Translates a file of fastlin or fptlin. Sets `is_fastlin` to false if the text is not one. */
int translate_fastlin(struct translation *translation, bool *is_fastlin, struct error *error);

#endif

/* lines.h: the lines of a file or of a piece of memory, one after the other, without holding the file. */
#ifndef ASSAY_HISTORIES_LINES_LINES_H
#define ASSAY_HISTORIES_LINES_LINES_H

#include <stdbool.h>

#include "base/base.h"
#include "histories/histories.h"
#include "histories/packed/packed_file.h"

/* Nothing that is a history has longer lines; what has would fill the memory. */
#define LINE_MAX_SIZE ((size_t)64 << 20)

struct line_source {
  const char *name;         /* stands in messages; the caller's */
  uint64_t number;          /* of the line that was read last, from 1 */
  struct packed_file *file; /* NULL: from memory */
  const char *at;           /* what is not handed out yet */
  size_t left;              /* so many bytes of it */
  struct bytes buffer;      /* of a file; from memory, the copy of an unfinished last line */
  bool ended;               /* no more is to come behind `left` */
};

/* One line; `data[size]` is readable and is '\n'. Valid until the next call. */
struct line_text {
  const char *data;
  size_t size;
  bool finished; /* the newline stood in the file: only the last line can lack it */
  bool padded;   /* SCAN_SIZE bytes behind the newline can be read, too */
};

int lines_open(struct line_source *source, const char *path, struct error *error);
/* Reads so far ahead that `at` shows the beginning of the file, behind its byte order mark, or all of it. */
int lines_look(struct line_source *source, struct error *error);
int lines_look_at_all(struct line_source *source, struct error *error);
/* What was read ahead, or the first part of it. */
struct text lines_beginning(const struct line_source *source);
void lines_from_memory(struct line_source *source, const char *name, const char *data, size_t size);
/* Returns 1, or 0 at the end, or a negative code. */
int lines_next(struct line_source *source, struct line_text *line, struct error *error);
/* Cuts the source in two: `rest` begins with the first line that begins behind `offset` bytes of the file,
 * and the source ends before that line. False when there is no such line, or it was read already. */
bool lines_split(struct line_source *source, uint64_t offset, struct line_source *rest);
void lines_close(struct line_source *source);

/* Nothing but white space. */
bool line_is_blank(const struct line_text *line);

#endif

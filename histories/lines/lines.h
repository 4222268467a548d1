/* lines.h: reads a file or a buffer line by line, without loading the whole file. */
#ifndef ASSAY_HISTORIES_LINES_LINES_H
#define ASSAY_HISTORIES_LINES_LINES_H

#include <stdbool.h>

#include "base/base.h"
#include "histories/histories.h"
#include "histories/packed/packed_file.h"

/* The longest line accepted. No history has longer lines, and the limit protects memory. */
#define LINE_MAX_SIZE ((size_t)64 << 20)

struct line_source {
  const char *name;           /* Used in messages; owned by the caller */
  uint64_t number;            /* Number of the last line read, from 1 */
  struct packed_file *file;   /* NULL when reading from memory */
  struct read_budget *budget; /* May be NULL */
  const char *at;             /* The bytes not returned yet */
  size_t left;                /* Number of bytes at `at` */
  struct bytes buffer;        /* The read buffer; for memory, a copy of an unterminated last line */
  bool ended;                 /* True if no more input follows the bytes at `at` */
};

/* One line, valid until the next call. `data[size]` is readable and is '\n'. */
struct line_text {
  const char *data;
  size_t size;
  bool finished; /* True if the file had the newline; only the last line can lack it */
  bool padded;   /* True if SCAN_SIZE bytes after the newline are readable */
};

int lines_open(struct line_source *source, const char *path, struct read_budget *budget, struct error *error);
/* lines_look() reads ahead so that `at` shows at least the first 4 KiB of the file, without a byte order
 * mark. lines_look_at_all() reads the whole rest of the file. */
int lines_look(struct line_source *source, struct error *error);
int lines_look_at_all(struct line_source *source, struct error *error);
/* If the lines of the beginning end with a carriage return alone, as Excel for the Mac writes CSV, reads the
 * whole file and makes those newlines. */
int lines_take_carriage_returns(struct line_source *source, struct error *error);
/* Drops `size` bytes of the data that was read ahead, and reads more. Returns 1 if lines_beginning() then has
 * its full size, 0 if it has the whole rest, or a negative error code. */
int lines_advance(struct line_source *source, size_t size, struct error *error);
/* Returns the data that was read ahead, up to 256 KiB. */
struct text lines_beginning(const struct line_source *source);
void lines_from_memory(struct line_source *source, const char *name, const char *data, size_t size);
/* Reads the next line. Returns 1, 0 at the end, or a negative error code. */
int lines_next(struct line_source *source, struct line_text *line, struct error *error);
/* Splits the source at the first line that begins after byte `offset`: `rest` starts with that line, and
 * `source` ends before it. Returns false if there is no such line or it was already read. */
bool lines_split(struct line_source *source, uint64_t offset, struct line_source *rest);
void lines_close(struct line_source *source);

/* Returns true if the line has only white space. */
bool line_is_blank(const struct line_text *line);

#endif

/* small_tables.h: tables with small limits above a store in memory that writes down what it is asked, fails
 * where it is told to, and ends reads when it is told to. Nothing may be left allocated at the end.
 *
 * A row is named by a letter for its table, a colon and its key: "e:dir-0001A" is the edge A of the directory
 * whose inode is "i:dir-0001"; m is meta, b blocks, w workers, o operations. */
#ifndef ASSAY_MASTER_TABLES_TEST_ROWS_SMALL_TABLES_H
#define ASSAY_MASTER_TABLES_TEST_ROWS_SMALL_TABLES_H

#include <criterion/criterion.h>

#include "master/tables/tables_internal.h"

#define TERM 3 /* of all entries */

extern struct small_tables {
  struct master_limits limits; /* groups of 4 rows, fetched after 2 misses; first pieces of 2 rows */
  struct tables_options options;
  struct tables *tables;
  const struct row_store_functions *own; /* of the store, without all that */
  unsigned failing;                      /* so many calls of get() and scan() from now, one fails; 0: none */
  bool reads_late;                       /* the next reads see the store when they end */
  size_t reads_open;
  unsigned readies, moves; /* calls of count_ready(), and of durable_moved */
  void (*on_write)(void);  /* when the store has taken one; may be NULL */
} f;

void small_tables_begin(void);
void small_tables_end(void);
/* With nothing in memory, and no call written down. */
void reopen(void);
void close_tables(void);

/* The calls since it was asked last: "read, get i:dir-0001, scan e:dir-0001 from dir-0001A: 3, write 2,
 * drain", with the rows that a scan was offered and a write was given. Valid until the next call. */
const char *calls(void);
#define CALLS(expected)                                                                                      \
  do {                                                                                                       \
    const char *made = calls();                                                                              \
    cr_assert_str_eq(made, expected);                                                                        \
  } while (0)

/* Counted from the oldest that is out. */
void end_read(size_t which);
/* Also those that begin meanwhile. */
void end_reads(void);
void count_ready(void *context);
/* tables_tried(), for count_ready(). */
struct tables_wait *tried(void);

enum table table_of(const char *row);
struct text key_in(const char *row);

/* To the next entry. */
void add(enum row_change change, const char *row, struct text value);
void apply(void);
/* An entry of one row. */
void change(enum row_change how, const char *row);
void write_all(void);
/* A row for each letter of `names` behind `prefix`, written; then as reopen(). */
void store_rows(const char *prefix, const char *names);
/* Of what the store has now, to be installed. */
void prepare_snapshot(void);

bool get(const char *row, struct text *value);
bool has(const char *row);
/* The last letters of the keys from `from` on, then "?" if it returns false. Valid until the next call. */
const char *list(const char *prefix, const char *from);
/* NULL: there is none in memory. */
struct cached_row *row_in_memory(const char *row);
struct group *group_in_memory(const char *row);

#endif

/* query.h: the lists that there are, and which of their rows a URL asks for, in which order. No I/O.
 *
 *   ?q=WORDS            every word stands in some text of the row, whatever its case; -WORD in none
 *   ?verdict=A,B        and the other filters of the list: the member is, or has, one of these
 *   ?since=7d           or a date, 2026-12-24
 *   ?sort=COLUMN        -COLUMN: downwards. Rows that lack it come last; of equal ones the newest first */
#ifndef ASSAY_HARNESS_SERVE_QUERY_H
#define ASSAY_HARNESS_SERVE_QUERY_H

#include "harness/serve/rows.h"

/* What a URL and a page call a member of the rows. */
struct list_field {
  const char *name, *member;
  const char *shown; /* the member that is shown in its stead, where a row has that; may be NULL */
  bool is_number;
};

struct list {
  const char *name;  /* in URLs: /NAME, /NAME.json */
  const char *title; /* "Runs" */
  const char *empty; /* markup: how to get the first row */
  enum row_kind kind;
  struct list_field columns[12], filters[6]; /* up to one without a name; the first filter is the verdict */
};
extern const struct list lists[ROW_NONE]; /* by kind */

/* An array of the rows that `arguments`, an object of strings, ask for; to json_decref(). NULL and
 * ERR_BAD_INPUT for an argument that means nothing. `now_s`: seconds since the epoch. */
json_t *query_select(const struct list *list, const json_t *rows, const json_t *arguments, int64_t now_s,
                     struct error *error);

/* The value of an argument that is a number from 1, or `otherwise` where it is not given; -1 and
 * ERR_BAD_INPUT for anything else. */
int64_t query_number(const json_t *arguments, const char *name, int64_t otherwise, struct error *error);

#endif

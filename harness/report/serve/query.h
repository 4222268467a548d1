/* query.h: defines the lists, and filters and sorts their rows as a URL's query specifies. It does no I/O.
 *
 *   ?q=WORDS        each word must occur in some text of the row, ignoring case; -WORD must not occur
 *   ?verdict=A,B    the member must equal or contain one of the values; the list's other filters are alike
 *   ?since=7d       a duration, or a date such as 2026-12-24
 *   ?sort=COLUMN    -COLUMN sorts in descending order; rows without a value come last, ties newest first */
#ifndef ASSAY_HARNESS_REPORT_SERVE_QUERY_H
#define ASSAY_HARNESS_REPORT_SERVE_QUERY_H

#include "harness/report/serve/rows.h"

/* Maps the name of a column or filter, as used in URLs and pages, to a member of the rows. */
struct list_field {
  const char *name, *member;
  const char *shown; /* member to display instead, if the row has it; may be NULL */
  const char *title; /* heading to display instead of the name; may be NULL */
  bool is_number;
};

struct list {
  const char *name;  /* name in URLs: /NAME and /NAME.json */
  const char *title; /* title of the page, such as "Runs" */
  const char *empty; /* markup that is shown if the list has no rows */
  enum row_kind kind;
  struct list_field columns[12], filters[6]; /* each ends with a NULL name; filters[0] is the verdict */
};
extern const struct list lists[ROW_NONE]; /* indexed by enum row_kind */

/* Returns the rows that match `arguments`, an object of strings, in the requested order. The caller must
 * json_decref() the array. Returns NULL with ERR_BAD_INPUT for an invalid argument. `now_s` is the time in
 * seconds since the epoch. */
json_t *query_select(const struct list *list, const json_t *rows, const json_t *arguments, int64_t now_s,
                     struct error *error);

/* Returns the value of an argument that must be a positive integer, or `otherwise` if it is missing. Returns
 * -1 with ERR_BAD_INPUT if it is invalid. */
int64_t query_number(const json_t *arguments, const char *name, int64_t otherwise, struct error *error);

#endif

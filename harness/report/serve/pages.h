/* pages.h: the pages of the server. Each function appends a complete page to `page`. `arguments` is the URL's
 * query as an object of strings. A function that returns an error (ERR_BAD_INPUT for invalid arguments) may
 * have appended part of a page. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_PAGES_H
#define ASSAY_HARNESS_REPORT_SERVE_PAGES_H

#include "harness/report/serve/catalogue.h"
#include "harness/report/serve/layout.h"
#include "harness/report/serve/query.h"

#define LIST_PAGE_ROWS 100

/* Appends the page of a list. `rows` holds all its rows, before filtering. Unless `searches` is NULL, the
 * newest of those rows come first. */
int list_page(struct bytes *page, const struct list *list, const json_t *rows, const json_t *searches,
              const json_t *arguments, struct error *error);

/* Appends a table with the rows from `first` to before `end`. Without `arguments`, it cannot be sorted. */
void list_table(struct bytes *page, const struct list *list, const json_t *rows, size_t first, size_t end,
                const json_t *arguments);

/* Appends the page of the search with this summary. With `is_file`, that is its self-contained form. */
void search_page(struct bytes *page, const struct place *summary, struct catalogue *catalogue, bool is_file);

/* Each of these appends the page of one kind of directory. `row` is the result of row_read() for that
 * directory, and `searches` has the rows of all searches. */
void run_page(struct bytes *page, const struct place *run, const json_t *row, const json_t *searches);
void nightly_page(struct bytes *page, const struct place *night, const json_t *row);
void comparison_page(struct bytes *page, const struct place *place, const json_t *row);
void seed_page(struct bytes *page, const struct place *place, const json_t *row);
void directory_page(struct bytes *page, const struct place *directory);

/* Appends the section of a run's page that shows its progress, or its last recorded state if `running` is
 * false. */
void progress_section(struct bytes *page, const struct place *run, const json_t *test, bool running);

/* Appends one page of lines from a file, which may be compressed. The arguments are from=LINE or from=end,
 * and find=TEXT to show only matching lines. A history is shown as a table with times relative to `zero_ns`,
 * or to its first event if that is 0. */
int lines_page(struct bytes *page, const struct place *file, const json_t *arguments, int64_t zero_ns,
               struct error *error);

#endif

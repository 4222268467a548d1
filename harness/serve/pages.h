/* pages.h: the pages, each appended whole to `page`. `arguments` are those of the URL, an object of strings.
 * Who returns an error (ERR_BAD_INPUT: of the arguments) may have appended half a page. */
#ifndef ASSAY_HARNESS_SERVE_PAGES_H
#define ASSAY_HARNESS_SERVE_PAGES_H

#include "harness/serve/layout.h"
#include "harness/serve/query.h"

#define LIST_PAGE_ROWS 100

/* `rows`: all of that list. */
int list_page(struct bytes *page, const struct list *list, const json_t *rows, const json_t *arguments,
              struct error *error);

/* Of a directory; `row` is row_read()'s. */
void run_page(struct bytes *page, const struct place *run, const json_t *row);
void night_page(struct bytes *page, const struct place *night, const json_t *row);
void comparison_page(struct bytes *page, const struct place *place, const json_t *row);
void seed_page(struct bytes *page, const struct place *place, const json_t *row);
void directory_page(struct bytes *page, const struct place *directory);

/* The part of a run's page that tells how it goes, or where it stood when it was killed. */
void progress_section(struct bytes *page, const struct place *run, const json_t *test, bool running);

/* Some lines of a file, compressed or not: from=LINE or from=end, and those alone that have find=TEXT. A
 * history is a table, whose times count from `zero_ns` (0: from its first event). */
int lines_page(struct bytes *page, const struct place *file, const json_t *arguments, int64_t zero_ns,
               struct error *error);

#endif

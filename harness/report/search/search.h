/* search.h: shows a search from its summary: as a row of a list, as a page, and among the other searches of
 * its system. The summary may come from any release, so every member can be missing. */
#ifndef ASSAY_HARNESS_REPORT_SEARCH_SEARCH_H
#define ASSAY_HARNESS_REPORT_SEARCH_SEARCH_H

#include <jansson.h>

#include "base/base.h"

/* With the number of a finding, from 1, this is the id of its part of the page. */
#define FINDING_ANCHOR "finding-"

/* ---- Rows (row.c) ---- */

/* Returns a short form of the summary at `path`, with at least "time", "state" and "name". The members are
 * in docs/how-to/browse.md. A caller that can link to the search's page adds "url". */
json_t *search_row(const char *path);

/* Returns true if both stand for one search. They may be rows, or entries of "joined". */
bool searches_are_same(const json_t *one, const json_t *other);

/* Returns the rows without the copies of a summary, such as STORE/search-NAME.json. */
json_t *searches_without_copies(const json_t *rows);

/* Returns the row of the search that made a run, or NULL. All rows are those of the server. */
const json_t *searches_find_of_run(const json_t *rows, const json_t *run_row);

/* ---- Findings across searches (occurrences.c) ---- */

/* Returns a row for each finding of each system, with its first and last occurrence. */
json_t *searches_finding_rows(const json_t *rows);

/* ---- The page (page.c) ---- */

struct search_view {
  const char *path;      /* Of the summary */
  const json_t *summary; /* NULL if it cannot be read yet, or at all */
  const json_t *row;
  const json_t *searches; /* The rows of the searches to compare it with, including its own; may be NULL */
  const char
      *directory; /* The real path from which links are relative; NULL for a download, which has none */
  /* On the server, the real path of the directory that it serves. Links then stay below it, and lead to the
   * pages of runs too. NULL for a file. */
  const char *served;
};

/* The page is its heading followed by its sections. */
void search_append_heading(struct bytes *page, const struct search_view *view);
void search_append_sections(struct bytes *page, const struct search_view *view);

/* Appends both as a self-contained document, which is not masked yet. */
void search_append_document(struct bytes *page, const struct search_view *view);

/* Writes that document to the file `output`, or to standard output for "-". It compares the search with the
 * others in its store, unless it is running and so writes its page often. */
int search_page_write(const char *path, const json_t *summary, bool is_running, const char *output,
                      struct error *error);

/* ---- Texts that the terminal shows too (words.c) ---- */

/* These return the faults under which a finding occurs, and how far it was shrunk. The caller frees the text,
 * which is NULL if it does not apply. */
char *search_faults_text(const json_t *finding);
char *search_shrunk_text(const json_t *finding);
/* Likewise, the command that shrinks a finding for which the search had no time */
char *search_shrink_command(const json_t *finding);

/* Returns an object that maps each reason why faults cannot be injected to their names. */
json_t *search_unavailable_faults(const json_t *summary);

/* Returns [{"flag": "--nodes", "values": "3 1"}, …], with the separator between the values. */
json_t *search_settings_rows(const json_t *summary, const char *separator);

#endif

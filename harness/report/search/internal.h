/* internal.h: what the files of this folder share. */
#ifndef ASSAY_HARNESS_REPORT_SEARCH_INTERNAL_H
#define ASSAY_HARNESS_REPORT_SEARCH_INTERNAL_H

#include "harness/report/elements.h"
#include "harness/report/search/search.h"

/* ---- row.c ---- */

/* Returns the row of a summary that has been read. */
json_t *search_row_of(const char *path, const json_t *summary, bool is_running);

/* ---- limits.c ---- */

/* Returns the sentences on what limits the search as a whole. search_notes() adds the notes of its runs that
 * weaken a pass, and its failed trials. */
json_t *search_limits(const json_t *summary);
json_t *search_notes(const json_t *summary);

/* Returns the kinds of faults that took effect in conclusive runs, or NULL if no run was conclusive. */
json_t *search_tested_kinds(const json_t *summary);
/* Returns true if the search of this row tested every kind of fault that the finding needs. Only then does
 * the absence of the finding mean anything. */
bool search_could_show(const json_t *row, const json_t *finding);

/* ---- occurrences.c ---- */

struct search_occurrences {
  json_t *searches; /* The rows of one system, oldest first */
  /* Those that occurred last come first. Each has the members of searches_finding_rows(), and "occurrences":
   * [{"search", "number", "count", "known", "title"}], oldest first. "search" is an index of `searches`, and
   * "number" counts the findings of that search from 1. */
  json_t *findings;
};

/* Returns the merge that replaces a shard or an incomplete merge, or NULL. */
const json_t *occurrences_find_merge(const json_t *rows, const json_t *row);

struct search_occurrences occurrences_of(const json_t *rows, const char *system);
void occurrences_free(struct search_occurrences *occurrences);

/* ---- links.c ---- */

/* Returns the relative URL of `path` from `directory`, which the caller frees. Both are real paths. */
char *links_url(const char *directory, const char *path);

/* Returns the real path of the run that a finding or an entry of "runs" names, or NULL if it is gone or may
 * not be linked. The caller frees it. */
char *links_find_run(const struct search_view *view, const json_t *item);

/* Appends the links to such a run. Does nothing for NULL. */
void links_append(struct bytes *page, const struct search_view *view, const char *run);

/* ---- The sections of the page ---- */

void search_append_findings(struct bytes *page, const struct search_view *view,
                            const struct search_occurrences *occurrences);
void search_append_gaps(struct bytes *page, const struct search_view *view);
void search_append_coverage(struct bytes *page, const struct search_view *view);

/* ---- history.c ---- */

void search_append_history(struct bytes *page, const struct search_view *view,
                           const struct search_occurrences *occurrences);
/* Appends a paragraph on when the finding with this number, from 1, occurred first and last. */
void search_append_recurrence(struct bytes *page, const struct search_view *view,
                              const struct search_occurrences *occurrences, size_t number);

#endif

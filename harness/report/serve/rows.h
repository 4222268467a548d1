/* rows.h: classifies the directories of a store and summarises each as a row, which is a JSON object. All
 * rows have "url", "time" (UTC, ISO 8601) and "state". docs/how-to/browse.md describes
 * the other members. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_ROWS_H
#define ASSAY_HARNESS_REPORT_SERVE_ROWS_H

#include "harness/store/privacy/place.h"

enum row_kind {
  ROW_SEARCH,  /* The only kind that is a file: the summary of a search */
  ROW_FINDING, /* Has no place; its rows are derived from those of the searches. */
  ROW_RUN,
  ROW_NIGHTLY,
  ROW_COMPARISON,
  ROW_SEED,
  ROW_NONE /* any other directory */
};

/* Returns true if an entry of a directory is a directory too, or the summary of a search. */
bool row_may_exist(const struct place_entry *entry);
enum row_kind row_kind_of(const struct place *directory);

/* Returns the name of the file that holds the outcome for this kind of directory. */
const char *row_outcome_file(enum row_kind kind);

/* Reads the row of a directory, which the caller must json_decref(). If the directory cannot be read, the
 * state is "damaged" and "sentence" gives the reason. Sets *changing if a process is still writing there, in
 * which case the row must not be cached. */
json_t *row_read(const struct place *directory, enum row_kind kind, bool *changing);

/* Returns a "damaged" row for a directory that cannot be opened. The reason comes from errno. */
json_t *row_unreadable(const struct place *parent, const char *name, const struct stat *info);

/* nightly_jobs() returns the job records of a nightly run, and run_progress() the recent progress records of
 * a run, both oldest first. The caller must json_decref() the arrays. */
json_t *nightly_jobs(const struct place *night);
json_t *run_progress(const struct place *run);
/* Merges the last two records from run_progress() into a new object, with the later values winning. Two are
 * needed because a run's final record contains only the phase. */
json_t *run_progress_now(const json_t *progress);

/* Returns true if a job needs no attention: its verdict is "valid", "found" or "skipped". */
bool job_is_green(const json_t *job);

#endif

/* rows.h: what a directory of a store is, and what a list says of it: a row, which is a JSON object. All rows
 * have "path", "url", "time" (UTC, ISO 8601) and "state"; docs/serve.md tells the rest. */
#ifndef ASSAY_HARNESS_SERVE_ROWS_H
#define ASSAY_HARNESS_SERVE_ROWS_H

#include "harness/serve/place.h"

enum row_kind { ROW_RUN, ROW_NIGHT, ROW_COMPARISON, ROW_SEED, ROW_NONE /* any other directory */ };

enum row_kind row_kind_of(const struct place *directory);

/* The file that holds the outcome of that kind. */
const char *row_outcome_file(enum row_kind kind);

/* To json_decref(). What cannot be read has the state "damaged", and the reason as "sentence". *changing:
 * somebody works there, so the row is not to be kept. */
json_t *row_read(const struct place *directory, enum row_kind kind, bool *changing);

/* Of a directory that cannot even be opened, by errno. */
json_t *row_unreadable(const struct place *parent, const char *name, const struct stat *info);

/* The records of a night's cells, and a run's progress as it was recorded of late, oldest first. Arrays, to
 * json_decref(). */
json_t *night_cells(const struct place *night);
json_t *run_progress(const struct place *run);
/* The last that was said of each member of those. */
json_t *run_progress_now(const json_t *progress);

/* "valid", "found" and "skipped": a cell at which nobody need look. */
bool cell_is_green(const json_t *cell);

#endif

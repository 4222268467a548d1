/* catalogue.h: a cache of the list rows for everything under the served roots.
 *
 * The cache is a tree of directories in which runs and the summaries of searches are the leaves. Every
 * request checks the change time of each directory and of its outcome file, and rereads only those that
 * changed. A list is therefore never stale, on any file system, and costs two stat() calls per run. The
 * functions are thread-safe. */
#ifndef ASSAY_HARNESS_REPORT_SERVE_CATALOGUE_H
#define ASSAY_HARNESS_REPORT_SERVE_CATALOGUE_H

#include <stdatomic.h>

#include "harness/report/serve/rows.h"

struct catalogue;

/* Creates a catalogue. `roots` and `stopping` must outlive it. Once *stopping is true, requests return early
 * with incomplete results. */
struct catalogue *catalogue_new(const struct root *roots, size_t count, const atomic_bool *stopping);
void catalogue_free(struct catalogue *catalogue);

/* Returns an array of the current rows of one kind, which the caller must json_decref(). The rows are shared
 * and must not be modified. */
json_t *catalogue_rows(struct catalogue *catalogue, enum row_kind kind);

#endif

/* catalogue.h: the rows of all that lies below some roots, kept from one request to the next.
 *
 * It is a tree of the directories, in which runs are leaves. Every request asks each directory and its
 * outcome when they last changed, and reads only those again that did: so a list is never stale, on any file
 * system, and costs two stat() a run. Any thread may ask. */
#ifndef ASSAY_HARNESS_SERVE_CATALOGUE_H
#define ASSAY_HARNESS_SERVE_CATALOGUE_H

#include <stdatomic.h>

#include "harness/serve/rows.h"

struct catalogue;

/* The roots and `stopping` must outlive it. Once that is true, requests end early and incomplete. */
struct catalogue *catalogue_new(const struct root *roots, size_t count, const atomic_bool *stopping);
void catalogue_free(struct catalogue *catalogue);

/* An array of the rows of that kind as they are now, to json_decref(). They are shared: do not change them.
 */
json_t *catalogue_rows(struct catalogue *catalogue, enum row_kind kind);

#endif

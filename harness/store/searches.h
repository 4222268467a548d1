/* searches.h: the summaries of searches in a store (docs/reference/search.md#results). */
#ifndef ASSAY_HARNESS_STORE_SEARCHES_H
#define ASSAY_HARNESS_STORE_SEARCHES_H

#include <jansson.h>

#include "base/base.h"

/* The directory of a store that has the summary and the page of each search */
#define STORE_SEARCHES "searches"
/* Gives the runs of a search its name, from searches_name_of(). */
#define SEARCH_VARIABLE "ASSAY_SEARCH"
/* The summary of a long search with many jobs is too large for document_read(). */
#define SUMMARY_BYTES_MAX ((size_t)1 << 30)

/* Creates an empty summary that no other search uses, and marks it as running until this process ends. The
 * caller frees *path, even after an error. */
int searches_claim(const char *store, const char *name, char **path, struct error *error);
bool searches_is_running(const char *summary_path);

/* Returns true for a name such as search-etcd.json or merged.json. */
bool searches_is_summary_name(const char *name);

/* Returns the start of a search in seconds since the epoch, from the name that searches_claim() gave its
 * summary. Returns -1 for any other name. */
int64_t searches_time_of_name(const char *path);
/* Returns the NAME of search-NAME-TIME.json or search-NAME.json, which the caller frees. */
char *searches_test_of_name(const char *path);
/* Returns the name by which the runs of a search know it, search-NAME-TIME, which the caller frees. */
char *searches_name_of(const char *summary_path);

/* Returns the path without ".json" and with `suffix`, which the caller frees. */
char *searches_path_with(const char *summary_path, const char *suffix);

/* Returns the store that has the runs of the summary, which the caller frees. */
char *searches_store_of(const char *summary_path);

/* Returns true if the file is a summary, under any name that ends with ".json". */
bool searches_is_summary(const char *path);

/* Reads the summary of any release. Unless `members` is NULL, only those in that NULL-terminated list are
 * read, which is much faster. Returns NULL with an error. */
json_t *searches_read(const char *path, const char *const *members, struct error *error);

#endif

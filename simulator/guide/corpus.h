/* corpus.h: the directory of a corpus. Private to simulator/guide.
 *
 *   5c1f0e2a9b7d3e44.json   a plan, named by the checksum of its text, and renamed into place when it is
 * whole mine.json               any other name: somebody's own, which is replayed, and never removed
 *   order.txt               names, one a line, to be replayed first and in this order; only a hint
 *
 * No file says what a plan reaches, for that changes with the master. So nothing can be out of date, and any
 * number of searches may read and add at once. */
#ifndef ASSAY_SIMULATOR_GUIDE_CORPUS_H
#define ASSAY_SIMULATOR_GUIDE_CORPUS_H

#include "simulator/simulator.h"

struct corpus_file {
  char *name;
  struct plan plan;
};

struct corpus_files {
  struct corpus_file *items;
  size_t count, capacity;
};

/* Appends the plans of a directory, in the order in which to replay them. Each file that is named *.json and
 * is no plan is told to `damaged`. ERR_BAD_INPUT: there is no such directory. */
int corpus_read(const char *directory, struct corpus_files *files,
                void (*damaged)(void *context, const struct error *why), void *context, struct error *error);
void corpus_files_free(struct corpus_files *files);

/* The name that it got is the caller's to free(). */
int corpus_add(const char *directory, const struct plan *plan, char **name, struct error *error);

/* Whether corpus_add would give such a name. */
bool corpus_named(const char *name);
/* A file that is gone already is no error. */
int corpus_remove(const char *directory, const char *name, struct error *error);

/* `names`: lines. */
int corpus_write_order(const char *directory, const struct bytes *names, struct error *error);

/* For who removes files: two at once might each remove what the other relies on. A descriptor to close(), or
 * an error: ERR_BAD_INPUT when there is no such directory, ERR_EXISTS when somebody else has it. */
int corpus_lock(const char *directory, struct error *error);

#endif

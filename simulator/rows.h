/* rows.h: the rows that the committed entries make, kept by nothing but a hash table.
 *
 * Replicas that are equal may all be wrong, and one that is wrong may start again before it is compared. This
 * knows what the tables must be at every index, and holds the entries against each other:
 *
 *   state-hash     a node's tables are what the entries up to its index make
 *   rows-add-up    in every entry: what is put as new is new; inodes and blocks are as many as are counted;
 * each inode but the root has one name, or waits to be reclaimed; counters, versions, times and floors never
 * go back. At the end: no answer is kept that its client cannot ask for */
#ifndef ASSAY_SIMULATOR_ROWS_H
#define ASSAY_SIMULATOR_ROWS_H

#include "simulator/invariants.h"

struct made_rows;

struct made_rows *rows_new(invariant_violated *violated, void *context);
void rows_free(struct made_rows *rows);

/* Of any node. Behind an index that nobody told of, nothing is judged. */
void rows_committed(struct made_rows *rows, uint64_t index, const void *data, size_t size);
/* `hash`: primary_state_hash() of a node that has applied up to `index`. */
void rows_check_state(const struct made_rows *rows, size_t node, uint64_t index, uint64_t hash);
/* `most`: answers of one client. */
void rows_check_answers(const struct made_rows *rows, uint64_t most);

/* These two are of the latest entry. */
uint64_t rows_detached(const struct made_rows *rows);               /* inodes that wait to be reclaimed */
bool rows_have_block(const struct made_rows *rows, uint64_t block); /* … in a file that has a path */
/* The latest index; 0 where nothing is judged. */
uint64_t rows_index(const struct made_rows *rows);
/* The clock that the entries carry, by which clients are forgotten, shows no more than that. */
void rows_check_clock(const struct made_rows *rows, double most_ns);
/* The lowest number of a client that is not forgotten; UINT32_MAX: all are. */
uint32_t rows_first_client(const struct made_rows *rows);

#endif

/* rows.h: an independent model of the tables, built from the committed entries in a plain hash table.
 *
 * Comparing replicas is not enough: they may all be wrong, or a wrong one may restart before it is compared.
 * This model knows the correct tables at every index, and checks the entries for consistency:
 *
 *   state-hash    A node's tables equal the result of the entries up to its index.
 *   rows-add-up   In every entry: a row put as new does not exist yet; the inode and block counters are
 *                 correct; each inode but the root has one name or awaits reclaiming; counters, versions,
 *                 times and floors never decrease. At the end: no result is kept that its client cannot
 *                 request again. */
#ifndef ASSAY_SIMULATOR_CHECKS_ROWS_H
#define ASSAY_SIMULATOR_CHECKS_ROWS_H

#include "simulator/checks/invariants.h"

struct made_rows;

struct made_rows *rows_new(invariant_violated *violated, void *context);
void rows_free(struct made_rows *rows);
/* Records that the cluster starts with an empty namespace at this index, and with these counters. */
void rows_begin_after(struct made_rows *rows, const struct applied_record *past);

/* Applies an entry that any node has committed; an index that was already applied is ignored. If an index is
 * skipped, no further entries are applied or checked. */
void rows_committed(struct made_rows *rows, uint64_t index, const void *data, size_t size);
/* Checks `hash`, the primary_state_hash() of a node that has applied up to `index`. */
void rows_check_state(const struct made_rows *rows, size_t node, uint64_t index, uint64_t hash);
/* Checks that every stored result belongs to a client that has not expired, and that its sequence number is
 * at least the client's retry floor and less than floor + `most`. */
void rows_check_answers(const struct made_rows *rows, uint64_t most);

/* The next two functions describe the state after the latest entry. */
uint64_t rows_detached(const struct made_rows *rows); /* number of inodes awaiting reclaiming */
/* Returns true if the block belongs to a file that is reachable from the root. */
bool rows_have_block(const struct made_rows *rows, uint64_t block);
/* Returns the index of the latest applied entry, or 0 if an index was skipped. */
uint64_t rows_index(const struct made_rows *rows);
/* Checks that the clock in the entries, which expires idle clients, has advanced by at most `most_ns`. */
void rows_check_clock(const struct made_rows *rows, double most_ns);
/* Returns the lowest client number that has not expired, or UINT32_MAX if all have. */
uint32_t rows_first_client(const struct made_rows *rows);

#endif

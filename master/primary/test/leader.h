/* leader.h: a fake cluster whose first node is the primary, as the fixture of a suite. It lists two names in
 * a turn, its warnings are kept, and no memory may be left at the end. */
#ifndef ASSAY_MASTER_PRIMARY_TEST_LEADER_H
#define ASSAY_MASTER_PRIMARY_TEST_LEADER_H

#include "asks.h"
#include "master/primary/primary_internal.h"

#define AT(operation, at, ...)                                                                               \
  ((struct request){.asked.kind = OPERATION_##operation, .asked.path = text_of(at), __VA_ARGS__})

#define OWN(asker) ((uint64_t)(100 + (asker)) << 32 | 1) /* op ids that may be evaluated in any order */

extern struct fake_node *node; /* the primary's */
extern struct fake_answer got[300];
extern unsigned corruptions; /* that were told as fatal, since expect_corruption() */

void leader_begin(void);
void leader_end(void);
/* Instead of the cluster there is, one that writes every change at once and keeps no row in memory. */
void leader_without_cache(void);

/* How often that was logged as a warning or an error. */
size_t warned(const char *text);
/* Valid until the next call. */
const char *numbered(const char *prefix, size_t number);
/* Asks the primary, lets everything come to rest, and demands success. */
struct fake_answer done(struct request request);
void make_files(const char *prefix, size_t count);
/* Of the first `asked` of `got`. */
size_t answered(size_t asked);
/* Entries that are not committed, once nothing is due on any loop. */
size_t in_flight(void);
void commit_one(void);
/* It leads again, with all of its rows in the store and none in memory. */
void restart_cold(void);
/* Commits an entry that the primary has not made. */
void put_row(enum table table, struct row_key key, struct text value);
/* … that leaves one byte of the row. */
void cut_row(enum table table, struct row_key key);
void expect_corruption(void);

#endif

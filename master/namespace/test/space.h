/* space.h: a namespace over tables in memory with limits that may be changed, as the fixture of a suite. No
 * memory may be left at the end, and the tables must not have failed. */
#ifndef ASSAY_MASTER_NAMESPACE_TEST_SPACE_H
#define ASSAY_MASTER_NAMESPACE_TEST_SPACE_H

#include <criterion/criterion.h>

#include "master/limits.h"
#include "master/namespace/namespace.h"

#define OP(client, sequence) ((uint64_t)(client) << 32 | (sequence))
#define AT(operation, at, ...)                                                                               \
  ((struct request){.asked.kind = OPERATION_##operation, .asked.path = text_of(at), __VA_ARGS__})
#define DO(...) cr_assert_eq(evaluate(AT(__VA_ARGS__)).status, ANSWER_OK)

extern struct space_fixture {
  struct row_store *store;
  struct master_limits limits;
  struct tables *tables;
  struct overlay *overlay;
  struct namespace space;
  struct listing listing;
  uint32_t sequence;
  size_t rows[TABLES][ROW_CHANGES]; /* of the last batch */
} f;

void space_begin(void);
void space_end(void);

/* What was evaluated becomes committed. */
void commit(void);
/* … and is in the store, and nothing in memory. */
void make_cold(void);
/* Without an op id it is the next one of client 1000. The numbers of a batch are valid until the next call.
 */
struct namespace_outcome evaluate(struct request request);
struct reply look(struct request request);
struct namespace_outcome reserve(uint32_t count);
/* Commits it; returns its inode. */
uint64_t mount(const char *path, const char *directory);
/* Valid until the next call. */
const char *numbered(const char *prefix, size_t number);
bool is_remembered(uint64_t op_id);
/* Ends a try; what it has missed comes into memory. Returns how much that was. */
size_t tried(void);

#endif

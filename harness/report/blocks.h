/* blocks.h: the operations of a history, small enough for a page; script/operations.js reads them.
 *
 * Operations stand in blocks of BLOCK_OPERATIONS, in the order of their invocations. A block is
 *
 *   count     of its operations
 *   tick      the unit of its times, to which they are rounded down: nanoseconds, or 1 event
 *   process   the lowest number of a process in it
 *   columns   zlib, in base64: six columns of one number an operation
 *               invocation (ticks after the one before) | duration (ticks + 1; 0: it never ended) | process |
 *               kind (of `kinds`) | node + 1 | term
 *             A number is a LEB128. A column has all first bytes, then the further ones: each half gets a
 *             Huffman code of its own.
 *   lines     zlib, in base64, absent where there was no room: one line an operation, with tabs between
 *               index (more than the one before) | log index | place in the order | its point, after the
 *               invocation | the operation in words */
#ifndef ASSAY_HARNESS_REPORT_BLOCKS_H
#define ASSAY_HARNESS_REPORT_BLOCKS_H

#include <jansson.h>

#include "harness/report/order.h"

#define BLOCK_OPERATIONS 4096u
/* No more operations than these have their words in a page, and their places in the order. */
#define BLOCKS_WORDS_MAX (32 * BLOCK_OPERATIONS)

struct blocks_source {
  const struct history *history; /* not empty */
  bool timed;
  int64_t zero; /* of the time axis, not after the first invocation */
  const struct longest_order *order;
  /* Positions of the operations that matter, the most important first; at least one. Words and exact times
   * are kept around them. */
  const uint32_t *centres;
  size_t centre_count;
};

/* Adds to `data`: `blocks`; `kinds`, each [function, outcome, code]; and `first`, the position of the first
 * operation, which is 0 unless the history is longer than a browser can hold. */
void blocks_add(json_t *data, const struct blocks_source *source);

#endif

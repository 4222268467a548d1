/* blocks.h: packs the operations of a history compactly into a page. script/operations.js unpacks them.
 *
 * Operations are stored in invocation order, in blocks of BLOCK_OPERATIONS. A block has these members:
 *
 *   count     number of operations
 *   tick      unit to which times are rounded down: a number of nanoseconds, or 1 event
 *   process   lowest process number in the block
 *   columns   zlib data in base64: six columns with one number per operation
 *               invocation (ticks since the previous one) | duration (ticks + 1; 0 if it never completed) |
 *               process | kind (index into `kinds`) | node + 1 | term
 *             Numbers are LEB128. A column has all first bytes, then all continuation bytes, so that each
 *             half gets its own Huffman code.
 *   lines     zlib data in base64, omitted if there is no space: one line per operation, tab-separated
 *               index (difference from the previous one) | log index | position in the order |
 *               linearization point, relative to the invocation | text of the operation */
#ifndef ASSAY_HARNESS_REPORT_HISTORY_BLOCKS_H
#define ASSAY_HARNESS_REPORT_HISTORY_BLOCKS_H

#include <jansson.h>

#include "harness/report/history/order.h"

#define BLOCK_OPERATIONS 4096u
/* Maximum number of operations whose text and position in the order are included in a page. */
#define BLOCKS_WORDS_MAX (32 * BLOCK_OPERATIONS)

struct blocks_source {
  const struct history *history; /* must not be empty */
  bool timed;
  int64_t zero; /* origin of the time axis; not later than the first invocation */
  const struct longest_order *order;
  /* Positions in the history of the operations of interest, most important first; at least one. The blocks
   * around them keep their operation text and unrounded times, as far as the size budget allows. */
  const uint32_t *centres;
  size_t centre_count;
};

/* Adds three members to `data`: `blocks`; `kinds`, a list of [function, outcome, code]; and `first`, the
 * position of the first included operation, which is 0 unless the history is too long for a browser. */
void blocks_add(json_t *data, const struct blocks_source *source);

#endif

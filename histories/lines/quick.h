/* quick.h: the fast path for lines that are exactly in the format of Assay's writer (encode.c).
 *
 * Each function starts at `*at` and advances it past what it has read. It returns false if the text differs,
 * which need not be an error: the caller then uses decode.h. In that case nothing has changed, except that
 * texts may have been interned, in the order in which decode.h would do it. SCAN_SIZE bytes after the line's
 * newline must be readable. */
#ifndef ASSAY_HISTORIES_LINES_QUICK_H
#define ASSAY_HISTORIES_LINES_QUICK_H

#include "histories/lines/decode.h"
#include "histories/lines/encode.h"

enum line_type { TYPE_INVOKE, TYPE_OK, TYPE_FAIL, TYPE_INFO };

/* The responding node and the system's hints, as encode_complete() takes them. */
struct line_tail {
  int32_t node;
  uint64_t term, commit;
};

struct quick_head {
  struct line_head numbers; /* A missing number is 0 */
  bool has_index, has_time;
  enum line_type type;
  struct text f;
};

/* Reads {"index":7,"time":1200,"process":3,"type":"ok","f":"stat","op":9, where "index", "time" and "op" are
 * optional. */
bool quick_head(const char **at, struct quick_head *quick);
/* Reads arguments such as {"path":"/a","value":"x"}. `arguments` must be zero except for its kind. */
bool quick_arguments(const char **at, struct decoder *decoder, struct arguments *arguments);
/* Reads a result such as {"version":3}. `answer` must be zero. */
bool quick_answer(const char **at, struct decoder *decoder, enum operation_kind kind, struct answer *answer);
/* Reads an error such as {"code":"not-found"}. */
bool quick_error(const char **at, struct answer *answer);
/* Reads ,"node":1,"term":2,"commit":41 up to the end of the object. Each member is optional. */
bool quick_tail(const char **at, struct line_tail *tail);

#endif

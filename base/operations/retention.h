/* retention.h: when a log may drop its oldest entries (docs/reference/logs.md#retention). */
#ifndef ASSAY_BASE_OPERATIONS_RETENTION_H
#define ASSAY_BASE_OPERATIONS_RETENTION_H

#include "base/base.h"

/* With all zero, a log drops only what a call of `trim` has named. */
struct retention {
  uint32_t kept;     /* If not 0, a log may drop all but this many of its newest entries. */
  bool is_any;       /* A log may drop its oldest entries at any time. */
  bool is_requested; /* A run calls `trim`. */
  bool is_shared;    /* The keys are stored in one log, so `kept` and each trim apply to all of them. */
};

/* Parses words with blanks or commas between them, such as "1000 shared". `place` begins the error. */
int retention_parse(const char *place, struct text words, struct retention *retention, struct error *error);

struct retention_name {
  char text[48];
};

/* Returns the words with commas between them, or "" if all is zero. */
struct retention_name retention_name(struct retention retention);

#endif

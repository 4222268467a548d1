/* dated.h: reads the nodes' logs line by line, with the time at which the run saw each line
 * (STORE_LOG_SIZES). That time does not depend on the log's format, or on what a fault did to the node's
 * clock. */
#ifndef ASSAY_HARNESS_STORE_LOGS_DATED_H
#define ASSAY_HARNESS_STORE_LOGS_DATED_H

#include "base/base.h"
#include "nemesis/nemesis.h"

#define LOG_UNDATED INT64_MAX /* The time of lines that came after the last record, or from another host */

struct log_line {
  int64_t offset, time_ns;
  struct text raw; /* Not masked, and without the line break. A very long line comes in parts. */
};

struct log_growth {
  int64_t size, time_ns;
};

struct dated_log {
  int fd; /* -1 if the node has no log */
  int64_t size;
  struct log_growth *growth;
  size_t growth_count, growth_capacity, next_growth;
  int64_t next;               /* The offset of the next line */
  int64_t start;              /* That of `chunk` */
  struct bytes chunk, masked; /* `masked` is empty until it is needed. */
};

struct dated_logs {
  struct dated_log of[CLUSTER_NODES_MAX];
};

void dated_logs_open(const char *run, struct dated_logs *logs);
void dated_logs_close(struct dated_logs *logs);

/* Goes to the first line whose time is at least `time_ns`. */
void dated_log_seek(struct dated_log *log, int64_t time_ns);

/* Returns false at the end. The line is valid until the next call. */
bool dated_log_next(struct dated_log *log, struct log_line *line);

/* Replaces `text` with the line that was read last: masked, without colours, and NUL-terminated. */
void dated_log_quote(struct dated_log *log, const struct log_line *line, struct bytes *text);

#endif

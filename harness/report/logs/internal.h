/* internal.h: what the files of this folder share. */
#ifndef ASSAY_HARNESS_REPORT_LOGS_INTERNAL_H
#define ASSAY_HARNESS_REPORT_LOGS_INTERNAL_H

#include "base/containers/words.h"
#include "harness/report/logs/logs.h"

/* ---- events.c: all rows that are not from a log ---- */

struct logs_events {
  struct logs_row *rows; /* In the order of time. They own their texts. */
  size_t count, capacity;
};

struct logs_events logs_events_of(const struct logs_source *source);
void logs_events_free(struct logs_events *events);

/* Returns the time in a member that counts from `zero_ns`, or 0 if it is absent or out of range. */
int64_t logs_time_of(const struct logs_source *source, const json_t *object, const char *member,
                     int64_t unit_ns);

/* ---- moments.c: the times and names that a violation is about ---- */

#define MOMENTS_MAX 32
#define AROUND_NS (3 * NS_PER_S)

struct moments {
  int64_t times_ns[MOMENTS_MAX]; /* None if the run has no violation */
  size_t count;
  int64_t violation_ns; /* The last of the times that show the violation itself */
  struct words keys;
};

struct moments moments_of(const struct logs_source *source, struct dated_logs *logs);
/* Returns the time to the nearest moment, or 0 if there is none. */
int64_t moments_distance_ns(const struct moments *moments, int64_t time_ns);
bool moments_have_key_in(const struct moments *moments, struct text line);

/* ---- selection.c: the lines that are worth reading ---- */

struct selection {
  int64_t *offsets[CLUSTER_NODES_MAX]; /* Ascending */
  size_t counts[CLUSTER_NODES_MAX];
};

struct selection selection_make(const struct logs_source *source, struct dated_logs *logs,
                                const struct moments *moments, const struct logs_events *events);
void selection_free(struct selection *selection);

#endif

/* calls.h: passes the per-key calls of etcd's operations to the parser, and remembers what absences.c needs.
 */
#ifndef ASSAY_HISTORIES_FOREIGN_ETCD_CALLS_H
#define ASSAY_HISTORIES_FOREIGN_ETCD_CALLS_H

#include "histories/records/interval.h"

/* The interval in which an operation ran. */
struct interval {
  int64_t call_ns, return_ns;
  bool unknown; /* True if its outcome is unknown */
};

/* A put or a delete. */
struct etcd_change {
  struct interval interval;
  struct text key; /* As JSON */
  bool is_put;
};

/* The response to a range from `start` to `end` that listed all existing keys. `found` is a list of {"Key":
 * …}. All texts are JSON. */
struct etcd_list {
  struct interval interval;
  struct text_place place;
  struct text start, end, found;
};

/* Texts point into the file, which must outlive
 * it. */
struct etcd_calls {
  struct parser *parser;
  struct bytes members; /* Scratch buffer */
  int64_t count;
  struct bytes changes; /* Array of struct etcd_change */
  struct bytes lists;   /* Array of struct etcd_list */
  /* The position and interval of the operation whose calls are being added. */
  struct text_place place;
  struct interval interval;
};

/* Adds a call. `key`, `argument` and `result` are JSON; the last two may be absent. Does nothing if the key
 * is absent. */
void etcd_calls_add(struct etcd_calls *calls, const char *f, struct text key, struct text argument,
                    struct text result);

void etcd_calls_add_list(struct etcd_calls *calls, struct text start, struct text end, struct text found);

/* Adds a get that returns null for each key that a list implies was absent. */
void etcd_calls_add_absences(struct etcd_calls *calls);

void etcd_calls_free(struct etcd_calls *calls);

#endif

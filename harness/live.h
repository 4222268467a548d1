/* live.h: one line about a run while it runs: rewritten in place on a terminal, else printed now and then. */
#ifndef ASSAY_HARNESS_LIVE_H
#define ASSAY_HARNESS_LIVE_H

#include <stdint.h>
#include <stdio.h>

#include "base/base.h"

struct live {
  FILE *out;
  bool terminal;
  bool shown; /* there is a line to rewrite */
  int64_t printed_ns;
};

struct live_facts {
  int64_t elapsed_ns;
  bool violation;    /* the check beside the run found one */
  const char *phase; /* NULL: the load runs under faults */
  int64_t rate;      /* operations a second */
  int64_t ok, fail, info;
  const char *primary; /* NULL: nobody */
  bool leaderless;     /* nobody tells who it is */
  uint64_t term;
  const char *faults; /* those present, "" for none */
};

/* The line, at most `columns` wide: what happens to the cluster and who leads it before the counts, of which
 * those that do not fit are left out. To free(). */
char *live_text(const struct live_facts *facts, size_t columns);

/* Where in its directory a run keeps those facts, once a second, for whoever watches from elsewhere: a JSON
 * object a line. The last one has a phase alone. */
#define LIVE_RECORD_FILE "logs/progress.jsonl"
/* Appends one; `out` may be NULL. A run does not depend on it, so there is no error. */
void live_record(FILE *out, const struct live_facts *facts);
/* Appends the last, and closes. */
void live_record_end(FILE *out);

void live_open(struct live *live, FILE *out);
void live_show(struct live *live, const struct live_facts *facts);
/* As live_show, for any text. */
void live_line(struct live *live, const char *line);

/* Prints a message of its own above the line. */
void live_say(struct live *live, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Ends the line, so that other output begins at the left. */
void live_close(struct live *live);

#endif

/* cases.h: the benchmark cases of `assay bench master` and their syntax.
 *
 *   CASE     = OPERATION ":" CONNECTIONS "x" OUTSTANDING [ ":" NAMES ]
 *   create:8x32       8 connections with 32 requests outstanding on each
 *   list:8x32:1000    the same, on directories of 1000 names (default 100; list and mixed only)
 *   all               every operation at 1x1, 64x1, 8x32 and 8x128
 *
 * The mixed load models a busy file system: 50 % stat, 10 % list, 25 % create and 15 % set. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_CASES_H
#define ASSAY_HARNESS_MASTER_BENCH_CASES_H

#include "base/base.h"

enum load_kind {
  LOAD_CREATE,
  LOAD_STAT,
  LOAD_LIST,
  LOAD_RENAME,
  LOAD_DELETE,
  LOAD_SET,
  LOAD_MIXED,
  LOAD_KINDS
};
#define LOAD_BIT(kind) (1u << (kind))

#define CASES_MAX 32u
#define CASE_NAME_SIZE 48u
#define CONNECTIONS_MAX 1024u
#define OUTSTANDING_MAX 128u
#define NAMES_MAX 10000u
#define NAMES_DEFAULT 100u

struct load_case {
  enum load_kind kind;
  unsigned connections, outstanding;
  unsigned names; /* number of names in each listed directory */
};

const char *load_name(enum load_kind kind);

/* Parses a comma-separated list of cases. Returns ERR_BAD_INPUT with a message that quotes the invalid case
 * and shows the syntax. */
int cases_parse(const char *text, struct load_case cases[CASES_MAX], size_t *count, struct error *error);

/* Formats a case in the syntax above, omitting NAMES if it is the default. Returns `out`. */
const char *case_name(const struct load_case *item, char out[CASE_NAME_SIZE]);

/* Maps a random number from 0 to 99 to an operation of the mixed load. */
enum load_kind mixed_kind(unsigned roll);

#endif

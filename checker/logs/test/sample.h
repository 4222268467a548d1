/* sample.h: small random histories of logs, from a correct server and then perhaps damaged. */
#ifndef ASSAY_CHECKER_LOGS_TEST_SAMPLE_H
#define ASSAY_CHECKER_LOGS_TEST_SAMPLE_H

#include "histories/histories.h"

#define SAMPLE_KEYS 2
#define SAMPLE_CALLS 40
#define SAMPLE_ENTRIES 48

#define TOMBSTONE 0   /* The value of a delete */
#define NOT_TRIMMED 0 /* In `first` */

struct pair {
  int key, offset, value;
};

struct sample_call {
  enum { APPEND, DELETE, POLL, TRIM, ASSIGN, SUBSCRIBE } function;
  enum outcome outcome;
  int process, invoked, completed; /* The last two are events */
  bool is_final;                   /* An assignment seeks to the beginning */
  struct pair own;        /* Of an append. For a trim or a poll in Assay's form, its key and offset. */
  bool has_partial;       /* Its result is recorded even if it did not succeed. */
  int first[SAMPLE_KEYS]; /* What a poll has answered instead of that key's entries */
  unsigned keys;          /* Of an assignment, as a bit set */
  struct pair entries[SAMPLE_ENTRIES];
  int count;
};

struct sample {
  bool has_steps, redelivers;
  bool splits_polls; /* A poll in Jepsen's form has a step for each entry. */
  struct retention retention;
  bool has_nodes;                         /* Each process has its own */
  struct sample_call calls[SAMPLE_CALLS]; /* In the order of invocation */
  int count;
};

static inline bool shows_result(const struct sample_call *call) {
  return call->outcome == OUTCOME_OK || call->has_partial;
}

void sample_make(struct random *random, struct sample *sample);
void sample_damage(struct random *random, struct sample *sample);
/* Appends the history as JSON lines. */
void sample_print(const struct sample *sample, struct bytes *out);

#endif

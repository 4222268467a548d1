/* sample.h: small random histories of logs, from a correct server and then perhaps damaged. */
#ifndef ASSAY_CHECKER_LOGS_TEST_SAMPLE_H
#define ASSAY_CHECKER_LOGS_TEST_SAMPLE_H

#include "histories/histories.h"

#define SAMPLE_KEYS 2
#define SAMPLE_CALLS 40
#define SAMPLE_ENTRIES 48

struct pair {
  int key, offset, value;
};

struct sample_call {
  enum { APPEND, POLL, ASSIGN, SUBSCRIBE } function;
  enum outcome outcome;
  int process, invoked, completed; /* The last two are events */
  bool is_final;                   /* An assignment seeks to the beginning */
  struct pair own;                 /* Of an append. For a poll in Assay's form, its key and first offset. */
  unsigned keys;                   /* Of an assignment, as a bit set */
  struct pair entries[SAMPLE_ENTRIES];
  int count;
};

struct sample {
  bool has_steps, redelivers;
  bool has_nodes;                         /* Each process has its own */
  struct sample_call calls[SAMPLE_CALLS]; /* In the order of invocation */
  int count;
};

void sample_make(struct random *random, struct sample *sample);
void sample_damage(struct random *random, struct sample *sample);
/* Appends the history as JSON lines. */
void sample_print(const struct sample *sample, struct bytes *out);

#endif

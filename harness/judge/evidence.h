/* evidence.h: stores what the verdict needs beyond a run's other files, and loads a run to judge it again. */
#ifndef ASSAY_HARNESS_JUDGE_EVIDENCE_H
#define ASSAY_HARNESS_JUDGE_EVIDENCE_H

#include "harness/judge/verdict/verdict.h"

/* Writes evidence.json, or warns. A run calls this at its start, after its load and once it has read its
 * history. */
void evidence_write(const struct run_evidence *evidence);

/* The strings of the settings and the system point into the documents. */
struct stored_run {
  struct run_evidence evidence;
  struct settings settings;
  struct system_description system;
  struct runner_outcome outcome;
  json_t *test, *document;
};

/* Executes nothing, and reads only the run's directory. Call evidence_free() even after an error. */
int evidence_load(const char *run, struct stored_run *stored, struct error *error);
void evidence_free(struct stored_run *stored);

#endif

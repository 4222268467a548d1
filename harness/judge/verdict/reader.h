/* reader.h: the only reader of findings in JSON. It accepts NULL and the results of every release. */
#ifndef ASSAY_HARNESS_JUDGE_VERDICT_READER_H
#define ASSAY_HARNESS_JUDGE_VERDICT_READER_H

#include "harness/judge/verdict/judgement.h"

/* Returns the findings, whose lead always has the result's verdict. The caller frees them. */
struct judgement result_judgement(const json_t *result);
enum check result_check(const json_t *result); /* Returns that of the lead. */
bool result_violates(const json_t *result, enum check check);
/* Returns true if the node, from 1, has not recovered, or lacks the data that most nodes have. */
bool result_suspects_node(const json_t *result, int number);

/* ---- Findings as text (remarks.c) ---- */

/* These return the text and detail of a finding, and of the one that decides the verdict. */
struct reason {
  char text[4000];
};
struct reason entry_reason(const struct entry *entry);
struct reason result_reason(const json_t *result);

/* Each of these also has the lines of those before it. */
enum remarks {
  REMARKS_OF_VIOLATIONS,
  REMARKS_OF_GAPS,
  REMARKS_WITH_CODES, /* Adds the notes that have a code, and the checks that held */
  REMARKS_ALL,        /* Adds the reasons for missed situations, and advice */
};

/* Returns a line for each such finding that the sentence does not state in full. The lines are escaped for a
 * terminal. The caller frees them. */
char *result_remarks(const json_t *result, enum remarks wanted, const char *indent);
void result_print_remarks(FILE *out, const json_t *result, enum remarks wanted, const char *indent);

/* Counts a run's caveats and undecided checks in the array `total`, by class. Returns true if one was new. */
bool caveats_add_up(json_t *total, const json_t *result);
void caveats_print(FILE *out, const json_t *total);
/* Returns an array with the texts of those that say that something was not checked. */
json_t *caveats_weakening(const json_t *total);

#endif

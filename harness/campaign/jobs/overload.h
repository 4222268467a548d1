/* overload.h: tells which violations a busy machine can cause, and judges them by a repeat
 * (docs/reference/parallel.md). A run is crowded if another one ran at the same time. */
#ifndef ASSAY_HARNESS_CAMPAIGN_JOBS_OVERLOAD_H
#define ASSAY_HARNESS_CAMPAIGN_JOBS_OVERLOAD_H

#include "harness/judge/class.h"

/* The members of a result that name the run that it replaces, and the violations that remain undecided. */
#define CROWDED_RUN "crowded_run"
#define UNCONFIRMED "unconfirmed"

enum overload_effect {
  OVERLOAD_NONE,     /* No delay can cause it. */
  OVERLOAD_DEADLINE, /* Assay stopped waiting. */
  OVERLOAD_SYMPTOM,  /* A node exited or complained, perhaps because a deadline of its own had passed. */
};

/* `violation` is an invalid result, or an element of class_split(). */
enum overload_effect overload_effect_of(const json_t *violation);

/* Returns true if overload can explain all violations of an invalid result. */
bool overload_explains_all(const json_t *result);

/* Returns true if a crowded run cannot even show that this known violation recurs. */
bool overload_imitates(const json_t *violation);

/* Makes the violations that overload can explain undecided, except those of the class `spared`, or NULL. */
void overload_doubt(json_t *crowded, const char *spared);

/* Adds to the result of a run alone what only the crowded one showed. A missed deadline becomes a caveat. A
 * symptom may be a rare bug, and so stays undecided. */
void overload_compare(const json_t *crowded, json_t *alone);

#endif

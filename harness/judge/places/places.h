/* places.h: the member "crash_points" of a result: where a run crashed its nodes, and which crash preceded a
 * violation (docs/reference/crash-points.md). */
#ifndef ASSAY_HARNESS_JUDGE_PLACES_PLACES_H
#define ASSAY_HARNESS_JUDGE_PLACES_PLACES_H

#include <stdio.h>

#include "harness/store/timeline/timeline.h"
#include "nemesis/schedule/crash/place.h"

#define CRASH_POINTS "crash_points"
#define RESTART_FAILURE "restart_failure" /* The message of a node that cannot restart */

/* ---- coverage.c ---- */

/* Returns NULL for a run without crash points. */
json_t *crash_points_of(const struct timeline *timeline);
/* Describes the crash that a fault has made. */
json_t *crash_points_crash(const struct timeline *timeline, const struct timeline_fault *fault);

/* Adds the places of a run to `*sum`, which is NULL at first. Its crashes count only if `is_evidence`. */
void crash_points_add_up(json_t **sum, const json_t *points, bool is_evidence);
/* Marks the places with the call and phase of a crash, so that runs which continue from `sum` leave them out.
 */
void crash_points_avoid(json_t *sum, const json_t *crash);

/* Prints the coverage and the first places that lack a crash. Accepts NULL. */
void crash_points_print(FILE *out, const json_t *points);
void crash_points_append_html(struct bytes *page, const json_t *points);

/* ---- suspects.c ---- */

struct run_evidence;
struct judgement;

/* Names a crash in each violation that evidently follows one, and guesses one for other wrong data. Stores
 * them and RESTART_FAILURE in the result. */
void crash_points_blame(const struct run_evidence *evidence, struct judgement *judgement);
/* Returns that crash for a class of violation, or NULL. */
json_t *crash_points_suspect(const json_t *result, const char *class);

/* For example: a kill at "sync log" after "write log" */
struct crash_text {
  char text[sizeof(struct place_text) + 32];
};
struct crash_text crash_text_of(const json_t *crash);

/* Returns true if two crashes were at the same call, in the same phase. Accepts NULL. */
bool crashes_share_call(const json_t *one, const json_t *other);
/* Returns true if the call of one crash is that of the other, or closely preceded it. */
bool crashes_are_neighbours(const json_t *one, const json_t *other);

#endif

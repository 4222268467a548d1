/* check.h: finds the parts of a scripted fault that its injection would ignore or misread. */
#ifndef ASSAY_NEMESIS_SCHEDULE_SCRIPT_CHECK_H
#define ASSAY_NEMESIS_SCHEDULE_SCRIPT_CHECK_H

#include "nemesis/schedule/script.h"

/* Returns ERR_BAD_INPUT, with the member and the fix, unless every member of `object` applies to its fault.
 * `entry` was parsed from `object`, for a cluster of `nodes` nodes. */
int script_check_members(const json_t *object, const struct planned_fault *entry, size_t nodes,
                         struct error *error);

/* Returns ERR_BAD_INPUT if the entry would have no effect on a healthy cluster of `nodes` nodes. */
int script_check_effect(const struct planned_fault *entry, size_t nodes, struct error *error);

#endif

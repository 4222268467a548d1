/* kinds.h: groups faults by their effect, whatever their targets. A set of kinds is a bit mask.
 *
 * A power loss kills too, so a set with the former always has the latter. */
#ifndef ASSAY_HARNESS_JUDGE_KINDS_H
#define ASSAY_HARNESS_JUDGE_KINDS_H

#include <jansson.h>
#include <stdbool.h>

#define KINDS_MAX 32

/* Each returns 0 for an unknown name. */
unsigned kinds_of_fault(const char *fault);
/* Returns only the kind that the fault is made for, such as power-loss without kill. */
unsigned kinds_main_of(const char *fault);
unsigned kinds_named(const char *kind);

static inline bool kinds_include(unsigned kinds, unsigned others) {
  return (kinds & others) == others;
}

/* Returns a new array of the names, without the kill that a power loss implies. */
json_t *kinds_json(unsigned kinds);

struct kinds_text {
  char text[300];
};
/* Joins those names, or returns "no fault". */
struct kinds_text kinds_text(unsigned kinds);

#endif

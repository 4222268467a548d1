/* parameter.h: a number of a plan, described so that it can be read, written, shrunk and varied without
 * knowing which one it is. */
#ifndef ASSAY_SIMULATOR_PLAN_PARAMETER_H
#define ASSAY_SIMULATOR_PLAN_PARAMETER_H

#include <stdbool.h>
#include <stddef.h>

#define PARAMETER_DAY_NS 86400e9 /* no time in a plan is longer */

enum parameter_type { PARAMETER_U64, PARAMETER_I64, PARAMETER_UNSIGNED, PARAMETER_DOUBLE, PARAMETER_BOOL };

struct parameter {
  const char *name; /* in the structure, and in files */
  enum parameter_type type;
  size_t offset;
  double low, high; /* what a file may say; below 2^53, so a double holds each value */
  bool optional;    /* older plans lack it, and have 0 */
};

/* `base` is the structure that it is a member of. */
double parameter_get(const struct parameter *parameter, const void *base);
void parameter_set(const struct parameter *parameter, void *base, double value);

#endif

/* parameter.c: see parameter.h. */
#include "simulator/plan/parameter.h"

#include <stdint.h>

double parameter_get(const struct parameter *parameter, const void *base) {
  const void *at = (const char *)base + parameter->offset;
  switch (parameter->type) {
  case PARAMETER_U64:
    return (double)*(const uint64_t *)at;
  case PARAMETER_I64:
    return (double)*(const int64_t *)at;
  case PARAMETER_UNSIGNED:
    return *(const unsigned *)at;
  case PARAMETER_BOOL:
    return *(const bool *)at;
  default:
    return *(const double *)at;
  }
}

void parameter_set(const struct parameter *parameter, void *base, double value) {
  void *at = (char *)base + parameter->offset;
  switch (parameter->type) {
  case PARAMETER_U64:
    *(uint64_t *)at = (uint64_t)value;
    break;
  case PARAMETER_I64:
    *(int64_t *)at = (int64_t)value;
    break;
  case PARAMETER_UNSIGNED:
    *(unsigned *)at = (unsigned)value;
    break;
  case PARAMETER_BOOL:
    *(bool *)at = value != 0;
    break;
  default:
    *(double *)at = value;
  }
}

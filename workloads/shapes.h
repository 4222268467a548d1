/* shapes.h: the kinds of request that a workload sends, each of which a store could refuse on its own.
 *
 * A request has the shape of its function, and those of any variants: "cas" and "cas:create". Shapes follow
 * from the arguments alone, so a history needs no labels. */
#ifndef ASSAY_WORKLOADS_SHAPES_H
#define ASSAY_WORKLOADS_SHAPES_H

#include "workloads/workloads.h"

#define SHAPES_MAX 32

/* What a run must show of a shape that it has sent, if it is to pass. */
enum shape_need {
  SHAPE_OPTIONAL,
  SHAPE_NEEDS_OK,
  SHAPE_NEEDS_RESULT,     /* An ok, or a condition that was found false */
  SHAPE_NEEDS_OK_IF_BUSY, /* An ok, unless the run is so small that a correct store may abort them all */
};

struct shape {
  char name[32];
  const char *phrase; /* Such as "cas that expects null"; NULL if the name says it all */
  uint32_t form;      /* The features that a request must have; see workload_form(). */
  enum shape_need need;
  bool is_conditional; /* Races should also make some of these requests fail. */
  unsigned omitted_by; /* For a variant that --leave-out accepts, its bit in `unsupported` of struct draw */
};

struct shapes {
  const struct workload *workload;
  struct shape all[SHAPES_MAX]; /* A function precedes its variants. */
  size_t count;
};

/* Lists the shapes that the generator has not left out. They outlive it. */
void generator_shapes(const struct generator *generator, struct shapes *shapes);

/* Returns the bit of the shape with this name, or 0 if it is left out. */
uint32_t shape_named(const struct shapes *shapes, const char *name);

/* Returns the bit set of the shapes of a request. */
uint32_t shapes_of(const struct shapes *shapes, const struct arguments *request);

#endif

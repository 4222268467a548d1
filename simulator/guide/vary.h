/* vary.h: one plan out of another. Private to simulator/guide. */
#ifndef ASSAY_SIMULATOR_GUIDE_VARY_H
#define ASSAY_SIMULATOR_GUIDE_VARY_H

#include "simulator/simulator.h"

/* Changes a plan in a few ways. `focus_ns` is when it did what it is kept for. Whatever it gains is taken
 * from plans that are drawn with `draw`, or from `other`, which may be NULL. plan_check accepts the result if
 * it accepted the plan. */
void plan_vary(struct plan *plan, int64_t focus_ns, const struct plan *other, const struct plan_options *draw,
               struct random *random);

/* Makes a drawn plan, mostly, short and busy: a part of its faults, with less rest between them and between
 * operations. */
void plan_condense(struct plan *plan, struct random *random);

/* Ends a plan soon after that time, if it lasts longer: until then it runs as it did. */
void plan_end_after(struct plan *plan, int64_t at_ns);

#endif

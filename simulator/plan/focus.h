/* focus.h: a plan whose faults dwell on one episode gets what that episode needs. */
#ifndef ASSAY_SIMULATOR_PLAN_FOCUS_H
#define ASSAY_SIMULATOR_PLAN_FOCUS_H

#include "simulator/simulator.h"

/* Draws anew those parameters of a whole plan that stand against `needs` (enum episode_needs). The caller
 * leaves out of them what its options forbid. */
void plan_focus(struct plan *plan, unsigned needs, struct random *random);

#endif

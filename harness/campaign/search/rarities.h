/* rarities.h: repeats the runs of a search that reached a rare assertion. Does no I/O.
 *
 * Code that few runs reach has had the fewest faults, so it is where bugs are likely to remain. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_RARITIES_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_RARITIES_H

#include <jansson.h>

#include "base/base.h"

struct planned_run;

struct rarities {
  struct rarity {
    char *name;
    int64_t tries;            /* The runs that reached it, and the repetitions for it that did not */
    struct planned_run *plan; /* Of the last run that reached it. Owned. */
  } * items;
  size_t count, capacity;
  int64_t runs, load_ns, repeated_ns; /* The last includes the runs that have not ended. */
};

void rarities_free(struct rarities *rarities);

/* Sets `run` to a copy of the plan that reached the rarest assertion, if one is rare and such runs have not
 * had their share of the time. */
bool rarities_draw(const struct rarities *rarities, struct planned_run *run);

/* Records a run that has ended. One with a violation is not repeated, because its finding would hide others.
 */
void rarities_record(struct rarities *rarities, const struct planned_run *run, const json_t *result);

#endif

/* availability.h: which faults a cluster can have, decided after its network, disks and clocks are set up and
 * before its nodes start. `assay run` and `assay doctor` both use these functions. */
#ifndef ASSAY_HARNESS_CLUSTER_NEMESIS_AVAILABILITY_H
#define ASSAY_HARNESS_CLUSTER_NEMESIS_AVAILABILITY_H

#include <jansson.h>

#include "nemesis/nemesis.h"
#include "systems/description.h"

/* Returns {"FAULT": "cause and fix"} for every fault of the catalogue that cannot be injected. No node may be
 * running. The caller json_decref()s the object. */
json_t *availability_survey(struct cluster *cluster);

/* Appends the words of a comma-separated list of faults to `words`, without "none". */
void availability_split(const char *list, struct words *words);

/* Returns the CAPABILITY_BITs that the faults of --fault-every need. */
unsigned availability_pace_needs(const struct nemesis_options *options);
/* Returns the CAPABILITY_BITs with which rounds see that a node needs a snapshot. */
unsigned availability_round_needs(const struct nemesis_options *options);

struct availability {
  /* JSON array of the required faults that cannot be injected, each in the form of a "skipped" event
   * (nemesis/nemesis.h). Each also records what required it: "told" is the number of a schedule entry, and
   * "requested" is a name from the command line. */
  json_t *refusals;
  char *notice; /* one line that names all requested faults that cannot be injected; NULL if there is none */
};

/* Compares the faults that `options` request with those that the cluster supports. The required faults are
 * the schedule entries that are not optional, the names in --fault-every, and the names in the
 * comma-separated list `required`. A name may stand for a family or a mix, and is refused only if none of its
 * faults can be injected. Call availability_free(), also after an error. */
int availability_check(struct cluster *cluster, const struct nemesis_options *options, const char *required,
                       struct availability *found, struct error *error);
void availability_free(struct availability *found);

/* Writes a history at `path` that has one nemesis line of the kind "skip" for each entry of
 * `found->refusals`. */
int availability_record(const struct availability *found, const struct system_description *system,
                        const char *path, struct error *error);

#endif

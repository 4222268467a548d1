/* rotation.h: takes a search through the models that a description lists, or the workloads of mounts. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_ROTATION_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_ROTATION_H

#include "base/operations/models.h"
#include "harness/campaign/search/episodes.h"
#include "harness/settings/mounts.h"

struct rotation {
  struct rotated {
    const char *name;      /* A value of --workload */
    struct words left_out; /* The names in --leave-out that it has */
    int64_t runs, runs_in_episode[STRATEGY_EPISODES];
    bool is_dropped, has_ended, has_concluded; /* The counts include runs that have not ended. */
  } workloads[MODEL_COUNT];
  size_t first; /* Of those that have had as many runs, this one or the next comes first. */
  size_t count; /* 0 if there is no choice */
  int64_t trimmable_runs[STRATEGY_EPISODES]; /* Those of a log whose description requests trims */
  bool has_broken_locks; /* Even without faults, so the other workloads must not rely on them */
};

/* Returns true for a search that chooses among the models of its description. */
bool rotation_has_models(const struct settings *settings);

struct rotation rotation_begin(const struct settings *settings);
void rotation_free(struct rotation *rotation);

/* Returns ERR_BAD_INPUT if the workload does not exist, or --leave-out does not suit it. With several models,
 * a name needs to suit only one. */
int rotation_check(const struct settings *settings, struct error *error);

/* Returns the situations of all workloads, as --require names them. The caller frees them. */
struct words rotation_shape_names(const struct settings *settings);

/* Returns true once each usable workload has had a run. */
bool rotation_has_tried_all(const struct rotation *rotation);

/* Gives the settings that workload, if there is a choice. They then point into the rotation. */
void rotation_apply(const struct rotation *rotation, size_t index, struct settings *settings);
/* Applies the workload that this episode has had least often. If its faults last long, a change stream wins a
 * tie: that episode is rare, and only a subscription also shows what a node does with its clients' state. */
void rotation_choose(const struct rotation *rotation, size_t episode, bool lasts_long,
                     struct settings *settings);
/* Leaves out the trims of a log in every second run of the episode. Trims have bugs of their own, but also
 * remove the entries that a loss or a replay would show. */
void rotation_alternate_trims(const struct rotation *rotation, size_t episode, bool begins_without,
                              struct settings *settings);

/* Returns true if the result says that the mount does not support the workload, which then gets no more runs.
 */
bool rotation_drop_unsupported(struct rotation *rotation, const struct settings *settings,
                               const json_t *result);
/* Adds 1 or -1 to the runs of a workload. */
void rotation_count(struct rotation *rotation, size_t episode, const struct settings *settings, int change);
void rotation_record(struct rotation *rotation, size_t episode, const struct settings *settings,
                     const json_t *result, bool is_conclusive);

/* Returns the name of a workload that had runs, but no conclusive one, or NULL. */
const char *rotation_doubtful_workload(const struct rotation *rotation);

#endif

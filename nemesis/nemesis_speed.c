/* nemesis_speed.c: ends fast time, and finds out whether it was fair to the system
 * (docs/reference/fast-time.md). */
#include "base/operations/models.h"
#include "nemesis/clock/tracing.h"
#include "nemesis/nemesis_internal.h"
#include "nemesis/provider/local.h"

/* Returns why some part of the system kept the true time, or NULL. */
static json_t *find_unreached(struct nemesis *nemesis) {
  struct cluster *cluster = nemesis->cluster;
  for (size_t i = 0; i < cluster_initial_size(cluster); i++) {
    const char *name = cluster_node_name(cluster, i),
               *refusal = clock_tracer_refusal(local_clock_page(cluster, i));
    if (refusal)
      return json_sprintf("the clock of %s cannot be changed: %s", name, refusal);
    if (servers_bypasses_clock(&nemesis->servers, cluster, i))
      return json_sprintf("a server of %s kept the true time", name);
  }
  const char *refusal = clock_tracer_refusal(local_client_clock(cluster));
  return refusal ? json_sprintf("the clock of a client cannot be changed: %s", refusal) : NULL;
}

static bool survives_pauses(const struct system_description *system) {
  const struct fault *faults[FAULTS_MAX];
  size_t count = 0;
  if (!system->faults || catalogue_select(system->faults, faults, &count, NULL) != 0)
    return true;
  for (size_t i = 0; i < count; i++)
    if (faults[i]->kind == FAULT_PAUSE)
      return true;
  return false;
}

/* Returns why fast time may let a correct system return wrong data, or NULL. */
static const char *find_doubt(const struct cluster *cluster) {
  if (cluster_lacks_clock_tracer(cluster))
    return "a client may keep the true time without the clock tracer";
  if (model_traits(text_of(cluster->system->model))->kind == OBJECT_LOCK)
    return "a lease may end before a slow client notices";
  if (!survives_pauses(cluster->system))
    return "the description's faults do not include pauses";
  return NULL;
}

void nemesis_end_fast_time(struct nemesis *nemesis) {
  if (nemesis->cluster->speed == 1)
    return;
  json_t *unreached = find_unreached(nemesis);
  const char *doubt = json_string_value(unreached) ?: find_doubt(nemesis->cluster);
  local_end_fast_time(nemesis->cluster);
  nemesis_emit_true_rate(nemesis, json_string_value(unreached), doubt);
  json_decref(unreached);
}

#include "harness/campaign/search/speeds.h"

#include <sys/param.h>

#include "base/operations/models.h"
#include "harness/campaign/search/findings.h"
#include "harness/campaign/search/pacing.h"
#include "harness/common/document.h"
#include "harness/judge/situations/situations.h"

#define SLOW_FAILOVER_NS NS_PER_S
#define WANTED_FAILOVER_NS (500 * NS_PER_MS) /* A busy machine delays a process for a part of that. */
#define SPEED_UNMEASURED 12
#define SPEED_OF_AGING 8
#define AGING_TRIALS 2
#define TRUE_ONE_IN 8 /* The true rate gets this part of the load, besides the episodes that need it. */

struct speeds speeds_begin(const struct settings *settings) {
  const bool can_learn = !settings->given.speed && !pacing_is_fixed(settings) &&
                         settings->cluster.nodes > 1 &&
                         cluster_settings_check_speed(&settings->cluster, NULL) == 0;
  const int64_t speed = MAX(settings->speed, 1);
  return (struct speeds){speed, can_learn ? SPEED_LEARNED_MAX : speed, settings->given.speed, speed};
}

static int64_t wanted_speed(const struct speeds *speeds, int64_t failover_ns) {
  failover_ns = MAX(failover_ns, speeds->failover_ns);
  if (failover_ns == 0)
    return speeds->has_missed_failover ? SPEED_UNMEASURED : 1;
  return failover_ns > SLOW_FAILOVER_NS ? (failover_ns + WANTED_FAILOVER_NS - 1) / WANTED_FAILOVER_NS : 1;
}

/* A failover in fast time includes delays that are not faster, so a small rise is not worth a trial. */
int64_t speeds_next_trial(const struct speeds *speeds, int64_t failover_ns) {
  const int64_t speed = MIN(wanted_speed(speeds, failover_ns), speeds->limit);
  return speeds->has_suitable_workload && !speeds->is_on_trial && speed >= 2 * speeds->current ? speed : 0;
}

int64_t speeds_begin_aging_trial(struct speeds *speeds) {
  const int64_t speed = MIN(SPEED_OF_AGING, speeds->limit);
  if (!speeds->wants_aging || !speeds->has_suitable_workload || speeds->is_on_trial ||
      speed < 2 * speeds->tolerated || speeds->aging_trials == AGING_TRIALS)
    return 0;
  speeds->aging_trials++;
  speeds->is_on_aging_trial = true;
  return speed;
}

void speeds_lower(struct speeds *speeds, int64_t failed) {
  if (speeds->is_given)
    return;
  speeds->limit = MIN(speeds->limit, MAX(failed / 2, 1));
  speeds->current = MIN(speeds->current, speeds->limit);
  speeds->tolerated = MIN(speeds->tolerated, speeds->limit);
}

void speeds_record_trial(struct speeds *speeds, int64_t speed, bool has_passed) {
  assert(speeds->is_on_trial && speed > 1);
  if (has_passed && !speeds->is_on_aging_trial)
    speeds->current = MIN(speed, speeds->limit);
  if (has_passed)
    speeds->tolerated = MIN(MAX(speeds->tolerated, speed), speeds->limit);
  else
    speeds_lower(speeds, speed);
  speeds->is_on_trial = speeds->is_on_aging_trial = false;
}

/* Wrong data of a lock would need a run at the true rate anyway. */
bool speeds_suit_workload(const struct settings *settings) {
  return settings_check_speed(settings, NULL) == 0 &&
         model_traits(text_of(settings->workload))->kind != OBJECT_LOCK;
}

/* A node that is busy with a full load misses its short timeouts. */
static bool suits_fast_time(size_t episode, const struct settings *settings) {
  return episodes[episode].rate != FULL_RATE && speeds_suit_workload(settings);
}

int64_t speeds_allowed(const struct speeds *speeds, size_t episode, const struct settings *settings) {
  const struct episode_speed *own = &speeds->episodes[episode];
  if (own->stays_true || own->suspected != 0 || settings_check_speed(settings, NULL) != 0)
    return 1;
  return speeds->is_given || suits_fast_time(episode, settings) ? speeds->current : 1;
}

int64_t speeds_choose(const struct speeds *speeds, size_t episode, const struct settings *settings,
                      bool may_be_slow) {
  const bool is_due =
      !speeds->is_given && may_be_slow && TRUE_ONE_IN * speeds->true_ns < speeds->true_ns + speeds->fast_ns;
  return is_due ? 1 : speeds_allowed(speeds, episode, settings);
}

int64_t speeds_for_aging(const struct speeds *speeds, size_t episode, const struct settings *settings) {
  const struct episode_speed *own = &speeds->episodes[episode];
  if (speeds->is_given)
    return speeds_allowed(speeds, episode, settings);
  return own->stays_true || own->suspected != 0 || !speeds_suit_workload(settings) ? 1 : speeds->tolerated;
}

void speeds_reserve(struct speeds *speeds, size_t episode, const struct settings *settings) {
  if (suits_fast_time(episode, settings))
    *(settings->speed > 1 ? &speeds->fast_ns : &speeds->true_ns) += settings->time_ns;
}

static bool measures_failover(size_t episode, const json_t *result) {
  const unsigned kinds = kinds_of_result(result);
  return (episodes[episode].goal && kinds == kinds_named("partition")) ||
         (episodes[episode].rounds == MIXED_ROUNDS && kinds == kinds_named("pause"));
}

/* Returns the true time of a run's longest failover, or 0. If the leader is unknown, the longest time without
 * any success while one node is cut off or paused is the best estimate. */
static int64_t failover_ms_of(size_t episode, const json_t *result) {
  const json_t *evidence = json_object_get(result, "evidence");
  if (json_is_null(json_object_get(evidence, "faults_on_leader")) && measures_failover(episode, result))
    return document_integer(result, "longest_gap_ms", 0);
  return document_integer(evidence, "longest_failover_ms", 0);
}

void speeds_record(struct speeds *speeds, size_t episode, const struct settings *settings,
                   const json_t *result, bool is_conclusive) {
  const int64_t failover_ns = failover_ms_of(episode, result) * settings->speed * NS_PER_MS;
  const json_t *row = situations_find(json_object_get(result, "situations"), "failover");
  struct episode_speed *own = &speeds->episodes[episode];
  /* Other measurements are in fast time, or of failovers after several faults. */
  if (speeds->failover_ns == 0 ||
      (settings->speed == 1 && (episodes[episode].goal || measures_failover(episode, result))))
    speeds->failover_ns = MAX(speeds->failover_ns, failover_ns);
  speeds->has_suitable_workload |= speeds_suit_workload(settings);
  speeds->has_missed_failover |=
      !document_boolean(row, "reached", true) &&
      document_integer(json_object_get(result, "evidence"), "faults_on_leader", 0) > 0;
  if (own->suspected == 0 || settings->speed > 1)
    return;
  /* An absence has the full load, so it says nothing about the speed of other runs. */
  const bool blames_speed = is_conclusive && episodes[episode].rounds != LONG_ROUND;
  if (blames_speed)
    speeds_lower(speeds, own->suspected);
  *own = (struct episode_speed){.stays_true = own->stays_true || !blames_speed};
}

/* crowded.c: gives a cluster that misses its deadline beside other runs more time. A repeat in a new cluster
 * could not tell a rare hang from overload. */
#include <math.h>

#include "harness/cluster/owner.h"
#include "harness/common/crowd.h"
#include "harness/run/runner/internal.h"

#define IDLE_SAMPLE_NS (2 * NS_PER_S)
#define SPARE_CORES_MIN 0.5

void runner_note_crowd(struct runner *runner) {
  const int64_t now_ns = time_running_ns();
  if (crowd_has(crowd_member(), CROWD_RUNNING))
    runner->crowd.running_ns = runner->crowd.present_ns = now_ns;
  else if (crowd_has(crowd_member(), CROWD_WAITING))
    runner->crowd.present_ns = now_ns;
}

static bool was_within(int64_t time_ns, int64_t period_ns) {
  return time_ns != 0 && time_running_ns() - time_ns < period_ns;
}

enum crowd_verdict runner_await_crowd(struct runner *runner, int64_t period_ns) {
  struct runner_crowd *crowd = &runner->crowd;
  runner_note_crowd(runner);
  if (!was_within(crowd->present_ns, period_ns))
    return CROWD_WAS_ABSENT;
  if (!crowd->is_waiting) {
    live_print(&runner->live, "the system has not recovered yet; it gets more time, without the other runs");
    crowd_enter(crowd_member(), CROWD_WAITING);
    /* It gets a whole period, even if all other runs are already waiting. */
    crowd->running_ns = time_running_ns();
    crowd->is_waiting = true;
  }
  /* Runs that all wait may be overloading each other. One stays, and so decides between overload and a hang.
   */
  if (crowd_enter(crowd_member(), CROWD_STAYING) || was_within(crowd->running_ns, period_ns))
    return CROWD_IS_AWAITED;
  return CROWD_WAS_PRESENT;
}

void runner_rejoin_crowd(struct runner *runner) {
  if (runner->crowd.is_waiting)
    crowd_enter(crowd_member(), CROWD_RUNNING);
  runner->crowd.is_waiting = false;
}

/* Returns true if the machine has had processor time to spare for a whole period. Other runs then explain no
 * delay, and clusters that only compare their replicas use hardly any. */
static bool has_been_idle(struct runner_crowd *crowd, int64_t period_ns) {
  const int64_t now_ns = time_running_ns();
  if (now_ns - crowd->sampled_ns >= IDLE_SAMPLE_NS) {
    const struct processor_ticks now = processor_ticks(), *before = &crowd->ticks;
    const double busy =
        now.cores * (1 - (double)(now.idle - before->idle) / (double)(now.all - before->all + 1));
    const double allowed = fmin(now.cores, cgroup_processor_limit("/proc/self/cgroup", "/sys/fs/cgroup"));
    if (crowd->sampled_ns == 0 || allowed - busy < SPARE_CORES_MIN)
      crowd->busy_ns = now_ns;
    crowd->ticks = now;
    crowd->sampled_ns = now_ns;
  }
  return !was_within(crowd->busy_ns, period_ns);
}

/* Divergence is often too rare to recur in a repeat. The reference master compares at one index. */
void runner_watch_comparison(struct runner *runner) {
  const struct system_description *system = runner->plan->settings->cluster.system;
  struct runner_crowd *crowd = &runner->crowd;
  if (runner->phase != COMPARING || system->ours)
    return;
  const int64_t period_ns = system_scale_ns(system, OWNER_COMPARE_NS) / 3;
  crowd->comparing_ns = crowd->comparing_ns ?: time_running_ns();
  const bool is_idle = has_been_idle(crowd, period_ns);
  if (time_running_ns() - crowd->comparing_ns < 2 * period_ns)
    return;
  if (is_idle || crowd->has_been_idle) {
    crowd->has_compared_alone = crowd->has_been_idle = true;
    return;
  }
  const enum crowd_verdict verdict = runner_await_crowd(runner, period_ns);
  crowd->has_compared_alone = verdict == CROWD_WAS_ABSENT;
  if (verdict != CROWD_IS_AWAITED)
    return;
  child_write(&runner->nemesis, "compare\n");
  runner_extend_comparison(runner);
}

#include "harness/run/runner/runner.h"

#include <assert.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <uv.h>

#include "base/process/assertions.h"
#include "base/process/sockets.h"
#include "harness/cluster/described/supervisor.h"
#include "harness/cluster/owner.h"
#include "harness/common/document.h"
#include "harness/common/stops.h"
#include "harness/judge/bounds.h"
#include "harness/judge/verdict/crashes.h"
#include "harness/judge/verdict/requested.h"
#include "harness/run/runner/internal.h"
#include "harness/store/logs/ending.h"
#include "harness/store/store.h"
#include "nemesis/output/output.h"
#include "workloads/workloads.h"

#define READY_TIMEOUT_NS (60 * NS_PER_S)
/* A short --live-within says how fast a system must recover. Its first start may take longer. */
#define READY_TIMEOUT_MIN_NS (10 * NS_PER_S)
#define HOSTS_READY_TIMEOUT_NS (180 * NS_PER_S) /* allows for an ssh login on each host */
#define HEAL_MARGIN_NS (15 * NS_PER_S)          /* beyond the nemesis's own limit */
#define DRAIN_TIMEOUT_NS (30 * NS_PER_S)
#define COMPARE_TIMEOUT_NS                                                                                   \
  ((PROGRESS_PERIODS + 2) * OWNER_COMPARE_NS) /* allows for a last round of slow queries */
#define END_TIMEOUT_NS (30 * NS_PER_S)
#define READ_SILENCE_NS (60 * NS_PER_S) /* how long the final read may make no progress */
/* After an interrupt, the clients and then the nemesis each get this long before they are killed. */
#define INTERRUPTED_TIMEOUT_NS (1500 * NS_PER_MS)
#define HOSTS_INTERRUPTED_TIMEOUT_NS (10 * NS_PER_S) /* allows for restoring each host */
#define TICK_MS 250

static const char *const phase_names[] = {"starting",
                                          "running",
                                          "healing",
                                          "waiting for the cluster to recover",
                                          "load without faults",
                                          "ending the load",
                                          "waiting for reads to catch up",
                                          "waiting for replicas to agree",
                                          "final read",
                                          "checking recovery again",
                                          "clients finish",
                                          "comparing replicas",
                                          "holding the cluster",
                                          "stopping the nodes"};

/* ---- Phases ---- */

static void finish(struct runner *runner) {
  if (runner->clients_running > 0 || runner->data_clients_running > 0 || runner->nemesis.running ||
      runner->follower.running || runner->probe.running || runner->finished)
    return;
  runner->finished = true;
  watch_stop(&runner->watch);
  uv_close((uv_handle_t *)&runner->tick, NULL);
  uv_close((uv_handle_t *)&runner->deadline, NULL);
  uv_close((uv_handle_t *)&runner->log_timer, NULL);
  uv_close((uv_handle_t *)&runner->interrupt, NULL);
  uv_close((uv_handle_t *)&runner->terminate, NULL);
}

static int64_t scaled_ns(const struct runner *runner, int64_t timeout_ns) {
  return system_scale_ns(runner->plan->settings->cluster.system, timeout_ns);
}

static int64_t ready_timeout_ns(const struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  if (!settings->cluster.system->traits.reports_status)
    return supervisor_setup_limit_ns(settings->cluster.system) +
           MAX(2 * settings->live_within_ns, scaled_ns(runner, READY_TIMEOUT_MIN_NS));
  return settings->cluster.provider == PROVIDER_SSH ? HOSTS_READY_TIMEOUT_NS : READY_TIMEOUT_NS;
}

static int64_t heal_time_ns(const struct runner *runner) {
  return nemesis_stop_limit_ns(runner->plan->settings->cluster.system) + scaled_ns(runner, HEAL_MARGIN_NS);
}

void runner_extend_heal(struct runner *runner) {
  if (runner->phase == HEALING)
    runner_set_deadline(runner, heal_time_ns(runner));
}

void runner_extend_comparison(struct runner *runner) {
  assert(runner->phase == COMPARING);
  runner_set_deadline(runner, scaled_ns(runner, COMPARE_TIMEOUT_NS));
}

void runner_extend_start(struct runner *runner, int64_t extra_ns) {
  assert(runner->phase == STARTING);
  runner_set_deadline(runner, ready_timeout_ns(runner) + extra_ns);
}

static bool all_clients_ready(const struct runner *runner) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (!runner->clients[i].ready)
      return false;
  return true;
}

static bool all_clients_ok_since(const struct runner *runner, int64_t since_ns) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (runner->clients[i].last_ok_ns <= since_ns)
      return false;
  return true;
}

static bool all_clients_idle(const struct runner *runner) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (!runner->clients[i].is_idle)
      return false;
  return true;
}

static bool all_clients_have_compared(const struct runner *runner) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (!runner->clients[i].has_compared)
      return false;
  return true;
}

static bool all_clients_have_read(const struct runner *runner) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (!runner->clients[i].has_read)
      return false;
  return true;
}

static bool has_written_since(const struct runner *runner, int64_t since_ns) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (runner->clients[i].last_write_ns > since_ns)
      return true;
  return false;
}

/* Returns true if a write has been refused since the last heal and none has succeeded. This counts only if a
 * fault was injected, more than --floor / 2 writes succeeded earlier, and each node has a client, because it
 * may be that only the leader accepts writes. */
static bool refuses_writes(const struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  int64_t writes_ok = 0;
  bool refused = false;
  for (size_t i = 0; i < runner->client_count; i++) {
    const struct runner_client *client = &runner->clients[i];
    writes_ok += client->writes_ok;
    refused |= client->last_refused_write_ns > runner->healed_ns;
  }
  return refused && !has_written_since(runner, runner->healed_ns) && runner->had_fault &&
         writes_ok > settings->floor / 2 && settings_covers_all_nodes(settings);
}

static bool has_recovered(const struct runner *runner) {
  return runner->settled && all_clients_ok_since(runner, runner->healed_ns) &&
         recovery_is_complete(&runner->recovery, time_monotonic_ns()) && !refuses_writes(runner);
}

/* Returns the idle time before the final read. A level without stale reads needs none, unless a backoff would
 * take up much of the time in which replicas must become equal. The replicas of a log may always lag. */
static int64_t settle_time_ns(const struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  const int64_t settle_ns = settings_settle_ns(settings), backoff_ns = runner_backoff_left_ns(runner);
  const bool delays_digests =
      settings->cluster.system->reports_digest && backoff_ns > scaled_ns(runner, OWNER_COMPARE_NS) / 2;
  return settle_ns > 0 || delays_digests || settings->consistency.level == CONSISTENCY_LOG
             ? backoff_ns + settle_ns
             : 0;
}

/* Without a client at each node, a function may merely have moved to another leader. */
static enum service_state state_of_functions(const struct runner *runner, int64_t now_ns) {
  return settings_covers_all_nodes(runner->plan->settings) ? service_state(&runner->service, now_ns)
                                                           : SERVICE_WORKS;
}

/* Declares that the system is not live, unless other runs may have slowed it. */
static void miss_recovery(struct runner *runner) {
  const int64_t period_ns = runner_recovery_time_ns(runner);
  /* Overload does not explain a node that keeps panicking. */
  const bool has_panicked = runner->panic_ns > runner->healed_ns;
  const enum crowd_verdict crowd = has_panicked ? CROWD_WAS_ABSENT : runner_await_crowd(runner, period_ns);
  if (crowd == CROWD_IS_AWAITED) {
    runner_set_deadline(runner, TICK_MS * NS_PER_MS);
    return;
  }
  runner_note_timeout(runner, phase_names[runner->phase]);
  const int64_t now_ns = time_monotonic_ns();
  json_t *nodes = recovery_missing(&runner->recovery, now_ns);
  /* A stopped function says more than the nodes that have served nothing, as healthy followers do. */
  if (runner->phase == FINAL && recovery_is_complete(&runner->recovery, now_ns))
    json_array_clear(nodes);
  if (runner->phase == FINAL)
    service_add_missing(&runner->service, now_ns, nodes);
  runner->not_live = runner->plan->outcome->had_outage = true;
  json_t *event =
      json_pack("{s:s, s:b, s:b, s:b, s:b, s:o, s:b}", "event", "live", "live", false, "writes",
                !refuses_writes(runner), "settled", runner->settled, "leader", runner->primary[0] != '\0',
                "nodes", nodes, "crowded", crowd == CROWD_WAS_PRESENT);
  runner_describe_recovery_limit(runner, event);
  runner_note(runner, event);
  runner_enter(runner, DRAINING);
}

/* The final load outlasts the time in which the last fault excuses any crash. */
static int64_t final_load_ns(const struct runner *runner, int64_t now_ns) {
  const struct settings *settings = runner->plan->settings;
  const int64_t excused_ns = runner->fault_healed_ns + scaled_ns(runner, CRASH_AFTER_HEAL_NS) - now_ns;
  const bool depends_on_fault =
      settings->crashes == CRASHES_WITHOUT_FAULT || settings->crashes == CRASHES_PANIC;
  return depends_on_fault && excused_ns > settings->final_ns ? excused_ns : settings->final_ns;
}

static int64_t drain_time_ns(const struct runner *runner) {
  if (runner->interrupted)
    return INTERRUPTED_TIMEOUT_NS;
  return scaled_ns(runner, DRAIN_TIMEOUT_NS) + runner->plan->settings->request_timeout_ns;
}

static int64_t end_time_ns(const struct runner *runner) {
  const struct cluster_settings *cluster = &runner->plan->settings->cluster;
  if (runner->interrupted)
    return cluster->provider == PROVIDER_SSH ? HOSTS_INTERRUPTED_TIMEOUT_NS : INTERRUPTED_TIMEOUT_NS;
  return scaled_ns(runner, END_TIMEOUT_NS) + 2 * cluster->system->stop_ns;
}

static int64_t read_silence_ns(const struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  return scaled_ns(runner, READ_SILENCE_NS) + settings->live_within_ns + 5 * settings->request_timeout_ns;
}

/* Returns true if the replicas can be compared: the run was not cut short, the cluster became ready, and the
 * system reports digests. A replica that has not recovered lags, which digests cannot distinguish from
 * divergence. */
static bool can_compare(const struct runner *runner) {
  return !runner->failed && !runner->interrupted && !runner->not_live && runner->hold.reason[0] == '\0' &&
         runner->cluster_ready && runner->plan->settings->cluster.system->reports_digest;
}

static bool has_written(const struct runner *runner) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (runner->clients[i].writes_ok > 0)
      return true;
  return false;
}

/* Some systems serve reads long before they accept writes, and a fault in that time can keep them from ever
 * starting. A schedule alone keeps its times. A system with a status is ready only with a primary. */
static void start_faults(struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  runner->awaits_write = !has_written(runner) && !settings->cluster.system->traits.reports_status &&
                         requested_any_fault(settings);
  if (!runner->awaits_write || !requested_random_faults(settings))
    child_write(&runner->nemesis, "start\n"); /* The nemesis ignores a second one. */
  runner_set_deadline(runner, settings->time_ns);
}

/* Only the bounds of availability need short stalls, and those of the disk. */
static void start_watch(struct runner *runner) {
  const struct settings *settings = runner->plan->settings;
  const bool has_bounds = settings->availability != AVAILABILITY_OFF;
  watch_start(&runner->watch, &runner->loop, has_bounds ? runner->plan->run : NULL,
              has_bounds ? bounds_stall_ns(settings->availability_response_ns) : TIME_STALL_NS,
              runner_note_stall, runner);
}

void runner_conclude(struct runner *runner) {
  const bool may_hold = runner->plan->settings->hold.is_on && !runner->failed && !runner->interrupted;
  runner_enter(runner, may_hold ? HOLDING : ENDING);
}

/* Called after every event from a child. */
void runner_advance(struct runner *runner) {
  switch (runner->phase) {
  case STARTING:
    if (runner->cluster_ready && runner->client_count > 0 && all_clients_ready(runner) &&
        runner->data_clients_ready == runner->data_client_count)
      runner_enter(runner, RUNNING);
    break;
  case HEALING:
    if (runner->healed_ns != 0)
      runner_enter(runner, RECOVERING);
    break;
  case RECOVERING:
    /* A node that is missing from a working cluster may only have been removed. */
    if (runner->unrestored.code != 0 && has_written_since(runner, runner->healed_ns))
      runner_fail(runner, "cannot restore the initial membership: %s", runner->unrestored.message);
    else if (runner->unrestored.code == 0 && has_recovered(runner))
      runner_enter(runner, FINAL);
    break;
  case PAUSING:
    if (all_clients_idle(runner))
      runner_enter(runner, SETTLING);
    break;
  case CONVERGING:
    if (all_clients_have_compared(runner))
      runner_enter(runner, READING);
    break;
  case READING:
    if (all_clients_have_read(runner) && runner->data_clients_running == 0)
      runner_enter(runner, RECHECKING);
    break;
  case RECHECKING:
    if (runner->settled && recovery_is_complete(&runner->recovery, time_monotonic_ns()))
      runner_enter(runner, DRAINING);
    break;
  case DRAINING:
    if (runner->clients_running == 0 && can_compare(runner))
      runner_enter(runner, COMPARING);
    else if (runner->clients_running == 0)
      runner_conclude(runner);
    break;
  case HOLDING:
    if (runner->follower.running || runner->plan->outcome->was_held)
      break;
    if (runner_begin_hold(runner))
      uv_timer_stop(&runner->deadline);
    else
      runner_enter(runner, ENDING);
    break;
  case RUNNING:
    if (runner->awaits_write && has_written(runner))
      start_faults(runner);
    break;
  case FINAL:
  case SETTLING:
  case COMPARING:
    break;
  case ENDING:
    finish(runner);
    break;
  }
}

void runner_enter(struct runner *runner, enum run_phase phase) {
  assert(phase > runner->phase);
  runner->phase = phase;
  runner->overtime.reason[0] = '\0';
  if (!runner->not_live)
    runner_rejoin_crowd(runner);
  const int64_t now_ns = time_monotonic_ns();
  runner_note(runner, json_pack("{s:s, s:s}", "event", "phase", "phase", phase_names[phase]));
  if (phase == RUNNING)
    runner_note_wall_clock(runner);
  runner_note_log_sizes(runner);
  if (runner->phase != phase)
    return;
  switch (phase) {
  case STARTING:
    break;
  case RUNNING:
    runner->load_began_ns = now_ns;
    runner->plan->outcome->ending = RUNNER_RUNNING;
    start_faults(runner);
    start_watch(runner);
    inspector_listens(&runner->inspector, 0); /* Learns which nodes use their ports. */
    break;
  case HEALING:
    if (runner->awaits_write && requested_random_faults(runner->plan->settings))
      runner_note(runner, json_pack("{s:s, s:I}", "event", "awaited-write", "time_ns", (json_int_t)now_ns));
    child_write(&runner->nemesis, "stop\n");
    runner_set_deadline(runner, heal_time_ns(runner));
    break;
  case RECOVERING:
    runner_begin_recovery(runner);
    break;
  case FINAL:
    runner_note(runner, json_pack("{s:s, s:b, s:b}", "event", "live", "live", true, "all_nodes_responded",
                                  recovery_requires_responses(&runner->recovery)));
    runner_send_clients(runner, "recovered\n");
    service_begin_judging(&runner->service);
    runner_count_traffic(runner);
    runner_set_deadline(runner, final_load_ns(runner, now_ns));
    break;
  case PAUSING:
    runner_send_clients(runner, "pause\n");
    runner_set_deadline(runner, drain_time_ns(runner));
    break;
  case SETTLING: /* The loop's clock is coarser than that of the history. */
    runner_set_deadline(runner, settle_time_ns(runner) + 10 * NS_PER_MS);
    break;
  case CONVERGING:
    runner_send_clients(runner, "compare\n");
    runner_set_deadline(runner, read_silence_ns(runner));
    break;
  case READING:
    runner_send_clients(runner, "read\n");
    for (size_t i = 0; i < runner->data_client_count; i++)
      child_write(&runner->data_clients[i], "read\n");
    runner_set_deadline(runner, read_silence_ns(runner));
    break;
  case RECHECKING:
    inspector_forget(&runner->inspector);
    recovery_note_final_read(&runner->recovery, now_ns);
    if (!recovery_is_complete(&runner->recovery, now_ns))
      runner_send_clients(runner, "probe\n");
    runner_set_deadline(runner, runner_recovery_time_ns(runner));
    break;
  case DRAINING:
    for (size_t i = 0; i < runner->client_count; i++)
      child_close_input(&runner->clients[i].child);
    for (size_t i = 0; i < runner->data_client_count; i++)
      child_kill(&runner->data_clients[i]);
    child_kill(&runner->probe);
    runner_set_deadline(runner, drain_time_ns(runner));
    break;
  case COMPARING:
    child_write(&runner->nemesis, "compare\n");
    runner_extend_comparison(runner);
    break;
  case HOLDING: /* The online check has yet to read the end of the history. */
    runner_set_deadline(runner, runner->plan->settings->time_budget_ns);
    break;
  case ENDING:
    runner_end_hold(runner);
    runner_set_deadline(runner, end_time_ns(runner) + runner_request_stacks(runner));
    child_write(&runner->nemesis, "end\n");
    break;
  }
  runner_advance(runner);
}

void runner_await_clocks(struct runner *runner) {
  if (runner->phase != HEALING)
    return;
  if (!runner->awaited_clocks)
    live_print(&runner->live, "waiting for drifted clocks to return to the true time");
  runner->awaited_clocks = true;
  runner_set_deadline(runner, heal_time_ns(runner));
}

static void fail_to_start(struct runner *runner) {
  const char *run = runner->plan->run;
  const int timeout_s = (int)(ready_timeout_ns(runner) / NS_PER_S);
  if (runner->data_clients_ready < runner->data_client_count && all_clients_ready(runner)) {
    runner_fail(runner, "a worker stored no block within %d s; the workers' logs are in %s/nodes", timeout_s,
                run);
    return;
  }
  if (runner->plan->settings->cluster.system->traits.reports_status) {
    runner_fail(runner, "the cluster was not ready within %d s: %s; the masters' logs are in %s/nodes",
                timeout_s,
                runner->cluster_ready ? "a client had no successful operation"
                                      : "a node did not respond, or no primary was elected",
                run);
    return;
  }
  char path[4096 + 64];
  snprintf(path, sizeof path, "%s/logs/client-0.log", run);
  char *tail = log_last_lines(path, 0, INT64_MAX, 5);
  runner_fail(runner,
              "a client had no successful operation within %d s; the nodes' logs are in "
              "%s/nodes; last lines of %s:\n"
              "%s",
              timeout_s, run, path, tail[0] ? tail : "  (nothing)\n");
  free(tail);
}

/* Ends the final load phase. Checks recovery again first, because a node may crash some time after a restart
 * that looked successful. */
static void end_final_load(struct runner *runner) {
  const int64_t now_ns = time_monotonic_ns();
  const bool has_time = time_running_ns() < runner->recover_by_ns + runner->plan->settings->final_ns;
  const enum service_state functions = state_of_functions(runner, now_ns);
  const bool functions_work = functions == SERVICE_WORKS || (functions == SERVICE_DOUBTFUL && !has_time);
  const bool is_live =
      recovery_is_complete(&runner->recovery, now_ns) && !refuses_writes(runner) && functions_work;
  /* The time before the final read depends on the retransmissions. */
  if (inspector_is_pending(&runner->inspector, SURVEY_RETRANSMISSIONS) ||
      (is_live ? runner_awaits_followers(runner) : has_time)) {
    runner_set_deadline(runner, TICK_MS * NS_PER_MS);
  } else if (is_live) {
    runner_note_followers(runner);
    runner_enter(runner, settle_time_ns(runner) > 0 ? PAUSING : READING);
  } else {
    miss_recovery(runner);
  }
}

static void on_deadline(struct runner *runner) {
  const bool is_planned = runner->phase == RUNNING || runner->phase == FINAL || runner->phase == SETTLING ||
                          runner->phase == HOLDING;
  const bool may_get_time = runner->phase == RECOVERING || runner->phase == RECHECKING;
  if (!is_planned && !may_get_time && !runner->interrupted)
    runner_note_timeout(runner, phase_names[runner->phase]);
  switch (runner->phase) {
  case STARTING:
    fail_to_start(runner);
    break;
  case RUNNING:
    if (runner_awaits_faults(runner, heal_time_ns(runner)))
      runner_set_deadline(runner, TICK_MS * NS_PER_MS);
    else
      runner_enter(runner, HEALING);
    break;
  case HEALING:
    runner_fail(runner, "the nemesis did not heal its faults within %d s: see %s/logs/nemesis.log",
                (int)(heal_time_ns(runner) / NS_PER_S), runner->plan->run);
    break;
  case RECOVERING:
  case RECHECKING:
    miss_recovery(runner);
    break;
  case FINAL:
    end_final_load(runner);
    break;
  case PAUSING:
    runner_fail(runner, "a client did not end its load within %d s: see %s/logs",
                (int)(drain_time_ns(runner) / NS_PER_S), runner->plan->run);
    break;
  case SETTLING:
    runner_enter(runner, settings_settles_by_default(runner->plan->settings) ? CONVERGING : READING);
    break;
  case CONVERGING:
  case READING:
    runner_enter(runner, DRAINING); /* The verdict reports the final read as incomplete. */
    break;
  case DRAINING:
    for (size_t i = 0; i < runner->client_count; i++)
      child_kill(&runner->clients[i].child);
    if (!runner->interrupted)
      runner_fail(runner, "a client did not exit within %d s of being asked to stop: see %s/logs",
                  (int)(drain_time_ns(runner) / NS_PER_S), runner->plan->run);
    break;
  case COMPARING:
    runner_fail(runner,
                "the nemesis did not finish comparing the replicas in time: see "
                "%s/logs/nemesis.log",
                runner->plan->run);
    break;
  case HOLDING:
    child_kill(&runner->follower);
    break;
  case ENDING:
    child_kill(&runner->follower); /* not an error: the full history is checked later */
    child_kill(&runner->nemesis);
    if (runner->nemesis.running && !runner->interrupted)
      runner_fail(runner, "the nemesis did not exit within %d s: see %s/logs/nemesis.log",
                  (int)(end_time_ns(runner) / NS_PER_S), runner->plan->run);
    break;
  }
}

static void on_timer(uv_timer_t *timer) {
  struct runner *runner = timer->data;
  const int64_t left_ns = runner->deadline_ns - time_running_ns();
  if (left_ns > 0)
    runner_set_deadline(runner, left_ns);
  else
    on_deadline(runner);
}

void runner_set_deadline(struct runner *runner, int64_t after_ns) {
  const int64_t after_ms = (MAX(after_ns, 0) + NS_PER_MS - 1) / NS_PER_MS;
  runner->deadline_ns = time_running_ns() + after_ns;
  uv_update_time(&runner->loop);
  uv_timer_start(&runner->deadline, on_timer, (uint64_t)after_ms, 0);
}

/* ---- The loop ---- */

static void on_tick(uv_timer_t *timer) {
  struct runner *runner = timer->data;
  if (runner->phase == HOLDING)
    return;
  struct live_status status = {
      .elapsed_ns = time_monotonic_ns() - (runner->load_began_ns ? runner->load_began_ns : runner->began_ns),
      .violation = runner->violated,
      .is_weak = consistency_is_weak(runner->plan->settings->consistency),
      .phase = runner->phase == RUNNING ? NULL : phase_names[runner->phase],
      .primary = runner->primary[0] ? runner->primary : NULL,
      .term = runner->term,
      .leaderless = !runner->plan->settings->cluster.system->reports_primary,
  };
  for (size_t i = 0; i < runner->client_count; i++) {
    status.ok += runner->clients[i].ok;
    status.fail += runner->clients[i].fail;
    status.info += runner->clients[i].info;
  }
  const int64_t total = status.ok + status.fail + status.info;
  int64_t *oldest = &runner->totals[runner->ticks++ % RATE_WINDOW];
  if (runner->ticks > RATE_WINDOW)
    status.rate = (total - *oldest) * 1000 / (TICK_MS * RATE_WINDOW);
  if ((runner->phase == CONVERGING || runner->phase == READING) && total > *oldest)
    runner_set_deadline(runner, read_silence_ns(runner));
  *oldest = total;
  char faults[FAULTS_SHOWN_MAX * sizeof runner->faults[0]] = "";
  size_t used = 0;
  for (size_t i = 0; i < runner->fault_count; i++)
    used +=
        (size_t)snprintf(faults + used, sizeof faults - used, "%s%s", i > 0 ? ", " : "", runner->faults[i]);
  status.faults = faults;
  if (runner->overtime.reason[0] != '\0')
    status.phase = runner->overtime.reason;
  if (!runner->plan->outcome->refused)
    live_show(&runner->live, &status);
  if (runner->ticks % RATE_WINDOW == 1)
    live_record(runner->progress, &status);
  runner_check_space(runner);
  runner_note_crowd(runner);
  runner_watch_comparison(runner);
  runner_count_traffic(runner);
  runner_watch_recovery(runner);
}

static void on_signal(uv_signal_t *handle, int number) {
  struct runner *runner = handle->data;
  (void)number;
  if (runner->interrupted)
    return;
  /* This is how a hold ends, and nothing is left undone. timeout(1) sends its signal twice. */
  if (runner->plan->outcome->was_held) {
    if (runner->phase == HOLDING)
      runner_enter(runner, ENDING);
    return;
  }
  runner->interrupted = runner->plan->outcome->interrupted = true;
  live_print(&runner->live, "interrupted: stopping and checking the history so far (interrupt again to "
                            "abort)");
  runner_note(runner, json_pack("{s:s}", "event", "interrupted"));
  if (runner->phase == RUNNING)
    runner_enter(runner, HEALING); /* lets the pending operations complete */
  if (runner->phase < DRAINING)
    runner_enter(runner, DRAINING);
  else if (runner->phase == COMPARING || runner->phase == HOLDING)
    runner_enter(runner, ENDING);
  else
    runner_set_deadline(runner, runner->phase == DRAINING ? drain_time_ns(runner) : end_time_ns(runner));
}

static void check_machine(struct runner *runner) {
  const struct cluster_settings *cluster = &runner->plan->settings->cluster;
  struct error error = {0};
  if (cluster->provider != PROVIDER_SSH && !cluster->system->external && sockets_supported(&error) != 0)
    runner_fail(runner, "%s", error.message);
}

/* A child that was killed could not end the processes that it had started. */
static bool was_a_child_killed(const struct runner *runner) {
  for (size_t i = 0; i < runner->client_count; i++)
    if (runner->clients[i].child.term_signal != 0)
      return true;
  return runner->nemesis.term_signal != 0;
}

/* The clients inherit the directory. A node's assertions go into its own log. */
static int watch_client_assertions(const struct runner_plan *plan, struct sdk_spool *spool,
                                   struct error *error) {
  if (plan->settings->cluster.system->traits.is_self_contained)
    return 0;
  char *directory = path_join(plan->run, "logs/.assertions"),
       *log = path_join(plan->run, STORE_CLIENT_ASSERTIONS);
  const int status = sdk_spool_open(spool, directory, log, error);
  if (spool->directory)
    setenv(CLIENT_SPOOL, spool->directory, 1);
  free(directory);
  free(log);
  return status;
}

int runner_main(void *context) {
  struct runner runner = {.plan = context, .began_ns = time_monotonic_ns()};
  struct runner_outcome *outcome = runner.plan->outcome;
  signal(SIGPIPE, SIG_IGN);
  time_watch_stalls();
  stops_release(); /* Undoes the stops_catch() of the parent process. */
  if (runner_open_events(&runner) != 0)
    return EXIT_HARNESS;
  recovery_init(&runner.recovery, runner.plan->settings->cluster.system->time_scale);
  runner.service = (struct service){runner.recovery.time_scale, runner.plan->settings->live_within_ns};
  if (runner.plan->settings->cluster.system->has_mounts)
    recovery_require_all(&runner.recovery);
  live_open(&runner.live, runner.plan->settings->json ? stderr : stdout);
  uv_loop_init(&runner.loop);
  runner.inspector = (struct inspector){&runner.loop, runner.plan->run, runner_take_survey, &runner};
  uv_timer_init(&runner.loop, &runner.tick);
  uv_timer_init(&runner.loop, &runner.deadline);
  uv_signal_init(&runner.loop, &runner.interrupt);
  uv_signal_init(&runner.loop, &runner.terminate);
  runner.tick.data = runner.deadline.data = &runner;
  runner.interrupt.data = runner.terminate.data = &runner;
  uv_signal_start(&runner.interrupt, on_signal, SIGINT);
  uv_signal_start(&runner.terminate, on_signal, SIGTERM);
  uv_timer_start(&runner.tick, on_tick, TICK_MS, TICK_MS);
  runner_watch_log_sizes(&runner);
  runner_set_deadline(&runner, ready_timeout_ns(&runner));
  struct sdk_spool spool = {0};
  struct error error = {0};
  const int spool_status = watch_client_assertions(runner.plan, &spool, &error);
  runner_start_nemesis(&runner);
  if (spool_status != 0)
    runner_fail(&runner, "%s", error.message);
  check_machine(&runner);
  uv_run(&runner.loop, UV_RUN_DEFAULT);
  sdk_spool_close(&spool);
  uv_loop_close(&runner.loop);
  live_close(&runner.live);
  if (!runner.failed)
    outcome->ending = runner.interrupted ? RUNNER_INTERRUPTED : RUNNER_FINISHED;
  fclose(runner.events);
  live_record_end(runner.progress);
  json_decref(runner.addresses);
  json_decref(runner.probed);
  json_decref(runner.hold.violation);
  service_free(&runner.service);
  inspector_free(&runner.inspector);
  if (was_a_child_killed(&runner))
    return SANDBOX_KILLED;
  return runner.failed ? EXIT_HARNESS : 0;
}

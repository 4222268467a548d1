#include "harness/judge/verdict/crashes.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "harness/common/document.h"
#include "harness/store/logs/message.h"
#include "nemesis/schedule/fault.h"

#define INSTALL_NS (250 * NS_PER_MS)
#define ABORT_MAX_NS (60 * NS_PER_S) /* How long a node may take for its backtrace and core dump */
#define CRASHES_LISTED_MAX 100
#define ANY_NODE (-1)

/* The last crash of a node. */
struct last_crash {
  const char *cause;
  int64_t time_ns;
};

int32_t node_number_of(const char *node) {
  return node[0] == 'n' ? (int32_t)strtol(node + 1, NULL, 10) : 0;
}

bool node_served_between(const struct history *history, int32_t number, int64_t from_ns, int64_t to_ns) {
  const size_t first =
      history ? COUNT_WHILE(i, history->count, history->operations[i].invoke_time_ns < from_ns) : 0;
  for (size_t i = first; history && i < history->count && history->operations[i].invoke_time_ns < to_ns;
       i++) {
    const struct operation *operation = &history->operations[i];
    if (operation->outcome == OUTCOME_OK && (number == ANY_NODE || operation->node == number) &&
        operation->complete_time_ns < to_ns)
      return true;
  }
  return false;
}

/* A shell reports the signal of its command as an exit status. */
static long signal_of(const char *reason) {
  return strtol(reason + strcspn(reason, "0123456789"), NULL, 10) -
         (text_begins(text_of(reason), text_of("signal")) ? 0 : 128);
}

static bool is_fatal_signal(const char *reason) {
  const long number = signal_of(reason);
  return number == SIGABRT || number == SIGSEGV || number == SIGBUS || number == SIGILL || number == SIGFPE ||
         number == SIGTRAP;
}

/* An action may shut a node down, but it is normal use, so it excuses no failure. */
static bool can_explain(const struct timeline_fault *fault, const char *reason) {
  return strcmp(fault->family, ACTION) != 0 || strcmp(reason, "exit status 0") == 0 ||
         signal_of(reason) == SIGTERM || signal_of(reason) == SIGKILL;
}

/* A fault is recorded only after it is installed, so a node that it stops may exit before the recorded time.
 * Returns how much earlier. Without the start of the installation, that is an estimate. */
static int64_t install_ns_of(const struct timeline_fault *fault, bool is_target) {
  const int64_t began_ns = document_integer(fault->event, "install_began_ns", 0);
  if (began_ns != 0)
    return fault->installed_ns - began_ns;
  return is_target ? INSTALL_NS : 0;
}

/* Returns the name of an action that was active then, or a moment before, or NULL. */
static const char *action_at(const struct timeline *timeline, int64_t time_ns) {
  for (size_t i = timeline->fault_count; i-- > 0;)
    if (strcmp(timeline->faults[i].family, ACTION) == 0 &&
        timeline_fault_was_on(&timeline->faults[i], time_ns - CRASH_AFTER_HEAL_NS, time_ns))
      return timeline->faults[i].name;
  return NULL;
}

/* Returns the name of the fault to which a crash is attributed, or NULL. The rules are in
 * docs/internals/judging.md. */
static const char *cause_of(const struct settings *settings, const struct timeline *timeline,
                            const struct history *history, int32_t node, int64_t time_ns, const char *reason,
                            const struct last_crash *previous) {
  const char *last = NULL;
  bool was_affected = node == 0; /* Faults do not record which workers they affect. */
  int64_t healed_ns = 0;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if ((fault->skipped && fault->work_began_ns == 0) || !can_explain(fault, reason))
      continue;
    const bool is_target = timeline_fault_hits(timeline, fault, node);
    if (timeline_fault_was_on(fault, time_ns, time_ns + install_ns_of(fault, is_target)))
      return fault->name;
    was_affected |= (is_target || json_object_get(fault->event, "links")) &&
                    timeline_fault_was_on(fault, time_ns - settings->live_within_ns, time_ns);
    if (fault->installed_ns <= time_ns && fault->healed_ns > healed_ns) {
      last = fault->name;
      healed_ns = fault->healed_ns;
    }
  }
  if (!last || time_ns - healed_ns <= system_scale_ns(settings->cluster.system, CRASH_AFTER_HEAL_NS))
    return last;
  if ((timeline->recovered_ns != 0 && time_ns > timeline->recovered_ns) ||
      node_served_between(history, node, healed_ns, time_ns))
    return NULL;
  if (previous->cause && time_ns - previous->time_ns <= settings->live_within_ns)
    return previous->cause;
  /* A follower may never serve. If no fault has affected it, it has recovered once the cluster has. */
  const bool recovering = was_affected || !node_served_between(history, ANY_NODE, healed_ns, time_ns);
  return recovering && time_ns - healed_ns <= settings->live_within_ns ? last : NULL;
}

/* Returns true if a request to the node was pending at some time in the interval. */
static bool node_had_request(const struct history *history, int32_t node, int64_t from_ns, int64_t to_ns) {
  for (size_t i = 0; history && i < history->count && history->operations[i].invoke_time_ns < to_ns; i++)
    if (history->operations[i].node == node && history->operations[i].complete_time_ns > from_ns)
      return true;
  return false;
}

/* Returns true if the fault made system calls fail, to which many servers react with an abort. */
static bool failed_calls(const struct timeline_fault *fault) {
  const struct fault *known = catalogue_find(fault->name);
  return known && (known->may_exit || known->kind == FAULT_DISK_FULL || known->kind == FAULT_DISK_QUOTA);
}

/* A backtrace and a core dump can outlast the fault that caused them. Returns the name of the fault during
 * which the node of the event `crash` evidently began to abort, or NULL. */
static const char *cause_of_slow_abort(const struct settings *settings, const struct timeline *timeline,
                                       const struct history *history, int32_t node, const json_t *crash) {
  const struct system_description *system = settings->cluster.system;
  const int64_t time_ns = document_integer(crash, "time_ns", 0);
  const int64_t started_ns = document_integer(crash, "started_ns", time_ns);
  const int64_t responded_ns = document_integer(crash, "responded_ns", 0);
  const int64_t grace_ns = system_scale_ns(system, CRASH_AFTER_HEAL_NS);
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const bool is_target = timeline_fault_hits(timeline, fault, node);
    const int64_t over_ns = fault->healed_ns + grace_ns;
    if (!timeline_fault_counts(fault) || !can_explain(fault, document_string(crash, "reason", "")) ||
        started_ns > fault->installed_ns ||
        !timeline_fault_was_on(fault, time_ns - system_scale_ns(system, ABORT_MAX_NS), time_ns) ||
        !(is_target || json_object_get(fault->event, "links")) ||
        node_served_between(history, node, over_ns, time_ns))
      continue;
    /* While one thread prints a backtrace, the others may still refuse requests. */
    if (failed_calls(fault) && time_ns - fault->healed_ns <= settings->live_within_ns)
      return fault->name;
    if (responded_ns > started_ns && responded_ns >= fault->installed_ns - grace_ns &&
        responded_ns <= over_ns && node_had_request(history, node, over_ns, time_ns - grace_ns))
      return fault->name;
  }
  return NULL;
}

/* Returns the name of the fault after which the crashed process started, if it panicked and no other fault
 * can be the cause. One can if it made the node's calls fail, was just hitting the node, or came once the
 * process had recovered. */
static const char *restart_before_panic(const struct settings *settings, const struct timeline *timeline,
                                        const struct history *history, int32_t node, const json_t *crash) {
  const int64_t time_ns = document_integer(crash, "time_ns", 0),
                started_ns = document_integer(crash, "started_ns", 0),
                grace_ns = system_scale_ns(settings->cluster.system, CRASH_AFTER_HEAL_NS);
  const char *restart = NULL;
  if (!document_boolean(crash, "panic", false) && !is_fatal_signal(document_string(crash, "reason", "")))
    return NULL;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const bool is_target = timeline_fault_hits(timeline, fault, node);
    if (!timeline_fault_was_on(fault, 0, time_ns + install_ns_of(fault, is_target)))
      continue;
    const bool is_after_recovery = fault->installed_ns - started_ns > settings->live_within_ns ||
                                   node_served_between(history, node, started_ns, fault->installed_ns);
    if (is_target && timeline_fault_restarts(fault))
      restart = fault->installed_ns < started_ns ? fault->name : restart;
    else if (is_target && timeline_fault_was_on(fault,
                                                failed_calls(fault) || started_ns > time_ns - grace_ns
                                                    ? started_ns
                                                    : time_ns - grace_ns,
                                                INT64_MAX))
      return NULL;
    if (is_after_recovery)
      return NULL;
  }
  return restart;
}

json_t *crashes_find(const struct settings *settings, const struct timeline *timeline,
                     const struct history *history) {
  json_t *listed = json_array(), *reasons = json_object();
  struct last_crash last_crashes[CLUSTER_NODES_MAX + 1] = {0};
  json_int_t count = 0, without_fault = 0;
  for (size_t i = 0; i < json_array_size(timeline->notices); i++) {
    const json_t *notice = json_array_get(timeline->notices, i);
    if (!document_boolean(notice, "crash", false))
      continue;
    const int64_t time_ns = document_integer(notice, "time_ns", 0);
    const char *node = document_string(notice, "node", "?"), *reason = document_string(notice, "reason", "?");
    const int32_t number = node_number_of(node);
    struct last_crash *previous = &last_crashes[number > 0 && number <= CLUSTER_NODES_MAX ? number : 0];
    const char *cause = cause_of(settings, timeline, history, number, time_ns, reason, previous);
    if (!cause)
      cause = cause_of_slow_abort(settings, timeline, history, number, notice);
    *previous = (struct last_crash){cause, time_ns};
    /* Many servers exit when they start before their peers, and rely on being restarted. */
    const bool retried_start = (timeline->load_began_ns == 0 || time_ns < timeline->load_began_ns) &&
                               strncmp(reason, "exit", 4) == 0;
    const bool unprovoked = !cause && !retried_start;
    count++;
    without_fault += unprovoked;
    const char *restart = cause ? restart_before_panic(settings, timeline, history, number, notice) : NULL,
               *panic = document_boolean(notice, "panic", false) ? document_string(notice, "line", "") : "";
    char kind[300];
    snprintf(kind, sizeof kind, "%s %d %s", reason, restart != NULL, log_message_of(panic, 0).text);
    if (count > CRASHES_LISTED_MAX && document_integer(reasons, as_utf8(kind), -1) >= unprovoked)
      continue; /* A crash loop must not crowd out another class. */
    document_set(reasons, as_utf8(kind), unprovoked || document_integer(reasons, as_utf8(kind), 0) > 0);
    const int64_t at_ns = timeline->load_began_ns != 0 ? time_ns - timeline->load_began_ns : 0;
    json_array_append_new(listed, json_pack("{s:s, s:I, s:s, s:s?, s:b, s:s*, s:s*}", "node", node, "at_ms",
                                            (json_int_t)(at_ns / NS_PER_MS), "reason", reason, "fault",
                                            restart ?: cause, "at_start", retried_start, "panic",
                                            restart ? panic : NULL, "action",
                                            cause ? NULL : action_at(timeline, time_ns)));
  }
  json_decref(reasons);
  return json_pack("{s:I, s:I, s:o}", "count", count, "without_fault", without_fault, "nodes", listed);
}

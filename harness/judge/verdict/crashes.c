#include "harness/judge/verdict/crashes.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/process/panics.h"
#include "harness/common/document.h"
#include "harness/store/logs/message.h"
#include "nemesis/schedule/fault.h"

#define INSTALL_NS (250 * NS_PER_MS)
#define ABORT_MAX_NS (60 * NS_PER_S) /* How long a node may take for its backtrace and core dump */
#define LONG_STALL_NS NS_PER_S       /* A shorter stall expires no lease or session. */
#define CRASHES_LISTED_MAX 100
#define ANY_NODE (-1)

struct crash {
  const json_t *notice;
  int32_t node;
  int64_t time_ns;
  const char *reason;
  bool needs_failure; /* Only a fault that made calls fail or damaged files can be its cause. */
};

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

bool reason_is_fatal_signal(const char *reason) {
  return signal_is_fatal((int)signal_of(reason));
}

/* Returns true if the fault made system calls fail, to which many servers react with an abort. */
static bool failed_calls(const struct timeline_fault *fault) {
  const struct fault *known = catalogue_find(fault->name);
  return known && (known->may_exit || known->kind == FAULT_DISK_FULL || known->kind == FAULT_DISK_QUOTA);
}

/* Returns true if a correct node may answer the fault with a panic. Damaged data can spread to other nodes,
 * but a failed call cannot. */
static bool explains_panic(const struct timeline *timeline, const struct timeline_fault *fault,
                           int32_t node) {
  if (!failed_calls(fault))
    return false;
  return timeline_fault_hits(timeline, fault, node) || catalogue_find(fault->name)->kind == FAULT_DISK_ROT;
}

static bool can_explain(const struct timeline *timeline, const struct timeline_fault *fault,
                        const struct crash *crash) {
  if (crash->needs_failure)
    return explains_panic(timeline, fault, crash->node);
  /* An action may shut a node down, but it is normal use, so it excuses no failure. */
  return strcmp(fault->family, ACTION) != 0 || strcmp(crash->reason, "exit status 0") == 0 ||
         signal_of(crash->reason) == SIGTERM || signal_of(crash->reason) == SIGKILL;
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
                            const struct history *history, const struct crash *crash,
                            const struct last_crash *previous) {
  const int32_t node = crash->node;
  const int64_t time_ns = crash->time_ns;
  const char *last = NULL;
  bool was_affected = node == 0; /* Faults do not record which workers they affect. */
  int64_t healed_ns = 0;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if ((fault->skipped && fault->work_began_ns == 0) || !can_explain(timeline, fault, crash))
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

/* A backtrace and a core dump can outlast the fault that caused them. Returns the name of the fault during
 * which the node evidently began to abort, or NULL. */
static const char *cause_of_slow_abort(const struct settings *settings, const struct timeline *timeline,
                                       const struct history *history, const struct crash *crash) {
  const struct system_description *system = settings->cluster.system;
  const int32_t node = crash->node;
  const int64_t time_ns = crash->time_ns;
  const int64_t started_ns = document_integer(crash->notice, "started_ns", time_ns);
  const int64_t responded_ns = document_integer(crash->notice, "responded_ns", 0);
  const int64_t grace_ns = system_scale_ns(system, CRASH_AFTER_HEAL_NS);
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const bool is_target = timeline_fault_hits(timeline, fault, node);
    const int64_t over_ns = fault->healed_ns + grace_ns;
    if (!timeline_fault_counts(fault) || !can_explain(timeline, fault, crash) ||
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

/* A stall of the machine pauses every node, and a server may exit because it has lost its session then. */
static bool follows_stall(const struct settings *settings, const struct timeline *timeline,
                          const struct history *history, const struct crash *crash) {
  const int64_t grace_ns = system_scale_ns(settings->cluster.system, CRASH_AFTER_HEAL_NS);
  for (size_t i = 0; i < timeline->stall_count; i++) {
    const struct timeline_stall *stall = &timeline->stalls[i];
    const int64_t since_ns = crash->time_ns - stall->to_ns;
    if (strcmp(stall->of, "processors") != 0 || stall->to_ns - stall->from_ns < LONG_STALL_NS ||
        crash->time_ns < stall->from_ns || since_ns > settings->live_within_ns)
      continue;
    if (!node_served_between(history, crash->node, stall->to_ns + grace_ns, crash->time_ns))
      return true;
  }
  return false;
}

/* Returns the name of the fault after which the process that panicked had started, if no other fault
 * can be the cause. One can if it made the node's calls fail, was just hitting the node, or came once the
 * process had recovered. */
static const char *restart_before_panic(const struct settings *settings, const struct timeline *timeline,
                                        const struct history *history, const struct crash *crash) {
  const int32_t node = crash->node;
  const int64_t time_ns = crash->time_ns, started_ns = document_integer(crash->notice, "started_ns", 0),
                grace_ns = system_scale_ns(settings->cluster.system, CRASH_AFTER_HEAL_NS);
  const char *restart = NULL;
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

/* ---- The list ---- */

struct listing {
  const struct settings *settings;
  const struct timeline *timeline;
  const struct history *history;
  json_t *listed;
  json_t *kinds; /* For each kind of crash, whether one without a fault is listed */
  json_int_t count, without_fault, at_start;
  struct last_crash last[CLUSTER_NODES_MAX + 1][2]; /* By node, and by `needs_failure` */
};

static const char *find_cause(struct listing *listing, const struct crash *crash) {
  const int32_t index = crash->node > 0 && crash->node <= CLUSTER_NODES_MAX ? crash->node : 0;
  struct last_crash *previous = &listing->last[index][crash->needs_failure];
  const char *cause = cause_of(listing->settings, listing->timeline, listing->history, crash, previous);
  if (!cause)
    cause = cause_of_slow_abort(listing->settings, listing->timeline, listing->history, crash);
  if (!cause && !crash->needs_failure &&
      follows_stall(listing->settings, listing->timeline, listing->history, crash))
    cause = "a stall of this machine";
  *previous = (struct last_crash){cause, crash->time_ns};
  return cause;
}

/* Returns an element of "nodes" with the members that every crash has. */
static json_t *row_of(const struct listing *listing, const struct crash *crash, const char *cause) {
  const int64_t began_ns = listing->timeline->load_began_ns;
  const int64_t at_ns = began_ns != 0 && crash->time_ns != 0 ? crash->time_ns - began_ns : 0;
  /* Many servers exit when they start before their peers, and rely on being restarted. */
  const bool is_retried_start =
      (began_ns == 0 || crash->time_ns < began_ns) && text_begins(text_of(crash->reason), text_of("exit"));
  return json_pack("{s:s, s:I, s:s, s:s?, s:b, s:s*}", "node", document_string(crash->notice, "node", "?"),
                   "at_ms", (json_int_t)(at_ns / NS_PER_MS), "reason", crash->reason, "fault", cause,
                   "at_start", is_retried_start, "action",
                   cause ? NULL : action_at(listing->timeline, crash->time_ns));
}

/* Takes ownership of `row`. */
static void add_row(struct listing *listing, json_t *row) {
  const bool is_unprovoked =
      !document_string(row, "fault", NULL) && !document_boolean(row, "at_start", false);
  const char *panic = document_string(row, "panic", NULL);
  char kind[300];
  snprintf(kind, sizeof kind, "%s %d %s", document_string(row, "reason", ""),
           document_boolean(row, "restarted", false), panic ? log_message_of(panic, 0).text : "-");
  listing->count++;
  listing->without_fault += is_unprovoked;
  listing->at_start += !is_unprovoked && !document_string(row, "fault", NULL);
  /* A crash loop must not crowd out another class. */
  const int64_t listed_kind = document_integer(listing->kinds, as_utf8(kind), -1);
  if (listing->count <= CRASHES_LISTED_MAX || listed_kind < is_unprovoked) {
    document_set(listing->kinds, as_utf8(kind), is_unprovoked || listed_kind > 0);
    json_array_append(listing->listed, row);
  }
  json_decref(row);
}

static bool exit_is_panic(const json_t *notice) {
  return document_boolean(notice, "panic", false) ||
         reason_is_fatal_signal(document_string(notice, "reason", ""));
}

static void add_exit(struct listing *listing, const json_t *notice) {
  struct crash crash = {notice, node_number_of(document_string(notice, "node", "?")),
                        document_integer(notice, "time_ns", 0), document_string(notice, "reason", "?")};
  const char *cause = find_cause(listing, &crash), *restart = NULL;
  if (cause && exit_is_panic(notice))
    restart = restart_before_panic(listing->settings, listing->timeline, listing->history, &crash);
  crash.needs_failure = true;
  const bool is_explained = find_cause(listing, &crash) && !restart;
  const bool is_defect = exit_is_panic(notice) && !is_explained;
  /* A node that has to exit, as after its removal, must still do so without a panic. */
  if (document_boolean(notice, "forced", false) && !is_defect)
    return;
  json_t *row = row_of(listing, &crash, restart ?: cause);
  const bool has_line = document_boolean(notice, "panic", false);
  if (is_defect)
    json_object_set_new(row, "panic", json_string(has_line ? document_string(notice, "line", "") : ""));
  if (restart)
    json_object_set_new(row, "restarted", json_true());
  add_row(listing, row);
}

/* Returns true if the panic is in the output of a process whose exit already counts as one. A run that did
 * not record that part of the log gets the benefit of the doubt. */
static bool belongs_to_exit(const struct timeline *timeline, const json_t *logged) {
  const int64_t offset = document_integer(logged, "offset", 0);
  const json_t *notice;
  size_t i;
  json_array_foreach(timeline->notices, i, notice) {
    if (document_boolean(notice, "crash", false) && exit_is_panic(notice) &&
        document_is(notice, "node", document_string(logged, "node", "")) &&
        offset >= document_integer(notice, "log_from", 0) &&
        offset < document_integer(notice, "log_to", INT64_MAX))
      return true;
  }
  return false;
}

/* A line may reach the log well after the call that failed, and on other hosts its time is unknown. */
static bool is_logged_panic_explained(const struct listing *listing, const struct crash *crash) {
  const struct timeline *timeline = listing->timeline;
  const int64_t from_ns = crash->time_ns != 0 ? crash->time_ns - listing->settings->live_within_ns : 0;
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    const int64_t to_ns = crash->time_ns != 0 ? crash->time_ns + install_ns_of(fault, true) : INT64_MAX;
    if (explains_panic(timeline, fault, crash->node) && timeline_fault_was_on(fault, from_ns, to_ns))
      return true;
  }
  return false;
}

static void add_logged_panic(struct listing *listing, const json_t *logged) {
  char reason[64] = "a panic";
  const int number = (int)document_integer(logged, "signal", 0);
  if (number != 0) /* The same words as for an exit, so that a supervisor does not change the class */
    snprintf(reason, sizeof reason, "signal %d (%s)", number, strsignal(number));
  const struct crash crash = {logged, node_number_of(document_string(logged, "node", "?")),
                              document_integer(logged, "time_ns", 0), reason};
  if (belongs_to_exit(listing->timeline, logged) || is_logged_panic_explained(listing, &crash))
    return;
  const char *cause =
      cause_of(listing->settings, listing->timeline, listing->history, &crash, &(struct last_crash){0});
  json_t *row = row_of(listing, &crash, cause);
  json_object_update_new(
      row, json_pack("{s:s, s:b}", "panic", document_string(logged, "line", ""), "logged", true));
  add_row(listing, row);
}

json_t *crashes_find(const struct settings *settings, const struct timeline *timeline,
                     const struct history *history, const json_t *logged) {
  struct listing listing = {settings, timeline, history, json_array(), json_object()};
  const json_t *one;
  const char *erased = NULL;
  size_t i;
  json_array_foreach(timeline->notices, i, one) {
    if (document_boolean(one, "crash", false))
      add_exit(&listing, one);
  }
  json_array_foreach(logged, i, one) {
    if (json_object_get(one, "erased"))
      erased = document_string(one, "node", "?");
    else
      add_logged_panic(&listing, one);
  }
  json_decref(listing.kinds);
  return json_pack("{s:I, s:I, s:I, s:o, s:s*}", "count", listing.count, "without_fault",
                   listing.without_fault, "at_start", listing.at_start, "nodes", listing.listed, "erased_log",
                   erased);
}

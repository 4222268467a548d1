/* nemesis_internal.h: the state and the reporting functions that the files of the nemesis share. */
#ifndef ASSAY_NEMESIS_INTERNAL_H
#define ASSAY_NEMESIS_INTERNAL_H

#include <jansson.h>

#include "histories/histories.h"
#include "nemesis/inject/fault_ops.h"
#include "nemesis/inject/servers.h"
#include "nemesis/places/places.h"
#include "nemesis/schedule/overtime.h"
#include "nemesis/schedule/rounds/player.h"

struct nemesis {
  uv_loop_t *loop;
  struct cluster *cluster;
  struct schedule schedule;
  struct overtime overtime;
  struct round_player rounds; /* Its plan is empty without --rounds. */
  int64_t rounds_due_ns;      /* While it plays, the time of its next turn */
  bool is_in_overtime;
  char overtime_reason[160]; /* The last one that was reported */
  bool has_counted_traffic;  /* Before the first fault */
  uv_timer_t timer;
  int64_t stalled_ns; /* The stalls of the machine that the schedule knows */
  int primary, old_primary;
  uint64_t primary_term;
  bool has_shards;
  size_t last_shard_primary; /* With shards, the primary that a fault last targeted. */
  /* Until this time, an exit of the node is attributed to a fault that was just healed. */
  int64_t exit_expected_until_ns[CLUSTER_NODES_MAX];
  /* Time of the last heal, while the next random fault waits for a client operation to succeed. 0 if there is
   * no such wait; the reference master never has one. */
  int64_t healed_ns;
  uint64_t healed_at; /* Number of successful client operations at the last heal. */
  /* Time of the last observed election; 0 if there was none since fault injection began. */
  int64_t elected_ns;
  struct node_facts nodes[CLUSTER_NODES_MAX];
  int64_t answered_ns[CLUSTER_NODES_MAX]; /* When each node last reported its role */
  struct servers servers;
  struct {
    size_t entry; /* The script entry that all steps reuse */
    int64_t share_ns, due_ns;
    bool has_failed;
  } upgrade;
  struct observed_counts seen;
  /* Number of the last fault that was skipped after its injection had begun. `failed` has the reason. */
  uint64_t failed_number;
  struct error failed;
  int64_t progress_ns;           /* The running time from which nemesis_stop_limit_ns() counts */
  int64_t revived_ns;            /* When nemesis_stop() last restarted the dead nodes */
  struct history_writer *writer; /* NULL after a write error, which also stops the planning of faults. */
  void (*event)(void *context, const char *json);
  void *event_context;
  int64_t waiting_reported_ns; /* Time of the last "awaiting-clocks" event. */
  bool started, is_held, stopping, abandons_clocks, synced_start;
  int64_t ticked_ns; /* When the table of places last learnt of progress */
  void (*healed)(void *context, int status, const struct error *error);
  void *healed_context;
};

/* ---- nemesis.c ---- */

/* Injects the script's entry `which`, or the next random fault, or reports why it is skipped. */
int nemesis_install_due(struct nemesis *nemesis, size_t which, bool may_retry, struct error *error);

/* Sets the timer for whatever is due next. */
void nemesis_wait_for_turn(struct nemesis *nemesis);

/* Returns true unless the next random fault still waits for a client operation to succeed. */
bool nemesis_is_served(const struct nemesis *nemesis, int64_t now_ns);

/* Heals the fault schedule.present[which]. Returns 0, an error, or GOES_ON if the injection or the heal is
 * still in progress. */
int nemesis_heal_present(struct nemesis *nemesis, size_t which, struct error *error);

/* Restarts nodes that died unexpectedly, and starts or resumes those that a partly installed fault left
 * down. */
int nemesis_restart_dead(struct nemesis *nemesis, struct error *error);

/* ---- nemesis_facts.c ---- */

struct facts nemesis_facts(const struct nemesis *nemesis);

/* Returns true if an active fault, other than an operator's work, allows the node to exit or affects one of
 * these resources of it. */
bool nemesis_holds(const struct nemesis *nemesis, size_t node, unsigned touches);

/* These implement the functions of struct cluster. */
bool nemesis_is_held(void *context, size_t node);
bool nemesis_is_back(void *context, size_t node);

/* Returns the counters that no trigger can wait for in this system, as a bit set. */
unsigned nemesis_unobservable_counters(const struct cluster *cluster);

int nemesis_read_schedule(const char *path, size_t nodes, struct script *script, struct error *error);

/* ---- admin/upgrade.c: these do nothing unless a node awaits its upgrade ---- */

/* Call the first before the random faults are planned, and the second when the faults begin. */
void upgrade_prepare(struct nemesis *nemesis, const struct nemesis_options *options);
void upgrade_begin(struct nemesis *nemesis);
/* Takes the next step once `upgrade.due_ns` has passed. */
void upgrade_turn(struct nemesis *nemesis);
/* Returns true while random faults must wait for a step. */
bool upgrade_has_priority(const struct nemesis *nemesis);
/* Takes the remaining steps after the last heal. Returns true if it must be called again; otherwise it has
 * reported any that it gave up. */
bool upgrade_finish(struct nemesis *nemesis);

/* ---- nemesis_overtime.c ---- */

void nemesis_prepare_overtime(struct nemesis *nemesis, const struct nemesis_options *options);
/* Call this after each turn. It does nothing before nemesis_finish(). */
void nemesis_continue_overtime(struct nemesis *nemesis);

/* ---- nemesis_rounds.c ---- */

int nemesis_prepare_rounds(struct nemesis *nemesis, const struct nemesis_options *options,
                           struct error *error);
/* These do nothing unless rounds are being played. Call the first at `rounds_due_ns`. */
void nemesis_play_rounds(struct nemesis *nemesis);
void nemesis_end_rounds(struct nemesis *nemesis);

/* ---- nemesis_logs.c ---- */

/* Makes the entries due whose line has been logged. Returns true if it must be called again soon. */
bool nemesis_read_logs(struct nemesis *nemesis);

/* -- Reporting ------------------------------------------------------------------------------------------- */

/* Returns the error's message as a JSON string. The message may contain a file name, and so invalid UTF-8. */
json_t *nemesis_error_json(const struct error *error);

/* Returns the description of a fault for the history and for events. `aim` is NULL if no targets could be
 * chosen. */
json_t *nemesis_fault_json(const struct nemesis *nemesis, const struct nemesis_plan *plan,
                           const struct aim *aim);

/* nemesis_observation() captures the cluster's observed state at the start of a fault.
 * nemesis_observation_json() formats it as {"primary": …, "operation": …, …}. */
struct fault_observation nemesis_observation(const struct nemesis *nemesis, int64_t now_ns);
json_t *nemesis_observation_json(const struct nemesis *nemesis, const struct fault_observation *sight);

/* Writes one line to the history: "invoke" if `start` is true, otherwise "info". The first write error is
 * emitted as an "error" event. */
void nemesis_write_history(struct nemesis *nemesis, bool start, const char *f, const json_t *value,
                           int64_t time_ns);

/* Emits an event with the current time. Takes ownership of it. */
void nemesis_emit(struct nemesis *nemesis, json_t *event);

/* Emits a "fault" event. Takes ownership of `value`. */
void nemesis_emit_fault(struct nemesis *nemesis, const char *phase, json_t *value, int64_t time_ns);

/* Writes a skipped fault to the history and emits it. Takes ownership of `value`. */
void nemesis_report_skip(struct nemesis *nemesis, json_t *value, const struct error *reason, int64_t time_ns);

/* Emits {"event": "unavailable", "faults": {FAULT: reason}} if the list or the paces of `options` select
 * faults that the cluster does not support. */
void nemesis_emit_unavailable(struct nemesis *nemesis, const struct nemesis_options *options);

/* Emits {"event": "places"} if the cluster tracks them. */
void nemesis_emit_places(struct nemesis *nemesis);
void nemesis_emit_outside_volumes(struct nemesis *nemesis);
void nemesis_emit_true_rate(struct nemesis *nemesis, const char *unreached, const char *doubt);

/* Emits {"event": "awaiting-clocks"}, at most once a second. */
void nemesis_emit_awaiting_clocks(struct nemesis *nemesis);

/* Emits {"event": "unrestored"}. */
void nemesis_emit_unrestored(struct nemesis *nemesis, const struct error *why);

/* Writes a node's state change to the history and emits it as an event. */
void nemesis_emit_node(struct nemesis *nemesis, size_t node, const char *state, const char *reason);
/* Reports that a family of faults has turned out to be unavailable. */
void nemesis_emit_omitted(struct nemesis *nemesis, const char *family, const char *reason);

/* ---- nemesis_speed.c ---- */

/* Returns the clocks to the true rate, if they run fast. Call it once, after the last heal. */
void nemesis_end_fast_time(struct nemesis *nemesis);

#endif

/* internal.h: the state that runner.c (phases) and children.c (events) share. */
#ifndef ASSAY_HARNESS_RUN_RUNNER_INTERNAL_H
#define ASSAY_HARNESS_RUN_RUNNER_INTERNAL_H

#include <uv.h>

#include "base/machine.h"
#include "harness/common/live.h"
#include "harness/run/runner/inspector.h"
#include "harness/run/runner/recovery.h"
#include "harness/run/runner/recovery_limit.h"
#include "harness/run/runner/rejoin.h"
#include "harness/run/runner/runner.h"
#include "harness/run/runner/service.h"
#include "harness/run/runner/watch.h"
#include "harness/store/logs/message.h"
#include "workloads/child.h"

#define RATE_WINDOW 4 /* number of ticks over which the operation rate is averaged */
#define FAULTS_SHOWN_MAX 16

enum run_phase {
  STARTING,
  RUNNING,
  HEALING,
  RECOVERING,
  FINAL,
  PAUSING,
  SETTLING,
  CONVERGING,
  READING,
  RECHECKING,
  DRAINING,
  COMPARING,
  HOLDING,
  ENDING
};

struct runner_client {
  struct child child;
  struct runner *runner;
  bool is_idle;         /* it has completed the last operation of the load */
  bool has_compared;    /* it no longer waits for the replicas to agree */
  bool ready, has_read; /* has_read: the client has completed its final read */
  int64_t ok, fail, info, last_ok_ns, written_ns;
  int64_t writes_ok, last_write_ns, last_refused_write_ns;
};

/* The other runs of the same command (harness/common/crowd.h). */
struct runner_crowd {
  int64_t comparing_ns; /* When the comparison of the replicas began, or 0 */
  bool has_compared_alone;
  /* During the comparison: the last sample of the processors, and the last one that had none to spare */
  struct processor_ticks ticks;
  int64_t sampled_ns, busy_ns;
  bool has_been_idle;             /* For a whole period, late in the comparison */
  int64_t running_ns, present_ns; /* when one was last seen running, and running or waiting; 0 if never */
  bool is_waiting;
};

struct runner {
  const struct runner_plan *plan;
  uv_loop_t loop;
  uv_timer_t tick, deadline, log_timer;
  uv_signal_t interrupt, terminate;
  struct child nemesis;
  struct child probe;
  json_t *probed;        /* its event, or NULL */
  struct child follower; /* the online checker, with --online */
  struct runner_client clients[CLIENT_PROCESSES_MAX];
  size_t client_count, clients_running;
  struct child data_clients[CLIENT_PROCESSES_MAX]; /* only for the workload `data` */
  size_t data_client_count, data_clients_ready, data_clients_running;
  FILE *events, *progress;
  bool has_events; /* The first one is written. */
  struct live live;
  struct watch watch; /* stall detector; active from the start of the load */
  enum run_phase phase;
  bool cluster_ready, settled, interrupted, failed, finished, violated, not_live;
  int64_t began_ns, clients_began_ns, healed_ns, load_began_ns;
  int64_t fault_healed_ns; /* the end of the last fault, which may be long before `healed_ns` */
  int64_t retransmit_ns;   /* the last TCP retransmission that was pending at `healed_ns` */
  /* These, and the times of `overtime`, `crowd` and `recovery_limit`, are those of time_running_ns(). */
  int64_t deadline_ns;   /* of the phase */
  int64_t recover_by_ns; /* the deadline for the recovery after the last heal */
  int64_t look_due_ns;   /* when the nodes' work is measured next */
  struct recovery_limit recovery_limit;
  char primary[16];
  uint64_t term;
  char faults[FAULTS_SHOWN_MAX][96];
  size_t fault_count;
  bool had_fault, had_network_fault, had_clients_fault, awaited_clocks;
  bool awaits_write; /* the load has begun, but its time counts only from the first successful write */
  bool has_started_faults;
  char stacks_reason[100]; /* why the nodes' stacks are saved at the end; "" if they are not */
  struct {
    char reason[800];  /* the violation at which the cluster is held; "" before it */
    json_t *violation; /* the event of the online check, or NULL */
    bool is_history_valid, do_replicas_differ;
  } hold;
  size_t crashes;
  struct log_message last_crash;
  int64_t panic_ns; /* the last crash that was a panic; 0 if there was none */
  struct recovery recovery;
  struct service service;
  struct rejoin rejoin;
  struct {
    char reason[160];     /* why the load goes on; "" if it ends as planned */
    int64_t progress_ns;  /* the nemesis's last event after --time; 0 before that time */
    int64_t count_due_ns; /* when the traffic may be counted again */
  } overtime;
  struct runner_crowd crowd;
  struct error unrestored; /* Why the initial members are not back; its code is 0 if they are */
  struct inspector inspector;
  int64_t totals[RATE_WINDOW];
  size_t ticks;
  int64_t log_bytes; /* the total size of the nodes' logs, as last recorded */
  json_t *addresses;
};

/* Creates events.jsonl and the file of the progress (events.c). Returns 0, or -1 with the outcome set. */
int runner_open_events(struct runner *runner);
/* Appends the event to events.jsonl, adding "time_ns" if it is missing. Takes ownership of `event`. */
void runner_note(struct runner *runner, json_t *event);
void runner_note_stall(void *context, const char *of, int64_t from_ns, int64_t to_ns);

/* Ends the run as a failure of the harness. */
void runner_fail(struct runner *runner, const char *format, ...) __attribute__((format(printf, 2, 3)));

void runner_enter(struct runner *runner, enum run_phase phase);

/* Enters the next phase if the current one is complete. */
void runner_advance(struct runner *runner);

/* Sets the deadline of the phase. A stall of the machine does not count towards it. */
void runner_set_deadline(struct runner *runner, int64_t after_ns);

void runner_extend_comparison(struct runner *runner);
/* Restarts the deadline of the healing phase, because a drifted clock is still returning to the true time. */
void runner_await_clocks(struct runner *runner);
/* Restarts the deadline of the last heals, if they are under way. */
void runner_extend_heal(struct runner *runner);

/* Sends a line to every client process; see client_run(). */
void runner_send_clients(struct runner *runner, const char *line);

/* Restarts the deadline of the starting phase, with additional time. */
void runner_extend_start(struct runner *runner, int64_t extra_ns);

/* Starts a child, and frees `words`. Increments *running, unless it is NULL, if the child's `ended` callback
 * will be called. */
void runner_start_child(struct runner *runner, struct child *child, struct words *words, size_t *running);
void runner_fail_on_exit(struct runner *runner, const struct child *child);

void runner_start_nemesis(struct runner *runner);
void runner_start_clients(struct runner *runner);

/* marks.c: records what relates the run's clock to the nodes' logs. */
void runner_note_wall_clock(struct runner *runner);
void runner_note_log_sizes(struct runner *runner);
void runner_watch_log_sizes(struct runner *runner); /* starts `log_timer` */

/* hangs.c. Call the first when a phase has timed out, and the second when nodes do not do their work. */
void runner_note_timeout(struct runner *runner, const char *phase_name);
void runner_want_stacks(struct runner *runner, const char *why);
/* Asks the nemesis for the wanted stacks. Returns the additional time that its end may take. */
int64_t runner_request_stacks(struct runner *runner);

/* hold.c. The first two end the load if the cluster is to be held at such a violation. */
void runner_hold_at_violation(struct runner *runner, json_t *event);
void runner_hold_at_crash(struct runner *runner, const char *node);
/* Call this in the phase HOLDING, once the online check has ended. Returns false if there is no reason to
 * hold. */
bool runner_begin_hold(struct runner *runner);
/* Takes the event "processes", and tells the user how to reach the nodes. */
void runner_announce_hold(struct runner *runner, const json_t *event);
void runner_end_hold(struct runner *runner);

/* Enters the phase after DRAINING and COMPARING. */
void runner_conclude(struct runner *runner);

/* recovering.c */
void runner_begin_recovery(struct runner *runner);
/* Call this several times a second. It extends the deadline while the nodes make progress. */
void runner_watch_recovery(struct runner *runner);
void runner_take_survey(void *context, unsigned topics);
/* Returns the time allowed for a recovery that begins now, without any such extension. */
int64_t runner_recovery_time_ns(const struct runner *runner);
int64_t runner_backoff_left_ns(const struct runner *runner);
/* Adds the extension, if there was one, to the event of a missed recovery. */
void runner_describe_recovery_limit(const struct runner *runner, json_t *event);

/* crowded.c. Call the first several times a second. */
void runner_note_crowd(struct runner *runner);
/* After a missed deadline, call this until the system recovers or the wait is over. */
enum crowd_verdict {
  CROWD_IS_AWAITED,
  CROWD_WAS_ABSENT,  /* No other run existed in the last period. */
  CROWD_WAS_PRESENT, /* The others have missed their deadlines too, and one of them waits on. */
};
enum crowd_verdict runner_await_crowd(struct runner *runner, int64_t period_ns);
/* Ends that wait, if there was one, because the system has recovered. */
void runner_rejoin_crowd(struct runner *runner);
/* Call this several times a second. It keeps replicas that differ from being judged beside other runs. */
void runner_watch_comparison(struct runner *runner);

/* Shows why a phase goes on (overtime.c). */
void runner_announce(struct runner *runner, const char *reason);
/* overtime.c. After --time, call the first until it returns false or the phase has ended. It gives up if the
 * nemesis is silent for `limit_ns`. Pass the events of faults and of the overtime to the second. */
bool runner_awaits_faults(struct runner *runner, int64_t limit_ns);
void runner_note_overtime(struct runner *runner, const json_t *event);
/* Call the first several times a second, and pass each event "traffic" to the second. */
void runner_count_traffic(struct runner *runner);
void runner_note_traffic(struct runner *runner, const json_t *event);
/* Returns true while the final load should go on, because a node has not shown that it has rejoined. */
bool runner_awaits_followers(struct runner *runner);
/* Records what the traffic has shown, at the end of the final load. */
void runner_note_followers(struct runner *runner);

/* probing.c: runs the system's probe, if it has one, and then starts the clients. */
void runner_start_probe(struct runner *runner);

/* Notes the free space, and ends the load if there is none (space.c). */
void runner_check_space(struct runner *runner);

#endif

/* schedule.h: tracks which faults are active and what is due next. Does no I/O; the caller supplies the time.
 *
 *   planner (random)  ─┐
 *                      ├─▶ install ─▶ active … act … act … ─▶ heal
 *   script (scripted) ─┘
 *
 * One random fault is active at a time, sometimes with a second one that affects other resources. A scripted
 * fault is injected when the script specifies, and is rejected while an active fault conflicts with it.
 *
 * The owner calls schedule_turn() to find out what is due, performs it, and reports the outcome. */
#ifndef ASSAY_NEMESIS_SCHEDULE_SCHEDULE_H
#define ASSAY_NEMESIS_SCHEDULE_SCHEDULE_H

#include "nemesis/schedule/failover.h"
#include "nemesis/schedule/follow_up.h"
#include "nemesis/schedule/planner.h"
#include "nemesis/schedule/script.h"

#define PRESENT_MAX 32
/* Maximum number of random faults that are active at the same time. */
#define OVERLAP_MAX 2

/* The observed state of the cluster when a fault began. A replay uses it to inject the fault at an equivalent
 * moment. */
struct fault_observation {
  struct observed_counts seen;
  int primary; /* Index of the primary, or -1 if unknown. */
  int64_t since_election_ns;
};

struct present {
  struct nemesis_plan plan;
  struct aim aim;
  int64_t installed_ns;
  int64_t heal_ns;
  struct script_event until; /* Event that heals the fault before `heal_ns`. */
  int64_t act_ns;            /* Time of the next action; NEVER if there are no more. */
  size_t acts;               /* Number of actions performed so far. */
  int stage;                 /* State kept between actions; see `stage` in struct facts. */
  bool begins;               /* The injection is still in progress; it is abandoned at `give_up_ns`. */
  int64_t give_up_ns;
  bool unwanted;    /* Heal the fault as soon as it has taken effect. */
  int64_t began_ns; /* Start time of a multi-step injection; 0 if it took a single step. */
  struct fault_observation sight;
  /* Why the injection failed; its partial effects are then undone. The error code is 0 if it has not
   * failed. */
  struct error failed;
  bool ends; /* The heal is still in progress. */
  /* The fault's effects, measured before the heal: its own, and then those on the servers. */
  struct aim_number evidence[2 * AIM_NUMBERS_MAX];
  size_t evidence_count;
  int64_t heal_began_ns;
  bool stuck;   /* An attempt to heal the fault has failed. */
  bool is_held; /* The fault waits for a failover beyond its planned duration. */
  /* Another node has replaced `plan.removed_primary`. Without that, both sides of a partition have written.
   */
  bool has_failed_over;
  bool has_isolated_writer; /* It is held because a node has acknowledged a write while it was cut off. */
  unsigned writers;         /* The nodes that have acknowledged a write since it began; bit 0 is the first */
};

/* Returns true while a drifted clock returns to the true time, which can take longer than the drift. */
bool present_awaits_clock(const struct present *present);

/* Returns true if the partition has been held for its whole limit, and no other node has taken over. */
bool present_has_waited_in_vain(const struct present *present, const struct failover_search *failover,
                                int64_t now_ns);

/* effect.c: returns why a fault that is being healed had no effect, or NULL if it had one. */
const char *present_idle_reason(const struct present *present);
/* Does the same for any measurements. */
const char *effect_refutation(const struct aim_number *evidence, size_t count);

struct schedule {
  struct planner planner;
  struct swarm swarm; /* Empty unless the list has "swarm". */
  const char *list;   /* Fault list of the random faults, used to look up their roles. May be NULL. */
  struct script script;
  struct paces paces;
  struct present present[PRESENT_MAX]; /* Active faults, in injection order. */
  size_t present_count;
  bool last[CLUSTER_NODES_MAX]; /* Targets of the most recent fault. */
  struct nemesis_plan next;     /* The next random fault. */
  bool has_next;
  int64_t next_ns; /* When `next` is due; NEVER if it waits for the active faults to be healed. */
  struct nemesis_plan scripted_plan; /* The plan that schedule_plan() last built from a script entry. */
  uint64_t numbered;
  /* The owner sets these: the time limit of the user's commands, and whether they change the members. */
  int64_t command_ns;
  bool has_member_commands;
  struct failover_search failover;
  struct follow_ups follow_ups;
  struct nemesis_plan deferred; /* While `next` is a follow-up, the plan whose turn it has taken */
  int64_t followed_ns;          /* The time of the event that it follows */
  size_t nodes;
  size_t renamed[CLUSTER_NODES_MAX]; /* See struct facts. */
  uint64_t renamed_round;            /* The last round for which that was updated; 0 before the first */
  bool is_closed;                    /* See schedule_close(). */
};

/* Returns true if the fault is an operator's work, which takes as long as the system and the user's commands
 * do. */
bool schedule_is_admin(const struct schedule *schedule, const struct fault *fault);

enum schedule_turn { TURN_NONE, TURN_INSTALL, TURN_ACT, TURN_HEAL };

/* Moves all that is planned. After a stall of the machine, the missed faults would otherwise come at once. */
void schedule_postpone(struct schedule *schedule, int64_t by_ns);

/* Plans the next fault of each pace whose last one is due. Call this before schedule_turn(). */
void schedule_plan_paces(struct schedule *schedule, int64_t now_ns);

/* Postpones the next random fault until at least `until_ns`. */
void schedule_delay(struct schedule *schedule, int64_t until_ns);

/* The value of `which` that denotes the next random fault. Any other value is the index of a script entry. */
#define WHICH_DRAWN SIZE_MAX

struct schedule_options {
  const char *list;         /* Fault list (see fault_list_check()). Must outlive the schedule. */
  const char *const *paces; /* NULL-terminated paces (see fault_pace_check()). May be NULL. */
  uint64_t seed;
  /* Mean interval between faults and mean fault duration; 0 selects the values of the list's mixes, or the
   * defaults. */
  int64_t interval_ns, duration_ns;
  int64_t failover_wait_ns;  /* How long a fault may be held for a failover (failover.h); may be 0. */
  int64_t until_failover_ns; /* If not 0, it replaces that, and each fault on the primary is held. */
  const char *follow_ups;    /* See follow_ups_init(). */
  int64_t follow_up_scale_ns;
  int64_t hold_isolated_ns; /* How long a partition with an isolated writer may be held; may be 0. */
};

/* Selects the random faults and sets up the planner. Call it once, before schedule_begin(). The script may
 * already have entries. */
int schedule_draw(struct schedule *schedule, const struct schedule_options *options,
                  const struct facts *facts, struct error *error);

/* Records that the running nodes lack a capability. A swarm then plans no further fault that needs it. Other
 * lists keep such faults, which the user has asked for, so that they are reported as skipped. */
void schedule_note_lack(struct schedule *schedule, enum capability capability, const struct facts *facts);

void schedule_begin(struct schedule *schedule, int64_t now_ns);

/* Returns the time at which something is next due, or NEVER if nothing is waiting for a time. */
int64_t schedule_when(const struct schedule *schedule);

/* Records the observed counters. Entries and heals that were waiting for them become due. */
void schedule_observe(struct schedule *schedule, const struct observed_counts *seen, int64_t now_ns);

/* Records that the node with this index has become the primary. */
void schedule_note_primary(struct schedule *schedule, int primary, int64_t now_ns);

/* Records that the node with this index has acknowledged a write that was invoked at `invoked_ns`. */
void schedule_note_write(struct schedule *schedule, size_t node, int64_t invoked_ns, int64_t now_ns);

/* Returns what is due now: installing `*which` (WHICH_DRAWN or a script entry), performing the next action of
 * `present[*which]`, or healing `present[*which]`. */
enum schedule_turn schedule_turn(const struct schedule *schedule, int64_t now_ns, size_t *which);

/* Returns the plan for fault `which`. The plan stays the same until the fault is installed or skipped. */
const struct nemesis_plan *schedule_plan(struct schedule *schedule, size_t which);

/* Chooses the targets and parameters of fault `which`. Fails like fault_aim(), and also with ERR_UNAVAILABLE
 * if the fault would have no effect or an active one conflicts with it. */
int schedule_aim(struct schedule *schedule, size_t which, const struct facts *facts, struct aim *aim,
                 struct error *error);

/* Records that fault `which` is now active. */
void schedule_installed(struct schedule *schedule, size_t which, const struct aim *aim, int64_t now_ns);

/* Records that a multi-step injection has started. Its actions poll for progress, and the owner reports each
 * result with schedule_took_effect(), schedule_waits() or schedule_failed(). */
void schedule_began(struct schedule *schedule, size_t which, const struct aim *aim,
                    const struct fault_observation *sight, int64_t now_ns);
void schedule_took_effect(struct schedule *schedule, size_t which, int64_t now_ns);
void schedule_waits(struct schedule *schedule, size_t which, int64_t now_ns);
/* Records that the injection failed. The fault is due to be undone at once; schedule_healed() then removes
 * it. */
void schedule_failed(struct schedule *schedule, size_t which, const struct error *why, int64_t now_ns);

/* Records that the fault could not be installed. `try_again` means that it had no target. In that case a
 * random fault is replaced, if possible, by one of the same family that needs no primary, and a scripted
 * fault is retried for a few seconds. Returns true if the skip need not be reported, because the fault will
 * be retried or is only a follow-up. */
bool schedule_skipped(struct schedule *schedule, size_t which, bool try_again, int64_t now_ns);

/* Records that an action has finished, successfully or not. `last` means that the fault has no more
 * actions. */
void schedule_act_done(struct schedule *schedule, size_t which, bool last, int64_t now_ns);

void schedule_healed(struct schedule *schedule, size_t which, int64_t now_ns);

/* Records that the heal is still in progress, and schedules the next poll. */
void schedule_ends(struct schedule *schedule, size_t which, int64_t now_ns);

/* Records that the heal failed, and schedules a retry. */
void schedule_stuck(struct schedule *schedule, size_t which, int64_t now_ns);

/* Stops the random faults and those of paces. The active ones go on. */
void schedule_close(struct schedule *schedule);

/* Makes one more random fault due, once no other is active. `list` names it, with its role if it has one, and
 * must outlive the schedule. The schedule must be closed. */
void schedule_add_turn(struct schedule *schedule, const struct fault *fault, const char *list,
                       int64_t duration_max_ns, int64_t now_ns);

/* Stops planning faults and makes all active faults due for healing at once. */
void schedule_end(struct schedule *schedule, int64_t now_ns);

/* Returns the index of the active fault with that sequence number, or SIZE_MAX. */
size_t schedule_find(const struct schedule *schedule, uint64_t number);

#endif

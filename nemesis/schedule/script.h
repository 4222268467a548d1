/* script.h: scripted faults, as opposed to random ones. They come from a schedule file, the recording of
 * another run, a user's command, or the plan of a simulation. Does no I/O; the caller supplies the time and
 * the observations.
 *
 * An entry becomes due at a given time, or (after an optional delay) when a cluster *counter* reaches a
 * value. The counters are completed operations, the highest log index, the highest term, elections, and
 * snapshots begun. They never decrease, so an event that happens between two polls is seen at the next one.
 * Elections are more reproducible than exact timing, so entries triggered by events replay better than
 * entries triggered by time. */
#ifndef ASSAY_NEMESIS_SCHEDULE_SCRIPT_H
#define ASSAY_NEMESIS_SCHEDULE_SCRIPT_H

#include <jansson.h>

#include "nemesis/schedule/fault.h"

#define NEVER INT64_MAX

enum counter {
  COUNTER_OPERATION, /* Number of client operations that completed with ok. */
  COUNTER_LOG_INDEX, /* Highest log index on any node. */
  COUNTER_TERM,      /* Highest term on any node. */
  COUNTER_ELECTION,  /* Number of changes of primary, or of its term, since fault injection began. */
  /* Number of snapshots that nodes began to take, send or install since fault injection began. */
  COUNTER_SNAPSHOT,
  COUNTERS,
};

struct observed_counts {
  uint64_t counts[COUNTERS];
};

/* Returns the counter's name, such as "operation" or "log-index", as a static string. */
const char *counter_name(enum counter counter);

/* Steps of a node that are too brief to target by time. With real processes, only elections can be
 * observed. */
enum step {
  STEP_ELECTION,   /* The node becomes leader. */
  STEP_TERM,       /* The node starts to write a term or a vote. */
  STEP_APPEND,     /* The node starts to write log entries. */
  STEP_CHANGE,     /* The node starts to write a membership change. */
  STEP_TRUNCATION, /* The node starts to overwrite log entries. */
  STEP_SEGMENT,    /* The node starts to write a new log segment. */
  STEP_INSTALL,    /* The node starts to record a log reset, the last write before it installs a snapshot. */
  STEP_COMPACTION, /* The node removes a log segment. */
  STEP_READ,       /* The node starts to read rows that are not in memory. */
  STEP_SCAN,       /* The node continues a directory scan after the names it has already read. */
  STEP_PREVIOUS,   /* Not a node's step: the previous script entry has been injected. */
  STEPS,
};

/* Returns the step's name, such as "next-election" or "previous-fault", as a static string. */
const char *step_name(enum step step);

/* A trigger: a counter reaches a value, any node takes a step (`next`), or any node logs a line (`is_log`).
 */
struct script_event {
  bool set; /* The trigger is in use. */
  bool next, is_log;
  enum step step;
  enum counter counter;
  uint64_t count;
};

bool event_reached(const struct script_event *event, const struct observed_counts *seen);

/* Selects the targets of a scripted fault. The selector is resolved at injection time. */
enum whom {
  WHOM_DRAWN, /* The fault chooses its targets itself, as a random fault does. */
  WHOM_LISTED,
  WHOM_PRIMARY,
  WHOM_OLD_PRIMARY,
  WHOM_FIRST_FOLLOWER, /* The first running node that is not the primary. */
  WHOM_FOLLOWER,       /* A random running node that is not the primary. */
  WHOM_MINORITY,
  WHOM_MAJORITY,
  WHOM_ALL,
  WHOM_LAST, /* The targets of the most recent fault. */
  /* The node whose step (enum step) triggered this entry, or triggered an earlier entry that this one
   * follows. If there is no such node, a random follower. */
  WHOM_STEPPER,
  WHOM_VOTER, /* A voting follower other than the old primary; failing that, any follower. */
  /* The primary and enough other voters, except the old primary, to make half of the voters, rounded down. */
  WHOM_HALF,
  /* The primary, all non-voters, and as many voters as still leave a majority on the other side. */
  WHOM_PRIMARY_SIDE,
  WHOMS
};

#define DURATION_UNTIL_END INT64_MAX
/* If an entry has both an event and a time and the event does not occur, the entry is installed this long
 * after its time. A replay that diverges can then continue with the rest of its schedule. */
#define EVENT_GRACE_NS (3 * NS_PER_S)
#define NUMBER_NAME_SIZE 24

struct planned_fault {
  /* NULL if the entry was generated from `kind`; fault_named() then finds the fault. */
  const struct fault *fault;
  enum fault_kind kind;
  /* Injection time, relative to the start of fault injection; -1 if not timed. If `on` is a counter event
   * that has not occurred, the entry is injected EVENT_GRACE_NS after this time. If `on` is a step, only
   * steps from this time on trigger the entry. */
  int64_t at_ns;
  struct script_event on;
  int64_t after_ns; /* Delay between the event and the injection. */
  int64_t took_ns;  /* Time that the fault needed to take effect in the recorded run; 0 if unknown. */
  int64_t for_ns;   /* Duration. DURATION_UNTIL_END lasts until the run ends or a user heals the fault. */
  /* Event that heals the fault early. */
  struct script_event until;
  uint64_t draw; /* Seed for the random choice of targets and parameters. */
  bool optional; /* It is not an error if the fault is never injected. */
  /* The targets. Anything that the entry leaves unspecified is chosen at random, as for a random fault. */
  enum whom whom;
  char role[ROLE_NAME_SIZE];       /* The role from which targets are chosen; "" for any role. */
  bool targets[CLUSTER_NODES_MAX]; /* The targets, if `whom` is WHOM_LISTED. */
  /* `has_links` is true if `links` is valid. `grudge` is true if `links` describes a partition, and false if
   * it describes shaped links. */
  bool has_links, grudge;
  /* Link matrix for CLUSTER_NODES_MAX nodes, laid out as in struct aim: `hears` for a fault that cuts links,
   * `shaped` for one that shapes them. */
  bool links[CLUSTER_NODES_MAX * CLUSTER_NODES_MAX];
  /* Index of the primary when the entry was recorded. Node names are rotated so that they have the same
   * position relative to the current primary. If -1, node names are used as they are. */
  int primary;
  /* The number of its round (rounds/round.h), from 1; 0 if it has none. The faults of rounds are installed
   * and healed in the order of their times, however late, and a replay renames their nodes together. */
  uint64_t round;
  bool is_bounce; /* Its targets restart at the change of round, and are not out. */
  char number_names[AIM_NUMBERS_MAX][NUMBER_NAME_SIZE];
  double numbers[AIM_NUMBERS_MAX];
  size_t number_count;
  /* The severity as a single number, as the simulator generates it. Depending on the kind, it is the
   * probability of packet loss or duplication, a disk's slowdown factor, a clock jump in seconds, a clock's
   * relative drift, the shared store's delay or staleness in seconds, or the store's failure probability. If
   * 0, only `numbers` applies. */
  double strength;
  struct crash_moment moment, first; /* Only for a crash point; see struct aim */
  struct {
    char pattern[200];
    int64_t offsets[CLUSTER_NODES_MAX]; /* How much of each node's log has been read */
    bool has_offsets;
    size_t node; /* The one that logged the line */
  } log;         /* Only if `on.is_log` */

  /* The remaining fields are run-time state. */
  bool scripted;  /* The entry comes from a user's schedule, so the owner is notified if it is never injected.
                   */
  int64_t due_ns; /* When the entry is due; NEVER while it waits for its event. */
  int64_t give_up_ns; /* Deadline for retries; 0 if no attempt has failed. */
  uint64_t number;    /* Sequence number of the resulting fault; 0 until it has one. */
  bool done;          /* The entry has been installed or skipped. */
  bool is_paced;      /* The entry comes from a pace. */
};

/* Returns true if `entry` must wait for `before`, the preceding entry. Step-triggered entries with the same
 * time are injected in order. */
bool planned_fault_follows(const struct planned_fault *entry, const struct planned_fault *before);

struct script {
  struct planned_fault *entries;
  size_t count, capacity;
  bool begun;
  int64_t began_ns;
  struct observed_counts seen;
  unsigned blind_to; /* Bit set of the counters that the system does not report, and BLIND_TO_LOGS. */
};
#define BLIND_TO_LOGS (1u << COUNTERS)

/* Returns true, with the cause, if real processes never show the event. Its entry is then never due. */
bool script_cannot_observe(const struct script *script, const struct script_event *event, struct error *why);

void script_free(struct script *script);

/* Adds an entry and returns its index. An entry with no time or event is due at once. An entry of a pace or
 * of --rounds takes the place of such a one that is done, so that a long run needs no more memory than a
 * short one. */
size_t script_add(struct script *script, const struct planned_fault *entry, int64_t now_ns);

void script_begin(struct script *script, int64_t now_ns);

/* Records the counters observed at `now_ns`. Entries whose event has occurred become due. */
void script_observe(struct script *script, const struct observed_counts *seen, int64_t now_ns);

/* Records that a node has logged the line for which the entry waits. */
void script_note_line(struct planned_fault *entry, size_t node, int64_t now_ns);

/* Returns the time at which the next entry is due, or NEVER if no entry is waiting for a time. */
int64_t script_when(const struct script *script);

/* Returns the index of the entry that is due, or script->count if none is. */
size_t script_due(const struct script *script, int64_t now_ns);

/* Explains in `why` what an entry was still waiting for when fault injection ended at `now_ns`. */
void script_explain_missed(const struct script *script, const struct planned_fault *entry, int64_t now_ns,
                           struct error *why);

/* -- Target selection ------------------------------------------------------------------------------------ */

/* Resolves the entry's selector, which must not be WHOM_DRAWN, into `targets`, which must be all false on
 * entry. Returns ERR_UNAVAILABLE if no node matches. */
int planned_fault_find(const struct planned_fault *entry, const struct facts *facts, struct random *random,
                       bool *targets, struct error *error);

/* Chooses targets and parameters as the entry specifies. Fails like fault_aim(), and never with
 * ERR_BAD_INPUT. */
int planned_fault_aim(const struct planned_fault *entry, const struct facts *facts, struct aim *aim,
                      struct error *error);

/* Returns a negative number if the entry's strength or parameters set a clock back or slow it. */
double planned_fault_direction(const struct planned_fault *entry);

/* Returns true if `strength` sets the parameter `number` of this kind, or any parameter if that is NULL. */
bool strength_sets(enum fault_kind kind, const char *number);

/* Converts the aim's parameters to a `strength` value. Returns 0 if the kind has no strength. */
double aim_strength(const struct aim *aim);

/* ---- Names ----
 *
 * A fault can also be named by its kind and its targets: "kill" with the targets "all" is "kill-all". */

/* Returns the name of a kind that the simulator supports, such as "partition" or "disk-full". */
const char *fault_kind_name(enum fault_kind kind);
/* Returns the simulator's equivalent of a kind; for example, an exhausted quota becomes a full disk. Returns
 * FAULT_KINDS_MODELLED if there is none. */
enum fault_kind fault_kind_modelled(enum fault_kind kind);
/* Returns the bit set (1 << kind) of the kinds that match `word`, which is a simulator family or a name.
 * Returns 0 for an unknown word. */
unsigned fault_kinds_named(const char *word);
/* Bit sets of all kinds that the simulator supports, and of those that need a journal in shared files. */
#define FAULT_KINDS_ALL (UINT32_MAX >> (32 - FAULT_KINDS_MODELLED))
#define FAULT_KINDS_SHARED (FAULT_KINDS_ALL >> FAULT_STORE_SLOW << FAULT_STORE_SLOW)
_Static_assert(FAULT_KINDS_MODELLED <= 32, "each kind has a bit");
/* Returns all kind names, comma-separated, for use in messages. The caller frees the string. */
char *fault_kind_names(void);

/* Returns the catalogue entry that best matches the name, targets and strength, or NULL if there is none. */
const struct fault *fault_named(const char *name, enum whom whom, double strength);

/* -- Scenarios that are generated in advance ------------------------------------------------------------- */

/* Conditions that a scenario needs in order to be effective. */
enum episode_needs {
  NEEDS_LOAD = 1,         /* Clients are active whenever the scenario starts. */
  NEEDS_READERS = 2,      /* Clients read from any node. */
  NEEDS_SNAPSHOTS = 4,    /* The log is so short that a lagging node needs a snapshot. */
  NEEDS_SMALL_CACHES = 8, /* Caches are so small that rows and entries must be read from disk. */
  NEEDS_LISTINGS = 16,    /* Directories are listed often and read from the store in chunks. */
};

struct episodes_options {
  size_t nodes;
  int64_t duration_ns;
  int64_t election_ns; /* Election timeout. Fault durations are multiples of it. */
  int64_t disk_ns;     /* Duration of a log write in the plan's environment. */
  unsigned kinds;      /* Bit set (1 << kind) of the kinds that may be generated. */
  bool shared; /* Generate faults of a shared journal's store and ZooKeeper instead of the usual ones. */
  unsigned
      /* Output, may be NULL. If the schedule focuses on one scenario, that scenario's enum episode_needs bits
       * are ORed into it. */
      *needs;
};

/* Generates the faults for a run of the given duration. They come in scenarios: groups of faults that are
 * more damaging together than alone, some timed just after an election. Returns the number of faults, which
 * are unsorted. The caller frees `*faults`. */
size_t episodes_draw(const struct episodes_options *options, struct random *random,
                     struct planned_fault **faults);

/* ---- Schedule files ----
 *
 *   {"schedule": 1, "nodes": 5, "faults": [
 *     {"fault": "partition-primary", "at_ms": 4000, "for_ms": 2000},
 *     {"fault": "kill-one", "on": {"election": 3}, "after_ms": 200, "for_ms": 1000, "targets": ["n2"]},
 *     {"fault": "link-delay", "on": {"operation": 50000}, "until": {"operation": 60000},
 *      "targets": "primary", "numbers": {"delay_ms": 120}}]}
 *
 * `nodes` is optional. Members that begin with '_' are comments. The plan of a simulation is also a valid
 * schedule. See docs/reference/faults-and-schedules.md for the full format. */

/* Parses a schedule and appends its entries to `script`. `*nodes` is the initial cluster size; if it is 0, it
 * is set from the file, or to 3 if the file has no valid size. An entry may also name the next higher node,
 * which joins later. `name` is the file name for messages. Returns ERR_BAD_INPUT with the entry, the member
 * and the fix. */
int script_read(const char *text, size_t size, const char *name, size_t *nodes, struct script *script,
                struct error *error);

/* Like script_read(), for the entries of a simulation's plan. The simulator generates and mutates them, so
 * they may have members that do not apply. */
int script_read_entries(const json_t *faults, const char *name, size_t nodes, struct script *script,
                        struct error *error);

/* Parses one entry. The file's `name` and the entry's `number` are used in messages. `name` is NULL if the
 * entry comes from a user's command. */
int script_read_entry(const json_t *object, const char *name, size_t number, size_t nodes,
                      struct planned_fault *entry, struct error *error);

/* Returns the entry as JSON that script_read_entry() can parse. `took_ns` and the run-time state are not
 * written. */
json_t *script_write_entry(const struct planned_fault *entry, size_t nodes);

/* Adds an aim to `object`, in the form used by schedule files, events and the history: "targets" and, if
 * applicable, "grudge" (which node drops whose packets), "links" (the shaped links) and "numbers". */
void script_write_aim(json_t *object, const struct aim *aim, size_t nodes);

#endif

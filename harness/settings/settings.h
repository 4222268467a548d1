/* settings.h: all settings of a run. They are validated before anything is created. */
#ifndef ASSAY_HARNESS_SETTINGS_SETTINGS_H
#define ASSAY_HARNESS_SETTINGS_SETTINGS_H

#include <jansson.h>

#include "base/base.h"
#include "base/containers/words.h"
#include "base/operations/consistency.h"
#include "harness/common/junit/junit.h"
#include "harness/settings/cluster.h"
#include "harness/settings/strict.h"
#include "nemesis/nemesis.h"
#include "workloads/shapes.h"

#define CLIENT_PROCESSES_MAX 16
#define SHARDS_MAX 10000
/* Seeds are printed, copied and typed in again. Up to 2^53, every JSON reader represents them exactly. */
#define SEED_LIMIT (INT64_C(1) << 53)

/* How the availability bounds are enforced (docs/reference/verdicts-and-results.md). */
enum availability_mode { AVAILABILITY_OFF, AVAILABILITY_REPORT, AVAILABILITY_REQUIRE };

/* Selects which node crashes fail a run. */
enum crash_policy { CRASHES_WITHOUT_FAULT, CRASHES_PANIC, CRASHES_FAIL, CRASHES_IGNORE };

#define FLOOR_DEFAULT 100
#define REQUIRE_NONE "none" /* In --require, it drops the description's key of that name. */

/* When `assay replay --hold` keeps the cluster running. It always does so at the end of a run that has seen a
 * violation. */
struct hold {
  bool is_on;
  bool at_history; /* As soon as the online check finds a violation */
  bool at_crash;
  bool at_end; /* Also if no violation was seen, because only the final verdict can find the wanted one */
};

struct settings {
  const char *name;                    /* name of the test, which is also its directory in the store */
  const struct run_observer *observer; /* NULL if none */
  struct hold hold;                    /* That of the observer. It is no flag, so that no run records it. */
  struct cluster_settings cluster;
  const char *s3;               /* URL of a bucket, which replaces --system; NULL if none */
  struct flag_list directories; /* mounts of one file system, which replace --system */
  int64_t time_ns;              /* duration of the load under faults */
  int64_t final_ns;             /* duration of the load after the last fault was healed */
  const char *workload;
  const char *reads_name; /* where clients read: "primary" or "any" */
  bool reads_any;
  const char *nemesis;       /* comma-separated families, faults and mixes, or "swarm" or "none" */
  bool nemesis_given;        /* --nemesis was on the command line */
  const char *inject, *heal; /* the shell commands of the fault `command`; NULL if none */
  const char *places;        /* an earlier result with crash points; NULL if none */
  bool synced_start;
  const char *schedule;                         /* file of scripted faults; NULL if none */
  struct flag_list paces;                       /* values of --fault-every, such as "kill=20s" */
  int64_t fault_interval_ns, fault_duration_ns; /* 0 for the nemesis's defaults */
  bool fault_duration_given;                    /* --fault-duration was on the command line */
  const char *rounds;                           /* value of --rounds; NULL if none */
  const char *follow_ups;                       /* value of --follow-up; NULL if none */
  int64_t until_failover_ns;                    /* 0 if not given */
  int64_t hold_isolated_ns;                     /* 0 if not given; see settings_hold_isolated_ns() */
  int64_t speed;        /* of the system's clocks until the last heal; 1 is true time */
  int64_t lead_ns;      /* of those clocks at the start */
  int64_t last_stop_ns; /* 0 for the description's `stop` */
  int64_t seed;         /* -1 if not given */
  int64_t clients;      /* total number of logical clients in all processes */
  int64_t client_processes;
  double rate; /* total operations per second; 0 for no limit */
  struct flag_list leave_out;
  struct strictness strict;
  int64_t operations_per_set;
  int64_t request_timeout_ns;
  bool live_within_given;              /* --live-within was on the command line, so no progress extends it */
  int64_t live_within_ns;              /* time allowed for recovery after the last heal */
  const char *availability_name;       /* "off", "report" or "require"; NULL for the default */
  enum availability_mode availability; /* the mode that `availability_name` resolved to */
  int64_t availability_response_ns, availability_transfer_ns,
      availability_errors;      /* the availability bounds (workloads/availability.h) */
  const char *consistency_name; /* value of --consistency; NULL for the system's default */
  struct consistency consistency;
  int64_t settle_ns;        /* value of --settle, or 0; see settings_settle_ns() */
  const char *crashes_name; /* value of --crashes; NULL for the system's default */
  enum crash_policy crashes;
  bool pcap; /* capture the network traffic */
  const char *vagrant_directory;
  /* Set if the vagrant provider is used outside its virtual machines. The run is then only forwarded, with
   * vagrant_delegate(). */
  bool delegated;
  int64_t cluster_id; /* random, so that masters of different runs never join each other */
  const char *store;
  const char *bug;
  int64_t cache_size;        /* cache size of each master in bytes; negative for its default */
  int64_t floor;             /* a run with fewer ok operations than this is vacuous */
  struct flag_list required; /* values of --require */
  int64_t time_budget_ns;
  int64_t memory_budget;
  bool online;        /* check the history while it is being written */
  bool stop_at_first; /* check online, and end the load at the first violation */
  bool tls;           /* use TLS on all connections, with certificates generated for the run */
  bool no_compress;   /* do not compress the history after checking it */
  bool json, verbose;
  /* The following fields apply to the whole command, not to one run, so settings_flags() and
   * settings_command() omit them. */
  const char *seeds;              /* "A..B"; NULL for a single run */
  uint64_t first_seed, last_seed; /* inclusive range of seeds */
  struct junit *junit;            /* NULL without --junit */
  int64_t search_ns;              /* value of --for; 0 without a search */
  const char *known;              /* value of --known; NULL for the system's own folder */
  const char *jobs_name;          /* value of --jobs; NULL if not given */
  int64_t jobs;                   /* the number of simultaneous runs (jobs.h) */
  const char *earlier;            /* value of --continue; NULL if not given */
  const char *shard_name;         /* value of --shard; NULL if not given */
  int64_t shard, shards;          /* its two numbers, or 0 */
  /* The flags that were on the command line, which a search does not vary. */
  struct given_flags {
    bool nodes, time, clients, client_processes, rate, request_timeout, fault_interval, workload, seed, speed;
  } given;
};

/* The defaults of the flags, whatever the system. */
extern const struct settings settings_initial;
/* Multiplies a default duration by the system's `time-scale`. */
int64_t settings_scaled_ns(int64_t duration_ns, const struct system_description *system);
/* Returns the number of nodes that clients are bound to. If they follow the primary, that is 1. */
int64_t settings_client_nodes(const struct settings *s);

/* Returns the default settings for a system. `clients` and `client_processes` are 0, because they depend on
 * other settings. */
struct settings settings_defaults(const struct system_description *system);
/* Returns a copy whose only faults are those of the schedule, which may be NULL. */
struct settings settings_with_only(const struct settings *settings, const char *schedule);
bool settings_is_on_this_machine(const struct settings *s);
int64_t settings_usual_clients(const struct settings *settings);
int64_t settings_usual_client_processes(const struct settings *settings);

/* Returns true if the system has several nodes, but each key has only one client, which is bound to one node.
 * Such a run cannot distinguish a replicated system from independent nodes. */
bool settings_keys_stay_at_one_node(const struct settings *settings);

/* Returns true if every client process has a client at every node. */
bool settings_covers_all_nodes(const struct settings *settings);

/* Writes a clause with the flags that give every client process a client at every node. */
void settings_coverage_fix(const struct settings *settings, char *out, size_t size);

/* Returns true for the workload `data`, which adds workers and data clients (harness/master/data/) to the
 * run. */
bool settings_writes_data(const struct settings *settings);

/* Returns the workload of the clients that record the history. */
const char *settings_recorded_workload(const struct settings *settings);

#define LEAVE_OUT_FLAG(to)                                                                                     \
  FLAG(                                                                                                        \
      "leave-out", FLAG_LIST, to, "NAMES",                                                                     \
      "comma-separated operations and options that the load does not use, as in list,overwrite,mkdir:parents", \
      0, 0)

/* settings_flags() fills `out` with the flags of `assay run`, which point into `settings`, and returns their
 * number. */
#define SETTINGS_FLAGS_MAX 80
size_t settings_flags(struct settings *settings, struct flag out[SETTINGS_FLAGS_MAX]);

/* Returns ERR_BAD_INPUT, with the reason, if the run cannot be judged in fast time. */
int settings_check_speed(const struct settings *settings, struct error *error);

/* Returns the true time after which a failover is no longer expected. */
int64_t settings_failover_wait_ns(const struct settings *settings);

/* Returns how long a partition may wait for a failover once a node that it has cut off acknowledges a write.
 * Returns 0 if it must not. */
int64_t settings_hold_isolated_ns(const struct settings *settings);

/* Returns how long the clients are idle before the final read. */
int64_t settings_settle_ns(const struct settings *settings);
/* Returns true if reads may lag, and the user has not said for how long. */
bool settings_settles_by_default(const struct settings *settings);
/* Returns the level at which a run checks this model. The name of the level must have been validated. */
struct consistency settings_level_of(const struct settings *settings, const char *model);

/* The member of test.json that names the variables whose values are masked. An older run lacks it. */
#define MASKED_VARIABLES "masked_variables"
/* Returns true if the run with this test.json, which may be NULL, has masked the secrets in its files. */
bool settings_say_masked(const json_t *test);

/* Returns all settings as JSON, for test.json. */
json_t *settings_to_json(const struct settings *settings);
/* Reads them back into `settings`, which has the defaults and a system. Its strings then point into `test`.
 */
int settings_from_json(const json_t *test, struct settings *settings, struct error *error);

/* Parses the values of --availability, --crashes and --reads, and checks those of --fault-every. */
int settings_resolve_names(struct settings *s, struct error *error);

/* Returns the words that repeat the run, starting with "assay" and "run". The caller frees them. */
struct words settings_arguments(const struct settings *settings);

/* Returns the shell command that reproduces the run: the program as it was invoked, the seed, and the flags
 * that differ from their defaults. The caller frees it. */
char *settings_command(const struct settings *settings);
/* Likewise for the arguments as the user gave them, which begin with "run". */
char *settings_given_command(const struct settings *settings, int argc, char *const *argv);

/* Returns ERR_BAD_INPUT if there is no workload with that name, or if `leave_out` does not suit it. `system`
 * may be NULL for the reference master. */
int settings_check_workload(const struct system_description *system, const char *workload,
                            const char *const *leave_out, struct error *error);

/* Lists the shapes of the run's requests. The workload must be valid. */
void settings_shapes(const struct settings *settings, struct shapes *shapes);

/* Returns the name of a mode, as --availability accepts it. */
const char *availability_mode_name(enum availability_mode mode);

/* Parses the value of --reads, "primary" or "any", which several commands accept. */
int settings_choose_reads(const char *name, bool *any, struct error *error);

#endif

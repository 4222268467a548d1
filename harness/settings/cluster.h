/* cluster.h: the flags that describe a cluster and where it runs. `assay run`, `assay nemesis` and `assay
 * cluster up` share them. */
#ifndef ASSAY_HARNESS_SETTINGS_CLUSTER_H
#define ASSAY_HARNESS_SETTINGS_CLUSTER_H

#include "base/base.h"
#include "harness/common/commands.h"
#include "harness/settings/journal_flags.h"
#include "nemesis/nemesis.h"
#include "systems/description.h"

#define WORKERS_AT_ONCE 16

/* The remote hosts of a cluster, for the ssh provider. */
struct host_flags {
  struct flag_list hosts;
  const char *ssh, *config, *agent, *directory, *clocks;
};

struct cluster_settings {
  /* Number of nodes. 0 selects the default: one per remote host, or else the number in the system's
   * description. */
  int64_t nodes;
  int64_t workers;           /* number of assay-worker processes */
  bool inside;               /* this process and its nodes already run in a sandbox */
  const char *provider_name; /* auto, netns, host, ssh or vagrant */
  enum provider provider;    /* the provider that `provider_name` resolved to */
  char provider_reason[600]; /* why auto fell back to host; "" if it did not */
  const char *link_name;     /* auto, veth or tap */
  enum link_kind link;
  struct host_flags hosts;
  const char *system_name;                 /* name or folder of a system; NULL for the reference master */
  const char *system_flag;                 /* the flag that selected the system; NULL for --system */
  const struct system_description *system; /* set when the settings are checked; never freed */
  struct flag_list old;                    /* "NAME=VALUE" variables that select an older build */
  const char *master, *old_master;         /* program paths as given on the command line */
  char master_path[4096], old_master_path[4096];
  struct flag_list master_flags; /* extra arguments for every master */
  struct journal_flags journal;
};
#define CLUSTER_SETTINGS_DEFAULTS .provider_name = "auto", .link_name = "auto"

/* Entries for a command's flag table. `to` is a struct host_flags *. */
#define HOST_FLAGS(to)                                                                                       \
  FLAG("host", FLAG_LIST, &(to)->hosts, "NODE=HOST",                                                         \
       "ssh: host of one node, as n1=[user@]host[:port][,address]; repeat for each node", 0, 0),             \
      FLAG("ssh-config", FLAG_STRING, &(to)->config, "FILE", "ssh: configuration file, as for ssh -F", 0,    \
           0),                                                                                               \
      FLAG("ssh", FLAG_STRING, &(to)->ssh, "PROGRAM", "ssh: program to run instead of ssh", 0, 0),           \
      FLAG("agent", FLAG_STRING, &(to)->agent, "COMMAND",                                                    \
           "ssh: command that starts the agent (default: assay agent, as root)", 0, 0),                      \
      FLAG("remote-directory", FLAG_STRING, &(to)->directory, "DIR",                                         \
           "ssh: directory for the nodes' data (default /var/lib/assay)", 0, 0),                             \
      FLAG("clocks", FLAG_STRING, &(to)->clocks, "own",                                                      \
           "ssh: allow faults to change the hosts' real clocks", 0, 0)

/* Entries for a command's flag table. `to` is a struct cluster_settings *. */
#define CLUSTER_FLAGS(to)                                                                                    \
  FLAG("nodes", FLAG_INT, &(to)->nodes, "N",                                                                 \
       "number of nodes of all roles (default: set by the system, usually 3; ssh: one per host)", 1,         \
       CLUSTER_NODES_MAX),                                                                                   \
      FLAG("workers", FLAG_INT, &(to)->workers, "N",                                                         \
           "number of assay-worker processes, which store file data (default 0)", 0, WORKERS_AT_ONCE),       \
      FLAG("provider", FLAG_STRING, &(to)->provider_name, "NAME",                                            \
           "where nodes run: netns (namespaces), host (loopback), ssh (your hosts), vagrant or "             \
           "auto (default)",                                                                                 \
           0, 0),                                                                                            \
      FLAG("link", FLAG_STRING, &(to)->link_name, "NAME",                                                    \
           "link type for netns: veth, tap or auto (default: veth, unless a fault needs tap)", 0, 0),        \
      FLAG("system", FLAG_STRING, &(to)->system_name, "NAME",                                                \
           "system to test instead of the reference master: a name or a folder "                             \
           "(docs/reference/system-description.md)",                                                         \
           0, 0),                                                                                            \
      HOST_FLAGS(&(to)->hosts),                                                                              \
      FLAG("master", FLAG_STRING, &(to)->master, "PROGRAM",                                                  \
           "master executable (default: the assay-master next to assay)", 0, 0),                             \
      FLAG("old-master", FLAG_STRING, &(to)->old_master, "PROGRAM",                                          \
           "older master executable, for the old-build fault", 0, 0),                                        \
      FLAG("old", FLAG_LIST, &(to)->old, "NAME=VALUE",                                                       \
           "variable that selects an older build of another system, for the faults upgrade and old-build",   \
           0, 0),                                                                                            \
      JOURNAL_FLAGS(&(to)->journal),                                                                         \
      FLAG("session-timeout", FLAG_DURATION, &(to)->journal.session_timeout_ns, "TIME",                      \
           "ZooKeeper session timeout of a shared journal (default 2s)", 400e6, 60e9),                       \
      FLAG("master-flag", FLAG_LIST, &(to)->master_flags, "ARGUMENT",                                        \
           "extra argument for every master; may be repeated", 0, 0)

/* Flags that set the timing of faults. `paces` is a struct flag_list *, and the other two point to
 * durations. */
#define PACE_FLAGS(paces, interval_ns, duration_ns)                                                          \
  FLAG("fault-every", FLAG_LIST, paces, "FAULTS=TIME",                                                       \
       "inject these faults at their own interval, as in kill=20s", 0, 0),                                   \
      FLAG("fault-interval", FLAG_DURATION, interval_ns, "TIME",                                             \
           "mean time from healing one fault to injecting the next", 1e6, 3600e9),                           \
      FLAG("fault-duration", FLAG_DURATION, duration_ns, "TIME", "mean duration of a fault", 1e6, 3600e9)

#define COMMAND_FLAGS(inject, heal)                                                                          \
  FLAG("inject", FLAG_STRING, inject, "COMMAND",                                                             \
       "shell command that starts the fault command (docs/how-to/fault-commands.md)", 0, 0),                 \
      FLAG("heal", FLAG_STRING, heal, "COMMAND",                                                             \
           "shell command that ends that fault; it also runs after an interruption", 0, 0)

#define SEQUEL_FLAGS(follow_ups, until_failover_ns)                                                          \
  FLAG("follow-up", FLAG_STRING, follow_ups, "FAULTS",                                                       \
       "hit a node again with one of these faults soon after a random fault or an election, "                \
       "or skew clocks as a partition begins",                                                               \
       0, 0),                                                                                                \
      FLAG("until-failover", FLAG_DURATION, until_failover_ns, "TIME",                                       \
           "hold each random fault on the primary until another node takes over, for at most this long",     \
           1e6, 86400e9)

#define HOLD_ISOLATED_FLAG(limit_ns)                                                                                                                                              \
  FLAG(                                                                                                                                                                           \
      "hold-isolated", FLAG_DURATION, limit_ns, "TIME",                                                                                                                           \
      "if a node acknowledges writes while it is cut off, hold that partition until a failover, for at most this long (default in a run: 60s, unless --fault-duration is given)", \
      1e6, 86400e9)

#define ROUNDS_FLAG(rounds)                                                                                     \
  FLAG(                                                                                                         \
      "rounds", FLAG_STRING, rounds, "LIST",                                                                    \
      "instead of random faults, repeat this sequence of majorities, as in ahead:partition,leader:pause:+kill", \
      0, 0)

#define PLACE_FLAGS(places, synced_start)                                                                    \
  FLAG(                                                                                                      \
      "places", FLAG_STRING, places, "FILE",                                                                 \
      "crash first at the places that this earlier result has not covered (docs/reference/crash-points.md)", \
      0, 0),                                                                                                 \
      FLAG("synced-start", FLAG_BOOL, synced_start, NULL,                                                    \
           "no power loss takes what the nodes wrote in their first start", 0, 0)

#define SPEED_MAX 64
#define SPEED_FLAG(speed, help) FLAG("speed", FLAG_INT, speed, "N", help, 1, SPEED_MAX)

#define RUN_TIME_FLAGS(speed, lead_ns, last_stop_ns)                                                         \
  SPEED_FLAG(                                                                                                \
      speed,                                                                                                 \
      "run all clocks of the system N times as fast until the last heal (default 1; a search learns it)"),   \
      FLAG("lead", FLAG_DURATION, lead_ns, "TIME", "with --speed, start the clocks this far ahead", 0,       \
           86400e9),                                                                                         \
      FLAG("last-stop", FLAG_DURATION, last_stop_ns, "TIME",                                                 \
           "time for the nodes to exit at the end of the run (default: the description's stop)", 1e6, 600e9)

/* Returns ERR_BAD_INPUT, with the reason, if some part of the system would keep the true time. */
int cluster_settings_check_speed(const struct cluster_settings *settings, struct error *error);

/* Validates the settings, resolves names and fills in defaults. Returns ERR_BAD_INPUT for invalid or
 * conflicting flags, and other errors if this machine lacks something. */
int cluster_settings_check(struct cluster_settings *settings, struct error *error);

/* Warns on standard error if the system has `access open` and its nodes run outside a sandbox. */
void cluster_settings_warn_of_access(const struct cluster_settings *settings, const char *program);

/* Like cluster_settings_check(), but does not look for the master's program. */
int cluster_settings_resolve(struct cluster_settings *settings, struct error *error);

/* Rejects flags that apply only to the reference master. Returns ERR_BAD_INPUT if any flag in the
 * NULL-terminated list `names` was given. `object` and `usual` are as in words_add_flags(). */
int refuse_master_flags(const struct cluster_settings *settings, const struct flag *flags, size_t count,
                        const char *const *names, const void *object, const void *usual, struct error *error);

/* Checks the key `faults` of a description. An error has its line. */
int cluster_settings_check_faults(const struct system_description *system, struct error *error);

/* Resolves only the system, the hosts and the number of nodes. cluster_settings_check() includes this
 * step. */
int cluster_settings_nodes(struct cluster_settings *settings, struct error *error);

/* Only loads the system, and adds its actions to the catalogue of faults. */
int cluster_settings_system(struct cluster_settings *settings, struct error *error);

/* Converts the flags to a struct cluster_hosts, which points into `flags`. */
struct cluster_hosts host_flags_hosts(const struct host_flags *flags);

/* Stores in `path` the path of `given` or, if that is NULL, of the program `name` in the directory of the
 * running executable. Returns ERR_NOT_FOUND with advice if the file is not executable. */
int find_program(const char *given, const char *name, const char *flag, char *path, size_t size,
                 struct error *error);

const char *provider_name(enum provider provider);

#endif

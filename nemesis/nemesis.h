/* nemesis.h: the public header of nemesis/, which runs the nodes of a cluster and injects faults into them.
 *
 * There are three layers: a *sandbox* (namespaces that keep everything away from the host), a *cluster* (the
 * node processes and their network, created by a provider) and the *nemesis* (a seeded planner and the code
 * that injects its faults). Faults affect only what the cluster created. */
#ifndef ASSAY_NEMESIS_H
#define ASSAY_NEMESIS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <uv.h>

#include "base/containers/words.h"
#include "nemesis/schedule/faults.h"

/* ---- Sandbox ---- */

/* Runs `body` in new mount, pid and network namespaces, and in a new user namespace unless the caller is
 * root. The sandbox has its own /proc, a tmpfs on /run and a working loopback. `body` is the child of a small
 * pid 1 that reaps orphans. When `body` returns or the caller is killed, even by SIGKILL, that process kills
 * all others and aborts their FUSE connections, and the kernel releases every namespace, mount, link and
 * firewall rule.
 *
 * Blocks until the sandbox ends. The sandbox is a separate session, so Ctrl-C reaches only the caller. The
 * first SIGINT, SIGTERM or SIGHUP that the caller receives is forwarded to `body` alone (SIGHUP as SIGTERM).
 * Another signal at least a second later kills everything at once. *status receives the exit code of `body`,
 * or 128 + the signal that killed it or the sandbox. Returns ERR_UNSUPPORTED, with the reason and the fix, if
 * this machine does not allow sandboxes. Returns ERR_TIMEOUT, with *status set, if processes
 * remain that SIGKILL does not end; the caller must then not touch their files. `on_started`, which may be
 * NULL, receives the pid (in the caller's namespace) to pass to sandbox_join(). The caller must be
 * single-threaded. */
int sandbox_run(int (*body)(void *context), void *context, void (*on_started)(void *context, pid_t pid),
                int *status, struct error *error);

/* Like sandbox_run(), but without namespaces. `body` runs in a process with its own session, which ends when
 * the caller does. Processes that `body` starts are killed only if it dies of a signal or returns
 * SANDBOX_KILLED. */
#define SANDBOX_KILLED (128 + SIGKILL)
int sandbox_run_unisolated(int (*body)(void *context), void *context, int *status, struct error *error);

/* Joins the user, network and mount namespaces of a sandbox's pid 1, so that a command can reach the cluster
 * inside. The working directory is kept. The caller must be single-threaded. Returns ERR_NOT_FOUND if the
 * sandbox no longer exists. Does nothing if the caller is already in that sandbox. */
int sandbox_join(pid_t pid, struct error *error);

/* Returns 0 if sandboxes work on this machine, or ERR_UNSUPPORTED with the reason and the fix. */
int sandbox_supported(struct error *error);

/* Maps the caller's ids, and no others, into the user namespace that it has just entered. A process may do
 * that without a setuid helper. Returns 0, or -1 with errno set. */
int sandbox_map_user(uid_t inside_uid, gid_t inside_gid, uid_t outside_uid, gid_t outside_gid);

/* Returns 0 if a sandbox can abort its FUSE connections, or ERR_UNSUPPORTED with the reason and the fix. */
int sandbox_can_abort_fuse(struct error *error);

/* ---- Cluster ---- */

enum provider { PROVIDER_NETNS, PROVIDER_HOST, PROVIDER_SSH };

/* The kind of link that connects the nodes of PROVIDER_NETNS. */
enum link_kind {
  LINK_AUTO, /* The cheapest kind that supports the selected faults. */
  LINK_VETH, /* veth pairs on a bridge. Traffic shaping needs the kernel's sch_netem. */
  LINK_TAP,  /* TAP devices and a user-space switch. Always supports traffic shaping and capture. */
};

/* How to reach the hosts of PROVIDER_SSH. The struct does not own the strings. */
struct cluster_hosts {
  const char *const *hosts; /* NULL-terminated, one per node: "n1=[user@]host[:port][,address]". */
  const char *ssh;          /* The ssh program, or one with the same arguments; NULL for "ssh". */
  const char *config;       /* Configuration file for ssh -F; NULL for none. */
  const char *agent; /* Remote command line of the agent; NULL for "assay agent", through sudo if needed. */
  bool own_clocks;   /* Each host is a separate machine whose clock Assay may change. */
  const char *directory; /* Remote parent of the node directories; NULL for /var/lib/assay. */
};

/* Returns 0 if every node has a host with a known address, or ERR_BAD_INPUT with the fix. */
int cluster_check_hosts(const struct cluster_hosts *hosts, size_t nodes, struct error *error);

/* Returns true if the node has a host with a known address. */
bool cluster_has_host(const struct cluster_hosts *hosts, size_t node);

/* Builds the command that collects or deletes the files left on a node's host after the cluster has ended.
 * The command writes them to standard output as a tar archive or, with `remove`, deletes them. */
int cluster_leftovers_command(const struct cluster_hosts *hosts, uint64_t cluster_id, size_t node,
                              bool remove, struct words *command, struct error *error);

/* A small file that is passed to every node. */
struct cluster_file {
  const char *flag; /* Argument that precedes the path on the node's command line. NULL ends the list. */
  /* Absolute local path. On a remote host, the copy is next to the node's data and only root can read it. */
  const char *path;
};

struct cluster_options {
  enum provider provider;
  enum link_kind link;
  const char *pcap; /* File in which to capture node and client traffic (implies TAP links). May be NULL. */
  uint64_t seed;    /* Seed for the random effects on shaped links. */
  unsigned
      /* CAPABILITY_BITs that the selected faults need. Costly capabilities are set up only if listed. */
      needs;
  /* If it is above 1, all clocks run that many times as fast until the last heal. Only for local nodes. */
  int64_t speed;
  int64_t lead_ns; /* With such a speed, the clocks begin this far ahead. */
  size_t nodes;    /* Number of nodes, from 1 to CLUSTER_NODES_MAX. */
  /* The system to run; NULL for the reference master. Must outlive the cluster. */
  const struct system_description *system;
  /* `variables` holds extra variables for the system's commands, as a NULL-terminated list of "NAME=value"
   * strings; may be NULL. `old` is a second such list, added only for a node that runs the older build; NULL
   * if there is no older build. */
  const char *const *variables, *const *old;
  const char *inject,
      *heal;                /* The commands of the fault `command`, or NULL. They must outlive the cluster. */
  const char *directory;    /* Parent of nodes/<name>/, which holds a node's data/, log and crash files. */
  const char *const *extra; /* Extra arguments for every node, NULL-terminated. May be NULL. */
  /* Files for every node, at most CLUSTER_FILES_MAX; a NULL `flag` ends the list. May be NULL. */
  const struct cluster_file *files;
  uint64_t cluster_id;        /* Passed to the nodes in the variable RUN. If it is 0, they get 1. */
  struct cluster_hosts hosts; /* Only for PROVIDER_SSH. */
  bool counts_traffic;        /* Only for PROVIDER_NETNS: enable cluster_count_traffic(). */
  bool keep; /* Only for PROVIDER_SSH: keep the remote files, so that the cluster can be restarted. */
};

enum node_state { NODE_STOPPED, NODE_RUNNING, NODE_PAUSED, NODE_DIED /* exited unexpectedly */ };

struct cluster;

/* Returns NULL if the cluster has the capability, or a human-readable reason and fix if it does not. */
const char *cluster_lacks(const struct cluster *cluster, enum capability capability);
/* Returns why clock faults cannot reach the programs that bypass the shim, or NULL. It is known only for a
 * cluster that needs CAN_CLOCK. */
const char *cluster_lacks_clock_tracer(const struct cluster *cluster);

/* A cluster with a `speed` has this file in its directory, from which client programs read its time. */
#define CLIENT_CLOCK_FILE "client-clock"

/* Gives that time to all programs that the caller starts from now on. The caller keeps the true time, and
 * must close `*clock` even after an error. */
struct client_clock;
int client_clock_open(const char *directory, const struct system_description *system,
                      struct client_clock **clock, struct error *error);
void client_clock_close(struct client_clock *clock); /* Accepts NULL. */

/* ---- Members of the journal ---- */

enum member_role { MEMBER_ROLE_NONE, MEMBER_ROLE_STANDBY, MEMBER_ROLE_VOTER };

/* The membership as one node reports it. Nodes are identified by index. */
struct members {
  int leader;     /* Index of the leader, or -1 if unknown. */
  uint64_t index; /* Log index of the entry that defines this membership. */
  bool committed; /* If false, that entry may still be rolled back. */
  enum member_role member_roles[CLUSTER_NODES_MAX];
};

enum members_verb {
  MEMBERS_LOOK,
  MEMBERS_ADD,
  MEMBERS_PROMOTE,
  MEMBERS_DEMOTE,
  MEMBERS_REMOVE,
  MEMBERS_ELECT
};

struct members_request {
  enum members_verb verb;
  size_t node;         /* The node that the request is about. */
  const char *address; /* For MEMBERS_ADD: HOST:PEER_PORT:CLIENT_PORT. Valid only during the call. */
};

struct members_answer {
  bool done;           /* The request succeeded. If false, it failed or its outcome is unknown. */
  const char *message; /* Human-readable reason for a failure. Valid only during the call. */
  struct members members;
};

typedef void members_callback(void *context, const struct members_answer *answer);

/* The interface through which the nemesis sends membership requests. The cluster's owner implements it,
 * because the nemesis does not know the masters' protocol. */
struct members_interface {
  void *context;
  /* Sends a request to the node with index `asked`. The callback is called exactly once, from the loop,
   * within about 15 s, and always before the cluster is freed. */
  void (*ask)(void *context, size_t asked, const struct members_request *request, members_callback *callback,
              void *callback_context);
};

/* Creates the cluster's network without starting any node. With PROVIDER_NETNS, returns ERR_UNSUPPORTED
 * outside a sandbox. */
int cluster_new(uv_loop_t *loop, const struct cluster_options *options, struct cluster **cluster,
                struct error *error);
/* Kills every node and releases all resources. The loop must run once more to close the handles. */
void cluster_free(struct cluster *cluster);

/* Registers a sidecar, which cluster_start_sidecars() starts: a service that the masters need, which runs in
 * a node's network namespace and listens on `port` (the same for all sidecars). It runs in `directory` and
 * writes its output to `log` there. Link faults affect it, and so do ZooKeeper faults if every initial node
 * has a sidecar. It ends with the cluster. Returns ERR_UNSUPPORTED with PROVIDER_SSH. */
int cluster_add_sidecar(struct cluster *cluster, size_t node, int port, char *const *argv,
                        const char *directory, struct error *error);
/* Starts the sidecars that cluster_add_sidecar() added and that are not running. */
int cluster_start_sidecars(struct cluster *cluster, struct error *error);
/* Receives the name of a worker that exited unexpectedly, such as "n1-worker", and how it exited. */
typedef void worker_crash_callback(void *context, const char *name, const char *reason);
/* Adds a worker to a local node of the reference master that has not started yet. `argv` runs assay-worker,
 * without --data and --listen. The worker uses the node's network and disk, and starts, pauses and ends with
 * the node's master. No fault corrupts or wipes its files. Its log is nodes/<name>/log. */
int cluster_add_worker(struct cluster *cluster, size_t node, char *const *argv,
                       worker_crash_callback *crashed, void *context, struct error *error);
/* Returns the "host:port" of the node's worker, or NULL if it has none. */
const char *cluster_worker_address(const struct cluster *cluster, size_t node);
/* Creates a directory that all masters share, unless it exists. Stores in `*seen` the path that the masters
 * use for it from their working directories; the caller frees it. If the options need CAN_STORE, each master
 * gets its own mount of the directory where possible; otherwise cluster_lacks() returns the reason. */
int cluster_share(struct cluster *cluster, const char *directory, char **seen, struct error *error);
/* Reserves a loopback port for the lifetime of the cluster. */
int cluster_reserve_port(struct cluster *cluster, int *port, struct error *error);
/* Adds an argument for every node that starts from now on. The string is copied. */
void cluster_add_argument(struct cluster *cluster, const char *argument);

/* Sets the interface for membership requests, or removes it if NULL; a pending request still completes.
 * Without an interface, the cluster lacks CAN_MEMBERS. */
void cluster_set_members_interface(struct cluster *cluster, const struct members_interface *interface);

/* Returns why no cluster of this system can have one of CAPABILITIES_OF_MEMBERS, or NULL. */
const char *system_lacks_members(const struct system_description *system, size_t nodes,
                                 enum capability capability);

/* Returns the total number of nodes: the initial nodes, followed by the spare nodes (CAN_SPARE), which are
 * not started until a fault adds them to the membership. */
size_t cluster_size(const struct cluster *cluster);
size_t cluster_initial_size(const struct cluster *cluster);
/* Returns the number of nodes that clients connect to. These nodes have the lowest indexes. */
size_t cluster_serving_nodes(const struct cluster *cluster);
/* Puts the variables that all clients share into the environment of this process, for
 * system_client_command(). */
void cluster_export_variables(const struct cluster *cluster);
/* Returns true if the node should be running and be a member. Returns false for a spare node that has not
 * joined, and for a node that is temporarily removed. */
bool cluster_node_serves(const struct cluster *cluster, size_t node);
const char *cluster_node_name(const struct cluster *cluster, size_t node); /* For example "n1". */
/* For example "10.23.0.1:7400". */
const char *cluster_client_address(const struct cluster *cluster, size_t node);
const char *cluster_node_role(const struct cluster *cluster,
                              size_t node); /* NULL if the system has no roles. */
const char *cluster_node_directory(const struct cluster *cluster, size_t node);
enum node_state cluster_node_state(const struct cluster *cluster, size_t node);
int cluster_node_exit_status(const struct cluster *cluster,
                             size_t node); /* The wait() status of a node that died. */
/* Formats a wait() status as text, such as "exit status 3" or "signal 6 (Aborted)". */
void process_describe_end(int wait_status, char *out, size_t size);
/* Returns the reason why the node's host is unreachable, or NULL if it is reachable. */
const char *cluster_node_lost(const struct cluster *cluster, size_t node);
pid_t cluster_node_pid(const struct cluster *cluster, size_t node);
/* Returns the command line of a shell command that inspects a node. It has the variables of an action, and
 * runs as this process's user. */
struct words cluster_inspection_command(const struct cluster *cluster, size_t node, const char *command);
/* Sets the callback, which may be NULL, that is called when a node crashes or its host becomes unreachable.
 * Any exit that the cluster did not request counts as a crash. */
void cluster_watch(struct cluster *cluster, void (*died)(void *context, size_t node), void *context);

/* Sets the callback, which may be NULL, that cluster_stop() calls before it kills a node that did not exit in
 * time after SIGTERM. */
void cluster_watch_hung(struct cluster *cluster, void (*hung)(void *context, size_t node), void *context);

/* Starts a node. Does nothing and returns 0 if the node is meant to stay down, such as a spare node that has
 * not been added. */
int cluster_start(struct cluster *cluster, size_t node, struct error *error);
/* Sends SIGKILL and waits for the exit. */
int cluster_kill(struct cluster *cluster, size_t node, struct error *error);
/* Sends SIGTERM to each node i that has a process and for which nodes[i] is true. Waits for the time that the
 * description's `stop` key sets, and then kills those that have not exited. For the reference master, having
 * to kill a node returns ERR_TIMEOUT, and an exit status other than 0 is a crash. For other systems only a
 * fatal signal such as SIGABRT is a crash. */
int cluster_stop_many(struct cluster *cluster, const bool *nodes, struct error *error);
/* Does the same for all nodes, but waits for at most `stop_ns`. */
int cluster_stop_all(struct cluster *cluster, int64_t stop_ns, struct error *error);
int cluster_stop(struct cluster *cluster, size_t node, struct error *error);
int cluster_pause(struct cluster *cluster, size_t node, struct error *error); /* Sends SIGSTOP. */
int cluster_resume(struct cluster *cluster, size_t node, struct error *error);
/* Replaces the partition: hears[a * nodes + b] is true if packets from b reach a. Links to clients are never
 * cut. If all entries are true, Assay's firewall table is removed. Returns ERR_UNSUPPORTED with
 * PROVIDER_HOST. */
int cluster_set_links(struct cluster *cluster, const bool *hears, struct error *error);
/* Restores all links between nodes. */
int cluster_open_links(struct cluster *cluster, struct error *error);
/* Returns "veth", "netem" (veth with kernel traffic shaping) or "tap", or NULL if Assay did not create the
 * links. */
const char *cluster_link_kind(const struct cluster *cluster);
/* Stores the number of Assay's firewall rules in the kernel, and the number of packets they have dropped
 * since they were set. */
int cluster_count_rules(struct cluster *cluster, size_t *rules, uint64_t *dropped, struct error *error);
/* Stores the bytes that each node has received from the others. Returns false if they are not counted. */
bool cluster_count_traffic(struct cluster *cluster, uint64_t *bytes);
/* Returns true if the kernel reports none of Assay's firewall rules and no traffic shaping. */
bool cluster_links_clear(struct cluster *cluster, struct error *error);

/* Returns a warning if the nodes have simulated disks that cannot receive sync(2) and syncfs(2), or NULL. */
const char *cluster_disk_warning(const struct cluster *cluster);
/* Returns the name of a node's call that the file system under the simulated disks lacks, or NULL. */
const char *cluster_lacking_disk_call(const struct cluster *cluster);
/* Returns an error if a simulated disk or the shared store has failed, as for lack of space. No node can
 * start after that. */
int cluster_check_disks(struct cluster *cluster, struct error *error);
/* Kills all nodes at once, including those that wait for a disk that has failed. */
void cluster_kill_all(struct cluster *cluster);

/* -- Agent (`assay agent`): runs on a node's host for a PROVIDER_SSH cluster ----------------------------- */

/* Serves the cluster's requests on standard input and output. Returns an exit code. */
int agent_run(void);

/* The remote side of cluster_leftovers_command(). Writes the directory that the last cluster left to standard
 * output as a tar archive, or removes it. Returns an exit code. */
int agent_collect(const char *directory, bool remove);

/* -- Nemesis (`assay nemesis`): a separate process that shares one loop with the cluster ----------------- */

struct nemesis_options {
  /* Fault list; see fault_list_check(). */
  const char *families;
  uint64_t seed;       /* The same seed plans the same faults in the same order. */
  int64_t interval_ns; /* Mean time from a heal to the next fault; 0 for the default of 1.8 s. */
  int64_t duration_ns; /* Mean duration of a fault; 0 for the default of 2.4 s. */
  int64_t failover_wait_ns, until_failover_ns; /* See struct schedule_options. */
  int64_t hold_isolated_ns;                    /* Likewise */
  const char *asked;      /* The names that must take effect; see nemesis_finish(). May be NULL. */
  const char *follow_ups; /* See fault_follow_ups_check(). May be NULL. */
  /* A plan of rounds (schedule/rounds/round.h), or NULL. They replace the random faults, stay within
   * `families`, and wait for their events for up to `duration_ns`. */
  const char *rounds;
  int64_t load_ns; /* The time over which an upgrade in `families` is spread */
  /* NULL-terminated list of strings such as "FAULTS=30s"; may be NULL. The faults that a string names are
   * taken out of the normal rotation and injected at that mean interval. */
  const char *const *paces;
  const char
      /* Path of a schedule to run in addition to the random faults (docs/reference/faults-and-schedules.md).
         May be NULL. */
      *schedule;
  const char *history; /* Path of the history file for this nemesis's own events. */
  const char *places;  /* Path of a result whose crash points this run continues. May be NULL. */
  bool synced_start;   /* What the nodes have written when the faults start is durable. */
  /* Emit the "unavailable" event, which lists the selected faults that cannot be injected. */
  bool report_unavailable;
};

/* Stores in `*needs` the CAPABILITY_BITs that the faults of a schedule file need. */
int nemesis_schedule_needs(const char *path, size_t nodes, unsigned *needs, struct error *error);

/* Returns ERR_BAD_INPUT if the schedule cannot be read, or if the schedule, the fault list or a pace aims a
 * fault at a role that the system does not have or that does not suit the fault, or if the rounds are
 * malformed or go beyond the fault list. Apart from their roles, the fault list and the paces must already be
 * valid. */
int nemesis_check_roles(const struct system_description *system, size_t nodes,
                        const struct nemesis_options *options, struct error *error);

/* Returns the roles of a cluster of this size, as in struct facts. */
struct roles nemesis_roles_of(const struct system_description *system, size_t nodes);

/* Returns true if the nodes of this system create entries in the machine's /tmp or /dev/shm. */
bool nemesis_shares_temporary(const struct system_description *system);

/* Returns the rows of places in a result or a search's summary, or NULL with ERR_BAD_INPUT. */
struct json_t *nemesis_read_places(const char *path, struct error *error);

/* Calls `visit` for each entry of a schedule in a file. Entries are numbered from 1. `obstacle` is NULL
 * unless the entry's trigger cannot be observed. */
typedef void schedule_visitor(void *context, size_t entry, const struct fault_description *fault,
                              bool optional, const char *obstacle);
int nemesis_schedule_visit(const char *path, const struct cluster *cluster, schedule_visitor *visit,
                           void *context, struct error *error);

/* Returns true, with the cause and the fix in `why`, if a nemesis would skip the fault of that name on this
 * cluster whenever it is due. The name must be in the catalogue. The nodes need not be running. */
bool nemesis_cannot_inject(const struct cluster *cluster, const char *fault, struct error *why);

/* For the commands on an external system, this variable has the number of an inherited SOCK_SEQPACKET socket.
 * Each request on it gets a struct error as its response, when the user's command has ended. */
#define FAULT_COMMANDS_SOCKET "ASSAY_FAULT_COMMANDS"
struct fault_command_request {
  bool heals;
  size_t node;   /* The index of the target of an injection. */
  size_t action; /* The number of the system's action, from 1; 0 for --inject. */
};

struct nemesis;

/* Creates a nemesis. It calls `event` for everything that happens, with one JSON object as NUL-terminated
 * text that is valid during the call. Every event has "time_ns".
 *
 * {"event": "fault"} has these members:
 *
 *   phase     "installed", "act" (the next action of a multi-step fault, such as partition-stalled),
 *             "healed", "skipped", or "stuck" (a heal failed; it is retried until nemesis_stop() gives up)
 *   fault, family
 *   number    the same for all phases of one injection
 *   targets   ["n1"]
 *   grudge    partitions only. {"n1": ["n2"]} means that n1 drops the packets from n2
 *   links     {"n1": ["n2"]} means that packets from n1 to n2 are shaped
 *   numbers   the parameters, such as {"delay_ms": …}
 *   seen      when installed: {"primary": "n2", "operation": …, "log-index": …, "term": …, "election": …,
 *             "snapshot": …, "since_election_ms": …}
 *   install_began_ns  when installed in one step: the time before which the fault had no effect
 *   began_ns  when installed or skipped after several steps: the start time, to which "seen" then refers
 *   admin     true beside "began_ns" for an operator's work, which affects the system from then on
 *   step      for an act: its number
 *   crash     for the act in which a crash point crashes: {"node", "place", "preceding"}
 *   trigger   for an entry that waits for a line of a log: that entry
 *   evidence  when healed: the measured effects, such as {"packets_dropped": …}
 *   heal_began_ns  when healed: the time until which the fault was fully in place
 *   no_effect when healed: why the fault had no effect, if the evidence shows that
 *   awaited_failover  true when healed, if a node wrote while it was cut off and none took over in time
 *   drift_ended_ns  when a drift is healed: the time at which the clock began its return
 *   reason    when skipped or stuck, and for an act that failed
 *   lacking   true when skipped because the cluster does not support the fault
 *   told      for a scripted fault: its entry number in the schedule, from 1
 *   optional  true if that entry is optional
 *   follow_up true if the fault follows another one, or an election
 *   round     the number of its round, if it has one
 *   bounce    true if its targets only restart at the change of round
 *
 * Schedule entries that are still pending when fault injection ends are reported as skipped.
 *
 * {"event": "unrestored", "reason": …} reports that the user's commands have not brought back the initial
 * members.
 *
 * {"event": "node", "node": "n2", "state": …, "reason": "signal 6 (Aborted)"} reports a node's state: "died",
 * "ended" (an exit that an active fault allows), "lost" (its host is unreachable, which ends the run) or
 * "restarted". A node that dies unexpectedly is reported at once and restarted when the next fault is healed.
 * "started_ns" is the time of the node's last start.
 *
 * {"event": "unavailable", "faults": {FAULT: reason}} lists selected faults that cannot be injected.
 *
 * {"event": "round", "number": 1, "listed": 1, "round": "leader:kill", "began_ns": …, "snapshot_ms": …,
 * "cut_short": true} ends a round; see struct played_round.
 *
 * {"event": "asked", "faults": [NAME]} lists the names in `asked` that can be injected.
 *
 * {"event": "places", "places": […], "full": false} has the coverage of crash points at
 * the end.
 *
 * {"event": "true-rate", "unreached": …, "doubt": …} ends fast time. "unreached" says why some clock did not
 * run fast, and "doubt" why fast time may explain wrong data. Both are absent if there is no such reason.
 *
 * {"event": "error", "message": …} reports a harness failure: the history cannot be written.
 *
 * The nemesis replaces the cluster's cluster_watch() callback. The cluster must outlive the nemesis. */
int nemesis_new(uv_loop_t *loop, struct cluster *cluster, const struct nemesis_options *options,
                void (*event)(void *context, const char *json), void *context, struct nemesis **nemesis,
                struct error *error);
/* The caller uses these two functions to pass in a node's state, and the total number of client operations
 * that have completed with ok. Node state is used to choose targets. Both can trigger faults that wait for an
 * event. */
void nemesis_note_node(struct nemesis *nemesis, size_t node, const struct node_facts *facts);
void nemesis_note_operations(struct nemesis *nemesis, uint64_t operations);
/* Reports that the node has acknowledged a write that was invoked at this time. */
void nemesis_note_write(struct nemesis *nemesis, size_t node, int64_t invoked_ns);
/* Returns true while a fault waits for an event or has a further action scheduled. The caller should then
 * call nemesis_note_node() more often. */
bool nemesis_is_watching(const struct nemesis *nemesis);

/* Manual control. nemesis_install() installs the fault in `entry`, a schedule entry in JSON, which is due at
 * once if it has no time. nemesis_heal() heals the fault with that number, or all faults if it is 0. Either
 * may still be in progress on return; see nemesis_progress(). */
int nemesis_install(struct nemesis *nemesis, const char *entry, uint64_t *number, struct error *error);
int nemesis_heal(struct nemesis *nemesis, uint64_t number, struct error *error);
/* Returns 1 while the fault with that number (any fault if 0) is being installed or healed. Otherwise returns
 * 0, or an error with the reason if the fault was skipped. */
int nemesis_progress(const struct nemesis *nemesis, uint64_t number, struct error *error);
/* Returns the current state as JSON text, which the caller frees: {"faults": [as in events, with "since_ms"],
 * "nodes": [{"node", "state", "pid"}]}. */
char *nemesis_describe(const struct nemesis *nemesis);
void nemesis_start(struct nemesis *nemesis);
/* Starts or resumes every node that is not running, unless an active fault keeps it down or it is meant to
 * stay down. May also be called after nemesis_stop(). */
void nemesis_revive(struct nemesis *nemesis);
/* Leaves the active faults and the nodes as they are, until nemesis_stop(). */
void nemesis_hold(struct nemesis *nemesis);
/* Ends the random faults as soon as they have done what was asked (schedule/overtime.h). Emits {"event":
 * "overtime", "reason": …} for each reason to go on, and then {"event": "finished"}. Call nemesis_stop()
 * after that, or earlier to give up. */
void nemesis_finish(struct nemesis *nemesis);
/* Emits {"event": "traffic", "bytes": […]}: what each serving node has received from the other nodes so far.
 * That also happens when the faults start, and before the first one. Does nothing without `counts_traffic`.
 */
void nemesis_report_traffic(struct nemesis *nemesis);
/* Stops injecting faults, heals the active ones, starts every node that is not running, and verifies the
 * result with the kernel. Then calls `healed` from the loop with status 0, or with an error that says what
 * could not be undone. May be called only once. */
void nemesis_stop(struct nemesis *nemesis,
                  void (*healed)(void *context, int status, const struct error *error), void *context);
/* Returns how long nemesis_stop() goes on after the last event of a fault. */
int64_t nemesis_stop_limit_ns(const struct system_description *system);
/* nemesis_stop() waits until drifted clocks show the true time, and emits {"event": "awaiting-clocks"} every
 * second meanwhile. It also completes an upgrade, and has removed nodes added again. This turns all that off,
 * for a cluster that is about to end. */
void nemesis_abandon_clocks(struct nemesis *nemesis);
/* Closes the history and frees the nemesis, which may be NULL. It heals nothing, so call nemesis_stop()
 * before or cluster_free() afterwards. The loop must run once more to close the handles. */
void nemesis_free(struct nemesis *nemesis);

#endif

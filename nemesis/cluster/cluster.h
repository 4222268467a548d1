/* cluster.h: the internal cluster interface of nemesis/: nodes, and the providers that run them. */
#ifndef ASSAY_NEMESIS_CLUSTER_CLUSTER_H
#define ASSAY_NEMESIS_CLUSTER_CLUSTER_H

#include <stdint.h>
#include <uv.h>

#include "nemesis/admin/job.h"
#include "nemesis/clock/clock.h"
#include "nemesis/cluster/limit.h"
#include "nemesis/cluster/node.h"
#include "nemesis/disk/disk.h"
#include "nemesis/link/link.h"
#include "nemesis/nemesis.h"
#include "nemesis/share/share.h"
#include "systems/description.h"

#define ADDRESS_SIZE 32
#define NODE_NAME_SIZE 8
#define CLUSTER_FILES_MAX 4

_Static_assert(SYSTEM_NODES_MAX == CLUSTER_NODES_MAX, "descriptions and clusters have the same limit");

struct cluster;
struct local; /* Private to provider/local.c. */

/* A provider's operations: everything that depends on where the nodes run. `node` is a node index. */
struct provider_functions {
  const char *name; /* Name for messages, such as "netns". */
  /* Sets every node's host and ports, and `cluster->provider`. If it fails, `close` is not called. */
  int (*open)(struct cluster *cluster, const struct cluster_options *options, struct error *error);
  void (*close)(struct cluster *cluster);
  /* Returns NULL if the provider has the capability, or the reason why not. Called only for capabilities that
   * the functions below implement. */
  const char *(*lacks)(const struct cluster *cluster, enum capability capability);

  /* Process control. These work like the functions in node.h, which local providers use
   * (provider/local.h). */
  int (*start)(struct cluster *cluster, size_t node, char *const *argv, struct error *error);
  int (*signal)(struct cluster *cluster, size_t node, int number, struct error *error);
  int (*await_stopped)(struct cluster *cluster, size_t node, int timeout_ms, struct error *error);
  int (*await_end)(struct cluster *cluster, size_t node, int timeout_ms, struct error *error);
  /* Reaps a process that has exited and returns its wait() status. */
  int (*reap)(struct cluster *cluster, size_t node);
  /* Returns a descriptor that becomes readable when the process exits. The provider owns it. */
  int (*end_fd)(const struct cluster *cluster, size_t node);

  /* Returns why the node's host is unreachable, or NULL. The function is NULL if the provider has no remote
   * hosts. */
  const char *(*lost)(const struct cluster *cluster, size_t node);

  /* Links. These functions are NULL if the provider does not support them. */
  int (*set_links)(struct cluster *cluster, const bool *hears, struct error *error);
  int (*count_rules)(struct cluster *cluster, size_t *rules, uint64_t *dropped, struct error *error);
  bool (*count_traffic)(struct cluster *cluster, uint64_t *bytes);
  const char *(*link_kind)(const struct cluster *cluster);
  int (*shape_links)(struct cluster *cluster, const struct link_shape *shape, const bool *shaped,
                     struct error *error);
  int (*count_shapes)(struct cluster *cluster, size_t *shaped, struct link_counters *counters,
                      struct error *error);

  /* Clocks. Called only if the cluster has CAN_CLOCK. */
  int (*set_clock)(struct cluster *cluster, size_t node, const struct clock_setting *setting,
                   struct error *error);
  int (*get_clock)(struct cluster *cluster, size_t node, struct clock_setting *setting, struct error *error);
  bool (*ignores_clocks)(const struct cluster *cluster); /* NULL if every program sees the clocks. */

  /* Disks (see disk/disk.h). Called only if the cluster has CAN_DISK. */
  int (*set_disk)(struct cluster *cluster, size_t node, const struct disk_fault *fault, struct error *error);
  int (*lose_power)(struct cluster *cluster, size_t node, const struct disk_loss *loss, struct error *error);
  bool (*can_rot)(const struct cluster *cluster, size_t node, const struct disk_rot *rot,
                  struct error *error);
  int (*rot_disk)(struct cluster *cluster, size_t node, const struct disk_rot *rot, struct error *error);
  int (*restore_disk)(struct cluster *cluster, size_t node, struct error *error);
  const char *(*disk_warning)(const struct cluster *cluster);
  const char *(*lacking_disk_call)(const struct cluster *cluster);
  int (*check_disks)(struct cluster *cluster, struct error *error);
  int (*count_disk)(struct cluster *cluster, size_t node, struct disk_counters *counters,
                    struct error *error);

  /* Empties the data directory of a node that is not running, except for the files of its worker. */
  int (*wipe)(struct cluster *cluster, size_t node, struct error *error);

  /* Limits a running process. Called only if the cluster has CAN_LIMIT. */
  int (*set_limit)(struct cluster *cluster, size_t node, enum limit limit, double more, struct error *error);
};

extern const struct provider_functions provider_netns;
extern const struct provider_functions provider_host;
extern const struct provider_functions provider_ssh;

struct cluster_node {
  struct cluster *cluster;
  size_t index;
  char name[NODE_NAME_SIZE];
  char host[ADDRESS_SIZE];
  int peer_port, client_port, extra_port;
  char *client_address; /* host:client_port */
  char *directory;      /* Absolute path, such as …/nodes/n1. */
  char *home;           /* The node's directory on its remote host; NULL if the node uses `directory`. */
  enum node_state state;
  pid_t pid;          /* Process id on the node's host; -1 if there is no process. */
  int64_t started_ns; /* Monotonic time of its last start, or 0. */
  int64_t log_offset; /* Size of its log before that start. */
  bool has_run; /* The node has been started before, possibly by an earlier cluster in the same directory. */
  bool old_build;      /* The next start uses the old build. */
  uint64_t image;      /* A hash of the digest of the image of its last start, or 0 */
  bool awaits_upgrade; /* It has had no other build. */
  bool off;            /* The node should not run, and cluster_start() ignores it. */
  /* The node starts with the description's `join` command, so it learns the membership from the others. */
  bool joins;
  /* The process was alive when it was sent SIGKILL (`killed`) or SIGTERM (`terminated`). */
  bool killed, terminated;
  struct process process;     /* The process of a local node (provider/local.h). */
  int network;                /* Network namespace for a local process; -1 for the current one. */
  struct node_watch *watch;   /* Watches for the exit until `process` is reaped. */
  int exit_status;            /* The wait() status of the last unexpected exit. */
  struct node_worker *worker; /* NULL if the node has no worker (worker.h). */
};

/* For inject/command.c */
struct command_state {
  enum { COMMAND_IDLE, COMMAND_INJECTING, COMMAND_ACTIVE, COMMAND_HEALING, COMMAND_UNHEALED } phase;
  size_t node;
  struct job job;
  struct error error; /* The result of the last command, which ended at `ended_ns` */
  int64_t ended_ns;
};

struct cluster {
  uv_loop_t *loop;
  const struct provider_functions *functions;
  void *provider; /* The provider's private state. */
  struct local *local;
  size_t size, initial_members;
  struct membership *membership; /* NULL if the membership never changes. */
  struct cluster_node nodes[CLUSTER_NODES_MAX];
  const struct system_description *system; /* The system that the nodes run. */
  unsigned needs;                          /* CAPABILITY_BITs that the selected faults need. */
  int64_t speed;                           /* That of the clocks until the last heal; at least 1 */
  struct words variables, old, extra;
  struct cluster_file files[CLUSTER_FILES_MAX + 1]; /* The strings are owned by the cluster. */
  char cluster_id[24];
  struct sidecar *sidecars;
  size_t sidecar_count;
  int sidecar_port;
  bool alone[CLUSTER_NODES_MAX]; /* The node is cut off from all sidecars. */
  struct share *store;           /* The masters' shared store, if faults can be injected into it. */
  /* Why `store` is NULL. The error code is 0 if `store` is set, or if the masters share no store. */
  struct error no_store;
  char *shared; /* What cluster_share() returned for the key `shared-directory`, or NULL. */
  /* Each node's store counters at the start of its last store fault. */
  struct disk_counters store_begun[CLUSTER_NODES_MAX];
  int *ports; /* Sockets that hold the reserved ports. */
  size_t port_count;
  char *directory;                                /* The parent of nodes/ and logs/ */
  int primary;                                    /* As the nemesis knows it, or -1 */
  size_t contact_turn;                            /* The changes of members that have failed in a row */
  struct system_action inject;                    /* From the options */
  struct command_state commands[1 + ACTIONS_MAX]; /* By `action` of struct fault */
  struct places *places;                          /* NULL without CAN_PLACES */
  struct {
    int64_t stage_ends_ns;
    struct json_t *report; /* Where the active fault has last crashed, or NULL */
    bool is_first_due;     /* The crash before the recovery is still to come. */
    bool is_complete;
  } crash; /* For inject/crash_point.c */
  void (*died)(void *context, size_t node);
  void *died_context;
  /* The nemesis answers these, with `died_context`. A node is held while a fault controls its process or its
   * disk. It is back once it has responded since its last start, as far as that can be seen. */
  bool (*is_held)(void *context, size_t node);
  bool (*is_back)(void *context, size_t node);
  void (*hung)(void *context, size_t node);
  void *hung_context;
};

/* Returns the command line that starts the node, according to the system's description. */
struct words described_command(const struct cluster *cluster, size_t node);
/* Returns a hash of the digest of the image that this command uses, or 0. */
uint64_t described_image(const struct cluster *cluster, size_t node);
/* Makes SYSTEM_SECRET available to the commands, and generates it unless this process has inherited one. */
void described_share_secret(struct cluster *cluster, enum provider provider);

/* -- Sidecars -------------------------------------------------------------------------------------------- */

/* Kills all sidecars and releases the reserved ports. */
void cluster_free_sidecars(struct cluster *cluster);
/* Returns NULL if every initial node has a sidecar, or the reason, like cluster_lacks(). */
const char *cluster_lacks_sidecars(const struct cluster *cluster);
/* Drops all packets from sidecars to the selected nodes, until cluster_set_links() or cluster_open_links() is
 * called. */
int cluster_cut_sidecars(struct cluster *cluster, const bool *nodes, struct error *error);
/* Kill, start, pause or resume the sidecars of the selected nodes. A sidecar that is already in that state is
 * left alone. */
int cluster_kill_sidecars(struct cluster *cluster, const bool *nodes, struct error *error);
int cluster_start_node_sidecars(struct cluster *cluster, const bool *nodes, struct error *error);
int cluster_pause_sidecars(struct cluster *cluster, const bool *nodes, bool pause, struct error *error);

/* -- The masters' shared store (only with CAN_STORE) ----------------------------------------------------- */

/* Creates the directory of the key `shared-directory`, if the description has it. */
int cluster_share_described(struct cluster *cluster, const char *directory, struct error *error);
/* Returns the absolute path under which a node sees that directory, or NULL. The caller frees it. */
char *cluster_shared_path(const struct cluster *cluster, size_t node);
/* Returns NULL if faults can be injected into the store, or the reason, like cluster_lacks(). */
const char *cluster_lacks_store(const struct cluster *cluster);
/* Sets the fault for the node's requests to the store. NULL clears it. */
int cluster_set_store(struct cluster *cluster, size_t node, const struct disk_fault *fault,
                      struct error *error);
/* Stores the node's store counters since its last store fault began. Sets `*is_late` to true if the node may
 * still have stale directory entries in its cache. */
int cluster_inspect_store(struct cluster *cluster, size_t node, struct disk_counters *counters, bool *is_late,
                          struct error *error);

/* Returns the last component of the file's path. */
const char *cluster_file_name(const struct cluster_file *file);

/* Returns true if the process of a node has exited and was not reaped yet. */
bool cluster_node_has_exited(struct cluster *cluster, size_t node);

/* For the files of this folder. */
void cluster_send_ending_signal(struct cluster *cluster, const bool *nodes, int number);
int cluster_require_capability(const struct cluster *cluster, enum capability capability,
                               struct error *error);
int cluster_wrong_state(const struct cluster_node *node, const char *what, struct error *error);

/* Like cluster_kill() and cluster_pause(), for several nodes at once. All are signalled before any is waited
 * for. */
int cluster_kill_many(struct cluster *cluster, const bool *nodes, struct error *error);
int cluster_pause_many(struct cluster *cluster, const bool *nodes, struct error *error);

/* Applies `shape` to the links in `shaped` (see link_selector()), and removes shaping from all others. A NULL
 * shape clears all links; queued packets are delivered or dropped. Those of clients need CAN_SHAPE_CLIENTS.
 */
int cluster_shape_links(struct cluster *cluster, const struct link_shape *shape, const bool *shaped,
                        struct error *error);
/* Returns the number of shapes that the kernel or the switch reports, and the packet counters since shaping
 * was last turned on. Both are 0 if links cannot be shaped. */
int cluster_count_shapes(struct cluster *cluster, size_t *shaped, struct link_counters *counters,
                         struct error *error);
/* cluster_count_spares() returns the number of spare nodes, 0 or 1. cluster_lacks_members() returns why the
 * cluster lacks one of CAPABILITIES_OF_MEMBERS, or NULL if it has the capability. */
size_t cluster_count_spares(const struct cluster_options *options);
const char *cluster_lacks_members(const struct cluster *cluster, enum capability capability);
bool cluster_node_is_member(const struct cluster *cluster, size_t node);
/* Deletes all data of a node that is not running. The node joins the cluster when it next starts. */
int cluster_wipe(struct cluster *cluster, size_t node, struct error *error);

/* Starts a user's command with the variables of a node. Sets the job's `node` and `run`. */
int described_start_job(const struct cluster *cluster, size_t index, const char *command, struct job *job,
                        struct error *error);

/* Selects the old or the current build for all later starts of the node. */
void cluster_use_old_build(struct cluster *cluster, size_t node, bool old);

int64_t cluster_log_size(const struct cluster_node *node);

/* Sets the clock of a node, whether or not it is running (see clock/clock.h). The setting survives restarts.
 * Returns ERR_UNSUPPORTED without CAN_CLOCK. */
int cluster_set_clock(struct cluster *cluster, size_t node, const struct clock_setting *setting,
                      struct error *error);
int cluster_get_clock(struct cluster *cluster, size_t node, struct clock_setting *setting,
                      struct error *error);
/* Returns true if the cluster has CAN_CLOCK, but no node has read its injected clock so far. */
bool cluster_ignores_clocks(const struct cluster *cluster);

/* Limits the node's process to its current usage plus `more`, in descriptors or bytes (see limit.h). If
 * `more` is LIMIT_LIFTED, restores the previous limit. The limit does not survive a restart. Returns
 * ERR_UNSUPPORTED without CAN_LIMIT. */
#define LIMIT_LIFTED (-1.0)
int cluster_set_limit(struct cluster *cluster, size_t node, enum limit limit, double more,
                      struct error *error);
/* Sets the fault of a node's disk. NULL clears it. Returns ERR_UNSUPPORTED without CAN_DISK. */
int cluster_set_disk(struct cluster *cluster, size_t node, const struct disk_fault *fault,
                     struct error *error);
/* Cuts the power of the selected nodes at the same time. They are killed if running, lose unsynced data (each
 * with its own seed), and stay down. */
int cluster_lose_power(struct cluster *cluster, const bool *nodes, const struct disk_loss *loss,
                       struct error *error);
/* Kills nodes of which some are held at a place. A process that waits for its disk cannot die, so the held
 * calls end once the signal has arrived: without effect if `is_early` is set. */
int cluster_kill_held(struct cluster *cluster, const bool *nodes, bool is_early, struct error *error);
/* Kills the node if it is running, corrupts one of its files, and leaves it down. If no file qualifies,
 * returns ERR_UNAVAILABLE without killing the node. cluster_restore_disk() undoes the corruption while the
 * node is down. */
int cluster_rot_disk(struct cluster *cluster, size_t node, const struct disk_rot *rot, struct error *error);
int cluster_restore_disk(struct cluster *cluster, size_t node, struct error *error);
/* Returns the disk's counters since its last fault began. */
int cluster_count_disk(struct cluster *cluster, size_t node, struct disk_counters *counters,
                       struct error *error);

/* Returns true if the nodes of this system create entries in the machine's /tmp or /dev/shm
 * (nemesis/provider/isolation.h). */
bool cluster_shares_temporary(const struct system_description *system);

#endif

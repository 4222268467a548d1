/* description.h: describes a system under test: how to start its nodes and clients, and what it stores.
 *
 * A description is the file `system` in a folder, with one key and value per line
 * (docs/reference/system-description.md). This module only parses it: nemesis/ uses it to start nodes, and
 * workloads/ to start clients. */
#ifndef ASSAY_SYSTEMS_DESCRIPTION_H
#define ASSAY_SYSTEMS_DESCRIPTION_H

#include "base/base.h"
#include "base/containers/words.h"
#include "base/operations/retention.h"

#define SYSTEM_NODES_MAX 9
#define SYSTEM_TASKS_MAX 8
#define SYSTEM_ACTIONS_MAX 12
#define ACTION_NAME_MAX 24

/* Something that an operator does to a running system. */
#define SYSTEM_LOG_ASSERTIONS_MAX 64

/* A named pattern for the nodes' logs. */
struct log_assertion {
  char *name, *pattern;
  bool must_be_reached; /* Otherwise it must never match. */
};

struct system_action {
  char name[ACTION_NAME_MAX + 1];
  const char *command, *undo; /* `undo` may be NULL */
};

/* A path in an image whose content comes from elsewhere. */
struct system_volume {
  enum { VOLUME_UNNAMED, VOLUME_NAMED, VOLUME_MEMORY, VOLUME_FILES } kind;
  char *source; /* the name of a named volume, or the absolute path of the files; NULL if unnamed */
  char *target;
  char *host; /* the host name of the only node that has it, or NULL */
  int line;
};

/* The keys of a role that give it what a container has. */
struct system_container {
  char *image; /* may contain shell variables; NULL if the role runs programs of the host */
  char *user;  /* NULL for that of the image */
  struct system_volume *volumes;
  size_t volume_count;
  struct words after;     /* the roles and tasks that its first start waits for */
  struct words hostnames; /* empty, or for each node its names, with commas between them */
  struct words ports;     /* empty, one for all nodes, or one for each */
  int image_line, user_line, after_line, hostnames_line, port_line;
};

/* A group of nodes that run the same commands. A task has no nodes, and runs once in its image. */
struct system_role {
  char *name; /* NULL for the only role of a description that names none */
  int64_t nodes;
  char *start;     /* NULL only for an external system */
  char *bootstrap; /* replaces `start` for the first start of the role's first node, or NULL */
  char *join;      /* replaces `start` for a node that a membership fault adds, or NULL */
  char *peer;      /* template of one node's entry in the variable PEERS */
  char *between;   /* separator between the entries in PEERS */
  bool serves;     /* clients connect to its nodes */
  struct system_container container;
};

enum system_tmp { SYSTEM_TMP_DEFAULT, SYSTEM_TMP_PRIVATE, SYSTEM_TMP_SHARED };
/* How clock faults reach the programs of a node. By default, that is chosen for each program. */
enum system_clock { SYSTEM_CLOCK_DEFAULT, SYSTEM_CLOCK_SHIM, SYSTEM_CLOCK_TRACER };

/* What Assay may rely on in a system. Shared code asks for a trait, and not which system it has. A trait that
 * is false assumes nothing. `client builtin assay` sets them all. */
struct system_traits {
  bool has_linked_client;      /* `assay client` speaks the protocol itself, and starts no client program. */
  bool clients_follow_primary; /* A client is not bound to one node. */
  bool reports_status;    /* Each node reports its role, its term, its log index and a hash of its state. */
  bool reports_snapshots; /* Each node reports when it takes, sends or installs a snapshot. */
  bool changes_members;   /* Members can be added, promoted, demoted and removed. */
  /* A node exits only with 0 soon after SIGTERM, or with EXIT_HARNESS if its disk fails. */
  bool exits_cleanly;
  bool recovers_promptly; /* It keeps the availability bounds, and does not wait for TCP's backoff. */
  /* The node's process is the server, and needs no host names, private /tmp or password. */
  bool is_self_contained;
  /* Assay's tests show that the load returns data and reaches the disks, so a run need not. */
  bool has_known_reach;
  bool can_share_journal; /* With --journal shared, a primary commits without the other nodes. */
  bool has_workers;       /* assay-worker can store its file data. */
};

struct system_description {
  char *name;      /* the folder's name, e.g. "etcd" */
  char *directory; /* absolute path of the folder; NULL for the built-in description */
  /* Values of the keys before the first `role` line; see struct system_role. They are only defaults: nodes
   * are started from `roles`. */
  char *start, *bootstrap, *join, *peer, *between;
  /* At least one role. Nodes are numbered in this order, and the roles that serve clients come first. */
  struct system_role roles[SYSTEM_NODES_MAX];
  size_t role_count;
  struct system_role tasks[SYSTEM_TASKS_MAX];
  size_t task_count;
  char *setup;   /* command to run once after all nodes have started, or NULL */
  char *version; /* command that prints the system's version, or NULL */
  char *stacks;  /* command that prints the stacks of the process $PID, or NULL */
  struct system_action actions[SYSTEM_ACTIONS_MAX];
  size_t action_count;
  char *add_member, *remove_member; /* both or neither is NULL */
  int64_t action_ns;                /* the time limit of an action, an undo or a change of members */
  char *client;
  char *probe; /* for the built-in clients s3 and posix, the command that tries their features; otherwise NULL
                */
  bool has_node_mounts;  /* the client uses mounts that the nodes make */
  bool has_uploads;      /* the client writes some values as multipart uploads (base/operations/bodies.h) */
  char *model;           /* the one in use, e.g. "register" */
  struct words models;   /* all that the description lists */
  char *model_command;   /* the program of the model PROGRAM_MODEL_NAME, or NULL */
  struct words refusals; /* the errors that are normal answers in the built-in models */
  int64_t bank_total;    /* the sum of the balances in each key of the model bank; 0 if that is not listed */
  struct retention retention; /* what the listed logs may drop */
  int64_t clients;            /* maximum number of logical clients per `client` process */
  char *snapshots;            /* extra node arguments that cause frequent snapshots, or NULL */
  /* Names of the environment variables that configure the system. A run records their values. */
  struct words variables;
  int64_t nodes;         /* default number of nodes */
  int64_t room;          /* disk space that a new node preallocates, in bytes */
  int64_t stop_ns;       /* time that a node may take to exit after a stop signal */
  int64_t setup_ns;      /* how long `setup` may take; 0 if the description does not say */
  double time_scale;     /* multiplies the default durations of a run */
  char *faults;          /* the default of --nemesis, or NULL */
  char *allow, *require; /* what is added to the flags of those names, or NULL */
  char *corrupt;         /* space-separated globs of the files below DATA that may be corrupted, or NULL */
  char *consistency;     /* the default for --consistency, or NULL */
  int64_t settle_ns;     /* the default for --settle, or 0 */
  char *log_errors;      /* an extended regular expression for log lines that fail a run, or NULL */
  struct log_assertion log_assertions[SYSTEM_LOG_ASSERTIONS_MAX];
  size_t log_assertion_count;
  struct words reads;     /* the functions that change nothing, if only `check` judges the calls */
  char *check;            /* the program that judges the whole history, or NULL */
  struct words needs;     /* programs and files that must be installed; may contain shell variables */
  bool external;          /* the cluster already runs: Assay starts no node */
  struct words addresses; /* HOST:PORT of each external node; empty if the client finds them itself */
  /* The lines of some keys, for errors that are found after loading; 0 if the key is absent. */
  int nodes_line, faults_line, allow_line, require_line, needs_line, version_line;
  enum system_tmp tmp;
  enum system_clock clock;
  bool shares_directory; /* all nodes see one directory, SHARED */
  bool has_open_access;  /* the nodes' ports need no password, or a published one */
  bool unprivileged;     /* nodes do not run as uid 0 */
  bool prefixed_only;    /* a node's environment has only the variables with the prefix ASSAY_ */
  /* The queries that `client` supports in addition to operations. */
  bool reports_primary; /* the client can report whether its node is the primary */
  bool can_transfer;    /* the client can request a leadership transfer; requires reports_primary */
  /* The client can report a digest of its node's data, which is equal on all up-to-date nodes. */
  bool reports_digest;
  bool reports_dump; /* the client can report its node's data; requires reports_digest */
  struct system_traits traits;
  bool ours;        /* the reference master; only for its protocol, flags, files and name */
  bool file_system; /* the model is fs: clients run file-system workloads, not generic calls */
  bool has_mounts;  /* described with the model posix: there are no followers, so every node must serve writes
                     */
  bool one_process; /* `start` execs the node and has no child processes that faults must hit */
  /* If true, a new file name is durable only after its directory is synced. If false, any sync makes it
   * durable. */
  bool posix_names;
  bool syncs_start; /* every run has --synced-start */
  int engine_line;  /* the line of a start command that seems to run `docker run` or the like, or 0 */
};

/* Returns true if `name` means a shipped system although the working directory has one of that name. */
bool system_hides_folder(const char *name);

/* Loads the description in a folder. */
int system_open(const char *directory, struct system_description **system, struct error *error);

/* Loads a system by name: the shipped one, or else the folder with that path, or else an
 * example ("examples/toy"). Returns ERR_NOT_FOUND, or ERR_BAD_INPUT with the file and line of an error. */
int system_find(const char *name, struct system_description **system, struct error *error);
/* Loads the description behind a flag such as --s3, from the shipped folder endpoints/. */
int system_find_endpoint(const char *kind, struct system_description **system, struct error *error);
bool system_has_transactions(const struct system_description *system);

/* Returns true if the calls of the model PROGRAM_MODEL_NAME have no program for each step, but only a check.
 */
static inline bool system_has_only_rules(const struct system_description *system) {
  return system->check && !system->model_command;
}
bool system_lists_model(const struct system_description *system, const char *name);
/* Selects a listed model, or for mounts and transactions that of a workload. Ignores any other name. */
void system_use_workload(const struct system_description *system, const char *workload);
void system_free(struct system_description *system); /* ignores NULL and system_own() */

/* Returns the description of the reference master, the default system. It is never freed. */
const struct system_description *system_own(void);

/* Returns true if `text` contains a match of a valid extended regular expression. */
bool description_matches(const char *text, const char *pattern);

/* Returns the folder of the systems that ship with Assay. The caller frees it. */
char *system_shipped_directory(void);

static inline bool system_changes_members(const struct system_description *system) {
  return system->traits.changes_members || system->add_member;
}

/* Returns a timeout of the harness multiplied by `time-scale`. A scale below 1 does not shorten it. */
int64_t system_scale_ns(const struct system_description *system, int64_t timeout_ns);
#define TIME_SCALE_MAX 100

/* ---- Required programs and files (needs.c) ---- */

/* Returns the path of the program or file that a word of `needs` names, or NULL if it is missing. The caller
 * frees it. For a word "INTERPRETER:MODULE", also runs that Python interpreter to check that it can import
 * the module. If that takes too long, the module counts as missing and `error` is set. */
char *system_find_need(const struct system_description *system, const char *word, struct error *error);

/* Returns the path of the script that `assay system fetch` runs, or NULL if the system has none. The caller
 * frees it. */
char *system_fetch_script(const struct system_description *system);

/* Returns 0 if everything in `needs` is installed. Otherwise returns ERR_NOT_FOUND, with the first missing
 * item in the message. */
int system_check_needs(const struct system_description *system, struct error *error);

/* ---- Images (images/) ---- */

/* Returns the roles and then the tasks in turn, or NULL after the last. */
const struct system_role *system_group(const struct system_description *system, size_t index);
const struct system_role *system_find_group(const struct system_description *system, const char *name);
bool system_has_images(const struct system_description *system);
/* Returns true if `setup` runs the task, because no role or task waits for it. */
bool system_setup_runs(const struct system_description *system, const struct system_role *task);
/* Returns the line of a key that works only with the provider netns, or 0. */
int system_container_line(const struct system_description *system);
/* Returns true if the description has a host name or a port for each node, which fixes their number. */
bool system_lists_nodes(const struct system_description *system);
/* Returns the names of a node from the key `hostnames`, which may be none. */
struct words system_hostnames(const struct system_description *system, size_t nodes, size_t node);
/* Returns a node's port for clients from the key `port`, or 0. */
int system_port(const struct system_description *system, size_t nodes, size_t node);

/* Finds each image in the cache, also with the variables `old`, and stores its digest in the environment of
 * this process. A later fetch thus cannot change a cluster that runs. Returns ERR_NOT_FOUND, with the command
 * that fetches it, for an image that is missing or whose file has changed. */
int system_pin_images(const struct system_description *system, const char *const *old, struct error *error);
/* Returns a pinned digest, or NULL. */
const char *system_image_digest(const struct system_description *system, const struct system_role *group,
                                bool old);
/* Returns the folder that has the `rootfs` and `config.json` of an image. The caller frees it. */
char *system_image_directory(const char *digest);
/* Returns the command line that fetches the group's image, for the system's folder. It is empty if
 * `if_needed` is set and the cached image is certainly the current one. */
struct words system_image_fetch_command(const struct system_description *system,
                                        const struct system_role *group, bool if_needed);

/* ---- Roles ----
 *
 * `nodes` is the size of the cluster. The first role has all nodes that the other roles do not take. */

/* Returns the smallest cluster in which every role has a node. */
size_t system_min_nodes(const struct system_description *system);

struct node_range {
  size_t first, count;
};
struct node_range system_role_nodes(const struct system_description *system, size_t nodes, size_t role);

/* Returns the index of a node's role. A spare node, whose index is `nodes` or more, has the first role. */
size_t system_role_of(const struct system_description *system, size_t nodes, size_t node);

/* Returns the number of nodes that serve clients. They are the first nodes of the cluster. */
size_t system_serving_nodes(const struct system_description *system, size_t nodes);

/* -- Command lines; free them with words_free() ---------------------------------------------------------- */

/* The properties of a node that its system's commands can use. */
struct system_node {
  const char *name, *host;
  int id, port, peer_port, extra_port;
  const char *data; /* the node's data directory, DATA */
};

struct system_start {
  const struct system_description *system;
  const struct system_node *nodes;
  size_t initial_members; /* number of leading `nodes` that form PEERS */
  size_t self;            /* index of the node to start */
  bool joins;             /* the node joins a running cluster, using `join` */
  bool first_start;       /* the node has never run: `bootstrap` applies */
  /* If `command` is set, it runs instead of the node. It and `join` also get PRIMARY, MEMBERS and NODES. */
  const char *command;
  size_t primary;
  unsigned members;   /* bit i is set if nodes[i] is a member */
  const char *run;    /* the value of RUN */
  const char *shared; /* the value of SHARED, or NULL */
  /* Extra lists of "NAME=value"; later entries win. Each may be NULL, and the second selects the old build.
   */
  const char *const *variables[2];
};

/* system_node_command() returns the command line that runs a node. Words appended to it become "$@" in the
 * description. The variable SYSTEM_PRELOAD becomes LD_PRELOAD only for the description's command, so that the
 * wrapper shell is not mistaken for the node. The command does not see it, so it also marks that shell. */
#define SYSTEM_PRELOAD "ASSAY_PRELOAD"
/* In the environment of a process that starts clients: the level of transactions, if it overrides the
 * description. */
#define SYSTEM_LEVEL "ASSAY_LEVEL"
struct words system_node_command(const struct system_start *start);

/* A random password for one cluster. Its commands inherit it from the environment of this process, because
 * other users can read command lines. system_export_secret() generates a new one. */
#define SYSTEM_SECRET "ASSAY_SECRET"
void system_export_secret(void);

/* Returns the name of a role's variable, such as PEERS_NAME_NODE for the role name-node. The caller frees
 * it. */
char *system_role_variable(const char *stem, const struct system_role *role);

/* Returns the names of the variables in a role's `peer` that are not properties of a node. */
struct words system_unknown_peer_variables(const struct system_role *role);

/* Creates symbolic links in a node's working directory to the files in the system's folder. The node thus
 * finds those files, while the files that it creates stay private. */
int system_link_files(const struct system_description *system, const char *directory, struct error *error);

/* Adds "NAME=value" for the variables that all clients of a cluster share: ASSAY_RUN and ASSAY_NODES_<ROLE>.
 * `addresses` has all nodes. A process that calls system_client_command() needs these in its environment. */
void system_add_cluster_variables(struct words *words, const struct system_description *system,
                                  const char *run, const char *const *addresses, size_t nodes);

/* Returns the command line that runs a client command for node `node` in the system's folder. Its environment
 * has that node's NAME, HOST and PORT, all addresses that are not NULL in NODES, and this program's path in
 * ASSAY. */
struct words system_client_command(const struct system_description *system, const char *command,
                                   const char *const *addresses, size_t address_count, size_t node);

#endif

/* admin.h: code shared by the `assay admin` commands for selecting nodes and sending requests.
 *
 * Each group of commands has its own file: admin.c (report, log-level), journal.c and so on. A command sends
 * requests to one node at a time and waits for each response. */
#ifndef ASSAY_HARNESS_MASTER_ADMIN_ADMIN_H
#define ASSAY_HARNESS_MASTER_ADMIN_ADMIN_H

#include <uv.h>

#include "harness/master/masters.h"

/* A copy of struct quorum_member. */
struct admin_member {
  uint64_t id;
  char address[96];
  enum quorum_role role;
  uint64_t match_index;
  int64_t heard_ns;
};
#define ADMIN_MEMBERS_MAX 64

/* State of an admin command: its flags, the nodes of the cluster and the last response. */
struct admin {
  struct masters masters; /* a timeout of 0 means ADMIN_TIMEOUT_NS, or more for slow requests */
  int64_t node;           /* value of --node; 0 if not given */
  bool json;
  bool with_hash;       /* admin_get_status() also requests the state hash */
  const char *argument; /* the positional argument; NULL if none */
  /* The fields from here to `from_leader` hold the last response from a node. */
  bool answered;
  struct node_status status;
  enum admin_status outcome;
  struct bytes message, text; /* NUL-terminated */
  uint64_t leader;            /* leader id, from a refusal or a member list */
  struct admin_member members[ADMIN_MEMBERS_MAX];
  size_t member_count;
  uint64_t membership_index, last_index;
  bool membership_committed;
  bool from_leader; /* the member list came from the leader */
  /* Optional callback for each successful response, to copy fields that this struct does not keep. */
  void (*take)(void *context, const struct admin_answer *answer);
  void *take_context;
  int (*check)(struct admin *admin, struct error *error);
  int (*run)(struct admin *admin);
};

#define ADMIN_TIMEOUT_NS (2 * NS_PER_S)
#define ADMIN_INIT(name)                                                                                     \
  {                                                                                                          \
    .masters = {.program = (name), .store = "store", .timeout_ns = ADMIN_TIMEOUT_NS }                        \
  }

/* Flags that all admin commands accept. */
#define ADMIN_FLAGS(admin) MASTERS_FLAGS(&(admin)->masters, "time to wait for a response")

/* Runs an admin command. Parses the command line, stores the positional argument in `admin->argument`,
 * validates it with `check` (may be NULL), connects to the nodes and calls `run`. */
int admin_run(struct admin *admin, struct command_frame frame, int argc, char **argv,
              int (*check)(struct admin *admin, struct error *error), int (*run)(struct admin *admin));

/* Stores the status of the node at index `which` of `masters.names` in `admin->status`. Returns false if the
 * node did not respond (role NODE_UNREACHABLE). */
bool admin_get_status(struct admin *admin, size_t which);

/* Sends a request to the node at index `which` of `masters.names` and returns true on success. The response
 * stays in `outcome`, `message` and `text` until the next request. */
bool admin_call(struct admin *admin, size_t which, const struct admin_request *request);

bool admin_call_with_timeout(struct admin *admin, size_t which, const struct admin_request *request,
                             int64_t timeout_ns);

/* Returns the exit code for the last response: 0 on success, EXIT_HARNESS if the node was unreachable, else
 * 1. */
int admin_exit_code(const struct admin *admin);

/* Finds the node whose id is --node. Prints an error and returns false if no reachable node has that id. */
bool admin_find_node(struct admin *admin, size_t *which);

/* Executes assay-master with `first_flag` followed by argv[1...]. Returns an exit code only if exec fails. */
int admin_exec_master(const char *program_name, const char *first_flag, int argc, char **argv);

/* -- journal.c -- */
int admin_journal_command(int argc, char **argv);

/* Prints an error message, prefixed with the command's name, to standard error. */
void admin_print_error(const struct admin *admin, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* -- report.c, backup.c -- */
int admin_report_command(int argc, char **argv);
int admin_checkpoint_command(int argc, char **argv);
int admin_backup_command(int argc, char **argv);
int admin_restore_command(int argc, char **argv);

/* -- mount.c -- */
int admin_mount_command(int argc, char **argv);
int admin_unmount_command(int argc, char **argv);
int admin_mounts_command(int argc, char **argv);

#endif

/* admin.c: `assay admin`, the commands that administer running masters.
 *
 * Exit codes: 0 success; 1 refused or failed, with no effect or a partial one; 3 a node did not respond; 64
 * usage error. */
#include "harness/master/admin/admin.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FAILED 1

void admin_print_error(const struct admin *admin, const char *format, ...) {
  va_list arguments;
  fprintf(stderr, "%s: ", admin->masters.program);
  va_start(arguments, format);
  vfprintf(stderr, format, arguments);
  va_end(arguments);
  fputc('\n', stderr);
}

/* -- Requests -------------------------------------------------------------------------------------------- */

bool admin_get_status(struct admin *admin, size_t which) {
  masters_get_status(&admin->masters, which, 1, admin->with_hash, &admin->status);
  return admin->status.role != NODE_UNREACHABLE;
}

static void keep_text(struct bytes *to, const char *text) {
  bytes_clear(to);
  bytes_append(to, text, strlen(text) + 1);
}

static void keep_quorum(struct admin *admin, const struct quorum *quorum) {
  admin->leader = quorum->leader;
  admin->membership_index = quorum->index;
  admin->membership_committed = quorum->committed;
  admin->last_index = quorum->last_index;
  admin->member_count = quorum->count < ADMIN_MEMBERS_MAX ? quorum->count : ADMIN_MEMBERS_MAX;
  for (size_t i = 0; i < admin->member_count; i++) {
    const struct quorum_member *from = &quorum->members[i];
    struct admin_member *member = &admin->members[i];
    *member = (struct admin_member){
        .id = from->id, .role = from->role, .match_index = from->match_index, .heard_ns = from->heard_ns};
    snprintf(member->address, sizeof member->address, "%s", from->address);
  }
}

static void on_answer(void *context, const struct admin_answer *answer) {
  struct admin *admin = context;
  admin->outcome = answer->status;
  keep_text(&admin->message, answer->message);
  keep_text(&admin->text, answer->text);
  keep_quorum(admin, &answer->quorum);
  if (admin->take && answer->status == ADMIN_DONE)
    admin->take(admin->take_context, answer);
  admin->answered = true;
}

bool admin_call(struct admin *admin, size_t which, const struct admin_request *request) {
  return admin_call_with_timeout(admin, which, request, 0);
}

bool admin_call_with_timeout(struct admin *admin, size_t which, const struct admin_request *request,
                             int64_t timeout_ns) {
  admin->answered = false;
  master_client_admin(admin->masters.client, which, request, timeout_ns, on_answer, admin);
  while (!admin->answered)
    uv_run(&admin->masters.loop, UV_RUN_ONCE);
  return admin->outcome == ADMIN_DONE;
}

int admin_exit_code(const struct admin *admin) {
  if (admin->outcome == ADMIN_DONE)
    return 0;
  return admin->outcome == ADMIN_UNREACHABLE ? EXIT_HARNESS : FAILED;
}

bool admin_find_node(struct admin *admin, size_t *which) {
  for (size_t i = 0; i < admin->masters.count; i++) {
    if (admin_get_status(admin, i) && admin->status.id == (uint64_t)admin->node) {
      *which = i;
      return true;
    }
  }
  admin_print_error(admin, "no reachable node has the id %" PRId64 " (assay admin report lists the nodes)",
                    admin->node);
  return false;
}

static int open_and_run(void *context, struct error *error) {
  struct admin *admin = context;
  const int64_t timeout_ns = admin->masters.timeout_ns;
  int status = admin->check ? admin->check(admin, error) : 0;
  if (status == 0)
    status =
        masters_open(&admin->masters,
                     (struct master_client_options){
                         .attempt_timeout_ns = timeout_ns > 0 ? timeout_ns : ADMIN_TIMEOUT_NS, .retry = true},
                     error);
  if (status != 0)
    return status;
  const int exit_code = admin->run(admin);
  masters_close(&admin->masters);
  bytes_free(&admin->message);
  bytes_free(&admin->text);
  return exit_code;
}

int admin_run(struct admin *admin, struct command_frame frame, int argc, char **argv,
              int (*check)(struct admin *admin, struct error *error), int (*run)(struct admin *admin)) {
  admin->check = check;
  admin->run = run;
  frame.program = admin->masters.program;
  frame.values[0] = &admin->argument;
  frame.run = open_and_run;
  frame.context = admin;
  return command_run(&frame, argc, argv);
}

/* ---- log-level ---- */

/* Gets or sets the log level on the node of --node, or on all nodes. Returns the highest exit code. */
static int request_levels(struct admin *admin) {
  size_t first = 0, end = admin->masters.count;
  if (admin->node != 0) {
    if (!admin_find_node(admin, &first))
      return EXIT_HARNESS;
    end = first + 1;
  }
  int worst = 0;
  for (size_t i = first; i < end; i++) {
    const struct admin_request request = {.kind = ADMIN_LOG_LEVEL, .text = admin->argument};
    if (admin_call(admin, i, &request))
      printf("%-22s %s\n", shown(admin->masters.names[i]), shown((const char *)admin->text.data));
    else
      admin_print_error(admin, "%s: %s", shown(admin->masters.names[i]),
                        shown((const char *)admin->message.data));
    const int code = admin_exit_code(admin);
    worst = code > worst ? code : worst;
  }
  return worst;
}

#define LEVELS "expected one log level: debug, info, warn or error"

static int check_level(struct admin *admin, struct error *error) {
  enum log_level level;
  const bool good = !admin->argument || log_level_parse(admin->argument, &level);
  return good ? 0 : error_set(error, ERR_BAD_INPUT, LEVELS);
}

static int log_level_command(int argc, char **argv) {
  struct admin admin = ADMIN_INIT("assay admin log-level");
  const struct flag flags[] = {
      ADMIN_FLAGS(&admin),
      {"node", FLAG_INT, &admin.node, "N", "id of the node (default: all nodes)", 1, 9e15},
  };
  return admin_run(&admin,
                   (struct command_frame){
                       .summary = "Shows or sets the log level of the masters: debug, info, warn or error.\n"
                                  "A new level applies until the master restarts.",
                       .positional = "[LEVEL]",
                       .usage_error = LEVELS,
                       FLAGS(flags)},
                   argc, argv, check_level, request_levels);
}

/* ---- The command ---- */

int admin_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"journal", "manage the journal: members, leadership and snapshots", admin_journal_command},
      {"report", "show the state of each node in a table", admin_report_command},
      {"backup", "copy the state of a running node into a directory", admin_backup_command},
      {"restore", "create a node's data directory from a backup", admin_restore_command},
      {"mount", "mount a directory of the masters' hosts into the namespace", admin_mount_command},
      {"unmount", "remove a mounted directory from the namespace", admin_unmount_command},
      {"mounts", "list the mounted directories", admin_mounts_command},
      {"log-level", "show or set the log level of the masters", log_level_command},
  };
  return command_dispatch("assay admin", "Administers running masters.", commands, ARRAY_SIZE(commands), argc,
                          argv);
}

/* journal.c: `assay admin journal`, which shows and changes the members of the journal.
 *
 * A membership change is sent to the primary, which is looked up first. If leadership moves in the meantime,
 * the old primary refuses the request without effect and names the new one, and the request is retried
 * there. */
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/manual/help.h"
#include "harness/common/document.h"
#include "harness/common/table.h"
#include "harness/master/admin/admin.h"

#define FAILED 1
/* Maximum number of consecutive redirects to another primary. */
#define HOPS_MAX 5
/* Timeout of a membership change. It exceeds the 10 s that the master waits for a node to catch up before
 * making it a voter. */
#define CHANGE_TIMEOUT_NS (15 * NS_PER_S)

/* -- Finding the primary --------------------------------------------------------------------------------- */

/* Fetches the member list from the node at index `which`, and adds to `admin->masters` each client address
 * that is not in it yet. */
static void learn_members(struct admin *admin, size_t which) {
  admin_call(admin, which, &(struct admin_request){.kind = ADMIN_QUORUM_INFO});
  for (size_t i = 0; i < admin->member_count && admin->masters.count < CLUSTER_NODES_MAX; i++) {
    const char *address = admin->members[i].address;
    const char *client_port = strrchr(address, ':'), *peer_port = client_port;
    while (peer_port > address && *--peer_port != ':')
      ;
    char client_address[sizeof admin->masters.names[0]];
    if (client_port &&
        (size_t)snprintf(client_address, sizeof client_address, "%.*s%s", (int)(peer_port - address), address,
                         client_port) < sizeof client_address &&
        master_client_add_node(admin->masters.client, client_address) == admin->masters.count)
      snprintf(admin->masters.names[admin->masters.count++], sizeof admin->masters.names[0], "%s",
               client_address);
  }
}

/* Finds the node that reports itself as leader in the highest term. Sets *answered if any node responded. */
static bool look_for_primary(struct admin *admin, size_t *which, bool *answered) {
  uint64_t term = 0;
  bool found = false;
  for (size_t i = 0; i < admin->masters.count; i++) {
    if (!admin_get_status(admin, i))
      continue;
    const struct node_status status = admin->status;
    *answered = true;
    if (status.leader != 0 && status.leader != status.id)
      learn_members(admin, i);
    if (status.leader == status.id && status.id != 0 && status.term >= term) {
      term = status.term;
      admin->leader = status.id;
      *which = i;
      found = true;
    }
  }
  return found;
}

/* Like look_for_primary(), but prints an error if there is no primary. */
static bool find_primary(struct admin *admin, size_t *which) {
  bool answered = false;
  const bool found = look_for_primary(admin, which, &answered);
  if (!answered)
    admin_print_error(admin, "no node responds: check the addresses and that the masters are running");
  else if (!found)
    admin_print_error(admin, "no reachable node is the leader, and changes need a majority of the voters: "
                             "start the voters that are down, or see assay admin journal recover --help");
  return found;
}

/* Sends a request to the primary and follows redirects. Returns false if there is no primary. */
static bool call_primary(struct admin *admin, const struct admin_request *request) {
  for (int hop = 0; hop < HOPS_MAX; hop++) {
    size_t primary;
    if (!find_primary(admin, &primary)) {
      admin->outcome = ADMIN_UNREACHABLE;
      return false;
    }
    const uint64_t target = admin->leader;
    admin_call(admin, primary, request);
    if (admin->outcome != ADMIN_REFUSED || admin->leader == 0 || admin->leader == target)
      return true;
  }
  return true;
}

/* ---- info ---- */

static json_t *members_json(const struct admin *admin) {
  json_t *members = json_array();
  for (const struct admin_member *member = admin->members; member < admin->members + admin->member_count;
       member++) {
    const bool leads = member->id == admin->leader;
    json_t *object = json_pack("{sIsssssb}", "node", (json_int_t)member->id, "address", member->address,
                               "role", quorum_role_name(member->role), "leader", leads);
    if (member->heard_ns >= 0 || leads) {
      document_set(object, "match_index", member->match_index);
      json_object_set_new(object, "heard_ms", json_real((double)member->heard_ns / 1e6));
    }
    json_array_append_new(members, object);
  }
  return members;
}

/* Prints the members as JSON. Takes ownership of `members`. */
static void print_json(const struct admin *admin, json_t *members) {
  document_print(json_pack("{sIsIsbsIso}", "leader", (json_int_t)admin->leader, "index",
                           (json_int_t)admin->membership_index, "committed", admin->membership_committed,
                           "last_index", (json_int_t)admin->last_index, "members", members));
}

static void print_table(const struct admin *admin, json_t *members) {
  static const struct table_column columns[] = {{"node", "node"},
                                                {"role", "role"},
                                                {"address", "address"},
                                                {"match index", "match_index"},
                                                {"last contact", "heard_ms"}};
  size_t i;
  json_t *member;
  json_array_foreach(members, i, member) {
    char number[24];
    snprintf(number, sizeof number, "%" PRId64, document_integer(member, "node", 0));
    json_object_set_new(member, "node", json_string(number)); /* as a string, the id is left-aligned */
    if (document_boolean(member, "leader", false))
      json_object_set_new(member, "heard_ms", json_string("leads"));
  }
  table_print(stdout, columns, ARRAY_SIZE(columns), members);
  json_decref(members);
  if (!admin->membership_committed)
    printf("the membership change at index %" PRIu64 " is not committed yet\n", admin->membership_index);
}

/* Prints the member list of the leader, which is the most complete, or of any reachable node if there is no
 * leader. */
static int show_members(struct admin *admin) {
  size_t from = 0;
  bool answered = false;
  admin->from_leader = look_for_primary(admin, &from, &answered);
  while (!admin->from_leader && from < admin->masters.count && !admin_get_status(admin, from))
    from++;
  if (from == admin->masters.count || !answered) {
    admin_print_error(admin, "no node responds: check the addresses and that the masters are running");
    return EXIT_HARNESS;
  }
  if (!admin_call(admin, from, &(struct admin_request){.kind = ADMIN_QUORUM_INFO})) {
    admin_print_error(admin, "%s", shown((const char *)admin->message.data));
    return admin_exit_code(admin);
  }
  if (admin->member_count == 0) {
    admin_print_error(admin, "the node at %s has no member list: it is waiting to be added to a cluster",
                      shown(admin->masters.names[from]));
    return FAILED;
  }
  (admin->json ? print_json : print_table)(admin, members_json(admin));
  if (!admin->from_leader && !admin->json)
    printf("there is no leader: this is the member list of the node at %s\n",
           shown(admin->masters.names[from]));
  return 0;
}

static int info_command(int argc, char **argv) {
  struct admin admin = ADMIN_INIT("assay admin journal quorum info");
  const struct flag flags[] = {
      ADMIN_FLAGS(&admin),
      {"json", FLAG_BOOL, &admin.json, NULL, "print one JSON object instead of a table", 0, 0},
  };
  return admin_run(
      &admin,
      (struct command_frame){
          .summary = "Shows the members of the journal: the role of each (voter or standby), how much of\n"
                     "the log it has, and when it last contacted the leader.",
          FLAGS(flags)},
      argc, argv, NULL, show_members);
}

/* ---- Changes ---- */

static int print_change_result(struct admin *admin, const char *done, uint64_t node) {
  if (admin->outcome == ADMIN_DONE && node != 0)
    printf("node %" PRIu64 " %s\n", node, done);
  else if (admin->outcome == ADMIN_DONE)
    printf("another node %s\n", done);
  else if (admin->message.size > 0)
    admin_print_error(admin, "%s", shown((const char *)admin->message.data));
  return admin_exit_code(admin);
}

/* Requests one membership change and prints the result. `node` 0 means any node. Returns the exit code. */
static int change(struct admin *admin, enum admin_kind kind, uint64_t node, const char *address,
                  const char *done) {
  const struct admin_request request = {.kind = kind, .node = node, .text = address};
  if (!call_primary(admin, &request))
    return EXIT_HARNESS;
  return print_change_result(admin, done, node);
}

/* Removes a member. If it is the primary and there is another voter, leadership is transferred first, so that
 * clients need not wait for an election. */
static int remove_member(struct admin *admin, uint64_t node) {
  size_t primary;
  if (!find_primary(admin, &primary))
    return EXIT_HARNESS;
  if (admin->leader == node &&
      admin_call(admin, primary, &(struct admin_request){.kind = ADMIN_QUORUM_INFO})) {
    size_t voters = 0;
    for (size_t i = 0; i < admin->member_count; i++)
      voters += admin->members[i].role == QUORUM_VOTER;
    if (voters > 1) {
      const int code = change(admin, ADMIN_QUORUM_ELECT, 0, NULL, "leads");
      if (code != 0)
        return code;
    }
  }
  return change(admin, ADMIN_QUORUM_REMOVE, node, NULL, "is no longer a member");
}

struct quorum_change {
  struct admin admin;
  const struct quorum_verb *verb;
  uint64_t node;
  const char *address;
  bool standby; /* value of --standby, for `add` */
};

static int add_member(struct quorum_change *args) {
  const int code = change(&args->admin, ADMIN_QUORUM_ADD, args->node, args->address, "is a standby");
  return code != 0 || args->standby
             ? code
             : change(&args->admin, ADMIN_QUORUM_PROMOTE, args->node, NULL, "is a voter");
}

static const struct quorum_verb {
  const char *name, *program, *positional;
  enum admin_kind kind;
  const char *done, *summary;
} verbs[] = {
    {"add", "assay admin journal quorum add", "NODE=HOST:PEER_PORT:CLIENT_PORT", ADMIN_QUORUM_ADD, NULL,
     "Adds a node that was started with --join. It becomes a standby first, and a voter once it "
     "has caught up."},
    {"promote", "assay admin journal quorum promote", "NODE", ADMIN_QUORUM_PROMOTE, "is a voter",
     "Promotes a standby to a voter once it has caught up."},
    {"demote", "assay admin journal quorum demote", "NODE", ADMIN_QUORUM_DEMOTE, "is a standby",
     "Demotes a voter to a standby, which does not vote or count towards a majority."},
    {"remove", "assay admin journal quorum remove", "NODE", ADMIN_QUORUM_REMOVE, NULL,
     "Removes a member. If it is the primary, it first transfers leadership to another node."},
    {"elect", "assay admin journal quorum elect", "[NODE]", ADMIN_QUORUM_ELECT, "leads",
     "Transfers leadership to the given voter, or by default to the most up-to-date one."},
};

/* Parses the argument: a node id such as "4", or for `add` an id and address such as
 * "4=127.0.0.1:7300:7400". */
static int check_member(struct admin *admin, struct error *error) {
  struct quorum_change *args = CONTAINER_OF(admin, struct quorum_change, admin);
  const char *text = admin->argument;
  const bool adds = args->verb->kind == ADMIN_QUORUM_ADD;
  char *end;
  if (!text)
    return 0;
  args->node = strtoull(text, &end, 10);
  args->address = adds ? end + 1 : NULL;
  if (text[0] >= '1' && text[0] <= '9' && (adds ? *end == '=' && end[1] != '\0' : *end == '\0'))
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   adds ? "expected NODE=HOST:PEER_PORT:CLIENT_PORT, not '%.200s'"
                        : "expected a node id, not '%.200s'",
                   text);
}

static int run_change(struct admin *admin) {
  struct quorum_change *args = CONTAINER_OF(admin, struct quorum_change, admin);
  if (args->verb->kind == ADMIN_QUORUM_ADD)
    return add_member(args);
  if (args->verb->kind == ADMIN_QUORUM_REMOVE)
    return remove_member(admin, args->node);
  return change(admin, args->verb->kind, args->node, NULL, args->verb->done);
}

/* Runs the membership command that argv[0] names. */
static int change_command(int argc, char **argv) {
  const struct quorum_verb *verb = verbs;
  while (strcmp(verb->name, argv[0]) != 0)
    verb++;
  struct quorum_change args = {.admin = ADMIN_INIT(verb->program), .verb = verb};
  args.admin.masters.timeout_ns = CHANGE_TIMEOUT_NS;
  const struct flag flags[] = {
      ADMIN_FLAGS(&args.admin),
      {"standby", FLAG_BOOL, &args.standby, NULL, "keep the node as a standby instead of promoting it", 0, 0},
  };
  return admin_run(&args.admin,
                   (struct command_frame){.summary = verb->summary,
                                          .positional = verb->positional,
                                          .flags = flags,
                                          .flag_count = ARRAY_SIZE(flags) - (verb->kind != ADMIN_QUORUM_ADD)},
                   argc, argv, check_member, run_change);
}

static int quorum_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"info", "show the members", info_command},
      {"add", "add a node", change_command},
      {"promote", "promote a standby to a voter", change_command},
      {"demote", "demote a voter to a standby", change_command},
      {"remove", "remove a member", change_command},
      {"elect", "transfer leadership", change_command},
  };
  return command_dispatch("assay admin journal quorum",
                          "Shows or changes the members of the journal, one change at a time.", commands,
                          ARRAY_SIZE(commands), argc, argv);
}

/* Delegates recovery to assay-master, which knows the data format. */
static int recover_command(int argc, char **argv) {
  if (argc >= 2 && !flag_is_help(argv[1]))
    return admin_exec_master("assay admin journal recover", "--recover", argc, argv);
  printf("usage: assay admin journal recover --id N --data DIR --cluster-id N\n"
         "       --member ID=HOST:PEER:CLIENT ... [--accept-loss]\n\n");
  help_print_text(
      stdout,
      "Recovers a cluster that has permanently lost a majority of its voters. It replaces the members in this\n"
      "node's journal with the given ones, which must include this node. No master may be running on the data.\n"
      "Without --accept-loss it only prints the node's state: choose the node with the highest term and the\n"
      "longest log. Any later entries that the lost voters committed are lost, and no former member may ever\n"
      "run again with its old data.\n");
  return argc < 2 ? EXIT_USAGE : 0;
}

int admin_journal_command(int argc, char **argv) {
  static const struct command commands[] = {
      {"quorum", "show, add or remove members, or transfer leadership", quorum_command},
      {"recover", "replace the members after a majority of the voters is lost", recover_command},
      {"checkpoint", "take a snapshot on a node now and compact its log", admin_checkpoint_command},
  };
  return command_dispatch("assay admin journal", "Manages the journal of the masters.", commands,
                          ARRAY_SIZE(commands), argc, argv);
}

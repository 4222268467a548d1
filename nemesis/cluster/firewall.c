/* firewall.c: sets and lists nftables rules. See firewall.h.
 *
 * libnftables acts on the caller's network namespace, and exits the process on a netlink failure. Each job
 * therefore runs in a short-lived child that joins the node's namespace. The child writes its result to a
 * pipe: '+' and the kernel's listing as JSON (libnftables-json(5)), or '-' and an error message. The children
 * for all nodes run in parallel. */
#include "nemesis/cluster/firewall.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <nftables/libnftables.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/process/reap.h"

#define TABLE "assay"
#define COUNTING_TABLE "assay_peers"
#define TIMEOUT_MS 10000

struct firewall_worker {
  pid_t pid;
  int output;
  struct bytes reply;
};

/* ---- In the child ---- */

__attribute__((noreturn)) static void reply_and_exit(int to, char sign, const char *text) {
  size_t left = strlen(text);
  bool failed = write(to, &sign, 1) != 1;
  while (left > 0 && !failed) {
    const ssize_t done = write(to, text, left);
    failed = done < 0 && errno != EINTR;
    if (done > 0) {
      text += done;
      left -= (size_t)done;
    }
  }
  _exit(failed ? 1 : 0);
}

__attribute__((noreturn)) static void work(int network, const char *commands, int output) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (setns(network, CLONE_NEWNET) != 0)
    reply_and_exit(output, '-', "cannot join the network namespace");
  struct nft_ctx *nft = nft_ctx_new(NFT_CTX_DEFAULT);
  if (!nft || nft_ctx_buffer_output(nft) != 0 || nft_ctx_buffer_error(nft) != 0)
    reply_and_exit(output, '-', "out of memory");
  if (commands && nft_run_cmd_from_buffer(nft, commands) != 0)
    reply_and_exit(output, '-', nft_ctx_get_error_buffer(nft));
  nft_ctx_output_set_flags(nft, NFT_CTX_OUTPUT_JSON);
  if (nft_run_cmd_from_buffer(nft, "list ruleset ip") != 0)
    reply_and_exit(output, '-', nft_ctx_get_error_buffer(nft));
  reply_and_exit(output, '+', nft_ctx_get_output_buffer(nft));
}

/* -- In the parent --------------------------------------------------------------------------------------- */

static int worker_start(struct firewall_worker *worker, int network, const char *commands,
                        struct error *error) {
  int ends[2];
  *worker = (struct firewall_worker){.pid = -1, .output = -1};
  if (pipe2(ends, O_CLOEXEC) != 0)
    return error_set_errno(error, ERR_IO, "cannot create a pipe");
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  worker->pid = fork();
  if (worker->pid == 0)
    work(network, commands, ends[1]);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  close(ends[1]);
  worker->output = ends[0];
  return worker->pid > 0 ? 0 : error_set_errno(error, ERR_IO, "cannot start a process for the packet filter");
}

/* Reads the child's output into the worker, NUL-terminated, then kills and reaps the child. */
static int worker_finish(struct firewall_worker *worker, int64_t deadline_ns, struct error *error) {
  int status = 0;
  for (bool more = worker->pid > 0; more;) {
    struct pollfd ready = {.fd = worker->output, .events = POLLIN};
    const int count = time_poll_until(&ready, 1, deadline_ns);
    ssize_t got = -1;
    if (count > 0)
      got = read(worker->output, bytes_reserve(&worker->reply, 65536), 65536);
    else
      status = error_set(error, ERR_TIMEOUT, "the packet filter did not respond within %d ms", TIMEOUT_MS);
    if (got > 0)
      worker->reply.size += (size_t)got;
    more = got > 0;
  }
  if (worker->pid > 0)
    kill_and_reap(worker->pid, NULL);
  if (worker->output >= 0)
    close(worker->output);
  bytes_append_u8(&worker->reply, '\0');
  return status;
}

/* Parses a rule of the form "ip saddr HOST counter packets N … drop" or "tcp sport PORT …". Stores the host
 * (or NULL), the port (or 0) and the packet count. Returns false for any other rule. */
static bool parse_rule(json_t *rule, const char **host, int *port, uint64_t *packets) {
  json_t *item, *expressions = json_object_get(rule, "expr");
  size_t i;
  bool drops = false;
  *host = NULL;
  *port = 0;
  *packets = 0;
  json_array_foreach(expressions, i, item) {
    json_t *match = json_object_get(item, "match"), *counter = json_object_get(item, "counter");
    if (match) {
      *host = json_string_value(json_object_get(match, "right"));
      *port = (int)json_integer_value(json_object_get(match, "right"));
    }
    if (counter)
      *packets = (uint64_t)json_integer_value(json_object_get(counter, "packets"));
    drops = drops || json_object_get(item, "drop");
  }
  return (*host || *port) && drops;
}

static uint64_t counted_bytes(json_t *rule) {
  json_t *item;
  size_t i;
  uint64_t bytes = 0;
  json_array_foreach(json_object_get(rule, "expr"), i, item) {
    bytes += (uint64_t)json_integer_value(json_object_get(json_object_get(item, "counter"), "bytes"));
  }
  return bytes;
}

static size_t count_rules(const struct firewall_job *job) {
  return job->dropped_count + (job->dropped_port != 0);
}

/* Counts the rules in Assay's table. With `compare`, also checks that they are exactly the rules that the job
 * asks for. */
static int parse_listing(const char *listing, struct firewall_job *job, bool compare, struct error *error) {
  json_error_t where;
  json_t *item, *root = json_loads(listing, 0, &where);
  size_t i, matched = 0, foreign = 0;
  bool table_found = false;
  json_array_foreach(json_object_get(root, "nftables"), i, item) {
    json_t *rule = json_object_get(item, "rule"), *table = json_object_get(item, "table");
    if (table)
      table_found = table_found || strcmp(json_string_value(json_object_get(table, "name")), TABLE) == 0;
    if (rule && strcmp(json_string_value(json_object_get(rule, "table")), COUNTING_TABLE) == 0)
      job->bytes_received += counted_bytes(rule);
    if (!rule || strcmp(json_string_value(json_object_get(rule, "table")), TABLE) != 0)
      continue;
    const char *host;
    int port;
    uint64_t packets;
    job->rules_found++;
    bool wanted = false;
    if (parse_rule(rule, &host, &port, &packets)) {
      job->packets_dropped += packets;
      wanted = port != 0 && port == job->dropped_port;
      for (size_t k = 0; host && k < job->dropped_count; k++)
        wanted = wanted || strcmp(job->dropped_hosts[k], host) == 0;
    }
    if (wanted)
      matched++;
    else
      foreign++;
  }
  /* Count an empty table as one rule: it drops nothing, but it must still be removed. */
  if (table_found && job->rules_found == 0)
    job->rules_found = 1;
  const bool readable = root && json_is_array(json_object_get(root, "nftables"));
  json_decref(root);
  if (!readable)
    return error_set(error, ERR_IO, "node %s: cannot parse the kernel's list of rules", job->name);
  const size_t rules = count_rules(job);
  if (compare && (matched != rules || foreign > 0 || table_found != (rules > 0)))
    return error_set(error, ERR_IO,
                     "node %s: expected %zu rules, but the kernel lists %zu of them and %zu "
                     "others",
                     job->name, rules, matched, foreign);
  return 0;
}

/* Writes the nft commands for one transaction. The table is added before it is deleted, because deleting a
 * missing table is an error. */
static void write_commands(const struct firewall_job *job, struct bytes *commands) {
  bytes_append_format(commands, "add table ip " TABLE "\ndelete table ip " TABLE "\n");
  if (count_rules(job) > 0) {
    bytes_append_format(commands, "add table ip " TABLE "\n"
                                  "add chain ip " TABLE
                                  " input { type filter hook input priority 0; policy accept; }\n");
    for (size_t i = 0; i < job->dropped_count; i++)
      bytes_append_format(commands, "add rule ip " TABLE " input ip saddr %s counter drop\n",
                          job->dropped_hosts[i]);
    if (job->dropped_port != 0)
      bytes_append_format(commands, "add rule ip " TABLE " input tcp sport %d counter drop\n",
                          job->dropped_port);
  }
}

/* Without `replace`, runs the `common` commands, if there are any, in each namespace. */
static int run(struct firewall_job *jobs, size_t count, bool replace, const char *common,
               struct error *error) {
  struct firewall_worker workers[CLUSTER_NODES_MAX];
  struct error first = {0};
  const int64_t deadline_ns = time_running_ns() + TIMEOUT_MS * NS_PER_MS;
  for (size_t i = 0; i < count; i++) {
    struct bytes commands = {0};
    jobs[i].rules_found = 0;
    jobs[i].packets_dropped = jobs[i].bytes_received = 0;
    if (replace)
      write_commands(&jobs[i], &commands);
    worker_start(&workers[i], jobs[i].network, replace ? (const char *)commands.data : common,
                 first.code ? NULL : &first);
    bytes_free(&commands);
  }
  for (size_t i = 0; i < count; i++) {
    struct error *report = first.code ? NULL : &first;
    int status = worker_finish(&workers[i], deadline_ns, report);
    const char *reply = (const char *)workers[i].reply.data;
    if (status == 0 && workers[i].pid > 0 && reply[0] == '+')
      parse_listing(reply + 1, &jobs[i], replace, report);
    else if (status == 0 && workers[i].pid > 0)
      error_set(report, ERR_IO, "node %s: the packet filter failed: %s", jobs[i].name,
                reply[0] == '-' ? reply + 1 : "it exited early; does the kernel have nf_tables?");
    bytes_free(&workers[i].reply);
  }
  return first.code ? error_set(error, first.code, "%s", first.message) : 0;
}

int firewall_replace(struct firewall_job *jobs, size_t count, struct error *error) {
  return run(jobs, count, true, NULL, error);
}

/* The priority puts the chain after the one that drops packets. */
int firewall_start_counting(struct firewall_job *jobs, size_t count, const char *const *hosts,
                            struct error *error) {
  struct bytes commands = {0};
  bytes_append_format(&commands, "add table ip " COUNTING_TABLE "\n"
                                 "add chain ip " COUNTING_TABLE
                                 " input { type filter hook input priority 1; policy accept; }\n");
  for (; *hosts; hosts++)
    bytes_append_format(&commands, "add rule ip " COUNTING_TABLE " input ip saddr %s iif != lo counter\n",
                        *hosts);
  const int status = run(jobs, count, false, (const char *)commands.data, error);
  bytes_free(&commands);
  return status;
}

int firewall_list(struct firewall_job *jobs, size_t count, struct error *error) {
  return run(jobs, count, false, NULL, error);
}

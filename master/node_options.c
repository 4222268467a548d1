#include "master/node_options.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "master/bugs.h"
#include "master/limits.h"
#include "master/rpc/rpc.h"

#define HEARTBEATS_PER_ELECTION 6

/* Parses ID=HOST:PEER_PORT:CLIENT_PORT. */
static bool split_member(const char *text, struct node_member *member) {
  char *end;
  errno = 0;
  member->id = strtoull(text, &end, 10);
  if (*end != '=' || text[0] < '1' || text[0] > '9' || errno != 0)
    return false;
  member->text = end + 1;
  return member_address_parse(end + 1, &member->address);
}

static int parse_member(const char *text, struct node_member *member, struct error *error) {
  struct sockaddr_storage address;
  if (split_member(text, member) && rpc_parse_address(member->address.client_address, &address, NULL) == 0)
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "--member takes ID=HOST:PEER_PORT:CLIENT_PORT with a numeric host, as in "
                   "1=127.0.0.1:7300:7400, not '%s'",
                   text);
}

static int parse_members(struct node_options *options, const struct flag_list *list, struct error *error) {
  for (size_t i = 0; i < list->count; i++) {
    struct node_member *member = &options->members[i];
    const int status = parse_member(list->items[i], member, error);
    if (status != 0)
      return status;
    for (size_t j = 0; j < i; j++) {
      if (options->members[j].id == member->id)
        return error_set(error, ERR_BAD_INPUT, "--member %" PRIu64 " is given twice", member->id);
      if (strcmp(options->members[j].text, member->text) == 0)
        return error_set(error, ERR_BAD_INPUT,
                         "members %" PRIu64 " and %" PRIu64 " have the same address, %s",
                         options->members[j].id, member->id, member->text);
    }
    if (member->id == options->id)
      options->self = member;
  }
  options->member_count = list->count;
  if (!options->self)
    return error_set(error, ERR_BAD_INPUT,
                     "no --member has the id %" PRIu64 ": pass --member for every node, including this one",
                     options->id);
  return 0;
}

static int parse_http(struct node_options *options, struct error *error) {
  struct error cause;
  if (!options->http || rpc_parse_address(options->http, &options->http_address, &cause) == 0)
    return 0;
  return error_set(error, ERR_BAD_INPUT, "--http: %.400s", cause.message);
}

/* Refuses to listen without authentication on an address other than loopback. Clients are authenticated only
 * with TLS, and the HTTP endpoint never authenticates. The nemesis, whose nodes run in private networks,
 * waives this check through an environment variable. */
static int check_exposure(const struct node_options *options, struct error *error) {
  struct sockaddr_storage clients;
  const char *known = getenv("ASSAY_LISTEN_INSECURE");
  if (options->restore || options->recover) /* these modes do not listen */
    return 0;
  if (options->listen_insecure || (known && strcmp(known, "1") == 0))
    return 0;
  const int status = rpc_parse_address(options->self->address.client_address, &clients, error);
  if (status != 0)
    return status;
  if (!options->with_tls && !rpc_is_loopback(&clients))
    return error_set(error, ERR_BAD_INPUT,
                     "%s is not a loopback address, and without TLS a master trusts anyone who can connect: "
                     "pass --tls-certificate, --tls-key and --tls-authority, or restrict access to that "
                     "network and pass --listen-insecure, or use 127.0.0.1",
                     options->self->address.client_address);
  if (!options->http || rpc_is_loopback(&options->http_address))
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "%s is not a loopback address, and metrics and health are served without authentication, "
                   "even with TLS: restrict access to that network and pass --listen-insecure, or use "
                   "127.0.0.1",
                   options->http);
}

#ifdef ASSAY_BUGS
static int enable_bugs(const struct flag_list *names, struct error *error) {
  for (size_t i = 0; i < names->count; i++)
    if (!bug_enable(names->items[i]))
      return error_set(error, ERR_BAD_INPUT,
                       "--bug: unknown bug '%s'; docs/reference/bugs-found.md lists them", names->items[i]);
  return 0;
}
#endif

static int check_timing(int64_t election_timeout, int64_t heartbeat, struct error *error) {
  if (heartbeat > 0 && heartbeat * 2 > election_timeout)
    return error_set(error, ERR_BAD_INPUT,
                     "--heartbeat %" PRId64 " is too long for --election-timeout %" PRId64
                     ": use at most half of the timeout",
                     heartbeat, election_timeout);
  return 0;
}

static int set_limits(uint64_t seed, uint64_t id, const struct flag_list *assignments, struct error *error) {
  int status = 0;
  if (seed != 0)
    master_limits_draw(checksum_fold(seed, &id, sizeof id));
  for (size_t i = 0; i < assignments->count && status == 0; i++)
    status = master_limits_assign(assignments->items[i], error);
  if (status == 0)
    master_limits_log();
  return status;
}

static int require(int64_t id, int64_t cluster, const char *data, struct error *error) {
  if (id == 0)
    return error_set(error, ERR_BAD_INPUT, "--id is missing: pass the id of this node, 1 or more");
  if (!data)
    return error_set(error, ERR_BAD_INPUT, "--data is missing: pass the directory for this node's data");
  if (cluster == 0)
    return error_set(error, ERR_BAD_INPUT,
                     "--cluster-id is missing: pass a number that is unique to the cluster and "
                     "the same on all its nodes");
  return 0;
}

int node_options_parse(struct node_options *options, int argc, char **argv) {
  struct flag_list members = {0}, mount_roots = {0}, limits = {0};
  int64_t limits_seed = 0;
  int64_t id = 0, cluster = 0, election_timeout = 0, heartbeat = 0, threshold = 0, trailing = 0, cache = -1;
  *options = (struct node_options){0};
#ifdef ASSAY_BUGS
  struct flag_list bugs = {0};
#endif
  const struct flag flags[] = {
      {"id", FLAG_INT, &id, "N", "id of this node", 1, 9e15},
      {"data", FLAG_STRING, &options->data, "DIR", "data directory of this node; created if missing", 0, 0},
      {"member", FLAG_LIST, &members, "ID=HOST:PEER:CLIENT",
       "id and address of a node; repeat for every node, including this one", 0, 0},
      {"join", FLAG_BOOL, &options->join, NULL,
       "wait to be added to a running cluster (assay admin journal quorum add); needs only this "
       "node's --member",
       0, 0},
      {"cluster-id", FLAG_INT, &cluster, "N", "id of the cluster; must be the same on all its nodes", 1,
       9e15},
      {"election-timeout", FLAG_INT, &election_timeout, "MS",
       "time without contact from the leader before an election starts", 10, 60000},
      {"heartbeat", FLAG_INT, &heartbeat, "MS", "time between the leader's heartbeats", 1, 60000},
      {"recover", FLAG_BOOL, &options->recover, NULL,
       "force the given members as the configuration in this node's journal, then exit; use "
       "after permanently losing a majority",
       0, 0},
      {"accept-loss", FLAG_BOOL, &options->accept_loss, NULL,
       "with --recover: proceed even though acknowledged operations may be lost", 0, 0},
      {"restore", FLAG_STRING, &options->restore, "DIR",
       "create the data directory from the backup in DIR (assay admin backup), then exit", 0, 0},
      {"same-cluster", FLAG_BOOL, &options->same_cluster, NULL,
       "with --restore: allow the same cluster id as in the backup", 0, 0},
      {"http", FLAG_STRING, &options->http, "HOST:PORT",
       "serve metrics and health on this address (default: off)", 0, 0},
      {"listen-insecure", FLAG_BOOL, &options->listen_insecure, NULL,
       "listen without TLS on addresses other than loopback (127.0.0.1, ::1); anyone who can "
       "connect has full access",
       0, 0},
      {"tls-certificate", FLAG_STRING, &options->tls.certificate, "FILE",
       "this node's certificate (PEM), for DNS:assay-master; enables TLS for peers and clients", 0, 0},
      {"tls-key", FLAG_STRING, &options->tls.key, "FILE",
       "private key of the certificate (PEM, without a passphrase)", 0, 0},
      {"tls-authority", FLAG_STRING, &options->tls.authority, "FILE",
       "CA certificates (PEM) used to verify peers and clients", 0, 0},
      {"snapshot-threshold", FLAG_INT, &threshold, "N",
       "number of log entries between snapshots (checkpoints, with a shared journal)", 1, 1e12},
      {"snapshot-trailing", FLAG_INT, &trailing, "N",
       "number of log entries to keep when a snapshot compacts the log", 1, 1e12},
      {"cache-size", FLAG_SIZE, &cache, "SIZE",
       "memory for caching rows that are already on disk (default 128M); 0 disables the cache", 0, 1e15},
      {"mount-root", FLAG_LIST, &mount_roots, "DIR",
       "allow DIR and its subdirectories to be mounted (assay admin mount); may be repeated "
       "(default: none)",
       0, 0},
      {"worker-lease", FLAG_DURATION, &options->worker_lease_ns, "TIME",
       "time without a report after which a worker counts as lost (default 10s)", 100e6, 3600e9},
      {"small-limits", FLAG_INT, &limits_seed, "SEED",
       "for tests: make most internal limits small, at random from SEED and the node's id", 1, 9e15},
      {"limit", FLAG_LIST, &limits, "NAME=NUMBER",
       "for tests: set a limit of master/limits.h; may be repeated", 0, 0},
      SHARED_FLAGS(&options->shared),
#ifdef ASSAY_BUGS
      {"bug", FLAG_LIST, &bugs, "NAME", "enable the named defect; may be repeated", 0, 0},
#endif
  };
  const struct flag_set set = {"assay-master", "A replica of the reference file-system master.", NULL, flags,
                               ARRAY_SIZE(flags)};
  int positional;
  const int exit_code = flags_parse_or_exit_code(&set, argc, argv, &positional);
  if (exit_code >= 0)
    return exit_code;
  options->id = (uint64_t)id;
  options->cluster = (uint64_t)cluster;
  /* If only one of the election timeout and the heartbeat interval is given, derive the other from it. */
  if (election_timeout == 0)
    election_timeout = heartbeat * HEARTBEATS_PER_ELECTION;
  if (heartbeat == 0)
    heartbeat = election_timeout / HEARTBEATS_PER_ELECTION;
  options->election_timeout_ms = (unsigned)election_timeout;
  options->heartbeat_ms = (unsigned)heartbeat;
  options->snapshot_threshold = (uint64_t)threshold;
  options->snapshot_trailing = (uint64_t)trailing;
  if (cache < 0)
    options->cache_size = 0;
  else
    options->cache_size = cache == 0 ? 1 : (size_t)cache;
  struct error error;
  int status = require(id, cluster, options->data, &error);
  if (status == 0)
    status = check_timing(election_timeout, heartbeat, &error);
  if (status == 0)
    status = parse_members(options, &members, &error);
  if (status == 0 && options->recover && (options->join || options->restore))
    status = error_set(&error, ERR_BAD_INPUT, "--recover cannot be combined with --join or --restore");
  if (status == 0)
    status = shared_options_check(&options->shared, &error);
  if (status == 0 && options->shared.is_chosen && (options->join || options->recover))
    status = error_set(&error, ERR_BAD_INPUT,
                       "--join and --recover are for Raft only: the members of a shared journal "
                       "never change");
  if (status == 0)
    status = under_roots_set(&options->mount_roots, mount_roots.items, mount_roots.count, &error);
  if (status == 0)
    status = parse_http(options, &error);
  if (status == 0)
    status = tls_files_check(&options->tls, &options->with_tls, &error);
  if (status == 0)
    status = check_exposure(options, &error);
  if (status == 0)
    status = set_limits((uint64_t)limits_seed, options->id, &limits, &error);
#ifdef ASSAY_BUGS
  if (status == 0)
    status = enable_bugs(&bugs, &error);
#endif
  if (status == 0)
    return -1;
  fprintf(stderr, "assay-master: %s (assay-master --help shows all flags)\n", error.message);
  return EXIT_USAGE;
}

/* node_options.h: the command line of assay-master. */
#ifndef ASSAY_MASTER_NODE_OPTIONS_H
#define ASSAY_MASTER_NODE_OPTIONS_H

#include <stdint.h>
#include <sys/socket.h>

#include "base/base.h"
#include "master/mounts/under_roots.h"
#include "master/rpc/tls.h"
#include "master/shared/shared_options.h"
#include "master/world/member_address.h"

#define MEMBERS_MAX 64u

struct node_member {
  uint64_t id;
  const char *text; /* HOST:PEER_PORT:CLIENT_PORT as given; points into argv */
  struct member_address address;
};

struct node_options {
  uint64_t id, cluster;
  const char *data; /* data directory; points into argv */
  struct node_member members[MEMBERS_MAX];
  size_t member_count;
  bool join; /* wait to be added to a cluster instead of bootstrapping one from `members` */
  const struct node_member *self;                 /* the element of `members` for this node */
  unsigned election_timeout_ms, heartbeat_ms;     /* 0 selects the journal's default */
  uint64_t snapshot_threshold, snapshot_trailing; /* 0 selects the journal's default */
  size_t cache_size;                              /* bytes of rows to cache; 0: default, 1: no cache */
  /* Time without a report after which a worker counts as lost. 0 selects the default. */
  int64_t worker_lease_ns;
  const char *http;               /* "host:port" for metrics and health, or NULL */
  bool recover, accept_loss;      /* force `members` as the configuration in the log, then exit; see
                                     docs/master/operate-the-master.md */
  const char *restore;            /* backup directory to restore before exiting; NULL for a normal start */
  bool same_cluster;              /* allow a restore under the cluster id of the backup */
  struct under_roots mount_roots; /* directories that may be mounted; point into argv */
  bool listen_insecure;           /* allow unauthenticated access on addresses other than loopback */
  struct tls_files tls;           /* paths of the TLS files; point into argv */
  bool with_tls;                  /* true if all TLS files are given */
  struct shared_options shared;
  struct sockaddr_storage http_address;
};

/* Parses the command line. Returns -1 if the program should continue. Otherwise prints an error or the help
 * text and returns the exit code. */
int node_options_parse(struct node_options *options, int argc, char **argv);

#endif

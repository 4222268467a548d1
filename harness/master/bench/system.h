/* system.h: the interface through which the load generator (load.h) drives a cluster of the reference master
 * or of a peer system. */
#ifndef ASSAY_HARNESS_MASTER_BENCH_SYSTEM_H
#define ASSAY_HARNESS_MASTER_BENCH_SYSTEM_H

#include <sys/types.h>
#include <uv.h>

#include "base/base.h"
#include "harness/master/bench/cases.h"
#include "nemesis/nemesis.h"

#define SYSTEM_START_WITHIN_NS (60 * NS_PER_S)
#define SYSTEM_CONNECT_WITHIN_NS (60 * NS_PER_S)

struct system_options {
  uv_loop_t *loop;       /* must wake several times a second, so that waiting code can check its deadline */
  const char *directory; /* an empty directory for this cluster; the caller removes it afterwards */
  size_t nodes;
  const bool *interrupted; /* when this becomes true, slow calls return ERR_UNAVAILABLE */
  const char *master;      /* reference master only: path of the executable */
  bool reads_any;          /* reference master only: spread reads over all nodes */
  bool disks;              /* reference master only: use the fault-injecting file system */
  bool tls;                /* reference master only: use TLS on all connections */
};

/* One request. The strings need to stay valid only until submit() returns. */
struct system_request {
  enum load_kind kind;     /* never LOAD_MIXED */
  const char *path;        /* such as "/3-0/0/file-00000007", or for list the directory "/3-0/0" */
  const char *destination; /* new path, for rename */
  const char *value;       /* new value, for set */
  bool new_directory;      /* for create: the parent and possibly its parent do not exist yet */
};

/* Completion callback. `error` is NULL on success, else a static string that names the error. */
typedef void system_done(void *context, const char *error);

struct system_cluster;

struct bench_system {
  const char *name; /* name of the system, such as "assay" or "etcd" */
  unsigned kinds;   /* LOAD_BITs of the operations that the system supports, including mixed */
  /* Upper bound on the system's deletes per second. It determines how many files the delete load creates in
   * advance. */
  unsigned rate;

  /* Starts the nodes and waits until they serve requests. On failure, only the directory is left. */
  int (*start)(const struct system_options *options, struct system_cluster **cluster, struct error *error);
  /* Stops the nodes, whatever state they are in. */
  void (*stop)(struct system_cluster *cluster);
  size_t (*pids)(const struct system_cluster *cluster, pid_t pids[CLUSTER_NODES_MAX]);

  /* Opens `lanes` connections and waits until all are usable. If one fails later, `lost` is called and its
   * outstanding requests never complete. The caller must call close() even if open() fails. */
  int (*open)(struct system_cluster *cluster, size_t lanes, void (*lost)(void *context, const char *why),
              void *context, struct error *error);
  /* Sends a request. `done` is called from the event loop, never from inside submit(). Requests that are
   * submitted on one lane in the same loop iteration are sent in one write. */
  void (*submit)(struct system_cluster *cluster, size_t lane, const struct system_request *request,
                 system_done *done, void *context);
  /* Closes the connections. Outstanding requests complete with an error or are dropped. */
  void (*close)(struct system_cluster *cluster);
};

/* system_plain is the reference master without TLS, for comparison with a run under --tls. */
extern const struct bench_system system_assay, system_plain, system_shared, system_etcd, system_zookeeper;

#endif

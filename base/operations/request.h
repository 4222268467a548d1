/* request.h: requests to a master and its replies. They cover the operations and the messages between
 * clients, workers and masters. The same structures are used from the caller to the core that evaluates them,
 * and back. */
#ifndef ASSAY_BASE_OPERATIONS_REQUEST_H
#define ASSAY_BASE_OPERATIONS_REQUEST_H

#include "base/operations/operation.h"

/* Maximum number of items in a batch, which is also limited to about 250 KB. */
#define BATCH_ITEMS_LIMIT 1024
#define REPORT_LIMIT 512          /* maximum held blocks, and maximum removed blocks, in one report */
#define WORKER_ADDRESS_LIMIT 255u /* maximum length in bytes */

/* Arguments of register-worker. */
struct worker_registration {
  uint64_t worker;     /* worker id: a client number, reserved in advance so that a retry has the same id */
  struct text address; /* "host:port" that clients connect to */
  uint64_t capacity;   /* storage capacity in bytes */
  uint64_t nonce;      /* identifies this worker process; repeating a registration with it has no effect */
};

/* Arguments of worker-report. */
struct worker_report {
  uint64_t worker, epoch; /* `epoch` is the one that the registration returned */
  uint64_t free_bytes, stored_bytes;
  /* ids of some blocks that the worker has, and of some that it has deleted */
  const uint64_t *held, *removed;
  size_t held_count, removed_count;
};

struct request {
  struct arguments args;
  uint64_t op_id;       /* for mutations: client number << 32 | sequence number, which starts at 1 */
  uint64_t retry_floor; /* lowest op id that this client may still retry; set by the client library */
  bool any;             /* any node may serve this read, still linearizably; set by the client library */
  uint32_t count;       /* for reserve-clients, how many numbers to reserve */
  struct worker_registration registration;
  struct worker_report report;
};

/* A worker, with the status that it has reported to the current primary. The status is soft state and is only
 * a hint for finding blocks. */
struct listed_worker {
  uint64_t id, epoch;
  struct text address;
  uint64_t capacity;
  bool live;        /* the worker has reported within its lease */
  int64_t heard_ns; /* time since the worker's last report, or -1 if there was none */
  uint64_t free_bytes, stored_bytes, blocks;
};

struct listed_mount {
  struct text path, directory;
  uint64_t creator; /* op id of the mount, which is the creator of everything loaded below it */
};

/* A live worker that has a block, as indexes into the reply's blocks and workers. */
struct block_place {
  uint32_t block, worker;
};

struct entry_list;

/* A reply. The data that it points to is valid until the function that receives it returns. */
struct reply {
  enum outcome outcome; /* outcome as the client sees it; not used by masters */
  struct answer answer;
  uint64_t node;         /* set by the client library: id of the responding node, or 0 */
  uint64_t named_node;   /* set by an adapter: the node that the response names, which may differ from `node`;
                            or 0 */
  uint64_t leader;       /* set by the master: id of the leader, or 0 if unknown */
  uint64_t term, commit; /* journal term and index that this result reflects; a hint for the checker */
  struct text partial;   /* set by an adapter: see struct hints */
  const char *message;   /* human-readable detail, or NULL */
  uint32_t first_client; /* for reserve-clients, the first of the newly allocated numbers */
  /* Set by the master: the creator or version that each batch item returns, or 0. Clients use answer.items
   * instead. */
  const uint64_t *numbers;
  size_t number_count;
  /* set by the master instead of answer.entries; see master/namespace/entry_list.h */
  struct entry_list *list;
  struct text source; /* for stat, the file's path in the under-store; size 0 if none is known */
  const struct listed_mount *mounts; /* for mounts, in creation order */
  size_t mount_count;
  /* for workers, all of them; for locate, those that `places` refers to */
  const struct listed_worker *workers;
  size_t worker_count;
  const struct block_place *places; /* for locate, ordered by block */
  size_t place_count;
  /* Replies to workers. A registration returns its epoch in answer.version. */
  bool registered;  /* for a report: the primary knows this epoch; if false, the worker must register again */
  int64_t lease_ns; /* lease duration, for a registration or a report */
  /* for a report: those of the `held` blocks that the master does not have and never will */
  const uint64_t *gone;
  size_t gone_count;
};

/* The *_keep() functions make a deep copy whose texts, items and lists are stored in `buffer`. It must have
 * the size that the matching *_size() function returns, and be aligned as by malloc(). The copied texts are
 * NUL-terminated. */
size_t arguments_size(const struct arguments *arguments);
void arguments_keep(const struct arguments *arguments, void *buffer, struct arguments *kept);
size_t request_size(const struct request *request);
void request_keep(const struct request *request, void *buffer, struct request *kept);

#endif

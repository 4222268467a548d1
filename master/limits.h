/* limits.h: how much a master does in one step, has under way at one time, and remembers.
 *
 * What is more than a limit is done in pieces, waits, or is forgotten. That is where mistakes hide, and with
 * the numbers of production it takes thousands of rows to get there. So the simulator gives its masters small
 * ones. A master is correct with any of them from 1 on, unless more is said. */
#ifndef ASSAY_MASTER_LIMITS_H
#define ASSAY_MASTER_LIMITS_H

#include <stddef.h>

#define RETRY_WINDOW 4096
#define CLIENT_IDLE_LIMIT_S 3600
#define RECLAIM_INODES 64
#define CHUNK_BYTES (16u << 10)
#define UNCOMMITTED_BYTES (32u << 20)

struct master_limits {
  /* -- tables -- */
  size_t group_rows;    /* that are fetched to complete a group; one that has more is large */
  size_t group_misses;  /* lookups in the store after which that is tried; 255 at most */
  size_t scan_rows;     /* of the first piece of a scan; each is twice as large as the one before */
  size_t settle_rows;   /* of a group, brought into order in one go */
  size_t leaf_rows;     /* of one leaf of a group; 2 at least */
  size_t evict_buckets; /* of the cache, passed in one go: it must not stall the loop */
  size_t store_reads;   /* at one time: what is wanted meanwhile gathers for the next */
  size_t read_wanted;   /* rows, groups and scans of one read of the store, */
  size_t read_bytes;    /* … which ends early beyond this: taking it in must not stall the loop */
  size_t replay_bytes;  /* of batches that are applied before rows are written: what a restart replays */
  /* -- namespace -- */
  size_t reclaim_inodes; /* detached directories and files of one step, RECLAIM_INODES at most, */
  size_t reclaim_rows;   /* … and edges and blocks */
  size_t expire_clients; /* looked at in one go */
  size_t expire_bytes;   /* of a batch, beyond which no more of them are */
  size_t step_misses;    /* inodes or clients that a step of either has fetched for the next one */
  size_t floor_steps;    /* sequences that are looked up one by one when a client's floor rises */
  size_t retry_window;   /* answers kept of one client */
  size_t client_idle_s;  /* after which a client is forgotten, by the clock that the journal carries */
  /* -- primary -- */
  size_t batch_bytes;  /* of one entry, about */
  size_t flights;      /* entries in flight: more would not fill the disk better; 63 at most */
  size_t flight_bytes; /* of all of them, about */
  size_t read_rounds;  /* confirmations on their way; reads that come meanwhile gather for the next */
  size_t chunk_bytes;  /* of a large listing, that are shared and copied as one */
  size_t load_bytes;   /* of an entry, beyond which no more names of a mounted directory go into it */
  size_t open_loads;   /* mounted directories that are read at one time: each holds a piece */
  size_t expire_ms;    /* between two looks for clients that are idle */
  /* -- the Raft journal -- */
  size_t follower_entries; /* optimistically on the way to one follower */
  size_t frame_bytes;      /* payload of one AppendEntries frame; more is sent as several */
  size_t fetch_bytes;      /* of entries that are read from the log at once, to be applied */
  size_t log_write_bytes;  /* of one write of the log */
  size_t trailing_bytes;   /* payload kept behind a snapshot, for followers that lag a little */
  size_t confirm_rounds;   /* on their way; a call that comes meanwhile joins the next one */
  size_t read_queries; /* of one follower that wait for a confirmation; more are dropped, and asked again */
  size_t uncommitted_bytes; /* appended and not yet committed, beyond which no other entry is taken */
  size_t log_bytes;         /* at which the log is cut, however few its entries */
};

/* `given`; for NULL, those of production. */
static inline const struct master_limits *master_limits(const struct master_limits *given) {
  static const struct master_limits production = {
      .group_rows = 4096,
      .group_misses = 4,
      .scan_rows = 1024,
      .settle_rows = 2048,
      .leaf_rows = 512,
      .evict_buckets = 16 << 10,
      .store_reads = 4,
      .read_wanted = 32,
      .read_bytes = 256 << 10,
      .replay_bytes = 16 << 20,
      .reclaim_inodes = RECLAIM_INODES,
      .reclaim_rows = 512,
      .expire_clients = 64,
      .expire_bytes = 64 << 10,
      .step_misses = 8,
      .floor_steps = 256,
      .retry_window = RETRY_WINDOW,
      .client_idle_s = CLIENT_IDLE_LIMIT_S,
      .batch_bytes = 256 << 10,
      .flights = 4,
      .flight_bytes = 1 << 20,
      .read_rounds = 2,
      .chunk_bytes = CHUNK_BYTES,
      .load_bytes = 128 << 10,
      .open_loads = 256,
      .expire_ms = 1000,
      .follower_entries = 64,
      .frame_bytes = 1 << 20,
      .fetch_bytes = 1 << 20,
      .log_write_bytes = 8 << 20,
      .trailing_bytes = 64 << 20,
      .confirm_rounds = 2,
      .read_queries = 8,
      .uncommitted_bytes = UNCOMMITTED_BYTES,
      .log_bytes = 256 << 20,
  };
  return given ? given : &production;
}

#endif

/* limits.h: bounds on how much a master does in one step, keeps in flight, and remembers.
 *
 * Work beyond a limit is split into steps, delayed or dropped. Bugs tend to hide in those paths, and the
 * production values take thousands of rows to reach, so tests run masters with small limits. A master is
 * correct with any values in the ranges below. */
#ifndef ASSAY_MASTER_LIMITS_H
#define ASSAY_MASTER_LIMITS_H

#include "base/base.h"

#define RETRY_WINDOW 4096
#define CLIENT_IDLE_LIMIT_S 3600
#define RECLAIM_INODES 64
#define CHUNK_BYTES (16u << 10)
#define UNCOMMITTED_BYTES (32u << 20)
#define BATCH_EFFECTS_LIMIT (2u << 20)
#define LIMIT_MOST 1000000000

struct master_limits {
  /* -- tables -- */
  size_t group_rows;    /* max rows fetched to cache a whole group; a group with more is "large" */
  size_t group_misses;  /* store lookups in a group before the whole group is fetched; at most 255 */
  size_t scan_rows;     /* rows in the first chunk of a scan; each further chunk is twice as large */
  size_t settle_rows;   /* max rows of a group that are sorted in one step */
  size_t leaf_rows;     /* max rows in one leaf of a group; at least 2 */
  size_t evict_buckets; /* max cache buckets visited per eviction step, so as not to stall the loop */
  size_t store_reads;   /* max concurrent store reads; further requests are batched into the next read */
  size_t read_wanted;   /* max rows, groups and scans requested in one store read */
  size_t read_bytes;    /* a store read stops at this size, so that caching it does not stall the loop */
  size_t replay_bytes;  /* bytes of applied batches that trigger a flush; bounds the replay at restart */
  size_t write_size;    /* dirty bytes at which rows are written to the store */
  size_t dirty_limit;   /* dirty bytes at which no more entries are applied */
  /* -- RocksDB -- */
  size_t own_file_rows; /* min new rows of a table that get a separate file in a write */
  size_t level0_files;  /* level-0 files that trigger compaction; a write adds one to three */
  size_t level0_limit;  /* level-0 files above which the writer waits for compaction */
  size_t level1_bytes;  /* target size of level 1 */
  /* -- namespace -- */
  size_t effects_bytes;  /* max bytes of rows changed by a batch; more is ANSWER_OVERLOADED */
  size_t reclaim_inodes; /* max detached inodes reclaimed per step; at most RECLAIM_INODES */
  size_t reclaim_rows;   /* max edges and blocks reclaimed per step */
  size_t expire_clients; /* max clients checked for expiry per step */
  size_t expire_bytes;   /* batch size at which an expiry step stops */
  size_t step_misses;    /* max inodes or clients that a reclaim or expiry step prefetches for the next */
  /* When a client's lowest retryable sequence number rises by at most this much, the obsolete results are
   * looked up one by one. A larger rise uses a scan. */
  size_t floor_steps;
  size_t retry_window;  /* max results stored per client for retries */
  size_t client_idle_s; /* idle time after which a client expires, by the timestamps in the journal */
  /* -- primary -- */
  size_t batch_bytes;    /* approximate max size of one journal entry */
  size_t flights;        /* max entries in flight (more would not use the disk better) */
  size_t flight_bytes;   /* approximate max total size of the entries in flight */
  size_t read_rounds;    /* max leadership confirmations in flight; later reads join the next one */
  size_t chunk_bytes;    /* size of a chunk of a large listing, the unit of sharing and copying */
  size_t load_bytes;     /* entry size at which loading names from a mounted directory pauses */
  size_t open_loads;     /* max mounted directories read concurrently; each holds a chunk in memory */
  size_t expire_ms;      /* interval between checks for idle clients */
  size_t queue_limit;    /* queued requests above which new ones are refused */
  size_t queue_bytes;    /* the same, by their total size */
  size_t listing_piece;  /* names listed per loop iteration; the default takes half a millisecond */
  size_t listings_bytes; /* memory for unread listings above which new ones are refused */
  /* -- the Raft journal -- */
  size_t follower_entries; /* max unacknowledged entries pipelined to one follower */
  size_t frame_bytes;      /* max payload of one AppendEntries frame; more is split into several */
  size_t fetch_bytes;      /* max bytes of entries read from the log at once to be applied */
  size_t log_write_bytes;  /* max size of one write to the log */
  size_t trailing_bytes;   /* payload kept in the log before a snapshot, for followers that lag slightly */
  size_t confirm_rounds;   /* max leadership confirmation rounds in flight; later calls join the next */
  size_t read_queries; /* max pending ReadIndex requests per follower; it resends those that are dropped */
  size_t uncommitted_bytes; /* uncommitted bytes at which the leader stops accepting entries */
  size_t log_bytes;         /* log size that triggers compaction, regardless of the number of entries */
  size_t segment_size;      /* size of one log file */
  size_t log_cache_size;    /* bytes of entries cached in memory */
  size_t held_bytes;        /* max total size of the frames that wait until the term is durable */
  size_t snapshot_piece;    /* snapshot bytes per frame */
  size_t snapshot_window;   /* max snapshot frames in flight to one follower */
  /* A follower within this many entries of the end of the log counts as caught up. The distance is reduced to
   * half of snapshot_trailing if that is less, but is never below `follower_entries`. */
  size_t caught_up_entries;
  /* -- the shared journal -- */
  size_t waiting_bytes;     /* max appended bytes that wait for the previous write */
  size_t shared_read_bytes; /* bytes per read of a log or slot; a large entry needs several */
  size_t shared_log_size;   /* size at which a new log is started */
  /* -- connections -- */
  size_t session_requests;    /* requests in flight at which the server stops reading from a client */
  size_t session_pause_bytes; /* the same, by the size of its unsent responses */
  size_t session_drop_bytes;  /* size of the unsent responses above which a client is dropped */
  size_t feed_bytes;          /* bytes of a long response moved to the output per loop iteration */
  size_t peer_queue_bytes;    /* a frame that would raise a peer's nonempty queue above this is dropped */
  size_t peer_ready_bytes;    /* queued bytes at which bulk transfers to a peer pause */
};

/* Each entry of these three tables has:
 *   - the name and the production value;
 *   - the lowest and the highest valid value;
 *   - the upper bound for small values in the simulator, which its few names and clients can reach;
 *   - the lower bound for small values in a real process, or 0 if they would cost it requests. */
#define COMMON_LIMITS(LIMIT)                                                                                 \
  LIMIT(group_rows, 4096, 1, LIMIT_MOST, 6, 2)                                                               \
  LIMIT(group_misses, 4, 1, 255, 4, 1)                                                                       \
  LIMIT(scan_rows, 1024, 1, LIMIT_MOST, 3, 2)                                                                \
  LIMIT(settle_rows, 2048, 1, LIMIT_MOST, 6, 2)                                                              \
  LIMIT(leaf_rows, 512, 2, LIMIT_MOST, 6, 2)                                                                 \
  LIMIT(evict_buckets, 16 << 10, 1, LIMIT_MOST, 256, 64)                                                     \
  LIMIT(store_reads, 4, 1, LIMIT_MOST, 3, 1)                                                                 \
  LIMIT(read_wanted, 32, 1, LIMIT_MOST, 4, 1)                                                                \
  LIMIT(read_bytes, 256 << 10, 1, LIMIT_MOST, 512, 256)                                                      \
  LIMIT(replay_bytes, 16 << 20, 1, LIMIT_MOST, 4096, 4 << 10)                                                \
  LIMIT(reclaim_inodes, RECLAIM_INODES, 1, RECLAIM_INODES, 4, 1)                                             \
  LIMIT(reclaim_rows, 512, 1, LIMIT_MOST, 5, 2)                                                              \
  LIMIT(expire_clients, 64, 1, LIMIT_MOST, 16, 1)                                                            \
  LIMIT(step_misses, 8, 1, LIMIT_MOST, 3, 1)                                                                 \
  LIMIT(floor_steps, 256, 1, LIMIT_MOST, 4, 1)                                                               \
  LIMIT(retry_window, RETRY_WINDOW, 1, LIMIT_MOST, 8, 0)                                                     \
  LIMIT(client_idle_s, CLIENT_IDLE_LIMIT_S, 3, LIMIT_MOST, 20, 0)                                            \
  LIMIT(batch_bytes, 256 << 10, 1, 1 << 20, 1024, 1024)                                                      \
  LIMIT(flights, 4, 1, 32, 4, 1)                                                                             \
  LIMIT(flight_bytes, 1 << 20, 1, LIMIT_MOST, 2048, 4 << 10)                                                 \
  LIMIT(read_rounds, 2, 1, LIMIT_MOST, 4, 1)                                                                 \
  LIMIT(follower_entries, 64, 1, LIMIT_MOST, 8, 4)                                                           \
  LIMIT(frame_bytes, 1 << 20, 1, 1 << 20, 1024, 1024)                                                        \
  LIMIT(fetch_bytes, 1 << 20, 1, LIMIT_MOST, 1024, 1024)                                                     \
  LIMIT(log_write_bytes, 8 << 20, 1, LIMIT_MOST, 1024, 1024)                                                 \
  LIMIT(trailing_bytes, 64 << 20, 1, LIMIT_MOST, 4096, 16 << 10)                                             \
  LIMIT(confirm_rounds, 2, 1, LIMIT_MOST, 4, 1)                                                              \
  LIMIT(chunk_bytes, CHUNK_BYTES, 1, 1 << 20, 64, 16)                                                        \
  LIMIT(load_bytes, 128 << 10, 1, 1 << 20, 256, 256)                                                         \
  LIMIT(expire_ms, 1000, 1, LIMIT_MOST, 20, 0)

/* These affect only a little code, so only a few simulations make them small. */
#define RARE_LIMITS(LIMIT)                                                                                   \
  LIMIT(expire_bytes, 64 << 10, 1, LIMIT_MOST, 256, 64)                                                      \
  LIMIT(open_loads, 256, 1, LIMIT_MOST, 3, 1)                                                                \
  LIMIT(read_queries, 8, 1, LIMIT_MOST, 3, 0)                                                                \
  LIMIT(uncommitted_bytes, UNCOMMITTED_BYTES, 1, LIMIT_MOST, 2048, 0)                                        \
  LIMIT(log_bytes, 256 << 20, 1, LIMIT_MOST, 65536, 256 << 10)                                               \
  LIMIT(effects_bytes, BATCH_EFFECTS_LIMIT, 1, BATCH_EFFECTS_LIMIT, 1024, 0)                                 \
  LIMIT(queue_bytes, 256 << 20, 2048, LIMIT_MOST, 8192, 0)                                                   \
  LIMIT(listings_bytes, 192 << 20, 1, LIMIT_MOST, 4096, 0)                                                   \
  LIMIT(held_bytes, 1 << 20, 256, LIMIT_MOST, 1024, 256)                                                     \
  LIMIT(snapshot_window, 16, 2, 1024, 4, 2)                                                                  \
  LIMIT(caught_up_entries, 2048, 1, LIMIT_MOST, 8, 8)                                                        \
  LIMIT(waiting_bytes, 16 << 20, 1, LIMIT_MOST, 1024, 0)                                                     \
  LIMIT(shared_read_bytes, 1 << 20, 64, 1 << 20, 1024, 4 << 10)

/* The simulator overrides these with options, or does not run their code. */
#define PROCESS_LIMITS(LIMIT)                                                                                \
  LIMIT(segment_size, 16 << 20, 1024, LIMIT_MOST, 0, 32 << 10)                                               \
  LIMIT(log_cache_size, 64 << 20, 1, LIMIT_MOST, 0, 4 << 10)                                                 \
  LIMIT(snapshot_piece, 256 << 10, 1, 256 << 10, 0, 4 << 10)                                                 \
  LIMIT(write_size, 16 << 20, 1, LIMIT_MOST, 0, 4 << 10)                                                     \
  LIMIT(dirty_limit, 64 << 20, 1, LIMIT_MOST, 0, 256 << 10)                                                  \
  LIMIT(queue_limit, 65536, 1, LIMIT_MOST, 0, 0)                                                             \
  LIMIT(listing_piece, 2048, 1, LIMIT_MOST, 0, 2)                                                            \
  LIMIT(shared_log_size, 10 << 20, 1, LIMIT_MOST, 0, 32 << 10)                                               \
  LIMIT(own_file_rows, 2048, 1, LIMIT_MOST, 0, 1)                                                            \
  LIMIT(level0_files, 12, 1, 12, 0, 2)                                                                       \
  LIMIT(level0_limit, 64, 12, LIMIT_MOST, 0, 12)                                                             \
  LIMIT(level1_bytes, 32 << 20, 1024, LIMIT_MOST, 0, 64 << 10)                                               \
  LIMIT(session_requests, 4096, 1, LIMIT_MOST, 0, 1)                                                         \
  LIMIT(session_pause_bytes, 4 << 20, 1, LIMIT_MOST, 0, 256)                                                 \
  LIMIT(session_drop_bytes, 64 << 20, 1, LIMIT_MOST, 0, 0)                                                   \
  LIMIT(feed_bytes, 64 << 10, 1, LIMIT_MOST, 0, 64)                                                          \
  LIMIT(peer_queue_bytes, 32 << 20, 1, LIMIT_MOST, 0, 64 << 10)                                              \
  LIMIT(peer_ready_bytes, 2 << 20, 1, LIMIT_MOST, 0, 4 << 10)

/* Returns `given`, or the limits of this process if it is NULL. */
const struct master_limits *master_limits(const struct master_limits *given);

/* The limits of a process are the production values unless these two functions change them. Call them before
 * any thread starts. */
/* Makes most limits small. The same seed gives the same values. */
void master_limits_draw(uint64_t seed);
/* Applies "NAME=NUMBER". Returns ERR_BAD_INPUT for an unknown name or an invalid value. */
int master_limits_assign(const char *assignment, struct error *error);
/* Logs each limit that differs from its production value. */
void master_limits_log(void);

#endif

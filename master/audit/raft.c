/* raft.c: what the Raft journal has left when nobody asks anything of it, but for heartbeats and for the
 * snapshots that its status tells of. */
#include "master/raft/driver.h"
#include "master/raft/wal_internal.h"

static const char *log_left(struct wal *wal) {
  size_t cached_size = 0;
  if (wal->write.active || wal->term_unwritten || wal->unwritten_size > 0 || wal->reset.wanted ||
      wal->persisted_index != wal->last_index)
    return "a write of its log";
  if (wal->busy > 0 || wal->full)
    return "a request to its disk";
  if (wal->joins)
    return "joining";
  for (uint64_t index = wal->base_index + 1; index <= wal->last_index; index++) {
    const struct wal_entry *entry = wal_entry(wal, index);
    cached_size += entry->batch ? entry->size : 0;
  }
  if (cached_size != wal->cached_size || cached_size > wal->options.cache_size)
    return "more entries in memory than its cache takes, or others than it counts";
  return NULL;
}

static const char *peer_left(const struct driver_peer *peer) {
  if (peer->read_queries > 0)
    return "a follower's query for a read index";
  if (peer->filling)
    return "entries that it fetches for a follower";
  return peer->offer || peer->catching_up ? "a follower for which it keeps its log" : NULL;
}

const char *driver_busy_with(const struct journal *journal) {
  const struct driver *driver = CONTAINER_OF(journal, const struct driver, interface);
  if (driver->state != DRIVER_RUNNING)
    return "its start";
  if (driver->calls.count > 0)
    return "a confirmation of leadership";
  if (driver->change.stage != CHANGE_NONE || driver->transfer.active)
    return "a change of members or a hand-over";
  if (driver->held.size > 0)
    return "frames that wait for its term to be durable";
  if (driver->fetching || driver->applied_index != driver->raft.commit_index)
    return "entries to apply";
  if (driver->opens + driver->offers + driver->reception.calls + driver->reception.void_calls > 0)
    return "a snapshot";
  const char *left = log_left(driver->wal);
  for (size_t i = 0; i < driver->peer_count && !left; i++)
    left = peer_left(driver->peers[i]);
  return left;
}

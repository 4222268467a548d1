/* peers.c: sends frames to other nodes. */
#include <inttypes.h>
#include <stdlib.h>

#include "master/raft/driver.h"

/* -- Sending frames -------------------------------------------------------------------------------------- */

static void hold(struct driver *driver, uint64_t peer, const struct iovec *vectors, size_t vector_count) {
  size_t size = 0;
  for (size_t i = 0; i < vector_count; i++)
    size += vectors[i].iov_len;
  if (driver->held.size + size > driver->options.limits->held_bytes)
    return; /* drop the frame, as the network might */
  bytes_append_le64(&driver->held, peer);
  bytes_append_le64(&driver->held, size);
  for (size_t i = 0; i < vector_count; i++)
    bytes_append(&driver->held, vectors[i].iov_base, vectors[i].iov_len);
}

void driver_release_held(struct driver *driver) {
  struct reader reader = reader_make(driver->held.data, driver->held.size);
  while (reader_left(&reader) > 0) {
    const uint64_t peer = reader_le64(&reader);
    const size_t size = (size_t)reader_le64(&reader);
    const struct iovec vector = {.iov_base = (void *)(uintptr_t)reader_bytes(&reader, size), .iov_len = size};
    assert(!reader.failed);
    driver->world->send(driver->world->context, peer, &vector, 1);
  }
  bytes_clear(&driver->held);
}

void driver_send_payload(struct driver *driver, uint64_t peer, const struct wire_message *message,
                         struct iovec *vectors, size_t vector_count) {
  struct wire_message own = *message;
  own.sender = driver->options.id;
  wire_encode(&driver->head, driver->options.cluster, &own, driver->append_entries);
  vectors[0] = (struct iovec){.iov_base = driver->head.data, .iov_len = driver->head.size};
  if (wal_term_is_durable(driver->wal))
    driver->world->send(driver->world->context, peer, vectors, vector_count);
  else
    hold(driver, peer, vectors, vector_count);
}

void driver_send(struct driver *driver, uint64_t peer, const struct wire_message *message) {
  struct iovec vector;
  driver_send_payload(driver, peer, message, &vector, 1);
}

/* -- AppendEntries --------------------------------------------------------------------------------------- */

static void send_append(struct driver *driver, uint64_t peer, uint64_t previous, unsigned count) {
  struct wire_message message = {.type = WIRE_APPEND};
  struct raft_append_entries *append = &message.raft.append_entries;
  append->term = raft_current_term(&driver->raft);
  append->prev_log_index = previous;
  append->prev_log_term = previous == 0 ? 0 : wal_term_at(driver->wal, previous);
  append->leader_commit = raft_commit_index(&driver->raft);
  append->n_entries = count;
  driver_send_payload(driver, peer, &message, driver->append_vectors, 1 + count);
}

uint64_t driver_send_cached(struct driver *driver, uint64_t peer, uint64_t next, uint64_t end) {
  while (next <= end) {
    size_t size = 0;
    unsigned count = 0;
    while (next + count <= end && count < WIRE_ENTRIES) {
      struct wal_entry *entry = wal_entry(driver->wal, next + count);
      assert(entry);
      if (entry->size > 0 && !entry->batch)
        break;
      if (count > 0 && size + entry->size > driver->options.limits->frame_bytes)
        break;
      size += entry->size;
      driver->append_entries[count] = entry;
      driver->append_vectors[1 + count++] =
          (struct iovec){.iov_base = (void *)(uintptr_t)entry->data, .iov_len = entry->size};
    }
    if (count == 0)
      return next;
    send_append(driver, peer, next - 1, count);
    next += count;
  }
  return next;
}

static void fill(struct driver_peer *peer);

static void filled(void *owner) {
  struct driver_peer *peer = owner;
  struct driver *driver = peer->driver;
  peer->filling = false;
  const bool valid = driver_is_leader(driver) && raft_current_term(&driver->raft) == peer->fill_term &&
                     peer->fill_next > wal_base_index(driver->wal) &&
                     peer->fill_end <= wal_last_index(driver->wal);
  if (valid)
    peer->fill_next = driver_send_cached(driver, peer->id, peer->fill_next, peer->fill_end);
  if (valid && peer->fill_next <= peer->fill_end)
    fill(peer);
  else
    peer->fill_end = 0;
}

static void fill(struct driver_peer *peer) {
  peer->filling = true;
  wal_fetch(peer->driver->wal, peer->fill_next, peer->driver->options.limits->frame_bytes, filled, peer);
}

/* Returns the last index that may be sent to the peer. A voter that is being demoted or removed receives that
 * entry only after it is committed. If it had the entry and the leader crashed and lost it, no leader could
 * be elected: the peer would have the longest log but would not become a candidate. */
static uint64_t sendable_end(const struct driver *driver, const struct driver_peer *peer, uint64_t end) {
  const struct raft *raft = &driver->raft;
  const uint64_t change = raft->configuration_uncommitted_index;
  const bool loses_vote = change > 0 &&
                          driver_is_voter(driver_find(&raft->configuration_committed, peer->id)) &&
                          !driver_is_voter(driver_find(&raft->configuration, peer->id));
  return loses_vote && end >= change ? change - 1 : end;
}

void driver_send_entries(struct driver *driver, struct driver_peer *peer,
                         const struct raft_append_entries *append) {
  const uint64_t next = append->prev_log_index + 1;
  uint64_t end = append->prev_log_index + append->n_entries;
  assert(append->term == raft_current_term(&driver->raft) && end <= wal_last_index(driver->wal));
  end = sendable_end(driver, peer, end);
  if (end < next)
    return;
  if (peer->filling) {
    if (next == peer->fill_end + 1 && peer->fill_term == append->term) {
      peer->fill_end = end;
    } else if (next < peer->fill_next && next > wal_base_index(driver->wal)) {
      /* The peer lacks earlier entries, so restart the fetch from there. */
      peer->fill_term = append->term;
      peer->fill_next = next;
      peer->fill_end = end;
    }
    return;
  }
  /* The log holds every entry that the raft library can request, because its base is never ahead of the
   * library's. */
  assert(next > wal_base_index(driver->wal));
  const uint64_t missing = driver_send_cached(driver, peer->id, next, end);
  if (missing > end || missing > wal_persisted_index(driver->wal))
    return;
  peer->fill_term = append->term;
  peer->fill_next = missing;
  peer->fill_end = end;
  fill(peer);
}

/* Puts the current term into a pre-vote rejection. The raft library echoes the request's term, even when it
 * rejects the request because that term is stale. A candidate with the best log but an old term would then
 * retry with that term forever, and no other node could be elected. */
static void fix_pre_vote_term(const struct driver *driver, struct raft_request_vote_result *result) {
  const raft_term term = raft_current_term(&driver->raft);
  if (result->pre_vote && !result->vote_granted && result->term < term)
    result->term = term;
}

static void send_message(struct driver *driver, const struct raft_message *raft) {
  struct driver_peer *peer = driver_peer(driver, raft->server_id);
  if (!peer || (driver->suppress_responses &&
                (raft->type == RAFT_REQUEST_VOTE_RESULT || raft->type == RAFT_APPEND_ENTRIES_RESULT)))
    return;
  struct wire_message message; /* only its type and body are read */
  message.raft = *raft;
  switch (raft->type) {
  case RAFT_APPEND_ENTRIES:
    if (raft->append_entries.n_entries > 0) {
      driver_send_entries(driver, peer, &raft->append_entries);
      return;
    }
    message.type = WIRE_APPEND;
    break;
  case RAFT_APPEND_ENTRIES_RESULT:
    message.type = WIRE_APPEND_RESULT;
    break;
  case RAFT_REQUEST_VOTE:
    message.type = WIRE_VOTE;
    break;
  case RAFT_REQUEST_VOTE_RESULT:
    message.type = WIRE_VOTE_RESULT;
    fix_pre_vote_term(driver, &message.raft.request_vote_result);
    break;
  case RAFT_TIMEOUT_NOW:
    message.type = WIRE_TIMEOUT_NOW;
    break;
  case RAFT_INSTALL_SNAPSHOT:
    driver_offer_snapshot(driver, peer->id);
    return;
  }
  driver_send(driver, peer->id, &message);
}

void driver_send_messages(struct driver *driver, const struct raft_message *messages, unsigned count) {
  for (unsigned i = 0; i < count; i++)
    send_message(driver, &messages[i]);
}

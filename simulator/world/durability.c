/* durability.c: the invariant durable-before-sent, which compares a node's frames with its disk writes.
 *
 *   write of term 5 starts ────────▶ done          only now may a frame of term 5 be sent
 *   write of entries 8…9 starts ───▶ done          only now may a frame acknowledge entry 8
 *
 * A frame is early if the write of the state that it reports is still in progress, or starts later. A vote is
 * also early if it was never written. Other state that is never written is caught after a crash by the Raft
 * invariants. */
#include <inttypes.h>
#include <stdio.h>

#include "simulator/world/world_internal.h"

static void note_early(const struct sim_world_node *node, const char *what, uint64_t number) {
  struct sim_world *world = node->sim;
  struct sim_noted *early = &world->early;
  if (early->at > 0)
    return;
  early->invariant = "durable-before-sent";
  early->at = world->transitions;
  early->at_ns = world->now_ns;
  snprintf(early->text, sizeof early->text,
           "node %zu reported %s %" PRIu64 " to a peer before it was on disk", node->number + 1, what,
           number);
  sim_trace(world, "noted", -1, -1, 0, "%s: %s", early->invariant, early->text);
}

/* Records a violation if the write in progress holds a term or entries that the node has already reported to
 * a peer. Within one term, accepted entries are never replaced, so an acknowledged entry that is being
 * written cannot be on disk yet. */
static void compare(const struct sim_world_node *node, uint64_t term_of_write) {
  const struct written_log *log = &node->log;
  if (log->writing_term != 0 && log->sent_term >= log->writing_term)
    note_early(node, "term", log->sent_term);
  else if (log->writing_first != 0 && log->sent_term == term_of_write &&
           log->sent_stored >= log->writing_first)
    note_early(node, "entry", log->writing_first);
}

/* A write may replace entries as soon as it begins, but adds to the durable log only when it completes. A
 * reset adds nothing, because it may be abandoned. */
static void track_durable_log(struct written_log *log, const struct raft_write *write) {
  if (write->opens && write->base < log->durable.last)
    log->durable.last = write->base;
  if (write->first != 0 && write->first <= log->durable.last)
    log->durable.last = write->first - 1;
  log->after_write = log->durable;
  if (write->term != 0 && !write->resets)
    log->after_write.term = write->term;
  if (write->last != 0)
    log->after_write.last = write->last;
}

struct sim_durable_log sim_durable_log(const struct sim_world *world, size_t node) {
  return world->nodes[node].log.durable;
}

void sim_durability_write_begins(struct sim_world_node *node, const struct raft_write *write) {
  struct written_log *log = &node->log;
  track_durable_log(log, write);
  /* A term that is not higher is a repeat of the current one, or a retry after a full disk. */
  if (write->term > log->term)
    log->writing_term = write->term;
  log->writing_vote = write->term == log->term && write->vote != log->vote;
  log->writing_first = write->first;
  compare(node, write->term != 0 ? write->term : log->term);
}

void sim_durability_write_ends(struct sim_world_node *node) {
  node->log.writing_term = node->log.writing_first = 0;
  node->log.writing_vote = false;
  node->log.durable = node->log.after_write;
}

void sim_durability_send(struct sim_world_node *node, const void *frame, size_t size) {
  struct written_log *log = &node->log;
  if (!log->known)
    return;
  const struct raft_promise word = raft_frame_promise(frame, size);
  if (word.term > log->sent_term) {
    log->sent_term = word.term;
    log->sent_stored = 0;
  }
  if (word.term == log->sent_term && word.stored > log->sent_stored)
    log->sent_stored = word.stored;
  compare(node, log->term);
  if (word.votes &&
      (log->term < word.term || (log->term == word.term && (log->vote == 0 || log->writing_vote))))
    note_early(node, "its vote in term", word.term);
}

void sim_durability_crash(struct sim_world_node *node) {
  node->log.after_write = node->log.durable;
  sim_durability_write_ends(node);
  node->log.sent_term = node->log.sent_stored = 0;
}

const struct sim_noted *sim_early_send(const struct sim_world *world) {
  return &world->early;
}

/* read.c: decodes the promises in a frame and the content of a log write, for observers. Does not call the
 * raft library. */
#include "master/raft/raft_journal.h"
#include "master/raft/wal_format.h"
#include "master/raft/wire.h"

#define TYPE_OFFSET 25 /* offset of the message type in a frame's header */

/* The body of every raft library message starts with the term. Pre-votes are excluded, because their term has
 * not started yet. */
struct raft_promise raft_frame_promise(const void *frame, size_t frame_size) {
  const unsigned char *bytes = frame, *body = bytes + WIRE_HEADER;
  const unsigned type = bytes[TYPE_OFFSET];
  const bool of_vote = type == WIRE_VOTE || type == WIRE_VOTE_RESULT;
  if (type > WIRE_TIMEOUT_NOW || (of_vote && (bytes[frame_size - 1] & VOTE_PRE)))
    return (struct raft_promise){0};
  const bool accepts = type == WIRE_APPEND_RESULT && le64_load(body + 8) == 0;
  return (struct raft_promise){.term = le64_load(body),
                               .stored = accepts ? le64_load(body + 16) : 0,
                               .votes = type == WIRE_VOTE_RESULT && (bytes[frame_size - 1] & VOTE_GRANTED)};
}

bool raft_write_read(const char *name, const struct bytes *written, struct raft_write *write) {
  struct wal_frame frame;
  struct wal_opening opening;
  uint64_t segment, at = WAL_FRAME_HEADER;
  *write = (struct raft_write){0};
  if (!wal_parse_name(name, &segment) || !wal_read_frame(written, 0, segment, &frame))
    return false;
  for (uint32_t i = 0; i < frame.record_count; i++) {
    const struct wal_record record = wal_read_record(written, &at);
    if (record.type == WAL_ENTRY) {
      write->first = write->first ? write->first : record.index;
      write->last = record.index;
      write->change |= record.entry_type == RAFT_CHANGE;
    } else if (record.type == WAL_TERM) {
      write->term = record.term;
      write->vote = record.index;
    } else if (wal_decode_opening(record.payload, record.size, &opening) == 0) {
      *write = (struct raft_write){.opens = true,
                                   .resets = opening.reset,
                                   .base = opening.base_index,
                                   .term = opening.term,
                                   .vote = opening.vote};
    }
  }
  return true;
}

bool raft_find_last_write(const char *name, const struct bytes *content, size_t *offset) {
  uint64_t segment;
  struct wal_frame frame;
  struct raft_write first;
  if (!wal_parse_name(name, &segment))
    return false;
  for (size_t words = content->size / 8; words-- > 0;)
    if (wal_read_frame(content, 8 * words, segment, &frame)) {
      *offset = 8 * words;
      return words > 0 || (raft_write_read(name, content, &first) && !first.resets);
    }
  return false;
}

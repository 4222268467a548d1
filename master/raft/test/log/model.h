/* model.h: the write-ahead log as wal.h and wal_format.h tell it, on one plain array and without a disk.
 *
 * Each function stands for the one of wal.h with its name, or for an answer of the disk. What the log has to
 * ask of the disk and to tell its owner becomes a line of `model.expected`. */
#ifndef ASSAY_MASTER_RAFT_TEST_LOG_MODEL_H
#define ASSAY_MASTER_RAFT_TEST_LOG_MODEL_H

#include "master/raft/wal.h"

#define MODEL_ENTRIES 2048
#define MODEL_SEGMENTS 40

struct model_entry {
  uint64_t term;
  uint32_t size;
  uint8_t type;
  const unsigned char *data; /* static */
  bool cached;
  uint64_t segment, offset; /* segment 0: it was not handed to the disk */
};

struct model_segment {
  uint64_t number, base, size;
  uint32_t frames;
};

struct model_membership {
  uint64_t index;
  const unsigned char *data; /* NULL: there is none */
  size_t size;
};

struct model_fetch {
  uint64_t first, last, segment, offset, end;
};

extern struct model {
  struct wal_options options;
  struct bytes expected;
  void (*told)(void); /* what the owner does when it is told of a term, of entries or of a fetch */
  uint64_t term, vote;
  bool joins, term_waits;
  uint64_t base, persisted, written, last;
  struct model_membership at_base;
  struct model_segment segments[MODEL_SEGMENTS];
  size_t segment_count;
  bool below_segment;   /* entries before the last segment were replaced: it takes no more */
  uint64_t spare, next; /* numbers of files; spare 0: there is none */
  bool creating, full, failed, closing;
  int64_t retry_ns; /* 0: the timer is not set */
  int64_t warn_ns;  /* from when on a full disk is news */
  size_t warnings;
  struct {
    bool active, refused, with_term, resets;
    uint64_t segment, offset, size, checksum, last;
  } write;
  struct {
    bool wanted, accepted;
    uint64_t term;
    struct model_membership membership;
    struct model_segment segment;
  } reset;
  struct model_entry entries[MODEL_ENTRIES]; /* by index; of the base, only the term counts */
} model;

struct model_membership model_membership_at(uint64_t index);
size_t model_cached_size(void);
bool model_term_is_durable(void);
/* The largest size that wal_has_room() allows on a full disk; negative: none. */
int64_t model_room(void);

/* Of a log that has written all it has, and that keeps in memory what `cached` says. */
void model_open(void);
void model_append(uint64_t index, struct model_entry entry);
void model_flush(void);
struct model_fetch model_fetch(uint64_t first, size_t limit);
void model_compact(uint64_t index);
void model_reset(uint64_t index, struct model_membership membership, bool accepted);
void model_close(void);

void model_created(int status, int64_t now_ns);
void model_written(int status, int64_t now_ns);
/* `damaged`: the offset of a byte that was read wrong, 0: none. */
void model_fetched(const struct model_fetch *fetch, int status, uint64_t damaged);
void model_time_passed(int64_t now_ns);

#endif

/* slots.c: stores each write in a new file (a slot) with the next number. The store lets only one node create
 * each number, so the node that succeeds was the primary at that time, and any other node learns from the
 * failure that it no longer is.
 *
 * Slots are grouped into blocks, which are directories with a fixed number of slots. Old blocks are retired
 * as a whole, so a primary that was paused in the meantime cannot reuse a number. */
#include "master/shared/journal_internal.h"

#include <inttypes.h>
#include <stdio.h>

#define SLOT_NAME_SIZE 40
#define INVISIBLE_SLOT_RETRY_NS (100 * NS_PER_MS)

static void name_block(uint64_t number, char name[SLOT_NAME_SIZE]) {
  snprintf(name, SLOT_NAME_SIZE, "slots-%" PRIu64, number);
}

/* Formats the directory and file name of the slot `next`. */
static void name_slot(const struct shared_journal *journal, char block[SLOT_NAME_SIZE],
                      char name[SLOT_NAME_SIZE]) {
  name_block(journal->slots.next / journal->options.block_size, block);
  snprintf(name, SLOT_NAME_SIZE, "%" PRIu64, journal->slots.next);
}

/* ---- Reading ---- */

static void read_slot(struct shared_journal *journal);

static void on_slot_read(void *owner, int status, const void *data, size_t size) {
  struct shared_journal *journal = owner;
  struct reading *reading = &journal->reading;
  if (!journal_end_request(journal))
    return;
  if (status == ERR_NOT_FOUND) {
    journal_read(journal);
    return;
  }
  if (status != 0) {
    journal_wait(journal, journal->options.poll_ns);
    return;
  }
  bytes_append(&reading->bytes, data, size);
  reading->offset += size;
  if (!journal_apply_read(journal))
    return;
  if (size < journal->options.limits->shared_read_bytes) {
    journal->slots.next++;
    reading->offset = 0;
    bytes_clear(&reading->bytes);
  }
  read_slot(journal);
}

static void read_slot(struct shared_journal *journal) {
  char block[SLOT_NAME_SIZE], name[SLOT_NAME_SIZE];
  name_slot(journal, block, name);
  journal_begin_store_request(journal);
  store_of(journal)->read(store_of(journal)->context, block, name, journal->reading.offset,
                          journal->options.limits->shared_read_bytes, on_slot_read, journal);
}

static void slots_read(struct shared_journal *journal) {
  journal->reading.place.end = UINT64_MAX;
  journal->reading.offset = 0;
  bytes_clear(&journal->reading.bytes);
  read_slot(journal);
}

/* ---- Writing ---- */

/* Resumes reading after a write found the slot taken. A store that shows new files late may keep reporting
 * that slot as missing, so wait a little if it happens twice for the same slot. */
static void read_more(struct shared_journal *journal) {
  struct slots *slots = &journal->slots;
  const bool is_invisible = slots->taken == slots->next + 1;
  slots->taken = slots->next + 1;
  if (is_invisible)
    journal_wait(journal, INVISIBLE_SLOT_RETRY_NS);
  else
    journal_wake(journal);
}

static void on_put(void *owner, int status) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  if (status == 0)
    journal->slots.next++;
  if (journal->is_primary && (status == ERR_EXISTS || status == ERR_NOT_FOUND))
    journal_yield(journal, "another primary has written since");
  else if (journal->is_primary)
    journal_written(journal, status);
  else if (status == 0)
    journal_lead(journal);
  else if (status == ERR_EXISTS)
    read_more(journal);
  else
    journal_yield(journal, "cannot write the first slot of the term");
}

/* Writes the next slot. It starts with a record of index 0 that holds the writer's term. */
static void put(struct shared_journal *journal) {
  const struct bytes *records = &journal->writing.records;
  struct bytes *mark = &journal->slots.mark;
  char block[SLOT_NAME_SIZE], name[SLOT_NAME_SIZE];
  name_slot(journal, block, name);
  bytes_clear(mark);
  record_append(mark, &(struct record){.term = journal->elected_term});
  const struct iovec vectors[] = {{mark->data, mark->size}, {records->data, records->size}};
  journal_begin_store_request(journal);
  store_of(journal)->put(store_of(journal)->context, block, name, vectors, ARRAY_SIZE(vectors), on_put,
                         journal);
}

static void on_block_made(void *owner, int status) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  if (status == 0 || status == ERR_EXISTS)
    put(journal);
  else
    journal_written(journal, status);
}

/* Writes the next slot, first creating its block if it is the block's first slot. Any node may create the
 * block, and a retired block stays retired. */
static void slots_write(struct shared_journal *journal) {
  char block[SLOT_NAME_SIZE];
  if (journal->slots.next % journal->options.block_size != 0) {
    put(journal);
    return;
  }
  name_block(journal->slots.next / journal->options.block_size, block);
  journal_begin_store_request(journal);
  store_of(journal)->make_directory(store_of(journal)->context, block, on_block_made, journal);
}

/* -- Garbage collection ---------------------------------------------------------------------------------- */

static void on_retired(void *owner, int status) {
  struct shared_journal *journal = owner;
  if (!journal_end_request(journal))
    return;
  if (status != 0 && status != ERR_NOT_FOUND) {
    journal_collected(journal);
    return;
  }
  journal->slots.collected++;
  slots_layout.collect(journal);
}

static void slots_collect(struct shared_journal *journal) {
  char block[SLOT_NAME_SIZE];
  if ((journal->slots.collected + 1) * journal->options.block_size > journal->kept.slot) {
    journal_collected(journal);
    return;
  }
  name_block(journal->slots.collected, block);
  journal_begin_store_request(journal);
  store_of(journal)->retire_directory(store_of(journal)->context, block, on_retired, journal);
}

static void leave(struct shared_journal *journal) {
  (void)journal;
}

static const char *const directories[] = {CHECKPOINTS, NULL};

const struct log_layout slots_layout = {.directories = directories,
                                        .read = slots_read,
                                        .take_over = slots_write,
                                        .write = slots_write,
                                        .look = slots_write,
                                        .rest = journal_rested,
                                        .collect = slots_collect,
                                        .leave = leave};

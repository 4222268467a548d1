/* listings.c: lists a large directory incrementally, one chunk per event loop iteration, so that other
 * requests are served in between.
 *
 *   names:   a b c d e f g │ h i j k …
 *                          └ at: names up to here are in the list, and every committed entry updates them.
 *                            Names after it have not been scanned yet.
 *
 * When the scan reaches the end, the list matches the directory at that moment. It answers all waiting reads,
 * because it contains everything that was committed when they were confirmed. All reads of the same directory
 * share the scan and the memory (entry_list.h). The list is kept up to date until the last of them is
 * answered, because a read may still have to wait for a row on its path. */
#include <assert.h>
#include <stdlib.h>

#include "master/namespace/entry_list.h"
#include "master/primary/primary_internal.h"

/* max bytes in a reply: RPC_RESPONSE_MAX minus its other fields */
#define LIST_SIZE_LIMIT ((64u << 20) - 4096)
#define TOO_LARGE "it has more names than one answer holds (64 MiB)"

struct directory_listing {
  struct directory_listing *next;
  struct primary *primary;
  uint64_t directory;
  struct entry_list *names;
  struct row_key at; /* last key scanned */
  bool is_complete;
  struct tables_wait *wait;
  bool parked;                 /* waiting for rows to be fetched from the store */
  struct pending_list waiters; /* reads that wait for the scan to finish */
  size_t users;                /* number of reads that wait for the list or have yet to use it */
};

/* -- Reads that wait for a listing ----------------------------------------------------------------------- */

static struct directory_listing *listing_of(struct primary *primary, uint64_t directory) {
  struct directory_listing **at = &primary->listings;
  for (; *at; at = &(*at)->next)
    if ((*at)->directory == directory)
      return *at;
  struct directory_listing *listing = *at = xcalloc(1, sizeof *listing);
  primary->listing_memory->chunk_bytes = tables_limits(primary->tables)->chunk_bytes;
  listing->primary = primary;
  listing->directory = directory;
  listing->names = entry_list_new(primary->listing_memory);
  return listing;
}

static void free_listing(struct directory_listing *listing) {
  struct primary *primary = listing->primary;
  struct directory_listing **at = &primary->listings;
  while (*at != listing)
    at = &(*at)->next;
  *at = listing->next;
  tables_give_up(primary->tables, listing->wait);
  entry_list_release(listing->names);
  free(listing);
}

void primary_leave_listing(struct pending *read) {
  struct directory_listing *listing = read->listing;
  read->listing = NULL;
  if (listing && --listing->users == 0)
    free_listing(listing);
}

static void log_refusal(struct primary *primary, const char *what) {
  char more[LOG_MORE_SIZE];
  if (log_limit_allows(&primary->listing_log_limit, primary->world->now_ns(primary->world->context), more))
    log_warn("refusing to list a large directory: %s%s", what, more);
}

static void refuse(struct directory_listing *listing, enum answer_code status, const char *message) {
  log_refusal(listing->primary, message);
  for (struct pending *read; (read = pending_pop(&listing->waiters));) {
    read->outcome.message = message;
    primary_reply(listing->primary, read, status);
  }
}

static bool is_too_large(const struct directory_listing *listing) {
  return listing->names->size > LIST_SIZE_LIMIT;
}

bool primary_await_listing(struct primary *primary, struct pending *read, struct reply *reply) {
  const uint64_t directory = primary->listing.large;
  if (read->listing && read->listing->directory != directory)
    primary_leave_listing(read); /* the path now refers to another directory */
  if (directory == 0)
    return false;
  if (!read->listing) {
    read->listing = listing_of(primary, directory);
    read->listing->users++;
  }
  struct directory_listing *listing = read->listing;
  if (!listing->is_complete) {
    pending_push(&listing->waiters, read);
    primary_schedule(primary);
    return true;
  }
  if (is_too_large(listing)) { /* the last chunk or later entries made the list too large */
    pending_push(&listing->waiters, read);
    refuse(listing, ANSWER_UNAVAILABLE, TOO_LARGE);
    return true;
  }
  if (listing->names->count != primary->listing.large_count) {
    struct error error;
    error_set(&error, ERR_CORRUPT,
              "a directory has %llu names and should have %llu: remove this node's data directory and let it "
              "catch up from the others",
              (unsigned long long)listing->names->count, (unsigned long long)primary->listing.large_count);
    tables_fail(primary->tables, &error);
    primary_check_tables(primary);
    primary_reply(primary, read, ANSWER_UNAVAILABLE);
    return true;
  }
  reply->list = entry_list_share(listing->names);
  return false;
}

/* -- Keeping the list up to date ------------------------------------------------------------------------- */

static struct list_entry entry_of(struct text key, struct text value) {
  struct edge_record edge = {0};
  edge_decode(value, &edge);
  return (struct list_entry){.name = text_make(key.data + 8, key.size - 8),
                             .kind = edge.is_file ? INODE_FILE : INODE_DIRECTORY,
                             .creator = edge.creator};
}

static bool add_name(void *context, struct text key, struct text value) {
  struct directory_listing *listing = context;
  const struct list_entry entry = entry_of(key, value);
  entry_list_append(listing->names, &entry);
  return true;
}

/* Returns true if the scan has already passed `key`, so that changes to that name must be applied to the
 * list. */
static bool is_scanned(const struct directory_listing *listing, struct text key) {
  const struct row_key *at = &listing->at;
  if (listing->is_complete)
    return true;
  return at->size > 0 && bytes_order(key.data, key.size, at->bytes, at->size) <= 0;
}

static void change(struct directory_listing *listing, const struct batch_row *row) {
  if (be64_load(row->key.data) != listing->directory || !is_scanned(listing, row->key))
    return;
  const struct list_entry entry = entry_of(row->key, row->value);
  if (row->change == ROW_DELETE)
    entry_list_remove(listing->names, entry.name);
  else
    entry_list_put(listing->names, &entry);
}

void primary_change_listings(struct primary *primary, const void *batch, size_t size) {
  struct reader reader = reader_make(batch, size);
  struct batch_header header;
  struct batch_row row;
  if (size == 0 || !batch_open(&reader, &header))
    return;
  while (batch_next(&reader, &row))
    for (struct directory_listing *listing = primary->listings; listing && row.table == TABLE_EDGES;
         listing = listing->next)
      change(listing, &row);
}

/* -- Scanning, one chunk at a time ----------------------------------------------------------------------- */

static void on_rows_fetched(void *context) {
  struct directory_listing *listing = context;
  listing->parked = false;
  primary_schedule(listing->primary);
}

static void advance(struct directory_listing *listing) {
  struct primary *primary = listing->primary;
  const struct row_key prefix = inode_key(listing->directory);
  tables_try(primary->tables, listing->wait);
  const enum scan_result result =
      tables_scan_chunk(primary->tables, TABLE_EDGES, key_text(&prefix), &listing->at,
                        primary->listing.max_entries, add_name, listing);
  listing->wait = tables_tried(primary->tables, on_rows_fetched, listing);
  listing->parked = listing->wait != NULL;
  listing->is_complete = result == SCAN_WHOLE;
  if (listing->is_complete)
    for (struct pending *read; (read = pending_pop(&listing->waiters));)
      primary_retry(primary, read);
  else if (is_too_large(listing))
    refuse(listing, ANSWER_UNAVAILABLE, TOO_LARGE);
  else if (primary->listing_memory->bytes > tables_limits(primary->tables)->listings_bytes)
    refuse(listing, ANSWER_OVERLOADED,
           "too many others are being sent, or are not read by who asked for them");
}

/* Moves a listing to the end of the queue, so that the listings take turns. */
static void rotate(struct primary *primary, struct directory_listing *listing) {
  struct directory_listing **at = &primary->listings;
  while (*at != listing)
    at = &(*at)->next;
  *at = listing->next;
  while (*at)
    at = &(*at)->next;
  *at = listing;
  listing->next = NULL;
}

static struct directory_listing *next_ready(const struct primary *primary) {
  struct directory_listing *listing = primary->listings;
  while (listing && (listing->is_complete || listing->parked || !listing->waiters.first))
    listing = listing->next;
  return listing;
}

void primary_advance_listings(struct primary *primary) {
  struct directory_listing *listing = next_ready(primary);
  if (!listing)
    return;
  advance(listing);
  rotate(primary, listing);
  tables_trim(primary->tables);
  if (next_ready(primary))
    primary_schedule(primary);
}

/* -- Restarting and cancelling --------------------------------------------------------------------------- */

void primary_restart_listings(struct primary *primary) {
  for (struct directory_listing *listing = primary->listings; listing; listing = listing->next) {
    entry_list_release(listing->names);
    listing->names = entry_list_new(primary->listing_memory);
    listing->at.size = 0;
    listing->is_complete = false;
  }
}

/* Fails all waiting reads. Each listing is freed when its last read is answered. */
void primary_drop_listings(struct primary *primary, enum answer_code status) {
  for (struct directory_listing *listing = primary->listings; listing; listing = listing->next)
    primary_reply_all(primary, &listing->waiters, status);
}

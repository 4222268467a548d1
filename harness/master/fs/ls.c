#include "harness/master/fs/ls.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STATS_IN_FLIGHT 256

struct fs_listing;

struct fs_listed {
  struct fs_listing *listing;
  char *name;
  bool is_file, known;
  uint64_t creator, version, length, children;
  bool completed;
};

struct fs_listing {
  struct master_client *client;
  char *directory; /* path of the directory; "" for the root */
  struct fs_listed *entries;
  size_t count, requested, answered, missing;
};

static void print_path(const struct fs_listing *listing, const struct fs_listed *entry) {
  printf("%s/%s\n", shown_on(stdout, listing->directory), shown_on(stdout, entry->name));
}

static void print_entry(const struct fs_listing *listing, const struct fs_listed *entry) {
  char version[24] = "?", size[48] = "?";
  if (entry->known)
    snprintf(version, sizeof version, "%" PRIu64, entry->version);
  if (entry->known && entry->is_file)
    snprintf(size, sizeof size, "%" PRIu64 "%s", entry->length, entry->completed ? "" : " (open)");
  else if (entry->known)
    snprintf(size, sizeof size, "%" PRIu64 " inside", entry->children);
  printf("%c %8s %14s %20" PRIu64 "  ", entry->is_file ? '-' : 'd', version, size, entry->creator);
  print_path(listing, entry);
}

static void on_child(void *context, const struct reply *reply);

static void stat_next(struct fs_listing *listing) {
  struct fs_listed *entry = &listing->entries[listing->requested++];
  char *path = path_join(listing->directory, entry->name);
  const struct request request = {.args.kind = OPERATION_STAT, .args.path = text_of(path)};
  master_client_submit(listing->client, &request, on_child, entry);
  free(path);
}

/* Stores the attributes of one entry. If the entry was removed or changed its kind after the listing, its
 * version and size are shown as "?". */
static void on_child(void *context, const struct reply *reply) {
  struct fs_listed *entry = context;
  struct fs_listing *listing = entry->listing;
  entry->known = reply->outcome == OUTCOME_OK && (reply->answer.inode_kind == INODE_FILE) == entry->is_file;
  entry->version = reply->answer.version;
  entry->length = reply->answer.length;
  entry->children = reply->answer.child_count;
  entry->completed = reply->answer.completed;
  listing->missing += reply->outcome != OUTCOME_OK && !answer_is_observation(reply->answer.code);
  listing->answered++;
  if (listing->requested < listing->count)
    stat_next(listing);
}

struct fs_listing *fs_ls_take(const char *path, const struct reply *listed) {
  struct fs_listing *listing = xcalloc(1, sizeof *listing);
  *listing = (struct fs_listing){.directory = xstrdup(strcmp(path, "/") == 0 ? "" : path),
                                 .entries = xcalloc(listed->answer.entry_count + 1, sizeof *listing->entries),
                                 .count = listed->answer.entry_count};
  for (size_t i = 0; i < listing->count; i++)
    listing->entries[i] = (struct fs_listed){.listing = listing,
                                             .name = xstrdup(listed->answer.entries[i].name.data),
                                             .is_file = listed->answer.entries[i].kind == INODE_FILE,
                                             .creator = listed->answer.entries[i].creator};
  return listing;
}

int fs_ls_show(struct masters *masters, struct fs_listing *listing, bool is_long) {
  listing->client = masters->client;
  for (size_t i = 0; is_long && i < STATS_IN_FLIGHT && i < listing->count; i++)
    stat_next(listing);
  while (is_long && listing->answered < listing->count)
    uv_run(&masters->loop, UV_RUN_ONCE);
  if (is_long)
    printf("%zu item%s\n", listing->count, listing->count == 1 ? "" : "s");
  if (is_long && listing->count > 0)
    printf("  %8s %14s %20s  %s\n", "version", "size", "creator", "path");
  for (size_t i = 0; i < listing->count; i++) {
    (is_long ? print_entry : print_path)(listing, &listing->entries[i]);
    free(listing->entries[i].name);
  }
  const size_t missing = listing->missing;
  if (missing > 0)
    fprintf(
        stderr,
        "assay fs ls: timed out fetching the version and size of %zu entries (shown as ?): increase --timeout\n",
        missing);
  free(listing->entries);
  free(listing->directory);
  free(listing);
  return missing > 0 ? EXIT_HARNESS : 0;
}

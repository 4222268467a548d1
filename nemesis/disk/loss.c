/* loss.c: simulates a power loss.
 *
 * All unsynced changes (sectors, truncations and directory changes) are sorted in the order of writing. A
 * seeded choice decides whether each one survives. The lost changes are then undone by file.c and names.c. */
#include <stdlib.h>

#include "nemesis/disk/volume.h"

/* A run of consecutive sectors, one truncation, or one directory change. */
struct loss_unit {
  uint64_t order, count;
  struct volume_file *file; /* NULL for a directory change. */
  struct extent *extent;    /* NULL for the truncation of `file`. */
  struct name_change *name;
};

struct units {
  struct loss_unit *items;
  size_t count, capacity;
  uint64_t total;
};

static void add(struct units *units, struct loss_unit unit) {
  ARRAY_MAKE_ROOM(units->items, units->count, units->capacity);
  units->items[units->count++] = unit;
  units->total += unit.count;
}

static void add_file(struct units *units, struct volume_file *file) {
  if (file->cut)
    add(units, (struct loss_unit){.order = file->cut_order, .count = 1, .file = file});
  for (size_t i = 0; i < file->sectors.count; i++) {
    struct extent *extent = &file->sectors.extents[i];
    if (extent->state == SECTOR_DIRTY)
      add(units,
          (struct loss_unit){.order = extent->order, .count = extent->count, .file = file, .extent = extent});
  }
}

static int by_order(const void *left, const void *right) {
  const struct loss_unit *a = left, *b = right;
  return COMPARE(a->order, b->order);
}

/* State for deciding, change by change, which ones survive. */
struct verdicts {
  enum disk_keeps keeps;
  struct random random;
  uint64_t seen,
      prefix_length; /* For KEEPS_PREFIX: the number of changes seen so far, and the number that survive. */
  double chance;     /* For a random subset: the probability that a change survives. */
  /* If true, directory changes and truncations survive only in order, across all directories. */
  bool has_journal;
  /* With `has_journal`: a directory change or a truncation was lost, so all later ones are lost too. */
  bool journal_ended;
};

static bool is_random(enum disk_keeps keeps) {
  return keeps == KEEPS_SUBSET || keeps == KEEPS_GAPLESS_SUBSET;
}

static struct verdicts verdicts_make(const struct disk_loss *loss, uint64_t total) {
  struct verdicts verdicts = {.keeps = loss->keeps};
  random_seed(&verdicts.random, loss->draw);
  if (loss->keeps == KEEPS_PREFIX)
    verdicts.prefix_length = random_below(&verdicts.random, total + 1);
  if (is_random(loss->keeps))
    verdicts.chance = (const double[]){0.1, 0.5, 0.9}[random_below(&verdicts.random, 3)];
  return verdicts;
}

static bool next_survives(struct verdicts *verdicts) {
  if (is_random(verdicts->keeps))
    return random_chance(&verdicts->random, verdicts->chance);
  return verdicts->seen++ < verdicts->prefix_length;
}

static bool next_metadata_survives(struct verdicts *verdicts) {
  const bool survives = next_survives(verdicts) && !verdicts->journal_ended;
  verdicts->journal_ended = verdicts->has_journal && !survives;
  return survives;
}

static void decide(const struct loss_unit *unit, struct verdicts *verdicts) {
  if (unit->name) {
    unit->name->lost = !next_metadata_survives(verdicts);
  } else if (!unit->extent) {
    unit->file->cut_survives = next_metadata_survives(verdicts);
  } else if (verdicts->keeps != KEEPS_NOTHING) {
    unit->extent->survives = xcalloc(unit->count, sizeof(bool));
    for (uint64_t i = 0; i < unit->count; i++)
      unit->extent->survives[i] = next_survives(verdicts);
  }
}

static void decide_all(struct volume *volume, const struct inode_list *files, const struct disk_loss *loss) {
  struct units units = {0};
  for (size_t i = 0; i < files->count; i++)
    add_file(&units, &files->items[i]->file);
  for (struct name_change *name = volume->names.oldest; name; name = name->after)
    add(&units, (struct loss_unit){.order = name->order, .count = 1, .name = name});
  if (units.count > 0)
    qsort(units.items, units.count, sizeof *units.items, by_order);
  struct verdicts verdicts = verdicts_make(loss, units.total);
  verdicts.has_journal = volume->durable_names == NAMES_OF_JOURNAL;
  for (size_t i = 0; i < units.count; i++)
    decide(&units.items[i], &verdicts);
  free(units.items);
}

/* Lists the files with unsynced changes, except those that have no link left and cannot come back. */
static struct inode_list list_changed(struct inodes *inodes) {
  struct inode_list files = inodes_select(inodes, file_may_be_dirty);
  size_t count = 0;
  for (size_t i = 0; i < files.count; i++) {
    struct disk_inode *inode = files.items[i];
    if (!file_is_clean(&inode->file) && inode_is_reachable(inodes, inode))
      files.items[count++] = inode;
    else
      inodes_unpin(inodes, inode);
  }
  files.count = count;
  return files;
}

/* Counts the torn writes of a file, unless it has lost its name, so that the node cannot see them. */
static void count_torn(struct volume *volume, struct disk_inode *inode) {
  char buffer[PATH_MAX];
  const char *path = inode->file.writes_torn > 0 ? inode_path(&volume->inodes, inode, buffer) : NULL;
  if (!path)
    return;
  const bool was_syncing = inode->file.sync_interrupted || volume->unfinished_syncs > 0;
  volume->writes_torn += inode->file.writes_torn;
  volume->syncs_torn += was_syncing;
  log_info("the power loss tore a write to %s%s", shown(path + 1), was_syncing ? " during its sync" : "");
}

int volume_lose(struct volume *volume, const struct disk_loss *loss) {
  volume_commit_if_due(volume); /* A request commits only after its response, which the node may have seen. */
  /* POSIX promises no order within an append. */
  const bool allows_gaps = loss->keeps != KEEPS_GAPLESS_SUBSET || volume->durable_names != NAMES_OF_JOURNAL;
  struct inode_list files = list_changed(&volume->inodes);
  decide_all(volume, &files, loss);
  for (size_t i = 0; i < files.count; i++) {
    inodes_use(&volume->inodes, files.items[i]);
    volume->bytes_lost += file_lose(&files.items[i]->file, allows_gaps);
    inodes_leave(&volume->inodes, files.items[i]);
  }
  const int status = names_lose(&volume->names, &volume->names_lost);
  for (size_t i = 0; i < files.count; i++)
    count_torn(volume, files.items[i]);
  inodes_release(&volume->inodes, &files);
  return status;
}

/* sectors.h: tracks which sectors of a file differ from their durable content.
 *
 *   sector   0    1    2    3    4    5    6    7
 *            ─    ■    ■    ─    ─    ▣    ✕    ─        ─ clean: durable
 *                 └─ extent ─┘                           ■ DIRTY: written but not synced
 *                    kept: the durable content           ▣ DOOMED: its sync failed; lost unless rewritten
 *                                                        ✕ CUT: removed by an unsynced truncation
 *
 * The durable content of a sector that is not clean is saved here once, however often the sector is written.
 * The sectors of an extent became dirty in sequence, so sector i has the order `order + i`. This module does
 * no I/O. */
#ifndef ASSAY_NEMESIS_DISK_SECTORS_H
#define ASSAY_NEMESIS_DISK_SECTORS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SECTOR_SIZE 512u

enum sector_state { SECTOR_DIRTY, SECTOR_DOOMED, SECTOR_CUT };

struct extent {
  uint64_t first, count; /* In sectors. */
  uint64_t order;        /* Write order of the first sector. Valid only for SECTOR_DIRTY. */
  enum sector_state state;
  /* The durable content, count * SECTOR_SIZE bytes. NULL if it is all zeros or beyond the end of the file. */
  unsigned char *kept;
  bool *survives; /* Whether each sector survives. Valid only during a power loss. */
};

/* Sorted, non-overlapping extents. A zeroed struct is a valid empty set. */
struct sectors {
  struct extent *extents;
  size_t count, capacity;
  uint64_t kept_bytes;
};

/* Returns the extent of a sector, or NULL if the sector is clean. */
const struct extent *sectors_find(const struct sectors *sectors, uint64_t sector);
/* Finds the first run of clean sectors in [from, to). Returns false if there is none. */
bool sectors_next_clean(const struct sectors *sectors, uint64_t from, uint64_t to, uint64_t *first,
                        uint64_t *count);
/* Adds an extent, whose sectors must be clean. Takes ownership of `extent.kept`. */
void sectors_add(struct sectors *sectors, struct extent extent);
/* Changes the DOOMED and CUT sectors in [from, to) to DIRTY. Sector `from + i` gets the order `order + i`. */
void sectors_revive(struct sectors *sectors, uint64_t from, uint64_t to, uint64_t order);
/* Changes every sector from `from` on that is not clean to CUT. */
void sectors_cut(struct sectors *sectors, uint64_t from);
/* Marks every sector from `from` on as clean. */
void sectors_forget(struct sectors *sectors, uint64_t from);
/* Changes the DIRTY sectors in [from, to) to DOOMED. Returns false if there are none. */
bool sectors_doom(struct sectors *sectors, uint64_t from, uint64_t to);
/* Marks the sectors in [from, to) that are in `state` as clean, and returns their number. */
uint64_t sectors_clean(struct sectors *sectors, enum sector_state state, uint64_t from, uint64_t to);
uint64_t sectors_count(const struct sectors *sectors, enum sector_state state);
/* Zeroes the saved content from byte `offset` on, after a truncation to that size has become durable. */
void sectors_blank(struct sectors *sectors, uint64_t offset);
void sectors_free(struct sectors *sectors);

#endif

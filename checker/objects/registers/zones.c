/* zones.c: linearizes accesses to values that have one writer each (Gibbons and Korach, "Testing shared
 * memories", 1997), extended to compare-and-set.
 *
 * A write, the reads of its value, the cas that replaced it, the reads of that value and so on must be
 * adjacent and in this order. They form a block. The block's zone is the interval between its first
 * completion and its last invocation.
 *
 *      write 1  ├───┤
 *      read 1             ├───┤            the value was 1 from the completion to the invocation,
 *      zone         ╞═════╡                so no other block took effect in that interval
 *
 * If any order of the blocks respects real time, so does the order by the start of their zones: if B precedes
 * A, and A has a completion before an invocation of B, then B also has a completion before an invocation of
 * A.
 *
 * If a value has several writers, each access that observed it starts its own block. An order of such blocks
 * proves nothing, but the absence of one still proves a violation. */
#include <stdlib.h>

#include "checker/objects/registers/accesses.h"

/* The accesses to one value. `reads` and `cas` hold 1 + an index in accesses->all, or 0 for none. */
struct zone_value {
  /* Number of writers. The initial value counts as one writer; an append or a writer of unknown outcome
   * counts as two. */
  uint32_t writers;
  uint32_t reads; /* Head of the list of its reads, in invocation order */
  uint32_t cas;   /* The cas that replaced it */
};

struct zones {
  const struct accesses *accesses;
  struct zone_value *values;
  uint32_t *next_read; /* For each read: 1 + the index of the next read of the same value, or 0 */
  uint32_t *members;   /* The accesses, grouped by block */
  uint32_t member_count;
  /* For each block: its start in `members`. One extra entry marks the end of the last block. */
  uint32_t *starts;
  uint32_t *begins; /* For each block: the start of its zone */
  uint32_t block_count;
  uint32_t expected; /* Number of accesses that belong in blocks */
  /* True if ordering the blocks checks every result, so that a valid order of the blocks is a
   * linearization */
  bool is_exact;
};

static void count_writers(struct zones *zones) {
  const struct accesses *accesses = zones->accesses;
  zones->values[accesses->initial].writers = 1;
  zones->values[VALUE_OTHER].writers = 2;
  for (uint32_t i = 0; i < accesses->count; i++)
    if (access_writes(&accesses->all[i]))
      zones->values[accesses->all[i].to].writers += access_is_definite(&accesses->all[i]) ? 1 : 2;
  for (uint32_t i = 0; i < accesses->extension_count; i++)
    zones->values[accesses->extensions[i].to].writers += 2;
}

static bool is_in_block(const struct access *access) {
  return access_saw(access) ||
         (access_is_definite(access) && (access->kind == ACCESS_WRITE || access->kind == ACCESS_APPEND));
}

static bool follows_writer(const struct zones *zones, const struct access *access) {
  return access_saw(access) && zones->values[access->from].writers <= 1;
}

/* Links each value to its reads and its cas. If two cas replaced the same value, the later one ends up in no
 * block. */
static void link_followers(struct zones *zones) {
  for (uint32_t i = zones->accesses->count; i-- > 0;) {
    const struct access *access = &zones->accesses->all[i];
    zones->expected += is_in_block(access);
    if (!follows_writer(zones, access)) {
      zones->is_exact &=
          !access_is_definite(access) || access->kind == ACCESS_WRITE || access->kind == ACCESS_APPEND;
      continue;
    }
    struct zone_value *value = &zones->values[access->from];
    zones->next_read[i] = value->reads;
    *(access->kind == ACCESS_READ ? &value->reads : &value->cas) = i + 1;
  }
}

/* Adds the accesses that observed the value, and those of its successor values, to the last block. */
static void add_followers(struct zones *zones, uint32_t value) {
  while (zones->values[value].writers == 1) {
    const struct zone_value *facts = &zones->values[value];
    for (uint32_t read = facts->reads; read != 0; read = zones->next_read[read - 1])
      zones->members[zones->member_count++] = read - 1;
    if (facts->cas == 0)
      return;
    zones->members[zones->member_count++] = facts->cas - 1;
    value = zones->accesses->all[facts->cas - 1].to;
  }
}

static void end_block(struct zones *zones) {
  uint32_t first_complete = NO_EVENT, last_invoke = 0;
  for (uint32_t i = zones->starts[zones->block_count]; i < zones->member_count; i++) {
    const struct access *access = &zones->accesses->all[zones->members[i]];
    first_complete = access->complete < first_complete ? access->complete : first_complete;
    last_invoke = access->invoke > last_invoke ? access->invoke : last_invoke;
  }
  const uint32_t begin = first_complete < last_invoke ? first_complete : last_invoke;
  zones->begins[zones->block_count] = zones->block_count == 0 ? 0 : begin;
  zones->starts[++zones->block_count] = zones->member_count;
}

/* Builds all blocks. The first is the block of the initial value. */
static void make_blocks(struct zones *zones) {
  add_followers(zones, zones->accesses->initial);
  end_block(zones);
  for (uint32_t i = 0; i < zones->accesses->count; i++) {
    const struct access *access = &zones->accesses->all[i];
    if (!is_in_block(access) || follows_writer(zones, access))
      continue;
    zones->members[zones->member_count++] = i;
    if (access_writes(access))
      add_followers(zones, access->to);
    end_block(zones);
  }
}

/* Returns the first completion of an access that is in no block, or NO_EVENT. Such an access replaced the
 * same value as another, is part of a cycle, or follows one of those. */
static uint32_t find_stray(const struct zones *zones) {
  if (zones->member_count == zones->expected)
    return NO_EVENT;
  const struct accesses *accesses = zones->accesses;
  bool *is_member = xcalloc(accesses->count, sizeof *is_member);
  uint32_t first = NO_EVENT;
  for (uint32_t i = 0; i < zones->member_count; i++)
    is_member[zones->members[i]] = true;
  for (uint32_t i = 0; i < accesses->count; i++)
    if (!is_member[i] && is_in_block(&accesses->all[i]) && accesses->all[i].complete < first)
      first = accesses->all[i].complete;
  free(is_member);
  return first;
}

/* Returns the accesses in block order. The caller frees the result. */
static uint32_t *sort_blocks(struct zones *zones) {
  uint32_t *blocks = numbers_by_key(zones->begins, zones->block_count);
  uint32_t *order = xmalloc((zones->member_count + (size_t)1) * sizeof *order), count = 0;
  for (uint32_t i = 0; i < zones->block_count; i++)
    for (uint32_t at = zones->starts[blocks[i]]; at < zones->starts[blocks[i] + 1]; at++)
      order[count++] = zones->members[at];
  free(blocks);
  return order;
}

bool zones_decide(const struct accesses *accesses, struct access_order *order) {
  struct region memory = {0}, links = {0};
  const size_t room = accesses->count + (size_t)2;
  struct zones zones = {
      .accesses = accesses,
      .values = region_take(&links, accesses->value_count * sizeof *zones.values),
      .next_read = region_take(&links, room * sizeof *zones.next_read),
      .members = region_take(&memory, room * sizeof *zones.members),
      .starts = region_take(&memory, room * sizeof *zones.starts),
      .begins = region_take(&memory, room * sizeof *zones.begins),
      .is_exact = true,
  };
  count_writers(&zones);
  link_followers(&zones);
  make_blocks(&zones);
  region_free(&links);
  uint32_t *sorted = sort_blocks(&zones);
  const uint32_t stray = find_stray(&zones), late = accesses_find_late(accesses, sorted, zones.member_count);
  *order = (struct access_order){.stuck = stray < late ? stray : late};
  if (order->stuck == NO_EVENT && zones.is_exact)
    *order = (struct access_order){.accesses = sorted, .count = zones.member_count};
  else
    free(sorted);
  region_free(&memory);
  return zones.is_exact || order->stuck != NO_EVENT;
}

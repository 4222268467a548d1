/* turns.h: makes a search test every kind of fault (kinds.h) before it repeats any, and gives each name of
 * the user a share of the time. Does no I/O.
 *
 * The seed decides the order of the kinds, so that short searches do not all test the same ones. Those that
 * the user has named come first. A kind whose turn had no effect gets a second one. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_TURNS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_TURNS_H

#include "harness/campaign/search/pool.h"
#include "harness/judge/kinds.h"

#define TURN_TRIES 2
#define NAMES_MAX_SHARED 64 /* The bits of `named_by` */

struct turns {
  unsigned order[KINDS_MAX]; /* Each is one kind. */
  unsigned asked;            /* The kinds that the system and its size do not rule out */
  unsigned excused;          /* Those that another shard or an earlier search tests */
  unsigned running;
  int tries[KINDS_MAX];
  char *reasons[KINDS_MAX];           /* Why the last turn had no effect, or NULL */
  int64_t load_ns;                    /* The sum over all runs */
  int64_t named_ns[NAMES_MAX_SHARED]; /* The part of it under each of the user's names */
};

void turns_init(struct turns *turns, const struct fault_pool *pool, uint64_t seed);
void turns_free(struct turns *turns);

void turns_put_first(struct turns *turns, unsigned kind);

/* Excuses the kinds that have taken effect, and deals out the others among the shards. The first is 1. */
void turns_deal(struct turns *turns, const struct fault_pool *pool, int64_t shard, int64_t shards);

/* These return the main kinds of the faults that pass the test, and the usable faults of those kinds. */
unsigned turns_kinds(const struct fault_pool *pool, bool (*test)(const struct pool_fault *));
struct pool_subset turns_faults(const struct fault_pool *pool, unsigned kinds);

/* Returns the first `count` kinds that await a turn, or fewer if there are not as many. */
unsigned turns_next(const struct turns *turns, const struct fault_pool *pool, size_t count);

/* Returns true if the kind has had a turn. */
bool turns_have_begun(const struct turns *turns, unsigned kind);
/* Returns true if the kind has had all its turns. */
bool turns_are_used_up(const struct turns *turns, unsigned kind);

/* Records a run that has ended. It was the turn of `kinds`, which may be none. */
void turns_record(struct turns *turns, const struct fault_pool *pool, unsigned kinds,
                  const struct settings *settings, const json_t *result);

/* Returns the usable faults of the user's name that lacks the most of its share, if that is at least
 * `least_ns`. A name is due as much time as one of the kinds and names would get if they all shared it
 * equally. */
struct pool_subset turns_neglected_name(const struct turns *turns, const struct fault_pool *pool,
                                        int64_t least_ns);

#endif

/* combinations.h: the pairs and triples of values that rounds have had.
 *
 * The values of a round are its words, those of the round before it, and the settings of its run. A set of
 * them is a bit set. Two values of the round before make no pair of their own, and neither does one with a
 * setting. */
#ifndef ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_COMBINATIONS_H
#define ASSAY_HARNESS_CAMPAIGN_SEARCH_ROUNDS_COMBINATIONS_H

#include <jansson.h>

#include "harness/campaign/search/rounds/space.h"

#define ROUND_VALUES (2 * ROUND_WORDS + (int)ROUND_SETTINGS)
static_assert(ROUND_VALUES <= 64, "each value has a bit");

/* Each combination is stored once, in the ascending order of its values. */
struct pairs {
  uint64_t with[ROUND_VALUES];
};
struct combinations {
  struct pairs pairs;
  uint64_t triples[ROUND_VALUES][ROUND_VALUES];
};

/* `before` may be NULL. */
uint64_t round_values(unsigned settings, const struct round *before, const struct round *round);

/* These return how many combinations of the values are not in the table. */
int pairs_count_new(const struct pairs *pairs, uint64_t values);
int combinations_count_new_triples(const struct combinations *table, uint64_t values);

/* Returns true if any was new. */
bool combinations_add(struct combinations *table, uint64_t values);

/* Adds all pairs that the rounds of the space can have. */
void pairs_add_space(struct pairs *pairs, const struct round_space *space);

/* Adds the pairs that do not belong to this shard. The first is 1. */
void pairs_add_foreign(struct pairs *pairs, int64_t shard, int64_t shards);

/* Returns the size of the union. `other` may be NULL. */
int64_t pairs_count(const struct pairs *pairs, const struct pairs *other);
int64_t combinations_count_triples(const struct combinations *table);

/* Returns the share of the space's pairs with a setting that are not in the table. */
double pairs_open_share(const struct pairs *pairs, const struct round_space *space);

/* These convert to and from names between spaces, as in "ahead kill before:leader high-load". Unknown names
 * are ignored. */
json_t *round_values_json(uint64_t values);
uint64_t round_values_read(const char *text);

#endif

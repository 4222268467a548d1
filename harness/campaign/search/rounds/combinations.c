#include "harness/campaign/search/rounds/combinations.h"

#include <stdio.h>
#include <string.h>

/* The bits are those of the round, then those of the settings, and then those of the round before. */
#define FIRST_SETTING ROUND_WORDS
#define FIRST_BEFORE (ROUND_WORDS + (int)ROUND_SETTINGS)
#define OWN_BITS ((UINT64_C(1) << FIRST_SETTING) - 1)
#define SETTING_BITS (((UINT64_C(1) << ROUND_SETTINGS) - 1) << FIRST_SETTING)
#define SETTING_PAIR_WEIGHT 10 /* Such a pair needs a run of its own. */

#define FOR_EACH_VALUE(value, values)                                                                        \
  for (uint64_t rest_##value = (values), (value);                                                            \
       rest_##value != 0 && ((value) = (uint64_t)__builtin_ctzll(rest_##value), true);                       \
       rest_##value &= rest_##value - 1)

static uint64_t above(uint64_t value, uint64_t values) {
  return values & ~((UINT64_C(2) << value) - 1);
}

static uint64_t partners_of(uint64_t value, uint64_t values) {
  return above(value, value < FIRST_SETTING ? values : values & SETTING_BITS);
}

/* With fewer than five nodes, every round has the same width. */
static uint64_t words_of(unsigned settings, const struct round *round) {
  uint64_t words = 0;
  for (enum round_parameter i = 0; round && i < ROUND_PARAMETERS; i++)
    if (round->of[i] != NO_WORD && (i != ROUND_WIDTH || (settings >> SETTING_MANY_NODES & 1)))
      words |= UINT64_C(1) << round->of[i];
  return words;
}

uint64_t round_values(unsigned settings, const struct round *before, const struct round *round) {
  return words_of(settings, round) | (uint64_t)settings << FIRST_SETTING |
         words_of(settings, before) << FIRST_BEFORE;
}

int pairs_count_new(const struct pairs *pairs, uint64_t values) {
  int count = 0;
  FOR_EACH_VALUE (first, values)
    count += __builtin_popcountll(partners_of(first, values) & ~pairs->with[first]);
  return count;
}

int combinations_count_new_triples(const struct combinations *table, uint64_t values) {
  int count = 0;
  FOR_EACH_VALUE (first, values & OWN_BITS)
    FOR_EACH_VALUE (second, above(first, values))
      count += __builtin_popcountll(above(second, values) & ~table->triples[first][second]);
  return count;
}

static void pairs_add(struct pairs *pairs, uint64_t values) {
  FOR_EACH_VALUE (first, values)
    pairs->with[first] |= partners_of(first, values);
}

bool combinations_add(struct combinations *table, uint64_t values) {
  const bool is_new =
      pairs_count_new(&table->pairs, values) + combinations_count_new_triples(table, values) > 0;
  pairs_add(&table->pairs, values);
  FOR_EACH_VALUE (first, values & OWN_BITS)
    FOR_EACH_VALUE (second, above(first, values))
      table->triples[first][second] |= above(second, values);
  return is_new;
}

void pairs_add_space(struct pairs *pairs, const struct round_space *space) {
  /* Rounds with the same absence have the same successors, so each group is paired once. */
  struct absence {
    struct round example;
    uint64_t words;
  } absences[2 + (WIDTH_ONE - WHY_PARTITION) * (BOUNCE_NONE - WIDTH_ONE)];
  size_t count = 0;
  struct round round;
  for (size_t cursor = 0; round_space_next(space, &cursor, &round);) {
    struct absence *at = absences;
    while (at < absences + count &&
           (at->example.of[ROUND_WHY] != round.of[ROUND_WHY] ||
            at->example.of[ROUND_WIDTH] != round.of[ROUND_WIDTH] ||
            (!round_has_leaver(&round) && at->example.of[ROUND_OUT] != round.of[ROUND_OUT])))
      at++;
    assert(at < absences + ARRAY_SIZE(absences));
    if (at == absences + count)
      absences[count++] = (struct absence){round};
    at->words |= words_of(space->settings, &round);
  }
  for (size_t cursor = 0; round_space_next(space, &cursor, &round);) {
    uint64_t before = 0;
    for (const struct absence *at = absences; at < absences + count; at++)
      before |= round_space_may_follow(space, &at->example, &round) ? at->words : 0;
    pairs_add(pairs, round_values(space->settings, NULL, &round) | before << FIRST_BEFORE);
  }
}

void pairs_add_foreign(struct pairs *pairs, int64_t shard, int64_t shards) {
  assert(shard >= 1 && shard <= shards);
  for (uint64_t first = 0; first < ROUND_VALUES; first++)
    FOR_EACH_VALUE (second, partners_of(first, (UINT64_C(1) << ROUND_VALUES) - 1))
      if ((int64_t)(checksum(&(uint64_t){first * ROUND_VALUES + second}, sizeof first) % (uint64_t)shards) !=
          shard - 1)
        pairs->with[first] |= UINT64_C(1) << second;
}

int64_t pairs_count(const struct pairs *pairs, const struct pairs *other) {
  int64_t count = 0;
  for (size_t i = 0; i < ROUND_VALUES; i++)
    count += __builtin_popcountll(pairs->with[i] | (other ? other->with[i] : 0));
  return count;
}

int64_t combinations_count_triples(const struct combinations *table) {
  int64_t count = 0;
  for (size_t first = 0; first < ROUND_VALUES; first++)
    for (size_t second = 0; second < ROUND_VALUES; second++)
      count += __builtin_popcountll(table->triples[first][second]);
  return count;
}

double pairs_open_share(const struct pairs *pairs, const struct round_space *space) {
  const uint64_t settings = (uint64_t)space->settings << FIRST_SETTING;
  uint64_t words = 0;
  struct round round;
  for (size_t cursor = 0; round_space_next(space, &cursor, &round);)
    words |= words_of(space->settings, &round);
  int open = 0, all = 0;
  FOR_EACH_VALUE (first, words | settings) {
    const int weight = first < FIRST_SETTING ? 1 : SETTING_PAIR_WEIGHT;
    open += weight * __builtin_popcountll(above(first, settings) & ~pairs->with[first]);
    all += weight * __builtin_popcountll(above(first, settings));
  }
  return (double)open / all;
}

/* ---- Names ---- */

struct value_name {
  char text[32];
};

static struct value_name name_of(uint64_t value) {
  static const char *const settings[ROUND_SETTINGS] = {"one-node",   "few-nodes", "many-nodes",
                                                       "low-load",   "high-load", "nothing-slow",
                                                       "slow-disks", "slow-links"};
  struct value_name name;
  if (value < FIRST_SETTING)
    snprintf(name.text, sizeof name.text, "%s", round_words[value].text);
  else if (value < FIRST_BEFORE)
    snprintf(name.text, sizeof name.text, "%s", settings[value - FIRST_SETTING]);
  else
    snprintf(name.text, sizeof name.text, "before:%s", round_words[value - FIRST_BEFORE].text);
  return name;
}

json_t *round_values_json(uint64_t values) {
  struct bytes text = {0};
  FOR_EACH_VALUE (value, values)
    bytes_append_format(&text, "%s%s", text.size > 0 ? " " : "", name_of(value).text);
  json_t *string = json_string((const char *)text.data);
  bytes_free(&text);
  return string;
}

uint64_t round_values_read(const char *text) {
  struct bytes padded = {0};
  uint64_t values = 0;
  bytes_append_format(&padded, " %s ", text);
  for (uint64_t value = 0; value < ROUND_VALUES; value++) {
    char word[sizeof(struct value_name) + 2];
    snprintf(word, sizeof word, " %s ", name_of(value).text);
    values |= (uint64_t)(strstr((const char *)padded.data, word) != NULL) << value;
  }
  bytes_free(&padded);
  return values;
}

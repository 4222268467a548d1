#include "harness/campaign/replay/fault_search.h"

#include <stdlib.h>
#include <string.h>

#define SUFFIX_MAX 3
#define REPEATS 4
#define REPEATED_FAULTS_MAX 32
/* A measurement ends at this many recurrences, or at this multiple of the tries of one candidate. */
#define MEASURED_RECURRENCES 5
#define MEASURED_TRIES_FACTOR 10
/* A violation counts as rare once its misses exceed its recurrences by this much. */
#define RARE_LEAD 4

/* ---- Candidates ---- */

/* Returns the one candidate with these faults, so that its earlier tries count. */
static struct candidate *candidate_of(struct fault_search *search, const bool *set, int64_t repeats) {
  const bool *first = memchr(set, true, search->count);
  if (search->bursts && repeats > 0 && first && first == memrchr(set, true, search->count))
    repeats = search->bursts[first - set] ?: repeats;
  for (struct candidate *known = search->candidates; known; known = known->next)
    if (known->repeats == repeats && memcmp(known->set, set, search->count) == 0)
      return known;
  struct candidate *candidate = xmalloc(sizeof *candidate);
  *candidate = (struct candidate){.set = xmalloc(search->count),
                                  .repeats = repeats,
                                  .number = search->candidates ? search->candidates->number + 1 : 1,
                                  .next = search->candidates};
  for (size_t i = 0; i < search->count; i++) {
    candidate->set[i] = set[i];
    candidate->size += set[i];
  }
  return search->candidates = candidate;
}

static struct candidate *range_of(struct fault_search *search, size_t from, size_t to, int64_t repeats) {
  assert(from <= to && to <= search->count);
  bool *set = xcalloc(search->count, sizeof *set);
  memset(set + from, true, to - from);
  struct candidate *candidate = candidate_of(search, set, repeats);
  free(set);
  return candidate;
}

static void add(struct choices *choices, struct candidate *candidate) {
  ARRAY_MAKE_ROOM(choices->items, choices->count, choices->capacity);
  choices->items[choices->count++] = candidate;
}

/* Adds a subset of the best candidate, unless it has none or all of its faults. */
static void add_subset(struct fault_search *search, struct choices *choices, const bool *set) {
  struct candidate *candidate = candidate_of(search, set, search->best->repeats ?: 1);
  if (candidate->size > 0 && candidate->size < search->best->size)
    add(choices, candidate);
}

/* Adds the best candidate's faults of each name, and those of all other names. */
static void add_kinds(struct fault_search *search, struct choices *choices, bool *set) {
  for (size_t keep = 2; keep-- > 0;)
    for (size_t named = search->count; named-- > 0;) {
      for (size_t i = 0; i < search->count; i++)
        set[i] = search->best->set[i] && (strcmp(search->names[i], search->names[named]) == 0) == (keep == 1);
      add_subset(search, choices, set);
    }
}

/* Splits the best candidate into equal parts. Adds each part, the last one first, and then the
 * complements. */
static void add_parts(struct fault_search *search, struct choices *choices, size_t parts, bool *set) {
  const struct candidate *best = search->best;
  assert(parts >= 2 && parts <= best->size);
  for (size_t keep = 2; keep-- > 0;)
    for (size_t part = parts; part-- > 0;) {
      const size_t from = part * best->size / parts, to = (part + 1) * best->size / parts;
      for (size_t i = 0, at = 0; i < search->count; i++) {
        set[i] = best->set[i] && (at >= from && at < to) == (keep == 1);
        at += best->set[i];
      }
      add_subset(search, choices, set);
    }
}

/* ---- Rounds ---- */

/* Stores for each fault the rank of its round among those with a fault in `set`, from 1, or 0 if it has no
 * such round. Returns the number of those rounds. `set` may be NULL for all faults. */
static size_t rank_rounds(const struct fault_search *search, const bool *set, size_t *ranks) {
  size_t count = 0;
  int64_t last = 0;
  for (size_t i = 0; i < search->count; i++) {
    const bool counts = search->rounds[i] != 0 && (!set || set[i]);
    count += counts && search->rounds[i] != last;
    last = counts ? search->rounds[i] : last;
    ranks[i] = counts ? count : 0;
  }
  return count;
}

/* Returns up to `size` rounds that end with the one of the fault `end`, which counts from 1. */
static struct candidate *last_rounds(struct fault_search *search, size_t end, size_t size, int64_t repeats) {
  size_t *ranks = xcalloc(search->count, sizeof *ranks);
  bool *set = xcalloc(search->count, sizeof *set);
  rank_rounds(search, NULL, ranks);
  for (size_t i = 0; i < search->count; i++)
    set[i] = ranks[i] == 0 || (ranks[i] <= ranks[end - 1] && ranks[end - 1] - ranks[i] < size);
  struct candidate *candidate = candidate_of(search, set, repeats);
  free(set);
  free(ranks);
  return candidate;
}

/* Adds what remains of the best candidate without one of `parts` equal parts of its rounds, the first ones
 * first. A sequence of majorities seldom works without its middle, so the parts at both ends come before the
 * others. */
static void add_round_parts(struct fault_search *search, struct choices *choices, const size_t *ranks,
                            size_t rounds, size_t parts, bool *set) {
  assert(parts >= 2 && parts <= rounds);
  for (size_t turn = 0; turn < parts; turn++) {
    const size_t part = turn == 0 ? 0 : parts - turn, from = part * rounds / parts,
                 to = (part + 1) * rounds / parts;
    for (size_t i = 0; i < search->count; i++)
      set[i] = search->best->set[i] && (ranks[i] <= from || ranks[i] > to);
    add_subset(search, choices, set);
  }
}

/* ---- The search ---- */

static bool is_over(struct fault_search *search, const struct candidate *candidate, bool wants_reserve) {
  const bool over = search->is_over(search->context, candidate, wants_reserve);
  search->is_cut_short |= over;
  return over;
}

/* Plans the tries that the choices lack, up to one that has reproduced the violation. */
static void plan_search(struct fault_search *search, struct candidate *const *choices, size_t count,
                        int64_t tries) {
  search->upcoming.count = 0;
  for (size_t i = 0; i < count && choices[i]->searched.recurred == 0; i++) {
    int64_t planned = choices[i]->searched.tries;
    for (size_t k = 0; k < search->upcoming.count; k++)
      planned += search->upcoming.items[k] == choices[i];
    for (; planned < tries; planned++)
      add(&search->upcoming, choices[i]);
  }
}

/* Gives each choice in turn up to `tries` tries in total, and frees them. The first with which the violation
 * recurs becomes the best one. */
static bool try_choices(struct fault_search *search, struct choices *choices, int64_t tries) {
  bool found = false;
  for (size_t i = 0; i < choices->count && !found; i++) {
    struct candidate *candidate = choices->items[i];
    while (candidate->searched.recurred == 0 && candidate->searched.tries < tries &&
           !is_over(search, candidate, search->best != NULL)) {
      plan_search(search, choices->items + i, choices->count - i, tries);
      search->run(search->context, candidate, &candidate->searched);
    }
    found = candidate->searched.recurred > 0;
    if (found) {
      search->previous = search->best;
      search->best = candidate;
    }
  }
  free((void *)choices->items);
  *choices = (struct choices){0};
  return found;
}

/* The faults until the first violation are known to cause one, and so precede the guesses about the last
 * ones. Those are repeated too, because a race has fewer chances in a short schedule. */
static bool find_first(struct fault_search *search, int64_t tries) {
  const size_t end = search->suspects;
  struct choices choices = {0};
  const bool has_later = search->earliest > 0 && search->earliest < search->count;
  if (tries == 1 && search->knows_cause)
    add(&choices, range_of(search, search->likeliest - 1, search->likeliest, 1));
  if (tries == 1) /* Only once, because most violations need a fault. */
    add(&choices, range_of(search, 0, 0, 1));
  if (has_later && search->likeliest > search->earliest)
    add(&choices, range_of(search, 0, search->earliest, 1));
  if (search->likeliest > 0)
    add(&choices, range_of(search, search->likeliest - 1, search->likeliest, 1));
  if (has_later)
    add(&choices, range_of(search, 0, search->earliest, 1));
  for (size_t size = 1; size <= SUFFIX_MAX && size <= end; size++)
    add(&choices, range_of(search, end - size, end, 1));
  add(&choices, range_of(search, 0, search->count, 0));
  add(&choices, range_of(search, end - (end < 2 ? end : 2), end, REPEATS));
  return try_choices(search, &choices, tries);
}

/* The damage often lies a round or two before the result that shows it. */
static bool find_first_rounds(struct fault_search *search, int64_t tries) {
  const size_t end = search->earliest ?: search->suspects;
  struct choices choices = {0};
  if (tries == 1 && search->knows_cause)
    add(&choices, range_of(search, search->likeliest - 1, search->likeliest, 1));
  add(&choices, last_rounds(search, end, SUFFIX_MAX, 1));
  add(&choices, last_rounds(search, end, 2 * SUFFIX_MAX, 1));
  add(&choices, range_of(search, 0, search->count, 0));
  add(&choices, last_rounds(search, end, SUFFIX_MAX, REPEATS));
  if (tries == 1)
    add(&choices, range_of(search, 0, 0, 1));
  return try_choices(search, &choices, tries);
}

static bool find_fewer_rounds(struct fault_search *search, int64_t tries, bool *set) {
  size_t *ranks = xcalloc(search->count, sizeof *ranks);
  const size_t rounds = rank_rounds(search, search->best->set, ranks);
  struct choices choices = {0};
  bool found = false;
  for (size_t parts = 2; !found && rounds > 1 && parts < 2 * rounds; parts *= 2) {
    add_round_parts(search, &choices, ranks, rounds, parts < rounds ? parts : rounds, set);
    found = try_choices(search, &choices, tries);
  }
  /* If one round is enough, none may be needed. */
  if (rounds == 1) {
    add(&choices, range_of(search, 0, 0, 1));
    found = try_choices(search, &choices, 1);
  }
  free(ranks);
  return found;
}

static bool find_smaller(struct fault_search *search, int64_t tries) {
  const struct candidate *best = search->best;
  struct choices choices = {0};
  bool *set = xcalloc(search->count, sizeof *set);
  if (search->rounds && find_fewer_rounds(search, tries, set)) {
    free(set);
    return true;
  }
  if (best->repeats == 0 && !search->rounds)
    add(&choices, range_of(search, 0, search->suspects, 1));
  if (best->repeats > 1 && candidate_of(search, best->set, best->repeats / 2) != best)
    add(&choices, candidate_of(search, best->set, best->repeats / 2));
  add_kinds(search, &choices, set);
  bool found = try_choices(search, &choices, tries);
  for (size_t parts = 2; !found && parts < 2 * best->size; parts *= 2) {
    add_parts(search, &choices, parts < best->size ? parts : best->size, set);
    found = try_choices(search, &choices, tries);
  }
  free(set);
  return found;
}

/* ---- The measurement ---- */

static bool is_rare(const struct candidate *candidate) {
  return candidate->measured.tries - 2 * candidate->measured.recurred >= RARE_LEAD;
}

static void measure(struct fault_search *search, struct candidate *candidate, bool stops_if_rare) {
  while (candidate->measured.recurred < MEASURED_RECURRENCES &&
         candidate->measured.tries < MEASURED_TRIES_FACTOR * search->tries &&
         !(stops_if_rare && is_rare(candidate)) && !is_over(search, candidate, false)) {
    search->upcoming.count = 0;
    for (int64_t i = 0; i < MEASURED_RECURRENCES - candidate->measured.recurred; i++)
      add(&search->upcoming, candidate);
    search->run(search->context, candidate, &candidate->measured);
  }
}

/* Replaces a best candidate whose violation is rare by a larger one, if that does better. */
static void prefer_if_likelier(struct fault_search *search, struct candidate *larger) {
  const struct recurrence own = search->best->measured;
  if (!is_rare(search->best))
    return;
  measure(search, larger, true);
  if (larger->measured.recurred * own.tries > own.recurred * larger->measured.tries)
    search->best = larger;
}

void fault_search_run(struct fault_search *search) {
  assert(search->suspects >= 1 && search->suspects <= search->count && search->earliest <= search->count &&
         !search->best);
  for (int64_t tries = 1; tries <= search->tries && !search->best; tries++)
    (search->rounds ? find_first_rounds : find_first)(search, tries);
  if (!search->best)
    return;
  for (int64_t tries = 1; tries <= search->tries && !search->is_cut_short;)
    tries = find_smaller(search, tries) ? 1 : tries + 1;

  struct candidate *smallest = search->best;
  const int64_t repeats = REPEATS * smallest->repeats, injected = repeats * (int64_t)smallest->size;
  measure(search, smallest, true);
  if (injected > 0 && injected <= REPEATED_FAULTS_MAX)
    prefer_if_likelier(search, candidate_of(search, smallest->set, repeats));
  prefer_if_likelier(search, search->previous ?: range_of(search, 0, search->count, 0));
  measure(search, search->best, false);
}

void fault_search_free(struct fault_search *search) {
  free((void *)search->upcoming.items);
  while (search->candidates) {
    struct candidate *candidate = search->candidates;
    search->candidates = candidate->next;
    free(candidate->set);
    free(candidate);
  }
}

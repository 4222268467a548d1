#include "checker/objects/registers/versions.h"

#include <stdlib.h>
#include <string.h>

/* Maximum number of times that the makers are chosen again because a refusal could not be placed. */
#define ROUNDS_MAX 8

struct version {
  uint32_t maker; /* The access that created the version, or NONE */
  uint32_t value; /* The value of the version; NONE if it is not determined */
  uint32_t due;   /* The event by which the version existed */
};

struct versions {
  const struct accesses *accesses;
  const uint32_t *reported;
  struct version *certain; /* Indexed by version number: the facts that follow from the results */
  struct version *chosen;  /* A copy of `certain` with guessed makers and values added */
  uint32_t certain_count, chosen_count;
  uint32_t *unknown; /* The accesses of unknown outcome */
  uint32_t unknown_count;
  uint32_t *by_completion, definite_count;
  uint32_t *places;         /* For each access: the version at which it is placed, or NONE */
  struct key_table avoided; /* Set of (version, value) pairs to avoid when guessing */
  uint32_t stuck;
};

/* ---- Versions that the results determine ---- */

static bool agree(uint32_t *known, uint32_t value) {
  if (*known == NONE)
    *known = value;
  return value == NONE || *known == value;
}

static bool take_answer(struct versions *versions, uint32_t at) {
  const struct access *access = &versions->accesses->all[at];
  const uint32_t number = versions->reported[at];
  if (number > versions->accesses->count)
    return false;
  struct version *version = &versions->certain[number];
  versions->certain_count = number < versions->certain_count ? versions->certain_count : number + 1;
  version->due = access->complete < version->due ? access->complete : version->due;
  if (access->kind == ACCESS_READ)
    return agree(&version->value, access->from);
  return number > 0 && agree(&version->maker, at) && agree(&version->value, access->to) &&
         (access->kind == ACCESS_WRITE || agree(&version[-1].value, access->from));
}

/* Fills `certain` from the results. Returns false if they contradict each other. */
static bool take_answers(struct versions *versions) {
  const struct access *all = versions->accesses->all;
  versions->certain[0].value = versions->accesses->initial;
  versions->certain_count = 1;
  for (uint32_t i = 0; i < versions->definite_count; i++) {
    const uint32_t at = versions->by_completion[i];
    versions->stuck = all[at].complete;
    if (versions->reported[at] != NONE && !take_answer(versions, at))
      return false;
  }
  for (struct version *version = versions->certain + versions->certain_count - 1; version > versions->certain;
       version--)
    version[-1].due = version->due < version[-1].due ? version->due : version[-1].due;
  for (uint32_t at = 0; at < versions->accesses->count; at++) {
    const uint32_t number = versions->reported[at];
    /* This version must be created after the access began. */
    const uint32_t next = number + (all[at].kind == ACCESS_READ);
    versions->stuck = all[at].complete;
    if (number != NONE && versions->certain[next].due < all[at].invoke)
      return false;
  }
  return true;
}

/* ---- Guessing the makers of the other versions ---- */

static uint32_t count_unknown_before(const struct versions *versions, uint32_t event) {
  return COUNT_WHILE(i, versions->unknown_count,
                     versions->accesses->all[versions->unknown[i]].invoke < event);
}

static void choose(struct versions *versions, uint32_t number, uint32_t maker) {
  const struct access *access = &versions->accesses->all[maker];
  versions->chosen[number].maker = maker;
  versions->chosen[number].value = access->to;
  if (access->kind == ACCESS_CAS)
    versions->chosen[number - 1].value = access->from;
  versions->places[maker] = number;
}

/* Finds a maker for a version whose value is known. Takes the last to begin, which leaves the most candidates
 * for earlier versions. */
static uint32_t find_maker(const struct versions *versions, uint32_t number) {
  const struct version *version = &versions->chosen[number];
  uint32_t other = NONE; /* Fallback: a cas that also fixes the value of the previous version */
  for (uint32_t i = count_unknown_before(versions, version->due); i-- > 0;) {
    const uint32_t at = versions->unknown[i];
    const struct access *access = &versions->accesses->all[at];
    if (access->to != version->value || versions->places[at] != NONE)
      continue;
    if (access->kind == ACCESS_WRITE || access->from == version[-1].value)
      return at;
    other = other == NONE && version[-1].value == NONE ? at : other;
  }
  return other;
}

/* Finds a maker for a version that no call observed. Prefers a cas, which fits in fewer places. */
static uint32_t find_any_maker(const struct versions *versions, uint32_t number, uint32_t first,
                               bool has_cas) {
  const struct version *version = &versions->chosen[number];
  const uint32_t end = count_unknown_before(versions, version->due);
  uint32_t write = NONE;
  for (uint32_t i = first; i < end && (has_cas || write == NONE); i++) {
    const uint32_t at = versions->unknown[i];
    const struct access *access = &versions->accesses->all[at];
    if (versions->places[at] != NONE ||
        (access->kind == ACCESS_CAS ? access->from != version[-1].value : write != NONE) ||
        key_table_find(&versions->avoided, (uint64_t)number << 32 | access->to) != NONE)
      continue;
    if (access->kind == ACCESS_CAS)
      return at;
    write = at;
  }
  return write;
}

/* Chooses the makers, including those of versions after the last reported one. Returns false if a required
 * version has none. */
static bool choose_makers(struct versions *versions, bool has_cas) {
  for (uint32_t number = versions->certain_count; --number > 0;) {
    if (versions->chosen[number].maker != NONE || versions->chosen[number].value == NONE)
      continue;
    const uint32_t maker = find_maker(versions, number);
    versions->stuck = versions->chosen[number].due;
    if (maker == NONE)
      return false;
    choose(versions, number, maker);
  }
  for (uint32_t number = 1, first = 0;; number++) {
    if (versions->chosen[number].maker != NONE)
      continue;
    while (first < versions->unknown_count && versions->places[versions->unknown[first]] != NONE)
      first++;
    const uint32_t maker =
        find_any_maker(versions, number, first, has_cas && number < versions->certain_count);
    if (maker == NONE) {
      versions->chosen_count = number;
      versions->stuck = versions->chosen[number].due;
      return number >= versions->certain_count;
    }
    choose(versions, number, maker);
  }
}

/* ---- Calls that report no version ---- */

/* Returns the first version from `first` on at which the read or refusal can be placed. If there is none,
 * returns NONE and marks an unobserved version to get another value in the next round. */
static uint32_t find_place(struct versions *versions, const struct access *access, uint32_t first) {
  uint32_t unseen = NONE;
  for (uint32_t number = first; number < versions->chosen_count; number++) {
    const struct version *version = &versions->chosen[number];
    if (number > first && version->maker != NONE &&
        versions->accesses->all[version->maker].invoke > access->complete)
      break;
    if (access->from == NONE || version->value == NONE ||
        (access->from == version->value) == (access->kind == ACCESS_READ))
      return number;
    unseen = unseen == NONE && versions->certain[number].value == NONE ? number : unseen;
  }
  if (unseen != NONE)
    *key_table_place(&versions->avoided, (uint64_t)unseen << 32 | versions->chosen[unseen].value) = 0;
  return NONE;
}

static bool place_unversioned(struct versions *versions) {
  const struct access *all = versions->accesses->all;
  /* `newest` is the latest version among the accesses that completed before this one began */
  uint32_t returned = 0, newest = 0;
  bool has_all = true;
  for (uint32_t at = 0; at < versions->accesses->count; at++) {
    for (; returned < versions->definite_count &&
           all[versions->by_completion[returned]].complete < all[at].invoke;
         returned++) {
      const uint32_t place = versions->places[versions->by_completion[returned]];
      newest = place != NONE && place > newest ? place : newest;
    }
    if (!access_is_definite(&all[at]) || versions->reported[at] != NONE)
      continue;
    versions->places[at] = find_place(versions, &all[at], newest);
    if (has_all && versions->places[at] == NONE) {
      versions->stuck = all[at].complete;
      has_all = false;
    }
  }
  return has_all;
}

/* ---- The linearization ---- */

/* Builds the linearization. Returns false if it violates real-time order. */
static bool make_order(const struct versions *versions, struct access_order *order) {
  const struct accesses *accesses = versions->accesses;
  uint32_t *keys = xmalloc((accesses->count + (size_t)1) * sizeof *keys);
  uint32_t *sorted = xmalloc((accesses->count + (size_t)1) * sizeof *sorted), count = 0;
  for (uint32_t at = 0; at < accesses->count; at++)
    if (versions->places[at] != NONE) {
      assert(versions->places[at] <= INT32_MAX);
      keys[at] = 2 * versions->places[at] + !access_writes(&accesses->all[at]);
      sorted[count++] = at;
    }
  numbers_sort(sorted, count, keys, sizeof *keys);
  free(keys);
  if (accesses_find_late(accesses, sorted, count) != NO_EVENT) {
    free(sorted);
    return false;
  }
  *order = (struct access_order){.accesses = sorted, .count = count};
  return true;
}

static void forget_choices(struct versions *versions) {
  const uint32_t count = versions->accesses->count;
  versions->chosen_count = count + 2;
  memcpy(versions->chosen, versions->certain, versions->chosen_count * sizeof *versions->chosen);
  memcpy(versions->places, versions->reported, count * sizeof *versions->places);
}

/* Returns true if it reached a verdict. If no cas has an unknown outcome, the first choice of makers is
 * optimal, so its failure proves a violation. */
static bool decide(struct versions *versions, struct access_order *order) {
  const struct accesses *accesses = versions->accesses;
  bool has_cas = false;
  for (uint32_t at = 0; at < accesses->count; at++)
    if (!access_is_definite(&accesses->all[at])) {
      versions->unknown[versions->unknown_count++] = at;
      has_cas |= accesses->all[at].kind == ACCESS_CAS;
    }
  if (!take_answers(versions))
    return true;
  forget_choices(versions);
  if (!place_unversioned(
          versions)) /* A call cannot be placed, whatever values the unobserved versions had. */
    return true;
  for (int round = 0; round < ROUNDS_MAX; round++) {
    const size_t avoided = versions->avoided.far.count;
    forget_choices(versions);
    if (!choose_makers(versions, has_cas))
      return round == 0 && !has_cas;
    if (place_unversioned(versions))
      return make_order(versions, order);
    if (versions->avoided.far.count == avoided)
      break;
  }
  return false;
}

bool versions_decide(const struct accesses *accesses, const uint32_t *reported, struct access_order *order) {
  struct region memory = {0};
  const size_t room = accesses->count + (size_t)2;
  struct versions versions = {
      .accesses = accesses,
      .reported = reported,
      .certain = region_take(&memory, room * sizeof *versions.certain),
      .chosen = region_take(&memory, room * sizeof *versions.chosen),
      .unknown = region_take(&memory, room * sizeof *versions.unknown),
      .places = region_take(&memory, room * sizeof *versions.places),
  };
  for (size_t number = 0; number < room; number++)
    versions.certain[number] = (struct version){.maker = NONE, .value = NONE, .due = NO_EVENT};
  versions.by_completion = accesses_by_completion(accesses, &versions.definite_count);
  *order = (struct access_order){0};
  const bool is_decided = decide(&versions, order);
  order->stuck = versions.stuck;
  free(versions.by_completion);
  key_table_free(&versions.avoided);
  region_free(&memory);
  return is_decided;
}

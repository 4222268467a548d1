/* supply.c: are there enough writers for those who saw a value, when it has several?
 *
 * Whoever saw a value after another one had been there needs a write in between: within its window.
 *
 *      write 2  ├───┤
 *      read 1           ├───┤
 *      window   ╞═══════════╡        from the invocation of the one to the completion of the other
 *
 * If only one writer of the value can take effect there, it did. And windows that do not overlap need a
 * writer each. */
#include <stdlib.h>

#include "checker/objects/registers/accesses.h"

/* Narrowing one writer narrows windows, and so on; little is gained after so many rounds. */
#define ROUNDS_MAX 3

/* The two latest events of some kind. */
struct latest {
  uint32_t first, second; /* 0: there is none */
  uint32_t whose;         /* the first is: a value, or an access */
};

/* Writers are linked by their invocations; NONE ends them. */
struct value_supply {
  uint32_t writers[2];     /* the first of unknown outcome, and the first definite one */
  uint32_t coming[2];      /* of each, the first that began after the present completion */
  struct latest completed; /* of the writers before those */
  uint32_t served;         /* where the last window ends that has a writer of its own */
  bool is_appended;        /* then nothing is known of its writers */
};

struct supply {
  struct accesses *accesses;
  struct value_supply *values;
  uint32_t *next;  /* by access */
  uint32_t *since; /* by access: where its window begins; NONE: no other value need have been there */
  uint32_t *by_completion, definite_count;
  bool has_narrowed;
};

static void note_latest(struct latest *latest, uint32_t event, uint32_t whose) {
  if (event > latest->first)
    *latest = (struct latest){event, whose == latest->whose ? latest->second : latest->first, whose};
  else if (event > latest->second && whose != latest->whose)
    latest->second = event;
}

static void find_windows(struct supply *supply) {
  const struct access *all = supply->accesses->all;
  struct latest shown = {.whose =
                             NONE}; /* one behind the invocations of those that have returned, by value */
  for (uint32_t at = 0, i = 0; at < supply->accesses->count; at++) {
    for (; i < supply->definite_count && all[supply->by_completion[i]].complete < all[at].invoke; i++) {
      const struct access *returned = &all[supply->by_completion[i]];
      if (access_writes(returned) || access_saw(returned))
        note_latest(&shown, returned->invoke + 1, returned->to);
    }
    const uint32_t behind = shown.whose == all[at].from ? shown.second : shown.first;
    supply->since[at] = behind > 0 ? behind - 1 : NONE;
  }
}

static void link_writers(struct supply *supply) {
  const struct accesses *accesses = supply->accesses;
  for (uint32_t value = 0; value < accesses->value_count; value++)
    supply->values[value] =
        (struct value_supply){.writers = {NONE, NONE}, .coming = {NONE, NONE}, .completed.whose = NONE};
  for (uint32_t i = 0; i < accesses->extension_count; i++)
    supply->values[accesses->extensions[i].to].is_appended = true;
  for (uint32_t at = accesses->count; at-- > 0;) {
    const struct access *access = &accesses->all[at];
    if (!access_writes(access))
      continue;
    struct value_supply *value = &supply->values[access->to];
    const bool is_definite = access_is_definite(access);
    supply->next[at] = value->writers[is_definite];
    value->writers[is_definite] = value->coming[is_definite] = at;
  }
}

/* Uses up the writer for the window that is due first. False: none is left. */
static bool take_writer(struct supply *supply, struct value_supply *value, uint32_t since, uint32_t until) {
  const struct access *all = supply->accesses->all;
  uint32_t *best = NULL;
  for (uint32_t *link = &value->writers[true]; *link != NONE && all[*link].invoke < until;) {
    if (all[*link].complete < since) {
      *link = supply->next[*link];
      continue;
    }
    best = !best || all[*link].complete < all[*best].complete ? link : best;
    link = &supply->next[*link];
  }
  best = best ? best : &value->writers[false];
  if (*best == NONE || all[*best].invoke > until)
    return false;
  *best = supply->next[*best];
  value->served = until;
  return true;
}

/* False: the window has no writer. */
static bool serve(struct supply *supply, struct value_supply *value, uint32_t since, uint32_t until) {
  struct access *all = supply->accesses->all;
  for (int kind = 0; kind < 2; kind++)
    for (uint32_t *at = &value->coming[kind]; *at != NONE && all[*at].invoke < until; *at = supply->next[*at])
      note_latest(&value->completed, all[*at].complete, *at);
  if (value->completed.first <= since ||
      (since >= value->served && !take_writer(supply, value, since, until)))
    return false;
  if (value->completed.second > since)
    return true;
  struct access *writer = &all[value->completed.whose];
  supply->has_narrowed |= writer->invoke < since || writer->complete > until;
  writer->invoke = writer->invoke < since ? since : writer->invoke;
  writer->complete = writer->complete > until ? until : writer->complete;
  return writer->invoke < writer->complete;
}

static bool serve_all(struct supply *supply, struct access_order *order) {
  const struct accesses *accesses = supply->accesses;
  uint32_t *until = xmalloc((supply->definite_count + (size_t)1) * sizeof *until), i = 0;
  for (uint32_t j = 0; j < supply->definite_count; j++) /* as they are before any is narrowed */
    until[j] = accesses->all[supply->by_completion[j]].complete;
  for (; i < supply->definite_count; i++) {
    const uint32_t at = supply->by_completion[i], since = supply->since[at];
    const struct access *seer = &accesses->all[at];
    order->stuck = until[i];
    if (!access_saw(seer) || supply->values[seer->from].is_appended ||
        (since == NONE && seer->from == accesses->initial))
      continue;
    if (!serve(supply, &supply->values[seer->from], since == NONE ? 0 : since, until[i]))
      break;
  }
  free(until);
  return i == supply->definite_count;
}

static void sort_by_invocation(struct accesses *accesses) {
  struct sort_record *records = xmalloc((accesses->count + (size_t)1) * sizeof *records);
  struct access *sorted = xmalloc((accesses->count + (size_t)1) * sizeof *sorted);
  for (uint32_t at = 0; at < accesses->count; at++)
    records[at] = (struct sort_record){.key = accesses->all[at].invoke, .number = at};
  uint32_t *places = numbers_by_key(records, accesses->count);
  for (uint32_t at = 0; at < accesses->count; at++)
    sorted[at] = accesses->all[places[at]];
  free(places);
  free(accesses->all);
  accesses->all = sorted;
}

bool supply_suffices(struct accesses *accesses, struct access_order *order) {
  struct region memory = {0};
  struct supply supply = {
      .accesses = accesses,
      .values = region_take(&memory, accesses->value_count * sizeof *supply.values),
      .next = region_take(&memory, accesses->count * sizeof *supply.next),
      .since = region_take(&memory, accesses->count * sizeof *supply.since),
      .has_narrowed = true,
  };
  bool suffices = true;
  for (int round = 0; round < ROUNDS_MAX && suffices && supply.has_narrowed; round++) {
    supply.has_narrowed = false;
    supply.by_completion = accesses_by_completion(accesses, &supply.definite_count);
    find_windows(&supply);
    link_writers(&supply);
    suffices = serve_all(&supply, order);
    free(supply.by_completion);
    if (suffices && supply.has_narrowed)
      sort_by_invocation(accesses);
  }
  region_free(&memory);
  return suffices;
}

/* supply.c: checks that a value with several writers has enough of them for its readers.
 *
 * If a reader observed a value after another value had been present, a write must lie in between, in the
 * reader's window.
 *
 *      write 2  ├───┤
 *      read 1           ├───┤
 *      window   ╞═══════════╡        from the invocation of the write to the completion of the read
 *
 * If only one writer of the value can take effect in the window, it must do so. Windows that do not overlap
 * need separate writers. */
#include <stdlib.h>

#include "checker/objects/registers/accesses.h"

/* Narrowing a writer narrows windows, which narrows further writers. More rounds than this gain little. */
#define ROUNDS_MAX 3

/* The two latest events with different owners. */
struct latest {
  uint32_t first, second; /* 0 means none */
  uint32_t owner;         /* The owner of `first`: a value or an access */
};

/* The writers of one value, in lists in invocation order that end with NONE. */
struct value_supply {
  uint32_t writers[2]; /* List heads: [0] for the writers of unknown outcome, [1] for the completed writers */
  uint32_t coming[2];  /* In each list: the first writer that began after the current completion */
  struct latest completed; /* The latest completions of the writers before `coming` */
  uint32_t served;         /* End of the last window that used up a writer */
  bool is_appended;        /* True if appends can produce the value; the check then skips it */
};

struct supply {
  struct accesses *accesses;
  struct value_supply *values;
  uint32_t *next;  /* For each writer: the next in its list */
  uint32_t *since; /* For each access: the start of its window, or NONE if no other value must precede it */
  uint32_t *by_completion, definite_count;
  bool has_narrowed;
};

static void note_latest(struct latest *latest, uint32_t event, uint32_t owner) {
  if (event > latest->first)
    *latest = (struct latest){event, owner == latest->owner ? latest->second : latest->first, owner};
  else if (event > latest->second && owner != latest->owner)
    latest->second = event;
}

static void find_windows(struct supply *supply) {
  const struct access *all = supply->accesses->all;
  /* The two latest invocation events, plus 1, among the completed accesses. Their owners are the values that
   * they show. */
  struct latest shown = {.owner = NONE};
  for (uint32_t at = 0, i = 0; at < supply->accesses->count; at++) {
    for (; i < supply->definite_count && all[supply->by_completion[i]].complete < all[at].invoke; i++) {
      const struct access *returned = &all[supply->by_completion[i]];
      if (access_writes(returned) || access_saw(returned))
        note_latest(&shown, returned->invoke + 1, returned->to);
    }
    const uint32_t after = shown.owner == all[at].from ? shown.second : shown.first;
    supply->since[at] = after > 0 ? after - 1 : NONE;
  }
}

static void link_writers(struct supply *supply) {
  const struct accesses *accesses = supply->accesses;
  for (uint32_t value = 0; value < accesses->value_count; value++)
    supply->values[value] =
        (struct value_supply){.writers = {NONE, NONE}, .coming = {NONE, NONE}, .completed.owner = NONE};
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

/* Uses up one writer for a window, preferring the one that completes first. Returns false if none is left. */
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

/* Finds a writer for the window from `since` to `until`. If only one writer is possible, narrows its interval
 * to the window. Returns false if there is none. */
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
  struct access *writer = &all[value->completed.owner];
  supply->has_narrowed |= writer->invoke < since || writer->complete > until;
  writer->invoke = writer->invoke < since ? since : writer->invoke;
  writer->complete = writer->complete > until ? until : writer->complete;
  return writer->invoke < writer->complete;
}

static bool serve_all(struct supply *supply, struct access_order *order) {
  const struct accesses *accesses = supply->accesses;
  uint32_t *until = xmalloc((supply->definite_count + (size_t)1) * sizeof *until), i = 0;
  /* Save the completions before narrowing changes them. */
  for (uint32_t j = 0; j < supply->definite_count; j++)
    until[j] = accesses->all[supply->by_completion[j]].complete;
  for (; i < supply->definite_count; i++) {
    const uint32_t at = supply->by_completion[i], since = supply->since[at];
    const struct access *reader = &accesses->all[at];
    order->stuck = until[i];
    if (!access_saw(reader) || supply->values[reader->from].is_appended ||
        (since == NONE && reader->from == accesses->initial))
      continue;
    if (!serve(supply, &supply->values[reader->from], since == NONE ? 0 : since, until[i]))
      break;
  }
  free(until);
  return i == supply->definite_count;
}

static void sort_by_invocation(struct accesses *accesses) {
  uint32_t *places = xmalloc((accesses->count + (size_t)1) * sizeof *places);
  struct access *sorted = xmalloc((accesses->count + (size_t)1) * sizeof *sorted);
  for (uint32_t at = 0; at < accesses->count; at++)
    places[at] = at;
  numbers_sort(places, accesses->count, &accesses->all->invoke, sizeof *accesses->all);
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

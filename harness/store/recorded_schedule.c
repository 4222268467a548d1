#include "harness/store/recorded_schedule.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "harness/common/document.h"
#include "harness/store/schedule_rounds.h"
#include "nemesis/schedule/crash/place.h"

#define SLACK_MS 2000 /* A place or a line of a log does not come at the same time in a replay. */

static void copy_member(json_t *to, const json_t *from, const char *name) {
  json_t *value = json_object_get(from, name);
  if (value)
    json_object_set(to, name, value);
}

/* Makes the last election before the fault the trigger of its entry. */
static void set_election_trigger(json_t *entry, const json_t *seen) {
  const json_int_t elections = document_integer(seen, "election", 0);
  if (elections == 0)
    return;
  json_object_set_new(entry, "on", json_pack("{s:I}", "election", elections));
  document_set(entry, "after_ms", document_integer(seen, "since_election_ms", 0));
}

static void make_timed(json_t *entry) {
  json_object_del(entry, "on");
  json_object_del(entry, "after_ms");
}

/* The duration of a crash point is its wait, which begins after the lag. One that has not crashed must not
 * either in a replay. */
static void set_place(json_t *entry, const struct timeline_fault *fault) {
  const int64_t lag_ms = (int64_t)document_number(json_object_get(entry, "numbers"), "lag_ms", 0),
                wait_ms = document_integer(entry, "for_ms", lag_ms) - lag_ms;
  make_timed(entry);
  document_set(entry, "took_ms", lag_ms);
  document_set(entry, "for_ms", fault->crash ? 2 * (wait_ms + SLACK_MS) : 0);
  copy_member(entry, fault->crash, "place");
  copy_member(entry, fault->crash, FIRST_PLACE);
  json_object_set(entry, "_preceding", json_object_get(fault->crash, "preceding"));
  if (!fault->crash)
    json_object_set_new(entry, "optional", json_true());
}

/* `trigger` is the entry that waited for a line of a log. Another node may log it in a replay. */
static void set_log_trigger(json_t *entry, const json_t *trigger) {
  static const char *const of_nodes[] = {"primary", "grudge", "links"};
  const int64_t after_ms = document_integer(trigger, "after_ns", 0) / NS_PER_MS,
                earliest_ms = document_integer(trigger, "at_ns", 0) / NS_PER_MS,
                at_ms = document_integer(entry, "at_ms", 0) - after_ms - SLACK_MS;
  copy_member(entry, trigger, "on");
  document_set(entry, "after_ms", after_ms);
  document_set(entry, "at_ms", at_ms > earliest_ms ? at_ms : earliest_ms);
  if (!document_is(trigger, "targets", "stepper"))
    return;
  copy_member(entry, trigger, "targets");
  for (size_t i = 0; i < ARRAY_SIZE(of_nodes); i++)
    json_object_del(entry, of_nodes[i]);
}

/* The steps of a change of round must keep their order, so each has the time at which it began, and none
 * waits for an election. */
static void set_round(json_t *entry, const struct timeline *timeline, const struct timeline_fault *fault) {
  const int64_t began_ns = document_integer(fault->event, "install_began_ns", fault->installed_ns);
  const int64_t at_ms = (began_ns - timeline->load_began_ns) / NS_PER_MS;
  make_timed(entry);
  copy_member(entry, fault->event, "round");
  copy_member(entry, fault->event, "bounce");
  document_set(entry, "at_ms", at_ms);
  if (fault->heal_began_ns != 0) /* The schedule takes a heal first if the times are equal. */
    document_set(entry, "for_ms", (fault->heal_began_ns - timeline->load_began_ns) / NS_PER_MS - at_ms);
}

static json_t *entry_of(const struct timeline *timeline, const struct timeline_fault *fault) {
  const int64_t began_ns = document_integer(fault->event, "began_ns", fault->installed_ns);
  const int64_t held_ns = fault->skipped ? began_ns : fault->installed_ns;
  int64_t ended_ns = fault->skipped ? fault->installed_ns : fault->ended_ns;
  if (fault->work_began_ns != 0) /* The commands take their time again in a replay. */
    ended_ns = fault->skipped ? began_ns : fault->heal_began_ns;
  json_t *entry = json_pack("{s:s, s:s, s:I}", "fault", fault->name, "family", fault->family, "at_ms",
                            (json_int_t)((began_ns - timeline->load_began_ns) / NS_PER_MS));
  if (held_ns != began_ns)
    document_set(entry, "took_ms", (held_ns - began_ns) / NS_PER_MS);
  if (ended_ns != 0)
    document_set(entry, "for_ms", (ended_ns - held_ns) / NS_PER_MS);
  if (fault->work_began_ns != 0 && ended_ns != 0)
    document_set(entry, "_heal_ms", (fault->healed_ns - ended_ns) / NS_PER_MS);
  /* The nemesis makes up for the steps of an upgrade that the load leaves no time for. A fault without effect
   * need not have one in a replay. */
  if (fault->skipped || fault->idle || fault->optional || strcmp(fault->name, UPGRADE) == 0)
    json_object_set_new(entry, "optional", json_true());
  const json_t *seen = json_object_get(fault->event, "seen");
  set_election_trigger(entry, seen);
  copy_member(entry, seen, "primary");
  static const char *const members[] = {"targets", "grudge", "links", "numbers"};
  for (size_t i = 0; i < ARRAY_SIZE(members); i++)
    copy_member(entry, fault->event, members[i]);
  if (json_object_get(fault->event, "round"))
    set_round(entry, timeline, fault);
  if (strcmp(fault->family, CRASH_POINT) == 0)
    set_place(entry, fault);
  if (json_object_get(fault->event, "trigger"))
    set_log_trigger(entry, json_object_get(fault->event, "trigger"));
  if (seen)
    json_object_set_new(entry, "_seen", json_deep_copy(seen));
  return entry;
}

/* Returns true if the fault's installation began. A skipped fault may have been partly installed, and that
 * part may matter. */
static bool was_started(const struct timeline_fault *fault) {
  return !fault->skipped || json_object_get(fault->event, "began_ns");
}

/* Returns the scripted faults that never occurred, as a note for human readers. */
static json_t *absent(const struct timeline *timeline) {
  json_t *faults = json_array();
  for (size_t i = 0; i < timeline->fault_count; i++) {
    const struct timeline_fault *fault = &timeline->faults[i];
    if (fault->schedule_entry != 0 && !was_started(fault))
      json_array_append_new(faults, json_pack("{s:s, s:I, s:s}", "fault", fault->name, "entry",
                                              (json_int_t)fault->schedule_entry, "reason", fault->reason));
  }
  return faults;
}

/* A slow command is reported after the faults that began while it ran. */
static void insert_in_order(json_t *faults, json_t *entry, bool is_slow) {
  size_t at = json_array_size(faults);
  while (is_slow && at > 0 &&
         document_integer(json_array_get(faults, at - 1), "at_ms", 0) > document_integer(entry, "at_ms", 0))
    at--;
  json_array_insert_new(faults, at, entry);
}

json_t *recorded_schedule(const struct timeline *timeline, int64_t nodes, int64_t seed) {
  json_t *faults = json_array();
  for (size_t i = 0; i < timeline->fault_count; i++)
    if (was_started(&timeline->faults[i]))
      insert_in_order(faults, entry_of(timeline, &timeline->faults[i]),
                      timeline->faults[i].work_began_ns != 0);
  return json_pack("{s:i, s:I, s:{s:I, s:I, s:o}, s:o}", "schedule", 1, "nodes", (json_int_t)nodes,
                   "_recorded", "seed", (json_int_t)seed, "load_began_ns",
                   (json_int_t)timeline->load_began_ns, "absent", absent(timeline), "faults", faults);
}

/* Moves an entry to its time without the omitted rounds. The duration of a crash point is only a limit. */
static void close_gaps(json_t *fault, const struct schedule_rounds *rounds, const bool *keep) {
  const int64_t at_ms = schedule_rounds_shorten(rounds, keep, document_integer(fault, "at_ms", 0)),
                end_ms = schedule_rounds_shorten(rounds, keep, schedule_entry_end_ms(fault));
  document_set(fault, "at_ms", at_ms);
  if (json_object_get(fault, "for_ms") && !document_is(fault, "family", CRASH_POINT))
    document_set(fault, "for_ms", MAX(end_ms - at_ms, 0));
}

/* Appends the kept faults so that the first starts at `first_ms`, and returns when the last is healed. */
static int64_t append_kept(json_t *faults, const json_t *recorded, const bool *keep, int64_t first_ms) {
  const size_t before = json_array_size(faults);
  struct schedule_rounds rounds = schedule_rounds_of(recorded);
  int64_t shift_ms = 0, last_ms = 0;
  for (size_t i = 0; i < json_array_size(recorded); i++) {
    if (!keep[i])
      continue;
    json_t *fault = json_deep_copy(json_array_get(recorded, i));
    close_gaps(fault, &rounds, keep);
    /* The repetitions of a round must not have the same number. */
    if (json_object_get(fault, "round") && before > 0)
      document_set(fault, "round",
                   document_integer(fault, "round", 0) +
                       document_integer(json_array_get(faults, before - 1), "round", 0));
    const int64_t at_ms = document_integer(fault, "at_ms", 0);
    if (json_array_size(faults) == before && (before > 0 || at_ms > first_ms))
      shift_ms = first_ms - at_ms;
    if (!json_object_get(json_object_get(fault, "on"), "log"))
      make_timed(fault);
    document_set(fault, "at_ms", at_ms + shift_ms);
    const int64_t end_ms = at_ms + shift_ms + document_integer(fault, "took_ms", 0) +
                           document_integer(fault, "for_ms", 0) + document_integer(fault, "_heal_ms", 0);
    last_ms = end_ms > last_ms ? end_ms : last_ms;
    json_array_append_new(faults, fault);
  }
  free(rounds.items);
  return last_ms;
}

json_t *partial_schedule(const json_t *schedule, const struct schedule_part *part) {
  assert(part->repeats >= 1);
  json_t *partial = json_deep_copy(schedule), *faults = json_array();
  int64_t next_ms = part->first_ms;
  for (int64_t i = 0; i < part->repeats; i++) {
    next_ms = append_kept(faults, json_object_get(schedule, "faults"), part->keep, next_ms) + part->after_ms;
    json_t *last = json_array_get(faults, (size_t)i);
    if (json_array_size(faults) != (size_t)i + 1 || !json_object_get(last, "place"))
      continue;
    json_object_set_new(last, "optional",
                        json_true()); /* The run is still vacuous unless one of them crashes. */
    if (i + 1 < part->repeats)
      next_ms =
          document_integer(last, "at_ms", 0) + document_integer(last, "took_ms", 0) + part->burst_gap_ms;
  }
  json_object_set_new(partial, "faults", faults);
  schedule_set_load_ms(partial, next_ms);
  return partial;
}

static void stretch_member(json_t *object, const char *name, double factor) {
  if (json_is_number(json_object_get(object, name)))
    document_set(object, name, (int64_t)(document_number(object, name, 0) * factor));
}

/* The other parameters of a fault are in the nodes' time already. Commands take as long at any speed. */
json_t *stretched_schedule(const json_t *schedule, int64_t load_ms, double factor) {
  static const char *const times[] = {"at_ms", "at_ns", "after_ms", "after_ns", "for_ms", "for_ns"};
  json_t *stretched = json_deep_copy(schedule), *entry;
  size_t i;
  json_array_foreach(json_object_get(stretched, "faults"), i, entry) {
    for (size_t k = 0; k < ARRAY_SIZE(times); k++)
      stretch_member(entry, times[k], factor);
    json_t *numbers = json_object_get(entry, "numbers");
    if (json_object_get(numbers, "lag_ms")) /* The injection of a crash point is its lag. */
      stretch_member(entry, "took_ms", factor);
    stretch_member(numbers, "lag_ms", factor);
  }
  schedule_set_load_ms(stretched, MAX((int64_t)((double)load_ms * factor), 1000));
  return stretched;
}

int64_t schedule_start_ms(const json_t *schedule, const json_t *test) {
  const int64_t load_ns = document_integer(json_object_get(schedule, "_recorded"), "load_began_ns", 0),
                began_ns = document_integer(test, "began_monotonic_ns", 0);
  return began_ns > 0 && load_ns > began_ns ? (load_ns - began_ns) / NS_PER_MS : 0;
}

int64_t schedule_load_ms(const json_t *schedule) {
  const int64_t load_ms = document_integer(schedule, "_load_ms", 0);
  return load_ms > 0 && load_ms <= INT32_MAX ? load_ms : 0;
}

void schedule_set_load_ms(json_t *schedule, int64_t load_ms) {
  document_set(schedule, "_load_ms", load_ms);
}

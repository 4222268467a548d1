/* script.c: decides when scripted faults are due. See script.h. */
#include "nemesis/schedule/script.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

const char *counter_name(enum counter counter) {
  static const char *const names[] = {"operation", "log-index", "term", "election", "snapshot"};
  _Static_assert(ARRAY_SIZE(names) == COUNTERS, "every counter has a name");
  return names[counter];
}

const char *step_name(enum step step) {
  static const char *const names[] = {"next-election",   "next-term",    "next-append",   "next-change",
                                      "next-truncation", "next-segment", "next-install",  "next-compaction",
                                      "next-read",       "next-scan",    "previous-fault"};
  _Static_assert(ARRAY_SIZE(names) == STEPS, "every step has a name");
  return names[step];
}

bool planned_fault_follows(const struct planned_fault *entry, const struct planned_fault *before) {
  return entry->on.next && entry->at_ns == before->at_ns && (before->on.next || !before->on.set);
}

bool event_reached(const struct script_event *event, const struct observed_counts *seen) {
  return event->set && !event->next && !event->is_log && seen->counts[event->counter] >= event->count;
}

void script_free(struct script *script) {
  free(script->entries);
  *script = (struct script){0};
}

bool script_cannot_observe(const struct script *script, const struct script_event *event, struct error *why) {
  if (!event->set || (event->next && event->step == STEP_PREVIOUS))
    return false;
  if (event->is_log)
    return (script->blind_to & BLIND_TO_LOGS) &&
           error_set(why, ERR_UNSUPPORTED,
                     "its trigger log needs nodes that Assay starts on this machine; use at_ms") != 0;
  if (event->next && event->step != STEP_ELECTION) {
    error_set(why, ERR_UNSUPPORTED, "only the simulator can observe its trigger %s; use at_ms or a counter",
              step_name(event->step));
    return true;
  }
  const enum counter counter = event->next ? COUNTER_ELECTION : event->counter;
  if (!(script->blind_to >> counter & 1))
    return false;
  error_set(why, ERR_UNSUPPORTED, "the system does not report its trigger %s; %s", counter_name(counter),
            counter == COUNTER_ELECTION || counter == COUNTER_TERM ? "add `questions primary`"
                                                                   : "use at_ms or the counter operation");
  return true;
}

static bool waits_for_turn(const struct planned_fault *entry) {
  return entry->on.set && entry->on.next && entry->on.step == STEP_PREVIOUS;
}

static void set_due(const struct script *script, struct planned_fault *entry, int64_t now_ns) {
  const int64_t at_ns = script->began_ns + entry->at_ns;
  if (entry->on.set)
    entry->due_ns = entry->at_ns < 0 || entry->on.next || entry->on.is_log ||
                            script_cannot_observe(script, &entry->on, NULL)
                        ? NEVER
                        : at_ns + EVENT_GRACE_NS;
  else
    entry->due_ns = entry->at_ns < 0 ? now_ns : at_ns;
}

static void arm(struct planned_fault *entry, int64_t now_ns) {
  entry->on.set = false;
  entry->due_ns = now_ns + entry->after_ns;
}

void script_note_line(struct planned_fault *entry, size_t node, int64_t now_ns) {
  assert(entry->on.set && entry->on.is_log);
  entry->log.node = node;
  arm(entry, now_ns);
}

static void arm_reached(struct script *script, struct planned_fault *entry, int64_t now_ns) {
  if (!entry->done && event_reached(&entry->on, &script->seen))
    arm(entry, now_ns);
}

/* Triggers the first entry that is waiting for the next election. Each election triggers only one entry. */
static void arm_next(struct script *script, int64_t now_ns) {
  for (size_t i = 0; i < script->count; i++) {
    struct planned_fault *entry = &script->entries[i];
    if (entry->done || !entry->on.set || !entry->on.next || entry->on.step != STEP_ELECTION ||
        now_ns < script->began_ns + entry->at_ns)
      continue;
    arm(entry, now_ns);
    return;
  }
}

/* Triggers an entry for which waits_for_turn() is true, once its `at_ns` has passed and the entry that it
 * follows, if any, has been installed or skipped. */
static void arm_in_turn(struct script *script, size_t which, int64_t now_ns) {
  struct planned_fault *entry = &script->entries[which];
  if (entry->done || !waits_for_turn(entry) || now_ns < script->began_ns + entry->at_ns)
    return;
  if (which == 0 || !planned_fault_follows(entry, entry - 1) || entry[-1].done)
    arm(entry, now_ns);
}

static bool is_generated(const struct planned_fault *entry) {
  return entry->is_paced || (entry->round != 0 && !entry->scripted);
}

static size_t find_place(struct script *script, const struct planned_fault *entry) {
  for (size_t i = 0; is_generated(entry) && i < script->count; i++)
    if (is_generated(&script->entries[i]) && script->entries[i].done)
      return i;
  ARRAY_MAKE_ROOM(script->entries, script->count, script->capacity);
  return script->count++;
}

size_t script_add(struct script *script, const struct planned_fault *entry, int64_t now_ns) {
  const size_t which = find_place(script, entry);
  struct planned_fault *added = &script->entries[which];
  *added = *entry;
  added->due_ns = NEVER;
  if (script->begun) {
    set_due(script, added, now_ns);
    arm_reached(script, added, now_ns);
  }
  return which;
}

void script_begin(struct script *script, int64_t now_ns) {
  assert(!script->begun);
  script->begun = true;
  script->began_ns = now_ns;
  for (size_t i = 0; i < script->count; i++)
    set_due(script, &script->entries[i], now_ns);
  script_observe(script, &script->seen, now_ns);
}

void script_observe(struct script *script, const struct observed_counts *seen, int64_t now_ns) {
  const uint64_t elections = script->seen.counts[COUNTER_ELECTION];
  for (uint64_t i = elections; script->begun && i < seen->counts[COUNTER_ELECTION]; i++)
    arm_next(script, now_ns);
  for (int i = 0; i < COUNTERS; i++)
    if (seen->counts[i] > script->seen.counts[i])
      script->seen.counts[i] = seen->counts[i];
  for (size_t i = 0; script->begun && i < script->count; i++) {
    arm_reached(script, &script->entries[i], now_ns);
    arm_in_turn(script, i, now_ns);
  }
}

int64_t script_when(const struct script *script) {
  int64_t when_ns = NEVER;
  for (size_t i = 0; script->begun && i < script->count; i++)
    if (!script->entries[i].done && script->entries[i].due_ns < when_ns)
      when_ns = script->entries[i].due_ns;
  return when_ns;
}

size_t script_due(const struct script *script, int64_t now_ns) {
  size_t due = script->count;
  for (size_t i = 0; script->begun && i < script->count; i++) {
    const struct planned_fault *entry = &script->entries[i];
    if (entry->done || entry->due_ns > now_ns)
      continue;
    if (due == script->count || entry->due_ns < script->entries[due].due_ns)
      due = i;
  }
  return due;
}

void script_explain_missed(const struct script *script, const struct planned_fault *entry, int64_t now_ns,
                           struct error *why) {
  const double end_s = (double)(now_ns - script->began_ns) / 1e9;
  if (script_cannot_observe(script, &entry->on, why))
    return;
  if (entry->give_up_ns == NEVER)
    error_set(why, ERR_UNAVAILABLE,
              "an earlier fault of its kind was still active when fault injection ended");
  else if (entry->on.set && entry->on.is_log)
    error_set(why, ERR_UNAVAILABLE, "no node logged a line that matches %s", shown(entry->log.pattern));
  else if (entry->give_up_ns != 0)
    error_set(why, ERR_UNAVAILABLE, "it still had no target when fault injection ended");
  else if (waits_for_turn(entry))
    error_set(why, ERR_UNAVAILABLE,
              "fault injection ended before its time, or before the previous fault was injected");
  else if (entry->on.next && entry->on.step == STEP_ELECTION)
    error_set(why, ERR_UNAVAILABLE, "it was waiting for an election that did not happen");
  else if (entry->on.set)
    error_set(why, ERR_UNAVAILABLE,
              "it was waiting for %s %llu, but the count was %llu when fault injection ended",
              counter_name(entry->on.counter), (unsigned long long)entry->on.count,
              (unsigned long long)script->seen.counts[entry->on.counter]);
  else
    error_set(why, ERR_UNAVAILABLE, "it was due at %.1f s, but fault injection ended at %.1f s",
              (double)(entry->due_ns - script->began_ns) / 1e9, end_s);
}

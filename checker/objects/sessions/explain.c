/* explain.c: names and describes a violation of the levels sequential and ordered-sequential. */
#include <stdlib.h>

#include "checker/objects/sessions/sessions.h"
#include "checker/objects/sessions/steps.h"
#include "histories/recorded.h"

/* A larger counterexample is neither searched for a pattern nor listed in the sentence. */
#define DESCRIBED_MAX 12u

struct session_example {
  struct reason *reason;
  struct objects *objects;
  struct session_steps whole;
  const struct session_step *steps[DESCRIBED_MAX];
  uint32_t count;
};

/* The writes of the whole history that can have given a step its result. */
struct step_sources {
  uint32_t count;                   /* Includes the initial value */
  const struct session_step *write; /* One of them; NULL if there is only the initial value */
};

static struct step_sources sources_of(const struct session_steps *whole, const struct session_step *reader) {
  struct step_sources sources = {.count = step_accepts(reader, whole->initial)};
  for (const struct session_step *step = whole->all; step < whole->all + whole->count; step++)
    if (step != reader && step->to != NONE && step_accepts(reader, step->to))
      sources = (struct step_sources){sources.count + 1, step};
  return sources;
}

/* Returns true if the level puts every source of the reader before `write`, or after the reader. */
static bool sees_older_than(const struct session_steps *whole, const struct session_step *reader,
                            const struct session_step *write) {
  for (const struct session_step *step = whole->all; step < whole->all + whole->count; step++)
    if (step != reader && step->to != NONE && step_accepts(reader, step->to) &&
        !step_precedes(whole, step, write) && !step_precedes(whole, reader, step))
      return false;
  return true;
}

static void append_process(struct reason *reason, const struct session_step *step) {
  char process[PROCESS_TEXT_SIZE];
  reason_append(
      reason, "process %s",
      recorded_process_text(reason->history, reason_operation(reason, step->call)->process, process));
}

static uint32_t seen_atom(const struct session_example *example, const struct session_step *step) {
  const struct call *call = &example->reason->part->calls[step->call];
  return objects_function(example->objects, call) == FUNCTION_CAS
             ? atoms_items(&example->objects->atoms, call->input)[0]
             : call->output.atom;
}

static void append_step(const struct session_example *example, const struct session_step *step,
                        bool is_blamed) {
  struct reason *reason = example->reason;
  (is_blamed ? reason_name_contradicted : reason_name)(reason, step->call);
  if (step->complete == NO_EVENT) {
    reason_append(reason, " of unknown outcome");
  } else if (step->expects != EXPECTS_ANY) {
    reason_append(reason,
                  reason->part->calls[step->call].outcome == OUTCOME_FAIL ? " did not find " : " saw ");
    reason_value(reason, seen_atom(example, step));
  }
}

static enum anomaly explain_unwritten(const struct session_example *example,
                                      const struct session_step *reader) {
  struct reason *reason = example->reason;
  const struct object_calls *part = reason->part;
  const struct object_calls all = objects_with_failures(example->objects, reason->history, part);
  const uint32_t seen = reader->expects == EXPECTS_EQUAL ? seen_atom(example, reader) : ATOM_NULL;
  enum anomaly anomaly = seen == ATOM_NULL ? ANOMALY_NONE : ANOMALY_UNWRITTEN_VALUE;
  append_step(example, reader, true);
  reason_append(reason, ", which neither a write nor the initial value explains");
  reason->part = &all;
  for (uint32_t i = 0; i < all.count && anomaly == ANOMALY_UNWRITTEN_VALUE; i++)
    if (call_is_void(&all.calls[i]) && call_written(reason->model, &all, i) == seen) {
      anomaly = ANOMALY_DIRTY_READ;
      reason_append(reason, ": ");
      reason_name_done(reason, i, REASON_MADE, " had failed");
    }
  reason->part = part;
  free(all.calls);
  if (anomaly == ANOMALY_UNWRITTEN_VALUE && part->given == 0 && !reason->history->conventions.is_of_run)
    reason_append(reason, "\nIf the register did not start empty, give its value with --initial.");
  return anomaly;
}

/* Describes how the reader contradicts an earlier step of its process, if it does. */
static enum anomaly explain_regression(const struct session_example *example,
                                       const struct session_step *reader,
                                       const struct session_step *earlier) {
  struct reason *reason = example->reason;
  const struct step_sources newer =
      earlier->to != NONE ? (struct step_sources){1, earlier} : sources_of(&example->whole, earlier);
  if (newer.count != 1 || !newer.write || !sees_older_than(&example->whole, reader, newer.write))
    return ANOMALY_NONE;
  append_process(reason, reader);
  reason_append(reason, earlier == newer.write ? " completed " : " went back in time: ");
  append_step(example, earlier, false);
  reason_append(reason, ", and then its ");
  append_step(example, reader, true);
  const struct step_sources older = sources_of(&example->whole, reader);
  if (older.count == 1 && older.write) {
    reason_append(reason, ", although ");
    reason_name_done(reason, older.write->call, REASON_MADE, " had completed before ");
    reason_name_done(reason, newer.write->call, REASON_MADE,
                     older.write->session == newer.write->session ? " of the same process" : " began");
  } else {
    reason_append(reason, ", which only an older state explains");
  }
  reason_append(reason, "; this breaks %s", earlier == newer.write ? "read your writes" : "monotonic reads");
  return earlier == newer.write ? ANOMALY_OWN_WRITE_UNSEEN : ANOMALY_NON_MONOTONIC_READ;
}

/* Appends nothing unless the reader's result follows a known pattern. */
static enum anomaly explain_reader(const struct session_example *example, const struct session_step *reader) {
  const struct step_sources sources = sources_of(&example->whole, reader);
  if (sources.count == 0)
    return explain_unwritten(example, reader);
  if (sources.count == 1 && sources.write && step_precedes(&example->whole, reader, sources.write)) {
    append_step(example, reader, true);
    reason_append(example->reason, " before ");
    reason_name_done(example->reason, sources.write->call, REASON_MADE, " began");
    return ANOMALY_FUTURE_READ;
  }
  enum anomaly anomaly = ANOMALY_NONE;
  for (uint32_t i = 0; example->steps[i] != reader && anomaly == ANOMALY_NONE; i++) {
    const struct session_step *earlier = example->steps[i];
    if (earlier->complete == NO_EVENT)
      continue;
    if (sources.count == 1 && reader->to != NONE && earlier->to != NONE && reader->expects == EXPECTS_EQUAL &&
        earlier->expects == EXPECTS_EQUAL && earlier->from == reader->from && reader->to != reader->from) {
      reason_name_done(example->reason, earlier->call, REASON_MADE, " and ");
      reason_name_contradicted(example->reason, reader->call);
      reason_append(example->reason, " both replaced a value that was there only once");
      anomaly = ANOMALY_LOST_UPDATE;
    } else if (earlier->session == reader->session) {
      anomaly = explain_regression(example, reader, earlier);
    }
  }
  return anomaly;
}

static void list_sessions(const struct session_example *example, const struct session_step *blamed) {
  struct reason *reason = example->reason;
  bool is_listed[DESCRIBED_MAX] = {false};
  reason_append(reason, "no order explains these results and keeps the order of each process%s",
                example->whole.is_ordered ? " and the real-time order of writes" : "");
  for (uint32_t first = 0; first < example->count; first++) {
    if (is_listed[first])
      continue;
    reason_append(reason, "; in ");
    append_process(reason, example->steps[first]);
    for (uint32_t i = first; i < example->count; i++)
      if (example->steps[i]->session == example->steps[first]->session) {
        reason_append(reason, i == first ? ": " : ", then ");
        append_step(example, example->steps[i], example->steps[i] == blamed);
        is_listed[i] = true;
      }
  }
}

static bool has_result(const struct session_step *step) {
  return step->expects != EXPECTS_ANY && step->complete != NO_EVENT;
}

/* Adds the needed steps that the sentence does not name. */
static void add_unnamed(const struct session_example *example, const bool *needed,
                        const struct session_step *blamed) {
  struct reason *reason = example->reason;
  const uint32_t named = reason->count;
  for (const struct session_step *step = example->whole.all; step < example->whole.all + example->whole.count;
       step++) {
    struct named_operation entry = {.operation = reason->part->calls[step->call].operation,
                                    .role = step->to == NONE ? REASON_SHOWED : REASON_MADE};
    bool is_missing = needed[step->call];
    for (uint32_t i = 0; i < named; i++)
      is_missing &= reason->operations[i].operation != entry.operation;
    if (!is_missing)
      continue;
    entry.role = named == 0 && step == blamed ? REASON_CONTRADICTED : entry.role;
    ARRAY_MAKE_ROOM(reason->operations, reason->count, reason->capacity);
    reason->operations[reason->count++] = entry;
  }
}

enum anomaly sessions_explain(const struct history *history, struct objects *objects,
                              const struct object_calls *part, int64_t deadline_ns, struct reason *reason) {
  *reason = (struct reason){.model = objects->model, .history = history, .part = part, .stuck = NONE};
  struct session_example example = {.reason = reason,
                                    .objects = objects,
                                    .whole =
                                        steps_make(objects->model, part, history->conventions.consistency)};
  bool *needed = steps_shrink(&example.whole, part->count, deadline_ns);
  const struct session_step *last = NULL;
  for (const struct session_step *step = example.whole.all; step < example.whole.all + example.whole.count;
       step++) {
    if (needed[step->call] && example.count++ < DESCRIBED_MAX)
      example.steps[example.count - 1] = step;
    last = needed[step->call] && has_result(step) ? step : last;
  }
  assert(last); /* Blind writes alone always have an order. */
  example.count = example.count > DESCRIBED_MAX ? 0 : example.count;
  enum anomaly anomaly = ANOMALY_NONE;
  for (uint32_t i = 0; i < example.count && reason->count == 0; i++)
    if (has_result(example.steps[i]))
      anomaly = explain_reader(&example, example.steps[i]);
  if (reason->count == 0)
    list_sessions(&example, last);
  add_unnamed(&example, needed, last);
  reason_sort(reason);
  reason->part = NULL;
  free(needed);
  free(example.whole.all);
  return anomaly;
}

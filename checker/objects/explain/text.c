/* text.c: explains violations of keys with appends. Splitting the result of a get (split.h) shows which piece
 * was never written, is duplicated, is out of order or is missing. */
#include <stdlib.h>
#include <string.h>

#include "checker/objects/explain/split.h"

/* For an object with more calls than this, only the result of the call at which the search got stuck is
 * examined. */
#define ALL_UP_TO 500u

struct text_context {
  struct reason *reason;
  const struct call *calls;
  uint32_t get;
  struct text answer;
  struct vocabulary vocabulary; /* The writes that began before the get completed */
  struct split split;
};

static bool is(const struct text_context *context, uint32_t call, const char *function) {
  return reason_is(context->reason, call, function);
}

static struct text text_at(const struct text_context *context, uint32_t atom) {
  return split_text_of(context->reason->part, atom);
}

/* ---- Finding a violation ---- */

static void describe_get(const struct text_context *context) {
  reason_name_contradicted(context->reason, context->get);
  reason_append(context->reason, " returned ");
  reason_value(context->reason, context->calls[context->get].output.atom);
}

/* Reports an `exists` that returned true before any write began. */
static bool find_too_early(const struct text_context *context) {
  const struct call *calls = context->calls;
  for (uint32_t i = 0; i < context->reason->part->count && calls[i].invoke < calls[context->get].complete;
       i++)
    if (is(context, i, "put") || is(context, i, "append"))
      return false;
  reason_name_contradicted(context->reason, context->get);
  reason_append(context->reason, " returned true, but no operation had written anything");
  return true;
}

/* Reports a result that needs a write which began after the get completed, or which does not exist. */
static bool find_invented(const struct text_context *context) {
  struct reason *reason = context->reason;
  const uint32_t known = context->split.known;
  if (known == context->answer.size)
    return false;
  struct vocabulary all = vocabulary_make(reason, NO_EVENT, false);
  const struct split later = split_make(&all, context->answer);
  uint32_t late = NONE;
  for (uint32_t i = later.count; i-- > 0;)
    if (context->calls[all.writers[later.atoms[i]].first].invoke > context->calls[context->get].complete)
      late = all.writers[later.atoms[i]].first;
  describe_get(context);
  if (later.known < context->answer.size && (known == 0 || context->answer.size <= PLAIN_BYTES)) {
    reason_append(reason, ", but no operation ever wrote ");
    reason_value(reason, context->calls[context->get].output.atom);
  } else if (known == 0 && late != NONE) {
    reason_append(reason, ", but ");
    reason_name(reason, late);
    reason_append(reason, ", the first to write it, began only after that had completed");
  } else {
    reason_append(reason, ", but it ends in \"");
    reason_text(reason, text_make(context->answer.data + known, context->answer.size - known));
    reason_append(reason, "\", which no operation had appended yet");
  }
  free(later.atoms);
  vocabulary_free(&all);
  return true;
}

/* Reports a stale result: the key was overwritten or deleted after the last write of one of the result's
 * pieces. */
static bool find_stale(const struct text_context *context) {
  const struct call *calls = context->calls;
  struct reason *reason = context->reason;
  uint32_t overwrite = NONE; /* The last put or delete that completed before the get began */
  for (uint32_t i = 0; i < context->get; i++)
    if ((is(context, i, "delete") || is(context, i, "put")) && calls[i].complete < calls[context->get].invoke)
      overwrite = i;
  for (uint32_t i = 0; i < context->split.count && overwrite != NONE; i++) {
    const uint32_t atom = context->split.atoms[i], writer = context->vocabulary.writers[atom].done;
    if (calls[writer].complete >= calls[overwrite].invoke)
      continue;
    describe_get(context);
    reason->subject.value = atom;
    reason_append(reason, ", which is stale: before it began, ");
    reason_name_as(reason, overwrite, REASON_CHANGED);
    reason_append(reason, is(context, overwrite, "put") ? " had overwritten " : " had deleted what ");
    reason_name(reason, writer);
    reason_append(reason, is(context, overwrite, "put") ? "" : " wrote");
    reason_append(reason, ", and no operation wrote ");
    reason_value(reason, atom);
    reason_append(reason, " again in between");
    return true;
  }
  return false;
}

/* Names the calls that wrote a string between two events, as in "append "b" (index 3) and append "b" (index
 * 5)". */
static void name_writers(const struct text_context *context, uint32_t atom, uint32_t since, uint32_t until) {
  uint32_t named = 0;
  for (uint32_t i = 0; i < context->reason->part->count; i++)
    if (context->calls[i].input.atom == atom && (is(context, i, "append") || is(context, i, "put")) &&
        context->calls[i].invoke >= since && context->calls[i].invoke < until) {
      reason_append(context->reason, named++ ? " and " : "");
      reason_name(context->reason, i);
    }
}

/* Maximum number of writers of one string that a reason names. */
#define TIMES_MAX 8u

static bool find_twice(const struct text_context *context) {
  struct reason *reason = context->reason;
  for (uint32_t i = 0; i < context->split.count; i++) {
    const uint32_t atom = context->split.atoms[i], times = split_count(&context->split, atom);
    const struct writers *writers = &context->vocabulary.writers[atom];
    if (times <= writers->appends + writers->puts || writers->appends + writers->puts > TIMES_MAX)
      continue;
    describe_get(context);
    reason_append(reason, ", with ");
    reason_value(reason, atom);
    reason_append(reason, times == 2 ? " twice, but only " : " %u times, but only ", times);
    name_writers(context, atom, 0, context->calls[context->get].complete);
    reason_append(reason, " wrote it");
    return true;
  }
  return false;
}

static bool find_disorder(const struct text_context *context) {
  struct reason *reason = context->reason;
  uint32_t former, latter;
  if (!split_find_disorder(&context->split, &context->vocabulary, context->calls, &former, &latter))
    return false;
  describe_get(context);
  reason_append(reason, ", where ");
  reason_value(reason, context->calls[former].input.atom);
  reason_append(reason, " comes before ");
  reason_value(reason, context->calls[latter].input.atom);
  reason_append(reason, ", but ");
  reason_name(reason, latter);
  reason_append(reason, " had completed before ");
  reason_name(reason, former);
  reason_append(reason, " began");
  return true;
}

/* Returns true if the call can be the last put or delete before the get, judging by the start of the
 * result. */
static bool can_begin(const struct text_context *context, uint32_t call) {
  if (is(context, call, "delete"))
    return true;
  const struct text start = text_at(context, context->calls[call].input.atom);
  return is(context, call, "put") && start.size <= context->answer.size &&
         (start.size == 0 || text_equal(start, text_make(context->answer.data, start.size)));
}

/* Returns the event after the last completion of a put or delete for which can_begin() is true. Returns 0 if
 * there is no such call, and NO_EVENT if one has an unknown outcome. */
static uint32_t last_overwrite(const struct text_context *context) {
  const struct call *calls = context->calls;
  uint32_t since = 0;
  for (uint32_t i = 0; i < context->reason->part->count && calls[i].invoke < calls[context->get].complete;
       i++)
    if (can_begin(context, i) && calls[i].complete >= since)
      since = calls[i].complete == NO_EVENT ? NO_EVENT : calls[i].complete + 1;
  return since;
}

/* Reports a result that contains a string fewer times than it was appended since the last overwrite. */
static bool find_too_few(const struct text_context *context) {
  const struct call *calls = context->calls, *get = &calls[context->get];
  struct reason *reason = context->reason;
  const uint32_t since = last_overwrite(context);
  for (uint32_t i = 0; i < context->split.count; i++) {
    const uint32_t atom = context->split.atoms[i], times = split_count(&context->split, atom);
    uint32_t appended = 0, last = 0;
    for (uint32_t at = 0; at < context->get && calls[at].invoke < get->invoke; at++)
      if (calls[at].input.atom == atom && is(context, at, "append") && calls[at].invoke >= since) {
        appended += calls[at].complete < get->invoke;
        last = calls[at].complete >= get->invoke ? NO_EVENT : last;
      }
    if (appended <= times || appended > TIMES_MAX || last == NO_EVENT)
      continue;
    describe_get(context);
    reason_append(reason, ", with ");
    reason_value(reason, atom);
    reason_append(reason, times == 1 ? " once, but " : " %u times, but ", times);
    name_writers(context, atom, since, get->invoke);
    reason_append(reason, " had completed before it began, and no operation overwrote them in between");
    return true;
  }
  return false;
}

static bool lacks(const struct text_context *context, uint32_t atom) {
  const struct text written = text_at(context, atom);
  if (context->split.atoms)
    return split_count(&context->split, atom) == 0;
  return context->answer.size == 0 ||
         !memmem(context->answer.data, context->answer.size, written.data, written.size);
}

/* Reports a result that lacks a string whose write began after the last possible overwrite and completed
 * before the get began. */
static bool find_lost(const struct text_context *context) {
  const struct call *calls = context->calls, *get = &calls[context->get];
  struct reason *reason = context->reason;
  const uint32_t since = last_overwrite(context);
  uint32_t lost = NONE;
  for (uint32_t i = 0; i < context->get && lost == NONE; i++) {
    const struct text written = text_at(context, calls[i].input.atom);
    if ((is(context, i, "append") || is(context, i, "put")) && calls[i].complete < get->invoke &&
        calls[i].invoke >= since && written.size > 0 && lacks(context, calls[i].input.atom))
      lost = i;
  }
  if (lost == NONE)
    return false;
  reason->subject.value = calls[lost].input.atom;
  describe_get(context);
  if (context->answer.size == 0) { /* Use the same wording as value.c. */
    reason_append(reason,
                  calls[lost].operation == NO_OPERATION ? ", but " : ", which is stale: before it began, ");
    reason_name_done(reason, lost, REASON_CHANGED, " had completed");
    reason_append(reason, ", and no operation deleted it in between");
    return true;
  }
  reason_append(reason, ", but ");
  reason_name(reason, lost);
  reason_append(
      reason,
      " is missing from it: it had completed before the get began, and no operation overwrote it in between");
  return true;
}

/* Reports a result that does not start with the string that an earlier get returned, if that string is longer
 * than PLAIN_BYTES. */
static bool find_shrunk(const struct text_context *context) {
  const struct call *calls = context->calls, *get = &calls[context->get];
  struct reason *reason = context->reason;
  const uint32_t since = last_overwrite(context);
  for (uint32_t i = context->get; i-- > 0 && calls[i].invoke >= since;) {
    const struct text earlier = text_at(context, calls[i].output.atom);
    if (calls[i].complete > get->invoke || earlier.size <= PLAIN_BYTES || !is(context, i, "get"))
      continue;
    const uint32_t common = common_prefix_size(earlier, context->answer);
    if (common == earlier.size)
      continue;
    describe_get(context);
    reason->subject.witness = reason_operation(reason, i);
    reason_append(reason, ", but before it began, ");
    reason_name(reason, i);
    reason_append(reason, " had returned a string that continues with \"");
    reason_text(reason, text_make(earlier.data + common, earlier.size - common));
    reason_append(reason, "\" after %u bytes, and no operation overwrote it in between", common);
    return true;
  }
  return false;
}

/* Returns true if a put completed before the get began, but no put or delete can account for the start of the
 * result. */
static bool has_unexplained_prefix(const struct text_context *context) {
  const struct call *calls = context->calls;
  for (uint32_t i = 0; i < context->get; i++)
    if (is(context, i, "put") && calls[i].complete < calls[context->get].invoke)
      return last_overwrite(context) == 0;
  return false;
}

/* Looks for reasons that do not need to name the writers of every piece of a long result. */
static bool examine_whole(struct text_context *context) {
  if (!is(context, context->get, "get"))
    return false;
  context->answer = text_at(context, context->calls[context->get].output.atom);
  return !has_unexplained_prefix(context) &&
         ((context->answer.size > PLAIN_BYTES && find_lost(context)) || find_shrunk(context));
}

static bool examine_pieces(struct text_context *context) {
  const struct object_calls *part = context->reason->part;
  const bool is_get = is(context, context->get, "get");
  const uint32_t answer = context->calls[context->get].output.atom;
  if (!is_get && text_equal(atoms_json(part->atoms, answer), text_of("true")))
    return find_too_early(context);
  context->answer = is_get ? text_at(context, answer) : text_of("");
  context->vocabulary = vocabulary_make(context->reason, context->calls[context->get].complete, false);
  context->split = split_make(&context->vocabulary, context->answer);
  const bool found = find_invented(context) || find_twice(context) || find_lost(context) ||
                     find_stale(context) || find_too_few(context) || find_disorder(context);
  vocabulary_free(&context->vocabulary);
  free(context->split.atoms);
  return found;
}

/* Describes the first result for which a short reason exists. */
bool explain_text(struct reason *reason) {
  const struct object_calls *part = reason->part;
  struct text_context context = {.reason = reason, .calls = part->calls};
  uint32_t *gets = xmalloc((part->count + (size_t)1) * sizeof *gets), count = 0;
  bool found = false;
  for (uint32_t i = 0; i < part->count; i++)
    if ((is(&context, i, "get") || (is(&context, i, "exists") && part->calls[i].output.atom != ATOM_NULL)) &&
        part->calls[i].outcome == OUTCOME_OK && (part->count <= ALL_UP_TO || i == reason->stuck))
      gets[count++] = i;
  sort_by_completion(part, gets, count);
  for (uint32_t i = 0; i < 2 * count && !found; i++) {
    context = (struct text_context){.reason = reason, .calls = part->calls, .get = gets[i % count]};
    found = i < count ? examine_whole(&context) : examine_pieces(&context);
  }
  free(gets);
  return found;
}

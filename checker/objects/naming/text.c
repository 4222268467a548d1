/* text.c: names the anomalies of keys with appends. The presence of each written string is a cell. */
#include <stdlib.h>
#include <string.h>

#include "checker/objects/explain/split.h"
#include "checker/objects/explain/subset.h"
#include "checker/objects/naming/naming.h"

/* Length of the end of a shared prefix that is split again, because what follows may change its pieces. */
#define RESPLIT_BYTES 256u

/* OTHER_START also lacks the piece, but no append can turn it into the blamed result. */
enum piece_state { WITHOUT_PIECE, WITH_PIECE, OTHER_START, PIECE_STATES };

struct text_naming {
  const struct naming *naming;
  struct vocabulary all;   /* All writes */
  struct vocabulary begun; /* The writes that began before the blamed call completed, even failed ones */
  struct split result;
};

/* Returns the string that the call found, or an absent text. */
static struct text found_by(const struct naming *naming, uint32_t at) {
  const struct object_calls *part = naming->part;
  const struct call *call = &part->calls[at];
  if (call->outcome != OUTCOME_OK)
    return (struct text){0};
  if (reason_is(naming->reason, at, "get") || call_report(call) == REPORT_PREVIOUS)
    return split_text_of(part, call->output.atom);
  if (reason_is(naming->reason, at, "cas"))
    return split_text_of(part, atoms_items(part->atoms, call->input)[0]);
  const bool is_absent = reason_is(naming->reason, at, "exists") &&
                         text_equal(split_text_of(part, call->output.atom), text_of("false"));
  return is_absent ? text_of("") : (struct text){0};
}

/* Returns the state of a string that lacks the piece and begins with an overwrite by `start`. */
static enum piece_state state_from(const struct text_naming *context, uint32_t piece, uint32_t start) {
  const struct naming *naming = context->naming;
  const struct text text = split_text_of(naming->part, start);
  const bool fits = common_prefix_size(text, found_by(naming, naming->blamed)) == text.size;
  return fits || split_count(&context->result, piece) > 0 ? WITHOUT_PIECE : OTHER_START;
}

/* The last string that was split. */
struct last_split {
  struct text text;
  struct split split;
};

/* Splits the next string. Successive reads share most of a long one, so the pieces of its beginning are
 * reused. */
static struct split split_next(const struct text_naming *context, struct last_split *last, struct text text) {
  const uint32_t common = last->split.atoms ? common_prefix_size(last->text, text) : 0;
  uint32_t kept = 0, size = 0;
  for (; kept < last->split.count; kept++) {
    const uint32_t end = size + split_text_of(context->naming->part, last->split.atoms[kept]).size;
    if (end + RESPLIT_BYTES > common)
      break;
    size = end;
  }
  struct split split = split_make(&context->all, text_make(text.data + size, text.size - size));
  if (split.atoms && kept > 0) {
    split.atoms = xrealloc(split.atoms, ((size_t)kept + split.count) * sizeof *split.atoms);
    memmove(split.atoms + kept, split.atoms, split.count * sizeof *split.atoms);
    memcpy(split.atoms, last->split.atoms, kept * sizeof *split.atoms);
    split.count += kept;
  }
  free(last->split.atoms);
  *last = (struct last_split){text, split};
  return split;
}

/* Sets whether the text has the piece. Returns the first invocation that can have written its last piece, or
 * 0. */
static uint32_t look_for(const struct text_naming *context, uint32_t piece, struct text text,
                         struct last_split *previous, struct observation *observation) {
  const struct object_calls *part = context->naming->part;
  const bool is_blamed = observation->call == context->naming->blamed;
  const struct text wanted = split_text_of(part, piece);
  const struct split split = is_blamed ? context->result : split_next(context, previous, text);
  if (split_count(&split, piece) > 0)
    observation->seen = WITH_PIECE;
  else if (split.count > 0 && context->all.writers[split.atoms[0]].puts > 0)
    observation->seen = state_from(context, piece, split.atoms[0]);
  else if (split.atoms || (is_blamed && !memmem(text.data, text.size, wanted.data, wanted.size)))
    observation->seen = WITHOUT_PIECE;
  else if (!is_blamed)
    observation->refused = WITHOUT_PIECE; /* It may have the piece, which is then not lost. */
  const uint32_t last = split.count > 0 ? context->all.writers[split.atoms[split.count - 1]].first : NONE;
  return last == NONE ? 0 : part->calls[last].invoke;
}

static struct diagnosis diagnose_piece(const void *data, uint32_t piece) {
  const struct text_naming *context = data;
  const struct naming *naming = context->naming;
  const struct object_calls *part = naming->part;
  if (context->all.writers[piece].appends + context->all.writers[piece].puts == 0)
    return (struct diagnosis){0};
  struct observation *observations = xmalloc(part->count * sizeof *observations);
  struct last_split previous = {0};
  uint32_t *extended = xcalloc(part->count, sizeof *extended);
  for (uint32_t i = 0; i < part->count; i++) {
    const struct call *call = &part->calls[i];
    const struct text found = found_by(naming, i);
    const bool overwrites = naming->reason->model->entry->functions[call->function].effect != EFFECT_NONE &&
                            !reason_is(naming->reason, i, "append");
    observations[i] = call_observation(part, i);
    if (found.data)
      extended[i] = look_for(context, piece, found, &previous, &observations[i]);
    else if (i != naming->blamed && reason_is(naming->reason, i, "exists") &&
             found_by(naming, naming->blamed).size == 0)
      observations[i].refused = WITHOUT_PIECE;
    const uint32_t written = call_written(naming->reason->model, part, i);
    if (written == piece)
      observations[i].written = WITH_PIECE;
    else if (overwrites)
      observations[i].written = state_from(context, piece, written);
  }
  /* Whether a piece can be initial depends on its place in the string, which only the search for a hint
   * knows. */
  struct naming from_empty = *naming;
  from_empty.initial = INITIAL_KNOWN;
  const struct diagnosis diagnosis = naming_diagnose(&from_empty, observations, PIECE_STATES, extended);
  free(previous.split.atoms);
  free(extended);
  free(observations);
  return diagnosis;
}

/* Names a result that has a piece more often than calls that did not fail had written it. */
static struct diagnosis diagnose_surplus(const struct text_naming *context, const struct vocabulary *possible,
                                         uint32_t piece) {
  const struct naming *naming = context->naming;
  struct diagnosis diagnosis = {0};
  if (possible->writers[piece].appends + possible->writers[piece].puts == 0)
    return diagnose_piece(context, piece);
  for (uint32_t i = context->begun.writers[piece].last + 1; i-- > 0;)
    if (naming->part->calls[i].outcome == OUTCOME_FAIL &&
        call_written(naming->reason->model, naming->part, i) == piece) {
      diagnosis_remark(&diagnosis, REMARK_SUSPECT, reason_operation(naming->reason, i));
      return diagnosis;
    }
  diagnosis.anomaly = ANOMALY_DUPLICATE_WRITE;
  return diagnosis;
}

/* Returns the first piece that the reason's earlier read has and the blamed result lacks, or ATOM_NULL. */
static uint32_t find_vanished(const struct text_naming *context) {
  const struct reason *reason = context->naming->reason;
  if (!reason->subject.witness)
    return ATOM_NULL;
  const uint32_t read =
      subset_find_call(reason->part, (uint32_t)(reason->subject.witness - reason->history->operations));
  const struct split earlier = split_make(&context->begun, found_by(context->naming, read));
  uint32_t piece = ATOM_NULL;
  for (uint32_t i = 0; i < earlier.count && piece == ATOM_NULL; i++)
    if (split_count(&context->result, earlier.atoms[i]) == 0)
      piece = earlier.atoms[i];
  free(earlier.atoms);
  return piece;
}

static struct diagnosis diagnose_result(const struct text_naming *context,
                                        const struct vocabulary *possible) {
  const struct split *result = &context->result;
  uint32_t former, latter;
  for (uint32_t i = 0; i < result->count; i++) {
    const struct writers *writers = &possible->writers[result->atoms[i]];
    if (split_count(result, result->atoms[i]) > writers->appends + writers->puts)
      return diagnose_surplus(context, possible, result->atoms[i]);
  }
  if (split_find_disorder(result, &context->begun, context->naming->part->calls, &former, &latter))
    return (struct diagnosis){.anomaly = ANOMALY_REORDERED_WRITES};
  const uint32_t vanished = find_vanished(context);
  return vanished != ATOM_NULL ? diagnose_piece(context, vanished)
                               : naming_try_values(context->naming, diagnose_piece, context);
}

struct diagnosis diagnose_text(const struct naming *naming) {
  const struct text text = found_by(naming, naming->blamed);
  if (!text.data)
    return (struct diagnosis){0};
  const uint32_t end = naming->part->calls[naming->blamed].complete;
  struct vocabulary possible = vocabulary_make(naming->reason, end, false);
  struct text_naming context = {.naming = naming,
                                .all = vocabulary_make(naming->reason, NO_EVENT, true),
                                .begun = vocabulary_make(naming->reason, end, true),
                                .result = split_make(&possible, text)};
  if (context.result.known < text.size)
    context.result = split_make(&context.begun, text);
  if (context.result.known < text.size)
    context.result = split_make(&context.all, text);
  const struct diagnosis diagnosis = context.result.known < text.size
                                         ? (struct diagnosis){.anomaly = ANOMALY_UNWRITTEN_VALUE}
                                         : diagnose_result(&context, &possible);
  free(context.result.atoms);
  vocabulary_free(&context.all);
  vocabulary_free(&context.begun);
  vocabulary_free(&possible);
  return diagnosis;
}

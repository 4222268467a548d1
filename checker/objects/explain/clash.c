#include "checker/objects/explain/clash.h"

struct clash_context {
  struct reason *reason;
  const struct cell *cell;
  const struct clash *clash;
  uint32_t element; /* The atom of a set's element, or NOT_ANY if the values are atoms */
};

static const struct observation *observation_of(const struct clash_context *context, uint32_t observation) {
  return &context->cell->observations[observation];
}

static const struct call *call_of(const struct clash_context *context, uint32_t observation) {
  return &context->reason->part->calls[observation_of(context, observation)->call];
}

static void name(const struct clash_context *context, uint32_t observation) {
  reason_name(context->reason, observation_of(context, observation)->call);
}

static bool is_set(const struct clash_context *context) {
  return context->element != NOT_ANY;
}

static void append_value(const struct clash_context *context, uint32_t value) {
  reason_value(context->reason, is_set(context) ? context->element : value);
}

/* Appends what a call observed, such as " returned 2", " had found 2" or " lacks 9". */
static void describe_observation(const struct clash_context *context, uint32_t observation, bool earlier) {
  const struct observation *reader = observation_of(context, observation);
  const struct call *call = call_of(context, observation);
  struct reason *reason = context->reason;
  if (is_set(context) && atoms_is_list(reason->part->atoms, call->output)) {
    if (reader->seen)
      reason_append(reason, earlier ? " had shown " : " shows ");
    else
      reason_append(reason, earlier ? " had lacked " : " lacks ");
    reason_value(reason, context->element);
  } else if (!is_set(context) && call->effect != EFFECT_NONE) {
    reason_append(reason, earlier ? " had found " : " found ");
    reason_value(reason, reader->seen);
  } else {
    reason_append(reason, earlier ? " had returned " : " returned ");
    reason_value(reason, call->output.atom);
  }
}

static void describe_reader(const struct clash_context *context) {
  reason_name_contradicted(context->reason, observation_of(context, context->clash->reader)->call);
  describe_observation(context, context->clash->reader, false);
}

/* ---- Overwritten ---- */

static void describe_change(const struct clash_context *context) {
  const struct clash *clash = context->clash;
  const struct observation *witness = observation_of(context, clash->witness);
  struct reason *reason = context->reason;
  if (clash->writer == NOT_ANY) {
    const char *set_change = witness->written ? " had added it" : " had removed it";
    reason_name_done(reason, witness->call, REASON_CHANGED, is_set(context) ? set_change : " had completed");
    return;
  }
  reason_name_as(reason, witness->call, REASON_CHANGED);
  if (is_set(context))
    reason_append(reason, witness->written ? " had added it after " : " had removed it after ");
  else if (observation_of(context, clash->writer)->written == ATOM_NULL)
    reason_append(reason, " had come after ");
  else
    reason_append(reason, witness->written == ATOM_NULL ? " had deleted what " : " had overwritten ");
  name(context, clash->writer);
  if (!is_set(context) && witness->written == ATOM_NULL)
    reason_append(reason, " wrote");
}

/* Appends a clause such as "and no operation wrote 1 again in between". */
static void describe_no_writer(const struct clash_context *context) {
  const uint32_t seen = observation_of(context, context->clash->reader)->seen;
  const char *again = context->clash->writer == NOT_ANY ? " in between" : " again in between";
  struct reason *reason = context->reason;
  if (is_set(context)) {
    reason_append(reason, seen ? ", and no operation added it%s" : ", and no operation removed it%s", again);
  } else if (seen != ATOM_NULL || reason->model->entry->kind != OBJECT_KEY) {
    reason_append(reason, ", and no operation wrote ");
    reason_value(reason, seen);
    reason_append(reason, "%s", again);
  } else {
    reason_append(reason, ", and no operation deleted it%s", again);
  }
}

static void describe_overwritten(const struct clash_context *context) {
  const struct clash *clash = context->clash;
  struct reason *reason = context->reason;
  describe_reader(context);
  if (clash->writer == NOT_ANY && call_of(context, clash->witness)->operation == NO_OPERATION)
    reason_append(reason, ", but ");
  else
    reason_append(reason,
                  is_set(context) ? ", but before it began, " : ", which is stale: before it began, ");
  if (observation_of(context, clash->witness)->written != NOT_ANY) {
    describe_change(context);
  } else {
    name(context, clash->witness);
    describe_observation(context, clash->witness, true);
    if (clash->writer != NOT_ANY) {
      reason_append(reason, " after ");
      name(context, clash->writer);
    }
  }
  describe_no_writer(context);
  if (clash->proof == NOT_ANY || clash->proof == clash->witness)
    return;
  reason_append(reason, "; ");
  name(context, clash->proof);
  reason_append(reason, " shows that ");
  name(context, clash->writer);
  reason_append(reason, " had taken effect by then");
}

/* ---- Other contradictions ---- */

/* Describes a failed cas, or an `exists` that returned true. */
static void describe_refused(const struct clash_context *context) {
  const struct clash *clash = context->clash;
  const struct observation *reader = observation_of(context, clash->reader);
  const bool is_cas = call_of(context, clash->reader)->outcome == OUTCOME_FAIL;
  struct reason *reason = context->reason;
  reason_name_contradicted(reason, reader->call);
  if (is_cas) {
    reason_append(reason, " failed, though the value was ");
    reason_value(reason, reader->refused);
  } else {
    reason_append(reason, " returned true, but no operation had written anything");
  }
  if (clash->witness == NOT_ANY) {
    reason_append(reason, is_cas ? " from the start and no operation can have changed it" : "");
    return;
  }
  reason_append(reason, is_cas ? ": before it began, " : " since ");
  if (is_cas && observation_of(context, clash->witness)->written != NOT_ANY) {
    reason_name_done(reason, observation_of(context, clash->witness)->call, REASON_MADE, " had completed");
  } else {
    name(context, clash->witness);
    if (observation_of(context, clash->witness)->written == NOT_ANY)
      describe_observation(context, clash->witness, true);
  }
  reason_append(reason, is_cas ? ", and no operation can have changed it since" : "");
}

static void describe_taken_twice(const struct clash_context *context) {
  struct reason *reason = context->reason;
  name(context, context->clash->witness);
  reason_append(reason, " and ");
  reason_name_contradicted(reason, observation_of(context, context->clash->reader)->call);
  reason_append(reason, " both replaced ");
  append_value(context, observation_of(context, context->clash->reader)->seen);
  if (context->clash->writer == NOT_ANY) {
    reason_append(reason, ", but it was there only once, as the initial value");
    return;
  }
  reason_append(reason, ", but only ");
  name(context, context->clash->writer);
  reason_append(reason, " can have written what they found");
}

static void describe_future_read(const struct clash_context *context) {
  struct reason *reason = context->reason;
  describe_reader(context);
  reason_append(reason, ", but ");
  name(context, context->clash->writer);
  reason_append(reason, ", the first to %s it, began only after that had completed",
                is_set(context) ? "add" : "write");
}

static void describe_unwritten(const struct clash_context *context) {
  describe_reader(context);
  reason_append(context->reason,
                is_set(context) ? ", but no operation ever added " : ", but no operation ever wrote ");
  const struct observation *reader = observation_of(context, context->clash->reader);
  append_value(context, reader->seen);
}

void clash_describe(struct reason *reason, const struct cell *cell, const struct clash *clash,
                    uint32_t element) {
  static void (*const describe[])(const struct clash_context *context) = {
      [CLASH_OVERWRITTEN] = describe_overwritten, [CLASH_REFUSED] = describe_refused,
      [CLASH_TAKEN_TWICE] = describe_taken_twice, [CLASH_LATER] = describe_future_read,
      [CLASH_NEVER] = describe_unwritten,
  };
  const struct clash_context context = {reason, cell, clash, element};
  reason->subject.value = is_set(&context) ? element : ATOM_NULL;
  describe[clash->kind](&context);
}

#include "checker/objects/reading/doubts.h"

#include <inttypes.h>
#include <stdlib.h>

#include "checker/anomaly/anomaly.h"
#include "checker/objects/reading/result_doubts.h"

static uint64_t index_of(const struct doubted *doubted, const struct call *call) {
  return doubted->history->operations[call->operation].invoke_index;
}

/* ---- Members ---- */

/* An id that only some functions return, such as that of a message, is not a key. */
static bool may_be_receipts(const struct history *history, const struct member_candidate *candidate) {
  for (size_t i = 0; i < history->count && !candidate->is_likely; i++)
    if (!candidate->values[i].data && history->operations[i].outcome == OUTCOME_OK)
      return true;
  return false;
}

static bool may_matter(const struct doubted *doubted, const struct member_candidate *candidate) {
  const struct conventions *conventions = &doubted->history->conventions;
  const enum verdict verdict = doubted->verdict;
  switch (candidate->kind) {
  case CANDIDATE_ERROR: /* More results cannot remove a violation. */
    return verdict == VERDICT_VALID;
  case CANDIDATE_NODE:
    return verdict != VERDICT_UNKNOWN && conventions->consistency.level == CONSISTENCY_EVENTUAL;
  case CANDIDATE_PROCESS:
    return false;
  case CANDIDATE_KEY: /* A store that mixes up its keys looks like one correct register. */
    return !doubted->objects->meaning.keys_in_values &&
           (verdict == VERDICT_INVALID ||
            (verdict == VERDICT_VALID && !may_be_receipts(doubted->history, candidate)));
  default:
    return (verdict == VERDICT_INVALID || (verdict == VERDICT_VALID && candidate->is_likely));
  }
}

static void doubt_member(const struct history *history, const struct member_candidate *candidate,
                         struct doubt *doubt) {
  doubt->other = history_with_candidate(history, candidate);
  doubt->is_better = candidate->is_likely || candidate->kind == CANDIDATE_UNRECORDED;
  doubt->has_doubts = candidate->kind == CANDIDATE_RESULT;
  doubt->has_better_warnings = candidate->kind == CANDIDATE_NODE;
  error_set(&doubt->refusal, ERR_BAD_INPUT, "%s", candidate->refusal);
}

/* ---- Keys ---- */

static bool is_own_process(const struct objects *objects, const struct call *call) {
  char process[24];
  snprintf(process, sizeof process, "%" PRId64, call->process);
  return text_equal(objects_json(objects, call->input.atom), text_of(process));
}

/* All arguments are pairs, and every other call names a key in its argument or result. */
static bool doubt_keys_in_values(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct call *example = NULL;
  const bool is_lock = objects->model->entry->kind == OBJECT_LOCK;
  if (doubted->history->keys != KEYS_GUESSED || objects->meaning.keys_in_values ||
      objects->model->entry->has_versions || objects_key_count(objects) > 0 ||
      doubted->history->conventions.is_of_library)
    return false;
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    const enum known_function function = objects_function(objects, call);
    if (function == FUNCTION_RELEASE && objects->meaning.readings[call->operation].has_token)
      return false;
    if (function_forms[function].takes_value) {
      if (atoms_length(&objects->atoms, call->input) != 2 &&
          (function != FUNCTION_CAS || atoms_length(&objects->atoms, call->input) != 3))
        return false;
    } else if (call->input.atom != ATOM_NULL) {
      if (!doubt->is_better && !(is_lock && is_own_process(objects, call))) {
        example = call;
        doubt->is_better = true;
      }
    } else if (call->outcome != OUTCOME_INFO) {
      if (atoms_length(&objects->atoms, call->output) != 2)
        return false;
      example = example ? example : call;
    }
  }
  if (!example)
    return false;
  doubt->other = history_copy(doubted->history);
  doubt->other->keys = KEYS_IN_VALUES;
  /* A read of one key that returns the pair of another is malformed in that reading, and so not a pass. */
  doubt->has_doubts = doubted->verdict == VERDICT_VALID && doubt->is_better;
  error_set(&doubt->refusal, ERR_BAD_INPUT,
            "index %" PRIu64
            ": the verdict depends on whether %s names a key; choose with --keys in-values or --keys none",
            index_of(doubted, example),
            excerpt_of(objects_json(objects, example->input.atom ?: example->output.atom)).text);
  return true;
}

/* ---- Results ---- */

bool doubts_may_mean_empty(const struct objects *objects, const struct call *call) {
  const struct text result = objects_json(objects, call->output.atom);
  return function_forms[objects_function(objects, call)].result == RESULT_VALUE &&
         call->output.atom != ATOM_NULL &&
         (spells_absence(result) || has_word(" -1 0 false \"\" [] {} ", result));
}

static uint32_t written_by(const struct objects *objects, const struct call *call) {
  const enum known_function function = objects_function(objects, call);
  if (function == FUNCTION_CAS)
    return atoms_items(&objects->atoms, call->input)[1];
  return function_forms[function].takes_value && function != FUNCTION_CONTAINS ? call->input.atom : ATOM_NULL;
}

/* A result such as "empty" or -1 was never written. A number is taken for a value if nothing removes values
 * or other results are null, and 0 also if the model was named. */
static bool doubt_empty(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct call *end = objects->calls + objects->call_count, *example = NULL;
  if (doubted->history->conventions.empty.data || doubted->history->conventions.is_of_library)
    return false;
  bool *is_written = xcalloc(objects->atoms.count, sizeof *is_written), removes = false, has_null = false;
  for (const struct call *call = objects->calls; call < end; call++) {
    is_written[written_by(objects, call)] = true;
    has_null |= function_forms[objects_function(objects, call)].result == RESULT_VALUE &&
                call->outcome != OUTCOME_INFO && call->output.atom == ATOM_NULL;
    removes =
        removes || has_word(" dequeue pop delete ", function_forms[objects_function(objects, call)].name);
  }
  for (const struct call *call = objects->calls; call < end && !example; call++) {
    const struct text result = objects_json(objects, call->output.atom);
    const bool is_value =
        !removes || has_null || (text_equal(result, text_of("0")) && doubted->history->model.data);
    if (!is_written[call->output.atom] && doubts_may_mean_empty(objects, call) &&
        (!is_value || spells_absence(result)))
      example = call;
  }
  free(is_written);
  if (!example)
    return false;
  const struct text marker = objects_json(objects, example->output.atom);
  doubt->other = history_copy(doubted->history);
  doubt->other->conventions.empty = history_text(doubt->other, marker.data, marker.size);
  doubt->is_better = spells_absence(marker) || text_equal(marker, text_of("-1"));
  const bool is_word = spells_absence(marker) && !has_word(" \"null\" ", marker);
  error_set(&doubt->refusal, ERR_BAD_INPUT,
            "index %" PRIu64
            ": the verdict depends on whether the result %s means that there was no value; pass "
            "--empty %s if it does, or --empty null",
            index_of(doubted, example), excerpt_of(marker).text,
            shell_word(excerpt_of(is_word ? without_quotes(marker) : marker).text));
  return true;
}

/* True and false may say only whether an add or remove succeeded. */
static bool doubt_changed(const struct doubted *doubted, struct doubt *doubt) {
  struct bytes changed = {0}, success = {0};
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++) {
    const struct write_results *results = &doubted->objects->meaning.results[function];
    if (!results->is_guessed || results->meaning != RETURNS_CHANGED)
      continue;
    doubt->other = doubt->other ? doubt->other : history_copy(doubted->history);
    doubt->other->conventions.returns[function] = RETURNS_SUCCESS;
    bytes_append_format(&changed, "%s%s=changed", changed.size ? "," : "",
                        function_forms[function].name.data);
    bytes_append_format(&success, "%s%s=success", success.size ? "," : "",
                        function_forms[function].name.data);
  }
  if (doubt->other && doubted->history->conventions.is_of_library)
    error_set(
        &doubt->refusal, ERR_BAD_INPUT,
        "the history is invalid if true and false say whether an operation changed anything; record NULL if they do not");
  else if (doubt->other)
    error_set(
        &doubt->refusal, ERR_BAD_INPUT,
        "the history is invalid if true and false say whether an operation changed anything; pass --returns %s "
        "if they do, or --returns %s if they say only whether it succeeded",
        (const char *)changed.data, (const char *)success.data);
  doubt->is_better = true;
  bytes_free(&changed);
  bytes_free(&success);
  return doubt->other != NULL;
}

/* All functions share the response of a record, so a flag that is always false may never have been set. */
static bool doubt_unset(const struct doubted *doubted, struct doubt *doubt) {
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++) {
    const struct write_results *results = &doubted->objects->meaning.results[function];
    if (doubted->history->format != FORMAT_RECORDS || !results->is_always_false || function == FUNCTION_CAS)
      continue;
    doubt->other = doubt->other ? doubt->other : history_copy(doubted->history);
    doubt->other->conventions.returns[function] = RETURNS_IGNORED;
    meaning_refuse_results(doubted->history, &doubted->objects->meaning, function,
                           " every time, as if the recorder did not set that member", RETURNS_IGNORED,
                           &doubt->refusal);
  }
  return doubt->other != NULL;
}

/* A client of memcached returns true, false, or null if the key is absent. */
static bool doubt_null_cas(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct write_results *results = &objects->meaning.results[FUNCTION_CAS];
  const struct call *end = objects->calls + objects->call_count, *example = NULL;
  bool has_true = false;
  if (!results->is_guessed || results->meaning != RETURNS_SUCCESS)
    return false;
  for (const struct call *call = objects->calls; call < end; call++)
    has_true |= objects_function(objects, call) == FUNCTION_CAS &&
                text_equal(objects_json(objects, call->output.atom), text_of("true"));
  for (const struct call *call = objects->calls; has_true && call < end; call++) {
    if (objects_function(objects, call) != FUNCTION_CAS || call->outcome != OUTCOME_OK ||
        call->output.atom != ATOM_NULL)
      continue;
    example = example ?: call;
    doubt->other = doubt->other ?: history_copy(doubted->history);
    history_change_answer(doubt->other, call->operation)->value = text_of("false");
  }
  if (example)
    error_set(
        &doubt->refusal, ERR_BAD_INPUT,
        "index %" PRIu64
        ": cas returned null and not true, and the history is invalid if that is a success; record false if it failed, or pass --returns cas=success",
        index_of(doubted, example));
  doubt->is_better = true;
  return example != NULL;
}

static bool doubt_unknown_write(const struct doubted *doubted, struct doubt *doubt) {
  const struct operation *write = doubted->objects->unknown_write;
  if (write)
    error_set(&doubt->refusal, ERR_BAD_INPUT,
              "index %" PRIu64
              ": the history is invalid without this %s, whose outcome and value are both unknown; "
              "record the value in the invocation",
              write->invoke_index, write->arguments->function.data);
  return write != NULL;
}

/* A number that a write returns may be something else than the new total, such as the previous one. */
static bool doubt_totals(const struct doubted *doubted, struct doubt *doubt) {
  if (doubted->objects->model->entry->kind != OBJECT_COUNTER)
    return false;
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++) {
    const struct write_results *results = &doubted->objects->meaning.results[function];
    if (!results->is_guessed || results->meaning != RETURNS_WRITTEN)
      continue;
    doubt->other = doubt->other ? doubt->other : history_copy(doubted->history);
    doubt->other->conventions.returns[function] = RETURNS_IGNORED;
    meaning_refuse_results(doubted->history, &doubted->objects->meaning, function,
                           ", and the history is invalid if such results are new totals", RETURNS_WRITTEN,
                           &doubt->refusal);
  }
  doubt->is_better = true;
  return doubt->other != NULL;
}

/* Every put of a versioned key has a pair, and a get returns a value that is none. */
static bool doubt_conditional_puts(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct call *put = NULL;
  bool reads_plain = false;
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    const enum known_function function = objects_function(objects, call);
    if (function == FUNCTION_CAS ||
        (function == FUNCTION_PUT && atoms_length(&objects->atoms, call->input) != 2))
      return false;
    if (function == FUNCTION_PUT && !put)
      put = call;
    if (function == FUNCTION_GET && atoms_length(&objects->atoms, call->output) == 2) {
      const struct text value = objects_json(objects, atoms_items(&objects->atoms, call->output)[1]);
      reads_plain |= !spells_zero(value) && *value.data != '[';
    }
  }
  if (put && reads_plain)
    error_set(&doubt->refusal, ERR_BAD_INPUT,
              "index %" PRIu64
              ": %s looks like [version, value], but a put is unconditional; pass --function put=cas",
              index_of(doubted, put), excerpt_of(objects_json(objects, put->input.atom)).text);
  return put && reads_plain;
}

/* ---- A guessed model ---- */

/* The result [1, 5] may be the total of the counter 1, or a set of two elements. */
static bool doubt_set(const struct doubted *doubted, struct doubt *doubt) {
  if (!doubted->objects->meaning.may_be_set)
    return false;
  doubt->other = history_copy(doubted->history);
  doubt->other->model = text_of(set_model.entry->name);
  doubt->other->keys = KEYS_IN_VALUES;
  error_set(
      &doubt->refusal, ERR_BAD_INPUT,
      "the verdict depends on whether a read returns [key, total] or two elements; pass --model counter or --model set");
  return true;
}

/* A get returns a pair that was never written, and may be [version, value]. */
static bool doubt_versions(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct call *read = NULL;
  if (doubted->history->model.data || objects->model->contents != CONTENTS_TEXT)
    return false;
  bool *is_written = xcalloc(objects->atoms.count, sizeof *is_written);
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    is_written[written_by(objects, call)] = true;
    if (atoms_length(&objects->atoms, call->input) == 2)
      is_written[atoms_items(&objects->atoms, call->input)[1]] = true;
  }
  for (const struct call *call = objects->calls; !read && call < objects->calls + objects->call_count; call++)
    if (objects_function(objects, call) == FUNCTION_GET && atoms_length(&objects->atoms, call->output) == 2 &&
        !is_written[call->output.atom] && is_written[atoms_items(&objects->atoms, call->output)[1]] &&
        atoms_integer(&objects->atoms, atoms_items(&objects->atoms, call->output)[0], &(int64_t){0}))
      read = call;
  free(is_written);
  if (read)
    error_set(
        &doubt->refusal, ERR_BAD_INPUT,
        "index %" PRIu64
        ": if %s is [version, value], pass --model versioned-key-value, with --function put=cas if a put has a version too; otherwise pass --model key-value",
        index_of(doubted, read), excerpt_of(objects_json(objects, read->output.atom)).text);
  return read != NULL;
}

/* After a timeout, a client of Jepsen releases its lock under a new process number. */
static bool doubt_holders(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  if (doubted->history->model.data || objects->model->entry->kind != OBJECT_LOCK)
    return false;
  for (const struct call *call = objects->calls; call < objects->calls + objects->call_count; call++) {
    if (call->outcome != OUTCOME_INFO)
      continue;
    doubt->other = history_copy(doubted->history);
    doubt->other->model = text_of(mutex_model.entry->name);
    doubt->is_better = true;
    error_set(&doubt->refusal, ERR_BAD_INPUT,
              "index %" PRIu64
              ": after this unknown outcome, a client may have continued as another process; pass "
              "--model mutex if any process may release the lock, or --model lock",
              index_of(doubted, call));
    return true;
  }
  return false;
}

enum shape { SHAPE_NULL = 1, SHAPE_SCALAR = 2, SHAPE_LIST = 4, SHAPE_OBJECT = 8 };

static enum shape shape_of(const struct objects *objects, uint32_t atom) {
  const char first = *objects_json(objects, atom).data;
  if (atom == ATOM_NULL)
    return SHAPE_NULL;
  if (first == '[')
    return SHAPE_LIST;
  return first == '{' ? SHAPE_OBJECT : SHAPE_SCALAR;
}

/* Only a set, a queue or a stack has these functions, whereas "add", "write" and "put" have many meanings. */
static bool names_model(const struct history *history) {
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (has_word(" " BROADCAST_FUNCTION " contains enqueue dequeue drain push pop ", at->arguments->function))
      return true;
  return false;
}

static bool is_guess(const struct doubted *doubted) {
  return !doubted->history->model.data && !doubted->history->conventions.is_of_library &&
         !names_model(doubted->history);
}

/* Reads alone suggest a register, but all that they return may be an empty set or a counter at 0. */
static bool doubt_only_reads(const struct doubted *doubted, struct doubt *doubt) {
  const struct history *history = doubted->history;
  if (!is_guess(doubted) || doubted->objects->parts[0].given > 0)
    return false;
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (!function_answers(at->arguments->function))
      return false;
  for (size_t i = 0; i < doubted->objects->call_count; i++)
    if (!has_word(" null 0 [] {} ", objects_json(doubted->objects, doubted->objects->calls[i].output.atom)))
      return false;
  error_set(
      &doubt->refusal, ERR_BAD_INPUT,
      "the history has only reads of empty objects, which do not show its model; record the writes, or pass --model");
  return true;
}

/* Returns true if a set was read with an element of another kind than any that was added, such as the null of
 * an empty slot. */
static bool has_other_shape(const struct objects *objects, const struct call *read, unsigned written_shapes) {
  const uint32_t count = atoms_length(&objects->atoms, read->output);
  for (uint32_t i = 0; i < count; i++)
    if (!(written_shapes & shape_of(objects, atoms_items(&objects->atoms, read->output)[i])))
      return true;
  return false;
}

/* The reads do not return the kind of value that is written, as when numbers are written and lists are read.
 */
static bool doubt_shapes(const struct doubted *doubted, struct doubt *doubt) {
  const struct objects *objects = doubted->objects;
  const struct call *const end = objects->calls + objects->call_count, *read = NULL;
  const bool is_set = objects->model->entry->kind == OBJECT_SET;
  unsigned written_shapes = 0;
  uint32_t written = ATOM_NULL;
  if (!is_guess(doubted) || objects->model->entry->has_versions)
    return false;
  for (const struct call *call = objects->calls; call < end; call++) {
    written = written ?: written_by(objects, call);
    if (function_forms[objects_function(objects, call)].takes_value)
      written_shapes |= shape_of(objects, written_by(objects, call));
  }
  for (const struct call *call = objects->calls; call < end && written != ATOM_NULL; call++) {
    if (function_forms[objects_function(objects, call)].result != RESULT_VALUE ||
        call->output.atom == ATOM_NULL)
      continue;
    if (is_set ? has_other_shape(objects, call, written_shapes)
               : !(written_shapes & shape_of(objects, call->output.atom)))
      read = read ?: call;
    else if (!is_set) /* One value of the right kind confirms a register, and makes the others wrong results.
                       */
      return false;
  }
  if (!read)
    return false;
  error_set(&doubt->refusal, ERR_BAD_INPUT,
            "index %" PRIu64
            ": the functions suggest the model %s, but values such as %s are written, and the result "
            "%s has another kind; no model supports that, unless --model %s is right after all",
            index_of(doubted, read), objects->model->entry->name,
            excerpt_of(objects_json(objects, written)).text,
            excerpt_of(objects_json(objects, read->output.atom)).text, objects->model->entry->name);
  return true;
}

bool doubts_next(struct doubts *doubts, const struct history *history, const struct objects *objects,
                 enum verdict verdict, struct doubt *doubt) {
  static doubt_finder *const of_invalid[] = {
      doubt_only_reads, doubt_keys_in_values, doubt_versions, doubt_empty,         doubt_shapes,
      doubt_changed,    doubt_null_cas,       doubt_holders,  doubt_unknown_write, NULL};
  static doubt_finder *const of_invalid_numbers[] = {doubt_set, doubt_totals, doubt_conditional_puts, NULL};
  const struct doubted doubted = {history, objects, verdict};
  *doubt = (struct doubt){0};
  if (history->conventions.is_of_run || !objects->model->entry->functions ||
      objects->model->entry->kind == OBJECT_IDS || verdict == VERDICT_VACUOUS)
    return false;
  const bool is_first = !doubts->has_begun;
  doubts->has_begun = true;
  if (is_first && verdict != VERDICT_UNKNOWN && doubt_unset(&doubted, doubt))
    return true;
  while (doubts->candidate) {
    const struct member_candidate *candidate = doubts->candidate;
    doubts->candidate = candidate->next;
    if (may_matter(&doubted, candidate)) {
      doubt_member(history, candidate, doubt);
      return true;
    }
  }
  /* The other doubts are about stored values. */
  doubt_finder *const *finders = objects->model->accumulates ? of_invalid_numbers : of_invalid;
  if (objects->model->accumulates && history->conventions.is_of_library)
    return false;
  /* These come first, because they may remove a violation that would hide the effect of the others. */
  if (verdict != VERDICT_UNKNOWN && result_doubts_next(&doubts->result_kind, &doubted, doubt))
    return true;
  /* A read's unused argument may be a key, with the same effect as an unused member. */
  const enum object_kind kind = objects->model->entry->kind;
  if (verdict == VERDICT_VALID && (kind == OBJECT_REGISTER || kind == OBJECT_KEY) && doubts->kind++ == 0) {
    *doubt = (struct doubt){0};
    return doubt_keys_in_values(&doubted, doubt);
  }
  while (verdict == VERDICT_INVALID && finders[doubts->kind]) {
    *doubt = (struct doubt){0};
    if (finders[doubts->kind++](&doubted, doubt))
      return true;
  }
  return false;
}

int doubts_check_violation(const struct history *history, const struct objects *objects,
                           const struct check_result *result, struct error *error) {
  const struct history *blamed = result->counterexample;
  if (history->unordered_line == 0 || !blamed || objects->model->entry->order != ITEMS_FIFO ||
      (result->anomaly && strcmp(result->anomaly, anomaly_name(ANOMALY_OUT_OF_ORDER)) != 0))
    return 0;
  for (size_t i = 0; i < blamed->count; i++)
    if (function_named(blamed->operations[i].arguments->function) == FUNCTION_DRAIN &&
        blamed->operations[i].outcome == OUTCOME_OK)
      return error_set(
          error, ERR_BAD_INPUT,
          "line %" PRIu32 ": a drain returned a set, so a violation of the order of its "
          "items proves nothing; record them as a vector, [1 2], or pass --model unordered-queue",
          history->unordered_line);
  return 0;
}

#include "checker/verify/verify.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "checker/verify/objects.h"
#include "checker/verify/precedence.h"
#include "checker/verify/specification.h"
#include "checker/verify/transactions.h"
#include "histories/jscan.h"
#include "histories/transaction.h"

/* The state of one verification. */
struct certificate_check {
  const struct history *history;
  struct verification *verification;
  /* Set for a file system history. NULL for a history of objects, which uses `calls` and `objects`
   * instead. */
  struct specification *specification;
  struct verified_calls calls;
  struct verified_objects *objects;
  struct verified_lists *lists; /* Set instead of all these for transactions */
  bool *placed;                 /* For each operation: true once its last step is placed */
  struct precedence precedence;
};

static bool refuse(struct certificate_check *check, uint64_t index, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Records why the certificate is refused. Always returns false. */
static bool refuse(struct certificate_check *check, uint64_t index, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  text_vformat(check->verification->message, sizeof check->verification->message, format, arguments);
  va_end(arguments);
  check->verification->accepted = false;
  check->verification->index = index;
  return false;
}

/* Returns the position of the operation whose invocation has this index, or `count` if there is none.
 * Operations are sorted by that index. */
static size_t find_operation(const struct history *history, uint64_t index) {
  const size_t at = COUNT_WHILE(i, history->count, history->operations[i].invoke_index < index);
  return at < history->count && history->operations[at].invoke_index == index ? at : history->count;
}

/* ---- Results ---- */

/* Returns true if a recorded result matches the correct one. A recorded member must exist in the correct
 * result and be equal; an unrecorded member may be anything. */
static bool answer_fits(const struct answer *recorded, const struct answer *right) {
  if ((recorded->seen & ~right->seen) != 0 || !specification_agrees(recorded, right))
    return false;
  for (size_t i = 0; (recorded->seen & SEEN_ANSWERS) && i < recorded->item_count; i++)
    if (!answer_fits(&recorded->items[i], &right->items[i]))
      return false;
  return true;
}

/* Returns true for a read or a failure. */
static bool only_observes(const struct certificate_check *check, const struct operation *operation) {
  if (check->lists)
    return false; /* No level of transactions relaxes them. */
  if (!check->objects)
    return operation->outcome == OUTCOME_FAIL || !operation_is_mutation(operation->arguments->kind);
  const struct verified_call *call = &check->calls.calls[operation - check->history->operations];
  const struct model_entry *model = &model_table[check->calls.model];
  const int function = model_function(model, call->function);
  return call->end == END_REFUSED || call->only_reads ||
         (function >= 0 && model->functions[function].effect == EFFECT_NONE);
}

/* Returns true if the operation had no effect, and observed nothing that the level checks. */
static bool is_void(const struct certificate_check *check, const struct operation *operation) {
  if (check->precedence.consistency.level == CONSISTENCY_WRITES && only_observes(check, operation))
    return true;
  if (check->lists)
    return operation->outcome == OUTCOME_FAIL;
  if (check->objects)
    return check->calls.calls[operation - check->history->operations].end == END_NOTHING;
  return operation->outcome == OUTCOME_FAIL && !answer_is_observation(operation->answer->code);
}

/* Returns true if the operation's result must be checked: it succeeded, or failed with an error that observed
 * the state. */
static bool is_definite(const struct certificate_check *check, const struct operation *operation) {
  return operation->outcome != OUTCOME_INFO && !is_void(check, operation);
}

/* ---- The steps ---- */

static bool keeps_precedence(struct certificate_check *check, size_t position) {
  const struct operation *operation = &check->history->operations[position];
  const struct consistency consistency = check->precedence.consistency;
  const uint32_t key =
      consistency_has_sessions(consistency) ? verified_objects_key(check->objects, position) : 0;
  const struct operation *later =
      precedence_append(&check->precedence, operation, key,
                        consistency_is_weak(consistency) && only_observes(check, operation));
  return !later || refuse(check, operation->invoke_index,
                          "the operation of index %" PRIu64 " completed before that of index %" PRIu64
                          " was invoked, but is listed after it, which the level %s forbids",
                          operation->invoke_index, later->invoke_index, consistency_name(consistency).text);
}

static bool check_fs_result(struct certificate_check *check, const struct operation *operation) {
  struct answer right;
  specification_execute(check->specification, operation->arguments, operation->op_id, &right);
  const bool fits = !is_definite(check, operation) || answer_fits(operation->answer, &right);
  if (!fits) {
    char recorded[400], specified[400];
    operation_print(operation, recorded, sizeof recorded);
    answer_print(operation->arguments->kind, &right, specified, sizeof specified);
    refuse(check, operation->invoke_index,
           "the operation of index %" PRIu64 " is recorded as: %s; executed here it returns: %s",
           operation->invoke_index, recorded, specified);
  }
  specification_answer_free(&right);
  return fits;
}

static bool check_object_result(struct certificate_check *check, size_t position, bool ends) {
  const struct operation *operation = &check->history->operations[position];
  struct bytes found = {0};
  const bool fits = check->lists ? verified_lists_execute(check->lists, position, ends, &found)
                                 : verified_objects_execute(check->objects, position, ends, &found);
  if (!fits) {
    char recorded[400];
    operation_print(operation, recorded, sizeof recorded);
    bytes_append_u8(&found, 0);
    refuse(check, operation->invoke_index,
           "the operation of index %" PRIu64 " is recorded as: %s; but here %s", operation->invoke_index,
           recorded, shown((const char *)found.data));
  }
  bytes_free(&found);
  return fits;
}

/* Executes the next operation of the certificate. If `ends` is false, this is a non-final step of a drain. */
static bool place(struct certificate_check *check, uint64_t index, bool ends) {
  const size_t position = find_operation(check->history, index);
  if (position == check->history->count)
    return refuse(check, index, "no invocation of the history has index %" PRIu64, index);
  if (check->placed[position])
    return refuse(check, index, "the operation of index %" PRIu64 " is listed twice", index);
  if (!ends && !check->lists && !(check->objects && verified_call_is(&check->calls.calls[position], "drain")))
    return refuse(check, index,
                  "the operation of index %" PRIu64 " has a +, but only a drain takes several steps", index);
  check->placed[position] = ends;
  const struct operation *operation = &check->history->operations[position];
  if (is_void(check, operation))
    return true;
  if (!keeps_precedence(check, position))
    return false;
  check->verification->executed += ends;
  return check->specification ? check_fs_result(check, operation)
                              : check_object_result(check, position, ends);
}

/* Processes one line: an index with an optional "+", a comment, or nothing. Returns 0 or ERR_BAD_INPUT, and
 * sets `*accepted` to false if the line makes the certificate invalid. */
static int read_line(struct certificate_check *check, const char *name, uint64_t number, struct text line,
                     bool *accepted, struct error *error) {
  const char *at = line.data, *end = line.data + line.size;
  while (at < end && isspace((unsigned char)*at))
    at++;
  if (at == end || *at == '#')
    return 0;
  uint64_t index = 0;
  bool good = isdigit((unsigned char)*at);
  for (; at < end && isdigit((unsigned char)*at); at++) {
    const uint64_t digit = (uint64_t)(*at - '0');
    good &= index <= (UINT64_MAX - digit) / 10;
    index = index * 10 + digit;
  }
  const bool goes_on = at < end && *at == '+';
  at += goes_on;
  while (at < end && isspace((unsigned char)*at))
    at++;
  if (!good || at < end)
    return error_set(error, ERR_BAD_INPUT,
                     "%s:%" PRIu64 ": not the index of an invocation; a certificate has one number per line, "
                     "and comments that begin with #",
                     name, number);
  check->verification->line = number;
  *accepted = place(check, index, !goes_on);
  return 0;
}

static bool everything_is_placed(struct certificate_check *check) {
  check->verification->line = 0;
  for (size_t i = 0; i < check->history->count; i++) {
    const struct operation *operation = &check->history->operations[i];
    if (check->placed[i] || !is_definite(check, operation) ||
        (check->objects && verified_objects_may_omit(check->objects, i)))
      continue;
    char text[400];
    operation_print(operation, text, sizeof text);
    return refuse(check, operation->invoke_index, "the operation of index %" PRIu64 " is missing: %s",
                  operation->invoke_index, text);
  }
  return true;
}

static int make_lists(struct certificate_check *check, struct text initial, struct error *error) {
  struct consistency *level = &check->precedence.consistency;
  const enum model_id model = history_transaction_model(check->history);
  struct error why;
  if (model == MODEL_LIST_APPEND && !spells_null(initial))
    return error_set(error, ERR_UNSUPPORTED, "the lists of transactions start empty: omit the initial value");
  if (history_isolation(check->history, level, &why) != 0 ||
      verified_lists_new(check->history, consistency_isolation(*level), initial, &check->lists, &why) != 0)
    return error_set(error, ERR_UNSUPPORTED, "%s", why.message);
  check->verification->model = model_table[model].name;
  return 0;
}

static int make_specification(struct certificate_check *check, const char *given, struct error *error) {
  const struct history *history = check->history;
  const enum model_family family = history_family(history);
  if (family == FILE_SYSTEM_FAMILY) {
    if (given)
      return error_set(error, ERR_UNSUPPORTED, "a file system starts empty: omit --initial");
    check->verification->model = "fs";
    check->specification = specification_new();
    return 0;
  }
  struct text initial = history_initial(history);
  struct error why = {0};
  if (given) {
    struct jscan json = jscan_make(given, strlen(given));
    jscan_skip(&json, &initial);
  }
  if (family == TRANSACTION_FAMILY)
    return make_lists(check, initial, error);
  if (verified_calls_read(history, initial, &check->calls, &why) != 0 ||
      verified_objects_new(&check->calls, initial, &check->objects, &why) != 0) {
    error_set(error, ERR_UNSUPPORTED, "%s", why.message);
    return ERR_UNSUPPORTED;
  }
  check->verification->model = model_table[check->calls.model].name;
  check->verification->keys_in_values = check->calls.keys_in_values;
  return 0;
}

static int check_level(const struct certificate_check *check, struct error *error) {
  struct error why;
  if (history_check_timed(check->history, &why) != 0 ||
      consistency_check_model(check->precedence.consistency, check->verification->model, &why) != 0)
    return error_set(error, ERR_UNSUPPORTED, "%s", why.message);
  return 0;
}

int verify_certificate(const struct history *history, const char *name, struct text text,
                       struct verification *verification, struct error *error) {
  return verify_certificate_from(history, NULL, name, text, verification, error);
}

int verify_certificate_from(const struct history *history, const char *initial, const char *name,
                            struct text text, struct verification *verification, struct error *error) {
  *verification = (struct verification){0};
  const struct history intended = history_as_intended(history);
  history = &intended;
  if (history_family(history) == LOG_FAMILY)
    return error_set(error, ERR_UNSUPPORTED, "the check of a log has no certificate to verify");
  if (consistency_is_invariant(history->conventions.consistency))
    return error_set(error, ERR_UNSUPPORTED, "the level %s has no order, and so no certificate to verify",
                     consistency_name(history->conventions.consistency).text);
  struct certificate_check check = {.history = history,
                                    .verification = verification,
                                    .precedence = {.consistency = history->conventions.consistency}};
  int result = make_specification(&check, initial, error) ?: check_level(&check, error);
  verification->consistency = check.precedence.consistency;
  if (verification->consistency.level ==
      CONSISTENCY_STALE) { /* The order must hold in every unit that the times may have. */
    const struct history strictest = history_in_unit(history, history->clock.coarsest);
    check.precedence = (struct precedence){.consistency = strictest.conventions.consistency,
                                           .slack_ns = strictest.clock.slack_ns};
  }
  if (check.objects && verification->consistency.level == CONSISTENCY_WRITES)
    verified_objects_allow_cache(check.objects, UINT64_MAX);
  else if (check.objects && check.precedence.consistency.level == CONSISTENCY_STALE)
    verified_objects_allow_cache(
        check.objects, (uint64_t)(check.precedence.consistency.bound_ns + check.precedence.slack_ns));
  check.placed = xcalloc(history->count + 1, sizeof(bool));
  const char *at = text.data, *end = text.data + text.size;
  bool accepted = true;
  for (uint64_t number = 1; at < end && accepted && result == 0; number++) {
    const char *newline = memchr(at, '\n', (size_t)(end - at));
    const size_t size = (size_t)((newline ? newline : end) - at);
    result = read_line(&check, name, number, text_make(at, size), &accepted, error);
    at += size + 1;
  }
  if (result == 0 && accepted)
    verification->accepted = everything_is_placed(&check);
  if (check.specification)
    specification_free(check.specification);
  verified_objects_free(check.objects);
  verified_lists_free(check.lists);
  free(check.calls.calls);
  free(check.placed);
  precedence_free(&check.precedence);
  return result;
}

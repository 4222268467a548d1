/* check.c: check_history(), the entry to the checker. Start reading here.
 *
 * A file becomes a verdict in five steps.
 *
 * 1. Read (histories/read.c). Every format becomes JSON lines or records, from which one parser builds a
 *    struct history: the operations in invocation order, each with its completion.
 * 2. Settle the meaning (histories/meaning/). Other recorders rarely say which model applies, where the keys
 *    are, or what a write returns. That is inferred from the operations alone, before any search.
 * 3. Decide. This file chooses one of four families, which never call each other:
 *      fs/            A file system. Commit indices and replay propose an order. If they fail, each
 *                     independent part of the tree is searched.
 *      objects/       Registers, queues, locks, users' models and so on. Linearizability is local, so each
 *                     key is decided alone, by a direct method of its model or else by a search.
 *                     A few levels need no order, and judge each read alone (objects/invariants/).
 *      transactions/  Appends to lists. Reads reveal the order of the appends, which gives a graph of
 *                     dependencies, and each isolation level forbids certain cycles in it.
 *      logs/          Appends that return offsets, and polls. The offsets give the order.
 *    A check that exhausts its budget ends as unknown. If step 2 had to guess, the other plausible readings
 *    are decided too, and the history is refused unless they agree (objects/reading/doubts.h). The same holds
 *    for the unit and the order of its times (time_doubts.h).
 * 4. Give evidence. A valid verdict has an order, which assay-verify executes on its own implementation of
 *    the model (verify/). An invalid one has a few operations that contradict each other, an explanation and,
 *    if the history proves one, the name of the anomaly.
 * 5. Find what still holds. An invalid history goes through step 3 again at weaker levels (weaker.h).
 *
 * The commands check, explain and report all come here through checked_read() in harness/check/checked.c. */
#include "checker/checker.h"
#include "checker/fs/check_file_system.h"
#include "checker/logs/logs.h"
#include "checker/objects/check_calls.h"
#include "checker/objects/program.h"
#include "checker/time_doubts.h"
#include "checker/transactions/transactions.h"
#include "checker/weaker.h"

#define DEFAULT_TIME_BUDGET_NS (60 * NS_PER_S)

struct check_options check_options_with_defaults(const struct check_options *options) {
  struct check_options given = *options;
  given.time_budget_ns = given.time_budget_ns > 0 ? given.time_budget_ns : DEFAULT_TIME_BUDGET_NS;
  given.memory_budget = given.memory_budget > 0 ? given.memory_budget : memory_limit() / 2 + 1;
  return given;
}

/* Returns true if the history is valid with a smaller bound, which leaves far fewer operations concurrent. */
static bool holds_with_smaller_bound(const struct history *history, history_checker *check,
                                     struct check_options options, struct check_result *result) {
  const int64_t bound_ns = history->conventions.consistency.bound_ns;
  const int64_t smaller_ns[] = {1, bound_ns / 100 + 1};
  struct error error;
  options.minimise = options.surveys = false;
  options.time_budget_ns = options.time_budget_ns / 4 + 1;
  for (size_t i = 0; i < ARRAY_SIZE(smaller_ns); i++) {
    const struct history stricter =
        history_at_level(history, (struct consistency){CONSISTENCY_STALE, smaller_ns[i]});
    if (check(&stricter, &options, result, &error) == 0 && result->verdict == VERDICT_VALID)
      return true;
    check_result_free(result);
  }
  return false;
}

static int check_stale(const struct history *history, history_checker *check, struct check_options options,
                       struct check_result *result, struct error *error) {
  const int64_t start_ns = time_running_ns();
  if (history_check_timed(history, error) != 0)
    return ERR_BAD_INPUT;
  const bool holds = !options.program && holds_with_smaller_bound(history, check, options, result);
  const int64_t used_ns = time_running_ns() - start_ns;
  options.time_budget_ns = used_ns < options.time_budget_ns ? options.time_budget_ns - used_ns : 1;
  const int status = holds ? 0 : check(history, &options, result, error);
  result->seconds = (holds ? 0 : result->seconds) + (double)used_ns / (double)NS_PER_S;
  return status;
}

/* Checks at the level of the history, and at weaker ones if that fails. */
static int check_levels(const struct history *history, history_checker *check,
                        const struct check_options *options, struct check_result *result,
                        struct error *error) {
  const int64_t deadline_ns = time_running_ns() + options->time_budget_ns;
  if (history->lacks_invocations && (options->program || options->object_model || history->model.data))
    return error_set(error, ERR_BAD_INPUT,
                     "the history has no invocations, which only transactions may lack; record them");
  const int status = history->conventions.consistency.level == CONSISTENCY_STALE
                         ? check_stale(history, check, *options, result, error)
                         : check(history, options, result, error);
  result->consistency = history->conventions.consistency;
  if (status == 0 && (result->verdict == VERDICT_INVALID || result->verdict == VERDICT_UNKNOWN) &&
      options->weaker_budget_ns > 0 && !options->program) {
    const int64_t end_ns = time_running_ns() + options->weaker_budget_ns;
    if (result->verdict == VERDICT_INVALID && !consistency_is_invariant(result->consistency))
      weaker_find(history, check, options, end_ns < deadline_ns ? end_ns : deadline_ns, result);
    weaker_add_invariants(history, check, options, result);
  }
  return status;
}

static int decide_file_system(const struct history *history, const struct check_options *options,
                              struct check_result *result, struct error *error) {
  return check_levels(history, check_file_system, options, result, error);
}

static int decide_objects(const struct history *history, const struct check_options *options,
                          struct check_result *result, struct error *error) {
  return check_levels(history, options->program ? check_with_program : check_calls, options, result, error);
}

#define CHECK_OF(family, check, ...) [family] = (check),
static history_checker *const checkers[] = {FAMILY_TABLE(CHECK_OF)};

static int check_family(const struct history *history, const struct check_options *options,
                        struct check_result *result, struct error *error) {
  enum model_family family = history_family(history);
  /* A user's model can decide any calls, even if they look like transactions or logs. */
  if ((options->program || options->object_model) && !family_traits[family].has_paths)
    family = OBJECT_FAMILY;
  *result = (struct check_result){0};
  return checkers[family](history, options, result, error);
}

int check_history(const struct history *history, const struct check_options *options,
                  struct check_result *result, struct error *error) {
  const struct check_options given = check_options_with_defaults(options);
  const struct history intended = options->in_program ? *history : history_as_intended(history);
  return check_family(&intended, &given, result, error)
             ?: time_doubts_resolve(&intended, check_family, &given, result, error);
}

#include "histories/export.h"

#include "histories/meaning/meaning.h"
#include "histories/transaction.h"

static void add_flag(struct words *flags, const char *name, struct text value) {
  if (!value.data)
    return;
  words_add(flags, "--%s", name);
  words_add(flags, "%.*s", (int)value.size, value.data);
}

static void spell_out_tokens(struct history *history) {
  if (!history->model.data || model_traits(history->model)->kind != OBJECT_LOCK)
    return;
  struct meaning meaning;
  meaning_settle(history, NULL, (struct text){0}, &meaning, NULL);
  if (returns_tokens(meaning.results[FUNCTION_ACQUIRE].meaning))
    history->conventions.returns[FUNCTION_ACQUIRE] = meaning.results[FUNCTION_ACQUIRE].meaning;
  meaning_free(&meaning);
}

/* Only its header shows that a history is from a run, in which nothing is guessed. */
static void spell_out_run(struct history *history) {
  struct conventions *conventions = &history->conventions;
  conventions->empty = conventions->empty.data ? conventions->empty : text_of("null");
  spell_out_tokens(history);
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++) {
    const enum known_function function = function_named(at->arguments->function);
    if (at->outcome == OUTCOME_OK && operation_output(at).data &&
        !text_equal(operation_output(at), operation_input(at)) &&
        function_may_return(function, RETURNS_IGNORED))
      conventions->returns[function] = conventions->returns[function] ?: RETURNS_IGNORED;
  }
}

static void add_settings(struct history *history, struct text initial, struct words *flags) {
  const struct conventions *conventions = &history->conventions;
  const struct family_traits *family = &family_traits[history_family(history)];
  const bool is_for_program = model_is_program(history->model);
  if (conventions->is_of_run && family->has_meaning && !is_for_program)
    spell_out_run(history);
  if (conventions->consistency.level != CONSISTENCY_UNSPECIFIED)
    add_flag(flags, "consistency", text_of(consistency_name(conventions->consistency).text));
  if (!family->has_paths && !is_for_program)
    add_flag(flags, "model", history->model);
  add_flag(flags, "keys", text_of(keys_names[history->keys]));
  add_flag(flags, "initial", initial);
  add_flag(flags, "empty", conventions->empty);
  const struct retention_name retention = retention_name(conventions->retention);
  add_flag(flags, "retention", text_of(retention.text[0] != '\0' ? retention.text : NULL));
  for (enum known_function function = 0; function < FUNCTION_OTHER; function++)
    if (conventions->returns[function] != RETURNS_GUESSED) {
      words_add(flags, "--returns");
      words_add(flags, "%s=%s", function_forms[function].name.data,
                returns_names[conventions->returns[function]]);
    }
  if (!family->has_isolation && history_is_timed(history) && !clock_is_doubtful(&history->clock))
    add_flag(flags, "time-unit", text_of("ns"));
}

static void add_losses(const struct history *history, struct warnings *losses) {
  const struct history_clock *clock = &history->clock;
  if (history->format == FORMAT_ETCD && !history->model.data)
    warnings_add(
        losses, WARNING_LOSSY_EXPORT,
        "the result loses the revisions and transactions, so it can hide a violation; to keep them, export with --model etcd");
  if (history->unordered_line != 0)
    warnings_add(
        losses, WARNING_LOSSY_EXPORT,
        "the set in line %u becomes a sorted list; a model for which its order matters can then report a false violation",
        history->unordered_line);
  if (history->sessionless_line != 0)
    warnings_add(
        losses, WARNING_LOSSY_EXPORT,
        "line %u has no process of its own, so one is made up; do not check the result at a level that needs sessions",
        history->sessionless_line);
  if (clock->tied_line != 0)
    warnings_add(
        losses, WARNING_LOSSY_EXPORT,
        "the operations at the time of line %u get a made-up order; do not check the result at a level that needs real time",
        clock->tied_line);
  if (history->other_times)
    warnings_add(
        losses, WARNING_LOSSY_EXPORT,
        "the times allow two orders of the operations, and the result has only one; check the original to compare their verdicts");
  if (history->candidates)
    warnings_add(
        losses, WARNING_LOSSY_EXPORT,
        "unused members are dropped, errors lose any other meaning, and missing values become null; check the original to see whether its verdict depends on them");
  if (history_is_timed(history) && clock->defect)
    warnings_add(losses, WARNING_LOSSY_EXPORT,
                 "line %u has no usable time, so one is made up; do not check the result for staleness",
                 (unsigned)clock->defect_line);
  else if (history_is_timed(history) && clock_is_doubtful(clock))
    warnings_add(losses, WARNING_LOSSY_EXPORT, "%s before you check the result for staleness",
                 clock_remark(clock).text);
}

void export_prepare(struct history *history, const struct history_flags *given, enum history_format format,
                    struct words *flags, struct warnings *losses) {
  const struct text initial = given->initial ? text_of(given->initial) : history_initial(history);
  const bool has_transactions = family_traits[history_family(history)].has_steps;
  struct consistency level;
  struct error refusal;
  add_losses(history, losses);
  if (has_transactions && history_isolation(history, &level, &refusal) != 0)
    warnings_add(losses, WARNING_LOSSY_EXPORT, "the original has no verdict: %s", refusal.message);
  else if (has_transactions && history->lacks_invocations) /* Made-up processes would raise the default. */
    history->conventions.consistency = level;
  if (format != FORMAT_LINES || (!history->header.data && !history->model.data))
    add_settings(history, initial, flags);
  else if (history_flags_any(given))
    history_rewrite_header(history, initial);
  if (has_transactions && history->conventions.missing_is_null)
    words_add(flags, "--missing-is-null");
}

#include "histories/history_flags.h"

#include <stdio.h>
#include <string.h>

#include "base/base.h"
#include "histories/canonical.h"
#include "histories/dialect/errors.h"
#include "histories/dialect/fields.h"

void history_flags_declare(struct history_flags *history, struct flag *flags) {
  static char model_help[sizeof(struct model_names) + 100];
  snprintf(model_help, sizeof model_help,
           "%s, broadcast, g-set, g-counter, pn-counter (default: from the history)",
           model_names(false).text);
  const struct flag declared[HISTORY_FLAGS] = {
      {"format", FLAG_STRING, &history->format, "FORMAT",
       "input format: lines, edn, elle, log, etcd or records (default: detect from the content)", 0, 0},
      {"model", FLAG_STRING, &history->reading.model, "MODEL", model_help, 0, 0},
      {"consistency", FLAG_STRING, &history->consistency, "LEVEL",
       "the guarantee: " CONSISTENCY_NAMES
       " (default: from the history, else linearizable or strict-serializable)",
       0, 0},
      {"keys", FLAG_STRING, &history->keys, "PLACE",
       "in-values: each value is [key, value]; none: values have no keys (default: detect from "
       "the values)",
       0, 0},
      {"initial", FLAG_STRING, &history->given_initial, "VALUE",
       "the initial value of each object, such as 0, or a list for a set or queue (default: from "
       "the history, or empty)",
       0, 0},
      {"retention", FLAG_STRING, &history->retention, "RULE",
       "what a log may drop without a trim: all but the newest N entries, or any; add ,shared if the keys are in one log (default: from the history, or nothing)",
       0, 0},
      {"returns", FLAG_LIST, &history->returns, "F=MEANING",
       "what a write returns, such as put=previous: previous, changed, written, success, token, unique or ignored",
       0, 0},
      {"empty", FLAG_STRING, &history->empty, "VALUE",
       "the result that means that there was no value, such as -1", 0, 0},
      {"error", FLAG_LIST, &history->errors, "WORDS=MEANING",
       "what an error with these words says, such as not-found=absent: absent, mismatch or ignored", 0, 0},
      {"member", FLAG_LIST, &history->members, "NAME=ROLE",
       "read a member or column as one of Assay's, such as v=value, Input.K=key or tag=ignored", 0, 0},
      {"function", FLAG_LIST, &history->functions, "NAME=F",
       "read a function as one of a model's, such as set=put or ping=ignored", 0, 0},
      {"missing-is-null", FLAG_BOOL, &history->reading.dialect.conventions.missing_is_null, NULL,
       "the recorder omits a value that is null", 0, 0},
      {"time-unit", FLAG_STRING, &history->time_unit, "UNIT",
       "the unit of times that are plain numbers: s, ms, us or ns; s,ms gives durations their own (default: from their names or their size)",
       0, 0},
      {"merge-by-time", FLAG_BOOL, &history->reading.merges_by_time, NULL,
       "order the lines by their times, as for the joined logs of clients that read one clock", 0, 0},
      {"model-command", FLAG_STRING, &history->model_command, "COMMAND",
       "use a model of your own, which this shell command runs (docs/how-to/write-a-model.md)", 0, 0},
      {"model-timeout", FLAG_DURATION, &history->model_timeout_ns, "TIME",
       "how long that model may take to start or to answer (default 10s)", 1e6, 86400e9},
      {"check-command", FLAG_STRING, &history->check_command, "COMMAND",
       "judge the whole history with this shell command, alone unless a flag names a model or a level (docs/how-to/write-a-check.md)",
       0, 0},
  };
  memcpy(flags, declared, sizeof declared);
}

/* Parses the values of a flag, which are lists such as "k=key,v=value". */
static int take_pairs(const char *flag, const char *example, const struct flag_list *list,
                      struct bytes *storage, struct name_map *pairs, struct error *error) {
  for (size_t i = 0; i < list->count; i++)
    for (const char *at = list->items[i], *last = at + strlen(at), *end; at <= last; at = end + 1) {
      end = at + strcspn(at, ",");
      const char *sign = memrchr(at, '=', (size_t)(end - at));
      if (!sign || sign == at || sign + 1 == end)
        return error_set(error, ERR_BAD_INPUT, "--%s needs pairs such as %s, not '%s'", flag, example,
                         list->items[i]);
      const struct name_pair pair = {text_make(at, (size_t)(sign - at)),
                                     text_make(sign + 1, (size_t)(end - sign) - 1)};
      for (size_t j = 0; j < pairs->count; j++)
        if (text_equal(pairs->all[j].theirs, pair.theirs) && !text_equal(pairs->all[j].ours, pair.ours))
          return error_set(error, ERR_BAD_INPUT, "--%s has two meanings for \"%s\"; give only one", flag,
                           excerpt_of(pair.theirs).text);
      bytes_append(storage, &pair, sizeof pair);
      *pairs = (struct name_map){(const struct name_pair *)(const void *)storage->data, pairs->count + 1};
    }
  return 0;
}

static int take_members(struct history_flags *history, struct error *error) {
  struct name_map *members = &history->reading.dialect.members;
  int status = take_pairs("member", "v=value", &history->members, &history->member_renames, members, error);
  for (size_t i = 0; status == 0 && i < members->count; i++) {
    if (field_role_named(members->all[i].ours) != FIELD_OTHER)
      continue;
    struct bytes roles = {0};
    for (enum field_role role = FIELD_PROCESS; role < FIELD_ROLES; role++)
      bytes_append_format(&roles, "%s%s", roles.size ? ", " : "", field_role_name(role));
    status = error_set(error, ERR_BAD_INPUT,
                       "--member: \"%s\" is not a role; write the file's name first, and then one of %s",
                       excerpt_of(members->all[i].ours).text, (const char *)roles.data);
    bytes_free(&roles);
  }
  return status;
}

static bool has_only_rules(const struct history_flags *history) {
  const bool names_model = history->model_command || history->empty || history->given_initial ||
                           history->returns.count + history->errors.count > 0 ||
                           (history->reading.model && !model_is_program(text_of(history->reading.model)));
  return history->check_command && !names_model &&
         (!history->consistency ||
          history->reading.dialect.conventions.consistency.level == CONSISTENCY_RULES);
}

static bool has_own_calls(const struct history_flags *history) {
  return history->model_command || has_only_rules(history);
}

static int take_functions(struct history_flags *history, struct error *error) {
  struct name_map *functions = &history->reading.dialect.functions;
  int status =
      take_pairs("function", "set=put", &history->functions, &history->function_renames, functions, error);
  for (size_t i = 0; status == 0 && !has_own_calls(history) && i < functions->count; i++) {
    const struct text ours = functions->all[i].ours;
    if (function_named(ours) == FUNCTION_OTHER && operation_kind_of(ours) < 0 && !function_answers(ours) &&
        model_function(&model_table[MODEL_BANK], ours) < 0 && !text_equal(ours, text_of(NAME_IGNORED)))
      status = error_set(error, ERR_BAD_INPUT,
                         "--function: no model has \"%s\"; write the file's name first, as in offer=enqueue",
                         excerpt_of(ours).text);
  }
  return status;
}

static int take_returns(struct history_flags *history, struct error *error) {
  struct dialect *dialect = &history->reading.dialect;
  struct bytes storage = {0};
  struct name_map pairs = {0};
  struct error problem;
  int status = take_pairs("returns", "put=previous", &history->returns, &storage, &pairs, error);
  for (size_t i = 0; status == 0 && i < pairs.count; i++)
    if (conventions_set_returns(&dialect->conventions, function_renamed(dialect, pairs.all[i].theirs),
                                pairs.all[i].ours, &problem) != 0)
      status = error_set(error, ERR_BAD_INPUT, "--returns: %s", problem.message);
  bytes_free(&storage);
  return status;
}

static int take_errors(struct history_flags *history, struct error *error) {
  struct name_map *errors = &history->reading.dialect.errors;
  int status =
      take_pairs("error", "not-found=absent", &history->errors, &history->error_meanings, errors, error);
  for (size_t i = 0; status == 0 && i < errors->count; i++)
    if (error_meaning_named(errors->all[i].ours) == MEANS_UNSTATED)
      status = error_set(
          error, ERR_BAD_INPUT,
          "--error: \"%s\" is not a meaning; write words of the error first, and then absent, mismatch or " NAME_IGNORED,
          excerpt_of(errors->all[i].ours).text);
  return status;
}

static int take_value(const char *flag, const char *given, struct bytes *json, struct error *error) {
  if (!given || canonical_take_word(given, json))
    return 0;
  return error_set(error, ERR_BAD_INPUT,
                   "--%s must be JSON or a plain word, such as 0, free or '[1,2]', not '%s'", flag, given);
}

static int take_command(struct history_flags *history, struct error *error) {
  if (history->check_command && *history->check_command == '\0')
    return error_set(error, ERR_BAD_INPUT, "--check-command needs a command, such as 'python3 order.py'");
  if (has_only_rules(history)) {
    history->reading.model = PROGRAM_MODEL_NAME;
    history->reading.dialect.conventions.consistency = (struct consistency){CONSISTENCY_RULES};
  }
  if (!history->model_command)
    return history->model_timeout_ns == 0
               ? 0
               : error_set(error, ERR_BAD_INPUT, "--model-timeout needs --model-command");
  if (*history->model_command == '\0')
    return error_set(error, ERR_BAD_INPUT, "--model-command needs a command, such as 'python3 bank.py'");
  if (history->reading.model || history->empty || history->returns.count + history->errors.count > 0)
    return error_set(
        error, ERR_BAD_INPUT,
        "--model, --returns, --error and --empty are for the built-in models; omit them with --model-command");
  history->reading.model = PROGRAM_MODEL_NAME;
  return 0;
}

static int take_units(struct history_flags *history, struct error *error) {
  const char *units = history->time_unit;
  if (!units)
    return 0;
  const char *comma = strchr(units, ',');
  history->reading.time_unit = time_unit_named(text_make(units, strcspn(units, ",")));
  history->reading.duration_unit = time_unit_named(text_of(comma ? comma + 1 : NULL));
  if (history->reading.time_unit != UNIT_NONE && (!comma || history->reading.duration_unit != UNIT_NONE))
    return 0;
  return error_set(
      error, ERR_BAD_INPUT,
      "--time-unit must be s, ms, us or ns, or two of them for times and durations, as in s,ms; not '%s'",
      units);
}

int history_flags_take(struct history_flags *history, struct error *error) {
  if ((history->format && format_parse(history->format, &history->reading.format, error) != 0) ||
      (history->keys && keys_parse(history->keys, &history->reading.keys, error) != 0) ||
      (history->consistency &&
       consistency_parse("--consistency", text_of(history->consistency),
                         &history->reading.dialect.conventions.consistency, error) != 0) ||
      (history->retention && retention_parse("--retention", text_of(history->retention),
                                             &history->reading.dialect.conventions.retention, error) != 0) ||
      take_value("initial", history->given_initial, &history->json, error) != 0 ||
      take_value("empty", history->empty, &history->empty_json, error) != 0 ||
      take_members(history, error) != 0 || take_functions(history, error) != 0 ||
      take_returns(history, error) != 0 || take_errors(history, error) != 0 ||
      take_command(history, error) != 0 || take_units(history, error) != 0)
    return ERR_BAD_INPUT;
  history->reading.dialect.conventions.empty = text_of((const char *)history->empty_json.data);
  history->reading.dialect.folds_case = !has_own_calls(history);
  history->reading.splits_etcd |= history->given_initial != NULL;
  history->initial = (const char *)history->json.data;
  return 0;
}

bool history_flags_any(const struct history_flags *history) {
  return history->model_command || history->check_command || history->format || history->keys ||
         history->given_initial || history->reading.model || history->empty || history->consistency ||
         history->retention || history->time_unit || history->reading.merges_by_time ||
         history->members.count + history->functions.count + history->returns.count + history->errors.count >
             0 ||
         history->reading.dialect.conventions.missing_is_null;
}

void history_flags_free(struct history_flags *history) {
  bytes_free(&history->json);
  bytes_free(&history->empty_json);
  bytes_free(&history->member_renames);
  bytes_free(&history->function_renames);
  bytes_free(&history->error_meanings);
  *history = (struct history_flags){0};
}

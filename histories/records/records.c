#include "histories/records/records.h"

#include <inttypes.h>
#include <stdlib.h>

#include "histories/dialect/errors.h"
#include "histories/foreign/resemblance.h"
#include "histories/records/interval.h"
#include "histories/transaction.h"
#include "histories/values/log_call.h"

/* ---- The roles of a record's members ---- */

struct record_reader {
  const char *name;
  const struct read_options *options;
  struct fields fields;
  struct text_place place;
  const struct field
      *roles[FIELD_ROLES]; /* The member that has each role in the current record, or `no_field` */
  struct bytes invocation, completion;
  struct parser *parser;
  /* A flag such as "ok" on a plain read or write: whether it was ever true, and its first false. */
  bool has_success;
  struct error unclear_failure;
  bool has_return,
      has_duration;    /* Whether some record had a return time, and whether a duration replaced one */
  bool is_for_program; /* A user's model gets requests and responses whole, as in Porcupine. */
  uint32_t error_line; /* The first record whose error was taken for an unknown outcome, or 0 */
  uint32_t open_line;  /* The first record whose return time was taken for an unknown outcome, or 0 */
  uint64_t plain_errors[KNOWN_FUNCTIONS];
  struct error *error;
};

static const struct field no_field;

static const char ok_words[] = " ok true success succeeded done completed committed ",
                  fail_words[] = " fail failed failure aborted rejected ",
                  info_words[] =
                      " info false unknown timeout timed-out timed_out indeterminate pending error ";

static int outcome_named(struct text json) {
  const struct text word = without_quotes(json);
  if (has_word(ok_words, word))
    return OUTCOME_OK;
  if (has_word(fail_words, word))
    return OUTCOME_FAIL;
  return has_word(info_words, word) ? OUTCOME_INFO : -1;
}

static struct text last_name(struct text path) {
  const char *dot = memrchr(path.data, '.', path.size);
  return dot ? text_of(dot + 1) : path;
}

static bool has_key(const struct fields *fields) {
  for (size_t i = 0; i < fields->count; i++)
    if (fields->all[i].role == FIELD_KEY && fields->all[i].name.is_key)
      return true;
  return false;
}

/* Only that level depends on the nodes, and a record with a further member is slower to read. A broadcast has
 * it by default, and reads lists. */
static bool may_be_eventual(const struct record_reader *reader) {
  const struct history *history = reader->parser->history;
  bool has_list = false;
  for (size_t i = 0; i < reader->fields.count; i++)
    has_list |= *reader->fields.all[i].json.data == '[';
  const struct text name = has_list ? fields_get(&reader->fields, FIELD_F) : (struct text){0};
  return (name.data && function_named(function_renamed(&reader->options->dialect, name)) == FUNCTION_READ) ||
         conventions_name_eventual(&history->conventions, history->model);
}

/* Corrects a role that the member's name suggests too weakly. */
static enum field_role role_in_record(const struct record_reader *reader, const struct field *field) {
  const struct fields *fields = &reader->fields;
  if (field->is_renamed)
    return field->role;
  if (field->role == FIELD_KEY && field->name.is_of_output)
    return FIELD_OTHER;
  if (field->role == FIELD_RESULT && *field->json.data == '"' && has_word(" result ", field->path) &&
      !fields_get(fields, FIELD_TYPE).data &&
      (has_word(" ok fail info timeout ", without_quotes(field->json)) ||
       (outcome_named(field->json) >= 0 && is_transaction(fields_get(fields, FIELD_VALUE)))))
    return FIELD_TYPE;
  if (field->role == FIELD_KEY && !field->name.is_key &&
      (has_key(fields) || !has_word(" k ", last_name(field->path))))
    return FIELD_OTHER;
  if (field->role == FIELD_TYPE && has_word(" type ", last_name(field->path)) &&
      outcome_named(field->json) < 0)
    return FIELD_F;
  if (field->role == FIELD_IGNORED && field->name.may_name_node && may_be_eventual(reader))
    return FIELD_OTHER;
  return field->role == FIELD_IGNORED && field->name.marks_final ? FIELD_OTHER : field->role;
}

/* Removes the guesses that only make sense for the built-in models. */
static enum field_role role_for_program(const struct field *field) {
  const enum field_role role = field->role;
  if (field->is_renamed)
    return role;
  if (field->name.is_of_input)
    return role == FIELD_F || role == FIELD_KEY ? role : FIELD_IGNORED;
  if (field->name.is_of_output)
    return role == FIELD_UNKNOWN ? role : FIELD_IGNORED;
  if (role == FIELD_VALUE)
    return has_word(" value input arg args argument ", field->path) ? role : FIELD_OTHER;
  return role >= FIELD_EXPECTED && role <= FIELD_FOUND ? FIELD_OTHER : role;
}

/* Of two spellings of one time, a number is likely to be more precise than a date, and a finer unit too. */
static int coarseness_of(const struct field *time) {
  return *time->json.data == '"' ? UNIT_S + 1 : (int)(time->name.unit ?: UNIT_US);
}

static bool precedes(const struct field *field, const struct field *other) {
  if (field->is_renamed != other->is_renamed)
    return field->is_renamed;
  if (field->role == FIELD_F)
    return has_word(" f ", field->path) && !has_word(" f ", other->path);
  if (field->role == FIELD_PROCESS)
    return has_word(" process client clientid client_id ", field->path);
  if (field->role >= FIELD_CALL)
    return coarseness_of(field) < coarseness_of(other);
  return spells_zero(other->json) && !spells_null(field->json);
}

static int assign_roles(struct record_reader *reader) {
  for (enum field_role role = 0; role < FIELD_ROLES; role++)
    reader->roles[role] = &no_field;
  for (size_t i = 0; i < reader->fields.count; i++) {
    struct field *field = &reader->fields.all[i];
    field->role = role_in_record(reader, field);
    if (reader->is_for_program)
      field->role = role_for_program(field);
    const struct field *holder = reader->roles[field->role];
    if (field->role == FIELD_OTHER || field->role == FIELD_IGNORED || field->role == FIELD_TIME ||
        field->role == FIELD_KEY)
      continue;
    if (!holder->json.data || precedes(field, holder))
      reader->roles[field->role] = field;
    else if (field->role != FIELD_DURATION && !precedes(holder, field) &&
             !text_equal(holder->json, field->json))
      return foreign_defect(
          reader->name, reader->place, reader->error,
          "both \"%s\" and \"%s\" may have the role %s; give one of them another with --member "
          "NAME=ROLE, such as result or " NAME_IGNORED,
          excerpt_of(holder->path).text, excerpt_of(field->path).text, field_role_name(field->role));
  }
  return 0;
}

/* ---- One operation ---- */

static int missing(const struct record_reader *reader, enum field_role role, const char *what) {
  return foreign_defect(reader->name, reader->place, reader->error,
                        "the operation has no %s; name its member with --member NAME=%s", what,
                        field_role_name(role));
}

static int read_time(const struct record_reader *reader, enum field_role role, struct written_time *time) {
  const struct field *field = reader->roles[role];
  const enum time_unit given = role == FIELD_DURATION ? reader->options->duration_unit : UNIT_NONE;
  *time = time_read(field->json, given ?: field->name.unit);
  time->is_duration = role == FIELD_DURATION;
  if (time->form != TIME_UNREADABLE && (role != FIELD_CALL || time->form != TIME_NEVER))
    return 0;
  return foreign_defect(
      reader->name, reader->place, reader->error,
      "the time \"%s\" is %s; write it as a number below 2^63, or as in 2025-12-29T09:20:00.125Z",
      excerpt_of(field->path).text, excerpt_of(field->json).text);
}

static int missing_call_time(const struct record_reader *reader) {
  const struct field *time = fields_find(&reader->fields, FIELD_TIME);
  if (!time || !reader->roles[FIELD_DURATION]->json.data)
    return missing(reader, FIELD_CALL, "call time");
  return foreign_defect(
      reader->name, reader->place, reader->error,
      "\"%s\" may be the start or the end of the operation; pass --member %s=call or --member %s=return",
      excerpt_of(time->path).text, shell_word(time->path.data), shell_word(time->path.data));
}

/* In a file with return times, a record with only a duration is one that timed out. So were all records so
 * far. */
static void revoke_durations(struct record_reader *reader) {
  struct history *history = reader->parser->history;
  struct event_times *times = &reader->parser->times;
  for (size_t i = 0; i < history->count; i++) {
    history->operations[i].outcome = OUTCOME_INFO;
    *history_change_answer(history, i) = (struct answer){.code = ANSWER_OTHER};
  }
  for (size_t i = 0; i < times->count; i++)
    if (times->all[i].time.is_duration)
      times->all[i].time = (struct written_time){0};
  reader->open_line = times->all->line;
}

/* Recorders write 0 or -1 for a return that never came. */
static bool never_returns(const struct timed_operation *operation) {
  const struct written_time *call = &operation->call_time, *end = &operation->return_time;
  if (!time_has_value(end) || end->is_duration)
    return !time_has_value(end) || end->whole < 0;
  return (end->whole == 0 || end->whole == -1) && end->billionths == 0 && end->form != TIME_OF_DAY &&
         call->whole + (call->billionths > 0) > end->whole;
}

/* Sets the times, and makes the outcome unknown if the operation never returned. */
static int read_times(struct record_reader *reader, struct timed_operation *operation) {
  const bool has_return = reader->roles[FIELD_RETURN]->json.data,
             counts_back = has_return && !reader->roles[FIELD_CALL]->json.data;
  if (has_return && !reader->has_return && reader->has_duration)
    revoke_durations(reader);
  reader->has_return |= has_return;
  reader->has_duration |= !reader->has_return && reader->roles[FIELD_DURATION]->json.data;
  if (read_time(reader, counts_back ? FIELD_DURATION : FIELD_CALL, &operation->call_time) != 0 ||
      read_time(reader, reader->has_return ? FIELD_RETURN : FIELD_DURATION, &operation->return_time) != 0)
    return ERR_BAD_INPUT;
  if (!time_has_value(&operation->call_time) || (counts_back && never_returns(operation)))
    return missing_call_time(reader);
  if (!never_returns(operation))
    return 0;
  if (operation->outcome != OUTCOME_INFO && reader->open_line == 0)
    reader->open_line = reader->place.line;
  operation->outcome = OUTCOME_INFO;
  return 0;
}

/* In a member named "timeout", 1 may be a duration, so it counts only if the user has assigned the role. */
static bool marks_unknown(const struct field *field) {
  if (text_equal(field->json, text_of("1")))
    return field->is_renamed || !strcasestr(field->path.data, "timeout");
  return text_equal(field->json, text_of("true"));
}

/* No other built-in model has a function of the model posix. */
static bool is_posix_error(const struct record_reader *reader, struct text error) {
  return !reader->is_for_program &&
         model_checks_error(&model_table[MODEL_POSIX], without_quotes(reader->roles[FIELD_F]->json), error);
}

static int read_outcome(struct record_reader *reader, enum known_function function, enum outcome *outcome) {
  const struct field *type = reader->roles[FIELD_TYPE];
  const struct text error = reader->roles[FIELD_ERROR]->json;
  const bool has_error =
      !spells_zero(error) && !has_word(" ok false nil <nil> none null ", without_quotes(error));
  *outcome = OUTCOME_OK;
  if (marks_unknown(reader->roles[FIELD_UNKNOWN])) {
    *outcome = OUTCOME_INFO;
  } else if (!spells_null(type->json)) {
    const int named = outcome_named(type->json);
    if (named < 0)
      return foreign_defect(
          reader->name, reader->place, reader->error,
          "the outcome %s is not ok, fail or info; if \"%s\" is not an outcome, pass --member %s=" NAME_IGNORED,
          excerpt_of(type->json).text, excerpt_of(type->path).text, shell_word(type->path.data));
    *outcome = (enum outcome)named;
  } else if (error.data && (is_model_error(error) || is_posix_error(reader, error))) {
    *outcome = OUTCOME_FAIL;
  } else if (has_error && function_forms[function].result == RESULT_VALUE && spells_absence(error) &&
             error_meaning_given(&reader->options->dialect.errors, error) == MEANS_UNSTATED) {
    static const struct field not_found = {.json = TEXT("false")};
    reader->roles[FIELD_FOUND] = &not_found;
  } else if (has_error) {
    *outcome = OUTCOME_INFO;
    reader->error_line = reader->error_line ?: reader->place.line;
  }
  return 0;
}

/* A flag that denies a transaction's commit does not tell an abort from a timeout, unless the user gave it
 * its role. */
static int read_commit_flag(struct record_reader *reader, enum outcome *outcome) {
  reader->roles[FIELD_SUCCESS] = &no_field;
  for (const struct field *flag = reader->fields.all;
       *outcome == OUTCOME_OK && flag < reader->fields.all + reader->fields.count; flag++) {
    const bool means_abort = has_word(" aborted abort failed rolled_back ", flag->path),
               is_flag = flag->role == FIELD_SUCCESS ||
                         (flag->role == FIELD_OTHER && (means_abort || has_word(" committed ", flag->path)));
    if (!is_flag || !has_word(means_abort ? " true 1 " : " false 0 ", flag->json))
      continue;
    if (!flag->is_renamed)
      return foreign_defect(
          reader->name, reader->place, reader->error,
          "this transaction did not commit; pass --member %s=success if such a one never takes effect, or else record a \"type\" of fail or info",
          shell_word(flag->path.data));
    *outcome = OUTCOME_FAIL;
  }
  return 0;
}

/* A plain read or write cannot be refused. If its flag is always false, the recorder does not set it. */
static void note_plain_success(struct record_reader *reader) {
  const struct field *success = reader->roles[FIELD_SUCCESS];
  if (spells_null(success->json) || success->is_renamed)
    return;
  if (!has_word(" false 0 ", success->json))
    reader->has_success = true;
  else if (reader->unclear_failure.code == 0)
    foreign_defect(
        reader->name, reader->place, &reader->unclear_failure,
        "it is unclear why \"%s\" is false; pass --member %s=type if the outcome is unknown, or give it "
        "the role found if there was no value, or " NAME_IGNORED,
        excerpt_of(success->path).text, shell_word(success->path.data));
}

/* Returns true if the "value" of a transaction includes what it read, because no other member can have that.
 */
static bool has_results_in_steps(const struct record_reader *reader) {
  const struct field *value = reader->roles[FIELD_VALUE];
  for (const struct field *field = reader->fields.all; field < reader->fields.all + reader->fields.count;
       field++)
    if ((field->role == FIELD_OTHER || field->role == FIELD_RESULT) && strchr("[{", *field->json.data))
      return false;
  return !value->name.is_argument && is_transaction(value->json);
}

/* Sets the argument and the result. The "value" of a function without an argument may be its result. */
static void find_values(const struct record_reader *reader, enum known_function function,
                        struct text *argument, struct text *result) {
  const struct function_form *form = &function_forms[function];
  *argument = reader->roles[FIELD_VALUE]->json;
  *result = reader->roles[FIELD_RESULT]->json;
  if (function == FUNCTION_OTHER) {
    if (!argument->data && is_transaction(*result))
      *argument = *result;
    else if ((spells_null(*result) || spells_acknowledgement(*result)) && has_results_in_steps(reader))
      *result = *argument;
  } else if (!form->takes_value) {
    const bool is_result = form->result != RESULT_OF_WRITE && argument->data && spells_null(*result) &&
                           !reader->roles[FIELD_VALUE]->name.is_argument;
    *result = is_result ? *argument : *result;
    if (is_result || spells_zero(*argument))
      *argument = (struct text){0};
  }
}

static void append_values(struct record_reader *reader, enum known_function function, enum outcome outcome) {
  const struct function_form *form = &function_forms[function];
  const struct field *const *roles = reader->roles;
  struct text argument, result, success = roles[FIELD_SUCCESS]->json, found = roles[FIELD_FOUND]->json;
  find_values(reader, function, &argument, &result);
  /* With positional arguments, the first is the expected value of a cas, but the value of a write. */
  if (function != FUNCTION_CAS && form->takes_value && roles[FIELD_EXPECTED]->is_renamed &&
      spells_zero(argument) && !spells_zero(roles[FIELD_EXPECTED]->json))
    member_append(&reader->invocation, text_of("value"), roles[FIELD_EXPECTED]->json);
  else
    member_append_argument(&reader->invocation, function, roles[FIELD_EXPECTED]->json, argument);
  if (outcome != OUTCOME_OK) {
    member_append(&reader->completion, text_of("error"), roles[FIELD_ERROR]->json);
    if (function == FUNCTION_OTHER && (is_transaction(result) || log_has_entries(result)))
      member_append(&reader->completion, text_of("value"), result);
    /* Any other failure has no result, so the parser reports one as an unused member. */
    else if (outcome == OUTCOME_FAIL && !roles[FIELD_RESULT]->is_renamed &&
             !spells_zero(roles[FIELD_RESULT]->json))
      member_append(&reader->completion, roles[FIELD_RESULT]->path, roles[FIELD_RESULT]->json);
    return;
  }

  if (success.data && has_word(" read get write put append ", form->name)) {
    note_plain_success(reader);
    success = roles[FIELD_SUCCESS]->is_renamed ? success : (struct text){0};
  } else if (form->result == RESULT_VALUE && !found.data) {
    found = success;
  }
  member_append_result(&reader->completion, function, result_of_members(function, result, success, found),
                       roles[FIELD_VERSION]->json);
}

/* Appends the member that has the role as the "value", or else the whole request or response. */
static void append_whole(const struct record_reader *reader, enum field_role role, struct bytes *out) {
  struct bytes object = {0};
  for (size_t i = 0; i < reader->fields.count && !reader->roles[role]->json.data; i++) {
    const struct field *field = &reader->fields.all[i];
    if ((role == FIELD_VALUE ? field->name.is_of_input : field->name.is_of_output) &&
        !(field->is_renamed && field->role == FIELD_IGNORED))
      member_append(&object, text_of(strchr(field->path.data, '.') + 1), field->json);
  }
  if (object.size > 0) {
    object.data[0] = '{';
    bytes_append_u8(&object, '}');
  }
  member_append(out, text_of("value"), object.size > 0 ? text_of_bytes(&object) : reader->roles[role]->json);
  bytes_free(&object);
}

static void append_for_program(struct record_reader *reader, enum outcome outcome) {
  append_whole(reader, FIELD_VALUE, &reader->invocation);
  if (outcome == OUTCOME_OK)
    append_whole(reader, FIELD_RESULT, &reader->completion);
  else
    member_append(&reader->completion, text_of("error"), reader->roles[FIELD_ERROR]->json);
}

/* Passes the members without a role on, so that the parser reports them. */
static void append_others(struct record_reader *reader) {
  for (size_t i = 0; i < reader->fields.count; i++) {
    const struct field *field = &reader->fields.all[i];
    if (field->role == FIELD_OTHER && !field->name.is_of_output)
      member_append(&reader->invocation, field->path, field->json);
    if (field->role == FIELD_OTHER && !field->name.is_of_input)
      member_append(&reader->completion, field->path, field->json);
  }
}

static bool add_plain(const struct record_reader *reader, enum known_function function,
                      const struct timed_operation *operation) {
  const unsigned further = 1u << FIELD_OTHER | 1u << FIELD_ERROR | 1u << FIELD_NODE | 1u << FIELD_EXPECTED |
                           1u << FIELD_SUCCESS | 1u << FIELD_FOUND | 1u << FIELD_VERSION;
  struct text key = {0}, argument, result;
  if (function == FUNCTION_OTHER || operation->outcome != OUTCOME_OK)
    return false;
  for (const struct field *field = reader->fields.all; field < reader->fields.all + reader->fields.count;
       field++) {
    if ((further >> field->role & 1) || (field->role == FIELD_KEY && key.data))
      return false;
    key = field->role == FIELD_KEY ? field->json : key;
  }
  find_values(reader, function, &argument, &result);
  return interval_add_plain(reader->parser, operation, key, argument, result);
}

/* Most errors repeat, so the last one that is no result is remembered. */
static bool may_be_result(struct record_reader *reader, enum known_function function) {
  const struct text error = reader->roles[FIELD_ERROR]->json;
  const uint64_t sum = checksum_fold(function, error.data, error.size);
  if (!error.data || sum == reader->plain_errors[function])
    return false;
  const bool may = error_may_be_result(&reader->options->dialect.errors, function, error);
  reader->plain_errors[function] = may ? 0 : sum;
  return may;
}

static int add_record(struct record_reader *reader) {
  if (assign_roles(reader) != 0)
    return ERR_BAD_INPUT;
  const struct text process = reader->roles[FIELD_PROCESS]->json;
  struct text name = function_renamed(&reader->options->dialect, reader->roles[FIELD_F]->json);
  if (!name.data && is_transaction(reader->roles[FIELD_VALUE]->json))
    name = text_of(TRANSACTION_FUNCTION);
  if (!name.data)
    return missing(reader, FIELD_F, "function");
  if (text_equal(name, text_of(NAME_IGNORED)))
    return 0;
  const enum known_function function = reader->is_for_program ? FUNCTION_OTHER : function_named(name);
  struct timed_operation operation = {
      .process = spells_null(process) ? (struct text){0} : process, .function = name, .place = reader->place};
  if (read_outcome(reader, function, &operation.outcome) != 0 || read_times(reader, &operation) != 0)
    return ERR_BAD_INPUT;
  if (operation.outcome == OUTCOME_INFO && may_be_result(reader, function)) {
    operation.may_be_result = !never_returns(&operation);
    if (!operation.may_be_result) /* A result needs its time. */
      reader->roles[FIELD_ERROR] = &no_field;
  }
  if (function == FUNCTION_OTHER && !reader->is_for_program &&
      is_transaction(reader->roles[FIELD_VALUE]->json) && read_commit_flag(reader, &operation.outcome) != 0)
    return ERR_BAD_INPUT;
  if (add_plain(reader, function, &operation))
    return 0;
  bytes_clear(&reader->invocation);
  bytes_clear(&reader->completion);
  member_append_key(&reader->invocation, &reader->fields);
  member_append(&reader->completion, text_of("node"), reader->roles[FIELD_NODE]->json);
  if (reader->is_for_program)
    append_for_program(reader, operation.outcome);
  else
    append_values(reader, function, operation.outcome);
  append_others(reader);
  operation.invocation = text_of_bytes(&reader->invocation);
  operation.completion = text_of_bytes(&reader->completion);
  return interval_add(reader->parser, &operation);
}

/* ---- The file ---- */

struct record_reader *records_open(struct parser *parser, const struct read_options *options) {
  struct record_reader *reader = xmalloc(sizeof *reader);
  *reader = (struct record_reader){.name = parser->name,
                                   .options = options,
                                   .parser = parser,
                                   .error = parser->error,
                                   .is_for_program = model_is_program(text_of(options->model))};
  bytes_reserve(&reader->completion, 1); /* An empty completion is not an absent one. */
  interval_begin(parser, ORDER_OF_RECORDS);
  return reader;
}

/* The parser takes any other object as a header, or skips it. */
void records_add(struct record_reader *reader, struct text line, struct text_place place) {
  struct fields *fields = &reader->fields;
  if (reader->error->code != 0)
    return;
  reader->place = place;
  const struct name_map *renames = &reader->options->dialect.members;
  if (!fields_read(fields, line, renames, NAMES_OF_RECORDS))
    foreign_defect(reader->name, place, reader->error, "the record is not valid JSON%s",
                   conversion_advice(line));
  else if (fields_may_be_record(fields))
    add_record(reader);
  else if (!fields_are_operation(fields) && fields_hold_operation(fields, renames))
    foreign_defect(reader->name, place, reader->error, ENCLOSED_OPERATION);
  else if (reader->parser->history->header.data ||
           !memmem(line.data, line.size, "\"history\"", strlen("\"history\"")))
    interval_add_other(reader->parser, text_of("{}"), place);
  else
    interval_add_other(reader->parser, line, place);
}

bool records_add_if_plain(struct record_reader *reader, struct text line, struct text_place place) {
  if (reader->error->code != 0 ||
      !fields_read(&reader->fields, line, &reader->options->dialect.members, NAMES_OF_RECORDS) ||
      !fields_are_record(&reader->fields))
    return false;
  reader->place = place;
  add_record(reader);
  return true;
}

int records_finish(struct record_reader *reader, struct foreign *foreign) {
  if (reader->has_success && reader->unclear_failure.code != 0)
    return error_set(reader->error, ERR_BAD_INPUT, "%s", reader->unclear_failure.message);
  if (!reader->has_return && !reader->has_duration)
    return missing(reader, FIELD_RETURN, "return time");
  if (reader->error_line != 0)
    warnings_add(&foreign->warnings, WARNING_ASSUMED_OUTCOME,
                 "%s:%" PRIu32
                 ": operations with an error were taken to have an unknown outcome; add a \"type\" of "
                 "ok or fail where it is known",
                 reader->name, reader->error_line);
  if (reader->open_line != 0)
    warnings_add(&foreign->warnings, WARNING_ASSUMED_OUTCOME,
                 "%s:%" PRIu32 ": operations without a return time have an unknown outcome, so their "
                 "results were not checked; a \"type\" of info confirms that",
                 reader->name, reader->open_line);
  if (foreign->text_line != 0)
    warnings_add(&foreign->warnings, WARNING_SKIPPED_LINES,
                 "%s:%" PRIu32 ": this line is not an operation and was skipped", reader->name,
                 foreign->text_line);
  foreign->text_line = 0;
  return 0;
}

void records_close(struct record_reader *reader) {
  if (!reader)
    return;
  fields_free(&reader->fields);
  bytes_free(&reader->invocation);
  bytes_free(&reader->completion);
  free(reader);
}

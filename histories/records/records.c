#include "histories/records/records.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "histories/foreign/etcd/etcd.h"
#include "histories/records/intervals.h"

/* ---- Detection ---- */

static bool is_of_nemesis(const struct fields *fields) {
  return is_nemesis(without_quotes(fields_get(fields, FIELD_PROCESS)));
}

static bool is_invocation(const struct fields *fields) {
  for (size_t i = 0; i < fields->count; i++)
    if (fields->all[i].role == FIELD_TYPE && has_word(" invoke ", without_quotes(fields->all[i].json)))
      return true;
  return false;
}

static bool has_request(const struct fields *fields) {
  for (size_t i = 0; i < fields->count; i++) {
    const struct field *field = &fields->all[i];
    if (field_is_of_input(field->path) || has_word(" input ", field->path) ||
        ((field->role == FIELD_F || field->role == FIELD_TYPE) &&
         function_named(without_quotes(field->json)) != FUNCTION_OTHER))
      return true;
  }
  return false;
}

bool fields_are_record(const struct fields *fields) {
  const bool is_of_client = fields_get(fields, FIELD_RETURN).data &&
                            (fields_get(fields, FIELD_PROCESS).data || fields_get(fields, FIELD_VALUE).data);
  return fields_get(fields, FIELD_CALL).data && (has_request(fields) || is_of_client) &&
         !is_of_nemesis(fields);
}

/* Returns FORMAT_LINES if an invocation comes first. */
static enum history_format recognise(struct text lines, const struct name_map *members) {
  enum history_format format = FORMAT_ANY;
  struct fields fields = {0};
  struct bytes line = {0};
  for (size_t at = 0; at < lines.size && format == FORMAT_ANY; at += line.size + 1) {
    const char *begin = lines.data + at, *newline = memchr(begin, '\n', lines.size - at);
    bytes_clear(&line);
    bytes_append(&line, begin, newline ? (size_t)(newline - begin) : lines.size - at);
    *bytes_reserve(&line, 1) = '\0';
    fields_read(&fields, text_of_bytes(&line), members, NAMES_OF_RECORDS);
    if (is_invocation(&fields) && !is_of_nemesis(&fields))
      format = FORMAT_LINES;
    else if (etcd_is_operation(text_of_bytes(&line)))
      format = FORMAT_ETCD;
    else if (fields_are_record(&fields))
      format = FORMAT_RECORDS;
  }
  bytes_free(&line);
  fields_free(&fields);
  return format;
}

enum history_format records_recognise(struct text lines, const struct name_map *members) {
  const enum history_format format = recognise(lines, members);
  return format == FORMAT_LINES ? FORMAT_ANY : format;
}

bool records_are_ruled_out(struct text lines, const struct name_map *members) {
  return recognise(lines, members) == FORMAT_LINES;
}

/* ---- The roles of a record's members ---- */

struct record_reader {
  const char *name;
  const struct read_options *options;
  struct fields fields;
  struct text_place place;
  struct field roles[FIELD_ROLES]; /* The member that has each role in the current record; zeroed if none */
  struct bytes invocation, completion;
  struct intervals intervals;
  /* A flag such as "ok" on a plain read or write: whether it was ever true, and its first false. */
  bool has_success;
  struct error unclear_failure;
  bool has_return;
  bool is_for_program; /* A user's model gets requests and responses whole, as in Porcupine. */
  uint32_t error_line; /* The first record whose error was taken for an unknown outcome, or 0 */
  uint32_t open_line;  /* The first record whose return time was taken for an unknown outcome, or 0 */
  struct error *error;
};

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
    if (fields->all[i].role == FIELD_KEY && has_word(" key ", last_name(fields->all[i].path)))
      return true;
  return false;
}

/* Corrects a role that the member's name suggests too weakly. */
static enum field_role role_in_record(const struct fields *fields, const struct field *field) {
  if (field->is_renamed)
    return field->role;
  if (field->role == FIELD_KEY && field_is_of_output(field->path))
    return FIELD_OTHER;
  if (field->role == FIELD_RESULT && has_word(" result ", field->path) &&
      !fields_get(fields, FIELD_TYPE).data && has_word(" ok fail info timeout ", without_quotes(field->json)))
    return FIELD_TYPE;
  if (field->role == FIELD_KEY && !has_word(has_key(fields) ? " key " : " k ", last_name(field->path)))
    return FIELD_OTHER;
  if (field->role == FIELD_TYPE && has_word(" type ", last_name(field->path)) &&
      outcome_named(field->json) < 0)
    return FIELD_F;
  return field->role;
}

/* Removes the guesses that only make sense for the built-in models. */
static enum field_role role_for_program(const struct field *field) {
  const enum field_role role = field->role;
  if (field->is_renamed)
    return role;
  if (field_is_of_input(field->path))
    return role == FIELD_F || role == FIELD_KEY ? role : FIELD_IGNORED;
  if (field_is_of_output(field->path))
    return role == FIELD_UNKNOWN ? role : FIELD_IGNORED;
  if (role == FIELD_VALUE)
    return has_word(" value input arg args argument ", field->path) ? role : FIELD_OTHER;
  return role >= FIELD_EXPECTED && role <= FIELD_FOUND ? FIELD_OTHER : role;
}

static bool precedes(const struct field *field, const struct field *other) {
  if (field->is_renamed != other->is_renamed)
    return field->is_renamed;
  if (field->role == FIELD_F)
    return has_word(" f ", field->path) && !has_word(" f ", other->path);
  if (field->role == FIELD_PROCESS)
    return has_word(" process client clientid client_id ", field->path);
  return field->role != FIELD_CALL && field->role != FIELD_RETURN && spells_zero(other->json) &&
         !spells_null(field->json);
}

static int assign_roles(struct record_reader *reader) {
  memset(reader->roles, 0, sizeof reader->roles);
  for (size_t i = 0; i < reader->fields.count; i++) {
    struct field *field = &reader->fields.all[i];
    field->role = role_in_record(&reader->fields, field);
    if (reader->is_for_program)
      field->role = role_for_program(field);
    struct field *holder = &reader->roles[field->role];
    if (field->role == FIELD_OTHER || field->role == FIELD_IGNORED || field->role == FIELD_TIME ||
        field->role == FIELD_KEY)
      continue;
    if (!holder->json.data || precedes(field, holder))
      *holder = *field;
    else if (!precedes(holder, field) && !text_equal(holder->json, field->json))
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

static int read_time(const struct record_reader *reader, enum field_role role, long double *time) {
  const struct field *field = &reader->roles[role];
  const struct text number = without_quotes(field->json);
  char *end;
  *time = strtold(number.data, &end);
  if (number.size > 0 && end == number.data + number.size &&
      (role == FIELD_RETURN ? !isnan(*time) : fabsl(*time) < INT64_MAX))
    return 0;
  return foreign_defect(reader->name, reader->place, reader->error,
                        "the time \"%s\" is %s; write it as a number below 2^63, such as nanoseconds",
                        excerpt_of(field->path).text, excerpt_of(field->json).text);
}

/* Sets the times, and makes the outcome unknown if the operation never returned. */
static int read_times(struct record_reader *reader, struct timed_operation *operation) {
  if (spells_null(reader->roles[FIELD_CALL].json))
    return missing(reader, FIELD_CALL, "call time");
  const struct field *call = &reader->roles[FIELD_CALL];
  if (reader->intervals.operations.size == 0)
    reader->intervals.unit_ns = field_time_unit_ns(call->path);
  reader->intervals.has_points |= memchr(call->json.data, '.', call->json.size) != NULL;
  operation->return_time = INT64_MAX;
  reader->has_return |= reader->roles[FIELD_RETURN].json.data != NULL;
  if (read_time(reader, FIELD_CALL, &operation->call_time) != 0 ||
      (!spells_null(reader->roles[FIELD_RETURN].json) &&
       read_time(reader, FIELD_RETURN, &operation->return_time) != 0))
    return ERR_BAD_INPUT;
  const bool is_early = operation->return_time < operation->call_time;
  if (is_early && operation->return_time != 0 && operation->return_time != -1)
    return foreign_defect(
        reader->name, reader->place, reader->error,
        "the operation returns before it is called; take both times from one monotonic clock");
  if (!is_early && operation->return_time < INT64_MAX)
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
         model_checks_error(&model_table[MODEL_POSIX], without_quotes(reader->roles[FIELD_F].json), error);
}

static int read_outcome(struct record_reader *reader, enum known_function function, enum outcome *outcome) {
  const struct field *type = &reader->roles[FIELD_TYPE];
  const struct text error = reader->roles[FIELD_ERROR].json;
  const bool has_error =
      !spells_zero(error) && !has_word(" ok false nil <nil> none null ", without_quotes(error));
  *outcome = OUTCOME_OK;
  if (marks_unknown(&reader->roles[FIELD_UNKNOWN])) {
    *outcome = OUTCOME_INFO;
  } else if (!spells_null(type->json)) {
    const int named = outcome_named(type->json);
    if (named < 0)
      return foreign_defect(
          reader->name, reader->place, reader->error,
          "the outcome %s is not ok, fail or info; if \"%s\" is not an outcome, pass --member %s=" NAME_IGNORED,
          excerpt_of(type->json).text, excerpt_of(type->path).text, shell_word(type->path.data));
    *outcome = (enum outcome)named;
  } else if (is_model_error(error) || is_posix_error(reader, error)) {
    *outcome = OUTCOME_FAIL;
  } else if (has_error && function_forms[function].result == RESULT_VALUE && spells_absence(error)) {
    reader->roles[FIELD_FOUND].json = text_of("false");
  } else if (has_error) {
    *outcome = OUTCOME_INFO;
    reader->error_line = reader->error_line ?: reader->place.line;
  }
  return 0;
}

/* A plain read or write cannot be refused. If its flag is always false, the recorder does not set it. */
static void note_plain_success(struct record_reader *reader) {
  const struct field *success = &reader->roles[FIELD_SUCCESS];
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

static void append_values(struct record_reader *reader, enum known_function function, enum outcome outcome) {
  const struct function_form *form = &function_forms[function];
  const struct field *roles = reader->roles;
  struct text argument = roles[FIELD_VALUE].json, result = roles[FIELD_RESULT].json,
              success = roles[FIELD_SUCCESS].json, found = roles[FIELD_FOUND].json;
  if (!form->takes_value && function != FUNCTION_OTHER) {
    const struct text path = roles[FIELD_VALUE].path;
    const bool is_result = form->result != RESULT_OF_WRITE && argument.data && spells_null(result) &&
                           !field_is_of_input(path) && !has_word(" input in arg args argument ", path);
    result = is_result ? argument : result;
    if (is_result || spells_zero(argument))
      argument = (struct text){0};
  }
  /* With positional arguments, the first is the expected value of a cas, but the value of a write. */
  if (function != FUNCTION_CAS && form->takes_value && roles[FIELD_EXPECTED].is_renamed &&
      spells_zero(argument) && !spells_zero(roles[FIELD_EXPECTED].json))
    member_append(&reader->invocation, text_of("value"), roles[FIELD_EXPECTED].json);
  else
    member_append_argument(&reader->invocation, function, roles[FIELD_EXPECTED].json, argument);
  if (outcome != OUTCOME_OK) {
    member_append(&reader->completion, text_of("error"), roles[FIELD_ERROR].json);
    /* A failure has no result, so the parser reports one as an unused member. */
    if (outcome == OUTCOME_FAIL && !roles[FIELD_RESULT].is_renamed && !spells_zero(roles[FIELD_RESULT].json))
      member_append(&reader->completion, roles[FIELD_RESULT].path, roles[FIELD_RESULT].json);
    return;
  }

  if (has_word(" read get write put append ", form->name)) {
    note_plain_success(reader);
    success = roles[FIELD_SUCCESS].is_renamed ? success : (struct text){0};
  } else if (form->result == RESULT_VALUE && !found.data) {
    found = success;
  }
  member_append_result(&reader->completion, function, result_of_members(function, result, success, found),
                       roles[FIELD_VERSION].json);
}

/* Appends the member that has the role as the "value", or else the whole request or response. */
static void append_whole(const struct record_reader *reader, enum field_role role,
                         bool (*is_inside)(struct text path), struct bytes *out) {
  struct bytes object = {0};
  for (size_t i = 0; i < reader->fields.count && !reader->roles[role].json.data; i++) {
    const struct field *field = &reader->fields.all[i];
    if (is_inside(field->path) && !(field->is_renamed && field->role == FIELD_IGNORED))
      member_append(&object, text_of(strchr(field->path.data, '.') + 1), field->json);
  }
  if (object.size > 0) {
    object.data[0] = '{';
    bytes_append_u8(&object, '}');
  }
  member_append(out, text_of("value"), object.size > 0 ? text_of_bytes(&object) : reader->roles[role].json);
  bytes_free(&object);
}

static void append_for_program(struct record_reader *reader, enum outcome outcome) {
  append_whole(reader, FIELD_VALUE, field_is_of_input, &reader->invocation);
  if (outcome == OUTCOME_OK)
    append_whole(reader, FIELD_RESULT, field_is_of_output, &reader->completion);
  else
    member_append(&reader->completion, text_of("error"), reader->roles[FIELD_ERROR].json);
}

/* Passes the members without a role on, so that the parser reports them. */
static void append_others(struct record_reader *reader) {
  for (size_t i = 0; i < reader->fields.count; i++) {
    const struct field *field = &reader->fields.all[i];
    if (field->role == FIELD_OTHER && !field_is_of_output(field->path))
      member_append(&reader->invocation, field->path, field->json);
    if (field->role == FIELD_OTHER && !field_is_of_input(field->path))
      member_append(&reader->completion, field->path, field->json);
  }
}

static int add_record(struct record_reader *reader) {
  if (assign_roles(reader) != 0)
    return ERR_BAD_INPUT;
  const struct text name = function_renamed(&reader->options->dialect, reader->roles[FIELD_F].json),
                    process = reader->roles[FIELD_PROCESS].json;
  if (!name.data)
    return missing(reader, FIELD_F, "function");
  if (text_equal(name, text_of(NAME_IGNORED)))
    return 0;
  const enum known_function function = reader->is_for_program ? FUNCTION_OTHER : function_named(name);
  struct timed_operation operation = {.process = spells_null(process) ? (struct text){0} : process,
                                      .needs_process =
                                          function == FUNCTION_ACQUIRE || function == FUNCTION_RELEASE,
                                      .place = reader->place};
  if (read_outcome(reader, function, &operation.outcome) != 0 || read_times(reader, &operation) != 0)
    return ERR_BAD_INPUT;
  bytes_clear(&reader->invocation);
  bytes_clear(&reader->completion);
  bytes_append_format(&reader->invocation, ",\"f\":\"%.*s\"", (int)name.size, name.data);
  bytes_append(&reader->completion, reader->invocation.data, reader->invocation.size);
  member_append_key(&reader->invocation, &reader->fields);
  member_append(&reader->completion, text_of("node"), reader->roles[FIELD_NODE].json);
  if (reader->is_for_program)
    append_for_program(reader, operation.outcome);
  else
    append_values(reader, function, operation.outcome);
  append_others(reader);
  operation.invocation = text_of_bytes(&reader->invocation);
  operation.completion = text_of_bytes(&reader->completion);
  intervals_add(&reader->intervals, operation);
  return 0;
}

/* ---- The file ---- */

/* Adds a record, or copies any other object to `out`, where the parser takes it as a header or skips it. */
static int add_line(struct record_reader *reader, struct text line, struct foreign *out) {
  struct fields *fields = &reader->fields;
  if (!fields_read_repaired(fields, &line, &reader->options->dialect.members, NAMES_OF_RECORDS))
    return foreign_defect(reader->name, reader->place, reader->error, "the record is not valid JSON");
  const bool is_timed_call =
      fields_get(fields, FIELD_F).data && fields_get(fields, FIELD_CALL).data && !is_of_nemesis(fields);
  if (is_timed_call || has_request(fields) || fields_are_record(fields))
    return add_record(reader);
  if (out->lines.size > 0 || !memmem(line.data, line.size, "\"history\"", strlen("\"history\"")))
    line = text_of("{}");
  foreign_add_line(out, line, reader->place);
  return 0;
}

static int finish(struct record_reader *reader, struct foreign *out) {
  if (reader->has_success && reader->unclear_failure.code != 0)
    return error_set(reader->error, ERR_BAD_INPUT, "%s", reader->unclear_failure.message);
  if (!reader->has_return)
    return missing(reader, FIELD_RETURN, "return time");
  if (reader->error_line != 0)
    warnings_add(&out->warnings,
                 "%s:%" PRIu32
                 ": operations with an error were taken to have an unknown outcome; add a \"type\" of "
                 "ok or fail where it is known",
                 reader->name, reader->error_line);
  if (reader->open_line != 0)
    warnings_add(&out->warnings,
                 "%s:%" PRIu32 ": operations without a return time have an unknown outcome, so their "
                 "results were not checked; a \"type\" of info confirms that",
                 reader->name, reader->open_line);
  const struct spare_uses spares = intervals_write(&reader->intervals, out);
  if (spares.overlap.line != 0)
    warnings_add(&out->warnings,
                 "%s:%" PRIu32 ": this operation touches or overlaps another one of its process, and was "
                 "taken to be concurrent with it; a finer clock would order them",
                 reader->name, spares.overlap.line);
  if (spares.needed.line == 0 || model_traits(text_of(reader->options->model))->is_ownerless)
    return 0;
  return foreign_defect(
      reader->name, spares.needed, reader->error,
      "the holder of the lock is unclear, because this operation has no process or overlaps "
      "another one of its process; pass --model mutex to check without holders");
}

int records_translate(const char *name, const struct read_options *options, struct foreign *foreign,
                      struct error *error) {
  struct record_reader reader = {.name = name,
                                 .options = options,
                                 .error = error,
                                 .is_for_program =
                                     text_equal(text_of(options->model), text_of(PROGRAM_MODEL_NAME))};
  struct foreign out = {
      .format = FORMAT_RECORDS, .torn_line = foreign->torn_line, .unordered_line = foreign->unordered_line};
  const struct text_place *places = (const struct text_place *)(const void *)foreign->places.data;
  int result = 0;
  for (size_t i = 0, at = 0; at < foreign->lines.size && result == 0; i++) {
    const char *line = (const char *)foreign->lines.data + at;
    const size_t size = (size_t)((const char *)memchr(line, '\n', foreign->lines.size - at) - line);
    reader.place = places[i];
    result =
        read_budget_check(options->budget, name, error) ?: add_line(&reader, text_make(line, size), &out);
    at += size + 1;
  }
  if (result == 0 && foreign->lines.size > 0)
    result = finish(&reader, &out);
  if (foreign->text_line != 0)
    warnings_add(&out.warnings, "%s:%" PRIu32 ": this line is not an operation and was skipped", name,
                 foreign->text_line);
  foreign_free(foreign);
  *foreign = out;
  intervals_free(&reader.intervals);
  fields_free(&reader.fields);
  bytes_free(&reader.invocation);
  bytes_free(&reader.completion);
  return result;
}

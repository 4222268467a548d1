#include "histories/dialect/census.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "histories/arena.h"

/* Beyond this number of names, members are tracked only if their name suggests a key or a value. */
#define MEMBERS_MAX 64u
#define MEMBERS_SHOWN 8u

/* Line numbers are those of the first such line, or 0. */
struct unused_member {
  struct text name;
  enum field_role role; /* What its name suggests */
  uint64_t line;
  struct text first_value;
  bool varies;
  uint64_t argument_line;    /* An invocation that has this member but not the argument that it needs */
  uint64_t read_result_line; /* The completion of a read that has this member but no result */
  uint64_t
      write_result_line;   /* The completion of a write where this member is more than an acknowledgement */
  bool is_beside_result;   /* True if it occurs on a read that has a result */
  size_t invocations;      /* Number of invocations that have it */
  uint64_t condition_line; /* A write other than a cas that has it as an expected value */
  struct bytes keys;       /* Array of struct text: its value for each invocation */
  bool names_node, names_process, marks_final; /* By its name */
  struct bytes places; /* The same for the reads if it may name a node, or for all if it may name a process */
  struct bytes results; /* The same for the completions of writes, if its name suggests a value */
};

/* An invocation that needs an argument and has no "value". */
struct bare_invocation {
  size_t position;
  uint64_t line;
};

static enum known_function function_of(const struct operation *operation) {
  return function_named(operation->arguments->function);
}

static bool is_read(enum known_function function) {
  return function_forms[function].result == RESULT_VALUE || function_forms[function].result == RESULT_FLAG;
}

static bool suggests_value(enum field_role role) {
  return role == FIELD_VALUE || (role >= FIELD_RESULT && role <= FIELD_FOUND);
}

static bool suggests_circumstance(enum field_role role) {
  return role != FIELD_OTHER && role != FIELD_KEY && role != FIELD_TYPE && role != FIELD_UNKNOWN &&
         role != FIELD_ERROR && !suggests_value(role);
}

/* ---- Columns: arrays of struct text with one entry for each operation, which may end early ---- */

static void column_set(struct bytes *column, const struct history *history, const struct operation *operation,
                       struct text json) {
  const size_t offset = (size_t)(operation - history->operations) * sizeof json;
  while (column->size <= offset)
    bytes_append(column, &(struct text){0}, sizeof json);
  memcpy(column->data + offset, &json, sizeof json);
}

/* Returns a copy of full length that the history owns. */
static struct text *column_keep(const struct bytes *column, struct history *history) {
  struct text *values = history_allocate(history, history->count * sizeof *values);
  assert(column->size > 0 && column->size <= history->count * sizeof *values);
  memset(values, 0, history->count * sizeof *values);
  return memcpy(values, column->data, column->size);
}

/* ---- Collecting ---- */

void census_add_line(struct census *census, struct history *history, const struct census_line *line) {
  const struct operation *operation = line->operation;
  if (line->is_invocation) {
    const char initial = *operation->arguments->function.data;
    census->has_add |= (initial == 'a' || initial == 'b' || initial == 'i') &&
                       has_word(" add broadcast incr ", operation->arguments->function);
    const struct bare_invocation bare = {(size_t)(operation - history->operations), line->number};
    if (!line->has_value && function_forms[function_of(operation)].takes_value)
      bytes_append(&census->bare_invocations, &bare, sizeof bare);
    return;
  }
  if (!operation->arguments->key.data && !spells_null(line->key)) {
    column_set(&census->late_keys, history, operation, history_text(history, line->key.data, line->key.size));
    if (census->late_key_line == 0 && operation->outcome == OUTCOME_OK && !spells_zero(line->key))
      census->late_key_line = line->number;
  }
  const bool has_result = operation_output(operation).data != NULL;
  if (operation->outcome != OUTCOME_OK || (has_result && census->has_result) ||
      !is_read(function_of(operation)))
    return;
  census->has_result |= has_result;
  census->has_null_result |= line->has_value && !has_result;
  if (!line->has_value && !history->header.data)
    column_set(&census->bare_results, history, operation, text_of("null"));
  if (!line->has_value && census->bare_result_line == 0)
    census->bare_result_line = line->number;
}

static struct unused_member *find_member(struct census *census, struct history *history, struct text name) {
  for (size_t i = 0; i < census->member_count; i++)
    if (text_equal(census->members[i].name, name))
      return &census->members[i];
  enum field_role role = field_role_guessed(name);
  if (has_word(" return ", name)) /* A line has only one time. */
    role = FIELD_RESULT;
  if (census->member_count >= (role == FIELD_KEY || suggests_value(role) ? 2 * MEMBERS_MAX : MEMBERS_MAX))
    return NULL;
  ARRAY_MAKE_ROOM(census->members, census->member_count, census->member_capacity);
  census->members[census->member_count] =
      (struct unused_member){.name = history_copy_text(history, name.data, name.size),
                             .role = role,
                             .marks_final = has_word(FINAL_MEMBERS, name),
                             .names_node = field_may_name_node(name),
                             .names_process = field_may_name_process(name)};
  return &census->members[census->member_count++];
}

static void note_on_invocation(struct unused_member *member, struct history *history,
                               const struct census_line *line, struct text json) {
  const struct arguments *arguments = line->operation->arguments;
  const struct text input = operation_input(line->operation);
  const enum known_function function = function_of(line->operation);
  member->invocations++;
  if (member->condition_line == 0 && member->role == FIELD_EXPECTED && !spells_zero(json) &&
      !has_word(" from ", member->name) && has_word(" write put delete ", arguments->function))
    member->condition_line = line->number;
  if (member->argument_line == 0 && function_forms[function].takes_value &&
      (!input.data || (function == FUNCTION_CAS && *input.data != '[')))
    member->argument_line = line->number;
  const size_t offset = (size_t)(line->operation - history->operations) * sizeof json;
  if (member->keys.size > offset || (member->keys.size < offset && member->role != FIELD_KEY))
    return;
  column_set(&member->keys, history, line->operation, history_text(history, json.data, json.size));
}

static void note_on_read(struct unused_member *member, const struct census_line *line, struct text json) {
  const struct text result = operation_output(line->operation);
  const bool wants_flag = function_forms[function_of(line->operation)].result == RESULT_FLAG;
  if (wants_flag ? spells_flag(result) : result.data != NULL)
    member->is_beside_result = true;
  else if (member->read_result_line == 0 && !spells_absence(json) && !spells_acknowledgement(json) &&
           (wants_flag || (member->role != FIELD_SUCCESS && member->role != FIELD_FOUND)))
    member->read_result_line = line->number;
}

static void note_on_write(struct unused_member *member, struct history *history,
                          const struct census_line *line, struct text json) {
  const struct operation *operation = line->operation;
  const enum known_function function = function_of(operation);
  const bool confirms = text_equal(json, text_of("true")) && !function_may_return(function, RETURNS_CHANGED);
  if (member->write_result_line == 0 && function_forms[function].returns != 0 && !confirms &&
      !spells_acknowledgement(json) && !text_equal(json, operation_input(operation)) &&
      !text_equal(json, operation_output(operation)))
    member->write_result_line = line->number;
  if (suggests_value(member->role) && function_forms[function].returns != 0)
    column_set(&member->results, history, operation, history_text(history, json.data, json.size));
}

/* Nodes matter only for the reads of a set or a counter, at the level eventual. */
static bool may_be_place(const struct census *census, const struct history *history,
                         const struct unused_member *member, const struct operation *operation) {
  if (member->names_process)
    return history->lacks_invocations && history->sessionless_line != 0;
  return member->names_node &&
         (census->has_add || conventions_name_eventual(&history->conventions, history->model) ||
          text_begins(operation_output(operation), text_of("["))) &&
         operation->node == NO_NODE && function_of(operation) == FUNCTION_READ;
}

void census_add_member(struct census *census, struct history *history, const struct census_line *line,
                       struct text name, struct text json) {
  struct unused_member *member = spells_null(json) ? NULL : find_member(census, history, name);
  if ((member ? member->marks_final : has_word(FINAL_MEMBERS, name)) &&
      has_word(" true 1 yes ", without_quotes(json)))
    history->operations[line->operation - history->operations].is_final = true;
  if (member && may_be_place(census, history, member, line->operation))
    column_set(&member->places, history, line->operation, history_text(history, json.data, json.size));
  if (!member || suggests_circumstance(member->role) ||
      (member->role == FIELD_ERROR && line->operation->outcome != OUTCOME_OK))
    return;
  if (member->line == 0) {
    member->line = line->number;
    member->first_value = history_copy_text(history, json.data, json.size);
  }
  member->varies |= !text_equal(json, member->first_value);
  if (line->is_invocation)
    note_on_invocation(member, history, line, json);
  else if (line->operation->outcome == OUTCOME_OK && is_read(function_of(line->operation)))
    note_on_read(member, line, json);
  else if (line->operation->outcome == OUTCOME_OK)
    note_on_write(member, history, line, json);
}

/* ---- Values under other names ---- */

static void __attribute__((format(printf, 2, 3))) object(struct history *history, const char *format, ...) {
  struct error objection;
  va_list arguments;
  va_start(arguments, format);
  text_vformat(objection.message, sizeof objection.message, format, arguments);
  va_end(arguments);
  if (!history->objection)
    history->objection = history_copy_text(history, objection.message, strlen(objection.message)).data;
}

/* Turns the objection into a candidate, so that the history is refused only if the verdict depends on it. */
static void defer_objection(struct history *history, enum candidate_kind kind, struct text *values,
                            bool is_likely) {
  assert(history->objection);
  history_add_candidate(history, kind, values, is_likely, history->objection);
  history->objection = NULL;
}

/* Returns the member's values as results. A write that lacks it returns null, if its function has it
 * elsewhere. */
static struct text *results_of(const struct unused_member *member, struct history *history) {
  struct text *results = column_keep(&member->results, history);
  bool has_it[KNOWN_FUNCTIONS] = {false};
  for (size_t i = 0; i < history->count; i++)
    has_it[function_of(&history->operations[i])] |= results[i].data != NULL;
  for (size_t i = 0; i < history->count; i++)
    if (!results[i].data && history->operations[i].outcome == OUTCOME_OK &&
        has_it[function_of(&history->operations[i])])
      results[i] = text_of("null");
  return results;
}

/* Returns the role of a member without which the history must not be checked, or FIELD_OTHER. Sets `line` to
 * a line that shows it. */
static enum field_role needed_role(const struct census *census, const struct unused_member *member,
                                   uint64_t *line) {
  *line = member->argument_line;
  if (*line != 0 && (member->role == FIELD_VALUE || member->role == FIELD_EXPECTED))
    return member->role;
  const bool is_only_result = member->role == FIELD_OTHER && !census->has_result && member->invocations == 0;
  *line = member->read_result_line;
  if (*line != 0 && !member->is_beside_result && (suggests_value(member->role) || is_only_result))
    return FIELD_RESULT;
  *line = member->write_result_line;
  if (*line == 0 || !suggests_value(member->role) ||
      (member->invocations > 0 && member->role != FIELD_RESULT))
    return FIELD_OTHER;
  return member->role == FIELD_SUCCESS || member->role == FIELD_FOUND ? member->role : FIELD_RESULT;
}

static void object_to_members(const struct census *census, struct history *history) {
  struct bytes names = {0}, flags = {0};
  uint64_t first = UINT64_MAX, line;
  size_t count = 0, needed = 0;
  const struct unused_member *of_writes = NULL;
  for (size_t i = 0; i < census->member_count && count < MEMBERS_SHOWN; i++) {
    const struct unused_member *member = &census->members[i];
    if (member->condition_line != 0)
      object(history,
             "line %" PRIu64
             ": this write has an expected value, which only a cas can have; record it as a cas, "
             "or use --member to give that value the role result or " NAME_IGNORED,
             member->condition_line);
    const enum field_role role = needed_role(census, member, &line);
    if (role != FIELD_OTHER && line < first)
      first = line;
    needed += role != FIELD_OTHER;
    if (role != FIELD_OTHER && line == member->write_result_line && member->argument_line == 0 &&
        (member->read_result_line == 0 || member->is_beside_result))
      of_writes = member;
    if (role == FIELD_OTHER && (member->role != FIELD_KEY || member->keys.size == 0))
      continue;
    bytes_append_format(&names, "%s\"%s\"", count++ ? ", " : "", excerpt_of(member->name).text);
    bytes_append_format(&flags, " --member %s=%s", shell_word(member->name.data),
                        field_role_name(role ?: FIELD_KEY));
  }
  const bool can_defer = needed == 1 && of_writes && !history->objection;
  if (first != UINT64_MAX)
    object(history,
           "line %" PRIu64
           ": a part of the operation seems to be in %s, which Assay does not read; pass%s, or "
           "give a member that does not matter the role " NAME_IGNORED,
           first, (const char *)names.data, (const char *)flags.data);
  if (can_defer)
    defer_objection(history, CANDIDATE_RESULT, results_of(of_writes, history), true);
  bytes_free(&names);
  bytes_free(&flags);
}

/* ---- Missing values ---- */

/* Returns the first invocation whose argument the history does not supply in another way, or NULL. */
static const struct bare_invocation *find_bare(const struct census *census, const struct history *history) {
  const struct bare_invocation *all =
      (const struct bare_invocation *)(const void *)census->bare_invocations.data;
  const size_t count = census->bare_invocations.size / sizeof *all;
  for (size_t i = 0; i < count; i++) {
    const struct operation *operation = &history->operations[all[i].position];
    const struct text result = operation_output(operation);
    const bool is_in_result = operation->outcome == OUTCOME_OK && result.data && !spells_flag(result) &&
                              !spells_acknowledgement(result) &&
                              function_may_return(function_of(operation), RETURNS_WRITTEN);
    if (function_of(operation) == FUNCTION_LAPSE ? !model_traits(history->model)->is_ownerless
                                                 : operation->outcome != OUTCOME_FAIL && !is_in_result)
      return &all[i];
  }
  return NULL;
}

/* Returns the name of a member that occurs where the line has no value, or NULL. */
static const char *find_substitute(const struct census *census, uint64_t line) {
  for (size_t i = 0; i < census->member_count; i++) {
    const struct unused_member *member = &census->members[i];
    if (member->role == FIELD_OTHER && (member->argument_line == line || member->read_result_line == line))
      return member->name.data;
  }
  return NULL;
}

static void object_to_missing(const struct census *census, struct history *history, uint64_t line,
                              const char *what) {
  object(history,
         "line %" PRIu64
         ": \"value\" is missing, so the %s of the operation is unknown; if it has another name, "
         "pass --member %s=value; if the recorder omits null, pass --missing-is-null",
         line, what, shell_word(find_substitute(census, line) ?: "NAME"));
}

static bool stores_values(const struct history *history) {
  for (size_t i = 0; i < history->count; i++)
    if (history->operations[i].outcome == OUTCOME_OK &&
        function_forms[function_of(&history->operations[i])].takes_value)
      return true;
  return false;
}

/* A set may be recorded with its elements as keys. Each key then holds null or nothing. */
static bool has_elements_as_keys(const struct history *history) {
  for (size_t i = 0; i < history->count; i++) {
    const struct arguments *arguments = history->operations[i].arguments;
    if (!arguments->key.data || operation_input(&history->operations[i]).data ||
        !has_word(" add remove contains ", arguments->function))
      return false;
  }
  return true;
}

static void conclude_missing(const struct census *census, struct history *history, const char *name,
                             enum omission omission) {
  const struct bare_invocation *bare = find_bare(census, history);
  const uint64_t result_line = census->bare_result_line;
  const bool is_usual = history->header.data && (census->has_result || history->conventions.is_of_run);
  if (bare && ((omission == OMISSION_UNEXPLAINED && !has_elements_as_keys(history)) ||
               find_substitute(census, bare->line))) {
    object_to_missing(census, history, bare->line, "argument");
    return;
  }
  /* A recorder that omits null has other results, and never an explicit null. */
  if (census->bare_results.size > 0 &&
      (census->has_null_result || (!census->has_result && stores_values(history)))) {
    object_to_missing(census, history, result_line, "result");
    defer_objection(history, CANDIDATE_UNRECORDED, column_keep(&census->bare_results, history), false);
  }
  if (bare || (result_line != 0 && !is_usual))
    warnings_add(&history->warnings, WARNING_MISSING_VALUE,
                 "%s:%" PRIu64 ": \"value\" is missing and was read as null; --missing-is-null confirms that",
                 name, bare ? bare->line : result_line);
}

/* ---- Keys under other names ---- */

struct first_use {
  uint64_t number, partner;
};

/* Returns true if `number` was first used with another partner. */
static bool changes_partner(struct hash_table *uses, uint64_t number, uint64_t partner) {
  const size_t known = uses->count;
  struct first_use *use = hash_table_add(uses, sizeof *use, number);
  if (uses->count > known)
    use->partner = partner;
  return use->partner != partner;
}

/* Returns true if a member's values can be keys: they identify neither the operation nor its process. */
static bool behaves_like_key(const struct unused_member *member, const struct history *history) {
  const struct text *keys = (const struct text *)(const void *)member->keys.data;
  if (member->keys.size != history->count * sizeof *keys)
    return false;
  struct hash_table by_key = {0}, by_process = {0};
  bool is_independent = false;
  for (size_t i = 0; i < history->count; i++) {
    const uint64_t process = (uint64_t)history->operations[i].process;
    is_independent |= changes_partner(&by_key, keys[i].number, process);
    is_independent |= changes_partner(&by_process, process, keys[i].number);
  }
  const bool repeats = by_key.count > 1 && by_key.count < history->count;
  hash_table_free(&by_key, sizeof(struct first_use));
  hash_table_free(&by_process, sizeof(struct first_use));
  return repeats && is_independent;
}

static void add_key_candidate(struct history *history, struct text name, struct text *keys, bool is_likely) {
  const char *word = shell_word(name.data);
  if (history->objection)
    return;
  object(history,
         "the verdict depends on whether the member \"%s\" is a key; pass --member %s=key if it is, or "
         "--member %s=" NAME_IGNORED,
         name.data, word, word);
  defer_objection(history, CANDIDATE_KEY, keys, is_likely);
}

/* Only a user's model knows which members matter and which functions have values. */
static bool is_for_program(const struct history *history) {
  return model_is_program(history->model);
}

static bool needs_key(const struct operation *operation) {
  if (operation->outcome == OUTCOME_INFO)
    return !has_word(" read get exists contains ", operation->arguments->function);
  return operation_observes_state(operation);
}

/* Gives the operations the keys that only their completions have. Keys that never repeat may be receipts. */
static void conclude_late_keys(const struct census *census, struct history *history, const char *name) {
  struct text *keys = column_keep(&census->late_keys, history);
  const struct operation *keyless = NULL;
  struct text any = {0};
  struct hash_table distinct = {0};
  size_t count = 0;
  bool has_early_keys = false;
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    has_early_keys |= operation->arguments->key.data != NULL;
    count += keys[i].data != NULL;
    any = any.data ? any : keys[i];
    if (keys[i].data)
      hash_table_add(&distinct, sizeof(uint64_t), checksum(keys[i].data, keys[i].size));
    else if (!keyless && !operation->arguments->key.data && needs_key(operation))
      keyless = operation;
  }
  const bool is_single = distinct.count == 1,
             never_repeats = distinct.count == count && !census->is_key_named;
  hash_table_free(&distinct, sizeof(uint64_t));
  if (!has_early_keys && (is_single ? keyless != NULL : never_repeats && !is_for_program(history))) {
    warnings_add(&history->warnings, WARNING_UNUSED_KEY,
                 "%s:%" PRIu64 ": only completions have the member \"key\", and the check does not use it",
                 name, census->late_key_line);
    if (!is_single)
      add_key_candidate(history, text_of("key"), keys, !keyless);
  } else if (keyless) {
    object(history,
           "line %" PRIu64 ": only the completion has a key, and the operation of index %" PRIu64
           " has none; name each key in the invocation, or pass --member key=" NAME_IGNORED,
           census->late_key_line, keyless->invoke_index);
  } else {
    for (size_t i = 0; i < history->count; i++)
      if (keys[i].data)
        history_change_arguments(history, i)->key = keys[i];
      else if (history->operations[i].outcome == OUTCOME_INFO && !history->operations[i].arguments->key.data)
        history_change_arguments(history, i)->key = any; /* An unanswered read must not count as an object. */
  }
}

static void conclude_unused(const struct census *census, struct history *history, const char *name) {
  struct bytes names = {0};
  uint64_t line = 0;
  size_t count = 0;
  for (size_t i = 0; i < census->member_count; i++) {
    const struct unused_member *member = &census->members[i];
    const bool may_be_key =
        member->role == FIELD_KEY ? member->keys.size > 0 : behaves_like_key(member, history);
    if (may_be_key)
      add_key_candidate(history, member->name, column_keep(&member->keys, history),
                        has_word(" k key obj object reg register ", member->name));
    const bool is_constant = !member->varies && member->invocations == history->count;
    if (member->line == 0 || (is_constant && !suggests_value(member->role)))
      continue;
    line = line ?: member->line;
    if (count++ < MEMBERS_SHOWN)
      bytes_append_format(&names, "%s\"%s\"", names.size ? ", " : "", excerpt_of(member->name).text);
  }
  if (count > 0 && is_for_program(history))
    object(
        history,
        "line %" PRIu64
        ": the model would not see %s; record arguments and results in \"value\", or pass --member NAME=ROLE with the role key, value, result or " NAME_IGNORED,
        line, (const char *)names.data);
  else if (count > 0)
    warnings_add(&history->warnings, WARNING_UNUSED_MEMBER,
                 "%s:%" PRIu64
                 ": the check does not use the member%s %s%s; --member NAME=ROLE assigns a role, such "
                 "as key, value, result or " NAME_IGNORED,
                 name, line, count > 1 ? "s" : "", (const char *)names.data,
                 count > MEMBERS_SHOWN ? " and others" : "");
  bytes_free(&names);
}

/* ---- Nodes and processes under other names ---- */

static void conclude_places(const struct census *census, struct history *history) {
  for (const struct unused_member *member = census->members; member < census->members + census->member_count;
       member++) {
    if (member->places.size == 0)
      continue;
    const char *word = shell_word(member->name.data),
               *role = field_role_name(member->names_process ? FIELD_PROCESS : FIELD_NODE);
    struct error refusal;
    error_set(
        &refusal, ERR_BAD_INPUT,
        "the verdict depends on whether the member \"%s\" names the %s; pass --member %s=%s if it does, or --member %s=" NAME_IGNORED,
        member->name.data, role, word, role, word);
    history_add_candidate(history, member->names_process ? CANDIDATE_PROCESS : CANDIDATE_NODE,
                          column_keep(&member->places, history), false, refusal.message);
  }
}

void census_conclude(const struct census *census, struct history *history, const char *name,
                     enum omission omission) {
  if (census->member_count > 0)
    conclude_places(census, history);
  if (census->late_key_line != 0)
    conclude_late_keys(census, history, name);
  if (!is_for_program(history))
    object_to_members(census, history);
  if (history->objection)
    return;
  if (omission != OMISSION_NULL && !is_for_program(history))
    conclude_missing(census, history, name, omission);
  conclude_unused(census, history, name);
}

void census_free(struct census *census) {
  for (size_t i = 0; i < census->member_count; i++) {
    bytes_free(&census->members[i].keys);
    bytes_free(&census->members[i].results);
    bytes_free(&census->members[i].places);
  }
  bytes_free(&census->bare_results);
  bytes_free(&census->late_keys);
  free(census->members);
  bytes_free(&census->bare_invocations);
  *census = (struct census){0};
}

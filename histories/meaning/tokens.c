/* tokens.c: decides whether the grants of a lock return tokens, and marks the calls that carry one. */
#include <ctype.h>
#include <stdio.h>

#include "histories/meaning/internal.h"

/* A value is a name if its process gets it this often. Twice also happens when a counter starts again. */
#define NAME_GRANTS 3
/* A string with this many hexadecimal digits is probably random, as a UUID is. */
#define RANDOM_DIGITS 24

#define INTEGERS_PER_TEXT 3 /* With more, the tokens have an order. */

/* An acquire or a release. */
struct lock_call {
  bool is_grant, is_release;
  struct call_content content;
  struct text value; /* The result of a grant or the argument of a release, if it has the form of a token */
  uint64_t sum;      /* The checksum of `value` */
  bool is_integer;
  bool is_positive;
  bool is_own_number; /* `value` is the number of the calling process */
};

/* An entry of the tables that find the first value of a key or of a process. */
struct first_value {
  uint64_t owner, sum;
  size_t grants;
  bool has_unknown_outcome; /* Only for a process */
};

struct last_receiver {
  uint64_t sum;
  int64_t process;
  size_t grants;
};

struct token_survey {
  const struct history *history;
  struct meaning *meaning;
  struct bytes canonical;      /* Scratch buffer */
  struct hash_table receivers; /* Of each value that a grant returned */
  struct hash_table keys, processes;
  struct value_set requested;   /* The arguments of the acquires */
  struct value_set passed_back; /* The values of the successful releases */

  /* The grants that returned a value */
  uint32_t example;
  size_t grants, integers, random_texts, bits, statuses, errors, echoes, own_numbers;
  size_t repeating_processes; /* They had NAME_GRANTS grants. */
  bool varies_in_key;
  bool varies_in_process; /* The successful releases count too. */
  bool is_shared;         /* A value went from a living process to another one. */

  /* The releases that have a value */
  size_t releases, granted_values, granted_texts, requested_values, own_number_releases;
  int64_t last_releaser;
  bool has_several_releasers;
};

bool spells_token(struct text json) {
  if (!json.data || spells_acknowledgement(json))
    return false;
  return *json.data == '"' || *json.data == '-' || isdigit((unsigned char)*json.data);
}

/* Returns true for the canonical text of an integer, or of a string of digits. Clients in JavaScript and
 * the gateway of etcd write 64-bit numbers as strings. */
static bool is_integer(struct text canonical) {
  const struct text digits = without_quotes(canonical);
  for (size_t i = *canonical.data == '-'; i < digits.size; i++)
    if (!isdigit((unsigned char)digits.data[i]))
      return false;
  return digits.size > 0;
}

static bool looks_random(struct text json) {
  size_t digits = 0;
  for (size_t i = 0; i < json.size; i++)
    digits += isxdigit((unsigned char)json.data[i]) != 0;
  return digits >= RANDOM_DIGITS;
}

static uint64_t sum_of(struct token_survey *survey, struct text json) {
  bytes_clear(&survey->canonical);
  canonical_append(json.data ? json : text_of("null"), &survey->canonical);
  return checksum(survey->canonical.data, survey->canonical.size);
}

static struct lock_call call_at(struct token_survey *survey, size_t position) {
  /* With this function, a result under another key is not an error. The user of the meaning reports it. */
  static const struct function any_write = {.effect = EFFECT_BLIND};
  const struct operation *operation = &survey->history->operations[position];
  const enum known_function function = function_named(operation->arguments->function);
  struct lock_call call = {.is_grant = function == FUNCTION_ACQUIRE && operation->outcome == OUTCOME_OK,
                           .is_release = function == FUNCTION_RELEASE};
  meaning_split(survey->meaning, operation, &any_write, &call.content, NULL);
  const struct text value = call.is_grant ? call.content.output : call.content.input;
  if ((!call.is_grant && !call.is_release) || !spells_token(value))
    return call;
  call.value = value;
  call.sum = sum_of(survey, value);
  const struct text canonical = text_of_bytes(&survey->canonical);
  char process[24];
  snprintf(process, sizeof process, "%lld", (long long)operation->process);
  call.is_integer = is_integer(canonical);
  call.is_positive = call.is_integer && *canonical.data != '-' && !text_equal(canonical, text_of("0"));
  call.is_own_number = text_equal(without_quotes(canonical), text_of(process));
  return call;
}

/* ---- Counting ---- */

static struct first_value *process_entry(struct token_survey *survey, int64_t process) {
  return hash_table_add(&survey->processes, sizeof(struct first_value), hash_word((uint64_t)process + 1));
}

static bool was_granted(const struct token_survey *survey, const struct lock_call *call) {
  return hash_table_find(&survey->receivers, sizeof(struct last_receiver), call->sum) != NULL;
}

/* Returns true if the grant has another value than the first one of the entry. */
static bool add_grant(struct first_value *first, const struct lock_call *call) {
  if (first->grants++ == 0)
    first->sum = call->sum;
  return first->sum != call->sum;
}

static void count_grant(struct token_survey *survey, uint32_t position, const struct lock_call *call) {
  const int64_t process = survey->history->operations[position].process;
  if (survey->grants++ == 0)
    survey->example = position;
  survey->integers += call->is_integer;
  survey->random_texts += looks_random(call->value);
  survey->bits += has_word(" 0 1 -1 ", without_quotes(call->value));
  survey->statuses += spells_http_status(call->value);
  survey->errors += !call->is_integer && spells_error(call->value);
  survey->echoes +=
      canonical_equal(call->value, call->content.input) || canonical_equal(call->value, call->content.key);
  survey->own_numbers += call->is_own_number;

  struct first_value *of_key =
      hash_table_add(&survey->keys, sizeof *of_key, sum_of(survey, call->content.key));
  survey->varies_in_key |= add_grant(of_key, call);
  struct first_value *of_process = process_entry(survey, process);
  survey->varies_in_process |= add_grant(of_process, call);
  survey->repeating_processes += of_process->grants == NAME_GRANTS;

  /* After an unknown outcome, a client continues as another process and keeps its name. */
  struct last_receiver *last = hash_table_add(&survey->receivers, sizeof *last, call->sum);
  if (last->grants++ > 0 && last->process != process)
    survey->is_shared |= !process_entry(survey, last->process)->has_unknown_outcome;
  last->process = process;
}

static void count_release(struct token_survey *survey, uint32_t position, const struct lock_call *call) {
  const struct operation *operation = &survey->history->operations[position];
  survey->has_several_releasers |= survey->releases > 0 && survey->last_releaser != operation->process;
  survey->last_releaser = operation->process;
  survey->releases++;
  survey->granted_values += was_granted(survey, call);
  survey->granted_texts += was_granted(survey, call) && !call->is_integer;
  survey->requested_values += value_set_has(&survey->requested, call->value);
  survey->own_number_releases += call->is_own_number;
  if (operation->outcome != OUTCOME_OK)
    return;
  value_set_add(&survey->passed_back, call->value);
  const struct first_value *of_process = process_entry(survey, operation->process);
  survey->varies_in_process |=
      of_process->grants > 0 && of_process->sum != call->sum && was_granted(survey, call);
}

static void count_calls(struct token_survey *survey) {
  const struct history *history = survey->history;
  for (uint32_t i = 0; i < history->count; i++) {
    const struct lock_call call = call_at(survey, i);
    if (history->operations[i].outcome == OUTCOME_INFO)
      process_entry(survey, history->operations[i].process)->has_unknown_outcome = true;
    if (call.is_grant && call.content.input.data)
      value_set_add(&survey->requested, call.content.input);
    if (call.is_grant && call.value.data)
      count_grant(survey, i, &call);
  }
  for (uint32_t i = 0; i < history->count; i++) {
    const struct lock_call call = call_at(survey, i);
    if (call.is_release && call.value.data)
      count_release(survey, i, &call);
  }
}

/* ---- Deciding ---- */

/* Returns true if the arguments of the releases are tokens. */
static bool releases_carry_tokens(const struct token_survey *survey) {
  const struct conventions *conventions = &survey->history->conventions;
  if (conventions->is_of_run)
    return survey->releases > 0;
  /* Both calls name the lock or the client, as in "acquire 2" and "release 2". */
  if (survey->requested_values == survey->releases)
    return false;
  /* A release names its process, whose number may also be a small token. */
  if (survey->own_number_releases == survey->releases &&
      (survey->has_several_releasers || survey->granted_values < survey->releases))
    return false;
  return survey->granted_values > 0 || conventions->returns[FUNCTION_ACQUIRE] != RETURNS_GUESSED;
}

/* Returns true if the grants return the holder: each process always gets and passes the same value. */
static bool are_names(const struct token_survey *survey) {
  const size_t values = survey->receivers.count;
  if (survey->varies_in_process)
    return false;
  if (survey->own_numbers == survey->grants)
    return true;
  /* Ids of sessions or nodes. They have the form of tokens, so several processes must keep theirs. */
  if (values >= 2 && survey->repeating_processes >= 2)
    return true;
  /* A word such as "alice" has to come back only once. */
  const bool are_words = survey->integers == 0 && survey->random_texts == 0;
  return are_words && values < survey->grants && !survey->is_shared;
}

/* Returns true if the grants return a constant, a flag or a status code. */
static bool are_confirmations(const struct token_survey *survey, bool is_passed_back) {
  const bool are_codes = survey->bits == survey->grants || survey->statuses == survey->grants;
  /* A run passes back whatever it gets, also the 1 of a client that only relays the answer of its server. */
  if (survey->history->conventions.is_of_run && is_passed_back)
    return are_codes ? survey->receivers.count == 1 : survey->integers == 0 && !survey->varies_in_key;
  return !is_passed_back && (are_codes || !survey->varies_in_key);
}

/* Returns RETURNS_GUESSED if the results are not tokens. */
static enum returns guess_tokens(const struct token_survey *survey, bool is_passed_back) {
  /* Earlier releases of Assay passed nothing back, and their runs keep their verdicts. */
  if (survey->history->conventions.is_of_run && !is_passed_back)
    return RETURNS_GUESSED;
  if (survey->echoes == survey->grants || are_names(survey) || are_confirmations(survey, is_passed_back))
    return RETURNS_GUESSED;
  /* A few of many random strings may have only digits. And a few malformed tokens among integers must not
   * hide the order of those. */
  const size_t texts = survey->grants - survey->integers - survey->errors;
  if (is_passed_back && survey->granted_texts > 0 && survey->integers <= INTEGERS_PER_TEXT * texts)
    return RETURNS_UNIQUE;
  return survey->integers > texts ? RETURNS_TOKEN : RETURNS_GUESSED;
}

static void mark_calls(struct token_survey *survey, enum returns meaning, bool with_releases) {
  for (size_t i = 0; i < survey->history->count; i++) {
    const struct lock_call call = call_at(survey, i);
    struct result_reading *reading = &survey->meaning->readings[i];
    if (!call.value.data || (meaning == RETURNS_TOKEN && !call.is_integer))
      continue;
    if (call.is_release) {
      /* A Go program writes 0 for a token that it did not set. */
      reading->has_token = with_releases && (!spells_zero(call.value) || was_granted(survey, &call));
      continue;
    }
    const bool is_passed_back = value_set_has(&survey->passed_back, call.value);
    reading->has_token = call.is_integer || is_passed_back || !spells_error(call.value);
    reading->is_sure_grant = is_passed_back || (call.is_integer ? call.is_positive : reading->has_token);
  }
}

/* A 0 or a negative number may report a refusal, but not if its process goes on to release the lock. */
static void mark_released_grants(struct token_survey *survey) {
  struct open_grant {
    uint64_t owner;
    struct result_reading *reading;
  };
  struct hash_table grants = {0}; /* By process and key */
  for (size_t i = 0; i < survey->history->count; i++) {
    const struct operation *operation = &survey->history->operations[i];
    if (operation->outcome != OUTCOME_OK)
      continue;
    const struct lock_call call = call_at(survey, i);
    const uint64_t owner = hash_word((uint64_t)operation->process) ^ sum_of(survey, call.content.key);
    struct open_grant *grant = hash_table_add(&grants, sizeof *grant, owner);
    if (call.is_release && grant->reading && grant->reading->has_token)
      grant->reading->is_sure_grant = true;
    grant->reading = call.is_grant ? &survey->meaning->readings[i] : NULL;
  }
  hash_table_free(&grants, sizeof(struct open_grant));
}

static void choose_tokens(struct token_survey *survey) {
  struct write_results *results = &survey->meaning->results[FUNCTION_ACQUIRE];
  const bool is_passed_back = releases_carry_tokens(survey);
  if (survey->history->conventions.returns[FUNCTION_ACQUIRE] == RETURNS_GUESSED) {
    const enum returns guess = guess_tokens(survey, is_passed_back);
    /* A note says that the values which a run passed back were not checked. */
    const bool needs_note = survey->history->conventions.is_of_run && is_passed_back;
    if (guess != RETURNS_GUESSED || needs_note)
      *results = (struct write_results){
          .meaning = guess ?: RETURNS_IGNORED, .is_guessed = true, .example = survey->example};
  }
  if (!returns_tokens(results->meaning))
    return;
  mark_calls(survey, results->meaning, is_passed_back);
  mark_released_grants(survey);
}

/* Returns ERR_BAD_INPUT if the user has declared tokens with an order, but none has one. */
static int check_declaration(const struct token_survey *survey, struct error *error) {
  struct write_results *results = &survey->meaning->results[FUNCTION_ACQUIRE];
  if (results->meaning != RETURNS_TOKEN || survey->integers > 0 || survey->grants == survey->errors)
    return 0;
  results->example = survey->example;
  return meaning_refuse_results(survey->history, survey->meaning, FUNCTION_ACQUIRE,
                                ", which is not an integer", RETURNS_UNIQUE, error);
}

int settle_tokens(const struct history *history, struct meaning *meaning, struct error *error) {
  const enum returns declared = history->conventions.returns[FUNCTION_ACQUIRE];
  if (meaning->model->kind != OBJECT_LOCK || (declared != RETURNS_GUESSED && !returns_tokens(declared)))
    return 0;
  struct token_survey survey = {.history = history, .meaning = meaning};
  count_calls(&survey);
  /* With declared tokens, releases may be the only calls that show any. */
  if (survey.grants > 0 || returns_tokens(declared))
    choose_tokens(&survey);
  const int status = check_declaration(&survey, error);
  bytes_free(&survey.canonical);
  hash_table_free(&survey.receivers, sizeof(struct last_receiver));
  hash_table_free(&survey.keys, sizeof(struct first_value));
  hash_table_free(&survey.processes, sizeof(struct first_value));
  value_set_free(&survey.requested);
  value_set_free(&survey.passed_back);
  return status;
}

#include "histories/dialect/errors.h"

#include <ctype.h>

#include "histories/arena.h"
#include "histories/jscan.h"

static const char *const meaning_names[ERROR_MEANINGS] = {[MEANS_UNSTATED] = "",
                                                          [MEANS_ABSENT] = "absent",
                                                          [MEANS_MISMATCH] = "mismatch",
                                                          [MEANS_NOTHING] = NAME_IGNORED};

enum error_meaning error_meaning_named(struct text name) {
  enum error_meaning meaning = MEANS_NOTHING;
  while (meaning != MEANS_UNSTATED && !text_equal(name, text_of(meaning_names[meaning])))
    meaning--;
  return meaning;
}

/* ---- Phrases ---- */

#define LETTERS_MAX 400

/* The letters and digits of an error in lower case, so that NotFound, not_found and "not found" are equal. */
struct spelling {
  char letters[LETTERS_MAX];
  bool begins_word[LETTERS_MAX + 1];
  size_t size;
  uint16_t words[LETTERS_MAX], word_count; /* Where each begins */
};

static bool is_letter(unsigned char byte) {
  return isalnum(byte) || byte >= 0x80;
}

static void spell(struct text error, struct spelling *spelling) {
  unsigned char last = ' ';
  spelling->size = spelling->word_count = 0;
  for (size_t i = 0; i < error.size && spelling->size < LETTERS_MAX; i++) {
    const unsigned char letter = (unsigned char)error.data[i];
    if (is_letter(letter)) {
      spelling->begins_word[spelling->size] = !is_letter(last) || (isupper(letter) && !isupper(last));
      if (spelling->begins_word[spelling->size])
        spelling->words[spelling->word_count++] = (uint16_t)spelling->size;
      spelling->letters[spelling->size++] = (char)tolower(letter);
    }
    i += letter == '\\';
    last = letter;
  }
  spelling->begins_word[spelling->size] = true;
}

/* "Leader not found" and "no node available" are not about the object. */
static bool has_other_subject(const struct spelling *error, size_t begin, size_t end) {
  size_t before = begin - (begin > 0), after = end + (end < error->size);
  while (!error->begins_word[before])
    before--;
  while (!error->begins_word[after])
    after++;
  return has_word(" leader primary master replica member peer node host server route session connection "
                  "lease transaction txn shard region group cluster bucket table database method command "
                  "class term epoch id checksum crc type protocol size length ",
                  text_make(error->letters + before, begin - before)) ||
         has_word(" available ", text_make(error->letters + end, after - end));
}

/* Returns where the letters of `phrase` end if the error has them at `at`, and otherwise 0. */
static size_t match_at(const struct spelling *error, size_t at, struct text phrase) {
  for (size_t i = 0; i < phrase.size; i++)
    if (is_letter((unsigned char)phrase.data[i]) &&
        (at == error->size || error->letters[at++] != (char)tolower((unsigned char)phrase.data[i])))
      return 0;
  return at;
}

/* Returns the number of letters of `phrase` if the error has them as whole words, and otherwise 0. */
static size_t match(const struct spelling *error, struct text phrase) {
  for (size_t i = 0; i < error->word_count; i++) {
    const size_t begin = error->words[i], end = match_at(error, begin, phrase);
    if (end > begin && error->begins_word[end] && !has_other_subject(error, begin, end))
      return end - begin;
  }
  return 0;
}

enum error_meaning error_meaning_given(const struct name_map *errors, struct text error) {
  enum error_meaning meaning = MEANS_UNSTATED;
  struct spelling spelling;
  size_t longest = 0;
  if (errors->count > 0)
    spell(error, &spelling);
  for (size_t i = 0; i < errors->count; i++) {
    const size_t size = match(&spelling, errors->all[i].theirs);
    meaning = size > longest ? error_meaning_named(errors->all[i].ours) : meaning;
    longest = size > longest ? size : longest;
  }
  return meaning;
}

/* ---- The meaning of one error ---- */

struct error_reading {
  enum error_meaning meaning;
  bool is_given, is_of_maelstrom;
  struct text phrase; /* The words that suggest the meaning */
};

static size_t pair_of(const char *letters) {
  return (size_t)(letters[0] & 31) << 5 | (size_t)(letters[1] & 31);
}

/* `phrases` ends with NULL. Their first two letters rule out most of them. */
static struct text find_phrase(const struct spelling *error, const char *const *phrases) {
  bool begins_word[32 * 32] = {false};
  for (size_t i = 0; i < error->word_count && error->words[i] + 1u < error->size; i++)
    begins_word[pair_of(error->letters + error->words[i])] = true;
  while (*phrases && !(begins_word[pair_of(*phrases)] && match(error, text_of(*phrases)) > 0))
    phrases++;
  return text_of(*phrases);
}

static struct error_reading suspect(struct text error) {
  /* clang-format off */
  static const char *const absent[] = {
      "key-not-found", "not-found", "node-does-not-exist", "does-not-exist", "doesnt-exist", "not-exist",
      "not-exists", "nonexistent", "not-present", "absent", "no-such-key", "no-such-file",
      "no-such-element", "no-such-object", "no-such-entity", "no-such-item", "no-key", "no-node",
      "no-value", "no-rows", "no-documents", "missing-key", "key-missing", "key-is-missing", "unknown-key",
      "key-error", "cache-miss", "redis-nil", "nil-reply", "nil-returned", "enoent", "queue-is-empty",
      "queue-empty", "empty-queue", "http-404", "status-404", "code-404", NULL};
  static const char *const mismatch[] = {
      "precondition-failed", "mismatch", "does-not-match", "doesnt-match", "did-not-match", "not-equal",
      "differs", "compare-failed", "comparison-failed", "cas-failed", "cas-failure", "cas-conflict",
      "condition-failed", "conditional-check-failed", "condition-not-met", "bad-version", "wrong-version",
      "version-conflict", "wrong-last-sequence", "wrong-value", "unexpected-value", "http-412",
      "status-412", "code-412", NULL};
  /* clang-format on */
  const struct text word = without_quotes(error);
  if (spells_absence(error) || has_word(" 404 ", word))
    return (struct error_reading){MEANS_ABSENT, .phrase = word};
  if (has_word(" 412 ", word))
    return (struct error_reading){MEANS_MISMATCH, .phrase = word};
  struct spelling spelling;
  spell(error, &spelling);
  struct text phrase = find_phrase(&spelling, absent);
  if (phrase.data)
    return (struct error_reading){MEANS_ABSENT, .phrase = phrase};
  phrase = find_phrase(&spelling, mismatch);
  return (struct error_reading){phrase.data ? MEANS_MISMATCH : MEANS_NOTHING, .phrase = phrase};
}

/* Maelstrom records [name, text], and its first versions [code, text]. Other systems have codes too. */
static struct error_reading read_error(const struct name_map *errors, struct text error) {
  const enum error_meaning given = error_meaning_given(errors, error);
  struct text items[2] = {error};
  if (given != MEANS_UNSTATED)
    return (struct error_reading){given, .is_given = true};
  jscan_items(error, items, 2);
  if (text_equal(items[0], text_of(KEY_DOES_NOT_EXIST)))
    return (struct error_reading){MEANS_ABSENT, .is_of_maelstrom = true, .phrase = without_quotes(items[0])};
  if (items[1].data && text_equal(items[0], text_of("\"precondition-failed\"")))
    return (struct error_reading){MEANS_MISMATCH, .is_of_maelstrom = true,
                                  .phrase = without_quotes(items[0])};
  if (items[1].data && has_word(" \"node-not-found\" ", items[0]))
    return (struct error_reading){MEANS_NOTHING};
  struct error_reading reading = suspect(error);
  const enum error_meaning coded = has_word(" 20 ", items[0]) ? MEANS_ABSENT : MEANS_MISMATCH;
  if (!items[1].data || !has_word(" 20 22 ", items[0]))
    return reading;
  return (struct error_reading){coded, .is_of_maelstrom = reading.meaning == coded, .phrase = items[0]};
}

/* Returns the result or the model's error that the meaning amounts to, or an absent text. */
static struct text result_of(enum known_function function, enum error_meaning meaning) {
  if (meaning == MEANS_MISMATCH && function == FUNCTION_CAS)
    return text_of("\"mismatch\"");
  if (meaning == MEANS_ABSENT && function == FUNCTION_CAS)
    return text_of(KEY_DOES_NOT_EXIST);
  if (meaning == MEANS_ABSENT && function_forms[function].result == RESULT_VALUE &&
      function != FUNCTION_GENERATE)
    return text_of("null");
  return (struct text){0};
}

bool error_may_be_result(const struct name_map *errors, enum known_function function, struct text error) {
  return result_of(function, MEANS_ABSENT).data &&
         result_of(function, read_error(errors, error).meaning).data;
}

/* ---- The history ---- */

void errors_take_result(struct history *history, size_t position, struct text result) {
  struct operation *operation = &history->operations[position];
  const bool is_null = spells_null(result);
  assert(operation->outcome != OUTCOME_OK && operation->complete_event != NO_EVENT);
  operation->was_failure = is_null && operation->outcome == OUTCOME_FAIL;
  operation->outcome = is_null ? OUTCOME_OK : OUTCOME_FAIL;
  const struct answer answer = {.code = is_null ? ANSWER_OK : ANSWER_REFUSED,
                                .value = is_null ? (struct text){0}
                                                 : history_text(history, result.data, result.size)};
  history_keep_answer(history, operation, &answer);
}

/* Only Maelstrom's workloads with keys define its errors. In others, a node passes on that of a service. */
static bool has_only_keys(const struct history *history) {
  for (const struct operation *at = history->operations; at < history->operations + history->count; at++)
    if (!has_word(" read write cas get put delete ", at->arguments->function))
      return false;
  return true;
}

/* The errors that only seem to be results. */
struct suspicion {
  struct text *results;
  const struct operation *example;
  struct bytes as_results, as_failures; /* The flags for both readings */
};

static void add_flags(struct suspicion *suspicion, struct error_reading reading) {
  struct error flag;
  error_set(&flag, ERR_BAD_INPUT, " --error %s=", shell_word(excerpt_of(reading.phrase).text));
  if (suspicion->as_results.size > 0 && strstr((const char *)suspicion->as_results.data, flag.message))
    return;
  bytes_append_format(&suspicion->as_results, "%s%s", flag.message, meaning_names[reading.meaning]);
  bytes_append_format(&suspicion->as_failures, "%s" NAME_IGNORED, flag.message);
}

static void add_suspect(struct suspicion *suspicion, struct history *history, size_t position,
                        struct text result) {
  if (!suspicion->results) {
    const size_t size = history->count * sizeof *suspicion->results;
    suspicion->results = memset(history_allocate(history, size), 0, size);
    suspicion->example = &history->operations[position];
  }
  suspicion->results[position] = result;
  history->operations[position].may_be_result = true;
}

static void add_candidate(const struct suspicion *suspicion, struct history *history) {
  struct error refusal;
  error_set(&refusal, ERR_BAD_INPUT,
            "the history is invalid if errors such as %s of %s are results; pass%s if they are, or%s",
            excerpt_of(operation_output(suspicion->example)).text,
            suspicion->example->arguments->function.data, (const char *)suspicion->as_results.data,
            (const char *)suspicion->as_failures.data);
  history_add_candidate(history, CANDIDATE_ERROR, suspicion->results, true, refusal.message);
}

void errors_conclude(struct history *history, const struct name_map *errors) {
  struct {
    uint32_t number; /* Of the error's text */
    struct error_reading reading;
  } recent[64] = {0};
  struct suspicion suspicion = {0};
  int has_keys = -1; /* Found on first use */
  for (size_t i = 0; i < history->count; i++) {
    const struct operation *operation = &history->operations[i];
    /* The reader of records has looked at its errors already. */
    const bool is_settled =
        operation->outcome == OUTCOME_OK || (history->format == FORMAT_RECORDS &&
                                             operation->outcome == OUTCOME_INFO && !operation->may_be_result);
    const struct text error = is_settled ? (struct text){0} : operation_output(operation);
    const enum known_function function =
        error.data ? function_named(operation->arguments->function) : FUNCTION_OTHER;
    if (!error.data || !result_of(function, MEANS_ABSENT).data)
      continue;
    const size_t slot = error.number % ARRAY_SIZE(recent);
    if (error.number == 0 || recent[slot].number != error.number)
      recent[slot].reading = read_error(errors, error);
    recent[slot].number = error.number;
    const struct error_reading reading = recent[slot].reading;
    const struct text result = result_of(function, reading.meaning);
    if (reading.is_given && reading.meaning == MEANS_NOTHING) /* An export then needs no flag. */
      history_change_answer(history, i)->value = text_of("\"" NAME_IGNORED "\"");
    /* A cas of unknown outcome may have met its own effect. The type of a record is often a guess. */
    const bool may_have_effect = function == FUNCTION_CAS && operation->outcome == OUTCOME_INFO &&
                                 history->format != FORMAT_RECORDS && !reading.is_given;
    const bool is_checked = operation->outcome == OUTCOME_FAIL && result.data &&
                            (text_equal(error, result) || (!reading.is_given && *error.data == '"' &&
                                                           operation_observes_state(operation)));
    if (!result.data || may_have_effect || is_checked)
      continue;
    if (reading.is_of_maelstrom && has_keys < 0)
      has_keys = has_only_keys(history);
    if (reading.is_given || (reading.is_of_maelstrom && has_keys)) {
      errors_take_result(history, i, result);
    } else {
      add_suspect(&suspicion, history, i, result);
      add_flags(&suspicion, reading);
    }
  }
  if (suspicion.results)
    add_candidate(&suspicion, history);
  bytes_free(&suspicion.as_results);
  bytes_free(&suspicion.as_failures);
}

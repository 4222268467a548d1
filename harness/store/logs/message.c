#include "harness/store/logs/message.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/process/panics.h"
#include "base/secrets/secrets.h"
#include "histories/histories.h"

#define SEPARATORS " \t\"',:;=()[]{}<>|"
#define BREAKS SEPARATORS "\r\n\033\\`*#"
#define DIGITS "0123456789"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LETTERS CAPITALS "abcdefghijklmnopqrstuvwxyz"
#define HASH_SIZE sizeof " #12345678"

static const char message_keys[] = " msg message level lvl severity levelname ";
/* These say when and where a line was logged, or which peer or request it concerns. */
static const char format_keys[] =
    " t ts time timestamp date asctime caller logger logger_name thread thread_name threadname "
    "ctx stacktrace host hostname node server instance peer leader member addr address id key ";
static const char date_words[] =
    " Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec AM PM UTC ";
static const char words_before_codes[] =
    " errno errcode error_code errorcode code sqlstate status signal http ";

struct reading {
  struct bytes words; /* Each follows a space. */
  bool awaits_code;   /* A number would be an error code. */
  bool has_message_key;
};

/* ---- Words ---- */

/* Returns true for a word such as ORA-00600 or E11000. E0102 is a level and a date. */
static bool is_code(const char *word, size_t size) {
  const size_t letters = strspn(word, CAPITALS), start = letters + (word[letters] == '-'),
               digits = strspn(word + start, DIGITS);
  return letters > 0 && start + digits == size && digits >= (letters > 1 ? 3 : 5) && digits <= 6;
}

/* Returns true for a word such as CRC32Mismatch. */
static bool is_name(const char *word) {
  const char *number = word + strspn(word, LETTERS), *rest = number + strspn(number, DIGITS);
  return isupper((unsigned char)*word) && isupper((unsigned char)*rest) &&
         strcspn(rest + 1, BREAKS CAPITALS) >= 4 && strspn(rest, LETTERS ".") == strcspn(rest, BREAKS);
}

static bool is_masked(const char *word, size_t size) {
  return memmem(word, size, SECRET_MASK, strlen(SECRET_MASK)) != NULL;
}

static bool varies(const char *word, size_t size) {
  const size_t letters = strspn(word, LETTERS);
  const bool is_pair = letters > 0 && word[letters] == '/' &&
                       letters + 1 + strspn(word + letters + 1, LETTERS) >= size; /* I/O */
  return strcspn(word, BREAKS DIGITS) < size || is_masked(word, size) ||
         (memchr(word, '/', size) && !is_pair) || (size > 7 && strspn(word, "abcdef") >= size) ||
         (isupper((unsigned char)*word) && has_word(date_words, text_make(word, size)));
}

static void add_word(struct reading *reading, const char *word, size_t size) {
  while (size > 1 && word[size - 1] == '.')
    size--;
  const bool is_stable = !varies(word, size) || is_code(word, size) || is_name(word) ||
                         (reading->awaits_code && size <= 6 && strspn(word, "-x" DIGITS CAPITALS) >= size);
  const size_t start = reading->words.size;
  bool has_content = false;
  bytes_append_u8(&reading->words, ' ');
  for (const unsigned char *at = (const unsigned char *)word; at < (const unsigned char *)word + size; at++) {
    /* A script without spaces, such as Chinese, has its numbers within a word. */
    const bool is_ideograph = *at >= 0xe3 && *at <= 0xef && at + 3 <= (const unsigned char *)word + size;
    bytes_append(&reading->words, at, is_stable ? 1 : 3 * (size_t)is_ideograph);
    has_content |= is_stable ? isalnum(*at) || *at >= 0x80 : is_ideograph;
  }
  if (!has_content)
    reading->words.size = start;
  reading->awaits_code = has_word(words_before_codes, text_make(word, size)) ||
                         (size == 5 && strncmp(word + 1, "rror ", 5) == 0 &&
                          !strchr(":[(", word[6 + strspn(word + 6, DIGITS)] ?: ' '));
}

/* Takes the word, separator or colour code at `at`, and returns its size. */
static size_t take_word(struct reading *reading, const char *at) {
  if (at[0] == '\033' && at[1] == '[') {
    const size_t end = 2 + strspn(at + 2, DIGITS ";");
    return end + (at[end] != '\0');
  }
  const size_t size = strcspn(at, BREAKS);
  if (size > 0)
    add_word(reading, at, size);
  return size ?: 1;
}

/* ---- Fields, as in JSON and logfmt ---- */

static size_t value_size(const char *value) {
  if (*value != '"')
    return strcspn(value, " \t,{}[]");
  size_t size = 1;
  while (value[size] != '\0' && value[size] != '"')
    size += value[size] == '\\' && value[size + 1] != '\0' ? 2 : 1;
  return size + (value[size] == '"');
}

static void add_value(struct reading *reading, const char *value, size_t size) {
  json_t *string = *value == '"' ? json_loadb(value, size, JSON_DECODE_ANY, NULL) : NULL;
  const char *at = string ? json_string_value(string) : value, *end = at + (string ? strlen(at) : size);
  while (at < end)
    at += take_word(reading, at);
  json_decref(string);
}

/* The last part decides, as in remote-peer-id or @timestamp. But error_id and its like name the error. */
static bool is_format_key(const char *key, size_t size) {
  if (size > 3 && has_word(" err eve mes msg ", text_make(key, 3)))
    return false;
  size_t start = size;
  while (start > 0 && isalnum((unsigned char)key[start - 1]))
    start--;
  return has_word(format_keys, text_make(key, size)) ||
         has_word(format_keys, text_make(key + start, size - start)) ||
         (size > 2 && key[size - 2] == 'I' && tolower((unsigned char)key[size - 1]) == 'd' &&
          islower((unsigned char)key[0]));
}

/* Takes KEY=VALUE or "KEY": VALUE, and returns its size, or 0 if there is none at `at`. */
static size_t take_field(struct reading *reading, const char *at, const char *match) {
  const char *key = at + (*at == '"'), *sign = *at == '"' ? "\":" : "=";
  const size_t key_size = strcspn(key, BREAKS), start = reading->words.size;
  if (key_size == 0 || strncmp(key + key_size, sign, strlen(sign)) != 0)
    return 0;
  const char *value = key + key_size + strlen(sign);
  /* After `"/a/file": `, a bare word continues a sentence. */
  value += *at == '"' && value[0] == ' ' && !isalpha((unsigned char)value[1]);
  const char *end = value + value_size(value);
  if (is_format_key(key, key_size) && !(match >= at && match < end))
    return (size_t)(end - at);
  if (has_word(message_keys, text_make(key, key_size)))
    reading->has_message_key |= tolower((unsigned char)*key) == 'm';
  else
    add_word(reading, key, key_size);
  reading->awaits_code |= *value != '"' && has_word(" err error ", text_make(key, key_size));
  const size_t after_key = reading->words.size;
  add_value(reading, value, (size_t)(end - value));
  if (reading->has_message_key && end > value && reading->words.size == after_key)
    reading->words.size = start;
  return (size_t)(end - at);
}

/* ---- Lines ---- */

/* Returns the size of a [thread] or a time zone at the start of a line, or 0. */
static size_t header_size(const char *at, const char *match) {
  size_t size = 1 + strcspn(at + 1, "] \"");
  if (*at == '[' && at[size] == ']')
    return at + size < match ? size : 0;
  size = strspn(at, CAPITALS);
  return (size == 3 || size == 4) && at[size - 1] == 'T' && at[size] == ' ' && at + size < match ? size : 0;
}

struct log_message log_message_of(const char *line, size_t match) {
  assert(match <= strlen(line));
  /* Stored classes come from lines that were cut without a mark. */
  const bool is_cut = strlen(line) == PANIC_LINE_SIZE - 1 && strcmp(line + PANIC_LINE_BYTES, CUT_MARK) == 0;
  char *whole = xstrdup(line);
  if (is_cut && match <= PANIC_LINE_BYTES)
    whole[PANIC_LINE_BYTES] = '\0';
  struct reading reading = {0};
  for (const char *at = whole; *at;) {
    const size_t header = reading.words.size == 0 ? header_size(at, whole + match) : 0;
    at += header ?: take_field(&reading, at, whole + match) ?: take_word(&reading, at);
  }
  free(whole);
  struct log_message message = {{0}};
  const char *words = (const char *)reading.words.data;
  size_t size = reading.words.size;
  if (size > sizeof message.text) {
    size = (size_t)((const char *)memrchr(words, ' ', sizeof message.text - HASH_SIZE) - words);
    snprintf(message.text + size, HASH_SIZE, "#%08x", (unsigned)checksum(words, reading.words.size));
    size++;
  }
  if (size > 0)
    memcpy(message.text, words + 1, size - 1);
  bytes_free(&reading.words);
  return message;
}

static void append_word(struct log_message *message, const char *word, size_t size) {
  const size_t length = strlen(message->text);
  snprintf(message->text + length, sizeof message->text - length, "%s%.*s", length > 0 ? " " : "", (int)size,
           word);
}

struct log_message log_words_of(const char *text) {
  struct log_message message = {{0}};
  for (size_t size; *(text += strspn(text, SEPARATORS)); text += size) {
    size = strcspn(text, SEPARATORS);
    if (strcspn(text, SEPARATORS DIGITS "/") < size || is_masked(text, size))
      continue;
    if (strlen(message.text) + size + 2 > sizeof message.text)
      break;
    append_word(&message, text, size);
  }
  return message;
}

/* ---- Comparisons ---- */

static struct text first_word(const char *words) {
  return text_make(words, strcspn(words, " "));
}

static const char *next_word(const char *words) {
  words += strcspn(words, " ");
  return words + strspn(words, " ");
}

bool log_message_matches(const char *pattern, const char *message) {
  /* reached[i] says that the pattern so far can cover the first i bytes of the message. */
  bool reached[sizeof(struct log_message)] = {true};
  const size_t size = strlen(message);
  if (size >= ARRAY_SIZE(reached) || !strchr(pattern, '*'))
    return strcmp(pattern, message) == 0;
  for (; *pattern; pattern = next_word(pattern)) {
    const bool is_any = text_equal(first_word(pattern), text_of("*"));
    for (size_t i = size + 1; i-- > 0;) {
      if (reached[i] && (is_any || text_equal(first_word(pattern), first_word(message + i))))
        reached[next_word(message + i) - message] = true;
      reached[i] &= is_any;
    }
  }
  return reached[size];
}

bool log_messages_merge(const char *first, const char *second, struct log_message *pattern) {
  size_t words = 0, different = 0;
  *pattern = (struct log_message){{0}};
  for (; *first && *second; first = next_word(first), second = next_word(second), words++) {
    const bool is_equal = text_equal(first_word(first), first_word(second));
    append_word(pattern, is_equal ? first : "*", is_equal ? first_word(first).size : 1);
    different += !is_equal;
  }
  return !*first && !*second && (different == 1 || 3 * different <= words);
}

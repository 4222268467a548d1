#include "base/secrets/secrets.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/secrets/shape.h"

#define FILE_VERSION 1
#define FILE_SIZE_MAX (1 << 20)
#define CODE_SIZE_MAX 20
#define PART_SIZE_MIN 12
#define EMBEDDED_SIZE_MIN 8 /* A shorter secret is masked only as a whole word. */
#define DISTINCT_WORD_SIZE_MIN 6
/* A log adds values up to these numbers of fingerprints, of which a value has about four. */
#define LOGGED_TOKENS_MAX 1024
#define LOGGED_PASSWORDS_MAX 4096

struct fingerprint {
  uint32_t size, head, hash;
  uint8_t scope; /* The smallest one in which it is masked */
  bool was_masked;
};

static uint32_t head_of(const struct secrets *secrets, const char *text) {
  static_assert(SECRET_SIZE_MIN >= sizeof(uint32_t), "every secret has a head");
  return (uint32_t)(le32_load(text) * (secrets->salt | 1) >> 48);
}

static uint32_t hash_of(const struct secrets *secrets, const char *text, size_t size) {
  return (uint32_t)checksum_fold(secrets->salt, text, size);
}

static struct fingerprint fingerprint_of(const struct secrets *secrets, struct text value,
                                         enum mask_scope scope) {
  return (struct fingerprint){value.size, head_of(secrets, value.data),
                              hash_of(secrets, value.data, value.size), (uint8_t)scope};
}

static bool precedes(const struct fingerprint *a, const struct fingerprint *b) {
  if (a->head != b->head)
    return a->head < b->head;
  if (a->size != b->size)
    return a->size < b->size;
  return a->hash < b->hash;
}

/* Returns the index of the first fingerprint that does not precede this one. */
static size_t place_of(const struct secrets *secrets, struct fingerprint print) {
  size_t low = 0, high = secrets->count;
  while (low < high) {
    const size_t middle = low + (high - low) / 2;
    if (precedes(&secrets->all[middle], &print))
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

/* Returns the set's entry for the same value, or NULL. */
static struct fingerprint *find(const struct secrets *secrets, struct fingerprint print) {
  const size_t place = place_of(secrets, print);
  return place < secrets->count && !precedes(&print, &secrets->all[place]) ? &secrets->all[place] : NULL;
}

/* ---- Adding ---- */

static void insert(struct secrets *secrets, struct fingerprint print) {
  assert(print.size >= SECRET_SIZE_MIN && print.head / 64 < ARRAY_SIZE(secrets->heads));
  struct fingerprint *known = find(secrets, print);
  if (known) {
    known->scope &= print.scope;
    return;
  }
  const size_t place = place_of(secrets, print);
  ARRAY_MAKE_ROOM(secrets->all, secrets->count, secrets->capacity);
  memmove(secrets->all + place + 1, secrets->all + place, (secrets->count++ - place) * sizeof print);
  secrets->all[place] = print;
  secrets->heads[print.head / 64] |= UINT64_C(1) << print.head % 64;
}

static void add_exact(struct secrets *secrets, struct text value, enum mask_scope scope) {
  for (uint32_t at = 0, size; at < value.size; at += size) {
    size = value.size - at > SECRET_SIZE_MAX ? SECRET_SIZE_MAX / 2 : value.size - at;
    insert(secrets, fingerprint_of(secrets, text_make(value.data + at, size), scope));
  }
}

/* Adds the value as URLs, JSON strings and Assay's own pages spell it. */
static void add_escaped(struct secrets *secrets, struct text value, enum mask_scope scope) {
  struct bytes url = {0}, json = {0}, markup = {0}, html = {0};
  for (size_t i = 0; i < value.size; i++) {
    const unsigned char byte = (unsigned char)value.data[i];
    bytes_append_format(&url, isalnum(byte) || strchr("-._~", byte) ? "%c" : "%%%02X", byte);
    bytes_append_format(&json, strchr("\"\\", byte) ? "\\%c" : "%c", byte);
  }
  for (size_t i = 0; i < json.size; i++) /* Go also escapes these. */
    bytes_append_format(&markup, strchr("<>&", json.data[i]) ? "\\u%04x" : "%c", json.data[i]);
  bytes_append_markup(&html, value.data, value.size, MARKUP_HTML);
  struct bytes *const forms[] = {&url, &json, &markup, &html};
  for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
    add_exact(secrets, text_of_bytes(forms[i]), scope);
    bytes_free(forms[i]);
  }
}

/* Adds the digits of Base64 that depend only on the value, for each position that it can have in a longer
 * text. */
static void add_base64(struct secrets *secrets, struct text value) {
  static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  const unsigned char *data = (const unsigned char *)value.data;
  for (size_t first = 0; first < 6; first += 2) {
    struct bytes form = {0};
    for (size_t bit = first; bit + 6 <= 8 * (size_t)value.size; bit += 6)
      bytes_append(&form, &digits[(data[bit / 8] << 8 | data[(bit + 5) / 8]) >> (10 - bit % 8) & 63], 1);
    if (form.size >= EMBEDDED_SIZE_MIN)
      add_exact(secrets, text_of_bytes(&form), MASK_RESPONSE);
    bytes_free(&form);
  }
}

static enum mask_scope smallest_scope(struct text value) {
  bool is_code = value.size <= CODE_SIZE_MAX;
  for (size_t i = 0; i < value.size; i++)
    is_code &= islower((unsigned char)value.data[i]) || strchr("-_ ", value.data[i]);
  return is_code ? MASK_DATA : MASK_RESPONSE;
}

static void add_value(struct secrets *secrets, struct text value, enum mask_scope scope_if_ordinary) {
  const enum mask_scope scope = secret_is_ordinary(value) ? scope_if_ordinary : smallest_scope(value);
  add_exact(secrets, value, scope);
  add_escaped(secrets, value, scope);
  add_base64(secrets, value);
  /* The long parts between line breaks and quotes survive any other way of escaping those. */
  for (size_t at = 0, start = 0; at <= value.size; at++) {
    if (at < value.size && isgraph((unsigned char)value.data[at]) && !strchr("\"'\\<>&", value.data[at]))
      continue;
    const struct text part = text_make(value.data + start, at - start);
    if (part.size >= PART_SIZE_MIN && !secret_is_ordinary(part))
      add_exact(secrets, part, smallest_scope(part));
    start = at + 1;
  }
}

static void add_from_file(void *secrets, struct text value, enum secret_kind kind) {
  (void)kind;
  add_value(secrets, value, MASK_SCRIPT);
}

static void add_from_variable(void *secrets, struct text value, enum secret_kind kind) {
  (void)kind;
  add_value(secrets, value, MASK_VALUES);
}

/* A number or a short word occurs by chance even in a script or a sentence. */
static bool is_distinct_word(struct text value) {
  return value.size >= DISTINCT_WORD_SIZE_MIN && isalpha((unsigned char)value.data[0]);
}

/* A server may log password=******** or password=hidden in place of the secret. */
static bool is_placeholder(struct text value) {
  bool has_signs = false, has_letters = false;
  for (size_t i = 0; i < value.size; i++) {
    has_signs |= ispunct((unsigned char)value.data[i]) || value.data[i] == ' ';
    has_letters |= isalpha((unsigned char)value.data[i]) || !isascii(value.data[i]);
  }
  return (has_signs && !has_letters) || shape_is_message_word(value);
}

static void add_from_log(void *context, struct text value, enum secret_kind kind) {
  struct secrets *secrets = context;
  const enum mask_scope scope = is_distinct_word(value) ? MASK_SCRIPT : MASK_VALUES;
  const struct fingerprint *known = find(secrets, fingerprint_of(secrets, value, scope));
  if ((known && known->scope <= scope) || is_placeholder(value) || shape_is_code(value))
    return;
  if (secrets->count < (kind == SECRET_TOKEN ? LOGGED_TOKENS_MAX : LOGGED_PASSWORDS_MAX))
    add_value(secrets, value, scope);
  else
    secrets->is_full = true;
}

void secrets_add_recognised(struct secrets *secrets, struct text text, enum secret_source source) {
  assert(source == IN_CONFIGURATION || source == IN_CODE);
  secret_find_all(text, source, add_from_file, secrets);
}

void secrets_add_logged(struct secrets *secrets, struct text text, enum secret_source source) {
  assert(source == IN_LOG || source == IN_HISTORY);
  secret_find_all(text, source, add_from_log, secrets);
}

void secrets_add_variable(struct secrets *secrets, struct text name, struct text value) {
  while (value.size > 0 && isspace((unsigned char)value.data[value.size - 1]))
    value.size--;
  const enum secret_kind kind = secret_kind_of_variable(name);
  /* A log can do without a long word, even if that is only a mode. */
  if (secret_is_possible(value,
                         kind == SECRET_TOKEN && value.size >= EMBEDDED_SIZE_MIN ? SECRET_PASSWORD : kind))
    add_value(secrets, value, MASK_VALUES);
  secret_find_all(value, IN_LOG, add_from_variable, secrets);
}

/* ---- The file: a version and the salt, and then each fingerprint ---- */

static bool parse(struct secrets *secrets, struct reader reader) {
  if (reader_u8(&reader) != FILE_VERSION)
    return false;
  secrets->salt = reader_le64(&reader);
  while (!reader.failed && reader_left(&reader) > 0) {
    struct fingerprint print = {.scope = reader_u8(&reader)};
    print.size = reader_le32(&reader);
    print.head = reader_le32(&reader);
    print.hash = reader_le32(&reader);
    if (print.size < SECRET_SIZE_MIN || print.size > SECRET_SIZE_MAX || print.head > UINT16_MAX)
      return false;
    insert(secrets, print);
  }
  return !reader.failed;
}

int secrets_open(struct secrets *secrets, const char *path, struct error *error) {
  *secrets = (struct secrets){.salt = random_seed_from_system()};
  struct bytes content = {0};
  const int status = path ? file_read_regular(path, FILE_SIZE_MAX, &content, NULL) : ERR_NOT_FOUND;
  const bool is_whole = status == ERR_NOT_FOUND || (status == 0 && content.size > 0 &&
                                                    parse(secrets, reader_make(content.data, content.size)));
  bytes_free(&content);
  for (char **entry = environ; *entry; entry++) {
    const char *sign = strchr(*entry, '=');
    if (sign)
      secrets_add_variable(secrets, text_make(*entry, (size_t)(sign - *entry)), text_of(sign + 1));
  }
  return is_whole
             ? 0
             : error_set(
                   error, ERR_IO,
                   "cannot mask the run's secrets, because %s is unreadable or damaged: use the account that made the run, or delete that file and set the secret variables",
                   path);
}

int secrets_save(const struct secrets *secrets, const char *path, bool only_masked, struct error *error) {
  struct bytes content = {0};
  bytes_append_u8(&content, FILE_VERSION);
  bytes_append_le64(&content, secrets->salt);
  const size_t empty = content.size;
  for (size_t i = 0; i < secrets->count; i++) {
    const struct fingerprint *print = &secrets->all[i];
    if (only_masked && !print->was_masked)
      continue;
    bytes_append_u8(&content, print->scope);
    bytes_append_le32(&content, print->size);
    bytes_append_le32(&content, print->head);
    bytes_append_le32(&content, print->hash);
  }
  const mode_t before = umask(077);
  const int status = content.size > empty ? file_replace(path, content.data, content.size, error)
                                          : directory_remove(path, error);
  umask(before);
  bytes_free(&content);
  return status;
}

void secrets_free(struct secrets *secrets) {
  free(secrets->all);
}

struct secrets *secrets_of_process(void) {
  static struct secrets secrets;
  if (secrets.salt == 0)
    secrets_open(&secrets, getenv(SECRETS_VARIABLE), NULL);
  return &secrets;
}

/* ---- Masking ---- */

/* In a script, a word is often part of a name, as in server.py. */
static bool joins(char byte, enum mask_scope scope) {
  return isalnum((unsigned char)byte) || (scope == MASK_SCRIPT && byte != '\0' && strchr("._/", byte));
}

/* Returns true if the part of the text is a word with a blank beside it. */
static bool is_in_sentence(struct text text, size_t at, size_t end) {
  const char before = (char)(at > 0 ? text.data[at - 1] : '\n');
  const char after = (char)(end < text.size ? text.data[end] : '\n');
  if (!is_distinct_word(text_make(text.data + at, end - at)))
    return false;
  if (isalnum((unsigned char)after) || is_one_of(after, "_-=("))
    return false;
  /* A colon precedes a keyword of EDN, and a dash an option. */
  return before == ' ' || (after == ' ' && is_one_of(before, "\"'>\n"));
}

/* Returns true if the scope masks the secret that is at the offset `at`. */
static bool is_masked_here(const struct fingerprint *print, struct text text, size_t at,
                           enum mask_scope scope) {
  const size_t end = at + print->size;
  if ((print->scope & ~scope) != 0)
    return (scope & MASK_SENTENCES) && is_in_sentence(text, at, end);
  if (scope == MASK_SCRIPT && print->scope != MASK_RESPONSE && end + 1 < text.size && text.data[end] == '.' &&
      isalpha((unsigned char)text.data[end + 1]))
    return false; /* The name of a file, which a replay needs */
  if (print->size >= EMBEDDED_SIZE_MIN && (print->scope <= MASK_DATA || scope != MASK_SCRIPT))
    return true;
  const bool follows_escape = at > 1 && text.data[at - 2] == '\\' && text.data[at - 1] != 'u';
  const bool follows_option = at > 1 && text.data[at - 2] == '-' && text.data[at - 1] == 'p'; /* mysql -pV */
  const bool begins_word = at == 0 || !joins(text.data[at - 1], scope) || follows_escape || follows_option;
  return begins_word && (end == text.size || !joins(text.data[end], scope));
}

/* Returns the end of the longest secret at the offset `at`, or 0. */
static size_t end_of_secret(struct secrets *secrets, struct text text, size_t at, enum mask_scope scope) {
  const uint32_t head = head_of(secrets, text.data + at);
  size_t longest = 0;
  /* Many tokens may share their head and size, so each size is hashed once. */
  for (uint32_t size = 0;; size++) {
    const size_t next = place_of(secrets, (struct fingerprint){size, head});
    if (next == secrets->count || secrets->all[next].head != head)
      return longest;
    size = secrets->all[next].size;
    if (at + size > text.size)
      return longest;
    struct fingerprint *print =
        find(secrets, fingerprint_of(secrets, text_make(text.data + at, size), scope));
    if (print && is_masked_here(print, text, at, scope)) {
      print->was_masked = true;
      longest = at + size;
    }
  }
}

static bool begins_escape(const char *bytes, size_t at) {
  size_t count = 0;
  while (count <= at && bytes[at - count] == '\\')
    count++;
  return count % 2 == 1;
}

/* A secret may seem to begin within an escape of JSON, as "nightly1" does in "\nightly1". */
static bool is_in_escape(const char *bytes, size_t at) {
  if (at >= 1 && begins_escape(bytes, at - 1))
    return is_one_of(bytes[at], "bfnrtu/");
  for (size_t digit = 1; digit <= 4 && digit < at; digit++)
    if (bytes[at - digit] == 'u' && begins_escape(bytes, at - digit - 1))
      return isxdigit((unsigned char)bytes[at]);
  return false;
}

/* Returns the first offset from `at` on at which a secret may begin, or the size of the text. */
static size_t next_head(const struct secrets *secrets, struct text text, size_t at) {
  for (; at + SECRET_SIZE_MIN <= text.size; at++) {
    const uint32_t head = head_of(secrets, text.data + at);
    if (secrets->heads[head / 64] >> head % 64 & 1)
      return at;
  }
  return text.size;
}

/* Masks the values of the set. */
static bool mask_known(struct secrets *secrets, char *bytes, size_t size, enum mask_scope scope) {
  const struct text text = text_make(bytes, size);
  size_t end = 0;
  for (size_t at = next_head(secrets, text, 0); at < size;) {
    const size_t found = end_of_secret(secrets, text, at, scope), next = next_head(secrets, text, at + 1);
    end = found > end ? found : end;
    /* A byte is overwritten only after the search has passed it, because secrets can overlap. */
    for (; at < next && at < end; at++)
      if (bytes[at] != '\n' && !is_in_escape(bytes, at))
        bytes[at] = SECRET_MASK[0];
    at = next;
  }
  return end > 0;
}

static void mask_recognised(void *found, struct text value, enum secret_kind kind) {
  (void)kind;
  memset((char *)value.data, SECRET_MASK[0], value.size);
  *(bool *)found = true;
}

/* Masks the Base64 between the first and the last line of each PEM key. */
static bool mask_keys(char *text, size_t size) {
  static const char label[] = "PRIVATE KEY-----";
  bool found = false;
  for (char *at = text, *end = text + size; (at = memmem(at, (size_t)(end - at), label, strlen(label)));) {
    at += strlen(label);
    const char *next = memmem(at, (size_t)(end - at), "-----", 5);
    if (!next || end - next < 6 || next[5] != 'E' || memchr(at, '"', (size_t)(next - at)))
      continue;
    for (found = true; at < next; at++)
      if (*at == '\\') /* An escape of JSON stays valid. */
        at += at[1] == 'u' ? 5 : 1;
      else if (isalnum((unsigned char)*at))
        *at = SECRET_MASK[0];
  }
  return found;
}

bool secrets_mask(struct secrets *secrets, void *text, size_t size, enum mask_scope scope) {
  bool found = secrets->count > 0 && mask_known(secrets, text, size, scope);
  if (size == 0 || (scope & MASK_COMMAND) != MASK_COMMAND)
    return found;
  secret_find_all(text_make(text, size), IN_LOG, mask_recognised, &found);
  return mask_keys(text, size) || found;
}

bool mask_text(void *text, size_t size, enum mask_scope scope) {
  return secrets_mask(secrets_of_process(), text, size, scope);
}

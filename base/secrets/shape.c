#include "base/secrets/shape.h"

#include <ctype.h>
#include <strings.h>

#define RANDOM_SIZE_MIN 8
#define RANDOM_CHANGES_MIN 4
#define PORT_SIZE_MAX 5

/* ---- Random values ---- */

enum byte_class { LOWER = 1, UPPER = 2, DIGIT = 4, SYMBOL = 8, SEPARATOR = 16, STRUCTURE = 32 };

static enum byte_class class_of(char byte) {
  if (islower((unsigned char)byte))
    return LOWER;
  if (isupper((unsigned char)byte))
    return UPPER;
  if (isdigit((unsigned char)byte))
    return DIGIT;
  if (is_one_of(byte, "-_@"))
    return SEPARATOR;
  return is_one_of(byte, "!#$%&*+?^~") ? SYMBOL : STRUCTURE;
}

/* Names also begin their parts with a capital or a separator, so that is no sign of chance. */
static bool is_change(enum byte_class before, enum byte_class after) {
  if (before == SEPARATOR || after == SEPARATOR)
    return false;
  if (before == UPPER && after == LOWER)
    return false;
  return before != after;
}

bool shape_is_random(struct text value) {
  while (value.size > 0 && value.data[value.size - 1] == '=') /* The padding of Base64 */
    value.size--;
  unsigned classes = 0;
  size_t changes = 0;
  bool is_hexadecimal = true;
  for (size_t i = 0; i < value.size; i++) {
    classes |= class_of(value.data[i]);
    changes += i > 0 && is_change(class_of(value.data[i - 1]), class_of(value.data[i]));
    is_hexadecimal &= isxdigit((unsigned char)value.data[i]) || value.data[i] == 'x';
  }
  if (value.size < RANDOM_SIZE_MIN || changes < RANDOM_CHANGES_MIN)
    return false;
  /* Paths, host names and lists have a structure. Hashes are hexadecimal, and many ids are in capitals. */
  if ((classes & STRUCTURE) || is_hexadecimal || !(classes & LOWER))
    return false;
  /* UUIDs, and names such as web-7d9f8b6c5d-x2k4q */
  if ((classes & SEPARATOR) && !(classes & UPPER))
    return false;
  const bool is_mixed = __builtin_popcount(classes & ~(unsigned)SEPARATOR) >= 3;
  return changes * (is_mixed ? 4 : 3) >= value.size;
}

bool shape_is_address(struct text value) {
  bool has_parts = false;
  for (size_t i = 0; i < value.size; i++)
    if (is_one_of(value.data[i], ".:"))
      has_parts = true;
    else if (!isdigit((unsigned char)value.data[i]))
      return false;
  return has_parts || value.size <= PORT_SIZE_MAX;
}

/* ---- Words ---- */

static const char well_known[] =
    "true false none null auto default enabled disabled required password secret admin root guest test user "
    "assay assay-test postgres mysql mariadb redis cassandra neo4j ";

/* These begin a new part of a sentence, so a value can precede them. */
static const char connectives[] = "and as at but by for from in on to via with ";

static const char message_words[] =
    "access again argument attempt auth authentication bad blank cache call callback can cannot check client command "
    "complete config configuration connection could data default does done empty error errors event failure failures "
    "false field file flag found handler handshake has hash header hidden incorrect info input invalid is length login "
    "may mechanism message method mismatch mode module must name never no none not null off ok okay only option packet "
    "parameter password permission phase plain plugin policy prompt protocol reply request requires reset response "
    "result retry scheme sent server service session set setup should start state status step string succeeds success "
    "successful support the this timeout token too true try type unable unavailable unknown unset user username valid "
    "value warn warning was weak when will wrong yes ";

/* Each word of the list ends with a blank. */
static bool is_listed(struct text word, const char *list) {
  for (size_t size; *list; list += size + 1) {
    size = (size_t)(strchr(list, ' ') - list);
    if (size == word.size && strncasecmp(list, word.data, size) == 0)
      return true;
  }
  return false;
}

static bool has_ending(struct text word, const char *ending) {
  const size_t size = strlen(ending);
  return word.size > size && strncasecmp(word.data + word.size - size, ending, size) == 0;
}

bool shape_is_well_known(struct text value) {
  return is_listed(value, well_known) || has_ending(value, "assay-test");
}

bool shape_is_code(struct text value) {
  if (memmem(value.data, value.size, "${", 2) || memmem(value.data, value.size, "$(", 2))
    return true;
  size_t size = 0;
  while (size < value.size && (islower((unsigned char)value.data[size]) || is_one_of(value.data[size], "_.")))
    size++;
  if (size < value.size)
    return size > 0 && is_one_of(value.data[size], "[(");
  const char *dot = memchr(value.data, '.', size);
  return dot && is_listed(text_make(value.data, (size_t)(dot - value.data)),
                          "self this args cfg conf config options settings ");
}

bool shape_is_message_word(struct text word) {
  while (word.size > 0 && is_one_of(word.data[word.size - 1], ".:!?"))
    word.size--;
  for (size_t i = 0; i < word.size; i++)
    if (!isalpha((unsigned char)word.data[i]))
      return false;
  if (has_ending(word, "ed") || has_ending(word, "ing"))
    return true;
  return is_listed(word, connectives) || is_listed(word, message_words);
}

bool shape_is_prose(const struct scan *scan, struct text word) {
  if (shape_is_message_word(word))
    return true;
  const char *end = word.data + word.size;
  if (scan_byte(scan, end) != ' ')
    return false;
  const struct text next = scan_until(scan, scan_skip(scan, end, " "), " \"\\,;|&)]}");
  if (next.size == 0 || !isalnum((unsigned char)next.data[0]))
    return false;
  /* The next field, as in "password: sunflower user: app" */
  if (memchr(next.data, ':', next.size) || memchr(next.data, '=', next.size))
    return false;
  /* A message about the value, as in "AUTH hunter2 failed" */
  if (!secret_is_ordinary(word) && shape_is_message_word(next))
    return false;
  return !is_listed(next, connectives);
}

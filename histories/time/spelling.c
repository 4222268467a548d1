#include "histories/time/spelling.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "histories/jscan.h"
#include "histories/lines/scan.h"

#define SPELLING_MAX 80

/* ---- Units ---- */

static const struct {
  const char *name, *words;
} units[] = {
    [UNIT_NS] = {"nanoseconds", " ns nsec nsecs nano nanos nanosecond nanoseconds "},
    [UNIT_US] = {"microseconds", " us \u00B5s \u03BCs usec usecs micro micros microsecond microseconds "},
    [UNIT_MS] = {"milliseconds", " ms msec msecs milli millis millisecond milliseconds "},
    [UNIT_S] = {"seconds", " s sec secs second seconds "},
};

const char *time_unit_name(enum time_unit unit) {
  assert(unit >= UNIT_NS && unit <= UNIT_S);
  return units[unit].name;
}

enum time_unit time_unit_named(struct text word) {
  enum time_unit unit = UNIT_S;
  while (unit != UNIT_NONE && !has_word(units[unit].words, word))
    unit--;
  return unit;
}

static bool is_letter(char byte) {
  return isalpha((unsigned char)byte) || (unsigned char)byte >= 0x80;
}

enum time_unit time_unit_in_name(struct text name) {
  enum time_unit unit = UNIT_NONE;
  for (size_t begin = 0, end = 1; end <= name.size && unit == UNIT_NONE; end++) {
    if (!is_letter(name.data[begin])) {
      begin = end;
    } else if (end == name.size || !is_letter(name.data[end]) ||
               (islower((unsigned char)name.data[end - 1]) && isupper((unsigned char)name.data[end]))) {
      const bool is_glued =
          end - begin > 2 && has_word(" time timestamp start end call return duration latency ",
                                      text_make(name.data + begin, end - begin - 2));
      begin = is_glued ? end - 2 : begin;
      unit = time_unit_named(text_make(name.data + begin, end - begin));
      begin = end;
    }
  }
  return unit;
}

/* ---- Values. Each take function reads from a string, and advances `*at` past what it has read. ---- */

static bool is_digit(char byte) {
  return byte >= '0' && byte <= '9';
}

static bool take_one_of(const char **at, const char *bytes) {
  while (*bytes && *bytes != **at)
    bytes++;
  *at += *bytes != '\0';
  return *bytes != '\0';
}

static bool take_digits(const char **at, int count, int most, int *number) {
  for (*number = 0; count > 0 && is_digit(**at); count--)
    *number = 10 * *number + (*(*at)++ - '0');
  return count == 0 && *number <= most;
}

static uint32_t take_billionths(const char **at) {
  uint32_t billionths = 0;
  for (uint32_t weight = NS_PER_S / 10; is_digit(**at); weight /= 10)
    billionths += weight * (uint32_t)(*(*at)++ - '0');
  return billionths;
}

/* Plain decimals are read exactly: a double resolves only a quarter of a microsecond in today's dates. */
static bool take_number(const char **at, struct written_time *time) {
  const char *begin = *at;
  uint64_t whole;
  *at = scan_number(begin, &whole);
  const bool is_plain = *at > begin && *at - begin <= 19 && whole < INT64_MAX;
  time->form = TIME_NUMBER;
  time->whole = (int64_t)whole;
  time->has_point = take_one_of(at, ".");
  time->billionths = take_billionths(at);
  if (is_plain && **at != 'e' && **at != 'E')
    return true;
  char *end;
  const long double number = strtold(begin, &end), rounded = floorl(number);
  *at = end;
  time->has_point = strpbrk(begin, ".eE") != NULL;
  if (fabsl(number) < INT64_MAX) {
    time->whole = (int64_t)rounded;
    time->billionths = (uint32_t)llroundl((number - rounded) * NS_PER_S);
  } else {
    time->form = TIME_NEVER;
  }
  return end > begin && number > -INT64_MAX;
}

/* Reads "12 ms", Go's "1m2.5s" or ISO 8601's "PT0.5S". */
static bool read_with_units(const char *at, struct written_time *time) {
  long double sum_ns = 0;
  at += strncmp(at, "PT", 2) == 0 ? 2 : 0;
  do {
    if (!is_digit(*at) || !take_number(&at, time) || !time_has_value(time))
      return false;
    take_one_of(&at, " ");
    const struct text word = text_make(at, strcspn(at, "0123456789"));
    int64_t unit_ns = time_unit_ns(time_unit_named(word));
    if (has_word(" h m min ", word))
      unit_ns = (has_word(" h ", word) ? 3600 : 60) * NS_PER_S;
    if (unit_ns == 0)
      return false;
    sum_ns += (time->whole + (long double)time->billionths / NS_PER_S) * unit_ns;
    at += word.size;
  } while (*at);
  *time = (struct written_time){.whole = llroundl(sum_ns), .form = TIME_WITH_UNIT, .unit = UNIT_NS};
  return sum_ns < INT64_MAX;
}

/* Java omits seconds that are 0. */
static bool take_time_of_day(const char **at, int64_t *time_ns) {
  int hour, minute, second = 0;
  if (!take_digits(at, **at && (*at)[1] == ':' ? 1 : 2, 24, &hour))
    return false;
  take_one_of(at, ":");
  if (!take_digits(at, 2, 59, &minute) ||
      ((take_one_of(at, ":") || is_digit(**at)) && !take_digits(at, 2, 60, &second)))
    return false;
  *time_ns = ((hour * 60 + minute) * 60 + second) * NS_PER_S;
  if (take_one_of(at, ".,"))
    *time_ns += take_billionths(at);
  return true;
}

static bool take_zone(const char **position, int64_t *offset_ns) {
  const char *at = *position + (**position == ' ');
  const bool is_named = strncmp(at, "UTC", 3) == 0 || strncmp(at, "GMT", 3) == 0;
  int hours = 0, minutes = 0;
  at += is_named ? 3 : 0;
  const int64_t minute_ns = (*at == '-' ? -60 : 60) * NS_PER_S;
  if (take_one_of(&at, "+-")) {
    if (!take_digits(&at, 2, 23, &hours) ||
        ((take_one_of(&at, ":") || is_digit(*at)) && !take_digits(&at, 2, 59, &minutes)))
      return false;
  } else if (!is_named && !take_one_of(&at, "Zz")) {
    return false;
  }
  *offset_ns = (hours * 60 + minutes) * minute_ns;
  *position = at;
  return true;
}

/* Counts years from March, so that a leap day ends its year. */
static int64_t days_since_1970(int year, int month, int day) {
  const int years = year - (month <= 2), months = (month + 9) % 12, days_to_1970 = 719468;
  return 365 * years + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5 + day - 1 -
         days_to_1970;
}

static bool take_date(const char **at, struct written_time *time) {
  int year, month, day;
  int64_t of_day_ns, offset_ns = 0;
  if (!take_digits(at, 4, 9999, &year))
    return false;
  const bool is_separated = take_one_of(at, "-/");
  if (!take_digits(at, 2, 12, &month) || take_one_of(at, "-/") != is_separated ||
      !take_digits(at, 2, 31, &day) || !take_one_of(at, is_separated ? "Tt " : "T") ||
      !take_time_of_day(at, &of_day_ns))
    return false;
  const int64_t days = days_since_1970(year, month, day);
  *time =
      (struct written_time){.form = take_zone(at, &offset_ns) ? TIME_DATE : TIME_LOCAL_DATE, .unit = UNIT_NS};
  if (year < 1700 || year > 2250) /* The limits of 64 bits of nanoseconds */
    time->form = TIME_NEVER;
  else
    time->whole = days * 86400 * NS_PER_S + of_day_ns - offset_ns;
  return month > 0 && day > 0 && days < days_since_1970(year, month + 1, 1);
}

static bool read_spelling(const char *text, struct written_time *time) {
  const char *at = text;
  if (take_number(&at, time) && *at == '\0')
    return true;
  at = text;
  if (take_date(&at, time)) /* Go and Java add the name of the zone. */
    return *at == '\0' || (time->form != TIME_LOCAL_DATE && take_one_of(&at, " ["));
  at = text;
  *time = (struct written_time){.form = TIME_OF_DAY, .unit = UNIT_NS};
  if (strchr(text, ':') != strrchr(text, ':'))
    return take_time_of_day(&at, &time->whole) && *at == '\0';
  return read_with_units(text, time);
}

/* Reads seconds and their fraction in two members, as Rust, protobuf and struct timespec have them. */
static bool read_parts(struct text object, struct written_time *time) {
  struct jscan json = jscan_make(object.data, object.size);
  struct jscan_string name;
  int64_t part;
  *time = (struct written_time){.form = TIME_ABSENT, .unit = UNIT_NS};
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &name) && jscan_signed(&json, &part)) {
    const int64_t unit_ns = time_unit_ns(time_unit_in_name(name.raw));
    if (unit_ns == 0 || __builtin_mul_overflow(part, unit_ns, &part) ||
        __builtin_add_overflow(time->whole, part, &time->whole))
      return false;
    time->form = TIME_WITH_UNIT;
  }
  return !json.problem;
}

static struct written_time read_any(struct text json, enum time_unit unit) {
  const struct written_time unreadable = {.form = TIME_UNREADABLE};
  struct written_time time = {.unit = (uint8_t)unit};
  const struct text raw = without_quotes(json);
  char text[SPELLING_MAX + SCAN_SIZE];
  if (spells_null(json) || raw.size == 0)
    return time;
  if (*json.data == '{')
    return read_parts(json, &time) ? time : unreadable;
  if (raw.size >= SPELLING_MAX)
    return unreadable;
  size_t size = raw.size;
  if (*json.data == '"' && memchr(raw.data, '\\', size))
    size = jscan_unescape(&(struct jscan_string){raw, true}, text);
  else
    memcpy(text, raw.data, size);
  memset(text + size, 0, SCAN_SIZE);
  return read_spelling(text, &time) ? time : unreadable;
}

struct written_time time_read(struct text json, enum time_unit unit) {
  uint64_t number = 0;
  size_t digits = 0;
  while (digits < json.size && is_digit(json.data[digits]))
    number = 10 * number + (uint64_t)(json.data[digits++] - '0');
  const bool is_integer = digits > 0 && digits == json.size && digits <= 19 && number < INT64_MAX;
  return is_integer ? time_of_integer((int64_t)number, unit) : read_any(json, unit);
}

/* Returns true for the digits of a Unix time in ms, us or ns. One in seconds looks too much like an id. */
static bool is_unix_integer(const char *begin) {
  const size_t digits = strspn(begin, "0123456789");
  return *begin == '1' && (digits == 13 || digits == 16 || digits == 19);
}

struct text time_find(struct text text) {
  char copy[2 * SPELLING_MAX + SCAN_SIZE] = "";
  const size_t size = MIN(text.size, sizeof copy - SCAN_SIZE);
  const char *original = text.data + text.size - size;
  struct written_time time;
  struct text found = {0}, integer = {0};
  memcpy(copy, original, size);
  for (const char *begin = copy; *begin; begin++) {
    const char *date = begin, *of_day = begin, *number = begin, *end = NULL;
    if (!is_digit(*begin) || (begin > copy && is_digit(begin[-1])))
      continue;
    if (take_date(&date, &time))
      end = date;
    else if (begin[2] == ':' && begin[5] == ':' && take_time_of_day(&of_day, &time.whole) && *of_day != ':')
      end = of_day;
    else if (begin[10] == '.' && take_number(&number, &time) && time.whole > 1000000000)
      end = number;
    else if (is_unix_integer(begin))
      integer = text_make(original + (begin - copy), strspn(begin, "0123456789"));
    if (end) {
      found = text_make(original + (begin - copy), (size_t)(end - begin));
      begin = end - 1;
    }
  }
  return found.data ? found : integer;
}

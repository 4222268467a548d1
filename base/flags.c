#include "base/flags.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "base/manual/help.h"

#define NAME_SIZE 64 /* longer names are never suggested as corrections */

/* Returns the edit distance, counting insertions, deletions, substitutions and swaps of adjacent characters
 * (optimal string alignment). */
static size_t name_distance(const char *a, const char *b) {
  size_t rows[3][NAME_SIZE + 1];
  const size_t columns = strlen(b);
  if (columns > NAME_SIZE)
    return SIZE_MAX;
  for (size_t j = 0; j <= columns; j++)
    rows[0][j] = j;
  size_t i = 1;
  for (; a[i - 1] != '\0'; i++) {
    size_t *row = rows[i % 3];
    const size_t *above = rows[(i - 1) % 3], *second = rows[(i + 1) % 3];
    row[0] = i;
    for (size_t j = 1; j <= columns; j++) {
      row[j] = above[j - 1] + (a[i - 1] != b[j - 1]);
      if (above[j] + 1 < row[j])
        row[j] = above[j] + 1;
      if (row[j - 1] + 1 < row[j])
        row[j] = row[j - 1] + 1;
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] && second[j - 2] + 1 < row[j])
        row[j] = second[j - 2] + 1;
    }
  }
  return rows[(i - 1) % 3][columns];
}

void name_guess_try(struct name_guess *guess, const char *known) {
  const size_t size = strlen(guess->given);
  const bool begins_so = size > 1 && strncmp(guess->given, known, size) == 0;
  const size_t distance = begins_so ? 1 : name_distance(guess->given, known);
  if (distance <= (size + 1) / 3 && (!guess->nearest || distance < guess->distance)) {
    guess->nearest = known;
    guess->distance = distance;
  }
}

static bool is_name(const char *known, const char *name, size_t length) {
  return strlen(known) == length && memcmp(known, name, length) == 0;
}

const struct flag *flags_find(const struct flag *flags, size_t count, const char *name) {
  const size_t length = strcspn(name, "=");
  for (size_t i = 0; i < count; i++)
    if (is_name(flags[i].name, name, length))
      return &flags[i];
  return NULL;
}

/* Expands a conventional short option to its long form, if the command has that flag. Returns any other
 * argument unchanged. */
static const char *long_form(const struct flag_set *set, const char *argument) {
  static const struct {
    const char *letter, *name;
  } letters[] = {{"-h", "--help"},    {"-l", "--long"},  {"-o", "--output"},
                 {"-p", "--parents"}, {"-q", "--quiet"}, {"-r", "--recursive"}};
  for (size_t i = 0; i < sizeof letters / sizeof letters[0]; i++)
    if (strcmp(argument, letters[i].letter) == 0 &&
        (i == 0 || flags_find(set->flags, set->count, letters[i].name + 2)))
      return letters[i].name;
  return argument;
}

static int unknown_flag(const struct flag_set *set, const char *name, struct error *error) {
  struct name_guess guess = {.given = name};
  for (size_t i = 0; i < set->count; i++)
    name_guess_try(&guess, set->flags[i].name);
  if (guess.nearest)
    return error_set(error, ERR_BAD_INPUT, "unknown flag --%s; did you mean --%s? (see %s --help)", name,
                     guess.nearest, set->program);
  return error_set(error, ERR_BAD_INPUT, "unknown flag --%s; see %s --help", name, set->program);
}

static int parse_scaled(const struct flag *flag, const char *text, double *value, struct error *error) {
  struct unit {
    const char *name;
    double factor;
  };
  static const struct unit durations[] = {{"", 1e9},   {"s", 1e9},    {"ms", 1e6},    {"us", 1e3}, {"ns", 1},
                                          {"m", 60e9}, {"h", 3600e9}, {"d", 86400e9}, {NULL, 0}};
  static const struct unit sizes[] = {{"", 1},       {"K", 1024.0}, {"M", 1048576.0},
                                      {"G", 0x1p30}, {"T", 0x1p40}, {NULL, 0}};
  static const struct unit plain[] = {{"", 1}, {NULL, 0}};
  char *end;
  errno = 0;
  const double number = strtod(text, &end);
  const struct unit *unit = plain;
  const char *expected = "a number";
  if (flag->kind == FLAG_DURATION) {
    unit = durations;
    expected = "a duration such as 30s, 250ms or 2m";
  } else if (flag->kind == FLAG_SIZE) {
    unit = sizes;
    expected = "a size such as 64K, 16M or 2G";
  }
  while (unit->name && strcmp(unit->name, end) != 0)
    unit++;
  if (end == text || errno != 0 || !unit->name || !isfinite(number))
    return error_set(error, ERR_BAD_INPUT, "--%s takes %s, not '%s'", flag->name, expected, text);
  *value = number * unit->factor;
  if (flag->kind == FLAG_DURATION && fabs(*value - round(*value)) <= fabs(*value) * 1e-15)
    *value = round(*value); /* The product for 4.1s is not a whole number. */
  return 0;
}

static int check_bounds(const struct flag *flag, double value, const char *text, struct error *error) {
  const bool bounded = flag->low != 0 || flag->high != 0;
  const bool integral = flag->kind != FLAG_DOUBLE;
  if (bounded && (value < flag->low || value > flag->high)) {
    const double scale = flag->kind == FLAG_DURATION ? 1e9 : 1;
    return error_set(error, ERR_BAD_INPUT, "--%s %s is out of range: %g to %g%s", flag->name, text,
                     flag->low / scale, flag->high / scale, flag->kind == FLAG_DURATION ? " seconds" : "");
  }
  if (integral && (value < -9.2e18 || value > 9.2e18 || value != floor(value)))
    return error_set(error, ERR_BAD_INPUT, "--%s takes a whole number, not '%s'", flag->name, text);
  return 0;
}

static int parse_int(const struct flag *flag, const char *text, struct error *error) {
  char *end;
  errno = 0;
  const long long value = strtoll(text, &end, 10);
  if (end == text || *end != '\0' || errno != 0)
    return error_set(error, ERR_BAD_INPUT, "--%s takes a whole number, not '%s'", flag->name, text);
  const int status = check_bounds(flag, (double)value, text, error);
  if (status == 0)
    *(int64_t *)flag->target = value;
  return status;
}

int flag_assign(const struct flag *flag, const char *text, struct error *error) {
  double number = 0;
  int status = 0;
  switch (flag->kind) {
  case FLAG_BOOL:
    if (!text || strcmp(text, "true") == 0)
      *(bool *)flag->target = true;
    else if (strcmp(text, "false") == 0)
      *(bool *)flag->target = false;
    else
      return error_set(error, ERR_BAD_INPUT, "--%s takes true or false, not '%s'", flag->name, text);
    return 0;
  case FLAG_STRING:
    *(const char **)flag->target = text;
    return 0;
  case FLAG_INT:
    return parse_int(flag, text, error);
  case FLAG_LIST: {
    struct flag_list *list = flag->target;
    if (list->count == FLAG_LIST_MAX)
      return error_set(error, ERR_BAD_INPUT, "--%s can be given at most %d times", flag->name, FLAG_LIST_MAX);
    list->items[list->count++] = text;
    return 0;
  }
  case FLAG_DOUBLE:
  case FLAG_DURATION:
  case FLAG_SIZE:
    status = parse_scaled(flag, text, &number, error);
    if (status == 0)
      status = check_bounds(flag, number, text, error);
    if (status != 0)
      return status;
    if (flag->kind == FLAG_DOUBLE)
      *(double *)flag->target = number;
    else
      *(int64_t *)flag->target = (int64_t)number;
    return 0;
  }
  return 0;
}

bool flag_is_help(const char *argument) {
  return strcmp(argument, "--help") == 0 || strcmp(argument, "-h") == 0;
}

int flags_parse(const struct flag_set *set, int argc, char **argv, int *positional_count, bool *help,
                struct error *error) {
  int kept = 0;
  bool only_positional = false;
  *help = false;
  for (int i = 1; i < argc; i++) {
    const char *argument = only_positional ? argv[i] : long_form(set, argv[i]);
    if (only_positional || strncmp(argument, "--", 2) != 0) {
      if (!only_positional && argument[0] == '-' && argument[1] != '\0')
        return error_set(error, ERR_BAD_INPUT, "unknown flag %s: flags begin with two dashes (see %s --help)",
                         argument, set->program);
      argv[1 + kept++] = argv[i];
      continue;
    }
    if (argument[2] == '\0') {
      only_positional = true;
      continue;
    }
    if (strcmp(argument, "--help") == 0) {
      *help = true;
      (strcmp(argv[i], "-h") == 0 ? help_print_short : help_print)(stdout, set);
      return 0;
    }
    char name[64];
    const char *equals = strchr(argument, '=');
    const size_t length = equals ? (size_t)(equals - argument - 2) : strlen(argument + 2);
    snprintf(name, sizeof name, "%.*s", (int)(length < 63 ? length : 63), argument + 2);
    const struct flag *flag = flags_find(set->flags, set->count, name);
    if (!flag)
      return unknown_flag(set, name, error);
    const char *value = equals ? equals + 1 : NULL;
    if (!value && flag->kind != FLAG_BOOL) {
      if (i + 1 >= argc)
        return error_set(error, ERR_BAD_INPUT, "--%s needs a value: --%s %s", name, name,
                         flag->placeholder ? flag->placeholder : "VALUE");
      value = argv[++i];
    }
    const int status = flag_assign(flag, value, error);
    if (status != 0)
      return status;
  }
  *positional_count = kept;
  if (kept > 0 && !set->positional)
    return error_set(error, ERR_BAD_INPUT, "%s takes no argument '%s'; see %s --help", set->program, argv[1],
                     set->program);
  return 0;
}

int flags_parse_or_exit_code(const struct flag_set *set, int argc, char **argv, int *positional_count) {
  struct error error = {0};
  bool help;
  if (flags_parse(set, argc, argv, positional_count, &help, &error) != 0) {
    fprintf(stderr, "%s: %s\n", set->program, error.message);
    return EXIT_USAGE;
  }
  return help ? 0 : -1;
}

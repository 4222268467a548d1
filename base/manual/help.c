#include "base/manual/help.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"
#include "base/manual/manual.h"

#define FLAG_COLUMN 26
#define EXIT_CODES "Exit codes"

/* The help has no wide or combining characters. */
static size_t columns_of(const char *text, size_t size) {
  size_t columns = 0;
  for (size_t i = 0; i < size; i++)
    columns += (text[i] & 0xc0) != 0x80;
  return columns;
}

/* Fills lines with the words before `end`. The cursor is at `indent`, where later lines begin too. */
static void print_words(FILE *out, const char *text, const char *end, size_t indent) {
  assert(indent < HELP_COLUMNS);
  size_t column = indent;
  while ((text += strspn(text, " \n")) < end) {
    const size_t size = strcspn(text, " \n"), columns = columns_of(text, size);
    if (column > indent && column + 1 + columns > HELP_COLUMNS) {
      fprintf(out, "\n%*s", (int)indent, "");
      column = indent;
    } else if (column > indent) {
      fputc(' ', out);
      column++;
    }
    fwrite(text, 1, size, out);
    column += columns;
    text += size;
  }
  fputc('\n', out);
}

static const char *end_of_paragraph(const char *text) {
  const char *end = text;
  while (*end && !(*end == '\n' && (end == text || strchr(" \n", end[1]))) &&
         strncmp(end + 1, EXIT_CODES, strlen(EXIT_CODES)) != 0)
    end++;
  return end;
}

void help_print_text(FILE *out, const char *text) {
  while (*text) {
    size_t indent = strspn(text, " ");
    const char *end = indent > 0 ? strchrnul(text, '\n') : end_of_paragraph(text);
    const char *gap = strstr(text + indent, "  ");
    if (indent > 0 && gap && gap < end) /* A row of a table wraps within its second column. */
      indent = (size_t)(gap - text) + strspn(gap, " ");
    fwrite(text, 1, indent, out);
    print_words(out, text + indent, end, columns_of(text, indent));
    text = *end ? end + 1 : end;
  }
}

void help_print_row(FILE *out, const char *term, size_t column, const char *text) {
  const size_t used = 2 + columns_of(term, strlen(term));
  if (used + 2 <= column)
    fprintf(out, "  %s%*s", term, (int)(column - used), "");
  else
    fprintf(out, "  %s\n%*s", term, (int)column, "");
  print_words(out, text, strchr(text, '\0'), column);
}

static void print_flag(FILE *out, const struct flag *flag, const char *text) {
  char term[HELP_COLUMNS];
  snprintf(term, sizeof term, "--%s%s%s", flag->name, flag->placeholder ? " " : "", flag->placeholder ?: "");
  help_print_row(out, term, FLAG_COLUMN, text);
}

static const struct flag *flag_named(const struct flag_set *set, const char *name) {
  const struct flag *flag = flags_find(set->flags, set->count, name);
  assert(flag);
  return flag;
}

static void print_flags(FILE *out, const struct flag_set *set) {
  bool *is_printed = xcalloc(set->count, sizeof *is_printed);
  for (const struct flag_group *group = set->groups; group && group->title; group++) {
    fprintf(out, "\nflags for %s:\n", group->title);
    char *names = xstrdup(group->names), *rest = names;
    for (const char *name; (name = strsep(&rest, " "));) {
      const struct flag *flag = flag_named(set, name);
      print_flag(out, flag, flag->help);
      is_printed[flag - set->flags] = true;
    }
    free(names);
  }
  fprintf(out, "\nflags%s:\n", set->groups ? " for the output" : "");
  for (size_t i = 0; i < set->count; i++)
    if (!is_printed[i])
      print_flag(out, &set->flags[i], set->flags[i].help);
  free(is_printed);
  help_print_row(out, "--help", FLAG_COLUMN,
                 set->main_flags ? "print this help; -h prints a short one" : "print this help");
}

static void print_usage(FILE *out, const struct flag_set *set) {
  fprintf(out, "usage: %s%s%s%s\n", set->program, set->count ? " [flags]" : "", set->positional ? " " : "",
          set->positional ?: "");
}

static void print_examples(FILE *out, const struct flag_example *examples) {
  if (!examples)
    return;
  size_t width = 0;
  for (const struct flag_example *at = examples; at->command; at++)
    if (strlen(at->command) > width)
      width = strlen(at->command);
  fprintf(out, "\nexamples:\n");
  for (const struct flag_example *at = examples; at->command; at++)
    fprintf(out, "  %-*s  # %s\n", (int)width, at->command, at->purpose);
}

void help_print(FILE *out, const struct flag_set *set) {
  print_usage(out, set);
  fputc('\n', out);
  help_print_text(out, set->summary);
  print_examples(out, set->examples);
  if (set->count > 0)
    print_flags(out, set);
  struct bytes all = {0};
  bytes_append_format(&all, "%s\n", set->summary);
  for (size_t i = 0; i < set->count; i++)
    bytes_append_format(&all, "%s\n", set->flags[i].help);
  manual_print_folder(out, (const char *)all.data);
  bytes_free(&all);
}

void help_print_short(FILE *out, const struct flag_set *set) {
  if (!set->main_flags) {
    help_print(out, set);
    return;
  }
  print_usage(out, set);
  print_examples(out, set->examples);
  fprintf(out, "\nmain flags:\n");
  for (const struct main_flag *at = set->main_flags; at->name; at++)
    print_flag(out, flag_named(set, at->name), at->help);
  fprintf(out, "\n%s --help lists all flags and the exit codes.\n", set->program);
}

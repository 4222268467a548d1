#include "harness/report/serve/query.h"

#include <stdlib.h>
#include <time.h>

#include "harness/common/document.h"
#include "harness/store/store.h"

#define WORDS(title, of)                                                                                     \
  { .name = (title), .member = (of) }
#define NUMBER(title, of)                                                                                    \
  { .name = (title), .member = (of), .is_number = true }
#define VERDICT WORDS("verdict", "state")

const struct list lists[ROW_NONE] = {
    [ROW_SEARCH] =
        {.name = "searches",
         .title = "Searches",
         .empty =
             "No searches yet. Start one with <code>assay run --for 10m</code>, and it will appear here.",
         .kind = ROW_SEARCH,
         .columns = {WORDS("time", "time"), VERDICT, WORDS("test", "name"), WORDS("version", "version"),
                     NUMBER("new", "new"), NUMBER("known", "known"), NUMBER("runs", "runs"),
                     NUMBER("duration", "seconds")},
         .filters = {VERDICT, WORDS("test", "name"), WORDS("system", "system")}},
    [ROW_FINDING] = {.name = "findings",
                     .title = "Findings",
                     .empty = "No search has had a finding.",
                     .kind = ROW_FINDING,
                     .columns = {{.name = "time", .member = "time", .title = "last"},
                                 {.name = "verdict", .member = "state", .title = "state"},
                                 WORDS("system", "system"),
                                 {.name = "title", .member = "title", .title = "finding"},
                                 WORDS("first", "first_time"),
                                 NUMBER("searches", "searches"),
                                 {.name = "absent",
                                  .member = "searches_since",
                                  .title = "searches since",
                                  .is_number = true}},
                     .filters = {VERDICT, WORDS("system", "system")}},
    [ROW_RUN] = {.name = "runs",
                 .title = "Runs",
                 .empty = "No runs yet. Start one with <code>assay run</code>, and it will appear "
                          "here.",
                 .kind = ROW_RUN,
                 .columns = {WORDS("time", "time"),
                             VERDICT,
                             WORDS("test", "name"),
                             WORDS("system", "system"),
                             {.name = "faults", .member = "faults", .shown = "fault_families"},
                             NUMBER("operations", "operations"),
                             NUMBER("rate", "rate"),
                             NUMBER("duration", "seconds"),
                             NUMBER("size", "bytes")},
                 .filters = {VERDICT, WORDS("test", "name"), WORDS("system", "system"),
                             WORDS("fault", "fault_names"), WORDS("search", "search")}},
    [ROW_NIGHTLY] = {.name = "nights",
                     .title = "Nightly runs",
                     .empty = "No nightly runs here. <code>assay serve --nightly build/nightly</code> shows "
                              "the results of <code>ci/nightly</code>.",
                     .kind = ROW_NIGHTLY,
                     .columns = {WORDS("time", "time"),
                                 VERDICT,
                                 WORDS("night", "name"),
                                 WORDS("commit", "commit"),
                                 {.name = "cells", .member = "cells", .shown = "verdicts"},
                                 NUMBER("red", "not_green"),
                                 NUMBER("duration", "seconds")},
                     .filters = {VERDICT}},
    [ROW_COMPARISON] = {.name = "comparisons",
                        .title = "Comparisons",
                        .empty = "No comparisons yet. Create one with <code>assay compare</code>.",
                        .kind = ROW_COMPARISON,
                        .columns = {WORDS("time", "time"), VERDICT, WORDS("designs", "designs"),
                                    WORDS("seeds", "seeds"), WORDS("nemesis", "nemesis")},
                        .filters = {VERDICT}},
    [ROW_SEED] = {.name = "simulator",
                  .title = "Simulator",
                  .empty = "No failed seeds. Seeds that fail in <code>assay sim</code> appear here.",
                  .kind = ROW_SEED,
                  .columns = {WORDS("time", "time"), VERDICT, WORDS("kind", "kind"), WORDS("bug", "bug"),
                              NUMBER("seed", "seed"), NUMBER("faults", "faults"),
                              NUMBER("operations", "operations")},
                  .filters = {VERDICT, WORDS("kind", "kind"), WORDS("bug", "bug")}},
};

static const struct list_field *field_named(const struct list_field *fields, const char *name) {
  while (fields->name && strcmp(fields->name, name) != 0)
    fields++;
  return fields->name ? fields : NULL;
}

static int no_such(struct error *error, const char *sentence, const char *name,
                   const struct list_field *fields) {
  struct bytes names = {0};
  for (; fields->name; fields++)
    bytes_append_format(&names, "%s%s", names.size ? ", " : "", fields->name);
  error_set(error, ERR_BAD_INPUT, "'%s' is not one of %s%.*s", shortened(name, 100), sentence,
            (int)names.size, (const char *)names.data);
  bytes_free(&names);
  return ERR_BAD_INPUT;
}

int64_t query_number(const json_t *arguments, const char *name, int64_t otherwise, struct error *error) {
  const char *text = document_string(arguments, name, "");
  if (!*text)
    return otherwise;
  const size_t digits = strspn(text, "0123456789");
  const int64_t number = digits <= 15 && !text[digits] ? strtoll(text, NULL, 10) : 0;
  if (number > 0)
    return number;
  error_set(error, ERR_BAD_INPUT, "%s must be a positive integer, not '%s'", name, shortened(text, 100));
  return -1;
}

/* ---- Filters ---- */

/* Returns true if `value`, or any of its elements if it is an array, is in the comma-separated list
 * `choices`. */
static bool is_one_of(const json_t *value, const char *choices) {
  for (size_t i = 0; i < json_array_size(value); i++)
    if (is_one_of(json_array_get(value, i), choices))
      return true;
  const char *text = json_string_value(value);
  const size_t size = json_string_length(value);
  for (const char *at = choices; text && at; at = strchr(at, ',')) {
    at += *at == ',';
    if (strncmp(at, text, size) == 0 && (at[size] == ',' || at[size] == '\0'))
      return true;
  }
  return false;
}

static bool mentions(json_t *value, const char *word) {
  char digits[24];
  const char *name;
  json_t *member;
  if (json_is_string(value))
    return strcasestr(json_string_value(value), word) != NULL;
  for (size_t i = 0; i < json_array_size(value); i++)
    if (mentions(json_array_get(value, i), word))
      return true;
  json_object_foreach(value, name, member) {
    if (strcmp(name, "seed") == 0) {
      snprintf(digits, sizeof digits, "%lld", (long long)json_integer_value(member));
      if (strcmp(digits, word) == 0)
        return true;
    } else if (strcmp(name, "url") != 0 && mentions(member, word)) {
      return true;
    }
  }
  return false;
}

static bool has_words(json_t *row, const char *words) {
  char word[256];
  for (size_t length; *(words += strspn(words, " ")); words += length) {
    const bool unwanted = words[0] == '-' && words[1] && words[1] != ' ';
    length = strcspn(words, " ");
    snprintf(word, sizeof word, "%.*s", (int)length - unwanted, words + unwanted);
    if (mentions(row, word) == unwanted)
      return false;
  }
  return true;
}

static bool passes(const struct list *list, json_t *row, const json_t *arguments, const char *since) {
  for (const struct list_field *filter = list->filters; filter->name; filter++) {
    const char *choices = document_string(arguments, filter->name, "");
    if (*choices && !is_one_of(json_object_get(row, filter->member), choices))
      return false;
  }
  return strcmp(document_string(row, "time", ""), since) >= 0 &&
         has_words(row, document_string(arguments, "q", ""));
}

/* Converts the `since` argument to the time format of the rows, or a prefix of it, so that the two compare as
 * strings. */
static int since_text(const char *given, int64_t now_s, char out[32], struct error *error) {
  struct tm utc = {0};
  int64_t ago_ns = 0;
  const struct flag flag = {"since", FLAG_DURATION, &ago_ns, "TIME", "", 0, 0};
  const char *end = strptime(given, "%Y-%m-%d", &utc);
  out[0] = '\0';
  if (!*given)
    return 0;
  if (end && !*end) {
    strftime(out, 32, "%Y-%m-%d", &utc);
    return 0;
  }
  if (flag_assign(&flag, given, NULL) != 0)
    return error_set(error, ERR_BAD_INPUT,
                     "since must be a duration such as 12h or 7d, or a date such as 2026-12-24, "
                     "not '%s'",
                     shortened(given, 100));
  const time_t then = now_s - ago_ns / NS_PER_S;
  gmtime_r(&then, &utc);
  strftime(out, 32, "%Y-%m-%dT%H:%M:%SZ", &utc);
  return 0;
}

/* ---- Order ---- */

struct sorted_row {
  json_t *row;
  const json_t *key;
  const char *time, *path;
};

static int key_order(const json_t *a, const json_t *b) {
  if (json_is_string(a) && json_is_string(b))
    return strverscmp(json_string_value(a), json_string_value(b));
  return (json_number_value(a) > json_number_value(b)) - (json_number_value(a) < json_number_value(b));
}

static int row_order(const void *first, const void *second, void *downwards) {
  const struct sorted_row *a = first, *b = second;
  if (!a->key != !b->key)
    return a->key ? -1 : 1;
  int order = *(const bool *)downwards ? key_order(b->key, a->key) : key_order(a->key, b->key);
  if (order == 0)
    order = strcmp(b->time, a->time);
  return order != 0 ? order : strverscmp(b->path, a->path);
}

static int check_names(const struct list *list, const json_t *arguments, struct error *error) {
  static const struct list_field common[] = {
      {.name = "q"}, {.name = "since"}, {.name = "sort"}, {.name = "page"}, {0}};
  const char *name;
  json_t *value;
  json_object_foreach((json_t *)arguments, name, value) {
    if (!field_named(common, name) && !field_named(list->filters, name))
      return no_such(error, "the arguments of this list: q, since, sort, page, ", name, list->filters);
  }
  return 0;
}

/* Validates the verdict filter. It accepts the known verdicts and any state that some row has. */
static int check_verdicts(const struct list *list, const json_t *rows, const char *choices,
                          struct error *error) {
  static const char *const of_runs[] = {STORE_ENDED_STATES, "running", NULL};
  static const char *const of_comparisons[] = {"expected", "unexpected", "damaged", NULL};
  static const char *const of_findings[] = {"new", "known", NULL};
  static const char *const *const special[ROW_NONE] = {
      [ROW_COMPARISON] = of_comparisons, [ROW_FINDING] = of_findings};
  const char *const *known = special[list->kind] ?: of_runs;
  struct list_field words[ARRAY_SIZE(of_runs)] = {0};
  char word[256];
  for (size_t i = 0; known[i]; i++)
    words[i].name = known[i];
  for (size_t length; *(choices += strspn(choices, ",")); choices += length) {
    length = strcspn(choices, ",");
    snprintf(word, sizeof word, "%.*s", (int)length, choices);
    bool found = field_named(words, word) != NULL;
    for (size_t i = 0; !found && i < json_array_size(rows); i++)
      found = is_one_of(json_object_get(json_array_get(rows, i), "state"), word);
    if (!found)
      return no_such(error, "the verdicts: ", word, words);
  }
  return 0;
}

json_t *query_select(const struct list *list, const json_t *rows, const json_t *arguments, int64_t now_s,
                     struct error *error) {
  char since[32];
  const char *sort = document_string(arguments, "sort", "");
  sort = *sort ? sort : "-time";
  bool downwards = *sort == '-';
  const struct list_field *column = field_named(list->columns, sort + downwards);
  if (!column) {
    no_such(error, "the sortable columns: ", sort + downwards, list->columns);
    return NULL;
  }
  if (check_names(list, arguments, error) != 0 ||
      check_verdicts(list, rows, document_string(arguments, "verdict", ""), error) != 0 ||
      since_text(document_string(arguments, "since", ""), now_s, since, error) != 0)
    return NULL;
  struct sorted_row *sorted = xcalloc(json_array_size(rows) + 1, sizeof *sorted);
  json_t *selected = json_array(), *row;
  size_t count = 0, i;
  json_array_foreach(rows, i, row) {
    if (passes(list, row, arguments, since))
      sorted[count++] = (struct sorted_row){.row = row,
                                            .key = json_object_get(row, column->member),
                                            .time = document_string(row, "time", ""),
                                            .path = document_string(row, "path", "")};
  }
  qsort_r(sorted, count, sizeof *sorted, row_order, &downwards);
  for (i = 0; i < count; i++)
    json_array_append(selected, sorted[i].row);
  free(sorted);
  return selected;
}

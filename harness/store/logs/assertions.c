#include "harness/store/logs/assertions.h"

#include <regex.h>
#include <stdlib.h>

#include "base/process/assertions.h"
#include "base/secrets/secrets.h"
#include "harness/common/document.h"
#include "harness/store/logs/reading.h"
#include "harness/store/store.h"
#include "nemesis/nemesis.h"

#define PATTERNS_MEMBER "log_assertions"
#define LISTED_MAX 5000 /* A failure is listed even beyond this, unless there are FAILED_MAX. */
#define FAILED_MAX 100
#define LINE_SHOWN_MAX 500

void log_assertions_record(const struct system_description *system, json_t *test) {
  json_t *patterns = json_array();
  for (size_t i = 0; i < system->log_assertion_count; i++) {
    const struct log_assertion *at = &system->log_assertions[i];
    json_array_append_new(patterns,
                          json_pack("{s:s, s:o, s:b}", "name", at->name, "pattern",
                                    document_text(at->pattern), "must_be_reached", at->must_be_reached));
  }
  if (system->log_assertion_count > 0)
    json_object_set(test, PATTERNS_MEMBER, patterns);
  json_decref(patterns);
}

void log_assertions_load(const json_t *test, struct system_description *system) {
  const json_t *patterns = json_object_get(test, PATTERNS_MEMBER);
  for (size_t i = 0; i < json_array_size(patterns) && i < SYSTEM_LOG_ASSERTIONS_MAX; i++) {
    const json_t *one = json_array_get(patterns, i);
    system->log_assertions[system->log_assertion_count++] = (struct log_assertion){
        (char *)document_string(one, "name", ""), (char *)document_string(one, "pattern", ""),
        document_boolean(one, "must_be_reached", false)};
  }
}

/* ---- The list ---- */

struct reading {
  const struct assertion_search *search;
  regex_t patterns[SYSTEM_LOG_ASSERTIONS_MAX];
  json_t *rows;  /* By name */
  json_t *found; /* The other members of the result */
  size_t failed;
  int node; /* Of the current log; 0 for that of the clients */
};

/* Returns the row of an assertion, or NULL if the list is full. */
static json_t *row_of(struct reading *reading, const char *name, const char *type, bool must_be_reached,
                      bool has_failed) {
  json_t *row = json_object_get(reading->rows, name);
  const bool is_full =
      has_failed ? reading->failed >= FAILED_MAX : json_object_size(reading->rows) >= LISTED_MAX;
  if (!row && is_full) {
    json_object_set_new(reading->found, "truncated", json_true());
    return NULL;
  }
  if (!row) {
    row = json_pack("{s:s, s:s, s:b, s:i, s:i}", "name", name, "type", type, "must_be_reached", false,
                    "reached", 0, "failed", 0);
    json_object_set_new(reading->rows, name, row);
  }
  if (must_be_reached)
    json_object_set_new(row, "must_be_reached", json_true());
  return row;
}

static void count(json_t *row, const char *member) {
  document_set(row, member, document_integer(row, member, 0) + 1);
}

/* Keeps the earliest failure, which is more likely the cause. `time_ns` is 0 if it is unknown. */
static void add_failure(struct reading *reading, json_t *row, const char *source, int64_t time_ns,
                        const char *details) {
  const int64_t zero_ns = reading->search->zero_ns, at_ms = (time_ns - zero_ns) / NS_PER_MS;
  const bool is_dated = time_ns != 0 && zero_ns != 0, is_first = document_integer(row, "failed", 0) == 0;
  count(row, "failed");
  reading->failed += is_first;
  if (!is_first && !(is_dated && at_ms < document_integer(row, "at_ms", INT64_MAX)))
    return;
  json_object_set_new(row, "node", document_text(source));
  json_object_set_new(row, "in_client", json_boolean(reading->node == 0));
  json_object_set_new(row, "details", document_text(details));
  if (is_dated)
    document_set(row, "at_ms", at_ms);
}

/* ---- The two sources ---- */

static void mask_member(json_t *record, const char *member) {
  if (!document_string(record, member, NULL))
    return;
  char *text = xstrdup(document_string(record, member, ""));
  mask_text(text, strlen(text), MASK_LOG);
  json_object_set_new(record, member, document_text(text));
  free(text);
}

static void take_record(struct reading *reading, const char *text, const char *node) {
  json_t *record = json_loads(text, 0, NULL) ?: json_pack("{s:o}", "unreadable", document_text(text));
  mask_member(record, "name");
  mask_member(record, "details");
  mask_member(record, "unreadable");
  const char *name = document_string(record, "name", NULL);
  const bool has_failed = document_is(record, "state", "failed");
  json_t *row = name ? row_of(reading, name, document_string(record, "type", ""),
                              document_boolean(record, "must_be_reached", false), has_failed)
                     : NULL;
  if (document_boolean(record, "truncated", false))
    json_object_set_new(reading->found, "truncated", json_true());
  else if (!name && !json_object_get(reading->found, "unreadable"))
    json_object_set_new(reading->found, "unreadable",
                        json_pack("{s:o, s:b, s:o}", "node",
                                  document_text(document_string(record, "client", node)), "in_client",
                                  reading->node == 0, "line",
                                  document_text(document_string(record, "unreadable", ""))));
  if (row && (has_failed || !json_object_get(row, "place")))
    json_object_set(row, "place", json_object_get(record, "place"));
  const bool is_of_own_clock = reading->node == 0 || !reading->search->has_other_clocks;
  if (row && has_failed)
    add_failure(reading, row, document_string(record, "client", node),
                is_of_own_clock ? document_integer(record, "time_ns", 0) : 0,
                document_string(record, "details", ""));
  else if (row && document_is(record, "state", "reached"))
    count(row, "reached");
  json_decref(record);
}

static void match_patterns(struct reading *reading, char *line, const char *node, struct log_clock *clock,
                           int64_t offset) {
  const struct system_description *system = reading->search->system;
  text_remove_colours(line);
  for (size_t i = 0; i < system->log_assertion_count; i++) {
    if (regexec(&reading->patterns[i], line, 0, NULL, 0) != 0)
      continue;
    json_t *row = json_object_get(reading->rows, system->log_assertions[i].name);
    assert(row);
    if (system->log_assertions[i].must_be_reached) {
      count(row, "reached");
      continue;
    }
    char *masked = xstrdup(line);
    mask_text(masked, strlen(masked), MASK_LOG);
    masked[strnlen(masked, LINE_SHOWN_MAX)] = '\0';
    add_failure(reading, row, node, log_clock_time_ns(clock, offset), masked);
    free(masked);
  }
}

static int search_log(struct reading *reading, const char *path, struct error *error) {
  struct log_lines log = {fopen(path, "re")};
  if (!log.file)
    return errno == ENOENT ? 0 : error_set_errno(error, ERR_IO, "cannot open %s", path);
  char node[16];
  snprintf(node, sizeof node, "n%d", reading->node);
  struct log_clock clock = log_clock_open(reading->search->run, reading->node);
  const bool has_patterns = reading->node > 0 && reading->search->system->log_assertion_count > 0;
  for (int64_t offset = 0; log_lines_next(&log); offset = has_patterns ? ftello(log.file) : 0) {
    char *added = assertion_text_in(log.line);
    if (added && text_begins(text_of(added), text_of(LOGGED_ASSERTION)))
      take_record(reading, added + strlen(LOGGED_ASSERTION), node);
    if (added)
      *added = '\0';
    if (has_patterns && added != log.line)
      match_patterns(reading, log.line, node, &clock, offset);
  }
  const int status = ferror(log.file) ? error_set_errno(error, ERR_IO, "cannot read %s", path) : 0;
  log_clock_close(&clock);
  fclose(log.file);
  free(log.line);
  return status;
}

static int search_logs(struct reading *reading, struct error *error) {
  int status = 0;
  for (reading->node = 0; reading->node <= CLUSTER_NODES_MAX && status == 0; reading->node++) {
    struct bytes path = {0};
    if (reading->node == 0)
      bytes_append_format(&path, "%s/" STORE_CLIENT_ASSERTIONS, reading->search->run);
    else
      bytes_append_format(&path, "%s/nodes/n%d/log", reading->search->run, reading->node);
    status = search_log(reading, (const char *)path.data, error);
    bytes_free(&path);
  }
  return status;
}

json_t *log_assertions_find(const struct assertion_search *search, struct error *error) {
  const struct system_description *system = search->system;
  struct reading reading = {search, .rows = json_object(), .found = json_object()};
  size_t compiled = 0;
  int status = 0;
  for (; compiled < system->log_assertion_count; compiled++) {
    const struct log_assertion *at = &system->log_assertions[compiled];
    if (regcomp(&reading.patterns[compiled], at->pattern, REG_EXTENDED | REG_NOSUB) != 0) {
      status = error_set(error, ERR_BAD_INPUT, "the pattern of %s is not an extended regular expression: %s",
                         at->name, at->pattern);
      break;
    }
    row_of(&reading, at->name, at->must_be_reached ? "log-sometimes" : "log-never", at->must_be_reached,
           false);
  }
  if (status == 0)
    status = search_logs(&reading, error);
  while (compiled > 0)
    regfree(&reading.patterns[--compiled]);
  const bool has_any = json_object_size(reading.rows) + json_object_size(reading.found) > 0;
  json_t *list = json_array(), *row;
  const char *name;
  size_t failed = 0;
  json_object_foreach(reading.rows, name, row) {
    json_array_insert(list, document_integer(row, "failed", 0) > 0 ? failed++ : json_array_size(list), row);
  }
  json_object_set_new(reading.found, "list", list);
  json_decref(reading.rows);
  if (status == 0 && has_any)
    return reading.found;
  json_decref(reading.found);
  return NULL;
}

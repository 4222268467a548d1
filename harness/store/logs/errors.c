#include "harness/store/logs/errors.h"

#include <ctype.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/process/assertions.h"
#include "base/secrets/secrets.h"
#include "harness/common/document.h"
#include "harness/store/logs/message.h"
#include "harness/store/logs/reading.h"
#include "nemesis/nemesis.h"

#define VARIANTS_MAX 20 /* Further messages that differ only in a name are listed as one pattern. */
#define MESSAGES_MAX 200
#define LINE_SHOWN_MAX 500
#define TRACE_LINES_MAX 200

/* ---- The messages of a node ---- */

/* Replaces a new message by a pattern, if that covers many of those which are listed. */
static void generalise(const json_t *messages, struct log_message *message) {
  const size_t count = json_array_size(messages);
  struct log_message pattern;
  for (size_t i = 0; i < count && count >= VARIANTS_MAX; i++) {
    if (!log_messages_merge(json_string_value(json_array_get(messages, i)), message->text, &pattern))
      continue;
    for (size_t k = 0, variants = 0; k < count; k++)
      if (log_message_matches(pattern.text, json_string_value(json_array_get(messages, k))) &&
          ++variants == VARIANTS_MAX) {
        *message = pattern;
        return;
      }
  }
}

static struct log_message as_json(struct log_message message) {
  json_t *string = document_text(message.text);
  snprintf(message.text, sizeof message.text, "%s", json_string_value(string));
  json_decref(string);
  return message;
}

static void add_error(json_t *node, const char *line, struct log_message message, struct log_message words) {
  json_t *messages = json_object_get(node, "messages"), *details = json_object_get(node, "details");
  if (!json_object_get(details, message.text) && !json_object_get(node, "truncated"))
    generalise(messages, &message);
  if (!json_object_get(details, message.text)) {
    if (json_array_size(messages) == MESSAGES_MAX) {
      json_object_set_new(node, "truncated", json_true());
      return;
    }
    json_array_append_new(messages, json_string(message.text));
    json_object_set_new(details, message.text,
                        json_pack("{s:o, s:[]}", "line", document_text(line), "words"));
  }
  json_t *spellings = json_object_get(json_object_get(details, message.text), "words");
  if (json_array_size(spellings) < VARIANTS_MAX && !strchr(message.text, '*') &&
      !document_lists(spellings, words.text))
    json_array_append_new(spellings, json_string(words.text));
}

static const json_t *detail_of(const json_t *node, const char *message) {
  return json_object_get(json_object_get(node, "details"), message);
}

const char *log_error_line(const json_t *node, const char *message) {
  return document_string(detail_of(node, message), "line", NULL);
}

/* ---- Reading a log ---- */

/* Leaves out what an SDK of assertions has added. */
static bool read_line(struct log_lines *log) {
  if (!log_lines_next(log))
    return false;
  char *added = assertion_text_in(log->line);
  if (added)
    *added = '\0';
  return true;
}

static bool names_exception(const char *line) {
  char name[200];
  snprintf(name, sizeof name, "%.*s", (int)strcspn(line, ":"), line);
  return !strchr(name, ' ') && (fnmatch("*.*Exception", name, 0) == 0 || fnmatch("*.*Error", name, 0) == 0);
}

/* Python's tracebacks, Rust's panics, Redis's assertions and Java's loggers state the error on a later line.
 * Appends that line.
 */
static void append_cause(struct log_lines *log, struct bytes *text) {
  const off_t position = ftello(log->file);
  const bool is_announced = strstr(log->line, "Traceback (") || strstr(log->line, "ASSERTION FAILED ===") ||
                            fnmatch("*panicked at *:", log->line, 0) == 0;
  for (int i = 0; i < TRACE_LINES_MAX && read_line(log); i++) {
    if (is_announced && isspace((unsigned char)log->line[0]))
      continue;
    if (is_announced || names_exception(log->line))
      bytes_append_format(text, " %s", log->line);
    break;
  }
  fseeko(log->file, position, SEEK_SET); // NOLINT(clang-analyzer-unix.Malloc): search_log() frees the line
}

static void take_match(struct log_lines *log, size_t match, json_t *node) {
  char line[LINE_SHOWN_MAX + 1];
  mask_text(log->line, strlen(log->line), MASK_LOG);
  const struct log_message words = log_words_of(log->line + match);
  struct bytes text = {0};
  text_copy(line, sizeof line, text_of(log->line));
  if (!json_object_get(node, "line"))
    json_object_update_new(
        node, json_pack("{s:o, s:[], s:{}}", "line", document_text(line), "messages", "details"));
  document_set(node, "count", document_integer(node, "count", 0) + 1);
  bytes_append_format(&text, "%s", log->line);
  append_cause(log, &text);
  mask_text(text.data, text.size, MASK_LOG);
  text_copy(line, sizeof line, text_of_bytes(&text));
  add_error(node, line, as_json(log_message_of((const char *)text.data, match)), as_json(words));
  bytes_free(&text);
}

static int search_log(const char *path, const regex_t *pattern, json_t *node, struct error *error) {
  struct log_lines log = {fopen(path, "re")};
  if (!log.file)
    return errno == ENOENT ? 0 : error_set_errno(error, ERR_IO, "cannot open %s", path);
  regmatch_t match;
  while (read_line(&log))
    if (regexec(pattern, log.line, 1, &match, 0) == 0)
      take_match(&log, (size_t)match.rm_so, node);
  // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the line is freed below
  const int status = ferror(log.file) ? error_set_errno(error, ERR_IO, "cannot read %s", path) : 0;
  fclose(log.file);
  free(log.line);
  return status;
}

json_t *log_errors_find(const char *run, const char *pattern, struct error *error) {
  regex_t compiled;
  if (regcomp(&compiled, pattern, REG_EXTENDED) != 0) {
    error_set(error, ERR_BAD_INPUT, "log-errors is not an extended regular expression: %s", pattern);
    return NULL;
  }
  json_t *found = json_array();
  int status = 0;
  for (int number = 1; number <= CLUSTER_NODES_MAX && status == 0; number++) {
    json_t *node = json_pack("{s:o}", "node", json_sprintf("n%d", number));
    struct bytes path = {0};
    bytes_append_format(&path, "%s/nodes/n%d/log", run, number);
    status = search_log((const char *)path.data, &compiled, node, error);
    if (json_object_get(node, "line"))
      json_array_append(found, node);
    json_decref(node);
    bytes_free(&path);
  }
  regfree(&compiled);
  if (status == 0)
    return found;
  json_decref(found);
  return NULL;
}

#include "harness/store/parts.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/settings/settings.h"
#include "harness/store/store.h"
#include "histories/declaration.h"

/* Returns the paths of the parts, sorted by name. The caller frees them. */
static struct words find_parts(const char *parts) {
  struct words paths = {0}, found = {0};
  directory_list(parts, alphasort, &paths);
  for (size_t i = 0; i < paths.count && found.count < CLIENT_PROCESSES_MAX + 1; i++)
    if (fnmatch("?*.jsonl", basename(paths.items[i]), 0) == 0)
      words_add(&found, "%s", paths.items[i]);
  words_free(&paths);
  return found;
}

/* Returns the run's parameters that go into the history's header, as JSON text. */
static char *merged_header(const char *run) {
  static const char *const members[][2] = {
      {"test", "name"},           {"nodes", "nodes"},
      {"workload", "workload"},   {"nemesis", "nemesis"},
      {"seed", "seed"},           {"initial", "initial"},
      {"retention", "retention"}, {DECLARATION_MEMBER, DECLARATION_MEMBER}};
  json_t *parameters = document_read_in(run, "test.json", NULL), *header = json_object();
  for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
    json_t *value = json_object_get(parameters, members[i][1]);
    if (value)
      json_object_set(header, members[i][0], value);
  }
  if (strcmp(document_string(parameters, "consistency", "linearizable"), "linearizable") != 0)
    json_object_set(header, "consistency", json_object_get(parameters, "consistency"));
  char *text = json_dumps(header, JSON_COMPACT);
  json_decref(header);
  json_decref(parameters);
  return text;
}

/* Merges the parts through a temporary file, which is removed on failure: a partial history would mislead,
 * and its disk space may be needed. */
static int merge_into(char *const *paths, size_t count, const char *run, struct error *error) {
  char *history = path_join(run, STORE_HISTORY), *partial = path_join(run, ".history.jsonl.merging"),
       *header = merged_header(run);
  /* history_merge() would follow a link that came with the run. */
  int status = unlink(partial) == 0 || errno == ENOENT
                   ? history_merge((const char *const *)paths, count, partial, header, error)
                   : error_set_errno(error, ERR_IO, "cannot create %s", partial);
  if (status == 0 && rename(partial, history) != 0)
    status = error_set_errno(error, ERR_IO, "cannot rename %s to %s", partial, history);
  if (status != 0)
    unlink(partial);
  free(header);
  free(partial);
  free(history);
  return status;
}

int parts_merge(const char *run, struct error *error) {
  char *parts = path_join(run, "parts");
  struct words paths = find_parts(parts);
  struct error cause = {0};
  int status = paths.count == 0
                   ? error_set(error, ERR_NOT_FOUND, "nothing was recorded: %s contains no history", parts)
                   : merge_into(paths.items, paths.count, run, &cause);
  if (paths.count > 0 && status != 0)
    error_set(error, (enum error_code)status, "%s; the recorded parts are kept in %s",
              shortened(cause.message, 400), parts);
  if (status == 0 && directory_remove(parts, &cause) != 0)
    log_warn("%s", cause.message);
  words_free(&paths);
  free(parts);
  return status;
}

#include "harness/store/store.h"

#include <dirent.h>
#include <errno.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/error.h"
#include "base/formats/formats.h"
#include "base/secrets/secrets.h"
#include "harness/common/document.h"
#include "harness/store/excerpt.h"
#include "harness/store/result.h"

#define TIME_FORMAT "%Y%m%dT%H%M%SZ"

bool store_name_valid(const char *name) {
  static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const size_t size = strlen(name);
  return size > 0 && size <= 100 && name[0] != '.' && strspn(name, allowed) == size &&
         strcmp(name, "latest") != 0 && strcmp(name, "cluster") != 0;
}

static int make_folders(const char *run, struct error *error) {
  static const char *const folders[] = {"parts", "logs", "nodes"};
  for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
    char *folder = path_join(run, folders[i]);
    const int status = directory_make(folder, error);
    free(folder);
    if (status != 0)
      return status;
  }
  return 0;
}

/* Points STORE/latest at `target`. Renaming a new link over it is the only atomic way to do so. */
int store_point_latest(const char *store, const char *target, struct error *error) {
  char temporary[PATH_MAX], link[PATH_MAX];
  snprintf(temporary, sizeof temporary, "%s/.latest.%d", store, (int)getpid());
  snprintf(link, sizeof link, "%s/latest", store);
  unlink(temporary);
  if (symlink(target, temporary) != 0 || rename(temporary, link) != 0) {
    error_set_errno(error, error_code_of(errno), "cannot point %s at %s", link, target);
    unlink(temporary);
    return error ? (int)error->code : ERR_IO;
  }
  return 0;
}

int store_run_new(const char *store, const char *test, char **run, struct error *error) {
  char parent[PATH_MAX], absolute[PATH_MAX], stamp[32], name[64], target[256];
  if (snprintf(parent, sizeof parent, "%s/%s", store, test) >= (int)sizeof parent - 100)
    return error_set(error, ERR_BAD_INPUT, "the store's path is too long: %s", store);
  int status = directory_make(parent, error);
  if (status != 0)
    return status;
  if (!realpath(parent, absolute))
    return error_set_errno(error, ERR_IO, "cannot resolve %s", parent);
  const time_t now = time(NULL);
  struct tm utc;
  gmtime_r(&now, &utc);
  strftime(stamp, sizeof stamp, TIME_FORMAT, &utc);
  char *directory = NULL;
  for (int attempt = 1; attempt < 1000; attempt++) {
    if (attempt == 1)
      snprintf(name, sizeof name, "%s", stamp);
    else
      snprintf(name, sizeof name, "%s-%d", stamp, attempt);
    directory = path_join(absolute, name);
    if (mkdir(directory, 0755) == 0)
      break;
    if (errno != EEXIST)
      status = error_set_errno(error, error_code_of(errno), "cannot create directory %s", directory);
    free(directory);
    directory = NULL;
    if (status != 0)
      return status;
  }
  if (!directory)
    return error_set(error, ERR_IO, "%s already has a thousand runs from this second: try again", absolute);
  status = make_folders(directory, error);
  snprintf(target, sizeof target, "%s/%s", test, name);
  if (status == 0)
    status = store_point_latest(absolute, name, error) ?: store_point_latest(store, target, error);
  if (status == 0)
    *run = directory;
  else
    free(directory);
  return status;
}

struct run_list {
  struct store_run *runs;
  size_t count, capacity;
};

static json_t *read_members(const char *directory, const char *file, const char *const *names) {
  char *path = path_join(directory, file);
  struct bytes text = {0};
  json_t *object = excerpt_read(path, DOCUMENT_MAX_SIZE, names, &text)
                       ? json_loadb((const char *)text.data, text.size, 0, NULL)
                       : NULL;
  bytes_free(&text);
  free(path);
  return object;
}

const char *const store_run_marks[] = {"test.json", "events.jsonl", NULL};

/* Returns false only if the file certainly does not exist. A path that cannot be examined may exist. */
static bool may_hold(const char *directory, const char *name) {
  char *path = path_join(directory, name);
  struct stat info;
  const bool absent = lstat(path, &info) != 0 && (errno == ENOENT || errno == ENOTDIR);
  free(path);
  return !absent;
}

static void add_run(struct run_list *list, const char *test, const char *directory) {
  static const char *const of_test[] = {"seed", "format", NULL}, *const of_result[] = {
                                                                     "verdict", "interrupted", "operations",
                                                                     "seconds", "format",      NULL};
  const char *const *mark = store_run_marks;
  while (*mark && !may_hold(directory, *mark))
    mark++;
  if (!*mark || (may_hold(directory, STORE_SEED_MARK) && !may_hold(directory, "test.json")))
    return;
  struct stat info;
  /* Check that result.json exists before reading it. In the other order, a run that wrote the file in between
   * would look damaged. */
  const bool has_result = may_hold(directory, "result.json");
  ARRAY_MAKE_ROOM(list->runs, list->count, list->capacity);
  list->runs[list->count++] =
      (struct store_run){.directory = xstrdup(directory),
                         .test = xstrdup(test),
                         .time = xstrdup(basename(directory)),
                         .is_link = lstat(directory, &info) == 0 && S_ISLNK(info.st_mode),
                         .parameters = read_members(directory, "test.json", of_test),
                         .result = has_result ? read_members(directory, "result.json", of_result) : NULL,
                         .has_result = has_result};
}

int64_t store_time_of_name(const char *name) {
  struct tm utc = {0};
  const char *end = strptime(name, TIME_FORMAT, &utc);
  if (!end ||
      (end[0] != '\0' && (end[0] != '-' || end[1] == '\0' || end[1 + strspn(end + 1, "0123456789")] != '\0')))
    return -1;
  return timegm(&utc);
}

const char *store_run_name(const char *run) {
  const char *last = strrchr(run, '/'), *before = last ? memrchr(run, '/', (size_t)(last - run)) : NULL;
  return before ? before + 1 : run;
}

static int by_time(const void *a, const void *b) {
  const struct store_run *first = a, *second = b;
  const int order = strcmp(first->time, second->time);
  return order != 0 ? order : strcmp(first->test, second->test);
}

int store_list(const char *store, struct store_run **runs, size_t *count, struct error *error) {
  struct words tests = {0};
  if (directory_list(store, alphasort, &tests) != 0)
    return error_set_errno(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO,
                           "no store at %s (assay run creates one; --store selects another)", store);
  struct run_list list = {0};
  for (size_t i = 0; i < tests.count; i++) {
    const char *test = basename(tests.items[i]);
    if (!store_name_valid(test))
      continue;
    struct words paths = {0};
    directory_list(tests.items[i], alphasort, &paths);
    for (size_t j = 0; j < paths.count; j++)
      if (basename(paths.items[j])[0] != '.' && strcmp(basename(paths.items[j]), "latest") != 0)
        add_run(&list, test, paths.items[j]);
    words_free(&paths);
  }
  words_free(&tests);
  if (list.count > 1)
    qsort(list.runs, list.count, sizeof *list.runs, by_time);
  *runs = list.runs;
  *count = list.count;
  return 0;
}

/* A null verdict is not damage: it means that the harness failed. */
const char *store_run_damage(const struct store_run *run) {
  if (!run->parameters)
    return "test.json";
  return run->has_result && !result_has_verdict(run->result) ? "result.json" : NULL;
}

bool store_run_is_newer(const struct store_run *run) {
  return document_integer(run->parameters, "format", 0) > stored_number(STORED_PARAMETERS) ||
         document_integer(run->result, "format", 0) > stored_number(STORED_RESULT);
}

/* An interruption outweighs a pass or a doubt about the partial history, but not a violation. */
const char *store_run_state(const struct store_run *run) {
  if (store_run_is_newer(run))
    return "newer";
  if (store_run_damage(run))
    return "damaged";
  if (!run->result)
    return store_run_is_running(run->directory) ? "running" : "unfinished";
  const char *verdict = result_verdict_name(run->result, "failed");
  const bool is_inconclusive = strcmp(verdict, "valid") == 0 || strcmp(verdict, "unknown") == 0;
  return is_inconclusive && document_boolean(run->result, "interrupted", false) ? "interrupted" : verdict;
}

int directory_list(const char *directory, int (*order)(const struct dirent **, const struct dirent **),
                   struct words *paths) {
  struct dirent **entries;
  const int count = scandir(directory, &entries, NULL, order);
  if (count < 0)
    return -1;
  for (int i = 0; i < count; i++) {
    if (strcmp(entries[i]->d_name, ".") != 0 && strcmp(entries[i]->d_name, "..") != 0)
      words_add(paths, "%s/%s", directory, entries[i]->d_name);
    free(entries[i]);
  }
  free((void *)entries);
  return 0;
}

bool directory_holds(const char *directory, const char *name) {
  char *path = path_join(directory, name);
  const bool found = file_exists(path);
  free(path);
  return found;
}

uint64_t directory_size(const char *path) {
  char *const paths[] = {(char *)path, NULL};
  FTS *tree = fts_open(paths, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
  uint64_t size = 0;
  for (const FTSENT *entry; tree && (entry = fts_read(tree));)
    if (entry->fts_info != FTS_DP && entry->fts_info != FTS_NS)
      size += (uint64_t)entry->fts_statp->st_blocks * 512;
  if (tree)
    fts_close(tree);
  return size;
}

/* Does nothing unless TEST/latest is a link whose target is gone. */
static int repair_latest_of_test(const char *test, struct error *error) {
  char *link = path_join(test, "latest"), target;
  int status = 0;
  if (readlink(link, &target, 1) > 0 && !file_exists(link)) {
    char *newest = store_newest_run(test);
    if (newest)
      status = store_point_latest(test, basename(newest), error);
    else
      unlink(link);
    free(newest);
  }
  free(link);
  return status;
}

int store_repair_latest(const char *store, struct error *error) {
  struct words tests = {0};
  int status = 0;
  directory_list(store, NULL, &tests);
  for (size_t i = 0; i < tests.count && status == 0; i++)
    if (store_name_valid(basename(tests.items[i])))
      status = repair_latest_of_test(tests.items[i], error);
  words_free(&tests);
  char *link = path_join(store, "latest"), target[256];
  struct store_run *runs = NULL;
  size_t count = 0;
  if (status == 0 && !file_exists(link) && (status = store_list(store, &runs, &count, error)) == 0) {
    if (count > 0) {
      snprintf(target, sizeof target, "%s/%s", runs[count - 1].test, runs[count - 1].time);
      status = store_point_latest(store, target, error);
    } else if (unlink(link) != 0 && errno != ENOENT) {
      status = error_set_errno(error, ERR_IO, "cannot remove %s", link);
    }
    store_list_free(runs, count);
  }
  free(link);
  return status;
}

void store_list_free(struct store_run *runs, size_t count) {
  for (size_t i = 0; i < count; i++) {
    free(runs[i].directory);
    free(runs[i].test);
    free(runs[i].time);
    json_decref(runs[i].parameters);
    json_decref(runs[i].result);
  }
  free(runs);
}

/* Log lines are short, so reading the last 16 KiB is enough. */
char *file_tail(const char *path, size_t lines, const char *indent) {
  char window[16 << 10];
  size_t size = 0;
  FILE *file = fopen(path, "re");
  if (file) {
    if (fseek(file, -(long)sizeof window, SEEK_END) != 0)
      rewind(file);
    size = fread(window, 1, sizeof window, file);
    fclose(file);
  }
  mask_text(window, size, MASK_LOG);
  struct bytes text = {0};
  bytes_append_indented(&text, text_last_lines(text_make(window, size), lines), indent);
  bytes_append_u8(&text, 0);
  return (char *)text.data;
}

/* find.c: resolves the name that a user gives for a run or a history to its path. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/store/recover.h"
#include "harness/store/store.h"

/* ---- Runs ---- */

char *store_newest_run(const char *test_directory) {
  struct words paths = {0};
  char *newest = NULL;
  directory_list(test_directory, alphasort, &paths);
  for (size_t i = paths.count; !newest && i-- > 0;)
    if (basename(paths.items[i])[0] != '.' && strcmp(basename(paths.items[i]), "latest") != 0 &&
        directory_holds(paths.items[i], "test.json"))
      newest = xstrdup(paths.items[i]);
  words_free(&paths);
  return newest;
}

/* Returns the absolute path of the run at `place`, or NULL. PARENT/latest means the newest run in PARENT. The
 * caller frees the path. */
static char *run_at(const char *place) {
  static const char latest[] = "/latest";
  char absolute[PATH_MAX];
  const size_t size = strlen(place), end = sizeof latest - 1;
  if (realpath(place, absolute) && directory_holds(absolute, "test.json"))
    return xstrdup(absolute);
  if (size <= end || strcmp(place + size - end, latest) != 0)
    return NULL;
  char *parent = xstrdup(place);
  parent[size - end] = '\0';
  char *newest = store_newest_run(parent),
       *run = newest && realpath(newest, absolute) ? xstrdup(absolute) : NULL;
  free(parent);
  free(newest);
  return run;
}

/* Reports why a name matches no run. `otherwise` is the message if no more specific cause is found. */
static int no_run(const char *store, const char *argument, const char *otherwise, struct error *error) {
  char *below = path_join(store, argument), *newest = store_newest_run(below);
  int status;
  if (strcmp(argument, "latest") == 0)
    status = error_set(error, ERR_NOT_FOUND,
                       "there is no run in %s yet (assay run creates one; --store selects "
                       "another store)",
                       store);
  else if (newest)
    status = error_set(error, ERR_NOT_FOUND, "%s is the name of a test: %s/latest is its newest run",
                       argument, argument);
  else
    status = error_set(error, ERR_NOT_FOUND, "%s %s in %s (assay list shows the runs)", argument, otherwise,
                       store);
  free(below);
  free(newest);
  return status;
}

static char *find_run(const char *store, const char *argument) {
  char *below = path_join(store, argument), *run = run_at(argument);
  if (!run)
    run = run_at(below);
  free(below);
  return run;
}

int store_run_find(const char *store, const char *argument, char **run, struct error *error) {
  *run = find_run(store, argument);
  return *run ? 0
              : no_run(store, argument, "is not a run: it has no test.json, and there is no run of that name",
                       error);
}

const char *store_flag_of_run(const char *run) {
  static _Thread_local char flag[2 * PATH_MAX];
  char *above = path_join(run, "../.."), store[PATH_MAX];
  flag[0] = '\0';
  /* A run that was moved or unpacked is in no store. */
  if (realpath(above, store) && store_time_of_name(basename(run)) >= 0 && directory_holds(store, "latest") &&
      !file_is_same(store, "store"))
    text_format(flag, sizeof flag, " --store %s", shell_word(store));
  free(above);
  return flag;
}

/* Rejects a FIFO, a socket or a device, and a symbolic link unless `allows_link` is set. A missing file or a
 * directory passes, because reading it fails with its own message. */
static int check_file(const char *directory, const char *name, bool allows_link, struct error *error) {
  char *path = path_join(directory, name);
  struct stat info;
  int status = 0;
  if ((allows_link ? stat(path, &info) : lstat(path, &info)) == 0 && !S_ISREG(info.st_mode) &&
      !S_ISDIR(info.st_mode))
    status = error_set(error, ERR_IO, "%s is %s, which is not allowed in a run: remove it", path,
                       S_ISLNK(info.st_mode) ? "a symbolic link" : "a FIFO, a socket or a device");
  free(path);
  return status;
}

/* Checks the files that commands read along with a history, except the one called `except`. */
static int check_known_files(const char *directory, const char *except, struct error *error) {
  static const char *const names[] = {"test.json",
                                      "result.json",
                                      STORE_EVIDENCE,
                                      STORE_CLIENT_ASSERTIONS,
                                      "schedule.json",
                                      "events.jsonl",
                                      "report.html",
                                      STORE_HISTORY,
                                      "counterexample.jsonl",
                                      (STORE_HISTORY PACKED_SUFFIX),
                                      ("counterexample.jsonl" PACKED_SUFFIX)};
  int status = 0;
  for (size_t i = 0; i < ARRAY_SIZE(names) && status == 0; i++)
    if (strcmp(names[i], except) != 0)
      status = check_file(directory, names[i], true, error);
  return status;
}

int store_run_check_files(const char *directory, struct error *error) {
  int status = check_known_files(directory, "", error);
  if (status == 0)
    status = check_file(directory, "parts", false, error);
  for (char log[] = "nodes/n1/log", *digit = strchr(log, '1'); status == 0 && *digit <= '9'; ++*digit)
    status = check_file(directory, log, true, error);
  char *parts = path_join(directory, "parts");
  struct words paths = {0};
  if (status == 0)
    directory_list(parts, NULL, &paths);
  for (size_t i = 0; i < paths.count && status == 0; i++)
    status = check_file(parts, basename(paths.items[i]), false, error);
  words_free(&paths);
  free(parts);
  return status;
}

/* The kernel releases a flock() when its owner exits, even after a crash. */
int store_run_lock(const char *run) {
  const int lock = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0)
    return lock;
  const int why = errno;
  if (lock >= 0)
    close(lock);
  errno = why;
  return -1;
}

bool store_run_is_running(const char *run) {
  const int directory = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool goes_on = directory >= 0 && flock(directory, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  if (directory >= 0)
    close(directory);
  return goes_on;
}

/* ---- Histories ---- */

/* Returns `path` or its compressed form, whichever exists, or NULL. The caller frees the result. */
static char *either_form(const char *path) {
  if (file_exists(path))
    return xstrdup(path);
  struct bytes packed = {0};
  bytes_append_format(&packed, "%s" PACKED_SUFFIX, path);
  bytes_append_u8(&packed, 0);
  if (!file_exists((const char *)packed.data))
    bytes_free(&packed);
  return (char *)packed.data;
}

char *store_run_file(const char *run, const char *name) {
  char *path = path_join(run, name), *found = either_form(path);
  free(path);
  return found;
}

char *store_run_history(const char *run) {
  return store_run_file(run, STORE_HISTORY);
}

/* Returns the path of an Assay or Jepsen history in the directory, or NULL. */
static char *history_in(const char *directory) {
  static const char *const names[] = {STORE_HISTORY,      "history.edn",    "history.txt",
                                      "history.jsonl.gz", "history.edn.gz", "history.txt.gz"};
  char *path = NULL;
  for (size_t i = 0; i < ARRAY_SIZE(names) && !path; i++)
    path = store_run_file(directory, names[i]);
  return path;
}

/* Checks the files next to a history, which some commands read too. Only the file that the user named may be
 * a FIFO. */
static int check_siblings(const char *argument, struct error *error) {
  const char *slash = strrchr(argument, '/');
  char *directory = xstrdup(slash ? argument : ".");
  if (slash)
    directory[slash - argument] = '\0';
  const int status = check_known_files(directory, slash ? slash + 1 : argument, error);
  free(directory);
  return status;
}

static int find_in_directory(const char *directory, char **path, struct error *error) {
  *path = history_in(directory);
  if (*path)
    return check_known_files(directory, "", error)
               ?: check_file(directory, strrchr(*path, '/') + 1, true, error);
  if (!directory_holds(directory, "test.json"))
    return error_set(error, ERR_NOT_FOUND, "%s contains no history: neither history.jsonl nor history.edn",
                     directory);
  const int status = recover_run(directory, error);
  if (status == 0)
    *path = path_join(directory, STORE_HISTORY);
  return status;
}

static int find_history(const char *store, const char *argument, char **path, struct error *error) {
  const bool directory = file_is_directory(argument);
  *path = directory ? NULL : either_form(argument);
  if (*path)
    return check_siblings(argument, error);
  char *own = directory ? history_in(argument) : NULL,
       *run = own || (directory && directory_holds(argument, "test.json")) ? xstrdup(argument)
                                                                           : find_run(store, argument);
  free(own);
  if (!run && !directory)
    return no_run(store, argument, "cannot be opened: there is no such file, and no run of that name", error);
  const int status = find_in_directory(run ? run : argument, path, error);
  free(run);
  return status;
}

int store_history_find(const char *store, const char *argument, char **path, struct error *error) {
  if (strcmp(argument, "-") == 0) {
    *path = xstrdup("/dev/stdin");
    return 0;
  }
  const int status = find_history(store, argument, path, error);
  if (status != 0) {
    free(*path);
    *path = NULL;
  }
  return status;
}

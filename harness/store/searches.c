#include "harness/store/searches.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/formats/formats.h"
#include "harness/store/excerpt.h"
#include "harness/store/store.h"

/* ---- Names ---- */

bool searches_is_summary_name(const char *name) {
  return fnmatch("@(search|merged)*.json", name, FNM_EXTMATCH) == 0;
}

char *searches_path_with(const char *summary_path, const char *suffix) {
  struct bytes path = {};
  const size_t ending = fnmatch("*.json", summary_path, 0) == 0 ? strlen(".json") : 0;
  bytes_append_format(&path, "%.*s%s", (int)(strlen(summary_path) - ending), summary_path, suffix);
  return (char *)path.data;
}

char *searches_name_of(const char *summary_path) {
  return searches_path_with(basename(summary_path), "");
}

/* Cuts "-TIME" off a name, and returns that time, or -1. */
static int64_t take_time(char *name) {
  for (char *dash = strchr(name, '-'); dash; dash = strchr(dash + 1, '-')) {
    const int64_t time_s = store_time_of_name(dash + 1);
    if (time_s >= 0) {
      *dash = '\0';
      return time_s;
    }
  }
  return -1;
}

int64_t searches_time_of_name(const char *path) {
  char *name = searches_name_of(path);
  const int64_t time_s = take_time(name);
  free(name);
  return time_s;
}

char *searches_test_of_name(const char *path) {
  char *name = searches_name_of(path);
  take_time(name);
  char *test = xstrdup(name + (text_begins(text_of(name), text_of("search-")) ? strlen("search-") : 0));
  free(name);
  return test;
}

static char *directory_of(const char *path) {
  const char *slash = strrchr(path, '/');
  struct bytes directory = {};
  if (slash)
    bytes_append_format(&directory, "%.*s", slash == path ? 1 : (int)(slash - path), path);
  return slash ? (char *)directory.data : xstrdup(".");
}

char *searches_store_of(const char *summary_path) {
  char *directory = directory_of(summary_path);
  if (strcmp(basename(directory), STORE_SEARCHES) != 0)
    return directory;
  char *store = directory_of(directory);
  free(directory);
  return store;
}

/* ---- Running searches ---- */

/* Each write replaces the summary, so a search cannot lock that file. It locks a byte of the directory, which
 * the name of the summary selects. The kernel releases the lock even if the search is killed. */
static struct flock lock_of(const char *summary_path, short type) {
  const char *name = basename(summary_path);
  return (struct flock){.l_type = type, .l_start = (off_t)(checksum(name, strlen(name)) >> 2), .l_len = 1};
}

static int open_directory_of(const char *summary_path) {
  char *path = directory_of(summary_path);
  const int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  free(path);
  return directory;
}

bool searches_is_running(const char *summary_path) {
  struct flock lock = lock_of(summary_path, F_WRLCK);
  const int directory = open_directory_of(summary_path);
  if (directory < 0)
    return false;
  const bool is_locked = fcntl(directory, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  close(directory);
  return is_locked;
}

/* Returns 0, or -1 with errno. The lock comes first, so that no reader sees the file without it. Its
 * descriptor stays open. */
static int create_summary(const char *path) {
  const struct flock lock = lock_of(path, F_RDLCK);
  const int directory = open_directory_of(path);
  if (directory < 0)
    return -1;
  fcntl(directory, F_OFD_SETLK, &lock); /* Without it, the search only looks interrupted while it runs. */
  const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644), cause = errno;
  close(file >= 0 ? file : directory);
  errno = cause;
  return file >= 0 ? 0 : -1;
}

int searches_claim(const char *store, const char *name, char **path, struct error *error) {
  char stamp[32], *directory = path_join(store, STORE_SEARCHES);
  const time_t now = time(nullptr);
  struct tm utc;
  strftime(stamp, sizeof stamp, "%Y%m%dT%H%M%SZ", gmtime_r(&now, &utc));
  struct bytes candidate = {};
  int status = directory_make(directory, error);
  for (int number = 1; status == 0; number++) {
    bytes_clear(&candidate);
    bytes_append_format(&candidate, "%s/search-%s-%s", directory, name, stamp);
    bytes_append_format(&candidate, number > 1 ? "-%d.json" : ".json", number);
    if (create_summary((const char *)candidate.data) == 0)
      break;
    if (errno != EEXIST)
      status = error_set_errno(error, ERR_IO, "cannot create %s", (const char *)candidate.data);
  }
  *path = (char *)candidate.data;
  free(directory);
  return status;
}

/* ---- Reading ---- */

static json_t *parse(const char *path, const char *const *members, struct error *error) {
  struct bytes text = {};
  json_error_t cause;
  json_t *summary = nullptr;
  /* If there is no excerpt, reading the whole file says why. */
  int status = 0;
  if (!members || !excerpt_read(path, SUMMARY_BYTES_MAX, members, &text)) {
    bytes_clear(&text);
    status = file_read_regular(path, SUMMARY_BYTES_MAX, &text, error);
  }
  if (status == 0 && !(summary = json_loadb((const char *)text.data ?: "", text.size, 0, &cause)))
    error_set(error, ERR_BAD_INPUT, "%s:%d: the summary is incomplete or no JSON (%s)", path, cause.line,
              shown(cause.text));
  bytes_free(&text);
  return summary;
}

static bool has_lists(const json_t *summary) {
  return json_is_array(json_object_get(summary, "findings")) &&
         json_is_array(json_object_get(summary, "faults"));
}

json_t *searches_read(const char *path, const char *const *members, struct error *error) {
  json_t *summary = parse(path, members, error);
  if (!summary || stored_upgrade(STORED_SUMMARY, path, summary, error) != 0) {
    json_decref(summary);
    return nullptr;
  }
  if (has_lists(summary))
    return summary;
  error_set(error, ERR_BAD_INPUT,
            "%s is not the summary of a search: name a file such as store/search-NAME.json", path);
  json_decref(summary);
  return nullptr;
}

bool searches_is_summary(const char *path) {
  static const char *const members[] = {"findings", "faults", nullptr};
  struct bytes text = {};
  json_t *excerpt = nullptr;
  /* A damaged summary must not pass for a history. */
  if (searches_is_summary_name(basename(path)) && searches_time_of_name(path) >= 0)
    return true;
  if (fnmatch("*.json", path, 0) == 0 && excerpt_read(path, SUMMARY_BYTES_MAX, members, &text))
    excerpt = json_loadb((const char *)text.data, text.size, 0, nullptr);
  const bool is_summary = has_lists(excerpt);
  json_decref(excerpt);
  bytes_free(&text);
  return is_summary;
}

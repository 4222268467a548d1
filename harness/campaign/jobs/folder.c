#include "harness/campaign/jobs/folder.h"

#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>

#include "harness/store/store.h"

static bool is_output(const struct settings *settings, const char *path) {
  static const char *const patterns[] = {"*.log", "*.xml*", "__pycache__", ".git"};
  for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
    if (fnmatch(patterns[i], basename(path), 0) == 0)
      return true;
  return file_is_same(path, settings->store) || file_is_same(path, "/dev/stdout") ||
         file_is_same(path, "/dev/stderr");
}

/* The folder may be a whole repository, so only its own entries count. */
bool folder_has_changed(const struct settings *settings, int64_t since_ns) {
  struct words paths = {0};
  bool has_changed = false;
  if (settings->cluster.system->directory)
    directory_list(settings->cluster.system->directory, NULL, &paths);
  for (size_t i = 0; i < paths.count; i++) {
    struct stat info;
    has_changed |= stat(paths.items[i], &info) == 0 &&
                   info.st_mtim.tv_sec * NS_PER_S + info.st_mtim.tv_nsec > since_ns &&
                   !is_output(settings, paths.items[i]);
  }
  words_free(&paths);
  return has_changed;
}

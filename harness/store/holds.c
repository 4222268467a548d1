/* holds.c: lets a command protect the runs that it will need again. A hold is a read lock on the directory of
 * the test, whose byte N stands for the runs that began in second N of the epoch. The kernel releases it when
 * its owner ends, even after a crash. */
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "harness/store/store.h"

/* `seconds` is 0 for all later ones. The descriptor stays open. */
static void hold(const char *test_directory, int64_t from_s, int64_t seconds) {
  const int directory = open(test_directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const struct flock lock = {.l_type = F_RDLCK, .l_start = from_s, .l_len = seconds};
  if (directory >= 0 && fcntl(directory, F_OFD_SETLK, &lock) != 0)
    close(directory);
}

void store_hold_new_runs(const char *store, const char *test) {
  static struct words held;
  char *directory = path_join(store, test);
  bool is_new = true;
  for (size_t i = 0; i < held.count; i++)
    is_new &= strcmp(held.items[i], directory) != 0;
  if (is_new && directory_make(directory, nullptr) == 0) {
    hold(directory, time(nullptr), 0);
    words_add(&held, "%s", directory);
  }
  free(directory);
}

/* Returns the directory of the run's test, which the caller frees, and stores the run's start, or -1. */
static char *test_of(const char *run, int64_t *time_s) {
  char *name = xstrdup(run);
  *time_s = store_time_of_name(basename(name));
  free(name);
  return path_join(run, "..");
}

void store_hold_run(const char *run) {
  int64_t time_s;
  char *test = test_of(run, &time_s);
  if (time_s >= 0)
    hold(test, time_s, 1);
  free(test);
}

bool store_run_is_held(const char *run) {
  int64_t time_s;
  char *test = test_of(run, &time_s);
  const int directory = time_s >= 0 ? open(test, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
  struct flock lock = {.l_type = F_WRLCK, .l_start = time_s, .l_len = 1};
  const bool is_held = directory >= 0 && fcntl(directory, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  if (directory >= 0)
    close(directory);
  free(test);
  return is_held;
}

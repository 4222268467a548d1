/* find.c: finds the folder that the name of a system stands for. */
#include <stdlib.h>
#include <string.h>

#include "systems/description.h"

char *system_shipped_directory(void) {
  char *programs = program_directory();
  char *directory = path_join(programs ? programs : ".", "../share/assay/systems");
  free(programs);
  return directory;
}

static bool is_system(const char *directory) {
  char *path = path_join(directory, "system");
  const bool there = file_exists(path);
  free(path);
  return there;
}

static bool is_path(const char *name) {
  return strchr(name, '/') || name[0] == '.';
}

bool system_hides_folder(const char *name) {
  char *shipped = system_shipped_directory(), *directory = path_join(shipped, name);
  const bool hides =
      !is_path(name) && is_system(directory) && is_system(name) && !file_is_same(name, directory);
  free(directory);
  free(shipped);
  return hides;
}

int system_find(const char *name, struct system_description **system, struct error *error) {
  char *shipped = system_shipped_directory(), *directory = path_join(shipped, name),
       *share = path_join(shipped, "..");
  char *example = path_join(share, name); /* finds "examples/toy" from any working directory */
  int status;
  if (!is_path(name) && is_system(directory))
    status = system_open(directory, system, error);
  else if (is_system(name))
    status = system_open(name, system, error);
  else if (is_path(name) && name[0] != '/' && name[0] != '.' && is_system(example))
    status = system_open(example, system, error);
  else
    status = error_set(error, ERR_NOT_FOUND,
                       "unknown system '%s': name a folder that contains a file 'system' "
                       "(docs/reference/system-description.md), or one of those in %s",
                       shortened(name, 200), shipped);
  free(example);
  free(share);
  free(directory);
  free(shipped);
  return status;
}

int system_find_endpoint(const char *kind, struct system_description **system, struct error *error) {
  char *shipped = system_shipped_directory(), *endpoints = path_join(shipped, "endpoints"),
       *directory = path_join(endpoints, kind);
  const int status = system_open(directory, system, error);
  free(directory);
  free(endpoints);
  free(shipped);
  return status;
}

/* status.c: see status.h. */
#include "base/process/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base.h"

long process_status_number(pid_t pid, const char *name) {
  char line[256];
  long value = -1;
  snprintf(line, sizeof line, "/proc/%d/status", (int)pid);
  FILE *file = fopen(line, "re");
  if (!file)
    return -1;
  while (value < 0 && fgets(line, sizeof line, file))
    if (strncmp(line, name, strlen(name)) == 0 && line[strlen(name)] == ':')
      value = strtol(line + strlen(name) + 1, NULL, 10);
  fclose(file);
  return value;
}

static bool is_thread_working(pid_t pid, pid_t thread) {
  char line[256], state = 0;
  snprintf(line, sizeof line, "/proc/%d/task/%d/status", (int)pid, (int)thread);
  FILE *file = fopen(line, "re");
  if (!file)
    return false;
  while (fgets(line, sizeof line, file) && sscanf(line, "State: %c", &state) != 1)
    continue;
  fclose(file);
  return state == 'R' || state == 'D';
}

bool process_is_working(pid_t pid) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
  DIR *threads = opendir(path);
  if (!threads)
    return false;
  bool is_working = false;
  for (pid_t thread; !is_working && (thread = (pid_t)directory_next_number(threads)) != 0;)
    is_working = is_thread_working(pid, thread);
  closedir(threads);
  return is_working;
}

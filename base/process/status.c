/* status.c: see status.h. */
#include "base/process/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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

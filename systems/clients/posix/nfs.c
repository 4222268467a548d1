#include "systems/clients/posix/nfs.h"

#include <linux/magic.h>
#include <stdlib.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

int nfs_holds(int directory) {
  struct statfs status;
  return fstatfs(directory, &status) == 0 ? status.f_type == NFS_SUPER_MAGIC : -1;
}

/* The line of a procedure begins with its name and its numbers of requests and of transmissions. */
int64_t nfs_count_retransmissions(const char *mountstats) {
  FILE *file = fopen(mountstats, "re");
  if (!file)
    return -1;
  int64_t count = 0;
  for (char line[512]; fgets(line, sizeof line, file);) {
    char name[16] = " ", *end = strchr(line, ':');
    if (end && sscanf(line, "%14s", name + 1) == 1 && strchr(name, ':') &&
        strstr(" CREATE: LINK: MKDIR: OPEN: REMOVE: RENAME: RMDIR:", name)) {
      count -= strtoll(end + 1, &end, 10);
      count += strtoll(end, NULL, 10);
    }
  }
  fclose(file);
  return count;
}

/* Returns the options that select the client of a version 4 mount, or nothing. */
static struct bytes client_of(const char *mountinfo, dev_t device) {
  static const char *const names[] = {",vers=", ",clientaddr=", ",addr="};
  struct bytes client = {0};
  char number[32], *line = NULL;
  size_t capacity = 0;
  snprintf(number, sizeof number, " %u:%u /", major(device), minor(device));
  FILE *file = fopen(mountinfo, "re");
  while (file && client.size == 0 && getline(&line, &capacity, file) > 0) {
    const char *options = strstr(line, number) ? strstr(line, " - nfs4 ") : NULL;
    for (size_t i = 0; options && i < ARRAY_SIZE(names); i++) {
      const char *option = strstr(options, names[i]) ?: ",";
      bytes_append(&client, option, 1 + strcspn(option + 1, ",\n"));
    }
  }
  if (file)
    fclose(file);
  free(line);
  return client;
}

bool nfs_is_one_client(const char *mountinfo, dev_t one, dev_t other) {
  struct bytes first = client_of(mountinfo, one), second = client_of(mountinfo, other);
  const bool is_same = first.size > 0 && text_equal(text_of_bytes(&first), text_of_bytes(&second));
  bytes_free(&first);
  bytes_free(&second);
  return is_same;
}

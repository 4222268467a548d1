#include "nemesis/teardown/descendants.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

#define DESCRIBED_MAX 3

FILE *descendant_open(int proc, const struct descendant *process, const char *file) {
  char path[64];
  snprintf(path, sizeof path, "%d/task/%d/%s", (int)process->pid, (int)process->thread, file);
  const int fd = openat(proc, path, O_RDONLY | O_CLOEXEC);
  FILE *stream = fd < 0 ? NULL : fdopen(fd, "r");
  if (fd >= 0 && !stream)
    close(fd);
  return stream;
}

/* Reads the start of a file's first line. Returns false if there is none. */
static bool read_start(int proc, const struct descendant *process, const char *file, char *out, int size) {
  FILE *stream = descendant_open(proc, process, file);
  const bool found = stream && fgets(out, size, stream);
  if (stream)
    fclose(stream);
  return found;
}

/* Fills `process` from the status of its `thread`. Returns false if that thread has exited. */
static bool read_status(int proc, struct descendant *process) {
  FILE *status = descendant_open(proc, process, "status");
  if (!status)
    return false;
  bool exists = false, has_memory = false, killed = false;
  for (char line[256]; fgets(line, sizeof line, status);) {
    char *value = line;
    const char *key = strsep(&value, "\t");
    if (!value)
      continue;
    if (strcmp(key, "Name:") == 0 && process->thread == process->pid)
      snprintf(process->name, sizeof process->name, "%.*s", (int)strcspn(value, "\n"), value);
    else if (strcmp(key, "State:") == 0)
      exists = value[0] != 'Z' && value[0] != 'X';
    else if (strcmp(key, "PPid:") == 0)
      process->parent = (pid_t)strtol(value, NULL, 10);
    else if (strcmp(key, "VmSize:") == 0)
      has_memory = true;
    else if (strcmp(key, "SigPnd:") == 0 || strcmp(key, "ShdPnd:") == 0)
      killed |= (strtoull(value, NULL, 16) & 1u << (SIGKILL - 1)) != 0;
  }
  fclose(status);
  process->dying = killed || !has_memory;
  return exists;
}

/* Returns false if all threads of the process have exited. */
static bool read_process(int proc, pid_t pid, struct descendant *process) {
  *process = (struct descendant){.pid = pid, .thread = pid};
  if (read_status(proc, process))
    return true;
  char path[32];
  snprintf(path, sizeof path, "%d/task", (int)pid);
  DIR *threads = directory_open_at(proc, path);
  if (!threads)
    return false;
  do
    process->thread = (pid_t)directory_next_number(threads);
  while (process->thread != 0 && !read_status(proc, process));
  closedir(threads);
  return process->thread != 0;
}

/* Moves the item at `index` to the end of the first `count` items, and counts it. */
static void select_item(struct descendants *list, size_t index) {
  assert(index >= list->count);
  char id[24];
  struct descendant item = list->items[index];
  item.mount_view = read_start(list->proc, &item, "mountinfo", id, sizeof id) ? strtol(id, NULL, 10) : -1;
  list->items[index] = list->items[list->count];
  list->items[list->count++] = item;
}

struct descendants descendants_list(int proc) {
  struct descendants list = {.proc = proc};
  char self[16] = "";
  DIR *directory = readlinkat(proc, "self", self, sizeof self - 1) > 0 ? directory_open_at(proc, ".") : NULL;
  if (!directory)
    return list;
  size_t all = 0;
  for (pid_t pid; (pid = (pid_t)directory_next_number(directory)) != 0;) {
    ARRAY_MAKE_ROOM(list.items, all, list.capacity);
    if (!read_process(proc, pid, &list.items[all]))
      continue;
    if (pid == strtol(self, NULL, 10))
      select_item(&list, all);
    all++;
  }
  closedir(directory);
  for (size_t parent = 0; parent < list.count; parent++)
    for (size_t i = list.count; i < all; i++)
      if (list.items[i].parent == list.items[parent].pid)
        select_item(&list, i);
  return list;
}

/* Signals through the /proc directory, because its pids may be those of another pid namespace. */
void descendants_kill(const struct descendants *list) {
  for (size_t i = 1; i < list->count; i++) {
    char path[16];
    snprintf(path, sizeof path, "%d", (int)list->items[i].pid);
    const int process = openat(list->proc, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (process < 0)
      continue;
    pidfd_send_signal(process, SIGKILL, NULL, 0);
    close(process);
  }
}

/* Returns true for the first process of a pid namespace that only waits for the others to exit. */
static bool waits_for_children(const struct descendants *list, size_t index) {
  for (size_t i = index + 1; i < list->count && list->items[index].mount_view < 0; i++)
    if (list->items[i].parent == list->items[index].pid)
      return true;
  return false;
}

void descendants_describe_dying(const struct descendants *list, struct bytes *text) {
  size_t count = 0;
  for (size_t i = 1; i < list->count; i++) {
    const struct descendant *process = &list->items[i];
    char place[32];
    if (!process->dying || waits_for_children(list, i) || ++count > DESCRIBED_MAX)
      continue;
    const bool known = read_start(list->proc, process, "wchan", place, sizeof place) && place[0] != '0';
    bytes_append_format(text, "%s%s (pid %d%s%s)", count > 1 ? ", " : "", shown(process->name),
                        (int)process->pid, known ? ", in " : "", known ? place : "");
  }
  if (count > DESCRIBED_MAX)
    bytes_append_format(text, " and %zu more", count - DESCRIBED_MAX);
}

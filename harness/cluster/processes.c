#include "harness/cluster/processes.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- Files in /proc ---- */

struct process_text process_path(pid_t pid, const char *name) {
  struct process_text path;
  snprintf(path.text, sizeof path.text, "/proc/%d/%s", (int)pid, name);
  return path;
}

/* Returns the rest of the first line that begins with `start`. */
static struct process_text find_line(pid_t pid, const char *name, const char *start) {
  struct process_text found = {"?"};
  FILE *file = fopen(process_path(pid, name).text, "re");
  if (!file)
    return found;
  for (char line[sizeof found.text]; fgets(line, sizeof line, file);) {
    if (!text_begins(text_of(line), text_of(start)))
      continue;
    const char *value = line + strlen(start);
    value += strspn(value, ":\t ");
    snprintf(found.text, sizeof found.text, "%.*s", (int)strcspn(value, "\n"), value);
    break;
  }
  fclose(file);
  return found;
}

struct process_text process_line(pid_t pid, const char *name) {
  return find_line(pid, name, "");
}

struct process_text process_member(pid_t pid, const char *name, const char *member) {
  return find_line(pid, name, member);
}

pid_t process_own_pid(pid_t pid) {
  const struct process_text pids = process_member(pid, "status", "NSpid");
  const char *last = strrchr(pids.text, '\t');
  return last ? (pid_t)strtol(last, NULL, 10) : pid;
}

bool process_is_alive(pid_t pid) {
  return !strchr("?ZX", process_member(pid, "status", "State").text[0]);
}

/* ---- The processes of a node ---- */

struct relative {
  pid_t pid, parent;
};

struct family {
  struct relative *all;
  size_t count, capacity;
};

static struct family read_family(void) {
  struct family family = {};
  DIR *directory = opendir("/proc");
  if (!directory)
    return family;
  for (pid_t pid; (pid = (pid_t)directory_next_number(directory)) != 0;) {
    ARRAY_MAKE_ROOM(family.all, family.count, family.capacity);
    family.all[family.count++] =
        (struct relative){pid, (pid_t)strtol(process_member(pid, "status", "PPid").text, NULL, 10)};
  }
  closedir(directory);
  return family;
}

static bool is_launcher(pid_t pid) {
  static const char *const names[] = {"assay", "sh", "dash", "bash", "busybox"};
  char program[PATH_MAX] = "";
  if (readlink(process_path(pid, "exe").text, program, sizeof program - 1) < 0)
    return false;
  for (size_t i = 0; i < ARRAY_SIZE(names); i++)
    if (strcmp(basename(program), names[i]) == 0)
      return true;
  return false;
}

static void add_with_descendants(const struct family *family, pid_t pid, struct processes *found) {
  bool has_children = false;
  for (size_t i = 0; i < family->count; i++)
    has_children |= family->all[i].parent == pid;
  const bool is_wanted = process_is_alive(pid) && !(has_children && is_launcher(pid));
  if (is_wanted && found->count < PROCESSES_MAX)
    found->pids[found->count++] = pid;
  else if (is_wanted)
    found->omitted++;
  for (size_t i = 0; i < family->count; i++)
    if (family->all[i].parent == pid)
      add_with_descendants(family, family->all[i].pid, found);
}

struct processes processes_below(pid_t first) {
  struct processes found = {};
  if (first <= 0)
    return found;
  const struct family family = read_family();
  add_with_descendants(&family, first, &found);
  free(family.all);
  return found;
}

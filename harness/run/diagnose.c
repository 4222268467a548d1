#include "harness/run/diagnose.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/common/program.h"
#include "harness/store/privacy/private.h"

#define DMESG_TIMEOUT_NS (10 * NS_PER_S)

/* Calls `take` for every file in RUN/<subdirectory>, in name order. Does nothing if that directory does not
 * exist. */
static void each_file(const char *run, const char *subdirectory,
                      void (*take)(void *context, const char *path), void *context) {
  char *directory = path_join(run, subdirectory);
  struct dirent **entries;
  const int count = scandir(directory, &entries, NULL, versionsort);
  for (int i = 0; i < count; i++) {
    char *below = path_join(subdirectory, entries[i]->d_name);
    if (entries[i]->d_name[0] != '.')
      take(context, below);
    free(below);
    free(entries[i]);
  }
  if (count >= 0)
    free(entries);
  free(directory);
}

/* -- The kernel log -------------------------------------------------------------------------------------- */

void diagnose_begin(struct diagnosis *diagnosis, const char *program) {
  *diagnosis = (struct diagnosis){.program = program, .began = time(NULL)};
}

/* Saves the output of dmesg(1) since the start of the run, or its error message, in kernel.log. */
static void keep_kernel_log(const struct diagnosis *diagnosis, const char *run, struct bytes *notes) {
  struct bytes log = {0};
  struct error error = {0};
  char *path = path_join(run, "kernel.log"), since[32];
  strftime(since, sizeof since, "%Y-%m-%d %H:%M:%S", localtime(&diagnosis->began));
  const char *const argv[] = {"dmesg", "--since", since, NULL};
  const int file = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  int wait_status = 0, status = file < 0 ? error_set_errno(&error, ERR_IO, "cannot create %s", path) : 0;
  if (status == 0)
    status = program_run((char *const *)argv, NULL, file, file, DMESG_TIMEOUT_NS, &wait_status, &error);
  if (status == 0 && wait_status != 0 &&
      dprintf(file, "run as root, or let all users read the kernel log: sysctl kernel.dmesg_restrict=0\n") <
          0)
    log_warn("cannot write %s", path);
  if (file >= 0)
    close(file);
  file_read(path, &log, NULL);
  bytes_append_u8(&log, 0);
  const char *first = (const char *)log.data;
  if (status != 0)
    bytes_append_format(notes, "kernel.log: unavailable: %s\n", error.message);
  else if (wait_status != 0)
    bytes_append_format(notes, "kernel.log: unavailable: %.*s\n", (int)strcspn(first, "\n"), first);
  else
    bytes_append_format(notes, "kernel.log: %zu bytes of kernel messages from the time of the run\n",
                        log.size - 1);
  bytes_free(&log);
  free(path);
}

/* -- Core dumps ------------------------------------------------------------------------------------------ */

const char *diagnose_core_pattern(const char *pattern, char *out, size_t size) {
  if (pattern[0] == '|')
    snprintf(out, size,
             "the kernel pipes them to a program (%s): retrieve them from there, for example with "
             "coredumpctl",
             pattern + 1);
  else if (pattern[0] == '/')
    snprintf(out, size, "the kernel writes them to %s", pattern);
  else if (strchr(pattern, '/') || pattern[0] == '\0')
    snprintf(out, size, "the kernel's core_pattern '%s' is not a plain file name", pattern);
  else
    return NULL;
  return out;
}

/* Returns why core dumps would not appear in a node's directory, or NULL if they would. */
static const char *why_no_core(char *out, size_t size) {
  struct bytes content = {0};
  struct error error = {0};
  struct rlimit limit;
  const char *why = NULL;
  if (file_read("/proc/sys/kernel/core_pattern", &content, &error) != 0) {
    snprintf(out, size, "%s", error.message);
    why = out;
  } else {
    bytes_append_u8(&content, 0);
    content.data[strcspn((const char *)content.data, "\n")] = '\0';
    why = diagnose_core_pattern((const char *)content.data, out, size);
  }
  if (!why && getrlimit(RLIMIT_CORE, &limit) == 0 && limit.rlim_max == 0) {
    snprintf(out, size, "the hard limit on core size is 0: raise it (ulimit -Hc) before starting assay");
    why = out;
  }
  bytes_free(&content);
  return why;
}

static bool is_core(const char *path) {
  const int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
  const bool found = fd >= 0 && file_is_core(fd);
  if (fd >= 0)
    close(fd);
  return found;
}

struct diagnosis_search {
  const struct diagnosis *diagnosis;
  const char *run;
  struct bytes *notes; /* if NULL, core dumps are removed instead of listed */
  size_t cores;
};

static void take_core(void *context, const char *below) {
  struct diagnosis_search *search = context;
  char *path = path_join(search->run, below);
  struct stat info;
  if (is_core(path) && stat(path, &info) == 0) {
    search->cores++;
    if (!search->notes)
      unlink(path);
    else
      bytes_append_format(search->notes, "%s: core dump of %.1f MiB: gdb %s %s\n", below,
                          (double)info.st_size / (1 << 20), search->diagnosis->program, path);
  }
  free(path);
}

static void take_node(void *context, const char *below) {
  struct diagnosis_search *search = context;
  each_file(search->run, below, take_core, search);
}

static void note_cores(const struct diagnosis *diagnosis, const char *run, struct bytes *notes) {
  struct diagnosis_search search = {diagnosis, run, notes, 0};
  char text[sizeof(struct error)];
  each_file(run, "nodes", take_node, &search);
  const char *why = why_no_core(text, sizeof text);
  if (search.cores == 0)
    bytes_append_format(notes, "cores: %s%s\n",
                        why ? "not saved in the run's directory: " : "no node dumped core", why ? why : "");
}

/* ---- Stacks ---- */

static bool is_stacks(const char *below) {
  static const char beginning[] = "logs/stacks-";
  return strncmp(below, beginning, sizeof beginning - 1) == 0;
}

static void note_stacks(void *context, const char *below) {
  if (is_stacks(below))
    bytes_append_format(context, "%s: stack traces taken after a timeout\n", below);
}

static void remove_stacks(void *context, const char *below) {
  char *path = path_join(context, below);
  if (is_stacks(below))
    unlink(path);
  free(path);
}

/* -- The interface --------------------------------------------------------------------------------------- */

void diagnose_write(const struct diagnosis *diagnosis, const char *run) {
  struct bytes notes = {0};
  struct error error = {0};
  char *path = path_join(run, "diagnostics.txt");
  note_cores(diagnosis, run, &notes);
  each_file(run, "logs", note_stacks, &notes);
  keep_kernel_log(diagnosis, run, &notes);
  if (file_replace(path, notes.data, notes.size, &error) != 0)
    log_warn("%s", error.message);
  bytes_free(&notes);
  free(path);
}

void diagnose_discard(const struct diagnosis *diagnosis, const char *run) {
  struct diagnosis_search search = {diagnosis, run, NULL, 0};
  char *copy = xstrdup(run);
  each_file(run, "nodes", take_node, &search);
  each_file(run, "logs", remove_stacks, copy);
  free(copy);
}

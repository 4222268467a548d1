#include "harness/common/junit/destination.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/containers/words.h"
#include "histories/packed/packed_file.h"

/* ---- The command line ---- */

/* Returns the value of the last --junit, or NULL if there is none or the command line asks for help. Adds the
 * positional arguments and the values of FILE and OUT flags to `files`. */
static const char *scan(const struct flag_set *set, int argc, char **argv, struct words *files) {
  const char *report = NULL;
  bool flags_ended = false;
  for (int i = 1; i < argc; i++) {
    const char *word = argv[i];
    if (!flags_ended && flag_is_help(word))
      return NULL;
    if (flags_ended || strncmp(word, "--", 2) != 0) {
      words_add(files, "%s", strcmp(word, "-") == 0 ? "/dev/stdin" : word);
      continue;
    }
    flags_ended = word[2] == '\0';
    const struct flag *flag = flags_find(set->flags, set->count, word + 2);
    const char *equals = strchr(word, '=');
    if (!flag || flag->kind == FLAG_BOOL || (!equals && i + 1 == argc))
      continue;
    const char *value = equals ? equals + 1 : argv[++i];
    const char *placeholder = flag->placeholder ? flag->placeholder : "";
    if (strcmp(flag->name, "junit") == 0)
      report = value;
    else if (strcmp(placeholder, "FILE") == 0 || strcmp(placeholder, "OUT") == 0)
      words_add(files, "%s", value);
  }
  return report;
}

/* ---- The file ---- */

/* Returns true if the report must not replace `path`: its name does not end in .xml, and either its first
 * byte is not '<' or a compressed PATH.zst exists, which the new file would hide. This protects the first
 * history in a mistyped `assay check --junit *.jsonl`. */
static bool holds_other_data(const char *path) {
  if (fnmatch("*.xml", path, 0) == 0)
    return false;
  struct bytes packed = {0};
  bytes_append_format(&packed, "%s" PACKED_SUFFIX, path);
  const bool has_packed = file_exists((const char *)packed.data);
  bytes_free(&packed);
  char first = '<';
  const int fd = open(path, O_RDONLY | O_CLOEXEC);
  if (fd >= 0) {
    (void)!read(fd, &first, 1);
    close(fd);
  }
  return has_packed || first != '<';
}

static int check_name(const char *path, struct error *error) {
  struct stat info;
  if (path[0] == '\0' || path[0] == '-' || fnmatch("*/", path, 0) == 0 ||
      (stat(path, &info) == 0 && !S_ISREG(info.st_mode)))
    return error_set(error, ERR_BAD_INPUT, "--junit must name a regular file, not '%s'", path);
  if (holds_other_data(path))
    return error_set(error, ERR_BAD_INPUT,
                     "--junit %s would replace a file that is not XML: name another file, such as junit.xml",
                     path);
  return 0;
}

static int create(const char *path, struct error *error) {
  struct error cause = {0};
  char *copy = xstrdup(path);
  const int status = directory_make(dirname(copy), &cause);
  free(copy);
  if (status != 0)
    return error_set(error, status, "--junit %s: %s", path, cause.message);
  const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0)
    return error_set_errno(error, ERR_IO, "--junit %s cannot be written", path);
  close(fd);
  return 0;
}

/* Fails if `path` is the same file as one of `files`. `path` must exist, because files are compared by
 * inode. */
static int check_unshared(const char *path, const struct words *files, struct error *error) {
  for (size_t i = 0; i < files->count; i++)
    if (file_is_same(path, files->items[i]))
      return error_set(error, ERR_BAD_INPUT,
                       "--junit %s would replace %s, which this command also uses: name another file", path,
                       files->items[i]);
  return 0;
}

static int claim(const char *given, const struct words *files, char **path, struct error *error) {
  const bool existed = file_exists(given);
  int status = check_name(given, error);
  if (status == 0)
    status = create(given, error);
  if (status != 0)
    return status;
  char *resolved = realpath(given, NULL);
  if (!resolved)
    return error_set_errno(error, ERR_IO, "--junit %s cannot be resolved", given);
  status = check_unshared(given, files, error);
  if (status == 0) {
    *path = resolved;
    return 0;
  }
  if (!existed)
    unlink(resolved);
  free(resolved);
  return status;
}

int junit_destination_claim(const struct flag_set *set, int argc, char **argv, char **path,
                            struct error *error) {
  struct words files = {0};
  words_add_all(&files, (const char *const[]){"/dev/stdout", "/dev/stderr", NULL});
  const char *given = scan(set, argc, argv, &files);
  *path = NULL;
  const int status = given ? claim(given, &files, path, error) : 0;
  words_free(&files);
  return status;
}

void junit_destination_clear(const char *path) {
  if (truncate(path, 0) != 0)
    log_warn("%s may still hold an earlier report", path);
}

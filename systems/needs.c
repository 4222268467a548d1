/* needs.c: checks that the programs, files and Python modules of the key `needs` are installed. */
#include "systems/needs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wordexp.h>

#include "base/process/reap.h"
#include "base/process/spawn.h"

#define IMPORT_TIMEOUT_NS (20 * NS_PER_S)

char *needs_first_word(const char *word) {
  wordexp_t expanded;
  if (wordexp(word, &expanded, WRDE_NOCMD) != 0)
    return xstrdup(word);
  char *first = xstrdup(expanded.we_wordc > 0 ? expanded.we_wordv[0] : word);
  wordfree(&expanded);
  return first;
}

static bool has_slash_outside_braces(const char *word) {
  for (int depth = 0; *word; word++) {
    depth += (*word == '{') - (*word == '}');
    if (*word == '/' && depth == 0)
      return true;
  }
  return false;
}

/* Like needs_first_word(), but does not split a variable that holds the path of an existing file, or the
 * directory of a path. */
static char *expand(const char *word) {
  struct bytes quoted = {0};
  bytes_append_format(&quoted, "\"%s\"", word);
  char *whole = needs_first_word((const char *)quoted.data);
  bytes_free(&quoted);
  if (file_exists(whole) || (strchr(whole, ' ') && has_slash_outside_braces(word)))
    return whole;
  free(whole);
  return needs_first_word(word);
}

static char *search_path(const char *name) {
  const char *variable = getenv("PATH");
  char *directories = xstrdup(variable ? variable : "/usr/bin:/bin"), *state = NULL, *path = NULL;
  for (const char *at = strtok_r(directories, ":", &state); at && !path; at = strtok_r(NULL, ":", &state)) {
    struct stat file;
    path = path_join(at, name);
    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode) || access(path, X_OK) != 0) {
      free(path);
      path = NULL;
    }
  }
  free(directories);
  return path;
}

static char *find_file(const struct system_description *system, const char *name) {
  if (!strchr(name, '/'))
    return search_path(name);
  char *path = name[0] == '/' || !system->directory ? xstrdup(name) : path_join(system->directory, name);
  if (file_exists(path))
    return path;
  free(path);
  return NULL;
}

/* Sets `error` only if the interpreter does not exit in time. */
static bool can_import(const struct system_description *system, const char *interpreter, const char *module,
                       struct error *error) {
  const int64_t timeout_ns = system_scale_ns(system, IMPORT_TIMEOUT_NS);
  struct words command = {0};
  pid_t pid;
  int wait_status = -1;
  words_add_all(&command, (const char *const[]){interpreter, "-c", "import sys; __import__(sys.argv[1])",
                                                module, NULL});
  const struct spawn_options options = {command.items,
                                        .streams = {SPAWN_DEV_NULL, SPAWN_DEV_NULL, SPAWN_DEV_NULL}};
  if (spawn_program(&options, &pid) == 0 && !reap_by(pid, time_running_ns() + timeout_ns, &wait_status)) {
    kill_and_reap(pid, NULL);
    error_set(
        error, ERR_TIMEOUT,
        "%s/system:%d: %s did not finish importing %s within %d s; try that import by hand, or raise 'time-scale'",
        system->directory, system->needs_line, interpreter, module, (int)(timeout_ns / NS_PER_S));
  }
  words_free(&command);
  return wait_status == 0;
}

char *system_find_need(const struct system_description *system, const char *word, struct error *error) {
  char *name = expand(word), *module = strrchr(name, ':');
  if (module && strchr(module, '/'))
    module = NULL;
  if (module)
    *module++ = '\0';
  char *path = find_file(system, name);
  if (path && module && !can_import(system, path, module, error)) {
    free(path);
    path = NULL;
  }
  free(name);
  return path;
}

char *system_fetch_script(const struct system_description *system) {
  return system->directory ? find_file(system, "./fetch.sh") : NULL;
}

/* Returns the system's name if that selects it on a command line, and otherwise its folder. */
static const char *argument_for(const struct system_description *system) {
  char *systems = system_shipped_directory(), *shipped = path_join(systems, system->name);
  const bool is_shipped = file_is_same(shipped, system->directory);
  free(shipped);
  free(systems);
  return is_shipped ? system->name : system->directory;
}

void needs_append_fetch_command(struct bytes *out, const struct system_description *system,
                                const char *word) {
  for (size_t i = 0; i < system->variables.count; i++) {
    const char *name = system->variables.items[i], *value = getenv(name);
    if (value && strstr(word, name))
      bytes_append_format(out, "%s=%s ", name, shell_word(value));
  }
  bytes_append_format(out, "assay system fetch %s", shell_word(argument_for(system)));
}

static int report_missing(const struct system_description *system, const char *word, struct error *error) {
  char *name = expand(word), *script = system_fetch_script(system);
  struct bytes remedy = {0};
  if (script) {
    bytes_append_format(&remedy, "; run: ");
    needs_append_fetch_command(&remedy, system, word);
  } else {
    bytes_append_format(&remedy, " (see %s/system:%d)", system->directory, system->needs_line);
  }
  error_set(error, ERR_NOT_FOUND, "the system %s needs %s, which is not installed%s", system->name, name,
            (const char *)remedy.data);
  bytes_free(&remedy);
  free(script);
  free(name);
  return ERR_NOT_FOUND;
}

int system_check_needs(const struct system_description *system, struct error *error) {
  for (size_t i = 0; i < system->needs.count; i++) {
    struct error timeout = {0};
    char *path = system_find_need(system, system->needs.items[i], &timeout);
    if (!path && timeout.code != 0)
      return error_set(error, ERR_NOT_FOUND, "%s", timeout.message);
    if (!path)
      return report_missing(system, system->needs.items[i], error);
    free(path);
  }
  return 0;
}

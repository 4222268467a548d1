#include "harness/cluster/version.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/process/spawn.h"
#include "base/secrets/secrets.h"
#include "harness/common/stops.h"

#define TIMEOUT_NS (10 * NS_PER_S)
#define LINE_SIZE 256

static void read_first_line(int file, char line[LINE_SIZE]) {
  char text[LINE_SIZE + SECRET_SIZE_MAX] = "";
  const char *first = pread(file, text, sizeof text - 1, 0) > 0 ? text + strspn(text, " \t\r\n") : "";
  mask_text(text, strlen(text), MASK_LOG);
  text_format(line, LINE_SIZE, "%.*s", (int)strcspn(first, "\r\n"), first);
}

/* A server that does not know its flag may start instead, so the whole process group is killed. */
static int ask(const struct system_description *system, const char *const *variables, int output, int errors,
               struct error *error) {
  struct words words = {0};
  if (system->addresses.count > 0) {
    words = system_client_command(system, system->version, (const char *const *)system->addresses.items,
                                  system->addresses.count, 0);
  } else {
    words_add(&words, "/usr/bin/env");
    words_add_all(&words, variables);
    words_add_all(&words, (const char *const[]){"/bin/sh", "-c", system->version, NULL});
  }
  const struct spawn_options options = {words.items, .directory = system->directory,
                                        .streams = {SPAWN_DEV_NULL, output, errors}, .group = SPAWN_NEW_GROUP,
                                        .closes_others = true};
  pid_t pid;
  const int failure = spawn_program(&options, &pid);
  words_free(&words);
  if (failure != 0)
    return error_set(error, ERR_IO, "%s", strerror(failure));
  int wait_status = 0;
  char how[64];
  const enum stops_wait ending = stops_reap(pid, system_scale_ns(system, TIMEOUT_NS), &wait_status);
  kill(-pid, SIGKILL);
  if (ending != WAIT_ENDED)
    return error_set(error, ERR_TIMEOUT, "it did not exit");
  process_describe_end(wait_status, how, sizeof how);
  return wait_status == 0 ? 0 : error_set(error, ERR_IO, "%s", how);
}

static char *printed_version(const struct cluster_settings *settings, bool is_old, const char *program) {
  const struct system_description *system = settings->system;
  if (!system->version || settings->provider == PROVIDER_SSH)
    return NULL;
  const int output = memfd_create("version", MFD_CLOEXEC), errors = memfd_create("errors", MFD_CLOEXEC);
  struct error error = {0};
  char line[LINE_SIZE], complaint[LINE_SIZE];
  const int status =
      ask(system, is_old ? settings->old.items : (const char *const[]){NULL}, output, errors, &error);
  read_first_line(output, line);
  read_first_line(errors, complaint);
  close(output);
  close(errors);
  if (status == 0 && (line[0] || complaint[0])) /* Java prints its version to standard error. */
    return xstrdup(line[0] ? line : complaint);
  if (stops_count() == 0)
    fprintf(
        stderr,
        "%s: warning: %s/system:%d: the version is unknown, because the command in this line failed (%s%s%s)\n",
        program, shown(system->directory), system->version_line,
        status == 0 ? "it printed nothing" : error.message, complaint[0] ? ": " : "", shown(complaint));
  return NULL;
}

static void append_digests(struct bytes *version, const struct system_description *system, bool old) {
  const struct system_role *group;
  for (size_t i = 0; (group = system_group(system, i)); i++) {
    const char *digest = system_image_digest(system, group, old);
    if (digest && (version->size == 0 || !strstr((const char *)version->data, digest)))
      bytes_append_format(version, "%s%s%s", version->size > 0 ? ", " : "", old ? "from " : "", digest);
  }
}

char *system_version(const struct cluster_settings *settings, const char *program) {
  struct bytes version = {0};
  char *printed = printed_version(settings, false, program);
  if (printed)
    bytes_append_format(&version, "%s", printed);
  free(printed);
  append_digests(&version, settings->system, false);
  append_digests(&version, settings->system, true);
  return (char *)version.data;
}

bool system_has_two_versions(const struct cluster_settings *settings, const char *program) {
  char *old = settings->old.count > 0 ? printed_version(settings, true, program) : NULL;
  char *current = old ? printed_version(settings, false, program) : NULL;
  const bool differs = current && strcmp(old, current) != 0;
  free(old);
  free(current);
  return differs;
}

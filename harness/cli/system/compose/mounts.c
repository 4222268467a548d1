/* mounts.c: turns the volumes, configs, secrets and tmpfs of a service into values of the key `volume`. */
#include <ctype.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "harness/cli/system/compose/project.h"

/* What a line of a description would not keep as it is */
#define UNWRITABLE "[$\\[:cntrl:]]| [\"'#/]|,[\"']| on [^ /]*$| $"

static int add_volume(struct project *project, struct service *service, const char *key, const char *source,
                      const char *target) {
  if (*target != '/' || strchr(target, ':') || description_matches(target, UNWRITABLE) ||
      (source && description_matches(source, UNWRITABLE)))
    return project_refuse(
        project, service->name, key,
        "has a path that a description cannot hold: use an absolute target, and no $, \\, # or quotes");
  words_add(&service->volumes, "%s%s%s", source ?: "", source ? ":" : "", target);
  return 0;
}

/* The path is relative to the folder, so that a repository can hold both. */
static int add_files(struct project *project, struct service *service, const char *key, const char *source,
                     const char *target) {
  assert(source);
  char *folder = realpath(project->request->folder, NULL), *inside = path_join(folder ?: "", "");
  size_t common = 0;
  for (size_t i = 0; inside[i] && inside[i] == source[i]; i++)
    common = inside[i] == '/' ? i + 1 : common;
  struct bytes path = {0};
  for (const char *at = inside + common; common > 1 && (at = strchr(at, '/')); at++)
    bytes_append_format(&path, "../");
  bytes_append_format(&path, "%s%s", path.size == 0 && (common > 1 || *source != '/') ? "./" : "",
                      common > 1 ? source + common : source);
  if (!file_exists(source) && *source == '/')
    project_omit(project, service->name, "mounted files that do not exist yet: create them");
  const int status = add_volume(project, service, key, (const char *)path.data, target);
  bytes_free(&path);
  free(inside);
  free(folder);
  return status;
}

/* Returns true if another task, or another server, may write to the same source. A task has ended before
 * those that wait for it. */
static bool has_writer(struct project *project, const struct service *service, const char *source,
                       bool is_task) {
  FOR_EACH_SERVICE (other, project) {
    const json_t *volume;
    size_t i;
    json_array_foreach(json_object_get(other->keys, "volumes"), i, volume) {
      if (other != service && !(service->is_task && service_awaits(other, service->name)) &&
          other->is_task == is_task && document_is(volume, "source", source) &&
          !document_boolean(volume, "read_only", false))
        return true;
    }
  }
  return false;
}

/* A file such as .gitkeep does not count. */
static bool has_entries(const char *path) {
  DIR *directory = opendir(path);
  int status = 0;
  bool has = false;
  for (const char *name; directory && !has && (name = directory_next(directory, path, &status, NULL));)
    has = name[0] != '.' && strcmp(name, "README.md") != 0;
  if (directory)
    closedir(directory);
  return has;
}

/* Compose does not say whether a bind mount holds data or configuration. A wrong guess cannot pass unnoticed:
 * the server misses its files, or the run names the data outside the volumes. */
static bool holds_data(const char *source, const char *target, bool is_written) {
  struct stat file;
  if (stat(source, &file) != 0)
    return is_written && !description_matches(source, "[^/][.][a-z]{1,10}$");
  return S_ISDIR(file.st_mode) && is_written &&
         (!has_entries(source) || description_matches(target, "data[^/]*/?$|^/var/lib/|^/(var/)?db/?$"));
}

static int add_data(struct project *project, struct service *service, const char *source,
                    const char *target) {
  const bool is_prepared = *source && (service->is_task || has_writer(project, service, source, true));
  if (*source == '/' && has_entries(source))
    project_omit(project, service->name, "volumes: the present files of a data folder");
  if (*source && has_writer(project, service, source, false))
    project_omit(project, service->name, "volumes: sharing with a running server; each has its own copy");
  struct bytes name = {0};
  for (const char *at = source + (strlen(source) > 60 ? strlen(source) - 60 : 0); *at; at++)
    if (isalnum((unsigned char)*at) || name.size > 0)
      bytes_append_format(&name, "%c", isalnum((unsigned char)*at) || *at == '_' ? *at : '-');
  const int status =
      add_volume(project, service, "volumes", is_prepared ? (const char *)name.data : NULL, target);
  bytes_free(&name);
  return status;
}

static int take_volume(struct project *project, struct service *service, const json_t *volume) {
  const char *source = document_string(volume, "source", ""), *target = document_string(volume, "target", "");
  const bool is_bind = document_is(volume, "type", "bind");
  const bool is_written =
      !document_boolean(volume, "read_only", false) || has_writer(project, service, source, true);
  if (json_object_size(json_object_get(volume, "volume")) > 0)
    project_omit(project, service->name, "volumes: subpath and nocopy");
  if (document_is(volume, "type", "tmpfs"))
    return add_volume(project, service, "volumes", "tmpfs", target);
  if (is_bind && description_matches(source, "^/(dev|proc|sys|run|var/run)(/|$)|^/$")) {
    project_omit(project, service->name, "volumes: devices and sockets of the host");
    return 0;
  }
  if (is_bind && !holds_data(source, target, is_written))
    return add_files(project, service, "volumes", source, target);
  return is_bind || document_is(volume, "type", "volume")
             ? add_data(project, service, source, target)
             : project_refuse(project, service->name, "volumes.type", "must be volume, bind or tmpfs");
}

/* `key` is configs or secrets, and `parent` their default directory. */
static int take_config(struct project *project, struct service *service, const char *key, const char *parent,
                       const json_t *use) {
  const char *name = document_string(use, "source", ""), *given = document_string(use, "target", name);
  const json_t *config = json_object_get(json_object_get(project->document, key), name);
  const char *file = document_string(config, "file", NULL),
             *content = document_string(config, "content", NULL);
  char *target = *given == '/' ? xstrdup(given) : path_join(parent, given);
  struct bytes text = {0}, own = {0};
  int status = 0;
  if (!file && (!content || strchr(name, '/'))) {
    status = project_refuse(project, service->name, key,
                            "names one without `file` or `content`: put it into a file");
  } else if (!file) {
    bytes_append_format(&own, "services/%s.content", name);
    char *path = path_join(project->request->folder, (const char *)own.data);
    append_unescaped(&text, content);
    status = file_replace(path, text.data, text.size, project->error);
    free(path);
  }
  status = status ?: add_files(project, service, key, file ?: (const char *)own.data, target);
  bytes_free(&text);
  bytes_free(&own);
  free(target);
  return status;
}

int service_find_volumes(struct project *project, struct service *service) {
  const json_t *item;
  size_t i;
  int status = 0;
  json_array_foreach(json_object_get(service->keys, "volumes"), i, item) {
    status = status ?: take_volume(project, service, item);
  }
  json_array_foreach(json_object_get(service->keys, "configs"), i, item) {
    status = status ?: take_config(project, service, "configs", "", item);
  }
  json_array_foreach(json_object_get(service->keys, "secrets"), i, item) {
    status = status ?: take_config(project, service, "secrets", "/run/secrets", item);
  }
  json_array_foreach(json_object_get(service->keys, "tmpfs"), i, item) {
    char *target = strndup(json_string_value(item), strcspn(json_string_value(item), ":"));
    status = status ?: add_volume(project, service, "tmpfs", "tmpfs", target);
    free(target);
  }
  return status;
}

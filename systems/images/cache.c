/* cache.c: finds the images that systems/image.sh has unpacked.
 *
 *   HEX/rootfs, HEX/config.json   the image with the digest sha256:HEX, which never changes
 *   names/HASH                    for one source, the line "DIGEST STAMP"
 *
 * The stamp of a file or folder changes with its content, so a rebuilt image is not mistaken for the cached
 * one. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "systems/needs.h"
#include "systems/syntax.h"

#define DIGEST_SIZE (sizeof "sha256:" - 1 + 64)

/* An image as skopeo names it: TRANSPORT:PATH:REST, or for one that is not in a file only REST. */
struct source {
  char *reference; /* as the user wrote it */
  char *transport, *path, *rest;
  char *record;   /* its file in names/ */
  char stamp[24]; /* empty if there is no such file */
};

static char *cache_path(const char *name) {
  const char *cache = getenv("XDG_CACHE_HOME");
  struct bytes path = {0};
  if (cache && *cache == '/')
    bytes_append_format(&path, "%s/assay/images/%s", cache, name);
  else
    bytes_append_format(&path, "%s/.cache/assay/images/%s", getenv("HOME") ?: "", name);
  return (char *)path.data;
}

char *system_image_directory(const char *digest) {
  assert(strlen(digest) == DIGEST_SIZE);
  return cache_path(strchr(digest, ':') + 1);
}

/* ---- Sources ---- */

static char *path_in(const char *folder, const char *name, size_t size) {
  struct bytes path = {0};
  bytes_append_format(&path, "%s%s%.*s", *name == '/' ? "" : folder, *name == '/' ? "" : "/", (int)size,
                      name);
  return (char *)path.data;
}

/* A path may have colons too, so it ends at the last one before which there is a file, or else at the first.
 */
static size_t path_size(const char *folder, const char *name) {
  size_t size = strcspn(name, ":");
  for (size_t end = size; name[end] != '\0';) {
    end += 1 + strcspn(name + end + 1, ":");
    char *path = path_in(folder, name, end);
    size = file_exists(path) ? end : size;
    free(path);
  }
  return size;
}

static void take_stamp(struct source *source) {
  char *index = path_join(source->path, "index.json");
  struct bytes state = {0};
  struct stat file;
  if (file_read_regular(index, 1 << 24, &state, NULL) != 0 && stat(source->path, &file) == 0)
    bytes_append_format(&state, "%jd %jd.%ld", (intmax_t)file.st_size, (intmax_t)file.st_ctim.tv_sec,
                        file.st_ctim.tv_nsec);
  if (state.size > 0)
    snprintf(source->stamp, sizeof source->stamp, "%016" PRIx64, checksum(state.data, state.size));
  bytes_free(&state);
  free(index);
}

static struct source find_source(const struct system_description *system, const char *image) {
  struct bytes text = {0};
  bytes_append_format(&text, "\"%s\"", image);
  struct source source = {.reference = needs_first_word((const char *)text.data)};
  const char *name = source.reference;
  const bool has_transport = description_matches(name, "^(oci|oci-archive|docker-archive|dir):");
  source.transport = strndup(name, has_transport ? strcspn(name, ":") : 0);
  name += has_transport ? strlen(source.transport) + 1 : 0;
  const size_t size = path_size(system->directory, name);
  source.path = path_in(system->directory, name, size);
  char *index = path_join(source.path, "index.json");
  const bool is_local = has_transport ||
                        description_matches(name, "^[./]|^[^:]*[.](tar|tgz|tar[.][a-z0-9]+)(:|$)") ||
                        file_exists(index);
  free(index);
  source.rest = xstrdup(!is_local ? name : name + size + (name[size] == ':'));
  if (is_local)
    take_stamp(&source);
  else
    source.path[0] = '\0';
  bytes_clear(&text);
  bytes_append_format(&text, "%s:%s", source.path, source.rest);
  char record[32];
  snprintf(record, sizeof record, "names/%016" PRIx64, checksum(text.data, text.size));
  source.record = cache_path(record);
  bytes_free(&text);
  return source;
}

static void source_free(struct source *source) {
  char *const texts[] = {source->reference, source->transport, source->path, source->rest, source->record};
  for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
    free(texts[i]);
}

/* Returns NULL and the digest of the cached image, or what is wrong with it. */
static const char *look_up(const struct source *source, char digest[DIGEST_SIZE + 1]) {
  struct bytes line = {0};
  const char *problem = "is not fetched";
  file_read_regular(source->record, 256, &line, NULL);
  bytes_append_u8(&line, 0);
  if (description_matches((const char *)line.data, "^sha256:[0-9a-f]{64} ")) {
    snprintf(digest, DIGEST_SIZE + 1, "%s", (const char *)line.data);
    char *directory = system_image_directory(digest);
    if (file_exists(directory))
      problem = strstr((const char *)line.data + DIGEST_SIZE, source->stamp)
                    ? NULL
                    : "has changed since it was fetched";
    free(directory);
  }
  bytes_free(&line);
  return problem;
}

struct words system_image_fetch_command(const struct system_description *system,
                                        const struct system_role *group, bool if_needed) {
  struct words command = {0};
  const struct system_role *first;
  for (size_t i = 0; (first = system_group(system, i)) != group; i++)
    if (text_equal(text_of(first->container.image), text_of(group->container.image)))
      return command;
  if (!group->container.image)
    return command;
  struct source source = find_source(system, group->container.image);
  char digest[DIGEST_SIZE + 1], *shipped = system_shipped_directory(), *cache = cache_path("");
  const bool is_current = (*source.path || strstr(source.rest, "@sha256:")) && !look_up(&source, digest);
  if (!if_needed || !is_current) {
    words_add(&command, "%s/image.sh", shipped);
    words_add_all(&command, (const char *const[]){source.reference, source.transport, source.path,
                                                  source.rest, cache, source.record, source.stamp, NULL});
  }
  source_free(&source);
  free(shipped);
  free(cache);
  return command;
}

/* ---- Pinning ---- */

struct variable {
  char name[48];
};

static struct variable variable_of(const struct system_description *system, const struct system_role *group,
                                   bool old) {
  struct variable variable;
  size_t index = 0;
  while (system_group(system, index) != group)
    index++;
  snprintf(variable.name, sizeof variable.name, "ASSAY_PINNED_%s%zu", old ? "OLD_" : "", index);
  return variable;
}

const char *system_image_digest(const struct system_description *system, const struct system_role *group,
                                bool old) {
  return group->container.image ? getenv(variable_of(system, group, old).name) : NULL;
}

static int pin(const struct system_description *system, const struct system_role *group, bool old,
               struct error *error) {
  const struct system_container *own = &group->container;
  for (const struct system_volume *volume = own->volumes; volume < own->volumes + own->volume_count; volume++)
    if (volume->kind == VOLUME_FILES && !file_exists(volume->source))
      return error_set(error, ERR_NOT_FOUND,
                       "%s/system:%d: %s does not exist; for data, write only 'volume %s'", system->directory,
                       volume->line, volume->source, volume->target);
  struct source source = find_source(system, own->image);
  struct bytes remedy = {0};
  char digest[DIGEST_SIZE + 1];
  const char *problem = look_up(&source, digest);
  needs_append_fetch_command(&remedy, system, own->image);
  if (!*source.reference)
    error_set(error, ERR_NOT_FOUND, "%s/system:%d: the image is empty: set %s", system->directory,
              own->image_line, own->image);
  else if (problem)
    error_set(error, ERR_NOT_FOUND, "%s/system:%d: the image %s %s; run: %s", system->directory,
              own->image_line, shortened(source.reference, 200), problem, (const char *)remedy.data);
  else
    setenv(variable_of(system, group, old).name, digest, 1);
  if (!problem && *source.path && !*source.stamp)
    log_warn("%s no longer exists, so the image of the last fetch is used", shown(source.path));
  bytes_free(&remedy);
  source_free(&source);
  return problem ? ERR_NOT_FOUND : 0;
}

/* Sets a variable from "NAME=value" while it pins the rest. */
static int pin_old(const struct system_description *system, const struct system_role *role,
                   const char *const *old, struct error *error) {
  if (!*old)
    return pin(system, role, true, error);
  char *name = strndup(*old, strcspn(*old, "=")), *before = getenv(name) ? xstrdup(getenv(name)) : NULL;
  setenv(name, *old + strlen(name) + 1, 1);
  const int status = pin_old(system, role, old + 1, error);
  if (before)
    setenv(name, before, 1);
  else
    unsetenv(name);
  free(before);
  free(name);
  return status;
}

int system_pin_images(const struct system_description *system, const char *const *old, struct error *error) {
  const struct system_role *group;
  int status = 0;
  for (size_t i = 0; status == 0 && (group = system_group(system, i)); i++) {
    if (!group->container.image)
      continue;
    unsetenv(variable_of(system, group, true).name);
    status = pin(system, group, false, error);
    if (status == 0 && *old && group->nodes > 0)
      status = pin_old(system, group, old, error);
  }
  return status;
}

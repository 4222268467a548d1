#include "harness/store/privacy/place.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/formats/formats.h"
#include "harness/common/document.h"
#include "harness/store/privacy/private.h"

static bool has_entry(const struct place *directory, const char *name) {
  return faccessat(directory->fd, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

/* A run whose test.json is lost still has its nodes. */
static void note_run(struct place *place) {
  if (place->run_size == 0 && S_ISDIR(place->info.st_mode) &&
      (has_entry(place, "test.json") || has_entry(place, "nodes/n1")))
    place->run_size = strlen(place->path);
}

static bool is_served(const struct place *directory, const char *name, struct stat *info) {
  char path[PATH_MAX + NAME_MAX + 2];
  snprintf(path, sizeof path, "%s/%s", directory->path + directory->run_size, name);
  errno = 0;
  return fstatat(directory->fd, name, info, AT_SYMLINK_NOFOLLOW) == 0 &&
         (directory->run_size > 0 ? privacy_in_run(path + 1, info) : privacy_of_name(name, info)) ==
             PRIVACY_PUBLIC;
}

static int not_opened(void) {
  return errno == EACCES || errno == EIO || errno == EMFILE || errno == ENFILE ? ERR_IO : ERR_NOT_FOUND;
}

int place_of_root(const struct root *root, struct place *place) {
  place->root = root;
  snprintf(place->path, sizeof place->path, "%s", root->name);
  place->fd = open(root->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (place->fd < 0)
    return not_opened();
  fstat(place->fd, &place->info);
  place->run_size = 0;
  note_run(place);
  return 0;
}

/* Opens the entry `name` of the directory `from` as `to`. `to` may be `from`; the old descriptor is not
 * closed. */
static int step(const struct place *from, const char *name, struct place *to) {
  struct stat seen, opened;
  const size_t length = strlen(from->path), size = strlen(name) + 1;
  if (length + 1 + size > sizeof to->path)
    return ERR_NOT_FOUND;
  if (!is_served(from, name, &seen))
    return not_opened();
  const int fd = openat(from->fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  if (fd < 0)
    return not_opened();
  if (fstat(fd, &opened) != 0 || (opened.st_mode & S_IFMT) != (seen.st_mode & S_IFMT)) {
    close(fd); /* the entry was replaced after it was checked */
    return ERR_NOT_FOUND;
  }
  memmove(to->path, from->path, length);
  to->path[length] = '/';
  memcpy(to->path + length + 1, name, size);
  to->root = from->root;
  to->fd = fd;
  to->info = opened;
  to->run_size = from->run_size;
  note_run(to);
  return 0;
}

int place_below(const struct place *directory, const char *relative, struct place *place) {
  const struct place *from = directory;
  int status = ERR_NOT_FOUND;
  while (*relative) {
    char name[NAME_MAX + 1];
    const size_t length = strcspn(relative, "/");
    const int passed = from == place ? place->fd : -1;
    snprintf(name, sizeof name, "%.*s", (int)length, relative);
    status = length <= NAME_MAX ? step(from, name, place) : ERR_NOT_FOUND;
    if (passed >= 0)
      close(passed);
    if (status != 0)
      break;
    from = place;
    relative += length + (relative[length] == '/');
  }
  return status;
}

void place_close(struct place *place) {
  close(place->fd);
  place->fd = -1;
}

bool place_has(const struct place *directory, const char *relative) {
  struct place place;
  if (!strchr(relative, '/'))
    return is_served(directory, relative, &place.info);
  const int status = place_below(directory, relative, &place);
  if (status == 0)
    place_close(&place);
  return status == 0;
}

const char *place_name(const struct place *place) {
  return basename(place->path);
}

char *place_on_disk(const struct place *place) {
  const char *slash = strchr(place->path, '/');
  return slash ? path_join(place->root->directory, slash + 1) : xstrdup(place->root->directory);
}

const char *place_in_run(const struct place *place) {
  return place->run_size > 0 && place->path[place->run_size] ? place->path + place->run_size + 1
                                                             : place_name(place);
}

const char *place_find_moved(const struct place *directory, const char *path) {
  for (const char *slash; path && (slash = strchr(path, '/')); path = slash + 1)
    if (slash > path && place_has(directory, path))
      return path;
  return NULL;
}

static int by_name(const void *a, const void *b) {
  return strverscmp(((const struct place_entry *)a)->name, ((const struct place_entry *)b)->name);
}

size_t place_list(const struct place *directory, struct place_entry **entries) {
  struct dirent **names = NULL;
  const int found = scandirat(directory->fd, ".", &names, NULL, NULL);
  size_t count = 0;
  *entries = xcalloc(found > 0 ? (size_t)found : 1, sizeof **entries);
  for (int i = 0; i < found; i++) {
    if (is_served(directory, names[i]->d_name, &(*entries)[count].info))
      (*entries)[count++].name = xstrdup(names[i]->d_name);
    free(names[i]);
  }
  free((void *)names);
  qsort(*entries, count, sizeof **entries, by_name);
  return count;
}

void place_list_free(struct place_entry *entries, size_t count) {
  for (size_t i = 0; i < count; i++)
    free(entries[i].name);
  free(entries);
}

/* Reads the last `most` bytes of a file, and sets *cut if the file is longer. */
static int read_end(const struct place *directory, const char *relative, size_t most, struct bytes *content,
                    bool *cut) {
  struct place file;
  const int status = place_below(directory, relative, &file);
  if (status != 0)
    return status;
  *cut = (uint64_t)file.info.st_size > most;
  const size_t size = *cut ? most : (size_t)file.info.st_size;
  const ssize_t got = pread(file.fd, bytes_reserve(content, size + 1), size, file.info.st_size - (off_t)size);
  content->size = got > 0 ? (size_t)got : 0;
  place_close(&file);
  return got < 0 ? ERR_IO : 0;
}

json_t *place_document(const struct place *directory, const char *relative, struct error *error) {
  struct bytes content = {0};
  json_error_t why;
  json_t *document = NULL;
  bool cut = false;
  const int status = read_end(directory, relative, DOCUMENT_MAX_SIZE, &content, &cut);
  if (status == ERR_NOT_FOUND)
    error_set(error, ERR_NOT_FOUND, "%s is missing", relative);
  else if (status != 0)
    error_set_errno(error, ERR_CORRUPT, "%s cannot be read", relative);
  else if (cut)
    error_set(error, ERR_CORRUPT, "%s is larger than %zu MiB", relative, DOCUMENT_MAX_SIZE >> 20);
  else if (!(document = json_loadb((const char *)content.data, content.size, 0, &why)))
    error_set(error, ERR_CORRUPT, "%s, line %d: %s", relative, why.line, why.text);
  if (stored_upgrade(stored_kind_of(basename(relative)), relative, document, error) != 0) {
    json_decref(document);
    document = NULL;
  }
  bytes_free(&content);
  if (!document || json_is_object(document))
    return document;
  json_decref(document);
  error_set(error, ERR_CORRUPT, "%s is not a JSON object", relative);
  return NULL;
}

json_t *place_records(const struct place *directory, const char *relative, size_t tail_bytes) {
  struct bytes content = {0};
  json_t *records = json_array();
  bool cut = false;
  read_end(directory, relative, tail_bytes, &content, &cut);
  for (size_t at = 0; at < content.size; cut = false) {
    const char *line = (const char *)content.data + at, *end = memchr(line, '\n', content.size - at);
    if (!end)
      break;
    json_t *record = cut ? NULL : json_loadb(line, (size_t)(end - line), 0, NULL);
    if (json_is_object(record))
      json_array_append(records, record);
    json_decref(record);
    at += (size_t)(end - line) + 1;
  }
  bytes_free(&content);
  return records;
}

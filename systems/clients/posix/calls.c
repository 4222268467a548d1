/* calls.c: each request opens its directories anew and follows no symbolic link, so a mount may be replaced
 * between requests. One system call then decides the result. The error of any other step gets that step's name
 * as a prefix, so that the model does not check it. */
#include "systems/clients/posix/calls.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/operations/models.h"
#include "systems/clients/posix/contents.h"

#define ERROR_PAUSE_US 10000 /* Keeps a client from flooding a mount that refuses everything. */
#define TO_SEARCH (O_PATH | O_DIRECTORY | O_NOFOLLOW)
#define TO_CREATE (O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW)

struct posix_client {
  const char *root;
  uint64_t made[8]; /* Hashes of the paths of the last directories that mkdir created or found */
  size_t made_count;
};

struct place {
  int directory;
  const char *leaf;
};

/* ---- Responses ---- */

static json_t *ok(json_t *value) {
  return json_pack("{s:s, s:o*}", "type", "ok", "value", value);
}

static const char *errno_name(void) {
  return strerrorname_np(errno) ?: "unknown error";
}

static json_t *unchecked(const char *type, const char *step) {
  json_t *response = json_pack("{s:s, s:s+}", "type", type, "error", step, errno_name());
  usleep(ERROR_PAUSE_US);
  return response;
}

/* A distributed file system can return any other error after some of its servers made the change. */
static json_t *failure(enum posix_function function) {
  char quoted[40];
  snprintf(quoted, sizeof quoted, "\"%s\"", errno_name());
  if (function_error(&model_table[MODEL_POSIX].functions[function], text_of(quoted)) >= 0)
    return json_pack("{s:s, s:s}", "type", "fail", "error", errno_name());
  if (function == POSIX_LINK && (errno == EPERM || errno == ENOTSUP || errno == ENOSYS))
    return json_pack("{s:s}", "type", "unsupported");
  return unchecked(function >= POSIX_READFILE || errno == EXDEV ? "fail" : "info", "");
}

static json_t *outcome(enum posix_function function, int result) {
  return result < 0 ? failure(function) : ok(NULL);
}

/* ---- Directories ---- */

static bool is_plain(const char *path) {
  const size_t size = strlen(path);
  return size > 0 && size < NAME_MAX && path[0] != '/' && path[size - 1] != '/' && !strchr(path, '.') && !strstr(path, "//");
}

/* Returns true if the directory is known to exist. This precedes the first lookup, which a mount might
 * otherwise cache as missing. */
static bool make_once(struct posix_client *client, int parent, const char *name, uint64_t hash) {
  for (size_t i = 0; i < ARRAY_SIZE(client->made); i++)
    if (client->made[i] == hash)
      return true;
  if (mkdirat(parent, name, 0700) != 0 && errno != EEXIST)
    return false;
  client->made[client->made_count++ % ARRAY_SIZE(client->made)] = hash;
  return true;
}

/* Returns NULL or the response. No parent is ever removed, so the model checks the error if one vanishes. The
 * root is different: it is missing while the file system is unmounted. */
static json_t *open_place(struct posix_client *client, enum posix_function function, const char *key, const char *name, struct place *place) {
  char path[2 * NAME_MAX];
  snprintf(path, sizeof path, "%s/%s", key, name);
  place->leaf = strrchr(name, '/') ? strrchr(name, '/') + 1 : name;
  place->directory = open(client->root, TO_SEARCH);
  if (place->directory < 0)
    return unchecked("fail", "root: ");
  for (char *part = path, *end; (end = strchr(part, '/')); part = end + 1) {
    *end = '\0';
    const int mkdir_errno = make_once(client, place->directory, part, checksum(path, (size_t)(end - path))) ? 0 : errno;
    const int child = openat(place->directory, part, TO_SEARCH);
    if (child < 0 && errno == ENOENT && mkdir_errno == 0)
      return failure(function);
    if (child < 0) {
      errno = mkdir_errno ?: errno;
      return unchecked("fail", "parent: ");
    }
    close(place->directory);
    place->directory = child;
  }
  return NULL;
}

/* ---- The functions ---- */

static bool write_private(int directory, const char *name, json_int_t number) {
  const int file = openat(directory, name, TO_CREATE, 0600);
  if (file < 0)
    return false;
  const bool is_written = contents_write(file, number);
  return close(file) == 0 && is_written;
}

static json_t *publish(enum posix_function function, struct place place, json_int_t number) {
  char private[64];
  snprintf(private, sizeof private, "%" JSON_INTEGER_FORMAT ".%d", number, (int)getpid());
  json_t *response;
  if (!write_private(place.directory, private, number))
    response = unchecked("fail", "write: ");
  else if (function == POSIX_LINK)
    response = outcome(function, linkat(place.directory, private, place.directory, place.leaf, 0));
  else if (renameat(place.directory, private, place.directory, place.leaf) != 0)
    response = failure(function);
  else
    return ok(NULL);
  unlinkat(place.directory, private, 0);
  return response;
}

static json_t *create(struct place place) {
  const int file = openat(place.directory, place.leaf, TO_CREATE, 0600);
  if (file >= 0)
    close(file);
  return outcome(POSIX_CREATE, file);
}

static json_t *read_file(struct place place) {
  const int file = openat(place.directory, place.leaf, O_RDONLY | O_NOFOLLOW);
  if (file < 0)
    return failure(POSIX_READFILE);
  json_t *contents = contents_read(file), *response;
  if (contents)
    response = ok(contents);
  else /* Another mount may have removed the open file. */
    response = errno == EISDIR ? failure(POSIX_READFILE) : unchecked("fail", "read: ");
  close(file);
  return response;
}

static json_t *look_up(struct place place) {
  struct stat status;
  if (fstatat(place.directory, place.leaf, &status, AT_SYMLINK_NOFOLLOW) != 0)
    return failure(POSIX_LSTAT);
  if (S_ISDIR(status.st_mode))
    return ok(json_string("directory"));
  return ok(json_string(S_ISREG(status.st_mode) ? "file" : "other"));
}

static json_t *list(struct place place) {
  const int directory = openat(place.directory, ".", O_RDONLY | O_DIRECTORY);
  DIR *listing = directory < 0 ? NULL : fdopendir(directory);
  const struct dirent *entry = NULL;
  while (listing && (errno = 0, entry = readdir(listing)) && strcmp(entry->d_name, place.leaf) != 0)
    continue;
  json_t *response = entry || errno == 0 ? ok(json_boolean(entry)) : failure(POSIX_READDIR);
  if (listing)
    closedir(listing);
  else if (directory >= 0)
    close(directory);
  return response;
}

static json_t *call(enum posix_function function, struct place place, struct place target, json_int_t contents) {
  switch (function) {
  case POSIX_REPLACE:
  case POSIX_LINK:
    return publish(function, place, contents);
  case POSIX_CREATE:
    return create(place);
  case POSIX_MKDIR:
    return outcome(function, mkdirat(place.directory, place.leaf, 0700));
  case POSIX_RENAME:
    return outcome(function, renameat(place.directory, place.leaf, target.directory, target.leaf));
  case POSIX_UNLINK:
    return outcome(function, unlinkat(place.directory, place.leaf, 0));
  case POSIX_RMDIR:
    return outcome(function, unlinkat(place.directory, place.leaf, AT_REMOVEDIR));
  case POSIX_READFILE:
    return read_file(place);
  case POSIX_LSTAT:
    return look_up(place);
  case POSIX_READDIR:
    return list(place);
  }
  abort();
}

/* ---- Requests ---- */

static json_t *respond(struct posix_client *client, json_t *request) {
  const int index = model_function(&model_table[MODEL_POSIX], text_of(json_string_value(json_object_get(request, "f"))));
  if (index < 0)
    return json_pack("{s:s}", "type", "unsupported");
  const enum posix_function function = (enum posix_function)index;
  const char *key, *name, *new_name = NULL;
  json_int_t contents = 0;
  int status;
  if (function == POSIX_RENAME)
    status = json_unpack(request, "{s:s, s:[ss]}", "key", &key, "value", &name, &new_name);
  else if (function == POSIX_REPLACE || function == POSIX_LINK)
    status = json_unpack(request, "{s:s, s:[sI]}", "key", &key, "value", &name, &contents);
  else
    status = json_unpack(request, "{s:s, s:s}", "key", &key, "value", &name);
  if (status != 0 || !is_plain(key) || !is_plain(name) || (new_name && !is_plain(new_name)))
    return json_pack("{s:s, s:s}", "type", "fail", "error", "malformed request");
  struct place places[2] = {{-1, ""}, {-1, ""}};
  json_t *response = open_place(client, function, key, name, &places[0]);
  if (!response && new_name)
    response = open_place(client, function, key, new_name, &places[1]);
  if (!response)
    response = call(function, places[0], places[1], contents);
  for (size_t i = 0; i < ARRAY_SIZE(places); i++)
    if (places[i].directory >= 0)
      close(places[i].directory);
  return response;
}

void posix_serve(const char *root) {
  struct posix_client client = {.root = root};
  char *line = NULL;
  size_t capacity = 0;
  while (getline(&line, &capacity, stdin) > 0) {
    json_t *request = json_loads(line, 0, NULL), *response = respond(&client, request);
    json_dumpf(response, stdout, JSON_COMPACT);
    putchar('\n');
    fflush(stdout);
    json_decref(response);
    json_decref(request);
  }
  free(line);
}

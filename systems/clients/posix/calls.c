/* calls.c: a request opens the directories of its names without following a symbolic link. One system call
 * then decides the result. The error of any other step gets that step's name as a prefix, so that the model
 * does not check it. */
#include "systems/clients/posix/calls.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/operations/mounts.h"
#include "histories/jscan.h"
#include "systems/clients/posix/files.h"
#include "systems/clients/posix/listings.h"
#include "systems/clients/posix/locks.h"
#include "systems/clients/posix/nfs.h"
#include "systems/clients/posix/node_paths.h"

#define ERROR_PAUSE_US 10000 /* Keeps a client from flooding a mount that refuses everything. */
#define TO_SEARCH (O_PATH | O_DIRECTORY | O_NOFOLLOW)
#define TO_CREATE (O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW)

struct posix_client {
  const char *mount, *root;
  unsigned omitted;        /* Bit set of enum mount_part */
  int is_nfs;              /* -1 until it is known */
  int lock;                /* On NFS, the root; otherwise -1. See take_turn(). */
  int64_t retransmissions; /* On NFS, their number at some time before the current call */
  /* The last two parent directories stay open until an unchecked error, after which the mount may be a new
   * one. */
  struct parent {
    char path[2 * NAME_MAX];
    int directory; /* -1 if it is not open */
  } parents[2];
  size_t last_used;
};

struct place {
  int directory;
  char leaf[NAME_MAX];
  int lock;
  bool is_large;
};

/* ---- Responses ---- */

/* A distributed file system can return an unchecked error after some of its servers made the change. */
static struct response failure(enum posix_function function) {
  const int cause = errno;
  struct response response = step_failure("");
  if (function_error(&model_table[MODEL_POSIX].functions[function], text_of(response.json)) >= 0)
    response.is_unchecked = false;
  else if (function < POSIX_READFILE && cause != EXDEV)
    response.type = "info";
  return response;
}

static struct response outcome(enum posix_function function, int result) {
  return result < 0 ? failure(function) : ok("null");
}

/* A server that executes a request twice refuses the second, although the first has taken effect. */
static struct response repeated(struct response refusal) {
  struct response response = {"info"};
  snprintf(response.json, sizeof response.json, "\"" POSIX_REPEATED "%.20s", refusal.json + 1);
  return response;
}

/* ---- NFS ---- */

/* Linux renames a file to .nfsXXXX before it replaces it, if another process of that mount is using it. Other
 * mounts then see no such name. So a call that removes an entry runs alone on its mount. The lock of a
 * directory is local. */
static void take_turn(int lock, enum posix_function function) {
  const bool removes = function == POSIX_REPLACE || function == POSIX_RENAME || function == POSIX_UNLINK;
  if (lock >= 0)
    flock(lock, removes ? LOCK_EX : LOCK_SH);
}

static bool has_retransmitted(struct posix_client *client) {
  const int64_t before = client->retransmissions;
  char mountstats[PATH_MAX];
  node_path_mountstats(client->root, mountstats);
  client->retransmissions = nfs_count_retransmissions(mountstats);
  return client->retransmissions != before;
}

/* Reopens the lock, because the mount may be a new one. Returns false with errno. */
static bool prepare_for_nfs(struct posix_client *client, int root) {
  if (client->is_nfs < 0)
    client->is_nfs = nfs_holds(root);
  if (client->is_nfs <= 0)
    return true;
  if (client->lock >= 0)
    close(client->lock);
  has_retransmitted(client);
  client->lock = openat(root, ".", O_RDONLY | O_DIRECTORY);
  return client->lock >= 0;
}

/* ---- Directories ---- */

static void close_parent(struct parent *parent) {
  if (parent->directory >= 0)
    close(parent->directory);
  parent->directory = -1;
  parent->path[0] = '\0';
}

/* Each mkdir precedes the lookup, which a mount might otherwise cache as
 * missing.  No parent is ever removed, so the model checks the error if a new one vanishes. A cache may hide
 * the one that another mount made, and the root is missing while the file system is unmounted. */
static struct response open_parent(struct posix_client *client, enum posix_function function, char *path,
                                   int *directory) {
  if (node_path_is_hidden(client->mount)) /* The protocol has no such type, so this ends the run. */
    return (struct response){"wrong description",
                             "\"the node mounts DIR itself: write builtin posix node:DIR\"", true};
  *directory = node_path_open(client->root, TO_SEARCH);
  if (*directory < 0 || !prepare_for_nfs(client, *directory))
    return step_failure("root: ");
  for (char *part = path, *end; (end = strchr(part, '/')); part = end + 1) {
    *end = '\0';
    const int mkdir_errno = mkdirat(*directory, part, 0700) == 0 ? 0 : errno;
    const int child = openat(*directory, part, TO_SEARCH);
    *end = '/';
    if (child < 0 && errno == ENOENT && mkdir_errno == 0)
      return failure(function);
    if (child < 0) {
      errno = mkdir_errno == 0 || mkdir_errno == EEXIST ? errno : mkdir_errno;
      return step_failure("parent: ");
    }
    close(*directory);
    *directory = child;
  }
  return ok("null");
}

/* The place that the previous call found stays valid. */
static struct response open_place(struct posix_client *client, enum posix_function function, const char *key,
                                  const char *name, struct place *place) {
  char path[sizeof client->parents[0].path];
  const char *leaf = strrchr(name, '/') ? strrchr(name, '/') + 1 : name;
  place->is_large = listing_is_large(key, name);
  if (place->is_large) {
    snprintf(path, sizeof path, LARGE_DIRECTORY "/");
    snprintf(place->leaf, sizeof place->leaf, "%.100s-%.100s", key, leaf);
  } else {
    snprintf(path, sizeof path, "%s/%.*s", key, (int)(leaf - name), name);
    snprintf(place->leaf, sizeof place->leaf, "%s", leaf);
  }
  if (strcmp(client->parents[client->last_used].path, path) != 0)
    client->last_used ^= 1;
  struct parent *parent = &client->parents[client->last_used];
  if (strcmp(parent->path, path) != 0) {
    close_parent(parent);
    struct response response = open_parent(client, function, path, &parent->directory);
    if (!is_ok(&response))
      return response;
    memcpy(parent->path, path, strlen(path) + 1);
  }
  place->directory = parent->directory;
  return ok("null");
}

/* ---- The functions ---- */

static bool write_private(int directory, const char *name, int64_t number) {
  const int file = openat(directory, name, TO_CREATE, 0600);
  if (file < 0)
    return false;
  const bool is_written = contents_write(file, number);
  return close(file) == 0 && is_written;
}

static bool may_lack_links(void) {
  return errno == EPERM || errno == ENOTSUP || errno == ENOSYS;
}

/* sshfs also reports a lost race as EPERM. Links are therefore unsupported only if none has worked, and one
 * to an uncontended name fails too. */
static struct response link_private(struct place place, const char *private) {
  static bool has_linked;
  const int result = linkat(place.directory, private, place.directory, place.leaf, 0);
  has_linked |= result == 0;
  const bool needs_probe = !has_linked && may_lack_links(), exists = result != 0 && errno == EEXIST;
  struct response response = outcome(POSIX_LINK, result);
  struct stat status;
  if (exists && fstatat(place.directory, private, &status, AT_SYMLINK_NOFOLLOW) == 0 && status.st_nlink > 1)
    return repeated(response);

  if (!needs_probe)
    return response;
  char probe[80];
  snprintf(probe, sizeof probe, "%s.link", private);
  has_linked = linkat(place.directory, private, place.directory, probe, 0) == 0;
  if (has_linked)
    unlinkat(place.directory, probe, 0);
  else if (may_lack_links())
    response.type = "unsupported";
  return response;
}

static struct response publish(enum posix_function function, struct place place, int64_t number) {
  char private[64];
  snprintf(private, sizeof private, "%" PRId64 ".%d", number, (int)getpid());
  struct response response;
  if (!write_private(place.directory, private, number)) {
    response = step_failure("write: ");
    unlinkat(place.directory, private, 0);
    return response;
  }
  take_turn(place.lock, function);
  if (function == POSIX_LINK)
    response = link_private(place, private);
  else if (renameat(place.directory, private, place.directory, place.leaf) != 0)
    response = failure(function);
  else
    return ok("null");
  const bool is_gone = unlinkat(place.directory, private, 0) != 0 && errno == ENOENT;
  return function == POSIX_REPLACE && is_gone && strcmp(response.json, "\"ENOENT\"") == 0 ? repeated(response)
                                                                                          : response;
}

static struct response create(struct place place) {
  const int file = openat(place.directory, place.leaf, TO_CREATE, 0600);
  if (file >= 0)
    close(file);
  return outcome(POSIX_CREATE, file);
}

static struct response read_file(struct place place) {
  const int file = openat(place.directory, place.leaf, O_RDONLY | O_NOFOLLOW);
  if (file < 0)
    return failure(POSIX_READFILE);
  struct response response = {"ok"};
  if (!contents_read(file, response.json)) /* Another mount may have removed the open file. */
    response = errno == EISDIR ? failure(POSIX_READFILE) : step_failure("read: ");
  close(file);
  return response;
}

static struct response look_up(struct place place) {
  struct stat status;
  if (fstatat(place.directory, place.leaf, &status, AT_SYMLINK_NOFOLLOW) != 0)
    return failure(POSIX_LSTAT);
  if (S_ISDIR(status.st_mode))
    return ok("\"directory\"");
  return ok(S_ISREG(status.st_mode) ? "\"file\"" : "\"other\"");
}

static struct response call(enum posix_function function, struct place place, struct place target,
                            int64_t contents) {
  if (function != POSIX_REPLACE && function != POSIX_LINK)
    take_turn(place.lock, function);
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
    return listing_find(place.directory, place.leaf, place.is_large);
  }
  abort();
}

/* ---- Requests ---- */

struct posix_request {
  enum { ON_NAME, READ, WRITE, ACQUIRE, RELEASE } kind;
  enum posix_function function; /* For ON_NAME */
  char key[NAME_MAX], name[NAME_MAX], new_name[NAME_MAX];
  int64_t contents;
};

/* Copies a JSON string, unless it could lead out of the root or collide with a private file. */
static bool take_path(struct jscan *json, char path[NAME_MAX]) {
  struct jscan_string string;
  if (!jscan_take_string(json, &string) || string.raw.size == 0 || string.raw.size >= NAME_MAX)
    return false;
  memcpy(path, string.raw.data, string.raw.size);
  path[string.raw.size] = '\0';
  return path[0] != '/' && path[string.raw.size - 1] != '/' && !strpbrk(path, ".\\") && !strstr(path, "//");
}

static bool take_arguments(struct text value, struct posix_request *request) {
  struct jscan json = jscan_make(value.data, value.size);
  const bool renames = request->function == POSIX_RENAME;
  if (!renames && request->function != POSIX_REPLACE && request->function != POSIX_LINK)
    return take_path(&json, request->name);
  return jscan_begin_array(&json) && jscan_next_element(&json) && take_path(&json, request->name) &&
         jscan_next_element(&json) &&
         (renames ? take_path(&json, request->new_name) : jscan_signed(&json, &request->contents));
}

/* The key of such a request is the path of its file. */
static bool take_file_request(const struct jscan_string *function, struct text value,
                              struct posix_request *request) {
  char *slash = strrchr(request->key, '/');
  struct jscan json = jscan_make(value.data ?: "", value.size);
  if (!slash)
    return false;
  *slash = '\0';
  snprintf(request->name, sizeof request->name, "%s", slash + 1);
  if (jscan_string_is(function, "read"))
    request->kind = READ;
  else if (jscan_string_is(function, "add") || jscan_string_is(function, "write"))
    request->kind = WRITE;
  else if (jscan_string_is(function, "acquire"))
    request->kind = ACQUIRE;
  else if (jscan_string_is(function, "release"))
    request->kind = RELEASE;
  return request->kind == WRITE ? jscan_signed(&json, &request->contents) : request->kind != ON_NAME;
}

static bool parse(const char *line, struct posix_request *request) {
  struct jscan json = jscan_make(line, strcspn(line, "\n"));
  struct jscan_string member, name = {0};
  struct text value = {0};
  bool has_key = false;
  jscan_begin_object(&json);
  while (jscan_next_member(&json, &member))
    if (jscan_string_is(&member, "f"))
      jscan_take_string(&json, &name);
    else if (jscan_string_is(&member, "key"))
      has_key = take_path(&json, request->key);
    else
      jscan_skip(&json, jscan_string_is(&member, "value") ? &value : NULL);
  const int function = model_function(&model_table[MODEL_POSIX], name.raw);
  if (!jscan_end(&json) || !has_key || !name.raw.data)
    return false;
  if (function < 0)
    return take_file_request(&name, value, request);
  request->function = (enum posix_function)function;
  return value.data && take_arguments(value, request);
}

static struct response respond_on_file(struct posix_client *client, const struct posix_request *request) {
  if (request->kind == RELEASE)
    return lock_release(request->name);
  struct place place = {-1};
  /* No error of a readdir is checked. */
  const struct response response = open_place(client, POSIX_READDIR, request->key, request->name, &place);
  if (!is_ok(&response))
    return response;
  if (request->kind == ACQUIRE)
    return lock_acquire(request->key, place.directory, place.leaf);
  return file_call(&(struct file_call){request->key, place.directory, place.leaf, request->kind == WRITE,
                                       request->contents, client->omitted});
}

static struct response respond(struct posix_client *client, const char *line) {
  struct posix_request request = {0};
  if (!parse(line, &request))
    return (struct response){"fail", "\"malformed request\""};
  if (request.kind != ON_NAME)
    return respond_on_file(client, &request);
  struct place place = {-1, ""}, target = place;
  struct response response = open_place(client, request.function, request.key, request.name, &place);
  if (is_ok(&response) && request.function == POSIX_RENAME)
    response = open_place(client, request.function, request.key, request.new_name, &target);
  if (!is_ok(&response))
    return response;
  place.lock = client->lock;
  response = call(request.function, place, target, request.contents);
  if (client->lock < 0)
    return response;
  flock(client->lock, LOCK_UN);
  const bool is_refused =
      request.function < POSIX_READFILE && strcmp(response.type, "fail") == 0 && !response.is_unchecked;
  return is_refused && has_retransmitted(client) ? repeated(response) : response;
}

void posix_serve(const char *mount, const char *root) {
  struct posix_client client = {
      mount,        root,       (unsigned)strtoul(getenv(MOUNT_OMITTED_VARIABLE) ?: "", NULL, 10),
      .is_nfs = -1, .lock = -1, .parents = {{.directory = -1}, {.directory = -1}}};
  char *line = NULL;
  size_t capacity = 0;
  while (getline(&line, &capacity, stdin) > 0) {
    const struct response response = respond(&client, line);
    if (response.is_unchecked) {
      close_parent(&client.parents[0]);
      close_parent(&client.parents[1]);
      usleep(ERROR_PAUSE_US);
    }
    printf("{\"type\":\"%s\",\"%s\":%s%s}\n", response.type, is_ok(&response) ? "value" : "error",
           response.list ?: response.json, response.is_paged ? ",\"paged\":true" : "");
    free(response.list);
    fflush(stdout);
  }
  free(line);
}

#include "harness/report/pack/pack_list.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/common/document.h"
#include "harness/report/pack/pack_report.h"
#include "harness/store/privacy/masking.h"
#include "harness/store/privacy/private.h"
#include "harness/store/store.h"
#include "histories/packed/packed_file.h"

#define DEPTH_MAX 100

struct walk {
  struct pack_list *list;
  bool is_running;
  struct error *error;
};

struct directory {
  int fd;
  const char *path; /* Relative to the run, starting with "." */
  int depth;
  bool is_data; /* True inside a node's data directory */
};

static int add_entries(const struct walk *walk, const struct directory *directory);

static int cannot_read(const struct walk *walk, const char *path) {
  if (errno == ENOENT) /* A run in progress has removed the file. */
    return 0;
  return error_set_errno(walk->error, ERR_IO, "cannot pack %s: cannot read %s", walk->list->run, path);
}

static void add_name(const struct walk *walk, const char *path) {
  bytes_append(&walk->list->originals, path, strlen(path) + 1);
}

static void account_for(const struct walk *walk, const char *member, const char *path) {
  json_array_append_new(json_object_get(walk->list->account, member),
                        json_string(as_utf8(path + strlen("./"))));
}

/* Returns what masking_copy() does. A compressed file is compressed again. */
static int add_copy(const struct walk *walk, int fd, const char *path, mode_t mode) {
  char *copy = path_join(walk->list->scratch, path), *slash = strrchr(copy, '/');
  const bool is_compressed = packed_file_is_compressed(fd);
  *slash = '\0';
  directory_make(copy, NULL);
  *slash = '/';
  if (is_compressed)
    copy[strlen(copy) - strlen(PACKED_SUFFIX)] = '\0';
  const int to = open(copy, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, (mode & 0755) | 0600);
  int status = to < 0
                   ? error_set_errno(walk->error, ERR_IO, "cannot create %s", copy)
                   : masking_copy(secrets_of_process(), masking_scope_of_copy(path + 2), fd, to, walk->error);
  if (to >= 0)
    close(to);
  if (status >= 0 && is_compressed)
    status = packed_file_compress(copy, PACKED_FRAME_SIZE, walk->error) ?: status;
  bytes_append(&walk->list->copies, path, strlen(path) + 1);
  free(copy);
  return status;
}

bool pack_list_has_masked(const struct pack_list *list, const char *pattern) {
  const json_t *masked = json_object_get(list->account, "masked");
  for (size_t i = 0; i < json_array_size(masked); i++)
    if (fnmatch(pattern, json_string_value(json_array_get(masked, i)), FNM_EXTMATCH) == 0)
      return true;
  return false;
}

/* A report holds the history in compressed form, and that of an unmasked run also quotes secrets. In sorted
 * order, it follows the history and the logs. */
static bool may_report_hide_secret(const struct pack_list *list) {
  return pack_list_has_masked(list, list->is_unmasked ? "*" : PACK_HISTORIES);
}

static int add_public_file(const struct walk *walk, int fd, const char *path, mode_t mode) {
  const enum mask_scope scope = masking_scope_of_copy(path + 2);
  /* A growing log could get a secret between the search and tar. */
  int status = walk->is_running && scope == MASK_LOG
                   ? 1
                   : masking_copy(secrets_of_process(), scope, fd, -1, walk->error);
  const bool is_unsafe_report = strcmp(path, "./report.html") == 0 && may_report_hide_secret(walk->list);
  if (is_unsafe_report ||
      (status == 1 && packed_file_is_compressed(fd) && fnmatch("*" PACKED_SUFFIX, path, 0) != 0)) {
    account_for(walk, "left_out", path);
    return 0;
  }
  if (status == 0)
    add_name(walk, path);
  else if (status == 1)
    status = add_copy(walk, fd, path, mode);
  if (status == 1)
    account_for(walk, "masked", path);
  if (scope == MASK_SCRIPT)
    account_for(walk, "user_files", path);
  return status < 0 ? status : 0;
}

/* Returns true for a file to omit: the pack gets a new README and report, and a partial file of `assay
 * compress` is useless. */
static bool is_superseded(const char *path) {
  return strcmp(path, "./README") == 0 || strcmp(path, "./" PACK_REPORT) == 0 ||
         fnmatch("./*" PACKED_PARTIAL_SUFFIX, path, FNM_PATHNAME) == 0;
}

static int add_entry(const struct walk *walk, const struct directory *parent, const char *name,
                     const char *path) {
  struct stat info;
  if (fstatat(parent->fd, name, &info, AT_SYMLINK_NOFOLLOW) != 0)
    return cannot_read(walk, path);
  const enum privacy privacy = parent->is_data ? PRIVACY_NODE_DATA : privacy_in_run(path + 2, &info);
  const bool is_data = privacy == PRIVACY_NODE_DATA;
  if (privacy == PRIVACY_PRIVATE || (is_data && !walk->list->with.data) || is_superseded(path))
    return 0;
  if (S_ISLNK(info.st_mode))
    add_name(walk, path);
  if (!S_ISDIR(info.st_mode) && !S_ISREG(info.st_mode))
    return 0;
  const int fd = openat(parent->fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0)
    return privacy == PRIVACY_UNNEEDED ? 0 : cannot_read(walk, path);
  int status = 0;
  const bool is_dump = S_ISREG(info.st_mode) && privacy_file_is_dump(fd);
  if (is_dump && !walk->list->with.cores)
    fprintf(stderr, "assay pack: %s is a memory dump and is left out (--with-cores includes it)\n",
            shown(path + 2));
  else if (S_ISREG(info.st_mode) && !is_data && !is_dump && privacy_file_has_key(fd))
    fprintf(stderr, "assay pack: %s contains a private key and is left out\n", shown(path + 2));
  else if (privacy == PRIVACY_UNNEEDED && !is_dump)
    account_for(walk, "left_out", path);
  else if (S_ISREG(info.st_mode) && !is_data && !is_dump)
    status = add_public_file(walk, fd, path, info.st_mode);
  else
    add_name(walk, path);
  if (S_ISDIR(info.st_mode) && privacy != PRIVACY_UNNEEDED)
    status = add_entries(walk, &(struct directory){fd, path, parent->depth + 1, is_data});
  close(fd);
  return status;
}

static int add_entries(const struct walk *walk, const struct directory *directory) {
  if (directory->depth > DEPTH_MAX)
    return error_set(walk->error, ERR_IO, "cannot pack %s: it has more than %d levels of directories",
                     walk->list->run, DEPTH_MAX);
  struct dirent **entries = NULL;
  const int count = scandirat(directory->fd, ".", &entries, NULL, alphasort);
  int status = count < 0 ? cannot_read(walk, directory->path) : 0;
  for (int i = 0; i < count; i++) {
    const char *name = entries[i]->d_name;
    char *path = path_join(directory->path, name);
    if (status == 0 && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
      status = add_entry(walk, directory, name, path);
    free(path);
    free(entries[i]);
  }
  free((void *)entries);
  return status;
}

int pack_list(struct pack_list *list, struct error *error) {
  const char *run = list->run;
  const struct walk walk = {list, store_run_is_running(run), error};
  list->account = json_pack("{s:[], s:[], s:[]}", "user_files", "masked", "left_out");
  const int fd = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0)
    return error_set_errno(error, ERR_IO, "cannot pack %s", run);
  add_name(&walk, ".");
  const int status = add_entries(&walk, &(struct directory){.fd = fd, .path = "."});
  close(fd);
  return status;
}

#include "harness/store/pack_list.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "harness/store/pack_report.h"
#include "harness/store/private.h"
#include "histories/packed/packed_file.h"

#define DEPTH_MAX 100

struct walk {
  const char *run;
  struct pack_extras with;
  struct bytes *names;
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
  return error_set_errno(walk->error, ERR_IO, "cannot pack %s: cannot read %s", walk->run, path);
}

static void add_name(const struct walk *walk, const char *path) {
  bytes_append(walk->names, path, strlen(path) + 1);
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
  const enum privacy privacy =
      parent->is_data ? PRIVACY_NODE_DATA : privacy_of_entry(parent->fd, parent->path, name, &info);
  const bool is_data = privacy == PRIVACY_NODE_DATA;
  if (privacy == PRIVACY_PRIVATE || (is_data && !walk->with.data) || is_superseded(path))
    return 0;
  if (S_ISLNK(info.st_mode))
    add_name(walk, path);
  if (!S_ISDIR(info.st_mode) && !S_ISREG(info.st_mode))
    return 0;
  const int fd = openat(parent->fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0)
    return cannot_read(walk, path);
  int status = 0;
  const bool is_dump = S_ISREG(info.st_mode) && privacy_file_is_dump(fd);
  if (is_dump && !walk->with.cores)
    fprintf(stderr, "assay pack: %s is a memory dump and is left out (--with-cores includes it)\n",
            shown(path + 2));
  else if (S_ISREG(info.st_mode) && !is_data && !is_dump && privacy_file_has_key(fd))
    fprintf(stderr, "assay pack: %s contains a private key and is left out\n", shown(path + 2));
  else
    add_name(walk, path);
  if (S_ISDIR(info.st_mode))
    status = add_entries(walk, &(struct directory){fd, path, parent->depth + 1, is_data});
  close(fd);
  return status;
}

static int add_entries(const struct walk *walk, const struct directory *directory) {
  if (directory->depth > DEPTH_MAX)
    return error_set(walk->error, ERR_IO, "cannot pack %s: it has more than %d levels of directories",
                     walk->run, DEPTH_MAX);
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

int pack_list(const char *run, struct pack_extras with, struct bytes *names, struct error *error) {
  const struct walk walk = {.run = run, .with = with, .names = names, .error = error};
  const int fd = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0)
    return error_set_errno(error, ERR_IO, "cannot pack %s", run);
  add_name(&walk, ".");
  const int status = add_entries(&walk, &(struct directory){.fd = fd, .path = "."});
  close(fd);
  return status;
}

#include "master/data_directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

static int take_lock(const char *path, struct error *error, int *lock) {
  char *name = path_join(path, "lock");
  int status = 0;
  *lock = open(name, O_CREAT | O_RDWR | O_CLOEXEC, 0644);
  if (*lock < 0) {
    status = error_set_errno(error, ERR_IO, "cannot write to %s: pass a --data directory that you own", path);
  } else if (flock(*lock, LOCK_EX | LOCK_NB) != 0) {
    char holder[32] = "";
    const ssize_t size = pread(*lock, holder, sizeof holder - 1, 0);
    holder[size > 0 ? strcspn(holder, "\n") : 0] = '\0';
    status = errno == EWOULDBLOCK ? error_set(error, ERR_OVERLOADED,
                                              "%s is in use by another assay-master (process %s): stop that "
                                              "process, or use a different --data directory",
                                              path, holder)
                                  : error_set_errno(error, ERR_IO, "cannot lock %s", name);
  } else if (ftruncate(*lock, 0) != 0 || dprintf(*lock, "%d\n", (int)getpid()) < 0) {
    status = error_set_errno(error, ERR_IO, "cannot write %s", name);
  }
  if (status != 0 && *lock >= 0)
    close(*lock);
  free(name);
  return status;
}

/* A node that lost its log would vote and lead as if it were new, which is unsafe. To detect that, the
 * identity file gets this line once a log exists. Older versions of the program ignore the line. */
#define LOG_LINE "has a log\n"

static int write_identity(const char *path, uint64_t cluster, uint64_t node, bool has_log,
                          struct error *error) {
  char *name = path_join(path, "identity");
  struct bytes content = {0};
  bytes_append_format(&content, "cluster %" PRIu64 " node %" PRIu64 "\n%s", cluster, node,
                      has_log ? LOG_LINE : "");
  const int status = file_replace(name, content.data, content.size, error);
  bytes_free(&content);
  free(name);
  return status;
}

/* Verifies the identity file, or creates it. Sets `*had_log` if the node had a log before this start. */
static int check_identity(const char *path, uint64_t cluster, uint64_t node, bool *had_log,
                          struct error *error) {
  char *name = path_join(path, "identity");
  struct bytes content = {0};
  uint64_t found_cluster, found_node;
  int status;
  *had_log = false;
  if (!file_exists(name)) {
    status = write_identity(path, cluster, node, false, error);
  } else {
    status = file_read(name, &content, error);
    bytes_append_u8(&content, 0);
    *had_log = strstr((const char *)content.data, LOG_LINE) != NULL;
    if (status == 0 && sscanf((const char *)content.data, "cluster %" SCNu64 " node %" SCNu64, &found_cluster,
                              &found_node) != 2)
      status = error_set(error, ERR_CORRUPT,
                         "%s was not written by assay-master: restore it, or remove %s to "
                         "discard this node's data and let the node catch up from the others",
                         name, path);
    else if (status == 0 && (found_cluster != cluster || found_node != node))
      status =
          error_set(error, ERR_BAD_INPUT,
                    "%s holds the data of node %" PRIu64 " of cluster %" PRIu64 ", not of node %" PRIu64
                    " of cluster %" PRIu64 ": pass the matching --id and --cluster-id, or a different --data "
                    "directory",
                    path, found_node, found_cluster, node, cluster);
  }
  bytes_free(&content);
  free(name);
  return status;
}

static int find_log(const char *journal, bool *found, struct error *error) {
  DIR *directory = opendir(journal);
  *found = false;
  if (!directory)
    return error_set_errno(error, ERR_IO, "cannot open %s", journal);
  int status = 0;
  for (const char *name; !*found && (name = directory_next(directory, journal, &status, error));)
    *found = strncmp(name, "log-", 4) == 0;
  closedir(directory);
  return status;
}

static int check_log(const char *path, uint64_t cluster, uint64_t node, const char *journal, bool had_log,
                     struct error *error) {
  bool has_log;
  int status = find_log(journal, &has_log, error);
  if (status != 0 || has_log == had_log)
    return status;
  if (had_log)
    return error_set(error, ERR_CORRUPT,
                     "%s has no log, but this node had one: restore the whole directory, or, while all other "
                     "masters are up, remove it and let the node rejoin by snapshot",
                     journal);
  status = directory_sync(journal, error);
  return status == 0 ? write_identity(path, cluster, node, true, error) : status;
}

/* Syncs the directory and its entry in its parent. A crash can lose even a synced log file if the directory
 * entries that lead to it are not durable. */
static int sync_names(const char *path, struct error *error) {
  const int status = directory_sync(path, error);
  return status == 0 ? directory_sync_name(path, error) : status;
}

/* Size of the first log segment. A new node without that much free space could only wait, so it fails at
 * startup instead. */
#define FIRST_SEGMENT_SIZE (16ull << 20)

int data_directory_open(const char *path, uint64_t cluster, uint64_t node, struct data_directory *directory,
                        struct error *error) {
  *directory = (struct data_directory){.lock = -1};
  int status = directory_make_private(path, error);
  if (status != 0)
    return status;
  status = take_lock(path, error, &directory->lock);
  if (status != 0) {
    directory->lock = -1;
    return status;
  }
  bool had_log;
  status = check_identity(path, cluster, node, &had_log, error);
  directory->journal = path_join(path, "journal");
  directory->tables = path_join(path, "tables");
  if (status == 0 && !file_exists(directory->journal))
    status = disk_space_check(path, "the log of a new node", 1, FIRST_SEGMENT_SIZE, error);
  if (status == 0)
    status = directory_make(directory->journal, error);
  if (status == 0)
    status = directory_make(directory->tables, error);
  if (status == 0)
    status = sync_names(path, error);
  if (status == 0)
    status = check_log(path, cluster, node, directory->journal, had_log, error);
  if (status != 0)
    data_directory_close(directory);
  return status;
}

void data_directory_close(struct data_directory *directory) {
  free(directory->journal);
  free(directory->tables);
  if (directory->lock >= 0)
    close(directory->lock);
  *directory = (struct data_directory){.lock = -1};
}

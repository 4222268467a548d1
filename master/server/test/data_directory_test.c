/* A node's data directory, including all its parents, survives a power loss and a failed listing. */
#include "master/data_directory.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/test/scratch_directory.h"
#include "master/restore.h"
#include "master/rpc/backup_manifest.h"
#include "master/tables/test/failing_files.h"
#include "master/world/test/watched_syncs.h"

static char *root;

static void begin(void) {
  root = scratch_directory_make();
}

static void end(void) {
  scratch_directory_remove(root);
}

TestSuite(data_directory, .init = begin, .fini = end);

/* Opens the directory twice, and creates an unsynced log in between. */
static int open_twice(unsigned attempt) {
  char path[100];
  struct data_directory directory;
  snprintf(path, sizeof path, "%s/%u/new/n1", root, attempt);
  int status = data_directory_open(path, 9, 1, &directory, NULL);
  if (status != 0)
    return status;
  if (attempt == 0)
    assert_durable(root);
  char *log = path_join(directory.journal, "log-1");
  fclose(fopen(log, "w"));
  free(log);
  data_directory_close(&directory);
  status = data_directory_open(path, 9, 1, &directory, NULL);
  if (status == 0)
    data_directory_close(&directory);
  return status;
}

Test(data_directory, is_durable_when_it_is_open) {
  assert_each_sync_counts(root, open_twice);
}

/* The advice for a lost log is to remove the directory. */
Test(data_directory, a_log_that_cannot_be_listed_is_not_reported_as_lost) {
  struct data_directory directory;
  char *path = path_join(root, "1/new/n1");
  cr_assert_eq(open_twice(1), 0);
  failing_files_begin(&(struct failing_files){root, CALL_LIST, 1, EIO});
  cr_assert_eq(data_directory_open(path, 9, 1, &directory, NULL), ERR_IO);
  failing_files_begin(&(struct failing_files){0});
  free(path);
}

/* The backup lacks its file, and a restore that fails removes its target. */
Test(data_directory, a_restore_spares_a_directory_that_it_cannot_list) {
  char *manifest = path_join(root, BACKUP_MANIFEST_NAME), *path = path_join(root, "1/new/n1"),
       *log = path_join(path, "journal/log-1");
  struct snapshot_file file = {.name = "CURRENT", .size = 1};
  struct bytes text = {0};
  struct error error;
  backup_manifest_write(&text, &(struct backup_manifest){8, 5, 1, &file, 1});
  cr_assert_eq(file_replace(manifest, text.data, text.size, NULL), 0);
  cr_assert_eq(open_twice(1), 0);
  failing_files_begin(&(struct failing_files){root, CALL_LIST, 1, EIO});
  const struct node_options options = {.id = 1, .cluster = 9, .data = path, .restore = root};
  const int status = restore_backup(&options, &error);
  failing_files_begin(&(struct failing_files){0});
  cr_assert(file_exists(log));
  cr_assert_eq(status, ERR_IO, "%s", error.message);
  bytes_free(&text);
  free(manifest);
  free(path);
  free(log);
}
